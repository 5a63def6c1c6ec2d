//! A planted delay shows in the log as the longest stage of a slow request.

use std::thread;
use std::time::Duration;

use mainstay_tests::cluster::scenario::one_at_a_time;
use mainstay_tests::cluster::{Cluster, Kind, Options, SmallDisk};
use mainstay_tests::http;

use crate::support::{DISK_BYTES, get, put, wait_for};

const VALUE: &str = "a-secret-value";

/// Runs `request` until `end_delay` lets it finish, and checks its line in the log.
fn expect_stage(
    (cluster, member): (&Cluster, usize),
    stage: &str,
    request: fn(&str, &str),
    end_delay: impl FnOnce(),
) {
    let address = cluster.client(member);
    let key = stage;
    thread::scope(|threads| {
        threads.spawn(|| request(address, key));
        thread::sleep(Duration::from_millis(1500));
        end_delay();
    });
    let is_it =
        |line: &&str| line.contains("slow request") && line.contains(&format!(" key={key} "));
    let line = wait_for(key, || cluster.log(member).lines().find(is_it).map(str::to_owned));
    assert!(line.contains(&format!(" stages={stage}:")) && line.contains(" client=127."), "{line}");
    assert!(!cluster.log(member).contains(VALUE));
    let series =
        format!(r#"mainstay_request_stage_duration_seconds_count{{api="etcd",stage="{stage}"}}"#);
    assert!(http::get(address, "/metrics").body.contains(&series));
}

fn write(address: &str, key: &str) {
    put(address, key, VALUE);
}

#[test]
fn paused_members_are_the_quorum_the_leader_or_the_read_index() {
    let _exclusive = one_at_a_time();
    let flags =
        ["--election-timeout=4000", "--warning-unary-request-duration=1h"].map(String::from).into();
    let cluster = Cluster::start(Options { flags, ..Options::three(Kind::Mainstay) });
    let (leader, followers) = cluster.roles();
    let read: fn(&str, &str) = |address, key| assert_eq!(get(address, key), None);
    for (paused, member, stage, request) in [
        (&followers[..], leader, "read_index", read),
        (&followers[..], leader, "quorum", write),
        (&[leader][..], followers[0], "leader", write),
    ] {
        put(cluster.client(member), "before", "");
        paused.iter().for_each(|member| cluster.pause(*member));
        let resume = || paused.iter().for_each(|member| cluster.resume(*member));
        expect_stage((&cluster, member), stage, request, resume);
    }
    wait_for("the pause is noticed", || {
        cluster.log(leader).contains("an executor waited for a CPU")
    });
}

#[test]
fn a_frozen_file_system_is_the_disk() {
    let _exclusive = one_at_a_time();
    let disk = match SmallDisk::ext4(DISK_BYTES) {
        Ok(disk) => disk,
        Err(reason) => return mainstay_tests::skip("a request on a frozen disk", reason),
    };
    let flags = vec!["--experimental-warning-apply-duration=1h".to_owned()];
    let data_of = Some((0, disk.path().join("data")));
    let cluster =
        Cluster::start(Options { members: 1, flags, data_of, ..Options::three(Kind::Mainstay) });
    put(cluster.client(0), "before", "");
    let frozen = disk.freeze();
    expect_stage((&cluster, 0), "disk", write, || drop(frozen));
}
