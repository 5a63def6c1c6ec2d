//! The built-in loads. Each is the concatenation of an object's file and its requests.

use super::load::{ResourceLoad, Watched};
use crate::kube::mix::{Action, Mix};
use crate::kube::watchers::STAMP_MARKER;

const POD: &str = include_str!("built_in/pod.yaml");
const SMALL_POD: &str = include_str!("built_in/small-pod.yaml");
const EVENT: &str = include_str!("built_in/event.yaml");

/// The everyday requests of controllers, GitOps tools and people.
pub const EVERYDAY: [(&str, [&str; 2]); 12] = [
    ("pod-create", [POD, "requests: [{verb: create}]"]),
    ("pod-status", [POD, include_str!("built_in/pod-status.yaml")]),
    ("apply-deployment", [include_str!("built_in/apply-deployment.yaml"), ""]),
    ("apply-custom", [include_str!("built_in/apply-custom.yaml"), ""]),
    (
        "pods-by-label",
        [POD, "requests: [{verb: list, labelSelector: 'app=app-{{group}}', expect: '[{'}]"],
    ),
    ("pods-table", [POD, "requests: [{verb: list, accept: table, expect: cells}]"]),
    ("pods-metadata", [POD, "requests: [{verb: list, accept: metadata, expect: '{{namespace}}'}]"]),
    ("pods-protobuf", [POD, "requests: [{verb: list, accept: protobuf, expect: '{{namespace}}'}]"]),
    ("pods-json", [POD, "requests: [{verb: list, expect: '[{'}]"]),
    ("pod-watch", [POD, include_str!("built_in/pod-watch.yaml")]),
    ("pod-events", [POD, include_str!("built_in/pod-events.yaml")]),
    ("lease-rebuilt", [include_str!("built_in/lease-rebuilt.yaml"), ""]),
];

/// The load of Kubernetes' write-throughput test, and the number of its pods.
pub const WRITE_THROUGHPUT: (&str, u64) = ("write-throughput", 10_000);

/// All built-in load files by name.
pub(crate) fn named_loads() -> impl Iterator<Item = (&'static str, [&'static str; 2])> {
    EVERYDAY.into_iter().chain([
        // Each deletion needs a creation, which is half of the operations.
        ("pod-delete", [include_str!("built_in/pod-delete.yaml"), ""]),
        (WRITE_THROUGHPUT.0, [include_str!("built_in/write-throughput.yaml"), ""]),
    ])
}

/// The load file of an action of a mix. It has one set of objects and one operation.
fn file_of(action: Action, is_protobuf: bool) -> String {
    let pods = |requests| [SMALL_POD, requests];
    // A list that is not empty has this near its start, whoever's pod is the first.
    let item = if is_protobuf { "{{namespace}}" } else { "[{" };
    let list =
        |options| format!("{SMALL_POD}requests: [{{verb: list, {options}expect: '{item}'}}]");
    let parts = match action {
        Action::Lease => [include_str!("built_in/lease.yaml"), ""],
        Action::NodeStatus => [include_str!("built_in/node-status.yaml"), ""],
        Action::ConfigMap => [include_str!("built_in/config-map.yaml"), ""],
        Action::GetPod => pods("requests: [{verb: get, pick: any}]"),
        Action::ListPods => return list(""),
        Action::CompressedPods => return list("gzip: true, "),
        Action::PageOfPods => return list("name: page, limit: 500, "),
        Action::PodsOfNode => pods(include_str!("built_in/pods-of-node.yaml")),
        Action::PodsWithLabel => pods(include_str!("built_in/pods-with-label.yaml")),
        Action::TableOfPods => {
            pods("requests: [{verb: list, accept: table, limit: 500, expect: cells}]")
        }
        Action::MetadataOfPods => pods(
            "requests: [{verb: list, accept: metadata, resourceVersion: '0', expect: '{{namespace}}'}]",
        ),
        Action::StreamPods => {
            pods("requests: [{verb: stream, name: list, expect: '{{namespace}}'}]")
        }
        Action::Event => {
            [EVENT, "naming: serial\nrequests: [{verb: create, name: event, pick: any}]"]
        }
        Action::EventRepeat => [EVENT, include_str!("built_in/event-repeat.yaml")],
        Action::Pod => [include_str!("built_in/pod-life.yaml"), ""],
    };
    parts.concat()
}

