//! The objects of aggregated API servers, which controllers find through discovery.

use std::cmp::Reverse;
use std::collections::HashSet;
use std::rc::Rc;
use std::sync::Arc;

use crate::limits::{
    AGGREGATED_PAGE_BYTES, AGGREGATED_PAGE_OBJECTS, AGGREGATED_PAGES, AGGREGATED_TIMEOUT,
};
use bytes::Bytes;
use http::header::{ACCEPT, CONTENT_TYPE};
use http::{Method, Request, StatusCode};
use mainstay_access::authn::User;
use mainstay_json::Value;
use mainstay_kube_base::interruption::offload;
use mainstay_kube_base::remotes::{Remote, request};
use mainstay_kube_base::webhook::Network;
use mainstay_kube_base::write_context::Warnings;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;
use mainstay_net::client::Bounds;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};

use super::identity::{self, Identified};

const METADATA_LIST: &str =
    "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json";
const JSON: &str = "application/json";

/// The verbs of a resource whose objects are garbage collected, as in kube-controller-manager.
pub(super) const COLLECTED_VERBS: [&str; 3] = ["list", "watch", "delete"];

/// Who calls an aggregated server, and over which network.
#[derive(Clone, Copy)]
pub(super) struct Caller<'a> {
    pub(super) network: &'a dyn Network,
    pub(super) user: &'a User,
}

impl<'a> From<&'a Identified> for Caller<'a> {
    fn from(client: &'a Identified) -> Caller<'a> {
        Caller { network: &*client.network, user: &client.user }
    }
}

/// One resource of an aggregated server, in one version.
pub(super) struct Resource {
    pub(super) remote: Arc<Remote>,
    pub(super) api_version: String,
    pub(super) plural: String,
    pub(super) kind: String,
    pub(super) is_namespaced: bool,
    verbs: Vec<Value>,
}

/// A server's resources, from either form of discovery.
pub(super) fn resources_of(remote: &Arc<Remote>) -> impl Iterator<Item = Rc<Resource>> {
    remote.described.iter().flat_map(|described| &described.resources).filter_map(|entry| {
        let plural = entry["name"]
            .as_str()
            .or(entry["resource"].as_str())
            .filter(|name| !name.contains('/'))?;
        Some(Rc::new(Resource {
            remote: remote.clone(),
            api_version: format!("{}/{}", remote.group, remote.version),
            plural: plural.to_owned(),
            kind: entry["kind"].as_str().or(entry["responseKind"]["kind"].as_str())?.to_owned(),
            is_namespaced: entry["namespaced"] == true || entry["scope"] == "Namespaced",
            verbs: entry["verbs"].as_array()?.clone(),
        }))
    })
}

/// Each resource that has all these verbs, once.
pub(super) fn resources_with(remotes: &[Arc<Remote>], verbs: &[&str]) -> Vec<Rc<Resource>> {
    let mut all: Vec<_> = remotes.iter().flat_map(resources_of).collect();
    all.sort_by_key(|one| Reverse(one.remote.version_priority));
    let mut seen = HashSet::new();
    all.retain(|one| {
        verbs.iter().all(|verb| one.has(verb))
            && seen.insert((one.remote.group.clone(), one.plural.clone()))
    });
    all
}

impl Resource {
    pub(super) fn has(&self, verb: &str) -> bool {
        self.verbs.iter().any(|own| own == verb)
    }

    /// Either part may be empty.
    pub(super) fn path(&self, namespace: &str, name: &str) -> String {
        identity::path(
            &self.api_version,
            if self.is_namespaced { namespace } else { "" },
            &[&self.plural, name],
        )
    }

