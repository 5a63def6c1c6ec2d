//! The PodSecurity plugin: enforces the Pod Security Standards selected by namespace labels, and
//! warns about pod templates that violate them.

use std::collections::{BTreeMap, BTreeSet};

use crate::limits::{CHECKED_PODS, CHECKED_PODS_MS};
use mainstay_json::Value;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::{ApiError, FieldError};
use mainstay_podsecurity::{
    BadLabel, Level, LevelVersion, Policy, Version, detailed, evaluate, reasons,
};
use mainstay_runtime::timer;

use super::attempt::{WriteRequest, is_core, is_pod};
use super::pod_security_metrics as metrics;

/// The prefix of audit annotations.
const ANNOTATION: &str = "pod-security.kubernetes.io/";

/// Pods read per page.
const CHUNK: usize = 500;

/// A `PodSecurityConfiguration`.
#[derive(Debug, Clone, Default)]
pub struct PodSecurity {
    /// The levels for namespaces without labels.
    pub defaults: Policy,
    /// Exempt users, namespaces and runtime classes.
    pub users: Vec<String>,
    pub namespaces: Vec<String>,
    pub runtime_classes: Vec<String>,
}

impl PodSecurity {
    /// Reads a configuration; the error says which field is wrong.
    pub fn read(document: &Object) -> Result<PodSecurity, String> {
        let kind = object::text(document, "kind");
        let group = object::text(document, "apiVersion").split('/').next().unwrap_or("");
        if kind != "PodSecurityConfiguration" || group != "pod-security.admission.config.k8s.io" {
            return Err(
                "must be a PodSecurityConfiguration of pod-security.admission.config.k8s.io/v1"
                    .to_owned(),
            );
        }
        let defaults = object::map(document, "defaults").cloned().unwrap_or_default();
        let labels = defaults
            .iter()
            .filter(|(_, value)| *value != "")
            .map(|(field, value)| (format!("pod-security.kubernetes.io/{field}"), value.clone()));
        let labels: Object = labels.collect();
        let (mut defaults, bad) = Policy::of_labels(Some(&labels), Policy::default());
        if let Some(BadLabel { label, value, why }) = bad.first() {
            let field = label.rsplit('/').next().unwrap_or("");
            return Err(format!("defaults.{field}: Invalid value: {value:?}: {why}"));
        }
        // In the configuration, `warn` does not default to `enforce`.
        if !labels.contains_key("pod-security.kubernetes.io/warn") {
            defaults.warn.level = Level::Privileged;
        }
        let exempt = |field: &str| -> Vec<String> {
            let names = object::list_at(document, &["exemptions", field]).iter();
            names.filter_map(Value::as_str).map(str::to_owned).collect()
        };
        Ok(PodSecurity {
            defaults,
            users: exempt("usernames"),
            namespaces: exempt("namespaces"),
            runtime_classes: exempt("runtimeClasses"),
        })
    }

    /// The reason why a pod is exempt, if it is.
    fn exemption(
        &self,
        target: &Target,
        context: &WriteContext,
        spec: &Value,
    ) -> Option<&'static str> {
        if self.namespaces.iter().any(|name| *name == target.namespace) {
            Some("namespace")
        } else if self.users.contains(&context.user.name) {
            Some("user")
        } else {
            self.exempts_class(spec).then_some("runtimeClass")
        }
    }

    fn exempts_class(&self, spec: &Value) -> bool {
        let class = spec["runtimeClassName"].as_str().unwrap_or("");
        !class.is_empty() && self.runtime_classes.iter().any(|one| one == class)
    }
}

