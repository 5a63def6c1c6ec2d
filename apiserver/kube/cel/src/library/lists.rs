//! Functions of lists and sets.

use std::cmp::Ordering;

use super::operators::{add, contains};
use super::{Function, failed, int, strings, wrong};
use crate::error::EvaluationError;
use crate::evaluate::Tools;
use crate::types::Type;
use crate::value::{List, Outcome, Value, compare, equal};

pub(super) fn function(name: &str) -> Option<Function> {
    Some(match name {
        "isSorted" => |_, arguments| {
            let values = list(arguments, 0)?.values()?;
            for pair in values.windows(2) {
                if compare(&pair[0], &pair[1])? == Some(Ordering::Greater) {
                    return Ok(Value::Bool(false));
                }
            }
            Ok(Value::Bool(true))
        },
        "sum" => |tools, arguments| sum(tools, arguments, Value::Int(0)),
        "max" => |_, arguments| extreme(arguments, "max", Ordering::Less),
        "min" => |_, arguments| extreme(arguments, "min", Ordering::Greater),
        "indexOf" => |tools, arguments| match arguments.first() {
            Some(Value::String(_)) => strings::index_of(arguments),
            _ => position(tools, arguments, false),
        },
        "lastIndexOf" => |tools, arguments| match arguments.first() {
            Some(Value::String(_)) => strings::last_index_of(arguments),
            _ => position(tools, arguments, true),
        },
        "includes" => |tools, arguments| match arguments {
            [Value::List(_), _] => {
                Ok(Value::Bool(!matches!(position(tools, arguments, false)?, Value::Int(-1))))
            }
            [one, other] => Ok(Value::Bool(equal(one, other, &mut tools.meter)?)),
            _ => wrong(),
        },
        "slice" => slice,
        "flatten" => flatten,
        "lists.range" => range,
        "reverse" => |tools, arguments| {
            let mut values = list(arguments, 0)?.values()?;
            tools.meter.elements(values.len())?;
            values.reverse();
            Ok(Value::list(values))
        },
        "distinct" => |tools, arguments| {
            let mut distinct: Vec<Value<'_>> = Vec::new();
            for value in list(arguments, 0)?.iter() {
                let value = value?;
                let mut is_known = false;
                for known in &distinct {
                    is_known = is_known || equal(known, &value, &mut tools.meter)?;
                }
                if !is_known {
                    distinct.push(value);
                }
            }
            Ok(Value::list(distinct))
        },
        "sets.contains" => |tools, arguments| {
            Ok(Value::Bool(has_all(tools, list(arguments, 0)?, list(arguments, 1)?)?))
        },
        "sets.equivalent" => |tools, arguments| {
            let one = list(arguments, 0)?;
            let two = list(arguments, 1)?;
            Ok(Value::Bool(has_all(tools, one, two)? && has_all(tools, two, one)?))
        },
        "sets.intersects" => |tools, arguments| {
            for value in list(arguments, 0)?.iter() {
                if contains(tools, list(arguments, 1)?, &value?)? {
                    return Ok(Value::Bool(true));
                }
            }
            Ok(Value::Bool(false))
        },
        _ => return None,
    })
}

pub(super) fn list<'v, 'a>(
    arguments: &'v [Value<'a>],
    index: usize,
) -> Result<&'v List<'a>, EvaluationError> {
    match arguments.get(index) {
        Some(Value::List(list)) => Ok(list),
        _ => Err(EvaluationError::no_such_overload()),
    }
}

fn has_all<'a>(
    tools: &mut Tools,
    all: &List<'a>,
    needle: &List<'a>,
) -> Result<bool, EvaluationError> {
    for value in needle.iter() {
        if !contains(tools, all, &value?)? {
            return Ok(false);
        }
    }
    Ok(true)
}

