//! Requests proxied to a node, pod or service: `exec`, `attach`, `portforward`, `log` and `proxy`.
//!
//! [`serve`] is the entry point. `locate` and `kubelets` resolve the backend, `forward` relays the
//! request, and `rewrite` adjusts links in the response. `log` and `streams` implement the
//! kubelet's pod subresources, and `translate` serves WebSocket clients from a `spdy` kubelet.

mod forward;
mod headers;
pub mod html;
mod locate;
mod log;
mod rewrite;
mod spdy;
mod streams;
mod translate;

use std::rc::Rc;

use http::StatusCode;
use mainstay_access::authn::User;
use mainstay_kube_base::catalog::Target;
use mainstay_machinery::request::path::{RequestInfo, percent_encode};
use mainstay_machinery::status::ApiError;
use mainstay_net::{BoxedBody, ConnectionInfo};

use crate::request_context::RequestContext;
use crate::response::HttpResponse;
use crate::server::Kube;

pub(crate) use forward::{RESPONSE_TIMEOUT, Upstream, forward};
pub use mainstay_kube_base::kubelets::KubeletOptions;

/// A request to be proxied.
pub struct ProxyRequest<'a> {
    pub kube: &'a Rc<Kube>,
    pub call: &'a RequestContext,
    pub connection: &'a ConnectionInfo,
    pub target: Target,
}

/// Whether the request is proxied. Such requests have no deadline, and their bodies stream.
pub(crate) fn is_connection(info: &RequestInfo) -> bool {
    let of_pod = ["attach", "exec", "log", "portforward", "proxy"];
    info.is_resource
        && info.group.is_empty()
        && !info.legacy_watch
        && match info.resource.as_str() {
            "pods" => of_pod.contains(&info.subresource.as_str()),
            "nodes" | "services" => info.subresource == "proxy",
            _ => false,
        }
}

/// Pod streams require the `create` verb whatever the method, because a WebSocket starts with GET.
pub(crate) fn needs_create(info: &RequestInfo) -> bool {
    is_connection(info)
        && ["attach", "exec", "portforward"].contains(&info.subresource.as_str())
        && info.verb != "create"
}

/// Proxies a request to its backend.
pub async fn serve(
    kube: &Rc<Kube>,
    call: &RequestContext,
    connection: &ConnectionInfo,
    user: &User,
    body: BoxedBody,
) -> Result<HttpResponse, ApiError> {
    let info = &call.info;
    let entry = kube.reader.catalog.find("", &info.version, &info.resource);
    let entry = entry.ok_or_else(ApiError::no_such_path)?;
    if entry.resource.namespaced == info.namespace.is_empty() || info.name.is_empty() {
        return Err(ApiError::no_such_path());
    }
    let is_proxy = info.subresource == "proxy";
    if (info.surplus && !is_proxy) || !info.path.starts_with("/api/") {
        return Err(ApiError::no_such_path());
    }
    let methods: &[&str] = match info.subresource.as_str() {
        "proxy" => &["GET", "POST", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS"],
        "log" => &["GET"],
        _ => &["GET", "POST"],
    };
    if !methods.contains(&call.head.method.as_str()) {
        return Err(ApiError::method_not_allowed());
    }
    if info.subresource != "log" && call.query.get("dryRun").is_some_and(|value| !value.is_empty())
    {
        return Err(ApiError::bad_request("dryRun is not supported"));
    }
    let target = Target {
        entry,
        namespace: info.namespace.clone(),
        name: info.name.clone(),
        subresource: info.subresource.clone(),
    };
    if info.subresource != "log" {
        let path = if is_proxy { split_path(&info.path).1 } else { "" };
        let admitting =
            kube.admission.admit_connection(&target, user, &call.warnings, &call.query, path);
        mainstay_kube_base::interruption::limited(std::pin::pin!(admitting)).await??;
    }
    let request = ProxyRequest { kube, call, connection, target };
    match info.subresource.as_str() {
        "proxy" => proxy(&request, body).await,
        "log" => log::serve(&request).await,
        _ => streams::serve(&request, body).await,
    }
}

async fn proxy(request: &ProxyRequest<'_>, body: BoxedBody) -> Result<HttpResponse, ApiError> {
    let backend = match request.target.entry.resource.plural.as_str() {
        "nodes" => locate::node(request).await?,
        "pods" => locate::pod(request).await?,
        _ => locate::service(request).await?,
    };
    let (prefix, path) = split_path(&request.call.info.path);
    let upstream = Upstream {
        scheme: backend.scheme,
        authority: backend.authority,
        route: backend.route,
        path: percent_encode(path),
        query: request.call.head.uri.query().map(str::to_owned),
        prefix: Some(percent_encode(prefix)),
        ..Upstream::default()
    };
    forward(request.kube, request.call, request.connection, upstream, body).await
}

/// Splits a path after `.../NAME/proxy`.
fn split_path(path: &str) -> (&str, &str) {
    const WORD: &str = "/proxy";
    // Skip the version, resource and name, because a namespace or pod may itself be called `proxy`.
    let skipped = if path.starts_with("/api/v1/namespaces/") { 6 } else { 4 };
    let mut slashes = path.match_indices('/').map(|(index, _)| index).skip(skipped);
    let start = slashes.next().unwrap_or(path.len());
    path.split_at((start + WORD.len()).min(path.len()))
}

/// A 503 error.
fn unavailable(message: impl Into<String>) -> ApiError {
    ApiError::new(StatusCode::SERVICE_UNAVAILABLE, "ServiceUnavailable", message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_is_split_behind_the_word() {
        for (path, prefix, rest) in [
            ("/api/v1/nodes/n/proxy", "/api/v1/nodes/n/proxy", ""),
            ("/api/v1/nodes/n/proxy/", "/api/v1/nodes/n/proxy", "/"),
            ("/api/v1/nodes/proxy/proxy/proxy/a", "/api/v1/nodes/proxy/proxy", "/proxy/a"),
            (
                "/api/v1/namespaces/proxy/pods/https:a:1/proxy/b%20c/",
                "/api/v1/namespaces/proxy/pods/https:a:1/proxy",
                "/b%20c/",
            ),
        ] {
            assert_eq!(split_path(path), (prefix, rest), "{path}");
        }
    }
}
