//! The DNS that `init` gives a cluster: a manifest of CoreDNS, and its address for every kubelet.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::path::PathBuf;

use super::machine::Machine;
use crate::failure::Failure;
use crate::node::parse_range;
use crate::report::note;

const MANIFEST: &str = include_str!("coredns.yaml");

/// The position of its address in the range of Services, as with kubeadm.
const POSITION: u32 = 10;

/// The server's own, for data that `init` has not given a range.
const DEFAULT_SERVICE_RANGE: &str = "10.0.0.0/24";

/// Writes the manifest if that is `wanted`, or by default for a new cluster. Returns the address of the DNS
/// if the file is there, as it is after an `init` that was interrupted.
pub(super) fn prepare(
    machine: &Machine,
    wanted: Option<bool>,
    is_new: bool,
) -> Result<Option<IpAddr>, Failure> {
    let directory = machine
        .config
        .get("manifests-dir")
        .map_or(machine.data_dir.join("manifests"), PathBuf::from);
    let path = machine.data_dir.join(directory).join("coredns.yaml");
    if wanted == Some(false) {
        if path.exists() {
            note(format!("{} is left as it is, and says how to remove the DNS", path.display()));
        }
        return Ok(None);
    }
    if !wanted.unwrap_or(is_new) && !path.exists() {
        return Ok(None);
    }
    let ranges = machine.config.list("service-cluster-ip-range").join(",");
    let range =
        ranges.split(',').next().filter(|range| !range.is_empty()).unwrap_or(DEFAULT_SERVICE_RANGE);
    let address = address_in(range.trim()).ok_or_else(|| {
        Failure::other(format!("the range of Services, {range}, has no room for the DNS. Enlarge it, or give --dns=false"))
    })?;
    if !path.exists() {
        machine.write_for_server(&path, &MANIFEST.replace("CLUSTER_IP", &address.to_string()))?;
    }
    Ok(Some(address))
}

fn address_in(range: &str) -> Option<IpAddr> {
    let (address, length) = parse_range(range)?;
    let (bits, host_bits) = match address {
        IpAddr::V4(address) => (u128::from(address.to_bits()), 32 - length),
        IpAddr::V6(address) => (address.to_bits(), 128 - length),
    };
    let chosen = (bits.checked_shr(host_bits)? << host_bits) + u128::from(POSITION);
    let chosen = if address.is_ipv4() {
        Ipv4Addr::from_bits(chosen.try_into().ok()?).into()
    } else {
        Ipv6Addr::from_bits(chosen).into()
    };
    (host_bits > POSITION.ilog2()).then_some(chosen)
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_address_is_the_tenth_of_the_range() {
        let of = |range| super::address_in(range).map(|address| address.to_string());
        assert_eq!(of("10.96.3.7/16").as_deref(), Some("10.96.0.10"));
        assert_eq!(of("10.96.0.16/28").as_deref(), Some("10.96.0.26"));
        assert_eq!(of("fd00:10:96::/112").as_deref(), Some("fd00:10:96::a"));
        assert_eq!(of("10.96.0.0/29"), None);
    }
}