/// `sum` for elements that are not integers. That of an empty list has their type.
pub(super) fn sum_of(element: &Type) -> Option<Function> {
    Some(match element {
        Type::Uint => |tools, arguments| sum(tools, arguments, Value::Uint(0)),
        Type::Double => |tools, arguments| sum(tools, arguments, Value::Double(0.0)),
        Type::Duration => |tools, arguments| sum(tools, arguments, Value::Duration(0)),
        _ => return None,
    })
}

fn sum<'a>(tools: &mut Tools, arguments: &[Value<'a>], zero: Value<'a>) -> Outcome<'a> {
    let mut sum: Option<Value<'a>> = None;
    for value in list(arguments, 0)?.iter() {
        let value = value?;
        sum = Some(match sum {
            Some(sum) => add(tools, &[sum, value])?,
            None => value,
        });
    }
    Ok(sum.unwrap_or(zero))
}

fn extreme<'a>(arguments: &[Value<'a>], name: &str, worse: Ordering) -> Outcome<'a> {
    let mut best: Option<Value<'a>> = None;
    for value in list(arguments, 0)?.iter() {
        let value = value?;
        best = Some(match best {
            Some(best) if compare(&best, &value)? != Some(worse) => best,
            _ => value,
        });
    }
    best.map_or_else(|| failed(format!("{name} called on empty list")), Ok)
}

fn position<'a>(tools: &mut Tools, arguments: &[Value<'a>], is_last: bool) -> Outcome<'a> {
    let (list, Some(needle)) = (list(arguments, 0)?, arguments.get(1)) else { return wrong() };
    let mut found = -1;
    for (index, value) in list.iter().enumerate() {
        if equal(&value?, needle, &mut tools.meter)? {
            found = index as i64;
            if !is_last {
                break;
            }
        }
    }
    Ok(Value::Int(found))
}

fn range<'a>(tools: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    let end = int(arguments, 0)?;
    // Each element is going to cost one unit.
    if end > crate::limits::COST_PER_CALL as i64 {
        return Err(EvaluationError::CostExceeded);
    }
    tools.meter.elements(usize::try_from(end).unwrap_or(0))?;
    Ok(Value::list((0..end).map(Value::Int).collect()))
}

pub(super) fn non_negative_range<'a>(tools: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    match int(arguments, 0)? {
        end @ ..0 => failed(format!("lists.range: size must be non-negative, got {end}")),
        _ => range(tools, arguments),
    }
}

fn slice<'a>(tools: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    let list = list(arguments, 0)?;
    let start = int(arguments, 1)?;
    let end = int(arguments, 2)?;
    let cannot = |detail: String| failed(format!("cannot slice({start}, {end}), {detail}"));
    let (Ok(from), Ok(to)) = (usize::try_from(start), usize::try_from(end)) else {
        return cannot("negative indexes not supported".to_owned());
    };
    if from > to {
        return cannot("start index must be less than or equal to end index".to_owned());
    }
    if to > list.len() {
        return cannot(format!("list is length {}", list.len()));
    }
    tools.meter.elements(to - from)?;
    let values = (from..to).filter_map(|index| list.get(index));
    Ok(Value::list(values.collect::<Result<_, _>>()?))
}

fn flatten<'a>(tools: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    let depth = if arguments.len() == 2 { int(arguments, 1)? } else { 1 };
    if depth < 0 {
        return failed("level must be non-negative");
    }
    let mut flat = list(arguments, 0)?.values()?;
    for _ in 0..depth {
        let mut next = Vec::with_capacity(flat.len());
        let mut is_flat = true;
        for value in flat {
            match value {
                Value::List(inner) => {
                    is_flat = false;
                    next.extend(inner.values()?);
                    tools.meter.elements(inner.len())?;
                }
                other => next.push(other),
            }
            if next.len() > crate::limits::LIST_ELEMENTS {
                return Err(EvaluationError::too_many_elements());
            }
        }
        flat = next;
        if is_flat {
            break;
        }
    }
    Ok(Value::list(flat))
}
