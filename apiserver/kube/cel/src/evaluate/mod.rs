//! The tree-walking evaluator.

mod attempt;
mod field;
mod fold;
mod logic;
mod meter;

use std::collections::{BTreeMap, HashMap};

pub use self::attempt::attempt;
pub use self::meter::Budget;
pub(crate) use self::meter::{Meter, Tools};
use crate::ast::{ACCUMULATOR, Call, Entry, Expression, Kind, Literal, Structure};
use crate::cost::call::CallCost;
use crate::error::EvaluationError;
use crate::library::Function;
use crate::limits::AUTHORIZATION_COST;
use crate::types;
use crate::value::{Key, Made, Map, Outcome, Text, Value};

/// The values of variables.
#[derive(Debug, Clone, Default)]
pub struct Variables<'a> {
    values: Vec<(&'a str, Value<'a>)>,
}

impl<'a> Variables<'a> {
    pub fn new() -> Variables<'a> {
        Variables { values: Vec::new() }
    }

    /// Adds a variable.
    #[must_use]
    pub fn with(mut self, name: &'a str, value: Value<'a>) -> Variables<'a> {
        self.set(name, value);
        self
    }

    /// Sets or replaces a variable.
    pub fn set(&mut self, name: &'a str, value: Value<'a>) {
        self.values.retain(|(own, _)| *own != name);
        self.values.push((name, value));
    }

    fn get(&self, name: &str) -> Option<&Value<'a>> {
        self.values.iter().find(|(own, _)| *own == name).map(|(_, value)| value)
    }
}

/// What a call does.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) enum Operation {
    #[default]
    Unknown,
    Conditional,
    And,
    Or,
    NotStrictlyFalse,
    Index,
    OptionalIndex,
    OptionalField,
    /// `or` and `orValue`, which evaluate their argument lazily.
    Otherwise,
    Function(Function, CallCost),
}

/// One evaluation.
pub(crate) struct Evaluation<'a, 'v> {
    variables: &'v Variables<'a>,
    /// Loop variables. An accumulator can hold an error that a later iteration absorbs.
    scope: Vec<(&'a str, Outcome<'a>)>,
    pub(crate) tools: Tools,
    /// The values of constant subtrees, by node address.
    constants: HashMap<*const Expression, Value<'a>>,
}

impl<'a, 'v> Evaluation<'a, 'v> {
    pub(crate) fn new(variables: &'v Variables<'a>, tools: Tools) -> Evaluation<'a, 'v> {
        Evaluation { variables, scope: Vec::new(), tools, constants: HashMap::new() }
    }

