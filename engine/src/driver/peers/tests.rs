//! Tests of peer connections on loopback: connecting, reconnecting and malformed input.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::Duration;

use bytes::Bytes;
use mainstay_raft::{Body, Entry, EntryKind, Membership, Message, Snapshot, SnapshotPart};
use mainstay_runtime::timer::{monotonic_ms, monotonic_us};
use mainstay_test_support::wait::Wait;

use super::*;
use crate::cluster::MemberInfo;
use crate::message::{Request, Response};
use crate::peer::frame::{Kind, Reader, single};
use crate::peer::{Hello, NEWEST_VERSION, Outbox, RefusalReason, Session, wire};

const CLUSTER: u64 = 9;

/// A handler that records its events.
#[derive(Default)]
struct Recorder {
    messages: RefCell<Vec<(u64, PeerMessage)>>,
    /// When the last read request arrived.
    read_us: Cell<u64>,
    /// Record only read requests.
    is_forgetful: Cell<bool>,
    removed_by: RefCell<Vec<u64>>,
    join: RefCell<Option<JoinResponse>>,
    /// If set, every request is answered with `Done`.
    peers: RefCell<Option<Peers>>,
}

impl Handler for Recorder {
    fn messages(&self, from: u64, mut messages: Vec<PeerMessage>) {
        let is_read = |message: &PeerMessage| {
            matches!(message, PeerMessage::Raft(Message { body: Body::ReadRequest { .. }, .. }))
        };
        if messages.iter().any(is_read) {
            self.read_us.set(monotonic_us());
        }
        if self.is_forgetful.get() {
            messages.retain(is_read);
        }
        for message in &messages {
            if let (PeerMessage::Request { number, .. }, Some(peers)) =
                (message, &*self.peers.borrow())
            {
                let number = *number;
                let outcome = Ok(Response::Done);
                peers.send(from, PeerMessage::Answer { number, outcome, index: 3 });
            }
        }
        self.messages.borrow_mut().extend(messages.into_iter().map(|message| (from, message)));
    }

    fn join(&self, _peer_urls: &[String]) -> Option<JoinResponse> {
        self.join.borrow().clone()
    }

    fn removed(&self, by: u64) {
        self.removed_by.borrow_mut().push(by);
    }
}

/// One member of a test.
struct Member {
    info: MemberInfo,
    address: SocketAddr,
    recorded: Rc<Recorder>,
    metrics: Arc<PeerMetrics>,
    peers: Peers,
}

/// Each call has a loopback address of its own, so no other test takes the port while its member is down.
fn free_address() -> SocketAddr {
    static NEXT: AtomicU16 = AtomicU16::new(1);
    let [high, low] = NEXT.fetch_add(1, Ordering::Relaxed).to_be_bytes();
    let host = Ipv4Addr::new(127, 1, high, low);
    let listener = TcpListener::bind((host, 0)).expect("a free port");
    listener.local_addr().expect("bound")
}

fn info(id: u64, address: SocketAddr) -> MemberInfo {
    let peer_urls = vec![format!("http://{address}")];
    MemberInfo { id, name: format!("m{id}"), peer_urls, ..MemberInfo::default() }
}

fn start(cluster_id: u64, id: u64, address: SocketAddr) -> Member {
    let own = Identity { cluster_id, member_id: id, incarnation: 1, name: format!("m{id}") };
    let network = Arc::new(PlainNetwork { addresses: vec![address] });
    let recorded = Rc::new(Recorder::default());
    let metrics = Arc::new(PeerMetrics::default());
    let handler: Rc<dyn Handler> = recorded.clone();
    let peers = Peers::start(own, network, handler, metrics.clone()).expect("a free port");
    *recorded.peers.borrow_mut() = Some(peers.clone());
    Member { info: info(id, address), address, recorded, metrics, peers }
}

/// Members 1 to `count` that know each other and are connected.
async fn cluster(count: u64) -> Vec<Member> {
    let members: Vec<Member> = (1..=count).map(|id| start(CLUSTER, id, free_address())).collect();
    let infos: Vec<MemberInfo> = members.iter().map(|member| member.info.clone()).collect();
    members.iter().for_each(|member| member.peers.set_members(&infos));
    for one in &members {
        for other in members.iter().filter(|other| other.info.id != one.info.id) {
            until("connections", || one.peers.is_connected(other.info.id)).await;
        }
    }
    members
}

