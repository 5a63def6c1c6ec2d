//! Resolves YAML scalars to null, booleans, numbers or strings by the YAML 1.1 rules of go-yaml.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use granit_parser::{ScalarStyle, Tag};
use mainstay_json::DecodeError;
use std::borrow::Cow;

use mainstay_json::node::{Node, number as node_number};

/// Resolves a scalar by its style and tag.
pub(super) fn scalar(
    text: Cow<'_, str>,
    style: ScalarStyle,
    tag: Option<&Tag>,
) -> Result<Node<'static>, DecodeError> {
    let string = |text: Cow<'_, str>| Node::String(Cow::Owned(text.into_owned()));
    let expected = match tag.map(tag_name) {
        None if matches!(style, ScalarStyle::Plain { .. }) => None,
        Some(name @ ("null" | "bool" | "int" | "float")) => Some(name),
        Some("binary") => {
            let bytes = STANDARD.decode(text.replace(['\r', '\n'], ""));
            let bytes = bytes.map_err(|_| {
                DecodeError::new("yaml: !!binary value contains invalid base64 data")
            })?;
            return Ok(string(String::from_utf8_lossy(&bytes)));
        }
        _ => return Ok(string(text)),
    };
    if let Some(name) = non_finite(&text) {
        return Err(DecodeError::new(format!("json: unsupported value: {name}")));
    }
    let node = plain(&text);
    let found = match &node {
        None => "str",
        Some(Node::Null) => "null",
        Some(Node::Boolean(_)) => "bool",
        Some(_) if text.contains('.') => "float",
        Some(_) => "int",
    };
    match expected {
        Some(expected) if expected != found && (expected, found) != ("float", "int") => Err(
            DecodeError::new(format!("yaml: cannot decode !!{found} `{text}` as a !!{expected}")),
        ),
        _ => Ok(node.unwrap_or_else(|| string(text))),
    }
}

/// The name of a tag of the `!!` handle, or else the empty string.
fn tag_name(tag: &Tag) -> &str {
    if tag.handle() == "tag:yaml.org,2002:" { tag.suffix() } else { "" }
}

/// Go's name for a float that JSON cannot represent.
fn non_finite(text: &str) -> Option<&'static str> {
    match text {
        ".inf" | ".Inf" | ".INF" | "+.inf" | "+.Inf" | "+.INF" => Some("+Inf"),
        "-.inf" | "-.Inf" | "-.INF" => Some("-Inf"),
        ".nan" | ".NaN" | ".NAN" => Some("NaN"),
        _ => None,
    }
}

/// A plain scalar that is not text.
pub(super) fn plain(text: &str) -> Option<Node<'static>> {
    match text {
        "" | "~" | "null" | "Null" | "NULL" => Some(Node::Null),
        "y" | "Y" | "yes" | "Yes" | "YES" | "true" | "True" | "TRUE" | "on" | "On" | "ON" => {
            Some(Node::Boolean(true))
        }
        "n" | "N" | "no" | "No" | "NO" | "false" | "False" | "FALSE" | "off" | "Off" | "OFF" => {
            Some(Node::Boolean(false))
        }
        _ if text.starts_with(['-', '+', '.'])
            || text.starts_with(|c: char| c.is_ascii_digit()) =>
        {
            number(&text.replace('_', ""))
        }
        _ => None,
    }
}

/// Whether a plain scalar is read as text by everyone: not as another kind, nor as a timestamp or
/// YAML 1.1's base 60 number.
pub(super) fn is_plain_text(text: &str) -> bool {
    plain(text).is_none()
        && non_finite(text).is_none()
        && text != "<<"
        && !is_base_60(text)
        && !is_timestamp(text)
}

/// Digits, then at least one `:59`, then perhaps a fraction.
fn is_base_60(text: &str) -> bool {
    let unsigned = text.strip_prefix(['-', '+']).unwrap_or(text);
    let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
    let mut parts = whole.split(':');
    let first = parts.next().unwrap_or("");
    let are_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'_');
    let is_sixtieth =
        |part: &str| matches!(part.as_bytes(), [b'0'..=b'9'] | [b'0'..=b'5', b'0'..=b'9']);
    whole.contains(':')
        && first.starts_with(|c: char| c.is_ascii_digit())
        && are_digits(first)
        && are_digits(fraction)
        && parts.all(is_sixtieth)
}

/// `2006-01-02`, perhaps followed by a time.
fn is_timestamp(text: &str) -> bool {
    let mut parts = text.splitn(3, '-');
    let is_number = |part: Option<&str>, lengths: std::ops::RangeInclusive<usize>| {
        part.is_some_and(|part| {
            lengths.contains(&part.len()) && part.bytes().all(|byte| byte.is_ascii_digit())
        })
    };
    if !is_number(parts.next(), 4..=4) || !is_number(parts.next(), 1..=2) {
        return false;
    }
    let rest = parts.next().unwrap_or("");
    let day = rest.split(['T', 't', ' ']).next();
    let time = day.map_or("", |day| &rest[day.len()..]);
    is_number(day, 1..=2) && (time.is_empty() || time.len() > 1 && time.contains(':'))
}

fn number(text: &str) -> Option<Node<'static>> {
    let unsigned = text.strip_prefix(['-', '+']).unwrap_or(text);
    let negative = text.starts_with('-');
    let radix = |prefixes: &[&str], radix| {
        let digits = prefixes.iter().find_map(|prefix| unsigned.strip_prefix(prefix))?;
        if digits.starts_with(['-', '+']) {
            return None;
        }
        let value = i64::from_str_radix(digits, radix).ok()?;
        Some(if negative { -value } else { value })
    };
    let whole = radix(&["0b", "0B"], 2)
        .or_else(|| radix(&["0x", "0X"], 16))
        .or_else(|| radix(&["0o", "0O"], 8))
        .or_else(|| radix(&["0"], 8))
        .or_else(|| text.parse::<i64>().ok());
    if let Some(value) = whole {
        return Some(Node::Number(Cow::Owned(value.to_string())));
    }
    let is_float = unsigned.starts_with(|c: char| c.is_ascii_digit() || c == '.')
        && unsigned.contains(|c: char| c.is_ascii_digit())
        && unsigned.chars().all(|c| c.is_ascii_digit() || "+-.eE".contains(c));
    let value = text.parse::<f64>().ok().filter(|value| is_float && value.is_finite())?;
    let number = node_number(&value.to_string())?;
    Some(Node::Number(Cow::Owned(number.to_string())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_looks_like_base_60() {
        for (text, expected) in [
            ("1:30", true),
            ("-190:20:30.15", true),
            ("1_0:5", true),
            ("1:60", false),
            ("192.0.2.10:6443", false),
            ("10.0.0.1:21443", false),
            ("1:", false),
            ("a:1", false),
            ("12", false),
        ] {
            assert_eq!(is_base_60(text), expected, "{text}");
        }
    }
}
