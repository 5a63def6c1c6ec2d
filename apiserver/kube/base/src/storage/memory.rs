//! In-memory storage for tests and benchmarks. Only a watch ever waits.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::sync::Arc;
use std::task::{Poll, Waker};

use bytes::Bytes;
use mainstay_request::{Lock, LockGuard};

use super::backend::{Backend, Health, Pending, Range, at_once, sample_usage};
use super::transaction::in_sequence;
use super::{
    Change, ChangeStream, Changes, LocalFuture, Outcomes, Page, Properties, SideWrite,
    StorageError, Stored, Transaction, Usage, Write, WriteQueues, Written,
};

/// The versions of a key, oldest first; no value is a deletion.
type Versions = Vec<(i64, Option<Bytes>)>;

/// Keeps every version of every key.
#[derive(Default)]
pub struct Memory(Arc<Lock<State>>);

#[derive(Default)]
struct State {
    revision: i64,
    compacted: i64,
    keys: BTreeMap<Bytes, Versions>,
    is_embedded: bool,
    watchers: Vec<Waker>,
}

impl Memory {
    /// One that stands for the embedded store. The default stands for an external etcd.
    pub fn embedded() -> Memory {
        Memory(Arc::new(State { is_embedded: true, ..State::default() }.into()))
    }

    fn state(&self) -> LockGuard<'_, State> {
        self.0.lock()
    }
}

impl State {
    fn at(&self, key: &[u8], revision: i64) -> Option<Stored> {
        let (key, versions) = self.keys.get_key_value(key)?;
        let mut earlier = versions.iter().rev().filter(|(own, _)| *own <= revision);
        let (revision, value) = earlier.next()?.clone();
        let first = earlier.next().is_none_or(|(_, value)| value.is_none());
        Some(Stored { key: key.clone(), value: value?, revision, stale: false, first })
    }

    fn check_compaction(&self, revision: i64) -> Result<(), StorageError> {
        if (1..self.compacted).contains(&revision) {
            Err(StorageError::Compacted { oldest: self.compacted })
        } else {
            Ok(())
        }
    }

    fn range(&self, prefix: &[u8], start: &[u8], revision: i64) -> Vec<Stored> {
        let keys = self.keys.keys().filter(|key| key.starts_with(prefix) && &key[..] >= start);
        keys.filter_map(|key| self.at(key, revision)).collect()
    }

    fn is_expected(&self, Write { key, expected_revision, .. }: &Write) -> bool {
        let found = if self.is_embedded && key.ends_with(b"/") {
            self.range(key, key, self.revision).pop()
        } else {
            self.at(key, self.revision)
        };
        found.map_or(0, |found| found.revision) == *expected_revision
    }
}

impl Backend for Memory {
    fn properties(&self) -> Properties {
        if self.state().is_embedded { Properties::EMBEDDED } else { Properties::EXTERNAL }
    }

    fn health(&self) -> Health<'_> {
        Health::default()
    }

    fn queues(&self) -> Option<&WriteQueues> {
        None
    }

    fn read<'a>(&'a self, key: &'a [u8], _is_recent: bool) -> Pending<'a, (Option<Stored>, i64)> {
        let state = self.state();
        at_once((state.at(key, state.revision), state.revision))
    }

    fn read_range<'a>(&'a self, range: Range<'a>) -> Pending<'a, (Page, usize)> {
        let Range { prefix, start, limit, revision, .. } = range;
        Box::pin(async move {
            let state = self.state();
            if revision > state.revision {
                return Err(StorageError::Future { requested: revision, current: state.revision });
            }
            state.check_compaction(revision)?;
            let mut items =
                state.range(prefix, start, if revision == 0 { state.revision } else { revision });
            let count = items.len();
            items.truncate(if limit == 0 { usize::MAX } else { limit });
            let items = Vec::from_iter(items.into_iter().map(Into::into));
            Ok((Page { revision: state.revision, remaining: count - items.len(), items }, 0))
        })
    }

    fn check_history<'a>(&'a self, _key: &'a [u8], _revision: i64) -> Pending<'a, ()> {
        at_once(())
    }

    fn usage<'a>(&'a self, directory: &'a [u8]) -> Pending<'a, Usage> {
        sample_usage(self, directory)
    }

    fn commit(&self, write: Write, side_writes: Vec<SideWrite>) -> Pending<'_, Written> {
        let state = &mut *self.state();
        if !state.is_expected(&write)
            || side_writes.iter().any(|side| !state.is_expected(&side.to_write()))
        {
            return at_once(Written::Lost(state.at(&write.key, state.revision)));
        }
        state.revision += 1;
        for Write { key, value, .. } in (Transaction { write, side_writes }).writes() {
            state.keys.entry(key).or_default().push((state.revision, value));
        }
        state.watchers.drain(..).for_each(Waker::wake);
        at_once(Written::Done(state.revision))
    }

    fn commit_in_order(&self, transactions: Vec<Transaction>) -> LocalFuture<'_, Outcomes> {
        Box::pin(in_sequence(self, transactions))
    }

    fn changes<'a>(
        &'a self,
        prefix: &'a [u8],
        single: bool,
        start_revision: i64,
    ) -> Pending<'a, Box<dyn ChangeStream>> {
        let revision = if start_revision > 0 { start_revision - 1 } else { self.state().revision };
        at_once(Box::new(Watch {
            memory: Memory(self.0.clone()),
            prefix: prefix.to_vec(),
            single,
            revision,
        }) as _)
    }

    fn request_progress(&self, _key: &[u8], _revision: i64) -> bool {
        self.state().is_embedded
    }

    fn known_revision(&self, _key: &[u8]) -> i64 {
        self.state().revision
    }

    fn fetch_revision<'a>(&'a self, key: &'a [u8]) -> Pending<'a, i64> {
        at_once(self.known_revision(key))
    }

    fn compact_to(&self, revision: i64) -> Pending<'_, ()> {
        self.state().compacted = revision;
        at_once(())
    }
}

struct Watch {
    memory: Memory,
    prefix: Vec<u8>,
    single: bool,
    /// All changes up to this revision have been delivered.
    revision: i64,
}

impl Watch {
    fn undelivered(&self, state: &State) -> Vec<Change> {
        let is_watched =
            |key: &[u8]| key == self.prefix || !self.single && key.starts_with(&self.prefix);
        let mut changes = Vec::new();
        for (key, versions) in state.keys.iter().filter(|(key, _)| is_watched(key)) {
            for (revision, value) in
                versions.iter().filter(|(own, _)| *own > self.revision).cloned()
            {
                let previous = state.at(key, revision - 1).map(|stored| stored.value);
                changes.push(Change { key: key.clone(), revision, value, previous });
            }
        }
        changes.sort_by_key(|change| change.revision);
        changes
    }
}

impl ChangeStream for Watch {
    fn next(&mut self) -> Pending<'_, Changes> {
        Box::pin(poll_fn(|context| {
            let mut state = self.memory.state();
            state.check_compaction(self.revision + 1)?;
            let changes = self.undelivered(&state);
            self.revision = self.revision.max(state.revision);
            if changes.is_empty() {
                state.watchers.push(context.waker().clone());
                return Poll::Pending;
            }
            Poll::Ready(Ok(Changes { revision: self.revision, changes }))
        }))
    }

    fn synced_revision(&self) -> Option<i64> {
        let state = self.memory.state();
        self.undelivered(&state).is_empty().then_some(state.revision)
    }
}
