//! Credentials that are valid across a cluster: the certificate authority and auth tokens.

use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::etcdctl::{self, Etcdctl};
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::tls::{self, Identity};
use mainstay_tests::users::{BAD_TOKEN, DENIED, failure, log_in, read, set_up, write};
use mainstay_tests::wait::wait_for_async;

/// Three members start at once without a CA. They agree on one, and each accepts the certificates
/// signed by the others.
#[test]
fn all_members_sign_with_one_authority() {
    let mut cluster =
        Cluster::start(Options { kubernetes: true, ..Options::three(Kind::Mainstay) });
    let file = |cluster: &Cluster, member: usize, name: &str| {
        std::fs::read_to_string(cluster.data(member).join("pki").join(name)).expect("a file")
    };
    for name in ["ca.crt", "ca.key", "sa.key"] {
        let all: Vec<String> = (0..3).map(|member| file(&cluster, member, name)).collect();
        assert!(all.iter().all(|one| *one == all[0]), "{name} differs");
    }
    let list_namespaces = |cluster: &Cluster, from: usize, at: usize| {
        let admin = Identity {
            certificate: file(cluster, from, "admin.crt"),
            key: file(cluster, from, "admin.key"),
        };
        let trusted = file(cluster, from, "ca.crt");
        let address = cluster.kubernetes(at).expect("it serves Kubernetes");
        let response = tls::get(address, "/api/v1/namespaces", &trusted, Some(&admin));
        response.expect("a response").0
    };
    for from in 0..3 {
        for at in 0..3 {
            let output = list_namespaces(&cluster, from, at);
            assert!(output.starts_with("HTTP/1.1 200"), "{from} at {at}: {output}");
        }
    }
    // A member that lost its files fetches the cluster's CA again.
    cluster.stop(1);
    std::fs::remove_dir_all(cluster.data(1).join("pki")).expect("it was there");
    cluster.start_member(1);
    cluster.wait_member_healthy(1);
    assert_eq!(file(&cluster, 1, "ca.crt"), file(&cluster, 0, "ca.crt"));
    assert!(list_namespaces(&cluster, 0, 1).starts_with("HTTP/1.1 200"));
}

/// A token is self-contained, so every member accepts it immediately, whichever member issued it.
#[test]
fn token_is_valid_at_every_member() {
    if !etcdctl::is_present() {
        return etcdctl::skipped("tokens in a cluster");
    }
    let flags = vec!["--bcrypt-cost=4".to_owned()];
    let mut cluster = Cluster::start(Options { flags, ..Options::three(Kind::Mainstay) });
    set_up(&Etcdctl::new(cluster.client(0)));
    for issuer in 0..3 {
        let token = block_on(async {
            let client = Client::connect(cluster.client(issuer)).await;
            log_in(&client, "bob", "bp").await.expect("a token")
        });
        for member in 0..3 {
            block_on(async {
                let client = Client::connect(cluster.client(member)).await.with_token(&token);
                write(&client, "a").await.unwrap_or_else(|error| panic!("{member}: {error:?}"));
                assert_eq!(failure(write(&client, "z").await), DENIED, "bob is who he is");
                // The last character is part of the signature.
                let mut forged = token.clone();
                let last = forged.pop().expect("a token");
                forged.push(if last == 'A' { 'B' } else { 'A' });
                let client = client.with_token(&forged);
                assert_eq!(failure(read(&client, "a", "").await), BAD_TOKEN);
            });
        }
        // The token stays valid after its issuer is killed.
        cluster.kill(issuer);
        block_on(async {
            let other = Client::connect(cluster.client((issuer + 1) % 3)).await.with_token(&token);
            wait_for_async("the token is still good", async || write(&other, "b").await.is_ok())
                .await;
        });
        cluster.start_member(issuer);
        cluster.wait_member_healthy(issuer);
    }
}
