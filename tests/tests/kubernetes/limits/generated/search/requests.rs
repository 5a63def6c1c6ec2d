//! Sends the requests of each family of inputs, and measures what they cost.

use std::collections::BTreeMap;

use mainstay_tests::api::Connection;
use mainstay_tests::http;
use mainstay_tests::memory::ConfinedServer;
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::base64;
use serde_json::{Value, json};

use super::super::super::{
    BUDGET_BYTES, DEFINITIONS, RBAC, TABLE, THINGS, any_fields, definition_of_things, metrics,
    start_with_tenants_from, thing,
};
use super::super::resources::{JSON_PATCH, Resource, STRATEGIC, has, root_of};
use super::{Cost, Family, MEASURES};
use crate::support::{APPLY, MERGE, Server};

/// The collections of policies, by the name of their document in an input.
const POLICIES: [(&str, &str); 2] = [
    ("policy", "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies"),
    ("mutation", "/apis/admissionregistration.k8s.io/v1/mutatingadmissionpolicies"),
];
const NAMESPACE: &str = "namespaces/search";

/// What a full store leaves of its quota, so that inputs can still be stored.
const FREE_BYTES: f64 = 12e6;

pub(super) struct Search {
    pub(super) server: Server,
    pub(super) tenant: Connection,
    totals: Cost,
    cost: Cost,
    pub(super) statuses: BTreeMap<u16, usize>,
    _program: ConfinedServer,
}

impl Search {
    pub(super) fn start() -> Search {
        let program = ConfinedServer::new(BUDGET_BYTES);
        let server = start_with_tenants_from(program.program());
        let mut tenant = server.api.connect_as("tenant", &[]).patiently();
        tenant.create("/api/v1/namespaces", &json!({"metadata": {"name": "search"}}));
        let binding = json!({"metadata": {"name": "a"}, "spec": {"policyName": "a", "validationActions": ["Deny"]}});
        for (_, policies) in POLICIES {
            tenant.create(&policies.replace("ies", "ybindings"), &binding);
        }
        for batch in 0..80 {
            let put = |key| json!({"request_put": {"key": base64(&format!("kkk{batch}-{key}")), "value": "dg=="}});
            let body = json!({"success": Vec::from_iter((0..125).map(put))}).to_string();
            assert_eq!(http::post(&server.process.etcd, "/v3/kv/txn", &body).status, 200);
        }
        Search {
            server,
            tenant,
            totals: [0.0; 3],
            cost: [0.0; 3],
            statuses: BTreeMap::new(),
            _program: program,
        }
    }

    /// Brings the store close to its quota.
    pub(super) fn fill(&self) {
        let value = base64(&"v".repeat(8000));
        for batch in 0.. {
            let names = ["mainstay_store_live_bytes", "etcd_server_quota_backend_bytes"];
            let [live, quota] = metrics(&self.server, names);
            if live + FREE_BYTES > quota {
                return;
            }
            let put = |key| json!({"request_put": {"key": base64(&format!("kkk-{batch}-{key}")), "value": value}});
            let body = json!({"success": Vec::from_iter((0..125).map(put))}).to_string();
            assert_eq!(http::post(&self.server.process.etcd, "/v3/kv/txn", &body).status, 200);
        }
    }

    fn record(&mut self, status: u16) -> u16 {
        *self.statuses.entry(status).or_default() += 1;
        for (index, total) in metrics(&self.server, MEASURES).into_iter().enumerate() {
            self.cost[index] = self.cost[index].max(total - self.totals[index]);
            self.totals[index] = total;
        }
        status
    }

    pub(super) fn refused(&self) -> usize {
        [400, 413, 422, 500, 504].iter().filter_map(|status| self.statuses.get(status)).sum()
    }

    /// Sends a request that may be refused or time out. A streamed response may break off.
    fn send(&mut self, method: &str, path: &str, lines: &str, body: &Value) -> u16 {
        let path = format!("{path}{}timeout=2s", if path.contains('?') { '&' } else { '?' });
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let tenant = &mut self.tenant;
        let sent = tenant.begin(method, &path, lines, body.len()).and_then(|()| tenant.send(body));
        let status = sent.and_then(|()| tenant.answer()).map_or(0, |response| response.status);
        if matches!(status, 0 | 413 | 429) {
            self.tenant = self.server.api.connect_as("tenant", &[]).patiently();
        }
        self.record(status)
    }

