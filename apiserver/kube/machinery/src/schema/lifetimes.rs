//! The built-in table as one release has it.
//!
//! The table holds the types and fields of all releases, so that an object stays whole when the server
//! moves to another one. `lifetimes.txt` has a line for each way in which a field differs between them:
//! `TYPE FIELD exists RELEASES`, `TYPE FIELD required RELEASES` or `TYPE FIELD holds RELEASES KIND`.

use std::sync::Arc;

use mainstay_request::Lazy;

use super::text::{numbered_lines, parse_kind};
use super::{Field, FieldKind, GroupVersionKind, Names, Resource, Schema, TypeDef, TypeId};
use crate::gates::{Feature, Gates};
use crate::release::{Release, Releases};

/// How a resource differs between releases.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct ResourceLifetime {
    pub releases: Releases,
    /// The feature without which it is not served.
    pub gate: Option<Feature>,
    pub stored_as: Vec<(Releases, GroupVersionKind)>,
    pub field_selectors: Option<(Releases, Vec<String>)>,
    /// A subresource, and the releases without it.
    pub lacks: Option<(Releases, String)>,
}

impl ResourceLifetime {
    pub(super) const UNCHANGING: ResourceLifetime = ResourceLifetime {
        releases: Releases::ALL,
        gate: None,
        stored_as: Vec::new(),
        field_selectors: None,
        lacks: None,
    };

    /// The resource as a server with these gates has it. `row` is as the table has it.
    pub(super) fn apply(&self, row: &Resource, gates: &Gates) -> Resource {
        let mut row = row.clone();
        let release = gates.release();
        if !self.releases.contains(release) || self.gate.is_some_and(|gate| !gates.has(gate)) {
            row.served = false;
            row.on_request = false;
        }
        if let Some((_, kind)) = self.stored_as.iter().find(|one| one.0.contains(release)) {
            row.stored_as = kind.clone();
        }
        if let Some((_, name)) = self.lacks.as_ref().filter(|one| one.0.contains(release)) {
            row.subresources.retain(|one| one.name != *name);
        }
        let selectors = self.field_selectors.iter().filter(|one| one.0.contains(release));
        row.field_selectors.extend(selectors.flat_map(|(_, names)| names.iter().cloned()));
        row
    }
}

/// A line of `lifetimes.txt`.
struct FieldLifetime {
    owner: TypeId,
    field: &'static str,
    fact: Fact,
    releases: Releases,
}

/// What is true of a field in just some releases.
#[derive(PartialEq)]
enum Fact {
    Exists,
    Required,
    Holds(FieldKind),
}

fn field_lifetimes() -> &'static [FieldLifetime] {
    static ALL: Lazy<Vec<FieldLifetime>> = Lazy::new(|| {
        let parse = |(_, line): (usize, &'static str)| {
            let words: Vec<&str> = line.split(' ').collect();
            let [owner, field, fact, releases, ref kind @ ..] = words[..] else { return None };
            let named = |name: &str| Schema::builtin().type_named(name);
            let fact = match (fact, kind) {
                ("exists", []) => Fact::Exists,
                ("required", []) => Fact::Required,
                ("holds", [kind]) => Fact::Holds(parse_kind(kind, &named).ok()?),
                _ => return None,
            };
            Some(FieldLifetime {
                owner: named(owner)?,
                field,
                fact,
                releases: releases.parse().ok()?,
            })
        };
        let lines = numbered_lines(include_str!("lifetimes.txt"));
        lines
            .map(parse)
            .collect::<Option<_>>()
            .expect("the embedded table is tested to be readable")
    });
    &ALL
}

/// The fields of the built-in table that a release does not have.
pub(super) fn absent_fields(release: Release) -> impl Iterator<Item = (TypeId, &'static str)> {
    let lines = field_lifetimes().iter().filter(|line| line.fact == Fact::Exists);
    lines.filter(move |line| !line.releases.contains(release)).map(|line| (line.owner, line.field))
}

