//! Several cores behave as one server.

use std::collections::BTreeSet;
use std::process::Command;

use mainstay_tests::api::Connection;
use mainstay_tests::process::{Directory, mainstay_bench};
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use crate::support::{MERGE, Server, metric, patch};

const FLAGS: [&str; 2] = ["--cores=4", "--controllers=-*"];
const MAPS: &str = "/api/v1/namespaces/default/configmaps";
const RBAC: &str = "/apis/rbac.authorization.k8s.io/v1";
const ADMISSION: &str = "/apis/admissionregistration.k8s.io/v1";

/// Each core gets one, since a new connection goes to the core that has the fewest.
fn on_each_core(connect: impl Fn() -> Connection) -> [Connection; 4] {
    [(); 4].map(|()| {
        let mut client = connect();
        assert_eq!(client.get("/version").status, 200);
        client
    })
}

/// Makes a change through each core, and expects its effect on each core with the very next request.
fn alternate(
    server: &Server,
    readers: &mut [Connection],
    mut switch: impl FnMut(&mut Connection, bool),
    is_on: impl Fn(&mut Connection) -> bool,
) {
    for writer in &mut on_each_core(|| server.api.connect()) {
        for reader in &mut *readers {
            for on in [true, false] {
                switch(writer, on);
                assert_eq!(is_on(reader), on);
            }
        }
    }
}

#[test]
fn an_acknowledged_grant_or_revocation_applies_on_every_core() {
    let server = Server::start(&FLAGS);
    let rules = json!([{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["list"]}]);
    let role = json!({"metadata": {"name": "r"}, "rules": rules});
    let mut administrator = server.api.connect();
    administrator.create(&format!("{RBAC}/clusterroles"), &role);
    // So many that the informer takes longer than the client's next request.
    let subjects =
        Vec::from_iter((0..400).map(|n| json!({"kind": "User", "name": format!("u{n}")})));
    let reference = json!({"kind": "ClusterRole", "name": "r"});
    let binding = json!({"metadata": {"name": "b"}, "roleRef": reference, "subjects": subjects});
    let bindings = format!("{RBAC}/clusterrolebindings");
    let switch = |writer: &mut Connection, on| {
        if on {
            drop(writer.create(&bindings, &binding))
        } else {
            assert_eq!(writer.ask("DELETE", &format!("{bindings}/b"), "", None).status, 200)
        }
    };
    let mut readers = on_each_core(|| server.api.connect_as("u7", &["system:authenticated"]));
    alternate(&server, &mut readers, switch, |reader| reader.get(MAPS).status == 200);
}

#[test]
fn an_acknowledged_policy_or_definition_applies_on_every_core() {
    let server = Server::start(&FLAGS);
    let mut clients = on_each_core(|| server.api.connect());
    let rule = json!({"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["configmaps"]});
    let spec = json!({"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "false"}]});
    let policy = json!({"metadata": {"name": "p"}, "spec": spec});
    clients[0].create(&format!("{ADMISSION}/validatingadmissionpolicies"), &policy);
    let bindings = format!("{ADMISSION}/validatingadmissionpolicybindings");
    let spec = json!({"policyName": "p", "validationActions": ["Deny"]});
    let binding = json!({"metadata": {"name": "b"}, "spec": spec});
    let switch = |writer: &mut Connection, on| {
        if on {
            drop(writer.create(&bindings, &binding))
        } else {
            assert_eq!(writer.ask("DELETE", &format!("{bindings}/b"), "", None).status, 200)
        }
    };
    let map = json!({"metadata": {"name": "o"}});
    let is_refused = |client: &mut Connection, path: &str, object: &Value| {
        let status = client.post(&format!("{path}?dryRun=All"), object).status;
        assert!([201, 422].contains(&status), "{status}");
        status == 422
    };
    alternate(&server, &mut clients, switch, |client| is_refused(client, MAPS, &map));

    let versions = |required: &[&str]| {
        let schema = json!({"type": "object", "required": required, "properties": {"a": {"type": "string"}}});
        json!([{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": schema}}])
    };
    let definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    let things = "/apis/a.example/v1/things";
    let names = json!({"plural": "things", "kind": "Thing"});
    let spec = json!({"group": "a.example", "scope": "Cluster", "names": names, "versions": versions(&[])});
    clients[0]
        .create(definitions, &json!({"metadata": {"name": "things.a.example"}, "spec": spec}));
    wait_for("it is established", || clients.iter_mut().all(|one| one.get(things).status == 200));
    let switch = |writer: &mut Connection, on| {
        let change = json!({"spec": {"versions": versions(if on { &["a"] } else { &[] })}});
        let path = format!("{definitions}/things.a.example");
        assert_eq!(patch(writer, &path, MERGE, &change).status, 200);
    };
    let thing = json!({"apiVersion": "a.example/v1", "kind": "Thing", "metadata": {"name": "o"}});
    alternate(&server, &mut clients, switch, |client| is_refused(client, things, &thing));
}

#[test]
fn the_writes_of_one_busy_connection_use_other_cores_and_are_audited_once() {
    let directory = Directory::new();
    let policy = directory.path().join("policy.yaml");
    let log = directory.path().join("audit.log");
    let rules = "[{level: Request, verbs: [create], resources: [{resources: [pods]}]}]";
    let text = format!("{{apiVersion: audit.k8s.io/v1, kind: Policy, rules: {rules}}}");
    std::fs::write(&policy, text).unwrap();
    let audit = [("policy-file", &policy), ("log-path", &log)]
        .map(|(flag, path)| format!("--audit-{flag}={}", path.display()));
    let server = Server::start_in(directory, &[FLAGS[0], FLAGS[1], &audit[0], &audit[1]]);
    let mut client = server.api.connect();
    wait_for("creations are handed over", || {
        let output = Command::new(mainstay_bench())
            .args(["kube", "--quiet", "--mix=pod-create", "--connections=1", "--clients=64"])
            .args(["--objects=64", "--warmup=0s", "--duration=300ms", "--keep-data"])
            .env("KUBECONFIG", server.directory.path().join("admin.kubeconfig"))
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        !metric(&mut client, "mainstay_writes_handed_over_total", r#"resource="pods""#).is_empty()
    });
    let mut events: Vec<Value> = Vec::new();
    let is_complete = |event: &&Value| event["stage"] == "ResponseComplete";
    wait_for("each request has its two events", || {
        let text = std::fs::read_to_string(&log).unwrap();
        events = text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect();
        !events.is_empty() && 2 * events.iter().filter(is_complete).count() == events.len()
    });
    let mut ids = BTreeSet::new();
    for event in events.iter().filter(is_complete) {
        assert!(ids.insert(event["auditID"].as_str().unwrap()), "{event}");
        // The last requests of a load may be canceled.
        let was_served = event["responseStatus"]["code"] == 201;
        assert!(!was_served || event["requestObject"]["spec"].is_object(), "{event}");
    }
}
