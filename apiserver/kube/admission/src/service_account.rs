//! The ServiceAccount plugin: sets a pod's service account and mounts its token.
//!
//! Unlike kube-apiserver, it admits a pod whose `default` account does not exist, because the
//! server may run without the controller that creates that account.

use std::rc::Rc;

use mainstay_json::{Map, Text, Value, json};
use mainstay_kube_base::lister::Lister;
use mainstay_kube_base::pod_references;
use mainstay_kube_base::random::Random;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::{ApiError, quoted};

use super::attempt::WriteRequest;

const DEFAULT_ACCOUNT: &str = "default";
const TOKEN_PATH: &str = "/var/run/secrets/kubernetes.io/serviceaccount";
/// Limits an account's pods to the secrets that the account lists.
const ENFORCE_SECRETS: &str = "kubernetes.io/enforce-mountable-secrets";
const VOLUME_PREFIX: &str = "kube-api-access-";
/// One hour and seven seconds. The token endpoint recognizes injected volumes by this value.
const TOKEN_SECONDS: i64 = 3607;

pub(super) async fn create(request: WriteRequest<'_>, pod: &mut Object) -> Result<(), ApiError> {
    // A mirror pod represents a static pod, which its kubelet runs regardless.
    if pod_references::is_mirror(pod) {
        return match reference_of_mirror(pod) {
            Some(reason) => Err(request.forbidden(pod, reason)),
            None => Ok(()),
        };
    }
    let namespace = object::namespace(pod).to_owned();
    let named = object::text_at(pod, &["spec", "serviceAccountName"]).to_owned();
    let name = if named.is_empty() { DEFAULT_ACCOUNT } else { &named };
    let account = find(request.lister, &namespace, name).await?;
    if account.is_none() && name != DEFAULT_ACCOUNT {
        let reason = missing_account(&namespace, name);
        return Err(request.forbidden(pod, &reason));
    }
    let spec = object::map_mut(pod, "spec");
    spec.insert("serviceAccountName", name.into());
    spec.insert("serviceAccount", name.into());
    let account = account.unwrap_or_default();
    if automounts(spec, &account) {
        mount_token(request.admission.network.random(), spec);
    }
    if object::list(spec, "imagePullSecrets").is_empty()
        && let Some(secrets) = account.get("imagePullSecrets")
    {
        spec.insert("imagePullSecrets", secrets.clone());
    }
    Ok(())
}

/// The validating phase, for a new pod and for added ephemeral containers.
pub(super) async fn check(request: WriteRequest<'_>, pod: &Object) -> Result<(), ApiError> {
    let is_new = request.is_resource("", "pods") && request.old.is_none();
    if !is_new && !request.is_subresource("", "pods", "ephemeralcontainers") {
        return Ok(());
    }
    let namespace = object::namespace(pod);
    let name = object::text_at(pod, &["spec", "serviceAccountName"]);
    let problem = if is_new && pod_references::is_mirror(pod) {
        reference_of_mirror(pod).map(str::to_owned)
    } else if name.is_empty() {
        Some(format!("no service account specified for pod {namespace}/{}", object::name(pod)))
    } else {
        match find(request.lister, namespace, name).await? {
            Some(account) => unlisted_secret(pod, &account, is_new),
            None => (name != DEFAULT_ACCOUNT).then(|| missing_account(namespace, name)),
        }
    };
    problem.map_or(Ok(()), |reason| Err(request.forbidden(pod, &reason)))
}

fn missing_account(namespace: &str, name: &str) -> String {
    let reason = match mainstay_machinery::names::path_segment(name).join(" ") {
        problems if problems.is_empty() => format!("serviceaccount \"{name}\" not found"),
        problems => format!("invalid resource name {}: [{problems}]", quoted(name)),
    };
    format!("error looking up service account {namespace}/{name}: {reason}")
}

