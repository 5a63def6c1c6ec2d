//! `mainstay-bench cluster --api etcd` against a real etcd.

use crate::{bench_in, etcd, has, read_json, scratch};
use serde_json::Value;

/// Short windows with enough activity in them, and limits that a busy machine holds.
pub(crate) const SMALL: &str = "cluster --api etcd --duration 2s --warmup 0s --lease-interval 500ms \
    --pod-churn 200 --endpoint-interval 1s --request-slo 20s --watch-slo 20s";

fn completed(run: &Value, name: &str) -> u64 {
    let row = run["rows"].as_array().unwrap().iter().find(|row| row["name"] == name);
    row.map_or(0, |row| row["completed"].as_u64().unwrap())
}

#[test]
fn the_search_reports_a_lower_bound_or_the_first_violation() {
    if !has("etcd") {
        return;
    }
    let files = scratch("test-search");
    let search = "--peer one=etcd:etcd --find-max --nodes 4 --max-nodes 8 --json search.json";
    bench_in(&files, 0, &format!("{SMALL} {search}"));
    let server = &read_json(&files.path().join("search.json"))["servers"][0];
    assert_eq!(server["search"]["max_nodes"], 8, "{server}");
    assert!(server["search"]["lower_bound_because"].is_string(), "{server}");
    bench_in(&files, 0, "report search.json --min-nodes 8");
    bench_in(&files, 3, "report search.json --min-nodes 9");

    let impossible = SMALL.replace("--request-slo 20s", "--request-slo 1us");
    let search = "--peer one=etcd:etcd --find-max --nodes 4 --json down.json";
    let printed = bench_in(&files, 1, &format!("{impossible} {search}"));
    assert!(printed.contains(", limit 1"), "{printed}");
    // Each size has a new server, whose history begins with that size's setup.
    let second = &read_json(&files.path().join("down.json"))["servers"][0]["measurements"][1];
    assert_eq!((&second["nodes"], &second["setup_from_nodes"]), (&1.into(), &0.into()), "{second}");
    assert!(second["overloaded_by_nodes"].is_null(), "{second}");
}

#[test]
fn rounds_alternate_and_give_ranges_below_the_first_histogram() {
    if !has("etcd") {
        return;
    }
    let files = scratch("test-rounds");
    let rounds = "--peer one=etcd:etcd --peer two=etcd:etcd --nodes 2 --pods-per-node 2 --rounds 2";
    let printed =
        bench_in(&files, 0, &format!("{SMALL} {rounds} --json run.json --output run.html"));
    assert!(printed.contains("two: in all 2 rounds, 2 nodes hold"), "{printed}");
    assert!(
        printed.lines().any(|line| line.contains("Cores") && line.matches(" to ").count() == 2),
        "{printed}"
    );
    let report = read_json(&files.path().join("run.json"));
    let began = [(0, 0), (1, 0), (1, 1), (0, 1)].map(|(server, round)| {
        report["servers"][server]["measurements"][round]["began_unix_seconds"].as_f64().unwrap()
    });
    assert!(began.is_sorted(), "{began:?}");
    let page = std::fs::read_to_string(files.path().join("run.html")).unwrap();
    let places =
        ["SLOs held", "Latency histogram", "<table", "<dl"].map(|part| page.find(part).unwrap());
    assert!(places.is_sorted(), "{places:?}");
    bench_in(&files, 0, "report run.json --min-nodes 2");

    let mut cut_short = report;
    cut_short["servers"][0]["measurements"].as_array_mut().unwrap().pop();
    std::fs::write(files.path().join("run.json"), cut_short.to_string()).unwrap();
    assert!(
        bench_in(&files, 3, "report run.json --min-nodes 2").contains("one: only 1 of 2 rounds")
    );
}

#[test]
fn a_wrong_pod_template_is_named() {
    let files = scratch("test-template");
    for (text, reason) in [
        ("kind: Deployment\napiVersion: apps/v1", "Deployment"),
        ("spec: {containers: [{name: a, imag: b}]}", "imag"),
        ("metadata: {name: a}", "no containers"),
        ("kind: Pod\n---\nkind: Pod", "more than one document"),
    ] {
        std::fs::write(files.path().join("pod.yaml"), text).unwrap();
        let printed = bench_in(&files, 2, "cluster --pod-template pod.yaml");
        assert!(printed.contains(reason), "{text}: {printed}");
    }
}

#[test]
fn a_search_on_a_running_server_names_the_size_that_overloaded_it() {
    let Some(server) = etcd("test-running") else { return };
    let files = scratch("test-running-files");
    let address = server.endpoint().authority().to_owned();
    let impossible = SMALL.replace("--request-slo 20s", "--request-slo 1us");
    let printed =
        bench_in(&files, 1, &format!("{impossible} --endpoints {address} --find-max --nodes 4"));
    assert!(printed.contains("4 nodes had overloaded this server before"), "{printed}");
    server.stop();
}

#[test]
fn a_size_that_was_not_measured_is_not_shown_as_missed() {
    if !has("etcd") {
        return;
    }
    let files = scratch("test-unmeasured");
    let outputs = "--json run.json --output run.html --perfdash dash.json";
    let printed =
        bench_in(&files, 1, &format!("{SMALL} --peer one=etcd:etcd --time-limit 0s {outputs}"));
    let page = std::fs::read_to_string(files.path().join("run.html")).unwrap();
    for output in [printed, page] {
        assert!(output.contains("not measured") && !output.contains("miss"), "{output}");
    }
    let run = &read_json(&files.path().join("run.json"))["servers"][0]["measurements"][0];
    assert_eq!(run["verdict"]["outcome"], "not-measured");
    assert_eq!(read_json(&files.path().join("dash.json"))["dataItems"], serde_json::json!([]));
}