fn stop(members: &[Member]) {
    for member in members {
        member.peers.stop();
        // Break the reference cycle with the handler.
        *member.recorded.peers.borrow_mut() = None;
    }
}

async fn until(what: &str, mut is_so: impl FnMut() -> bool) {
    Wait::EAGER.until_with(sleep, what, async || is_so()).await;
}

fn run<F: Future<Output = ()> + 'static>(test: impl FnOnce() -> F + Send + 'static) {
    mainstay_runtime::run_standalone(test).expect("no panic");
}

fn raft(from: u64, to: u64, body: Body) -> PeerMessage {
    PeerMessage::Raft(Message { from, to, term: 3, incarnation: 1, body })
}

fn read(from: u64, to: u64, context: u64) -> PeerMessage {
    raft(from, to, Body::ReadRequest { context })
}

fn contexts(recorded: &Recorder) -> Vec<(u64, u64)> {
    let context = |(from, message): &(u64, PeerMessage)| match message {
        PeerMessage::Raft(Message { body: Body::ReadRequest { context }, .. }) => {
            Some((*from, *context))
        }
        _ => None,
    };
    recorded.messages.borrow().iter().filter_map(context).collect()
}

fn responses(recorded: &Recorder) -> Vec<(u64, Result<(), StoreError>)> {
    let response = |(_, message): &(u64, PeerMessage)| match message {
        PeerMessage::Answer { number, outcome, .. } => {
            Some((*number, outcome.as_ref().map(|_| ()).map_err(Clone::clone)))
        }
        _ => None,
    };
    recorded.messages.borrow().iter().filter_map(response).collect()
}

#[test]
fn three_members_talk_to_each_other_in_order() {
    run(|| async {
        let members = cluster(3).await;
        for one in &members {
            for other in members.iter().filter(|other| other.info.id != one.info.id) {
                for context in 0..100 {
                    one.peers.send(other.info.id, read(one.info.id, other.info.id, context));
                }
            }
        }
        for member in &members {
            until("messages", || contexts(&member.recorded).len() == 200).await;
            for from in (1..=3).filter(|from| *from != member.info.id) {
                let all = contexts(&member.recorded);
                let numbers: Vec<u64> =
                    all.iter().filter(|one| one.0 == from).map(|one| one.1).collect();
                assert_eq!(numbers, (0..100).collect::<Vec<_>>());
            }
        }
        let counts = members[0].metrics.counts();
        assert_eq!(counts.iter().map(|peer| peer.id).collect::<Vec<_>>(), [2, 3]);
        for peer in counts {
            assert!(
                peer.is_active && peer.sent_bytes > 100 && peer.received_bytes > 100,
                "{peer:?}"
            );
            assert!(peer.round_trips.count > 0, "{peer:?}");
            assert_eq!((peer.disconnects, peer.received_failures), (0, 0));
        }
        stop(&members);
    });
}

#[test]
fn every_request_is_answered_once() {
    run(|| async {
        let members = cluster(2).await;
        let one = &members[0];
        let two = &members[1];
        let request = |number| PeerMessage::Request { number, request: Request::Leases };
        for number in 0..50 {
            one.peers.send(2, request(number));
        }
        until("answers", || responses(&one.recorded).len() == 50).await;
        assert_eq!(
            responses(&one.recorded),
            (0..50).map(|number| (number, Ok(()))).collect::<Vec<_>>()
        );
        // An unsolicited response.
        let unasked = PeerMessage::Answer { number: 7, outcome: Ok(Response::Done), index: 1 };
        two.peers.send(1, unasked);

        // An unknown member id.
        one.peers.send(5, request(51));
        until("a refusal", || responses(&one.recorded).len() == 51).await;
        assert_eq!(responses(&one.recorded)[50], (51, Err(StoreError::NoLeader)));

        // The peer stops before it responds.
        *two.recorded.peers.borrow_mut() = None;
        one.peers.send(2, request(52));
        until("the question", || two.recorded.messages.borrow().len() == 51).await;
        two.peers.stop();
        until("the loss", || responses(&one.recorded).len() == 52).await;
        assert_eq!(responses(&one.recorded)[51], (52, Err(StoreError::LeaderChanged)));
        until("no connection", || !one.peers.is_connected(2)).await;
        one.peers.send(2, request(53));
        until("a refusal", || responses(&one.recorded).len() == 53).await;
        assert_eq!(responses(&one.recorded)[52], (53, Err(StoreError::NoLeader)));
        assert!(one.metrics.counts()[0].sent_failures >= 1);
        stop(&members);
    });
}

