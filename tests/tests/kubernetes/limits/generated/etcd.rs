//! Every gRPC method and every path of the JSON gateway, as a user with rights to some keys, and as
//! root where that user is denied.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpStream};
use std::time::Duration;

use bytes::Bytes;
use mainstay_etcd::{Kind, Method, gateway_paths};
use mainstay_net::grpc::frame;
use mainstay_proto::kv::{DeleteRangeRequest, Request, RequestOp, TxnRequest};
use mainstay_proto::watch::{WatchCreateRequest, WatchRequest, WatchRequestUnion, WatchResponse};
use mainstay_tests::cpu_time::wait_until_idle;
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::users::{self, DENIED, key};
use prost::Message;
use prost::encoding::{WireType, encode_key, encode_varint};

use super::shapes::{list, members, nested};
use super::{Choose as _, Run};

/// Nearly the default of `--max-request-bytes`.
const LARGEST_BYTES: usize = 1_500_000;

const HEADERS: [(&str, &str); 2] = [("content-type", "application/grpc"), ("te", "trailers")];

/// A length-delimited field.
fn field(tag: u32, content: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::new();
    encode_key(tag, WireType::LengthDelimited, &mut bytes);
    encode_varint(content.len() as u64, &mut bytes);
    [&bytes, content].concat()
}

/// A transaction of this many transactions of 60 operations, in groups of 30.
fn transaction(count: usize, operation: impl Fn(usize) -> Request) -> TxnRequest {
    let of = |success: Vec<Request>| TxnRequest {
        success: success.into_iter().map(|one| RequestOp { request: Some(one) }).collect(),
        ..TxnRequest::default()
    };
    let inner =
        |outer: usize| Request::Txn(of((0..60).map(|one| operation(outer * 60 + one)).collect()));
    let inner: Vec<Request> = (0..count).map(inner).collect();
    of(inner.chunks(30).map(|group| Request::Txn(of(group.to_vec()))).collect())
}

struct Callers<'a> {
    run: &'a Run,
    /// The user's client and token, and root's.
    all: [(Client, String); 2],
}

impl Callers<'_> {
    /// Returns the error's text, if there is one.
    async fn call(&self, method: Method, message: &[u8], what: &str) -> String {
        let path = format!("/{}/{}", method.service(), method.name());
        let may_wait =
            method.kind() != Kind::Unary || matches!(method, Method::Lock | Method::Campaign);
        let mut error = String::new();
        for (client, _) in &self.all {
            let calling = client.raw(&path, &HEADERS, frame(message));
            let patience = Duration::from_millis(if may_wait { 100 } else { 600_000 });
            let response = tokio::time::timeout(patience, calling).await.ok();
            error = response.and_then(|one| one.failure()).map_or(String::new(), |one| one.message);
            self.run.sent(&format!("{path}, {} bytes, {what}: {error:.40}", message.len()));
            if error != DENIED {
                break;
            }
        }
        error
    }

    /// Returns the beginning of the response.
    fn post(&self, path: &str, body: &str) -> String {
        let mut status = [0; 12];
        for (_, token) in &self.all {
            let mut stream = TcpStream::connect(&self.run.server.process.etcd).unwrap();
            let may_wait =
                ["watch", "lock", "campaign", "observe"].iter().any(|end| path.ends_with(end));
            stream.set_read_timeout(may_wait.then_some(Duration::from_millis(100))).unwrap();
            let length = body.len();
            let head = format!(
                "POST {path} HTTP/1.1\r\nHost: localhost\r\nAuthorization: {token}\r\nContent-Length: {length}\r\n\r\n"
            );
            let _refused = stream.write_all([&head, body].concat().as_bytes());
            let _waiting = stream.read_exact(&mut status);
            let _closed = stream.shutdown(Shutdown::Both);
            self.run.sent(&format!("{path}, {length} bytes, {body:.24}"));
            if !status.ends_with(b"403") {
                break;
            }
        }
        String::from_utf8_lossy(&status).into_owned()
    }

    async fn enable_authentication(&self) {
        assert_eq!(self.call(Method::AuthEnable, &[], "again").await, "");
    }
}

async fn log_in(run: &Run, nobody: &Client) -> [(Client, String); 2] {
    run.sent("logging in");
    let bob = users::log_in(nobody, "bob", "bp").await.unwrap();
    let root = users::log_in(nobody, "root", "rp").await.unwrap();
    [bob, root].map(|token| (nobody.with_token(&token), token))
}

