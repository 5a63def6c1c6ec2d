//! Checks that generic code names no kind, here and in the API server.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use mainstay_machinery::schema::Schema;

use crate::kinds;

/// The generic code, relative to `apiserver`.
const GENERIC: [&str; 6] = [
    "resources/src",
    "base/src/catalog",
    "server/src/handlers",
    "base/src/metadata",
    "server/src/reader",
    "server/src/registry",
];

/// A path with one of these parts is not generic: it defines kinds or subresources.
const NOT_GENERIC: [&str; 3] = ["/kinds", "/subresources/", "/catalog/scale.rs"];

/// Texts that do not select a kind's behaviour, by the end of the file's path.
const EXCEPTIONS: &[(&str, &[&str])] = &[
    // The grammar of request paths, and the namespace of any object.
    ("handlers/target.rs", &["namespaces"]),
    ("registry/namespace_label.rs", &["namespaces"]),
    // Names and values of fields.
    (
        "flow_control_defaults.rs",
        &["ServiceAccount", "coordination.k8s.io", "leases", "nodes", "namespaces"],
    ),
    ("validation/claims.rs", &["PersistentVolumeClaim"]),
    ("validation/scheduling.rs", &["namespaces"]),
    ("validation/sources.rs", &["endpoints"]),
    ("warnings/volumes.rs", &["ConfigMap", "Secret"]),
    // The names of quota resources.
    (
        "validation/compute.rs",
        &[
            "configmaps",
            "persistentvolumeclaims",
            "pods",
            "replicationcontrollers",
            "resourcequotas",
            "secrets",
            "services",
        ],
    ),
];

/// The names of the built-in kinds, their resources and groups, and their own subresources.
fn names() -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for row in Schema::builtin().resources() {
        names.extend([&row.kind, &row.plural, &row.group].map(String::clone));
        let own = kinds::find(&row.group, "", &row.plural).subresources;
        names.extend(own.iter().map(|subresource| subresource.name.to_owned()));
    }
    names.remove("");
    names
}

/// The names in a file's strings, and the modules and groups of kinds in its paths.
fn named_in<'a>(text: &str, names: &'a BTreeSet<String>) -> Vec<&'a str> {
    let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
    let lines = code.lines().filter(|line| !line.trim_start().starts_with("//"));
    let code = lines.collect::<Vec<_>>().join("\n");
    let is_named = |name: &&str| code.contains(&format!("\"{name}\""));
    let mut named: Vec<&str> = names.iter().map(String::as_str).filter(is_named).collect();
    // What follows `kinds::` is a module if it is followed by `::` in turn.
    let is_module = |rest: &str| {
        let after = rest.trim_start_matches(|c: char| c.is_ascii_lowercase());
        after.starts_with("::") || after.starts_with('{')
    };
    if code.split("kinds::").skip(1).any(is_module) {
        named.push("the module of a kind");
    }
    if code.contains("::GROUP") {
        named.push("the group of a kind");
    }
    named
}

fn files(directory: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    paths.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}

#[test]
fn generic_code_names_no_kind() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    let names = names();
    let mut checked = 0;
    let mut violations = Vec::new();
    for path in GENERIC.iter().flat_map(|directory| files(&root.join(directory))) {
        let file = path.strip_prefix(root).unwrap().to_str().unwrap();
        if !file.ends_with(".rs")
            || file.ends_with("tests.rs")
            || NOT_GENERIC.iter().any(|part| file.contains(part))
        {
            continue;
        }
        checked += 1;
        for name in named_in(&fs::read_to_string(&path).unwrap(), &names) {
            if !EXCEPTIONS.iter().any(|(end, own)| file.ends_with(end) && own.contains(&name)) {
                violations.push(format!("{file} names {name}; give `Kind` a field for this"));
            }
        }
    }
    assert!(checked > 80, "only {checked} files in {}", root.display());
    assert!(violations.is_empty(), "{}", violations.join("\n"));
}

#[test]
fn each_way_to_name_a_kind_is_found() {
    let names = names();
    for (code, count) in [
        (r#"if row.kind == "Pod" {}"#, 1),
        (r#"match (group, plural) { ("batch", "jobs") => {} }"#, 2),
        (r#"if subresource == "resize" {}"#, 1),
        ("use mainstay_resources::kinds::core::pod;", 1),
        ("if row.group == crd::GROUP {}", 1),
        ("kinds::find(group, version, plural); kinds::ALL;", 0),
        ("// \"pods\"\n#[cfg(test)]\nmod tests { \"pods\" }", 0),
    ] {
        assert_eq!(named_in(code, &names).len(), count, "{code}");
    }
}

/// A misspelt name would leave a kind without its rules.
#[test]
fn each_kind_is_registered_once_and_found() {
    let rows = Schema::builtin().resources();
    let found = || rows.iter().map(|row| (row, kinds::find(&row.group, &row.version, &row.plural)));
    for kind in kinds::ALL.iter().filter(|kind| kind.plural != "scale") {
        let is_found = found().any(|(_, found)| std::ptr::eq(found, *kind));
        assert!(is_found, "no resource has the kind {} {}", kind.plural, kind.version);
    }
    // The API server has the kind of definitions.
    for (row, kind) in found().filter(|(row, _)| row.stored && row.group != "apiextensions.k8s.io")
    {
        assert_eq!(kind.plural, row.plural, "`kinds::ALL` lacks it");
    }
}
