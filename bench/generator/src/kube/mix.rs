//! Which requests a load consists of, and how often each: built in by name, or from a file.

use std::collections::BTreeMap;
use std::path::Path;

use serde::Deserialize;

use super::resource_load::named_loads;

/// What a client may do next.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd)]
#[serde(rename_all = "kebab-case")]
pub enum Action {
    /// Update the Lease of a node, as its kubelet does every ten seconds.
    Lease,
    /// Patch the conditions of a node's status, as its kubelet does.
    NodeStatus,
    /// Update a ConfigMap of 512 bytes.
    ConfigMap,
    /// Read a pod.
    GetPod,
    /// List all pods of a namespace.
    ListPods,
    /// The same, accepting gzip, which is client-go's default.
    CompressedPods,
    /// List the first 500 of them, as kubectl and informers begin.
    PageOfPods,
    /// List the pods of one node, as its kubelet does when it starts.
    PodsOfNode,
    /// List as many by a label.
    PodsWithLabel,
    /// The first 500 pods as a table, as `kubectl get` requests them.
    TableOfPods,
    /// The metadata of all pods in protobuf, as the garbage collector lists them.
    MetadataOfPods,
    /// Watch all pods until the initial events end, as informers do (KEP-3157).
    StreamPods,
    /// Post an Event about a pod, as schedulers and kubelets do.
    Event,
    /// Patch the count of an Event that has happened again.
    EventRepeat,
    /// The life of a pod: create, bind, patch its status, delete.
    Pod,
}

impl Action {
    /// The actions that need existing pods.
    #[cfg(test)]
    pub(crate) const READ_PODS: [Self; 9] = [
        Self::GetPod,
        Self::ListPods,
        Self::CompressedPods,
        Self::PageOfPods,
        Self::PodsOfNode,
        Self::PodsWithLabel,
        Self::TableOfPods,
        Self::MetadataOfPods,
        Self::StreamPods,
    ];
}

/// A load.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub struct Mix {
    /// Its name in reports.
    pub name: String,
    /// What clients do, by weight.
    pub actions: BTreeMap<Action, u32>,
    /// Watches that each node holds, as a kubelet does: its pods, itself, services, and Secrets and
    /// ConfigMaps by name.
    #[serde(default)]
    pub watches_per_node: usize,
    /// Watchers of all ConfigMaps. If there are any, their events are the measured operations.
    #[serde(default)]
    pub watchers: usize,
    /// Watchers of the Leases of all nodes; a cluster has one, its node lifecycle controller.
    #[serde(default)]
    pub lease_watchers: usize,
    /// Speak protobuf, as kubelets and controllers do, and not JSON.
    #[serde(default)]
    pub protobuf: bool,
    /// Each client is one node, with a certificate and a connection of its own. Watches stay the administrator's.
    #[serde(default)]
    pub as_nodes: bool,
}

/// The largest weight: the sum of all stays far from overflowing.
const WEIGHT_MAX: u32 = 1_000_000;
/// The largest mix file: a few lines are enough.
const FILE_BYTES_MAX: u64 = 64 * 1024;

impl Mix {
    /// The mix that is built in under this name, or the one in the file of this name.
    ///
    /// # Errors
    /// Says what is built in, or what is wrong with the file.
    pub fn find(name: &str) -> Result<Self, String> {
        if let Some(plain) =
            name.strip_suffix("-protobuf").filter(|_| Self::BUILT_IN.contains(&name))
        {
            return Ok(Self { name: format!("kube-{name}"), protobuf: true, ..Self::find(plain)? });
        }
        let title = format!("kube-{name}");
        let plain = |action| Self::of(&title, &[(action, 1)]);
        Ok(match name {
            "lease" => plain(Action::Lease),
            "lease-watched" => Self { lease_watchers: 1, ..plain(Action::Lease) },
            "node-status" => plain(Action::NodeStatus),
            "configmap" => plain(Action::ConfigMap),
            "get" => plain(Action::GetPod),
            "list" => plain(Action::ListPods),
            "list-gzip" => Self { protobuf: true, ..plain(Action::CompressedPods) },
            "page" => plain(Action::PageOfPods),
            "list-node" => Self { protobuf: true, ..plain(Action::PodsOfNode) },
            "list-label" => Self { protobuf: true, ..plain(Action::PodsWithLabel) },
            "list-metadata" => plain(Action::MetadataOfPods),
            "list-stream" => Self { protobuf: true, ..plain(Action::StreamPods) },
            "table" => plain(Action::TableOfPods),
            "events" => plain(Action::Event),
            "event-repeats" => plain(Action::EventRepeat),
            "pods" => plain(Action::Pod),
            // A Lease every 10 s and a status every 5 minutes.
            "nodes" => Self {
                watches_per_node: 18,
                ..Self::of(&title, &[(Action::Lease, 30), (Action::NodeStatus, 1)])
            },
            "kubelets" => {
                Self { as_nodes: true, protobuf: true, lease_watchers: 1, ..plain(Action::Lease) }
            }
            "watch" => Self { watchers: 100, ..plain(Action::ConfigMap) },
            _ => return Self::read(Path::new(name)),
        })
    }

