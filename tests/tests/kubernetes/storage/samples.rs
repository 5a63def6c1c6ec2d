//! Stores each of upstream's sample objects as kube-apiserver would, reads it in every served version, and patches it.
//!
//! The samples set every field of their type. `MAINSTAY_TEST_SAMPLES` names the `testdata/HEAD` of another release of
//! kubernetes/api, in place of the recorded one.

use std::path::PathBuf;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_machinery::gates::Gates;
use mainstay_machinery::release::Release;
use mainstay_machinery::schema::{FieldKind, Resource, RuntimeConfig, Schema, TypeDef};
use mainstay_tests::api::Connection;
use mainstay_tests::http;
use serde_json::{Value, json};

use crate::support::{MERGE, Server, patch};

/// The name and the namespace in every sample.
const NAME: &str = "nameValue";
const NAMESPACE: &str = "namespaceValue";

/// What a refusal says if it takes the conversion between versions for a change by the client.
const CHANGES: [&str; 5] =
    ["immutable", "may not change", "may not be changed", "cannot be modified", "updates to"];

fn path_of(row: &Resource) -> String {
    let root = match row.group.as_str() {
        "" => "/api".to_owned(),
        group => format!("/apis/{group}"),
    };
    let scope = if row.namespaced { format!("/namespaces/{NAMESPACE}") } else { String::new() };
    format!("{root}/{}{scope}/{}/{NAME}", row.version, row.plural)
}

/// The paths of the members that the type does not have.
fn unknown_fields(schema: &Schema, type_def: &TypeDef, object: &Value) -> Vec<String> {
    let below =
        |(name, value): (&String, &Value)| match type_def.field(name).map(|field| &field.kind) {
            None => vec![name.clone()],
            Some(FieldKind::Struct(id)) => unknown_fields(schema, schema.type_def(*id), value),
            Some(_) => Vec::new(),
        };
    object.as_object().into_iter().flatten().flat_map(below).collect()
}

/// What is wrong with the stored sample in this version.
fn fault_in(client: &mut Connection, row: &Resource) -> Option<String> {
    let path = path_of(row);
    let read = client.get(&path);
    if read.status != 200 || read.json()["kind"] != row.kind.as_str() {
        return Some(format!("a read gets {}", read.text()));
    }
    let schema = Schema::builtin();
    let unknown = unknown_fields(schema, schema.type_def(row.type_id), &read.json());
    if !unknown.is_empty() {
        return Some(format!("it is served with {unknown:?}"));
    }
    // The samples' values are not valid, so a patch may be refused for those.
    let label = json!({"metadata": {"labels": {"seen": "yes"}}});
    let patched = patch(client, &format!("{path}?dryRun=All"), MERGE, &label);
    let causes = patched.json()["details"]["causes"].as_array().cloned().unwrap_or_default();
    let is_change = |cause: &&Value| {
        CHANGES.iter().any(|text| cause["message"].as_str().unwrap().contains(text))
    };
    match causes.iter().find(is_change) {
        Some(cause) => Some(format!("a patch of a label gets {cause}")),
        None if [200, 422].contains(&patched.status) => None,
        None => Some(format!("a patch of a label gets {}", patched.text())),
    }
}

#[test]
fn samples_are_read_and_patched_in_every_version() {
    let given = std::env::var_os("MAINSTAY_TEST_SAMPLES").map(PathBuf::from);
    let Some(directory) = given.or_else(|| mainstay_test_support::data("kubernetes/testdata/HEAD"))
    else {
        return;
    };
    let mut faults = Vec::new();
    for release in Release::all() {
        let emulated = format!("--emulated-version={release}");
        // Without admission, which the samples of webhooks and policies would configure.
        let plugins = "--disable-admission-plugins=MutatingAdmissionWebhook,ValidatingAdmissionWebhook,\
                       MutatingAdmissionPolicy,ValidatingAdmissionPolicy,NamespaceLifecycle";
        let server = Server::start(&[
            "--cores=1",
            "--controllers=-*",
            "--runtime-config=api/all=true",
            plugins,
            &emulated,
        ]);
        let mut client = server.api.connect();
        let everything = RuntimeConfig::parse(&["api/all=true".to_owned()]).unwrap();
        let mut rows = everything.resources_with(Schema::builtin(), &Gates::of(release));
        rows.retain(|row| row.served && row.stored);
        let mut samples = 0;
        for row in &rows {
            let kind = &row.stored_as;
            let group = if kind.group.is_empty() { "core" } else { &kind.group };
            // kubernetes/api has no samples of CRDs and APIServices.
            let Ok(sample) =
                std::fs::read(directory.join(format!("{group}.{}.{}.pb", kind.version, kind.kind)))
            else {
                continue;
            };
            let scope = if row.namespaced { format!("{NAMESPACE}/") } else { String::new() };
            let key = format!("/registry/{}/{scope}{NAME}", row.storage_prefix);
            let put = json!({"key": STANDARD.encode(key), "value": STANDARD.encode(sample)});
            let response = http::post(&server.process.etcd, "/v3/kv/put", &put.to_string()).body;
            assert!(response.contains("revision"), "{response}");
            faults.extend(
                fault_in(&mut client, row)
                    .map(|fault| format!("{release} {}: {fault:.600}", path_of(row))),
            );
            samples += 1;
        }
        assert!(samples > 60, "{release}: only {samples} samples are in {}", directory.display());
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}
