//! Fields and indexes.

use super::Evaluation;
use super::logic::is_path;
use crate::ast::{Expression, Kind, Literal, Select};
use crate::error::EvaluationError;
use crate::library::convert::display;
use crate::value::{Key, List, Outcome, Value};

/// The result of a lookup.
type Found<'a> = Result<Option<Value<'a>>, EvaluationError>;

impl<'a> Evaluation<'a, '_> {
    /// Evaluates the operand of a selection or index.
    fn operand(&mut self, operand: &'a Expression) -> Outcome<'a> {
        let value = self.value(operand)?;
        let is_conditional =
            matches!(&operand.kind, Kind::Call(call) if &*call.function == "_?_:_");
        if !is_path(operand) && !is_conditional {
            self.tools.meter.charge(1)?;
        }
        Ok(value)
    }

    pub(super) fn select(&mut self, select: &'a Select) -> Outcome<'a> {
        let operand = self.operand(&select.operand)?;
        if select.is_test {
            let (_, found) = through_optional(&operand, |value| field(value, &select.field));
            return Ok(Value::Bool(found?.is_some()));
        }
        let (is_optional, found) = through_optional(&operand, |value| field(value, &select.field));
        let is_missing = is_optional && matches!(found, Ok(None));
        self.tools.meter.charge(u64::from(!is_missing))?;
        match found {
            Ok(found) if is_optional => Ok(Value::Optional(found.map(Into::into))),
            Ok(Some(found)) => Ok(found),
            Ok(None) => Err(no_such_key(&select.field)),
            Err(error) => Err(error),
        }
    }

    /// `operand.?field`
    pub(super) fn optional_field(&mut self, arguments: &'a [Expression]) -> Outcome<'a> {
        let [operand, name] = arguments else { return Err(EvaluationError::no_such_overload()) };
        let Kind::Literal(Literal::String(name)) = &name.kind else {
            return Err(EvaluationError::no_such_overload());
        };
        let operand = self.operand(operand)?;
        let (_, found) = through_optional(&operand, |value| field(value, name));
        let found = found?;
        self.tools.meter.charge(u64::from(found.is_some()))?;
        Ok(Value::Optional(found.map(Into::into)))
    }

    /// `operand[index]` and `operand[?index]`
    pub(super) fn index(&mut self, arguments: &'a [Expression], is_optional: bool) -> Outcome<'a> {
        let [operand, index] = arguments else { return Err(EvaluationError::no_such_overload()) };
        let operand = self.operand(operand)?;
        let key = self.value(index)?;
        let (was_optional, found) = through_optional(&operand, |value| element(value, &key));
        let is_missing = (is_optional || was_optional) && !matches!(found, Ok(Some(_)));
        self.tools.meter.charge(u64::from(!is_missing && !is_path(index)))?;
        match found {
            Ok(found) if is_optional || was_optional => Ok(Value::Optional(found.map(Into::into))),
            Ok(Some(found)) => Ok(found),
            Ok(None) if matches!(operand, Value::List(_)) => {
                Err(EvaluationError::new(format!("index out of bounds: {}", display(&key))))
            }
            Ok(None) => Err(no_such_key(&display(&key))),
            Err(error) => Err(error),
        }
    }
}

fn no_such_key(key: &str) -> EvaluationError {
    EvaluationError::new(format!("no such key: {key}"))
}

/// Looks up through an optional, and returns whether the operand was one.
fn through_optional<'a>(
    operand: &Value<'a>,
    look: impl FnOnce(&Value<'a>) -> Found<'a>,
) -> (bool, Found<'a>) {
    match operand {
        Value::Optional(None) => (true, Ok(None)),
        Value::Optional(Some(value)) => (true, look(value)),
        other => (false, look(other)),
    }
}

fn field<'a>(operand: &Value<'a>, name: &str) -> Found<'a> {
    match operand {
        Value::Map(map) => map.field(name),
        Value::Structure(made) => Ok(made.field(name).cloned()),
        Value::List(_) => Err(EvaluationError::new("unsupported index type 'string' in list")),
        _ => Ok(None),
    }
}

fn element<'a>(operand: &Value<'a>, key: &Value<'a>) -> Found<'a> {
    match operand {
        Value::Map(map) => match Key::new(key) {
            Some(key) => map.get(&key),
            None => Ok(None),
        },
        Value::List(list) => list_element(list, key),
        Value::Structure(made) => Ok(key.as_str().and_then(|name| made.field(name).cloned())),
        _ => Ok(None),
    }
}

fn list_element<'a>(list: &List<'a>, key: &Value<'a>) -> Found<'a> {
    let index = match key {
        Value::Int(index) => usize::try_from(*index).ok(),
        Value::Uint(index) => usize::try_from(*index).ok(),
        Value::Double(index) if index.fract() == 0.0 => {
            (*index >= 0.0 && *index < 1e15).then_some(*index as usize)
        }
        Value::Double(index) => {
            let message = format!("unsupported index value {index} in list");
            return Err(EvaluationError::new(message));
        }
        other => {
            let name = other.type_of().runtime_name();
            let message = format!("unsupported index type '{name}' in list");
            return Err(EvaluationError::new(message));
        }
    };
    index.and_then(|index| list.get(index)).transpose()
}
