//! Validation of webhook configurations, and the parts shared with admission policies.

use std::collections::HashSet;

use mainstay_machinery::names;
use mainstay_machinery::object::Object;

use crate::Features;
use crate::expressions::{CelEnvironment, ResultType};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, selectors, url};

pub(super) const FAILURE_POLICIES: [&str; 2] = ["Fail", "Ignore"];
pub(super) const MATCH_POLICIES: [&str; 2] = ["Equivalent", "Exact"];
pub(super) const REINVOCATION_POLICIES: [&str; 2] = ["IfNeeded", "Never"];
const OPERATIONS: [&str; 5] = ["*", "CONNECT", "CREATE", "DELETE", "UPDATE"];
const SCOPES: [&str; 3] = ["*", "Cluster", "Namespaced"];
const SIDE_EFFECTS: [&str; 2] = ["None", "NoneOnDryRun"];
const REVIEW_VERSIONS: [&str; 2] = ["v1", "v1beta1"];
const URL_FORM: &str = "; desired format: https://host[/path]";
const MAX_CONDITIONS: usize = 64;
/// The resources whose requests no webhook sees, by group.
const REVIEWS: [(&str, &str); 6] = [
    ("authentication.k8s.io", "selfsubjectreviews"),
    ("authentication.k8s.io", "tokenreviews"),
    ("authorization.k8s.io", "localsubjectaccessreviews"),
    ("authorization.k8s.io", "selfsubjectaccessreviews"),
    ("authorization.k8s.io", "selfsubjectrulesreviews"),
    ("authorization.k8s.io", "subjectaccessreviews"),
];

/// Validates a mutating or validating webhook configuration.
pub(crate) fn validate(configuration: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let mut seen: HashSet<&str> = HashSet::new();
    for hook in FieldRef::of(configuration, "webhooks").items() {
        webhook(&hook, &mut errors, features);
        review_versions(&hook.child("admissionReviewVersions"), &mut errors);
        let name = hook.child("name");
        if !name.is_empty() && !seen.insert(name.text()) {
            errors.push(name.duplicate());
        }
    }
    errors
}

/// A warning for each review that a rule without wildcards names.
pub(super) fn rules_without_effect(configuration: &Object) -> Vec<String> {
    let mut warnings = Vec::new();
    let hooks = FieldRef::of(configuration, "webhooks").items();
    for rule in hooks.iter().flat_map(|hook| hook.child("rules").items()) {
        let [groups, resources] = ["apiGroups", "resources"].map(|list| rule.child(list).texts());
        if groups.contains(&"*") || resources.contains(&"*") {
            continue;
        }
        let positions = |review: (&'static str, &'static str)| {
            let group = groups.iter().position(|one| *one == review.0)?;
            Some((group, resources.iter().position(|one| *one == review.1)?, review))
        };
        let mut named: Vec<_> = REVIEWS.into_iter().filter_map(positions).collect();
        named.sort_unstable();
        warnings.extend(named.into_iter().map(|(_, _, (group, resource))| {
            let effect = "is excluded from admission webhooks; this rule will have no effect";
            format!("{}: {resource}.{group} {effect}", rule.path())
        }));
    }
    warnings
}

fn webhook(hook: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    common::qualified_domain(&hook.child("name"), errors);
    for rule in hook.child("rules").items() {
        operations_and_rule(&rule, errors);
    }
    common::one_of_if_set(&hook.child("failurePolicy"), &FAILURE_POLICIES, errors);
    common::one_of_if_set(&hook.child("matchPolicy"), &MATCH_POLICIES, errors);
    let effects = hook.child("sideEffects");
    if effects.is_set() {
        common::listed(&effects, &SIDE_EFFECTS, errors)
    } else {
        errors.push(effects.required("must specify one of None, NoneOnDryRun"))
    }
    let timeout = hook.child("timeoutSeconds");
    if timeout.number().is_some_and(|seconds| !(1..=30).contains(&seconds)) {
        errors.push(timeout.invalid("the timeout value must be between 1 and 30 seconds"));
    }
    selectors::label_selector(&hook.child("namespaceSelector"), errors);
    selectors::label_selector(&hook.child("objectSelector"), errors);
    common::one_of_if_set(&hook.child("reinvocationPolicy"), &REINVOCATION_POLICIES, errors);
    client_config(&hook.child("clientConfig"), errors);
    conditions(&hook.child("matchConditions"), &CelEnvironment::of_webhook(features), errors);
}

