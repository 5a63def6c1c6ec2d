//! Maintenance.Snapshot: streams the store as an etcd database file, for `etcdctl snapshot save`.
//!
//! Pieces are built on blocking threads, as fast as the client reads.

use std::cell::RefCell;
use std::pin::pin;
use std::rc::{Rc, Weak};
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use futures_util::future::{Either, select};
use futures_util::stream;
use http::Response;
use mainstay_bbolt::etcd::write::STORAGE_VERSION;
use mainstay_engine::StoreError;
use mainstay_net::grpc::{self, Code, Status};
use mainstay_net::serving::{Service, State};
use mainstay_net::{BoxedBody, RequestBody};
use mainstay_proto::maintenance::{SnapshotRequest, SnapshotResponse};
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::memory::{self, Level};
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::{blocking, spawn_local, timer};

use super::auth::Permit;
use super::snapshot_file::File;
use super::{Caller, EtcdServer, admission, errors, limits};
use crate::metrics::CallGuard;

/// Snapshot streams in progress, across all cores.
static SENDING: ServerLocal<AtomicUsize> = ServerLocal::new(AtomicUsize::default);

pub(super) async fn serve(
    server: Rc<EtcdServer>,
    caller: &Caller,
    permit: Permit,
    body: RequestBody,
    call: CallGuard,
) -> Response<BoxedBody> {
    let (slot, file, source) = match prepare(&server, body).await {
        Ok(prepared) => prepared,
        Err(status) => {
            call.end(status.code);
            return grpc::refuse(&status);
        }
    };
    let pending = Pending { file: Some(file), piece: Bytes::new(), messages: 0, slot: Ok(slot) };
    let pending = Rc::new(RefCell::new(pending));
    let shutdown = server.shutdown.clone();
    spawn_local(supervise(Rc::downgrade(&pending), shutdown));
    let sender = Sender { server: server.clone(), permit, pending, call };
    let messages = stream::unfold(Some(sender), |sender| async {
        let mut sender = sender?;
        match sender.next().await {
            Ok(Some(message)) => {
                sender.call.sent(message.len());
                Some((Ok(message), Some(sender)))
            }
            Ok(None) => {
                sender.call.end(Code::Ok);
                None
            }
            Err(status) => {
                sender.call.end(status.code);
                Some((Err(status), None))
            }
        }
    });
    let mut response = server.stream(caller, messages).await;
    if source == Source::OwnData {
        admission::warn_of_old_data(&mut response);
    }
    response
}

async fn prepare(
    server: &EtcdServer,
    body: RequestBody,
) -> Result<(SnapshotSlot, File, Source), Status> {
    grpc::request::<_, SnapshotRequest>(body, limits::MESSAGE_BYTES).await?;
    let slot = SnapshotSlot::take()?;
    let source = Source::choose(server).await?;
    let file = File::on_request(&server.store, &server.options, source == Source::OwnData).await?;
    if source == Source::OwnData {
        tracing::warn!(
            revision = file.revision,
            "sending a snapshot: {}",
            State::NoQuorum.description()
        );
    }
    Ok((slot, file, source))
}

/// Who vouches for a snapshot's content.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Source {
    Quorum,
    /// As in etcd: an operator needs a backup most when the cluster is down.
    OwnData,
}

impl Source {
    /// A quorum may have been lost so recently that the member's state has yet to change.
    async fn choose(server: &EtcdServer) -> Result<Source, Status> {
        let barrier = pin!(server.store.read_barrier());
        let serving = &server.serving;
        let is_unconfirmed =
            |state: State| state == State::NoQuorum || !state.serves(Service::Clients);
        let state = match select(pin!(serving.until(is_unconfirmed)), barrier).await {
            Either::Right((Ok(()), _)) => return Ok(Source::Quorum),
            Either::Right((Err(error), _)) => return Err(errors::from_store(error)),
            Either::Left((state, _)) => state,
        };
        match state {
            State::NoQuorum => Ok(Source::OwnData),
            _ => Err(admission::unavailable(&serving.describe())),
        }
    }
}

/// One of the limited slots for concurrent snapshots.
struct SnapshotSlot;

impl SnapshotSlot {
    fn take() -> Result<SnapshotSlot, Status> {
        let slot = SnapshotSlot;
        if SENDING.get().fetch_add(1, Ordering::SeqCst) >= limits::SNAPSHOTS {
            return Err(errors::from_store(StoreError::TooManyRequests));
        }
        Ok(slot)
    }
}

impl Drop for SnapshotSlot {
    fn drop(&mut self) {
        SENDING.get().fetch_sub(1, Ordering::SeqCst);
    }
}

