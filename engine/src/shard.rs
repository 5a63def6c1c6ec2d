//! One core's keys, with their versions, leases and freezes.

mod bulk_deletion;
mod footprint;
mod freeze;
mod restoring;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::sync::Arc;

use bulk_deletion::BulkDeletion;
pub use bulk_deletion::DeletedKeys;
pub(crate) use footprint::Footprint;
use footprint::LeaseView;
use freeze::{Access, FreezeTable, Waiting};
pub(crate) use restoring::Restoring;

use crate::compare_cache::CompareCache;
use crate::directories::DirectoryOwners;
use crate::effect::{Change, Control, Effect};
use crate::error::StoreError;
use crate::lease::Attachments;
use crate::limits::DETACHED_DELETED_BYTES;
use crate::log::decode::RawChange;
use crate::mvcc::{Evaluation, Mvcc, Settled, View, Visible, evaluate};
use crate::record::{LeaseId, Record, Revision};
use crate::request::{KeyRange, Transaction, TransactionResponse};

/// The caller's id of a request that may be deferred.
pub type RequestId = u64;

/// The coordinator's id of a freeze.
pub type FreezeId = u64;

/// Assigns the next revision. Called once per transaction that changes something.
pub type TakeRevision<'a> = &'a mut dyn FnMut() -> Revision;

/// The outcome of a request.
#[derive(Debug, PartialEq, Eq)]
pub enum Outcome {
    Done(Done),
    /// It waits for a freeze; [`Shard::release`] returns its outcome.
    Deferred,
    /// It names a lease unknown to this shard. Evaluate again once the shard has applied everything
    /// committed by now; if the lease is still unknown, it does not exist.
    UnknownLease {
        lease: LeaseId,
        transaction: Transaction,
        /// The error, too, must wait until this revision is committed.
        visible_at: Revision,
    },
    /// The wait queue is full.
    Refused(StoreError),
}

/// A request that was evaluated, and whose changes are installed.
#[derive(Debug, PartialEq, Eq)]
pub struct Done {
    /// The response or error, to be sent once `visible_at` is committed.
    pub result: Result<TransactionResponse, StoreError>,
    /// For the sequencer.
    pub effect: Option<Effect>,
    pub visible_at: Revision,
}

/// What resumes when a freeze is released.
#[derive(Debug, PartialEq, Eq)]
pub enum Resumed {
    /// A deferred request; never with the outcome `Deferred`.
    Request { request: RequestId, outcome: Outcome },
    /// A deferred freeze was granted.
    Frozen(FreezeId),
}

/// One core's keys. Requests are evaluated against the newest state, committed or not.
#[derive(Debug, Default)]
pub struct Shard {
    mvcc: Mvcc,
    attachments: Attachments,
    freezes: FreezeTable,
    endings: VecDeque<BulkDeletion>,
    compare_cache: Arc<CompareCache>,
}

impl Shard {
    /// The keys, for reading.
    pub fn mvcc(&self) -> &Mvcc {
        &self.mvcc
    }

    /// The leases and their keys of this shard, for reading.
    pub(crate) fn attachments(&self) -> &Attachments {
        &self.attachments
    }

    /// Makes this the shard of `core`, which keeps its store's tables informed.
    pub(crate) fn attach(
        &mut self,
        owners: &Arc<DirectoryOwners>,
        compare_cache: &Arc<CompareCache>,
        core: usize,
    ) {
        self.compare_cache = Arc::clone(compare_cache);
        self.mvcc.directories.publish(owners, core);
    }

    /// Evaluates a transaction whose keys are all of this shard, and installs what it changes.
    /// `committed` is the store's newest committed revision.
    pub fn evaluate(
        &mut self,
        request: RequestId,
        transaction: Transaction,
        committed: Revision,
        take: TakeRevision<'_>,
    ) -> Outcome {
        if self.freezes.is_empty() {
            return self.evaluate_now(transaction, committed, take);
        }
        let access = Access::exclusive(Footprint::of(&transaction));
        if !self.freezes.blocks(&access, &self.lease_view()) {
            return self.evaluate_now(transaction, committed, take);
        }
        if self.freezes.is_full() {
            return Outcome::Refused(StoreError::TooManyRequests);
        }
        self.freezes.defer(access, Waiting::Request { request, transaction });
        Outcome::Deferred
    }

