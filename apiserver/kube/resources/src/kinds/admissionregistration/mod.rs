//! The group `admissionregistration.k8s.io`, and the defaults that its kinds share.

pub(crate) mod mutating_admission_policy;
pub(crate) mod mutating_admission_policy_binding;
pub(super) mod mutating_webhook_configuration;
mod policies;
pub(crate) mod validating_admission_policy;
pub(crate) mod validating_admission_policy_binding;
pub(super) mod validating_webhook_configuration;
pub mod webhooks;

use mainstay_json::{Value, json};
use mainstay_machinery::metadata::MetadataRules;
use mainstay_machinery::object::Object;
use mainstay_machinery::{feature, object};

use crate::Features;
use crate::changes::STATIC_NAMES;
use crate::defaulting::each;
use crate::kind::{Create, Generation, Kind, Update};
use crate::validation::field_ref::{Errors, FieldRef};

/// What all kinds of this group have in common.
const fn base(plural: &'static str) -> Kind {
    Kind {
        metadata_rules: MetadataRules::Plain,
        generation: Generation::OF_SPEC,
        warnings: name_warnings,
        create: Create { validate: validate_new_name, ..Create::DEFAULT },
        update: Update { needs_version: true, ..Update::DEFAULT },
        compiles: true,
        ..Kind::new("admissionregistration.k8s.io", plural)
    }
}

fn default_rules(object: &mut Object, field: &str) {
    each(object, field, |rule| object::default(rule, "scope", "*"));
}

fn default_webhooks(configuration: &mut Object) {
    each(configuration, "webhooks", |webhook| {
        object::default(webhook, "failurePolicy", "Fail");
        object::default(webhook, "matchPolicy", "Equivalent");
        object::default(webhook, "namespaceSelector", json!({}));
        object::default(webhook, "objectSelector", json!({}));
        object::default(webhook, "timeoutSeconds", 10);
        if let Some(Value::Object(client)) = webhook.get_mut("clientConfig")
            && let Some(Value::Object(service)) = client.get_mut("service")
        {
            object::default(service, "port", 443);
        }
        default_rules(webhook, "rules");
    });
}

fn default_match(resources: &mut Object) {
    object::default(resources, "matchPolicy", "Equivalent");
    object::default(resources, "namespaceSelector", json!({}));
    object::default(resources, "objectSelector", json!({}));
    default_rules(resources, "resourceRules");
    default_rules(resources, "excludeResourceRules");
}

fn default_policy(policy: &mut Object) {
    let spec = object::map_mut(policy, "spec");
    object::default(spec, "failurePolicy", "Fail");
    if let Some(Value::Object(constraints)) = spec.get_mut("matchConstraints") {
        default_match(constraints);
    }
}

fn default_binding(binding: &mut Object) {
    let spec = object::map_mut(binding, "spec");
    if let Some(Value::Object(resources)) = spec.get_mut("matchResources") {
        default_match(resources);
    }
}

/// Ends the names of the objects that a server reads from files.
pub const STATIC_SUFFIX: &str = ".static.k8s.io";

fn reserved_name(object: &Object) -> Option<String> {
    object::name(object).ends_with(STATIC_SUFFIX).then(|| {
        format!(
            "names ending with \"{STATIC_SUFFIX}\" are reserved for static manifest-based \
             configurations and cannot be managed via the API"
        )
    })
}

fn validate_new_name(object: &Object, features: &Features) -> Errors {
    let detail = reserved_name(object)
        .filter(|_| features.has(feature!(ManifestBasedAdmissionControlConfig)));
    Vec::from_iter(
        detail.map(|detail| FieldRef::of(object, "metadata").child("name").invalid(detail)),
    )
}

fn name_warnings(object: &Object, _: Option<&Object>, features: &Features) -> Vec<String> {
    let detail = reserved_name(object).filter(|_| features.includes(STATIC_NAMES));
    Vec::from_iter(detail.map(|detail| format!("metadata.name: {detail}")))
}

