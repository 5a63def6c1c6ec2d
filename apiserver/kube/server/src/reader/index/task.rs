//! The task of one index: it follows the store and serves lookups until it is idle.

use std::ops::Deref;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crate::limits::{BY_NODE_IDLE_TIMEOUT, BY_NODE_TIMEOUT_MS, INDEX_RETRY};
use bytes::Bytes;
use futures_channel::{mpsc, oneshot};
use futures_util::StreamExt as _;
use futures_util::future::{Either, select};
use mainstay_json::parser::glance;
use mainstay_json::{Text, Value};
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::storage::informer::{Event, Informer};
use mainstay_kube_base::storage::{Change, Page, StorageError, Stored};
use mainstay_request::{Lock, LockGuard};
use mainstay_runtime::cache::Allowance;
use mainstay_runtime::pacer::{Pacer, pace};
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::{spawn_local, timer};

use super::IndexKey;
use super::entries::{Entries, Scope};
use crate::reader::ObjectReader;
use crate::reader::selectable::SelectableFields;

/// A request to an index, which drops it if it cannot serve it.
pub(super) struct Lookup {
    /// `None` for any value.
    pub(super) values: Option<Vec<String>>,
    pub(super) scope: Scope,
    /// The most objects of a useful result.
    pub(super) limit: usize,
    /// The revision of the result, or unless `is_exact` its minimum.
    pub(super) revision: i64,
    pub(super) is_exact: bool,
    pub(super) reply: oneshot::Sender<Page>,
}

/// The entries of an index. Only its task changes them, one object at a time.
pub(super) struct SharedEntries {
    entries: Lock<Entries>,
    /// Since the task last checked whether the index is idle.
    was_read: AtomicBool,
}

impl SharedEntries {
    pub(super) fn new() -> Arc<SharedEntries> {
        Arc::new(SharedEntries { entries: Entries::new().into(), was_read: false.into() })
    }

    /// For other tasks. It keeps the index running, as a lookup does.
    pub(super) fn read(&self) -> impl Deref<Target = Entries> {
        self.was_read.store(true, Ordering::Relaxed);
        self.lock()
    }

    fn lock(&self) -> LockGuard<'_, Entries> {
        self.entries.lock()
    }
}

/// Why an index ended. Its callers scan the store, and get any error there.
enum Failure {
    /// The next lookup starts it again.
    Storage,
    /// It is too large or has an undecodable object, and would fail again.
    Content,
}

struct Index {
    reader: Rc<ObjectReader>,
    entry: Rc<Entry>,
    key: IndexKey,
    entries: Arc<SharedEntries>,
    informer: Informer,
    /// The size of all indexes with a common limit, and this one's share.
    allowance: Option<Arc<Allowance>>,
    counted_bytes: usize,
}

/// Starts an index on this core.
pub(super) fn spawn(
    reader: &Rc<ObjectReader>,
    entry: &Rc<Entry>,
    key: IndexKey,
    entries: Arc<SharedEntries>,
    allowance: Option<Arc<Allowance>>,
    mut lookups: mpsc::Receiver<Lookup>,
    shutdown: &Shutdown,
) {
    let informer = Informer::new(&reader.storage, &entry.directory(""));
    let reader = reader.clone();
    let entry = entry.clone();
    let index = Index { reader, entry, key, entries, informer, allowance, counted_bytes: 0 };
    let serving = async move {
        if let Err(Failure::Content) = index.serve(&mut lookups).await {
            timer::wait_timeout(INDEX_RETRY, lookups.count()).await;
        }
    };
    let shutdown = shutdown.clone();
    spawn_local(async move {
        select(pin!(serving), pin!(shutdown.requested())).await;
    });
}

impl Index {
    /// The revision that the index reflects.
    fn revision(&self) -> i64 {
        self.informer.synced_revision().unwrap_or(0)
    }

    async fn serve(mut self, lookups: &mut mpsc::Receiver<Lookup>) -> Result<(), Failure> {
        while self.informer.synced_revision().is_none() {
            let event = self.informer.try_next().await;
            self.apply(event).await?;
        }
        self.entries.lock().set_complete(self.revision());
        loop {
            let mut next_lookup = pin!(timer::wait_timeout(BY_NODE_IDLE_TIMEOUT, lookups.next()));
            let lookup = loop {
                let event = match select(&mut next_lookup, pin!(self.informer.try_next())).await {
                    Either::Left((lookup, _)) => break lookup,
                    Either::Right((event, _)) => event,
                };
                self.apply(event).await?;
            };
            let lookup = match lookup {
                Some(Some(lookup)) => lookup,
                None if self.entries.was_read.swap(false, Ordering::Relaxed) => continue,
                _ => return Ok(()),
            };
            if !lookup.reply.is_canceled()
                && self.reach(lookup.revision).await?
                && let Some(page) = self.page(&lookup)
            {
                let _caller_may_be_gone = lookup.reply.send(page);
            }
            pace().await;
        }
    }

