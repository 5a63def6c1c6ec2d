//! All names of an address. The system resolver gives only the first, while a pod has one for each
//! Service that selects it.

use std::ffi::{CString, c_char, c_int};
use std::net::IpAddr;

use crate::limits::{DNS_MESSAGE_BYTES, DNS_NAME_PARTS};

const HEADER_BYTES: usize = 12;
const CLASS_INTERNET: u16 = 1;
const TYPE_PTR: u16 = 12;

/// Whether the hosts file or DNS gives `address` a name that is wanted. Blocks.
pub(super) fn any(address: IpAddr, is_wanted: impl Fn(&str) -> bool) -> bool {
    let hosts = std::fs::read("/etc/hosts").unwrap_or_default();
    if in_hosts(&String::from_utf8_lossy(&hosts), address).any(&is_wanted) {
        return true;
    }
    let names = query(address).and_then(|response| in_response(&response));
    names.is_some_and(|names| names.iter().any(|name| is_wanted(name)))
}

fn in_hosts(text: &str, address: IpAddr) -> impl Iterator<Item = &str> {
    let lines = text.lines().filter_map(move |line| {
        let mut words = line.split('#').next()?.split_whitespace();
        (words.next()?.parse::<IpAddr>().ok()?.to_canonical() == address).then_some(words)
    });
    lines.flatten()
}

/// The domain that has the PTR records of `address`.
fn reverse_domain(address: IpAddr) -> String {
    match address {
        IpAddr::V4(address) => {
            let [a, b, c, d] = address.octets();
            format!("{d}.{c}.{b}.{a}.in-addr.arpa.")
        }
        IpAddr::V6(address) => {
            let digits = format!("{:032x}", address.to_bits());
            digits.chars().rev().flat_map(|digit| [digit, '.']).chain("ip6.arpa.".chars()).collect()
        }
    }
}

/// Queries DNS through the C library, which follows resolv.conf, matches the response to the query
/// and falls back to TCP. The function is looked up, because glibc before 2.34 would not link it.
#[allow(unsafe_code)] // res_query has no safe wrapper among the dependencies
fn query(address: IpAddr) -> Option<Vec<u8>> {
    type Query = unsafe extern "C" fn(*const c_char, c_int, c_int, *mut u8, c_int) -> c_int;
    let domain = CString::new(reverse_domain(address)).ok()?;
    let mut response = vec![0; DNS_MESSAGE_BYTES.into()];
    // SAFETY: the symbol is null or res_query(3), which has this signature and keeps its state per
    // thread. Both strings are terminated, and the buffer is valid for the length given.
    let length = unsafe {
        let symbol = libc::dlsym(libc::RTLD_DEFAULT, c"res_query".as_ptr());
        std::mem::transmute::<*mut libc::c_void, Option<Query>>(symbol)?(
            domain.as_ptr(),
            CLASS_INTERNET.into(),
            TYPE_PTR.into(),
            response.as_mut_ptr(),
            DNS_MESSAGE_BYTES.into(),
        )
    };
    response.truncate(length.try_into().ok()?);
    Some(response)
}

/// The targets of the PTR records among the answers, or `None` if the message is malformed.
fn in_response(message: &[u8]) -> Option<Vec<String>> {
    let number = |offset: usize| Some(u16::from_be_bytes(*message.get(offset..)?.first_chunk()?));
    let questions = number(4)?;
    let answers = number(6)?;
    let mut offset = HEADER_BYTES;
    let mut names = Vec::new();
    for _ in 0..questions {
        // The type and the class follow the name.
        offset = name_at(message, offset)?.1 + 4;
    }
    for _ in 0..answers {
        // The type, the class, the TTL and the length of the data follow the name.
        let (_, fields) = name_at(message, offset)?;
        let data = fields + 10;
        if number(fields)? == TYPE_PTR {
            names.push(name_at(message, data)?.0);
        }
        offset = data + usize::from(number(data - 2)?);
    }
    Some(names)
}

/// A name, which may be compressed, and the offset after it.
fn name_at(message: &[u8], mut offset: usize) -> Option<(String, usize)> {
    let mut labels = Vec::new();
    let mut end = None;
    for _ in 0..DNS_NAME_PARTS {
        match usize::from(*message.get(offset)?) {
            0 => return Some((labels.join("."), end.unwrap_or(offset + 1))),
            length @ 1..64 => {
                let label = str::from_utf8(message.get(offset + 1..=offset + length)?).ok();
                labels.push(label.filter(|label| !label.contains('.'))?);
                offset += 1 + length;
            }
            pointer @ 0xc0.. => {
                end.get_or_insert(offset + 2);
                offset = (pointer & 0x3f) << 8 | usize::from(*message.get(offset + 1)?);
            }
            _ => return None,
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A response about `a.svc` with these types and data.
    fn response(answers: &[(u8, &[u8])]) -> Vec<u8> {
        let mut message = vec![0, 0, 0x85, 0x80, 0, 1, 0, answers.len() as u8, 0, 0, 0, 0];
        message.extend(b"\x01a\x03svc\0\0\x0c\0\x01");
        for (kind, data) in answers {
            message.extend([0xc0, 12, 0, *kind, 0, 1, 0, 0, 0, 1, 0, data.len() as u8]);
            message.extend(*data);
        }
        message
    }

    #[test]
    fn every_ptr_record_is_read() {
        let whole = response(&[(5, b"\x05alias\0"), (12, b"\x01b\0"), (12, b"\x01c\xc0\x0e")]);
        assert_eq!(in_response(&whole).unwrap(), ["b", "c.svc"]);
        assert!((0..whole.len()).all(|length| in_response(&whole[..length]).is_none()));
    }

    #[test]
    fn a_loop_and_a_label_with_a_dot_are_malformed() {
        for data in [&b"\xc0\x23"[..], b"\x05b.svc\0"] {
            assert_eq!(in_response(&response(&[(12, data)])), None);
        }
    }

    #[test]
    fn every_line_and_alias_of_the_hosts_file_counts() {
        let text = "192.0.2.1 a\tb # c\n192.0.2.10 d\n#192.0.2.1 e\n\n ::ffff:192.0.2.1 f\r\n";
        assert_eq!(in_hosts(text, [192, 0, 2, 1].into()).collect::<Vec<_>>(), ["a", "b", "f"]);
    }

    #[test]
    fn addresses_are_reversed() {
        assert_eq!(reverse_domain([192, 0, 2, 1].into()), "1.2.0.192.in-addr.arpa.");
        let expected = format!("f.1.{}8.b.d.0.1.0.0.2.ip6.arpa.", "0.".repeat(22));
        assert_eq!(reverse_domain("2001:db8::1f".parse().unwrap()), expected);
    }
}
