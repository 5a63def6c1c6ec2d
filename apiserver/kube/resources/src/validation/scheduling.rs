//! Validation of affinity, tolerations, taints and topology spread constraints.

use std::collections::{HashMap, HashSet};

use mainstay_machinery::status::{FieldError, quoted};
use mainstay_machinery::{feature, names};

use super::field_ref::{Errors, FieldRef};
use super::{common, selectors};
use crate::Features;
use crate::changes;

const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
const PREFERRED: &str = "preferredDuringSchedulingIgnoredDuringExecution";
const WEIGHT: &str = "must be in the range 1-100";
pub(crate) const TAINT_EFFECTS: [&str; 3] = ["NoSchedule", "PreferNoSchedule", "NoExecute"];

/// Validates the `affinity` of a pod.
pub(crate) fn affinity(field: &FieldRef<'_>, errors: &mut Errors) {
    let node = field.child("nodeAffinity");
    if node.child(REQUIRED).is_set() {
        selectors::node_selector(&node.child(REQUIRED), errors);
    }
    for term in node.child(PREFERRED).items() {
        weight(&term, errors);
        selectors::node_term(&term.child("preference"), false, errors);
    }
    for kind in ["podAffinity", "podAntiAffinity"] {
        for term in field.descend(&[kind, REQUIRED]).items() {
            pod_term(&term, errors);
        }
        for term in field.descend(&[kind, PREFERRED]).items() {
            weight(&term, errors);
            pod_term(&term.child("podAffinityTerm"), errors);
        }
    }
}

fn weight(term: &FieldRef<'_>, errors: &mut Errors) {
    let weight = term.child("weight");
    if !(1..=100).contains(&weight.number_or_zero()) {
        errors.push(weight.invalid_number(WEIGHT));
    }
}

fn pod_term(term: &FieldRef<'_>, errors: &mut Errors) {
    selectors::label_selector(&term.child("labelSelector"), errors);
    selectors::label_selector(&term.child("namespaceSelector"), errors);
    for namespace in term.child("namespaces").items() {
        let field = namespace.with_path(format!("{}.namespace", term.path()));
        common::named(&field, names::dns_label, errors);
    }
    label_keys(term, errors);
    let key = term.child("topologyKey");
    if key.is_empty() {
        errors.push(key.required("can not be empty"));
    }
    common::named(&key, names::qualified_name, errors);
}

/// Validates `matchLabelKeys` and `mismatchLabelKeys`.
fn label_keys(term: &FieldRef<'_>, errors: &mut Errors) {
    let selector = term.child("labelSelector");
    let fields = [term.child("matchLabelKeys"), term.child("mismatchLabelKeys")];
    for keys in fields.iter().filter(|keys| !keys.is_empty()) {
        if !selector.is_set() {
            errors.push(keys.forbidden("must not be specified when labelSelector is not set"));
            continue;
        }
        for key in keys.items() {
            common::named(&key, names::qualified_name, errors);
        }
    }
    let [matching, mismatching] = fields;
    let positions: HashMap<&str, usize> = matching.texts().into_iter().zip(0..).collect();
    let mismatched: HashSet<&str> = mismatching.texts().into_iter().collect();
    let mut used: HashSet<&str> =
        selector.child("matchLabels").entries().into_iter().map(|(key, _)| key).collect();
    for expression in selector.child("matchExpressions").items() {
        let key = expression.child("key").text();
        if !used.insert(key)
            && let Some(index) = positions.get(key)
        {
            let field = format!("{}[{index}]", term.path());
            let detail = "exists in both matchLabelKeys and labelSelector";
            errors.push(FieldError::invalid(field, key, detail));
        }
    }
    for key in matching.items().iter().filter(|key| mismatched.contains(key.text())) {
        errors.push(key.invalid_text("exists in both matchLabelKeys and mismatchLabelKeys"));
    }
}

/// Validates the `tolerations` of a pod.
pub(crate) fn tolerations(field: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    for toleration in field.items() {
        let [key, operator, value, effect] =
            ["key", "operator", "value", "effect"].map(|name| toleration.child(name));
        common::named_if_set(&key, names::qualified_name, errors);
        if key.is_empty() && operator.text() != "Exists" {
            let detail = "operator must be Exists when `key` is empty, which means \"match all values and all keys\"";
            errors.push(operator.invalid_text(detail));
        }
        if toleration.child("tolerationSeconds").is_set() && effect.text() != "NoExecute" {
            let detail = "effect must be 'NoExecute' when `tolerationSeconds` is set";
            errors.push(effect.invalid_text(detail));
        }
        match operator.text() {
            "" | "Equal" => {
                let detail = names::label_value(value.text());
                if !detail.is_empty() {
                    errors.push(operator.invalid_as(value.text(), detail.join(";")));
                }
            }
            "Exists" if !value.is_empty() => {
                let detail = "value must be empty when `operator` is 'Exists'";
                errors.push(operator.invalid_as(value.text(), detail));
            }
            "Exists" => {}
            "Lt" | "Gt" if features.has(feature!(TaintTolerationComparisonOperators)) => {
                if !value
                    .text()
                    .parse::<i64>()
                    .is_ok_and(|number| number.to_string() == value.text())
                {
                    errors.push(
                        value.invalid_text("must be a valid decimal integer in canonical form"),
                    );
                }
            }
            "Lt" | "Gt" if features.includes(changes::TOLERATION_COMPARISONS) => {
                errors.push(operator.unsupported(&["Equal", "Exists", "Lt", "Gt"]));
            }
            _ => errors.push(operator.unsupported(&["Equal", "Exists"])),
        }
        if !effect.is_empty() {
            common::listed(&effect, &TAINT_EFFECTS, errors);
        }
    }
}

