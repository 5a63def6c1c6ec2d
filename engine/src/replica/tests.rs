//! Scripted requests to one core. Random ones to several cores are in `tests/simulation`.

use std::assert_matches;
use std::collections::BTreeMap;

use bytes::Bytes;
use mainstay_raft::{Config, Node};

use super::read::merging::SLICE_STEPS;
use super::*;
use crate::lease::LeaseTable;
use crate::request::{KeyRange, Operation, RangeRequest};
use crate::sequencer::Sequencer;

fn single_core() -> Replica {
    let node = Node::new(Config { id: 1, voters: vec![1], ..Config::default() });
    let sequencer = Sequencer::new(node, 1, |_| Bytes::from_static(b"batch"));
    let mut controller =
        StoreController::new(1, sequencer, LeaseTable::default(), BTreeMap::new(), 0);
    controller.start(0);
    let shared = Arc::new(Shared::new(1, 1, 0, 0));
    Replica::new(0, 1, shared, Shard::default(), WatchHub::new(1, 0), Some(controller), 0)
}

#[test]
fn a_count_over_old_revisions_comes_in_slices() {
    const KEYS: usize = 10 * SLICE_STEPS;
    let mut replica = single_core();
    replica.shared = Arc::new(Shared::new(1, 1 + KEYS as Revision, 0, 0));
    for at in 0..KEYS {
        let revision = 2 + at as Revision;
        let key = format!("k{:05}", at * 7919 % KEYS);
        replica.shard.install(Record::new(key.as_bytes(), b"", revision, revision, 1, 0));
    }
    for old in [2, KEYS / 2, KEYS] {
        let request = RangeRequest {
            revision: 1 + old as Revision,
            count_only: true,
            ..RangeRequest::new(KeyRange::prefix(b"k"))
        };
        let mut out = Output::default();
        replica.request(1, Request::Range(request), 0, &mut out);
        let mut rounds = 1;
        while out.responses().is_empty() {
            assert!(std::mem::take(&mut out.resume), "it goes on");
            replica.resume(0, &mut out);
            rounds += 1;
        }
        let [(1, Ok(Response::Range(response)))] = out.responses() else { panic!("{out:?}") };
        assert_eq!(response.count, old);
        // Each key was looked at, except that at the newest revision leaves know their number.
        let least = if old == KEYS { 1 } else { KEYS / SLICE_STEPS / 2 };
        assert!(rounds >= least, "{old}: {rounds} rounds");
    }
}

/// Core 0 gets such a transaction from a core that has not heard of its election yet.
fn forwarded_to_the_leader(transaction: Transaction) -> Vec<(RequestId, crate::message::Outcome)> {
    let mut replica = single_core();
    let mut out = Output::default();
    let request = Request::Transact(transaction);
    replica.receive(0, Message::Forward { request_id: 7, request }, 0, &mut out);
    (0..10).for_each(|_| replica.resume(0, &mut out));
    out.answers
}

#[test]
fn a_forwarded_transaction_without_keys_gets_a_response() {
    let responses = forwarded_to_the_leader(Transaction::default());
    assert!(matches!(responses[..], [(7, Ok(Response::Transact(_)))]), "{responses:?}");
}

#[test]
fn a_forwarded_transaction_reads_older_revisions() {
    let range = RangeRequest { revision: 1, ..RangeRequest::new(KeyRange::prefix(b"k")) };
    let responses = forwarded_to_the_leader(Transaction::of(Operation::Range(range)));
    assert!(matches!(responses[..], [(7, Ok(Response::Transact(_)))]), "{responses:?}");
}

/// A conditional document write is compared with the ordered content, committed or not.
#[test]
fn documents_are_swapped_by_one_at_a_time() {
    let content = |text: &'static str| Some(Bytes::from_static(text.as_bytes()));
    let put = |expected: Option<Option<Bytes>>, text| Request::PutDocument {
        name: Bytes::from_static(b"d"),
        content: Bytes::from_static(text),
        expected,
    };
    let mut replica = single_core();
    let mut out = Output::default();
    for (request_id, request, refused) in [
        (1, put(Some(content("no")), b"a"), true),
        (2, put(Some(None), b"a"), false),
        (3, put(Some(None), b"b"), true),
        (4, put(Some(content("a")), b"b"), false),
        (5, put(None, b"c"), false),
        (6, put(Some(content("b")), b"d"), true),
        (7, put(Some(content("c")), b"d"), false),
    ] {
        replica.request(request_id, request, 0, &mut out);
        let responses = std::mem::take(&mut out.answers);
        assert_eq!(responses.len(), usize::from(refused), "{request_id}");
        for (responded, outcome) in responses {
            assert_eq!(responded, request_id);
            assert!(
                matches!(outcome, Err(StoreError::DocumentChanged)),
                "{request_id}: {outcome:?}"
            );
        }
    }
    assert_eq!(replica.shared.documents_version(), 0, "nothing is committed yet");
    replica.pump(8, &mut out);
    let last = out.writes.last().expect("batches").number;
    replica.written(last, 0, &mut out);
    replica.resume(0, &mut out);
    let responded: Vec<RequestId> =
        out.answers.drain(..).map(|(request_id, _)| request_id).collect();
    assert_eq!(responded, [2, 4, 5, 7]);
    assert_eq!(replica.shared.documents_version(), 4);
    replica.request(8, Request::Document { name: Bytes::from_static(b"d") }, 0, &mut out);
    let (_, outcome) = out.answers.pop().expect("a response");
    assert_matches!(outcome, Ok(Response::Document(Some(text))) if text == "d");
    replica.request(9, put(Some(content("d")), b"e"), 0, &mut out);
    assert!(out.responses().is_empty(), "accepted");
}
