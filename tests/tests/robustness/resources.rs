//! Clients use up descriptors, queues and memory, and the store goes on.

use std::io::Write as _;
use std::net::TcpStream;
use std::process::Command;

use mainstay_proto::kv::{PutRequest, PutResponse, Request, RequestOp, TxnRequest, TxnResponse};
use mainstay_proto::maintenance::{SnapshotRequest, SnapshotResponse};
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::process::{Directory, Mainstay, binary};
use mainstay_tests::wait::wait_for_async;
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
        wait_for_async("the reserve is free again", async || open() < 204).await;
        assert_eq!(http::get(&server.etcd, "/livez").status, 200);
    });
    assert!(server.stop().success());
}

#[test]
fn a_burst_of_transactions_across_cores_is_served_exactly_once() {
    const CLIENTS: usize = 60;
    const TRANSACTIONS: usize = 6000;
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=4"]);
    block_on(async {
        let clients =
            futures_util::future::join_all((0..CLIENTS).map(|_| Client::connect(&server.etcd)))
                .await;
        let transact = async |number: usize| {
            let put = |side| Request::Put(users::put(&format!("{side}/{number}")));
            let success = ["a", "b", "c"].map(|side| RequestOp { request: Some(put(side)) }).into();
            let request = TxnRequest { success, ..TxnRequest::default() };
            let response: TxnResponse = clients[number % CLIENTS]
                .unary("/etcdserverpb.KV/Txn", &request)
                .await
                .expect("it is served");
            response.header.expect("a header").revision
        };
        // The requests gather in the sockets meanwhile.
        server.signal("STOP");
        let resume = async {
            tokio::time::sleep(std::time::Duration::from_secs(2)).await;
            server.signal("CONT");
        };
        let (revisions, ()) =
            tokio::join!(futures_util::future::join_all((0..TRANSACTIONS).map(transact)), resume);
        assert_eq!(revisions.into_iter().max(), Some(1 + TRANSACTIONS as i64));
    });
}

#[test]
fn a_slow_snapshot_is_given_up_when_its_old_versions_fill_the_memory() {
    let directory = Directory::new();
    let flags = ["--cores=1", "--max-memory-bytes=200000000", "--quota-backend-bytes=-1"];
    let server = Mainstay::store(directory.path(), &flags);
    block_on(async {
        let writer = Client::connect(&server.etcd).await;
        let reader = Client::connect(&server.etcd).await;
        let write_all = async || {
            for key in 0..200 {
                put(&writer, &key.to_string(), 500_000).await;
            }
        };
        write_all().await;
        let mut snapshot = reader
            .open::<_, SnapshotResponse>("/etcdserverpb.Maintenance/Snapshot", &SnapshotRequest {})
            .await;
        assert!(snapshot.next().await.is_some());
        write_all().await;
        server.wait_for_log("the snapshot was given up");
        while snapshot.next().await.is_some() {}
        let failure = snapshot.end().await.expect("the snapshot is incomplete");
        assert!(failure.message.contains("--max-memory-bytes"), "{failure:?}");
    });
}

#[test]
fn the_wal_waits_for_a_descriptor() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=1"]);
    let set_limit = |limit: usize| {
        let flags = [format!("--pid={}", server.pid()), format!("--nofile={limit}:")];
        assert!(Command::new("prlimit").args(flags).status().expect("util-linux has it").success());
    };
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        put(&client, "a", 1).await;
        set_limit(3);
        let writing = async {
            for _ in 0..70 {
                put(&client, "a", 1 << 20).await;
            }
        };
        let raising = async {
            wait_for_async("the WAL waits", async || {
                server.stderr().contains("no file descriptor is free")
            })
            .await;
            set_limit(1024);
        };
        tokio::join!(writing, raising);
    });
    assert!(server.stop().success());
}