/// Validates the address of an admission or conversion webhook.
pub fn client_config(client: &FieldRef<'_>, errors: &mut Errors) {
    let url = client.child("url");
    let service = client.child("service");
    if url.is_set() == service.is_set() {
        errors.push(client.required("exactly one of url or service is required"));
    } else if url.is_set() {
        webhook_url(&url, errors);
    } else {
        webhook_service(&service, errors);
    }
}

fn webhook_url(field: &FieldRef<'_>, errors: &mut Errors) {
    let url = match url::parse(field.text()) {
        Ok(url) => url,
        Err(error) => {
            return errors
                .push(field.required(&format!("url must be a valid URL: {error}{URL_FORM}")));
        }
    };
    if url.scheme != "https" {
        let detail = format!("'https' is the only allowed URL scheme{URL_FORM}");
        errors.push(field.invalid_as(url.scheme.as_str(), detail));
    }
    if url.host.is_empty() {
        errors.push(field.invalid_as("", format!("host must be specified{URL_FORM}")));
    }
    errors.extend(
        url.user.map(|user| field.invalid_as(user, "user information is not permitted in the URL")),
    );
    for (part, what) in [(url.fragment, "fragments"), (url.query, "query parameters")] {
        if !part.is_empty() {
            errors.push(field.invalid_as(part, format!("{what} are not permitted in the URL")));
        }
    }
}

/// Validates the port of a webhook's service reference.
pub(crate) fn webhook_port(service: &FieldRef<'_>, errors: &mut Errors) {
    let port = service.child("port");
    if !(1..=65_535).contains(&port.number_or_zero()) {
        let detail = "port is not valid: must be between 1 and 65535, inclusive";
        errors.push(port.invalid_number(detail));
    }
}

/// Validates a webhook's service reference.
fn webhook_service(service: &FieldRef<'_>, errors: &mut Errors) {
    // kube-apiserver swaps the two field paths.
    for (field, called) in [("namespace", "name"), ("name", "namespace")] {
        let field_ref = service.child(field);
        common::required(&field_ref.with_path(service.child(called).path()), errors);
    }
    webhook_port(service, errors);
    let path = service.child("path");
    let text = path.text();
    if matches!(text, "" | "/") {
        return;
    }
    if text == "//" {
        errors.push(path.invalid("segment[0] may not be empty"));
        return;
    }
    if !text.starts_with('/') {
        errors.push(path.invalid("must start with a '/'"));
    }
    // kube-apiserver skips one byte, whatever it is.
    let rest = String::from_utf8_lossy(&text.as_bytes()[1..]);
    for (index, step) in rest.strip_suffix('/').unwrap_or(&rest).split('/').enumerate() {
        if step.is_empty() {
            errors.push(path.invalid(format!("segment[{index}] may not be empty")));
            continue;
        }
        for detail in names::dns_subdomain(step) {
            errors.push(path.invalid(format!("segment[{index}]: {detail}")));
        }
    }
}

fn review_versions(field: &FieldRef<'_>, errors: &mut Errors) {
    let versions = field.texts();
    if versions.is_empty() {
        errors.push(field.required("must specify one of v1, v1beta1"));
        return;
    }
    for (version, is_repeated) in common::with_repeats(field) {
        if is_repeated {
            errors.push(version.invalid("duplicate version"));
            continue;
        }
        common::named(&version, names::dns_1035_label, errors);
    }
    if !versions.iter().any(|version| REVIEW_VERSIONS.contains(version)) {
        errors.push(field.invalid("must include at least one of v1, v1beta1"));
    }
}

/// Requires a non-empty list in which `*`, if present, is the only item.
fn exclusive_wildcard(field: &FieldRef<'_>, what: &str, errors: &mut Errors) {
    common::required(field, errors);
    let texts = field.texts();
    if texts.len() > 1 && texts.contains(&"*") {
        errors.push(field.invalid(format!("if '*' is present, must not specify other {what}")));
    }
}

