//! Compares rule errors with those recorded from kube-apiserver 1.36.2 (`cases.jsonl`).

use mainstay_json::Value;
use mainstay_resources::Features;

use super::{evaluate, rules};

fn outcome_of(
    rules: &super::Rules,
    schema: &mainstay_json::Value,
    new: &mainstay_json::Value,
    old: Option<&mainstay_json::Value>,
) -> evaluate::Outcome {
    let mut budget = mainstay_cel::Budget::new(mainstay_cel::limits::COST_PER_OBJECT);
    evaluate::evaluate("", rules, schema, new, old, &mut budget)
}

/// All errors and warnings of a case. The recordings were made without ratcheting.
fn messages(case: &Value) -> Vec<String> {
    let schema = &case["schema"];
    let Some(rules) = rules(schema, &Features::default()) else { return Vec::new() };
    let outcome = outcome_of(&rules, schema, &case["object"], case.get("old"));
    let errors = outcome.errors.iter().map(|one| format!("{}: {}", one.field, one.message()));
    let mut all: Vec<String> = errors.chain(outcome.warnings).collect();
    all.sort();
    all
}

#[test]
fn errors_are_those_of_the_real_server() {
    let cases: Vec<Value> = include_str!("cases.jsonl")
        .lines()
        .map(|line| serde_json::from_str(line).expect("a case is JSON"))
        .collect();
    let mut wrong = Vec::new();
    for case in &cases {
        let texts = case["errors"].as_array().expect("a list of errors");
        let mut expected: Vec<&str> = texts.iter().filter_map(Value::as_str).collect();
        expected.sort_unstable();
        let found = messages(case);
        if found != expected {
            wrong.push(format!("{case}\n  found {found:?}"));
        }
    }
    assert!(cases.len() > 50, "the cases are there");
    assert!(wrong.is_empty(), "{} of {}:\n{}", wrong.len(), cases.len(), wrong.join("\n"));
}

#[test]
fn unchanged_violations_are_warnings() {
    let schema = mainstay_json::json!({"type": "object", "properties": {"spec": {
        "type": "object",
        "properties": {"a": {"type": "integer"}, "b": {"type": "integer"}},
        "x-kubernetes-validations": [{"rule": "self.a > 1"}],
    }}});
    let rules = rules(&schema, &Features::default()).expect("there is a rule");
    let object = |a: i64, b: i64| mainstay_json::json!({"spec": {"a": a, "b": b}});
    for (new, errors, warnings) in
        [(object(0, 0), 0, 1), (object(0, 1), 1, 0), (object(2, 1), 0, 0)]
    {
        let outcome = outcome_of(&rules, &schema, &new, Some(&object(0, 0)));
        assert_eq!((outcome.errors.len(), outcome.warnings.len()), (errors, warnings), "{new}");
    }
}
