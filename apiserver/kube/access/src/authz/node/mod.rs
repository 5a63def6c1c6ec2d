//! The Node authorizer: a kubelet may access its own Node and the objects that its pods use.
//!
//! It may:
//!
//! * read and write the Node, Lease and CSINode that have its name;
//! * read the pods, VolumeAttachments, ResourceSlices and PodCertificateRequests that are assigned
//!   to it. A list or watch needs the `spec.nodeName` selector;
//! * read a Secret, ConfigMap, service account, PersistentVolumeClaim or ResourceClaim, and request
//!   a token, if one of its pods that is not a mirror pod refers to it;
//! * read a PersistentVolume and its node-side secrets, if one of its pods uses the claim that it
//!   is bound to. CSI controller secrets are excluded.
//!
//! Other requests follow the default rules of `system:node`, not the stored role.

mod relations;
pub mod volumes;

use std::sync::OnceLock;

use mainstay_credentials::User;
use mainstay_machinery::feature;
use mainstay_machinery::gates::Gates;
use mainstay_machinery::release::Release;
use mainstay_machinery::request::field_selector::FieldSelector;

use super::rule::Rule;
use super::{Attributes, Authorization, bootstrap_objects_with};

pub use relations::{Related, build_index};

const NODES_GROUP: &str = "system:nodes";
const NODE_PREFIX: &str = "system:node:";
pub const LEASE_NAMESPACE: &str = "kube-node-lease";
const READS: [&str; 3] = ["get", "list", "watch"];
const OWN: [&str; 5] = ["create", "delete", "get", "patch", "update"];

/// The node name of a kubelet's user; `None` for any other user.
pub fn node_of(user: &User) -> Option<&str> {
    user.name.strip_prefix(NODE_PREFIX).filter(|_| user.is_in(NODES_GROUP))
}

/// The decision that follows from a request's attributes alone.
#[derive(Debug, PartialEq, Eq)]
enum Precheck {
    Allow,
    Refuse(String),
    /// Allowed if the object is related to the node.
    Related,
    /// Decided by the fixed rules for nodes.
    FixedRules,
}

fn refuse(reason: impl Into<String>) -> Precheck {
    Precheck::Refuse(reason.into())
}

impl Authorization {
    /// Authorizes a node's request. The error is the reason for having no opinion, and may be empty.
    pub async fn authorize_node(&self, node: &str, request: &Attributes<'_>) -> Result<(), String> {
        if node.is_empty() {
            return Err(format!("unknown node for user {NODE_PREFIX:?}"));
        }
        let gates = self.lister.catalog().gates;
        match precheck(node, request, gates) {
            Precheck::Allow => Ok(()),
            Precheck::Refuse(reason) => Err(reason),
            Precheck::FixedRules => fixed_rules(request, gates.release()),
            Precheck::Related if request.name.is_empty() => Err("No Object name found".to_owned()),
            Precheck::Related => {
                match relations::is_related(&*self.lister, &self.authorizers, node, request).await {
                    Ok(true) => Ok(()),
                    Ok(false) => {
                        Err(format!("no relationship found between node '{node}' and this object"))
                    }
                    Err(error) => Err(error.status().message.clone()),
                }
            }
        }
    }
}