#[test]
fn a_member_that_comes_back_is_found() {
    run(|| async {
        let mut members = cluster(2).await;
        let two = members.pop().expect("two");
        let infos = [members[0].info.clone(), two.info.clone()];
        let address = two.address;
        stop(&[two]);
        until("a loss", || members[0].metrics.counts()[0].disconnects == 1).await;
        assert!(!members[0].peers.is_connected(2));
        // The port is free once the listener has seen the stop flag.
        sleep(Duration::from_millis(1500)).await;
        let two = start(CLUSTER, 2, address);
        two.peers.set_members(&infos);
        until("connections", || members[0].peers.is_connected(2) && two.peers.is_connected(1))
            .await;
        members[0].peers.send(2, read(1, 2, 7));
        until("a message", || contexts(&two.recorded) == [(1, 7)]).await;
        members.push(two);
        stop(&members);
    });
}

#[test]
fn removed_members_are_notified() {
    run(|| async {
        let members = cluster(3).await;
        let rest: Vec<MemberInfo> = members[..2].iter().map(|member| member.info.clone()).collect();
        members[0].peers.set_members(&rest);
        until("the news", || *members[2].recorded.removed_by.borrow() == [1]).await;
        until("the end", || !members[2].peers.is_connected(1)).await;
        assert!(!members[0].peers.is_connected(3));
        assert_eq!(members[0].metrics.counts().len(), 1, "forgotten");
        // Member 2 has not applied the removal yet.
        assert!(members[2].peers.is_connected(2));
        members[1].peers.set_members(&rest);
        until("the news", || *members[2].recorded.removed_by.borrow() == [1, 2]).await;
        stop(&members);
    });
}

#[test]
fn new_member_is_dialed_before_it_is_known() {
    run(|| async {
        let members = [start(CLUSTER, 1, free_address()), start(CLUSTER, 2, free_address())];
        let infos: Vec<MemberInfo> = members.iter().map(|member| member.info.clone()).collect();
        // Member 1 knows only itself, and dials back the peer that dialed it.
        members[0].peers.set_members(&infos[..1]);
        members[1].peers.set_members(&infos);
        until("connections", || {
            members[0].peers.is_connected(2) && members[1].peers.is_connected(1)
        })
        .await;
        members[0].peers.send(2, read(1, 2, 7));
        until("a message", || contexts(&members[1].recorded) == [(1, 7)]).await;
        // A peer that leaves without becoming a member is forgotten.
        members[1].peers.stop();
        until("the end", || members[0].metrics.counts().is_empty()).await;
        // A member removed before this process started is refused.
        members[0].peers.note_removed([3]);
        let removed = start(CLUSTER, 3, free_address());
        removed.peers.set_members(&[members[0].info.clone(), removed.info.clone()]);
        until("the news", || *removed.recorded.removed_by.borrow() == [1]).await;
        assert!(members[0].metrics.counts().is_empty());
        stop(&[removed]);
        stop(&members);
    });
}

#[test]
fn another_cluster_is_not_talked_to() {
    run(|| async {
        let members = [start(CLUSTER, 1, free_address()), start(CLUSTER + 1, 2, free_address())];
        let infos: Vec<MemberInfo> = members.iter().map(|member| member.info.clone()).collect();
        members.iter().for_each(|member| member.peers.set_members(&infos));
        sleep(Duration::from_millis(500)).await;
        members[0].peers.send(2, read(1, 2, 1));
        sleep(Duration::from_millis(100)).await;
        assert!(members.iter().all(|member| member.recorded.messages.borrow().is_empty()));
        assert!(!members[0].peers.is_connected(2) && !members[1].peers.is_connected(1));
        assert!(!members[0].metrics.counts()[0].is_active);
        assert_eq!(members[0].metrics.counts()[0].sent_failures, 1);
        stop(&members);
    });
}

