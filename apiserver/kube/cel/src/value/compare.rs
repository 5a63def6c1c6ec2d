//! Equality and ordering of values.

use std::cmp::Ordering;

use super::{Index, List, Map, Value, typed};
use crate::declared::{Field, ListKind};
use crate::error::EvaluationError;
use crate::evaluate::Meter;
use crate::limits;
use crate::types::Type;

/// Whether two values are equal. Numbers compare by value across types.
pub(crate) fn equal<'a>(
    one: &Value<'a>,
    two: &Value<'a>,
    meter: &mut Meter,
) -> Result<bool, EvaluationError> {
    Comparison { meter, depth: limits::VALUE_NESTING }.equal(one, two)
}

struct Comparison<'m> {
    meter: &'m mut Meter,
    depth: u32,
}

impl Comparison<'_> {
    fn equal<'a>(&mut self, one: &Value<'a>, two: &Value<'a>) -> Result<bool, EvaluationError> {
        self.meter.work(1)?;
        count_comparison(one, two);
        Ok(match (one, two) {
            (Value::Null, Value::Null) | (Value::Optional(None), Value::Optional(None)) => true,
            (Value::Bool(one), Value::Bool(two)) => one == two,
            (Value::String(one), Value::String(two)) => **one == **two,
            (Value::Bytes(one), Value::Bytes(two)) => one == two,
            (Value::Timestamp(one), Value::Timestamp(two)) => one == two,
            (Value::Duration(one), Value::Duration(two)) => one == two,
            (Value::List(one), Value::List(two)) => self.nested(|this| this.lists(one, two))?,
            (Value::Map(one), Value::Map(two)) => self.nested(|this| this.maps(one, two))?,
            (Value::Optional(Some(one)), Value::Optional(Some(two))) => {
                self.nested(|this| this.equal(one, two))?
            }
            (Value::Type(one), Value::Type(two)) => one.runtime_name() == two.runtime_name(),
            (Value::Structure(one), Value::Structure(two)) => {
                if one.of != two.of || one.fields.len() != two.fields.len() {
                    return Ok(false);
                }
                for (name, value) in one.fields() {
                    let Some(other) = two.field(name) else { return Ok(false) };
                    if !self.nested(|this| this.equal(value, other))? {
                        return Ok(false);
                    }
                }
                true
            }
            (Value::Unknown(one), Value::Unknown(two)) => one == two,
            (Value::Ip(one), Value::Ip(two)) => one == two,
            (Value::Cidr(one), Value::Cidr(two)) => one == two,
            (Value::Url(one), Value::Url(two)) => one.text() == two.text(),
            (Value::Quantity(one), Value::Quantity(two)) => one.compare(two) == Ordering::Equal,
            (Value::Semver(one), Value::Semver(two)) => one.cmp(two) == Ordering::Equal,
            (Value::Format(one), Value::Format(two)) => one.name == two.name,
            _ => numbers(one, two) == Some(Some(Ordering::Equal)),
        })
    }

    /// Bounds the recursion depth.
    fn nested(
        &mut self,
        inner: impl FnOnce(&mut Self) -> Result<bool, EvaluationError>,
    ) -> Result<bool, EvaluationError> {
        self.depth = self.depth.checked_sub(1).ok_or_else(EvaluationError::too_deep)?;
        let result = inner(self);
        self.depth += 1;
        result
    }

    fn lists<'a>(&mut self, one: &List<'a>, two: &List<'a>) -> Result<bool, EvaluationError> {
        if one.len() != two.len() {
            return Ok(false);
        }
        if one.is_same(two) {
            return Ok(true);
        }
        match one.kind() {
            ListKind::Atomic => {
                for (one, two) in one.iter().zip(two.iter()) {
                    if !self.equal(&one?, &two?)? {
                        return Ok(false);
                    }
                }
                Ok(true)
            }
            // Order does not matter in sets and map lists.
            ListKind::Set | ListKind::Map(_) => {
                let others = two.values()?;
                let index = Index::new(one.kind(), &others)?;
                for element in one.iter() {
                    let element = element?;
                    let mut is_there = false;
                    for position in index.candidates(&element)? {
                        if self.equal(&element, &others[*position])? {
                            is_there = true;
                            break;
                        }
                    }
                    if !is_there {
                        return Ok(false);
                    }
                }
                Ok(true)
            }
        }
    }

    fn maps<'a>(&mut self, one: &Map<'a>, two: &Map<'a>) -> Result<bool, EvaluationError> {
        if matches!(one, Map::Fields(_)) != matches!(two, Map::Fields(_)) {
            return Ok(false);
        }
        if one.len() != two.len() {
            return Ok(false);
        }
        if let (Map::Typed(one, declared), Map::Typed(two, _)) = (one, two)
            && let Type::Structure(structure) = &declared.of
        {
            self.meter.work(one.len() as u64)?;
            for (key, value) in one.iter() {
                let Some(other) = two.get(key) else { return Ok(false) };
                if value == other {
                    continue;
                }
                // Different JSON can be an equal value, such as a set in another order, if the schema says so.
                let field = structure.by_key(key).filter(|_| !value.is_null() && !other.is_null());
                let Some(Field { declared, .. }) = field else { return Ok(false) };
                if !self.equal(&typed(value, declared)?, &typed(other, declared)?)? {
                    return Ok(false);
                }
            }
            return Ok(true);
        }
        for key in one.keys() {
            let (Some(value), Some(other)) = (one.get(&key)?, two.get(&key)?) else {
                return Ok(false);
            };
            if !self.equal(&value, &other)? {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

/// Comparing long strings takes time and allocates nothing.
fn count_comparison(one: &Value<'_>, two: &Value<'_>) {
    let bytes = match (one, two) {
        (Value::String(one), Value::String(two)) => one.len().min(two.len()),
        (Value::Bytes(one), Value::Bytes(two)) => one.len().min(two.len()),
        _ => 0,
    };
    mainstay_request::steps(1 + bytes / 256);
}

/// Orders two numbers of any types; `None` if one is not a number, `Some(None)` for NaN.
fn numbers(one: &Value<'_>, two: &Value<'_>) -> Option<Option<Ordering>> {
    let whole = |value: &Value<'_>| match value {
        Value::Int(value) => Some(i128::from(*value)),
        Value::Uint(value) => Some(i128::from(*value)),
        _ => None,
    };
    let double = |value: &Value<'_>| match value {
        Value::Double(value) => Some(*value),
        _ => None,
    };
    match (whole(one), double(one), whole(two), double(two)) {
        (Some(one), _, Some(two), _) => Some(Some(one.cmp(&two))),
        (_, Some(one), _, Some(two)) => Some(one.partial_cmp(&two)),
        (Some(one), _, _, Some(two)) => Some(whole_to_double(one, two)),
        (_, Some(one), Some(two), _) => Some(whole_to_double(two, one).map(Ordering::reverse)),
        _ => None,
    }
}

fn whole_to_double(one: i128, two: f64) -> Option<Ordering> {
    if two.is_nan() {
        return None;
    }
    if two.abs() > 1e30 {
        return Some(if two > 0.0 { Ordering::Less } else { Ordering::Greater });
    }
    let order = one.cmp(&(two.trunc() as i128));
    let rest = 0.0.partial_cmp(&two.fract()).unwrap_or(Ordering::Equal);
    Some(order.then(rest))
}

/// Orders two comparable values; `None` for NaN.
pub(crate) fn compare<'a>(
    one: &Value<'a>,
    two: &Value<'a>,
) -> Result<Option<Ordering>, EvaluationError> {
    count_comparison(one, two);
    Ok(Some(match (one, two) {
        (Value::Bool(one), Value::Bool(two)) => one.cmp(two),
        (Value::String(one), Value::String(two)) => (**one).cmp(&**two),
        (Value::Bytes(one), Value::Bytes(two)) => one.cmp(two),
        (Value::Timestamp(one), Value::Timestamp(two)) => one.cmp(two),
        (Value::Duration(one), Value::Duration(two)) => one.cmp(two),
        _ => return numbers(one, two).ok_or_else(EvaluationError::no_such_overload),
    }))
}
