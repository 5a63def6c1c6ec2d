//! Writes and reads archives without a store.

use std::path::PathBuf;
use std::{assert_matches, fs};

use mainstay_backup::archive::format::{BLOCK_HEADER_BYTES, Window};
use mainstay_backup::archive::{Archive, ArchiveError, Base, Point, Reader, prune};
use mainstay_bbolt::etcd::document;
use mainstay_engine::Record;
use mainstay_engine::effect::{Batch, Change, Control, Effect, Item};
use mainstay_engine::log::EntryKind;
use mainstay_engine::log::encode::encode;
use mainstay_engine::log::replay::LogPosition;
use mainstay_engine::sequencer::LogEntry;

use super::writer::Tail;
use crate::archiver::{Mark, Marks};
use crate::limits;

const IDS: (u64, u64) = (0xc1, 0xa1);

/// A backup directory that goes away with the test.
struct Directory(tempfile::TempDir);

impl Directory {
    fn new() -> Directory {
        Directory(tempfile::tempdir().unwrap())
    }

    /// The archive's history has the cluster's ID.
    fn archive(&self, ids: (u64, u64), number: u64) -> Tail {
        let archive = Archive::create(&self.0.path().into(), ids, ids.0, number).unwrap();
        Tail { archive, end: Point::after(&put(0), 0), segment: None, sealed: None }
    }

    /// Adds a backup that began at `index`.
    fn backup(&self, tail: &Tail, index: u64) -> PathBuf {
        let name = format!("mainstay-c1-20300131T09300{index}Z.db");
        let path = self.0.path().join(name);
        let revision = index as i64 + 1;
        fs::write(&path, "").unwrap();
        let base = Base {
            start_index: index,
            start_revision: revision,
            revision,
            end_index: index,
            end_revision: revision,
            time_ms: 0,
        };
        tail.archive.add_base(&(&path).into(), &base).unwrap();
        path
    }
}

/// Entry `index`, which makes revision `index + 1` and has `controls` after that.
fn entry(index: u64, controls: Vec<Control>) -> LogEntry {
    let revision = index as i64 + 1;
    let record = Record::new(b"key", &index.to_le_bytes(), 1, revision, revision, 0);
    let effect =
        Item::Effect(Effect { revision, changes: vec![Change { record, previous: None }] });
    let items = [effect].into_iter().chain(controls.into_iter().map(Item::Control)).collect();
    let revision_before = revision - 1;
    let revision_after = revision;
    let payload = encode(&Batch { index, term: 1, revision_before, revision_after, items }).payload;
    let kind = EntryKind::Normal;
    let payload = payload.into();
    LogEntry { index, term: 1, kind, revision_before, revision_after, payload, staged: None }
}

fn put(index: u64) -> LogEntry {
    entry(index, Vec::new())
}

fn reached(index: u64) -> LogPosition {
    LogPosition { index, term: 1, revision: index as i64 + 1 }
}

/// Marks by which every second entry up to `last` ends a second.
fn marks(last: u64) -> Vec<Mark> {
    let mut marks = Marks::default();
    for index in (0..=last + 1).step_by(2) {
        marks.add(reached(index), Some(index as i64 * 500), index as i64 * 500 + 1);
    }
    marks.0.into()
}

/// Appends the entries up to `last` in a new segment.
fn add_segment(tail: &mut Tail, last: u64) -> PathBuf {
    let path = tail.archive.segment_path(tail.end.index).local().unwrap().to_owned();
    tail.segment = None;
    tail.append(&(tail.end.index + 1..=last).map(put).collect::<Vec<_>>(), &marks(last)).unwrap();
    path
}

/// The indexes that are readable, and the errors between them.
fn read(archive: &Archive) -> (Vec<u64>, Vec<ArchiveError>) {
    let mut reader = Reader::new(&archive.listing().unwrap(), 0);
    let mut indexes = vec![];
    let mut errors = vec![];
    while let Some(block) = reader.next_block().transpose() {
        match block {
            Ok(block) => {
                for batch in block.batches {
                    assert_eq!(batch, put(batch.index).batch().unwrap());
                    indexes.push(batch.index);
                }
            }
            Err(error) => errors.push(error),
        }
    }
    (indexes, errors)
}

