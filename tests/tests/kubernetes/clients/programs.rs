//! The real kube-controller-manager and kube-scheduler running against Mainstay, with protobuf,
//! per-controller service accounts and a simulated node.
//!
//! `MAINSTAY_TEST_KUBE_BIN=DIR` names the directory with both programs, version 1.34 or later.
//! Debian does not package them. The conda-forge package is `kubernetes-server`.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use mainstay_tests::api::ApiServer;
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::Wait;
use serde_json::{Value, json};

/// Errors that the programs may log, and why they are not the server's fault.
const EXPECTED_ERRORS: [(&str, &str); 10] = [
    ("the object has been modified", "two controllers wrote at the same time"),
    ("is not as new as written version", "a controller waits for its own write"),
    (r#"pods \"data-0\" already exists"#, "the StatefulSet's new pod is not in the informer yet"),
    (r#"pods \"data-1\" already exists"#, "the same for its second pod"),
    ("because it is being terminated", "a controller noticed late that its namespace ends"),
    ("resource metrics API", "no metrics server is there"),
    ("not found", "something ended before a controller came to it"),
    ("tracked_since", "Mainstay does not note when old tokens were last used"),
    ("service-ca-cert", "OpenShift's build has a controller that Kubernetes has not"),
    ("The manifest file is empty", "OpenShift's build has a flag that Kubernetes has not"),
];

/// A program that runs until it is dropped.
pub(super) struct Program {
    child: Child,
    log: PathBuf,
}

impl Program {
    /// Starts a client of the server whose data is in `directory`.
    pub(super) fn start(folder: &Path, name: &str, directory: &Path, flags: &[String]) -> Program {
        let mut client = vec![
            format!("--kubeconfig={}", directory.join("admin.kubeconfig").display()),
            "--kube-api-content-type=application/vnd.kubernetes.protobuf".to_owned(),
            "--secure-port=0".to_owned(),
        ];
        if name == "kube-controller-manager" {
            // It creates this directory, which by default is below /usr.
            let plugins = directory.join("volume-plugins");
            client.push(format!("--flex-volume-plugin-dir={}", plugins.display()));
        }
        Program::spawn(folder, name, directory, &[&client, flags].concat())
    }

    pub(super) fn spawn(folder: &Path, name: &str, directory: &Path, flags: &[String]) -> Program {
        let log = directory.join(format!("{name}.log"));
        let output = File::create(&log).expect("a file");
        let child = Command::new(folder.join(name))
            .args(flags)
            .stdin(Stdio::null())
            .stdout(output.try_clone().expect("a file"))
            .stderr(output)
            .spawn()
            .unwrap_or_else(|error| panic!("{name} in {}: {error}", folder.display()));
        Program { child, log }
    }

    /// Polls until the condition holds, and shows the program's log if it does not.
    pub(super) fn wait_until(&self, condition: impl Fn() -> bool) {
        let log = || std::fs::read_to_string(&self.log).unwrap_or_default();
        Wait::SLOW
            .until("the program has done its work", || condition().then_some(()).ok_or_else(log));
    }

    /// The unexpected error lines in the program's log.
    fn errors(&self) -> Vec<String> {
        let log = std::fs::read_to_string(&self.log).expect("a log");
        let is_error = |line: &&str| {
            let mut letters = line.trim_start_matches("??? ").chars();
            letters.next().is_some_and(|level| "EF".contains(level))
                && letters.take(4).all(|letter| letter.is_ascii_digit())
        };
        let is_usual = |line: &&str| EXPECTED_ERRORS.iter().any(|(known, _)| line.contains(known));
        log.lines().filter(is_error).filter(|line| !is_usual(line)).map(str::to_owned).collect()
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        let _gone = self.child.kill();
        let _reaped = self.child.wait();
    }
}

/// A simulated node that reports every pod as running, or as succeeded if a Job owns it.
pub(super) struct Node {
    stopping: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Node {
    pub(super) fn join(api: &ApiServer) -> Node {
        let capacity = json!({"cpu": "8", "memory": "16Gi", "pods": "110"});
        let made = api.post("/api/v1/nodes", &json!({"metadata": {"name": "pretended"}}));
        assert_eq!(made.status, 201, "{}", made.message());
        let status = json!({"status": {"capacity": capacity, "allocatable": capacity, "conditions": [
            {"type": "Ready", "status": "True", "reason": "KubeletReady"},
        ]}});
        let ready = api.merge("/api/v1/nodes/pretended/status", &status);
        assert_eq!(ready.status, 200, "{}", ready.message());
        let stopping = Arc::new(AtomicBool::new(false));
        let api = api.clone();
        let stop = stopping.clone();
        let thread = thread::spawn(move || {
            let mut started = 0;
            while !stop.load(Ordering::Relaxed) {
                let pods = api.get("/api/v1/pods?fieldSelector=spec.nodeName%3Dpretended");
                for pod in pods.json()["items"].as_array().into_iter().flatten() {
                    Node::sync_pod(&api, pod, &mut started);
                }
                thread::sleep(Duration::from_millis(200));
            }
        });
        Node { stopping, thread: Some(thread) }
    }

    fn sync_pod(api: &ApiServer, pod: &Value, started: &mut u32) {
        let metadata = &pod["metadata"];
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let namespace = text(&metadata["namespace"]);
        let name = text(&metadata["name"]);
        let path = format!("/api/v1/namespaces/{namespace}/pods/{name}");
        if !metadata["deletionTimestamp"].is_null() {
            // It may be gone already.
            api.call("DELETE", &path, "application/json", &json!({"gracePeriodSeconds": 0}));
        } else if pod["status"]["phase"] == "Pending" {
            *started += 1;
            let is_job = metadata["ownerReferences"][0]["kind"] == "Job";
            let state = if is_job {
                json!({"terminated": {"exitCode": 0, "reason": "Completed"}})
            } else {
                json!({"running": {}})
            };
            let containers = pod["spec"]["containers"].as_array().into_iter().flatten();
            let containers: Vec<Value> = containers
                .map(|container| {
                    json!({"name": container["name"], "image": container["image"], "imageID": "",
                        "ready": !is_job, "restartCount": 0, "state": state})
                })
                .collect();
            let ready = if is_job { "False" } else { "True" };
            api.merge(
                &format!("{path}/status"),
                &json!({"status": {
                    "phase": if is_job { "Succeeded" } else { "Running" },
                    "podIP": format!("10.244.0.{started}"),
                    "conditions": [{"type": "Ready", "status": ready}],
                    "containerStatuses": containers,
                }}),
            );
        }
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.stopping.store(true, Ordering::Relaxed);
        let _ended = self.thread.take().map(JoinHandle::join);
    }
}

pub(super) const CORE: &str = "/api/v1/namespaces/work";
pub(super) const APPS: &str = "/apis/apps/v1/namespaces/work";

/// One object for each controller, with the path to create it at.
pub(super) fn objects() -> Vec<(String, Value)> {
    let pod = |app: &str, policy: &str| {
        json!({"metadata": {"labels": {"app": app}}, "spec": {"restartPolicy": policy, "containers": [
            {"name": "c", "image": "i:1", "resources": {"requests": {"cpu": "10m"}}},
        ]}})
    };
    let workload = |app: &str, more: Value| {
        let mut spec =
            json!({"selector": {"matchLabels": {"app": app}}, "template": pod(app, "Always")});
        for (name, value) in more.as_object().expect("an object") {
            spec[name] = value.clone();
        }
        json!({"metadata": {"name": app}, "spec": spec})
    };
    let metadata = |name: &str| json!({"name": name});
    let large = json!({"metadata": metadata("large"), "spec": {"containers": [
        {"name": "c", "image": "i", "resources": {"requests": {"cpu": "100"}}},
    ]}});
    let token = json!({"type": "kubernetes.io/service-account-token", "metadata":
        {"name": "token", "annotations": {"kubernetes.io/service-account.name": "default"}}});
    let disk = json!({"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"],
        "hostPath": {"path": "/data"}});
    let claim = json!({"storageClassName": "", "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": "1Gi"}}});
    let target = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"});
    // Created as autoscaling/v1 and read by the controller as v2.
    let scaler = json!({"minReplicas": 1, "maxReplicas": 3, "scaleTargetRef": target,
        "targetCPUUtilizationPercentage": 80});
    let of = |path: &str, object| (path.to_owned(), object);
    vec![
        of(&format!("{APPS}/deployments"), workload("web", json!({"replicas": 2}))),
        of(
            &format!("{APPS}/statefulsets"),
            workload("data", json!({"replicas": 2, "serviceName": "data"})),
        ),
        of(&format!("{APPS}/daemonsets"), workload("agent", json!({}))),
        of(
            "/apis/batch/v1/namespaces/work/jobs",
            json!({"metadata": metadata("once"),
                "spec": {"completions": 2, "template": pod("once", "Never")}}),
        ),
        of(
            &format!("{CORE}/services"),
            json!({"metadata": metadata("web"),
                "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]}}),
        ),
        of(
            "/apis/policy/v1/namespaces/work/poddisruptionbudgets",
            json!({"metadata": metadata("web"),
                "spec": {"minAvailable": 1, "selector": {"matchLabels": {"app": "web"}}}}),
        ),
        of(
            "/apis/autoscaling/v1/namespaces/work/horizontalpodautoscalers",
            json!({"metadata": metadata("web"), "spec": scaler}),
        ),
        of(
            &format!("{CORE}/resourcequotas"),
            json!({"metadata": metadata("few"), "spec": {"hard": {"count/services": "5"}}}),
        ),
        of(&format!("{CORE}/secrets"), token),
        of(&format!("{CORE}/pods"), large),
        of("/api/v1/persistentvolumes", json!({"metadata": metadata("disk"), "spec": disk})),
        of(
            &format!("{CORE}/persistentvolumeclaims"),
            json!({"metadata": metadata("claim"), "spec": claim}),
        ),
    ]
}

/// The expected results: a path, a JSON pointer and a value. Null matches any value.
fn expected_state() -> Vec<(String, &'static str, Value)> {
    let slices = "/apis/discovery.k8s.io/v1/namespaces/work/endpointslices";
    vec![
        (format!("{APPS}/deployments/web"), "/status/availableReplicas", json!(2)),
        (format!("{APPS}/statefulsets/data"), "/status/readyReplicas", json!(2)),
        (format!("{APPS}/daemonsets/agent"), "/status/numberReady", json!(1)),
        ("/apis/batch/v1/namespaces/work/jobs/once".to_owned(), "/status/succeeded", json!(2)),
        (
            "/apis/policy/v1/namespaces/work/poddisruptionbudgets/web".to_owned(),
            "/status/disruptionsAllowed",
            json!(1),
        ),
        (
            "/apis/autoscaling/v2/namespaces/work/horizontalpodautoscalers/web".to_owned(),
            "/status/currentReplicas",
            json!(2),
        ),
        (format!("{CORE}/endpoints/web"), "/subsets/0/addresses/1/ip", Value::Null),
        (slices.to_owned(), "/items/0/endpoints/1/addresses/0", Value::Null),
        (format!("{CORE}/resourcequotas/few"), "/status/used/count~1services", json!("1")),
        (format!("{CORE}/secrets/token"), "/data/token", Value::Null),
        (format!("{CORE}/configmaps/kube-root-ca.crt"), "/data/ca.crt", Value::Null),
        (format!("{CORE}/pods/large"), "/status/conditions/0/reason", json!("Unschedulable")),
        (format!("{CORE}/persistentvolumeclaims/claim"), "/status/phase", json!("Bound")),
    ]
}

/// Polls `path` until the condition holds.
pub(super) fn wait_for_object(
    api: &ApiServer,
    path: &str,
    what: &str,
    condition: impl Fn(u16, &Value) -> bool,
) {
    Wait::SLOW.until(&format!("{path} is {what}"), || {
        let reply = api.get(path);
        // A probe responds with plain text.
        let object = serde_json::from_str(&reply.text()).unwrap_or_default();
        condition(reply.status, &object).then_some(()).ok_or_else(|| reply.text())
    });
}

#[test]
fn controllers_and_scheduler_do_their_work() {
    let Some(folder) = std::env::var_os("MAINSTAY_TEST_KUBE_BIN").map(PathBuf::from) else {
        let reason = "MAINSTAY_TEST_KUBE_BIN names no folder with them";
        let what = "kube-controller-manager and kube-scheduler";
        mainstay_tests::skip(what, reason);
        return;
    };
    let directory = Directory::new();
    // The built-in controllers pause while a kube-controller-manager is active.
    let _server = Mainstay::serve(directory.path(), &["--cores=2"]);
    let api = ApiServer::new(directory.path());
    let pki = |name: &str| directory.path().join("pki").join(name).display().to_string();
    let flags = [
        format!("--service-account-private-key-file={}", pki("sa.key")),
        format!("--root-ca-file={}", pki("ca.crt")),
        "--use-service-account-credentials=true".to_owned(),
    ];
    let programs = [
        Program::start(&folder, "kube-controller-manager", directory.path(), &flags),
        Program::start(&folder, "kube-scheduler", directory.path(), &[]),
    ];
    for name in ["kube-controller-manager", "kube-scheduler"] {
        let lease = format!("/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/{name}");
        wait_for_object(&api, &lease, "held", |status, _| status == 200);
    }
    let _node = Node::join(&api);
    let made = api.post("/api/v1/namespaces", &json!({"metadata": {"name": "work"}}));
    assert_eq!(made.status, 201, "{}", made.message());
    wait_for_object(&api, &format!("{CORE}/serviceaccounts/default"), "there", |status, _| {
        status == 200
    });
    for (path, object) in objects() {
        let made = api.post(&path, &object);
        assert_eq!(made.status, 201, "{path}: {}", made.message());
    }
    for (path, field, expected) in expected_state() {
        wait_for_object(&api, &path, &format!("at {field} {expected}"), |_, object| {
            object.pointer(field).is_some_and(|value| expected.is_null() || *value == expected)
        });
    }

    // A rolling update replaces the pods one by one.
    let image = json!([{"op": "replace", "path": "/spec/template/spec/containers/0/image", "value": "i:2"}]);
    let deployment = format!("{APPS}/deployments/web");
    let patched = api.call("PATCH", &deployment, "application/json-patch+json", &image);
    assert_eq!(patched.status, 200, "{}", patched.message());
    wait_for_object(&api, &deployment, "rolled out", |_, object| {
        let status = &object["status"];
        status["observedGeneration"] == object["metadata"]["generation"]
            && status["updatedReplicas"] == 2
            && status["replicas"] == 2
            && status["availableReplicas"] == 2
    });

    // Deleting the Deployment removes its pods, and deleting the namespace removes the rest.
    assert_eq!(api.delete(&deployment).status, 200);
    let pods = format!("{CORE}/pods?labelSelector=app%3Dweb");
    wait_for_object(&api, &pods, "empty", |_, list| {
        list["items"].as_array().is_some_and(Vec::is_empty)
    });
    assert_eq!(api.delete(CORE).status, 200);
    wait_for_object(&api, CORE, "gone", |status, _| status == 404);
    let errors: Vec<String> = programs.iter().flat_map(Program::errors).collect();
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}
