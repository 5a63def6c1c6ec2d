//! What /metrics reports, and where it is served.

use mainstay_proto::kv::{
    CompactionRequest, CompactionResponse, PutRequest, RangeRequest, RangeResponse, Request,
    RequestOp, TxnRequest, TxnResponse,
};
use mainstay_proto::watch::{
    WatchCancelRequest, WatchCreateRequest, WatchProgressRequest, WatchRequest, WatchRequestUnion,
    WatchResponse,
};
use mainstay_tests::grpc::{Client, Stream, block_on};
use mainstay_tests::http::get;
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for;

use crate::support::{COMPACT, RANGE, put, status};

/// The database size in the metric and in the status equals the total size of the files.
#[test]
fn the_size_on_disk_counts_everything_that_is_there() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=1"]);
    let on_disk = || -> u64 {
        let files = ["wal", "snap"].map(|folder| directory.path().join("member").join(folder));
        let files = files.iter().flat_map(|folder| folder.read_dir().expect("a folder").flatten());
        files.filter_map(|file| file.metadata().ok()).map(|file| file.len()).sum()
    };
    let reported = || -> u64 {
        let page = get(&server.etcd, "/metrics").body;
        let line = |line: &&str| line.starts_with("mainstay_store_disk_bytes ");
        let line = page.lines().find(line).expect("the metric").to_owned();
        line.rsplit(' ').next().and_then(|number| number.parse().ok()).expect("a number")
    };
    block_on(async { put(&Client::connect(&server.etcd).await, "k", 100).await }).expect("a put");
    // A file that looks like a snapshot from an earlier run.
    std::fs::write(directory.path().join("member/snap/unknown"), [0; 12_345]).expect("written");
    // Spare segments are preallocated in the background.
    wait_for("the size on disk is reported", || {
        let sizes = (reported(), on_disk());
        (sizes.0 == sizes.1).then_some(()).ok_or_else(|| format!("{sizes:?}"))
    });
    assert!(reported() > 12_345);
    let size = block_on(async { status(&Client::connect(&server.etcd).await).await.db_size });
    assert!(size > 12_345, "{size}");
}

/// `etcdDatabaseQuotaLowSpace` of etcd's mixin divides these two, and fires above 95%.
#[test]
fn the_size_approaches_the_quota_only_as_the_data_does() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--quota-backend-bytes=1000000"]);
    let ratio = |size: &str| {
        let page = get(&server.etcd, "/metrics").body;
        let value = |name: &str| -> f64 {
            let value = page.lines().find_map(|line| line.strip_prefix(name)).expect(name);
            value.trim().parse().expect("a number")
        };
        value(size) / value("etcd_server_quota_backend_bytes")
    };
    let write = |key: &'static str, bytes| {
        block_on(async { put(&Client::connect(&server.etcd).await, key, bytes).await })
            .expect("a put")
    };
    for _ in 0..20 {
        write("rewritten", 100_000);
    }
    assert!(ratio("mainstay_store_disk_bytes") > 1.0);
    assert!(ratio("etcd_mvcc_db_total_size_in_bytes") < 0.2);
    write("large", 870_000);
    assert!(ratio("etcd_mvcc_db_total_size_in_bytes") > 0.95);
    // The alert on fragmentation divides this one by the size.
    assert!(ratio("etcd_mvcc_db_total_size_in_use_in_bytes") > 0.95);
}

/// A check that has never run is not reported as failed.
#[test]
fn health_check_metrics_appear_after_the_first_check() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=1"]);
    let reported = || {
        let page = get(&server.etcd, "/metrics").body;
        let is_check = |line: &&str| line.starts_with("etcd_server_healthcheck{");
        page.lines().filter(is_check).map(str::to_owned).collect::<Vec<_>>()
    };
    assert_eq!(reported(), [""; 0]);
    assert_eq!(get(&server.etcd, "/livez").status, 200);
    assert_eq!(
        reported(),
        ["etcd_server_healthcheck{name=\"serializable_read\",type=\"livez\"} 1"]
    );
}

#[test]
fn metrics_have_a_port_of_their_own() {
    let address = format!("127.0.0.1:{}", mainstay_tests::cluster::free_port());
    let directory = Directory::new();
    let flag = format!("--listen-metrics-urls=http://{address}");
    let _server = Mainstay::store(directory.path(), &["--cores=2", &flag]);
    for (path, code, text) in [
        ("/health", 200, "\"true\""),
        ("/metrics", 200, "etcd_server_has_leader 1"),
        ("/v3/kv/range", 404, "404"),
        // Not served here, because it reveals key names.
        ("/usage", 404, "404"),
        ("/livez", 200, "ok"),
    ] {
        let response = get(&address, path);
        assert_eq!(response.status, code, "{path}");
        assert!(response.body.contains(text), "{path}: {}", response.body);
    }
}

#[test]
fn calls_are_counted_by_the_version_of_their_client() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=1"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        for version in ["3.6", "3.6", "3.6\"} 7", "9"] {
            let headers = [("content-type", "application/grpc"), ("client-api-version", version)];
            let empty = bytes::Bytes::from_static(&[0; 5]);
            client.raw("/etcdserverpb.Maintenance/Status", &headers, empty).await;
        }
        status(&client).await;
    });
    let page = get(&server.etcd, "/metrics").body;
    let counted: Vec<_> = page
        .lines()
        .filter_map(|line| line.strip_prefix("etcd_server_client_requests_total"))
        .collect();
    let expected = [("unknown", 1), ("other", 2), ("3.6", 2)].map(|(version, calls)| {
        format!("{{client_api_version=\"{version}\",type=\"unary\"}} {calls}")
    });
    assert_eq!(counted, expected);
}

