//! Conversion between the versions of a kind. Only fields that differ between versions appear here.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::{GroupVersionKind, Schema};

use crate::kinds::autoscaling::horizontal_pod_autoscaler;
use crate::kinds::core::event::{EVENT_FIELDS, rename_all};
use crate::kinds::resource::v1beta1;

/// Converts an object from one API version to another.
pub fn convert(object: &mut Object, from: &str, to: &str) {
    match (from, to) {
        ("v1", "events.k8s.io/v1") => {
            rename_all(object, &EVENT_FIELDS);
            // `v1` writes these fields even when they are empty; `events.k8s.io/v1` omits them.
            for name in ["reportingController", "reportingInstance"] {
                if object::text(object, name).is_empty() {
                    object.remove(name);
                }
            }
        }
        ("events.k8s.io/v1", "v1") => {
            let back: Vec<(&str, &str)> =
                EVENT_FIELDS.iter().map(|(core, events)| (*events, *core)).collect();
            rename_all(object, &back);
            object::default_text(object, "reportingComponent", "");
            object::default_text(object, "reportingInstance", "");
        }
        ("autoscaling/v1", "autoscaling/v2") => horizontal_pod_autoscaler::versions::to_v2(object),
        ("autoscaling/v2", "autoscaling/v1") => horizontal_pod_autoscaler::versions::to_v1(object),
        ("resource.k8s.io/v1beta1", "resource.k8s.io/v1") => {
            v1beta1::to_v1(object);
            canonicalize(object, "resource.k8s.io", "v1");
        }
        ("resource.k8s.io/v1", "resource.k8s.io/v1beta1") => {
            v1beta1::from_v1(object);
            canonicalize(object, "resource.k8s.io", "v1beta1");
        }
        _ => {}
    }
    object.insert("apiVersion", to.into());
    move_managed_fields(object, from, to);
}

/// Normalizes a converted object to the schema of its new version.
pub(crate) fn canonicalize(object: &mut Object, group: &str, version: &str) {
    let kind = GroupVersionKind {
        group: group.to_owned(),
        version: version.to_owned(),
        kind: object::text(object, "kind").to_owned(),
    };
    let schema = Schema::builtin();
    if let Some(type_id) = schema.type_of_kind(&kind) {
        mainstay_machinery::codec::canonicalize(schema, type_id, object);
    }
}

/// Managed fields keep the API version in which they were set.
fn move_managed_fields(object: &mut Object, from: &str, _to: &str) {
    let metadata = object::metadata_mut(object);
    let Some(Value::Array(entries)) = metadata.get_mut("managedFields") else { return };
    for entry in entries.iter_mut().filter_map(Value::as_object_mut) {
        object::default_text(entry, "apiVersion", from);
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn events_round_trip() {
        let core = into_object(json!({
            "apiVersion": "v1", "kind": "Event", "metadata": {"name": "e"},
            "involvedObject": {"kind": "Pod"}, "message": "m", "reason": "r",
            "reportingComponent": "", "reportingInstance": "",
        }));
        let mut event = core.clone();
        convert(&mut event, "v1", "events.k8s.io/v1");
        assert_eq!(event["note"], "m");
        assert_eq!(event["regarding"]["kind"], "Pod");
        assert!(!event.contains_key("reportingController"));
        assert_eq!(event["apiVersion"], "events.k8s.io/v1");
        convert(&mut event, "events.k8s.io/v1", "v1");
        assert_eq!(event, core);
    }
}
