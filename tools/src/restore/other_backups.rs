//! Takes from the other backups at a location what the restored one cannot know: later keys, and the
//! members that have joined since.

use mainstay_bbolt::etcd::read;
use mainstay_bbolt::keys::Keys;
use mainstay_bbolt::reader;
use mainstay_etcd::backup::Backup;

use crate::archive::Catalog;
use crate::failure::Failure;
use crate::import::{Database, Reading};
use crate::keys::Source;
use crate::staging::Staging;

/// The backups that are read in search of keys. Each takes as long as the restored one.
const SEARCHED_BACKUPS: usize = 8;

/// `restored` is the name of the backup, which is of `history` if it is a scheduled one.
pub(super) fn consult(
    staging: &mut Staging,
    catalog: &Catalog,
    history: Option<u64>,
    restored: &str,
) -> Result<(), Failure> {
    let Some(history) = history else {
        // A manual backup may lie among those of any cluster.
        let newest = catalog.inventory.backups.last();
        return newest
            .map_or(Ok(()), |it| offer(staging, catalog, it, Source::OtherHistory).map(drop));
    };
    let mut read: Vec<Backup> = Vec::new();
    for backup in catalog.backups_of(history).into_iter().rev() {
        let has_keys = match backup.name == restored {
            true => staging.came_with_keys(),
            false
                if read.len() == SEARCHED_BACKUPS || read.iter().any(|it| it.is_like(&backup)) =>
            {
                continue;
            }
            false => offer(staging, catalog, &backup, Source::SameHistory)?,
        };
        if has_keys {
            break;
        }
        read.push(backup);
    }
    let descendant = catalog.newest_descendant(history);
    descendant.map_or(Ok(()), |it| offer(staging, catalog, &it, Source::OtherHistory).map(drop))
}

/// Gives `staging` a backup's keys and members. Returns whether it has keys.
fn offer(
    staging: &mut Staging,
    catalog: &Catalog,
    backup: &Backup,
    source: Source,
) -> Result<bool, Failure> {
    let file = catalog.inventory.location.object(&backup.name);
    let reading = Reading { skip_hash_check: false, scratch: Some(staging.folder()) };
    let keys = Database::of_backup(&file, reading).and_then(|database| {
        let members = reader::Database::open(&database.source).and_then(|it| read::members(&it));
        staging.add_former_peers(members.into_iter().flatten().flat_map(|it| it.peer_urls));
        database.keys()
    });
    let keys = keys.unwrap_or_else(|error| {
        eprintln!(
            "warning: another backup may have newer keys, and cannot be read: {error}. If the keys have \
             been rotated, give the current ones as --keys"
        );
        Keys::default()
    });
    staging.offer_keys(source, (file.to_string(), &keys))?;
    Ok(keys != Keys::default())
}
