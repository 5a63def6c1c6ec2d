//! How authentication, authorization, admission, allocation and controllers see the cluster: read-only,
//! and from this process's memory unless they ask for a quorum.
//!
//! A lister shows every write that this process has acknowledged, so on a single node it is exact. A
//! write through another server may still be on its way, as with kube-apiserver's informers.

use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;

use bytes::Bytes;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;
use mainstay_request::Section;

use crate::catalog::{Catalog, Entry, Target};
use crate::interruption::{is_large, limited};
use crate::projection::Projection;
use crate::storage::contention::Group;
use crate::storage::informer::Informer;
use crate::storage::{Change, LocalFuture, Page, Stored};

/// Where a read is served.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Read {
    /// From memory, without a round trip.
    Local,
    /// Linearizably.
    Quorum,
}

/// The records on which a write is planned: what its group is about to write, or else what is read.
#[derive(Clone, Copy)]
pub struct View<'a> {
    pub read: Read,
    pub group: Option<&'a Arc<Group>>,
}

impl View<'_> {
    pub const QUORUM: View<'static> = View { read: Read::Quorum, group: None };

    /// Whether a refusal can rest on it. The registry checks any other refusal again.
    pub fn is_current(self) -> bool {
        self.read == Read::Quorum && self.group.is_none()
    }

    pub fn pending(self, key: &[u8]) -> Option<Option<Stored>> {
        Some(self.group?.pending(key)?.record)
    }

    pub async fn get(self, records: &dyn Records, key: &[u8]) -> Result<Option<Stored>, ApiError> {
        match self.pending(key) {
            Some(record) => Ok(record),
            None => records.get(key, self.read).await,
        }
    }

    /// An object of a built-in resource. A pending deletion may fail, so it does not hide the object.
    pub async fn find(
        self,
        lister: &dyn Lister,
        target: &Target,
    ) -> Result<Option<(Object, Stored)>, ApiError> {
        let key = target.key();
        let found = match self.pending(key.as_bytes()).flatten() {
            Some(record) => Some(record),
            None => lister.record(&target.entry, key.as_bytes(), self.read).await?,
        };
        found.map(|stored| Ok((lister.decode(&target.entry, &stored)?, stored))).transpose()
    }
}

pub type Listed<'a, T> = LocalFuture<'a, Result<T, ApiError>>;

/// Records are in the version of the entry that they are read with.
pub trait Lister {
    fn catalog(&self) -> &Catalog;

    /// The record at a key of `entry`.
    fn record<'a>(
        &'a self,
        entry: &'a Entry,
        key: &'a [u8],
        read: Read,
    ) -> Listed<'a, Option<Stored>>;

    /// At most `limit` records (0 for all) of one namespace or of all, from the key `start` on.
    fn page<'a>(
        &'a self,
        entry: &'a Entry,
        namespace: &'a str,
        start: &'a [u8],
        limit: usize,
    ) -> Listed<'a, Page>;

    /// The records whose `spec.nodeName` is `node`, or `None` if there is no such index. With `build`, a
    /// missing index is built where that is possible.
    fn on_node<'a>(
        &'a self,
        entry: &'a Rc<Entry>,
        namespace: &'a str,
        node: &'a str,
        build: bool,
    ) -> Listed<'a, Option<Page>>;

    /// The keys that that index has now, without waiting. They may be stale or incomplete.
    fn last_seen_on_node(&self, entry: &Entry, namespace: &str, node: &str) -> Option<Vec<Bytes>>;

    /// Passes every record of a directory to `each`, as of one linearizable read, and returns its revision.
    /// No conversion webhook is called.
    fn scan<'a>(
        &'a self,
        directory: &'a str,
        each: &'a mut dyn FnMut(Stored) -> Result<(), ApiError>,
    ) -> Listed<'a, i64>;

    /// Like [`scan`](Lister::scan), for the changes after `revision`. `None` if they cannot all be had, or
    /// if `each` gives up.
    fn changes<'a>(
        &'a self,
        directory: &'a str,
        revision: i64,
        each: &'a mut dyn FnMut(Change) -> Option<()>,
    ) -> Listed<'a, Option<i64>>;

    /// Lists and then watches the records of a directory.
    fn informer(&self, directory: &str) -> Informer;

    /// Decodes a record that is read often, through a cache.
    fn object(&self, entry: &Entry, stored: &Stored) -> Result<Rc<Object>, ApiError>;

    /// Decodes a record on another thread.
    fn decode_elsewhere<'a>(&'a self, entry: &'a Entry, stored: &'a Stored) -> Listed<'a, Object>;

    fn decode_value(
        &self,
        entry: &Entry,
        key: &[u8],
        value: &[u8],
        revision: i64,
    ) -> Result<Object, ApiError>;

    /// Converts an object between two versions of its resource.
    fn convert<'a>(&'a self, from: &'a Entry, to: &'a Entry, object: Object) -> Listed<'a, Object>;
}

/// Also reads records that no served resource has, such as allocations and the leases of API servers.
pub trait Records: Lister {
    fn get<'a>(&'a self, key: &'a [u8], read: Read) -> Listed<'a, Option<Stored>>;

