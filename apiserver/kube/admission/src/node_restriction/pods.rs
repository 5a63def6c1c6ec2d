//! What a kubelet may do to pods: create mirror pods, report status, and delete its own.

use mainstay_json::Value;
use mainstay_kube_base::pod_references::{self, MIRROR_ANNOTATION, is_on};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::quoted;
use mainstay_resources::Features;
use mainstay_resources::changes::NODE_RESTRICTIONS;

use super::{Denial, WriteRequest, differs, forbid};

/// Volume sources that refer to API objects, and how errors name those.
const VOLUME_REFERENCES: [(&str, &str); 7] = [
    ("configMap", "configmaps (via configmap volumes)"),
    ("secret", "secrets (via secret volumes)"),
    ("csi", "csidrivers (via CSI volumes)"),
    ("glusterfs", "endpoints (via glusterFS volumes)"),
    ("persistentVolumeClaim", "persistentvolumeclaims"),
    ("ephemeral", "persistentvolumeclaims (via ephemeral volumes)"),
    ("azureFile", "secrets (via azureFile volumes)"),
];

/// The same for the sources of a projected volume.
const PROJECTED_REFERENCES: [(&str, &str); 5] = [
    ("configMap", "configmaps (via projected volumes)"),
    ("secret", "secrets (via projected volumes)"),
    ("serviceAccountToken", "serviceaccounts (via projected volumes)"),
    ("clusterTrustBundle", "clustertrustbundles"),
    ("podCertificate", "podcertificates"),
];

/// A kubelet creates only mirror pods, which its Node owns and which refer to no API object.
pub(super) async fn create(
    request: WriteRequest<'_>,
    node: &str,
    pod: &Object,
) -> Result<(), Denial> {
    let name = quoted(node);
    let only = |what: &str| format!("node {name} can only create pods with {what} set to itself");
    if !pod_references::is_mirror(pod) {
        return forbid(format!(
            "pod does not have \"{MIRROR_ANNOTATION}\" annotation, node {name} can only create mirror pods"
        ));
    }
    if !is_on(node, pod) {
        return forbid(only("spec.nodeName"));
    }
    let is_node =
        |one: &Value| one["apiVersion"] == "v1" && one["kind"] == "Node" && one["name"] == node;
    let owner = match object::list_at(pod, &["metadata", "ownerReferences"]) {
        [owner] if is_node(owner) => owner,
        [] | [_] => return forbid(only("an owner reference")),
        _ => return forbid(only("a single owner reference")),
    };
    if owner["controller"] != true {
        return forbid(only("a controller owner reference"));
    }
    if owner["blockOwnerDeletion"] == true {
        return forbid(format!(
            "node {name} must not set blockOwnerDeletion on an owner reference"
        ));
    }
    let stored = request.load("", "nodes", "", node).await?;
    let given = owner["uid"].as_str().unwrap_or("");
    let actual = object::uid(&stored);
    if given != actual {
        return forbid(format!("node {node} UID mismatch: expected {given} got {actual}"));
    }
    match first_reference(pod) {
        Some(what) => forbid(format!("node {name} can not create pods that reference {what}")),
        None => Ok(()),
    }
}

fn first_reference(pod: &Object) -> Option<&'static str> {
    let direct = [
        (!object::text_at(pod, &["spec", "serviceAccountName"]).is_empty(), "serviceaccounts"),
        (pod_references::secrets(pod).next().is_some(), "secrets"),
        (pod_references::config_maps(pod).next().is_some(), "configmaps"),
        (!object::list_at(pod, &["spec", "resourceClaims"]).is_empty(), "resourceclaims"),
    ];
    let among = |table: &[(&str, &'static str)], value: &Value| {
        table.iter().find(|(field, _)| value[*field].is_object()).map(|(_, what)| *what)
    };
    let in_volume = |volume: &Value| {
        let mut sources = pod_references::projections(volume).iter();
        among(&VOLUME_REFERENCES, volume)
            .or_else(|| sources.find_map(|source| among(&PROJECTED_REFERENCES, source)))
    };
    let direct = direct.into_iter().find_map(|(is_set, what)| is_set.then_some(what));
    direct.or_else(|| pod_references::volumes(pod).iter().find_map(in_volume))
}

pub(super) fn update_status(
    node: &str,
    new: &Object,
    old: &Object,
    features: &Features,
) -> Result<(), Denial> {
    let reason = if !is_on(node, old) {
        "can only update pod status for pods with spec.nodeName set to itself"
    } else if differs(new, old, &["metadata", "labels"]) {
        "cannot update labels through pod status"
    } else if differs(new, old, &["status", "resourceClaimStatuses"]) {
        // These two fields decide which claims the kubelet may read. The spelling is upstream's.
        "cannot update resource claim statues"
    } else if differs(new, old, &["status", "extendedResourceClaimStatus"]) {
        "cannot update extended resource claim status"
    } else if features.includes(NODE_RESTRICTIONS)
        && differs(new, old, &["status", "nodeAllocatableResourceClaimStatuses"])
    {
        "cannot update node allocatable resource claim statuses"
    } else {
        return Ok(());
    };
    forbid(format!("node {} {reason}", quoted(node)))
}

pub(super) fn delete(node: &str, pod: &Object, evicts: bool) -> Result<(), Denial> {
    const OWN: &str = "pods with spec.nodeName set to itself";
    match (is_on(node, pod), evicts) {
        (true, _) => Ok(()),
        (false, true) => forbid(format!("node {node} can only evict {OWN}")),
        (false, false) => forbid(format!("node {} can only delete {OWN}", quoted(node))),
    }
}
