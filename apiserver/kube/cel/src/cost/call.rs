//! The run-time cost of function calls.

use crate::ast::{Call, Element, Expression, Kind, Literal};
use crate::error::EvaluationError;
use crate::evaluate::Meter;
use crate::value::{Key, Value};

#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum CallCost {
    Fixed(u64),
    /// Proportional to the first argument, read this many times.
    Read(u64),
    /// Proportional to the second argument.
    Affix,
    /// Proportional to the result, written this many times.
    Written(u64),
    /// Proportional to the smaller argument.
    Smaller,
    /// Proportional to both arguments.
    Both,
    /// The number of elements of the second argument.
    InList,
    /// A regular expression match.
    Pattern,
    Contains,
    /// A full traversal of the first argument.
    Traversal,
    Selector,
    /// The flag is set if the argument is a string that must be parsed.
    ContainsIp(bool),
    ContainsCidr(bool),
    Validate,
    /// Flattening a list to a given depth.
    Flattened,
    /// Quadratic in the list length. Holds the index of the argument that is compared.
    Compared(usize),
    /// Proportional to the length of the resulting list.
    NewList,
    /// The product of both list lengths, times this factor.
    Sets(u64),
}

impl CallCost {
    pub(crate) fn new(call: &Call) -> CallCost {
        let id = match call.overloads.as_slice() {
            [only] => only.id.as_str(),
            _ => "",
        };
        // cel-go turns such lists into hash sets, whose lookups are free.
        if id == "in_list" && call.arguments.get(1).is_some_and(is_table) {
            return CallCost::Fixed(0);
        }
        match id {
            "starts_with_string" | "ends_with_string" if call.minor >= 37 => CallCost::Affix,
            "matches" if call.minor >= 37 => CallCost::Pattern,
            _ => {
                by_variant(id).or_else(|| by_name(&call.function, id)).unwrap_or(CallCost::Fixed(1))
            }
        }
    }

