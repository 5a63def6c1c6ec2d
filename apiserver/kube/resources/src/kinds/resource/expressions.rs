//! Validation of the CEL expressions in device selectors.

use std::sync::Arc;

use mainstay_cel::types::Named;
use mainstay_cel::{Environment, Structure, Type};

use crate::Features;
use crate::validation::field_ref::{Errors, FieldRef};

const MAX_BYTES: usize = 10 * 1024;
const MAX_COST: u64 = 1_000_000;

/// The CEL environment, which declares `device`.
fn environment(features: &Features) -> Environment {
    // Keyed by domain, then by name.
    let by_name = |of: Type| Type::map(Type::String, Type::map(Type::String, of));
    let fields = [
        ("driver", Type::String),
        ("attributes", by_name(Type::Dyn)),
        ("capacity", by_name(Type::Named(Named::Quantity))),
        ("allowMultipleAllocations", Type::Bool),
    ];
    let fields = fields.map(|(name, of)| (name.to_owned(), of));
    let device = Structure::new("kubernetes.DRADevice", fields);
    let language = crate::expressions::language(features);
    // Lists as attributes need `includes` at once.
    let has_lists = features.has(mainstay_machinery::feature!(DRAListTypeAttributes));
    let language = if has_lists { language.for_stored() } else { language };
    language.with_bind().variable("device", Type::Structure(Arc::new(device)))
}

pub(super) fn check(field: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    if field.text().len() > MAX_BYTES {
        errors.push(field.too_long(MAX_BYTES));
        return;
    }
    match mainstay_cel::compile(field.text(), &environment(features)) {
        Err(detail) if detail.is_of_constant() => {
            errors.push(field.invalid_text(format!("program instantiation failed: {detail}")));
        }
        Err(detail) => errors.push(field.invalid_text(format!("compilation failed: {detail}"))),
        Ok(program) if !matches!(program.of(), Type::Bool | Type::Dyn) => {
            let detail = format!("must evaluate to bool or the unknown type, not {}", program.of());
            errors.push(field.invalid_text(detail));
        }
        Ok(program) if program.max_cost() > MAX_COST => {
            errors.push(field.forbidden("too complex, exceeds cost limit"));
        }
        Ok(_) => {}
    }
}
