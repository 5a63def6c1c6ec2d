//! The recent changes below a key prefix, shared by all its watchers. Plain data: `cache` fills it.

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::task::Waker;

use bytes::Bytes;
use slab::Slab;

use crate::limits::{REMOTE_EVICTED_RESOURCES, WATCH_BATCH_BYTES};
use crate::storage::{Change, Changes, StorageError, keys};

/// The overhead of a change beyond its key and values.
const CHANGE_BYTES: usize = 128;

/// The keys that a watcher selects.
#[derive(Debug, Clone)]
pub(super) struct Scope {
    /// One key, or a prefix.
    pub(super) key: Bytes,
    single: bool,
    /// The directory of the one resource that they belong to, if there is one.
    pub(super) resource: Option<Bytes>,
}

/// The directory of the resource that a key or prefix below `root` belongs to.
pub(super) fn resource_of<'a>(root: &str, key: &'a [u8]) -> Option<&'a [u8]> {
    // Any key below a resource's directory has the same one. That is not so for an API group's.
    let length = keys::resource_prefix_len(root, key);
    let is_whole =
        length < key.len() || keys::resource_prefix_len(root, &[key, b"a/"].concat()) == key.len();
    (is_whole && key.starts_with(root.as_bytes())).then(|| &key[..length])
}

impl Scope {
    pub(super) fn new(root: &str, key: Bytes, single: bool) -> Scope {
        let resource = resource_of(root, &key).map(|resource| key.slice_ref(resource));
        Scope { key, single, resource }
    }

    fn contains(&self, key: &[u8]) -> bool {
        if self.single { *key == self.key } else { key.starts_with(&self.key) }
    }

    /// Its key in the index: a single key itself, or a prefix up to its last slash.
    fn bucket(&self) -> Bytes {
        let directory = memchr::memrchr(b'/', &self.key).map_or(0, |slash| slash + 1);
        self.key.slice(..if self.single { self.key.len() } else { directory })
    }
}

/// Every change from `start` to `revision`.
#[derive(Debug)]
pub(super) struct History {
    start: i64,
    /// The start for each resource that has lost changes, and for all others. So a busy resource does
    /// not put the watchers of a quiet one behind.
    resource_starts: HashMap<Bytes, i64>,
    quiet_start: i64,
    revision: i64,
    changes: VecDeque<Change>,
    pub(super) bytes: usize,
    /// Why nothing will be appended: `Ok` if the history is merely full.
    end: Option<Result<(), StorageError>>,
    is_abandoned: bool,
    watchers: Slab<Watcher>,
    index: HashMap<Bytes, BTreeSet<usize>>,
    /// By resource, the slots of the watchers that report progress, and the revision that a reader
    /// waits for.
    progress_wakers: HashMap<Bytes, BTreeMap<usize, Waker>>,
    awaited: HashMap<Bytes, i64>,
}

#[derive(Debug)]
struct Watcher {
    scope: Scope,
    /// It has everything before this revision.
    from: i64,
    /// It may have undelivered changes from this revision on.
    pending: Option<i64>,
    waker: Option<Waker>,
}

/// The result of a watcher's read.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Read {
    Changes(Changes),
    /// The watcher is up to date and will be woken.
    Pending,
    /// The watcher must continue in another history.
    Gone,
    Failed(StorageError),
}

fn size(change: &Change) -> usize {
    let values = change.value.iter().chain(&change.previous).map(Bytes::len);
    CHANGE_BYTES + change.key.len() + values.sum::<usize>()
}

impl History {
    pub(super) fn new(start: i64) -> History {
        History {
            start,
            resource_starts: HashMap::new(),
            quiet_start: start,
            revision: start - 1,
            changes: VecDeque::new(),
            bytes: 0,
            end: None,
            is_abandoned: false,
            watchers: Slab::new(),
            index: HashMap::new(),
            progress_wakers: HashMap::new(),
            awaited: HashMap::new(),
        }
    }

    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn revision(&self) -> i64 {
        self.revision
    }

    /// Wakes a watcher without a change when a reader [awaits](Self::await_progress) its resource.
    pub(super) fn wake_at_progress(&mut self, slot: usize, waker: &Waker) {
        let Some(resource) = &self.watchers[slot].scope.resource else { return };
        self.progress_wakers.entry(resource.clone()).or_default().insert(slot, waker.clone());
    }

