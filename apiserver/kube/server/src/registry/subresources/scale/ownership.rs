//! Translates `managedFields` between an object and its `Scale`. Only the replicas field exists in both.

use std::rc::Rc;

use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::catalog::scale::replicas_path;
use mainstay_machinery::object::{self, Object};

const SCALE_REPLICAS: [&str; 2] = ["spec", "replicas"];

/// The version that a request goes through, and the other ones of its resource.
pub(super) struct Paths<'a> {
    pub(super) own: &'a Entry,
    pub(super) others: Vec<Rc<Entry>>,
}

impl Paths<'_> {
    /// The path of the replicas in a manager's version, if it owns them.
    fn owned_by(&self, entry: &Value) -> Option<Vec<&str>> {
        let other = self.others.iter().find(|other| other.api_version == text(entry, "apiVersion"));
        let version = other.map_or(self.own, Rc::as_ref);
        Some(replicas_path(version))
            .filter(|path| version.has_subresource("scale") && owns(entry, path))
    }
}

fn entries(object: &Object) -> &[Value] {
    object::list_at(object, &["metadata", "managedFields"])
}

fn text<'a>(entry: &'a Value, name: &str) -> &'a str {
    entry[name].as_str().unwrap_or("")
}

fn is_same_manager(one: &Value, other: &Value) -> bool {
    ["manager", "operation", "subresource"].iter().all(|name| text(one, name) == text(other, name))
}

fn owns(entry: &Value, path: &[&str]) -> bool {
    let mut steps = path.iter().map(|name| format!("f:{name}"));
    steps.try_fold(&entry["fieldsV1"], |fields, name| fields.get(name.as_str())).is_some()
}

/// A copy of an entry that owns only `path`.
fn owning_only(entry: &Value, api_version: &str, path: &[&str]) -> Value {
    let fields = path.iter().rev().fold(json!({}), |below, name| {
        let mut fields = Object::new();
        fields.insert(format!("f:{name}"), below);
        Value::Object(fields)
    });
    let mut entry = entry.clone();
    entry["apiVersion"] = api_version.into();
    entry["fieldsV1"] = fields;
    entry
}

/// Removes a path from a `fieldsV1` set and returns whether the set is empty then.
fn disown(fields: &mut Value, path: &[&str]) -> bool {
    let (Some(members), Some((name, rest))) = (fields.as_object_mut(), path.split_first()) else {
        return true;
    };
    let name = format!("f:{name}");
    if members.get_mut(name.as_str()).is_some_and(|below| disown(below, rest)) {
        members.remove(name.as_str());
    }
    let is_empty = members.is_empty();
    // A member without children is written as `{}`.
    if members.len() == 1 {
        members.remove(".");
    }
    is_empty
}

fn set_entries(object: &mut Object, entries: Vec<Value>) {
    let metadata = object::metadata_mut(object);
    if entries.is_empty() {
        metadata.remove("managedFields")
    } else {
        metadata.insert("managedFields", entries.into())
    };
}

/// Gives a `Scale` an entry for each owner of its parent's replicas.
pub(super) fn copy_to_scale(parent: &Object, paths: &Paths<'_>, scale: &mut Object) {
    let owners = entries(parent).iter().filter(|entry| paths.owned_by(entry).is_some());
    set_entries(
        scale,
        owners.map(|one| owning_only(one, "autoscaling/v1", &SCALE_REPLICAS)).collect(),
    );
}

/// Makes the owners of a `Scale`'s replicas the owners of its parent's. As in kube-apiserver, an
/// applier remains an owner while it has any entry in the `Scale`.
pub(super) fn copy_to_parent(scale: &Object, paths: &Paths<'_>, parent: &mut Object) {
    let counts = |one: &&Value| owns(one, &SCALE_REPLICAS) || text(one, "operation") == "Apply";
    let mut owners: Vec<&Value> = entries(scale).iter().filter(counts).collect();
    let mut result = entries(parent).to_vec();
    result.retain_mut(|entry| {
        let Some(path) = paths.owned_by(entry) else { return true };
        match owners.iter().position(|owner| is_same_manager(owner, entry)) {
            Some(index) => {
                owners.swap_remove(index);
                true
            }
            None => !disown(&mut entry["fieldsV1"], &path),
        }
    });
    let path = &replicas_path(paths.own);
    for owner in owners.into_iter().filter(|one| owns(one, &SCALE_REPLICAS)) {
        let mut entry = owning_only(owner, object::text(parent, "apiVersion"), path);
        // kube-apiserver records no time for a write through `scale`.
        entry.as_object_mut().map(|entry| entry.remove("time"));
        result.push(entry);
    }
    let order = ["operation", "time", "manager", "apiVersion", "subresource"];
    result.sort_by_cached_key(|entry| order.map(|name| text(entry, name).to_owned()));
    set_entries(parent, result);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn disowning_a_field_keeps_the_set_canonical() {
        for (before, after) in [
            (json!({"f:spec": {"f:replicas": {}}}), None),
            (json!({"f:spec": {".": {}, "f:replicas": {}}}), Some(json!({"f:spec": {}}))),
            (
                json!({"f:spec": {"f:a": {}, "f:replicas": {}}}),
                Some(json!({"f:spec": {"f:a": {}}})),
            ),
            (json!({"f:a": {}, "f:spec": {"f:replicas": {}}}), Some(json!({"f:a": {}}))),
        ] {
            let mut fields = before.clone();
            let is_empty = disown(&mut fields, &SCALE_REPLICAS);
            assert_eq!((!is_empty).then_some(fields), after, "{before}");
        }
    }
}
