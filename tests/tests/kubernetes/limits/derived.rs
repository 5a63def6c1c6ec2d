//! State that is derived from stored objects and has no room refuses, and comes back when there is room.

use mainstay_tests::api::Connection;
use mainstay_tests::memory::Peak;
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use super::{BUDGET_BYTES, DEFINITIONS, MAPS, RBAC, define, start_with_tenants};
use crate::support::{self, MERGE, Server, patch};

const SMALL: [&str; 2] = ["--cores=2", "--max-memory-bytes=201326592"];
const LARGE: [&str; 2] = ["--cores=2", "--max-memory-bytes=4294967296"];

fn sum(client: &mut Connection, name: &str, label: &str) -> usize {
    support::metric(client, name, label).iter().sum()
}

fn is_short(client: &mut Connection, owner: &str) -> bool {
    sum(client, "mainstay_memory_shortages", owner) > 0
}

fn delete(client: &mut Connection, path: &str) {
    let response = client.ask("DELETE", path, "", None);
    assert_eq!(response.status, 200, "{:.500}", response.text());
}

fn texts(count: usize) -> Value {
    (0..count).map(|number| format!("a{number}")).collect()
}

/// A server with a small budget, on objects that one with a large budget has accepted.
fn start_beyond_room(
    owner: &str,
    collection: &str,
    objects: impl Iterator<Item = Value>,
) -> (Server, Connection) {
    let server = Server::start(&LARGE);
    let mut admin = server.api.connect().patiently();
    objects.for_each(|object| drop(admin.create(collection, &object)));
    assert!(server.process.stop().success());
    let server = Server::start_in(server.directory, &SMALL);
    let mut admin = server.api.connect().patiently();
    wait_for("the alert is raised", || is_short(&mut admin, owner));
    (server, admin)
}

#[test]
fn a_binding_without_room_grants_nothing_until_others_are_deleted() {
    let bindings = format!("{RBAC}/namespaces/default/rolebindings");
    let binding = |number: usize| {
        let subjects =
            (0..10_000).map(|own| json!({"kind": "User", "name": format!("{number}-{own}")}));
        let role = json!({"kind": "ClusterRole", "name": "view"});
        json!({"metadata": {"name": format!("a{number:02}")}, "roleRef": role, "subjects": Value::from_iter(subjects)})
    };
    let (server, mut admin) = start_beyond_room("rbac", &bindings, (0..14).map(binding));
    let [mut first, mut last] = ["0-0", "13-0"].map(|user| server.api.connect_as(user, &[]));
    wait_for("the first binding applies", || first.get(MAPS).status == 200);
    wait_for("the last one does not", || last.get(MAPS).status == 403);
    let refusal = admin.post(&bindings, &binding(14));
    assert!(refusal.message().contains("database space exceeded: the roles"), "{}", refusal.text());
    (0..13).for_each(|number| delete(&mut admin, &format!("{bindings}/a{number:02}")));
    wait_for("the last one applies", || last.get(MAPS).status == 200);
    wait_for("the alert ends", || !is_short(&mut admin, "rbac"));
    admin.create(&bindings, &binding(14));
}

#[test]
fn a_tenant_that_fills_the_share_of_roles_takes_no_right_and_blocks_no_revocation() {
    let server = Server::start(&SMALL);
    let mut admin = server.api.connect().patiently();
    let bindings = format!("{RBAC}/namespaces/default/rolebindings");
    let binding = |name: &str, users: &mut dyn Iterator<Item = String>| {
        let subjects = Value::from_iter(users.map(|name| json!({"kind": "User", "name": name})));
        let role = json!({"kind": "ClusterRole", "name": "view"});
        json!({"metadata": {"name": name}, "roleRef": role, "subjects": subjects})
    };
    let team = |first: usize| binding("team", &mut (first..150).map(|own| format!("dev{own}")));
    admin.create(&bindings, &team(0));
    // Repeated subjects take little memory, and distinct ones of the same length take much.
    let mut made = Vec::new();
    for (size, count) in [(2000, 70), (200, 30), (20, 40)] {
        for name in (0..count).map(|number| format!("b{size}-{number}")) {
            let repeated = binding(&name, &mut std::iter::repeat_n("x".repeat(12), size));
            made.extend((admin.post(&bindings, &repeated).status == 201).then_some((name, size)));
        }
    }
    let refused = made.iter().enumerate().filter(|(number, (name, size))| {
        let distinct = binding(name, &mut (0..*size).map(|own| format!("{number:06}{own:06}")));
        patch(&mut admin, &format!("{bindings}/{name}"), MERGE, &distinct).status != 200
    });
    assert!(refused.count() > 0, "the share is not full");
    let revoked = patch(&mut admin, &format!("{bindings}/team"), MERGE, &team(1));
    assert_eq!(revoked.status, 200, "{:.500}", revoked.text());
    assert_eq!(server.api.connect_as("dev0", &[]).get(MAPS).status, 403);
    assert_eq!(server.api.connect_as("dev1", &[]).get(MAPS).status, 200);
    admin.create(&format!("{RBAC}/clusterrolebindings"), &team(0));
    assert!(!is_short(&mut admin, "rbac"));
}

