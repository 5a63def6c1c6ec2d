//! [`Storage`] on an external etcd or Mainstay cluster, over gRPC. Any number of API servers may
//! share it, since it holds all their shared state.

mod cache;
mod changes;
mod endpoints;
mod history;
mod progress;

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use bytes::Bytes;
use mainstay_net::client::Calls;
use mainstay_net::grpc::{Code, Status};
use mainstay_net::request::wait_to_resume;
use mainstay_proto::kv::{
    CompactionRequest, CompactionResponse, Compare, CompareResult, CompareTarget,
    DeleteRangeRequest, PutRequest, RangeRequest, RangeResponse, Request, RequestOp, Response,
    TargetUnion, TxnRequest, TxnResponse,
};
use mainstay_proto::lease::{LeaseGrantRequest, LeaseGrantResponse};
use mainstay_proto::{KeyValue, ResponseHeader};
use mainstay_runtime::timer;

use self::cache::WatchCache;
use self::endpoints::{Endpoints, RANGE, had_no_effect, is_transient};
use super::backend::{Backend, Health, Pending, Range, at_once, sample_usage};
use super::error::{NO_SPACE, TOO_LARGE};
use super::leases::{SharedLease, granted_seconds};
use super::transaction::in_sequence;
use super::{
    ChangeStream, LocalFuture, Outcomes, Page, PageItem, Properties, SideWrite, Storage,
    StorageError, Stored, Transaction, Usage, Write, WriteQueues, Written, keys,
};
use crate::backoff::Backoff;
use crate::limits::{
    REMOTE_BACKOFF, REMOTE_PAGE_BYTES, REMOTE_PAGE_DIVISOR, REMOTE_PROBE_TIMEOUT, REMOTE_RETRY_MS,
};

pub use self::cache::SharedWatches;

/// etcd's error messages.
const COMPACTED: &str = "etcdserver: mvcc: required revision has been compacted";
const FUTURE: &str = "etcdserver: mvcc: required revision is a future revision";
const LEASE_NOT_FOUND: &str = "etcdserver: requested lease not found";

/// This core's connections to the cluster.
pub struct Remote {
    write_queues: Arc<WriteQueues>,
    endpoints: Rc<Endpoints>,
    watches: Rc<WatchCache>,
    shared_lease: RefCell<SharedLease>,
}

impl Remote {
    /// For a cluster that holds the objects below `root` (`--etcd-prefix`). All cores pass the same
    /// `shared` for one cluster.
    pub fn new(calls: Calls, root: &str, shared: Arc<SharedWatches>) -> Remote {
        let endpoints = Endpoints::new(&calls, root, shared.latest_revision.clone());
        Remote {
            write_queues: WriteQueues::of_server(),
            watches: WatchCache::new(endpoints.clone(), root, shared),
            endpoints,
            shared_lease: RefCell::default(),
        }
    }

    /// Sends a request, and again to the next member while `may_retry` allows it, for about as long as an
    /// election takes.
    async fn call<R: prost::Message + Default>(
        &self,
        path: &'static str,
        request: &impl prost::Message,
        needs_leader: bool,
        may_retry: fn(&Status) -> bool,
        response_bytes: usize,
    ) -> Result<R, Status> {
        let deadline_ms = timer::monotonic_ms() + REMOTE_RETRY_MS;
        let mut backoff = Backoff::new(REMOTE_BACKOFF);
        loop {
            match self.endpoints.call(path, request, needs_leader, response_bytes).await {
                Err(status) if may_retry(&status) && timer::monotonic_ms() < deadline_ms => {
                    timer::sleep(backoff.next_pause()).await;
                }
                result => {
                    wait_to_resume().await;
                    return result;
                }
            }
        }
    }

    /// etcd limits a range only by its number of keys, so one that turns out too large is read again
    /// with fewer.
    async fn read_part(
        &self,
        mut request: RangeRequest,
        may_end_early: bool,
    ) -> Result<(Page, usize), StorageError> {
        loop {
            let may_shrink = may_end_early && request.limit > 1;
            let response_bytes = if may_shrink { REMOTE_PAGE_BYTES } else { usize::MAX };
            match self.read_up_to(request.clone(), response_bytes).await {
                Err(status) if may_shrink && status.code == Code::ResourceExhausted => {
                    request.limit = (request.limit / REMOTE_PAGE_DIVISOR).max(1);
                }
                Err(status) => return Err(self.error(&status, request.revision)),
                Ok(page) => {
                    let bytes = page.items.iter().map(PageItem::value_length).sum();
                    return Ok((page, bytes));
                }
            }
        }
    }

