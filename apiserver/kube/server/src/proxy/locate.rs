//! Resolves the backends of the `proxy` subresources of nodes, pods and services.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use http::StatusCode;
use mainstay_json::Value;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::services;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::{ApiError, Named};
use mainstay_net::client::{Route, TlsOptions};
use mainstay_resources::address_range::family_of;
use mainstay_resources::changes::PROXY_BY_SLICES;
use mainstay_runtime::net::look_up;

use super::{ProxyRequest, unavailable};
use crate::reader::ObjectReader;

/// A proxy backend.
pub(super) struct Backend {
    pub(super) scheme: &'static str,
    pub(super) authority: String,
    pub(super) route: Route,
}

/// The name in a `proxy` path: `NAME`, `NAME:PORT` or `SCHEME:NAME:PORT`.
#[derive(Debug, PartialEq, Eq)]
struct ProxyName<'a> {
    scheme: &'static str,
    name: &'a str,
    port: &'a str,
}

impl ProxyName<'_> {
    fn parse<'a>(text: &'a str, what: &str) -> Result<ProxyName<'a>, ApiError> {
        let parts: Vec<&str> = text.split(':').collect();
        let (scheme, name, port) = match parts[..] {
            [name] => ("", name, ""),
            [name, port] => ("", name, port),
            [scheme, name, port] => (scheme, name, port),
            _ => ("-", "", ""),
        };
        let scheme = match scheme {
            "" | "http" => "http",
            "https" => "https",
            _ => "",
        };
        if scheme.is_empty() || name.is_empty() {
            return Err(ApiError::bad_request(format!("invalid {what} request \"{text}\"")));
        }
        Ok(ProxyName { scheme, name, port })
    }
}

/// Refuses addresses that only this server can reach: loopback, and link-local ones such as cloud
/// metadata services.
fn is_allowed(address: IpAddr) -> bool {
    let address = address.to_canonical();
    let is_special = address.is_loopback() || address.is_unspecified() || address.is_multicast();
    let is_of_link = match address {
        IpAddr::V4(address) => address.is_link_local() || address.is_broadcast(),
        IpAddr::V6(address) => address.is_unicast_link_local(),
    };
    !is_special && !is_of_link
}

fn not_allowed() -> ApiError {
    ApiError::bad_request("address not allowed")
}

/// Pods and services are reached by IP address, so their certificates are not verified.
fn unverified(address: SocketAddr) -> Route {
    let tls = TlsOptions { unverified: true, ..TlsOptions::default() };
    Route { address: Some(address), tls: Arc::new(tls) }
}

fn backend(scheme: &'static str, ip: IpAddr, port: u16) -> Backend {
    let address = SocketAddr::new(ip, port);
    Backend { scheme, authority: address.to_string(), route: unverified(address) }
}

fn default_port(scheme: &str) -> u16 {
    if scheme == "https" { 443 } else { 80 }
}

fn parse_port(port: &str) -> Result<u16, ApiError> {
    port.parse().map_err(|_| ApiError::bad_request(format!("invalid port \"{port}\"")))
}

/// Loads a core v1 object.
pub(super) async fn load(
    reader: &ObjectReader,
    plural: &str,
    namespace: &str,
    name: &str,
) -> Result<Object, ApiError> {
    let entry = reader.catalog.entry("", "v1", plural).ok_or_else(ApiError::no_such_path)?;
    let target = Target {
        entry: entry.clone(),
        namespace: namespace.into(),
        name: name.into(),
        subresource: "".into(),
    };
    Ok(reader.load(&target).await?.0)
}

/// A node's kubelet, or another of its ports.
pub(super) async fn node(request: &ProxyRequest<'_>) -> Result<Backend, ApiError> {
    let named = ProxyName::parse(&request.target.name, "node")?;
    let node = load(&request.kube.reader, "nodes", "", named.name).await?;
    let kubelet = request.kube.kubelets.of_node(&node)?;
    let found = look_up(&kubelet.host, kubelet.port).await;
    let found = found
        .map_err(|_| ApiError::bad_request(format!("lookup {}: no such host", kubelet.host)))?;
    let Some(first) = found.first() else {
        return Err(ApiError::bad_request("no addresses for hostname"));
    };
    if !found.iter().all(|address| is_allowed(address.ip())) {
        return Err(not_allowed());
    }
    if named.port.is_empty() || named.port == kubelet.port.to_string() {
        // Connect to the address that was checked, in case the name resolves differently later.
        let route = Route { address: Some(*first), ..kubelet.route.clone() };
        return Ok(Backend { scheme: "https", authority: kubelet.authority(), route });
    }
    let address = SocketAddr::new(first.ip(), parse_port(named.port)?);
    let authority = kubelet.authority_with(address.port());
    Ok(Backend { scheme: named.scheme, authority, route: unverified(address) })
}

