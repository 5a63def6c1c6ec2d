//! Distant members, and the Kubernetes objects whose writes share quotas, ports and budgets.

use std::sync::Barrier;
use std::time::Duration;

use mainstay_tests::api::{ApiServer, Connection, Response};
use mainstay_tests::cluster::{Cluster, Kind, NetworkKind, Options};
use serde_json::{Value, json};

use crate::support::wait_for;

/// Three members with two executors each. No controller corrects what they write.
pub(crate) fn start(flags: &[&str]) -> (Cluster, [ApiServer; 3]) {
    let common = ["--cores=2", "--election-timeout=3000", "--controllers=-*"];
    let flags = common.iter().chain(flags).map(ToString::to_string).collect();
    let network = NetworkKind::Proxies;
    let three = Options::three(Kind::Mainstay);
    let cluster = Cluster::start(Options { kubernetes: true, network, flags, ..three });
    let apis =
        [0, 1, 2].map(|one| ApiServer::at(cluster.kubernetes(one).unwrap(), cluster.data(one)));
    for api in &apis {
        wait_for("the member is ready", || api.connect().get("/readyz").status == 200);
    }
    (cluster, apis)
}

pub(crate) fn set_round_trip(cluster: &Cluster, round_trip: Duration) {
    for (from, to) in [(0, 1), (0, 2), (1, 2), (1, 0), (2, 0), (2, 1)] {
        cluster.network().delay(from, to, round_trip / 2);
    }
}

/// Starts connected clients at the same moment, spread over the servers.
pub(crate) fn at_once<T: Send>(
    apis: &[ApiServer],
    clients: usize,
    run: impl Fn(&mut Connection, usize) -> T + Sync,
) -> Vec<T> {
    let connect = |api: &ApiServer| {
        let mut client = api.connect().patiently();
        assert_eq!(client.get("/version").status, 200);
        client
    };
    let connections: Vec<_> = apis.iter().cycle().take(clients).map(connect).collect();
    let barrier = &Barrier::new(clients);
    let run = &run;
    std::thread::scope(|threads| {
        let spawn = |(number, mut client)| {
            threads.spawn(move || {
                barrier.wait();
                run(&mut client, number)
            })
        };
        let running: Vec<_> = connections.into_iter().enumerate().map(spawn).collect();
        running.into_iter().map(|one| one.join().unwrap()).collect()
    })
}

pub(crate) fn merge(client: &mut Connection, path: &str, patch: &Value) -> Response {
    client.ask(
        "PATCH",
        path,
        "Content-Type: application/merge-patch+json\r\n",
        Some(patch.to_string()),
    )
}

pub(crate) fn delete(client: &mut Connection, path: &str) -> u16 {
    client.ask("DELETE", path, "", None).status
}

pub(crate) fn pod(name: &str, cpus: usize) -> Value {
    let container =
        json!({"name": "c", "image": "i", "resources": {"requests": {"cpu": cpus.to_string()}}});
    json!({"metadata": {"name": name}, "spec": {"nodeName": "n", "containers": [container]}})
}

pub(crate) fn service(name: &str) -> Value {
    json!({"metadata": {"name": name}, "spec": {"type": "NodePort", "ports": [{"port": 80}]}})
}

/// A namespace with its default service account.
pub(crate) struct Namespace {
    name: String,
    /// The resourceVersion of its creation.
    pub(crate) version: u64,
}

pub(crate) fn version_of(object: &Value) -> u64 {
    object["metadata"]["resourceVersion"].as_str().unwrap().parse().unwrap()
}

impl Namespace {
    pub(crate) fn create(client: &mut Connection) -> Namespace {
        let created =
            client.create("/api/v1/namespaces", &json!({"metadata": {"generateName": "n-"}}));
        let name = created["metadata"]["name"].as_str().unwrap().to_owned();
        let space = Namespace { name, version: version_of(&created) };
        client.create(&space.path("serviceaccounts"), &json!({"metadata": {"name": "default"}}));
        space
    }

    pub(crate) fn path(&self, rest: &str) -> String {
        format!("/api/v1/namespaces/{}/{rest}", self.name)
    }

    pub(crate) fn budgets(&self) -> String {
        format!("/apis/policy/v1/namespaces/{}/poddisruptionbudgets", self.name)
    }

    /// The quota `q`, which also counts Services.
    pub(crate) fn add_quota(&self, client: &mut Connection, cpus: usize) {
        let hard = json!({"cpu": cpus.to_string(), "services": "999"});
        client.create(
            &self.path("resourcequotas"),
            &json!({"metadata": {"name": "q"}, "spec": {"hard": hard}}),
        );
        let status = json!({"status": {"hard": hard, "used": {"cpu": "0", "services": "0"}}});
        assert_eq!(merge(client, &self.path("resourcequotas/q/status"), &status).status, 200);
    }

    /// Ready pods, and the budget `b` that allows some of them to be evicted.
    pub(crate) fn add_budget(&self, client: &mut Connection, pods: usize, allowed: usize) {
        let ready = json!({"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}});
        for n in 0..pods {
            client.create(&self.path("pods"), &pod(&format!("p{n}"), 1));
            assert_eq!(merge(client, &self.path(&format!("pods/p{n}/status")), &ready).status, 200);
        }
        client.create(
            &self.budgets(),
            &json!({"metadata": {"name": "b"}, "spec": {"minAvailable": 1, "selector": {}}}),
        );
        let status = json!({"status": {"observedGeneration": 1, "disruptionsAllowed": allowed}});
        assert_eq!(merge(client, &format!("{}/b/status", self.budgets()), &status).status, 200);
    }

    pub(crate) fn evict(&self, client: &mut Connection, n: usize) -> u16 {
        let eviction = json!({"metadata": {"name": format!("p{n}")}});
        client.post(&self.path(&format!("pods/p{n}/eviction")), &eviction).status
    }
}
