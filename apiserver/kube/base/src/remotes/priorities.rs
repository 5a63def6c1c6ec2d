//! kube-apiserver's group and version priorities, which order discovery from highest to lowest.
//!
//! `priorities.txt` has a line `GROUP/VERSION GROUP_PRIORITY VERSION_PRIORITY` for each built-in version.

use mainstay_request::Lazy;

/// Custom resources rank after all built-in groups.
const CUSTOM: (i64, i64) = (1000, 100);

struct Row {
    group: &'static str,
    version: &'static str,
    priorities: (i64, i64),
}

/// The highest priority comes first.
static BUILTIN: Lazy<Vec<Row>> = Lazy::new(|| {
    let parse = |line: &'static str| {
        let [group, version, of_group, of_version] = line.split(['/', ' ']).collect::<Vec<_>>()[..]
        else {
            return None;
        };
        Some(Row { group, version, priorities: (of_group.parse().ok()?, of_version.parse().ok()?) })
    };
    let lines = include_str!("priorities.txt").lines().filter(|line| !line.starts_with('#'));
    lines.map(parse).collect::<Option<_>>().expect("the embedded table is tested to be readable")
});

/// The priorities of a built-in group version; `None` if it has no APIService.
pub fn builtin(group: &str, version: &str) -> Option<(i64, i64)> {
    let row = BUILTIN.iter().find(|row| row.group == group && row.version == version)?;
    Some(row.priorities)
}

/// The priorities of any custom group and version.
pub fn custom() -> (i64, i64) {
    CUSTOM
}

/// The priority of a locally served group.
pub fn of_group(group: &str) -> i64 {
    // This group cannot be delegated, and always comes first.
    if group == super::GROUP {
        return i64::MAX;
    }
    BUILTIN.iter().find(|row| row.group == group).map_or(CUSTOM.0, |row| row.priorities.0)
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::schema::Schema;

    use super::*;

    #[test]
    fn every_built_in_version_has_an_api_service() {
        let rows = Schema::builtin().resources().iter();
        for row in rows.filter(|row| row.group != super::super::GROUP) {
            assert!(builtin(&row.group, &row.version).is_some(), "{}/{}", row.group, row.version);
        }
        assert_eq!(builtin("storagemigration.k8s.io", "v1"), Some((15800, 15)));
    }
}
