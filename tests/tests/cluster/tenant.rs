//! One tenant does its worst to three members of 512 MiB each, while nodes renew their Leases.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use mainstay_tests::api::{ApiServer, Connection, Response};
use mainstay_tests::cluster::scenario::one_at_a_time;
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::http;
use mainstay_tests::process::Directory;
use mainstay_tests::process::wrapped_server;
use serde_json::{Value, json};

use crate::support::wait_for;

const CAP_KIB: usize = 512 << 10;
const NODES_PER_MEMBER: usize = 10;
const SLOW_WATCHES: usize = 250;

/// A kubelet gives up on a renewal after this long.
const RENEWAL_TIMEOUT: Duration = Duration::from_secs(10);

const LEASES: &str = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
const MAPS: &str = "/api/v1/namespaces/tenant/configmaps";
const RBAC: &str = "/apis/rbac.authorization.k8s.io/v1/namespaces/tenant";

const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const CLUSTER_RBAC: &str = "/apis/rbac.authorization.k8s.io/v1";
const POLICIES: &str = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies";

/// What a run must have seen, or the tenant did not do its worst.
const EXPECTED: [(&str, u16); 15] = [
    ("wide role", 403),
    ("wide review", 201),
    ("wide object", 201),
    ("wide errors", 422),
    ("too wide", 413),
    ("YAML", 200),
    ("fill", 201),
    ("fill", 500),
    ("next page", 200),
    ("mass deletion", 200),
    ("watched change", 200),
    ("aggregated role", 201),
    ("policy", 201),
    ("custom object", 201),
    ("count", 200),
];

/// How long a run may go on past its time for that, on a slow machine.
const OVERTIME: Duration = Duration::from_secs(600);

/// What the threads share.
struct Load {
    apis: [ApiServer; 3],
    etcd: [String; 3],
    is_over: AtomicBool,
    /// How often each kind of request had each status. 0 stands for a closed connection.
    outcomes: Mutex<BTreeMap<(&'static str, u16), usize>>,
}

impl Load {
    fn goes_on(&self) -> bool {
        !self.is_over.load(Ordering::Relaxed)
    }

    fn count(&self, what: &'static str, status: u16) {
        *self.outcomes.lock().unwrap().entry((what, status)).or_default() += 1;
    }

    fn missing(&self) -> Vec<(&str, u16)> {
        let outcomes = self.outcomes.lock().unwrap();
        EXPECTED.into_iter().filter(|one| !outcomes.contains_key(one)).collect()
    }

    /// One request of the tenant, on a new connection to one of the members.
    fn send(
        &self,
        what: &'static str,
        turn: usize,
        request: (&str, &str, &str),
        body: &str,
    ) -> Option<Response> {
        let (method, path, lines) = request;
        let mut connection = self.tenant(turn);
        let sent =
            connection.begin(method, path, lines, body.len()).and_then(|()| connection.send(body));
        let response = sent.and_then(|()| connection.answer()).ok();
        let status = response.as_ref().map_or(0, |response| response.status);
        self.count(what, status);
        if !(200..300).contains(&status) {
            std::thread::sleep(Duration::from_millis(50));
        }
        response
    }

    fn tenant(&self, turn: usize) -> Connection {
        self.apis[turn % 3].connect_as("tenant", &[]).patiently()
    }

