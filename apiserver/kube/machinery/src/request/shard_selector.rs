//! Shard selectors, which divide a collection among clients by the hash of one field:
//! `shardRange(object.metadata.uid, '0x0000000000000000', '0x8000000000000000')`. Ranges are joined with `||`.

use std::fmt;
use std::ops::Range;

use mainstay_cel::Syntax;

use crate::limits::SELECTOR_BYTES;
use crate::status::{ApiError, quoted};

const FIELDS: [&str; 2] = ["metadata.uid", "metadata.namespace"];

/// The digits of a hash. Only the end of all hashes has one more.
const DIGITS: usize = 16;
const END: u128 = 1 << 64;

/// The objects for which the hash of a field is in one of some ranges.
#[derive(Debug, PartialEq, Eq, Hash)]
pub struct ShardSelector {
    /// As a field selector would name it.
    pub field: &'static str,
    /// In the client's order, and never empty.
    ranges: Vec<Range<u128>>,
}

/// One call of `shardRange`.
type Term = (&'static str, Range<u128>);

impl ShardSelector {
    pub fn parse(text: &str) -> Result<ShardSelector, ApiError> {
        read(text.trim())
            .map_err(|reason| ApiError::bad_request(format!("invalid shard selector: {reason}")))
    }

    /// Whether it selects an object whose field has this value.
    pub fn matches(&self, value: &str) -> bool {
        let hash = u128::from(fnv1a(value));
        self.ranges.iter().any(|range| range.contains(&hash))
    }
}

/// The form in which a list repeats its selector.
impl fmt::Display for ShardSelector {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let field = self.field;
        for (index, Range { start, end }) in self.ranges.iter().enumerate() {
            let separator = if index > 0 { " || " } else { "" };
            write!(out, "{separator}shardRange(object.{field}, '{start:#018x}', '{end:#018x}')")?;
        }
        Ok(())
    }
}

fn fnv1a(text: &str) -> u64 {
    let step = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
    text.bytes().fold(0xcbf2_9ce4_8422_2325, step)
}

fn read(text: &str) -> Result<ShardSelector, String> {
    if text.is_empty() {
        let reason = "empty shard selector is not allowed; omit the parameter for unfiltered lists";
        return Err(reason.to_owned());
    }
    if text.len() > SELECTOR_BYTES {
        return Err(format!("it is longer than {SELECTOR_BYTES} bytes"));
    }
    let tree = Syntax::parse(text).map_err(|reason| format!("CEL parse error: {reason}"))?;
    let mut terms = Vec::new();
    collect_terms(&tree, &mut terms)?;
    let field = terms[0].0;
    if let Some((other, _)) = terms.iter().find(|(other, _)| *other != field) {
        return Err(format!(
            "all shard ranges must use the same field, got \"object.{field}\" and \"object.{other}\""
        ));
    }
    Ok(ShardSelector { field, ranges: terms.into_iter().map(|(_, range)| range).collect() })
}

/// Adds at least one term, or fails.
fn collect_terms(tree: &Syntax, terms: &mut Vec<Term>) -> Result<(), String> {
    let Syntax::Call(function, arguments) = tree else {
        return Err(format!(
            "unexpected expression kind {}; expected shardRange() call or || operator",
            tree.kind_number()
        ));
    };
    match (&**function, &arguments[..]) {
        ("_||_", [_, _, ..]) => arguments.iter().try_for_each(|one| collect_terms(one, terms)),
        ("shardRange", [field, start, end]) => {
            let field = read_field(field)?;
            let start = read_bound("hexStart", start)?;
            let end = read_bound("hexEnd", end)?;
            if start >= end {
                return Err(format!(
                    "shard range start {start:#018x} must be less than end {end:#018x}"
                ));
            }
            terms.push((field, start..end));
            Ok(())
        }
        ("shardRange", others) => {
            Err(format!("shardRange() requires exactly 3 arguments, got {}", others.len()))
        }
        (other, _) => Err(format!(
            "unsupported function {}; only shardRange() and || are allowed",
            quoted(other)
        )),
    }
}

fn read_field(tree: &Syntax) -> Result<&'static str, String> {
    let path = read_path(tree)?;
    let known = FIELDS.into_iter().find(|field| path.strip_prefix("object.") == Some(*field));
    known.ok_or_else(|| {
        format!(
            "unsupported field path {}; supported: object.metadata.uid, object.metadata.namespace",
            quoted(&path)
        )
    })
}

fn read_path(tree: &Syntax) -> Result<String, String> {
    match tree {
        Syntax::Identifier(name) => Ok(name.to_string()),
        Syntax::Select(operand, field) => Ok(format!("{}.{field}", read_path(operand)?)),
        other => Err(format!(
            "shardRange() first argument: expected field path (e.g. object.metadata.uid), got expression kind {}",
            other.kind_number()
        )),
    }
}

/// `name` is the argument's, for errors.
fn read_bound(name: &str, tree: &Syntax) -> Result<u128, String> {
    let problem = match tree {
        Syntax::String(text) => return read_hex(name, text),
        Syntax::Literal(go_type) => format!(", got {go_type}"),
        other => format!(" (e.g. '0xff'), got expression kind {}", other.kind_number()),
    };
    Err(format!("{name} must be a string literal{problem}"))
}

