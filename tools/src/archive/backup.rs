//! Reads a backup that an archive continues.

use mainstay_backup::archive::Base;
use mainstay_backup::location::Object;
use mainstay_bbolt::etcd::Member;
use mainstay_bbolt::etcd::read::{self, DatabaseMetadata, Version};
use mainstay_bbolt::keys::Keys;
use mainstay_bbolt::reader;
use mainstay_engine::Record;

use crate::failure::Failure;
use crate::import::{Database, Reading};

/// Visits the backup's records, and returns the rest of it. Fails unless it is the backup that
/// `base` describes.
pub(crate) fn read_backup(
    path: &Object,
    base: Option<&Base>,
    reading: Reading<'_>,
    mut visit: impl FnMut(Record),
) -> Result<(DatabaseMetadata, Keys, Vec<Member>), Failure> {
    let database = Database::of_backup(path, reading)?;
    let damaged = |source| Failure::Database { path: path.to_string(), source };
    let pages = reader::Database::open(&database.source).map_err(damaged)?;
    let metadata = read::metadata(&pages).map_err(damaged)?;
    // The first revision is not recorded as compacted.
    let revision = metadata.compacted.max(1);
    if let Some(base) = base.filter(|base| base.revision != revision) {
        return Err(Failure::other(format!(
            "{} has revision {revision}, and the archive continues one with revision {}: the file \
             was replaced",
            path, base.revision
        )));
    }
    let mut versions = read::versions(&pages).map_err(damaged)?;
    while let Some(Version { place, kv }) = versions.next().map_err(damaged)? {
        if !place.tombstone {
            let created = kv.create_revision;
            let version = kv.version;
            visit(Record::new(&kv.key, &kv.value, created, place.main, version, kv.lease));
        }
    }
    Ok((metadata, database.keys()?, read::members(&pages).map_err(damaged)?))
}
