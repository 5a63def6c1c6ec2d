//! The group `resource.k8s.io`: dynamic resource allocation (KEP-4381).

pub(crate) mod device_class;
pub(super) mod device_taint_rule;
mod expressions;
pub(crate) mod resource_claim;
pub(crate) mod resource_claim_template;
pub(super) mod resource_pool_status_request;
pub(crate) mod resource_slice;
pub(crate) mod v1beta1;
mod validation;

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;

use crate::defaulting::{each, now};
use crate::kind::RequiredLabel;

fn default_devices(spec: &mut Object) {
    let Some(Value::Object(devices)) = spec.get_mut("devices") else { return };
    let exact = |request: &mut Object| {
        object::default_text(request, "allocationMode", "ExactCount");
        if object::text(request, "allocationMode") == "ExactCount"
            && object::integer_at(request, &["count"]) == 0
        {
            request.insert("count", 1.into());
        }
        each(request, "tolerations", |one| object::default_text(one, "operator", "Equal"));
    };
    each(devices, "requests", |request| {
        if let Some(Value::Object(exactly)) = request.get_mut("exactly") {
            exact(exactly);
        }
        each(request, "firstAvailable", exact);
    });
}

fn default_taint(taint: &mut Object) {
    object::default(taint, "timeAdded", now().seconds());
}

/// Admin access to devices is allowed only in namespaces that are labelled for it (KEP-5018).
fn admin_access(field: String) -> RequiredLabel {
    let name = "resource.kubernetes.io/admin-access";
    let detail = format!(
        "admin access to devices requires the `{name}: true` label on the containing namespace"
    );
    RequiredLabel { name, error: FieldError::forbidden(field, detail) }
}

/// The label that the requests of the claim spec at `path` need.
fn label_of_requests(object: &Object, path: &[&str]) -> Option<RequiredLabel> {
    let requests = object::list_at(object, &[path, &["devices", "requests"]].concat());
    let index =
        requests.iter().position(|one| one["exactly"]["adminAccess"] == Value::Bool(true))?;
    Some(admin_access(format!("spec.devices.requests[{index}].adminAccess")))
}

#[cfg(test)]
mod tests {
    use crate::Features;
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;
    use crate::kind::Check;

    #[test]
    fn devices_are_checked() {
        let with_request = |exact_request: Value| json!({"spec": {"devices": {"requests": [{"name": "r", "exactly": exact_request}]}}});
        let exact = |count: i64| json!({"deviceClassName": "c", "allocationMode": "ExactCount", "count": count});
        let about = |requests: Value| {
            let mut claim = with_request(exact(1));
            claim["spec"]["devices"]["constraints"] =
                json!([{"requests": requests, "matchAttribute": "d.example.com/a"}]);
            claim
        };
        let cases: Vec<(Check, Value, &[&str])> = vec![
            (resource_claim::validate_new, with_request(exact(1)), &[]),
            (
                resource_claim::validate_new,
                with_request(exact(-1)),
                &["spec.devices.requests[0].exactly.count"],
            ),
            (
                resource_claim::validate_new,
                json!({"spec": {"devices": {"requests": [{"name": "r"}]}}}),
                &["spec.devices.requests[0]"],
            ),
            (resource_claim::validate_new, about(json!(["r"])), &[]),
            (
                resource_claim::validate_new,
                about(json!(["x"])),
                &["spec.devices.constraints[0].requests[0]"],
            ),
            (
                device_class::validate,
                json!({"spec": {"selectors": [{}]}}),
                &["spec.selectors[0].cel"],
            ),
            (device_class::validate, json!({"spec": {"config": [{}]}}), &["spec.config[0].opaque"]),
            (
                device_class::validate,
                json!({"spec": {"selectors": [{"cel": {"expression": "device.x"}}]}}),
                &["spec.selectors[0].cel.expression"],
            ),
            (
                resource_slice::validation::validate_new,
                json!({"spec": {"driver": "d", "pool": {"name": ""}, "devices": [{"name": "a"}, {"name": "a"}]}}),
                &["spec.pool.name", "spec.pool.resourceSliceCount", "spec", "spec.devices[1]"],
            ),
        ];
        for (rule, object, expected) in cases {
            let errors = rule(&into_object(object.clone()), &Features::default());
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{object}");
        }
    }
}
