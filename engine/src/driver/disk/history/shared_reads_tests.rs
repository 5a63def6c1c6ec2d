//! Tests of cached reads and their deadlines.

use std::assert_matches;
use std::os::unix::fs::FileExt;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use futures_util::future::join_all;
use mainstay_runtime::run_standalone;

use super::{HistoryError, HistoryReader};
use crate::driver::disk::wal::tests::{TestDirectory, append_all};
use crate::limits;
use crate::log::frame::{BLOCK_BYTES, HEADER_BYTES};
use crate::mvcc::Lookup;

static ALL_KEYS: crate::request::KeyRange = crate::request::KeyRange::From(bytes::Bytes::new());
const LONG: Duration = Duration::from_secs(60);
const SHORT: Duration = Duration::from_millis(20);

/// Runs `test` on the history of `entries` small entries. Entry `n` has revision `n + 1`.
fn with_history<F: Future<Output = ()> + 'static>(
    entries: u64,
    test: impl FnOnce(HistoryReader, Arc<TestDirectory>) -> F + Send + 'static,
) {
    let directory = Arc::new(TestDirectory::new());
    let (mut log, _) = directory.open();
    append_all(&mut log, 1..=entries, 10);
    let history = log.history.clone();
    let theirs = Arc::clone(&directory);
    run_standalone(move || test(history, theirs)).unwrap();
}

/// Damages the payload of an entry in the first segment.
fn damage(directory: &TestDirectory, index: u64) {
    let file = std::fs::File::options().write(true).open(directory.segment(1)).unwrap();
    file.write_all_at(b"damage", index * BLOCK_BYTES as u64 + HEADER_BYTES as u64).unwrap();
}

fn lookup(index: u64, revision: i64) -> Vec<Lookup> {
    vec![Lookup { key: format!("key-{index}").into(), revision }]
}

#[test]
fn concurrent_readers_share_each_page() {
    with_history(700, |history, _| async move {
        let pages =
            join_all((2..=701).map(|revision| history.page(&ALL_KEYS, revision, 701, LONG))).await;
        let mut pages: Vec<_> = pages.into_iter().map(Result::unwrap).collect();
        assert!(pages.iter().zip(2..).all(|(page, revision)| page.contains(revision)));
        pages.dedup_by(|left, right| Arc::ptr_eq(left, right));
        assert!(pages.len() <= 6, "{} pages were read", pages.len());
        assert!(pages.windows(2).all(|pair| pair[0].revision_after == pair[1].revision_before));
    });
}

#[test]
fn page_holds_nothing_uncommitted() {
    with_history(10, |history, _| async move {
        assert_eq!(history.page(&ALL_KEYS, 3, 5, LONG).await.unwrap().revision_after, 5);
        assert_eq!(history.page(&ALL_KEYS, 6, 9, LONG).await.unwrap().revision_after, 9);
    });
}

#[test]
fn damaged_entry_fails_only_its_own_revision() {
    with_history(10, |history, directory| async move {
        damage(&directory, 5);
        assert_eq!(history.page(&ALL_KEYS, 7, 11, LONG).await.unwrap().revision_before, 6);
        assert_eq!(history.page(&ALL_KEYS, 2, 11, LONG).await.unwrap().revision_after, 5);
        assert_matches!(
            history.page(&ALL_KEYS, 6, 11, LONG).await,
            Err(HistoryError::Damaged { .. })
        );
    });
}

#[test]
fn lookups_stop_at_their_limit_of_bytes() {
    with_history(10, |history, _directory| async move {
        assert_eq!(history.versions(lookup(3, 9), 11, LONG, 1).await, Ok(None));
        assert!(history.versions(lookup(3, 9), 11, LONG, 1 << 20).await.unwrap().is_some());
    });
}

#[test]
fn lookups_use_earlier_lookups_and_pages() {
    with_history(10, |history, directory| async move {
        let found = history.versions(lookup(3, 9), 11, LONG, usize::MAX).await.unwrap().unwrap();
        assert_eq!(found[0].as_ref().unwrap().mod_revision(), 4);
        damage(&directory, 3);
        assert_eq!(
            history.versions(lookup(3, 9), 11, LONG, usize::MAX).await.unwrap().unwrap(),
            found
        );
        assert!(history.versions(lookup(3, 8), 11, LONG, usize::MAX).await.is_err());
        history.page(&ALL_KEYS, 7, 11, LONG).await.unwrap();
        damage(&directory, 6);
        let found = history.versions(lookup(6, 9), 11, LONG, usize::MAX).await.unwrap().unwrap();
        assert_eq!(found[0].as_ref().unwrap().mod_revision(), 7);
    });
}

#[test]
fn wait_for_a_lagging_wal_has_a_deadline() {
    with_history(3, |history, _| async move {
        assert_eq!(history.page(&ALL_KEYS, 5, 5, SHORT).await.unwrap_err(), HistoryError::TimedOut);
        assert_eq!(history.logged(4, 5, SHORT).await, Err(HistoryError::TimedOut));
        assert_eq!(history.logged(4, 4, SHORT).await, Ok(()));
    });
}

#[test]
fn stalled_reads_time_out_and_their_queue_is_bounded() {
    with_history(3, |history, _| async move {
        let (resume, stalled): (Vec<_>, Vec<_>) =
            (0..limits::OVERDUE_READS).map(|_| mpsc::channel::<()>()).unzip();
        let stall =
            |stalled: mpsc::Receiver<()>| history.run_within(SHORT, move |_| stalled.recv());
        let results = join_all(stalled.into_iter().map(stall)).await;
        assert!(results.iter().all(|result| *result == Err(HistoryError::TimedOut)));
        let never = Duration::from_secs(1 << 20);
        assert_eq!(history.page(&ALL_KEYS, 2, 4, never).await.unwrap_err(), HistoryError::TimedOut);
        assert_eq!(
            history.versions(lookup(1, 2), 4, never, usize::MAX).await,
            Err(HistoryError::TimedOut)
        );
        drop(resume);
        while history.page(&ALL_KEYS, 2, 4, LONG).await.is_err() {
            mainstay_runtime::timer::sleep(SHORT).await;
        }
    });
}
