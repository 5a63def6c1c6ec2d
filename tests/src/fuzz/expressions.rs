//! The fuzz target for CEL expressions, which come from custom resource definitions and policies.

use mainstay_cel::{Budget, Environment, EvaluationError, Type, Value, Variables, compile, limits};
use mainstay_json::json;

/// Compiles and evaluates an expression. It may fail or exceed its budget, but must terminate and
/// be deterministic.
pub fn cel(bytes: &[u8]) {
    let Ok(source) = std::str::from_utf8(bytes) else { return };
    let environment = Environment::new().variable("object", Type::Dyn).with_bind().with_patches();
    let program = match compile(source, &environment) {
        Ok(program) => program,
        Err(errors) => {
            assert!(!errors.to_string().is_empty(), "a mistake has a message");
            return;
        }
    };
    let object = json!({"a": 1, "s": "text", "l": [1, 2.5, "x", null], "m": {"k": {"v": true}}});
    let variables = Variables::new().with("object", Value::json(&object));
    let run = || {
        let mut budget = Budget::new(limits::COST_PER_OBJECT);
        // Work without a cost ends only when its caller stops it.
        let evaluate = || program.evaluate(&variables, &mut budget);
        let outcome = mainstay_cel::attempt(&mut Budget::new(2 * limits::COST_PER_CALL), evaluate)?;
        let spent = limits::COST_PER_OBJECT - budget.left();
        let rendered = match outcome {
            Ok(value) => value.to_json().map(|json| json.to_string()),
            Err(error) => Err(error),
        };
        Some((rendered, spent))
    };
    let Some((first, cost)) = run() else { return };
    let Some((second, again)) = run() else { return };
    assert_eq!((&first, cost), (&second, again), "an expression has one value and one cost");
    if cost > limits::COST_PER_CALL {
        assert_eq!(first, Err(EvaluationError::CostExceeded), "nobody goes over the limit");
    }
}
