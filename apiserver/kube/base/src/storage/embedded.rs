//! [`Storage`](super::Storage) on the embedded store.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::join_all;
use mainstay_engine::request::{
    Compare, CompareTarget, Comparison, DeleteRange, Event, KeyRange, Operation, OperationResponse,
    Put, RangeRequest, RangeResponse, Transaction, TransactionResponse, WatchRequest,
};
use mainstay_engine::{Record, Store, StoreError, Watcher};
use mainstay_net::trace::Span;
use mainstay_runtime::timer;

use super::backend::{Backend, Health, Pending, Range, at_once, sample_usage};
use super::leases::{SharedLease, granted_seconds};
use super::{
    Change, ChangeStream, Changes, LocalFuture, Outcomes, Page, PageItem, Properties, SideWrite,
    StorageError, Stored, Usage, Write, WriteQueues, Written, is_pending, request_scope,
};
use crate::limits::WATCH_BATCH_BYTES;

/// This core's handle on the store.
pub struct Embedded {
    store: Store,
    write_queues: Arc<WriteQueues>,
    shared_lease: RefCell<SharedLease>,
    /// A linearizable read has succeeded. Until then a member may hold objects that were deleted before
    /// it started, so every read needs the quorum.
    has_caught_up: Cell<bool>,
}

impl Embedded {
    pub fn new(store: Store) -> Embedded {
        Embedded {
            store,
            write_queues: WriteQueues::of_server(),
            shared_lease: RefCell::default(),
            has_caught_up: Cell::new(false),
        }
    }

    /// A page of what this member holds, even if it has never had a quorum. Nothing is copied.
    pub(super) async fn local_records(
        &self,
        prefix: &[u8],
        start: &[u8],
        limit: usize,
    ) -> Result<RangeResponse, StorageError> {
        let request = RangeRequest::new(key_range(prefix, start));
        let reading = self.store.range(RangeRequest { limit, serializable: true, ..request });
        reading.await.map_err(to_storage_error)
    }

    /// Whether a read is served without the quorum. A request asks the quorum only once.
    fn is_local(&self, serializable: bool) -> bool {
        (serializable && self.has_caught_up.get()) || request_scope::has_read_index()
    }

    fn note_read(&self, was_local: bool) {
        if !was_local {
            self.has_caught_up.set(true);
            request_scope::note_read_index();
        }
    }

    /// The shared lease for an object with this TTL. A new one is granted about once a minute.
    async fn lease_for(&self, ttl_seconds: i64) -> Result<i64, StoreError> {
        let now_ms = timer::monotonic_ms();
        if let Some(id) = self.shared_lease.borrow_mut().attach(ttl_seconds, now_ms) {
            return Ok(id);
        }
        let (id, _) = self.store.lease_grant(granted_seconds(ttl_seconds), 0).await?;
        self.shared_lease.borrow_mut().granted(id, ttl_seconds, now_ms);
        Ok(id)
    }

    async fn write_leased(
        &self,
        write: Write,
        side_writes: &[SideWrite],
    ) -> Result<Written, StoreError> {
        let ttl_seconds = write.ttl_seconds;
        let lease = self.lease_for(ttl_seconds).await?;
        match self.store.transact(with_sides(write.clone(), lease, side_writes)).await {
            // An etcd client revoked the lease.
            Err(StoreError::LeaseNotFound(_)) => {
                self.shared_lease.borrow_mut().forget(lease);
                let lease = self.lease_for(ttl_seconds).await?;
                self.store.transact(with_sides(write, lease, side_writes)).await.map(written)
            }
            result => result.map(written),
        }
    }

