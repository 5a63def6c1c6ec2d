//! The heartbeat fast path behaves like the general update path: only one of two concurrent writers
//! wins, and a revoked permission applies to open connections.

use std::time::{Duration, Instant};

use mainstay_tests::api::{Connection, Door};
use mainstay_tests::process::{Directory, Mainstay};
use serde_json::{Value, json};

const LEASES: &str = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
const LEASE: &str = "/apis/coordination.k8s.io/v1/namespaces/default/leases/l";
const PATIENCE: Duration = Duration::from_secs(30);

fn renewed(lease: &Value, micros: usize) -> Value {
    let mut lease = lease.clone();
    lease["spec"]["renewTime"] = format!("2026-01-01T00:00:00.{micros:06}Z").into();
    lease
}

fn create(connection: &mut Connection) -> Value {
    connection.create(LEASES, &renewed(&json!({"metadata": {"name": "l"}}), 0))
}

#[test]
fn of_heartbeats_for_one_version_one_is_stored() {
    let processors = std::thread::available_parallelism().unwrap().get();
    for cores in 1..=processors.min(2) {
        let (directory, cores) = (Directory::new(), format!("--cores={cores}"));
        let server = Mainstay::serve(directory.path(), &["--bind-address=127.0.0.1", &cores]);
        let door = Door::of(&server, directory.path());
        let mut connections = [(); 4].map(|()| door.connect());
        let mut lease = create(&mut connections[0]);
        for round in 1..50 {
            let mut answers: Vec<_> = std::thread::scope(|scope| {
                let racing = connections.iter_mut().enumerate().map(|(number, connection)| {
                    let sent = renewed(&lease, 10 * round + number);
                    scope.spawn(move || (connection.put(LEASE, &sent), sent))
                });
                racing.collect::<Vec<_>>().into_iter().map(|one| one.join().unwrap()).collect()
            });
            answers.sort_by_key(|(answer, _)| answer.status);
            // The general path's response to a stale update.
            let late = connections[0].put(LEASE, &renewed(&lease, 999));
            for (lost, _) in &answers[1..] {
                assert_eq!((lost.status, lost.json()), (409, late.json()));
            }
            lease = connections[0].get(LEASE).json();
            let (won, sent) = &answers[0];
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
fn a_right_that_is_taken_away_is_gone_from_open_connections() {
    const BINDINGS: &str = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings";
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &["--bind-address=127.0.0.1"]);
    let door = Door::of(&server, directory.path());
    let (mut admin, mut holder) = (door.connect(), door.connect_as("holder", &[]));
    let (mut lease, mut micros) = (create(&mut admin), 0..);
    let mut renew_until = |status: u16| {
        let deadline = Instant::now() + PATIENCE;
        loop {
            let answer = holder.put(LEASE, &renewed(&lease, micros.next().unwrap()));
            if answer.status == 200 {
                lease = answer.json();
            }
            if answer.status == status {
                return;
            }
            assert!(Instant::now() < deadline, "not {status}: {}", answer.text());
        }
    };
    let binding = json!({"metadata": {"name": "b"}, "subjects": [{"kind": "User", "name": "holder"}],
        "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"}});
    admin.create(BINDINGS, &binding);
    (0..5).for_each(|_| renew_until(200));
    assert_eq!(admin.ask("DELETE", &format!("{BINDINGS}/b"), "", None).status, 200);
    renew_until(403);
}

#[test]
fn a_heartbeat_behind_a_deletion_is_told_that_there_is_no_lease() {
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &["--bind-address=127.0.0.1"]);
    let door = Door::of(&server, directory.path());
    let (mut node, mut admin) = (door.connect(), door.connect());
    for round in 0..100 {
        let first = create(&mut node);
        let lease =
            (1..4).fold(first, |lease, beat| node.put(LEASE, &renewed(&lease, beat)).json());
        let answer = std::thread::scope(|scope| {
            scope.spawn(|| assert_eq!(admin.ask("DELETE", LEASE, "", None).status, 200));
            // Some heartbeats arrive while the deletion is being written to disk.
            std::thread::sleep(Duration::from_micros(10 * round));
            node.put(LEASE, &renewed(&lease, 4))
        });
        assert!(matches!(answer.status, 200 | 404), "{}", answer.text());
    }
}
