use bytes::Bytes;
use proptest::prelude::*;

use super::*;
use crate::effect::{Batch, Change, Control, Effect, Item};
use crate::peer::frame::Reader;
use crate::peer::{NEWEST_VERSION, Outbox, wire};
use crate::record::Record;
use crate::request::{Compare, Comparison, Put};

const POD: &str = "/registry/pods/default/web";
const SECRET: &str = "/registry/secrets/default/web";

fn noise(seed: u64, bytes: usize) -> Vec<u8> {
    let word = |number: u64| xxhash_rust::xxh3::xxh3_64_with_seed(&number.to_le_bytes(), seed);
    (0..).flat_map(|number| word(number).to_le_bytes()).take(bytes).collect()
}

fn append_of(item: Item) -> PeerMessage {
    let revision_after = 1 + i64::from(matches!(item, Item::Effect(_)));
    let batch = Batch { index: 1, term: 1, revision_before: 1, revision_after, items: vec![item] };
    let mut data = crate::log::encode::encode(&batch).payload.to_vec();
    data.extend([1, revision_after].map(i64::to_le_bytes).concat());
    let entries = vec![Entry { index: 1, term: 1, kind: EntryKind::Normal, data: data.into() }];
    let body = Body::Append { prev_index: 0, prev_term: 0, entries, commit: 0 };
    PeerMessage::Raft(mainstay_raft::Message { from: 1, to: 2, term: 1, incarnation: 0, body })
}

fn append(keys: &[&str], value: &[u8]) -> PeerMessage {
    let change = |key: &&str| Change {
        record: Record::new(key.as_bytes(), value, 2, 2, 1, 0),
        previous: None,
    };
    append_of(Item::Effect(Effect { revision: 2, changes: keys.iter().map(change).collect() }))
}

fn request(transaction: Transaction) -> PeerMessage {
    PeerMessage::Request { number: 1, request: Request::Transact(transaction) }
}

fn put(key: &'static str, value: &[u8]) -> Transaction {
    let key = key.into();
    let value = Bytes::copy_from_slice(value);
    Transaction::of(Operation::Put(Put {
        key,
        value,
        lease: 0,
        previous: false,
        ignore_value: false,
        ignore_lease: false,
    }))
}

struct Connection(Outbox, Reader);

impl Connection {
    fn new() -> Connection {
        let mut outbox = Outbox::default();
        let mut reader = Reader::default();
        outbox.connect(NEWEST_VERSION);
        outbox.set_heard(true);
        reader.agree(NEWEST_VERSION);
        Connection(outbox, reader)
    }

    /// Checks that the messages arrive, and returns the bytes that they take.
    fn carry(&mut self, messages: &[PeerMessage]) -> usize {
        let Connection(outbox, reader) = self;
        messages.iter().for_each(|message| drop(outbox.push(message)));
        let mut bytes = 0;
        let mut received = Vec::new();
        while !outbox.is_empty() {
            let mut batch = Vec::new();
            outbox.fill(&mut batch);
            bytes += batch.len();
            for chunk in batch.chunks(50_000) {
                reader.space()[..chunk.len()].copy_from_slice(chunk);
                reader.filled(chunk.len());
                received.extend(
                    std::iter::from_fn(|| reader.next_message().unwrap()).map(|one| one.payload),
                );
            }
        }
        let plain =
            |message| wire::encode(message, NEWEST_VERSION).unwrap().into_received().payload;
        let mut sent: Vec<Bytes> = messages.iter().map(plain).collect();
        sent.sort();
        received.sort();
        assert!(sent == received);
        bytes
    }
}

#[test]
fn a_repeated_object_takes_few_bytes() {
    let value = noise(1, 8_000);
    for message in [[append(&[POD], &value)], [request(put(POD, &value))]] {
        let mut connection = Connection::new();
        connection.carry(&message);
        let bytes = connection.carry(&message);
        assert!(bytes < 200, "{bytes} bytes");
    }
}

#[test]
fn no_length_depends_on_whether_a_secret_was_guessed() {
    let secrets: [fn(&[u8]) -> PeerMessage; 7] = [
        |value| append(&[SECRET], value),
        |value| append(&[POD, SECRET], value),
        |value| append(&["/service/database/config"], value),
        |value| {
            append_of(Item::Control(Control::Document {
                name: POD.into(),
                content: value.to_vec().into(),
            }))
        },
        |value| request(put(SECRET, value)),
        |value| request(Transaction::of(Operation::Transaction(put(SECRET, value)))),
        |value| {
            let range = KeyRange::Single(SECRET.into());
            let target = CompareTarget::Value(value.to_vec().into());
            let compares = vec![Compare { range, comparison: Comparison::Equal, target }];
            request(Transaction { compares, ..put(POD, b"") })
        },
    ];
    for (number, secret) in secrets.into_iter().enumerate() {
        let lengths = |seed| {
            let mut connection = Connection::new();
            let guess = |seed| append(&[POD], &noise(seed, 2_000));
            [guess(1), secret(&noise(seed, 2_000)), guess(2)].map(|one| connection.carry(&[one]))
        };
        assert_eq!([lengths(1), lengths(2)], [lengths(3); 2], "case {number}");
    }
}

#[test]
fn a_frame_that_expands_too_far_is_refused() {
    for (extra, is_taken) in [(0, true), (1, false), (4 << 20, false)] {
        let plain = vec![0; limits::COMPRESSED_FRAME_BYTES + extra];
        let compressed = Compressor::default().compress(&plain).to_vec();
        assert_eq!(Decompressor::default().decompress(&compressed).is_some(), is_taken);
    }
    assert!(Decompressor::default().decompress(b"no zstd stream").is_none());
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(16))]

    #[test]
    fn interleaved_frames_arrive_whole(shapes in prop::collection::vec((0..4u64, 0..300_000usize, 0..3), 1..24)) {
        let message = |&(seed, bytes, kind)| match kind {
            0 => append(&[POD], &noise(seed, bytes)),
            1 => append(&[SECRET], &noise(seed, bytes)),
            _ => request(put(POD, &noise(seed, bytes))),
        };
        Connection::new().carry(&Vec::from_iter(shapes.iter().map(message)));
    }
}
