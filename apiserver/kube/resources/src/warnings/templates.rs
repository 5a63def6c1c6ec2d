//! Warnings about Pods and pod templates.

use std::collections::HashSet;

use mainstay_machinery::names;
use mainstay_machinery::schema::quantity::Quantity;

use super::{ports, volumes};
use crate::validation::addresses;
use crate::validation::containers::all_containers;
use crate::validation::field_ref::FieldRef;

const NO_SELECTOR: &str = "a null labelSelector results in matching no pod";
const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
const PREFERRED: &str = "preferredDuringSchedulingIgnoredDuringExecution";
const SECCOMP: &str = "non-functional in v1.27+; use the \"seccompProfile\" field instead";
const APPARMOR: &str = "deprecated since v1.30; use the \"appArmorProfile\" field instead";

/// Deprecated node labels and their warnings.
const OLD_LABELS: [(&str, &str); 8] = [
    ("node-role.kubernetes.io/master", "use \"node-role.kubernetes.io/control-plane\" instead"),
    ("beta.kubernetes.io/arch", "deprecated since v1.14; use \"kubernetes.io/arch\" instead"),
    ("beta.kubernetes.io/os", "deprecated since v1.14; use \"kubernetes.io/os\" instead"),
    (
        "failure-domain.beta.kubernetes.io/region",
        "deprecated since v1.17; use \"topology.kubernetes.io/region\" instead",
    ),
    (
        "failure-domain.beta.kubernetes.io/zone",
        "deprecated since v1.17; use \"topology.kubernetes.io/zone\" instead",
    ),
    (
        "beta.kubernetes.io/instance-type",
        "deprecated since v1.17; use \"node.kubernetes.io/instance-type\" instead",
    ),
    ("app.kubernetes.io/created-by", "deprecated since v1.9"),
    (
        "scheduler.alpha.kubernetes.io/preferAvoidPods",
        "deprecated since v1.22; use Taints and Tolerations instead",
    ),
];

/// Pod annotations that fields have replaced.
const OLD_ANNOTATIONS: [(&str, &str); 3] = [
    (
        "scheduler.alpha.kubernetes.io/critical-pod",
        "non-functional in v1.16+; use the \"priorityClassName\" field instead",
    ),
    (
        "security.alpha.kubernetes.io/sysctls",
        "non-functional in v1.11+; use the \"sysctls\" field instead",
    ),
    (
        "security.alpha.kubernetes.io/unsafe-sysctls",
        "non-functional in v1.11+; use the \"sysctls\" field instead",
    ),
];

pub(crate) fn template(template: &FieldRef<'_>) -> Vec<String> {
    pod_or_template(&template.child("metadata"), &template.child("spec"), true)
}

pub(crate) fn pod(metadata: &FieldRef<'_>, spec: &FieldRef<'_>) -> Vec<String> {
    pod_or_template(metadata, spec, false)
}

fn old_label(label: &str) -> Option<&'static str> {
    OLD_LABELS.iter().find(|(name, _)| *name == label).map(|(_, detail)| *detail)
}

/// Warnings about deprecated labels in a plain selector.
pub(crate) fn old_labels(selector: &FieldRef<'_>) -> Vec<String> {
    let labels = selector.entries();
    let warning = |(label, _): &(&str, FieldRef<'_>)| {
        old_label(label).map(|detail| format!("{}: {detail}", selector.path()))
    };
    labels.iter().filter_map(warning).collect()
}

/// Warnings about deprecated labels in a label selector.
pub(crate) fn old_labels_selected(selector: &FieldRef<'_>) -> Vec<String> {
    let mut warnings = old_keys(selector, false);
    for (label, _) in selector.child("matchLabels").entries() {
        let field = selector.child("matchLabels").child(label);
        warnings.extend(old_label(label).map(|detail| format!("{}: {detail}", field.path())));
    }
    warnings
}

/// Warnings about deprecated labels in the topologies of a StorageClass.
pub(crate) fn old_topologies(topologies: &FieldRef<'_>) -> Vec<String> {
    let terms = topologies.items();
    let expressions = terms.iter().flat_map(|term| term.child("matchLabelExpressions").items());
    let keys = expressions.map(|expression| expression.child("key"));
    keys.filter_map(|key| old_label(key.text()).map(|detail| format!("{}: {detail}", key.path())))
        .collect()
}

/// Warnings about deprecated labels and invalid values in match expressions.
pub(crate) fn old_keys(term: &FieldRef<'_>, checks_values: bool) -> Vec<String> {
    let mut warnings = Vec::new();
    for expression in term.child("matchExpressions").items() {
        let key = expression.child("key");
        if let Some(detail) = old_label(key.text()) {
            warnings.push(format!("{}: {} is {detail}", key.path(), key.text()));
        }
        for value in expression.child("values").items().iter().filter(|_| checks_values) {
            for detail in names::label_value(value.text()) {
                warnings.push(format!("{}: {} is invalid, {detail}", value.path(), value.text()));
            }
        }
    }
    warnings
}