/// Enforces the namespace's policy, and records its warnings and audit annotations.
pub(super) async fn check(request: WriteRequest<'_>, new: &Object) -> Result<(), ApiError> {
    let WriteRequest { target, old, context, .. } = request;
    if is_core(target, "namespaces") {
        return match target.subresource.as_str() {
            "" => check_namespace(request, new).await,
            _ => Ok(()),
        };
    }
    let Some((metadata, spec)) = pod_of(target, new) else { return Ok(()) };
    let settings = &request.settings.pod_security;
    let annotate = |name: &str, value: String| {
        context.warnings.annotate(format!("{ANNOTATION}{name}"), value);
    };
    if let Some(reason) = settings.exemption(target, context, spec) {
        metrics::exempted(request);
        annotate("exempt", reason.to_owned());
        return Ok(());
    }
    if old.is_some_and(|old| is_pod(target) && !is_significant(new, old)) {
        return Ok(());
    }
    let policy = policy_of(request, &target.namespace).await;
    let (policy, bad) = policy.inspect_err(|_| metrics::failed(request, true))?;
    if let Some(BadLabel { label, value, why }) = bad.first() {
        metrics::failed(request, false);
        let error = format!("metadata.labels[{label}]: Invalid value: {value:?}: {why}");
        annotate("error", format!("Failed to parse policy: {error}"));
    }
    let violations = |level: LevelVersion| evaluate(in_release(request, level), metadata, spec);
    let found = violations(policy.audit);
    if !found.is_empty() {
        let text = format!("would violate PodSecurity \"{}\": {}", policy.audit, detailed(&found));
        metrics::evaluated(request, "audit", policy.audit, false);
        annotate("audit-violations", text);
    }
    if is_pod(target) {
        annotate("enforce-policy", policy.enforce.to_string());
        let found = violations(policy.enforce);
        metrics::evaluated(request, "enforce", policy.enforce, found.is_empty());
        if !found.is_empty() {
            let cause =
                format!("violates PodSecurity \"{}\": {}", policy.enforce, detailed(&found));
            return Err(ApiError::forbidden(target.resource(), object::name(new), &cause));
        }
    }
    let found = violations(policy.warn);
    if !found.is_empty() {
        let text = format!("would violate PodSecurity \"{}\": {}", policy.warn, detailed(&found));
        metrics::evaluated(request, "warn", policy.warn, false);
        context.warnings.add(text);
    }
    Ok(())
}

/// A server has no checks of a later release than its own, which is also what `latest` means.
fn in_release(request: WriteRequest<'_>, policy: LevelVersion) -> LevelVersion {
    let own = Version::Minor(request.lister.catalog().gates.release().minor().into());
    LevelVersion { version: policy.version.min(own), ..policy }
}

/// The `metadata` and `spec` of the pod or pod template in an object.
fn pod_of<'a>(target: &Target, object: &'a Object) -> Option<(&'a Value, &'a Value)> {
    const IGNORED: [&str; 3] = ["binding", "eviction", "status"];
    let row = &target.entry.resource;
    let subresource = target.subresource.as_str();
    let path: &[&str] = match (row.group.as_str(), row.plural.as_str()) {
        ("", "pods") if IGNORED.contains(&subresource) => return None,
        ("", "pods") => return Some((object.get("metadata")?, object.get("spec")?)),
        _ if !subresource.is_empty() => return None,
        ("", "podtemplates") => &["template"],
        ("", "replicationcontrollers")
        | ("apps", "deployments" | "replicasets" | "statefulsets" | "daemonsets")
        | ("batch", "jobs") => &["spec", "template"],
        ("batch", "cronjobs") => &["spec", "jobTemplate", "spec", "template"],
        _ => return None,
    };
    let template = object::at(object, path)?;
    Some((&template["metadata"], template.get("spec")?))
}

/// Whether a pod update needs evaluation: it changes an image or adds a container.
fn is_significant(new: &Object, old: &Object) -> bool {
    let images = |pod: &Object, field: &str| -> Vec<Value> {
        let containers = object::list_at(pod, &["spec", field]).iter();
        containers.map(|one| one["image"].clone()).collect()
    };
    let ephemeral = |pod: &Object| -> BTreeSet<(String, String)> {
        let containers = object::list_at(pod, &["spec", "ephemeralContainers"]).iter();
        let text = |one: &Value, field: &str| one[field].as_str().unwrap_or("").to_owned();
        containers.map(|one| (text(one, "name"), text(one, "image"))).collect()
    };
    ["containers", "initContainers"].iter().any(|field| images(new, field) != images(old, field))
        || !ephemeral(new).is_subset(&ephemeral(old))
}

