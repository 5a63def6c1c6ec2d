//! etcd's security advisories, as far as no other test covers them. SECURITY.md lists all.

use std::io::Read as _;
use std::net::TcpStream;
use std::time::Duration;

use mainstay_proto::{kv, lease, watch};
use mainstay_tests::grpc::{Client, Stream, block_on};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::tls::{self, Authority};
use mainstay_tests::users::{
    BAD_TOKEN, DENIED, FLAGS, NOBODY, auth, call, clients, failure, key, permission, put,
};

/// Grants lease 7 and attaches the key `z`, for which bob has no permission.
async fn lease_of_root(root: &Client) {
    let grant = lease::LeaseGrantRequest { ttl: 100, id: 7 };
    let _: lease::LeaseGrantResponse =
        call(root, "etcdserverpb.Lease/LeaseGrant", grant).await.unwrap();
    let attached = kv::PutRequest { lease: 7, ..put("z") };
    let _: kv::PutResponse = call(root, "etcdserverpb.KV/Put", attached).await.unwrap();
}

/// CVE-2026-33413
#[test]
fn renewing_a_lease_requires_write_permission_for_its_keys() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &FLAGS);
    block_on(async {
        let (nobody, root, bob) = clients(&server).await;
        lease_of_root(&root).await;
        auth(&root, "RoleGrantPermission", &permission(0, "z", "")).await.unwrap();
        let stale = nobody.with_token("nonsense");
        for (client, id, expected) in
            [(&nobody, 7, NOBODY), (&nobody, 8, NOBODY), (&stale, 7, BAD_TOKEN), (&bob, 7, DENIED)]
        {
            let mut stream: Stream<_, lease::LeaseKeepAliveResponse> =
                client.stream("/etcdserverpb.Lease/LeaseKeepAlive").await;
            stream.send(&lease::LeaseKeepAliveRequest { id });
            let headers = stream.response().await.unwrap().headers();
            assert!(headers.contains_key("grpc-status"), "the refusal is one frame");
            assert_eq!(stream.next().await, None, "{expected}");
            assert_eq!(stream.end().await.unwrap().message, expected);
        }
    });
}

/// CVE-2026-33343 and CVE-2026-44283
#[test]
fn a_put_in_a_transaction_needs_the_permissions_of_a_plain_one() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &FLAGS);
    block_on(async {
        let (_, root, bob) = clients(&server).await;
        lease_of_root(&root).await;
        auth(&root, "RoleGrantPermission", &permission(1, "w", "")).await.unwrap();
        let around = |request| kv::TxnRequest {
            success: vec![kv::RequestOp { request: Some(request) }],
            ..Default::default()
        };
        for (request, expected) in [
            (put("w"), ""),
            (put("z"), DENIED),
            (kv::PutRequest { prev_kv: true, ..put("w") }, DENIED),
            (kv::PutRequest { lease: 7, ..put("b") }, DENIED),
        ] {
            let outer = around(kv::Request::Put(request));
            for transaction in [outer.clone(), around(kv::Request::Txn(outer))] {
                let response: Result<kv::TxnResponse, _> =
                    call(&bob, "etcdserverpb.KV/Txn", transaction.clone()).await;
                assert_eq!(failure(response), expected, "{transaction:?}");
            }
        }
    });
}

/// GHSA-xg4h-6gfc-h4m8
#[test]
fn permission_for_one_key_allows_no_watch_from_that_key_on() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &FLAGS);
    block_on(async {
        let (_, root, bob) = clients(&server).await;
        auth(&root, "RoleGrantPermission", &permission(0, "x", "")).await.unwrap();
        let mut stream: Stream<_, watch::WatchResponse> =
            bob.stream("/etcdserverpb.Watch/Watch").await;
        for (range_end, is_refused) in [("", false), ("\0", true)] {
            let range_end = key(range_end);
            let key = key("x");
            let create = watch::WatchCreateRequest { key, range_end, ..Default::default() };
            let request_union = Some(watch::WatchRequestUnion::Create(create));
            stream.send(&watch::WatchRequest { request_union });
            assert_eq!(stream.next().await.unwrap().canceled, is_refused);
        }
    });
}

/// GHSA-3wh4-j44w-pg92 and GHSA-6vch-q96h-7gc3
#[test]
fn a_separate_grpc_listener_refuses_revoked_and_silent_clients() {
    let directory = Directory::new();
    let authority = Authority::new("test CA");
    let identity = authority.sign("server", &["localhost", "127.0.0.1"], 1);
    let file = |flag: &str, content: &str| {
        format!("--{flag}={}", tls::replace(&directory.path().join(flag), content).display())
    };
    let flags = [
        "--cores=1",
        "--listen-client-urls=https://127.0.0.1:0",
        "--listen-client-http-urls=https://127.0.0.1:0",
        &file("cert-file", &identity.certificate),
        &file("key-file", &identity.key),
        &file("trusted-ca-file", &authority.pem),
        &file("client-crl-file", &authority.revoke(&[30])),
    ];
    let server = Mainstay::store(&directory.path().join("data"), &flags);
    let mut silent = TcpStream::connect(&server.etcd).unwrap();
    for (serial, is_served) in [(20, true), (30, false)] {
        let client = authority.sign("client", &[], serial);
        let response = tls::get(&server.etcd, "/version", &authority.pem, Some(&client));
        assert_eq!(response.is_ok(), is_served, "serial {serial}");
    }
    silent.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
    silent.read_to_end(&mut Vec::new()).expect("the server closes the connection");
}
