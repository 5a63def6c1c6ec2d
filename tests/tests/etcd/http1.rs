//! HTTP/1.1 framing and WebSocket, as Go's server and etcd's gateway have them.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use mainstay_tests::http::post;
use mainstay_tests::process::{Directory, Mainstay};

struct Connection(BufReader<TcpStream>);

impl Connection {
    fn open(server: &Mainstay) -> Connection {
        let stream = TcpStream::connect(&server.etcd).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
        Connection(BufReader::new(stream))
    }

    fn send(&mut self, bytes: &[u8]) {
        self.0.get_mut().write_all(bytes).unwrap();
    }

    fn bytes(&mut self, length: usize) -> Vec<u8> {
        let mut bytes = vec![0; length];
        self.0.read_exact(&mut bytes).unwrap();
        bytes
    }

    /// Reads a response and returns its head.
    fn response(&mut self) -> String {
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            assert_ne!(self.0.read_line(&mut head).unwrap(), 0, "closed after {head:?}");
        }
        let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
        self.bytes(length.map_or(0, |length| length.parse().unwrap()));
        head
    }

    /// Reads a WebSocket text message.
    fn message(&mut self) -> String {
        let length = match self.bytes(2)[..] {
            [0x81, 126] => u16::from_be_bytes(self.bytes(2).try_into().unwrap()),
            [0x81, length] => length.into(),
            ref other => panic!("{other:?}"),
        };
        String::from_utf8(self.bytes(length.into())).unwrap()
    }
}

#[test]
fn ambiguous_requests_are_refused() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &[]);
    for (lines, status) in [
        ("Host: a\r\nHost: b", " 400 "),
        ("Host: a/b", " 400 "),
        ("Host: a\r\nTransfer-Encoding: gzip, chunked", " 501 "),
    ] {
        let mut connection = Connection::open(&server);
        connection.send(format!("POST /v3/kv/range HTTP/1.1\r\n{lines}\r\n\r\n").as_bytes());
        let head = connection.response();
        assert!(head.contains(status) && head.contains("connection: close"), "{lines}: {head}");
    }
}

#[test]
fn a_refusal_keeps_the_connection_or_announces_its_end() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &[]);
    let mut connection = Connection::open(&server);
    let head = |bytes| format!("POST /none HTTP/1.1\r\nHost: x\r\nContent-Length: {bytes}\r\n\r\n");
    for _ in 0..3 {
        connection.send(&[head(200_000).into_bytes(), vec![b' '; 200_000]].concat());
        let response = connection.response();
        assert!(response.contains(" 404 ") && !response.contains("close"), "{response}");
    }
    connection.send(head(5_000_000).as_bytes());
    assert!(connection.response().contains("connection: close"));
}

#[test]
fn the_gateway_serves_v3beta_and_websocket() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &[]);
    let mut connection = Connection::open(&server);
    connection.send(
        b"GET /v3/watch HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\
          Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n",
    );
    assert!(connection.response().contains("s3pPLMBiTxaQ9kYGzzhZRbK+xOo="));
    let create = br#"{"create_request":{"key":"YQ=="}}"#;
    connection.send(&[&[0x81, 0x80 | create.len() as u8, 0, 0, 0, 0][..], create].concat());
    assert!(connection.message().contains(r#""created":true"#));
    assert_eq!(
        post(&server.etcd, "/v3beta/kv/put", r#"{"key":"YQ==","value":"Yg=="}"#).status,
        200
    );
    assert!(connection.message().contains(r#""value":"Yg==""#));
}
