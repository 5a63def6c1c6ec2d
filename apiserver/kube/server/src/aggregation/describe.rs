//! Fetches an aggregated server's discovery and OpenAPI documents, once a minute.

use std::collections::HashMap;
use std::pin::pin;
use std::time::Duration;

use crate::limits::AGGREGATED_OPENAPI_SHARE;
use http::header::{ACCEPT, HeaderValue};
use mainstay_discovery::{AGGREGATED_CONTENT_TYPE, Document};
use mainstay_json::Value;
use mainstay_kube_base::interruption::limited;
use mainstay_kube_base::remotes::request::route;
use mainstay_net::client::Bounds;
use mainstay_request::allocation;
use mainstay_runtime::cache::Holding;
use mainstay_runtime::thread;

use super::{Described, Remote, availability, swagger};
use crate::server::Kube;

const JSON: &str = "application/json";

const TIMEOUT: Duration = Duration::from_secs(5);

/// The maximum document size; kube-apiserver's largest are 3 MB.
const DOCUMENT_BYTES: usize = 16 << 20;

/// An OpenAPI v3 document with its hash, and the memory of both.
type Measured = ((String, Value), usize);

/// The memory of the OpenAPI documents of all aggregated servers.
pub(super) struct DocumentMemory {
    /// By the name of the APIService.
    bytes: HashMap<String, usize>,
    holding: Holding,
    limit_bytes: u64,
}

impl DocumentMemory {
    pub(super) fn new(budget_bytes: Option<u64>) -> DocumentMemory {
        let limit_bytes = budget_bytes.unwrap_or(u64::MAX) / AGGREGATED_OPENAPI_SHARE;
        DocumentMemory {
            limit_bytes,
            bytes: HashMap::new(),
            holding: Holding::new("aggregated_openapi", 0),
        }
    }

    pub(super) fn retain(&mut self, remotes: &[Remote]) {
        self.bytes.retain(|name, _| remotes.iter().any(|remote| remote.name == *name));
        self.holding.set(self.bytes.values().sum());
    }

    /// Returns the document if it has room in place of the previous one.
    fn replace(&mut self, name: &str, document: Option<Measured>) -> Option<(String, Value)> {
        self.bytes.remove(name);
        let of_others = self.bytes.values().sum();
        self.holding.set(of_others);
        let (document, bytes) = document?;
        if (of_others + bytes) as u64 > self.limit_bytes {
            tracing::warn!(%name, bytes, "not publishing an APIService's OpenAPI document, which has no room in the memory budget (--max-memory-bytes)");
            return None;
        }
        self.bytes.insert(name.to_owned(), bytes);
        self.holding.set(of_others + bytes);
        Some(document)
    }
}

/// Fetches the server's resources and, if it has one, its OpenAPI document.
pub(super) async fn fetch_description(
    kube: &Kube,
    remote: &Remote,
    memory: &mut DocumentMemory,
) -> Result<Described, String> {
    let path = format!("apis/{}/{}", remote.group, remote.version);
    let resources = match from_aggregated(kube, remote).await {
        Some(resources) => resources,
        None => {
            let list = get(kube, remote, &format!("/{path}"), JSON).await?;
            // Go writes an empty list as null.
            list["resources"].as_array().cloned().unwrap_or_default()
        }
    };
    let open_api = match open_api(kube, remote, &path, memory).await {
        Ok(document) => Some(document),
        Err(_) => from_swagger(kube, remote, &path).await,
    };
    Ok(Described { resources, open_api: memory.replace(&remote.name, open_api) })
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

async fn open_api(
    kube: &Kube,
    remote: &Remote,
    path: &str,
    memory: &DocumentMemory,
) -> Result<Measured, String> {
    let index = get(kube, remote, "/openapi/v3", JSON).await?;
    let url = index["paths"][path]["serverRelativeURL"].as_str();
    let url = url.ok_or_else(|| format!("no document for {path}"))?;
    // The hash changes exactly when the document does.
    let hash = url.split_once("hash=").map_or("", |(_, hash)| hash).to_owned();
    let known = remote.described.as_ref().and_then(|described| described.open_api.as_ref());
    if let Some(known) = known.filter(|(known, _)| !hash.is_empty() && *known == hash) {
        return Ok((known.clone(), memory.bytes.get(&remote.name).copied().unwrap_or(0)));
    }
    get_converted(kube, remote, url, JSON, move |document| (hash.clone(), document)).await
}

/// The version's part of the server's OpenAPI v2 document, and its hash.
async fn from_swagger(kube: &Kube, remote: &Remote, path: &str) -> Option<Measured> {
    let prefix = format!("/{path}/");
    let convert = move |old| {
        let document = swagger::to_v3(&old, &prefix)?;
        Some((Document::json(&document).hash().to_owned(), document))
    };
    let (document, bytes) = get_converted(kube, remote, "/openapi/v2", JSON, convert).await.ok()?;
    Some((document?, bytes))
}

async fn get(
    kube: &Kube,
    remote: &Remote,
    path: &str,
    accept: &'static str,
) -> Result<Value, String> {
    Ok(get_converted(kube, remote, path, accept, |document| document).await?.0)
}

/// Returns what `convert` makes of a document, and the memory that this takes.
async fn get_converted<T: Send + 'static>(
    kube: &Kube,
    remote: &Remote,
    path: &str,
    accept: &'static str,
    convert: impl Fn(Value) -> T + Send + 'static,
) -> Result<(T, usize), String> {
    let reader = &*kube.reader;
    let (address, route) = route(reader, remote).await?;
    let mut request = availability::request(&format!("https://{address}{path}"))?;
    request.headers_mut().insert(ACCEPT, HeaderValue::from_static(accept));
    let bounds = Bounds { timeout: TIMEOUT, answer_bytes: DOCUMENT_BYTES, redirects: 0 };
    let response = reader.http.cluster.fetch(request, &route, bounds).await;
    let response = response.map_err(|error| error.to_string())?;
    if response.status() != 200 {
        return Err(format!("{path}: status {}", response.status().as_u16()));
    }
    let parse =
        move || allocation::measure(|| serde_json::from_slice(response.body()).map(&convert));
    let (parsed, bytes) =
        limited(pin!(thread::compute(parse))).await.map_err(|error| format!("{path}: {error}"))?;
    Ok((parsed.map_err(|error| format!("{path}: {error}"))?, bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn documents_share_a_limit_until_they_are_replaced_or_removed() {
        let mut memory = DocumentMemory::new(Some(100 * AGGREGATED_OPENAPI_SHARE));
        let of_size = |bytes| Some(((String::new(), Value::Null), bytes));
        let sizes = [("a", 60), ("b", 60), ("a", 90), ("a", 40), ("b", 60)];
        assert_eq!(
            sizes.map(|(name, bytes)| memory.replace(name, of_size(bytes)).is_some()),
            [true, false, true, true, true]
        );
        memory.retain(&[]);
        assert!(memory.replace("c", of_size(100)).is_some());
    }
}
