//! `report --max-regression` on results whose figures the test chooses.

use crate::mock::{self, Reply};
use crate::{bench_in, read_json, scratch};
use mainstay_generator::servers::server::ScratchDirectory;
use serde_json::{Value, json};
use std::time::Duration;

/// That of requests which all take equally long.
fn latency(ms: f64) -> Value {
    let names = ["min", "mean", "deviation", "p50", "p90", "p99", "p999", "p9999", "max"];
    names.into_iter().map(|name| (format!("{name}_us"), ms * 1e3)).collect()
}

/// Writes a result with other values at some pointers.
fn write_edited(files: &ScratchDirectory, name: &str, result: &Value, edits: &Value) -> Value {
    let mut result = result.clone();
    for (pointer, value) in edits.as_object().unwrap() {
        let (parent, key) = pointer.rsplit_once('/').unwrap();
        result.pointer_mut(parent).unwrap()[key] = value.clone();
    }
    std::fs::write(files.path().join(name), result.to_string()).unwrap();
    result
}

/// The exit code for the files `a` and `b`, which must also be that for their combination.
fn verdict(files: &ScratchDirectory, flags: &str) -> i32 {
    let [apart, combined] = ["a b --json both", "both"].map(|names| {
        let mut report = crate::command(&format!("report {names} --max-regression 10 {flags}"));
        let output = report.current_dir(files.path()).output().unwrap();
        assert!(!output.stdout.is_empty(), "{output:?}");
        output.status.code().unwrap()
    });
    assert_eq!(apart, combined);
    apart
}

#[test]
fn the_gate_compares_like_with_like_and_admits_noise() {
    let files = scratch("test-gate");
    let address = mock::start(|_| Reply::After(Duration::ZERO));
    bench_in(&files, 0, &format!("etcd --endpoints {address} --total 5 --json run.json"));
    let run = read_json(&files.path().join("run.json"));
    let write = |name: &str, servers: &[(&str, &[f64])]| {
        let entry = |peer: &str, p99_ms: f64| {
            let mut figures = run.clone();
            figures["latency"] = latency(p99_ms);
            json!({"peer": peer, "figures": figures})
        };
        let runs: Vec<Value> = servers
            .iter()
            .flat_map(|(peer, rounds)| rounds.iter().map(|p99| entry(peer, *p99)))
            .collect();
        std::fs::write(files.path().join(name), json!({"peers": [], "runs": runs}).to_string())
            .unwrap();
    };
    let slow = ("slow", &[99.0, 100.0, 101.0][..]);
    let fast = ("fast", &[9.8, 10.0, 10.2][..]);
    write("before", &[slow, fast]);
    for (after, code, expected) in [
        (&[fast, slow][..], 0, "within the noise"),
        (&[slow, ("fast", &[19.8, 20.0, 20.4])], 3, "MISSED: after: fast"),
        (&[slow, ("fast", &[20.0])], 3, "fewer than 3 rounds"),
        (&[slow, ("fast", &[4.9, 5.0, 5.1])], 0, "better"),
        (&[slow, ("fast", &[8.0, 12.0, 15.0])], 1, "within the noise; measure more rounds"),
        (&[slow, ("fast", &[10.0, 10.0, 9999.0])], 1, "within the noise; measure more rounds"),
        (&[slow], 1, "after has no server named fast"),
        (&[], 1, "holds no runs"),
    ] {
        write("after", after);
        let printed = bench_in(&files, code, "report before after --max-regression 10 --json both");
        bench_in(&files, code, "report both --max-regression 10");
        assert!(printed.contains(expected), "{after:?}: {printed}");
    }
}

#[test]
fn runs_that_differ_in_any_parameter_get_no_verdict() {
    let files = scratch("test-unlike");
    let address = mock::start(|_| Reply::After(Duration::ZERO));
    let load = format!("etcd --endpoints {address} --total 5 --label same");
    bench_in(&files, 0, &format!("{load} --json a"));
    bench_in(&files, 0, "report a a --max-regression 0");
    for (flag, name) in [
        ("--connections 2", "connections 2"),
        ("--key-size 99", "key_size 99"),
        ("--compact-every 1m", "compact_every_seconds"),
        ("--request-timeout 1m", "request_timeout_seconds"),
        ("--seed 2", "seed 2"),
    ] {
        bench_in(&files, 0, &format!("{load} {flag} --json b"));
        let printed = bench_in(&files, 1, "report a b --max-regression 10");
        assert!(printed.contains(&format!("differs in {name}")), "{printed}");
    }
}

