//! Data directories of every released format, which must always open.
//!
//! `fixtures/format-1` has only a log. `fixtures/format-2` has a snapshot, a log whose start was
//! released, and history on both sides of the compaction. `fixtures/format-3` is a cluster
//! member's: a log that restarts after a snapshot with a membership, replaced entries and
//! uncommitted ones. `fixtures/format-4` is like the second, with packed segments, history files and
//! a record of the durable position. `fixtures/format-5` has the same, compressed. `expected.txt` is what each store held.
//!
//! `write_fixture` and `write_members_fixture` wrote them once, each in the version that introduced
//! the format. A new format gets a new directory.

mod support;

use std::fmt::Write;
use std::fs;
use std::future::Future;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use bytes::Bytes;
use mainstay_engine::driver::disk::{DataDirectory, Identity, LogOptions, LogWriter};
use mainstay_engine::driver::{Options, Tuning, open};
use mainstay_engine::effect::{Batch, Change, Effect, Item};
use mainstay_engine::log::encode::encode;
use mainstay_engine::log::replay::{Commitment, LogPosition, Voter};
use mainstay_engine::log::{EntryKind, HardState, Membership};
use mainstay_engine::mvcc::{Settled, SettledChunk};
use mainstay_engine::request::{DeleteRange, KeyRange, Operation, Put, RangeRequest, Transaction};
use mainstay_engine::sequencer::LogEntry;
use mainstay_engine::snapshot::policy::SnapshotPolicy;
use mainstay_engine::snapshot::{End, Header, Slice};
use mainstay_engine::{Record, Store};
use mainstay_runtime::timer;
use mainstay_test_support::wait::Wait;

/// The lease of some keys.
const LEASE: i64 = 77;

const ZSTD_MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];

fn fixtures() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures")
}

fn with_store<D, F>(directory: &Path, cores: usize, snapshots: bool, work: D)
where
    D: Fn(Store) -> F + Clone + Send + 'static,
    F: Future<Output = ()> + 'static,
{
    let options = Options { data_dir: directory.to_owned(), cores, ..Options::default() };
    let bytes = if snapshots { 1 << 14 } else { u64::MAX };
    let snapshots = SnapshotPolicy {
        log_bytes: bytes,
        quiet_log_bytes: bytes,
        idle_ms: u64::MAX,
        bytes_per_second: 1 << 30,
    };
    let log = LogOptions {
        first_segment_bytes: 1 << 14,
        segment_bytes: 1 << 14,
        ..LogOptions::default()
    };
    let tuned = open(&options).expect("it opens").tune(Tuning { log, snapshots });
    let tuned = tuned.recover().expect("it can be read");
    support::on_core_0(tuned, work).expect("the store starts and stops");
}

/// All that a store holds, at the newest revision and at all that can be read.
async fn describe(store: &Store) -> String {
    let status = store.status();
    let mut text = String::new();
    let revision = status.revision;
    let compacted = status.compacted_revision;
    writeln!(text, "revision {revision} compacted {compacted}").expect("memory");
    for revision in compacted.max(1)..=revision {
        let all = KeyRange::From(Bytes::from_static(b"\0"));
        let request = RangeRequest { revision, ..RangeRequest::new(all) };
        for record in store.range(request).await.expect("it can be read").records {
            writeln!(
                text,
                "{revision}: {} created {} modified {} version {} lease {} value {} bytes of {}",
                String::from_utf8_lossy(record.key()),
                record.create_revision(),
                record.mod_revision(),
                record.version(),
                record.lease(),
                record.value_length(),
                record.value().first().copied().unwrap_or_default(),
            )
            .expect("memory");
        }
    }
    let lease = store.lease_time_to_live(LEASE, true).await.expect("the lease is there");
    writeln!(text, "lease of {} seconds: {:?}", lease.granted_ttl, lease.keys).expect("memory");
    writeln!(text, "document {:?}", store.document(b"door").await).expect("memory");
    text
}

#[test]
fn every_format_opens() {
    let dense = fixtures().join("format-4/data");
    assert!(has_packed(&dense, "log") && has_packed(&dense, "history"));
    let compressed = fixtures().join("format-5/data/member");
    for (folder, extension) in [("wal", "log"), ("wal", "history"), ("snap", "snap")] {
        let has_zstd = |bytes: &[u8]| bytes.array_windows().any(|magic| *magic == ZSTD_MAGIC);
        assert!(has_file(&compressed.join(folder), extension, has_zstd), "{extension}");
    }
    for format in ["format-1", "format-2", "format-4", "format-5"] {
        let fixture = fixtures().join(format);
        let expected = fs::read_to_string(fixture.join("expected.txt")).expect("a fixture");
        for cores in [1, 2] {
            let scratch = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{format}-{cores}"));
            fs::remove_dir_all(&scratch).ok();
            copy(&fixture.join("data"), &scratch);
            let expected = expected.clone();
            with_store(&scratch, cores, false, move |store| {
                let expected = expected.clone();
                async move { assert_eq!(describe(&store).await, expected, "{format}") }
            });
            fs::remove_dir_all(&scratch).expect("it was just used");
        }
    }
}

