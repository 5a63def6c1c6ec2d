//! `mainstay-bench cluster --api etcd` against a real etcd.

use crate::{bench_in, etcd, has, read_json, scratch};

/// Short windows with enough activity in them, and limits that a busy machine holds.
pub(crate) const SMALL: &str = "cluster --api etcd --duration 2s --warmup 0s --lease-interval 500ms \
    --pod-churn 200 --endpoint-interval 1s --request-slo 20s --watch-slo 20s";

#[test]
fn the_search_reports_a_lower_bound_or_the_first_violation() {
    if !has("etcd") {
        return;
    }
    let files = scratch("test-search");
    let search = "--peer one=etcd:etcd --find-max --nodes 4 --max-nodes 8 --json search.json";
    bench_in(&files, 0, &format!("{SMALL} {search}"));
    let server = &read_json(&files.path().join("search.json"))["servers"][0];
    assert_eq!(server["search"]["max_nodes"], 8, "{server}");
    assert!(server["search"]["lower_bound_because"].is_string(), "{server}");
    bench_in(&files, 0, "report search.json --min-nodes 8");
    bench_in(&files, 3, "report search.json --min-nodes 9");

    let impossible = SMALL.replace("--request-slo 20s", "--request-slo 1us");
    let printed = bench_in(&files, 1, &format!("{impossible} --peer one=etcd:etcd --nodes 4"));
    assert!(printed.contains(", limit 1"), "{printed}");
}

#[test]
fn no_event_is_lost_when_the_leader_is_killed() {
    if !has("etcd") {
        return;
    }
    let files = scratch("test-leader");
    let fault = "--peer one=etcd:etcd --members 3 --scenario leader-kill --nodes 6";
    bench_in(&files, 0, &format!("{SMALL} {fault} --json fault.json"));
    let run = &read_json(&files.path().join("fault.json"))["servers"][0]["measurements"][0];
    assert!(run["fault"]["recovered_seconds"].is_number(), "{run}");
    assert_eq!(run["counts"]["events_lost"], 0);
}

#[test]
fn shards_add_up_to_one_cluster() {
    let Some(server) = etcd("test-shards") else { return };
    let (files, address) = (scratch("test-shards-files"), server.endpoint().authority().to_owned());
    let start = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs() + 6;
    let shard = |number: u64| {
        let flags = format!("--nodes 5 --shard {number}/2 --start-at {start} --json {number}.json");
        bench_in(&files, 0, &format!("{SMALL} --endpoints {address} {flags}"))
    };
    std::thread::scope(|scope| drop([1, 2].map(|number| scope.spawn(move || shard(number)))));
    bench_in(&files, 0, "report 1.json 2.json --json all.json");
    let run = &read_json(&files.path().join("all.json"))["servers"][0]["measurements"][0];
    assert_eq!(run["nodes"], 5, "{run}");
    assert_eq!(run["counts"]["events_lost"], 0);
    server.stop();
}
