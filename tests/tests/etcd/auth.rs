//! Users, roles and permissions of the etcd API, tested on two cores with etcdctl and gRPC.

use std::time::{Duration, Instant};

use mainstay_proto::{auth as proto, lease};
use mainstay_tests::etcdctl::{self, Etcdctl};
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::users::{
    Anything, BAD_TOKEN, DENIED, FLAGS, NOBODY, as_user, auth, call, clients, failure, grant,
    log_in, permission, read, revocation, set_up, user, write,
};
use mainstay_tests::wait::wait_for_async;

#[test]
fn etcdctl_with_users_and_roles_through_restarts() {
    if !etcdctl::is_present() {
        return etcdctl::skipped("users and roles");
    }
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &FLAGS);
    let anonymous = Etcdctl::new(&server.etcd);
    assert!(anonymous.fails(&["auth", "enable"]).contains("root user does not exist"));
    anonymous.ok(&["put", "b", "before"]);
    set_up(&anonymous);
    let check = |anonymous: &Etcdctl| {
        let root = as_user(anonymous, "root:rp");
        let bob = as_user(anonymous, "bob:bp");
        assert!(anonymous.fails(&["get", "b"]).contains(NOBODY));
        assert!(
            as_user(anonymous, "bob:wrong").fails(&["get", "b"]).contains("authentication failed")
        );
        assert_eq!(bob.ok(&["get", "b"]), "b\nbefore\n");
        assert_eq!(bob.ok(&["put", "c", "1"]), "OK\n");
        assert_eq!(bob.ok(&["get", "a", "m", "--keys-only"]), "b\n\nc\n\n");
        assert_eq!(bob.ok(&["del", "c"]), "1\n");
        for denied in [
            &["put", "z", "1"][..],
            &["get", "a", "n"],
            &["get", "--prefix", ""],
            &["get", "--from-key", "a"],
            &["del", "l", "n"],
            &["user", "list"],
            &["user", "get", "root"],
            &["role", "add", "mine"],
            &["auth", "disable"],
            &["compaction", "1"],
            &["watch", "z"],
        ] {
            let printed = bob.run_with(denied, "");
            let text = format!("{}{}", printed.stdout, printed.stderr);
            assert!(text.contains(DENIED), "{denied:?}: {text}");
        }
        assert_eq!(bob.ok(&["user", "get", "bob"]), "User: bob\nRoles: half\n");
        assert_eq!(root.ok(&["put", "z", "1"]), "OK\n");
        assert_eq!(root.ok(&["user", "list"]), "bob\nroot\n");
        let mut watch = bob.start(&["watch", "b", "--rev=2"]);
        assert_eq!(watch.next(3), "PUT|b|before");
    };
    check(&anonymous);
    assert!(server.stop().success());
    let server = Mainstay::store(directory.path(), &FLAGS);
    check(&Etcdctl::new(&server.etcd));
    as_user(&Etcdctl::new(&server.etcd), "root:rp").ok(&[
        "role",
        "revoke-permission",
        "half",
        "g",
        "m",
    ]);
    // The revocation was acknowledged, so a crash must not undo it.
    server.kill();
    let server = Mainstay::store(directory.path(), &FLAGS);
    let anonymous = Etcdctl::new(&server.etcd);
    let root = as_user(&anonymous, "root:rp");
    let bob = as_user(&anonymous, "bob:bp");
    assert!(bob.fails(&["get", "g"]).contains(DENIED));
    assert_eq!(bob.ok(&["get", "b"]), "b\nbefore\n");
    root.ok(&["auth", "disable"]);
    assert_eq!(anonymous.ok(&["get", "z"]), "z\n1\n");
}