fn read_hex(name: &str, text: &str) -> Result<u128, String> {
    let given = quoted(text);
    let Some(digits) = text.strip_prefix("0x") else {
        return Err(format!("{name} must have '0x' prefix, got {given}"));
    };
    let count = digits.len();
    if count > DIGITS + 1 {
        let digits = quoted(digits);
        return Err(format!("{name}: hex value too long ({count} chars, max 17): {digits}"));
    }
    if let Some(other) = digits.chars().find(|digit| !matches!(digit, '0'..='9' | 'a'..='f')) {
        let other = quoted(&other.to_string());
        return Err(format!("{name}: invalid hex character {other} in {given}"));
    }
    match u128::from_str_radix(digits, 16) {
        Ok(value) if count == DIGITS || value == END => Ok(value),
        Ok(value) if count < DIGITS => Err(format!(
            "{name} must be a 0x-prefixed 16-digit hex value, got {given} (did you mean \"{value:#018x}\"?)"
        )),
        Ok(_) => Err(format!("{name}: 17-digit hex value must be '{END:#x}' (2^64), got {given}")),
        Err(_) => Err(format!("{name}: hex value is required after '0x'")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Writes out the fields `UID` and `NAMESPACE`, and the bounds `ZERO`, `HALF` and `END`.
    fn written(short: &str) -> String {
        short
            .replace("UID", "object.metadata.uid")
            .replace("NAMESPACE", "object.metadata.namespace")
            .replace("ZERO", "0x0000000000000000")
            .replace("HALF", "0x8000000000000000")
            .replace("END", "0x10000000000000000")
    }

    #[test]
    fn a_value_is_in_the_shard_of_its_hash() {
        for (start, end, value, expected) in [
            ("ZERO", "HALF", "d3e974c1-1e43-448e-a88b-5b4cd1e01f86", true),
            ("HALF", "END", "d3e974c1-1e43-448e-a88b-5b4cd1e01f86", false),
            ("ZERO", "HALF", "98b8bad2-e174-4588-b6b6-63cc255beeaa", false),
            ("HALF", "END", "98b8bad2-e174-4588-b6b6-63cc255beeaa", true),
            ("0xcbf29ce484222325", "0xcbf29ce484222326", "", true),
            ("ZERO", "0xcbf29ce484222325", "", false),
            ("0xaf63dc4c8601ec8c", "0xaf63dc4c8601ec8d", "a", true),
        ] {
            let text = written(&format!("shardRange(UID, '{start}', '{end}')"));
            assert_eq!(ShardSelector::parse(&text).unwrap().matches(value), expected, "{text}");
        }
        let both = written("shardRange(UID, 'ZERO', 'HALF') || shardRange(UID, 'HALF', 'END')");
        assert!(ShardSelector::parse(&both).unwrap().matches(""));
    }

    #[test]
    fn a_selector_is_repeated_in_one_form() {
        for (given, expected) in [
            (" (shardRange(UID,\"ZERO\",r'END')) // all", "shardRange(UID, 'ZERO', 'END')"),
            ("x.shardRange(NAMESPACE, 'ZERO', 'HALF')", "shardRange(NAMESPACE, 'ZERO', 'HALF')"),
            (
                "shardRange(UID,'HALF','END')||(shardRange(UID,'ZERO','END')||shardRange(UID,'ZERO','HALF'))",
                "shardRange(UID, 'HALF', 'END') || shardRange(UID, 'ZERO', 'END') || shardRange(UID, 'ZERO', 'HALF')",
            ),
        ] {
            let selector = ShardSelector::parse(&written(given)).unwrap();
            assert_eq!(selector.to_string(), written(expected));
        }
    }

    #[test]
    fn invalid_selectors_are_refused() {
        let long = "x".repeat(SELECTOR_BYTES + 1);
        for (given, expected) in [
            (" ", "empty shard selector is not allowed"),
            (long.as_str(), "it is longer than 65536 bytes"),
            ("shardRange(UID, 'ZERO', 'END'", "CEL parse error: Syntax error: missing ')'"),
            ("shardRange(UID, 'ZERO', 'END') || x", "unexpected expression kind 3; expected"),
            ("a.b", "unexpected expression kind 7; expected"),
            ("x && y", "unsupported function \"_&&_\""),
            ("has(a.b)", "unsupported function \"has\""),
            ("a.all(x, x)", "unsupported function \"all\""),
            ("shardRange()", "shardRange() requires exactly 3 arguments, got 0"),
            ("shardRange(a[0].b, 'ZERO', 'END')", "shardRange() first argument: expected field"),
            ("shardRange(metadata.uid, 'ZERO', 'END')", "unsupported field path \"metadata.uid\""),
            ("shardRange(UID, 0, 'END')", "hexStart must be a string literal, got int64"),
            ("shardRange(UID, 'ZERO', x)", "hexEnd must be a string literal (e.g. '0xff'), got"),
            ("shardRange(UID, '0', 'END')", "hexStart must have '0x' prefix, got \"0\""),
            ("shardRange(UID, '0x', 'END')", "hexStart: hex value is required after '0x'"),
            ("shardRange(UID, '0xA', 'END')", "hexStart: invalid hex character \"A\" in \"0xA\""),
            ("shardRange(UID, 'ZERO00', 'END')", "hexStart: hex value too long (18 chars, max 17)"),
            (
                "shardRange(UID, 'ZERO0', 'END')",
                "hexStart: 17-digit hex value must be 'END' (2^64)",
            ),
            (
                "shardRange(UID, '0x0', 'END')",
                "hexStart must be a 0x-prefixed 16-digit hex value, got \"0x0\" (did you mean \"ZERO\"?)",
            ),
            ("shardRange(UID, 'END', 'END')", "shard range start END must be less than end END"),
            (
                "shardRange(UID, 'ZERO', 'END') || shardRange(NAMESPACE, 'ZERO', 'END')",
                "all shard ranges must use the same field, got \"UID\" and \"NAMESPACE\"",
            ),
        ] {
            let error = ShardSelector::parse(&written(given)).unwrap_err();
            let message = &error.status().message;
            let expected = format!("invalid shard selector: {}", written(expected));
            assert!(error.code().as_u16() == 400 && message.starts_with(&expected), "{message}");
        }
    }
}
