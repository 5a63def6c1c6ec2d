//! The NodeRestriction plugin: a kubelet may write only its own Node and the objects of its own
//! pods, and only the fields that a kubelet reports. It applies whatever RBAC grants the kubelet.
//!
//! * **Nodes:** no change of taints, owner references, `configSource`, or labels in Kubernetes'
//!   domains other than the kubelet's own.
//! * **Pods:** it creates only mirror pods that its Node controls and that refer to no API object.
//!   Of its pods it updates only the status, without labels and claim statuses, and it may delete
//!   and evict them.
//! * **PersistentVolumeClaims:** only the capacity, conditions and allocated resources of the status.
//! * **Tokens:** only for one of its pods, with an audience of that pod's projected tokens or CSI
//!   drivers, or one that the verb `request-serviceaccounts-token-audience` grants.
//! * **CertificateSigningRequests:** the two kubelet signers only in its own name.
//! * **PodCertificateRequests:** only for one of its pods.
//! * **Leases, CSINodes and ResourceSlices:** only its own.

mod credentials;
mod nodes;
mod pods;

use mainstay_access::authn::User;
use mainstay_access::authz::node::{LEASE_NAMESPACE, node_of};
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::lister::{Lister, Read};
use mainstay_kube_base::pod_references::{NODE_NAME, is_on};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::{ApiError, Named, quoted};

use super::attempt::WriteRequest;

const CLAIM_STATUS_ONLY: &str = "may only update PVC status";

/// The status fields of a claim that a kubelet reports when it expands a volume.
const REPORTED_CLAIM_STATUS: [&str; 4] =
    ["capacity", "conditions", "allocatedResourceStatuses", "allocatedResources"];

/// Why a request is not admitted.
#[derive(Debug, PartialEq)]
enum Denial {
    Forbidden(String),
    /// A lookup failed, and its error is returned as it is.
    Error(ApiError),
}

impl From<ApiError> for Denial {
    fn from(error: ApiError) -> Denial {
        Denial::Error(error)
    }
}

impl Denial {
    fn into_error(self, target: &Target, name: &str) -> ApiError {
        match self {
            Denial::Forbidden(reason) => ApiError::forbidden(target.resource(), name, &reason),
            Denial::Error(error) => error,
        }
    }
}

fn forbid<T>(reason: impl Into<String>) -> Result<T, Denial> {
    Err(Denial::Forbidden(reason.into()))
}

fn require_identity(node: &str, user: &User) -> Result<(), Denial> {
    if node.is_empty() {
        forbid(format!("could not determine node from user {}", quoted(&user.name)))
    } else {
        Ok(())
    }
}

/// Admits a create or update.
pub(super) async fn write(request: WriteRequest<'_>, new: &Object) -> Result<(), ApiError> {
    let Some(node) = node_of(&request.context.user) else { return Ok(()) };
    let name = match request.target.name.as_str() {
        "" => object::name(new),
        name => name,
    };
    // Boxed, so that the lookups do not enlarge the future of every write.
    let result = Box::pin(admit_write(request, node, name, new)).await;
    result.map_err(|denial| match denial {
        Denial::Forbidden(reason) if name.is_empty() => request.forbidden(new, &reason),
        denial => denial.into_error(request.target, name),
    })
}

async fn admit_write(
    request: WriteRequest<'_>,
    node: &str,
    name: &str,
    new: &Object,
) -> Result<(), Denial> {
    require_identity(node, &request.context.user)?;
    let WriteRequest { target, old, .. } = request;
    let row = &target.entry.resource;
    match (row.group.as_str(), row.plural.as_str(), target.subresource.as_str(), old) {
        ("", "nodes", _, _) => nodes::write(node, name, new, old),
        ("", "pods", "", None) => pods::create(request, node, new).await,
        ("", "pods", "", Some(_)) => forbid(format!(
            "unexpected operation \"UPDATE\", node {} can only create and delete mirror pods",
            quoted(node)
        )),
        ("", "pods", "status", Some(old)) => {
            pods::update_status(node, new, old, &target.entry.features)
        }
        // Checked by `delete`.
        ("", "pods", "eviction", _) => Ok(()),
        ("", "pods", other, _) => forbid(format!(
            "unexpected pod subresource {}, only 'status' and 'eviction' are allowed",
            quoted(other)
        )),
        ("", "persistentvolumeclaims", "status", Some(old)) => claim_status(node, new, old),
        ("", "persistentvolumeclaims", _, _) => forbid(CLAIM_STATUS_ONLY),
        ("", "serviceaccounts", "token", _) => credentials::token(request, node, new).await,
        ("certificates.k8s.io", "certificatesigningrequests", "", None) => {
            credentials::signing_request(node, new)
        }
        ("certificates.k8s.io", "podcertificaterequests", "", None) => {
            credentials::pod_certificate_request(request, node, new).await
        }
        ("certificates.k8s.io", "podcertificaterequests", _, _) => {
            forbid("unexpected operation UPDATE")
        }
        ("coordination.k8s.io", "leases", _, _) => own_lease(node, &target.namespace, name),
        ("storage.k8s.io", "csinodes", _, _) => own_csi_node(node, name),
        ("resource.k8s.io", "resourceslices", _, None) => own_slice(node, new, "create"),
        _ => Ok(()),
    }
}

