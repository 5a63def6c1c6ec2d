//! A watch: a cursor into the store's history.

use std::future::{self, poll_fn};
use std::rc::Rc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::LocalBoxFuture;

use super::core::CoreState;
use super::disk::HistoryError;
use super::timer::sleep;
use crate::error::StoreError;
use crate::limits;
use crate::mvcc::Lookup;
use crate::record::Revision;
use crate::request::{WatchBatch, WatchRequest};
use crate::watch::{FromLog, Step, WatcherId};

/// Delay before rereading a revision that is about to reach the WAL.
const RETRY_DELAY: Duration = Duration::from_millis(2);

/// A cursor into the store's history.
///
/// It buffers no events: a watcher that is not polled costs a few hundred bytes however far it
/// falls behind.
pub struct Watcher {
    core: Rc<CoreState>,
    id: WatcherId,
    created_revision: Revision,
    /// The size of the next WAL read.
    log_bytes: usize,
    /// A WAL read in progress.
    from_log: Option<LocalBoxFuture<'static, Result<Option<WatchBatch>, StoreError>>>,
}

impl Watcher {
    pub(super) fn start(core: Rc<CoreState>, request: WatchRequest) -> Result<Watcher, StoreError> {
        let created_revision = core.shared().committed_revision();
        let id = core.drive(|replica, _| replica.subscribe(&request, created_revision))?;
        Ok(Watcher {
            core,
            id,
            created_revision,
            log_bytes: limits::WATCH_LOG_BYTES,
            from_log: None,
        })
    }

    /// The store's revision when the watch started. Without a start revision, all events are later.
    pub fn created_revision(&self) -> Revision {
        self.created_revision
    }

    /// Waits for the next events, in revision order: whole revisions, at least one, and about
    /// `max_bytes` at most. Cancel-safe.
    ///
    /// # Errors
    /// `Compacted` if the next revision has been compacted.
    pub async fn next(&mut self, max_bytes: usize) -> Result<WatchBatch, StoreError> {
        poll_fn(|context| self.poll_next(context, max_bytes)).await
    }

    /// The polling form of [`next`](Watcher::next).
    pub fn poll_next(
        &mut self,
        context: &mut Context<'_>,
        max_bytes: usize,
    ) -> Poll<Result<WatchBatch, StoreError>> {
        loop {
            if let Some(batch) = ready!(self.poll_log(context))? {
                self.log_bytes = next_log_bytes(self.log_bytes, &batch, max_bytes);
                return Poll::Ready(Ok(batch));
            }
            if self.core.wait_if_synced(self.id, context.waker()) {
                return Poll::Pending;
            }
            let (step, synced) = self
                .core
                .with_hub(|hub| (hub.next(self.id, max_bytes), hub.synced_revision(self.id)));
            if synced.is_some() {
                self.core.mark_synced(self.id);
            }
            match step {
                Step::Batch(batch) => return Poll::Ready(Ok(batch)),
                Step::Wait => assert!(synced.is_some(), "a watcher that waits has no events"),
                Step::Behind { from_revision } => {
                    let read = read_log(
                        self.core.clone(),
                        self.id,
                        from_revision,
                        self.log_bytes,
                        max_bytes,
                    );
                    self.from_log = Some(Box::pin(read));
                }
                Step::Compacted { compacted } => {
                    return Poll::Ready(Err(StoreError::Compacted { requested: 0, compacted }));
                }
            }
        }
    }

    fn poll_log(
        &mut self,
        context: &mut Context<'_>,
    ) -> Poll<Result<Option<WatchBatch>, StoreError>> {
        let Some(from_log) = &mut self.from_log else { return Poll::Ready(Ok(None)) };
        let read = ready!(from_log.as_mut().poll(context));
        self.from_log = match &read {
            Ok(_) => None,
            // The error is permanent: the cursor may have moved past undelivered events.
            Err(error) => Some(Box::pin(future::ready(Err(error.clone())))),
        };
        Poll::Ready(read)
    }

    /// The revision up to which all events have been delivered, for progress notifications; `None`
    /// while events are pending.
    pub fn synced_revision(&self) -> Option<Revision> {
        if self.from_log.is_some() {
            return None;
        }
        self.core.receive_commits();
        self.core.with_hub(|hub| hub.synced_revision(self.id))
    }
}

