//! A watch on an external etcd. It requires a leader, and resumes at another member after a failure.

use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use futures_util::{StreamExt as _, stream};
use mainstay_net::BoxedBody;
use mainstay_net::grpc::{self, Code, Replies, Status};
use mainstay_net::request::call_timeout;
use mainstay_proto::maintenance::{StatusRequest, StatusResponse};
use mainstay_proto::watch::{
    WatchCreateRequest, WatchProgressRequest, WatchRequest, WatchRequestUnion, WatchResponse,
};
use mainstay_proto::{Event, EventType};
use mainstay_runtime::timer;
use prost::Message as _;

use super::endpoints::{Endpoints, Member, is_transient};
use super::progress::{Progress, Requested};
use super::{COMPACTED, end_of, to_storage_error};
use crate::backoff::Backoff;
use crate::limits::{REMOTE_BACKOFF, REMOTE_TIMEOUT, REMOTE_WATCH_RETRY_MS};
use crate::storage::{Change, Changes, StorageError};

/// A watch of a key prefix.
pub(super) struct EtcdWatch {
    endpoints: Rc<Endpoints>,
    prefix: Bytes,
    assembler: Assembler,
    progress: Arc<Progress>,
    /// Set to whether the member that it connects to can be asked for progress.
    reports_progress: Arc<AtomicBool>,
    /// The open stream, and the index of its member.
    stream: Option<(usize, Replies)>,
}

impl EtcdWatch {
    pub(super) fn new(
        endpoints: Rc<Endpoints>,
        prefix: Bytes,
        from: i64,
        progress: Arc<Progress>,
        reports_progress: Arc<AtomicBool>,
    ) -> EtcdWatch {
        let assembler = Assembler { next: from, partial: Vec::new() };
        EtcdWatch { endpoints, prefix, assembler, progress, reports_progress, stream: None }
    }

    /// The next complete revisions. The batch is empty if it only reports progress.
    pub(super) async fn next(&mut self) -> Result<Changes, StorageError> {
        let mut backoff = Backoff::new(REMOTE_BACKOFF);
        let mut paused_ms = 0;
        loop {
            match self.receive().await {
                Ok(Some(changes)) => {
                    self.progress.reach(changes.revision);
                    return Ok(changes);
                }
                Ok(None) => (backoff, paused_ms) = (Backoff::new(REMOTE_BACKOFF), 0),
                Err(status) if is_transient(&status) && paused_ms < REMOTE_WATCH_RETRY_MS => {
                    let pause = backoff.next_pause();
                    paused_ms += pause.as_millis() as u64;
                    // Resuming after the last complete revision loses and repeats nothing.
                    self.stream = None;
                    self.assembler.partial.clear();
                    timer::sleep(pause).await;
                }
                Err(status) => return Err(to_storage_error(&status, self.assembler.next, 0)),
            }
        }
    }

    /// Opens the stream or processes one message.
    async fn receive(&mut self) -> Result<Option<Changes>, Status> {
        let endpoints = &self.endpoints;
        let Some((index, replies)) = &mut self.stream else {
            let (index, member) = endpoints.pick();
            let opening = call_timeout(REMOTE_TIMEOUT, self.open(member));
            let timed_out =
                || Err(Status::new(Code::DeadlineExceeded, "context deadline exceeded"));
            let opening = async { opening.await.unwrap_or_else(timed_out) };
            let replies = endpoints.while_healthy(index, opening).await?;
            self.stream = Some((index, replies));
            return Ok(None);
        };
        let message = endpoints.while_healthy(*index, next_message(replies)).await?;
        endpoints.observe(message.header.as_ref());
        self.assembler.push(message)
    }

    async fn open(&self, member: &Member) -> Result<Replies, Status> {
        let path = "/etcdserverpb.Maintenance/Status";
        let status =
            member.local.unary::<StatusResponse>(path, &StatusRequest {}, REMOTE_TIMEOUT).await;
        let requests_progress = match status {
            Ok(status) => orders_progress_after_events(&status.version),
            Err(status) if is_transient(&status) => return Err(status),
            // etcd's authorization may deny the status and still allow the watch.
            Err(_) => false,
        };
        let create = WatchCreateRequest {
            key: self.prefix.clone(),
            range_end: end_of(&self.prefix),
            start_revision: self.assembler.next,
            prev_kv: true,
            fragment: true,
            progress_notify: true,
            ..Default::default()
        };
        self.reports_progress.store(requests_progress, Ordering::Relaxed);
        let requests = requests(create, requests_progress.then(|| self.progress.clone()));
        let mut replies = member.with_leader.stream("/etcdserverpb.Watch/Watch", requests).await?;
        next_message(&mut replies).await?;
        Ok(replies)
    }
}

/// Whether an etcd of this version responds to a progress request only after all earlier events. Older
/// ones respond at once, and a bookmark made of that would make clients skip events.
fn orders_progress_after_events(version: &str) -> bool {
    let mut numbers = version.split(['.', '-']).map(|part| part.parse::<u32>().unwrap_or(0));
    let version = [(); 3].map(|()| numbers.next().unwrap_or(0));
    version >= [3, 5, 13] || ([3, 4, 31]..[3, 5, 0]).contains(&version)
}

