//! What an object has to do with a node: mostly, that a pod which runs there uses it.

use std::rc::Rc;

use bytes::Bytes;
use mainstay_json::Value;
use mainstay_machinery::limits::BY_NODE_FEW;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;
use memchr::memmem;

use super::super::Attributes;
use crate::registry::catalog::Entry;
use crate::registry::{Registry, Target, storage_error};
use crate::storage::Stored;

const MIRROR: &str = "kubernetes.io/config.mirror";

/// The pod for whose sake a node may see an object. As long as that pod is as it was, so is the answer.
#[derive(Clone)]
pub(crate) struct Related {
    pod_key: Bytes,
    revision: i64,
}

pub(super) async fn is_related(
    registry: &Registry,
    node: &str,
    requested: &Attributes<'_>,
) -> Result<bool, ApiError> {
    let Attributes { namespace, resource, name, group, .. } = *requested;
    match resource {
        "pods" => match find(registry, "", "pods", namespace, name).await? {
            Some(pod) => Ok(object::text_at(&pod, &["spec", "nodeName"]) == node),
            None => Ok(false),
        },
        "volumeattachments" | "resourceslices" => {
            let object = find(registry, group, resource, "", name).await?;
            Ok(object.is_some_and(|one| object::text_at(&one, &["spec", "nodeName"]) == node))
        }
        "persistentvolumes" => match find(registry, "", resource, "", name).await? {
            Some(volume) => has_claim(registry, node, &volume).await,
            None => Ok(false),
        },
        "secrets" => Ok(has_pod(registry, node, namespace, resource, name).await?
            || has_volume(registry, node, namespace, name).await?),
        _ => has_pod(registry, node, namespace, resource, name).await,
    }
}

async fn find(
    registry: &Registry,
    group: &str,
    plural: &str,
    namespace: &str,
    name: &str,
) -> Result<Option<Object>, ApiError> {
    let Some(entry) = registry.catalog.entry(group, "v1", plural) else { return Ok(None) };
    let target = Target {
        entry: entry.clone(),
        namespace: namespace.into(),
        name: name.into(),
        subresource: "".into(),
    };
    Ok(registry.find(&target).await?.map(|(object, _)| object))
}

/// Whether a pod on the node uses the claim that a volume is for.
async fn has_claim(registry: &Registry, node: &str, volume: &Object) -> Result<bool, ApiError> {
    let claim = |field: &str| object::text_at(volume, &["spec", "claimRef", field]);
    let (namespace, name) = (claim("namespace"), claim("name"));
    has_pod(registry, node, namespace, "persistentvolumeclaims", name).await
}

