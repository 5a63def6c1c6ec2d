//! Tests of packed segments and history files, on real files.

use std::assert_matches;
use std::fs;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use mainstay_raft::EntriesWanted;
use mainstay_test_support::wait::Wait;

use super::entries::EntriesRead;
use super::{HistoryError, HistoryReader};
use crate::driver::disk::offline::IdleDirectory;
use crate::driver::disk::wal::tests::{TestDirectory, append_all, batch};
use crate::driver::disk::{DataDirectory, Density, DiskError, Durability, Log, LogOptions};
use crate::effect::{Batch, Change, Control, Effect, Item};
use crate::log::encode::encode;
use crate::log::frame::{BLOCK_BYTES, HEADER_BYTES};
use crate::log::packed::MAGIC;
use crate::log::replay::{Commitment, LogPosition};
use crate::mvcc::Lookup;
use crate::mvcc::tests::Random;
use crate::record::{Record, Revision};

/// A segment holds its first frame and 15 small entries.
const SEGMENT_BYTES: u64 = 16 * BLOCK_BYTES as u64;

fn try_open(
    directory: &TestDirectory,
    density: Density,
    snapshot_position: LogPosition,
) -> Result<(Log, Vec<Batch>), DiskError> {
    let data = DataDirectory::open(&directory.0)?;
    data.format().enable(density).unwrap();
    let mut recovery = data.recover_after(Commitment::EveryEntry, snapshot_position)?;
    let mut batches = vec![];
    while let Some(batch) = recovery.next_batch()? {
        batches.push(batch);
    }
    let options = LogOptions {
        durability: Durability::DataSync,
        first_segment_bytes: SEGMENT_BYTES,
        segment_bytes: SEGMENT_BYTES,
        ..LogOptions::default()
    };
    Ok((recovery.start(options)?, batches))
}

fn open(directory: &TestDirectory) -> (Log, Vec<Batch>) {
    try_open(directory, Density::Packed, LogPosition::default()).unwrap()
}

fn await_packing(log: &Log) {
    Wait::EAGER
        .until("all segments are packed", || log.history.lock_index().sealed_unpacked().is_empty());
}

/// A WAL of 100 small entries, whose six sealed segments are packed.
fn packed() -> (TestDirectory, Log) {
    let directory = TestDirectory::new();
    let (mut log, _) = open(&directory);
    append_all(&mut log, 1..=100, 10);
    await_packing(&log);
    (directory, log)
}

fn is_packed(directory: &TestDirectory, sequence: u64) -> bool {
    fs::read(directory.segment(sequence)).unwrap().starts_with(&MAGIC)
}

fn entries(history: &HistoryReader, from: u64, to: u64) -> EntriesRead {
    history.entries_blocking(EntriesWanted { from, to, max_bytes: usize::MAX >> 1 }).unwrap()
}

fn version(history: &HistoryReader, key: &str, revision: Revision) -> Option<Revision> {
    let lookup = Lookup { key: key.to_owned().into(), revision };
    history.look_up_blocking(&[lookup]).unwrap().remove(0).map(|record| record.mod_revision())
}

fn check_reads(history: &HistoryReader) {
    let read = history.read_from_blocking(2, usize::MAX).unwrap();
    assert!(
        read.iter().map(|batch| Batch::clone(batch)).eq((1..=100).map(|index| batch(index, 10)))
    );
    assert_matches!(entries(history, 1, 100), EntriesRead::Entries(all) if all.len() == 100);
    assert_eq!(version(history, "key-20", 99), Some(21));
    assert_eq!(version(history, "key-20", 20), None);
}

/// Flips a bit in a packed segment, at a distance from the header of entry `index`.
fn flip(path: &Path, index: u64, distance: usize) {
    let bytes = fs::read(path).unwrap();
    let is_header = |header: &[u8]| {
        header.starts_with(b"MSLF") && header[16] == 2 && header[56..64] == index.to_le_bytes()
    };
    let at = bytes.windows(HEADER_BYTES).position(is_header).unwrap() + distance;
    let file = fs::File::options().write(true).open(path).unwrap();
    file.write_all_at(&[bytes[at] ^ 1], at as u64).unwrap();
}