#[test]
fn an_aggregated_role_loses_a_revoked_rule_also_without_room() {
    let server = Server::start(&SMALL);
    let mut admin = server.api.connect().patiently();
    let roles = format!("{RBAC}/clusterroles");
    let rule = |name: &str| json!({"verbs": ["list"], "apiGroups": [""], "resources": [name]});
    let selector = json!({"clusterRoleSelectors": [{"matchLabels": {"to": "whole"}}]});
    admin.create(&roles, &json!({"metadata": {"name": "whole"}, "aggregationRule": selector}));
    let parts = [("a", ["pods"; 2]), ("b", ["configmaps", "services"]), ("c", ["pods"; 2])];
    for (name, resources) in parts {
        let metadata = json!({"name": name, "labels": {"to": "whole"}});
        admin.create(&roles, &json!({"metadata": metadata, "rules": resources.map(rule)}));
    }
    let role = json!({"kind": "ClusterRole", "name": "whole"});
    let subjects = json!([{"kind": "User", "name": "a"}]);
    let binding = json!({"metadata": {"name": "a"}, "roleRef": role, "subjects": subjects});
    admin.create(&format!("{RBAC}/clusterrolebindings"), &binding);
    wait_for("it is filled", || admin.get(&format!("{roles}/whole")).text().contains("services"));
    for size in [20_000, 2000, 200, 20, 1] {
        let rules = json!([{"verbs": texts(size), "apiGroups": [""], "resources": ["a"]}]);
        let filler = json!({"metadata": {"generateName": "filler"}, "rules": rules});
        assert!((0..2000).any(|_| admin.post(&roles, &filler).status == 500));
    }
    // The rules change their order, which counts as growth.
    let emptied = patch(&mut admin, &format!("{roles}/a"), MERGE, &json!({"rules": null}));
    let rules = json!({"rules": [rule("services")]});
    let revoked = patch(&mut admin, &format!("{roles}/b"), MERGE, &rules);
    assert_eq!([emptied.status, revoked.status], [200; 2]);
    let mut user = server.api.connect_as("a", &[]);
    wait_for("the right is gone", || user.get(MAPS).status == 403);
    assert_eq!(user.get("/api/v1/pods").status, 200);
}

#[test]
fn idle_connections_hold_no_old_version_of_a_role() {
    let server = Server::start(&SMALL);
    let mut admin = server.api.connect().patiently();
    let names = format!("{RBAC}/namespaces/default");
    let rule = json!({"verbs": ["list"], "apiGroups": texts(20_000), "resources": ["a"]});
    let rules = json!([rule, {"verbs": ["list"], "apiGroups": [""], "resources": ["configmaps"]}]);
    admin.create(&format!("{names}/roles"), &json!({"metadata": {"name": "a"}, "rules": rules}));
    let role = json!({"kind": "Role", "name": "a"});
    let subjects = json!([{"kind": "User", "name": "a"}]);
    let binding = json!({"metadata": {"name": "a"}, "roleRef": role, "subjects": subjects});
    admin.create(&format!("{names}/rolebindings"), &binding);
    let held_bytes = sum(&mut admin, "mainstay_memory_owned_bytes", "rbac");
    let mut idle = Vec::new();
    for number in 0..10 {
        let user = idle.push_mut(server.api.connect_as("a", &[]));
        assert_eq!(user.get(MAPS).status, 200);
        let change = json!({"metadata": {"annotations": {"a": number.to_string()}}});
        assert_eq!(patch(&mut admin, &format!("{names}/roles/a"), MERGE, &change).status, 200);
    }
    let later_bytes = sum(&mut admin, "mainstay_memory_owned_bytes", "rbac");
    assert!(later_bytes < 2 * held_bytes, "{held_bytes} bytes became {later_bytes}");
}