    /// At most `limit` records (0 for all) of a directory, from the key `start` on.
    fn range<'a>(
        &'a self,
        directory: &'a str,
        start: &'a [u8],
        limit: usize,
        read: Read,
    ) -> Listed<'a, Page>;

    /// Decodes a record in the version that it is stored in.
    fn decode_stored(&self, stored: &Stored) -> Result<Object, ApiError>;
}

/// Built-in resources are named by group and plural. One that is not served has no objects.
impl dyn Lister + '_ {
    pub fn decode(&self, entry: &Entry, stored: &Stored) -> Result<Object, ApiError> {
        self.decode_value(entry, &stored.key, &stored.value, stored.revision)
    }

    /// Like `decode`, on another thread for a large object.
    pub async fn decode_any(&self, entry: &Entry, stored: &Stored) -> Result<Object, ApiError> {
        match Section::attempt(|| self.decode(entry, stored)) {
            Some(result) => result,
            None => self.decode_elsewhere(entry, stored).await,
        }
    }

    /// An object as the quorum has it.
    pub async fn current(&self, target: &Target) -> Result<Option<(Object, Stored)>, ApiError> {
        let found = self.record(&target.entry, target.key().as_bytes(), Read::Quorum).await?;
        let Some(stored) = found else { return Ok(None) };
        Ok(Some((self.decode_any(&target.entry, &stored).await?, stored)))
    }

    /// Like `current`, with a 404 for a missing object.
    pub async fn load(&self, target: &Target) -> Result<(Object, Stored), ApiError> {
        self.current(target).await?.ok_or_else(|| target.not_found())
    }

    /// At least the `wanted` members of an object, which is far cheaper than all of a pod or a node.
    pub async fn part(
        &self,
        target: &Target,
        read: Read,
        wanted: &Projection,
    ) -> Result<Option<Object>, ApiError> {
        let entry = &target.entry;
        let Some(stored) = self.record(entry, target.key().as_bytes(), read).await? else {
            return Ok(None);
        };
        if entry.serves_as_stored(&stored.value)
            && !is_large(&stored.value)
            && let Some(part) = wanted.decode(&stored.value)
        {
            return Ok(Some(part));
        }
        self.decode_any(entry, &stored).await.map(Some)
    }

    /// An object whose absence is normal.
    pub async fn get(
        &self,
        group: &str,
        plural: &str,
        namespace: &str,
        name: &str,
    ) -> Result<Option<Rc<Object>>, ApiError> {
        let Some(entry) = self.catalog().entry(group, "v1", plural) else { return Ok(None) };
        self.read(entry, namespace, name, Read::Local).await
    }

    /// An object without which the request fails. If it is missing here, the quorum is asked, since the
    /// client may have just created it through another server.
    pub async fn find(
        &self,
        group: &str,
        plural: &str,
        namespace: &str,
        name: &str,
    ) -> Result<Option<Rc<Object>>, ApiError> {
        let Some(entry) = self.catalog().entry(group, "v1", plural) else { return Ok(None) };
        self.find_if(entry, namespace, name, |_| true).await
    }

    /// Like `find`, and also asks the quorum if the local object would fail the request.
    pub async fn find_if(
        &self,
        entry: &Entry,
        namespace: &str,
        name: &str,
        is_usable: impl Fn(&Object) -> bool,
    ) -> Result<Option<Rc<Object>>, ApiError> {
        match self.read(entry, namespace, name, Read::Local).await? {
            Some(object) if is_usable(&object) => Ok(Some(object)),
            _ => self.read(entry, namespace, name, Read::Quorum).await,
        }
    }

    pub async fn read(
        &self,
        entry: &Entry,
        namespace: &str,
        name: &str,
        read: Read,
    ) -> Result<Option<Rc<Object>>, ApiError> {
        let stored = self.record(entry, entry.key(namespace, name).as_bytes(), read).await?;
        let Some(stored) = stored else { return Ok(None) };
        self.any_object(entry, &stored).await.map(Some)
    }

    /// Like [`object`](Lister::object). A large one is decoded on another thread, and is not cached.
    pub async fn any_object(&self, entry: &Entry, stored: &Stored) -> Result<Rc<Object>, ApiError> {
        match Section::attempt(|| self.object(entry, stored)) {
            Some(result) => result,
            None => self.decode_elsewhere(entry, stored).await.map(Rc::new),
        }
    }

    /// All objects of one namespace, or of a cluster-scoped resource. Only for resources with few objects.
    pub async fn list(
        &self,
        group: &str,
        plural: &str,
        namespace: &str,
    ) -> Result<Vec<Rc<Object>>, ApiError> {
        let Some(entry) = self.catalog().entry(group, "v1", plural) else { return Ok(Vec::new()) };
        let page = self.page(entry, namespace, b"", 0).await?;
        // Tenants can make these many and wide.
        let decoding = pin!(async {
            let mut objects = Vec::with_capacity(page.items.len());
            for item in &page.items {
                objects.push(self.any_object(entry, &item.load()).await?);
            }
            Ok(objects)
        });
        limited(decoding).await?
    }
}
