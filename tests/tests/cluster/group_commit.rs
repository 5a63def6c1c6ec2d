//! How writes are grouped into entries and flushes. A follower makes everything that waits durable
//! with one flush, as its device counts them.

use std::time::Duration;

use mainstay_proto::kv::{PutRequest, PutResponse};
use mainstay_tests::cluster::scenario::{announce, one_at_a_time};
use mainstay_tests::cluster::{Cluster, FaultyDisk, Kind, NetworkKind, Options};
use mainstay_tests::grpc::{Client, block_on};

use crate::support::{put, try_put, wait_for};

/// The member on the counted disk.
const FOLLOWER: usize = 2;

const WRITES: u64 = 4000;

/// Starts a cluster and returns it with its leader, which is not [`FOLLOWER`].
fn start(disk: &FaultyDisk) -> (Cluster, usize) {
    let data_of = Some((FOLLOWER, disk.path().join("data")));
    let mut cluster = Cluster::start(Options { data_of, ..Options::three(Kind::Mainstay) });
    wait_for("the follower has format 5", || {
        let format = std::fs::read_to_string(cluster.data(FOLLOWER).join("FORMAT")).unwrap();
        format.starts_with("mainstay-format 5")
    });
    if cluster.leader() == FOLLOWER {
        cluster.stop(FOLLOWER);
        cluster.leader();
        cluster.start_member(FOLLOWER);
        cluster.wait_healthy();
    }
    let leader = cluster.leader_other_than(Some(FOLLOWER));
    (cluster, leader)
}

/// Makes each write an entry of its own, and returns the last revision.
fn write_one_by_one(address: &str) -> i64 {
    block_on(async {
        let client = Client::connect(address).await;
        for number in 0..WRITES {
            let request =
                PutRequest { key: format!("key{number}").into(), ..PutRequest::default() };
            // An election on a busy machine may cost a few.
            let _: Result<PutResponse, _> = client.unary("/etcdserverpb.KV/Put", &request).await;
        }
    });
    put(address, "last", "")
}

#[test]
fn follower_catches_up_with_few_flushes() {
    const WHAT: &str = "the flushes of a catch-up";
    let _exclusive = one_at_a_time();
    let disk = match FaultyDisk::new() {
        Ok(disk) => disk,
        Err(reason) => return mainstay_tests::skip(WHAT, reason),
    };
    let (mut cluster, leader) = start(&disk);
    cluster.pause(FOLLOWER);
    assert!(write_one_by_one(cluster.client(leader)) > WRITES as i64 / 2);
    let before = disk.flushes();
    cluster.resume(FOLLOWER);
    // From here on a commit needs the follower's disk.
    cluster.kill(1 - leader);
    put(cluster.client(leader), "after", "");
    let flushes = disk.flushes() - before;
    announce(&format!("{WHAT}: {flushes} for {WRITES} writes"));
    // A slow machine adds periodic writes, and the file system's journal those of new segments.
    assert!(flushes < WRITES / 64, "{flushes} flushes");
}

#[test]
fn slow_follower_builds_no_backlog() {
    let _exclusive = one_at_a_time();
    let disk = match FaultyDisk::new() {
        Ok(disk) => disk,
        Err(reason) => return mainstay_tests::skip("a follower with a slow disk", reason),
    };
    let (mut cluster, leader) = start(&disk);
    disk.set_flush_time(Duration::from_millis(20));
    write_one_by_one(cluster.client(leader));
    cluster.kill(1 - leader);
    let before = disk.flushes();
    put(cluster.client(leader), "after", "");
    let flushes = disk.flushes() - before;
    announce(&format!("a write waits for {flushes} flushes of a slow follower"));
    assert!(flushes < 50, "a write waits for {flushes} flushes");
}

/// Writes that arrive during one round trip become entries without waiting for a commit.
#[test]
fn distant_members_have_many_entries_in_flight() {
    const BURST: u64 = 12;
    let _exclusive = one_at_a_time();
    let cluster =
        Cluster::start(Options { network: NetworkKind::Proxies, ..Options::three(Kind::Mainstay) });
    let delay = |ms: u64| {
        for (from, to) in [(0, 1), (0, 2), (1, 2), (1, 0), (2, 0), (2, 1)] {
            cluster.network().delay(from, to, Duration::from_millis(ms));
        }
    };
    // A busy machine may merge the writes of a burst, or elect a leader that has timed no commit.
    wait_for("a burst has an entry for most of its writes", || {
        delay(5);
        let leader = cluster.leader();
        let address = cluster.client(leader);
        (0..70).for_each(|_| drop(try_put(address, "timed", "")));
        delay(100);
        let index = || cluster.status(leader).map(|status| status.raft_index);
        let before = index();
        std::thread::scope(|threads| {
            for number in 0..BURST {
                threads.spawn(move || drop(try_put(address, &format!("key{number}"), "")));
                std::thread::sleep(Duration::from_millis(10));
            }
        });
        before.zip(index()).is_some_and(|(before, after)| after >= before + BURST * 3 / 4)
    });
}
