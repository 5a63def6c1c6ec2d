//! The LimitRanger plugin: default, minimum and maximum resources in a namespace.

use mainstay_json::Value;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::lister::Lister;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::schema::quantity::Quantity;
use mainstay_machinery::status::ApiError;
use mainstay_resources::validation::field_ref::FieldRef;

use super::attempt::WriteRequest;
use super::requests::{Amounts, of_containers, read};

const ANNOTATION: &str = "kubernetes.io/limit-ranger";
const CONTAINERS: [&str; 2] = ["containers", "initContainers"];

/// Sets the default requests and limits of a pod.
pub(super) async fn set_pod_defaults(
    lister: &dyn Lister,
    target: &Target,
    pod: &mut Object,
) -> Result<(), ApiError> {
    let ranges = lister.list("", "limitranges", &target.namespace).await?;
    ranges.iter().for_each(|range| set_defaults(pod, range));
    Ok(())
}

/// Rejects a pod or claim whose resources are outside a LimitRange.
pub(super) async fn check(attempt: WriteRequest<'_>, object: &Object) -> Result<(), ApiError> {
    let problems_of = match () {
        () if attempt.is_resource("", "persistentvolumeclaims") => problems_of_claim,
        () if is_sized(attempt) => problems_of_pod,
        () => return Ok(()),
    };
    for range in attempt.lister.list("", "limitranges", &attempt.target.namespace).await? {
        refuse(attempt, object, problems_of(object, &range))?;
    }
    Ok(())
}

/// Whether the request sets container resources: a pod create or a resize.
pub(super) fn is_sized(attempt: WriteRequest<'_>) -> bool {
    (attempt.is_resource("", "pods") && attempt.old.is_none())
        || attempt.is_subresource("", "pods", "resize")
}

fn problems_of_claim(claim: &Object, range: &Object) -> Vec<String> {
    const KIND: &str = "PersistentVolumeClaim";
    let requests = FieldRef::of(claim, "spec").descend(&["resources", "requests"]);
    let requests = read(requests.value());
    let mut problems = Vec::new();
    for limit in limits(range).iter().filter(|limit| limit.child("type").text() == KIND) {
        let bounds = Bounds { kind: KIND, requests: &requests, limits: &Amounts::new() };
        let min = read(limit.child("min").value());
        problems.extend(min.iter().filter_map(|(name, min)| bounds.below(name, min)));
        let max = read(limit.child("max").value());
        problems.extend(max.iter().filter_map(|(name, max)| bounds.request_above(name, max)));
    }
    problems
}

fn problems_of_pod(pod: &Object, range: &Object) -> Vec<String> {
    let spec = FieldRef::of(pod, "spec");
    let mut problems = Vec::new();
    for limit in limits(range) {
        match limit.child("type").text() {
            kind @ "Container" => {
                for container in CONTAINERS.iter().flat_map(|field| spec.child(field).items()) {
                    let resources = container.child("resources");
                    let amounts = |name: &str| read(resources.child(name).value());
                    let requests = amounts("requests");
                    let limits = amounts("limits");
                    let bounds = Bounds { kind, requests: &requests, limits: &limits };
                    problems.extend(bounds.problems(&limit));
                }
            }
            kind @ "Pod" => {
                let requests = of_containers(pod, "requests");
                let limits = of_containers(pod, "limits");
                let bounds = Bounds { kind, requests: &requests, limits: &limits };
                problems.extend(bounds.problems(&limit));
            }
            _ => {}
        }
    }
    problems
}

fn refuse(
    attempt: WriteRequest<'_>,
    object: &Object,
    problems: Vec<String>,
) -> Result<(), ApiError> {
    let reason = match problems.as_slice() {
        [] => return Ok(()),
        [one] => one.clone(),
        many => format!("[{}]", many.join(", ")),
    };
    Err(attempt.forbidden(object, &reason))
}

fn limits(range: &Object) -> Vec<FieldRef<'_>> {
    FieldRef::of(range, "spec").child("limits").items()
}

/// Adds missing requests and limits to containers, and records that in an annotation.
fn set_defaults(pod: &mut Object, range: &Object) {
    let mut notes = Vec::new();
    for limit in limits(range).iter().filter(|limit| limit.child("type").text() == "Container") {
        let requests = limit.child("defaultRequest");
        let limits = limit.child("default");
        let spec = object::map_mut(pod, "spec");
        for field in ["containers", "initContainers"] {
            let what = if field == "containers" { "container" } else { "init container" };
            let Some(Value::Array(containers)) = spec.get_mut(field) else { continue };
            for container in containers.iter_mut().filter_map(Value::as_object_mut) {
                let name = object::text(container, "name").to_owned();
                for (kind, defaults) in [("request", &requests), ("limit", &limits)] {
                    let set = add_missing(container, &format!("{kind}s"), defaults);
                    if !set.is_empty() {
                        notes.push(format!("{} {kind} for {what} {name}", set.join(", ")));
                    }
                }
            }
        }
    }
    if !notes.is_empty() {
        let annotations = object::map_mut(object::metadata_mut(pod), "annotations");
        let note = format!("LimitRanger plugin set: {}", notes.join("; "));
        annotations.insert(ANNOTATION, note.into());
    }
}

