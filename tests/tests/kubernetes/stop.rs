//! How the server begins, and how it and its connections end, so that clients behind a load balancer notice nothing.

use std::net::TcpStream;
use std::time::{Duration, Instant};

use mainstay_tests::api::{Connection, Door};
use mainstay_tests::cluster::free_port;
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::raw::{self, flag, kind};
use serde_json::json;

const MAPS: &str = "/api/v1/namespaces/default/configmaps";
const PATIENCE: Duration = Duration::from_secs(30);

#[test]
fn who_asks_early_whether_it_is_ready_is_not_told_no_at_once() {
    let (directory, port) = (Directory::new(), free_port());
    let (address, flag) = (format!("127.0.0.1:{port}"), format!("--secure-port={port}"));
    std::thread::scope(|scope| {
        let starting = scope.spawn(|| Mainstay::serve(directory.path(), &["--cores=1", &flag]));
        let begun = Instant::now();
        let has_certificates = || directory.path().join("admin.kubeconfig").exists();
        while !has_certificates() || TcpStream::connect(&address).is_err() {
            assert!(begun.elapsed() < PATIENCE, "it listens");
            std::thread::sleep(Duration::from_millis(1));
        }
        let mut connection = Door::at(&address, directory.path()).connect();
        let asked = Instant::now();
        let answer = connection.get("/readyz");
        // On a busy machine a start may take longer than a check waits.
        let waited = asked.elapsed();
        assert!(answer.status == 200 || waited >= Duration::from_millis(250), "{waited:?}");
        assert!(starting.join().expect("it starts").stop().success());
    });
}

#[test]
fn a_stop_is_announced_and_lets_requests_end() {
    let directory = Directory::new();
    let flags = ["--cores=1", "--shutdown-delay-duration=3s", "--shutdown-send-retry-after"];
    let server = Mainstay::serve(directory.path(), &flags);
    let door = Door::of(&server, directory.path());
    let (mut writer, mut reader) = (door.connect(), door.connect());
    // A request that takes its time: its body is not complete yet.
    let map = json!({"metadata": {"name": "slow"}}).to_string();
    let (first, rest) = map.split_at(10);
    writer.begin("POST", MAPS, "Content-Type: application/json\r\n", map.len()).expect("sent");
    writer.send(first).expect("sent");
    assert_eq!(reader.get("/readyz").status, 200);

    server.signal("TERM");
    let begun = Instant::now();
    while reader.get("/readyz").status == 200 {
        assert!(begun.elapsed() < PATIENCE, "load balancers are told");
        std::thread::sleep(Duration::from_millis(10));
    }
    assert_eq!(reader.get(MAPS).status, 200, "and everybody is served as before");

    // The delay is over: new requests are sent elsewhere.
    let refused = loop {
        let answer = reader.get(MAPS);
        if answer.status != 200 {
            break answer;
        }
        assert!(begun.elapsed() < PATIENCE, "nothing new begins");
        std::thread::sleep(Duration::from_millis(50));
    };
    assert!(begun.elapsed() > Duration::from_secs(2), "{:?}", begun.elapsed());
    assert_eq!(refused.status, 429, "{refused:?}");
    assert_eq!(refused.text(), "The apiserver is shutting down, please try again later.\n");
    assert_eq!(refused.header("retry-after").as_deref(), Some("5"));
    assert_eq!(refused.header("connection").as_deref(), Some("close"));
    assert_eq!(door.connect().get("/livez").status, 200, "whoever looks after it is answered");

    // What had begun ends well, and then so does the server.
    writer.send(rest).expect("sent");
    assert_eq!(writer.answer().expect("an answer").status, 201);
    assert!(server.end().success());
}

/// Reads one frame of HTTP/2: its kind, its flags, and what it holds.
fn frame(connection: &mut Connection) -> (u8, u8, Vec<u8>) {
    let head = connection.receive(9).expect("a frame");
    let length = u32::from_be_bytes([0, head[0], head[1], head[2]]);
    (head[3], head[4], connection.receive(length as usize).expect("all of it"))
}

#[test]
fn clients_are_asked_to_connect_anew_now_and_then() {
    // One in fifty: that two thousand requests pass by is as likely as nothing else in these tests.
    const REQUESTS: u32 = 2000;
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &["--cores=1", "--goaway-chance=0.02"]);
    let mut connection = Door::of(&server, directory.path()).connect();
    connection.send("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").expect("sent");
    connection.send(raw::settings(&[])).expect("sent");
    // GET, https, and the rest as literals that nobody remembers.
    let mut head = vec![0x82, 0x87, 0x04, 6];
    head.extend(b"/livez");
    head.extend([0x01, 1, b'x']);
    for number in 0..REQUESTS {
        let ends = flag::END_HEADERS | flag::END_STREAM;
        let request = raw::frame(kind::HEADERS, ends, 2 * number + 1, &head);
        connection.send(request).expect("sent");
        loop {
            match frame(&mut connection) {
                (kind::GOAWAY, _, payload) => {
                    // No error: what is under way ends as always.
                    assert_eq!(payload[4..8], [0; 4], "{payload:?}");
                    return;
                }
                (kind::DATA | kind::HEADERS, flags, _) if flags & flag::END_STREAM != 0 => break,
                _ => {}
            }
        }
    }
    panic!("nobody was asked in {REQUESTS} requests");
}