    async fn read_up_to(
        &self,
        request: RangeRequest,
        response_bytes: usize,
    ) -> Result<Page, Status> {
        let known = self.endpoints.latest_revision();
        let mut response: RangeResponse =
            self.call(RANGE, &request, !request.serializable, is_transient, response_bytes).await?;
        // A member that lags may lack this process's own writes. Without a quorum, its state has to do.
        let lags = response.header.as_ref().is_some_and(|header| header.revision < known);
        if !request.serializable {
            self.notice_restore(known, response.header.as_ref());
        } else if lags && request.revision == 0 {
            let request = RangeRequest { serializable: false, ..request };
            let reading = mainstay_net::request::call_timeout(
                REMOTE_PROBE_TIMEOUT,
                self.endpoints.call(RANGE, &request, true, response_bytes),
            );
            response = reading.await.and_then(Result::ok).unwrap_or(response);
        }
        let revision = self.endpoints.observe(response.header.as_ref());
        let items: Vec<PageItem> = response.kvs.into_iter().map(stored).map(Into::into).collect();
        let count = usize::try_from(response.count).unwrap_or(0);
        Ok(Page { revision, remaining: count.saturating_sub(items.len()), items })
    }

    /// Ends all watches if the quorum's revision is lower than one that was `known` before the request. They
    /// would wait for revisions that are now in the future, and miss all changes until then.
    fn notice_restore(&self, known: i64, header: Option<&ResponseHeader>) {
        // Of the requests that were retried during the restore, only the first has news.
        let is_news = |now: &i64| *now < known && known <= self.endpoints.latest_revision();
        if let Some(revision) = header.map(|header| header.revision).filter(is_news) {
            tracing::warn!(
                "etcd has gone back from revision {known} to {revision}, as after a restore from a backup; reading all objects again"
            );
            self.endpoints.go_back_to(revision);
            self.watches.close_all();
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
        let granted: LeaseGrantResponse =
            self.call(path, &request, true, is_transient, usize::MAX).await?;
        self.shared_lease.borrow_mut().granted(granted.id, ttl_seconds, now_ms);
        Ok(granted.id)
    }

    /// Applies a transaction at most once. If its outcome is unknown the caller gets an error, as with
    /// kube-apiserver.
    async fn commit(&self, request: &TxnRequest) -> Result<Written, Status> {
        let known = self.endpoints.latest_revision();
        let response: TxnResponse =
            self.call("/etcdserverpb.KV/Txn", request, true, had_no_effect, usize::MAX).await?;
        if response.succeeded {
            self.notice_restore(known, response.header.as_ref());
        }
        let revision = self.endpoints.observe(response.header.as_ref());
        Ok(written(response, revision))
    }

    async fn write_leased(
        &self,
        write: &Write,
        side_writes: &[SideWrite],
    ) -> Result<Written, Status> {
        let request = |lease| {
            let mut request = transaction(write, lease);
            for side in side_writes {
                let TxnRequest { compare, success, .. } = transaction(&side.to_write(), 0);
                request.compare.extend(compare);
                request.success.extend(success.into_iter().filter(|_| side.writes()));
            }
            request
        };
        if write.value.is_none() || write.ttl_seconds == 0 {
            return self.commit(&request(0)).await;
        }
        let lease = self.lease_for(write.ttl_seconds).await?;
        match self.commit(&request(lease)).await {
            // The lease was revoked.
            Err(status) if status.message == LEASE_NOT_FOUND => {
                self.shared_lease.borrow_mut().forget(lease);
                let lease = self.lease_for(write.ttl_seconds).await?;
                self.commit(&request(lease)).await
            }
            result => result,
        }
    }

    fn error(&self, status: &Status, requested: i64) -> StorageError {
        to_storage_error(status, requested, self.endpoints.latest_revision())
    }
}

impl Backend for Remote {
    fn properties(&self) -> Properties {
        Properties::EXTERNAL
    }

    fn health(&self) -> Health<'_> {
        Health::default()
    }

