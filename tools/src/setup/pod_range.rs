//! Checks the pods' address range, and keeps it in the cluster,
//! since every member's controller manager needs the same.

use std::net::IpAddr;

use serde_json::json;

use crate::api::Api;
use crate::failure::Failure;
use crate::node::settings::{self, NAME, POD_CIDR};
use crate::node::{parse_range, parse_ranges};
use crate::report::Losses;

/// Returns the cluster's range. The first member decides it.
pub(super) fn agree(
    api: &Api,
    given: Option<&str>,
    is_rebuilt: bool,
    losses: &Losses,
) -> Result<Option<String>, Failure> {
    // A cluster's first backup may be from before `init` has recorded the range.
    if is_rebuilt && given.is_none() && settings::read(api)?.is_none() {
        losses.add("the backup has no range for pods. If the cluster had one, repeat this command with --pod-cidr before others join");
        return Ok(None);
    }
    settings::propose(api, &json!({POD_CIDR: given.unwrap_or_default()}))?;
    let stored = settings::read(api)?.unwrap_or_default();
    let stored = stored[POD_CIDR].as_str().filter(|range| !range.is_empty());
    let invalid =
        |reason| Failure::other(format!("pod-cidr in the ConfigMap kube-system/{NAME} {reason}"));
    if given.is_some() && given != stored {
        return Err(invalid(format!(
            "is {:?}. Leave --pod-cidr out, or change it there first",
            stored.unwrap_or_default()
        )));
    }
    stored.map(parse_ranges).transpose().map_err(invalid)
}

/// Says why the range `pods` cannot work beside the range of `services` and this machine's `address`.
pub(super) fn check(pods: &str, services: &str, address: Option<IpAddr>) -> Result<(), String> {
    let ranges: Vec<_> = pods.split(',').filter_map(parse_range).collect();
    let count = |is_v6| ranges.iter().filter(|(network, _)| network.is_ipv6() == is_v6).count();
    if count(false) > 1 || count(true) > 1 {
        return Err("may have only one range for IPv4 and one for IPv6".to_owned());
    }
    for range @ (network, length) in ranges.iter().copied() {
        // kube-controller-manager gives each node a /24 or a /64, and tracks at most 65,536 of the latter.
        let lengths = if network.is_ipv4() { 1..=24 } else { 48..=64 };
        if !lengths.contains(&length) {
            let (shortest, longest) = lengths.into_inner();
            return Err(format!(
                "needs a length from {shortest} to {longest}, since each node gets a /{longest}"
            ));
        }
        if let Some(address) = address.filter(|address| overlap(range, (*address, u32::MAX))) {
            return Err(format!("contains this machine's address {address}"));
        }
        if services.split(',').filter_map(parse_range).any(|other| overlap(range, other)) {
            return Err(format!("overlaps the range of Services, {services}"));
        }
    }
    match services.split(',').find_map(parse_range) {
        Some((network, _)) if count(network.is_ipv6()) == 0 => {
            Err(format!("lacks the IP family of the Services, {services}"))
        }
        _ => Ok(()),
    }
}

pub(super) fn overlap(left: (IpAddr, u32), right: (IpAddr, u32)) -> bool {
    let common_bits = match (left.0, right.0) {
        (IpAddr::V4(left), IpAddr::V4(right)) => (left.to_bits() ^ right.to_bits()).leading_zeros(),
        (IpAddr::V6(left), IpAddr::V6(right)) => (left.to_bits() ^ right.to_bits()).leading_zeros(),
        _ => return false,
    };
    common_bits >= left.1.min(right.1)
}
