//! Defaults, validation and warnings of the spec of a Job, which a CronJob embeds.

use std::collections::HashSet;

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{names, object};

use super::job;
use crate::Features;
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, pod_spec};
use crate::warnings::templates;

const ACTIONS: [&str; 4] = ["Count", "FailIndex", "FailJob", "Ignore"];
const OPERATORS: [&str; 2] = ["In", "NotIn"];
const STATUSES: [&str; 3] = ["False", "True", "Unknown"];
const MAX_RULES: usize = 20;
const MAX_EXIT_CODES: usize = 255;
const MAX_MANAGER_BYTES: usize = 63;
const MAX_INDEXED: i64 = 100_000;
const MAX_WITH_MANY: i64 = 10_000;
const MAX_INDEX_BYTES: usize = 64 * 1024;
/// An Indexed Job this large may lose track of which of its indexes failed.
const MAX_COMPLETIONS: i64 = 100_000;
const MAX_PARALLELISM: i64 = 10_000;

pub(super) fn default_failure_policy(spec: &mut Object) {
    let Some(Value::Object(policy)) = spec.get_mut("podFailurePolicy") else { return };
    let Some(Value::Array(rules)) = policy.get_mut("rules") else { return };
    for rule in rules.iter_mut().filter_map(Value::as_object_mut) {
        let Some(Value::Array(patterns)) = rule.get_mut("onPodConditions") else { continue };
        for pattern in patterns.iter_mut().filter_map(Value::as_object_mut) {
            object::default_text(pattern, "status", "True");
        }
    }
}

pub(super) fn job_spec(spec: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    for field in [
        "parallelism",
        "completions",
        "activeDeadlineSeconds",
        "backoffLimit",
        "ttlSecondsAfterFinished",
        "backoffLimitPerIndex",
        "maxFailedIndexes",
    ] {
        common::non_negative(&spec.child(field), errors);
    }
    let per_index = spec.child("backoffLimitPerIndex");
    if spec.child("maxFailedIndexes").is_set() && !per_index.is_set() {
        errors.push(per_index.required("when maxFailedIndexes is specified"));
    }
    let manager = spec.child("managedBy");
    if manager.is_set() {
        common::domain_prefixed_path(&manager, errors);
        if manager.text().len() > MAX_MANAGER_BYTES {
            errors.push(manager.too_long(MAX_MANAGER_BYTES));
        }
    }
    completion_mode(spec, errors);
    failure_policy(spec, errors);
    success_policy(spec, errors);
    replacement_policy(spec, errors);
    scheduling(spec, errors);
    let template = spec.child("template");
    pod_spec::template(&template, errors, features);
    let policy = template.descend(&["spec", "restartPolicy"]);
    match policy.text() {
        "" | "Always" => errors.push(policy.required("valid values: \"OnFailure\", \"Never\"")),
        "Never" => {}
        "OnFailure" if spec.child("podFailurePolicy").is_set() => {
            let detail = "only \"Never\" is supported when podFailurePolicy is specified";
            errors.push(policy.invalid(detail));
        }
        "OnFailure" => {}
        _ => errors.push(policy.unsupported(&["OnFailure", "Never"])),
    }
}

fn scheduling(spec: &FieldRef<'_>, errors: &mut Errors) {
    let scheduling = spec.child("scheduling");
    if !scheduling.is_set() {
        return;
    }
    let policy = scheduling.child("schedulingPolicy");
    let least = policy.descend(&["gang", "minCount"]);
    let parallelism = spec.child("parallelism").number().unwrap_or(1);
    if least.number().is_some_and(|count| count > parallelism) {
        errors.push(least.invalid(format!("must not be greater than parallelism ({parallelism})")));
    }
    let mode = scheduling.child("disruptionMode");
    let is_basic = policy.child("basic").is_set() || !policy.child("gang").is_set();
    if is_basic && mode.child("all").is_set() {
        let detail = "the disruptionMode `all` is not supported with the Basic scheduling policy";
        errors.push(mode.invalid_as("", detail));
    }
}

