//! Against a real etcd: every workload, the files it writes, exit codes, cleanup, and comparisons.

use std::process::Command;
use std::time::Duration;

use mainstay_generator::servers::peer::Peer;
use mainstay_generator::servers::server::{ScratchDirectory, Server};
use serde_json::Value;

use crate::{bench, bench_in, etcd, has, read_json, scratch};

fn signal(server: &Server, name: &str) {
    let process = server.process().to_string();
    assert!(Command::new("kill").args([name, &process]).status().unwrap().success());
}

fn metrics(server: &Server) -> String {
    let mut stream = std::net::TcpStream::connect(server.endpoint().authority()).unwrap();
    std::io::Write::write_all(&mut stream, b"GET /metrics HTTP/1.0\r\n\r\n").unwrap();
    std::io::read_to_string(stream).unwrap()
}

/// Whether there was a put after that of the claim.
fn has_served_puts(server: &Server) -> bool {
    metrics(server).lines().any(|line| {
        line.contains("mvcc_put_total ")
            && !line.starts_with('#')
            && !line.ends_with(" 0")
            && !line.ends_with(" 1")
    })
}

#[test]
fn every_workload_runs_without_errors() {
    let Some(server) = etcd("test-workloads") else { return };
    let files = ScratchDirectory::create(&std::env::temp_dir(), "test-files").unwrap();
    let json = files.path().join("figures.json");
    let log = files.path().join("run.hlog");
    let endpoint = format!("http://{}", server.endpoint().authority());
    for (workload, operations) in [
        ("--workload put --total 300", 300),
        ("--workload put --total 300 --rate 3000", 300),
        ("--workload txn-put --total 300 --key-space 20", 300),
        ("--workload lease-flood --total 300 --key-space 40", 300),
        ("--workload range --total 300 --key-space 50 --keep-data", 300),
        ("--workload range --total 300 --key-space 50 --serializable --no-prepare", 300),
        ("--workload range --list --limit 10 --total 50 --key-space 50", 50),
        ("--workload watch --total 30 --watchers 10 --watchers-per-stream 3 --rate 300", 300),
        ("--workload put --total 300 --threads 2", 300),
        ("--workload watch --total 30 --watchers 10 --watchers-per-stream 3 --distinct-keys", 30),
        ("--workload watch --total 30 --watchers 10 --key-space 5 --distinct-keys --prev-kv", 60),
        (
            "--workload watch --total 30 --watchers 4 --old-revisions 70 --threads 2 \
             --key-size 9 --prefix /k",
            400,
        ),
        (
            "--workload watch --total 9 --watchers-per-stream 7 --old-revisions 70 --distinct-keys",
            79,
        ),
        ("--mix put=1,txn-put=1,range=4,list=1,keep-alive=1 --total 300 --key-space 50", 300),
        ("--workload put --total 300 --rate 600 --compact-every 100ms --compact-all", 300),
    ] {
        let output = bench(&format!(
            "etcd --endpoints {endpoint} --clients 8 --json {} --hdr-log {} {workload}",
            json.display(),
            log.display()
        ));
        let stdout_text = String::from_utf8_lossy(&output.stdout);
        let stderr_text = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{workload}: {stdout_text} {stderr_text}");
        let figures = read_json(&json);
        assert!(figures["server_version"].as_str().unwrap().starts_with("3."), "{workload}");
        assert_eq!(figures["operations"], operations, "{workload}: {stdout_text}");
        assert_eq!(figures["errors"], Value::Object(serde_json::Map::new()), "{workload}");
        assert!(figures["latency"]["p50_us"].as_f64().unwrap() > 10.0, "{workload}: {stdout_text}");
        let log = std::fs::read_to_string(&log).unwrap();
        assert!(log.contains("[BaseTime: ") && log.contains("HISTFAAA"), "{workload}: {log}");
    }
    server.stop();
}

/// Against Mainstay, because the etcd in PATH may be older than RangeStream.
#[test]
fn range_streams_are_read_to_their_end() {
    let Some(mainstay) = crate::kubernetes::mainstay() else { return };
    let peer = Peer::parse(&format!("one=mainstay:{}", mainstay.display())).unwrap();
    let server = Server::start(&peer, scratch("test-range-stream")).unwrap();
    let files = scratch("test-range-stream-files");
    // These keys take several responses, and a read that lacks any of them is a failure.
    let load = "--clients 2 --total 4 --key-space 100 --value-size 50000 --json run.json";
    let endpoint = format!("http://{}", server.endpoint().authority());
    for flag in ["--workload", "--mix"] {
        bench_in(&files, 0, &format!("etcd --endpoints {endpoint} {load} {flag} range-stream"));
        assert_eq!(read_json(&files.path().join("run.json"))["operations"], 4, "{flag}");
    }
    let page = metrics(&server);
    let is_count =
        |line: &&str| line.starts_with("grpc_server_started_total{grpc_method=\"RangeStream\"");
    assert!(page.lines().find(is_count).is_some_and(|line| line.ends_with(" 8")), "{page}");
    server.stop();
}

