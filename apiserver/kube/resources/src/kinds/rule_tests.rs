//! Rules with unusual input, and in which releases they hold. The expected values are kube-apiserver's.

use mainstay_json::{Value, json};
use mainstay_machinery::object::{Object, into_object};

use super::core::pod;
use super::find;
use crate::Features;
use crate::kind::Kind;
use crate::validation::field_ref::Errors;
use crate::validation::testing::release;

/// The errors of a hook in a release, each as `field: message`.
fn at(minor: u8, hook: impl FnOnce(&Features) -> Errors) -> Vec<String> {
    let features = release(minor);
    let mut errors = hook(&features);
    features.reword(&mut errors);
    errors.iter().map(|error| format!("{}: {}", error.field, error.message())).collect()
}

fn defaulted(kind: &Kind, object: Value) -> Object {
    let mut object = into_object(object);
    (kind.defaults)(&mut object, &Features::default());
    object
}

fn of_create(minor: u8, group: &str, plural: &str, object: Value) -> Vec<String> {
    let kind = find(group, "v1", plural);
    let object = defaulted(kind, object);
    at(minor, |features| {
        [(kind.validate)(&object, features), (kind.create.validate)(&object, features)].concat()
    })
}

fn has(errors: &[String], start: &str) -> bool {
    errors.iter().any(|error| error.starts_with(start))
}

/// A valid pod, with more fields in its spec and in its container.
fn pod_with(spec: Value, container: Value) -> Object {
    let mut spec = into_object(spec);
    let mut container = into_object(container);
    container.extend(into_object(json!({"name": "c", "image": "i"})));
    spec.entry("containers").or_insert(json!([container]));
    defaulted(&pod::KIND, json!({"metadata": {"name": "p"}, "spec": spec}))
}

fn of_resize(minor: u8, mut new: Object) -> Vec<String> {
    let old = pod_with(json!({}), json!({}));
    at(minor, |features| {
        pod::prepare_subresource("resize", &mut new, &old, features);
        pod::KIND.validate_update("resize", &new, &old, features)
    })
}

#[test]
fn a_resize_at_1_34_may_add_storage_to_a_container_without_limits() {
    let new = pod_with(json!({}), json!({"resources": {"limits": {"ephemeral-storage": "4Mi"}}}));
    assert_eq!(of_resize(34, new.clone()), [""; 0]);
    assert_eq!(of_resize(36, new), ["spec: Forbidden: only cpu and memory resources are mutable"]);
}

#[test]
fn a_resize_that_adds_a_container_is_validated_as_it_was_sent() {
    let added = json!([{"name": "d", "image": "i"}]);
    let errors =
        of_resize(36, pod_with(json!({"initContainers": added, "hostname": "A"}), json!({})));
    assert!(has(&errors, "spec.hostname: ") && has(&errors, "spec.initContainers: "), "{errors:?}");
    assert_eq!(
        of_resize(34, pod_with(json!({"initContainers": added, "resources": {}}), json!({}))),
        ["[]: Forbidden: pods with pod-level resources cannot be resized"]
    );
}

#[test]
fn a_repeated_new_scheduling_gate_is_reported_at_its_last_index() {
    let new = pod_with(json!({"schedulingGates": [{"name": "a"}, {"name": "a"}]}), json!({}));
    assert_eq!(
        at(36, |features| pod::update::change(&new, &pod_with(json!({}), json!({})), features)),
        [
            "spec.schedulingGates[1].name: Forbidden: only deletion is allowed, but found new scheduling gate 'a'"
        ]
    );
}

#[test]
fn a_claim_name_with_a_slash_counts_as_a_request_of_its_first_part() {
    let pod =
        pod_with(json!({}), json!({"resources": {"claims": [{"name": "a/b"}, {"name": "a"}]}}));
    let errors = at(36, |features| (pod::KIND.validate)(&pod, features));
    assert!(
        has(&errors, "spec.containers[0].resources.claims[1]: Duplicate value: \"a\""),
        "{errors:?}"
    );
}

#[test]
fn any_stored_se_linux_change_policy_allows_mount_option() {
    let kind = find("", "v1", "podtemplates");
    let template = |policy: Value| {
        let context = json!({"securityContext": {"seLinuxChangePolicy": policy}});
        into_object(json!({"template": pod_with(context, json!({}))}))
    };
    for (stored, expected) in [(json!("Recursive"), 0), (Value::Null, 1)] {
        let new = template(json!("MountOption"));
        let old = template(stored);
        let errors = at(34, |features| kind.validate_update("", &new, &old, features));
        assert_eq!(errors.len(), expected, "{errors:?}");
    }
}

