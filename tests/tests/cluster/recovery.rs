//! Recovery of real members from full, damaged and lost disks.

use mainstay_proto::kv::{RangeRequest, RangeResponse};
use mainstay_tests::cluster::scenario::{judge, one_at_a_time, options};
use mainstay_tests::cluster::{Cluster, Kind, NetworkKind, Options, SmallDisk};
use mainstay_tests::etcdctl::{self, Etcdctl};
use mainstay_tests::history::{Load, Run};

use crate::support::{DISK_BYTES, flip_a_bit_of, id, marked, wait_for};

/// A leader with a full disk transfers leadership, and clients keep writing.
#[test]
fn leader_with_a_full_disk_transfers_leadership() {
    let _exclusive = one_at_a_time();
    SmallDisk::of_each_kind("a leader with a full disk", DISK_BYTES)
        .for_each(|disk| fill_leader(&disk));
}

fn fill_leader(disk: &SmallDisk) {
    if !etcdctl::is_present() {
        return etcdctl::skipped("a leader with a full disk");
    }
    let Some(mut options) = options("a leader with a full disk", NetworkKind::Direct) else {
        return;
    };
    if options.kind == Kind::Etcd {
        // etcd exits when it cannot write its log.
        return;
    }
    let member = 1;
    options.data_of = Some((member, disk.path().join("data")));
    let mut cluster = Cluster::start(options);
    let leader = cluster.leader();
    if leader != member {
        let own = id(&cluster, member);
        Etcdctl::new(cluster.client(leader)).ok(&["move-leader", &own]);
        cluster.leader_other_than(Some(leader));
    }
    // Large values use up the preallocated log space quickly.
    let run = Run::start(&cluster, &Load { padding_bytes: 64 << 10, ..Load::usual() });
    run.wait_for_responses(50);
    disk.fill();
    wait_for("another one leads", || {
        cluster.status(member).is_none_or(|status| {
            let own = status.header.map(|header| header.member_id);
            status.leader != 0 && Some(status.leader) != own
        })
    });
    run.wait_for_responses(100);
    disk.empty();
    if !cluster.is_running(member) {
        cluster.kill(member);
        cluster.start_member(member);
    }
    cluster.wait_member_healthy(member);
    run.wait_for_responses(50);
    judge("a leader with a full disk", &run.finish(&cluster));
}

/// Two of three members are lost. The third starts a new cluster from its data, a new member joins
/// it, and a returning old member has no effect.
#[test]
fn last_member_forces_a_new_cluster() {
    let _exclusive = one_at_a_time();
    if !etcdctl::is_present() {
        return etcdctl::skipped("--force-new-cluster");
    }
    let mut cluster = Cluster::start(Options::three(Kind::under_test()));
    Etcdctl::new(cluster.client(0)).ok(&["put", "a", "1"]);
    let left = 2;
    let ctl = Etcdctl::new(cluster.client(left));
    assert!(ctl.ok(&["get", "a"]).contains('1'));
    (0..3).for_each(|member| cluster.kill(member));
    cluster.start_member_with(left, &["--force-new-cluster"]);
    cluster.wait_member_healthy(left);
    assert!(ctl.ok(&["get", "a"]).contains('1'), "it has what the cluster had");
    assert_eq!(ctl.ok(&["member", "list"]).lines().count(), 1);
    ctl.ok(&["put", "a", "2"]);

    // After a restart without the flag, it is still the only member and accepts new ones.
    cluster.stop(left);
    cluster.start_member(left);
    cluster.wait_member_healthy(left);
    assert_eq!(ctl.ok(&["member", "list"]).lines().count(), 1);
    let new = cluster.add_learner(left);
    let own = cluster.wait_member_id(new);
    wait_for("the promotion", || ctl.run_with(&["member", "promote", &own], "").success);
    cluster.wait_member_healthy(new);
    assert!(Etcdctl::new(cluster.client(new)).ok(&["get", "a"]).contains('2'));

    // An old member returns. It learns that it is not a member and changes nothing.
    cluster.start_member(0);
    if cluster.kind() == Kind::Mainstay {
        wait_for("the one that came back stops", || !cluster.is_running(0));
    }
    let list = ctl.ok(&["member", "list"]);
    assert_eq!(list.lines().count(), 2, "{list}");
    ctl.ok(&["put", "a", "3"]);
}

/// A bit flips in an old record on one disk. The member still starts, and fetches the record from a
/// peer.
#[test]
fn damaged_record_is_repaired_from_peers() {
    let _exclusive = one_at_a_time();
    if !etcdctl::is_present() {
        return etcdctl::skipped("damaged records");
    }
    // etcd refuses to start with a damaged record, so this runs only against Mainstay.
    let mut cluster = Cluster::start(Options::three(Kind::Mainstay));
    let ctl = Etcdctl::new(cluster.client(0));
    for number in 0..30 {
        ctl.ok(&["put", "damaged", &marked(number)]);
    }
    let revision = cluster.status(0).and_then(|status| status.header).expect("one").revision;
    let (leader, followers) = cluster.roles();
    for member in [followers[0], leader] {
        cluster.assert_replicas_equal(revision);
        cluster.kill(member);
        flip_a_bit_of(cluster.data(member), "log", marked(10).as_bytes());
        cluster.start_member(member);
        cluster.wait_member_healthy(member);
        // Read the damaged version, which exists only in the log.
        let was_at = revision - 19;
        wait_for("the record is there again", || {
            let request =
                RangeRequest { key: "damaged".into(), revision: was_at, ..Default::default() };
            let found: Option<Result<RangeResponse, _>> =
                cluster.ask(member, "/etcdserverpb.KV/Range", &request);
            found.is_some_and(|found| {
                found.is_ok_and(|found| found.kvs[0].value == marked(10).as_bytes())
            })
        });
        wait_for("the operator is told", || cluster.log(member).contains("damaged"));
    }
    // The repair is durable: it survives a restart without an undamaged peer.
    cluster.assert_replicas_equal(revision);
    (0..3).for_each(|member| cluster.stop(member));
    cluster.start_member(leader);
    cluster.start_member(followers[0]);
    cluster.wait_member_healthy(leader);
    assert!(Etcdctl::new(cluster.client(leader)).ok(&["get", "damaged"]).contains(&marked(29)));
}
