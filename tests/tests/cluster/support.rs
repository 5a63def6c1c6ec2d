//! What the cluster tests share.

use std::fs::{self, OpenOptions};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use mainstay_proto::cluster::{MemberListRequest, MemberListResponse};
use mainstay_proto::kv::{
    Compare, CompareTarget, PutRequest, PutResponse, RangeRequest, RangeResponse, TargetUnion,
    TxnRequest, TxnResponse,
};
use mainstay_proto::watch::{WatchCreateRequest, WatchRequest, WatchRequestUnion, WatchResponse};
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::etcdctl;
use mainstay_tests::grpc::{Client, Failure, block_on};
use mainstay_tests::simulation::random::Random;
pub(crate) use mainstay_tests::wait::{TIMEOUT, wait_for};

/// Enough for a member's preallocated log, plus some slack.
pub(crate) const DISK_BYTES: u64 = 384 << 20;

/// Text that takes its whole size on a disk, since it hardly compresses.
pub(crate) fn noise(bytes: usize) -> String {
    let mut random = Random::new(1);
    (0..bytes).map(|_| char::from(b'#' + random.below(92) as u8)).collect()
}

/// Whether etcdctl is there. Reports a skip if it is not.
pub(crate) fn has_etcdctl(what: &str) -> bool {
    let is_present = etcdctl::is_present();
    if !is_present {
        etcdctl::skipped(what);
    }
    is_present
}

/// Likewise for other programs.
pub(crate) fn has_programs(what: &str, programs: &[&str]) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let missing = programs
        .iter()
        .find(|name| !std::env::split_paths(&path).any(|folder| folder.join(name).exists()));
    missing.inspect(|name| mainstay_tests::skip(what, format!("{name} is not installed"))).is_none()
}

/// Starts a cluster and waits until every member knows that all have started.
pub(crate) fn start(members: usize) -> Cluster {
    let cluster = Cluster::start(Options { members, ..Options::three(Kind::Mainstay) });
    wait_for_voters(&cluster, 0..members, members);
    cluster
}

/// Waits until each of `members` lists exactly `count` members, all of them started voters.
#[track_caller]
pub(crate) fn wait_for_voters(
    cluster: &Cluster,
    members: impl IntoIterator<Item = usize>,
    count: usize,
) {
    for member in members {
        wait_for(&format!("member {member} lists {count} voters"), || {
            let request = MemberListRequest::default();
            let list: Option<Result<MemberListResponse, _>> =
                cluster.ask(member, "/etcdserverpb.Cluster/MemberList", &request);
            let members = list.and_then(Result::ok).map(|list| list.members).unwrap_or_default();
            members.len() == count
                && members.iter().all(|one| !one.name.is_empty() && !one.is_learner)
        });
    }
}

pub(crate) fn id(cluster: &Cluster, member: usize) -> String {
    cluster.wait_member_id(member)
}

/// Writes a key and returns the revision.
pub(crate) fn try_put(address: &str, key: &str, value: &str) -> Result<i64, Failure> {
    let key = key.to_owned().into();
    let value = value.to_owned().into();
    let request = PutRequest { key, value, ..PutRequest::default() };
    block_on(async {
        let client = Client::connect(address).await;
        let response: PutResponse = client.unary("/etcdserverpb.KV/Put", &request).await?;
        Ok(response.header.expect("a header").revision)
    })
}

/// Writes a key, again if an election interferes, and returns the revision.
#[track_caller]
pub(crate) fn put(address: &str, key: &str, value: &str) -> i64 {
    wait_for("a write succeeds", || try_put(address, key, value).map_err(|failure| failure.message))
}

/// Reads a key at a revision; 0 for the newest.
pub(crate) fn get_at(address: &str, key: &str, revision: i64) -> Result<Option<String>, Failure> {
    let request = RangeRequest { key: key.to_owned().into(), revision, ..RangeRequest::default() };
    block_on(async {
        let client = Client::connect(address).await;
        let response: RangeResponse = client.unary("/etcdserverpb.KV/Range", &request).await?;
        Ok(response.kvs.first().map(|kv| String::from_utf8_lossy(&kv.value).into_owned()))
    })
}

#[track_caller]
pub(crate) fn get(address: &str, key: &str) -> Option<String> {
    get_at(address, key, 0).expect("a read")
}

