//! A watch on an external etcd that resumes after a broken connection.

use std::cell::Cell;
use std::rc::Rc;

use bytes::Bytes;
use futures_util::stream;
use mainstay_engine::runtime::timer;
use mainstay_machinery::limits::{
    REMOTE_PROGRESS_INTERVAL, REMOTE_RETRY_INTERVAL, REMOTE_WATCH_TRIES,
};
use mainstay_net::client::Calls;
use mainstay_net::grpc::{Code, Replies, Status};
use mainstay_net::{BoxedBody, grpc};
use mainstay_proto::watch::{
    WatchCreateRequest, WatchProgressRequest, WatchRequest, WatchRequestUnion, WatchResponse,
};
use mainstay_proto::{Event, EventType};
use prost::Message as _;

use super::{is_transient, observe_revision, to_storage_error};
use crate::storage::{Change, ChangeStream, Changes, LocalFuture, StorageError};

/// One key or a key range.
pub(super) struct Watched {
    pub(super) key: Bytes,
    /// Empty for one key.
    pub(super) range_end: Bytes,
}

/// A watch and its resume position.
pub(super) struct RemoteChanges {
    calls: Calls,
    /// The latest revision reported by any response.
    latest_revision: Rc<Cell<i64>>,
    watched: Watched,
    /// The first revision not yet delivered.
    next: i64,
    replies: Option<Replies>,
    /// Changes of one revision may come in several messages.
    partial: Vec<Change>,
    synced: Option<i64>,
}

impl RemoteChanges {
    /// Starts at `start_revision`, or at the next revision if that is 0.
    pub(super) async fn open(
        calls: Calls,
        latest_revision: Rc<Cell<i64>>,
        watched: Watched,
        start_revision: i64,
    ) -> Result<RemoteChanges, StorageError> {
        let (replies, partial, synced) = (None, Vec::new(), None);
        let next = start_revision;
        let mut changes =
            RemoteChanges { calls, latest_revision, watched, next, replies, partial, synced };
        changes.begin().await?;
        Ok(changes)
    }

    /// Opens the watch, retrying while the cluster has no leader.
    async fn begin(&mut self) -> Result<(), StorageError> {
        let mut tries = 0;
        loop {
            tries += 1;
            match self.create().await {
                Ok(replies) => {
                    self.replies = Some(replies);
                    return Ok(());
                }
                Err(status) if is_transient(&status) && tries < REMOTE_WATCH_TRIES => {
                    timer::sleep(REMOTE_RETRY_INTERVAL).await;
                }
                Err(status) => return Err(to_storage_error(&status, self.next, 0)),
            }
        }
    }

    async fn create(&mut self) -> Result<Replies, Status> {
        let create = WatchCreateRequest {
            key: self.watched.key.clone(),
            range_end: self.watched.range_end.clone(),
            start_revision: self.next,
            prev_kv: true,
            fragment: true,
            ..Default::default()
        };
        let mut replies = self.calls.stream("/etcdserverpb.Watch/Watch", requests(create)).await?;
        let first = replies.next().await?;
        let first = first.ok_or_else(|| Status::new(Code::Unavailable, "the watch ended"))?;
        let first = decode(first)?;
        check(&first)?;
        if self.next == 0 {
            self.next = first.header.map_or(0, |header| header.revision) + 1;
        }
        Ok(replies)
    }

    /// Processes one message. Returns `None` for a fragment or a progress notification.
    fn take(&mut self, message: WatchResponse) -> Result<Option<Changes>, Status> {
        check(&message)?;
        let revision = observe_revision(&self.latest_revision, message.header.as_ref());
        if message.events.is_empty() {
            // Progress: everything up to there has been sent.
            self.next = self.next.max(revision + 1);
            self.synced = Some(self.next - 1);
            return Ok(None);
        }
        for event in message.events {
            self.partial.push(change(event)?);
        }
        if message.fragment {
            return Ok(None);
        }
        let changes = std::mem::take(&mut self.partial);
        let last = changes.last().map_or(0, |change| change.revision);
        self.next = last + 1;
        self.synced = None;
        Ok(Some(Changes { revision: last, changes }))
    }
}

impl ChangeStream for RemoteChanges {
    fn next(&mut self) -> LocalFuture<'_, Result<Changes, StorageError>> {
        Box::pin(async move {
            loop {
                let Some(replies) = &mut self.replies else {
                    self.begin().await?;
                    continue;
                };
                let message = match replies.next().await {
                    Ok(Some(message)) => decode(message),
                    Ok(None) => Err(Status::new(Code::Unavailable, "the watch ended")),
                    Err(status) => Err(status),
                };
                match message.and_then(|message| self.take(message)) {
                    Ok(Some(changes)) => return Ok(changes),
                    Ok(None) => {}
                    Err(status) if is_transient(&status) => {
                        // Resume after the last delivered revision, so that nothing is lost or
                        // repeated.
                        self.replies = None;
                        self.partial.clear();
                    }
                    Err(status) => return Err(to_storage_error(&status, self.next, 0)),
                }
            }
        })
    }

    fn synced_revision(&self) -> Option<i64> {
        self.synced
    }
}

/// The watch's request stream: its creation, then periodic progress requests for bookmarks.
fn requests(create: WatchCreateRequest) -> BoxedBody {
    let messages = stream::unfold(Some(create), |create| async move {
        let union = match create {
            Some(create) => WatchRequestUnion::Create(create),
            None => {
                timer::sleep(REMOTE_PROGRESS_INTERVAL).await;
                WatchRequestUnion::Progress(WatchProgressRequest {})
            }
        };
        Some((Ok(grpc::encode(&WatchRequest { request_union: Some(union) })), None))
    });
    BoxedBody::stream(messages)
}

fn decode(message: Bytes) -> Result<WatchResponse, Status> {
    WatchResponse::decode(message).map_err(|error| Status::new(Code::Internal, error.to_string()))
}

/// Fails if the watch was cancelled or compacted.
fn check(message: &WatchResponse) -> Result<(), Status> {
    match message {
        WatchResponse { compact_revision: 1.., .. } => {
            Err(Status::new(Code::OutOfRange, super::COMPACTED))
        }
        WatchResponse { canceled: true, cancel_reason, .. } => {
            Err(Status::new(Code::Unavailable, cancel_reason.clone()))
        }
        _ => Ok(()),
    }
}

/// Selectors need the previous value. If it was compacted, the watch fails as compacted.
fn change(event: Event) -> Result<Change, Status> {
    let is_delete = event.kind == i32::from(EventType::Delete);
    let pair = event.kv.ok_or_else(|| Status::new(Code::Internal, "an event without a key"))?;
    let had_previous = is_delete || pair.version > 1;
    if had_previous && event.prev_kv.is_none() {
        return Err(Status::new(Code::OutOfRange, super::COMPACTED));
    }
    Ok(Change {
        key: pair.key,
        revision: pair.mod_revision,
        value: (!is_delete).then_some(pair.value),
        previous: event.prev_kv.map(|previous| previous.value),
    })
}
