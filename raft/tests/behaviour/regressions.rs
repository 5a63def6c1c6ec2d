//! Regression tests.

use bytes::Bytes;
use mainstay_raft::{Body, Change, Damage, EntryKind, Options, PeerState, Role, Transition};

use crate::cluster::Cluster;

fn plain() -> Options {
    Options { pre_vote: false, check_quorum: false, ..Options::default() }
}

fn propose(cluster: &mut Cluster, count: usize) {
    for _ in 0..count {
        cluster.node(1).propose(Bytes::from_static(b"x")).expect("leads");
    }
}

fn tick_and_settle(cluster: &mut Cluster, count: usize) {
    for _ in 0..count {
        cluster.tick(1, 1);
        cluster.settle();
    }
}

/// The verified index of one term must not carry over to the next term's leader through a
/// candidacy.
#[test]
fn a_candidate_forgets_what_it_shared_with_the_last_leader() {
    let mut cluster = Cluster::new(&[1, 2, 3], &[], plain());
    cluster.node(1).campaign();
    cluster.settle();
    // 2 and 1 share entries that 3 never sees.
    cluster.isolated.insert(3);
    propose(&mut cluster, 3);
    while cluster.node(2).last_index() < 4 {
        cluster.ready(1);
        cluster.deliver_one();
    }
    cluster.ready(2);
    cluster.ready(2);
    cluster.messages.clear();
    // 2 is a candidate of term 2, and loses it to a leader without those entries.
    cluster.isolated = [1, 2, 3].into();
    cluster.node(2).campaign();
    cluster.settle();
    let body = Body::Heartbeat { round: 1, tick: 1, commit: 4 };
    let heartbeat = mainstay_raft::Message { from: 3, to: 2, term: 2, incarnation: 0, body };
    cluster.node(2).step(3, heartbeat).expect("sensible");
    assert_eq!(cluster.node(2).leader(), 3);
    assert_eq!(cluster.node(2).commit(), 1, "3 never said that these are its entries");
}

/// A follower whose lost appends have been compacted must get a snapshot.
#[test]
fn lost_messages_whose_entries_are_compacted_end_in_a_snapshot() {
    let options = Options { inflight_messages: 2, message_bytes: 1, ..plain() };
    let mut cluster = Cluster::new(&[1, 2, 3], &[], options);
    cluster.node(1).campaign();
    cluster.settle();
    cluster.isolated.insert(3);
    propose(&mut cluster, 8);
    cluster.settle();
    cluster.compact(1, 9);
    cluster.isolated.clear();
    tick_and_settle(&mut cluster, 3);
    assert_eq!(cluster.node(1).peers()[&3].state, PeerState::Replicate);
    assert_eq!(cluster.node(3).commit(), 9);
}

/// Entries read by the owner arrive after the peer has advanced past them.
#[test]
fn entries_that_come_too_late_are_dropped() {
    let options = Options { cache_bytes: 0, ..plain() };
    let mut cluster = Cluster::new(&[1, 2], &[], options);
    cluster.node(1).campaign();
    cluster.settle();
    propose(&mut cluster, 3);
    let ready = cluster.node(1).ready();
    cluster.node(1).written(ready.write);
    let wanted = cluster.node(1).ready().entries_wanted[0];
    assert_eq!((wanted.from, wanted.to), (2, 4));
    // A delayed response reports that 2 has them all.
    let body = Body::AppendResponse { verified: 4, durable: 4 };
    let response = mainstay_raft::Message { from: 2, to: 1, term: 1, incarnation: 0, body };
    cluster.node(1).step(2, response).expect("sensible");
    cluster.node(1).entries_read(ready.entries);
    assert_eq!(cluster.node(1).peers()[&2].next, 5);
}

/// Entries read by the owner arrive after the first of them was compacted.
#[test]
fn entries_compacted_during_a_read_are_dropped() {
    let options = Options { cache_bytes: 0, ..plain() };
    let mut cluster = Cluster::new(&[1, 2, 3], &[], options);
    cluster.node(1).campaign();
    cluster.settle();
    propose(&mut cluster, 3);
    let ready = cluster.node(1).ready();
    cluster.node(1).written(ready.write);
    assert_eq!(cluster.node(1).ready().entries_wanted[0].from, 2);
    let body = Body::AppendResponse { verified: 4, durable: 4 };
    let response = mainstay_raft::Message { from: 2, to: 1, term: 1, incarnation: 0, body };
    cluster.node(1).step(2, response).expect("sensible");
    assert!(cluster.node(1).compact(2));
    cluster.node(1).entries_read(ready.entries);
    assert_eq!(cluster.node(1).ready().snapshots_wanted[0].to, 3);
}

