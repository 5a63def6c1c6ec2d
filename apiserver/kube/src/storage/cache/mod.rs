//! The object cache in front of an external etcd, one for the whole process.
//!
//! It serves the reads that need no quorum: listers, `resourceVersion=0`, and the object that a write
//! starts from. A resource is listed and watched from its first such read on, and read from etcd until
//! the list is complete. The embedded store needs no cache, since it holds the objects in memory.

mod objects;
mod resource;

use std::collections::HashMap;
use std::rc::Rc;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use mainstay_engine::runtime::spawn_local;

use self::resource::Resource;
use super::{
    ChangeStream, LocalFuture, Page, SideWrite, Storage, StorageError, Stored, Write, WriteQueues,
    Written, keys,
};

/// Events are many, short-lived and rarely read. kube-apiserver does not cache them either.
const EVENTS: &[u8] = b"/registry/events/";

/// The cached resources of one store, by their directories.
#[derive(Default)]
pub struct Resources(Mutex<HashMap<Bytes, Arc<Resource>>>);

impl Resources {
    fn lock(&self) -> MutexGuard<'_, HashMap<Bytes, Arc<Resource>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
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
}

impl Cached {
    /// All cores pass the same `resources` for one store.
    pub fn new(store: Rc<dyn Storage>, resources: Arc<Resources>) -> Cached {
        Cached { store, resources }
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
        let (store, resources, filled) =
            (self.store.clone(), self.resources.clone(), resource.clone());
        spawn_local(async move {
            filled.fill(&store, &directory).await;
            resources.lock().remove(directory.as_bytes());
        });
        Some(resource)
    }
}

impl Storage for Cached {
    fn get<'a>(
        &'a self,
        key: &'a [u8],
    ) -> LocalFuture<'a, Result<(Option<Stored>, i64), StorageError>> {
        self.store.get(key)
    }

    fn get_recent<'a>(
        &'a self,
        key: &'a [u8],
    ) -> LocalFuture<'a, Result<(Option<Stored>, i64), StorageError>> {
        Box::pin(async move {
            if let Some(resource) = self.start(key)
                && let Some(found) =
                    resource.read(key, |objects| (objects.get(key), objects.revision())).await
            {
                return Ok(found);
            }
            self.store.get_recent(key).await
        })
    }

    fn range<'a>(
        &'a self,
        prefix: &'a [u8],
        start: &'a [u8],
        limit: usize,
        revision: i64,
    ) -> LocalFuture<'a, Result<Page, StorageError>> {
        self.store.range(prefix, start, limit, revision)
    }

    fn range_recent<'a>(
        &'a self,
        prefix: &'a [u8],
        start: &'a [u8],
        limit: usize,
        revision: i64,
    ) -> LocalFuture<'a, Result<Page, StorageError>> {
        Box::pin(async move {
            let range =
                |objects: &mut objects::Objects| objects.range(prefix, start, limit, revision);
            let page = match revision {
                0 => match self.start(prefix) {
                    Some(resource) => resource.read(prefix, range).await.flatten(),
                    None => None,
                },
                _ => self
                    .resources
                    .of(prefix)
                    .and_then(|resource| resource.read_now(range).flatten()),
            };
            match page {
                Some(page) => Ok(page),
                None => self.store.range_recent(prefix, start, limit, revision).await,
            }
        })
    }

    fn write(&self, write: Write) -> LocalFuture<'_, Result<Written, StorageError>> {
        self.transact(write, Vec::new())
    }

    fn transact(
        &self,
        write: Write,
        side_writes: Vec<SideWrite>,
    ) -> LocalFuture<'_, Result<Written, StorageError>> {
        Box::pin(async move {
            let keys: Vec<Bytes> =
                side_writes.iter().map(|side| &side.key).chain([&write.key]).cloned().collect();
            let known = self.store.revision(&write.key);
            let written = self.store.transact(write, side_writes).await?;
            if let Written::Done(revision) = written {
                for key in keys {
                    match self.resources.of(&key) {
                        // The store was restored from a backup, and its watches wait for later revisions.
                        Some(resource) if revision <= known => resource.end(),
                        Some(resource) => resource.wrote(key, revision),
                        None => {}
                    }
                }
            }
            Ok(written)
        })
    }

    fn write_queues(&self) -> Option<&WriteQueues> {
        self.store.write_queues()
    }

    fn watch<'a>(
        &'a self,
        prefix: &'a [u8],
        single: bool,
        start_revision: i64,
    ) -> LocalFuture<'a, Result<Box<dyn ChangeStream>, StorageError>> {
        self.store.watch(prefix, single, start_revision)
    }

    fn revision(&self, key: &[u8]) -> i64 {
        self.store.revision(key)
    }

    fn newest_revision<'a>(&'a self, key: &'a [u8]) -> LocalFuture<'a, Result<i64, StorageError>> {
        self.store.newest_revision(key)
    }

    fn compact(&self, revision: i64) -> LocalFuture<'_, Result<(), StorageError>> {
        self.store.compact(revision)
    }
}
