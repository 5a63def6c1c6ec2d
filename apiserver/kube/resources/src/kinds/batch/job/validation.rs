//! Validation of Jobs, beyond that of any job spec.

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{feature, names, object};

use super::status;
use crate::Features;
use crate::changes::JOB_LABELS_ON_CREATE;
use crate::kinds::batch::job_spec::job_spec;
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, pod_spec, selectors};

/// Validates a new Job.
pub(crate) fn validate_new(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    generated_selector(object, &spec, &mut errors);
    selected_job_spec(&spec, &mut errors, features);
    errors.extend(host_name_error(object));
    errors
}

/// The pods of an Indexed Job have its name and their index as their host names.
fn host_name_error(job: &Object) -> Option<FieldError> {
    let completions = object::integer_at(job, &["spec", "completions"]);
    if object::text_at(job, &["spec", "completionMode"]) != "Indexed" || completions <= 0 {
        return None;
    }
    let host_name = format!("{}-{}", object::name(job), completions - 1);
    (!names::dns_label(&host_name).is_empty()).then(|| {
        let detail = format!("will not able to create pod with invalid DNS label: {host_name}");
        FieldError::invalid("metadata.name", object::name(job), detail)
    })
}

fn selected_job_spec(spec: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    job_spec(spec, errors, features);
    let selector = spec.child("selector");
    if !selector.is_set() {
        errors.push(selector.required(""))
    } else {
        selectors::label_selector(&selector, errors)
    }
    let template = spec.child("template");
    let labels = pod_spec::labels_of_template(&template);
    if !selectors::is_invalid(&selector) && !selectors::matches(&selector, &labels) {
        let field = template.descend(&["metadata", "labels"]);
        let detail = "`selector` does not match template `labels`";
        errors.push(field.invalid_as(pod_spec::shown_labels(&template), detail));
    }
}

/// A generated selector must match the Job's generated labels.
fn generated_selector(object: &Object, spec: &FieldRef<'_>, errors: &mut Errors) {
    let selector = spec.child("selector");
    if spec.child("manualSelector").is_true() || !selector.is_set() {
        return;
    }
    let labels = spec.descend(&["template", "metadata", "labels"]);
    let uid = object::uid(object);
    let name = object::name(object);
    let expected = [
        ("controller-uid", uid),
        ("job-name", name),
        ("batch.kubernetes.io/controller-uid", uid),
        ("batch.kubernetes.io/job-name", name),
    ];
    let mut all = Object::new();
    for (key, value) in expected {
        all.insert(key, value.into());
        let field = format!("{}[{key}]", labels.path());
        let detail = format!("must be '{value}'");
        let found = labels.map().and_then(|labels| labels.get(key)).and_then(Value::as_str);
        match found {
            None => errors.push(FieldError::required(field, &detail)),
            Some(own) if own != value => {
                errors.push(FieldError::invalid(field, labels.value().clone(), detail));
            }
            Some(_) => {}
        }
    }
    if !selectors::is_invalid(&selector) && !selectors::matches(&selector, &all) {
        let detail = "`selector` not auto-generated";
        errors.push(selector.invalid_struct("metav1.LabelSelector", detail));
    }
}

/// Validates an update of a Job.
pub(crate) fn validate_update(new: &Object, old: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let now = FieldRef::of(new, "spec");
    let before = FieldRef::of(old, "spec");
    let is_checked_once = features.includes(JOB_LABELS_ON_CREATE);
    if !is_checked_once {
        errors = validate_new(new, features);
    }
    selected_job_spec(&now, &mut errors, features);
    let completions = now.child("completions");
    let same = object::same(Some(completions.value()), Some(before.child("completions").value()));
    if now.child("completionMode").text() != "Indexed" {
        common::immutable(&completions, &before.child("completions"), &mut errors);
    } else if !same
        && completions.is_set()
        && completions.number() != now.child("parallelism").number()
    {
        let detail = "can only be modified in tandem with spec.parallelism";
        errors.push(completions.invalid(detail));
    }
    let mut fixed = |field: &str, kind: &'static str| {
        common::immutable_formatted(kind, &now.child(field), &before.child(field), &mut errors);
    };
    fixed("selector", "?metav1.LabelSelector");
    template_change(new, old, &mut errors, features);
    let mut fixed = |field: &str, kind: &'static str| {
        common::immutable_formatted(kind, &now.child(field), &before.child(field), &mut errors);
    };
    fixed("completionMode", "?text");
    fixed("podFailurePolicy", "?batch.PodFailurePolicy");
    fixed("backoffLimitPerIndex", "?number");
    fixed("managedBy", "?text");
    fixed("successPolicy", "?batch.SuccessPolicy");
    scheduling_change(&now, &before, &mut errors);
    if is_checked_once {
        errors.extend(host_name_error(new));
    }
    errors
}

fn scheduling_change(now: &FieldRef<'_>, before: &FieldRef<'_>, errors: &mut Errors) {
    let [policy, old] = [now, before].map(|spec| spec.descend(&["scheduling", "schedulingPolicy"]));
    if policy.is_set()
        && old.is_set()
        && policy.child("basic").is_set() != old.child("basic").is_set()
    {
        let detail = "the basic/gang policy variant is immutable after creation; only schedulingPolicy.gang.minCount may be updated";
        errors.push(policy.invalid_as(Value::Null, detail));
    }
}

