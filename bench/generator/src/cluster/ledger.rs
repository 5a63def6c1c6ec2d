//! Matches acknowledged writes with watch events by revision, to time the events and to find lost
//! ones. An event may arrive before its write's response, so either side can complete a match.

use super::journal::{Clock, Journal};
use crate::limits;
use std::collections::BTreeMap;
use std::time::Instant;

/// What the ledger concludes, of a number of watches. Each finding names when the write was due.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Finding {
    Delivered {
        due: Instant,
        at: Instant,
    },
    /// A watch went past an acknowledged write without its event.
    Lost {
        due: Instant,
    },
    /// The run ended before a watch reached the write.
    Undelivered {
        due: Instant,
    },
    /// A watch sent an event that is not newer than its previous message.
    OutOfOrder,
}

/// The writes that some watchers must all receive.
#[derive(Default)]
pub(super) struct Topic {
    /// When each acknowledged write was due, until every watcher is past it.
    acknowledged: BTreeMap<u64, Instant>,
    /// Arrival times of events whose write is unacknowledged or someone else's.
    unclaimed: BTreeMap<u64, Arrivals>,
    /// The newest revision that was dropped from `unclaimed` for its age. Whether an earlier write has
    /// reached the watchers that are past it is no longer known.
    forgotten: u64,
    cursors: Vec<Cursor>,
    unused: Vec<usize>,
    /// Kept during a window if other shards write or watch too.
    journal: Option<Box<(Journal, Clock)>>,
}

/// When one event arrived at how many watchers. Arrivals that are close together, compared with
/// the time since the first, count as the latest of them, so that any number takes little memory.
#[derive(Default)]
struct Arrivals(Vec<(Instant, u64)>);

impl Arrivals {
    fn push(&mut self, at: Instant) {
        let since_first = self.0.first().map(|(first, _)| at - *first).unwrap_or_default();
        match &mut self.0[..] {
            [.., before, last] if at - before.0 <= since_first / limits::ARRIVAL_RESOLUTION => {
                *last = (at, last.1 + 1);
            }
            _ => self.0.push((at, 1)),
        }
    }
}

/// The default belongs to a watcher that has not listed yet, or is gone.
#[derive(Clone, Copy, Default)]
struct Cursor {
    is_active: bool,
    /// The revision of its latest list.
    listed: u64,
    /// The revision of its latest message.
    position: u64,
}

impl Topic {
    pub(super) fn subscribe(&mut self) -> usize {
        self.unused.pop().unwrap_or_else(|| {
            self.cursors.push(Cursor::default());
            self.cursors.len() - 1
        })
    }

    pub(super) fn unsubscribe(&mut self, watcher: usize) {
        self.cursors[watcher] = Cursor::default();
        self.unused.push(watcher);
    }

    fn active(&self) -> impl Iterator<Item = &Cursor> {
        self.cursors.iter().filter(|cursor| cursor.is_active)
    }

    /// Whether every watcher has received something newer than `revision`.
    pub(super) fn is_beyond(&self, revision: u64) -> bool {
        self.active().all(|cursor| cursor.position > revision)
    }

    /// The newest acknowledged write that a watcher may still lack, or 0.
    pub(super) fn newest_pending(&self) -> u64 {
        self.acknowledged.last_key_value().map_or(0, |(revision, _)| *revision)
    }

    /// Records the response to a write.
    pub(super) fn acknowledge(
        &mut self,
        revision: u64,
        due: Instant,
        mut found: impl FnMut(Finding, u64),
    ) {
        let arrivals = self.unclaimed.remove(&revision).unwrap_or_default();
        let is_past = |cursor: &&Cursor| cursor.listed < revision && revision <= cursor.position;
        let mut lost = self.active().filter(is_past).count() as u64;
        for (at, count) in arrivals.0 {
            found(Finding::Delivered { due, at }, count);
            lost = lost.saturating_sub(count);
        }
        if revision > self.forgotten {
            found(Finding::Lost { due }, lost);
        }
        if let Some((journal, clock)) = self.journal.as_deref_mut() {
            journal.writes.push([revision, clock.unix_us(due)]);
        }
        self.acknowledged.insert(revision, due);
        let slowest = self.active().map(|cursor| cursor.position).min().unwrap_or(u64::MAX);
        while let Some(oldest) = self.acknowledged.first_entry().filter(|at| *at.key() <= slowest) {
            oldest.remove();
        }
    }

