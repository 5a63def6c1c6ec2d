//! The numeric keywords of a schema.

use std::cmp::Ordering;

use mainstay_json::{Number, Value};

use crate::crd::{flag, str_field};
use mainstay_machinery::patch::go_value;

/// Whether a number may stand where an integer is required.
pub(super) fn is_integer(number: &Number) -> bool {
    number.is_i64() || number.as_f64().is_some_and(is_nearly_whole)
}

/// Whether a float is an exactly representable integer, up to a rounding error.
fn is_nearly_whole(value: f64) -> bool {
    const LARGEST_EXACT: f64 = 9_007_199_254_740_991.0;
    const RELATIVE_ERROR: f64 = 1e-9;
    let nearest = value.round();
    value.abs() <= LARGEST_EXACT && (value - nearest).abs() <= RELATIVE_ERROR * nearest.abs()
}

/// The schema's type and format as errors name them, if the number is outside their range.
pub(super) fn exceeded_range(number: &Number, schema: &Value) -> Option<&'static str> {
    let (fits, range) = match (str_field(schema, "type"), str_field(schema, "format")) {
        ("integer", "int32") => (
            number.as_i64().is_some_and(|whole| i32::try_from(whole).is_ok()),
            "integer with format int32",
        ),
        ("integer", "int64") => (number.is_i64(), "integer with format int64"),
        ("integer", _) => (number.is_i64(), "integer (default format)"),
        ("number", "float") => (
            number.as_f64().is_some_and(|value| (value as f32).is_finite()),
            "number with format float",
        ),
        _ => return None,
    };
    (!fits).then_some(range)
}

/// The violations of `multipleOf`, `minimum` and `maximum`.
pub(super) fn violations(number: &Number, schema: &Value) -> Vec<String> {
    let mut found = Vec::new();
    if let Some(factor) =
        schema["multipleOf"].as_number().filter(|factor| !is_multiple(number, factor))
    {
        found.push(format!("should be a multiple of {}", format_bound(factor, number)));
    }
    for (keyword, exclusive, outside, relation) in [
        ("minimum", "exclusiveMinimum", Ordering::Less, "greater"),
        ("maximum", "exclusiveMaximum", Ordering::Greater, "less"),
    ] {
        let Some(bound) = schema[keyword].as_number() else { continue };
        let (order, is_exclusive) = (compare(number, bound), flag(schema, exclusive));
        if order == Some(outside) || (is_exclusive && order == Some(Ordering::Equal)) {
            let or_equal = if is_exclusive { "" } else { " or equal to" };
            found.push(format!(
                "should be {relation} than{or_equal} {}",
                format_bound(bound, number)
            ));
        }
    }
    found
}

/// Integers are compared exactly, also where floats cannot tell them apart.
fn compare(left: &Number, right: &Number) -> Option<Ordering> {
    match (left.as_i64(), right.as_i64()) {
        (Some(left), Some(right)) => Some(left.cmp(&right)),
        _ => left.as_f64()?.partial_cmp(&right.as_f64()?),
    }
}

/// No number is a multiple of a factor that is not positive.
fn is_multiple(number: &Number, factor: &Number) -> bool {
    if let (Some(number), Some(factor)) = (number.as_i64(), factor.as_i64()) {
        return factor > 0 && number % factor == 0;
    }
    let floats = number.as_f64().zip(factor.as_f64());
    floats.is_some_and(|(number, factor)| factor > 0.0 && is_nearly_whole(number / factor))
}

/// Upstream prints a bound as an integer for an integer value, and as a float otherwise.
fn format_bound(bound: &Number, value: &Number) -> String {
    let as_float = bound.as_f64().and_then(Number::from_f64).filter(|_| !value.is_i64());
    go_value(&Value::Number(as_float.unwrap_or_else(|| bound.clone())))
}
