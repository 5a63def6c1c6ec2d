//! Text with `{{placeholders}}` that make objects and requests differ.

use crate::kube::objects::{self, STAMP_DIGITS};
use crate::kube::scope::{NODE, Scope};
use crate::load::random::Random;
use std::fmt::Write;
use std::time::Duration;
use time::OffsetDateTime;

/// Precedes the timestamp of `{{due}}`, so that watchers find it in any encoding.
pub(super) const DUE_MARKER: &str = "due-";
/// Objects that share one value of `{{group}}`.
pub(super) const GROUP_SIZE: u64 = 20;
/// Objects that share one value of `{{podNode}}`, as in Kubernetes' own tests of scale.
const PODS_PER_NODE: u64 = 30;
/// Room for the value of a placeholder, so that rendering allocates once.
const VALUE_BYTES: usize = 32;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Part {
    Text(String),
    Name,
    Namespace,
    Number,
    Numbered,
    Node,
    PodNode,
    Owner,
    Group,
    Unique,
    Random,
    Count,
    Now,
    Time,
    FastTime,
    Due,
    Stamp,
    ResourceVersion,
}

const PLACEHOLDERS: [(&str, Part); 17] = [
    ("name", Part::Name),
    ("namespace", Part::Namespace),
    ("number", Part::Number),
    ("numbered", Part::Numbered),
    ("node", Part::Node),
    ("podNode", Part::PodNode),
    ("owner", Part::Owner),
    ("group", Part::Group),
    ("unique", Part::Unique),
    ("random", Part::Random),
    ("count", Part::Count),
    ("now", Part::Now),
    ("time", Part::Time),
    ("fastTime", Part::FastTime),
    ("due", Part::Due),
    ("stamp", Part::Stamp),
    ("resourceVersion", Part::ResourceVersion),
];

/// A parsed template.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Template {
    parts: Vec<Part>,
    capacity: usize,
}

/// The values for one request.
#[derive(Clone, Copy)]
pub(super) struct Values<'a> {
    pub(super) scope: &'a Scope,
    pub(super) name: &'a str,
    pub(super) namespace: &'a str,
    pub(super) number: u64,
    /// An owner reference to the load's namespace, as JSON; empty if that may not be read.
    pub(super) owner: &'a str,
    /// 1 while preparing, and one more with each operation of the client.
    pub(super) count: u64,
    /// Nanoseconds from the start of the run until the request was due.
    pub(super) due: u64,
    /// What a stamp adds to `due`; 0 while preparing.
    pub(super) origin_ns: u64,
    pub(super) resource_version: &'a str,
}

impl<'a> Values<'a> {
    /// The values that need only an object's number.
    pub(super) fn of(scope: &'a Scope, number: u64) -> Self {
        let namespace = &scope.namespace;
        Self {
            scope,
            name: "",
            namespace,
            number,
            owner: "",
            count: 1,
            due: 0,
            origin_ns: 0,
            resource_version: "",
        }
    }
}

impl Template {
    /// Only a word in double braces is a placeholder, so JSON and Go templates pass through.
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let mut pieces = text.split("{{");
        let mut parts = vec![Part::Text(pieces.next().unwrap_or_default().to_owned())];
        for piece in pieces {
            let is_word = |word: &str| word.chars().all(|letter| letter.is_ascii_alphabetic());
            let Some((word, rest)) = piece.split_once("}}").filter(|(word, _)| is_word(word))
            else {
                parts.push(Part::Text(["{{", piece].concat()));
                continue;
            };
            let Some((_, part)) = PLACEHOLDERS.into_iter().find(|(name, _)| *name == word) else {
                let known = PLACEHOLDERS.map(|(name, _)| name).join(", ");
                return Err(format!("unknown placeholder {word:?}, expected one of {known}"));
            };
            parts.extend([part, Part::Text(rest.to_owned())]);
        }
        Ok(Self { capacity: text.len() + parts.len() / 2 * VALUE_BYTES, parts })
    }

    pub(super) fn has(&self, placeholder: &Part) -> bool {
        self.parts.contains(placeholder)
    }

    pub(super) fn render(&self, values: &Values<'_>, random: &mut Random) -> String {
        let Values { scope, number, due, origin_ns, .. } = *values;
        let stamp = origin_ns + due;
        let mut text = String::with_capacity(self.capacity);
        let mut of_object = Random::new(number);
        let out = &mut text;
        let mut time = None;
        let mut fast_time = None;
        let write = |out: &mut String, value: std::fmt::Arguments<'_>| {
            out.write_fmt(value).expect("a String takes any text");
        };
        for part in &self.parts {
            match part {
                Part::Text(text) => *out += text,
                Part::Name => *out += values.name,
                Part::Namespace => *out += values.namespace,
                Part::Number => write(out, format_args!("{number}")),
                Part::Numbered => scope.write_name(out, "", number),
                Part::Node => scope.write_name(out, NODE, number),
                Part::PodNode => scope.write_name(out, NODE, number / PODS_PER_NODE),
                Part::Owner => *out += values.owner,
                Part::Group => write(out, format_args!("{}", number / GROUP_SIZE)),
                Part::Unique => write(out, format_args!("{:016x}", of_object.bits())),
                Part::Random => write(out, format_args!("{:016x}", random.bits())),
                Part::Count => write(out, format_args!("{}", values.count)),
                Part::Now => *out += &objects::micro_time(OffsetDateTime::now_utc()),
                Part::Time => *out += time.get_or_insert_with(|| time_after(0)),
                // A patch with an unchanged time is not written, and times have whole seconds. So
                // this one gains a second per millisecond.
                Part::FastTime => {
                    *out += fast_time.get_or_insert_with(|| time_after(due / 1_000_000));
                }
                Part::Due => write(out, format_args!("{DUE_MARKER}{stamp:0STAMP_DIGITS$}")),
                Part::Stamp => write(out, format_args!("{stamp:0STAMP_DIGITS$}")),
                Part::ResourceVersion => *out += values.resource_version,
            }
        }
        text
    }
}

fn time_after(seconds: u64) -> String {
    objects::time(OffsetDateTime::now_utc() + Duration::from_secs(seconds))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unique_values_follow_the_object_and_random_ones_the_request() {
        let scope = Scope::default();
        let mut random = Random::new(1);
        let mut render = |text, number| {
            let values = Values { resource_version: "9", ..Values::of(&scope, number) };
            Template::parse(text).unwrap().render(&values, &mut random)
        };
        let expected = r#"{"a":{"b":"bench-0000041 2 9 {{ .x }}"}}"#;
        let text = r#"{"a":{"b":"{{numbered}} {{group}} {{resourceVersion}} {{ .x }}"}}"#;
        assert_eq!(render(text, 41), expected);
        assert_eq!(render("{{unique}}", 1), render("{{unique}}", 1));
        assert_ne!(render("{{unique}}", 1), render("{{unique}}", 2));
        assert_ne!(render("{{random}}", 1), render("{{random}}", 1));
        assert!(Template::parse("{{nmae}}").unwrap_err().contains("\"nmae\""));
    }
}
