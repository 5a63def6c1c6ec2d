//! Optional values.

use super::lists::list;
use super::{Function, failed, wrong};
use crate::evaluate::Tools;
use crate::value::{Outcome, Value};

pub(super) fn function(name: &str) -> Option<Function> {
    Some(match name {
        "optional.of" => |_, arguments| match arguments {
            [value] => Ok(Value::some(value.clone())),
            _ => wrong(),
        },
        "optional.ofNonZeroValue" => |_, arguments| match arguments {
            [value] if value.is_zero() => Ok(Value::Optional(None)),
            [value] => Ok(Value::some(value.clone())),
            _ => wrong(),
        },
        "optional.none" => |_, _| Ok(Value::Optional(None)),
        "value" => |_, arguments| match arguments {
            [Value::Optional(Some(value))] => Ok((**value).clone()),
            [Value::Optional(None)] => failed("optional.none() dereference"),
            _ => wrong(),
        },
        "hasValue" => |_, arguments| match arguments {
            [Value::Optional(value)] => Ok(Value::Bool(value.is_some())),
            _ => wrong(),
        },
        "optional.unwrap" | "unwrapOpt" => unwrap,
        "first" => |_, arguments| {
            Ok(Value::Optional(list(arguments, 0)?.get(0).transpose()?.map(Into::into)))
        },
        "last" => |_, arguments| {
            let list = list(arguments, 0)?;
            let last = list.len().checked_sub(1).and_then(|index| list.get(index));
            Ok(Value::Optional(last.transpose()?.map(Into::into)))
        },
        _ => return None,
    })
}

/// The values of the non-empty optionals of a list.
fn unwrap<'a>(_: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    let mut values = Vec::new();
    for element in list(arguments, 0)?.iter() {
        match element? {
            Value::Optional(Some(value)) => values.push((*value).clone()),
            Value::Optional(None) => {}
            other => {
                let formatted = super::convert::display(&other);
                return failed(format!("value {formatted} is not optional"));
            }
        }
    }
    Ok(Value::list(values))
}
