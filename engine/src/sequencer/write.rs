//! Log writes and entries.
//!
//! Raft carries an entry's payload with the store's revisions before and after it as a trailer; the
//! log stores them in the frame header.

use bytes::Bytes;
use mainstay_raft::{Entry, EntryKind, HardState, SnapshotPart};
use mainstay_runtime::memory::spill::Buffer;

use crate::effect::Batch;
use crate::log;
use crate::log::decode::{DecodeError, decode};
use crate::log::frame::{FrameHeader, FrameKind};
use crate::record::Revision;

/// Bytes of revisions behind the payload in an entry of raft.
pub(super) const TRAILER_BYTES: usize = 16;

/// One write: all of it durable, in this order, before its number is reported.
#[derive(Debug, Default)]
pub struct LogWrite {
    /// Raft's write number, ascending; 0 if nothing waits for the write.
    pub number: u64,
    pub hard_state: Option<HardState>,
    /// Entries to append. One at an existing index replaces that entry and all later ones.
    pub entries: Vec<LogEntry>,
    /// Copies that replace damaged entries. Later entries stay.
    pub repairs: Vec<LogEntry>,
    /// Of a snapshot that is being received.
    pub snapshot_parts: Vec<SnapshotPart>,
}

/// An entry as the log stores it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogEntry {
    pub index: u64,
    pub term: u64,
    pub kind: EntryKind,
    pub revision_before: Revision,
    pub revision_after: Revision,
    /// The encoded batch, empty in the entry that a term begins with; or the membership.
    pub payload: Bytes,
    /// See [`Payload::staged`](super::Payload::staged).
    pub staged: Option<u64>,
}

impl LogWrite {
    /// The hard state to persist. Its commit index is capped below this write's entries, so that
    /// the disk never marks as committed the entries that they replace.
    pub(crate) fn promised(&self) -> Option<log::HardState> {
        let before = self.entries.first().map_or(u64::MAX, |first| first.index - 1);
        self.hard_state.map(|state| log::HardState {
            term: state.term,
            vote: state.vote,
            commit: state.commit.min(before),
        })
    }
}

impl LogEntry {
    /// Converts a Raft entry that follows the store's `revision`. `None` if it is malformed or does
    /// not follow it.
    pub(crate) fn of(entry: &Entry, revision: Revision) -> Option<LogEntry> {
        let mut log_entry = LogEntry {
            index: entry.index,
            term: entry.term,
            kind: entry.kind,
            revision_before: revision,
            revision_after: revision,
            payload: entry.data.clone(),
            staged: None,
        };
        if entry.kind == EntryKind::Normal && !entry.data.is_empty() {
            let (before, after) = revisions(&entry.data)?;
            if before != revision {
                return None;
            }
            log_entry.revision_after = after;
            log_entry.payload = entry.data.slice(..entry.data.len() - TRAILER_BYTES);
        }
        Some(log_entry)
    }

    /// What is in it; nothing, if it is raft's own.
    ///
    /// # Errors
    /// The payload is not what [`encode`](crate::log::encode::encode) makes.
    pub fn batch(&self) -> Result<Batch, DecodeError> {
        let header = FrameHeader {
            kind: FrameKind::Entry,
            payload_length: self.payload.len() as u32,
            previous_crc: 0,
            segment: 0,
            position: 0,
            durable_position: 0,
            term: self.term,
            index: self.index,
            revision_before: self.revision_before,
            revision_after: self.revision_after,
        };
        if self.kind == EntryKind::Normal && !self.payload.is_empty() {
            return decode(&header, &self.payload);
        }
        Ok(Batch {
            index: self.index,
            term: self.term,
            revision_before: self.revision_before,
            revision_after: self.revision_after,
            items: Vec::new(),
        })
    }

    /// Converts back to a Raft entry.
    pub(crate) fn to_entry(&self) -> Entry {
        let index = self.index;
        let term = self.term;
        let kind = self.kind;
        let data = if kind == EntryKind::Normal && !self.payload.is_empty() {
            with_trailer(&self.payload, self.revision_before, self.revision_after)
        } else {
            self.payload.clone()
        };
        Entry { index, term, kind, data }
    }
}

/// An entry's payload with the revisions around it, as raft carries it.
pub(crate) fn with_trailer(payload: &[u8], before: Revision, after: Revision) -> Bytes {
    let mut data = Buffer::with_capacity(payload.len() + TRAILER_BYTES);
    data.extend_from_slice(payload);
    data.extend_from_slice(&before.to_le_bytes());
    data.extend_from_slice(&after.to_le_bytes());
    data.into()
}

/// The revisions before and after a batch, from raft's data; `None` if there are none.
pub(crate) fn revisions(data: &[u8]) -> Option<(Revision, Revision)> {
    let trailer = data.get(data.len().checked_sub(TRAILER_BYTES)?..)?;
    let (words, _) = trailer.as_chunks::<8>();
    let before = i64::from_le_bytes(words[0]);
    let after = i64::from_le_bytes(words[1]);
    (data.len() > TRAILER_BYTES && 0 <= before && before <= after).then_some((before, after))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(kind: EntryKind, data: Bytes) -> Entry {
        Entry { index: 7, term: 3, kind, data }
    }

    #[test]
    fn what_is_written_never_calls_committed_what_it_replaces() {
        let entry = |index| {
            let entry = Entry { index, ..entry(EntryKind::Normal, Bytes::new()) };
            LogEntry::of(&entry, 1).expect("it makes sense")
        };
        for (commit, entries, expected) in
            [(12, vec![11, 12], 10), (10, vec![11, 12], 10), (9, vec![11], 9), (12, vec![], 12)]
        {
            let hard_state = Some(HardState { term: 2, vote: 1, commit });
            let entries = entries.into_iter().map(entry).collect();
            let write = LogWrite { hard_state, entries, ..LogWrite::default() };
            assert_eq!(write.promised().map(|state| state.commit), Some(expected));
        }
    }

    #[test]
    fn entries_keep_what_they_are_on_the_way_to_the_log_and_back() {
        let batch = with_trailer(b"batch", 4, 9);
        for (kind, data, payload, after) in [
            (EntryKind::Normal, batch, &b"batch"[..], 9),
            (EntryKind::Normal, Bytes::new(), b"", 4),
            (EntryKind::Membership, Bytes::from_static(b"m"), b"m", 4),
        ] {
            let entry = entry(kind, data);
            let found = LogEntry::of(&entry, 4).expect("it fits");
            assert_eq!((found.revision_before, found.revision_after), (4, after));
            assert_eq!(found.payload, payload);
            assert_eq!(found.to_entry(), entry);
        }
    }

    #[test]
    fn what_does_not_fit_is_noticed() {
        for data in [
            with_trailer(b"batch", 5, 9),
            with_trailer(b"batch", 4, 3),
            with_trailer(b"", 4, 4),
            Bytes::from_static(b"short"),
        ] {
            assert_eq!(LogEntry::of(&entry(EntryKind::Normal, data), 4), None);
        }
    }
}
