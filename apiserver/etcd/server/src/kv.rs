//! The KV service: Range, Put, DeleteRange, Txn and Compact.

use std::any::Any;

use mainstay_engine::StoreError;
use mainstay_engine::request::{Operation, OperationResponse, Transaction, TransactionResponse};
use mainstay_net::grpc::{Code, Status};
use mainstay_net::usage::{self, Cost};
use mainstay_proto::kv::{
    CompactionRequest, CompactionResponse, DeleteRangeRequest, DeleteRangeResponse, PutRequest,
    PutResponse, RangeRequest, RangeResponse, Request, RequestOp, Response, ResponseOp, TxnRequest,
    TxnResponse,
};
use mainstay_runtime::thread::offload;

use super::convert::{self, KeysOnly};
use super::errors::from_store;
use super::{Authorized, alarm, response_room, validate};
use crate::limits::INLINE_ITEMS;
use crate::metrics;
use crate::placement::{after_success, by_size};

pub(super) async fn range(
    server: Authorized,
    request: RangeRequest,
) -> Result<RangeResponse, Status> {
    validate::range(&request)?;
    server.metrics.range_total.add(1);
    let keys_only = request.keys_only;
    let response = server.store.range(convert::range(request)).await.map_err(|error| {
        if matches!(error, StoreError::NoLeader | StoreError::TimedOut) {
            metrics::of_server().failed_read_indexes.add(1);
        }
        from_store(error)
    })?;
    let header = server.header(response.revision);
    let is_large = response.records.len() > INLINE_ITEMS;
    by_size(is_large, move || convert::range_response(header, &response, keys_only)).await
}

pub(super) async fn put(server: Authorized, request: PutRequest) -> Result<PutResponse, Status> {
    validate::put(&request)?;
    server.check_write(alarm::put_cost(&request)).await?;
    server.metrics.put_total.add(1);
    let bytes = request.key.len() + request.value.len();
    let (revision, response) = single(&server, Operation::Put(convert::put(request))).await?;
    usage::add(Cost::WrittenBytes, bytes);
    let OperationResponse::Put { previous } = response else { return Err(mismatch()) };
    Ok(PutResponse {
        header: Some(server.header(revision)),
        prev_kv: previous.map(|record| convert::key_value(&record, false)),
    })
}

pub(super) async fn delete_range(
    server: Authorized,
    request: DeleteRangeRequest,
) -> Result<DeleteRangeResponse, Status> {
    validate::delete_range(&request)?;
    server.check_write(0).await?;
    server.metrics.delete_total.add(1);
    let operation = Operation::DeleteRange(convert::delete_range(request));
    let (revision, response) = single(&server, operation).await?;
    let OperationResponse::DeleteRange { deleted, previous } = response else {
        return Err(mismatch());
    };
    let header = server.header(revision);
    let is_large = previous.len() > INLINE_ITEMS;
    // The keys are gone, so their values must reach the client. The room was checked before.
    let convert = move || convert::delete_range_response(header, deleted, &previous);
    Ok(if is_large { Box::pin(offload(convert)).await } else { convert() })
}

/// Commits one operation, and returns the store's revision and the operation's response.
async fn single(
    server: &Authorized,
    operation: Operation,
) -> Result<(i64, OperationResponse), Status> {
    let transaction = Transaction::of(operation);
    let _room = response_room::check_room(server, &transaction).await?;
    let TransactionResponse { mut responses, revision, .. } =
        server.store.transact(transaction).await.map_err(from_store)?;
    let response = responses.pop().ok_or_else(mismatch)?;
    Ok((revision, response))
}

/// The error for a store response of the wrong kind. It fails only this call.
fn mismatch() -> Status {
    Status::new(Code::Internal, "the store's response does not match the operation")
}

