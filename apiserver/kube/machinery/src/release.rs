//! The releases of Kubernetes that a server can behave as: `--emulated-version`.

use std::fmt;
use std::str::FromStr;

/// Each release by its minor version, oldest first, with the `gitVersion` that it reports.
const RELEASES: [(u8, &str); 5] =
    [(34, "v1.34.3"), (35, "v1.35.0"), (36, "v1.36.2"), (37, "v1.37.3"), (38, "v1.38.0")];

/// A minor release of Kubernetes, such as 1.36.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Release(u8);

impl Release {
    pub const COUNT: usize = RELEASES.len();
    /// That of a new cluster: the newest that has been compared with a real kube-apiserver.
    pub const DEFAULT: Release = Release::new(37);
    pub const OLDEST: Release = Release(RELEASES[0].0);
    pub const NEWEST: Release = Release(RELEASES[Release::COUNT - 1].0);

    /// Release 1.`minor`. Panics if the server does not have it.
    pub const fn new(minor: u8) -> Release {
        assert!(Release::OLDEST.0 <= minor && minor <= Release::NEWEST.0, "an unknown release");
        Release(minor)
    }

    /// All releases, oldest first.
    pub fn all() -> impl Iterator<Item = Release> {
        RELEASES.iter().map(|(minor, _)| Release(*minor))
    }

    pub const fn minor(self) -> u8 {
        self.0
    }

    /// Its position in [`Release::all`].
    pub const fn index(self) -> usize {
        (self.0 - Release::OLDEST.0) as usize
    }

    /// `v1.36.2`
    pub const fn git_version(self) -> &'static str {
        RELEASES[self.index()].1
    }
}

impl Default for Release {
    fn default() -> Release {
        Release::DEFAULT
    }
}

impl fmt::Display for Release {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "1.{}", self.0)
    }
}

impl FromStr for Release {
    type Err = String;

    /// Parses `1.34` or `v1.34`.
    fn from_str(text: &str) -> Result<Release, String> {
        let parts = text.strip_prefix('v').unwrap_or(text).split('.');
        let numbers: Result<Vec<u32>, _> = parts.map(str::parse).collect();
        match numbers.as_deref() {
            Ok(&[major, minor] | &[major, minor, 0]) => Release::all()
                .find(|release| (1, u32::from(release.0)) == (major, minor))
                .ok_or_else(|| {
                    let oldest = Release::OLDEST;
                    let newest = Release::NEWEST;
                    format!("emulation version {text} is not between [{oldest}, {newest}]")
                }),
            Ok([_, _, _]) => Err(format!("patch version not allowed, got: kube={text}")),
            _ => Err(format!("could not parse {text:?} as version")),
        }
    }
}

/// Consecutive releases. The tables write them as `1.35-1.36`, `1.35-`, `-1.36` or `-`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Releases {
    first: Release,
    last: Release,
}

impl Releases {
    pub(crate) const ALL: Releases = Releases { first: Release::OLDEST, last: Release::NEWEST };

    pub fn contains(self, release: Release) -> bool {
        self.first <= release && release <= self.last
    }
}

impl FromStr for Releases {
    type Err = String;

    fn from_str(text: &str) -> Result<Releases, String> {
        let (first, last) =
            text.split_once('-').ok_or_else(|| format!("{text:?} is not a range of releases"))?;
        let end = |text: &str, absent| if text.is_empty() { Ok(absent) } else { text.parse() };
        Ok(Releases { first: end(first, Release::OLDEST)?, last: end(last, Release::NEWEST)? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn releases_are_parsed() {
        for release in Release::all() {
            assert_eq!(release.to_string().parse(), Ok(release));
            assert!(release.git_version().starts_with(&format!("v{release}.")));
        }
        assert_eq!("v1.35.0".parse(), Ok(Release::new(35)));
        for (text, message) in [
            ("1.32", "emulation version 1.32 is not between [1.34, 1.38]"),
            ("2.36", "emulation version 2.36 is not between [1.34, 1.38]"),
            ("1.34.1", "patch version not allowed, got: kube=1.34.1"),
            ("x", "could not parse \"x\" as version"),
            ("", "could not parse \"\" as version"),
        ] {
            assert_eq!(text.parse::<Release>(), Err(message.to_owned()));
        }
    }

    #[test]
    fn ranges_are_parsed() {
        for (text, expected) in
            [("-1.35", &[34, 35][..]), ("1.36-", &[36, 37, 38]), ("1.36-1.36", &[36])]
        {
            let range: Releases = text.parse().unwrap();
            let minors = Release::all().filter(|one| range.contains(*one)).map(Release::minor);
            assert_eq!(minors.collect::<Vec<_>>(), expected, "{text}");
        }
    }
}