    /// Passes each object of a namespace, or of all, to `each`. It may have only its metadata.
    pub(super) async fn list(
        &self,
        caller: Caller<'_>,
        namespace: &str,
        each: &mut dyn FnMut(&Object),
    ) -> Result<(), ApiError> {
        let path = self.path(namespace, "");
        let mut token = String::new();
        for _ in 0..AGGREGATED_PAGES {
            let target = format!("{path}?limit={AGGREGATED_PAGE_OBJECTS}&continue={token}");
            let page = self.call(caller, Method::GET, &target, METADATA_LIST, Bytes::new()).await?;
            let page = page.ok_or_else(|| ApiError::internal(format!("{path} is not served")))?;
            page["items"]
                .as_array()
                .into_iter()
                .flatten()
                .filter_map(Value::as_object)
                .for_each(&mut *each);
            let next = page["metadata"]["continue"].as_str().unwrap_or("");
            token = utf8_percent_encode(next, NON_ALPHANUMERIC).to_string();
            if token.is_empty() {
                return Ok(());
            }
        }
        Err(ApiError::internal(format!("{path} has more than {AGGREGATED_PAGES} pages")))
    }

    pub(super) async fn get(
        &self,
        client: &Identified,
        path: &str,
    ) -> Result<Option<Object>, ApiError> {
        match self.call(client.into(), Method::GET, path, JSON, Bytes::new()).await? {
            None => Ok(None),
            Some(Value::Object(object)) if object.contains_key("metadata") => Ok(Some(object)),
            Some(_) => Err(ApiError::internal(format!("{path} is not an object"))),
        }
    }

    /// Sends a DELETE or a merge patch. Ignores NotFound.
    pub(super) async fn write(
        &self,
        client: &Identified,
        method: Method,
        path: &str,
        body: Value,
    ) -> Result<(), ApiError> {
        let call = self.call(client.into(), method.clone(), path, JSON, body.to_string().into());
        client
            .audited(
                method,
                path,
                body,
                &Warnings::default(),
                Box::pin(async { call.await.map(drop) }),
            )
            .await
    }

    /// `None` for 404. Only the response to a GET is decoded.
    async fn call(
        &self,
        caller: Caller<'_>,
        method: Method,
        target: &str,
        accept: &'static str,
        body: Bytes,
    ) -> Result<Option<Value>, ApiError> {
        let failed = |reason: String| {
            ApiError::internal(format!(
                "{method} {} of {}: {reason}",
                self.plural, self.remote.name
            ))
        };
        if !self.remote.is_available {
            return Err(failed("the APIService is unavailable".to_owned()));
        }
        let (authority, route) =
            request::route(caller.network, &self.remote).await.map_err(failed)?;
        let content_type =
            if method == Method::PATCH { "application/merge-patch+json" } else { JSON };
        let request =
            Request::builder().method(&method).uri(format!("https://{authority}{target}"));
        let request = request.header(ACCEPT, accept).header(CONTENT_TYPE, content_type).body(body);
        let mut request = request.map_err(|error| failed(error.to_string()))?;
        request
            .headers_mut()
            .extend(request::identity(caller.user).map_err(|error| failed(error.to_string()))?);
        let bounds = Bounds {
            timeout: AGGREGATED_TIMEOUT,
            answer_bytes: AGGREGATED_PAGE_BYTES,
            redirects: 0,
        };
        let response = caller
            .network
            .fetch(|all| &all.cluster, request, route, bounds)
            .await
            .map_err(failed)?;
        match response.status() {
            StatusCode::NOT_FOUND => Ok(None),
            StatusCode::CONFLICT => Err(ApiError::new(
                StatusCode::CONFLICT,
                "Conflict",
                format!("{target} has changed"),
            )),
            status if !status.is_success() => Err(failed(status.to_string())),
            _ if method != Method::GET => Ok(Some(Value::Null)),
            _ => {
                let decode = move || serde_json::from_slice(response.body()).map(Some);
                let decoding = std::pin::pin!(offload(decode));
                mainstay_kube_base::interruption::limited(decoding)
                    .await?
                    .map_err(|error| failed(error.to_string()))
            }
        }
    }
}
