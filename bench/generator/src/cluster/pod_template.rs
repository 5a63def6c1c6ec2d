//! What the pods of the load test are made from: our own template of a given size, or the user's.
//!
//! Ours has the structure of the pods in Kubernetes' 5,000-node job: two init containers, a server and a
//! sidecar. It grows by environment variables, mounts, labels and annotations, and has no padding.

use crate::limits;
use mainstay_json::{Value, json};
use mainstay_machinery::codec::{self, Format};
use mainstay_machinery::schema::Schema;
use std::path::Path;
use std::sync::Arc;

/// The containers of our template. The first two are init containers.
const CONTAINERS: [&str; 4] = ["migrate", "warm-cache", "server", "sidecar"];

/// A running pod in protobuf, with its status and managed fields, and what each step of `grow` adds on
/// average. A test holds the resulting sizes to those that were asked for.
pub(super) const SMALLEST_BYTES: u64 = 6250;
const STEP_BYTES: u64 = 850;

/// The names and values of variables, which repeat with a number in their names.
const SETTINGS: [(&str, &str); 9] = [
    ("LOG_FORMAT", "json"),
    (
        "ORDERS_DATABASE",
        "postgres://orders-rw.databases.svc.cluster.local:5432/orders?sslmode=require",
    ),
    (
        "TRACE_ATTRIBUTES",
        "service.name=orders,service.version=4.12.0,deployment.region=west,team=fulfilment",
    ),
    ("WORKER_THREADS", "16"),
    ("QUEUE_BROKERS", "queue-0.queues.svc:9092,queue-1.queues.svc:9092,queue-2.queues.svc:9092"),
    (
        "RETRY_POLICY",
        r#"{"attempts":5,"firstPause":"50ms","longestPause":"4s","codes":["UNAVAILABLE"]}"#,
    ),
    ("CACHE_ADDRESS", "cache.orders.svc:6379"),
    ("RUNTIME_OPTIONS", "--heap-share=0.7 --collector=concurrent --exit-on-exhaustion"),
    ("ENABLED_FEATURES", "split-shipments,address-validation,partial-refunds,gift-notes"),
];
const FIELDS: [(&str, &str); 4] = [
    ("OWN_NAME", "metadata.name"),
    ("OWN_NAMESPACE", "metadata.namespace"),
    ("OWN_ADDRESS", "status.podIP"),
    ("OWN_NODE", "spec.nodeName"),
];

/// The ConfigMap and the Secret that each Deployment mounts. A pod that was saved from a run has them already.
pub(super) const OWN_VOLUMES: [&str; 2] = ["bench-config", "bench-secret"];

/// The fields of a user's pod that a simulated cluster cannot satisfy, or that a Deployment cannot have.
const OF_ITS_CLUSTER: [&str; 16] = [
    "activeDeadlineSeconds",
    "affinity",
    "ephemeralContainers",
    "nodeName",
    "nodeSelector",
    "overhead",
    "preemptionPolicy",
    "priority",
    "priorityClassName",
    "resourceClaims",
    "restartPolicy",
    "runtimeClassName",
    "schedulerName",
    "schedulingGates",
    "serviceAccount",
    "serviceAccountName",
];

/// The `metadata` and `spec` of a pod, without what ties it to a Deployment.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct PodTemplate(pub(super) Arc<Value>);

impl PodTemplate {
    /// Ours, for running pods of about this many kilobytes.
    pub(super) fn of_size(kilobytes: u64) -> Self {
        let mut labels = json!({"app.kubernetes.io/part-of": "shop", "tier": "web"});
        let mut annotations = json!({"metrics.example/scrape": "true"});
        let mut volumes = Vec::new();
        let mut containers = CONTAINERS.map(container);
        let steps = (1000 * kilobytes + STEP_BYTES / 2).saturating_sub(SMALLEST_BYTES) / STEP_BYTES;
        for step in 0..steps as usize {
            containers.iter_mut().for_each(|container| push(container, "env", variable(step)));
            let (name, value) = SETTINGS[step % SETTINGS.len()];
            let key = format!("shop.example/{}-{step}", name.to_lowercase().replace('_', "-"));
            match step % 3 {
                0 => annotations[key.as_str()] = value.into(),
                1 => labels[key.as_str()] = format!("group-{step}").into(),
                _ => {
                    let name = format!("scratch-{}", step / 3);
                    let mount = json!({"name": name, "mountPath": format!("/var/lib/{name}")});
                    containers.iter_mut().for_each(|one| push(one, "volumeMounts", mount.clone()));
                    volumes.push(json!({"name": name, "emptyDir": {}}));
                }
            }
        }
        containers[2]["ports"] = json!([{"name": "http", "containerPort": 8080}]);
        let (init, main) = containers.split_at(2);
        Self(Arc::new(json!({
            "metadata": {"labels": labels, "annotations": annotations},
            "spec": {"volumes": volumes, "initContainers": init.to_vec(), "containers": main.to_vec()},
        })))
    }