fn pod_or_template(metadata: &FieldRef<'_>, spec: &FieldRef<'_>, is_template: bool) -> Vec<String> {
    let annotations = metadata.child("annotations");
    let mut warnings = placement(spec);
    for (name, detail) in OLD_ANNOTATIONS {
        if annotations.child(name).is_set() {
            warnings.push(format!("{}[{name}]: {detail}", annotations.path()));
        }
    }
    warnings.extend(volumes::of_pod(&spec.child("volumes")));
    warn_of_duplicates(spec, &mut warnings);
    warn_of_fractional_bytes(&spec.child("overhead"), &mut warnings);
    let has_profile = spec.descend(&["securityContext", "seccompProfile"]).is_set();
    let seccomp = "seccomp.security.alpha.kubernetes.io/pod";
    if !has_profile && annotations.child(seccomp).is_set() {
        warnings.push(format!("{}[{seccomp}]: {SECCOMP}", annotations.path()));
    }
    for container in all_containers(spec) {
        of_container(&container, &annotations, is_template.then_some(spec), &mut warnings);
    }
    warnings.extend(ports::of_containers(spec));
    let grace = spec.child("terminationGracePeriodSeconds");
    if grace.number_or_zero() < 0 {
        warnings.push(format!(
            "{}: must be >= 0; negative values are invalid and will be treated as 1",
            grace.path()
        ));
    }
    warn_of_affinities(spec, &mut warnings);
    let servers = spec.descend(&["dnsConfig", "nameservers"]).items();
    warnings.extend(servers.iter().filter_map(addresses::warning));
    let aliases = spec.child("hostAliases").items();
    warnings.extend(aliases.iter().filter_map(|alias| addresses::warning(&alias.child("ip"))));
    warnings
}

/// Warnings about node selectors, node affinity and topology spread.
fn placement(spec: &FieldRef<'_>) -> Vec<String> {
    let mut warnings = Vec::new();
    for (label, field) in spec.child("nodeSelector").entries() {
        warnings.extend(old_label(label).map(|detail| format!("{}: {detail}", field.path())));
    }
    let affinity = spec.descend(&["affinity", "nodeAffinity"]);
    for term in affinity.child(REQUIRED).child("nodeSelectorTerms").items() {
        warnings.extend(old_keys(&term, false));
    }
    for term in affinity.child(PREFERRED).items() {
        warnings.extend(old_keys(&term.child("preference"), true));
    }
    for constraint in spec.child("topologySpreadConstraints").items() {
        let key = constraint.child("topologyKey");
        if let Some(detail) = old_label(key.text()) {
            warnings.push(format!("{}: {} is {detail}", key.path(), key.text()));
        }
        warn_of_no_selector(&constraint, &mut warnings);
    }
    warnings
}

fn warn_of_affinities(spec: &FieldRef<'_>, warnings: &mut Vec<String>) {
    for kind in ["podAffinity", "podAntiAffinity"] {
        let affinity = spec.descend(&["affinity", kind]);
        let preferred = affinity.child(PREFERRED).items();
        let preferred = preferred.iter().map(|term| term.child("podAffinityTerm"));
        for term in affinity.child(REQUIRED).items().into_iter().chain(preferred) {
            warn_of_no_selector(&term, warnings);
        }
    }
}

fn warn_of_no_selector(term: &FieldRef<'_>, warnings: &mut Vec<String>) {
    let selector = term.child("labelSelector");
    if !selector.is_set() {
        warnings.push(format!("{}: {NO_SELECTOR}", selector.path()));
    }
}

/// Warnings about duplicate host aliases, and duplicate or unnamed image pull secrets.
fn warn_of_duplicates(spec: &FieldRef<'_>, warnings: &mut Vec<String>) {
    for (list, field) in [("hostAliases", "ip"), ("imagePullSecrets", "name")] {
        let mut seen: HashSet<&str> = HashSet::new();
        for field_ref in spec.child(list).items().iter().map(|item| item.child(field)) {
            if seen.contains(&field_ref.text()) {
                let text = field_ref.text();
                warnings.push(format!("{}: duplicate {field} {text:?}", field_ref.path()));
            }
            seen.insert(field_ref.text());
        }
    }
    for secret in spec.child("imagePullSecrets").items() {
        let name = secret.child("name");
        if name.is_empty() {
            warnings.push(format!("{}: invalid empty name \"\"", name.path()));
        }
    }
}