#[test]
fn permission_changes_reach_every_core_before_the_response() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &FLAGS);
    block_on(async {
        let (anonymous, root, bob) = clients(&server).await;
        let token = log_in(&anonymous, "bob", "bp").await.expect("a token");
        // The kernel distributes the connections over both cores.
        let mut everywhere = Vec::new();
        for _ in 0..16 {
            everywhere.push(Client::connect(&server.etcd).await.with_token(&token));
        }
        for round in 0..10 {
            for client in &everywhere {
                assert_eq!(failure(write(client, "b").await), "", "round {round}");
            }
            auth(&root, "RoleRevokePermission", &revocation("a", "m")).await.expect("revoked");
            for client in &everywhere {
                assert_eq!(failure(write(client, "b").await), DENIED, "round {round}");
                assert_eq!(failure(read(client, "b", "").await), DENIED, "round {round}");
            }
            auth(&root, "RoleGrantPermission", &permission(2, "a", "m")).await.expect("granted");
        }
        // A password change invalidates existing tokens.
        let name = "bob".to_owned();
        let password = "new".to_owned();
        let change = proto::AuthUserChangePasswordRequest { name, password, ..Default::default() };
        auth(&root, "UserChangePassword", &change).await.expect("changed");
        for client in everywhere.iter().chain([&bob]) {
            assert_eq!(failure(write(client, "b").await), BAD_TOKEN);
        }
        assert!(log_in(&anonymous, "bob", "bp").await.is_err());
        let bob = anonymous.with_token(&log_in(&anonymous, "bob", "new").await.expect("a token"));
        assert_eq!(failure(write(&bob, "b").await), "");
        // A recreated user with the same name does not inherit old tokens.
        auth(&root, "UserDelete", &proto::AuthUserDeleteRequest { name: "bob".to_owned() })
            .await
            .expect("deleted");
        assert_eq!(failure(write(&bob, "b").await), BAD_TOKEN);
        let lease = lease::LeaseGrantRequest { ttl: 100, id: 0 };
        let path = "etcdserverpb.Lease/LeaseGrant";
        let granted: Result<Anything, _> = call(&bob, path, lease).await;
        assert_eq!(failure(granted), BAD_TOKEN, "what any user may");
        auth(&root, "UserAdd", &user("bob", "new")).await.expect("made again");
        auth(&root, "UserGrantRole", &grant("bob", "half")).await.expect("granted");
        assert_eq!(failure(write(&bob, "b").await), BAD_TOKEN);
        // Disabling and re-enabling authentication invalidates all tokens.
        auth(&root, "AuthDisable", &proto::AuthDisableRequest {}).await.expect("off");
        assert_eq!(failure(write(&root, "z").await), "");
        auth(&anonymous, "AuthEnable", &proto::AuthEnableRequest {}).await.expect("on");
        assert_eq!(failure(write(&root, "z").await), BAD_TOKEN);
    });
    assert!(server.stop().success());
}

/// Concurrent auth changes do not overwrite each other.
#[test]
fn concurrent_changes_are_all_applied() {
    const WORKERS: usize = 6;
    const USERS: usize = 8;
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &FLAGS);
    block_on(async {
        let mut workers = Vec::new();
        for worker in 0..WORKERS {
            let client = Client::connect(&server.etcd).await;
            workers.push(async move {
                for number in 0..USERS {
                    let name = format!("user-{worker}-{number}");
                    auth(&client, "UserAdd", &user(&name, "p")).await.expect("added");
                }
            });
        }
        futures_util::future::join_all(workers).await;
        let client = Client::connect(&server.etcd).await;
        let path = "etcdserverpb.Auth/UserList";
        let users: proto::AuthUserListResponse =
            call(&client, path, proto::AuthUserListRequest {}).await.expect("a list");
        assert_eq!(users.users.len(), WORKERS * USERS);
        let path = "etcdserverpb.Auth/AuthStatus";
        let status: proto::AuthStatusResponse =
            call(&client, path, proto::AuthStatusRequest {}).await.expect("a status");
        assert_eq!(status.auth_revision, 1 + (WORKERS * USERS) as u64);
    });
    assert!(server.stop().success());
}

