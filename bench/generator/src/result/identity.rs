//! What makes two results comparable: equal parameters, and corresponding servers.

use super::saved::SavedRun;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;

/// Parameters by name.
pub type Settings = BTreeMap<String, Value>;

/// The fields of a struct.
pub fn fields(value: &impl Serialize) -> Settings {
    serde_json::to_value(value).and_then(serde_json::from_value).expect("a struct is a JSON object")
}

/// All parameters of a run's load and conditions.
pub fn of_run(run: &SavedRun) -> Settings {
    let mut all = fields(&run.parameters);
    // Addresses belong to the server, but their number shapes the load.
    if let Some(endpoints) = all.get_mut("endpoints") {
        *endpoints = endpoints.as_array().map(Vec::len).into();
    }
    all.extend(run.details.settings.clone());
    all.extend(run.details.conditions.iter().flat_map(|record| record.settings()));
    all
}

/// The names of the parameters that differ.
pub fn differing<'a>(one: &'a Settings, other: &'a Settings) -> Vec<&'a str> {
    let names = one.keys().chain(other.keys()).filter(|name| one.get(*name) != other.get(*name));
    distinct(names.map(String::as_str))
}

/// Whose results these are.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
pub struct Origin {
    /// The file, or the label that the files of several rounds share.
    pub source: String,
    pub server: String,
}

impl Origin {
    pub fn is_unset(&self) -> bool {
        self.source.is_empty()
    }
}

/// Pairs the indices of distinct origins, the baseline first. Within one source, that is the first
/// server. Between sources, it is the same server of the first source, or its only one if both have
/// only one. An `Err` names a server without a counterpart.
pub fn pairs(origins: &[&Origin]) -> Vec<Result<[usize; 2], String>> {
    let sources = distinct(origins.iter().map(|origin| &origin.source));
    if sources.len() < 2 {
        return (1..origins.len()).map(|index| Ok([0, index])).collect();
    }
    let of = |source: &String| -> Vec<usize> {
        (0..origins.len()).filter(|index| origins[*index].source == *source).collect()
    };
    let mut pairs = Vec::new();
    for &source in &sources[1..] {
        let both = [of(sources[0]), of(source)];
        if let ([base], [other]) = (&both[0][..], &both[1][..]) {
            pairs.push(Ok([*base, *other]));
            continue;
        }
        for server in distinct(both.iter().flatten().map(|index| &origins[*index].server)) {
            let find = |source: &String| {
                let found = of(source).into_iter().find(|index| origins[*index].server == *server);
                found.ok_or(format!("{source} has no server named {server}"))
            };
            pairs.push(find(sources[0]).and_then(|base| Ok([base, find(source)?])));
        }
    }
    pairs
}

pub fn distinct<T: PartialEq>(values: impl Iterator<Item = T>) -> Vec<T> {
    let mut found = Vec::new();
    for value in values {
        if !found.contains(&value) {
            found.push(value);
        }
    }
    found
}
