//! Validators of single values, shared by many resources.

use std::cmp::Ordering;
use std::collections::HashSet;

use mainstay_json::Value;
use mainstay_machinery::names;
use mainstay_machinery::names::NameRule;
use mainstay_machinery::schema::quantity::Quantity;

use super::field_ref::{Errors, FieldRef};

pub(crate) const NEGATIVE: &str = "must be greater than or equal to 0";
pub(crate) const NOT_POSITIVE: &str = "must be greater than zero";
pub(crate) const IMMUTABLE: &str = "field is immutable";
const PORT_RANGE: &str = "must be between 1 and 65535, inclusive";
const PERCENT: &str = "a valid percent string must be a numeric string followed by an ending '%' (e.g. '1%',  or '93%', regex used for validation is '[0-9]+%')";
const ENVIRONMENT_NAME: &str = "a valid environment variable name must consist only of printable ASCII characters other than '='";
const HEADER_NAME: &str = "a valid HTTP header must consist of alphanumeric characters or '-' (e.g. 'X-Header-Name', regex used for validation is '[-A-Za-z0-9]+')";
const PATH_CHARACTERS: &[u8] = b"/-._~%!$&'()*+,;=:";
const PATH_TEXT: &str =
    "Invalid path (regex used for validation is '[A-Za-z0-9/\\-._~%!$&'()*+,;=:]+')";

/// Requires a number of at least 0. An absent one counts as 0.
pub(crate) fn non_negative(field: &FieldRef<'_>, errors: &mut Errors) {
    if field.number_or_zero() < 0 {
        errors.push(field.invalid(NEGATIVE));
    }
}

/// Requires a number above 0. An absent one counts as 0.
pub(crate) fn positive(field: &FieldRef<'_>, errors: &mut Errors) {
    if field.number_or_zero() <= 0 {
        errors.push(field.invalid_number(NOT_POSITIVE));
    }
}

/// Requires an optional number to be within inclusive bounds.
pub(crate) fn within(field: &FieldRef<'_>, lowest: i64, highest: i64, errors: &mut Errors) {
    if field.number().is_some_and(|number| !(lowest..=highest).contains(&number)) {
        errors.push(field.invalid(format!("must be between {lowest} and {highest}, inclusive")));
    }
}

/// Requires a non-empty string, list or map.
pub fn required(field: &FieldRef<'_>, errors: &mut Errors) {
    if field.is_empty() {
        errors.push(field.required(""));
    }
}

/// Requires a value, which may be empty.
pub(crate) fn required_value(field: &FieldRef<'_>, errors: &mut Errors) {
    if !field.is_set() {
        errors.push(field.required(""));
    }
}

/// Requires one of these strings. An empty one is reported as missing.
pub fn one_of(field: &FieldRef<'_>, supported: &[&str], errors: &mut Errors) {
    match field.text() {
        "" => errors.push(field.required("")),
        _ => listed(field, supported, errors),
    }
}

/// Requires one of these strings. An empty one is reported as unsupported.
pub(crate) fn listed(field: &FieldRef<'_>, supported: &[&str], errors: &mut Errors) {
    if !supported.contains(&field.text()) {
        errors.push(field.unsupported(supported));
    }
}

/// Requires an optional string to be one of these.
pub(crate) fn one_of_if_set(field: &FieldRef<'_>, supported: &[&str], errors: &mut Errors) {
    if field.is_set() {
        listed(field, supported, errors);
    }
}

/// Requires a string to satisfy a name rule.
pub(crate) fn named(field: &FieldRef<'_>, rule: NameRule, errors: &mut Errors) {
    errors.extend(rule(field.text()).into_iter().map(|detail| field.invalid_text(detail)));
}

/// Requires a non-empty string that satisfies a name rule.
pub(crate) fn required_name(field: &FieldRef<'_>, rule: NameRule, errors: &mut Errors) {
    if field.is_empty() {
        errors.push(field.required(""));
    } else {
        named(field, rule, errors);
    }
}

