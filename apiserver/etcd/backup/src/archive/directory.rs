//! The files of an archive.
//!
//! An archive is the folder `archive-CLUSTER-HISTORY-MEMBER-NUMBER` at the backup location. A segment is
//! named `INDEX.wal` after the entry that precedes it, and a base file after its backup. Before layout 3,
//! the folder's name had no history, and the file `history` may name the one that it ends in.
//!
//! A segment in a bucket, or one that is compressed or encrypted, is *sealed*: it is written once. Its
//! name goes on with its end, `INDEX-INDEX-TERM-REVISION-CRC-TIME.wal2`, since the server may be unable
//! to read it. For the same reason base files, which have only positions, are never encrypted.

use std::io;

use crate::limits;

use super::ArchiveError;
use super::format::{Base, Point};
use crate::inventory::{Backup, Inventory};
use crate::location::{Folder, Object, without_suffix};

const SEGMENT: &str = ".wal";
const SEALED: &str = ".wal2";
const BASE: &str = ".base";
const HISTORY: &str = "history";

/// A folder with this number is no archive. Releases 0.3.0 and 0.4.0 wrote it as a marker for older tools.
const MARKER_NUMBER: u64 = 0;

/// One member's sequence of segments.
#[derive(Debug, Clone)]
pub struct Archive {
    pub path: Folder,
    pub cluster_id: u64,
    /// `None` before layout 3.
    pub history: Option<u64>,
    pub member_id: u64,
    /// Counts the member's archives from 1.
    pub number: u64,
}

#[derive(Debug, Clone)]
pub struct SegmentFile {
    pub path: Object,
    pub after_index: u64,
    /// Known if it is sealed.
    pub end: Option<Point>,
}

/// The files that an archive had when it was listed.
#[derive(Debug, Clone)]
pub struct Listing {
    pub archive: Archive,
    /// In order.
    pub segments: Vec<SegmentFile>,
    /// Segments with the same start as one that reaches further.
    pub(crate) superseded: Vec<SegmentFile>,
    pub(crate) base_files: Vec<Object>,
    has_history_file: bool,
}

impl Archive {
    /// The archive at `path`, if that is named like one.
    pub fn at(path: &Folder) -> Option<Archive> {
        let ids = path.name().strip_prefix("archive-")?;
        let (cluster, history, member, number) = match ids.split('-').collect::<Vec<_>>()[..] {
            [cluster, member, number] => (cluster, None, member, number),
            [cluster, history, member, number] => {
                (cluster, Some(u64::from_str_radix(history, 16).ok()?), member, number)
            }
            _ => return None,
        };
        Some(Archive {
            path: path.clone(),
            cluster_id: u64::from_str_radix(cluster, 16).ok()?,
            history,
            member_id: u64::from_str_radix(member, 16).ok()?,
            number: number.parse().ok().filter(|number| *number != MARKER_NUMBER)?,
        })
    }

    pub fn create(
        location: &Folder,
        (cluster_id, member_id): (u64, u64),
        history: u64,
        number: u64,
    ) -> io::Result<Archive> {
        let path = location
            .folder(&format!("archive-{cluster_id:016x}-{history:016x}-{member_id:016x}-{number}"));
        path.create()?;
        Ok(Archive { path, cluster_id, history: Some(history), member_id, number })
    }

    fn segment_file(&self, name: &str) -> Option<SegmentFile> {
        let stem =
            name.strip_suffix(SEGMENT).or_else(|| without_suffix(name).strip_suffix(SEALED))?;
        let numbers: Option<Vec<_>> =
            stem.split('-').map(|hex| u64::from_str_radix(hex, 16).ok()).collect();
        let (after_index, end) = match numbers?[..] {
            [after] => (after, None),
            [after, index, term, revision, crc, ms] => (
                after,
                Some(Point {
                    index,
                    term,
                    revision: revision.cast_signed(),
                    entry_crc: crc.try_into().ok()?,
                    complete_ms: ms.cast_signed(),
                }),
            ),
            _ => return None,
        };
        Some(SegmentFile { path: self.path.object(name), after_index, end })
    }

    /// The archives of one history. Those that are named after another are not listed.
    pub fn of_history(inventory: &Inventory, history: u64) -> io::Result<Vec<Listing>> {
        let mut found = Vec::new();
        for archive in
            inventory.archives.iter().filter(|it| it.history.is_none_or(|id| id == history))
        {
            let listing = archive.listing()?;
            if listing.history(inventory)? == Some(history) {
                found.push(listing);
            }
        }
        Ok(found)
    }