#[test]
fn definitions_hold_no_more_when_they_are_used_and_nothing_when_they_are_deleted() {
    let server = Server::start(&SMALL);
    let mut admin = server.api.connect().patiently();
    let held = |admin: &mut Connection| sum(admin, "mainstay_memory_owned_bytes", "definitions");
    let groups = Vec::from_iter((0..8).map(|number| format!("a{number}.example.com")));
    let field = json!({"type": "object", "properties": {"a": {"type": "string"}}});
    let fields =
        serde_json::Map::from_iter((0..2000).map(|own| (format!("a{own}"), field.clone())));
    let schema = json!({"openAPIV3Schema": {"type": "object", "properties": fields}});
    let empty_bytes = held(&mut admin);
    for group in &groups {
        let version = json!({"name": "v1", "served": true, "storage": true, "schema": schema});
        let names = json!({"plural": "things", "kind": "Thing"});
        let spec =
            json!({"group": group, "scope": "Cluster", "names": names, "versions": [version]});
        admin.create(
            DEFINITIONS,
            &json!({"metadata": {"name": format!("things.{group}")}, "spec": spec}),
        );
        wait_for("it is served", || admin.get(&format!("/apis/{group}/v1/things")).status == 200);
    }
    let defined_bytes = held(&mut admin);
    for group in &groups {
        let thing = json!({"apiVersion": format!("{group}/v1"), "kind": "Thing", "metadata": {"name": "a"}});
        admin.create(&format!("/apis/{group}/v1/things"), &thing);
    }
    let used_bytes = held(&mut admin);
    assert!(used_bytes < 2 * defined_bytes, "{defined_bytes} bytes became {used_bytes}");
    groups.iter().for_each(|group| delete(&mut admin, &format!("{DEFINITIONS}/things.{group}")));
    wait_for("their memory is free", || held(&mut admin) <= empty_bytes + defined_bytes / 8);
}

#[test]
fn no_write_passes_a_webhook_that_has_no_room() {
    const HOOKS: &str = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";
    let configuration = |number: usize| {
        let mut rule = json!({"operations": ["CREATE"], "apiGroups": texts(80_000), "apiVersions": ["v1"], "resources": ["secrets"]});
        if number == 14 {
            rule["apiGroups"][0] = "".into();
        }
        let hook = json!({
            "name": "a.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "rules": [rule],
            "clientConfig": {"service": {"namespace": "default", "name": "none"}},
        });
        json!({"metadata": {"name": format!("a{number:02}")}, "webhooks": [hook]})
    };
    let (_server, mut admin) = start_beyond_room("admission", HOOKS, (0..15).map(configuration));
    let create = |admin: &mut Connection| {
        let response =
            admin.post("/api/v1/namespaces/default/secrets", &json!({"metadata": {"name": "a"}}));
        assert_ne!(response.status, 201);
        response.message()
    };
    wait_for("the refusal says why", || create(&mut admin).contains("no room in memory"));
    for number in 0..14 {
        delete(&mut admin, &format!("{HOOKS}/a{number:02}"));
        create(&mut admin);
    }
    wait_for("the webhook is called", || create(&mut admin).contains("a.example.com"));
    assert!(!is_short(&mut admin, "admission"));
}