    /// Records a list. A relist delivers the writes that the watcher had not received.
    pub(super) fn list(
        &mut self,
        watcher: usize,
        revision: u64,
        at: Instant,
        mut found: impl FnMut(Finding, u64),
    ) {
        if self.cursors[watcher].is_active {
            self.ahead(watcher, revision).for_each(|due| found(Finding::Delivered { due, at }, 1));
            if let Some((journal, clock)) = self.journal.as_deref_mut() {
                journal.relists.push([self.cursors[watcher].position, revision, clock.unix_us(at)]);
            }
        }
        self.cursors[watcher] = Cursor { is_active: true, listed: revision, position: revision };
    }

    pub(super) fn bookmark(
        &mut self,
        watcher: usize,
        revision: u64,
        mut found: impl FnMut(Finding, u64),
    ) {
        self.ahead(watcher, revision).for_each(|due| found(Finding::Lost { due }, 1));
        let position = &mut self.cursors[watcher].position;
        *position = revision.max(*position);
    }

    pub(super) fn event(
        &mut self,
        watcher: usize,
        revision: u64,
        at: Instant,
        mut found: impl FnMut(Finding, u64),
    ) {
        if revision <= self.cursors[watcher].position {
            return found(Finding::OutOfOrder, 1);
        }
        let previous = std::mem::replace(&mut self.cursors[watcher].position, revision);
        for (&written, &due) in self.acknowledged.range(previous + 1..=revision) {
            if written == revision {
                return found(Finding::Delivered { due, at }, 1);
            }
            found(Finding::Lost { due }, 1);
        }
        self.unclaimed.entry(revision).or_default().push(at);
        while let Some(oldest) = self.unclaimed.first_entry()
            && at.saturating_duration_since(oldest.get().0[0].0) > limits::UNCLAIMED_EVENT_AGE_MAX
        {
            let (revision, arrivals) = oldest.remove_entry();
            self.forgotten = self.forgotten.max(revision);
            self.record_foreign(revision, &arrivals);
        }
    }

    fn record_foreign(&mut self, revision: u64, arrivals: &Arrivals) {
        let Some((journal, clock)) = self.journal.as_deref_mut() else { return };
        for &(at, count) in &arrivals.0 {
            journal.arrivals.push([revision, clock.unix_us(at), count]);
        }
    }

    pub(super) fn open_journal(&mut self, mut journal: Journal, clock: Clock) {
        journal.joined = self.active().map(|cursor| cursor.listed).max().unwrap_or(0);
        self.journal = Some(Box::new((journal, clock)));
    }

    pub(super) fn close_journal(&mut self) -> Option<Journal> {
        for (revision, arrivals) in std::mem::take(&mut self.unclaimed) {
            self.record_foreign(revision, &arrivals);
        }
        let (mut journal, _) = *self.journal.take()?;
        self.active().for_each(|cursor| journal.positions.push([cursor.position]));
        Some(journal)
    }

    /// When each write was due that a watcher still waits for, once per watcher.
    pub(super) fn undelivered(&self) -> impl Iterator<Item = Instant> {
        let waiting = (0..self.cursors.len()).filter(|watcher| self.cursors[*watcher].is_active);
        waiting.flat_map(|watcher| self.ahead(watcher, u64::MAX))
    }

