//! VolumeAttributesClasses.

use mainstay_machinery::object::Object;

use super::{parameters, provisioner};
use crate::validation::field_ref::{Errors, FieldRef};

pub fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    provisioner(&FieldRef::of(object, "driverName"), &mut errors);
    let field = FieldRef::of(object, "parameters");
    parameters(&field, &mut errors);
    if field.is_empty() {
        errors.push(field.required("must contain at least one key/value pair"));
    }
    errors
}
