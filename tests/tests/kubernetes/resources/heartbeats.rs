//! The heartbeat fast path behaves like the general update path: only one of two concurrent writers
//! wins, and a revoked permission applies to open connections.

use std::time::Duration;

use mainstay_tests::api::{ApiServer, Connection};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use crate::support::Server;

const LEASES: &str = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
const LEASE: &str = "/apis/coordination.k8s.io/v1/namespaces/default/leases/l";

fn renewed(lease: &Value, micros: usize) -> Value {
    let mut lease = lease.clone();
    lease["spec"]["renewTime"] = format!("2026-01-01T00:00:00.{micros:06}Z").into();
    lease
}

fn create(connection: &mut Connection) -> Value {
    connection.create(LEASES, &renewed(&json!({"metadata": {"name": "l"}}), 0))
}

#[test]
fn one_of_concurrent_heartbeats_wins() {
    let processors = std::thread::available_parallelism().unwrap().get();
    for cores in 1..=processors.min(2) {
        let directory = Directory::new();
        let cores = format!("--cores={cores}");
        let server = Mainstay::serve(directory.path(), &["--bind-address=127.0.0.1", &cores]);
        let api = ApiServer::of(&server, directory.path());
        let mut connections = [(); 4].map(|()| api.connect());
        let mut lease = create(&mut connections[0]);
        for round in 1..50 {
            let mut responses: Vec<_> = std::thread::scope(|scope| {
                let racing = connections.iter_mut().enumerate().map(|(number, connection)| {
                    let sent = renewed(&lease, 10 * round + number);
                    scope.spawn(move || (connection.put(LEASE, &sent), sent))
                });
                racing.collect::<Vec<_>>().into_iter().map(|one| one.join().unwrap()).collect()
            });
            responses.sort_by_key(|(response, _)| response.status);
            // The general path's response to a stale update.
            let late = connections[0].put(LEASE, &renewed(&lease, 999));
            for (lost, _) in &responses[1..] {
                assert_eq!((lost.status, lost.json()), (409, late.json()));
            }
            lease = connections[0].get(LEASE).json();
            let (won, sent) = &responses[0];
            assert_eq!((&won.json(), &sent["spec"]), (&lease, &lease["spec"]));
        }
        let metrics = connections[0].get("/metrics").text();
        let count = metrics
            .lines()
            .find_map(|line| line.strip_prefix("mainstay_heartbeats_recognized_total "));
        // With two cores the winners may alternate, and a core recognizes only its own writes.
        assert!(count.expect("they are counted") != "0" || cores != "--cores=1");
    }
}

#[test]
fn revoked_permission_applies_to_open_connections() {
    const BINDINGS: &str = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings";
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &["--bind-address=127.0.0.1"]);
    let api = ApiServer::of(&server, directory.path());
    let mut admin = api.connect();
    let mut holder = api.connect_as("holder", &[]);
    let mut lease = create(&mut admin);
    let mut micros = 0..;
    let mut renew_until = |status: u16| {
        wait_for(&format!("a renewal gets {status}"), || {
            let response = holder.put(LEASE, &renewed(&lease, micros.next().unwrap()));
            if response.status == 200 {
                lease = response.json();
            }
            (response.status == status).then_some(()).ok_or_else(|| response.text())
        });
    };
    let binding = json!({"metadata": {"name": "b"}, "subjects": [{"kind": "User", "name": "holder"}],
        "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"}});
    admin.create(BINDINGS, &binding);
    (0..5).for_each(|_| renew_until(200));
    assert_eq!(admin.ask("DELETE", &format!("{BINDINGS}/b"), "", None).status, 200);
    renew_until(403);
}

/// A PUT may create a Lease, so kube-apiserver reports the UID of a deleted one as a conflict.
#[test]
fn heartbeat_racing_a_deletion_gets_a_conflict_and_creates_nothing() {
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &["--bind-address=127.0.0.1"]);
    let api = ApiServer::of(&server, directory.path());
    let mut node = api.connect();
    let mut admin = api.connect();
    for round in 0..100 {
        let first = create(&mut node);
        let lease =
            (1..4).fold(first, |lease, beat| node.put(LEASE, &renewed(&lease, beat)).json());
        let response = std::thread::scope(|scope| {
            scope.spawn(|| assert_eq!(admin.ask("DELETE", LEASE, "", None).status, 200));
            // Some heartbeats arrive while the deletion is being written to disk.
            std::thread::sleep(Duration::from_micros(10 * round));
            node.put(LEASE, &renewed(&lease, 4))
        });
        assert!(matches!(response.status, 200 | 409), "{}", response.text());
        assert_eq!(admin.get(LEASE).status, 404);
    }
}

#[test]
fn heartbeats_hold_no_seat_while_they_wait_for_their_commit() {
    let one_seat =
        ["--cores=1", "--enable-priority-and-fairness=false", "--max-mutating-requests-inflight=1"];
    let server = Server::start(&one_seat);
    let mut admin = server.api.connect();
    let binding = json!({"metadata": {"name": "b"}, "subjects": [{"kind": "User", "name": "holder"}],
        "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"}});
    admin.create("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", &binding);
    let mut holder = server.api.connect_as("holder", &[]);
    wait_for("the binding applies", || holder.get(LEASES).status == 200);
    let mut nodes = [0, 1, 2, 3, 4, 5, 6, 7].map(|number| {
        let first = holder
            .create(LEASES, &renewed(&json!({"metadata": {"name": format!("l{number}")}}), 0));
        let path = format!("{LEASES}/l{number}");
        let lease =
            (1..4).fold(first, |lease, beat| holder.put(&path, &renewed(&lease, beat)).json());
        (server.api.connect(), path, lease)
    });
    for beat in 4..24 {
        for (connection, path, lease) in &mut nodes {
            // In one write, because a request that waits for its body holds its seat.
            let body = renewed(lease, beat).to_string();
            let headers = "Host: x\r\nImpersonate-User: holder\r\nContent-Type: application/json";
            let length = body.len();
            let request = format!(
                "PUT {path} HTTP/1.1\r\n{headers}\r\nContent-Length: {length}\r\n\r\n{body}"
            );
            connection.send(request).unwrap();
        }
        for (connection, _, lease) in &mut nodes {
            let response = connection.answer().unwrap();
            assert_eq!(response.status, 200, "{}", response.text());
            *lease = response.json();
        }
    }
}
