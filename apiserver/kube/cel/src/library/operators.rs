//! Arithmetic, comparisons and membership.

use crate::value::Index;
use std::cmp::Ordering;

use super::{Function, failed, time, wrong};
use crate::declared::ListKind;
use crate::error::EvaluationError;
use crate::evaluate::Tools;
use crate::value::{Key, List, Outcome, Value, compare, equal};

pub(super) fn function(name: &str) -> Option<Function> {
    Some(match name {
        "_+_" => add,
        "_-_" => subtract,
        "_*_" => multiply,
        "_/_" => divide,
        "_%_" => modulo,
        "-_" => negate,
        "!_" => |_, arguments| match arguments {
            [Value::Bool(value)] => Ok(Value::Bool(!value)),
            _ => wrong(),
        },
        "_==_" => |tools, arguments| match arguments {
            [one, two] => Ok(Value::Bool(equal(one, two, &mut tools.meter)?)),
            _ => wrong(),
        },
        "_!=_" => |tools, arguments| match arguments {
            [one, two] => Ok(Value::Bool(!equal(one, two, &mut tools.meter)?)),
            _ => wrong(),
        },
        "_<_" => |_, arguments| order(arguments, &[Ordering::Less]),
        "_<=_" => |_, arguments| order(arguments, &[Ordering::Less, Ordering::Equal]),
        "_>_" => |_, arguments| order(arguments, &[Ordering::Greater]),
        "_>=_" => |_, arguments| order(arguments, &[Ordering::Greater, Ordering::Equal]),
        "@in" => is_in,
        // The evaluator implements this, so that it can grow the map in place.
        "cel.@mapInsert" => |_, _| wrong(),
        _ => return None,
    })
}

fn order<'a>(arguments: &[Value<'a>], target: &[Ordering]) -> Outcome<'a> {
    let [one, two] = arguments else { return wrong() };
    let order = compare(one, two)?;
    Ok(Value::Bool(order.is_some_and(|order| target.contains(&order))))
}

fn int<'a>(value: Option<i64>) -> Outcome<'a> {
    value.map(Value::Int).map_or_else(|| failed("integer overflow"), Ok)
}

fn uint<'a>(value: Option<u64>) -> Outcome<'a> {
    value.map(Value::Uint).map_or_else(|| failed("unsigned integer overflow"), Ok)
}

fn duration<'a>(value: Option<i64>) -> Outcome<'a> {
    value.map(Value::Duration).map_or_else(|| failed("duration overflow"), Ok)
}

pub(super) fn add<'a>(tools: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    match arguments {
        [Value::Int(one), Value::Int(two)] => int(one.checked_add(*two)),
        [Value::Uint(one), Value::Uint(two)] => uint(one.checked_add(*two)),
        [Value::Double(one), Value::Double(two)] => Ok(Value::Double(one + two)),
        [Value::String(one), Value::String(two)] => {
            tools.meter.bytes(one.len() + two.len())?;
            Ok(Value::text(format!("{}{}", &**one, &**two)))
        }
        [Value::Bytes(one), Value::Bytes(two)] => {
            tools.meter.bytes(one.len() + two.len())?;
            Ok(Value::Bytes([&**one, &**two].concat().into()))
        }
        [Value::List(one), Value::List(two)] => join(tools, one, two),
        [Value::Duration(one), Value::Duration(two)] => duration(one.checked_add(*two)),
        [Value::Timestamp(at), Value::Duration(length)]
        | [Value::Duration(length), Value::Timestamp(at)] => time::later(*at, *length),
        _ => wrong(),
    }
}

/// Concatenates lists. A set skips items that it has; in a map list an item replaces the one with
/// the same key.
fn join<'a>(tools: &mut Tools, one: &List<'a>, two: &List<'a>) -> Outcome<'a> {
    tools.meter.elements(one.len() + two.len())?;
    let mut elements = one.values()?;
    match one.kind() {
        ListKind::Atomic => {
            for element in two.iter() {
                elements.push(element?);
            }
        }
        kind => {
            tools.meter.work((one.len() + two.len()) as u64)?;
            let mut index = Index::new(kind, &elements)?;
            for element in two.iter() {
                let element = element?;
                match position(tools, kind, &elements, &index, &element)? {
                    Some(_) if *kind == ListKind::Set => {}
                    Some(position) => elements[position] = element,
                    None => {
                        index.insert(&element, elements.len())?;
                        elements.push(element);
                    }
                }
            }
        }
    }
    Ok(Value::List(one.with(elements)))
}

