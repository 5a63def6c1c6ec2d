//! GET with `watch=true`.

use std::rc::Rc;

use bytes::Bytes;
use futures_util::{Stream, StreamExt as _};
use http::header::{CONTENT_ENCODING, HeaderValue, VARY};
use mainstay_kube_base::storage::storage_error;
use mainstay_machinery::feature;
use mainstay_machinery::request::negotiation::{Encoding, Offer};
use mainstay_machinery::request::options::ListOptions;
use mainstay_machinery::status::ApiError;
use mainstay_net::usage::OpenWatch;
use mainstay_net::{BoxError, BoxedBody};

use super::ResourceRequest;
use crate::metrics::{Labels, Running};
use crate::response::shape::IncludeObject;
use crate::response::{self, HttpResponse};
use crate::watch::gzip::{Gzip, Purpose, is_fan_out};
use crate::watch::{self, WatchRequest};

impl ResourceRequest<'_> {
    pub(super) async fn watch(&self) -> Result<HttpResponse, ApiError> {
        let representation = self.call.representation(Offer::Watch).map_err(|error| {
            if self.target.entry.custom.is_some() { unacceptable_custom() } else { error }
        })?;
        let mut options = ListOptions::read(&self.call.query, true)?;
        let end = self.kube.admit_watch()?;
        if self.call.query.boolean("sendInitialEvents") == Some(false)
            && options.resource_version.unwrap_or(0) == 0
        {
            // Without a version and without the state, the watch starts at the present.
            let directory = self.target.entry.directory("");
            let newest = self.kube.reader.storage.newest_revision(directory.as_bytes()).await;
            options.resource_version = Some(newest.map_err(storage_error)?);
        }
        let gzip = self.gzip_of_watch(&options, representation.encoding);
        let turn_to_end = self.kube.turn_to_end();
        let request = WatchRequest {
            target: self.target.clone(),
            options,
            representation,
            include: IncludeObject::read(&self.call.query),
            seconds: self.kube.options.serving.watch_seconds(&self.kube.reader.random),
            phase: self.call.phase,
            held: self.call.flow_control.take(),
        };
        let (events, outlet) = watch::start(
            self.kube.reader.clone(),
            self.kube.feeds.clone(),
            request,
            gzip.clone(),
            end,
        )
        .await?;
        let running = Running::watch(&Labels::of(self.call, &self.kube.reader.catalog));
        let counted = OpenWatch::begin();
        let events = events.map(move |event| {
            // Counted as long as the stream exists.
            let _open = (&running, &counted);
            event
        });
        let is_gzipped = gzip.is_some();
        let body = match turn_to_end {
            Some(turn) => body_of(events.take_until(turn), gzip),
            None => body_of(events, gzip),
        };
        let mut response = response::streamed(
            representation.encoding.stream_content_type(),
            body.with_outlet(outlet),
        );
        if is_gzipped {
            response.headers_mut().insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
            response.headers_mut().append(VARY, HeaderValue::from_static("Accept-Encoding"));
        }
        Ok(response)
    }

    /// `None` if the response is not compressed.
    fn gzip_of_watch(&self, options: &ListOptions, encoding: Encoding) -> Option<Rc<Gzip>> {
        let purpose = Purpose {
            is_streamed_list: options.send_initial_events
                && options.allow_bookmarks
                && self.call.gates().has(feature!(WatchListCompression)),
            is_fan_out: is_fan_out(&self.target.entry, encoding),
        };
        let is_gzipped = (purpose.is_streamed_list || purpose.is_fan_out)
            && self.may_compress()
            && !mainstay_net::websocket::is_requested(&self.call.head.headers);
        is_gzipped.then(|| Gzip::new(purpose))
    }
}

fn body_of(
    events: impl Stream<Item = Result<Bytes, BoxError>> + 'static,
    gzip: Option<Rc<Gzip>>,
) -> BoxedBody {
    match gzip {
        Some(gzip) => BoxedBody::stream(gzip.frame(events)),
        None => BoxedBody::stream(events),
    }
}

/// For custom resources kube-apiserver responds with a `Status` instead of plain text.
fn unacceptable_custom() -> ApiError {
    let message = "only the following media types are accepted: application/json;stream=watch, \
                   application/vnd.kubernetes.protobuf;stream=watch";
    ApiError::new(http::StatusCode::NOT_ACCEPTABLE, "NotAcceptable", message)
}
