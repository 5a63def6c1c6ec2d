//! Levels, versions, and the policy that a namespace's labels define.

use std::fmt::{self, Display, Formatter};

use mainstay_json::Map;

/// The prefix of all policy labels.
const PREFIX: &str = "pod-security.kubernetes.io/";

/// A Pod Security level, from least to most strict.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    Privileged,
    Baseline,
    Restricted,
}

impl Level {
    /// Parses a level. The error is the validation detail.
    pub(crate) fn parse(text: &str) -> Result<Level, &'static str> {
        match text {
            "privileged" => Ok(Level::Privileged),
            "baseline" => Ok(Level::Baseline),
            "restricted" => Ok(Level::Restricted),
            _ => Err("must be one of privileged, baseline, restricted"),
        }
    }
}

impl Display for Level {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Level::Privileged => "privileged",
            Level::Baseline => "baseline",
            Level::Restricted => "restricted",
        })
    }
}

/// The Kubernetes version whose checks apply.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Version {
    /// `v1.N`
    Minor(u64),
    Latest,
}

impl Version {
    /// Parses `latest` or `v1.N`. The error is the validation detail.
    pub(crate) fn parse(text: &str) -> Result<Version, &'static str> {
        const WRONG: &str = "must be \"latest\" or \"v1.x\"";
        if text == "latest" {
            return Ok(Version::Latest);
        }
        let minor = text.strip_prefix("v1.").ok_or(WRONG)?;
        let is_number = minor.bytes().all(|byte| byte.is_ascii_digit())
            && (minor.len() == 1 || !minor.starts_with('0'));
        let minor = minor.parse().ok().filter(|minor| is_number && i64::try_from(*minor).is_ok());
        minor.map(Version::Minor).ok_or(WRONG)
    }
}

impl Display for Version {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Version::Minor(minor) => write!(formatter, "v1.{minor}"),
            Version::Latest => formatter.write_str("latest"),
        }
    }
}

/// A level at a version, such as `baseline:latest`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LevelVersion {
    pub level: Level,
    pub version: Version,
}

impl LevelVersion {
    /// Everything is allowed.
    pub const PRIVILEGED: LevelVersion =
        LevelVersion { level: Level::Privileged, version: Version::Latest };

    fn is_equivalent(&self, other: &LevelVersion) -> bool {
        self == other || (self.level == other.level && self.level == Level::Privileged)
    }
}

impl Display for LevelVersion {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}:{}", self.level, self.version)
    }
}

/// The levels that are enforced, audited and warned about.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Policy {
    pub enforce: LevelVersion,
    pub audit: LevelVersion,
    pub warn: LevelVersion,
}

impl Default for Policy {
    fn default() -> Policy {
        let all = LevelVersion::PRIVILEGED;
        Policy { enforce: all, audit: all, warn: all }
    }
}

/// A policy label with an invalid value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BadLabel {
    pub label: String,
    pub value: String,
    pub why: &'static str,
}

impl Policy {
    /// The policy of a namespace with these labels, with unset modes taken from `defaults`. An
    /// invalid label is returned as an error; it makes `enforce` restricted, and `audit` or `warn`
    /// privileged.
    pub fn of_labels(labels: Option<&Map>, defaults: Policy) -> (Policy, Vec<BadLabel>) {
        if !labels.is_some_and(|labels| labels.keys().any(|key| key.starts_with(PREFIX))) {
            return (defaults, Vec::new());
        }
        let mut labels = Labels { labels, bad: Vec::new() };
        let mut policy = defaults;
        let enforced = labels.level("enforce");
        if let Some(level) = enforced {
            policy.enforce.level = level.unwrap_or(Level::Restricted);
        }
        labels.version("enforce", &mut policy.enforce);
        if let Some(level) = labels.level("audit") {
            policy.audit.level = level.unwrap_or(Level::Privileged);
        }
        labels.version("audit", &mut policy.audit);
        let warned = labels.level("warn");
        if let Some(level) = warned {
            policy.warn.level = level.unwrap_or(Level::Privileged);
        }
        let has_warn_version = labels.version("warn", &mut policy.warn);
        // `warn` defaults to a stricter `enforce` level.
        if warned.is_none()
            && matches!(enforced, Some(Some(_)))
            && policy.enforce.level > policy.warn.level
        {
            policy.warn.level = policy.enforce.level;
            if !has_warn_version {
                policy.warn.version = policy.enforce.version;
            }
        }
        (policy, labels.bad)
    }

    /// Whether all three modes are privileged.
    pub(crate) fn is_fully_privileged(&self) -> bool {
        [self.enforce, self.audit, self.warn].iter().all(|one| one.level == Level::Privileged)
    }

