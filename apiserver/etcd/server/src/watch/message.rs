//! Builds watch responses: creation, cancellation, events and progress.

use bytes::{BufMut, Bytes};
use mainstay_engine::request::Event;
use mainstay_net::grpc::{PREFIX_BYTES, encode};
use mainstay_proto::ResponseHeader;
use mainstay_proto::watch::WatchResponse;
use prost::Message;

use crate::convert;
use crate::limits::INLINE_ITEMS;

/// The number of a response's last field.
const EVENTS_FIELD: u32 = 11;

/// The watch ID in responses that concern no watcher, or all of them.
pub(super) const NO_WATCHER: i64 = -1;

pub(super) fn created(header: ResponseHeader, watch_id: i64) -> Bytes {
    encode(&WatchResponse { created: true, ..about(header, watch_id) })
}

/// A watcher that could not be created.
pub(super) fn refused(header: ResponseHeader, reason: &str) -> Bytes {
    encode(&WatchResponse {
        created: true,
        canceled: true,
        cancel_reason: reason.to_owned(),
        ..about(header, NO_WATCHER)
    })
}

/// A cancellation. An empty reason means that the client asked for it.
pub(super) fn canceled(header: ResponseHeader, watch_id: i64, cancel_reason: String) -> Bytes {
    encode(&WatchResponse { canceled: true, cancel_reason, ..about(header, watch_id) })
}

/// A cancellation because the next events were compacted. As in etcd, the header's revision is 0.
pub(super) fn compacted(header: ResponseHeader, watch_id: i64, compact_revision: i64) -> Bytes {
    encode(&WatchResponse { canceled: true, compact_revision, ..about(header, watch_id) })
}

/// A cancellation because the watcher cannot be served.
pub(super) fn broken(header: ResponseHeader, watch_id: i64, reason: &str) -> Bytes {
    let cancel_reason = reason.to_owned();
    encode(&WatchResponse { canceled: true, cancel_reason, ..about(header, watch_id) })
}

/// A progress notification: all events up to the header's revision have been sent.
pub(super) fn progress(header: ResponseHeader, watch_id: i64) -> Bytes {
    encode(&about(header, watch_id))
}

/// The events of whole revisions, in one message.
pub(super) fn events(header: ResponseHeader, watch_id: i64, events: &[Event]) -> Bytes {
    if events.len() <= INLINE_ITEMS {
        let events = events.iter().map(convert::event).collect();
        return encode(&WatchResponse { events, ..about(header, watch_id) });
    }
    // A converted event takes several times its encoding, so these are converted one at a time.
    let head = about(header, watch_id);
    let event_bytes = |event| framed_bytes(convert::event(event).encoded_len());
    let length = head.encoded_len() + events.iter().map(event_bytes).sum::<usize>();
    let mut message = Vec::with_capacity(PREFIX_BYTES + length);
    message.put_u8(0);
    message.put_u32(u32::try_from(length).expect("a message is smaller than 4 GiB"));
    head.encode_raw(&mut message);
    for event in events {
        prost::encoding::message::encode(EVENTS_FIELD, &convert::event(event), &mut message);
    }
    message.into()
}

/// The same events in messages of at most `limit` bytes, for a client that allows fragments. All
/// but the last are marked.
pub(super) fn fragments(
    header: ResponseHeader,
    watch_id: i64,
    events: &[Event],
    limit: usize,
) -> Vec<Bytes> {
    let empty = WatchResponse { fragment: true, ..about(header, watch_id) };
    let empty_bytes = empty.encoded_len();
    let mut parts = Vec::new();
    let mut part = empty.clone();
    let mut part_bytes = empty_bytes;
    for event in events.iter().map(convert::event) {
        let event_bytes = framed_bytes(event.encoded_len());
        if !part.events.is_empty() && part_bytes + event_bytes > limit {
            parts.push(encode(&std::mem::replace(&mut part, empty.clone())));
            part_bytes = empty_bytes;
        }
        part_bytes += event_bytes;
        part.events.push(event);
    }
    part.fragment = false;
    parts.push(encode(&part));
    parts
}

