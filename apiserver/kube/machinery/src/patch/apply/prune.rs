//! Removes the fields that an applier no longer applies.

use mainstay_json::{Map, Value};

use super::compare::{field_set_of, with_named_fields};
use super::field_set::FieldSet;
use super::managed::{Entry, Managed};
use super::shape::Types;
use super::versions::{Version, Versions};
use super::{Request, into_map, merge};
use crate::schema::FieldKind;

/// Removes the fields of `last`, the applier's previous entry, that no entry of `managed` owns now.
pub(super) fn prune(
    request: &Request<'_>,
    versions: &Versions<'_>,
    merged: &Map,
    managed: &Managed,
    last: &Entry,
) -> Result<Map, String> {
    let of_entry = |entry: &Entry| versions.resolve(request, &entry.api_version);
    let own = request.version();
    let first = of_entry(last);
    let last_set = first.named(&last.set);
    let in_first = versions.convert(merged, own, first)?;

    // Remove everything that was applied last time.
    let mut pruned = first.remove(&in_first, &last_set);
    let mut current = first;
    // Add back what any manager still owns. The version of `last` comes first, because a conversion
    // may need the fields that it restores.
    let all = [own].into_iter().chain(versions.others().iter().copied());
    let rest = all.filter(|version| version.api_version != first.api_version);
    for version in [first].into_iter().chain(rest) {
        let is_of_version = |entry: &&Entry| of_entry(entry).api_version == version.api_version;
        let owners: Vec<&Entry> = managed.entries.values().filter(is_of_version).collect();
        if owners.is_empty() {
            continue;
        }
        let whole = versions.convert(merged, own, version)?;
        let mut removed = version.missing(&whole, &versions.convert(&pruned, current, version)?);
        owners.iter().for_each(|entry| removed.subtract(&version.named(&entry.set)));
        pruned = version.remove(&whole, &removed);
        current = version;
    }
    // Add back fields that were removed only with their parent and never belonged to the manager.
    let removed = first.missing(&in_first, &versions.convert(&pruned, current, first)?);
    versions.convert(&first.remove(&in_first, &removed.intersection(&last_set)), first, own)
}

impl Version<'_> {
    fn named(self, set: &FieldSet) -> FieldSet {
        with_named_fields(Types::new(self.schema), &FieldKind::Struct(self.type_id), set)
    }

    fn remove(self, object: &Map, set: &FieldSet) -> Map {
        let kind = FieldKind::Struct(self.type_id);
        let object = Value::Object(object.clone());
        into_map(merge::remove(Types::new(self.schema), &kind, &object, set))
    }

    /// The fields of `whole` that `part` lacks.
    fn missing(self, whole: &Map, part: &Map) -> FieldSet {
        let [mut whole, part] = [whole, part].map(|object| {
            let kind = FieldKind::Struct(self.type_id);
            let object = Value::Object(object.clone());
            self.named(&field_set_of(Types::new(self.schema), &kind, &object))
        });
        whole.subtract(&part);
        whole
    }
}
