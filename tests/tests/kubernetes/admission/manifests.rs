//! Webhooks and policies from a `staticManifestsDir`.

use std::process::Command;

use mainstay_tests::process::{Directory, binary};
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::{Webhook, base64, verdict};
use serde_json::{Value, json};

use crate::support::{Server, metric};

const VERSION: &str = "admissionregistration.k8s.io/v1";
const POLICY: &str = "ValidatingAdmissionPolicy";
const NAME: &str = "z.static.k8s.io";
const SECRETS: &str = "/api/v1/namespaces/default/secrets";
const RELEASE: &str = "--emulated-version=1.37";

fn write(directory: &Directory, plugin: &str, text: &str) {
    let folder = directory.path().join(plugin);
    std::fs::create_dir_all(&folder).unwrap();
    std::fs::write(folder.join("new"), text).unwrap();
    std::fs::rename(folder.join("new"), folder.join("a.yaml")).unwrap();
}

/// Writes each plugin's manifest, and returns the flag that names them.
fn configure(directory: &Directory, manifests: &[(&str, &str)]) -> String {
    let plugins = Value::from_iter(manifests.iter().map(|(name, text)| {
        write(directory, name, text);
        json!({"name": name, "configuration": {"staticManifestsDir": directory.path().join(name)}})
    }));
    let content = json!({"apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration", "plugins": plugins});
    let file = directory.path().join("admission.json");
    std::fs::write(&file, content.to_string()).unwrap();
    format!("--admission-control-config-file={}", file.display())
}

fn object(kind: &str, field: &str, value: Value) -> Value {
    json!({"apiVersion": VERSION, "kind": kind, "metadata": {"name": NAME}, field: value})
}

