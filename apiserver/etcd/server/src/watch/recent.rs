//! A per-core cache of encoded events. Watchers of one range are woken in sequence, and nearly all
//! need the same bytes.

use std::collections::VecDeque;

use bytes::Bytes;
use mainstay_engine::request::Event;
use mainstay_net::grpc;
use mainstay_proto::ResponseHeader;
use prost::Message;

use super::message;
use crate::limits::{WATCH_RECENT_BYTES, WATCH_RECENT_MESSAGES};

/// A few recent messages, newest first.
#[derive(Default)]
pub(crate) struct Recent(VecDeque<Sent>);

struct Sent {
    events: Vec<Event>,
    to: (ResponseHeader, i64),
    /// The encoded message; its events start at `events_at`.
    message: Bytes,
    events_at: usize,
}

impl Recent {
    /// A cached [`message::events`].
    pub(super) fn events(
        &mut self,
        header: ResponseHeader,
        watch_id: i64,
        events: &[Event],
    ) -> Bytes {
        let to = (header, watch_id);
        let head = || message::about(header, watch_id);
        if let Some(sent) = self.0.iter().find(|sent| are_same(&sent.events, events)) {
            return if sent.to == to {
                sent.message.clone()
            } else {
                grpc::encode_with(&head(), &sent.message[sent.events_at..])
            };
        }
        let message = message::events(header, watch_id, events);
        if message.len() <= WATCH_RECENT_BYTES {
            let events_at = grpc::PREFIX_BYTES + head().encoded_len();
            self.0.truncate(WATCH_RECENT_MESSAGES - 1);
            self.0.push_front(Sent {
                events: events.to_vec(),
                to,
                message: message.clone(),
                events_at,
            });
        }
        message
    }
}

/// Compares records by identity, so that a watcher is sent only what the store returned for it.
fn are_same(these: &[Event], those: &[Event]) -> bool {
    let is_same = |(this, that): (&Event, &Event)| {
        this.record.is(&that.record)
            && match (&this.previous, &that.previous) {
                (Some(this), Some(that)) => this.is(that),
                (this, that) => this.is_none() && that.is_none(),
            }
    };
    these.len() == those.len() && these.iter().zip(those).all(is_same)
}

#[cfg(test)]
mod tests {
    use mainstay_engine::Record;
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn what_is_not_too_large_is_encoded_once() {
        for (bytes, is_shared) in [(1000, true), (WATCH_RECENT_BYTES, false)] {
            let record = Record::new(b"key", &vec![1; bytes], 5, 5, 1, 0);
            let events = [Event { record, previous: None }];
            let mut recent = Recent::default();
            let [first, second] =
                [0; 2].map(|id| recent.events(ResponseHeader::default(), id, &events));
            assert_eq!(first.as_ptr() == second.as_ptr(), is_shared);
        }
    }

    proptest! {
        #[test]
        fn each_watcher_is_sent_its_own(
            requests in prop::collection::vec(
                (127..129_i64, 0..3_i64, prop::collection::vec((0..2_usize, 0..3_usize), 1..3)),
                0..60,
            )
        ) {
            let records = [b"a", b"b"].map(|key| Record::new(key, b"value", 5, 5, 1, 0));
            let event = |&(now, before): &(usize, usize)| {
                Event { record: records[now].clone(), previous: records.get(before).cloned() }
            };
            let mut recent = Recent::default();
            for (revision, watch_id, events) in requests {
                let header = ResponseHeader { revision, ..ResponseHeader::default() };
                let events: Vec<Event> = events.iter().map(event).collect();
                let expected = message::events(header, watch_id, &events);
                prop_assert_eq!(recent.events(header, watch_id, &events), expected);
                prop_assert!(recent.0.len() <= WATCH_RECENT_MESSAGES);
            }
        }
    }
}
