//! Support for the tests of every crate: waiting, reporting a skipped test, and locating recorded data.

pub mod compression;
pub mod recordings;
pub mod wait;

use std::fmt::Display;
use std::fs::OpenOptions;
use std::io::Write as _;
use std::path::{Path, PathBuf};

// A dependency only for its features; Cargo.toml says why.
use proptest as _;

/// Names a file that lists the tests which may be skipped. When it is set, any other skip fails.
const EXPECTED_SKIPS: &str = "MAINSTAY_TEST_EXPECTED_SKIPS";

/// Names a file that collects the tests which skipped unexpectedly, to be repeated as root.
const DEFERRED: &str = "MAINSTAY_TEST_DEFERRED";

/// Reports that `what` was not tested. Every test that returns early has to call this.
///
/// # Panics
/// If `MAINSTAY_TEST_EXPECTED_SKIPS` names a file that has no line equal to `what`.
pub fn skip(what: &str, reason: impl Display) {
    let unlisted = std::env::var_os(EXPECTED_SKIPS).map(PathBuf::from).filter(|file| {
        let expected = std::fs::read_to_string(file)
            .unwrap_or_else(|error| panic!("cannot read {}: {error}", file.display()));
        !is_listed(&expected, what)
    });
    let is_deferred = unlisted.is_some() && defer();
    let verb = if is_deferred { "DEFERRED" } else { "SKIPPED" };
    // The test harness captures `eprintln!`, but not writes to the handle.
    // `tests/run` reads this line, so it is written in one piece.
    let reason = reason.to_string().replace('\n', " ");
    let thread = std::thread::current();
    let line = format!("{verb}: {what}: {reason} [in {}]\n", thread.name().unwrap_or(what));
    let _lost = std::io::stderr().write_all(line.as_bytes());
    if let Some(file) = unlisted.filter(|_| !is_deferred) {
        panic!("unexpected skip of \"{what}\" ({reason}): it is not listed in {}", file.display());
    }
}

/// Adds the running test, after which its thread is named, to the file [`DEFERRED`].
fn defer() -> bool {
    let thread = std::thread::current();
    let test = thread.name().filter(|name| name.contains("::"));
    let (Some(path), Some(test)) = (std::env::var_os(DEFERRED), test) else { return false };
    let file = OpenOptions::new().create(true).append(true).open(path);
    file.and_then(|mut file| file.write_all(format!("{test}\n").as_bytes())).is_ok()
}

fn is_listed(list: &str, what: &str) -> bool {
    list.lines().map(str::trim).any(|line| !line.starts_with('#') && line == what)
}

/// The directory of recorded scenarios and Kubernetes test data, which is not part of the
/// repository: `MAINSTAY_TEST_DATA`, or `shared` beside the checkout.
pub(crate) fn data_directory() -> PathBuf {
    match std::env::var_os("MAINSTAY_TEST_DATA") {
        Some(directory) => directory.into(),
        None => Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../shared"),
    }
}

/// The file or directory `path` in [`data_directory`]. Reports a skip if it does not exist.
pub fn data(path: &str) -> Option<PathBuf> {
    let full = data_directory().join(path);
    if !full.exists() {
        skip("recorded test data", format_args!("{} does not exist", full.display()));
        return None;
    }
    Some(full)
}

#[cfg(test)]
mod tests {
    use super::is_listed;

    #[test]
    fn only_whole_lines_that_are_not_comments_are_expected() {
        let list = "# huge pages\r\nrandom faults \r\n";
        assert!(is_listed(list, "random faults"));
        assert!(!is_listed(list, "random"));
        assert!(!is_listed(list, "huge pages"));
        assert!(!is_listed(list, "# huge pages"));
    }
}
