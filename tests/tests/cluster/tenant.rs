//! One tenant does its worst to three members of 512 MiB each, while nodes renew their Leases.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use mainstay_tests::api::{ApiServer, Connection};
use mainstay_tests::cluster::scenario::one_at_a_time;
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::http;
use mainstay_tests::process::Directory;
use serde_json::{Value, json};

use crate::held::wrapped_server;
use crate::support::wait_for;

const CAP_KIB: usize = 512 << 10;
const NODES_PER_MEMBER: usize = 10;
const SLOW_WATCHES: usize = 250;

/// A kubelet gives up on a renewal after this long.
const RENEWAL_TIMEOUT: Duration = Duration::from_secs(10);

const LEASES: &str = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
const MAPS: &str = "/api/v1/namespaces/tenant/configmaps";
const RBAC: &str = "/apis/rbac.authorization.k8s.io/v1/namespaces/tenant";

/// What the threads share.
struct Load {
    apis: [ApiServer; 3],
    is_over: AtomicBool,
    /// How often each kind of request had each status. 0 stands for a closed connection.
    outcomes: Mutex<BTreeMap<(&'static str, u16), usize>>,
}

impl Load {
    fn goes_on(&self) -> bool {
        !self.is_over.load(Ordering::Relaxed)
    }

    /// One request of the tenant, on a new connection to one of the members.
    fn send(
        &self,
        what: &'static str,
        turn: usize,
        request: (&str, &str, &str),
        body: &str,
    ) -> u16 {
        let ((method, path, lines), mut connection) = (request, self.tenant(turn));
        let sent =
            connection.begin(method, path, lines, body.len()).and_then(|()| connection.send(body));
        let status = sent.and_then(|()| connection.answer()).map_or(0, |response| response.status);
        *self.outcomes.lock().unwrap().entry((what, status)).or_default() += 1;
        if !(200..300).contains(&status) {
            std::thread::sleep(Duration::from_millis(50));
        }
        status
    }

    fn tenant(&self, turn: usize) -> Connection {
        self.apis[turn % 3].connect_as("tenant", &[])
    }

    fn send_wide_requests(&self) {
        let many = |prefix: &str, count| {
            (0..count).map(|one| format!("{prefix}{one}")).collect::<Vec<_>>()
        };
        let rule = json!({"apiGroups": many("g", 300), "resources": many("r", 300), "verbs": many("v", 300)});
        let role = json!({"metadata": {"name": "wide"}, "rules": [rule]}).to_string();
        let labels: BTreeMap<_, _> = many("k", 50_000).into_iter().map(|key| (key, "")).collect();
        let wide = json!({"metadata": {"name": "wide", "labels": labels}}).to_string();
        let (roles, object) = (format!("{RBAC}/roles"), format!("{MAPS}/wide"));
        let reviews = "/apis/authentication.k8s.io/v1/selfsubjectreviews";
        for turn in (0..).take_while(|_| self.goes_on()) {
            self.send("wide role", turn, ("POST", &roles, ""), &role);
            self.send("wide review", turn, ("POST", reviews, ""), &wide);
            self.send("wide object", turn, ("POST", MAPS, ""), &wide);
            self.send("YAML", turn, ("GET", &object, "Accept: application/yaml\r\n"), "");
            self.send("wide deletion", turn, ("DELETE", &object, ""), "");
        }
    }

    /// Fills the memory, keeps it full for a while, and deletes all while it lists.
    fn fill_and_delete(&self) {
        let metadata = json!({"generateName": "large-", "labels": {"large": ""}});
        let large = json!({"metadata": metadata, "data": {"a": "x".repeat(500_000)}}).to_string();
        let selected = format!("{MAPS}?labelSelector=large");
        while self.goes_on() {
            let mut refusals = 0;
            for turn in (0..).take_while(|_| self.goes_on()) {
                refusals += usize::from(self.send("fill", turn, ("POST", MAPS, ""), &large) == 500);
                if refusals == 100 {
                    break;
                }
            }
            std::thread::scope(|threads| {
                for turn in 0..3 {
                    let page = format!("{MAPS}?limit=20");
                    threads.spawn(move || self.send("page", turn, ("GET", &page, ""), ""));
                }
                let metadata =
                    "Accept: application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1\r\n";
                self.send("mass deletion", 0, ("DELETE", &selected, metadata), "");
            });
        }
    }

    /// Opens watches that are never read, on one member after the other, and changes their object.
    fn watch_slowly(&self) {
        let (watched, object) = (
            format!("{MAPS}?watch=1&fieldSelector=metadata.name=watched"),
            format!("{MAPS}/watched"),
        );
        for turn in (0..).take_while(|_| self.goes_on()) {
            let open = |_| {
                let mut watch = self.tenant(turn);
                watch.begin("GET", &watched, "", 0).ok().map(|()| watch)
            };
            let _watches: Vec<_> = (0..SLOW_WATCHES).filter_map(open).collect();
            for change in (0..20).take_while(|_| self.goes_on()) {
                let text = (change % 10).to_string().repeat(900_000);
                let body =
                    json!({"metadata": {"name": "watched"}, "data": {"a": text}}).to_string();
                self.send("watched change", turn + 1, ("PUT", &object, ""), &body);
                std::thread::sleep(Duration::from_millis(500));
            }
        }
    }

