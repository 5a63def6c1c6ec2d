//! `--production`: what operators add to an API server. Auditing and encryption are flags; the
//! quota, the webhook and the policies are objects.

use super::tuning::add_defaults;
use super::webhook::{REFUSED_NAME, Webhook};
use crate::kube::cleanup::SetupClient;
use crate::kube::client::{ApiRequest, Client, JSON};
use crate::kube::config::Target;
use crate::kube::scope::Scope;
use crate::load::grpc::{CallError, Endpoint};
use crate::load::runtime::block_on;
use crate::{interrupt, limits};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use http::Method;
use serde_json::{Value, json};
use std::fs::File;
use std::io::{ErrorKind, Write};
use std::path::Path;
use std::rc::Rc;
use std::time::Instant;

const AUDIT_POLICY: &str = "\
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
  - level: RequestResponse
    verbs: [create, update, patch, delete]
    resources: [{group: '', resources: [pods, pods/status]}]
  - level: Metadata
";

/// The key is all zeros: the data is generated, and is removed after the run.
const ENCRYPTION: &str = "\
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [secrets]
    providers:
      - aescbc: {keys: [{name: bench, secret: AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=}]}
      - identity: {}
";

/// Rules that the pods of all built-in loads satisfy. The last one is probed.
const POLICIES: [&str; 10] = [
    "!object.spec.?hostNetwork.orValue(false)",
    "!has(object.spec.volumes) || object.spec.volumes.all(v, !has(v.hostPath))",
    "object.spec.?priorityClassName.orValue('') != 'system-node-critical'",
    "object.spec.containers.all(c, !c.image.endsWith(':latest'))",
    "object.spec.containers.all(c, c.image.matches('^[a-z0-9.-]+[:/]'))",
    "object.spec.containers.all(c, !c.?securityContext.?privileged.orValue(false))",
    "object.spec.containers.all(c, !has(c.ports) || c.ports.all(p, !has(p.hostPort)))",
    "object.spec.containers.all(c, !has(c.env) || c.env.all(e, e.name != 'LD_PRELOAD'))",
    "!has(object.metadata.labels) || object.metadata.labels.all(k, !k.startsWith('internal/'))",
    "!object.spec.?hostPID.orValue(false)",
];

const ADMISSION: &str = "admissionregistration.k8s.io/v1";

/// Writes the configuration files to a server's `directory`, and adds the flags that it lacks.
pub(crate) fn configure(directory: &Path, flags: &mut Vec<String>) -> Result<(), String> {
    for (flag, text) in
        [("audit-policy-file", AUDIT_POLICY), ("encryption-provider-config", ENCRYPTION)]
    {
        let path = directory.join(format!("{flag}.yaml"));
        // A restarted server has them already.
        if let Err(error) =
            File::create_new(&path).and_then(|mut file| file.write_all(text.as_bytes()))
            && error.kind() != ErrorKind::AlreadyExists
        {
            return Err(format!("cannot write {}: {error}", path.display()));
        }
        add_defaults(flags, &[&format!("--{flag}={}", path.display())]);
    }
    let log = format!("--audit-log-path={}", directory.join("audit.log").display());
    add_defaults(flags, &[&log, "--audit-log-maxsize=100", "--audit-log-maxbackup=1"]);
    Ok(())
}

/// Creates the objects, with a quota in the namespace of `kube` loads, and waits until every member
/// enforces them.
pub(crate) fn install(
    webhook: &Webhook,
    target: &Target,
    members: &[Endpoint],
) -> Result<(), String> {
    let namespace = Scope::default().namespace;
    let timeout = limits::SETUP_REQUEST_TIMEOUT;
    let client = |member| Client::lazy(target, members, member, JSON);
    let create = Box::pin(async {
        let admin = SetupClient { client: Rc::new(client(0)), timeout };
        for (resource, object) in admission_objects(webhook) {
            admin.create(&format!("/apis/{ADMISSION}/{resource}"), &object).await?;
        }
        admin.create_namespace(&namespace).await?;
        add_quota(&admin, &namespace).await
    });
    block_on(async {
        create.await.map_err(|error| error.to_string())?;
        for member in (0..members.len()).map(client) {
            for (pod, refusal) in probes() {
                await_refusal(&member, &namespace, &pod, refusal).await?;
            }
        }
        Ok(())
    })
}

