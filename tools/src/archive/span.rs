//! One member's archive, and how far it reaches.

use std::fmt;

use mainstay_backup::archive::{Archive, ArchiveError, Base, Listing, Point, Reader};
use mainstay_backup::inventory::Inventory;
use mainstay_backup::location::Object;
use mainstay_engine::effect::Batch;

use super::format_time;
use crate::failure::Failure;

/// How many entries of two archives are compared. One is too few, since every start and stop writes
/// the same, and each may take a request to a bucket.
const COMPARED_ENTRIES: u64 = 64;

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
        let mut bases = Vec::new();
        let mut unreadable_bases = Vec::new();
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

    /// Whether the two differ in the last entries that both have, as far as those are readable.
    pub(super) fn contradicts(&self, other: &Span) -> bool {
        let [own, theirs] = [self, other].map(|span| span.listing.starts().next().zip(span.end));
        let Some((own, theirs)) = own.zip(theirs) else { return false };
        let last = own.1.index.min(theirs.1.index);
        let after = own.0.max(theirs.0).max(last.saturating_sub(COMPARED_ENTRIES));
        after < last
            && self.entries(after, last).zip(other.entries(after, last)).any(|(left, right)| {
                // An archive has terms only for whole blocks.
                left.index == right.index && Batch { term: right.term, ..left } != right
            })
    }

    /// The entries up to `last`, or up to the first error.
    fn entries(&self, after: u64, last: u64) -> impl Iterator<Item = Batch> {
        let mut reader = Reader::between(&self.listing, after, last);
        std::iter::from_fn(move || reader.next_block().ok()?)
            .flat_map(|block| block.batches)
            .skip_while(move |batch| batch.index <= after)
            .take_while(move |batch| batch.index <= last)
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
