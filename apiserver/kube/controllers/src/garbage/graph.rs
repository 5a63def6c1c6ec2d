//! The ownership graph. It holds only objects with owner references, and their owners.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::rc::Rc;
use std::sync::Arc;

use crate::limits::OWNER_GRAPH_BUDGET_PARTS;
use mainstay_kube_base::storage::keys;
use mainstay_machinery::metadata::{FOREGROUND_FINALIZER, ORPHAN_FINALIZER};
use mainstay_runtime::cache::{Allowance, Size};

use super::super::event::{Metadata, OwnerReference};

/// A check that a change makes necessary.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Check {
    /// Whether the owner with this uid exists.
    Owner(String),
    /// Whether the object with this key still has an owner.
    Dependent(String),
    /// The object with this key is terminating and waits for its dependents to be deleted or
    /// orphaned.
    Leaving(String),
}

/// An owner as its dependents refer to it.
#[derive(Debug)]
struct Owner {
    reference: OwnerReference,
    /// A dependent's namespace, which is the owner's too if that is namespaced.
    namespace: String,
    /// By key: whether the dependent blocks the owner's deletion.
    dependents: BTreeMap<Rc<str>, bool>,
    /// How many of them block it.
    blockers: usize,
    /// Its key, if its deletion was seen. Once its kind is gone too, nothing else tells.
    deleted_key: Option<Box<str>>,
}

/// Its name in the metrics of memory.
pub(crate) const OWNER: &str = "owner_graph";

/// The slots in half-full trees and the allocations of an owner, of an object's key and of a reference.
const OWNER_BYTES: usize = 640;
const KEY_BYTES: usize = 160;
const EDGE_BYTES: usize = 56;

/// All owners and dependents. Its tables are trees, which grow in small steps.
#[derive(Debug)]
pub(crate) struct Graph {
    owners: BTreeMap<Rc<str>, Owner>,
    /// The uids of an object's owners, by its key.
    dependents: BTreeMap<Rc<str>, Vec<Rc<str>>>,
    /// The keys of owners that wait until their dependents are gone, by uid.
    waiting: BTreeMap<Rc<str>, Rc<str>>,
    /// Also has those that have waited, and that another finalizer keeps.
    waiting_keys: BTreeSet<Rc<str>>,
    bytes: usize,
    allowance: Arc<Allowance>,
    /// An object had no room.
    lacks_objects: bool,
}

impl Default for Graph {
    fn default() -> Graph {
        Graph::new(Size::PartOfBudget(OWNER_GRAPH_BUDGET_PARTS))
    }
}

fn owner_bytes(reference: &OwnerReference, namespace: &str) -> usize {
    let OwnerReference { api_version, kind, name, uid, .. } = reference;
    // The name may also come in the key of its deletion, and the uid is a key too.
    OWNER_BYTES + api_version.len() + kind.len() + 2 * (name.len() + uid.len() + namespace.len())
}

fn dependent_bytes(key: &str, owners: usize) -> usize {
    if owners == 0 { 0 } else { KEY_BYTES + key.len() + owners * EDGE_BYTES }
}

fn waiting_bytes(key: &str) -> usize {
    2 * KEY_BYTES + key.len()
}

impl Graph {
    fn new(size: Size) -> Graph {
        let (owners, dependents, waiting, waiting_keys, bytes, lacks_objects) = Default::default();
        let allowance = Allowance::new(OWNER, size);
        Graph { owners, dependents, waiting, waiting_keys, bytes, allowance, lacks_objects }
    }

    /// Whether it lacks objects, or holds more than it may now. The collector must then stop.
    pub(crate) fn is_full(&self) -> bool {
        self.lacks_objects || self.bytes > self.allowance.limit_bytes()
    }

    /// The most that an object adds.
    fn growth_bytes(&self, key: &str, namespace: &str, metadata: &Metadata) -> usize {
        let owners = metadata.owners();
        let new = owners.iter().filter(|one| !self.owners.contains_key(one.uid.as_str()));
        new.map(|one| owner_bytes(one, namespace)).sum::<usize>()
            + dependent_bytes(key, owners.len())
            + waiting_bytes(key)
    }

    /// Whether a change of an object without owners can matter.
    pub(crate) fn knows(&self, key: &str) -> bool {
        self.dependents.contains_key(key)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.owners.is_empty() && self.waiting_keys.is_empty()
    }

