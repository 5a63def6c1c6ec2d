//! What a result says about the host and the servers, and which member and login a load uses.

use crate::servers::write_server;
use crate::{bench_in, command, etcd, has, read_json, scratch};
use mainstay_generator::servers::fleet::Fleet;
use mainstay_generator::servers::peer::Peer;
use mainstay_generator::servers::server::Server;
use mainstay_generator::servers::testbed::Testbed;
use std::process::{Command, Stdio};
use std::time::Duration;

fn etcdctl(server: &Server, words: &str) -> bool {
    let mut command = Command::new("etcdctl");
    command.args(["--endpoints", server.endpoint().authority(), "--command-timeout=30s"]);
    command.args(words.split(' ')).output().unwrap().status.success()
}

#[test]
fn the_direct_reads_of_a_server_are_recorded_and_are_no_disturbance() {
    let Some(server) = etcd("test-reads") else { return };
    // A tmpfs would not be read from a disk.
    let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    std::fs::write(directory.path().join("data"), vec![1; 8 << 20]).unwrap();
    // The reads of a child that has ended count for its parent.
    let script = "while dd if=data of=/dev/null bs=1M iflag=direct status=none; do sleep 0.1; done";
    let mut reader = Command::new("sh");
    let mut reader = reader.args(["-c", script]).current_dir(&directory).spawn().unwrap();
    let files = scratch("test-reads-files");
    let address = server.endpoint().authority();
    let load = format!("etcd --endpoints {address} --rate 20 --duration 3s --json run.json");
    let printed = bench_in(&files, 0, &format!("{load} --server-pids {}", reader.id()));
    reader.kill().unwrap();
    reader.wait().unwrap();
    assert!(!printed.contains("from disk") || printed.contains("major faults"), "{printed}");
    let run = read_json(&files.path().join("run.json"));
    assert!(run["host"]["read_bytes"].as_u64() >= Some(8 << 20), "{}", run["host"]);

    let series = run["metrics"][address]["series"].as_object().unwrap();
    let (_, puts) = series.iter().find(|(name, _)| name.ends_with("mvcc_put_total")).unwrap();
    assert!(puts[1].as_f64().unwrap() - puts[0].as_f64().unwrap() >= 60.0, "{puts}");
}

#[test]
fn a_run_stops_below_the_quota_and_leaves_an_alarm_that_it_finds() {
    if !has("etcd") || !has("etcdctl") {
        return;
    }
    let peer = Peer::parse("etcd=etcd:etcd --quota-backend-bytes=16777216").unwrap();
    let server = Server::start(&peer.locate().unwrap(), scratch("test-quota")).unwrap();
    let files = scratch("test-quota-files");
    let address = server.endpoint().authority();
    let load = format!(
        "etcd --endpoints {address} --value-size 20000 --clients 4 --rate 150 --total 2500"
    );
    let printed = bench_in(&files, 1, &load);
    assert!(printed.contains("stopping, because") && printed.contains("quota of 16"), "{printed}");
    assert!(etcdctl(&server, "put a b"));
    let preparing =
        format!("etcd --endpoints {address} --workload range --value-size 1000000 --clients 1");
    assert!(bench_in(&files, 1, &preparing).contains("quota of 16"));
    assert!(etcdctl(&server, "put a b"));

    let fill = format!("put a {}", "b".repeat(100_000));
    assert!((0..200).any(|_| !etcdctl(&server, &fill)));
    assert!(bench_in(&files, 1, &load).contains("alarm disarm"));
    assert!(!etcdctl(&server, "put a b"));
}

#[test]
fn no_server_that_the_benchmark_starts_can_raise_its_priority() {
    if !has("etcd") || !has("chrt") {
        return;
    }
    let files = scratch("test-priority");
    write_server(&files, "chrt --fifo 1 true; echo $? >status");
    bench_in(
        &files,
        0,
        "data --keys 10 --clients 1 --settle 1s --rewrite 0s --peer one=etcd:./server",
    );
    assert_eq!(std::fs::read_to_string(files.path().join("status")).unwrap(), "1\n");
}

