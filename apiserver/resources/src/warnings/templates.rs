//! Warnings about Pods and pod templates.

use mainstay_machinery::names;
use mainstay_machinery::schema::quantity::Quantity;

use super::{ports, volumes};
use crate::rules::addresses;
use crate::rules::containers::all_containers;
use crate::rules::place::Place;

const NO_SELECTOR: &str = "a null labelSelector results in matching no pod";
const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
const PREFERRED: &str = "preferredDuringSchedulingIgnoredDuringExecution";
const SECCOMP: &str = "non-functional in v1.27+; use the \"seccompProfile\" field instead";
const APPARMOR: &str = "deprecated since v1.30; use the \"appArmorProfile\" field instead";

/// Deprecated node labels and their warnings.
const OLD_LABELS: [(&str, &str); 7] = [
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

pub(super) fn template(template: &Place<'_>) -> Vec<String> {
    pod_or_template(&template.child("metadata"), &template.child("spec"), true)
}

pub(super) fn pod(metadata: &Place<'_>, spec: &Place<'_>) -> Vec<String> {
    pod_or_template(metadata, spec, false)
}

fn old_label(label: &str) -> Option<&'static str> {
    OLD_LABELS.iter().find(|(name, _)| *name == label).map(|(_, why)| *why)
}

/// Warnings about deprecated labels in a plain selector.
pub(super) fn old_labels(selector: &Place<'_>) -> Vec<String> {
    let labels = selector.entries();
    let warning = |(label, _): &(&str, Place<'_>)| {
        old_label(label).map(|why| format!("{}: {why}", selector.path()))
    };
    labels.iter().filter_map(warning).collect()
}

/// Warnings about deprecated labels in a label selector.
pub(super) fn old_labels_selected(selector: &Place<'_>) -> Vec<String> {
    let mut warnings = old_keys(selector, false);
    for (label, _) in selector.child("matchLabels").entries() {
        let place = selector.child("matchLabels").child(label);
        warnings.extend(old_label(label).map(|why| format!("{}: {why}", place.path())));
    }
    warnings
}

/// Warnings about deprecated labels in the topologies of a StorageClass.
pub(super) fn old_topologies(topologies: &Place<'_>) -> Vec<String> {
    let terms = topologies.items();
    let expressions = terms.iter().flat_map(|term| term.child("matchLabelExpressions").items());
    let keys = expressions.map(|expression| expression.child("key"));
    keys.filter_map(|key| old_label(key.text()).map(|why| format!("{}: {why}", key.path())))
        .collect()
}

/// Warnings about deprecated labels and invalid values in match expressions.
pub(super) fn old_keys(term: &Place<'_>, checks_values: bool) -> Vec<String> {
    let mut warnings = Vec::new();
    for expression in term.child("matchExpressions").items() {
        let key = expression.child("key");
        if let Some(why) = old_label(key.text()) {
            warnings.push(format!("{}: {} is {why}", key.path(), key.text()));
        }
        for value in expression.child("values").items().iter().filter(|_| checks_values) {
            for why in names::label_value(value.text()) {
                warnings.push(format!("{}: {} is invalid, {why}", value.path(), value.text()));
            }
        }
    }
    warnings
}

fn pod_or_template(metadata: &Place<'_>, spec: &Place<'_>, is_template: bool) -> Vec<String> {
    let annotations = metadata.child("annotations");
    let mut warnings = placement(spec);
    for (name, why) in OLD_ANNOTATIONS {
        if annotations.child(name).is_set() {
            warnings.push(format!("{}[{name}]: {why}", annotations.path()));
        }
    }
    warnings.extend(volumes::of_pod(&spec.child("volumes")));
    warn_of_doubles(spec, &mut warnings);
    warn_of_parts_of_bytes(&spec.child("overhead"), &mut warnings);
    let has_profile = spec.below(&["securityContext", "seccompProfile"]).is_set();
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
    let servers = spec.below(&["dnsConfig", "nameservers"]).items();
    warnings.extend(servers.iter().filter_map(addresses::warning));
    let aliases = spec.child("hostAliases").items();
    warnings.extend(aliases.iter().filter_map(|alias| addresses::warning(&alias.child("ip"))));
    warnings
}

/// Warnings about node selectors, node affinity and topology spread.
fn placement(spec: &Place<'_>) -> Vec<String> {
    let mut warnings = Vec::new();
    for (label, place) in spec.child("nodeSelector").entries() {
        warnings.extend(old_label(label).map(|why| format!("{}: {why}", place.path())));
    }
    let affinity = spec.below(&["affinity", "nodeAffinity"]);
    for term in affinity.child(REQUIRED).child("nodeSelectorTerms").items() {
        warnings.extend(old_keys(&term, false));
    }
    for term in affinity.child(PREFERRED).items() {
        warnings.extend(old_keys(&term.child("preference"), true));
    }
    for constraint in spec.child("topologySpreadConstraints").items() {
        let key = constraint.child("topologyKey");
        if let Some(why) = old_label(key.text()) {
            warnings.push(format!("{}: {} is {why}", key.path(), key.text()));
        }
        warn_of_no_selector(&constraint, &mut warnings);
    }
    warnings
}

