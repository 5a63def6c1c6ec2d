//! Refuses a write whose response would not fit the memory budget. That has to happen first: a client
//! would repeat a write that was refused after its commit, and deleted values would be lost.

use mainstay_engine::Record;
use mainstay_engine::limits::RESPONSE_RECORD_BYTES;
use mainstay_engine::request::{DeleteRange, KeyRange, Operation, RangeRequest, Transaction};
use mainstay_engine::runtime::yield_now;
use mainstay_net::client_memory;
use mainstay_net::grpc::{Code, Status};
use mainstay_net::limits::PENDING_BYTES;

use crate::Authorized;
use crate::errors::from_store;
use crate::limits::{
    FORWARDED_RESPONSE_COPIES, GATEWAY_RESPONSE_COPIES, INLINE_ITEMS, UNCHECKED_RESPONSE_KEYS,
};
use crate::placement::by_size;

/// Checks both branches. It reads their keys only if copies of the whole store would not fit.
pub(super) async fn check_room(
    server: &Authorized,
    transaction: &Transaction,
) -> Result<(), Status> {
    let (mut keys, mut intervals) = (0, 0);
    visit_returned(transaction, &mut |read| match read.range {
        KeyRange::Single(_) => keys += 1,
        _ => intervals += 1,
    });
    if intervals == 0 && keys <= UNCHECKED_RESPONSE_KEYS {
        return Ok(());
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

async fn check_reads(
    server: &Authorized,
    transaction: &Transaction,
    keys: usize,
    intervals: usize,
) -> Result<(), Status> {
    let store = &server.store;
    let copies = if store.is_leader() { 1 } else { FORWARDED_RESPONSE_COPIES }
        + if server.at_gateway { GATEWAY_RESPONSE_COPIES } else { 0 };
    let fits = |bytes: usize| bytes < PENDING_BYTES || client_memory::fits(copies * bytes);
    let status = store.status();
    let store_bytes = status.live_bytes as usize + status.keys as usize * RESPONSE_RECORD_BYTES;
    if fits(intervals * store_bytes + keys * store_bytes.min(server.options.request_bytes)) {
        return Ok(());
    }
    let (mut reads, mut bytes) = (Vec::new(), 0);
    // An older revision may be unreadable in a branch that is not taken, so the newest stands for it.
    visit_returned(transaction, &mut |read| {
        reads.push(RangeRequest { serializable: true, revision: 0, ..read.clone() })
    });
    for read in reads {
        let keys_only = read.keys_only;
        let records = store.range(read).await.map_err(from_store)?.records;
        let size = move |one: Record| {
            RESPONSE_RECORD_BYTES + one.key().len() + if keys_only { 0 } else { one.value().len() }
        };
        let is_large = records.len() > INLINE_ITEMS;
        bytes += by_size(is_large, move || records.into_iter().map(size).sum::<usize>()).await?;
        if !fits(bytes) {
            let text = format!(
                "nothing was deleted or written: a response of {bytes} bytes does not fit into the server's \
                 memory budget (--max-memory-bytes); use smaller ranges, or no prev_kv"
            );
            return Err(Status::new(Code::ResourceExhausted, text));
        }
        yield_now().await;
    }
    Ok(())
}
