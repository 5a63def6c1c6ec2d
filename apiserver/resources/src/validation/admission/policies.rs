//! Validation of admission policies and their bindings.

use std::collections::HashSet;

use mainstay_cel::is_reserved;
use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use super::super::field_ref::{Errors, FieldRef};
use super::super::{common, selectors};
use super::{
    FAILURE_POLICIES, MATCH_POLICIES, REINVOCATION_POLICIES, conditions, operations_and_rule,
};
use crate::expressions::{CelEnvironment, ResultType};

const MUTATING_OPERATIONS: [&str; 4] = ["*", "CONNECT", "CREATE", "UPDATE"];
const MAX_ANNOTATIONS: usize = 20;
const ACTIONS: [&str; 3] = ["Audit", "Deny", "Warn"];

fn parameter_kind(field: &FieldRef<'_>, errors: &mut Errors) {
    let (version, kind) = (field.child("apiVersion"), field.child("kind"));
    if version.is_empty() {
        errors.push(version.required(""));
    } else if version.text().matches('/').count() > 1 {
        errors.push(version.invalid(format!("unexpected GroupVersion string: {}", version.text())));
    } else {
        let (group, number) = version.text().rsplit_once('/').unwrap_or(("", version.text()));
        let detail = names::dns_subdomain(group);
        if !group.is_empty() && !detail.is_empty() {
            errors.push(version.invalid_as(group, detail.join(",")));
        }
        let detail = names::dns_1035_label(number);
        if number.is_empty() {
            errors.push(version.invalid("version must be specified"));
        } else if !detail.is_empty() {
            errors.push(version.invalid_as(number, detail.join(",")));
        }
    }
    let detail = names::dns_1035_label(&kind.text().to_lowercase());
    if kind.is_empty() {
        errors.push(kind.required(""));
    } else if !detail.is_empty() {
        let intro = "may have mixed case, but should otherwise match: ";
        errors.push(kind.invalid(format!("{intro}{}", detail.join(","))));
    }
}

fn match_resources(field_ref: &FieldRef<'_>, errors: &mut Errors) {
    let policy = field_ref.child("matchPolicy");
    common::required_value(&policy, errors);
    common::one_of_if_set(&policy, &MATCH_POLICIES, errors);
    for field in ["namespaceSelector", "objectSelector"] {
        common::required_value(&field_ref.child(field), errors);
        selectors::label_selector(&field_ref.child(field), errors);
    }
    for list in ["resourceRules", "excludeResourceRules"] {
        for rule in field_ref.child(list).items() {
            let mut seen: HashSet<&str> = HashSet::new();
            for name in rule.child("resourceNames").items() {
                common::named(&name, names::path_segment, errors);
                if !seen.insert(name.text()) {
                    errors.push(name.duplicate());
                }
            }
            operations_and_rule(&rule, errors);
        }
    }
}

/// Requires an expression to compile to the expected type.
fn compiles(
    field: &FieldRef<'_>,
    language: &CelEnvironment,
    wanted: ResultType,
    errors: &mut Errors,
) {
    let compiled = language.compile(field.text(), wanted);
    errors.extend(compiled.problem().map(|detail| field.invalid(detail)));
}