fn rules() -> Value {
    let resources =
        ["secrets", "validatingadmissionpolicybindings", "validatingwebhookconfigurations"];
    json!([{"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["CREATE"], "resources": resources}])
}

/// A policy that refuses one name twice, and its binding.
fn refusing(name: &str) -> String {
    let validation =
        json!({"expression": format!("!['{name}'].exists(one, one == object.metadata.name)")});
    let spec = json!({"matchConstraints": {"resourceRules": rules()}, "validations": [validation, validation]});
    format!("# A comment\n---\n{}\n---\n{}\n---\n", object(POLICY, "spec", spec), binding(NAME))
}

fn binding(name: &str) -> Value {
    let spec = json!({"policyName": NAME, "validationActions": ["Deny", "Audit"]});
    let mut binding = object("ValidatingAdmissionPolicyBinding", "spec", spec);
    binding["metadata"]["name"] = name.into();
    binding
}

fn webhooks(phase: &str, client: Value) -> Value {
    let hook = json!({
        "name": "a.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "rules": rules(), "clientConfig": client,
    });
    object(&format!("{phase}WebhookConfiguration"), "webhooks", json!([hook]))
}

#[test]
fn a_policy_guards_other_policies_and_follows_its_file() {
    let directory = Directory::new();
    let audit = directory.path().join("audit.yaml");
    let log = directory.path().join("audit.log");
    std::fs::write(
        &audit,
        "{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Metadata}]}",
    )
    .unwrap();
    let server = Server::start(&[
        "--cores=2",
        RELEASE,
        &configure(&directory, &[(POLICY, &refusing("a"))]),
        &format!("--audit-policy-file={}", audit.display()),
        &format!("--audit-log-path={}", log.display()),
    ]);
    let mut client = server.api.connect();
    let statuses = || {
        ["a", "b"].map(|name| {
            server
                .api
                .connect()
                .post(&format!("{SECRETS}?dryRun=All"), &json!({"metadata": {"name": name}}))
                .status
        })
    };
    assert_eq!(statuses(), [422, 201]);
    wait_for("both failures are audited", || {
        std::fs::read_to_string(&log)
            .unwrap()
            .lines()
            .any(|line| line.matches("expressionIndex").count() == 2)
    });

    let bindings = format!("/apis/{VERSION}/validatingadmissionpolicybindings");
    assert_eq!(client.get(&bindings).json()["items"], json!([]));
    for (name, reason) in [("a", "denied request"), (NAME, "are reserved")] {
        let response = client.post(&bindings, &binding(name));
        assert!(response.status == 422 && response.text().contains(reason), "{}", response.text());
    }

    write(&directory, POLICY, "kind: [");
    server.process.wait_for_log("keeping the previous one");
    assert_eq!(statuses(), [422, 201]);
    let reloads = "apiserver_manifest_admission_config_controller_automatic_reloads_total";
    assert_eq!(
        metric(&mut client, reloads, &format!("plugin=\"{POLICY}\",status=\"failure\"")),
        [1]
    );
    write(&directory, POLICY, &refusing("b"));
    wait_for("the new policy holds", || statuses() == [201, 422]);
    write(&directory, POLICY, "");
    wait_for("no policy holds", || statuses() == [201, 201]);
}

#[test]
fn webhooks_of_files_run_first_and_alone_see_other_webhooks() {
    let webhook = Webhook::start(&["127.0.0.1"], |_, review| verdict(review, true, &Value::Null));
    let at = |path| json!({"url": format!("https://127.0.0.1:{}/{path}", webhook.port), "caBundle": base64(&webhook.authority)});
    let label = json!({"expression": "Object{metadata: Object.metadata{labels: {'a': 'b'}}}"});
    let spec = json!({
        "matchConstraints": {"resourceRules": rules()}, "reinvocationPolicy": "Never",
        "mutations": [{"patchType": "ApplyConfiguration", "applyConfiguration": label}],
    });
    let items = [
        object("MutatingAdmissionPolicy", "spec", spec),
        object("MutatingAdmissionPolicyBinding", "spec", json!({"policyName": NAME})),
    ];
    let directory = Directory::new();
    let flag = configure(
        &directory,
        &[
            (
                "MutatingAdmissionPolicy",
                &json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string(),
            ),
            ("MutatingAdmissionWebhook", &webhooks("Mutating", at("first")).to_string()),
            ("ValidatingAdmissionWebhook", &webhooks("Validating", at("last")).to_string()),
        ],
    );
    // The cluster keeps its release without the flag.
    let first = Server::start(&["--cores=1", RELEASE]);
    first.process.kill();
    let server = Server::start_in(first.directory, &["--cores=2", &flag]);
    let mut client = server.api.connect();
    let mut stored = webhooks("Mutating", at("stored"));
    stored["metadata"]["name"] = "a".into();
    client.create(&format!("/apis/{VERSION}/mutatingwebhookconfigurations"), &stored);
    for (path, expected) in [
        (SECRETS, "/first/stored/last"),
        (&format!("/apis/{VERSION}/validatingwebhookconfigurations"), "/first/last"),
    ] {
        webhook.forget();
        let created = client.create(path, &json!({"metadata": {"name": "a"}}));
        assert_eq!(created["metadata"]["labels"], json!({"a": "b"}));
        let asked: String =
            webhook.asked().iter().filter_map(|(path, _)| path.split('?').next()).collect();
        assert_eq!(asked, expected);
    }
}

#[test]
fn a_wrong_manifest_stops_the_server() {
    let error = |release, plugin, text: &str| {
        let directory = Directory::new();
        let output = Command::new("timeout")
            .arg("60")
            .arg(binary())
            .args(["serve", "--secure-port=0", "--listen-client-urls=http://127.0.0.1:0", release])
            .arg(configure(&directory, &[(plugin, text)]))
            .current_dir(directory.path())
            .output()
            .unwrap();
        assert_eq!(output.status.code(), Some(1), "{output:?}");
        String::from_utf8(output.stderr).unwrap()
    };
    let good = refusing("a");
    let service =
        webhooks("Validating", json!({"service": {"namespace": "a", "name": "b"}})).to_string();
    let parameters = r#""paramKind":{"apiVersion":"v1","kind":"Secret"},"validations""#;
    for (text, expected) in [
        (good.replace(NAME, "a"), "must end with .static.k8s.io"),
        (good.replace("validations", "checks"), "unknown field \"spec.checks\""),
        (good.replace("exists", "absent"), "compilation failed"),
        (good.replace("\"validations\"", parameters), "spec.paramKind cannot be used"),
        (good.repeat(2), "a.yaml: the document at line 8: there is another"),
        (binding(NAME).to_string(), "is not in its directory"),
        (service.clone(), "takes only the kind"),
    ] {
        let said = error(RELEASE, POLICY, &text);
        assert!(said.contains(expected), "{said}");
    }
    assert!(error(RELEASE, "ValidatingAdmissionWebhook", &service).contains("give a url"));
    assert!(error("--emulated-version=1.36", POLICY, &good).contains("needs the feature gate"));
}
