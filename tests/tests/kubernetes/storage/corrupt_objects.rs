//! Values that cannot be decrypted or decoded: their errors, and `AllowUnsafeMalformedObjectDeletion`.

use mainstay_tests::api::{Connection, Response};
use mainstay_tests::http;
use mainstay_tests::process::Directory;
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::base64;
use serde_json::{Value, json};

use crate::support::{MERGE, Server, patch};

const SECRETS: &str = "/api/v1/namespaces/default/secrets";
const OPTION: &str = "ignoreStoreReadErrorWithClusterBreakingPotential";
const GATE: &str = "--feature-gates=AllowUnsafeMalformedObjectDeletion=true";
/// The configuration has no key of this name.
const UNDECRYPTABLE: &str = "k8s:enc:secretbox:v1:lost:0123456789012345678901234567890123456789";
const UNDECODABLE: &str = "no object";

fn start(flags: &[&str]) -> Server {
    let directory = Directory::new();
    let file = |name: &str, content: Value| {
        let path = directory.path().join(name);
        std::fs::write(&path, content.to_string()).unwrap();
        path.display().to_string()
    };
    let keys = json!([{"name": "one", "secret": "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="}]);
    let providers = json!([{"secretbox": {"keys": keys}}, {"identity": {}}]);
    let encryption = json!({
        "apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration",
        "resources": [{"resources": ["secrets"], "providers": providers}],
    });
    let policy = json!({
        "apiVersion": "audit.k8s.io/v1", "kind": "Policy", "omitStages": ["RequestReceived"],
        "rules": [{"level": "Metadata", "verbs": ["delete"]}],
    });
    let own = [
        format!("--encryption-provider-config={}", file("encryption", encryption)),
        format!("--audit-policy-file={}", file("policy", policy)),
        format!("--audit-log-path={}", directory.path().join("audit.log").display()),
    ];
    let flags: Vec<&str> = own.iter().map(String::as_str).chain(flags.iter().copied()).collect();
    Server::start_in(directory, &flags)
}

fn key(name: &str) -> String {
    format!("/registry/secrets/default/{name}")
}

fn store(server: &Server, name: &str, value: &str) {
    let request = json!({"key": base64(&key(name)), "value": base64(value)}).to_string();
    let response = http::post(&server.process.etcd, "/v3/kv/put", &request).body;
    assert!(response.contains("revision"), "{response}");
}

fn delete(client: &mut Connection, path: &str, options: &Value) -> Response {
    client.ask("DELETE", path, "Content-Type: application/json\r\n", Some(options.to_string()))
}

#[track_caller]
fn assert_status(response: &Response, code: u16, reason: &str, text: &str) {
    let status = response.json();
    assert_eq!(
        (response.status, status["reason"].as_str().unwrap_or("")),
        (code, reason),
        "{status}"
    );
    assert!(status["message"].as_str().unwrap().contains(text), "{status}");
}

/// Reads, updates, patches and deletes a Secret.
fn each_verb(client: &mut Connection, name: &str) -> [Response; 4] {
    let path = format!("{SECRETS}/{name}");
    let secret = json!({"metadata": {"name": name}});
    [
        client.get(&path),
        client.put(&path, &secret),
        patch(client, &path, MERGE, &secret),
        delete(client, &path, &json!({})),
    ]
}

#[test]
fn without_the_gate_unreadable_values_are_errors_and_stay() {
    let server = start(&["--emulated-version=1.36"]);
    let mut client = server.api.connect();
    store(&server, "a", UNDECRYPTABLE);
    store(&server, "b", UNDECODABLE);
    let unsafely = delete(&mut client, &format!("{SECRETS}/a"), &json!({OPTION: true}));
    for response in each_verb(&mut client, "a").iter().chain([&unsafely]) {
        assert_status(response, 500, "InternalError", "Internal error occurred: no matching");
    }
    for response in each_verb(&mut client, "b") {
        assert_status(&response, 500, "", &key("b"));
    }
    let text = format!("Internal error occurred: unable to transform key {:?}: ", key("a"));
    assert_status(&client.get(SECRETS), 500, "InternalError", &text);
}

#[test]
fn errors_name_the_corrupt_objects() {
    let server = start(&[GATE]);
    let mut client = server.api.connect();
    client.create(SECRETS, &json!({"metadata": {"name": "ab"}}));
    for (name, value, text) in [
        ("a", UNDECRYPTABLE, "data from the storage is not transformable"),
        ("b", UNDECODABLE, "object not decodable"),
    ] {
        store(&server, name, value);
        for response in each_verb(&mut client, name) {
            assert_status(&response, 500, "InternalError", "StorageError: corrupt object");
            assert_status(&response, 500, "InternalError", text);
        }
    }
    let causes = |response: Response, member: &str| -> Vec<Value> {
        assert_status(&response, 500, "StorageReadError", "failed to read one or more secrets");
        let status = response.json();
        let causes = status["details"]["causes"].as_array().unwrap();
        causes.iter().map(|cause| cause[member].clone()).collect()
    };
    assert_eq!(causes(client.get(SECRETS), "field"), [key("a"), key("b")]);
    assert_eq!(causes(delete(&mut client, SECRETS, &json!({})), "field"), [key("a"), key("b")]);
    let one = format!("{SECRETS}?fieldSelector=metadata.name%3Db");
    assert_eq!(causes(client.get(&one), "field"), [key("b")]);
    (0..101).for_each(|number| store(&server, &format!("c{number}"), UNDECODABLE));
    let reasons = causes(client.get(SECRETS), "reason");
    assert_eq!(reasons[99..], ["UnexpectedServerResponse", "FieldValueTooMany"]);
}

