//! The `format` library: named string formats such as DNS labels and qualified names.

use crate::string_format::{is_base64, is_date, is_date_time, is_uuid};
use std::sync::OnceLock;

use regex::Regex;

use super::url::Url;
use super::{Function, text, wrong};
use crate::value::{Outcome, Value};

#[derive(Debug)]
pub struct Format {
    pub(crate) name: &'static str,
    /// Costs depend on it.
    pub(crate) pattern_length: u64,
    /// Returns the validation errors of a string.
    check: fn(&str) -> Vec<String>,
}

const fn format(name: &'static str, pattern_length: u64, check: fn(&str) -> Vec<String>) -> Format {
    Format { name, pattern_length, check }
}

/// The formats, under the names of their functions.
static FORMATS: [Format; 13] = [
    format("dns1123Label", 30, |text| label(text, false)),
    format("dns1123Subdomain", 60, |text| subdomain(text, false)),
    format("dns1035Label", 30, |text| old_label(text, false)),
    format("qualifiedName", 60, qualified_name),
    format("dns1123LabelPrefix", 30, |text| label(text, true)),
    format("dns1123SubdomainPrefix", 60, |text| subdomain(text, true)),
    format("dns1035LabelPrefix", 30, |text| old_label(text, true)),
    format("labelValue", 40, |text| limited(text, 63, is_match(text, VALUE), VALUE_PROBLEM)),
    format("uri", 1103, |text| Url::parse(text).err().into_iter().collect()),
    format("uuid", 69, |text| unless(is_uuid(text), "does not match the UUID format")),
    format("byte", 84, |text| unless(is_base64(text), "invalid base64")),
    format("date", 72, |text| unless(is_date(text), "invalid date")),
    format("datetime", 72, |text| unless(is_date_time(text), "invalid datetime")),
];

const LABEL: &str = "[a-z0-9]([-a-z0-9]*[a-z0-9])?";
const LABEL_PROBLEM: &str = "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must start and end with an alphanumeric character (e.g. 'my-name',  or '123-abc', regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?')";
const OLD_LABEL: &str = "[a-z]([-a-z0-9]*[a-z0-9])?";
const OLD_LABEL_PROBLEM: &str = "a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an alphabetic character, and end with an alphanumeric character (e.g. 'my-name',  or 'abc-123', regex used for validation is '[a-z]([-a-z0-9]*[a-z0-9])?')";
const SUBDOMAIN: &str = "[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*";
const SUBDOMAIN_PROBLEM: &str = "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character (e.g. 'example.com', regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')";
const NAME: &str = "([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]";
const NAME_PROBLEM: &str = "must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character (e.g. 'MyName',  or 'my.name',  or '123-abc', regex used for validation is '([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]')";
const VALUE: &str = "(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?";
const VALUE_PROBLEM: &str = "a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character (e.g. 'MyValue',  or 'my_value',  or '12345', regex used for validation is '(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?')";

/// Whether a text as a whole is one of the patterns above.
fn is_match(text: &str, pattern: &'static str) -> bool {
    static PATTERNS: OnceLock<Vec<(&'static str, Regex)>> = OnceLock::new();
    let patterns = PATTERNS.get_or_init(|| {
        let compile = |pattern| {
            let whole = format!("^(?:{pattern})$");
            (pattern, Regex::new(&whole).expect("the patterns above can be compiled"))
        };
        [LABEL, OLD_LABEL, SUBDOMAIN, NAME, VALUE].into_iter().map(compile).collect()
    });
    patterns.iter().any(|(own, compiled)| *own == pattern && compiled.is_match(text))
}

fn unless(is_fine: bool, problem: &str) -> Vec<String> {
    if is_fine { Vec::new() } else { vec![problem.to_owned()] }
}

fn limited(text: &str, longest: usize, is_fine: bool, problem: &str) -> Vec<String> {
    let mut problems = Vec::new();
    if text.len() > longest {
        problems.push(format!("must be no more than {longest} characters"));
    }
    problems.extend(unless(is_fine, problem));
    problems
}

/// A prefix may end with a dash: something will be appended to it.
fn without_end(text: &str, is_prefix: bool) -> String {
    match text.strip_suffix('-') {
        Some(rest) if is_prefix && !rest.is_empty() => format!("{rest}a"),
        _ => text.to_owned(),
    }
}

fn label(text: &str, is_prefix: bool) -> Vec<String> {
    let text = without_end(text, is_prefix);
    limited(&text, 63, is_match(&text, LABEL), LABEL_PROBLEM)
}

fn old_label(text: &str, is_prefix: bool) -> Vec<String> {
    let text = without_end(text, is_prefix);
    limited(&text, 63, is_match(&text, OLD_LABEL), OLD_LABEL_PROBLEM)
}

fn subdomain(text: &str, is_prefix: bool) -> Vec<String> {
    let text = without_end(text, is_prefix);
    limited(&text, 253, is_match(&text, SUBDOMAIN), SUBDOMAIN_PROBLEM)
}

fn qualified_name(text: &str) -> Vec<String> {
    let parts: Vec<&str> = text.split('/').collect();
    let mut problems = Vec::new();
    let name = match parts[..] {
        [name] => name,
        ["", name] => {
            problems.push("prefix part must be non-empty".to_owned());
            name
        }
        [prefix, name] => {
            let wrong = subdomain(prefix, false);
            problems.extend(wrong.iter().map(|problem| format!("prefix part {problem}")));
            name
        }
        _ => {
            return vec![format!(
                "a valid label key {NAME_PROBLEM} with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyName')"
            )];
        }
    };
    if name.is_empty() {
        problems.push("name part must be non-empty".to_owned());
    }
    let wrong = limited(name, 63, is_match(name, NAME), NAME_PROBLEM);
    problems.extend(wrong.iter().map(|problem| format!("name part {problem}")));
    problems
}

pub(super) fn function(name: &str) -> Option<Function> {
    Some(match name {
        "validate" => |_, arguments| match arguments {
            [Value::Format(format), Value::String(text)] => {
                let problems = (format.check)(text);
                if problems.is_empty() {
                    return Ok(Value::Optional(None));
                }
                let problems = problems.into_iter().map(Value::text).collect();
                Ok(Value::some(Value::list(problems)))
            }
            _ => wrong(),
        },
        "format.named" => |_, arguments| {
            let name = text(arguments, 0)?;
            let found = FORMATS.iter().find(|format| format.name == &**name);
            Ok(Value::Optional(found.map(|format| Value::Format(format).into())))
        },
        "format.dns1123Label" => |_, _| named(0),
        "format.dns1123Subdomain" => |_, _| named(1),
        "format.dns1035Label" => |_, _| named(2),
        "format.qualifiedName" => |_, _| named(3),
        "format.dns1123LabelPrefix" => |_, _| named(4),
        "format.dns1123SubdomainPrefix" => |_, _| named(5),
        "format.dns1035LabelPrefix" => |_, _| named(6),
        "format.labelValue" => |_, _| named(7),
        "format.uri" => |_, _| named(8),
        "format.uuid" => |_, _| named(9),
        "format.byte" => |_, _| named(10),
        "format.date" => |_, _| named(11),
        "format.datetime" => |_, _| named(12),
        _ => return None,
    })
}

fn named<'a>(index: usize) -> Outcome<'a> {
    Ok(Value::Format(&FORMATS[index]))
}
