//! Tests the Kubernetes API with the real kubectl.
//!
//! The expected output is in `tests/kubectl/*.txt`, recorded from kube-apiserver 1.36.2.
//! `MAINSTAY_TEST_KUBECONFIG=FILE` replays it against another disposable server, such as a
//! kube-apiserver without controllers.

use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::thread;

use mainstay_tests::api::ApiServer;
use mainstay_tests::etcdctl::{self, Etcdctl};
use mainstay_tests::kubectl::{self, Kubectl};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::transcript::Session;
use serde_json::{Value, json};

const MANIFEST: &str = "\
apiVersion: v1
kind: Namespace
metadata: {name: demo}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: demo, labels: {app: web}}
data: {color: blue}
---
apiVersion: v1
kind: Secret
metadata: {name: login, namespace: demo}
stringData: {password: hunter2}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: demo}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: server, image: \"registry.example/web:1\"}]}
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: demo}
spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
";

/// Starts a server and a kubectl client. Returns `None` if kubectl is missing.
fn start(what: &str) -> Option<(Directory, Mainstay, Kubectl)> {
    if !kubectl::is_present() {
        kubectl::skipped(what);
        return None;
    }
    let directory = Directory::new();
    // Disable the controllers that create objects.
    let server = Mainstay::serve(directory.path(), &["--cores=2", "--controllers=namespace"]);
    let client = Kubectl::new(directory.path());
    client.until(&["get", "namespace", "default"], |output| output.success);
    Some((directory, server, client))
}

fn apply_manifest(kubectl: &Kubectl) -> String {
    kubectl.ok_with(&["apply", "-f", "-"], MANIFEST)
}

/// The number of concurrent sessions. kubectl is mostly CPU-bound, so more would not help.
const SESSIONS: usize = 3;

