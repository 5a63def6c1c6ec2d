//! The watch cache in front of an external etcd: one etcd watch per resource serves all watchers of a core.
//!
//! A task drains each etcd watch into a bounded [`History`], so no watcher can exhaust the connection's
//! flow-control window. The live history of a resource evicts its oldest changes. A watcher that needs
//! evicted changes reads a catch-up history, whose etcd watch is closed when it is full, and moves to the
//! live history as soon as that covers its position. A history ends with its last watcher.

use std::cell::RefCell;
use std::collections::HashMap;
use std::future::poll_fn;
use std::pin::pin;
use std::rc::{Rc, Weak};
use std::task::{Context, Poll, Waker};

use bytes::Bytes;
use futures_channel::oneshot;
use futures_util::future::select;
use mainstay_engine::runtime::{spawn_local, yield_now};

use super::changes::EtcdWatch;
use super::endpoints::Endpoints;
use super::history::{History, Read, Scope};
use crate::limits::{REMOTE_CATCH_UP_HISTORIES, REMOTE_HISTORY_BYTES};
use crate::storage::{ChangeStream, Changes, LocalFuture, StorageError, keys};

/// The histories of one core, by the key prefix of their resource.
pub(super) struct WatchCache {
    endpoints: Rc<Endpoints>,
    /// The directory of all resources.
    root: String,
    live: RefCell<HashMap<Bytes, Weak<SharedHistory>>>,
    catching_up: RefCell<Vec<(Bytes, Weak<SharedHistory>)>>,
}

struct SharedHistory {
    history: RefCell<History>,
    is_live: bool,
    /// Dropping it stops the task that fills the history.
    _running: oneshot::Sender<()>,
}

/// A watcher's place in a history, until it is dropped.
struct Subscription {
    shared: Rc<SharedHistory>,
    slot: usize,
}

impl Drop for Subscription {
    fn drop(&mut self) {
        self.shared.history.borrow_mut().unsubscribe(self.slot);
    }
}

impl WatchCache {
    pub(super) fn new(endpoints: Rc<Endpoints>, root: &str) -> Rc<WatchCache> {
        Rc::new(WatchCache {
            endpoints,
            root: root.to_owned(),
            live: RefCell::default(),
            catching_up: RefCell::default(),
        })
    }

    /// Watches the changes from a revision on.
    pub(super) fn watch(self: &Rc<Self>, scope: Scope, from: i64) -> Result<Cursor, StorageError> {
        let resource = scope.key.slice(..keys::resource_prefix_len(&self.root, &scope.key));
        let subscription = self.subscribe(&resource, &scope, from)?;
        Ok(Cursor { cache: self.clone(), resource, scope, subscription })
    }

    fn subscribe(
        &self,
        resource: &Bytes,
        scope: &Scope,
        from: i64,
    ) -> Result<Subscription, StorageError> {
        let live = self.live(resource).unwrap_or_else(|| {
            // A client may name a future revision, which must not delay the others.
            let live = self.start(resource, from.min(self.endpoints.latest_revision() + 1), true);
            let mut all = self.live.borrow_mut();
            all.retain(|_, other| other.strong_count() > 0);
            all.insert(resource.clone(), Rc::downgrade(&live));
            live
        });
        let is_covered = live.history.borrow().covers(from);
        let shared = if is_covered { live } else { self.catch_up(resource, from)? };
        let slot = shared.history.borrow_mut().subscribe(scope.clone(), from);
        Ok(Subscription { shared, slot })
    }

    fn live(&self, resource: &Bytes) -> Option<Rc<SharedHistory>> {
        self.live.borrow().get(resource)?.upgrade().filter(|live| live.history.borrow().is_open())
    }

    /// A catch-up history that covers a revision. When there are too many, the watcher has to relist.
    fn catch_up(&self, resource: &Bytes, from: i64) -> Result<Rc<SharedHistory>, StorageError> {
        let mut all = self.catching_up.borrow_mut();
        all.retain(|(_, other)| other.strong_count() > 0);
        let of_resource = all.iter().filter(|(prefix, _)| prefix == resource);
        let mut existing = of_resource.filter_map(|(_, other)| other.upgrade());
        if let Some(shared) = existing.find(|other| other.history.borrow().covers(from)) {
            return Ok(shared);
        }
        if all.len() >= REMOTE_CATCH_UP_HISTORIES {
            return Err(StorageError::Compacted { oldest: self.endpoints.latest_revision() });
        }
        let shared = self.start(resource, from, false);
        all.push((resource.clone(), Rc::downgrade(&shared)));
        Ok(shared)
    }

    fn start(&self, resource: &Bytes, from: i64, is_live: bool) -> Rc<SharedHistory> {
        let (running, stopped) = oneshot::channel();
        let history = RefCell::new(History::new(from));
        let shared = Rc::new(SharedHistory { history, is_live, _running: running });
        let watch = EtcdWatch::new(self.endpoints.clone(), resource.clone(), from);
        let weak = Rc::downgrade(&shared);
        spawn_local(async move {
            select(pin!(fill(watch, weak)), stopped).await;
        });
        shared
    }
}

/// Drains an etcd watch into a history until the watch fails or a catch-up history is full.
async fn fill(mut watch: EtcdWatch, shared: Weak<SharedHistory>) {
    loop {
        let batch = watch.next().await;
        if !shared.upgrade().is_some_and(|shared| shared.append(batch)) {
            return;
        }
        // The woken watchers read before the next batch can evict this one.
        yield_now().await;
    }
}

impl SharedHistory {
    /// Returns whether the history is still open.
    fn append(&self, batch: Result<Changes, StorageError>) -> bool {
        let mut history = self.history.borrow_mut();
        if self.is_live {
            history.evict(REMOTE_HISTORY_BYTES);
        }
        let mut woken = match batch {
            Ok(batch) => history.append(batch),
            Err(error) => history.close(Err(error)),
        };
        if !self.is_live && history.is_open() && history.bytes() >= REMOTE_HISTORY_BYTES {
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
    resource: Bytes,
    scope: Scope,
    subscription: Subscription,
}

impl Cursor {
    fn poll_next(&mut self, context: &Context<'_>) -> Poll<Result<Changes, StorageError>> {
        loop {
            let Subscription { shared, slot } = &self.subscription;
            let position = shared.history.borrow().position(*slot);
            let is_covered = |live: Rc<SharedHistory>| live.history.borrow().covers(position);
            let has_caught_up =
                !shared.is_live && self.cache.live(&self.resource).is_some_and(is_covered);
            if !has_caught_up {
                let read = shared.history.borrow_mut().read(*slot, context.waker());
                match read {
                    Read::Changes(changes) => return Poll::Ready(Ok(changes)),
                    Read::Failed(error) => return Poll::Ready(Err(error)),
                    Read::Pending => return Poll::Pending,
                    Read::Gone => {}
                }
            }
            let position = shared.history.borrow().position(*slot);
            self.subscription = self.cache.subscribe(&self.resource, &self.scope, position)?;
        }
    }
}

impl ChangeStream for Cursor {
    fn next(&mut self) -> LocalFuture<'_, Result<Changes, StorageError>> {
        Box::pin(poll_fn(|context| self.poll_next(context)))
    }

    fn synced_revision(&self) -> Option<i64> {
        let Subscription { shared, slot } = &self.subscription;
        let history = shared.history.borrow();
        (!history.has_pending(*slot)).then(|| history.position(*slot) - 1)
    }
}
