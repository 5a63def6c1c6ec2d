//! The watch cache in front of an external etcd: one etcd watch of all resources serves the watchers of all cores.
//! So etcd sends each change once, and that watch is seldom behind the revision that a consistent list waits for.
//!
//! A task on the core of its first watcher drains each etcd watch into a bounded [`History`], so no watcher can exhaust the connection's
//! flow-control window. The live history evicts its oldest changes. A watcher that needs evicted
//! changes reads a catch-up history of its resource, whose etcd watch is closed when it is full, and moves to the
//! live history as soon as that covers its position. A history ends with its last watcher.

use std::collections::HashMap;
use std::future::poll_fn;
use std::pin::pin;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, Waker};

use bytes::Bytes;
use futures_channel::oneshot;
use futures_util::future::select;
use mainstay_request::{Lock, LockGuard};
use mainstay_runtime::cache::{Allowance, Size};
use mainstay_runtime::{spawn_local, yield_now};

use super::changes::EtcdWatch;
use super::endpoints::Endpoints;
use super::history::{History, Read, Scope, resource_of};
use super::progress::Progress;
use crate::limits::{REMOTE_CATCH_UP_BYTES, REMOTE_CATCH_UP_HISTORIES, REMOTE_HISTORY_BYTES};
use crate::storage::{ChangeStream, Changes, LocalFuture, StorageError};

/// What the cores of one process share about one etcd cluster.
#[derive(Default)]
pub struct SharedWatches {
    histories: Lock<Histories>,
    /// The latest revision that any response has reported.
    pub(super) latest_revision: Arc<AtomicI64>,
    /// The member of the latest watch can be asked for progress.
    reports_progress: Arc<AtomicBool>,
}

impl SharedWatches {
    /// Makes all watchers list again.
    pub(crate) fn close_all(&self) {
        let Histories { live, catching_up } = std::mem::take(&mut *self.histories.lock());
        let all = live.into_iter().chain(catching_up).filter_map(|(_, shared)| shared.upgrade());
        for shared in all {
            let woken = shared.lock().abandon();
            woken.into_iter().for_each(Waker::wake);
        }
    }
}

/// By the key prefix of their etcd watch.
#[derive(Default)]
struct Histories {
    live: HashMap<Bytes, Weak<SharedHistory>>,
    catching_up: Vec<(Bytes, Weak<SharedHistory>)>,
}

impl Histories {
    fn live(&self, prefix: &[u8]) -> Option<Arc<SharedHistory>> {
        self.live.get(prefix)?.upgrade().filter(|live| live.lock().is_open())
    }
}

/// One core's access to the histories.
pub(super) struct WatchCache {
    endpoints: Rc<Endpoints>,
    /// The directory of all resources.
    root: String,
    shared: Arc<SharedWatches>,
}

struct SharedHistory {
    history: Lock<History>,
    is_live: bool,
    allowance: Arc<Allowance>,
    progress: Arc<Progress>,
    /// Dropping it stops the task that fills the history.
    _running: oneshot::Sender<()>,
}

/// A watcher's position in a history, until it is dropped.
struct Subscription {
    shared: Arc<SharedHistory>,
    slot: usize,
}

impl Subscription {
    /// `None` if the history does not cover the revision.
    fn new(shared: Arc<SharedHistory>, scope: &Scope, from: i64) -> Option<Subscription> {
        let mut history = shared.lock();
        let slot = history.covers(scope, from).then(|| history.subscribe(scope.clone(), from))?;
        drop(history);
        Some(Subscription { shared, slot })
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        self.shared.lock().unsubscribe(self.slot);
    }
}

impl WatchCache {
    pub(super) fn new(
        endpoints: Rc<Endpoints>,
        root: &str,
        shared: Arc<SharedWatches>,
    ) -> Rc<WatchCache> {
        Rc::new(WatchCache { endpoints, root: root.to_owned(), shared })
    }