/// Gives an empty namespace a quota that no load exhausts, with the status that a controller would.
pub(crate) async fn add_quota(admin: &SetupClient, namespace: &str) -> Result<(), CallError> {
    let quotas = format!("/api/v1/namespaces/{namespace}/resourcequotas");
    let amounts = |amount| json!({"pods": amount, "requests.ephemeral-storage": amount});
    let quota = json!({
        "apiVersion": "v1",
        "kind": "ResourceQuota",
        "metadata": {"name": "bench-quota"},
        "spec": {"hard": amounts("1P")},
    });
    admin.create(&quotas, &quota).await?;
    let path = format!("{quotas}/bench-quota/status");
    let status = json!({"status": {"hard": amounts("1P"), "used": amounts("0")}});
    admin.client.fetch(ApiRequest::patch(&path, status.to_string()), admin.timeout).await.map(drop)
}

/// Each object with its resource.
fn admission_objects(webhook: &Webhook) -> Vec<(&'static str, Value)> {
    let object = |kind: &str, name: &str, field: &str, value: Value| json!({"apiVersion": ADMISSION, "kind": kind, "metadata": {"name": name}, field: value});
    let rules = json!([{
        "apiGroups": [""],
        "apiVersions": ["v1"],
        "operations": ["CREATE", "UPDATE"],
        "resources": ["pods"],
    }]);
    let webhooks = json!([{
        "name": "pods.bench.example",
        "clientConfig": {
            "url": webhook.url,
            "caBundle": BASE64_STANDARD.encode(&webhook.certificate_pem),
        },
        "rules": rules,
        "sideEffects": "None",
        "admissionReviewVersions": ["v1"],
    }]);
    let webhooks = object("ValidatingWebhookConfiguration", "bench", "webhooks", webhooks);
    let mut objects = vec![("validatingwebhookconfigurations", webhooks)];
    for (number, expression) in POLICIES.iter().enumerate() {
        let name = format!("bench-{number}");
        let policy = json!({
            "matchConstraints": {"resourceRules": rules},
            "validations": [{"expression": expression}],
        });
        let policy = object("ValidatingAdmissionPolicy", &name, "spec", policy);
        let binding = json!({"policyName": name, "validationActions": ["Deny"]});
        let binding = object("ValidatingAdmissionPolicyBinding", &name, "spec", binding);
        objects.push(("validatingadmissionpolicies", policy));
        objects.push(("validatingadmissionpolicybindings", binding));
    }
    objects
}

/// A pod that a policy, the webhook and the quota each refuse, with a part of their message.
fn probes() -> [(Value, &'static str); 3] {
    let pod = |name: &str, host_pid: bool, storage: &str| {
        let resources = json!({"requests": {"ephemeral-storage": storage}});
        let container = json!({"name": "c", "image": "registry.example/c", "resources": resources});
        let spec = json!({"hostPID": host_pid, "containers": [container]});
        json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec})
    };
    [
        (pod("probe", true, "1"), "ValidatingAdmissionPolicy 'bench-9'"),
        (pod(REFUSED_NAME, false, "1"), "denied the request"),
        (pod("probe", false, "2P"), "exceeded quota"),
    ]
}

async fn await_refusal(
    client: &Client,
    namespace: &str,
    pod: &Value,
    refusal: &str,
) -> Result<(), String> {
    let path = format!("/api/v1/namespaces/{namespace}/pods?dryRun=All");
    let deadline = Instant::now() + limits::SERVER_READY_TIMEOUT;
    loop {
        let request = ApiRequest::json(Method::POST, &path, pod.to_string());
        let outcome = match client.call(request, limits::SETUP_REQUEST_TIMEOUT).await {
            Err(CallError::Refused { message, .. }) if message.contains(refusal) => return Ok(()),
            Err(CallError::Refused { message, .. }) => message,
            Err(error) => return Err(error.to_string()),
            Ok(_) => "it was admitted".to_owned(),
        };
        if Instant::now() > deadline || interrupt::requested() {
            return Err(format!("a pod was not refused with {refusal:?}: {outcome}"));
        }
        tokio::time::sleep(limits::RECONNECT_PAUSE).await;
    }
}
