//! Copies the buckets of an etcd database into the log of a new data directory.
//!
//! Both store versions in revision order, so one pass suffices. The store is marked as compacted
//! where etcd was.

use std::time::Duration;

use mainstay_bbolt::etcd::read::{self, DatabaseMetadata, Version};
use mainstay_bbolt::etcd::{Lease, document};
use mainstay_bbolt::reader;
use mainstay_engine::driver::disk::offline::DirectoryBuilder;
use mainstay_engine::effect::{Change, Control, Effect, Item};
use mainstay_engine::{Record, limits};
use mainstay_etcd::replay::{Logged, Replay};

use super::source::Database;
use super::wal;
use crate::failure::Failure;
use crate::new_history::{NewHistory, Revisions};
use crate::progress::Progress;
use crate::report::note;
use crate::setup::RecordedSettings;
use crate::staging::Staging;

/// Bytes that the changes of one revision may take: what one frame of the log holds, with room
/// for what surrounds them.
pub(super) const REVISION_BYTES_MAX: usize = limits::LOG_PAYLOAD_BYTES / 2;

/// Statistics of an import.
#[derive(Default)]
pub(crate) struct Loaded {
    pub(super) revisions: Revisions,
    pub(super) versions: u64,
    pub(super) tombstones: u64,
    pub(super) leases: usize,
    pub(super) users: usize,
    pub(super) roles: usize,
    /// Of the database.
    pub(super) bytes: u64,
    pub(super) time: Duration,
    pub(crate) settings: RecordedSettings,
    /// Of the members of the source.
    pub(crate) peer_urls: Vec<String>,
}

/// How the loaded data differs from the database's.
#[derive(Clone, Copy)]
pub(crate) struct LoadOptions {
    pub(crate) without_auth: bool,
    /// Without one, the revisions stay as they are.
    pub(crate) history: Option<NewHistory>,
}

/// Writes everything in `database` to a new data directory.
pub(crate) fn load(
    database: &Database,
    staging: &Staging,
    LoadOptions { without_auth, history }: LoadOptions,
) -> Result<Loaded, Failure> {
    let mut progress = Progress::new("importing");
    let damaged = |source| Failure::Database { path: database.path.display().to_string(), source };
    let pages = reader::Database::open(&database.source).map_err(damaged)?;
    let metadata = read::metadata(&pages).map_err(damaged)?;
    let mut loaded = Loaded { bytes: pages.bytes(), ..Loaded::default() };
    report_omissions(&metadata, staging);
    let requests = match &database.wal {
        Some(wal) => wal::changes_after(wal, metadata.consistent_index, &staging.losses)?,
        None => Vec::new(),
    };
    // It holds all keys in memory.
    let replay = (!requests.is_empty()).then(|| Replay::of(&metadata));
    let mut replay = replay.transpose().map_err(Failure::Other)?;

    let mut builder = DirectoryBuilder::create(&staging.data())?;
    for lease in &metadata.leases {
        add_lease(&mut builder, lease)?;
    }
    loaded.leases = metadata.leases.len();
    if without_auth && !metadata.auth.is_empty() {
        note(format!(
            "{} users and {} roles were not imported: every client can read and write all keys",
            metadata.auth.users.len(),
            metadata.auth.roles.len()
        ));
    } else if !metadata.auth.is_empty() {
        let content = document::encode(&metadata.auth).map_err(Failure::Other)?;
        builder.control(Control::Document { name: document::NAME.into(), content })?;
        loaded.users = metadata.auth.users.len();
        loaded.roles = metadata.auth.roles.len();
    }

    let mut versions = read::versions(&pages).map_err(damaged)?;
    let total_pages = versions.pages_left();
    let page_bytes = loaded.bytes / total_pages.max(1);
    let mut transaction = Transaction::default();
    while let Some(version) = versions.next().map_err(damaged)? {
        if version.place.main != transaction.revision {
            transaction.write(&mut builder)?;
            progress.show((total_pages - versions.pages_left()) * page_bytes, loaded.bytes);
        }
        let record = transaction.add(version)?;
        loaded.observe(record, staging);
        replay.iter_mut().for_each(|replay| replay.install(record));
    }
    transaction.write(&mut builder)?;
    let compacted = metadata.compacted;
    let mut revisions = Revisions { newest: versions.revision().max(compacted), compacted };
    if let Some(mut replay) = replay {
        replay.revision = revisions.newest;
        loaded.add_requests(requests, &mut replay, &mut builder, staging)?;
        revisions = Revisions { newest: replay.revision, compacted: replay.compacted };
    }
    loaded.revisions = match history {
        Some(history) => history.begin(builder, revisions, staging)?,
        None => revisions.finish(builder)?,
    };
    staging.add_keys(&database.keys()?)?;
    let members = read::members(&pages).map_err(damaged)?;
    if database.wal.is_some() && members.len() > 1 {
        note(format!(
            "this is one of {} members. Of a majority, the one with the highest revision has every \
             acknowledged write",
            members.len()
        ));
    }
    if let [only] = &members[..] {
        loaded.peer_urls = loaded.settings.guess_peer_urls(&only.peer_urls);
    }
    loaded.peer_urls.extend(members.into_iter().flat_map(|member| member.peer_urls));
    loaded.time = progress.end();
    Ok(loaded)
}

