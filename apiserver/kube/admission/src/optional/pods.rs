//! AlwaysPullImages, ExtendedResourceToleration, LimitPodHardAntiAffinityTopology and PodTolerationRestriction.

use std::collections::BTreeSet;

use mainstay_json::{Text, Value, json};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;
use mainstay_resources::quality_of_service;

use super::super::attempt::WriteRequest;
use super::super::tolerations;

const HOST: &str = "kubernetes.io/hostname";
const DEFAULT_TOLERATIONS: &str = "scheduler.alpha.kubernetes.io/defaultTolerations";
const ALLOWED_TOLERATIONS: &str = "scheduler.alpha.kubernetes.io/tolerationsWhitelist";

/// The cluster-wide defaults of PodTolerationRestriction.
#[derive(Debug, Clone, Default)]
pub(crate) struct Tolerations {
    default: Vec<Value>,
    allowed: Vec<Value>,
}

impl Tolerations {
    pub(crate) fn read(document: &Object) -> Result<Tolerations, String> {
        let list = |field: &str| object::list(document, field).to_vec();
        Ok(Tolerations { default: list("default"), allowed: list("whitelist") })
    }
}

fn containers(pod: &Object) -> impl Iterator<Item = &Value> {
    let fields = ["initContainers", "containers", "ephemeralContainers"].into_iter();
    fields.flat_map(|field| object::list_at(pod, &["spec", field]))
}

fn has_new_images(attempt: WriteRequest<'_>, pod: &Object) -> bool {
    fn images(pod: &Object) -> BTreeSet<&str> {
        containers(pod).filter_map(|container| container["image"].as_str()).collect()
    }
    attempt.is_resource("", "pods")
        && attempt.old.is_none_or(|old| !images(pod).is_subset(&images(old)))
}

/// The validating phase of AlwaysPullImages.
pub(in super::super) fn check_pull_policies(
    attempt: WriteRequest<'_>,
    pod: &Object,
) -> Result<(), ApiError> {
    if !has_new_images(attempt, pod) {
        return Ok(());
    }
    for list in ["initContainers", "containers", "ephemeralContainers", "volumes"] {
        for (index, item) in object::list_at(pod, &["spec", list]).iter().enumerate() {
            let (field, policy) = match list {
                "volumes" if !item["image"].is_object() => continue,
                "volumes" => ("image.pullPolicy", &item["image"]["pullPolicy"]),
                _ => ("imagePullPolicy", &item["imagePullPolicy"]),
            };
            if policy != "Always" {
                let reason = format!(
                    "spec.{list}[{index}].{field}: Unsupported value: {policy}: supported values: \"Always\""
                );
                return Err(attempt.forbidden(pod, &reason));
            }
        }
    }
    Ok(())
}

/// AlwaysPullImages: a pod must not use a cached image that it has no credentials to pull.
pub(in super::super) fn pull_always(attempt: WriteRequest<'_>, pod: &mut Object) {
    if !has_new_images(attempt, pod) {
        return;
    }
    let spec = object::map_mut(pod, "spec");
    for field in ["initContainers", "containers", "ephemeralContainers"] {
        let Some(Value::Array(containers)) = spec.get_mut(field) else { continue };
        containers.iter_mut().for_each(|one| one["imagePullPolicy"] = "Always".into());
    }
    if let Some(Value::Array(volumes)) = spec.get_mut("volumes") {
        let images = volumes.iter_mut().filter_map(|volume| volume.get_mut("image"));
        images
            .filter(|image| image.is_object())
            .for_each(|image| image["pullPolicy"] = "Always".into());
    }
}

/// ExtendedResourceToleration: a pod tolerates the taint of each extended resource it requests.
pub(in super::super) fn tolerate_devices(attempt: WriteRequest<'_>, pod: &mut Object) {
    if !attempt.is_resource("", "pods") {
        return;
    }
    let requested = containers(pod).filter_map(|one| one["resources"]["requests"].as_object());
    let is_extended = |name: &&Text| {
        name.contains('/') && !name.contains("kubernetes.io/") && !name.starts_with("requests.")
    };
    let names: BTreeSet<Text> =
        requested.flat_map(|requests| requests.keys()).filter(is_extended).cloned().collect();
    if names.is_empty() {
        return;
    }
    let spec = object::map_mut(pod, "spec");
    let mut own = object::list(spec, "tolerations").to_vec();
    for name in names {
        let toleration = json!({"key": name, "operator": "Exists", "effect": "NoSchedule"});
        if !own.contains(&toleration) {
            own.push(toleration);
        }
    }
    spec.insert("tolerations", own.into());
}