#[test]
fn packed_segments_are_small_and_read_like_others() {
    let (directory, log) = packed();
    for sequence in 1..=6 {
        assert!(fs::metadata(directory.segment(sequence)).unwrap().len() < 15 * 140);
    }
    check_reads(&log.history);
    drop(log);
    let (log, batches) = open(&directory);
    assert_eq!(batches.len(), 100);
    check_reads(&log.history);
    drop(log);
    // Recovery skips the segments that a snapshot covers, and key indexes are rebuilt.
    fs::remove_file(directory.segment(2).with_extension("keys")).unwrap();
    let (log, batches) =
        try_open(&directory, Density::Packed, LogPosition { index: 95, term: 1, revision: 96 })
            .unwrap();
    assert_eq!(batches.len(), 5);
    check_reads(&log.history);
}

#[test]
fn nothing_is_packed_before_the_format_allows_it_and_everything_after() {
    let directory = TestDirectory::new();
    let (mut log, _) = try_open(&directory, Density::Padded, LogPosition::default()).unwrap();
    append_all(&mut log, 1..=100, 10);
    drop(log);
    assert!((1..=6).all(|sequence| !is_packed(&directory, sequence)));
    let (log, _) =
        try_open(&directory, Density::Packed, LogPosition { index: 95, term: 1, revision: 96 })
            .unwrap();
    await_packing(&log);
    assert!((1..=6).all(|sequence| is_packed(&directory, sequence)));
    check_reads(&log.history);
}

#[test]
fn segment_of_large_frames_is_left_alone() {
    let directory = TestDirectory::new();
    let (mut log, _) = open(&directory);
    append_all(&mut log, 1..=3, 20_000);
    append_all(&mut log, 4..=30, 10);
    Wait::EAGER.until("the second segment is packed", || is_packed(&directory, 2));
    assert!(!is_packed(&directory, 1));
}

#[test]
fn reader_keeps_its_file_while_that_is_packed_and_others_are_recycled() {
    let directory = TestDirectory::new();
    let (mut log, _) = open(&directory);
    append_all(&mut log, 1..=10, 10);
    let extent = log.history.lock_index().whole(1).unwrap();
    for index in 11..=100 {
        append_all(&mut log, index..=index, 10);
        await_packing(&log);
    }
    let mut frames = 0;
    let count = |_, _: &_, _: &_| {
        frames += 1;
        Ok(())
    };
    super::frames::visit_frames(&extent, log.history.salt, count).unwrap();
    assert_eq!(frames, 11);
    drop(log);
    check_reads(&open(&directory).0.history);
}

#[test]
fn damaged_payload_in_a_packed_segment_is_repaired() {
    let (directory, log) = packed();
    let EntriesRead::Entries(copy) = entries(&log.history, 20, 20) else { panic!("no entry") };
    flip(&directory.segment(2), 20, HEADER_BYTES + 5);
    assert!(
        matches!(entries(&log.history, 20, 20), EntriesRead::Damaged(found) if found.index == 20)
    );
    assert_matches!(entries(&log.history, 21, 22), EntriesRead::Entries(_));
    log.history.repair_blocking(&copy[0]).unwrap();
    drop(log);
    check_reads(&open(&directory).0.history);
}

#[test]
fn damage_is_refused_and_salvage_finds_all_other_entries() {
    // The magic, the payload length and the payload.
    for distance in [0, 21, HEADER_BYTES + 5] {
        let (directory, log) = packed();
        drop(log);
        flip(&directory.segment(2), 20, distance);
        let error = try_open(&directory, Density::Packed, LogPosition::default())
            .err()
            .unwrap()
            .to_string();
        assert!(error.contains("damaged") && error.contains("02.log"), "{error}");
        let survey = IdleDirectory::open(&directory.0).unwrap().survey(|_, _| {}).unwrap();
        assert_eq!(survey.entries().filter_map(|entry| survey.batch(entry)).count(), 99);
    }
}

#[test]
fn packed_segment_without_its_footer_is_refused_and_salvaged() {
    let (directory, log) = packed();
    drop(log);
    let file = fs::File::options().write(true).open(directory.segment(6)).unwrap();
    file.set_len(file.metadata().unwrap().len() - 10).unwrap();
    let error =
        try_open(&directory, Density::Packed, LogPosition::default()).err().unwrap().to_string();
    assert!(error.contains("damaged") && error.contains("06.log"), "{error}");
    let survey = IdleDirectory::open(&directory.0).unwrap().survey(|_, _| {}).unwrap();
    assert!(survey.covers(1..=100));
}

