//! The group `discovery.k8s.io`, and what its slices share with Endpoints.

pub(crate) mod endpoint_slice;

use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

const ENDPOINT_CONTROLLERS: [&str; 3] = [
    "endpoint-controller",
    "endpointslice-controller.k8s.io",
    "endpointslicemirroring-controller.k8s.io",
];

pub(super) fn application(port: &FieldRef<'_>, errors: &mut Errors) {
    let protocol = port.child("appProtocol");
    if protocol.is_set() {
        common::named(&protocol, names::qualified_name, errors);
    }
}

/// Objects from the built-in controllers need no address warnings.
pub(super) fn is_by_controller(object: &Object, label: &str) -> bool {
    let maker = object::text_at(object, &["metadata", "labels", label]);
    ENDPOINT_CONTROLLERS.contains(&maker)
}

#[cfg(test)]
mod tests {
    use crate::Features;
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::into_object;

    use super::*;
    use crate::kind::Check;
    use crate::kinds::core::endpoints;

    #[test]
    fn endpoints_are_checked() {
        let slice_of = |kind: &str, address: &str| json!({"addressType": kind, "endpoints": [{"addresses": [address]}]});
        let cases: Vec<(Check, Value, &[&str])> = vec![
            (endpoints::validate, json!({"subsets": [{}]}), &["subsets[0]"]),
            (
                endpoints::validate,
                json!({"subsets": [{"addresses": [{"ip": "x"}]}]}),
                &["subsets[0].addresses[0].ip", "subsets[0].addresses[0].ip"],
            ),
            (
                endpoints::validate,
                json!({"subsets": [{"addresses": [{"ip": "10.0.0.1"}], "ports": [{"port": 0, "protocol": "TCP"}]}]}),
                &["subsets[0].ports[0].port"],
            ),
            (endpoint_slice::validate_new, slice_of("IPv4", "10.0.0.1"), &[]),
            (
                endpoint_slice::validate_new,
                slice_of("IPv4", "2001:db8::1"),
                &["endpoints[0].addresses"],
            ),
            (endpoint_slice::validate_new, slice_of("FQDN", "a"), &["endpoints[0].addresses[0]"]),
            (|object, _| endpoint_slice::validate(object), slice_of("X", "a"), &["addressType"]),
        ];
        for (rule, object, expected) in cases {
            let errors = rule(&into_object(object.clone()), &Features::default());
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{object}");
        }
    }
}