    /// Renews a Lease every second. Returns the slowest renewal, or the first failure.
    fn renew(&self, mut node: Connection, mut lease: Value) -> Result<Duration, String> {
        let path = format!("{LEASES}/{}", lease["metadata"]["name"].as_str().unwrap());
        let mut slowest = Duration::ZERO;
        for turn in (0..).take_while(|_| self.goes_on()) {
            lease["spec"]["renewTime"] = format!("2030-01-01T00:00:00.{turn:06}Z").into();
            let (begun, response) = (Instant::now(), node.put(&path, &lease));
            slowest = slowest.max(begun.elapsed());
            if response.status != 200 || slowest > RENEWAL_TIMEOUT {
                return Err(format!("{path} after {slowest:?}: {}", response.text()));
            }
            *self.outcomes.lock().unwrap().entry(("renewal", 200)).or_default() += 1;
            lease = response.json();
            std::thread::sleep(Duration::from_secs(1));
        }
        Ok(slowest)
    }
}

fn set_up_tenant(load: &Load) {
    let mut admin = load.apis[0].connect();
    admin.create("/api/v1/namespaces", &json!({"metadata": {"name": "tenant"}}));
    let rule = json!({"apiGroups": ["", "rbac.authorization.k8s.io"], "resources": ["configmaps", "roles"],
        "verbs": ["create", "get", "list", "watch", "update", "delete", "deletecollection"]});
    admin.create(
        &format!("{RBAC}/roles"),
        &json!({"metadata": {"name": "tenant"}, "rules": [rule]}),
    );
    let binding = json!({
        "metadata": {"name": "tenant"}, "roleRef": {"kind": "Role", "name": "tenant"},
        "subjects": [{"kind": "User", "name": "tenant"}],
    });
    admin.create(&format!("{RBAC}/rolebindings"), &binding);
    admin.create(
        MAPS,
        &json!({"metadata": {"name": "watched"}, "data": {"a": "x".repeat(900_000)}}),
    );
    wait_for("the binding applies", || {
        (0..3).all(|turn| load.tenant(turn).get(MAPS).status == 200)
    });
}

fn metric(cluster: &Cluster, member: usize, name: &str) -> f64 {
    let page = http::get(cluster.client(member), "/metrics").body;
    page.lines().find_map(|line| line.strip_prefix(name)?.trim().parse().ok()).unwrap()
}

/// Runs for `MAINSTAY_TEST_TENANT_SECONDS`.
#[test]
fn a_tenant_causes_no_election_crash_or_failed_renewal() {
    let Ok(seconds) = std::env::var("MAINSTAY_TEST_TENANT_SECONDS") else {
        return mainstay_tests::skip(
            "a tenant's long run",
            "MAINSTAY_TEST_TENANT_SECONDS is not set",
        );
    };
    let (_exclusive, directory) = (one_at_a_time(), Directory::new());
    let server = wrapped_server(directory.path(), &format!("ulimit -d {CAP_KIB}"));
    let options = Options { kubernetes: true, ..Options::three(Kind::Mainstay) };
    let mut cluster = Cluster::start_from(options, Some(&server));
    wait_for("all members serve", || (0..3).all(|one| cluster.log(one).contains("Kubernetes:")));
    let apis =
        [0, 1, 2].map(|one| ApiServer::at(cluster.kubernetes(one).unwrap(), cluster.data(one)));
    let load = &Load { apis, is_over: AtomicBool::new(false), outcomes: Mutex::default() };
    set_up_tenant(load);
    let leader = cluster.leader();
    let (term, mut peaks) = (cluster.status(leader).unwrap().raft_term, [0.0_f64; 3]);

    let renewals: Vec<_> = std::thread::scope(|threads| {
        let start_node = |number: usize| {
            let name = format!("node-{number}");
            let mut node =
                load.apis[number % 3].connect_as(&format!("system:node:{name}"), &["system:nodes"]);
            let lease = node.create(
                LEASES,
                &json!({"metadata": {"name": name}, "spec": {"holderIdentity": name}}),
            );
            threads.spawn(move || load.renew(node, lease))
        };
        let _ends_the_threads = End(load);
        let nodes: Vec<_> = (0..3 * NODES_PER_MEMBER).map(start_node).collect();
        for work in [Load::send_wide_requests, Load::fill_and_delete, Load::watch_slowly] {
            threads.spawn(move || work(load));
        }
        let end = Instant::now() + Duration::from_secs(seconds.parse().unwrap());
        while Instant::now() < end && !nodes.iter().any(|node| node.is_finished()) {
            for (member, peak) in peaks.iter_mut().enumerate() {
                assert!(cluster.is_running(member), "member {member} has ended");
                *peak = peak.max(metric(&cluster, member, "mainstay_memory_used_bytes"));
            }
            std::thread::sleep(Duration::from_secs(1));
        }
        drop(End(load));
        nodes.into_iter().map(|node| node.join().unwrap()).collect()
    });

    eprintln!("requests and statuses: {:?}", load.outcomes.lock().unwrap());
    for (member, peak) in peaks.into_iter().enumerate() {
        let stall = metric(&cluster, member, "mainstay_executor_longest_stall_seconds");
        let role = if member == leader { "leader" } else { "follower" };
        eprintln!("{role}: at most {} MiB, longest stall {stall} s", peak as u64 >> 20);
        assert_eq!(cluster.status(member).unwrap().raft_term, term, "there was an election");
    }
    let renewals: Result<Vec<Duration>, String> = renewals.into_iter().collect();
    eprintln!("slowest renewal: {:?}", renewals.unwrap().into_iter().max().unwrap());
}

/// Ends the load when it is dropped, also by a failure.
struct End<'a>(&'a Load);

impl Drop for End<'_> {
    fn drop(&mut self) {
        self.0.is_over.store(true, Ordering::Relaxed);
    }
}
