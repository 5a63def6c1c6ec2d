//! Addresses and networks.

use std::fmt;
use std::net::IpAddr;

use super::format::quoted;
use super::{Function, failed, text, wrong};
use crate::value::{Outcome, Value};

/// An address with the length of its network's prefix.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Cidr {
    pub(crate) address: IpAddr,
    pub(crate) prefix_length: u8,
}

impl fmt::Display for Cidr {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}/{}", self.address, self.prefix_length)
    }
}

impl Cidr {
    /// The bits of an address that name its network; `None` for the other family.
    fn network(self, address: IpAddr) -> Option<u128> {
        let (bits, width) = match (self.address, address) {
            (IpAddr::V4(_), IpAddr::V4(address)) => (u128::from(address.to_bits()), 32),
            (IpAddr::V6(_), IpAddr::V6(address)) => (address.to_bits(), 128),
            _ => return None,
        };
        Some(bits.checked_shr(width - u32::from(self.prefix_length)).unwrap_or(0))
    }

    fn contains(self, address: IpAddr) -> bool {
        self.network(address).is_some_and(|network| Some(network) == self.network(self.address))
    }

    fn masked(self) -> Cidr {
        let network = self.network(self.address).unwrap_or(0);
        let address = match self.address {
            IpAddr::V4(_) => {
                let bits = network.checked_shl(32 - u32::from(self.prefix_length)).unwrap_or(0);
                IpAddr::V4(std::net::Ipv4Addr::from_bits(bits as u32))
            }
            IpAddr::V6(_) => {
                let bits = network.checked_shl(128 - u32::from(self.prefix_length)).unwrap_or(0);
                IpAddr::V6(std::net::Ipv6Addr::from_bits(bits))
            }
        };
        Cidr { address, ..self }
    }
}

pub(super) fn function(name: &str) -> Option<Function> {
    Some(match name {
        "ip" => |_, arguments| match arguments {
            [Value::Cidr(cidr)] => Ok(Value::Ip(cidr.address)),
            _ => address(text(arguments, 0)?).map_or_else(failed, |ip| Ok(Value::Ip(ip))),
        },
        "isIP" => |_, arguments| Ok(Value::Bool(address(text(arguments, 0)?).is_ok())),
        "ip.isCanonical" => |_, arguments| {
            let text = text(arguments, 0)?;
            address(text).map_or_else(failed, |ip| Ok(Value::Bool(ip.to_string() == **text)))
        },
        "family" => |_, arguments| match arguments {
            [Value::Ip(address)] => Ok(Value::Int(if address.is_ipv4() { 4 } else { 6 })),
            _ => wrong(),
        },
        "isUnspecified" => |_, arguments| is(arguments, IpAddr::is_unspecified),
        "isLoopback" => |_, arguments| is(arguments, IpAddr::is_loopback),
        "isLinkLocalMulticast" => |_, arguments| is(arguments, is_link_local_multicast),
        "isLinkLocalUnicast" => |_, arguments| is(arguments, is_link_local_unicast),
        "isGlobalUnicast" => |_, arguments| {
            is(arguments, |address| {
                let is_broadcast = matches!(address, IpAddr::V4(address) if address.is_broadcast());
                !is_broadcast
                    && !address.is_unspecified()
                    && !address.is_loopback()
                    && !address.is_multicast()
                    && !is_link_local_unicast(address)
            })
        },
        "cidr" => |_, arguments| match network(text(arguments, 0)?) {
            Ok(cidr) => Ok(Value::Cidr(cidr)),
            Err(problem) => failed(format!(
                "network address parse error during conversion from string: {problem}"
            )),
        },
        "isCIDR" => |_, arguments| Ok(Value::Bool(network(text(arguments, 0)?).is_ok())),
        "containsIP" => |_, arguments| match arguments {
            [Value::Cidr(cidr), Value::Ip(address)] => Ok(Value::Bool(cidr.contains(*address))),
            [Value::Cidr(cidr), Value::String(text)] => match address(text) {
                Ok(address) => Ok(Value::Bool(cidr.contains(address))),
                Err(_) => wrong(),
            },
            _ => wrong(),
        },
        "containsCIDR" => |_, arguments| {
            let (cidr, other) = match arguments {
                [Value::Cidr(cidr), Value::Cidr(other)] => (cidr, *other),
                [Value::Cidr(cidr), Value::String(text)] => match network(text) {
                    Ok(other) => (cidr, other),
                    Err(_) => return wrong(),
                },
                _ => return wrong(),
            };
            let is_smaller = cidr.prefix_length <= other.prefix_length;
            Ok(Value::Bool(is_smaller && cidr.contains(other.address)))
        },
        "prefixLength" => |_, arguments| match arguments {
            [Value::Cidr(cidr)] => Ok(Value::Int(i64::from(cidr.prefix_length))),
            _ => wrong(),
        },
        "isMask" => |_, arguments| match arguments {
            [Value::Cidr(cidr)] => Ok(Value::Bool(cidr.masked() == *cidr)),
            _ => wrong(),
        },
        "masked" => |_, arguments| match arguments {
            [Value::Cidr(cidr)] => Ok(Value::Cidr(cidr.masked())),
            _ => wrong(),
        },
        _ => return None,
    })
}

fn is<'a>(arguments: &[Value<'a>], of: fn(&IpAddr) -> bool) -> Outcome<'a> {
    match arguments {
        [Value::Ip(address)] => Ok(Value::Bool(of(address))),
        _ => wrong(),
    }
}

fn is_link_local_unicast(address: &IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => address.is_link_local(),
        IpAddr::V6(address) => address.is_unicast_link_local(),
    }
}