/// A connection that broke before it had carried a full part never delivered the snapshot.
#[test]
fn snapshot_parts_grow_and_are_small_again_after_a_loss() {
    let options = Options { cache_bytes: 0, snapshot_part_bytes: 1 << 20, ..plain() };
    let election_ticks = options.election_ticks;
    let mut cluster = Cluster::new(&[1, 2, 3], &[], options);
    cluster.node(1).campaign();
    cluster.settle();
    propose(&mut cluster, 3);
    let leader = cluster.node(1);
    let respond = |leader: &mut mainstay_raft::Node, from, body| {
        let response = mainstay_raft::Message { from, to: 1, term: 1, incarnation: 0, body };
        leader.step(from, response).expect("sensible");
    };
    let ready = leader.ready();
    leader.written(ready.write);
    let entries = leader.ready();
    respond(leader, 2, Body::AppendResponse { verified: 4, durable: 4 });
    assert!(entries.snapshots_wanted.is_empty() && leader.compact(2));
    leader.entries_read(ready.entries);
    let mut sizes = Vec::new();
    for is_lost in [false, false, false, false, true, false] {
        let wanted = leader.ready().snapshots_wanted.remove(0);
        sizes.push(wanted.max_bytes >> 10);
        leader.snapshot_part(3, (2, 2), wanted.offset, vec![0; wanted.max_bytes].into(), false);
        let Some(Body::SnapshotPart(part)) = leader.ready().messages.pop().map(|sent| sent.body)
        else {
            panic!("no part was sent");
        };
        let mut received = wanted.offset + wanted.max_bytes as u64;
        if is_lost {
            received = wanted.offset;
            (0..election_ticks).for_each(|_| leader.tick());
        }
        respond(leader, 3, Body::SnapshotResponse { snapshot: part.snapshot, received });
    }
    assert_eq!(sizes, [128, 256, 512, 1024, 1024, 128]);
}

/// A single write costs three messages per peer: append, acknowledgement and commit notification.
#[test]
fn one_write_takes_three_messages_for_each_peer() {
    let mut cluster = Cluster::new(&[1, 2, 3], &[], plain());
    cluster.node(1).campaign();
    cluster.settle();
    cluster.transcript.clear();
    propose(&mut cluster, 1);
    cluster.settle();
    let messages = cluster.transcript.lines().filter(|line| line.contains(" -> ")).count();
    assert_eq!(messages, 6, "{}", cluster.transcript);
}

/// A forwarded read that is lost must expire.
#[test]
fn a_read_that_is_lost_fails_in_the_end() {
    let options = Options { pending_reads: 1, ..plain() };
    let mut cluster = Cluster::new(&[1, 2, 3], &[], options);
    cluster.node(1).campaign();
    cluster.settle();
    cluster.node(2).read_index(7).expect("a leader is known");
    cluster.ready(2);
    cluster.messages.clear();
    assert!(cluster.node(2).read_index(8).is_err(), "bounded");
    for _ in 0..20 {
        cluster.tick(2, 1);
        let body = Body::Heartbeat { round: 9, tick: 9, commit: 0 };
        let heartbeat = mainstay_raft::Message { from: 1, to: 2, term: 1, incarnation: 0, body };
        cluster.node(2).step(1, heartbeat).expect("sensible");
    }
    assert_eq!(cluster.node(2).ready().failed_reads, [7]);
    cluster.node(2).read_index(9).expect("room again");
}

/// A member that granted a lease must not vote for itself when its owner calls `campaign`.
#[test]
fn nobody_breaks_a_lease_by_a_campaign_of_its_own() {
    let options = Options { lease_reads: true, pre_vote: false, ..Options::default() };
    let mut cluster = Cluster::new(&[1, 2, 3], &[], options);
    cluster.node(1).campaign();
    cluster.settle();
    cluster.node(2).campaign();
    assert_eq!((cluster.node(2).role(), cluster.node(2).term()), (Role::Follower, 1));
}

