//! The handler chain that every request passes, in order.
//!
//! The panic guard in `net::http` wraps the chain: a request that panics gets a 500 and affects no
//! other.
//!
//! The start of a watch waits for its scheduling class. Until one of a connection's watches has been authenticated,
//! each is authenticated first. Later ones wait before that, while they take little memory, at the priority level
//! of the one before them.

use std::cell::Cell;
use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::LocalBoxFuture;
use http::{HeaderValue, Request};
use http_body::Body;
use mainstay_access::authn::User;
use mainstay_access::{authn, authz};
use mainstay_kube_base::options::cors::CorsRequest;
use mainstay_machinery::request::path::{RequestInfo, has_valid_escapes};
use mainstay_machinery::status::{ApiError, Origin};
use mainstay_net::listener::BoxedHandler;
use mainstay_net::request::latency::{self, Api};
use mainstay_net::request::{self, Held, RequestState};
use mainstay_net::serving::State;
use mainstay_net::usage::{self, Cost, UNAUTHENTICATED};
use mainstay_net::{BoxError, ConnectionInfo, GoAway, in_a_box};
use mainstay_request::allocation::measure;
use mainstay_runtime::classes::{Class, Group};
use mainstay_runtime::timer;
use mainstay_runtime::timing::{self, Stage};

use super::{deadline, memory, shutdown, trace, version_skew};
use crate::limits::UNRESERVED_HEAD_BYTES;
use crate::metrics::{self, Labels, Running};
use crate::proxy;
use crate::response::{self, AUDIT_ID, HttpResponse};
use crate::server::{Kube, startup};

pub(crate) use crate::request_context::RequestContext;

/// The result of the handler chain.
pub(super) enum Reply {
    Now(HttpResponse),
    /// A pending write. Many wait for the disk at once, so the large future that prepared it is
    /// dropped first.
    Later(LocalBoxFuture<'static, Result<HttpResponse, ApiError>>),
}

/// Why a filter has ended a request.
enum Rejection {
    Error(ApiError),
    /// The filter words the response itself.
    Response(Box<HttpResponse>),
}

impl Rejection {
    fn response(response: HttpResponse) -> Rejection {
        Rejection::Response(Box::new(response))
    }
}

impl From<ApiError> for Rejection {
    fn from(error: ApiError) -> Rejection {
        Rejection::Error(error)
    }
}

/// One request on its way through the filters.
#[derive(Clone, Copy)]
pub(super) struct Chain<'a> {
    pub(super) kube: &'a Rc<Kube>,
    pub(super) call: &'a Rc<RequestContext>,
    audit_id: &'a HeaderValue,
    pub(super) connection: &'a ConnectionInfo,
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
    if kube.shared.member.state() != State::Serving
        && let Some(response) = Box::pin(super::serving::intercept(&kube, &call)).await
    {
        return response;
    }
    let serving = &kube.options.serving;
    let (attributes, cors_headers) =
        serving.cors.response_headers(&call.head.method, &call.head.headers);
    let awaited_roles = startup::awaits_roles(&kube);
    let result = match attributes {
        CorsRequest::Preflight => Ok(response::nothing()),
        CorsRequest::Actual => {
            let chain =
                Chain { kube: &kube, call: &call, audit_id: &audit_id, connection: &connection };
            respond_within_deadline(chain, parsed_bytes, body).await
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
    call.flow_control.add_headers(response.headers_mut());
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
            Box::pin(call.audit.finish(auditor, &call, &audit_id, &connection, response)).await
        }
    };
    let span = kube
        .options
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
    chain: Chain<'_>,
    parsed_bytes: usize,
    body: B,
) -> Result<HttpResponse, ApiError>
where
    B: Body<Data = Bytes> + 'static,
    B::Error: Into<BoxError>,
{
    let Chain { kube, call, connection, .. } = chain;
    let longest = kube.options.serving.longest_request;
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
    let replying = in_a_box(|| chain.reply_to(start, body, limit.unwrap_or(longest)));
    let responding = pin!(async {
        let written = match replying.await {
            Ok(Reply::Later(written)) => written,
            Ok(Reply::Now(response)) => return Ok(response),
            Err(Rejection::Response(response)) => return Ok(*response),
            Err(Rejection::Error(error)) => return Err(error),
        };
        written.await
    });
    let response = match limit {
        None => responding.await,
        // A write that continues after the deadline keeps its seats.
        Some(limit) => timer::wait_timeout(limit, responding).await.ok_or_else(deadline_passed)?,
    };
    // A list holds its seats while its body is sent. Its reader may pause, but must not keep them for ever.
    let seats = call.flow_control.take();
    response.map(|response| match (seats, limit) {
        (Some(seats), Some(limit)) if response.body().whole_bytes().is_none() => {
            response.map(|body| body.with_guard(deadline::hold_at_most(limit, seats)))
        }
        (Some(seats), _) => response.map(|body| body.with_guard(seats)),
        (None, _) => response,
    })
}

