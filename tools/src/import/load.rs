//! Copies the buckets of an etcd database into the log of a new data directory.
//!
//! Both store versions in revision order, so one pass suffices. The store is marked as compacted
//! where etcd was.

use std::time::Duration;

use mainstay_bbolt::etcd::read::{self, DatabaseMetadata, Version};
use mainstay_bbolt::etcd::{Lease, document};
use mainstay_bbolt::reader;
use mainstay_engine::effect::{Change, Control, Effect};
use mainstay_engine::runtime::disk::offline::DirectoryBuilder;
use mainstay_engine::{Record, limits};

use super::source::Database;
use crate::failure::Failure;
use crate::progress::Progress;
use crate::setup::RecordedSettings;
use crate::staging::Staging;

/// Bytes that the changes of one revision may take: what one frame of the log holds, with room
/// for what surrounds them.
pub(super) const REVISION_BYTES_MAX: usize = limits::LOG_PAYLOAD_BYTES / 2;

/// Statistics of an import.
#[derive(Default)]
pub(crate) struct Loaded {
    pub(super) revision: i64,
    pub(super) compacted: i64,
    pub(super) versions: u64,
    pub(super) tombstones: u64,
    pub(super) leases: usize,
    pub(super) users: usize,
    pub(super) roles: usize,
    /// Of the database.
    pub(super) bytes: u64,
    pub(super) time: Duration,
    /// Warnings for the operator.
    pub(super) notes: Vec<String>,
    pub(crate) settings: RecordedSettings,
    /// Of the members of the source.
    pub(crate) peer_urls: Vec<String>,
}

/// How the loaded data differs from the database's.
#[derive(Clone, Copy)]
pub(crate) struct LoadOptions {
    pub(crate) without_auth: bool,
    /// If not 0, the revision is raised by this much and all history is compacted.
    pub(crate) bump_revision: u64,
    /// The highest revision that clients are known to have seen.
    pub(crate) seen_revision: i64,
}

/// `revision` raised by `--bump-revision`.
pub(crate) fn bumped(revision: i64, bump: u64) -> Result<i64, Failure> {
    // Half of the range stays for the writes to come.
    let raised = revision.checked_add_unsigned(bump).filter(|raised| *raised <= i64::MAX / 2);
    raised.ok_or_else(|| Failure::other(format!("--bump-revision={bump} is too large")))
}

/// Writes everything in `database` to a new data directory.
pub(crate) fn load(
    database: &Database,
    staging: &Staging,
    LoadOptions { without_auth, bump_revision, seen_revision }: LoadOptions,
) -> Result<Loaded, Failure> {
    let mut progress = Progress::new("importing");
    let damaged = |source| Failure::Database { path: database.path.display().to_string(), source };
    let pages = reader::Database::open(&database.source).map_err(damaged)?;
    let metadata = read::metadata(&pages).map_err(damaged)?;
    let mut loaded = Loaded { notes: notes(&metadata), bytes: pages.bytes(), ..Loaded::default() };
    loaded.notes.extend(database.note.clone());

    let mut builder = DirectoryBuilder::create(&staging.data())?;
    for lease in &metadata.leases {
        add_lease(&mut builder, lease)?;
    }
    loaded.leases = metadata.leases.len();
    if without_auth && !metadata.auth.is_empty() {
        loaded.notes.push(format!(
            "{} users and {} roles were not imported: every client can read and write all keys",
            metadata.auth.users.len(),
            metadata.auth.roles.len()
        ));
    } else if !metadata.auth.is_empty() {
        let content = document::encode(&metadata.auth).map_err(Failure::Other)?;
        builder.control(Control::Document { name: document::NAME.into(), content })?;
        (loaded.users, loaded.roles) = (metadata.auth.users.len(), metadata.auth.roles.len());
    }

    let mut versions = read::versions(&pages).map_err(damaged)?;
    let total_pages = versions.pages_left();
    let page_bytes = loaded.bytes / total_pages.max(1);
    let mut transaction = Transaction::default();
    while let Some(version) = versions.next().map_err(damaged)? {
        if version.place.tombstone {
            loaded.tombstones += 1;
        } else {
            loaded.versions += 1;
        }
        if version.place.main != transaction.revision {
            transaction.write(&mut builder)?;
            progress.show((total_pages - versions.pages_left()) * page_bytes, loaded.bytes);
        }
        loaded.settings.observe(&version.kv.key, &version.kv.value);
        staging.observe(&version.kv.key, &version.kv.value);
        transaction.add(version)?;
    }
    transaction.write(&mut builder)?;
    loaded.compacted = metadata.compacted;
    loaded.revision = versions.revision().max(metadata.compacted);
    if bump_revision > 0 {
        // In whole steps, so that members whose old data ends at slightly different revisions agree.
        let steps = (u64::try_from(seen_revision - loaded.revision).unwrap_or(0) + 1)
            .div_ceil(bump_revision);
        if steps > 1 {
            loaded.notes.push(format!(
                "revision {seen_revision} was in use, so --bump-revision is added {steps} times"
            ));
        }
        loaded.revision = bumped(loaded.revision, bump_revision.saturating_mul(steps))?;
        loaded.compacted = loaded.revision;
    }
    // Advance first: a store cannot be compacted to a revision that it has not reached.
    builder.advance(loaded.revision)?;
    if loaded.compacted > 0 {
        builder.control(Control::Compact { revision: loaded.compacted })?;
    }
    builder.finish(loaded.revision)?;
    staging.add_keys(&database.keys()?)?;
    let members = read::members(&pages).map_err(damaged)?;
    if let [only] = &members[..] {
        loaded.peer_urls = loaded.settings.guess_peer_urls(&only.peer_urls);
    }
    loaded.peer_urls.extend(members.into_iter().flat_map(|member| member.peer_urls));
    loaded.time = progress.end();
    Ok(loaded)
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
    fn add(&mut self, version: Version) -> Result<(), Failure> {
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
            let (create, version) = (kv.create_revision, kv.version);
            Record::new(&kv.key, &kv.value, create, place.main, version, kv.lease)
        };
        self.changes.push(Change { record, previous: None });
        Ok(())
    }

    fn write(&mut self, builder: &mut DirectoryBuilder) -> Result<(), Failure> {
        let Transaction { revision, changes, .. } = std::mem::take(self);
        if !changes.is_empty() {
            builder.effect(Effect { revision, changes })?;
        }
        Ok(())
    }
}

fn notes(metadata: &DatabaseMetadata) -> Vec<String> {
    let mut notes = Vec::new();
    if metadata.alarms > 0 {
        let what = "alarms were raised in the source; they are not imported";
        notes.push(format!("{} {what}", metadata.alarms));
    }
    for bucket in &metadata.unknown_buckets {
        notes.push(format!("the bucket {bucket:?} is unknown to etcd 3.6 and was not imported"));
    }
    notes
}
