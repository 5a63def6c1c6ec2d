//! Which objects come back, in which form, and in which order.
//!
//! Dependents come before their owners and data before workloads, so that no controller replaces what is
//! still to come. Owner references are added last, since they need the new uids.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::fmt;

use mainstay_json::Value;
use mainstay_machinery::object::{self, Object};

use crate::history::manifest::{make_applicable, remove};

/// Owner references may form a cycle.
const DEEPEST_OWNER: usize = 16;

pub(super) struct Item {
    pub(super) old: Value,
    /// What is created.
    pub(super) new: Value,
    /// Whether it is a pod of a StatefulSet whose pods have different versions, or an outdated one.
    keeps_version: bool,
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub(super) fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

/// Whether `whole` has every field of `part`. The server adds others. The parser has bounded the depth.
fn contains(whole: &Value, part: &Value) -> bool {
    match part.as_object() {
        Some(fields) => fields.iter().all(|(name, value)| contains(&whole[name.as_str()], value)),
        None => whole == part,
    }
}

impl fmt::Display for Item {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}/{}", self.kind().1.to_lowercase(), self.name().escape_debug())
    }
}

impl Item {
    pub(super) fn of(old: Object) -> Item {
        let mut new = old.clone();
        make_applicable(&mut new);
        let mut item = Item { old: Value::Object(old), new: Value::Null, keeps_version: false };
        let names_node = |manager: &Value| !manager["fieldsV1"]["f:spec"]["f:nodeName"].is_null();
        if item.kind() == ("v1", "Pod")
            && !list(&item.old["metadata"]["managedFields"]).any(names_node)
        {
            // The scheduler has chosen the node, which may be gone or full. A binding has no field manager.
            remove(&mut new, &["spec"], &["nodeName"]);
        }
        if item.is_finished_job() {
            // It would run again before it has its status.
            object::map_mut(&mut new, "spec").insert("suspend", true.into());
        }
        item.new = Value::Object(new);
        item
    }

    pub(super) fn kind(&self) -> (&str, &str) {
        (text(&self.old["apiVersion"]), text(&self.old["kind"]))
    }

    pub(super) fn name(&self) -> &str {
        text(&self.old["metadata"]["name"])
    }

    pub(super) fn uid(&self) -> &str {
        text(&self.old["metadata"]["uid"])
    }

    pub(super) fn owners(&self) -> impl Iterator<Item = &Value> {
        list(&self.old["metadata"]["ownerReferences"])
    }

    /// Whether `current` is another object of this name, and lacks some of this one's content.
    pub(super) fn is_replaced_by(&self, current: &Value) -> bool {
        let is_content = |name: &str| !["apiVersion", "kind", "metadata", "status"].contains(&name);
        let mut fields = self.new.as_object().into_iter().flat_map(|fields| fields.iter());
        current["metadata"]["uid"] != self.uid()
            && current["apiVersion"] == self.old["apiVersion"]
            && !self.is_finished_job()
            && fields
                .any(|(name, value)| is_content(name) && !contains(&current[name.as_str()], value))
    }

    pub(super) fn is_finished_job(&self) -> bool {
        let is_final = |one: &Value| {
            one["status"] == "True" && matches!(text(&one["type"]), "Complete" | "Failed")
        };
        self.kind() == ("batch/v1", "Job") && list(&self.old["status"]["conditions"]).any(is_final)
    }

    /// Whether it is a StatefulSet in the middle of a rollout.
    pub(super) fn is_rolling_out(&self) -> bool {
        let status = &self.old["status"];
        self.kind() == ("apps/v1", "StatefulSet")
            && status["currentRevision"] != status["updateRevision"]
    }

    /// The reference to its controller, if it runs one version of that controller's template.
    pub(super) fn workload(&self) -> Option<&Value> {
        let is_version = matches!(self.kind(), ("v1", "Pod") | ("apps/v1", "ReplicaSet"));
        self.owners().find(|owner| is_version && owner["controller"] == true)
    }

    /// Why it does not come back.
    pub(super) fn omission(&self) -> Option<&'static str> {
        let is_owned_by = |kind: &str| self.owners().any(|owner| owner["kind"] == kind);
        let is_controlled = self.owners().any(|owner| owner["controller"] == true);
        match self.kind() {
            _ if !self.old["metadata"]["deletionTimestamp"].is_null() => {
                Some("it was being deleted")
            }
            ("v1", "Pod")
                if matches!(text(&self.old["status"]["phase"]), "Succeeded" | "Failed") =>
            {
                Some("it had finished")
            }
            ("v1", "Pod") if self.keeps_version => None,
            ("v1", "Pod") if is_controlled || is_owned_by("Job") || is_owned_by("Node") => {
                Some("its owner makes it")
            }
            (_, "ResourceClaim" | "PersistentVolumeClaim")
                if is_controlled && is_owned_by("Pod") =>
            {
                Some("it ended with its pod, and a new pod gets its own")
            }
            (_, "PodCertificateRequest") => Some("the kubelet makes it"),
            (_, "EndpointSlice") if is_owned_by("Service") || is_owned_by("Endpoints") => {
                Some("its owner makes it")
            }
            _ => None,
        }
    }

    fn stage(&self) -> u8 {
        match self.kind() {
            ("v1", "ServiceAccount") => 0,
            ("v1", "Secret" | "ConfigMap" | "PersistentVolumeClaim") => 1,
            ("v1", "Service") | ("rbac.authorization.k8s.io/v1", _) | (_, "NetworkPolicy") => 2,
            // They would refuse or change objects from before their time.
            ("v1", "ResourceQuota" | "LimitRange") => 4,
            _ => 3,
        }
    }
}

/// The objects of a namespace in the order of their creation, without Events.
pub(super) fn items(objects: Vec<Object>) -> Vec<Item> {
    let mut items: Vec<Item> =
        objects.into_iter().map(Item::of).filter(|item| item.kind() != ("v1", "Event")).collect();
    hold_rollouts(&mut items);
    let owner_of =
        |item: &Item| Some((item.uid().to_owned(), text(&item.owners().next()?["uid"]).to_owned()));
    let owners: HashMap<String, String> = items.iter().filter_map(owner_of).collect();
    let depth = |item: &Item| {
        std::iter::successors(owners.get(item.uid()), |uid| owners.get(*uid))
            .take(DEEPEST_OWNER)
            .count()
    };
    items.sort_by_cached_key(|item| (item.stage(), Reverse(depth(item)), item.to_string()));
    items
}

/// Keeps StatefulSets from finishing a rollout that a partition, `OnDelete` or a failing pod has held back.
fn hold_rollouts(items: &mut [Item]) {
    for number in 0..items.len() {
        if !items[number].is_rolling_out() {
            continue;
        }
        let uid = items[number].uid().to_owned();
        for item in items.iter_mut() {
            let is_owned = item.owners().any(|owner| owner["uid"] == uid.as_str());
            item.keeps_version |= is_owned;
        }
    }
}
