//! Maintenance.Snapshot: streams the store as an etcd database file, for `etcdctl snapshot save`.
//!
//! The file holds the latest version of every key at one revision, marked as compacted up to it.
//! Only references to the versions are held. Pages are built on blocking threads, a piece at a
//! time, as fast as the client reads.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::{Rc, Weak};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use aws_lc_rs::digest;
use bytes::Bytes;
use futures_util::stream::{self, StreamExt};
use http::Response;
use mainstay_bbolt::etcd::write::{Chunks, Contents, Facts, KeyVersion, STORAGE_VERSION};
use mainstay_bbolt::etcd::{Auth, Lease, Member, document};
use mainstay_engine::request::{KeyRange, RangeRequest};
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::{blocking, spawn_local, timer};
use mainstay_engine::{LeaseId, Record, StoreError};
use mainstay_net::grpc::{Code, Status};
use mainstay_net::{BoxedBody, RequestBody, grpc};
use mainstay_proto::maintenance::{SnapshotRequest, SnapshotResponse};

use super::auth::Permit;
use super::{Caller, EtcdServer, errors, limits};
use crate::metrics::CallGuard;

/// Snapshot streams in progress, across all cores.
static SENDING: AtomicUsize = AtomicUsize::new(0);

pub(super) async fn serve(
    server: Rc<EtcdServer>,
    caller: &Caller,
    permit: Permit,
    body: RequestBody,
    call: CallGuard,
) -> Response<BoxedBody> {
    let (slot, file) = match prepare(&server, body).await {
        Ok(prepared) => prepared,
        Err(status) => {
            call.end(status.code);
            return grpc::refuse(&status);
        }
    };
    let pending = Pending { file: Some(file), piece: Bytes::new(), messages: 0, slot: Some(slot) };
    let pending = Rc::new(RefCell::new(pending));
    let shutdown = server.shutdown.clone();
    spawn_local(give_up_stalled(Rc::downgrade(&pending), shutdown));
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
    server.stream(caller, messages)
}

async fn prepare(server: &EtcdServer, body: RequestBody) -> Result<(SnapshotSlot, File), Status> {
    grpc::request::<_, SnapshotRequest>(body, limits::MESSAGE_BYTES).await?;
    let slot = SnapshotSlot::take()?;
    let (facts, records) = collect(server).await?;
    let file = blocking(move || File::new(&facts, records)).await?;
    Ok((slot, file))
}

/// One of the limited slots for concurrent snapshots.
struct SnapshotSlot;

impl SnapshotSlot {
    fn take() -> Result<SnapshotSlot, Status> {
        let slot = SnapshotSlot;
        if SENDING.fetch_add(1, Ordering::SeqCst) >= limits::SNAPSHOTS {
            return Err(errors::from_store(StoreError::TooManyRequests));
        }
        Ok(slot)
    }
}

impl Drop for SnapshotSlot {
    fn drop(&mut self) {
        SENDING.fetch_sub(1, Ordering::SeqCst);
    }
}

/// Reads the whole state at one revision.
async fn collect(server: &EtcdServer) -> Result<(Facts, Vec<Record>), Status> {
    let mut leases = BTreeMap::new();
    add_leases(server, &mut leases).await?;
    let everything = RangeRequest::new(KeyRange::prefix(b""));
    let read = server.store.range(everything).await.map_err(errors::from_store)?;
    // Add leases granted meanwhile, so that every key's lease is included.
    add_leases(server, &mut leases).await?;
    let auth = match server.store.document(document::NAME).await {
        None => Auth::default(),
        Some(content) => {
            document::decode(&content).map_err(|reason| Status::new(Code::Internal, reason))?
        }
    };
    let status = server.store.status();
    let facts = Facts {
        revision: read.revision,
        compacted: read.revision,
        raft_index: status.raft_index,
        raft_term: status.raft_term,
        leases: leases.into_values().collect(),
        auth,
        members: vec![Member {
            id: status.member_id,
            name: server.options.name.clone(),
            peer_urls: server.options.peer_urls.clone(),
            client_urls: server.options.client_urls.clone(),
        }],
    };
    Ok((facts, read.records))
}

async fn add_leases(
    server: &EtcdServer,
    leases: &mut BTreeMap<LeaseId, Lease>,
) -> Result<(), Status> {
    let ids = server.store.leases().await.map_err(errors::from_store)?;
    let unknown: Vec<LeaseId> = ids.into_iter().filter(|id| !leases.contains_key(id)).collect();
    let mut results = stream::iter(unknown)
        .map(|id| server.store.lease_time_to_live(id, false))
        .buffered(limits::SNAPSHOT_LEASE_LOOKUPS);
    while let Some(result) = results.next().await {
        match result {
            Ok(status) => {
                let (id, ttl, remaining_ttl) =
                    (status.id, status.granted_ttl, status.remaining_ttl.max(1));
                leases.insert(id, Lease { id, ttl, remaining_ttl });
            }
            Err(StoreError::LeaseNotFound(_)) => {}
            Err(error) => return Err(errors::from_store(error)),
        }
    }
    Ok(())
}

