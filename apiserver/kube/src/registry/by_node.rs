//! An index of pods by node. Each kubelet lists its own pods and may read what they reference.
//! Without the index, each such request would scan all pods.
//!
//! An index is a task on one core. The first lookup starts it, it watches the store, and it ends
//! when idle. It is only an optimization: when it returns nothing, the list scans the store.

use std::cell::RefCell;
use std::collections::{BTreeMap, HashMap};
use std::pin::pin;
use std::rc::{Rc, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures_channel::{mpsc, oneshot};
use futures_util::StreamExt as _;
use futures_util::future::{Either, select};
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::{spawn_local, timer, yield_now};
use mainstay_machinery::limits::{
    BY_NODE_IDLE_TIMEOUT, BY_NODE_TIMEOUT_MS, BY_NODE_WAITERS, LIST_CHUNK_RECORDS,
};
use mainstay_machinery::status::ApiError;

use super::catalog::Entry;
use super::selectable::SelectableFields;
use super::{Registry, storage_error};
use crate::storage::informer::{Event, Informer};
use crate::storage::{Change, Page, StorageError, Stored};

/// The indexed field, for any built-in resource that is selectable by it.
pub(super) const FIELD: &str = "spec.nodeName";

/// The indexes of one core, by key prefix.
pub struct ByNode {
    registry: Weak<Registry>,
    indexes: RefCell<HashMap<String, mpsc::Sender<Lookup>>>,
    shutdown: Shutdown,
}

struct Lookup {
    node: String,
    /// The minimum revision of the result.
    revision: i64,
    reply: oneshot::Sender<Page>,
}

impl ByNode {
    /// Creates the indexes of `registry`.
    pub fn new(registry: Weak<Registry>, shutdown: Shutdown) -> ByNode {
        ByNode { registry, indexes: RefCell::default(), shutdown }
    }

    /// A node's objects, as fresh as a linearizable read. Returns `None` if they exceed one chunk
    /// or the index cannot serve them.
    pub async fn list(&self, entry: &Rc<Entry>, node: &str) -> Result<Option<Page>, StorageError> {
        self.list_allowing(entry, node, false).await
    }

    /// Like [`list`](Self::list). With `allows_stale` it is only as fresh as this member.
    pub(super) async fn list_allowing(
        &self,
        entry: &Rc<Entry>,
        node: &str,
        allows_stale: bool,
    ) -> Result<Option<Page>, StorageError> {
        let Some(registry) = self.registry.upgrade() else { return Ok(None) };
        if node.is_empty() || entry.custom.is_some() || entry.splice.is_none() {
            return Ok(None);
        }
        // An empty linearizable read gives the revision that the index must reach.
        let nothing = entry.key("", "/").into_bytes();
        let revision = match allows_stale {
            true => registry.storage.revision(&nothing),
            false => registry.storage.range(&nothing, &nothing, 1, 0).await?.revision,
        };
        let (reply, response) = oneshot::channel();
        self.submit(&registry, entry, Lookup { node: node.to_owned(), revision, reply });
        Ok(response.await.ok())
    }

    fn submit(&self, registry: &Rc<Registry>, entry: &Rc<Entry>, lookup: Lookup) {
        let mut indexes = self.indexes.borrow_mut();
        indexes.retain(|_, index| !index.is_closed());
        let index = indexes.entry(entry.directory("")).or_insert_with(|| {
            let (sender, lookups) = mpsc::channel(BY_NODE_WAITERS);
            let (registry, entry, shutdown) =
                (registry.clone(), entry.clone(), self.shutdown.clone());
            spawn_local(async move {
                // If the index fails, its callers scan the store and get the error there.
                let serving =
                    pin!(async { Index::read(registry, entry).await?.serve(lookups).await });
                select(serving, pin!(shutdown.requested())).await;
            });
            sender
        });
        let _dropped_when_full = index.try_send(lookup);
    }
}

/// Stored bytes and revision by key. The bytes are shared with the store unless they are encrypted.
type Objects = BTreeMap<Box<[u8]>, (Bytes, i64)>;

struct Index {
    registry: Rc<Registry>,
    entry: Rc<Entry>,
    nodes: HashMap<String, Objects>,
    informer: Informer,
}

impl Index {
    async fn read(registry: Rc<Registry>, entry: Rc<Entry>) -> Result<Index, ApiError> {
        let informer = Informer::new(&registry.storage, &entry.directory(""));
        let mut index = Index { registry, entry, nodes: HashMap::new(), informer };
        while index.informer.synced_revision().is_none() {
            let event = index.informer.try_next().await;
            index.apply(event).await?;
        }
        Ok(index)
    }

    /// The revision that the index reflects.
    fn revision(&self) -> i64 {
        self.informer.synced_revision().unwrap_or(0)
    }

    async fn serve(mut self, mut lookups: mpsc::Receiver<Lookup>) -> Result<(), ApiError> {
        loop {
            let mut next_lookup = pin!(timer::timeout(BY_NODE_IDLE_TIMEOUT, lookups.next()));
            let lookup = loop {
                let event = match select(&mut next_lookup, pin!(self.informer.try_next())).await {
                    Either::Left((lookup, _)) => break lookup.flatten(),
                    Either::Right((event, _)) => event,
                };
                self.apply(event).await?;
            };
            let Some(Lookup { node, revision, reply }) = lookup else { return Ok(()) };
            if !reply.is_canceled()
                && self.reach(revision).await?
                && let Some(page) = self.page(&node)
            {
                let _caller_may_be_gone = reply.send(page);
            }
        }
    }

    /// Waits for the index to reach `revision`. Returns false on timeout.
    async fn reach(&mut self, revision: i64) -> Result<bool, ApiError> {
        /// Commits may still be on their way to this core, and changes of other keys do not wake
        /// the watch.
        const POLL_INTERVAL: Duration = Duration::from_millis(1);
        let until_ms = timer::monotonic_ms() + BY_NODE_TIMEOUT_MS;
        loop {
            if self.revision() >= revision || timer::monotonic_ms() >= until_ms {
                return Ok(self.revision() >= revision);
            }
            if let Some(event) = timer::timeout(POLL_INTERVAL, self.informer.try_next()).await {
                self.apply(event).await?;
            }
        }
    }

    async fn apply(&mut self, event: Result<Event, StorageError>) -> Result<(), ApiError> {
        match event.map_err(storage_error)? {
            Event::Listing | Event::Synced => {}
            Event::Listed(items) => {
                let registry = self.registry.clone();
                let _slice = registry.slices.turn().await;
                for Stored { key, value, revision, .. } in items {
                    self.put(&key, value, revision)?;
                }
            }
            Event::Changed(changes) => {
                for Change { key, revision, value, previous } in changes {
                    let stayed =
                        value.map_or(Ok(false), |value| self.put(&key, value, revision))?;
                    if let Some(previous) = previous.filter(|_| !stayed) {
                        self.remove(&key, previous)?;
                    }
                }
                yield_now().await;
            }
        }
        Ok(())
    }

    /// Indexes an object and returns whether it was already on that node.
    fn put(&mut self, key: &Bytes, value: Bytes, revision: i64) -> Result<bool, ApiError> {
        let node = self.node_of(key, value.clone())?;
        Ok(!node.is_empty()
            && self
                .nodes
                .entry(node)
                .or_default()
                .insert(key[..].into(), (value, revision))
                .is_some())
    }

    fn remove(&mut self, key: &Bytes, value: Bytes) -> Result<(), ApiError> {
        let node = self.node_of(key, value)?;
        if let Some(objects) = self.nodes.get_mut(&node) {
            objects.remove(&key[..]);
            if objects.is_empty() {
                self.nodes.remove(&node);
            }
        }
        Ok(())
    }

    fn node_of(&self, key: &Bytes, value: Bytes) -> Result<String, ApiError> {
        SelectableFields::new(key.clone(), value, 0).field(&self.registry, &self.entry, FIELD)
    }

    fn page(&self, node: &str) -> Option<Page> {
        let objects = self.nodes.get(node);
        if objects.is_some_and(|objects| objects.len() > LIST_CHUNK_RECORDS) {
            return None;
        }
        // `stale` and `first` matter only to writers, which read the object again.
        let items = objects.into_iter().flatten().map(|(key, (value, revision))| Stored {
            key: Bytes::copy_from_slice(key),
            value: value.clone(),
            revision: *revision,
            stale: false,
            first: false,
        });
        Some(Page { revision: self.revision(), items: items.collect(), remaining: 0 })
    }
}
