//! `mainstayctl undelete`.

use mainstay_tests::kubectl::{self, Kubectl};
use mainstay_tests::migration::{look_at, refused, text, tool};
use mainstay_tests::process::Mainstay;
use serde_json::{Value, json};

use super::{Site, wait_until_archived};

fn create_shop(kubectl: &Kubectl) {
    let run = |line: &str| kubectl.ok(&line.split(' ').collect::<Vec<_>>());
    let create = |object: Value| {
        kubectl.ok_with(
            &["create", "-nshop", "-f-", "-ojsonpath={.metadata.uid}"],
            &object.to_string(),
        )
    };
    let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
    create(json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": "widgets.example.com"},
        "spec": {
            "group": "example.com", "scope": "Namespaced", "names": {"plural": "widgets", "kind": "Widget"},
            "versions": [{"name": "v1", "served": true, "storage": true, "schema": schema,
                "subresources": {"status": {}}}],
        },
    }));
    run("create namespace shop");
    run("create -nshop serviceaccount ci");
    run("create -nshop service nodeport web --tcp=80");
    run("create -nshop job done --image=a");
    run("wait crd/widgets.example.com --for=condition=Established");
    let uid = create(
        json!({"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "one"}}),
    );
    run(r#"patch -nshop widget/one --subresource=status --type=merge -p {"status":{"id":7}}"#);
    let time = "2020-01-01T00:00:00Z";
    let conditions =
        ["SuccessCriteriaMet", "Complete"].map(|name| json!({"type": name, "status": "True"}));
    let status = json!({"status": {"startTime": time, "completionTime": time, "succeeded": 1, "conditions": conditions}});
    run(&format!("patch -nshop job/done --subresource=status --type=merge -p {status}"));
    let owner =
        json!({"apiVersion": "example.com/v1", "kind": "Widget", "name": "one", "uid": uid});
    create(
        json!({"apiVersion": "v1", "kind": "ConfigMap", "data": {"a": "line\r\n".repeat(100_000)},
        "metadata": {"name": "large", "ownerReferences": [owner]}}),
    );
    create(
        json!({"apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/service-account-token",
        "metadata": {"name": "ci", "annotations": {"kubernetes.io/service-account.name": "ci"}}}),
    );
    run(r#"patch -nshop sa/default -p {"imagePullSecrets":[{"name":"registry"}]}"#);
}

fn assert_token_is_valid(kubectl: &Kubectl) {
    let token = kubectl
        .until(
            &["get", "-nshop", "secret/ci", "-ogo-template={{.data.token | base64decode}}"],
            |output| output.success,
        )
        .stdout;
    let review = json!({"apiVersion": "authentication.k8s.io/v1", "kind": "TokenReview", "spec": {"token": token}});
    assert_eq!(
        kubectl
            .ok_with(&["create", "-f-", "-ojsonpath={.status.authenticated}"], &review.to_string()),
        "true"
    );
}

#[test]
fn a_namespace_comes_back_linked_and_nothing_is_overwritten() {
    if !kubectl::is_present() {
        return kubectl::skipped("undelete");
    }
    let site = Site::new();
    let (server, kubectl) = (site.start_with(Mainstay::serve, &[]), Kubectl::new(&site.data));
    let objects = || {
        ["widget/one", "cm/large", "svc/web", "sa/default", "job/done"]
            .map(|name| kubectl.json(&["get", "-nshop", name]))
    };
    let kubeconfig = site.data.join("admin.kubeconfig");
    let undelete = [
        "undelete",
        "shop",
        "--backup-dir",
        text(&site.backups),
        "--kubeconfig",
        text(&kubeconfig),
    ];
    create_shop(&kubectl);
    assert_token_is_valid(&kubectl);
    let before = objects();
    assert!(refused(&undelete).contains("--to-time"));
    kubectl.ok(&["delete", "namespace", "shop"]);
    wait_until_archived(&server.etcd, look_at(&server.etcd).revision);

    assert!(
        tool(&[&undelete[..], &["--dry-run"]].concat()).contains("widget/one would be created")
    );
    kubectl.fails(&["get", "namespace", "shop"], "");
    tool(&undelete);
    let after = objects();
    for (old, new) in before.iter().zip(&after) {
        let spec = if old["kind"] == "Job" { "/spec/suspend" } else { "/spec" };
        for field in [spec, "/status", "/data", "/imagePullSecrets", "/metadata/annotations"] {
            assert!(old.pointer(field) == new.pointer(field), "{field} of {}", new["metadata"]);
        }
    }
    assert_eq!(after[1]["metadata"]["ownerReferences"][0]["uid"], after[0]["metadata"]["uid"]);
    assert_token_is_valid(&kubectl);

    kubectl.ok(&["patch", "-nshop", "cm/large", "-p", r#"{"data":{"a":"changed"}}"#]);
    kubectl.ok(&["patch", "-nshop", "sa/default", "-p", r#"{"imagePullSecrets":null}"#]);
    let changed = objects();
    assert!(!tool(&undelete).contains("created"));
    assert_eq!(objects(), changed);
}
