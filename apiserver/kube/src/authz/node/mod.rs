//! What kubelets may do: their own node, and what the pods on it need.

mod relations;

use mainstay_machinery::request::field_selector::FieldSelector;
pub(crate) use relations::Related;

use super::Attributes;
use crate::authn::User;
use crate::registry::Registry;

const NODES_GROUP: &str = "system:nodes";
const NODE_PREFIX: &str = "system:node:";
const LEASE_NAMESPACE: &str = "kube-node-lease";
const READS: [&str; 3] = ["get", "list", "watch"];
const OWN: [&str; 5] = ["create", "delete", "get", "patch", "update"];

/// The node that a user is; none for everybody else.
pub fn node_of(user: &User) -> Option<&str> {
    user.name.strip_prefix(NODE_PREFIX).filter(|_| user.is_in(NODES_GROUP))
}

/// What the rules say of a request without looking at any object.
#[derive(Debug, PartialEq, Eq)]
enum First {
    Allow,
    Refuse(String),
    /// It depends on whether the object has to do with the node.
    Related,
    /// What the role for nodes says.
    ByRole,
}

fn refuse(reason: impl Into<String>) -> First {
    First::Refuse(reason.into())
}

/// Whether a node may do something; an error tells why not, an empty text that nothing is known of
/// it here.
pub async fn authorize(
    registry: &Registry,
    node: &str,
    requested: &Attributes<'_>,
) -> Result<(), String> {
    if node.is_empty() {
        return Err(format!("unknown node for user {NODE_PREFIX:?}"));
    }
    match first(node, requested) {
        First::Allow => Ok(()),
        First::Refuse(reason) => Err(reason),
        First::ByRole => by_role(registry, requested),
        First::Related if requested.name.is_empty() => Err("No Object name found".to_owned()),
        First::Related => match relations::is_related(registry, node, requested).await {
            Ok(true) => Ok(()),
            Ok(false) => {
                Err(format!("no relationship found between node '{node}' and this object"))
            }
            Err(error) => Err(error.status().message.clone()),
        },
    }
}

fn first(node: &str, requested: &Attributes<'_>) -> First {
    match (requested.group, requested.resource) {
        ("", "secrets" | "configmaps") => read(requested),
        ("", "persistentvolumeclaims") if requested.subresource == "status" => match requested.verb
        {
            "update" | "patch" => First::Related,
            _ => refuse("can only get/update/patch this type"),
        },
        ("", "persistentvolumeclaims" | "persistentvolumes")
        | ("resource.k8s.io", "resourceclaims")
        | ("storage.k8s.io", "volumeattachments") => get(requested),
        ("", "serviceaccounts") => match (requested.verb, requested.subresource) {
            ("get", "") => read(requested),
            ("create", "token") if !requested.name.is_empty() => First::Related,
            ("create", _) if !requested.name.is_empty() => {
                refuse("can only create token subresource of serviceaccount")
            }
            _ => refuse("can only create tokens for individual service accounts"),
        },
        ("", "nodes") => own_node(node, requested),
        ("", "pods") => pods(node, requested),
        ("coordination.k8s.io", "leases") => {
            if !OWN.contains(&requested.verb) {
                refuse("can only get, create, update, patch, or delete a node lease")
            } else if requested.namespace != LEASE_NAMESPACE {
                refuse(format!(
                    "can only access leases in the \"{LEASE_NAMESPACE}\" system namespace"
                ))
            } else if requested.verb != "create" && requested.name != node {
                refuse("can only access node lease with the same name as the requesting node")
            } else {
                First::Allow
            }
        }
        ("storage.k8s.io", "csinodes") => {
            if !OWN.contains(&requested.verb) {
                refuse("can only get, create, update, patch, or delete a CSINode")
            } else if !requested.subresource.is_empty() {
                refuse("cannot authorize CSINode subresources")
            } else if requested.verb != "create" && requested.name != node {
                refuse("can only access CSINode with the same name as the requesting node")
            } else {
                First::Allow
            }
        }
        ("resource.k8s.io", "resourceslices") => slices(node, requested),
        _ => First::ByRole,
    }
}

