//! Validation of labels, annotations, label selectors and node selectors.

use mainstay_machinery::names;
use mainstay_machinery::object::Object;

use super::common;
use super::field_ref::{Errors, FieldRef};
use crate::selector_matches;

const MAX_ANNOTATION_BYTES: usize = 256 * 1024;
const NO_OPERATOR: &str = "not a valid selector operator";

/// Validates a map of labels.
pub fn labels(field: &FieldRef<'_>, errors: &mut Errors) {
    for (key, value) in field.entries() {
        errors.extend(
            names::qualified_name(key).into_iter().map(|detail| field.invalid_as(key, detail)),
        );
        let text = value.text();
        errors.extend(
            names::label_value(text).into_iter().map(|detail| field.invalid_as(text, detail)),
        );
    }
}

/// Validates a map of annotations.
pub(crate) fn annotations(field: &FieldRef<'_>, errors: &mut Errors) {
    for (key, _) in field.entries() {
        let detail = names::qualified_name(&key.to_lowercase());
        errors.extend(detail.into_iter().map(|detail| field.invalid_as(key, detail)));
    }
    annotations_size(field, errors);
}

/// Limits the keys and values of a map of strings to the total size of annotations.
pub(crate) fn annotations_size(field: &FieldRef<'_>, errors: &mut Errors) {
    let entries = field.map().into_iter().flatten();
    let bytes: usize =
        entries.map(|(key, value)| key.as_str().len() + value.as_str().map_or(0, str::len)).sum();
    if bytes > MAX_ANNOTATION_BYTES {
        errors.push(field.too_long(MAX_ANNOTATION_BYTES));
    }
}

/// The metadata of a claim template may have only labels and annotations.
pub(crate) fn template_metadata(field: &FieldRef<'_>, errors: &mut Errors) {
    annotations(&field.child("annotations"), errors);
    labels(&field.child("labels"), errors);
    for (name, _) in field.map().into_iter().flatten() {
        if !["annotations", "labels"].contains(&name.as_str()) && !field.child(name).is_empty() {
            let formatted = if name == "uid" { "uID" } else { name };
            errors.push(field.child(formatted).forbidden("cannot be set"));
        }
    }
}

/// Validates a label selector.
pub fn label_selector(field: &FieldRef<'_>, errors: &mut Errors) {
    labels(&field.child("matchLabels"), errors);
    for requirement in field.child("matchExpressions").items() {
        label_requirement(&requirement, errors);
    }
}

fn label_requirement(field: &FieldRef<'_>, errors: &mut Errors) {
    if !["In", "NotIn", "Exists", "DoesNotExist"].contains(&field.child("operator").text()) {
        errors.push(field.child("operator").invalid_text(NO_OPERATOR));
    }
    requirement_of_any_operator(field, errors);
}

/// Validates a requirement, accepting operators that this server does not know.
pub fn requirement_of_any_operator(field: &FieldRef<'_>, errors: &mut Errors) {
    let values = field.child("values");
    match field.child("operator").text() {
        "In" | "NotIn" if values.is_empty() => {
            let detail = "must be specified when `operator` is 'In' or 'NotIn'";
            errors.push(values.required(detail));
        }
        "Exists" | "DoesNotExist" if !values.is_empty() => {
            let detail = "may not be specified when `operator` is 'Exists' or 'DoesNotExist'";
            errors.push(values.forbidden(detail));
        }
        _ => {}
    }
    common::named(&field.child("key"), names::qualified_name, errors);
    for value in values.items() {
        common::named(&value, names::label_value, errors);
    }
}

/// Whether a label selector is invalid.
pub(crate) fn is_invalid(field: &FieldRef<'_>) -> bool {
    let mut errors = Errors::new();
    label_selector(field, &mut errors);
    !errors.is_empty()
}

/// Whether a selector has no requirement.
pub(crate) fn selects_everything(field: &FieldRef<'_>) -> bool {
    field.child("matchLabels").is_empty() && field.child("matchExpressions").is_empty()
}

