//! Functions of quantities, and those that versions have with the same names.

use std::cmp::Ordering;
use std::rc::Rc;

use super::semver::{self, Semver};
use super::{Function, failed, text, wrong};
use crate::quantity::Quantity;
use crate::value::{Outcome, Value};

pub(super) fn function(name: &str) -> Option<Function> {
    Some(match name {
        "quantity" => |_, arguments| match Quantity::parse(text(arguments, 0)?) {
            Ok(quantity) => Ok(Value::Quantity(Rc::new(quantity))),
            Err(problem) => failed(problem.to_string()),
        },
        "isQuantity" => {
            |_, arguments| Ok(Value::Bool(Quantity::parse(text(arguments, 0)?).is_ok()))
        }
        "sign" => |_, arguments| match arguments {
            [Value::Quantity(quantity)] => {
                let is_negative = !quantity.is_positive() && !quantity.is_zero();
                let sign = i64::from(quantity.is_positive()) - i64::from(is_negative);
                Ok(Value::Int(sign))
            }
            _ => wrong(),
        },
        "isGreaterThan" => {
            |_, arguments| order(arguments, |order| Value::Bool(order == Ordering::Greater))
        }
        "isLessThan" => {
            |_, arguments| order(arguments, |order| Value::Bool(order == Ordering::Less))
        }
        "compareTo" => |_, arguments| order(arguments, |order| Value::Int(order as i64)),
        "asApproximateFloat" => |_, arguments| match arguments {
            [Value::Quantity(quantity)] => Ok(Value::Double(quantity.to_f64())),
            _ => wrong(),
        },
        "asInteger" => |_, arguments| match arguments {
            [Value::Quantity(quantity)] => match quantity.to_i64() {
                Some(whole) => Ok(Value::Int(whole)),
                None => failed("cannot convert value to integer"),
            },
            _ => wrong(),
        },
        "isInteger" => |_, arguments| match arguments {
            [Value::Quantity(quantity)] => Ok(Value::Bool(quantity.to_i64().is_some())),
            _ => wrong(),
        },
        "add" => |_, arguments| combined(arguments, Quantity::plus),
        "sub" => |_, arguments| combined(arguments, Quantity::minus),
        "semver" => |_, arguments| match version(arguments) {
            Some(Ok(version)) => Ok(Value::Semver(Rc::new(version))),
            Some(Err(problem)) => failed(problem),
            None => wrong(),
        },
        "isSemver" => |_, arguments| match version(arguments) {
            Some(version) => Ok(Value::Bool(version.is_ok())),
            None => wrong(),
        },
        "major" => |_, arguments| number(arguments, 0),
        "minor" => |_, arguments| number(arguments, 1),
        "patch" => |_, arguments| number(arguments, 2),
        _ => return None,
    })
}

fn order<'a>(arguments: &[Value<'a>], of: fn(Ordering) -> Value<'a>) -> Outcome<'a> {
    match arguments {
        [Value::Quantity(one), Value::Quantity(two)] => Ok(of(one.compare(two))),
        [Value::Semver(one), Value::Semver(two)] => Ok(of(one.cmp(two))),
        _ => wrong(),
    }
}

fn combined<'a>(
    arguments: &[Value<'a>],
    with: fn(&Quantity, &Quantity) -> Quantity,
) -> Outcome<'a> {
    let other = match arguments.get(1) {
        Some(Value::Quantity(other)) => other.clone(),
        Some(Value::Int(other)) => match Quantity::parse(&other.to_string()) {
            Ok(other) => Rc::new(other),
            Err(problem) => return failed(problem.to_string()),
        },
        _ => return wrong(),
    };
    match arguments.first() {
        Some(Value::Quantity(quantity)) => Ok(Value::Quantity(Rc::new(with(quantity, &other)))),
        _ => wrong(),
    }
}

fn version(arguments: &[Value<'_>]) -> Option<Result<Semver, String>> {
    match arguments {
        [Value::String(text)] | [Value::String(text), Value::Bool(false)] => {
            Some(Semver::parse(text))
        }
        [Value::String(text), Value::Bool(true)] => Some(semver::parse_loosely(text)),
        _ => None,
    }
}

fn number<'a>(arguments: &[Value<'a>], index: usize) -> Outcome<'a> {
    match arguments {
        [Value::Semver(version)] => Ok(Value::Int(version.numbers[index] as i64)),
        _ => wrong(),
    }
}