/// Requires a string to be empty or to satisfy a name rule.
pub(crate) fn named_if_set(field: &FieldRef<'_>, rule: NameRule, errors: &mut Errors) {
    if !field.is_empty() {
        named(field, rule, errors);
    }
}

/// The elements of a list of strings, each with whether an earlier one is equal.
pub(crate) fn with_repeats<'a>(list: &FieldRef<'a>) -> Vec<(FieldRef<'a>, bool)> {
    let mut seen = HashSet::new();
    let marked = |item: FieldRef<'a>| {
        let is_repeated = !seen.insert(item.text());
        (item, is_repeated)
    };
    list.items().into_iter().map(marked).collect()
}

/// Requires the strings of a list to be distinct.
pub(crate) fn distinct(list: &FieldRef<'_>, errors: &mut Errors) {
    let repeated = with_repeats(list).into_iter().filter(|(_, is_repeated)| *is_repeated);
    errors.extend(repeated.map(|(item, _)| item.duplicate()));
}

/// Requires a value to be unchanged. Objects are canonical, so an empty structure differs from an absent one.
pub fn immutable(new: &FieldRef<'_>, old: &FieldRef<'_>, errors: &mut Errors) {
    if new.value() != old.value() {
        errors.push(new.invalid(IMMUTABLE));
    }
}

/// Requires a structure to be unchanged. The error formats it as the Go type `kind`.
pub(crate) fn immutable_formatted(
    kind: &'static str,
    new: &FieldRef<'_>,
    old: &FieldRef<'_>,
    errors: &mut Errors,
) {
    if new.value() != old.value() {
        errors.push(new.invalid_struct(kind, IMMUTABLE));
    }
}

/// Requires a valid port number.
pub(crate) fn port_number(field: &FieldRef<'_>, errors: &mut Errors) {
    if !(1..=65_535).contains(&field.number_or_zero()) {
        errors.push(field.invalid_number(PORT_RANGE));
    }
}

/// The reasons why a string is not a port name (IANA_SVC_NAME).
pub(crate) fn port_name(name: &str) -> Vec<String> {
    let mut errors = Vec::new();
    if name.len() > 15 {
        errors.push("must be no more than 15 characters".to_owned());
    }
    let fits = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    if name.is_empty() || !name.bytes().all(fits) {
        let detail = "must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)";
        errors.push(detail.to_owned());
    }
    if !name.bytes().any(|byte| byte.is_ascii_lowercase()) {
        errors.push("must contain at least one letter (a-z)".to_owned());
    }
    if name.contains("--") {
        errors.push("must not contain consecutive hyphens".to_owned());
    }
    if name.starts_with('-') || name.ends_with('-') {
        errors.push("must not begin or end with a hyphen".to_owned());
    }
    errors
}

/// Requires a valid port number or name.
pub(crate) fn port_number_or_name(field: &FieldRef<'_>, errors: &mut Errors) {
    match field.value() {
        Value::String(_) => named(field, port_name, errors),
        _ => port_number(field, errors),
    }
}

/// The reasons why a string is not an environment variable name.
pub(crate) fn environment_name(name: &str) -> Vec<String> {
    if name.is_empty() {
        return vec!["environment variable name must be non-empty".to_owned()];
    }
    let printable = |character: char| matches!(character, ' '..='~') && character != '=';
    if name.chars().all(printable) { Vec::new() } else { vec![ENVIRONMENT_NAME.to_owned()] }
}

/// The reasons why a string is not an HTTP header name.
pub(crate) fn header_name(name: &str) -> Vec<String> {
    let fits = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
    if !name.is_empty() && name.bytes().all(fits) {
        Vec::new()
    } else {
        vec![HEADER_NAME.to_owned()]
    }
}

/// Parses a percentage such as `25%`.
pub(crate) fn percentage(value: &Value) -> Option<i64> {
    let digits = value.as_str()?.strip_suffix('%')?;
    let is_number = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    is_number.then(|| digits.parse().unwrap_or(i64::MAX))
}

/// The numeric part of an integer or a percentage.
pub(crate) fn amount(value: &Value) -> i64 {
    percentage(value).or(value.as_i64()).unwrap_or(0)
}

