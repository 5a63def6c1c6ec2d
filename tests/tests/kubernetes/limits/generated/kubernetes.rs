//! Every verb of every resource in discovery, as a user who has rights to that resource alone, and
//! every other path as a user without a role.

use std::thread::Scope;

use mainstay_tests::api::{Connection, Response};
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use super::super::RBAC;
use super::resources::{
    CONNECTING, FORMATS, JSON, JSON_PATCH, LARGEST_LABELS_BYTES, Resource, STRATEGIC,
    define_things, discover, has, root_of,
};
use super::shapes::{inflated, list, members, nested, numbered, with};
use super::{Choose as _, Run};
use crate::support::{APPLY, MERGE};

/// A user at work on one resource, in a namespace of its own.
struct Tenant<'a> {
    run: &'a Run,
    name: String,
    connection: Connection,
    collection: String,
    object: Value,
    path: String,
}

impl<'a> Tenant<'a> {
    fn new(run: &'a Run, admin: &mut Connection, resource: &Resource, number: usize) -> Tenant<'a> {
        let name = format!("tenant-{number}");
        let plural = resource.plural();
        let metadata = json!({"name": name});
        let is_namespaced = resource.row["namespaced"] == true;
        let scope = if is_namespaced { format!("/namespaces/{name}") } else { String::new() };
        if is_namespaced {
            admin.create("/api/v1/namespaces", &json!({"metadata": metadata}));
            let account = json!({"metadata": {"name": "default"}});
            admin.post(&format!("/api/v1{scope}/serviceaccounts"), &account);
        }
        let rows = resource.subresources.iter().chain([&resource.row]);
        let rule = |row: &Value| json!({"apiGroups": [resource.group()], "resources": [row["name"]], "verbs": row["verbs"]});
        let mut rules: Vec<Value> = rows.map(rule).collect();
        if resource.group() == "rbac.authorization.k8s.io" {
            rules.push(json!({"apiGroups": [resource.group()], "resources": ["*"], "verbs": ["escalate", "bind"]}));
        }
        admin.create(
            &format!("{RBAC}/clusterroles"),
            &json!({"metadata": metadata, "rules": rules}),
        );
        let binding = json!({
            "metadata": metadata, "roleRef": {"kind": "ClusterRole", "name": name},
            "subjects": [{"kind": "User", "name": name}],
        });
        let bindings = if is_namespaced { "rolebindings" } else { "clusterrolebindings" };
        admin.create(&format!("{RBAC}{scope}/{bindings}"), &binding);

        let collection = format!("{}{scope}/{plural}", root_of(&resource.api_version));
        let mut connection = run.server.api.connect_as(&name, &[]).patiently();
        wait_for("the binding applies", || {
            connection.ask("POST", &collection, "", Some("[".into())).status != 403
        });
        let mut object = resource.valid_object();
        for about in ["/regarding/namespace", "/involvedObject/namespace"] {
            object.pointer_mut(about).into_iter().for_each(|namespace| *namespace = json!(name));
        }
        let path = format!("{collection}/{}", object["metadata"]["name"].as_str().unwrap());
        Tenant { run, name, connection, collection, object, path }
    }

    fn send(
        &mut self,
        method: &str,
        path: &str,
        types: [&str; 2],
        body: (String, String),
    ) -> Response {
        let [content_type, accept] = types;
        let (body, what) = body;
        let lines = format!("Content-Type: {content_type}\r\nAccept: {accept}, {JSON}\r\n");
        let what = format!(
            "{method} {path:.90} {content_type} -> {accept:.28}, {} bytes, {what}",
            body.len()
        );
        let response = self.connection.ask(method, path, &lines, Some(body));
        self.run.sent(&format!("{} {what}", response.status));
        response
    }

    /// Sends a body of JSON, which is YAML too.
    fn write(
        &mut self,
        method: &str,
        path: &str,
        content_type: &str,
        body: (String, String),
    ) -> Response {
        self.send(method, path, [content_type, self.run.pick(&FORMATS)], body)
    }

    fn write_inflated(
        &mut self,
        method: &str,
        path: &str,
        object: &Value,
        bytes: usize,
    ) -> Response {
        let content_type = match method {
            "PATCH" => self.run.pick(&[MERGE, STRATEGIC, APPLY]),
            _ => self.run.pick(&[JSON, JSON, "application/yaml"]),
        };
        let path = format!("{path}?fieldManager=m");
        self.write(method, &path, content_type, inflated(self.run, object, bytes))
    }

    fn read(&mut self, path: &str, accept: &str) {
        let accept =
            accept.replace("Metadata", if path == self.path { "Metadata" } else { "MetadataList" });
        self.send("GET", path, [JSON, &accept], Default::default());
    }

    /// A watch that ends by itself.
    fn watch<'scope>(&self, threads: &'scope Scope<'scope, '_>, accept: &'static str) {
        let selector = self.run.pick(&["", "k1=", "!absent"]);
        let seconds = self.run.slowdown.ceil() as u64 * 2;
        let path = format!(
            "{}?watch=1&timeoutSeconds={seconds}&labelSelector={selector}",
            self.collection
        );
        let mut connection = self.run.server.api.connect_as(&self.name, &[]);
        connection.begin("GET", &path, &format!("Accept: {accept}, {JSON}\r\n"), 0).unwrap();
        threads.spawn(move || drop(connection.answer()));
    }

