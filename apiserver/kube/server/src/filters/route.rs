//! The last filter: passes an authorized request to a proxy, an aggregated server or a handler.

use std::pin::pin;
use std::rc::Rc;

use bytes::Bytes;
use http_body::Body;
use http_body_util::BodyExt as _;
use mainstay_access::authn::User;
use mainstay_access::authz;
use mainstay_kube_base::limits::BODY_BYTES;
use mainstay_machinery::feature;
use mainstay_machinery::request::negotiation::Offer;
use mainstay_machinery::status::ApiError;
use mainstay_net::body::{CollectError, receive};
use mainstay_net::request::{self};
use mainstay_net::usage::{self, Cost};
use mainstay_net::{BoxError, BoxedBody};
use mainstay_runtime::timing::{self, Stage};

use super::chain::{Chain, Reply, is_write};
use super::memory;
use crate::limits::{DRAINED_BYTES, WRITES_IN_FLIGHT};
use crate::response::websocket;
use crate::server::{Kube, startup};
use crate::{aggregation, handlers, proxy};

impl Chain<'_> {
    pub(super) async fn route<B>(
        self,
        user: Rc<User>,
        attributes: authz::Attributes<'_>,
        body: B,
    ) -> Result<Reply, ApiError>
    where
        B: Body<Data = Bytes> + 'static,
        B::Error: Into<BoxError>,
    {
        let Chain { kube, call, connection, .. } = self;
        if proxy::is_connection(&call.info) {
            if proxy::needs_create(&call.info)
                && call.gates().has(feature!(AuthorizePodWebsocketUpgradeCreatePermission))
            {
                let create = authz::Attributes { verb: "create", ..attributes };
                kube.authorization.authorize(&user, &create).await?;
            }
            let body = BoxedBody::new(body.map_err(Into::into));
            return Box::pin(proxy::serve(kube, call, connection, &user, body))
                .await
                .map(Reply::Now);
        }
        if !startup::knows_all_resources(kube) {
            Box::pin(startup::wait_for_resources(kube, &call.info)).await?;
        }
        if let Some(remote) = kube.remote(&call.info) {
            let body = BoxedBody::new(body.map_err(Into::into));
            let _stage = timing::enter(Stage::Aggregation);
            let proxying = aggregation::serve(kube, call, connection, &user, &remote, body);
            return Ok(Reply::Now(Box::pin(proxying).await));
        }
        if !is_write(&call.info) {
            let reservation = memory::reserve(call).await?;
            let mut response = handlers::dispatch(kube, call, user, Bytes::new()).await?;
            if reservation.is_some() {
                response = response.map(|body| body.with_guard(reservation));
            }
            let is_watch = call.info.verb == "watch" && response.status().is_success();
            if is_watch && mainstay_net::websocket::is_requested(&call.head.headers) {
                let encoding = call.representation(Offer::Watch)?.encoding;
                let mut events = response.into_body();
                events.meter();
                return websocket::stream_events(&call.head, connection, encoding, events)
                    .map(Reply::Now);
            }
            return Ok(Reply::Now(response));
        }
        let (body, room) = timing::waiting(Stage::Receive, pin!(read_body(body))).await?;
        usage::add(Cost::ReceivedBytes, body.len());
        let write = (room, memory::reserve(call).await?, WriteInFlight::begin(kube.clone())?);
        handlers::begin_write(kube, call, user, body, write).await.map(Reply::Later)
    }
}

/// Counts a write against [`WRITES_IN_FLIGHT`] until it is dropped.
struct WriteInFlight(Rc<Kube>);

impl WriteInFlight {
    fn begin(kube: Rc<Kube>) -> Result<WriteInFlight, ApiError> {
        let count = kube.writes_in_flight.get();
        if count >= WRITES_IN_FLIGHT {
            return Err(ApiError::too_many_requests(
                "too many requests, please try again later",
                1,
            ));
        }
        kube.writes_in_flight.set(count + 1);
        Ok(WriteInFlight(kube))
    }
}

impl Drop for WriteInFlight {
    fn drop(&mut self) {
        self.0.writes_in_flight.set(self.0.writes_in_flight.get() - 1);
    }
}

async fn read_body<B>(body: B) -> Result<(Bytes, Option<request::Room>), ApiError>
where
    B: Body<Data = Bytes>,
    B::Error: Into<BoxError>,
{
    if body.size_hint().lower() > BODY_BYTES as u64 {
        drain(body).await;
        return Err(ApiError::too_large(BODY_BYTES));
    }
    receive(body, BODY_BYTES).await.map_err(|error| match error {
        CollectError::TooLarge { limit } => ApiError::too_large(limit),
        CollectError::Busy => ApiError::too_many_requests(error.to_string(), 1),
        CollectError::Slow => ApiError::bad_request(error.to_string()),
        CollectError::Broken(reason) => ApiError::bad_request(reason.to_string()),
    })
}

/// Discards up to [`DRAINED_BYTES`] of an oversized body, so that the client reads the error
/// instead of seeing a closed connection.
async fn drain<B>(body: B)
where
    B: Body<Data = Bytes>,
{
    let mut body = pin!(body);
    let mut left = DRAINED_BYTES;
    while let Some(Ok(frame)) = std::future::poll_fn(|cx| body.as_mut().poll_frame(cx)).await {
        let length = frame.data_ref().map_or(0, Bytes::len);
        match left.checked_sub(length) {
            Some(rest) => left = rest,
            None => return,
        }
    }
}
