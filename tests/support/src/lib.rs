//! Support for the tests of every crate: reporting a skipped test, and locating recorded data.

pub mod recordings;

use std::fmt::Display;
use std::io::Write as _;
use std::path::{Path, PathBuf};

/// Names a file that lists the tests which may be skipped. When it is set, any other skip fails.
const EXPECTED_SKIPS: &str = "MAINSTAY_TEST_EXPECTED_SKIPS";

/// Reports that `what` was not tested. Every test that returns early has to call this.
///
/// # Panics
/// If `MAINSTAY_TEST_EXPECTED_SKIPS` names a file that has no line equal to `what`.
pub fn skip(what: &str, reason: impl Display) {
    // The test harness captures `eprintln!`, but not writes to the handle.
    let _lost = writeln!(std::io::stderr(), "SKIPPED: {what}: {reason}");
    let Some(file) = std::env::var_os(EXPECTED_SKIPS) else { return };
    let file = Path::new(&file);
    let expected = std::fs::read_to_string(file)
        .unwrap_or_else(|error| panic!("cannot read {}: {error}", file.display()));
    assert!(
        is_listed(&expected, what),
        "unexpected skip of \"{what}\" ({reason}): it is not listed in {}",
        file.display()
    );
}

fn is_listed(list: &str, what: &str) -> bool {
    list.lines().map(str::trim).any(|line| !line.starts_with('#') && line == what)
}

/// The directory of recorded scenarios and Kubernetes test data, which is not part of the
/// repository: `MAINSTAY_TEST_DATA`, or `shared` beside the checkout.
pub fn data_directory() -> PathBuf {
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