#[test]
fn errors_are_counted_by_kind_and_make_the_exit_code() {
    let Some(server) = etcd("test-errors") else { return };
    let endpoint = format!("http://{}", server.endpoint().authority());
    let arguments =
        format!("etcd --endpoints {endpoint} --total 20 --clients 2 --request-timeout 50ms");
    // The kernel accepts connections for a stopped process, which never responds.
    signal(&server, "-STOP");
    // A load that writes would end at its claim.
    let output = bench(&format!("{arguments} --no-prepare --workload range"));
    let stdout_text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(
        !output.status.success() && stdout_text.contains("20 x no answer within"),
        "{stdout_text}"
    );
    let tolerant = bench(&format!("{arguments} --allow-errors --no-prepare --workload range"));
    signal(&server, "-CONT");
    // A run without any success fails even with --allow-errors.
    assert!(!tolerant.status.success());
    server.stop();

    let output = bench(&arguments);
    let stderr_text = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && stderr_text.contains("cannot connect"), "{stderr_text}");
}

#[test]
fn a_stall_of_the_server_is_charged_to_all_requests_that_were_due() {
    let Some(server) = etcd("test-stall") else { return };
    let files = ScratchDirectory::create(&std::env::temp_dir(), "test-stall-files").unwrap();
    let endpoint = format!("http://{}", server.endpoint().authority());
    let json = files.path().join("figures.json");
    // Two clients only: without the correction just two requests would see the stall.
    let arguments = format!(
        "etcd --endpoints {endpoint} --clients 2 --rate 200 --duration 5s --allow-errors --json {}",
        json.display()
    );
    let output = std::thread::scope(|scope| {
        let running = scope.spawn(|| bench(&arguments));
        while !has_served_puts(&server) && !running.is_finished() {
            std::thread::sleep(Duration::from_millis(10));
        }
        signal(&server, "-STOP");
        std::thread::sleep(Duration::from_millis(1200));
        signal(&server, "-CONT");
        running.join().unwrap()
    });
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
    let figures = read_json(&json);
    // 1.2 s of 5 s were stalled: the requests due in its first 0.9 s waited for over 300 ms.
    let curve = figures["curve"].as_array().unwrap();
    let slow =
        curve.iter().find(|point| point["latency_us"].as_f64().unwrap() > 300_000.0).unwrap();
    let percentile = slow["percentile"].as_f64().unwrap();
    assert!(percentile < 93.0, "over 300 ms only from percentile {percentile}");
    server.stop();
}

#[test]
fn a_comparison_writes_its_report_and_leaves_nothing_behind() {
    let Some(server) = etcd("test-compare") else { return };
    server.stop();
    let files = ScratchDirectory::create(&std::env::temp_dir(), "test-report").unwrap();
    let data = files.path().join("data");
    let report = files.path().join("report.html");
    let json = files.path().join("report.json");
    let output = bench(&format!(
        "compare --peer one=etcd:etcd --peer two=etcd:etcd --clients 1,8 --workloads put \
         --duration 1s --warmup 100ms --idle 100ms --rounds 1 --dir {} --output {} --json {} \
         -- --key-space 100",
        data.display(),
        report.display(),
        json.display()
    ));
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let page = std::fs::read_to_string(&report).unwrap();
    assert!(page.contains("one and two, side by side") && page.contains("etcd Version"));
    let comparison = read_json(&json);
    let runs = comparison["runs"].as_array().unwrap();
    assert_eq!(runs.len(), 4);
    for run in runs {
        for figure in
            ["start_ms", "idle_resident_bytes", "resident_peak_bytes", "cpu_us_per_operation"]
        {
            assert!(run[figure].as_f64().unwrap() > 0.0, "{figure} of {run}");
        }
        assert!(run["written_bytes_per_operation"].as_f64().unwrap() >= 512.0, "{run}");
    }
    assert_eq!(std::fs::read_dir(&data).unwrap().count(), 0, "data directories are removed");
}

