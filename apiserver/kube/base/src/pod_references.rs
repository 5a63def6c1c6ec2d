//! The API objects that a pod or a persistent volume refers to. The Node authorizer grants a kubelet
//! access to them, and admission keeps them out of mirror pods.

use mainstay_json::Value;
use mainstay_machinery::object::{self, Object};

use crate::projection::{Projection, WHOLE};

pub const MIRROR_ANNOTATION: &str = "kubernetes.io/config.mirror";

/// All that [`is_on`] reads.
pub const NODE_NAME: Projection = Projection(&[("spec", Projection(&[("nodeName", WHOLE)]))]);

/// Whether a pod, or another object with a `spec.nodeName`, belongs to this node.
pub fn is_on(node: &str, object: &Object) -> bool {
    object::text_at(object, &["spec", "nodeName"]) == node
}

/// All that this module reads of a pod, with its node and service account.
pub const POD_MEMBERS: Projection = {
    const ANNOTATIONS: Projection = Projection(&[(MIRROR_ANNOTATION, WHOLE)]);
    const METADATA: Projection =
        Projection(&[("name", WHOLE), ("namespace", WHOLE), ("annotations", ANNOTATIONS)]);
    const CONTAINER: Projection =
        Projection(&[("env", Projection(&[("valueFrom", WHOLE)])), ("envFrom", WHOLE)]);
    const SPEC: Projection = Projection(&[
        ("nodeName", WHOLE),
        ("serviceAccountName", WHOLE),
        ("imagePullSecrets", WHOLE),
        ("resourceClaims", WHOLE),
        ("volumes", WHOLE),
        ("initContainers", CONTAINER),
        ("containers", CONTAINER),
        ("ephemeralContainers", CONTAINER),
    ]);
    const STATUS: Projection =
        Projection(&[("resourceClaimStatuses", WHOLE), ("extendedResourceClaimStatus", WHOLE)]);
    Projection(&[("metadata", METADATA), ("spec", SPEC), ("status", STATUS)])
};

/// In-tree volume sources that name their credentials in `secretRef`.
const SOURCES_WITH_SECRET_REF: [&str; 7] =
    ["cephfs", "cinder", "flexVolume", "iscsi", "rbd", "scaleIO", "storageos"];

/// The secrets of a CSI volume that the node plugin uses. The `controller*` ones are not for nodes.
const CSI_NODE_SECRETS: [&str; 3] =
    ["nodePublishSecretRef", "nodeStageSecretRef", "nodeExpandSecretRef"];

/// The namespace and name of an object.
pub type NamespacedName = (String, String);

pub fn is_mirror(pod: &Object) -> bool {
    object::at(pod, &["metadata", "annotations", MIRROR_ANNOTATION]).is_some()
}

pub fn volumes(pod: &Object) -> &[Value] {
    object::list_at(pod, &["spec", "volumes"])
}

pub fn projections(volume: &Value) -> &[Value] {
    items(&volume["projected"]["sources"])
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

fn containers(pod: &Object) -> impl Iterator<Item = &Value> {
    ["initContainers", "containers", "ephemeralContainers"]
        .into_iter()
        .flat_map(|field| object::list_at(pod, &["spec", field]))
}

fn name(value: &Value) -> Option<&str> {
    value.as_str().filter(|name| !name.is_empty())
}

/// The names in the containers' `envFrom[].SOURCE` and `env[].valueFrom.KEY_SOURCE`.
fn environment<'a>(
    pod: &'a Object,
    source: &'static str,
    key_source: &'static str,
) -> impl Iterator<Item = &'a Value> {
    containers(pod).flat_map(move |container| {
        let whole = items(&container["envFrom"]).iter().map(move |from| &from[source]["name"]);
        let keys = items(&container["env"]).iter();
        whole.chain(keys.map(move |variable| &variable["valueFrom"][key_source]["name"]))
    })
}

pub fn secrets(pod: &Object) -> impl Iterator<Item = &str> {
    let pull = object::list_at(pod, &["spec", "imagePullSecrets"]).iter().map(|one| &one["name"]);
    let mounted = volumes(pod).iter().flat_map(|volume| {
        let direct = [
            &volume["secret"]["secretName"],
            &volume["azureFile"]["secretName"],
            &volume["csi"]["nodePublishSecretRef"]["name"],
        ];
        let in_tree = SOURCES_WITH_SECRET_REF.map(|source| &volume[source]["secretRef"]["name"]);
        let projected = projections(volume).iter().map(|source| &source["secret"]["name"]);
        direct.into_iter().chain(in_tree).chain(projected)
    });
    pull.chain(environment(pod, "secretRef", "secretKeyRef")).chain(mounted).filter_map(name)
}

