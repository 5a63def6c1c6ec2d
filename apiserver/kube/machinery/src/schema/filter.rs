//! Drops the fields of built-in objects that a server does not accept: those that its release does
//! not have, and those whose feature gate is off.
//!
//! As in kube-apiserver, an update may keep and change what the stored object already uses. That is
//! also what lets an object of a later release pass through a server of an earlier one.
//!
//! `gated_fields.txt` has a line `GATE TYPE FIELD` for each field, with `in=1.35-` if that holds only in those releases.
//! Fields that need more than being dropped are in the module `disabled` of the crate `resources`.

use std::collections::HashMap;
use std::fmt::Write;

use mainstay_json::Value;

use super::lifetimes::absent_fields;
use super::text::numbered_lines;
use super::{FieldKind, Schema, TypeId};
use crate::gates::{Feature, Gates};
use crate::object::Object;
use crate::release::{Release, Releases};

const GATED_FIELDS: &str = include_str!("gated_fields.txt");

/// Fields that are accepted together, once the stored object uses one of them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Group {
    /// The fields of a gate that is off.
    Gated(Feature),
    /// One field that the release does not have.
    Absent(TypeId, &'static str),
}

/// What to do with a field of a type.
#[derive(Debug)]
enum Step {
    Drop(Group),
    /// Search the structures that it holds.
    Descend(&'static FieldKind),
}

#[derive(Debug)]
enum Segment {
    Name(&'static str),
    Key(String),
    Index(usize),
}

/// A field that an object sets. The path begins at the field and ends at the object.
type Found = (Group, Vec<Segment>);

/// A set of fields, and the ways to them from each built-in type.
#[derive(Debug)]
pub struct RestrictedFields {
    /// By type ID.
    steps: Vec<Vec<(&'static str, Step)>>,
}

impl RestrictedFields {
    /// The fields that the release does not have. A client is told that they are unknown.
    pub fn unknown(gates: &Gates) -> RestrictedFields {
        RestrictedFields::new(absent(gates).collect())
    }

    /// The unknown fields, and those whose gate is off.
    pub fn disabled(gates: &Gates) -> RestrictedFields {
        let gated = gated_fields(gates.release()).filter(|(feature, _)| !gates.has(*feature));
        let gated = gated.map(|(feature, field)| (field, Group::Gated(feature)));
        RestrictedFields::new(gated.chain(absent(gates)).collect())
    }

