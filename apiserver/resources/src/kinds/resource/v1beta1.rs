//! Conversion of `resource.k8s.io/v1beta1`, where the fields of `exactly` are inline in the request
//! and those of a device are in `basic`. Validation runs on the `v1` form.

use mainstay_json::{Map, Value};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

/// Fields of `exactly` in later versions.
const EXACTLY: [&str; 7] = [
    "adminAccess",
    "allocationMode",
    "capacity",
    "count",
    "deviceClassName",
    "selectors",
    "tolerations",
];

pub(crate) fn as_v1(object: &Object) -> Object {
    let mut as_v1 = object.clone();
    to_v1(&mut as_v1);
    as_v1
}

/// Applies `change` to the `v1` form of an object.
pub(crate) fn with_v1(object: &mut Object, change: impl FnOnce(&mut Object)) {
    to_v1(object);
    change(object);
    from_v1(object);
}

/// From this version to `v1`.
pub fn to_v1(object: &mut Object) {
    each(
        object,
        |request| move_into(request, "exactly", |name| EXACTLY.contains(&name)),
        |device| {
            if let Some(Value::Object(basic)) = device.remove("basic") {
                device.extend(basic);
            }
        },
    );
}

/// From `v1` to this version.
pub fn from_v1(object: &mut Object) {
    each(
        object,
        |request| {
            if let Some(Value::Object(exactly)) = request.remove("exactly") {
                request.extend(exactly);
            }
        },
        |device| {
            move_into(device, "basic", |name| name != "name");
            device.entry("basic").or_insert_with(|| Value::Object(Map::new()));
        },
    );
}

/// Moves the selected fields into the nested structure `name`, unless they are all zero.
fn move_into(owner: &mut Object, name: &str, is_inner: impl Fn(&str) -> bool) {
    let (inner, outer): (Object, Object) =
        std::mem::take(owner).into_iter().partition(|(name, _)| is_inner(name));
    *owner = outer;
    let is_zero = |value: &Value| value.is_null() || value == "" || value == &Value::from(0);
    if !inner.values().all(is_zero) {
        owner.insert(name, Value::Object(inner));
    }
}

/// Visits each request of a claim or template, and each device of a slice.
fn each(object: &mut Object, request: impl Fn(&mut Object), device: impl Fn(&mut Object)) {
    let kind = object::text(object, "kind").to_owned();
    let Some(Value::Object(spec)) = object.get_mut("spec") else { return };
    let spec = match (kind.as_str(), spec.get("spec").is_some_and(Value::is_object)) {
        ("ResourceClaimTemplate", true) => object::map_mut(spec, "spec"),
        _ => spec,
    };
    let all = |list: Option<&mut Value>, change: &dyn Fn(&mut Object)| {
        let elements = list.and_then(Value::as_array_mut).into_iter().flatten();
        elements.filter_map(Value::as_object_mut).for_each(change);
    };
    match spec.get_mut("devices") {
        Some(Value::Object(devices)) => all(devices.get_mut("requests"), &request),
        devices => all(devices, &device),
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn requests_and_devices_round_trip() {
        let claim = |request: Value| json!({"devices": {"requests": [request]}});
        let old = json!({"name": "r", "deviceClassName": "c", "count": 1});
        let new = json!({"name": "r", "exactly": {"deviceClassName": "c", "count": 1}});
        for (kind, older, as_v1) in [
            ("ResourceClaim", claim(old.clone()), claim(new.clone())),
            ("ResourceClaimTemplate", json!({"spec": claim(old)}), json!({"spec": claim(new)})),
            (
                "ResourceSlice",
                json!({"devices": [{"name": "d", "basic": {"allNodes": true}}]}),
                json!({"devices": [{"name": "d", "allNodes": true}]}),
            ),
        ] {
            let mut object = into_object(json!({"kind": kind, "spec": older}));
            to_v1(&mut object);
            assert_eq!(object["spec"], as_v1, "{kind}");
            from_v1(&mut object);
            assert_eq!(object["spec"], older, "{kind}");
        }
    }
}
