//! What a replica contributes to a snapshot.

use std::ops::Bound;

use bytes::Bytes;

use super::{Replica, StoreController};
use crate::snapshot::taking::{SLICE_DOCUMENT_BYTES, SLICE_KEYS, SLICE_LEASES};
use crate::snapshot::{Document, End, Header, LeaseRow, Part, Slice};

impl Replica {
    /// The header of a snapshot that starts now, without Raft's hard state; `None` if nothing is
    /// committed. Core 0 only, since it alone advances these counters.
    pub(crate) fn snapshot_header(&self) -> Option<Header> {
        assert!(self.controller.is_some(), "only core 0 takes snapshots");
        let shared = &self.shared;
        (shared.committed_index() > 0).then(|| Header {
            index: shared.committed_index(),
            term: shared.committed_term(),
            revision: shared.committed_revision(),
            compacted: shared.compacted_revision(),
            runs: self.placement.shards() as u32,
            ..Header::default()
        })
    }

    /// Where a snapshot ends whose last slice has just been taken.
    pub(crate) fn snapshot_end(&self) -> End {
        assert!(self.controller.is_some(), "only core 0 takes snapshots");
        End { index: self.shared.committed_index(), revision: self.shared.committed_revision() }
    }

    pub(super) fn snapshot_slice(&self, part: Part) -> Slice {
        let controller = || self.controller.as_ref().expect("only core 0 is asked for it");
        match part {
            Part::Entries { after, .. } => {
                let committed = self.shared.committed_revision();
                // The shard returns tombstones for keys of a bulk deletion that are not marked yet.
                Slice::Entries(self.shard.settled_chunk(after.as_deref(), committed, SLICE_KEYS))
            }
            Part::Leases { after } => Slice::Leases(controller().leases_after(after, SLICE_LEASES)),
            Part::Documents { after } => {
                Slice::Documents(controller().documents_after(after, SLICE_DOCUMENT_BYTES))
            }
        }
    }
}

impl StoreController {
    fn leases_after(&self, after: Option<i64>, max: usize) -> Vec<LeaseRow> {
        let row = |(id, ttl, remaining)| LeaseRow { id, ttl, remaining };
        self.leases.entries_after(after).take(max).map(row).collect()
    }

    fn documents_after(&self, after: Option<Bytes>, max_bytes: usize) -> Vec<Document> {
        let from = after.map_or(Bound::Unbounded, Bound::Excluded);
        let mut bytes = 0;
        self.documents
            .range((from, Bound::Unbounded))
            .take_while(|(name, content)| {
                let first = bytes == 0;
                bytes += name.len() + content.len();
                first || bytes <= max_bytes
            })
            .map(|(name, content)| Document { name: name.clone(), content: content.clone() })
            .collect()
    }
}