async fn policy_of(
    request: WriteRequest<'_>,
    namespace: &str,
) -> Result<(Policy, Vec<BadLabel>), ApiError> {
    let defaults = request.settings.pod_security.defaults;
    let Some(namespace) = request.lister.find("", "namespaces", "", namespace).await? else {
        return Err(ApiError::internal(format!("failed to lookup namespace \"{namespace}\"")));
    };
    Ok(Policy::of_labels(object::labels(&namespace), defaults))
}

/// Validates a namespace's labels, and warns about existing pods that violate a stricter level.
async fn check_namespace(request: WriteRequest<'_>, new: &Object) -> Result<(), ApiError> {
    let WriteRequest { target, old, context, .. } = request;
    let settings = &request.settings.pod_security;
    let labels = object::labels(new);
    let (policy, bad) = Policy::of_labels(labels, settings.defaults);
    let before = old.map(|old| Policy::of_labels(object::labels(old), settings.defaults));
    if !bad.is_empty() && before.as_ref().is_none_or(|(_, known)| *known != bad) {
        let error = |one: &BadLabel| {
            let field = format!("metadata.labels[{}]", one.label);
            FieldError::invalid(field, one.value.as_str(), one.why)
        };
        let errors: Vec<FieldError> = bad.iter().map(error).collect();
        return Err(ApiError::invalid(target.entry.named_kind(), object::name(new), &errors));
    }
    let name = object::name(new);
    let is_stricter = before.as_ref().is_none_or(|(before, _)| {
        let new = policy.enforce;
        let old = before.enforce;
        new != old
            && new.level != Level::Privileged
            && (new.version != old.version || new.level > old.level)
    });
    if !is_stricter {
        return Ok(());
    }
    if settings.namespaces.iter().any(|one| one == name) {
        let warning = policy.exemption_warning(name, labels, &settings.defaults);
        warning.into_iter().for_each(|text| context.warnings.add(text));
    } else if old.is_some() {
        for text in violations_in(request, name, policy.enforce).await? {
            context.warnings.add(text);
        }
    }
    Ok(())
}

/// Warnings about the existing pods that violate a level. The number of checked pods is bounded, so
/// one pod per controller is checked first.
async fn violations_in(
    request: WriteRequest<'_>,
    namespace: &str,
    policy: LevelVersion,
) -> Result<Vec<String>, ApiError> {
    let Some(entry) = request.lister.catalog().entry("", "v1", "pods") else {
        return Ok(Vec::new());
    };
    let settings = &request.settings.pod_security;
    let deadline_ms = timer::monotonic_ms() + CHECKED_PODS_MS;
    let mut start = Vec::new();
    let mut findings = Findings::default();
    let mut controllers = BTreeSet::new();
    let mut same_controller = Vec::new();
    let mut total = 0;
    loop {
        let page = request.lister.page(entry, namespace, &start, CHUNK).await?;
        for item in &page.items {
            let pod = request.lister.object(entry, &item.load())?;
            if settings.exempts_class(pod.get("spec").unwrap_or(&Value::Null)) {
                continue;
            }
            total += 1;
            if controller(&pod).is_some_and(|uid| !controllers.insert(uid)) {
                if same_controller.len() < CHECKED_PODS {
                    same_controller.push(pod);
                }
            } else if findings.checked < CHECKED_PODS {
                findings.look_at(&pod, in_release(request, policy));
            }
        }
        let is_late = timer::monotonic_ms() > deadline_ms;
        let Some(next) = page.next_key() else { break };
        if is_late {
            total += page.remaining;
            break;
        }
        start = next;
    }
    for pod in same_controller {
        if findings.checked >= CHECKED_PODS || timer::monotonic_ms() > deadline_ms {
            break;
        }
        findings.look_at(&pod, in_release(request, policy));
    }
    Ok(findings.warnings(namespace, policy, total))
}

fn controller(pod: &Object) -> Option<String> {
    let owners = object::list_at(pod, &["metadata", "ownerReferences"]).iter();
    let mut controllers = owners.filter(|owner| owner["controller"] == true);
    controllers.next().map(|owner| owner["uid"].as_str().unwrap_or("").to_owned())
}

