//! Checks that the fast path for node conditions stores the same bytes as an ordinary patch.

use std::rc::Rc;

use bytes::Bytes;
use mainstay_access::authn::User;
use mainstay_admission::Settings;
use mainstay_admission::plugins::Enabled;
use mainstay_kube_base::catalog::{Target, kinds};
use mainstay_kube_base::storage::{Stored, Write};
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::codec::Format;
use mainstay_machinery::request::options::DeleteOptions;
use mainstay_machinery::schema::Schema;
use mainstay_machinery::value;
use mainstay_test_support::wait::done;
use proptest::prelude::*;

use super::super::tests::{World, later};
use crate::registry::patch::PatchKind;

const NODE: &str = r#"{"metadata": {"name": "x", "labels": {"b": "2", "a": "1"}, "annotations": {"a": "<}>"}}, "spec": {"podCIDR": "10.1.0.0/24"},
    "status": {"capacity": {"cpu": "8", "memory": "32Gi"}, "images": [{"names": ["a]}\"", "b"], "sizeBytes": 12}],
    "conditions": [
        {"type": "MemoryPressure", "status": "False", "reason": "Fine", "message": "said \"so\"", "lastHeartbeatTime": OLD},
        {"type": "DiskPressure", "status": "False", "lastHeartbeatTime": OLD, "lastTransitionTime": OLD},
        {"type": "example.com/a-b", "status": "Unknown", "lastHeartbeatTime": OLD, "lastTransitionTime": OLD},
        {"type": "Ready", "status": "True", "reason": "KubeletReady", "message": "ok", "lastHeartbeatTime": OLD, "lastTransitionTime": OLD}
    ]}}"#;
const TYPES: [&str; 4] = ["MemoryPressure", "DiskPressure", "example.com/a-b", "Ready"];

