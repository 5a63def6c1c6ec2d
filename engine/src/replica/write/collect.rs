//! A shard's part of a coordinated request, collected a slice at a time while it is frozen.

use bytes::Bytes;

use crate::message::{Gather, Gathered};
use crate::record::{Record, Revision};
use crate::request::KeyRange;
use crate::shard::Shard;

/// What is being collected, and how far it is.
#[derive(Debug)]
pub(crate) struct Collecting {
    gather: Gather,
    gathered: Gathered,
    /// The list being collected: an index into `ranges` followed by `leases`.
    list: usize,
    /// The last key examined in it.
    after: Option<Bytes>,
}

impl Collecting {
    pub(crate) fn new(mut gather: Gather) -> Collecting {
        merge_overlapping(&mut gather.ranges);
        let gathered =
            Gathered { newest: Vec::new(), attached: vec![Vec::new(); gather.leases.len()] };
        Collecting { gather, gathered, list: 0, after: None }
    }

    pub(crate) fn job(&self) -> u64 {
        self.gather.job
    }

    pub(crate) fn gathered(self) -> Gathered {
        self.gathered
    }

    /// Examines up to `max_keys` keys of the current list. Returns whether all lists are done.
    pub(crate) fn slice(&mut self, shard: &Shard, committed: Revision, max_keys: usize) -> bool {
        let Gather { ranges, leases, .. } = &self.gather;
        let after = self.after.take();
        let after = after.as_deref();
        let at_lease = self.list.wrapping_sub(ranges.len());
        if let Some(range) = ranges.get(self.list) {
            let chunk = shard.mvcc().newest_chunk(range, after, max_keys);
            // A committed tombstone is the same as no record.
            let is_relevant =
                |record: &Record| !record.is_tombstone() || record.mod_revision() > committed;
            self.gathered.newest.extend(chunk.records.into_iter().filter(is_relevant));
            self.after = chunk.resume_after;
        } else if let Some(&lease) = leases.get(at_lease) {
            let keys = shard.attachments().keys_after(lease, after, max_keys);
            let mut last = None;
            let mut looked_at = 0;
            for key in keys {
                last = Some(key);
                looked_at += 1;
                let newest = shard.mvcc().newest(key);
                let newest = newest.filter(|record| shard.lives(record, Revision::MAX));
                self.gathered.attached[at_lease].extend(newest.cloned());
            }
            if looked_at == max_keys {
                self.after = last.map(Bytes::copy_from_slice);
            }
        }
        if self.after.is_none() {
            self.list += 1;
        }
        self.list >= ranges.len() + leases.len()
    }
}

/// Replaces ranges by their union, so that each key is collected once.
fn merge_overlapping(ranges: &mut Vec<KeyRange>) {
    ranges.retain(|range| range.contains(range.start()));
    // Of those with the same start, single keys come last.
    let is_single = |range: &KeyRange| matches!(range, KeyRange::Single(_));
    ranges.sort_by(|a, b| (a.start(), is_single(a)).cmp(&(b.start(), is_single(b))));
    ranges.dedup_by(|next, previous| {
        if !previous.contains(next.start()) {
            return false;
        }
        match (&mut *previous, &*next) {
            (KeyRange::Interval { end, .. }, KeyRange::Interval { end: other, .. }) => {
                *end = std::cmp::max(&*end, other).clone();
            }
            (KeyRange::Interval { start, .. }, KeyRange::From(_)) => {
                *previous = KeyRange::From(start.clone());
            }
            _ => {}
        }
        true
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn merged_ranges_hold_the_same_keys_once() {
        let key = |number: u8| Bytes::from(vec![number]);
        let mut all = Vec::new();
        for start in 0..4 {
            all.extend([KeyRange::Single(key(start)), KeyRange::From(key(start))]);
            all.extend((0..4).map(|end| KeyRange::Interval { start: key(start), end: key(end) }));
        }
        for choice in 0..all.len().pow(3) {
            let pick = |place| all[choice / all.len().pow(place) % all.len()].clone();
            let given: Vec<KeyRange> = (0..3).map(pick).collect();
            let mut merged = given.clone();
            merge_overlapping(&mut merged);
            for key in (0..5).flat_map(|number| [vec![number], vec![number, 0]]) {
                let holders = |of: &[KeyRange]| of.iter().filter(|one| one.contains(&key)).count();
                assert_eq!(holders(&merged), holders(&given).min(1), "{given:?} {key:?}");
            }
        }
    }
}