    /// The value of `--pod-template`: a file with a Pod, of which the labels, the annotations and the spec count.
    pub(super) fn read(path: &str) -> Result<Self, String> {
        let text = mainstay_text::read_at_most(Path::new(path), limits::POD_TEMPLATE_BYTES_MAX)
            .map_err(|error| error.to_string())?;
        if codec::yaml::has_later_content(text.as_bytes()) {
            return Err("the file has more than one document".to_owned());
        }
        let schema = Schema::builtin();
        let pods = schema.resource("", "v1", "pods").expect("pods are built in");
        let decoded =
            codec::decode_object(schema, pods.type_id, &pods.gvk(), Format::Yaml, text.as_bytes())
                .map_err(|error| error.to_string())?;
        if let Some(problem) = decoded.strict_problem() {
            return Err(problem);
        }
        let pod = decoded.value;
        let spec = portable(&pod["spec"]);
        let metadata = &pod["metadata"];
        let metadata =
            json!({"labels": metadata["labels"], "annotations": metadata["annotations"]});
        let template = Self(Arc::new(json!({"metadata": metadata, "spec": spec})));
        if template.containers("containers").is_empty() {
            return Err("the pod has no containers".to_owned());
        }
        Ok(template)
    }

    /// The list `containers` or `initContainers`.
    pub(super) fn containers(&self, list: &str) -> &[Value] {
        self.0["spec"][list].as_array().map_or(&[], Vec::as_slice)
    }

    /// Tells the results of different templates apart.
    pub(super) fn checksum(&self) -> String {
        let mut checksum = flate2::Crc::new();
        checksum.update(self.0.to_string().as_bytes());
        format!("{:08x}", checksum.sum())
    }
}

/// A pod's spec without what ties it to its cluster, or to an earlier run.
fn portable(spec: &Value) -> Value {
    let mut fields = spec.as_object().cloned().unwrap_or_default();
    for name in OF_ITS_CLUSTER {
        fields.remove(name);
    }
    let mut spec = Value::Object(fields);
    let is_foreign = |one: &Value| OWN_VOLUMES.iter().all(|name| one["name"] != *name);
    if let Some(volumes) = spec.get_mut("volumes").and_then(Value::as_array_mut) {
        volumes.retain(is_foreign);
        // No claim would be bound.
        let is_claim = |one: &&mut Value| {
            one["persistentVolumeClaim"].is_object() || one["ephemeral"].is_object()
        };
        for volume in volumes.iter_mut().filter(is_claim) {
            *volume = json!({"name": volume["name"], "emptyDir": {}});
        }
    }
    for list in ["initContainers", "containers"] {
        for container in spec.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten() {
            if let Some(mounts) = container.get_mut("volumeMounts").and_then(Value::as_array_mut) {
                mounts.retain(is_foreign);
            }
            if let Some(fields) = container.as_object_mut() {
                fields.remove("volumeDevices");
            }
            if let Some(resources) = container.get_mut("resources").and_then(Value::as_object_mut) {
                resources.remove("claims");
            }
        }
    }
    spec
}

/// Whether an init container goes on running beside the others.
pub(super) fn is_sidecar(container: &Value) -> bool {
    container["restartPolicy"] == "Always"
}

/// Appends to a list, which need not exist.
pub(super) fn push(object: &mut Value, list: &str, item: Value) {
    match object[list].as_array_mut() {
        Some(items) => items.push(item),
        None => object[list] = json!([item]),
    }
}

fn container(name: &str) -> Value {
    json!({
        "name": name, "image": format!("registry.example/shop/{name}:4.12.0"),
        "args": ["--config=/var/config/settings.yaml"],
        "resources": {"requests": {"cpu": "5m", "memory": "20Mi"}},
    })
}

/// Of three variables, one comes from the pod's own fields.
fn variable(step: usize) -> Value {
    if step.is_multiple_of(3) {
        let (name, path) = FIELDS[step / 3 % FIELDS.len()];
        json!({"name": format!("{name}_{step}"), "valueFrom": {"fieldRef": {"fieldPath": path}}})
    } else {
        let (name, value) = SETTINGS[(step - step / 3) % SETTINGS.len()];
        json!({"name": format!("{name}_{step}"), "value": value})
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_volumes_of_an_earlier_run_are_dropped() {
        let named =
            |names: &[&str]| Vec::from_iter(names.iter().map(|name| json!({"name": *name})));
        let spec = |names| json!({"volumes": named(names), "containers": [{"volumeMounts": named(names)}]});
        assert_eq!(portable(&spec(&["bench-config", "bench-results"])), spec(&["bench-results"]));
    }
}
