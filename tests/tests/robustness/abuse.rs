//! Misbehaving clients are disconnected with the right error, without affecting other clients.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use mainstay_net::limits;
use mainstay_proto::kv::{PutRequest, PutResponse, RangeRequest, RangeResponse};
use mainstay_proto::watch::{WatchCreateRequest, WatchRequest, WatchRequestUnion};
use mainstay_tests::grpc::{self, Client, block_on};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::raw::{self, Bystander, Raw, flag, kind};
use mainstay_tests::wait::wait_for;

const PUT: &str = "/etcdserverpb.KV/Put";
const RANGE: &str = "/etcdserverpb.KV/Range";
const WATCH: &str = "/etcdserverpb.Watch/Watch";

const MIB: usize = 1 << 20;
/// Allowance for allocator and buffer overhead beyond the accounted memory.
const SLACK: usize = 64 * MIB;
const TIMEOUT: Duration = Duration::from_secs(20);
/// How long a busy client reads nothing.
const PAUSE: Duration = Duration::from_secs(55);

/// Floods use whole cores. They run one at a time, so that one test's bystander is not slowed by
/// another test.
fn one_flood_at_a_time() -> MutexGuard<'static, ()> {
    static FLOOD: Mutex<()> = Mutex::new(());
    FLOOD.lock().unwrap_or_else(PoisonError::into_inner)
}

fn start(directory: &Directory, flags: &[&str]) -> Mainstay {
    let flags = [&["--cores=2"], flags].concat();
    Mainstay::store(directory.path(), &flags)
}

/// Writes a value of `bytes` bytes.
fn put(server: &Mainstay, key: &'static str, bytes: usize) {
    let request =
        PutRequest { key: key.into(), value: vec![7; bytes].into(), ..Default::default() };
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        client.unary::<_, PutResponse>(PUT, &request).await.expect("written");
    });
}

/// The frames of an open watch call on one key.
fn watch(stream: u32, key: &'static str) -> Vec<u8> {
    let create = WatchCreateRequest { key: key.into(), start_revision: 1, ..Default::default() };
    let request = WatchRequest { request_union: Some(WatchRequestUnion::Create(create)) };
    let mut bytes = raw::frame(kind::HEADERS, flag::END_HEADERS, stream, &raw::call_block(WATCH));
    bytes.extend(raw::frame(kind::DATA, 0, stream, &grpc::frame(&request)));
    bytes
}

#[test]
fn floods_are_cut_off_without_affecting_others() {
    let _exclusive = one_flood_at_a_time();
    let directory = Directory::new();
    let server = start(&directory, &["--grpc-keepalive-min-time=0"]);
    let open = raw::frame(kind::HEADERS, flag::END_HEADERS, 1, &raw::call_block(WATCH));
    let begun = raw::frame(kind::HEADERS, 0, 1, &raw::call_block(WATCH));
    let before = server.memory_bytes();
    type Next = fn(u32) -> Vec<u8>;
    let floods: [(&str, &[u8], Next); 12] = [
        ("pings", &[], |_| raw::frame(kind::PING, 0, 0, &[0; 8])),
        ("settings", &[], |_| raw::settings(&[(raw::INITIAL_WINDOW, 9)])),
        ("settings of many streams", &open, |at| raw::settings(&[(4, 1 + at % 2)])),
        ("priorities", &[], |_| raw::frame(kind::PRIORITY, 0, 3, &[0, 0, 0, 0, 1])),
        ("window updates", &open, |_| raw::window_update(1, 1)),
        ("empty data", &open, |_| raw::frame(kind::DATA, 0, 1, &[])),
        ("tiny data", &open, |_| raw::frame(kind::DATA, 0, 1, &[0])),
        ("continuations", &begun, |_| raw::frame(kind::CONTINUATION, 0, 1, &[])),
        ("full continuations", &begun, |_| raw::frame(kind::CONTINUATION, 0, 1, &[0; 16_384])),
        ("rapid resets", &[], |at| {
            let block = raw::call_block(RANGE);
            let mut bytes = raw::frame(kind::HEADERS, flag::END_HEADERS, 2 * at + 1, &block);
            bytes.extend(raw::frame(kind::RST_STREAM, 0, 2 * at + 1, &[0, 0, 0, 8]));
            bytes
        }),
        ("streams that the server resets", &[], |at| {
            raw::frame(kind::HEADERS, flag::END_HEADERS, 2 * at + 1, &[0x82])
        }),
        ("frames of no kind", &[], |_| raw::frame(0xee, 0, 0, &[0; 100])),
    ];
    for (name, hello, next) in floods {
        let bystander = Bystander::start(&server.etcd);
        let mut raw = Raw::connect(&server.etcd, &[]);
        raw.send(hello).expect("sent");
        let goaway = raw.flood(next).unwrap_or_else(|| panic!("{name}: no GOAWAY"));
        assert_eq!(goaway.code(), raw::ENHANCE_YOUR_CALM, "{name}: {}", goaway.text());
        bystander.assert_fine(name);
        let grown = server.memory_bytes().saturating_sub(before);
        assert!(grown < SLACK, "{name}: {grown} bytes more");
    }
    assert!(server.stop().success());
}

