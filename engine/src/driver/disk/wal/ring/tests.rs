//! Tests of the WAL on io_uring, with real files.

use std::sync::atomic::Ordering;

use mainstay_runtime::{run_standalone, timer};

use super::*;
use crate::driver::disk::wal::tests::{TestDirectory, batch};
use crate::driver::disk::{DataDirectory, Durability, Log, LogOptions};
use crate::driver::io_backend::{self, IoBackend};
use crate::effect::Batch;
use crate::log::EntryKind;
use crate::log::encode::{Sink, encode};
use crate::log::payload::Payload;
use crate::sequencer::LogEntry;

fn on_a_core<F: Future<Output = ()> + 'static>(test: impl FnOnce() -> F + Send + 'static) {
    if io_backend::current() != IoBackend::IoUring {
        return mainstay_test_support::skip("the WAL on io_uring", "the kernel refuses io_uring");
    }
    run_standalone(test).unwrap();
}

fn open(directory: &TestDirectory, direct_io: bool, ring: RingOptions) -> Log {
    let opened = DataDirectory::open(&directory.0).unwrap();
    let recovery = opened.recover(crate::log::replay::Commitment::EveryEntry).unwrap();
    let durability = Durability::DataSync;
    let first_segment_bytes = 64 << 10;
    let options =
        LogOptions { durability, direct_io, first_segment_bytes, ..LogOptions::default() };
    let mut log = recovery.start(options).unwrap();
    log.writer.switch_to_ring(ring).unwrap();
    assert!(log.writer.threads.is_empty());
    log
}

/// Frames that fit the arena, that do not, and that take several writes.
fn size(index: u64) -> usize {
    [100, 5000, 70_000, 100, 600_000][index as usize % 5]
}

#[test]
fn every_method_writes_frames_of_every_size_across_segments() {
    use SyncMethod::{Dsync, Linked};
    for (sync, direct_io, sqpoll) in [
        (None, true, false),
        (Some(Dsync), true, false),
        (Some(Dsync), false, false),
        (Some(Linked), true, false),
        (Some(Linked), false, false),
        (Some(Linked), true, true),
    ] {
        on_a_core(move || async move {
            let directory = TestDirectory::new();
            let ring = RingOptions { sync, sqpoll, ..RingOptions::default() };
            let mut log = open(&directory, direct_io, ring);
            for index in 1..=40 {
                let number = log.writer.append(encode(&batch(index, size(index)))).unwrap();
                if index % 8 < 2 {
                    assert_eq!(log.writer.durable(number - 1).await, Ok(number));
                    let read = log.history.read_from_blocking(index as i64 + 1, 1).unwrap();
                    assert!(*read[0] == batch(index, size(index)));
                }
            }
            log.writer.close().await.unwrap();
            let (log, batches) = directory.open();
            assert!(batches.into_iter().eq((1..=40).map(|index| batch(index, size(index)))));
            assert!(log.warnings.is_empty() && directory.segments().len() >= 3);
        });
    }
}

#[test]
fn batches_are_written_from_where_they_were_encoded() {
    on_a_core(|| async {
        let directory = TestDirectory::new();
        let mut log = open(&directory, true, RingOptions::default());
        let size = |index| [100, 5000, 100, 600_000][index as usize % 4];
        let mut kept = Vec::new();
        for index in 1..=200 {
            let batch = batch(index, if index <= 40 { size(index) } else { 100 });
            let encoded = encode(&batch).payload;
            let mut payload = Payload::with_capacity(encoded.len());
            payload.extend_from_slice(&encoded);
            let payload = bytes::Bytes::from(payload);
            // Payloads that are kept fill the arena.
            kept.extend((index > 40).then(|| payload.clone()));
            let Batch { term, revision_before, revision_after, .. } = batch;
            let kind = EntryKind::Normal;
            let staged = None;
            let entry =
                LogEntry { index, term, kind, revision_before, revision_after, payload, staged };
            let number = log.writer.append_entry(entry).unwrap();
            assert_eq!(log.writer.durable(number - 1).await, Ok(number));
        }
        let in_place = lock(&log.writer.ring.as_ref().unwrap().0).queue.written_in_place;
        assert!((100..200).contains(&in_place), "{in_place}");
        log.writer.close().await.unwrap();
        let expected = |index| batch(index, if index <= 40 { size(index) } else { 100 });
        assert!(directory.open().1.into_iter().eq((1..=200).map(expected)));
    });
}

#[test]
fn a_write_that_has_begun_needs_nothing_more_from_its_core() {
    on_a_core(|| async {
        let directory = TestDirectory::new();
        let mut log = open(&directory, false, RingOptions::default());
        log.writer.append(encode(&batch(1, 10))).unwrap();
        assert_eq!(log.writer.durable(0).await, Ok(1));
        log.writer.append(encode(&batch(2, 100))).unwrap();
        // The writer runs before a task that an earlier write has woken.
        lock(&log.writer.ring.as_ref().unwrap().0).step();
        assert_eq!(log.writer.begun(1).await, 2);
        let segment = directory.0.join("member/wal").join(crate::log::segment::file_name(1));
        let deadline_ms = timer::monotonic_ms() + 30_000;
        while !std::fs::read(&segment).unwrap().windows(100).any(|value| value == [2; 100]) {
            assert!(timer::monotonic_ms() < deadline_ms, "the kernel does not have the write");
            std::thread::sleep(Duration::from_millis(1));
        }
    });
}

#[test]
fn dropping_the_writer_finishes_its_appends() {
    on_a_core(|| async {
        let directory = TestDirectory::new();
        let mut log = open(&directory, true, RingOptions::default());
        for index in 1..=30 {
            log.writer.append(encode(&batch(index, 5000))).unwrap();
        }
        drop(log);
        assert_eq!(directory.open().1.len(), 30);
    });
}

#[test]
fn appends_wait_for_space_and_resume() {
    on_a_core(|| async {
        let directory = TestDirectory::new();
        let mut log = open(&directory, true, RingOptions::default());
        log.writer.shared.reserve_bytes.store(u64::MAX, Ordering::Relaxed);
        // The segment has 16 blocks: its start and 15 frames.
        for index in 1..=16 {
            log.writer.append(encode(&batch(index, 10))).unwrap();
        }
        assert_eq!(log.writer.durable(14).await, Ok(15));
        while log.writer.space_warning().is_none() {
            timer::sleep(Duration::from_millis(1)).await;
        }
        assert_eq!(log.writer.durable_now(), 15);
        log.writer.shared.reserve_bytes.store(0, Ordering::Relaxed);
        log.writer.look_for_space();
        assert_eq!(log.writer.durable(15).await, Ok(16));
    });
}

#[test]
fn device_without_poll_queues_is_named() {
    let error = check_device_can_poll(Path::new("/proc")).unwrap_err().to_string();
    assert!(error.contains("/proc, cannot poll") && error.contains("poll_queues"), "{error}");
}