    /// The names that [`Mix::find`] knows.
    pub(crate) const BUILT_IN: [&str; 23] = [
        "lease",
        "lease-watched",
        "node-status",
        "configmap",
        "get",
        "list",
        "page",
        "list-gzip",
        "list-node",
        "list-label",
        "list-metadata",
        "list-stream",
        "table",
        "events",
        "event-repeats",
        "pods",
        "nodes",
        "kubelets",
        "watch",
        "lease-protobuf",
        "lease-watched-protobuf",
        "get-protobuf",
        "list-protobuf",
    ];

    pub fn of(name: &str, actions: &[(Action, u32)]) -> Self {
        let actions = actions.iter().copied().collect();
        Self {
            name: name.to_owned(),
            actions,
            watches_per_node: 0,
            watchers: 0,
            lease_watchers: 0,
            protobuf: false,
            as_nodes: false,
        }
    }

    fn read(path: &Path) -> Result<Self, String> {
        let loads = Vec::from_iter(named_loads().map(|(name, _)| name));
        let known = [&Self::BUILT_IN[..], &loads].concat().join(", ");
        let failed = |reason: &dyn std::fmt::Display| {
            format!(
                "{} is neither a built-in mix ({known}) nor a file of one: {reason}",
                path.display()
            )
        };
        let text =
            mainstay_text::read_at_most(path, FILE_BYTES_MAX).map_err(|error| failed(&error))?;
        let mix = serde_json::from_str(&text).map_err(|error| error.to_string());
        let checked = mix.and_then(|mix: Self| mix.check().map(|()| mix));
        checked.map_err(|error| format!("{}: {error}", path.display()))
    }

    fn check(&self) -> Result<(), String> {
        if self.actions.values().all(|weight| *weight == 0) {
            return Err("no action has a weight".to_owned());
        }
        if self.actions.values().any(|weight| *weight > WEIGHT_MAX) {
            return Err(format!("a weight is over {WEIGHT_MAX}"));
        }
        if self.watchers > 0 && !self.actions.contains_key(&Action::ConfigMap) {
            return Err("watchers see ConfigMaps, and no action writes any".to_owned());
        }
        if self.protobuf && self.has(&[Action::ConfigMap]) {
            return Err("ConfigMaps are updated as JSON only".to_owned());
        }
        Ok(())
    }

    /// The action at `point` of the cumulative weights. `point` must be below their sum.
    #[must_use]
    pub fn at(&self, mut point: u64) -> Action {
        for (action, weight) in &self.actions {
            match point.checked_sub(u64::from(*weight)) {
                None => return *action,
                Some(rest) => point = rest,
            }
        }
        unreachable!("a point beyond the sum of weights")
    }

    /// The sum of all weights.
    #[must_use]
    #[cfg(test)]
    pub(crate) fn total(&self) -> u64 {
        self.actions.values().map(|weight| u64::from(*weight)).sum()
    }

    /// Whether any of these actions is part of it.
    #[must_use]
    pub fn has(&self, actions: &[Action]) -> bool {
        actions.iter().any(|action| self.actions.get(action).is_some_and(|weight| *weight > 0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn built_in_mixes_are_whole() {
        for name in Mix::BUILT_IN {
            let mix = Mix::find(name).unwrap();
            assert!(mix.total() > 0);
            assert_eq!(mix.check(), Ok(()));
            assert_eq!(mix.name, format!("kube-{name}"));
        }
        let error = Mix::find("no-such-mix").unwrap_err();
        assert!(error.contains("lease, lease-watched"), "{error}");
    }

    #[test]
    fn actions_come_by_weight() {
        let mix = Mix::of("x", &[(Action::Lease, 3), (Action::GetPod, 0), (Action::Pod, 2)]);
        let drawn: Vec<Action> = (0..mix.total()).map(|point| mix.at(point)).collect();
        assert_eq!(drawn, [[Action::Lease; 3].as_slice(), &[Action::Pod; 2]].concat());
    }

    #[test]
    fn a_file_is_checked() {
        for (text, expected) in [
            (r#"{"name":"a","actions":{"lease":1}}"#, None),
            (r#"{"name":"a","actions":{}}"#, Some("no action has a weight")),
            (r#"{"name":"a","actions":{"sleep":1}}"#, Some("unknown variant")),
            (r#"{"name":"a","actions":{"lease":1},"watchers":2}"#, Some("watchers see ConfigMaps")),
            (r#"{"name":"a","actions":{"config-map":1},"protobuf":true}"#, Some("as JSON only")),
        ] {
            let parsed: Result<Mix, String> =
                serde_json::from_str(text).map_err(|error| error.to_string());
            let error = parsed.and_then(|mix| mix.check()).err();
            match expected {
                Some(expected) => assert!(error.unwrap().contains(expected), "{text}"),
                None => assert_eq!(error, None),
            }
        }
    }
}
