//! [`Storage`] on an external etcd or Mainstay cluster, over gRPC. Any number of API servers may
//! share it, since it holds all their shared state.

mod changes;

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use bytes::Bytes;
use mainstay_engine::runtime::timer;
use mainstay_machinery::limits::{REMOTE_READ_TRIES, REMOTE_RETRY_INTERVAL, REMOTE_TIMEOUT};
use mainstay_net::client::Calls;
use mainstay_net::grpc::{Code, Status};
use mainstay_proto::kv::{
    CompactionRequest, CompactionResponse, Compare, CompareResult, CompareTarget,
    DeleteRangeRequest, PutRequest, RangeRequest, RangeResponse, Request, RequestOp, Response,
    TargetUnion, TxnRequest, TxnResponse,
};
use mainstay_proto::lease::{LeaseGrantRequest, LeaseGrantResponse};
use mainstay_proto::{KeyValue, ResponseHeader};

use self::changes::{RemoteChanges, Watched};
use super::leases::{SharedLease, granted_seconds};
use super::{ChangeStream, LocalFuture, Page, Storage, StorageError, Stored, Write, Written};

/// etcd's error messages.
const COMPACTED: &str = "etcdserver: mvcc: required revision has been compacted";
const FUTURE: &str = "etcdserver: mvcc: required revision is a future revision";
const LEASE_NOT_FOUND: &str = "etcdserver: requested lease not found";

/// This core's connection to the cluster.
pub struct Remote {
    calls: Calls,
    /// The latest revision reported by any response, including those of watches.
    latest_revision: Rc<Cell<i64>>,
    shared_lease: RefCell<SharedLease>,
}

impl Remote {
    pub fn new(calls: Calls) -> Remote {
        Remote { calls, latest_revision: Rc::default(), shared_lease: RefCell::default() }
    }

    fn observe(&self, header: Option<&ResponseHeader>) -> i64 {
        observe_revision(&self.latest_revision, header)
    }

    /// Reads a range, retrying while a member is unreachable or there is no leader.
    async fn read(&self, request: &RangeRequest) -> Result<RangeResponse, StorageError> {
        let mut tries = 0;
        loop {
            let result = self.calls.unary("/etcdserverpb.KV/Range", request, REMOTE_TIMEOUT).await;
            tries += 1;
            match result {
                Err(status) if is_transient(&status) && tries < REMOTE_READ_TRIES => {
                    timer::sleep(REMOTE_RETRY_INTERVAL).await;
                }
                Err(status) => {
                    return Err(to_storage_error(
                        &status,
                        request.revision,
                        self.latest_revision.get(),
                    ));
                }
                Ok(response) => {
                    let response: RangeResponse = response;
                    self.observe(response.header.as_ref());
                    return Ok(response);
                }
            }
        }
    }

    /// The shared lease for an object with this TTL. A new one is granted about once a minute.
    async fn lease_for(&self, ttl_seconds: i64) -> Result<i64, Status> {
        let now_ms = timer::monotonic_ms();
        if let Some(id) = self.shared_lease.borrow_mut().attach(ttl_seconds, now_ms) {
            return Ok(id);
        }
        let request = LeaseGrantRequest { ttl: granted_seconds(ttl_seconds), id: 0 };
        let path = "/etcdserverpb.Lease/LeaseGrant";
        let granted: LeaseGrantResponse = self.calls.unary(path, &request, REMOTE_TIMEOUT).await?;
        self.shared_lease.borrow_mut().granted(granted.id, ttl_seconds, now_ms);
        Ok(granted.id)
    }

    /// Sends a write at most once. If its outcome is unknown the caller gets an error, as with
    /// kube-apiserver.
    async fn transact(&self, write: &Write, lease: i64) -> Result<TxnResponse, Status> {
        let mut tries = 0;
        loop {
            let request = transaction(write, lease);
            let result = self.calls.unary("/etcdserverpb.KV/Txn", &request, REMOTE_TIMEOUT).await;
            tries += 1;
            match result {
                // No member was reached, so the write had no effect.
                Err(status) if was_not_sent(&status) && tries < REMOTE_READ_TRIES => {
                    timer::sleep(REMOTE_RETRY_INTERVAL).await;
                }
                response => return response,
            }
        }
    }

    async fn write_leased(&self, write: &Write) -> Result<TxnResponse, Status> {
        if write.value.is_none() || write.ttl_seconds == 0 {
            return self.transact(write, 0).await;
        }
        let lease = self.lease_for(write.ttl_seconds).await?;
        match self.transact(write, lease).await {
            // The lease was revoked.
            Err(status) if status.message == LEASE_NOT_FOUND => {
                self.shared_lease.borrow_mut().forget(lease);
                let lease = self.lease_for(write.ttl_seconds).await?;
                self.transact(write, lease).await
            }
            response => response,
        }
    }
}

