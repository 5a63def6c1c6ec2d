//! The object cache, one for the whole process. It has two parts.
//!
//! Which objects exist at which revision is in the embedded store's memory. For an external etcd,
//! [`Cached`] holds that: a resource is listed and watched from its first list or local read on. A
//! consistent list checks etcd's revision, and is then served from here.
//!
//! Where the stored bytes of a version are not the served ones, [`Versions`] holds those.

pub mod encodings;
mod objects;
mod resource;
pub mod segments;
mod versions;

use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use mainstay_request::{Lock, LockGuard};
use mainstay_runtime::cache::{Allowance, Size};
use mainstay_runtime::spawn_local;

use self::objects::Objects;
use self::resource::Resource;
pub use self::versions::Versions;
pub use self::versions::{Fault, Recipe};
use super::backend::{Backend, Health, Pending, Range};
use super::remote::SharedWatches;
use super::transaction::in_sequence;
use super::{
    ChangeStream, LocalFuture, Outcomes, Page, Properties, SideWrite, Storage, StorageError,
    Stored, Transaction, Usage, Write, WriteQueues, Written, keys,
};
use crate::limits::{CACHE_BUDGET_SHARE, CACHE_PROGRESS_WAIT};

/// Events are many, short-lived and rarely read. kube-apiserver does not cache them either.
const EVENTS: &[u8] = b"/registry/events/";

/// The cached resources of one store, by their directories.
pub struct Resources {
    all: Lock<HashMap<Bytes, Arc<Resource>>>,
    allowance: Arc<Allowance>,
}

impl Default for Resources {
    fn default() -> Resources {
        Resources {
            all: Lock::default(),
            allowance: Allowance::new("external_etcd", Size::PartOfBudget(CACHE_BUDGET_SHARE)),
        }
    }
}

impl Resources {
    fn lock(&self) -> LockGuard<'_, HashMap<Bytes, Arc<Resource>>> {
        self.all.lock()
    }

    /// Records a resource's size. Returns false if all are above their part of the memory budget, and
    /// this one is the largest.
    fn resize(&self, resource: &Resource, bytes: usize) -> bool {
        let stays = self.allowance.resize(resource.bytes.swap(bytes, Ordering::Relaxed), bytes)
            || self.lock().values().any(|other| other.bytes.load(Ordering::Relaxed) > bytes);
        self.allowance.count_evictions(usize::from(!stays));
        stays
    }

    fn of(&self, key: &[u8]) -> Option<Arc<Resource>> {
        self.lock().get(directory_of(key)).cloned()
    }
}

fn directory_of(key: &[u8]) -> &[u8] {
    &key[..keys::resource_prefix_len(keys::ROOT, key)]
}

/// One core's access to a store and its cache.
pub struct Cached {
    store: Rc<dyn Storage>,
    resources: Arc<Resources>,
    watches: Arc<SharedWatches>,
}

impl Cached {
    /// All cores pass the same `resources` and `watches` for one store.
    pub fn new(
        store: Rc<dyn Storage>,
        resources: Arc<Resources>,
        watches: Arc<SharedWatches>,
    ) -> Cached {
        Cached { store, resources, watches }
    }

    /// The cache of a key's resource, which this starts if need be.
    fn start(&self, key: &[u8]) -> Option<Arc<Resource>> {
        let directory = directory_of(key);
        let mut all = self.resources.lock();
        if let Some(resource) = all.get(directory) {
            return Some(resource.clone());
        }
        let is_resource = directory.len() > keys::ROOT.len() && directory.ends_with(b"/");
        let directory = str::from_utf8(directory)
            .ok()
            .filter(|_| is_resource && directory != EVENTS)?
            .to_owned();
        let resource = Arc::new(Resource::default());
        all.insert(directory.clone().into(), resource.clone());
        drop(all);
        let store = self.store.clone();
        let resources = self.resources.clone();
        let filled = resource.clone();
        spawn_local(async move {
            filled.fill(&store, &directory, |bytes| resources.resize(&filled, bytes)).await;
            resources.lock().remove(directory.as_bytes());
        });
        Some(resource)
    }

    /// The cache for a range. Reading a whole resource from etcd takes as long as filling the cache, so
    /// that is waited for.
    async fn start_for(&self, prefix: &[u8]) -> Option<Arc<Resource>> {
        let resource = self.start(prefix)?;
        if prefix == directory_of(prefix) {
            resource.wait_for_list().await;
        }
        Some(resource)
    }

    /// Whether etcd has gone back from a revision that was `known`, as after a restore from a backup. That
    /// ends all caches.
    fn has_gone_back(&self, known: i64, current: i64) -> bool {
        if current < known {
            self.end_all();
        }
        current < known
    }

    fn end_all(&self) {
        let all: Vec<_> = self.resources.lock().values().cloned().collect();
        all.iter().for_each(|resource| resource.end());
    }

    /// A linearizable read, which also checks the cache.
    fn read_current<'a>(&'a self, key: &'a [u8]) -> Pending<'a, (Option<Stored>, i64)> {
        let read = |all: &mut Objects| (all.get(key), all.revision());
        let Some((cached, cached_at)) = self.resources.of(key).and_then(|one| one.read_now(read))
        else {
            return self.store.get(key);
        };
        // A restored etcd reuses revisions, so only the value itself shows that the cache is right.
        Box::pin(async move {
            let known = self.store.revision(key);
            let (found, revision) = self.store.get(key).await?;
            let is_cached = |found: &Stored| {
                cached
                    .as_ref()
                    .is_some_and(|own| own.revision == found.revision && own.value == found.value)
            };
            let contradicts = match &found {
                Some(found) => found.revision <= cached_at && !is_cached(found),
                None => revision == cached_at && cached.is_some(),
            };
            if !self.has_gone_back(known.max(cached_at), revision) && contradicts {
                tracing::warn!(
                    "etcd's history has changed, as after a restore from a backup; reading all objects again"
                );
                self.end_all();
                self.watches.close_all();
            }
            Ok((found, revision))
        })
    }