/// A start may still be refused after the store has opened, and the last release must then open it again.
#[test]
fn a_standalone_store_keeps_format_4_until_it_has_written() {
    let scratch = tempfile::TempDir::new_in(env!("CARGO_TARGET_TMPDIR")).expect("a directory");
    copy(&fixtures().join("format-4/data"), scratch.path());
    let path = scratch.path().join("FORMAT");
    with_store(scratch.path(), 1, false, move |store| {
        let path = path.clone();
        async move {
            let has = |start| fs::read_to_string(&path).expect("FORMAT").starts_with(start);
            timer::sleep(Duration::from_millis(1200)).await;
            assert!(has("mainstay-format 4\n"));
            let deletion = DeleteRange { range: KeyRange::prefix(b"/"), previous: false };
            store
                .transact(Transaction::of(Operation::DeleteRange(deletion)))
                .await
                .expect("it is done");
            Wait::EAGER
                .until_with(timer::sleep, "format 5", async || has("mainstay-format 5\n"))
                .await;
        }
    });
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("a directory");
    for entry in fs::read_dir(from).expect("a directory") {
        let path = entry.expect("an entry").path();
        let target = to.join(path.file_name().expect("a name"));
        if path.is_dir() {
            copy(&path, &target);
        } else {
            fs::copy(&path, &target).expect("a file");
        }
    }
}

#[test]
#[ignore = "makes a fixture of the newest format, which is then moved to `fixtures`"]
fn write_fixture() {
    let fixture = tempfile::TempDir::with_prefix("mainstay-fixture-").expect("a directory").keep();
    let data = fixture.join("data");
    fs::create_dir_all(&data).expect("a directory");
    let path = fixture.clone();
    with_store(&data, 2, true, move |store| {
        let fixture = path.clone();
        async move {
            fill(&store, &fixture.join("data")).await;
            add_history_files(&store, &fixture.join("data")).await;
            let text = describe(&store).await;
            fs::write(fixture.join("expected.txt"), text).expect("a file");
        }
    });
    fs::remove_file(data.join("LOCK")).expect("the lock");
    println!("{}", fixture.display());
}

/// Whether the WAL has a packed file with this extension.
fn has_packed(data: &Path, extension: &str) -> bool {
    has_file(&data.join("member/wal"), extension, |bytes| bytes.starts_with(b"MSTYPACK"))
}

fn has_file(folder: &Path, extension: &str, is_it: impl Fn(&[u8]) -> bool) -> bool {
    let entries = fs::read_dir(folder).expect("a folder");
    entries.flatten().map(|entry| entry.path()).any(|path| {
        path.extension().is_some_and(|found| found == extension)
            && fs::read(&path).is_ok_and(|bytes| is_it(&bytes))
    })
}

/// Writes entries without a revision until the segments before them have left the WAL, and then
/// some with one, which stay in packed segments.
async fn add_history_files(store: &Store, data: &Path) {
    let started = Instant::now();
    while !has_packed(data, "history") {
        assert!(started.elapsed() < Duration::from_secs(120), "no history file");
        let (lease, _) = store.lease_grant(1000, 0).await.expect("a lease");
        store.lease_revoke(lease).await.expect("it is revoked");
        timer::sleep(Duration::from_millis(20)).await;
    }
    for number in 0..6 {
        let put = Put {
            key: Bytes::from_static(b"/registry/last"),
            value: vec![number; 1000].into(),
            lease: 0,
            previous: false,
            ignore_value: false,
            ignore_lease: false,
        };
        store.transact(Transaction::of(Operation::Put(put))).await.expect("it is done");
    }
    timer::sleep(Duration::from_secs(1)).await;
    assert!(has_packed(data, "log"), "no segment is packed");
}

