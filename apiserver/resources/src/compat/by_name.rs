//! The released functions that find a kind by its group and plural.

use mainstay_json::Value;
use mainstay_machinery::metadata::MetadataRules;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::Resource;
use mainstay_machinery::status::FieldError;

use super::strategy;
use super::strategy::Strategy;
use crate::kind::{CheckChange, Kind};
use crate::kinds;
use crate::kinds::autoscaling::horizontal_pod_autoscaler;
use crate::kinds::batch::job;
use crate::kinds::core::{event, replication_controller};
use crate::kinds::resource::resource_claim;
use crate::table::RowCell;

/// The strategy of the resource `plural` in `group`.
pub fn strategy(group: &str, plural: &str) -> Strategy {
    kinds::find(group, "", plural).into()
}

/// The strategy of a resource in the version it is served in.
pub fn strategy_of(resource: &Resource) -> Strategy {
    kinds::find(&resource.group, &resource.version, &resource.plural).into()
}

/// The strategy of a resource in `resource.k8s.io/v1beta1`.
pub fn strategy_of_version(plural: &str) -> Strategy {
    kinds::find("resource.k8s.io", "v1beta1", plural).into()
}

/// Adds the validators of the resource `plural` in `group` to its strategy.
pub fn attach(group: &str, plural: &str, strategy: &mut Strategy) {
    match kinds::find(group, "", plural) {
        kind if !kind.plural.is_empty() => strategy::set_validators(kind, strategy),
        _ if group == "apiextensions.k8s.io" => strategy.metadata_rules = MetadataRules::Plain,
        _ => strategy.metadata_rules = MetadataRules::Strict,
    }
}

/// The status validator of one of these resources.
pub fn status_rule(plural: &str) -> Option<CheckChange> {
    let group = match plural {
        "daemonsets" | "deployments" | "replicasets" | "statefulsets" => "apps",
        "namespaces" | "nodes" | "persistentvolumeclaims" => "",
        "replicationcontrollers" | "resourcequotas" => "",
        "certificatesigningrequests" => "certificates.k8s.io",
        "poddisruptionbudgets" => "policy",
        "volumeattachments" => "storage.k8s.io",
        _ => return None,
    };
    Some(kinds::find(group, "", plural).status.validate)
}

/// Reports changes to immutable fields.
pub fn check_immutable(group: &str, plural: &str, new: &Object, old: &Object) -> Vec<FieldError> {
    kinds::find(group, "", plural)
        .update
        .immutable
        .iter()
        .filter_map(|field| field.check(new, old))
        .collect()
}

/// The warnings for a create, or for an update of `old`.
pub fn warnings(resource: &Resource, object: &Object, old: Option<&Object>) -> Vec<String> {
    (kinds::find(&resource.group, &resource.version, &resource.plural).warnings)(object, old)
}

/// The warnings for a status update.
pub fn status_warnings(resource: &Resource, object: &Object) -> Vec<String> {
    (kinds::find(&resource.group, &resource.version, &resource.plural).status.warnings)(object)
}

/// Completes a stored object beyond its defaults. `primary_family` is the cluster's first IP family.
pub fn complete(resource: &Resource, object: &mut Object, primary_family: &'static str) {
    (kinds::find(&resource.group, &resource.version, &resource.plural).storage.complete)(
        object,
        primary_family,
    );
}

/// Converts an object from one API version to another.
pub fn convert(object: &mut Object, from: &str, to: &str) {
    let kind = match to.split_once('/') {
        Some(("autoscaling", _)) => &horizontal_pod_autoscaler::KIND,
        Some(("resource.k8s.io", _)) => &resource_claim::KIND,
        _ => &event::KIND,
    };
    kind.convert(object, from, to);
}

/// The value of `field` as text; empty if it is not set.
pub fn field_value(group: &str, plural: &str, object: &Object, field: &str) -> String {
    kind_with_field(group, plural, field).field_value(object, field)
}

/// Whether the field's value is simply the text at its path, and not derived from other fields.
pub fn is_plain_field(group: &str, plural: &str, field: &str) -> bool {
    kind_with_field(group, plural, field).is_plain_field(field)
}

