//! Checks literals beyond their types: timestamps, durations, patterns, heterogeneous lists and
//! maps, and format strings.

use crate::ast::{Call, Expression, Kind, Literal};
use crate::error::Issue;
use crate::library::format::{Clause, Piece, pieces};
use crate::library::time::{parse_duration, parse_timestamp};
use crate::pattern;
use crate::types::Type;

pub(super) fn check(tree: &Expression, issues: &mut Vec<Issue>) {
    part(tree, false, issues);
}

fn issue(at: &Expression, message: String) -> Issue {
    Issue { position: Some(at.position), message }
}

/// `is_format` is set inside the arguments of `format`, where lists may be heterogeneous.
fn part(expression: &Expression, is_format: bool, issues: &mut Vec<Issue>) {
    let mut is_format = is_format;
    match &expression.kind {
        Kind::Call(call) => {
            is_format = is_format || &*call.function == "format";
            conversion(call, issues);
            if &*call.function == "format" {
                format(expression, call, issues);
            }
        }
        Kind::List(elements) if !is_format => {
            let mut first: Option<Type> = None;
            for element in elements {
                let of = unwrapped(&element.value.of, element.is_optional);
                if !fits(&mut first, of, &element.value, issues) {
                    break;
                }
            }
        }
        Kind::Map(entries) if !is_format => {
            let mut keys = None;
            let mut values = None;
            for entry in entries {
                fits(&mut keys, &entry.key.of, &entry.key, issues);
                let of = unwrapped(&entry.value.of, entry.is_optional);
                fits(&mut values, of, &entry.value, issues);
            }
        }
        _ => {}
    }
    for child in expression.children() {
        part(child, is_format, issues);
    }
}

fn unwrapped(of: &Type, is_optional: bool) -> &Type {
    match of {
        Type::Optional(of) if is_optional => of,
        other => other,
    }
}

/// Whether a type is that of the elements before.
fn fits(first: &mut Option<Type>, of: &Type, at: &Expression, issues: &mut Vec<Issue>) -> bool {
    let expected = first.get_or_insert_with(|| of.clone());
    if expected == of {
        return true;
    }
    issues.push(issue(at, format!("expected type '{expected}' but found '{of}'")));
    false
}

fn conversion(call: &Call, issues: &mut Vec<Issue>) {
    let (function, index) = match &*call.function {
        function @ ("duration" | "timestamp") => (function, 0),
        // The pattern is the second argument in both call styles.
        function @ "matches" => (function, 1),
        _ => return,
    };
    let Some(argument) = call.arguments.get(index) else { return };
    let Kind::Literal(literal) = &argument.kind else { return };
    let is_fine = match (function, literal) {
        ("duration", Literal::String(text)) => parse_duration(text).is_some(),
        ("duration", Literal::Int(_)) => false,
        ("timestamp", Literal::String(text)) => parse_timestamp(text).is_some(),
        ("timestamp", Literal::Int(seconds)) => {
            (-62_135_596_800..=253_402_300_799).contains(seconds)
        }
        ("matches", Literal::String(text)) => pattern::validate(text).is_ok(),
        _ => true,
    };
    if !is_fine {
        issues.push(issue(argument, format!("invalid {function} argument")));
    }
}

/// Checks a literal format string against a literal argument list.
fn format(expression: &Expression, call: &Call, issues: &mut Vec<Issue>) {
    let [format, arguments] = call.arguments.as_slice() else { return };
    let (Kind::Literal(Literal::String(format)), Kind::List(arguments)) =
        (&format.kind, &arguments.kind)
    else {
        return;
    };
    let mut used = 0;
    for piece in pieces(format) {
        let Piece::Argument(clause) = piece else { continue };
        let at_call = |message: String| issue(expression, message);
        let (clause, argument) = match (clause, arguments.get(used)) {
            (Err(problem), _) => return issues.push(at_call(problem)),
            (Ok(_), None) => return issues.push(at_call(format!("index {used} out of range"))),
            (Ok(clause), Some(argument)) => (clause, &argument.value),
        };
        used += 1;
        if let Some(bad) = unformattable(clause, argument) {
            return issues.push(issue(bad, clause.refusal(&bad.of)));
        }
    }
    if arguments.len() > used {
        let given = arguments.len();
        let message =
            format!("too many arguments supplied to string.format (expected {used}, got {given})");
        issues.push(issue(expression, message));
    }
}

/// The part of an argument that a clause cannot format.
fn unformattable(clause: Clause, argument: &Expression) -> Option<&Expression> {
    if !clause.takes(&argument.of) {
        return Some(argument);
    }
    match (clause, &argument.kind) {
        (Clause::Text, Kind::List(_) | Kind::Map(_)) => {
            argument.children().into_iter().find_map(|child| unformattable(clause, child))
        }
        _ => None,
    }
}
