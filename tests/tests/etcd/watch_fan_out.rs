//! Many watchers of one range, which share reads and messages while they keep up.

use std::collections::BTreeMap;

use futures_util::future::join_all;
use mainstay_proto::kv::{DeleteRangeRequest, DeleteRangeResponse, PutRequest, PutResponse};
use mainstay_proto::watch::{
    FilterType, WatchCreateRequest, WatchProgressRequest, WatchRequest, WatchRequestUnion,
    WatchResponse,
};
use mainstay_tests::grpc::{Client, Stream, block_on};
use mainstay_tests::process::{Directory, Mainstay};

const PUT: &str = "/etcdserverpb.KV/Put";
const DELETE: &str = "/etcdserverpb.KV/DeleteRange";
const WATCH: &str = "/etcdserverpb.Watch/Watch";

/// One key is put, put again and deleted in turn, from revision 2 on. That is several flow-control
/// windows of events.
const WRITES: i64 = 300;
/// Long, because the client refuses many small unread frames.
const KEY: &[u8] = &[b'k'; 300];
const VALUE_BYTES: usize = 1000;

fn is_deletion(revision: i64) -> bool {
    revision % 3 == 1
}

/// A stream, and for each watch ID the revisions of its events and whether they had a previous value.
struct Reader {
    stream: Stream<WatchRequest, WatchResponse>,
    expected: BTreeMap<i64, Vec<(i64, bool)>>,
}

impl Reader {
    /// The lowest bits of a watch ID choose its options.
    async fn open(client: &Client, watch_ids: impl Iterator<Item = i64>) -> Reader {
        let mut reader = Reader { stream: client.stream(WATCH).await, expected: BTreeMap::new() };
        for watch_id in watch_ids {
            let prev_kv = watch_id & 4 != 0;
            let no_put = watch_id & 8 != 0;
            let filters = if no_put { vec![FilterType::NoPut as i32] } else { Vec::new() };
            let key = KEY.into();
            let create =
                WatchCreateRequest { key, watch_id, prev_kv, filters, ..Default::default() };
            reader.send(WatchRequestUnion::Create(create));
            assert!(reader.stream.next().await.expect("created").created);
            let wanted = (2..2 + WRITES).filter(|revision| !no_put || is_deletion(*revision));
            let events = wanted.map(|revision| (revision, prev_kv && revision % 3 != 2));
            reader.expected.insert(watch_id, events.collect());
        }
        reader
    }

    fn send(&mut self, request: WatchRequestUnion) {
        self.stream.send(&WatchRequest { request_union: Some(request) });
    }

    /// Reads all events, and asks for progress now and then.
    async fn check(mut self) {
        let mut received: BTreeMap<i64, Vec<(i64, bool)>> = BTreeMap::new();
        let mut left: usize = self.expected.values().map(Vec::len).sum();
        let mut latest = 0;
        let mut notified = 0;
        while left > 0 {
            let response = self.stream.next().await.expect("open");
            if response.watch_id == -1 {
                notified = response.header.expect("a header").revision;
                assert!(notified >= latest, "progress {notified} after event {latest}");
            }
            for event in response.events {
                let revision = event.kv.expect("a record").mod_revision;
                assert!(revision > notified, "event {revision} after progress {notified}");
                latest = latest.max(revision);
                let own = received.entry(response.watch_id).or_default();
                own.push((revision, event.prev_kv.is_some()));
                left -= 1;
                if left.is_multiple_of(50) {
                    self.send(WatchRequestUnion::Progress(WatchProgressRequest {}));
                }
            }
        }
        assert_eq!(received, self.expected);
    }
}

#[test]
fn each_watcher_gets_its_own_events_once_and_in_order() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=1"]);
    block_on(async {
        let busy = Client::connect(&server.etcd).await;
        let writer = Client::connect(&server.etcd).await;
        let mut readers = vec![Reader::open(&busy, 1..20).await];
        for watch_id in 1..20 {
            readers.push(Reader::open(&busy, watch_id..=watch_id).await);
        }
        let late = Reader::open(&Client::connect(&server.etcd).await, 1..10).await;
        let writing = async {
            for revision in 2..2 + WRITES {
                let key = KEY.into();
                if is_deletion(revision) {
                    let request = DeleteRangeRequest { key, ..Default::default() };
                    let _: DeleteRangeResponse =
                        writer.unary(DELETE, &request).await.expect("a deletion");
                } else {
                    let value = vec![b'v'; VALUE_BYTES].into();
                    let request = PutRequest { key, value, ..Default::default() };
                    let _: PutResponse = writer.unary(PUT, &request).await.expect("a put");
                }
            }
        };
        futures_util::join!(writing, join_all(readers.into_iter().map(Reader::check)));
        late.check().await;
    });
    assert!(server.stop().success());
}
