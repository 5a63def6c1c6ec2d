//! Watchers that resume from an old revision share one read of the history.

use mainstay_proto::kv::{PutRequest, PutResponse};
use mainstay_proto::watch::{WatchCreateRequest, WatchRequest, WatchRequestUnion, WatchResponse};
use mainstay_tests::grpc::{Client, Stream, block_on};
use mainstay_tests::process::{Directory, Mainstay};

const WATCHERS: usize = 300;
/// Few, because the client's HTTP/2 library limits the small frames that wait to be read.
const WATCHERS_PER_CONNECTION: usize = 10;
/// Writes to each watcher's key.
const ROUNDS: usize = 3;
/// Each write of a lone client takes one block of the WAL.
const WAL_BYTES: usize = WATCHERS * ROUNDS * 4096;

fn bytes_read(server: &Mainstay) -> usize {
    let counters = std::fs::read_to_string(format!("/proc/{}/io", server.pid())).unwrap();
    counters.lines().find_map(|line| line.strip_prefix("rchar: ")).unwrap().parse().unwrap()
}

#[test]
fn resuming_watchers_read_the_wal_once() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &[]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        for number in 0..WATCHERS * ROUNDS {
            let key = format!("key{}", number % WATCHERS).into();
            let put = PutRequest { key, value: number.to_string().into(), ..PutRequest::default() };
            let _: PutResponse = client.unary("/etcdserverpb.KV/Put", &put).await.unwrap();
        }
    });
    assert!(server.stop().success());

    let server = Mainstay::store(directory.path(), &[]);
    let before = bytes_read(&server);
    block_on(async {
        let mut streams = Vec::new();
        for first in (0..WATCHERS).step_by(WATCHERS_PER_CONNECTION) {
            let client = Client::connect(&server.etcd).await;
            let mut stream: Stream<WatchRequest, WatchResponse> =
                client.stream("/etcdserverpb.Watch/Watch").await;
            for number in first..first + WATCHERS_PER_CONNECTION {
                let key = format!("key{number}").into();
                let create = WatchCreateRequest { key, start_revision: 2, ..Default::default() };
                stream
                    .send(&WatchRequest { request_union: Some(WatchRequestUnion::Create(create)) });
            }
            streams.push((client, stream));
        }
        let mut revisions: Vec<Vec<i64>> = vec![Vec::new(); WATCHERS];
        for ((_, stream), own) in
            streams.iter_mut().zip(revisions.chunks_mut(WATCHERS_PER_CONNECTION))
        {
            while own.iter().any(|seen| seen.len() < ROUNDS) {
                let response = stream.next().await.unwrap();
                assert!(!response.canceled, "{response:?}");
                let events =
                    response.events.into_iter().map(|event| event.kv.unwrap().mod_revision);
                own[response.watch_id as usize].extend(events);
            }
        }
        for (number, seen) in revisions.into_iter().enumerate() {
            let expected = (0..ROUNDS).map(|round| (2 + number + round * WATCHERS) as i64);
            assert_eq!(seen, expected.collect::<Vec<_>>());
        }
    });
    let read = bytes_read(&server) - before;
    assert!(read <= 3 * WAL_BYTES, "{WATCHERS} watchers read {read} bytes of {WAL_BYTES}");
}