/// Whether a volume of a pod on the node takes the secret.
async fn has_volume(
    registry: &Registry,
    node: &str,
    namespace: &str,
    name: &str,
) -> Result<bool, ApiError> {
    let Some(entry) = registry.catalog.entry("", "v1", "persistentvolumes") else {
        return Ok(false);
    };
    for stored in read_all(registry, &entry.directory("")).await? {
        if !may_name(&stored.value, name) {
            continue;
        }
        let volume = registry.decode(entry, &stored)?;
        let own = object::text_at(&volume, &["spec", "claimRef", "namespace"]).to_owned();
        let spec = volume.get("spec").unwrap_or(&Value::Null);
        if names_secret(spec, &own, namespace, name) && has_claim(registry, node, &volume).await? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether a reference to a secret, anywhere in a volume, is this one. Without a namespace it is that of
/// the claim.
fn names_secret(value: &Value, own: &str, namespace: &str, name: &str) -> bool {
    let Value::Object(members) = value else { return false };
    members.iter().any(|(field, value)| {
        let text = |name: &str| value.get(name).and_then(Value::as_str).unwrap_or("");
        let of_file = text("secretName") == name
            && [text("secretNamespace"), own].iter().find(|one| !one.is_empty())
                == Some(&namespace);
        let refers = (field == "secretRef" || field.ends_with("SecretRef"))
            && text("name") == name
            && [text("namespace"), own].iter().find(|one| !one.is_empty()) == Some(&namespace);
        of_file || refers || names_secret(value, own, namespace, name)
    })
}

/// Whether a text may be somewhere in a stored object. What is encrypted does not tell.
fn may_name(value: &[u8], text: &str) -> bool {
    value.starts_with(b"k8s:enc:") || memmem::find(value, text.as_bytes()).is_some()
}

async fn read_all(registry: &Registry, directory: &str) -> Result<Vec<Stored>, ApiError> {
    let directory = directory.as_bytes();
    let page = registry.storage.range(directory, directory, 0, 0).await.map_err(storage_error)?;
    Ok(page.items)
}

/// Pods of a namespace, with all among them that are on the node.
async fn candidates(
    registry: &Registry,
    pods: &Rc<Entry>,
    namespace: &str,
    node: &str,
) -> Result<Vec<Stored>, ApiError> {
    let directory = pods.directory(namespace);
    if let Some(by_node) = &registry.by_node {
        let prefix = directory.as_bytes();
        let few =
            registry.storage.range(prefix, prefix, BY_NODE_FEW, 0).await.map_err(storage_error)?;
        if few.remaining == 0 {
            return Ok(few.items);
        }
        if let Some(mut own) = by_node.list(pods, node).await.map_err(storage_error)? {
            own.items.retain(|stored| stored.key.starts_with(prefix));
            return Ok(own.items);
        }
    }
    read_all(registry, &directory).await
}

/// Whether a pod on the node uses an object of its namespace.
async fn has_pod(
    registry: &Registry,
    node: &str,
    namespace: &str,
    resource: &str,
    name: &str,
) -> Result<bool, ApiError> {
    let Some(entry) = registry.catalog.entry("", "v1", "pods") else { return Ok(false) };
    if namespace.is_empty() || name.is_empty() {
        return Ok(false);
    }
    let key = format!("{node} {namespace} {resource} {name}");
    let known = registry.authorizers.related.borrow_mut().get(&key);
    if let Some(Related { pod_key, revision }) = known {
        let (stored, _) = registry.storage.get(&pod_key).await.map_err(storage_error)?;
        if stored.is_some_and(|stored| stored.revision == revision) {
            return Ok(true);
        }
    }
    for stored in candidates(registry, entry, namespace, node).await? {
        // Most pods are on other nodes: their text tells without being read.
        if !may_name(&stored.value, node) {
            continue;
        }
        let pod = registry.decode(entry, &stored)?;
        if object::text_at(&pod, &["spec", "nodeName"]) == node && uses(&pod, resource, name) {
            let related = Related { pod_key: stored.key.clone(), revision: stored.revision };
            registry.authorizers.related.borrow_mut().put(&key, related);
            return Ok(true);
        }
    }
    Ok(false)
}

fn is_mirror(pod: &Object) -> bool {
    let annotations = object::metadata(pod).and_then(|own| object::map(own, "annotations"));
    annotations.is_some_and(|annotations| annotations.contains_key(MIRROR))
}

/// Whether a pod is, or names, this object of its namespace.
fn uses(pod: &Object, resource: &str, name: &str) -> bool {
    let spec = pod.get("spec").unwrap_or(&Value::Null);
    match resource {
        "pods" => object::name(pod) == name,
        // A node makes mirror pods itself: they open nothing.
        _ if is_mirror(pod) => false,
        "serviceaccounts" => object::text_at(pod, &["spec", "serviceAccountName"]) == name,
        "resourceclaims" => {
            let named = |path: &[&str]| {
                object::list_at(pod, path).iter().any(|claim| claim["resourceClaimName"] == name)
            };
            named(&["spec", "resourceClaims"]) || named(&["status", "resourceClaimStatuses"])
        }
        "secrets" => {
            let positions =
                ["secret", "secretRef", "secretKeyRef", "imagePullSecrets", "nodePublishSecretRef"];
            names(spec, &positions, name)
        }
        "configmaps" => names(spec, &["configMap", "configMapRef", "configMapKeyRef"], name),
        "persistentvolumeclaims" => {
            let volumes = object::list_at(pod, &["spec", "volumes"]);
            volumes.iter().any(|volume| {
                let ephemeral = volume.get("ephemeral").is_some_and(Value::is_object);
                let own = volume["name"].as_str().unwrap_or("");
                volume["persistentVolumeClaim"]["claimName"] == name
                    || (ephemeral && format!("{}-{own}", object::name(pod)) == name)
            })
        }
        _ => false,
    }
}

/// Whether a reference in one of these fields, anywhere in a value, has the name.
fn names(value: &Value, fields: &[&str], name: &str) -> bool {
    let is_it = |reference: &Value| {
        ["name", "secretName"].iter().any(|field| reference.get(*field).is_some_and(|n| n == name))
    };
    match value {
        Value::Object(members) => members.iter().any(|(field, value)| {
            let refers = fields.contains(&field.as_str())
                && match value {
                    Value::Array(list) => list.iter().any(is_it),
                    one => is_it(one),
                };
            refers || names(value, fields, name)
        }),
        Value::Array(list) => list.iter().any(|value| names(value, fields, name)),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn what_pods_use() {
        let pod = into_object(json!({"metadata": {"name": "p"}, "spec": {
            "serviceAccountName": "s", "imagePullSecrets": [{"name": "pull"}],
            "volumes": [
                {"name": "a", "secret": {"secretName": "file"}},
                {"name": "b", "persistentVolumeClaim": {"claimName": "claim"}},
                {"name": "c", "ephemeral": {}},
                {"name": "d", "projected": {"sources": [{"configMap": {"name": "root"}}]}},
            ],
            "containers": [{"name": "secret", "env": [
                {"name": "X", "valueFrom": {"secretKeyRef": {"name": "key", "key": "k"}}}]}],
        }}));
        for (resource, name, expected) in [
            ("secrets", "file", true),
            ("secrets", "pull", true),
            ("secrets", "key", true),
            ("secrets", "root", false),
            ("secrets", "secret", false),
            ("configmaps", "root", true),
            ("configmaps", "file", false),
            ("persistentvolumeclaims", "claim", true),
            ("persistentvolumeclaims", "p-c", true),
            ("persistentvolumeclaims", "p-a", false),
            ("serviceaccounts", "s", true),
            ("pods", "p", true),
        ] {
            assert_eq!(uses(&pod, resource, name), expected, "{resource} {name}");
        }
    }
}