    fn new(dropped: HashMap<(TypeId, &'static str), Group>) -> RestrictedFields {
        let types = Schema::builtin().types();
        let mut is_searched = vec![false; types.len()];
        let mut waiting: Vec<usize> = dropped.keys().map(|(id, _)| id.0 as usize).collect();
        let mut holders = vec![Vec::new(); types.len()];
        for (index, row) in types.iter().enumerate() {
            let held = row.fields.iter().filter_map(|field| structure(&field.kind));
            held.for_each(|id| holders[id].push(index));
        }
        while let Some(index) = waiting.pop() {
            if !std::mem::replace(&mut is_searched[index], true) {
                waiting.extend(&holders[index]);
            }
        }
        let steps = types.iter().enumerate().map(|(index, row)| {
            let fields = row.fields.iter().filter(|_| is_searched[index]);
            let steps = fields.flat_map(|field| {
                let name = field.json_name.as_str();
                let drop = dropped.get(&(TypeId(index as u32), name)).copied().map(Step::Drop);
                let leads_on = structure(&field.kind).is_some_and(|id| is_searched[id]);
                let descend = leads_on.then_some(Step::Descend(&field.kind));
                drop.into_iter().chain(descend).map(move |step| (name, step))
            });
            steps.collect()
        });
        RestrictedFields { steps: steps.collect() }
    }

    /// Drops the fields from `new`, unless `old` uses them. Returns their paths.
    pub fn apply(&self, type_id: TypeId, new: &mut Object, old: Option<&Object>) -> Vec<String> {
        let found = self.only_in(type_id, new, old);
        let removed = found.iter().filter(|(_, path)| remove(new, path).is_some());
        removed.map(|(_, path)| path_text(path)).collect()
    }

    /// The paths of the fields that `object` uses and `other` does not.
    pub fn find(&self, type_id: TypeId, object: &Object, other: Option<&Object>) -> Vec<String> {
        self.only_in(type_id, object, other).iter().map(|(_, path)| path_text(path)).collect()
    }

    fn only_in(&self, type_id: TypeId, object: &Object, other: Option<&Object>) -> Vec<Found> {
        let mut found = Vec::new();
        self.search(type_id, object, other, &mut found);
        if let Some(other) = other.filter(|_| !found.is_empty()) {
            let mut used = Vec::new();
            self.search(type_id, other, None, &mut used);
            let mut groups = Vec::new();
            for (group, _) in used {
                if !groups.contains(&group) {
                    groups.push(group);
                }
            }
            found.retain(|(group, _)| !groups.contains(group));
        }
        found
    }

    /// Skips the parts that `object` shares with `other`, as most of an update does with the stored object.
    fn search(
        &self,
        type_id: TypeId,
        object: &Object,
        other: Option<&Object>,
        found: &mut Vec<Found>,
    ) {
        for (name, step) in &self.steps[type_id.0 as usize] {
            let Some(value) = object.get(name).filter(|value| !value.is_null()) else { continue };
            match step {
                _ if other
                    .and_then(|other| other.get(name))
                    .is_some_and(|it| is_shared(it, value)) => {}
                Step::Drop(group) => found.push((*group, vec![Segment::Name(name)])),
                Step::Descend(kind) => self.descend(kind, value, || Segment::Name(name), found),
            }
        }
    }

    /// Searches a value, which `segment` leads to.
    fn descend(
        &self,
        kind: &FieldKind,
        value: &Value,
        segment: impl Fn() -> Segment,
        found: &mut Vec<Found>,
    ) {
        let before = found.len();
        self.search_value(kind, value, found);
        found[before..].iter_mut().for_each(|(_, path)| path.push(segment()));
    }

    fn search_value(&self, kind: &FieldKind, value: &Value, found: &mut Vec<Found>) {
        match (kind, value) {
            (FieldKind::Struct(id), Value::Object(object)) => self.search(*id, object, None, found),
            (FieldKind::List(_, kind), Value::Array(list)) => {
                for (index, element) in list.iter().enumerate() {
                    self.descend(kind, element, || Segment::Index(index), found);
                }
            }
            (FieldKind::Map { value: kind, .. }, Value::Object(map)) => {
                for (key, member) in map {
                    self.descend(kind, member, || Segment::Key(key.as_str().to_owned()), found);
                }
            }
            _ => {}
        }
    }
}

fn is_shared(one: &Value, other: &Value) -> bool {
    matches!((one, other), (Value::Object(one), Value::Object(other)) if one.is_identical(other))
}

fn absent(gates: &Gates) -> impl Iterator<Item = ((TypeId, &'static str), Group)> {
    absent_fields(gates.release()).map(|(id, name)| ((id, name), Group::Absent(id, name)))
}

/// The entries of `gated_fields.txt`.
fn gated_fields(release: Release) -> impl Iterator<Item = (Feature, (TypeId, &'static str))> {
    numbered_lines(GATED_FIELDS).filter_map(move |(_, line)| {
        let (line, releases) = line.split_once(" in=").unwrap_or((line, "-"));
        let mut words = line.split(' ');
        let feature = words.next().and_then(Feature::named).expect("a line begins with a gate");
        let owner = words.next().and_then(|name| Schema::builtin().type_named(name));
        let field = owner.zip(words.next()).expect("a type and a field follow the gate");
        let releases: Releases = releases.parse().expect("a range follows in=");
        releases.contains(release).then_some((feature, field))
    })
}

/// The index of the type that a field holds, directly or in a list or map.
fn structure(kind: &FieldKind) -> Option<usize> {
    match kind {
        FieldKind::Struct(id) => Some(id.0 as usize),
        FieldKind::List(_, inner) | FieldKind::Map { value: inner, .. } => structure(inner),
        _ => None,
    }
}

/// `None` if the field went with one that held it.
fn remove(object: &mut Object, path: &[Segment]) -> Option<Value> {
    match path {
        [Segment::Name(name)] => object.remove(name),
        [Segment::Name(name), between @ .., Segment::Name(first)] => {
            let mut value = object.get_mut(first)?;
            for segment in between.iter().rev() {
                value = match segment {
                    Segment::Name(name) => value.get_mut(*name)?,
                    Segment::Key(key) => value.get_mut(key.as_str())?,
                    Segment::Index(index) => value.get_mut(*index)?,
                };
            }
            value.as_object_mut()?.remove(name)
        }
        _ => unreachable!("a path begins and ends with a name"),
    }
}

/// `spec.containers[0].name`
fn path_text(path: &[Segment]) -> String {
    let mut text = String::new();
    for segment in path.iter().rev() {
        let _infallible = match segment {
            Segment::Name(name) => write!(text, ".{name}"),
            Segment::Key(key) => write!(text, ".{key}"),
            Segment::Index(index) => write!(text, "[{index}]"),
        };
    }
    text.split_off(1)
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;
    use crate::object::into_object;

    fn type_id(name: &str) -> TypeId {
        Schema::builtin().type_named(&format!("io.k8s.api.{name}")).unwrap()
    }

    fn job(spec: Value) -> Object {
        into_object(json!({"spec": {"template": {"spec": spec}}}))
    }

    #[test]
    fn fields_are_dropped_by_release_and_gate() {
        let spec = json!({
            "schedulingGroup": {"podGroupName": "g"}, "hostnameOverride": "h",
            "volumes": [{"name": "a"}, {"emptyDir": {"mode": 448}}],
        });
        for (minor, unknown, disabled) in [
            (34, &["schedulingGroup", "volumes[1].emptyDir.mode"][..], &["hostnameOverride"][..]),
            (36, &["volumes[1].emptyDir.mode"], &["schedulingGroup"]),
            (37, &[], &["schedulingGroup", "volumes[1].emptyDir.mode"]),
        ] {
            let gates = Gates::of(Release::new(minor));
            let mut object = job(spec.clone());
            for (filter, expected) in [
                (RestrictedFields::unknown(&gates), unknown),
                (RestrictedFields::disabled(&gates), disabled),
            ] {
                let paths = expected.iter().map(|path| format!("spec.template.spec.{path}"));
                let dropped = filter.apply(type_id("batch.v1.Job"), &mut object, None);
                assert_eq!(dropped, paths.collect::<Vec<_>>(), "1.{minor}");
            }
            let volumes = &object["spec"]["template"]["spec"]["volumes"];
            assert_eq!(*volumes, json!([{"name": "a"}, {"emptyDir": {}}]));
        }
    }

    #[test]
    fn what_the_stored_object_uses_is_kept() {
        let filter = RestrictedFields::disabled(&Gates::default());
        let id = type_id("batch.v1.Job");
        let old = job(json!({"volumes": [{"emptyDir": {"mode": 448}}]}));
        let volumes = json!([{"emptyDir": {"mode": 448}}, {"emptyDir": {"mode": 511}}]);
        let mut new = job(json!({"volumes": volumes, "schedulingGroup": {}}));
        assert_eq!(filter.apply(id, &mut new, Some(&old)), ["spec.template.spec.schedulingGroup"]);
        assert_eq!(new, job(json!({"volumes": volumes})));
        assert_eq!(filter.find(id, &old, Some(&new)), [""; 0]);
        let path = "spec.template.spec.volumes[0].emptyDir.mode";
        assert_eq!(filter.find(id, &old, Some(&job(json!({})))), [path]);
    }

    #[test]
    fn a_field_inside_a_dropped_one_is_not_reported() {
        let source = json!({"podCertificate": {"user": 1}});
        let mut new = job(json!({"volumes": [{"projected": {"sources": [source]}}]}));
        let filter = RestrictedFields::disabled(&Gates::of(Release::new(36)));
        let path = "spec.template.spec.volumes[0].projected.sources[0].podCertificate";
        assert_eq!(filter.apply(type_id("batch.v1.Job"), &mut new, None), [path]);
    }
}