/// Sends raw bytes on another thread and returns what arrives before the connection closes.
fn send_raw(address: SocketAddr, bytes: Vec<u8>) -> std::thread::JoinHandle<Vec<u8>> {
    std::thread::spawn(move || {
        let mut stream = TcpStream::connect(address).expect("it listens");
        stream.set_read_timeout(Some(Duration::from_secs(20))).expect("a timeout");
        let _cut_off = stream.write_all(&bytes);
        let _half = stream.shutdown(std::net::Shutdown::Write);
        let mut recorded = Vec::new();
        let _cut_off = stream.read_to_end(&mut recorded);
        recorded
    })
}

/// The last refusal in the received bytes.
fn refusal(recorded: &[u8]) -> Option<crate::peer::Refusal> {
    let mut reader = Reader::default();
    reader.space()[..recorded.len()].copy_from_slice(recorded);
    reader.filled(recorded.len());
    let mut found = None;
    while let Ok(Some(received)) = reader.next_message() {
        if received.kind == Kind::Refused {
            found = wire::decode_refusal(&received).ok();
        }
    }
    found
}

#[test]
fn malformed_input_only_closes_its_connection() {
    run(|| async {
        let members = cluster(2).await;
        let hello = |id, to| {
            let name = "stranger".to_owned();
            let identity = Identity { cluster_id: CLUSTER, member_id: id, incarnation: 1, name };
            let peer_urls = Vec::new();
            let newest_version = NEWEST_VERSION;
            wire::hello(&Hello { identity, to, least_version: 1, newest_version, peer_urls })
        };
        let mut flipped = single(Kind::Append, NEWEST_VERSION, &[0; 100]);
        flipped[50] ^= 1;
        let mut long = single(Kind::Append, NEWEST_VERSION, &[0; 100]);
        long[..4].copy_from_slice(&(1u32 << 30).to_le_bytes());
        let half = single(Kind::Append, NEWEST_VERSION, &[0; 100])[..50].to_vec();
        let after = |bytes: &[u8]| [&hello(2, 1), bytes].concat();
        for (bytes, expected) in [
            (b"GET /members HTTP/1.1\r\nHost: x\r\n\r\n".to_vec(), Some("before the handshake")),
            (vec![0xff; 4096], Some("before the handshake")),
            (hello(2, 3), Some("at the peer URL of member 3")),
            (after(&flipped), Some("damaged frame")),
            (after(&long), Some("frame of 1073741824 bytes")),
            (
                after(&single(Kind::Append, NEWEST_VERSION, &[0; 100])),
                Some("malformed Append message"),
            ),
            (after(&half), None),
            (hello(2, 1)[..20].to_vec(), None),
            (Vec::new(), None),
        ] {
            let recorded = send_raw(members[0].address, bytes.clone());
            until("an end", || recorded.is_finished()).await;
            let recorded = refusal(&recorded.join().expect("no panic"));
            match expected {
                Some(expected) => {
                    let recorded = recorded.expect("told why");
                    assert!(recorded.text.contains(expected), "{}, not {expected}", recorded.text);
                    if expected.contains("damaged") {
                        assert_eq!(recorded.reason, RefusalReason::Malformed);
                    }
                }
                None => assert_eq!(recorded, None),
            }
        }
        assert!(members[0].recorded.messages.borrow().is_empty());
        assert!(members[0].metrics.counts()[0].received_failures >= 4);
        // The real member 2 was displaced and reconnects.
        until("connections", || {
            members[0].peers.is_connected(2) && members[1].peers.is_connected(1)
        })
        .await;
        for context in 0.. {
            members[1].peers.send(1, read(2, 1, context));
            sleep(Duration::from_millis(100)).await;
            if !contexts(&members[0].recorded).is_empty() {
                break;
            }
            assert!(context < 100, "the true member is not heard any more");
        }
        stop(&members);
    });
}

/// The Hello of member `id` of release 0.3.0.
fn old_hello(id: u64, to: u64) -> Vec<u8> {
    let identity = Identity { cluster_id: CLUSTER, member_id: id, ..Identity::default() };
    wire::hello(&Hello { identity, to, least_version: 1, newest_version: 4, peer_urls: Vec::new() })
}

