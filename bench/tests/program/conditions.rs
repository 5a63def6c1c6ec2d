//! Real clusters of etcd under imposed conditions. Delays are lower bounds, so load cannot fail these.

use std::process::Stdio;
use std::time::{Duration, Instant};

use mainstay_generator::servers::server::ScratchDirectory;
use rustix::process::{Pid, Signal, geteuid, kill_process};
use serde_json::{Value, json};

use crate::{bench_in, command, has, read_json, scratch};

const COMPARE: &str = "compare --peer one=etcd:etcd --clients 1 --rounds 1 --warmup 0s --idle 10ms \
    --dir data --json result.json";

fn is_root() -> bool {
    if !geteuid().is_root() {
        mainstay_test_support::skip("a delayed disk", "not root");
    }
    geteuid().is_root()
}

/// Runs a command, checks that it left no data, and returns its figures and what it printed.
#[track_caller]
fn figures(files: &ScratchDirectory, arguments: &str) -> (Value, String) {
    let printed = bench_in(files, 0, arguments);
    assert_eq!(std::fs::read_dir(files.path().join("data")).unwrap().count(), 0, "{printed}");
    (read_json(&files.path().join("result.json")), printed)
}

#[track_caller]
fn number(value: &Value) -> f64 {
    value.as_f64().unwrap()
}

#[test]
fn no_request_is_faster_than_a_round_trip_between_regions() {
    if !has("etcd") {
        return;
    }
    let files = scratch("test-regions");
    let load = "--members 3 --profile three-regions --workloads put,range --duration 1s";
    let flags = "--tuning scalability --etcd-flags --snapshot-count=77777 -- --key-space 10";
    let (result, printed) = figures(&files, &format!("{COMPARE} {load} {flags}"));
    let [put, range] = [0, 1].map(|run| &result["runs"][run]["figures"]);
    for run in [put, range] {
        assert!(number(&run["latency"]["min_us"]) >= 40_000.0, "{run}");
        assert!(number(&run["conditions_cores"]) > 0.0, "{run}");
    }
    // Both followers get the value.
    assert!(
        number(&put["peer_bytes_per_operation"]) > 2.0 * number(&put["asked"]["value_size_bytes"]),
        "{put}"
    );
    let floor_us = [put, range].map(|run| number(&run["floor_us"]));
    assert!(floor_us[0] > floor_us[1] && floor_us[1] >= 40_000.0, "{floor_us:?}");
    assert!(printed.contains("× floor)"), "{printed}");
    let page = std::fs::read_to_string(files.path().join("report.html")).unwrap();
    for part in ["Against the floor", "--snapshot-count=77777 --quota-backend-bytes=8589934592"] {
        assert!(page.contains(part), "{part}");
    }
    let printed = bench_in(&files, 0, "report result.json");
    assert!(printed.contains("a round trip of 40 ms") && printed.contains('×'), "{printed}");
}

#[test]
fn clients_of_followers_are_reported_apart_from_those_of_the_leader() {
    if !has("etcd") {
        return;
    }
    let files = scratch("test-roles");
    let compare = COMPARE.replace("--clients 1", "--clients 3");
    let load = "--members 3 --round-trip 100ms --workloads range --duration 2s -- --key-space 10";
    let (result, printed) = figures(&files, &format!("{compare} {load}"));
    let run = &result["runs"][0]["figures"];
    let [leader, followers] = ["leader", "followers"].map(|role| &run["by_role"][role]);
    // A follower of etcd asks the leader, which then asks a quorum.
    assert!(number(&leader["latency"]["min_us"]) >= 99_000.0, "{run}");
    assert!(number(&followers["latency"]["min_us"]) >= 199_000.0, "{run}");
    assert!(printed.contains("leader p50") && printed.contains("followers p50"), "{printed}");
    let page = std::fs::read_to_string(files.path().join("report.html")).unwrap();
    assert!(page.contains("Followers p99") && page.contains("To peers"));
}

#[test]
fn an_ordinary_user_waits_for_the_slow_disk_once_the_fast_follower_is_dead() {
    if !has("etcd") || !is_root() {
        return;
    }
    let files = scratch("test-slow-disk");
    let (result, _) = figures(
        &files,
        "failover --peer one=etcd:etcd --slow-disk 100ms --victim follower --kills 1 --settle 500ms \
         --request-timeout 20s --run-as 65534 --dir data --json result.json",
    );
    let kill = &result["outcomes"][0]["kills"][0];
    assert!(number(&kill["first_answer_ms"]) >= 100.0, "{kill}");
    assert_eq!(result["conditions"]["privileges"], json!({"one": []}));
    let printed = bench_in(&files, 1, "failover --peer one=etcd:etcd --run-as no-such-user");
    assert!(printed.contains("no such user"), "{printed}");
}

#[test]
fn the_disk_of_a_new_member_counts_its_flushes() {
    if !has("etcd") || !is_root() {
        return;
    }
    let (result, _) = figures(
        &scratch("test-flushes"),
        "catchup --peer one=etcd:etcd --members 2 --round-trip 1ms --flush-latency 5ms --keys 100 \
         --rate 50 --beside 1s --dir data --json result.json",
    );
    let outcome = &result["outcomes"][0];
    assert!(number(&outcome["flushes"]) > 0.0, "{outcome}");
    assert!(number(&outcome["felt"][0]["latency"]["min_us"]) >= 6000.0, "{outcome}");
    assert!(number(&result["conditions"]["floor"]["flush_us"]) >= 5000.0, "{result}");
    assert_eq!(result["conditions"]["privileges"], json!({"one": ["root"]}));
}

#[test]
fn no_signal_leaves_a_loop_device_behind() {
    if !has("etcd") || !is_root() {
        return;
    }
    let wait_until = |what: &str, holds: &dyn Fn() -> bool| {
        let deadline = Instant::now() + Duration::from_secs(120);
        while !holds() {
            assert!(Instant::now() < deadline, "timed out waiting until {what}");
            std::thread::sleep(Duration::from_millis(20));
        }
    };
    for signal in [Signal::INT, Signal::KILL] {
        let files = scratch("test-signal");
        let mut bench = command(&format!("{COMPARE} --flush-latency 20ms --duration 2m"));
        let mut bench = bench.current_dir(files.path()).stderr(Stdio::null()).spawn().unwrap();
        let process = format!("/proc/{}", bench.id());
        let member = files.path().join(format!("data/mainstay-bench-{}-1-0-m0/data", bench.id()));
        let member = member.to_str().unwrap();
        let wal = format!("{process}/root{member}/member/wal");
        wait_until("etcd writes to its disk", &|| std::fs::exists(&wal).unwrap_or(false));
        let mounts = std::fs::read_to_string(format!("{process}/mounts")).unwrap();
        let device = mounts.lines().find(|line| line.contains(member)).unwrap();
        let device = device.split(' ').next().unwrap().replace("/dev", "/sys/block");
        // The number changes when the device is detached, even if another test then takes it.
        let attachment = || std::fs::read_to_string(format!("{device}/diskseq")).unwrap();
        let attached = attachment();
        kill_process(Pid::from_child(&bench), signal).unwrap();
        assert!(!bench.wait().unwrap().success());
        wait_until("the loop device is detached", &|| attachment() != attached);
        if signal == Signal::INT {
            assert_eq!(std::fs::read_dir(files.path().join("data")).unwrap().count(), 0);
        }
    }
}
