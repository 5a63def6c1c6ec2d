//! Fields that an update cannot change.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;

use crate::Features;
use crate::changes::DECLARATIVE_ERRORS;
use crate::validation::common;
use crate::validation::common::IMMUTABLE;
use crate::validation::field_ref::{Errors, FieldRef};

/// Requires the spec to be unchanged. Errors format it as the Go type `kind`.
pub(crate) fn spec_is_fixed(kind: &'static str, new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let [now, before] = [new, old].map(|object| FieldRef::of(object, "spec"));
    common::immutable_formatted(kind, &now, &before, &mut errors);
    errors
}

/// Requires a field to be unchanged. The error does not include its value.
pub(crate) fn unchanged(path: &[&str], new: &Object, old: &Object) -> Errors {
    let now = object::at(new, path);
    let before = object::at(old, path);
    if object::same(now, before) {
        return Errors::new();
    }
    let nothing = mainstay_json::Value::Null;
    vec![FieldRef::at(path.join("."), &nothing).invalid(common::IMMUTABLE)]
}

/// A field that an update cannot change.
pub struct Immutable {
    path: &'static [&'static str],
    /// The detail of a `Forbidden` error. Without one, a changed value is `Invalid`.
    forbidden: Option<&'static str>,
    /// A change was `Forbidden` before declarative validation.
    was_forbidden: bool,
}

impl Immutable {
    pub(crate) const fn at(path: &'static [&'static str]) -> Immutable {
        Immutable { path, forbidden: None, was_forbidden: false }
    }

    pub(crate) const fn once_forbidden(path: &'static [&'static str]) -> Immutable {
        Immutable { path, forbidden: None, was_forbidden: true }
    }

    pub(crate) const fn forbidden(
        path: &'static [&'static str],
        detail: &'static str,
    ) -> Immutable {
        Immutable { path, forbidden: Some(detail), was_forbidden: false }
    }

    /// The error if the field has changed.
    pub(crate) fn check(
        &self,
        new: &Object,
        old: &Object,
        features: &Features,
    ) -> Option<FieldError> {
        let now = object::at(new, self.path);
        let before = object::at(old, self.path);
        if now.unwrap_or(&Value::Null) == before.unwrap_or(&Value::Null) {
            return None;
        }
        let name = self.path.join(".");
        if let Some(detail) = self.forbidden {
            return Some(FieldError::forbidden(name, detail));
        }
        if self.was_forbidden && !features.includes(DECLARATIVE_ERRORS) {
            return Some(FieldError::forbidden(
                name.as_str(),
                format!("updates to {name} are forbidden."),
            ));
        }
        let value = match now {
            Some(value) => value.clone(),
            None if before.is_some_and(Value::is_string) => "".into(),
            None => Value::Null,
        };
        Some(FieldError::invalid(name, value, IMMUTABLE))
    }
}