#[test]
fn idle_simple_tokens_expire() {
    let directory = Directory::new();
    let flags = [FLAGS[0], FLAGS[1], "--auth-token-ttl=5"];
    let server = Mainstay::store(directory.path(), &flags);
    block_on(async {
        let (_nobody, _root, bob) = clients(&server).await;
        // Regular use extends the token beyond its TTL.
        let start = Instant::now();
        while start.elapsed() < Duration::from_secs(6) {
            assert_eq!(failure(read(&bob, "b", "").await), "");
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        tokio::time::sleep(Duration::from_millis(5100)).await;
        assert_eq!(failure(read(&bob, "b", "").await), BAD_TOKEN);
    });
    assert!(server.stop().success());
}

#[test]
fn signed_tokens() {
    let directory = Directory::new();
    let pair = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
    let file = directory.path().join("token.key");
    std::fs::write(&file, pair.serialize_pem()).expect("a file");
    let data = directory.path().join("data");
    let start = |ttl: &str| {
        let key = file.display();
        let token = format!("--auth-token=jwt,sign-method=ES256,priv-key={key},ttl={ttl}");
        Mainstay::store(&data, &[FLAGS[0], FLAGS[1], &token])
    };
    let server = start("10m");
    block_on(async {
        let (anonymous, root, bob) = clients(&server).await;
        assert_eq!(failure(write(&bob, "b").await), "");
        assert_eq!(failure(write(&bob, "z").await), DENIED);
        // A JWT is bound to the auth revision at which it was issued.
        auth(&root, "RoleGrantPermission", &permission(0, "x", "")).await.expect("granted");
        assert_eq!(failure(write(&bob, "b").await), "etcdserver: revision of auth store is old");
        assert_eq!(failure(write(&root, "b").await), "etcdserver: revision of auth store is old");
        let bob = anonymous.with_token(&log_in(&anonymous, "bob", "bp").await.expect("a token"));
        assert_eq!(failure(write(&bob, "b").await), "");
    });
    if etcdctl::is_present() {
        let bob = as_user(&Etcdctl::new(&server.etcd), "bob:bp");
        assert_eq!(bob.ok(&["put", "b", "1"]), "OK\n");
        assert!(bob.fails(&["put", "z", "1"]).contains(DENIED));
    }
    assert!(server.stop().success());

    let server = start("2s");
    block_on(async {
        let anonymous = Client::connect(&server.etcd).await;
        let bob = anonymous.with_token(&log_in(&anonymous, "bob", "bp").await.expect("a token"));
        wait_for_async("the token does not run out", async || {
            failure(read(&bob, "b", "").await) == BAD_TOKEN
        })
        .await;
    });
    assert!(server.stop().success());
}

#[test]
fn certificates_name_users() {
    if !etcdctl::is_present() {
        return etcdctl::skipped("users by certificate");
    }
    let directory = Directory::new();
    let listen = "--listen-client-urls=https://127.0.0.1:0";
    let flags = [FLAGS[0], FLAGS[1], listen, "--client-cert-auth"];
    let server = Mainstay::store(directory.path(), &flags);
    let file = |name: &str| directory.path().join("pki").join(name).display().to_string();
    let tls = vec![
        format!("--cacert={}", file("ca.crt")),
        format!("--cert={}", file("admin.crt")),
        format!("--key={}", file("admin.key")),
    ];
    let by_certificate = Etcdctl::new(&format!("https://{}", server.etcd)).with(tls.clone());
    let with_password = |user: &str| {
        by_certificate.clone().with([tls.clone(), vec![format!("--user={user}")]].concat())
    };
    by_certificate.ok(&["put", "b", "1"]);
    set_up(&by_certificate);
    // `kubernetes-admin` is the common name of the generated client certificate.
    let root = with_password("root:rp");
    assert!(by_certificate.fails(&["get", "b"]).contains(DENIED), "not a user");
    root.ok(&["user", "add", "kubernetes-admin", "--no-password"]);
    root.ok(&["user", "grant-role", "kubernetes-admin", "half"]);
    assert_eq!(by_certificate.ok(&["get", "b"]), "b\n1\n");
    assert!(by_certificate.fails(&["get", "z"]).contains(DENIED));
    // A token takes precedence over the certificate.
    assert_eq!(root.ok(&["put", "z", "1"]), "OK\n");
    let login = with_password("kubernetes-admin:x");
    assert!(login.fails(&["get", "b"]).contains("password was given for no password user"));
    assert!(server.stop().success());
}

#[test]
fn invalid_auth_flags_fail_at_startup() {
    let directory = Directory::new();
    let data = directory.path().display().to_string();
    for (flag, expected) in [
        ("--auth-token=magic", "simple or jwt"),
        ("--auth-token=jwt,sign-method=RS256,priv-key=/does/not/exist", "/does/not/exist"),
        ("--bcrypt-cost=3", "4..=31"),
        ("--auth-token-ttl=0", "1..="),
    ] {
        let output = std::process::Command::new(mainstay_tests::process::binary())
            .args(["store", "--data-dir", &data, "--listen-client-urls=http://127.0.0.1:0", flag])
            .output()
            .expect("the binary runs");
        let text = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success() && text.contains(expected), "{flag}: {text}");
    }
}
