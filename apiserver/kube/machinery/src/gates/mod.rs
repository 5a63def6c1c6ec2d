//! `--feature-gates`: which features are on. Their stages, defaults and locks in each release are in
//! `gates.txt`.

mod table;

use std::collections::BTreeMap;
use std::fmt;

pub use self::table::Feature;
use mainstay_request::Lazy;

use self::table::{Row, Stage, WORDS, rows};
use crate::release::Release;

/// The gates that set all gates of a stage.
const WILDCARDS: [(&str, Stage); 2] = [("AllAlpha", Stage::Alpha), ("AllBeta", Stage::Beta)];

/// A release of Kubernetes, and which of its features are on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Gates {
    release: Release,
    /// A bit for each [`Feature`].
    on: [u64; WORDS],
}

/// An entry of `--feature-gates` that does not do what it says.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Notice {
    pub gate: String,
    problem: Problem,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Problem {
    Unknown,
    /// The gate is from a later release than this one.
    TooNew(Release, bool),
    Locked(bool),
    NotHonored,
    /// The gate is on, and these, which it needs, are off.
    Needs(Vec<&'static str>),
}

impl fmt::Display for Notice {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let gate = &self.gate;
        match &self.problem {
            Problem::Unknown => {
                write!(out, "{gate} has no effect: unrecognized feature gate: {gate}")
            }
            Problem::TooNew(release, value) => write!(
                out,
                "{gate} has no effect: cannot set feature gate {gate} to {value}, feature is \
                 PreAlpha at emulated version {release}"
            ),
            Problem::Locked(value) => write!(
                out,
                "{gate} has no effect: cannot set feature gate {gate} to {}, feature is locked to \
                 {value}",
                !value
            ),
            Problem::NotHonored => write!(out, "{gate} has no effect: it changes nothing here"),
            Problem::Needs(others) => write!(
                out,
                "{gate} is enabled, but depends on features that are disabled: [{}]",
                others.join(" ")
            ),
        }
    }
}

impl Default for Gates {
    fn default() -> Gates {
        static DEFAULT: Lazy<Gates> = Lazy::new(|| Gates::of(Release::DEFAULT));
        *DEFAULT
    }
}

impl Gates {
    /// The defaults of a release.
    pub fn of(release: Release) -> Gates {
        let mut gates = Gates { release, on: [0; WORDS] };
        for row in rows() {
            gates.set(row.feature, row.state(release).is_some_and(|state| state.is_on));
        }
        gates
    }

    /// Applies `NAME=true` entries to the defaults of a release.
    pub fn read(release: Release, entries: &[String]) -> Result<(Gates, Vec<Notice>), String> {
        let mut chosen = parse_entries(entries)?;
        // `requested` also has the gates that are not honored, on which others may depend.
        let mut requested = Gates::of(release);
        let mut notices = Vec::new();
        for (name, stage) in WILDCARDS {
            let Some(value) = chosen.remove(name) else { continue };
            let is_meant = |row: &&Row| {
                row.state(release).is_some_and(|state| state.stage == stage && !state.is_locked)
            };
            rows().iter().filter(is_meant).for_each(|row| requested.set(row.feature, value));
        }
        for (name, value) in chosen {
            let problem = requested.choose_one(name, value).err();
            notices.extend(problem.map(|problem| Notice { gate: name.to_owned(), problem }));
        }
        let mut gates = Gates::of(release);
        for row in rows().iter().filter(|row| row.is_honored) {
            gates.set(row.feature, requested.has(row.feature));
            let missing = requested.missing_for(row);
            if !missing.is_empty() {
                notices.push(Notice { gate: row.name.into(), problem: Problem::Needs(missing) });
            }
        }
        Ok((gates, notices))
    }

    pub fn release(&self) -> Release {
        self.release
    }

    /// Whether a feature is on.
    pub fn has(&self, Feature(bit): Feature) -> bool {
        self.on[bit / 64] >> (bit % 64) & 1 == 1
    }

    fn set(&mut self, Feature(bit): Feature, value: bool) {
        let word = &mut self.on[bit / 64];
        *word = *word & !(1 << (bit % 64)) | u64::from(value) << (bit % 64);
    }