/// Whether a single message of these events might exceed `limit` bytes.
pub(super) fn may_exceed(events: &[Event], limit: usize) -> bool {
    /// An upper bound on the numbers, tags and lengths of a record or a message header.
    const AROUND_BYTES: usize = 128;
    let records = events.iter().flat_map(|event| event.previous.iter().chain([&event.record]));
    let bytes = records.map(|record| AROUND_BYTES + record.length());
    AROUND_BYTES + bytes.sum::<usize>() > limit
}

/// The encoded size of an event field: a one-byte tag, the length and the content.
fn framed_bytes(length: usize) -> usize {
    1 + prost::length_delimiter_len(length) + length
}

pub(super) fn about(header: ResponseHeader, watch_id: i64) -> WatchResponse {
    WatchResponse { header: Some(header), watch_id, ..WatchResponse::default() }
}

#[cfg(test)]
mod tests {
    use mainstay_engine::Record;

    use super::*;

    fn decode(bytes: &Bytes) -> WatchResponse {
        WatchResponse::decode(&bytes[5..]).expect("our own message")
    }

    #[test]
    fn large_batches_are_split_between_events_when_allowed() {
        let event = |number: i64| Event {
            record: Record::new(format!("key-{number}").as_bytes(), &[b'v'; 100], 5, 5, 1, 0),
            previous: None,
        };
        let batch: Vec<_> = (0..10).map(event).collect();
        let header = ResponseHeader { revision: 5, ..ResponseHeader::default() };
        assert_eq!(fragments(header, 3, &batch, 1 << 20), [events(header, 3, &batch)]);
        let many: Vec<_> = (0..=INLINE_ITEMS as i64).map(event).collect();
        assert_eq!(fragments(header, 3, &many, 1 << 30), [events(header, 3, &many)]);
        for limit in [1, 130, 300, 1_000] {
            let parts: Vec<_> = fragments(header, 3, &batch, limit).iter().map(decode).collect();
            assert!(parts.len() > 1, "limit {limit}");
            for (position, part) in parts.iter().enumerate() {
                assert_eq!(part.fragment, position + 1 < parts.len());
                assert_eq!(part.watch_id, 3);
                assert_eq!(part.header, Some(header));
                assert!(part.events.len() == 1 || part.encoded_len() <= limit, "limit {limit}");
            }
            let keys: Vec<_> = parts.iter().flat_map(|part| &part.events).collect();
            let expected: Vec<_> = batch.iter().map(convert::event).collect();
            assert_eq!(keys, expected.iter().collect::<Vec<_>>());
        }
    }

    #[test]
    fn control_messages() {
        let header = ResponseHeader { revision: 9, ..ResponseHeader::default() };
        let base = about(header, 4);
        for (bytes, expected) in [
            (created(header, 4), WatchResponse { created: true, ..base.clone() }),
            (canceled(header, 4, String::new()), WatchResponse { canceled: true, ..base.clone() }),
            (
                compacted(header, 4, 7),
                WatchResponse { canceled: true, compact_revision: 7, ..base.clone() },
            ),
            (
                broken(header, 4, "why"),
                WatchResponse { canceled: true, cancel_reason: "why".to_owned(), ..base.clone() },
            ),
            (progress(header, 4), base.clone()),
            (
                refused(header, "why"),
                WatchResponse {
                    created: true,
                    canceled: true,
                    cancel_reason: "why".to_owned(),
                    watch_id: -1,
                    ..base
                },
            ),
        ] {
            assert_eq!(decode(&bytes), expected);
        }
    }

    #[test]
    fn sizes_are_not_underestimated() {
        let record = Record::new(&[1; 300], &[2; 70_000], i64::MAX, i64::MAX, i64::MAX, -1);
        let batch = [Event { record: record.clone(), previous: Some(record) }];
        let cluster_id = u64::MAX;
        let member_id = u64::MAX;
        let raft_term = u64::MAX;
        let header = ResponseHeader { cluster_id, member_id, raft_term, revision: i64::MAX };
        let bytes = events(header, -2, &batch).len();
        assert!(may_exceed(&batch, bytes) && !may_exceed(&batch, bytes + 500));
    }
}
