//! Validation of admission policies and their bindings.

use mainstay_cel::is_reserved;
use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use super::super::place::{Errors, Place};
use super::super::{common, selectors};
use super::{
    FAILURE_POLICIES, MATCH_POLICIES, REINVOCATION_POLICIES, conditions, operations_and_rule,
};
use crate::expressions::{Language, Wanted};

const MUTATING_OPERATIONS: [&str; 4] = ["*", "CONNECT", "CREATE", "UPDATE"];
const MOST_ANNOTATIONS: usize = 20;
const ACTIONS: [&str; 3] = ["Audit", "Deny", "Warn"];

fn parameter_kind(place: &Place<'_>, errors: &mut Errors) {
    let (version, kind) = (place.child("apiVersion"), place.child("kind"));
    if version.is_empty() {
        errors.push(version.required(""));
    } else {
        let (group, number) = version.text().rsplit_once('/').unwrap_or(("", version.text()));
        let why = names::dns_subdomain(group);
        if !group.is_empty() && !why.is_empty() {
            errors.push(version.invalid_as(group, why.join(",")));
        }
        let why = names::dns_1035_label(number);
        if number.is_empty() {
            errors.push(version.invalid("version must be specified"));
        } else if !why.is_empty() {
            errors.push(version.invalid_as(number, why.join(",")));
        }
    }
    let why = names::dns_1035_label(&kind.text().to_lowercase());
    if kind.is_empty() {
        errors.push(kind.required(""));
    } else if !why.is_empty() {
        let intro = "may have mixed case, but should otherwise match: ";
        errors.push(kind.invalid(format!("{intro}{}", why.join(","))));
    }
}

fn match_resources(place: &Place<'_>, errors: &mut Errors) {
    let policy = place.child("matchPolicy");
    common::required_value(&policy, errors);
    common::one_of_if_set(&policy, &MATCH_POLICIES, errors);
    for field in ["namespaceSelector", "objectSelector"] {
        common::required_value(&place.child(field), errors);
        selectors::label_selector(&place.child(field), errors);
    }
    for list in ["resourceRules", "excludeResourceRules"] {
        for rule in place.child(list).items() {
            let mut seen: Vec<&str> = Vec::new();
            for name in rule.child("resourceNames").items() {
                common::named(&name, names::path_segment, errors);
                if seen.contains(&name.text()) {
                    errors.push(name.duplicate());
                }
                seen.push(name.text());
            }
            operations_and_rule(&rule, errors);
        }
    }
}

/// Requires an expression to compile to the expected type.
fn compiles(place: &Place<'_>, language: &Language, wanted: Wanted, errors: &mut Errors) {
    let compiled = language.compile(place.text(), wanted);
    errors.extend(compiled.problem().map(|why| place.invalid(why)));
}

/// Validates a policy's variables and returns the CEL environment of its expressions. It declares
/// `variables` only if there are any.
fn language(spec: &Place<'_>, errors: &mut Errors) -> Language {
    let mut language = Language::of_policy(spec.child("paramKind").is_set());
    let variables = spec.child("variables");
    if variables.is_empty() {
        return language.without_variables();
    }
    for variable in variables.items() {
        let (name, expression) = (variable.child("name"), variable.child("expression"));
        if name.text().trim().is_empty() {
            errors.push(name.required("name is not specified"));
        } else if !is_identifier(name.text()) {
            errors.push(name.invalid("must be a valid CEL identifier"));
        }
        if expression.text().trim().is_empty() {
            errors.push(expression.required("expression is not specified"));
            continue;
        }
        let compiled = language.compile(expression.text(), Wanted::Anything);
        errors.extend(compiled.problem().map(|why| expression.invalid(why)));
        language.add_variable(name.text(), &compiled);
    }
    language
}

fn is_identifier(name: &str) -> bool {
    let mut characters = name.chars();
    let starts = characters.next().is_some_and(|first| first.is_ascii_alphabetic() || first == '_');
    starts
        && characters.all(|other| other.is_ascii_alphanumeric() || other == '_')
        && !is_reserved(name)
}

/// Validates the fields that both kinds of policy have.
fn policy_basics(spec: &Place<'_>, errors: &mut Errors) {
    let failure = spec.child("failurePolicy");
    common::required_value(&failure, errors);
    common::one_of_if_set(&failure, &FAILURE_POLICIES, errors);
    if spec.child("paramKind").is_set() {
        parameter_kind(&spec.child("paramKind"), errors);
    }
    let constraints = spec.child("matchConstraints");
    if !constraints.is_set() {
        errors.push(constraints.required(""));
        return;
    }
    match_resources(&constraints, errors);
    common::required(&constraints.child("resourceRules"), errors);
}