impl Storage for Remote {
    fn get<'a>(
        &'a self,
        key: &'a [u8],
    ) -> LocalFuture<'a, Result<(Option<Stored>, i64), StorageError>> {
        Box::pin(async move {
            let request = RangeRequest { key: Bytes::copy_from_slice(key), ..Default::default() };
            let response = self.read(&request).await?;
            let revision = response.header.map_or(0, |header| header.revision);
            Ok((response.kvs.into_iter().next().map(stored), revision))
        })
    }

    fn range<'a>(
        &'a self,
        prefix: &'a [u8],
        start: &'a [u8],
        limit: usize,
        revision: i64,
    ) -> LocalFuture<'a, Result<Page, StorageError>> {
        Box::pin(async move {
            let request = RangeRequest {
                key: Bytes::copy_from_slice(start.max(prefix)),
                range_end: end_of(prefix),
                limit: i64::try_from(limit).unwrap_or(i64::MAX),
                revision,
                ..Default::default()
            };
            let response = self.read(&request).await?;
            let newest = response.header.as_ref().map_or(0, |header| header.revision);
            let items: Vec<Stored> = response.kvs.into_iter().map(stored).collect();
            let count = usize::try_from(response.count).unwrap_or(0);
            Ok(Page { revision: newest, remaining: count.saturating_sub(items.len()), items })
        })
    }

    fn write(&self, write: Write) -> LocalFuture<'_, Result<Written, StorageError>> {
        Box::pin(async move {
            let response = self.write_leased(&write).await;
            let response = response
                .map_err(|status| to_storage_error(&status, 0, self.latest_revision.get()))?;
            let revision = self.observe(response.header.as_ref());
            Ok(written(response, revision))
        })
    }

    fn watch<'a>(
        &'a self,
        prefix: &'a [u8],
        single: bool,
        start_revision: i64,
    ) -> LocalFuture<'a, Result<Box<dyn ChangeStream>, StorageError>> {
        Box::pin(async move {
            let end = if single { Bytes::new() } else { end_of(prefix) };
            let key = Bytes::copy_from_slice(prefix);
            let latest_revision = self.latest_revision.clone();
            let watched = Watched { key, range_end: end };
            let changes =
                RemoteChanges::open(self.calls.clone(), latest_revision, watched, start_revision)
                    .await?;
            Ok(Box::new(changes) as Box<dyn ChangeStream>)
        })
    }

    fn revision(&self, _key: &[u8]) -> i64 {
        self.latest_revision.get()
    }

    fn newest_revision<'a>(&'a self, _key: &'a [u8]) -> LocalFuture<'a, Result<i64, StorageError>> {
        Box::pin(async move { self.get(b"/registry/health").await.map(|(_, revision)| revision) })
    }

    fn compact(&self, revision: i64) -> LocalFuture<'_, Result<(), StorageError>> {
        Box::pin(async move {
            let request = CompactionRequest { revision, physical: false };
            let path = "/etcdserverpb.KV/Compact";
            let result =
                self.calls.unary::<CompactionResponse>(path, &request, REMOTE_TIMEOUT).await;
            match result {
                Ok(_) => Ok(()),
                Err(status) => Err(to_storage_error(&status, revision, self.latest_revision.get())),
            }
        })
    }
}

/// Records a header's revision and returns it.
fn observe_revision(latest_revision: &Cell<i64>, header: Option<&ResponseHeader>) -> i64 {
    let revision = header.map_or(0, |header| header.revision);
    latest_revision.set(latest_revision.get().max(revision));
    revision
}

/// The range end of a prefix. A zero byte means the end of the key space.
fn end_of(prefix: &[u8]) -> Bytes {
    let mut end = prefix.to_vec();
    while let Some(last) = end.pop() {
        if last < u8::MAX {
            end.push(last + 1);
            return end.into();
        }
    }
    Bytes::from_static(b"\0")
}

fn stored(pair: KeyValue) -> Stored {
    Stored {
        key: pair.key,
        value: pair.value,
        revision: pair.mod_revision,
        stale: false,
        first: pair.version == 1,
    }
}

/// A compare-and-swap that reads the current value on failure.
fn transaction(write: &Write, lease: i64) -> TxnRequest {
    let key = write.key.clone();
    let operation = |request| RequestOp { request: Some(request) };
    let change = match &write.value {
        Some(value) => Request::Put(PutRequest {
            key: key.clone(),
            value: value.clone(),
            lease,
            ..Default::default()
        }),
        None => Request::DeleteRange(DeleteRangeRequest { key: key.clone(), ..Default::default() }),
    };
    let read = RangeRequest { key: key.clone(), ..Default::default() };
    TxnRequest {
        compare: vec![Compare {
            result: CompareResult::Equal.into(),
            target: CompareTarget::Mod.into(),
            key,
            target_union: Some(TargetUnion::ModRevision(write.expected_revision)),
            ..Default::default()
        }],
        success: vec![operation(change)],
        failure: vec![operation(Request::Range(read))],
    }
}

fn written(response: TxnResponse, revision: i64) -> Written {
    if response.succeeded {
        return Written::Done(revision);
    }
    let found = response.responses.into_iter().find_map(|one| match one.response {
        Some(Response::Range(range)) => range.kvs.into_iter().next().map(stored),
        _ => None,
    });
    Written::Lost(found)
}

/// Whether a retry may succeed: a member failed, or the cluster has no leader.
fn is_transient(status: &Status) -> bool {
    use Code::{Canceled, DeadlineExceeded, Unavailable, Unknown};
    matches!(status.code, Canceled | DeadlineExceeded | Unavailable | Unknown)
}

/// Whether the request certainly had no effect, because no server was reached.
fn was_not_sent(status: &Status) -> bool {
    status.code == Code::Unavailable && status.message.starts_with("connection error: ")
}

fn to_storage_error(status: &Status, requested: i64, current: i64) -> StorageError {
    match (status.code, status.message.as_str()) {
        (_, COMPACTED) => StorageError::Compacted { oldest: 0 },
        (_, FUTURE) => StorageError::Future { requested, current },
        (Code::ResourceExhausted, message) if message.ends_with("too many requests") => {
            StorageError::Busy
        }
        _ => StorageError::Unavailable(status.message.clone()),
    }
}
