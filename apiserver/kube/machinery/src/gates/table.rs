//! Reads `gates.txt`, which has one line for each of Kubernetes' feature gates.
//!
//! After the name, each word `RELEASE=STAGE[,on][,locked]` holds from that release on; before the first, the gate does
//! not exist. The server follows a gate that is `honored`, and `needs=A,B` names those that must be on with it.
//! Any other gate stays at its default.

use mainstay_request::Lazy;

use crate::release::Release;

const TABLE: &str = include_str!("gates.txt");
/// The number of words in a set of features.
pub(super) const WORDS: usize = 6;

/// A feature gate, by its line in the table. [`feature!`](crate::feature) names one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Feature(pub(super) usize);

/// The feature gate of this name. A name that the table lacks does not compile.
#[macro_export]
macro_rules! feature {
    ($name:ident) => {
        const { $crate::gates::Feature::named(stringify!($name)).expect("gates.txt has it") }
    };
}

impl Feature {
    /// Searches the table's text, so that it can run at compile time.
    pub const fn named(name: &str) -> Option<Feature> {
        let table = TABLE.as_bytes();
        let name = name.as_bytes();
        let mut line = 0;
        let mut start = 0;
        while start < table.len() {
            let mut same = 0;
            while same < name.len() && table[start + same] == name[same] && name[same] > b'#' {
                same += 1;
            }
            if same > 0 && same == name.len() && table[start + same] == b' ' {
                return Some(Feature(line));
            }
            while table[start] != b'\n' {
                start += 1;
            }
            line = line + 1;
            start = start + 1;
        }
        None
    }

    pub(super) fn row(self) -> &'static Row {
        let found = rows().binary_search_by_key(&self.0, |row| row.feature.0);
        &rows()[found.expect("a feature is a line of the table")]
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    Alpha,
    Beta,
    Ga,
    Deprecated,
    Removed,
}

/// A gate in one release.
#[derive(Debug, Clone, Copy)]
pub(super) struct State {
    pub stage: Stage,
    pub is_on: bool,
    pub is_locked: bool,
}

#[derive(Debug)]
pub(super) struct Row {
    pub feature: Feature,
    pub name: &'static str,
    /// Each state with the release in which it begins, oldest first.
    states: Vec<(Release, State)>,
    pub needs: Vec<&'static str>,
    /// The server follows the gate. Otherwise it is fixed at its default.
    pub is_honored: bool,
}

impl Row {
    /// `None` before the gate was introduced.
    pub(super) fn state(&self, release: Release) -> Option<State> {
        self.states.iter().rfind(|(since, _)| *since <= release).map(|(_, state)| *state)
    }

    fn parse(number: usize, line: &'static str) -> Result<Row, String> {
        let mut words = line.split(' ');
        let feature = Feature(number);
        let name = words.next().unwrap_or("");
        let mut row =
            Row { feature, name, states: Vec::new(), needs: Vec::new(), is_honored: false };
        for word in words {
            match word.split_once('=') {
                None if word == "honored" => row.is_honored = true,
                Some(("needs", names)) => row.needs = names.split(',').collect(),
                Some((release, state)) => row.states.push((release.parse()?, parse_state(state)?)),
                None => return Err(format!("{word:?} is not a word for a gate")),
            }
        }
        Ok(row)
    }
}

fn parse_state(text: &str) -> Result<State, String> {
    let (stage, words) = text.split_once(',').unwrap_or((text, ""));
    let stage = match stage {
        "alpha" => Stage::Alpha,
        "beta" => Stage::Beta,
        "ga" => Stage::Ga,
        "deprecated" => Stage::Deprecated,
        "removed" => Stage::Removed,
        _ => return Err(format!("{stage:?} is not a stage")),
    };
    match words {
        "" | "on" | "locked" | "on,locked" => {
            let is_on = words.starts_with("on");
            let is_locked = words.ends_with("locked");
            Ok(State { stage, is_on, is_locked })
        }
        _ => Err(format!("{words:?} is not on, locked or both")),
    }
}

/// All gates, in the order of the table.
pub(super) fn rows() -> &'static [Row] {
    static ROWS: Lazy<Vec<Row>> = Lazy::new(|| {
        assert!(TABLE.lines().count() <= WORDS * u64::BITS as usize, "one bit for each line");
        let lines = TABLE.lines().enumerate().filter(|(_, line)| !line.starts_with('#'));
        let rows = lines.map(|(number, line)| Row::parse(number, line));
        rows.collect::<Result<_, _>>().expect("the embedded table is tested to be readable")
    });
    &ROWS
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_is_consistent() {
        assert!(rows().is_sorted_by(|a, b| a.name < b.name));
        for row in rows() {
            assert_eq!(Feature::named(row.name), Some(row.feature));
            assert!(!row.states.is_empty() && row.states.is_sorted_by(|a, b| a.0 < b.0));
            assert!(row.needs.iter().all(|name| Feature::named(name).is_some()), "{}", row.name);
        }
        for name in ["", "#", "Watch", "WatchList 1.34=beta,on", "WatchList\n"] {
            assert_eq!(Feature::named(name), None, "{name:?}");
        }
    }
}
