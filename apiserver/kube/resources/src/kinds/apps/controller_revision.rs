//! ControllerRevisions.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::immutable::Immutable;
use crate::kind::{Create, Kind, Update};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) static KIND: Kind = Kind {
    validate: |object, _| validate(object),
    create: Create { validate: |object, _| validate_new(object), ..Create::DEFAULT },
    update: Update { immutable: &[Immutable::at(&["data"])], ..Update::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("apps", "controllerrevisions")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Controller", Cell::Computed(revision_controller)).about("Controller of the object"),
    Column::string("Revision", Cell::Number(&["revision"])).like("io.k8s.api.apps.v1.ControllerRevision", "revision"),
    AGE,
];

pub(crate) fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    common::non_negative(&FieldRef::of(object, "revision"), &mut errors);
    errors
}

/// The data of a ControllerRevision must be a JSON object.
pub(crate) fn validate_new(object: &Object) -> Errors {
    let data = FieldRef::of(object, "data");
    match data.value() {
        Value::Object(_) => Errors::new(),
        Value::Null => vec![data.required("data is mandatory")],
        _ => vec![data.required("data must be a valid JSON object")],
    }
}

/// `kind.group/name` of the owner that controls a revision.
fn revision_controller(object: &Object) -> Value {
    let owners = object::list_at(object, &["metadata", "ownerReferences"]).iter();
    let mut owners = owners.filter_map(Value::as_object);
    let controls = |owner: &&Object| owner.get("controller") == Some(&Value::Bool(true));
    let Some(owner) = owners.find(controls) else { return "<none>".into() };
    let kind = object::text(owner, "kind").to_lowercase();
    let name = object::text(owner, "name");
    match object::text(owner, "apiVersion").split_once('/') {
        Some((group, _)) => format!("{kind}.{group}/{name}").into(),
        None => format!("{kind}/{name}").into(),
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn controllers_of_revisions() {
        let owner = |version: &str| {
            into_object(json!({"metadata": {"ownerReferences": [
                {"kind": "X", "name": "no"},
                {"kind": "DaemonSet", "apiVersion": version, "name": "d", "controller": true},
            ]}}))
        };
        assert_eq!(revision_controller(&owner("apps/v1")), "daemonset.apps/d");
        assert_eq!(revision_controller(&owner("v1")), "daemonset/d");
        assert_eq!(revision_controller(&Object::new()), "<none>");
    }
}
