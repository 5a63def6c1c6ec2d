//! Validation of containers.

use std::collections::HashSet;

use mainstay_json::Value;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{feature, names};

use super::field_ref::{Errors, FieldRef};
use super::volumes::Volumes;
use super::{common, compute, environment, pod_spec, security};
use crate::Features;
use crate::changes;

pub(crate) const PROTOCOLS: [&str; 3] = ["SCTP", "TCP", "UDP"];
const RULES_OF_SIDECAR: &str =
    "restartPolicyRules are not allowed for init containers with restart policy Always";
const RULES_WITHOUT_POLICY: &str = "must specify restartPolicy when restart rules are used";
const FORBIDDEN_FOR_INIT: &str = "may not be set for init containers without restartPolicy=Always";
const LINUX_SIGNALS: &str = "ABRT ALRM BUS CHLD CLD CONT FPE HUP ILL INT IO IOT KILL PIPE POLL PROF PWR QUIT RTMAX RTMIN SEGV STKFLT STOP SYS TERM TRAP TSTP TTIN TTOU URG USR1 USR2 VTALRM WINCH XCPU XFSZ";
const MAX_RESTART_RULES: usize = 20;
const MAX_EXIT_CODES: usize = 255;

/// The parts of a pod that the validation of its containers depends on.
pub(crate) struct Pod<'a> {
    pub volumes: Volumes,
    pub claims: Vec<&'a str>,
    pub grace_seconds: Option<i64>,
    pub restart_policy: &'a str,
    pub host_users: bool,
}

/// All containers of a pod: init, regular, then ephemeral.
pub(crate) fn all_containers<'a>(spec: &FieldRef<'a>) -> Vec<FieldRef<'a>> {
    let lists = ["initContainers", "containers", "ephemeralContainers"];
    lists.iter().flat_map(|list| spec.child(list).items()).collect()
}

pub(crate) fn containers(
    field: &FieldRef<'_>,
    pod: &Pod<'_>,
    errors: &mut Errors,
    features: &Features,
) {
    if field.is_empty() {
        errors.push(field.required(""));
        return;
    }
    let mut seen: HashSet<&str> = HashSet::new();
    for container in field.items() {
        common_rules(&container, pod, errors, features);
        let name = container.child("name");
        if !seen.insert(name.text()) {
            errors.push(name.duplicate_of(name.text()));
        }
        lifecycle_and_probes(&container, pod, errors);
        restart_policy(&container, errors, features);
    }
    host_ports(&field.items(), errors);
}

pub(crate) fn init_containers(
    field_ref: &FieldRef<'_>,
    others: &FieldRef<'_>,
    pod: &Pod<'_>,
    errors: &mut Errors,
    features: &Features,
) {
    let mut seen: HashSet<&str> =
        others.items().iter().map(|one| one.child("name").text()).collect();
    for container in field_ref.items() {
        common_rules(&container, pod, errors, features);
        let policy = container.child("restartPolicy");
        let rules = container.child("restartPolicyRules");
        if policy.text() == "Always"
            && !rules.is_empty()
            && !features.has(feature!(RestartAllContainersOnContainerExits))
        {
            errors.push(rules.forbidden(RULES_OF_SIDECAR));
        } else if policy.is_set() {
            restart_policy(&container, errors, features);
        } else if !rules.is_empty() {
            errors.push(policy.required(RULES_WITHOUT_POLICY));
        }
        let name = container.child("name");
        if seen.contains(&name.text()) {
            errors.push(name.duplicate_of(name.text()));
        } else if !name.is_empty() {
            seen.insert(name.text());
        }
        // kube-apiserver reports each init container's ports at index 0.
        host_ports(&[container.with_path(format!("{}[0]", field_ref.path()))], errors);
        if container.child("restartPolicy").text() == "Always" {
            lifecycle_and_probes(&container, pod, errors);
            continue;
        }
        for field in ["lifecycle", "livenessProbe", "readinessProbe", "startupProbe"] {
            let field_ref = container.child(field);
            if field_ref.is_set() {
                errors.push(field_ref.forbidden(FORBIDDEN_FOR_INIT));
            }
        }
        for policy in container.child("resizePolicy").items() {
            let restart = policy.child("restartPolicy");
            if restart.text() == "RestartContainer"
                && features.includes(changes::INIT_RESIZE_POLICY)
            {
                let detail = "must not be set to 'RestartContainer' for non-sidecar initContainers";
                errors.push(restart.invalid(detail));
            }
        }
    }
}