impl Schema {
    /// The built-in table as a server with these gates describes it in discovery and OpenAPI. Its type
    /// IDs are those of [`Schema::builtin`], which the codecs use.
    pub fn described(gates: &Gates) -> Schema {
        let builtin = Schema::builtin();
        let release = gates.release();
        let mut types = builtin.types.clone();
        for lines in field_lifetimes().chunk_by(|a, b| a.owner == b.owner) {
            let own = &mut types[lines[0].owner.0 as usize];
            let fields = own.fields.iter().filter_map(|field| in_release(field, lines, release));
            *own = Arc::new(TypeDef {
                name: own.name.clone(),
                fields: fields.collect(),
                gvk: own.gvk.clone(),
                names: Names::default(),
                ..**own
            });
        }
        Schema { release, ..Schema::new(types, builtin.resources_with(gates)) }
    }

    /// The resources as a server with these gates has them, in the order of [`Schema::resources`].
    pub fn resources_with(&self, gates: &Gates) -> Vec<Arc<Resource>> {
        let mut rows = self.resources.clone();
        for (index, row, lifetime) in &self.lifetimes {
            rows[*index] = Arc::new(lifetime.apply(row, gates));
        }
        rows
    }
}

fn in_release(field: &Field, lines: &[FieldLifetime], release: Release) -> Option<Field> {
    let mut described = field.clone();
    for line in lines.iter().filter(|line| line.field == field.json_name) {
        match (&line.fact, line.releases.contains(release)) {
            (Fact::Exists, false) => return None,
            (Fact::Holds(kind), true) => described.kind = kind.clone(),
            (Fact::Exists, true) | (Fact::Holds(_), false) => {}
            (Fact::Required, required) => {
                // What is written does not follow what is documented as required.
                described.always_written = field.is_always_written();
                described.required = required;
                described.omitted = !field.is_always_written();
            }
        }
    }
    Some(described)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn described(minor: u8) -> Schema {
        Schema::described(&Gates::of(Release::new(minor)))
    }

    #[test]
    fn no_stable_type_shows_a_field_that_its_release_lacks() {
        for line in field_lifetimes() {
            let owner = Schema::builtin().type_def(line.owner);
            let field = owner.field(line.field).expect(line.field);
            let is_shown = line.fact == Fact::Exists && field.is_written_when_absent();
            assert!(!(is_shown && owner.name.contains(".v1.")), "{}.{}", owner.name, line.field);
        }
    }

    #[test]
    fn a_field_holds_the_struct_of_its_release() {
        let counter_of = |minor| {
            let schema = described(minor);
            let owner = schema.type_named("io.k8s.api.resource.v1.DeviceCounterConsumption");
            let counters = schema.type_def(owner.unwrap()).field("counters").unwrap();
            let FieldKind::Map { value, .. } = &counters.kind else { panic!("a map") };
            let FieldKind::Struct(id) = **value else { panic!("a struct") };
            schema.type_def(id).name.rsplit('.').next().unwrap().to_owned()
        };
        assert_eq!([counter_of(37), counter_of(38)], ["Counter", "CounterRequirement"]);
        let is_absent =
            |minor| absent_fields(Release::new(minor)).any(|(_, name)| name == "valueFrom");
        assert_eq!([is_absent(37), is_absent(38)], [true, false]);
    }

    #[test]
    fn a_release_has_its_own_fields_and_resources() {
        for (minor, has_group, has_responders, has_policies, has_bundles) in [
            (34, false, false, false, false),
            (36, true, false, true, false),
            (37, true, true, true, true),
        ] {
            let schema = described(minor);
            let spec = schema.type_def(schema.type_named("io.k8s.api.core.v1.PodSpec").unwrap());
            assert_eq!(spec.field("schedulingGroup").is_some(), has_group);
            assert_eq!(spec.field("evictionResponders").is_some(), has_responders);
            let serves = |group, plural| schema.resource(group, "v1", plural).is_some();
            let policies = serves("admissionregistration.k8s.io", "mutatingadmissionpolicies");
            assert_eq!(policies, has_policies);
            assert_eq!(serves("certificates.k8s.io", "clustertrustbundles"), has_bundles);
        }
        let stored_version = |minor| {
            let schema = described(minor);
            let row = schema.resource("resource.k8s.io", "v1", "resourceclaims").unwrap();
            row.stored_as.version.clone()
        };
        assert_eq!([stored_version(34), stored_version(35)], ["v1beta2", "v1"]);
    }
}
