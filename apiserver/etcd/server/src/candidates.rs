//! The candidates for a lock or an election: keys under a prefix, ordered by creation.
//!
//! A candidate's key is named after its lease and attached to it. The oldest key is the holder, and
//! each other candidate waits until all older keys are deleted.

use std::pin::pin;
use std::rc::Rc;

use bytes::Bytes;
use futures_util::future::{Either, select};
use mainstay_engine::request::{
    Compare, CompareTarget, Comparison, DeleteRange, KeyRange, Operation, OperationResponse, Put,
    RangeRequest, RangeResponse, SortDirection, SortTarget, Transaction, TransactionResponse,
    WatchRequest,
};
use mainstay_engine::{LeaseId, Record, Revision, StoreError};
use mainstay_net::grpc::{Code, Status};
use mainstay_proto::kv::PutRequest;
use mainstay_runtime::spawn_local;
use prost::Message;

use super::{Authorized, EtcdServer, alarm, errors, limits, validate};

/// A candidate. Unless [`keep`](Candidate::keep) is called, dropping it deletes its key, so that a
/// client that stops waiting does not block later ones.
pub(super) struct Candidate {
    server: Rc<EtcdServer>,
    pub(super) key: Bytes,
    /// The key's create revision.
    pub(super) created: Revision,
    /// The store's revision at joining.
    pub(super) revision: Revision,
    pub(super) lease: LeaseId,
    /// The key's previous value, if it already existed.
    pub(super) before: Option<Bytes>,
    is_retained: bool,
}

impl Candidate {
    /// Creates this lease's key under `prefix`, or finds the existing one. Lease 0 gets a new
    /// one-minute lease that nobody renews.
    pub(super) async fn join(
        server: &Authorized,
        prefix: &[u8],
        lease: LeaseId,
        value: Bytes,
    ) -> Result<Candidate, Status> {
        let cost = if lease == 0 { alarm::lease_cost() } else { 0 };
        let longest = key_of(prefix, LeaseId::MIN);
        check_put(server, longest, &value, cost).await?;
        let lease = match lease {
            0 => {
                let granted = server.store.lease_grant(limits::CANDIDATE_TTL, 0).await;
                granted.map_err(from_store)?.0
            }
            lease => lease,
        };
        let key = key_of(prefix, lease);
        let existing = Operation::Range(RangeRequest::new(KeyRange::Single(key.clone())));
        let transaction = Transaction {
            failure: vec![existing],
            ..guarded(&key, 0, put(key.clone(), value, lease))
        };
        let response = server.store.transact(transaction).await.map_err(from_store)?;
        let revision = response.revision;
        let existing = match response.responses.into_iter().next() {
            Some(OperationResponse::Range(range)) => range.records.into_iter().next(),
            _ => None,
        };
        let created = existing.as_ref().map_or(revision, Record::create_revision);
        let before = existing.map(|record| record.value_bytes());
        Ok(Candidate {
            server: server.server.clone(),
            key,
            created,
            revision,
            lease,
            before,
            is_retained: false,
        })
    }

    /// Waits until no older key is left under `prefix`.
    pub(super) async fn wait(&self, prefix: &[u8]) -> Result<(), Status> {
        let first = pin!(self.wait_for_older(prefix));
        match select(first, pin!(self.server.shutdown.requested())).await {
            Either::Left((result, _)) => result.map_err(from_store),
            Either::Right(_) => Err(errors::STOPPED.into()),
        }
    }

    async fn wait_for_older(&self, prefix: &[u8]) -> Result<(), StoreError> {
        loop {
            // Watch the newest older key; those before it may be deleted in any order.
            let older = RangeRequest {
                max_create_revision: self.created - 1,
                ..first(prefix, SortDirection::Descend)
            };
            let response = self.server.store.range(older).await?;
            let Some(record) = response.records.first() else { return Ok(()) };
            let key = Bytes::copy_from_slice(record.key());
            match wait_until_gone(&self.server, key, response.revision + 1).await {
                // It may already be deleted: check again.
                Ok(()) | Err(StoreError::Compacted { .. }) => {}
                Err(error) => return Err(error),
            }
        }
    }

    /// Retains the key instead of deleting it on drop.
    pub(super) fn keep(mut self) -> (Bytes, Revision) {
        self.is_retained = true;
        (std::mem::take(&mut self.key), self.created)
    }
}

impl Drop for Candidate {
    fn drop(&mut self) {
        if self.is_retained {
            return;
        }
        let server = Authorized::unconditionally(&self.server);
        let created = self.created;
        let key = std::mem::take(&mut self.key);
        spawn_local(async move {
            // A failure means that the store is stopping; the lease's expiry then deletes the key.
            let _gone_with_its_lease = remove(&server, &key, created).await;
        });
    }
}

