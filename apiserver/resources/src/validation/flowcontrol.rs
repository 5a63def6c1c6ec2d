//! Validation of FlowSchemas and PriorityLevelConfigurations.

use std::collections::HashSet;

use mainstay_machinery::object::Object;
use mainstay_machinery::status::{FieldError, quoted};
use mainstay_machinery::{names, object};

use super::field_ref::{Errors, FieldRef};
use super::{common, mandatory_flows};

const VERBS: [&str; 9] =
    ["create", "delete", "deletecollection", "get", "list", "patch", "proxy", "update", "watch"];
const MAX_PRECEDENCE: i64 = 10_000;
const MAX_QUEUES: i64 = 10_000_000;
/// The most hash bits that shuffle sharding may consume.
const MAX_HASH_BITS: u32 = 60;
const AMOUNT: &str = "must be a non-negative integer";

pub fn schema(schema: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(schema, "spec");
    let precedence = spec.child("matchingPrecedence");
    let number = precedence.number_or_zero();
    if number <= 0 {
        errors.push(precedence.invalid_number("must be a positive value"));
    }
    if number > MAX_PRECEDENCE {
        errors.push(precedence.invalid(format!("must not be greater than {MAX_PRECEDENCE}")));
    }
    if number == 1 && object::name(schema) != "exempt" {
        let detail = "only the schema named 'exempt' may have matchingPrecedence 1";
        errors.push(precedence.invalid(detail));
    }
    let method = spec.descend(&["distinguisherMethod", "type"]);
    let methods = ["ByNamespace", "ByUser"];
    if spec.child("distinguisherMethod").is_set() && !methods.contains(&method.text()) {
        let formatted = format!("{{\"Type\":{}}}", quoted(method.text()));
        errors.push(FieldError::not_supported_raw(method.path(), &formatted, &methods));
    }
    let level = spec.descend(&["priorityLevelConfiguration", "name"]);
    match level.is_empty() {
        true => errors.push(level.required("must reference a priority level")),
        false => common::named(&level, names::dns_subdomain, &mut errors),
    }
    for rule in spec.child("rules").items() {
        schema_rule(&rule, &mut errors);
    }
    mandatory_flows::schema(schema, &mut errors);
    errors
}

fn schema_rule(rule: &FieldRef<'_>, errors: &mut Errors) {
    let subjects = rule.child("subjects");
    if subjects.is_empty() {
        errors.push(subjects.required("subjects must contain at least one value"));
    }
    for subject in subjects.items() {
        one_subject(&subject, errors);
    }
    let (resources, paths) = (rule.child("resourceRules"), rule.child("nonResourceRules"));
    if resources.is_empty() && paths.is_empty() {
        let detail = "at least one of resourceRules and nonResourceRules has to be non-empty";
        errors.push(rule.required(detail));
    }
    for rule in resources.items() {
        resource_rule(&rule, errors);
    }
    for rule in paths.items() {
        path_rule(&rule, errors);
    }
}

fn one_subject(subject: &FieldRef<'_>, errors: &mut Errors) {
    const FIELDS: [(&str, &str); 3] =
        [("ServiceAccount", "serviceAccount"), ("User", "user"), ("Group", "group")];
    let kind = subject.child("kind");
    let Some((_, own)) = FIELDS.iter().find(|(name, _)| *name == kind.text()) else {
        errors.push(kind.unsupported(&["Group", "ServiceAccount", "User"]));
        return;
    };
    let field_ref = subject.child(own);
    if !field_ref.is_set() {
        let detail = format!("{own} is required when subject kind is '{}'", kind.text());
        errors.push(field_ref.required(&detail));
    } else {
        let name = field_ref.child("name");
        common::required(&name, errors);
        if *own == "serviceAccount" {
            if !name.is_empty() && name.text() != "*" {
                common::named(&name, names::dns_subdomain, errors);
            }
            let namespace = field_ref.child("namespace");
            match namespace.is_empty() {
                true => {
                    errors.push(namespace.required("must specify namespace for service account"));
                }
                false => common::named(&namespace, names::dns_label, errors),
            }
        }
    }
    for (name, field) in FIELDS.iter().filter(|(_, field)| field != own) {
        if subject.child(field).is_set() {
            let detail = format!("{field} is forbidden when subject kind is not '{name}'");
            errors.push(subject.child(field).forbidden(detail));
        }
    }
}

