//! Refuses a write whose response would not fit the memory budget. That has to happen first: a client
//! would repeat a write that was refused after its commit, and deleted values would be lost.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use bytes::Bytes;
use mainstay_engine::limits::RESPONSE_RECORD_BYTES;
use mainstay_engine::request::{DeleteRange, KeyRange, Operation, RangeRequest, Transaction};
use mainstay_engine::{Record, StoreError};
use mainstay_net::client_memory::fits;
use mainstay_net::grpc::{Code, Status};
use mainstay_net::limits::PENDING_BYTES;
use mainstay_net::request::{RequestScope, Room};
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::yield_now;

use crate::Authorized;
use crate::errors::from_store;
use crate::limits::{
    FORWARDED_RESPONSE_COPIES, INLINE_ITEMS, UNCHECKED_RESPONSE_KEYS, UNRESERVED_RESPONSES,
};
use crate::placement::{by_size, stopped};

static RESERVED_BYTES: ServerLocal<AtomicUsize> = ServerLocal::new(AtomicUsize::default);

/// The part of the process's budget that a request keeps for its response, until it ends.
struct Share {
    bytes: AtomicUsize,
    of_server: Arc<AtomicUsize>,
}

impl Default for Share {
    fn default() -> Share {
        Share { bytes: 0.into(), of_server: RESERVED_BYTES.get() }
    }
}

impl Share {
    /// Sets this request's part, and returns the sum of all parts.
    fn reserve(&self, bytes: usize) -> usize {
        let more = bytes.wrapping_sub(self.bytes.swap(bytes, Relaxed));
        self.of_server.fetch_add(more, Relaxed).wrapping_add(more)
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        self.reserve(0);
    }
}

/// Checks both branches. It reads their keys unless many copies of the whole store would fit. The caller
/// keeps the result until it has the response.
pub(super) async fn check_room(
    server: &Authorized,
    transaction: &Transaction,
) -> Result<Option<Room>, Status> {
    let mut keys = 0;
    let mut intervals = 0;
    visit_returned(transaction, &mut |read| match read.range {
        KeyRange::Single(_) => keys += 1,
        _ => intervals += 1,
    });
    if intervals == 0 && keys <= UNCHECKED_RESPONSE_KEYS {
        return Ok(None);
    }
    // Boxed to keep the future of an ordinary write small.
    Box::pin(check_reads(server, transaction, keys, intervals)).await
}

/// Calls `visit` with a read for each set of records that the response may have.
fn visit_returned(transaction: &Transaction, visit: &mut dyn FnMut(&RangeRequest)) {
    for operation in transaction.success.iter().chain(&transaction.failure) {
        match operation {
            Operation::Range(read) if !read.count_only => visit(read),
            Operation::Put(put) if put.previous => {
                visit(&RangeRequest::new(KeyRange::Single(put.key.clone())))
            }
            Operation::DeleteRange(DeleteRange { range, previous: true }) => {
                visit(&RangeRequest::new(range.clone()))
            }
            Operation::Transaction(nested) => visit_returned(nested, visit),
            _ => {}
        }
    }
}

/// Adds the key and the size of each record that the transaction may put, and so may read.
fn collect_puts(transaction: &Transaction, puts: &mut Vec<(Bytes, usize)>) {
    for operation in transaction.success.iter().chain(&transaction.failure) {
        match operation {
            Operation::Put(put) => puts
                .push((put.key.clone(), RESPONSE_RECORD_BYTES + put.key.len() + put.value.len())),
            Operation::Transaction(nested) => collect_puts(nested, puts),
            _ => {}
        }
    }
}

async fn check_reads(
    server: &Authorized,
    transaction: &Transaction,
    keys: usize,
    intervals: usize,
) -> Result<Option<Room>, Status> {
    let store = &server.store;
    let copies = if store.is_leader() { 1 } else { FORWARDED_RESPONSE_COPIES };
    let mut reads = Vec::new();
    let mut puts = Vec::new();
    visit_returned(transaction, &mut |read| {
        reads.push(RangeRequest { serializable: true, ..read.clone() })
    });
    collect_puts(transaction, &mut puts);
    let status = store.status();
    // Any value may be cold.
    let store_bytes = 2 * status.live_bytes as usize
        + status.keys as usize * RESPONSE_RECORD_BYTES
        + puts.iter().map(|(_, bytes)| bytes).sum::<usize>();
    let most_bytes = intervals * store_bytes + keys * store_bytes.min(server.options.request_bytes);
    if reads.iter().all(|read| read.revision <= 0)
        && (most_bytes < PENDING_BYTES || fits(UNRESERVED_RESPONSES * copies * most_bytes))
    {
        return Ok(None);
    }
    puts.sort_unstable();
    let request = RequestScope::current();
    let mut bytes = 0;
    for read in reads {
        let keys_only = read.keys_only;
        let later = &puts[puts.partition_point(|(key, _)| key < read.range.start())..];
        bytes += later
            .iter()
            .map_while(|(key, bytes)| read.range.contains(key).then_some(bytes))
            .sum::<usize>();
        let found = match store.range(read.clone()).await {
            // Its branch may not be taken, or this member may be behind.
            Err(StoreError::Compacted { .. } | StoreError::FutureRevision { .. }) => {
                store.range(RangeRequest { revision: 0, ..read }).await
            }
            found => found,
        };
        let records = found.map_err(from_store)?.records;
        let size = move |one: Record| {
            // A cold value is expanded before it is encoded.
            let values = if keys_only { 0 } else { 1 + usize::from(one.is_cold()) };
            RESPONSE_RECORD_BYTES + one.key().len() + values * one.value_length()
        };
        let is_large = records.len() > INLINE_ITEMS;
        bytes += by_size(is_large, move || records.into_iter().map(size).sum::<usize>()).await?;
        if bytes >= PENDING_BYTES && !fits(request.journal::<Share>().reserve(copies * bytes)) {
            let text = format!(
                "nothing was deleted or written: a response of {bytes} bytes does not fit into the server's \
                 memory budget (--max-memory-bytes, --max-held-bytes); use smaller ranges, fewer at a time, or no prev_kv"
            );
            return Err(Status::new(Code::ResourceExhausted, text));
        }
        yield_now().await;
    }
    if bytes < PENDING_BYTES {
        return Ok(None);
    }
    Room::wait_for(copies * bytes).await.map(Some).map_err(stopped)
}