async fn use_many_keys(callers: &Callers<'_>) {
    let transactions = if callers.run.is_long { 20 } else { 5 };
    for first in 0..transactions {
        let puts =
            transaction(300, |number| Request::Put(users::put(&format!("b{first}-{number}"))));
        assert_eq!(callers.call(Method::Txn, &puts.encode_to_vec(), "puts").await, "");
    }
    let ranges =
        transaction(900, |number| Request::Range(users::range(&format!("b0-{number}"), "")));
    assert_eq!(callers.call(Method::Txn, &ranges.encode_to_vec(), "ranges").await, "");
    let all = users::range("b", "c");
    let sorted = mainstay_proto::kv::RangeRequest { sort_order: 2, sort_target: 3, ..all.clone() };
    for (method, range) in
        [(Method::Range, &all), (Method::Range, &sorted), (Method::RangeStream, &all)]
    {
        assert_eq!(callers.call(method, &range.encode_to_vec(), "all keys").await, "");
    }
    let success = vec![RequestOp { request: Some(Request::Range(all)) }; 2];
    let twice = TxnRequest { success, ..TxnRequest::default() };
    assert_eq!(callers.call(Method::Txn, &twice.encode_to_vec(), "all keys").await, "");
    let range = r#""key":"Yg==","range_end":"Yw==""#;
    assert_eq!(callers.post("/v3/kv/range", &format!("{{{range}}}")), "HTTP/1.1 200");
    callers.post("/v3/watch", &format!(r#"{{"create_request":{{{range},"start_revision":1}}}}"#));
    let deletion = DeleteRangeRequest { key: key("b"), range_end: key("c"), prev_kv: true };
    let watcher = Client::connect(&callers.run.server.process.etcd).await;
    let watcher = watcher.with_token(&callers.all[1].1);
    let mut watch =
        watcher.stream::<WatchRequest, WatchResponse>("/etcdserverpb.Watch/Watch").await;
    let key = deletion.key.clone();
    let range_end = deletion.range_end.clone();
    let create =
        WatchCreateRequest { key, range_end, prev_kv: true, fragment: true, ..Default::default() };
    watch.send(&WatchRequest { request_union: Some(WatchRequestUnion::Create(create)) });
    assert!(watch.next().await.unwrap().created);
    assert_eq!(callers.call(Method::DeleteRange, &deletion.encode_to_vec(), "all keys").await, "");
    assert!(!watch.next().await.unwrap().events.is_empty());
    callers.run.sent("a watch of that deletion");
}

#[test]
fn no_call_holds_the_executor() {
    let run = Run::start(&["--bcrypt-cost=4"]);
    block_on(async {
        let (nobody, ..) = users::clients(&run.server.process).await;
        let mut callers = Callers { run: &run, all: log_in(&run, &nobody).await };
        use_many_keys(&callers).await;
        let tag = || 1 + run.below(4) as u32;
        let bytes = || (4 * run.bytes()).min(LARGEST_BYTES);
        // A transaction whose first operation is a transaction.
        let deep = (0..2000).fold(Vec::new(), |inner, _| field(2, &field(4, &inner)));
        for &method in Method::ALL {
            let large = field(tag(), &Bytes::from(vec![b'a'; bytes()]));
            let tags = if method == Method::Txn { vec![1, 2, 3] } else { vec![tag()] };
            let wide_bytes = if method == Method::Txn { LARGEST_BYTES } else { bytes() };
            let wide = tags.into_iter().map(|tag| (field(tag, &[]).repeat(wide_bytes / 2), "wide"));
            for (message, what) in wide.chain([(large, "large"), (deep.clone(), "deep")]) {
                callers.call(method, &message, what).await;
            }
            if method == Method::AuthDisable {
                callers.enable_authentication().await;
                callers.all = log_in(&run, &nobody).await;
            }
        }
        for path in gateway_paths() {
            let name = run.pick(&["key", "name", "success", "compare", "peerURLs"]);
            let value = match (run.below(4), *path) {
                (_, "/v3/kv/txn") => format!(r#"[],"failure":{}"#, list(2 * LARGEST_BYTES, "{}")),
                (0, _) => list(bytes(), run.pick(&["{}", "\"\""])),
                (1, _) => members(bytes(), "0"),
                (2, _) => nested(bytes() / 6, "0"),
                _ => format!("\"{}\"", "YWFh".repeat(bytes() / 4)),
            };
            callers.post(path, &format!("{{\"{name}\":{value}}}"));
            if path.ends_with("disable") {
                callers.enable_authentication().await;
                callers.all = log_in(&run, &nobody).await;
            }
        }
        wait_until_idle(run.server.process.pid());
        // The metrics are open without authentication.
        assert_eq!(callers.call(Method::AuthDisable, &[], "the end").await, "");
    });
    run.finish();
}
