//! Rewrites the copy without the history that the source has compacted.

use std::collections::HashMap;
use std::path::Path;

use mainstay_engine::driver::disk::DiskError;
use mainstay_engine::driver::disk::offline::{DirectoryBuilder, IdleDirectory};
use mainstay_engine::effect::{Control, Effect, Item};
use mainstay_engine::log::replay::LogPosition;

use super::copy::Contents;

/// Writes a directory `to` that has what `from` has at the revisions from `compacted` to `revision`.
pub(super) fn rewrite(
    (from, to): (&Path, &Path),
    contents: &Contents,
    (compacted, revision): (i64, i64),
) -> Result<(), DiskError> {
    let directory = IdleDirectory::open(from)?;
    let live = live_before(&directory, compacted)?;
    let mut builder = DirectoryBuilder::create(to)?;
    for (&id, &ttl) in &contents.leases {
        builder.control(Control::LeaseGrant { id, ttl })?;
    }
    let mut batches = directory.batches(LogPosition::default())?;
    while let Some(batch) = batches.next_batch()? {
        for item in batch.items {
            match item {
                Item::Effect(Effect { revision, mut changes }) => {
                    if revision < compacted {
                        changes.retain(|change| live.get(change.record.key()) == Some(&revision));
                    }
                    if !changes.is_empty() {
                        builder.effect(Effect { revision, changes })?;
                    }
                }
                Item::Control(control @ Control::Document { .. }) => builder.control(control)?,
                Item::Control(_) => {}
                Item::Deletion(_) => unreachable!("the log gives deletions as effects"),
            }
        }
    }
    builder.advance(revision)?;
    builder.control(Control::Compact { revision: compacted })?;
    builder.finish(revision)
}

/// The mod revision of each key that exists just before `revision`.
fn live_before(
    directory: &IdleDirectory,
    revision: i64,
) -> Result<HashMap<Box<[u8]>, i64>, DiskError> {
    let mut live = HashMap::new();
    let mut batches = directory.batches(LogPosition::default())?;
    while let Some(batch) = batches.next_batch()?.filter(|one| one.revision_before < revision) {
        let older = batch.effects().filter(|effect| effect.revision < revision);
        for record in older.flat_map(|effect| &effect.changes).map(|change| &change.record) {
            if record.is_tombstone() {
                live.remove(record.key())
            } else {
                live.insert(record.key().into(), record.mod_revision())
            };
        }
    }
    Ok(live)
}
