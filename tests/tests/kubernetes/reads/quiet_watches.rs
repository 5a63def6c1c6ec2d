//! The memory of a watch that gets no events, of which a large cluster has hundreds of thousands.

use bytes::Bytes;
use h2::RecvStream;
use h2::client::SendRequest;
use mainstay_tests::grpc::block_on;
use mainstay_tests::memory::anonymous_bytes;
use serde_json::json;

use crate::support::Server;

const MAPS: &str = "/api/v1/namespaces/default/configmaps";
const CONNECTIONS: usize = 500;
/// About what a kubelet with 30 pods has.
const WATCHES_EACH: usize = 40;
const MAX_BYTES_EACH: usize = 2000;

/// Opens watches of ConfigMaps that do not exist, and keeps them open.
struct Watches {
    senders: Vec<SendRequest<Bytes>>,
    version: String,
    open: Vec<http::Response<RecvStream>>,
}

impl Watches {
    async fn connect(server: &Server, connections: usize) -> Watches {
        let map = server.api.connect().create(MAPS, &json!({"metadata": {"name": "m"}}));
        let version = map["metadata"]["resourceVersion"].as_str().unwrap().to_owned();
        let mut senders = Vec::new();
        for _ in 0..connections {
            senders.push(server.api.connect_http2().await);
        }
        Watches { senders, version, open: Vec::new() }
    }

    async fn open_on_each_connection(&mut self, bookmarks: bool) {
        for sender in &self.senders {
            let url = format!(
                "https://localhost{MAPS}?watch=true&allowWatchBookmarks={bookmarks}&timeoutSeconds=500\
                 &resourceVersion={}&fieldSelector=metadata.name=map-{}",
                self.version,
                self.open.len()
            );
            let request = http::Request::get(url).body(()).unwrap();
            let mut sender = sender.clone().ready().await.unwrap();
            let response = sender.send_request(request, true).unwrap().0.await.unwrap();
            assert_eq!(response.status(), 200);
            self.open.push(response);
        }
    }
}

/// The table of a feed's watches grows by 12 MiB at once here. A server under test aborts if that is charged to one
/// request, which has not checked its limits for it.
#[test]
fn no_watch_is_charged_for_the_table_of_all() {
    const WATCHES: usize = 135_000;
    let server = Server::start(&["--cores=1", "--max-memory-bytes=8000000000"]);
    block_on(async {
        let mut watches = Watches::connect(&server, 900).await;
        // This can take minutes, and h2 closes a connection on which many small frames stay unread.
        let bookmarks = false;
        while watches.open.len() < WATCHES {
            watches.open_on_each_connection(bookmarks).await;
        }
        assert_eq!(server.api.connect().get("/readyz").status, 200);
    });
}

#[test]
fn a_quiet_watch_takes_little_memory() {
    // With a larger budget, the memory grows in huge pages.
    let server = Server::start(&["--cores=1", "--max-memory-bytes=1000000000"]);
    let resident = || anonymous_bytes(server.process.pid()).unwrap();

    block_on(async {
        let mut watches = Watches::connect(&server, CONNECTIONS).await;
        // The first request of a connection also takes memory for the connection.
        watches.open_on_each_connection(true).await;
        let before = resident();
        for _ in 0..WATCHES_EACH {
            watches.open_on_each_connection(true).await;
        }
        let each = (resident() - before) / (CONNECTIONS * WATCHES_EACH);
        eprintln!("a quiet watch takes {each} bytes");
        assert!(each < MAX_BYTES_EACH, "{each} bytes for each watch");
    });
}
