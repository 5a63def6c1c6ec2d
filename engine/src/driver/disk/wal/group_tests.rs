//! Tests of how frames share writes, and of the locks on the segments that are written.

use std::fs::File;
use std::sync::Arc;

use super::group::Group;
use super::tests::{TestDirectory, batch};
use crate::driver::disk::buffer::AlignedBuffer;
use crate::driver::disk::{DataDirectory, Log, LogOptions};
use crate::limits;
use crate::log::encode::encode;
use crate::log::frame::BLOCK_BYTES;
use crate::log::replay::Commitment;

/// Opens a WAL that only the test writes, with `entries` small ones waiting.
fn with_backlog(directory: &TestDirectory, is_dense: bool, entries: u64) -> Log {
    let opened = DataDirectory::open(&directory.0).unwrap();
    if is_dense {
        opened.format().enable(crate::driver::disk::Density::Packed).unwrap();
    }
    let recovery = opened.recover(Commitment::EveryEntry).unwrap();
    let mut log = recovery.start(LogOptions::default()).unwrap();
    log.writer.shared.lock().threads_retired = true;
    for index in 1..=entries {
        log.writer.append(encode(&batch(index, 10))).unwrap();
    }
    log
}

fn next_group(log: &Log) -> Option<Group> {
    log.writer.shared.lock().next_group()
}

fn write(log: &Log, group: Group) {
    write_in(log, group, 0);
}

fn write_in(log: &Log, group: Group, elapsed_us: u64) {
    let mut buffer = AlignedBuffer::default();
    group.copy_to(&mut buffer);
    let result = group.file.write_durably(group.offset(), buffer.bytes());
    log.writer.shared.complete(group, elapsed_us, result);
}

/// Writes the backlog and returns the frames of each write.
fn write_all(log: &Log) -> Vec<usize> {
    let mut frames = Vec::new();
    while log.writer.in_flight() > 0 {
        // It may be waiting for a segment.
        let Some(group) = next_group(log) else {
            std::thread::sleep(std::time::Duration::from_millis(1));
            continue;
        };
        frames.push(group.frames.len());
        write(log, group);
    }
    frames
}

#[test]
fn backlog_takes_one_write_per_segment_and_size_limit() {
    let directory = TestDirectory::new();
    let log = with_backlog(&directory, true, 4000);
    let most = limits::LOG_WRITE_BYTES / BLOCK_BYTES;
    // Each of the two segments starts with a frame.
    assert_eq!(write_all(&log), [256, most, 4002 - 256 - most]);
    drop(log);
    assert!(directory.open().1.into_iter().eq((1..=4000).map(|index| batch(index, 10))));
}

#[test]
fn older_formats_have_at_most_64_frames_in_flight() {
    let directory = TestDirectory::new();
    let log = with_backlog(&directory, false, 150);
    let first = next_group(&log).unwrap();
    assert_eq!(first.frames.len(), 64);
    assert!(next_group(&log).is_none());
    write(&log, first);
    assert_eq!(write_all(&log), [64, 23]);
}

#[test]
fn writes_that_complete_out_of_order_are_acknowledged_in_order() {
    let directory = TestDirectory::new();
    let mut log = with_backlog(&directory, true, 3);
    let first = next_group(&log).unwrap();
    log.writer.append(encode(&batch(4, 10_000))).unwrap();
    write(&log, next_group(&log).unwrap());
    assert_eq!(log.writer.durable_now(), 0);
    write(&log, first);
    assert_eq!(log.writer.durable_now(), 4);
}

#[test]
fn slow_disk_has_one_write_in_flight() {
    let directory = TestDirectory::new();
    let mut log = with_backlog(&directory, true, 1);
    write_in(&log, next_group(&log).unwrap(), limits::LOG_SLOW_WRITE_US);
    let mut append = |index| {
        log.writer.append(encode(&batch(index, 10))).unwrap();
        next_group(&log)
    };
    let first = append(2).unwrap();
    assert!(append(3).is_none() && append(4).is_none());
    write(&log, first);
    assert_eq!(write_all(&log), [2]);
}

#[test]
fn segments_are_locked_until_the_writer_is_dropped() {
    let directory = TestDirectory::new();
    let log = with_backlog(&directory, true, 300);
    write_all(&log);
    let is_locked = |sequence| File::open(directory.segment(sequence)).unwrap().try_lock().is_err();
    assert!(is_locked(2));
    // Readers keep the files open.
    let _history = log.history.clone();
    let _shared = Arc::clone(&log.writer.shared);
    drop(log);
    assert!(!is_locked(1) && !is_locked(2));
}
