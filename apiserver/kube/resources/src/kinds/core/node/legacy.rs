//! Validation of the parts of a Node that belong to removed features, which old objects can still have.

use mainstay_json::Value;
use mainstay_machinery::names;
use mainstay_machinery::object::Object;

use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

const AVOID_PODS: &str = "scheduler.alpha.kubernetes.io/preferAvoidPods";

/// Validates the `preferAvoidPods` annotation.
pub(super) fn avoided_pods(annotations: &FieldRef<'_>, errors: &mut Errors) {
    let annotation = annotations.child(AVOID_PODS);
    if annotation.is_empty() {
        return;
    }
    let whole = annotations.child("AvoidPods");
    let value = match mainstay_json::parser::parse_value(annotation.text().as_bytes()) {
        Ok(value @ (Value::Object(_) | Value::Null)) => value,
        Ok(_) => return errors.push(whole.invalid_as(AVOID_PODS, "must be a JSON object")),
        Err(error) => return errors.push(whole.invalid_as(AVOID_PODS, error)),
    };
    for entry in FieldRef::at(annotation.path(), &value["preferAvoidPods"]).items() {
        let owner = entry.descend(&["podSignature", "podController"]);
        if !owner.is_set() {
            errors.push(entry.child("PodSignature").required(""));
        } else if !owner.child("controller").is_true() {
            let field = entry.descend(&["PodSignature", "PodController", "Controller"]);
            errors.push(field.invalid_as(false, "must point to a controller"));
        }
    }
}

/// Validates the references of dynamic kubelet configuration.
pub(super) fn configuration(node: &Object, errors: &mut Errors) {
    source(&FieldRef::of(node, "spec").child("configSource"), false, errors);
    for state in ["assigned", "active", "lastKnownGood"] {
        source(&FieldRef::of(node, "status").descend(&["config", state]), true, errors);
    }
}

fn source(source: &FieldRef<'_>, is_resolved: bool, errors: &mut Errors) {
    if !source.is_set() {
        return;
    }
    let map = source.child("configMap");
    if !map.is_set() {
        let formatted = mainstay_json::json!({"ConfigMap": null});
        return errors
            .push(source.invalid_as(formatted, "exactly one reference subfield must be non-nil"));
    }
    for name in ["uid", "resourceVersion"] {
        if is_resolved {
            common::required(&map.child(name), errors);
        } else if !map.child(name).is_empty() {
            errors.push(map.child(name).forbidden(format!("{name} must not be set in spec")));
        }
    }
    common::required_name(&map.child("namespace"), names::dns_label, errors);
    common::required_name(&map.child("name"), names::dns_subdomain, errors);
    common::required_name(&map.child("kubeletConfigKey"), names::config_key, errors);
}

#[cfg(test)]
mod tests {

    use mainstay_json::json;

    use super::*;
    use crate::kinds::core::node::validation;
    use crate::validation::testing::{changed_fields, fields};

    #[test]
    fn the_annotation_must_name_controllers() {
        let node = |text: &str| {
            let mut node = json!({"metadata": {"annotations": {}}});
            node["metadata"]["annotations"][AVOID_PODS] = text.into();
            node
        };
        assert!(fields(validation::validate, node("{}")).is_empty());
        assert_eq!(fields(validation::validate, node("{")), ["metadata.annotations.AvoidPods"]);
        assert_eq!(
            fields(validation::validate, node(r#"{"preferAvoidPods":[{}]}"#)),
            [format!("metadata.annotations.{AVOID_PODS}[0].PodSignature")]
        );
    }

    #[test]
    fn only_the_status_has_resolved_references() {
        let source = json!({"configMap": {"namespace": "a", "name": "a", "kubeletConfigKey": "a", "uid": "a"}});
        let node =
            json!({"spec": {"configSource": source}, "status": {"config": {"active": source}}});
        assert_eq!(
            changed_fields(validation::validate_update, node.clone(), node),
            ["spec.configSource.configMap.uid", "status.config.active.configMap.resourceVersion"]
        );
    }
}