    fn histories(&self) -> LockGuard<'_, Histories> {
        self.shared.histories.lock()
    }

    /// Watches the changes of a key or prefix from a revision on.
    pub(super) fn watch(
        self: &Rc<Self>,
        key: &[u8],
        single: bool,
        from: i64,
    ) -> Result<Cursor, StorageError> {
        let scope = Scope::new(&self.root, Bytes::copy_from_slice(key), single);
        let subscription = self.subscribe(&scope, from)?;
        Ok(Cursor { cache: self.clone(), scope, subscription, reported: None })
    }

    /// The prefix of the live history that holds a key.
    fn live_prefix<'a>(&'a self, key: &'a [u8]) -> &'a [u8] {
        if key.starts_with(self.root.as_bytes()) { self.root.as_bytes() } else { key }
    }

    fn live(&self, key: &[u8]) -> Option<Arc<SharedHistory>> {
        self.histories().live(self.live_prefix(key))
    }

    /// See [`Storage::request_progress`](crate::storage::Storage::request_progress).
    pub(super) fn request_progress(&self, key: &[u8], revision: i64) -> bool {
        let (Some(live), Some(resource)) = (self.live(key), resource_of(&self.root, key)) else {
            return false;
        };
        let mut history = live.lock();
        let woken = history.await_progress(resource, revision);
        let reached = history.revision();
        drop(history);
        woken.into_iter().for_each(Waker::wake);
        if reached >= revision {
            return true;
        }
        live.progress.want(revision);
        self.shared.reports_progress.load(Ordering::Relaxed)
    }

    pub(super) fn close_all(&self) {
        self.shared.close_all();
    }

    /// Subscribes to the live history, or else to a catch-up history. When there are too many of
    /// those, the watcher has to relist.
    fn subscribe(&self, scope: &Scope, from: i64) -> Result<Subscription, StorageError> {
        let mut all = self.histories();
        let prefix = self.live_prefix(&scope.key);
        let resource = scope.resource.as_ref().unwrap_or(&scope.key);
        let live = all.live(prefix).unwrap_or_else(|| {
            let prefix = Bytes::copy_from_slice(prefix);
            // A client may name a future revision, which must not delay the others.
            let live = self.start(&prefix, from.min(self.endpoints.latest_revision() + 1), true);
            all.live.retain(|_, other| other.strong_count() > 0);
            all.live.insert(prefix, Arc::downgrade(&live));
            live
        });
        let of_resource = all.catching_up.iter().filter(|(prefix, _)| prefix == resource);
        let allowance = live.allowance.clone();
        let mut existing =
            [live].into_iter().chain(of_resource.filter_map(|(_, other)| other.upgrade()));
        if let Some(subscription) =
            allowance.count(existing.find_map(|shared| Subscription::new(shared, scope, from)))
        {
            return Ok(subscription);
        }
        drop(existing);
        all.catching_up.retain(|(_, other)| other.strong_count() > 0);
        if all.catching_up.len() >= REMOTE_CATCH_UP_HISTORIES {
            return Err(StorageError::Compacted { oldest: self.endpoints.latest_revision() });
        }
        let shared = self.start(resource, from, false);
        all.catching_up.push((resource.clone(), Arc::downgrade(&shared)));
        let slot = shared.lock().subscribe(scope.clone(), from);
        Ok(Subscription { shared, slot })
    }

    fn start(&self, prefix: &Bytes, from: i64, is_live: bool) -> Arc<SharedHistory> {
        let (running, stopped) = oneshot::channel();
        let history = Lock::new(History::new(from));
        let progress = Arc::new(Progress::default());
        let reports = self.shared.reports_progress.clone();
        let watch =
            EtcdWatch::new(self.endpoints.clone(), prefix.clone(), from, progress.clone(), reports);
        let shared = Arc::new(SharedHistory {
            allowance: Allowance::new("external_history", Size::Bytes(REMOTE_HISTORY_BYTES)),
            history,
            is_live,
            progress,
            _running: running,
        });
        let weak = Arc::downgrade(&shared);
        let root = self.root.clone();
        spawn_local(async move {
            select(pin!(fill(watch, &root, weak)), stopped).await;
        });
        shared
    }
}