    fn patch(&mut self, path: &str, content_type: &str, body: &Value) -> u16 {
        self.send(
            "PATCH",
            &format!("{path}?fieldManager=a"),
            &format!("Content-Type: {content_type}\r\n"),
            body,
        )
    }

    /// Whatever was stored can be deleted.
    fn remove(&mut self, path: &str) {
        wait_for(&format!("{path} is deleted"), || {
            self.tenant.ask("DELETE", &format!("{path}?gracePeriodSeconds=0"), "", None).status
                == 404
                || self.patch(path, MERGE, &json!({"metadata": {"finalizers": null}})) == 404
        });
    }

    fn read(&mut self, collection: &str) {
        for accept in [
            TABLE,
            "Accept: application/yaml\r\n",
            "Accept: application/vnd.kubernetes.protobuf\r\n",
        ] {
            self.send("GET", collection, accept, &Value::Null);
        }
    }

    fn admit_pod(&mut self, input: &Value) {
        let named = |spec: &Value| json!({"metadata": {"name": "a"}, "spec": spec});
        let limits = format!("/api/v1/{NAMESPACE}/limitranges");
        let rule = json!({"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]});
        self.send("POST", &limits, "", &named(&input["limits"]));
        for (document, policies) in POLICIES {
            let mut policy = input[document].clone();
            policy["matchConstraints"] = json!({"resourceRules": [rule]});
            self.send("POST", policies, "", &named(&policy));
        }
        self.send(
            "POST",
            &format!("/api/v1/{NAMESPACE}/pods?dryRun=All"),
            "",
            &named(&input["object"]),
        );
        self.remove(&format!("{limits}/a"));
        for (_, policies) in POLICIES {
            self.remove(&format!("{policies}/a"));
        }
    }

    /// The object is stored before its schema applies, and is read in another version.
    fn use_custom_object(&mut self, input: &Value) {
        if !input["version"].is_object() {
            return;
        }
        let definition = format!("{DEFINITIONS}/things.example.com");
        let object = thing(input["object"].clone());
        self.patch(&definition, MERGE, &definition_of_things(&any_fields(), &json!({})));
        self.send("POST", THINGS, "", &object);
        self.patch(&definition, MERGE, &definition_of_things(&input["schema"], &input["version"]));
        self.read(&THINGS.replace("v1", "v2"));
        self.patch(&format!("{THINGS}/a"), APPLY, &object);
        self.remove(&format!("{THINGS}/a"));
        self.send("POST", &format!("{THINGS}?dryRun=All"), "", &object);
    }

    fn use_object(&mut self, resource: &Resource, input: &Value) {
        let valid = resource.valid_object();
        let mut object = input["object"].clone();
        object["apiVersion"] = valid["apiVersion"].clone();
        object["kind"] = valid["kind"].clone();
        object["metadata"]["name"] = valid["metadata"]["name"].clone();
        let root = root_of(&resource.api_version);
        let plural = resource.plural();
        // The others would configure the server, or make it connect to something.
        if resource.row["namespaced"] != true || !has(&resource.row, "delete") {
            let scope = if resource.row["namespaced"] == true { NAMESPACE } else { "" };
            let collection = format!("{root}/{scope}/{plural}").replace("//", "/");
            self.send("POST", &format!("{collection}?dryRun=All"), "", &object);
            return;
        }
        let collection = format!("{root}/{NAMESPACE}/{plural}");
        let path = format!("{collection}/{}", valid["metadata"]["name"].as_str().unwrap());
        if self.send("POST", &collection, "", &object) == 201 {
            self.read(&collection);
            self.patch(&path, STRATEGIC, &object);
            self.use_other_verbs(resource, &collection, &path, &object);
        }
        self.patch(&path, APPLY, &object);
        self.send(
            "DELETE",
            &format!("{collection}?labelSelector=a&gracePeriodSeconds=0"),
            "",
            &Value::Null,
        );
        self.remove(&path);
    }

    fn use_other_verbs(
        &mut self,
        resource: &Resource,
        collection: &str,
        path: &str,
        object: &Value,
    ) {
        self.send("GET", path, "Accept: application/yaml\r\n", &Value::Null);
        self.send("PUT", path, "", object);
        self.patch(path, MERGE, object);
        let copy =
            json!([{"op": "copy", "from": "/metadata/labels", "path": "/metadata/annotations"}]);
        self.patch(path, JSON_PATCH, &copy);
        if resource
            .subresources
            .iter()
            .any(|one| one["name"].as_str().unwrap().ends_with("/status"))
        {
            self.patch(&format!("{path}/status"), MERGE, object);
        }
        let mut watch = self.server.api.connect_as("tenant", &[]).patiently();
        let watched = watch.begin("GET", &format!("{collection}?watch=1"), TABLE, 0);
        let _first_event = watched.and_then(|()| watch.receive(400));
    }

    /// A user with the input's rights asks for them, and grants some of them to another.
    fn use_roles(&mut self, input: &Value) {
        let named = |name: &str, fields: &Value| {
            let mut object = fields.clone();
            object["metadata"]["name"] = name.into();
            object
        };
        let mut binding = named("a", &input["binding"]);
        binding["roleRef"] = json!({"kind": "ClusterRole", "name": "whole"});
        let stored = [
            (format!("{RBAC}/clusterroles"), named("part", &input["part"])),
            (format!("{RBAC}/clusterroles"), named("whole", &input["whole"])),
            (format!("{RBAC}/{NAMESPACE}/rolebindings"), binding),
        ];
        for (collection, object) in &stored {
            self.send("POST", collection, "", object);
        }
        let reviews = "/apis/authorization.k8s.io/v1";
        self.send("POST", &format!("{reviews}/subjectaccessreviews"), "", &input["review"]);
        for (path, body) in [
            (
                format!("{reviews}/selfsubjectrulesreviews"),
                json!({"spec": {"namespace": "search"}}),
            ),
            (format!("{RBAC}/{NAMESPACE}/roles?dryRun=All"), named("a", &input["granted"])),
            (format!("{RBAC}/{NAMESPACE}/rolebindings?dryRun=All"), named("b", &stored[2].1)),
        ] {
            self.tenant = self.server.api.connect_as("bound", &[]).patiently();
            self.send("POST", &path, "", &body);
        }
        self.tenant = self.server.api.connect_as("tenant", &[]).patiently();
        for (collection, object) in &stored {
            self.remove(&format!("{collection}/{}", object["metadata"]["name"].as_str().unwrap()));
        }
    }

    /// A definition with the input's names and versions is discovered, described and used.
    fn use_definition(&mut self, input: &Value) {
        let mut spec = input["spec"].clone();
        if !spec["names"].is_object() {
            return;
        }
        spec["group"] = "example.org".into();
        spec["scope"] = "Cluster".into();
        spec["names"]["plural"] = "others".into();
        if let Some(versions) = spec["versions"].as_array_mut() {
            let objects = versions.iter_mut().filter(|version| version.is_object());
            objects
                .enumerate()
                .for_each(|(index, version)| version["storage"] = (index == 0).into());
        }
        let definition = json!({"metadata": {"name": "others.example.org"}, "spec": spec});
        if self.send("POST", DEFINITIONS, "", &definition) != 201 {
            return;
        }
        let aggregated =
            "Accept: application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList\r\n";
        self.send("GET", "/apis", aggregated, &Value::Null);
        for path in [
            "/apis/example.org/v1",
            "/openapi/v3",
            "/openapi/v3/apis/example.org/v1",
            "/openapi/v2",
        ] {
            self.send("GET", path, "", &Value::Null);
        }
        self.read("/apis/example.org/v1/others");
        self.remove(&format!("{DEFINITIONS}/others.example.org"));
    }

    pub(super) fn measure(&mut self, family: &Family, input: &Value) -> Cost {
        match (&family.resource, family.name.as_str()) {
            (Some(resource), _) => self.use_object(resource, input),
            (None, "pod") => self.admit_pod(input),
            (None, "custom" | "pattern" | "map") => self.use_custom_object(input),
            (None, "roles") => self.use_roles(input),
            (None, "definition") => self.use_definition(input),
            (None, _) => {
                _ = self.record(
                    http::post(
                        &self.server.process.etcd,
                        "/v3/kv/txn",
                        &input["object"].to_string(),
                    )
                    .status,
                )
            }
        }
        std::mem::take(&mut self.cost)
    }
}
