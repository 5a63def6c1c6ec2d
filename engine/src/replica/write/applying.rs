//! Applies committed entries that were evaluated elsewhere. Shards install their records and return
//! the previous versions, which watchers need. The batch is then published to all cores like a
//! local one.
//!
//! Several entries are in progress at once, and each shard takes them in order. An entry that
//! grants or revokes a lease is published before the next begins, which may attach keys to that
//! lease.

use std::collections::VecDeque;
use std::sync::Arc;

use crate::effect::{Batch, Change, Control, Deleted, Deletion, Item, SharedBatch};
use crate::message::Message;
use crate::placement::Placement;
use crate::record::Record;
use crate::replica::Outbox;
use crate::replica::thresholds::Threshold;
use crate::sequencer::{LogEntry, Own};

/// Entries in progress at once: enough to keep all shards busy.
const JOBS_MAX: usize = 64;

/// Records in one message to a shard: some hundred microseconds' worth.
const SLICE_RECORDS: Threshold = Threshold { normal: 512, small: 2 };

/// Deletions of more keys than this are published as one bulk deletion.
const MANY_KEYS: Threshold = Threshold { normal: 1024, small: 1 };

/// An applied entry.
#[derive(Debug)]
pub(crate) struct Applied {
    pub(crate) batch: SharedBatch,
    pub(crate) tickets: Vec<u64>,
    /// Bytes that no longer wait for their commit.
    pub(crate) bytes: usize,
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
    parts: Vec<Part>,
    /// Shards that have not installed everything.
    missing: usize,
    /// Shards must receive its batch before the next entry begins.
    is_barrier: bool,
}

#[derive(Debug)]
enum Content {
    /// It was evaluated here.
    Own(Own),
    Foreign(Batch),
}

/// A shard's share of an entry.
#[derive(Debug)]
struct Part {
    shard: usize,
    /// Positions of its changes: the item in the batch, and the change in the item.
    positions: Vec<(u32, u32)>,
    sent: usize,
    installed: usize,
}

impl Applying {
    pub(crate) fn is_empty(&self) -> bool {
        self.jobs.is_empty()
    }

    /// Whether the next entry may begin.
    pub(crate) fn has_room(&self) -> bool {
        let last_sent = self.jobs.back().is_none_or(Job::is_sent);
        self.jobs.len() < JOBS_MAX && last_sent && !self.jobs.iter().any(|job| job.is_barrier)
    }

    /// A batch that was evaluated here is committed.
    pub(crate) fn begin_own(&mut self, own: Own) {
        self.begin(Content::Own(own), Vec::new());
    }

    /// An entry of another leader, or of raft itself, is committed.
    pub(crate) fn begin_foreign(
        &mut self,
        entry: &LogEntry,
        placement: Placement,
        mail: &mut Outbox<'_>,
    ) {
        let (index, term) = (entry.index, entry.term);
        // The entry is committed, so this member cannot continue without it.
        let batch = entry.batch();
        let batch = batch.unwrap_or_else(|error| panic!("entry {index} of term {term}: {error}"));
        let mut parts: Vec<Part> = Vec::new();
        for (item, content) in batch.items.iter().enumerate() {
            let Item::Effect(effect) = content else { continue };
            for (change, content) in effect.changes.iter().enumerate() {
                let shard = placement.owner_of(content.record.key());
                let position = (item as u32, change as u32);
                match parts.iter_mut().find(|part| part.shard == shard) {
                    Some(part) => part.positions.push(position),
                    None => {
                        let positions = vec![position];
                        parts.push(Part { shard, positions, sent: 0, installed: 0 });
                    }
                }
            }
        }
        self.begin(Content::Foreign(batch), parts);
        let job = self.jobs.back_mut().expect("just begun");
        (0..job.parts.len()).for_each(|part| job.send_slice(part, mail));
    }

    fn begin(&mut self, content: Content, parts: Vec<Part>) {
        self.next_number += 1;
        let (number, missing) = (self.next_number, parts.len());
        let is_barrier = content.changes_leases();
        self.jobs.push_back(Job { number, content, parts, missing, is_barrier });
    }

    /// A shard has installed a slice.
    pub(crate) fn replicated(
        &mut self,
        shard: usize,
        number: u64,
        previous: Vec<Option<Record>>,
        mail: &mut Outbox<'_>,
    ) {
        let first = self.jobs.front().map_or(0, |first| first.number);
        let position = usize::try_from(number - first).expect("jobs end in order");
        let job = &mut self.jobs[position];
        let index = job.parts.iter().position(|part| part.shard == shard);
        let index = index.expect("only a shard of this job responds");
        let part = &mut job.parts[index];
        let Content::Foreign(batch) = &mut job.content else {
            unreachable!("own batches are installed already")
        };
        for previous in previous {
            let (item, change) = part.positions[part.installed];
            part.installed += 1;
            let Item::Effect(effect) = &mut batch.items[item as usize] else { unreachable!() };
            effect.changes[change as usize].previous = previous;
        }
        if part.installed == part.positions.len() {
            job.missing -= 1;
        } else if part.installed == part.sent {
            job.send_slice(index, mail);
        }
    }

    /// The oldest entry, once it is installed everywhere.
    pub(crate) fn take_applied(&mut self) -> Option<Applied> {
        let job = self.jobs.pop_front_if(|job| job.missing == 0)?;
        Some(match job.content {
            Content::Own(Own { batch, tickets, bytes }) => Applied { batch, tickets, bytes },
            Content::Foreign(batch) => {
                let batch = Arc::new(with_deletion(batch));
                Applied { batch, tickets: Vec::new(), bytes: 0 }
            }
        })
    }
}

impl Content {
    fn changes_leases(&self) -> bool {
        use Control::{LeaseGrant, LeaseRevoke};
        let Content::Foreign(batch) = self else { return false };
        let of_lease =
            |item: &Item| matches!(item, Item::Control(LeaseGrant { .. } | LeaseRevoke { .. }));
        batch.items.iter().any(of_lease)
    }
}

impl Job {
    fn is_sent(&self) -> bool {
        self.parts.iter().all(|part| part.sent == part.positions.len())
    }

    fn send_slice(&mut self, part: usize, mail: &mut Outbox<'_>) {
        let Content::Foreign(batch) = &self.content else { return };
        let part = &mut self.parts[part];
        let end = (part.sent + SLICE_RECORDS.get()).min(part.positions.len());
        let record = |&(item, change): &(u32, u32)| match &batch.items[item as usize] {
            Item::Effect(effect) => effect.changes[change as usize].record.clone(),
            Item::Deletion(_) | Item::Control(_) => unreachable!("positions refer to changes"),
        };
        let records = part.positions[part.sent..end].iter().map(record).collect();
        part.sent = end;
        mail.send(part.shard, Message::Replicate { job: self.number, records });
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
    use crate::effect::Effect;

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
