//! The PodResizeValidator and NodeDeclaredFeatureValidator plugins: reject a pod update that its
//! node cannot carry out.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::quantity::Quantity;
use mainstay_machinery::status::ApiError;

use super::attempt::WriteRequest;
use super::requests::of_pod;

/// The pod's node, if the update changes the pod's spec.
async fn node_of(
    attempt: WriteRequest<'_>,
    pod: &Object,
) -> Result<Option<std::rc::Rc<Object>>, ApiError> {
    let name = object::text_at(pod, &["spec", "nodeName"]);
    let generation = |pod: &Object| object::integer_at(pod, &["metadata", "generation"]);
    if name.is_empty() || attempt.old.is_none_or(|old| generation(old) == generation(pod)) {
        return Ok(None);
    }
    match attempt.lister.find("", "nodes", "", name).await? {
        Some(node) => Ok(Some(node)),
        None => Err(attempt.forbidden(pod, &format!("node \"{name}\" not found"))),
    }
}

pub(super) async fn check_room(attempt: WriteRequest<'_>, pod: &Object) -> Result<(), ApiError> {
    if !attempt.is_subresource("", "pods", "resize") {
        return Ok(());
    }
    let Some(node) = node_of(attempt, pod).await? else { return Ok(()) };
    let Some((reason, cause)) = problem(pod, &node) else { return Ok(()) };
    let error = attempt.forbidden(pod, &reason);
    let mut details = error.status().details.clone().unwrap_or_default();
    details.insert("causes", mainstay_json::json!([{"reason": cause}]));
    Err(error.with_details(details))
}

/// Why the node cannot satisfy the pod's requests, and the type of the cause.
fn problem(pod: &Object, node: &Object) -> Option<(String, &'static str)> {
    let system = object::text_at(node, &["metadata", "labels", "kubernetes.io/os"]);
    if !matches!(system, "" | "linux") {
        let name = object::name(node);
        let reason =
            format!("pod resize is only supported on linux nodes, node \"{name}\" is \"{system}\"");
        return Some((reason, "UnsupportedPlatform"));
    }
    let requests = of_pod(pod, "requests");
    let amount = |text: &str| Quantity::parse(text).ok();
    let missing: Vec<String> = [("cpu", 1000.0), ("memory", 1.0)]
        .into_iter()
        .filter_map(|(name, unit)| {
            let text = object::text_at(node, &["status", "allocatable", name]);
            let requested = requests.get(name)?;
            let allocatable = amount(text).or_else(|| amount("0"))?;
            let scaled = |amount: &Quantity| (amount.to_f64() * unit).ceil();
            requested.compare(&allocatable).is_gt().then(|| {
                format!(
                    "{name}, requested: {}, allocatable: {}",
                    scaled(requested),
                    scaled(&allocatable)
                )
            })
        })
        .collect();
    let reason = format!("node didn't have enough allocatable resources: {}", missing.join("; "));
    (!missing.is_empty()).then_some((reason, "NodeCapacity"))
}

pub(super) async fn check_features(
    attempt: WriteRequest<'_>,
    pod: &Object,
) -> Result<(), ApiError> {
    let Some(old) = attempt.old else { return Ok(()) };
    if !attempt.is_resource("", "pods") && !attempt.is_subresource("", "pods", "resize") {
        return Ok(());
    }
    let needed = features(pod, old);
    if needed.is_empty() {
        return Ok(());
    }
    let Some(node) = node_of(attempt, pod).await? else { return Ok(()) };
    let declared = object::list_at(&node, &["status", "declaredFeatures"]);
    let missing: Vec<&str> =
        needed.into_iter().filter(|one| !declared.iter().any(|own| own == one)).collect();
    if missing.is_empty() {
        return Ok(());
    }
    let missing = missing.join(", ");
    let node = object::name(&node);
    let reason = format!(
        "pod update requires features {missing} which are not available on node \"{node}\""
    );
    Err(attempt.forbidden(pod, &reason))
}

/// The kubelet features that an update requires.
fn features(pod: &Object, old: &Object) -> Vec<&'static str> {
    let of_all = |pod: &Object| object::at(pod, &["spec", "resources"]).cloned();
    let of_first = |pod: &Object| -> Vec<Value> {
        let containers = object::list_at(pod, &["spec", "initContainers"]).iter();
        let passing = containers.filter(|one| one["restartPolicy"] != "Always");
        passing.map(|one| one["resources"].clone()).collect()
    };
    let mut needed = Vec::new();
    if !object::same(of_all(pod).as_ref(), of_all(old).as_ref()) {
        needed.push("InPlacePodLevelResourcesVerticalScaling");
    }
    if of_first(pod) != of_first(old) {
        needed.push("InPlacePodVerticalScalingInitContainers");
    }
    needed
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn resize_must_fit_the_node() {
        let pod = into_object(json!({"spec": {"containers": [
            {"resources": {"requests": {"cpu": "1500m", "memory": "1Ki"}}}]}}));
        let node = |cpu: &str, system: &str| {
            into_object(json!({
                "metadata": {"name": "n", "labels": {"kubernetes.io/os": system}},
                "status": {"allocatable": {"cpu": cpu, "memory": "1Gi"}},
            }))
        };
        assert_eq!(problem(&pod, &node("2", "linux")), None);
        let reason = "node didn't have enough allocatable resources: cpu, requested: 1500, allocatable: 1000";
        assert_eq!(problem(&pod, &node("1", "linux")), Some((reason.to_owned(), "NodeCapacity")));
        let reason = "pod resize is only supported on linux nodes, node \"n\" is \"windows\"";
        assert_eq!(
            problem(&pod, &node("2", "windows")),
            Some((reason.to_owned(), "UnsupportedPlatform"))
        );
    }

    #[test]
    fn changes_need_features() {
        let pod = |spec: Value| into_object(json!({"spec": spec}));
        let old = pod(json!({"initContainers": [{"resources": {}}]}));
        assert!(features(&old, &old).is_empty());
        let new = pod(json!({"initContainers": [{"resources": {"limits": {"cpu": "1"}}}],
            "resources": {"limits": {"cpu": "1"}}}));
        assert_eq!(features(&new, &old).len(), 2);
    }
}
