//! Reads of a shard that change nothing, so that any core can perform them under a read lock.

use super::merging::{SLICE_STEPS, read_revision};
use crate::error::StoreError;
use crate::message::{Message, Slice};
use crate::replica::{Output, Replica};
use crate::request::{KeyRange, RangeRequest, RangeResponse};

impl Replica {
    /// Whether a message asks for a slice of a shard.
    pub(crate) fn is_shard_read(message: &Message) -> bool {
        matches!(message, Message::ReadSlice { .. } | Message::Count { .. })
    }

    /// Whether the shard holds every revision that was committed before this call, and every
    /// compaction.
    pub(crate) fn is_up_to_date(&self) -> bool {
        !self.awaits_snapshot()
            && self.shard.mvcc().compacted_revision() >= self.shared.compacted_revision()
    }

    /// Responds to a [shard read](Replica::is_shard_read), after a snapshot that is on its way here.
    pub(crate) fn serve_shard_read(&mut self, from: usize, message: Message, out: &mut Output) {
        if self.awaits_snapshot() {
            self.deferred_reads.push((from, message));
        } else {
            self.send(from, self.read_shard(&message), out);
        }
    }

    /// The response to a [shard read](Replica::is_shard_read).
    fn read_shard(&self, message: &Message) -> Message {
        match message {
            Message::ReadSlice { token, slice: Slice { range, revision, after, max_keys } } => {
                let result = self.readable(*revision).map(|()| {
                    let mvcc = self.shard.mvcc();
                    let mut chunk = mvcc.range_chunk(range, *revision, after.as_deref(), *max_keys);
                    if self.shard.is_ending() {
                        chunk.retain(|record| self.shard.lives(record, *revision));
                    }
                    chunk
                });
                Message::SliceRead { token: *token, result }
            }
            Message::Count { token, range, revision, resume_from } => {
                let result = self.readable(*revision).map(|()| {
                    self.shard.count_chunk(range, *revision, resume_from.as_deref(), SLICE_STEPS)
                });
                Message::Counted { token: *token, result }
            }
            other => unreachable!("not a shard read: {other:?}"),
        }
    }

    /// Like [`read_shard`](Replica::read_shard), for another core. `None` if the message has to be
    /// sent, so that it arrives after the ones that this replica has yet to receive.
    pub(crate) fn read_shard_directly(&self, message: &Message) -> Option<Message> {
        self.is_up_to_date().then(|| self.read_shard(message))
    }

    /// Takes the results of [`read_shard_directly`](Replica::read_shard_directly), each with its
    /// shard, in one step.
    pub(crate) fn receive_slices(
        &mut self,
        slices: impl Iterator<Item = (usize, Message)>,
        now_ms: u64,
        out: &mut Output,
    ) {
        slices.for_each(|(shard, slice)| self.handle(shard, slice, now_ms, out));
        self.resume(now_ms, out);
    }

    /// Answers a request for a single key of this shard. `None` if it needs another member or the
    /// log.
    pub(crate) fn range_at_hand(
        &self,
        request: &RangeRequest,
    ) -> Option<Result<RangeResponse, StoreError>> {
        let KeyRange::Single(key) = &request.range else { return None };
        let committed = self.shared.committed_revision();
        if (!request.serializable && self.shared.is_clustered()) || !self.is_up_to_date() {
            return None;
        }
        let compacted = self.shard.mvcc().compacted_revision();
        match read_revision(request.revision, committed, compacted) {
            Ok(revision) => self.point_read(request, key, revision, committed),
            Err(error) => Some(Err(error)),
        }
    }
}