    /// Like [`evaluate`](Self::evaluate), for a transaction that also compares keys of other shards. Returns
    /// it unchanged unless copies confirm those compares, and its own keys are not frozen.
    pub(crate) fn evaluate_with_copies(
        &mut self,
        mut transaction: Transaction,
        is_own: impl Fn(&KeyRange) -> bool,
        committed: impl FnOnce() -> Revision,
        take: TakeRevision<'_>,
    ) -> Result<Outcome, Transaction> {
        let cache = Arc::clone(&self.compare_cache);
        cache.invalidate(&transaction);
        let copies = cache.read();
        let compares = std::mem::take(&mut transaction.compares);
        transaction.compares.extend(compares.iter().filter(|one| !copies.confirm(one)).cloned());
        let access = || Access::exclusive(Footprint::of(&transaction));
        if !transaction.compares.iter().all(|compare| is_own(&compare.range))
            || (!self.freezes.is_empty() && self.freezes.blocks(&access(), &self.lease_view()))
        {
            return Err(Transaction { compares, ..transaction });
        }
        // The committed revision is read under the lock, so it is not older than a copy.
        let mut outcome = self.evaluate_and_install(transaction, committed(), take);
        if let Outcome::UnknownLease { transaction, .. } = &mut outcome {
            transaction.compares = compares;
        }
        Ok(outcome)
    }

    fn evaluate_now(
        &mut self,
        transaction: Transaction,
        committed: Revision,
        take: TakeRevision<'_>,
    ) -> Outcome {
        self.compare_cache.invalidate(&transaction);
        self.evaluate_and_install(transaction, committed, take)
    }

    fn evaluate_and_install(
        &mut self,
        transaction: Transaction,
        committed: Revision,
        take: TakeRevision<'_>,
    ) -> Outcome {
        let Evaluation { result, mut changes, visible_at } =
            evaluate(&*self, committed, take, &transaction);
        if let Err(StoreError::LeaseNotFound(lease)) = result {
            return Outcome::UnknownLease { lease, transaction, visible_at };
        }
        let mut deleted_bytes = DETACHED_DELETED_BYTES;
        for change in &mut changes {
            change.detach(&mut deleted_bytes);
            self.install(change.record.clone());
        }
        let effect = (!changes.is_empty()).then_some(Effect { revision: visible_at, changes });
        Outcome::Done(Done { result, effect, visible_at })
    }

    /// Installs `record`, from a coordinated transaction, the WAL or the leader, as its key's
    /// newest version. Returns the live version before the record's revision, for watchers.
    pub(crate) fn install(&mut self, record: Record) -> Option<Record> {
        let before = self.mvcc.install(record.clone());
        self.attachments.update_key(record.key(), before.as_ref(), Some(&record));
        let before = before?;
        if before.mod_revision() == record.mod_revision() {
            let Visible::Live(before) = self.mvcc.get_at(record.key(), record.mod_revision() - 1)
            else {
                return None;
            };
            return Some(before.clone());
        }
        (!before.is_tombstone()).then_some(before)
    }

    /// Installs a change that the leader has logged. For `deleted_bytes`, see [`Change::detach`].
    pub(crate) fn install_logged(
        &mut self,
        logged: &RawChange<'_>,
        deleted_bytes: &mut usize,
    ) -> Change {
        let deleted = logged.is_deletion().then(|| self.mvcc.newest(logged.key)).flatten();
        let record = deleted.map_or_else(
            || logged.to_record(),
            |live| {
                let record = live.deleted_at(logged.revision);
                let mut change = Change { record, previous: Some(live.clone()) };
                change.detach(deleted_bytes);
                change.record
            },
        );
        Change { previous: self.install(record.clone()), record }
    }

    /// Sets this shard's share of what is left of the memory budget.
    pub(crate) fn set_room_bytes(&mut self, bytes: usize) {
        self.mvcc.room_bytes = Some(bytes);
    }

    /// Restores a key from a snapshot; see [`Mvcc::restore`].
    pub fn restore(&mut self, record: Record, previous: Revision) {
        self.attachments.update_key(record.key(), None, Some(&record));
        self.mvcc.restore(record, previous);
    }

    /// Fills an empty shard; see [`Mvcc::load`].
    pub(crate) fn load(&mut self, entries: impl Iterator<Item = (u64, Settled)>, keys: usize) {
        let attachments = &mut self.attachments;
        let attach = |(_, Settled { record, .. }): &(u64, Settled)| {
            attachments.update_key(record.key(), None, Some(record));
        };
        self.mvcc.load(entries.inspect(attach), keys);
    }

    /// Applies a committed control. Release a lease's freeze only after its revocation is applied.
    pub fn apply_control(&mut self, control: &Control) {
        self.attachments.apply_control(control);
        if let Control::Compact { revision } = control {
            self.mvcc.compact(*revision);
        }
    }

    /// Compacts history before `revision`, which a received snapshot does not include.
    pub(crate) fn compact_to(&mut self, revision: Revision) {
        self.mvcc.compact(revision);
    }

    /// Marks revisions up to `committed` as committed.
    pub fn settle(&mut self, committed: Revision) {
        self.mvcc.settle(committed);
    }

