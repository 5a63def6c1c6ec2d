//! Plain HTTP/1.1, one request to a connection.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

/// The timeout of a response on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(20);

/// A response, with its raw head.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HttpResponse {
    pub status: u16,
    pub head: String,
    pub body: String,
}

/// Gets a path of `address`, as in `127.0.0.1:2379`.
#[track_caller]
pub fn get(address: &str, path: &str) -> HttpResponse {
    get_as(address, path, "")
}

/// Like `get`, with extra header lines that each end in CRLF.
#[track_caller]
pub fn get_as(address: &str, path: &str, lines: &str) -> HttpResponse {
    let head = format!("GET {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n{lines}\r\n");
    exchange(address, &head)
}

/// Posts JSON to a path of `address`.
#[track_caller]
pub fn post(address: &str, path: &str, json: &str) -> HttpResponse {
    let length = json.len();
    let mut response = exchange(
        address,
        &format!(
            "POST {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Type: \
             application/json\r\nContent-Length: {length}\r\n\r\n{json}"
        ),
    );
    if response.head.contains("transfer-encoding: chunked") {
        response.body = joined_chunks(&response.body);
    }
    response
}

#[track_caller]
fn joined_chunks(mut rest: &str) -> String {
    let mut joined = String::new();
    loop {
        let (length, after) = rest.split_once("\r\n").expect("a whole response");
        let length = usize::from_str_radix(length, 16).expect("a chunk's length");
        if length == 0 {
            return joined;
        }
        joined += &after[..length];
        rest = &after[length + 2..];
    }
}

#[track_caller]
fn exchange(address: &str, request: &str) -> HttpResponse {
    let mut stream = TcpStream::connect(address).expect("the server listens");
    stream.set_read_timeout(Some(TIMEOUT)).expect("a socket");
    stream.write_all(request.as_bytes()).expect("sent");
    let mut received = Vec::new();
    stream.read_to_end(&mut received).expect("a response that ends");
    let text = String::from_utf8_lossy(&received).into_owned();
    let (head, body) = text.split_once("\r\n\r\n").expect("a head and a body");
    let status = head.split(' ').nth(1).and_then(|code| code.parse().ok()).expect("a status");
    HttpResponse { status, head: head.to_owned(), body: body.to_owned() }
}
