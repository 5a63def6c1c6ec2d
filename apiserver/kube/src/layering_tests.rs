//! Checks the direction of the imports between this crate's top-level modules.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use regex::Regex;

/// The top-level modules from the bottom up, a layer per line. Each may import only those before it.
const ORDER: &str = "
    limits journal interruption random backoff executors plugin depth detached identity config_file egress projection pod_references options kubelets
    storage compaction
    write_context webhook remotes crd catalog encoding metadata
    lister informer services client
    authz authn admission allocator controllers endpoint_reconciler
    reader registry
    response request_context fairness audit metrics discovery
    watch handover
    shared_caches server
    proxy aggregation handlers filters
    bootstrap tasks";

/// The imports against that order, which `RequestContext::{trail, turn}` need.
const EXCEPTIONS: [(&str, &str); 2] =
    [("request_context.rs", "audit"), ("request_context.rs", "fairness")];

/// These see the cluster only through `lister` and `client`.
const WITHOUT_STORAGE: [&str; 5] = ["authn", "authz", "admission", "allocator", "controllers"];

struct Patterns {
    ignored: Regex,
    import: Regex,
    group: Regex,
    storage: Regex,
}

impl Patterns {
    fn new() -> Patterns {
        let [ignored, import, group, storage] = [
            // Comments and unit tests.
            r"(?m)^\s*//.*|(?s:^#\[cfg\(test\)\]\n(?:pub\(super\) )?mod tests \{.*)",
            r"\b(crate::|(?:super::)+)(\w+|\{[^;]*\})",
            r"::\{[^{}]*\}",
            r"\bStorage\b",
        ]
        .map(|pattern| Regex::new(pattern).unwrap());
        Patterns { ignored, import, group, storage }
    }

    /// The top-level modules that the code of a module names. `depth` is 1 for a top-level module.
    fn imports(&self, code: &str, depth: usize) -> BTreeSet<String> {
        let mut modules = BTreeSet::new();
        for found in self.import.captures_iter(code) {
            if &found[1] != "crate::" && found[1].matches("super").count() < depth {
                continue;
            }
            let mut paths = found[2].to_owned();
            while self.group.is_match(&paths) {
                paths = self.group.replace_all(&paths, "").into_owned();
            }
            let heads = paths.split(['{', ',', '}']).filter_map(|path| path.split("::").next());
            modules.extend(heads.map(str::trim).filter(|head| !head.is_empty()).map(str::to_owned));
        }
        modules
    }

    /// What is wrong with a file, whose path is relative to `src`.
    fn violations(&self, file: &str, text: &str) -> Vec<String> {
        let path: Vec<&str> =
            file.trim_end_matches(".rs").trim_end_matches("/mod").split('/').collect();
        let rank = |module: &str| ORDER.split_whitespace().position(|known| known == module);
        let Some(own) = rank(path[0]) else {
            return vec![format!("{file}: give `{}` a place in ORDER", path[0])];
        };
        let (code, mut violations) = (self.ignored.replace_all(text, ""), Vec::new());
        for module in self.imports(&code, path.len()) {
            if rank(&module).is_none_or(|other| other > own)
                && !EXCEPTIONS.contains(&(file, &module))
            {
                violations.push(format!("{file} imports `{module}`, which is above it"));
            }
        }
        if WITHOUT_STORAGE.contains(&path[0]) && self.storage.is_match(&code) {
            violations.push(format!("{file} uses `Storage`; use `Lister` or `Client`"));
        }
        violations
    }
}

/// The paths of all files below a directory, relative to `root`.
fn files(root: &Path, directory: &Path) -> Vec<String> {
    let paths = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    let below = |path: std::path::PathBuf| match path.is_dir() {
        true => files(root, &path),
        false => vec![path.strip_prefix(root).unwrap().to_str().unwrap().to_owned()],
    };
    paths.flat_map(below).collect()
}

#[test]
fn modules_import_only_lower_ones() {
    let (root, patterns) = (Path::new(env!("CARGO_MANIFEST_DIR")).join("src"), Patterns::new());
    let mut files = files(&root, &root);
    files.retain(|file| file.ends_with(".rs") && !file.ends_with("tests.rs") && file != "lib.rs");
    assert!(files.len() > 200, "only {} files in {}", files.len(), root.display());
    let check =
        |file: &String| patterns.violations(file, &fs::read_to_string(root.join(file)).unwrap());
    let violations: Vec<String> = files.iter().flat_map(check).collect();
    assert!(violations.is_empty(), "{}", violations.join("\n"));
}

#[test]
fn each_kind_of_violation_is_found() {
    let patterns = Patterns::new();
    for (file, code, count) in [
        ("authz/mod.rs", "use crate::lister::Lister; use super::limits::X;", 0),
        ("authz/mod.rs", "use super::reader::ObjectReader;", 1),
        ("authz/rbac.rs", "use super::webhook; use super::sync::GROUP;", 0),
        ("authz/rbac.rs", "use super::super::registry;", 1),
        ("reader/list.rs", "use crate::{storage::{keys, Page}, handlers,\n watch::Feeds};", 2),
        ("registry/edit.rs", "fn f() { crate::server::g(); }", 1),
        ("registry/edit.rs", "use crate::Kube;", 1),
        ("controllers/pods.rs", "use crate::storage::{Storage, StorageError};", 1),
        ("unknown.rs", "", 1),
    ] {
        assert_eq!(patterns.violations(file, code).len(), count, "{file}: {code}");
    }
}
