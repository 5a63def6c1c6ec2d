//! A small Kubernetes client for tests: JSON over HTTPS, as the administrator.

use std::fs;
use std::io::{Read as _, Write as _};
use std::path::Path;
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::tls::{self, Identity};

/// The timeout for the asynchronous effects of a write on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(20);

/// A server, accessed as its administrator.
#[derive(Debug, Clone)]
pub struct Api {
    address: String,
    authority: String,
    identity: Identity,
    response_timeout: Duration,
}

/// A response.
#[derive(Debug, Clone)]
pub struct Reply {
    pub status: u16,
    pub warnings: Vec<String>,
    pub body: Value,
}

impl Reply {
    /// The message of a `Status`.
    pub fn message(&self) -> &str {
        self.body["message"].as_str().unwrap_or_default()
    }
}

impl Api {
    /// `data_dir` is the server's: its certificates and its address are there.
    pub fn new(data_dir: &Path) -> Api {
        let read = |name: &str| fs::read_to_string(data_dir.join(name)).expect("a file");
        let config = read("admin.kubeconfig");
        let line = config.lines().find_map(|line| line.trim().strip_prefix("server:"));
        let url = line.expect("a kubeconfig names a server").trim().trim_matches('"');
        Api {
            address: url.strip_prefix("https://").expect("a URL").to_owned(),
            authority: read("pki/ca.crt"),
            identity: Identity { certificate: read("pki/admin.crt"), key: read("pki/admin.key") },
            response_timeout: TIMEOUT,
        }
    }

    /// A client that waits this long for a response.
    pub fn with_timeout(&self, response_timeout: Duration) -> Api {
        Api { response_timeout, ..self.clone() }
    }

    #[track_caller]
    pub fn get(&self, path: &str) -> Reply {
        self.call("GET", path, "", &Value::Null)
    }

    #[track_caller]
    pub fn post(&self, path: &str, body: &Value) -> Reply {
        self.call("POST", path, "application/json", body)
    }

    #[track_caller]
    pub fn put(&self, path: &str, body: &Value) -> Reply {
        self.call("PUT", path, "application/json", body)
    }

    #[track_caller]
    pub fn merge(&self, path: &str, patch: &Value) -> Reply {
        self.call("PATCH", path, "application/merge-patch+json", patch)
    }

    #[track_caller]
    pub fn delete(&self, path: &str) -> Reply {
        self.call("DELETE", path, "", &Value::Null)
    }

    /// Sends a request; a body of null is none.
    #[track_caller]
    pub fn call(&self, method: &str, path: &str, content_type: &str, body: &Value) -> Reply {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        self.send(method, path, [content_type, "application/json"], &body)
    }

    /// Sends any text, with these values of `Content-Type` and `Accept`.
    #[track_caller]
    pub fn send(
        &self,
        method: &str,
        path: &str,
        [content_type, accept]: [&str; 2],
        body: &str,
    ) -> Reply {
        read_reply(&self.exchange(method, path, [content_type, accept], body))
    }

    /// The whole response to a GET, with its head.
    #[track_caller]
    pub fn text(&self, path: &str) -> String {
        String::from_utf8_lossy(&self.exchange("GET", path, ["", "*/*"], "")).into_owned()
    }

    #[track_caller]
    fn exchange(
        &self,
        method: &str,
        path: &str,
        [content_type, accept]: [&str; 2],
        body: &str,
    ) -> Vec<u8> {
        let versions = rustls::ALL_VERSIONS;
        let stream = tls::connect(&self.address, &self.authority, Some(&self.identity), versions);
        let mut stream = stream.expect("a connection");
        stream.sock.set_read_timeout(Some(self.response_timeout)).expect("a socket");
        let length = body.len();
        let request = format!(
            "{method} {path} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\naccept: \
             {accept}\r\nuser-agent: test\r\ncontent-type: {content_type}\r\n\
             content-length: {length}\r\n\r\n{body}"
        );
        stream.write_all(request.as_bytes()).expect("sent");
        let mut response = Vec::new();
        // Not every server sends a TLS close_notify.
        let _ended = stream.read_to_end(&mut response);
        response
    }

    /// Repeats a request until its reply satisfies `condition`.
    #[track_caller]
    pub fn until(
        &self,
        condition: impl Fn(&Reply) -> bool,
        request_fn: impl Fn(&Api) -> Reply,
    ) -> Reply {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let reply = request_fn(self);
            if condition(&reply) {
                return reply;
            }
            assert!(Instant::now() < deadline, "still {} {}", reply.status, reply.body);
            std::thread::sleep(Duration::from_millis(50));
        }
    }
}

#[track_caller]
fn read_reply(response: &[u8]) -> Reply {
    let end = response.windows(4).position(|four| four == b"\r\n\r\n").expect("a head and a body");
    let head = String::from_utf8_lossy(&response[..end]).into_owned();
    let status = head.split(' ').nth(1).and_then(|code| code.parse().ok()).expect("a status");
    let value_of = |line: &str, name: &str| {
        let (own, value) = line.split_once(':')?;
        own.eq_ignore_ascii_case(name).then(|| value.trim().to_owned())
    };
    let is_chunked = head.lines().any(|line| {
        value_of(line, "transfer-encoding").is_some_and(|value| value.contains("chunked"))
    });
    let body = &response[end + 4..];
    let body = if is_chunked { join_chunks(body) } else { body.to_vec() };
    Reply {
        status,
        warnings: head.lines().filter_map(|line| value_of(line, "warning")).collect(),
        body: serde_json::from_slice(&body).unwrap_or(Value::Null),
    }
}

fn join_chunks(mut body: &[u8]) -> Vec<u8> {
    let mut joined = Vec::new();
    while let Some(end) = body.windows(2).position(|two| two == b"\r\n") {
        let size = std::str::from_utf8(&body[..end]).expect("a size");
        let size = usize::from_str_radix(size, 16).expect("a size");
        if size == 0 {
            break;
        }
        joined.extend_from_slice(&body[end + 2..end + 2 + size]);
        body = &body[end + 4 + size..];
    }
    joined
}