/// A WAL of format 5 with 100 entries that fill their blocks, and the path of its second segment.
fn compressed() -> (TestDirectory, Log, PathBuf) {
    let directory = TestDirectory::new();
    let (mut log, _) = try_open(&directory, Density::Compressed, LogPosition::default()).unwrap();
    append_all(&mut log, 1..=100, 3900);
    await_packing(&log);
    let path = directory.segment(2);
    assert!(fs::metadata(&path).unwrap().len() < SEGMENT_BYTES / 10);
    (directory, log, path)
}

/// Changes the start of the compressed bytes of a segment.
fn damage_piece(path: &Path) {
    let mut bytes = fs::read(path).unwrap();
    let start = bytes.windows(4).position(|magic| magic == [0x28, 0xb5, 0x2f, 0xfd]).unwrap();
    bytes[start] ^= 1;
    fs::write(path, bytes).unwrap();
}

#[test]
fn every_entry_of_a_damaged_piece_is_found_and_repaired() {
    let (directory, log, path) = compressed();
    let EntriesRead::Entries(copies) = entries(&log.history, 1, 100) else { panic!("no entries") };
    let size = fs::metadata(&path).unwrap().len();
    log.history.repair_blocking(&copies[20]).unwrap();
    assert_eq!(fs::metadata(&path).unwrap().len(), size, "an intact entry is left alone");
    damage_piece(&path);
    let mut findings = Vec::new();
    let mut segment = log.history.sealed_segment_after(1).unwrap();
    while segment.verify_more(BLOCK_BYTES, &mut findings).is_some() {}
    let damaged = Vec::from_iter(findings.iter().map(|finding| finding.entry.unwrap().index));
    assert_eq!(damaged, Vec::from_iter(16..=30));
    for index in damaged {
        assert_matches!(entries(&log.history, index, index), EntriesRead::Damaged(_));
        log.history.repair_blocking(&copies[index as usize - 1]).unwrap();
    }
    assert_eq!(scrub(&log.history), [0; 0]);
    drop((segment, log));
    assert!(open(&directory).1.into_iter().eq((1..=100).map(|index| batch(index, 3900))));
}

#[test]
fn damage_to_a_compressed_segment_is_refused_and_salvage_finds_what_it_has_spared() {
    let truncate = |path: &Path| {
        let file = fs::File::options().write(true).open(path).unwrap();
        file.set_len(file.metadata().unwrap().len() - 10).unwrap();
    };
    let damages: [fn(&Path); 3] = [damage_piece, |path| flip(path, 20, 21), truncate];
    for (damage, spared) in damages.into_iter().zip([85, 100, 100]) {
        let (directory, log, path) = compressed();
        drop(log);
        damage(&path);
        let error =
            try_open(&directory, Density::Compressed, LogPosition::default()).err().unwrap();
        assert!(error.to_string().contains("02.log"), "{error}");
        let survey = IdleDirectory::open(&directory.0).unwrap().survey(|_, _| {}).unwrap();
        assert_eq!(survey.entries().count(), 100);
        let batches = Vec::from_iter(survey.entries().filter_map(|entry| survey.batch(entry)));
        assert!(
            batches.len() == spared && batches.iter().all(|one| *one == batch(one.index, 3900))
        );
    }
}

#[test]
fn segment_of_large_random_values_is_not_rewritten() {
    let directory = TestDirectory::new();
    let (mut log, _) = try_open(&directory, Density::Compressed, LogPosition::default()).unwrap();
    let mut random = Random(1);
    for index in 1..=3 {
        let revision = index as Revision + 1;
        let value = Vec::from_iter((0..20_000).map(|_| random.below(256) as u8));
        let record = Record::new(b"key", &value, 2, revision, revision - 1, 0);
        let changes = vec![Change { record, previous: None }];
        let items = vec![Item::Effect(Effect { revision, changes })];
        log.writer.append(encode(&Batch { items, ..batch(index, 0) })).unwrap();
    }
    append_all(&mut log, 4..=9, 20_000);
    Wait::EAGER.until("the second segment is packed", || is_packed(&directory, 2));
    assert!(!is_packed(&directory, 1));
}