fn precheck(node: &str, request: &Attributes<'_>, gates: Gates) -> Precheck {
    match (request.group, request.resource) {
        ("", "secrets" | "configmaps") => read(request),
        ("", "persistentvolumeclaims") if request.subresource == "status" => match request.verb {
            "update" | "patch" => Precheck::Related,
            _ => refuse("can only get/update/patch this type"),
        },
        ("", "persistentvolumeclaims" | "persistentvolumes")
        | ("resource.k8s.io", "resourceclaims")
        | ("storage.k8s.io", "volumeattachments") => get(request),
        ("", "serviceaccounts") => match (request.verb, request.subresource) {
            ("get", "") => read(request),
            ("create", "token") if !request.name.is_empty() => Precheck::Related,
            ("create", _) if !request.name.is_empty() => {
                refuse("can only create token subresource of serviceaccount")
            }
            _ => refuse("can only create tokens for individual service accounts"),
        },
        ("", "nodes") => own_node(node, request),
        ("", "pods") => pods(node, request),
        ("coordination.k8s.io", "leases") => {
            if !OWN.contains(&request.verb) {
                refuse("can only get, create, update, patch, or delete a node lease")
            } else if request.namespace != LEASE_NAMESPACE {
                refuse(format!(
                    "can only access leases in the \"{LEASE_NAMESPACE}\" system namespace"
                ))
            } else if request.verb != "create" && request.name != node {
                refuse("can only access node lease with the same name as the requesting node")
            } else {
                Precheck::Allow
            }
        }
        ("storage.k8s.io", "csinodes") => {
            if !OWN.contains(&request.verb) {
                refuse("can only get, create, update, patch, or delete a CSINode")
            } else if !request.subresource.is_empty() {
                refuse("cannot authorize CSINode subresources")
            } else if request.verb != "create" && request.name != node {
                refuse("can only access CSINode with the same name as the requesting node")
            } else {
                Precheck::Allow
            }
        }
        ("resource.k8s.io", "resourceslices") => slices(node, request),
        ("certificates.k8s.io", "podcertificaterequests") => pod_certificates(node, request, gates),
        ("certificates.k8s.io", "clustertrustbundles")
            if gates.has(feature!(ClusterTrustBundleProjection))
                && READS.contains(&request.verb) =>
        {
            Precheck::Allow
        }
        _ => Precheck::FixedRules,
    }
}

fn read(request: &Attributes<'_>) -> Precheck {
    if !READS.contains(&request.verb) {
        refuse("can only read resources of this type")
    } else if !request.subresource.is_empty() {
        refuse("cannot read subresource")
    } else if request.namespace.is_empty() {
        refuse("can only read namespaced object of this type")
    } else {
        Precheck::Related
    }
}

fn get(request: &Attributes<'_>) -> Precheck {
    if request.verb != "get" {
        refuse("can only get individual resources of this type")
    } else if !request.subresource.is_empty() {
        refuse("cannot get subresource")
    } else {
        Precheck::Related
    }
}

/// NodeRestriction limits writes to the own Node.
fn own_node(node: &str, request: &Attributes<'_>) -> Precheck {
    match (request.subresource, request.verb) {
        ("", "create" | "update" | "patch") | ("status", "update" | "patch") => Precheck::Allow,
        ("", "get" | "list" | "watch") if request.name == node => Precheck::Allow,
        ("", "get" | "list" | "watch") if request.name.is_empty() => {
            refuse(format!("node '{node}' cannot read all nodes, only its own Node object"))
        }
        ("", "get" | "list" | "watch") => refuse(format!(
            "node '{node}' cannot read '{}', only its own Node object",
            request.name
        )),
        _ => refuse(""),
    }
}

/// NodeRestriction limits which pods may be written.
fn pods(node: &str, request: &Attributes<'_>) -> Precheck {
    match (request.subresource, request.verb) {
        ("", "get") => Precheck::Related,
        ("", "list" | "watch") if selects_node(request.fields, node) => Precheck::Allow,
        ("", "list" | "watch") if !request.name.is_empty() => Precheck::Related,
        ("", "list" | "watch") => {
            refuse("can only list/watch pods with spec.nodeName field selector")
        }
        ("", "create" | "delete") | ("status", "update" | "patch") | ("eviction", "create") => {
            Precheck::Allow
        }
        _ => refuse(""),
    }
}

