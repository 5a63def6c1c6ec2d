//! The contract of a storage, as one table of cases. `stacks` runs it against every store and stack of wrappers.

mod stacks;

use futures_util::FutureExt as _;
use mainstay_runtime::yield_now;

use super::*;

/// The codec encrypts Secrets, and the router keeps Events in another store.
const SECRETS: &[u8] = b"/registry/secrets/";
const EVENTS: &str = "/registry/events/";

type Case = fn(&dyn Storage) -> LocalFuture<'_, ()>;

/// Each case begins without objects.
const CASES: [(&str, Case); 10] = [
    ("compare and swap", |storage| compare_and_swap(storage).boxed_local()),
    ("ranges", |storage| ranges(storage).boxed_local()),
    ("past revisions", |storage| past_revisions(storage).boxed_local()),
    ("transactions", |storage| transactions(storage).boxed_local()),
    ("several resources", |storage| several_resources(storage).boxed_local()),
    ("empty directories", |storage| empty_directories(storage).boxed_local()),
    ("transactions in order", |storage| transactions_in_order(storage).boxed_local()),
    ("watches", |storage| watches(storage).boxed_local()),
    ("progress", |storage| progress(storage).boxed_local()),
    ("compaction", |storage| compaction(storage).boxed_local()),
];

fn key(name: &str) -> Bytes {
    if name.starts_with('/') {
        name.to_owned().into()
    } else {
        [SECRETS, name.as_bytes()].concat().into()
    }
}

/// An empty text stands for no value.
fn value(text: &'static str) -> Option<Bytes> {
    (!text.is_empty()).then(|| text.into())
}

fn side(name: &str, expected_revision: i64, text: &'static str) -> SideWrite {
    SideWrite { key: key(name), expected_revision, value: value(text), previous: None }
}

fn write(name: &str, expected_revision: i64, text: &'static str) -> Write {
    side(name, expected_revision, text).to_write()
}

fn record(name: &str, text: &'static str, revision: i64, first: bool) -> Stored {
    Stored { key: key(name), value: text.into(), revision, stale: false, first }
}

#[track_caller]
fn committed(outcome: Result<Written, StorageError>) -> i64 {
    let Ok(Written::Done(revision)) = outcome else { panic!("{outcome:?}") };
    revision
}

async fn put(storage: &dyn Storage, name: &str, expected: i64, text: &'static str) -> i64 {
    let revision = committed(storage.write(write(name, expected, text)).await);
    assert!(revision > expected && storage.revision(&key(name)) >= revision);
    revision
}

/// Reads in both ways, which must agree.
async fn get(storage: &dyn Storage, name: &str) -> Option<Stored> {
    let key = key(name);
    let (recent, _) = storage.get_recent(&key).await.unwrap();
    let (found, revision) = storage.get(&key).await.unwrap();
    assert_eq!(recent, found);
    assert_eq!(
        [storage.revision(&key), storage.newest_revision(&key).await.unwrap()],
        [revision; 2]
    );
    assert!(found.iter().all(|found| found.revision <= revision));
    found
}

/// Reads in all four ways, which must agree. Returns the records and how many remain.
async fn list(
    storage: &dyn Storage,
    keys: [&str; 2],
    limit: usize,
    at: i64,
) -> (Vec<Stored>, usize) {
    let [prefix, start] = keys.map(key);
    let pages = [
        storage.range_recent(&prefix, &start, limit, at).await.unwrap(),
        storage.range_part([&prefix, &start], limit, at, true).await.unwrap().0,
        storage.range_part([&prefix, &start], limit, at, false).await.unwrap().0,
    ];
    let Page { items, remaining, .. } = storage.range(&prefix, &start, limit, at).await.unwrap();
    for page in pages {
        assert_eq!((&page.items, page.remaining), (&items, remaining));
        assert!(items.iter().all(|item| item.revision() <= page.revision));
    }
    (items.into_iter().map(super::PageItem::into_stored).collect(), remaining)
}

async fn clear(storage: &dyn Storage) {
    for directory in ["", EVENTS] {
        for Stored { key, revision, .. } in list(storage, [directory; 2], 0, 0).await.0 {
            put(storage, str::from_utf8(&key).unwrap(), revision, "").await;
        }
    }
}

async fn changes_up_to(
    stream: &mut dyn ChangeStream,
    revision: i64,
) -> Result<Vec<Change>, StorageError> {
    let mut changes = Vec::new();
    loop {
        // Canceling a call loses nothing.
        let Some(batch) = stream.next().now_or_never().transpose()? else {
            yield_now().await;
            continue;
        };
        changes.extend(batch.changes);
        if batch.revision >= revision {
            return Ok(changes);
        }
    }
}

