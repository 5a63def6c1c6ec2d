//! The version of Mainstay's programs. The packages and images take theirs from the programs.

/// The version as a literal, for `concat!`.
#[macro_export]
macro_rules! version {
    () => {
        "0.4.0"
    };
}

/// The version.
pub const VERSION: &str = version!();

#[cfg(test)]
mod tests {
    use super::VERSION;

    #[test]
    fn the_chart_and_the_changelog_name_this_version() {
        for (path, prefix) in [
            ("../helm/mainstay/Chart.yaml", "version: "),
            ("../helm/mainstay/Chart.yaml", "appVersion: "),
            ("../../../CHANGELOG.md", "## "),
        ] {
            let text = std::fs::read_to_string(path).expect(path);
            assert_eq!(
                text.lines()
                    .filter_map(|line| line.strip_prefix(prefix))
                    .find(|one| *one != "Unreleased"),
                Some(VERSION),
                "{path}"
            );
        }
    }
}
