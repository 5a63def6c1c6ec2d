//! How work is spread over the executors, as the kernel sees it.

use std::collections::BTreeSet;
use std::fs;
use std::time::{Duration, Instant};

use mainstay_proto::kv::{PutRequest, PutResponse, RangeRequest, RangeResponse};
use mainstay_proto::watch::{
    WatchCreateRequest, WatchProgressRequest, WatchRequest, WatchRequestUnion, WatchResponse,
};
use mainstay_tests::grpc::{Client, Stream, block_on};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for;

const CORES: usize = 8;

fn start(directory: &Directory) -> Mainstay {
    Mainstay::store(directory.path(), &[&format!("--cores={CORES}")])
}

/// Reads `file` of each entry of a directory of the server in /proc.
fn read_all(server: &Mainstay, directory: &str, file: &str) -> Vec<String> {
    let entries = fs::read_dir(format!("/proc/{}/{directory}", server.pid())).unwrap();
    let paths = entries.map(|entry| format!("{}{file}", entry.unwrap().path().display()));
    // Descriptors and threads come and go.
    paths.filter_map(|path| fs::read_to_string(path).ok()).collect()
}

/// The descriptors in each executor's epoll. An epoll that is open twice counts once.
fn descriptors(server: &Mainstay) -> BTreeSet<BTreeSet<u32>> {
    let number = |line: &str| line.strip_prefix("tfd:")?.split_whitespace().next()?.parse().ok();
    let all = read_all(server, "fdinfo", "");
    all.iter().map(|text| text.lines().filter_map(number).collect()).collect()
}

/// The connections that each executor has added since its epoll had `before`, or has on its ring.
fn connections(server: &Mainstay, before: &BTreeSet<u32>) -> Vec<usize> {
    const PENDING_RECEIVE: &str = "op=27,";
    let epolls = descriptors(server);
    let all = read_all(server, "fdinfo", "");
    let in_epolls = epolls.iter().map(|epoll| epoll.difference(before).count());
    let on_rings = all.iter().map(|text| text.matches(PENDING_RECEIVE).count());
    in_epolls.chain(on_rings).filter(|&count| count > 0).collect()
}

/// How often each executor has gone to sleep.
fn sleeps(server: &Mainstay) -> Vec<u64> {
    let all = read_all(server, "task", "/status");
    let field = |status: &str, name: &str| {
        status.lines().find_map(|line| line.strip_prefix(name)).unwrap().trim().to_owned()
    };
    let of_core = |core| {
        let name = format!("mainstay-{core}");
        let status = all.iter().find(|status| field(status, "Name:") == name).unwrap();
        field(status, "voluntary_ctxt_switches:").parse().unwrap()
    };
    (0..CORES).map(of_core).collect()
}

async fn put(client: &Client, key: &'static str) -> i64 {
    let request = PutRequest { key: key.into(), ..PutRequest::default() };
    let response: PutResponse = client.unary("/etcdserverpb.KV/Put", &request).await.unwrap();
    response.header.unwrap().revision
}

#[test]
fn connections_are_spread_evenly() {
    let directory = Directory::new();
    let server = start(&directory);
    let before: BTreeSet<u32> = descriptors(&server).into_iter().flatten().collect();
    block_on(async {
        let mut clients = Vec::new();
        for _ in 0..3 * (CORES - 1) {
            let client = Client::connect(&server.etcd).await;
            let request = RangeRequest { key: "key".into(), ..RangeRequest::default() };
            let _: RangeResponse = client.unary("/etcdserverpb.KV/Range", &request).await.unwrap();
            clients.push(client);
        }
        // The kernel does not list a receive while it is running, or a ring while it is locked.
        wait_for("only the serial core has no clients", || {
            let added = connections(&server, &before);
            (added == [3; CORES - 1]).then_some(()).ok_or_else(|| format!("{added:?}"))
        });
    });
}

#[test]
fn cores_without_a_matching_watcher_sleep_and_miss_nothing() {
    const PUTS: u64 = 400;
    let directory = Directory::new();
    let server = start(&directory);
    block_on(async {
        let mut watches = Vec::new();
        for _ in 0..CORES {
            let client = Client::connect(&server.etcd).await;
            let mut stream: Stream<WatchRequest, WatchResponse> =
                client.stream("/etcdserverpb.Watch/Watch").await;
            let key = "/registry/pods/".into();
            let range_end = "/registry/pods0".into();
            let create = WatchCreateRequest { key, range_end, ..WatchCreateRequest::default() };
            stream.send(&WatchRequest { request_union: Some(WatchRequestUnion::Create(create)) });
            assert!(stream.next().await.unwrap().created);
            watches.push((client, stream));
        }
        let writer = Client::connect(&server.etcd).await;
        let before = sleeps(&server);
        let started = Instant::now();
        for _ in 0..PUTS {
            put(&writer, "/registry/leases/node").await;
        }
        let ticks = started.elapsed().div_duration_f64(Duration::from_millis(500)) as u64;
        let woken: Vec<u64> =
            sleeps(&server).iter().zip(&before).map(|(now, before)| now - before).collect();
        // The writer's core, the key's owner and core 0 take part in each write.
        let busy = woken.iter().filter(|&&count| count > PUTS / 10 + 3 * ticks).count();
        assert!(busy <= 3, "{woken:?}");

        let unwatched = put(&writer, "/registry/leases/node").await;
        // All cores have been sent that commit by the time the next is acknowledged.
        put(&writer, "/registry/leases/node").await;
        for (_, stream) in &mut watches {
            let progress = WatchRequestUnion::Progress(WatchProgressRequest {});
            stream.send(&WatchRequest { request_union: Some(progress) });
            assert!(stream.next().await.unwrap().header.unwrap().revision >= unwatched);
        }
        let watched = put(&writer, "/registry/pods/web").await;
        for (_, stream) in &mut watches {
            let events = stream.next().await.unwrap().events;
            assert_eq!(events[0].kv.as_ref().unwrap().mod_revision, watched);
        }
    });
}
