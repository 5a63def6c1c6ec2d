//! The rights that nodes need beyond those of Kubernetes' default roles.

use mainstay_pki::node::{GROUP as NODES, TRUST_PATH};
use serde_json::json;

use crate::api::Api;
use crate::failure::Failure;

/// The group of the join tokens.
pub(super) const JOINING: &str = "system:bootstrappers:mainstay";

const RBAC: &str = "rbac.authorization.k8s.io";
const CSR_ROLES: &str = "system:certificates.k8s.io:certificatesigningrequests";
const AGENT_ROLE: &str = "mainstay:node-agent";

/// Lets agents learn of the cluster's keys, which are public.
pub(crate) fn allow_following(api: &Api) -> Result<(), Failure> {
    let role = json!({"metadata": {"name": AGENT_ROLE}, "rules": [{"nonResourceURLs": [TRUST_PATH], "verbs": ["get"]}]});
    api.ensure(&format!("/apis/{RBAC}/v1/clusterroles"), &role)?;
    bind(api, AGENT_ROLE, AGENT_ROLE, &[NODES, JOINING])
}

/// Also lets nodes get a certificate with a join token, and renew their own.
pub(super) fn allow_joining(api: &Api) -> Result<(), Failure> {
    for (name, role, group) in [
        ("request", "system:node-bootstrapper".to_owned(), JOINING),
        ("approve", format!("{CSR_ROLES}:nodeclient"), JOINING),
        ("renew", format!("{CSR_ROLES}:selfnodeclient"), NODES),
    ] {
        bind(api, &format!("mainstay:node-certificates:{name}"), &role, &[group])?;
    }
    allow_following(api)
}

/// A worker has one certificate for its kubelet and its kube-proxy.
pub(super) fn allow_proxying(api: &Api) -> Result<(), Failure> {
    bind(api, "mainstay:node-proxier", "system:node-proxier", &[NODES])
}

fn bind(api: &Api, name: &str, role: &str, groups: &[&str]) -> Result<(), Failure> {
    let subjects = Vec::from_iter(
        groups.iter().map(|group| json!({"apiGroup": RBAC, "kind": "Group", "name": group})),
    );
    let binding = json!({
        "metadata": {"name": name},
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": role},
        "subjects": subjects,
    });
    api.ensure(&format!("/apis/{RBAC}/v1/clusterrolebindings"), &binding)
}
