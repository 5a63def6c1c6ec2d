//! This machine's name and addresses.

use std::ffi::CStr;
use std::fs;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

/// Whether `address` belongs to this machine.
pub fn is_local(address: IpAddr) -> bool {
    address.is_loopback() || interfaces().iter().any(|(_, own)| *own == address)
}

/// This machine's addresses, but for the cluster IPs that kube-proxy and a DNS cache add to it.
pub fn addresses_without_services() -> Vec<IpAddr> {
    let own = interfaces().into_iter();
    let own = own.filter(|(name, _)| {
        !["kube-ipvs0", "kube-dummy-if", "nodelocaldns"].contains(&name.as_str())
    });
    own.map(|(_, address)| address).collect()
}

/// The address of the interface with the default route, preferably in the given family.
pub fn default_address(prefer_ipv6: bool) -> Option<IpAddr> {
    let table = |name: &str| fs::read_to_string(format!("/proc/net/{name}")).unwrap_or_default();
    choose(&table("route"), &table("ipv6_route"), &interfaces(), prefer_ipv6)
}

fn choose(
    routes: &str,
    ipv6_routes: &str,
    interfaces: &[(String, IpAddr)],
    prefer_ipv6: bool,
) -> Option<IpAddr> {
    // Whether the family is the less preferred one, the metric, the interface and the family.
    let mut defaults: Vec<(bool, u32, &str, bool)> = Vec::new();
    for line in routes.lines().chain(ipv6_routes.lines()) {
        match line.split_ascii_whitespace().collect::<Vec<_>>()[..] {
            [name, "00000000", _, _, _, _, metric, "00000000", ..] => {
                defaults.push((prefer_ipv6, metric.parse().unwrap_or(u32::MAX), name, false));
            }
            [_, "00", _, _, _, metric, _, _, _, name] => {
                let metric = u32::from_str_radix(metric, 16).unwrap_or(u32::MAX);
                defaults.push((!prefer_ipv6, metric, name, true));
            }
            _ => {}
        }
    }
    defaults.sort_unstable();
    let is_global = |address: &IpAddr| match address {
        IpAddr::V4(address) => !address.is_loopback() && !address.is_link_local(),
        IpAddr::V6(address) => !address.is_loopback() && !address.is_unicast_link_local(),
    };
    defaults.into_iter().find_map(|(_, _, name, is_ipv6)| {
        let own = interfaces.iter().filter(|(own, ip)| own == name && ip.is_ipv6() == is_ipv6);
        own.map(|(_, address)| *address).find(is_global)
    })
}

/// The name and address of every interface that has one.
#[allow(unsafe_code)]
fn interfaces() -> Vec<(String, IpAddr)> {
    let mut first = std::ptr::null_mut();
    // SAFETY: the argument points to a pointer that the call may overwrite.
    if unsafe { libc::getifaddrs(&raw mut first) } != 0 {
        return Vec::new();
    }
    let mut found = Vec::new();
    let mut next = first;
    // SAFETY: the entries, their NUL-terminated names and their addresses are valid until
    // `freeifaddrs`, and an address has the type that its family names.
    unsafe {
        while let Some(entry) = next.as_ref() {
            next = entry.ifa_next;
            let address = match entry.ifa_addr.as_ref().map(|any| i32::from(any.sa_family)) {
                Some(libc::AF_INET) => {
                    let address = entry.ifa_addr.cast::<libc::sockaddr_in>().read_unaligned();
                    IpAddr::V4(Ipv4Addr::from(address.sin_addr.s_addr.to_ne_bytes()))
                }
                Some(libc::AF_INET6) => {
                    let address = entry.ifa_addr.cast::<libc::sockaddr_in6>().read_unaligned();
                    IpAddr::V6(Ipv6Addr::from(address.sin6_addr.s6_addr))
                }
                _ => continue,
            };
            found.push((CStr::from_ptr(entry.ifa_name).to_string_lossy().into_owned(), address));
        }
        libc::freeifaddrs(first);
    }
    found
}

/// The host name, if it is a valid DNS name.
pub fn name() -> Option<String> {
    let name = fs::read_to_string("/proc/sys/kernel/hostname").ok()?;
    let name = name.trim().to_ascii_lowercase();
    let is_valid = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'.');
    (!name.is_empty() && name.bytes().all(is_valid)).then_some(name)
}

/// Maps a wildcard address to loopback, for use by local clients.
pub fn reachable(address: SocketAddr) -> SocketAddr {
    let ip = match address.ip() {
        ip if !ip.is_unspecified() => ip,
        IpAddr::V4(_) => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(_) => Ipv6Addr::LOCALHOST.into(),
    };
    SocketAddr::new(ip, address.port())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn default_route_with_the_lowest_metric_selects_the_address() {
        let routes = "Iface Destination Gateway Flags RefCnt Use Metric Mask MTU Window IRTT\n\
                      wlan0 00000000 0102A8C0 0003 0 0 600 00000000 0 0 0\n\
                      eth0 00000000 0100000A 0003 0 0 100 00000000 0 0 0\n\
                      docker0 000011AC 00000000 0001 0 0 0 0000FFFF 0 0 0\n";
        let any = "0".repeat(32);
        let ipv6_routes = format!(
            "{any} 00 {any} 00 {any} ffffffff 00000001 00000000 00200200 lo\n\
             {any} 00 {any} 00 {any} 00000400 00000001 00000000 00000003 eth0\n"
        );
        let interfaces = [
            ("lo", "::1"),
            ("docker0", "172.17.0.1"),
            ("wlan0", "192.168.2.7"),
            ("eth0", "fe80::1"),
            ("eth0", "10.0.0.7"),
            ("eth0", "fd00::7"),
        ]
        .map(|(name, address)| (name.to_owned(), address.parse().unwrap()));
        for (routes, ipv6_routes, prefer_ipv6, expected) in [
            (routes, &*ipv6_routes, false, Some("10.0.0.7")),
            (routes, &ipv6_routes, true, Some("fd00::7")),
            ("", &ipv6_routes, false, Some("fd00::7")),
            (routes, "", true, Some("10.0.0.7")),
            ("", "", false, None),
        ] {
            let chosen = choose(routes, ipv6_routes, &interfaces, prefer_ipv6);
            assert_eq!(chosen, expected.map(|text| text.parse().unwrap()));
        }
    }

    #[test]
    fn loopback_is_among_the_interfaces() {
        assert!(interfaces().contains(&("lo".to_owned(), Ipv4Addr::LOCALHOST.into())));
    }
}
