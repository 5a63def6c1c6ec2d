//! The value of `--service-cluster-ip-range`.

use std::net::IpAddr;

/// A CIDR range.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct AddressRange {
    /// The network address, with host bits cleared.
    pub(crate) network: IpAddr,
    pub(crate) prefix: u8,
}

impl AddressRange {
    /// The first usable address, which belongs to the `kubernetes` Service.
    pub(crate) fn first(&self) -> IpAddr {
        match self.network {
            IpAddr::V4(network) => IpAddr::V4((u32::from(network) + 1).into()),
            IpAddr::V6(network) => IpAddr::V6((u128::from(network) + 1).into()),
        }
    }
}

impl std::fmt::Display for AddressRange {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{}/{}", self.network, self.prefix)
    }
}

pub(crate) fn parse_range(text: &str) -> Result<AddressRange, String> {
    let refuse = || "must be an address and a prefix length, as in 10.0.0.0/24".to_owned();
    let (network, prefix) = text.split_once('/').ok_or_else(refuse)?;
    let (network, prefix): (IpAddr, u8) =
        (network.parse().map_err(|_| refuse())?, prefix.parse().map_err(|_| refuse())?);
    // As in kube-apiserver: large enough for a few Services, and for IPv6 small enough to track.
    let (least, most) = if network.is_ipv4() { (8, 30) } else { (64, 126) };
    if !(least..=most).contains(&prefix) {
        return Err(format!("the prefix length must be from {least} to {most}"));
    }
    let network = match network {
        IpAddr::V4(address) => {
            IpAddr::V4((u32::from(address) & (u32::MAX << (32 - prefix))).into())
        }
        IpAddr::V6(address) => {
            IpAddr::V6((u128::from(address) & (u128::MAX << (128 - prefix))).into())
        }
    };
    Ok(AddressRange { network, prefix })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn service_ranges() {
        for (text, expected) in [
            ("10.0.0.0/24", Some(("10.0.0.0/24", "10.0.0.1"))),
            ("10.96.7.3/12", Some(("10.96.0.0/12", "10.96.0.1"))),
            ("fd00::/108", Some(("fd00::/108", "fd00::1"))),
            ("10.0.0.0/31", None),
            ("10.0.0.0/0", None),
            ("10.0.0/24", None),
        ] {
            let parsed = parse_range(text).ok();
            let parsed = parsed.map(|range| (range.to_string(), range.first().to_string()));
            let expected = expected.map(|(range, first)| (range.to_owned(), first.to_owned()));
            assert_eq!(parsed, expected, "{text}");
        }
    }
}
