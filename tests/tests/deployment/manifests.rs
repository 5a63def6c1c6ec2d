//! `--manifests-dir`.

use std::fs;

use mainstay_tests::api::ApiServer;
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::tls::replace;
use mainstay_tests::wait::wait_for;

const SETTINGS: &str = "/api/v1/namespaces/shop/configmaps/settings";

/// Each object needs a later one, or one that a controller makes.
const SEED: &str = "\u{feff}apiVersion: example.com/v1\r
kind: ShoppingList\r
metadata: {name: first, namespace: shop}\r
---
{apiVersion: v1, kind: Pod, metadata: {name: web, namespace: shop}, spec: {containers: [{name: a, image: b}]}}
---
apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: shoppinglists.example.com}
  spec:
    group: example.com
    scope: Namespaced
    names: {plural: shoppinglists, kind: ShoppingList}
    versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
";

fn settings(fields: &str) -> String {
    format!(
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: settings, namespace: shop}}\n{fields}\n"
    )
}

#[test]
fn manifests_are_there_when_the_server_is_ready_and_follow_their_files() {
    let directory = Directory::new();
    let manifests = directory.path().join("manifests");
    fs::create_dir(&manifests).unwrap();
    let file = manifests.join("a.yml");
    fs::write(&file, settings("data: {a: one, b: one}")).unwrap();
    fs::write(manifests.join("b.yaml"), SEED).unwrap();
    fs::write(manifests.join(".a.yaml"), "not: [a manifest").unwrap();
    let server = Mainstay::serve(directory.path(), &[]);
    let api = ApiServer::of(&server, directory.path());
    for path in [
        SETTINGS,
        "/api/v1/namespaces/shop/pods/web",
        "/apis/example.com/v1/namespaces/shop/shoppinglists/first",
    ] {
        assert_eq!(api.get(path).status, 200, "{path}: {}", server.stderr());
    }
    let warnings = || api.get("/metrics?view=summary").json()["warnings"].to_string();
    assert_eq!(warnings(), "[]");

    replace(&file, &settings("date: {a: two}"));
    server.wait_for_log("a.yml: ConfigMap");
    assert!(warnings().contains("a.yml"));
    replace(&file, &settings("data: {a: two}"));
    wait_for("the change", || {
        api.get(SETTINGS).json()["data"] == serde_json::json!({"a": "two"}) && warnings() == "[]"
    });

    let copy = manifests.join("c.yaml");
    replace(&copy, &settings("data: {c: three}"));
    server.wait_for_log("it is in both");
    assert_eq!(api.get(SETTINGS).json()["data"], serde_json::json!({"a": "two"}));

    replace(
        &copy,
        "{apiVersion: v1, kind: Secret, metadata: {name: a}, stringData: {pin: 987654321}}",
    );
    server.wait_for_log("c.yaml: Secret");
    assert!(!server.stderr().contains("987654321"));
}
