//! The commands against servers behind proxies with planted faults. Counts must be
//! exact. Times have lower bounds, which a busy machine cannot break.

use crate::faults::{DELAY, Fault, Proxy, STALL};
use crate::servers::write_script;
use crate::{bench_in, etcd, kubernetes, mock, read_json, scratch};
use mainstay_generator::load::grpc::Endpoint;
use mainstay_generator::servers::api_server::ApiServer;
use mainstay_generator::servers::peer::Peer;
use mainstay_generator::servers::server::{ScratchDirectory, Server};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

const FAULTS: [Fault; 5] =
    [Fault::None, Fault::Delay, Fault::Stall, Fault::Errors, Fault::LostEvents];
const CLUSTER: &str = "cluster --shape light --nodes 6 --pods-per-node 0 --lease-interval 500ms \
    --duration 2s --warmup 0s --json run.json --output run.html --perfdash dash.json";

/// One fault at some of three endpoints.
struct Case {
    fault: Fault,
    faulty: usize,
    proxies: [Arc<Proxy>; 3],
    files: ScratchDirectory,
    target: String,
}

/// Runs `check` for each fault, at the last endpoint and at all, side by side.
fn each_case(server: &Server, label: &str, faults: &[Fault], check: impl Fn(Case) + Sync) {
    std::thread::scope(|scope| {
        for (fault, faulty) in faults.iter().flat_map(|fault| [(*fault, 1), (*fault, 3)]) {
            let proxies = [2, 1, 0].map(|rank| {
                Proxy::start(
                    server.endpoint(),
                    None,
                    if rank < faulty { fault } else { Fault::None },
                )
            });
            let name = format!("{label}-{fault:?}-{faulty}");
            let target = format!(
                "--prefix /{name}/ --endpoints {}",
                proxies.each_ref().map(|proxy| &*proxy.address).join(",")
            );
            let case = Case { fault, faulty, proxies, files: scratch(&name), target };
            let check = &check;
            scope.spawn(move || check(case));
        }
    });
}

impl Case {
    /// Runs a command, and checks that each output names each endpoint with its figures.
    fn run(&self, fails: bool, arguments: &str) -> Value {
        let printed = bench_in(&self.files, fails.into(), &format!("{arguments} {}", self.target));
        let read = |name| std::fs::read_to_string(self.files.path().join(name)).unwrap();
        for Proxy { address, .. } in self.proxies.iter().map(Arc::as_ref) {
            assert!(printed.contains(&format!("endpoint {address}: ")), "{printed}");
            assert!(read("dash.json").contains(&format!("\"Endpoint\": \"{address}")));
            assert!(
                [format!("{address}</th><td>"), format!("<dd>{address}: ")]
                    .iter()
                    .any(|row| read("run.html").contains(row))
            );
        }
        read_json(&self.files.path().join("run.json"))
    }

    /// Each proxy with its endpoint's result, the faulty ones first.
    fn endpoints<'a>(&'a self, run: &'a Value) -> impl Iterator<Item = (&'a Proxy, &'a Value)> {
        let all = run["by_endpoint"].as_array().unwrap();
        self.proxies.iter().rev().map(|proxy| {
            (&**proxy, all.iter().find(|one| one["endpoint"] == proxy.address).unwrap())
        })
    }
}

#[track_caller]
fn assert_slowed(fault: Fault, result: &Value, figure: &str) {
    let least = match fault {
        Fault::Stall if figure == "max_us" => STALL,
        // The loads last at most two seconds of the stall's three.
        Fault::Delay | Fault::Stall => DELAY,
        _ => return,
    };
    assert!(
        result["latency"][figure].as_f64().unwrap() >= least.as_secs_f64() * 0.99e6,
        "{fault:?}, {figure}: {result}"
    );
}

fn failures(run: &Value) -> u64 {
    run["errors"].as_object().unwrap().values().map(|count| count.as_u64().unwrap()).sum()
}

const LOAD: &str =
    "etcd --rate 60 --total 60 --clients 18 --json run.json --output run.html --perfdash dash.json";

