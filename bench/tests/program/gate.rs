//! `report --max-regression` on results whose figures the test chooses.

use crate::mock::{self, Reply};
use crate::{bench_in, read_json, scratch};
use serde_json::{Value, json};
use std::time::Duration;

#[test]
fn the_gate_compares_like_with_like_and_admits_noise() {
    let (files, address) = (scratch("test-gate"), mock::start(|_| Reply::After(Duration::ZERO)));
    bench_in(&files, 0, &format!("etcd --endpoints {address} --total 5 --json run.json"));
    let run = read_json(&files.path().join("run.json"));
    let write = |name: &str, servers: &[(&str, &[f64])]| {
        let entry = |peer: &str, p99_ms: f64| {
            let mut figures = run.clone();
            figures["latency"]["p99_us"] = json!(p99_ms * 1e3);
            json!({"peer": peer, "figures": figures})
        };
        let runs: Vec<Value> = servers
            .iter()
            .flat_map(|(peer, rounds)| rounds.iter().map(|p99| entry(peer, *p99)))
            .collect();
        std::fs::write(files.path().join(name), json!({"peers": [], "runs": runs}).to_string())
            .unwrap();
    };
    let (slow, fast) = (("slow", &[99.0, 100.0, 101.0][..]), ("fast", &[9.8, 10.0, 10.2][..]));
    write("before", &[slow, fast]);
    for (after, code, expected) in [
        (&[fast, slow][..], 0, "within the noise"),
        (&[slow, ("fast", &[19.8, 20.0, 20.4])], 3, "MISSED: after: fast"),
        (&[slow, ("fast", &[20.0])], 3, "fewer than 3 rounds"),
        (&[slow, ("fast", &[4.9, 5.0, 5.1])], 0, "better"),
        (&[slow, ("fast", &[8.0, 12.0, 15.0])], 1, "within the noise; measure more rounds"),
        (&[slow], 1, "after has no server named fast"),
        (&[], 1, "holds no runs"),
    ] {
        write("after", after);
        let printed = bench_in(&files, code, "report before after --max-regression 10");
        assert!(printed.contains(expected), "{after:?}: {printed}");
    }
}

#[test]
fn runs_that_differ_in_any_parameter_get_no_verdict() {
    let (files, address) = (scratch("test-unlike"), mock::start(|_| Reply::After(Duration::ZERO)));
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
    let (equal, slower) = (gate("b1 b2 b3"), gate("c1 c2 c3"));
    assert!(equal.contains("within the noise") && !equal.contains("MISSED"), "{equal}");
    assert!(slower.contains("p99 is") && slower.contains("and the threshold is"), "{slower}");
}