/// A pod's given port, or its first declared one.
pub(super) async fn pod(request: &ProxyRequest<'_>) -> Result<Backend, ApiError> {
    let named = ProxyName::parse(&request.target.name, "pod")?;
    let pod = load(&request.kube.reader, "pods", &request.target.namespace, named.name).await?;
    let ip = object::list_at(&pod, &["status", "podIPs"]).first();
    let ip: Option<IpAddr> = ip.and_then(|ip| ip["ip"].as_str()?.parse().ok());
    let ip = ip.filter(|ip| is_allowed(*ip)).ok_or_else(not_allowed)?;
    let port = match (named.port, first_port(&pod)) {
        ("", Some(port)) => port,
        ("", None) => default_port(named.scheme),
        (port, _) => parse_port(port)?,
    };
    Ok(backend(named.scheme, ip, port))
}

fn first_port(pod: &Object) -> Option<u16> {
    let containers = object::list_at(pod, &["spec", "containers"]).iter();
    let mut ports = containers.filter_map(|one| one["ports"].as_array()?.first());
    ports.next().and_then(|port| port["containerPort"].as_u64()?.try_into().ok())
}

/// One of the pods behind a service.
pub(super) async fn service(request: &ProxyRequest<'_>) -> Result<Backend, ApiError> {
    let named = ProxyName::parse(&request.target.name, "service")?;
    let reader = &*request.kube.reader;
    let namespace = request.target.namespace.as_str();
    let port = port_name(reader, namespace, &named).await?;
    if reader.catalog.features.includes(PROXY_BY_SLICES) {
        let slices = services::slices(reader, namespace, named.name).await?;
        let found = any_pod(reader, namespace, services::endpoints(&slices, &port)).await?;
        let address = found.ok_or_else(|| no_endpoints(named.name))?;
        return Ok(backend(named.scheme, address.ip(), address.port()));
    }
    let endpoints = load(reader, "endpoints", namespace, named.name).await;
    // Missing Endpoints are reported as a missing Service.
    let endpoints = endpoints.map_err(|error| match error.code() {
        StatusCode::NOT_FOUND => {
            ApiError::not_found(Named { group: "", kind: "services" }, named.name)
        }
        _ => error,
    })?;
    let subsets = object::list(&endpoints, "subsets");
    if subsets.is_empty() {
        return Err(no_endpoints(named.name));
    }
    let found = any_pod(reader, namespace, endpoints_of_subsets(subsets, &port)).await?;
    let address = found.ok_or_else(|| no_endpoints(&request.target.name))?;
    Ok(backend(named.scheme, address.ip(), address.port()))
}

fn no_endpoints(name: &str) -> ApiError {
    unavailable(format!("no endpoints available for service \"{name}\""))
}

/// Maps a service port number to its name, which endpoints use.
async fn port_name(
    reader: &ObjectReader,
    namespace: &str,
    named: &ProxyName<'_>,
) -> Result<String, ApiError> {
    let Ok(number) = named.port.parse::<i64>() else { return Ok(named.port.to_owned()) };
    let service = load(reader, "services", namespace, named.name).await?;
    let name = u16::try_from(number).ok().and_then(|port| services::port_name(&service, port));
    name.map(str::to_owned).ok_or_else(|| {
        unavailable(format!("no service port {number} found for service \"{}\"", named.name))
    })
}

/// Like [`services::endpoints`], for the subsets of Endpoints.
fn endpoints_of_subsets<'a>(subsets: &'a [Value], port: &str) -> Vec<(SocketAddr, &'a Value)> {
    let mut all = Vec::new();
    for subset in subsets {
        let ports = subset["ports"].as_array().map_or(&[][..], Vec::as_slice);
        let is_it = |one: &&Value| one["name"].as_str().unwrap_or("") == port;
        let number = ports.iter().find(is_it).and_then(|port| port["port"].as_u64());
        let Some(number) = number.and_then(|port| u16::try_from(port).ok()) else { continue };
        let addresses = subset["addresses"].as_array().into_iter().flatten();
        all.extend(addresses.filter_map(|one| {
            Some((SocketAddr::new(one["ip"].as_str()?.parse().ok()?, number), one))
        }));
    }
    all
}