#[test]
fn early_pings_are_answered_as_grpc_servers_do() {
    let directory = Directory::new();
    let server = start(&directory, &["--grpc-keepalive-min-time=1s"]);
    let mut raw = Raw::connect(&server.etcd, &[]);
    raw.send(&watch(1, "k")).expect("sent");
    let ping = raw::frame(kind::PING, 0, 0, &[1; 8]);
    for _ in 0..4 {
        raw.send(&ping).expect("sent");
        let pong = raw.find(TIMEOUT, |frame| frame.kind == kind::PING);
        assert!(pong.is_some_and(|frame| frame.flags == flag::ACK), "far enough apart");
        std::thread::sleep(Duration::from_millis(1100));
    }
    let goaway = raw.flood(move |_| ping.clone()).expect("a GOAWAY");
    assert_eq!((goaway.code(), goaway.text().as_str()), (raw::ENHANCE_YOUR_CALM, "too_many_pings"));
    assert!(server.stop().success());
}

#[test]
fn client_that_ignores_pings_is_disconnected() {
    let directory = Directory::new();
    let flags = ["--grpc-keepalive-interval=1s", "--grpc-keepalive-timeout=4s"];
    let server = start(&directory, &flags);
    let mut silent = Raw::connect(&server.etcd, &[]);
    let mut lively = Raw::connect(&server.etcd, &[]);
    let begun = Instant::now();
    while begun.elapsed() < Duration::from_secs(7) {
        let ping = lively.find(TIMEOUT, |frame| frame.kind == kind::PING).expect("open");
        let pong = raw::frame(kind::PING, flag::ACK, 0, &ping.payload);
        lively.send(&pong).expect("open");
    }
    assert!(silent.find(TIMEOUT, |_| false).is_none(), "it ends");
    // Sooner than with the default timeout.
    assert!(begun.elapsed() < limits::KEEP_ALIVE_TIMEOUT, "{:?}", begun.elapsed());
    assert!(server.stop().success());
}