    /// Records a new or changed object, unless the graph [is full](Self::is_full) with it.
    pub(crate) fn put(&mut self, key: &str, namespace: &str, metadata: &Metadata) -> Vec<Check> {
        let mut checks = Vec::new();
        self.lacks_objects |=
            self.bytes + self.growth_bytes(key, namespace, metadata) > self.allowance.limit_bytes();
        if self.lacks_objects {
            return checks;
        }
        // The edges that stay refer to the known copy of the key.
        let (key, known) =
            self.dependents.remove_entry(key).unwrap_or_else(|| (key.into(), Vec::new()));
        let owners = metadata.owners();
        self.bytes =
            self.bytes + dependent_bytes(&key, owners.len()) - dependent_bytes(&key, known.len());
        let retained: HashSet<&str> = owners.iter().map(|one| one.uid.as_str()).collect();
        for uid in known.iter().filter(|uid| !retained.contains(&***uid)) {
            self.unlink(uid, &key, &mut checks);
        }
        for reference in owners {
            let uid = self.owner_uid(&reference.uid);
            let owner = self.owners.entry(uid.clone()).or_insert_with(|| {
                self.bytes += owner_bytes(reference, namespace);
                Owner {
                    reference: reference.clone(),
                    namespace: namespace.to_owned(),
                    dependents: BTreeMap::new(),
                    blockers: 0,
                    deleted_key: None,
                }
            });
            let blocks = reference.block_owner_deletion == Some(true);
            let before = owner.dependents.insert(key.clone(), blocks);
            owner.blockers =
                owner.blockers + usize::from(blocks) - usize::from(before == Some(true));
            let is_alike = owner.namespace == namespace
                && owner.reference.name == reference.name
                && owner.reference.kind == reference.kind
                && owner.reference.api_version == reference.api_version;
            match before {
                None if is_alike && !self.waiting.contains_key(&uid) => {
                    checks.push(Check::Owner(uid.to_string()))
                }
                None => checks.push(Check::Dependent(key.to_string())),
                Some(true) if !blocks => self.wake_waiting_owner(&uid, &mut checks),
                Some(_) => {}
            }
        }
        if !owners.is_empty() {
            let uids = owners.iter().map(|one| self.owner_uid(&one.uid)).collect();
            self.dependents.insert(key.clone(), uids);
        }
        if metadata.is_terminating() {
            self.put_leaving(&key, metadata, &mut checks);
        }
        self.allowance.set_bytes(self.bytes);
        checks
    }

    fn put_leaving(&mut self, key: &Rc<str>, metadata: &Metadata, checks: &mut Vec<Check>) {
        let uid = metadata.uid.as_deref().unwrap_or("");
        if !metadata.has_finalizer(FOREGROUND_FINALIZER) {
            // Another deletion may add the finalizer again.
            self.waiting.remove(uid);
        }
        if metadata.has_finalizer(ORPHAN_FINALIZER) {
            checks.push(Check::Leaving(key.to_string()));
        } else if metadata.has_finalizer(FOREGROUND_FINALIZER)
            && self.waiting.insert(self.owner_uid(uid), key.clone()).is_none()
        {
            if self.waiting_keys.insert(key.clone()) {
                self.bytes += waiting_bytes(key);
            }
            checks.push(Check::Leaving(key.to_string()));
            checks.extend(self.dependents_of(uid).into_iter().map(Check::Dependent));
        }
    }

    /// An object is gone.
    pub(crate) fn remove(&mut self, key: &str, uid: &str) -> Vec<Check> {
        self.owners.get_mut(uid).into_iter().for_each(|owner| owner.deleted_key = Some(key.into()));
        self.forget(key, uid)
    }

    /// An object is no longer listed. It may still exist, in a server that is no longer registered.
    pub(super) fn forget(&mut self, key: &str, uid: &str) -> Vec<Check> {
        let mut checks = Vec::new();
        let owners = self.dependents.remove(key).unwrap_or_default();
        self.bytes -= dependent_bytes(key, owners.len());
        for owner in owners {
            self.unlink(&owner, key, &mut checks);
        }
        self.waiting.remove(uid);
        if self.waiting_keys.remove(key) {
            self.bytes -= waiting_bytes(key);
        }
        self.allowance.set_bytes(self.bytes);
        checks.extend(self.dependents_of(uid).into_iter().map(Check::Dependent));
        checks
    }