/// LimitPodHardAntiAffinityTopology: required anti-affinity may only use the hostname key.
pub(in super::super) fn check_affinity(
    attempt: WriteRequest<'_>,
    pod: &Object,
) -> Result<(), ApiError> {
    const TERMS: [&str; 4] =
        ["spec", "affinity", "podAntiAffinity", "requiredDuringSchedulingIgnoredDuringExecution"];
    let terms = object::list_at(pod, &TERMS).iter().filter(|_| attempt.is_resource("", "pods"));
    let mut keys = terms.map(|term| term["topologyKey"].as_str().unwrap_or(""));
    match keys.find(|key| *key != HOST) {
        Some(key) => Err(attempt.forbidden(
            pod,
            &format!(
                "affinity.PodAntiAffinity.RequiredDuringScheduling has TopologyKey {key} but only key {HOST} is allowed"
            ),
        )),
        None => Ok(()),
    }
}

/// Parses the tolerations in a namespace annotation; `None` if it is absent.
fn annotated(namespace: &Object, name: &str) -> Result<Option<Vec<Value>>, ApiError> {
    match object::at(namespace, &["metadata", "annotations", name]).and_then(Value::as_str) {
        None => Ok(None),
        Some("") => Ok(Some(Vec::new())),
        Some(text) => match serde_json::from_str(text) {
            Ok(Value::Array(list)) => Ok(Some(list)),
            Ok(_) => Err(ApiError::internal(format!("annotation {name} is not a list"))),
            Err(error) => Err(ApiError::internal(error.to_string())),
        },
    }
}

/// PodTolerationRestriction: adds the namespace's default tolerations and enforces its allow list.
pub(in super::super) async fn restrict_tolerations(
    attempt: WriteRequest<'_>,
    pod: &mut Object,
) -> Result<(), ApiError> {
    if !attempt.is_resource("", "pods") {
        return Ok(());
    }
    let settings = &attempt.settings.tolerations;
    let namespace = attempt.lister.find("", "namespaces", "", &attempt.target.namespace).await?;
    let namespace = namespace.unwrap_or_default();
    let mut added = Vec::new();
    if attempt.old.is_none() {
        let own = annotated(&namespace, DEFAULT_TOLERATIONS)?;
        added = own.unwrap_or_else(|| settings.default.clone());
    }
    if quality_of_service(pod, &attempt.target.entry.features) != "BestEffort" {
        added.push(json!({
            "key": "node.kubernetes.io/memory-pressure", "operator": "Exists",
            "effect": "NoSchedule",
        }));
    }
    let spec = object::map_mut(pod, "spec");
    if !added.is_empty() {
        let merged = tolerations::merge(object::list(spec, "tolerations"), &added);
        spec.insert("tolerations", merged.into());
    }
    check_tolerations(attempt, pod).await
}

/// Enforces the allow list of PodTolerationRestriction.
pub(in super::super) async fn check_tolerations(
    attempt: WriteRequest<'_>,
    pod: &Object,
) -> Result<(), ApiError> {
    if !attempt.is_resource("", "pods") {
        return Ok(());
    }
    let settings = &attempt.settings.tolerations;
    let namespace = attempt.lister.find("", "namespaces", "", &attempt.target.namespace).await?;
    let own = annotated(&namespace.unwrap_or_default(), ALLOWED_TOLERATIONS)?;
    let scope = if own.is_some() { "namespace" } else { "cluster" };
    let allowed = own.as_ref().unwrap_or(&settings.allowed);
    let is_allowed = |one: &Value| allowed.iter().any(|wide| tolerations::covers(wide, one));
    if allowed.is_empty() || object::list_at(pod, &["spec", "tolerations"]).iter().all(is_allowed) {
        return Ok(());
    }
    Err(ApiError::internal(format!(
        "pod tolerations (possibly merged with namespace default tolerations) conflict with its {scope} whitelist"
    )))
}
