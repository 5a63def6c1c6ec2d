//! Short expressions that demand unbounded resources. Each must fail, finish quickly or let itself be stopped.

use std::time::{Duration, Instant};

use mainstay_json::{Value as Json, json};

use crate::{Budget, Environment, EvaluationError, Type, Value, Variables, compile, limits};

/// Using up the cost budget takes seconds in a debug build, and far longer on a busy machine. An
/// unbounded expression would take hours or all memory.
const TIME_LIMIT: Duration = Duration::from_secs(120);

/// What an expression gives: `invalid`, `cost`, `size`, `error` or `value`, or `stopped` by its caller.
fn outcome(source: &str, object: &Json) -> &'static str {
    outcome_within(3 * limits::COST_PER_CALL, source, object)
}

fn outcome_within(work: u64, source: &str, object: &Json) -> &'static str {
    let start = Instant::now();
    let environment = Environment::new().variable("object", Type::Dyn).with_bind();
    let outcome = match compile(source, &environment) {
        Err(errors) => {
            assert!(errors.to_string().len() < 1_000_000, "the message stays readable");
            "invalid"
        }
        Ok(program) => {
            let variables = Variables::new().with("object", Value::json(object));
            let evaluate =
                || program.evaluate(&variables, &mut Budget::new(limits::COST_PER_OBJECT));
            match crate::attempt(&mut Budget::new(work), evaluate) {
                None => "stopped",
                Some(Ok(_)) => "value",
                Some(Err(EvaluationError::CostExceeded)) => "cost",
                Some(Err(error)) if error.to_string().contains("at most") => "size",
                Some(Err(_)) => "error",
            }
        }
    };
    assert!(start.elapsed() < TIME_LIMIT, "{:.60}... took {:?}", source, start.elapsed());
    outcome
}

fn expect(expected: &str, source: &str) {
    assert_eq!(outcome(source, &json!({"a": "aaaaaaaaaa"})), expected, "{source:.200}");
}

#[test]
fn deep_brackets() {
    expect("invalid", &format!("{}1{}", "(".repeat(10_000), ")".repeat(10_000)));
    expect("invalid", &"[".repeat(100_000));
    expect("invalid", &"{1:".repeat(30_000));
    expect("value", &format!("{}1{}", "(".repeat(90), ")".repeat(90)));
    expect("value", &format!("{}1{}", "[".repeat(90), "]".repeat(90)));
}

#[test]
fn long_chains() {
    expect("invalid", &format!("object{}", ".a".repeat(40_000)));
    expect("invalid", &format!("1{}", " + 1".repeat(20_000)));
    expect("invalid", &format!("{}1", "true ? 1 : ".repeat(8_000)));
    expect("invalid", &format!("{}true", "!".repeat(99_999)).replace("!true", "!(1)"));
    expect("value", &format!("1{}", " + 1".repeat(200)));
    // Conditions may be many: they are one node.
    expect("value", &format!("true{}", " && true".repeat(10_000)));
}

#[test]
fn sources_that_are_too_long() {
    expect("invalid", &"1".repeat(limits::SOURCE_CHARACTERS + 1));
    expect("invalid", &format!("'{}'", "\u{1f600}".repeat(limits::SOURCE_CHARACTERS)));
}

#[test]
fn macros_that_double_the_tree() {
    let chain = ".optMap(x, x)".repeat(60);
    expect("invalid", &format!("optional.of(1){chain}"));
}

#[test]
fn types_that_double() {
    let steps: String = (0..60).map(|n| format!(".map(x{n}, {{x{n}: x{n}}})")).collect();
    expect("invalid", &format!("[1]{steps}"));
    let steps: String = (0..40).map(|n| format!(".map(x{n}, [x{n}, x{n}])")).collect();
    // Its type is a list of lists; it is its value that doubles.
    let source = format!("[1]{steps} == [1]{steps}");
    assert_eq!(outcome_within(100_000, &source, &json!({})), "stopped");
}

#[test]
fn texts_that_grow() {
    // Each step multiplies the length, and costs by what was there before.
    let steps = ".replace('', object.a + object.a)".repeat(30);
    expect("size", &format!("object.a{steps}"));
    let doubled = (0..60)
        .fold("object.a".to_owned(), |inner, n| format!("cel.bind(b{n}, {inner}, b{n} + b{n})"));
    expect("size", &doubled);
    expect("cost", "lists.range(900000).map(i, object.a.replace('', object.a))");
}