/// Validates a ValidatingAdmissionPolicy.
pub fn validating_policy(policy: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = Place::of(policy, "spec");
    policy_basics(&spec, &mut errors);
    let of_conditions = Language::of_policy(spec.child("paramKind").is_set());
    conditions(&spec.child("matchConditions"), &of_conditions, &mut errors);
    let language = language(&spec, &mut errors);
    let (validations, annotations) = (spec.child("validations"), spec.child("auditAnnotations"));
    if validations.is_empty() && annotations.is_empty() {
        let why = "validations or auditAnnotations must contain at least one item";
        errors.push(validations.required(why));
        errors.push(annotations.required(why));
        return errors;
    }
    for validation in validations.items() {
        let (expression, message) = (validation.child("expression"), validation.child("message"));
        match expression.text().trim() {
            "" => errors.push(expression.required("expression is not specified")),
            _ => compiles(&expression, &language, Wanted::Bool, &mut errors),
        }
        let made = validation.child("messageExpression");
        if !made.is_empty() && made.text().trim().is_empty() {
            errors.push(made.invalid("must be non-empty if specified"));
        } else if !made.is_empty() {
            compiles(&made, &language.without_authorizer(), Wanted::Text, &mut errors);
        }
        if !message.is_empty() && message.text().trim().is_empty() {
            errors.push(message.invalid("must be non-empty if specified"));
        } else if message.text().trim().contains(['\n', '\r']) {
            errors.push(message.invalid("must not contain line breaks"));
        }
        let reasons = ["Forbidden", "Invalid", "RequestEntityTooLarge"];
        common::one_of_if_set(&validation.child("reason"), &reasons, &mut errors);
    }
    audit_annotations(policy, &annotations, &language, &mut errors);
    errors
}

/// The maximum size of an audit annotation's expression.
const ANNOTATION_EXPRESSION_BYTES: usize = 5 * 1024;

fn audit_annotations(policy: &Object, place: &Place<'_>, language: &Language, errors: &mut Errors) {
    if place.len() > MOST_ANNOTATIONS {
        let why = format!("must not have more than {MOST_ANNOTATIONS} auditAnnotations");
        errors.push(place.invalid(why));
    }
    let mut seen: Vec<&str> = Vec::new();
    for annotation in place.items() {
        let (key, value) = (annotation.child("key"), annotation.child("valueExpression"));
        let full = format!("{}/{}", object::name(policy), key.text());
        let why = names::qualified_name(&full);
        errors.extend(why.into_iter().map(|why| key.invalid_as(full.as_str(), why)));
        match value.text().trim() {
            "" => errors.push(value.required("valueExpression is not specified")),
            text if text.len() > ANNOTATION_EXPRESSION_BYTES => {
                let why = format!("must not exceed {ANNOTATION_EXPRESSION_BYTES} bytes in length");
                errors.push(value.required(&why));
            }
            text => {
                let compiled = language.compile(text, Wanted::TextOrNull);
                errors.extend(compiled.problem().map(|why| value.invalid(why)));
            }
        }
        if seen.contains(&key.text()) {
            errors.push(key.duplicate_of(key.text()));
        }
        seen.push(key.text());
    }
}

/// Validates a MutatingAdmissionPolicy.
pub fn mutating_policy(policy: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = Place::of(policy, "spec");
    policy_basics(&spec, &mut errors);
    let rules = spec.below(&["matchConstraints", "resourceRules"]);
    for operation in rules.items().iter().flat_map(|rule| rule.child("operations").items()) {
        let place = operation.called(format!("{}.operations", rules.path()));
        common::listed(&place, &MUTATING_OPERATIONS, &mut errors);
    }
    let of_conditions = Language::of_policy(spec.child("paramKind").is_set());
    conditions(&spec.child("matchConditions"), &of_conditions, &mut errors);
    let language = language(&spec, &mut errors).with_patches();
    let mutations = spec.child("mutations");
    if mutations.is_empty() {
        errors.push(mutations.required("mutations must contain at least one item"));
    }
    for mutation in mutations.items() {
        self::mutation(&mutation, &language, &mut errors);
    }
    let again = spec.child("reinvocationPolicy");
    common::one_of(&again, &REINVOCATION_POLICIES, &mut errors);
    errors
}

fn mutation(mutation: &Place<'_>, language: &Language, errors: &mut Errors) {
    let kind = mutation.child("patchType");
    let (patch, configuration) =
        (mutation.child("jsonPatch"), mutation.child("applyConfiguration"));
    let (own, other, shown, wanted) = match kind.text() {
        "JSONPatch" => (patch, configuration, "{applyConfiguration}", Wanted::Patches),
        "ApplyConfiguration" => (configuration, patch, "{jsonPatch}", Wanted::Object),
        _ => {
            common::one_of(&kind, &["ApplyConfiguration", "JSONPatch"], errors);
            return;
        }
    };
    let expression = own.child("expression");
    if !own.is_set() {
        let why = format!("must be specified when patchType is {}", kind.text());
        errors.push(own.required(&why));
    } else {
        match expression.text().trim() {
            "" => errors.push(expression.required("")),
            text => {
                let compiled = language.compile(text, wanted);
                errors.extend(compiled.problem().map(|why| expression.invalid_as(text, why)));
            }
        }
    }
    if other.is_set() {
        let why = format!("must not be specified when patchType is {}", kind.text());
        errors.push(other.invalid_as(shown, why));
    }
}