/// The position of the item with the same key, or of an equal item if there are no keys.
fn position<'a>(
    tools: &mut Tools,
    kind: &ListKind,
    elements: &[Value<'a>],
    index: &Index<'_>,
    target: &Value<'a>,
) -> Result<Option<usize>, EvaluationError> {
    let identity = |element: &Value<'a>| match kind {
        ListKind::Map(keys) => {
            key_of(element, keys).map(|key| key.unwrap_or_else(|| element.clone()))
        }
        _ => Ok(element.clone()),
    };
    let wanted = identity(target)?;
    for position in index.candidates(target)? {
        if equal(&identity(&elements[*position])?, &wanted, &mut tools.meter)? {
            return Ok(Some(*position));
        }
    }
    Ok(None)
}

/// The values of an element's keys.
fn key_of<'a>(element: &Value<'a>, keys: &[String]) -> Result<Option<Value<'a>>, EvaluationError> {
    let Value::Map(map) = element else { return Ok(None) };
    let values = keys.iter().map(|key| Ok(map.field(key)?.unwrap_or(Value::Null)));
    Ok(Some(Value::list(values.collect::<Result<_, EvaluationError>>()?)))
}

fn subtract<'a>(_: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    match arguments {
        [Value::Int(one), Value::Int(two)] => int(one.checked_sub(*two)),
        [Value::Uint(one), Value::Uint(two)] => uint(one.checked_sub(*two)),
        [Value::Double(one), Value::Double(two)] => Ok(Value::Double(one - two)),
        [Value::Duration(one), Value::Duration(two)] => duration(one.checked_sub(*two)),
        [Value::Timestamp(at), Value::Duration(length)] => match length.checked_neg() {
            Some(length) => time::later(*at, length),
            None => failed("duration overflow"),
        },
        [Value::Timestamp(one), Value::Timestamp(two)] => {
            duration(i64::try_from((*one - *two).whole_nanoseconds()).ok())
        }
        _ => wrong(),
    }
}

fn multiply<'a>(_: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    match arguments {
        [Value::Int(one), Value::Int(two)] => int(one.checked_mul(*two)),
        [Value::Uint(one), Value::Uint(two)] => uint(one.checked_mul(*two)),
        [Value::Double(one), Value::Double(two)] => Ok(Value::Double(one * two)),
        _ => wrong(),
    }
}

fn divide<'a>(_: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    match arguments {
        [Value::Int(_), Value::Int(0)] | [Value::Uint(_), Value::Uint(0)] => {
            failed("division by zero")
        }
        [Value::Int(one), Value::Int(two)] => int(one.checked_div(*two)),
        [Value::Uint(one), Value::Uint(two)] => uint(one.checked_div(*two)),
        [Value::Double(one), Value::Double(two)] => Ok(Value::Double(one / two)),
        _ => wrong(),
    }
}

fn modulo<'a>(_: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    match arguments {
        [Value::Int(_), Value::Int(0)] | [Value::Uint(_), Value::Uint(0)] => {
            failed("modulus by zero")
        }
        [Value::Int(one), Value::Int(two)] => int(one.checked_rem(*two)),
        [Value::Uint(one), Value::Uint(two)] => uint(one.checked_rem(*two)),
        _ => wrong(),
    }
}

fn negate<'a>(_: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    match arguments {
        [Value::Int(value)] => int(value.checked_neg()),
        [Value::Double(value)] => Ok(Value::Double(-value)),
        _ => wrong(),
    }
}

fn is_in<'a>(tools: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    match arguments {
        [target, Value::List(list)] => Ok(Value::Bool(contains(tools, list, target)?)),
        [key, Value::Map(map)] => {
            let found = Key::new(key).map(|key| map.get(&key)).transpose()?.flatten();
            Ok(Value::Bool(found.is_some()))
        }
        _ => wrong(),
    }
}

pub(super) fn contains<'a>(
    tools: &mut Tools,
    list: &List<'a>,
    target: &Value<'a>,
) -> Result<bool, EvaluationError> {
    for element in list.iter() {
        if equal(&element?, target, &mut tools.meter)? {
            return Ok(true);
        }
    }
    Ok(false)
}
