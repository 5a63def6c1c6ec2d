//! The validation that both kinds of admission policy, and their bindings, share.

use std::collections::HashSet;

use mainstay_cel::is_reserved;
use mainstay_machinery::names;

use super::webhooks::{FAILURE_POLICIES, MATCH_POLICIES, operations_and_rule};
use crate::Features;
use crate::expressions::{CelEnvironment, ResultType};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, selectors};

const MUTATING_OPERATIONS: [&str; 4] = ["*", "CONNECT", "CREATE", "UPDATE"];

fn parameter_kind(field: &FieldRef<'_>, errors: &mut Errors) {
    let version = field.child("apiVersion");
    let kind = field.child("kind");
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

/// Validates a policy's variables and returns the CEL environment of its expressions. It declares
/// `variables` only if there are any.
pub(super) fn language(
    spec: &FieldRef<'_>,
    errors: &mut Errors,
    features: &Features,
) -> CelEnvironment {
    let mut language = CelEnvironment::of_policy(spec.child("paramKind").is_set(), features);
    let variables = spec.child("variables");
    if variables.is_empty() {
        return language.without_variables();
    }
    for variable in variables.items() {
        let name = variable.child("name");
        let expression = variable.child("expression");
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
pub(super) fn policy_basics(spec: &FieldRef<'_>, errors: &mut Errors) {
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

pub(super) fn mutating_operations(resources: &FieldRef<'_>, errors: &mut Errors) {
    let rules = resources.child("resourceRules");
    for operation in rules.items().iter().flat_map(|rule| rule.child("operations").items()) {
        let field = operation.with_path(format!("{}.operations", rules.path()));
        common::listed(&field, &MUTATING_OPERATIONS, errors);
    }
}

pub(super) fn binding_basics(spec: &FieldRef<'_>, errors: &mut Errors) {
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
    let name = field.child("name");
    let selector = field.child("selector");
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
