//! Simulated watchers. They must receive every committed change once and in order, from any start
//! revision, and resume on another core or member when theirs fails.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};

use mainstay_engine::driver::disk::HistoryError;
use mainstay_engine::request::{WatchBatch, WatchRequest};
use mainstay_engine::{Record, Revision, StoreError};

use super::translate;
use crate::linearizability::history::Keys;
use crate::planted::Plant;
use crate::watch_history::{Event as WatchEvent, Watch, WatchMessage};
use crate::world::{Event, Life, World};

/// Messages that a watcher takes in one turn.
const POLLS_MAX: usize = 20;
/// Watchers of one history, including those that replace ended ones.
const WATCHERS_MAX: usize = 30;

/// Set when a watcher may have a message.
struct Awake(AtomicBool);

impl Wake for Awake {
    fn wake(self: Arc<Self>) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// A watch on a running member.
pub(crate) struct Subscription {
    watcher: mainstay_engine::Watcher,
    awake: Arc<Awake>,
}

pub(crate) struct Watcher {
    watch: Watch,
    /// The process that serves it.
    server: Option<Life>,
    /// The first revision that it has not received; 0 until a watch from now on has started.
    next: Revision,
    has_ended: bool,
}

impl Watcher {
    fn wants(&self, record: &Record) -> bool {
        let unwanted = if record.is_tombstone() { self.watch.no_delete } else { self.watch.no_put };
        !unwanted && self.watch.keys.contains(record.key())
    }
}

impl World {
    pub(crate) fn begin_watch(&mut self) {
        let keys = if self.swarm.bulk > 0 && self.random.chance(20) {
            Keys::Range { start: "bulk/".into(), end: Some("bulk0".into()) }
        } else {
            self.recorded_requests().keys()
        };
        let next = if self.random.chance(30) { 0 } else { self.requests().old_revision().max(2) };
        let watch = Watch {
            keys,
            start_revision: next,
            previous: self.random.chance(50),
            no_put: self.random.chance(10),
            no_delete: self.random.chance(10),
            told: Vec::new(),
        };
        self.watchers.push(Watcher { watch, server: None, next, has_ended: false });
        self.within_us(3_000_000, Event::Watch { watcher: self.watchers.len() - 1 });
    }

    /// Runs one turn of a watcher.
    pub(crate) fn watch(&mut self, number: usize) {
        let server = self.watchers[number].server;
        let server =
            server.filter(|life| self.is_alive(*life) && self.cores(life.member).is_some());
        let is_behind = match server {
            Some(life) if self.is_paused(life.member) => false,
            Some(life) if self.healing || self.random.below(100) > 0 => self.poll(number, life),
            _ => self.subscribe(number),
        };
        if !self.watchers[number].has_ended {
            let most_us = if is_behind { 5_000 } else { 200_000 };
            return self.within_us(most_us, Event::Watch { watcher: number });
        }
        self.unsubscribe(number);
        if !self.healing && self.watchers.len() < WATCHERS_MAX {
            self.begin_watch();
        }
    }

    fn unsubscribe(&mut self, number: usize) {
        if let Some(life) = self.watchers[number].server.take().filter(|life| self.is_alive(*life))
        {
            self.enter(life.member, |machine| {
                let subscription = machine.subscriptions.borrow_mut().remove(&number);
                drop(subscription);
            });
        }
    }

    /// Starts or resumes the watch on a random core. Returns whether there was one.
    fn subscribe(&mut self, number: usize) -> bool {
        self.unsubscribe(number);
        let up: Vec<u64> = self.up().into_iter().filter(|id| !self.is_paused(*id)).collect();
        let Some(&member) = up.get(self.random.below(up.len())) else { return false };
        let now = self.truth.model.revision;
        let is_single_node = self.is_single_node();
        let Watcher { watch, next, .. } = &mut self.watchers[number];
        // Only on a single node is it known what "from now on" means.
        let start_revision = if *next == 0 && !is_single_node { now + 1 } else { *next };
        if !watch.told.is_empty() {
            watch.told.push(WatchMessage::Again { from: *next });
            self.report.resumed += 1;
        }
        let Watch { previous, no_put, no_delete, .. } = *watch;
        let range = translate::key_range(&watch.keys);
        let request = WatchRequest { range, start_revision, previous, no_put, no_delete };
        let core = self.random.below(self.cores(member).expect("it is up"));
        let life = self.life(member);
        let result = self.enter(member, |machine| {
            let watcher = machine.core(core).watch(request)?;
            let awake = Awake(true.into()).into();
            machine.subscriptions.borrow_mut().insert(number, Subscription { watcher, awake });
            Ok(())
        });
        let watcher = &mut self.watchers[number];
        if watcher.next == 0 {
            watcher.next = now + 1;
            watcher.watch.start_revision = now + 1;
        }
        match result {
            Some(Err(error)) => self.fail_watch(number, member, &error),
            _ => watcher.server = Some(life),
        }
        true
    }

