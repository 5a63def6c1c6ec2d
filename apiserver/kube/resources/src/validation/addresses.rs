//! Validation of IP addresses and CIDR ranges.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use mainstay_machinery::feature;
use mainstay_machinery::object::Object;

use super::field_ref::{Errors, FieldRef};
use crate::Features;

pub(crate) const ADDRESS: &str = "must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)";
const RANGE: &str = "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)";

/// Parses an address, allowing the leading zeros that old objects may have.
pub fn parse_leniently(text: &str) -> Option<IpAddr> {
    if let Ok(address) = text.parse() {
        return Some(address);
    }
    let octets: Vec<&str> = text.split('.').collect();
    let is_number = |octet: &&str| {
        !octet.is_empty() && octet.len() <= 8 && octet.bytes().all(|byte| byte.is_ascii_digit())
    };
    if octets.len() != 4 || !octets.iter().all(is_number) {
        return None;
    }
    let numbers: Option<Vec<u8>> = octets.iter().map(|octet| octet.parse().ok()).collect();
    let numbers: [u8; 4] = numbers?.try_into().ok()?;
    Some(IpAddr::V4(Ipv4Addr::from(numbers)))
}

pub(crate) fn parse_range_leniently(text: &str) -> Option<(IpAddr, u32)> {
    let (address, bits) = text.split_once('/')?;
    let address = parse_leniently(address)?;
    let most = if address.is_ipv4() { 32 } else { 128 };
    let is_number = !bits.is_empty() && bits.bytes().all(|byte| byte.is_ascii_digit());
    let bits: u32 = bits.parse().ok().filter(|bits| is_number && *bits <= most)?;
    Some((address, bits))
}

/// Requires an address without leading zeros. IPv6 may be in any notation.
/// Without the StrictIPCIDRValidation gate, any address that can be parsed is accepted.
pub(crate) fn lenient_address(field: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    if parse_leniently(field.text()).is_none() || features.has(feature!(StrictIPCIDRValidation)) {
        unambiguous_address(field, errors);
    }
}

fn unambiguous_address(field: &FieldRef<'_>, errors: &mut Errors) {
    let text = field.text();
    let Some(address) = parse_leniently(text) else {
        errors.push(field.invalid_text(ADDRESS));
        return;
    };
    let mapped = matches!(address, IpAddr::V6(six) if six.to_ipv4_mapped().is_some());
    if text.parse::<IpAddr>().is_err() {
        errors.push(field.invalid_text("must not have leading 0s"));
    } else if mapped {
        errors.push(field.invalid_text("must not be an IPv4-mapped IPv6 address"));
    }
}

/// Requires an address in canonical form.
pub(crate) fn strict_address(field: &FieldRef<'_>, errors: &mut Errors) {
    let before = errors.len();
    unambiguous_address(field, errors);
    let text = field.text();
    let address = parse_leniently(text).filter(|address| address.to_string() != text);
    if let Some(address) = address.filter(|_| errors.len() == before) {
        errors.push(field.invalid_text(format!("must be in canonical form (\"{address}\")")));
    }
}

/// Requires a CIDR without leading zeros or host bits. IPv6 may be in any notation.
/// Without the StrictIPCIDRValidation gate, any CIDR that can be parsed is accepted.
pub(crate) fn lenient_range(field: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    if parse_range_leniently(field.text()).is_none()
        || features.has(feature!(StrictIPCIDRValidation))
    {
        unambiguous_range(field, errors);
    }
}

fn unambiguous_range(field: &FieldRef<'_>, errors: &mut Errors) {
    let text = field.text();
    let Some((address, bits)) = parse_range_leniently(text) else {
        errors.push(field.invalid_text(RANGE));
        return;
    };
    let (host, length) = text.split_once('/').unwrap_or((text, ""));
    let zeros = host.parse::<IpAddr>().is_err() || (length.len() > 1 && length.starts_with('0'));
    let mapped = matches!(address, IpAddr::V6(six) if six.to_ipv4_mapped().is_some());
    if zeros {
        errors.push(field.invalid_text("must not have leading 0s in IP or prefix length"));
    } else if mapped {
        errors.push(field.invalid_text("must not have an IPv4-mapped IPv6 address"));
    } else if masked(address, bits) != address {
        errors.push(field.invalid_text("must not have bits set beyond the prefix length"));
    }
}