/// Entries 1 to 100, of which only 3, 5, 50 and 99 put a key: revisions 2 to 5. The WAL before
/// entry 80 is reduced to history files.
fn mostly_leases() -> (TestDirectory, Log) {
    let directory = TestDirectory::new();
    let (mut log, _) = open(&directory);
    let mut revision = 1;
    let mut number = 0;
    for index in 1..=100 {
        let revision_before = revision;
        let mut item = Item::Control(Control::LeaseGrant { id: index as i64, ttl: 60 });
        if [3, 5, 50, 99].contains(&index) {
            revision += 1;
            let record = Record::new(b"key", b"value", 2, revision, revision - 1, 0);
            let changes = vec![Change { record, previous: None }];
            item = Item::Effect(Effect { revision, changes });
        }
        let items = vec![item];
        let batch = Batch { index, term: 1, revision_before, revision_after: revision, items };
        number = log.writer.append(encode(&batch)).unwrap();
    }
    log.writer.wait_blocking(number).unwrap();
    log.writer.keep_only_history_before(80);
    Wait::EAGER.until("the WAL is released", || directory.segments()[0] == 6);
    (directory, log)
}

fn history_files(directory: &TestDirectory) -> Vec<u64> {
    let exists = |sequence: &u64| directory.segment(*sequence).with_extension("history").exists();
    (1..10).filter(exists).collect()
}

#[test]
fn history_files_keep_the_revisions_and_nothing_else() {
    let (directory, mut log) = mostly_leases();
    for _ in 0..2 {
        assert_eq!(history_files(&directory), [1, 4]);
        let history = &log.history;
        assert_eq!((history.begins_after_index(), history.history_begins_after_index()), (75, 0));
        assert_eq!(entries(history, 50, 50), EntriesRead::Compacted);
        assert_matches!(entries(history, 76, 100), EntriesRead::Entries(all) if all.len() == 25);
        for revision in 2..=5 {
            assert_eq!(version(history, "key", revision), Some(revision));
        }
        let read = history.read_from_blocking(2, usize::MAX).unwrap();
        let revised = read.iter().filter(|batch| batch.revision_after > batch.revision_before);
        assert_eq!(revised.map(|batch| batch.index).collect::<Vec<_>>(), [3, 5, 50, 99]);
        drop(log);
        log = open(&directory).0;
        assert_eq!(log.warnings.iter().find(|warning| warning.contains("history")), None);
    }
    log.writer.release_before(60);
    Wait::EAGER.until("the history file is deleted", || history_files(&directory) == [4]);
    assert!(!directory.segment(1).with_extension("keys").exists());
    assert_eq!(log.history.begins_after(), 3);
}

/// The sequence numbers of the files in which the scrubber finds damage.
fn scrub(history: &HistoryReader) -> Vec<u64> {
    let mut damaged = Vec::new();
    let mut sequence = 0;
    while let Some(mut segment) = history.sealed_segment_after(sequence) {
        let mut findings = Vec::new();
        while segment.verify_more(BLOCK_BYTES, &mut findings).is_some() {}
        sequence = segment.sequence();
        damaged.extend(findings.first().map(|_| sequence));
    }
    damaged
}

#[test]
fn scrubber_verifies_packed_segments_and_history_files() {
    let (directory, log) = mostly_leases();
    await_packing(&log);
    assert_eq!(scrub(&log.history), [0; 0]);
    flip(&directory.segment(4).with_extension("history"), 50, HEADER_BYTES + 5);
    flip(&directory.segment(6), 80, HEADER_BYTES + 1);
    assert_eq!(scrub(&log.history), [4, 6]);
}

#[test]
fn scrubber_rereads_the_footer_of_a_packed_segment() {
    let (directory, log) = mostly_leases();
    await_packing(&log);
    let mut bytes = fs::read(directory.segment(6)).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    fs::write(directory.segment(6), bytes).unwrap();
    assert_eq!(scrub(&log.history), [6]);
}

#[test]
fn lost_history_file_ends_the_history_with_a_warning() {
    let (directory, log) = mostly_leases();
    drop(log);
    fs::remove_file(directory.segment(4).with_extension("history")).unwrap();
    let (log, _) = open(&directory);
    assert!(log.warnings.iter().any(|warning| warning.contains("01.history does not lead")));
    let released = HistoryError::Released { requested: 2, begins_after: 4 };
    assert_eq!(log.history.read_from_blocking(2, 1), Err(released));
}
