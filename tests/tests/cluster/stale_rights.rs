//! A member that lags decides nothing by the users, roles and admission rules that it still has.

use std::pin::pin;
use std::time::Duration;

use futures_util::future::{Either, join_all, select};
use mainstay_proto::auth::{
    AuthDisableRequest, AuthEnableRequest, AuthRoleAddRequest, AuthUserListRequest,
};
use mainstay_proto::lease::{
    LeaseGrantRequest, LeaseGrantResponse, LeaseKeepAliveRequest, LeaseKeepAliveResponse,
};
use mainstay_tests::cluster::scenario::one_at_a_time;
use mainstay_tests::cluster::{Cluster, Kind, NetworkKind, Options};
use mainstay_tests::grpc::{Client, Failure, block_on};
use mainstay_tests::users::{
    DENIED, FLAGS, NOBODY, auth, call, failure, grant, log_in, permission, read, revocation, user,
    write,
};
use serde_json::json;

use crate::support::wait_for;
use crate::workload::{self, Namespace, delete, merge, pod, set_round_trip};

/// How late the leader's messages reach the lagging member.
const LAG: Duration = Duration::from_millis(400);

/// Returns the cluster, its leader and a follower.
fn start() -> (Cluster, usize, usize) {
    let flags = [FLAGS[0], FLAGS[1], "--election-timeout=3000"].map(str::to_owned).into();
    let cluster = Cluster::start(Options {
        network: NetworkKind::Proxies,
        flags,
        ..Options::three(Kind::Mainstay)
    });
    let (leader, followers) = cluster.roles();
    (cluster, leader, followers[0])
}

async fn add_users(client: &Client) {
    auth(client, "RoleAdd", &AuthRoleAddRequest { name: "half".to_owned() }).await.unwrap();
    auth(client, "RoleGrantPermission", &permission(2, "a", "m")).await.unwrap();
    for (name, role) in [("root", "root"), ("bob", "half")] {
        auth(client, "UserAdd", &user(name, "password")).await.unwrap();
        auth(client, "UserGrantRole", &grant(name, role)).await.unwrap();
    }
}

async fn logged_in(client: &Client, name: &str) -> Client {
    client.with_token(&log_in(client, name, "password").await.unwrap())
}

async fn grant_lease(client: &Client, id: i64) -> Result<LeaseGrantResponse, Failure> {
    call(client, "etcdserverpb.Lease/LeaseGrant", LeaseGrantRequest { id, ttl: 600 }).await
}

#[test]
fn each_change_of_permissions_holds_for_the_next_request_at_a_lagging_member() {
    let _exclusive = one_at_a_time();
    let (cluster, leader, follower) = start();
    block_on(async {
        let near = Client::connect(cluster.client(leader)).await;
        let far = Client::connect(cluster.client(follower)).await;
        add_users(&near).await;
        cluster.network().delay(leader, follower, LAG);

        auth(&near, "AuthEnable", &AuthEnableRequest {}).await.unwrap();
        let (put, get, lease, list, login) = tokio::join!(
            write(&far, "a"),
            read(&far, "a", ""),
            grant_lease(&far, 1),
            auth(&far, "UserList", &AuthUserListRequest {}),
            log_in(&far, "root", "password"),
        );
        assert_eq!([failure(put), failure(get), failure(lease), failure(list)], [NOBODY; 4]);
        let [root, far_root] = [&near, &far].map(|one| one.with_token(login.as_ref().unwrap()));

        let bob = far.with_token(&log_in(&near, "bob", "password").await.unwrap());
        write(&bob, "b").await.expect("a new token works");
        auth(&root, "RoleRevokePermission", &revocation("a", "m")).await.unwrap();
        let (put, get) = tokio::join!(write(&bob, "c"), read(&bob, "b", ""));
        assert_eq!([failure(put), failure(get)], [DENIED; 2]);
        auth(&root, "RoleGrantPermission", &permission(2, "a", "m")).await.unwrap();
        write(&bob, "d").await.expect("a new permission works");
        auth(&root, "UserAdd", &user("other", "password")).await.unwrap();
        write(&bob, "e").await.expect("another user's change fails nothing");
        let stored = read(&root, "a", "z").await.unwrap().kvs;
        assert_eq!(
            Vec::from_iter(stored.iter().map(|one| (one.key[0], one.version))),
            [(b'b', 1), (b'd', 1), (b'e', 1)]
        );

        auth(&root, "AuthDisable", &AuthDisableRequest {}).await.unwrap();
        auth(&far_root, "AuthEnable", &AuthEnableRequest {}).await.unwrap();
        assert_eq!(failure(write(&near, "a").await), NOBODY);
    });
}

/// One after another, they would take five minutes.
#[test]
fn renewals_on_one_stream_share_their_round_trips() {
    const LEASES: i64 = 1500;
    let _exclusive = one_at_a_time();
    let (cluster, _, follower) = start();
    block_on(async {
        let client = Client::connect(cluster.client(follower)).await;
        for ids in Vec::from_iter(1..=LEASES).chunks(100) {
            assert!(
                join_all(ids.iter().map(|id| grant_lease(&client, *id)))
                    .await
                    .iter()
                    .all(Result::is_ok)
            );
        }
        add_users(&client).await;
        auth(&client, "AuthEnable", &AuthEnableRequest {}).await.unwrap();
        let bob = logged_in(&client, "bob").await;
        set_round_trip(&cluster, Duration::from_millis(100));
        let mut stream = bob.stream("/etcdserverpb.Lease/LeaseKeepAlive").await;
        (1..=LEASES + 1).for_each(|id| stream.send(&LeaseKeepAliveRequest { id }));
        stream.finish();
        let receiving = async {
            for id in 1..=LEASES + 1 {
                let response: LeaseKeepAliveResponse = stream.next().await.unwrap();
                assert_eq!((response.id, response.ttl), (id, if id > LEASES { 0 } else { 600 }));
            }
        };
        tokio::time::timeout(Duration::from_secs(60), receiving).await.expect("they run together");
        assert!(stream.end().await.is_none());
    });
}

