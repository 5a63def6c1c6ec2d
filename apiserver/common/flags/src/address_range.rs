//! The value of `--service-cluster-ip-range`.

use std::net::IpAddr;

use mainstay_resources::address_range::AddressRange;

pub(crate) fn parse_range(text: &str) -> Result<AddressRange, String> {
    let refuse = || "must be an address and a prefix length, as in 10.0.0.0/24".to_owned();
    let (network, prefix) = text.split_once('/').ok_or_else(refuse)?;
    let network: IpAddr = network.parse().map_err(|_| refuse())?;
    let prefix: u8 = prefix.parse().map_err(|_| refuse())?;
    // As in kube-apiserver: large enough for a few Services, and for IPv6 small enough to track.
    let (least, most) = if network.is_ipv4() { (8, 30) } else { (64, 126) };
    if !(least..=most).contains(&prefix) {
        return Err(format!("the prefix length must be from {least} to {most}"));
    }
    AddressRange::parse(text).map_err(|error| error.to_string())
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
            let parsed = parsed.map(|range| (range.to_string(), range.address(0).to_string()));
            let expected = expected.map(|(range, first)| (range.to_owned(), first.to_owned()));
            assert_eq!(parsed, expected, "{text}");
        }
    }
}