    /// Submits transactions back to back. The revision that an earlier one takes is not known yet, so a
    /// later one compares its value. If the store reordered them, that would only be a conflict.
    async fn submit_in_order(&self, all: Vec<super::Transaction>) -> Outcomes {
        let _span = Span::child(|| "Commit".to_owned());
        let spans_keys = all.len() > 1
            && all
                .iter()
                .any(|one| !one.side_writes.is_empty() || one.write.key != all[0].write.key);
        let mut values = HashMap::<Bytes, Option<Bytes>>::new();
        let mut requests = Vec::new();
        for one in &all {
            let lease = match effective_ttl_seconds(&one.write) {
                0 => 0,
                ttl_seconds => match self.lease_for(ttl_seconds).await {
                    Ok(lease) => lease,
                    Err(error) => return vec![Err(to_storage_error(error)); all.len()],
                },
            };
            let mut request = with_sides(one.write.clone(), lease, &one.side_writes);
            for Compare { range, target, .. } in &mut request.compares {
                if let (KeyRange::Single(key), CompareTarget::Mod(expected)) = (range, &target)
                    && is_pending(*expected)
                    && let Some(Some(value)) = values.get(key)
                {
                    *target = CompareTarget::Value(value.clone());
                }
            }
            request.compares.extend(spans_keys.then(on_every_core));
            values.extend(one.writes().map(|write| (write.key, write.value)));
            requests.push(request);
        }
        let responses = join_all(requests.into_iter().map(|one| self.store.transact(one))).await;
        let outcome = |response: Result<_, _>| match response {
            // An etcd client revoked the lease. The writer's next attempt gets another.
            Err(StoreError::LeaseNotFound(lease)) => {
                self.shared_lease.borrow_mut().forget(lease);
                Ok(Written::Lost(None))
            }
            response => response.map(written).map_err(to_storage_error),
        };
        responses.into_iter().map(outcome).collect()
    }
}

/// The keys with a prefix, from `start` on.
fn key_range(prefix: &[u8], start: &[u8]) -> KeyRange {
    let mut range = KeyRange::prefix(prefix);
    if let KeyRange::Interval { start: first, .. } = &mut range
        && start > &first[..]
    {
        *first = Bytes::copy_from_slice(start);
    }
    range
}

/// A condition on a range that always holds. It sends a transaction through the store's coordinator,
/// which one whose keys happen to have a single owner would bypass, overtaking those before it.
fn on_every_core() -> Compare {
    Compare {
        range: KeyRange::Interval { start: "\0".into(), end: "\0\0".into() },
        comparison: Comparison::Less,
        target: CompareTarget::Version(i64::MAX),
    }
}

/// A deletion needs no lease.
fn effective_ttl_seconds(write: &Write) -> i64 {
    if write.value.is_some() { write.ttl_seconds } else { 0 }
}

impl Backend for Embedded {
    fn properties(&self) -> Properties {
        Properties { has_other_servers: self.store.is_clustered(), ..Properties::EMBEDDED }
    }

