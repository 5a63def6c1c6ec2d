//! Worst-case costs of function calls, from the sizes of their arguments.

use super::estimate::Part;
use super::size::{PER_CHARACTER, PER_PATTERN_CHARACTER, Range};
use crate::ast::{Call, Kind, Literal};
use crate::declared::Declared;
use crate::functions::Overload;
use crate::types::{Named, Type};

/// The cost of a call and, if known, the size of its result.
type Known = (Range, Option<Range>);

/// Whether `+` joins texts or lists, as far as the checker knows.
pub(super) fn makes_sum(call: &Call) -> bool {
    let joins = |id: &str| matches!(id, "add_string" | "add_bytes" | "add_list");
    call.overloads.iter().any(|overload| joins(&overload.id))
}

/// What joining can cost.
pub(super) fn sum(call: &Call, joined: Range) -> Range {
    let reading = joined.by(PER_CHARACTER);
    match call.overloads.len() {
        1 => reading,
        _ => reading.or(Range::ONE),
    }
}

pub(super) fn estimate(call: &Call, overload: &Overload, all: &[Part<'_>]) -> Known {
    let size = |index: usize| all.get(index).map_or(Range::UNKNOWN, Part::size);
    let reading = |index: usize| size(index).by(PER_CHARACTER);
    if let Some(known) = new_list(&overload.id, all) {
        return known;
    }
    let cost = match &*call.function {
        "check" => Range::exactly(crate::limits::AUTHORIZATION_COST),
        "fieldSelector" | "labelSelector" => {
            let requirements = size(1).by(0.5).by(50.0);
            Range::exactly(10).plus(reading(1)).plus(requirements)
        }
        "matches" if call.minor >= 37 => pattern(all),
        // A value of unknown type may be a list.
        "includes"
            if all.first().is_some_and(|one| !matches!(one.expression.of, Type::List(_))) =>
        {
            size(0)
        }
        "isSorted" | "sum" | "max" | "min" | "indexOf" | "lastIndexOf" | "includes" => {
            elements(all)
        }
        "url" | "jsonpatch.escapeKey" | "lowerAscii" | "upperAscii" | "substring" | "trim" => {
            return (reading(0), Some(size(0)));
        }
        "getScheme" | "getHost" | "getHostname" | "getPort" | "getQuery" if call.minor >= 38 => {
            return (Range::ONE, Some(size(0)));
        }
        // An escaped byte takes three characters.
        "getEscapedPath" if call.minor >= 38 => {
            return (Range::ONE, Some(size(0).times(Range { min: 1, max: 3 })));
        }
        "replace" => return (size(0).by(2.0 * PER_CHARACTER), Some(replaced(all))),
        "split" => {
            let max = match all.get(2).map(|part| &part.expression.kind) {
                Some(Kind::Literal(Literal::Int(count))) => *count as u64,
                _ => size(0).max,
            };
            return (size(0).by(2.0 * PER_CHARACTER), Some(Range::up_to(max)));
        }
        "join" => {
            let joined = joined(all);
            return (joined.by(PER_CHARACTER), Some(joined));
        }
        "find" | "findAll" => return (pattern(all), Some(Range::up_to(size(0).max))),
        "ip" if overload.id == "cidr_ip" => Range::ONE,
        "cidr" | "isIP" | "isCIDR" | "ip" | "quantity" | "isQuantity" | "semver" | "isSemver" => {
            reading(0)
        }
        "ip.isCanonical" => size(0).by(2.0 * PER_CHARACTER),
        "containsIP" | "containsCIDR" => network(overload, reading(1)),
        "validate" => reading(1).by(128.0 * PER_PATTERN_CHARACTER),
        "_==_" | "_!=_" => equality(call, all),
        _ => return by_variant(overload, all),
    };
    (cost, None)
}

fn by_variant(overload: &Overload, all: &[Part<'_>]) -> Known {
    let size = |index: usize| all.get(index).map_or(Range::UNKNOWN, Part::size);
    let reading = |index: usize| size(index).by(PER_CHARACTER);
    let id = overload.id.as_str();
    let is_text_order = || {
        let is_order = id.starts_with("less_") || id.starts_with("greater_");
        is_order && (id.ends_with("_string") || id.ends_with("_bytes"))
    };
    match id {
        "string_format" => (reading(0), None),
        "string_to_bytes" => {
            let made = Range { min: size(0).min, max: size(0).max.saturating_mul(4) };
            (reading(0), Some(made))
        }
        "bytes_to_string" => (reading(0), Some(Range { min: size(0).min / 4, max: size(0).max })),
        "strings_quote" => {
            let two = Range::exactly(2);
            let max = size(0).max.saturating_mul(2);
            (reading(0), Some(Range { min: size(0).min, max }.plus(two)))
        }
        "starts_with_string" | "ends_with_string" => (reading(1), None),
        "in_list" => (size(1), None),
        "matches_string" => (pattern(all), None),
        "contains_string" => (reading(0).times(reading(1)), None),
        _ if is_text_order() => (smaller(all), None),
        _ => (Range::ONE, None),
    }
}

/// The cost of matching a string against a pattern.
fn pattern(all: &[Part<'_>]) -> Range {
    let size = |index: usize| all.get(index).map_or(Range::UNKNOWN, Part::size);
    let text = size(0).plus(Range::ONE).by(PER_CHARACTER);
    text.times(size(1).by(PER_PATTERN_CHARACTER))
}

/// A comparison costs as much as reading the smaller value.
fn smaller(all: &[Part<'_>]) -> Range {
    let max = all.iter().map(|part| part.size().max).min().unwrap_or(0);
    Range { min: max.min(1), max }.by(PER_CHARACTER)
}

fn equality(call: &Call, all: &[Part<'_>]) -> Range {
    let own = |part: &Part<'_>| match &part.expression.of {
        Type::Named(named) => Some(*named),
        _ => None,
    };
    let named = match all {
        [one, two] if own(one) == own(two) => own(one),
        _ => None,
    };
    match named {
        Some(Named::Format) => Range { min: 1, max: 64 }.by(PER_CHARACTER),
        Some(Named::Url) => {
            let max = all.get(1).and_then(|part| part.size).map_or(1, |size| size.max);
            Range { min: 1, max }.by(PER_CHARACTER)
        }
        Some(_) if &*call.function == "_==_" => Range::ONE,
        _ => smaller(all),
    }
}

/// The cost of visiting every element of a list.
fn elements(all: &[Part<'_>]) -> Range {
    let Some(target) = all.first() else { return Range::ONE };
    let Type::List(of) = &target.expression.of else { return target.size().by(PER_CHARACTER) };
    let element = match of.as_ref() {
        Type::String | Type::Bytes => {
            let declared = target.path.declared().and_then(Declared::elements);
            let size = declared.map_or(Range::UNKNOWN, |one| Range::up_to(one.max_elements));
            Range::ONE.plus(size.by(PER_CHARACTER))
        }
        _ => Range::ONE,
    };
    target.size().times(element)
}

fn joined(all: &[Part<'_>]) -> Range {
    let Some(target) = all.first() else { return Range::NONE };
    let list = target.size();
    let mut joined = Range::NONE;
    if let Type::List(_) = &target.expression.of {
        let declared = target.path.declared().and_then(Declared::elements);
        let element = declared.map_or(Range::UNKNOWN, |one| Range::up_to(one.max_elements));
        joined = list.times(element);
    }
    let Some(separator) = all.get(1) else { return joined };
    let between = Range { min: list.min.saturating_sub(1), max: list.max.saturating_sub(1) };
    joined.plus(separator.size().times(between))
}

/// The size of a text in which something was replaced.
fn replaced(all: &[Part<'_>]) -> Range {
    let size = |index: usize| all.get(index).map_or(Range::UNKNOWN, Part::size);
    let text = size(0);
    let old = size(1);
    let new = size(2);
    // The number of replacements, and the length that is retained.
    let bound = |text: u64, old: u64, is_shorter: bool| match old {
        0 => (text.saturating_add(1), text),
        _ if is_shorter => (0, text),
        _ => ((text as f64 / old as f64).ceil() as u64, 0),
    };
    let (max_count, max_kept) = bound(text.max, old.min, new.max <= old.min);
    let (min_count, min_kept) = bound(text.min, old.max, old.max <= new.min);
    let count = Range { min: min_count, max: max_count };
    count.times(new).plus(Range { min: min_kept, max: max_kept })
}

fn network(overload: &Overload, text: Range) -> Range {
    let address = Range { min: 4, max: 16 };
    let mut cost = address.plus(address).by(PER_CHARACTER);
    if overload.id.starts_with("cidr_contains_cidr") {
        cost = cost.plus(address.by(PER_CHARACTER)).plus(Range::ONE);
    }
    if overload.id.ends_with("_string") { cost.plus(text) } else { cost }
}

/// Functions that make a new list, or compare sets.
fn new_list(id: &str, all: &[Part<'_>]) -> Option<Known> {
    let size = |index: usize| all.get(index).map_or(Range::UNKNOWN, Part::size);
    let number = |index: usize, otherwise: u64| match all.get(index).map(|one| &one.expression.kind)
    {
        Some(Kind::Literal(Literal::Int(number))) => u64::try_from(*number).unwrap_or(0),
        _ => otherwise,
    };
    let made = |factor: f64, size: Range| {
        let cost = size.by(factor).plus(Range::exactly(11));
        Some((cost, Some(size)))
    };
    let sets = |factor: f64| Some((size(0).times(size(1)).by(factor).plus(Range::ONE), None));
    match id {
        "list_slice" => {
            let length = number(2, size(0).max).wrapping_sub(number(1, 0));
            made(1.0, Range::exactly(length))
        }
        "lists_range" => made(1.0, Range::exactly(number(0, u64::MAX))),
        "list_reverse" => made(1.0, size(0)),
        "list_flatten" => made(1.0, size(0)),
        "list_flatten_int" => made(number(1, u64::MAX) as f64, size(0)),
        "list_distinct" => made(2.0, size(0).times(size(0))),
        "list_sets_contains_list" | "list_sets_intersects_list" => sets(1.0),
        "list_sets_equivalent_list" => sets(2.0),
        _ => {
            let keys = match () {
                () if id.starts_with("list_") && id.ends_with("_sort") => size(0),
                () if id.ends_with("_sortByAssociatedKeys") => size(1),
                () => return None,
            };
            let is_text = id.contains("_string_") || id.contains("_bytes_");
            made(if is_text { 2.1 } else { 2.0 }, keys.times(keys))
        }
    }
}
