//! Drills behind links with little bandwidth and large buffers.

use mainstay_engine::message::Request;
use mainstay_engine::request::{KeyRange, RangeRequest, Transaction};
use mainstay_raft::Node;

use super::liveness::put_of;
use super::operator::ELECTION_US;
use crate::world::{Ending, Requester, World};

const VALUE_BYTES: usize = 100_000;
const VALUES: usize = 30;

/// A catch-up may take this many tenths of its payload in bytes, and of the payload's transmission in time.
const COST_TENTHS: u64 = 13;

impl World {
    /// A follower misses some megabytes, and gets them as entries or as a snapshot.
    pub(super) fn catch_up_slowly(&mut self, mut leader: u64, id: u64, needs_snapshot: bool) {
        self.crash(id);
        let lacked = self.commit_a_write();
        (0..VALUES).for_each(|key| drop(self.put(leader, format!("large/{key}"), VALUE_BYTES)));
        if needs_snapshot {
            // A leader keeps the entries that it knows a follower to lack.
            self.end_and_restart(leader, Ending::PowerLoss, 1_000);
            leader = self.wait_for("the entries are released", |world| {
                let leader = world.leader()?;
                world.put(leader, "large/0".to_owned(), VALUE_BYTES);
                world.compact_all(leader);
                world.node(leader, |node| node.term_at(lacked).is_none())?.then_some(leader)
            });
        }
        let index = self.commit_a_write();
        let rate = self.random.between(60_000, 1_250_000) as u64;
        let buffer_bytes = self.random.pick(&[64 << 10, 1 << 20, 16 << 20]);
        self.limit_link((leader, id), rate, buffer_bytes);
        let begun_us = self.now_us();
        let term = self.node(leader, Node::term);
        self.start(id);
        let has_it =
            |world: &mut World| (world.shared(id)?.committed_index() >= index).then_some(());
        if self.within(600 * ELECTION_US, has_it).is_none() {
            self.fail_progress(&format!("member {id} does not catch up at {rate} bytes a second"));
        }
        let link = self.unlimit_link((leader, id));
        let took_us = self.now_us() - begun_us;
        let sent = link.sent_bytes as u64;
        let payload = link.payload_bytes() as u64;
        let cost = format!("{sent} bytes and {took_us} us for {payload} at {rate} a second");
        self.log(|| cost.clone());
        assert!(payload >= (VALUES * VALUE_BYTES) as u64, "the link was bypassed: {cost}");
        assert!(10 * sent <= COST_TENTHS * payload, "a catch-up takes {cost}");
        let most_us = COST_TENTHS * payload * 100_000 / rate + 3 * ELECTION_US;
        assert!(took_us <= most_us, "a catch-up takes {cost}");
        assert_eq!(self.node(leader, Node::term), term, "a catch-up has caused an election");
    }

    /// Large writes take seconds to reach the followers. Small reads at any member do not wait for them.
    pub(super) fn read_beside_burst(&mut self, leader: u64, followers: &[u64]) {
        followers.iter().for_each(|id| self.limit_link((leader, *id), 500_000, 16 << 20));
        self.run_for(ELECTION_US);
        for key in 0..4 {
            let request =
                Request::Transact(Transaction::of(put_of(format!("burst/{key}"), 500_000)));
            self.ledger.note_unknown(&request);
            self.submit(leader, 0, request, Requester::Operator);
        }
        for member in [leader, followers[0]].repeat(4) {
            let begun_us = self.now_us();
            let key = KeyRange::Single("small".into());
            let read = self.request(member, Request::Range(RangeRequest::new(key)));
            let took_us = self.now_us() - begun_us;
            assert!(matches!(read, Some(Ok(_))), "a read at {member} gives {read:?}");
            assert!(took_us < ELECTION_US / 2, "a small read at {member} takes {took_us} us");
        }
        let is_committed = self.truth.model.at(b"burst/3", self.truth.model.revision).is_some();
        assert!(!is_committed, "the burst has ended before the reads");
        self.commit_a_write();
        followers.iter().for_each(|id| drop(self.unlimit_link((leader, *id))));
    }
}
