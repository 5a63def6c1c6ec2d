//! One more object of configuration costs at most ten times as much beside ten times as many.

use mainstay_tests::api::Connection;
use mainstay_tests::cpu_time::{cpu_time_of, wait_until_idle};
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use super::{MAPS, RBAC, config_map};
use crate::support::Server;

const ADMISSION: &str = "/apis/admissionregistration.k8s.io/v1";
const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

/// Compares the CPU time of `step` after `few` and after ten times as many calls of `add`. Linear
/// growth gives a ratio of at most 10, and quadratic growth up to 100.
#[track_caller]
fn assert_linear(
    few: usize,
    mut add: impl FnMut(&Server, &mut Connection, usize),
    mut step: impl FnMut(&Server, &mut Connection, usize),
) {
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    let pid = server.process.pid();
    let mut next = 0..;
    let [small, large] = [few, 9 * few].map(|count| {
        next.by_ref().take(count).for_each(|number| add(&server, &mut client, number));
        wait_until_idle(pid);
        let mut measure = |number| cpu_time_of(pid, || step(&server, &mut client, number));
        let mut costs = Vec::from_iter(next.by_ref().take(3).map(&mut measure));
        costs.sort_unstable();
        costs
    });
    // Noise only adds to a measurement.
    eprintln!("{:?} beside {few}, {:?} beside ten times as many", small[1], large[0]);
    assert!(
        large[0] < 20 * small[1],
        "{small:?} beside {few}, and {large:?} beside ten times as many"
    );
}

/// The step is to create one more.
#[track_caller]
fn assert_creation_is_linear(few: usize, objects: fn(String) -> Vec<(String, Value)>) {
    let create = |_: &Server, client: &mut Connection, number| {
        let name = format!("object-{number}");
        for (path, mut object) in objects(name.clone()) {
            if object["metadata"]["name"].is_null() {
                object["metadata"]["name"] = name.clone().into();
            }
            client.create(&path, &object);
        }
    };
    assert_linear(few, create, create);
}

fn rules(name: &str, count: usize) -> Vec<Value> {
    let rule = |number| {
        let group = format!("{name}-{number}.example.com");
        json!({"apiGroups": [group], "resources": ["things"], "verbs": ["get", "list"]})
    };
    (0..count).map(rule).collect()
}

fn definition(group: &str) -> Value {
    let schema = json!({"openAPIV3Schema": {"type": "object"}});
    json!({"metadata": {"name": format!("things.{group}")}, "spec": {
        "group": group, "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"},
        "versions": [{"name": "v1", "served": true, "storage": true, "schema": schema}],
    }})
}

#[test]
fn roles() {
    assert_creation_is_linear(30, |name| {
        vec![(format!("{RBAC}/namespaces/default/roles"), json!({"rules": rules(&name, 3)}))]
    });
}

#[test]
fn aggregated_roles() {
    let create = |count| {
        move |_: &Server, client: &mut Connection, number| {
            let name = format!("part-{number}");
            let labels = json!({"rbac.authorization.k8s.io/aggregate-to-view": "true"});
            let role =
                json!({"metadata": {"name": name, "labels": labels}, "rules": rules(&name, count)});
            client.create(&format!("{RBAC}/clusterroles"), &role);
        }
    };
    assert_linear(1, create(400), create(1));
}

#[test]
fn bindings() {
    assert_creation_is_linear(30, |name| {
        let subjects = json!([{"kind": "User", "name": name}, {"kind": "Group", "name": "all"}]);
        let binding =
            json!({"roleRef": {"kind": "ClusterRole", "name": "view"}, "subjects": subjects});
        vec![(format!("{RBAC}/clusterrolebindings"), binding)]
    });
}

#[test]
fn custom_resource_definitions() {
    assert_creation_is_linear(20, |name| {
        vec![(DEFINITIONS.to_owned(), definition(&format!("{name}.example.com")))]
    });
}

fn matching(name: &str) -> Value {
    json!([{
        "apiGroups": [format!("{name}.example.com")], "apiVersions": ["v1"], "resources": ["things"],
        "operations": ["CREATE"],
    }])
}

