//! A tenant uses up whatever it can, on a server with capped memory and descriptors.
//!
//! A round fails if the process ends or panics, passes its memory budget, refuses a bystander's Lease
//! renewal or small object, or has stored something that cannot be read and deleted.
//!
//! `MAINSTAY_TEST_SURVIVAL_SECONDS` adds rounds with further seeds, `MAINSTAY_TEST_SEED` chooses the
//! first, and `MAINSTAY_TEST_SURVIVAL_ACTION` leaves only one of the tenant's actions.

mod actions;
mod servers;
mod tenant;

use std::collections::BTreeMap;
use std::process::Command;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, sleep};
use std::time::{Duration, Instant};

use mainstay_tests::api::Connection;
use mainstay_tests::process::mainstay_bench;
use mainstay_tests::wait::Wait;
use serde_json::{Value, json};

use self::actions::ACTIONS;
use self::servers::{BUDGET_BYTES, Servers, Settings};
use self::tenant::{Tenant, collection_of};
use super::super::MAPS;
use super::resources::{FORMATS, JSON, Resource, has};
use super::{Choose as _, number};
use crate::support::{MERGE, metric};

/// Everything but the external etcd is on.
const DEFAULT_SEED: u64 = 7;
/// The tenant's threads.
const THREADS: usize = 3;
/// A kubelet gives up on a renewal after this long.
const RENEWAL_TIMEOUT: Duration = Duration::from_secs(10);
const LEASES: &str = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";

/// What the threads of a round share.
struct Round<'a> {
    servers: &'a Servers,
    resources: &'a [Resource],
    is_over: AtomicBool,
    /// How often each action had each status. 0 stands for a closed connection.
    outcomes: Mutex<BTreeMap<&'static str, BTreeMap<u16, usize>>>,
}

/// Ends the round when it is dropped, also by a failure.
struct End<'a>(&'a Round<'a>);

impl Drop for End<'_> {
    fn drop(&mut self) {
        self.0.is_over.store(true, Ordering::Relaxed);
    }
}

impl Round<'_> {
    fn goes_on(&self) -> bool {
        !self.is_over.load(Ordering::Relaxed)
    }

    /// Does each action once, in a random order.
    fn run(servers: &Servers, resources: &[Resource], seed: u64) {
        let round =
            &Round { servers, resources, is_over: false.into(), outcomes: Mutex::default() };
        let only = std::env::var("MAINSTAY_TEST_SURVIVAL_ACTION").ok();
        let mut actions = ACTIONS.to_vec();
        actions.retain(|(name, _)| only.as_ref().is_none_or(|only| only == name));
        assert!(!actions.is_empty(), "the actions are {:?}", ACTIONS.map(|(name, _)| name));
        let order = Tenant::new(round, "order", seed);
        actions.sort_by_cached_key(|_| order.below(1000));
        let actions = Mutex::new(actions);
        let begun = Instant::now();
        let next = || actions.lock().unwrap().pop().filter(|_| round.goes_on());
        let (peak, slowest) = thread::scope(|threads| {
            let end = End(round);
            let mut bystander = servers.apis[0].connect_as("bystander", &[]).patiently();
            let lease = bystander.create(LEASES, &json!({"metadata": {"generateName": "a"}}));
            let peak = threads.spawn(|| round.watch_memory());
            let slowest = threads.spawn(|| round.stand_by(bystander, lease));
            let act = || {
                while let Some((name, action)) = next() {
                    let from = begun.elapsed();
                    action(&Tenant::new(round, name, seed));
                    let statuses = round.outcomes.lock().unwrap().remove(name).unwrap_or_default();
                    eprintln!("  {from:.0?} to {:.0?}: {name} {statuses:?}", begun.elapsed());
                    assert!(!statuses.is_empty() || !round.goes_on(), "{name} sent nothing");
                }
            };
            for tenant in [(); THREADS].map(|()| threads.spawn(act)) {
                tenant.join().unwrap();
            }
            round.read_and_delete_all();
            drop(end);
            (peak.join().unwrap(), slowest.join().unwrap())
        });
        let log = servers.log();
        let stalls = metric(&mut servers.apis[0].connect(), "mainstay_executor_stalls_total", "");
        log.lines()
            .filter(|line| line.contains("held an executor"))
            .for_each(|line| eprintln!("  {line:.250}"));
        eprintln!(
            "seed {seed}: {:.0?}, at most {} MiB, slowest renewal {slowest:.0?}, stalls {stalls:?}",
            begun.elapsed(),
            peak >> 20
        );
        assert!(!log.contains("panicked"));
    }

    /// Returns the most that a server has used.
    fn watch_memory(&self) -> usize {
        let _end = End(self);
        let mut peak = 0;
        while self.goes_on() {
            peak = peak.max(self.servers.resident_bytes().expect("the process has ended"));
            assert!(peak <= BUDGET_BYTES, "the budget is passed: {} MiB", peak >> 20);
            sleep(Duration::from_millis(10));
        }
        peak
    }

    /// Renews a Lease and creates small objects. Returns the slowest renewal.
    fn stand_by(&self, mut client: Connection, mut lease: Value) -> Duration {
        let _end = End(self);
        let mut slowest = Duration::ZERO;
        let path = format!("{LEASES}/{}", lease["metadata"]["name"].as_str().unwrap());
        for count in (0..).take_while(|_| self.goes_on()) {
            lease["spec"]["renewTime"] = format!("2030-01-01T00:00:00.{count:06}Z").into();
            let begun = Instant::now();
            let response = client.put(&path, &lease);
            slowest = slowest.max(begun.elapsed());
            assert!(
                response.status == 200 && slowest < RENEWAL_TIMEOUT,
                "a renewal after {slowest:?}: {}",
                response.text()
            );
            lease = response.json();
            // The tenant's data stays far below the quota.
            client.create(MAPS, &json!({"metadata": {"generateName": "a"}}));
            sleep(Duration::from_millis(250));
        }
        slowest
    }

    fn read_and_delete_all(&self) {
        // The tenant's connections and writes may take a moment to end.
        let send = |method, path: &str, lines: &str, body: &str| {
            let attempt = |_| {
                let response = tenant::exchange(
                    self.servers.apis[0].connect(),
                    method,
                    path,
                    lines,
                    body.as_bytes(),
                );
                response
                    .ok()
                    .filter(|response| response.status != 429)
                    .ok_or_else(|| sleep(Duration::from_secs(1)))
                    .ok()
            };
            let response = (0..30)
                .find_map(attempt)
                .unwrap_or_else(|| panic!("{method} {path} has no response"));
            let is_gone = method != "GET" && response.status == 404;
            assert!(
                response.status == 200 || is_gone,
                "{method} {path} {lines}: {:.400}",
                response.text()
            );
            response
        };
        let names = |collection: &str| {
            let accept = format!("Accept: {}\r\n", super::resources::TABLE);
            let table = send("GET", collection, &accept, "").text();
            let table: mainstay_json::Value =
                mainstay_json::parser::parse_enclosing(table.as_bytes()).unwrap();
            let rows = table["rows"].as_array().into_iter().flatten();
            let names =
                rows.map(|row| row["object"]["metadata"]["name"].as_str().unwrap().to_owned());
            // Controllers bring these back.
            names.filter(|name| name != "default" && name != "kube-root-ca.crt").collect::<Vec<_>>()
        };
        let is_stored = |one: &&Resource| one.row["namespaced"] == true && has(&one.row, "delete");
        for resource in self.resources.iter().filter(is_stored).take_while(|_| self.goes_on()) {
            let collection = collection_of(resource);
            for name in names(&collection) {
                let path = format!("{collection}/{name}");
                for accept in FORMATS.iter().filter(|_| !name.starts_with("filler")) {
                    let selected = format!("{collection}?fieldSelector=metadata.name={name}");
                    send(
                        "GET",
                        &selected,
                        &format!(
                            "Accept: {}, {JSON}\r\n",
                            accept.replace("Metadata", "MetadataList")
                        ),
                        "",
                    );
                }
                send("DELETE", &format!("{path}?gracePeriodSeconds=0"), "", "");
                send(
                    "PATCH",
                    &path,
                    &format!("Content-Type: {MERGE}\r\n"),
                    r#"{"metadata":{"finalizers":null}}"#,
                );
            }
            assert!(names(&collection).is_empty(), "{collection} is not empty");
        }
    }
}