#[test]
fn stale_pre_vote_responses_do_not_count() {
    let options = Options { pre_vote: true, ..plain() };
    let mut cluster = Cluster::new(&[1, 2, 3], &[], options);
    cluster.node(1).campaign();
    let granted = |term| mainstay_raft::Message {
        from: 2,
        to: 1,
        term,
        incarnation: 0,
        body: Body::VoteResponse { pre: true, granted: true },
    };
    cluster.node(1).step(2, granted(0)).expect("sensible");
    assert_eq!(cluster.node(1).role(), Role::PreCandidate);
    cluster.node(1).step(2, granted(1)).expect("sensible");
    assert_eq!(cluster.node(1).role(), Role::Candidate);
}

/// A joined member must not compact before the first membership that it knows, or it would have no
/// usable snapshot as leader.
#[test]
fn a_joined_member_does_not_compact_before_its_first_membership() {
    let mut cluster = Cluster::new(&[1, 2], &[3], plain());
    cluster.node(1).campaign();
    cluster.settle();
    propose(&mut cluster, 3);
    cluster.node(1).propose_change(&[Change::AddVoter(3)], Transition::Auto).expect("alone");
    cluster.settle();
    assert_eq!((cluster.node(3).commit(), cluster.node(3).membership().voters.len()), (5, 3));
    assert!(!cluster.node(3).compact(4), "it was added by entry 5");
    assert!(cluster.node(1).compact(4), "that one knew");
    assert!(cluster.node(3).compact(5));
}

/// A broken connection to the leader shortens the election timeout, and is harmless if the leader
/// is healthy.
#[test]
fn a_leader_whose_connections_broke_is_replaced_at_once() {
    for (alive, expected) in [(false, 2), (true, 1)] {
        let mut cluster = Cluster::new(&[1, 2, 3], &[], Options::default());
        cluster.node(1).campaign();
        cluster.settle();
        for id in [1, 2, 3] {
            cluster.tick(id, 1);
            cluster.settle();
        }
        if !alive {
            cluster.isolated.insert(1);
        }
        let suspicious: &[u64] = if alive { &[2] } else { &[2, 3] };
        suspicious.iter().for_each(|id| cluster.node(*id).suspect_leader());
        for _ in 0..2 {
            for id in [2, 3, 1] {
                cluster.tick(id, 1);
                cluster.settle();
            }
        }
        assert_eq!(cluster.node(2).leader(), expected, "alive: {alive}");
        assert_eq!(cluster.node(3).leader(), expected, "alive: {alive}");
    }
}

/// Leases need voters to wait a full election timeout.
#[test]
fn with_leases_nobody_suspects_the_leader() {
    let options = Options { lease_reads: true, ..Options::default() };
    let mut cluster = Cluster::new(&[1, 2, 3], &[], options);
    for _ in 0..40 {
        cluster.tick(1, 1);
        cluster.settle();
    }
    assert_eq!(cluster.node(1).role(), Role::Leader);
    cluster.tick(1, 1);
    cluster.settle();
    cluster.isolated.insert(1);
    for id in [2, 3] {
        cluster.node(id).suspect_leader();
        cluster.tick(id, 4);
    }
    cluster.settle();
    assert_eq!(cluster.node(2).leader(), 1);
}

/// If a peer accepts a probe before it is durable and the later acknowledgement is lost, the leader
/// must probe again.
#[test]
fn a_lost_acknowledgement_is_probed_for() {
    let mut cluster = Cluster::new(&[1, 2, 3], &[], plain());
    cluster.node(1).campaign();
    cluster.settle();
    let response = |body| mainstay_raft::Message { from: 2, to: 1, term: 1, incarnation: 0, body };
    let node = cluster.node(1);
    let forgetful = |round| Body::HeartbeatResponse { round, tick: 0, verified: 0 };
    node.step(2, response(forgetful(0))).expect("sensible");
    assert_eq!(node.peers()[&2].state, PeerState::Replicate, "a sign of life may be old");
    node.step(2, response(forgetful(1))).expect("sensible");
    assert_eq!(node.peers()[&2].state, PeerState::Probe);
    node.propose(Bytes::from_static(b"x")).expect("leads");
    let ready = node.ready();
    node.written(ready.write);
    node.step(2, response(Body::AppendResponse { verified: 2, durable: 1 })).expect("sensible");
    assert_eq!(node.peers()[&2].state, PeerState::Replicate);
    for round in 1..=3 {
        node.tick();
        let heard = Body::HeartbeatResponse { round, tick: round, verified: 2 };
        node.step(2, response(heard)).expect("sensible");
    }
    let is_probe = |message: &mainstay_raft::Message| {
        message.to == 2 && matches!(message.body, Body::Append { prev_index: 2, .. })
    };
    assert!(node.ready().messages.iter().any(is_probe), "2 was asked for what it has");
}

