//! Permission changes while etcd API streams are open.

use mainstay_proto::{election, kv, lease, lock, maintenance, watch};
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::users::{
    BAD_TOKEN, DENIED, FLAGS, NOBODY, auth, call, clients, failure, key, permission, put, read,
    revocation, write,
};
use mainstay_tests::wait::wait_for_async;

type WatchStream = mainstay_tests::grpc::Stream<watch::WatchRequest, watch::WatchResponse>;

async fn open_watch(client: &Client, from: &str, to: &str) -> (WatchStream, watch::WatchResponse) {
    let mut stream: WatchStream = client.stream("/etcdserverpb.Watch/Watch").await;
    let response = add_watch(&mut stream, from, to).await;
    (stream, response)
}

async fn add_watch(stream: &mut WatchStream, from: &str, to: &str) -> watch::WatchResponse {
    let range_end = key(to);
    let key = key(from);
    let create = watch::WatchCreateRequest { key, range_end, ..Default::default() };
    let request_union = Some(watch::WatchRequestUnion::Create(create));
    stream.send(&watch::WatchRequest { request_union });
    stream.next().await.expect("a response")
}

/// A cancel reason as etcd words it.
fn reason(code: &str, text: &str) -> String {
    format!("rpc error: code = {code} desc = {text}")
}

#[test]
fn watches_end_when_read_permission_is_revoked() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &FLAGS);
    block_on(async {
        let early = Client::connect(&server.etcd).await;
        let (mut before, created) = open_watch(&early, "b", "").await;
        assert!(created.created && !created.canceled);
        let (nobody, root, bob) = clients(&server).await;
        // A watch opened anonymously ends when authentication is enabled.
        let end = before.next().await.expect("an end");
        assert!(end.canceled && end.cancel_reason == reason("InvalidArgument", NOBODY), "{end:?}");

        for (client, from, to, code, text) in [
            (&nobody, "b", "", "InvalidArgument", NOBODY),
            (&nobody.with_token("nonsense"), "b", "", "Unauthenticated", BAD_TOKEN),
            (&bob, "z", "", "PermissionDenied", DENIED),
            (&bob, "a", "n", "PermissionDenied", DENIED),
            (&bob, "a", "\0", "PermissionDenied", DENIED),
            (&bob, "", "\0", "PermissionDenied", DENIED),
        ] {
            let (_stream, response) = open_watch(client, from, to).await;
            assert!(
                response.created && response.canceled && response.watch_id == -1,
                "{response:?}"
            );
            assert_eq!(response.cancel_reason, reason(code, text), "{from:?} {to:?}");
        }

        auth(&root, "RoleGrantPermission", &permission(0, "x", "")).await.expect("granted");
        let (mut idle, _) = open_watch(&bob, "a", "c").await;
        let remaining = add_watch(&mut idle, "x", "").await;
        assert!(remaining.created && !remaining.canceled);
        let (mut busy, _) = open_watch(&bob, "b", "").await;
        write(&root, "b").await.expect("written");
        for stream in [&mut idle, &mut busy] {
            assert_eq!(stream.next().await.expect("an event").events.len(), 1);
        }
        auth(&root, "RoleRevokePermission", &revocation("a", "m")).await.expect("revoked");
        // No later write is delivered: the next response is the cancellation.
        write(&root, "b").await.expect("written");
        for stream in [&mut idle, &mut busy] {
            let end = stream.next().await.expect("an end");
            assert!(end.canceled && end.events.is_empty(), "{end:?}");
            assert_eq!(end.cancel_reason, reason("PermissionDenied", DENIED));
        }
        // The stream continues with its remaining watcher.
        write(&root, "x").await.expect("written");
        let event = idle.next().await.expect("an event");
        assert_eq!((event.watch_id, event.events.len()), (remaining.watch_id, 1));
    });
    assert!(server.stop().success());
}