    /// After leadership is lost, removes everything newer than `revision` and all freezes, and
    /// returns the waiting requests. Bulk deletions up to that revision still need
    /// [`end_slice`](Shard::end_slice).
    pub(crate) fn rollback(&mut self, revision: Revision) -> Vec<RequestId> {
        for (removed, now) in self.mvcc.rollback(revision) {
            self.attachments.update_key(removed.key(), Some(&removed), now.as_ref());
        }
        self.endings.retain(|ending| ending.is_of(revision));
        self.freezes.clear()
    }

    /// Evicts versions invisible at `floor` and later from up to `max_keys` keys. Returns whether
    /// it is done.
    pub fn evict(&mut self, floor: Revision, max_keys: usize) -> bool {
        self.mvcc.evict(floor);
        self.mvcc.evict_slice(max_keys)
    }

    /// Compacts up to `max_keys` keys. Returns whether it is done.
    pub fn compact_slice(&mut self, max_keys: usize) -> bool {
        self.mvcc.compact_slice(max_keys)
    }

    pub(crate) fn replace_forms(&mut self, forms: Vec<crate::cold::Form>) {
        forms.into_iter().for_each(|form| self.mvcc.replace_form(form));
    }

    /// Copies some records out of sparse snapshot chunks. Returns whether it is done.
    pub(crate) fn relocate_slice(&mut self) -> bool {
        const KEYS: u32 = 512;
        self.mvcc.relocate_slice(KEYS)
    }

    /// Freezes `ranges` for a cross-shard transaction that accesses only them and attaches keys
    /// only to `leases`. Returns whether the freeze is granted; otherwise
    /// [`release`](Self::release) reports when it is.
    ///
    /// There is no deadlock as long as freezes reach all shards in the same order.
    pub(crate) fn freeze(
        &mut self,
        freeze_id: FreezeId,
        ranges: Vec<KeyRange>,
        leases: Vec<LeaseId>,
    ) -> bool {
        self.enter(
            freeze_id,
            Access::exclusive(Footprint { ranges, leases, ..Footprint::default() }),
        )
    }

    /// Like [`freeze`](Self::freeze), for a transaction that changes nothing on this shard. Such freezes
    /// do not wait for each other.
    pub(crate) fn freeze_shared(
        &mut self,
        freeze_id: FreezeId,
        ranges: Vec<KeyRange>,
        leases: Vec<LeaseId>,
    ) -> bool {
        self.enter(freeze_id, Access::shared(Footprint { ranges, leases, ..Footprint::default() }))
    }

    /// Freezes all keys attached to `leases` and blocks new attachments.
    pub(crate) fn freeze_leases(&mut self, freeze_id: FreezeId, leases: &[LeaseId]) -> bool {
        let mut whole_leases = leases.to_vec();
        whole_leases.sort_unstable();
        self.enter(freeze_id, Access::exclusive(Footprint { whole_leases, ..Footprint::default() }))
    }

    /// The current lease attachments.
    fn lease_view(&self) -> LeaseView<'_> {
        LeaseView { mvcc: &self.mvcc, attachments: &self.attachments }
    }

    fn enter(&mut self, freeze_id: FreezeId, access: Access) -> bool {
        if self.freezes.blocks(&access, &self.lease_view()) {
            self.freezes.defer(access, Waiting::Freeze(freeze_id));
            return false;
        }
        self.freezes.freeze(freeze_id, access);
        true
    }

    /// Releases or cancels a freeze and resumes unblocked waiters in order.
    pub fn release(
        &mut self,
        freeze_id: FreezeId,
        committed: Revision,
        take: TakeRevision<'_>,
    ) -> Vec<Resumed> {
        self.freezes.release(freeze_id);
        let mut resumed = Vec::new();
        let mut index = 0;
        loop {
            let lease_view = LeaseView { mvcc: &self.mvcc, attachments: &self.attachments };
            let Some((access, waiting)) = self.freezes.next_unblocked(&mut index, &lease_view)
            else {
                return resumed;
            };
            match waiting {
                Waiting::Request { request, transaction } => {
                    let outcome = self.evaluate_now(transaction, committed, take);
                    resumed.push(Resumed::Request { request, outcome });
                }
                Waiting::Freeze(freeze_id) => {
                    self.freezes.freeze(freeze_id, access);
                    resumed.push(Resumed::Frozen(freeze_id));
                }
            }
        }
    }
}

impl View for Shard {
    fn newest(&self, key: &[u8]) -> Option<Record> {
        self.mvcc.newest_or_tombstone(key).cloned()
    }

    fn newest_in(&self, range: &KeyRange, visit: &mut dyn FnMut(&Record)) {
        if let KeyRange::Single(key) = range {
            self.mvcc.newest_or_tombstone(key).into_iter().for_each(visit);
        } else {
            self.mvcc.newest_in(range).for_each(visit);
        }
    }

    fn lease_exists(&self, lease: LeaseId) -> bool {
        self.attachments.is_known(lease)
    }

    fn compacted_revision(&self) -> Revision {
        self.mvcc.compacted_revision()
    }
}
