//! Tests of what the verbs do for particular kinds. The expected values are kube-apiserver's.

use std::assert_matches;

use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Target;
use mainstay_machinery::object::{self, Object, into_object};
use mainstay_machinery::request::options::{DeleteOptions, Propagation};
use mainstay_machinery::status::ApiError;
use mainstay_test_support::wait::done;

use super::delete::Deleted;
use super::patch::PatchKind;
use super::tests::{World, later};

fn delete(world: &World, target: &Target, options: DeleteOptions, after_seconds: u64) -> Deleted {
    done(world.0.delete(target, &options, later(after_seconds))).unwrap()
}

fn with_grace(seconds: i64) -> DeleteOptions {
    DeleteOptions { grace_period_seconds: Some(seconds), ..DeleteOptions::default() }
}

fn with_policy(policy: Propagation) -> DeleteOptions {
    DeleteOptions { propagation: Some(policy), ..DeleteOptions::default() }
}

fn marked(deleted: Deleted) -> Object {
    let Deleted::Marked(object) = deleted else { panic!("{deleted:?}") };
    object
}

fn revision(object: &Object) -> i64 {
    object::meta_text(object, "resourceVersion").parse().unwrap()
}

fn update(world: &World, target: &Target, object: Object) -> Result<Object, ApiError> {
    done(world.0.update(target, object, &world.context())).map(|saved| saved.object)
}

fn merge(world: &World, target: &Target, patch: Value) -> Result<Object, ApiError> {
    let body = patch.to_string();
    let context = world.context();
    done(world.0.patch(target, PatchKind::Merge, body.as_bytes(), &context))
        .map(|saved| saved.object)
}

fn bound_pod(world: &World) -> (Target, Object) {
    world.create("", "serviceaccounts", json!({"metadata": {"name": "default"}})).unwrap();
    let pod = json!({"metadata": {"name": "p"}, "spec": {"nodeName": "n", "containers": [{"name": "c", "image": "i"}]}});
    (world.target("", "pods", "p"), world.create("", "pods", pod).unwrap())
}

fn through(subresource: &str, target: Target) -> Target {
    Target { subresource: subresource.into(), ..target }
}

#[test]
fn a_status_write_to_a_cron_job_may_add_a_finalizer_without_a_domain() {
    let world = World::new();
    let pod = json!({"restartPolicy": "Never", "containers": [{"name": "c", "image": "i"}]});
    let spec = json!({"schedule": "@hourly", "jobTemplate": {"spec": {"template": {"spec": pod}}}});
    world.create("batch", "cronjobs", json!({"metadata": {"name": "c"}, "spec": spec})).unwrap();
    let target = world.target("batch", "cronjobs", "c");
    let patch = json!({"metadata": {"finalizers": ["plain"]}});
    assert_eq!(merge(&world, &target, patch.clone()).unwrap_err().code(), 422);
    let written = merge(&world, &through("status", target), patch).unwrap();
    assert_eq!(object::finalizers(&written), ["plain"]);
}

#[test]
fn a_status_write_to_a_flow_schema_ignores_the_fields_of_a_deletion() {
    const GROUP: &str = "flowcontrol.apiserver.k8s.io";
    let world = World::new();
    let schema =
        json!({"metadata": {"name": "f"}, "spec": {"priorityLevelConfiguration": {"name": "p"}}});
    world.create(GROUP, "flowschemas", schema).unwrap();
    let target = through("status", world.target(GROUP, "flowschemas", "f"));
    // The first write of the status adds its condition.
    let created = merge(&world, &target, json!({})).unwrap();
    let patch = json!({"metadata": {"deletionGracePeriodSeconds": 2, "deletionTimestamp": later(0).seconds()}});
    assert_eq!(merge(&world, &target, patch).unwrap()["metadata"], created["metadata"]);
}

