//! Applies committed entries that were evaluated elsewhere. The owners decode and install their
//! [shares](crate::shares), and return the changes with the previous versions, which watchers need.
//! Core 0 puts those in order, and publishes the batch to all cores like a local one.
//!
//! Several entries are in progress at once, and each shard takes them in order. An entry that
//! grants or revokes a lease is published before the next begins, which may attach keys to that
//! lease.

use std::collections::VecDeque;
use std::sync::Arc;

use crate::effect::{Batch, Change, Control, Deleted, Deletion, Effect, Item, SharedBatch};
use crate::log::raw::RawBatch;
use crate::message::Message;
use crate::placement::Placement;
use crate::replica::Outbox;
use crate::replica::thresholds::Threshold;
use crate::sequencer::Own;
use crate::shared::Shared;
use crate::shares::Share;
use crate::watch::Summary;

/// Entries in progress at once: enough to keep all shards busy.
const JOBS_MAX: usize = 64;

/// The most records of one owner in a share: some hundred microseconds' worth.
const SLICE_RECORDS: Threshold = Threshold { normal: 512, small: 2 };

/// Deletions of more keys than this are published as one bulk deletion.
const MANY_KEYS: Threshold = Threshold { normal: 1024, small: 1 };

/// An applied entry.
#[derive(Debug)]
pub(crate) struct Applied {
    pub(crate) batch: SharedBatch,
    pub(crate) control_ids: Vec<u64>,
    /// Bytes that no longer wait for their commit.
    pub(crate) bytes: usize,
    /// `None` if the batch was packed here.
    pub(crate) summary: Option<Summary>,
}

#[derive(Debug, Default)]
pub(crate) struct Applying {
    /// In order of the log.
    jobs: VecDeque<Job>,
    next_number: u64,
}

#[derive(Debug)]
struct Job {
    number: u64,
    content: Content,
    /// Shards must receive its batch before the next entry begins.
    is_barrier: bool,
}

#[derive(Debug)]
enum Content {
    /// It was evaluated here.
    Own(Own),
    Foreign(Box<Foreign>),
}

#[derive(Debug)]
struct Foreign {
    batch: Arc<RawBatch>,
    /// The changes that have been sent to their owners.
    sent: usize,
    /// Owners that have not installed the newest share. The next one waits for them.
    missing: usize,
    /// By core.
    installed: Vec<VecDeque<Change>>,
    summary: Summary,
}

impl Applying {
    pub(crate) fn is_empty(&self) -> bool {
        self.jobs.is_empty()
    }

    /// Whether the next entry may begin.
    pub(crate) fn has_room(&self) -> bool {
        let last_sent = self.jobs.back().and_then(Job::foreign).is_none_or(Foreign::is_sent);
        self.jobs.len() < JOBS_MAX && last_sent && !self.jobs.iter().any(|job| job.is_barrier)
    }

    /// A batch that was evaluated here is committed.
    pub(crate) fn begin_own(&mut self, own: Own) {
        self.next_number += 1;
        let number = self.next_number;
        let content = Content::Own(own);
        self.jobs.push_back(Job { number, content, is_barrier: false });
    }

    /// An entry of another leader, or of raft itself, is committed.
    pub(crate) fn begin_foreign(
        &mut self,
        batch: RawBatch,
        shared: &Shared,
        outbox: &mut Outbox<'_>,
    ) {
        use Control::{LeaseGrant, LeaseRevoke};
        self.next_number += 1;
        let number = self.next_number;
        let is_barrier = batch
            .controls()
            .any(|control| matches!(control, LeaseGrant { .. } | LeaseRevoke { .. }));
        let mut foreign = Box::new(Foreign {
            batch: Arc::new(batch),
            sent: 0,
            missing: 0,
            installed: vec![VecDeque::new(); shared.cores()],
            summary: Summary::default(),
        });
        foreign.send_share(number, shared, outbox);
        self.jobs.push_back(Job { number, content: Content::Foreign(foreign), is_barrier });
    }

    /// An owner has installed a share.
    pub(crate) fn replicated(
        &mut self,
        core: usize,
        number: u64,
        shared: &Shared,
        outbox: &mut Outbox<'_>,
    ) {
        let first = self.jobs.front().map_or(0, |first| first.number);
        let position = usize::try_from(number - first).expect("jobs end in order");
        let Content::Foreign(foreign) = &mut self.jobs[position].content else {
            unreachable!("own batches are installed already")
        };
        let share = shared.mailbox(core).lock().installed.pop_front();
        let share = share.expect("it is there before its message");
        foreign.summary.merge(&share.summary);
        match &mut foreign.installed[core] {
            changes if changes.is_empty() => *changes = share.changes.into(),
            changes => changes.extend(share.changes),
        }
        foreign.missing -= 1;
        if foreign.missing == 0 && !foreign.is_sent() {
            foreign.send_share(number, shared, outbox);
        }
    }