#[test]
fn every_output_marks_a_short_window() {
    if !has("etcd") {
        return;
    }
    let files = scratch("test-short");
    let outputs = "--json run.json --output run.html --perfdash dash.json";
    let printed = bench_in(
        &files,
        0,
        &format!("{SMALL} --peer one=etcd:etcd --nodes 2 --shape light {outputs}"),
    );
    let page = std::fs::read_to_string(files.path().join("run.html")).unwrap();
    for output in [printed, page] {
        assert!(output.contains("2 nodes hold the SLOs in a short window of 2 s"), "{output}");
    }
    let run = &read_json(&files.path().join("run.json"))["servers"][0]["measurements"][0];
    assert_eq!(run["verdict"]["short_window"], true);
    let dash = read_json(&files.path().join("dash.json"));
    let items = dash["dataItems"].as_array().unwrap();
    assert!(items.iter().all(|item| item["labels"]["Window"] == "2s (short)"), "{dash}");
    let is_lease =
        |item: &&Value| item["labels"]["Verb"] == "PUT" && item["labels"]["Resource"] == "leases";
    let item = items.iter().filter(is_lease).find(|item| item["unit"] == "ms").unwrap();
    let row =
        run["rows"].as_array().unwrap().iter().find(|row| row["name"] == "update leases").unwrap();
    let p99_us = item["data"]["Perc99"].as_f64().unwrap() * 1e3;
    assert!((p99_us - row["latency"]["p99_us"].as_f64().unwrap()).abs() < 0.01, "{item} {row}");
    assert_eq!(item["labels"]["Count"], row["completed"].to_string());
}

#[test]
fn a_cluster_is_set_up_once_and_measured_twice() {
    let Some(server) = etcd("test-reuse") else { return };
    let files = scratch("test-reuse-files");
    let address = server.endpoint().authority().to_owned();
    let measure = |code, flags: &str| {
        bench_in(&files, code, &format!("{SMALL} --endpoints {address} --no-prepare {flags}"))
    };
    let prepare = "cluster --api etcd --nodes 4 --endpoint-interval 1s --prepare-only";
    bench_in(&files, 0, &format!("{prepare} --endpoints {address}"));
    assert!(measure(1, "--nodes 5").contains("the server has a cluster of \"4 nodes"));
    measure(0, "--nodes 4 --keep-data");
    measure(0, "--nodes 4 --json run.json");
    let run = &read_json(&files.path().join("run.json"))["servers"][0]["measurements"][0];
    assert!(run["setup_from_nodes"] == 4 && completed(run, "pod startup") > 0, "{run}");
    assert!(measure(1, "--nodes 4").contains("the server has no complete cluster"));
    server.stop();
}

#[test]
fn no_event_is_lost_when_the_leader_is_killed() {
    if !has("etcd") {
        return;
    }
    let files = scratch("test-leader");
    let fault = "--peer one=etcd:etcd --members 3 --scenario leader-kill --nodes 6";
    bench_in(&files, 0, &format!("{SMALL} {fault} --json fault.json"));
    let run = &read_json(&files.path().join("fault.json"))["servers"][0]["measurements"][0];
    assert!(run["fault"]["recovered_seconds"].is_number(), "{run}");
    assert_eq!(run["counts"]["events_lost"], 0);
}

#[test]
fn shards_add_up_to_one_cluster() {
    let Some(server) = etcd("test-shards") else { return };
    let files = scratch("test-shards-files");
    let address = server.endpoint().authority().to_owned();
    let start = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs() + 8;
    let shard = |number: u64| {
        let flags = format!("--nodes 5 --shard {number}/2 --start-at {start} --json {number}.json");
        // A shard waits this long for the other's events.
        let small = SMALL.replace("--watch-slo 20s", "--watch-slo 8s");
        bench_in(&files, 0, &format!("{small} --endpoints {address} {flags}"))
    };
    std::thread::scope(|scope| drop([1, 2].map(|number| scope.spawn(move || shard(number)))));
    bench_in(&files, 0, "report 1.json 2.json --json all.json");
    let run = &read_json(&files.path().join("all.json"))["servers"][0]["measurements"][0];
    assert_eq!(run["nodes"], 5, "{run}");
    assert_eq!(run["counts"]["events_lost"], 0);
    // Only the first shard watches Leases, and both write them.
    assert_eq!(
        (completed(run, "update leases"), completed(run, "watch leases")),
        (20, 20),
        "{run}"
    );
    server.stop();
}

#[test]
fn shapes_are_not_compared_and_an_earlier_load_test_is_a_storm_of_rollouts() {
    if !has("etcd") {
        return;
    }
    let files = scratch("test-shapes");
    for shape in ["load-test", "rollouts"] {
        let flags = format!("--peer one=etcd:etcd --nodes 2 --shape {shape} --json {shape}");
        bench_in(&files, 0, &format!("{SMALL} {flags}"));
    }
    let mut earlier = read_json(&files.path().join("rollouts"));
    let shape = earlier["shape"].as_object_mut().unwrap();
    shape.insert("name".to_owned(), "load-test".into());
    for added in ["controllers", "phases", "pods_per_second", "slice_batch_seconds"] {
        shape.remove(added).unwrap();
    }
    std::fs::write(files.path().join("earlier"), earlier.to_string()).unwrap();
    assert!(bench_in(&files, 0, "report earlier rollouts").starts_with("Shape rollouts"));
    assert!(bench_in(&files, 1, "report earlier load-test").contains("shapes differ in name"));
}