#[test]
fn entries_get_the_times_of_their_marks() {
    let directory = Directory::new();
    let mut tail = directory.archive(IDS, 1);
    add_segment(&mut tail, 3);
    add_segment(&mut tail, 4);
    let mut idle = marks(4);
    idle.last_mut().unwrap().complete_ms = 9_000;
    tail.append(&[], &idle).unwrap();
    let mut reader = Reader::new(&tail.archive.listing().unwrap(), 0);
    let blocks: Vec<_> = std::iter::from_fn(|| reader.next_block().unwrap())
        .map(|it| (it.batches.len(), it.earliest_ms, it.latest_ms, it.end.complete_ms))
        .collect();
    // Half of a mark's entries do not complete its time.
    let expected = [(2, 0, 1_001, 1_000), (1, 1_000, 2_001, 1_000), (1, 1_000, 2_001, 2_000)];
    assert_eq!(blocks[..3], expected);
    assert_eq!((blocks[3].0, blocks[3].3, blocks.len()), (0, 9_000, 4));
}

#[test]
fn marks_claim_only_what_a_quorum_confirmed_and_are_bounded() {
    let mut marks = Marks::default();
    marks.add(reached(1), None, 10);
    assert!(marks.0.is_empty());
    marks.add(reached(1), Some(20), 21);
    marks.add(reached(1), Some(30), 31);
    marks.add(reached(2), None, 41);
    marks.add(reached(3), Some(50), 51);
    let windows: Vec<Window> = marks.0.iter().map(|mark| mark.window).collect();
    let window = |earliest_ms, latest_ms| Window { earliest_ms, latest_ms };
    assert_eq!(windows, [window(0, 21), window(30, 41), window(30, 51)]);
    let last = 2 * limits::ARCHIVE_MARKS as u64;
    (4..=last).for_each(|index| marks.add(reached(index), Some(60), 61));
    assert_eq!(
        (marks.0.len(), marks.0.back().unwrap().end),
        (limits::ARCHIVE_MARKS, reached(last))
    );
    marks.forget_up_to(last);
    assert_eq!(marks.0.len(), 1);
}

#[test]
fn every_damaged_byte_and_every_lost_entry_is_reported() {
    let directory = Directory::new();
    let mut tail = directory.archive(IDS, 1);
    let [_, middle, last] = [2, 6, 8].map(|last| add_segment(&mut tail, last));
    assert_eq!(read(&tail.archive).0, Vec::from_iter(1..=8));
    for path in [&middle, &last] {
        let intact = fs::read(path).unwrap();
        for offset in 0..intact.len() {
            let mut bytes = intact.clone();
            bytes[offset] ^= 0x10;
            fs::write(path, bytes).unwrap();
            let (indexes, errors) = read(&tail.archive);
            assert_eq!(errors.len(), 1, "byte {offset}: {errors:?}");
            assert!(errors[0].to_string().contains(path.to_str().unwrap()), "{errors:?}");
            assert!(path == &last || indexes.ends_with(&[7, 8]), "byte {offset}: {indexes:?}");
        }
        fs::write(path, intact).unwrap();
    }
    let intact = fs::read(&middle).unwrap();
    for length in 0..intact.len() {
        fs::write(&middle, &intact[..length]).unwrap();
        assert_eq!(read(&tail.archive).1.len(), 1, "{length} bytes");
    }
    fs::remove_file(&middle).unwrap();
    let (indexes, errors) = read(&tail.archive);
    assert_eq!(indexes, [1, 2, 7, 8]);
    assert!(matches!(errors[..], [ArchiveError::Gap { after: 3, before: 7, .. }]), "{errors:?}");
}