#[test]
fn each_endpoint_gets_its_share_of_requests_whatever_it_does_with_them() {
    let Some(server) = etcd("test-planted-puts") else { return };
    for (label, load) in [
        ("put", "--threads 2"),
        ("mix", "--mix put --no-prepare"),
        ("range", "--workload range --no-prepare"),
    ] {
        each_case(&server, label, &FAULTS[..4], |case| {
            let run = case.run(case.fault == Fault::Errors, &format!("{LOAD} {load}"));
            for (proxy, result) in case.endpoints(&run) {
                assert_eq!(proxy.writes(), 20, "{}", case.target);
                assert_eq!(
                    [&result["operations"], &result["failed"]],
                    [20 - proxy.planted(), proxy.planted()]
                );
            }
            for (_, result) in case.endpoints(&run).take(case.faulty) {
                assert_slowed(case.fault, result, "min_us");
                assert_slowed(case.fault, result, "max_us");
            }
            assert_slowed(case.fault, &run, "p90_us");
            if case.fault == Fault::Errors {
                assert_eq!(failures(&run), 10 * case.faulty as u64);
                assert_eq!(
                    run["warnings"].to_string().contains("another had none"),
                    case.faulty == 1
                );
            }
        });
    }
}

#[test]
fn watchers_count_each_lost_event_and_writers_have_their_own_latency() {
    let Some(server) = etcd("test-planted-events") else { return };
    each_case(&server, "watch", &FAULTS, |case| {
        let fails = matches!(case.fault, Fault::Errors | Fault::LostEvents);
        let run = case.run(fails, &format!("{LOAD} --workload watch --watchers 3"));
        for (proxy, result) in case.endpoints(&run) {
            let lost = if case.fault == Fault::LostEvents { proxy.planted() } else { 0 };
            assert_eq!(proxy.writes(), 20, "{}", case.target);
            assert_eq!(
                [&result["operations"], &result["failed"]],
                [run["puts"].as_u64().unwrap() - lost, proxy.planted()]
            );
        }
        assert_slowed(case.fault, &run, "p90_us");
        assert_slowed(case.fault, &run["parts"]["put"], "p90_us");
    });
}

/// Limits that only the planted fault can break.
fn cluster(fault: Fault) -> String {
    let request = if matches!(fault, Fault::Delay | Fault::Stall) { "900ms" } else { "20s" };
    let watch = if fault == Fault::LostEvents { "2s" } else { "20s" };
    format!("{CLUSTER} --request-slo {request} --watch-slo {watch}")
}

#[track_caller]
fn assert_verdict(fault: Fault, planted: u64, run: &Value) {
    let row = |name: &str| {
        run["rows"].as_array().unwrap().iter().find(|row| row["name"] == name).unwrap()
    };
    assert_eq!(run["verdict"]["outcome"], if fault == Fault::None { "held" } else { "missed" });
    assert_slowed(fault, row("update leases"), "p90_us");
    assert_eq!(row("update leases")["failed"], if fault == Fault::Errors { planted } else { 0 });
    assert_eq!(row("watch leases")["failed"] != 0, fault == Fault::LostEvents);
}

#[test]
fn a_simulation_misses_the_slos_for_a_fault_at_any_endpoint() {
    let Some(server) = etcd("test-planted-cluster") else { return };
    each_case(&server, "cluster", &FAULTS, |case| {
        let report =
            case.run(case.fault != Fault::None, &format!("{} --api etcd", cluster(case.fault)));
        let run = &report["servers"][0]["measurements"][0];
        assert_verdict(case.fault, case.proxies.iter().map(|proxy| proxy.planted()).sum(), run);
        for (proxy, result) in case.endpoints(run).take(case.faulty) {
            assert_slowed(case.fault, result, "max_us");
            assert_eq!(
                result["failed"],
                if case.fault == Fault::Errors { proxy.planted() } else { 0 }
            );
        }
    });
}

