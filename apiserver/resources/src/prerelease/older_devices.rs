//! Conversion of `resource.k8s.io/v1beta1`, where the fields of `exactly` are inline in the request
//! and those of a device are in `basic`. Validation runs on the `v1` form.

use crate::kinds::resource::v1beta1::{as_v1, with_v1};
use crate::{Strategy, strategy};

#[doc(hidden)]
pub use crate::compat::paths::prerelease::older_devices::*;

const GROUP: &str = "resource.k8s.io";

/// The strategy of a resource in `v1beta1`.
pub fn strategy_of_version(plural: &str) -> Strategy {
    /// The `v1` strategy, with each hook converting its arguments to `v1`.
    macro_rules! through {
        ($plural:literal) => {
            Strategy {
                defaults: |new| with_v1(new, strategy(GROUP, $plural).defaults),
                prepare_create: |new| with_v1(new, strategy(GROUP, $plural).prepare_create),
                prepare_update: |new, old| {
                    let old = as_v1(old);
                    with_v1(new, |new| (strategy(GROUP, $plural).prepare_update)(new, &old));
                },
                validate: |new| (strategy(GROUP, $plural).validate)(&as_v1(new)),
                validate_new: |new| (strategy(GROUP, $plural).validate_new)(&as_v1(new)),
                validate_update: |new, old| {
                    (strategy(GROUP, $plural).validate_update)(&as_v1(new), &as_v1(old))
                },
                validate_status_update: |new, old| {
                    (strategy(GROUP, $plural).validate_status_update)(&as_v1(new), &as_v1(old))
                },
                ..strategy(GROUP, $plural)
            }
        };
    }
    match plural {
        "resourceclaims" => through!("resourceclaims"),
        "resourceclaimtemplates" => through!("resourceclaimtemplates"),
        "resourceslices" => through!("resourceslices"),
        other => strategy(GROUP, other),
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn rules_are_those_of_the_later_version() {
        let strategy = strategy_of_version("resourceclaims");
        let mut claim = into_object(json!({
            "kind": "ResourceClaim",
            "spec": {"devices": {"requests": [{"name": "r", "deviceClassName": "c"}]}},
        }));
        (strategy.defaults)(&mut claim);
        let request = &claim["spec"]["devices"]["requests"][0];
        assert_eq!(
            (&request["allocationMode"], &request["count"]),
            (&json!("ExactCount"), &json!(1))
        );
        assert!((strategy.validate_new)(&claim).is_empty());
        claim["spec"]["devices"]["requests"][0]["count"] = (-1).into();
        let errors = (strategy.validate_new)(&claim);
        assert_eq!(errors[0].field, "spec.devices.requests[0].exactly.count");
    }
}
