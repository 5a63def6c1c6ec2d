//! The reader as the parts below it see it.

use std::rc::Rc;

use bytes::Bytes;
use http::{Request, Response};
use mainstay_kube_base::catalog::{Catalog, Entry};
use mainstay_kube_base::egress::Clients;
use mainstay_kube_base::lister::{Listed, Lister, Read, Records};
use mainstay_kube_base::random::Random;
use mainstay_kube_base::services;
use mainstay_kube_base::storage::informer::Informer;
use mainstay_kube_base::storage::{
    Change, LocalFuture, Page, PageItem, Stored, catch_up, forget_read_index, list_each,
    storage_error,
};
use mainstay_kube_base::webhook::{Network, ServiceAddress};
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;
use mainstay_net::client::{Bounds, Client, Route};

use super::ObjectReader;
use super::index::Freshness;

impl ObjectReader {
    pub(crate) fn lister(&self) -> &dyn Lister {
        self
    }

    /// The record at a key, in the version of `entry`.
    pub(crate) async fn read_record(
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
                Box::pin(self.in_version(entry, stored, read)).await.map(Some)
            }
            found => Ok(found),
        }
    }
}

impl Lister for ObjectReader {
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
                let values = page.items.iter_mut().map(PageItem::value_mut).collect();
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
            let indexes = self.indexes.as_ref().filter(|indexes| build || indexes.has_nodes(entry));
            let Some(indexes) = indexes else { return Ok(None) };
            indexes.on_node(entry, namespace, node, Freshness::Local).await.map_err(storage_error)
        })
    }

    fn last_seen_on_node(&self, entry: &Entry, namespace: &str, node: &str) -> Option<Vec<Bytes>> {
        self.indexes.as_ref()?.last_seen_on_node(entry, namespace, node)
    }

    fn scan<'a>(
        &'a self,
        directory: &'a str,
        each: &'a mut dyn FnMut(Stored) -> Result<(), ApiError>,
    ) -> Listed<'a, i64> {
        Box::pin(list_each(&*self.storage, directory, storage_error, each))
    }

    fn changes<'a>(
        &'a self,
        directory: &'a str,
        revision: i64,
        each: &'a mut dyn FnMut(Change) -> Option<()>,
    ) -> Listed<'a, Option<i64>> {
        Box::pin(async move {
            let directory = directory.as_bytes();
            let (_, current) = self.storage.get(directory).await.map_err(storage_error)?;
            Ok(catch_up(&*self.storage, directory, [revision, current], each).await)
        })
    }

    fn informer(&self, directory: &str) -> Informer {
        Informer::new(&self.storage, directory)
    }

    fn decode_elsewhere<'a>(&'a self, entry: &'a Entry, stored: &'a Stored) -> Listed<'a, Object> {
        Box::pin(self.decode_in_background(entry, stored))
    }

    fn decode_value(
        &self,
        entry: &Entry,
        key: &[u8],
        value: &[u8],
        revision: i64,
    ) -> Result<Object, ApiError> {
        ObjectReader::decode_value(self, entry, key, value, revision)
    }

    fn convert<'a>(&'a self, from: &'a Entry, to: &'a Entry, object: Object) -> Listed<'a, Object> {
        Box::pin(ObjectReader::convert(self, from, to, object))
    }

    fn object(&self, entry: &Entry, stored: &Stored) -> Result<Rc<Object>, ApiError> {
        // The cache holds one form per key, and a custom object changes with its definition.
        if entry.splice.is_some() && entry.custom.is_none() {
            self.decode_cached(entry, stored)
        } else {
            self.decode(entry, stored).map(Rc::new)
        }
    }
}

impl Records for ObjectReader {
    fn get<'a>(&'a self, key: &'a [u8], read: Read) -> Listed<'a, Option<Stored>> {
        let reading = match read {
            Read::Local => self.storage.get_recent(key),
            Read::Quorum => self.storage.get(key),
        };
        Box::pin(async move { Ok(reading.await.map_err(storage_error)?.0) })
    }

    fn range<'a>(
        &'a self,
        directory: &'a str,
        start: &'a [u8],
        limit: usize,
        read: Read,
    ) -> Listed<'a, Page> {
        let start = start.max(directory.as_bytes());
        let directory = directory.as_bytes();
        let reading = match read {
            Read::Local => self.storage.range_recent(directory, start, limit, 0),
            Read::Quorum => self.storage.range(directory, start, limit, 0),
        };
        Box::pin(async move { reading.await.map_err(storage_error) })
    }

    fn decode_stored(&self, stored: &Stored) -> Result<Object, ApiError> {
        ObjectReader::decode_stored(self, &stored.key, &stored.value, stored.revision)
    }
}

impl Network for ObjectReader {
    fn http(&self) -> &Clients {
        &self.http
    }

    /// Always on the core: behind other large requests, a webhook could time out and be ignored.
    fn fetch(
        &self,
        choose: fn(&Clients) -> &Client,
        request: Request<Bytes>,
        route: Route,
        bounds: Bounds,
    ) -> LocalFuture<'_, Result<Response<Bytes>, String>> {
        Box::pin(async move {
            forget_read_index();
            let Some(core) = self.parent_core() else {
                let response = choose(&self.http).fetch_with_retries(request, &route, bounds).await;
                return response.map_err(|error| error.failure.to_string());
            };
            let fetch = async move |reader: Rc<ObjectReader>| {
                reader.fetch(choose, request, route, bounds).await
            };
            core.run(fetch).await.map_err(|error| error.to_string())?
        })
    }

    fn random(&self) -> &Random {
        &self.random
    }

    fn resolve<'a>(
        &'a self,
        namespace: &'a str,
        name: &'a str,
        port: u16,
    ) -> LocalFuture<'a, Result<ServiceAddress, String>> {
        Box::pin(services::resolve(
            self,
            &self.random,
            self.routes_to_endpoints,
            namespace,
            name,
            port,
        ))
    }
}