/// Adapts a record to the file writer.
#[derive(Debug)]
struct Version(Record);

impl KeyVersion for Version {
    fn key(&self) -> &[u8] {
        self.0.key()
    }
    fn value(&self) -> &[u8] {
        self.0.value()
    }
    fn create_revision(&self) -> i64 {
        self.0.create_revision()
    }
    fn mod_revision(&self) -> i64 {
        self.0.mod_revision()
    }
    fn version(&self) -> i64 {
        self.0.version()
    }
    fn lease(&self) -> i64 {
        self.0.lease()
    }
}

/// The unwritten part of the file, and the checksum of the written part.
struct File {
    chunks: Chunks<Version>,
    digest: digest::Context,
    /// Bytes of the file not yet built.
    left: u64,
    ended: bool,
}

impl File {
    fn new(facts: &Facts, records: Vec<Record>) -> Result<File, Status> {
        let facts = Facts { leases: with_ended(&facts.leases, &records), ..facts.clone() };
        let contents = Contents::new(&facts, records.into_iter().map(Version).collect());
        let contents = contents.map_err(|error| {
            Status::new(Code::FailedPrecondition, format!("etcdserver: no snapshot: {error}"))
        })?;
        let plan = contents.plan();
        Ok(File {
            chunks: Chunks::new(Arc::new(contents), plan),
            digest: digest::Context::new(&digest::SHA256),
            left: plan.file_bytes(),
            ended: false,
        })
    }

    /// Builds the next piece; the last one is the checksum.
    fn next(mut self) -> Option<(File, Bytes)> {
        if let Some(chunk) = self.chunks.next_chunk(limits::SNAPSHOT_PIECE_BYTES) {
            self.digest.update(&chunk);
            self.left -= chunk.len() as u64;
            return Some((self, chunk.into()));
        }
        if self.ended {
            return None;
        }
        self.ended = true;
        let sum = self.digest.clone().finish();
        let sum = Bytes::copy_from_slice(sum.as_ref());
        Some((self, sum))
    }
}

/// Adds leases that keys refer to but that were granted and revoked during the read. They get a TTL
/// of one second, because their keys are already deleted.
fn with_ended(leases: &[Lease], records: &[Record]) -> Vec<Lease> {
    let mut all: BTreeMap<LeaseId, Lease> = leases.iter().map(|lease| (lease.id, *lease)).collect();
    for id in records.iter().map(Record::lease).filter(|&id| id != 0) {
        all.entry(id).or_insert(Lease { id, ttl: 1, remaining_ttl: 1 });
    }
    all.into_values().collect()
}

/// The unsent part of a snapshot.
struct Pending {
    /// Absent only while a piece is being built.
    file: Option<File>,
    /// Built but not yet sent.
    piece: Bytes,
    /// Messages sent so far.
    messages: u64,
    /// `None` once the stream was aborted.
    slot: Option<SnapshotSlot>,
}

impl Pending {
    /// Aborts the stream. Returns the file, which should be dropped on a blocking thread.
    fn give_up(&mut self) -> Option<File> {
        self.slot = None;
        self.piece = Bytes::new();
        self.file.take()
    }
}

/// Frees the slot and file of a client that stopped reading. Its stream is blocked on flow control
/// and cannot notice by itself.
async fn give_up_stalled(pending: Weak<RefCell<Pending>>, shutdown: Shutdown) {
    let (mut last_messages, mut since) = (0, timer::monotonic_ms());
    while timer::timeout(limits::SNAPSHOT_STALL_CHECK, shutdown.requested()).await.is_none() {
        let Some(pending) = pending.upgrade() else { return };
        let (now, messages) = (timer::monotonic_ms(), pending.borrow().messages);
        if messages != last_messages {
            (last_messages, since) = (messages, now);
        } else if now.saturating_sub(since) >= limits::SNAPSHOT_STALL.as_millis() as u64 {
            let file = pending.borrow_mut().give_up();
            return blocking(move || drop(file)).await;
        }
    }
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
        if self.pending.borrow().slot.is_none() {
            return Err(stalled());
        }
        if self.pending.borrow().piece.is_empty() {
            let file = self.pending.borrow_mut().file.take();
            let Some(file) = file else { return Ok(None) };
            let Some((file, piece)) = blocking(move || file.next()).await else { return Ok(None) };
            let mut pending = self.pending.borrow_mut();
            (pending.file, pending.piece) = (Some(file), piece);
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
