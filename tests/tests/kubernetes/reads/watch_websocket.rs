//! Watches over WebSocket, as browsers make them.

use mainstay_tests::api::{Connection, Response};
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use crate::support::Server;

const MAPS: &str = "/api/v1/namespaces/default/configmaps";
const TEXT: u8 = 0x81;
const BINARY: u8 = 0x82;
const CLOSE: u8 = 0x88;

fn handshake(server: &Server, query: &str, headers: &str) -> (Connection, Response) {
    let headers = format!(
        "{headers}Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n\
         Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
    );
    let mut socket = server.api.connect();
    let response = socket.ask("GET", &format!("{MAPS}?watch=1&{query}"), &headers, None);
    (socket, response)
}

/// The first byte and the payload of a frame of less than 64 KiB.
fn frame(socket: &mut Connection) -> (u8, Vec<u8>) {
    let head = socket.receive(2).unwrap();
    let length = match head[1] {
        126 => u16::from_be_bytes(socket.receive(2).unwrap().try_into().unwrap()),
        short => short.into(),
    };
    (head[0], socket.receive(length.into()).unwrap())
}

fn create(server: &Server, name: &str) {
    let map = json!({"metadata": {"name": name, "labels": {"a": "b"}}, "data": {"text": "1\n2"}});
    server.api.connect().create(MAPS, &map);
}

#[test]
fn each_event_is_one_message() {
    let server = Server::start(&["--feature-gates=CBORServingAndStorage=true"]);
    create(&server, "first");
    create(&server, "second");
    let mut watches = [
        ("application/json", TEXT, &b"{\"type\":\"ADDED\""[..]),
        ("application/vnd.kubernetes.protobuf", BINARY, b"\x0a\x05ADDED"),
        ("application/cbor", BINARY, b"\xd9\xd9\xf7\xa2\x44type\x45ADDED"),
    ]
    .map(|(accept, kind, start)| {
        let headers = format!("Accept: {accept}\r\nSec-WebSocket-Protocol: any\r\n");
        let (socket, response) = handshake(&server, "labelSelector=a", &headers);
        assert_eq!(response.status, 101, "{}", response.text());
        assert_eq!(response.header("sec-websocket-protocol").as_deref(), Some("any"));
        (socket, kind, start)
    });
    create(&server, "third");
    for (socket, kind, start) in &mut watches {
        for name in ["first", "second", "third"] {
            let (found, event) = frame(socket);
            let text = String::from_utf8_lossy(&event);
            assert!(found == *kind && event.starts_with(start) && text.contains(name), "{text}");
            if found == TEXT {
                let event: Value = serde_json::from_slice(&event).unwrap();
                assert_eq!(event["object"]["data"]["text"], "1\n2");
            }
        }
    }
}

#[test]
fn either_side_ends_the_watch() {
    let server = Server::start(&[]);
    assert_eq!(handshake(&server, "labelSelector=!!", "").1.status, 400);
    let (mut expiring, _) = handshake(&server, "labelSelector=a&timeoutSeconds=1", "");
    assert_eq!(frame(&mut expiring).0, CLOSE);

    let is_watched = || {
        server.api.connect().get("/metrics").text().lines().any(|line| {
            line.starts_with("apiserver_longrunning_requests")
                && line.contains("configmaps")
                && !line.ends_with(" 0")
        })
    };
    let (mut socket, _) = handshake(&server, "labelSelector=a", "");
    assert!(is_watched());
    socket.send([CLOSE, 0x80, 0, 0, 0, 0]).unwrap();
    assert_eq!(frame(&mut socket).0, CLOSE);
    wait_for("the watch is released", || !is_watched());
}