async fn compare_and_swap(storage: &dyn Storage) {
    assert_eq!(get(storage, "n/a").await, None);
    let created = put(storage, "n/a", 0, "1").await;
    assert_eq!(get(storage, "n/a").await, Some(record("n/a", "1", created, true)));
    let updated = put(storage, "n/a", created, "2").await;
    let current = Some(record("n/a", "2", updated, false));
    for (expected, text) in [(0, "3"), (created, "3"), (created, ""), (updated + 1, "3")] {
        assert_eq!(
            storage.write(write("n/a", expected, text)).await,
            Ok(Written::Lost(current.clone()))
        );
    }
    assert_eq!(get(storage, "n/a").await, current);
    put(storage, "n/a", updated, "").await;
    assert_eq!(get(storage, "n/a").await, None);
    assert_eq!(storage.write(write("n/a", updated, "3")).await, Ok(Written::Lost(None)));
    let again = committed(storage.write(Write { ttl_seconds: 3600, ..write("n/a", 0, "4") }).await);
    assert_eq!(get(storage, "n/a").await, Some(record("n/a", "4", again, true)));
}

async fn ranges(storage: &dyn Storage) {
    let mut all = Vec::new();
    for name in ["n0/a", "n/c", "n/b", "n/a", "m/a"] {
        all.insert(0, record(name, "1", put(storage, name, 0, "1").await, true));
    }
    for (keys, limit, expected, remaining) in [
        (["", ""], 0, 0..5, 0),
        (["n/", "n/"], 0, 1..4, 0),
        (["n/", "/a"], 2, 1..3, 1),
        (["n/", "n/a\0"], 1, 2..3, 1),
        (["n/", "n/b"], 2, 2..4, 0),
        (["n/", "n/d"], 0, 0..0, 0),
        (["n/", "z"], 0, 0..0, 0),
        (["z/", "z/"], 1, 0..0, 0),
    ] {
        assert_eq!(
            list(storage, keys, limit, 0).await,
            (all[expected].to_vec(), remaining),
            "{keys:?}"
        );
    }
    let usage = storage.usage(SECRETS).await.unwrap();
    assert!(usage.objects == 5 && usage.bytes >= 5, "{usage:?}");
}

async fn past_revisions(storage: &dyn Storage) {
    let a = put(storage, "n/a", 0, "1").await;
    let b = put(storage, "n/b", 0, "1").await;
    let before = list(storage, [""; 2], 0, 0).await;
    put(storage, "n/a", a, "2").await;
    put(storage, "n/b", b, "").await;
    let current = put(storage, "n/c", 0, "1").await;
    assert_eq!(list(storage, [""; 2], 0, b).await, before);
    assert_eq!(list(storage, [""; 2], 1, a).await, (before.0[..1].to_vec(), 0));
    let requested = current + 10;
    assert_eq!(
        storage.range(SECRETS, SECRETS, 0, requested).await,
        Err(StorageError::Future { requested, current })
    );
}

async fn transactions(storage: &dyn Storage) {
    let a = put(storage, "n/a", 0, "1").await;
    let b = put(storage, "n/b", 0, "1").await;
    let before = list(storage, [""; 2], 0, 0).await;
    for failing in [
        side("n/b", a, "2"),
        side("n/b", 0, "2"),
        SideWrite::absent(key("n/b")),
        SideWrite::unchanged(key("n/b"), a),
    ] {
        let outcome =
            storage.transact(write("n/a", a, "2"), vec![side("n/c", 0, "1"), failing]).await;
        assert_eq!(outcome, Ok(Written::Lost(Some(before.0[0].clone()))));
        assert_eq!(
            (list(storage, [""; 2], 0, 0).await, storage.revision(SECRETS)),
            (before.clone(), b)
        );
    }
    let sides = vec![
        side("n/a", a, ""),
        SideWrite::unchanged(key("n/b"), b),
        side("n/c", 0, "2"),
        SideWrite::absent(key("n/e")),
    ];
    let all = committed(storage.transact(write("n/d", 0, "3"), sides).await);
    let expected =
        [before.0[1].clone(), record("n/c", "2", all, true), record("n/d", "3", all, true)];
    assert_eq!(list(storage, [""; 2], 0, 0).await.0, expected);
}

