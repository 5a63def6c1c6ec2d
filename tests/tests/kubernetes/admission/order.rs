//! What admission sees of an update, and what a client is told when it takes too long.

use std::time::Duration;

use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::{Act, Webhook, base64, verdict};
use serde_json::json;

use super::scope::register;
use crate::support::{MERGE, Server, patch};

#[test]
fn mutating_webhooks_see_an_update_as_sent_and_validating_ones_as_stored() {
    let server = Server::start(&["--cores=1", "--controllers=-*"]);
    let mut client = server.api.connect();
    let budgets = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";
    client.create(budgets, &json!({"metadata": {"name": "b"}, "spec": {"minAvailable": 1}}));
    let webhook = Webhook::start(&["127.0.0.1"], |_, review| {
        let add = json!([{"op": "add", "path": "/spec/minAvailable", "value": 7}]).to_string();
        let is_status = review["request"]["subResource"] == "status";
        let mutates = is_status && review["request"]["object"]["spec"]["minAvailable"] == 2;
        let more = json!({"patchType": "JSONPatch", "patch": base64(&add)});
        verdict(review, true, &if mutates { more } else { json!({}) })
    });
    for kind in ["mutating", "validating"] {
        register(&mut client, kind, &webhook, &["poddisruptionbudgets", "*/status"]);
    }
    let body = json!({"spec": {"minAvailable": 2}, "status": {"expectedPods": 3}});
    // The spec, status and generation that each webhook sees.
    for (suffix, expected) in [("/status", [[2, 3, 1], [1, 3, 1]]), ("", [[2, 3, 1], [2, 0, 2]])] {
        wait_for("both webhooks are called", || {
            webhook.forget();
            let path = format!("{budgets}/b{suffix}?dryRun=All");
            patch(&mut client, &path, MERGE, &body).status == 200 && webhook.asked().len() == 2
        });
        let seen = webhook.asked().into_iter().map(|(_, review)| {
            ["/spec/minAvailable", "/status/expectedPods", "/metadata/generation"]
                .map(|path| review["request"]["object"].pointer(path).unwrap().as_i64().unwrap())
        });
        assert_eq!(seen.collect::<Vec<_>>(), expected, "{suffix}");
    }
}

#[test]
fn a_write_that_times_out_is_not_to_be_repeated() {
    let server = Server::start(&["--cores=1", "--controllers=-*"]);
    let mut client = server.api.connect();
    let webhook = Webhook::start(&["127.0.0.1"], |_, _| Act::Hang(Duration::from_secs(30)));
    register(&mut client, "mutating", &webhook, &["secrets"]);
    wait_for("a request times out", || {
        let path = "/api/v1/namespaces/default/secrets?dryRun=All&timeout=200ms";
        let response = client.post(path, &json!({"metadata": {"name": "s"}}));
        assert_eq!(response.header("retry-after"), None, "{}", response.text());
        response.status == 504
    });
}

#[test]
fn the_wait_for_other_writers_webhooks_is_contention_and_not_the_store() {
    let server = Server::start(&["--cores=1", "--controllers=-*"]);
    let mut client = server.api.connect();
    let maps = "/api/v1/namespaces/default/configmaps";
    client.create(maps, &json!({"metadata": {"name": "m"}}));
    let webhook = Webhook::start(&["127.0.0.1"], |_, review| {
        std::thread::sleep(Duration::from_millis(200));
        verdict(review, true, &json!({}))
    });
    register(&mut client, "mutating", &webhook, &["configmaps"]);
    let mut seconds_in = |stage: &str| {
        let name = format!(r#"stage_duration_seconds_sum{{api="kubernetes",stage="{stage}"}} "#);
        let page = client.get("/metrics").text();
        page.lines().find_map(|line| line.split_once(&name)?.1.parse().ok()).unwrap_or(0.0)
    };
    let before: f64 = seconds_in("store");
    std::thread::scope(|threads| {
        for (key, mut client) in ["a", "b", "c", "d"].map(|key| (key, server.api.connect())) {
            let path = format!("{maps}/m");
            let change = json!({"data": {key: ""}});
            threads
                .spawn(move || assert_eq!(patch(&mut client, &path, MERGE, &change).status, 200));
        }
    });
    let store = seconds_in("store") - before;
    let contention = seconds_in("contention");
    assert!(store < contention / 3.0, "{store} s in the store, {contention} s of contention");
}
