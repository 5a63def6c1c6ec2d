//! Rolling upgrades from the last release, whose `mainstay` is in `MAINSTAY_TEST_RELEASED_BINARY`, and
//! from the last one without format 4, in `MAINSTAY_TEST_FORMAT_3_BINARY`.

use std::path::PathBuf;
use std::time::Duration;

use mainstay_tests::cluster::scenario::{judge, one_at_a_time};
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::history::{Load, Run};

use crate::support::wait_for;

const WHAT: &str = "upgrade from the last release";

/// The number of client responses to wait for after each step.
const RESPONSES: u64 = 100;

/// Time for a member to look at its peers' versions more than twice.
const SETTLING: Duration = Duration::from_millis(1_200);

fn formats(cluster: &Cluster) -> Vec<String> {
    let format = |member| {
        let text = std::fs::read_to_string(cluster.data(member).join("FORMAT")).unwrap();
        text.lines().next().unwrap().trim_start_matches("mainstay-format ").to_owned()
    };
    (0..cluster.size()).map(format).collect()
}

fn program(variable: &str) -> Option<PathBuf> {
    let path = std::env::var_os(variable).map(PathBuf::from);
    if path.is_none() {
        mainstay_tests::skip(WHAT, format_args!("{variable} is not set"));
    }
    path
}

#[test]
fn members_of_the_last_release_are_upgraded_and_rolled_back_under_load() {
    let Some(released) = program("MAINSTAY_TEST_RELEASED_BINARY") else { return };
    let _exclusive = one_at_a_time();
    let mut cluster = Cluster::start_from(Options::three(Kind::Mainstay), Some(&released));
    let run = Run::start(&cluster, &Load::usual());
    let (old, new) = (Some(released.as_path()), None);
    for (member, binary) in [(0, new), (1, new), (0, old), (2, new), (0, new)] {
        cluster.stop(member);
        cluster.set_binary(member, binary);
        cluster.start_member(member);
        cluster.wait_member_healthy(member);
        run.wait_for_responses(RESPONSES);
    }
    judge(WHAT, &run.finish(&cluster));
}

#[test]
fn format_4_is_written_only_after_the_last_member_is_upgraded() {
    let Some(released) = program("MAINSTAY_TEST_FORMAT_3_BINARY") else { return };
    let _exclusive = one_at_a_time();
    let mut cluster = Cluster::start_from(Options::three(Kind::Mainstay), Some(&released));
    let run = Run::start(&cluster, &Load::usual());
    let has_old_format = |cluster: &Cluster| {
        std::thread::sleep(SETTLING);
        run.wait_for_responses(RESPONSES);
        assert_eq!(formats(cluster), ["3"; 3]);
    };
    has_old_format(&cluster);

    // The first member is rolled back, so every member has been upgraded once while one still is not.
    let (old, new) = (Some(released.as_path()), None);
    for (member, binary) in [(0, new), (1, new), (0, old), (2, new)] {
        cluster.stop(member);
        cluster.set_binary(member, binary);
        cluster.start_member(member);
        cluster.wait_member_healthy(member);
        has_old_format(&cluster);
    }
    // A member that is down may return with the old version.
    cluster.kill(0);
    has_old_format(&cluster);
    for member in 0..3 {
        let log = cluster.log(member);
        let complaints = ["agreed was", "frame version", "malformed"];
        assert!(!complaints.iter().any(|text| log.contains(text)), "{log}");
    }

    cluster.set_binary(0, new);
    cluster.start_member(0);
    wait_for("every directory has format 4", || formats(&cluster) == ["4"; 3]);
    run.wait_for_responses(RESPONSES);

    cluster.kill(1);
    cluster.set_binary(1, old);
    cluster.start_member(1);
    assert!(cluster.wait_exit(1).contains("has format 4"), "the old version refuses it");
    cluster.set_binary(1, new);
    cluster.start_member(1);
    cluster.wait_healthy();
    run.wait_for_responses(RESPONSES);
    judge(WHAT, &run.finish(&cluster));
}