/// The error for the first secret of the pod that an enforcing account does not list.
fn unlisted_secret(pod: &Object, account: &Object, is_new: bool) -> Option<String> {
    let enforces = object::text_at(account, &["metadata", "annotations", ENFORCE_SECRETS]);
    if !matches!(enforces, "1" | "t" | "T" | "true" | "True" | "TRUE") {
        return None;
    }
    let text = |value: &Value| value.as_str().unwrap_or("").to_owned();
    let spec = |field: &str| object::list_at(pod, &["spec", field]);
    // The location of each reference, the secret's name, and the account's list that must have it.
    let mut uses: Vec<(String, &Value, &str)> = Vec::new();
    let kinds: &[(&str, &str)] = if is_new {
        &[("initContainers", "init container"), ("containers", "container")]
    } else {
        &[("ephemeralContainers", "ephemeral container")]
    };
    for volume in spec("volumes").iter().filter(|_| is_new) {
        let location = "volume with secret.secretName".to_owned();
        uses.push((location, &volume["secret"]["secretName"], "secret"));
    }
    for (field, kind) in kinds {
        for container in spec(field) {
            let location = |source: &str| {
                let name = text(&container["name"]);
                format!("{kind} {name} with {source} referencing secret.secretName")
            };
            for variable in container["env"].as_array().into_iter().flatten() {
                let secret = &variable["valueFrom"]["secretKeyRef"]["name"];
                uses.push((
                    location(&format!("envVar {}", text(&variable["name"]))),
                    secret,
                    "secret",
                ));
            }
            for source in container["envFrom"].as_array().into_iter().flatten() {
                uses.push((location("envFrom"), &source["secretRef"]["name"], "secret"));
            }
        }
    }
    for (index, secret) in spec("imagePullSecrets").iter().enumerate().filter(|_| is_new) {
        uses.push((format!("imagePullSecrets[{index}].name"), &secret["name"], "imagePullSecret"));
    }
    let (location, secret, list) = uses.into_iter().find(|(_, secret, list)| {
        let listed = object::list(account, &format!("{list}s"));
        !secret.is_null() && !listed.iter().any(|entry| entry["name"] == **secret)
    })?;
    Some(format!(
        "{location}={secret} is not allowed because service account {} does not reference that {list}",
        object::name(account)
    ))
}

/// A reference that a mirror pod must not have, because it would give its kubelet access.
fn reference_of_mirror(pod: &Object) -> Option<&'static str> {
    if !object::text_at(pod, &["spec", "serviceAccountName"]).is_empty() {
        return Some("a mirror pod may not reference service accounts");
    }
    if pod_references::secrets(pod).next().is_some() {
        return Some("a mirror pod may not reference secrets");
    }
    let volumes = object::list_at(pod, &["spec", "volumes"]).iter().filter_map(Value::as_object);
    let mut sources = volumes.flat_map(|volume| object::list_at(volume, &["projected", "sources"]));
    sources
        .any(|source| source.get("serviceAccountToken").is_some())
        .then_some("a mirror pod may not use ServiceAccountToken volume projections")
}

async fn find(
    lister: &dyn Lister,
    namespace: &str,
    name: &str,
) -> Result<Option<Rc<Object>>, ApiError> {
    match name {
        // A pod is admitted without it.
        DEFAULT_ACCOUNT => lister.get("", "serviceaccounts", namespace, name).await,
        _ => lister.find("", "serviceaccounts", namespace, name).await,
    }
}

/// The pod's setting takes precedence over the account's. The default is true.
fn automounts(spec: &Object, account: &Object) -> bool {
    const FIELD: &str = "automountServiceAccountToken";
    let own = spec.get(FIELD).and_then(Value::as_bool);
    own.or_else(|| account.get(FIELD).and_then(Value::as_bool)).unwrap_or(true)
}

/// Mounts the token in every container that has no mount at that path.
fn mount_token(random: &Random, spec: &mut Object) {
    let present = object::list(spec, "volumes")
        .iter()
        .filter_map(|volume| volume.get("name").and_then(Value::as_str))
        .find(|name| name.starts_with(VOLUME_PREFIX))
        .map(str::to_owned);
    let volume = present.clone();
    let volume = volume.unwrap_or_else(|| format!("{VOLUME_PREFIX}{}", random.name_suffix()));
    let mut mounted = false;
    for field in ["initContainers", "containers"] {
        let Some(Value::Array(containers)) = spec.get_mut(field) else { continue };
        for container in containers.iter_mut().filter_map(Value::as_object_mut) {
            let mut mounts = object::list(container, "volumeMounts").to_vec();
            let taken = mounts
                .iter()
                .any(|mount| mount.get("mountPath").and_then(Value::as_str) == Some(TOKEN_PATH));
            if !taken {
                let mount = [
                    ("mountPath", Text::new_static(TOKEN_PATH).into()),
                    ("name", volume.as_str().into()),
                    ("readOnly", true.into()),
                ];
                mounts.push(Map::from(mount).into());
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
    thread_local! {
        /// Shared by all pods, and so checked against the schema only once.
        static PROJECTED: Value = projected_token();
    }
    Map::from([("name", name.into()), ("projected", PROJECTED.with(Value::clone))]).into()
}

fn projected_token() -> Value {
    json!({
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
    })
}