    /// Removes the edge between an owner and a dependent.
    fn unlink(&mut self, uid: &str, key: &str, checks: &mut Vec<Check>) {
        let Some(owner) = self.owners.get_mut(uid) else { return };
        owner.blockers -= usize::from(owner.dependents.remove(key) == Some(true));
        if owner.dependents.is_empty() {
            self.bytes -= owner_bytes(&owner.reference, &owner.namespace);
            self.owners.remove(uid);
        }
        self.wake_waiting_owner(uid, checks);
    }

    /// Checks a waiting owner again once nothing blocks it.
    fn wake_waiting_owner(&self, uid: &str, checks: &mut Vec<Check>) {
        let key = self.waiting.get(uid).filter(|_| !self.is_blocked(uid));
        checks.extend(key.map(|key| Check::Leaving(key.to_string())));
    }

    /// Whether any dependent blocks the owner's deletion.
    fn is_blocked(&self, uid: &str) -> bool {
        self.owners.get(uid).is_some_and(|owner| owner.blockers > 0)
    }

    /// Whether a dependent in `namespace` refers to a custom object whose deletion was seen.
    pub(super) fn is_deleted(&self, reference: &OwnerReference, namespace: &str) -> bool {
        let key = self
            .owners
            .get(reference.uid.as_str())
            .and_then(|owner| keys::parse(owner.deleted_key.as_ref()?));
        let group = reference.api_version.split('/').next();
        key.is_some_and(|key| {
            key.name == reference.name
                && ["", namespace].contains(&key.namespace)
                && key.storage_prefix.split('/').next() == group
        })
    }

    /// Interns a UID.
    fn owner_uid(&self, uid: &str) -> Rc<str> {
        self.owners.get_key_value(uid).map_or_else(|| uid.into(), |(known, _)| known.clone())
    }

    /// An owner's reference and its dependents' namespace.
    pub(crate) fn owner(&self, uid: &str) -> Option<(OwnerReference, String)> {
        self.owners.get(uid).map(|owner| (owner.reference.clone(), owner.namespace.clone()))
    }

    /// The keys of an owner's dependents.
    pub(crate) fn dependents_of(&self, uid: &str) -> Vec<String> {
        let owner = self.owners.get(uid);
        owner.map_or_else(Vec::new, |owner| {
            owner.dependents.keys().map(|key| key.to_string()).collect()
        })
    }

    /// The keys of the owners that wait for their dependents.
    pub(super) fn waiting(&self) -> impl Iterator<Item = &str> {
        self.waiting.values().map(|key| &**key)
    }

    /// Whether one of these objects waits for dependents of its own or, as kube-controller-manager sees
    /// it, ever has.
    pub(crate) fn any_waits(&self, keys: &[String]) -> bool {
        keys.iter().any(|key| self.waiting_keys.contains(key.as_str()))
    }

    /// The keys of those dependents that an owner waits for.
    pub(crate) fn blocking(&self, uid: &str) -> Vec<String> {
        let dependents = self.owners.get(uid).map(|owner| owner.dependents.iter());
        let blocking = dependents.into_iter().flatten().filter(|(_, blocks)| **blocks);
        blocking.map(|(key, _)| key.to_string()).collect()
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};

    use super::*;

    fn put(graph: &mut Graph, key: &str, metadata: Value) -> Vec<Check> {
        let metadata = mainstay_json::from_value(metadata).expect("metadata");
        let mut checks = graph.put(key, "ns", &metadata);
        checks.sort();
        checks
    }

    fn owned_by(uid: &str, blocks: bool) -> Value {
        json!({"uid": "d", "ownerReferences": [
            {"apiVersion": "v1", "kind": "Pod", "name": uid, "uid": uid, "blockOwnerDeletion": blocks}]})
    }

    #[test]
    fn an_owner_is_looked_up_once_and_then_watched() {
        let mut graph = Graph::default();
        assert!(put(&mut graph, "o", json!({"uid": "o"})).is_empty());
        assert!(graph.is_empty());
        assert_eq!(put(&mut graph, "a", owned_by("o", false)), [Check::Owner("o".into())]);
        assert!(put(&mut graph, "a", owned_by("o", false)).is_empty(), "nothing new");
        put(&mut graph, "b", owned_by("o", false));
        assert_eq!(
            graph.remove("o", "o"),
            [Check::Dependent("a".into()), Check::Dependent("b".into())]
        );
        assert!(graph.remove("a", "d").is_empty());
        assert!(put(&mut graph, "b", json!({"uid": "d"})).is_empty());
        assert!(graph.is_empty() && !graph.knows("b"));
        assert_eq!(graph.bytes, 0);
    }

