//! Finds archives, and what each of them can restore.

use std::fmt;
use std::path::{Path, PathBuf};

use mainstay_etcd::archive::{Archive, ArchiveError, Base, Point, Reader};

use super::format_time;
use crate::failure::Failure;

/// An archive with its ends and its backups. What lies between the ends has not been read.
pub(crate) struct Span {
    pub(crate) archive: Archive,
    /// Oldest first.
    pub(crate) bases: Vec<(PathBuf, Base)>,
    pub(super) unreadable_bases: Vec<ArchiveError>,
    pub(super) start: Option<Point>,
    pub(crate) end: Option<Point>,
    /// What prevents reading beyond `end`.
    pub(super) end_error: Option<ArchiveError>,
}

impl Span {
    /// The archive at `path`, or all those in it, oldest first. Fails if there is none.
    pub(crate) fn find(path: &Path) -> Result<Vec<Span>, Failure> {
        if path.is_file() {
            return Err(Failure::other(format!(
                "{} is a file: give the server's --backup-dir, which has the backups and the archive",
                path.display()
            )));
        }
        let path = path.canonicalize().map_err(Failure::file("reading", path))?;
        let archives = match Archive::at(&path) {
            Some(archive) => vec![archive],
            None => Archive::list(&path).map_err(Failure::file("reading", &path))?,
        };
        if archives.is_empty() {
            return Err(Failure::other(format!(
                "{} has no WAL archive. A server writes one to its --backup-dir if it has \
                 --backup-archive",
                path.display()
            )));
        }
        let mut spans = archives.into_iter().map(Span::of).collect::<Result<Vec<_>, _>>()?;
        spans.sort_by_key(|span| span.start.map_or(i64::MAX, |start| start.complete_ms));
        Ok(spans)
    }

    fn of(archive: Archive) -> Result<Span, Failure> {
        let (mut bases, mut unreadable_bases) = (Vec::new(), Vec::new());
        for (backup, base) in archive.bases().map_err(Failure::file("reading", &archive.path))? {
            match base {
                Ok(base) => bases.push((backup, base)),
                Err(error) => unreadable_bases.push(error),
            }
        }
        bases.sort_by_key(|(_, base)| (base.start_index, base.time_ms));
        let start = Reader::start_of(&archive).map_err(Failure::other)?;
        let (end, end_error) = Reader::end_of(&archive);
        Ok(Span { archive, bases, unreadable_bases, start, end, end_error })
    }

    /// The first and the last point that a restore can reach.
    pub(super) fn range(&self) -> Option<(&Base, Point)> {
        Some((&self.bases.first()?.1, self.end?))
    }
}

impl fmt::Display for Span {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}: ", self.archive.path.display())?;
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
