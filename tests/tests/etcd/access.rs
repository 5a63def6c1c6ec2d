//! What web pages may do at the etcd API.

use std::io::Write as _;
use std::net::TcpStream;

use mainstay_tests::http::{get, get_as, post};
use mainstay_tests::process::{Directory, Mainstay};

#[test]
fn web_pages_need_cors_and_a_known_host() {
    let directory = Directory::new();
    let flags = ["--cors=https://console.test", "--host-whitelist=x"];
    let server = Mainstay::store(directory.path(), &flags);
    let foreign = get_as(&server.etcd, "/version", "Origin: https://other.test\r\n");
    assert!(foreign.status == 403 && foreign.body.contains("--cors"), "{foreign:?}");
    let listed = get_as(&server.etcd, "/version", "Origin: https://console.test\r\n");
    assert!(
        listed.head.contains("access-control-allow-origin: https://console.test"),
        "{listed:?}"
    );
    drop(server);
    let server = Mainstay::store(directory.path(), &["--host-whitelist=localhost"]);
    assert_eq!(post(&server.etcd, "/v3/kv/put", r#"{"key":"YQ=="}"#).status, 421);
}

#[test]
fn the_gateway_can_be_turned_off() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--enable-grpc-gateway=false"]);
    assert_eq!(post(&server.etcd, "/v3/kv/put", r#"{"key":"YQ=="}"#).status, 404);
    assert_eq!(get(&server.etcd, "/health").status, 200);
}

#[test]
fn a_listener_that_checks_the_local_user_needs_a_known_host() {
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &[]);
    let mut stream = TcpStream::connect(&server.etcd).unwrap();
    let request = "GET /usage HTTP/1.1\r\nHost: rebound.test\r\nConnection: close\r\n\r\n";
    stream.write_all(request.as_bytes()).unwrap();
    assert!(std::io::read_to_string(stream).unwrap().starts_with("HTTP/1.1 421"));
}
