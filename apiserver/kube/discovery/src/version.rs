//! The document at `/version`.

use mainstay_json::{Value, json};
use mainstay_machinery::release::Release;

/// The Kubernetes version whose API is served by default; clients decide by it what they may use.
pub(crate) const KUBERNETES_VERSION: &str = Release::DEFAULT.git_version();

/// Version fields are those of Kubernetes, because clients parse them. Build fields describe this
/// server.
pub(super) fn version(release: Release) -> Value {
    json!({
        "major": "1",
        "minor": release.minor().to_string(),
        "emulationMajor": "1",
        "emulationMinor": release.minor().to_string(),
        "minCompatibilityMajor": "1",
        "minCompatibilityMinor": (release.minor() - 1).to_string(),
        "gitVersion": release.git_version(),
        "gitCommit": concat!("mainstay-", env!("CARGO_PKG_VERSION")),
        "gitTreeState": "clean",
        "buildDate": "1970-01-01T00:00:00Z",
        "goVersion": "none",
        "compiler": "rustc",
        "platform": format!("linux/{}", architecture()),
    })
}

/// The processor's name as Go spells it.
fn architecture() -> &'static str {
    match std::env::consts::ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    }
}