#[test]
fn equal_servers_are_no_regression_and_a_much_slower_one_does_not_pass() {
    let files = &scratch("test-equal");
    let usual: fn(u64) -> Reply = |_| Reply::After(Duration::from_millis(500));
    let slow: fn(u64) -> Reply = |_| Reply::After(Duration::from_secs(4));
    std::thread::scope(|scope| {
        for round in 1..=3 {
            for (label, behaviour) in [("a", usual), ("b", usual), ("c", slow)] {
                let load = format!("etcd --endpoints {} --total 4", mock::start(behaviour));
                scope.spawn(move || {
                    bench_in(files, 0, &format!("{load} --label {label} --json {label}{round}"))
                });
            }
        }
    });
    let gate = |others: &str| {
        let mut report = crate::command(&format!("report a1 a2 a3 {others} --max-regression 20"));
        String::from_utf8(report.current_dir(files.path()).output().unwrap().stdout).unwrap()
    };
    let equal = gate("b1 b2 b3");
    let slower = gate("c1 c2 c3");
    assert!(equal.contains("within the noise") && !equal.contains("MISSED"), "{equal}");
    assert!(slower.contains("p99 is") && slower.contains("and the threshold is"), "{slower}");
}

#[test]
fn single_runs_pass_or_fail_only_on_evidence() {
    let files = scratch("test-single");
    let address = mock::start(|_| Reply::After(Duration::ZERO));
    bench_in(&files, 0, &format!("etcd --endpoints {address} --total 5 --json a"));
    let intervals = |rate: f64| {
        json!(vec![
            json!({"seconds": 1, "operations_per_second": rate,
            "failures_per_second": 0, "p50_us": 1e3, "p99_us": 1e3});
            5
        ])
    };
    let edits = json!({
        "/latency": latency(1.0), "/operations": 100, "/operations_per_second": 100,
        "/timeline": intervals(100.0), "/server/cpu_us_per_operation": 100,
        "/parts": {"put": {"requests": 10, "latency": latency(100.0)}},
    });
    let base = write_edited(&files, "a", &read_json(&files.path().join("a")), &edits);
    let cases = [
        (0, json!({})),
        (1, json!({"/interrupted": true})),
        (1, json!({"/unfinished": "killed"})),
        (3, json!({"/errors": {"watch events missing": 1}})),
        (1, json!({"/latency/p99_us": 9e3, "/timeline": []})),
        (1, json!({"/server/cpu_us_per_operation": 200})),
        (3, json!({"/server/cpu_us_per_operation": 900})),
        (3, json!({"/errors": {"timeout": 6}})),
        (3, json!({"/parts/put/latency": latency(300.0)})),
        (3, json!({"/operations_per_second": 80, "/timeline": intervals(80.0)})),
    ];
    let codes = cases.each_ref().map(|(_, edits)| {
        write_edited(&files, "b", &base, edits);
        verdict(&files, "--max-errors 50")
    });
    assert_eq!(codes, cases.map(|(code, _)| code));
}

#[test]
fn a_baseline_without_settings_is_identified_by_its_command_line() {
    let files = scratch("test-older");
    let address = mock::start(|_| Reply::After(Duration::ZERO));
    let run = |name: &str, flags: &str| {
        bench_in(&files, 0, &format!("etcd --endpoints {address} --total 5 --json {name} {flags}"));
        let edits = json!({"/latency": latency(1.0), "/operations_per_second": 9, "/server": null});
        write_edited(&files, name, &read_json(&files.path().join(name)), &edits)
    };
    let mut old = run("a", "--seed 2");
    old.as_object_mut().unwrap().remove("settings");
    write_edited(&files, "a", &old, &json!({}));
    let codes = ["--seed=2", "", "--seed 3", "--seed 2 --key-size 99"].map(|flags| {
        run("b", flags);
        verdict(&files, "")
    });
    assert_eq!(codes, [0, 1, 1, 1]);
}