pub fn config_maps(pod: &Object) -> impl Iterator<Item = &str> {
    let sources = volumes(pod).iter().flat_map(|one| std::iter::once(one).chain(projections(one)));
    let mounted = sources.map(|source| &source["configMap"]["name"]);
    environment(pod, "configMapRef", "configMapKeyRef").chain(mounted).filter_map(name)
}

/// The PersistentVolumeClaim behind one of the pod's volumes.
pub fn volume_claim(pod: &Object, volume: &Value) -> Option<String> {
    if volume["ephemeral"].is_object() {
        return Some(format!("{}-{}", object::name(pod), name(&volume["name"])?));
    }
    name(&volume["persistentVolumeClaim"]["claimName"]).map(str::to_owned)
}

pub fn volume_claims(pod: &Object) -> impl Iterator<Item = String> {
    volumes(pod).iter().filter_map(|volume| volume_claim(pod, volume))
}

pub fn resource_claims(pod: &Object) -> impl Iterator<Item = &str> {
    let generated = object::list_at(pod, &["status", "resourceClaimStatuses"]);
    let claims = object::list_at(pod, &["spec", "resourceClaims"]).iter().filter_map(|claim| {
        name(&claim["resourceClaimName"]).or_else(|| {
            let status = generated.iter().find(|status| status["name"] == claim["name"])?;
            name(&status["resourceClaimName"])
        })
    });
    let extended = object::at(pod, &["status", "extendedResourceClaimStatus", "resourceClaimName"]);
    claims.chain(extended.and_then(name))
}

/// The claim that a persistent volume is bound to.
pub fn claim_of_volume(volume: &Object) -> Option<NamespacedName> {
    let claim = object::at(volume, &["spec", "claimRef"])?;
    Some((name(&claim["namespace"])?.to_owned(), name(&claim["name"])?.to_owned()))
}

/// The secrets that a kubelet needs to mount a persistent volume.
pub fn node_secrets_of_volume(volume: &Object) -> Vec<NamespacedName> {
    let spec = volume.get("spec").unwrap_or(&Value::Null);
    let claim_namespace = name(&spec["claimRef"]["namespace"]);
    let secret = |namespace: &Value, secret: &Value, default: Option<&str>| {
        Some((name(namespace).or(default)?.to_owned(), name(secret)?.to_owned()))
    };
    let in_tree = SOURCES_WITH_SECRET_REF.map(|source| {
        let reference = &spec[source]["secretRef"];
        // These two sources have no default namespace.
        let default = claim_namespace.filter(|_| !matches!(source, "cinder" | "storageos"));
        secret(&reference["namespace"], &reference["name"], default)
    });
    let csi = CSI_NODE_SECRETS
        .map(|field| secret(&spec["csi"][field]["namespace"], &spec["csi"][field]["name"], None));
    let azure = &spec["azureFile"];
    let azure = secret(&azure["secretNamespace"], &azure["secretName"], claim_namespace);
    in_tree.into_iter().chain(csi).chain([azure]).flatten().collect()
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn references_of_a_pod() {
        let pod = json!({
            "metadata": {"name": "p", "annotations": {"kubernetes.io/config.mirror": ""}},
            "spec": {
                "imagePullSecrets": [{"name": "pull"}],
                "resourceClaims": [{"name": "a", "resourceClaimName": "direct"}, {"name": "b"}],
                "volumes": [
                    {"name": "a", "secret": {"secretName": "file"}},
                    {"name": "b", "persistentVolumeClaim": {"claimName": "claim"}},
                    {"name": "c", "ephemeral": {}},
                    {"name": "d", "projected": {"sources": [{"configMap": {"name": "root"}}]}},
                    {"name": "e", "flexVolume": {"options": {"secretName": "decoy"}}},
                ],
                "initContainers": [{"envFrom": [{"secretRef": {"name": "all"}}]}],
                "containers": [{"env": [{"value": "a"}, {"valueFrom": {"configMapKeyRef": {"name": "map"}}}]}],
                "ephemeralContainers": [{"env": [{"valueFrom": {"secretKeyRef": {"name": "key"}}}]}],
            },
            "status": {
                "resourceClaimStatuses": [
                    {"name": "b", "resourceClaimName": "generated"},
                    {"name": "absent", "resourceClaimName": "decoy"},
                ],
                "extendedResourceClaimStatus": {"resourceClaimName": "extended"},
            },
        });
        let pod = POD_MEMBERS.decode(pod.to_string().as_bytes()).expect("a pod");
        assert!(is_mirror(&pod));
        assert_eq!(secrets(&pod).collect::<Vec<_>>(), ["pull", "all", "key", "file"]);
        assert_eq!(config_maps(&pod).collect::<Vec<_>>(), ["map", "root"]);
        assert_eq!(volume_claims(&pod).collect::<Vec<_>>(), ["claim", "p-c"]);
        assert_eq!(resource_claims(&pod).collect::<Vec<_>>(), ["direct", "generated", "extended"]);
    }
}
