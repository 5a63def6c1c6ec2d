//! Benchmarks for the layers that every write passes in both APIs: HTTP/2 and the shard.

use std::hint::black_box;

use bytes::Bytes;
use mainstay_engine::request::{
    Compare, CompareTarget, Comparison, KeyRange, Operation, Put, Transaction,
};
use mainstay_engine::shard::{Outcome, Shard};
use mainstay_net::http2::{Connection, Event, PREFACE};

use super::work::{LEASE, Work};

/// Frame types, each with its end flag (RFC 9113, section 6).
const DATA: [u8; 2] = [0, 1];
const HEADERS: [u8; 2] = [1, 4];
const SETTINGS: [u8; 2] = [4, 0];
const WINDOW_UPDATE: [u8; 2] = [8, 0];

fn frame(kind: [u8; 2], stream: u32, payload: &[u8]) -> Vec<u8> {
    [&(payload.len() as u32).to_be_bytes()[1..], &kind, &stream.to_be_bytes(), payload].concat()
}

/// Receives a Lease and echoes it back.
pub(crate) fn http2_request() -> Work {
    let path = b"/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/node-1";
    // `:method`, `:scheme` and `:path`, by their static table indexes.
    let fields = [&b"\x02\x03PUT\x87\x04"[..], &[path.len() as u8], path].concat();
    let window = frame(WINDOW_UPDATE, 0, &(1_u32 << 30).to_be_bytes());
    let hello = [PREFACE, &frame(SETTINGS, 0, &[]), &window].concat();
    let mut connection = Connection::default();
    connection.receive(&mut &hello[..]).expect("a beginning");
    let (head, ()) = http::Response::new(()).into_parts();
    let mut stream = 1;
    Box::new(move || {
        let sent =
            [frame(HEADERS, stream, &fields), frame(DATA, stream, LEASE.as_bytes())].concat();
        stream += 2;
        let mut rest = &sent[..];
        while let Some(event) = connection.receive(&mut rest).expect("a request") {
            if let Event::Data { stream, data, .. } = black_box(event) {
                connection.consume(stream, data.len() as u32);
                connection.respond(stream, &head, Default::default(), false);
                connection.send_data(stream, data, true);
            }
        }
        assert!(connection.output().take().ends_with(LEASE.as_bytes()));
    })
}

/// A compare-and-swap on one key, followed by eviction of the previous version.
pub(crate) fn transaction() -> Work {
    let key = Bytes::from_static(b"/registry/leases/kube-node-lease/node-1");
    let mut shard = Shard::default();
    let mut revision = 0;
    Box::new(move || {
        let range = KeyRange::Single(key.clone());
        let target = CompareTarget::Mod(revision);
        let put = Put {
            key: key.clone(),
            value: LEASE.into(),
            lease: 0,
            previous: false,
            ignore_value: false,
            ignore_lease: false,
        };
        let transaction = Transaction {
            compares: vec![Compare { range, comparison: Comparison::Equal, target }],
            success: vec![Operation::Put(put)],
            failure: Vec::new(),
        };
        let outcome = shard.evaluate(0, transaction, revision, &mut || revision + 1);
        assert!(matches!(outcome, Outcome::Done(done) if done.effect.is_some()));
        revision += 1;
        shard.settle(revision);
        shard.evict(revision, 2);
    })
}
