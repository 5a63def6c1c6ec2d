//! The string formats of OpenAPI schemas, as kube-apiserver validates them.

use std::net::{Ipv4Addr, Ipv6Addr};

use mainstay_request::Lazy;
use regex::Regex;

use crate::library::time::{parse_duration, parse_timestamp};
use crate::library::url::Url;

/// The check for a `format`, in whose name dashes are ignored. `None` for an unknown format.
pub fn checker(format: &str) -> Option<fn(&str) -> bool> {
    if format.is_empty() {
        return None;
    }
    Some(match format.replace('-', "").as_str() {
        "bsonobjectid" => |text| is_hexadecimal(text, 24),
        "uri" => |text| text == "*" || Url::parse(text).is_ok(),
        "email" => is_email,
        "hostname" => is_hostname,
        "ipv4" => |text| text.contains('.') && address_bits(text).is_some(),
        "ipv6" => |text| text.parse::<Ipv6Addr>().is_ok(),
        "cidr" => is_cidr,
        "mac" => is_mac,
        "uuid" => is_uuid,
        "uuid3" => |text| uuid_digits(text).is_some_and(|(version, _)| version == b'3'),
        "uuid4" => |text| is_versioned_uuid(text, b'4'),
        "uuid5" => |text| is_versioned_uuid(text, b'5'),
        "isbn" => |text| is_isbn10(text) || is_isbn13(text),
        "isbn10" => is_isbn10,
        "isbn13" => is_isbn13,
        "creditcard" => is_credit_card,
        "ssn" => is_social_security_number,
        "hexcolor" => |text| {
            let digits = text.strip_prefix('#').unwrap_or(text);
            is_hexadecimal(digits, 3) || is_hexadecimal(digits, 6)
        },
        "rgbcolor" => is_rgb_color,
        "byte" => is_base64,
        "password" => |_| true,
        "date" => is_date,
        "duration" => |text| duration(text).is_some(),
        "datetime" => is_date_time,
        "k8sshortname" => |text| text.len() <= 63 && is_label(text),
        "k8slongname" => |text| text.len() <= 253 && text.split('.').all(is_label),
        _ => return None,
    })
}