/// Warnings about a container. `template` is the enclosing spec if that belongs to a template.
fn of_container(
    container: &FieldRef<'_>,
    annotations: &FieldRef<'_>,
    template: Option<&FieldRef<'_>>,
    warnings: &mut Vec<String>,
) {
    let name = container.child("name").text();
    let security = container.child("securityContext");
    let seccomp = ["container.seccomp.security.alpha.kubernetes.io/", name].concat();
    if !security.child("seccompProfile").is_set() && annotations.child(&seccomp).is_set() {
        warnings.push(format!("{}[{seccomp}]: {SECCOMP}", annotations.path()));
    }
    if let Some(spec) = template {
        let key = ["container.apparmor.security.beta.kubernetes.io/", name].concat();
        let old = annotations.child(&key);
        let profile = spec.descend(&["securityContext", "appArmorProfile"]);
        let has_profile_field =
            security.child("appArmorProfile").is_set() || matches_annotation(&profile, &old);
        if old.is_set() && !has_profile_field {
            warnings.push(format!("{}[{key}]: {APPARMOR}", annotations.path()));
        }
    }
    for kind in ["memory", "ephemeral-storage"] {
        for amounts in ["limits", "requests"] {
            warn_of_fraction(&container.descend(&["resources", amounts]), kind, warnings);
        }
    }
    warn_of_hidden_variables(&container.child("env"), warnings);
}

/// Whether the pod-level AppArmor profile equals a container's annotation.
fn matches_annotation(profile: &FieldRef<'_>, annotation: &FieldRef<'_>) -> bool {
    let kind = profile.child("type").text();
    let local = profile.child("localhostProfile").text();
    match annotation.text() {
        "unconfined" => kind == "Unconfined",
        "runtime/default" => kind == "RuntimeDefault",
        text => text
            .strip_prefix("localhost/")
            .is_some_and(|name| kind == "Localhost" && !name.is_empty() && name == local),
    }
}

fn warn_of_fractional_bytes(amounts: &FieldRef<'_>, warnings: &mut Vec<String>) {
    for name in ["memory", "ephemeral-storage"] {
        warn_of_fraction(amounts, name, warnings);
    }
}

/// Warns about a fractional number of bytes.
pub(super) fn warn_of_fraction(amounts: &FieldRef<'_>, name: &str, warnings: &mut Vec<String>) {
    let text = amounts.value()[name].as_str().unwrap_or("");
    if !text.is_empty() && !Quantity::parse(text).is_ok_and(|quantity| quantity.is_whole()) {
        let field = format!("{}[{name}]", amounts.path());
        warnings.push(format!(
            "{field}: fractional byte value \"{text}\" is invalid, must be an integer"
        ));
    }
}

/// Warns about a redefined variable, unless its value refers to the previous one.
fn warn_of_hidden_variables(variables: &FieldRef<'_>, warnings: &mut Vec<String>) {
    let mut seen: HashSet<&str> = HashSet::with_capacity(variables.len());
    for variable in variables.items() {
        let name = variable.child("name").text();
        if seen.insert(name) {
            continue;
        }
        let value = variable.child("value").text();
        let before = format!("$({name})");
        let builds_on = value != before && value.contains(&before);
        if variable.child("valueFrom").is_set() || !builds_on {
            warnings.push(format!(
                "{}: hides previous definition of {name:?}, which may be dropped when using apply",
                variable.path()
            ));
        }
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn pods() {
        let object = json!({"spec": {
            "containers": [{
                "resources": {"limits": {"memory": "1500m", "cpu": "1500m"}},
                "env": [{"name": "A", "value": "1"}, {"name": "A", "value": "$(A)2"}, {"name": "A"}],
            }],
            "nodeSelector": {"beta.kubernetes.io/os": "linux"},
            "topologySpreadConstraints": [{"labelSelector": {}}, {}],
            "imagePullSecrets": [{"name": "a"}, {"name": "a"}],
        }});
        let field = FieldRef::at("spec", &object["spec"]);
        assert_eq!(
            pod(&FieldRef::at("metadata", &object["metadata"]), &field),
            [
                "spec.nodeSelector[beta.kubernetes.io/os]: deprecated since v1.14; use \"kubernetes.io/os\" instead",
                "spec.topologySpreadConstraints[1].labelSelector: a null labelSelector results in matching no pod",
                "spec.imagePullSecrets[1].name: duplicate name \"a\"",
                "spec.containers[0].resources.limits[memory]: fractional byte value \"1500m\" is invalid, must be an integer",
                "spec.containers[0].env[2]: hides previous definition of \"A\", which may be dropped when using apply",
            ]
        );
    }
}
