//! How authentication, authorization and admission see the cluster: read-only, and from this process's
//! memory.
//!
//! A lister shows every write that this process has acknowledged, so on a single node it is exact. A
//! write through another server may still be on its way, as with kube-apiserver's informers.

use std::rc::Rc;

use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;

use crate::catalog::{Catalog, Entry};
use crate::storage::{LocalFuture, Page, Stored};

/// Where a read is served.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Read {
    /// From memory, without a round trip.
    Local,
    /// Linearizably.
    Quorum,
}

pub(crate) type Listed<'a, T> = LocalFuture<'a, Result<T, ApiError>>;

/// Records are in the version of the entry that they are read with.
pub(crate) trait Lister {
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

    fn object(&self, entry: &Entry, stored: &Stored) -> Result<Rc<Object>, ApiError>;
}

/// Built-in resources are named by group and plural. One that is not served has no objects.
impl dyn Lister + '_ {
    /// An object whose absence is normal.
    pub(crate) async fn get(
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
    pub(crate) async fn find(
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
    pub(crate) async fn find_if(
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

    pub(crate) async fn read(
        &self,
        entry: &Entry,
        namespace: &str,
        name: &str,
        read: Read,
    ) -> Result<Option<Rc<Object>>, ApiError> {
        let stored = self.record(entry, entry.key(namespace, name).as_bytes(), read).await?;
        stored.map(|stored| self.object(entry, &stored)).transpose()
    }

    /// All objects of one namespace, or of a cluster-scoped resource. Only for resources with few objects.
    pub(crate) async fn list(
        &self,
        group: &str,
        plural: &str,
        namespace: &str,
    ) -> Result<Vec<Rc<Object>>, ApiError> {
        let Some(entry) = self.catalog().entry(group, "v1", plural) else { return Ok(Vec::new()) };
        let page = self.page(entry, namespace, b"", 0).await?;
        page.items.iter().map(|stored| self.object(entry, stored)).collect()
    }
}