    /// Takes a watcher's messages. Returns whether more are to come.
    fn poll(&mut self, number: usize, life: Life) -> bool {
        for _ in 0..POLLS_MAX {
            let max_bytes =
                if self.healing { 100_000 } else { self.random.pick(&[1, 300, 100_000]) };
            let polled = self.enter(life.member, |machine| {
                let mut subscriptions = machine.subscriptions.borrow_mut();
                let Subscription { watcher, awake } = subscriptions.get_mut(&number)?;
                let waker = Waker::from(Arc::clone(awake));
                let message = if awake.0.swap(false, Ordering::Relaxed) {
                    watcher.poll_next(&mut Context::from_waker(&waker), max_bytes)
                } else {
                    Poll::Pending
                };
                awake.0.fetch_or(message.is_ready(), Ordering::Relaxed);
                Some((message, watcher.synced_revision()))
            });
            let Some((message, synced)) = polled.flatten() else { return false };
            let is_pending = message.is_pending();
            match message {
                Poll::Ready(Ok(batch)) => self.take_events(number, batch),
                Poll::Ready(Err(error)) => {
                    self.fail_watch(number, life.member, &error);
                    return false;
                }
                Poll::Pending => {}
            }
            // Filtered events do not wake it, so it requests progress.
            let ahead = self.has(Plant::ProgressAhead).then_some(self.truth.model.revision);
            if let Some(progress) = ahead.or(synced) {
                self.take_progress(number, progress);
            }
            if is_pending {
                return synced.is_none();
            }
        }
        true
    }

    fn fail_watch(&mut self, number: usize, member: u64, error: &StoreError) {
        let timed_out = StoreError::HistoryUnreadable(HistoryError::TimedOut.to_string());
        if *error == timed_out && self.may_have_missed_disk_deadline(member) {
            return self.unsubscribe(number);
        }
        let watcher = &mut self.watchers[number];
        match *error {
            StoreError::Compacted { compacted, .. } => {
                assert!(compacted <= self.truth.compacted(), "nobody compacted to {compacted}");
                assert!(watcher.next < compacted, "at {} nothing is compacted", watcher.next);
                watcher.watch.told.push(WatchMessage::Compacted(compacted));
                watcher.has_ended = true;
            }
            StoreError::HistoryUnreadable(_) if self.members[&member].was_corrupted => {
                self.unsubscribe(number);
            }
            _ => panic!("a watch from {} on member {member} fails: {error}", watcher.next),
        }
    }

    fn take_events(&mut self, number: usize, mut batch: WatchBatch) {
        if self.has(Plant::EventLost) && self.random.chance(20) {
            batch.events.pop();
        }
        if self.has(Plant::EventTwice)
            && self.random.chance(20)
            && let Some(first) = batch.events.first().cloned()
        {
            batch.events.insert(0, first);
        }
        self.check_events(&self.watchers[number], &batch);
        self.report.watch_events += batch.events.len();
        let events = batch.events.iter().map(|event| WatchEvent {
            revision: event.record.mod_revision(),
            seen: translate::seen(&event.record),
            previous: event.previous.as_ref().map(translate::version),
        });
        let watcher = &mut self.watchers[number];
        watcher.watch.told.push(WatchMessage::Events(events.collect()));
        watcher.watch.told.push(WatchMessage::Progress(batch.revision));
        watcher.next = batch.revision + 1;
    }

    fn check_events(&self, watcher: &Watcher, batch: &WatchBatch) {
        let model = &self.truth.model;
        let next = watcher.next;
        let upto = batch.revision;
        assert!(upto >= next - 1, "a watch went back to {upto} from {next}");
        assert!(upto <= model.revision, "a watch receives what is not committed");
        let expected: Vec<&Record> =
            model.effects(next..=upto).filter(|record| watcher.wants(record)).collect();
        let found: Vec<&Record> = batch.events.iter().map(|event| &event.record).collect();
        assert_eq!(found, expected, "what a watch from {next} to {upto} sees");
        for event in &batch.events {
            let before = event.record.mod_revision() - 1;
            let given = event.previous.as_ref();
            let lived = model.at(event.record.key(), before);
            let is_right = if watcher.watch.previous {
                given == lived || (given.is_none() && before < self.truth.compacted())
            } else {
                given.is_none()
            };
            assert!(is_right, "{:?} with previous {given:?} and not {lived:?}", event.record);
        }
    }

    /// Checks and records a progress notification.
    fn take_progress(&mut self, number: usize, synced: Revision) {
        let model = &self.truth.model;
        let watcher = &mut self.watchers[number];
        assert!(synced <= model.revision, "progress to what is not committed");
        let missed = model.effects(watcher.next..=synced).find(|record| watcher.wants(record));
        assert_eq!(missed, None, "progress to {synced}, and this was not delivered");
        if watcher.watch.told.last() != Some(&WatchMessage::Progress(synced)) {
            watcher.watch.told.push(WatchMessage::Progress(synced));
        }
        watcher.next = watcher.next.max(synced + 1);
    }

    /// Describes a watcher that has not received all events.
    pub(crate) fn lagging_watcher(&self) -> Option<String> {
        let newest = self.truth.model.revision;
        let Watcher { next, server, .. } =
            self.watchers.iter().find(|watcher| !watcher.has_ended && watcher.next <= newest)?;
        Some(format!("it is at {next} of {newest} on {server:?}"))
    }

    pub(crate) fn watches(&self) -> Vec<Watch> {
        self.watchers.iter().map(|watcher| watcher.watch.clone()).collect()
    }
}