/// Requires a non-empty list in which `*` is the only item if present. Returns whether there is no
/// `*`.
fn some_or_all(field: &FieldRef<'_>, missing: &str, what: &str, errors: &mut Errors) -> bool {
    let texts = field.texts();
    if texts.is_empty() {
        errors.push(field.required(missing));
    } else if texts.contains(&"*") && texts.len() > 1 {
        errors.push(field.invalid(format!("if '*' is present, must not specify other {what}")));
    }
    !texts.contains(&"*")
}

fn verbs(rule: &FieldRef<'_>, errors: &mut Errors) {
    let field = rule.child("verbs");
    let missing = "verbs must contain at least one value";
    let named = some_or_all(&field, missing, "verbs", errors);
    if named && field.texts().iter().any(|verb| !VERBS.contains(verb)) {
        errors.push(FieldError::not_supported(field.path(), field.value().clone(), &VERBS));
    }
}

fn resource_rule(rule: &FieldRef<'_>, errors: &mut Errors) {
    verbs(rule, errors);
    let detail = "resource rules must supply at least one api group";
    some_or_all(&rule.child("apiGroups"), detail, "api groups", errors);
    let detail = "resource rules must supply at least one resource";
    some_or_all(&rule.child("resources"), detail, "resources", errors);
    let namespaces = rule.child("namespaces");
    if namespaces.is_empty() && rule.child("clusterScope").is_true() {
        return;
    }
    let detail = "resource rules that are not cluster scoped must supply at least one namespace";
    if some_or_all(&namespaces, detail, "namespaces", errors) {
        for namespace in namespaces.items() {
            let detail = names::dns_label(namespace.text());
            let intro = "each member of this list must be '*' or a DNS-1123 label; ";
            errors
                .extend(detail.iter().map(|detail| namespace.invalid(format!("{intro}{detail}"))));
        }
    }
}

fn path_rule(rule: &FieldRef<'_>, errors: &mut Errors) {
    verbs(rule, errors);
    let paths = rule.child("nonResourceURLs");
    let detail = "nonResourceURLs must contain at least one value";
    if !some_or_all(&paths, detail, "non-resource URLs", errors) {
        return;
    }
    for path in paths.items() {
        let text = path.text();
        let stars = text.matches('*').count();
        let detail = match text {
            "/" => continue,
            "" => "must not be empty",
            _ if !text.starts_with('/') => "must start with slash",
            _ if text.contains(' ') => "must not contain white-space",
            _ if text.contains("//") => "must not contain double slash",
            _ if stars > 1 || (stars == 1 && !text.ends_with("/*")) => {
                "wildcard can only do suffix matching"
            }
            _ => continue,
        };
        errors.push(path.invalid(detail));
    }
}

pub fn level(level: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(level, "spec");
    let (kind, limited, exempt) = (spec.child("type"), spec.child("limited"), spec.child("exempt"));
    if (object::name(level) == "exempt") != (kind.text() == "Exempt") {
        let detail = "must be 'Exempt' if and only if `name` is 'exempt'";
        errors.push(kind.invalid_text(detail));
    }
    match kind.text() {
        "Exempt" => {
            if limited.is_set() {
                errors.push(limited.forbidden("must be nil if the type is not Limited"));
            }
            shares(&exempt, &mut errors);
            lendable(&exempt, &mut errors);
        }
        "Limited" => {
            if exempt.is_set() {
                errors.push(exempt.forbidden("must be nil if the type is Limited"));
            }
            match limited.is_set() {
                true => limits(&limited, &mut errors),
                false => errors.push(limited.required("must not be empty when type is Limited")),
            }
        }
        _ => {
            errors.push(kind.unsupported(&["Exempt", "Limited"]));
        }
    }
    mandatory_flows::level(level, &mut errors);
    errors
}

fn shares(field: &FieldRef<'_>, errors: &mut Errors) {
    let shares = field.child("nominalConcurrencyShares");
    if shares.number_or_zero() < 0 {
        errors.push(shares.invalid(AMOUNT));
    }
}

fn lendable(field: &FieldRef<'_>, errors: &mut Errors) {
    common::within(&field.child("lendablePercent"), 0, 100, errors);
}

