//! The function implementations, one family per file. `functions.txt` has their signatures.

pub(crate) mod authorizer;
pub(crate) mod convert;
pub(crate) mod format;
pub(crate) mod formats;
mod lists;
pub(crate) mod network;
mod operators;
mod optionals;
mod quantities;
pub(crate) mod semver;
mod sort;
mod strings;
pub(crate) mod time;
pub(crate) mod url;

use crate::ast::Call;
use crate::error::EvaluationError;
use crate::evaluate::Tools;
use crate::value::{Outcome, Text, Value};

/// A function of evaluated arguments.
pub(crate) type Function = for<'a> fn(&mut Tools, &[Value<'a>]) -> Outcome<'a>;

/// The function with a name.
pub(crate) fn function(name: &str) -> Option<Function> {
    [
        operators::function,
        convert::function,
        strings::function,
        lists::function,
        sort::function,
        optionals::function,
        time::function,
        network::function,
        url::function,
        quantities::function,
        formats::function,
        authorizer::function,
    ]
    .iter()
    .find_map(|family| family(name))
}

/// The function for a call whose result depends on the checked type, not only on the values.
pub(crate) fn overloaded(call: &Call) -> Option<Function> {
    match (&*call.function, call.overloads.as_slice()) {
        ("lists.range", _) if call.minor >= 37 => Some(lists::non_negative_range),
        ("sum", [only]) => lists::sum_of(&only.result),
        _ => None,
    }
}

fn wrong<'a>() -> Outcome<'a> {
    Err(EvaluationError::no_such_overload())
}

fn failed<'a>(message: impl Into<String>) -> Outcome<'a> {
    Err(EvaluationError::new(message))
}

/// An argument that must be a string.
fn text<'v, 'a>(arguments: &'v [Value<'a>], index: usize) -> Result<&'v Text<'a>, EvaluationError> {
    match arguments.get(index) {
        Some(Value::String(text)) => Ok(text),
        _ => Err(EvaluationError::no_such_overload()),
    }
}

/// An argument that must be an int.
fn int(arguments: &[Value<'_>], index: usize) -> Result<i64, EvaluationError> {
    match arguments.get(index) {
        Some(Value::Int(number)) => Ok(*number),
        _ => Err(EvaluationError::no_such_overload()),
    }
}