fn completion_mode(spec: &FieldRef<'_>, errors: &mut Errors) {
    let mode = spec.child("completionMode");
    common::one_of_if_set(&mode, &["NonIndexed", "Indexed"], errors);
    let [completions, parallelism, most] =
        ["completions", "parallelism", "maxFailedIndexes"].map(|name| spec.child(name));
    match mode.text() {
        "Indexed" => {
            if !completions.is_set() {
                errors.push(completions.required("when completion mode is Indexed"));
            }
            if parallelism.number_or_zero() > MAX_INDEXED {
                let detail = format!(
                    "must be less than or equal to {MAX_INDEXED} when completion mode is Indexed"
                );
                errors.push(parallelism.invalid(detail));
            }
            if most.number().zip(completions.number()).is_some_and(|(most, all)| most > all) {
                errors.push(most.invalid("must be less than or equal to completions"));
            }
            if most.number_or_zero() > MAX_INDEXED {
                errors.push(most.invalid(format!("must be less than or equal to {MAX_INDEXED}")));
            }
            let many = completions.number_or_zero() > MAX_INDEXED;
            if many && spec.child("backoffLimitPerIndex").is_set() {
                many_completions(&parallelism, &most, errors);
            }
        }
        text if text == "NonIndexed" || !mode.is_set() => {
            for field in ["backoffLimitPerIndex", "maxFailedIndexes"] {
                if spec.child(field).is_set() {
                    errors.push(spec.child(field).invalid("requires indexed completion mode"));
                }
            }
        }
        _ => {}
    }
}

/// Extra limits for a Job with very many indexes and a per-index backoff limit.
fn many_completions(parallelism: &FieldRef<'_>, most: &FieldRef<'_>, errors: &mut Errors) {
    if !most.is_set() {
        let detail = format!("must be specified when completions is above {MAX_INDEXED}");
        errors.push(most.required(&detail));
    }
    for field in [parallelism, most] {
        if field.number_or_zero() > MAX_WITH_MANY {
            let detail = format!(
                "must be less than or equal to {MAX_WITH_MANY} when completions are above {MAX_INDEXED} and used with backoff limit per index"
            );
            errors.push(field.invalid(detail));
        }
    }
}

/// Formats a list as Go's `%q` does.
fn listing(words: &[&str]) -> String {
    let quoted: Vec<String> = words.iter().map(|word| format!("\"{word}\"")).collect();
    format!("valid values: [{}]", quoted.join(" "))
}

fn one_of_listed(field: &FieldRef<'_>, words: &[&str], errors: &mut Errors) {
    match field.text() {
        "" => errors.push(field.required(&listing(words))),
        _ => common::listed(field, words, errors),
    }
}

fn failure_policy(spec: &FieldRef<'_>, errors: &mut Errors) {
    let rules = spec.descend(&["podFailurePolicy", "rules"]);
    if rules.len() > MAX_RULES {
        errors.push(rules.too_many(MAX_RULES));
    }
    let per_index = spec.child("backoffLimitPerIndex").is_set();
    let lists = ["containers", "initContainers"];
    let containers: HashSet<&str> = lists
        .iter()
        .flat_map(|list| spec.descend(&["template", "spec", list]).items())
        .map(|container| container.child("name").text())
        .collect();
    for rule in rules.items() {
        let action = rule.child("action");
        match action.text() {
            "FailIndex" if !per_index => {
                errors.push(action.invalid("requires the backoffLimitPerIndex to be set"));
            }
            _ => one_of_listed(&action, &ACTIONS, errors),
        }
        let codes = rule.child("onExitCodes");
        let conditions = rule.child("onPodConditions");
        if codes.is_set() {
            exit_codes(&codes, &containers, errors);
        }
        if conditions.len() > MAX_RULES {
            errors.push(conditions.too_many(MAX_RULES));
        }
        for pattern in conditions.items() {
            common::named(&pattern.child("type"), names::qualified_name, errors);
            one_of_listed(&pattern.child("status"), &STATUSES, errors);
        }
        let detail = match (codes.is_set(), !conditions.is_empty()) {
            (true, true) => "specifying both OnExitCodes and OnPodConditions is not supported",
            (false, false) => "specifying one of OnExitCodes and OnPodConditions is required",
            _ => continue,
        };
        errors.push(FieldError::invalid_without_value(rule.path(), detail));
    }
}

