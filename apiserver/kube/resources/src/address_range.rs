//! The CIDR ranges from which Services get their cluster IPs.

use std::net::IpAddr;

/// A CIDR range.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AddressRange {
    is_v6: bool,
    network: u128,
    prefix_bits: u32,
}

/// The most addresses of one range that can be indexed.
const MAX_USABLE: u64 = 1 << 62;

/// The text is not a usable CIDR range.
#[derive(Debug, thiserror::Error)]
#[error("{0:?} is not a range of at least 4 addresses such as 10.96.0.0/12 or fd00::/112")]
pub struct AddressRangeError(String);

fn number(address: IpAddr) -> u128 {
    match address {
        IpAddr::V4(address) => u128::from(u32::from(address)),
        IpAddr::V6(address) => u128::from(address),
    }
}

/// The IP family as a Service spells it: `IPv4` or `IPv6`.
pub fn family_of(address: IpAddr) -> &'static str {
    if address.is_ipv4() { "IPv4" } else { "IPv6" }
}

impl std::fmt::Display for AddressRange {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{}/{}", self.network(), self.prefix_bits)
    }
}

impl AddressRange {
    pub fn parse(text: &str) -> Result<AddressRange, AddressRangeError> {
        let error = || AddressRangeError(text.to_owned());
        let (address, bits) = text.split_once('/').ok_or_else(error)?;
        let address: IpAddr = address.parse().map_err(|_| error())?;
        let prefix_bits: u32 = bits.parse().map_err(|_| error())?;
        let is_v6 = address.is_ipv6();
        let all_bits = if is_v6 { 128 } else { 32 };
        if !(8..=all_bits - 2).contains(&prefix_bits) {
            return Err(error());
        }
        let host_mask = (1u128 << (all_bits - prefix_bits)) - 1;
        Ok(AddressRange { is_v6, network: number(address) & !host_mask, prefix_bits })
    }

    fn as_address(self, number: u128) -> IpAddr {
        if self.is_v6 { IpAddr::V6(number.into()) } else { IpAddr::V4((number as u32).into()) }
    }

    pub fn family(self) -> &'static str {
        family_of(self.network())
    }

    /// The network address, which is never allocated.
    pub fn network(self) -> IpAddr {
        self.as_address(self.network)
    }

    /// The number of allocatable addresses: all but the network address and the IPv4 broadcast address.
    fn hosts(self) -> u128 {
        let all_bits = if self.is_v6 { 128 } else { 32 };
        let all = 1u128 << (all_bits - self.prefix_bits);
        if self.is_v6 { all - 1 } else { all - 2 }
    }

    /// The number of addresses that automatic allocation chooses from: at most the first 2^62.
    pub fn usable(self) -> u64 {
        u64::try_from(self.hosts()).map_or(MAX_USABLE, |usable| usable.min(MAX_USABLE))
    }

    /// The allocatable address with this zero-based index.
    pub fn address(self, index: u64) -> IpAddr {
        assert!(index < self.usable(), "an address outside of the range");
        self.as_address(self.network + 1 + u128::from(index))
    }

    pub fn contains(self, address: IpAddr) -> bool {
        let offset = number(address).wrapping_sub(self.network);
        address.is_ipv6() == self.is_v6 && (1..=self.hosts()).contains(&offset)
    }

    /// Whether this range contains all of `other`.
    pub fn covers(self, other: AddressRange) -> bool {
        self.is_v6 == other.is_v6
            && self.prefix_bits <= other.prefix_bits
            && (other.network == self.network || self.contains(other.network()))
    }
}

/// `--service-cluster-ip-range`: one range, or one per IP family with the primary family first.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ServiceRanges {
    pub first: AddressRange,
    pub second: Option<AddressRange>,
}

impl ServiceRanges {
    pub fn parse(text: &str) -> Result<ServiceRanges, AddressRangeError> {
        let (first, second) = match text.split_once(',') {
            Some((first, second)) => (first, Some(AddressRange::parse(second)?)),
            None => (text, None),
        };
        let first = AddressRange::parse(first)?;
        if second.is_some_and(|second| second.is_v6 == first.is_v6) {
            return Err(AddressRangeError(text.to_owned()));
        }
        Ok(ServiceRanges { first, second })
    }

    pub fn iter(self) -> impl Iterator<Item = AddressRange> {
        std::iter::once(self.first).chain(self.second)
    }

    /// The IP families available to Services, the primary one first.
    pub fn families(self) -> Vec<&'static str> {
        self.iter().map(AddressRange::family).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn range_bounds_and_membership() {
        for (text, usable, first, last, outside) in [
            ("10.0.0.0/24", 254, "10.0.0.1", "10.0.0.254", "10.0.0.255"),
            ("10.0.0.77/30", 2, "10.0.0.77", "10.0.0.78", "10.0.0.76"),
            ("fd00::/112", 65_535, "fd00::1", "fd00::ffff", "fd00::"),
        ] {
            let range = AddressRange::parse(text).unwrap();
            assert_eq!(range.usable(), usable, "{text}");
            assert_eq!(range.address(0).to_string(), first);
            assert_eq!(range.address(usable - 1).to_string(), last);
            assert!(range.contains(last.parse().unwrap()));
            assert!(!range.contains(outside.parse().unwrap()));
        }
        for text in ["", "10.0.0.0", "10.0.0.0/31", "x/24", "fd00::/127", "10.0.0.0/2"] {
            assert!(AddressRange::parse(text).is_err(), "{text}");
        }
    }

    #[test]
    fn range_containment() {
        let range = |text| AddressRange::parse(text).unwrap();
        for (one, other, expected) in [
            ("10.0.0.0/16", "10.0.0.0/24", true),
            ("10.0.0.0/16", "10.0.7.0/24", true),
            ("10.0.0.0/24", "10.0.0.0/16", false),
            ("10.0.0.0/24", "10.0.1.0/24", false),
            ("10.0.0.0/24", "fd00::/112", false),
        ] {
            assert_eq!(range(one).covers(range(other)), expected, "{one} {other}");
        }
    }

    #[test]
    fn at_most_one_range_per_family() {
        let families = |text| ServiceRanges::parse(text).map(ServiceRanges::families).ok();
        assert_eq!(families("10.0.0.0/24"), Some(vec!["IPv4"]));
        assert_eq!(families("fd00::/112,10.0.0.0/24"), Some(vec!["IPv6", "IPv4"]));
        assert_eq!(families("10.0.0.0/24,10.0.1.0/24"), None);
    }
}