    /// The acknowledged writes after a watcher's position, up to `revision`.
    fn ahead(&self, watcher: usize, revision: u64) -> impl Iterator<Item = Instant> {
        let after = self.acknowledged.range(self.cursors[watcher].position.saturating_add(1)..);
        after.take_while(move |(at, _)| **at <= revision).map(|(_, due)| *due)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::request::Watched;
    use std::time::Duration;

    /// Plays a history on two watchers that listed at revision 1: `w5` acknowledges a write, and
    /// `e5`, `b5` and `l5` are an event, a bookmark and a list of the first watcher. The second
    /// receives nothing. Returns the first one's delivered, lost, reordered and pending counts.
    /// With `is_sharded`, the writes are another shard's, and the counts come from the journals.
    fn play(history: &str, is_sharded: bool) -> [u64; 4] {
        let clock = Clock::now();
        let mut counts = [0; 4];
        let mut topic = Topic::default();
        let mut other = Topic::default();
        let now = clock.instant;
        let mut count = |finding, times| match finding {
            Finding::Delivered { .. } => counts[0] += times,
            Finding::Lost { .. } => counts[1] += times,
            Finding::OutOfOrder => counts[2] += times,
            Finding::Undelivered { .. } => counts[3] += times,
        };
        let first = topic.subscribe();
        let second = topic.subscribe();
        topic.list(first, 1, now, &mut count);
        topic.list(second, 1, now, &mut count);
        topic.open_journal(Journal::new(Watched::Slices), clock);
        other.open_journal(Journal::new(Watched::Slices), clock);
        for step in history.split(' ') {
            let revision = step[1..].parse().unwrap();
            match &step[..1] {
                "w" if is_sharded => other.acknowledge(revision, now, &mut count),
                "w" => topic.acknowledge(revision, now, &mut count),
                "e" => topic.event(first, revision, now, &mut count),
                "b" => topic.bookmark(first, revision, &mut count),
                _ => topic.list(first, revision, now, &mut count),
            }
        }
        topic.unsubscribe(second);
        topic.undelivered().for_each(|due| count(Finding::Undelivered { due }, 1));
        topic.close_journal().unwrap().check(&other.close_journal().unwrap(), clock, count);
        counts
    }

    #[test]
    fn every_write_is_delivered_lost_or_pending() {
        for (history, expected) in [
            ("w2 e2 w3 e3", [2, 0, 0, 0]),
            ("e2 e3 w3 w2", [2, 0, 0, 0]),
            ("e2 w3 e3", [1, 0, 0, 0]),
            ("w2 w3 e3", [1, 1, 0, 0]),
            ("e3 w3 w2", [1, 1, 0, 0]),
            ("w2 b2", [0, 1, 0, 0]),
            ("b4 w2", [0, 1, 0, 0]),
            ("w2 e2 e2", [1, 0, 1, 0]),
            ("w2 w3 e2", [1, 0, 0, 1]),
            ("w2 w3 l3 w4 e4", [3, 0, 0, 0]),
            ("w1 w2 e2", [1, 0, 0, 0]),
        ] {
            assert_eq!(play(history, false), expected, "{history}");
            assert_eq!(play(history, true), expected, "{history}, written by another shard");
        }
        assert_eq!(play("l3 w2", false), [0; 4]);
    }

    #[test]
    fn arrivals_take_little_memory_and_are_never_moved_earlier() {
        let mut arrivals = Arrivals::default();
        let start = Instant::now();
        (0..100_000).for_each(|number| arrivals.push(start + Duration::from_micros(number)));
        assert!(arrivals.0.len() < 400, "{}", arrivals.0.len());
        let mut earlier = 0;
        for (at, count) in arrivals.0 {
            let micros = (at - start).as_micros() as u64;
            assert!(micros == earlier + count - 1 && count <= micros / 32 + 1);
            earlier += count;
        }
    }

    #[test]
    fn an_event_that_arrived_long_before_its_write_was_known_is_not_lost() {
        let mut topic = Topic::default();
        let start = Instant::now();
        let watcher = topic.subscribe();
        topic.list(watcher, 1, start, |_, _| ());
        topic.event(watcher, 2, start, |_, _| ());
        topic.event(watcher, 4, start + limits::UNCLAIMED_EVENT_AGE_MAX * 2, |_, _| ());
        let lost = [2, 3].map(|revision| {
            let mut lost = 0;
            topic.acknowledge(revision, start, |finding, count| {
                lost += count * u64::from(finding == Finding::Lost { due: start });
            });
            lost
        });
        assert_eq!(lost, [0, 1]);
    }

    #[test]
    fn memory_does_not_grow_with_the_history() {
        let mut topic = Topic::default();
        let start = Instant::now();
        let watcher = topic.subscribe();
        topic.list(watcher, 1, start, |_, _| ());
        for revision in 2..1000 {
            let now = start + limits::UNCLAIMED_EVENT_AGE_MAX * revision as u32;
            topic.event(watcher, revision, now, |_, _| ());
            if revision % 2 == 0 {
                topic.acknowledge(revision, now, |_, _| ());
            }
        }
        assert!(topic.acknowledged.len() + topic.unclaimed.len() <= 2);
    }
}