/// Fields that an ephemeral container cannot set.
const FORBIDDEN_FOR_EPHEMERAL: [&str; 9] = [
    "ports",
    "resources",
    "resizePolicy",
    "restartPolicy",
    "restartPolicyRules",
    "livenessProbe",
    "readinessProbe",
    "startupProbe",
    "lifecycle",
];

pub(crate) fn ephemeral_containers(
    field_ref: &FieldRef<'_>,
    spec: &FieldRef<'_>,
    pod: &Pod<'_>,
    errors: &mut Errors,
    features: &Features,
) {
    let fixed = ["containers", "initContainers"];
    let others: Vec<FieldRef<'_>> =
        fixed.iter().flat_map(|field| spec.child(field).items()).collect();
    let other_names: HashSet<&str> = others.iter().map(|one| one.child("name").text()).collect();
    let mut seen = other_names.clone();
    for container in field_ref.items() {
        common_rules(&container, pod, errors, features);
        let name = container.child("name");
        if !seen.insert(name.text()) {
            errors.push(name.duplicate_of(name.text()));
        }
        pod_spec::trimmed_image(&container, errors);
        let target = container.child("targetContainerName");
        if !target.is_empty() && !other_names.contains(&target.text()) {
            errors.push(target.not_found());
        }
        let detail = "cannot be set for an Ephemeral Container";
        for field in FORBIDDEN_FOR_EPHEMERAL {
            let own = container.child(field);
            let by_value = field == "resources";
            if own.is_set() && !(by_value && own.is_empty()) {
                errors.push(own.forbidden(detail));
            }
        }
        for mount in container.child("volumeMounts").items() {
            for field in ["subPath", "subPathExpr"] {
                if !mount.child(field).is_empty() {
                    errors.push(mount.child(field).forbidden(detail));
                }
            }
        }
    }
}

fn common_rules(container: &FieldRef<'_>, pod: &Pod<'_>, errors: &mut Errors, features: &Features) {
    common::required_name(&container.child("name"), names::dns_label, errors);
    common::required(&container.child("image"), errors);
    let policies = ["File", "FallbackToLogsOnError"];
    common::one_of(&container.child("terminationMessagePolicy"), &policies, errors);
    ports(&container.child("ports"), errors);
    environment::variables(&container.child("env"), errors, features);
    environment::env_from(&container.child("envFrom"), errors);
    pod.volumes.mounts(container, errors);
    pod.volumes.devices(container, errors);
    let policies = ["Always", "IfNotPresent", "Never"];
    common::one_of(&container.child("imagePullPolicy"), &policies, errors);
    compute::container_requirements(&container.child("resources"), &pod.claims, errors);
    resize_policy(&container.child("resizePolicy"), pod, errors);
    security::container(&container.child("securityContext"), pod.host_users, errors, features);
}

fn ports(field: &FieldRef<'_>, errors: &mut Errors) {
    let mut seen: HashSet<&str> = HashSet::new();
    for port in field.items() {
        let name = port.child("name");
        if !name.is_empty() {
            let before = errors.len();
            common::named(&name, common::port_name, errors);
            if errors.len() == before && !seen.insert(name.text()) {
                errors.push(name.duplicate());
            }
        }
        let number = port.child("containerPort");
        match number.number_or_zero() {
            0 => errors.push(number.required("")),
            _ => common::port_number(&number, errors),
        }
        if port.child("hostPort").number_or_zero() != 0 {
            common::port_number(&port.child("hostPort"), errors);
        }
        common::one_of(&port.child("protocol"), &PROTOCOLS, errors);
    }
}

