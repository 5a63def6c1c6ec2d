//! Compares results with those recorded from cel-go with the libraries and limits of kube-apiserver
//! 1.36.2.
//!
//! Each line has an expression, its value or error, its actual cost and its estimated maximum cost.
//! `invalid:` marks a compilation error, `constant:` a failing constant, and `error:` an evaluation
//! error, whose actual cost is not compared.

mod bombs;

use mainstay_json::json;

use crate::value::{Key, List, Map};
use crate::{Budget, Environment, Type, Value, Variables, compile, limits};

fn unescape(text: &str) -> String {
    let mut out = String::new();
    let mut characters = text.chars();
    while let Some(character) = characters.next() {
        out.push(match character {
            '\\' => match characters.next() {
                Some('n') => '\n',
                Some('t') => '\t',
                other => other.expect("an escape"),
            },
            other => other,
        });
    }
    out
}

/// A value as the tables show it.
fn show(value: &Value<'_>) -> String {
    match value {
        Value::Null => "null".to_owned(),
        Value::Bool(value) => value.to_string(),
        Value::Int(value) => value.to_string(),
        Value::Uint(value) => format!("{value}u"),
        Value::Double(value) => {
            // Go's %v has an exponent only from 1e21 on.
            let formatted = if value.is_finite() {
                format!("{value}")
            } else {
                crate::library::convert::double(*value)
            };
            format!("double({formatted})")
        }
        Value::String(text) => serde_json::to_string(&**text).expect("a text"),
        Value::Bytes(bytes) => {
            bytes.iter().fold("b".to_owned(), |all, byte| format!("{all}{byte:02x}"))
        }
        Value::Timestamp(at) => {
            let at = at.to_offset(time::UtcOffset::UTC);
            format!("timestamp({})", crate::library::time::show_timestamp(at))
        }
        Value::Duration(length) => format!("duration({})", go_duration(*length)),
        Value::Optional(None) => "optional.none()".to_owned(),
        Value::Optional(Some(value)) => format!("optional.of({})", show(value)),
        Value::List(list) => show_list(list),
        Value::Map(map) => show_map(map),
        Value::Type(of) => format!("type({})", of.runtime_name()),
        other => other.type_of().runtime_name(),
    }
}

fn show_list(list: &List<'_>) -> String {
    let elements: Vec<String> = list.iter().map(|one| show(&one.expect("an element"))).collect();
    format!("[{}]", elements.join(", "))
}

fn show_map<'a>(map: &Map<'a>) -> String {
    let entry = |key: &Key<'a>| {
        let value = map.get(key).expect("a map").expect("an entry");
        format!("{}: {}", show(&key.value()), show(&value))
    };
    let mut entries: Vec<String> = map.keys().iter().map(entry).collect();
    entries.sort();
    format!("{{{}}}", entries.join(", "))
}

/// `1h30m0s`, which is how Go prints durations.
fn go_duration(nanoseconds: i64) -> String {
    let sign = if nanoseconds < 0 { "-" } else { "" };
    let magnitude = nanoseconds.unsigned_abs();
    let with = |unit: u64, name: &str| format!("{sign}{}{name}", magnitude as f64 / unit as f64);
    match magnitude {
        0 => return "0s".to_owned(),
        1..1_000 => return with(1, "ns"),
        1_000..1_000_000 => return with(1_000, "\u{b5}s"),
        1_000_000..1_000_000_000 => return with(1_000_000, "ms"),
        _ => {}
    }
    let seconds = magnitude / 1_000_000_000;
    let rest = (magnitude % 60_000_000_000) as f64 / 1e9;
    match (seconds / 3600, seconds / 60 % 60) {
        (0, 0) => format!("{sign}{rest}s"),
        (0, minutes) => format!("{sign}{minutes}m{rest}s"),
        (hours, minutes) => format!("{sign}{hours}h{minutes}m{rest}s"),
    }
}

/// The outcome of an expression in the format of the tables.
fn run(source: &str) -> String {
    let environment = Environment::new().variable("x", Type::Dyn).variable("object", Type::Dyn);
    let program = match compile(source, &environment) {
        Ok(program) => program,
        Err(errors) if errors.is_of_constant() => return format!("constant: {errors}"),
        Err(errors) => {
            let text = errors.to_string();
            let formatted: Vec<&str> =
                text.lines().filter_map(|line| line.strip_prefix("ERROR: <input>:")).collect();
            return format!("invalid: {}", formatted.join(" | "));
        }
    };
    let object = json!({"a": 1, "spec": {"replicas": 3, "name": "n"}, "list": [1, 2, 3],
        "labels": {"a": "b"}});
    let variables = Variables::new().with("x", Value::Int(1)).with("object", Value::json(&object));
    let mut budget = Budget::new(u64::MAX);
    let outcome = match program.evaluate(&variables, &mut budget) {
        Ok(value) => show(&value),
        Err(error) => return format!("error: {error}\t{}", program.max_cost()),
    };
    format!("{outcome}\t{}\t{}", u64::MAX - budget.left(), program.max_cost())
}