    pub fn listing(&self) -> io::Result<Listing> {
        let entries = match self.path.list() {
            // Another member has just deleted it.
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            listed => listed?,
        };
        let names = || entries.iter().map(|entry| entry.name.as_str());
        let mut files: Vec<_> = names().filter_map(|name| self.segment_file(name)).collect();
        files.sort_by_key(|file| {
            (file.after_index, std::cmp::Reverse(file.end.map(|end| (end.index, end.complete_ms))))
        });
        let mut previous = None;
        let (segments, superseded) = files
            .into_iter()
            .partition(|file| previous.replace(file.after_index) != Some(file.after_index));
        Ok(Listing {
            archive: self.clone(),
            segments,
            superseded,
            base_files: names()
                .filter(|name| name.ends_with(BASE))
                .map(|name| self.path.object(name))
                .collect(),
            has_history_file: names().any(|name| name == HISTORY),
        })
    }

    pub fn segment_path(&self, after_index: u64) -> Object {
        self.path.object(&format!("{after_index:016x}{SEGMENT}"))
    }

    pub fn sealed_path(&self, after_index: u64, end: Point) -> Object {
        let Point { index, term, revision, entry_crc, complete_ms } = end;
        let suffix = self.path.codec().suffix();
        self.path.object(&format!("{after_index:016x}-{index:x}-{term:x}-{revision:x}-{entry_crc:x}-{complete_ms:x}{SEALED}{suffix}"))
    }

    pub fn add_base(&self, backup: &Object, base: &Base) -> io::Result<()> {
        let name = base_name(backup.name()).ok_or(io::ErrorKind::InvalidFilename)?;
        self.path.object(&name).plain().write("base.part", &base.encode())
    }
}

impl Listing {
    /// The history of its newest entries. `None` for an archive of an earlier layout without a backup.
    pub fn history(&self, inventory: &Inventory) -> io::Result<Option<u64>> {
        if self.archive.history.is_some() {
            return Ok(self.archive.history);
        }
        // Such an archive went on through a forced new cluster, so its backups may be of the parent.
        if self.has_history_file {
            match self.archive.path.object(HISTORY).read(limits::DESCRIPTION_BYTES) {
                Ok(text) => {
                    if let Ok(id) = u64::from_str_radix(String::from_utf8_lossy(&text).trim(), 16) {
                        return Ok(Some(id));
                    }
                }
                // An old archive in cold storage must not block the other histories.
                Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {}
                Err(error) => return Err(error),
            }
        }
        let newest = self
            .backups(inventory)
            .max_by_key(|(_, backup)| (backup.history.is_some(), backup.time));
        Ok(newest.map(|(_, backup)| backup.history.unwrap_or(backup.cluster_id)))
    }

    /// The base files whose backups exist, with those.
    pub fn backups<'a>(
        &'a self,
        inventory: &'a Inventory,
    ) -> impl Iterator<Item = (&'a Object, &'a Backup)> {
        inventory.backups.iter().filter_map(|backup| {
            let name = base_name(&backup.name)?;
            let found = self.base_files.binary_search_by(|file| file.name().cmp(&name)).ok()?;
            Some((&self.base_files[found], backup))
        })
    }

    /// Reads where those backups lie in the log.
    pub fn bases(&self, inventory: &Inventory) -> Vec<(Object, Result<Base, ArchiveError>)> {
        let read = |path: &Object| {
            let bytes = path.read(limits::DESCRIPTION_BYTES).map_err(ArchiveError::file(path))?;
            Base::decode(&bytes).map_err(ArchiveError::at(path, 0))
        };
        self.backups(inventory)
            .map(|(file, backup)| (inventory.location.object(&backup.name), read(file)))
            .collect()
    }

    /// The index before each segment, in order.
    pub fn starts(&self) -> impl Iterator<Item = u64> {
        self.segments.iter().map(|file| file.after_index)
    }

    /// The ends that the names of sealed segments give.
    pub fn named_ends(&self) -> impl Iterator<Item = Point> {
        self.segments.iter().chain(&self.superseded).filter_map(|file| file.end)
    }

    /// Where it ends, and the error that prevents reading further. This needs no key.
    pub fn end(&self) -> (Option<Point>, Option<ArchiveError>) {
        match self.segments.last().and_then(|file| file.end) {
            Some(named) => (Some(named), None),
            None => super::Reader::end_of(self),
        }
    }
}

fn base_name(backup: &str) -> Option<String> {
    Some(without_suffix(backup).strip_suffix(".db")?.to_owned() + BASE)
}

/// Whether new segments at this location are sealed.
pub fn seals(location: &Folder) -> bool {
    location.local().is_none() || !location.codec().suffix().is_empty()
}
