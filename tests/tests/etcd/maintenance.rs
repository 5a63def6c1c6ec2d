//! Automatic compaction, hashes and the maintenance of a standalone member.

use std::time::{Duration, Instant};

use mainstay_proto::cluster::{MemberListRequest, MemberListResponse, MemberUpdateRequest};
use mainstay_proto::kv::*;
use mainstay_proto::maintenance::*;
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for_async;

use crate::support::{COMPACT, RANGE, failure, put, status};

#[test]
fn history_is_compacted_by_time() {
    let directory = Directory::new();
    let server =
        Mainstay::store(directory.path(), &["--cores=2", "--auto-compaction-retention=1s"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        let request = |revision| RangeRequest { key: "k".into(), revision, ..Default::default() };
        let compacted = failure(11, "etcdserver: mvcc: required revision has been compacted");
        let mut writes = Vec::new();
        wait_for_async("a compaction", async || {
            let sent = Instant::now();
            let header = put(&client, "k", 1).await.expect("a put").header.expect("a header");
            writes.push((header.revision, sent));
            let old: Result<RangeResponse, _> = client.unary(RANGE, &request(2)).await;
            old == Err(compacted.clone())
        })
        .await;
        // Revisions younger than one second are retained.
        for (revision, sent) in writes {
            let read = client.unary::<_, RangeResponse>(RANGE, &request(revision)).await;
            let age = sent.elapsed();
            assert!(read.is_ok() || age > Duration::from_millis(900), "{age:?}: {read:?}");
        }
    });
}

#[test]
fn standalone_member_maintenance() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=2"]);
    let maintenance = |name: &str| format!("/etcdserverpb.Maintenance/{name}");
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        let own = status(&client).await;
        let member = own.header.expect("a header").member_id;
        assert_eq!((own.leader, own.is_learner), (member, false));
        assert!(own.db_size_quota > 0, "the memory budget gives a quota");
        assert!(own.version.starts_with("3.7.") && own.storage_version == "3.7.0");
        assert!(own.db_size > 0 && own.raft_index == own.raft_applied_index && own.raft_term > 0);

        let path = maintenance("MoveLeader");
        let to_itself = MoveLeaderRequest { target_id: member };
        client.unary::<_, MoveLeaderResponse>(&path, &to_itself).await.expect("it leads already");
        let response =
            client.unary::<_, MoveLeaderResponse>(&path, &MoveLeaderRequest { target_id: 5 }).await;
        assert_eq!(response, Err(failure(9, "etcdserver: bad leader transferee")));

        for (action, version, expected) in [
            (DowngradeAction::Validate, "3.6.0", Ok("3.7")),
            (DowngradeAction::Cancel, "", Ok("3.7")),
            (
                DowngradeAction::Validate,
                "3.5",
                Err(failure(3, "etcdserver: invalid downgrade target version")),
            ),
            (
                DowngradeAction::Enable,
                "soon",
                Err(failure(3, "etcdserver: wrong downgrade target version format")),
            ),
        ] {
            let request = DowngradeRequest { action: action.into(), version: version.to_owned() };
            let path = maintenance("Downgrade");
            let response = client.unary::<_, DowngradeResponse>(&path, &request);
            let response = response.await.map(|response| response.version);
            assert_eq!(response, expected.map(str::to_owned), "{request:?}");
        }

        let urls = vec!["http://elsewhere:2380".to_owned()];
        let update = |id| MemberUpdateRequest { id, peer_urls: urls.clone() };
        let path = "/etcdserverpb.Cluster/MemberUpdate";
        let response = client.unary::<_, MemberListResponse>(path, &update(12345)).await;
        assert_eq!(response, Err(failure(5, "etcdserver: member not found")));
        for path in [path, "/etcdserverpb.Cluster/MemberList"] {
            let response: MemberListResponse = if path.ends_with("List") {
                let request = MemberListRequest { linearizable: true };
                client.unary(path, &request).await.expect("a list")
            } else {
                client.unary(path, &update(member)).await.expect("an update")
            };
            assert_eq!(response.members.len(), 1);
            assert_eq!(response.members[0].peer_urls, urls, "{path}");
        }
    });
}

#[test]
fn hashes_tell_states_apart() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=2"]);
    let path = "/etcdserverpb.Maintenance/HashKV";
    let (hash, hash_after) = block_on(async {
        let client = Client::connect(&server.etcd).await;
        let hash = async |revision| -> HashKvResponse {
            client.unary(path, &HashKvRequest { revision }).await.expect("a hash")
        };
        let empty = hash(0).await;
        assert_eq!((empty.compact_revision, empty.hash_revision), (-1, 1));
        put(&client, "a", 10).await.expect("a put");
        let one = hash(0).await;
        put(&client, "b", 10).await.expect("a put");
        let two = hash(0).await;
        assert_eq!((two.hash_revision, two.header.expect("a header").revision), (3, 3));
        assert!(empty.hash != one.hash && one.hash != two.hash);
        let old = hash(2).await;
        assert_eq!((old.hash, old.hash_revision), (one.hash, 2));
        assert_eq!(old.header.expect("a header").revision, 3);
        let whole = "/etcdserverpb.Maintenance/Hash";
        let all: HashResponse = client.unary(whole, &HashRequest {}).await.expect("a hash");
        let request = CompactionRequest { revision: 3, physical: true };
        client.unary::<_, CompactionResponse>(COMPACT, &request).await.expect("a compaction");
        let after = hash(0).await;
        assert_eq!((after.hash, after.compact_revision), (two.hash, 3));
        for (revision, text) in [
            (2, "etcdserver: mvcc: required revision has been compacted"),
            (9, "etcdserver: mvcc: required revision is a future revision"),
        ] {
            let request = HashKvRequest { revision };
            let response = client.unary::<_, HashKvResponse>(path, &request).await;
            assert_eq!(response, Err(failure(11, text)), "{revision}");
        }
        (all.hash, after.hash)
    });
    assert!(server.stop().success());
    let server = Mainstay::store(directory.path(), &["--cores=1"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        let request = HashKvRequest { revision: 0 };
        let again: HashKvResponse = client.unary(path, &request).await.expect("a hash");
        assert_eq!((again.hash, hash), (hash_after, hash_after), "whatever the number of cores");
    });
}