/// `columnDefinitions` of a resource's tables.
pub fn column_definitions(group: &str, plural: &str) -> Value {
    kinds::find(group, "", plural).table.column_definitions()
}

/// The cells of an object's row.
pub fn cells(group: &str, plural: &str, object: &Object, now_unix_seconds: i64) -> Vec<Value> {
    row_cells(group, plural, object).into_iter().map(|cell| cell.at(now_unix_seconds)).collect()
}

/// Like [`cells`], in a form that holds at any time.
pub fn row_cells(group: &str, plural: &str, object: &Object) -> Vec<RowCell> {
    kinds::find(group, "", plural).table.cells(object)
}

/// The conditions of a row. Only terminated pods have one.
pub fn conditions(group: &str, plural: &str, object: &Object) -> Vec<Value> {
    (kinds::find(group, "", plural).table.conditions)(object)
}

/// Sorts the rows of a resource that has its own order.
pub fn sort(group: &str, plural: &str, objects: &mut [Object]) {
    if let Some(by_kind) = kinds::find(group, "", plural).table.sort {
        by_kind(objects);
    }
}

/// Whether [`sort`] does anything.
pub fn has_own_order(group: &str, plural: &str) -> bool {
    kinds::find(group, "", plural).table.sort.is_some()
}

/// These two fields are derived for any resource.
fn kind_with_field(group: &str, plural: &str, field: &str) -> &'static Kind {
    match field {
        "status.replicas" => &replication_controller::KIND,
        "status.successful" => &job::KIND,
        _ => kinds::find(group, "", plural),
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn values_of_fields() {
        let object = into_object(json!({
            "metadata": {"name": "p"}, "spec": {"nodeName": "n"}, "type": "Opaque",
            "status": {"podIPs": [{"ip": "10.0.0.1"}, {"ip": "10.0.0.2"}], "succeeded": 2},
        }));
        for (plural, field, expected) in [
            ("pods", "metadata.name", "p"),
            ("pods", "spec.nodeName", "n"),
            ("pods", "spec.hostNetwork", "false"),
            ("pods", "status.podIPs", "10.0.0.1,10.0.0.2"),
            ("pods", "status.phase", ""),
            ("secrets", "type", "Opaque"),
            ("jobs", "status.successful", "2"),
        ] {
            assert_eq!(field_value("", plural, &object, field), expected, "{field}");
        }
    }

    #[test]
    fn statuses_are_checked() {
        let condition = |reason: &str| json!([{"type": "T", "status": "True", "reason": reason, "lastTransitionTime": "2024-01-02T03:04:05Z"}]);
        let cases: Vec<(&str, Value, &[&str])> = vec![
            ("deployments", json!({"replicas": 1, "readyReplicas": 1}), &[]),
            (
                "deployments",
                json!({"availableReplicas": 1}),
                &["status.availableReplicas", "status.availableReplicas"],
            ),
            ("daemonsets", json!({"numberReady": -1}), &["status.numberReady"]),
            ("namespaces", json!({"phase": "Terminating"}), &["status.Phase"]),
            ("persistentvolumeclaims", json!({"capacity": {"storage": "1"}}), &[]),
            (
                "persistentvolumeclaims",
                json!({"allocatedResources": {"cpu": "1"}}),
                &["status.allocatedResources"],
            ),
            ("poddisruptionbudgets", json!({"conditions": condition("R")}), &[]),
            (
                "poddisruptionbudgets",
                json!({"conditions": condition("R:")}),
                &["status.conditions[0].reason"],
            ),
            (
                "certificatesigningrequests",
                json!({"conditions": [{"type": "Approved", "status": "False"}]}),
                &["status.conditions[0].status", "status.conditions"],
            ),
        ];
        for (plural, status, expected) in cases {
            let object = into_object(json!({"status": status}));
            let errors = status_rule(plural).expect("a rule")(&object, &Object::new());
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{plural} {status}");
        }
    }
}
