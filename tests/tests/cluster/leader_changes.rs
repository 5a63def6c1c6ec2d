//! A planned change of leader fails no request, and applies none twice.

use std::pin::pin;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant, UNIX_EPOCH};

use futures_util::future::{Either, join_all, select};
use mainstay_proto::cluster::MemberRemoveRequest;
use mainstay_proto::maintenance::MoveLeaderRequest;
use mainstay_tests::cluster::scenario::one_at_a_time;
use mainstay_tests::cluster::{Cluster, Kind, NetworkKind, Options};
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::process::{Directory, mainstay_bench};
use mainstay_tests::users::{Anything, call, read, write};
use serde_json::Value;

use crate::support::{TIMEOUT, get, id, wait_for, wait_for_voters};
use crate::workload::{self, set_round_trip};

fn start() -> Cluster {
    let flags = ["--cores=2", "--election-timeout=3000"].map(str::to_owned).into();
    let cluster = Cluster::start(Options {
        network: NetworkKind::Proxies,
        flags,
        ..Options::three(Kind::Mainstay)
    });
    wait_for_voters(&cluster, 0..3, 3);
    set_round_trip(&cluster, Duration::from_millis(10));
    cluster
}

/// Runs `change` while four clients at each of `members` write and read keys of their own.
fn under_load(cluster: &mut Cluster, members: &[usize], change: impl FnOnce(&mut Cluster)) {
    let addresses =
        Vec::from_iter(members.repeat(4).into_iter().map(|one| cluster.client(one).to_owned()));
    // The clients also end if `change` fails.
    let is_done = AtomicBool::new(false);
    let end = Instant::now() + TIMEOUT;
    let run = async |(number, address): (usize, &String)| {
        let client = Client::connect(address).await.requiring_leader();
        let key = number.to_string();
        for version in
            (1..).take_while(|_| !is_done.load(Ordering::Relaxed) && Instant::now() < end)
        {
            write(&client, &key).await.unwrap();
            assert_eq!(read(&client, &key, "").await.unwrap().kvs[0].version, version);
        }
    };
    std::thread::scope(|threads| {
        threads.spawn(|| block_on(join_all(addresses.iter().enumerate().map(run))));
        wait_for("the clients write", || get(&addresses[0], "3").is_some());
        change(cluster);
        is_done.store(true, Ordering::Relaxed);
    });
}

fn request(cluster: &Cluster, member: usize, method: &str, request: impl prost::Message) {
    let _: Anything = block_on(async {
        call(&Client::connect(cluster.client(member)).await, method, request).await
    })
    .unwrap();
}

fn number(cluster: &Cluster, member: usize) -> u64 {
    u64::from_str_radix(&id(cluster, member), 16).unwrap()
}

fn move_leader(cluster: &Cluster) {
    let leader = cluster.leader();
    let target_id = number(cluster, (leader + 1) % 3);
    request(
        cluster,
        leader,
        "etcdserverpb.Maintenance/MoveLeader",
        MoveLeaderRequest { target_id },
    );
    get(cluster.client(leader), "0");
}

#[test]
fn moves_of_the_leader_fail_no_request() {
    let _exclusive = one_at_a_time();
    under_load(&mut start(), &[0, 1, 2], |cluster| {
        for _ in 0..20 {
            move_leader(cluster);
        }
    });
}

#[test]
fn a_hundred_nodes_lose_no_request_and_no_event_in_fifty_moves() {
    let _exclusive = one_at_a_time();
    let (cluster, apis) = workload::start(&[]);
    let directory = Directory::new();
    let report = directory.path().join("report.json");
    let server_errors = || {
        let metrics = apis[0].connect().get("/metrics").text();
        let requests = metrics.lines().filter(|line| line.starts_with("apiserver_request_total"));
        let errors = requests.filter(|line| line.contains(r#"code="5"#) && !line.ends_with(" 0"));
        Vec::from_iter(errors.map(str::to_owned))
    };
    // A member fails its readiness probe with 500 until it has started.
    let of_startup = server_errors();
    let mut nodes = Command::new(mainstay_bench());
    nodes
        .args(["cluster", "--nodes=100", "--pod-size=10", "--duration=40s", "--pod-churn=20"])
        .args(["--request-slo=20s", "--watch-slo=20s", "--json"])
        .arg(&report)
        .env("KUBECONFIG", cluster.data(0).join("admin.kubeconfig"));
    let mut moves = Vec::new();
    let output = std::thread::scope(|threads| {
        let nodes = threads.spawn(|| nodes.output().unwrap());
        while !nodes.is_finished() {
            move_leader(&cluster);
            moves.push(UNIX_EPOCH.elapsed().unwrap().as_secs_f64());
            // Each leader serves some requests.
            std::thread::sleep(Duration::from_millis(100));
        }
        nodes.join().unwrap()
    });
    eprintln!("{}", String::from_utf8_lossy(&[output.stderr, output.stdout].concat()));
    assert!(output.status.success());

    let report: Value = serde_json::from_slice(&std::fs::read(report).unwrap()).unwrap();
    let run = &report["servers"][0]["measurements"][0];
    let began = run["began_unix_seconds"].as_f64().unwrap();
    moves.retain(|at| (began..began + run["window_seconds"].as_f64().unwrap()).contains(at));
    eprintln!("{} moves in the window, {}", moves.len(), run["counts"]);
    assert!(moves.len() >= 50);
    for row in run["rows"].as_array().unwrap() {
        assert_eq!(row["failed"], 0, "{}: {}", row["name"], row["errors"]);
    }
    for count in ["events_lost", "events_out_of_order", "watch_errors", "watches_down"] {
        assert_eq!(run["counts"][count], 0, "{count}");
    }
    // The benchmark repeats a request that fails with `Retry-After`.
    assert_eq!(server_errors(), of_startup);
}

#[test]
fn a_leader_that_stops_fails_no_request_at_the_others() {
    let _exclusive = one_at_a_time();
    let mut cluster = start();
    let (leader, followers) = cluster.roles();
    cluster.network().delay(leader, followers[1], Duration::from_millis(300));
    cluster.network().delay(followers[1], leader, Duration::from_millis(300));
    under_load(&mut cluster, &followers, |cluster| cluster.stop(leader));
}

#[test]
fn a_leader_that_is_removed_fails_no_request_at_the_others() {
    let _exclusive = one_at_a_time();
    let mut cluster = start();
    let (leader, followers) = cluster.roles();
    under_load(&mut cluster, &followers, |cluster| {
        let id = number(cluster, leader);
        request(
            cluster,
            followers[0],
            "etcdserverpb.Cluster/MemberRemove",
            MemberRemoveRequest { id },
        );
        cluster.wait_exit(leader);
    });
}

#[test]
fn a_move_to_an_absent_member_pauses_no_write() {
    let _exclusive = one_at_a_time();
    let mut cluster = start();
    let (leader, followers) = cluster.roles();
    let target_id = number(&cluster, followers[0]);
    cluster.kill(followers[0]);
    block_on(async {
        let client = Client::connect(cluster.client(leader)).await;
        write(&client, "key").await.unwrap();
        let moving = call::<_, Anything>(
            &client,
            "etcdserverpb.Maintenance/MoveLeader",
            MoveLeaderRequest { target_id },
        );
        let writing = async {
            for _ in 0..3 {
                write(&client, "key").await.unwrap();
            }
        };
        let moving = pin!(moving);
        let writing = pin!(writing);
        let Either::Right(((), moving)) = select(moving, writing).await else {
            panic!("the writes have waited")
        };
        assert!(moving.await.unwrap_err().message.contains("leader transfer took too long"));
    });
}
