//! Defaults of pod specs and templates.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::Features;
use crate::defaulting::each;
use crate::{images, quantities, volumes};

pub(crate) const DEFAULT_GRACE_SECONDS: i64 = 30;

pub(crate) fn default_template(spec: &mut Object, features: &Features) {
    if spec.get("template").is_some_and(Value::is_object) {
        default_pod_template(object::map_mut(spec, "template"), features);
    }
}

/// Sets the defaults of a pod template.
pub(crate) fn default_pod_template(template: &mut Object, features: &Features) {
    default_pod_spec(object::map_mut(template, "spec"), features);
}

pub(crate) fn default_pod_spec(spec: &mut Object, features: &Features) {
    object::default_text(spec, "dnsPolicy", "ClusterFirst");
    object::default_text(spec, "restartPolicy", "Always");
    object::default_text(spec, "schedulerName", "default-scheduler");
    object::default(spec, "terminationGracePeriodSeconds", DEFAULT_GRACE_SECONDS);
    object::default(spec, "securityContext", Object::new());
    sync_service_account(spec);
    for field in ["initContainers", "containers", "ephemeralContainers"] {
        each(spec, field, default_container);
    }
    each(spec, "volumes", |volume| volumes::default_pod_volume(volume, features));
    quantities::round(spec, "overhead");
    quantities::round_all(spec, "resources", &["limits", "requests"]);
}

/// `serviceAccount` is a deprecated alias of `serviceAccountName`.
fn sync_service_account(spec: &mut Object) {
    let name = match object::text(spec, "serviceAccountName") {
        "" => object::text(spec, "serviceAccount").to_owned(),
        name => name.to_owned(),
    };
    if !name.is_empty() {
        spec.insert("serviceAccount", name.clone().into());
        spec.insert("serviceAccountName", name.into());
    }
}

fn default_container(container: &mut Object) {
    if object::text(container, "imagePullPolicy").is_empty() {
        let policy = images::default_pull_policy(object::text(container, "image"));
        object::default_text(container, "imagePullPolicy", policy);
    }
    quantities::round_all(container, "resources", &["limits", "requests"]);
    object::default_text(container, "terminationMessagePath", "/dev/termination-log");
    object::default_text(container, "terminationMessagePolicy", "File");
    each(container, "ports", |port| object::default_text(port, "protocol", "TCP"));
    each(container, "env", |variable| {
        if let Some(Value::Object(source)) = variable.get_mut("valueFrom") {
            volumes::default_field_reference(source);
            if let Some(Value::Object(file)) = source.get_mut("fileKeyRef") {
                object::default(file, "optional", false);
            }
        }
    });
    for probe in ["livenessProbe", "readinessProbe", "startupProbe"] {
        if let Some(Value::Object(probe)) = container.get_mut(probe) {
            default_probe(probe);
        }
    }
    if let Some(Value::Object(lifecycle)) = container.get_mut("lifecycle") {
        for hook in ["postStart", "preStop"] {
            if let Some(Value::Object(hook)) = lifecycle.get_mut(hook) {
                default_http_get(hook);
            }
        }
    }
}

fn default_probe(probe: &mut Object) {
    for (field, seconds) in [
        ("timeoutSeconds", 1),
        ("periodSeconds", 10),
        ("successThreshold", 1),
        ("failureThreshold", 3),
    ] {
        if object::integer_at(probe, &[field]) == 0 {
            probe.insert(field, seconds.into());
        }
    }
    if let Some(Value::Object(grpc)) = probe.get_mut("grpc") {
        object::default(grpc, "service", "");
    }
    default_http_get(probe);
}

fn default_http_get(handler: &mut Object) {
    if let Some(Value::Object(get)) = handler.get_mut("httpGet") {
        object::default_text(get, "path", "/");
        object::default_text(get, "scheme", "HTTP");
    }
}
