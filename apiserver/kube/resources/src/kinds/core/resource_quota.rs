//! ResourceQuotas.

use mainstay_json::{Text, Value};
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::quantity::Quantity;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{go_format, object};

use crate::kind::{Delete, Kind, Status, Update};
use crate::quantities;
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, compute};

pub(crate) static KIND: Kind = Kind {
    defaults: |quota, _| {
        quantities::round_all(quota, "spec", &["hard"]);
        quantities::round_all(quota, "status", &["hard", "used"]);
    },
    validate: |object, _| validate(object),
    warnings: |quota, old, _| match old {
        None => requests_above_limits(&FieldRef::of(quota, "spec").child("hard")),
        Some(_) => Vec::new(),
    },
    update: Update { validate: |new, old, _| validate_update(new, old), ..Update::DEFAULT },
    status: Status {
        validate: |new, _, _| validate_status(&FieldRef::of(new, "status")),
        ..Status::DEFAULT
    },
    delete: Delete { returns_object: true, ..Delete::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("", "resourcequotas")
};

/// The quota resources that have no domain prefix.
const QUOTA_RESOURCES: [&str; 18] = [
    "cpu",
    "memory",
    "ephemeral-storage",
    "requests.cpu",
    "requests.memory",
    "requests.storage",
    "requests.ephemeral-storage",
    "limits.cpu",
    "limits.memory",
    "limits.ephemeral-storage",
    "pods",
    "resourcequotas",
    "services",
    "replicationcontrollers",
    "secrets",
    "persistentvolumeclaims",
    "configmaps",
    "services.nodeports",
];
const POD_RESOURCES: [&str; 7] =
    ["pods", "cpu", "memory", "requests.cpu", "requests.memory", "limits.cpu", "limits.memory"];
const SCOPES: [&str; 7] = [
    "Terminating",
    "NotTerminating",
    "BestEffort",
    "NotBestEffort",
    "PriorityClass",
    "CrossNamespacePodAffinity",
    "VolumeAttributesClass",
];
const CONFLICTS: [[&str; 2]; 2] =
    [["BestEffort", "NotBestEffort"], ["Terminating", "NotTerminating"]];
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Request", Cell::Computed(|quota| usage(quota, false))).about("Request represents a minimum amount of cpu/memory that a container may consume."),
    Column::string("Limit", Cell::Computed(|quota| usage(quota, true))).about("Limits control the maximum amount of cpu/memory that a container may use independent of contention on the node."),
    AGE,
];

fn validate_status(status: &FieldRef<'_>) -> Errors {
    let mut errors = Errors::new();
    for field in ["hard", "used"] {
        amounts(&status.child(field), &mut errors);
    }
    errors
}

fn is_quota_resource(name: &str) -> bool {
    QUOTA_RESOURCES.contains(&name)
        || name == "services.loadbalancers"
        || name.starts_with("hugepages-")
        || name.starts_with("requests.hugepages-")
}

/// Whether a scope applies to a resource.
fn covers(scope: &str, resource: &str) -> bool {
    match scope {
        "BestEffort" => resource == "pods",
        "VolumeAttributesClass" => {
            ["persistentvolumeclaims", "requests.storage"].contains(&resource)
        }
        scope if !SCOPES.contains(&scope) => true,
        _ => POD_RESOURCES.contains(&resource),
    }
}

pub(crate) fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    amounts(&spec.child("hard"), &mut errors);
    let resources: Vec<&str> =
        spec.child("hard").entries().into_iter().map(|(name, _)| name).collect();
    scopes(&spec.child("scopes"), &resources, &mut errors);
    selector(&spec, &resources, &mut errors);
    errors
}

/// Validates a quota's resource list, the standard resources first.
pub(crate) fn amounts(field: &FieldRef<'_>, errors: &mut Errors) {
    let (known, others): (Vec<_>, Vec<_>) =
        field.entries().into_iter().partition(|(name, _)| is_quota_resource(name));
    for (name, amount) in known.into_iter().chain(others) {
        compute::resource_name(name, &amount, errors);
        if !name.contains('/') && !is_quota_resource(name) {
            errors.push(amount.invalid_as(name, "must be a standard resource for quota"));
        }
        compute::amount(name, &amount, errors);
    }
}

fn conflicts(scopes: &[&str], field: &FieldRef<'_>, errors: &mut Errors) {
    for pair in CONFLICTS {
        if pair.iter().all(|scope| scopes.contains(scope)) {
            errors.push(field.invalid("conflicting scopes"));
        }
    }
}

fn scopes(field: &FieldRef<'_>, resources: &[&str], errors: &mut Errors) {
    let all = field.texts();
    for scope in &all {
        if !SCOPES.contains(scope) {
            errors.push(field.invalid("unsupported scope"));
        }
        for _ in resources.iter().filter(|name| is_quota_resource(name) && !covers(scope, name)) {
            errors.push(field.invalid("unsupported scope applied to resource"));
        }
    }
    conflicts(&all, field, errors);
}