#[test]
fn all_that_kubectl_can_do() {
    let what = "all of tests/kubectl";
    if !kubectl::is_present() {
        return kubectl::skipped(what);
    }
    let directory = Directory::new();
    let (_server, kubeconfig) = match std::env::var_os("MAINSTAY_TEST_KUBECONFIG") {
        Some(kubeconfig) => (None, PathBuf::from(kubeconfig)),
        None => {
            let flags = ["--cores=2", "--controllers=-*", "--emulated-version=1.36"];
            let server = Mainstay::serve(directory.path(), &flags);
            (Some(server), directory.path().join("admin.kubeconfig"))
        }
    };
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("kubectl");
    let files = std::fs::read_dir(folder).expect("a folder").map(|file| file.expect("a file"));
    let files: Vec<PathBuf> = files.map(|file| file.path()).collect();
    assert!(files.len() > 5, "{files:?}");
    let waiting = Mutex::new(files);
    let session = || {
        let mut differences = Vec::new();
        loop {
            // Release the lock before running the session.
            let next = waiting.lock().expect("no panic while held").pop();
            let Some(file) = next else { return differences };
            let home = directory.path().join("home").join(file.file_stem().expect("a name"));
            std::fs::create_dir_all(&home).expect("a folder");
            differences.extend(replay(&file, &home, &kubeconfig));
        }
    };
    let differences: Vec<String> = thread::scope(|scope| {
        let threads: Vec<_> = (0..SESSIONS).map(|_| scope.spawn(session)).collect();
        threads.into_iter().flat_map(|one| one.join().expect("no panic")).collect()
    });
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

/// Replays a transcript in a new namespace that contains only a service account.
fn replay(file: &Path, home: &Path, kubeconfig: &Path) -> Vec<String> {
    let name = file.file_stem().expect("a name").to_string_lossy();
    let own = home.join("kubeconfig");
    std::fs::copy(kubeconfig, &own).expect("a kubeconfig");
    let namespace = format!("{name}-{}", std::process::id());
    let session_context = Session { folder: home, kubeconfig: &own, namespace: &namespace };
    let (status, output) = session_context.run(
        "set -e; kubectl create namespace $NS; kubectl create serviceaccount default -n $NS
         kubectl config set-context --current --namespace=$NS",
    );
    assert_eq!(status, 0, "{output}");
    session_context.replay(&name, &std::fs::read_to_string(file).expect("a text"))
}

#[test]
fn apply_get_and_delete() {
    let Some((_directory, _server, kubectl)) = start("apply, get, delete") else { return };
    let applied = apply_manifest(&kubectl);
    assert_eq!(
        applied,
        "namespace/demo created\nconfigmap/settings created\nsecret/login created\n\
         deployment.apps/web created\nservice/web created\n"
    );
    let again = kubectl.ok_with(&["apply", "-f", "-"], MANIFEST);
    assert!(again.contains("deployment.apps/web unchanged"), "{again}");
    assert!(again.contains("service/web unchanged"), "{again}");

    let names = kubectl.ok(&["get", "deploy,svc,cm,secret", "-n", "demo", "-o", "name"]);
    assert_eq!(names, "deployment.apps/web\nservice/web\nconfigmap/settings\nsecret/login\n");
    let wide = kubectl.ok(&["get", "deployment", "web", "-n", "demo", "-o", "wide"]);
    let words: Vec<&str> = wide.lines().flat_map(str::split_whitespace).collect();
    assert_eq!(
        words[..8],
        ["NAME", "READY", "UP-TO-DATE", "AVAILABLE", "AGE", "CONTAINERS", "IMAGES", "SELECTOR"]
    );
    assert_eq!((words[8], words[9]), ("web", "0/2"));
    assert_eq!(words[13..], ["server", "registry.example/web:1", "app=web"]);

    let yaml = kubectl.ok(&["get", "configmap", "settings", "-n", "demo", "-o", "yaml"]);
    assert!(yaml.contains("\ndata:\n  color: blue\nkind: ConfigMap\n"), "{yaml}");
    let secret = kubectl.json(&["get", "secret", "login", "-n", "demo"]);
    assert_eq!(secret["data"]["password"], "aHVudGVyMg==");
    let service = kubectl.json(&["get", "service", "web", "-n", "demo"]);
    let address = service["spec"]["clusterIP"].as_str().expect("a service has an address");
    assert!(address.starts_with("10.0.0."), "{address}");
    assert_eq!(service["spec"]["ports"][0]["targetPort"], 8080);

    let labelled = kubectl.ok(&["get", "cm", "-A", "-l", "app in (web)", "-o", "name"]);
    assert_eq!(labelled, "configmap/settings\n");
    let named = kubectl.ok(&["get", "ns", "--field-selector", "metadata.name=demo", "-o", "name"]);
    assert_eq!(named, "namespace/demo\n");

    let deleted = kubectl.ok(&["delete", "service", "web", "-n", "demo"]);
    assert!(deleted.contains("service \"web\" deleted"), "{deleted}");
    // Waits until the namespace is empty and gone.
    kubectl.ok(&["delete", "namespace", "demo"]);
    let gone = kubectl.fails(&["get", "configmap", "settings", "-n", "demo"], "");
    assert!(gone.contains("Error from server (NotFound):"), "{gone}");
}

#[test]
fn a_watch_shows_changes_as_they_happen() {
    let Some((_directory, _server, kubectl)) = start("get --watch") else { return };
    kubectl.ok(&["create", "configmap", "seen", "--from-literal=a=1"]);
    let watch =
        kubectl.start(&["get", "configmaps", "--watch", "--output-watch-events", "--no-headers"]);
    let event = |line: String| -> Vec<String> {
        line.split_whitespace().take(3).map(str::to_owned).collect()
    };
    assert_eq!(event(watch.line()), ["ADDED", "seen", "1"]);
    kubectl.ok(&["patch", "cm", "seen", "--type=merge", "-p", "{\"data\":{\"b\":\"2\"}}"]);
    assert_eq!(event(watch.line()), ["MODIFIED", "seen", "2"]);
    kubectl.ok(&["create", "configmap", "new"]);
    assert_eq!(event(watch.line()), ["ADDED", "new", "0"]);
    kubectl.ok(&["delete", "configmap", "seen"]);
    assert_eq!(event(watch.line()), ["DELETED", "seen", "2"]);
}

#[test]
fn a_watch_does_not_hold_up_a_stop() {
    let Some((directory, server, kubectl)) = start("get --watch") else { return };
    kubectl.ok(&["create", "configmap", "seen"]);
    let watch = kubectl.start(&["get", "configmaps", "--watch", "--no-headers"]);
    assert!(watch.line().starts_with("seen"));
    let mut plain = ApiServer::of(&server, directory.path()).connect();
    plain.begin("GET", "/api/v1/configmaps?watch=true", "", 0).unwrap();
    let mut response = plain.receive(12).unwrap();
    assert_eq!(response, b"HTTP/1.1 200");
    assert!(server.stop().success());
    // A response that outlasts the grace period is cut off without its last chunk.
    while !response.ends_with(b"\r\n0\r\n\r\n") {
        response.extend(plain.receive(1).expect("the server ends the watch"));
    }
}

#[test]
fn events_share_leases_and_deletions_have_none() {
    let Some((_directory, server, kubectl)) = start("events") else { return };
    if !etcdctl::is_present() {
        return etcdctl::skipped("the leases of events");
    }
    for number in 0..6 {
        let event = json!({
            "apiVersion": "v1", "kind": "Event",
            "metadata": {"name": format!("e{number}"), "namespace": "default"},
            "involvedObject": {"kind": "Pod", "namespace": "default", "name": "p"},
        });
        kubectl.ok_with(&["create", "-f", "-"], &event.to_string());
    }
    kubectl.ok(&["delete", "event", "e0", "e1", "e2"]);
    let leases = Etcdctl::new(&server.etcd).ok(&["lease", "list"]);
    // The first line is a count. Each core shares one lease among its events.
    let count = leases.lines().count() - 1;
    assert!((1..=2).contains(&count), "{leases}");
}

#[test]
fn objects_outlive_the_process_and_lie_where_a_kube_apiserver_looks() {
    let Some((directory, server, kubectl)) = start("restart, keys") else { return };
    apply_manifest(&kubectl);
    let before = kubectl.json(&["get", "deployment", "web", "-n", "demo"]);
    if etcdctl::is_present() {
        let keys = Etcdctl::new(&server.etcd).ok(&["get", "--prefix", "/registry/", "--keys-only"]);
        for key in [
            "/registry/configmaps/demo/settings",
            "/registry/deployments/demo/web",
            "/registry/namespaces/kube-system",
            "/registry/secrets/demo/login",
            "/registry/services/specs/default/kubernetes",
            "/registry/services/specs/demo/web",
        ] {
            assert!(keys.lines().any(|line| line == key), "{key} in {keys}");
        }
    } else {
        etcdctl::skipped("the keys of objects");
    }
    server.kill();
    let _server = Mainstay::serve(directory.path(), &["--cores=1"]);
    let after = kubectl
        .until(&["get", "deployment", "web", "-n", "demo", "-o", "json"], |output| output.success);
    let after: Value = serde_json::from_str(&after.stdout).expect("JSON");
    assert_eq!(after, before);
}