fn webhook_warnings(object: &Object, old: Option<&Object>, features: &Features) -> Vec<String> {
    let mut warnings = name_warnings(object, old, features);
    if features.has(feature!(ExcludeAdmissionWebhookVirtualResources)) {
        warnings.extend(webhooks::rules_without_effect(object));
    }
    warnings
}

fn policy_parameter_kind(object: &Object) -> Value {
    let kind = object::at(object, &["spec", "paramKind"]).and_then(Value::as_object);
    let Some(kind) = kind else { return "<unset>".into() };
    format!("{}/{}", object::text(kind, "apiVersion"), object::text(kind, "kind")).into()
}

/// The parameter of a binding: `namespace/name` or a selector.
fn policy_parameter(object: &Object) -> Value {
    let parameter = object::at(object, &["spec", "paramRef"]).and_then(Value::as_object);
    let Some(parameter) = parameter else { return "<unset>".into() };
    match (object::text(parameter, "namespace"), object::text(parameter, "name")) {
        (_, "") => match object::map(parameter, "selector") {
            Some(selector) => go_format_selector(selector).into(),
            None => "<unset>".into(),
        },
        ("", name) => format!("*/{name}").into(),
        (namespace, name) => format!("{namespace}/{name}").into(),
    }
}

/// Formats a label selector as its Go `String` method does.
fn go_format_selector(selector: &Object) -> String {
    let mut labels = String::new();
    for (key, value) in object::map(selector, "matchLabels").into_iter().flatten() {
        labels += &format!("{key}: {},", value.as_str().unwrap_or(""));
    }
    let mut expressions = String::new();
    for one in object::list(selector, "matchExpressions").iter().filter_map(Value::as_object) {
        let values: Vec<&str> =
            object::list(one, "values").iter().filter_map(Value::as_str).collect();
        let key = object::text(one, "key");
        let operator = object::text(one, "operator");
        expressions += &format!(
            "LabelSelectorRequirement{{Key:{key},Operator:{operator},Values:[{}],}},",
            values.join(" ")
        );
    }
    format!(
        "&LabelSelector{{MatchLabels:map[string]string{{{labels}}},MatchExpressions:[]LabelSelectorRequirement{{{expressions}}},}}"
    )
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    use crate::validation::testing::fields;

    #[test]
    fn policies_are_checked() {
        let spec = json!({"spec": {"failurePolicy": "Fail"}});
        assert_eq!(
            fields(validating_admission_policy::validate, spec.clone()),
            ["spec.matchConstraints", "spec.validations", "spec.auditAnnotations"]
        );
        assert_eq!(
            fields(mutating_admission_policy::validate, spec),
            ["spec.matchConstraints", "spec.mutations", "spec.reinvocationPolicy"]
        );
        let binding = json!({"spec": {"policyName": "p", "paramRef": {}}});
        assert_eq!(
            fields(
                |object, _| validating_admission_policy_binding::validate(object),
                binding.clone()
            ),
            ["spec.paramRef", "spec.paramRef.parameterNotFoundAction", "spec.validationActions"]
        );
        assert_eq!(
            fields(|object, _| mutating_admission_policy_binding::validate(object), binding).len(),
            2
        );
    }

    #[test]
    fn parameters_of_policies() {
        let selector = json!({"matchLabels": {"a": "b"}, "matchExpressions": [
            {"key": "k", "operator": "In", "values": ["x", "y"]}]});
        for (parameter, expected) in [
            (json!({"name": "n", "namespace": "ns"}), "ns/n"),
            (json!({"name": "n"}), "*/n"),
            (
                json!({"selector": selector}),
                "&LabelSelector{MatchLabels:map[string]string{a: b,},MatchExpressions:\
                 []LabelSelectorRequirement{LabelSelectorRequirement{Key:k,Operator:In,Values:[x y],},},}",
            ),
        ] {
            let object = into_object(json!({"spec": {"paramRef": parameter}}));
            assert_eq!(policy_parameter(&object), expected);
        }
        assert_eq!(policy_parameter(&Object::new()), "<unset>");
    }
}