#[test]
fn no_tenant_takes_a_server_down() {
    if !mainstay_tests::cluster::scenario::is_long("survival beside a tenant") {
        return;
    }
    let end = Instant::now() + Duration::from_secs(number("SURVIVAL_SECONDS").unwrap_or(0));
    for seed in number("SEED").unwrap_or(DEFAULT_SEED).. {
        let settings = Settings::of(seed);
        eprintln!("MAINSTAY_TEST_SEED={seed}: {settings:?}");
        let servers = Servers::one(settings);
        Round::run(&servers, &servers.prepare(), seed);
        if Instant::now() >= end {
            break;
        }
    }
}

#[test]
fn three_members_hold_a_hundred_nodes_beside_the_tenant() {
    let Some(seconds) = number("SURVIVAL_CLUSTER_SECONDS") else {
        return mainstay_tests::skip(
            "a cluster's survival in the long run",
            "MAINSTAY_TEST_SURVIVAL_CLUSTER_SECONDS is not set",
        );
    };
    let first = number("SEED").unwrap_or(DEFAULT_SEED);
    let settings = Settings { has_external_etcd: false, ..Settings::of(first) };
    eprintln!("MAINSTAY_TEST_SEED={first}: {settings:?}");
    let servers = Servers::three(settings);
    let resources = servers.prepare();
    let mut nodes = Command::new(mainstay_bench());
    nodes
        .args([
            "cluster",
            "--shape=rollouts",
            "--nodes=100",
            &format!("--duration={seconds}s"),
            "--kubeconfig",
        ])
        .arg(&servers.kubeconfig);
    let output = thread::scope(|threads| {
        let nodes = threads.spawn(|| nodes.output().unwrap());
        // The tenant may take all descriptors, so the nodes connect first.
        let mut first_versions = BTreeMap::new();
        Wait::SLOW.until("the setup is over, and the nodes renew their Leases", || {
            let leases = servers.apis[0].get(LEASES).json();
            let renewed = leases["items"].as_array().into_iter().flatten().filter(|lease| {
                let [name, version] =
                    ["name", "resourceVersion"].map(|key| lease["metadata"][key].to_string());
                *first_versions.entry(name).or_insert_with(|| version.clone()) != version
            });
            renewed.count() >= 100 || nodes.is_finished()
        });
        for seed in (first..).take_while(|_| !nodes.is_finished()) {
            Round::run(&servers, &resources, seed);
        }
        nodes.join().unwrap()
    });
    eprintln!(
        "{}{}",
        String::from_utf8_lossy(&output.stderr),
        String::from_utf8_lossy(&output.stdout)
    );
    assert!(output.status.success());
}