#[test]
fn lists_that_grow() {
    expect("cost", "lists.range(9000000000)");
    expect(
        "cost",
        "lists.range(1000).all(a, lists.range(1000).all(b, lists.range(1000).all(c, true)))",
    );
    let doubled =
        (0..60).fold("[1]".to_owned(), |inner, n| format!("cel.bind(b{n}, {inner}, b{n} + b{n})"));
    expect("size", &doubled);
}

#[test]
fn work_without_a_cost_has_no_limit_of_its_own() {
    let rows = || json!([vec![1; 3000]]);
    let deep = || (0..255).fold(json!(1), |inner, _| Json::Array(vec![inner]));
    let object = json!({"a": rows(), "b": rows(), "c": deep(), "d": deep()});
    for source in [
        "lists.range(1800).all(i, object.a == object.b)",
        "lists.range(2000).all(i, size(object.a[0] + object.b[0]) > 0)",
        "lists.range(2000).all(i, !'a'.matches('^b' + string(i)))",
        r"'a'.matches(r'^\pL{1,253}' + '$')",
        "object.c == object.d",
    ] {
        assert_eq!(outcome(source, &object), "value", "{source}");
    }
}

#[test]
fn patterns_that_are_large() {
    expect("invalid", "object.a.matches('((a{1000}){1000}){1000}')");
    expect("error", "object.a.matches('((a{1000}){1000}' + '){1000}')");
    expect("value", "!object.a.matches('(a*)*(a*)*(a*)*b')");
    expect("cost", "lists.range(90000).all(i, !object.a.matches('[a-z]{90}' + string(i)))");
}

#[test]
fn formats_with_endless_numbers() {
    expect("value", "'%.999999999f'.format([1.0]).size() < 2000");
    expect("invalid", "'%.99999999999999999999999f'.format([1.0])");
}

#[test]
fn values_that_are_nested_deeply() {
    let deep = (0..100_000).fold(json!(1), |inner, _| Json::Array(vec![inner]));
    // Dropping this JSON would overflow the stack, which is not what this tests.
    let source = "object == object || '%s'.format([object]) == ''";
    let result = outcome(source, &deep);
    std::mem::forget(deep);
    assert_ne!(result, "invalid");
}

#[test]
fn loops_that_wrap_each_others_values() {
    let wrap = format!(".map(a, dyn({}a{}))", "{1:".repeat(90), "}".repeat(90));
    expect("value", &format!("[1]{}.size()", wrap.repeat(5)));
    expect("invalid", &format!("[1]{}.size()", wrap.repeat(140)));
}

#[test]
fn types_that_deepen_when_their_variables_are_bound() {
    let wrap = format!(".map(x, {}x{})", "[".repeat(50), "]".repeat(50)).repeat(8);
    let loops = String::from_iter((0..=40).map(|index| format!("[].all(a{index}, ")));
    let terms = Vec::from_iter((0..40).map(|index| format!("a{index} == [a{}]{wrap}", index + 1)));
    expect("invalid", &format!("{loops}{}{}", terms.join(" && "), ")".repeat(41)));
    // Many variables that are bound to each other are no deep type.
    expect("value", &format!("[{}[1]].size()", "[], ".repeat(2000)));
    expect("value", &format!("{}[1]", "[] + ".repeat(240)));
}

#[test]
fn deepest_allowed_expressions_fit_a_thread_stack() {
    // Threads have 2 MiB, and the server needs some of it itself.
    const STACK_BYTES: usize = 1_400_000;
    let brackets = |open: &str, close: &str| {
        let depth = limits::NESTING as usize - 1;
        format!("{}1{}", open.repeat(depth), close.repeat(depth))
    };
    let chain = usize::from(limits::DEPTH) - 2;
    let sources = [
        brackets("(", ")"),
        brackets("[", "]"),
        brackets("{1:", "}"),
        brackets("type(", ")"),
        format!("1{}", " + 1".repeat(chain)),
        format!("{}1", "true ? 1 : ".repeat(limits::NESTING as usize - 1)),
        format!("{}1{}", "[1].map(x, ".repeat(80), ")".repeat(80)),
    ];
    let work = move || {
        for source in &sources {
            assert_eq!(outcome(source, &json!({})), "value", "{source:.60}");
        }
        let fields = format!("object{}", ".a".repeat(chain));
        assert_eq!(outcome(&fields, &json!({})), "error");
    };
    let thread = std::thread::Builder::new().stack_size(STACK_BYTES).spawn(work);
    thread.expect("a thread").join().expect("no overflow");
}