/// Admits a delete, or an eviction if `evicts` is set.
pub(super) async fn delete(
    lister: &dyn Lister,
    target: &Target,
    user: &User,
    evicts: bool,
) -> Result<(), ApiError> {
    let Some(node) = node_of(user) else { return Ok(()) };
    // kube-apiserver passes on its informer's error for an eviction, which names the kind.
    let not_found = || {
        if evicts {
            ApiError::not_found(Named { group: "", kind: "pod" }, &target.name)
        } else {
            target.not_found()
        }
    };
    // Only the node's name is read, so that no cache keeps an object that is about to be deleted.
    let load = async |node: &str| match lister.part(target, Read::Local, &NODE_NAME).await? {
        Some(object) if is_on(node, &object) => Ok(object),
        // An object of another node may have been replaced by one of this node.
        _ => lister.part(target, Read::Quorum, &NODE_NAME).await?.ok_or_else(not_found),
    };
    let result = async {
        require_identity(node, user)?;
        let row = &target.entry.resource;
        match (row.group.as_str(), row.plural.as_str()) {
            ("", "nodes") => nodes::require_own(node, &target.name),
            ("", "pods") => pods::delete(node, &load(node).await?, evicts),
            ("", "persistentvolumeclaims") => forbid(CLAIM_STATUS_ONLY),
            ("certificates.k8s.io", "podcertificaterequests") => {
                forbid("unexpected operation DELETE")
            }
            ("coordination.k8s.io", "leases") => own_lease(node, &target.namespace, &target.name),
            ("storage.k8s.io", "csinodes") => own_csi_node(node, &target.name),
            ("resource.k8s.io", "resourceslices") => own_slice(node, &load(node).await?, "delete"),
            _ => Ok(()),
        }
    };
    Box::pin(result).await.map_err(|denial| denial.into_error(target, &target.name))
}

fn own_lease(node: &str, namespace: &str, name: &str) -> Result<(), Denial> {
    if namespace != LEASE_NAMESPACE {
        forbid(format!("can only access leases in the \"{LEASE_NAMESPACE}\" system namespace"))
    } else if name != node {
        forbid("can only access node lease with the same name as the requesting node")
    } else {
        Ok(())
    }
}

fn own_csi_node(node: &str, name: &str) -> Result<(), Denial> {
    if name == node {
        Ok(())
    } else {
        forbid("can only access CSINode with the same name as the requesting node")
    }
}

fn own_slice(node: &str, slice: &Object, verb: &str) -> Result<(), Denial> {
    if is_on(node, slice) {
        Ok(())
    } else {
        forbid(format!(
            "can only {verb} ResourceSlice with the same NodeName as the requesting node"
        ))
    }
}

fn claim_status(node: &str, new: &Object, old: &Object) -> Result<(), Denial> {
    let ignored = [
        ("metadata", &["resourceVersion", "managedFields"][..]),
        ("spec", &[]),
        ("status", &REPORTED_CLAIM_STATUS),
    ];
    let mut changed = Vec::new();
    for (section, ignored) in ignored {
        let fields = [new, old].into_iter().filter_map(|claim| object::map(claim, section));
        for field in fields.flat_map(Object::keys) {
            let path = [section, field.as_str()];
            if !ignored.contains(&field.as_str()) && differs(new, old, &path) {
                changed.push(path.join("."));
            }
        }
    }
    if changed.is_empty() {
        return Ok(());
    }
    changed.sort();
    changed.dedup();
    forbid(format!(
        "node {} is not allowed to update fields other than status.quantity and status.conditions: {}",
        quoted(node),
        changed.join(", ")
    ))
}

fn differs(new: &Object, old: &Object, path: &[&str]) -> bool {
    !object::same(object::at(new, path), object::at(old, path))
}
