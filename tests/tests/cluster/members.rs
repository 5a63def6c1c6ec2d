//! Membership changes through etcdctl, and the behavior of a cluster without a leader.

use mainstay_proto::kv::{RangeRequest, RangeResponse};
use mainstay_proto::maintenance::{MoveLeaderRequest, MoveLeaderResponse};
use mainstay_proto::watch::{WatchCreateRequest, WatchRequest, WatchRequestUnion, WatchResponse};
use mainstay_tests::cluster::Cluster;
use mainstay_tests::etcdctl::Etcdctl;
use mainstay_tests::grpc::{Client, Stream, block_on};
use mainstay_tests::http;

use crate::support::{self, has_etcdctl, id, wait_for};

fn start(what: &str) -> Option<Cluster> {
    has_etcdctl(what).then(|| support::start(3))
}

#[track_caller]
fn fails(ctl: &Etcdctl, arguments: &[&str], expected: &str) {
    let output = ctl.fails(arguments);
    assert!(output.contains(expected), "{arguments:?}: {output}");
}

#[test]
fn learner_joins_is_promoted_leads_and_is_removed() {
    let Some(mut cluster) = start("a member that comes and goes") else { return };
    let ctl = Etcdctl::new(cluster.client(0));
    ctl.ok(&["put", "a", "1"]);
    let new = cluster.add_learner(1);
    wait_for("the learner catches up", || {
        let status = cluster.status(new);
        let old = cluster.status(0).map(|status| status.raft_applied_index);
        status.is_some_and(|status| status.is_learner && Some(status.raft_applied_index) >= old)
    });
    let own = id(&cluster, new);
    let there = Etcdctl::new(cluster.client(new));
    assert!(there.ok(&["get", "a", "--consistency=s"]).contains('1'));
    for refused in [&["put", "a", "2"][..], &["get", "a"], &["member", "list"]] {
        fails(&there, refused, "rpc not supported for learner");
    }
    fails(
        &ctl,
        &["member", "add", "x", "--learner", "--peer-urls=http://127.0.0.1:1"],
        "too many learner members",
    );
    wait_for("the promotion", || ctl.run_with(&["member", "promote", &own], "").success);
    fails(&ctl, &["member", "promote", &own], "can only promote a learner member");
    support::wait_for_voters(&cluster, 0..4, 4);
    there.ok(&["put", "a", "2"]);

    let leader = cluster.leader();
    Etcdctl::new(cluster.client(leader)).ok(&["move-leader", &own]);
    wait_for("it leads", || {
        cluster.status(0).is_some_and(|status| format!("{:x}", status.leader) == own)
    });
    // The leader must acknowledge its own removal through the member that received the request.
    ctl.ok(&["member", "remove", &own]);
    wait_for("it stops", || !cluster.is_running(new));
    wait_for("another one leads", || {
        cluster.status(0).is_some_and(|it| it.leader != 0 && format!("{:x}", it.leader) != own)
    });
    let list = ctl.ok(&["member", "list"]);
    assert!(list.lines().count() == 3 && !list.contains(&own), "{list}");
    assert!(ctl.ok(&["get", "a"]).contains('2'));
}

#[test]
fn invalid_membership_changes_are_refused() {
    let Some(cluster) = start("refused changes of members") else { return };
    let (leader, followers) = cluster.roles();
    let ctl = Etcdctl::new(cluster.client(followers[0]));
    let leading = Etcdctl::new(cluster.client(leader));
    let own = id(&cluster, leader);
    let list = ctl.ok(&["member", "list"]);
    let taken = list.split(", ").find(|word| word.starts_with("http")).expect("a URL");
    fails(
        &ctl,
        &["member", "add", "x", &format!("--peer-urls={taken}")],
        "Peer URLs already exists",
    );
    fails(&ctl, &["member", "remove", "123"], "member not found");
    fails(&ctl, &["member", "promote", &own], "can only promote a learner member");
    fails(&leading, &["move-leader", "123"], "bad leader transferee");
    let moved: Option<Result<MoveLeaderResponse, _>> = cluster.ask(
        followers[0],
        "/etcdserverpb.Maintenance/MoveLeader",
        &MoveLeaderRequest { target_id: 1 },
    );
    let failure = moved.expect("a response").expect_err("it does not lead");
    assert_eq!((failure.code, &failure.message[..]), (9, "etcdserver: not leader"));
}