    /// Has a resource's watchers report the progress up to a revision. Returns those to wake now.
    pub(super) fn await_progress(&mut self, resource: &[u8], revision: i64) -> Vec<Waker> {
        if revision <= self.revision {
            return self
                .progress_wakers
                .remove(resource)
                .unwrap_or_default()
                .into_values()
                .collect();
        }
        let awaited = self.awaited.entry(Bytes::copy_from_slice(resource)).or_default();
        *awaited = revision.max(*awaited);
        Vec::new()
    }

    pub(super) fn is_open(&self) -> bool {
        self.end.is_none()
    }

    /// Whether a watcher that needs the changes from this revision on can read here.
    pub(super) fn covers(&self, scope: &Scope, revision: i64) -> bool {
        self.start_for(scope) <= revision && (self.is_open() || revision <= self.revision)
    }

    fn start_for(&self, scope: &Scope) -> i64 {
        let Some(resource) = &scope.resource else { return self.start };
        self.resource_starts.get(resource).copied().unwrap_or(self.quiet_start)
    }

    /// Appends the changes of whole revisions. Returns the wakers of the watchers that they concern.
    pub(super) fn append(&mut self, batch: Changes) -> Vec<Waker> {
        let mut woken = Vec::new();
        for change in batch.changes {
            let key = &change.key[..];
            let directories = memchr::memchr_iter(b'/', key).map(|slash| slash + 1);
            let buckets = [0, key.len()].into_iter().chain(directories).map(|end| &key[..end]);
            for slot in buckets.filter_map(|bucket| self.index.get(bucket)).flatten() {
                let watcher = &mut self.watchers[*slot];
                if watcher.pending.is_none()
                    && change.revision >= watcher.from
                    && watcher.scope.contains(key)
                {
                    watcher.pending = Some(change.revision);
                    woken.extend(watcher.waker.take());
                }
            }
            self.bytes += size(&change);
            self.changes.push_back(change);
        }
        self.revision = self.revision.max(batch.revision);
        self.awaited.retain(|resource, revision| {
            woken.extend(self.progress_wakers.remove(resource).unwrap_or_default().into_values());
            *revision > self.revision
        });
        woken
    }

    /// Drops the oldest changes until at most `bytes` remain.
    pub(super) fn evict(&mut self, root: &str, bytes: usize) -> usize {
        let before = self.changes.len();
        while self.bytes > bytes
            && let Some(oldest) = self.changes.pop_front()
        {
            self.bytes -= size(&oldest);
            self.start = oldest.revision + 1;
            let Some(resource) = resource_of(root, &oldest.key) else { continue };
            if let Some(start) = self.resource_starts.get_mut(resource) {
                *start = self.start;
            } else if self.resource_starts.len() < REMOTE_EVICTED_RESOURCES {
                self.resource_starts.insert(Bytes::copy_from_slice(resource), self.start);
            } else {
                self.resource_starts.clear();
                self.quiet_start = self.start;
            }
        }
        before - self.changes.len()
    }

    /// Ends the history and returns the wakers of all watchers.
    pub(super) fn close(&mut self, end: Result<(), StorageError>) -> Vec<Waker> {
        self.end = Some(end);
        self.take_wakers()
    }

    /// Fails every watcher, whatever its position, since the store no longer has this history.
    pub(super) fn abandon(&mut self) -> Vec<Waker> {
        self.is_abandoned = true;
        self.close(Ok(()))
    }

    pub(super) fn take_wakers(&mut self) -> Vec<Waker> {
        self.watchers.iter_mut().filter_map(|(_, watcher)| watcher.waker.take()).collect()
    }

    /// Adds a watcher of the changes from a revision that the history [covers](Self::covers).
    pub(super) fn subscribe(&mut self, scope: Scope, from: i64) -> usize {
        let has_later = self.changes.back().is_some_and(|last| last.revision >= from);
        let bucket = scope.bucket();
        let pending = has_later.then_some(from);
        let slot = self.watchers.insert(Watcher { scope, from, pending, waker: None });
        self.index.entry(bucket).or_default().insert(slot);
        slot
    }

