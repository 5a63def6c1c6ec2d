//! With a stalled disk, the pending work is bounded for every kind of request.

use std::assert_matches;
use std::collections::BTreeMap;

use bytes::Bytes;
use mainstay_raft::{Config, HardState, Node};

use crate::lease::LeaseTable;
use crate::limits;
use crate::message::Outcome;
use crate::replica::*;
use crate::request::{DeleteRange, KeyRange, Operation, Put};
use crate::sequencer::Sequencer;

/// One core whose log never reports a write as durable.
struct Stalled {
    replica: Replica,
    next_request_id: RequestId,
    responses: Vec<Outcome>,
}

impl Stalled {
    fn new() -> Stalled {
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
        let hub = WatchHub::new(1, 0);
        let replica = Replica::new(0, 1, shared, Shard::default(), hub, Some(controller), 0);
        Stalled { replica, next_request_id: 1, responses: Vec::new() }
    }

    /// Sends a request and runs it as far as possible.
    fn request(&mut self, request: Request) {
        let mut out = Output::default();
        self.replica.request(self.next_request_id, request, 0, &mut out);
        self.next_request_id += 1;
        while std::mem::take(&mut out.resume) {
            self.replica.resume(0, &mut out);
        }
        self.replica.pump(4, &mut out);
        assert!(out.offloaded().is_empty());
        self.responses.extend(out.answers.into_iter().map(|(_, outcome)| outcome));
    }

    /// Completes all pending writes.
    fn complete_writes(&mut self, now_ms: u64) {
        let mut out = Output::default();
        for _ in 0..4 {
            self.replica.pump(4, &mut out);
            let last = self.controller().sequencer().node().last_index();
            self.replica.persisted(last, now_ms, &mut out);
            while std::mem::take(&mut out.resume) {
                self.replica.resume(now_ms, &mut out);
            }
        }
        self.responses.extend(out.answers.into_iter().map(|(_, outcome)| outcome));
    }

    fn pass_time(&mut self, now_ms: u64) {
        let mut out = Output::default();
        self.replica.tick(now_ms, &mut out);
        while self.replica.work_slice(now_ms, &mut out) {}
        while std::mem::take(&mut out.resume) {
            self.replica.resume(now_ms, &mut out);
        }
    }

    fn controller(&self) -> &StoreController {
        self.replica.controller().expect("the only core leads")
    }

    fn refused(&self) -> usize {
        let refused = |outcome: &&Outcome| matches!(outcome, Err(StoreError::TooManyRequests));
        self.responses.iter().filter(refused).count()
    }

    /// Requests without a response.
    fn waiting(&self) -> usize {
        self.next_request_id as usize - 1 - self.responses.len()
    }
}

fn put(key: &str, lease: i64, bytes: usize) -> Operation {
    Operation::Put(Put {
        key: Bytes::copy_from_slice(key.as_bytes()),
        value: vec![0; bytes].into(),
        lease,
        previous: false,
        ignore_value: false,
        ignore_lease: false,
    })
}

#[test]
fn what_waits_for_the_disk_is_bounded() {
    const REQUESTS: usize = 150_000;
    type Make = fn(usize) -> Request;
    let cases: [(&str, Make, usize); 6] = [
        (
            "grants",
            |number| Request::LeaseGrant { id: number as i64 + 1, ttl: 60, random: 1 },
            limits::CONTROLS,
        ),
        (
            "documents",
            |number| Request::PutDocument {
                name: Bytes::from(format!("document {number}")),
                content: Bytes::from_static(&[0; 10_000]),
                expected: None,
            },
            limits::CONTROL_BYTES / 10_000 + 1,
        ),
        (
            "puts",
            |number| Request::Transact(Transaction::of(put(&format!("{number}"), 0, 10))),
            limits::UNCOMMITTED_REVISIONS as usize + 1,
        ),
        (
            "large puts",
            |number| Request::Transact(Transaction::of(put(&format!("{number}"), 0, 100_000))),
            limits::UNCOMMITTED_BYTES / 100_000 + 1,
        ),
        (
            "deletions of what is not committed",
            |number| {
                let delete = |key: String| DeleteRange {
                    range: KeyRange::Single(Bytes::from(key)),
                    previous: false,
                };
                let operation = match number {
                    0 => put("key", 0, 10),
                    1 => Operation::DeleteRange(delete("key".to_owned())),
                    // It finds an uncommitted tombstone, so its response has to wait.
                    _ => Operation::DeleteRange(delete("key".to_owned())),
                };
                Request::Transact(Transaction::of(operation))
            },
            limits::PENDING_RESPONSES,
        ),
        ("the newest of a key", |_| Request::Compact { revision: 1, physical: false }, 1),
    ];
    for (name, make, most) in cases {
        let mut store = Stalled::new();
        for number in 0..REQUESTS {
            store.request(make(number));
        }
        assert!(store.waiting() <= most, "{name}: {} wait", store.waiting());
        assert!(store.waiting() > 0, "{name}: the disk does stand still");
        if most > 1 {
            assert_eq!(store.waiting() + store.refused(), REQUESTS, "{name}");
        }
        assert!(store.controller().sequencer().in_flight() <= 4, "{name}");
    }
}