    fn send_wide_requests(&self) {
        let many = |prefix: &str, count| {
            (0..count).map(|one| format!("{prefix}{one}")).collect::<Vec<_>>()
        };
        let rule = json!({"apiGroups": many("g", 300), "resources": many("r", 300), "verbs": many("v", 300)});
        let role = json!({"metadata": {"name": "wide"}, "rules": [rule]}).to_string();
        let labels: BTreeMap<_, _> = many("k", 50_000).into_iter().map(|key| (key, "")).collect();
        let wide = json!({"metadata": {"name": "wide", "labels": labels}}).to_string();
        // The second needs more memory than one request may have.
        let [invalid, too_wide] = [20_000, 400_000].map(|count| {
            let owners = vec![json!({}); count];
            json!({"metadata": {"name": "invalid", "ownerReferences": owners}}).to_string()
        });
        let roles = format!("{RBAC}/roles");
        let object = format!("{MAPS}/wide");
        let reviews = "/apis/authentication.k8s.io/v1/selfsubjectreviews";
        for turn in (0..).take_while(|_| self.goes_on()) {
            self.send("wide role", turn, ("POST", &roles, ""), &role);
            self.send("wide review", turn, ("POST", reviews, ""), &wide);
            self.send("wide object", turn, ("POST", MAPS, ""), &wide);
            self.send("wide errors", turn, ("POST", MAPS, ""), &invalid);
            self.send("too wide", turn, ("POST", MAPS, ""), &too_wide);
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
                let response = self.send("fill", turn, ("POST", MAPS, ""), &large);
                refusals +=
                    usize::from(response.is_some_and(|one| one.text().contains("space exceeded")));
                if refusals == 100 {
                    break;
                }
            }
            std::thread::scope(|threads| {
                for turn in 0..3 {
                    threads.spawn(move || self.list_in_pages(turn));
                }
                let metadata =
                    "Accept: application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1\r\n";
                self.send("mass deletion", 0, ("DELETE", &selected, metadata), "");
            });
        }
    }

    fn list_in_pages(&self, turn: usize) {
        let mut token = String::new();
        while self.goes_on() {
            let what = if token.is_empty() { "first page" } else { "next page" };
            let path = format!("{MAPS}?limit=10&continue={token}");
            let Some(page) = self.send(what, turn, ("GET", &path, ""), "") else { return };
            let text = page.text();
            let Some((_, rest)) = text.split_once("\"continue\":\"") else { return };
            token = rest.split('"').next().unwrap().to_owned();
        }
    }

