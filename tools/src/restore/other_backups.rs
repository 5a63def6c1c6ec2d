//! Takes from the other backups at a location what the restored one cannot know: later keys, and the
//! members that have joined since.

use mainstay_backup::inventory::Backup;
use mainstay_bbolt::etcd::read;
use mainstay_bbolt::keys::Keys;
use mainstay_bbolt::reader;

use crate::archive::Catalog;
use crate::failure::Failure;
use crate::import::{Database, Reading};
use crate::keys::{KeySource, Source};
use crate::report::note;
use crate::staging::Staging;

/// The backups of one history, and the other histories, that are read in search of keys. Each takes as
/// long as the restored backup.
const SEARCHED_BACKUPS: usize = 8;

/// `restored` is the name of the backup, which is of `history` if it is a scheduled one.
pub(super) fn consult(
    staging: &mut Staging,
    catalog: &Catalog,
    history: Option<u64>,
    restored: &str,
    given: &KeySource,
) -> Result<(), Failure> {
    let mut read: Vec<Backup> = Vec::new();
    for backup in history.into_iter().flat_map(|id| catalog.backups_of(id)).rev() {
        let has_keys = match backup.name == restored {
            true => staging.came_with_keys(),
            false
                if read.len() == SEARCHED_BACKUPS || read.iter().any(|it| it.is_like(&backup)) =>
            {
                continue;
            }
            false => offer(staging, catalog, &backup, Source::SameHistory, true, given)?,
        };
        if has_keys {
            break;
        }
        read.push(backup);
    }
    let taken_at = catalog.inventory.named(restored).map_or(0, |backup| backup.taken_at);
    let others = catalog.histories().into_iter().filter(|id| Some(*id) != history);
    let mut newest = Vec::from_iter(others.filter_map(|id| catalog.backups_of(id).pop()));
    newest.retain(|backup| backup.taken_at >= taken_at);
    newest.sort_by_key(|backup| backup.taken_at);
    for backup in newest.iter().rev().take(SEARCHED_BACKUPS) {
        let is_related =
            backup.history.zip(history).is_some_and(|(id, own)| catalog.descends(id, own));
        offer(staging, catalog, backup, Source::OtherHistory, is_related, given)?;
    }
    Ok(())
}

/// Gives `staging` a backup's keys, and its members if it `is_related`. Returns whether it has keys.
fn offer(
    staging: &mut Staging,
    catalog: &Catalog,
    backup: &Backup,
    source: Source,
    is_related: bool,
    given: &KeySource,
) -> Result<bool, Failure> {
    let file = catalog.inventory.location.object(&backup.name);
    let reading = Reading { skip_hash_check: false, scratch: Some(staging.folder()) };
    let keys = Database::of_backup(&file, reading).and_then(|database| {
        let members = reader::Database::open(&database.source).and_then(|it| read::members(&it));
        let members = members.into_iter().flatten().filter(|_| is_related);
        staging.add_former_peers(members.flat_map(|it| it.peer_urls));
        database.keys()
    });
    let keys = keys.unwrap_or_else(|error| {
        if is_related && given.is_given() {
            note(format!("the keys of another backup cannot be read: {error}"));
        } else if is_related {
            staging.losses.add(format!(
                "another backup may have newer keys, and cannot be read: {error}. Give the current \
                 ones as --keys"
            ));
        }
        Keys::default()
    });
    staging.offer_keys(source, (file.to_string(), &keys))?;
    Ok(keys != Keys::default())
}
