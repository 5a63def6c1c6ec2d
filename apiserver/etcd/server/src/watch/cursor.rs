//! The part of a watcher that each of its events touches.

use bytes::Bytes;
use mainstay_engine::request::WatchBatch;
use mainstay_engine::{Revision, Watcher};
use mainstay_net::usage::OpenWatch;
use mainstay_proto::ResponseHeader;
use mainstay_runtime::thread::offload;

use super::message;
use crate::{EtcdServer, limits};

pub(super) struct Cursor {
    pub(super) watch_id: i64,
    pub(super) watcher: Watcher,
    pub(super) fragment: bool,
    /// It has had no events since the last interval, so it is due a progress notification.
    pub(super) silent: bool,
    /// The revision that its last batch reached.
    pub(super) delivered: Revision,
    /// The revision of its last event; 0 for none.
    pub(super) latest_event: Revision,
    pub(super) open: OpenWatch,
    /// A [large](is_large) batch that the dispatcher has read, and left to the stream.
    pub(super) unsent: Option<Box<WatchBatch>>,
}

/// Whether a batch is too large to encode on the executor. One revision is never split.
pub(super) fn is_large(batch: &WatchBatch) -> bool {
    batch.events.len() > limits::INLINE_ITEMS
        || message::may_exceed(&batch.events, limits::INLINE_RESPONSE_BYTES)
}

impl Cursor {
    /// The revision up to which everything has been sent, provided that every returned batch was.
    pub(super) fn position(&mut self) -> Revision {
        if self.unsent.is_none() {
            self.delivered = self.delivered.max(self.watcher.synced_revision().unwrap_or(0));
        }
        self.delivered
    }

    /// Calls `send` with the messages for the watcher's next batch.
    #[inline]
    pub(super) fn deliver(
        &mut self,
        server: &EtcdServer,
        batch: &WatchBatch,
        mut send: impl FnMut(Bytes),
    ) {
        let Some(header) = self.advance(server, batch) else { return };
        match self.fragment_bytes(server, batch) {
            Some(limit) => {
                message::fragments(header, self.watch_id, &batch.events, limit)
                    .into_iter()
                    .for_each(send);
            }
            None => {
                send(server.recent_events.borrow_mut().events(
                    header,
                    self.watch_id,
                    &batch.events,
                ));
            }
        }
    }

    /// Like [`deliver`](Cursor::deliver), with the messages encoded on another thread.
    pub(super) fn deliver_large(
        &mut self,
        server: &EtcdServer,
        batch: WatchBatch,
    ) -> impl Future<Output = Vec<Bytes>> + use<> {
        let header = self.advance(server, &batch);
        let watch_id = self.watch_id;
        let limit = self.fragment_bytes(server, &batch);
        let encode = move || match (header, limit) {
            (None, _) => Vec::new(),
            (Some(header), None) => vec![message::events(header, watch_id, &batch.events)],
            (Some(header), Some(limit)) => {
                message::fragments(header, watch_id, &batch.events, limit)
            }
        };
        // The store has found room for the copy before it returned the batch.
        offload(move || mainstay_request::without_request(encode))
    }

    /// Moves past a batch. Returns the header of its messages, if it has events.
    #[inline]
    fn advance(&mut self, server: &EtcdServer, batch: &WatchBatch) -> Option<ResponseHeader> {
        self.delivered = self.delivered.max(batch.revision);
        let last = batch.events.last()?;
        self.open.payer().resume();
        self.latest_event = last.record.mod_revision();
        self.silent = false;
        server.metrics.events_total.add(batch.events.len() as u64);
        Some(server.header(batch.revision))
    }

    /// The size of the fragments, if the batch is sent in fragments.
    #[inline]
    fn fragment_bytes(&self, server: &EtcdServer, batch: &WatchBatch) -> Option<usize> {
        let limit = limits::message_bytes(server.options.request_bytes);
        (self.fragment && message::may_exceed(&batch.events, limit)).then_some(limit)
    }
}
