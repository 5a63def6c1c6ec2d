//! Finds resources through an API server's discovery documents.

use super::client::{ApiRequest, Client};
use crate::load::grpc::CallError;
use std::time::Duration;

/// A resource of the API.
#[derive(Clone, Debug)]
pub(crate) struct Resource {
    /// `/api/v1` or `/apis/GROUP/VERSION`.
    root: String,
    pub(crate) plural: String,
    pub(crate) kind: String,
    pub(crate) namespaced: bool,
    /// It can be listed and deleted.
    pub(crate) deletable: bool,
}

impl Resource {
    #[cfg(test)]
    pub(crate) fn example(api_version: &str, plural: &str, namespaced: bool) -> Self {
        let kind = plural.to_uppercase();
        let plural = plural.to_owned();
        Self { root: root(api_version), plural, kind, namespaced, deletable: true }
    }

    /// The path of its collection, in `namespace` if it is namespaced.
    pub(crate) fn collection(&self, namespace: &str) -> String {
        if self.namespaced {
            format!("{}/namespaces/{namespace}/{}", self.root, self.plural)
        } else {
            self.everywhere()
        }
    }

    /// The path of its collection in all namespaces.
    pub(crate) fn everywhere(&self) -> String {
        format!("{}/{}", self.root, self.plural)
    }
}

/// The path of an API version.
pub(crate) fn root(api_version: &str) -> String {
    format!("/{}/{api_version}", if api_version.contains('/') { "apis" } else { "api" })
}

/// The resources of one API version, without subresources.
pub(crate) async fn resources(
    client: &Client,
    api_version: &str,
    timeout: Duration,
) -> Result<Vec<Resource>, CallError> {
    let root = root(api_version);
    let document = client.fetch_json(ApiRequest::get(&root), timeout).await?;
    let resource = |entry: &serde_json::Value| {
        let has = |verb| entry["verbs"].as_array().into_iter().flatten().any(|known| known == verb);
        Some(Resource {
            root: root.clone(),
            plural: entry["name"].as_str().filter(|name| !name.contains('/'))?.to_owned(),
            kind: entry["kind"].as_str()?.to_owned(),
            namespaced: entry["namespaced"] == true,
            deletable: has("list") && has("delete"),
        })
    };
    Ok(document["resources"].as_array().into_iter().flatten().filter_map(resource).collect())
}

/// `v1` and the preferred version of every group.
pub(crate) async fn api_versions(
    client: &Client,
    timeout: Duration,
) -> Result<Vec<String>, CallError> {
    let document = client.fetch_json(ApiRequest::get("/apis"), timeout).await?;
    let groups = document["groups"].as_array().into_iter().flatten();
    let versions = groups.filter_map(|group| group["preferredVersion"]["groupVersion"].as_str());
    Ok(std::iter::once("v1").chain(versions).map(str::to_owned).collect())
}