pub(super) async fn transaction(
    server: Authorized,
    request: TxnRequest,
) -> Result<TxnResponse, Status> {
    let allowed = server.options.transaction_operations;
    let is_large = operations(&request) > INLINE_ITEMS;
    let check = move || validate::transaction(&request, allowed).map(|()| request);
    let request = by_size(is_large, check).await??;
    server.metrics.transaction_total.add(1);
    let writes = !is_read_only(&request);
    if writes {
        server.check_write(alarm::transaction_cost(&request)).await?;
    }
    let bytes = [&request.failure, &request.success].map(|branch| put_bytes(branch));
    let transaction = by_size(is_large, move || convert::transaction(request)).await??;
    let _room = if writes { response_room::check_room(&server, &transaction).await? } else { None };
    let keys_only = KeysOnly::of(&transaction);
    let response = server.store.transact(transaction).await.map_err(from_store)?;
    usage::add(Cost::WrittenBytes, bytes[usize::from(response.succeeded)]);
    let header = server.header(response.revision);
    let is_large = items(&response) > INLINE_ITEMS;
    let convert = move || convert::transaction_response(header, response, keys_only.as_ref());
    by_size(is_large, convert)
        .await
        .map_err(|status| if writes { after_success(status) } else { status })
}

/// The comparisons and operations of a transaction, including nested ones.
fn operations(request: &TxnRequest) -> usize {
    let count = |operation: &RequestOp| match &operation.request {
        Some(Request::Txn(nested)) => 1 + operations(nested),
        _ => 1,
    };
    request.compare.len() + request.success.iter().chain(&request.failure).map(count).sum::<usize>()
}

/// The responses and keys in the response to a transaction.
fn items(response: &TransactionResponse) -> usize {
    let count = |response: &OperationResponse| match response {
        OperationResponse::Range(range) => 1 + range.records.len(),
        OperationResponse::Put { .. } => 1,
        OperationResponse::DeleteRange { previous, .. } => 1 + previous.len(),
        OperationResponse::Transaction(nested) => 1 + items(nested),
    };
    response.responses.iter().map(count).sum()
}

/// Whether a response of any method has too many keys to encode on the executor.
#[inline]
pub(super) fn has_many_keys(response: &dyn Any) -> bool {
    fn keys(response: &TxnResponse) -> usize {
        let count = |operation: &ResponseOp| match &operation.response {
            Some(Response::Range(range)) => range.kvs.len(),
            Some(Response::DeleteRange(deletion)) => deletion.prev_kvs.len(),
            Some(Response::Txn(nested)) => keys(nested),
            _ => 1,
        };
        response.responses.iter().map(count).sum()
    }
    let range = response.downcast_ref().map(|range: &RangeResponse| range.kvs.len());
    let deletion = response.downcast_ref().map(|one: &DeleteRangeResponse| one.prev_kvs.len());
    range.or(deletion).or_else(|| response.downcast_ref().map(keys)) > Some(INLINE_ITEMS)
}

/// The keys and values that a branch puts. A nested transaction counts as successful.
fn put_bytes(branch: &[RequestOp]) -> usize {
    let bytes = |operation: &RequestOp| match &operation.request {
        Some(Request::Put(put)) => put.key.len() + put.value.len(),
        Some(Request::Txn(nested)) => put_bytes(&nested.success),
        _ => 0,
    };
    branch.iter().map(bytes).sum()
}

/// Whether neither branch of the transaction writes.
pub(super) fn is_read_only(request: &TxnRequest) -> bool {
    request.success.iter().chain(&request.failure).all(|operation| match &operation.request {
        Some(Request::Range(_)) => true,
        Some(Request::Txn(nested)) => is_read_only(nested),
        _ => false,
    })
}

pub(super) async fn compact(
    server: Authorized,
    request: CompactionRequest,
) -> Result<CompactionResponse, Status> {
    server.check_write(0).await?;
    metrics::of_server().compactions.add(1);
    let revision =
        server.store.compact(request.revision, request.physical).await.map_err(from_store)?;
    Ok(CompactionResponse { header: Some(server.header(revision)) })
}