async fn fill(store: &Store, data: &Path) {
    store.lease_grant(1000, LEASE).await.expect("a lease");
    store.put_document(b"door", Bytes::from_static(b"content")).await.expect("a document");
    let names = |folder: &str| {
        let entries = fs::read_dir(data.join("member").join(folder)).expect("a folder");
        let names = entries.flatten().map(|entry| entry.file_name().into_string().expect("UTF-8"));
        let mut names: Vec<String> = names.collect();
        names.sort();
        names
    };
    for round in 0..4 {
        let mut revision = 0;
        for number in 0..9usize {
            let name = Bytes::from(format!("/registry/{}", number * number % 7));
            let put = Put {
                key: name.clone(),
                value: vec![round * 16 + number as u8; number * 40].into(),
                lease: if number == 3 { LEASE } else { 0 },
                previous: false,
                ignore_value: false,
                ignore_lease: false,
            };
            let operation = if number == 8 {
                let range = KeyRange::Single(name);
                Operation::DeleteRange(DeleteRange { range, previous: false })
            } else {
                Operation::Put(put)
            };
            let done = store.transact(Transaction::of(operation)).await.expect("it is done");
            revision = done.revision;
        }
        if round == 1 || round == 2 {
            let exists = async || names("snap").iter().any(|name| name.ends_with(".snap"));
            Wait::EAGER.until_with(timer::sleep, "a snapshot", exists).await;
            // Wait for a running snapshot to finish.
            timer::sleep(Duration::from_secs(1)).await;
            store.compact(revision - 2, true).await.expect("a compaction");
        }
    }
    timer::sleep(Duration::from_secs(1)).await;
    assert!(!names("wal").contains(&"0000000000000001.log".to_owned()), "{:?}", names("wal"));
}

/// Describes a cluster member's data directory.
fn describe_member(directory: &Path) -> String {
    let mut text = String::new();
    let opened = DataDirectory::open(directory).expect("it opens");
    let identity = opened.identity().expect("it can be read").expect("it is there");
    let Identity { cluster_id, member_id, incarnation, voters, .. } = &identity;
    writeln!(text, "{cluster_id:x} {member_id:x} {incarnation} {voters:?}").expect("memory");
    let folder = opened.snapshots().expect("they can be read");
    let mut memberships = Vec::new();
    let mut behind = LogPosition::default();
    for index in folder.newest_first().expect("they can be listed") {
        let file = folder.read(index).expect("it is whole");
        let header = file.layout().header;
        let end = file.layout().footer.end;
        let membership = file.layout().membership(&file).expect("it is whole").expect("members");
        let begin = (header.index, header.term, header.revision, header.cluster_id);
        let members = (&membership.voters, &membership.learners);
        let end = (end.index, end.revision);
        writeln!(text, "snapshot {begin:?} {end:?} {members:?}").expect("memory");
        for number in 0..file.layout().blocks().len() {
            let has_entries = file.layout().blocks_of_runs(0..header.runs).contains(&number);
            let print = |settled: Settled| {
                writeln!(text, "{:?}", settled.record.key()).expect("memory");
            };
            if has_entries {
                file.layout().read_entries(&file, number, print).expect("it is whole");
            }
        }
        memberships.push((index, membership));
        behind = LogPosition { index, term: header.term, revision: header.revision };
    }
    let voter = Voter { id: identity.member_id, memberships, ..Voter::default() };
    let recovery = opened.recover_after(Commitment::HardState(voter), behind);
    let mut recovery = recovery.expect("it can be read");
    while let Some(batch) = recovery.next_batch().expect("it is whole") {
        let revisions = (batch.revision_before, batch.revision_after);
        let changes: usize = batch.effects().map(|effect| effect.changes.len()).sum();
        writeln!(text, "applied {} {revisions:?} {changes}", batch.index).expect("memory");
    }
    let replayed = recovery.start(small()).expect("it starts").replayed;
    let HardState { term, vote, commit } = replayed.hard_state;
    let terms = (replayed.terms.base(), replayed.terms.runs(), replayed.terms.last());
    writeln!(text, "promised {term} {vote} {commit} terms {terms:?}").expect("memory");
    for (index, Membership { voters, learners, .. }) in &replayed.memberships {
        writeln!(text, "members from {index}: {voters:?} {learners:?}").expect("memory");
    }
    for LogEntry { index, term, kind, payload, .. } in &replayed.pending {
        writeln!(text, "pending {index} {term} {kind:?} {}", payload.len()).expect("memory");
    }
    text
}

fn small() -> LogOptions {
    LogOptions { first_segment_bytes: 1 << 14, segment_bytes: 1 << 14, ..LogOptions::default() }
}

#[test]
fn the_directory_of_a_member_opens() {
    let fixture = fixtures().join("format-3");
    let expected = fs::read_to_string(fixture.join("expected.txt")).expect("a fixture");
    let scratch = Path::new(env!("CARGO_TARGET_TMPDIR")).join("format-3");
    fs::remove_dir_all(&scratch).ok();
    copy(&fixture.join("data"), &scratch);
    // A start does not change the directory's meaning.
    for _ in 0..2 {
        assert_eq!(describe_member(&scratch), expected);
    }
    fs::remove_dir_all(&scratch).expect("it was just used");
}