    /// Waits for the index to reach `revision`. Returns false on timeout.
    async fn reach(&mut self, revision: i64) -> Result<bool, Failure> {
        /// Commits may still be on their way to this core, and changes of other keys do not wake
        /// the watch.
        const POLL_INTERVAL: Duration = Duration::from_millis(1);
        let until_ms = timer::monotonic_ms() + BY_NODE_TIMEOUT_MS;
        loop {
            if self.revision() >= revision || timer::monotonic_ms() >= until_ms {
                return Ok(self.revision() >= revision);
            }
            if let Some(event) = timer::wait_timeout(POLL_INTERVAL, self.informer.try_next()).await
            {
                self.apply(event).await?;
            }
        }
    }

    fn page(&self, lookup: &Lookup) -> Option<Page> {
        let values = lookup.values.as_deref();
        let revision = if lookup.is_exact { lookup.revision } else { self.revision() };
        if lookup.is_exact && self.entries.lock().has_changed(values, revision) {
            return None;
        }
        let items = self.entries.lock().select(values, &lookup.scope, lookup.limit)?;
        Some(Page { revision, items: items.into_iter().map(Into::into).collect(), remaining: 0 })
    }

    async fn apply(&mut self, event: Result<Event, StorageError>) -> Result<(), Failure> {
        match event.map_err(|_| Failure::Storage)? {
            Event::Listing | Event::Synced => {}
            Event::Listed(items) => {
                let mut pacer = Pacer::default();
                for item in items {
                    pacer.step(item.value_length()).await;
                    let Stored { key, value, revision, .. } = item.into_stored();
                    self.put(&key, value, revision)?;
                }
            }
            Event::Changed(changes) => {
                for Change { key, revision, value, previous } in changes {
                    let stayed =
                        value.map_or(Ok(false), |value| self.put(&key, value, revision))?;
                    if let Some(previous) = previous.filter(|_| !stayed)
                        && let Some(under) = self.value_of(&key, previous, 0)?
                    {
                        self.entries.lock().remove(&under, key, revision);
                    }
                }
                pace().await;
            }
        }
        self.account()
    }

    /// Indexes an object, and returns whether it was under the same value before.
    fn put(&mut self, key: &Bytes, value: Bytes, revision: i64) -> Result<bool, Failure> {
        let under = self.value_of(key, value.clone(), revision)?;
        let value =
            if self.reader.storage.properties().has_local_reads { Bytes::new() } else { value };
        Ok(under.is_some_and(|under| self.entries.lock().put(&under, key.clone(), value, revision)))
    }

    /// An object's value in this index, or `None` if it lacks the label. `revision` is 0 if unknown.
    fn value_of(&self, key: &Bytes, value: Bytes, revision: i64) -> Result<Option<Text>, Failure> {
        let object = SelectableFields::new(key.clone(), value, revision);
        let value = match &self.key {
            IndexKey::Field(field) => {
                object.load_kept(&self.reader, &self.entry, field);
                object.field_text(&self.reader, &self.entry, field).map(Some)
            }
            // An object may have very many other labels.
            IndexKey::Label(label) => match glance(&object.value, ["metadata", "labels", label]) {
                Some(value) => Ok(value.as_str().map(Text::from)),
                None => object
                    .labels(&self.reader, &self.entry)
                    .map(|labels| labels?.get(label).and_then(Value::as_str).map(Text::from)),
            },
        };
        value.map_err(|_| Failure::Content)
    }

    /// Updates this index's share of the total. Fails if its growth exceeds the limit.
    fn account(&mut self) -> Result<(), Failure> {
        let Some(allowance) = &self.allowance else { return Ok(()) };
        let bytes = self.entries.lock().bytes();
        let before = std::mem::replace(&mut self.counted_bytes, bytes);
        if !allowance.resize(before, bytes) && bytes > before {
            allowance.count_evictions(1);
            return Err(Failure::Content);
        }
        Ok(())
    }
}

impl Drop for Index {
    fn drop(&mut self) {
        if let Some(allowance) = &self.allowance {
            allowance.resize(self.counted_bytes, 0);
        }
    }
}