/// Puts times and the stored order of all conditions into a body.
fn written(text: &str) -> String {
    let order = TYPES.map(|name| format!(r#"{{"type":"{name}"}}"#)).join(",");
    text.replace("OLD", "\"2023-11-14T22:10:00Z\"")
        .replace("LAST", "\"2023-11-14T22:15:00Z\"")
        .replace("NEW", "\"2023-11-14T22:20:00Z\"")
        .replace("ORDER", &format!(r#""$setElementOrder/conditions":[{order}]"#))
}

/// A patch with these members of all conditions.
fn of_all(members: &str) -> String {
    let conditions = TYPES.map(|name| format!(r#"{{{members},"type":"{name}"}}"#)).join(",");
    format!(r#"{{"status":{{ORDER,"conditions":[{conditions}]}}}}"#)
}

struct Node {
    world: World,
    target: Target,
    seconds: u64,
}

impl Node {
    fn new(object: &str) -> Node {
        let world = World::new();
        world.create("", "nodes", serde_json::from_str(&written(object)).unwrap()).unwrap();
        let target = Target { subresource: "status".into(), ..world.target("", "nodes", "x") };
        Node { world, target, seconds: 0 }
    }

    /// A node whose kubelet already owns all its timestamps.
    fn settled() -> Node {
        let mut node = Node::new(NODE);
        assert!(
            !node
                .patch("kubelet", &of_all(r#""lastHeartbeatTime":LAST,"lastTransitionTime":LAST"#))
        );
        node
    }

    fn stored(&self) -> Stored {
        done(self.world.0.storage.get(self.target.key().as_bytes())).unwrap().0.unwrap()
    }

    fn context(&self, manager: &str) -> WriteContext {
        let mut context = self.world.context();
        context.field_manager = manager.to_owned();
        context.now = later(self.seconds);
        context
    }

    /// The bytes and warnings of an ordinary patch.
    fn ordinary(&self, body: &str, context: WriteContext) -> Result<(Bytes, Vec<String>), String> {
        let patch =
            self.world.0.patch(&self.target, PatchKind::Strategic, body.as_bytes(), &context);
        match done(patch) {
            Ok(saved) => Ok((value::encode(&saved.object), context.warnings.take())),
            Err(error) => Err(error.status().message.clone()),
        }
    }

    /// Sends a patch one second after the last. Returns whether it took the fast path.
    fn patch(&mut self, manager: &str, body: &str) -> bool {
        self.patch_as(body, |node| node.context(manager))
    }

    fn patch_as(&mut self, body: &str, context: impl Fn(&Node) -> WriteContext) -> bool {
        self.seconds += 1;
        let body = written(body);
        let before = self.stored();
        let mut dry = context(self);
        dry.options.dry_run = true;
        let expected = self.ordinary(&body, dry);
        let registry = &self.world.0;
        let own = context(self);
        let renewing =
            registry.renew_by_patch(&self.target, PatchKind::Strategic, body.as_bytes(), &own);
        match done(renewing).unwrap() {
            Some(renewed) => {
                assert_eq!(Ok((renewed.value.clone(), own.warnings.take())), expected, "{body}");
                assert_eq!(
                    renewed.value == before.value,
                    renewed.revision == before.revision,
                    "{body}"
                );
                assert_eq!(renewed, self.stored());
                true
            }
            None => {
                assert_eq!(before, self.stored(), "{body}");
                drop(self.ordinary(&body, own));
                false
            }
        }
    }
}

#[test]
fn new_times_take_the_fast_path() {
    for body in [
        &of_all(r#""lastHeartbeatTime":NEW"#),
        &of_all(r#""lastHeartbeatTime":NEW"#).replace("ORDER,", ""),
        &of_all(r#""lastHeartbeatTime":NEW,"lastTransitionTime":NEW"#),
        &of_all(r#""lastHeartbeatTime":NEW,"lastTransitionTime":LAST"#),
        r#"{"status":{"conditions":[{"type":"Ready","status":"True","reason":"KubeletReady","message":"ok","lastHeartbeatTime":NEW}]}}"#,
        r#"{"status":{ORDER,"conditions":[{"lastHeartbeatTime":NEW,"type":"DiskPressure"},{"type":"Ready","lastTransitionTime":NEW}]}}"#,
        r#" {"status" : {"conditions": [{"lastHeartbeatTime": NEW, "type": "example.com/a-b"} ] } } "#,
        r#"{"status":{"conditions":[{"type":"DiskPressure"},{"lastHeartbeatTime":NEW,"type":"Ready"}]}}"#,
    ] {
        let mut node = Node::settled();
        assert!(node.patch("kubelet", body), "{body}");
        assert!(node.patch("kubelet", body), "nothing is new: {body}");
        // The result qualifies for the fast path again.
        assert!(node.patch("kubelet", &of_all(r#""lastHeartbeatTime":OLD"#)), "{body}");
    }
}

#[test]
fn no_op_patch_is_not_written() {
    for conditions in
        ["", r#"{"type":"Ready"}"#, r#"{"lastHeartbeatTime":LAST,"type":"Ready","status":"True"}"#]
    {
        for order in ["", "ORDER,"] {
            let mut node = Node::settled();
            let before = node.stored();
            let body = format!(r#"{{"status":{{{order}"conditions":[{conditions}]}}}}"#);
            assert!(node.patch("kubelet", &body) && node.patch("another", &body), "{body}");
            assert_eq!(node.stored(), before, "{body}");
        }
    }
}

/// Go's zero time, and the last and first representable times.
#[test]
fn odd_times_are_stored_alike() {
    for time in ["0001-01-01T00:00:00Z", "9999-12-31T23:59:59Z", "0000-01-01T00:00:00Z"] {
        Node::settled().patch("kubelet", &of_all(&format!(r#""lastHeartbeatTime":"{time}""#)));
    }
}

#[test]
fn other_patches_take_the_ordinary_path() {
    let conditions = [
        // Changes other than times.
        r#"{"lastHeartbeatTime":NEW,"type":"Ready","status":"False"}"#,
        r#"{"lastHeartbeatTime":NEW,"type":"Ready","status":true}"#,
        r#"{"lastHeartbeatTime":NEW,"type":"Ready","reason":"Other"}"#,
        r#"{"lastHeartbeatTime":NEW,"type":"DiskPressure","reason":"New"}"#,
        r#"{"lastHeartbeatTime":NEW,"type":"Ready","unknown":"1"}"#,
        r#"{"lastHeartbeatTime":NEW,"type":"Ready","reason":null}"#,
        // Invalid or non-canonical times.
        r#"{"lastHeartbeatTime":null,"type":"Ready"}"#,
        r#"{"lastHeartbeatTime":1700000000,"type":"Ready"}"#,
        r#"{"lastHeartbeatTime":"","type":"Ready"}"#,
        r#"{"lastHeartbeatTime":"yesterday at midnight","type":"Ready"}"#,
        r#"{"lastHeartbeatTime":"2023-11-31T22:20:00Z","type":"Ready"}"#,
        r#"{"lastHeartbeatTime":"2023-11-14T22:20:00.5Z","type":"Ready"}"#,
        r#"{"lastHeartbeatTime":"2023-11-14T23:20:00+01:00","type":"Ready"}"#,
        r#"{"lastHeartbeatTime":"2023-11-14T22:20:0\u0030Z","type":"Ready"}"#,
        // Missing, repeated or reordered conditions.
        r#"{"lastHeartbeatTime":NEW,"type":"Other"}"#,
        r#"{"lastHeartbeatTime":NEW,"type":"Read\u0079"}"#,
        r#"{"lastHeartbeatTime":NEW,"type":null}"#,
        r#"{"lastHeartbeatTime":NEW}"#,
        r#"{"lastHeartbeatTime":NEW,"type":"Ready"},{"lastTransitionTime":NEW,"type":"Ready"}"#,
        r#"{"lastHeartbeatTime":NEW,"type":"Ready"},{"lastHeartbeatTime":NEW,"type":"DiskPressure"}"#,
        r#"{"lastHeartbeatTime":NEW,"type":"Ready"},null"#,
        r#""Ready""#,
        // Duplicate fields.
        r#"{"lastHeartbeatTime":NEW,"lastHeartbeatTime":NEW,"type":"Ready"}"#,
        r#"{"lastHeartbeatTime":NEW,"type":"Ready","type":"Ready"}"#,
        r#"{"lastHeartbeatTime":NEW,"type":"DiskPressure","type":"Ready"}"#,
        // Directives.
        r#"{"$patch":"delete","type":"Ready"}"#,
        r#"{"$patch":"replace"},{"lastHeartbeatTime":NEW,"type":"Ready"}"#,
        r#"{"$patch":"replace","lastHeartbeatTime":NEW,"type":"Ready"}"#,
        r#"{"$retainKeys":["lastHeartbeatTime","type"],"lastHeartbeatTime":NEW,"type":"Ready"}"#,
    ];
    let status = [
        r#""#,
        r#"ORDER"#,
        r#""conditions":null"#,
        r#""conditions":{"lastHeartbeatTime":NEW,"type":"Ready"}"#,
        r#""conditions":[READY],"conditions":[READY]"#,
        r#""conditions":[READY],"phase":"Running""#,
        r#""conditions":[READY],"addresses":[{"type":"Hostname","address":"x"}]"#,
        r#""$patch":"replace","conditions":[READY]"#,
        r#""$retainKeys":["conditions"],"conditions":[READY]"#,
        r#""$deleteFromPrimitiveList/volumesInUse":["a"],"conditions":[READY]"#,
        r#""$setElementOrder/addresses":[],"conditions":[READY]"#,
        r#""$setElementOrder/conditions":[],"conditions":[READY]"#,
        r#""$setElementOrder/conditions":null,"conditions":[READY]"#,
        r#""$setElementOrder/conditions":[{"type":"Ready"}],"conditions":[READY]"#,
        r#""$setElementOrder/conditions":[{"type":"Ready"},{"type":"example.com/a-b"},{"type":"DiskPressure"},{"type":"MemoryPressure"}],"conditions":[READY]"#,
        r#""$setElementOrder/conditions":[{"type":"MemoryPressure"},{"type":"DiskPressure"},{"type":"example.com/a-b"},{"type":"Ready"},{"type":"Other"}],"conditions":[READY]"#,
        r#""$setElementOrder/conditions":[{"type":"MemoryPressure"},{"type":"DiskPressure"},{"type":"example.com/a-b"},{"type":"Ready","status":"True"}],"conditions":[READY]"#,
        r#""$setElementOrder/conditions":["MemoryPressure","DiskPressure","example.com/a-b","Ready"],"conditions":[READY]"#,
        r#"ORDER,ORDER,"conditions":[READY]"#,
    ];
    let whole = [
        r#""#,
        r#"null"#,
        r#"[]"#,
        r#"{}"#,
        r#"{"status":null}"#,
        r#"{"status":{"conditions":[READY]}"#,
        r#"{"status":{"conditions":[READY]}}}"#,
        r#"{"status":{"conditions":[READY]},"status":{"conditions":[READY]}}"#,
        r#"{"status":{"conditions":[READY]},"kind":"Node"}"#,
        r#"{"status":{"conditions":[READY]},"spec":{"unschedulable":true}}"#,
        r#"{"metadata":{"resourceVersion":"1"},"status":{"conditions":[READY]}}"#,
        r#"{"metadata":{"uid":"other"},"status":{"conditions":[READY]}}"#,
        r#"{"metadata":{"labels":{"a":"2"}},"status":{"conditions":[READY]}}"#,
        r#"{"metadata":{},"status":{"conditions":[READY]}}"#,
        r#"{"$patch":"replace","status":{"conditions":[READY]}}"#,
        r#"{"spec":{"conditions":[READY]}}"#,
    ];
    let conditions = conditions.iter().flat_map(|conditions| {
        ["", "ORDER,"]
            .map(|order| format!(r#"{{"status":{{{order}"conditions":[{conditions}]}}}}"#))
    });
    let status = status.iter().map(|status| format!(r#"{{"status":{{{status}}}}}"#));
    let whole = whole.iter().map(|whole| (*whole).to_owned());
    let bodies = conditions.chain(status).chain(whole);
    let mut bodies: Vec<String> = bodies
        .map(|body| body.replace("READY", r#"{"lastHeartbeatTime":NEW,"type":"Ready"}"#))
        .collect();
    bodies.retain(|body| Node::settled().patch("kubelet", body));
    assert!(bodies.is_empty(), "these are renewals: {bodies:#?}");
}

#[test]
fn times_are_owned_by_their_writer() {
    let mut node = Node::settled();
    let ready = |time: &str| {
        format!(r#"{{"status":{{"conditions":[{{"lastHeartbeatTime":{time},"type":"Ready"}}]}}}}"#)
    };
    let all = |time: &str| of_all(&format!(r#""lastHeartbeatTime":{time}"#));
    assert!(node.patch("kubelet", &all("NEW")));
    // Another manager takes over a time.
    assert!(!node.patch("other", &ready("OLD")));
    assert!(node.patch("other", &ready("NEW")));
    // Its entry is last until the kubelet writes again.
    let disk = |time: &str| ready(time).replace("Ready", "DiskPressure");
    assert!(!node.patch("kubelet", &disk("OLD")));
    assert!(node.patch("kubelet", &disk("NEW")));
    assert!(!node.patch("kubelet", &all("OLD")), "one of them is the other's");
    assert!(node.patch("kubelet", &all("NEW")));
    // The node's creator has a separate entry for the main resource.
    let mut node = Node::settled();
    assert!(!node.patch("test", &all("NEW")));
    assert!(node.patch("test", &all("OLD")));
    // Applying the current value shares ownership.
    let mut node = Node::settled();
    let mut applying = node.context("applier");
    applying.options.force = true;
    let applied = written(
        r#"{"apiVersion":"v1","kind":"Node","metadata":{"name":"x"},"status":{"conditions":[{"type":"Ready","lastHeartbeatTime":NEW}]}}"#,
    );
    done(node.world.0.apply(&node.target, applied.as_bytes(), &applying)).unwrap();
    assert!(node.patch("kubelet", &disk("OLD")));
    assert!(!node.patch("kubelet", &ready("OLD")));
    assert!(node.patch("kubelet", &ready("NEW")));
}

/// A node with only a name and a status, which gets no managed fields.
fn without_owners(node: &str) -> String {
    let (_, status) = node.split_once(r#""status": "#).unwrap();
    format!(r#"{{"metadata": {{"name": "x"}}, "status": {status}"#)
}

#[test]
fn nodes_without_owners_are_renewed() {
    let mut node = Node::new(&without_owners(NODE));
    for (time, expected) in [("LAST", false), ("NEW", true), ("OLD", true)] {
        let body = of_all(&format!(r#""lastHeartbeatTime":{time}"#));
        assert_eq!(node.patch("kubelet", &body), expected);
        assert!(!String::from_utf8_lossy(&node.stored().value).contains("managedFields"));
    }
}

#[test]
fn only_what_an_ordinary_patch_left_is_renewed() {
    let all = |time: &str| of_all(&format!(r#""lastHeartbeatTime":{time}"#));
    let mut node = Node::settled();
    assert!(node.patch("kubelet", &all("NEW")));
    // A write directly to storage.
    let Stored { key, value, revision, .. } = node.stored();
    let write = Write { key, expected_revision: revision, value: Some(value), ttl_seconds: 0 };
    done(node.world.0.storage.write(write)).unwrap();
    assert!(!node.patch("kubelet", &all("OLD")));
    assert!(node.patch("kubelet", &all("NEW")));
    // An update of the main resource does not validate the status.
    let whole = Target { subresource: "".into(), ..node.target.clone() };
    let label = br#"{"metadata":{"labels":{"new":"1"}}}"#;
    let other = node.context("kubectl");
    done(node.world.0.patch(&whole, PatchKind::Merge, label, &other)).unwrap();
    assert!(!node.patch("kubelet", &all("OLD")));
    assert!(node.patch("kubelet", &all("NEW")));
}

#[test]
fn odd_nodes_are_not_renewed() {
    let all = |time: &str| of_all(&format!(r#""lastHeartbeatTime":{time}"#)).replace("ORDER,", "");
    let ready = r#"{"type": "Ready", "status": "True", "lastHeartbeatTime": OLD},"#;
    let many: String =
        (0..40).map(|number| ready.replace("Ready", &format!("Other{number}"))).collect();
    for (conditions, expected) in [("", true), (ready, false), (&many, false)] {
        let text = NODE.replace(r#""conditions": ["#, &format!(r#""conditions": [{conditions}"#));
        for text in [without_owners(&text), text] {
            let mut node = Node::new(&text);
            assert!(!node.patch("kubelet", &all("LAST")));
            assert_eq!(node.patch("kubelet", &all("NEW")), expected, "{text}");
        }
    }
    // A terminating node.
    let held = NODE.replace(r#""name": "x","#, r#""name": "x", "finalizers": ["a.b/c"],"#);
    let mut node = Node::new(&held);
    let whole = Target { subresource: "".into(), ..node.target.clone() };
    done(node.world.0.delete(&whole, &DeleteOptions::default(), later(0))).unwrap();
    assert!(!node.patch("kubelet", &all("LAST")));
    assert!(!node.patch("kubelet", &all("NEW")));
}

#[test]
fn admission_that_applies_disables_the_fast_path() {
    let body = of_all(r#""lastHeartbeatTime":NEW"#);
    let user = |name: &str| User {
        name: format!("system:node:{name}"),
        groups: vec!["system:nodes".to_owned()],
        ..User::default()
    };
    for (name, expected) in [("x", true), ("y", false)] {
        let as_node =
            |node: &Node| WriteContext { user: user(name).into(), ..node.context("kubelet") };
        assert_eq!(Node::settled().patch_as(&body, as_node), expected, "{name}");
    }
    let dry = |node: &Node| {
        let mut context = node.context("kubelet");
        context.options.dry_run = true;
        context
    };
    assert!(!Node::settled().patch_as(&body, dry));
    let mut node = Node::settled();
    let mut settings = Settings::default();
    settings.enabled = Enabled::select(&["EventRateLimit".to_owned()], &[]).unwrap();
    let admission = &mut Rc::get_mut(&mut node.world.0).unwrap().admission;
    Rc::get_mut(admission).unwrap().settings = settings.into();
    assert!(!node.patch("kubelet", &body));
}

/// Other patch types and verbs give the same body another meaning.
#[test]
fn other_writes_skip_the_fast_path() {
    let node = Node::settled();
    let body = written(r#"{"status":{"conditions":[{"lastHeartbeatTime":NEW,"type":"Ready"}]}}"#);
    let registry = &node.world.0;
    let context = node.context("kubelet");
    let whole = Target { subresource: "".into(), ..node.target.clone() };
    for (target, kind) in [
        (&node.target, PatchKind::Merge),
        (&node.target, PatchKind::Json),
        (&whole, PatchKind::Strategic),
    ] {
        let renewed = done(registry.renew_by_patch(target, kind, body.as_bytes(), &context));
        assert_eq!(renewed.unwrap(), None, "{kind:?} {}", target.subresource);
    }
    let (object, _) = done(registry.reader.load(&node.target)).unwrap();
    let object = serde_json::to_string(&object).unwrap().replace("22:15:00", "22:20:00");
    for target in [&node.target, &whole] {
        let renewed = done(registry.renew(target, Format::Json, object.as_bytes(), &context));
        assert_eq!(renewed.unwrap(), None);
    }
}

/// A validated revision does not record which subresource was written.
#[test]
fn no_resource_has_fast_paths_for_both_object_and_status() {
    for resource in Schema::builtin().resources() {
        let kind = kinds::of(resource);
        assert!(!kind.has_heartbeats("") || !kind.has_heartbeats("status"), "{resource:?}");
    }
}

/// A patch of conditions that mostly changes nothing but times.
fn any_patch() -> impl Strategy<Value = String> {
    let time = prop_oneof![
        8 => "\"2023-11-14T22:1[0-2]:00Z\"",
        1 => Just("\"2023-11-14T23:11:00+01:00\"".to_owned()),
        1 => Just("null".to_owned()),
    ];
    let member = prop_oneof![
        8 => ("last(Heartbeat|Transition)Time", time).prop_map(|(name, time)| format!(r#""{name}":{time}"#)),
        1 => Just(r#""status":"True""#.to_owned()),
        1 => Just(r#""reason":"Fine""#.to_owned()),
    ];
    let condition = (0..TYPES.len(), prop::collection::vec(member, 1..3));
    let conditions = prop::collection::vec(condition, 1..4);
    (any::<bool>(), 0..8_u8, conditions).prop_map(|(has_order, disorder, mut conditions)| {
        if disorder > 0 {
            conditions.sort_by_key(|(kind, _)| *kind);
            conditions.dedup_by_key(|(kind, _)| *kind);
        }
        let conditions: Vec<String> = conditions
            .into_iter()
            .map(|(kind, members)| format!(r#"{{{},"type":"{}"}}"#, members.join(","), TYPES[kind]))
            .collect();
        let order = if has_order { "ORDER," } else { "" };
        format!(r#"{{"status":{{{order}"conditions":[{}]}}}}"#, conditions.join(","))
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(60))]

    #[test]
    fn fast_path_stores_what_ordinary_patches_store(
        steps in prop::collection::vec((0..5_usize, any_patch()), 1..15),
    ) {
        let mut node = Node::new(NODE);
        for (manager, body) in steps {
            node.patch(["other", "kubelet"][manager.min(1)], &body);
        }
    }
}