#[test]
fn the_path_of_an_invalid_claim_name_in_a_pod_status_depends_on_the_release() {
    let old = pod_with(json!({"resourceClaims": [{"name": "a"}]}), json!({}));
    let mut new = old.clone();
    new.insert(
        "status",
        json!({"resourceClaimStatuses": [{"name": "a", "resourceClaimName": "A"}]}),
    );
    for (minor, field) in [(34, "name"), (36, "resourceClaimName")] {
        let errors =
            at(minor, |features| pod::KIND.validate_update("status", &new, &old, features));
        assert!(has(&errors, &format!("status.resourceClaimStatuses[0].{field}: ")), "{errors:?}");
    }
}

#[test]
fn device_constraints_are_checked_as_their_release_does() {
    let constraint = json!({"requests": vec!["r"; 33], "matchAttribute": "/"});
    let claim = json!({"spec": {"devices": {"constraints": [constraint]}}});
    for (minor, empty) in [(34, "Required value"), (36, "Invalid value: \"\"")] {
        let errors = of_create(minor, "resource.k8s.io", "resourceclaims", claim.clone());
        let has = |end: &str| has(&errors, &format!("spec.devices.constraints[0].{end}"));
        assert_eq!(has("requests[1]: Duplicate value"), minor == 34, "{errors:?}");
        assert!(
            has(&format!("matchAttribute: {empty}: the domain must not be empty")),
            "{errors:?}"
        );
    }
}

#[test]
fn a_repeated_device_status_is_reported_under_its_id_at_1_34() {
    let kind = find("resource.k8s.io", "v1", "resourceclaims");
    let device = json!({"driver": "d", "pool": "p", "device": "a"});
    let new = into_object(json!({"status": {"devices": [device, device]}}));
    for (minor, path) in [(34, "status.devices[1].deviceID"), (36, "status.devices[1]")] {
        let errors =
            at(minor, |features| kind.validate_update("status", &new, &Object::new(), features));
        assert!(has(&errors, &format!("{path}: Duplicate value")), "{errors:?}");
    }
}

#[test]
fn a_daemon_set_shows_both_limits_of_a_rolling_update_with_any_type() {
    for (strategy, unavailable) in [("OnDelete", 0), ("RollingUpdate", 1)] {
        let set = json!({"spec": {"updateStrategy": {"type": strategy, "rollingUpdate": {}}}});
        assert_eq!(
            defaulted(find("apps", "v1", "daemonsets"), set)["spec"]["updateStrategy"]["rollingUpdate"],
            json!({"maxUnavailable": unavailable, "maxSurge": 0})
        );
    }
}

#[test]
fn an_ipv4_mapped_address_is_an_ipv4_endpoint_without_strict_validation() {
    for (address, expected) in [("::ffff:192.0.2.1", 0), ("2001:db8::1", 1)] {
        let slice = json!({"addressType": "IPv4", "endpoints": [{"addresses": [address]}]});
        assert_eq!(of_create(34, "discovery.k8s.io", "endpointslices", slice).len(), expected);
    }
}

#[test]
fn an_empty_volume_name_of_an_attachment_is_malformed() {
    let attachment = json!({"spec": {"source": {"persistentVolumeName": ""}}});
    for minor in [34, 36] {
        let errors = of_create(minor, "storage.k8s.io", "volumeattachments", attachment.clone());
        assert!(has(&errors, "spec.source.persistentVolumeName: Invalid value"), "{errors:?}");
    }
}

#[test]
fn an_attributes_class_in_use_cannot_go_from_absent_to_empty() {
    let claim = |spec: Value| {
        into_object(json!({"spec": spec, "status": {"currentVolumeAttributesClassName": "a"}}))
    };
    let new = claim(json!({"volumeAttributesClassName": ""}));
    let old = claim(json!({}));
    let errors = at(36, |features| {
        find("", "v1", "persistentvolumeclaims").validate_update("", &new, &old, features)
    });
    assert!(
        has(&errors, "spec.volumeAttributesClassName: Forbidden: update to empty"),
        "{errors:?}"
    );
}

#[test]
fn a_webhook_path_may_begin_with_a_character_of_several_bytes() {
    let hooks = json!({"webhooks": [{"clientConfig": {"service": {"path": "é"}}}]});
    let errors =
        of_create(36, "admissionregistration.k8s.io", "validatingwebhookconfigurations", hooks);
    let start =
        "webhooks[0].clientConfig.service.path: Invalid value: \"é\": segment[0]: a lowercase";
    assert!(has(&errors, start), "{errors:?}");
}