#[test]
fn every_eviction_warns_of_the_status_of_its_pod() {
    let world = World::new();
    let (target, _) = bound_pod(&world);
    let status = json!({"status": {"podIPs": [{"ip": "2001:DB8::2"}]}});
    merge(&world, &through("status", target.clone()), status).unwrap();
    let eviction = into_object(json!({"metadata": {"name": "p"}}));
    for _ in 0..2 {
        let context = world.context();
        done(world.0.evict(&target, &eviction, DeleteOptions::default(), &context)).unwrap();
        let warnings = context.warnings.take();
        assert!(warnings.iter().any(|one| one.starts_with("status.podIPs[0].ip")), "{warnings:?}");
    }
}

#[test]
fn a_patch_that_repeats_an_owner_takes_over_its_reference() {
    let world = World::new();
    let owner = json!({"apiVersion": "v1", "kind": "Secret", "name": "s", "uid": "1"});
    let map = json!({"metadata": {"name": "m", "ownerReferences": [owner]}});
    world.create("", "configmaps", map).unwrap();
    let body = json!({"metadata": {"ownerReferences": [owner, owner]}}).to_string();
    let target = world.target("", "configmaps", "m");
    let mut context = world.context();
    context.field_manager = "second".to_owned();
    let saved = done(world.0.patch(&target, PatchKind::Merge, body.as_bytes(), &context)).unwrap();
    let metadata = &saved.object["metadata"];
    assert_eq!(metadata["ownerReferences"], json!([owner]));
    assert!(metadata["managedFields"].to_string().contains("second"), "{metadata}");
    assert_eq!(context.warnings.take().len(), 1);
}

#[test]
fn a_pod_is_marked_before_it_is_removed() {
    let world = World::new();
    let (target, created) = bound_pod(&world);
    let Deleted::Gone(gone) = delete(&world, &target, with_grace(0), 0) else {
        panic!("the pod stays")
    };
    assert_eq!(
        revision(&gone),
        revision(&created) + 2,
        "one revision for MODIFIED, one for DELETED"
    );
    assert!(object::is_being_deleted(&gone));
    assert!(done(world.0.reader.find(&target)).unwrap().is_none());
}

#[test]
fn only_a_shorter_grace_period_changes_a_terminating_pod() {
    let world = World::new();
    let (target, _) = bound_pod(&world);
    let first = marked(delete(&world, &target, with_grace(60), 0));
    assert_eq!(marked(delete(&world, &target, DeleteOptions::default(), 1)), first);
    let overdue = marked(delete(&world, &target, with_grace(10), 20));
    assert_eq!(overdue["metadata"]["deletionGracePeriodSeconds"], 1);
    assert_eq!(object::meta_text(&overdue, "deletionTimestamp"), later(20).seconds());
}

#[test]
fn a_second_deletion_changes_the_propagation_policy() {
    let world = World::new();
    let (target, _) = bound_pod(&world);
    let options =
        DeleteOptions { grace_period_seconds: Some(0), ..with_policy(Propagation::Orphan) };
    assert_eq!(object::finalizers(&marked(delete(&world, &target, options, 0))), ["orphan"]);
    assert_matches!(
        delete(&world, &target, with_policy(Propagation::Background), 0),
        Deleted::Gone(_)
    );
}

#[test]
fn no_orphan_deletion_finishes_before_the_definitions_are_read() {
    let world = World::new();
    let (target, _) = world.stored_map("owner");
    marked(delete(&world, &target, with_policy(Propagation::Orphan), 0));
    let finish = || world.merge(&target, json!({"metadata": {"finalizers": null}}));
    world.0.reader.catalog.set_syncing(true);
    assert_eq!(finish().unwrap_err().code(), 429);
    world.0.reader.catalog.set_syncing(false);
    assert!(finish().is_ok());
}