    fn choose_one(&mut self, name: &str, value: bool) -> Result<(), Problem> {
        let row = Feature::named(name).ok_or(Problem::Unknown)?.row();
        let state = row.state(self.release).ok_or(Problem::TooNew(self.release, value))?;
        match state.stage {
            Stage::Removed => return Err(Problem::Unknown),
            _ if state.is_locked && value != state.is_on => {
                return Err(Problem::Locked(state.is_on));
            }
            _ => self.set(row.feature, value),
        }
        if row.is_honored || value == state.is_on { Ok(()) } else { Err(Problem::NotHonored) }
    }

    /// The gates that are off although this one, which needs them, is on.
    fn missing_for(&self, row: &Row) -> Vec<&'static str> {
        let is_removed = |other: Feature| {
            other.row().state(self.release).is_some_and(|state| state.stage == Stage::Removed)
        };
        let is_off = |name: &&str| {
            Feature::named(name).is_some_and(|other| !self.has(other) && !is_removed(other))
        };
        let needs = if self.has(row.feature) { &row.needs[..] } else { &[] };
        needs.iter().copied().filter(is_off).collect()
    }
}

/// The last value of each name.
fn parse_entries(entries: &[String]) -> Result<BTreeMap<&str, bool>, String> {
    let mut chosen = BTreeMap::new();
    for entry in entries.iter().filter(|entry| !entry.is_empty()) {
        let (name, value) = entry.split_once('=').unwrap_or((entry, ""));
        // The spellings of Go's `ParseBool`.
        let value = match value.trim() {
            "true" | "True" | "TRUE" | "t" | "T" | "1" => true,
            "false" | "False" | "FALSE" | "f" | "F" | "0" => false,
            _ => return Err(format!("{entry:?} is not of the form NAME=true or NAME=false")),
        };
        // A gate may be prefixed with its component.
        let name = name.trim();
        chosen.insert(name.strip_prefix("kube:").unwrap_or(name), value);
    }
    Ok(chosen)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::feature;

    fn read(minor: u8, flag: &str) -> Result<(Gates, Vec<String>), String> {
        let entries: Vec<String> = flag.split(',').map(str::to_owned).collect();
        let (gates, notices) = Gates::read(Release::new(minor), &entries)?;
        Ok((gates, notices.iter().map(Notice::to_string).collect()))
    }

    #[test]
    fn features_are_chosen() {
        for (minor, flag, expected) in [
            (34, "", false),
            (35, "", true),
            (34, "EnvFiles=True", true),
            (35, "kube:EnvFiles=true,EnvFiles=false", false),
            (34, "AllAlpha=true", true),
            (34, "AllBeta=true", false),
            (34, "EnvFiles=false,AllAlpha=true", false),
            (36, "AllBeta=false", false),
        ] {
            let (gates, _) = read(minor, flag).unwrap();
            assert_eq!(gates.has(feature!(EnvFiles)), expected, "1.{minor} {flag}");
        }
        assert!(read(36, "EnvFiles").is_err() && read(36, "EnvFiles=yes").is_err());
    }

    #[test]
    fn entries_without_effect_are_reported() {
        for (minor, flag, expected) in [
            (36, "Foo=true", "unrecognized feature gate: Foo"),
            (37, "SidecarContainers=true", "unrecognized feature gate: SidecarContainers"),
            (36, "ImageVolume=false", "ImageVolume to false, feature is locked to true"),
            (34, "GenericWorkload=true", "feature is PreAlpha at emulated version 1.34"),
            (36, "WatchList=false", "it changes nothing here"),
        ] {
            let (gates, notices) = read(minor, flag).unwrap();
            assert_eq!(gates, Gates::of(Release::new(minor)), "{flag}");
            assert!(matches!(&notices[..], [one] if one.ends_with(expected)), "{notices:?}");
        }
        let (_, notices) = read(36, "ResourceHealthStatus=false").unwrap();
        let expected = "ResourceHealthStatusMessage is enabled, but depends on features that are \
                        disabled: [ResourceHealthStatus]";
        assert_eq!(notices, [expected]);
        for release in Release::all() {
            assert_eq!(read(release.minor(), "WatchList=true").unwrap().1, [""; 0], "{release}");
        }
    }
}
