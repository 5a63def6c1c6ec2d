//! Starts capped servers with random features, and sets up the tenant and the bystander.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use mainstay_tests::api::{ApiServer, Connection};
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::{Act, Webhook, base64, verdict};
use serde_json::{Value, json};

use super::super::super::RBAC;
use super::super::resources::{Resource, define_things, discover};
use super::super::shapes::members;
use super::actions::{deepening_patch, doubling_patch};
use crate::support::{MERGE, patch};

pub(super) const BUDGET_BYTES: usize = 512 << 20;
pub(super) const DESCRIPTORS: usize = 640;

#[derive(Debug, Clone, Copy)]
pub(super) struct Settings {
    pub(super) has_audit: bool,
    pub(super) has_encryption: bool,
    pub(super) has_webhook: bool,
    pub(super) has_external_etcd: bool,
    pub(super) cores: u64,
}

impl Settings {
    /// Sixteen seeds in a row have every combination of features.
    pub(super) fn of(seed: u64) -> Settings {
        let [has_audit, has_encryption, has_webhook, has_external_etcd] =
            [1, 2, 4, 8].map(|bit| seed & bit != 0);
        Settings {
            has_audit,
            has_encryption,
            has_webhook,
            has_external_etcd,
            cores: 1 << (seed % 3),
        }
    }