/// Waits until `key` is deleted, at `from` or later.
async fn wait_until_gone(
    server: &EtcdServer,
    key: Bytes,
    from: Revision,
) -> Result<(), StoreError> {
    let range = KeyRange::Single(key);
    let mut watcher = server
        .store
        .watch(WatchRequest {
            range,
            start_revision: from,
            previous: false,
            no_put: true,
            no_delete: false,
        })
        .await?;
    while watcher.next(limits::watch_batch_bytes()).await?.events.is_empty() {}
    Ok(())
}

/// Deletes a candidate's key if its create revision is still `created`. Returns the store's
/// revision.
pub(super) async fn remove(
    server: &Authorized,
    key: &Bytes,
    created: Revision,
) -> Result<Revision, Status> {
    server.check_write(0).await.map_err(|error| unknown(error.into()))?;
    let range = KeyRange::Single(key.clone());
    let deletion = Operation::DeleteRange(DeleteRange { range, previous: false });
    let transaction = guarded(key, created, deletion);
    Ok(server.store.transact(transaction).await.map_err(from_store)?.revision)
}

/// Writes a candidate's key if its create revision is still `created`.
pub(super) async fn rewrite(
    server: &Authorized,
    key: &Bytes,
    created: Revision,
    value: Bytes,
    lease: LeaseId,
) -> Result<TransactionResponse, Status> {
    check_put(server, key.clone(), &value, 0).await?;
    let transaction = guarded(key, created, put(key.clone(), value, lease));
    server.store.transact(transaction).await.map_err(from_store)
}

/// Applies the checks of a client's Put to a candidate's key, with `cost` extra bytes.
async fn check_put(
    server: &EtcdServer,
    key: Bytes,
    value: &Bytes,
    cost: u64,
) -> Result<(), Status> {
    let request = PutRequest { key, value: value.clone(), ..PutRequest::default() };
    let checked = async {
        validate::size(request.encoded_len(), server.options.request_bytes)?;
        server.check_write(alarm::put_cost(&request) + cost).await
    };
    checked.await.map_err(|error| unknown(error.into()))
}

/// Reads the oldest candidate under `prefix`, if any.
pub(super) async fn oldest(server: &EtcdServer, prefix: &[u8]) -> Result<RangeResponse, Status> {
    server.store.range(first(prefix, SortDirection::Ascend)).await.map_err(from_store)
}

/// A request for the first key under `prefix` by create revision.
fn first(prefix: &[u8], direction: SortDirection) -> RangeRequest {
    RangeRequest {
        limit: 1,
        sort: Some((SortTarget::Create, direction)),
        ..RangeRequest::new(KeyRange::prefix(prefix))
    }
}

/// Runs `operation` if the create revision of `key` is `created`, where 0 means absent.
fn guarded(key: &Bytes, created: Revision, operation: Operation) -> Transaction {
    let compare = Compare {
        range: KeyRange::Single(key.clone()),
        comparison: Comparison::Equal,
        target: CompareTarget::Create(created),
    };
    Transaction { compares: vec![compare], success: vec![operation], failure: Vec::new() }
}

fn put(key: Bytes, value: Bytes, lease: LeaseId) -> Operation {
    let previous = false;
    let ignore_value = false;
    let ignore_lease = false;
    Operation::Put(Put { key, value, lease, previous, ignore_value, ignore_lease })
}

/// The key prefix of the candidates for `name`.
pub(super) fn prefix_of(name: &[u8]) -> Vec<u8> {
    [name, b"/"].concat()
}

/// A candidate's key: the prefix and the lease ID in hexadecimal.
pub(super) fn key_of(prefix: &[u8], lease: LeaseId) -> Bytes {
    let sign = if lease < 0 { "-" } else { "" };
    [prefix, format!("{sign}{:x}", lease.unsigned_abs()).as_bytes()].concat().into()
}

/// etcd's lock and election services are clients of its KV service, and pass on only the error
/// text.
pub(super) fn unknown(status: Status) -> Status {
    Status::new(Code::Unknown, status.message)
}

fn from_store(error: StoreError) -> Status {
    unknown(errors::from_store(error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_named_by_their_leases() {
        for (name, lease, expected) in [
            ("n", 0x1234_abcd, "n/1234abcd"),
            ("", 1, "/1"),
            ("a/b", -16, "a/b/-10"),
            ("n", i64::MIN, "n/-8000000000000000"),
        ] {
            assert_eq!(key_of(&prefix_of(name.as_bytes()), lease), expected);
        }
    }
}