/// Requires a non-negative integer or a percentage.
pub(crate) fn amount_or_percentage(field: &FieldRef<'_>, errors: &mut Errors) {
    match field.value() {
        Value::String(_) if percentage(field.value()).is_none() => {
            errors.push(field.invalid(PERCENT));
        }
        Value::String(_) => {}
        _ => non_negative(field, errors),
    }
}

pub(crate) fn at_most_100_percent(field: &FieldRef<'_>, errors: &mut Errors) {
    if percentage(field.value()).is_some_and(|percent| percent > 100) {
        errors.push(field.invalid("must not be greater than 100%"));
    }
}

/// Requires `domain/path`.
pub(crate) fn domain_prefixed_path(field: &FieldRef<'_>, errors: &mut Errors) {
    if field.is_empty() {
        errors.push(field.required(""));
        return;
    }
    let (host, path) = field.text().split_once('/').unwrap_or(("", ""));
    if host.is_empty() || path.is_empty() {
        let detail = "must be a domain-prefixed path (such as \"acme.io/foo\")";
        errors.push(field.invalid_text(detail));
        return;
    }
    errors.extend(
        names::dns_subdomain(host).into_iter().map(|detail| field.invalid_as(host, detail)),
    );
    let fits = |byte: u8| byte.is_ascii_alphanumeric() || PATH_CHARACTERS.contains(&byte);
    if !path.bytes().all(fits) {
        errors.push(field.invalid_as(path, PATH_TEXT));
    }
}

/// Requires a domain of at least three segments, such as `a.example.com`.
pub(crate) fn qualified_domain(field: &FieldRef<'_>, errors: &mut Errors) {
    let name = field.text();
    if name.is_empty() {
        errors.push(field.required(""));
        return;
    }
    let detail = names::dns_subdomain(name);
    if !detail.is_empty() {
        errors.push(field.invalid_text(detail.join(",")));
    } else if name.split('.').count() < 3 {
        let detail = "should be a domain with at least three segments separated by dots";
        errors.push(field.invalid_text(detail));
    }
}

/// Parses the field as a quantity.
pub(crate) fn quantity(field: &FieldRef<'_>) -> Option<Quantity> {
    match field.value() {
        Value::String(text) => Quantity::parse(text).ok(),
        Value::Number(number) => Quantity::parse(&number.to_string()).ok(),
        _ => None,
    }
}

/// Compares a quantity with zero. An absent one is zero.
pub(crate) fn sign(field: &FieldRef<'_>) -> Ordering {
    match quantity(field) {
        Some(quantity) if quantity.is_positive() => Ordering::Greater,
        Some(quantity) if !quantity.is_zero() => Ordering::Less,
        _ => Ordering::Equal,
    }
}

pub(crate) fn non_negative_quantity(field: &FieldRef<'_>, errors: &mut Errors) {
    if sign(field) == Ordering::Less {
        errors.push(field.invalid(NEGATIVE));
    }
}

/// Requires a relative path without `..`.
pub(crate) fn descending_path(field: &FieldRef<'_>, errors: &mut Errors) {
    if field.text().starts_with('/') {
        errors.push(field.invalid_text("must be a relative path"));
    }
    no_backsteps(field, errors);
}

pub(crate) fn no_backsteps(field: &FieldRef<'_>, errors: &mut Errors) {
    if field.text().split('/').any(|part| part == "..") {
        errors.push(field.invalid_text("must not contain '..'"));
    }
}

/// Requires a descending path that does not start with `..`, a prefix that volumes reserve.
pub(crate) fn unreserved_path(field: &FieldRef<'_>, errors: &mut Errors) {
    descending_path(field, errors);
    if field.text().starts_with("..") && !field.text().starts_with("../") {
        errors.push(field.invalid_text("must not start with '..'"));
    }
}

/// Requires valid file permission bits.
pub(crate) fn file_mode(field: &FieldRef<'_>, errors: &mut Errors) {
    if field.number().is_some_and(|mode| !(0..=0o777).contains(&mode)) {
        errors.push(field.invalid("must be a number between 0 and 0777 (octal), both inclusive"));
    }
}

