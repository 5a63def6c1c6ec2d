//! `compare --scenario tail` on a real etcd.

use crate::servers::write_server;
use crate::{bench_in, has, read_json, scratch};
use serde_json::Value;

pub(crate) const TAIL: &str = "compare --scenario tail --fill-keys 600 --rounds 1 --warmup 0s \
    --allow-errors --json tail.json --output tail.html";
pub(crate) const LOAD: &str = "-- --rate 30 --key-space 200";

fn number(value: &Value) -> f64 {
    value.as_f64().unwrap()
}

#[test]
fn every_phase_does_its_work_and_accounts_for_every_request() {
    if !has("etcd") {
        return;
    }
    let files = scratch("test-tail");
    bench_in(&files, 0, &format!("{TAIL} --peer one=etcd:etcd --duration 1s {LOAD}"));
    let result = read_json(&files.path().join("tail.json"));
    let runs: Vec<_> =
        result["runs"].as_array().unwrap().iter().map(|run| &run["figures"]).collect();
    let works = [
        "written before",
        "",
        "all keys",
        "iB",
        "MB/s",
        "took",
        "busy threads",
        "back after",
        "back after",
    ];
    assert_eq!(runs.len(), works.len());
    for (run, work) in runs.iter().zip(works) {
        assert!(run["phase"]["work"].as_str().unwrap().contains(work), "{}", run["phase"]);
        let endpoints = run["by_endpoint"].as_array().unwrap().iter();
        let requests: f64 =
            endpoints.map(|one| number(&one["operations"]) + number(&one["failed"])).sum();
        assert!((requests - 30.0 * number(&run["window_seconds"])).abs() <= 1.0, "{run}");
    }
    let logs = runs[8]["logs"].to_string();
    assert!(logs.contains("compact tree index") && logs.contains("received signal"), "{logs}");
    let has_recovered = runs.iter().all(|run| run["phase"]["recovered"] != false);
    bench_in(
        &files,
        if has_recovered { 0 } else { 3 },
        "report tail.json tail.json --max-regression 0 --max-errors 999",
    );
}

#[test]
fn the_timer_probe_tells_a_pause_of_the_host_from_one_of_the_server() {
    if !has("etcd") {
        return;
    }
    for (paused, is_host) in [("$$", false), ("$$ $PPID", true)] {
        let files = scratch("test-pause");
        let compacted = "grep -q 'compact tree index' $2/../log";
        let wait = format!("until {compacted}; do sleep 0.1; kill -0 $$ || exit; done");
        write_server(
            &files,
            &format!("{wait}; sleep 0.3; kill -STOP {paused}; sleep 4; kill -CONT {paused}"),
        );
        let options =
            "--peer one=etcd:./server --members 1 --clients 200 --phases quiet,compaction";
        bench_in(&files, 0, &format!("{TAIL} {options} --duration 3s {LOAD}"));
        let result = read_json(&files.path().join("tail.json"));
        let [quiet, paused] = [0, 1].map(|run| &result["runs"][run]["figures"]);
        assert!(number(&quiet["latency"]["p50_us"]) < 3e6, "{quiet}");
        assert!(number(&paused["latency"]["p99_us"]) > 3.5e6, "{paused}");
        let samples = paused["phase"]["samples"].as_array().unwrap();
        assert_eq!(samples.iter().any(|one| one["timer_probe_us"].as_f64() > Some(3.5e6)), is_host);
    }
}

#[test]
fn finished_phases_outlast_a_crash() {
    if !has("etcd") {
        return;
    }
    let files = scratch("test-crash");
    // Only the second phase logs this.
    let wait =
        "until grep -q 'compact tree index' $2/../log; do sleep 0.1; kill -0 $$ || exit; done";
    write_server(&files, &format!("{wait}; kill -9 $$"));
    let options = "--peer one=etcd:./server --members 1 --phases quiet,compaction --mix keep-alive";
    bench_in(&files, 1, &format!("{TAIL} {options} --duration 3s -- --rate 30"));
    let result = read_json(&files.path().join("tail.json"));
    assert_eq!(result["runs"][0]["figures"]["phase"]["name"], "quiet");
    assert!(result["runs"][0]["figures"]["parts"]["keep-alive"]["requests"].as_u64() > Some(0));
    bench_in(&files, 1, "report tail.json --max-p99 1m");
    let last = &result["runs"].as_array().unwrap().last().unwrap()["figures"];
    assert!(last["logs"]["m0"].as_str().unwrap().contains("compact tree index"));
}

#[test]
fn idle_keep_alive_streams_are_replaced_after_a_restart() {
    let Some(mainstay) = crate::kubernetes::mainstay() else { return };
    // Each client sends every three seconds.
    let options = "--scenario tail --phases follower-restart --fill-keys 1 --rounds 1 --warmup 3s \
        --duration 3s --mix keep-alive --clients 90 -- --rate 30";
    bench_in(
        &scratch("test-keep-alive"),
        0,
        &format!("compare --peer one=mainstay:{} {options}", mainstay.display()),
    );
}