fn selector(spec: &FieldRef<'_>, resources: &[&str], errors: &mut Errors) {
    let selector = spec.child("scopeSelector");
    let field_ref = selector.child("matchExpressions");
    let mut all: Vec<&str> = Vec::new();
    for requirement in field_ref.items() {
        let called = |field: &str| {
            requirement.child(field).with_path(format!("{}.{field}", field_ref.path()))
        };
        let scope = called("scopeName");
        let operator = called("operator");
        let values = called("values");
        if !SCOPES.contains(&scope.text()) {
            errors.push(scope.invalid_text("unsupported scope"));
        }
        for _ in
            resources.iter().filter(|name| is_quota_resource(name) && !covers(scope.text(), name))
        {
            let detail = "unsupported scope applied to resource";
            let formatted = go_format::text("core.ScopeSelector", selector.value());
            errors.push(FieldError::invalid_raw(field_ref.path(), &formatted, detail));
        }
        let only_exists = !["PriorityClass", "VolumeAttributesClass"].contains(&scope.text());
        if SCOPES.contains(&scope.text()) && only_exists && operator.text() != "Exists" {
            let detail = "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, ResourceQuotaScopeNotTerminating, ResourceQuotaScopeBestEffort, ResourceQuotaScopeNotBestEffort or ResourceQuotaScopeCrossNamespacePodAffinity";
            errors.push(operator.invalid_text(detail));
        }
        match operator.text() {
            "In" | "NotIn" if values.is_empty() => {
                let detail = "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector";
                errors.push(values.required(detail));
            }
            "Exists" | "DoesNotExist" if !values.is_empty() => {
                let detail = "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector";
                errors.push(values.invalid(detail));
            }
            "In" | "NotIn" | "Exists" | "DoesNotExist" => {}
            _ => errors.push(operator.invalid_text("not a valid selector operator")),
        }
        all.push(scope.text());
    }
    // kube-apiserver quotes `spec.scopes` in this error.
    conflicts(&all, &spec.child("scopes").with_path(field_ref.path()), errors);
}

/// The scopes are immutable.
pub(crate) fn validate_update(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let scopes = |object| FieldRef::of(object, "spec").child("scopes");
    let sorted = |object| {
        let mut all = scopes(object).texts();
        all.sort_unstable();
        all.dedup();
        all
    };
    if sorted(new) != sorted(old) {
        errors.push(scopes(new).invalid(common::IMMUTABLE));
    }
    errors
}

/// Warns about requests above the corresponding limits.
fn requests_above_limits(hard: &FieldRef<'_>) -> Vec<String> {
    let mut warnings = Vec::new();
    for resource in ["cpu", "memory", "storage", "ephemeral-storage"] {
        let mut request = format!("requests.{resource}");
        if !hard.child(&request).is_set() && ["cpu", "memory"].contains(&resource) {
            request = resource.to_owned();
        }
        let limit = format!("limits.{resource}");
        let requested = hard.child(&request).text();
        let allowed = hard.child(&limit).text();
        let (Ok(most), Ok(bound)) = (Quantity::parse(requested), Quantity::parse(allowed)) else {
            continue;
        };
        if most.compare(&bound).is_gt() {
            warnings.push(format!(
                "ResourceQuota {request} ({requested}) should be less than {limit} ({allowed})"
            ));
        }
    }
    warnings
}

/// `resource: used/hard` of either the `limits.*` resources or all others.
fn usage(object: &Object, limits: bool) -> Value {
    let Some(hard) = object::at(object, &["status", "hard"]).and_then(Value::as_object) else {
        return "".into();
    };
    let mut names: Vec<&Text> =
        hard.keys().filter(|name| name.starts_with("limits.") == limits).collect();
    names.sort_unstable();
    let quantity = |value: Option<&Value>| match value {
        Some(Value::String(text)) => text.clone(),
        Some(Value::Number(number)) => number.to_string().into(),
        _ => "0".into(),
    };
    let texts = names.into_iter().map(|name| {
        let used = quantity(object::at(object, &["status", "used", name]));
        format!("{name}: {used}/{}", quantity(hard.get(name)))
    });
    texts.collect::<Vec<_>>().join(", ").into()
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn quota_requests_above_limits_warn() {
        let hard =
            json!({"cpu": "2", "limits.cpu": "1", "requests.memory": "1", "limits.memory": "2"});
        assert_eq!(
            requests_above_limits(&FieldRef::at("spec.hard", &hard)),
            ["ResourceQuota cpu (2) should be less than limits.cpu (1)"]
        );
    }

    #[test]
    fn quota_requests_and_limits_are_separate() {
        let object = into_object(json!({"status": {
            "hard": {"requests.cpu": "2", "pods": "5", "limits.cpu": "4"}, "used": {"pods": "1"},
        }}));
        assert_eq!(usage(&object, false), "pods: 1/5, requests.cpu: 0/2");
        assert_eq!(usage(&object, true), "limits.cpu: 0/4");
        assert_eq!(usage(&Object::new(), true), "");
    }
}
