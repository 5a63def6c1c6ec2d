//! Names the Service ranges and addresses that cannot work. These are warnings, because a server
//! that has run with them must start, if only to be repaired.

use std::net::IpAddr;

use mainstay_admission::allocator::ranges_of;
use mainstay_kube_base::client::Client;
use mainstay_resources::address_range::{AddressRange, family_of};

use crate::server::KubeOptions;

/// Only ServiceCIDRs define ranges, so those are checked, whatever the flag says.
pub(super) async fn warn(client: &dyn Client, options: &KubeOptions) {
    let flag = options.service_addresses.first;
    let advertised = options.advertise_address.ip();
    let default = super::stored_ranges(client).await.unwrap_or_default();
    let primary = default.first().copied().unwrap_or(flag);
    if primary != flag {
        tracing::warn!(
            "--service-cluster-ip-range is {flag}, but Services get their addresses from the stored \
             ServiceCIDR, which has {primary}. Correct the flag, or create a ServiceCIDR to add a range"
        );
    }
    if !options.leaves_endpoints
        && let Some(problem) = endpoint_problem(advertised, primary)
    {
        tracing::warn!("pods cannot reach this server through the kubernetes Service: {problem}");
    }
    let stored = client.lister().list("networking.k8s.io", "servicecidrs", "").await;
    for range in stored.unwrap_or_default().iter().flat_map(|object| ranges_of(object)) {
        let mut own = [&advertised].into_iter().chain(&options.machine_addresses);
        if let Some(address) = own.find(|address| range.contains(**address)) {
            tracing::warn!(
                "the Service range {range} contains {address}, an address of this server, so \
                 Services can take the traffic of machines. Choose a --service-cluster-ip-range \
                 outside the machines' network{REPLACING}"
            );
        }
    }
}

const REPLACING: &str = "; docs/reference/resources.md says how to replace a stored range";

fn endpoint_problem(advertised: IpAddr, primary: AddressRange) -> Option<String> {
    // A server on loopback is not meant for pods.
    (!advertised.is_loopback() && family_of(advertised) != primary.family()).then(|| {
        format!(
            "its address {advertised} and the Service range {primary} differ in their IP family. Set \
             an {} --advertise-address, or begin --service-cluster-ip-range with an {} range{REPLACING}",
            primary.family(),
            family_of(advertised)
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_endpoint_must_be_of_the_primary_family() {
        let range = AddressRange::parse("fd00::/112").unwrap();
        for (address, works) in [("2001:db8::1", true), ("127.0.0.1", true), ("192.0.2.1", false)] {
            assert_eq!(
                endpoint_problem(address.parse().unwrap(), range).is_none(),
                works,
                "{address}"
            );
        }
    }
}
