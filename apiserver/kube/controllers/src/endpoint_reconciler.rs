//! Maintains the endpoints of the `kubernetes` Service. Each API server renews a key under
//! `/registry/masterleases/`, as kube-apiserver's lease reconciler does, and the endpoints list all
//! live servers.

use std::collections::HashMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use bytes::Bytes;
use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::client::Client;
use mainstay_kube_base::lister::Read;
use mainstay_kube_base::storage::{Write, Written, keys};
use mainstay_kube_base::write_context::server_context;
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::{self, into_object};
use mainstay_machinery::request::options::DeleteOptions;
use mainstay_machinery::status::ApiError;
use mainstay_machinery::value;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer;

const FOLDER: &str = "masterleases";
/// The renewal interval and the lease TTL, as in kube-apiserver.
const INTERVAL: Duration = Duration::from_secs(10);
const LEASE_SECONDS: i64 = 15;
/// A server whose key is unchanged for this long has missed two renewals and is considered dead.
const EXPIRY_MS: u64 = 25_000;
/// How long a stopping server may take to remove its address.
pub const DEREGISTER_TIMEOUT: Duration = Duration::from_secs(2);

/// Tracks when the servers' keys last changed.
#[derive(Debug, Default)]
pub struct LeaseObserver {
    /// By address: the key's revision and when it was first observed.
    observed: HashMap<String, (i64, u64)>,
}

impl LeaseObserver {
    /// The sorted addresses of the live servers, given all keys and their revisions.
    fn live(&mut self, found: &[(String, i64)], now_ms: u64) -> Vec<String> {
        self.observed.retain(|address, _| found.iter().any(|(other, _)| other == address));
        let mut live = Vec::new();
        for (address, revision) in found {
            let last = self.observed.entry(address.clone()).or_insert((*revision, now_ms));
            if last.0 != *revision {
                *last = (*revision, now_ms);
            }
            if now_ms.saturating_sub(last.1) < EXPIRY_MS {
                live.push(address.clone());
            }
        }
        live.sort();
        live
    }
}

/// Whether the address is unreachable from other hosts.
fn is_private(address: IpAddr) -> bool {
    address.is_loopback() || address.is_unspecified()
}

/// Renews this server's key and reconciles the endpoints until shutdown.
pub async fn run(client: &dyn Client, address: SocketAddr, shutdown: &Shutdown) {
    if is_private(address.ip()) {
        return;
    }
    let mut observer = LeaseObserver::default();
    while timer::wait_timeout(INTERVAL, shutdown.requested()).await.is_none() {
        if let Err(error) = announce(client, address, &mut observer).await {
            tracing::warn!(%error, "the endpoints of the service kubernetes are not up to date");
        }
    }
    let _in_time =
        timer::wait_timeout(DEREGISTER_TIMEOUT, leave(client, address, &mut observer)).await;
}

/// Renews this server's key and reconciles the endpoints once.
pub async fn announce(
    client: &dyn Client,
    address: SocketAddr,
    observer: &mut LeaseObserver,
) -> Result<(), ApiError> {
    let ip = address.ip();
    if is_private(ip) {
        return Ok(());
    }
    let lease = into_object(json!({
        "kind": "Endpoints", "apiVersion": "v1", "metadata": {},
        "subsets": [{"addresses": [{"ip": ip.to_string()}]}],
    }));
    put(client, ip, Some(value::encode(&lease))).await?;
    reconcile_endpoints(client, address, observer).await
}

async fn leave(
    client: &dyn Client,
    address: SocketAddr,
    observer: &mut LeaseObserver,
) -> Result<(), ApiError> {
    put(client, address.ip(), None).await?;
    reconcile_endpoints(client, address, observer).await
}

/// Writes or deletes a server's key. Only a second instance with the same address can conflict.
async fn put(client: &dyn Client, ip: IpAddr, value: Option<Bytes>) -> Result<(), ApiError> {
    let key = keys::object(FOLDER, "", &ip.to_string());
    let found = client.records().get(key.as_bytes(), Read::Quorum).await?;
    if found.is_none() && value.is_none() {
        return Ok(());
    }
    let write = Write {
        key: Bytes::from(key),
        expected_revision: found.map_or(0, |found| found.revision),
        value,
        ttl_seconds: LEASE_SECONDS,
    };
    match client.write(write).await? {
        Written::Done(_) | Written::Lost(_) => Ok(()),
    }
}

