//! Which names and addresses a kubelet's serving certificate may have.
//!
//! A node writes its own addresses, and every client of the API trusts the CA that signs. So besides being
//! in the Node's status, a name must be nobody else's.

use std::net::IpAddr;

use mainstay_admission::allocator;
use mainstay_kube_base::client::Client;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;
use mainstay_net::tls::name_matches;
use mainstay_pki::signing::RequestedIdentity;

use super::event::may_have;
use super::write;
use crate::limits::KUBELET_NAMES;

pub(super) enum Refusal {
    /// The kubelet may not have written its status yet.
    NotListed(String),
    Forbidden(String),
}

/// Why `node` may not have the requested names. `servers` are those of the API servers.
pub(super) async fn check(
    client: &dyn Client,
    node: &str,
    requested: &RequestedIdentity,
    servers: &[String],
) -> Result<Option<Refusal>, ApiError> {
    let addresses = requested.addresses.iter().map(|address| address.to_canonical().to_string());
    let names = Vec::from_iter(requested.dns_names.iter().cloned().chain(addresses));
    if names.len() > KUBELET_NAMES {
        return Ok(Some(Refusal::Forbidden(format!("it has more than {KUBELET_NAMES} names"))));
    }
    let servers = [servers, &server_endpoints(client).await?].concat();
    if let Some((name, owner)) =
        names.iter().find_map(|name| Some((name, reserved_for(name, &servers)?)))
    {
        return Ok(Some(Refusal::Forbidden(format!("{name:?} is {owner}"))));
    }
    for name in &names {
        if may_be_of_service(client, name).await? {
            return Ok(Some(Refusal::Forbidden(format!("{name:?} could be a Service's"))));
        }
    }
    let target = write::target(client, "", "nodes", node)?;
    let own = client.find(&target).await?.map(|(own, _)| own).unwrap_or_default();
    if let Some(name) = names.iter().find(|name| !has_address(&own, name)) {
        return Ok(Some(Refusal::NotListed(format!(
            "{name:?} is not among the addresses of its Node"
        ))));
    }
    let own_key = target.key();
    let mut refusal = None;
    let mut compare = |stored: mainstay_kube_base::storage::Stored| {
        let is_candidate = names.iter().any(|name| may_have(&stored.value, &format!("\"{name}\"")));
        if is_candidate && refusal.is_none() && stored.key != own_key.as_bytes() {
            let other = client.lister().decode(&target.entry, &stored)?;
            refusal = names.iter().find(|name| has_address(&other, name)).map(|name| {
                Refusal::Forbidden(format!(
                    "{name:?} is an address of the node {:?} too",
                    object::name(&other)
                ))
            });
        }
        Ok(())
    };
    client.lister().scan(&target.entry.directory(""), &mut compare).await?;
    Ok(refusal)
}

/// Whether it is an address in a range of Services, or has the form `SERVICE.NAMESPACE`.
async fn may_be_of_service(client: &dyn Client, name: &str) -> Result<bool, ApiError> {
    let lister = client.lister();
    if let Ok(address) = name.parse::<IpAddr>() {
        let stored = lister.list("networking.k8s.io", "servicecidrs", "").await?;
        let mut ranges = stored.iter().flat_map(|object| allocator::ranges_of(object));
        return Ok(ranges.any(|range| range.contains(address)));
    }
    match name.split_once('.') {
        Some((_, namespace)) => Ok(lister.get("", "namespaces", "", namespace).await?.is_some()),
        None => Ok(false),
    }
}

fn has_address(node: &Object, name: &str) -> bool {
    object::list_at(node, &["status", "addresses"]).iter().any(|one| one["address"] == name)
}

/// Servers on an external etcd know each other only from the `kubernetes` Service.
async fn server_endpoints(client: &dyn Client) -> Result<Vec<String>, ApiError> {
    let found =
        client.lister().get("discovery.k8s.io", "endpointslices", "default", "kubernetes").await?;
    let endpoints = found.iter().flat_map(|slice| object::list(slice, "endpoints"));
    Ok(endpoints.filter_map(|one| one["addresses"][0].as_str().map(str::to_owned)).collect())
}

/// What a name is, if no node may have it.
fn reserved_for(name: &str, servers: &[String]) -> Option<&'static str> {
    if servers.iter().any(|pattern| name_matches(pattern, name)) {
        return Some("a name or address of the API server");
    }
    match name.parse::<IpAddr>() {
        Ok(address) if address.is_loopback() || address.is_unspecified() => Some("a local address"),
        Ok(_) => None,
        Err(_) if !mainstay_machinery::names::dns_subdomain(name).is_empty() => {
            Some("not a lower-case host name")
        }
        Err(_) => {
            name.split('.').skip(2).any(|label| label == "svc").then_some("the name of a Service")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_names_of_servers_and_services_are_reserved() {
        let servers = ["api.example.com", "*.api.example.com", "192.0.2.1"].map(str::to_owned);
        for name in [
            "api.example.com",
            "API.example.com",
            "api.example.com.",
            "a.api.example.com",
            "*.example.com",
            "192.0.2.1",
            "127.0.0.2",
            "::1",
            "hook.team.svc",
            "hook.team.svc.cluster.local",
        ] {
            assert!(reserved_for(name, &servers).is_some(), "{name}");
        }
        for name in ["worker", "worker.example.com", "svc.example.com", "192.0.2.2", "2001:db8::1"]
        {
            assert_eq!(reserved_for(name, &servers), None, "{name}");
        }
    }
}