    /// The oldest entry, once it is installed everywhere.
    pub(crate) fn take_applied(&mut self, placement: Placement) -> Option<Applied> {
        let is_installed = |job: &mut Job| job.foreign().is_none_or(|entry| entry.missing == 0);
        Some(match self.jobs.pop_front_if(is_installed)?.content {
            Content::Own(Own { batch, control_ids, bytes }) => {
                Applied { batch, control_ids, bytes, summary: None }
            }
            Content::Foreign(mut foreign) => {
                let batch = Arc::new(with_deletion(foreign.assemble(placement)));
                let is_deletion = matches!(batch.items[..], [Item::Deletion(_)]);
                // The sequencer may still have a summary of this entry as an effect, from a lost
                // leadership.
                let summary = Some(if is_deletion { Summary::of(&batch) } else { foreign.summary });
                Applied { batch, control_ids: Vec::new(), bytes: 0, summary }
            }
        })
    }
}

impl Job {
    fn foreign(&self) -> Option<&Foreign> {
        match &self.content {
            Content::Own(_) => None,
            Content::Foreign(foreign) => Some(foreign),
        }
    }
}

impl Foreign {
    fn is_sent(&self) -> bool {
        self.sent == self.batch.change_count()
    }

    /// Sends the next changes to the cores that own any of them.
    fn send_share(&mut self, job: u64, shared: &Shared, outbox: &mut Outbox<'_>) {
        let placement = shared.placement();
        let first = self.sent;
        let most = SLICE_RECORDS.get();
        let mut counts = vec![0; placement.cores()];
        for (hash, _) in self.batch.changed_keys(first) {
            let count = &mut counts[placement.owner_of_hash(hash)];
            if *count == most {
                break;
            }
            *count += 1;
            self.sent += 1;
        }
        for core in placement.owners().filter(|&core| counts[core] > 0) {
            let share = Share { batch: Arc::clone(&self.batch), numbers: first..self.sent };
            shared.mailbox(core).lock().to_install.push_back(share);
            outbox.send(core, Message::Replicate { job, records: Vec::new() });
            self.missing += 1;
        }
    }

    /// Puts the installed changes and the controls in the order of the entry. It reads no record.
    fn assemble(&mut self, placement: Placement) -> Batch {
        let Foreign { batch, installed, summary, .. } = self;
        let revision_before = batch.revision_before();
        let revision_after = batch.revision_after();
        let effects = batch.change_count().min((revision_after - revision_before) as usize);
        let mut items = Vec::with_capacity(effects + batch.placed_controls().len());
        let mut controls = batch.placed_controls().iter().peekable();
        for (number, (hash, revision)) in batch.changed_keys(0).enumerate() {
            while let Some((_, control)) = controls.next_if(|(before, _)| *before <= number) {
                items.push(Item::Control(control.clone()));
            }
            let change = installed[placement.owner_of_hash(hash)].pop_front();
            let change = change.expect("every owner has returned its changes");
            match items.last_mut() {
                Some(Item::Effect(effect)) if effect.revision == revision => {
                    effect.changes.push(change);
                }
                _ => {
                    let mut changes =
                        Vec::with_capacity(if effects == 1 { batch.change_count() } else { 1 });
                    changes.push(change);
                    items.push(Item::Effect(Effect { revision, changes }));
                }
            }
        }
        items.extend(controls.map(|(_, control)| Item::Control(control.clone())));
        batch.controls().for_each(|control| summary.add_control(control));
        Batch { index: batch.index(), term: batch.term(), revision_before, revision_after, items }
    }
}

/// Converts a batch that deletes very many keys into one [`Deletion`], as on the leader.
fn with_deletion(mut batch: Batch) -> Batch {
    let [Item::Effect(effect)] = &mut batch.items[..] else { return batch };
    let many = effect.changes.len() > MANY_KEYS.get();
    let ends = |change: &Change| change.record.is_tombstone() && change.previous.is_some();
    // A deletion's events are in key order, and must be in the same order on every member.
    let is_sorted =
        || effect.changes.is_sorted_by(|one, next| one.record.key() < next.record.key());
    if !many || !effect.changes.iter().all(ends) || !is_sorted() {
        return batch;
    }
    let revision = effect.revision;
    let previous = effect.changes.drain(..).filter_map(|change| change.previous);
    let deleted = Arc::new(Deleted::new(previous.collect()));
    batch.items = vec![Item::Deletion(Deletion { revision, deleted })];
    batch
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::Record;

    #[test]
    fn only_changes_in_key_order_become_a_bulk_deletion() {
        let change = |number: usize| {
            let key = format!("k{number:05}").into_bytes();
            let previous = Some(Record::new(&key, b"", 2, 2, 1, 0));
            Change { record: Record::tombstone(&key, 3), previous }
        };
        for is_sorted in [true, false] {
            let mut changes: Vec<Change> = (0..=MANY_KEYS.get()).map(change).collect();
            changes.swap(0, usize::from(!is_sorted));
            let items = vec![Item::Effect(Effect { revision: 3, changes })];
            let batch = Batch { index: 1, term: 1, revision_before: 2, revision_after: 3, items };
            assert_eq!(matches!(with_deletion(batch).items[..], [Item::Deletion(_)]), is_sorted);
        }
    }
}