#[test]
fn finalize_is_tracked_and_completes_a_deletion() {
    let world = World::new();
    let target = world.target("", "namespaces", "ns");
    let finalize = Target { subresource: "finalize".into(), ..target.clone() };
    let with = |name: &str| {
        into_object(json!({"metadata": {"name": "ns"}, "spec": {"finalizers": [name]}}))
    };
    let refused = update(&world, &finalize, with("a")).unwrap_err();
    assert!(refused.to_string().contains("spec.finalizers[0]: Invalid value"), "{refused}");
    let finalized = update(&world, &finalize, with("example.com/a")).unwrap();
    let entries = object::list_at(&finalized, &["metadata", "managedFields"]);
    let own = entries.iter().find(|entry| entry["subresource"] == "finalize").unwrap();
    assert_eq!(own["fieldsV1"], json!({"f:spec": {"f:finalizers": {}}}));

    let terminating = marked(delete(&world, &target, with_policy(Propagation::Foreground), 0));
    assert_eq!(object::finalizers(&terminating), ["foregroundDeletion"]);
    update(&world, &finalize, into_object(json!({"metadata": {"name": "ns"}}))).unwrap();
    assert!(done(world.0.reader.find(&target)).unwrap().is_none());
}

#[test]
fn a_put_needs_a_name_and_does_not_create_a_pod_template() {
    let world = World::new();
    let target = world.target("", "podtemplates", "t");
    for (object, code) in [(json!({}), 400), (json!({"metadata": {"name": "t"}}), 404)] {
        assert_eq!(update(&world, &target, into_object(object)).unwrap_err().code(), code);
    }
}

#[test]
fn node_ports_depend_on_the_type_of_a_service() {
    let world = World::new();
    let create = |name: &str, kind: &str, port: i64, node_port: i64| {
        let spec = json!({"type": kind, "externalName": "a", "ports": [{"port": port, "nodePort": node_port}]});
        world.create("", "services", json!({"metadata": {"name": name}, "spec": spec}))
    };
    let refusal = |result: Result<Object, ApiError>| result.unwrap_err().to_string();
    assert!(
        refusal(create("a", "ClusterIP", 80, 30_001))
            .ends_with("may not be used when `type` is 'ClusterIP'")
    );
    create("a", "NodePort", 80, 30_001).unwrap();
    assert_eq!(
        create("b", "ExternalName", 80, 30_001).unwrap()["spec"]["ports"][0]["nodePort"],
        30_001
    );
    delete(&world, &world.target("", "services", "b"), DeleteOptions::default(), 0);
    // The port is still allocated, and that is reported before the invalid `port`.
    assert!(
        refusal(create("c", "NodePort", -1, 30_001))
            .ends_with("30001: provided port is already allocated")
    );
}

#[test]
fn an_empty_selector_differs_from_none() {
    let world = World::new();
    let group = "storage.k8s.io";
    let plural = "csistoragecapacities";
    world
        .create(group, plural, json!({"metadata": {"name": "c"}, "storageClassName": "a"}))
        .unwrap();
    let refused =
        merge(&world, &world.target(group, plural, "c"), json!({"nodeTopology": {}})).unwrap_err();
    assert!(
        refused.to_string().ends_with("nodeTopology: Invalid value: {}: field is immutable"),
        "{refused}"
    );
}

#[test]
fn a_field_that_admission_restores_is_no_new_generation() {
    let world = World::new();
    let (target, created) = bound_pod(&world);
    let patched = merge(&world, &target, json!({"spec": {"preemptionPolicy": null}})).unwrap();
    assert_eq!(patched["spec"], created["spec"]);
    assert_eq!(patched["metadata"]["generation"], 1);
}

#[test]
fn a_denial_names_a_pod_by_its_prefix() {
    let spec = json!({"serviceAccountName": "absent", "containers": [{"name": "c", "image": "i"}]});
    let refused = World::new()
        .create("", "pods", json!({"metadata": {"generateName": "p-"}, "spec": spec}))
        .unwrap_err();
    assert!(refused.to_string().starts_with("pods \"p-\" is forbidden"), "{refused}");
}