#[test]
fn a_definition_without_room_can_be_deleted_and_the_others_are_then_served() {
    let definition = |number: usize| {
        let column =
            |own| json!({"name": format!("a{own}"), "type": "string", "jsonPath": ".a".repeat(40)});
        let version = json!({
            "name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": {"type": "object"}},
            "additionalPrinterColumns": Value::from_iter((0..3000).map(column)),
        });
        let group = format!("a{number:02}.example.com");
        let names = json!({"plural": "things", "kind": "Thing"});
        let spec =
            json!({"group": group, "scope": "Cluster", "names": names, "versions": [version]});
        json!({"metadata": {"name": format!("things.{group}")}, "spec": spec})
    };
    let (_server, mut admin) =
        start_beyond_room("definitions", DEFINITIONS, (0..16).map(definition));
    // As a controller manager does, which finds no dependents among the resources that are served.
    let owner = format!("{MAPS}/owner");
    // While the definitions are read, the memory is full at times.
    for (collection, name) in [(MAPS, "owner"), ("/api/v1/namespaces", "old")] {
        let object = json!({"metadata": {"name": name}});
        wait_for("there is room", || admin.post(collection, &object).status == 201);
    }
    delete(&mut admin, &format!("{owner}?propagationPolicy=Orphan"));
    let refusal = patch(&mut admin, &owner, MERGE, &json!({"metadata": {"finalizers": null}}));
    assert!(refusal.message().contains("no room in memory"), "{}", refusal.text());
    delete(&mut admin, "/api/v1/namespaces/old");
    let emptied = json!({"metadata": {"name": "old"}, "spec": {"finalizers": []}});
    let refusal = admin.put("/api/v1/namespaces/old/finalize", &emptied);
    assert!(refusal.message().contains("no room in memory"), "{}", refusal.text());

    let path = |number: usize| format!("{DEFINITIONS}/things.a{number:02}.example.com");
    for number in (0..14).chain([15]).rev() {
        delete(&mut admin, &path(number));
        wait_for("it is gone", || admin.get(&path(number)).status == 404);
    }
    wait_for("the last one is served", || {
        admin.get("/apis/a14.example.com/v1/things").status == 200
    });
    wait_for("the alert ends", || !is_short(&mut admin, "definitions"));
    wait_for("the deletion finishes", || admin.get(&owner).status == 404);
}

#[test]
fn an_orphan_deletion_waits_for_dependents_that_a_manager_cannot_know_yet() {
    const THINGS: &str = "/apis/example.com/v1/namespaces/default/things";
    // The test takes the part of the controller manager.
    let server = Server::start(&["--cores=2", "--controllers=-*"]);
    let mut admin = server.api.connect().patiently();
    let version = json!({"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": {"type": "object"}}});
    let names = json!({"plural": "things", "kind": "Thing"});
    let spec = json!({"group": "example.com", "scope": "Namespaced", "names": names, "versions": [version]});
    define(&mut admin, &json!({"metadata": {"name": "things.example.com"}, "spec": spec}));
    let uid =
        admin.create(MAPS, &json!({"metadata": {"name": "owner"}}))["metadata"]["uid"].clone();
    let thing = |metadata: Value| json!({"apiVersion": "example.com/v1", "kind": "Thing", "metadata": metadata});
    // More than a page of objects only mention the owner.
    for number in 0..70 {
        admin.create(THINGS, &thing(json!({"name": format!("a{number}"), "labels": {"of": uid}})));
    }
    let reference = json!({"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": uid});
    admin.create(THINGS, &thing(json!({"name": "last", "ownerReferences": [reference]})));
    let owner = format!("{MAPS}/owner");
    delete(&mut admin, &format!("{owner}?propagationPolicy=Orphan"));
    let finish = json!({"metadata": {"finalizers": null}});
    let refusal = patch(&mut admin, &owner, MERGE, &finish);
    assert!(refusal.message().contains("\"last\" is not orphaned"), "{}", refusal.text());
    let orphan = json!({"metadata": {"ownerReferences": null}});
    assert_eq!(patch(&mut admin, &format!("{THINGS}/last"), MERGE, &orphan).status, 200);
    assert_eq!(patch(&mut admin, &owner, MERGE, &finish).status, 200);
    assert_eq!(admin.get(&owner).status, 404);
}

#[test]
fn versions_beyond_the_bound_on_api_services_are_served() {
    const SERVICES: &str = "/apis/apiregistration.k8s.io/v1/apiservices";
    let server = Server::start(&SMALL);
    let mut admin = server.api.connect().patiently();
    let schema = json!({"openAPIV3Schema": {"type": "object"}});
    let version = |number: usize| json!({"name": format!("v{number}"), "served": true, "storage": number == 1, "schema": schema});
    let names = json!({"plural": "things", "kind": "Thing"});
    let versions = Value::from_iter((1..=800).map(version));
    let spec =
        json!({"group": "example.com", "scope": "Cluster", "names": names, "versions": versions});
    define(&mut admin, &json!({"metadata": {"name": "things.example.com"}, "spec": spec}));
    // One for each 256 KiB of 192 MiB.
    wait_for("they are registered", || {
        admin.get(&format!("{SERVICES}?limit=1")).json()["metadata"]["remainingItemCount"] == 767
    });
    assert_eq!(admin.get("/apis/example.com/v1/things").status, 200);
    assert_eq!(admin.get(&format!("{SERVICES}/v1.example.com")).status, 404);
}

