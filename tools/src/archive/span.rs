//! Finds archives, and what each of them can restore.

use std::fmt;

use mainstay_etcd::archive::{Archive, ArchiveError, Base, Point, Reader};
use mainstay_etcd::backup::Inventory;
use mainstay_location::Location;

use super::format_time;
use crate::failure::Failure;

/// An archive with its ends and its backups. What lies between the ends has not been read.
pub(crate) struct Span {
    pub(crate) archive: Archive,
    /// That of its newest entries. `None` if it continues no backup.
    pub(crate) history: Option<u64>,
    /// Oldest first.
    pub(crate) bases: Vec<(Location, Base)>,
    pub(super) unreadable_bases: Vec<ArchiveError>,
    pub(super) start: Option<Point>,
    pub(crate) end: Option<Point>,
    /// What prevents reading beyond `end`.
    pub(super) end_error: Option<ArchiveError>,
}

impl Span {
    pub(super) fn of(archive: Archive, inventory: &Inventory) -> Result<Span, Failure> {
        let (mut bases, mut unreadable_bases) = (Vec::new(), Vec::new());
        for (backup, base) in archive.bases().map_err(Failure::at("reading", &archive.path))? {
            match base {
                Ok(base) => bases.push((backup, base)),
                Err(error) => unreadable_bases.push(error),
            }
        }
        bases.sort_by_key(|(_, base)| (base.start_index, base.time_ms));
        // Another history's archive may be encrypted to a key that is not at hand.
        let start = Reader::start_of(&archive).unwrap_or_default();
        let (end, end_error) = Reader::end_of(&archive);
        let of_backup = bases
            .iter()
            .rev()
            .find_map(|(file, _)| inventory.named(file.name()))
            .map(super::histories::history_of);
        let recorded = archive.history().map_err(Failure::at("reading", &archive.path))?;
        let history = of_backup.map(|of_backup| recorded.unwrap_or(of_backup));
        Ok(Span { archive, history, bases, unreadable_bases, start, end, end_error })
    }

    /// The time up to which a restore to `time_ms` has every change. It is earlier if the member was away.
    pub(super) fn complete_until(&self, time_ms: i64) -> Option<i64> {
        let (_, base) = self.bases.iter().rfind(|(_, base)| base.time_ms <= time_ms)?;
        let mut reader = Reader::new(&self.archive, base.start_index).ok()?;
        while let Some(block) = reader.next_block().ok()? {
            if block.latest_ms > time_ms && !block.batches.is_empty() {
                return Some(block.earliest_ms.min(time_ms));
            }
        }
        Some(time_ms)
    }

    /// The first and the last point that a restore can reach.
    pub(super) fn range(&self) -> Option<(&Base, Point)> {
        Some((&self.bases.first()?.1, self.end?))
    }
}

impl fmt::Display for Span {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}: ", self.archive.path)?;
        match self.range() {
            Some((first, end)) => write!(
                formatter,
                "revisions {} to {}, {} to {}, {} backup(s)",
                first.revision,
                end.revision.max(first.revision),
                format_time(first.time_ms),
                format_time(end.complete_ms.max(first.time_ms)),
                self.bases.len()
            ),
            None if self.end.is_none() => formatter.write_str("no readable segment"),
            None => formatter.write_str("none of its backups is in the directory above it"),
        }
    }
}