pub(super) fn operations_and_rule(rule: &FieldRef<'_>, errors: &mut Errors) {
    let operations = rule.child("operations");
    exclusive_wildcard(&operations, "operations", errors);
    for operation in operations.items() {
        common::listed(&operation, &OPERATIONS, errors);
    }
    exclusive_wildcard(&rule.child("apiGroups"), "API groups", errors);
    let versions = rule.child("apiVersions");
    exclusive_wildcard(&versions, "API versions", errors);
    for version in versions.items() {
        common::required(&version, errors);
    }
    resources(&rule.child("resources"), errors);
    common::one_of_if_set(&rule.child("scope"), &SCOPES, errors);
}

fn resources(field: &FieldRef<'_>, errors: &mut Errors) {
    common::required(field, errors);
    let texts = field.texts();
    let (mut whole, mut parts): (HashSet<&str>, HashSet<&str>) = Default::default();
    for item in field.items() {
        let text = item.text();
        common::required(&item, errors);
        let Some((resource, part)) = text.split_once('/') else { continue };
        for (known, word, form) in
            [(&whole, resource, format!("{resource}/*")), (&parts, part, format!("*/{part}"))]
        {
            if known.contains(&word) {
                let detail = format!("if '{form}' is present, must not specify {text}");
                errors.push(item.invalid(detail));
            }
        }
        if part == "*" {
            whole.insert(resource);
        }
        if resource == "*" {
            parts.insert(part);
        }
    }
    if texts.len() > 1 && texts.contains(&"*/*") {
        errors.push(field.invalid("if '*/*' is present, must not specify other resources"));
    }
    // kube-apiserver considers only the last resource without a subresource.
    let last = texts.iter().rfind(|text| !text.is_empty() && !text.contains('/'));
    if texts.contains(&"*") && last != Some(&"*") {
        let detail = "if '*' is present, must not specify other resources without subresources";
        errors.push(field.invalid(detail));
    }
}

pub(super) fn conditions(field: &FieldRef<'_>, language: &CelEnvironment, errors: &mut Errors) {
    let language = language.without_variables();
    if field.len() > MAX_CONDITIONS {
        errors.push(field.too_many(MAX_CONDITIONS));
    }
    let mut seen: HashSet<&str> = HashSet::new();
    for condition in field.items() {
        let name = condition.child("name");
        let expression = condition.child("expression");
        match expression.text().trim() {
            "" => errors.push(expression.required("")),
            text => {
                let compiled = language.compile(text, ResultType::Bool);
                errors.extend(compiled.problem().map(|detail| expression.invalid_as(text, detail)));
            }
        }
        common::required_name(&name, names::qualified_name, errors);
        if !name.is_empty() && !seen.insert(name.text()) {
            errors.push(name.duplicate());
        }
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;
    use crate::validation::testing::fields;

    #[test]
    fn webhooks_are_checked() {
        for (more, expected) in [
            (json!({}), &[][..]),
            (json!({"name": "short"}), &["webhooks[0].name"]),
            (json!({"sideEffects": "Some"}), &["webhooks[0].sideEffects"]),
            (json!({"timeoutSeconds": 31}), &["webhooks[0].timeoutSeconds"]),
            (json!({"clientConfig": {}}), &["webhooks[0].clientConfig"]),
            (
                json!({"clientConfig": {"url": "http://x/y?z"}}),
                &["webhooks[0].clientConfig.url", "webhooks[0].clientConfig.url"],
            ),
            (
                json!({"clientConfig": {"service": {"name": "s", "namespace": "n", "port": 1, "path": "/a//b"}}}),
                &["webhooks[0].clientConfig.service.path"],
            ),
            (
                json!({"rules": [{"operations": ["*", "CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["a/*", "a/b"]}]}),
                &["webhooks[0].rules[0].operations", "webhooks[0].rules[0].resources[1]"],
            ),
        ] {
            let mut hook = into_object(json!({
                "name": "a.example.com", "sideEffects": "None",
                "admissionReviewVersions": ["v1"], "clientConfig": {"url": "https://x/y"},
            }));
            hook.extend(into_object(more.clone()));
            assert_eq!(fields(validate, json!({"webhooks": [hook]})), expected, "{more}");
        }
    }
}
