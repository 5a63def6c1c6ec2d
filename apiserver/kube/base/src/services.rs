//! Resolves the Service of a webhook or an aggregated API server to an address.

use std::net::{IpAddr, SocketAddr};
use std::rc::Rc;

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;

use crate::catalog::Entry;
use crate::lister::Lister;
use crate::random::Random;
use crate::webhook::ServiceAddress;

/// Resolves a Service port to its cluster IP or, with `--enable-aggregator-routing`, to a random
/// ready endpoint.
///
/// # Errors
/// The Service is missing or cannot be connected to; the text is kube-apiserver's.
pub async fn resolve(
    lister: &dyn Lister,
    random: &Random,
    to_endpoints: bool,
    namespace: &str,
    name: &str,
    port: u16,
) -> Result<ServiceAddress, String> {
    let text = |error: ApiError| error.to_string();
    let service = service(lister, namespace, name).await.map_err(text)?;
    let service = service.ok_or_else(|| format!("service \"{name}\" not found"))?;
    let spec = |field: &str| object::text_at(&service, &["spec", field]);
    if spec("type") == "ExternalName" {
        return if to_endpoints {
            Err("unsupported service type \"ExternalName\"".to_owned())
        } else {
            Ok(ServiceAddress::Host(format!("{}:{port}", spec("externalName"))))
        };
    }
    if spec("clusterIP") == "None" && !to_endpoints {
        return Err("cannot route to service with ClusterIP \"None\"".to_owned());
    }
    let port_name = port_name(&service, port)
        .ok_or_else(|| format!("no service port {port} found for service \"{name}\""))?;
    if to_endpoints {
        let slices = slices(lister, namespace, name).await.map_err(text)?;
        let all = endpoints(&slices, port_name);
        if all.is_empty() {
            return Err(format!("no endpoints available for service \"{name}\""));
        }
        return Ok(ServiceAddress::Address(all[random.below(all.len() as u64) as usize].0));
    }
    match spec("clusterIP").parse::<IpAddr>() {
        Ok(address) => Ok(ServiceAddress::Address(SocketAddr::new(address, port))),
        Err(_) => Err(format!("service \"{name}\" has no address yet")),
    }
}

fn entry(lister: &dyn Lister, group: &str, plural: &str) -> Result<Rc<Entry>, ApiError> {
    lister.catalog().entry(group, "v1", plural).cloned().ok_or_else(ApiError::no_such_path)
}

/// The Service, if it exists.
pub async fn service(
    lister: &dyn Lister,
    namespace: &str,
    name: &str,
) -> Result<Option<Object>, ApiError> {
    let found = lister.find("", "services", namespace, name).await?;
    Ok(found.map(Rc::unwrap_or_clone))
}

/// The Service's EndpointSlices.
pub async fn slices(
    lister: &dyn Lister,
    namespace: &str,
    name: &str,
) -> Result<Vec<Object>, ApiError> {
    let entry = entry(lister, "discovery.k8s.io", "endpointslices")?;
    let page = lister.page(&entry, namespace, b"", 0).await?;
    let decoded = page.items.iter().filter_map(|item| lister.decode(&entry, &item.load()).ok());
    let mut slices: Vec<Object> = decoded.collect();
    slices.retain(|slice| {
        let labels = object::labels(slice);
        labels.is_some_and(|labels| labels.get("kubernetes.io/service-name") == Some(&name.into()))
    });
    Ok(slices)
}

/// The name of a service's port.
pub fn port_name(service: &Object, port: u16) -> Option<&str> {
    let mut ports = object::list_at(service, &["spec", "ports"]).iter();
    let found = ports.find(|one| one["port"].as_u64() == Some(port.into()))?;
    Some(found["name"].as_str().unwrap_or(""))
}

/// An endpoint without a ready condition counts as ready.
fn is_ready(endpoint: &&Value) -> bool {
    endpoint["conditions"]["ready"].as_bool().unwrap_or(true)
}

/// The ready endpoints of a Service port, each after its address.
pub fn endpoints<'a>(slices: &'a [Object], port_name: &str) -> Vec<(SocketAddr, &'a Value)> {
    let mut found = Vec::new();
    for slice in slices {
        let is_it = |port: &&Value| port["name"].as_str().unwrap_or("") == port_name;
        let port = object::list(slice, "ports").iter().find(is_it);
        let port = port.and_then(|port| u16::try_from(port["port"].as_u64()?).ok());
        let Some(port) = port else { continue };
        let ready = object::list(slice, "endpoints").iter().filter(is_ready);
        found.extend(ready.filter_map(|one| {
            Some((SocketAddr::new(one["addresses"][0].as_str()?.parse().ok()?, port), one))
        }));
    }
    found
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn ready_endpoints_of_the_port_are_found() {
        let slice = |port: Value, endpoints: Value| {
            into_object(json!({"ports": [port], "endpoints": endpoints}))
        };
        let slices = [
            slice(
                json!({"name": "https", "port": 8443}),
                json!([
                    {"addresses": ["10.0.0.1", "10.0.0.9"]},
                    {"addresses": ["10.0.0.2"], "conditions": {"ready": false}},
                    {"addresses": ["10.0.0.3"], "conditions": {"ready": true}},
                ]),
            ),
            slice(json!({"port": 1}), json!([{"addresses": ["fd00::1"]}])),
        ];
        let found = |name| -> Vec<String> {
            endpoints(&slices, name).iter().map(|(address, _)| address.to_string()).collect()
        };
        assert_eq!(found("https"), ["10.0.0.1:8443", "10.0.0.3:8443"]);
        assert_eq!(found(""), ["[fd00::1]:1"]);
        assert!(found("other").is_empty());
    }
}
