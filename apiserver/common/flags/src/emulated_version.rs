//! `--emulated-version`, in kube-apiserver's syntax.

use mainstay_machinery::release::Release;

/// kube-apiserver 1.34 also emulates these releases, so a released configuration may name them.
const BEFORE_OLDEST: [&str; 3] = ["1.31", "1.32", "1.33"];

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct EmulatedVersion {
    /// Without the flag it is the default, until startup has read the cluster's.
    pub(crate) release: Release,
    is_given: bool,
    /// An older release was asked for.
    pub(crate) is_approximate: bool,
}

impl EmulatedVersion {
    /// Parses `1.34` or `kube=1.34`. The errors are worded as by kube-apiserver.
    pub(crate) fn parse(text: &str) -> Result<EmulatedVersion, String> {
        let mut versions = Vec::new();
        for entry in text.split(',').filter(|entry| !entry.is_empty()) {
            match entry.split_once('=').unwrap_or(("kube", entry)) {
                (component, version) if component.trim() == "kube" => versions.push(version.trim()),
                (component, _) => return Err(format!("component not registered: {component}")),
            }
        }
        match versions[..] {
            [] => Ok(EmulatedVersion::default()),
            [version] if BEFORE_OLDEST.contains(&version.trim_start_matches('v')) => {
                Ok(EmulatedVersion {
                    release: Release::OLDEST,
                    is_given: true,
                    is_approximate: true,
                })
            }
            [version] => Ok(EmulatedVersion {
                release: version.parse()?,
                is_given: true,
                is_approximate: false,
            }),
            [first, second, ..] => {
                Err(format!("duplicate version flag, kube={first} and kube={second}"))
            }
        }
    }

    /// The release that the operator has named.
    pub(crate) fn given(self) -> Option<Release> {
        self.is_given.then_some(self.release)
    }

    /// What an operator should know about this choice.
    pub(crate) fn warning(self) -> Option<String> {
        let release = self.release;
        if self.is_approximate {
            return Some(format!("that release is not available; serving {release}, the oldest"));
        }
        (release > Release::DEFAULT).then(|| {
            format!(
                "{release} follows the published libraries of Kubernetes, and has not been compared \
                 with a kube-apiserver {release}; see docs/reference/versions.md"
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kube_apiserver_syntax_is_parsed() {
        for (text, expected) in [
            ("", Ok((37, false))),
            ("1.35", Ok((35, false))),
            ("kube=1.34", Ok((34, false))),
            ("1.33", Ok((34, true))),
            ("kube=v1.31", Ok((34, true))),
            ("1.37", Ok((37, false))),
            ("1.38", Ok((38, true))),
            ("1.39", Err("emulation version 1.39 is not between [1.34, 1.38]")),
            ("foo=1.34", Err("component not registered: foo")),
            ("1.34,1.35", Err("duplicate version flag, kube=1.34 and kube=1.35")),
        ] {
            let parsed = EmulatedVersion::parse(text);
            let found = parsed.map(|one| (one.release.minor(), one.warning().is_some()));
            assert_eq!(found, expected.map_err(str::to_owned), "{text}");
        }
    }
}
