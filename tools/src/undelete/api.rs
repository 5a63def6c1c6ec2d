//! Finds, reads and writes objects of any kind.

use std::cell::RefCell;
use std::collections::HashMap;
use std::path::Path;

use http::Method;
use mainstay_credentials::kubeconfig::{self, Kubeconfig};
use mainstay_engine::Revision;
use mainstay_etcd::backup::HISTORY_METRIC;
use mainstay_json::Value;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use super::plan::{list, text};
use crate::failure::Failure;
use crate::kube_client::{KubeClient, message_of};

#[derive(Debug, thiserror::Error)]
pub(super) enum Error {
    #[error("{1}")]
    Refused(u16, String),
    #[error("the server cannot be reached: {0}")]
    Unreachable(#[from] ureq::Error),
    #[error("{0} is not served. Bring its CustomResourceDefinition back first")]
    NotServed(String),
    #[error("{0}")]
    Other(String),
}

pub(super) struct Api {
    client: KubeClient,
    /// The documents of discovery, by path.
    discovery: RefCell<HashMap<String, Value>>,
}

fn root_of(api_version: &str) -> String {
    format!("/{}/{api_version}", if api_version.contains('/') { "apis" } else { "api" })
}

fn client_of(path: &Path) -> Result<KubeClient, String> {
    let mut context = Kubeconfig::read_list(path)?.context(None)?;
    let proxy_url = context.cluster.proxy_url.take();
    let endpoint = context.endpoint(&kubeconfig::read_file)?;
    let Some(url) = proxy_url else { return KubeClient::new(endpoint) };
    let proxy = ureq::Proxy::new(&url).ok().filter(|_| url.starts_with("http"));
    KubeClient::through(
        Some(proxy.ok_or("proxy-url must be an http:// or https:// URL")?),
        endpoint,
    )
}

impl Api {
    pub(super) fn new(path: &Path) -> Result<Api, Failure> {
        let invalid =
            |reason: String| Failure::other(format!("--kubeconfig {}: {reason}", path.display()));
        Ok(Api { client: client_of(path).map_err(invalid)?, discovery: RefCell::default() })
    }

    /// A PATCH is a merge patch.
    pub(super) fn send(&self, method: Method, path: &str, body: &Value) -> Result<Value, Error> {
        let body = (!body.is_null()).then(|| body.to_string());
        let response = self.client.send(method, path, body.as_deref())?;
        match response.status().as_u16() {
            200..300 => Ok(response.into_body()),
            code => Err(Error::Refused(code, message_of(&response))),
        }
    }

    pub(super) fn get(&self, path: &str) -> Result<Option<Value>, Error> {
        match self.send(Method::GET, path, &Value::Null) {
            Err(Error::Refused(404, _)) => Ok(None),
            result => result.map(Some),
        }
    }

    /// The history of the cluster's store, or 0 if none has begun. `None` if the server does not tell.
    pub(super) fn history(&self) -> Result<Option<u64>, Error> {
        let response = self.client.send_for_bytes(Method::GET, "/metrics", None)?;
        if !matches!(response.status().as_u16(), 200 | 403 | 404) {
            return Err(Error::Other(format!(
                "the server responds to /metrics with {}",
                response.status()
            )));
        }
        let page = String::from_utf8_lossy(response.body());
        let id = page.lines().find_map(|line| line.strip_prefix(HISTORY_METRIC)?.split('"').nth(1));
        Ok(id.and_then(|id| u64::from_str_radix(id, 16).ok()))
    }

    /// The present revision of the cluster's store.
    pub(super) fn revision(&self) -> Result<Revision, Error> {
        let listed = self.send(Method::GET, "/api/v1/namespaces?limit=1", &Value::Null)?;
        text(&listed["metadata"]["resourceVersion"])
            .parse()
            .map_err(|_| Error::Other("a list has no resourceVersion".to_owned()))
    }

    fn discover(&self, path: String) -> Result<Value, Error> {
        // An owner reference may name anything.
        if !path.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"./-".contains(&byte)) {
            return Ok(Value::Null);
        }
        let mut known = self.discovery.borrow_mut();
        if !known.contains_key(&path) {
            known.insert(path.clone(), self.get(&path)?.unwrap_or_default());
        }
        Ok(known[&path].clone())
    }

    /// The `apiVersion` in which a kind is served, preferably the given one, and its row of discovery.
    pub(super) fn served(
        &self,
        (api_version, kind): (&str, &str),
    ) -> Result<(String, Value), Error> {
        let group =
            api_version.split_once('/').map(|(group, _)| self.discover(format!("/apis/{group}")));
        let group = group.transpose()?.unwrap_or_default();
        let others = list(&group["versions"]).map(|version| text(&version["groupVersion"]));
        for version in [api_version].into_iter().chain(others) {
            if let Some(row) = self.row((version, kind), None)? {
                return Ok((version.to_owned(), row));
            }
        }
        Err(Error::NotServed(format!("{kind} of {api_version}")))
    }

    /// The row of discovery for a kind's resource, or for one of its subresources.
    fn row(
        &self,
        (api_version, kind): (&str, &str),
        subresource: Option<&str>,
    ) -> Result<Option<Value>, Error> {
        Ok(list(&self.discover(root_of(api_version))?["resources"])
            .find(|row| row["kind"] == kind && text(&row["name"]).split('/').nth(1) == subresource)
            .cloned())
    }

    pub(super) fn has_status(&self, kind: (&str, &str)) -> Result<bool, Error> {
        Ok(self.row((&self.served(kind)?.0, kind.1), Some("status"))?.is_some())
    }

    /// The path of an object in its served version, or without a name that of its collection.
    pub(super) fn path(
        &self,
        kind: (&str, &str),
        namespace: &str,
        name: &str,
    ) -> Result<String, Error> {
        let (api_version, row) = self.served(kind)?;
        let scope = if row["namespaced"] == true {
            format!("/namespaces/{namespace}")
        } else {
            String::new()
        };
        const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'.').remove(b'-');
        let path = format!(
            "{}{scope}/{}/{}",
            root_of(&api_version),
            text(&row["name"]),
            utf8_percent_encode(name, ESCAPED)
        );
        Ok(path.trim_end_matches('/').to_owned())
    }
}