/// A warning for an address that is not in canonical form.
pub(crate) fn warning(field: &FieldRef<'_>) -> Option<String> {
    let path = field.path();
    let text = field.text();
    let address = parse_leniently(text)?;
    let mapped = match address {
        IpAddr::V6(six) => six.to_ipv4_mapped(),
        IpAddr::V4(_) => None,
    };
    if let Some(four) = mapped {
        return Some(format!(
            "{path}: non-standard IP address \"{text}\" is invalid: use \"{four}\""
        ));
    }
    if text.parse::<IpAddr>().is_err() {
        return Some(format!(
            "{path}: non-standard IP address \"{text}\" is invalid: use \"{address}\""
        ));
    }
    let is_canonical = address.is_ipv4() || address.to_string() == text;
    (!is_canonical).then(|| {
        format!(
            "{path}: IPv6 address \"{text}\" should be in RFC 5952 canonical format (\"{address}\")"
        )
    })
}

/// Warnings for a CIDR that is ambiguous or not in canonical form.
pub(crate) fn range_warnings(field: &FieldRef<'_>) -> Vec<String> {
    let path = field.path();
    let text = field.text();
    let Some((address, bits)) = parse_range_leniently(text) else { return Vec::new() };
    let mut warnings = Vec::new();
    let range = format!("{}/{bits}", masked(address, bits));
    if masked(address, bits) != address {
        let all = if address.is_ipv4() { 32 } else { 128 };
        warnings.push(format!(
            "{path}: CIDR value \"{text}\" is ambiguous in this context (should be \"{range}\" or \"{address}/{all}\"?)"
        ));
    }
    let (host, length) = text.split_once('/').unwrap_or((text, ""));
    let zeros = host.parse::<IpAddr>().is_err() || (length.len() > 1 && length.starts_with('0'));
    if zeros {
        warnings.push(format!(
            "{path}: non-standard CIDR value \"{text}\" is invalid: use \"{range}\""
        ));
    }
    if warnings.is_empty() && address.is_ipv6() && format!("{address}/{bits}") != text {
        warnings.push(format!(
            "{path}: IPv6 CIDR value \"{text}\" should be in RFC 5952 canonical format (\"{address}/{bits}\")"
        ));
    }
    warnings
}

/// The network address of a range.
fn masked(address: IpAddr, bits: u32) -> IpAddr {
    match address {
        IpAddr::V4(four) => {
            let mask = u32::MAX.checked_shl(32 - bits).unwrap_or(0);
            IpAddr::V4(Ipv4Addr::from(u32::from(four) & mask))
        }
        IpAddr::V6(six) => {
            let mask = u128::MAX.checked_shl(128 - bits).unwrap_or(0);
            IpAddr::V6(Ipv6Addr::from(u128::from(six) & mask))
        }
    }
}

/// Requires a CIDR in canonical form.
pub(crate) fn strict_range(field: &FieldRef<'_>, errors: &mut Errors) {
    let before = errors.len();
    unambiguous_range(field, errors);
    let range = parse_range_leniently(field.text());
    let range = range.map(|(address, bits)| format!("{address}/{bits}"));
    let range = range.filter(|range| errors.len() == before && range != field.text());
    if let Some(range) = range {
        errors.push(field.invalid_text(format!("must be in canonical form (\"{range}\")")));
    }
}

/// Whether `inner` is a strict subset of `outer`. True if either is invalid.
pub(crate) fn lies_within(inner: &str, outer: &str) -> bool {
    match (parse_range_leniently(inner), parse_range_leniently(outer)) {
        (Some((inner, inner_bits)), Some((outer, bits))) => {
            inner.is_ipv4() == outer.is_ipv4()
                && inner_bits > bits
                && masked(inner, bits) == masked(outer, bits)
        }
        _ => true,
    }
}

