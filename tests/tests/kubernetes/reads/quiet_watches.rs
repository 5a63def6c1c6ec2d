//! The memory of a watch that gets no events, of which a large cluster has hundreds of thousands.

use mainstay_tests::grpc::block_on;
use mainstay_tests::memory::anonymous_bytes;
use serde_json::json;

use crate::support::Server;

const MAPS: &str = "/api/v1/namespaces/default/configmaps";
const CONNECTIONS: usize = 500;
/// About what a kubelet with 30 pods has.
const WATCHES_EACH: usize = 40;
const MAX_BYTES_EACH: usize = 2000;

#[test]
fn a_quiet_watch_takes_little_memory() {
    // With a larger budget, the memory grows in huge pages.
    let server = Server::start(&["--cores=1", "--max-memory-bytes=1000000000"]);
    let map = server.api.connect().create(MAPS, &json!({"metadata": {"name": "m"}}));
    let version = map["metadata"]["resourceVersion"].as_str().unwrap();
    let resident = || anonymous_bytes(server.process.pid()).unwrap();

    block_on(async {
        let mut senders = Vec::new();
        for _ in 0..CONNECTIONS {
            senders.push(server.api.connect_http2().await);
        }
        let mut watches = Vec::new();
        let mut watch_on_each = async |round: usize| {
            for (number, sender) in senders.iter().enumerate() {
                let url = format!(
                    "https://localhost{MAPS}?watch=true&allowWatchBookmarks=true&timeoutSeconds=500\
                     &resourceVersion={version}&fieldSelector=metadata.name=map-{round}-{number}"
                );
                let request = http::Request::get(url).body(()).unwrap();
                let mut sender = sender.clone().ready().await.unwrap();
                let response = sender.send_request(request, true).unwrap().0.await.unwrap();
                assert_eq!(response.status(), 200);
                watches.push(response);
            }
        };
        // The first request of a connection also takes memory for the connection.
        watch_on_each(0).await;
        let before = resident();
        for round in 1..=WATCHES_EACH {
            watch_on_each(round).await;
        }
        let each = (resident() - before) / (CONNECTIONS * WATCHES_EACH);
        eprintln!("a quiet watch takes {each} bytes");
        assert!(each < MAX_BYTES_EACH, "{each} bytes for each watch");
    });
}