    fn health(&self) -> Health<'_> {
        let disk_is_stalled = self.store.disk_is_stalled() || self.store.obstacle().is_some();
        Health { disk_is_stalled, separate_prefixes: Vec::new() }
    }

    fn queues(&self) -> Option<&WriteQueues> {
        Some(&self.write_queues)
    }

    fn read<'a>(&'a self, key: &'a [u8], is_recent: bool) -> Pending<'a, (Option<Stored>, i64)> {
        Box::pin(async move {
            let serializable = self.is_local(is_recent);
            let reading = self.store.get(key, serializable);
            let (record, revision) = reading.await.map_err(to_storage_error)?;
            self.note_read(serializable);
            Ok((record.as_ref().map(stored), revision))
        })
    }

    fn read_range<'a>(&'a self, range: Range<'a>) -> Pending<'a, (Page, usize)> {
        let Range { prefix, start, limit, revision, is_recent, is_single, .. } = range;
        Box::pin(async move {
            let range = if is_single {
                KeyRange::Single(Bytes::copy_from_slice(prefix))
            } else {
                key_range(prefix, start)
            };
            let serializable = self.is_local(is_recent);
            let request =
                RangeRequest { limit, revision, serializable, ..RangeRequest::new(range) };
            let response = self.store.range(request).await.map_err(to_storage_error)?;
            self.note_read(serializable);
            let items = Vec::from_iter(response.records.iter().map(PageItem::from));
            let remaining = response.count.saturating_sub(items.len());
            Ok((Page { revision: response.revision, items, remaining }, 0))
        })
    }

    fn check_history<'a>(&'a self, _key: &'a [u8], _revision: i64) -> Pending<'a, ()> {
        at_once(())
    }

    fn usage<'a>(&'a self, directory: &'a [u8]) -> Pending<'a, Usage> {
        sample_usage(self, directory)
    }

    fn commit(&self, write: Write, side_writes: Vec<SideWrite>) -> Pending<'_, Written> {
        let span = Span::child(|| "Commit".to_owned());
        if effective_ttl_seconds(&write) != 0 {
            return Box::pin(async move {
                let _span = span;
                self.write_leased(write, &side_writes).await.map_err(to_storage_error)
            });
        }
        let writing = self.store.transact(with_sides(write, 0, &side_writes));
        let writing = writing.inspect(|_| drop(span));
        Box::pin(writing.map(|outcome| outcome.map(written).map_err(to_storage_error)))
    }

    fn commit_in_order(&self, transactions: Vec<super::Transaction>) -> LocalFuture<'_, Outcomes> {
        Box::pin(self.submit_in_order(transactions))
    }

    fn changes<'a>(
        &'a self,
        prefix: &'a [u8],
        single: bool,
        start_revision: i64,
    ) -> Pending<'a, Box<dyn ChangeStream>> {
        Box::pin(async move {
            let range = if single {
                KeyRange::Single(Bytes::copy_from_slice(prefix))
            } else {
                KeyRange::prefix(prefix)
            };
            let request = WatchRequest {
                range,
                start_revision,
                previous: true,
                no_put: false,
                no_delete: false,
            };
            let watcher = self.store.watch(request).await.map_err(to_storage_error)?;
            Ok(Box::new(EmbeddedChanges { watcher, skipped: &[] }) as Box<dyn ChangeStream>)
        })
    }

    fn request_progress(&self, _key: &[u8], _revision: i64) -> bool {
        true
    }

    fn known_revision(&self, _key: &[u8]) -> i64 {
        self.store.revision()
    }

    fn fetch_revision<'a>(&'a self, key: &'a [u8]) -> Pending<'a, i64> {
        at_once(self.known_revision(key))
    }

    fn compact_to(&self, revision: i64) -> Pending<'_, ()> {
        Box::pin(async move {
            self.store.compact(revision, false).await.map(drop).map_err(to_storage_error)
        })
    }
}

fn with_sides(write: Write, lease: i64, side_writes: &[SideWrite]) -> Transaction {
    let mut request = transaction(write, lease);
    for side in side_writes {
        let Transaction { mut compares, success, .. } = transaction(side.to_write(), 0);
        if !side.writes() && side.key.ends_with(b"/") {
            compares[0].range = KeyRange::prefix(&side.key);
        }
        request.compares.extend(compares);
        request.success.extend(success.into_iter().filter(|_| side.writes()));
    }
    request
}

/// A compare-and-swap that reads the current value on failure.
fn transaction(write: Write, lease: i64) -> Transaction {
    let range = KeyRange::Single(write.key.clone());
    let operation = match write.value {
        Some(value) => Operation::Put(Put {
            key: write.key,
            value,
            lease,
            previous: false,
            ignore_value: false,
            ignore_lease: false,
        }),
        None => Operation::DeleteRange(DeleteRange { range: range.clone(), previous: false }),
    };
    Transaction {
        compares: vec![Compare {
            range: range.clone(),
            comparison: Comparison::Equal,
            target: CompareTarget::Mod(write.expected_revision),
        }],
        success: vec![operation],
        failure: vec![Operation::Range(RangeRequest::new(range))],
    }
}