/// The unsent part of a snapshot.
struct Pending {
    /// Absent only while a piece is being built.
    file: Option<File>,
    /// Built but not yet sent.
    piece: Bytes,
    /// Messages sent so far.
    messages: u64,
    /// The reason, once the stream was aborted.
    slot: Result<SnapshotSlot, Status>,
}

impl Pending {
    /// Aborts the stream. Returns the file, which should be dropped on a blocking thread.
    fn give_up(&mut self, reason: Status) -> Option<File> {
        self.slot = Err(reason);
        self.piece = Bytes::new();
        self.file.take()
    }
}

/// Frees the slot and file of a client that stopped reading while no slot is free, or whose old versions
/// fill the memory. Its stream is blocked on flow control and cannot notice by itself.
async fn supervise(pending: Weak<RefCell<Pending>>, shutdown: Shutdown) {
    let mut last_messages = 0;
    let mut since = timer::monotonic_ms();
    let used_before = memory::used_bytes();
    while timer::wait_timeout(limits::SNAPSHOT_STALL_CHECK, shutdown.requested()).await.is_none() {
        let Some(pending) = pending.upgrade() else { return };
        let now = timer::monotonic_ms();
        let messages = pending.borrow().messages;
        if messages != last_messages {
            last_messages = messages;
            since = now;
        }
        let is_stalled = now.saturating_sub(since) >= limits::SNAPSHOT_STALL.as_millis() as u64;
        let reason = if is_stalled && SENDING.get().load(Ordering::SeqCst) >= limits::SNAPSHOTS {
            stalled()
        } else if has_filled_memory(used_before) {
            let text = "etcdserver: the snapshot was given up: the versions that were overwritten during its \
                        download do not fit into --max-memory-bytes. Use a faster link, or --backup-dir";
            tracing::warn!("{text}");
            Status::new(Code::ResourceExhausted, text)
        } else {
            continue;
        };
        let file = pending.borrow_mut().give_up(reason);
        return blocking(move || drop(file)).await;
    }
}

/// A server that was full before the download began can still be backed up.
pub(super) fn has_filled_memory(used_before: u64) -> bool {
    let grown = memory::used_bytes().saturating_sub(used_before);
    memory::level() == Level::Refuse
        && memory::budget_bytes()
            .is_some_and(|budget| grown > budget / limits::SNAPSHOT_MEMORY_SHARE)
}

fn stalled() -> Status {
    let seconds = limits::SNAPSHOT_STALL.as_secs();
    let text = format!("etcdserver: the snapshot was given up: nothing was taken for {seconds} s");
    Status::new(Code::DeadlineExceeded, text)
}

struct Sender {
    server: Rc<EtcdServer>,
    /// The snapshot may have begun before authentication was enabled.
    permit: Permit,
    pending: Rc<RefCell<Pending>>,
    call: CallGuard,
}

impl Drop for Sender {
    /// Drops the file on a blocking thread, because releasing a million versions would stall the
    /// core.
    fn drop(&mut self) {
        let file = self.pending.borrow_mut().file.take();
        if let Some(file) = file.filter(|_| !self.server.shutdown.is_requested()) {
            spawn_local(blocking(move || drop(file)));
        }
    }
}

impl Sender {
    async fn next(&mut self) -> Result<Option<Bytes>, Status> {
        if self.server.shutdown.is_requested() {
            return Err(errors::STOPPED.into());
        }
        self.server.auth.renew(&self.permit).await?;
        self.pending.borrow().slot.as_ref().map_err(Status::clone)?;
        if self.pending.borrow().piece.is_empty() {
            let file = self.pending.borrow_mut().file.take();
            let Some(file) = file else { return Ok(None) };
            let Some((file, piece)) = blocking(move || file.next()).await else { return Ok(None) };
            let mut pending = self.pending.borrow_mut();
            pending.file = Some(file);
            pending.piece = piece;
            pending.slot.as_ref().map_err(Status::clone)?;
        }
        let mut pending = self.pending.borrow_mut();
        pending.messages += 1;
        let length = pending.piece.len().min(limits::SNAPSHOT_MESSAGE_BYTES);
        let blob = pending.piece.split_to(length);
        // The checksum is not part of the file, and always fits one message.
        let left = pending.file.as_ref().map_or(0, |file| file.left) + pending.piece.len() as u64;
        Ok(Some(grpc::encode(&SnapshotResponse {
            header: None, // As in etcd.
            remaining_bytes: left,
            blob,
            version: STORAGE_VERSION.to_owned(),
        })))
    }
}