/// The watch's request stream: its creation, and then progress requests.
fn requests(create: WatchCreateRequest, progress: Option<Arc<Progress>>) -> BoxedBody {
    let progress_requests = stream::unfold(Requested::default(), move |last| {
        let progress = progress.clone();
        async move {
            let Some(progress) = progress else { return std::future::pending().await };
            let request = WatchRequestUnion::Progress(WatchProgressRequest {});
            Some((request, progress.next_request(last).await))
        }
    });
    let all = stream::iter([WatchRequestUnion::Create(create)]).chain(progress_requests);
    BoxedBody::stream(all.map(|one| Ok(grpc::encode(&WatchRequest { request_union: Some(one) }))))
}

/// Fails if the watch has ended, or was cancelled or compacted.
async fn next_message(replies: &mut Replies) -> Result<WatchResponse, Status> {
    let bytes = replies.next().await?;
    let bytes = bytes.ok_or_else(|| Status::new(Code::Unavailable, "the watch ended"))?;
    match WatchResponse::decode(bytes) {
        Err(error) => Err(Status::new(Code::Internal, error.to_string())),
        Ok(WatchResponse { compact_revision: 1.., .. }) => {
            Err(Status::new(Code::OutOfRange, COMPACTED))
        }
        Ok(WatchResponse { canceled: true, cancel_reason, .. }) => {
            Err(Status::new(Code::Unavailable, cancel_reason))
        }
        Ok(message) => Ok(message),
    }
}

/// Joins fragments into whole revisions.
struct Assembler {
    /// The first revision not yet delivered.
    next: i64,
    /// The start of a revision that continues in the next fragment.
    partial: Vec<Change>,
}

impl Assembler {
    /// Returns the revisions that this message completes, if any.
    fn push(&mut self, message: WatchResponse) -> Result<Option<Changes>, Status> {
        let mut changes = std::mem::take(&mut self.partial);
        for event in message.events {
            changes.push(change(event)?);
        }
        let revision = match changes.last().map(|last| last.revision) {
            None => message.header.map_or(0, |header| header.revision),
            Some(last) if message.fragment => {
                self.partial =
                    changes.split_off(changes.partition_point(|one| one.revision < last));
                last - 1
            }
            Some(last) => last,
        };
        if revision < self.next {
            return Ok(None);
        }
        self.next = revision + 1;
        Ok(Some(Changes { revision, changes }))
    }
}

/// Selectors need the previous value. If it was compacted, the watch fails as compacted.
fn change(event: Event) -> Result<Change, Status> {
    let is_delete = event.kind == i32::from(EventType::Delete);
    let pair = event.kv.ok_or_else(|| Status::new(Code::Internal, "an event without a key"))?;
    let had_previous = is_delete || pair.version > 1;
    if had_previous && event.prev_kv.is_none() {
        return Err(Status::new(Code::OutOfRange, COMPACTED));
    }
    // The object cache and the indexes keep these bytes, which are slices of a whole response.
    Ok(Change {
        key: Bytes::copy_from_slice(&pair.key),
        revision: pair.mod_revision,
        value: (!is_delete).then(|| Bytes::copy_from_slice(&pair.value)),
        previous: event.prev_kv.map(|previous| Bytes::copy_from_slice(&previous.value)),
    })
}

#[cfg(test)]
mod tests {
    use mainstay_proto::{KeyValue, ResponseHeader};

    use super::*;

    #[test]
    fn progress_is_requested_only_from_versions_that_order_it() {
        for version in ["3.4.31", "3.5.13", "3.6.0-rc.1", "4.0.0"] {
            assert!(orders_progress_after_events(version), "{version}");
        }
        for version in ["3.3.40", "3.4.23", "3.5.0", "3.5.12", ""] {
            assert!(!orders_progress_after_events(version), "{version}");
        }
    }

    #[test]
    fn fragments_are_delivered_as_whole_revisions() {
        let mut assembler = Assembler { next: 5, partial: Vec::new() };
        let event = |mod_revision: &i64| Event {
            kv: Some(KeyValue { mod_revision: *mod_revision, version: 1, ..Default::default() }),
            ..Default::default()
        };
        for (revisions, fragment, expected) in [
            (&[5][..], true, None),
            (&[5, 6, 7], true, Some((6, vec![5, 5, 6]))),
            (&[7], false, Some((7, vec![7, 7]))),
            (&[], false, Some((20, vec![]))),
            (&[], false, None),
        ] {
            let message = WatchResponse {
                header: Some(ResponseHeader { revision: 20, ..Default::default() }),
                events: revisions.iter().map(event).collect(),
                fragment,
                ..Default::default()
            };
            let batch = assembler.push(message).unwrap().map(|batch| {
                (batch.revision, batch.changes.iter().map(|one| one.revision).collect::<Vec<_>>())
            });
            assert_eq!(batch, expected, "{revisions:?}");
        }
    }
}
