//! The handler chain that every request passes, in order.
//!
//! The panic guard in `net::http` wraps the chain: a request that panics gets a 500 and affects no
//! other.

use std::cell::Cell;
use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::LocalBoxFuture;
use http::{HeaderValue, Request};
use http_body::Body;
use http_body_util::BodyExt as _;
use mainstay_engine::runtime::classes::{Class, Group};
use mainstay_engine::runtime::timer;
use mainstay_engine::runtime::timing::{self, Stage};
use mainstay_machinery::feature;
use mainstay_machinery::request::negotiation::Offer;
use mainstay_machinery::request::path::{RequestInfo, has_valid_escapes};
use mainstay_machinery::status::{ApiError, Origin};
use mainstay_net::body::{CollectError, receive};
use mainstay_net::listener::BoxedHandler;
use mainstay_net::request::latency::{self, Api};
use mainstay_net::request::{self, Held, RequestState};
use mainstay_net::serving::State;
use mainstay_net::usage::{self, Cost, UNAUTHENTICATED};
use mainstay_net::{BoxError, BoxedBody, ConnectionInfo, GoAway, in_a_box};
use mainstay_request::allocation::measure;

use super::usage::charge;
use super::{deadline, memory, shutdown, trace};
use crate::limits::{BODY_BYTES, DRAINED_BYTES, UNRESERVED_HEAD_BYTES, WRITES_IN_FLIGHT};
use crate::metrics::{Labels, Running};
use crate::options::cors::CorsRequest;
use crate::response::{AUDIT_ID, HttpResponse, websocket};
use crate::server::{Kube, startup};
use crate::{aggregation, authn, authz, handlers, metrics, proxy, response};

pub(crate) use crate::request_context::RequestContext;