#[test]
fn the_queues_of_priority_levels_are_charged() {
    const LEVELS: &str = "/apis/flowcontrol.apiserver.k8s.io/v1/prioritylevelconfigurations";
    let server = Server::start(&SMALL);
    let mut admin = server.api.connect();
    let response = json!({"type": "Queue", "queuing": {"queues": 16_384, "handSize": 1}});
    let level = json!({"metadata": {"generateName": "a"}, "spec": {"type": "Limited", "limited": {"limitResponse": response}}});
    let refusal =
        (0..20).map(|_| admin.post(LEVELS, &level)).find(|response| response.status != 201);
    assert!(
        refusal.expect("all were accepted").message().contains("flow schemas and priority levels")
    );
}

#[test]
fn a_collector_without_room_stops_and_orphans_nothing_by_halves() {
    let server = Server::start(&SMALL);
    let mut admin = server.api.connect().patiently();
    let parent = admin.create(MAPS, &json!({"metadata": {"name": "parent"}}));
    for number in 0..5 {
        let owner = |own| json!({"apiVersion": "v1", "kind": "Widget", "name": "a", "uid": format!("{number}-{own}")});
        let owners = Value::from_iter((0..10_000).map(owner));
        admin.create(
            MAPS,
            &json!({"metadata": {"name": format!("a{number}"), "ownerReferences": owners}}),
        );
    }
    wait_for("the alert is raised", || is_short(&mut admin, "owner_graph"));
    assert_eq!(sum(&mut admin, "mainstay_cache_bytes", "owner_graph"), 0);
    let owner = json!({"apiVersion": "v1", "kind": "ConfigMap", "name": "parent", "uid": parent["metadata"]["uid"]});
    admin.create(MAPS, &json!({"metadata": {"name": "child", "ownerReferences": [owner]}}));
    delete(&mut admin, &format!("{MAPS}/parent?propagationPolicy=Orphan"));
    admin.create("/api/v1/namespaces", &json!({"metadata": {"name": "later"}}));
    wait_for("other controllers go on", || {
        admin.get("/api/v1/namespaces/later/serviceaccounts/default").status == 200
    });
    assert_eq!(admin.get(&format!("{MAPS}/parent")).status, 200);

    (0..5).for_each(|number| delete(&mut admin, &format!("{MAPS}/a{number}")));
    wait_for("the collector resumes", || admin.get(&format!("{MAPS}/parent")).status == 404);
    let child = admin.get(&format!("{MAPS}/child"));
    assert_eq!((child.status, &child.json()["metadata"]["ownerReferences"]), (200, &Value::Null));
    assert!(!is_short(&mut admin, "owner_graph"));
}

#[test]
fn paused_controllers_hold_nothing_and_list_again() {
    const RECORD: &str = "/api/v1/namespaces/kube-system/configmaps/mainstay-controllers";
    let server = Server::start(&["--cores=1"]);
    let mut admin = server.api.connect();
    let dependent = |name: &str, kind: &str| {
        let owner = json!({"apiVersion": "v1", "kind": kind, "name": "absent", "uid": name});
        json!({"metadata": {"name": name, "ownerReferences": [owner]}})
    };
    admin.create(MAPS, &dependent("retried", "Widget"));
    wait_for("a task waits", || sum(&mut admin, "workqueue_depth", "controllers") > 0);
    let lease = json!({"metadata": {"name": "kube-controller-manager"}});
    admin.create("/apis/coordination.k8s.io/v1/namespaces/kube-system/leases", &lease);
    wait_for("the pause is recorded", || admin.get(RECORD).json()["data"]["state"] == "paused");
    let added = sum(&mut admin, "workqueue_adds_total", "controllers");
    (0..50).for_each(|number| drop(admin.create(MAPS, &dependent(&format!("a{number}"), "Pod"))));
    // The controllers record the pause again, and have then seen all earlier changes.
    delete(&mut admin, RECORD);
    wait_for("the pause is recorded again", || admin.get(RECORD).status == 200);
    assert_eq!(sum(&mut admin, "workqueue_adds_total", "controllers"), added);
    assert_eq!(sum(&mut admin, "workqueue_depth", "controllers"), 0);
    for cache in ["owner_graph", "controller_tasks"] {
        assert_eq!(support::metric(&mut admin, "mainstay_cache_bytes", cache), [0]);
    }
    assert_eq!(
        patch(&mut admin, RECORD, MERGE, &json!({"data": {"state": "running"}})).status,
        200
    );
    wait_for("what they have missed is collected", || {
        admin.get(&format!("{MAPS}/a49")).status == 404
    });
}

