//! Label and field indexes, so that a selective list costs what it returns. Kubelets list the pods
//! of their node, and controllers those with their labels.
//!
//! An index covers one label or field of one resource, and serves all cores. It is a task (`task`)
//! that the first lookup starts on its own core, that keeps the `entries` current from a watch of
//! the store, and that ends when idle. It is only an optimization: when it returns nothing, the list
//! scans the store, and the selectors decide on every object that it does return.

mod entries;
mod task;

use std::collections::HashMap;
use std::rc::Rc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};

use bytes::Bytes;
use futures_channel::{mpsc, oneshot};
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::limits::LIST_CHUNK_RECORDS;
use mainstay_kube_base::storage::{Page, PageItem, Storage, StorageError};
use mainstay_request::{Lock, LockGuard};
use mainstay_runtime::cache::{Allowance, Size};
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::pacer::Pacer;
use mainstay_runtime::signal::Shutdown;

use self::task::{Lookup, SharedEntries};
use super::ObjectReader;
use crate::limits::{BY_NODE_WAITERS, INDEXED_OBJECTS, INDEXES};

pub(super) use self::entries::Scope;

const NODE_FIELD: &str = "spec.nodeName";

/// What an index is ordered by.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) enum IndexKey {
    Field(String),
    Label(String),
}

impl IndexKey {
    /// Whether it counts towards the limits. Kubelets need the index by node whatever others list.
    fn is_limited(&self) -> bool {
        !matches!(self, IndexKey::Field(field) if field == NODE_FIELD)
    }
}

/// A requirement that an index can serve.
#[derive(Debug, Clone)]
pub(super) struct Term {
    pub(super) key: IndexKey,
    /// `None` for any value.
    pub(super) values: Option<Vec<String>>,
}

impl Term {
    pub(super) fn field(field: &str, value: &str) -> Term {
        Term { key: IndexKey::Field(field.to_owned()), values: Some(vec![value.to_owned()]) }
    }
}

/// The revision that a result must have.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Freshness {
    /// At least that of this member.
    Local,
    Linearizable,
    Exactly(i64),
}

/// The lookup queues and the entries of the running indexes, by resource and key.
type Queues = HashMap<(String, IndexKey), (mpsc::Sender<Lookup>, Weak<SharedEntries>)>;

/// The indexes of all cores.
pub(crate) struct IndexTable {
    queues: Lock<Queues>,
    allowance: Arc<Allowance>,
}

impl Default for IndexTable {
    fn default() -> IndexTable {
        IndexTable {
            queues: Lock::default(),
            allowance: Allowance::new("indexes", Size::Bytes(crate::limits::INDEX_BYTES)),
        }
    }
}

/// One core's access to the indexes.
pub(crate) struct Indexes {
    table: Arc<IndexTable>,
    /// The reader that an index runs on, unless it has been dropped.
    reader: Rc<dyn Fn() -> Option<Rc<ObjectReader>>>,
    shutdown: Shutdown,
}

fn name_of(entry: &Entry, key: &IndexKey) -> (String, IndexKey) {
    (format!("{:?}", entry.identity()), key.clone())
}

impl Indexes {
    pub(crate) fn sharing(
        table: Arc<IndexTable>,
        reader: impl Fn() -> Option<Rc<ObjectReader>> + 'static,
        shutdown: Shutdown,
    ) -> Indexes {
        Indexes { table, reader: Rc::new(reader), shutdown }
    }

