//! Loads on Mainstay's Kubernetes API, which the benchmark starts.

use crate::{command, read_json, scratch};
use mainstay_generator::servers::server::ScratchDirectory;
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Replacements that begin in the warm-up end in the window, even on a busy machine.
const CLUSTER: &str = "cluster --nodes 3 --pods-per-node 2 --pod-churn 500 --lease-interval 1s \
    --status-interval 2s --warmup 3s --duration 4s --request-slo 60s --watch-slo 60s";

/// The server's program. Reports a skip if there is none.
pub(crate) fn mainstay() -> Option<PathBuf> {
    let programs = std::env::var_os("MAINSTAY_TEST_PROGRAMS").map(PathBuf::from);
    let beside = Path::new(env!("CARGO_BIN_EXE_mainstay-bench")).with_file_name("mainstay");
    let mainstay = programs.map_or(beside, |programs| programs.join("mainstay"));
    let Ok(mainstay) = mainstay.canonicalize() else {
        mainstay_test_support::skip("mainstay-bench with mainstay", "not built");
        return None;
    };
    Some(mainstay)
}

/// Runs the benchmark on a Mainstay with `flags`, and returns its JSON. Skips if there is none.
fn run(files: &ScratchDirectory, arguments: &str, flags: &str) -> Option<Value> {
    Some(run_on(&mainstay()?, files, arguments, flags))
}

fn run_on(mainstay: &Path, files: &ScratchDirectory, arguments: &str, flags: &str) -> Value {
    let mut bench = command(&format!("{arguments} --json result.json"));
    bench.arg(format!("--peer=one=mainstay:{} {flags}", mainstay.display()));
    let output = bench.current_dir(files.path()).output().unwrap();
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(output.status.success(), "{arguments}: {printed}");
    read_json(&files.path().join("result.json"))
}

/// Writes a script that runs `mainstay`, and delays every start but the first.
fn slow_to_restart(files: &ScratchDirectory, mainstay: &Path, seconds: f64) -> PathBuf {
    let late = files.path().join("late");
    let started = files.path().join("started");
    let script = format!(
        "#!/bin/sh\n[ \"$1\" != serve ] || mkdir '{}' || sleep {seconds}\nexec '{}' \"$@\"\n",
        started.display(),
        mainstay.display()
    );
    // A child writes it, so that no other test's fork holds it open for writing.
    let write = ["-c", "printf %s \"$1\" >\"$0\" && chmod +x \"$0\""];
    let written = std::process::Command::new("sh").args(write).arg(&late).arg(script).status();
    assert!(written.unwrap().success());
    late
}

/// A node's request in the form of node-requests.txt.
fn node_request(event: &Value) -> Option<String> {
    let program = match event["user"]["username"].as_str()? {
        "system:kube-proxy" => "kube-proxy",
        user => user.starts_with("system:node:").then_some("kubelet")?,
    };
    let verb = event["verb"].as_str()?;
    let object = &event["objectRef"];
    let parts = [&object["resource"], &object["subresource"]].into_iter().filter_map(Value::as_str);
    // Kubelets treat both alike.
    let resource = parts.collect::<Vec<_>>().join("/").replace("secrets", "configmaps");
    let masked = |pair: &str| match (pair.split_once("ame%3D"), pair.split_once('=')) {
        (Some((field, _)), _) => format!("{field}ame%3DNAME"),
        (_, Some((key @ ("timeout" | "timeoutSeconds" | "resourceVersion"), _)))
            if verb == "watch" =>
        {
            format!("{key}=N")
        }
        _ => pair.to_owned(),
    };
    let mut query: Vec<_> =
        event["requestURI"].as_str()?.split(['?', '&']).skip(1).map(masked).collect();
    query.sort();
    Some(format!("{program} {verb} {resource} {}", query.join("&")).trim_end().to_owned())
}

#[test]
fn simulated_nodes_send_what_a_real_node_sends() {
    let files = scratch("test-audited");
    // This many EndpointSlices are listed with gzip.
    let arguments = format!("{CLUSTER} --production --scenario relist --plain-lists --services 80");
    let Some(result) = run(&files, &arguments, "--audit-log-path=audit.log") else { return };
    let log = std::fs::read_to_string(files.path().join("audit.log")).unwrap();
    let events = log.lines().filter_map(|line| serde_json::from_str(line).ok());
    let mut sent: BTreeSet<_> = events.filter_map(|event| node_request(&event)).collect();
    let real = include_str!("node-requests.txt").lines().filter(|line| !line.starts_with('#'));
    let real = real.map(str::to_owned).collect();
    // Those of the registration, and the one that follows a slow or failed renewal.
    for request in ["create nodes", "create leases", "get leases timeout=10s"] {
        sent.remove(&format!("kubelet {request}"));
    }
    let different: Vec<_> = sent.symmetric_difference(&real).collect();
    assert!(different.is_empty(), "{different:#?}");
    let run = &result["servers"][0]["measurements"][0];
    assert_eq!(run["identities"]["own certificate and connection"], 3, "{run}");
    assert!(run["loader_read_lag_p99_us"].as_f64() > Some(0.0), "{run}");
    assert!(
        run["fault"]["in_sync_seconds"].as_f64() > run["fault"]["at_seconds"].as_f64(),
        "{run}"
    );
}