/// The operator starts the new voter only after the addition is acknowledged.
#[test]
fn addition_of_a_voter_commits_without_it_and_later_entries_do_not() {
    let mut cluster = Cluster::new(&[1], &[2], plain());
    cluster.node(1).campaign();
    cluster.settle();
    cluster.isolated.insert(2);
    let change = cluster.node(1).propose_change(&[Change::AddVoter(2)], Transition::Auto);
    propose(&mut cluster, 1);
    cluster.settle();
    assert_eq!(Ok(cluster.node(1).commit()), change);
    cluster.isolated.clear();
    tick_and_settle(&mut cluster, 3);
    assert_eq!(cluster.node(1).commit(), cluster.node(1).last_index());
}

#[test]
fn follower_with_an_older_disk_is_silent_and_then_returns_as_a_new_incarnation() {
    let mut cluster = Cluster::new(&[1, 2, 3], &[], plain());
    cluster.node(1).campaign();
    cluster.settle();
    let copy = cluster.member(3).disk.clone();
    propose(&mut cluster, 3);
    cluster.settle();
    cluster.crash(3);
    cluster.member(3).disk = copy;
    cluster.start(3);
    tick_and_settle(&mut cluster, 2);
    assert!(cluster.node(3).has_lost_entries());
    cluster.node(3).campaign();
    assert_eq!(cluster.node(3).role(), Role::Follower);

    cluster.node(3).reincarnate(1);
    tick_and_settle(&mut cluster, 8);
    let membership = cluster.node(1).membership().clone();
    assert!(membership.is_voter(3) && membership.incarnation(3) == 1, "{membership:?}");
    assert_eq!(cluster.node(3).commit(), cluster.node(1).commit());
    assert!(!cluster.node(3).has_lost_entries());
}

/// The new voter is started only after the addition is applied, so it cannot help to commit it.
#[test]
fn a_sole_voter_knows_after_a_restart_that_it_added_a_second() {
    let mut cluster = Cluster::new(&[1], &[2], plain());
    cluster.isolated.insert(2);
    cluster.node(1).campaign();
    cluster.settle();
    let change = cluster.node(1).propose_change(&[Change::AddVoter(2)], Transition::Auto);
    cluster.settle();
    assert_eq!(Ok(cluster.node(1).commit()), change);
    cluster.crash(1);
    cluster.start(1);
    assert_eq!(Ok(cluster.node(1).commit()), change);
}

/// The receiver restarts with every byte of a snapshot, which is then sent again in one part.
#[test]
fn a_snapshot_that_was_received_before_a_restart_is_installed() {
    let mut cluster = Cluster::new(&[1, 2, 3], &[], plain());
    let snapshot = mainstay_raft::Snapshot {
        index: 9,
        term: 1,
        fingerprint: 1,
        membership: mainstay_raft::Membership::of_voters(&[1, 2, 3]),
    };
    let send = |cluster: &mut Cluster, done| {
        let snapshot = snapshot.clone();
        let data = Bytes::from_static(b"everything");
        let part = mainstay_raft::SnapshotPart { snapshot, offset: 0, data, done };
        let body = Body::SnapshotPart(part);
        let message = mainstay_raft::Message { from: 1, to: 3, term: 1, incarnation: 0, body };
        cluster.node(3).step(1, message).expect("valid");
        cluster.ready(3);
    };
    send(&mut cluster, false);
    cluster.crash(3);
    cluster.start(3);
    send(&mut cluster, true);
    cluster.ready(3);
    assert_eq!(cluster.node(3).commit(), 9);
}