#[test]
fn leaderless_member_reports_no_leader() {
    let mut cluster = support::start(3);
    // The follower that is left must have applied it.
    cluster.assert_replicas_equal(support::put(cluster.client(0), "a", "1"));
    let (leader, followers) = cluster.roles();
    let left = followers[0];
    let address = cluster.client(left).to_owned();
    let watch = WatchRequest {
        request_union: Some(WatchRequestUnion::Create(WatchCreateRequest {
            key: "a".into(),
            ..WatchCreateRequest::default()
        })),
    };
    block_on(async {
        let client = Client::connect(&address).await;
        let requiring = client.requiring_leader();
        let mut stream: Stream<WatchRequest, WatchResponse> =
            requiring.stream_with("/etcdserverpb.Watch/Watch", &watch).await;
        assert!(stream.next().await.expect("a response").created);
        cluster.kill(leader);
        cluster.kill(followers[1]);
        let ended = stream.end().await.expect("the stream ends with an error");
        assert_eq!((ended.code, &ended.message[..]), (14, "etcdserver: no leader"));

        let get = |serializable| RangeRequest {
            key: "a".into(),
            serializable,
            ..RangeRequest::default()
        };
        let found: RangeResponse =
            client.unary("/etcdserverpb.KV/Range", &get(true)).await.expect("a stale read");
        assert_eq!(found.kvs.len(), 1);
        let read: Result<RangeResponse, _> =
            requiring.unary("/etcdserverpb.KV/Range", &get(false)).await;
        assert_eq!(read.expect_err("no leader").message, "etcdserver: no leader");
        // Without the require-leader header, the read waits and then times out.
        let read: Result<RangeResponse, _> =
            client.unary("/etcdserverpb.KV/Range", &get(false)).await;
        let failure = read.expect_err("no leader").message;
        assert!(failure.starts_with("etcdserver: request timed out"), "{failure}");
    });
    let status = cluster.status(left).expect("a status");
    assert_eq!(status.leader, 0);
    assert!(status.errors.iter().any(|error| error == "etcdserver: no leader"), "{status:?}");
    let health = http::get(&address, "/health");
    assert!(health.body.contains("RAFT NO LEADER"), "{health:?}");
    let metrics = http::get(&address, "/metrics").body;
    assert!(metrics.contains("\netcd_server_has_leader 0\n"));
    cluster.start_member(leader);
    wait_for("a leader", || cluster.status(left).is_some_and(|status| status.leader != 0));
    cluster.wait_member_healthy(left);
}

/// A member is removed while it is down, and the others restart before it returns. It still learns
/// of its removal.
#[test]
fn member_removed_while_down_exits_on_restart() {
    let Some(mut cluster) = start("a removed member that comes back") else { return };
    let (leader, followers) = cluster.roles();
    let away = followers[0];
    let own = id(&cluster, away);
    cluster.kill(away);
    Etcdctl::new(cluster.client(leader)).ok(&["member", "remove", &own]);
    for member in [followers[1], leader] {
        cluster.stop(member);
        cluster.start_member(member);
        cluster.wait_member_healthy(member);
    }
    cluster.start_member(away);
    wait_for("it is told, and stops", || !cluster.is_running(away));
    let output = cluster.log(away);
    assert!(output.contains("permanently removed"), "{output}");
}

/// The addition is acknowledged before the new voter runs, and the voter joins although the cluster
/// has lost its leader meanwhile. Then the cluster shrinks again, through the members being removed.
#[test]
fn single_member_grows_by_voters_and_shrinks_again() {
    if !has_etcdctl("growing without learners") {
        return;
    }
    let mut cluster = support::start(1);
    support::put(cluster.client(0), "a", "1");
    let second = cluster.add_stopped_member(0);
    wait_for("the quorum is lost", || cluster.status(0).is_some_and(|status| status.leader == 0));
    cluster.join_member(second);
    support::wait_for_voters(&cluster, 0..2, 2);
    let third = cluster.add_member(second);
    support::wait_for_voters(&cluster, 0..3, 3);
    cluster.assert_replicas_equal(support::put(cluster.client(third), "a", "2"));

    let (leader, followers) = cluster.roles();
    for (member, left) in [(followers[0], 2), (leader, 1)] {
        Etcdctl::new(cluster.client(member)).ok(&["member", "remove", &id(&cluster, member)]);
        assert!(cluster.wait_exit(member).contains("permanently removed"));
        support::wait_for_voters(&cluster, [followers[1]], left);
        support::put(cluster.client(followers[1]), "a", "3");
    }
}

/// It replays memberships that lack the member added later, and must not take that for a removal.
#[test]
fn member_that_lost_its_disk_rejoins_a_cluster_that_has_grown() {
    let mut cluster = support::start(3);
    let fourth = cluster.add_member(0);
    support::wait_for_voters(&cluster, 0..4, 4);
    cluster.kill(1);
    std::fs::remove_dir_all(cluster.data(1)).unwrap();
    cluster.start_member(1);
    assert!(cluster.wait_exit(1).contains("already been bootstrapped"));
    cluster.join_member(1);
    cluster.wait_member_healthy(1);
    support::wait_for_voters(&cluster, 0..4, 4);
    cluster.assert_replicas_equal(support::put(cluster.client(fourth), "a", "1"));
}

#[test]
fn elections_and_lost_quorums_are_logged() {
    let mut cluster = support::start(3);
    let (old, followers) = cluster.roles();
    cluster.kill(old);
    let new = cluster.leader_other_than(Some(old));
    let other = followers.into_iter().find(|member| *member != new).unwrap();
    let line = format!("member {} is the leader in term", id(&cluster, new));
    wait_for("the leader logs it", || cluster.log(new).contains("was elected leader in term"));
    wait_for("the follower logs it", || cluster.log(other).contains(&line));
    cluster.kill(other);
    wait_for("the lost quorum is logged", || cluster.log(new).contains("no quorum"));
}