    /// The warning for setting a policy on an exempt namespace, if the policy would have had an
    /// effect.
    pub fn exemption_warning(
        &self,
        namespace: &str,
        labels: Option<&Map>,
        defaults: &Policy,
    ) -> Option<String> {
        let is_default = self.enforce.is_equivalent(&defaults.enforce)
            && self.audit.is_equivalent(&defaults.audit)
            && self.warn.is_equivalent(&defaults.warn);
        if self.is_fully_privileged() || is_default {
            return None;
        }
        let has = |key: String| labels.is_some_and(|labels| labels.contains_key(&key));
        let is_set =
            |mode: &str| has(format!("{PREFIX}{mode}")) || has(format!("{PREFIX}{mode}-version"));
        let modes = [("enforce", self.enforce), ("audit", self.audit), ("warn", self.warn)];
        let texts: Vec<String> = modes
            .iter()
            .filter(|(mode, one)| one.level != Level::Privileged && is_set(mode))
            .map(|(mode, one)| format!("{mode}={one}"))
            .collect();
        Some(format!(
            "namespace \"{namespace}\" is exempt from Pod Security, and the policy ({}) will be ignored",
            texts.join(", ")
        ))
    }
}

/// Parses labels and collects the invalid ones.
struct Labels<'a> {
    labels: Option<&'a Map>,
    bad: Vec<BadLabel>,
}

impl Labels<'_> {
    /// Parses a label, if present. `Some(None)` means that it is invalid.
    fn read<T>(
        &mut self,
        name: &str,
        parse: fn(&str) -> Result<T, &'static str>,
    ) -> Option<Option<T>> {
        let label = format!("{PREFIX}{name}");
        let value = self.labels?.get(&label)?.as_str().unwrap_or("");
        match parse(value) {
            Ok(found) => Some(Some(found)),
            Err(why) => {
                self.bad.push(BadLabel { value: value.to_owned(), label, why });
                Some(None)
            }
        }
    }

    fn level(&mut self, mode: &str) -> Option<Option<Level>> {
        self.read(mode, Level::parse)
    }

    /// Sets the version from its label. Returns whether the label is present.
    fn version(&mut self, mode: &str, of: &mut LevelVersion) -> bool {
        let found = self.read(&format!("{mode}-version"), Version::parse);
        if let Some(version) = found {
            of.version = version.unwrap_or(Version::Latest);
        }
        found.is_some()
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};

    use super::*;

    fn policy(labels: Value) -> (String, usize) {
        let labels = labels.as_object().expect("labels").iter();
        let labels = labels.map(|(key, value)| (format!("{PREFIX}{key}"), value.clone())).collect();
        let (policy, bad) = Policy::of_labels(Some(&labels), Policy::default());
        (format!("{} {} {}", policy.enforce, policy.audit, policy.warn), bad.len())
    }

    #[test]
    fn labels_make_policies() {
        for (labels, expected, bad) in [
            (json!({}), "privileged:latest privileged:latest privileged:latest", 0),
            (
                json!({"enforce": "baseline"}),
                "baseline:latest privileged:latest baseline:latest",
                0,
            ),
            (
                json!({"enforce": "baseline", "enforce-version": "v1.25"}),
                "baseline:v1.25 privileged:latest baseline:v1.25",
                0,
            ),
            (
                json!({"enforce": "baseline", "enforce-version": "v1.25", "warn-version": "v1.2"}),
                "baseline:v1.25 privileged:latest baseline:v1.2",
                0,
            ),
            (
                json!({"enforce": "restricted", "warn": "baseline"}),
                "restricted:latest privileged:latest baseline:latest",
                0,
            ),
            (
                json!({"enforce": "all", "audit": "all", "warn": "all"}),
                "restricted:latest privileged:latest privileged:latest",
                3,
            ),
            (json!({"enforce": "all"}), "restricted:latest privileged:latest privileged:latest", 1),
            (
                json!({"audit": "baseline", "audit-version": "1.2"}),
                "privileged:latest baseline:latest privileged:latest",
                1,
            ),
        ] {
            assert_eq!(policy(labels.clone()), (expected.to_owned(), bad), "{labels}");
        }
    }

    #[test]
    fn versions() {
        for (text, expected) in [
            ("latest", Some(Version::Latest)),
            ("v1.0", Some(Version::Minor(0))),
            ("v1.36", Some(Version::Minor(36))),
            ("v1.036", None),
            ("v1.+3", None),
            ("v1.", None),
            ("v2.1", None),
            ("v1.99999999999999999999", None),
        ] {
            assert_eq!(Version::parse(text).ok(), expected, "{text}");
        }
        assert!(Version::Minor(9999) < Version::Latest);
    }

    #[test]
    fn labelling_an_exempt_namespace_warns() {
        let labels = json!({"pod-security.kubernetes.io/enforce": "baseline"});
        let labels = labels.as_object();
        let (policy, _) = Policy::of_labels(labels, Policy::default());
        assert_eq!(
            policy.exemption_warning("a", labels, &Policy::default()).as_deref(),
            Some(
                "namespace \"a\" is exempt from Pod Security, and the policy (enforce=baseline:latest) will be ignored"
            )
        );
        assert_eq!(policy.exemption_warning("a", labels, &policy), None);
    }
}