#[test]
fn webhooks() {
    assert_creation_is_linear(20, |name| {
        // No request matches, so it is never called.
        let webhook = json!({
            "name": "check.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None",
            "clientConfig": {"service": {"namespace": "default", "name": "absent"}},
            "rules": matching(&name),
        });
        vec![(
            format!("{ADMISSION}/validatingwebhookconfigurations"),
            json!({"webhooks": [webhook]}),
        )]
    });
}

#[test]
fn admission_policies() {
    assert_creation_is_linear(30, |name| {
        let policy = json!({"spec": {
            "matchConstraints": {"resourceRules": matching(&name)},
            "validations": [{"expression": "object.metadata.name != 'x'"}],
        }});
        let binding = json!({"spec": {"policyName": name, "validationActions": ["Deny"]}});
        vec![
            (format!("{ADMISSION}/validatingadmissionpolicies"), policy),
            (format!("{ADMISSION}/validatingadmissionpolicybindings"), binding),
        ]
    });
}

#[test]
fn flow_schemas() {
    assert_creation_is_linear(20, |name| {
        let rule = json!({
            "subjects": [{"kind": "User", "user": {"name": name}}],
            "nonResourceRules": [{"verbs": ["*"], "nonResourceURLs": ["*"]}],
        });
        let spec = json!({"priorityLevelConfiguration": {"name": "workload-low"}, "rules": [rule]});
        vec![(
            "/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas".to_owned(),
            json!({"spec": spec}),
        )]
    });
}

#[test]
fn watchers_with_set_selectors() {
    let mut watches = Vec::new();
    let watch = |server: &Server, _: &mut Connection, number| {
        let path = format!("{MAPS}?watch=1&labelSelector=app+in+(a{number},b{number})");
        let mut watch = server.api.connect();
        watch.begin("GET", &path, "", 0).unwrap();
        assert_eq!(watch.receive(12).unwrap(), b"HTTP/1.1 200");
        watches.push(watch);
    };
    assert_linear(15, watch, |_, client, number| {
        let mut map = config_map(&format!("map-{number}"), 1);
        map["metadata"]["labels"] = json!({"app": "a0"});
        client.create(MAPS, &map);
    });
}

#[test]
fn a_definition_is_served_while_the_objects_of_another_are_deleted() {
    // The deletion may end before a delayed client has sent the new definition.
    let overlaps = |objects| deletions_after_a_new_definition(objects) > 100;
    assert!([800, 3200, 12_800].into_iter().any(overlaps), "the new definition always waited");
}

/// Deletes a definition with that many objects, and creates another. Returns the revisions between
/// the new one being served and the old one being gone.
fn deletions_after_a_new_definition(objects: usize) -> i64 {
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    let define = |client: &mut Connection, group: &str| {
        client.create(DEFINITIONS, &definition(group));
        let path = format!("/apis/{group}/v1/things");
        while client.get(&path).status != 200 {}
        path
    };
    let old = define(&mut client, "old.example.com");
    std::thread::scope(|scope| {
        for _ in 0..8 {
            scope.spawn(|| {
                let mut client = server.api.connect();
                let metadata = json!({"generateName": "thing-"});
                let thing = json!({"apiVersion": "old.example.com/v1", "kind": "Thing", "metadata": metadata});
                (0..objects / 8).for_each(|_| drop(client.create(&old, &thing)));
            });
        }
    });
    let path = format!("{DEFINITIONS}/things.old.example.com");
    assert_eq!(client.ask("DELETE", &path, "", None).status, 200);
    let new = define(&mut client, "new.example.com");
    // Revisions give the order of the two, however late this client gets to look.
    let version =
        |object: &Value| object["metadata"]["resourceVersion"].as_str().unwrap().parse::<i64>();
    let served =
        version(&client.get(&format!("{DEFINITIONS}/things.new.example.com")).json()).unwrap();
    wait_for("the old definition is gone", || client.get(&path).status == 404);
    let gone = version(&client.get(&new).json()).unwrap();
    gone - served
}