/// Accepts `count` connections as member 2 of release 0.3.0.
fn old_member(count: usize) -> MemberInfo {
    let listener = TcpListener::bind(free_address()).expect("a free port");
    let member = info(2, listener.local_addr().expect("bound"));
    std::thread::spawn(move || {
        for mut stream in listener.incoming().take(count).flatten() {
            let _cut_off = stream.write_all(&old_hello(2, 1));
            let _cut_off = stream.read_to_end(&mut Vec::new());
        }
    });
    member
}

#[test]
fn an_old_member_is_reported_whichever_end_dials() {
    run(|| async {
        let member = start(CLUSTER, 1, free_address());
        let reported = || member.peers.0.outdated.ids();
        member.peers.set_members(&[member.info.clone(), old_member(1)]);
        until("the member that it dials", || reported() == [2]).await;

        let sender = send_raw(member.address, old_hello(3, 1));
        until("the member that dials", || reported() == [2, 3] && sender.is_finished()).await;
        let told = refusal(&sender.join().expect("no panic")).expect("told why");
        assert!(told.text.contains("member 3 runs a release before 0.4.0"), "{}", told.text);
        stop(&[member]);
    });
}

#[test]
fn no_check_at_a_start_takes_an_old_member_for_one_that_is_down() {
    let url: PeerUrl = old_member(3).peer_urls[0].parse().expect("a URL");
    let network = || Arc::new(PlainNetwork::default());
    let own = Identity { cluster_id: CLUSTER, member_id: 1, ..Identity::default() };
    for error in [
        request_join(network(), "new", vec![url.clone()], Vec::new()).err(),
        probe_all(network(), "new", vec![url.clone()], Vec::new()).err(),
        probe_acceptance(network(), own, vec![(2, url)]).err(),
    ] {
        assert!(matches!(error, Some(JoinError::Outdated(_))), "{error:?}");
    }
}

#[test]
fn messages_that_arrive_together_with_a_refusal_are_delivered() {
    run(|| async {
        let member = start(CLUSTER, 1, free_address());
        let peer = Identity { cluster_id: CLUSTER, member_id: 2, ..Identity::default() };
        let mut session = Session::dial(peer, Vec::new(), 1);
        let mut bytes = session.take_output();
        let mut outbox = Outbox::default();
        outbox.connect(NEWEST_VERSION);
        outbox.push(&read(2, 1, 7));
        outbox.fill(&mut bytes);
        session.refuse(RefusalReason::Removed, removed(1));
        bytes.extend(session.take_output());
        let sender = send_raw(member.address, bytes);
        until("the end of the connection", || sender.is_finished()).await;
        assert_eq!(contexts(&member.recorded), [(2, 7)]);
        stop(&[member]);
    });
}

#[test]
fn join_returns_the_member_list() {
    let address = free_address();
    let (started, is_started) = std::sync::mpsc::channel();
    let (requested, is_asked) = std::sync::mpsc::channel::<()>();
    let thread = std::thread::spawn(move || {
        run(move || async move {
            let member = start(CLUSTER, 1, address);
            member.peers.set_members(std::slice::from_ref(&member.info));
            started.send(member.info.clone()).expect("the test waits");
            // The member is not ready to respond at first.
            sleep(Duration::from_millis(300)).await;
            let members = vec![member.info.clone(), MemberInfo { id: 2, ..MemberInfo::default() }];
            let response = JoinResponse { cluster_id: CLUSTER, member_id: 2, members };
            *member.recorded.join.borrow_mut() = Some(response);
            until("the end", || is_asked.try_recv().is_ok()).await;
            stop(&[member]);
        });
    });
    let info = is_started.recv().expect("started");
    let network = || Arc::new(PlainNetwork::default());
    let nobody = format!("http://{}", free_address()).parse().expect("a URL");
    let somebody = info.peer_urls[0].parse().expect("a URL");
    let urls = vec!["http://10.0.0.2:2380".to_owned()];
    let response =
        request_join(network(), "new", vec![nobody, somebody], urls).expect("it answers");
    assert_eq!((response.cluster_id, response.member_id), (CLUSTER, 2));
    assert_eq!(response.members[0], info);
    requested.send(()).expect("it waits");
    thread.join().expect("no panic");

    let error = request_join(network(), "new", Vec::new(), Vec::new()).expect_err("nobody");
    assert!(matches!(error, JoinError::Nobody(_)), "{error}");
}

