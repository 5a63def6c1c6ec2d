//! Checks that the fast path stores the same bytes as an ordinary update.

use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::encoding;
use mainstay_kube_base::storage::Stored;
use mainstay_machinery::codec::{Format, json_text, protobuf};
use mainstay_machinery::object::into_object;
use mainstay_machinery::schema::FieldKind;
use mainstay_machinery::value;
use mainstay_resources::Features;
use mainstay_test_support::wait::done;
use proptest::prelude::*;

use super::super::tests::World;

const LEASE: &str = r#"{"kind": "Lease", "apiVersion": "coordination.k8s.io/v1",
    "metadata": {"name": "x", "labels": {"b": "2", "a": "1"}, "ownerReferences":
    [{"apiVersion": "v1", "kind": "Node", "name": "n", "uid": "1"}]}, "spec": {"holderIdentity": "n",
    "leaseDurationSeconds": 40, "renewTime": "2023-11-14T22:13:20.000000Z"}}"#;
const CONFIG_MAP: &str = r#"{"metadata": {"name": "x", "annotations": {"a.b/c": "<&>\n"}},
    "data": {"a": "1", "b": "two\nlines", "c": ""}, "binaryData": {"d": "AAAA"}}"#;

/// A change that a client makes to the last response before sending it back.
#[derive(Debug, Clone)]
enum Change {
    /// A member of `spec` or `data` becomes this text.
    Text(&'static str, String),
    /// A field at a JSON pointer becomes this value.
    Any(&'static str, Value),
    Without(&'static str),
    /// The fields stand as Go writes them.
    InGoOrder,
    /// Raw text in front of the first member.
    Twice(&'static str),
}

fn change() -> impl Strategy<Value = Change> {
    let time = prop_oneof![
        "2023-11-14T22:1[0-9]:2[0-9]\\.00000[0-9]Z",
        Just("2023-11-14T23:13:20.000000+01:00".to_owned()),
        Just("yesterday".to_owned()),
        "[a-z<\"\n]{0,3}",
    ];
    let member = prop_oneof![
        4 => Just("renewTime"), 2 => Just("a"), 2 => Just("b"), 1 => Just("c"), 1 => Just("acquireTime"),
        1 => Just("holderIdentity"),
    ];
    let anywhere = prop_oneof![
        Just(("/metadata/resourceVersion", json!("1"))),
        Just(("/metadata/resourceVersion", json!(""))),
        Just(("/metadata/labels", json!({"a": "1"}))),
        Just(("/metadata/uid", json!("other"))),
        Just(("/metadata/managedFields", json!([]))),
        Just(("/metadata/name", json!("other"))),
        Just(("/immutable", json!(true))),
        Just(("/spec/leaseDurationSeconds", json!(-1))),
        Just(("/spec/leaseDurationSeconds", json!(40.0))),
        Just(("/data/a", json!(null))),
        Just(("/data/new", json!("1"))),
        Just(("/unknown", json!(1))),
        Just(("/kind", json!("Pod"))),
    ];
    let without = prop_oneof![
        Just("/metadata/managedFields"),
        Just("/metadata/resourceVersion"),
        Just("/metadata/labels"),
        Just("/metadata/uid"),
        Just("/kind"),
        Just("/data/a"),
    ];
    prop_oneof![
        8 => (member, time).prop_map(|(member, text)| Change::Text(member, text)),
        2 => Just(Change::InGoOrder),
        2 => anywhere.prop_map(|(slot, value)| Change::Any(slot, value)),
        1 => without.prop_map(Change::Without),
        1 => prop_oneof![Just("\"kind\":\"Lease\","), Just("\"spec\":{},")].prop_map(Change::Twice),
    ]
}

/// The request body built from the last response.
fn body(target: &Target, last_response: &Value, changes: &[Change]) -> String {
    let mut object = last_response.clone();
    let mut in_go_order = false;
    let mut twice = "";
    for change in changes {
        match change {
            Change::Text(member, text) => {
                let parent = if object["spec"].is_object() { "spec" } else { "data" };
                if let Some(slot) = object[parent].get_mut(*member) {
                    *slot = text.as_str().into();
                }
            }
            Change::Any(pointer, value) => {
                let (parent, name) = pointer.rsplit_once('/').unwrap();
                if let Some(Value::Object(parent)) = object.pointer_mut(parent) {
                    parent.insert(name, value.clone());
                }
            }
            Change::Without(pointer) => {
                let (parent, name) = pointer.rsplit_once('/').unwrap();
                if let Some(Value::Object(parent)) = object.pointer_mut(parent) {
                    parent.remove(name);
                }
            }
            Change::InGoOrder => in_go_order = true,
            Change::Twice(text) => twice = text,
        }
    }
    let mut text = String::new();
    if in_go_order {
        let kind = FieldKind::Struct(target.entry.resource.type_id);
        json_text::write(&target.entry.schema(), &kind, &object, &mut text);
    } else {
        text = object.to_string()
    }
    text.replacen('{', &format!("{{{twice}"), 1)
}

struct Renewing {
    world: World,
    target: Target,
    format: Format,
    renewed: usize,
    /// Fast-path updates recognized by fingerprint.
    known: usize,
    /// Recognized updates whose response was copied from the request.
    echoed: usize,
    /// What follows each body in protobuf.
    following: &'static [u8],
}

impl Renewing {
    fn new(group: &str, plural: &str, first: &str, format: Format) -> Renewing {
        let world = World::new();
        world.create(group, plural, serde_json::from_str(first).unwrap()).unwrap();
        let target = world.target(group, plural, "x");
        Renewing { world, target, format, renewed: 0, known: 0, echoed: 0, following: &[] }
    }

    fn stored(&self) -> Stored {
        done(self.world.0.storage.get(self.target.key().as_bytes())).unwrap().0.unwrap()
    }

    /// Sends the object with changes, `seconds` after the first.
    fn send(&mut self, manager: &str, seconds: u64, changes: &[Change]) {
        let Renewing { world, target, format, .. } = self;
        let registry = &world.0;
        let format = *format;
        let (object, _) = done(registry.reader.load(target)).unwrap();
        let mut body = body(target, &Value::Object(object), changes).into_bytes();
        if format == Format::Protobuf {
            let Ok(decoded) = target.entry.decode_body(Format::Json, &body) else { return };
            let type_id = target.entry.resource.type_id;
            body = protobuf::encode_object(&target.entry.schema(), type_id, &decoded.value);
            body.extend_from_slice(self.following);
        }
        let mut context = world.context();
        context.field_manager = manager.to_owned();
        context.now = super::super::tests::later(seconds);

        let ordinary = |dry_run: bool| {
            let mut context = world.context();
            context.field_manager = manager.to_owned();
            context.now = super::super::tests::later(seconds);
            context.options.dry_run = dry_run;
            let decoded = target.entry.decode_body(format, &body);
            let decoded = decoded.map_err(|error| error.status().message.clone())?;
            let object = into_object(decoded.value);
            done(registry.update(target, object, &context))
                .map(|saved| value::encode(&saved.object))
                .map_err(|error| error.status().message.clone())
        };
        let expected = ordinary(true);
        let known = done(registry.recognize(target, format, &body, &context)).unwrap();
        let is_known = known.is_some();
        let beat = known.map(|(renewal, echo)| {
            let store = || done(registry.store_fast_update(&target.entry, &renewal)).unwrap();
            let stored = store().unwrap();
            assert_eq!(store(), None, "of two that were made of one version the second is lost");
            if let Some(echo) = echo.and_then(|echo| echo.at(stored.revision)) {
                self.echoed += 1;
                let written =
                    encoding::stored_as_protobuf(&target.entry, &stored.value, stored.revision);
                assert_eq!(Some(echo), written);
            }
            stored
        });
        let by_reading = || done(registry.renew(target, format, &body, &context)).unwrap();
        match beat.or_else(by_reading) {
            Some(renewed) => {
                self.renewed += 1;
                self.known += usize::from(is_known);
                let body = String::from_utf8_lossy(&body);
                assert_eq!(Ok(&renewed.value), expected.as_ref(), "{body}");
                assert_eq!(renewed, self.stored());
            }
            None => drop(ordinary(false)),
        }
    }
}

#[test]
fn heartbeats_take_the_fast_path() {
    let lease = |seconds: u64| {
        vec![Change::Text("renewTime", format!("2023-11-14T22:14:{seconds:02}.000000Z"))]
    };
    for format in [Format::Json, Format::Protobuf] {
        let mut node = Renewing::new("coordination.k8s.io", "leases", LEASE, format);
        for seconds in 0..10 {
            node.send("kubelet", seconds, &[lease(seconds), vec![Change::InGoOrder]].concat());
        }
        // The first update takes over the field, and the second moves the writer's entry after the
        // creator's.
        assert_eq!(node.renewed, 8);
        // Another manager takes over the field.
        for seconds in 10..20 {
            node.send("other", seconds, &lease(seconds));
        }
        assert_eq!(node.renewed, 17);
        // With two managers, every heartbeat is parsed.
        assert_eq!(node.known, 0);
    }
    let mut map = Renewing::new("", "configmaps", CONFIG_MAP, Format::Json);
    for seconds in 0..10 {
        map.send("leader", seconds, &[Change::Text("a", seconds.to_string())]);
    }
    assert_eq!(map.renewed, 8);
}

#[test]
fn heartbeats_of_a_known_form_are_not_read() {
    let time =
        |seconds: u64| Change::Text("renewTime", format!("2023-11-14T22:14:{seconds:02}.000000Z"));
    for format in [Format::Json, Format::Protobuf] {
        // The creator is the only manager.
        let mut node = Renewing::new("coordination.k8s.io", "leases", LEASE, format);
        for seconds in 0..10 {
            node.send("test", seconds, &[time(seconds)]);
        }
        assert_eq!((node.renewed, node.known), (10, 9), "{format:?}");
        // A new fingerprint is parsed once.
        for seconds in 10..20 {
            node.send(
                "test",
                seconds,
                &[time(seconds), Change::Without("/metadata/managedFields")],
            );
        }
        assert_eq!((node.renewed, node.known), (20, 18), "{format:?}");
        // A change beyond the time takes the ordinary path.
        let holder = Change::Text("holderIdentity", "m".to_owned());
        node.send("test", 20, &[time(20), holder]);
        assert_eq!((node.renewed, node.known), (20, 18), "{format:?}");
    }
}

#[test]
fn only_canonical_protobuf_is_echoed() {
    // Not echoed: the first, the one whose revision gains a digit, and any with an unknown
    // field.
    for (following, echoed) in [(&[][..], 18), (&[15 << 3, 1][..], 0)] {
        let node = Renewing::new("coordination.k8s.io", "leases", LEASE, Format::Protobuf);
        let mut node = Renewing { following, ..node };
        for seconds in 0..20_u64 {
            let time = format!("2023-11-14T22:14:{seconds:02}.{:06}Z", seconds.pow(4));
            node.send("test", seconds, &[Change::Text("renewTime", time)]);
        }
        assert_eq!((node.known, node.echoed), (19, echoed));
    }
}

#[test]
fn webhooks_and_policies_see_what_their_rules_name() {
    let kinds = ["mutating", "validating"];
    for (kind, is_policy) in kinds.into_iter().flat_map(|kind| [(kind, false), (kind, true)]) {
        for (resource, operation, is_ignored) in [
            ("pods", "*", true),
            ("leases", "CREATE", true),
            ("leases", "UPDATE", false),
            ("*", "*", false),
        ] {
            let node = Renewing::new("coordination.k8s.io", "leases", LEASE, Format::Json);
            let registry = &node.world.0;
            let set = |plural: &str, object| {
                registry.admission.extensions.set(
                    &format!("{kind}{plural}"),
                    &[into_object(object)],
                    &Features::default(),
                )
            };
            let rules = json!([{"apiGroups": ["*"], "apiVersions": ["*"], "resources": [resource], "operations": [operation]}]);
            if is_policy {
                let spec = json!({"matchConstraints": {"resourceRules": rules}});
                set("admissionpolicies", json!({"metadata": {"name": "p"}, "spec": spec}));
                set("admissionpolicybindings", json!({"spec": {"policyName": "p"}}));
            } else {
                set("webhookconfigurations", json!({"webhooks": [{"rules": rules}]}));
            }
            let may_renew = || registry.allows_fast_path(&node.target, &node.world.context());
            assert_eq!(may_renew(), is_ignored, "{kind} {is_policy} {resource} {operation}");
            registry.admission.extensions.expect_sync(false);
            assert!(!may_renew(), "before they are read nothing passes by them");
        }
    }
}

/// A text that looks like the renewed time stands before it.
#[test]
fn annotation_named_like_the_time_is_not_mistaken_for_it() {
    let decoy = r#"{"metadata": {"name": "x", "annotations": {"renewTime": "2023-11-14T22:13:20.000000Z"}},
        "spec": {"holderIdentity": "n", "renewTime": "2023-11-14T22:13:20.000000Z"}}"#;
    let mut node = Renewing::new("coordination.k8s.io", "leases", decoy, Format::Json);
    for seconds in 0..5 {
        let time = json!(format!("2023-11-14T22:14:{seconds:02}.000000Z"));
        // Both change together at first, then only one.
        let both = [
            Change::Any("/metadata/annotations/renewTime", time.clone()),
            Change::Any("/spec/renewTime", time.clone()),
        ];
        node.send("test", seconds, if seconds < 3 { &both } else { &both[..1] });
    }
    assert_eq!(node.renewed, 0);
    for seconds in 5..10 {
        node.send(
            "test",
            seconds,
            &[Change::Any(
                "/spec/renewTime",
                json!(format!("2023-11-14T22:14:{seconds:02}.000000Z")),
            )],
        );
    }
    assert_eq!((node.renewed, node.known), (5, 0));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(100))]

    #[test]
    fn fast_path_stores_what_ordinary_updates_store(
        is_lease in any::<bool>(),
        is_protobuf in any::<bool>(),
        steps in prop::collection::vec((0..2_usize, prop::collection::vec(change(), 1..3)), 1..12),
    ) {
        let format = if is_protobuf { Format::Protobuf } else { Format::Json };
        let mut object = if is_lease { Renewing::new("coordination.k8s.io", "leases", LEASE, format) } else { Renewing::new("", "configmaps", CONFIG_MAP, format) };
        for (seconds, (manager, changes)) in steps.into_iter().enumerate() {
            object.send(["test", "kubelet"][manager], seconds as u64 / 2, &changes);
        }
    }
}