/// Points the `kubernetes` Service at all live servers.
async fn reconcile_endpoints(
    client: &dyn Client,
    own: SocketAddr,
    observer: &mut LeaseObserver,
) -> Result<(), ApiError> {
    let folder = keys::directory(FOLDER, "");
    let items = client.records().range(&folder, b"", 0, Read::Quorum).await?.items;
    let found: Vec<(String, i64)> = items
        .iter()
        .map(|item| {
            let key = String::from_utf8_lossy(item.key());
            (key[folder.len().min(key.len())..].to_owned(), item.revision())
        })
        .collect();
    let live = observer.live(&found, timer::monotonic_ms());
    let live: Vec<String> = live.into_iter().filter(|ip| is_same_family(ip, own.ip())).collect();
    if live.is_empty() {
        // The last server leaves its address in place, since others may be starting.
        return Ok(());
    }
    let ports = json!([{"name": "https", "port": own.port(), "protocol": "TCP"}]);
    let addresses: Vec<Value> = live.iter().map(|ip| json!({"ip": ip})).collect();
    let endpoints = json!({
        "apiVersion": "v1", "kind": "Endpoints",
        "metadata": {
            "name": "kubernetes", "namespace": "default",
            "labels": {"endpointslice.kubernetes.io/skip-mirror": "true"},
        },
        "subsets": [{"addresses": addresses, "ports": ports}],
    });
    set(client, ("", "endpoints"), endpoints, &["subsets"]).await?;
    let endpoints: Vec<Value> =
        live.iter().map(|ip| json!({"addresses": [ip], "conditions": {"ready": true}})).collect();
    let slice = json!({
        "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice",
        "metadata": {
            "name": "kubernetes", "namespace": "default",
            "labels": {"kubernetes.io/service-name": "kubernetes"},
        },
        "addressType": if own.is_ipv4() { "IPv4" } else { "IPv6" },
        "endpoints": endpoints,
        "ports": ports,
    });
    set(client, ("discovery.k8s.io", "endpointslices"), slice, &["endpoints", "ports"]).await
}

/// An EndpointSlice holds addresses of one family.
fn is_same_family(address: &str, own: IpAddr) -> bool {
    address.parse::<IpAddr>().is_ok_and(|other| other.is_ipv4() == own.is_ipv4())
}

/// Creates an object in the `default` namespace, or updates the given fields of the existing one.
async fn set(
    client: &dyn Client,
    (group, plural): (&str, &str),
    object: Value,
    fields: &[&str],
) -> Result<(), ApiError> {
    let entry = client.catalog().entry(group, "v1", plural).ok_or_else(ApiError::no_such_path)?;
    let object = into_object(object);
    let target = Target {
        entry: entry.clone(),
        namespace: "default".into(),
        name: object::name(&object).into(),
        subresource: "".into(),
    };
    let Some((mut existing, _)) = client.find(&target).await? else {
        return client.ensure(group, plural, "default", &target.name, object.into()).await;
    };
    // An EndpointSlice cannot change its IP family.
    if existing.get("addressType") != object.get("addressType") {
        client.delete(&target, &DeleteOptions::default(), Now::new(timer::wall_clock())).await?;
        return client.ensure(group, plural, "default", &target.name, object.into()).await;
    }
    if fields.iter().all(|field| existing.get(field) == object.get(field)) {
        return Ok(());
    }
    fields.iter().for_each(|field| object::copy_field(&object, &mut existing, field));
    match client.update(&target, existing, &server_context()).await {
        // Another server is writing the same endpoints. The next round corrects any difference.
        Err(error) if error.status().reason == "Conflict" => Ok(()),
        result => result,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn server_with_unchanged_key_expires() {
        let mut observer = LeaseObserver::default();
        let found = |one: i64, two: i64| vec![("b".to_owned(), one), ("a".to_owned(), two)];
        for (now_ms, keys, expected) in [
            (0, found(1, 1), &["a", "b"][..]),
            (10_000, found(2, 1), &["a", "b"]),
            (25_000, found(3, 1), &["b"]),
            (35_000, found(4, 5), &["a", "b"]),
            (60_000, found(4, 6)[1..].to_vec(), &["a"]),
            (61_000, found(4, 6), &["a", "b"]),
        ] {
            assert_eq!(observer.live(&keys, now_ms), expected, "at {now_ms}");
        }
    }
}
