//! Fetches an aggregated server's discovery and OpenAPI documents, once a minute.

use std::time::Duration;

use mainstay_json::Value;
use mainstay_net::client::{Bounds, Route};

use super::{Described, Remote, availability, resolve};
use crate::server::Kube;

const TIMEOUT: Duration = Duration::from_secs(5);

/// The maximum document size; kube-apiserver's largest are 3 MB.
const DOCUMENT_BYTES: usize = 16 << 20;

/// Fetches the server's resources and, if it has one, its OpenAPI document.
pub(super) async fn fetch_description(kube: &Kube, remote: &Remote) -> Result<Described, String> {
    let path = format!("apis/{}/{}", remote.group, remote.version);
    let mut list = get(kube, remote, &format!("/{path}")).await?;
    let resources = match list["resources"].take() {
        Value::Array(resources) => resources,
        _ => return Err(format!("/{path} is no APIResourceList")),
    };
    Ok(Described { resources, open_api: open_api(kube, remote, &path).await.ok() })
}

async fn open_api(kube: &Kube, remote: &Remote, path: &str) -> Result<(String, Value), String> {
    let index = get(kube, remote, "/openapi/v3").await?;
    let url = index["paths"][path]["serverRelativeURL"].as_str();
    let url = url.ok_or_else(|| format!("no document for {path}"))?;
    // The hash changes exactly when the document does.
    let hash = url.split_once("hash=").map_or("", |(_, hash)| hash).to_owned();
    let known = remote.described.as_ref().and_then(|described| described.open_api.as_ref());
    if let Some(known) = known.filter(|(known, _)| !hash.is_empty() && *known == hash) {
        return Ok(known.clone());
    }
    Ok((hash, get(kube, remote, url).await?))
}

async fn get(kube: &Kube, remote: &Remote, path: &str) -> Result<Value, String> {
    let (reader, port) = (&*kube.reader, remote.port);
    let address = resolve::address(reader, &remote.namespace, &remote.service, port).await?;
    let request = availability::request(&format!("https://{address}{path}"))?;
    let route = Route { address: Some(address), tls: remote.tls.clone() };
    let bounds = Bounds { timeout: TIMEOUT, answer_bytes: DOCUMENT_BYTES, redirects: 0 };
    let response = reader.http.cluster.fetch(request, &route, bounds).await;
    let response = response.map_err(|error| error.to_string())?;
    match response.status().as_u16() {
        200 => serde_json::from_slice(response.body()).map_err(|error| format!("{path}: {error}")),
        code => Err(format!("{path}: status {code}")),
    }
}
