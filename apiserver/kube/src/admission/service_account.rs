//! The ServiceAccount plugin: sets a pod's service account and mounts its token.
//!
//! Unlike kube-apiserver, it admits a pod whose `default` account does not exist, because the
//! server may run without the controller that creates that account.

use std::rc::Rc;

use mainstay_json::{Text, Value, json};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;

use crate::registry::{Registry, Target, storage_error};
use crate::storage::keys;

const DEFAULT_ACCOUNT: &str = "default";
const TOKEN_PATH: &str = "/var/run/secrets/kubernetes.io/serviceaccount";
const VOLUME_PREFIX: &str = "kube-api-access-";
/// One hour and seven seconds. The token endpoint recognizes injected volumes by this value.
const TOKEN_SECONDS: i64 = 3607;
const MIRROR_ANNOTATION: &str = "kubernetes.io/config.mirror";

pub(super) async fn create(
    registry: &Registry,
    target: &Target,
    pod: &mut Object,
) -> Result<(), ApiError> {
    // A mirror pod represents a static pod, which its kubelet runs regardless.
    if object::at(pod, &["metadata", "annotations", MIRROR_ANNOTATION]).is_some() {
        return match reference_of_mirror(pod) {
            Some(reason) => Err(ApiError::forbidden(target.resource(), object::name(pod), reason)),
            None => Ok(()),
        };
    }
    let namespace = object::namespace(pod).to_owned();
    let pod_name = object::name(pod).to_owned();
    let spec = object::map_mut(pod, "spec");
    let named = object::text(spec, "serviceAccountName").to_owned();
    let name = if named.is_empty() { DEFAULT_ACCOUNT } else { &named };
    let account = find(registry, &namespace, name).await?;
    if account.is_none() && name != DEFAULT_ACCOUNT {
        let reason = format!(
            "error looking up service account {namespace}/{name}: serviceaccount \"{name}\" not found"
        );
        return Err(ApiError::forbidden(target.resource(), &pod_name, &reason));
    }
    spec.insert("serviceAccountName", name.into());
    spec.insert("serviceAccount", name.into());
    let account = account.unwrap_or_default();
    if automounts(spec, &account) {
        mount_token(registry, spec);
    }
    if object::list(spec, "imagePullSecrets").is_empty()
        && let Some(secrets) = account.get("imagePullSecrets")
    {
        spec.insert("imagePullSecrets", secrets.clone());
    }
    Ok(())
}

/// A reference that a mirror pod must not have, because it would give its kubelet access.
fn reference_of_mirror(pod: &Object) -> Option<&'static str> {
    if !object::text_at(pod, &["spec", "serviceAccountName"]).is_empty() {
        return Some("a mirror pod may not reference service accounts");
    }
    if pod.get("spec").is_some_and(names_secrets) {
        return Some("a mirror pod may not reference secrets");
    }
    let volumes = object::list_at(pod, &["spec", "volumes"]).iter().filter_map(Value::as_object);
    let mut sources = volumes.flat_map(|volume| object::list_at(volume, &["projected", "sources"]));
    sources
        .any(|source| source.get("serviceAccountToken").is_some())
        .then_some("a mirror pod may not use ServiceAccountToken volume projections")
}

/// Whether the value references a Secret at any depth.
fn names_secrets(value: &Value) -> bool {
    let is_name = |(name, value): (&Text, &Value)| {
        let named = name == "imagePullSecrets"
            || ["secretName", "secretRef", "SecretRef", "secretKeyRef"]
                .iter()
                .any(|end| name.ends_with(end));
        named && !value.is_null() || names_secrets(value)
    };
    match value {
        Value::Object(members) => members.iter().any(is_name),
        Value::Array(elements) => elements.iter().any(names_secrets),
        _ => false,
    }
}

async fn find(
    registry: &Registry,
    namespace: &str,
    name: &str,
) -> Result<Option<Rc<Object>>, ApiError> {
    let key = keys::object("serviceaccounts", namespace, name);
    let (stored, _) = registry.storage.get(key.as_bytes()).await.map_err(storage_error)?;
    let entry = registry.catalog.entry("", "v1", "serviceaccounts");
    match (stored, entry) {
        (Some(stored), Some(entry)) => Ok(Some(registry.decode_cached(entry, &stored)?)),
        _ => Ok(None),
    }
}

/// The pod's setting takes precedence over the account's. The default is true.
fn automounts(spec: &Object, account: &Object) -> bool {
    const FIELD: &str = "automountServiceAccountToken";
    let own = spec.get(FIELD).and_then(Value::as_bool);
    own.or_else(|| account.get(FIELD).and_then(Value::as_bool)).unwrap_or(true)
}

/// Mounts the token in every container that has no mount at that path.
fn mount_token(registry: &Registry, spec: &mut Object) {
    let present = object::list(spec, "volumes")
        .iter()
        .filter_map(|volume| volume.get("name").and_then(Value::as_str))
        .find(|name| name.starts_with(VOLUME_PREFIX))
        .map(str::to_owned);
    let volume = present.clone();
    let volume =
        volume.unwrap_or_else(|| format!("{VOLUME_PREFIX}{}", registry.random.name_suffix()));
    let mut mounted = false;
    for field in ["initContainers", "containers"] {
        let Some(Value::Array(containers)) = spec.get_mut(field) else { continue };
        for container in containers.iter_mut().filter_map(Value::as_object_mut) {
            let mut mounts = object::list(container, "volumeMounts").to_vec();
            let taken = mounts
                .iter()
                .any(|mount| mount.get("mountPath").and_then(Value::as_str) == Some(TOKEN_PATH));
            if !taken {
                mounts.push(json!({"name": volume, "readOnly": true, "mountPath": TOKEN_PATH}));
                container.insert("volumeMounts", mounts.into());
                mounted = true;
            }
        }
    }
    if mounted && present.is_none() {
        let mut volumes = object::list(spec, "volumes").to_vec();
        volumes.push(token_volume(&volume));
        spec.insert("volumes", volumes.into());
    }
}

/// The projected volume with the token, the cluster CA and the namespace.
fn token_volume(name: &str) -> Value {
    json!({"name": name, "projected": {
        "defaultMode": 420,
        "sources": [
            {"serviceAccountToken": {"expirationSeconds": TOKEN_SECONDS, "path": "token"}},
            {"configMap": {
                "name": "kube-root-ca.crt", "items": [{"key": "ca.crt", "path": "ca.crt"}],
            }},
            {"downwardAPI": {"items": [{
                "path": "namespace",
                "fieldRef": {"apiVersion": "v1", "fieldPath": "metadata.namespace"},
            }]}},
        ],
    }})
}
