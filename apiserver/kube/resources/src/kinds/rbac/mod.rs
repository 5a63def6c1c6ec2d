//! The group `rbac.authorization.k8s.io`, and what its roles and its bindings share.

pub(crate) mod cluster_role;
pub(crate) mod cluster_role_binding;
pub(crate) mod role;
pub(crate) mod role_binding;

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::{FieldError, quoted};
use mainstay_machinery::{names, object};

use crate::Features;
use crate::changes::IMMUTABLE_FIELD_CAUSES;
use crate::defaulting::each;
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

const GROUP: &str = "rbac.authorization.k8s.io";

fn default_role_binding(binding: &mut Object) {
    if let Some(Value::Object(role)) = binding.get_mut("roleRef") {
        object::default_text(role, "apiGroup", GROUP);
    }
    each(binding, "subjects", |subject| {
        if matches!(object::text(subject, "kind"), "User" | "Group") {
            object::default_text(subject, "apiGroup", GROUP);
        }
    });
}

fn policy_rule(rule: &FieldRef<'_>, namespaced: bool, errors: &mut Errors) {
    if rule.child("verbs").is_empty() {
        errors.push(rule.child("verbs").required("verbs must contain at least one value"));
    }
    let paths = rule.child("nonResourceURLs");
    let of_resources = ["apiGroups", "resources", "resourceNames"];
    if !paths.is_empty() {
        if namespaced {
            errors.push(paths.invalid("namespaced rules cannot apply to non-resource URLs"));
        }
        if of_resources.iter().any(|field| !rule.child(field).is_empty()) {
            let detail = "rules cannot apply to both regular resources and non-resource URLs";
            errors.push(paths.invalid(detail));
        }
        return;
    }
    for (field, detail) in [
        ("apiGroups", "resource rules must supply at least one api group"),
        ("resources", "resource rules must supply at least one resource"),
    ] {
        if rule.child(field).is_empty() {
            errors.push(rule.child(field).required(detail));
        }
    }
}

fn binding(object: &Object, kinds: &[&str], namespaced: bool) -> Errors {
    let mut errors = Errors::new();
    let role = FieldRef::of(object, "roleRef");
    common::listed(&role.child("apiGroup"), &[GROUP], &mut errors);
    common::listed(&role.child("kind"), kinds, &mut errors);
    common::required_name(&role.child("name"), names::path_segment, &mut errors);
    for subject in FieldRef::of(object, "subjects").items() {
        one_subject(&subject, namespaced, &mut errors);
    }
    errors
}

fn one_subject(subject: &FieldRef<'_>, namespaced: bool, errors: &mut Errors) {
    let name = subject.child("name");
    let group = subject.child("apiGroup");
    common::required(&name, errors);
    match subject.child("kind").text() {
        "ServiceAccount" => {
            common::named_if_set(&name, names::dns_subdomain, errors);
            if !group.is_empty() {
                errors.push(group.unsupported(&[""]));
            }
            if !namespaced {
                common::required(&subject.child("namespace"), errors);
            }
        }
        "User" | "Group" => common::listed(&group, &[GROUP], errors),
        _ => errors.push(subject.child("kind").unsupported(&["ServiceAccount", "User", "Group"])),
    }
}

/// `roleRef` is immutable.
pub(crate) fn binding_change(new: &Object, old: &Object, features: &Features) -> Errors {
    let now = FieldRef::of(new, "roleRef");
    let before = FieldRef::of(old, "roleRef");
    if now.value() == before.value() {
        return Errors::new();
    }
    let text = |field: &str| quoted(now.child(field).text());
    let formatted = format!(
        "{{\"APIGroup\":{},\"Kind\":{},\"Name\":{}}}",
        text("apiGroup"),
        text("kind"),
        text("name")
    );
    let detail = if features.includes(IMMUTABLE_FIELD_CAUSES) {
        common::IMMUTABLE
    } else {
        "cannot change roleRef"
    };
    vec![FieldError::invalid_raw("roleRef", &formatted, detail)]
}

fn binding_role(object: &Object) -> Value {
    let part = |name: &str| object::text_at(object, &["roleRef", name]);
    format!("{}/{}", part("kind"), part("name")).into()
}

/// The subjects of one kind. ServiceAccounts include their namespace.
fn subjects(object: &Object, kind: &str) -> Value {
    let subjects = object::list(object, "subjects").iter().filter_map(Value::as_object);
    let named = subjects.filter(|subject| object::text(subject, "kind") == kind).map(|subject| {
        let name = object::text(subject, "name");
        match kind {
            "ServiceAccount" => format!("{}/{name}", object::text(subject, "namespace")),
            _ => name.to_owned(),
        }
    });
    named.collect::<Vec<_>>().join(", ").into()
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn roles_and_bindings_are_checked() {
        type Rule = fn(&Object) -> Errors;
        let bound = |subject: Value| json!({"roleRef": {"apiGroup": GROUP, "kind": "ClusterRole", "name": "r"}, "subjects": [subject]});
        let cases: Vec<(Rule, Value, &[&str])> = vec![
            (
                role::validate,
                json!({"rules": [{"verbs": ["get"], "apiGroups": [""], "resources": ["pods"]}]}),
                &[],
            ),
            (
                role::validate,
                json!({"rules": [{"verbs": ["get"]}]}),
                &["rules[0].apiGroups", "rules[0].resources"],
            ),
            (
                role::validate,
                json!({"rules": [{"verbs": ["get"], "nonResourceURLs": ["/x"]}]}),
                &["rules[0].nonResourceURLs"],
            ),
            (
                cluster_role::validate,
                json!({"aggregationRule": {}}),
                &["aggregationRule.clusterRoleSelectors"],
            ),
            (
                cluster_role_binding::validate,
                bound(json!({"kind": "ServiceAccount", "name": "s"})),
                &["subjects[0].namespace"],
            ),
            (
                role_binding::validate,
                bound(json!({"kind": "X", "name": "s"})),
                &["subjects[0].kind"],
            ),
            (
                role_binding::validate,
                json!({"roleRef": {}}),
                &["roleRef.apiGroup", "roleRef.kind", "roleRef.name"],
            ),
        ];
        for (rule, object, expected) in cases {
            let errors = rule(&into_object(object.clone()));
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{object}");
        }
    }

    #[test]
    fn bindings() {
        let object = into_object(json!({
            "roleRef": {"kind": "ClusterRole", "name": "view"},
            "subjects": [
                {"kind": "User", "name": "u"}, {"kind": "User", "name": "v"},
                {"kind": "ServiceAccount", "namespace": "default", "name": "sa"},
            ],
        }));
        assert_eq!(binding_role(&object), "ClusterRole/view");
        assert_eq!(subjects(&object, "User"), "u, v");
        assert_eq!(subjects(&object, "Group"), "");
        assert_eq!(subjects(&object, "ServiceAccount"), "default/sa");
    }
}
