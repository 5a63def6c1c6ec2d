//! Validation of the `default` values in a structural schema.

use mainstay_cel::{Budget, limits};
use mainstay_json::{Value, json};
use mainstay_resources::Features;

use super::subschema;
use crate::crd::walk::Path;
use crate::crd::{cel, embedded, flag, prune, validate};
use mainstay_resources::validation::field_ref::{Errors, FieldRef};

pub(super) fn check(root: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let budget = Budget::new(limits::COST_PER_OBJECT);
    Checker { errors, budget }.node(root, true, &[], features);
}

struct Checker<'a> {
    errors: &'a mut Errors,
    /// Shared by the CEL rules of all defaults.
    budget: Budget,
}

impl Checker<'_> {
    /// `in_metadata` is the path from the enclosing resource if the node is part of its type or
    /// object metadata, with `None` for a list item. It is empty otherwise.
    fn node(
        &mut self,
        schema: &FieldRef<'_>,
        is_root: bool,
        in_metadata: &[Option<&str>],
        features: &Features,
    ) {
        let is_resource = is_root || flag(schema.value(), embedded::KEYWORD);
        if !schema.value()["default"].is_null() && self.budget.left() > 0 {
            self.default(schema, is_resource, in_metadata, features);
        }
        let extended = |step, starts: bool| {
            if starts || !in_metadata.is_empty() {
                [in_metadata, &[step]].concat()
            } else {
                Vec::new()
            }
        };
        if let Some(items) = subschema(schema, "items") {
            self.node(&items, false, &extended(None, false), features);
        }
        for (name, property) in schema.child("properties").entries() {
            let starts = is_resource && embedded::IMPLICIT_FIELDS.contains(&name);
            self.node(&property, false, &extended(Some(name), starts), features);
        }
    }

    fn default(
        &mut self,
        schema: &FieldRef<'_>,
        is_resource: bool,
        in_metadata: &[Option<&str>],
        features: &Features,
    ) {
        let default = schema.child("default");
        let value = default.value();
        let path = default.path();
        let schema = schema.value();
        let mut errors = Errors::new();
        if in_metadata.is_empty() {
            let mut unknown = Vec::new();
            prune::prune(&mut value.clone(), schema, "", is_resource, &mut unknown);
            // Unknown fields of embedded metadata are dropped when the default is used.
            if unknown.iter().any(|message| !message.contains("metadata.")) {
                self.errors.push(default.invalid("must not have unknown fields"));
            }
            errors = embedded::validate(value, schema, path, features);
            // The root is a resource without saying so.
            if let Some(root) =
                value.as_object().filter(|_| is_resource && !flag(schema, embedded::KEYWORD))
            {
                errors.extend(embedded::validate_resource(root, &Path::new(path), features));
            }
        } else if let Some(problem) = metadata_problem(value, in_metadata, features) {
            errors.push(default.invalid(format!("must result in valid metadata: {problem}")));
        }
        if errors.is_empty() {
            errors = validate::check(value, None, schema, path, features);
        }
        if errors.is_empty() {
            errors = cel::evaluate::evaluate_default(
                schema,
                is_resource,
                value,
                path,
                &mut self.budget,
                features,
            );
        }
        self.errors.extend(errors);
    }
}

/// Validates the resource that has nothing but this default at `path`.
fn metadata_problem(default: &Value, path: &[Option<&str>], features: &Features) -> Option<String> {
    let wrap = |inner: Value, step: &Option<&str>| match step {
        Some(name) => Value::Object([((*name).to_owned(), inner)].into_iter().collect()),
        None => json!([inner]),
    };
    let Value::Object(mut resource) = path.iter().rev().fold(default.clone(), wrap) else {
        return None;
    };
    resource.entry("apiVersion").or_insert("validation/v1".into());
    resource.entry("kind").or_insert("Validation".into());
    let errors = embedded::validate_resource(&resource, &Path::default(), features);
    let texts: Vec<String> =
        errors.iter().map(|one| format!("{}: {}", one.field, one.message())).collect();
    match texts.as_slice() {
        [] => None,
        [one] => Some(one.clone()),
        many => Some(format!("[{}]", many.join(", "))),
    }
}