/// Drains an etcd watch into a history until the watch fails or a catch-up history is full.
async fn fill(mut watch: EtcdWatch, root: &str, shared: Weak<SharedHistory>) {
    loop {
        let batch = watch.next().await;
        if !shared.upgrade().is_some_and(|shared| shared.append(root, batch)) {
            return;
        }
        // The woken watchers of this core read before the next batch can evict this one.
        yield_now().await;
    }
}

impl SharedHistory {
    fn lock(&self) -> LockGuard<'_, History> {
        self.history.lock()
    }

    /// Returns whether the history is still open.
    fn append(&self, root: &str, batch: Result<Changes, StorageError>) -> bool {
        let mut history = self.lock();
        if !history.is_open() {
            return false;
        }
        if self.is_live {
            let limit_bytes = self.allowance.limit_bytes().max(REMOTE_CATCH_UP_BYTES);
            self.allowance.count_evictions(history.evict(root, limit_bytes));
        }
        self.allowance.set_bytes(history.bytes);
        let mut woken = match batch {
            Ok(batch) => history.append(batch),
            Err(error) => history.close(Err(error)),
        };
        if !self.is_live && history.is_open() && history.bytes() >= REMOTE_CATCH_UP_BYTES {
            woken.extend(history.close(Ok(())));
        }
        if !self.is_live {
            // Even watchers without a new change may have reached the live history.
            woken.extend(history.take_wakers());
        }
        let is_open = history.is_open();
        drop(history);
        woken.into_iter().for_each(Waker::wake);
        is_open
    }
}

/// One watcher of the cache.
pub(super) struct Cursor {
    cache: Rc<WatchCache>,
    scope: Scope,
    subscription: Subscription,
    /// If it reports progress, the revision of its last batch.
    reported: Option<i64>,
}

impl Cursor {
    fn poll_next(&mut self, context: &Context<'_>) -> Poll<Result<Changes, StorageError>> {
        loop {
            let Subscription { shared, slot } = &self.subscription;
            let position = shared.lock().position(*slot);
            let is_covered = |live: Arc<SharedHistory>| live.lock().covers(&self.scope, position);
            let has_caught_up =
                !shared.is_live && self.cache.live(&self.scope.key).is_some_and(is_covered);
            if !has_caught_up {
                let mut history = shared.lock();
                let mut read = history.read(*slot, context.waker());
                if let (Read::Pending, Some(reported)) = (&read, self.reported) {
                    match history.position(*slot) - 1 {
                        revision if revision > reported => {
                            read = Read::Changes(Changes { revision, changes: Vec::new() });
                        }
                        _ => history.wake_at_progress(*slot, context.waker()),
                    }
                }
                match read {
                    Read::Changes(changes) => {
                        self.reported = self.reported.and(Some(changes.revision));
                        return Poll::Ready(Ok(changes));
                    }
                    Read::Failed(error) => return Poll::Ready(Err(error)),
                    Read::Pending => return Poll::Pending,
                    Read::Gone => {}
                }
            }
            let position = shared.lock().position(*slot);
            self.subscription = self.cache.subscribe(&self.scope, position)?;
        }
    }
}

impl ChangeStream for Cursor {
    fn next(&mut self) -> LocalFuture<'_, Result<Changes, StorageError>> {
        Box::pin(poll_fn(|context| self.poll_next(context)))
    }

    fn synced_revision(&self) -> Option<i64> {
        let Subscription { shared, slot } = &self.subscription;
        let history = shared.lock();
        (!history.has_pending(*slot)).then(|| history.position(*slot) - 1)
    }

    fn report_progress(&mut self) {
        self.reported = Some(0);
    }
}
