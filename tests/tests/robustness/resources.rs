//! Clients use up descriptors, queues and memory, and the store goes on.

use std::io::Write as _;
use std::net::TcpStream;
use std::process::Command;

use mainstay_proto::kv::{PutRequest, PutResponse};
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::process::{Directory, Mainstay, binary};
use mainstay_tests::{http, users};

async fn put(client: &Client, key: &str, bytes: usize) {
    let request = PutRequest { value: vec![7; bytes].into(), ..users::put(key) };
    let _: PutResponse = client.unary("/etcdserverpb.KV/Put", &request).await.expect("a put");
}

#[test]
fn idle_connections_leave_descriptors_for_the_wal_and_for_probes() {
    let directory = Directory::new();
    let mut command = Command::new("sh");
    command.args(["-c", "ulimit -n 256 && exec \"$0\" \"$@\""]).arg(binary());
    command.args(["store", "--cores=2", "--listen-client-urls=http://127.0.0.1:0", "--data-dir"]);
    command.arg(directory.path());
    let server = Mainstay::spawn(command);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        put(&client, "a", 1).await;
        let connect = |_| {
            let mut stream = TcpStream::connect(&server.etcd).expect("it listens");
            let _may_be_closed =
                stream.write_all(b"GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n");
            stream
        };
        let _idle: Vec<TcpStream> = (0..300).map(connect).collect();
        // More than a segment.
        for _ in 0..70 {
            put(&client, "a", 1 << 20).await;
        }
        server.wait_for_log("ulimit -n");
        let open =
            || std::fs::read_dir(format!("/proc/{}/fd", server.pid())).expect("it runs").count();
        users::until("the reserve is free again", || async { open() < 204 }).await;
        assert_eq!(http::get(&server.etcd, "/livez").status, 200);
    });
    assert!(server.stop().success());
}