#[test]
fn the_first_rule_of_a_namespace_holds_at_a_lagging_member() {
    let _exclusive = one_at_a_time();
    let (cluster, apis) = workload::start(&[]);
    let (leader, followers) = cluster.roles();
    let mut near = apis[leader].connect();
    let mut far = apis[followers[0]].connect();
    let [limited, dry, counted, defaulted, updated] = [(); 5].map(|()| Namespace::create(&mut far));
    assert_eq!(delete(&mut far, &defaulted.path("serviceaccounts/default")), 200);
    cluster.network().delay(leader, followers[0], LAG);

    let range = json!({"metadata": {"name": "l"}, "spec": {"limits": [{"type": "Container", "min": {"cpu": "2"}}]}});
    for (space, pods) in [(limited, "pods"), (dry, "pods?dryRun=All")] {
        near.create(&space.path("limitranges"), &range);
        let refusal = far.post(&space.path(pods), &pod("p", 1)).text();
        assert!(refusal.contains("minimum cpu usage"), "{refusal}");
    }
    counted.add_quota(&mut near, 1);
    let refusal = far.post(&counted.path("pods"), &pod("p", 2)).text();
    assert!(refusal.contains("exceeded quota"), "{refusal}");

    let secrets = json!([{"name": "registry"}]);
    near.create(
        &defaulted.path("serviceaccounts"),
        &json!({"metadata": {"name": "default"}, "imagePullSecrets": secrets}),
    );
    assert_eq!(
        far.create(&defaulted.path("pods"), &pod("p", 1))["spec"]["imagePullSecrets"],
        secrets
    );

    let service = json!({"metadata": {"name": "s"}, "spec": {"ports": [{"port": 80}]}});
    near.create(&updated.path("services"), &service);
    assert_eq!(far.get(&updated.path("services/s")).status, 200);
    near.create(
        &updated.path("resourcequotas"),
        &json!({"metadata": {"name": "q"}, "spec": {"hard": {"services.nodeports": "0"}}}),
    );
    let refusal =
        merge(&mut far, &updated.path("services/s"), &json!({"spec": {"type": "NodePort"}})).text();
    assert!(refusal.contains("exceeded quota"), "{refusal}");
}

#[test]
fn a_member_that_was_cut_off_learns_of_a_revocation_before_it_writes() {
    const BINDINGS: &str = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings";
    let _exclusive = one_at_a_time();
    let (cluster, apis) = workload::start(&[]);
    let (leader, followers) = cluster.roles();
    let mut admin = apis[leader].connect();
    let mut user = apis[followers[0]].connect_as("user", &[]);
    let account = Namespace::create(&mut admin).path("serviceaccounts/default");
    let role = json!({"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"});
    admin.create(BINDINGS, &json!({"metadata": {"name": "b"}, "roleRef": role, "subjects": [{"kind": "User", "name": "user"}]}));
    wait_for("the user has access", || user.get(&account).status == 200);

    cluster.network().isolate(followers[0], 3);
    assert_eq!(delete(&mut admin, &format!("{BINDINGS}/b")), 200);
    // The bound that the manual states.
    std::thread::sleep(Duration::from_secs(5));
    user.begin("DELETE", &account, "", 0).unwrap();
    std::thread::sleep(LAG);
    cluster.network().heal();
    let response = user.answer().unwrap();
    assert!(
        response.status == 403 || response.text().contains("has written nothing"),
        "{}",
        response.text()
    );
    assert_eq!(admin.get(&account).status, 200);
}

#[test]
fn a_series_of_changes_starves_no_request_of_a_distant_member() {
    let _exclusive = one_at_a_time();
    let (cluster, leader, follower) = start();
    block_on(async {
        let near = Client::connect(cluster.client(leader)).await;
        let far = Client::connect(cluster.client(follower)).await;
        add_users(&near).await;
        auth(&near, "AuthEnable", &AuthEnableRequest {}).await.unwrap();
        let root = logged_in(&near, "root").await;
        let bob = logged_in(&far, "bob").await;
        grant_lease(&bob, 1).await.unwrap();
        cluster.network().delay(leader, follower, LAG);
        let change = async |revokes: bool| {
            for key in (0..5000).map(|number| format!("z{number}")) {
                auth(&root, "RoleGrantPermission", &permission(2, &key, "")).await.unwrap();
                if revokes {
                    auth(&root, "RoleRevokePermission", &revocation(&key, "")).await.unwrap();
                }
            }
        };
        let writing = async {
            for _ in 0..3 {
                write(&bob, "a").await.unwrap();
            }
        };
        assert!(matches!(select(pin!(writing), pin!(change(false))).await, Either::Left(_)));
        let renewing = async {
            for _ in 0..2 {
                let renewed: LeaseKeepAliveResponse = call(
                    &bob,
                    "etcdserverpb.Lease/LeaseKeepAlive",
                    LeaseKeepAliveRequest { id: 1 },
                )
                .await
                .unwrap();
                assert_eq!(renewed.ttl, 600);
            }
        };
        assert!(matches!(select(pin!(renewing), pin!(change(true))).await, Either::Left(_)));
    });
}
