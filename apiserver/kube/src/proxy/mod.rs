//! Requests that go on to a node, a pod or a service: `kubectl exec`, `attach`, `port-forward`, `logs`,
//! and the `proxy` subresources.
//!
//! [`serve`] is the way in. `locate` finds out where a request goes, `kubelets` how nodes are reached,
//! `forward` takes it there and brings the answer back, `rewrite` changes links that would lead past
//! this server, `log` and `streams` are what the kubelet does for a pod.

mod forward;
mod headers;
pub mod html;
mod kubelets;
mod locate;
mod log;
mod rewrite;
mod streams;

use std::rc::Rc;

pub use forward::{PATIENCE, Upstream, forward};
use http::StatusCode;
pub use kubelets::{KubeletOptions, Kubelets};
use mainstay_machinery::request::path::RequestInfo;
use mainstay_machinery::status::ApiError;
use mainstay_net::{BoxedBody, ConnectionInfo};

use super::admission;
use super::answer::Answer;
use super::authn::User;
use super::chain::Call;
use super::registry::Target;
use super::server::Kube;

/// One request that goes on elsewhere.
pub struct Asked<'a> {
    pub kube: &'a Rc<Kube>,
    pub call: &'a Call,
    pub connection: &'a ConnectionInfo,
    pub target: Target,
}

/// Whether a request goes on elsewhere. Such a one takes as long as it takes, and its body streams.
pub fn is_connection(info: &RequestInfo) -> bool {
    let of_pod = ["attach", "exec", "log", "portforward", "proxy"];
    info.is_resource
        && info.group.is_empty()
        && match info.resource.as_str() {
            "pods" => of_pod.contains(&info.subresource.as_str()),
            "nodes" | "services" => info.subresource == "proxy",
            _ => false,
        }
}

/// Commands in a pod take the right to `create`, whatever the method: browsers and kubectl begin a
/// WebSocket with GET, which is `get`.
pub fn needs_create(info: &RequestInfo) -> bool {
    is_connection(info)
        && ["attach", "exec", "portforward"].contains(&info.subresource.as_str())
        && info.verb != "create"
}

/// Takes a request to where it leads.
pub async fn serve(
    kube: &Rc<Kube>,
    call: &Call,
    connection: &ConnectionInfo,
    user: &User,
    body: BoxedBody,
) -> Result<Answer, ApiError> {
    let info = &call.info;
    let entry = kube.registry.catalog.find("", &info.version, &info.resource);
    let entry = entry.ok_or_else(ApiError::no_such_path)?;
    if entry.resource.namespaced == info.namespace.is_empty() || info.name.is_empty() {
        return Err(ApiError::no_such_path());
    }
    let is_proxy = info.subresource == "proxy";
    if info.surplus && !is_proxy {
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
        let path = if is_proxy { split_path(call.head.uri.path()).1 } else { "" };
        admission::connect(&kube.registry, &target, user, call, path).await?;
    }
    let asked = Asked { kube, call, connection, target };
    match info.subresource.as_str() {
        "proxy" => proxy(&asked, body).await,
        "log" => log::serve(&asked).await,
        _ => streams::serve(&asked, body).await,
    }
}

async fn proxy(asked: &Asked<'_>, body: BoxedBody) -> Result<Answer, ApiError> {
    let place = match asked.target.entry.resource.plural.as_str() {
        "nodes" => locate::node(asked).await?,
        "pods" => locate::pod(asked).await?,
        _ => locate::service(asked).await?,
    };
    let (prefix, path) = split_path(asked.call.head.uri.path());
    let upstream = Upstream {
        scheme: place.scheme,
        authority: place.authority,
        route: place.route,
        path: path.to_owned(),
        query: asked.call.head.uri.query().map(str::to_owned),
        prefix: Some(prefix.to_owned()),
        ..Upstream::default()
    };
    forward(asked.kube, asked.call, asked.connection, upstream, body).await
}

/// Where a path goes on behind `.../NAME/proxy`.
fn split_path(path: &str) -> (&str, &str) {
    const WORD: &str = "/proxy";
    // Behind the version, the resource and its name: a namespace or a pod may have the same name.
    let skipped = if path.starts_with("/api/v1/namespaces/") { 6 } else { 4 };
    let mut slashes = path.match_indices('/').map(|(index, _)| index).skip(skipped);
    let start = slashes.next().unwrap_or(path.len());
    path.split_at((start + WORD.len()).min(path.len()))
}

/// A refusal because what a request needs is not there now.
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