fn limits(field: &FieldRef<'_>, errors: &mut Errors) {
    shares(field, errors);
    let response = field.child("limitResponse");
    let (kind, queuing) = (response.child("type"), response.child("queuing"));
    match kind.text() {
        "Reject" if queuing.is_set() => {
            let detail = "must be nil if limited.limitResponse.type is not Limited";
            errors.push(queuing.forbidden(detail));
        }
        "Reject" => {}
        "Queue" if !queuing.is_set() => {
            let detail = "must not be empty if limited.limitResponse.type is Limited";
            errors.push(queuing.required(detail));
        }
        "Queue" => queues(&queuing, errors),
        _ => errors.push(kind.unsupported(&["Queue", "Reject"])),
    }
    lendable(field, errors);
    let borrowing = field.child("borrowingLimitPercent");
    if borrowing.number_or_zero() < 0 {
        errors.push(borrowing.invalid("if specified, must be a non-negative integer"));
    }
}

fn queues(field: &FieldRef<'_>, errors: &mut Errors) {
    let [length, queues, hand] =
        ["queueLengthLimit", "queues", "handSize"].map(|name| field.child(name));
    if length.number_or_zero() <= 0 {
        errors.push(length.invalid_number("must be positive"));
    }
    let (count, size) = (queues.number_or_zero(), hand.number_or_zero());
    if count <= 0 {
        errors.push(queues.invalid_number("must be positive"));
    } else if count > MAX_QUEUES {
        errors.push(queues.invalid(format!("must not be greater than {MAX_QUEUES}")));
    }
    if size <= 0 {
        errors.push(hand.invalid_number("must be positive"));
    } else if size > count {
        errors.push(hand.invalid(format!("should not be greater than queues ({count})")));
    } else if entropy_bits(count, size) > MAX_HASH_BITS {
        let detail = format!(
            "required entropy bits of deckSize {count} and handSize {size} should not be greater than {MAX_HASH_BITS}"
        );
        errors.push(hand.invalid(detail));
    }
}

/// The entropy, in bits, of an ordered choice of `hand` queues out of `deck`.
fn entropy_bits(deck: i64, hand: i64) -> u32 {
    // More than 64 draws exceed the limit in any case.
    let bits: f64 = (0..hand.min(64)).map(|drawn| ((deck - drawn) as f64).log2()).sum();
    bits.ceil() as u32
}

/// Validates the status of a FlowSchema or PriorityLevelConfiguration.
pub(super) fn status(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let mut seen = HashSet::new();
    for condition in FieldRef::of(object, "status").child("conditions").items() {
        let kind = condition.child("type");
        if !seen.insert(kind.text()) {
            errors.push(kind.duplicate_of(kind.text()));
        }
        common::required(&kind, &mut errors);
    }
    errors
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn flow_control_is_checked() {
        type Rule = fn(&Object) -> Errors;
        let queuing = |more: Value| json!({"spec": {"type": "Limited", "limited": {"limitResponse": {"type": "Queue", "queuing": more}}}});
        let cases: Vec<(Rule, Value, &[&str])> = vec![
            (
                schema,
                json!({"spec": {"matchingPrecedence": 2, "priorityLevelConfiguration": {"name": "p"}}}),
                &[],
            ),
            (
                schema,
                json!({"spec": {"matchingPrecedence": 1, "priorityLevelConfiguration": {}}}),
                &["spec.matchingPrecedence", "spec.priorityLevelConfiguration.name"],
            ),
            (
                schema,
                json!({"spec": {"matchingPrecedence": 2, "priorityLevelConfiguration": {"name": "p"}, "rules": [{}]}}),
                &["spec.rules[0].subjects", "spec.rules[0]"],
            ),
            (level, queuing(json!({"queues": 64, "handSize": 8, "queueLengthLimit": 50})), &[]),
            (
                level,
                queuing(json!({"queues": 1, "handSize": 5, "queueLengthLimit": 50})),
                &["spec.limited.limitResponse.queuing.handSize"],
            ),
            (
                level,
                queuing(json!({"queues": 1000, "handSize": 7, "queueLengthLimit": 0})),
                &[
                    "spec.limited.limitResponse.queuing.queueLengthLimit",
                    "spec.limited.limitResponse.queuing.handSize",
                ],
            ),
            (
                level,
                json!({"spec": {"type": "Exempt", "limited": {}}}),
                &["spec.type", "spec.limited"],
            ),
        ];
        for (rule, object, expected) in cases {
            let errors = rule(&into_object(object.clone()));
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{object}");
        }
    }
}
