//! Replays scenarios recorded from kube-apiserver against a real server.
//!
//! The recordings and the replay script are outside the project, in `../shared/golden`.
//! `known_differences.txt` lists the scenarios that differ. The test fails if an unlisted scenario
//! differs or a listed one passes.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

use mainstay_tests::process::{Directory, Mainstay};

/// The scenarios known to differ, one per line.
const KNOWN: &str = include_str!("known_differences.txt");

/// The areas to replay: those that need no other component and no waiting.
const AREAS: [&str; 49] = [
    "admissionpolicy",
    "aggregation",
    "apf",
    "badrequest",
    "crd",
    "crd-invalid",
    "csr",
    "defaulting",
    "delete",
    "discovery",
    "dryrun",
    "errors",
    "events",
    "fieldvalidation",
    "generatename",
    "generation",
    "health",
    "immutable",
    "jsonpatch",
    "lifecycle",
    "limitranger",
    "mergepatch",
    "namespaces",
    "node",
    "noop",
    "openapi",
    "paging",
    "partialmetadata",
    "podsecurity",
    "priority",
    "protobuf",
    "quota",
    "rbac",
    "resourceversion",
    "secrets",
    "selectors",
    "serviceaccounts",
    "services",
    "ssa",
    "strategicmerge",
    "subresources",
    "table",
    "tokens",
    "unconditional",
    "validation",
    "warnings",
    "watch",
    "webhooks",
    "yaml",
];

/// The result of one scenario.
#[derive(Debug)]
struct Outcome {
    passed: bool,
    difference: String,
}

fn can_run(program: &str, argument: &str) -> bool {
    let output =
        Command::new(program).arg(argument).stdout(Stdio::null()).stderr(Stdio::null()).status();
    output.is_ok_and(|status| status.success())
}

fn skipped(reason: &str) {
    mainstay_tests::skip("the answers of kube-apiserver, scenario by scenario", reason);
}

/// Generates certificates for the server and for every user in the scenarios.
fn make_certificates(recordings: &Path, directory: &Path) {
    let made = Command::new("bash")
        .arg(recordings.join("mkcerts.sh"))
        .arg(directory)
        .output()
        .expect("bash runs");
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
}

fn start(directory: &Path, certificates: &Path) -> Mainstay {
    let file = |flag: &str, name: &str| format!("{flag}={}", certificates.join(name).display());
    let flags = [
        "--cores=2".to_owned(),
        "--emulated-version=1.36".to_owned(),
        "--controllers=-*".to_owned(),
        "--bind-address=127.0.0.1".to_owned(),
        "--advertise-address=192.0.2.10".to_owned(),
        "--service-cluster-ip-range=10.0.0.0/24".to_owned(),
        file("--tls-cert-file", "apiserver.crt"),
        file("--tls-private-key-file", "apiserver.key"),
        file("--client-ca-file", "ca.crt"),
    ];
    let flags: Vec<&str> = flags.iter().map(String::as_str).collect();
    Mainstay::serve(directory, &flags)
}

/// The server's address, from the kubeconfig that it wrote.
fn address(directory: &Path) -> String {
    let text = fs::read_to_string(directory.join("admin.kubeconfig")).expect("a kubeconfig");
    let line = text.lines().find_map(|line| line.trim().strip_prefix("server:"));
    line.expect("a kubeconfig names a server").trim().trim_matches('"').to_owned()
}

/// Replays the areas against the server.
fn replay(
    address: &str,
    recordings: &Path,
    certificates: &Path,
    results: &Path,
) -> BTreeMap<String, Outcome> {
    let mut command = Command::new("python3");
    command.arg(recordings.join("replay.py")).arg("--quiet").args(["-j", "4"]);
    command.args(["--server", address]);
    command.arg("--certs-dir").arg(certificates).arg("--json").arg(results);
    for area in AREAS {
        command.args(["--area", area]);
    }
    let output = command.output().expect("python3 runs");
    let text = fs::read(results).unwrap_or_else(|error| {
        panic!("no results ({error}): {}", String::from_utf8_lossy(&output.stderr))
    });
    let results: serde_json::Value = serde_json::from_slice(&text).expect("JSON");
    let results = results.as_object().expect("an object of scenarios");
    let outcome = |result: &serde_json::Value| Outcome {
        passed: result["ok"].as_bool().expect("a result has ok"),
        difference: result["diff"].as_str().unwrap_or_default().to_owned(),
    };
    results.iter().map(|(id, result)| (id.clone(), outcome(result))).collect()
}

fn replay_on_a_new_server(recordings: &Path) -> BTreeMap<String, Outcome> {
    let directory = Directory::new();
    let certificates = Directory::new();
    let results = Directory::new();
    make_certificates(recordings, certificates.path());
    let mut server = start(directory.path(), certificates.path());
    let results = results.path().join("results.json");
    let outcomes = replay(&address(directory.path()), recordings, certificates.path(), &results);
    assert!(server.is_running(), "the server is gone");
    assert!(outcomes.len() >= 400, "only {} scenarios were found", outcomes.len());
    outcomes
}

/// Whether a correct server can differ like this by chance.
fn may_be_chance(id: &str, outcome: &Outcome) -> bool {
    let words: Vec<&str> = outcome.difference.split_whitespace().collect();
    match words[..] {
        // Creation times have one-second resolution, so a table may show a new object as one
        // second old.
        [.., "expected:", "0s", "got:", "1s"] => true,
        // This Service releases its cluster IP and gets a random one, which may be the same.
        [.., "expected:", "${ip:2}", "got:", _] => id == "services/type-changes",
        _ => false,
    }
}

#[test]
fn kubernetes_scenarios() {
    let Some(recordings) = mainstay_test_support::data("golden") else { return };
    if !can_run("python3", "--version") || !can_run("openssl", "version") {
        return skipped("python3 and openssl are not both on PATH");
    }
    let mut outcomes = replay_on_a_new_server(&recordings);
    for _ in 0..2 {
        if outcomes.iter().any(|(id, outcome)| may_be_chance(id, outcome)) {
            let mut again = replay_on_a_new_server(&recordings);
            again.retain(|id, _| may_be_chance(id, &outcomes[id]));
            println!("replayed, because they may have differed by chance: {:?}", again.keys());
            outcomes.extend(again);
        }
    }

    let known: BTreeSet<&str> = KNOWN
        .lines()
        .map(str::trim)
        .filter(|line| !line.is_empty() && !line.starts_with('#'))
        .collect();
    let mut wrong = String::new();
    for (id, outcome) in &outcomes {
        match (outcome.passed, known.contains(id.as_str())) {
            (true, false) | (false, true) => {}
            (false, false) => wrong += &format!("{id} differs:\n{}\n", outcome.difference),
            (true, true) => wrong += &format!("{id} passes now; take it off the list\n"),
        }
    }
    for id in known.iter().filter(|id| !outcomes.contains_key(**id)) {
        wrong += &format!("{id} is on the list and was not replayed\n");
    }
    assert!(wrong.is_empty(), "{wrong}");
    println!("{} scenarios, {} of them known to differ", outcomes.len(), known.len());
}
