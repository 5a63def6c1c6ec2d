//! Runs the commands of docs/how-to/point-in-time.md as they are written there, and the likely
//! mistakes.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use mainstay_tests::kubectl::{self, Kubectl};
use mainstay_tests::migration::{look_at, refused, text, tool};
use mainstay_tests::process::Mainstay;
use serde_json::{Value, json};

use super::{Site, assert_refused, contents, date, has_bytes, wait_until_archived};
use crate::runbook::Runbook;

const PAGE: &str = include_str!("../../../../docs/how-to/point-in-time.md");

/// Base64 of `do-not-archive-in-the-clear`.
const PASSWORD: &str = "ZG8tbm90LWFyY2hpdmUtaW4tdGhlLWNsZWFy";

/// What the namespace has, besides the Deployment.
const OTHERS: [&str; 4] = ["job/load", "svc/web", "secret/login", "widgets.example.com/one"];

fn encryption(site: &Site, name: &str, secret: &str) -> String {
    let providers = json!([{"aescbc": {"keys": [{"name": "one", "secret": secret.repeat(32)}]}}]);
    let configuration = json!({
        "apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration",
        "resources": [{"resources": ["secrets"], "providers": providers}],
    });
    let path = site.directory.path().join(name);
    fs::write(&path, configuration.to_string()).unwrap();
    format!("--encryption-provider-config={}", text(&path))
}

fn create_shop(kubectl: &Kubectl) {
    let apply = |object: Value| kubectl.ok_with(&["apply", "-f", "-"], &object.to_string());
    let schema = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
    apply(json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": "widgets.example.com"},
        "spec": {
            "group": "example.com", "scope": "Namespaced",
            "names": {"plural": "widgets", "kind": "Widget"},
            "versions": [
                {"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": schema}},
            ],
        },
    }));
    for command in [
        "create namespace shop",
        "create deployment web -n shop --image=web",
        "scale deployment web -n shop --replicas=3",
        "create job load -n shop --image=load",
        "create service nodeport web -n shop --tcp=80",
        "wait crd/widgets.example.com --for=condition=Established",
    ] {
        kubectl.ok(&command.split(' ').collect::<Vec<_>>());
    }
    let metadata = json!({"name": "login", "namespace": "shop"});
    apply(
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": {"a": PASSWORD}}),
    );
    let uid = &kubectl.json(&["get", "deployment/web", "-n", "shop"])["metadata"]["uid"];
    let owner = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": uid});
    apply(json!({
        "apiVersion": "example.com/v1", "kind": "Widget", "spec": {"text": "yes: no\n\"0755\""},
        "metadata": {"name": "one", "namespace": "shop", "ownerReferences": [owner]},
    }));
}

fn shop(kubectl: &Kubectl) -> Vec<Value> {
    let listed = kubectl.json(&[&["get", "-n", "shop", "deployment/web"], &OTHERS[..]].concat());
    listed["items"].as_array().unwrap().clone()
}