    fn queues(&self) -> LockGuard<'_, Queues> {
        self.table.queues.lock()
    }

    /// Whether any of the terms has an index already.
    pub(super) fn has(&self, entry: &Entry, terms: &[Term]) -> bool {
        terms.iter().any(|term| {
            let name = name_of(entry, &term.key);
            self.queues().get(&name).is_some_and(|(queue, _)| !queue.is_closed())
        })
    }

    /// Whether the index for [`on_node`](Self::on_node) exists already.
    pub(crate) fn has_nodes(&self, entry: &Entry) -> bool {
        self.has(entry, &[Term::field(NODE_FIELD, "")])
    }

    /// A node's objects in one namespace or all, as fresh as a linearizable read.
    pub(crate) async fn on_node(
        &self,
        entry: &Rc<Entry>,
        namespace: &str,
        node: &str,
        freshness: Freshness,
    ) -> Result<Option<Page>, StorageError> {
        let scope = Scope { prefix: entry.directory(namespace), start: Vec::new() };
        let found = self.select(entry, &[Term::field(NODE_FIELD, node)], scope, freshness).await?;
        let Some((mut page, reader)) = found.zip((self.reader)()) else { return Ok(None) };
        match fill_values(&*reader.storage, &mut page.items, page.revision, usize::MAX).await {
            Err(StorageError::Compacted { .. }) => Ok(None),
            filled => filled.map(|_| Some(page)),
        }
    }

    /// The keys that the index for [`on_node`](Self::on_node) has now, which may be stale or incomplete.
    pub(crate) fn last_seen_on_node(
        &self,
        entry: &Entry,
        namespace: &str,
        node: &str,
    ) -> Option<Vec<Bytes>> {
        let Term { key, values } = Term::field(NODE_FIELD, node);
        let name = name_of(entry, &key);
        let entries = self.queues().get(&name)?.1.upgrade()?;
        let scope = Scope { prefix: entry.directory(namespace), start: Vec::new() };
        let found = entries.read().select(values.as_deref(), &scope, LIST_CHUNK_RECORDS)?;
        Some(found.into_iter().map(|stored| stored.key).collect())
    }

    /// The objects in `scope` that meet one of the terms, preferably a selective one. Builds the
    /// indexes that it needs. Returns `None` if no index can serve the list. Their values need [`fill_values`].
    pub(super) async fn select(
        &self,
        entry: &Rc<Entry>,
        terms: &[Term],
        scope: Scope,
        freshness: Freshness,
    ) -> Result<Option<Page>, StorageError> {
        // A conversion webhook may change labels and fields.
        let is_possible = !terms.is_empty() && entry.conversion().is_none();
        let Some(reader) = (self.reader)().filter(|_| is_possible) else {
            return Ok(None);
        };
        // An empty read gives the revision that the index must reach, or fails if that is compacted.
        let storage = &reader.storage;
        let nothing = entry.key("", "/").into_bytes();
        let revision = match freshness {
            Freshness::Local if storage.properties().has_local_reads => storage.revision(&nothing),
            Freshness::Local => {
                // The cache first waits for this process's writes below the prefix.
                let prefix = scope.prefix.as_bytes();
                let end = [scope.prefix.as_bytes(), b"\xff"].concat();
                storage.range_recent(prefix, &end, 1, 0).await?.revision
            }
            Freshness::Linearizable => storage.range(&nothing, &nothing, 1, 0).await?.revision,
            Freshness::Exactly(revision) => {
                match storage.range_recent(&nothing, &nothing, 1, revision).await {
                    Ok(_) => revision,
                    Err(_reported_by_the_scan) => return Ok(None),
                }
            }
        };
        if !storage.request_progress(&nothing, revision) {
            return Ok(None);
        }
        let is_exact = matches!(freshness, Freshness::Exactly(_));
        let limits = [LIST_CHUNK_RECORDS, INDEXED_OBJECTS];
        for limit in limits.into_iter().skip(usize::from(terms.len() == 1)) {
            for Term { key, values } in terms {
                let (reply, response) = oneshot::channel();
                let values = values.clone();
                let scope = scope.clone();
                let lookup = Lookup { values, scope, limit, revision, is_exact, reply };
                self.submit(&reader, entry, key, lookup);
                if let Ok(page) = response.await {
                    return Ok(self.table.allowance.count(Some(page)));
                }
            }
        }
        Ok(self.table.allowance.count(None))
    }

    /// Queues a lookup, or drops it if there are too many lookups or indexes.
    fn submit(&self, reader: &Rc<ObjectReader>, entry: &Rc<Entry>, key: &IndexKey, lookup: Lookup) {
        let name = name_of(entry, key);
        let mut queues = self.queues();
        if let Some((queue, _)) = queues.get_mut(&name).filter(|(queue, _)| !queue.is_closed()) {
            return drop(queue.try_send(lookup));
        }
        queues.retain(|_, (queue, _)| !queue.is_closed());
        if key.is_limited() && queues.keys().filter(|(_, key)| key.is_limited()).count() >= INDEXES
        {
            return;
        }
        let (mut queue, lookups) = mpsc::channel(BY_NODE_WAITERS);
        drop(queue.try_send(lookup));
        let entries = SharedEntries::new();
        queues.insert(name, (queue, Arc::downgrade(&entries)));
        drop(queues);
        let allowance = key.is_limited().then(|| self.table.allowance.clone());
        task::spawn(reader, entry, key.clone(), entries, allowance, lookups, &self.shutdown);
    }
}

/// Gives the objects that an index has found at `revision` the store's records, which no compaction can then take
/// from the caller. It stops when more than `most_bytes` were copied to decrypt or convert them. Returns how many
/// have their values, and the bytes that were copied.
pub(super) async fn fill_values(
    storage: &dyn Storage,
    items: &mut [PageItem],
    revision: i64,
    most_bytes: usize,
) -> Result<(usize, usize), StorageError> {
    let mut pacer = Pacer::default();
    let mut copied_bytes = 0;
    for (count, item) in items.iter_mut().enumerate().filter(|(_, item)| item.value_length() == 0) {
        if copied_bytes > most_bytes {
            return Ok((count, copied_bytes));
        }
        pacer.step(0).await;
        let (found, bytes) = (storage.item_at(item.key(), revision).await?).ok_or_else(|| {
            StorageError::Unavailable("an index differs from the store".to_owned())
        })?;
        *item = found;
        copied_bytes += bytes;
    }
    Ok((items.len(), copied_bytes))
}

pub(crate) static INDEXED_LISTS: ServerLocal<AtomicU64> = ServerLocal::new(AtomicU64::default);

/// Counts a list served from an index.
pub(crate) fn indexed_list() {
    INDEXED_LISTS.get().fetch_add(1, Ordering::Relaxed);
}
