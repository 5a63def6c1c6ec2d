//! The marker that names the newest segment, so that recovery notices when that file is lost.
//!
//! It is the empty file `NUMBER.newest.tmp`. It is raised once a segment's name is durable and
//! before the segment is used, and lowered before a segment is removed. Versions that do not
//! maintain it delete it at start-up, as they do every `.tmp` file, so it is never out of date.

use std::io;
use std::path::{Path, PathBuf};

use crate::driver::disk::fs::{self, Access, sync_directory};
use crate::log::LogError;
use crate::log::replay::LogPosition;
use crate::log::segment::file_name;

const SUFFIX: &str = ".newest.tmp";

fn path_of(wal: &Path, sequence: u64) -> PathBuf {
    wal.join(format!("{sequence:016x}{SUFFIX}"))
}

fn parse(name: &str) -> Option<u64> {
    u64::from_str_radix(name.strip_suffix(SUFFIX)?, 16).ok()
}

pub(crate) fn is_marker(path: &Path) -> bool {
    path.file_name().and_then(|name| parse(name.to_str()?)).is_some()
}

fn read(wal: &Path) -> io::Result<Option<u64>> {
    Ok(fs::list_numbered(wal, parse)?.pop())
}

/// Durably names `sequence` as the newest segment. That segment's name must be durable.
pub(crate) fn record(wal: &Path, sequence: u64) -> io::Result<()> {
    let named = match read(wal)? {
        Some(recorded) if recorded == sequence => return Ok(()),
        Some(recorded) => fs::rename(&path_of(wal, recorded), &path_of(wal, sequence)),
        None => fs::open(&path_of(wal, sequence), Access::CREATE).map(drop),
    };
    match named {
        // A WAL without a marker is valid, and a server must start on a full disk. On XFS, even a
        // rename can need space.
        Err(error) if fs::is_full(&error) => remove(wal),
        named => named.and_then(|()| sync_directory(wal)),
    }
}

/// Durably removes the marker, as is due before the whole WAL is removed.
pub(crate) fn remove(wal: &Path) -> io::Result<()> {
    let Some(recorded) = read(wal)? else { return Ok(()) };
    fs::remove_file(&path_of(wal, recorded))?;
    sync_directory(wal)
}

/// Checks that the marker names no segment after `sequences`, whose frames end at `reached`.
pub(crate) fn check(wal: &Path, sequences: &[u64], reached: LogPosition) -> Result<(), LogError> {
    let recorded = read(wal).map_err(|error| LogError::Read {
        file: wal.display().to_string(),
        offset: 0,
        reason: error.to_string(),
    })?;
    let Some(recorded) = recorded.filter(|recorded| Some(recorded) > sequences.last()) else {
        return Ok(());
    };
    Err(LogError::Corrupt {
        file: wal.join(file_name(recorded)).display().to_string(),
        offset: 0,
        reason: "the newest segment is missing".to_owned(),
        expected_index: reached.index + 1,
        revision: reached.revision,
        evidence: format!(
            "{} shows that it existed, and it may have held acknowledged writes",
            path_of(wal, recorded).display()
        ),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::driver::disk::block_on::block_on;
    use crate::driver::disk::wal::tests::TestDirectory;
    use crate::driver::disk::{DataDirectory, DiskError, Durability, Log, LogOptions};
    use crate::effect::{Batch, Change, Effect, Item};
    use crate::log::encode::encode;
    use crate::log::frame::BLOCK_BYTES;
    use crate::log::replay::Commitment;
    use crate::log::segment::parse_file_name;
    use crate::record::Record;

    fn open(directory: &TestDirectory) -> Result<Log, DiskError> {
        let bytes = 4 * BLOCK_BYTES as u64;
        DataDirectory::open(&directory.0)?.recover(Commitment::EveryEntry)?.start(LogOptions {
            durability: Durability::DataSync,
            first_segment_bytes: bytes,
            segment_bytes: bytes,
            ..LogOptions::default()
        })
    }

    fn with_entries(directory: &TestDirectory, entries: u64) -> Log {
        let mut log = open(directory).unwrap();
        for index in 1..=entries {
            let revision = index as i64 + 1;
            let record = Record::new(b"key", b"value", 2, revision, index as i64, 0);
            let changes = vec![Change { record, previous: None }];
            let items = vec![Item::Effect(Effect { revision, changes })];
            let revision_before = revision - 1;
            let revision_after = revision;
            let batch = Batch { index, term: 1, revision_before, revision_after, items };
            let number = log.writer.append(encode(&batch)).unwrap();
            log.writer.wait_blocking(number).unwrap();
        }
        log
    }

    fn segments(directory: &TestDirectory) -> Vec<PathBuf> {
        let wal = directory.0.join("member/wal");
        let sequences = fs::list_numbered(&wal, parse_file_name).unwrap();
        sequences.into_iter().map(|sequence| wal.join(file_name(sequence))).collect()
    }

    #[test]
    fn loss_of_the_newest_segments_after_a_crash_is_refused() {
        for entries in [1, 4, 8] {
            let directory = TestDirectory::new();
            drop(with_entries(&directory, entries));
            for (left, segment) in segments(&directory).iter().enumerate().rev() {
                fs::remove_file(segment).unwrap();
                let error = open(&directory).err().expect("it is refused").to_string();
                let lost = if left == 0 { "the log" } else { "the newest segment" };
                assert!(error.contains(&format!("{lost} is missing")), "{entries}: {error}");
            }
        }
    }

    #[test]
    fn an_empty_wal_opens_after_a_start_that_ended_while_it_was_replaced() {
        let directory = TestDirectory::new();
        drop(with_entries(&directory, 0));
        let obstacle = directory.0.join("member/wal/first.tmp");
        std::fs::create_dir(&obstacle).unwrap();
        assert!(open(&directory).is_err());
        std::fs::remove_dir(&obstacle).unwrap();
        assert!(segments(&directory).is_empty(), "the start ended too early");
        assert_eq!(open(&directory).unwrap().replayed.reached.index, 0);
    }

    #[test]
    fn unused_segment_may_be_lost_after_a_clean_shutdown() {
        let directory = TestDirectory::new();
        block_on(with_entries(&directory, 5).writer.close()).unwrap();
        let [_, _, unused] = &segments(&directory)[..] else { panic!("two and a prepared one") };
        fs::remove_file(unused).unwrap();
        for _ in 0..2 {
            assert_eq!(open(&directory).unwrap().replayed.reached.index, 5);
        }
    }

    #[test]
    fn wal_without_a_marker_opens_and_gets_one() {
        let directory = TestDirectory::new();
        drop(with_entries(&directory, 5));
        let wal = directory.0.join("member/wal");
        remove(&wal).unwrap();
        assert_eq!(open(&directory).unwrap().replayed.reached.index, 5);
        assert_eq!(read(&wal).unwrap(), Some(segments(&directory).len() as u64));
    }
}