/// Validates a policy's variables and returns the CEL environment of its expressions. It declares
/// `variables` only if there are any.
fn language(spec: &FieldRef<'_>, errors: &mut Errors) -> CelEnvironment {
    let mut language = CelEnvironment::of_policy(spec.child("paramKind").is_set());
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
        let compiled = language.compile(expression.text(), ResultType::Anything);
        errors.extend(compiled.problem().map(|detail| expression.invalid(detail)));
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
fn policy_basics(spec: &FieldRef<'_>, errors: &mut Errors) {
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
    let spec = FieldRef::of(policy, "spec");
    policy_basics(&spec, &mut errors);
    let of_conditions = CelEnvironment::of_policy(spec.child("paramKind").is_set());
    conditions(&spec.child("matchConditions"), &of_conditions, &mut errors);
    let language = language(&spec, &mut errors);
    let (validations, annotations) = (spec.child("validations"), spec.child("auditAnnotations"));
    if validations.is_empty() && annotations.is_empty() {
        let detail = "validations or auditAnnotations must contain at least one item";
        errors.push(validations.required(detail));
        errors.push(annotations.required(detail));
        return errors;
    }
    for validation in validations.items() {
        let (expression, message) = (validation.child("expression"), validation.child("message"));
        match expression.text().trim() {
            "" => errors.push(expression.required("expression is not specified")),
            _ => compiles(&expression, &language, ResultType::Bool, &mut errors),
        }
        let made = validation.child("messageExpression");
        if !made.is_empty() && made.text().trim().is_empty() {
            errors.push(made.invalid("must be non-empty if specified"));
        } else if !made.is_empty() {
            compiles(&made, &language.without_authorizer(), ResultType::Text, &mut errors);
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

fn audit_annotations(
    policy: &Object,
    field: &FieldRef<'_>,
    language: &CelEnvironment,
    errors: &mut Errors,
) {
    if field.len() > MAX_ANNOTATIONS {
        let detail = format!("must not have more than {MAX_ANNOTATIONS} auditAnnotations");
        errors.push(field.invalid(detail));
    }
    let mut seen: HashSet<&str> = HashSet::new();
    for annotation in field.items() {
        let (key, value) = (annotation.child("key"), annotation.child("valueExpression"));
        let full = format!("{}/{}", object::name(policy), key.text());
        let detail = names::qualified_name(&full);
        errors.extend(detail.into_iter().map(|detail| key.invalid_as(full.as_str(), detail)));
        match value.text().trim() {
            "" => errors.push(value.required("valueExpression is not specified")),
            text if text.len() > ANNOTATION_EXPRESSION_BYTES => {
                let detail =
                    format!("must not exceed {ANNOTATION_EXPRESSION_BYTES} bytes in length");
                errors.push(value.required(&detail));
            }
            text => {
                let compiled = language.compile(text, ResultType::TextOrNull);
                errors.extend(compiled.problem().map(|detail| value.invalid(detail)));
            }
        }
        if !seen.insert(key.text()) {
            errors.push(key.duplicate_of(key.text()));
        }
    }
}

/// Validates a MutatingAdmissionPolicy.
pub fn mutating_policy(policy: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(policy, "spec");
    policy_basics(&spec, &mut errors);
    mutating_operations(&spec.child("matchConstraints"), &mut errors);
    let of_conditions = CelEnvironment::of_policy(spec.child("paramKind").is_set());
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

fn mutating_operations(resources: &FieldRef<'_>, errors: &mut Errors) {
    let rules = resources.child("resourceRules");
    for operation in rules.items().iter().flat_map(|rule| rule.child("operations").items()) {
        let field = operation.with_path(format!("{}.operations", rules.path()));
        common::listed(&field, &MUTATING_OPERATIONS, errors);
    }
}

fn mutation(mutation: &FieldRef<'_>, language: &CelEnvironment, errors: &mut Errors) {
    let kind = mutation.child("patchType");
    let (patch, configuration) =
        (mutation.child("jsonPatch"), mutation.child("applyConfiguration"));
    let (own, other, formatted, wanted) = match kind.text() {
        "JSONPatch" => (patch, configuration, "{applyConfiguration}", ResultType::Patches),
        "ApplyConfiguration" => (configuration, patch, "{jsonPatch}", ResultType::Object),
        _ => {
            common::one_of(&kind, &["ApplyConfiguration", "JSONPatch"], errors);
            return;
        }
    };
    let expression = own.child("expression");
    if !own.is_set() {
        let detail = format!("must be specified when patchType is {}", kind.text());
        errors.push(own.required(&detail));
    } else {
        match expression.text().trim() {
            "" => errors.push(expression.required("")),
            text => {
                let compiled = language.compile(text, wanted);
                errors.extend(compiled.problem().map(|detail| expression.invalid_as(text, detail)));
            }
        }
    }
    if other.is_set() {
        let detail = format!("must not be specified when patchType is {}", kind.text());
        errors.push(other.invalid_as(formatted, detail));
    }
}

fn binding_basics(spec: &FieldRef<'_>, errors: &mut Errors) {
    common::required_name(&spec.child("policyName"), names::dns_subdomain, errors);
    let parameters = spec.child("paramRef");
    if parameters.is_set() {
        parameter_reference(&parameters, errors);
    }
    if spec.child("matchResources").is_set() {
        match_resources(&spec.child("matchResources"), errors);
    }
}

fn parameter_reference(field: &FieldRef<'_>, errors: &mut Errors) {
    let (name, selector) = (field.child("name"), field.child("selector"));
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
        errors.push(field.required("one of name or selector must be specified"));
    }
    common::one_of(&field.child("parameterNotFoundAction"), &["Deny", "Allow"], errors);
}

/// Validates a ValidatingAdmissionPolicyBinding.
pub fn validating_binding(binding: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(binding, "spec");
    binding_basics(&spec, &mut errors);
    let actions = spec.child("validationActions");
    if actions.is_empty() {
        errors.push(actions.required("at least one validation action is required"));
    }
    let texts = actions.texts();
    for (action, is_repeated) in common::with_repeats(&actions) {
        common::listed(&action, &ACTIONS, &mut errors);
        if is_repeated {
            errors.push(action.duplicate());
        }
    }
    if texts.contains(&"Deny") && texts.contains(&"Warn") {
        let detail = "must not contain both Deny and Warn (repeating the same validation failure information in the API response and headers serves no purpose)";
        errors.push(actions.invalid(detail));
    }
    errors
}

/// Validates a MutatingAdmissionPolicyBinding.
pub fn mutating_binding(binding: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(binding, "spec");
    binding_basics(&spec, &mut errors);
    mutating_operations(&spec.child("matchResources"), &mut errors);
    errors
}

/// Validates the status of a ValidatingAdmissionPolicy.
pub(crate) fn policy_status(policy: &Object) -> Errors {
    let mut errors = Errors::new();
    let status = FieldRef::of(policy, "status");
    for warning in status.descend(&["typeChecking", "expressionWarnings"]).items() {
        common::required(&warning.child("warning"), &mut errors);
        if warning.child("fieldRef").text().trim().is_empty() {
            errors.push(warning.child("fieldRef").required(""));
        }
    }
    super::super::statuses::conditions(&status.child("conditions"), &mut errors);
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