#[test]
fn excess_connections_get_an_error() {
    let directory = Directory::new();
    let server = start(
        &directory,
        &["--max-connections=4", "--listen-client-urls=http://127.0.0.1:0,https://127.0.0.1:0"],
    );
    let (plain, encrypted) = server.etcd.split_once(", https://").expect("two URLs");
    let held: Vec<Raw> = (0..4)
        .map(|_| {
            let mut raw = Raw::connect(plain, &[]);
            raw.find(TIMEOUT, |frame| frame.kind == kind::SETTINGS).expect("served");
            raw
        })
        .collect();
    let goaway = Raw::connect(plain, &[]).find(TIMEOUT, |frame| frame.kind == kind::GOAWAY);
    let goaway = goaway.expect("told");
    assert_eq!(goaway.code(), raw::ENHANCE_YOUR_CALM);
    assert_eq!(goaway.text(), "too many connections");
    let get = b"GET /health HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n";
    let ask = |address: &str| {
        let mut raw = Raw::plain(address);
        raw.send(get).expect("sent");
        String::from_utf8_lossy(&raw.rest(TIMEOUT).expect("an end")).into_owned()
    };
    assert!(ask(plain).starts_with("HTTP/1.1 503 "), "{}", ask(plain));
    server.wait_for_log("no room for more clients");
    // Each listener has its own limit. Excess TLS connections are closed without a response.
    let trusted = std::fs::read_to_string(directory.path().join("pki/ca.crt")).expect("a CA");
    let connections = [(); 4].map(|()| {
        let stream = mainstay_tests::tls::connect(encrypted, &trusted, None, rustls::ALL_VERSIONS);
        let mut stream = stream.expect("it listens");
        stream.conn.complete_io(&mut stream.sock).expect("served");
        stream
    });
    assert_eq!(ask(encrypted), "");
    drop((held, connections));
    wait_for("there is room again", || ask(plain).starts_with("HTTP/1.1 200 "));
    assert!(server.stop().success());
}

#[test]
fn unfinished_requests_time_out_and_unread_responses_wait() {
    let directory = Directory::new();
    let server = start(&directory, &[]);
    put(&server, "large", MIB);
    let address = server.etcd.as_str();
    let bystander = Bystander::start(address);
    // Sends one byte at intervals until the server closes. Returns the elapsed time and the bytes
    // received.
    let drip = |mut raw: Raw, byte: u8| {
        let begun = Instant::now();
        let mut writer = raw.duplicate();
        let writing = std::thread::spawn(move || {
            while writer.send(&[byte]).is_ok() {
                std::thread::sleep(Duration::from_millis(500));
            }
        });
        let rest = raw.rest(Duration::from_secs(90)).expect("an end");
        let lasted = begun.elapsed();
        drop(raw);
        writing.join().expect("the writer ends");
        (lasted, rest)
    };
    let seconds = |from: u64, to: u64| Duration::from_secs(from)..Duration::from_secs(to);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            let (lasted, _) = drip(Raw::plain(address), b'G');
            assert!(seconds(31, 45).contains(&lasted), "HTTP/1.1 head: {lasted:?}");
        });
        scope.spawn(|| {
            let mut raw = Raw::plain(address);
            let begun = Instant::now();
            assert_eq!(raw.rest(Duration::from_secs(90)).expect("an end"), b"");
            assert!(seconds(29, 45).contains(&begun.elapsed()), "{:?}", begun.elapsed());
        });
        scope.spawn(|| {
            let mut raw = Raw::plain(address);
            let head = "POST /v3/kv/range HTTP/1.1\r\nhost: x\r\ncontent-length: 5000\r\n\r\n{";
            raw.send(head.as_bytes()).expect("sent");
            let (lasted, output) = drip(raw, b' ');
            let output = String::from_utf8_lossy(&output).into_owned();
            assert!(output.contains("is arriving too slowly"), "{output}");
            assert!(seconds(59, 120).contains(&lasted), "HTTP/1.1 body: {lasted:?}");
        });
        scope.spawn(|| {
            // An unterminated header block on an otherwise live connection.
            let mut raw = Raw::connect(address, &[]);
            let begun = Instant::now();
            raw.send(&raw::frame(kind::HEADERS, 0, 1, &raw::call_block(RANGE))).expect("sent");
            let goaway = raw.find(3 * TIMEOUT, |frame| frame.kind == kind::GOAWAY).expect("told");
            assert_eq!(goaway.code(), raw::ENHANCE_YOUR_CALM);
            assert!(seconds(29, 50).contains(&begun.elapsed()), "{:?}", begun.elapsed());
        });
        scope.spawn(|| {
            // A call whose message never completes.
            let mut raw = Raw::connect(address, &[]);
            let begun = Instant::now();
            let head = raw::frame(kind::HEADERS, flag::END_HEADERS, 1, &raw::call_block(PUT));
            raw.send(&head).expect("sent");
            raw.send(&raw::frame(kind::DATA, 0, 1, &[0, 0, 0, 1, 0])).expect("sent");
            let reset = raw.find(Duration::from_secs(90), |frame| frame.kind == kind::RST_STREAM);
            assert!(reset.is_some_and(|frame| frame.stream == 1));
            assert!(seconds(59, 80).contains(&begun.elapsed()), "{:?}", begun.elapsed());
        });
        scope.spawn(|| {
            // A client with large windows that does not read its socket for a while.
            let mut raw = Raw::connect(address, &[(raw::INITIAL_WINDOW, 0x7fff_ffff)]);
            raw.send(&raw::window_update(0, 0x7000_0000)).expect("sent");
            let range = RangeRequest { key: "large".into(), ..Default::default() };
            for at in 0..8 {
                raw.send(&raw::call(2 * at + 1, RANGE, &range)).expect("sent");
            }
            std::thread::sleep(PAUSE);
            let mut received = 0;
            while received < 8 * MIB {
                let frame = raw.next(TIMEOUT).expect("in time").expect("open");
                assert_ne!(frame.kind, kind::RST_STREAM);
                received += frame.payload.len();
            }
        });
        scope.spawn(|| {
            let mut raw = Raw::plain(address);
            let ranges = [r#"{"request_range":{"key":"bGFyZ2U="}}"#; 7].join(",");
            let body = format!(r#"{{"success":[{ranges}]}}"#);
            let head = "POST /v3/kv/txn HTTP/1.1\r\nhost: x\r\nconnection: close";
            let request = format!("{head}\r\ncontent-length: {}\r\n\r\n{body}", body.len());
            raw.send(request.as_bytes()).expect("sent");
            std::thread::sleep(PAUSE);
            let response = raw.rest(TIMEOUT).expect("an end");
            assert!(
                response.len() > 9 * MIB && response.ends_with(b"}\r\n0\r\n\r\n"),
                "{}",
                response.len()
            );
        });
    });
    bystander.assert_fine("beside them");
    assert!(server.stop().success());
}