/// Refuses endpoint addresses that other hosts cannot reach.
pub(crate) fn reachable(field: &FieldRef<'_>, errors: &mut Errors) {
    let Some(address) = parse_leniently(field.text()) else { return };
    if address.is_unspecified() {
        let detail = format!("may not be unspecified ({})", field.text());
        errors.push(field.invalid_text(detail));
    }
    if address.is_loopback() {
        errors.push(field.invalid_text("may not be in the loopback range (127.0.0.0/8, ::1/128)"));
    }
    let (link_local, link_local_multicast) = match address {
        IpAddr::V4(four) => (four.is_link_local(), four.octets()[..3] == [224, 0, 0]),
        IpAddr::V6(six) => {
            let first = six.segments()[0];
            (first & 0xffc0 == 0xfe80, first & 0xff0f == 0xff02)
        }
    };
    if link_local {
        let detail = "may not be in the link-local range (169.254.0.0/16, fe80::/10)";
        errors.push(field.invalid_text(detail));
    }
    if link_local_multicast {
        let detail = "may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)";
        errors.push(field.invalid_text(detail));
    }
}

/// Requires the address of a network interface with its prefix length, in canonical form.
pub(crate) fn interface_address(field: &FieldRef<'_>, errors: &mut Errors) {
    let Some((address, bits)) = parse_range_leniently(field.text()) else {
        return errors.push(field.invalid_text(
            "must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)",
        ));
    };
    let canonical = format!("{address}/{bits}");
    if canonical != field.text() {
        errors.push(field.invalid_text(format!("must be in canonical form (\"{canonical}\")")));
    }
}

/// The warnings about the addresses in `status.loadBalancer`.
pub(crate) fn load_balancer_warnings(object: &Object) -> Vec<String> {
    let points = FieldRef::of(object, "status").descend(&["loadBalancer", "ingress"]).items();
    points.iter().filter_map(|point| warning(&point.child("ip").with_path(point.path()))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_and_ranges() {
        type Case = (fn(&FieldRef<'_>, &mut Errors), &'static str, usize);
        let lenient_address = |field: &FieldRef<'_>, errors: &mut Errors| {
            lenient_address(field, errors, &Features::default())
        };
        let lenient_range = |field: &FieldRef<'_>, errors: &mut Errors| {
            lenient_range(field, errors, &Features::default())
        };
        let cases: &[Case] = &[
            (lenient_address, "010.0.0.1", 1),
            (lenient_address, "2001:DB8::1", 0),
            (lenient_address, "x", 1),
            (strict_address, "10.0.0.1", 0),
            (strict_address, "010.0.0.1", 1),
            (strict_address, "::ffff:1.2.3.4", 1),
            (strict_address, "2001:DB8::1", 1),
            (strict_range, "10.0.0.0/8", 0),
            (strict_range, "10.0.0.1/8", 1),
            (strict_range, "10.0.0.0/33", 1),
            (strict_range, "2001:db8::/064", 1),
            (lenient_range, "10.0.0.1/8", 1),
            (lenient_range, "2001:DB8::/32", 0),
            (reachable, "127.0.0.1", 1),
            (reachable, "0.0.0.0", 1),
            (reachable, "169.254.1.1", 1),
            (reachable, "ff02::1", 1),
            (reachable, "10.0.0.1", 0),
        ];
        for (rule, text, expected) in cases {
            let value = (*text).into();
            let mut errors = Errors::new();
            rule(&FieldRef::at("f", &value), &mut errors);
            assert_eq!(errors.len(), *expected, "{text}: {errors:?}");
        }
        assert!(lies_within("10.1.0.0/16", "10.0.0.0/8"));
        assert!(!lies_within("11.0.0.0/16", "10.0.0.0/8"));
    }
}