fn exit_codes(codes: &FieldRef<'_>, containers: &HashSet<&str>, errors: &mut Errors) {
    let operator = codes.child("operator");
    one_of_listed(&operator, &OPERATORS, errors);
    let container = codes.child("containerName");
    if container.is_set() && !containers.contains(&container.text()) {
        let detail = "must be one of the container or initContainer names in the pod template";
        errors.push(container.invalid(detail));
    }
    let values = codes.child("values");
    if values.is_empty() {
        errors.push(values.invalid("at least one value is required"));
    } else if values.len() > MAX_EXIT_CODES {
        errors.push(values.too_many(MAX_EXIT_CODES));
    }
    let numbers: Vec<i64> = values.items().iter().map(FieldRef::number_or_zero).collect();
    let mut seen = HashSet::new();
    for (index, value) in values.items().iter().enumerate() {
        if operator.text() == "In" && numbers[index] == 0 {
            errors.push(value.invalid("must not be 0 for the In operator"));
        }
        if !seen.insert(numbers[index]) {
            errors.push(value.duplicate());
        }
    }
    if !numbers.is_sorted() {
        errors.push(values.invalid("must be ordered"));
    }
}

fn success_policy(spec: &FieldRef<'_>, errors: &mut Errors) {
    let policy = spec.child("successPolicy");
    if !policy.is_set() {
        return;
    }
    if spec.child("completionMode").text() != "Indexed" {
        let detail = "requires indexed completion mode";
        errors.push(policy.invalid_struct("batch.SuccessPolicy", detail));
        return;
    }
    let rules = policy.child("rules");
    if rules.is_empty() {
        let detail = "at least one rules must be specified when the successPolicy is specified";
        errors.push(rules.required(detail));
    }
    if rules.len() > MAX_RULES {
        errors.push(rules.too_many(MAX_RULES));
    }
    let completions = spec.child("completions").number_or_zero();
    for rule in rules.items() {
        let count = rule.child("succeededCount");
        let indexes = rule.child("succeededIndexes");
        if !count.is_set() && !indexes.is_set() {
            let detail = "at least one of succeededCount or succeededIndexes must be specified";
            errors.push(rule.required(detail));
        }
        let mut total = None;
        if indexes.is_set() {
            if indexes.text().len() > MAX_INDEX_BYTES {
                errors.push(indexes.too_long(MAX_INDEX_BYTES));
            }
            match job::status::count_indexes(indexes.text(), completions) {
                Ok(count) => total = Some(count),
                Err(detail) => {
                    total = Some(0);
                    errors
                        .push(indexes.invalid(format!("error parsing succeededIndexes: {detail}")));
                }
            }
        }
        common::non_negative(&count, errors);
        if count.number_or_zero() > completions {
            let detail = format!(
                "must be less than or equal to {completions} (the number of specified completions)"
            );
            errors.push(count.invalid(detail));
        }
        if let Some(total) = total.filter(|total| count.number_or_zero() > *total) {
            let detail = format!(
                "must be less than or equal to {total} (the number of indexes in the specified succeededIndexes field)"
            );
            errors.push(count.invalid(detail));
        }
    }
}

fn replacement_policy(spec: &FieldRef<'_>, errors: &mut Errors) {
    let policy = spec.child("podReplacementPolicy");
    if !policy.is_set() {
        return;
    }
    if spec.child("podFailurePolicy").is_set() {
        common::listed(&policy, &["Failed"], errors);
    } else {
        common::listed(&policy, &["Failed", "TerminatingOrFailed"], errors);
    }
}

pub(super) fn warnings(spec: &FieldRef<'_>) -> Vec<String> {
    let mut warnings = Vec::new();
    let is_huge = spec.child("completions").number_or_zero() > MAX_COMPLETIONS
        && spec.child("parallelism").number_or_zero() > MAX_PARALLELISM;
    if spec.child("completionMode").text() == "Indexed" && is_huge {
        warnings.push(format!("{}: In Indexed Jobs with a number of completions higher than 10^5 and a parallelism higher than 10^4, Kubernetes might not be able to track completedIndexes when a big number of indexes fail", spec.path()));
    }
    warnings.extend(templates::template(&spec.child("template")));
    warnings
}
