use mainstay_json::json;
use mainstay_machinery::gates::Gates;
use mainstay_machinery::object::into_object;
use mainstay_machinery::release::Release;
use mainstay_machinery::schema::Schema;

use super::*;
use crate::validation::testing::merged;

fn errors_at(minor: u8, name: &str, new: Value, old: Option<Value>, own: Errors) -> Vec<String> {
    let features = Features { gates: Gates::of(Release::new(minor)), ..Features::default() };
    let type_id = Schema::builtin().type_named(&format!("io.k8s.api.{name}")).unwrap();
    let mut errors = own;
    validate(type_id, &into_object(new), old.map(into_object).as_ref(), &features, &mut errors);
    errors.iter().map(|error| format!("{}: {}", error.field, error.message())).collect()
}

/// Each expected text is the beginning of one error.
fn assert_errors(found: &[String], expected: &[&str]) {
    let agrees = found.iter().zip(expected).all(|(one, start)| one.starts_with(start));
    assert!(agrees && found.len() == expected.len(), "{found:#?} for {expected:#?}");
}

#[test]
fn new_objects_are_checked() {
    let requests = |requests: Value| json!({"spec": {"devices": {"requests": requests}}});
    let attribute = |value: Value| json!({"spec": {"devices": [{"attributes": {"a": value}}]}});
    let constraint = json!({"spec": {"devices": {"constraints": [{"matchAttribute": "a/b/c"}]}}});
    let conditions = json!([{"type": "Approved"}, {"type": "Denied"}]);
    let cases: &[(u8, &str, Value, &[&str])] = &[
        (36, "node.v1.RuntimeClass", json!({}), &[]),
        (37, "node.v1.RuntimeClass", json!({"handler": ""}), &["handler: Required value"]),
        (
            37,
            "node.v1.RuntimeClass",
            json!({"handler": "A"}),
            &["handler: Invalid value: \"A\": a lowercase RFC 1123 label"],
        ),
        (
            37,
            "autoscaling.v2.HorizontalPodAutoscaler",
            json!({"spec": {"minReplicas": 0, "maxReplicas": 1}}),
            &[],
        ),
        (
            37,
            "autoscaling.v2.HorizontalPodAutoscaler",
            json!({"spec": {"minReplicas": -1}}),
            &[
                "spec.minReplicas: Invalid value: -1: must be greater than or equal to 0",
                "spec.maxReplicas: Required value",
            ],
        ),
        (
            37,
            "discovery.v1.EndpointSlice",
            json!({"addressType": "A"}),
            &["addressType: Unsupported value: \"A\": supported values: \"FQDN\""],
        ),
        (
            37,
            "resource.v1.ResourceClaim",
            requests(json!([{"name": "a"}, {"name": "a"}])),
            &["spec.devices.requests[1]: Duplicate value"],
        ),
        // A list that is too long is not searched for duplicates.
        (
            37,
            "resource.v1.ResourceClaim",
            requests(vec![json!({"name": "a"}); 33].into()),
            &["spec.devices.requests: Too many: 33"],
        ),
        (
            37,
            "resource.v1.ResourceSlice",
            attribute(json!({})),
            &["spec.devices[0].attributes[a]: Invalid value: \"\": must specify one of: `int`"],
        ),
        (
            37,
            "resource.v1.ResourceSlice",
            attribute(json!({"int": 0, "bool": false})),
            &["spec.devices[0].attributes[a]: Invalid value: \"{int, bool}\""],
        ),
        (
            37,
            "resource.v1.ResourceSlice",
            json!({"spec": {"sharedCounters": [{"name": "a", "counters": {"A": {"value": "1"}}}]}}),
            &["spec.sharedCounters[0].counters: Invalid value: \"A\""],
        ),
        (
            37,
            "flowcontrol.v1.PriorityLevelConfiguration",
            json!({"spec": {"type": "Limited", "exempt": {}}}),
            &["spec.limited: Required value", "spec.exempt: Forbidden"],
        ),
        (
            37,
            "certificates.v1.CertificateSigningRequest",
            json!({"status": {"conditions": conditions}}),
            &[r#"status.conditions: Invalid value: "{conditions[{\"type\": \"Approved\"}], "#],
        ),
        (37, "resource.v1.ResourceClaim", constraint.clone(), &[]),
        (
            38,
            "resource.v1.ResourceClaim",
            constraint,
            &["spec.devices.constraints[0].matchAttribute: Invalid value"],
        ),
        (
            38,
            "resource.v1.DeviceTaintRule",
            json!({"spec": {"taint": {"effect": "None"}, "deviceSelector": {"all": false, "pool": "a"}}}),
            &[
                "spec.deviceSelector.pool: Forbidden: may not be set when all is set",
                "spec.deviceSelector.all: Invalid value: false",
            ],
        ),
    ];
    for (minor, name, object, expected) in cases {
        assert_errors(&errors_at(*minor, name, object.clone(), None, Errors::new()), expected);
    }
}

#[test]
fn an_update_is_checked_where_it_changes_something() {
    let device = |pool: &str| json!({"driver": "a", "pool": "a", "device": pool, "shareID": "bad"});
    let claim = json!({"spec": {"devices": {}}, "status": {"devices": [device("a")], "allocation": {"devices": {}}}});
    let class = json!({"provisioner": "a", "reclaimPolicy": "Delete"});
    let cases: &[(&str, &Value, Value, &[&str])] = &[
        ("storage.v1.StorageClass", &class, json!({"parameters": {}}), &[]),
        (
            "storage.v1.StorageClass",
            &class,
            json!({"reclaimPolicy": null}),
            &["reclaimPolicy: Invalid value: null: field is immutable"],
        ),
        // The stored item is found by its keys, wherever it moves.
        (
            "resource.v1.ResourceClaim",
            &claim,
            json!({"status": {"devices": [device("b"), device("a")]}}),
            &["status.devices[0].shareID: Invalid value"],
        ),
        ("resource.v1.ResourceClaim", &claim, json!({"status": {"allocation": null}}), &[]),
        (
            "resource.v1.ResourceClaim",
            &claim,
            json!({"status": {"allocation": {"nodeSelector": {}}}}),
            &["status.allocation: Invalid value: null: field cannot be modified once set"],
        ),
    ];
    for (name, old, patch, expected) in cases {
        let new = merged(old, patch.clone());
        assert_errors(&errors_at(37, name, new, Some((*old).clone()), Errors::new()), expected);
    }
}

#[test]
fn a_declared_error_replaces_only_one_with_its_reason_and_field() {
    let own = vec![
        FieldError::required("handler", "by hand"),
        FieldError::forbidden("handler", "by hand"),
        FieldError::required("other", "by hand"),
        FieldError::required("other", "by hand"),
        FieldError::required("handler", "for another cause"),
    ];
    let found = errors_at(37, "node.v1.RuntimeClass", json!({}), None, own);
    assert_eq!(
        found,
        [
            "handler: Forbidden: by hand",
            "other: Required value: by hand",
            "handler: Required value: for another cause",
            "handler: Required value"
        ]
    );
}

#[test]
fn formats_are_checked() {
    for (format, valid, invalid) in [
        ("k8s-long-name-caseless", "Example.com", "a..b"),
        ("k8s-prefixed-label-key", "example.com/a", "a"),
        ("k8s-extended-resource-name", "example.com/gpu", "kubernetes.io/gpu"),
        (
            "k8s-uuid",
            "00000000-0000-4000-8000-00000000000a",
            "00000000-0000-4000-8000-00000000000A",
        ),
        ("k8s-resource-pool-name", "a.b/c", "a//c"),
        ("k8s-resource-fully-qualified-name", "example.com/a_1", "example.com/1"),
    ] {
        let count = |text: &str| {
            let mut errors = Errors::new();
            formats::named(format).unwrap()(
                &FieldRef::at("a", &text.into()),
                &Features::default(),
                &mut errors,
            );
            errors.len()
        };
        assert_eq!([count(valid), count(invalid)], [0, 1], "{format}");
    }
}