    #[test]
    fn a_graph_that_has_missed_an_object_stays_full() {
        let mut graph = Graph::new(Size::Bytes(2000));
        put(&mut graph, "a", owned_by("o", true));
        assert!(!graph.is_full());
        assert!(put(&mut graph, "b", owned_by("p", true)).is_empty());
        graph.remove("a", "d");
        assert!(graph.is_full() && graph.bytes == 0);
    }

    #[test]
    fn dependent_with_a_different_reference_is_checked() {
        let mut graph = Graph::default();
        put(&mut graph, "a", owned_by("o", false));
        let mut other = owned_by("o", false);
        other["ownerReferences"][0]["name"] = "x".into();
        assert_eq!(put(&mut graph, "b", other), [Check::Dependent("b".into())]);
    }

    #[test]
    fn an_owner_waits_for_those_that_block() {
        let mut graph = Graph::default();
        put(&mut graph, "a", owned_by("o", true));
        put(&mut graph, "b", owned_by("o", false));
        let leaving =
            json!({"uid": "o", "deletionTimestamp": "t", "finalizers": ["foregroundDeletion"]});
        let checks = put(&mut graph, "o", leaving.clone());
        let dependents = [Check::Dependent("a".into()), Check::Dependent("b".into())];
        assert_eq!(checks, [&dependents[..], &[Check::Leaving("o".into())]].concat());
        assert!(put(&mut graph, "o", leaving).is_empty(), "known");
        assert_eq!(graph.blocking("o"), ["a"]);
        assert_eq!(graph.remove("a", "d"), [Check::Leaving("o".into())]);
        assert!(graph.blocking("o").is_empty());
    }

    #[test]
    fn what_does_not_block_any_more_frees_its_owner() {
        let mut graph = Graph::default();
        put(&mut graph, "a", owned_by("o", true));
        let leaving =
            json!({"uid": "o", "deletionTimestamp": "t", "finalizers": ["foregroundDeletion"]});
        put(&mut graph, "o", leaving);
        assert_eq!(put(&mut graph, "a", owned_by("o", false)), [Check::Leaving("o".into())]);
        assert_eq!(put(&mut graph, "a", json!({"uid": "d"})), [Check::Leaving("o".into())]);
    }

    #[test]
    fn orphans_are_made_before_their_owner_goes() {
        let mut graph = Graph::default();
        put(&mut graph, "a", owned_by("o", true));
        let leaving = json!({"uid": "o", "deletionTimestamp": "t", "finalizers": ["orphan"]});
        assert_eq!(put(&mut graph, "o", leaving), [Check::Leaving("o".into())]);
        assert_eq!(graph.dependents_of("o"), ["a"]);
    }

    #[test]
    fn foreground_deletion_makes_a_constant_number_of_checks_per_dependent() {
        let mut graph = Graph::default();
        put(
            &mut graph,
            "o",
            json!({"uid": "o", "deletionTimestamp": "t", "finalizers": ["foregroundDeletion"]}),
        );
        for key in ["a", "b", "c"] {
            assert_eq!(put(&mut graph, key, owned_by("o", true)), [Check::Dependent(key.into())]);
        }
        assert!(graph.remove("a", "d").is_empty() && graph.remove("b", "d").is_empty());
        assert!(graph.is_blocked("o"));
        assert_eq!(graph.remove("c", "d"), [Check::Leaving("o".into())]);
    }

    #[test]
    fn an_object_that_has_waited_counts_until_it_is_gone() {
        let mut graph = Graph::default();
        let keys = ["/k".to_owned()];
        for finalizers in [json!([FOREGROUND_FINALIZER, "other"]), json!(["other"])] {
            put(
                &mut graph,
                "/k",
                json!({"uid": "u", "deletionTimestamp": "t", "finalizers": finalizers}),
            );
            assert!(graph.any_waits(&keys) && !graph.is_empty());
        }
        assert_eq!(graph.waiting().count(), 0);
        graph.remove("/k", "u");
        assert!(!graph.any_waits(&keys) && graph.is_empty());
    }
}