#[test]
fn ranges_are_timed() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=1"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        let range = bytes::Bytes::from_static(b"\0\0\0\0\x03\x0a\x01k");
        client.raw("/etcdserverpb.KV/Range", &[("content-type", "application/grpc")], range).await;
    });
    let page = get(&server.etcd, "/metrics").body;
    assert!(page.contains("\netcd_server_range_duration_seconds_count 1\n"), "{page}");
}

#[test]
fn requests_are_timed_with_the_labels_and_buckets_of_etcd() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=2"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        put(&client, "k", 1).await.expect("a put");
        let read = RangeRequest { key: "k".into(), ..Default::default() };
        let write = PutRequest { key: "k".into(), ..Default::default() };
        let future = RangeRequest { revision: 99, ..read.clone() };
        client.unary::<_, RangeResponse>(RANGE, &future).await.expect_err("a future revision");
        for request in [Request::Range(read), Request::Put(write.clone()), Request::Put(write)] {
            let success = vec![RequestOp { request: Some(request) }];
            let request = TxnRequest { success, ..Default::default() };
            let _: TxnResponse =
                client.unary("/etcdserverpb.KV/Txn", &request).await.expect("a transaction");
        }
        let request = CompactionRequest { revision: 2, physical: false };
        let _: CompactionResponse = client.unary(COMPACT, &request).await.expect("a compaction");
        // etcd does not time this one.
        status(&client).await;
    });
    let page = get(&server.etcd, "/metrics").body;
    let series = |suffix: &str| -> Vec<&str> {
        let name = format!("etcd_server_request_duration_seconds_{suffix}");
        page.lines().filter_map(|line| line.strip_prefix(&name)).collect()
    };
    let expected = [
        r#"{success="false",type="Range"} 1"#,
        r#"{success="true",type="Put"} 1"#,
        r#"{success="true",type="Txn"} 2"#,
        r#"{success="true",type="Compaction"} 1"#,
        r#"{success="true",type="ReadonlyTxn"} 1"#,
    ];
    assert_eq!(series("count"), expected);
    let buckets = series(r#"bucket{success="true",type="Put",le=""#);
    let bounds: Vec<_> = buckets.iter().filter_map(|rest| rest.split('"').next()).collect();
    assert_eq!(
        bounds.join(" "),
        "0.001 0.002 0.004 0.008 0.016 0.032 0.064 0.128 0.256 0.512 1.024 2.048 4.096 8.192 +Inf"
    );
}

#[test]
fn the_work_of_watch_streams_is_timed() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=1"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        put(&client, "k", 1).await.expect("a put");
        let mut stream: Stream<WatchRequest, WatchResponse> =
            client.stream("/etcdserverpb.Watch/Watch").await;
        let request = |request| WatchRequest { request_union: Some(request) };
        let create =
            WatchCreateRequest { key: "k".into(), start_revision: 1, ..Default::default() };
        stream.send(&request(WatchRequestUnion::Create(create)));
        assert!(stream.next().await.expect("open").created);
        // The stream reads the old event for itself, and gets the new one from the dispatcher.
        assert_eq!(stream.next().await.expect("open").events.len(), 1);
        put(&client, "k", 1).await.expect("a put");
        assert_eq!(stream.next().await.expect("open").events.len(), 1);
        stream.send(&request(WatchRequestUnion::Progress(WatchProgressRequest {})));
        assert_eq!(stream.next().await.expect("open").watch_id, -1);
        stream.send(&request(WatchRequestUnion::Cancel(WatchCancelRequest { watch_id: 0 })));
        assert!(stream.next().await.expect("open").canceled);
    });
    let page = get(&server.etcd, "/metrics").body;
    for (name, count) in [
        ("watch_stream_duration", 2),
        ("watch_stream_duration_per_event", 2),
        ("control_stream_duration", 2),
        ("progress_duration", 1),
    ] {
        let line =
            format!("\netcd_debugging_server_watch_send_loop_{name}_seconds_count {count}\n");
        assert!(page.contains(&line), "{name}: {page}");
    }
}

#[test]
fn compacted_versions_count_as_history_while_the_watch_ring_has_them() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=1"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        for _ in 0..20 {
            put(&client, "rewritten", 100_000).await.expect("a put");
        }
        let request = CompactionRequest { revision: 21, physical: true };
        let _: CompactionResponse =
            client.unary("/etcdserverpb.KV/Compact", &request).await.expect("a compaction");
        put(&client, "later", 1_000_000).await.expect("a put");
    });
    wait_for("both are counted", || {
        let page = get(&server.etcd, "/metrics").body;
        let bytes = |owner: &str| {
            let name = format!("mainstay_memory_owned_bytes{{owner=\"{owner}\"}} ");
            page.lines().find_map(|line| line.strip_prefix(&name)?.parse::<u64>().ok())
        };
        bytes("data") > Some(1_000_000) && matches!(bytes("history"), Some(1_900_000..2_100_000))
    });
}
