//! Large work that kube-apiserver does succeeds on an idle server of 512 MiB, for a user without priority.
//! `MAINSTAY_TEST_SEED` chooses other shapes and sizes, and more of them.

use mainstay_tests::api::Connection;
use mainstay_tests::cluster::scenario::is_long;
use mainstay_tests::simulation::random::Random;
use mainstay_tests::webhook::{Act, Webhook, base64};
use serde_json::{Value, json};

use super::{
    BUDGET_BYTES, TABLE, THINGS, any_fields, define, definition_of_things, metric, peak_bytes,
    start_with_tenants, thing,
};
use crate::support::{APPLY, MERGE};

const CONVERTED: &str = "/apis/example.com/v2/things";

/// Serves things in two versions, through a webhook that changes only the version.
fn define_converted_things(client: &mut Connection) -> Webhook {
    let webhook = Webhook::start(&["127.0.0.1"], |_, review| {
        let request = &review["request"];
        let mut objects = review["request"]["objects"].clone();
        for object in objects.as_array_mut().unwrap() {
            object["apiVersion"] = request["desiredAPIVersion"].clone();
        }
        let mut reply = json!({"apiVersion": review["apiVersion"], "kind": review["kind"]});
        reply["response"] = json!({"uid": request["uid"], "result": {"status": "Success"}});
        reply["response"]["convertedObjects"] = objects;
        Act::Answer(reply)
    });
    let config = json!({"url": format!("https://127.0.0.1:{}", webhook.port), "caBundle": base64(&webhook.authority)});
    let mut definition = definition_of_things(&any_fields(), &json!({}));
    definition["spec"]["conversion"] = json!({"strategy": "Webhook", "webhook": {"conversionReviewVersions": ["v1"], "clientConfig": config}});
    define(client, &definition);
    webhook
}

/// An object of about this size, whose members all have one value.
fn repeated(member: &Value, bytes: usize) -> Value {
    (0..bytes / (member.to_string().len() + 12))
        .map(|number| (format!("part{number}"), member.clone()))
        .collect()
}

#[test]
fn a_page_of_ten_megabytes_is_converted() {
    if !is_long("large ordinary work") {
        return;
    }
    let server = start_with_tenants();
    let mut client = server.api.connect_as("tenant", &[]).patiently();
    let _webhook = define_converted_things(&mut client);
    let part =
        json!({"image": {"repository": "example.com/app", "tag": "1"}, "limits": {"cpu": "1"}});
    let mut object = thing(repeated(&part, 10_000));
    for number in 0..501 {
        object["metadata"]["name"] = format!("a{number:03}").into();
        assert_eq!(client.post(THINGS, &object).status, 201);
    }
    let page = client.get(&format!("{CONVERTED}?limit=500")).json();
    let items = page["items"].as_array().unwrap_or_else(|| panic!("{page}"));
    assert_eq!((items.len(), &page["metadata"]["remainingItemCount"]), (500, &json!(1)));
    for (number, item) in items.iter().enumerate() {
        assert!(
            item["apiVersion"] == "example.com/v2"
                && item["metadata"]["name"] == format!("a{number:03}")
        );
    }
}

#[test]
fn what_was_stored_is_listed_converted_updated_and_deleted() {
    if !is_long("large ordinary work") {
        return;
    }
    let chosen = std::env::var("MAINSTAY_TEST_SEED").ok().map(|text| text.parse().unwrap());
    let (seed, rounds) = chosen.map_or((1, 4), |seed| (seed, 24));
    eprintln!("MAINSTAY_TEST_SEED={seed}");
    let server = start_with_tenants();
    let mut random = Random::new(seed);
    let mut client = server.api.connect_as("tenant", &[]).patiently();
    let webhook = define_converted_things(&mut client);
    let members = [
        json!({"match": {"path": "/a"}, "to": {"port": 80}}),
        json!("a\n\"b\"".repeat(400)),
        json!([{"name": "a", "values": [1, 2, 3]}]),
        json!(0),
    ];
    for member in members.iter().cycle().take(rounds) {
        let bytes = 450_000 + random.below(1_000_000);
        let mut send = |method, path: &str, lines: &str, body: Option<String>| {
            let response = client.ask(method, path, lines, body);
            assert!(
                response.status < 300,
                "{method} {path} {lines} with {bytes} bytes of {:.60}: {:.300}",
                member.to_string(),
                response.text()
            );
            response.text()
        };
        let mut object = thing(repeated(member, bytes));
        object["metadata"]["finalizers"] = json!(["example.com/a"]);
        send("POST", THINGS, "", Some(object.to_string()));
        for (collection, accept) in
            [(THINGS, "Accept: application/yaml\r\n"), (CONVERTED, ""), (CONVERTED, TABLE)]
        {
            assert!(send("GET", collection, accept, None).contains("example.com/a"));
        }
        let own = format!("{THINGS}/a");
        let converted = format!("{CONVERTED}/a");
        let read = send("GET", &converted, "", None);
        send("PUT", &converted, "", Some(read.replace("example.com/a", "example.com/b")));
        let applied = thing(json!({"added": 1})).to_string();
        send(
            "PATCH",
            &format!("{own}?fieldManager=a&dryRun=All"),
            &format!("Content-Type: {APPLY}\r\n"),
            Some(applied),
        );
        send("DELETE", &own, "", None);
        let released = json!({"metadata": {"finalizers": null}}).to_string();
        send("PATCH", &own, &format!("Content-Type: {MERGE}\r\n"), Some(released));
        assert_eq!(client.get(&own).status, 404);
        webhook.forget();
    }
    assert_eq!(metric(&server, "mainstay_requests_stopped_total"), 0.0);
    assert!(peak_bytes(&server) < BUDGET_BYTES);
}
