//! A member installs a snapshot within its memory budget.

use mainstay_proto::kv::{CompactionRequest, CompactionResponse};
use mainstay_tests::cluster::scenario::one_at_a_time;
use mainstay_tests::cluster::{Cluster, Kind, Options};

use crate::support::{files, put, wait_for};

const BUDGET_KIB: usize = 400 << 10;

#[test]
fn a_snapshot_of_half_the_budget_is_installed_within_it() {
    let _exclusive = one_at_a_time();
    let mut cluster = Cluster::start(Options { members: 1, ..Options::three(Kind::Mainstay) });
    let learner = cluster.add_stopped_learner(0);
    let budget = format!("--max-memory-bytes={}", BUDGET_KIB << 10);
    cluster.start_member_with(learner, &["--initial-cluster-state=existing", &budget]);
    let leader = cluster.client(0).to_owned();
    let value = "x".repeat(125_000);
    let keys = BUDGET_KIB / 2 / 125;
    let write =
        |count: usize| (0..count).map(|key| put(&leader, &(key % keys).to_string(), &value)).max();
    let revision = |cluster: &Cluster| Some(cluster.status(learner)?.header?.revision);
    let filled = write(keys);
    wait_for("the learner has the data", || revision(&cluster) == filled);

    // A new leader keeps no WAL for a member that it has not heard from.
    cluster.pause(learner);
    cluster.stop(0);
    cluster.start_member(0);
    cluster.wait_member_healthy(0);
    let segments = || {
        files(&cluster.data(0).join("member/wal"))
            .into_iter()
            .filter(|path| path.extension().is_some_and(|it| it == "log"))
    };
    let needed = segments().max().unwrap();
    let mut last = write(2000);
    wait_for("the WAL is released", || {
        last = write(10);
        let request = CompactionRequest { revision: last.unwrap(), physical: true };
        cluster.ask::<_, CompactionResponse>(0, "/etcdserverpb.KV/Compact", &request);
        !needed.exists()
    });
    cluster.resume(learner);
    wait_for("the learner has the snapshot", || revision(&cluster) == last);
    let status = std::fs::read_to_string(format!("/proc/{}/status", cluster.pid(learner))).unwrap();
    let kib = |name| {
        status
            .split_whitespace()
            .skip_while(|word| *word != name)
            .nth(1)
            .unwrap()
            .parse::<usize>()
            .unwrap()
    };
    let peak = kib("VmHWM:") - kib("RssFile:");
    eprintln!("the peak is {} MiB", peak >> 10);
    assert!(peak <= BUDGET_KIB, "the peak is {peak} KiB");
}