impl Chain<'_> {
    /// The filters, in the order of kube-apiserver.
    async fn reply_to<B>(self, start: Start, body: B, limit: Duration) -> Result<Reply, Rejection>
    where
        B: Body<Data = Bytes> + 'static,
        B::Error: Into<BoxError>,
    {
        let begun_us = self.set_deadline(limit);
        // Authentication depends on the rules too. The error comes later, so that it is audited.
        let has_recent_rules = self.wait_for_recent_rules(begun_us).await;
        let attributes = authz::Attributes::of(&self.call.info, &self.call.query);
        let mut user = None;
        let identified = async {
            let user = user.insert(self.authenticate(begun_us).await?);
            self.begin_audit(user).await?;
            self.impersonate(user, &attributes).await
        }
        .await;
        self.charge(user.as_deref());
        identified?;
        has_recent_rules?;
        let user = user.expect("it was authenticated");
        self.wait_for_seats(&user, start, limit).await?;
        self.authorize(&user, &attributes).await?;
        Ok(self.route(user, attributes, body).await?)
    }

    /// Returns the time.
    fn set_deadline(self, limit: Duration) -> u64 {
        let begun_us = timer::monotonic_us();
        request::with_current(|request| {
            request.set_deadline_ms((begun_us / 1000).saturating_add(limit.as_millis() as u64));
            request.share_read_index();
            if self.kube.allows_test_interruption.get() {
                request.interrupt_for_test(&self.call.head.headers);
            }
        });
        begun_us
    }

    async fn wait_for_recent_rules(self, begun_us: u64) -> Result<(), ApiError> {
        if self.kube.has_recent_rules(begun_us / 1000) || !needs_recent_rules(&self.call.info) {
            return Ok(());
        }
        Box::pin(self.kube.wait_for_recent_rules(begun_us / 1000)).await
    }

    async fn authenticate(self, begun_us: u64) -> Result<Rc<User>, ApiError> {
        let Chain { kube, call, audit_id, connection } = self;
        let credentials = authn::Credentials::of(&call.head);
        let user = kube
            .authentication
            .authenticate(kube.client(), connection, credentials, &call.info.path, &call.warnings)
            .await?;
        version_skew::check(call.agent_bytes(), &user, kube.reader.catalog.gates.release());
        if let Some(tracer) = &kube.options.tracer {
            trace::begin(tracer, call, audit_id, connection, &user, begun_us);
        }
        Ok(user)
    }

    async fn begin_audit(self, user: &User) -> Result<(), Rejection> {
        let Chain { kube, call, audit_id, connection } = self;
        let begun = call.audit.begin(kube.options.audit.as_ref(), call, audit_id, user, connection);
        begun.await.map_err(Rejection::response)
    }

    /// Replaces `user` if the request asks for that.
    async fn impersonate(
        self,
        user: &mut Rc<User>,
        attributes: &authz::Attributes<'_>,
    ) -> Result<(), Rejection> {
        let Some(wanted) = authn::impersonated(&self.call.head.headers)? else { return Ok(()) };
        let becoming = self.kube.authorization.impersonate(user, &wanted, attributes);
        let (other, constraint) = Box::pin(becoming).await?;
        self.call.audit.impersonated(&other, constraint);
        *user = Rc::new(other);
        Ok(())
    }

    /// Counts the request, and charges the rest of it to `user`.
    fn charge(self, user: Option<&User>) {
        self.call.charge_to(user.map_or(UNAUTHENTICATED, |user| &user.name));
        usage::add(Cost::Requests, 1);
    }

    /// Waits for the request's scheduling class, and then for its seats in flow control.
    async fn wait_for_seats(
        self,
        user: &Rc<User>,
        start: Start,
        limit: Duration,
    ) -> Result<(), Rejection> {
        let Chain { kube, call, connection, .. } = self;
        memory::admit(&call.info, user)?;
        let (schema, class) = kube.fairness.classify(&call.info, &call.query, user);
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
        let admitting = pin!(kube.fairness.admit(schema, &kube.reader, call, user, limit));
        timing::waiting(Stage::FlowControl, admitting).await.map_err(Rejection::response)
    }

    async fn authorize(
        self,
        user: &Rc<User>,
        attributes: &authz::Attributes<'_>,
    ) -> Result<(), ApiError> {
        let decision =
            self.kube.authorization.decide_on(Some(self.connection), user, attributes).await;
        self.call.audit.decided(&decision);
        authz::judge(user, attributes, &decision)
    }
}

/// Whether the request can change a resource. The bodies of other requests are not read.
pub(super) fn is_write(info: &RequestInfo) -> bool {
    let verbs = ["create", "update", "patch", "delete", "deletecollection"];
    info.is_resource && verbs.contains(&info.verb)
}

/// A review counts as a write: whoever asks acts on the answer.
fn needs_recent_rules(info: &RequestInfo) -> bool {
    is_write(info) || proxy::is_connection(info)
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
