//! The server does what its OpenAPI and discovery documents say.

use mainstay_tests::api::ApiServer;
use mainstay_tests::kube::TestServer;
use mainstay_tests::process::{Directory, Mainstay};
use serde_json::json;

use crate::extensions::custom_resources::{media_types, operations};
use crate::extensions::definitions::{define, version};
use crate::support::Server;

const JSON: &str = "application/json";
const PROTOBUF: &str = "application/vnd.kubernetes.protobuf";

#[test]
fn every_advertised_path_method_and_media_type_is_served() {
    let directory = Directory::new();
    let _server = Mainstay::serve(directory.path(), &["--cores=1"]);
    let api = ApiServer::new(directory.path());
    let mut custom = version("v1", true, &json!({"type": "object"}));
    let scale = json!({"specReplicasPath": ".spec.n", "statusReplicasPath": ".status.n"});
    custom["subresources"] = json!({"status": {}, "scale": scale});
    define(&api, &[custom]);
    let mut count = 0;
    let mut failures = Vec::new();
    for entry in api.get("/openapi/v3").json()["paths"].as_object().unwrap().values() {
        let document = api.get(entry["serverRelativeURL"].as_str().unwrap()).json();
        for (path, method, operation) in operations(&document) {
            let path = path
                .replace("{namespace}", "default")
                .replace("{name}", "absent")
                .replace("{path}", "x");
            // The malformed selector ends a watch after the negotiation.
            let url = format!("{path}?dryRun=All&fieldManager=m&labelSelector=!!");
            let bodies =
                media_types(&operation["requestBody"]).into_iter().filter(|one| *one != "*/*");
            let accepts =
                media_types(&operation["responses"]["200"]).into_iter().filter(|one| *one != JSON);
            let mut pairs: Vec<[&str; 2]> = bodies.map(|body| [body, JSON]).collect();
            let usual = pairs.last().map_or(JSON, |[body, _]| *body);
            pairs.extend(pairs.is_empty().then_some([JSON, JSON]));
            pairs.extend(accepts.map(|accept| [usual, accept]));
            for pair in pairs {
                let body = match pair[0] {
                    _ if operation.get("requestBody").is_none() => "",
                    "application/json-patch+json" => "[]",
                    _ => "{}",
                };
                let reply = api.send(&method.to_uppercase(), &url, pair, body);
                let is_unknown =
                    reply.status == 404 && pair[1] == JSON && !reply.message().contains("absent");
                if is_unknown || [405, 406, 415].contains(&reply.status) {
                    failures.push(format!("{method} {path} {pair:?}: {}", reply.status));
                }
                count += 1;
            }
        }
    }

    assert!(failures.is_empty(), "{}", failures.join("\n"));
    assert!(count > 2000, "{count} requests");
}

#[test]
fn discovery_is_served_in_every_encoding() {
    let server = TestServer::open(&[]);
    let get = |path: &str, accept: &str| {
        server.get(&server.admin().clone().saying("Accept", accept), path).text
    };
    for path in ["/api", "/api/v1", "/apis", "/apis/apps", "/apis/apps/v1"] {
        assert!(get(path, PROTOBUF).starts_with("k8s\0"), "{path}");
    }
    // Field 4 is one message, whose field 1 repeats.
    assert!(get("/api/v1", PROTOBUF).contains("\x07Binding\x22\x08\x0a\x06create"));
    let aggregated = |media: &str| {
        get("/apis", &format!("{media};g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"))
    };
    assert!(
        aggregated(PROTOBUF)
            .contains("\x0a\x0bdeployments\x12\x10\x0a\x00\x12\x00\x1a\x0aDeployment")
    );
    assert!(aggregated("application/yaml").contains("\nkind: APIGroupDiscoveryList\n"));
}

#[test]
fn built_in_types_have_enums_and_defaults() {
    let server = TestServer::open(&[]);
    let document = server.get(server.admin(), "/openapi/v3/api/v1").json();
    let port = &document["components"]["schemas"]["io.k8s.api.core.v1.ContainerPort"]["properties"];
    assert_eq!(port["protocol"]["enum"], json!(["SCTP", "TCP", "UDP"]));
    assert_eq!(
        [&port["protocol"]["default"], &port["containerPort"]["default"]],
        [&json!("TCP"), &json!(0)]
    );
}

#[test]
fn openapi_v3_is_served_in_protobuf() {
    const MEDIA_TYPE: &str = "application/com.github.proto-openapi.spec.v3.v1.0+protobuf";
    let server = Server::start(&[]);
    let mut client = server.api.connect();
    for accept in [MEDIA_TYPE, &MEDIA_TYPE.replace("v3.", "v3@")] {
        let response =
            client.ask("GET", "/openapi/v3/apis/apps/v1", &format!("Accept: {accept}\r\n"), None);
        assert_eq!(response.header("content-type").as_deref(), Some(MEDIA_TYPE));
        assert!(response.body.starts_with(b"\x0a\x053.0.0"));
        let name = b"\x0a\x1dio.k8s.api.apps.v1.Deployment\x12";
        assert!(response.body.windows(name.len()).any(|part| part == name));
    }
}
