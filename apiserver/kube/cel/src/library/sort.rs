//! `sort`, and `sortBy`, which is a macro over lists of keys.

use std::cmp::Ordering;

use super::lists::list;
use super::{Function, failed};
use crate::evaluate::Tools;
use crate::value::{List, Outcome, Value, compare};

pub(super) fn function(name: &str) -> Option<Function> {
    Some(match name {
        "sort" => |tools, arguments| by_keys(tools, list(arguments, 0)?, list(arguments, 0)?),
        "@sortByAssociatedKeys" => {
            |tools, arguments| by_keys(tools, list(arguments, 0)?, list(arguments, 1)?)
        }
        _ => return None,
    })
}

fn by_keys<'a>(tools: &mut Tools, list: &List<'a>, keys: &List<'a>) -> Outcome<'a> {
    let values = list.values()?;
    let keys = keys.values()?;
    if values.len() != keys.len() {
        return failed(format!(
            "@sortByAssociatedKeys() expected a list of the same size as the associated keys list, but got {} and {} elements respectively",
            values.len(),
            keys.len()
        ));
    }
    tools.meter.elements(values.len())?;
    let Some(first) = keys.first() else { return Ok(Value::list(values)) };
    if compare(first, first).is_err() {
        return failed("list elements must be comparable");
    }
    let kind = std::mem::discriminant(first);
    if keys.iter().any(|key| std::mem::discriminant(key) != kind) {
        return failed("list elements must have the same type");
    }
    let mut pairs: Vec<(Value<'a>, Value<'a>)> = keys.into_iter().zip(values).collect();
    // NaN sorts first, which keeps the order total.
    let rank = |key: &Value<'a>| !matches!(key, Value::Double(number) if number.is_nan());
    pairs.sort_by(|(one, _), (two, _)| match compare(one, two) {
        Ok(Some(order)) => order,
        _ => rank(one).cmp(&rank(two)).then(Ordering::Equal),
    });
    Ok(Value::list(pairs.into_iter().map(|(_, value)| value).collect()))
}
