//! An aggregated API server, reached through Mainstay with the real kubectl.

use mainstay_tests::api::ApiServer;
use mainstay_tests::extension::{self, GROUP};
use mainstay_tests::kubectl::{self, Kubectl};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::tls::Authority;
use serde_json::json;

#[test]
fn aggregated_api_server_is_proxied() {
    if !kubectl::is_present() {
        return kubectl::skipped("aggregated API servers");
    }
    let directory = Directory::new();
    let file = |name: &str, content: &str| {
        let path = directory.path().join(name);
        std::fs::write(&path, content).expect("a file");
        path.display().to_string()
    };
    let _server = Mainstay::serve(directory.path(), &["--cores=2"]);
    let kubectl = Kubectl::new(directory.path());

    // The configuration that extension servers use to verify proxied requests.
    let get_config_map =
        ["get", "configmap", "-n", "kube-system", "extension-apiserver-authentication"];
    let published = kubectl.json(&get_config_map)["data"].take();
    assert_eq!(published["requestheader-allowed-names"], "[\"front-proxy-client\"]");
    assert_eq!(published["requestheader-username-headers"], "[\"X-Remote-User\"]");
    let proxy_ca = published["requestheader-client-ca-file"].as_str().expect("PEM");

    let authority = Authority::new("things");
    let identity = authority.sign("things", &["things.default.svc"], 2);
    let address = extension::start(&identity, proxy_ca);
    let bundle = file("things.crt", &authority.pem);
    let bundle = std::process::Command::new("base64").args(["-w0", &bundle]).output();
    let bundle = String::from_utf8(bundle.expect("base64 runs").stdout).expect("text");
    let service = json!({
        "apiVersion": "v1", "kind": "Service",
        "metadata": {"name": "things", "namespace": "default"},
        "spec": {"type": "ExternalName", "externalName": "localhost"},
    });
    let api = json!({
        "apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService",
        "metadata": {"name": format!("v1.{GROUP}")},
        "spec": {
            "group": GROUP, "version": "v1", "groupPriorityMinimum": 100, "versionPriority": 10,
            "service": {"namespace": "default", "name": "things", "port": address.port()},
            "caBundle": bundle,
        },
    });
    kubectl.ok_with(&["create", "-f", "-"], &api.to_string());
    let name = format!("v1.{GROUP}");
    let condition = "jsonpath={.status.conditions[0].reason} {.status.conditions[0].message}";
    let state = ["get", "apiservice", name.as_str(), "-o", condition];
    let missing = "ServiceNotFound service/things in \"default\" is not present";
    kubectl.until(&state, |output| output.stdout == missing);
    let refused = kubectl.fails(&["get", "--raw", &format!("/apis/{GROUP}/v1")], "");
    assert!(refused.contains("currently unable to handle the request"), "{refused}");

    kubectl.ok_with(&["create", "-f", "-"], &service.to_string());
    kubectl.until(&state, |output| output.stdout == "Passed all checks passed");
    // Discovery is updated shortly afterwards on every core.
    let list = ["api-resources", "--cached=false", "--no-headers"];
    kubectl.until(&list, |output| output.stdout.contains("things.test/v1"));
    let thing = kubectl.until(&["get", "tg", "one", "-o", "json"], |output| output.success).stdout;
    assert!(thing.contains("\"askedBy\": \"kubernetes-admin/system:masters\""), "{thing}");
    assert!(thing.contains("\"authorization\": \"\""), "{thing}");
    let list_things = ["get", "things", "-o", "jsonpath={.items[0].askedBy}"];
    let as_alice = [&list_things[..], &["--as=alice", "--as-group=system:masters"]].concat();
    assert_eq!(kubectl.ok(&as_alice), "alice/system:masters");
    let refused = kubectl.fails(&[&list_things[..], &["--as=bob"]].concat(), "");
    assert!(refused.contains("User \"bob\" cannot list resource \"things\""), "{refused}");
    let explained = kubectl.until(&["explain", "thing.askedBy"], |output| output.success).stdout;
    assert!(explained.contains("Who asked for it."), "{explained}");

    let scrape = ["get", "--raw", "/metrics"];
    let owned = "{owner=\"aggregated_openapi\"} ";
    assert!(!kubectl.ok(&scrape).split_once(owned).unwrap().1.starts_with('0'));
    kubectl.ok(&["delete", "apiservice", &name]);
    kubectl.until(&scrape, |output| output.stdout.contains(&format!("{owned}0")));
    kubectl.until(&list, |output| output.success && !output.stdout.contains("things.test"));
    let table = kubectl.ok(&["get", "apiservices", "--no-headers"]);
    let apps = table.lines().find(|line| line.starts_with("v1.apps ")).expect("it is there");
    assert_eq!(apps.split_whitespace().collect::<Vec<_>>()[..3], ["v1.apps", "Local", "True"]);
}

#[test]
fn the_api_service_of_a_definition_outlasts_restarts() {
    const SERVICES: &str = "/apis/apiregistration.k8s.io/v1/apiservices";
    let directory = Directory::new();
    let mut uids = Vec::new();
    for start in 0..4 {
        let server = Mainstay::serve(directory.path(), &["--cores=1"]);
        let api = ApiServer::new(directory.path());
        // Its APIService shows that the controller has finished a round.
        let group = format!("g{start}.example.com");
        let version = json!({"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": {"type": "object"}}});
        let definition = json!({"metadata": {"name": format!("things.{group}")}, "spec": {
            "group": group, "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"}, "versions": [version],
        }});
        let definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
        api.until(|reply| reply.status == 201, |api| api.post(definitions, &definition));
        api.until(|reply| reply.status == 200, |api| api.get(&format!("{SERVICES}/v1.{group}")));
        let first = api.get(&format!("{SERVICES}/v1.g0.example.com"));
        assert_eq!(first.status, 200);
        uids.push(first.json()["metadata"]["uid"].clone());
        assert!(server.stop().success());
    }
    assert!(uids.iter().all(|uid| *uid == uids[0]), "{uids:?}");
}