impl Loaded {
    fn observe(&mut self, record: &Record, staging: &Staging) {
        if record.is_tombstone() {
            self.tombstones += 1;
        } else {
            self.versions += 1;
        }
        self.settings.observe(record.key(), &record.value());
        staging.observe(record.key(), &record.value());
    }

    /// Adds the outcomes of the requests that only etcd's WAL has, each with its index.
    fn add_requests(
        &mut self,
        requests: Vec<(u64, Logged)>,
        replay: &mut Replay,
        builder: &mut DirectoryBuilder,
        staging: &Staging,
    ) -> Result<(), Failure> {
        for (index, request) in requests {
            let items = match replay.apply(request) {
                Ok(items) => items,
                Err(reason) => {
                    staging.losses.add(format!(
                        "etcd's WAL is left out from entry {index} on, since {reason}. {}",
                        wal::REMEDY
                    ));
                    break;
                }
            };
            for item in items {
                match item {
                    Item::Effect(effect) => {
                        effect.changes.iter().for_each(|it| self.observe(&it.record, staging));
                        builder.effect(effect)?;
                    }
                    Item::Control(control) => {
                        self.leases += usize::from(matches!(control, Control::LeaseGrant { .. }));
                        self.leases -= usize::from(matches!(control, Control::LeaseRevoke { .. }));
                        builder.control(control)?;
                    }
                    Item::Deletion(_) => unreachable!("a replay gives deletions as effects"),
                }
            }
        }
        Ok(())
    }
}

pub(crate) fn add_lease(builder: &mut DirectoryBuilder, lease: &Lease) -> Result<(), Failure> {
    let Lease { id, ttl, remaining_ttl } = *lease;
    let ttl = ttl.clamp(limits::LEASE_TTL_MIN, limits::LEASE_TTL_MAX);
    builder.control(Control::LeaseGrant { id, ttl })?;
    if remaining_ttl > 0 {
        builder.control(Control::LeaseCheckpoint { remaining: vec![(id, remaining_ttl)] })?;
    }
    Ok(())
}

/// The changes of one revision.
#[derive(Default)]
struct Transaction {
    revision: i64,
    changes: Vec<Change>,
    bytes: usize,
}

impl Transaction {
    fn add(&mut self, version: Version) -> Result<&Record, Failure> {
        let Version { place, kv } = version;
        self.revision = place.main;
        self.bytes += kv.key.len() + kv.value.len() + 64;
        if self.bytes > REVISION_BYTES_MAX {
            return Err(Failure::other(format!(
                "revision {} changes more than {REVISION_BYTES_MAX} bytes at once, which exceeds \
                 the limit of a WAL entry",
                place.main
            )));
        }
        let record = if place.tombstone {
            Record::tombstone(&kv.key, place.main)
        } else {
            let create = kv.create_revision;
            let version = kv.version;
            Record::new(&kv.key, &kv.value, create, place.main, version, kv.lease)
        };
        Ok(&self.changes.push_mut(Change { record, previous: None }).record)
    }

    fn write(&mut self, builder: &mut DirectoryBuilder) -> Result<(), Failure> {
        let Transaction { revision, changes, .. } = std::mem::take(self);
        if !changes.is_empty() {
            builder.effect(Effect { revision, changes })?;
        }
        Ok(())
    }
}

fn report_omissions(metadata: &DatabaseMetadata, staging: &Staging) {
    if metadata.alarms > 0 {
        note(format!(
            "{} alarms were raised in the source; they are not imported",
            metadata.alarms
        ));
    }
    for bucket in &metadata.unknown_buckets {
        staging
            .losses
            .add(format!("the bucket {bucket:?} is unknown to etcd 3.7 and is not imported"));
    }
}
