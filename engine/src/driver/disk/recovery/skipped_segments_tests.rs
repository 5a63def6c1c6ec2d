//! Segments covered by a snapshot are skipped by recovery and read on demand.

use std::fs;
use std::os::unix::fs::FileExt;

use crate::driver::disk::wal::tests::{TestDirectory, append_all, batch};
use crate::driver::disk::*;
use crate::effect::Batch;
use crate::log::replay::{Commitment, LogPosition};

const ENTRIES: u64 = 400;

fn position(index: u64) -> LogPosition {
    LogPosition { index, term: 1, revision: index as i64 + 1 }
}

fn open_after(
    directory: &TestDirectory,
    snapshot_position: LogPosition,
) -> Result<(Log, Vec<Batch>), DiskError> {
    let mut recovery = DataDirectory::open(&directory.0)?
        .recover_after(Commitment::EveryEntry, snapshot_position)?;
    let mut batches = Vec::new();
    while let Some(batch) = recovery.next_batch()? {
        batches.push(batch);
    }
    let options = LogOptions { first_segment_bytes: 64 << 10, ..LogOptions::default() };
    Ok((recovery.start(options)?, batches))
}

fn written() -> TestDirectory {
    let directory = TestDirectory::new();
    let (mut log, _) = directory.open();
    append_all(&mut log, 1..=ENTRIES, 3000);
    directory
}

#[test]
fn entries_that_a_snapshot_holds_are_passed_over_and_their_history_stays_readable() {
    let directory = written();
    for index in [1, 14, 15, 16, 60, 200, ENTRIES - 1, ENTRIES] {
        let (log, batches) = open_after(&directory, position(index)).unwrap();
        let expected: Vec<Batch> = (index + 1..=ENTRIES).map(|index| batch(index, 3000)).collect();
        assert!(batches == expected, "behind {index}: {} batches", batches.len());
        assert_eq!(log.replayed.reached, position(ENTRIES));
        assert_eq!(log.history.begins_after(), 1);
        for revision in [2, 15, 16, 17, 61, 201, ENTRIES as i64 + 1] {
            let found = log.history.read_from_blocking(revision, usize::MAX).unwrap();
            let first = revision as u64 - 1;
            let expected = (first..=ENTRIES).map(|index| batch(index, 3000));
            assert!(found.iter().map(|batch| (**batch).clone()).eq(expected), "{index} {revision}");
        }
    }
}

#[test]
fn a_log_passed_over_is_written_and_released_like_any_other() {
    let directory = written();
    let (mut log, _) = open_after(&directory, position(ENTRIES)).unwrap();
    append_all(&mut log, ENTRIES + 1..=ENTRIES + 20, 3000);
    log.writer.release_before(300);
    assert!(log.history.begins_after() > 1 && log.history.begins_after() < 301);
    let found = log.history.read_from_blocking(301, usize::MAX).unwrap();
    assert_eq!(found.len() as u64, ENTRIES + 20 - 299);
    drop(log);
    assert_eq!(open_after(&directory, position(350)).unwrap().1.len() as u64, ENTRIES + 20 - 350);
}

#[test]
fn damage_in_a_skipped_segment_is_reported_on_read() {
    let directory = written();
    let file = fs::OpenOptions::new().write(true).open(directory.segment(2)).unwrap();
    file.write_all_at(&[0xff], 3 * 4096 + 100).unwrap();
    let (log, _) = open_after(&directory, position(ENTRIES)).unwrap();
    assert!(log.history.read_from_blocking(10, 1).is_ok());
    assert!(log.history.read_from_blocking(ENTRIES as i64, 1).is_ok());
    let error = log.history.read_from_blocking(18, usize::MAX).unwrap_err();
    let text = error.to_string();
    assert!(text.contains("0000000000000002.log"), "{text}");
    assert!(text.contains("12288"), "{text}");
    drop(log);
    file.write_all_at(&[0xff], 100).unwrap();
    let error = open_after(&directory, position(ENTRIES)).err().map(|error| error.to_string());
    assert!(error.is_none(), "the start's payload is not needed: {error:?}");
    file.write_all_at(&[0xff], 20).unwrap();
    let error = open_after(&directory, position(ENTRIES)).err().unwrap().to_string();
    assert!(error.contains("0000000000000002.log, byte 0"), "{error}");
}

#[test]
fn a_snapshot_of_another_log_is_refused() {
    let directory = written();
    for wrong in [
        LogPosition { term: 2, ..position(60) },
        LogPosition { revision: 7, ..position(60) },
        LogPosition { revision: 16, ..position(14) },
    ] {
        let error = open_after(&directory, wrong).err().unwrap().to_string();
        assert!(error.contains("where the snapshot starts"), "{error}");
    }
}