#[test]
fn entries_and_snapshots_arrive_whole() {
    run(|| async {
        let members = cluster(2).await;
        let data: Vec<Bytes> = [0usize, 1, 1000, 200 << 10, 9 << 20]
            .map(|size| Bytes::from(vec![size as u8; size]))
            .into();
        let entries = |data: &[Bytes]| -> Vec<Entry> {
            let entry = |(index, data): (usize, &Bytes)| {
                let index = index as u64 + 1;
                let data = data.clone();
                Entry { index, term: 3, kind: EntryKind::Normal, data }
            };
            data.iter().enumerate().map(entry).collect()
        };
        let all = entries(&data);
        let body = Body::Append { prev_index: 0, prev_term: 0, entries: all.clone(), commit: 0 };
        members[0].peers.send(2, raft(1, 2, body.clone()));
        let membership = Membership::of_voters(&[1, 2]);
        let snapshot = Snapshot { index: 1, term: 1, fingerprint: 1, membership };
        let data = Bytes::from(vec![5; 1 << 20]);
        let part = SnapshotPart { snapshot, offset: 0, data, done: true };
        members[0].peers.send(2, raft(1, 2, Body::SnapshotPart(part.clone())));
        until("both", || members[1].recorded.messages.borrow().len() == 2).await;
        let messages = members[1].recorded.messages.borrow();
        let found = |wanted: &Body| {
            messages.iter().any(|(_, message)| match message {
                PeerMessage::Raft(message) => message.body == *wanted,
                _ => false,
            })
        };
        assert!(found(&body) && found(&Body::SnapshotPart(part)));
        drop(messages);
        stop(&members);
    });
}

/// Measures the latency of urgent messages during a snapshot transfer. To see the figures: `cargo
/// test --release -p mainstay-engine --lib urgent -- --nocapture`.
#[test]
fn urgent_messages_pass_a_snapshot() {
    const BEATS: u64 = 200;
    run(|| async {
        for with_snapshot in [false, true] {
            let members = cluster(2).await;
            let one = &members[0];
            let two = &members[1];
            two.recorded.is_forgetful.set(true);
            let membership = Membership::of_voters(&[1, 2]);
            let snapshot = Snapshot { index: 1, term: 1, fingerprint: 1, membership };
            let data = Bytes::from(vec![5; 1 << 20]);
            let part = |offset| {
                let snapshot = snapshot.clone();
                let data = data.clone();
                raft(1, 2, Body::SnapshotPart(SnapshotPart { snapshot, offset, data, done: false }))
            };
            let mut waits_us = Vec::new();
            let begun_ms = monotonic_ms();
            let before = one.metrics.counts()[0].sent_bytes;
            for beat in 0..BEATS {
                // Send more parts than the peer consumes, so that some are always queued.
                for offset in 0..if with_snapshot { 8 } else { 0 } {
                    one.peers.send(2, part(beat * 8 + offset));
                }
                sleep(Duration::from_millis(1)).await;
                two.recorded.read_us.set(0);
                let sent_us = monotonic_us();
                one.peers.send(2, read(1, 2, beat));
                until("a message", || two.recorded.read_us.get() > 0).await;
                waits_us.push(two.recorded.read_us.get() - sent_us);
            }
            let took_ms = (monotonic_ms() - begun_ms).max(1);
            waits_us.sort_unstable();
            let at = |share: usize| waits_us[(waits_us.len() - 1) * share / 100];
            println!(
                "{}: p50 {} us, p99 {} us, most {} us; {} MiB/s",
                if with_snapshot { "beside a snapshot" } else { "alone" },
                at(50),
                at(99),
                at(100),
                (one.metrics.counts()[0].sent_bytes - before) / 1049 / took_ms,
            );
            assert!(at(50) < 100_000, "far below an election's timeout");
            stop(&members);
        }
    });
}
