//! The backups and archives of one history.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::fmt;

use mainstay_engine::Revision;
use mainstay_etcd::archive::{Base, Point};
use mainstay_etcd::backup::Backup;
use mainstay_location::Location;

use super::span::Span;
use super::{Catalog, format_time};
use crate::failure::Failure;

pub(crate) struct Copies {
    pub(crate) history: u64,
    pub(crate) location: Location,
    /// The backups whose place in the log is known, in that order.
    pub(crate) bases: Vec<(Location, Base)>,
    /// The other backups, oldest first.
    pub(super) standalone: Vec<Backup>,
    /// The names and revisions of backups that were written and are gone.
    pub(super) missing: Vec<(String, Revision)>,
    /// The one that reaches furthest is first.
    pub(super) spans: Vec<Span>,
}

impl Copies {
    pub(crate) fn open(catalog: &Catalog, history: u64) -> Result<Copies, Failure> {
        let inventory = &catalog.inventory;
        let own = catalog.archives.iter().filter(|(id, _)| *id == history);
        let mut spans =
            own.map(|(_, archive)| Span::of(archive, inventory)).collect::<Result<Vec<_>, _>>()?;
        check_one_log(&spans)?;
        spans.sort_by_key(|span| Reverse(span.last_index));
        let mut bases: Vec<_> = spans.iter().flat_map(|span| span.bases.clone()).collect();
        if let ([span], true) = (&spans[..], catalog.is_one_archive && bases.is_empty()) {
            // Another member has taken all backups.
            for archive in inventory.archives.iter().filter(|it| it.history == Some(history)) {
                bases.extend(Span::of(archive, inventory)?.bases);
            }
            bases.retain(|(_, base)| base.start_index <= span.last_index);
        }
        bases.sort_by_key(|(_, base)| (base.start_index, base.revision));
        let mut standalone = catalog.backups_of(history);
        standalone.retain(|backup| {
            !catalog.is_one_archive && bases.iter().all(|(file, _)| file.name() != backup.name)
        });
        let missing = inventory
            .missing()
            .filter(|(_, record)| record.history == history && !catalog.is_one_archive);
        let missing = missing.map(|(name, record)| (name.to_owned(), record.revision)).collect();
        Ok(Copies {
            history,
            location: inventory.location.clone(),
            bases,
            standalone,
            missing,
            spans,
        })
    }

    pub(crate) fn has_archive(&self) -> bool {
        !self.spans.is_empty()
    }

    /// Returns the cluster ID in its archives, or fails if there is none.
    pub(crate) fn require_archive(&self) -> Result<u64, Failure> {
        self.spans.first().map(|span| span.listing.archive.cluster_id).ok_or_else(|| {
            Failure::other(format!(
                "{} has no WAL archive of history {:016x}. A server writes one to its --backup-dir if it has --backup-archive",
                self.location, self.history
            ))
        })
    }

    /// The last readable point of any archive.
    pub(crate) fn end(&self) -> Option<Point> {
        self.spans.iter().filter_map(|span| span.end).min_by_key(|end| Reverse(end.index))
    }

    /// The highest revision that a backup is known to have or have had.
    pub(crate) fn backed_up_revision(&self) -> Revision {
        let recorded = self.standalone.iter().filter_map(|backup| Some(backup.record?.revision));
        let missing = self.missing.iter().map(|(_, revision)| *revision);
        self.bases
            .iter()
            .map(|(_, base)| base.revision)
            .chain(recorded)
            .chain(missing)
            .max()
            .unwrap_or(0)
    }

    /// The summary, and a line for each archive.
    pub(crate) fn describe(&self) -> String {
        self.spans.iter().fold(self.to_string(), |text, span| format!("{text}\n  {span}"))
    }
}

/// Fails if archives that claim one history have different entries. Earlier releases wrote such archives
/// after a member had started from an older copy of its data. `spans` are by member and number.
fn check_one_log(spans: &[Span]) -> Result<(), Failure> {
    let refuse = |left: &Span, right: &Span| {
        Err(Failure::other(format!(
            "these archives are of different histories with one ID. Give one of them instead of the backup directory:\n  {left}\n  {right}"
        )))
    };
    let mut ends = HashMap::new();
    for (number, span) in spans.iter().enumerate() {
        let is_repeated = |earlier: &&Span| {
            earlier.listing.archive.history.or(span.listing.archive.history).is_none()
                && earlier.listing.archive.member_id == span.listing.archive.member_id
                && earlier
                    .end
                    .zip(span.listing.starts().next())
                    .is_some_and(|(end, start)| start < end.index)
        };
        if let Some(earlier) = spans[..number].iter().find(is_repeated) {
            return refuse(earlier, span);
        }
        for end in span.listing.named_ends().chain(span.end) {
            match ends.insert(end.index, (end, number)) {
                Some((other, of)) if of != number && other.contradicts(end) => {
                    return refuse(&spans[of], span);
                }
                _ => {}
            }
        }
    }
    Ok(())
}

impl fmt::Display for Copies {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let count = self.bases.len() + self.standalone.len();
        write!(formatter, "history {:016x} has {count} backup(s)", self.history)?;
        match (self.bases.first().zip(self.bases.last()), self.standalone.last()) {
            (Some(((_, first), (_, last))), _) => {
                let end = self.end().filter(|end| end.revision >= last.revision);
                let (revision, time_ms) = end
                    .map_or((last.revision, last.time_ms), |end| (end.revision, end.complete_ms));
                let [from, to] = [first.time_ms, time_ms].map(format_time);
                write!(formatter, " and revisions {} to {revision}, {from} to {to}", first.revision)
            }
            (None, Some(Backup { record: Some(record), time, .. })) => {
                write!(
                    formatter,
                    ", the newest of revision {} and {}",
                    record.revision,
                    format_time(time * 1000)
                )
            }
            _ => Ok(()),
        }
    }
}