#[test]
fn a_restart_is_timed_until_all_are_in_sync() {
    let files = scratch("test-restart");
    let Some(result) = run(&files, &format!("{CLUSTER} --scenario restart"), "") else { return };
    let run = &result["servers"][0]["measurements"][0];
    let [at, open, in_sync] = ["at_seconds", "recovered_seconds", "in_sync_seconds"]
        .map(|key| run["fault"][key].as_f64().unwrap());
    assert!(at < open && open <= in_sync, "{run}");
    assert!(run["longest_lease_gap_seconds"].as_f64() > Some(0.9), "{run}");
}

#[test]
fn the_load_test_repeats_what_an_outage_failed_and_the_metrics_say_that_they_restarted() {
    let (files, Some(mainstay)) = (scratch("test-repeated"), mainstay()) else { return };
    let late = slow_to_restart(&files, &mainstay, 2.0);
    // 60 pods are created in the first 12 s, and the server is killed at 6.75 s.
    let arguments =
        "cluster --nodes 2 --pod-churn 2500 --warmup 0s --duration 27s --scenario restart";
    let run = &run_on(&late, &files, arguments, "")["servers"][0]["measurements"][0];
    let rows = run["rows"].as_array().unwrap();
    let count = |name: &str, key: &str| {
        rows.iter().find(|row| row["name"] == name).unwrap()[key].as_u64().unwrap()
    };
    assert!(count("create deployments", "failed") > 0, "{run}");
    assert_eq!((count("create deployments", "completed"), count("pod startup", "failed")), (12, 0));
    let metrics = run["metrics"].as_object().unwrap();
    assert!(metrics.values().all(|page| page["error"].to_string().contains("restarted")));
}

#[test]
fn a_gap_that_outlasts_the_window_is_a_lower_bound() {
    let (files, Some(mainstay)) = (scratch("test-late-restart"), mainstay()) else { return };
    let late = slow_to_restart(&files, &mainstay, 4.0);
    let mut bench = command(&format!("{CLUSTER} --scenario restart --json result.json"));
    bench.arg(format!("--peer=one=mainstay:{}", late.display()));
    let output = bench.current_dir(files.path()).output().unwrap();
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(printed.contains("Lease was at least"), "{printed}");
    let result = read_json(&files.path().join("result.json"));
    assert_eq!(result["servers"][0]["measurements"][0]["overdue_leases"], 3);
}

#[test]
fn a_node_retries_a_failed_renewal() {
    let (files, Some(mainstay)) = (scratch("test-renewal"), mainstay()) else { return };
    // A renewal is due every 10 ms, and a server can be back sooner than that.
    let late = slow_to_restart(&files, &mainstay, 0.3);
    let arguments = "cluster --nodes 100 --pods-per-node 0 --lease-interval 1s --warmup 1s \
        --duration 4s --scenario restart";
    let result = run_on(&late, &files, arguments, "");
    let rows = result["servers"][0]["measurements"][0]["rows"].as_array().unwrap();
    let row = rows.iter().find(|row| row["name"] == "update leases").unwrap();
    let [completed, failed] = ["completed", "failed"].map(|key| row[key].as_u64().unwrap());
    // 400 are scheduled, or one more at the edge of the window.
    assert!(failed > 0 && completed + failed > 401, "{completed} completed, {failed} failed");
}

#[test]
fn writes_beside_watchers_are_reported_by_endpoint() {
    let load = "compare --kube watch --members 3 --clients 3 --rounds 1 --duration 300ms \
        --warmup 0s --idle 0s --json result.json";
    let (files, Some(mainstay)) = (scratch("test-kube-writes"), mainstay()) else { return };
    crate::bench_in(
        &files,
        0,
        &format!("{load} --peer a=mainstay:{} -- --rate 10 --objects 3", mainstay.display()),
    );
    let result = read_json(&files.path().join("result.json"));
    assert!(result["runs"][0]["figures"]["by_endpoint"][0]["parts"].is_object());
}
