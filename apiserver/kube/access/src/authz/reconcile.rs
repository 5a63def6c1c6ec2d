//! Reconciles the default roles and bindings at startup, as kube-apiserver does. Missing rules and
//! subjects are added, extra ones stay unless they are [`WITHDRAWN`], and an object whose
//! `rbac.authorization.kubernetes.io/autoupdate` annotation is `false` is not changed.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use super::rule::{ALL, Rule};

const AUTO_UPDATE: &str = "rbac.authorization.kubernetes.io/autoupdate";

/// Verbs on all resources that a default role once had, and that are too dangerous to keep as an extra. The
/// right to create everything includes the tokens of all service accounts.
const WITHDRAWN: [(&str, &str); 1] =
    [("system:controller:storage-version-migrator-controller", "create")];

/// The action that an existing object needs.
#[derive(Debug, PartialEq)]
pub enum Step {
    Nothing,
    Update(Object),
    /// A binding's `roleRef` is immutable, so the binding is deleted and recreated.
    Replace,
}

/// Compares an existing object with its default.
pub fn step(existing: &Object, expected: &Object) -> Step {
    let annotations = object::metadata(existing).and_then(|own| object::map(own, "annotations"));
    if annotations.is_some_and(|own| object::text(own, AUTO_UPDATE) == "false") {
        return Step::Nothing;
    }
    if existing.get("roleRef") != expected.get("roleRef") {
        return Step::Replace;
    }
    let mut new = existing.clone();
    for field in ["annotations", "labels"] {
        add_entries(object::metadata_mut(&mut new), object::metadata(expected), field);
    }
    if expected.contains_key("roleRef") {
        add_missing(&mut new, expected, "subjects", |own, required| own.contains(required));
    } else {
        withdraw_verbs(&mut new, expected);
        add_rules(&mut new, expected);
        add_selectors(&mut new, expected);
    }
    if new == *existing { Step::Nothing } else { Step::Update(new) }
}

/// Adds the missing entries of a map. Existing entries keep their values.
fn add_entries(metadata: &mut Object, expected: Option<&Object>, field: &str) {
    let Some(expected) = expected.and_then(|metadata| object::map(metadata, field)) else { return };
    let own = object::map_mut(metadata, field);
    for (key, value) in expected {
        own.entry(key.clone()).or_insert_with(|| value.clone());
    }
}

/// Adds the missing items of a list.
fn add_missing(
    object: &mut Object,
    expected: &Object,
    field: &str,
    has: impl Fn(&[Value], &Value) -> bool,
) {
    let own = object::list(object, field);
    let missing: Vec<Value> = object::list(expected, field)
        .iter()
        .filter(|required| !has(own, required))
        .cloned()
        .collect();
    if !missing.is_empty() {
        let all: Vec<Value> = own.iter().cloned().chain(missing).collect();
        object.insert(field, all.into());
    }
}

/// Removes the role's [`WITHDRAWN`] verbs, unless this release still grants them.
fn withdraw_verbs(role: &mut Object, expected: &Object) {
    for (_, verb) in WITHDRAWN.iter().filter(|(name, _)| *name == object::name(expected)) {
        let grants = |rule: &Rule| {
            rule.groups == [ALL]
                && rule.resources == [ALL]
                && rule.verbs.iter().any(|own| own == verb)
        };
        let mut rules = Rule::read_all(object::list(role, "rules"));
        if !rules.iter().any(grants)
            || Rule::read_all(object::list(expected, "rules")).iter().any(grants)
        {
            continue;
        }
        for rule in rules.iter_mut().filter(|rule| grants(rule)) {
            rule.verbs.retain(|own| own != verb);
        }
        let rules = rules.iter().filter(|rule| !rule.verbs.is_empty());
        role.insert("rules", rules.map(Rule::to_value).collect::<Vec<_>>().into());
    }
}

/// Adds the rules that the role does not cover yet.
fn add_rules(role: &mut Object, expected: &Object) {
    let own = Rule::read_all(object::list(role, "rules"));
    let required = Rule::read_all(object::list(expected, "rules"));
    let missing: Vec<Value> = required
        .iter()
        .flat_map(Rule::parts)
        .filter(|part| !own.iter().any(|rule| rule.covers(part)))
        .map(|part| part.to_value())
        .collect();
    if !missing.is_empty() {
        let rules = object::list(role, "rules").iter().cloned().chain(missing).collect::<Vec<_>>();
        role.insert("rules", rules.into());
    }
}

/// Adds the expected aggregation selectors, or removes an unexpected aggregation rule.
fn add_selectors(role: &mut Object, expected: &Object) {
    let Some(required) = object::map(expected, "aggregationRule") else {
        role.remove("aggregationRule");
        return;
    };
    let own = object::map_mut(role, "aggregationRule");
    add_missing(own, required, "clusterRoleSelectors", |own, required| own.contains(required));
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    fn role(annotation: &str, verbs: Value) -> Object {
        into_object(json!({
            "metadata": {"name": "r", "annotations": {AUTO_UPDATE: annotation}, "labels": {"a": "own"}},
            "rules": [{"verbs": verbs, "apiGroups": [""], "resources": ["pods"]}],
        }))
    }

    #[test]
    fn what_is_missing_is_added_and_nothing_taken() {
        let mut expected = role("true", json!(["get", "list"]));
        expected["metadata"]["labels"] = json!({"a": "b", "c": "d"});
        assert_eq!(step(&expected, &expected), Step::Nothing);
        let Step::Update(new) = step(&role("true", json!(["get", "delete"])), &expected) else {
            panic!("it lacks something");
        };
        assert_eq!(new["metadata"]["labels"], json!({"a": "own", "c": "d"}));
        assert_eq!(new["rules"].as_array().map(Vec::len), Some(2));
        assert_eq!(new["rules"][1]["verbs"], json!(["list"]));
        let opted_out = role("false", json!(["get"]));
        assert_eq!(step(&opted_out, &expected), Step::Nothing);
    }

    #[test]
    fn bindings_get_their_subjects_back() {
        let binding = |role: &str, subjects: Value| {
            into_object(json!({"metadata": {}, "roleRef": {"name": role}, "subjects": subjects}))
        };
        let expected = binding("a", json!([{"name": "x"}]));
        let Step::Update(new) = step(&binding("a", json!([{"name": "y"}])), &expected) else {
            panic!("a subject is missing");
        };
        assert_eq!(new["subjects"], json!([{"name": "y"}, {"name": "x"}]));
        assert_eq!(step(&binding("b", json!([])), &expected), Step::Replace);
        assert_eq!(
            step(&binding("a", json!([{"name": "x"}, {"name": "y"}])), &expected),
            Step::Nothing
        );
    }

    #[test]
    fn aggregation_rule_is_reconciled() {
        let plain = role("true", json!(["get"]));
        let mut aggregated = plain.clone();
        let rule = json!({"clusterRoleSelectors": [{"matchLabels": {"x": "y"}}]});
        aggregated.insert("aggregationRule", rule.clone());
        assert_eq!(step(&aggregated, &plain), Step::Update(plain.clone()));
        assert_eq!(step(&plain, &aggregated), Step::Update(aggregated));
    }
}
