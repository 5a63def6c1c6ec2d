//! What a kubelet may write in its Node.

use std::collections::BTreeSet;

use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::quoted;

use super::{Denial, differs, forbid};

/// The labels in Kubernetes' own domains that a kubelet may set.
const KUBELET_LABELS: [&str; 11] = [
    "beta.kubernetes.io/arch",
    "beta.kubernetes.io/instance-type",
    "beta.kubernetes.io/os",
    "failure-domain.beta.kubernetes.io/region",
    "failure-domain.beta.kubernetes.io/zone",
    "kubernetes.io/arch",
    "kubernetes.io/hostname",
    "kubernetes.io/os",
    "node.kubernetes.io/instance-type",
    "topology.kubernetes.io/region",
    "topology.kubernetes.io/zone",
];

/// The domains in which a kubelet may set any label.
const KUBELET_DOMAINS: [&str; 2] = ["kubelet.kubernetes.io", "node.kubernetes.io"];

pub(super) fn require_own(node: &str, name: &str) -> Result<(), Denial> {
    if name == node {
        Ok(())
    } else {
        forbid(format!("node {} is not allowed to modify node {}", quoted(node), quoted(name)))
    }
}

/// Admits a create or an update, including one of the status.
pub(super) fn write(
    node: &str,
    name: &str,
    new: &Object,
    old: Option<&Object>,
) -> Result<(), Denial> {
    require_own(node, name)?;
    let not_allowed =
        |what: &str| forbid(format!("node {} is not allowed to {what}", quoted(node)));
    const SOURCE: [&str; 2] = ["spec", "configSource"];
    let has_source = object::at(new, &SOURCE).is_some_and(|one| !one.is_null());
    let labels = forbidden_labels(new, old);
    match old {
        None if has_source => not_allowed("create pods with a non-nil configSource"),
        None if !labels.is_empty() => not_allowed(&format!("set the following labels: {labels}")),
        None => Ok(()),
        Some(old) if has_source && object::at(new, &SOURCE) != object::at(old, &SOURCE) => {
            not_allowed("update configSource to a new non-nil configSource")
        }
        Some(old) if differs(new, old, &["spec", "taints"]) => not_allowed("modify taints"),
        // With an owner, the garbage collector would delete the Node for the kubelet.
        Some(old) if differs(new, old, &["metadata", "ownerReferences"]) => {
            not_allowed("modify ownerReferences")
        }
        Some(_) if !labels.is_empty() => {
            forbid(format!("is not allowed to modify labels: {labels}"))
        }
        Some(_) => Ok(()),
    }
}

/// The changed labels that a kubelet may not change, sorted and joined.
fn forbidden_labels(new: &Object, old: Option<&Object>) -> String {
    let empty = Object::new();
    let before = old.and_then(object::labels).unwrap_or(&empty);
    let after = object::labels(new).unwrap_or(&empty);
    let keys: BTreeSet<&str> = before.keys().chain(after.keys()).map(|key| key.as_str()).collect();
    let changed = keys.into_iter().filter(|key| before.get(key) != after.get(key));
    changed.filter(|key| !is_allowed_label(key)).collect::<Vec<_>>().join(", ")
}

fn is_allowed_label(key: &str) -> bool {
    let domain = key.split_once('/').map_or("", |(domain, _)| domain);
    let is_in = |root: &str| {
        domain.strip_suffix(root).is_some_and(|sub| sub.is_empty() || sub.ends_with('.'))
    };
    !(is_in("kubernetes.io") || is_in("k8s.io"))
        || KUBELET_LABELS.contains(&key)
        || KUBELET_DOMAINS.into_iter().any(is_in)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_kubelet_may_keep_an_empty_config_source_but_not_add_one() {
        let with = object::into_object(mainstay_json::json!({"spec": {"configSource": {}}}));
        assert!(write("n", "n", &with, Some(&with)).is_ok());
        assert!(write("n", "n", &with, Some(&Object::new())).is_err());
    }

    #[test]
    fn labels_that_a_kubelet_may_set() {
        for (key, expected) in [
            ("kubernetes.io/hostname", true),
            ("example.com/ok", true),
            ("notkubernetes.io/ok", true),
            ("plain", true),
            ("kubernetes.io/custom", false),
            ("node-restriction.kubernetes.io/x", false),
            ("a.node-restriction.kubernetes.io/x", false),
            ("kubelet.kubernetes.io/x", true),
            ("node-role.kubernetes.io/control-plane", false),
        ] {
            assert_eq!(is_allowed_label(key), expected, "{key}");
        }
    }
}
