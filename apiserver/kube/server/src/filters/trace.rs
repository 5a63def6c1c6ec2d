//! The span of a request, for `--tracing-config-file`.

use std::sync::Arc;

use http::{HeaderValue, Method};
use mainstay_access::authn::User;
use mainstay_machinery::request::path::RequestInfo;
use mainstay_net::ConnectionInfo;
use mainstay_net::trace::{Span, Tracer};

use crate::request_context::RequestContext;
use crate::response::HttpResponse;

/// As in kube-apiserver, only these groups decide whether their requests are sampled.
const TRUSTED_GROUPS: [&str; 2] = ["system:masters", "system:monitoring"];

/// Begins the span of an authenticated request that arrived at `begun_us`, as the current one.
pub(super) fn begin(
    tracer: &Arc<Tracer>,
    call: &RequestContext,
    audit_id: &HeaderValue,
    connection: &ConnectionInfo,
    user: &User,
    begun_us: u64,
) {
    let is_trusted = user.groups.iter().any(|group| TRUSTED_GROUPS.contains(&group.as_str()));
    let head = &call.head;
    let span = Span::server(tracer, &head.headers, is_trusted, begun_us, || {
        name(&head.method, &call.info)
    });
    if span.is_sampled() {
        span.set("http.request.method", head.method.as_str());
        span.set("url.path", head.uri.path());
        span.set("user_agent.original", &call.agent());
        span.set("audit-id", &String::from_utf8_lossy(audit_id.as_bytes()));
        if let Some(peer) = connection.peer_address {
            span.set("network.peer.address", &peer.ip().to_string());
        }
    }
    span.enter();
}

/// The span ends with the response's body.
pub(super) fn finish(span: Span, response: HttpResponse) -> HttpResponse {
    if !span.is_sampled() {
        return response;
    }
    span.set_http_status(response.status());
    response.map(|body| body.with_guard(span))
}

/// The method and the route, without the names of the namespace and the object.
fn name(method: &Method, info: &RequestInfo) -> String {
    if !info.is_resource {
        return method.to_string();
    }
    let placeholder = |name: &str, text| if name.is_empty() { "" } else { text };
    let parts: [&str; 7] = [
        if info.group.is_empty() { "api" } else { "apis" },
        &info.group,
        &info.version,
        placeholder(&info.namespace, "namespaces/{:namespace}"),
        &info.resource,
        placeholder(&info.name, "{:name}"),
        &info.subresource,
    ];
    let parts: Vec<&str> = parts.into_iter().filter(|part| !part.is_empty()).collect();
    format!("{method} /{}", parts.join("/"))
}