fn slices(node: &str, request: &Attributes<'_>) -> Precheck {
    match request.verb {
        _ if !request.subresource.is_empty() => {
            refuse("cannot authorize ResourceSlice subresources")
        }
        "create" => Precheck::Allow,
        "get" | "update" | "patch" | "delete" => Precheck::Related,
        "watch" | "list" | "deletecollection" if selects_node(request.fields, node) => {
            Precheck::Allow
        }
        "watch" | "list" | "deletecollection" => refuse(
            "can only list/watch/deletecollection resourceslices with nodeName field selector",
        ),
        _ => refuse(
            "only the following verbs are allowed for a ResourceSlice: get, watch, list, create, update, patch, delete, deletecollection",
        ),
    }
}

/// Whether a field selector restricts a request to the objects of `node`.
fn selects_node(fields: &str, node: &str) -> bool {
    let fields = FieldSelector::parse(fields).unwrap_or_default();
    fields.exact("spec.nodeName") == Some(node)
}

fn pod_certificates(node: &str, request: &Attributes<'_>, gates: Gates) -> Precheck {
    match request.verb {
        _ if !gates.has(feature!(PodCertificateRequest)) => refuse(""),
        _ if !request.subresource.is_empty() => {
            refuse("nodes may not access the status subresource of PodCertificateRequests")
        }
        "create" => Precheck::Allow,
        "get" => Precheck::Related,
        "list" | "watch" if selects_node(request.fields, node) => Precheck::Allow,
        "list" | "watch" => {
            refuse("can only list/watch podcertificaterequests with nodeName field selector")
        }
        verb => refuse(format!("nodes may not {verb} podcertificaterequests")),
    }
}

/// Applies the default rules of the `system:node` role. Editing the stored role does not change
/// what kubelets may do.
fn fixed_rules(request: &Attributes<'_>, release: Release) -> Result<(), String> {
    static RULES: [OnceLock<Vec<Rule>>; Release::COUNT] =
        [const { OnceLock::new() }; Release::COUNT];
    let rules = RULES[release.index()].get_or_init(|| {
        let role = bootstrap_objects_with(&Gates::of(release)).into_iter().find(|object| {
            object["kind"] == "ClusterRole" && object["metadata"]["name"] == "system:node"
        });
        let role = role.expect("system:node is a default role");
        Rule::read_all(role["rules"].as_array().expect("system:node has rules"))
    });
    if rules.iter().any(|rule| rule.allows(request)) { Ok(()) } else { Err(String::new()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_are_users_of_a_group() {
        let user = |name: &str, group: &str| User {
            name: name.to_owned(),
            groups: vec![group.to_owned()],
            ..User::default()
        };
        assert_eq!(node_of(&user("system:node:a", "system:nodes")), Some("a"));
        assert_eq!(node_of(&user("system:node:a", "dev")), None);
        assert_eq!(node_of(&user("a", "system:nodes")), None);
    }

    #[test]
    fn decisions_from_attributes_alone() {
        let base = Attributes { verb: "get", namespace: "n", name: "x", ..Attributes::default() };
        let of = |group, resource| Attributes { group, resource, ..base };
        let selected = "spec.nodeName=a";
        for (request, expected) in [
            (of("", "secrets"), Precheck::Related),
            (
                Attributes { verb: "update", ..of("", "secrets") },
                refuse("can only read resources of this type"),
            ),
            (of("storage.k8s.io", "volumeattachments"), Precheck::Related),
            (
                Attributes { verb: "list", ..of("resource.k8s.io", "resourceclaims") },
                refuse("can only get individual resources of this type"),
            ),
            (Attributes { name: "a", ..of("", "nodes") }, Precheck::Allow),
            (Attributes { subresource: "proxy", ..of("", "nodes") }, refuse("")),
            (
                Attributes { verb: "list", fields: selected, name: "", ..of("", "pods") },
                Precheck::Allow,
            ),
            (Attributes { verb: "list", ..of("", "pods") }, Precheck::Related),
            (of("apps", "deployments"), Precheck::FixedRules),
        ] {
            assert_eq!(precheck("a", &request, Gates::default()), expected, "{request:?}");
        }
    }
}
