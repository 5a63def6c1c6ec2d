//! MutatingAdmissionPolicies.

use mainstay_machinery::object::Object;

use super::policies::{language, mutating_operations, policy_basics};
use super::webhooks::{REINVOCATION_POLICIES, conditions};
use super::{base, default_policy, policy_parameter_kind};
use crate::Features;
use crate::expressions::{CelEnvironment, ResultType};
use crate::kind::Kind;
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) static KIND: Kind = Kind {
    defaults: |object, _| default_policy(object),
    validate,
    table: Table::of(COLUMNS),
    ..base("mutatingadmissionpolicies")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::integer("Mutations", Cell::Count(&["spec", "mutations"])).about("Mutation indicates the number of mutations rules defined in this configuration"),
    Column::string("ParamKind", Cell::Computed(policy_parameter_kind)).about("ParamKind specifies the kind of resources used to parameterize this policy"),
    AGE,
];

/// Validates a MutatingAdmissionPolicy.
pub(crate) fn validate(policy: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(policy, "spec");
    policy_basics(&spec, &mut errors);
    mutating_operations(&spec.child("matchConstraints"), &mut errors);
    let of_conditions = CelEnvironment::of_policy(spec.child("paramKind").is_set(), features);
    conditions(&spec.child("matchConditions"), &of_conditions, &mut errors);
    let language = language(&spec, &mut errors, features).with_patches();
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

fn mutation(mutation: &FieldRef<'_>, language: &CelEnvironment, errors: &mut Errors) {
    let kind = mutation.child("patchType");
    let patch = mutation.child("jsonPatch");
    let configuration = mutation.child("applyConfiguration");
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