/// A random endpoint that is a pod, of the cluster's first IP family if there is one.
async fn any_pod(
    reader: &ObjectReader,
    namespace: &str,
    mut endpoints: Vec<(SocketAddr, &Value)>,
) -> Result<Option<SocketAddr>, ApiError> {
    if !endpoints.is_empty() {
        let start = reader.random.below(endpoints.len() as u64);
        endpoints.rotate_left(start as usize);
    }
    let family = reader.service_addresses.first.family();
    endpoints.sort_by_key(|(address, _)| family_of(address.ip()) != family);
    for (address, endpoint) in endpoints {
        if is_of_pod(reader, namespace, address.ip(), &endpoint["targetRef"]).await {
            return if is_allowed(address.ip()) { Ok(Some(address)) } else { Err(not_allowed()) };
        }
    }
    Ok(None)
}

/// Whether the address belongs to a pod in the same namespace. Otherwise anyone who can write
/// endpoints could make this server connect anywhere.
async fn is_of_pod(reader: &ObjectReader, namespace: &str, ip: IpAddr, pod: &Value) -> bool {
    let name = pod["name"].as_str().filter(|_| pod["namespace"].as_str() == Some(namespace));
    let Some(name) = name else { return false };
    let Ok(pod) = load(reader, "pods", namespace, name).await else { return false };
    let ips = object::list_at(&pod, &["status", "podIPs"]).iter();
    ips.filter_map(|one| one["ip"].as_str()?.parse::<IpAddr>().ok()).any(|own| own == ip)
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn names_have_schemes_and_ports() {
        for (text, expected) in [
            ("a", Some(("http", "a", ""))),
            ("a:1", Some(("http", "a", "1"))),
            ("a:web", Some(("http", "a", "web"))),
            ("https:a:1", Some(("https", "a", "1"))),
            ("https:a:", Some(("https", "a", ""))),
            (":a:1", Some(("http", "a", "1"))),
            ("ftp:a:1", None),
            ("https::1", None),
            ("a:b:c:d", None),
        ] {
            let parsed = ProxyName::parse(text, "pod").ok();
            assert_eq!(parsed.map(|named| (named.scheme, named.name, named.port)), expected);
        }
        let error = ProxyName::parse("ftp:a:1", "pod").unwrap_err();
        assert_eq!(error.to_string(), "invalid pod request \"ftp:a:1\"");
    }

    #[test]
    fn nobody_gets_to_what_only_this_server_reaches() {
        for (address, expected) in [
            ("10.1.2.3", true),
            ("192.168.0.1", true),
            ("8.8.8.8", true),
            ("fd00::1", true),
            ("127.0.0.1", false),
            ("::1", false),
            ("::ffff:127.0.0.1", false),
            ("127.9.9.9", false),
            ("169.254.0.1", false),
            ("169.254.169.254", false),
            ("::ffff:169.254.169.254", false),
            ("fe80::1", false),
            ("0.0.0.0", false),
            ("224.0.0.1", false),
            ("255.255.255.255", false),
        ] {
            assert_eq!(is_allowed(address.parse().unwrap()), expected, "{address}");
        }
    }

    #[test]
    fn every_address_of_a_port_is_a_candidate() {
        let subsets = [
            json!({"ports": [{"name": "web", "port": 80}], "addresses": [{"ip": "::1"}, {"ip": "::2"}]}),
            json!({"ports": [{"name": "other", "port": 1}], "addresses": [{"ip": "::3"}]}),
            json!({"ports": [{"port": 90}], "addresses": [{"ip": "::4"}]}),
            json!({"ports": [{"name": "web", "port": 81}], "addresses": [{"ip": "::5"}]}),
        ];
        let found = |port: &str| -> Vec<String> {
            let all = endpoints_of_subsets(&subsets, port);
            all.iter().map(|(address, _)| address.to_string()).collect()
        };
        assert_eq!(found("web"), ["[::1]:80", "[::2]:80", "[::5]:81"]);
        assert_eq!(found(""), ["[::4]:90"]);
        assert!(found("none").is_empty());
    }
}