    pub(super) fn unsubscribe(&mut self, slot: usize) {
        let scope = self.watchers.remove(slot).scope;
        if let Some(resource) = &scope.resource
            && let Some(wakers) = self.progress_wakers.get_mut(resource)
            && wakers.remove(&slot).is_some()
            && wakers.is_empty()
        {
            self.progress_wakers.remove(resource);
        }
        let bucket = scope.bucket();
        if self.index.get_mut(&bucket).is_some_and(|slots| slots.remove(&slot) && slots.is_empty())
        {
            self.index.remove(&bucket);
        }
    }

    /// The first revision that a watcher still needs.
    pub(super) fn position(&self, slot: usize) -> i64 {
        let watcher = &self.watchers[slot];
        watcher.pending.unwrap_or(watcher.from.max(self.revision + 1))
    }

    pub(super) fn has_pending(&self, slot: usize) -> bool {
        self.watchers[slot].pending.is_some()
    }

    /// Takes a watcher's next changes: whole revisions, of about [`WATCH_BATCH_BYTES`] at most.
    pub(super) fn read(&mut self, slot: usize, waker: &Waker) -> Read {
        if self.is_abandoned {
            return Read::Failed(StorageError::Compacted { oldest: 0 });
        }
        let start = self.start_for(&self.watchers[slot].scope);
        let watcher = &mut self.watchers[slot];
        if let Some(pending) = watcher.pending {
            if pending < start {
                return Read::Gone;
            }
            watcher.pending = None;
            let first = self.changes.partition_point(|change| change.revision < pending);
            let mut changes = Vec::<Change>::new();
            let mut bytes = 0;
            for change in self.changes.range(first..).filter(|one| watcher.scope.contains(&one.key))
            {
                let is_new_revision =
                    changes.last().is_some_and(|last| last.revision < change.revision);
                if bytes >= WATCH_BATCH_BYTES && is_new_revision {
                    watcher.pending = Some(change.revision);
                    break;
                }
                bytes += size(change);
                changes.push(change.clone());
            }
            if !changes.is_empty() {
                let revision = watcher.pending.map_or(self.revision, |next| next - 1);
                return Read::Changes(Changes { revision, changes });
            }
        }
        match &self.end {
            None => {
                watcher.waker = Some(waker.clone());
                Read::Pending
            }
            // A failure at an older revision, such as a compaction, does not concern this watcher.
            Some(Err(error)) if watcher.from <= self.revision + 1 => Read::Failed(error.clone()),
            Some(_) => Read::Gone,
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const KEYS: [&str; 4] = ["/r/a/x", "/r/a/xy", "/r/ab/x", "/r/b/x"];
    const SCOPES: [(&str, bool); 5] =
        [("/r/", false), ("/r/a/", false), ("/r/a", false), ("/r/a/x", true), ("/r/c/", false)];

    fn scope((key, single): (&'static str, bool)) -> Scope {
        Scope::new("/r/", key.into(), single)
    }

    fn change(key: &'static str, revision: i64) -> Change {
        // Large enough that a few changes fill a batch.
        static VALUE: [u8; WATCH_BATCH_BYTES / 3] = [0; WATCH_BATCH_BYTES / 3];
        Change {
            key: key.into(),
            revision,
            value: Some(Bytes::from_static(&VALUE)),
            previous: None,
        }
    }

    #[test]
    fn failure_concerns_only_watchers_that_need_the_missing_revision() {
        let mut history = History::new(5);
        let [old, new] = [5, 9].map(|from| history.subscribe(scope(SCOPES[0]), from));
        let compacted = StorageError::Compacted { oldest: 7 };
        history.close(Err(compacted.clone()));
        assert_eq!(history.read(old, Waker::noop()), Read::Failed(compacted));
        assert_eq!(history.read(new, Waker::noop()), Read::Gone);
        assert_eq!(history.position(new), 9);
        assert!(!history.covers(&scope(SCOPES[0]), 9));
    }

    #[test]
    fn a_prefix_belongs_to_a_resource_only_if_all_its_keys_do() {
        for (key, expected) in [
            ("/r/pods/", Some("/r/pods/")),
            ("/r/pods/a/b", Some("/r/pods/")),
            ("/r/a.io/things/", Some("/r/a.io/things/")),
            ("/r/a.io/", None),
            ("/r/services/", None),
            ("/r/pod", None),
            ("/r/", None),
            ("/other/a/", None),
        ] {
            assert_eq!(resource_of("/r/", key.as_bytes()), expected.map(str::as_bytes), "{key}");
        }
    }

    #[test]
    fn a_busy_resource_does_not_put_the_watchers_of_a_quiet_one_behind() {
        let mut history = History::new(5);
        history.append(Changes { revision: 6, changes: vec![change("/r/a/x", 6)] });
        history.evict("/r/", 0);
        let covered = |history: &History, from| SCOPES.map(|one| history.covers(&scope(one), from));
        assert_eq!(covered(&history, 4), [false; 5]);
        assert_eq!(covered(&history, 5), [false, false, false, false, true]);
        assert_eq!(covered(&history, 7), [true; 5]);

        let of = |number| Change { key: format!("/r/{number}/x").into(), ..change("", 7) };
        let changes = (0..REMOTE_EVICTED_RESOURCES).map(of).collect();
        history.append(Changes { revision: 7, changes });
        history.evict("/r/", 0);
        assert!(history.resource_starts.is_empty());
        assert_eq!(covered(&history, 7), [false; 5]);
    }

    #[test]
    fn progress_wakes_only_the_watchers_of_an_awaited_resource() {
        let mut history = History::new(1);
        let slots = [SCOPES[1], SCOPES[4]].map(|one| history.subscribe(scope(one), 1));
        let woken_at = |history: &mut History, revision| {
            slots.into_iter().for_each(|slot| history.wake_at_progress(slot, Waker::noop()));
            history.append(Changes { revision, changes: vec![change("/r/b/x", revision)] }).len()
        };
        assert_eq!(woken_at(&mut history, 1), 0);
        assert_eq!(history.await_progress(b"/r/a/", 1).len(), 1);
        assert_eq!(history.await_progress(b"/r/c/", 3).len(), 0);
        assert_eq!([2, 3, 4].map(|revision| woken_at(&mut history, revision)), [1, 1, 0]);
    }

    proptest! {
        /// Each step appends a revision and lets one watcher read once.
        #[test]
        fn every_watcher_gets_its_changes_once_or_learns_where_to_resume(
            steps in prop::collection::vec(
                (prop::collection::btree_set(0..KEYS.len(), 0..3), 0..SCOPES.len()),
                1..60,
            ),
        ) {
            let mut history = History::new(1);
            let mut slots = SCOPES.map(|one| history.subscribe(scope(one), 1));
            let mut received = SCOPES.map(|_| Vec::new());
            let mut all: Vec<(i64, Bytes)> = Vec::new();
            let last_reads = (0..SCOPES.len() * 20).map(|step| (BTreeSet::new(), step % SCOPES.len()));
            for (revision, (keys, reader)) in (1..).zip(steps.into_iter().chain(last_reads)) {
                let changes: Vec<Change> = keys.iter().map(|key| change(KEYS[*key], revision)).collect();
                all.extend(changes.iter().map(|change| (revision, change.key.clone())));
                history.append(Changes { revision, changes });
                history.evict("/r/", 3 * WATCH_BATCH_BYTES);
                let slot = slots[reader];
                let scope = scope(SCOPES[reader]);
                match history.read(slot, Waker::noop()) {
                    Read::Changes(batch) => {
                        prop_assert_eq!(history.position(slot), batch.revision + 1);
                        received[reader].extend(batch.changes.into_iter().map(|one| (one.revision, one.key)));
                    }
                    Read::Gone => {
                        let missed = history.position(slot)..history.start;
                        let is_missed = |(at, key): &&(i64, Bytes)| missed.contains(at) && scope.contains(key);
                        received[reader].extend(all.iter().filter(is_missed).cloned());
                        history.unsubscribe(slot);
                        slots[reader] = history.subscribe(scope, missed.end);
                    }
                    other => prop_assert_eq!(other, Read::Pending),
                }
            }
            for (one, received) in SCOPES.into_iter().zip(received) {
                let expected: Vec<_> = all.iter().filter(|(_, key)| scope(one).contains(key)).cloned().collect();
                prop_assert_eq!(received, expected, "{:?}", one);
            }
            slots.into_iter().for_each(|slot| history.unsubscribe(slot));
            prop_assert!(history.index.is_empty());
        }
    }
}