#[test]
fn a_corrupt_object_is_deleted_with_a_verb_of_its_own() {
    const RBAC: &str = "/apis/rbac.authorization.k8s.io/v1/namespaces/default";
    // The gate is on by default.
    let server = start(&["--emulated-version=1.37", "--authorization-mode=RBAC"]);
    let mut admin = server.api.connect();
    let mut user = server.api.connect_as("ann", &[]);
    let grant = |admin: &mut Connection, verb: &str| {
        let rules = json!([{"apiGroups": [""], "resources": ["secrets"], "verbs": [verb]}]);
        admin
            .create(&format!("{RBAC}/roles"), &json!({"metadata": {"name": verb}, "rules": rules}));
        let binding = json!({
            "metadata": {"name": verb}, "subjects": [{"kind": "User", "name": "ann"}],
            "roleRef": {"kind": "Role", "name": verb},
        });
        admin.create(&format!("{RBAC}/rolebindings"), &binding);
    };
    let a = format!("{SECRETS}/a");
    let b = format!("{SECRETS}/b");
    let options = json!({OPTION: true});
    admin.create(SECRETS, &json!({"metadata": {"name": "a", "finalizers": ["example.com/f"]}}));
    store(&server, "a", UNDECRYPTABLE);
    store(&server, "b", UNDECODABLE);
    grant(&mut admin, "delete");
    let refused = delete(&mut user, &a, &options);
    assert_status(&refused, 403, "Forbidden", "to do \"unsafe-delete-ignore-read-errors\"");
    assert_eq!([admin.get(&a).status, admin.get("/readyz").status], [500, 500]);

    grant(&mut admin, "unsafe-delete-ignore-read-errors");
    assert_eq!(delete(&mut user, &a, &json!({OPTION: true, "dryRun": ["All"]})).status, 200);
    assert_status(&admin.get(SECRETS), 500, "StorageReadError", "(and 1 more)");
    let deleted = delete(&mut user, &a, &options);
    assert_eq!(deleted.json()["details"], json!({"name": "a", "kind": "Secret"}));
    let by_query = user.ask("DELETE", &format!("{b}?{OPTION}=true"), "", None);
    assert_eq!([deleted.status, by_query.status], [200, 200]);
    assert_eq!([&a, &b, SECRETS].map(|path| admin.get(path).status), [404, 404, 200]);
    wait_for("the server is ready", || admin.get("/readyz").status == 200);
    for response in [refused, deleted, by_query] {
        let id = response.header("audit-id").unwrap();
        wait_for("the audit event has the annotation", || {
            let log = std::fs::read_to_string(server.directory.path().join("audit.log")).unwrap();
            let annotation = "apiserver.k8s.io/unsafe-delete-ignore-read-error";
            log.lines().any(|line| line.contains(&id) && line.contains(annotation))
        });
    }
}

#[test]
fn unsafe_deletion_is_for_one_corrupt_object_and_takes_no_other_option() {
    let server = start(&[GATE, "--emulated-version=1.36"]);
    let mut client = server.api.connect();
    client.create(SECRETS, &json!({"metadata": {"name": "whole"}}));
    let whole = format!("{SECRETS}/whole");
    let corrupt = format!("{SECRETS}/a");
    let options = json!({OPTION: true});
    for path in [&whole, &corrupt] {
        assert_status(&delete(&mut client, path, &options), 422, "Invalid", "is exclusively used");
    }
    assert_status(&delete(&mut client, SECRETS, &options), 422, "Invalid", "DELETECOLLECTION");
    assert_status(
        &delete(&mut client, &whole, &json!({OPTION: "true"})),
        400,
        "BadRequest",
        OPTION,
    );
    store(&server, "a", UNDECODABLE);
    for (name, value) in [
        ("dryRun", json!(["All"])),
        ("propagationPolicy", json!("Orphan")),
        ("orphanDependents", json!(false)),
        ("gracePeriodSeconds", json!(0)),
        ("preconditions", json!({})),
    ] {
        let response = delete(&mut client, &corrupt, &json!({OPTION: true, name: value}));
        assert_status(&response, 422, "Invalid", &format!("cannot be set together with .{name}"));
    }
    assert_eq!([client.get(&whole).status, client.get(&corrupt).status], [200, 500]);
}

#[test]
fn unsafe_deletion_tells_an_intact_object_from_an_absent_one() {
    let server = start(&[GATE]);
    let mut client = server.api.connect();
    client.create(SECRETS, &json!({"metadata": {"name": "whole"}}));
    let mut delete =
        |name| delete(&mut client, &format!("{SECRETS}/{name}"), &json!({OPTION: true}));
    assert_status(&delete("whole"), 409, "Conflict", "is not corrupt");
    assert_status(&delete("absent"), 404, "NotFound", "absent");
}
