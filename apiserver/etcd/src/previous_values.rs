//! Refuses a range deletion whose previous values would not fit the memory budget. That has to happen
//! first: once the keys are deleted, refusing the response would lose the values.

use mainstay_engine::limits::RESPONSE_RECORD_BYTES;
use mainstay_engine::request::{DeleteRange, KeyRange, Operation, RangeRequest, Transaction};
use mainstay_engine::{Record, Store};
use mainstay_net::client_memory;
use mainstay_net::grpc::{Code, Status};
use mainstay_net::limits::PENDING_BYTES;

use crate::errors::from_store;
use crate::limits::{FORWARDED_RESPONSE_COPIES, INLINE_ITEMS};
use crate::placement::by_size;

/// Checks the deletions of both branches. It reads them only if a copy of the store would not fit.
pub(super) async fn check_room(store: &Store, transaction: &Transaction) -> Result<(), Status> {
    let mut ranges = Vec::new();
    add_ranges(transaction, &mut ranges);
    // Boxed to keep the future of an ordinary write small.
    if ranges.is_empty() { Ok(()) } else { Box::pin(check_ranges(store, ranges)).await }
}

/// Adds the ranges whose previous values are returned.
fn add_ranges<'a>(transaction: &'a Transaction, ranges: &mut Vec<&'a KeyRange>) {
    for operation in transaction.success.iter().chain(&transaction.failure) {
        match operation {
            Operation::DeleteRange(DeleteRange { range: KeyRange::Single(_), .. }) => {}
            Operation::DeleteRange(DeleteRange { range, previous: true }) => ranges.push(range),
            Operation::Transaction(nested) => add_ranges(nested, ranges),
            _ => {}
        }
    }
}

async fn check_ranges(store: &Store, ranges: Vec<&KeyRange>) -> Result<(), Status> {
    let copies = if store.is_leader() { 1 } else { FORWARDED_RESPONSE_COPIES };
    let fits = |bytes: usize| bytes < PENDING_BYTES || client_memory::fits(copies * bytes);
    let status = store.status();
    if fits(status.live_bytes as usize + status.keys as usize * RESPONSE_RECORD_BYTES) {
        return Ok(());
    }
    let mut bytes = 0;
    for range in ranges {
        let request = RangeRequest { serializable: true, ..RangeRequest::new(range.clone()) };
        let records = store.range(request).await.map_err(from_store)?.records;
        let size = |one: Record| RESPONSE_RECORD_BYTES + one.key().len() + one.value().len();
        let is_large = records.len() > INLINE_ITEMS;
        bytes += by_size(is_large, move || records.into_iter().map(size).sum::<usize>()).await?;
        if !fits(bytes) {
            let text = format!(
                "nothing was deleted: {bytes} bytes of previous values do not fit into the server's \
                 memory budget (--max-memory-bytes); delete smaller ranges, or without prev_kv"
            );
            return Err(Status::new(Code::ResourceExhausted, text));
        }
    }
    Ok(())
}
