//! Jobs.

pub(crate) mod status;
mod table;
pub(crate) mod validation;

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::quoted;

use super::job_spec;
use super::job_spec::default_failure_policy;
use crate::Features;
use crate::defaulting::default_labels;
use crate::kind::{Create, Delete, Generation, Kind, Status, Update};
use crate::pod_template::default_pod_template;
use crate::table::Table;
use crate::validation::field_ref::FieldRef;
use crate::warnings::workloads;
use crate::{defaulting, disabled};

pub(crate) static KIND: Kind = Kind {
    generation: Generation::OF_SPEC,
    defaults,
    warnings: spec_warnings,
    create: Create {
        prepare: prepare_create,
        validate: validation::validate_new,
        ..Create::DEFAULT
    },
    update: Update {
        prepare: disabled::drop_from_updated_spec,
        validate: validation::validate_update,
        ..Update::DEFAULT
    },
    status: Status {
        prepare: |new, _, _| defaulting::default_labels(new),
        validate: status::change,
        ..Status::DEFAULT
    },
    delete: Delete { orphans: true, policy_warning: Some(ORPHANS), ..Delete::DEFAULT },
    derived_fields: &[("status.successful", |job| {
        object::integer_at(job, &["status", "succeeded"]).to_string()
    })],
    unknown_field: |field, _| format!("field label {} not supported for Job", quoted(field)),
    table: Table::of(table::COLUMNS),
    ..Kind::new("batch", "jobs")
};

const ORPHANS: &str = "child pods are preserved by default when jobs are deleted; set propagationPolicy=Background to remove them or set propagationPolicy=Orphan to suppress this warning";

fn defaults(job: &mut Object, features: &Features) {
    let spec = object::map_mut(job, "spec");
    if object::same(spec.get("completions"), None) && object::same(spec.get("parallelism"), None) {
        spec.insert("completions", 1.into());
    }
    object::default(spec, "parallelism", 1);
    let per_index = spec.get("backoffLimitPerIndex").is_some_and(|value| !value.is_null());
    object::default(spec, "backoffLimit", if per_index { i32::MAX } else { 6 });
    object::default(spec, "completionMode", "NonIndexed");
    object::default(spec, "suspend", false);
    object::default(spec, "manualSelector", false);
    let by_policy = spec.get("podFailurePolicy").is_some_and(Value::is_object);
    let replacement = if by_policy { "Failed" } else { "TerminatingOrFailed" };
    object::default(spec, "podReplacementPolicy", replacement);
    default_failure_policy(spec);
    default_pod_template(object::map_mut(spec, "template"), features);
    default_labels(job);
}

/// Whether the Job's labels come from [`default_labels`], and are not merely equal to the template's.
/// Only then do they include the generated ones, as in kube-apiserver.
fn has_labels_of_template(job: &Object) -> bool {
    let of_template = object::at(job, &["spec", "template", "metadata", "labels"]);
    let own = object::at(job, &["metadata", "labels"]);
    own.zip(of_template).is_some_and(|(own, of_template)| own.is_identical(of_template))
}

/// Generates the selector and the pod labels from the Job's UID, unless `manualSelector` is set.
fn generate_selector(job: &mut Object) {
    let uid = object::uid(job).to_owned();
    let name = object::name(job).to_owned();
    let spec = object::map_mut(job, "spec");
    if spec.get("manualSelector") == Some(&Value::Bool(true)) {
        return;
    }
    let template = object::map_mut(spec, "template");
    let labels = object::map_mut(object::metadata_mut(template), "labels");
    for (key, value) in [
        ("batch.kubernetes.io/controller-uid", &uid),
        ("batch.kubernetes.io/job-name", &name),
        ("controller-uid", &uid),
        ("job-name", &name),
    ] {
        // Validation reports labels that have another value.
        object::default(labels, key, value.as_str());
    }
    let selector = object::map_mut(object::map_mut(spec, "selector"), "matchLabels");
    object::default(selector, "batch.kubernetes.io/controller-uid", uid);
}

fn prepare_create(job: &mut Object, features: &Features) {
    let shares_labels = has_labels_of_template(job);
    generate_selector(job);
    if shares_labels {
        object::metadata_mut(job).remove("labels");
        defaulting::default_labels(job);
    }
    disabled::drop_from_new_spec(job, features);
}

fn spec_warnings(job: &Object, old: Option<&Object>, _: &Features) -> Vec<String> {
    let mut warnings = workloads::of_name(job, old);
    let of_spec = || job_spec::warnings(&FieldRef::of(job, "spec"));
    warnings.extend(workloads::if_changed(job, old, of_spec));
    warnings
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn a_job_selects_its_own_pods() {
        let mut job = into_object(json!({"metadata": {"name": "j", "uid": "u"}, "spec": {}}));
        defaults(&mut job, &Features::default());
        generate_selector(&mut job);
        let labels = &job["spec"]["template"]["metadata"]["labels"];
        assert_eq!(labels["batch.kubernetes.io/job-name"], "j");
        assert_eq!(
            job["spec"]["selector"]["matchLabels"],
            json!({"batch.kubernetes.io/controller-uid": "u"})
        );
        assert_eq!(
            (&job["spec"]["completions"], &job["spec"]["backoffLimit"]),
            (&json!(1), &json!(6))
        );
    }
}