/// A DNS subdomain, with the wording of declarative validation.
pub(crate) fn long_name(name: &str) -> Vec<String> {
    let reword = |reason: String| reason.replace("than 253 characters", "than 253 bytes");
    names::dns_subdomain(name).into_iter().map(reword).collect()
}

/// Like [`long_name`], in either case.
pub(crate) fn caseless_name(name: &str) -> Vec<String> {
    let reword = |reason: String| {
        let reason = reason.replace("a lowercase RFC", "an RFC").replace("lower case ", "");
        reason.replace("'example.com'", "'Example.com'")
    };
    long_name(&name.to_ascii_lowercase()).into_iter().map(reword).collect()
}

/// Checks `id`, which is the field's value or a part of it, as the name of a device's attribute or capacity.
pub(crate) fn device_identifier(field: &FieldRef<'_>, id: &str, errors: &mut Errors) {
    const MAX_BYTES: usize = 32;
    const C_IDENTIFIER: &str = "a valid C identifier must start with alphabetic character or '_', followed by a string of alphanumeric characters or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName', regex used for validation is '[A-Za-z_][A-Za-z0-9_]*')";
    if id.len() > MAX_BYTES {
        errors.push(field.too_long(MAX_BYTES));
    }
    let fits = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
    let begins = id.bytes().next().is_some_and(|byte| !byte.is_ascii_digit());
    if !begins || !id.bytes().all(fits) {
        errors.push(field.invalid_as(id, C_IDENTIFIER));
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    fn messages(value: Value, rule: fn(&FieldRef<'_>, &mut Errors)) -> Vec<String> {
        let mut errors = Errors::new();
        rule(&FieldRef::at("f", &value), &mut errors);
        errors.iter().map(|error| error.message()).collect()
    }

    #[test]
    fn rules_of_single_values() {
        type Case = (fn(&FieldRef<'_>, &mut Errors), Value, usize);
        let cases: Vec<Case> = vec![
            (non_negative, json!(0), 0),
            (non_negative, json!(null), 0),
            (non_negative, json!(-1), 1),
            (positive, json!(null), 1),
            (port_number, json!(65535), 0),
            (port_number, json!(65536), 1),
            (port_number_or_name, json!("http"), 0),
            (port_number_or_name, json!("80"), 1),
            (port_number_or_name, json!("-a--b"), 2),
            (amount_or_percentage, json!("25%"), 0),
            (amount_or_percentage, json!("x%"), 1),
            (amount_or_percentage, json!(-1), 1),
            (at_most_100_percent, json!("101%"), 1),
            (domain_prefixed_path, json!("example.com/a"), 0),
            (domain_prefixed_path, json!("a"), 1),
            (domain_prefixed_path, json!("A_/?"), 2),
            (qualified_domain, json!("a.example.com"), 0),
            (qualified_domain, json!("example.com"), 1),
            (non_negative_quantity, json!("1Gi"), 0),
            (non_negative_quantity, json!("-1"), 1),
            (unreserved_path, json!("a/b"), 0),
            (unreserved_path, json!("..a"), 1),
            (unreserved_path, json!("/a/../b"), 2),
            (file_mode, json!(0o777), 0),
            (file_mode, json!(0o1000), 1),
        ];
        for (rule, value, expected) in cases {
            let found = messages(value.clone(), rule);
            assert_eq!(found.len(), expected, "{value}: {found:?}");
        }
        assert!(environment_name("a b").is_empty());
        assert_eq!(environment_name("a=b").len(), 1);
        assert_eq!(header_name("X Y").len(), 1);
    }

    #[test]
    fn each_repetition_in_a_long_list_is_reported() {
        let list: Value =
            (0..100_000).chain([7, 7]).map(|number| Value::from(number.to_string())).collect();
        let mut errors = Errors::new();
        distinct(&FieldRef::at("a", &list), &mut errors);
        let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
        assert_eq!(fields, ["a[100000]", "a[100001]"]);
    }
}
