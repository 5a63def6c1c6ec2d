//! Deletes the parts of a history's archives that none of its remaining backups needs.

use std::io;

use super::{Archive, Listing};
use crate::inventory::Inventory;
use crate::location::{Folder, Object};

/// Trims the archive of `member_id`, and removes expired archives that none of `writers` continues.
/// An archive may fill another's gap, so each reaches back to the oldest backup of any member.
pub fn prune(location: &Folder, history: u64, member_id: u64, writers: &[u64]) -> io::Result<()> {
    let listings = Archive::of_history(&Inventory::read(location)?, history)?;
    // A backup is written before its base file, and must therefore be listed after it.
    let inventory = Inventory::read(location)?.within_retention(history);
    let bases = listings.iter().flat_map(|listing| listing.bases(&inventory));
    // A backup whose base file is unreadable may need any segment.
    let needed_after = bases.map(|(_, base)| base.map_or(0, |base| base.start_index)).min();
    for (number, listing) in listings.iter().enumerate() {
        let writer = listing.archive.member_id;
        let is_continued = writers.contains(&writer)
            && listings[number + 1..].iter().all(|later| later.archive.member_id != writer);
        let is_needed = || {
            listing.backups(&inventory).next().is_some()
                || needed_after.zip(listing.end().0).is_some_and(|(index, end)| end.index > index)
        };
        if !is_continued && !is_needed() {
            listing.archive.path.remove_all()?;
        } else if let Some(index) = needed_after.filter(|_| writer == member_id) {
            trim(listing, &inventory, index)?;
        }
    }
    Ok(())
}

/// Deletes the base files of deleted backups, and the segments that end by `needed_after`.
fn trim(listing: &Listing, inventory: &Inventory, needed_after: u64) -> io::Result<()> {
    let retained: Vec<_> = listing.backups(inventory).map(|(file, _)| file.name()).collect();
    listing
        .base_files
        .iter()
        .filter(|file| !retained.contains(&file.name()))
        .try_for_each(Object::remove)?;
    let first_needed = listing.starts().filter(|after| *after <= needed_after).max();
    let files = listing.superseded.iter().chain(&listing.segments);
    files
        .filter(|file| Some(file.after_index) < first_needed)
        .try_for_each(|file| file.path.remove())
}
