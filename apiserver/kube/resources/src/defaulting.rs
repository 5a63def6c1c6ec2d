//! Helpers for the defaults of several kinds.

use std::time::SystemTime;

use mainstay_json::Value;
use mainstay_machinery::clock::Now;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

/// A Job or ReplicationController without labels has those of its template.
pub(crate) fn default_labels(job: &mut Object) {
    let labels = object::at(job, &["spec", "template", "metadata", "labels"]).cloned();
    let metadata = object::metadata_mut(job);
    if object::map(metadata, "labels").is_none_or(Object::is_empty)
        && let Some(labels) = labels
    {
        metadata.insert("labels", labels);
    }
}

pub(crate) fn each(object: &mut Object, field: &str, change: impl Fn(&mut Object)) {
    if let Some(Value::Array(elements)) = object.get_mut(field) {
        elements.iter_mut().filter_map(Value::as_object_mut).for_each(change);
    }
}

/// Defaults the phase of a status, if there is one.
pub(crate) fn default_phase(object: &mut Object, phase: &str) {
    if let Some(Value::Object(status)) = object.get_mut("status") {
        object::default_text(status, "phase", phase);
    }
}

/// The time, for the hooks that are not given that of the request.
pub(crate) fn now() -> Now {
    Now::new(SystemTime::now())
}