pub(crate) fn audit_log() -> String {
    let line = |number| {
        let time = format!("2020-01-01T00:00:00.{number}00000Z");
        let event = json!({
            "kind": "Event", "apiVersion": "audit.k8s.io/v1", "stage": "ResponseComplete",
            "auditID": format!("{number}"), "verb": "patch", "user": {"username": "u"},
            "requestURI": format!("/api/v1/namespaces/n/configmaps/c{number}"),
            "objectRef": {
                "resource": "configmaps", "namespace": "n", "name": format!("c{number}"),
                "apiVersion": "v1",
            },
            "responseStatus": {"code": 200}, "requestReceivedTimestamp": time, "stageTimestamp": time,
        });
        format!("{event}\n")
    };
    (0..10).map(line).collect()
}

/// Starts a proxy, and writes the kubeconfig `config` for it.
fn kube_proxy(server: &ApiServer, files: &ScratchDirectory, fault: Fault) -> Arc<Proxy> {
    let proxy = Proxy::start(&server.target().endpoint, Some(&server.target().tls), fault);
    let url = format!("https://{}", proxy.address);
    let cluster = json!({"server": url, "insecure-skip-tls-verify": true});
    let config = json!({
        "current-context": "c", "clusters": [{"name": "c", "cluster": cluster}],
        "contexts": [{"name": "c", "context": {"cluster": "c", "user": "c"}}],
        "users": [{"name": "c", "user": {}}],
    });
    std::fs::write(files.path().join("config"), config.to_string()).unwrap();
    proxy
}

#[test]
fn the_commands_for_api_servers_report_each_fault() {
    let Some(mainstay) = kubernetes::mainstay() else { return };
    let peer = Peer::parse(&format!("one=mainstay:{}", mainstay.display())).unwrap();
    let check = |fault| {
        let files = scratch(&format!("test-planted-kube-{fault:?}"));
        let server = ApiServer::start(&peer, files.path(), "server").unwrap();
        let write = |name, text: String| std::fs::write(files.path().join(name), text).unwrap();
        let run = |fails: bool, arguments: &str| {
            let proxy = kube_proxy(&server, &files, fault);
            bench_in(&files, fails.into(), &format!("{arguments} --kubeconfig config"));
            (read_json(&files.path().join("run.json")), proxy.planted())
        };
        write("log", audit_log());
        write(
            "mix.json",
            json!({"name": "m", "actions": {"config-map": 1}, "watchers": 2}).to_string(),
        );
        let kube = "kube --mix mix.json --clients 10 --objects 10 --rate 5 --duration 2s --warmup 0s \
            --request-timeout 10s";
        for (command, checks_events) in [(kube, true), ("replay log --identity shared", false)] {
            let fails = fault == Fault::Errors || (checks_events && fault == Fault::LostEvents);
            let (result, planted) = run(fails, &format!("{command} --json run.json"));
            assert_eq!(failures(&result), planted, "{fault:?}: {result}");
            assert_slowed(fault, &result, "p50_us");
        }
        let (report, planted) =
            run(fault != Fault::None, &format!("{} --identity shared", cluster(fault)));
        assert_verdict(fault, planted, &report["servers"][0]["measurements"][0]);
    };
    std::thread::scope(|scope| {
        for fault in FAULTS {
            scope.spawn(move || check(fault));
        }
    });
}

#[test]
fn an_endpoint_without_watchers_or_writers_is_reported() {
    let Some(server) = etcd("test-planted-idle") else { return };
    each_case(&server, "idle", &[Fault::Delay], |case| {
        let load =
            format!("{LOAD} --workload watch --watchers 1").replace("--total 60", "--total 3");
        let run = case.run(false, &load);
        let (_, last) = case.endpoints(&run).next().unwrap();
        assert_slowed(case.fault, &last["parts"]["put"], "min_us");
        let run = case.run(false, &load.replace("--clients 18", "--clients 1 --connections 3"));
        assert_eq!(run["warnings"].to_string().matches("got no operations").count(), 2);
    });
}

#[test]
fn a_read_that_lacks_prepared_keys_has_failed() {
    // The mock stores no puts.
    let address = mock::start(|_| mock::Reply::After(Duration::ZERO));
    for load in ["--workload range", "--workload list", "--mix range,list"] {
        let files = scratch("test-lost-keys");
        bench_in(
            &files,
            1,
            &format!("etcd --endpoints {address} {load} --key-space 3 --total 7 --json run"),
        );
        assert_eq!(failures(&read_json(&files.path().join("run"))), 7);
    }
}

