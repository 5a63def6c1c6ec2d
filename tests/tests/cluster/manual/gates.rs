//! Generates the list of feature gates and optional API versions from the tables that are compiled
//! into the server.

use std::collections::BTreeSet;

use super::{assert_generated, read, row, table};

const INTRODUCTION: &str = "\
# Feature gates and optional API versions

[Optional features](features.md) explains how to set these. Each cell has a gate's stage and its default in that
[release](versions.md). A locked gate cannot be changed, and an empty cell means that the release lacks the gate.
";

/// The words of each line that is not a comment.
fn entries(text: &str) -> Vec<Vec<&str>> {
    let lines = text.lines().filter(|line| !line.starts_with('#') && !line.is_empty());
    lines.map(|line| line.split_whitespace().collect()).collect()
}

/// The releases in which a gate changes, with its state from then on.
fn changes<'a>(gate: &[&'a str]) -> Vec<(&'a str, &'a str)> {
    gate.iter().filter_map(|word| word.split_once('=')).filter(|(key, _)| *key != "needs").collect()
}

fn state(gate: &[&str], release: &str) -> String {
    match changes(gate).into_iter().rfind(|(since, _)| *since <= release) {
        None | Some((_, "removed")) => String::new(),
        Some((_, state)) => {
            let mut words: Vec<&str> = state.split(',').collect();
            if !words.contains(&"on") {
                words.insert(1, "off");
            }
            words.join(", ")
        }
    }
}

fn gates() -> String {
    let text = read("apiserver/kube/machinery/src/gates/gates.txt");
    let gates = entries(&text);
    let releases: BTreeSet<&str> =
        gates.iter().flat_map(|gate| changes(gate)).map(|(release, _)| release).collect();
    let columns: Vec<&str> = ["Gate"].into_iter().chain(releases.iter().copied()).collect();
    let mut page = String::new();
    for (heading, is_honored) in
        [("## Gates that Mainstay follows", true), ("## Gates that stay at their default", false)]
    {
        page += &table(heading, &columns);
        for gate in gates.iter().filter(|gate| gate.contains(&"honored") == is_honored) {
            let mut cells = vec![format!("`{}`", gate[0])];
            cells.extend(releases.iter().map(|release| state(gate, release)));
            page += &row(&cells.iter().map(String::as_str).collect::<Vec<_>>());
        }
    }
    page
}

fn optional_versions() -> String {
    let text = read("apiserver/kube/machinery/src/schema/resources.txt");
    let mut page = table("## Optional API versions", &["Version", "Kind", "Releases"]);
    for resource in entries(&text).iter().filter(|words| words.contains(&"off")) {
        let range = resource.iter().find_map(|word| word.strip_prefix("in=")?.split_once('-'));
        let releases = match range {
            None => "all".to_owned(),
            Some(("", last)) => format!("up to {last}"),
            Some((first, "")) => format!("from {first}"),
            Some((first, last)) if first == last => first.to_owned(),
            Some((first, last)) => format!("{first} to {last}"),
        };
        page += &row(&[&format!("`{}`", resource[0]), resource[2], &releases]);
    }
    page
}

#[test]
fn the_list_is_current() {
    assert_generated("feature-gates.md", &[INTRODUCTION, &gates(), &optional_versions()].concat());
}
