//! The data of a member that has only a part of the log does not pass for the cluster's. `keys.rs` has
//! the test of its keys.

use std::fs;
use std::os::unix::fs::FileExt;
use std::path::Path;

use mainstay_tests::api::ApiServer;
use mainstay_tests::cluster::{Cluster, Kind, NetworkKind, Options};
use mainstay_tests::migration::{refused, text, tool};
use mainstay_tests::process::Directory;

use crate::release::served;
use crate::support::{files, marked, put, wait_for};

/// Writes 20 MiB, and lets `member` receive only a quarter of that until the network is healed.
pub(crate) fn write_more_than_arrives_at(cluster: &Cluster, member: usize) {
    for number in 0..40 {
        put(cluster.client(1), "padding", &(marked(number) + &"x".repeat(512 << 10)));
    }
    (0..cluster.size()).for_each(|from| cluster.network().stall_after(from, member, 5 << 20));
}

/// Waits until the WAL has the first values of [`write_more_than_arrives_at`].
pub(crate) fn wait_for_a_part_of_the_log(data: &Path) {
    let wal = data.join("member/wal");
    let value = marked(5);
    wait_for("the member has a part of the log", || {
        let has_value = |content: Vec<u8>| String::from_utf8_lossy(&content).contains(&value);
        wal.is_dir() && files(&wal).iter().any(|path| fs::read(path).is_ok_and(has_value))
    });
}

fn three_members(kubernetes: bool) -> Cluster {
    let network = NetworkKind::Proxies;
    Cluster::start(Options { kubernetes, network, ..Options::three(Kind::Mainstay) })
}

#[test]
fn a_member_that_repairs_itself_serves_the_clusters_release() {
    let mut cluster = three_members(true);
    wait_for("the first start is announced", || cluster.log(2).contains("ready to serve"));
    cluster.stop(2);
    write_more_than_arrives_at(&cluster, 2);
    cluster.stop(0);
    cluster.start_member_with(0, &["--emulated-version=1.35"]);
    wait_for("the record", || crate::release::records_1_35(cluster.client(1)));

    let segment = cluster.data(2).join("member/wal/0000000000000001.log");
    let segment = fs::OpenOptions::new().write(true).open(segment).unwrap();
    segment.write_all_at(&[0xaa; 64 << 10], 0).unwrap();
    let before = cluster.log(2).len();
    cluster.start_member(2);
    wait_for("it waits or serves", || {
        let log = &cluster.log(2)[before..];
        log.contains("It serves only probes and metrics") || log.contains("ready to serve")
    });
    assert!(cluster.log(2)[before..].contains("the data directory is damaged"));
    cluster.network().heal();
    let api = ApiServer::new(cluster.data(2));
    wait_for("the member serves", || {
        api.try_connect().is_ok_and(|mut connection| connection.get("/version").status == 200)
    });
    assert_eq!(served(cluster.data(2)), 35);
}

#[test]
fn recoveries_warn_of_a_member_that_has_not_caught_up() {
    const WARNING: &str = "had not caught up with its cluster";
    let mut cluster = three_members(false);
    let new = cluster.size();
    write_more_than_arrives_at(&cluster, new);
    assert_eq!(cluster.add_member(0), new);
    wait_for_a_part_of_the_log(cluster.data(new));
    (0..=new).for_each(|member| cluster.kill(member));

    let directory = Directory::new();
    for (member, is_warned_of) in [(0, false), (new, true)] {
        let [backup, salvaged] =
            ["backup", "salvaged"].map(|name| directory.path().join(format!("{name}-{member}")));
        let data = text(cluster.data(member));
        for command in [
            ["backup", "--data-dir", data, "--include-unconfirmed", text(&backup)],
            ["salvage", "--data-dir", data, "--to", text(&salvaged)],
        ] {
            let output = if is_warned_of { refused(&command) } else { tool(&command) };
            assert_eq!(output.contains(WARNING), is_warned_of, "{command:?}: {output}");
        }
        cluster.start_member_with(member, &["--force-new-cluster"]);
        cluster.wait_member_healthy(member);
        assert_eq!(cluster.log(member).contains(WARNING), is_warned_of, "{}", cluster.log(member));
        cluster.kill(member);
    }
}
