//! ValidatingAdmissionPolicies.

use std::collections::HashSet;

use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use super::policies::{language, policy_basics};
use super::webhooks::conditions;
use super::{base, default_policy, policy_parameter_kind};
use crate::Features;
use crate::expressions::{CelEnvironment, ResultType};
use crate::kind::{Kind, Protected, Status};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, conditions};

pub(crate) static KIND: Kind = Kind {
    defaults: |object, _| default_policy(object),
    validate,
    status: Status {
        validate: |new, _, features| validate_status(new, features),
        protected: Protected::UserMetadata,
        ..Status::DEFAULT
    },
    table: Table::of(COLUMNS),
    ..base("validatingadmissionpolicies")
};

const MAX_ANNOTATIONS: usize = 20;

/// The maximum size of an audit annotation's expression.
const ANNOTATION_EXPRESSION_BYTES: usize = 5 * 1024;
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::integer("Validations", Cell::Count(&["spec", "validations"])).about("Validations indicates the number of validation rules defined in this configuration"),
    Column::string("ParamKind", Cell::Computed(policy_parameter_kind)).about("ParamKind specifies the kind of resources used to parameterize this policy"),
    AGE,
];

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

/// Validates a ValidatingAdmissionPolicy.
pub(crate) fn validate(policy: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(policy, "spec");
    policy_basics(&spec, &mut errors);
    let of_conditions = CelEnvironment::of_policy(spec.child("paramKind").is_set(), features);
    conditions(&spec.child("matchConditions"), &of_conditions, &mut errors);
    let language = language(&spec, &mut errors, features);
    let validations = spec.child("validations");
    let annotations = spec.child("auditAnnotations");
    if validations.is_empty() && annotations.is_empty() {
        let detail = "validations or auditAnnotations must contain at least one item";
        errors.push(validations.required(detail));
        errors.push(annotations.required(detail));
        return errors;
    }
    for validation in validations.items() {
        let expression = validation.child("expression");
        let message = validation.child("message");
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
        let key = annotation.child("key");
        let value = annotation.child("valueExpression");
        if object::name(policy).is_empty() {
            errors.push(key.invalid_text("requires metadata.name be non-empty"));
        } else {
            let full = format!("{}/{}", object::name(policy), key.text());
            let detail = names::qualified_name(&full);
            errors.extend(detail.into_iter().map(|detail| key.invalid_as(full.as_str(), detail)));
        }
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

/// Validates the status of a ValidatingAdmissionPolicy.
fn validate_status(policy: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let status = FieldRef::of(policy, "status");
    for warning in status.descend(&["typeChecking", "expressionWarnings"]).items() {
        common::required(&warning.child("warning"), &mut errors);
        if warning.child("fieldRef").text().trim().is_empty() {
            errors.push(warning.child("fieldRef").required(""));
        }
    }
    conditions::conditions(&status.child("conditions"), &mut errors, features);
    errors
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;
    use crate::validation::testing::fields;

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
            assert_eq!(fields(validate, policy), expected, "{more}");
        }
    }
}
