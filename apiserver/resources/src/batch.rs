//! Defaults and strategies of Jobs and CronJobs.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use super::pods::default_pod_template;
use super::{Strategy, disabled};

pub(super) fn strategy(plural: &str) -> Strategy {
    let base = Strategy { generation: true, ..Strategy::default() };
    match plural {
        "jobs" => Strategy {
            defaults: default_job,
            prepare_create: |job| {
                let shares_labels = has_labels_of_template(job);
                generate_selector(job);
                if shares_labels {
                    object::metadata_mut(job).remove("labels");
                    default_labels(job);
                }
                disabled::drop_from_template(job, &JOB_TEMPLATE);
            },
            prepare_update: |new, old| disabled::drop_from_updated(new, old, &JOB_TEMPLATE),
            prepare_status_update: |new, _| default_labels(new),
            orphans_by_default: true,
            ..base
        },
        "cronjobs" => Strategy {
            defaults: default_cron_job,
            prepare_create: |cron_job| disabled::drop_from_template(cron_job, &CRON_JOB_TEMPLATE),
            prepare_update: |new, old| disabled::drop_from_updated(new, old, &CRON_JOB_TEMPLATE),
            ..base
        },
        _ => base,
    }
}

const JOB_TEMPLATE: [&str; 2] = ["spec", "template"];
const CRON_JOB_TEMPLATE: [&str; 4] = ["spec", "jobTemplate", "spec", "template"];

fn default_job(job: &mut Object) {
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
    default_pod_template(object::map_mut(spec, "template"));
    default_labels(job);
}

/// A Job or ReplicationController without labels has those of its template.
pub(super) fn default_labels(job: &mut Object) {
    let labels = object::at(job, &["spec", "template", "metadata", "labels"]).cloned();
    let metadata = object::metadata_mut(job);
    if object::map(metadata, "labels").is_none_or(Object::is_empty)
        && let Some(labels) = labels
    {
        metadata.insert("labels", labels);
    }
}

/// Whether the Job's labels come from [`default_labels`], and are not merely equal to the template's.
/// Only then do they include the generated ones, as in kube-apiserver.
fn has_labels_of_template(job: &Object) -> bool {
    let of_template = object::at(job, &["spec", "template", "metadata", "labels"]);
    let own = object::at(job, &["metadata", "labels"]);
    own.zip(of_template).is_some_and(|(own, of_template)| own.is_identical(of_template))
}

fn default_failure_policy(spec: &mut Object) {
    let Some(Value::Object(policy)) = spec.get_mut("podFailurePolicy") else { return };
    let Some(Value::Array(rules)) = policy.get_mut("rules") else { return };
    for rule in rules.iter_mut().filter_map(Value::as_object_mut) {
        let Some(Value::Array(patterns)) = rule.get_mut("onPodConditions") else { continue };
        for pattern in patterns.iter_mut().filter_map(Value::as_object_mut) {
            object::default_text(pattern, "status", "True");
        }
    }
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

fn default_cron_job(cron_job: &mut Object) {
    let spec = object::map_mut(cron_job, "spec");
    object::default_text(spec, "concurrencyPolicy", "Allow");
    object::default(spec, "suspend", false);
    object::default(spec, "successfulJobsHistoryLimit", 3);
    object::default(spec, "failedJobsHistoryLimit", 1);
    let job = object::map_mut(object::map_mut(spec, "jobTemplate"), "spec");
    default_failure_policy(job);
    default_pod_template(object::map_mut(job, "template"));
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn a_job_selects_its_own_pods() {
        let mut job = into_object(json!({"metadata": {"name": "j", "uid": "u"}, "spec": {}}));
        default_job(&mut job);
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
