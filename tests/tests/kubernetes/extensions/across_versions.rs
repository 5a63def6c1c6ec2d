//! Writes through several versions of one resource: ownership, responses and status writes.

use mainstay_tests::api::{Connection, Response};
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::{Act, Webhook, base64, verdict};
use serde_json::{Value, json};

use crate::admission::scope::register;
use crate::support::{APPLY, MERGE, Server, patch};

const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

/// One object, by its group, plural and kind.
struct Object(Connection, [&'static str; 3]);

impl Object {
    fn path(&self, version: &str) -> String {
        format!("/apis/{}/{version}/namespaces/default/{}/x", self.1[0], self.1[1])
    }

    fn apply(&mut self, version: &str, manager: &str, spec: Value) -> Response {
        let path = self.path(version);
        let [group, _, kind] = self.1;
        let body = json!({
            "apiVersion": format!("{group}/{version}"), "kind": kind, "metadata": {"name": "x"}, "spec": spec,
        });
        patch(&mut self.0, &format!("{path}?fieldManager={manager}"), APPLY, &body)
    }

    #[track_caller]
    fn merge(&mut self, version: &str, suffix: &str, body: Value) -> Value {
        let path = self.path(version) + suffix;
        ok(patch(&mut self.0, &path, MERGE, &body))
    }

    fn read(&mut self, version: &str) -> Value {
        let path = self.path(version);
        ok(self.0.get(&path))
    }
}

#[track_caller]
fn ok(response: Response) -> Value {
    assert!(response.status < 300, "{}", response.text());
    response.json()
}

/// The fields of the spec that a manager owns.
fn owned(object: &Value, manager: &str) -> Vec<String> {
    let mut entries = object["metadata"]["managedFields"].as_array().unwrap().iter();
    let entry = entries.find(|entry| entry["manager"] == manager);
    let fields = entry.and_then(|entry| entry["fieldsV1"]["f:spec"].as_object());
    fields.into_iter().flatten().map(|(name, _)| name.replace("f:", "")).collect()
}

fn autoscaler(server: &Server) -> Object {
    Object(
        server.api.connect(),
        ["autoscaling", "horizontalpodautoscalers", "HorizontalPodAutoscaler"],
    )
}

fn scaling(mut spec: Value) -> Value {
    spec["maxReplicas"] = 4.into();
    spec["scaleTargetRef"] = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"});
    spec
}

fn metrics(name: &str, percent: u32) -> Value {
    let target = json!({"type": "Utilization", "averageUtilization": percent});
    json!({"metrics": [{"type": "Resource", "resource": {"name": name, "target": target}}]})
}

#[test]
fn autoscalers_have_one_ownership_in_both_versions() {
    const TARGET: &str = "targetCPUUtilizationPercentage";
    let server = Server::start(&["--cores=1"]);
    let mut object = autoscaler(&server);
    ok(object.apply("v1", "first", scaling(json!({TARGET: 55}))));
    let conflict = object.apply("v2", "second", scaling(metrics("cpu", 35))).json();
    let expected = format!("Apply failed with 1 conflict: conflict with \"first\": .spec.{TARGET}");
    assert_eq!(conflict["message"], expected);

    let tuned = object.merge("v2", "?fieldManager=tuner", json!({"spec": metrics("cpu", 45)}));
    assert_eq!(owned(&tuned, "first"), ["maxReplicas", "scaleTargetRef"]);
    assert_eq!(ok(object.apply("v1", "first", scaling(json!({}))))["spec"][TARGET], 45);

    let forced = ok(object.apply("v1", "first&force=true", scaling(json!({TARGET: 55}))));
    assert!(owned(&forced, "tuner").is_empty(), "{forced}");
}

#[test]
fn a_status_write_keeps_the_spec_that_an_autoscaler_has_in_annotations() {
    let server = Server::start(&["--cores=1"]);
    let mut object = autoscaler(&server);
    let before = ok(object.apply("v2", "first", scaling(metrics("memory", 35))));
    let body = json!({"metadata": {"annotations": null}, "status": {"desiredReplicas": 2}});
    object.merge("v1", "/status", body);
    let after = object.read("v2");
    assert_eq!((&after["spec"], &after["status"]["desiredReplicas"]), (&before["spec"], &json!(2)));
}

#[test]
fn events_have_one_ownership_in_both_groups() {
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    let event = json!({
        "apiVersion": "v1", "kind": "Event", "metadata": {"name": "x"}, "message": "one",
        "involvedObject": {"namespace": "default"},
    });
    ok(patch(&mut client, "/api/v1/namespaces/default/events/x?fieldManager=a", APPLY, &event));
    let event = json!({"apiVersion": "events.k8s.io/v1", "kind": "Event", "metadata": {"name": "x"}, "note": "two"});
    let path = "/apis/events.k8s.io/v1/namespaces/default/events/x?fieldManager=b";
    let conflict = patch(&mut client, path, APPLY, &event).json();
    assert_eq!(conflict["message"], "Apply failed with 1 conflict: conflict with \"a\": .message");
}

/// `v1` calls `watts` what `v2` calls `power`.
fn convert(_path: &str, review: &Value) -> Act {
    let request = &review["request"];
    let version = request["desiredAPIVersion"].as_str().unwrap();
    let (from, to) = if version.ends_with("v2") { ("watts", "power") } else { ("power", "watts") };
    let mut objects = request["objects"].clone();
    for object in objects.as_array_mut().unwrap() {
        object["apiVersion"] = version.into();
        if let Some(spec) = object.get_mut("spec").and_then(Value::as_object_mut)
            && let Some(value) = spec.remove(from)
        {
            spec.insert(to.to_owned(), value);
        }
    }
    Act::Answer(json!({
        "kind": "ConversionReview", "apiVersion": "apiextensions.k8s.io/v1",
        "response": {"uid": request["uid"], "result": {"status": "Success"}, "convertedObjects": objects},
    }))
}

fn by_webhook(url: &str, authority: &str) -> Value {
    let client = json!({"url": url, "caBundle": base64(authority)});
    json!({"strategy": "Webhook", "webhook": {"conversionReviewVersions": ["v1"], "clientConfig": client}})
}

/// A definition with the spec fields of `v1`, and of `v2`, which is stored.
fn definition(fields: [Value; 2], conversion: Value) -> Value {
    let versions = ["v1", "v2"].into_iter().zip(fields).map(|(name, fields)| {
        let properties = json!({
            "spec": {"type": "object", "properties": fields},
            "status": {"type": "object", "properties": {"lit": {"type": "boolean"}}},
        });
        json!({
            "name": name, "served": true, "storage": name == "v2", "subresources": {"status": {}},
            "schema": {"openAPIV3Schema": {"type": "object", "properties": properties}},
        })
    });
    json!({"metadata": {"name": "lamps.example.com"}, "spec": {
        "group": "example.com", "scope": "Namespaced", "names": {"plural": "lamps", "kind": "Lamp"},
        "versions": versions.collect::<Value>(), "conversion": conversion,
    }})
}

fn lamp(server: &Server, fields: [Value; 2], webhook: Option<&Webhook>) -> Object {
    let conversion = webhook.map_or(Value::Null, |webhook| {
        by_webhook(&format!("https://127.0.0.1:{}/", webhook.port), &webhook.authority)
    });
    let mut client = server.api.connect();
    client.create(DEFINITIONS, &definition(fields, conversion));
    wait_for("lamps are served", || client.get("/apis/example.com/v2/lamps").status == 200);
    Object(client, ["example.com", "lamps", "Lamp"])
}

fn number() -> Value {
    json!({"type": "integer"})
}

fn number_or(default: u32) -> Value {
    json!({"type": "integer", "default": default})
}

#[test]
fn a_conversion_webhook_relates_the_fields_of_managers() {
    let server = Server::start(&["--cores=1"]);
    let webhook = Webhook::start(&["127.0.0.1"], convert);
    let fields = ["watts", "power"].map(|name| json!({name: number(), "room": number()}));
    let mut lamp = lamp(&server, fields, Some(&webhook));
    ok(lamp.apply("v1", "a", json!({"watts": 40, "room": 1})));
    let conflict = lamp.apply("v2", "b", json!({"power": 60})).json();
    assert_eq!(
        conflict["message"],
        "Apply failed with 1 conflict: conflict with \"a\": .spec.watts"
    );

    // A shared field stays until its last manager drops it, in whichever version.
    ok(lamp.apply("v2", "b", json!({"power": 40, "room": 1})));
    assert_eq!(
        ok(lamp.apply("v1", "a", json!({"room": 1})))["spec"],
        json!({"watts": 40, "room": 1})
    );
    assert_eq!(ok(lamp.apply("v1", "b", json!({"room": 1})))["spec"], json!({"room": 1}));

    // An update takes the field from a manager of the other version.
    ok(lamp.apply("v1", "a", json!({"watts": 40, "room": 1})));
    let updated = lamp.merge("v2", "?fieldManager=c", json!({"spec": {"power": 75}}));
    assert_eq!(
        (owned(&updated, "a"), owned(&updated, "c")),
        (vec!["room".into()], vec!["power".into()])
    );

    // Without the webhook an apply cannot know its conflicts, but an update needs none.
    drop(webhook);
    assert_eq!(lamp.apply("v2", "c", json!({"power": 1})).status, 500);
    assert_eq!(lamp.merge("v2", "", json!({"spec": {"power": 2}}))["spec"]["power"], 2);
}

#[test]
fn a_write_responds_with_what_is_stored() {
    let webhook = Webhook::start(&["127.0.0.1"], convert);
    for (webhook, stored_name) in [(Some(&webhook), "power"), (None, "watts")] {
        let server = Server::start(&["--cores=1"]);
        let fields = [
            json!({"watts": number(), "room": number(), "shade": number()}),
            json!({stored_name: number_or(25), "room": number()}),
        ];
        let mut lamp = lamp(&server, fields, webhook);
        for (manager, room) in [("a&dryRun=All", 1), ("a", 1), ("a&dryRun=All", 2), ("a", 2)] {
            let written = ok(lamp.apply("v1", manager, json!({"room": room, "shade": 9})));
            assert_eq!(
                written["spec"],
                json!({"watts": 25, "room": room}),
                "{stored_name} {manager}"
            );
            if manager == "a" {
                assert_eq!(written, lamp.read("v1"));
            }
        }
    }
}

#[test]
fn a_status_write_adds_no_defaults_to_the_spec() {
    let webhook = Webhook::start(&["127.0.0.1"], convert);
    for (webhook, stored_name) in [(Some(&webhook), "power"), (None, "watts")] {
        let server = Server::start(&["--cores=1"]);
        let fields = [json!({"watts": number_or(60)}), json!({stored_name: number()})];
        let mut lamp = lamp(&server, fields, webhook);
        ok(lamp.apply("v2", "a", json!({})));
        lamp.merge("v1", "/status", json!({"status": {"lit": true}}));
        let stored = lamp.read("v2");
        assert_eq!((&stored["spec"], &stored["status"]), (&json!({}), &json!({"lit": true})));
    }
}

#[test]
fn an_object_of_a_former_storage_version_gets_the_defaults_of_that_version() {
    let server = Server::start(&["--cores=1"]);
    let webhook = Webhook::start(&["127.0.0.1"], convert);
    let mut lamp =
        lamp(&server, ["watts", "power"].map(|name| json!({name: number()})), Some(&webhook));
    ok(lamp.apply("v2", "a", json!({})));
    let path = format!("{DEFINITIONS}/lamps.example.com");
    let mut versions = lamp.0.get(&path).json()["spec"]["versions"].take();
    versions[0]["storage"] = true.into();
    versions[1]["storage"] = false.into();
    versions[1]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]["power"] =
        number_or(25);
    ok(patch(&mut lamp.0, &path, MERGE, &json!({"spec": {"versions": versions}})));
    wait_for("the default is read", || lamp.read("v2")["spec"]["power"] == 25);
}

#[test]
fn a_definition_with_a_bad_ca_bundle_is_established_once_that_is_replaced() {
    let server = Server::start(&["--cores=1"]);
    let webhook = Webhook::start(&["127.0.0.1"], convert);
    let mut client = server.api.connect();
    let url = format!("https://127.0.0.1:{}/", webhook.port);
    client.create(DEFINITIONS, &definition([json!({}), json!({})], by_webhook(&url, "\n")));
    let path = format!("{DEFINITIONS}/lamps.example.com");
    wait_for("the bundle is reported", || client.get(&path).text().contains("InvalidCABundle"));
    let repaired = json!({"spec": {"conversion": by_webhook(&url, &webhook.authority)}});
    ok(patch(&mut client, &path, MERGE, &repaired));
    wait_for("it is established", || client.get(&path).text().contains("InitialNamesAccepted"));
}

#[test]
fn defaults_of_embedded_resources_are_pruned_and_rules_see_their_declared_metadata() {
    let server = Server::start(&["--cores=1"]);
    let text = json!({"type": "string"});
    let names = json!({"name": text, "generateName": text, "namespace": text});
    let metadata = json!({"namespace": "n", "unknown": "x"});
    let fields = json!({"pod": {
        "type": "object", "x-kubernetes-embedded-resource": true,
        "properties": {"apiVersion": text, "kind": text, "metadata": {"type": "object", "properties": names}},
        "default": {"apiVersion": "v1", "kind": "Pod", "metadata": metadata},
        "x-kubernetes-validations": [{"rule": "self.metadata.namespace == 'n'"}],
    }});
    let mut lamp = lamp(&server, [fields.clone(), fields], None);
    let created = ok(lamp.apply("v2", "a", json!({})));
    assert_eq!(created["spec"]["pod"]["metadata"], json!({"namespace": "n"}));
}

#[test]
fn the_labels_in_a_status_write_are_not_stored_and_conflict_only_in_1_34() {
    for (release, status) in [("1.34", 409), ("1.36", 200)] {
        let server = Server::start(&["--cores=1", "--emulated-version", release]);
        let mut lamp = lamp(&server, [json!({}), json!({})], None);
        ok(lamp.apply("v2", "a", json!({})));
        lamp.merge("v2", "?fieldManager=b", json!({"metadata": {"labels": {"room": "1"}}}));
        let body = json!({
            "apiVersion": "example.com/v2", "kind": "Lamp",
            "metadata": {"name": "x", "labels": {"room": "2"}}, "status": {"lit": true},
        });
        let path = lamp.path("v2") + "/status?fieldManager=c";
        assert_eq!(patch(&mut lamp.0, &path, APPLY, &body).status, status, "{release}");
        let forced = ok(patch(&mut lamp.0, &(path + "&force=true"), APPLY, &body));
        assert_eq!(forced["metadata"]["labels"]["room"], "1");
    }
}

#[test]
fn an_object_gets_no_defaults_when_it_is_converted_for_admission() {
    let server = Server::start(&["--cores=1"]);
    let converter = Webhook::start(&["127.0.0.1"], convert);
    let fields = [json!({"watts": number()}), json!({"power": number_or(25)})];
    let mut lamp = lamp(&server, fields, Some(&converter));
    let webhook = Webhook::start(&["127.0.0.1"], |_, review| verdict(review, true, &json!({})));
    register(&mut lamp.0, "validating", &webhook, &["lamps"]);
    let only_v2 =
        json!([{"op": "add", "path": "/webhooks/0/rules/0/apiVersions", "value": ["v2"]}]);
    let path = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/w";
    ok(patch(&mut lamp.0, path, "application/json-patch+json", &only_v2));
    let seen = || webhook.asked().pop().unwrap_or_default().1["request"]["object"].take();
    wait_for("the webhook gets v2", || {
        ok(lamp.apply("v1", "a&dryRun=All", json!({})));
        seen()["apiVersion"] == "example.com/v2"
    });
    assert_eq!(seen()["spec"], json!({}));
}

#[test]
fn unknown_fields_in_embedded_metadata_are_reported_last() {
    let server = Server::start(&["--cores=1"]);
    let fields = json!({"a": {
        "type": "object",
        "x-kubernetes-embedded-resource": true, "x-kubernetes-preserve-unknown-fields": true,
    }});
    let mut lamp = lamp(&server, [fields.clone(), fields], None);
    let body = json!({
        "apiVersion": "example.com/v2", "kind": "Lamp", "metadata": {"name": "x"},
        "spec": {"a": {"apiVersion": "v1", "kind": "Pod", "metadata": {"odd": 1}}, "b": 1},
    });
    let lamps = "/apis/example.com/v2/namespaces/default/lamps";
    let refused = lamp.0.post(&format!("{lamps}?fieldValidation=Strict"), &body).json();
    let expected = r#"unknown field "spec.b", unknown field "spec.a.metadata.odd""#;
    assert!(refused["message"].as_str().unwrap().ends_with(expected), "{refused}");

    let accept = "Accept: application/yaml;as=Table;g=meta.k8s.io;v=v1\r\n";
    let watch = lamp.0.ask("GET", &format!("{lamps}?watch=1"), accept, None).json();
    assert!(watch["message"].as_str().unwrap().starts_with("only the following media"), "{watch}");
}

#[test]
fn a_scale_finds_the_managers_of_the_replicas_in_each_version() {
    let server = Server::start(&["--cores=1"]);
    let webhook = Webhook::start(&["127.0.0.1"], convert);
    let names = ["watts", "power"];
    let mut lamp = lamp(&server, names.map(|name| json!({name: number()})), Some(&webhook));
    let scales = names.iter().enumerate().map(|(index, name)| {
        json!({
            "op": "add", "path": format!("/spec/versions/{index}/subresources/scale"),
            "value": {"specReplicasPath": format!(".spec.{name}"), "statusReplicasPath": ".status.n"},
        })
    });
    let path = format!("{DEFINITIONS}/lamps.example.com");
    ok(patch(&mut lamp.0, &path, "application/json-patch+json", &scales.collect()));
    ok(lamp.apply("v1", "a", json!({"watts": 40})));
    let path = lamp.path("v2") + "/scale";
    wait_for("it has a scale", || lamp.0.get(&path).status == 200);

    let scale = json!({
        "apiVersion": "autoscaling/v1", "kind": "Scale", "metadata": {"name": "x"}, "spec": {"replicas": 2},
    });
    let conflict = patch(&mut lamp.0, &format!("{path}?fieldManager=b"), APPLY, &scale).json();
    assert_eq!(conflict["details"]["causes"][0]["message"], "conflict with \"a\"", "{conflict}");
    ok(patch(&mut lamp.0, &format!("{path}?fieldManager=b"), MERGE, &scale));
    let scaled = lamp.read("v1");
    assert_eq!((owned(&scaled, "a"), owned(&scaled, "b")), (vec![], vec!["power".into()]));
}
