//! Finds the defaults that a gate or a release adds to objects that are already stored.

use std::collections::BTreeSet;

use mainstay_json::{Value, json};
use mainstay_machinery::gates::Gates;
use mainstay_machinery::object::{Object, into_object};
use mainstay_machinery::release::Release;
use mainstay_machinery::schema::{FieldKind, Resource, RestrictedFields, Schema, TypeId};

use crate::Features;
use crate::kind::Kind;

/// Every structure and list that the type can have, without a value in any. `around` has the enclosing types,
/// which are not repeated.
fn skeleton(kind: &FieldKind, around: &[TypeId]) -> Option<Value> {
    match kind {
        FieldKind::Struct(id) if !around.contains(id) => {
            let around = [around, &[*id]].concat();
            let fields = Schema::builtin().type_def(*id).fields.iter();
            // An image volume is not stored without its gate.
            let members = fields.filter(|field| field.json_name != "image").filter_map(|field| {
                Some((field.json_name.clone(), skeleton(&field.kind, &around)?))
            });
            Some(Value::Object(members.collect()))
        }
        FieldKind::List(_, element) => Some(json!([skeleton(element, around)?])),
        FieldKind::Map { value, .. } => Some(json!({"a": skeleton(value, around)?})),
        _ => None,
    }
}

fn kind_of(resource: &Resource) -> &'static Kind {
    super::find(&resource.group, &resource.version, &resource.plural)
}

fn with_defaults(resource: &Resource, mut object: Object, features: &Features) -> Object {
    (kind_of(resource).defaults)(&mut object, features);
    object
}

#[test]
fn a_kind_names_each_gate_that_adds_a_default() {
    let everything = ["AllAlpha=true", "AllBeta=true"].map(str::to_owned);
    let features = |gates| Features { gates, ..Features::default() };
    let mut found = BTreeSet::new();
    for earlier in Release::all().map(Gates::of) {
        let absent = [RestrictedFields::unknown(&earlier), RestrictedFields::disabled(&earlier)];
        let later = Release::all().filter(|release| *release >= earlier.release());
        let later = later
            .flat_map(|release| [Gates::of(release), Gates::read(release, &everything).unwrap().0]);
        let later: Vec<Features> = later.map(features).collect();
        for resource in Schema::builtin().resources() {
            let mut stored =
                into_object(skeleton(&FieldKind::Struct(resource.type_id), &[]).unwrap());
            for fields in &absent {
                fields.apply(resource.type_id, &mut stored, None);
            }
            let stored = with_defaults(resource, stored, &features(earlier));
            for later in &later {
                if with_defaults(resource, stored.clone(), later) != stored {
                    let storage = &kind_of(resource).storage;
                    let plural = &resource.plural;
                    let release = later.gates.release();
                    assert!(
                        storage.may_lack_defaults(later),
                        "{plural} get a default at {release}"
                    );
                    found.insert(plural.as_str());
                }
            }
        }
    }
    assert_eq!(Vec::from_iter(found), ["csidrivers", "pods", "statefulsets"]);
}