/// Appends an entry that puts a key.
fn put(writer: &mut LogWriter, reached: &mut LogPosition, term: u64) {
    let before = *reached;
    *reached = LogPosition { index: before.index + 1, term, revision: before.revision + 1 };
    let LogPosition { index, revision, .. } = *reached;
    let record = settled(index, revision).record;
    let changes = vec![Change { record, previous: None }];
    let batch = Batch {
        index,
        term,
        revision_before: before.revision,
        revision_after: revision,
        items: vec![Item::Effect(Effect { revision, changes })],
    };
    let payload = Bytes::from(encode(&batch).payload);
    append(writer, EntryKind::Normal, before, *reached, payload);
}

fn append(
    writer: &mut LogWriter,
    kind: EntryKind,
    from: LogPosition,
    to: LogPosition,
    payload: Bytes,
) {
    let revision_before = from.revision;
    let revision_after = to.revision;
    let index = to.index;
    let term = to.term;
    let entry =
        LogEntry { index, term, kind, revision_before, revision_after, payload, staged: None };
    writer.append_entry(entry).expect("it is written");
}

fn settled(index: u64, revision: i64) -> Settled {
    let key = format!("/registry/{:03}", index % 5);
    let value = vec![index as u8; index as usize * 7 % 900];
    let record = Record::new(key.as_bytes(), &value, revision, revision, 1, 0);
    Settled { record, previous: 0 }
}

#[test]
#[ignore = "makes a new fixture: only when there is a new format, in a directory that is not there"]
fn write_members_fixture() {
    let fixture = fixtures().join("format-3");
    assert!(!fixture.exists(), "fixtures are not written twice");
    let data = fixture.join("data");
    fs::create_dir_all(&data).expect("a directory");
    let opened = DataDirectory::open(&data).expect("it opens");
    let identity =
        Identity { cluster_id: 0xc1, member_id: 7, voters: vec![7, 8, 9], ..Identity::default() };
    opened.write_identity(&identity).expect("it is written");
    let folder = opened.snapshots().expect("they can be read");
    let members = Membership::of_voters(&[7, 8, 9]);
    let memberships = vec![(0, members.clone())];
    let voter = Voter { id: 7, memberships, ..Voter::default() };
    let recovery = opened.recover(Commitment::HardState(voter)).expect("it can be read");
    let mut log = recovery.start(small()).expect("it starts");
    let writer = &mut log.writer;
    let mut reached = log.replayed.reached;
    let promise = |term, commit| HardState { term, vote: 8, commit };
    writer.append_hard_state(promise(1, 0)).expect("it is written");
    (0..5).for_each(|_| put(writer, &mut reached, 1));
    writer.append_hard_state(promise(1, 3)).expect("it is written");
    writer.wait_blocking(writer.appended()).expect("it is written");
    // A snapshot from another member replaces all of that.
    reached = LogPosition { index: 100, term: 3, revision: 500 };
    let index = reached.index;
    let term = reached.term;
    let revision = reached.revision;
    let header = Header { index, term, revision, runs: 1, cluster_id: 0xc1, ..Header::default() };
    let mut draft = folder.draft(&header).expect("it is begun");
    let entries = (0..5).map(|number| settled(95 + number, 490 + number as i64)).collect();
    let chunk = SettledChunk { entries, resume_after: None };
    draft.add(0, Slice::Entries(chunk)).expect("it is written");
    draft.complete(End { index: 102, revision: 502 }, Some(&members)).expect("it is written");
    writer.restart(reached, members.clone()).expect("it is written");
    (0..4).for_each(|_| put(writer, &mut reached, 3));
    writer.append_hard_state(promise(3, 103)).expect("it is written");
    let committed = LogPosition { index: 103, term: 3, revision: 503 };
    put(writer, &mut reached, 3);
    // A new leader replaces the last two.
    reached = committed;
    writer.append_hard_state(promise(5, 103)).expect("it is written");
    let begun = LogPosition { index: reached.index + 1, term: 5, ..reached };
    append(writer, EntryKind::Normal, reached, begun, Bytes::new());
    let changed = LogPosition { index: begun.index + 1, ..begun };
    let payload = Membership { learners: vec![12], ..members }.encode();
    append(writer, EntryKind::Membership, begun, changed, payload);
    reached = changed;
    put(writer, &mut reached, 5);
    writer.append_hard_state(promise(5, 105)).expect("it is written");
    put(writer, &mut reached, 5);
    writer.wait_blocking(writer.appended()).expect("it is written");
    drop(log);
    fs::write(fixture.join("expected.txt"), describe_member(&data)).expect("a file");
    fs::remove_file(data.join("LOCK")).expect("the lock");
}
