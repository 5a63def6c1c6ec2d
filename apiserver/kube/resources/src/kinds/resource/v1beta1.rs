//! Conversion of `resource.k8s.io/v1beta1`, where the fields of `exactly` are inline in the request
//! and those of a device are in `basic`. Validation runs on the `v1` form.

use mainstay_json::{Map, Value};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use super::{resource_claim, resource_claim_template, resource_slice};
use crate::convert;
use crate::kind::{Create, Kind, Status, Update};

/// A kind in this version: that of `v1`, with each hook converting its arguments.
macro_rules! through_v1 {
    ($v1:path) => {
        Kind {
            version: "v1beta1",
            defaults: |new, features| with_v1(new, |new| ($v1.defaults)(new, features)),
            validate: |new, features| ($v1.validate)(&as_v1(new), features),
            create: Create {
                prepare: |new, features| with_v1(new, |new| ($v1.create.prepare)(new, features)),
                validate: |new, features| ($v1.create.validate)(&as_v1(new), features),
                ..$v1.create
            },
            update: Update {
                prepare: |new, old, features| {
                    with_v1(new, |new| ($v1.update.prepare)(new, &as_v1(old), features))
                },
                validate: |new, old, features| {
                    ($v1.update.validate)(&as_v1(new), &as_v1(old), features)
                },
                ..$v1.update
            },
            status: Status {
                validate: |new, old, features| {
                    ($v1.status.validate)(&as_v1(new), &as_v1(old), features)
                },
                ..$v1.status
            },
            ..$v1
        }
    };
}

pub(crate) static RESOURCE_CLAIM: Kind = through_v1!(resource_claim::KIND);

pub(crate) static RESOURCE_CLAIM_TEMPLATE: Kind = through_v1!(resource_claim_template::KIND);

pub(crate) static RESOURCE_SLICE: Kind = through_v1!(resource_slice::KIND);

/// Fields of `exactly` in later versions.
const EXACTLY: [&str; 8] = [
    "adminAccess",
    "allocationMode",
    "capacity",
    "count",
    "derivedAttributes",
    "deviceClassName",
    "selectors",
    "tolerations",
];

/// All other versions have the form of `v1`.
pub(super) fn convert(object: &mut Object, from: &str, to: &str) {
    const VERSION: &str = "resource.k8s.io/v1beta1";
    // Mainstay 0.4.0 stored the form of this version as `v1beta2`, so `from` does not tell the form.
    to_v1(object);
    if to == VERSION {
        from_v1(object);
    }
    if from == VERSION || to == VERSION {
        convert::canonicalize(object, to);
    }
}

fn as_v1(object: &Object) -> Object {
    let mut as_v1 = object.clone();
    to_v1(&mut as_v1);
    as_v1
}

/// Applies `change` to the `v1` form of an object.
fn with_v1(object: &mut Object, change: impl FnOnce(&mut Object)) {
    to_v1(object);
    change(object);
    from_v1(object);
}

/// From this version to `v1`.
pub(crate) fn to_v1(object: &mut Object) {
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
pub(crate) fn from_v1(object: &mut Object) {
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
    use crate::Features;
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

    #[test]
    fn devices_are_converted_through_any_storage_version() {
        let older = json!([{"name": "d", "basic": {"allNodes": true}}]);
        let later = json!([{"name": "d", "allNodes": true}]);
        for (from, devices, to, expected) in [
            ("v1beta1", &older, "v1beta2", &later),
            ("v1beta2", &later, "v1beta1", &older),
            ("v1beta2", &older, "v1", &later),
        ] {
            let mut slice =
                into_object(json!({"kind": "ResourceSlice", "spec": {"devices": devices}}));
            let [from, to] = [from, to].map(|version| format!("resource.k8s.io/{version}"));
            resource_slice::KIND.convert(&mut slice, &from, &to);
            assert_eq!(&slice["spec"]["devices"], expected, "{from} to {to}");
        }
    }

    #[test]
    fn rules_are_those_of_the_later_version() {
        let kind = crate::kinds::find("resource.k8s.io", "v1beta1", "resourceclaims");
        let mut claim = into_object(json!({
            "kind": "ResourceClaim",
            "spec": {"devices": {"requests": [{"name": "r", "deviceClassName": "c"}]}},
        }));
        (kind.defaults)(&mut claim, &Features::default());
        let request = &claim["spec"]["devices"]["requests"][0];
        assert_eq!(
            (&request["allocationMode"], &request["count"]),
            (&json!("ExactCount"), &json!(1))
        );
        assert!((kind.create.validate)(&claim, &Features::default()).is_empty());
        claim["spec"]["devices"]["requests"][0]["count"] = (-1).into();
        let errors = (kind.create.validate)(&claim, &Features::default());
        assert_eq!(errors[0].field, "spec.devices.requests[0].exactly.count");
    }
}
