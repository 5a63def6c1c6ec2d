//! The backups and archives of one history.

use std::cmp::{Ordering, Reverse};
use std::collections::HashMap;
use std::fmt;

use mainstay_backup::archive::{Base, Point};
use mainstay_backup::inventory::Backup;
use mainstay_backup::location::{Folder, Object};
use mainstay_engine::{Record, Revision};

use super::span::Span;
use super::{Catalog, Target, format_time, scan};
use crate::failure::Failure;
use crate::report::Losses;

/// How far the archive of a running server may be behind a backup: two of its writes to a bucket.
const ARCHIVE_LAG_MS: i64 = 10_000;

pub(crate) struct Copies {
    pub(crate) history: u64,
    pub(crate) location: Folder,
    /// The backups whose place in the log is known, in that order.
    pub(crate) bases: Vec<(Object, Base)>,
    /// The other backups, oldest first.
    pub(super) standalone: Vec<Backup>,
    /// All its backups, oldest first. Empty if the user has named one archive.
    listed: Vec<Backup>,
    /// The names and revisions of backups that were written and are gone.
    pub(super) missing: Vec<(String, Revision)>,
    /// The one that reaches furthest is first.
    pub(super) spans: Vec<Span>,
    /// The child whose archive has this history's last entries, and does not mark their end.
    pub(super) continued_in: Option<u64>,
}

impl Copies {
    pub(crate) fn open(catalog: &Catalog, history: u64) -> Result<Copies, Failure> {
        let inventory = &catalog.inventory;
        let own = catalog.archives.iter().filter(|(id, _)| *id == history);
        let mut spans =
            own.map(|(_, archive)| Span::of(archive, inventory)).collect::<Result<Vec<_>, _>>()?;
        check_one_log(&Vec::from_iter(&spans))?;
        spans.sort_by_key(|span| Reverse(span.last_index));
        let mut bases: Vec<_> = spans.iter().flat_map(|span| span.bases.clone()).collect();
        if let [span] = &spans[..] {
            // Members take turns with backups. The user may have named one archive to avoid another
            // that is unreadable or contradicts it.
            let unnamed = catalog.unnamed.iter().filter(|(id, _)| *id == history);
            let others: Vec<_> =
                unnamed.filter_map(|(_, it)| Span::of(it, inventory).ok()).collect();
            let mut all: Vec<_> = others.iter().chain([span]).collect();
            all.sort_by_key(|it| (it.listing.archive.member_id, it.listing.archive.number));
            if check_one_log(&all).is_ok() {
                let leads_in = |index| span.continues(index) || index == span.last_index;
                let theirs = others.iter().flat_map(|other| &other.bases);
                bases.extend(theirs.filter(|(_, base)| leads_in(base.start_index)).cloned());
            }
        }
        bases.sort_by_key(|(_, base)| (base.start_index, base.revision));
        let listed = if catalog.is_one_archive { Vec::new() } else { catalog.backups_of(history) };
        let mut standalone = listed.clone();
        standalone.retain(|backup| bases.iter().all(|(file, _)| file.name() != backup.name));
        let missing = inventory
            .missing()
            .filter(|(_, record)| record.history == history && !catalog.is_one_archive);
        let missing = missing.map(|(name, record)| (name.to_owned(), record.revision)).collect();
        Ok(Copies {
            history,
            location: inventory.location.clone(),
            bases,
            standalone,
            listed,
            missing,
            spans,
            continued_in: catalog.continued_in.get(&history).copied(),
        })
    }

    pub(crate) fn has_archive(&self) -> bool {
        !self.spans.is_empty()
    }