#[test]
fn leases_that_run_out_wait_for_the_disk_in_the_heap() {
    let mut store = Stalled::new();
    for id in 1..=3000 {
        store.request(Request::LeaseGrant { id, ttl: 2, random: 1 });
    }
    // They are granted, and then the disk stands still.
    store.complete_writes(0);
    assert_eq!(store.responses.len(), 3000);
    for seconds in 3..1000 {
        store.pass_time(seconds * 1000);
    }
    assert_eq!(store.controller().lease_count(), 3000, "nothing has ended");
    assert!(store.controller().waiting() <= 3 * 256, "{} wait", store.controller().waiting());
    // The disk goes on: all of them end, one bunch after the other.
    for seconds in 1000..1100 {
        store.pass_time(seconds * 1000);
        store.complete_writes(seconds * 1000);
    }
    assert_eq!(store.controller().lease_count(), 0);
}

#[test]
fn over_the_quota_only_what_frees_is_let_through() {
    let mut store = Stalled::new();
    store.replica.shared().set_quota_bytes(1000);
    let everything =
        || Operation::DeleteRange(DeleteRange { range: KeyRange::prefix(b""), previous: false });
    for round in 0..3 {
        for number in 0..10 {
            store.request(Request::Transact(Transaction::of(put(&format!("{number}"), 0, 300))));
        }
        // Three puts leave 903 bytes: the fourth is let in, as it was below before it.
        let refused = |outcome: &&Outcome| matches!(outcome, Err(StoreError::NoSpace));
        assert_eq!(store.responses.iter().filter(refused).count(), 6 * (round + 1));
        assert!(store.replica.shared().no_space());
        store.request(Request::LeaseGrant { id: 7, ttl: 60, random: 1 });
        assert_matches!(store.responses.pop(), Some(Err(StoreError::NoSpace)));
        let name = "alarm".into();
        let content = Bytes::new();
        store.request(Request::PutDocument { name, content, expected: None });
        let mixed = vec![everything(), put("a", 0, 1)];
        let mixed = Transaction { success: mixed, ..Transaction::default() };
        store.request(Request::Transact(mixed));
        assert!(matches!(store.responses.pop(), Some(Err(StoreError::NoSpace))), "it may add");
        store.request(Request::Transact(Transaction::of(everything())));
        assert!(!store.replica.shared().no_space(), "room again");
    }
    store.replica.shared().set_quota_bytes(0);
    for number in 0..10 {
        store.request(Request::Transact(Transaction::of(put(&format!("{number}"), 0, 300))));
    }
    assert!(!store.replica.shared().no_space(), "no quota, no limit");
}

#[test]
fn no_turn_deletes_many_keys_of_revoked_leases() {
    // Tests have thresholds of a few keys.
    const KEYS: [usize; 9] = [1, 2, 2, 2, 2, 2, 2, 200, 2];
    let mut store = Stalled::new();
    for (lease, keys) in (1..).zip(KEYS) {
        store.request(Request::LeaseGrant { id: lease, ttl: 600, random: 1 });
        store.complete_writes(0);
        for key in 0..keys {
            let put = put(&format!("{key}/{lease}"), lease, 1);
            store.request(Request::Transact(Transaction::of(put)));
            store.complete_writes(0);
        }
    }
    store.request(Request::Transact(Transaction::of(put("5/kept", 0, 1))));
    store.complete_writes(0);
    assert!(store.responses.drain(..).all(|outcome| outcome.is_ok()));
    (1..=KEYS.len() as i64).for_each(|id| store.request(Request::LeaseRevoke { id }));
    let live = |store: &Stalled| store.replica.shard.mvcc().usage().live_keys;
    for _ in 0..400 {
        let before = live(&store);
        let mut out = Output::default();
        store.replica.work_slice(0, &mut out);
        for offloaded in std::mem::take(&mut out.heavy) {
            store.replica.evaluated(offloaded.run(), 0, &mut out);
        }
        store.complete_writes(0);
        assert!(before - live(&store) < 8, "{} keys in one turn", before - live(&store));
    }
    assert_eq!(store.responses.iter().filter(|outcome| outcome.is_ok()).count(), KEYS.len());
    assert_eq!((live(&store), store.controller().lease_count()), (1, 0));
}

#[test]
fn a_burst_of_revocations_is_batched() {
    const LEASES: usize = 3000;
    let mut store = Stalled::new();
    for id in 1..=LEASES as i64 {
        store.request(Request::LeaseGrant { id, ttl: 600, random: 1 });
    }
    store.complete_writes(0);
    assert_eq!(store.responses.drain(..).filter(Result::is_ok).count(), LEASES);
    for id in 1..=LEASES as i64 {
        store.request(Request::LeaseRevoke { id });
    }
    assert!(store.responses.is_empty(), "none is refused");
    for _ in 0..2 + LEASES / crate::limits::REVOKED_AT_ONCE {
        store.pass_time(0);
        store.complete_writes(0);
    }
    assert_eq!(store.responses.drain(..).filter(Result::is_ok).count(), LEASES);
}