/// Whether labels match a selector.
pub(crate) fn matches(selector: &FieldRef<'_>, labels: &Object) -> bool {
    selector.map().is_some_and(|selector| selector_matches(selector, labels))
}

/// Validates a node selector.
pub(crate) fn node_selector(field: &FieldRef<'_>, errors: &mut Errors) {
    let terms = field.child("nodeSelectorTerms");
    if terms.is_empty() {
        errors.push(terms.required("must have at least one node selector term"));
    }
    for term in terms.items() {
        node_term(&term, true, errors);
    }
}

/// Validates a node selector term. With `strict`, values must be valid label values.
pub(crate) fn node_term(field: &FieldRef<'_>, strict: bool, errors: &mut Errors) {
    for requirement in field.child("matchExpressions").items() {
        node_requirement(&requirement, strict, errors);
    }
    for requirement in field.child("matchFields").items() {
        node_field(&requirement, errors);
    }
}

fn node_requirement(field: &FieldRef<'_>, strict: bool, errors: &mut Errors) {
    let values = field.child("values");
    match field.child("operator").text() {
        "In" | "NotIn" if values.is_empty() => {
            let detail = "must be specified when `operator` is 'In' or 'NotIn'";
            errors.push(values.required(detail));
        }
        "Exists" | "DoesNotExist" if !values.is_empty() => {
            let detail = "may not be specified when `operator` is 'Exists' or 'DoesNotExist'";
            errors.push(values.forbidden(detail));
        }
        "Gt" | "Lt" if values.len() != 1 => {
            let detail = "must be specified single value when `operator` is 'Lt' or 'Gt'";
            errors.push(values.required(detail));
        }
        "In" | "NotIn" | "Exists" | "DoesNotExist" | "Gt" | "Lt" => {}
        _ => errors.push(field.child("operator").invalid_text(NO_OPERATOR)),
    }
    common::named(&field.child("key"), names::qualified_name, errors);
    for value in values.items().iter().filter(|_| strict) {
        common::named(value, names::label_value, errors);
    }
}

fn node_field(field: &FieldRef<'_>, errors: &mut Errors) {
    let values = field.child("values");
    match field.child("operator").text() {
        "In" | "NotIn" if values.len() != 1 => {
            let detail =
                "must be only one value when `operator` is 'In' or 'NotIn' for node field selector";
            errors.push(values.required(detail));
        }
        "In" | "NotIn" => {}
        _ => errors.push(field.child("operator").invalid_text(NO_OPERATOR)),
    }
    if field.child("key").text() != "metadata.name" {
        errors.push(field.child("key").invalid_text("not a valid field selector key"));
        return;
    }
    for value in values.items() {
        common::named(&value, names::dns_subdomain, errors);
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn selectors_are_checked() {
        type Rule = fn(&FieldRef<'_>, &mut Errors);
        let expression = |operator: &str, values: mainstay_json::Value| json!({"matchExpressions": [{"key": "a", "operator": operator, "values": values}]});
        let term = |operator: &str, values: mainstay_json::Value| json!({"nodeSelectorTerms": [expression(operator, values)]});
        let cases: Vec<(Rule, mainstay_json::Value, &[&str])> = vec![
            (
                label_selector,
                json!({"matchLabels": {"a b": "-"}}),
                &["f.matchLabels", "f.matchLabels"],
            ),
            (label_selector, expression("In", json!(["x"])), &[]),
            (label_selector, expression("In", json!([])), &["f.matchExpressions[0].values"]),
            (label_selector, expression("Exists", json!(["x"])), &["f.matchExpressions[0].values"]),
            (label_selector, expression("Gt", json!(["1"])), &["f.matchExpressions[0].operator"]),
            (node_selector, json!({}), &["f.nodeSelectorTerms"]),
            (node_selector, term("Gt", json!(["1"])), &[]),
            (
                node_selector,
                term("Gt", json!([])),
                &["f.nodeSelectorTerms[0].matchExpressions[0].values"],
            ),
        ];
        for (rule, value, expected) in cases {
            let mut errors = Errors::new();
            rule(&FieldRef::at("f", &value), &mut errors);
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{value}");
        }
    }
}