    /// Whether `target` lies between its first backup and its end. An unreadable end may be anywhere,
    /// and so may the beginning if it `began_earlier`.
    pub(super) fn may_reach(&self, target: Target, began_earlier: bool) -> bool {
        let compare = |revision: Revision, time_ms: i64| match target {
            Target::Time(wanted) => time_ms.cmp(&wanted),
            Target::Revision(wanted) => revision.cmp(&wanted),
            Target::Latest => Ordering::Equal,
        };
        let bases = || self.bases.iter().map(|(_, base)| compare(base.revision, base.time_ms));
        let ends_later = |span: &Span| {
            span.end_error.is_some()
                || span.end.is_some_and(|end| compare(end.revision, end.complete_ms).is_ge())
        };
        (began_earlier
            || bases().any(Ordering::is_le)
            || self.spans.iter().any(|it| !it.unreadable_bases.is_empty()))
            && (bases().any(Ordering::is_ge) || self.spans.iter().any(ends_later))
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

    /// The record that a revision wrote to a key, if the log has it after a backup.
    pub(crate) fn written(&self, key: &[u8], revision: Revision) -> Option<Record> {
        self.end().filter(|end| end.revision >= revision)?;
        let from = self.bases.iter().rposition(|(_, base)| base.start_revision < revision)?;
        let base = |number: usize| self.bases.get(number).map(|(_, base)| base);
        let mut found = None;
        scan(self, base(from), base(from + 1), |block| {
            let effects = block.batches.iter().flat_map(|batch| batch.effects());
            let mut changes =
                effects.filter(|it| it.revision == revision).flat_map(|it| &it.changes);
            if let Some(change) = changes.find(|change| change.record.key() == key) {
                found = Some(change.record.clone());
            }
        });
        found
    }

    /// The last readable point of any archive.
    pub(crate) fn end(&self) -> Option<Point> {
        self.spans.iter().filter_map(|span| span.end).min_by_key(|end| Reverse(end.index))
    }

    /// Whether an archive has gone on after the last readable point of any.
    pub(super) fn has_unreadable_end(&self) -> bool {
        let end = self.end().unwrap_or_default();
        self.spans.iter().any(|span| span.last_index > end.index)
    }

    /// Fails if nothing shows how far the log went after the newest backup, because no archive has a
    /// readable last segment.
    pub(super) fn check_end(&self) -> Result<(), String> {
        let Some((file, base)) = self.bases.last() else { return Ok(()) };
        let is_lost = |span: &Span| {
            span.last_index <= base.start_index
                && span.end.is_none_or(|end| {
                    span.end_error.is_some() && span.listing.starts().last() >= Some(end.index)
                })
        };
        if self.spans.iter().all(is_lost) {
            return Err(format!(
                "the archive has a gap: the segments after {file} are missing or damaged"
            ));
        }
        Ok(())
    }

    /// Reports it if all archives end before the newest backup, unless they may yet reach it.
    pub(crate) fn report_short_archive(&self, losses: &Losses) {
        if let Some((file, base)) = self.bases.last()
            && base.time_ms < super::times::now_ms() - ARCHIVE_LAG_MS
            && self.spans.iter().all(|span| span.last_index < base.start_index)
        {
            losses.add(format!(
                "the archive ends before {file}. If the server ran on, later changes are missing"
            ));
        }
    }

    /// Fails if an earlier release, which does not see the backup `name`, has since saved an older
    /// revision. A name of the present layout has a later time than all before it, whatever the clocks say.
    pub(super) fn check_not_abandoned(&self, name: &str) -> Result<(), Failure> {
        let used = self.listed.iter().find(|it| it.name == name && !it.has_earlier_layout());
        let Some(Backup { time, record: Some(record), .. }) = used else { return Ok(()) };
        let went_back = |other: &&Backup| {
            other.has_earlier_layout()
                && other.time > *time
                && other.record.is_some_and(|it| it.revision < record.revision)
        };
        self.listed.iter().rfind(went_back).map_or(Ok(()), |other| {
            Err(Failure::other(format!(
                "{} is newer than {name} and has a lower revision, as after a rollback to an older copy of the data. \
                 Give one backup file or one archive instead of the backup directory",
                other.name
            )))
        })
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
fn check_one_log(spans: &[&Span]) -> Result<(), Failure> {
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
        // A server that writes the present layout sees all archives, and begins a new history instead.
        let differs = |earlier: &Span| {
            earlier.listing.archive.history.and(span.listing.archive.history).is_none()
                && earlier.contradicts(span)
        };
        if let Some(earlier) = spans[..number].iter().find(|it| is_repeated(it) || differs(it)) {
            return refuse(earlier, span);
        }
        for end in span.listing.named_ends().chain(span.end) {
            match ends.insert(end.index, (end, number)) {
                Some((other, of)) if of != number && other.contradicts(end) => {
                    return refuse(spans[of], span);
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
            (None, Some(Backup { record: Some(record), taken_at, .. })) => {
                write!(
                    formatter,
                    ", the newest of revision {} and {}",
                    record.revision,
                    format_time(taken_at * 1000)
                )
            }
            _ => Ok(()),
        }
    }
}
