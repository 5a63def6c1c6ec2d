//! The files of an archive, and their retention.
//!
//! An archive is the folder `archive-CLUSTER-MEMBER-NUMBER` at the backup location. A segment is named
//! `INDEX.wal` after the entry that precedes it, and a base file after its backup. The file `history`
//! names the history that the archive ends in.
//!
//! A segment in a bucket, or one that is compressed or encrypted, is *sealed*: it is written once. Its
//! name goes on with its end, `INDEX-INDEX-TERM-REVISION-CRC-TIME.wal2`, since the server may be unable
//! to read it. For the same reason base files, which have only positions, are never encrypted.

use std::collections::HashMap;
use std::io;
use std::time::SystemTime;

use mainstay_location::{Entry, Location, without_suffix};

use super::ArchiveError;
use super::format::{Base, Point};
use crate::limits;

const SEGMENT: &str = ".wal";
const SEALED: &str = ".wal2";
const BASE: &str = ".base";
const HISTORY: &str = "history";

/// One member's sequence of segments.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Archive {
    pub path: Location,
    pub cluster_id: u64,
    pub member_id: u64,
    /// Counts the member's archives from 1.
    pub number: u64,
}

#[derive(Debug, Clone)]
pub(super) struct SegmentFile {
    pub(super) path: Location,
    pub(super) after_index: u64,
    /// Known if it is sealed.
    pub(super) end: Option<Point>,
    modified: Option<SystemTime>,
}

impl Archive {
    /// The archive at `path`, if that is named like one.
    pub fn at(path: &Location) -> Option<Archive> {
        let ids = path.name().strip_prefix("archive-")?;
        let [cluster, member, number] = ids.split('-').collect::<Vec<_>>()[..] else { return None };
        Some(Archive {
            path: path.clone(),
            cluster_id: u64::from_str_radix(cluster, 16).ok()?,
            member_id: u64::from_str_radix(member, 16).ok()?,
            number: number.parse().ok()?,
        })
    }

    /// The archives at a backup location, by cluster, member and number.
    pub fn list(location: &Location) -> io::Result<Vec<Archive>> {
        let folders = location.list()?.into_iter().filter(|entry| entry.is_folder);
        let mut archives: Vec<_> =
            folders.filter_map(|entry| Archive::at(&location.join(&entry.name))).collect();
        archives.sort_by_key(|archive| (archive.cluster_id, archive.member_id, archive.number));
        Ok(archives)
    }

    pub(super) fn create(
        location: &Location,
        (cluster_id, member_id): (u64, u64),
        number: u64,
    ) -> io::Result<Archive> {
        let path = location.join(&format!("archive-{cluster_id:016x}-{member_id:016x}-{number}"));
        path.create_folder()?;
        Ok(Archive { path, cluster_id, member_id, number })
    }

    fn segment_file(&self, Entry { name, modified, .. }: Entry) -> Option<SegmentFile> {
        let stem =
            name.strip_suffix(SEGMENT).or_else(|| without_suffix(&name).strip_suffix(SEALED))?;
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
        Some(SegmentFile { path: self.path.join(&name), after_index, end, modified })
    }

    /// In order. Of those with one start, the one that reaches furthest is first.
    fn segment_files(&self) -> io::Result<Vec<SegmentFile>> {
        let mut files: Vec<_> =
            self.path.list()?.into_iter().filter_map(|entry| self.segment_file(entry)).collect();
        files.sort_by_key(|file| {
            (file.after_index, std::cmp::Reverse(file.end.map(|end| (end.index, end.complete_ms))))
        });
        Ok(files)
    }

    /// The segments in order.
    pub(super) fn segments(&self) -> io::Result<Vec<SegmentFile>> {
        let mut segments = self.segment_files()?;
        segments.dedup_by_key(|segment| segment.after_index);
        Ok(segments)
    }

    /// The highest revision that it is known to have, or 0. This needs no key.
    pub fn last_revision(&self) -> i64 {
        let named = self.segments().ok().and_then(|mut segments| segments.pop()?.end);
        named.or_else(|| super::Reader::end_of(self).0).map_or(0, |end| end.revision)
    }

    pub(super) fn segment_path(&self, after_index: u64) -> Location {
        self.path.join(&format!("{after_index:016x}{SEGMENT}"))
    }

    pub(super) fn sealed_path(&self, after_index: u64, end: Point) -> Location {
        let (Point { index, term, revision, entry_crc, complete_ms }, suffix) =
            (end, self.path.codec().suffix());
        self.path.join(&format!("{after_index:016x}-{index:x}-{term:x}-{revision:x}-{entry_crc:x}-{complete_ms:x}{SEALED}{suffix}"))
    }

