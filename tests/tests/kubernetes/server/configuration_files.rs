//! A mistake in a configuration file stops the server.

use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use mainstay_tests::kube::TestServer;
use mainstay_tests::process::{Directory, binary};

fn flag(directory: &Directory, name: &str, content: &str) -> String {
    let path = directory.path().join(name);
    std::fs::write(&path, content).unwrap();
    format!("--{name}={}", path.display())
}

/// The error output of a server that must refuse to start with this file.
fn startup_error(name: &str, content: &str) -> String {
    let directory = Directory::new();
    let mut server = Command::new(binary())
        .args(["serve", "--secure-port=0", "--listen-client-urls=http://127.0.0.1:0", "--data-dir"])
        .arg(directory.path().join("data"))
        .arg(flag(&directory, name, content))
        .args((name == "audit-policy-file").then(|| flag(&directory, "audit-log-path", "")))
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let deadline = Instant::now() + Duration::from_secs(30);
    while server.try_wait().unwrap().is_none() && Instant::now() < deadline {
        std::thread::sleep(Duration::from_millis(20));
    }
    server.kill().unwrap();
    let output = server.wait_with_output().unwrap();
    assert!(output.status.code().is_some_and(|code| code != 0), "it started with {content}");
    String::from_utf8_lossy(&output.stderr).into_owned()
}

#[test]
fn a_mistake_in_the_admission_configuration_stops_the_server() {
    const HEAD: &str = "apiVersion: apiserver.config.k8s.io/v1\nkind: AdmissionConfiguration\n";
    let pod_security = |fields: &str| {
        format!(
            "plugins:\n- name: PodSecurity\n  configuration: {{kind: PodSecurityConfiguration, \
             apiVersion: pod-security.admission.config.k8s.io/v1, {fields}}}"
        )
    };
    for (body, expected) in [
        ("plugin: []".to_owned(), "unknown field \"plugin\""),
        (pod_security("default: {enforce: baseline}"), "unknown field \"default\""),
        (pod_security("defaults: {enforced: baseline}"), "unknown field \"defaults.enforced\""),
        (pod_security("defaults: baseline"), "defaults: must be an object"),
    ] {
        let error = startup_error("admission-control-config-file", &format!("{HEAD}{body}"));
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn a_mistake_in_the_audit_policy_stops_the_server() {
    for (rules, expected) in [
        ("[{users: [a]}]", "rules[0].level: Required value"),
        ("[{level: Request, resource: []}]", "unknown field \"rules[0].resource\""),
        ("[{level: None, resources: [{resources: [secret]}]}]", "did you mean \"secrets\""),
        ("[{level: None, users: ['system:serviceaccount:*']}]", "matches nothing"),
        ("[{level: None, userGroups: ['*']}]", "matches nothing"),
        ("[{level: None, namespaces: ['kube-*']}]", "matches nothing"),
        ("[{level: None, resources: [{resources: ['*/*']}]}]", "matches nothing"),
        ("[{level: None, verbs: [post], resources: [{resources: [pods]}]}]", "use create"),
        ("[{level: None, verbs: [put]}]", "use create"),
        ("[{level: None, namespaces: [Default]}]", "no valid name"),
        (
            "[{level: None, resources: [{resources: [pods], resourceNames: ['*']}]}]",
            "matches nothing",
        ),
        ("[{level: None}]\n---\nrules: []", "follows the first document"),
    ] {
        let policy = format!("apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: {rules}\n");
        let error = startup_error("audit-policy-file", &policy);
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn files_from_templates_and_editors_are_accepted() {
    let directory = Directory::new();
    let policy = "\u{feff}apiVersion: audit.k8s.io/v1\r\nkind: Policy\r\nrules:\r\n\
                  - level: Metadata\r\n  resources:\r\n  - group:\r\n---\r\n";
    let encryption = "apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
- resources: [secrets]
  providers:
  - aesgcm:
      keys:
      - name: k
        secret: |
          MDEyMzQ1Njc4OWFiY2RlZg==
  - identity: {}
---
";
    let log = directory.path().join("audit.log");
    let server = TestServer::open(&[
        &flag(&directory, "audit-policy-file", policy),
        &format!("--audit-log-path={}", log.display()),
        &flag(&directory, "encryption-provider-config", encryption),
    ]);
    let secret = serde_json::json!({"metadata": {"name": "s"}});
    server.create("/api/v1/namespaces/default/secrets", secret);
    assert!(server.server.stop().success());
    assert!(std::fs::read_to_string(log).unwrap().contains("/namespaces/default/secrets"));
}
