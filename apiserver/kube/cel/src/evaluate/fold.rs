//! Loops over lists and maps.

use super::Evaluation;
use crate::ast::{Comprehension, Kind, Literal};
use crate::error::EvaluationError;
use crate::value::{Map, Outcome, Value};

/// What a loop goes over.
enum Range<'a> {
    List(crate::value::List<'a>),
    Map(Map<'a>, Vec<crate::value::Key<'a>>),
    /// In Kubernetes, a loop over a policy's `variables` visits their values, and not their names.
    Fields(Map<'a>, Vec<&'a str>),
}

impl<'a> Range<'a> {
    fn len(&self) -> usize {
        match self {
            Range::List(list) => list.len(),
            Range::Map(_, keys) => keys.len(),
            Range::Fields(_, names) => names.len(),
        }
    }

    /// The variables of one iteration: element, or index and element; key, or key and value.
    fn step(&self, index: usize, has_two: bool) -> (Outcome<'a>, Outcome<'a>) {
        let missing = || Err(EvaluationError::new("the range of a loop changed"));
        match self {
            Range::List(list) => {
                let element = list.get(index).unwrap_or_else(missing);
                if has_two {
                    (Ok(Value::Int(index as i64)), element)
                } else {
                    (element, Ok(Value::Null))
                }
            }
            Range::Fields(map, names) => {
                let value = map.field(names[index]).transpose().unwrap_or_else(missing);
                (value, Err(EvaluationError::no_such_overload()))
            }
            Range::Map(map, keys) => {
                let Some(key) = keys.get(index) else { return (missing(), missing()) };
                let value = if has_two {
                    map.get(key).and_then(|value| value.map_or_else(missing, Ok))
                } else {
                    Ok(Value::Null)
                };
                (Ok(key.value()), value)
            }
        }
    }
}

impl<'a> Evaluation<'a, '_> {
    #[inline(never)]
    pub(super) fn fold(&mut self, fold: &'a Comprehension) -> Outcome<'a> {
        let outside = self.scope.len();
        let result = self.fold_in_scope(fold);
        self.scope.truncate(outside);
        result
    }

    fn fold_in_scope(&mut self, fold: &'a Comprehension) -> Outcome<'a> {
        let range = match self.value(&fold.range)? {
            Value::List(list) => Range::List(list),
            Value::Map(Map::Fields(fields)) => {
                let names = fields.names();
                Range::Fields(Map::Fields(fields), names)
            }
            Value::Map(map) => {
                let keys = map.keys();
                Range::Map(map, keys)
            }
            other => {
                let found = go_name(&other);
                let message = format!("got '{found}', expected iterable type");
                return Err(EvaluationError::new(message));
            }
        };
        let initial = self.value(&fold.initial)?;
        let accumulator = self.scope.len();
        self.scope.push((&fold.accumulator, Ok(initial)));
        let is_unconditional = matches!(&fold.condition.kind, Kind::Literal(Literal::Bool(true)));
        for index in 0..range.len() {
            self.tools.meter.work(1)?;
            let (first, second) = range.step(index, fold.second_variable.is_some());
            self.scope.push((&fold.variable, first));
            if let Some(name) = &fold.second_variable {
                self.scope.push((name, second));
            }
            if !is_unconditional && !self.should_continue(fold)? {
                break;
            }
            let step = self.value(&fold.step);
            self.scope.truncate(accumulator + 1);
            match step {
                Err(EvaluationError::CostExceeded) => return Err(EvaluationError::CostExceeded),
                // No later iteration can absorb the error.
                Err(error) if is_unconditional => return Err(error),
                step => self.scope[accumulator].1 = step,
            }
        }
        self.scope.truncate(accumulator + 1);
        self.value(&fold.result)
    }

    fn should_continue(&mut self, fold: &'a Comprehension) -> Result<bool, EvaluationError> {
        Ok(!matches!(self.value(&fold.condition)?, Value::Bool(false)))
    }
}

/// cel-go's name for a value that is not iterable.
fn go_name(value: &Value<'_>) -> &'static str {
    match value {
        Value::Null => "types.Null",
        Value::Bool(_) => "types.Bool",
        Value::Int(_) => "types.Int",
        Value::Uint(_) => "types.Uint",
        Value::Double(_) => "types.Double",
        Value::String(_) => "types.String",
        Value::Bytes(_) => "types.Bytes",
        Value::Timestamp(_) => "types.Timestamp",
        Value::Duration(_) => "types.Duration",
        Value::Optional(_) => "*types.Optional",
        Value::Type(_) => "*types.Type",
        _ => "ref.Val",
    }
}
