//! The commit that the running program was built from.
//!
//! `main` passes it in, so that a new commit recompiles the programs and none of their libraries.

use std::sync::OnceLock;

static COMMIT: OnceLock<&'static str> = OnceLock::new();

/// Records the commit, if the build knew it. The first one stays.
pub fn set_commit(commit: Option<&'static str>) {
    if let Some(commit) = commit {
        COMMIT.get_or_init(|| commit);
    }
}

/// The commit's hash, followed by `-modified` if the sources differed from it; or `unknown`.
pub fn commit() -> &'static str {
    COMMIT.get().copied().unwrap_or("unknown")
}
