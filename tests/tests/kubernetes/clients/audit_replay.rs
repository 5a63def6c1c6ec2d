//! `mainstay-bench replay` with a log that the real kube-apiserver wrote under the real
//! kube-controller-manager and kube-scheduler, against Mainstay and against that kube-apiserver.
//! The targets' own audit logs show what was sent.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use mainstay_tests::api::ApiServer;
use mainstay_tests::cluster::free_port;
use mainstay_tests::etcd::{self, Etcd};
use mainstay_tests::process::{Directory, Mainstay, mainstay_bench};
use mainstay_tests::tls::{self, Authority};
use serde_json::{Value, json};

use super::programs::{APPS, CORE, Node, Program, objects, wait_for_object};

const WHAT: &str = "a replay of kube-apiserver's audit log";
const POLICY: &str = "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [
    {level: Metadata, resources: [{group: '', resources: [secrets]}]},
    {level: Metadata, verbs: [list, watch]},
    {level: RequestResponse}]";

fn audit_flags(directory: &Path) -> [String; 2] {
    fs::write(directory.join("policy.yaml"), POLICY).unwrap();
    [("policy-file", "policy.yaml"), ("log-path", "audit.log")]
        .map(|(flag, file)| format!("--audit-{flag}={}", directory.join(file).display()))
}

/// The complete lines of a server's audit log.
fn events(directory: &Path) -> Vec<Value> {
    let log = fs::read(directory.join("audit.log")).unwrap();
    let lines = log.split_inclusive(|byte| *byte == b'\n').filter(|line| line.ends_with(b"\n"));
    lines.map(|line| serde_json::from_slice(line).unwrap()).collect()
}

/// Writes a user's credentials as a data directory has them.
fn credentials(
    directory: &Path,
    authority: &Authority,
    port: u16,
    [user, group]: [&str; 2],
) -> ApiServer {
    let identity = authority.sign_user(user, &[group], 2100);
    let kubeconfig = format!(
        "apiVersion: v1\nkind: Config\ncurrent-context: c\n\
         contexts: [{{name: c, context: {{cluster: c, user: c}}}}]\n\
         users: [{{name: c, user: {{client-certificate: pki/admin.crt, client-key: pki/admin.key}}}}]\n\
         clusters:\n- name: c\n  cluster:\n    certificate-authority: pki/ca.crt\n    \
         server: https://127.0.0.1:{port}\n"
    );
    fs::create_dir_all(directory.join("pki")).unwrap();
    for (name, text) in [
        ("pki/ca.crt", &authority.pem),
        ("pki/admin.crt", &identity.certificate),
        ("pki/admin.key", &identity.key),
        ("admin.kubeconfig", &kubeconfig),
    ] {
        fs::write(directory.join(name), text).unwrap();
    }
    ApiServer::new(directory)
}

