//! Resolves a webhook's Service to an address.

use std::net::{IpAddr, SocketAddr};

use mainstay_json::Value;
use mainstay_machinery::object;

use crate::registry::{Registry, Target};

/// Where a Service is reached.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ServiceAddress {
    /// Its cluster IP.
    Address(SocketAddr),
    /// An external name and port, to be resolved.
    Host(String),
}

/// Resolves a Service port to its cluster IP, as kube-apiserver does by default.
///
/// # Errors
/// The Service is missing or cannot be connected to.
pub async fn resolve(
    registry: &Registry,
    namespace: &str,
    name: &str,
    port: u16,
) -> Result<ServiceAddress, String> {
    let Some(entry) = registry.catalog.entry("", "v1", "services") else {
        return Err("there are no services".to_owned());
    };
    let target = Target {
        entry: entry.clone(),
        namespace: namespace.into(),
        name: name.into(),
        subresource: "".into(),
    };
    let found = registry.find(&target).await.map_err(|error| error.to_string())?;
    let Some((service, _)) = found else {
        return Err(format!("service \"{name}\" not found"));
    };
    let spec = |field: &str| object::text_at(&service, &["spec", field]);
    if spec("type") == "ExternalName" {
        return Ok(ServiceAddress::Host(format!("{}:{port}", spec("externalName"))));
    }
    if spec("clusterIP") == "None" {
        return Err("cannot route to service with ClusterIP \"None\"".to_owned());
    }
    let ports = object::list_at(&service, &["spec", "ports"]);
    if !ports.iter().any(|one| one.get("port").and_then(Value::as_u64) == Some(port.into())) {
        return Err(format!("no service port {port} found for service \"{name}\""));
    }
    match spec("clusterIP").parse::<IpAddr>() {
        Ok(address) => Ok(ServiceAddress::Address(SocketAddr::new(address, port))),
        Err(_) => Err(format!("service \"{name}\" has no address yet")),
    }
}