#[test]
fn a_deleted_namespace_comes_back_by_undelete_and_by_a_restore_to_the_second_before() {
    if !kubectl::is_present() {
        return kubectl::skipped("the point-in-time runbook");
    }
    let site = Site::new();
    let mut runbook = Runbook::of(PAGE, PathBuf::new());
    let key = encryption(&site, "encryption", "A");
    let server = site.start_with(Mainstay::serve, &["--backup-include-keys", &key]);
    let kubectl = Kubectl::new(&site.data);
    let archived = || wait_until_archived(&server.etcd, look_at(&server.etcd).revision);
    create_shop(&kubectl);
    let before = shop(&kubectl);
    archived();
    // So that the whole second before the deletion follows the last change.
    std::thread::sleep(Duration::from_secs(2));
    kubectl.ok(&["delete", "namespace", "shop"]);
    archived();

    let kubeconfig = site.data.join("admin.kubeconfig");
    let mut variables = vec![
        ("BACKUP_DIR", text(&site.backups)),
        ("DATA_DIR", text(&site.data)),
        ("KUBECONFIG", text(&kubeconfig)),
        ("HOME", text(site.directory.path())),
    ];
    let listed = runbook.run("Find a change", &variables);
    let rows: Vec<Vec<&str>> = listed
        .lines()
        .filter(|line| !line.starts_with("history "))
        .map(|line| line.split_whitespace().collect())
        .collect();
    let changes = [rows[1][2], rows[2][2], rows[rows.len() - 1][2]];
    assert_eq!(changes, ["created", "modified", "deleted"], "{listed}");
    let second_before = date(&format!("{} 1 second ago", rows[2][1]), "+%FT%TZ");

    runbook.run("Bring back an object", &variables);
    let history = ["history", "--backup-dir", text(&site.backups), "-n", "shop"];
    for object in OTHERS {
        let printed = tool(&[&history[..], &["--object", object, "-o", "yaml", &key]].concat());
        let (manifest, warning) = printed.rsplit_once("history ").unwrap();
        assert_eq!(warning.contains("ownerReferences"), object.starts_with("widgets"), "{printed}");
        kubectl.ok_with(&["apply", "-f", "-"], manifest);
    }
    for (old, new) in before.iter().zip(shop(&kubectl)) {
        assert_ne!(old["metadata"]["uid"], new["metadata"]["uid"]);
        let same = if old["kind"] == "Job" { "/spec/template/spec" } else { "/spec" };
        assert_eq!((old.pointer(same), &old["data"]), (new.pointer(same), &new["data"]));
    }
    kubectl.ok(&["delete", "namespace", "shop"]);
    archived();
    // The Job runs again.
    let flags = format!("{key} --accept-loss");
    runbook.run("Bring back a namespace", &[&variables[..], &[("FLAGS", &flags)]].concat());
    assert_eq!(shop(&kubectl)[3]["data"]["a"], PASSWORD);
    let first = site.history("/registry/deployments/shop/web")[0].0.to_string();
    let first =
        tool(&[&history[..], &["--object=deploy/web", "-oyaml", "--revision", &first]].concat());
    assert!(first.contains("\n  replicas: 1\n"), "{first}");
    assert!(server.stop().success());

    let stored = contents(&site.backups);
    assert!(stored.keys().all(|path| !has_bytes(path, PASSWORD.as_bytes())));
    assert!(site.files("wal").iter().any(|path| has_bytes(path, b"k8s:enc:aescbc:v1:one:")));
    assert!(runbook.run("Check the archive", &variables).contains("1 backup(s)"));
    mistakes_of_history(&site, &history, rows[rows.len() - 1][0]);
    mistakes_of_restore(&site, &second_before);
    let authority = fs::read(site.data.join("pki/ca.key")).unwrap();
    variables.push(("TIME", &second_before));
    runbook.run("Restore to a time", &variables);
    assert!(contents(&site.backups) == stored, "the source has changed");
    assert_eq!(fs::read(site.data.join("pki/ca.key")).unwrap(), authority);
    let _server = Mainstay::serve(&site.data, &[&key]);
    assert_eq!(shop(&kubectl), before);
    assert_eq!(kubectl.json(&["get", "namespace", "shop"])["status"]["phase"], "Active");
    runbook.assert_all_run();
}

fn mistakes_of_history(site: &Site, history: &[&str], deletion: &str) {
    let other_key = encryption(site, "rotated", "B");
    for (flags, expected) in [
        (&["--object=deploy/webb"][..], "no version of /registry/deployments/shop/webb"),
        (&["--object=widgets/one"], "by its plural and group"),
        (&["--object=secret/login", "-oyaml"], "give the server's --encryption-provider-config"),
        (&["--object=secret/login", "-oyaml", &other_key], "no key for this object"),
        (&["--object=ns/shop", "-oyaml", "--revision", deletion], "The last one before it is"),
        (&["--object=ns/shop", "--revision=5"], "--revision needs -o yaml"),
        (&["--object=ns", "-oyaml"], "Give one key or name"),
    ] {
        let error = refused(&[history, flags].concat());
        assert!(error.contains(expected), "{flags:?}: {error}");
    }
}

fn mistakes_of_restore(site: &Site, time: &str) {
    let backups = &site.backups;
    let to_time = format!("--to-time={time}");
    let not_there = ["is not in the archive, which has:", "revisions "];
    assert_refused(backups, &[], &["give --to-time or --to-revision"]);
    assert_refused(backups, &[to_time.trim_end_matches('Z')], &["a time and a zone"]);
    assert_refused(backups, &["--to-time=2001-01-01T00:00:00Z"], &not_there);
    assert_refused(backups, &["--to-time=2999-01-01T00:00:00+02:00"], &not_there);
    assert_refused(backups, &["--to-revision=1000000"], &not_there);
    assert_refused(backups, &["--to-revision=0"], &["a revision above 0"]);
    assert_refused(backups, &[&to_time, "--to-revision=5"], &["cannot be used with"]);
    assert_refused(&site.files("db")[0], &[&to_time], &["give the server's --backup-dir"]);
    assert_refused(&site.data, &[&to_time], &["has no WAL archive"]);
    let in_use = refused(&["restore", text(backups), &to_time, "--data-dir", text(&site.data)]);
    assert!(in_use.contains("is not empty"), "{in_use}");
}