/// Host ports must be unique across containers.
fn host_ports(containers: &[FieldRef<'_>], errors: &mut Errors) {
    let mut seen: HashSet<String> = HashSet::new();
    for port in containers.iter().flat_map(|container| container.child("ports").items()) {
        let number = port.child("hostPort").number_or_zero();
        if number == 0 {
            continue;
        }
        let address = port.child("hostIP").text();
        let key = format!("{}/{address}/{number}", port.child("protocol").text());
        if let Some(key) = seen.replace(key) {
            errors.push(port.child("hostPort").duplicate_of(key));
        }
    }
}

fn resize_policy(field: &FieldRef<'_>, pod: &Pod<'_>, errors: &mut Errors) {
    let mut seen: HashSet<&str> = HashSet::new();
    for policy in field.items() {
        let resource = policy.child("resourceName").text();
        if !seen.insert(resource) {
            errors.push(policy.duplicate_of(resource));
        }
        let restart = policy.child("restartPolicy");
        common::one_of(
            &policy.child("resourceName").with_path(field.path()),
            &["cpu", "memory"],
            errors,
        );
        let policies = ["NotRequired", "RestartContainer"];
        common::one_of(&restart.with_path(field.path()), &policies, errors);
        if pod.restart_policy == "Never" && restart.text() != "NotRequired" {
            let detail = "must be 'NotRequired' when pod `restartPolicy` is 'Never'";
            errors.push(field.invalid_as(restart.text(), detail));
        }
    }
}

fn restart_policy(container: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let policy = container.child("restartPolicy");
    let rules = container.child("restartPolicyRules");
    if policy.is_set() {
        common::listed(&policy, &["Always", "Never", "OnFailure"], errors);
    } else if !rules.is_empty() {
        errors.push(policy.required(RULES_WITHOUT_POLICY));
    }
    if rules.len() > MAX_RESTART_RULES {
        errors.push(rules.too_many(MAX_RESTART_RULES));
    }
    for rule in rules.items() {
        let actions: &[&str] = if features.has(feature!(RestartAllContainersOnContainerExits)) {
            &["Restart", "RestartAllContainers"]
        } else {
            &["Restart"]
        };
        common::listed(&rule.child("action"), actions, errors);
        let codes = rule.child("exitCodes");
        if !codes.is_set() {
            errors.push(codes.required("must be specified"));
            continue;
        }
        common::listed(&codes.child("operator"), &["In", "NotIn"], errors);
        if codes.child("values").len() > MAX_EXIT_CODES {
            errors.push(codes.child("values").too_many(MAX_EXIT_CODES));
        }
    }
}

fn lifecycle_and_probes(container: &FieldRef<'_>, pod: &Pod<'_>, errors: &mut Errors) {
    for hook in ["postStart", "preStop"] {
        let hook = container.descend(&["lifecycle", hook]);
        if hook.is_set() {
            handler(&hook, pod, errors);
        }
    }
    for (name, succeeds_once) in
        [("livenessProbe", true), ("readinessProbe", false), ("startupProbe", true)]
    {
        let field = container.child(name);
        if field.is_set() {
            probe(&field, succeeds_once, pod, errors);
        }
    }
}

fn probe(field_ref: &FieldRef<'_>, succeeds_once: bool, pod: &Pod<'_>, errors: &mut Errors) {
    handler(field_ref, pod, errors);
    for field in [
        "initialDelaySeconds",
        "timeoutSeconds",
        "periodSeconds",
        "successThreshold",
        "failureThreshold",
    ] {
        common::non_negative(&field_ref.child(field), errors);
    }
    let grace = field_ref.child("terminationGracePeriodSeconds");
    if grace.number().is_some_and(|seconds| seconds <= 0) {
        errors.push(grace.invalid("must be greater than 0"));
    }
    if grace.is_set() && !succeeds_once {
        errors.push(grace.invalid("must not be set for readinessProbes"));
    }
    let threshold = field_ref.child("successThreshold");
    if succeeds_once && threshold.number_or_zero() != 1 {
        errors.push(threshold.invalid_number("must be 1"));
    }
}

/// A probe or lifecycle hook must have exactly one handler.
fn handler(field: &FieldRef<'_>, pod: &Pod<'_>, errors: &mut Errors) {
    let mut count = 0;
    for name in ["exec", "httpGet", "tcpSocket", "grpc", "sleep"] {
        let action = field.child(name);
        if !action.is_set() {
            continue;
        }
        count += 1;
        if count > 1 {
            errors.push(action.forbidden("may not specify more than 1 handler type"));
            continue;
        }
        match name {
            "exec" => common::required(&action.child("command"), errors),
            "httpGet" => http_get(&action, errors),
            "tcpSocket" => common::port_number_or_name(&action.child("port"), errors),
            "grpc" => {
                common::port_number(&action.child("port"), errors);
                common::one_of_if_set(&action.child("mode"), &["Plaintext", "TLS"], errors);
            }
            _ => sleep(&action, pod, errors),
        }
    }
    if count == 0 {
        errors.push(field.required("must specify a handler type"));
    }
}

fn http_get(field: &FieldRef<'_>, errors: &mut Errors) {
    common::required(&field.child("path"), errors);
    common::port_number_or_name(&field.child("port"), errors);
    common::listed(&field.child("scheme"), &["HTTP", "HTTPS"], errors);
    let protocol = field.child("protocol");
    common::one_of_if_set(&protocol, &["HTTP1", "HTTP2"], errors);
    if protocol.text() == "HTTP2" && field.child("scheme").text() != "HTTP" {
        errors.push(protocol.invalid("is only supported with HTTP (H2C)"));
    } else if protocol.text() == "HTTP2" && !field.child("host").is_empty() {
        errors.push(field.child("host").invalid("must be empty when `protocol` is \"HTTP2\""));
    }
    let headers = field.child("httpHeaders");
    for header in headers.items() {
        common::named(&header.child("name").with_path(headers.path()), common::header_name, errors);
    }
}

fn sleep(field: &FieldRef<'_>, pod: &Pod<'_>, errors: &mut Errors) {
    let Some(grace) = pod.grace_seconds else { return };
    let seconds = field.child("seconds").number_or_zero();
    if seconds < 0 || seconds > grace {
        let detail =
            format!("must be non-negative and less than terminationGracePeriodSeconds ({grace})");
        errors.push(FieldError::invalid(field.path(), Value::from(seconds), detail));
    }
}

/// Validates the stop signals of a pod's containers, which depend on its operating system.
pub(super) fn stop_signals(spec: &FieldRef<'_>, errors: &mut Errors) {
    let lists =
        ["containers", "initContainers"].iter().filter_map(|list| spec.value()[*list].as_array());
    if lists.flatten().all(|container| container["lifecycle"]["stopSignal"].is_null()) {
        return;
    }
    let os = spec.child("os");
    let mut supported: Vec<String> = match os.child("name").text() {
        "windows" => vec!["SIGKILL".to_owned(), "SIGTERM".to_owned()],
        _ => LINUX_SIGNALS
            .split(' ')
            .map(|name| format!("SIG{name}"))
            .chain((1..=15).map(|offset| format!("SIGRTMIN+{offset}")))
            .chain((1..=14).map(|offset| format!("SIGRTMAX-{offset}")))
            .collect(),
    };
    supported.sort_unstable();
    let supported: Vec<&str> = supported.iter().map(String::as_str).collect();
    for container in
        ["containers", "initContainers"].iter().flat_map(|list| spec.child(list).items())
    {
        let signal = container.descend(&["lifecycle", "stopSignal"]);
        if signal.is_set() && !os.is_set() {
            errors
                .push(signal.forbidden("may not be set for containers with empty `spec.os.name`"));
        } else {
            common::one_of_if_set(&signal, &supported, errors);
        }
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    fn fields(list: Value) -> Vec<String> {
        let pod = Pod {
            volumes: Volumes::default(),
            claims: Vec::new(),
            grace_seconds: Some(30),
            restart_policy: "Always",
            host_users: true,
        };
        let mut errors = Errors::new();
        containers(&FieldRef::at("c", &list), &pod, &mut errors, &Features::default());
        errors.into_iter().map(|error| error.field).collect()
    }

    #[test]
    fn containers_are_checked() {
        let with = |more: Value| {
            let mut one = json!({
                "name": "c", "image": "i", "imagePullPolicy": "Always",
                "terminationMessagePolicy": "File",
            });
            let more = more.as_object().cloned().unwrap_or_default();
            one.as_object_mut().unwrap().extend(more);
            one
        };
        for (list, expected) in [
            (json!([]), &["c"][..]),
            (json!([with(json!({}))]), &[]),
            (json!([with(json!({})), with(json!({}))]), &["c[1].name"]),
            (json!([with(json!({"image": ""}))]), &["c[0].image"]),
            (
                json!([with(json!({"ports": [{}]}))]),
                &["c[0].ports[0].containerPort", "c[0].ports[0].protocol"],
            ),
            (
                json!([with(json!({"livenessProbe": {}}))]),
                &["c[0].livenessProbe", "c[0].livenessProbe.successThreshold"],
            ),
            (
                json!([with(json!({"lifecycle": {"preStop": {"sleep": {"seconds": 31}}}}))]),
                &["c[0].lifecycle.preStop.sleep"],
            ),
            (
                json!([with(json!({"volumeMounts": [{"name": "v", "mountPath": "/a"}]}))]),
                &["c[0].volumeMounts[0].name"],
            ),
            (json!([with(json!({"restartPolicy": "X"}))]), &["c[0].restartPolicy"]),
        ] {
            assert_eq!(fields(list.clone()), expected, "{list}");
        }
    }

    #[test]
    fn stop_signals_depend_on_the_operating_system() {
        for (os, signal, is_valid) in [
            (json!({"name": "linux"}), "SIGRTMIN+3", true),
            (json!({"name": "linux"}), "SIGNONE", false),
            (json!({"name": "windows"}), "SIGUSR1", false),
            (json!(null), "SIGTERM", false),
        ] {
            let spec = json!({"os": os, "containers": [{"lifecycle": {"stopSignal": signal}}]});
            let mut errors = Errors::new();
            stop_signals(&FieldRef::at("spec", &spec), &mut errors);
            assert_eq!(errors.is_empty(), is_valid, "{spec}");
        }
    }
}
