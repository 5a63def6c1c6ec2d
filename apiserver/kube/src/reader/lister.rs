//! The [`Lister`] on the registry's storage.

use std::rc::Rc;

use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;

use crate::catalog::{Catalog, Entry};
use super::index::Freshness;
use crate::registry::{Registry, storage_error};
use crate::lister::{Listed, Lister, Read};
use crate::storage::{Page, Stored};

impl Registry {
    pub(crate) fn lister(&self) -> &dyn Lister {
        self
    }

    /// The record at a key, in the version of `entry`.
    pub(super) async fn read_record(
        &self,
        entry: &Entry,
        key: &[u8],
        read: Read,
    ) -> Result<Option<Stored>, ApiError> {
        let reading = match read {
            Read::Local => self.storage.get_recent(key),
            Read::Quorum => self.storage.get(key),
        };
        match reading.await.map_err(storage_error)?.0 {
            // Boxed, since it may call a webhook.
            Some(stored) if entry.custom.is_some() => {
                Box::pin(self.in_version(entry, stored)).await.map(Some)
            }
            found => Ok(found),
        }
    }
}

impl Lister for Registry {
    fn catalog(&self) -> &Catalog {
        &self.catalog
    }

    fn record<'a>(
        &'a self,
        entry: &'a Entry,
        key: &'a [u8],
        read: Read,
    ) -> Listed<'a, Option<Stored>> {
        Box::pin(self.read_record(entry, key, read))
    }

    fn page<'a>(
        &'a self,
        entry: &'a Entry,
        namespace: &'a str,
        start: &'a [u8],
        limit: usize,
    ) -> Listed<'a, Page> {
        Box::pin(async move {
            let directory = entry.directory(namespace).into_bytes();
            let reading = self.storage.range_recent(&directory, start.max(&directory), limit, 0);
            let mut page = reading.await.map_err(storage_error)?;
            if entry.conversion().is_some() {
                let values = page.items.iter_mut().map(|stored| &mut stored.value).collect();
                Box::pin(self.bring_to_version(entry, values)).await?;
            }
            Ok(page)
        })
    }

    fn on_node<'a>(
        &'a self,
        entry: &'a Rc<Entry>,
        namespace: &'a str,
        node: &'a str,
        build: bool,
    ) -> Listed<'a, Option<Page>> {
        Box::pin(async move {
            let indexes = self.by_node.as_ref().filter(|indexes| build || indexes.has_nodes(entry));
            let Some(indexes) = indexes else { return Ok(None) };
            indexes.on_node(entry, namespace, node, Freshness::Local).await.map_err(storage_error)
        })
    }

    fn object(&self, entry: &Entry, stored: &Stored) -> Result<Rc<Object>, ApiError> {
        // The cache holds one form per key, and a custom object changes with its definition.
        match entry.splice.is_some() && entry.custom.is_none() {
            true => self.decode_cached(entry, stored),
            false => self.decode(entry, stored).map(Rc::new),
        }
    }
}