    fn long_query(&self) -> String {
        match self.run.below(4) {
            0 => format!("labelSelector={}", numbered(30_000, "!x#")),
            1 => format!("labelSelector=k1+notin+({})", numbered(30_000, "v#")),
            2 => format!("fieldSelector={}", numbered(30_000, "metadata.name!%3Dx#")),
            _ => numbered(30_000, "pretty=true&p#=").replace(',', "&"),
        }
    }

    /// Changes a large object with a small body.
    fn patch_slightly(&mut self, content_type: &str) {
        let mut object = self.object.clone();
        object["metadata"]["annotations"] = json!({"a": self.run.below(1000).to_string()});
        let body = match content_type {
            JSON_PATCH => {
                json!([{"op": "add", "path": "/metadata/annotations", "value": object["metadata"]["annotations"]}])
            }
            _ => object,
        };
        let path = format!("{}?fieldManager=small", self.path);
        self.write("PATCH", &path, content_type, (body.to_string(), "a small change".into()));
    }

    /// Uses every verb. `is_thorough` adds every format, on the largest object.
    fn work<'scope>(
        &mut self,
        threads: &'scope Scope<'scope, '_>,
        resource: &Resource,
        is_thorough: bool,
    ) {
        let run = self.run;
        let object = self.object.clone();
        let collection = self.collection.clone();
        let path = self.path.clone();
        let some =
            |all: &[&'static str]| if is_thorough { all.to_vec() } else { vec![run.pick(all)] };
        if !has(&resource.row, "get") {
            self.write_inflated("POST", &collection, &object, run.bytes());
            return;
        }
        some(&FORMATS).into_iter().for_each(|accept| self.watch(threads, accept));
        let is_created =
            self.write_inflated("POST", &collection, &object, run.bytes()).status == 201;
        let bytes =
            if is_thorough { LARGEST_LABELS_BYTES } else { run.bytes().min(LARGEST_LABELS_BYTES) };
        let wide = (with(&object, "/metadata/labels", &members(bytes, "\"\"")), "labels".into());
        if is_created {
            self.write("PATCH", &path, MERGE, wide);
        } else {
            let created = self.write("POST", &collection, JSON, wide);
            assert_eq!(
                created.status,
                201,
                "objects.txt lacks {collection}: {:.300}",
                created.text()
            );
        }
        for accept in some(&FORMATS) {
            self.read(&path, accept);
            self.read(&format!("{collection}?{}", self.long_query()), accept);
        }
        if is_thorough {
            FORMATS.into_iter().for_each(|accept| self.watch(threads, accept));
        }
        some(&[MERGE, STRATEGIC, APPLY, JSON_PATCH])
            .into_iter()
            .for_each(|kind| self.patch_slightly(kind));
        resource.subresources.iter().for_each(|row| self.use_subresource(row));
        self.write_inflated("PATCH", &path, &object, run.bytes());
        let mut update = object.clone();
        let current = self.connection.ask("GET", &path, "", None).text();
        let version = current
            .split_once("\"resourceVersion\":\"")
            .and_then(|(_, rest)| rest.split('"').next());
        update["metadata"]["resourceVersion"] = version.into();
        self.write_inflated("PUT", &path, &update, run.bytes());

        let options = format!(r#"{{"dryRun":{}}}"#, list(run.bytes(), "\"All\""));
        self.write("DELETE", &path, JSON, (options, "options".into()));
        if has(&resource.row, "deletecollection") {
            let query = format!("labelSelector=k1,{}", numbered(30_000, "!x#"));
            self.write("DELETE", &format!("{collection}?{query}"), JSON, Default::default());
        }
        self.write("DELETE", &path, JSON, Default::default());
    }

    fn use_subresource(&mut self, row: &Value) {
        let (_, name) = row["name"].as_str().unwrap().split_once('/').unwrap();
        if CONNECTING.contains(&name) {
            let query = numbered(30_000, "command=#&ports=1").replace(',', "&");
            return self.read(&format!("{}/absent/{name}?{query}", self.collection), JSON);
        }
        let path = format!("{}/{name}", self.path);
        let mut object = self.object.clone();
        if row["kind"] != object["kind"] {
            object = json!({"metadata": {"name": object["metadata"]["name"]}, "spec": {"audiences": ["a"]}});
        } else if name == "status" {
            object["status"] = json!({"conditions": [{"type": "a", "status": "True"}]});
        }
        for (verb, method) in [("create", "POST"), ("update", "PUT"), ("patch", "PATCH")] {
            if has(row, verb) {
                self.write_inflated(method, &path, &object, self.run.bytes());
            }
        }
        if has(row, "get") {
            self.read(&path, self.run.pick(&FORMATS));
        }
    }

    /// Indentation would make this object hundreds of times as large.
    fn read_deep_and_wide_thing(&mut self) {
        let body = with(&self.object, "/spec/free", &nested(120, &list(400_000, "0")));
        let collection = self.collection.clone();
        let path = self.path.clone();
        let body = body.replace("\"name\":\"example-com-v1\"", "\"name\":\"deep\"");
        assert_eq!(self.write("POST", &collection, JSON, (body, "deep".into())).status, 201);
        let path = path.replace("example-com-v1", "deep");
        for (query, accept) in [("pretty=true", JSON), ("", "application/yaml")] {
            let response =
                self.send("GET", &format!("{path}?{query}"), [JSON, accept], Default::default());
            assert!(
                response.status == 200 && response.body.len() < 1 << 20,
                "{} bytes",
                response.body.len()
            );
        }
    }
}

#[test]
fn no_request_holds_the_executor() {
    let run = Run::start(&["--feature-gates=CBORServingAndStorage=true"]);
    let mut admin = run.server.api.connect().patiently();
    define_things(&mut admin);
    let resources = discover(&mut admin);
    assert!(resources.len() > 60, "{} resources", resources.len());
    std::thread::scope(|threads| {
        for (number, resource) in resources.iter().enumerate() {
            let is_thorough = ["configmaps", "things"].contains(&resource.plural());
            run.begin(&format!("{}/{}", resource.api_version, resource.plural()));
            // The server closes an idle connection, and a tenant's work can take minutes.
            admin = run.server.api.connect().patiently();
            let mut tenant = Tenant::new(&run, &mut admin, resource, number);
            tenant.work(threads, resource, is_thorough);
            if resource.plural() == "things" {
                tenant.read_deep_and_wide_thing();
            }
        }
    });

    run.begin("other paths");
    let mut nobody = run.server.api.connect_as("nobody", &[]).patiently();
    admin = run.server.api.connect().patiently();
    let index = admin.get("/openapi/v3").json();
    let documents =
        index["paths"].as_object().unwrap().keys().map(|path| format!("/openapi/v3/{path}"));
    let paths = admin.get("/").json();
    let paths =
        paths["paths"].as_array().unwrap().iter().map(|path| path.as_str().unwrap().to_owned());
    let query = numbered(30_000, "exclude=#").replace(',', "&");
    for path in paths.chain(documents.filter(|_| run.is_long || run.below(8) == 0)) {
        let accept = format!("Accept: {}, {JSON}\r\nAccept-Encoding: gzip\r\n", run.pick(&FORMATS));
        let path = format!("{path}?{query}");
        if nobody.ask("GET", &path, &accept, None).status == 403 {
            admin.ask("GET", &path, &accept, None);
        }
        run.sent(&format!("GET {path:.60} {accept:.40}"));
    }
    run.finish();
}