    fn flags(self, files: &Path) -> Vec<String> {
        let file = |flag: &str, content: Value| {
            std::fs::write(files.join(flag), content.to_string()).unwrap();
            format!("--{flag}={}", files.join(flag).display())
        };
        let mut flags = vec![
            format!("--cores={}", self.cores),
            format!("--max-memory-bytes={BUDGET_BYTES}"),
            "--feature-gates=CBORServingAndStorage=true".to_owned(),
        ];
        if self.has_audit {
            let policy = json!({"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [{"level": "RequestResponse"}]});
            flags.extend([
                file("audit-policy-file", policy),
                format!("--audit-log-path={}/audit.log", files.display()),
                "--audit-log-maxsize=100".to_owned(),
                "--audit-log-maxbackup=1".to_owned(),
            ]);
        }
        if self.has_encryption {
            let provider =
                json!({"aesgcm": {"keys": [{"name": "a", "secret": base64(&"k".repeat(32))}]}});
            let resources = json!([{"resources": ["secrets", "configmaps", "things.example.com"], "providers": [provider]}]);
            let config = json!({"apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration", "resources": resources});
            flags.push(file("encryption-provider-config", config));
        }
        flags
    }
}

/// One server or the members of a cluster.
pub(super) struct Servers {
    pub(super) apis: Vec<ApiServer>,
    pub(super) etcd: String,
    pub(super) kubeconfig: PathBuf,
    pids: Vec<u32>,
    processes: Vec<Mainstay>,
    cluster: Option<std::sync::Mutex<Cluster>>,
    pub(super) webhook: Option<Webhook>,
    _files: Directory,
}

/// Does what an object's label `webhook` says.
fn start_webhook() -> Webhook {
    Webhook::start(&["127.0.0.1"], |_, review| {
        let patch = match review["request"]["object"]["metadata"]["labels"]["webhook"].as_str() {
            Some("hang") => return Act::Hang(Duration::from_secs(5)),
            Some("flood") => return Act::Flood,
            Some("deepen") => deepening_patch("/spec/free", 10),
            Some("double") => doubling_patch("/spec/free", 30),
            _ => format!(
                r#"[{{"op":"add","path":"/spec/free","value":{}}}]"#,
                members(1_000_000, "{}")
            ),
        };
        verdict(review, true, &json!({"patchType": "JSONPatch", "patch": base64(&patch)}))
    })
}

/// The limit on data protects the machine from a server that has no bound.
fn capped(files: &Directory) -> PathBuf {
    mainstay_tests::process::wrapped_server(
        files.path(),
        &format!("ulimit -n {DESCRIPTORS}; ulimit -d {}", 6 << 20),
    )
}

impl Servers {
    pub(super) fn one(settings: Settings) -> Servers {
        let files = Directory::new();
        let mut processes = Vec::new();
        let data = files.path().join("data");
        let mut command = Command::new(capped(&files));
        if settings.has_external_etcd {
            processes.push(Mainstay::store(&files.path().join("store"), &["--cores=1"]));
            command.args(["apiserver", &format!("--etcd-servers=http://{}", processes[0].etcd)]);
        } else {
            command.args(["serve", "--listen-client-urls=http://127.0.0.1:0"]);
        }
        command
            .args(settings.flags(files.path()))
            .args(["--secure-port=0", "--data-dir"])
            .arg(&data);
        let server = Mainstay::spawn(command);
        let apis = vec![ApiServer::of(&server, &data)];
        let pids = vec![server.pid()];
        processes.push(server);
        let etcd = processes[0].etcd.clone();
        let kubeconfig = data.join("admin.kubeconfig");
        Servers {
            apis,
            etcd,
            kubeconfig,
            pids,
            processes,
            cluster: None,
            webhook: settings.has_webhook.then(start_webhook),
            _files: files,
        }
    }

    pub(super) fn three(settings: Settings) -> Servers {
        let files = Directory::new();
        let options = Options {
            kubernetes: true,
            flags: settings.flags(files.path()),
            ..Options::three(Kind::Mainstay)
        };
        let cluster = Cluster::start_from(options, Some(&capped(&files)));
        wait_for("all members serve", || {
            (0..3).all(|one| cluster.log(one).contains("Kubernetes:"))
        });
        Servers {
            apis: (0..3)
                .map(|one| ApiServer::at(cluster.kubernetes(one).unwrap(), cluster.data(one)))
                .collect(),
            etcd: cluster.client(0).to_owned(),
            kubeconfig: cluster.data(0).join("admin.kubeconfig"),
            pids: (0..3).map(|one| cluster.pid(one)).collect(),
            processes: Vec::new(),
            cluster: Some(cluster.into()),
            webhook: settings.has_webhook.then(start_webhook),
            _files: files,
        }
    }

    /// The anonymous resident memory of the largest server, unless one has ended.
    pub(super) fn resident_bytes(&self) -> Option<usize> {
        self.pids.iter().try_fold(0, |most, pid| {
            let status = std::fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
            let kib: usize =
                status.split_once("RssAnon:")?.1.split_whitespace().next()?.parse().ok()?;
            Some((kib << 10).max(most))
        })
    }

    pub(super) fn log(&self) -> String {
        let members = self
            .cluster
            .iter()
            .flat_map(|cluster| (0..3).map(|one| cluster.lock().unwrap().log(one)));
        self.processes.iter().map(Mainstay::stderr).chain(members).collect()
    }

    /// Returns the served resources.
    pub(super) fn prepare(&self) -> Vec<Resource> {
        let mut admin = self.apis[0].connect().patiently();
        define_things(&mut admin);
        add_long_default(&mut admin);
        for namespace in ["tenant", "limited"] {
            admin.create("/api/v1/namespaces", &json!({"metadata": {"name": namespace}}));
        }
        // They may do anything, but unlike `system:masters` they have no reserve and no exemption.
        let subjects = ["tenant", "bystander"].map(|name| json!({"kind": "User", "name": name}));
        let role = json!({"kind": "ClusterRole", "name": "cluster-admin"});
        admin.create(
            &format!("{RBAC}/clusterrolebindings"),
            &json!({"metadata": {"name": "users"}, "roleRef": role, "subjects": subjects}),
        );
        if let Some(webhook) = &self.webhook {
            let hook = json!({
                "name": "a.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "timeoutSeconds": 3,
                "clientConfig": {"url": format!("https://127.0.0.1:{}", webhook.port), "caBundle": base64(&webhook.authority)},
                "objectSelector": {"matchExpressions": [{"key": "webhook", "operator": "Exists"}]},
                "rules": [{"operations": ["CREATE"], "apiGroups": ["*"], "apiVersions": ["*"], "resources": ["things"]}],
            });
            admin.create(
                "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations",
                &json!({"metadata": {"name": "a"}, "webhooks": [hook]}),
            );
        }
        wait_for("the binding applies", || {
            self.apis
                .iter()
                .all(|api| api.connect_as("tenant", &[]).get("/api/v1/nodes").status == 200)
        });
        discover(&mut admin)
    }
}

impl Drop for Servers {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let log = self.log();
            log.lines()
                .skip(log.lines().count().saturating_sub(15))
                .for_each(|line| eprintln!("{line:.300}"));
        }
    }
}

/// Gives things a list `spec.defaulted`, whose items grow a thousandfold.
fn add_long_default(admin: &mut Connection) {
    let path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/things.example.com";
    let mut spec = admin.get(path).json()["spec"].take();
    let field = json!({"type": "array", "items": {"type": "integer"}, "default": vec![0; 1500]});
    spec["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]["defaulted"] =
        json!({"type": "array", "items": {"type": "object", "properties": {"a": field}}});
    assert_eq!(patch(admin, path, MERGE, &json!({"spec": spec})).status, 200);
}
