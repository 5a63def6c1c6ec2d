//! Builds the store as an etcd database file, for Maintenance.Snapshot and scheduled backups.
//!
//! The file holds the latest version of every key at one revision, marked as compacted up to it.
//! Only references to the versions are held, and the file is built a piece at a time.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use aws_lc_rs::digest;
use bytes::Bytes;
use futures_util::stream::{self, StreamExt};
use mainstay_bbolt::etcd::write::{Chunks, Contents, DatabaseMetadata, KeyVersion};
use mainstay_bbolt::etcd::{Auth, Lease, Member, document};
use mainstay_bbolt::keys::Keys;
use mainstay_engine::request::{KeyRange, RangeRequest};
use mainstay_engine::{LeaseId, Record, Store, StoreError};
use mainstay_net::grpc::{Code, Status};
use mainstay_runtime::blocking;

use super::{EtcdServerOptions, errors, limits, membership};

/// Reads the whole state at one revision: with a quorum, or if `is_local`, what this member has applied.
async fn collect(
    store: &Store,
    options: &EtcdServerOptions,
    is_local: bool,
) -> Result<(DatabaseMetadata, Vec<Record>), Status> {
    let mut leases = BTreeMap::new();
    add_leases(store, is_local, &mut leases).await?;
    let everything =
        RangeRequest { serializable: is_local, ..RangeRequest::new(KeyRange::prefix(b"")) };
    let read = store.range(everything).await.map_err(errors::from_store)?;
    // Add leases granted meanwhile, so that every key's lease is included.
    add_leases(store, is_local, &mut leases).await?;
    let auth = match store.document(document::NAME).await {
        None => Auth::default(),
        Some(content) => {
            document::decode(&content).map_err(|reason| Status::new(Code::Internal, reason))?
        }
    };
    let status = store.status();
    let own = Member {
        id: status.member_id,
        name: options.name.clone(),
        peer_urls: options.peer_urls.clone(),
        client_urls: options.client_urls.clone(),
    };
    let mut others = store.members(false).await.map_err(errors::from_store)?;
    others.retain(|member| member.id != own.id);
    let metadata = DatabaseMetadata {
        revision: read.revision,
        compacted: read.revision,
        raft_index: status.raft_index,
        raft_term: status.raft_term,
        leases: leases.into_values().collect(),
        auth,
        members: others.iter().map(membership::to_backup).chain([own]).collect(),
    };
    Ok((metadata, read.records))
}

/// Only the leader knows the exact remaining times; `is_local` takes the last checkpoints instead.
async fn add_leases(
    store: &Store,
    is_local: bool,
    leases: &mut BTreeMap<LeaseId, Lease>,
) -> Result<(), Status> {
    if is_local {
        for row in store.local_leases().await.map_err(errors::from_store)? {
            leases.insert(row.id, Lease { id: row.id, ttl: row.ttl, remaining_ttl: row.remaining });
        }
        return Ok(());
    }
    let ids = store.leases().await.map_err(errors::from_store)?;
    let unknown: Vec<LeaseId> = ids.into_iter().filter(|id| !leases.contains_key(id)).collect();
    let mut results = stream::iter(unknown)
        .map(|id| store.lease_time_to_live(id, false))
        .buffered(limits::SNAPSHOT_LEASE_LOOKUPS);
    while let Some(result) = results.next().await {
        match result {
            Ok(status) => {
                let id = status.id;
                let ttl = status.granted_ttl;
                let remaining_ttl = status.remaining_ttl.max(1);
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
    fn value(&self) -> Cow<'_, [u8]> {
        self.0.value()
    }
    fn value_length(&self) -> usize {
        self.0.value_length()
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
pub(super) struct File {
    chunks: Chunks<Version>,
    digest: digest::Context,
    /// Bytes of the file not yet built.
    pub(super) left: u64,
    pub(super) revision: i64,
    /// The key block, until it has been built.
    keys: Vec<u8>,
    ended: bool,
}

impl File {
    /// Captures the store's current state, or if `is_local`, the state that this member has applied.
    pub(super) async fn on_request(
        store: &Store,
        options: &EtcdServerOptions,
        is_local: bool,
    ) -> Result<File, Status> {
        let (metadata, records) = collect(store, options, is_local).await?;
        blocking(move || File::new(&metadata, records, Vec::new())).await
    }

    /// Captures the state that a quorum confirms. `keys` are appended to the database.
    pub(super) async fn with_quorum(
        store: &Store,
        options: &EtcdServerOptions,
        keys: &Keys,
    ) -> Result<File, Status> {
        let (metadata, records) = collect(store, options, false).await?;
        let keys = keys.encode();
        blocking(move || File::new(&metadata, records, keys)).await
    }

    fn new(
        metadata: &DatabaseMetadata,
        records: Vec<Record>,
        keys: Vec<u8>,
    ) -> Result<File, Status> {
        let metadata =
            DatabaseMetadata { leases: with_ended(&metadata.leases, &records), ..metadata.clone() };
        let contents = Contents::new(&metadata, records.into_iter().map(Version).collect());
        let contents = contents.map_err(|error| {
            Status::new(Code::FailedPrecondition, format!("etcdserver: no snapshot: {error}"))
        })?;
        let plan = contents.plan();
        Ok(File {
            chunks: Chunks::new(Arc::new(contents), plan),
            digest: digest::Context::new(&digest::SHA256),
            left: plan.file_bytes() + keys.len() as u64,
            revision: metadata.revision,
            keys,
            ended: false,
        })
    }

    /// Builds the next piece; the last one is the checksum.
    pub(super) fn next(mut self) -> Option<(File, Bytes)> {
        let chunk = self.chunks.next_chunk(limits::SNAPSHOT_PIECE_BYTES);
        let chunk = chunk.unwrap_or_else(|| std::mem::take(&mut self.keys));
        if !chunk.is_empty() {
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
