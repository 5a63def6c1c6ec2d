//! Damage to acknowledged writes is noticed: at a start, by the scrubber, and by comparing members.

use std::fs;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use mainstay_proto::maintenance::{AlarmRequest, AlarmResponse, AlarmType};
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::http;
use mainstay_tests::migration::{text, tool};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::Wait;

use crate::support::{
    files, get, get_at, id, marked, put, start, try_put, wait_for, wait_for_voters,
};

const BLOCK: usize = 4096;

/// CRC-32's polynomial. Data that differs by it has the same checksum.
const POLYNOMIAL: [u8; 5] = [0x41, 0x06, 0x71, 0xdb, 0x01];

fn with_extension(data: &Path, extension: &str) -> Vec<PathBuf> {
    let has_it = |path: &PathBuf| path.extension().is_some_and(|found| found == extension);
    files(data).into_iter().filter(has_it).collect()
}

/// Changes the segment that holds `value`, given its bytes and the offset of the value.
fn alter(data: &Path, value: &str, change: impl Fn(&mut [u8], usize)) {
    for path in with_extension(data, "log") {
        let mut bytes = fs::read(&path).unwrap();
        let found = bytes.windows(value.len()).position(|window| window == value.as_bytes());
        if let Some(offset) = found {
            change(&mut bytes, offset);
            let file = fs::OpenOptions::new().write(true).open(&path).unwrap();
            return file.write_all_at(&bytes, 0).unwrap();
        }
    }
    panic!("{value} is not in the WAL");
}

fn zero_tail(bytes: &mut [u8], offset: usize) {
    bytes[offset / BLOCK * BLOCK..].fill(0);
}

fn flip_payload(bytes: &mut [u8], offset: usize) {
    bytes[offset] ^= 1;
}

fn flip_header(bytes: &mut [u8], offset: usize) {
    bytes[offset / BLOCK * BLOCK + 40] ^= 1;
}

/// Waits until `DURABLE` records the frame that holds `value`.
fn wait_until_recorded(data: &Path, value: &str) {
    let number = |bytes: &[u8], at: usize| u64::from_le_bytes(*bytes[at..].first_chunk().unwrap());
    wait_for("the durable position is recorded", || {
        let position = with_extension(data, "log").into_iter().find_map(|path| {
            let bytes = fs::read(path).unwrap();
            let offset = bytes.windows(value.len()).position(|one| one == value.as_bytes())?;
            Some(number(&bytes, offset / BLOCK * BLOCK + 32))
        });
        let slots = fs::read(data.join("member/wal/DURABLE")).unwrap_or_default();
        position.is_some() && slots.chunks(BLOCK).map(|slot| number(slot, 8)).max() >= position
    });
}

fn key(number: usize) -> String {
    format!("key-{number}")
}

fn write_keys(address: &str, count: usize) -> i64 {
    (0..count).map(|number| put(address, &key(number), &marked(number))).max().unwrap()
}

#[test]
fn lone_server_refuses_damage_to_its_last_writes_and_salvage_keeps_the_rest() {
    type Change = fn(&mut [u8], usize);
    for (change, first_lost) in [(flip_payload as Change, 9), (flip_header, 9), (zero_tail, 6)] {
        let mut server = Cluster::start(Options { members: 1, ..Options::three(Kind::Mainstay) });
        write_keys(server.client(0), 10);
        wait_until_recorded(server.data(0), &marked(9));
        server.kill(0);
        alter(server.data(0), &marked(first_lost), change);
        // The second start shows that the first has not cut the damage off.
        for _ in 0..2 {
            server.start_member(0);
            let output = server.wait_exit(0);
            assert!(output.contains("damaged") && output.contains("salvage"), "{output}");
        }

        let directory = Directory::new();
        let new = directory.path().join("new");
        let data = text(server.data(0));
        let report = tool(&["salvage", "--accept-loss", "--data-dir", data, "--to", text(&new)]);
        assert!(report.contains("are lost"), "{report}");
        let salvaged = Mainstay::store(&new, &[]);
        for number in 0..10 {
            let expected = (number < first_lost).then(|| marked(number));
            assert_eq!(get(&salvaged.etcd, &key(number)), expected);
        }
    }
}