/// The owner would otherwise store that part after the installation has removed the others.
#[test]
fn an_installation_waits_for_the_write_of_an_empty_last_part() {
    let mut cluster = Cluster::new(&[1, 2, 3], &[], plain());
    let membership = mainstay_raft::Membership::of_voters(&[1, 2, 3]);
    let snapshot = mainstay_raft::Snapshot { index: 9, term: 1, fingerprint: 1, membership };
    let node = cluster.node(3);
    let [first, last] = [false, true].map(|done| {
        let snapshot = snapshot.clone();
        let data = Bytes::from_static(b"everything");
        let body =
            Body::SnapshotPart(mainstay_raft::SnapshotPart { snapshot, offset: 0, data, done });
        let message = mainstay_raft::Message { from: 1, to: 3, term: 1, incarnation: 0, body };
        node.step(1, message).expect("valid");
        node.ready().write
    });
    node.written(first);
    assert!(node.ready().install.is_none());
    node.written(last);
    assert!(node.ready().install.is_some());
}

/// A held member is not ticked, and only its signs of life leave it.
#[test]
fn signs_of_life_keep_the_leader_and_confirm_nothing() {
    let mut cluster = Cluster::new(&[1, 2], &[], Options::default());
    cluster.node(1).campaign();
    cluster.settle();
    tick_and_settle(&mut cluster, 2);
    let term = cluster.node(1).term();
    let commit = cluster.node(1).commit();
    for (held, other) in [(1, 2), (2, 1)] {
        let signs = cluster.node(held).signs_of_life();
        if other == 1 {
            propose(&mut cluster, 1);
            cluster.node(1).read_index(7).expect("leads");
        }
        for _ in 0..100 {
            cluster.tick(other, 1);
            cluster.ready(other);
            cluster.messages.clear();
            for sign in &signs {
                cluster.node(other).step(held, sign.clone()).expect("well-formed");
            }
            assert_eq!((cluster.node(other).leader(), cluster.node(other).term()), (1, term));
        }
    }
    assert_eq!(cluster.node(1).commit(), commit);
    assert!(!cluster.transcript.contains("reads 7"), "{}", cluster.transcript);
}

/// The leader has neither the entry nor a snapshot that the follower could install.
#[test]
fn damage_to_an_applied_entry_that_the_leader_has_compacted_does_not_stop_a_follower() {
    let mut cluster = Cluster::new(&[1, 2, 3], &[], Options { cache_bytes: 0, ..plain() });
    cluster.node(1).campaign();
    cluster.settle();
    propose(&mut cluster, 5);
    cluster.settle();
    cluster.node(2).applied(6);
    cluster.compact(1, 4);
    cluster.damage(2, 3);
    propose(&mut cluster, 2);
    for _ in 0..6 {
        cluster.tick(2, 1);
        tick_and_settle(&mut cluster, 1);
    }
    assert_eq!(cluster.node(2).ready().commit, 8, "it applies later entries");
    assert_eq!(cluster.node(1).peers()[&2].matched, 8, "it acknowledges later entries");
}

/// Otherwise its followers would apply more than it may, and its responses would name older revisions.
#[test]
fn a_leader_commits_nothing_after_its_own_damaged_entry() {
    let mut cluster = Cluster::new(&[1, 2, 3], &[], plain());
    cluster.node(1).campaign();
    cluster.settle();
    propose(&mut cluster, 1);
    cluster.settle();
    let node = cluster.node(1);
    node.propose(Bytes::from_static(b"y")).expect("leads");
    node.ready();
    node.damaged(Damage { index: 2, term: 1, kind: EntryKind::Normal });
    for from in [2, 3] {
        let body = Body::AppendResponse { verified: 3, durable: 3 };
        let response = mainstay_raft::Message { from, to: 1, term: 1, incarnation: 0, body };
        node.step(from, response).expect("sensible");
    }
    assert_eq!(node.commit(), 2);
    let repair = node.ready();
    node.written(repair.write);
    assert_eq!(node.commit(), 3);
}

#[test]
fn a_leader_that_has_yielded_waits_only_until_another_leads() {
    let mut cluster = Cluster::new(&[1, 2, 3], &[], plain());
    cluster.node(1).campaign();
    cluster.settle();
    cluster.node(1).yield_leadership();
    cluster.node(1).campaign();
    assert_eq!(cluster.node(1).role(), Role::Follower);
    cluster.node(2).campaign();
    cluster.settle();
    cluster.node(2).transfer_leader(1).expect("leads");
    cluster.settle();
    assert_eq!(cluster.node(1).role(), Role::Leader);
}
