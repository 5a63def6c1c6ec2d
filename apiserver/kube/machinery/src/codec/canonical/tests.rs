//! Compares the passes that skip canonical values with the same passes on a copy of the table, for
//! which nothing is skipped.

use mainstay_json::node::Node;
use mainstay_json::{json, parser};
use mainstay_request::Lazy;
use proptest::prelude::*;
use proptest::test_runner::TestRng;

use super::*;
use crate::codec::typed::decode_node;
use crate::codec::{
    Format, api_version, canonicalize_to_store, decode_object, decode_value, normalize,
};
use crate::patch::strategic::conversion_problem;

static PLAIN: Lazy<Schema> =
    Lazy::new(|| Schema::new(Schema::builtin().types().to_vec(), Vec::new()));

fn pick<'a, T>(rng: &mut TestRng, choices: &'a [T]) -> &'a T {
    &choices[rng.next_u32() as usize % choices.len()]
}

/// A value of any type, or at the edge of one.
fn odd(rng: &mut TestRng) -> Value {
    let choices = json!([
        null, 0, 1, 1.0, 1.5, 5_000_000_000_i64, u64::MAX, false, true, "", "x", [], {}, [null], {"unknown": 2.0},
        "1000m", "0.5Gi", "1024Mi", " 1", "1.5x", "YQ==\n", "YR==", "2025-01-01T00:00:00+01:00", "2025-01-01T00:00:00Z",
    ]);
    pick(rng, choices.as_array().unwrap()).clone()
}

/// A valid value that need not be normal.
fn valid(rng: &mut TestRng, kind: &FieldKind, levels: usize) -> Value {
    let count = if levels == 0 { 0 } else { rng.next_u32() % 3 };
    let texts = |rng: &mut TestRng, texts: &[&str]| Value::from(*pick(rng, texts));
    match kind {
        FieldKind::Boolean => (count == 1).into(),
        FieldKind::Int32 | FieldKind::Int64 | FieldKind::Double | FieldKind::IntOrString => {
            count.into()
        }
        FieldKind::String => texts(rng, &["", "a", "b"]),
        FieldKind::Bytes => texts(rng, &["", "YQ=="]),
        FieldKind::Time => "2025-01-01T00:00:00Z".into(),
        FieldKind::MicroTime => "2025-01-01T00:00:00.000001Z".into(),
        FieldKind::Quantity => texts(rng, &["0", "100m", "128Mi", "2048Mi", "1e3"]),
        FieldKind::Any => odd(rng),
        FieldKind::List(_, kind) => (0..count).map(|_| valid(rng, kind, levels - 1)).collect(),
        FieldKind::Map { value, .. } => Value::Object(
            (0..count).map(|key| (key.to_string(), valid(rng, value, levels - 1))).collect(),
        ),
        FieldKind::Struct(id) | FieldKind::SchemaOr(_, id) => {
            let fields = &Schema::builtin().type_def(*id).fields;
            let mut members = Map::new();
            for _ in 0..fields.len().min(2 * levels).min(6) {
                let field = pick(rng, fields);
                members.insert(field.json_name.as_str(), valid(rng, &field.kind, levels - 1));
            }
            Value::Object(members)
        }
    }
}

/// Replaces, removes or adds one value.
fn disturb(rng: &mut TestRng, value: &mut Value) {
    let choice = rng.next_u32() % 12;
    let index = rng.next_u32() as usize;
    match value {
        Value::Object(members) if !members.is_empty() && choice > 0 => {
            let name = members.keys().nth(index % members.len()).unwrap().clone();
            match choice {
                1 => drop(members.remove(&name)),
                2 => drop(members.insert("unknown", odd(rng))),
                _ => disturb(rng, members.get_mut(&name).unwrap()),
            }
        }
        Value::Array(list) if !list.is_empty() && choice > 0 => {
            let index = index % list.len();
            disturb(rng, &mut list[index]);
        }
        _ => *value = odd(rng),
    }
}

fn assert_same_results(id: TypeId, value: &Value) {
    let results = |schema: &Schema| {
        let mut normal = value.clone();
        let mut stored = value.as_object().cloned();
        normalize(schema, id, &mut normal);
        stored.iter_mut().for_each(|object| canonicalize_to_store(schema, id, object));
        (normal, stored, conversion_problem(schema, id, value))
    };
    assert_eq!(results(Schema::builtin()), results(&PLAIN), "{value}");
    let expected = decode_node(&PLAIN, id, Node::from_value(value));
    assert_eq!(decode_value(Schema::builtin(), id, value), expected, "{value}");

    // A WatchEvent has a kind, but no field for it.
    let type_def = PLAIN.type_def(id);
    let (Some(kind), Some(_)) = (&type_def.gvk, type_def.field("kind")) else { return };
    let mut typed = value.as_object().cloned().unwrap_or_default();
    typed.extend([
        ("kind".into(), json!(kind.kind)),
        ("apiVersion".into(), json!(api_version(kind))),
    ]);
    let text = Value::from(typed).to_string();
    let expected = decode_node(&PLAIN, id, parser::parse(text.as_bytes()).unwrap());
    let decoded = decode_object(Schema::builtin(), id, kind, Format::Json, text.as_bytes());
    assert_eq!(decoded.ok(), expected.ok(), "{text}");
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1500))]
    #[test]
    fn skipping_changes_no_result(rng in Just(()).prop_perturb(|(), rng| rng)) {
        let mut rng = rng;
        let schema = Schema::builtin();
        let id = match rng.next_u32() % 2 {
            0 => pick(&mut rng, schema.resources()).type_id,
            _ => TypeId(rng.next_u32() % schema.types().len() as u32),
        };
        let mut value = valid(&mut rng, &FieldKind::Struct(id), 5);
        assert_same_results(id, &value);
        value = decode_value(schema, id, &value).unwrap().value;
        canonicalize_to_store(schema, id, value.as_object_mut().unwrap());
        // The marks of earlier rounds are on the parts that have not changed since.
        for _ in 0..4 {
            assert_same_results(id, &value);
            disturb(&mut rng, &mut value);
        }
    }
}

#[test]
fn the_untouched_parts_of_a_pod_stay_shared() {
    let schema = Schema::builtin();
    let id = schema.type_named("io.k8s.api.core.v1.Pod").unwrap();
    let container =
        json!({"name": "c", "resources": {"limits": {"cpu": "500m", "memory": "256Mi"}}});
    let pod = json!({"metadata": {"name": "p"}, "spec": {"containers": [container]}, "status": {}});
    let mut patched = pod.clone();
    patched["status"] = json!({"conditions": [{"type": "Ready", "status": "True"}], "phase": ""});
    let mut new = decode_value(schema, id, &patched).unwrap().value;
    canonicalize_to_store(schema, id, new.as_object_mut().unwrap());
    assert!(
        new["spec"].is_identical(&pod["spec"]) && new["metadata"].is_identical(&pod["metadata"])
    );
    let condition = json!({"type": "Ready", "status": "True", "lastProbeTime": null, "lastTransitionTime": null});
    assert_eq!(new["status"], json!({"conditions": [condition]}));
    assert!(is_canonical(schema, &FieldKind::Struct(id), &new));
}