    pub(crate) fn value(&mut self, expression: &'a Expression) -> Outcome<'a> {
        if expression.is_constant && !matches!(expression.kind, Kind::Literal(_)) {
            return self.constant(expression);
        }
        match &expression.kind {
            Kind::Literal(literal) => Ok(literal_value(literal)),
            Kind::Identifier(name) => self.name(name),
            Kind::Select(select) => self.select(select),
            Kind::Call(call) => self.call(call),
            Kind::List(elements) => {
                let mut values = Vec::with_capacity(elements.len());
                for element in elements {
                    let value = self.value(&element.value)?;
                    if !element.is_optional {
                        values.push(value);
                    } else if let Some(value) = optional(value, "list element")? {
                        values.push(value);
                    }
                }
                self.tools.meter.charge(10)?;
                Ok(Value::list(values))
            }
            Kind::Map(entries) => self.map(entries),
            Kind::Structure(structure) => self.structure(structure, expression),
            Kind::Comprehension(fold) => self.fold(fold),
        }
    }

    /// Evaluates a constant subtree once. It is free, because cel-go folds it at compile time.
    fn constant(&mut self, expression: &'a Expression) -> Outcome<'a> {
        let address = std::ptr::from_ref(expression);
        if let Some(known) = self.constants.get(&address) {
            return Ok(known.clone());
        }
        let cost = self.tools.meter.cost;
        let value = match &expression.kind {
            Kind::List(elements) => {
                let values = elements.iter().map(|element| self.value(&element.value));
                Value::list(values.collect::<Result<_, _>>()?)
            }
            Kind::Map(entries) => self.map(entries)?,
            Kind::Call(call) => self.call(call)?,
            Kind::Identifier(name) => self.name(name)?,
            _ => Value::Null,
        };
        self.tools.meter.cost = cost;
        self.constants.insert(address, value.clone());
        Ok(value)
    }

    fn name(&mut self, name: &'a str) -> Outcome<'a> {
        let name = name.strip_prefix('.').unwrap_or(name);
        let local = self.scope.iter().rev().find(|(own, _)| *own == name);
        let found = match local {
            Some((_, value)) => value.clone(),
            None => match self.variables.get(name) {
                Some(value) => Ok(value.clone()),
                None => {
                    return types::named(name).map(|of| Value::Type(of.into())).ok_or_else(|| {
                        EvaluationError::new(format!("no such attribute(s): {name}"))
                    });
                }
            },
        };
        self.tools.meter.charge(1)?;
        found
    }

    fn call(&mut self, call: &'a Call) -> Outcome<'a> {
        match call.operation {
            Operation::Conditional => self.conditional(&call.arguments),
            Operation::And => self.all_of(&call.arguments, false),
            Operation::Or => self.all_of(&call.arguments, true),
            Operation::NotStrictlyFalse => self.not_strictly_false(&call.arguments),
            Operation::Index => self.index(&call.arguments, false),
            Operation::OptionalIndex => self.index(&call.arguments, true),
            Operation::OptionalField => self.optional_field(&call.arguments),
            Operation::Otherwise => self.otherwise(&call.arguments),
            Operation::Function(function, call_cost) => self.function(call, function, call_cost),
            Operation::Unknown => Err(EvaluationError::no_such_overload()),
        }
    }

    #[inline(never)]
    fn function(&mut self, call: &'a Call, function: Function, call_cost: CallCost) -> Outcome<'a> {
        if let [accumulator, more] = call.arguments.as_slice()
            && &*call.function == "_+_"
            && is_accumulator(accumulator)
            && let Kind::List(elements) = &more.kind
            && let [element] = elements.as_ref()
        {
            return self.append(&element.value, call_cost);
        }
        let mut arguments = Vec::with_capacity(call.arguments.len());
        for argument in &call.arguments {
            // Move the accumulator out, so that the map can grow without being copied.
            let value = if is_accumulator(argument) && &*call.function == "cel.@mapInsert" {
                self.take_accumulator()
            } else {
                self.value(argument)
            };
            match value {
                Ok(value) => arguments.push(value),
                // A call is charged even if an argument fails.
                Err(error) => {
                    self.tools.meter.charge(1)?;
                    return Err(error);
                }
            }
        }
        let cost = call_cost.of(&arguments, &mut self.tools.meter)?;
        match call_cost {
            CallCost::Fixed(AUTHORIZATION_COST) => self.tools.meter.charge_nominal(cost)?,
            _ => self.tools.meter.charge(cost)?,
        }
        if &*call.function == "cel.@mapInsert" {
            return insert(arguments);
        }
        let result = function(&mut self.tools, &arguments);
        let result = result.map_err(|error| error.of_function(&call.function, &arguments))?;
        self.tools.meter.charge(call_cost.of_result(&result))?;
        Ok(result)
    }

    /// One more element for the list that a loop collects.
    fn append(&mut self, element: &'a Expression, call_cost: CallCost) -> Outcome<'a> {
        let list = self.take_accumulator()?;
        let element = self.value(element)?;
        let Value::List(list) = list else { return Err(EvaluationError::no_such_overload()) };
        self.tools.meter.charge(10)?;
        let cost = call_cost.of(&[], &mut self.tools.meter)?;
        self.tools.meter.charge(cost)?;
        let list = list.push(element).or_else(|(list, element)| {
            let mut elements = list.values()?;
            elements.push(element);
            Ok::<_, EvaluationError>(list.with(elements))
        })?;
        Ok(Value::List(list))
    }

    /// Moves out the accumulator of the innermost loop. Only the step that replaces it may call
    /// this.
    fn take_accumulator(&mut self) -> Outcome<'a> {
        self.tools.meter.charge(1)?;
        let slot = self.scope.iter_mut().rev().find(|(name, _)| *name == ACCUMULATOR);
        match slot {
            Some((_, value)) => std::mem::replace(value, Ok(Value::Null)),
            None => Err(EvaluationError::no_such_overload()),
        }
    }

    fn map(&mut self, entries: &'a [Entry]) -> Outcome<'a> {
        let mut map = BTreeMap::new();
        for entry in entries {
            let key = self.value(&entry.key)?;
            let key = Key::new(&key).ok_or_else(|| {
                let name = key.type_of().runtime_name();
                EvaluationError::new(format!("unsupported key type: {name}"))
            })?;
            let value = self.value(&entry.value)?;
            if !entry.is_optional {
                map.insert(key, value);
            } else if let Some(value) = optional(value, "entry")? {
                map.insert(key, value);
            }
        }
        self.tools.meter.charge(30)?;
        Ok(Value::Map(Map::made(map)))
    }

    fn structure(&mut self, structure: &'a Structure, expression: &'a Expression) -> Outcome<'a> {
        let types::Type::Structure(of) = &expression.of else {
            return Err(EvaluationError::no_such_overload());
        };
        let mut fields = Vec::with_capacity(structure.fields.len());
        for field in &structure.fields {
            let value = self.value(&field.value)?;
            if !field.is_optional {
                fields.push((field.name.clone(), value));
            } else if let Some(value) = optional(value, "entry")? {
                fields.push((field.name.clone(), value));
            }
        }
        self.tools.meter.charge(40)?;
        Ok(Value::Structure(Made { of: of.clone(), fields }.into()))
    }
}

fn is_accumulator(expression: &Expression) -> bool {
    matches!(&expression.kind, Kind::Identifier(name) if &**name == ACCUMULATOR)
}

/// Unwraps an optional element or entry; `None` if it is to be omitted.
fn optional<'a>(value: Value<'a>, what: &str) -> Result<Option<Value<'a>>, EvaluationError> {
    match value {
        Value::Optional(value) => Ok(value.map(|value| (*value).clone())),
        other => {
            let formatted = crate::library::convert::display(&other);
            let message =
                format!("cannot initialize optional {what} from non-optional value {formatted}");
            Err(EvaluationError::new(message))
        }
    }
}

fn literal_value(literal: &Literal) -> Value<'_> {
    match literal {
        Literal::Null => Value::Null,
        Literal::Bool(value) => Value::Bool(*value),
        Literal::Int(value) => Value::Int(*value),
        Literal::Uint(value) => Value::Uint(*value),
        Literal::Double(value) => Value::Double(*value),
        Literal::String(text) => Value::String(Text::Borrowed(text)),
        Literal::Bytes(bytes) => Value::Bytes(bytes.as_ref().into()),
    }
}

/// Inserts one entry, or all entries of another map, into an accumulator.
fn insert(arguments: Vec<Value<'_>>) -> Outcome<'_> {
    let mut arguments = arguments.into_iter();
    let Some(Value::Map(Map::Made(mut map))) = arguments.next() else {
        return Err(EvaluationError::no_such_overload());
    };
    let mut new = Vec::new();
    match (arguments.next(), arguments.next()) {
        (Some(key), Some(value)) => match Key::new(&key) {
            Some(key) => new.push((key, value)),
            None => return Err(EvaluationError::no_such_overload()),
        },
        (Some(Value::Map(other)), None) => {
            for key in other.keys() {
                if let Some(value) = other.get(&key)? {
                    new.push((key, value));
                }
            }
        }
        _ => return Err(EvaluationError::no_such_overload()),
    }
    let entries = std::rc::Rc::make_mut(&mut map);
    for (key, value) in new {
        if entries.contains_key(&key) {
            let formatted = crate::library::convert::display(&key.value());
            let message = format!("insert failed: key {formatted} already exists");
            return Err(EvaluationError::new(message));
        }
        entries.insert(key, value);
    }
    Ok(Value::Map(Map::Made(map)))
}