#[test]
fn unread_responses_are_bounded() {
    let _exclusive = one_flood_at_a_time();
    let directory = Directory::new();
    let server = start(&directory, &[]);
    put(&server, "large", MIB);
    let before = server.memory_bytes();
    let bystander = Bystander::start(&server.etcd);
    // A zero window and 200 MiB of responses.
    let mut raw = Raw::connect(&server.etcd, &[(raw::INITIAL_WINDOW, 0)]);
    let range = RangeRequest { key: "large".into(), ..Default::default() };
    for at in 0..200 {
        raw.send(&raw::call(2 * at + 1, RANGE, &range)).expect("sent");
    }
    // Fewer than ten responses are buffered.
    let mut refused = 0;
    while refused < 190 {
        let frame = raw.next(TIMEOUT).expect("in time").expect("open");
        match frame.kind {
            kind::RST_STREAM => {
                assert_eq!(frame.code(), raw::REFUSED_STREAM);
                refused += 1;
            }
            // A trailers-only "etcdserver: too many requests" response.
            kind::HEADERS if frame.flags & flag::END_STREAM != 0 => refused += 1,
            _ => {}
        }
        let grown = server.memory_bytes().saturating_sub(before);
        assert!(grown < SLACK, "{grown} bytes more");
    }
    bystander.assert_fine("beside them");
    assert!(server.stop().success());
}