fn binding_basics(spec: &Place<'_>, errors: &mut Errors) {
    common::required_name(&spec.child("policyName"), names::dns_subdomain, errors);
    let parameters = spec.child("paramRef");
    if parameters.is_set() {
        parameter_reference(&parameters, errors);
    }
    if spec.child("matchResources").is_set() {
        match_resources(&spec.child("matchResources"), errors);
    }
}

fn parameter_reference(place: &Place<'_>, errors: &mut Errors) {
    let (name, selector) = (place.child("name"), place.child("selector"));
    let both = "name and selector are mutually exclusive";
    common::named_if_set(&name, names::path_segment, errors);
    if !name.is_empty() && selector.is_set() {
        errors.push(name.forbidden(both));
    }
    selectors::label_selector(&selector, errors);
    if !name.is_empty() && selector.is_set() {
        errors.push(selector.forbidden(both));
    }
    if name.is_empty() && !selector.is_set() {
        errors.push(place.required("one of name or selector must be specified"));
    }
    common::one_of(&place.child("parameterNotFoundAction"), &["Deny", "Allow"], errors);
}

/// Validates a ValidatingAdmissionPolicyBinding.
pub fn validating_binding(binding: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = Place::of(binding, "spec");
    binding_basics(&spec, &mut errors);
    let actions = spec.child("validationActions");
    if actions.is_empty() {
        errors.push(actions.required("at least one validation action is required"));
    }
    let texts = actions.texts();
    for (index, action) in actions.items().iter().enumerate() {
        common::listed(action, &ACTIONS, &mut errors);
        if texts[..index].contains(&action.text()) {
            errors.push(action.duplicate());
        }
    }
    if texts.contains(&"Deny") && texts.contains(&"Warn") {
        let why = "must not contain both Deny and Warn (repeating the same validation failure information in the API response and headers serves no purpose)";
        errors.push(actions.invalid(why));
    }
    errors
}

/// Validates a MutatingAdmissionPolicyBinding.
pub fn mutating_binding(binding: &Object) -> Errors {
    let mut errors = Errors::new();
    binding_basics(&Place::of(binding, "spec"), &mut errors);
    errors
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::into_object;

    use super::*;

    fn fields(rule: fn(&Object) -> Errors, object: Value) -> Vec<String> {
        rule(&into_object(object)).into_iter().map(|error| error.field).collect()
    }

    #[test]
    fn policies_are_checked() {
        let spec = json!({"spec": {"failurePolicy": "Fail"}});
        assert_eq!(
            fields(validating_policy, spec.clone()),
            ["spec.matchConstraints", "spec.validations", "spec.auditAnnotations"]
        );
        assert_eq!(
            fields(mutating_policy, spec),
            ["spec.matchConstraints", "spec.mutations", "spec.reinvocationPolicy"]
        );
        let binding = json!({"spec": {"policyName": "p", "paramRef": {}}});
        assert_eq!(
            fields(validating_binding, binding.clone()),
            ["spec.paramRef", "spec.paramRef.parameterNotFoundAction", "spec.validationActions"]
        );
        assert_eq!(fields(mutating_binding, binding).len(), 2);
    }

    #[test]
    fn expressions_are_checked() {
        let constraints = json!({
            "matchPolicy": "Exact", "namespaceSelector": {}, "objectSelector": {},
            "resourceRules": [{
                "operations": ["*"], "apiGroups": ["*"], "apiVersions": ["*"], "resources": ["*"],
            }],
        });
        for (more, expected) in [
            (json!({"validations": [{"expression": "variables.a == 1"}]}), &[][..]),
            (
                json!({"validations": [{"expression": "1", "messageExpression": "2"}]}),
                &["spec.validations[0].expression", "spec.validations[0].messageExpression"],
            ),
            (
                json!({"matchConditions": [{"name": "c", "expression": "variables.a == 1"}]}),
                &["spec.matchConditions[0].expression"],
            ),
            (
                json!({"variables": [{"name": "for", "expression": "nope"}]}),
                &["spec.variables[0].name", "spec.variables[0].expression"],
            ),
        ] {
            let mut spec = into_object(json!({
                "failurePolicy": "Fail", "matchConstraints": constraints,
                "variables": [{"name": "a", "expression": "1"}],
                "validations": [{"expression": "true"}],
            }));
            spec.extend(into_object(more.clone()));
            let policy = json!({"metadata": {"name": "p"}, "spec": spec});
            assert_eq!(fields(validating_policy, policy), expected, "{more}");
        }
    }
}