#[test]
fn revocation_ends_observe_and_keep_alive() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &FLAGS);
    block_on(async {
        let (_, root, bob) = clients(&server).await;
        let path = "etcdserverpb.Lease/LeaseGrant";
        let grant = lease::LeaseGrantRequest { ttl: 100, id: 9 };
        let _: lease::LeaseGrantResponse = call(&bob, path, grant).await.expect("a lease");
        let path = "etcdserverpb.KV/Put";
        let attached = kv::PutRequest { lease: 9, ..put("b") };
        let _: kv::PutResponse = call(&bob, path, attached).await.expect("attached");
        type KeepAlive = mainstay_tests::grpc::Stream<
            lease::LeaseKeepAliveRequest,
            lease::LeaseKeepAliveResponse,
        >;
        let keep_alive = "/etcdserverpb.Lease/LeaseKeepAlive";
        let mut lives: KeepAlive = bob.stream(keep_alive).await;
        lives.send(&lease::LeaseKeepAliveRequest { id: 9 });
        assert_eq!(lives.next().await.expect("a response").ttl, 100);

        let campaign = election::CampaignRequest { name: key("e"), lease: 0, value: key("1") };
        let path = "v3electionpb.Election/Campaign";
        let _: election::CampaignResponse = call(&bob, path, campaign).await.expect("elected");
        type Observe =
            mainstay_tests::grpc::Stream<election::LeaderRequest, election::LeaderResponse>;
        let request = election::LeaderRequest { name: key("e") };
        let mut leaders: Observe = bob.open("/v3electionpb.Election/Observe", &request).await;
        assert!(leaders.next().await.expect("a leader").kv.is_some());

        auth(&root, "RoleRevokePermission", &revocation("a", "m")).await.expect("revoked");
        lives.send(&lease::LeaseKeepAliveRequest { id: 9 });
        assert_eq!(lives.end().await.expect("a failure").message, DENIED);
        let proclaimed = read(&root, "e", "f").await.expect("the leader").kvs[0].clone();
        let rewrite = kv::PutRequest { key: proclaimed.key, value: key("2"), ..Default::default() };
        let _: kv::PutResponse =
            call(&root, "etcdserverpb.KV/Put", rewrite).await.expect("written");
        assert_eq!(leaders.end().await.expect("a failure").message, DENIED);
        // A missing lease has no keys to protect.
        for (client, id, ttl) in [(&root, 9, 100), (&bob, 10, 0)] {
            let mut lives: KeepAlive = client.stream(keep_alive).await;
            lives.send(&lease::LeaseKeepAliveRequest { id });
            assert_eq!(lives.next().await.expect("a response").ttl, ttl);
        }
    });
    assert!(server.stop().success());
}

#[test]
fn enabling_auth_ends_anonymous_streams() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &FLAGS);
    block_on(async {
        let early = Client::connect(&server.etcd).await;
        // More data than the stream's window and the server's buffers hold.
        for number in 0..32 {
            let value = vec![b'v'; 1 << 20].into();
            let large = kv::PutRequest { value, ..put(&format!("z/{number}")) };
            let _: kv::PutResponse =
                call(&early, "etcdserverpb.KV/Put", large).await.expect("written");
        }
        type Snapshot = mainstay_tests::grpc::Stream<
            maintenance::SnapshotRequest,
            maintenance::SnapshotResponse,
        >;
        let request = maintenance::SnapshotRequest {};
        // Use a separate connection, because the unread data fills its window.
        let reader = Client::connect(&server.etcd).await;
        let mut snapshot: Snapshot =
            reader.open("/etcdserverpb.Maintenance/Snapshot", &request).await;
        assert!(snapshot.next().await.expect("the beginning").remaining_bytes > 0);

        // A second lock request and a second candidate wait behind the first ones.
        let path = "v3lockpb.Lock/Lock";
        let name = || lock::LockRequest { name: key("l"), lease: 0 };
        let _: lock::LockResponse = call(&early, path, name()).await.expect("locked");
        let campaign = || election::CampaignRequest { name: key("e"), lease: 0, value: key("1") };
        let election = "v3electionpb.Election/Campaign";
        let _: election::CampaignResponse =
            call(&early, election, campaign()).await.expect("elected");
        let waits = early.clone();
        let stands = early.clone();
        let lock = tokio::spawn(async move {
            let response: Result<lock::LockResponse, _> = call(&waits, path, name()).await;
            failure(response)
        });
        let candidate = tokio::spawn(async move {
            let response: Result<election::CampaignResponse, _> =
                call(&stands, election, campaign()).await;
            failure(response)
        });
        wait_for_async("both stand in line", async || {
            read(&early, "a", "m").await.expect("read").kvs.len() == 4
        })
        .await;

        let (_nobody, root, _bob) = clients(&server).await;
        assert_eq!(lock.await.expect("a response"), NOBODY);
        assert_eq!(candidate.await.expect("a response"), NOBODY);
        wait_for_async("they have left the lines", async || {
            read(&root, "a", "m").await.expect("read").kvs.len() == 2
        })
        .await;
        assert_eq!(snapshot.end().await.expect("a failure").message, NOBODY);
    });
    assert!(server.stop().success());
}