/// Starts the control plane. Returns its programs, the API server last, and a kubelet's client.
fn start_kubernetes(programs: &Path, directory: &Path, etcd: &Etcd) -> (Vec<Program>, ApiServer) {
    let authority = Authority::new("audit");
    let port = free_port();
    let api = credentials(directory, &authority, port, ["admin", "system:masters"]);
    let node = ["system:node:pretended", "system:nodes"];
    let kubelet = credentials(&directory.join("kubelet"), &authority, port, node);
    let server = authority.sign("kube-apiserver", &["localhost", "127.0.0.1"], 1);
    fs::write(directory.join("server.crt"), &server.certificate).unwrap();
    fs::write(directory.join("server.key"), &server.key).unwrap();
    let file = |flag: &str, name: &str| format!("--{flag}={}", directory.join(name).display());
    let mut flags = vec![
        format!("--etcd-servers=http://{}", etcd.address),
        format!("--secure-port={port}"),
        file("tls-cert-file", "server.crt"),
        file("tls-private-key-file", "server.key"),
        file("client-ca-file", "pki/ca.crt"),
        file("service-account-key-file", "server.crt"),
        file("service-account-signing-key-file", "server.key"),
    ];
    flags.extend(audit_flags(directory));
    let fixed = "--bind-address=127.0.0.1 --advertise-address=127.0.0.1 \
        --endpoint-reconciler-type=none --authorization-mode=Node,RBAC \
        --enable-admission-plugins=NodeRestriction --service-cluster-ip-range=10.0.0.0/16 \
        --service-account-issuer=https://kubernetes.default.svc";
    flags.extend(fixed.split(' ').map(str::to_owned));
    let server = Program::spawn(programs, "kube-apiserver", directory, &flags);
    let address = format!("127.0.0.1:{port}");
    server.wait_until(|| {
        // It listens long before it serves.
        let stream = tls::connect(&address, &authority.pem, None, rustls::ALL_VERSIONS);
        stream.and_then(|mut stream| stream.conn.complete_io(&mut stream.sock)).is_ok()
    });
    wait_for_object(&api, "/readyz", "ready", |status, _| status == 200);
    let flags = [
        file("service-account-private-key-file", "server.key"),
        "--use-service-account-credentials=true".to_owned(),
    ];
    let controllers = Program::start(programs, "kube-controller-manager", directory, &flags);
    let scheduler = Program::start(programs, "kube-scheduler", directory, &[]);
    (vec![controllers, scheduler, server], kubelet)
}

/// Lets the controllers and a kubelet work, and makes requests that must never be replayed as such.
fn run_workloads(api: &ApiServer, kubelet: &ApiServer) {
    let _node = Node::join(kubelet);
    let create = |api: &ApiServer, path: &str, object: &Value| {
        let made = api.post(path, object);
        assert_eq!(made.status, 201, "{path}: {}", made.message());
        made.json()
    };
    let leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
    let lease = create(kubelet, leases, &json!({"metadata": {"name": "pretended"}}));
    assert_eq!(kubelet.put(&format!("{leases}/pretended"), &lease).status, 200);
    create(api, "/api/v1/namespaces", &json!({"metadata": {"name": "work"}}));
    wait_for_object(api, &format!("{CORE}/serviceaccounts/default"), "there", |status, _| {
        status == 200
    });
    objects().iter().for_each(|(path, object)| drop(create(api, path, object)));
    wait_for_object(api, &format!("{APPS}/statefulsets/data"), "ready", |_, set| {
        set["status"]["readyReplicas"] == 2
    });
    let eviction =
        json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "data-1"}});
    create(api, &format!("{CORE}/pods/data-1/eviction"), &eviction);
    let scale = json!({"spec": {"replicas": 1}});
    assert_eq!(api.merge(&format!("{APPS}/deployments/web/scale"), &scale).status, 200);
    assert_eq!(api.delete(&format!("{CORE}/configmaps")).status, 200);
    let webhooks = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";
    create(api, webhooks, &json!({"metadata": {"name": "none"}}));
    assert_eq!(api.delete(webhooks).status, 200);
    // The pod is on no node, so nothing is dialed.
    assert_eq!(api.post(&format!("{CORE}/pods/large/exec?command=true"), &Value::Null).status, 400);
    wait_for_object(
        api,
        &format!("{CORE}/pods?labelSelector=app%3Dweb"),
        "scaled down",
        |_, list| list["items"].as_array().is_some_and(|pods| pods.len() == 1),
    );
}

