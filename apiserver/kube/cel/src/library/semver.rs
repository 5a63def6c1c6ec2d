//! Semantic versions (semver.org, 2.0.0).

use std::cmp::Ordering;

use super::format::quoted;

#[derive(Debug, Clone)]
pub struct Semver {
    pub(crate) numbers: [u64; 3],
    /// Dot-separated identifiers. A pre-release sorts before its release.
    pre_release: Vec<String>,
}

impl Semver {
    /// Reads `1.2.3-alpha.1+build`.
    pub(crate) fn parse(text: &str) -> Result<Semver, String> {
        if text.is_empty() {
            return Err("Version string empty".to_owned());
        }
        let parts: Vec<&str> = text.splitn(3, '.').collect();
        let [major, minor, rest] = parts[..] else {
            return Err("No Major.Minor.Patch elements found".to_owned());
        };
        let (rest, build) = split(rest, '+');
        let (patch, pre_release) = split(rest, '-');
        let numbers = [number(major, "Major")?, number(minor, "Minor")?, number(patch, "Patch")?];
        let pre_release: Vec<String> =
            pre_release.into_iter().flat_map(|text| text.split('.')).map(str::to_owned).collect();
        for part in &pre_release {
            let is_number = part.bytes().all(|byte| byte.is_ascii_digit());
            check(part, "Prerelease is empty", "prerelease")?;
            if is_number && part.len() > 1 && part.starts_with('0') {
                let quoted_text = quoted(part.as_bytes());
                return Err(format!(
                    "Numeric PreRelease version must not contain leading zeroes {quoted_text}"
                ));
            }
        }
        for part in build.into_iter().flat_map(|text| text.split('.')) {
            check(part, "Build meta data is empty", "build meta data")?;
        }
        Ok(Semver { numbers, pre_release })
    }

    pub(crate) fn cmp(&self, other: &Semver) -> Ordering {
        let numbers = self.numbers.cmp(&other.numbers);
        let is_release = |version: &Semver| version.pre_release.is_empty();
        numbers.then_with(|| match (is_release(self), is_release(other)) {
            (false, false) => {
                let pairs = self.pre_release.iter().zip(&other.pre_release);
                let different = pairs.map(|(one, two)| parts(one, two)).find(|o| o.is_ne());
                different.unwrap_or(self.pre_release.len().cmp(&other.pre_release.len()))
            }
            (one, two) => one.cmp(&two),
        })
    }
}

/// Numbers come before words.
fn parts(one: &str, two: &str) -> Ordering {
    match (one.parse::<u64>(), two.parse::<u64>()) {
        (Ok(one), Ok(two)) => one.cmp(&two),
        (Ok(_), Err(_)) => Ordering::Less,
        (Err(_), Ok(_)) => Ordering::Greater,
        (Err(_), Err(_)) => one.cmp(two),
    }
}

fn split(text: &str, sign: char) -> (&str, Option<&str>) {
    text.split_once(sign).map_or((text, None), |(before, after)| (before, Some(after)))
}

fn number(text: &str, name: &str) -> Result<u64, String> {
    let quoted_text = quoted(text.as_bytes());
    if text.is_empty() || !text.bytes().all(|byte| byte.is_ascii_digit()) {
        let name = name.to_lowercase();
        return Err(format!("Invalid character(s) found in {name} number {quoted_text}"));
    }
    if text.len() > 1 && text.starts_with('0') {
        return Err(format!("{name} number must not contain leading zeroes {quoted_text}"));
    }
    text.parse().map_err(|_| format!("{name} number {quoted_text} is out of range"))
}

fn check(part: &str, empty: &str, name: &str) -> Result<(), String> {
    if part.is_empty() {
        return Err(empty.to_owned());
    }
    let is_fine = part.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    if is_fine {
        Ok(())
    } else {
        let quoted_text = quoted(part.as_bytes());
        Err(format!("Invalid character(s) found in {name} {quoted_text}"))
    }
}

/// Reads `v1.2` as `1.2.0`, and forgives leading zeros.
pub(super) fn parse_loosely(text: &str) -> Result<Semver, String> {
    let text = text.strip_prefix('v').unwrap_or(text);
    let mut parts: Vec<String> = text.splitn(3, '.').map(without_zeros).collect();
    if parts.len() < 3 && parts.last().is_some_and(|last| last.contains(['+', '-'])) {
        return Err("short version cannot contain PreRelease/Build meta data".to_owned());
    }
    parts.resize(3, "0".to_owned());
    Semver::parse(&parts.join("."))
}

fn without_zeros(part: &str) -> String {
    if part.len() < 2 {
        return part.to_owned();
    }
    let trimmed = part.trim_start_matches('0');
    if trimmed.starts_with(|first: char| first.is_ascii_digit()) {
        trimmed.to_owned()
    } else {
        format!("0{trimmed}")
    }
}