#[test]
fn an_unfinished_write_is_the_end_until_a_new_segment_continues() {
    let directory = Directory::new();
    let mut tail = directory.archive(IDS, 1);
    let path = add_segment(&mut tail, 4);
    let intact = fs::read(&path).unwrap();
    for lost in [1, BLOCK_HEADER_BYTES] {
        fs::write(&path, &intact[..intact.len() - lost]).unwrap();
        let (end, error) = tail.archive.listing().unwrap().end();
        assert_eq!((end.unwrap().index, error.is_none()), (2, true));
        tail.end = end.unwrap();
    }
    add_segment(&mut tail, 6);
    // A write that was reported as failed may be whole, too.
    for bytes in [&intact[..intact.len() - 1], &intact] {
        fs::write(&path, bytes).unwrap();
        let (indexes, errors) = read(&tail.archive);
        assert_eq!((indexes, errors.len()), (Vec::from_iter(1..=6), 0));
    }
}

#[test]
fn a_later_format_is_named() {
    let directory = Directory::new();
    let mut tail = directory.archive(IDS, 1);
    let [_, path] = [2, 4].map(|last| add_segment(&mut tail, last));
    fs::write(path, b"MSTYARCH\x02\0\0\0").unwrap();
    let (end, error) = tail.archive.listing().unwrap().end();
    assert_eq!(end.unwrap().index, 2);
    assert_matches!(error, Some(ArchiveError::Format { number: 2, .. }));
}

#[test]
fn of_the_documents_only_users_and_roles_are_archived() {
    let directory = Directory::new();
    let mut tail = directory.archive(IDS, 1);
    let named = |name: &'static [u8]| Control::Document { name: name.into(), content: "x".into() };
    let retained = vec![named(document::NAME), Control::LeaseGrant { id: 7, ttl: 60 }];
    let all = [vec![named(b"authority")], retained.clone()].concat();
    tail.append(&[entry(1, all)], &marks(1)).unwrap();
    let block = Reader::new(&tail.archive.listing().unwrap(), 0).next_block().unwrap().unwrap();
    assert_eq!(block.batches, [entry(1, retained).batch().unwrap()]);
}

#[test]
fn retention_keeps_what_the_remaining_backups_need() {
    let directory = Directory::new();
    let [mut old, mut own] = [1, 2].map(|number| directory.archive(IDS, number));
    let others = [(IDS.0, 0xa2), (0xc2, IDS.1)].map(|ids| directory.archive(ids, 1));
    add_segment(&mut old, 2);
    let segments = [2, 4, 6].map(|last| add_segment(&mut own, last));
    let backups = [(&old, 0), (&others[0], 1), (&own, 3), (&own, 4)]
        .map(|(tail, index)| directory.backup(tail, index));
    let expected =
        [[true, true, true], [false, true, true], [false, false, true], [false, false, true]];
    prune(&directory.0.path().into(), IDS.0, IDS.1, &[IDS.1, 0xa2]).unwrap();
    assert!(old.archive.path.list().is_ok());
    for (backup, expected) in backups.iter().zip(expected) {
        fs::remove_file(backup).unwrap();
        prune(&directory.0.path().into(), IDS.0, IDS.1, &[IDS.1, 0xa2]).unwrap();
        assert_eq!(segments.each_ref().map(|path| path.exists()), expected, "{backup:?}");
    }
    assert!(
        old.archive.path.list().is_err() && others.iter().all(|it| it.archive.path.list().is_ok())
    );
}

#[test]
fn the_entries_behind_a_damaged_last_header_are_counted() {
    let mut segment = vec![
        0xff;
        mainstay_backup::archive::format::SEGMENT_HEADER_BYTES
            + mainstay_backup::archive::format::BLOCK_HEADER_BYTES
    ];
    for revision in 1..=3_i64 {
        segment.extend([&revision.to_le_bytes()[..], &2_u32.to_le_bytes(), b"ab"].concat());
    }
    assert_eq!(mainstay_backup::archive::format::last_index_in(&segment, 7), 10);
}