/// Replays `log` against the server in `directory`, and checks what that server logged of it.
fn replay(log: &Path, directory: &Path) {
    let api = ApiServer::new(directory);
    let json = log.with_extension("json");
    let before = events(directory).len();
    let output = Command::new(mainstay_bench())
        .args(["replay", "--speed=10", "--kubeconfig"])
        .args([&directory.join("admin.kubeconfig"), log, Path::new("--json"), &json])
        .output()
        .unwrap();
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(output.status.success() && !printed.contains("may be left"), "{printed}");
    let result: Value = serde_json::from_slice(&fs::read(json).unwrap()).unwrap();
    let count = |name: &str| result["replay"][name].as_u64().unwrap();
    assert_eq!(count("sent") + count("skipped"), count("requests"), "{printed}");
    assert_eq!(result["operations"], count("sent"), "{printed}");
    assert!(count("watch_events") > 0, "{printed}");
    let skipped = result["replay"]["skipped_by_reason"].to_string();
    for row in
        ["create pods/exec", "create persistentvolumes", "deletecollection validatingwebhook"]
    {
        assert!(skipped.contains(row), "{row}: {skipped}");
    }

    let prefix = result["replay"]["name_prefix"].as_str().unwrap();
    let mut sent = BTreeSet::new();
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    for event in &events(directory)[before..] {
        let verb = text(&event["verb"]);
        let object = &event["objectRef"];
        if event["userAgent"] != "mainstay-bench" || event["stage"] != "ResponseComplete" {
            continue;
        }
        let [namespace, name, resource, subresource] =
            ["namespace", "name", "resource", "subresource"].map(|key| text(&object[key]));
        let is_read = ["get", "list", "watch"].contains(&&*verb) || resource.ends_with("reviews");
        let is_its_own = namespace.starts_with(prefix) || name.starts_with(prefix);
        let is_refused = event["responseStatus"]["code"] == 409 && verb == "create";
        assert!(is_read || is_its_own || is_refused, "{event}");
        let user = text(&event["impersonatedUser"]["username"]);
        let user = user.split(prefix).next().unwrap().rsplit("kube-system:").next().unwrap();
        if event["responseStatus"]["code"].as_u64() < Some(300) {
            sent.insert(format!("{user} {verb} {resource}/{subresource}"));
        }
    }
    for request in [
        "replicaset-controller create pods/",
        "replicaset-controller delete pods/",
        "deployment-controller update deployments/status",
        "endpointslice-controller create endpointslices/",
        "admin create pods/binding",
        "admin create pods/eviction",
        "admin deletecollection configmaps/",
        "admin create serviceaccounts/token",
        "system:node: patch pods/status",
        "system:node: update leases/",
    ] {
        assert!(sent.contains(request), "{request} is not among {sent:#?}");
    }
    for path in [
        "/api/v1/namespaces",
        "/api/v1/nodes",
        "/api/v1/pods",
        "/apis/coordination.k8s.io/v1/leases",
        "/apis/rbac.authorization.k8s.io/v1/clusterroles",
        "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings",
    ] {
        wait_for_object(&api, path, "clean", |status, list| {
            status == 200 && !list.to_string().contains(prefix)
        });
    }
}

#[test]
fn a_real_audit_log_replays_without_failures_and_writes_only_its_own_objects() {
    let Some(programs) = std::env::var_os("MAINSTAY_TEST_KUBE_BIN").map(PathBuf::from) else {
        return mainstay_tests::skip(WHAT, "MAINSTAY_TEST_KUBE_BIN is not set");
    };
    if !etcd::is_present(WHAT) {
        return;
    }
    let source = Directory::new();
    let target = Directory::new();
    let etcd = Etcd::start(&source.path().join("etcd"));
    let (_programs, kubelet) = start_kubernetes(&programs, source.path(), &etcd);
    run_workloads(&ApiServer::new(source.path()), &kubelet);

    let mut logged = events(source.path());
    let save = |name: &str, events: &[Value]| {
        let path = source.path().join(name);
        fs::write(&path, events.iter().map(|event| event.to_string() + "\n").collect::<String>())
            .unwrap();
        path
    };
    let with_bodies = save("bodies.log", &logged);
    for event in &mut logged {
        event.as_object_mut().unwrap().retain(|key, _| !key.ends_with("Object"));
    }
    let without_bodies = save("metadata.log", &logged);

    let [policy, log] = audit_flags(target.path());
    let _server = Mainstay::serve(target.path(), &["--bind-address=127.0.0.1", &policy, &log]);
    replay(&with_bodies, target.path());
    replay(&without_bodies, target.path());
    // This server has every object that the log names, and its controllers are running.
    replay(&with_bodies, source.path());
}
