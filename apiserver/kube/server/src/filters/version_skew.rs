//! Warns of Kubernetes' own programs that are newer than the server. Its version skew policy forbids that, and
//! such a program may wait for an API that the server lacks.

use mainstay_credentials::User;
use mainstay_credentials::names::UNAUTHENTICATED_GROUP;
use mainstay_machinery::release::Release;
use mainstay_status::newer_programs;

use crate::limits::PROGRAM_RELEASES_AHEAD;

/// kubectl and other clients may be newer.
const PROGRAMS: [&str; 5] = [
    "kubelet",
    "kube-proxy",
    "kube-scheduler",
    "kube-controller-manager",
    "cloud-controller-manager",
];

/// Looks at the `User-Agent` of a request. No text of it reaches the warning.
pub(super) fn check(agent: &[u8], user: &User, served: Release) {
    if let Some((program, minor)) = newer_program(agent, served)
        && !user.is_in(UNAUTHENTICATED_GROUP)
        && let Some(text) =
            newer_programs::note((program, minor), || warning(program, minor, served))
    {
        tracing::warn!("{text}");
    }
}

/// The program and minor release in an agent such as `kubelet/v1.37.3 (linux/amd64) kubernetes/abcdef0`.
fn newer_program(agent: &[u8], served: Release) -> Option<(&'static str, u8)> {
    let program = PROGRAMS.into_iter().find(|name| agent.starts_with(name.as_bytes()))?;
    let rest = &agent[program.len()..];
    let version = rest.strip_prefix(b".exe").unwrap_or(rest).strip_prefix(b"/v1.")?;
    let &[tens @ b'0'..=b'9', ones @ b'0'..=b'9', b'.', ..] = version else { return None };
    let minor = (tens - b'0') * 10 + (ones - b'0');
    let ahead = minor.saturating_sub(served.minor());
    (1..=PROGRAM_RELEASES_AHEAD).contains(&ahead).then_some((program, minor))
}

fn warning(program: &str, minor: u8, served: Release) -> String {
    let remedy = if minor <= Release::NEWEST.minor() {
        format!("Start the server with --emulated-version=1.{minor}")
    } else {
        format!("This version of Mainstay does not have 1.{minor}. Upgrade Mainstay")
    };
    format!(
        "{program} 1.{minor} is newer than this server, which serves Kubernetes {served}. Unless the \
         program emulates {served}, it may wait for ever for an API that is missing. {remedy}, or run \
         {program} {served}"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_newer_programs_of_kubernetes_are_recognized() {
        for (agent, expected) in [
            (
                "kube-scheduler/v1.37.3 (linux/amd64) kubernetes/abcdef0/scheduler",
                Some(("kube-scheduler", 37)),
            ),
            (
                "kube-controller-manager/v1.38.0+a (linux/arm64)",
                Some(("kube-controller-manager", 38)),
            ),
            ("cloud-controller-manager/v1.48.0", Some(("cloud-controller-manager", 48))),
            ("kubelet.exe/v1.37.0 (windows/amd64)", Some(("kubelet", 37))),
            ("kube-proxy/v1.37.0", Some(("kube-proxy", 37))),
            ("kube-proxy/v1.36.9", None),
            ("kube-proxy/v1.33.0", None),
            ("kube-proxy/v1.49.0", None),
            ("kube-proxy/v1.370.0", None),
            ("kube-proxy/v0.0.0", None),
            ("kube-proxy/v1.3", None),
            ("kubelet-csr-approver/v1.37.0", None),
            ("kubectl/v1.37.0", None),
            ("", None),
        ] {
            assert_eq!(newer_program(agent.as_bytes(), Release::new(36)), expected, "{agent}");
        }
    }

    #[test]
    fn a_release_that_mainstay_lacks_gets_no_flag() {
        let minor = Release::NEWEST.minor() + 1;
        let text = warning("kubelet", minor, Release::OLDEST);
        assert!(
            text.contains(&format!("does not have 1.{minor}.")) && !text.contains("--"),
            "{text}"
        );
    }
}