/// Runs a command on members that it starts, each behind a proxy. Returns its JSON and the proxies.
fn behind_proxies(
    mainstay: &Path,
    (command, fault, code): (&str, Fault, i32),
    faulty: usize,
) -> (Value, Vec<Arc<Proxy>>) {
    let files = scratch(&format!("test-proxied-{}-{fault:?}-{faulty}", &command[..7]));
    // `$3` is the member's name and `$7` its URL. It listens on another address of the loopback.
    let script = format!(
        r#"[ $1 = store ] || exec echo 1
           echo $3 ${{7#*//}} >>members
           first="$1 $2 $3 $4 $5 $6 http://127.0.0.2:${{7##*:}}"; shift 7
           exec '{}' $first "$@" --cores=1"#,
        mainstay.display()
    );
    write_script(&files, &script);
    let arguments = command.replacen(' ', " --peer a=mainstay:./server --members 3 --json run ", 1);
    let mut proxies = BTreeMap::new();
    std::thread::scope(|scope| {
        let run = scope.spawn(|| bench_in(&files, code, &arguments));
        while !run.is_finished() {
            let members = std::fs::read_to_string(files.path().join("members")).unwrap_or_default();
            for (name, address) in members.lines().filter_map(|line| line.split_once(' ')) {
                let fault =
                    if ["m2", "m1", "m0"][..faulty].contains(&name) { fault } else { Fault::None };
                let server = Endpoint::parse(&address.replace(".1:", ".2:")).unwrap();
                proxies
                    .entry(name.to_owned())
                    .or_insert_with(|| Proxy::start_at(address, &server, None, fault));
            }
            std::thread::sleep(Duration::from_millis(10));
        }
    });
    (read_json(&files.path().join("run")), proxies.into_values().take(3).collect())
}

#[test]
fn the_commands_that_start_servers_count_errors_and_lost_events() {
    let Some(mainstay) = kubernetes::mainstay() else { return };
    let compare = "compare --clients 30 --rounds 1 --duration 1s --warmup 0s --idle 0s --workloads";
    let check = |case: (&str, Fault, i32), faulty| {
        let (saved, proxies) = behind_proxies(&mainstay, case, faulty);
        let run = saved.pointer("/runs/0/figures").unwrap_or(&saved["outcomes"][0]);
        assert_eq!(proxies.iter().filter(|proxy| proxy.planted() > 0).count(), faulty, "{case:?}");
        for proxy in &proxies {
            let mut all = run["by_endpoint"].as_array().unwrap().iter();
            let result = all.find(|one| one["endpoint"] == proxy.address).unwrap();
            let [completed, failed] =
                ["operations", "failed"].map(|key| result[key].as_u64().unwrap());
            if case.0.starts_with("compare") {
                assert_eq!(failed, proxy.planted(), "{case:?}");
            } else {
                // A kill or a change of members can add failures.
                assert!(failed >= proxy.planted(), "{case:?}: {result}");
                assert!(
                    (1..=proxy.writes() - proxy.planted()).contains(&completed),
                    "{case:?}: {result}"
                );
            }
        }
    };
    let [puts, events] =
        ["put --", "watch -- --watchers 3"].map(|load| format!("{compare} {load} --rate 30"));
    std::thread::scope(|scope| {
        for case in [
            (&*puts, Fault::Errors, 1),
            (&*events, Fault::LostEvents, 1),
            (
                "failover --kills 1 --victim follower --settle 2s --every 30ms --request-timeout 20s",
                Fault::Errors,
                0,
            ),
            ("catchup --keys 1 --rate 30 --beside 1s", Fault::Errors, 0),
        ] {
            for faulty in [1, 3] {
                scope.spawn(move || check(case, faulty));
            }
        }
    });
}

#[test]
fn a_restart_excuses_no_failures_that_go_on() {
    let Some(mainstay) = kubernetes::mainstay() else { return };
    let command = "compare --scenario tail --phases follower-restart --fill-keys 1 --rounds 1 \
        --workloads put --duration 1s --warmup 0s -- --rate 30";
    let (saved, _) = behind_proxies(&mainstay, (command, Fault::Errors, 1), 2);
    assert_eq!(saved["runs"][0]["figures"]["phase"]["recovered"], false);
}

#[test]
fn an_api_server_that_skips_work_fails() {
    let Some(mainstay) = kubernetes::mainstay() else { return };
    let peer = Peer::parse(&format!("one=mainstay:{}", mainstay.display())).unwrap();
    let check = |(fault, flags, mixes, kinds): (Fault, &str, &str, &[&str])| {
        let files = scratch(&format!("test-skipped-{fault:?}-{}", mixes.len()));
        let server = ApiServer::start(&peer, files.path(), "server").unwrap();
        kube_proxy(&server, &files, fault);
        for mix in mixes.split(' ') {
            let load = "kube --kubeconfig config --clients 2 --objects 2 --rate 10 --keep-data";
            let printed =
                bench_in(&files, 1, &format!("{load} --request-timeout 10s --mix {mix} {flags}"));
            assert!(kinds.iter().all(|kind| printed.contains(kind)), "{mix}: {printed}");
        }
    };
    let lists = "pods-json pods-protobuf pods-table pods-metadata pods-by-label list page table \
        list-gzip list-stream";
    let replaced = &["events missing", "repeated or out of order"][..];
    std::thread::scope(|scope| {
        for case in [
            (Fault::ReplacedEvents, "--warmup 0s --duration 1s", "watch", replaced),
            (Fault::ReplacedEvents, "--warmup 0s --duration 1s", "lease-watched", replaced),
            (Fault::EndedWatches, "--warmup 1s --duration 3s", "nodes", &["a watch ended"]),
            (
                Fault::EmptyLists,
                "--warmup 0s --duration 200ms",
                lists,
                &["lacks the expected text"],
            ),
        ] {
            scope.spawn(move || check(case));
        }
    });
}

#[test]
fn a_correct_api_server_passes_whatever_earlier_runs_have_left() {
    let Some(mainstay) = kubernetes::mainstay() else { return };
    let peer = format!("one=mainstay:{} --min-request-timeout=1", mainstay.display());
    let files = scratch("test-kept-objects");
    let server = ApiServer::start(&Peer::parse(&peer).unwrap(), files.path(), "server").unwrap();
    kube_proxy(&server, &files, Fault::None);
    let others = "object: {apiVersion: v1, kind: Pod, metadata: {name: a, annotations: {a: TEXT}}, \
        spec: {containers: [{name: a, image: a}]}}";
    let others = others.replace("TEXT", &"x".repeat(5000)).replace("object:", "setup:\n-");
    let load = "\nobject: {apiVersion: v1, kind: ConfigMap}\nrequests: [{verb: get}]";
    std::fs::write(files.path().join("others.yaml"), others + load).unwrap();
    for run in [
        // Each object is written once in each run.
        "watch --rates 4,5 --duration 200ms",
        "pod-create --rates 4,5 --duration 200ms",
        "pod-status",
        "list-node",
        "pod-events",
        "others.yaml",
        "list",
        "list-gzip",
        "list-stream",
        "table",
        "lease-watched --rate 4 --duration 3s",
    ] {
        let pace = if run.contains("--duration") { "" } else { "--rate 10 --duration 300ms" };
        let load = "kube --kubeconfig config --clients 2 --objects 60 --warmup 0s --keep-data";
        bench_in(&files, 0, &format!("{load} --request-timeout 20s --mix {run} {pace}"));
    }
}

#[test]
fn the_grant_of_a_lease_is_not_timed() {
    let Some(server) = etcd("test-grants") else { return };
    each_case(&server, "grants", &[Fault::SlowGrants], |case| {
        let endpoints = case.target.split_once("/ ").unwrap().1;
        let load = "etcd --mix keep-alive --clients 3 --rate 30 --total 3 --json run";
        bench_in(&case.files, 0, &format!("{load} {endpoints}"));
        let run = read_json(&case.files.path().join("run"));
        assert!(run["latency"]["min_us"].as_f64().unwrap() < STALL.as_secs_f64() * 0.99e6, "{run}");
    });
}