    /// Any range, if the cache can serve it.
    async fn cached_range(
        &self,
        Range { prefix, start, limit, revision, is_recent, .. }: Range<'_>,
    ) -> Result<Option<Page>, StorageError> {
        let range = |objects: &mut Objects| objects.range(prefix, start, limit, 0);
        let page = match revision {
            0 if is_recent => match self.start_for(prefix).await {
                Some(resource) => resource.read(prefix, range).await.flatten(),
                None => None,
            },
            0 => self.current_range(prefix, start, limit).await?,
            _ => self.past_range(prefix, start, limit, revision),
        };
        Ok(self.resources.allowance.count(page))
    }

    /// A linearizable range, if the cache can serve it.
    async fn current_range(
        &self,
        prefix: &[u8],
        start: &[u8],
        limit: usize,
    ) -> Result<Option<Page>, StorageError> {
        // A range of one key is a count, which does not merit a cache.
        let resource =
            if limit == 1 { self.resources.of(prefix) } else { self.start_for(prefix).await };
        let Some(resource) = resource.filter(|resource| resource.read_now(|_| ()).is_some()) else {
            return Ok(None);
        };
        let known = self.store.revision(prefix);
        let revision = self.store.newest_revision(prefix).await?;
        let is_current = !self.has_gone_back(known, revision)
            && self.store.request_progress(prefix, revision)
            && resource.reach(revision, CACHE_PROGRESS_WAIT).await.is_some();
        let range = |objects: &mut Objects| objects.range(prefix, start, limit, 0);
        Ok(is_current.then(|| resource.read_now(range)).flatten().flatten())
    }

    /// A range at a given revision, if the cache still has that.
    fn past_range(&self, prefix: &[u8], start: &[u8], limit: usize, revision: i64) -> Option<Page> {
        self.resources
            .of(prefix)?
            .read_now(|objects| objects.range(prefix, start, limit, revision))?
    }
}

impl Backend for Cached {
    fn properties(&self) -> Properties {
        Properties { pipelines_transactions: false, ..self.store.properties() }
    }

    fn health(&self) -> Health<'_> {
        Health::of(&*self.store)
    }

    fn queues(&self) -> Option<&WriteQueues> {
        self.store.write_queues()
    }

    fn read<'a>(&'a self, key: &'a [u8], is_recent: bool) -> Pending<'a, (Option<Stored>, i64)> {
        if !is_recent {
            return self.read_current(key);
        }
        Box::pin(async move {
            let found = match self.start(key) {
                Some(resource) => {
                    resource.read(key, |objects| (objects.get(key), objects.revision())).await
                }
                None => None,
            };
            match self.resources.allowance.count(found) {
                Some(found) => Ok(found),
                None => self.store.get_recent(key).await,
            }
        })
    }

    fn read_range<'a>(&'a self, range: Range<'a>) -> Pending<'a, (Page, usize)> {
        Box::pin(async move {
            match self.cached_range(range).await? {
                Some(page) => Ok((page, 0)),
                None => self.store.read_range(range).await,
            }
        })
    }

    fn check_history<'a>(&'a self, key: &'a [u8], revision: i64) -> Pending<'a, ()> {
        Box::pin(async move {
            if self.resources.of(key).is_none() {
                return Ok(());
            }
            let nothing = [directory_of(key), b"/"].concat();
            match self.store.range_recent(&nothing, &nothing, 1, revision).await {
                Err(compacted @ StorageError::Compacted { .. }) => Err(compacted),
                // The cache does not depend on etcd otherwise.
                _ => Ok(()),
            }
        })
    }

    fn usage<'a>(&'a self, directory: &'a [u8]) -> Pending<'a, Usage> {
        match self.resources.of(directory).and_then(|resource| resource.usage()) {
            Some(usage) => Box::pin(std::future::ready(Ok(usage))),
            None => self.store.usage(directory),
        }
    }

    fn commit(&self, write: Write, side_writes: Vec<SideWrite>) -> Pending<'_, Written> {
        Box::pin(async move {
            let keys: Vec<Bytes> = side_writes
                .iter()
                .filter(|side| side.writes())
                .map(|side| &side.key)
                .chain([&write.key])
                .cloned()
                .collect();
            let known = self.store.revision(&write.key);
            let written = self.store.transact(write, side_writes).await?;
            if let Written::Done(revision) = written
                && !self.has_gone_back(known, revision)
            {
                for key in keys {
                    if let Some(resource) = self.resources.of(&key) {
                        resource.wrote(key, revision);
                    }
                }
            }
            Ok(written)
        })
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
        self.store.watch(prefix, single, start_revision)
    }

    fn request_progress(&self, key: &[u8], revision: i64) -> bool {
        self.resources.of(key).is_some_and(|resource| resource.usage().is_some())
            && self.store.request_progress(key, revision)
    }

    fn known_revision(&self, key: &[u8]) -> i64 {
        self.store.revision(key)
    }

    fn fetch_revision<'a>(&'a self, key: &'a [u8]) -> Pending<'a, i64> {
        self.store.newest_revision(key)
    }

    fn compact_to(&self, revision: i64) -> Pending<'_, ()> {
        self.store.compact(revision)
    }
}
