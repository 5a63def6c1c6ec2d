//! A sender, a link with an unlimited buffer, and a receiver, in steps of a millisecond.

use bytes::Bytes;
use mainstay_raft::{Body, Entry, EntryKind, Message};

use super::*;
use crate::peer::tests::{give, opened};
use crate::peer::{Event, NEWEST_VERSION, PeerMessage, Roster, Session};

struct Link {
    outbox: Outbox,
    flow: Flow,
    dialer: Session,
    acceptor: Session,
    buffered: VecDeque<u8>,
    /// Pongs, and when they arrive.
    returning: VecDeque<(u64, Vec<u8>)>,
    bytes_per_ms: usize,
    round_trip_ms: u64,
    now_ms: u64,
}

impl Link {
    fn new(bytes_per_ms: usize, round_trip_ms: u64) -> Link {
        let (dialer, acceptor, _) = opened();
        let mut outbox = Outbox::default();
        outbox.connect(NEWEST_VERSION);
        let flow = Flow::new(0);
        let buffered = VecDeque::new();
        let returning = VecDeque::new();
        Link {
            outbox,
            flow,
            dialer,
            acceptor,
            buffered,
            returning,
            bytes_per_ms,
            round_trip_ms,
            now_ms: 0,
        }
    }

    fn push(&mut self, body: Body) {
        self.outbox.push(&PeerMessage::Raft(Message {
            from: 1,
            to: 2,
            term: 1,
            incarnation: 0,
            body,
        }));
    }

    fn push_entry(&mut self, bytes: usize) {
        let data = Bytes::from(vec![7; bytes]);
        let entries = vec![Entry { index: 1, term: 1, kind: EntryKind::Normal, data }];
        self.push(Body::Append { prev_index: 0, prev_term: 0, entries, commit: 0 });
    }

    /// Returns whether a message has arrived, or `None` if the connection has failed.
    fn step(&mut self) -> Option<bool> {
        self.now_ms += 1;
        let now_us = self.now_ms * 1000;
        let roster = Roster::default();
        while let Some((_, pongs)) = self.returning.pop_front_if(|(at, _)| *at <= self.now_ms) {
            give(&mut self.dialer, &pongs);
            while let Ok(Some(Event::Pong(number))) = self.dialer.next_event(&roster) {
                self.flow.pong(number, now_us);
            }
        }
        if self.now_ms.is_multiple_of(1000) && !self.flow.tick(now_us) {
            return None;
        }
        let mut batch = vec![0];
        while !batch.is_empty() {
            batch.clear();
            self.flow.fill(&mut self.outbox, &mut batch, now_us);
            self.buffered.extend(&batch);
        }
        let bytes =
            Vec::from_iter(self.buffered.drain(..self.buffered.len().min(self.bytes_per_ms)));
        let mut has_arrived = false;
        for piece in bytes.chunks(64 << 10) {
            give(&mut self.acceptor, piece);
            while self.acceptor.next_event(&roster).expect("valid frames").is_some() {
                has_arrived = true;
            }
            self.acceptor.confirm_progress(now_us);
        }
        self.returning.push_back((self.now_ms + self.round_trip_ms, self.acceptor.take_output()));
        Some(has_arrived)
    }

    fn run_for(&mut self, ms: u64) {
        (0..ms).for_each(|_| _ = self.step().expect("the connection is alive"));
    }

    fn ms_until_a_message(&mut self) -> u64 {
        let begun_ms = self.now_ms;
        while !self.step().expect("the connection is alive") {}
        self.now_ms - begun_ms
    }
}

#[test]
fn a_heartbeat_does_not_wait_for_the_backlog_and_the_link_stays_full() {
    for round_trip_ms in [1, 50] {
        let mut link = Link::new(500, round_trip_ms);
        link.push_entry(8_000_000);
        for _ in 0..10 {
            link.run_for(1000);
            link.push(Body::Heartbeat { round: 1, tick: 0, commit: 0 });
            let waited_ms = link.ms_until_a_message();
            assert!(waited_ms < 300, "{waited_ms} ms at a round trip of {round_trip_ms}");
        }
        link.ms_until_a_message();
        assert!(link.now_ms < 16_500, "{} ms for what takes 16,000", link.now_ms);
    }
}

#[test]
fn a_route_that_becomes_longer_under_load_is_filled_again() {
    let mut link = Link::new(2_000, 1);
    link.push_entry(40_000_000);
    link.run_for(2000);
    link.round_trip_ms = 400;
    link.run_for(6000);
    let before = link.flow.confirmed;
    link.run_for(4000);
    let bytes = link.flow.confirmed - before;
    assert!(bytes > 7_000_000, "{bytes} bytes of the 8 MB that the link can carry");
}

#[test]
fn a_connection_lives_while_any_bytes_arrive() {
    let mut link = Link::new(1, 1);
    link.push_entry(60_000);
    assert!(link.ms_until_a_message() > 60_000);
    link.bytes_per_ms = 0;
    let lived_ms = std::iter::from_fn(|| link.step()).take(10_000).count();
    assert!((3_000..7_000).contains(&lived_ms), "{lived_ms} ms without a byte");
}

#[test]
fn a_distant_peer_gets_a_large_entry_at_once_when_the_link_is_known() {
    let mut link = Link::new(100_000, 50);
    let times_ms = Vec::from_iter((0..4).map(|_| {
        link.run_for(2000);
        link.push_entry(1_000_000);
        link.ms_until_a_message()
    }));
    assert!(times_ms[0] < 300 && times_ms[3] < 50, "{times_ms:?}");
}
