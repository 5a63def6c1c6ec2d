//! Reads of versions that only the log holds, on one core with a scripted log.

use std::assert_matches;
use std::collections::BTreeMap;

use bytes::Bytes;
use mainstay_raft::{Config, HardState, Node};

use crate::lease::LeaseTable;
use crate::message::Outcome;
use crate::mvcc::Lookup;
use crate::replica::*;
use crate::request::{KeyRange, Operation, OperationResponse, Put, RangeRequest};
use crate::sequencer::Sequencer;

/// A core that forgets everything but its newest batch.
struct Single {
    replica: Replica,
    next_request_id: RequestId,
}

impl Single {
    fn new() -> Single {
        let shared = Arc::new(Shared::new(1, 1, 0, 0));
        let node = Node::new(Config {
            id: 1,
            voters: vec![1],
            hard_state: HardState::default(),
            last_index: 0,
            last_term: 0,
            ..Config::default()
        });
        let sequencer = Sequencer::new(node, 1, |_| Bytes::from_static(b"batch"));
        let mut controller =
            StoreController::new(1, sequencer, LeaseTable::default(), BTreeMap::new(), 0);
        controller.start(0);
        let hub = WatchHub::with_ring_bytes(1, 0, 1);
        let replica = Replica::new(0, 1, shared, Shard::default(), hub, Some(controller), 0);
        Single { replica, next_request_id: 1 }
    }

    /// Sends a request and runs it as far as possible without log lookups.
    fn request(&mut self, request: Request) -> (Vec<Outcome>, Vec<(u64, Vec<Lookup>)>) {
        let mut out = Output::default();
        self.replica.request(self.next_request_id, request, 0, &mut out);
        self.next_request_id += 1;
        self.run_until_idle(&mut out);
        (outcomes(out.answers), out.lookups)
    }

    fn run_until_idle(&mut self, out: &mut Output) {
        for _ in 0..20 {
            self.replica.pump(1, out);
            if let Some(append) = out.writes.pop() {
                self.replica.written(append.number, 0, out);
            }
            self.replica.resume(0, out);
        }
        while self.replica.compact_slice(0, out) {}
    }

    fn complete_lookup(
        &mut self,
        id: u64,
        found: Result<Vec<Option<Record>>, StoreError>,
    ) -> Vec<Outcome> {
        let mut out = Output::default();
        self.replica.history_found(id, found, 0, &mut out);
        self.run_until_idle(&mut out);
        outcomes(out.answers)
    }

    /// Writes `k` at the revisions 2 to 9.
    fn with_history() -> Single {
        let mut single = Single::new();
        for round in 0..8 {
            let (responses, _) = single.request(Request::Transact(Transaction::of(put(round))));
            assert!(matches!(responses[..], [Ok(Response::Transact(_))]), "{responses:?}");
        }
        single
    }
}

fn outcomes(responses: Vec<(RequestId, Outcome)>) -> Vec<Outcome> {
    responses.into_iter().map(|(_, outcome)| outcome).collect()
}

fn put(round: u8) -> Operation {
    Operation::Put(Put {
        key: "k".into(),
        value: vec![round].into(),
        lease: 0,
        previous: false,
        ignore_value: false,
        ignore_lease: false,
    })
}

fn range_at(revision: Revision) -> RangeRequest {
    RangeRequest { revision, ..RangeRequest::new(KeyRange::prefix(b"k")) }
}

fn reading(success: Vec<Operation>, failure: Vec<Operation>) -> Request {
    Request::Transact(Transaction { compares: Vec::new(), success, failure })
}

/// Asserts a single lookup at `revision` and returns its id.
fn one_lookup(lookups: Vec<(u64, Vec<Lookup>)>, revision: Revision) -> u64 {
    let [(id, lookups)] = &lookups[..] else { panic!("{lookups:?}") };
    assert_eq!(lookups[..], [Lookup { key: "k".into(), revision }]);
    *id
}