impl ResourceLoad {
    /// Joins the load files of a mix's actions. Actions on the same objects share them.
    pub fn of_mix(mix: &Mix) -> Self {
        let mut watched = Watched {
            set: 0,
            accept: super::load::Accept::Json,
            group_selector: None,
            stamp_marker: STAMP_MARKER,
        };
        let mut actions = mix.actions.clone();
        actions.retain(|_, weight| *weight > 0);
        // The watches need these objects even if no action writes them.
        for (action, watches) in
            [(Action::NodeStatus, mix.watches_per_node), (Action::ConfigMap, mix.watchers)]
        {
            if watches > 0 {
                actions.entry(action).or_insert(0);
            }
        }
        let mut sets = Vec::new();
        let mut operations = Vec::new();
        for (action, weight) in actions {
            let mut part =
                Self::parse("", &file_of(action, mix.protobuf)).expect("tested to be valid");
            let set = part.sets.remove(0);
            let mut operation = part.operations.remove(0);
            operation.weight = weight;
            operation.set = sets.iter().position(|known| *known == set).unwrap_or_else(|| {
                sets.push(set);
                sets.len() - 1
            });
            if action == Action::ConfigMap {
                watched.set = operation.set;
            }
            operations.push(operation);
        }
        Self { mix: mix.clone(), setup: Vec::new(), sets, operations, watched, http1: false }
    }
}

#[cfg(test)]
mod tests {
    use super::super::template::{Template, Values};
    use super::*;
    use crate::kube::objects;
    use crate::kube::resource_load::expected_bodies as expected;
    use crate::kube::scope::Scope;
    use crate::load::random::Random;
    use time::OffsetDateTime;

    #[test]
    fn built_in_loads_are_valid() {
        for (name, _) in named_loads() {
            assert_eq!(ResourceLoad::find(name).unwrap().unwrap().mix.name, format!("kube-{name}"));
        }
        for name in Mix::BUILT_IN {
            assert!(ResourceLoad::find(name).unwrap().is_none());
            assert!(!ResourceLoad::of_mix(&Mix::find(name).unwrap()).operations.is_empty());
        }
    }

    #[test]
    fn actions_on_the_same_objects_share_them() {
        let actions = Action::READ_PODS.into_iter().chain([Action::Pod]);
        let actions = actions.map(|action| (action, 1)).collect();
        let load = ResourceLoad::of_mix(&Mix { actions, ..Mix::find("get").unwrap() });
        assert_eq!((load.sets.len(), load.operations.len()), (2, 10));
    }

    /// Figures of different versions are comparable only while the bytes stay the same.
    #[test]
    fn mixes_send_the_same_bodies_in_every_version() {
        let scope = Scope::default();
        let without_times = |text: String| {
            let is_time = |piece: &str| piece.ends_with('Z') && piece.contains(':');
            text.split('"').filter(|piece| !is_time(piece)).collect::<Vec<_>>().join("\"")
        };
        let node = objects::node_name(61);
        let pod = "bench-0000061";
        let owner = objects::owner_reference("Node", &node, "5b1c0f4e-8d0a-4a57-9f3e-2f6f0b7d9a11");
        let patch = objects::node_status_patch(OffsetDateTime::now_utc());
        let life = [expected::binding("x", &node), expected::pod_status_patch()];
        for (mix, name, object, requests) in [
            ("lease", &node[..], expected::lease(61), &[][..]),
            ("node-status", &node, expected::node(61), &[patch]),
            ("configmap", pod, expected::config_map(61), &[]),
            ("get", pod, expected::pod(pod, Some(&expected::node_of_pod(61))), &[]),
            ("events", "x", expected::event("x", pod), &[]),
            ("event-repeats", pod, expected::event(pod, pod), &[expected::event_patch(1)]),
            ("pods", "x", expected::pod("x", None), &life),
        ] {
            let load = ResourceLoad::of_mix(&Mix::find(mix).unwrap());
            let namespace =
                if mix == "lease" { objects::LEASE_NAMESPACE } else { &scope.namespace };
            let values = Values { name, namespace, owner: &owner, ..Values::of(&scope, 61) };
            let render =
                |template: &Template| without_times(template.render(&values, &mut Random::new(1)));
            for text in requests.iter().chain([&object]) {
                assert!(serde_json::from_str::<serde_json::Value>(text).is_ok(), "{text}");
            }
            assert_eq!(render(&load.sets[0].object), without_times(object), "{mix}");
            let operation = &load.operations[0];
            for (index, body) in requests.iter().enumerate() {
                let request = &operation.requests[index + usize::from(operation.creates())];
                assert_eq!(render(&request.body), without_times(body.clone()), "{mix}");
            }
        }
    }
}
