//! One member's archive, and how far it reaches.

use std::fmt;

use mainstay_etcd::archive::{Archive, ArchiveError, Base, Listing, Point, Reader};
use mainstay_etcd::backup::Inventory;
use mainstay_location::Object;

use super::format_time;
use crate::failure::Failure;

/// An archive with its end and its member's backups. What lies before the end has not been read.
pub(super) struct Span {
    pub(super) listing: Listing,
    pub(super) bases: Vec<(Object, Base)>,
    pub(super) unreadable_bases: Vec<ArchiveError>,
    pub(super) end: Option<Point>,
    /// What prevents reading beyond `end`.
    pub(super) end_error: Option<ArchiveError>,
    /// The last entry that was written to it, readable or not.
    pub(super) last_index: u64,
}

impl Span {
    pub(super) fn of(archive: &Archive, inventory: &Inventory) -> Result<Span, Failure> {
        let listing = archive.listing().map_err(Failure::at("reading", &archive.path))?;
        let (mut bases, mut unreadable_bases) = (Vec::new(), Vec::new());
        for (backup, base) in listing.bases(inventory) {
            match base {
                Ok(base) => bases.push((backup, base)),
                Err(error) => unreadable_bases.push(error),
            }
        }
        let (end, end_error) = listing.end();
        let last_index = match end_error {
            None => end.map_or(0, |end| end.index),
            Some(ArchiveError::Damaged { .. }) => {
                Reader::index_beyond_damage(&listing).unwrap_or(u64::MAX)
            }
            Some(_) => u64::MAX,
        };
        Ok(Span { listing, bases, unreadable_bases, end, end_error, last_index })
    }

    /// Whether the entry after `index` lies between its ends.
    pub(super) fn continues(&self, index: u64) -> bool {
        self.listing.starts().next().is_some_and(|start| (start..self.last_index).contains(&index))
    }
}

impl fmt::Display for Span {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}: ", self.listing.archive.path)?;
        match self.end {
            Some(end) => write!(
                formatter,
                "up to revision {} and {}",
                end.revision,
                format_time(end.complete_ms)
            )?,
            None => formatter.write_str("no readable segment")?,
        }
        let mut errors = self.unreadable_bases.iter().chain(&self.end_error);
        errors.try_for_each(|error| write!(formatter, "\n    {error}"))
    }
}