/// Replaces `to` with a copy of the directory `from`.
pub(crate) fn copy_directory(from: &Path, to: &Path) {
    if to.exists() {
        fs::remove_dir_all(to).expect("a directory");
    }
    let copied = Command::new("cp").args(["-a", "--sparse=always"]).args([from, to]).status();
    assert!(copied.expect("cp runs").success());
}

/// Checks that a client which saw `key` at revision `seen`, in a history that has ended, can neither
/// resume its watch nor update the key. New writes come first, which could reuse its revisions.
#[track_caller]
pub(crate) fn assert_old_client_fails(address: &str, key: &'static str, seen: i64) {
    assert!((0..3).all(|_| put(address, key, "of the new history") > seen));
    let create =
        WatchCreateRequest { key: key.into(), start_revision: seen + 1, ..Default::default() };
    let watch = WatchRequest { request_union: Some(WatchRequestUnion::Create(create)) };
    let guard = Compare {
        target: CompareTarget::Mod.into(),
        key: key.into(),
        target_union: Some(TargetUnion::ModRevision(seen)),
        ..Compare::default()
    };
    let update = TxnRequest { compare: vec![guard], ..TxnRequest::default() };
    let (response, updated) = block_on(async {
        let client = Client::connect(address).await;
        let mut stream = client.stream_with("/etcdserverpb.Watch/Watch", &watch).await;
        let _created: WatchResponse = stream.next().await.unwrap();
        let updated: TxnResponse = client.unary("/etcdserverpb.KV/Txn", &update).await.unwrap();
        (stream.next().await.unwrap(), updated)
    });
    assert!(response.canceled && response.compact_revision > seen, "{response:?}");
    assert!(!updated.succeeded);
}

#[track_caller]
pub(crate) fn assert_refuses(cluster: &mut Cluster, member: usize, flags: &[&str], expected: &str) {
    let before = cluster.log(member).len();
    cluster.start_member_with(member, flags);
    cluster.wait_exit(member);
    let log = cluster.log(member).split_off(before);
    assert!(log.contains(expected), "{log}");
}

/// A value that can be found in the WAL.
pub(crate) fn marked(number: usize) -> String {
    format!("record-{number:04}-{}", "x".repeat(200))
}

/// Flips one bit of `bytes` in the one file with this extension that contains them near its start.
pub(crate) fn flip_a_bit_of(data: &Path, extension: &str, bytes: &[u8]) {
    const SEARCHED_BYTES: usize = 4 << 20;
    let mut flipped = 0;
    for path in files(data).iter().filter(|path| path.extension().is_some_and(|e| e == extension)) {
        let file = OpenOptions::new().read(true).write(true).open(path).expect("a file");
        let mut content = vec![0; SEARCHED_BYTES.min(file.metadata().unwrap().len() as usize)];
        file.read_exact_at(&mut content, 0).expect("its content");
        if let Some(offset) = content.windows(bytes.len()).position(|window| window == bytes) {
            file.write_all_at(&[bytes[0] ^ 1], offset as u64).expect("written");
            flipped += 1;
        }
    }
    assert_eq!(flipped, 1, "one file has these bytes");
}

pub(crate) fn files(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).expect("a directory").map(|entry| entry.expect("one"));
    entries
        .flat_map(
            |entry| if entry.path().is_dir() { files(&entry.path()) } else { vec![entry.path()] },
        )
        .collect()
}

/// A library that shifts the wall clock by `OFFSET` seconds, and no other clock.
const CLOCK: &str = "#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
int clock_gettime(clockid_t id, struct timespec *now) {
    int result = syscall(SYS_clock_gettime, id, now);
    if (id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE) now->tv_sec += OFFSET;
    return result;
}";

/// Builds [`CLOCK`] for `LD_PRELOAD`. `offset` is an expression in C.
pub(crate) fn shifted_clock(directory: &Path, offset: &str) -> PathBuf {
    let library = directory.join("clock.so");
    let compile = r#"echo "$CLOCK" | cc -shared -fPIC "-DOFFSET=$OFFSET" -o "$TO" -x c -"#;
    crate::runbook::run(
        compile,
        &[("CLOCK", CLOCK), ("OFFSET", offset), ("TO", library.to_str().unwrap())],
    )
    .unwrap();
    library
}