#[test]
fn requests_that_combine_many_bindings_stay_within_the_budget() {
    let server = start_with_tenants();
    let peak = Peak::default();
    peak.follow(server.process.pid());
    let mut admin = server.api.connect().patiently();
    let mut user = server.api.connect_as("a", &[]).patiently();
    let [roles, bindings] =
        ["roles", "rolebindings"].map(|plural| format!("{RBAC}/namespaces/default/{plural}"));
    let rule = json!({"apiGroups": [""], "verbs": ["get"], "resources": ["pods"], "resourceNames": texts(10)});
    let mut rules = vec![rule.clone(); 5000];
    rules.push(json!({"apiGroups": ["rbac.authorization.k8s.io"], "verbs": ["create"], "resources": ["roles"]}));
    admin.create(&roles, &json!({"metadata": {"name": "wide"}, "rules": rules}));
    let mut bind = |subject: Value, role: &str| {
        let role = json!({"kind": "Role", "name": role});
        admin.create(
            &bindings,
            &json!({"metadata": {"generateName": "a"}, "roleRef": role, "subjects": [subject]}),
        );
    };
    (0..200).for_each(|_| bind(json!({"kind": "User", "name": "a"}), "wide"));
    bind(json!({"kind": "Group", "name": "a"}), &"a".repeat(100_000));

    let review = json!({"spec": {"namespace": "default"}});
    assert_eq!(
        user.post("/apis/authorization.k8s.io/v1/selfsubjectrulesreviews", &review).status,
        413
    );
    // The check for escalation compares with all rules of the user.
    user.create(&roles, &json!({"metadata": {"name": "narrow"}, "rules": [rule]}));
    // The reason names the missing role of each group's binding.
    let spec = json!({"groups": vec!["a"; 10_000], "resourceAttributes": {"namespace": "default", "verb": "get"}});
    let review =
        admin.create("/apis/authorization.k8s.io/v1/subjectaccessreviews", &json!({"spec": spec}));
    assert_eq!(review["status"]["allowed"], false);
    assert!(peak.take_bytes() < BUDGET_BYTES);
}

#[test]
fn the_versions_of_a_definition_share_its_webhook() {
    let server = Server::start(&["--cores=2"]);
    let mut admin = server.api.connect().patiently();
    let version = |number: usize| {
        let schema = json!({"openAPIV3Schema": {"type": "object"}});
        json!({"name": format!("v{number}"), "served": true, "storage": number == 1, "schema": schema})
    };
    let client = json!({"url": format!("https://127.0.0.1:1/{}", "a".repeat(500_000))});
    let webhook = json!({"conversionReviewVersions": ["v1"], "clientConfig": client});
    let spec = json!({
        "group": "example.com", "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"},
        "versions": Value::from_iter((1..50).map(version)), "conversion": {"strategy": "Webhook", "webhook": webhook},
    });
    define(&mut admin, &json!({"metadata": {"name": "things.example.com"}, "spec": spec}));
    let owned = sum(&mut admin, "mainstay_memory_owned_bytes", "definitions");
    assert!(owned < 5_000_000, "{owned} bytes");
}

#[test]
fn a_terminating_namespace_names_only_some_of_very_many_finalizers() {
    const NAMESPACE: &str = "/api/v1/namespaces/held";
    let server = Server::start(&["--cores=1"]);
    let mut admin = server.api.connect().patiently();
    admin.create("/api/v1/namespaces", &json!({"metadata": {"name": "held"}}));
    let finalizers = Value::from_iter((0..5000).map(|number| format!("example.com/a{number}")));
    let held = json!({"metadata": {"name": "a", "finalizers": finalizers}});
    admin.create(&format!("{NAMESPACE}/configmaps"), &held);
    delete(&mut admin, NAMESPACE);
    let status = wait_for("the finalizers are reported", || {
        Some(admin.get(NAMESPACE).text()).filter(|text| text.contains("SomeFinalizersRemain"))
    });
    assert_eq!(status.matches("example.com/a").count(), 200);
}