#[test]
fn all_clients_together_hold_no_more_than_the_process_may() {
    let _exclusive = one_flood_at_a_time();
    let directory = Directory::new();
    let budget = 96 * MIB;
    let flag = format!("--max-held-bytes={budget}");
    let server = start(&directory, &[&flag]);
    put(&server, "large", MIB);
    let before = server.memory_bytes();
    let bystander = Bystander::start(&server.etcd);
    let range = RangeRequest { key: "large".into(), ..Default::default() };
    let mut connections = Vec::new();
    // Each connection may hold 8 MiB, so 200 would exceed 1 GB. Watches hold as much.
    for number in 0..200u32 {
        let mut raw = Raw::connect(&server.etcd, &[(raw::INITIAL_WINDOW, number % 2)]);
        for at in 0..20 {
            let bytes = match number % 2 {
                0 => raw::call(2 * at + 1, RANGE, &range),
                _ => watch(2 * at + 1, "large"),
            };
            // The connection may already have been refused.
            let _sent = raw.send(&bytes);
        }
        connections.push(raw);
        // Pace the requests, since they also cost CPU.
        std::thread::sleep(Duration::from_millis(20));
        let grown = server.memory_bytes().saturating_sub(before);
        assert!(grown < budget + SLACK, "{grown} bytes more with {number} connections");
    }
    bystander.assert_fine("beside them");
    let is_shed = |frame: &raw::Frame| {
        frame.kind == kind::RST_STREAM && frame.code() == raw::ENHANCE_YOUR_CALM
    };
    let has_lost_one = |raw: &mut Raw| {
        std::iter::from_fn(|| raw.next(Duration::from_millis(10)).ok()?)
            .any(|frame| is_shed(&frame))
    };
    wait_for("unread responses are reset when memory is short", || {
        connections.iter_mut().step_by(2).any(has_lost_one)
    });
    // New clients are served once the others are gone.
    drop(connections);
    wait_for("there is room again", || block_on(Client::try_connect(&server.etcd)).is_some());
    assert!(server.stop().success());
}

/// A watch stops reading when its first response meets the zero response window.
#[test]
fn requests_that_are_not_read_are_bounded() {
    let peak = fill_request_windows(|stream| watch(stream, "k"));
    assert!(peak > 32 * MIB, "the requests were read: the server grew by only {peak} bytes");
}

/// Empty requests have no response, so the server reads all 16 million.
#[test]
fn empty_requests_leave_time_for_others() {
    if !mainstay_tests::process::is_optimized() {
        let reason = "a debug build is too slow; `tests/run full` uses a release build";
        return mainstay_tests::skip("a flood of empty requests", reason);
    }
    fill_request_windows(|stream| {
        raw::frame(kind::HEADERS, flag::END_HEADERS, stream, &raw::call_block(WATCH))
    });
}

/// Opens streams and fills their request windows with small frames, which would cost
/// many times their size if each were retained. Returns the server's largest growth in bytes.
fn fill_request_windows(start_of_stream: fn(u32) -> Vec<u8>) -> usize {
    let _exclusive = one_flood_at_a_time();
    let directory = Directory::new();
    let server = start(&directory, &["--max-held-bytes=67108864"]);
    let before = server.memory_bytes();
    let bystander = Bystander::start(&server.etcd);
    let mut connections = Vec::new();
    let mut peak = 0;
    for _ in 0..40 {
        let mut raw = Raw::connect(&server.etcd, &[(raw::INITIAL_WINDOW, 0)]);
        let mut bytes = Vec::new();
        // Each stream's first window is 64 KiB.
        for stream in (1..64).step_by(2) {
            bytes.extend(start_of_stream(stream));
            bytes.extend(raw::frame(kind::DATA, 0, stream, &[0; 100]).repeat(650));
        }
        bytes.extend(raw::frame(kind::PING, 0, 0, &[7; 8]));
        // Pace the connections: wait until this one's data has been processed or refused.
        if raw.send(&bytes).is_ok() {
            raw.find(TIMEOUT, |frame| frame.kind == kind::PING && frame.flags & flag::ACK != 0);
        }
        connections.push(raw);
        let grown = server.memory_bytes().saturating_sub(before);
        assert!(grown < 64 * MIB + SLACK, "{grown} bytes more");
        peak = peak.max(grown);
    }
    bystander.assert_fine("beside them");
    assert!(server.stop().success());
    peak
}

