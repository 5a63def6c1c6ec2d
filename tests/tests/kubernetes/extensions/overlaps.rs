//! Discovery when built-in resources, custom resources and aggregated servers share a group version.

use mainstay_tests::api::Connection;
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use crate::support::Server;

/// Defines a resource in `v1` and `v9`.
fn define(client: &mut Connection, group: &str, plural: &str) {
    let versions = ["v1", "v9"].map(|name| {
        let schema = json!({"openAPIV3Schema": {"type": "object"}});
        json!({"name": name, "served": true, "storage": name == "v1", "schema": schema})
    });
    let annotations = json!({"api-approved.kubernetes.io": "unapproved"});
    let definition = json!({
        "metadata": {"name": format!("{plural}.{group}"), "annotations": annotations},
        "spec": {
            "group": group, "scope": "Cluster", "versions": versions,
            "names": {"plural": plural, "kind": "Shadow"},
        },
    });
    client.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", &definition);
    wait_for("it is discovered", || client.get(&format!("/apis/{group}/v9")).status == 200);
}

/// A version in aggregated discovery.
fn discovered(client: &mut Connection, group: &str, version: &str) -> Value {
    let accept = "Accept: application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList\r\n";
    let list = client.ask("GET", "/apis", accept, None).json();
    let mut groups = list["items"].as_array().unwrap().iter();
    let versions = &groups.find(|one| one["metadata"]["name"] == group).unwrap()["versions"];
    versions.as_array().unwrap().iter().find(|one| one["version"] == version).unwrap().clone()
}

#[test]
fn a_definition_changes_no_document_of_a_built_in_version() {
    const GROUP: &str = "node.k8s.io";
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    let documents = |client: &mut Connection| {
        let index = client.get("/openapi/v3").json();
        [
            discovered(client, GROUP, "v1"),
            client.get(&format!("/apis/{GROUP}/v1")).json(),
            index["paths"][format!("apis/{GROUP}/v1")].clone(),
        ]
    };
    let before = documents(&mut client);
    define(&mut client, GROUP, "shadows");
    assert_eq!(documents(&mut client), before);
    assert_eq!(discovered(&mut client, GROUP, "v9")["resources"][0]["resource"], "shadows");
}

#[test]
fn an_aggregated_server_replaces_a_custom_version_and_is_listed_at_the_root() {
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    for group in ["a.test", "b.test"] {
        // There is no such Service.
        let service = json!({"metadata": {"name": format!("v1.{group}")}, "spec": {
            "group": group, "version": "v1", "groupPriorityMinimum": 100, "versionPriority": 10,
            "service": {"namespace": "default", "name": "absent"},
        }});
        client.create("/apis/apiregistration.k8s.io/v1/apiservices", &service);
    }
    define(&mut client, "a.test", "shadows");
    wait_for("both are discovered", || client.get("/apis/b.test").status == 200);
    let stale = json!({"version": "v1", "freshness": "Stale"});
    assert_eq!(discovered(&mut client, "a.test", "v1"), stale);
    assert_eq!(discovered(&mut client, "a.test", "v9")["freshness"], "Current");
    assert!(client.get("/").text().contains("\"/apis/b.test/v1\""));
}