    /// Adds and removes what an operator's installation brings, and counts all keys many times over.
    fn change_configuration(&self) {
        const THINGS: &str = "/apis/example.com/v1/namespaces/tenant/things";
        let schema = json!({"openAPIV3Schema": {"type": "object"}});
        let version = json!({"name": "v1", "served": true, "storage": true, "schema": schema});
        let names = json!({"plural": "things", "kind": "Thing"});
        let spec = json!({"group": "example.com", "scope": "Namespaced", "names": names, "versions": [version]});
        let definition = json!({"metadata": {"name": "things.example.com"}, "spec": spec});
        let thing = json!({"apiVersion": "example.com/v1", "kind": "Thing", "metadata": {"generateName": "a"}});
        let labels = json!({"tenant": "", "rbac.authorization.k8s.io/aggregate-to-view": "true"});
        let metadata = json!({"generateName": "a", "labels": labels});
        let rule = json!({"apiGroups": ["example.com"], "resources": ["things"], "verbs": ["get"]});
        let role = json!({"metadata": metadata, "rules": [rule]});
        let rule = json!({"operations": ["CREATE"], "apiGroups": ["example.com"], "apiVersions": ["v1"], "resources": ["things"]});
        let spec = json!({"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "true"}]});
        let policy = json!({"metadata": metadata, "spec": spec});
        let range =
            json!({"request_range": {"key": "AA==", "range_end": "AA==", "count_only": true}});
        let count = json!({"success": vec![range; 128]}).to_string();
        let roles = format!("{CLUSTER_RBAC}/clusterroles");
        for turn in (0..).take_while(|_| self.goes_on()) {
            self.send("definition", turn, ("POST", DEFINITIONS, ""), &definition.to_string());
            for turn in (0..30).take_while(|_| self.goes_on()) {
                self.send("aggregated role", turn, ("POST", &roles, ""), &role.to_string());
                self.send("policy", turn, ("POST", POLICIES, ""), &policy.to_string());
                self.send("custom object", turn, ("POST", THINGS, ""), &thing.to_string());
                std::thread::sleep(Duration::from_millis(100));
            }
            self.count("count", http::post(&self.etcd[turn % 3], "/v3/kv/txn", &count).status);
            let all = |collection| format!("{collection}?labelSelector=tenant");
            for path in [all(&*roles), all(POLICIES), format!("{DEFINITIONS}/things.example.com")] {
                self.send("removal", turn, ("DELETE", &path, ""), "");
            }
        }
    }

    /// Opens watches that are never read, on one member after the other, and changes their object.
    fn watch_slowly(&self) {
        let watched = format!("{MAPS}?watch=1&fieldSelector=metadata.name=watched");
        let object = format!("{MAPS}/watched");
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
            let begun = Instant::now();
            let response = node.put(&path, &lease);
            slowest = slowest.max(begun.elapsed());
            if response.status != 200 || slowest > RENEWAL_TIMEOUT {
                return Err(format!("{path} after {slowest:?}: {}", response.text()));
            }
            self.count("renewal", 200);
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
    let mut binding = json!({
        "metadata": {"name": "tenant"}, "roleRef": {"kind": "Role", "name": "tenant"},
        "subjects": [{"kind": "User", "name": "tenant"}],
    });
    admin.create(&format!("{RBAC}/rolebindings"), &binding);
    let resources =
        ["customresourcedefinitions", "clusterroles", "validatingadmissionpolicies", "things"];
    let rule = json!({"apiGroups": ["*"], "resources": resources, "verbs": ["create", "get", "delete", "deletecollection"]});
    admin.create(
        &format!("{CLUSTER_RBAC}/clusterroles"),
        &json!({"metadata": {"name": "tenant"}, "rules": [rule]}),
    );
    binding["roleRef"]["kind"] = "ClusterRole".into();
    admin.create(&format!("{CLUSTER_RBAC}/clusterrolebindings"), &binding);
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

/// Runs for `MAINSTAY_TEST_TENANT_SECONDS`, and until the tenant has done everything.
#[test]
fn a_tenant_causes_no_election_crash_or_failed_renewal() {
    let Ok(seconds) = std::env::var("MAINSTAY_TEST_TENANT_SECONDS") else {
        return mainstay_tests::skip("a tenant's load", "MAINSTAY_TEST_TENANT_SECONDS is not set");
    };
    let _exclusive = one_at_a_time();
    let directory = Directory::new();
    let cap = std::env::var("MAINSTAY_TEST_TENANT_CAP").unwrap_or(format!("ulimit -d {CAP_KIB}"));
    let server = wrapped_server(directory.path(), &cap);
    let options = Options { kubernetes: true, ..Options::three(Kind::Mainstay) };
    let mut cluster = Cluster::start_from(options, Some(&server));
    wait_for("all members serve", || (0..3).all(|one| cluster.log(one).contains("Kubernetes:")));
    let apis =
        [0, 1, 2].map(|one| ApiServer::at(cluster.kubernetes(one).unwrap(), cluster.data(one)));
    let etcd = [0, 1, 2].map(|one| cluster.client(one).to_owned());
    let load = &Load { apis, etcd, is_over: AtomicBool::new(false), outcomes: Mutex::default() };
    set_up_tenant(load);
    let leader = cluster.leader();
    let term = cluster.status(leader).unwrap().raft_term;
    let mut peaks = [0.0_f64; 3];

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
        for work in [
            Load::send_wide_requests,
            Load::fill_and_delete,
            Load::watch_slowly,
            Load::change_configuration,
        ] {
            threads.spawn(move || work(load));
        }
        let end = Instant::now() + Duration::from_secs(seconds.parse().unwrap());
        let end = || if load.missing().is_empty() { end } else { end + OVERTIME };
        while Instant::now() < end() && !nodes.iter().any(|node| node.is_finished()) {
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
    assert_eq!(load.missing(), [], "these requests never had this status");
}

/// Ends the load when it is dropped, also by a failure.
struct End<'a>(&'a Load);

impl Drop for End<'_> {
    fn drop(&mut self) {
        self.0.is_over.store(true, Ordering::Relaxed);
    }
}
