//! Startup, graceful shutdown and GOAWAY, as seen by clients behind a load balancer.

use std::net::TcpStream;
use std::time::{Duration, Instant};

use mainstay_tests::api::{ApiServer, Connection};
use mainstay_tests::cluster::free_port;
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::raw::{self, flag, kind};
use mainstay_tests::wait::{Wait, wait_for};
use serde_json::json;

use crate::support::{Server, read_events};

const MAPS: &str = "/api/v1/namespaces/default/configmaps";

#[test]
fn early_readiness_check_waits_for_startup() {
    let directory = Directory::new();
    let port = free_port();
    let address = format!("127.0.0.1:{port}");
    let flag = format!("--secure-port={port}");
    std::thread::scope(|scope| {
        let starting = scope.spawn(|| Mainstay::serve(directory.path(), &["--cores=1", &flag]));
        let has_certificates = || directory.path().join("admin.kubeconfig").exists();
        Wait::EAGER
            .until("it listens", || has_certificates() && TcpStream::connect(&address).is_ok());
        let mut connection = ApiServer::at(&address, directory.path()).connect();
        let sent_at = Instant::now();
        let response = connection.get("/readyz");
        // On a busy machine, startup may take longer than the check waits.
        let waited = sent_at.elapsed();
        assert!(response.status == 200 || waited >= Duration::from_millis(250), "{waited:?}");
        assert!(starting.join().expect("it starts").stop().success());
    });
}

#[test]
fn graceful_shutdown_drains_requests() {
    let directory = Directory::new();
    let flags = ["--cores=1", "--shutdown-delay-duration=5s", "--shutdown-send-retry-after"];
    let server = Mainstay::serve(directory.path(), &flags);
    let api = ApiServer::of(&server, directory.path());
    let mut writer = api.connect();
    let mut reader = api.connect();
    // A request in flight, whose body is incomplete.
    let map = json!({"metadata": {"name": "slow"}}).to_string();
    let (first, rest) = map.split_at(10);
    writer.begin("POST", MAPS, "Content-Type: application/json\r\n", map.len()).expect("sent");
    writer.send(first).expect("sent");
    assert_eq!(reader.get("/readyz").status, 200);

    let begun = Instant::now();
    server.signal("TERM");
    wait_for("load balancers are told", || reader.get("/readyz").status != 200);
    assert_eq!(reader.get(MAPS).status, 200, "and everybody is served as before");

    // After the delay, new requests are rejected.
    let refused = wait_for("nothing new begins", || {
        Some(reader.get(MAPS)).filter(|response| response.status != 200)
    });
    assert!(begun.elapsed() > Duration::from_millis(4900), "{:?}", begun.elapsed());
    assert_eq!(refused.status, 429, "{refused:?}");
    assert_eq!(refused.text(), "The apiserver is shutting down, please try again later.\n");
    assert_eq!(refused.header("retry-after").as_deref(), Some("5"));
    assert_eq!(refused.header("connection").as_deref(), Some("close"));
    assert_eq!(api.connect().get("/livez").status, 200, "whoever looks after it is answered");

    // The request in flight completes, and then the server exits.
    writer.send(rest).expect("sent");
    assert_eq!(writer.answer().expect("a response").status, 201);
    assert!(server.end().success());
}

/// Stops a server while a request waits for the rest of its body.
fn assert_running_request_finishes(server: Mainstay, api: &ApiServer) {
    let mut writer = api.connect();
    let mut reader = api.connect();
    let map = json!({"metadata": {"name": "slow"}}).to_string();
    let lines = "Content-Type: application/json\r\nExpect: 100-continue\r\n";
    writer.begin("POST", MAPS, lines, map.len()).unwrap();
    writer.send("").unwrap();
    assert_eq!(writer.answer().unwrap().status, 100, "the request is running");
    assert_eq!(reader.get(MAPS).status, 200);
    let address = reader.peer_address();

    server.signal("TERM");
    wait_for("the listener is closed", || TcpStream::connect(address).is_err());
    let refused = reader.get(MAPS);
    assert_eq!((refused.status, refused.header("retry-after").as_deref()), (503, Some("1")));
    // Longer than the three seconds that connections get at the very end.
    std::thread::sleep(Duration::from_millis(3500));
    writer.send(&map).unwrap();
    assert_eq!(writer.answer().unwrap().status, 201);
    assert!(server.end().success());
}

#[test]
fn a_stop_signal_lets_running_requests_finish() {
    let server = Server::start(&["--cores=2"]);
    assert_running_request_finishes(server.process, &server.api);
}

#[test]
fn a_server_on_an_external_etcd_lets_running_requests_finish() {
    let data = Directory::new();
    let directory = Directory::new();
    let store = Mainstay::store(data.path(), &["--cores=1"]);
    let server = Mainstay::apiserver(directory.path(), &store.etcd, &["--cores=1"]);
    let api = ApiServer::of(&server, directory.path());
    assert_running_request_finishes(server, &api);
}

#[test]
fn a_request_that_never_finishes_delays_a_stop_only_until_its_timeout() {
    let server = Server::start(&["--cores=1", "--request-timeout=2s"]);
    let mut writer = server.api.connect();
    writer.begin("POST", MAPS, "Content-Type: application/json\r\n", 100).unwrap();
    writer.send("{").unwrap();
    assert!(server.process.stop().success());
}

#[test]
fn watches_end_one_after_another_within_the_grace_period() {
    const WATCHES: u32 = 100;
    let server = Server::start(&["--cores=1", "--shutdown-watch-termination-grace-period=10m"]);
    let open = |_| {
        let mut watch = server.api.connect();
        let path = "/api/v1/namespaces?watch=1&fieldSelector=metadata.name%3Ddefault";
        watch.begin("GET", path, "", 0).unwrap();
        watch.send("").unwrap();
        read_events(&mut watch, 1);
        watch
    };
    let watches: Vec<Connection> = (0..WATCHES).map(open).collect();
    let begun = Instant::now();
    server.process.signal("TERM");
    for mut watch in watches {
        assert_eq!(watch.receive(5).unwrap(), b"0\r\n\r\n", "it ends cleanly");
    }
    // They end at 200 a second, and the server does not wait for the rest of the period.
    assert!(begun.elapsed() >= Duration::from_millis(5) * (WATCHES - 1), "{:?}", begun.elapsed());
    assert!(server.process.end().success());
}

/// Reads one HTTP/2 frame: type, flags and payload.
fn frame(connection: &mut Connection) -> (u8, u8, Vec<u8>) {
    let head = connection.receive(9).expect("a frame");
    let length = u32::from_be_bytes([0, head[0], head[1], head[2]]);
    (head[3], head[4], connection.receive(length as usize).expect("all of it"))
}

#[test]
fn goaway_chance_sends_goaway() {
    // At a chance of 1 in 50, 2,000 requests without a GOAWAY are practically impossible.
    const REQUESTS: u32 = 2000;
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &["--cores=1", "--goaway-chance=0.02"]);
    let mut connection = ApiServer::of(&server, directory.path()).connect();
    connection.send("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").expect("sent");
    connection.send(raw::settings(&[])).expect("sent");
    // GET and https from the static table, and the rest as literals without indexing.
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
                    // The error code is NO_ERROR, so requests in flight complete normally.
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