fn is_hexadecimal(text: &str, length: usize) -> bool {
    text.len() == length && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

fn decimal(text: &str) -> Option<u32> {
    text.bytes().all(|byte| byte.is_ascii_digit()).then(|| text.parse().ok())?
}

fn is_label(text: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    !text.is_empty()
        && text.bytes().all(is_allowed)
        && !text.starts_with('-')
        && !text.ends_with('-')
}

/// A single label may have a dash only in second position; the last of several has only letters.
fn is_hostname(text: &str) -> bool {
    static NAME: Lazy<Regex> = Lazy::new(|| {
        let any = r"[0-9\pS\pL]";
        let pattern = format!(r"^(?:{any}-?{any}*|(?:{any}(?:[-{any}]*{any})?\.)+\pL\pL+)$");
        Regex::new(&pattern).expect("the pattern is valid")
    });
    text.len() <= 255 && text.split('.').all(|label| label.len() <= 63) && NAME.is_match(text)
}

/// The width of an IP address. Kubernetes allows leading zeros in its numbers.
fn address_bits(text: &str) -> Option<u32> {
    let dotted = |text: &str| {
        let octets = text.split('.').map(|octet| u8::try_from(decimal(octet)?).ok());
        <[u8; 4]>::try_from(octets.collect::<Option<Vec<u8>>>()?).ok().map(Ipv4Addr::from)
    };
    let Some((groups, last)) = text.rsplit_once(':') else { return dotted(text).map(|_| 32) };
    let trimmed = |group: &str| {
        let surplus = group.len().saturating_sub(4);
        group[group.bytes().take(surplus).take_while(|byte| *byte == b'0').count()..].to_owned()
    };
    let groups: Vec<String> = groups.split(':').map(trimmed).collect();
    let last = if last.contains('.') { dotted(last)?.to_string() } else { trimmed(last) };
    format!("{}:{last}", groups.join(":")).parse::<Ipv6Addr>().ok().map(|_| 128)
}

fn is_cidr(text: &str) -> bool {
    let lengths =
        text.split_once('/').and_then(|(ip, prefix)| decimal(prefix).zip(address_bits(ip)));
    lengths.is_some_and(|(prefix, bits)| prefix <= bits)
}

/// An EUI-48, EUI-64 or 20-octet InfiniBand address.
fn is_mac(text: &str) -> bool {
    [(':', 2), ('-', 2), ('.', 4)].into_iter().any(|(separator, width)| {
        let mut groups = text.split(separator);
        [12, 16, 40].contains(&(groups.clone().count() * width))
            && groups.all(|group| is_hexadecimal(group, width))
    })
}

/// The version and variant digits of a UUID, whose dashes are optional.
fn uuid_digits(text: &str) -> Option<(u8, u8)> {
    let mut rest = text;
    let mut first_digits = [0; 5];
    for (index, length) in [8, 4, 4, 4, 12].into_iter().enumerate() {
        if index > 0 {
            rest = rest.strip_prefix('-').unwrap_or(rest);
        }
        let (group, after) = rest.split_at_checked(length)?;
        first_digits[index] = is_hexadecimal(group, length).then(|| group.as_bytes()[0])?;
        rest = after;
    }
    rest.is_empty().then_some((first_digits[2], first_digits[3]))
}

pub(crate) fn is_uuid(text: &str) -> bool {
    uuid_digits(text).is_some()
}

fn is_versioned_uuid(text: &str, expected: u8) -> bool {
    uuid_digits(text)
        .is_some_and(|(version, variant)| version == expected && b"89abAB".contains(&variant))
}

/// The digits of an ISBN. A final `X` is ten.
fn isbn_digits(text: &str, length: usize) -> Option<Vec<u32>> {
    let signs = text.chars().filter(|sign| !sign.is_ascii_whitespace() && *sign != '-');
    let digit = |(index, sign): (usize, char)| match sign {
        'X' if length == 10 && index == 9 => Some(10),
        sign => sign.to_digit(10),
    };
    signs.enumerate().map(digit).collect::<Option<Vec<u32>>>().filter(|all| all.len() == length)
}

fn is_isbn10(text: &str) -> bool {
    let sum = |digits: Vec<u32>| digits.iter().zip(1..).map(|(d, weight)| d * weight).sum::<u32>();
    isbn_digits(text, 10).map(sum).is_some_and(|sum| sum.is_multiple_of(11))
}

fn is_isbn13(text: &str) -> bool {
    let weights = [1, 3].into_iter().cycle();
    let sum = |digits: Vec<u32>| digits.iter().zip(weights).map(|(d, w)| d * w).sum::<u32>();
    isbn_digits(text, 13).map(sum).is_some_and(|sum| sum.is_multiple_of(10))
}

/// A number of a known issuer with a valid Luhn checksum. Everything but digits is ignored.
fn is_credit_card(text: &str) -> bool {
    let digits: String = text.chars().filter(char::is_ascii_digit).collect();
    let prefixes: &[&str] = match digits.len() {
        13 => &["4"],
        14 => &["300", "301", "302", "303", "304", "305", "36", "38"],
        15 => &["34", "37", "2131", "1800"],
        16 => &["4", "51", "52", "53", "54", "55", "6011", "65", "35"],
        _ => return false,
    };
    let luhn = digits.bytes().rev().enumerate().map(|(index, digit)| {
        let value = u32::from(digit - b'0') << (index % 2);
        value / 10 + value % 10
    });
    prefixes.iter().any(|prefix| digits.starts_with(prefix)) && luhn.sum::<u32>().is_multiple_of(10)
}

fn is_social_security_number(text: &str) -> bool {
    let mut groups = text.split(['-', ' ']);
    let is_group =
        |length| groups.next().is_some_and(|g| g.len() == length && decimal(g).is_some());
    text.len() == 11 && [3, 2, 4].into_iter().all(is_group)
}

fn is_rgb_color(text: &str) -> bool {
    let is_channel = |channel: &str| {
        let channel = channel.trim_ascii();
        channel.parse::<u8>().is_ok_and(|value| value.to_string() == channel)
    };
    let channels = text.strip_prefix("rgb(").and_then(|rest| rest.strip_suffix(')'));
    channels.is_some_and(|all| all.split(',').count() == 3 && all.split(',').all(is_channel))
}

/// Padded base64 of at least one byte.
pub(crate) fn is_base64(text: &str) -> bool {
    let digits = text.trim_end_matches('=');
    !digits.is_empty()
        && text.len().is_multiple_of(4)
        && text.len() - digits.len() <= 2
        && digits.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+/".contains(&byte))
}

pub(crate) fn is_date(text: &str) -> bool {
    // Timestamps start in the year 1. The year 0 has the calendar of the year 2000.
    let date =
        text.strip_prefix("0000").map_or_else(|| text.to_owned(), |rest| format!("2000{rest}"));
    text.len() == 10 && parse_timestamp(&format!("{date}T00:00:00Z")).is_some()
}

/// RFC 3339 in either case. Only the syntax of the offset is checked.
pub fn is_date_time(text: &str) -> bool {
    static TIME: Lazy<Regex> = Lazy::new(|| {
        let pattern =
            r"^(?:[01][0-9]|2[0-3])(?::[0-5][0-9]){2}(?:.[0-9]+)?(?:[zZ]|[+-][0-9]{2}:[0-9]{2})$";
        Regex::new(pattern).expect("the pattern is valid")
    });
    let mut parts = text.split(['t', 'T']);
    parts.next().is_some_and(is_date) && parts.next().is_some_and(|time| TIME.is_match(time))
}

/// A duration in nanoseconds: Go's syntax, or else the sum of all parts such as `3 days` or `1w`.
pub(crate) fn duration(text: &str) -> Option<i64> {
    const SECOND: i64 = 1_000_000_000;
    // The abbreviations of a unit, the prefix of its long names, and its length.
    const UNITS: [(&[&str], &str, i64); 8] = [
        (&["ns"], "nano", 1),
        (&["us", "\u{b5}s"], "micro", 1000),
        (&["ms"], "milli", 1_000_000),
        (&["s"], "sec", SECOND),
        (&["m"], "min", 60 * SECOND),
        (&["h", "hr"], "hour", 3600 * SECOND),
        (&["d"], "day", 86_400 * SECOND),
        (&["w", "wk"], "week", 604_800 * SECOND),
    ];
    static PART: Lazy<Regex> = Lazy::new(|| {
        Regex::new(r"([0-9]+)[\t\n\f\r ]*([A-Za-z\x{b5}]+)").expect("the pattern is valid")
    });
    if let Some(nanoseconds) = parse_duration(text) {
        return Some(nanoseconds);
    }
    let mut total = None;
    for part in PART.captures_iter(text) {
        let count = part[1].parse::<i64>().ok()?;
        let name = part[2].to_ascii_lowercase();
        let unit =
            UNITS.iter().find(|(short, long, _)| short.contains(&&*name) || name.starts_with(long));
        if let Some((_, _, length)) = unit {
            total = Some(count.wrapping_mul(*length).wrapping_add(total.unwrap_or(0)));
        }
    }
    total
}

/// An RFC 5322 mailbox: `a@b`, `a@b (Name)` or `Name <a@b>`.
fn is_email(text: &str) -> bool {
    static MAILBOX: Lazy<Regex> = Lazy::new(|| {
        let atom = r#"[^\x00-\x20\x7f()<>\[\]:;@\\,".]+"#;
        let quoted = r#""(?:[^\x00-\x08\x0a-\x1f\x7f"\\]|\\[^\x00-\x08\x0a-\x1f\x7f])"#;
        let dotted = format!(r"{atom}(?:\.{atom})*");
        let address =
            format!(r#"[ \t]*(?:{dotted}|{quoted}+")@[ \t]*(?:{dotted}|\[[0-9a-fA-F:.]+\])"#);
        let comments = r"(?:[ \t]|\([^()]*\))*";
        let name = format!(r#"(?:(?:{atom}|\.|{quoted}*"){comments})*"#);
        let pattern = format!(r"^(?:{address}|[ \t]*{name}<{address}>){comments}$");
        Regex::new(&pattern).expect("the pattern is valid")
    });
    MAILBOX.is_match(text)
}
