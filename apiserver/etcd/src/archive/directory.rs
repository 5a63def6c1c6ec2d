//! The files of an archive, and their retention.
//!
//! An archive is the directory `archive-CLUSTER-MEMBER-NUMBER` in the backup directory. A segment is
//! named `INDEX.wal` after the entry that precedes it, and a base file after its backup.

use std::fs::{self, DirBuilder, File};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use super::ArchiveError;
use super::format::Base;
use crate::limits;

const SEGMENT: &str = "wal";
const BASE: &str = "base";

/// One member's sequence of segments.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Archive {
    pub path: PathBuf,
    pub cluster_id: u64,
    pub member_id: u64,
    /// Counts the member's archives from 1.
    pub number: u64,
}

impl Archive {
    /// The archive at `path`, if that is named like one.
    pub fn at(path: &Path) -> Option<Archive> {
        let ids = path.file_name()?.to_str()?.strip_prefix("archive-")?;
        let [cluster, member, number] = ids.split('-').collect::<Vec<_>>()[..] else { return None };
        Some(Archive {
            path: path.to_owned(),
            cluster_id: u64::from_str_radix(cluster, 16).ok()?,
            member_id: u64::from_str_radix(member, 16).ok()?,
            number: number.parse().ok()?,
        })
    }

    /// The archives in a backup directory, by cluster, member and number.
    pub fn list(backup_dir: &Path) -> io::Result<Vec<Archive>> {
        let paths = paths_in(backup_dir)?;
        let directories = paths.iter().filter(|path| path.is_dir());
        let mut archives: Vec<Archive> = directories.filter_map(|path| Archive::at(path)).collect();
        archives.sort_by_key(|archive| (archive.cluster_id, archive.member_id, archive.number));
        Ok(archives)
    }

    pub(super) fn create(
        backup_dir: &Path,
        (cluster_id, member_id): (u64, u64),
        number: u64,
    ) -> io::Result<Archive> {
        let path = backup_dir.join(format!("archive-{cluster_id:016x}-{member_id:016x}-{number}"));
        DirBuilder::new().mode(0o700).create(&path)?;
        File::open(backup_dir)?.sync_all()?;
        Ok(Archive { path, cluster_id, member_id, number })
    }

    /// The segments in order, each with the index that precedes it.
    pub(super) fn segments(&self) -> io::Result<Vec<(u64, PathBuf)>> {
        let index_of = |path: &Path| u64::from_str_radix(path.file_stem()?.to_str()?, 16).ok();
        let files = self.files(SEGMENT)?.into_iter();
        let mut segments: Vec<_> =
            files.filter_map(|path| Some((index_of(&path)?, path))).collect();
        segments.sort();
        Ok(segments)
    }

    pub(super) fn segment_path(&self, after_index: u64) -> PathBuf {
        self.path.join(format!("{after_index:016x}.{SEGMENT}"))
    }

    /// The backups that this archive continues and that still exist, in no particular order.
    pub fn bases(&self) -> io::Result<Vec<(PathBuf, Result<Base, ArchiveError>)>> {
        let read = |path: &Path| {
            let bytes = fs::read(path).map_err(ArchiveError::file(path))?;
            Base::decode(&bytes).map_err(ArchiveError::at(path, 0))
        };
        let mut bases = Vec::new();
        for path in self.files(BASE)? {
            let backup = self.backup_of(&path);
            if backup.try_exists()? {
                bases.push((backup, read(&path)));
            }
        }
        Ok(bases)
    }

    pub(super) fn add_base(&self, backup: &Path, base: &Base) -> io::Result<()> {
        let path = self.path.join(backup.file_name().unwrap_or_default()).with_extension(BASE);
        self.put(&path, &base.encode()).map(drop)
    }

    /// Creates or replaces a file, durably and in one step. Returns it, open for appending.
    pub(super) fn put(&self, path: &Path, bytes: &[u8]) -> io::Result<File> {
        // One name for each kind of file, so that the next attempt replaces what a crash has left.
        let draft = self.path.join(path.extension().unwrap_or_default()).with_extension("part");
        let mut options = File::options();
        let mut file = options.write(true).create(true).truncate(true).mode(0o600).open(&draft)?;
        file.write_all(bytes)?;
        file.sync_all()?;
        fs::rename(&draft, path)?;
        File::open(&self.path)?.sync_all()?;
        Ok(file)
    }

    fn backup_of(&self, base: &Path) -> PathBuf {
        self.path.with_file_name(base.file_name().unwrap_or_default()).with_extension("db")
    }

    fn files(&self, extension: &str) -> io::Result<Vec<PathBuf>> {
        let mut paths = paths_in(&self.path)?;
        paths.retain(|path| path.extension().is_some_and(|found| found == extension));
        Ok(paths)
    }

    /// Whether no member has written to it for a long time.
    fn is_abandoned(&self) -> io::Result<bool> {
        let newest = self.segments()?.pop().map_or_else(|| self.path.clone(), |(_, path)| path);
        let idle = fs::metadata(newest)?.modified()?.elapsed();
        Ok(idle.is_ok_and(|idle| idle > limits::ARCHIVE_ABANDONED))
    }

    /// Deletes the base files of deleted backups, and the segments that end by `needed_after`.
    fn trim(&self, needed_after: u64) -> io::Result<()> {
        for base in self.files(BASE)? {
            if !self.backup_of(&base).try_exists()? {
                fs::remove_file(base)?;
            }
        }
        let segments = self.segments()?;
        let mut unneeded = segments.windows(2).take_while(|pair| pair[1].0 <= needed_after);
        unneeded.try_for_each(|pair| fs::remove_file(&pair[0].1))
    }
}

/// Deletes what continues none of a cluster's remaining backups. Other members may share the
/// directory, and trim their own archives.
pub(crate) fn prune(backup_dir: &Path, (cluster_id, member_id): (u64, u64)) -> io::Result<()> {
    let mut archives = Archive::list(backup_dir)?;
    archives.retain(|archive| archive.cluster_id == cluster_id);
    let newest = archives.iter().rfind(|archive| archive.member_id == member_id);
    for archive in &archives {
        let is_own = archive.member_id == member_id;
        let bases = archive.bases()?;
        // A backup whose base file is unreadable may need any segment.
        let starts = bases.iter().map(|(_, base)| base.as_ref().map_or(0, |base| base.start_index));
        match starts.min() {
            Some(start) if is_own => archive.trim(start)?,
            None if (is_own && Some(archive) != newest) || archive.is_abandoned()? => {
                fs::remove_dir_all(&archive.path)?;
            }
            _ => {}
        }
    }
    Ok(())
}

fn paths_in(directory: &Path) -> io::Result<Vec<PathBuf>> {
    fs::read_dir(directory)?.map(|entry| Ok(entry?.path())).collect()
}