async fn several_resources(storage: &dyn Storage) {
    let event = format!("{EVENTS}n/a");
    let transact =
        |expected| storage.transact(write("n/a", expected, "1"), vec![side(&event, 0, "2")]);
    assert_eq!(transact(1).await, Ok(Written::Lost(None)));
    assert_eq!(get(storage, &event).await, None);
    committed(transact(0).await);
    assert_eq!(get(storage, &event).await.unwrap().value, "2");
    assert_eq!(get(storage, "n/a").await.unwrap().value, "1");
}

async fn empty_directories(storage: &dyn Storage) {
    let create = |name| storage.transact(write(name, 0, "1"), vec![SideWrite::absent(key("n/"))]);
    committed(create("n0/a").await);
    committed(create("n/a").await);
    assert!(
        create("n/b").await.unwrap() == Written::Lost(None)
            || !storage.properties().compares_directories
    );
}

async fn transactions_in_order(storage: &dyn Storage) {
    let a = put(storage, "n/a", 0, "1").await;
    let writes = [
        write("n/a", a, "2"),
        write("n/a", a | PENDING, "3"),
        write("n/b", a, "1"),
        write("n/b", a | PENDING, "2"),
        write("n/c", 0, "1"),
    ];
    let outcomes = storage.commit_in_order(writes.map(Transaction::of).into()).await;
    let done = |after: i64| Ok(Written::Done(a + after));
    assert_eq!(
        outcomes,
        [done(1), done(2), Ok(Written::Lost(None)), Ok(Written::Lost(None)), done(3)]
    );
    assert_eq!(
        list(storage, [""; 2], 0, 0).await.0,
        [record("n/a", "3", a + 2, false), record("n/c", "1", a + 3, true)]
    );
}

async fn watches(storage: &dyn Storage) {
    let watch = async |name, single, from| storage.watch(&key(name), single, from).await.unwrap();
    let created = put(storage, "n/a", 0, "1").await;
    let from_now = watch("n/", false, 0).await;
    let of_one = watch("n/a", true, created).await;
    let updated = put(storage, "n/a", created, "2").await;
    put(storage, "n0/a", 0, "1").await;
    let longer = put(storage, "n/ab", 0, "3").await;
    let deleted = put(storage, "n/a", updated, "").await;
    let all = [
        ("n/a", created, "", "1"),
        ("n/a", updated, "1", "2"),
        ("n/ab", longer, "", "3"),
        ("n/a", deleted, "2", ""),
    ]
    .map(|(name, revision, old, new)| Change {
        key: key(name),
        revision,
        value: value(new),
        previous: value(old),
    });
    for (mut stream, expected) in [
        (from_now, &[1, 2, 3][..]),
        (of_one, &[0, 1, 3]),
        (watch("n/", false, created).await, &[0, 1, 2, 3]),
    ] {
        assert!(stream.synced_revision().is_none_or(|synced| synced < updated));
        let expected = expected.iter().map(|number| all[*number].clone()).collect();
        assert_eq!(changes_up_to(&mut *stream, deleted).await, Ok(expected));
    }
}

async fn progress(storage: &dyn Storage) {
    let changed = put(storage, "n/a", 0, "1").await;
    let other = "/registry/configmaps/n/a";
    let current = put(storage, other, put(storage, other, 0, "1").await, "").await;
    let mut stream = storage.watch(SECRETS, false, changed).await.unwrap();
    stream.report_progress();
    assert_eq!(changes_up_to(&mut *stream, changed).await.unwrap().len(), 1);
    while storage.request_progress(SECRETS, current) && stream.synced_revision() < Some(current) {
        stream
            .next()
            .now_or_never()
            .into_iter()
            .for_each(|batch| assert_eq!(batch.unwrap().changes, []));
        yield_now().await;
    }
}

async fn compaction(storage: &dyn Storage) {
    let old = put(storage, "n/a", 0, "1").await;
    let kept = put(storage, "n/a", old, "2").await;
    let before = list(storage, [""; 2], 0, 0).await;
    let current = put(storage, "n/a", kept, "3").await;
    storage.compact(kept).await.unwrap();
    assert_eq!(storage.check_history(SECRETS, kept).await, Ok(()));
    assert_eq!(list(storage, [""; 2], 0, kept).await, before);
    let read = storage
        .check_history(SECRETS, old)
        .await
        .and(storage.range(SECRETS, SECRETS, 0, old).await);
    assert!(matches!(read, Err(StorageError::Compacted { .. })), "{read:?}");
    // A cache may still have all changes, but none may be missing.
    let watching =
        async { changes_up_to(&mut *storage.watch(SECRETS, false, old).await?, current).await };
    let count = watching.await.map(|changes| changes.len());
    assert!(matches!(count, Ok(3) | Err(StorageError::Compacted { .. })), "{count:?}");
}