    fn queues(&self) -> Option<&WriteQueues> {
        Some(&self.write_queues)
    }

    fn read<'a>(&'a self, key: &'a [u8], is_recent: bool) -> Pending<'a, (Option<Stored>, i64)> {
        Box::pin(async move {
            let request = RangeRequest {
                key: Bytes::copy_from_slice(key),
                serializable: is_recent,
                ..Default::default()
            };
            let (mut page, _) = self.read_part(request, false).await?;
            Ok((page.items.pop().map(PageItem::into_stored), page.revision))
        })
    }

    fn read_range<'a>(&'a self, range: Range<'a>) -> Pending<'a, (Page, usize)> {
        Box::pin(self.read_part(range_request(range), range.may_end_early))
    }

    fn check_history<'a>(&'a self, _key: &'a [u8], _revision: i64) -> Pending<'a, ()> {
        at_once(())
    }

    fn usage<'a>(&'a self, directory: &'a [u8]) -> Pending<'a, Usage> {
        sample_usage(self, directory)
    }

    fn commit(&self, write: Write, side_writes: Vec<SideWrite>) -> Pending<'_, Written> {
        Box::pin(async move {
            self.write_leased(&write, &side_writes).await.map_err(|status| self.error(&status, 0))
        })
    }

    fn commit_in_order(&self, transactions: Vec<Transaction>) -> LocalFuture<'_, Outcomes> {
        Box::pin(in_sequence(self, transactions))
    }

    fn changes<'a>(
        &'a self,
        prefix: &'a [u8],
        single: bool,
        start_revision: i64,
    ) -> Pending<'a, Box<dyn ChangeStream>> {
        Box::pin(async move {
            let from = match start_revision {
                1.. => start_revision,
                _ => self.newest_revision(prefix).await? + 1,
            };
            Ok(Box::new(self.watches.watch(prefix, single, from)?) as Box<dyn ChangeStream>)
        })
    }

    fn request_progress(&self, key: &[u8], revision: i64) -> bool {
        self.watches.request_progress(key, revision)
    }

    fn known_revision(&self, _key: &[u8]) -> i64 {
        self.endpoints.latest_revision()
    }

    fn fetch_revision<'a>(&'a self, _key: &'a [u8]) -> Pending<'a, i64> {
        Box::pin(
            async move { self.get(&self.endpoints.health_key).await.map(|(_, revision)| revision) },
        )
    }

    fn compact_to(&self, revision: i64) -> Pending<'_, ()> {
        Box::pin(async move {
            let request = CompactionRequest { revision, physical: false };
            let path = "/etcdserverpb.KV/Compact";
            let result = self
                .call::<CompactionResponse>(path, &request, true, had_no_effect, usize::MAX)
                .await;
            result.map(drop).map_err(|status| self.error(&status, revision))
        })
    }
}

fn range_request(
    Range { prefix, start, limit, revision, is_recent, .. }: Range<'_>,
) -> RangeRequest {
    RangeRequest {
        key: Bytes::copy_from_slice(start.max(prefix)),
        range_end: end_of(prefix),
        limit: i64::try_from(limit).unwrap_or(i64::MAX),
        revision,
        serializable: is_recent,
        ..Default::default()
    }
}

/// The range end of a prefix. A zero byte means the end of the key space.
fn end_of(prefix: &[u8]) -> Bytes {
    keys::end_of(prefix).map_or(Bytes::from_static(b"\0"), Bytes::from)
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

/// etcd's protocol tells these errors apart only by their text.
fn to_storage_error(status: &Status, requested: i64, current: i64) -> StorageError {
    match (status.code, status.message.as_str()) {
        (_, COMPACTED) => StorageError::Compacted { oldest: 0 },
        (_, FUTURE) => StorageError::Future { requested, current },
        (Code::ResourceExhausted, message) if message.ends_with("too many requests") => {
            StorageError::Busy
        }
        (_, NO_SPACE) => StorageError::NoSpace,
        // The latter is gRPC's, for a message that etcd did not even read.
        (_, message)
            if message.starts_with(TOO_LARGE)
                || message.starts_with("grpc: received message larger than max") =>
        {
            StorageError::TooLarge(message.to_owned())
        }
        _ => StorageError::Unavailable(status.message.clone()),
    }
}
