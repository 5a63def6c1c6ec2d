//! Validation of the CEL expressions in device selectors.

use std::sync::{Arc, OnceLock};

use mainstay_cel::types::Named;
use mainstay_cel::{Environment, Structure, Type};

use crate::rules::place::{Errors, Place};

const MOST_BYTES: usize = 10 * 1024;
const MOST_COST: u64 = 1_000_000;

/// The CEL environment, which declares `device`.
fn environment() -> &'static Environment {
    static ENVIRONMENT: OnceLock<Environment> = OnceLock::new();
    ENVIRONMENT.get_or_init(|| {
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
        Environment::new().with_bind().variable("device", Type::Structure(Arc::new(device)))
    })
}

pub(super) fn check(place: &Place<'_>, errors: &mut Errors) {
    if place.text().len() > MOST_BYTES {
        errors.push(place.too_long(MOST_BYTES));
        return;
    }
    match mainstay_cel::compile(place.text(), environment()) {
        Err(why) if why.is_of_constant() => {
            errors.push(place.invalid_text(format!("program instantiation failed: {why}")));
        }
        Err(why) => errors.push(place.invalid_text(format!("compilation failed: {why}"))),
        Ok(program) if !matches!(program.of(), Type::Bool | Type::Dyn) => {
            let why = format!("must evaluate to bool or the unknown type, not {}", program.of());
            errors.push(place.invalid_text(why));
        }
        Ok(program) if program.max_cost() > MOST_COST => {
            errors.push(place.forbidden("too complex, exceeds cost limit"));
        }
        Ok(_) => {}
    }
}
