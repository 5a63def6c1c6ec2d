//! A watch: a cursor into the store's history.

use std::future::{self, poll_fn};
use std::rc::Rc;
use std::task::{Context, Poll, Waker, ready};

use bytes::Bytes;
use futures_util::future::{FutureExt as _, LocalBoxFuture};
use mainstay_runtime::memory;

use super::core::CoreState;
use super::disk::HistoryError;
use crate::error::StoreError;
use crate::limits;
use crate::mvcc::Lookup;
use crate::record::Revision;
use crate::request::{WatchBatch, WatchRequest};
use crate::watch::{Backlog, FromLog, Step, WatcherId, bytes_of_record};

/// A cursor into the store's history.
///
/// It buffers no events: a watcher that is not polled costs a few hundred bytes however far it
/// falls behind.
pub struct Watcher {
    core: Rc<CoreState>,
    id: WatcherId,
    created_revision: Revision,
    /// A WAL read in progress.
    from_log: Option<LocalBoxFuture<'static, LogRead>>,
}

type LogRead = Result<(WatchBatch, Option<Rest>), StoreError>;

/// Events from the WAL that the cursor has passed, and whose previous values are not read yet.
struct Rest {
    from_log: FromLog,
    /// How many lookups have been found to fit.
    at_once: usize,
}

impl Watcher {
    pub(super) fn start(core: Rc<CoreState>, request: WatchRequest) -> Result<Watcher, StoreError> {
        let created_revision = core.shared().committed_revision();
        let id = core.drive(|replica, _| replica.subscribe(&request, created_revision))?;
        Ok(Watcher { core, id, created_revision, from_log: None })
    }

    /// The store's revision when the watch started. Without a start revision, all events are later.
    pub fn created_revision(&self) -> Revision {
        self.created_revision
    }

