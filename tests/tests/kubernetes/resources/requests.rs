//! Rarely used options and malformed patches.

use serde_json::json;

use crate::support::{APPLY, Server, patch, read_events};

const CORE: &str = "/api/v1/namespaces/default";

#[test]
fn a_watch_without_initial_events_starts_at_the_present() {
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    let path = format!("{CORE}/secrets");
    client.create(&path, &json!({"metadata": {"name": "earlier"}}));
    for version in ["", "0"] {
        let query = "watch=1&sendInitialEvents=false&resourceVersionMatch=NotOlderThan";
        let mut watch = server.api.connect();
        watch.begin("GET", &format!("{path}?{query}&resourceVersion={version}"), "", 0).unwrap();
        watch.send("").unwrap();
        // The watch has begun when its status line arrives.
        assert_eq!(watch.receive(12).unwrap(), b"HTTP/1.1 200");
        let later = client.create(&path, &json!({"metadata": {"name": format!("later{version}")}}));
        assert_eq!(
            read_events(&mut watch, 1)[0]["object"]["metadata"]["uid"],
            later["metadata"]["uid"]
        );
    }
}

#[test]
fn malformed_patches_are_refused() {
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    let service = json!({"metadata": {"name": "s"}, "spec": {"ports": [{"port": 1}]}});
    client.create(&format!("{CORE}/services"), &service);
    // The codes are kube-apiserver's.
    for (spec, code, cause) in [
        (json!({"ports": [{"$patch": "delete"}]}), 500, "declared merge key: port"),
        (json!({"ports": [{"name": "no-port"}]}), 500, "declared merge key: port"),
        (json!({"$patch": "bogus"}), 500, "unknown patch type: bogus"),
        (json!({"$retainKeys": "ports"}), 400, "invalid patch format of retainKeys"),
    ] {
        let path = format!("{CORE}/services/s");
        let body = json!({"spec": spec});
        let response = patch(&mut client, &path, "application/strategic-merge-patch+json", &body);
        assert_eq!(response.status, code, "{}", response.text());
        assert!(response.text().contains(cause), "{}", response.text());
    }
    for (data, code) in [
        ("!!binary aGk=", 400),
        ("{a: !!int 3}", 400),
        ("{a: !!set {b}}", 400),
        ("!own [x]", 400),
        ("{a: !!str 3}", 201),
    ] {
        let body =
            format!("apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: t}}\ndata: {data}\n");
        let path = format!("{CORE}/configmaps/t?fieldManager=m");
        let response =
            client.ask("PATCH", &path, &format!("Content-Type: {APPLY}\r\n"), Some(body));
        assert_eq!(response.status, code, "{data}: {}", response.text());
    }
}

#[test]
fn deprecated_options_have_the_codes_of_kube_apiserver() {
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    assert_eq!(client.get(&format!("{CORE}?export=true")).status, 400);
    assert_eq!(client.get(&format!("{CORE}?export=false")).status, 200);
    for (name, finalizers, options, code) in [
        ("a", json!([]), json!({"orphanDependents": false}), 200),
        ("b", json!(["example.com/f"]), json!({"propagationPolicy": "Background"}), 200),
        ("c", json!(["example.com/f"]), json!({"orphanDependents": false}), 202),
    ] {
        let map = json!({"metadata": {"name": name, "finalizers": finalizers}});
        client.create(&format!("{CORE}/configmaps"), &map);
        let path = format!("{CORE}/configmaps/{name}");
        let lines = "Content-Type: application/json\r\n";
        assert_eq!(
            client.ask("DELETE", &path, lines, Some(options.to_string())).status,
            code,
            "{name}"
        );
    }
}

#[test]
fn unknown_fields_of_a_json_patch_are_reported() {
    let server = Server::start(&["--cores=1"]);
    let body = r#"[{"op":"test","path":"/kind","value":"Namespace","foo":1},{"op":"remove","path":"/a","path":"/spec"}]"#;
    let path = format!("{CORE}?fieldValidation=Strict");
    let lines = "Content-Type: application/json-patch+json\r\n";
    let refused = server.api.connect().ask("PATCH", &path, lines, Some(body.to_owned())).json();
    let expected = r#"json patch unknown field "[0].foo", json patch duplicate field "[1].path""#;
    assert!(refused["message"].as_str().unwrap().ends_with(expected), "{refused}");
}

#[test]
fn malformed_conversions_of_a_response_are_refused() {
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    for (kind, include, code) in
        [("as=Table;", "None", 200), ("as=Table;", "All", 400), ("", "", 406)]
    {
        let lines = format!("Accept: application/json;{kind}g=meta.k8s.io;v=v1\r\n");
        let response = client.ask("GET", &format!("{CORE}?includeObject={include}"), &lines, None);
        assert_eq!(response.status, code, "{}", response.text());
    }
}

#[test]
fn only_a_job_without_labels_gets_the_generated_ones() {
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    for (name, labels, generated) in
        [("a", json!(null), json!("a")), ("b", json!({"app": "x"}), json!(null))]
    {
        let pod = json!({"restartPolicy": "Never", "containers": [{"name": "c", "image": "i"}]});
        let template = json!({"metadata": {"labels": {"app": "x"}}, "spec": pod});
        let job =
            json!({"metadata": {"name": name, "labels": labels}, "spec": {"template": template}});
        let labels =
            &client.create("/apis/batch/v1/namespaces/default/jobs", &job)["metadata"]["labels"];
        assert_eq!((&labels["app"], &labels["job-name"]), (&json!("x"), &generated));
    }
}
