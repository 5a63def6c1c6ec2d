//! A table of immutable fields.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;

use crate::changes;
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};
use Refusal::{Forbidden, Immutable};

/// The error that a change causes.
#[derive(Clone, Copy)]
enum Refusal {
    /// Invalid, with "field is immutable".
    Immutable,
    /// Forbidden, with this detail.
    Forbidden(&'static str),
}

/// The path of a field, its name in errors, and the error.
type Rule = (&'static [&'static str], &'static str, Refusal);

fn rules(group: &str, plural: &str) -> &'static [Rule] {
    match (group, plural) {
        ("apps", "controllerrevisions") => &[(&["data"], "data", Immutable)],
        ("networking.k8s.io", "ingressclasses") => {
            &[(&["spec", "controller"], "spec.controller", Immutable)]
        }
        ("node.k8s.io", "runtimeclasses") => &[(&["handler"], "handler", Immutable)],
        ("storage.k8s.io", "storageclasses") => &[
            (&["parameters"], "parameters", Immutable),
            (&["provisioner"], "provisioner", Immutable),
            (&["reclaimPolicy"], "reclaimPolicy", Immutable),
            (&["volumeBindingMode"], "volumeBindingMode", Immutable),
        ],
        ("storage.k8s.io", "volumeattributesclasses") => &[
            (&["driverName"], "driverName", Forbidden("updates to driverName are forbidden.")),
            (&["parameters"], "parameters", Forbidden("updates to parameters are forbidden.")),
        ],
        _ => &[],
    }
}

/// Reports changes to immutable fields.
pub fn check(group: &str, plural: &str, new: &Object, old: &Object) -> Vec<FieldError> {
    let mut errors = Vec::new();
    for (path, name, refusal) in rules(group, plural) {
        let (now, before) = (object::at(new, path), object::at(old, path));
        if now.unwrap_or(&Value::Null) == before.unwrap_or(&Value::Null) {
            continue;
        }
        errors.push(match refusal {
            Immutable if plural == "storageclasses" && !changes::DECLARATIVE_ERRORS.applies() => {
                match *name {
                    "volumeBindingMode" => FieldError::invalid(
                        *name,
                        now.cloned().unwrap_or_default(),
                        "field is immutable",
                    ),
                    _ => FieldError::forbidden(*name, format!("updates to {name} are forbidden.")),
                }
            }
            Immutable => {
                let value = match now {
                    Some(value) => value.clone(),
                    None if before.is_some_and(Value::is_string) => "".into(),
                    None => Value::Null,
                };
                FieldError::invalid(*name, value, "field is immutable")
            }
            Forbidden(detail) => FieldError::forbidden(*name, detail),
        });
    }
    errors
}

/// Requires the spec to be unchanged. Errors format it as the Go type `kind`.
pub(crate) fn spec_is_fixed(kind: &'static str, new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let [now, before] = [new, old].map(|object| FieldRef::of(object, "spec"));
    common::immutable_formatted(kind, &now, &before, &mut errors);
    errors
}

/// Requires a field to be unchanged. The error does not include its value.
pub(crate) fn unchanged(path: &[&str], new: &Object, old: &Object) -> Errors {
    let (now, before) = (object::at(new, path), object::at(old, path));
    if object::same(now, before) {
        return Errors::new();
    }
    let nothing = mainstay_json::Value::Null;
    vec![FieldRef::at(path.join("."), &nothing).invalid(common::IMMUTABLE)]
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn immutable_fields_cannot_change() {
        let class = |provisioner: &str| into_object(json!({"provisioner": provisioner}));
        let group = "storage.k8s.io";
        assert!(check(group, "storageclasses", &class("a"), &class("a")).is_empty());
        let errors = check(group, "storageclasses", &class("b"), &class("a"));
        assert_eq!(errors[0].message(), "Invalid value: \"b\": field is immutable");
    }
}