#[test]
fn clusters_are_compared_at_one_size_or_by_their_searches() {
    let Some(server) = crate::etcd("test-cluster-gate") else { return };
    let files = scratch("test-cluster-gate-files");
    let cluster = "cluster --api etcd --shape light --nodes 2 --pods-per-node 0 --duration 1s --warmup 0s \
        --lease-interval 500ms --request-slo 20s --watch-slo 20s --compact-every 1s --json a";
    bench_in(&files, 0, &format!("{cluster} --endpoints {}", server.endpoint().authority()));
    let report = read_json(&files.path().join("a"));
    let size = |key: &str, value: Value| json!({format!("/servers/0/measurements/0/{key}"): value});
    let report = write_edited(&files, "a", &report, &size("rows/0/completed", json!(10)));
    let report = write_edited(&files, "a", &report, &size("rows/1/completed", json!(1)));
    let search = |nodes: u64, cut: Option<&str>| json!({"/servers/0/search": {"max_nodes": nodes, "lower_bound_because": cut}});
    let recovery =
        |seconds: f64| size("fault", json!({"at_seconds": 0, "recovered_seconds": seconds}));
    let gap = |seconds: f64, overdue: u64| {
        let mut edits = recovery(1.6);
        edits["/servers/0/measurements/0/longest_lease_gap_seconds"] = json!(seconds);
        edits["/servers/0/measurements/0/overdue_leases"] = json!(overdue);
        edits
    };
    let mut lossy_search = search(100, None);
    let mut larger = report["servers"][0]["measurements"][0].clone();
    larger["nodes"] = json!(200);
    larger["verdict"]["holds"] = json!(false);
    larger["counts"]["events_lost"] = json!(1);
    lossy_search["/servers/0/measurements"] =
        json!([report["servers"][0]["measurements"][0], larger]);
    let cases = [
        (0, json!({}), json!({})),
        (1, json!({"/unfinished": "killed"}), json!({})),
        (3, json!({}), size("counts/events_lost", json!(50))),
        (0, recovery(1.6), recovery(1.6)),
        (3, recovery(1.6), recovery(295.0)),
        // A gap with overdue Leases may be any longer.
        (1, gap(20.0, 0), gap(20.0, 1)),
        (3, gap(20.0, 0), gap(295.0, 1)),
        (0, gap(20.0, 1), gap(20.0, 0)),
        (1, gap(20.0, 1), gap(295.0, 0)),
        (1, search(4, Some("stopped by a signal")), search(4, None)),
        (0, size("rows/1/latency", latency(1.0)), size("rows/1/latency", latency(9.0))),
        (3, size("rows/0/latency", latency(6.0)), size("rows/0/latency", latency(300.0))),
        (3, json!({}), size("verdict/holds", json!(false))),
        (1, json!({}), size("nodes", json!(1))),
        (0, search(100, None), search(95, None)),
        (3, search(100, None), search(50, None)),
        (3, search(100, None), lossy_search),
        (1, search(100, None), search(50, Some("--time-limit was reached"))),
    ];
    let codes = cases.each_ref().map(|(_, before, after)| {
        write_edited(&files, "a", &report, before);
        write_edited(&files, "b", &report, after);
        verdict(&files, "")
    });
    assert_eq!(codes, cases.map(|(code, ..)| code));
}

#[test]
fn totals_hide_neither_an_endpoint_nor_failures_nor_a_copy() {
    let files = scratch("test-hidden");
    let [one, other] = [(); 2].map(|()| mock::start(|_| Reply::After(Duration::ZERO)));
    bench_in(&files, 0, &format!("etcd --endpoints {one},{other} --rate 99 --total 20 --json a"));
    let edits =
        json!({"/by_endpoint/0/latency": latency(9.0), "/by_endpoint/1/latency": latency(9.0)});
    let base = write_edited(&files, "a", &read_json(&files.path().join("a")), &edits);
    write_edited(&files, "b", &base, &json!({"/by_endpoint/1/latency": latency(600.0)}));
    assert_eq!(verdict(&files, ""), 3);
    write_edited(&files, "b", &base, &json!({"/errors": {"timeout": 9}}));
    bench_in(&files, 0, "report a --max-p99 1m --max-errors 99");
    bench_in(&files, 3, "report b --max-p99 1m --max-errors 99");
    assert!(bench_in(&files, 1, "report --merge a a").contains("occurs twice"));
}

#[test]
fn an_earlier_result_does_not_pass_for_that_of_a_command_that_failed() {
    let files = scratch("test-earlier");
    let address = mock::start(|_| Reply::After(Duration::ZERO));
    let load = format!("etcd --endpoints {address} --total 5 --json a");
    bench_in(&files, 0, &load);
    let mut result = read_json(&files.path().join("a"));
    bench_in(&files, 0, "report a --max-errors 0");
    bench_in(&files, 1, &format!("{load} --output absent/page.html"));
    assert!(bench_in(&files, 1, "report a --max-errors 0").contains("absent/page.html"));
    let marked = read_json(&files.path().join("a"));
    result["unfinished"] = marked["unfinished"].clone();
    assert_eq!(marked["latency"], result["latency"]);

    write_edited(
        &files,
        "b",
        &result,
        &json!({"/unfinished": null, "/errors": {"a watch ended: 410": 1}}),
    );
    bench_in(&files, 3, "report b --max-errors 99");
}