/// What distinguishes tolerations: everything but `tolerationSeconds`.
pub(crate) fn toleration_identity<'a>(toleration: &FieldRef<'a>) -> [&'a str; 4] {
    ["key", "operator", "value", "effect"].map(|name| toleration.child(name).text())
}

/// Validates the `taints` of a Node.
pub(crate) fn taints(field: &FieldRef<'_>, errors: &mut Errors) {
    let mut seen: HashSet<(&str, &str)> = HashSet::new();
    for taint in field.items() {
        common::named(&taint.child("key"), names::qualified_name, errors);
        let value = taint.child("value");
        let detail = names::label_value(value.text());
        if !detail.is_empty() {
            errors.push(value.invalid_text(detail.join(";")));
        }
        common::one_of(&taint.child("effect"), &TAINT_EFFECTS, errors);
        let pair = (taint.child("key").text(), taint.child("effect").text());
        if seen.contains(&pair) {
            let formatted = format!(
                "{{\"Key\":{},\"Value\":{},\"Effect\":{},\"TimeAdded\":{}}}",
                quoted(pair.0),
                quoted(value.text()),
                quoted(pair.1),
                taint.child("timeAdded").value(),
            );
            let detail = "taints must be unique by key and effect pair";
            errors.push(FieldError::duplicate_raw(taint.path(), &formatted, detail));
        }
        seen.insert(pair);
    }
}

/// Validates the `topologySpreadConstraints` of a pod.
pub(crate) fn spread(field_ref: &FieldRef<'_>, errors: &mut Errors) {
    let items = field_ref.items();
    let pairs = items
        .iter()
        .map(|one| ["topologyKey", "whenUnsatisfiable"].map(|name| one.child(name).text()));
    let last_of_pair: HashMap<[&str; 2], usize> = pairs.zip(0..).collect();
    for (index, constraint) in items.iter().enumerate() {
        let [key, action] = ["topologyKey", "whenUnsatisfiable"].map(|name| constraint.child(name));
        common::positive(&constraint.child("maxSkew"), errors);
        if key.is_empty() {
            errors.push(key.required("can not be empty"));
        }
        common::listed(&action, &["DoNotSchedule", "ScheduleAnyway"], errors);
        if last_of_pair[&[key.text(), action.text()]] != index {
            let field = format!("{}.{{topologyKey, whenUnsatisfiable}}", constraint.path());
            let formatted = format!("{{{}, {}}}", key.text(), action.text());
            errors.push(FieldError::duplicate(field, formatted));
        }
        let domains = constraint.child("minDomains");
        if domains.is_set() {
            common::positive(&domains, errors);
            if action.text() != "DoNotSchedule" {
                let detail = format!(
                    "can only use minDomains if whenUnsatisfiable=DoNotSchedule, not {}",
                    action.text()
                );
                errors.push(domains.invalid(detail));
            }
        }
        for policy in ["nodeAffinityPolicy", "nodeTaintsPolicy"] {
            common::one_of_if_set(&constraint.child(policy), &["Honor", "Ignore"], errors);
        }
        label_keys(constraint, errors);
        selectors::label_selector(&constraint.child("labelSelector"), errors);
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn tolerations_are_checked() {
        for (toleration, expected) in [
            (json!({"operator": "Exists"}), 0),
            (json!({"key": "a", "value": "b"}), 0),
            (json!({"value": "b"}), 1),
            (json!({"key": "a", "operator": "Exists", "value": "b"}), 1),
            (json!({"key": "a", "tolerationSeconds": 1}), 1),
            (json!({"key": "a", "effect": "X"}), 1),
        ] {
            let list = json!([toleration]);
            let mut errors = Errors::new();
            tolerations(&FieldRef::at("t", &list), &mut errors, &Features::default());
            assert_eq!(errors.len(), expected, "{toleration}: {errors:?}");
        }
    }

    #[test]
    fn duplicate_spread_constraints_are_refused() {
        let one = json!({"maxSkew": 1, "topologyKey": "z", "whenUnsatisfiable": "DoNotSchedule"});
        let list = json!([one, one]);
        let mut errors = Errors::new();
        spread(&FieldRef::at("s", &list), &mut errors);
        assert_eq!(errors[0].field, "s[0].{topologyKey, whenUnsatisfiable}");
        assert_eq!(errors[0].message(), "Duplicate value: \"{z, DoNotSchedule}\"");
    }
}
