//! Text with `{{placeholders}}` that make objects and requests differ.

use crate::kube::cleanup::NAME_PREFIX;
use crate::kube::objects;
use crate::load::random::Random;
use time::OffsetDateTime;

/// Precedes the timestamp of `{{due}}`, so that watchers find it in any encoding.
pub(super) const DUE_MARKER: &str = "due-";
/// Objects that share one value of `{{group}}`.
pub(super) const GROUP_SIZE: u64 = 20;

#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    Text(String),
    Name,
    Namespace,
    Number,
    Group,
    Unique,
    Random,
    Now,
    Due,
    ResourceVersion,
}

const PLACEHOLDERS: [(&str, Part); 9] = [
    ("name", Part::Name),
    ("namespace", Part::Namespace),
    ("number", Part::Number),
    ("group", Part::Group),
    ("unique", Part::Unique),
    ("random", Part::Random),
    ("now", Part::Now),
    ("due", Part::Due),
    ("resourceVersion", Part::ResourceVersion),
];

/// A parsed template.
#[derive(Clone, Debug, Default)]
pub(super) struct Template(Vec<Part>);

/// The values for one request.
pub(super) struct Values<'a> {
    pub(super) number: u64,
    /// Nanoseconds from the start of the run until the request was due.
    pub(super) due: u64,
    pub(super) resource_version: &'a str,
}

/// The name of object `number`.
pub(super) fn object_name(number: u64) -> String {
    format!("{NAME_PREFIX}{number:07}")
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
        Ok(Self(parts))
    }

    pub(super) fn has_due(&self) -> bool {
        self.0.contains(&Part::Due)
    }

    pub(super) fn has_group(&self) -> bool {
        self.0.contains(&Part::Group)
    }

    pub(super) fn has_resource_version(&self) -> bool {
        self.0.contains(&Part::ResourceVersion)
    }

    pub(super) fn render(&self, values: &Values<'_>, random: &mut Random) -> String {
        let (mut out, mut of_object) = (String::new(), Random::new(values.number));
        for part in &self.0 {
            match part {
                Part::Text(text) => out += text,
                Part::Name => out += &object_name(values.number),
                Part::Namespace => out += objects::NAMESPACE,
                Part::Number => out += &values.number.to_string(),
                Part::Group => out += &(values.number / GROUP_SIZE).to_string(),
                Part::Unique => out += &format!("{:016x}", of_object.bits()),
                Part::Random => out += &format!("{:016x}", random.bits()),
                Part::Now => out += &objects::micro_time(OffsetDateTime::now_utc()),
                Part::Due => out += &[DUE_MARKER, &objects::stamp(values.due)].concat(),
                Part::ResourceVersion => out += values.resource_version,
            }
        }
        out
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unique_values_follow_the_object_and_random_ones_the_request() {
        let mut random = Random::new(1);
        let mut render = |text, number| {
            let values = Values { number, due: 7, resource_version: "9" };
            Template::parse(text).unwrap().render(&values, &mut random)
        };
        let expected = r#"{"a":{"b":"bench-0000041 2 9 {{ .x }}"}}"#;
        let text = r#"{"a":{"b":"{{name}} {{group}} {{resourceVersion}} {{ .x }}"}}"#;
        assert_eq!(render(text, 41), expected);
        assert_eq!(render("{{unique}}", 1), render("{{unique}}", 1));
        assert_ne!(render("{{unique}}", 1), render("{{unique}}", 2));
        assert_ne!(render("{{random}}", 1), render("{{random}}", 1));
        assert!(Template::parse("{{nmae}}").unwrap_err().contains("\"nmae\""));
    }
}