    /// Waits for the next events, in revision order: whole revisions, at least one, and about
    /// `max_bytes` at most. Cancel-safe.
    ///
    /// # Errors
    /// `Compacted` if the next revision has been compacted, and `HistoryUnreadable` if it is only
    /// on a disk that is damaged or stalled, or too large for the memory budget.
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
                return Poll::Ready(self.within_budget(batch));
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
                Step::Batch(batch) => return Poll::Ready(self.within_budget(batch)),
                Step::Wait => assert!(synced.is_some(), "a watcher that waits has no events"),
                Step::Behind { from_revision } => {
                    let read = read_log(self.core.clone(), self.id, from_revision, max_bytes);
                    self.from_log = Some(Box::pin(read));
                }
                Step::Compacted { compacted } => {
                    return Poll::Ready(Err(StoreError::Compacted { requested: 0, compacted }));
                }
            }
        }
    }

    /// Whether the last batch was the watcher's whole backlog. If so, its next event wakes `waker`.
    pub fn wait_if_synced(&self, waker: &Waker) -> bool {
        self.from_log.is_none() && self.core.wait_if_synced(self.id, waker)
    }

    /// The events that it has not had. `None` if there are none, or while it reads the WAL.
    pub fn backlog(&self) -> Option<Backlog> {
        self.core.with_hub(|hub| hub.backlog(self.id)).filter(|_| self.from_log.is_none())
    }

    /// Moves past the [`backlog`](Watcher::backlog), whose events the caller has from a watcher with
    /// an equal one. The next event wakes `waker`.
    pub fn skip_backlog(&mut self, waker: &Waker) {
        self.core.with_hub(|hub| hub.skip_backlog(self.id));
        self.core.mark_synced(self.id);
        self.core.wait_if_synced(self.id, waker);
    }

    /// Ends the watch if there is no room for its reader's copy of a batch. A revision cannot be split,
    /// and that of a range deletion has no limit.
    fn within_budget(&mut self, batch: WatchBatch) -> Result<WatchBatch, StoreError> {
        let [_, .., last] = &batch.events[..] else { return Ok(batch) };
        let records =
            batch.events.iter().flat_map(|event| event.previous.iter().chain([&event.record]));
        let bytes = records.map(bytes_of_record).sum();
        if bytes <= limits::LOOKUP_BYTES || memory::claim(bytes, bytes) {
            return Ok(batch);
        }
        let error = no_room(last.record.mod_revision());
        self.from_log = Some(Box::pin(future::ready(Err(error.clone()))));
        Err(error)
    }

    fn poll_log(
        &mut self,
        context: &mut Context<'_>,
    ) -> Poll<Result<Option<WatchBatch>, StoreError>> {
        let Some(from_log) = &mut self.from_log else { return Poll::Ready(Ok(None)) };
        let mut read = ready!(from_log.as_mut().poll(context));
        self.from_log = match &mut read {
            Ok((_, rest)) => {
                rest.take().map(|rest| read_rest(self.core.clone(), rest).boxed_local())
            }
            // The error is permanent: the cursor may have moved past undelivered events.
            Err(error) => Some(Box::pin(future::ready(Err(error.clone())))),
        };
        Poll::Ready(read.map(|(batch, _)| Some(batch)))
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

/// Reads events that are no longer in memory from the WAL.
async fn read_log(
    core: Rc<CoreState>,
    id: WatcherId,
    from_revision: Revision,
    max_bytes: usize,
) -> LogRead {
    // Load this before the read, during which uncommitted entries may be overwritten.
    let committed = core.shared().committed_revision();
    let range = core.with_hub(|hub| hub.range(id).clone());
    let read =
        core.history.page(&range, from_revision, committed, limits::WATCH_DISK_READ_TIMEOUT).await;
    let page = read.map_err(|error| {
        // A compacted revision may have left the WAL; report that as `Compacted`.
        let compacted = core.shared().compacted_revision();
        // A received snapshot lacks the events of the compaction revision too.
        let is_released = matches!(error, HistoryError::Released { .. });
        if from_revision < compacted + Revision::from(is_released) {
            StoreError::Compacted { requested: 0, compacted: compacted.max(from_revision + 1) }
        } else {
            unreadable(error)
        }
    })?;
    let from_log = core.with_hub(move |hub| hub.deliver_page(id, &page, max_bytes));
    with_previous(core, from_log, limits::LOOKUPS_AT_ONCE).await
}

/// Looks up the previous version of each event's key, for as many revisions as fit a batch.
async fn with_previous(core: Rc<CoreState>, from_log: FromLog, mut at_once: usize) -> LogRead {
    let FromLog { mut batch, previous_missing } = from_log;
    let mut missing = &previous_missing[..];
    let mut bytes = 0;
    while let Some(&first) = missing.first() {
        let revision = batch.events[first].record.mod_revision();
        let start = batch.events.partition_point(|event| event.record.mod_revision() < revision);
        if bytes >= limits::LOOKUP_BYTES / 2 && start > previous_missing[0] {
            let events = batch.events.split_off(start);
            let rest = FromLog {
                batch: WatchBatch { revision: batch.revision, events },
                previous_missing: missing.iter().map(|number| number - start).collect(),
            };
            batch.revision = revision - 1;
            return Ok((batch, Some(Rest { from_log: rest, at_once })));
        }
        let compacted = core.shared().compacted_revision();
        let count = missing.len().min(at_once);
        let mut numbers = missing[..count].to_vec();
        let before = |number: usize| batch.events[number].record.mod_revision() - 1;
        numbers.retain(|&number| before(number) >= compacted.max(1));
        let lookup = |&number: &usize| Lookup {
            key: Bytes::copy_from_slice(batch.events[number].record.key()),
            revision: before(number),
        };
        let lookups = numbers.iter().map(lookup).collect();
        let max_bytes = if count == 1 { usize::MAX } else { limits::LOOKUP_BYTES };
        let timeout = limits::WATCH_DISK_READ_TIMEOUT;
        let found = core.history.versions(lookups, batch.revision, timeout, max_bytes).await;
        if core.shared().compacted_revision() > compacted {
            // A concurrent compaction may have removed those versions, so retry.
            continue;
        }
        let Some(found) = found.map_err(unreadable)? else {
            at_once = count.div_ceil(8);
            continue;
        };
        missing = &missing[count..];
        let new_bytes: usize = found.iter().flatten().map(bytes_of_record).sum();
        bytes += new_bytes;
        if bytes > limits::LOOKUP_BYTES && !memory::claim(new_bytes, bytes) {
            return Err(no_room(revision));
        }
        for (number, found) in numbers.into_iter().zip(found) {
            batch.events[number].previous = found.filter(|record| !record.is_tombstone());
        }
    }
    Ok((batch, None))
}

/// Continues with the events that did not fit the last batch. The reader may have taken its time.
async fn read_rest(core: Rc<CoreState>, Rest { from_log, at_once }: Rest) -> LogRead {
    let compacted = core.shared().compacted_revision();
    if from_log.batch.events[0].record.mod_revision() < compacted {
        return Err(StoreError::Compacted { requested: 0, compacted });
    }
    with_previous(core, from_log, at_once).await
}

fn no_room(revision: Revision) -> StoreError {
    unreadable(HistoryError::NoRoom { revision })
}

fn unreadable(error: HistoryError) -> StoreError {
    StoreError::HistoryUnreadable(error.to_string())
}