fn read(requested: &Attributes<'_>) -> First {
    if !READS.contains(&requested.verb) {
        refuse("can only read resources of this type")
    } else if !requested.subresource.is_empty() {
        refuse("cannot read subresource")
    } else if requested.namespace.is_empty() {
        refuse("can only read namespaced object of this type")
    } else {
        First::Related
    }
}

fn get(requested: &Attributes<'_>) -> First {
    if requested.verb != "get" {
        refuse("can only get individual resources of this type")
    } else if !requested.subresource.is_empty() {
        refuse("cannot get subresource")
    } else {
        First::Related
    }
}

/// Which nodes may be changed is up to admission.
fn own_node(node: &str, requested: &Attributes<'_>) -> First {
    match (requested.subresource, requested.verb) {
        ("", "create" | "update" | "patch") | ("status", "update" | "patch") => First::Allow,
        ("", "get" | "list" | "watch") if requested.name == node => First::Allow,
        ("", "get" | "list" | "watch") if requested.name.is_empty() => {
            refuse(format!("node '{node}' cannot read all nodes, only its own Node object"))
        }
        ("", "get" | "list" | "watch") => refuse(format!(
            "node '{node}' cannot read '{}', only its own Node object",
            requested.name
        )),
        _ => refuse(""),
    }
}

/// Which pods may be made and deleted is up to admission.
fn pods(node: &str, requested: &Attributes<'_>) -> First {
    match (requested.subresource, requested.verb) {
        ("", "get") => First::Related,
        ("", "list" | "watch") if selects_node(requested.fields, node) => First::Allow,
        ("", "list" | "watch") if !requested.name.is_empty() => First::Related,
        ("", "list" | "watch") => {
            refuse("can only list/watch pods with spec.nodeName field selector")
        }
        ("", "create" | "delete") | ("status", "update" | "patch") | ("eviction", "create") => {
            First::Allow
        }
        _ => refuse(""),
    }
}

fn slices(node: &str, requested: &Attributes<'_>) -> First {
    match requested.verb {
        _ if !requested.subresource.is_empty() => {
            refuse("cannot authorize ResourceSlice subresources")
        }
        "create" => First::Allow,
        "get" | "update" | "patch" | "delete" => First::Related,
        "watch" | "list" | "deletecollection" if selects_node(requested.fields, node) => {
            First::Allow
        }
        "watch" | "list" | "deletecollection" => refuse(
            "can only list/watch/deletecollection resourceslices with nodeName field selector",
        ),
        _ => refuse(
            "only the following verbs are allowed for a ResourceSlice: get, watch, list, create, update, patch, delete, deletecollection",
        ),
    }
}

/// Whether a list or a watch is of the objects of one node.
fn selects_node(fields: &str, node: &str) -> bool {
    let fields = FieldSelector::parse(fields).unwrap_or_default();
    fields.exact("spec.nodeName") == Some(node)
}

/// Everything else is what the role for nodes says.
fn by_role(registry: &Registry, requested: &Attributes<'_>) -> Result<(), String> {
    let rules = registry.policy.rules_of_role("ClusterRole", "", "system:node");
    match rules.iter().flat_map(|rules| rules.iter()).any(|rule| rule.allows(requested)) {
        true => Ok(()),
        false => Err(String::new()),
    }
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
    fn what_is_known_without_looking() {
        let base = Attributes { verb: "get", namespace: "n", name: "x", ..Attributes::default() };
        let of = |group, resource| Attributes { group, resource, ..base };
        let selected = "spec.nodeName=a";
        for (requested, expected) in [
            (of("", "secrets"), First::Related),
            (
                Attributes { verb: "update", ..of("", "secrets") },
                refuse("can only read resources of this type"),
            ),
            (of("storage.k8s.io", "volumeattachments"), First::Related),
            (
                Attributes { verb: "list", ..of("resource.k8s.io", "resourceclaims") },
                refuse("can only get individual resources of this type"),
            ),
            (Attributes { name: "a", ..of("", "nodes") }, First::Allow),
            (Attributes { subresource: "proxy", ..of("", "nodes") }, refuse("")),
            (
                Attributes { verb: "list", fields: selected, name: "", ..of("", "pods") },
                First::Allow,
            ),
            (Attributes { verb: "list", ..of("", "pods") }, First::Related),
            (of("apps", "deployments"), First::ByRole),
        ] {
            assert_eq!(first("a", &requested), expected, "{requested:?}");
        }
    }
}
