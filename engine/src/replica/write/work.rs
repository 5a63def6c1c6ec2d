//! A core's part in requests that touch many keys or cores: freezing, collecting, bulk deletion and
//! other work done in slices.

use std::sync::Arc;

use super::collect::Collecting;
use super::offloaded::OffloadedResult;
use crate::effect::Deleted;
use crate::limits::INTERVALS_ON_A_CORE;
use crate::message::{Gather, Message};
use crate::record::LeaseId;
use crate::replica::thresholds::Threshold;
use crate::replica::{GlobalRequestId, Outbox, Output, Replica, owner};
use crate::request::{KeyRange, Transaction};
use crate::shard::{self, Resumed};

/// Keys in the ranges of a transaction that one turn of a core may look at.
const LARGE_KEYS: Threshold = Threshold { normal: 512, small: 4 };

/// Keys that one slice collects for the coordinator.
const COLLECT_KEYS: Threshold = Threshold { normal: 512, small: 2 };

/// Keys that one slice marks as ended, and records that one slice drops: each about 100
/// microseconds' worth.
const END_KEYS: Threshold = Threshold { normal: 128, small: 1 };

const DROP_RECORDS: usize = 1024;

/// Keys that one slice looks at for versions to evict.
const EVICTIONS_AT_ONCE: usize = 512;

impl Replica {
    /// A large request was evaluated.
    pub(crate) fn evaluated(&mut self, done: OffloadedResult, now_ms: u64, out: &mut Output) {
        let controller = self.controller.as_mut().expect("only core 0 coordinates");
        let mut outbox = Outbox { own: &mut self.own, out };
        controller.evaluated(done, now_ms, &self.shared, &mut outbox);
        self.resume(now_ms, out);
    }

    /// Does one slice of background work, such as collecting or deleting very many keys. Returns
    /// whether more remains.
    pub(crate) fn work_slice(&mut self, now_ms: u64, out: &mut Output) -> bool {
        if let Some(collecting) = self.collecting.pop_front() {
            self.collect(collecting, out);
        }
        if self.shard.is_ending() {
            self.end_slice(out);
        }
        let mut leading = false;
        if let Some(controller) = &mut self.controller {
            let mut outbox = Outbox { own: &mut self.own, out };
            leading = controller.work_slice(now_ms, &self.shared, &mut outbox);
        }
        let remaining = self.dropping_records.len().saturating_sub(DROP_RECORDS);
        self.dropping_records.truncate(remaining);
        if remaining == 0 {
            let last = self.dropping.pop().and_then(Arc::into_inner);
            self.dropping_records = last.map(Deleted::into_records).unwrap_or_default();
        }
        let evicted = self.shard.evict(self.hub.ring_begins_after(), EVICTIONS_AT_ONCE);
        let is_dropping =
            |own: &Replica| !own.dropping.is_empty() || !own.dropping_records.is_empty();
        self.garbage.set_evicted(!evicted || is_dropping(self), &self.shared);
        self.resume(now_ms, out);
        let dropping = is_dropping(self);
        !self.collecting.is_empty() || self.shard.is_ending() || dropping || leading || !evicted
    }

    fn end_slice(&mut self, out: &mut Output) {
        let completed = self.shard.end_slice(END_KEYS.get());
        self.note_usage();
        if let Some(freeze_id) = completed {
            self.end_hold(freeze_id, out);
            self.finish_stepping_down(out);
            // The deleted keys may be older than a compaction.
            out.compact = true;
        }
    }

    /// Freezes what the coordinator requests. Returns false if it must wait for an earlier freeze.
    pub(crate) fn hold(&mut self, gather: &Gather) -> bool {
        let request_id = gather.job;
        if !gather.hold {
            return gather.ranges.is_empty()
                || self.shard.freeze_shared(
                    request_id,
                    gather.ranges.clone(),
                    gather.attaching.clone(),
                );
        }
        if gather.leases.is_empty() {
            return self.shard.freeze(request_id, gather.ranges.clone(), gather.attaching.clone());
        }
        self.holds.insert(request_id, gather.leases.len());
        self.ending_leases.extend(gather.leases.iter().map(|&lease| (lease, request_id)));
        self.shard.freeze_leases(request_id, &gather.leases)
    }

    /// Publishes this shard's size, for the quota.
    pub(crate) fn note_usage(&self) {
        let live_bytes = self.shard.mvcc().usage().live_bytes as u64;
        self.shared.set_live_bytes(self.core, live_bytes);
    }

    /// Collects one slice, and sends the result to the coordinator when it is complete.
    pub(crate) fn collect(&mut self, mut collecting: Collecting, out: &mut Output) {
        let committed = self.shared.committed_revision();
        if collecting.slice(&self.shard, committed, COLLECT_KEYS.get()) {
            let job = collecting.job();
            let gathered = collecting.gathered();
            self.send(0, Message::Gathered { job, gathered }, out);
        } else {
            self.collecting.push_back(collecting);
            out.work = true;
        }
    }

    pub(crate) fn release(&mut self, freeze_id: shard::FreezeId, out: &mut Output) {
        let visible = self.shared.visible_revision();
        let shared = Arc::clone(&self.shared);
        let resumed = self.shard.release(freeze_id, visible, &mut || shared.take_revision());
        for resumed in resumed {
            match resumed {
                Resumed::Request { request, outcome } => {
                    self.finish(GlobalRequestId::unpack(request), outcome, out);
                }
                Resumed::Frozen(freeze_id) => {
                    let gather =
                        self.waiting_gathers.remove(&freeze_id).expect("it waited for this");
                    self.collect(Collecting::new(gather), out);
                }
            }
        }
    }

    pub(crate) fn lease_ended(&mut self, lease: LeaseId, out: &mut Output) {
        if let Some(freeze_id) = self.ending_leases.remove(&lease) {
            self.end_hold(freeze_id, out);
        }
    }

    /// Releases a freeze if nothing else keeps it. A loss of leadership has released all.
    fn end_hold(&mut self, freeze_id: shard::FreezeId, out: &mut Output) {
        let Some(open) = self.holds.get_mut(&freeze_id) else { return };
        *open -= 1;
        if *open == 0 {
            self.holds.remove(&freeze_id);
            self.release(freeze_id, out);
        }
    }

    /// Whether a transaction may look at more keys than this core has time for in one turn.
    pub(crate) fn is_large(&self, transaction: &Transaction) -> bool {
        let mut large = false;
        let mut intervals = 0;
        owner::visit_ranges(transaction, &mut |range| {
            intervals += usize::from(!matches!(range, KeyRange::Single(_)));
            large = large
                || intervals > INTERVALS_ON_A_CORE
                || self.shard.mvcc().is_larger_than(range, LARGE_KEYS.get());
        });
        large
    }
}
