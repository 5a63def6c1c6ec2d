//! A planned change of leader fails no request, and applies none twice.

use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use futures_util::future::{Either, join_all, select};
use mainstay_proto::cluster::MemberRemoveRequest;
use mainstay_proto::maintenance::MoveLeaderRequest;
use mainstay_tests::cluster::scenario::one_at_a_time;
use mainstay_tests::cluster::{Cluster, Kind, NetworkKind, Options};
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::users::{Anything, call, read, write};

use crate::support::{TIMEOUT, get, id, wait_for, wait_for_voters};
use crate::workload::set_round_trip;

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
    let (is_done, end) = (AtomicBool::new(false), Instant::now() + TIMEOUT);
    let run = async |(number, address): (usize, &String)| {
        let (client, key) = (Client::connect(address).await.requiring_leader(), number.to_string());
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

#[test]
fn moves_of_the_leader_fail_no_request() {
    let _exclusive = one_at_a_time();
    under_load(&mut start(), &[0, 1, 2], |cluster| {
        for _ in 0..20 {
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
    });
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
        let (moving, writing) = (pin!(moving), pin!(writing));
        let Either::Right(((), moving)) = select(moving, writing).await else {
            panic!("the writes have waited")
        };
        assert!(moving.await.unwrap_err().message.contains("leader transfer took too long"));
    });
}