#[test]
fn a_pause_of_the_host_is_reported_by_each_command_that_starts_servers() {
    if !has("etcd") {
        return;
    }
    for arguments in [
        "compare --workloads put --clients 1 --rounds 1 --idle 100ms --warmup 0s --duration 1s",
        "data --keys 10 --clients 1 --settle 1s --rewrite 0s",
        "failover --kills 1 --settle 500ms",
        "catchup --keys 10 --clients 2 --rate 20 --beside 1s",
    ] {
        let files = scratch("test-host-pause");
        let pause = "kill -STOP $PPID; sleep 0.1; kill -CONT $PPID; sleep 0.5";
        write_server(&files, &format!("while kill -0 $$; do {pause}; done"));
        let outputs = "--peer one=etcd:./server --json run.json --output run.html";
        let printed = bench_in(&files, 0, &format!("{arguments} {outputs}"));
        let read = |name| std::fs::read_to_string(files.path().join(name)).unwrap();
        for text in [printed, read("run.html")] {
            assert!(text.contains("a timer of the load generator was"), "{arguments}: {text}");
        }
        assert!(read("run.json").contains(r#""disturbed": true"#), "{arguments}");
        assert!(read("run.json").contains("mvcc_put_total"), "{arguments} saves no metrics");
    }
}

#[test]
fn a_refused_token_is_renewed_and_a_login_is_a_parameter() {
    let Some(server) = etcd("test-login").filter(|_| has("etcdctl")) else { return };
    let files = scratch("test-login-files");
    let address = server.endpoint().authority();
    let load = format!("etcd --endpoints {address} --clients 4 --rate 50 --duration 4s");
    bench_in(&files, 0, &format!("{load} --json plain.json"));
    for words in ["user add root:secret", "user grant-role root root", "auth enable"] {
        assert!(etcdctl(&server, words), "{words}");
    }
    let mut bench = command(&format!("{load} --user root:secret --json login.json"));
    let mut bench = bench.current_dir(files.path()).stdout(Stdio::piped()).spawn().unwrap();
    while bench.try_wait().unwrap().is_none() {
        // Setting a password revokes the user's tokens.
        let mut passwd = Command::new("sh");
        let script = "echo secret | etcdctl --endpoints $0 --user root:secret user passwd root --interactive=false";
        assert!(passwd.args(["-c", script, address]).output().unwrap().status.success());
        std::thread::sleep(Duration::from_secs(1));
    }
    let run = read_json(&files.path().join("login.json"));
    assert_eq!(run["errors"], serde_json::json!({}));
    assert_eq!(run["settings"], serde_json::json!({"login": true}));
    let printed = bench_in(&files, 1, "report plain.json login.json --max-regression 10");
    assert!(printed.contains("no counterpart"), "{printed}");
    // Release 0.3.0 saved the login only in the command line.
    let mut earlier = run;
    earlier["settings"] = serde_json::json!({});
    std::fs::write(files.path().join("earlier.json"), earlier.to_string()).unwrap();
    bench_in(&files, 0, "report earlier.json login.json --max-regression 10");
    bench_in(&files, 1, "report earlier.json plain.json --max-regression 1000");
}

#[test]
fn a_load_can_be_aimed_at_the_leader() {
    if !has("etcd") {
        return;
    }
    let files = scratch("test-leader");
    let peer = Peer::parse("etcd=etcd:etcd").unwrap();
    let fleet =
        Fleet::start(&Testbed::plain(files.path(), 3), &peer.locate().unwrap(), "leader", 3)
            .unwrap();
    let endpoints = fleet.endpoints().unwrap();
    let [leader, one, other] = [0, 1, 2].map(|member| endpoints[member].authority());
    let load = "etcd --target-leader --clients 1 --total 20 --json run.json --endpoints";
    bench_in(&files, 0, &format!("{load} {one},{leader},{other}"));
    let run = read_json(&files.path().join("run.json"));
    assert_eq!(run["asked"]["endpoints"], serde_json::json!([leader]));
    assert_eq!(run["metrics"].as_object().unwrap().len(), 3);
    let printed = bench_in(&files, 1, &format!("{load} {one},{other}"));
    assert!(printed.contains("no endpoint is the leader"), "{printed}");
}
