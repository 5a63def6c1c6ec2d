//! IngressClasses.

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use super::reference;
use crate::immutable::Immutable;
use crate::kind::{Generation, Kind, Update};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) static KIND: Kind = Kind {
    generation: Generation::OF_SPEC,
    defaults: |class, _| {
        if let Some(Value::Object(parameters)) =
            object::map_mut(class, "spec").get_mut("parameters")
        {
            object::default(parameters, "scope", "Cluster");
        }
    },
    validate: |object, _| validate(object),
    update: Update {
        immutable: &[Immutable::at(&["spec", "controller"])],
        errors_first: true,
        ..Update::DEFAULT
    },
    table: Table::of(COLUMNS),
    ..Kind::new("networking.k8s.io", "ingressclasses")
};

const MAX_CONTROLLER_BYTES: usize = 250;
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Controller", Cell::Text(&["spec", "controller"], "")).about("Controller that is responsible for handling this class"),
    Column::string("Parameters", Cell::Computed(ingress_class_parameters)).about("A reference to a resource with additional parameters"),
    AGE,
];

pub(crate) fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    let controller = spec.child("controller");
    if controller.text().len() > MAX_CONTROLLER_BYTES {
        errors.push(controller.too_long(MAX_CONTROLLER_BYTES));
    }
    common::domain_prefixed_path(&controller, &mut errors);
    let parameters = spec.child("parameters");
    if !parameters.is_set() {
        return errors;
    }
    reference(&parameters, &mut errors);
    let scope = parameters.child("scope");
    let namespace = parameters.child("namespace");
    match scope.text() {
        _ if !scope.is_set() => errors.push(scope.required("")),
        "Namespace" if !namespace.is_set() => {
            errors.push(namespace.required("`parameters.scope` is set to 'Namespace'"));
        }
        "Namespace" => common::named(&namespace, names::dns_label, &mut errors),
        "Cluster" if namespace.is_set() => {
            errors.push(namespace.forbidden("`parameters.scope` is set to 'Cluster'"));
        }
        _ => common::listed(&scope, &["Cluster", "Namespace"], &mut errors),
    }
    errors
}

pub(super) fn ingress_class_parameters(object: &Object) -> Value {
    let parameters = object::at(object, &["spec", "parameters"]).and_then(Value::as_object);
    let Some(parameters) = parameters else { return "<none>".into() };
    let part = |name: &str| object::text(parameters, name);
    match parameters.get("apiGroup").and_then(Value::as_str) {
        Some(group) => format!("{}.{group}/{}", part("kind"), part("name")).into(),
        None => format!("{}/{}", part("kind"), part("name")).into(),
    }
}