fn written(response: TransactionResponse) -> Written {
    if response.succeeded {
        return Written::Done(response.revision);
    }
    let found = response.responses.iter().find_map(|response_op| match response_op {
        OperationResponse::Range(range) => range.records.first().map(stored),
        _ => None,
    });
    Written::Lost(found)
}

struct EmbeddedChanges {
    watcher: Watcher,
    skipped: &'static [&'static str],
}

impl ChangeStream for EmbeddedChanges {
    fn next(&mut self) -> LocalFuture<'_, Result<Changes, StorageError>> {
        Box::pin(async move {
            let batch = self.watcher.next(WATCH_BATCH_BYTES).await.map_err(to_storage_error)?;
            let matters = |event: &&Event| {
                let key = event.record.key();
                !self.skipped.iter().any(|prefix| key.starts_with(prefix.as_bytes()))
            };
            let changes: Result<Vec<Change>, StorageError> =
                batch.events.iter().filter(matters).map(change).collect();
            Ok(Changes { revision: batch.revision, changes: changes? })
        })
    }

    fn synced_revision(&self) -> Option<i64> {
        self.watcher.synced_revision()
    }

    fn pass_over(&mut self, prefixes: &'static [&'static str]) {
        self.skipped = prefixes;
    }
}

/// Selectors need both the old and the new value. If the old one was compacted before a slow
/// watcher read it, the watch fails as compacted.
fn change(event: &Event) -> Result<Change, StorageError> {
    let record = &event.record;
    let had_previous = record.is_tombstone() || record.version() > 1;
    if had_previous && event.previous.is_none() {
        return Err(StorageError::Compacted { oldest: record.mod_revision() });
    }
    Ok(Change {
        key: Bytes::copy_from_slice(record.key()),
        revision: record.mod_revision(),
        value: (!record.is_tombstone()).then(|| record.value_bytes()),
        previous: event.previous.as_ref().map(Record::value_bytes),
    })
}

fn stored(record: &Record) -> Stored {
    PageItem::from(record).into_stored()
}

fn to_storage_error(error: StoreError) -> StorageError {
    match error {
        StoreError::Compacted { compacted, .. } => StorageError::Compacted { oldest: compacted },
        StoreError::FutureRevision { requested, current } => {
            StorageError::Future { requested, current }
        }
        StoreError::TooManyRequests | StoreError::NoRoom(_) => StorageError::Busy,
        StoreError::NoSpace => StorageError::NoSpace,
        // The message that operators know from etcd.
        StoreError::Corrupt => StorageError::Unavailable("etcdserver: corrupt cluster".to_owned()),
        other => StorageError::Unavailable(other.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn compacted_previous_value_is_a_compaction_error() {
        let record =
            |create, revision, version| Record::new(b"k", b"v", create, revision, version, 0);
        let old = record(5, 5, 1);
        let compacted = Err(StorageError::Compacted { oldest: 7 });
        for (record, previous, expected) in [
            (record(7, 7, 1), None, Ok((true, false))),
            (record(5, 7, 2), Some(old.clone()), Ok((true, true))),
            (record(5, 7, 2), None, compacted.clone()),
            (Record::tombstone(b"k", 7), Some(old), Ok((false, true))),
            (Record::tombstone(b"k", 7), None, compacted),
        ] {
            let converted = change(&Event { record, previous });
            let converted =
                converted.map(|change| (change.value.is_some(), change.previous.is_some()));
            assert_eq!(converted, expected);
        }
    }
    #[test]
    fn only_a_value_is_leased() {
        for (value, ttl_seconds, expected) in
            [(Some(Bytes::new()), 3600, 3600), (Some(Bytes::new()), 0, 0), (None, 3600, 0)]
        {
            let write = Write { key: Bytes::new(), expected_revision: 0, value, ttl_seconds };
            assert_eq!(effective_ttl_seconds(&write), expected);
        }
    }
}