fn is_link_local_multicast(address: &IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => address.octets()[..3] == [224, 0, 0],
        IpAddr::V6(address) => address.segments()[0] & 0xff0f == 0xff02,
    }
}

/// Parses an IP address, with Go's error texts for the common mistakes.
fn address(text: &str) -> Result<IpAddr, String> {
    let quoted_text = quoted(text.as_bytes());
    let (plain, zone) = text.split_once('%').unwrap_or((text, ""));
    match plain.parse::<IpAddr>() {
        Ok(IpAddr::V6(_)) if !zone.is_empty() => {
            Err(format!("IP address {quoted_text} with zone value is not allowed"))
        }
        Ok(IpAddr::V6(address)) if address.to_ipv4_mapped().is_some() => {
            Err(format!("IPv4-mapped IPv6 address {quoted_text} is not allowed"))
        }
        Ok(address) if plain.len() == text.len() => Ok(address),
        _ => {
            let problem = address_problem(text);
            Err(format!(
                "IP Address {quoted_text} parse error during conversion from string: {problem}"
            ))
        }
    }
}

fn address_problem(text: &str) -> String {
    let first = text.find(['.', ':']).and_then(|at| text[at..].chars().next());
    let problem = match first {
        Some('.') => ipv4_problem(text),
        Some(_) => ipv6_problem(text),
        None => "unable to parse IP".to_owned(),
    };
    format!("ParseAddr({}): {problem}", quoted(text.as_bytes()))
}

fn ipv4_problem(text: &str) -> String {
    if let Some(at) = text.find(|c: char| !c.is_ascii_digit() && c != '.') {
        return format!("unexpected character (at {})", quoted(&text.as_bytes()[at..]));
    }
    let mut at = 0;
    for (index, field) in text.split('.').enumerate() {
        if index == 4 {
            return "IPv4 address too long".to_owned();
        }
        if field.is_empty() {
            let rest = quoted(&text.as_bytes()[at..]);
            return format!("IPv4 field must have at least one digit (at {rest})");
        }
        if field.len() > 1 && field.starts_with('0') {
            return "IPv4 field has octet with leading zero".to_owned();
        }
        if field.parse::<u8>().is_err() {
            return "IPv4 field has value >255".to_owned();
        }
        at += field.len() + 1;
    }
    "IPv4 address too short".to_owned()
}

/// The first mistake, from the left, in a text that is not an IPv6 address.
fn ipv6_problem(text: &str) -> String {
    const GROUPS: usize = 8;
    let at = |problem: &str, rest: &str| format!("{problem} (at {})", quoted(rest.as_bytes()));
    let plain = match text.split_once('%') {
        Some((_, "")) => return "zone must be a non-empty string".to_owned(),
        Some((plain, _)) => plain,
        None => text,
    };
    let mut has_gap = plain.starts_with("::");
    let mut rest = plain.strip_prefix("::").unwrap_or(plain);
    let mut groups = 0;
    while groups < GROUPS && !rest.is_empty() {
        let after = rest.trim_start_matches(|one: char| one.is_ascii_hexdigit());
        match rest.len() - after.len() {
            0 => return at("each colon-separated field must have at least one digit", rest),
            1..=4 => groups += 1,
            _ => return at("each group must have 4 or less digits", rest),
        }
        if after.starts_with('.') {
            groups += 1;
            if !has_gap && groups != GROUPS {
                return at(
                    "embedded IPv4 address must replace the final 2 fields of the address",
                    rest,
                );
            } else if groups > GROUPS {
                return at(
                    "too many hex fields to fit an embedded IPv4 at the end of the address",
                    rest,
                );
            } else if rest.parse::<std::net::Ipv4Addr>().is_err() {
                return ipv4_problem(rest);
            }
            rest = "";
        } else if let Some(next) = after.strip_prefix("::") {
            if std::mem::replace(&mut has_gap, true) {
                return at("multiple :: in address", &after[1..]);
            }
            rest = next;
        } else {
            rest = match after.strip_prefix(':') {
                Some("") => return at("colon must be followed by more characters", after),
                Some(next) => next,
                None if after.is_empty() => after,
                None => return at("unexpected character, want colon", after),
            };
        }
    }
    match (rest, groups) {
        ("", GROUPS) if has_gap => "the :: must expand to at least one field of zeros".to_owned(),
        ("", _) => "address string too short".to_owned(),
        _ => at("trailing garbage after address", rest),
    }
}

fn network(text: &str) -> Result<Cidr, String> {
    let problem = |problem: String| {
        let quoted_text = quoted(text.as_bytes());
        Err(format!(
            "network address parse error during conversion from string: netip.ParsePrefix({quoted_text}): {problem}"
        ))
    };
    let Some((address_text, bits)) = text.rsplit_once('/') else {
        return problem("no '/'".to_owned());
    };
    let Ok(address) = address_text.parse::<IpAddr>() else {
        return problem(address_problem(address_text));
    };
    let is_number = !bits.is_empty() && bits.bytes().all(|byte| byte.is_ascii_digit());
    if !is_number || (bits.len() > 1 && bits.starts_with('0')) || bits.len() > 3 {
        return problem(format!("bad bits after slash: {}", quoted(bits.as_bytes())));
    }
    let width = if address.is_ipv4() { 32 } else { 128 };
    let Some(prefix_length) = bits.parse::<u8>().ok().filter(|bits| *bits <= width) else {
        return problem("prefix length out of range".to_owned());
    };
    if matches!(address, IpAddr::V6(address) if address.to_ipv4_mapped().is_some()) {
        let quoted_text = quoted(text.as_bytes());
        return Err(format!("IPv4-mapped IPv6 address {quoted_text} is not allowed"));
    }
    Ok(Cidr { address, prefix_length })
}
