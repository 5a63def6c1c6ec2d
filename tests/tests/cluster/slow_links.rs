//! Members behind proxies with little bandwidth, whose buffers hold seconds of data.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use mainstay_proto::kv::{PutRequest, PutResponse};
use mainstay_tests::cluster::scenario::{announce, one_at_a_time};
use mainstay_tests::cluster::{Cluster, Kind, NetworkKind, Options};
use mainstay_tests::etcdctl::Etcdctl;
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::process::Directory;

use crate::serving::wait_for_state;
use crate::support::{get, has_etcdctl, try_put, wait_for};

/// 4 Mbit/s.
const RATE: usize = 500_000;

/// Writes keys of 100 kB, which are not compressed between members. Returns the last revision.
pub(crate) fn write_megabytes(address: &str, megabytes: usize) -> i64 {
    let write = |number: usize| {
        let key = format!("large/{number}").into();
        let value = vec![b'x'; 100_000].into();
        let request = PutRequest { key, value, ..PutRequest::default() };
        wait_for("a write", || {
            let written: Result<PutResponse, _> = block_on(async {
                Client::connect(address).await.unary("/etcdserverpb.KV/Put", &request).await
            });
            Some(written.ok()?.header?.revision)
        })
    };
    (0..10 * megabytes).map(write).max().unwrap()
}

fn three_members() -> Cluster {
    Cluster::start(Options { network: NetworkKind::Proxies, ..Options::three(Kind::Mainstay) })
}

#[test]
fn a_new_member_gets_its_data_once_and_over_one_connection() {
    let _exclusive = one_at_a_time();
    let mut cluster = three_members();
    let leader = cluster.leader();
    let new = cluster.size();
    write_megabytes(cluster.client(leader), 5);
    let sent = cluster.network().throttle(leader, new, RATE);
    cluster.add_learner(leader);
    wait_for_state(&cluster, new, "serving");
    let sent = sent.load(Ordering::Relaxed);
    assert!((5_000_000..5_500_000).contains(&sent), "{sent} bytes for 5 MB");
    assert!(!cluster.log(leader).contains("stopped responding"), "{}", cluster.log(leader));
}

#[test]
fn a_small_read_does_not_wait_for_large_writes() {
    let _exclusive = one_at_a_time();
    let cluster = three_members();
    let (leader, followers) = cluster.roles();
    followers.iter().for_each(|id| drop(cluster.network().throttle(leader, *id, 2 * RATE)));
    let address = cluster.client(leader);
    let value = "x".repeat(1_000_000);
    let slowest = std::thread::scope(|scope| {
        let value = &value;
        let write = |key| scope.spawn(move || try_put(address, key, value).unwrap());
        let writers = ["a", "b", "c", "d"].map(write);
        let read = |member: &usize| {
            let begun = Instant::now();
            get(cluster.client(*member), "small");
            begun.elapsed()
        };
        let members = [leader, followers[0]];
        let members = members.iter().cycle();
        members.take_while(|_| !writers.iter().all(|one| one.is_finished())).map(read).max()
    });
    // The burst takes four seconds.
    assert!(slowest.unwrap() < Duration::from_millis(1500), "{slowest:?}");
}

/// Runs `attempt` until `is_over`, with a pause between.
fn repeat(is_over: &AtomicBool, pause_ms: u64, mut attempt: impl FnMut(usize)) {
    for number in (0..).take_while(|_| !is_over.load(Ordering::Relaxed)) {
        attempt(number);
        std::thread::sleep(Duration::from_millis(pause_ms));
    }
}

/// Ends the clients also if the test fails.
struct End<'a>(&'a AtomicBool);

impl Drop for End<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// etcd's own client lists all members, and a backup job runs at each.
#[test]
fn members_are_restarted_and_replaced_under_load_without_a_failed_request_or_a_partial_backup() {
    const KEYS: u64 = 20;
    if !has_etcdctl("replacing members under load") {
        return;
    }
    let _exclusive = one_at_a_time();
    let network = NetworkKind::Proxies;
    let flags = vec!["--bcrypt-cost=4".to_owned()];
    let mut cluster = Cluster::start(Options { network, flags, ..Options::three(Kind::Mainstay) });
    let ids = Vec::from_iter((0..3).map(|member| cluster.wait_member_id(member)));
    write_megabytes(cluster.client(0), 2);
    let clients = cluster.clients();
    let directory = Directory::new();
    let anonymous = Etcdctl::new(&clients.join(","));
    anonymous.ok(&["user", "add", "root:secret"]);
    anonymous.ok(&["auth", "enable"]);
    let as_root = |endpoints: &str| Etcdctl::new(endpoints).with(vec!["--user=root:secret".into()]);
    let root = as_root(&clients.join(","));
    let is_over = AtomicBool::new(false);
    let requests = AtomicUsize::new(0);
    let backups = AtomicUsize::new(0);
    std::thread::scope(|scope| {
        let _end = End(&is_over);
        scope.spawn(|| {
            repeat(&is_over, 20, |number| {
                root.ok(&["put", "counter", &number.to_string()]);
                let read = root.ok(&["get", "counter", "--print-value-only"]);
                assert_eq!(read.trim(), number.to_string());
                let keys =
                    root.ok(&["get", "large/", "--prefix", "--keys-only", "--consistency=s"]);
                assert_eq!(keys.split_whitespace().count() as u64, KEYS);
                assert!(
                    anonymous.fails(&["get", "large/0", "--consistency=s"]).contains("user name")
                );
                requests.fetch_add(4, Ordering::Relaxed);
            })
        });
        for (member, address) in clients.iter().enumerate() {
            let job = as_root(address);
            let file = directory.path().join(member.to_string());
            let is_over = &is_over;
            let backups = &backups;
            scope.spawn(move || {
                let file = file.to_str().unwrap();
                repeat(is_over, 500, |_| {
                    if job.run_with(&["snapshot", "save", file], "").success {
                        let bytes = std::fs::metadata(file).unwrap().len();
                        assert!(bytes > KEYS * 100_000, "a backup of {bytes} bytes");
                        backups.fetch_add(1, Ordering::Relaxed);
                    }
                })
            });
        }
        for (member, id) in ids.iter().enumerate() {
            cluster.stop(member);
            cluster.start_member(member);
            cluster.wait_member_healthy(member);

            cluster.stop(member);
            std::fs::remove_dir_all(cluster.data(member)).unwrap();
            let url = format!("--peer-urls={}", cluster.peer_url(member));
            for command in [&["member", "remove", id][..], &["member", "add", "new", &url]] {
                wait_for("the membership changes", || root.run_with(command, "").success);
            }
            (0..3).for_each(|from| drop(cluster.network().throttle(from, member, RATE)));
            cluster.join_member(member);
            cluster.wait_member_healthy(member);
            cluster.network().heal();
        }
    });
    announce(&format!("{requests:?} requests and {backups:?} backups while members were replaced"));
    assert!(requests.into_inner() > 20 && backups.into_inner() > 6);
}