fn add_missing(container: &mut Object, kind: &str, defaults: &FieldRef<'_>) -> Vec<String> {
    let mut set = Vec::new();
    if defaults.is_empty() {
        return set;
    }
    let resources = object::map_mut(container, "resources");
    let mut own = object::map(resources, kind).cloned().unwrap_or_default();
    for (name, amount) in defaults.entries() {
        if !own.contains_key(name) {
            own.insert(name, amount.value().clone());
            set.push(name.to_owned());
        }
    }
    if !set.is_empty() {
        resources.insert(kind, Value::Object(own));
    }
    set
}

/// Requests and limits to check against a LimitRange. Only the first violation per resource is
/// reported.
struct Bounds<'a> {
    /// The LimitRange type, as named in errors.
    kind: &'a str,
    requests: &'a Amounts,
    limits: &'a Amounts,
}

impl Bounds<'_> {
    fn problems(&self, limit: &FieldRef<'_>) -> Vec<String> {
        let amounts = |name: &str| read(limit.child(name).value());
        let min = amounts("min");
        let max = amounts("max");
        let ratio = amounts("maxLimitRequestRatio");
        let min = min.iter().filter_map(|(name, min)| self.below(name, min));
        let max = max.iter().filter_map(|(name, max)| {
            let text = format!("maximum {name} usage per {} is {max}", self.kind);
            match self.limits.get(name) {
                None => Some(format!("{text}.  No limit is specified")),
                Some(own) if own.compare(max).is_gt() => {
                    Some(format!("{text}, but limit is {own}"))
                }
                Some(_) => self.requests.get(name).and_then(|_| self.request_above(name, max)),
            }
        });
        let ratio = ratio.iter().filter_map(|(name, ratio)| self.ratio_above(name, ratio));
        min.chain(max).chain(ratio).collect()
    }

    fn below(&self, name: &str, min: &Quantity) -> Option<String> {
        let text = format!("minimum {name} usage per {} is {min}", self.kind);
        let is_less = |own: &&Quantity| own.compare(min).is_lt();
        match self.requests.get(name) {
            None => Some(format!("{text}.  No request is specified")),
            Some(own) if is_less(&own) => Some(format!("{text}, but request is {own}")),
            Some(_) => {
                let own = self.limits.get(name).filter(is_less)?;
                Some(format!("{text}, but limit is {own}"))
            }
        }
    }

    fn request_above(&self, name: &str, max: &Quantity) -> Option<String> {
        let text = format!("maximum {name} usage per {} is {max}", self.kind);
        match self.requests.get(name) {
            None => Some(format!("{text}.  No request is specified")),
            Some(own) if own.compare(max).is_gt() => Some(format!("{text}, but request is {own}")),
            Some(_) => None,
        }
    }

    /// Checks `maxLimitRequestRatio`.
    fn ratio_above(&self, name: &str, max: &Quantity) -> Option<String> {
        let text = format!("{name} max limit to request ratio per {} is {max}", self.kind);
        let amount = |of: &Amounts| of.get(name).filter(|own| !own.is_zero()).map(Quantity::to_f64);
        let Some(request) = amount(self.requests) else {
            return Some(format!("{text}, but no request is specified or request is 0"));
        };
        let Some(limit) = amount(self.limits) else {
            return Some(format!("{text}, but no limit is specified or limit is 0"));
        };
        let ratio = limit / request;
        (ratio > max.to_f64()).then(|| format!("{text}, but provided ratio is {ratio:.6}"))
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    fn range(limit: Value) -> Object {
        into_object(json!({"spec": {"limits": [limit]}}))
    }

    #[test]
    fn containers_get_their_defaults() {
        let range =
            range(json!({"type": "Container", "default": {"cpu": "500m", "memory": "512Mi"},
            "defaultRequest": {"cpu": "100m"}}));
        let mut pod = into_object(json!({"metadata": {"name": "p"}, "spec": {"containers": [
            {"name": "c", "resources": {"requests": {"cpu": "1m"}}}]}}));
        set_defaults(&mut pod, &range);
        let resources = &pod["spec"]["containers"][0]["resources"];
        assert_eq!(resources["requests"]["cpu"], "1m");
        assert_eq!(resources["limits"], json!({"cpu": "500m", "memory": "512Mi"}));
        let note = "LimitRanger plugin set: cpu, memory limit for container c";
        assert_eq!(pod["metadata"]["annotations"][ANNOTATION], note);
    }

    #[test]
    fn errors_match_kube_apiserver() {
        let range = range(json!({"type": "Container", "min": {"cpu": "100m"}, "max": {"cpu": "1"},
            "maxLimitRequestRatio": {"memory": "2"}}));
        for (resources, expected) in [
            (
                json!({"requests": {"cpu": "50m", "memory": "1Mi"}, "limits": {"cpu": "2", "memory": "1Mi"}}),
                &[
                    "minimum cpu usage per Container is 100m, but request is 50m",
                    "maximum cpu usage per Container is 1, but limit is 2",
                ][..],
            ),
            (
                json!({"requests": {"cpu": "200m"}, "limits": {"cpu": "1"}}),
                &[
                    "memory max limit to request ratio per Container is 2, but no request is specified or request is 0",
                ],
            ),
            (
                json!({"requests": {"cpu": "200m", "memory": "1Mi"}, "limits": {"cpu": "1", "memory": "4Mi"}}),
                &[
                    "memory max limit to request ratio per Container is 2, but provided ratio is 4.000000",
                ],
            ),
        ] {
            let pod = into_object(
                json!({"spec": {"containers": [{"name": "c", "resources": resources}]}}),
            );
            assert_eq!(problems_of_pod(&pod, &range), expected);
        }
    }
}
