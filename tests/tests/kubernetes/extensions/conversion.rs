//! Conversion webhooks for custom resources. `v1` has `spec.address`, and `v2` has `spec.host` and
//! `spec.port`.

use mainstay_tests::api::ApiServer;
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::{Act, Webhook, base64};
use serde_json::{Value, json};

use crate::support::read_events;

const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const V1: &str = "/apis/example.com/v1/namespaces/default/places";
const V2: &str = "/apis/example.com/v2/namespaces/default/places";

/// Converts an object to another version.
fn convert(object: &Value, api_version: &str) -> Value {
    let mut converted = object.clone();
    converted["apiVersion"] = api_version.into();
    let spec = &object["spec"];
    converted["spec"] = if api_version.ends_with("v2") {
        let address = spec["address"].as_str().unwrap_or_default();
        let (host, port) = address.split_once(':').unwrap_or((address, ""));
        json!({"host": host, "port": port})
    } else {
        let text = |field: &str| spec[field].as_str().unwrap_or_default().to_owned();
        json!({"address": format!("{}:{}", text("host"), text("port"))})
    };
    // The server must ignore this change to the metadata.
    converted["metadata"]["resourceVersion"] = "999999".into();
    if object["metadata"]["name"] == "liar" {
        converted["metadata"]["name"] = "truth".into();
    }
    converted
}

fn act(_path: &str, review: &Value) -> Act {
    let request = &review["request"];
    let version = request["desiredAPIVersion"].as_str().expect("a version");
    let objects = request["objects"].as_array().expect("objects");
    let converted: Vec<Value> = objects.iter().map(|object| convert(object, version)).collect();
    Act::Answer(json!({
        "kind": "ConversionReview", "apiVersion": "apiextensions.k8s.io/v1",
        "response": {
            "uid": request["uid"], "result": {"status": "Success"}, "convertedObjects": converted,
        },
    }))
}

fn definition(webhook: &Webhook) -> Value {
    let version = |name: &str, is_stored: bool, fields: &[&str]| {
        let text = json!({"type": "string"});
        let fields: Value =
            fields.iter().map(|field| ((*field).to_owned(), text.clone())).collect();
        let spec = json!({"type": "object", "properties": fields});
        json!({
            "name": name, "served": true, "storage": is_stored,
            "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}},
        })
    };
    json!({
        "metadata": {"name": "places.example.com"},
        "spec": {
            "group": "example.com", "scope": "Namespaced",
            "names": {"plural": "places", "kind": "Place"},
            "versions": [version("v1", true, &["address"]), version("v2", false, &["host", "port"])],
            "conversion": {"strategy": "Webhook", "webhook": {
                "conversionReviewVersions": ["v1"],
                "clientConfig": {
                    "url": format!("https://127.0.0.1:{}/convert", webhook.port),
                    "caBundle": base64(&webhook.authority),
                },
            }},
        },
    })
}

fn names(list: &Value) -> Vec<&str> {
    let items = list["items"].as_array().expect("a list");
    items.iter().map(|item| item["metadata"]["name"].as_str().expect("a name")).collect()
}