#[test]
fn clusters_are_compared_by_the_sum_of_their_members() {
    let Some(server) = etcd("test-clusters") else { return };
    server.stop();
    let files = ScratchDirectory::create(&std::env::temp_dir(), "test-clusters-files").unwrap();
    let data = files.path().join("data");
    let report = files.path().join("report.html");
    let json = files.path().join("report.json");
    let output = bench(&format!(
        "compare --peer one=etcd:etcd --members 3 --clients 6 --workloads put --duration 2s \
         --warmup 200ms --idle 100ms --rounds 1 --dir {} --output {} --json {} -- --key-space 100",
        data.display(),
        report.display(),
        json.display()
    ));
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    assert!(std::fs::read_to_string(&report).unwrap().contains("sum over its members"));
    let comparison = read_json(&json);
    let run = &comparison["runs"][0];
    assert_eq!(run["figures"]["asked"]["endpoints"].as_array().unwrap().len(), 3);
    // Each of three members writes it.
    assert!(run["written_bytes_per_operation"].as_f64().unwrap() >= 3.0 * 512.0, "{run}");
    assert_eq!(std::fs::read_dir(&data).unwrap().count(), 0, "data directories are removed");
}

#[test]
fn killed_leaders_and_joining_members_are_measured() {
    let Some(server) = etcd("test-failover") else { return };
    server.stop();
    let files = ScratchDirectory::create(&std::env::temp_dir(), "test-failover-files").unwrap();
    let data = files.path().join("data");
    let json = files.path().join("report.json");
    let output = bench(&format!(
        "failover --peer one=etcd:etcd --kills 2 --settle 500ms --dir {} --json {}",
        data.display(),
        json.display()
    ));
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let outcome = &read_json(&json)["outcomes"][0];
    let kills = outcome["kills"].as_array().unwrap();
    assert_eq!(kills.len(), 2);
    for kill in kills {
        // An election takes at least as long as followers wait for a leader: a second.
        let gap_ms = kill["gap_ms"].as_f64().unwrap();
        assert!((500.0..20_000.0).contains(&gap_ms), "{kill}");
    }

    let output = bench(&format!(
        "catchup --peer one=etcd:etcd --keys 2000 --value-size 512 --clients 8 --rate 200 --beside 2s \
         --dir {} --json {}",
        data.display(),
        json.display()
    ));
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let outcome = &read_json(&json)["outcomes"][0];
    assert!(outcome["caught_up_seconds"].as_f64().unwrap() > 0.0, "{outcome}");
    for felt in outcome["felt"].as_array().unwrap() {
        assert!(felt["operations"].as_u64().unwrap() > 0, "{outcome}");
    }
    assert_eq!(std::fs::read_dir(&data).unwrap().count(), 0, "data directories are removed");
}

#[test]
fn a_load_removes_its_keys_and_no_others() {
    let Some(server) = etcd("test-cleanup").filter(|_| has("etcdctl")) else { return };
    let files = scratch("test-cleanup-files");
    let address = server.endpoint().authority().to_owned();
    let etcdctl = |words: &[&str]| {
        let output = Command::new("etcdctl").args(["--endpoints", &address]).args(words).output();
        String::from_utf8(output.unwrap().stdout).unwrap()
    };
    let keys = || etcdctl(&["get", "", "--prefix", "--keys-only"]).split_whitespace().count();
    etcdctl(&["put", "/shared-mine", "value"]);
    let load = format!("etcd --endpoints {address} --prefix /shared/ --key-space 20 --total 40");
    for workload in
        ["put", "txn-put", "lease-flood", "range", "watch", "txn-put --key-size 40 --txn-ops 3"]
    {
        bench_in(&files, 0, &format!("{load} --clients 2 --workload {workload}"));
        assert_eq!(keys(), 1, "{workload}");
    }
    let printed = bench_in(&files, 0, &format!("{load} --workload range --no-prepare"));
    assert!(printed.contains("40 reads did not find all their keys"), "{printed}");
    bench_in(&files, 0, &format!("{load} --workload range --keep-data"));
    assert_eq!(keys(), 22, "the other key, the load's and its record");
    let read = format!("{load} --workload range --no-prepare");
    assert!(!bench_in(&files, 0, &read).contains("did not find"));
    let other_names =
        read.replace("--key-space 20", "--key-space 1").replace("/shared/", "/shared");
    assert!(bench_in(&files, 0, &other_names).contains("40 reads did not find"));
    server.stop();
}

#[test]
fn transactions_have_the_requested_keys() {
    let Some(server) = etcd("test-shapes").filter(|_| has("etcdctl")) else { return };
    let address = server.endpoint().authority();
    let load = "--workload txn-put --txn-ops 7 --key-size 100 --total 1 --no-prepare";
    bench_in(&scratch("test-shapes-files"), 0, &format!("etcd --endpoints {address} {load}"));
    // Revision 2 is the claim.
    let get =
        ["--endpoints", address, "get", "/mainstay-bench/k", "--prefix", "--keys-only", "--rev=3"];
    let keys =
        String::from_utf8(Command::new("etcdctl").args(get).output().unwrap().stdout).unwrap();
    assert_eq!(keys.split_whitespace().map(str::len).collect::<Vec<_>>(), [100; 7]);
}
