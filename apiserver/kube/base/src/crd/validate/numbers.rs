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

/// Which of a number and its bounds do not fit the schema's type and format, each with that type. No number is
/// valid under such a bound.
pub(super) fn out_of_range(number: &Number, schema: &Value) -> Vec<(&'static str, &'static str)> {
    let mut found = Vec::from_iter(exceeded_range(number, schema).map(|range| ("Checked", range)));
    for (keyword, what) in [
        ("multipleOf", "MultipleOf"),
        ("minimum", "Minimum boundary"),
        ("maximum", "Maximum boundary"),
    ] {
        let bound = schema[keyword].as_number().and_then(as_double);
        found.extend(
            bound.and_then(|bound| exceeded_range(&bound, schema)).map(|range| (what, range)),
        );
    }
    found
}

/// Upstream keeps a bound as a double, which rounds the largest integers out of their range.
fn as_double(bound: &Number) -> Option<Number> {
    let double = bound.as_f64()?;
    if double.fract() == 0.0 && double.abs() < i64::MAX as f64 {
        Some(Number::from(double as i64))
    } else {
        Number::from_f64(double)
    }
}

/// The schema's type and format as errors name them, if the number is outside their range.
fn exceeded_range(number: &Number, schema: &Value) -> Option<&'static str> {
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
///
/// Upstream compares `1.0` with a bound as it is, and `1` with the bound's whole part. Both are read as `1` here,
/// so a whole number is refused only if it fails in both ways.
pub(super) fn violations(number: &Number, schema: &Value) -> Vec<String> {
    let mut found = Vec::new();
    if let Some(factor) = schema["multipleOf"].as_number()
        && !is_multiple(number, factor)
        && !is_multiple(number, &truncated_for(number, factor))
    {
        found.push(format!("should be a multiple of {}", format_bound(factor, number)));
    }
    for (keyword, exclusive, outside, relation) in [
        ("minimum", "exclusiveMinimum", Ordering::Less, "greater"),
        ("maximum", "exclusiveMaximum", Ordering::Greater, "less"),
    ] {
        let Some(bound) = schema[keyword].as_number() else { continue };
        let is_exclusive = flag(schema, exclusive);
        let is_beyond = |bound: &Number| {
            let order = compare(number, bound);
            order == Some(outside) || (is_exclusive && order == Some(Ordering::Equal))
        };
        let truncated = truncated_for(number, bound);
        if is_beyond(bound) && is_beyond(&truncated) {
            let or_equal = if is_exclusive { "" } else { " or equal to" };
            let bound = format_bound(&truncated, number);
            found.push(format!("should be {relation} than{or_equal} {bound}"));
        }
    }
    found
}

/// The whole part of a bound for a whole number, and otherwise the bound.
fn truncated_for(number: &Number, bound: &Number) -> Number {
    let fractional = bound.as_f64().filter(|_| number.is_i64() && !bound.is_i64());
    fractional.map_or_else(|| bound.clone(), |bound| Number::from(bound as i64))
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
