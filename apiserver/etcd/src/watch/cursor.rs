//! The part of a watcher that each of its events touches.

use bytes::Bytes;
use mainstay_engine::request::WatchBatch;
use mainstay_engine::{Revision, Watcher};
use mainstay_net::usage::OpenWatch;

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
}

impl Cursor {
    /// The revision up to which everything has been sent, provided that every returned batch was.
    pub(super) fn position(&mut self) -> Revision {
        self.delivered = self.delivered.max(self.watcher.synced_revision().unwrap_or(0));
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
        self.delivered = self.delivered.max(batch.revision);
        let Some(last) = batch.events.last() else { return };
        self.open.payer().resume();
        (self.latest_event, self.silent) = (last.record.mod_revision(), false);
        server.metrics.events_total.add(batch.events.len() as u64);
        let header = server.header(batch.revision);
        let limit = limits::message_bytes(server.options.request_bytes);
        if self.fragment && message::may_exceed(&batch.events, limit) {
            let parts = message::fragments(header, self.watch_id, &batch.events, limit);
            parts.into_iter().for_each(send);
        } else {
            send(server.recent_events.borrow_mut().events(header, self.watch_id, &batch.events));
        }
    }
}
