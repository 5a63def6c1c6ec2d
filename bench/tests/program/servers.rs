//! Started servers that exit or freeze.

use crate::cluster::SMALL;
use crate::mock::{self, Reply};
use crate::{bench_in, has, read_json, scratch};
use mainstay_generator::servers::server::ScratchDirectory;
use std::process::Command;
use std::time::Duration;

/// Writes `./server`, which becomes etcd and runs `beside` in the background. `$4` is its URL.
pub(crate) fn write_server(files: &ScratchDirectory, beside: &str) {
    write_script(files, &format!("[ \"$1\" = --version ] || ({beside}) &\nexec etcd \"$@\""));
}

pub(crate) fn write_script(files: &ScratchDirectory, body: &str) {
    let script = format!("#!/bin/sh\n{body}\n");
    // In another process, so that no child of this one inherits it open for writing.
    let mut write = Command::new("sh");
    write.args(["-c", r#"printf %s "$0" >server && chmod +x server"#, &script]);
    assert!(write.current_dir(files.path()).status().unwrap().success());
}

#[test]
fn a_server_that_exits_under_load_ends_the_run() {
    if !has("etcd") || !has("etcdctl") {
        return;
    }
    let files = scratch("test-exit");
    // The revision is beyond those of the setup.
    let loaded = "etcdctl --endpoints $4 get any --rev 30";
    write_server(
        &files,
        &format!("until {loaded}; do sleep 0.2; kill -0 $$ || exit; done; kill -9 $$"),
    );
    let cluster = SMALL
        .replace("--duration 2s", "--nodes 4 --pods-per-node 0 --services 1")
        .replace("--pod-churn 200", "");
    for load in ["compare --workloads put --clients 1", &cluster] {
        let printed =
            bench_in(&files, 1, &format!("{load} --peer one=etcd:./server --duration 2m"));
        assert!(printed.contains("was killed by signal 9"), "{printed}");
    }
}

#[test]
fn an_api_server_that_exits_at_its_start_is_not_waited_for() {
    let printed = bench_in(&scratch("test-no-start"), 1, "cluster --peer one=mainstay:false");
    assert!(printed.contains("exited with code 1"), "{printed}");
}

#[test]
fn finished_runs_are_saved_when_a_later_server_does_not_start() {
    if !has("etcd") {
        return;
    }
    for (command, saved) in [
        (
            "compare --workloads put --clients 1 --duration 1s --warmup 0s --idle 0s",
            "/runs/0/figures/logs/m0",
        ),
        ("failover --kills 1 --settle 100ms --victim follower", "/outcomes/0/by_endpoint/2"),
        ("data --keys 10 --settle 0s --rewrite 0s", "/filled/0/logs/m0"),
    ] {
        let files = scratch("test-saved");
        let printed = bench_in(
            &files,
            1,
            &format!("{command} --peer a=etcd:etcd --peer b=etcd:false --json saved"),
        );
        let document = read_json(&files.path().join("saved"));
        assert!(document.pointer(saved).is_some(), "{command}");
        assert!(printed.contains(document["unfinished"].as_str().unwrap()), "{printed}");
    }
    let files = scratch("test-unfinished-page");
    let compare =
        "compare --workloads put --clients 1 --duration 1s --warmup 0s --idle 0s --output page";
    bench_in(&files, 1, &format!("{compare} --peer a=etcd:etcd --peer b=etcd:false"));
    assert!(std::fs::read_to_string(files.path().join("page")).unwrap().contains("Unfinished, so"));
}

#[test]
fn a_frozen_member_shows_at_its_endpoint() {
    if !has("etcd") || !has("etcdctl") {
        return;
    }
    let check = |(command, result): (&str, &str)| {
        let files = scratch(&format!("test-frozen-{}", &command[..7]));
        // In a cluster, `$6` is a member's name and `${10}` its URL. A round trip makes m0 the leader.
        let wait = "until etcdctl --endpoints ${10} get any --rev 15; \
            do sleep 0.2; kill -0 $$ || exit; done";
        write_server(
            &files,
            &format!("[ $6 = m2 ] || exit; {wait}; kill -STOP $$; sleep 3; kill -CONT $$"),
        );
        let options = "--peer a=etcd:./server --members 3 --round-trip 1ms --json saved";
        bench_in(&files, 0, &command.replacen(' ', &format!(" {options} "), 1));
        let saved = read_json(&files.path().join("saved"));
        let frozen = &saved.pointer(result).unwrap()["by_endpoint"][2];
        assert!(frozen["latency"]["max_us"].as_f64() > Some(2.5e6), "{command}: {frozen}");
    };
    let commands = [
        (
            "compare --workloads put --clients 3 --rounds 1 --duration 7s --warmup 0s \
             --allow-errors -- --rate 30",
            "/runs/0/figures",
        ),
        (
            "failover --kills 1 --victim follower --settle 7s --every 30ms --request-timeout 20s",
            "/outcomes/0",
        ),
        ("catchup --keys 5 --rate 30 --beside 5s", "/outcomes/0"),
    ];
    std::thread::scope(|scope| {
        for command in commands {
            scope.spawn(move || check(command));
        }
    });
}

#[test]
fn start_and_scaling_save_the_version_the_log_the_host_and_the_metrics() {
    let Some(mainstay) = crate::kubernetes::mainstay() else { return };
    for (command, log) in [
        (
            "scaling --cores 1 --loads put --clients 1 --duration 100ms --warmup 0s",
            "/loads/0/logs/--cores 1, round 1/m0",
        ),
        ("start --leases 3", "/starts/0/logs/m0"),
    ] {
        let files = scratch("test-logs");
        bench_in(
            &files,
            0,
            &format!("{command} --rounds 1 --json saved --mainstay-bin {}", mainstay.display()),
        );
        let saved = read_json(&files.path().join("saved"));
        for pointer in ["/peer/version", log] {
            assert_ne!(saved.pointer(pointer).unwrap().as_str().unwrap(), "");
        }
        let beside = |name| saved.pointer(&log.replace("logs", name).replace("/m0", "")).unwrap();
        assert!(beside("host")["disturbed"].is_boolean(), "{command}");
        assert!(beside("metrics").to_string().contains("process_cpu_seconds_total"), "{command}");
    }
}

#[test]
fn scaling_compares_executors_with_separate_servers() {
    let Some(mainstay) = crate::kubernetes::mainstay() else { return };
    let files = scratch("test-control");
    let load = "--loads kube:pod-delete --clients 3 --duration 1s --warmup 0s -- --objects 4";
    let options = format!("--rounds 1 --json saved --mainstay-bin {}", mainstay.display());
    bench_in(&files, 0, &format!("scaling --cores 1,2 {options} {load}"));
    let saved = read_json(&files.path().join("saved"));
    let [one, two] = [0, 1].map(|step| &saved["loads"][0]["steps"][step]);
    assert!(one["separate_servers"].is_null());
    let control = &two["separate_servers"];
    assert_eq!(control.is_null(), saved["facts"]["cores"] == 1);
    if let Some(ratio) = control["ratio"]["median"].as_f64() {
        let [own, separate] =
            [two, control].map(|of| of["operations_per_second"]["median"].as_f64().unwrap());
        assert!(separate > 0.0 && (ratio - own / separate).abs() < 1e-6, "{two}");
    }
}

#[test]
fn an_outage_at_the_return_of_a_member_is_reported() {
    if !has("etcd") {
        return;
    }
    let files = scratch("test-return");
    // The fourth start is the restart.
    let freeze = "kill -STOP $(cat pids); sleep 3; kill -CONT $(cat pids)";
    write_script(
        &files,
        &format!(
            "[ $1 = --version ] && exec echo 1
             [ $(wc -l <pids) = 3 ] && {{ {freeze}; }}; echo $$ >>pids; exec etcd \"$@\""
        ),
    );
    let options = "--kills 1 --victim follower --settle 100ms --every 30ms --request-timeout 2s";
    bench_in(&files, 0, &format!("failover --peer a=etcd:./server {options} --json saved"));
    let kill = &read_json(&files.path().join("saved"))["outcomes"][0]["kills"][0];
    assert!(kill["return_gap_ms"].as_f64() > Some(2000.0), "{kill}");
}

#[test]
fn a_server_that_restarts_empty_is_not_measured() {
    if !has("etcd") {
        return;
    }
    let files = scratch("test-forgets");
    write_script(&files, r#"[ $1 = --version ] || mv "$2" "$2.$$"; exec etcd "$@""#);
    let printed =
        bench_in(&files, 1, "data --peer a=etcd:./server --keys 10 --settle 0s --rewrite 0s");
    assert!(printed.contains("has 0 of the 10 keys"), "{printed}");
}

#[test]
fn the_cost_of_a_process_that_exits_is_unknown() {
    let files = scratch("test-cost-exit");
    let address = mock::start(|_| Reply::After(Duration::ZERO));
    // The benchmark opens this file after it has checked the process, and before its load.
    assert!(Command::new("mkfifo").arg(files.path().join("log")).status().unwrap().success());
    let mut process = Command::new("sleep").arg("120").spawn().unwrap();
    let mut load = crate::command(&format!(
        "etcd --endpoints {address} --total 5 --hdr-log log --json run --server-pids {}",
        process.id()
    ));
    let mut load =
        load.current_dir(files.path()).stderr(std::process::Stdio::piped()).spawn().unwrap();
    // It names its target in between.
    std::io::Read::read_exact(load.stderr.as_mut().unwrap(), &mut [0]).unwrap();
    process.kill().unwrap();
    process.wait().unwrap();
    let _reader =
        std::fs::File::options().read(true).write(true).open(files.path().join("log")).unwrap();
    assert!(load.wait().unwrap().success());
    assert!(bench_in(&files, 3, "report run --max-cpu-per-operation 1s").contains("is unknown"));
}

#[test]
fn a_process_with_two_addresses_counts_once() {
    let files = scratch("test-aliases");
    let address = mock::start(|_| Reply::After(Duration::ZERO));
    let alias = address.replace("127.0.0.1", "localhost");
    bench_in(&files, 0, &format!("etcd --endpoints {address},{alias} --total 5 --json run"));
    assert_eq!(
        read_json(&files.path().join("run"))["server"]["resident_bytes"],
        mock::RESIDENT_BYTES as f64
    );
}