/// The template is immutable, except that a suspended Job without pods may change its scheduling
/// constraints and container resources.
fn template_change(new: &Object, old: &Object, errors: &mut Errors, features: &Features) {
    let template = FieldRef::of(new, "spec").child("template");
    let mut expected_template = FieldRef::of(old, "spec").child("template").value().clone();
    let spec = FieldRef::of(old, "spec");
    let status = FieldRef::of(old, "status");
    let suspended = spec.child("suspend").is_true();
    let waits = !status.child("startTime").is_set() || status::is_true(&status, "Suspended");
    let is_mutable = suspended && waits && status.child("active").number_or_zero() == 0;
    let take = |target: &mut Value, source: &FieldRef<'_>, name: &str| {
        let Some(target) = target.as_object_mut() else { return };
        match source.child(name).value() {
            Value::Null => target.remove(name),
            value => target.insert(name, value.clone()),
        };
    };
    let may_reschedule = if features.has(feature!(MutableSchedulingDirectivesForSuspendedJobs)) {
        is_mutable
    } else {
        suspended && !status.child("startTime").is_set()
    };
    if may_reschedule {
        let metadata = template.child("metadata");
        if let Some(own) = expected_template.get_mut("metadata") {
            take(own, &metadata, "annotations");
            take(own, &metadata, "labels");
        }
        if let Some(own) = expected_template.get_mut("spec") {
            for name in ["nodeSelector", "tolerations", "schedulingGates"] {
                take(own, &template.child("spec"), name);
            }
            take_node_affinity(own, &template.child("spec"));
        }
    }
    if !is_mutable || !features.has(feature!(MutablePodResourcesForSuspendedJobs)) {
        let old = FieldRef::at(template.path(), &expected_template);
        common::immutable_formatted("core.PodTemplateSpec", &template, &old, errors);
        return;
    }
    for list in ["containers", "initContainers"] {
        let wanted = template.child("spec").child(list).items();
        let Some(Value::Array(containers)) = expected_template["spec"].get_mut(list) else {
            continue;
        };
        if wanted.len() == containers.len() {
            for (container, wanted) in containers.iter_mut().zip(&wanted) {
                if wanted.child("name").text() == container["name"].as_str().unwrap_or("") {
                    take(container, wanted, "resources");
                }
            }
        }
    }
    let old = FieldRef::at("spec.template.spec", &expected_template["spec"]);
    let now = template.child("spec");
    common::immutable_formatted("core.PodSpec", &now, &old, errors);
}

/// Copies the node affinity, the only mutable part of the affinity.
fn take_node_affinity(spec: &mut Value, wanted: &FieldRef<'_>) {
    let Some(spec) = spec.as_object_mut() else { return };
    let node = wanted.descend(&["affinity", "nodeAffinity"]);
    let affinity = object::map_mut(spec, "affinity");
    match node.value() {
        Value::Null => affinity.remove("nodeAffinity"),
        value => affinity.insert("nodeAffinity", value.clone()),
    };
    if affinity.is_empty() && !wanted.child("affinity").is_set() {
        spec.remove("affinity");
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    fn job_with(more: Value) -> Object {
        let container = json!({
            "name": "c", "image": "i", "imagePullPolicy": "Always",
            "terminationMessagePolicy": "File",
        });
        let mut spec = into_object(json!({
            "manualSelector": true, "selector": {"matchLabels": {"a": "b"}},
            "template": {"metadata": {"labels": {"a": "b"}}, "spec": {
                "restartPolicy": "Never", "dnsPolicy": "Default", "containers": [container],
                "terminationGracePeriodSeconds": 30,
            }},
        }));
        spec.extend(into_object(more));
        into_object(json!({"metadata": {"name": "j", "uid": "u"}, "spec": spec}))
    }

    #[test]
    fn jobs_are_checked() {
        let rule = |more: Value| json!({"podFailurePolicy": {"rules": [more]}});
        for (more, expected) in [
            (json!({}), &[][..]),
            (json!({"completionMode": "X"}), &["spec.completionMode"]),
            (json!({"completionMode": "Indexed"}), &["spec.completions"]),
            (json!({"managedBy": "x"}), &["spec.managedBy"]),
            (
                rule(json!({"action": "X"})),
                &["spec.podFailurePolicy.rules[0].action", "spec.podFailurePolicy.rules[0]"],
            ),
            (
                rule(
                    json!({"action": "Ignore", "onExitCodes": {"operator": "In", "values": [2, 1]}}),
                ),
                &["spec.podFailurePolicy.rules[0].onExitCodes.values"],
            ),
            (
                json!({"manualSelector": false}),
                &[
                    "spec.template.metadata.labels[controller-uid]",
                    "spec.template.metadata.labels[job-name]",
                    "spec.template.metadata.labels[batch.kubernetes.io/controller-uid]",
                    "spec.template.metadata.labels[batch.kubernetes.io/job-name]",
                    "spec.selector",
                ],
            ),
        ] {
            let object = job_with(more.clone());
            let fields: Vec<String> = validate_new(&object, &Features::default())
                .into_iter()
                .map(|error| error.field)
                .collect();
            assert_eq!(fields, expected, "{more}");
        }
    }

    #[test]
    fn what_of_a_job_may_change() {
        let old = job_with(json!({"completions": 1, "suspend": true}));
        let mut new = job_with(json!({"completions": 2, "suspend": true}));
        new["spec"]["template"]["spec"]["nodeSelector"] = json!({"a": "b"});
        let fields: Vec<String> = validate_update(&new, &old, &Features::default())
            .into_iter()
            .map(|e| e.field)
            .collect();
        assert_eq!(fields, ["spec.completions"]);
    }
}
