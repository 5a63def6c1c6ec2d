//! Finds, reads and writes objects of any kind.

use std::cell::RefCell;
use std::collections::HashMap;
use std::path::Path;

use http::Method;
use mainstay_gate::kubeconfig;
use mainstay_json::Value;
use mainstay_machinery::codec::yaml;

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
    /// The resources of each group version.
    discovery: RefCell<HashMap<String, Value>>,
}

fn root_of(api_version: &str) -> String {
    format!("/{}/{api_version}", if api_version.contains('/') { "apis" } else { "api" })
}

impl Api {
    pub(super) fn new(path: &Path) -> Result<Api, Failure> {
        let invalid =
            |reason: String| Failure::other(format!("--kubeconfig {}: {reason}", path.display()));
        let read = |path: &Path| std::fs::read(path).map_err(|error| error.to_string());
        let document = yaml::parse_untyped(&read(path).map_err(invalid)?)
            .map_err(|error| invalid(error.to_string()))?;
        let endpoint =
            kubeconfig::read(&document, &|name| read(&path.with_file_name("").join(name)))
                .map_err(invalid)?;
        Ok(Api {
            client: KubeClient::new(endpoint).map_err(invalid)?,
            discovery: RefCell::default(),
        })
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

    /// The row of discovery for a kind's resource, or for one of its subresources.
    fn row(
        &self,
        (api_version, kind): (&str, &str),
        subresource: Option<&str>,
    ) -> Result<Option<Value>, Error> {
        let mut known = self.discovery.borrow_mut();
        if !known.contains_key(api_version) {
            known.insert(
                api_version.to_owned(),
                self.get(&root_of(api_version))?.unwrap_or_default(),
            );
        }
        Ok(list(&known[api_version]["resources"])
            .find(|row| row["kind"] == kind && text(&row["name"]).split('/').nth(1) == subresource)
            .cloned())
    }

    pub(super) fn has_status(&self, kind: (&str, &str)) -> Result<bool, Error> {
        Ok(self.row(kind, Some("status"))?.is_some())
    }

    /// The path of an object, or without a name that of its collection.
    pub(super) fn path(
        &self,
        kind: (&str, &str),
        namespace: &str,
        name: &str,
    ) -> Result<String, Error> {
        // An owner reference may name anything.
        let is_plain =
            kind.0.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"./-".contains(&byte));
        let row = if is_plain { self.row(kind, None)? } else { None };
        let row = row.ok_or_else(|| Error::NotServed(format!("{} of {}", kind.1, kind.0)))?;
        let scope = if row["namespaced"] == true {
            format!("/namespaces/{namespace}")
        } else {
            String::new()
        };
        let escape = |byte: u8| {
            if byte.is_ascii_alphanumeric() || b".-".contains(&byte) {
                char::from(byte).to_string()
            } else {
                format!("%{byte:02X}")
            }
        };
        let path = format!(
            "{}{scope}/{}/{}",
            root_of(kind.0),
            text(&row["name"]),
            name.bytes().map(escape).collect::<String>()
        );
        Ok(path.trim_end_matches('/').to_owned())
    }
}
