//! `--service-account-signing-endpoint`. The server gets only flags that kube-apiserver has, so that
//! the same test can be run against it.

use mainstay_tests::cluster::free_port;
use mainstay_tests::process::{Directory, Mainstay, binary};
use mainstay_tests::signer::{ExternalSigner, Key, TOKEN_SECONDS};
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use super::drop_in::{admin, prepare};
use super::{has_kubectl, run, start, text};

#[test]
fn tokens_follow_the_keys_of_an_external_signer() {
    if !has_kubectl("the external signer") {
        return;
    }
    let directory = Directory::new();
    let path = directory.path();
    let port = free_port();
    prepare(path);
    let store = Mainstay::store(&path.join("store"), &[]);
    let signer = ExternalSigner::start(&path.join("signer.sock"), Key::new("first", true));
    let flags = format!(
        "apiserver --etcd-servers=http://{} --bind-address=127.0.0.1 --secure-port={port} \
         --tls-cert-file=server.crt --tls-private-key-file=server.key --client-ca-file=ca.crt \
         --service-account-issuer=https://issuer.example --service-account-signing-endpoint=signer.sock \
         --endpoint-reconciler-type=none",
        store.etcd
    );
    for (more, expected) in [
        ("--service-account-max-token-expiration=3h", "service-account-max-token-expiration"),
        ("--service-account-signing-key-file=admin.key", "service-account-signing-key-file"),
    ] {
        let output = run(binary(), path, &format!("{flags} {more}"));
        assert!(!output.status.success() && text(&output.stderr).contains(expected), "{output:?}");
    }
    let _server = start(binary(), path, &flags);
    let kubectl = admin(path, port, "ca.crt");
    let post = |path: &str, body: Value| {
        let output = kubectl.run_with(&["create", "--raw", path, "-f", "-"], &body.to_string());
        serde_json::from_str::<Value>(&output.stdout).map_err(|_| output.stderr)
    };
    let accounts = "/api/v1/namespaces/default/serviceaccounts";
    post(accounts, json!({"metadata": {"name": "robot"}})).unwrap();
    let issue = || {
        post(&format!("{accounts}/robot/token"), json!({"spec": {"expirationSeconds": 100_000}}))
    };
    let is_valid = |issued: &Value| {
        let review = json!({"spec": {"token": issued["status"]["token"]}});
        let review = post("/apis/authentication.k8s.io/v1/tokenreviews", review).unwrap();
        review["status"]["user"]["username"] == "system:serviceaccount:default:robot"
    };
    let published = || {
        let set: Value =
            serde_json::from_str(&kubectl.ok(&["get", "--raw", "/openid/v1/jwks"])).unwrap();
        set["keys"].as_array().unwrap().iter().map(|key| key["kid"].clone()).collect::<Vec<_>>()
    };

    let first = issue().unwrap();
    assert_eq!(first["spec"]["expirationSeconds"], TOKEN_SECONDS);
    wait_for("the first token is valid", || is_valid(&first));
    assert_eq!(published(), ["first"]);

    signer.keys().push(Key::new("second", true));
    let second = issue().unwrap();
    assert!(is_valid(&second) && is_valid(&first));

    signer.keys().remove(0);
    wait_for("the removed key verifies nothing", || !is_valid(&first));
    assert!(is_valid(&second));

    signer.keys().push(Key::new("private", false));
    assert!(issue().unwrap_err().contains("(kid: private) is excluded from OIDC discovery docs"));
    wait_for("only one key is published", || published() == ["second"]);

    let metrics = kubectl.ok(&["get", "--raw", "/metrics"]);
    assert!(metrics.contains("\napiserver_externaljwt_fetch_keys_data_timestamp 1\n"));

    drop(signer);
    assert!(is_valid(&second), "the last keys stay in use");
}
