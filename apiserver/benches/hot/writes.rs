//! Everyday writes on the general path. Each reads its object from the stored bytes, as it does after
//! the object has left the cache of written objects.

use std::hint::black_box;

use mainstay_json::{Value, json};
use mainstay_kube::registry::patch::PatchKind;
use mainstay_kube_base::catalog::Target;
use mainstay_machinery::codec::Format;
use mainstay_machinery::object::into_object;

use super::work::{Work, World, at, context, ready, response_body};

/// Marks the text that differs in every request.
const CHANGING: &str = "CHANGING";

fn pod_spec(image: &str) -> Value {
    json!({"containers": [{
        "name": "server",
        "image": image,
        "args": ["--port=8080"],
        "ports": [{"name": "http", "containerPort": 8080}],
        "env": [
            {"name": "MODE", "value": "production"},
            {"name": "POD_NAME", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}},
        ],
        "resources": {
            "requests": {"cpu": "100m", "memory": "128Mi"},
            "limits": {"cpu": "500m", "memory": "256Mi"},
        },
        "readinessProbe": {"httpGet": {"path": "/ready", "port": 8080}},
    }]})
}

/// Sends a patch again and again, with a new number for [`CHANGING`].
fn patches(world: &World, target: Target, kind: PatchKind, patch: &Value) -> Work {
    let registry = world.0.clone();
    let patch = patch.to_string();
    let mut number = 0;
    let mut work = move || {
        number += 1;
        let body = patch.replace(CHANGING, &number.to_string());
        let saved = ready(registry.patch(&target, kind, body.as_bytes(), &context(number)));
        let stored = saved.expect("it can be patched").stored.expect("it was stored");
        black_box(response_body(&registry, &target, &stored));
    };
    // The first patch creates the object or its fields.
    work();
    Box::new(work)
}

pub(crate) fn patch_pod_status(world: &World) -> Work {
    let metadata = json!({"name": "one", "labels": {"app": "bench"}});
    let pod = json!({"metadata": metadata, "spec": pod_spec("registry.example/server:1")});
    world.create(&world.target("", "pods", ""), &pod.to_string());
    let target = Target { subresource: "status".into(), ..world.target("", "pods", "one") };
    let patch = json!({"status": {
        "$setElementOrder/conditions": [{"type": "Ready"}, {"type": "ContainersReady"}],
        "conditions": [
            {"type": "Ready", "status": "True", "message": CHANGING},
            {"type": "ContainersReady", "status": "True"},
        ],
        "phase": "Running",
        "podIP": "10.1.0.1",
    }});
    patches(world, target, PatchKind::Strategic, &patch)
}

pub(crate) fn apply_deployment(world: &World) -> Work {
    let labels = json!({"app": "bench"});
    let spec = pod_spec(&format!("registry.example/server:{CHANGING}"));
    let deployment = json!({
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "one", "labels": labels},
        "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": spec}},
    });
    patches(world, world.target("apps", "deployments", "one"), PatchKind::Apply, &deployment)
}

/// A custom resource with a CEL rule.
pub(crate) fn apply_custom(world: &World) -> Work {
    let integer = json!({"type": "integer"});
    let string = json!({"type": "string"});
    let route = json!({"name": string, "weight": {"type": "integer", "default": 1}});
    let spec = json!({
        "type": "object",
        "x-kubernetes-validations": [{"rule": "self.min <= self.max"}],
        "properties": {"min": integer, "max": integer, "revision": string, "routes": {
            "type": "array", "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"],
            "items": {"type": "object", "required": ["name"], "properties": route},
        }},
    });
    let schema = json!({"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}});
    let names = json!({"plural": "widgets", "singular": "widget", "kind": "Widget"});
    let catalog = &world.0.reader.catalog;
    catalog.set_definition(&into_object(json!({
        "metadata": {"name": "widgets.example.com", "resourceVersion": "1"},
        "spec": {
            "group": "example.com", "scope": "Namespaced", "names": names,
            "versions": [{"name": "v1", "served": true, "storage": true, "schema": schema}],
        },
        "status": {"acceptedNames": names, "conditions": [{"type": "Established", "status": "True"}]},
    })));
    let entry = catalog.find("example.com", "v1", "widgets").expect("it is established");
    // Compiled here, because a write would do it on another thread.
    entry.custom.iter().for_each(|custom| custom.schema.compile(&entry.features));
    let target =
        Target { entry, namespace: "ns".into(), name: "one".into(), subresource: "".into() };
    let routes = json!([{"name": "public"}, {"name": "internal", "weight": 3}]);
    let widget = json!({
        "apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "one"},
        "spec": {"min": 1, "max": 5, "revision": CHANGING, "routes": routes},
    });
    patches(world, target, PatchKind::Apply, &widget)
}

/// A client that builds the Lease itself, so that its update is not a heartbeat.
pub(crate) fn update_rebuilt_lease(world: &World) -> Work {
    let target = world.target("coordination.k8s.io", "leases", "one");
    let registry = world.0.clone();
    let mut seconds = 0;
    let mut revision = 0;
    let mut work = move || {
        seconds += 1;
        let time = at(seconds).seconds().replace('Z', ".000000Z");
        let body = format!(
            r#"{{"metadata":{{"name":"one","resourceVersion":"{revision}"}},"spec":{{"holderIdentity":"one","leaseDurationSeconds":40,"renewTime":"{time}"}}}}"#
        );
        let decoded = target.entry.decode_body(Format::Json, body.as_bytes()).expect("a Lease");
        let saved = ready(registry.update(&target, into_object(decoded.value), &context(seconds)));
        let stored = saved.expect("it can be updated").stored.expect("it was stored");
        revision = stored.revision;
        black_box(response_body(&registry, &target, &stored));
    };
    // The first update creates it.
    work();
    Box::new(work)
}