#[test]
fn member_gets_a_lost_tail_and_lost_headers_from_its_peers() {
    let mut cluster = start(3);
    for (round, change) in [zero_tail, flip_header].into_iter().enumerate() {
        let (leader, followers) = cluster.roles();
        let member = [leader, followers[0]][round];
        let value = marked(100 + round);
        let revision = put(cluster.client(leader), "last", &value);
        wait_until_recorded(cluster.data(member), &value);
        cluster.kill(member);
        alter(cluster.data(member), &value, change);
        cluster.start_member(member);
        wait_for("it has its data again", || {
            cluster.log(member).contains("*.damaged files are deleted")
                && with_extension(cluster.data(member), "damaged").is_empty()
        });
        wait_for_voters(&cluster, 0..3, 3);
        cluster.assert_replicas_equal(revision);
        assert_eq!(get(cluster.client(member), "last"), Some(value));
        let identity = fs::read_to_string(cluster.data(member).join("member/identity")).unwrap();
        assert!(!identity.contains("incarnation 0\n"), "it votes as before: {identity}");
    }
}

#[test]
fn damaged_member_changes_nothing_while_the_others_are_no_quorum() {
    let mut cluster = start(3);
    let revision = put(cluster.client(0), "last", &marked(0));
    wait_until_recorded(cluster.data(0), &marked(0));
    (0..2).for_each(|member| cluster.kill(member));
    alter(cluster.data(0), &marked(0), zero_tail);
    let identity = fs::read(cluster.data(0).join("member/identity")).unwrap();
    cluster.start_member(0);
    let output = cluster.wait_exit(0);
    assert!(output.contains("not a quorum") && output.contains("salvage"), "{output}");
    assert_eq!(with_extension(cluster.data(0), "damaged"), [""; 0].map(PathBuf::from));
    assert_eq!(fs::read(cluster.data(0).join("member/identity")).unwrap(), identity);

    (0..2).for_each(|member| cluster.start_member(member));
    cluster.assert_replicas_equal(revision);
}

const FIRST_SEGMENT: &str = "member/wal/0000000000000001.log";
const ZSTD_MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];

/// Writes `marked(0)`, and enough after it to seal its segment. Returns its revision once that is compressed.
fn seal_a_segment(address: &str, data: &Path) -> i64 {
    let has = |name: &str, start: &[u8]| {
        fs::read(data.join(name)).is_ok_and(|all| all.starts_with(start))
    };
    wait_for("format 5", || has("FORMAT", b"mainstay-format 5"));
    let revision = put(address, "old", &marked(0));
    for _ in 0..8 {
        put(address, "filler", &"x".repeat(200_000));
    }
    wait_for("it is packed", || has(FIRST_SEGMENT, b"MSTYPACK"));
    revision
}

/// Damages the first compressed piece or block of a file.
fn damage_compressed(path: &Path) {
    let bytes = fs::read(path).unwrap();
    let offset = bytes.array_windows().position(|start| *start == ZSTD_MAGIC).expect("compressed");
    let file = fs::OpenOptions::new().write(true).open(path).unwrap();
    file.write_all_at(&[0], offset as u64).unwrap();
}

#[test]
fn scrubber_of_a_lone_server_saves_its_state_from_damaged_files() {
    let directory = Directory::new();
    let data = directory.path();
    let server = Mainstay::store(data, &[]);
    seal_a_segment(&server.etcd, data);
    assert!(server.stop().success());

    let server = Mainstay::store(data, &[]);
    damage_compressed(&data.join(FIRST_SEGMENT));
    Wait::SLOW.until("a snapshot is taken", || !with_extension(data, "snap").is_empty());
    wait_for("it is logged", || server.stderr().contains(".log is damaged at byte"));
    let metrics = http::get(&server.etcd, "/metrics").body;
    assert!(metrics.contains("\nmainstay_scrub_damaged_files 1\n"), "{metrics}");
    server.kill();

    // From here on only the snapshot has the key.
    let server = Mainstay::store(data, &[]);
    let [snapshot] = &with_extension(data, "snap")[..] else { panic!("several snapshots") };
    damage_compressed(snapshot);
    let damaged = fs::read(snapshot).unwrap();
    let is_another = |path: &PathBuf| fs::read(path).is_ok_and(|bytes| bytes != damaged);
    Wait::SLOW.until("it is replaced", || with_extension(data, "snap").iter().any(is_another));
    server.kill();
    assert_eq!(get(&Mainstay::store(data, &[]).etcd, "old"), Some(marked(0)));
}