#[test]
fn a_webhook_converts_custom_objects() {
    let directory = Directory::new();
    let _server = Mainstay::serve(directory.path(), &["--cores=2"]);
    let api = ApiServer::new(directory.path());
    let webhook = Webhook::start(&["127.0.0.1"], act);
    assert_eq!(api.post(DEFINITIONS, &definition(&webhook)).status, 201);

    let place = |version: &str, name: &str, spec: Value| {
        json!({
            "apiVersion": format!("example.com/{version}"), "kind": "Place",
            "metadata": {"name": name}, "spec": spec,
        })
    };
    let new = place("v2", "a", json!({"host": "h", "port": "1"}));
    let created = api.until(|reply| reply.status != 404, |api| api.post(V2, &new));
    assert_eq!(created.status, 201, "{}", created.text());
    assert_eq!(created.json()["spec"], json!({"host": "h", "port": "1"}));
    // Cores learn about the definition at different times.
    let in_v1 = api.until(|reply| reply.status != 404, |api| api.get(&format!("{V1}/a")));
    assert_eq!(in_v1.json()["spec"], json!({"address": "h:1"}));
    assert_ne!(in_v1.json()["metadata"]["resourceVersion"], "999999");

    let patch = json!({"spec": {"port": "2"}});
    let patched =
        api.until(|reply| reply.status != 404, |api| api.merge(&format!("{V2}/a"), &patch));
    assert_eq!(patched.json()["spec"], json!({"host": "h", "port": "2"}));
    let second = place("v1", "b", json!({"address": "i:3"}));
    assert_eq!(api.post(V1, &second).status, 201);

    webhook.forget();
    let list = api.get(V2);
    assert_eq!(names(&list.json()), ["a", "b"]);
    assert_eq!(list.json()["items"][1]["spec"], json!({"host": "i", "port": "3"}));
    assert_eq!(webhook.asked().len(), 1, "a list is converted at once");

    // A forbidden change by the webhook is reported as an error.
    assert_eq!(api.post(V1, &place("v1", "liar", json!({"address": "j:4"}))).status, 201);
    let lie = api.get(&format!("{V2}/liar"));
    assert_eq!(lie.status, 500);
    let expected = "must have the same name: liar != truth";
    assert!(lie.message().ends_with(expected), "{}", lie.message());
    // Without the webhook the stored version still works.
    drop(webhook);
    assert_eq!(api.get(&format!("{V1}/a")).status, 200);
    assert_eq!(
        api.get(&format!("{V2}/a?resourceVersion=0")).status,
        200,
        "it was converted before"
    );
    assert_eq!(api.get(&format!("{V2}/a")).status, 500, "a consistent get asks the webhook");
    assert_eq!(api.merge(&format!("{V1}/a"), &json!({"spec": {"address": "k:5"}})).status, 200);
    let lost = api.get(&format!("{V2}/a"));
    assert!(
        lost.message().starts_with("conversion webhook for example.com/v1, Kind=Place failed:")
    );
    assert_eq!(api.delete(&format!("{V1}/a")).status, 200);
}

#[test]
fn each_version_is_converted_once_for_all_watches_lists_and_cached_gets() {
    const WATCHERS: usize = 100;
    const CHANGES: usize = 20;
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &["--cores=2"]);
    let api = ApiServer::of(&server, directory.path());
    let webhook = Webhook::start(&["127.0.0.1"], act);
    let serving = || {
        let mut client = api.connect();
        wait_for("the resource is served", || client.get(V2).status == 200);
        client
    };
    api.connect().create(DEFINITIONS, &definition(&webhook));
    let mut client = serving();
    let list = client.get(V2).json();
    let version = list["metadata"]["resourceVersion"].as_str().unwrap();
    let watch = |number: usize| {
        // A selector needs the previous version too.
        let selector = ["", "labelSelector=!absent"][number % 2];
        let mut watch = serving();
        watch
            .begin("GET", &format!("{V2}?watch=1&resourceVersion={version}&{selector}"), "", 0)
            .unwrap();
        assert_eq!(watch.receive(12).unwrap(), b"HTTP/1.1 200");
        watch
    };
    let watches: Vec<_> = (0..WATCHERS).map(watch).collect();
    for change in 0..CHANGES {
        let name = format!("p{}", change / 2);
        let place = json!({"apiVersion": "example.com/v1", "kind": "Place",
            "metadata": {"name": name}, "spec": {"address": format!("h:{change}")}});
        match change % 2 {
            0 => drop(client.create(V1, &place)),
            _ => {
                let path = format!("{V1}/{name}");
                let patched =
                    crate::support::patch(&mut client, &path, crate::support::MERGE, &place);
                assert_eq!(patched.status, 200);
            }
        }
        let converted = client.get(&format!("{V2}/{name}?resourceVersion=0")).json();
        assert_eq!(converted["spec"]["port"], change.to_string());
    }
    for mut watch in watches {
        let events = read_events(&mut watch, CHANGES);
        let ports = events.iter().map(|event| event["object"]["spec"]["port"].as_str().unwrap());
        assert!(ports.map(|port| port.parse::<usize>().unwrap()).eq(0..CHANGES));
    }
    assert_eq!(names(&client.get(V2).json()).len(), CHANGES / 2);
    assert_eq!(webhook.asked().len(), CHANGES);

    // The webhook may have been upgraded, so a write starts from a new conversion.
    let patched =
        crate::support::patch(&mut client, &format!("{V2}/p0"), crate::support::MERGE, &json!({}));
    assert_eq!(patched.status, 200);
    assert!(webhook.asked().len() > CHANGES);
}
