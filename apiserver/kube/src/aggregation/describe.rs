//! Fetches an aggregated server's discovery and OpenAPI documents, once a minute.

use std::time::Duration;

use http::header::{ACCEPT, HeaderValue};
use mainstay_engine::runtime::blocking;
use mainstay_json::Value;
use mainstay_net::client::Bounds;

use super::{Described, Remote, availability, swagger};
use crate::discovery::{AGGREGATED_CONTENT_TYPE, Document};
use crate::remotes::request::route;
use crate::server::Kube;

const JSON: &str = "application/json";

const TIMEOUT: Duration = Duration::from_secs(5);

/// The maximum document size; kube-apiserver's largest are 3 MB.
const DOCUMENT_BYTES: usize = 16 << 20;

/// Fetches the server's resources and, if it has one, its OpenAPI document.
pub(super) async fn fetch_description(kube: &Kube, remote: &Remote) -> Result<Described, String> {
    let path = format!("apis/{}/{}", remote.group, remote.version);
    let resources = match from_aggregated(kube, remote).await {
        Some(resources) => resources,
        None => {
            let list = get(kube, remote, &format!("/{path}"), JSON).await?;
            // Go writes an empty list as null.
            list["resources"].as_array().cloned().unwrap_or_default()
        }
    };
    let open_api = match open_api(kube, remote, &path).await {
        Ok(document) => Some(document),
        Err(_) => from_swagger(kube, remote, &path).await,
    };
    Ok(Described { resources, open_api })
}

/// The version's resources in the server's aggregated discovery, if it has that.
async fn from_aggregated(kube: &Kube, remote: &Remote) -> Option<Vec<Value>> {
    let list = get(kube, remote, "/apis", AGGREGATED_CONTENT_TYPE).await.ok()?;
    let mut groups = list["items"].as_array()?.iter();
    let group = groups.find(|group| group["metadata"]["name"] == remote.group.as_str())?;
    let mut versions = group["versions"].as_array()?.iter();
    let version = versions.find(|version| version["version"] == remote.version.as_str())?;
    Some(version["resources"].as_array().cloned().unwrap_or_default())
}

async fn open_api(kube: &Kube, remote: &Remote, path: &str) -> Result<(String, Value), String> {
    let index = get(kube, remote, "/openapi/v3", JSON).await?;
    let url = index["paths"][path]["serverRelativeURL"].as_str();
    let url = url.ok_or_else(|| format!("no document for {path}"))?;
    // The hash changes exactly when the document does.
    let hash = url.split_once("hash=").map_or("", |(_, hash)| hash).to_owned();
    let known = remote.described.as_ref().and_then(|described| described.open_api.as_ref());
    if let Some(known) = known.filter(|(known, _)| !hash.is_empty() && *known == hash) {
        return Ok(known.clone());
    }
    Ok((hash, get(kube, remote, url, JSON).await?))
}

/// The version's part of the server's OpenAPI v2 document, and its hash.
async fn from_swagger(kube: &Kube, remote: &Remote, path: &str) -> Option<(String, Value)> {
    let (old, prefix) = (get(kube, remote, "/openapi/v2", JSON).await.ok()?, format!("/{path}/"));
    blocking(move || {
        let document = swagger::to_v3(&old, &prefix)?;
        Some((Document::json(&document).hash().to_owned(), document))
    })
    .await
}

async fn get(
    kube: &Kube,
    remote: &Remote,
    path: &str,
    accept: &'static str,
) -> Result<Value, String> {
    let reader = &*kube.reader;
    let (address, route) = route(reader, remote).await?;
    let mut request = availability::request(&format!("https://{address}{path}"))?;
    request.headers_mut().insert(ACCEPT, HeaderValue::from_static(accept));
    let bounds = Bounds { timeout: TIMEOUT, answer_bytes: DOCUMENT_BYTES, redirects: 0 };
    let response = reader.http.cluster.fetch(request, &route, bounds).await;
    let response = response.map_err(|error| error.to_string())?;
    match response.status().as_u16() {
        200 => serde_json::from_slice(response.body()).map_err(|error| format!("{path}: {error}")),
        code => Err(format!("{path}: status {code}")),
    }
}
