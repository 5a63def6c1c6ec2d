//! The names that a replay gives to the namespaces and nodes of a log. They begin with a prefix
//! that is new in each run, so they cannot name anything that the server had before.

use super::request::{Target, hash};
use crate::kube::cleanup::NAME_PREFIX;
use crate::kube::objects::{LEASE_NAMESPACE, LEASES, NODES};
use std::hash::{BuildHasher, RandomState};

/// The longest name of a namespace.
const LABEL_CHARS_MAX: usize = 63;

#[derive(Debug)]
pub struct Names {
    pub prefix: String,
}

impl Names {
    pub fn random() -> Self {
        Self { prefix: format!("{NAME_PREFIX}{:010x}-", RandomState::new().hash_one(0) >> 24) }
    }

    /// The name of the run's ClusterRole, of its binding, and of the group that it binds.
    pub(super) fn role(&self) -> String {
        format!("{}replay", self.prefix)
    }

    pub(super) fn namespace(&self, logged: &str) -> String {
        let is_label = |byte: u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-');
        let fits = self.prefix.len() + logged.len() <= LABEL_CHARS_MAX;
        if fits && logged.bytes().all(is_label) && !logged.ends_with('-') && !logged.is_empty() {
            [&self.prefix, logged].concat()
        } else {
            format!("{}{:016x}", self.prefix, hash(logged))
        }
    }

    /// The name of the node whose logged name has this hash.
    pub(super) fn node(&self, hash: u64) -> String {
        format!("{}{hash:016x}", self.prefix)
    }

    /// The namespace of a target, or empty. Nodes may write their Leases in one namespace only, so
    /// those stay there, under the nodes' new names.
    pub(super) fn namespace_of(&self, target: &Target) -> String {
        match &*target.namespace {
            "" => String::new(),
            _ if is_node_lease(target) => LEASE_NAMESPACE.to_owned(),
            logged => self.namespace(logged),
        }
    }

    /// The name of the object that the log calls `logged`, in the collection of `target`.
    pub(super) fn object(&self, target: &Target, logged: &str) -> String {
        if target.is("namespaces") {
            self.namespace(logged)
        } else if target.is("nodes") || is_node_lease(target) {
            self.node(hash(logged))
        } else if (target.is("serviceaccounts") && logged == "default")
            || (target.is("configmaps") && logged == "kube-root-ca.crt")
        {
            // The server's controllers create these in every namespace.
            [NAME_PREFIX, logged].concat()
        } else {
            logged.to_owned()
        }
    }

    /// A field selector with the new names.
    pub(super) fn field_selector(&self, target: &Target, selector: &str) -> String {
        let term = |term: &str| {
            let value = term.rfind('=').map_or("", |at| &term[at + 1..]);
            let left = &term[..term.len() - value.len()];
            let value = match left.trim_end_matches(['=', '!']) {
                _ if value.is_empty() => String::new(),
                "metadata.name" => self.object(target, value),
                "spec.nodeName" => self.node(hash(value)),
                field if field.ends_with(".namespace") => self.namespace(value),
                _ => value.to_owned(),
            };
            [left, &value].concat()
        };
        selector.split(',').map(term).collect::<Vec<_>>().join(",")
    }

    /// Whether `path`, without a query, is one of the run's objects or lies in one of its
    /// namespaces. It does not rely on how the path was made.
    pub(super) fn owns(&self, path: &str) -> bool {
        let segments: Vec<&str> = path.split('/').collect();
        let is_ours = |name: &str| name.starts_with(&self.prefix);
        let is_named_in = |collection: &str| {
            path.strip_prefix(collection)
                .and_then(|rest| rest.strip_prefix('/'))
                .is_some_and(is_ours)
        };
        let in_our_namespace = matches!(
            segments[..],
            ["", "api", _, "namespaces", name, ..] | ["", "apis", _, _, "namespaces", name, ..]
                if is_ours(name)
        );
        let is_plain = |segment: &&str| !["", ".", ".."].contains(segment);
        segments[1..].iter().all(is_plain)
            && (in_our_namespace || is_named_in(NODES) || is_named_in(LEASES))
    }
}

pub(super) fn is_node_lease(target: &Target) -> bool {
    (&*target.group, &*target.resource, &*target.namespace)
        == ("coordination.k8s.io", "leases", LEASE_NAMESPACE)
}
