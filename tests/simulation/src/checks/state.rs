//! Checks a member's whole state, after recovery and at the end: every acknowledged write is there,
//! and nothing else is.

use std::pin::pin;
use std::task::{Context, Poll, Waker};

use mainstay_engine::message::{Request, Response};
use mainstay_engine::request::KeyRange;
use mainstay_engine::snapshot::{Part, Slice};
use mainstay_engine::{Record, Revision};

use super::damage::has_stale_frames;
use crate::host::Recovery;
use crate::world::World;

impl World {
    /// Checks what a starting member has recovered.
    pub(crate) fn check_start(&mut self, id: u64, recovery: &Recovery) {
        self.truth.recovered(id, &recovery.entries, self.now_us());
        self.check_recovery(id, recovery);
        let member = &self.members[&id];
        let is_wiped = member.was_corrupted || !has_stale_frames(&member.disk);
        assert!(is_wiped, "member {id} leaves intact frames after the end of its WAL");
        if self.is_single_node() {
            // No request outlives the only process.
            self.check_explained();
            self.truth.forget_revokes();
        }
    }

    pub(super) fn check_recovery(&self, id: u64, recovery: &Recovery) {
        let applied = recovery.applied;
        let committed = self.truth.model.index;
        if self.is_single_node() {
            let index = applied.index;
            assert!(index >= committed, "acknowledged up to {committed}, and there is {index}");
        }
        let (revision, rest) = self.truth.after(applied.index);
        assert_eq!(applied.revision, revision, "the revision of member {id} after a start");
        self.truth.check_state(id, recovery.records.clone(), revision);
        assert_eq!(recovery.leases, Vec::from_iter(rest.leases), "the leases after a start");
        assert_eq!(recovery.documents, rest.documents, "the documents after a start");
        let found = recovery.compacted;
        let expected = rest.compacted;
        // A cluster member may have given up history for a snapshot, or for a later compaction.
        let most = if self.is_single_node() { expected } else { self.truth.compacted() };
        let is_allowed = (expected..=most).contains(&found);
        assert!(is_allowed, "member {id} starts compacted to {found}, not {expected} to {most}");
    }

    /// Checks a member that has applied everything and is idle.
    pub(crate) fn check_running(&mut self, id: u64) {
        let (revision, rest) = self.truth.after(self.truth.model.index);
        let everything = KeyRange::prefix(b"");
        let mut records = Vec::<Record>::new();
        let cores = &self.machine(id).expect("it is up").cores;
        for (number, core) in cores.iter().flatten().enumerate() {
            core.inspect(|replica| {
                records.extend(replica.shard().mvcc().newest_in(&everything).cloned());
            });
            let is_serial = number == 0 && cores.len() >= 4;
            assert!(!is_serial || records.is_empty(), "the serial core of member {id} has keys");
        }
        self.truth.check_state(id, records, revision);
        let Slice::Documents(documents) = self.slice(id, Part::Documents { after: None }) else {
            panic!("no documents");
        };
        let documents = documents.into_iter().map(|document| (document.name, document.content));
        assert!(documents.eq(rest.documents), "the documents of member {id}");
        let mut leases = Vec::new();
        let mut after = None;
        while let Slice::Leases(rows) = self.slice(id, Part::Leases { after })
            && let Some(last) = rows.last()
        {
            after = Some(last.id);
            leases.extend(rows.iter().map(|row| (row.id, row.ttl)));
        }
        assert_eq!(leases, Vec::from_iter(rest.leases), "the leases of member {id}");
    }

    /// Reads core 0's own state the way a snapshot does.
    fn slice(&mut self, id: u64, part: Part) -> Slice {
        let polled = self.enter(id, |machine| {
            let response = pin!(machine.core(0).request(Request::SnapshotSlice(part)));
            response.poll(&mut Context::from_waker(Waker::noop()))
        });
        match polled {
            Some(Poll::Ready(Ok(Response::SnapshotSlice(slice)))) => slice,
            other => panic!("member {id} gives no slice: {other:?}"),
        }
    }

    /// Versions that no read at or above the floor can see must have left memory.
    pub(crate) fn check_memory(&mut self, id: u64) -> Result<(), String> {
        let mut versions = 0;
        let mut floor = Revision::MAX;
        self.enter(id, |machine| {
            for core in machine.cores.iter().flatten() {
                core.drive(|replica, _| {
                    versions += replica.shard().mvcc().usage().versions;
                    floor = floor.min(replica.hub().ring_begins_after());
                });
            }
        });
        // A deletion's tombstones are created during other writes, and wait behind them in the
        // compaction queue.
        let model = &self.truth.model;
        let recent = model.effects(floor + 1..=Revision::MAX).count();
        let allowed = model.keys() + model.deleted_keys + recent;
        if versions > allowed {
            return Err(format!(
                "{versions} versions in memory, for {allowed} changes after {floor}"
            ));
        }
        Ok(())
    }
}