#[test]
fn streams_and_requests_have_a_size() {
    let directory = Directory::new();
    let flags = ["--max-concurrent-streams=10", "--max-request-bytes=4194304"];
    let server = start(&directory, &flags);
    let mut raw = Raw::connect(&server.etcd, &[]);
    let settings = raw.find(TIMEOUT, |frame| frame.kind == kind::SETTINGS).expect("settings");
    assert!(settings.payload.chunks(6).any(|setting| setting == [0, 3, 0, 0, 0, 10]));
    for at in 0..11 {
        raw.send(&watch(2 * at + 1, "k")).expect("sent");
    }
    let reset = raw.find(TIMEOUT, |frame| frame.kind == kind::RST_STREAM).expect("refused");
    assert_eq!((reset.stream, reset.code()), (21, raw::REFUSED_STREAM));
    put(&server, "k", 3 * MIB);
    let request =
        PutRequest { key: "k".into(), value: vec![7; 4 * MIB].into(), ..Default::default() };
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        let refused = client.unary::<_, PutResponse>(PUT, &request).await.expect_err("too large");
        assert_eq!(
            (refused.code, refused.message.as_str()),
            (3, "etcdserver: request is too large")
        );
        let range = RangeRequest { key: "k".into(), ..Default::default() };
        let found: RangeResponse = client.unary(RANGE, &range).await.expect("read");
        assert_eq!(found.kvs[0].value.len(), 3 * MIB);
    });
    assert!(server.stop().success());
}

#[test]
fn too_many_header_fields_are_refused() {
    let directory = Directory::new();
    let server = start(&directory, &[]);
    let before = server.memory_bytes();
    // HTTP/2: headers that are small on the wire and large when decoded. The connection survives.
    let mut raw = Raw::connect(&server.etcd, &[]);
    let mut block = raw::call_block(RANGE);
    // One dynamic table entry, referenced 4,000 times.
    block.extend(b"\x40\x01a\x7f\x81\x1e");
    block.extend([b'x'; 4000]);
    block.extend([0xbe; 4000]);
    raw.send(&raw::frame(kind::HEADERS, 0, 1, &block[..8000])).expect("sent");
    raw.send(&raw::frame(kind::CONTINUATION, flag::END_HEADERS, 1, &block[8000..])).expect("sent");
    let response = raw.find(TIMEOUT, |frame| frame.kind == kind::HEADERS).expect("a response");
    assert!(
        String::from_utf8_lossy(&response.payload).contains("431") || response.payload.len() < 10
    );
    raw.send(&watch(3, "k")).expect("sent");
    let next = raw.find(TIMEOUT, |frame| frame.kind == kind::HEADERS && frame.stream == 3);
    assert!(next.is_some(), "the next call is served");
    // HTTP/1.1: an endless request head.
    let mut raw = Raw::plain(&server.etcd);
    raw.send(b"GET / HTTP/1.1\r\nhost: x\r\n").expect("sent");
    let mut writer = raw.duplicate();
    let writing = std::thread::spawn(move || {
        let field = format!("field: {}\r\n", "x".repeat(8000));
        while writer.send(field.as_bytes()).is_ok() {}
    });
    let output = raw.rest(TIMEOUT).expect("an end");
    assert!(output.is_empty() || output.starts_with(b"HTTP/1.1 431"), "{}", output.len());
    drop(raw);
    writing.join().expect("the writer ends");
    let grown = server.memory_bytes().saturating_sub(before);
    assert!(grown < SLACK, "{grown} bytes more");
    assert!(server.stop().success());
}