fn warn_of_affinities(spec: &Place<'_>, warnings: &mut Vec<String>) {
    for kind in ["podAffinity", "podAntiAffinity"] {
        let affinity = spec.below(&["affinity", kind]);
        let preferred = affinity.child(PREFERRED).items();
        let preferred = preferred.iter().map(|term| term.child("podAffinityTerm"));
        for term in affinity.child(REQUIRED).items().into_iter().chain(preferred) {
            warn_of_no_selector(&term, warnings);
        }
    }
}

fn warn_of_no_selector(term: &Place<'_>, warnings: &mut Vec<String>) {
    let selector = term.child("labelSelector");
    if !selector.is_set() {
        warnings.push(format!("{}: {NO_SELECTOR}", selector.path()));
    }
}

/// Warnings about duplicate host aliases, and duplicate or unnamed image pull secrets.
fn warn_of_doubles(spec: &Place<'_>, warnings: &mut Vec<String>) {
    for (list, field) in [("hostAliases", "ip"), ("imagePullSecrets", "name")] {
        let mut seen: Vec<&str> = Vec::new();
        for place in spec.child(list).items().iter().map(|item| item.child(field)) {
            if seen.contains(&place.text()) {
                let text = place.text();
                warnings.push(format!("{}: duplicate {field} {text:?}", place.path()));
            }
            seen.push(place.text());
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
    container: &Place<'_>,
    annotations: &Place<'_>,
    template: Option<&Place<'_>>,
    warnings: &mut Vec<String>,
) {
    let (name, security) = (container.child("name").text(), container.child("securityContext"));
    let seccomp = format!("container.seccomp.security.alpha.kubernetes.io/{name}");
    if !security.child("seccompProfile").is_set() && annotations.child(&seccomp).is_set() {
        warnings.push(format!("{}[{seccomp}]: {SECCOMP}", annotations.path()));
    }
    if let Some(spec) = template {
        let key = format!("container.apparmor.security.beta.kubernetes.io/{name}");
        let old = annotations.child(&key);
        let profile = spec.below(&["securityContext", "appArmorProfile"]);
        let is_told = security.child("appArmorProfile").is_set() || says_same(&profile, &old);
        if old.is_set() && !is_told {
            warnings.push(format!("{}[{key}]: {APPARMOR}", annotations.path()));
        }
    }
    for kind in ["memory", "ephemeral-storage"] {
        for amounts in ["limits", "requests"] {
            warn_of_part(&container.child("resources").child(amounts), kind, warnings);
        }
    }
    warn_of_hidden_variables(&container.child("env"), warnings);
}

/// Whether the pod-level AppArmor profile equals a container's annotation.
fn says_same(profile: &Place<'_>, annotation: &Place<'_>) -> bool {
    let (kind, local) = (profile.child("type").text(), profile.child("localhostProfile").text());
    match annotation.text() {
        "unconfined" => kind == "Unconfined",
        "runtime/default" => kind == "RuntimeDefault",
        text => text
            .strip_prefix("localhost/")
            .is_some_and(|name| kind == "Localhost" && !name.is_empty() && name == local),
    }
}

fn warn_of_parts_of_bytes(amounts: &Place<'_>, warnings: &mut Vec<String>) {
    for name in ["memory", "ephemeral-storage"] {
        warn_of_part(amounts, name, warnings);
    }
}

/// Warns about a fractional number of bytes.
pub(super) fn warn_of_part(amounts: &Place<'_>, name: &str, warnings: &mut Vec<String>) {
    let text = amounts.child(name).text();
    let is_whole = Quantity::parse(text).is_ok_and(|quantity| quantity.is_whole());
    if !text.is_empty() && !is_whole {
        let place = format!("{}[{name}]", amounts.path());
        warnings.push(format!(
            "{place}: fractional byte value \"{text}\" is invalid, must be an integer"
        ));
    }
}

/// Warns about a redefined variable, unless its value refers to the previous one.
fn warn_of_hidden_variables(variables: &Place<'_>, warnings: &mut Vec<String>) {
    let mut seen: Vec<&str> = Vec::new();
    for variable in variables.items() {
        let (name, value) = (variable.child("name").text(), variable.child("value").text());
        if !seen.contains(&name) {
            seen.push(name);
            continue;
        }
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
        let place = Place::at("spec", &object["spec"]);
        assert_eq!(
            pod(&Place::at("metadata", &object["metadata"]), &place),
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