/// The result of the handler chain.
enum Reply {
    Now(HttpResponse),
    /// A pending write. Many wait for the disk at once, so the large future that prepared it is
    /// dropped first.
    Later(LocalBoxFuture<'static, Result<HttpResponse, ApiError>>),
}

/// The priority level of a connection's latest watch, which nearly always is that of its next one.
#[derive(Default)]
struct WatchLevel(Cell<Option<Group>>);

/// Whether a request has waited for its scheduling class before its authentication.
#[derive(Clone, Copy)]
enum Start {
    Begun,
    /// `parsed_bytes` is what its parsed path and query take.
    Pending {
        parsed_bytes: usize,
    },
}

impl Kube {
    /// The handler for a listener. The requests' code is compiled here, and not in the caller's crate.
    pub fn handler(self: Rc<Self>) -> BoxedHandler {
        Rc::new(move |request, connection| in_a_box(|| serve(self.clone(), request, connection)))
    }
}

/// Serves one request.
pub(crate) async fn serve<B>(
    kube: Rc<Kube>,
    request: Request<B>,
    connection: Rc<ConnectionInfo>,
) -> HttpResponse
where
    B: Body<Data = Bytes> + 'static,
    B::Error: Into<BoxError>,
{
    let (mut head, body) = request.into_parts();
    if memory::url_bytes(&head) > UNRESERVED_HEAD_BYTES
        && Box::pin(memory::wait_to_begin(
            Class::Ordinary,
            Group::LONG_URLS,
            Held::HeadAndHandler,
            &head,
            0,
        ))
        .await
        .is_err()
    {
        return crate::fairness::rejection(1);
    }
    if !has_valid_escapes(head.uri.path()) {
        let text = "400 Bad Request: invalid URL escape";
        return response::text(http::StatusCode::BAD_REQUEST, text);
    }
    kube.authentication.remove_proxy_headers(&mut head);
    let (call, parsed_bytes) =
        measure(|| Rc::new(RequestContext::read(head, &connection, kube.reader.catalog.gates)));
    let parsed_bytes = parsed_bytes.saturating_sub(size_of::<RequestContext>());
    let audit_id = call.audit_id(&kube.reader.random);
    let begun_us = timer::monotonic_us();
    let is_long = proxy::is_connection(&call.info) || call.info.verb == "watch";
    if !is_long && !crate::fairness::is_long_running(&call.info) {
        latency::begin(Api::Kubernetes, Some(audit_id.clone()), begun_us);
    }
    let running = (!is_long).then(|| Running::short(is_write(&call.info)));
    let Some(work) = shutdown::begin(&kube, &call) else {
        return shutdown::rejection(&kube, &call);
    };
    if kube.member.state() != State::Serving
        && let Some(response) = Box::pin(super::serving::intercept(&kube, &call)).await
    {
        return response;
    }
    let serving = kube.options.serving();
    let (attributes, cors_headers) =
        serving.cors().response_headers(&call.head.method, &call.head.headers);
    let awaited_roles = startup::awaits_roles(&kube);
    let result = match attributes {
        CorsRequest::Preflight => Ok(response::nothing()),
        CorsRequest::Actual => {
            respond_within_deadline(&kube, &call, parsed_bytes, &audit_id, &connection, body).await
        }
    };
    let mut response = match result {
        Ok(response) => response,
        Err(mut error) => {
            if awaited_roles && error.is_from(Origin::Authorizer) {
                error = startup::roles_not_read();
            }
            Box::pin(response::large::error(error, call.error_representation())).await
        }
    };
    drop(running);
    let labels = Labels::of(&call, &kube.reader.catalog);
    let took_us = timer::monotonic_us().saturating_sub(begun_us);
    metrics::record_response(&labels, response.status().as_u16(), took_us);
    response.headers_mut().insert(AUDIT_ID, audit_id.clone());
    response::add_warnings(response.headers_mut(), &call.warnings.take());
    call.flow_control().add_headers(response.headers_mut());
    if kube.allows_test_interruption.get() {
        request::with_current(|request| request.report_to_test(response.headers_mut()));
    }
    if !cors_headers.is_empty() {
        response.headers_mut().extend(cors_headers);
    }
    if serving.should_send_goaway(&kube.reader.random) {
        response.extensions_mut().insert(GoAway);
    }
    let response = match kube.options.audit.as_ref() {
        None => response,
        auditor => {
            Box::pin(call.audit().finish(auditor, &call, &audit_id, &connection, response)).await
        }
    };
    let span = kube
        .deployment
        .tracer
        .as_ref()
        .and_then(|_| request::with_current(|own| own.span().cloned())?);
    let response = match span {
        None => response,
        Some(span) => trace::finish(span, response),
    };
    match work {
        None => response,
        Some(work) => response.map(|body| body.with_guard(work)),
    }
}

/// Runs the chain under the request's deadline. Long-running requests have none.
async fn respond_within_deadline<B>(
    kube: &Rc<Kube>,
    call: &Rc<RequestContext>,
    parsed_bytes: usize,
    audit_id: &HeaderValue,
    connection: &ConnectionInfo,
    body: B,
) -> Result<HttpResponse, ApiError>
where
    B: Body<Data = Bytes> + 'static,
    B::Error: Into<BoxError>,
{
    let longest = kube.options.serving().longest_request;
    let limit = deadline::of(call, longest)?;
    let mut start = Start::Pending { parsed_bytes };
    // Before the large future below is allocated, because very many watches may wait.
    if call.info.verb == "watch"
        && let Some(group) = connection.remembered(WatchLevel::default).0.get()
        && !crate::fairness::is_needed_to_start_pods(&call.info, &call.query)
    {
        memory::wait_to_begin(Class::Bulk, group, Held::Head, &call.head, parsed_bytes).await?;
        start = Start::Begun;
    }
    // Boxed, so that the next request can reuse the memory while this one waits.
    let replying = in_a_box(|| {
        reply_to(kube, call, start, audit_id, connection, body, limit.unwrap_or(longest))
    });
    let responding = pin!(async {
        let written = match replying.await? {
            Reply::Now(response) => return Ok(response),
            Reply::Later(written) => written,
        };
        written.await
    });
    let response = match limit {
        None => responding.await,
        // A write that continues after the deadline keeps its seats.
        Some(limit) => timer::wait_timeout(limit, responding).await.ok_or_else(deadline_passed)?,
    };
    // A list holds its seats while its body is sent. Its reader may pause, but must not keep them for ever.
    let seats = call.flow_control().take();
    response.map(|response| match (seats, limit) {
        (Some(seats), Some(limit)) if response.body().whole_bytes().is_none() => {
            response.map(|body| body.with_guard(deadline::hold_at_most(limit, seats)))
        }
        (Some(seats), _) => response.map(|body| body.with_guard(seats)),
        (None, _) => response,
    })
}

/// Runs authentication, audit, impersonation, flow control and authorization, then the handler.
async fn reply_to<B>(
    kube: &Rc<Kube>,
    call: &Rc<RequestContext>,
    start: Start,
    audit_id: &HeaderValue,
    connection: &ConnectionInfo,
    body: B,
    limit: Duration,
) -> Result<Reply, ApiError>
where
    B: Body<Data = Bytes> + 'static,
    B::Error: Into<BoxError>,
{
    let begun_us = timer::monotonic_us();
    request::with_current(|request| {
        request.set_deadline_ms((begun_us / 1000).saturating_add(limit.as_millis() as u64));
        request.share_read_index();
        crate::interruption::set_features(request);
        if kube.allows_test_interruption.get() {
            request.interrupt_for_test(&call.head.headers);
        }
    });
    // Authentication depends on the rules too. The error comes later, so that it is audited.
    let caught_up = match !kube.has_recent_rules(begun_us / 1000) && may_change_cluster(&call.info)
    {
        true => Box::pin(kube.wait_for_recent_rules(begun_us / 1000)).await,
        false => Ok(()),
    };
    let authorization = &kube.authorization;
    let (headers, path) = (&call.head.headers, call.info.path.as_str());
    let user = kube
        .authentication
        .authenticate(
            kube.client(),
            connection,
            authn::Credentials::of(&call.head),
            path,
            &call.warnings,
        )
        .await;
    let mut user = user.inspect_err(|_| charge(call, UNAUTHENTICATED))?;
    if let Some(tracer) = &kube.deployment.tracer {
        trace::begin(tracer, call, audit_id, connection, &user, begun_us);
    }
    let auditor = kube.options.audit.as_ref();
    if let Err(rejection) = call.audit().begin(auditor, call, audit_id, &user, connection).await {
        charge(call, &user.name);
        return Ok(Reply::Now(rejection));
    }
    let attributes = authz::Attributes::of(&call.info, &call.query);
    if let Some(impersonated) =
        authn::impersonated(headers).inspect_err(|_| charge(call, &user.name))?
    {
        let becoming = authorization.impersonate(&user, &impersonated, &attributes);
        let (other, constraint) =
            Box::pin(becoming).await.inspect_err(|_| charge(call, &user.name))?;
        call.audit().impersonated(&other, constraint);
        user = Rc::new(other);
    }
    charge(call, &user.name);
    caught_up?;
    memory::admit(&call.info, &user)?;
    let (schema, class) = kube.fairness.classify(&call.info, &call.query, &user);
    let mut group = Group::of_level(&*schema.level);
    if call.info.verb == "watch" && class == Class::Bulk {
        group = group.watch_starts();
        connection.remembered(WatchLevel::default).0.set(Some(group));
    }
    match start {
        Start::Begun => request::set_class(class, group),
        Start::Pending { parsed_bytes } => {
            memory::wait_to_begin(class, group, Held::HeadAndHandler, &call.head, parsed_bytes)
                .await?;
        }
    }
    let admitted = {
        let admitting = pin!(kube.fairness.admit(schema, &kube.reader, call, &user, limit));
        timing::waiting(Stage::FlowControl, admitting).await
    };
    if let Err(rejection) = admitted {
        return Ok(Reply::Now(rejection));
    }
    let decision = authorization.decide_on(Some(connection), &user, &attributes).await;
    call.audit().decided(&decision);
    authz::judge(&user, &attributes, &decision)?;
    if proxy::is_connection(&call.info) {
        if proxy::needs_create(&call.info)
            && call.gates().has(feature!(AuthorizePodWebsocketUpgradeCreatePermission))
        {
            let create = authz::Attributes { verb: "create", ..attributes };
            authorization.authorize(&user, &create).await?;
        }
        let body = BoxedBody::new(body.map_err(Into::into));
        return Box::pin(proxy::serve(kube, call, connection, &user, body)).await.map(Reply::Now);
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
        if is_watch && mainstay_net::websocket::is_requested(headers) {
            let (encoding, mut events) =
                (call.representation(Offer::Watch)?.encoding, response.into_body());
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

/// Whether the request can change a resource. The bodies of other requests are not read.
fn is_write(info: &RequestInfo) -> bool {
    let verbs = ["create", "update", "patch", "delete", "deletecollection"];
    info.is_resource && verbs.contains(&info.verb)
}

/// Reviews store nothing, and kubelets need them also while there is no quorum.
fn may_change_cluster(info: &RequestInfo) -> bool {
    let is_review = matches!(&*info.group, "authentication.k8s.io" | "authorization.k8s.io");
    (is_write(info) && !is_review) || proxy::is_connection(info)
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

fn deadline_passed() -> ApiError {
    request::with_current(RequestState::abandon);
    ApiError::timeout("request did not complete within the allotted timeout", 0)
}

#[cfg(test)]
mod tests {
    use http::Method;
    use mainstay_machinery::request::path;

    use super::*;

    #[test]
    fn only_writes_have_their_body_read() {
        for (method, path, expected) in [
            (Method::GET, "/version", false),
            (Method::POST, "/healthz", false),
            (Method::PUT, "/apis/apps/v1", false),
            (Method::GET, "/api/v1/namespaces/a/pods", false),
            (Method::GET, "/api/v1/namespaces/a/pods/b", false),
            (Method::POST, "/api/v1/namespaces/a/pods", true),
            (Method::PUT, "/api/v1/namespaces/a/pods/b", true),
            (Method::PATCH, "/api/v1/namespaces/a/pods/b/status", true),
            (Method::DELETE, "/api/v1/namespaces/a/pods/b", true),
            (Method::DELETE, "/api/v1/namespaces/a/pods", true),
        ] {
            let info = path::parse(&method, path, false, None);
            assert_eq!(is_write(&info), expected, "{method} {path}");
        }
    }
}
