//! Latencies, stalls and errors that the mock produces must appear in the terminal, in the JSON and
//! on the page. Upper bounds are wide, because a busy machine only ever adds latency.

use std::time::Duration;

use mainstay_generator::servers::server::ScratchDirectory;
use serde_json::Value;

use crate::mock::{self, Reply};
use crate::{bench_in, read_json, scratch};

struct Outputs {
    terminal: String,
    json: Value,
    page: String,
}

impl Outputs {
    #[track_caller]
    fn of(files: &ScratchDirectory, behaviour: fn(u64) -> Reply, code: i32, flags: &str) -> Self {
        let address = mock::start(behaviour);
        let outputs = "--json run.json --output run.html";
        let arguments = format!("etcd --endpoints {address} {outputs} {flags}");
        Self {
            terminal: bench_in(files, code, &arguments),
            json: read_json(&files.path().join("run.json")),
            page: std::fs::read_to_string(files.path().join("run.html")).unwrap(),
        }
    }

    fn number(&self, pointer: &str) -> f64 {
        self.json.pointer(pointer).and_then(Value::as_f64).unwrap_or(f64::NAN)
    }

    #[track_caller]
    fn assert_within(&self, pointer: &str, range: std::ops::Range<f64>) {
        let value = self.number(pointer);
        assert!(range.contains(&value), "{pointer} is {value}: {}", self.terminal);
    }

    #[track_caller]
    fn assert_everywhere(&self, text: &str) {
        for output in [&self.terminal, &self.json.to_string(), &self.page] {
            assert!(output.contains(text), "{text:?} is missing from {output}");
        }
    }
}

const fn after(milliseconds: u64) -> Reply {
    Reply::After(Duration::from_millis(milliseconds))
}

#[test]
fn perfdash_has_the_same_figures_in_milliseconds() {
    let files = scratch("test-perfdash");
    let run = Outputs::of(&files, |_| after(5), 0, "--clients 2 --total 20 --perfdash direct.json");
    bench_in(&files, 0, "report run.json --perfdash reported.json");
    for name in ["direct.json", "reported.json"] {
        let dash = read_json(&files.path().join(name));
        let item = &dash["dataItems"][0];
        assert!(dash["version"] == "v1" && item["unit"] == "ms", "{dash}");
        assert_eq!(item["labels"]["Count"], "20");
        let p99_us = item["data"]["Perc99"].as_f64().unwrap() * 1e3;
        assert!((p99_us - run.number("/latency/p99_us")).abs() < 0.01, "{dash}");
    }
}

#[test]
fn known_latencies_and_costs_are_reported() {
    let behaviour = |number| after(if number % 20 == 0 { 600 } else { 30 });
    let run = Outputs::of(&scratch("test-known"), behaviour, 0, "--clients 8 --total 400");
    assert_eq!(run.json["operations"], 400);
    run.assert_within("/latency/p50_us", 30e3..300e3);
    run.assert_within("/latency/p90_us", 30e3..590e3);
    run.assert_within("/latency/p99_us", 599e3..3e6);
    run.assert_within("/server/cpu_cores", mock::CORES * 0.6..mock::CORES * 1.4);
    assert_eq!(run.json["server"]["resident_bytes"], mock::RESIDENT_BYTES as f64);
    let p99 = mainstay_generator::result::summary::microseconds(run.number("/latency/p99_us"));
    assert!(run.terminal.contains(&p99) && run.page.contains(&p99), "{p99}: {}", run.terminal);
}

#[test]
fn failed_requests_are_counted_by_kind() {
    let behaviour = |number| if number % 4 == 0 { Reply::Unavailable } else { after(1) };
    let run = Outputs::of(&scratch("test-failed"), behaviour, 1, "--clients 4 --total 200");
    assert_eq!(run.json["operations"], 150);
    run.assert_everywhere("50 of 200 requests failed (25.0 %)");
    run.assert_everywhere("overloaded");
    assert!(!run.page.contains("<overloaded>"), "a server's message is escaped");
}

#[test]
fn a_stall_is_charged_to_every_request_that_was_due() {
    let behaviour = |_| Reply::NotBefore(Duration::from_millis(1500));
    let flags = "--clients 8 --rate 100 --total 200";
    let run = Outputs::of(&scratch("test-open"), behaviour, 0, flags);
    // Half of the requests were due in the first second; only eight of them could be sent.
    run.assert_within("/latency/p50_us", 450e3..5e6);
    run.assert_within("/latency/max_us", 1.49e6..10e6);
}

#[test]
fn a_closed_loop_admits_that_it_hides_a_stall() {
    let behaviour = |number| after(if number == 10 { 3000 } else { 0 });
    let run = Outputs::of(&scratch("test-closed"), behaviour, 0, "--clients 1 --total 300");
    run.assert_everywhere("a closed loop sends nothing during a stall");
}

#[test]
fn requests_that_a_final_stall_keeps_unsent_are_failures() {
    let behaviour = |number| after(if number < 20 { 0 } else { 4000 });
    let flags = "--clients 2 --rate 100 --duration 1s --warmup 0s";
    let run = Outputs::of(&scratch("test-unsent"), behaviour, 1, flags);
    run.assert_within("/unsent", 70.0..100.0);
    run.assert_everywhere("of them unsent");
}

#[test]
fn report_compares_merges_and_applies_thresholds() {
    let files = scratch("test-thresholds");
    for (name, address) in
        [("fast", mock::start(|_| after(1))), ("slow", mock::start(|_| after(400)))]
    {
        let flags = format!("--clients 4 --total 12 --label {name} --json {name}.json");
        bench_in(&files, 0, &format!("etcd --endpoints {address} {flags}"));
    }
    for (code, arguments, expected) in [
        (0, "fast.json slow.json --max-p99 1m", "slow"),
        (3, "slow.json --max-p99 399ms", "MISSED: slow, put"),
        (3, "slow.json --min-throughput 11", "throughput is"),
        (3, "fast.json slow.json --max-regression 10", "MISSED: slow, put"),
        (0, "slow.json fast.json --max-regression 10", "fast"),
        (1, "fast.json --max-regression 10", "nothing to compare"),
        (1, "fast.json --min-nodes 10", "applies only to"),
        (1, "missing.json", "missing.json"),
    ] {
        let printed = bench_in(&files, code, &format!("report {arguments}"));
        assert!(printed.contains(expected), "{arguments}: {printed}");
    }
}

#[test]
fn flags_without_an_effect_are_refused() {
    let files = scratch("test-refused");
    let address = mock::start(|_| after(0));
    for (flags, named) in [
        ("--workload put --serializable", "--serializable"),
        ("--workload range --watchers 5", "--watchers"),
        ("--workload lease-flood --value-size 9", "--value-size"),
        ("--insecure-skip-tls-verify", "--insecure-skip-tls-verify"),
    ] {
        let printed = bench_in(&files, 1, &format!("etcd --endpoints http://{address} {flags}"));
        assert!(printed.contains(&format!("{named} has no effect")), "{flags}: {printed}");
    }
}

#[test]
fn a_stalled_endpoint_keeps_its_unsent_requests_and_is_named() {
    let stalled = mock::start(|_| after(4000));
    let flags = format!("--endpoints {stalled} --clients 4 --rate 20 --duration 1s");
    let run = Outputs::of(&scratch("test-stalled"), |_| after(0), 1, &flags);
    let own = &run.json["by_endpoint"][1];
    assert_eq!([&own["operations"], &own["failed"]], [2, 8]);
    assert!(run.json["warnings"].to_string().contains(&stalled), "{}", run.terminal);
}