#[test]
fn a_malformed_annotation_of_avoided_pods_has_the_error_of_go() {
    let node = json!({"metadata": {"annotations": {"scheduler.alpha.kubernetes.io/preferAvoidPods": "a"}}});
    let errors = of_create(36, "", "nodes", node);
    assert!(
        errors[0].ends_with("invalid character 'a' looking for beginning of value"),
        "{errors:?}"
    );
}

#[test]
fn declaratively_validated_names_are_measured_in_bytes() {
    let name = "a".repeat(254);
    for (group, plural) in [("", "replicationcontrollers"), ("resource.k8s.io", "deviceclasses")] {
        assert_eq!(
            (find(group, "v1", plural).name_rule)(&name),
            ["must be no more than 253 bytes"]
        );
    }
}

fn of_update(minor: u8, kind: &Kind, subresource: &str, new: Value, old: Value) -> Vec<String> {
    let [new, old] = [new, old].map(|object| defaulted(kind, object));
    at(minor, |features| kind.validate_update(subresource, &new, &old, features))
}

#[test]
fn a_repeated_condition_is_reported_as_a_whole_from_1_37_on() {
    let kind = find("policy", "v1", "poddisruptionbudgets");
    let new = json!({"status": {"conditions": [{"type": "A"}, {"type": "A"}]}});
    for (minor, path) in [(36, "status.conditions[1].type"), (37, "status.conditions[1]")] {
        let errors = of_update(minor, kind, "status", new.clone(), json!({}));
        assert!(has(&errors, &format!("{path}: Duplicate value")), "{errors:?}");
    }
}

#[test]
fn a_priority_level_without_a_type_lacks_a_required_value_from_1_36_on() {
    for (minor, start) in [(35, "spec.type: Unsupported"), (36, "spec.type: Required")] {
        let group = "flowcontrol.apiserver.k8s.io";
        let errors = of_create(minor, group, "prioritylevelconfigurations", json!({"spec": {}}));
        assert!(has(&errors, start), "{errors:?}");
    }
}

#[test]
fn a_stored_time_zone_in_a_schedule_excludes_the_field() {
    let kind = find("batch", "v1", "cronjobs");
    let job = |zone: Value| json!({"spec": {"schedule": "TZ=UTC 0 0 * * *", "timeZone": zone}});
    for (zone, is_refused) in [(Value::Null, false), (json!("UTC"), true)] {
        let errors = of_update(36, kind, "", job(zone), job(Value::Null));
        assert_eq!(has(&errors, "spec.schedule: "), is_refused, "{errors:?}");
    }
}

#[test]
fn the_status_of_an_attachment_has_limits() {
    let kind = find("storage.k8s.io", "v1", "volumeattachments");
    let new = json!({"status": {
        "attachError": {"message": "a".repeat(1025)}, "attachmentMetadata": {"a": "a".repeat(256 * 1024)},
    }});
    for (minor, limit) in [(36, 262_144), (37, 1024)] {
        assert_eq!(
            of_update(minor, kind, "status", new.clone(), json!({})),
            [
                "status.attachmentMetadata: Too long: may not be more than 262144 bytes".to_owned(),
                format!("status.attachError.message: Too long: may not be more than {limit} bytes"),
            ]
        );
    }
}

#[test]
fn the_annotations_of_a_template_have_a_limit() {
    let metadata = json!({"annotations": {"a": "a".repeat(256 * 1024)}});
    let errors = of_create(34, "", "podtemplates", json!({"template": {"metadata": metadata}}));
    assert!(has(&errors, "template.annotations: Too long"), "{errors:?}");
}

#[test]
fn a_stored_device_selector_or_effect_is_not_validated_again() {
    let class = |text: &str| json!({"spec": {"selectors": [{"cel": {"expression": text}}]}});
    let rule = |effect: &str| json!({"spec": {"taint": {"key": "k", "effect": effect}}});
    for (plural, stored, other) in
        [("deviceclasses", class("a"), class("b")), ("devicetaintrules", rule("A"), rule("B"))]
    {
        let kind = find("resource.k8s.io", "v1", plural);
        let counts =
            [stored.clone(), other].map(|new| of_update(37, kind, "", new, stored.clone()).len());
        assert_eq!(counts, [0, 1], "{plural}");
    }
}

#[test]
fn a_stored_annotation_of_init_containers_stays() {
    let metadata = json!({"annotations": {"pod.beta.kubernetes.io/init-containers": "[]"}});
    let sent = into_object(json!({"spec": {"template": {"metadata": metadata}}}));
    for (old, stays) in [(sent.clone(), true), (Object::new(), false)] {
        let mut new = sent.clone();
        (find("batch", "v1", "jobs").update.prepare)(&mut new, &old, &release(34));
        assert_eq!(new == sent, stays);
    }
}
