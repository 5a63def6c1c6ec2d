//! The released functions of lists, watches and webhooks, which take a [`Registry`].

use std::rc::{Rc, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures_util::Stream;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::request::options::ListOptions;
use mainstay_machinery::status::ApiError;
use mainstay_net::BoxError;

use super::Registry;
use crate::catalog::Target;
use crate::crd::conversion::Conversion;
use crate::reader::index::Indexes;
use crate::reader::list::ListReader;
use crate::response::{HttpResponse, lists};
use crate::watch::WatchRequest;
use crate::webhook::Network;
use crate::webhook::{ServiceAddress, WebhookClient};

pub async fn list(
    registry: Rc<Registry>,
    target: Target,
    options: ListOptions,
    style: lists::Style,
) -> Result<HttpResponse, ApiError> {
    lists::collection(registry.reader().clone(), target, options, style).await
}

pub async fn watch(
    registry: Rc<Registry>,
    request: WatchRequest,
    shutdown: Shutdown,
) -> Result<impl Stream<Item = Result<Bytes, BoxError>> + use<>, ApiError> {
    let feeds = Rc::new(registry.feeds.share());
    Ok(crate::watch::start(registry.reader().clone(), feeds, request, None, shutdown).await?.0)
}

pub async fn resolve(
    registry: &Registry,
    namespace: &str,
    name: &str,
    port: u16,
) -> Result<ServiceAddress, String> {
    registry.reader().resolve(namespace, name, port).await
}

impl ListReader {
    #[doc(hidden)]
    pub async fn open(
        registry: Rc<Registry>,
        target: Target,
        options: ListOptions,
    ) -> Result<ListReader, ApiError> {
        ListReader::start(registry.reader().clone(), target, options).await
    }
}

impl Indexes {
    /// Creates indexes that only `registry` uses.
    #[doc(hidden)]
    pub fn new(registry: Weak<Registry>, shutdown: Shutdown) -> Indexes {
        let reader = move || Some(registry.upgrade()?.reader().clone());
        Indexes::sharing(Default::default(), reader, shutdown)
    }
}

impl WebhookClient {
    #[doc(hidden)]
    pub async fn call(
        &self,
        registry: &Registry,
        review: &Value,
        timeout: Duration,
        sends_timeout: bool,
    ) -> Result<Value, String> {
        self.post(&**registry.reader(), (review, &mut String::new()), timeout, sends_timeout).await
    }
}

impl Conversion {
    #[doc(hidden)]
    pub async fn convert(
        &self,
        registry: &Registry,
        objects: Vec<Object>,
        api_version: &str,
    ) -> Result<Vec<Object>, ApiError> {
        self.call(&**registry.reader(), objects, api_version).await
    }
}