    /// The cost that is known before the function runs.
    pub(crate) fn of(
        self,
        arguments: &[Value<'_>],
        meter: &mut Meter,
    ) -> Result<u64, EvaluationError> {
        let size = |index: usize| arguments.get(index).map_or(0, Value::size);
        Ok(match self {
            CallCost::Fixed(cost) => cost,
            CallCost::Read(times) => tenth(size(0) * times),
            CallCost::Affix => tenth(size(1)),
            CallCost::Written(_) | CallCost::NewList => 0,
            CallCost::Smaller if arguments.first().is_some_and(is_kubernetes_own) => 1,
            CallCost::Smaller => tenth(size(0).min(size(1))),
            CallCost::Both => tenth(size(0) + size(1)),
            CallCost::InList => size(1),
            CallCost::Pattern => tenth(size(0) + 1).saturating_mul(size(1).div_ceil(4)),
            CallCost::Contains => tenth(size(0)).saturating_mul(tenth(size(1))),
            CallCost::Traversal => match arguments.first() {
                Some(value) => traversal(value, meter)?,
                None => 0,
            },
            CallCost::Selector => 10 + tenth(size(1)) + size(1).div_ceil(2) * 50,
            CallCost::ContainsIp(is_text) => {
                tenth(size(0) * 2) + if is_text { tenth(size(1)) } else { 0 }
            }
            CallCost::ContainsCidr(is_text) => {
                let text = if is_text { tenth(size(1)) } else { 0 };
                tenth(size(0) * 2) + tenth(size(0)) + 1 + text
            }
            CallCost::Validate => match arguments.first() {
                Some(Value::Format(format)) => {
                    tenth(size(1) + 1).saturating_mul(format.pattern_length.div_ceil(4))
                }
                _ => 1,
            },
            CallCost::Flattened => {
                let depth = match arguments.get(1) {
                    Some(Value::Int(depth)) => u64::try_from(*depth).unwrap_or(0),
                    _ => 1,
                };
                size(0).saturating_mul(depth).saturating_add(11)
            }
            CallCost::Compared(index) => {
                let is_text = match arguments.get(index) {
                    Some(Value::List(list)) => {
                        matches!(list.get(0), Some(Ok(Value::String(_) | Value::Bytes(_))))
                    }
                    _ => false,
                };
                let pairs = size(0).saturating_mul(size(0));
                pairs.saturating_mul(2).saturating_add(11) + if is_text { pairs / 10 } else { 0 }
            }
            CallCost::Sets(times) => size(0).saturating_mul(size(1)).saturating_mul(times) + 1,
        })
    }

    /// The cost that depends on the result.
    pub(crate) fn of_result(self, result: &Value<'_>) -> u64 {
        match self {
            CallCost::Written(times) => tenth(result.size() * times),
            CallCost::NewList => result.size() + 11,
            _ => 0,
        }
    }
}

/// A list of simple literals.
fn is_table(list: &Expression) -> bool {
    let Kind::List(elements) = &list.kind else { return false };
    let is_simple = |element: &Element| {
        let is_bytes = matches!(&element.value.kind, Kind::Literal(Literal::Bytes(_)));
        matches!(&element.value.kind, Kind::Literal(_)) && !is_bytes
    };
    list.is_constant && elements.iter().all(is_simple)
}

/// A tenth, rounded up: what reading a character costs.
fn tenth(size: u64) -> u64 {
    size.div_ceil(10)
}

/// Whether a value has a Kubernetes library type, whose comparison has a fixed cost.
fn is_kubernetes_own(value: &Value<'_>) -> bool {
    matches!(
        value,
        Value::Ip(_)
            | Value::Cidr(_)
            | Value::Url(_)
            | Value::Quantity(_)
            | Value::Semver(_)
            | Value::Format(_)
            | Value::Authorizer(_)
            | Value::PathCheck(_)
            | Value::GroupCheck(_)
            | Value::ResourceCheck(_)
            | Value::Decision(_)
    )
}

/// The cost of traversing a value: 1 per scalar, and a tenth of the length of a string.
fn traversal(value: &Value<'_>, meter: &mut Meter) -> Result<u64, EvaluationError> {
    meter.work(1)?;
    Ok(match value {
        Value::String(text) => text.len() as u64 / 10,
        Value::Bytes(bytes) => bytes.len() as u64 / 10,
        Value::List(list) => {
            let mut cost: u64 = 0;
            for element in list.iter() {
                cost = cost.saturating_add(traversal(&element?, meter)?);
            }
            cost
        }
        Value::Map(map) => {
            let mut cost: u64 = 0;
            for key in map.keys() {
                let Some(value) = map.get(&key)? else { continue };
                let key = if let Key::String(text) = &key { text.len() as u64 / 10 } else { 1 };
                cost = cost.saturating_add(key).saturating_add(traversal(&value, meter)?);
            }
            cost
        }
        _ => 1,
    })
}

/// Costs that apply only when the checker has resolved a single overload.
fn by_variant(id: &str) -> Option<CallCost> {
    Some(match id {
        "starts_with_string" | "ends_with_string" | "string_to_bytes" | "bytes_to_string"
        | "strings_quote" | "string_format" => CallCost::Read(1),
        "in_list" => CallCost::InList,
        "less_string"
        | "less_bytes"
        | "less_equals_string"
        | "less_equals_bytes"
        | "greater_string"
        | "greater_bytes"
        | "greater_equals_string"
        | "greater_equals_bytes"
        | "equals"
        | "not_equals" => CallCost::Smaller,
        "add_string" | "add_bytes" => CallCost::Both,
        "matches_string" => CallCost::Pattern,
        "contains_string" => CallCost::Contains,
        "list_slice" | "lists_range" | "list_reverse" => CallCost::NewList,
        "list_flatten" | "list_flatten_int" => CallCost::Flattened,
        "list_distinct" => CallCost::Compared(0),
        "list_sets_contains_list" | "list_sets_intersects_list" => CallCost::Sets(1),
        "list_sets_equivalent_list" => CallCost::Sets(2),
        _ if id.starts_with("list_") && id.ends_with("_sort") => CallCost::Compared(0),
        _ if id.ends_with("_sortByAssociatedKeys") => CallCost::Compared(1),
        _ => return None,
    })
}

/// Costs that apply to all overloads of a function.
fn by_name(function: &str, id: &str) -> Option<CallCost> {
    Some(match function {
        "check" => CallCost::Fixed(crate::limits::AUTHORIZATION_COST),
        "fieldSelector" | "labelSelector" => CallCost::Selector,
        "isSorted" | "sum" | "max" | "min" | "indexOf" | "lastIndexOf" | "includes" => {
            CallCost::Traversal
        }
        "ip" if id == "cidr_ip" => CallCost::Fixed(1),
        "url"
        | "lowerAscii"
        | "upperAscii"
        | "substring"
        | "trim"
        | "jsonpatch.escapeKey"
        | "cidr"
        | "isIP"
        | "isCIDR"
        | "ip"
        | "quantity"
        | "isQuantity"
        | "semver"
        | "isSemver" => CallCost::Read(1),
        "replace" | "split" | "ip.isCanonical" => CallCost::Read(2),
        "join" => CallCost::Written(2),
        "find" | "findAll" => CallCost::Pattern,
        "containsIP" => CallCost::ContainsIp(id == "cidr_contains_ip_string"),
        "containsCIDR" => CallCost::ContainsCidr(id == "cidr_contains_cidr_string"),
        "validate" => CallCost::Validate,
        _ => return None,
    })
}
