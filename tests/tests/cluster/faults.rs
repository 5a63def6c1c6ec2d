//! Three real members whose processes, links and disks fail while clients write, read and watch.
//! Every history is checked (see tests/src/history/check.rs) and every seed is printed.
//! `MAINSTAY_TEST_CLUSTER=etcd` runs the same tests against etcd, to confirm that they demand no
//! more than etcd provides.

use std::time::{Duration, Instant};

use mainstay_proto::kv::{RangeRequest, RangeResponse};
use mainstay_tests::cluster::scenario::{
    announce, is_long, judge, one_at_a_time, options, random_faults,
};
use mainstay_tests::cluster::{Cluster, NetworkKind, SmallDisk};
use mainstay_tests::grpc::{Client, Failure};
use mainstay_tests::history::{Load, Run};

/// The number of client responses to wait for before and after each fault.
const RESPONSES: u64 = 100;

/// Two rounds in long test runs, otherwise one.
fn rounds(what: &str) -> usize {
    if is_long(what) { 2 } else { 1 }
}

#[test]
fn members_are_killed() {
    let _exclusive = one_at_a_time();
    let Some(options) = options("kills", NetworkKind::Direct) else { return };
    let mut cluster = Cluster::start(options);
    let run = Run::start(&cluster, &Load::usual());
    run.wait_for_responses(RESPONSES);
    for _ in 0..rounds("a second round of kills") {
        let (leader, followers) = cluster.roles();
        for member in [leader, followers[0]] {
            cluster.kill(member);
            run.wait_for_responses(RESPONSES);
            cluster.start_member(member);
            cluster.wait_member_healthy(member);
        }
    }
    run.wait_for_responses(RESPONSES);
    judge("kills", &run.finish(&cluster));
}

#[test]
fn all_members_are_killed_and_stopped_at_once() {
    let _exclusive = one_at_a_time();
    let Some(options) = options("kills of all", NetworkKind::Direct) else { return };
    let mut cluster = Cluster::start(options);
    let run = Run::start(&cluster, &Load::usual());
    for end in [Cluster::kill, Cluster::stop] {
        run.wait_for_responses(RESPONSES);
        (0..3).for_each(|member| end(&mut cluster, member));
        (0..3).for_each(|member| cluster.start_member(member));
        cluster.wait_healthy();
    }
    run.wait_for_responses(RESPONSES);
    judge("kills of all", &run.finish(&cluster));
}

/// Reads queued in a paused leader's sockets were sent after a new leader committed a write. When
/// the old leader resumes, its responses must include that write.
#[test]
fn paused_leader_serves_no_stale_reads() {
    let _exclusive = one_at_a_time();
    let Some(options) = options("sleeping leaders", NetworkKind::Direct) else { return };
    let mut cluster = Cluster::start(options);
    let run = Run::start(&cluster, &Load::usual());
    for round in 0..rounds("a second leader that sleeps") {
        run.wait_for_responses(RESPONSES);
        let (leader, followers) = cluster.roles();
        run.put(&cluster, &followers, PAUSED_KEY, &format!("before {round}"));
        let reads = PausedLeaderReads::new(cluster.client(leader));
        cluster.pause(leader);
        cluster.leader_other_than(Some(leader));
        let (_, newest) = run.put(&cluster, &followers, PAUSED_KEY, &format!("after {round}"));
        reads.send_and_resume(&cluster, leader, &newest);
        cluster.wait_member_healthy(leader);
    }
    judge("sleeping leaders", &run.finish(&cluster));
}

/// Reads on connections that were opened before the member was paused.
struct PausedLeaderReads {
    runtime: tokio::runtime::Runtime,
    clients: Vec<Client>,
}

const PAUSED_KEY: &str = "/history/~asleep";

impl PausedLeaderReads {
    fn new(address: &str) -> PausedLeaderReads {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.expect("a runtime");
        let clients = runtime.block_on(async {
            let mut clients = Vec::new();
            for _ in 0..8 {
                let client = Client::connect(address).await;
                let _warm = read(&client).await;
                clients.push(client);
            }
            clients
        });
        PausedLeaderReads { runtime, clients }
    }

    fn send_and_resume(&self, cluster: &Cluster, member: usize, newest: &str) {
        let found = self.runtime.block_on(async {
            let pending = self.clients.iter().map(read);
            let pending = futures_util::future::join_all(pending);
            let wake = async {
                // Let the requests reach the member's sockets first.
                tokio::time::sleep(Duration::from_millis(100)).await;
                cluster.resume(member);
            };
            let (found, ()) = futures_util::future::join(pending, wake).await;
            found
        });
        let responses: Vec<&String> = found.iter().flatten().collect();
        assert!(
            responses.iter().all(|found| *found == newest),
            "stale: {responses:?}, not {newest}"
        );
        eprintln!("a leader that woke up answered {} of {} reads", responses.len(), found.len());
    }
}

/// A linearizable read, or `None` if it gets no response.
async fn read(client: &Client) -> Option<String> {
    let request = RangeRequest { key: PAUSED_KEY.into(), ..Default::default() };
    let pending = client.try_unary("/etcdserverpb.KV/Range", &request);
    let response: Option<Result<RangeResponse, Failure>> =
        tokio::time::timeout(Duration::from_secs(10), pending).await.ok()?;
    let pair = response?.ok()?.kvs.pop()?;
    Some(String::from_utf8_lossy(&pair.value).into_owned())
}

