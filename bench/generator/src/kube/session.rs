//! The request layer of `kube`, `cluster` and `replay`: what client-go does on top of one HTTP
//! request. Callers bound each call with a timeout.

use super::client::{ApiRequest, Client, Response, tolerate};
use super::events::EventStream;
use crate::limits;
use crate::load::grpc::CallError;
use bytes::Bytes;
use http::{HeaderValue, Method};
use memchr::memmem::Finder;

/// A client and what it does when the server asks it to retry.
#[derive(Clone, Copy)]
pub(crate) struct Session<'a> {
    client: &'a Client,
    on_retry: Option<&'a dyn Fn()>,
}

impl<'a> Session<'a> {
    /// Sends each request once, so that a rejection counts as a failure.
    pub(crate) fn once(client: &'a Client) -> Self {
        Self { client, on_retry: None }
    }

    /// Sends a request again after each `Retry-After`, and calls `on_retry` first.
    pub(crate) fn retrying(client: &'a Client, on_retry: &'a dyn Fn()) -> Self {
        Self { client, on_retry: Some(on_retry) }
    }

    /// A successful response whose body has not been read.
    pub(crate) async fn open(self, request: &ApiRequest<'_>) -> Result<Response, CallError> {
        match self.on_retry {
            None => self.client.send(request).await?.successful().await,
            Some(on_retry) => self.client.send_retrying(request, on_retry).await,
        }
    }

    /// The body of a successful response.
    pub(crate) async fn call(self, request: &ApiRequest<'_>) -> Result<Bytes, CallError> {
        self.open(request).await?.read().await
    }

    /// Reads a successful response of any length, and returns its beginning.
    pub(crate) async fn drain(self, request: &ApiRequest<'_>) -> Result<Vec<u8>, CallError> {
        self.open(request).await?.drain().await
    }

    /// Sends `create`, or reads the object at `path` if it exists already. If it does not, the
    /// conflict was between kube-apiservers that charged one quota, and `create` is sent again.
    pub(crate) async fn create_or_get(
        self,
        create: &ApiRequest<'_>,
        path: &str,
    ) -> Result<Bytes, CallError> {
        for _ in 0..limits::CONFLICT_RETRIES_MAX {
            let stored = match tolerate(&[409], self.call(create).await)? {
                None => tolerate(&[404], self.call(&ApiRequest::get(path)).await)?,
                created => created,
            };
            if let Some(stored) = stored {
                return Ok(stored);
            }
        }
        Err(CallError::Conflicts(limits::CONFLICT_RETRIES_MAX))
    }

    /// Sends back the `stored` object as `edit` changes it, and replaces it with the response. It
    /// is read first if `stored` is empty, and again after each conflict. `edit` returns `None` if
    /// the object lacks what it changes.
    pub(crate) async fn update(
        self,
        (path, content_type): (&str, HeaderValue),
        stored: &mut Vec<u8>,
        edit: impl Fn(&[u8]) -> Option<Vec<u8>>,
        on_conflict: impl Fn(),
    ) -> Result<(), CallError> {
        let keep = |stored: &mut Vec<u8>, response: Bytes| {
            // A copy, because the response points into the connection's read buffer.
            stored.clear();
            stored.extend_from_slice(&response);
        };
        for _ in 0..limits::CONFLICT_RETRIES_MAX {
            if stored.is_empty() {
                keep(stored, self.call(&ApiRequest::get(path)).await?);
            }
            let body = edit(stored)
                .ok_or(CallError::Protocol("the server's object lacks a field that was written"))?;
            let content_type = content_type.clone();
            let update = ApiRequest { content_type, ..ApiRequest::json(Method::PUT, path, body) };
            if let Some(response) = tolerate(&[409], self.call(&update).await)? {
                keep(stored, response);
                return Ok(());
            }
            stored.clear();
            on_conflict();
        }
        Err(CallError::Conflicts(limits::CONFLICT_RETRIES_MAX))
    }

    /// Opens a watch.
    pub(crate) async fn watch(self, request: &ApiRequest<'_>) -> Result<EventStream, CallError> {
        self.open(request).await.map(EventStream::new)
    }

    /// Opens a watch with `sendInitialEvents` and reads those events. Returns the bookmark that
    /// ends them, and the watch.
    pub(crate) async fn stream_list(
        self,
        request: &ApiRequest<'_>,
        mut on_event: impl FnMut(&[u8]),
    ) -> Result<(Bytes, EventStream), CallError> {
        let mut events = self.watch(request).await?;
        let end = Finder::new("k8s.io/initial-events-end");
        while let Some(event) = events.next().await? {
            if events.checked_type(&event)? == b"BOOKMARK" && end.find(&event).is_some() {
                return Ok((event, events));
            }
            on_event(&event);
        }
        Err(CallError::Transport("the watch ended before its initial events did".to_owned()))
    }
}