/// The violations of the checked pods.
#[derive(Default)]
struct Findings {
    checked: usize,
    /// By violation: the first pod by name, and the number of pods.
    pods: BTreeMap<String, (String, usize)>,
}

impl Findings {
    fn look_at(&mut self, pod: &Object, policy: LevelVersion) {
        self.checked += 1;
        let part = |name: &str| pod.get(name).unwrap_or(&Value::Null);
        let found = evaluate(policy, part("metadata"), part("spec"));
        if found.is_empty() {
            return;
        }
        let name = object::name(pod);
        let known = self.pods.entry(reasons(&found)).or_insert_with(|| (name.to_owned(), 0));
        known.1 += 1;
        if name < known.0.as_str() {
            known.0 = name.to_owned();
        }
    }

    fn warnings(&self, namespace: &str, policy: LevelVersion, total: usize) -> Vec<String> {
        let mut warnings = Vec::new();
        if self.checked < total {
            warnings.push(format!(
                "new PodSecurity enforce level only checked against the first {} of {total} existing pods",
                self.checked
            ));
        }
        if !self.pods.is_empty() {
            warnings.push(format!(
                "existing pods in namespace \"{namespace}\" violate the new PodSecurity enforce level \"{policy}\""
            ));
        }
        let describe = |(reasons, (first, count)): (&String, &(String, usize))| match count {
            1 => format!("{first}: {reasons}"),
            2 => format!("{first} (and 1 other pod): {reasons}"),
            _ => format!("{first} (and {} other pods): {reasons}", count - 1),
        };
        let mut of_pods: Vec<String> = self.pods.iter().map(describe).collect();
        of_pods.sort();
        warnings.extend(of_pods);
        warnings
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn equal_violations_share_a_warning() {
        let mut findings = Findings::default();
        let policy = LevelVersion { level: Level::Baseline, ..LevelVersion::PRIVILEGED };
        for (name, spec) in [
            ("b", json!({"hostNetwork": true})),
            ("a", json!({"hostNetwork": true})),
            ("c", json!({"hostNetwork": true})),
            ("d", json!({"hostPID": true, "volumes": [{"name": "v", "hostPath": {}}]})),
            ("e", json!({})),
        ] {
            findings
                .look_at(&into_object(json!({"metadata": {"name": name}, "spec": spec})), policy);
        }
        assert_eq!(
            findings.warnings("ns", policy, 6),
            [
                "new PodSecurity enforce level only checked against the first 5 of 6 existing pods",
                "existing pods in namespace \"ns\" violate the new PodSecurity enforce level \"baseline:latest\"",
                "a (and 2 other pods): host namespaces",
                "d: host namespaces, hostPath volumes",
            ]
        );
    }

    #[test]
    fn only_images_and_containers_matter_later() {
        let pod = |spec: Value| into_object(json!({"spec": spec}));
        let old = pod(json!({"containers": [{"image": "a"}]}));
        for (new, expected) in [
            (json!({"containers": [{"image": "a"}], "hostNetwork": true}), false),
            (json!({"containers": [{"image": "b"}]}), true),
            (json!({"containers": [{"image": "a"}], "ephemeralContainers": [{"name": "e"}]}), true),
        ] {
            assert_eq!(is_significant(&pod(new), &old), expected);
        }
    }

    #[test]
    fn configurations_are_read() {
        let document = |defaults: Value| {
            into_object(json!({
                "apiVersion": "pod-security.admission.config.k8s.io/v1",
                "kind": "PodSecurityConfiguration",
                "defaults": defaults, "exemptions": {"usernames": ["root"]},
            }))
        };
        let read = PodSecurity::read(&document(json!({"enforce": "baseline", "warn": ""})));
        let read = read.expect("a good one");
        assert_eq!(read.defaults.enforce.to_string(), "baseline:latest");
        assert_eq!(read.defaults.warn.to_string(), "privileged:latest");
        assert_eq!(read.users, ["root"]);
        let error = PodSecurity::read(&document(json!({"enforce-version": "1"}))).unwrap_err();
        assert!(error.starts_with("defaults.enforce-version: Invalid value: \"1\""), "{error}");
    }
}
