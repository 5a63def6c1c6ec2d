//! The specs of the mandatory FlowSchemas and PriorityLevelConfigurations are fixed.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::{FieldError, quoted};

use crate::flow_control_defaults;
use crate::validation::field_ref::Errors;

/// A Go type as errors format it: all fields, in order, under their Go names.
enum Shape {
    Text,
    Number,
    Bool,
    List(&'static Shape),
    Structure(Fields),
    /// A pointer, formatted as null when absent.
    Optional(&'static Shape),
}

/// The Go name, JSON name and type of each field.
type Fields = &'static [(&'static str, &'static str, Shape)];

const NAME: Shape = Shape::Structure(&[("Name", "name", Shape::Text)]);

const ACCOUNT: Shape =
    Shape::Structure(&[("Namespace", "namespace", Shape::Text), ("Name", "name", Shape::Text)]);

const SUBJECT: Shape = Shape::Structure(&[
    ("Kind", "kind", Shape::Text),
    ("User", "user", Shape::Optional(&NAME)),
    ("Group", "group", Shape::Optional(&NAME)),
    ("ServiceAccount", "serviceAccount", Shape::Optional(&ACCOUNT)),
]);

const RESOURCES: Shape = Shape::Structure(&[
    ("Verbs", "verbs", Shape::List(&Shape::Text)),
    ("APIGroups", "apiGroups", Shape::List(&Shape::Text)),
    ("Resources", "resources", Shape::List(&Shape::Text)),
    ("ClusterScope", "clusterScope", Shape::Bool),
    ("Namespaces", "namespaces", Shape::List(&Shape::Text)),
]);

const PATHS: Shape = Shape::Structure(&[
    ("Verbs", "verbs", Shape::List(&Shape::Text)),
    ("NonResourceURLs", "nonResourceURLs", Shape::List(&Shape::Text)),
]);

const RULE: Shape = Shape::Structure(&[
    ("Subjects", "subjects", Shape::List(&SUBJECT)),
    ("ResourceRules", "resourceRules", Shape::List(&RESOURCES)),
    ("NonResourceRules", "nonResourceRules", Shape::List(&PATHS)),
]);

const METHOD: Shape = Shape::Structure(&[("Type", "type", Shape::Text)]);

const SCHEMA: Shape = Shape::Structure(&[
    ("PriorityLevelConfiguration", "priorityLevelConfiguration", NAME),
    ("MatchingPrecedence", "matchingPrecedence", Shape::Number),
    ("DistinguisherMethod", "distinguisherMethod", Shape::Optional(&METHOD)),
    ("Rules", "rules", Shape::List(&RULE)),
]);

const QUEUING: Shape = Shape::Structure(&[
    ("Queues", "queues", Shape::Number),
    ("HandSize", "handSize", Shape::Number),
    ("QueueLengthLimit", "queueLengthLimit", Shape::Number),
]);

const RESPONSE: Shape = Shape::Structure(&[
    ("Type", "type", Shape::Text),
    ("Queuing", "queuing", Shape::Optional(&QUEUING)),
]);

const LIMITED: Shape = Shape::Structure(&[
    ("NominalConcurrencyShares", "nominalConcurrencyShares", Shape::Number),
    ("LimitResponse", "limitResponse", RESPONSE),
    ("LendablePercent", "lendablePercent", Shape::Optional(&Shape::Number)),
    ("BorrowingLimitPercent", "borrowingLimitPercent", Shape::Optional(&Shape::Number)),
]);

const EXEMPT: Shape = Shape::Structure(&[
    ("NominalConcurrencyShares", "nominalConcurrencyShares", Shape::Optional(&Shape::Number)),
    ("LendablePercent", "lendablePercent", Shape::Optional(&Shape::Number)),
]);

const LEVEL: Shape = Shape::Structure(&[
    ("Type", "type", Shape::Text),
    ("Limited", "limited", Shape::Optional(&LIMITED)),
    ("Exempt", "exempt", Shape::Optional(&EXEMPT)),
]);

fn go_format(shape: &Shape, value: &Value) -> String {
    match shape {
        Shape::Optional(_) | Shape::List(_) if value.is_null() => "null".to_owned(),
        Shape::Optional(shape) => go_format(shape, value),
        Shape::Text => quoted(value.as_str().unwrap_or("")),
        Shape::Number => value.as_i64().unwrap_or(0).to_string(),
        Shape::Bool => (value == &Value::Bool(true)).to_string(),
        Shape::List(shape) => {
            let elements = value.as_array().map_or(&[][..], Vec::as_slice);
            let texts: Vec<String> = elements.iter().map(|one| go_format(shape, one)).collect();
            format!("[{}]", texts.join(","))
        }
        Shape::Structure(fields) => {
            let field = |(go, json, shape): &(&str, &str, Shape)| {
                format!("\"{go}\":{}", go_format(shape, value.get(json).unwrap_or(&Value::Null)))
            };
            format!("{{{}}}", fields.iter().map(field).collect::<Vec<_>>().join(","))
        }
    }
}

/// The fixed spec of the mandatory object with this name.
fn fixed(name: &str, all: &[flow_control_defaults::Named]) -> Option<Value> {
    let is_it = |one: &&flow_control_defaults::Named| {
        one.0 == name && flow_control_defaults::is_mandatory(name)
    };
    all.iter().find(is_it).map(|(_, spec)| spec.clone())
}

pub(super) fn schema(schema: &Object, errors: &mut Errors) {
    let name = object::name(schema);
    let Some(expected) = fixed(name, flow_control_defaults::schemas()) else { return };
    let text = go_format(&SCHEMA, schema.get("spec").unwrap_or(&Value::Null));
    if text != go_format(&SCHEMA, &expected) {
        let detail = format!("spec of '{name}' must equal the fixed value");
        errors.push(FieldError::invalid_raw("spec", &text, detail));
    }
}

/// Only `spec.exempt` of the exempt level may differ from the fixed spec.
pub(super) fn level(level: &Object, errors: &mut Errors) {
    let name = object::name(level);
    let Some(expected) = fixed(name, flow_control_defaults::levels()) else { return };
    let spec = level.get("spec").unwrap_or(&Value::Null);
    let is_exempt = expected.get("exempt").is_some();
    let mut compared = spec.clone();
    if is_exempt && let Some(compared) = compared.as_object_mut() {
        compared.insert("exempt", expected["exempt"].clone());
    }
    if go_format(&LEVEL, &compared) != go_format(&LEVEL, &expected) {
        let except = if is_exempt { " except the 'spec.exempt' field" } else { "" };
        let detail = format!("spec of '{name}'{except} must equal the fixed value");
        errors.push(FieldError::invalid_raw("spec", &go_format(&LEVEL, spec), detail));
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn only_what_is_fixed_is_refused() {
        let mut changed = fixed("catch-all", flow_control_defaults::levels()).unwrap();
        changed["limited"]["nominalConcurrencyShares"] = 9.into();
        let mut lends = fixed("exempt", flow_control_defaults::levels()).unwrap();
        lends["exempt"]["lendablePercent"] = 50.into();
        for (name, spec, expected) in [
            ("other", changed.clone(), None),
            ("exempt", lends, None),
            (
                "catch-all",
                changed,
                Some(
                    "Invalid value: {\"Type\":\"Limited\",\"Limited\":{\"NominalConcurrencyShares\":9,\
                     \"LimitResponse\":{\"Type\":\"Reject\",\"Queuing\":null},\"LendablePercent\":0,\
                     \"BorrowingLimitPercent\":null},\"Exempt\":null}: spec of 'catch-all' must equal the \
                     fixed value",
                ),
            ),
        ] {
            let mut errors = Errors::new();
            level(&into_object(json!({"metadata": {"name": name}, "spec": spec})), &mut errors);
            assert_eq!(errors.first().map(FieldError::message).as_deref(), expected, "{name}");
        }
    }
}
