//! Operators that short-circuit or absorb errors.

use super::Evaluation;
use crate::ast::{Expression, Kind};
use crate::error::EvaluationError;
use crate::value::{Outcome, Value};

impl<'a> Evaluation<'a, '_> {
    /// `condition ? yes : no`
    pub(super) fn conditional(&mut self, arguments: &'a [Expression]) -> Outcome<'a> {
        let [condition, yes, no] = arguments else {
            return Err(EvaluationError::no_such_overload());
        };
        let branch = match self.value(condition)? {
            Value::Bool(true) => yes,
            Value::Bool(false) => no,
            _ => return Err(EvaluationError::no_such_overload()),
        };
        let value = self.value(branch)?;
        // A path is free here, because cel-go resolves it together with the condition.
        if is_path(branch) {
            self.tools.meter.cost = self.tools.meter.cost.saturating_sub(1);
        }
        Ok(value)
    }

    /// `&&` (decided by false) and `||` (decided by true). A deciding operand absorbs the errors of
    /// the others.
    pub(super) fn all_of(&mut self, terms: &'a [Expression], decides: bool) -> Outcome<'a> {
        let mut error = None;
        for term in terms {
            match self.value(term) {
                Ok(Value::Bool(value)) if value == decides => return Ok(Value::Bool(decides)),
                Ok(Value::Bool(_)) => {}
                Ok(_) => {
                    error.get_or_insert_with(EvaluationError::no_such_overload);
                }
                Err(EvaluationError::CostExceeded) => return Err(EvaluationError::CostExceeded),
                Err(other) => {
                    error.get_or_insert(other);
                }
            }
        }
        error.map_or(Ok(Value::Bool(!decides)), Err)
    }

    /// The loop condition, which treats errors as true because a later iteration may absorb them.
    pub(super) fn not_strictly_false(&mut self, arguments: &'a [Expression]) -> Outcome<'a> {
        let value = match arguments.first().map(|argument| self.value(argument)) {
            Some(Err(EvaluationError::CostExceeded)) => return Err(EvaluationError::CostExceeded),
            Some(Ok(Value::Bool(value))) => value,
            _ => true,
        };
        self.tools.meter.charge(1)?;
        Ok(Value::Bool(value))
    }

    /// `optional.or(other)` and `optional.orValue(other)`.
    pub(super) fn otherwise(&mut self, arguments: &'a [Expression]) -> Outcome<'a> {
        let [first, second] = arguments else { return Err(EvaluationError::no_such_overload()) };
        let wants_optional = matches!(second.of, crate::types::Type::Optional(_));
        match self.value(first)? {
            Value::Optional(None) => self.value(second),
            Value::Optional(Some(value)) if !wants_optional => Ok((*value).clone()),
            other => Ok(other),
        }
    }
}

/// Whether something is a name with fields and indexes.
pub(super) fn is_path(expression: &Expression) -> bool {
    match &expression.kind {
        Kind::Identifier(_) => !matches!(expression.of, crate::types::Type::Type(_)),
        Kind::Select(select) => !select.is_test,
        Kind::Call(call) => matches!(&*call.function, "_[_]" | "_[?_]" | "_?._"),
        _ => false,
    }
}