#[test]
fn an_older_version_is_read_from_the_log() {
    let mut single = Single::with_history();
    let found = Record::new(b"k", b"found", 2, 4, 3, 0);
    let (responses, lookups) = single.request(Request::Range(range_at(4)));
    assert!(responses.is_empty());
    let responses = single.complete_lookup(one_lookup(lookups, 4), Ok(vec![Some(found.clone())]));
    let [Ok(Response::Range(response))] = &responses[..] else { panic!("{responses:?}") };
    assert_eq!((&response.records[..], response.count), (&[found.clone()][..], 1));
    assert_eq!(response.revision, 9);

    // It was created at 2, so it lived at 4 whatever it was.
    let count = RangeRequest { count_only: true, ..range_at(4) };
    let (responses, lookups) = single.request(Request::Range(count));
    assert_matches!(&responses[..], [Ok(Response::Range(response))] if response.count == 1);
    assert!(lookups.is_empty());

    // In a transaction, whose own change comes afterwards.
    let (responses, lookups) =
        single.request(reading(vec![put(99), Operation::Range(range_at(4))], Vec::new()));
    assert!(responses.is_empty());
    let responses = single.complete_lookup(one_lookup(lookups, 4), Ok(vec![Some(found.clone())]));
    let [Ok(Response::Transact(response))] = &responses[..] else { panic!("{responses:?}") };
    assert_eq!(response.revision, 10);
    let OperationResponse::Range(range) = &response.responses[1] else { panic!("a range") };
    assert_eq!((&range.records[..], range.revision), (&[found][..], 10));
    assert!(single.replica.is_quiet());
}

#[test]
fn a_version_that_cannot_be_read_is_an_error_where_it_matters() {
    let mut single = Single::with_history();
    let unreadable = StoreError::HistoryUnreadable("0001.log at byte 4096".to_owned());
    let error = || Err(unreadable.clone());
    let (_, lookups) = single.request(Request::Range(range_at(4)));
    let responses = single.complete_lookup(one_lookup(lookups, 4), error());
    assert!(matches!(&responses[..], [Err(actual)] if *actual == unreadable), "{responses:?}");

    let old = || vec![Operation::Range(range_at(4))];
    let (_, lookups) = single.request(reading(old(), Vec::new()));
    let responses = single.complete_lookup(one_lookup(lookups, 4), error());
    assert!(matches!(&responses[..], [Err(actual)] if *actual == unreadable), "{responses:?}");
    // Nobody needs it in the branch that is not taken.
    let (_, lookups) = single.request(reading(vec![put(1)], old()));
    let responses = single.complete_lookup(one_lookup(lookups, 4), error());
    assert!(matches!(&responses[..], [Ok(Response::Transact(_))]), "{responses:?}");
    assert!(single.replica.is_quiet());
}

#[test]
fn a_compaction_overtakes_what_is_looked_up() {
    let mut single = Single::with_history();
    let (_, range) = single.request(Request::Range(range_at(4)));
    let (_, transaction) =
        single.request(reading(vec![Operation::Range(range_at(4)), put(1)], Vec::new()));
    let (responses, _) = single.request(Request::Compact { revision: 7, physical: true });
    assert!(matches!(responses[..], [Ok(Response::Revision(9))]), "{responses:?}");
    // The log may have lost it by now: whatever it says, the revision is compacted.
    let compacted = StoreError::Compacted { requested: 4, compacted: 7 };
    for lookups in [range, transaction] {
        let responses = single.complete_lookup(one_lookup(lookups, 4), Ok(vec![None]));
        assert!(matches!(&responses[..], [Err(actual)] if *actual == compacted), "{responses:?}");
    }
    assert_eq!(single.replica.shared.committed_revision(), 9, "nothing was put");
}

#[test]
fn a_core_that_steps_down_during_a_lookup_evaluates_nothing() {
    let mut single = Single::with_history();
    let (_, lookups) =
        single.request(reading(vec![put(99), Operation::Range(range_at(4))], Vec::new()));
    // Another core than core 0, after it has stepped down.
    single.replica.core = 1;
    single.replica.controller = None;
    single.replica.epoch = 2;
    let mut out = Output::default();
    single.replica.history_found(one_lookup(lookups, 4), Ok(vec![None]), 0, &mut out);
    let last = out.messages.last();
    assert_matches!(last, Some((0, Message::Forward { .. })));
    assert_eq!(single.replica.shared.taken_revision(), 9);
}

#[test]
fn abandoned_reads_are_dropped() {
    let mut single = Single::with_history();
    let (_, range) = single.request(Request::Range(range_at(4)));
    let (_, transaction) = single.request(reading(vec![Operation::Range(range_at(4))], Vec::new()));
    single.replica.forget(single.next_request_id - 1);
    single.replica.forget(single.next_request_id - 2);
    assert!(single.replica.is_quiet());
    for lookups in [range, transaction] {
        assert!(single.complete_lookup(one_lookup(lookups, 4), Ok(vec![None])).is_empty());
    }
}