#[test]
fn results_and_costs_match_cel_go() {
    let tables = [
        ("syntax", include_str!("syntax.txt")),
        ("errors", include_str!("errors.txt")),
        ("costs", include_str!("costs.txt")),
        ("library", include_str!("library.txt")),
    ];
    let mut wrong = Vec::new();
    let mut lines = 0;
    for (name, table) in tables {
        for line in table.lines().filter(|line| !line.starts_with("// ")) {
            lines += 1;
            let (source, expected) = line.split_once('\t').expect("an expression and more");
            let found = run(&unescape(source));
            let expected = unescape(expected.trim_end_matches('\t'));
            // A constant that fails was never evaluated.
            let expected = match expected.strip_prefix("constant: ") {
                Some(_) => expected.split('\t').next().unwrap_or("").to_owned(),
                None if expected.starts_with("error: ") => {
                    let columns: Vec<&str> = expected.split('\t').collect();
                    [columns[0], columns[2]].join("\t")
                }
                None => expected,
            };
            if found != expected {
                wrong.push(format!("{name}: {source}\n  expected {expected}\n  found    {found}"));
            }
        }
    }
    assert!(lines > 400, "the tables are there");
    assert!(wrong.is_empty(), "{} of {lines}:\n{}", wrong.len(), wrong.join("\n"));
}

#[test]
fn empty_sums_offsets_and_the_zero_time_are_as_in_kube_apiserver() {
    for source in [
        "string([duration('1s')].filter(d, false).sum()) == '0s'",
        "[1.0].filter(n, false).sum() + 0.5 == 0.5",
        "[1u].filter(n, false).sum() + 1u == 1u",
        "string(timestamp('2020-01-01T10:00:00+02:00') + duration('1h')) == '2020-01-01T11:00:00+02:00'",
        "timestamp('2020-01-01T10:00:00+02:00').getHours() == 8",
        "!optional.ofNonZeroValue(timestamp('0001-01-01T00:00:00Z')).hasValue()",
        "optional.ofNonZeroValue(timestamp(0)).hasValue()",
    ] {
        assert_eq!(run(source).split('\t').next(), Some("true"), "{source}");
    }
}

#[test]
fn a_new_expression_has_the_functions_of_the_release_before() {
    for (source, first) in [
        ("[1, 2].reverse() == [2, 1]", 35),
        ("[2, 1].sortBy(n, n) == [1, 2]", 35),
        ("{'a-b': 1}.`a-b` == 1 && {'a/b': 1}.?`a/b`.hasValue()", 37),
        ("[1].includes(1) && !'ab'.includes('a') && 'a'.includes('a')", 38),
        ("cidr('10.0.0.0/8').isMask() && !cidr('10.0.0.1/8').isMask()", 39),
    ] {
        let before = Environment::of_release(first - 1);
        assert!(compile(source, &before).is_err(), "{source}");
        for environment in [before.for_stored(), Environment::of_release(first)] {
            let program = compile(source, &environment).expect(source);
            let variables = Variables::new();
            let value = program.evaluate(&variables, &mut Budget::new(u64::MAX)).expect(source);
            assert_eq!(show(&value), "true", "{source}");
        }
    }
}

#[test]
fn the_parts_of_a_url_have_an_estimated_size_from_1_38_on() {
    for (part, expected) in [("getHost", 5), ("getEscapedPath", 7)] {
        let source = format!("url('https://a/b').{part}().matches('a')");
        let cost =
            |minor| compile(&source, &Environment::of_release(minor)).expect(part).max_cost();
        assert!(cost(37) > 1 << 40, "{part}");
        assert_eq!(cost(38), expected, "{part}");
    }
}

#[test]
fn a_bad_ipv6_address_is_refused_for_its_first_mistake() {
    for (address, problem) in [
        ("1:::2", r#"at least one digit (at ":2")"#),
        (":1", r#"at least one digit (at ":1")"#),
        ("1:", r#"followed by more characters (at ":")"#),
        ("1:2x", r#"want colon (at "x")"#),
        ("::1%", "zone must be a non-empty string"),
        ("1:2%e", "address string too short"),
        ("1:2:3:4:5:6:7:8:9", r#"trailing garbage after address (at "9")"#),
        ("1:2:3:4::5:6:7:8", "must expand to at least one field"),
        ("1:2:3:4:5:6:7:8::", "must expand to at least one field"),
        ("1:1.2.3.4", r#"final 2 fields of the address (at "1.2.3.4")"#),
        ("1::2:3:4:5:6:7:1.2.3.4", "too many hex fields"),
        ("::1.2.3.999", "IPv4 field has value >255"),
    ] {
        let found = run(&format!("ip('{address}')"));
        assert!(found.contains(problem), "{address}: {found}");
    }
}

#[test]
fn a_chain_may_have_250_operands() {
    let chain = |operands| run(&vec!["object.a"; operands].join(" + "));
    assert!(chain(250).starts_with("250\t"), "{}", chain(250));
    assert!(chain(251).contains("max recursion depth exceeded"));
}

#[test]
fn limits_are_those_of_kubernetes() {
    const { assert!(limits::COST_PER_CALL < limits::COST_OF_MATCH_CONDITIONS) };
    const { assert!(limits::COST_OF_MATCH_CONDITIONS < limits::COST_PER_OBJECT) };
}