#[test]
fn scrubber_of_a_member_fetches_a_damaged_entry() {
    let mut cluster = start(3);
    let (leader, followers) = cluster.roles();
    let member = followers[0];
    let revision = seal_a_segment(cluster.client(leader), cluster.data(member));
    let last = put(cluster.client(leader), "old", "newer");
    cluster.assert_replicas_equal(last);
    cluster.stop(member);
    cluster.start_member(member);
    cluster.wait_member_healthy(member);
    damage_compressed(&cluster.data(member).join(FIRST_SEGMENT));
    Wait::SLOW.until("it is repaired", || cluster.log(member).contains("repaired entry"));
    assert!(cluster.log(member).contains("scrub: "));
    // All entries of the piece are repaired, one after the other.
    let old = || get_at(cluster.client(member), "old", revision).ok().flatten();
    wait_for("the old version is readable", || old() == Some(marked(0)));
}

/// A cluster with these flags, and a stopped follower whose value differs under the same checksums.
fn diverged(flags: &[&str]) -> (Cluster, usize) {
    let flags = flags.iter().map(ToString::to_string).collect();
    let mut cluster = Cluster::start(Options { flags, ..Options::three(Kind::Mainstay) });
    let (leader, followers) = cluster.roles();
    let revision = write_keys(cluster.client(leader), 3);
    cluster.assert_replicas_equal(revision);
    cluster.stop(followers[0]);
    alter(cluster.data(followers[0]), &marked(1), |bytes, offset| {
        bytes[offset..].iter_mut().zip(POLYNOMIAL).for_each(|(byte, bits)| *byte ^= bits);
    });
    (cluster, followers[0])
}

/// The members that have a CORRUPT alarm, according to `member`.
fn corrupt_members(cluster: &Cluster, member: usize) -> Vec<String> {
    let path = "/etcdserverpb.Maintenance/Alarm";
    let response: Option<Result<AlarmResponse, _>> =
        cluster.ask(member, path, &AlarmRequest::default());
    let alarms = response.and_then(Result::ok).map(|list| list.alarms).unwrap_or_default();
    let corrupt = alarms.iter().filter(|one| one.alarm == i32::from(AlarmType::Corrupt));
    corrupt.map(|one| format!("{:x}", one.member_id)).collect()
}

#[test]
fn periodic_check_raises_corrupt_for_the_member_that_differs() {
    let (mut cluster, member) = diverged(&["--corrupt-check-time=200ms"]);
    let leader = cluster.leader();
    assert_eq!(corrupt_members(&cluster, leader), [""; 0]);
    cluster.start_member(member);
    let own = id(&cluster, member);
    wait_for("the alarm is raised", || corrupt_members(&cluster, leader).contains(&own));
    let refused = try_put(cluster.client(leader), "a", "b").unwrap_err();
    assert!(format!("{refused:?}").contains("corrupt cluster"), "{refused:?}");
}

#[test]
fn initial_check_stops_the_member_that_differs() {
    let (mut cluster, member) = diverged(&["--feature-gates=InitialCorruptCheck=true"]);
    cluster.start_member(member);
    let output = cluster.wait_exit(member);
    assert!(output.contains("the initial corruption check failed"), "{output}");

    let other = (member + 1) % 3;
    cluster.stop(other);
    cluster.start_member(other);
    cluster.wait_member_healthy(other);
}