impl Drop for Watcher {
    fn drop(&mut self) {
        self.core.forget_watcher(self.id);
    }
}

/// Adapts the read size. Data beyond a full batch is read again, so a watcher that matches most
/// events reads little at a time and a selective one reads more.
fn next_log_bytes(log_bytes: usize, batch: &WatchBatch, max_bytes: usize) -> usize {
    let bytes: usize = batch.events.iter().map(|event| event.record.key_and_value().len()).sum();
    let next = if bytes >= max_bytes / 4 { log_bytes / 2 } else { log_bytes * 2 };
    next.max(max_bytes).clamp(1, limits::WATCH_LOG_BYTES)
}

/// Reads events that are no longer in memory from the WAL. `None` means retry.
async fn read_log(
    core: Rc<CoreState>,
    id: WatcherId,
    from_revision: Revision,
    log_bytes: usize,
    max_bytes: usize,
) -> Result<Option<WatchBatch>, StoreError> {
    // Load this before the read, during which uncommitted entries may be overwritten.
    let committed = core.shared().committed_revision();
    let read = core.history.read_from(from_revision, log_bytes).await;
    let batches = read.map_err(|error| {
        // A compacted revision may have left the WAL; report that as `Compacted`.
        let compacted = core.shared().compacted_revision();
        // A received snapshot lacks the events of the compaction revision too.
        let is_released = matches!(error, HistoryError::Released { .. });
        match from_revision < compacted + Revision::from(is_released) {
            true => {
                StoreError::Compacted { requested: 0, compacted: compacted.max(from_revision + 1) }
            }
            false => unreadable(error),
        }
    })?;
    let batches: Vec<_> =
        batches.into_iter().take_while(|batch| batch.revision_after <= committed).collect();
    if batches.first().is_none_or(|batch| batch.revision_before >= from_revision) {
        // The revision is not durable yet, or a segment was just released.
        sleep(RETRY_DELAY).await;
        return Ok(None);
    }
    let from_log = core.with_hub(move |hub| hub.deliver_from_log(id, &batches, max_bytes));
    with_previous(&core, from_log).await.map(Some)
}

/// Looks up the previous version of each event's key.
async fn with_previous(core: &CoreState, from_log: FromLog) -> Result<WatchBatch, StoreError> {
    let FromLog { mut batch, mut previous_missing } = from_log;
    while !previous_missing.is_empty() {
        let compacted = core.shared().compacted_revision();
        let first = previous_missing.len().saturating_sub(limits::LOOKUPS_AT_ONCE);
        let mut numbers = previous_missing[first..].to_vec();
        let before = |number: usize| batch.events[number].record.mod_revision() - 1;
        numbers.retain(|&number| before(number) >= compacted.max(1));
        let lookup = |&number: &usize| Lookup {
            key: Bytes::copy_from_slice(batch.events[number].record.key()),
            revision: before(number),
        };
        let found = core.history.look_up(numbers.iter().map(lookup).collect()).await;
        if core.shared().compacted_revision() > compacted {
            // A concurrent compaction may have removed those versions, so retry.
            continue;
        }
        previous_missing.truncate(first);
        for (number, found) in numbers.into_iter().zip(found.map_err(unreadable)?) {
            batch.events[number].previous = found.filter(|record| !record.is_tombstone());
        }
    }
    Ok(batch)
}

fn unreadable(error: HistoryError) -> StoreError {
    StoreError::HistoryUnreadable(error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::Record;
    use crate::request::Event;

    #[test]
    fn reads_shrink_while_batches_fill_and_grow_while_they_do_not() {
        let most = limits::WATCH_LOG_BYTES;
        for (before, value_bytes, after) in
            [(most, 1000, most / 2), (1000, 1000, 1000), (1000, 10, 2000), (most, 10, most)]
        {
            let record = Record::new(b"k", &vec![0; value_bytes], 2, 2, 1, 0);
            let batch = WatchBatch { revision: 2, events: vec![Event { record, previous: None }] };
            assert_eq!(next_log_bytes(before, &batch, 1000), after);
        }
    }
}