    /// The base files, each with its backup if that still exists.
    fn base_files(&self) -> io::Result<Vec<(Location, Option<Location>)>> {
        // A backup is written before its base file, and therefore listed after it.
        let (own, location) = (self.path.list()?, self.path.parent());
        let backups: HashMap<_, _> = location
            .list()?
            .into_iter()
            .filter_map(|entry| Some((base_name(&entry.name)?, location.join(&entry.name))))
            .collect();
        let bases = own.into_iter().filter(|entry| entry.name.ends_with(BASE));
        Ok(bases
            .map(|entry| (self.path.join(&entry.name), backups.get(&entry.name).cloned()))
            .collect())
    }

    /// The backups that this archive continues and that still exist, in no particular order.
    pub fn bases(&self) -> io::Result<Vec<(Location, Result<Base, ArchiveError>)>> {
        let read = |path: &Location| {
            let bytes = path.read(limits::DESCRIPTION_BYTES).map_err(ArchiveError::file(path))?;
            Base::decode(&bytes).map_err(ArchiveError::at(path, 0))
        };
        Ok(self
            .base_files()?
            .into_iter()
            .filter_map(|(base, backup)| Some((backup?, read(&base))))
            .collect())
    }

    pub(super) fn add_base(&self, backup: &Location, base: &Base) -> io::Result<()> {
        let name = base_name(backup.name()).ok_or(io::ErrorKind::InvalidFilename)?;
        self.path.join(&name).plain().write("base.part", &base.encode())
    }

    /// The history that its newest entries belong to, unless an earlier release wrote it. Its backups do
    /// not tell: it goes on through a forced new cluster, and other members delete its newer ones.
    #[doc(hidden)]
    pub fn history(&self) -> io::Result<Option<u64>> {
        match self.path.join(HISTORY).plain().read(limits::DESCRIPTION_BYTES) {
            Ok(text) => Ok(u64::from_str_radix(String::from_utf8_lossy(&text).trim(), 16).ok()),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    pub(super) fn set_history(&self, id: u64) -> io::Result<()> {
        self.path.join(HISTORY).plain().write("history.part", format!("{id:016x}\n").as_bytes())
    }

    /// Whether no member has written to it for a long time.
    fn is_abandoned(&self) -> io::Result<bool> {
        let of_folder = || self.path.local()?.metadata().ok()?.modified().ok();
        let modified = self.segments()?.pop().map_or_else(of_folder, |newest| newest.modified);
        Ok(modified
            .and_then(|time| time.elapsed().ok())
            .is_some_and(|idle| idle > limits::ARCHIVE_ABANDONED))
    }

    /// Deletes the base files of deleted backups, and the segments that end by `needed_after`.
    fn trim(&self, needed_after: u64) -> io::Result<()> {
        self.base_files()?
            .iter()
            .filter(|(_, backup)| backup.is_none())
            .try_for_each(|(base, _)| base.remove())?;
        let files = self.segment_files()?;
        let first_needed =
            files.iter().map(|file| file.after_index).rfind(|after| *after <= needed_after);
        files
            .iter()
            .take_while(|file| Some(file.after_index) < first_needed)
            .try_for_each(|file| file.path.remove())
    }
}

fn base_name(backup: &str) -> Option<String> {
    Some(without_suffix(backup).strip_suffix(".db")?.to_owned() + BASE)
}

/// Whether new segments at this location are sealed.
pub(super) fn seals(location: &Location) -> bool {
    location.local().is_none() || !location.codec().suffix().is_empty()
}

/// Deletes what continues none of a cluster's remaining backups. Other members may share the
/// location, and trim their own archives.
pub(crate) fn prune(location: &Location, (cluster_id, member_id): (u64, u64)) -> io::Result<()> {
    let mut archives = Archive::list(location)?;
    archives.retain(|archive| archive.cluster_id == cluster_id);
    let newest = archives
        .iter()
        .rfind(|archive| archive.member_id == member_id)
        .map(|archive| archive.number);
    for archive in &archives {
        let is_own = archive.member_id == member_id;
        let bases = archive.bases()?;
        // A backup whose base file is unreadable may need any segment.
        let starts = bases.iter().map(|(_, base)| base.as_ref().map_or(0, |base| base.start_index));
        match starts.min() {
            Some(start) if is_own => archive.trim(start)?,
            None if (is_own && Some(archive.number) != newest) || archive.is_abandoned()? => {
                archive.path.remove_folder()?
            }
            _ => {}
        }
    }
    Ok(())
}