#[test]
fn links_are_cut() {
    let _exclusive = one_at_a_time();
    let Some(options) = options("cut links", NetworkKind::Links) else { return };
    let mut cluster = Cluster::start(options);
    // Clients of an isolated member should time out quickly.
    let load = Load { timeout: Duration::from_millis(1200), ..Load::usual() };
    let run = Run::start(&cluster, &load);
    run.wait_for_responses(RESPONSES);

    let (leader, _) = cluster.roles();
    announce("the leader is alone");
    cluster.network().isolate(leader, 3);
    // The isolated leader still serves serializable reads and considers itself leader for a while,
    // so give the others time to elect.
    std::thread::sleep(Duration::from_secs(2));
    run.wait_for_responses(RESPONSES);
    cluster.network().heal();
    cluster.wait_healthy();

    let (leader, followers) = cluster.roles();
    announce("the leader is deaf: all hear it, it hears nobody");
    followers.iter().for_each(|follower| cluster.network().cut(*follower, leader));
    std::thread::sleep(Duration::from_secs(2));
    run.wait_for_responses(RESPONSES);
    cluster.network().heal();
    cluster.wait_healthy();

    if is_long("cuts between the leader and one follower") {
        let (leader, followers) = cluster.roles();
        announce("one follower does not hear the leader");
        cluster.network().cut(leader, followers[0]);
        std::thread::sleep(Duration::from_secs(2));
        run.wait_for_responses(RESPONSES);
        cluster.network().heal();
        cluster.wait_healthy();

        let (leader, followers) = cluster.roles();
        announce("the leader and one follower do not hear each other, the third hears both");
        cluster.network().cut_both_ways(leader, followers[0]);
        std::thread::sleep(Duration::from_secs(2));
        run.wait_for_responses(RESPONSES);
        cluster.network().heal();
        cluster.wait_healthy();
    }
    run.wait_for_responses(RESPONSES);
    judge("cut links", &run.finish(&cluster));
}

#[test]
fn links_are_slow_and_break() {
    if !is_long("links that are slow and break") {
        return;
    }
    let _exclusive = one_at_a_time();
    let Some(options) = options("slow links", NetworkKind::Proxies) else { return };
    let mut cluster = Cluster::start(options);
    let run = Run::start(&cluster, &Load::usual());
    run.wait_for_responses(RESPONSES);
    let (leader, followers) = cluster.roles();
    // Asymmetric delays that also differ between followers.
    for (from, to, delay_ms) in
        [(leader, followers[0], 20), (followers[0], leader, 5), (leader, followers[1], 60)]
    {
        cluster.network().delay(from, to, Duration::from_millis(delay_ms));
    }
    for _ in 0..5 {
        run.wait_for_responses(RESPONSES / 3);
        cluster.network().break_connections(leader, followers[0]);
        run.wait_for_responses(RESPONSES / 3);
        cluster.network().break_connections(followers[1], leader);
    }
    cluster.network().heal();
    cluster.wait_healthy();
    run.wait_for_responses(RESPONSES);
    judge("slow links", &run.finish(&cluster));
}

/// A follower with a full disk may exit or refuse writes. The others continue, and it rejoins once
/// there is space. The recovery tests cover a leader with a full disk.
#[test]
fn a_disk_is_full() {
    if !is_long("a full disk") {
        return;
    }
    let _exclusive = one_at_a_time();
    SmallDisk::of_each_kind("a full disk", DISK_BYTES).for_each(|disk| fill_follower(&disk));
}

fn fill_follower(disk: &SmallDisk) {
    let Some(mut options) = options("a full disk", NetworkKind::Direct) else { return };
    let member = 1;
    options.data_of = Some((member, disk.path().join("data")));
    let mut cluster = Cluster::start(options);
    // Large values use up the preallocated log space quickly.
    let load = Load { padding_bytes: 64 << 10, ..Load::usual() };
    let run = Run::start(&cluster, &load);
    run.wait_for_responses(RESPONSES);
    if cluster.leader() == member {
        cluster.kill(member);
        cluster.leader_other_than(Some(member));
        cluster.start_member(member);
        cluster.wait_member_healthy(member);
    }
    disk.fill();
    let full_at = Instant::now();
    while cluster.is_running(member) && full_at.elapsed() < Duration::from_secs(5) {
        std::thread::sleep(Duration::from_millis(50));
    }
    announce(if cluster.is_running(member) {
        "the member with the full disk goes on"
    } else {
        "the member with the full disk has ended"
    });
    run.wait_for_responses(RESPONSES);
    cluster.kill(member);
    run.wait_for_responses(RESPONSES);
    disk.empty();
    cluster.start_member(member);
    cluster.wait_member_healthy(member);
    run.wait_for_responses(RESPONSES);
    let summary = judge("a full disk", &run.finish(&cluster));
    assert_eq!(summary.refused, 0, "one member's full disk is nobody else's: {summary}");
}

/// Enough for a member's preallocated log, plus some slack.
const DISK_BYTES: u64 = 512 << 20;

/// Random faults in a seeded order, for `MAINSTAY_TEST_SOAK_SECONDS` seconds.
#[test]
fn soak() {
    let Ok(seconds) = std::env::var("MAINSTAY_TEST_SOAK_SECONDS") else {
        return mainstay_tests::skip("random faults", "MAINSTAY_TEST_SOAK_SECONDS is not set");
    };
    let seconds: u64 = seconds.parse().expect("MAINSTAY_TEST_SOAK_SECONDS is a number");
    let _exclusive = one_at_a_time();
    let end = Instant::now() + Duration::from_secs(seconds);
    let mut seed = mainstay_tests::history::seed();
    while Instant::now() < end {
        let Some(options) = options("random faults", NetworkKind::Links) else { return };
        random_faults(options, seed, end.min(Instant::now() + Duration::from_secs(60)));
        seed += 1;
    }
}
