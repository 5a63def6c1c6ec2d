//! The RuntimeClass plugin: applies a class's overhead and scheduling constraints to its pods.

use std::rc::Rc;

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::quantity::Quantity;
use mainstay_machinery::status::ApiError;

use super::attempt::WriteRequest;
use super::tolerations;

const DIFFERENT: &str =
    "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead";

async fn class_of(attempt: WriteRequest<'_>, pod: &Object) -> Result<Option<Rc<Object>>, ApiError> {
    let name = object::text_at(pod, &["spec", "runtimeClassName"]);
    if name.is_empty() {
        return Ok(None);
    }
    match attempt.lister.find("node.k8s.io", "runtimeclasses", "", name).await? {
        Some(class) => Ok(Some(class)),
        None => {
            let reason = format!("pod rejected: RuntimeClass \"{name}\" not found");
            Err(attempt.forbidden(pod, &reason))
        }
    }
}

/// Applies the runtime class to a new pod.
pub(super) async fn complete(attempt: WriteRequest<'_>, pod: &mut Object) -> Result<(), ApiError> {
    if !attempt.is_resource("", "pods") {
        return Ok(());
    }
    let Some(class) = class_of(attempt, pod).await? else { return Ok(()) };
    if let Some(overhead) = object::at(&class, &["overhead", "podFixed"]) {
        let own = object::at(pod, &["spec", "overhead"]);
        if own.is_some_and(|own| !object::same(Some(own), None) && !is_same(own, overhead)) {
            return Err(attempt.forbidden(pod, DIFFERENT));
        }
        object::map_mut(pod, "spec").insert("overhead", overhead.clone());
    }
    match object::map(&class, "scheduling") {
        Some(scheduling) => {
            apply_scheduling(pod, scheduling).map_err(|reason| attempt.forbidden(pod, &reason))
        }
        None => Ok(()),
    }
}

/// Merges the class's node selector and tolerations into the pod.
fn apply_scheduling(pod: &mut Object, scheduling: &Object) -> Result<(), String> {
    let spec = object::map_mut(pod, "spec");
    if let Some(required) = object::map(scheduling, "nodeSelector") {
        let selector = object::map_mut(spec, "nodeSelector");
        for (key, value) in required {
            if let Some(own) = selector.get(key).filter(|own| *own != value) {
                let text = |value: &Value| value.as_str().unwrap_or("").to_owned();
                return Err(format!(
                    "conflict: runtimeClass.scheduling.nodeSelector[{key}] = {}; pod.spec.nodeSelector[{key}] = {}",
                    text(value),
                    text(own)
                ));
            }
            selector.insert(key.clone(), value.clone());
        }
    }
    let own = object::list(spec, "tolerations");
    let merged = tolerations::merge(own, object::list(scheduling, "tolerations"));
    if !merged.is_empty() {
        spec.insert("tolerations", merged.into());
    }
    Ok(())
}

/// Rejects a pod whose overhead differs from that of its class.
pub(super) async fn check(attempt: WriteRequest<'_>, pod: &Object) -> Result<(), ApiError> {
    if !attempt.is_resource("", "pods") {
        return Ok(());
    }
    let class = class_of(attempt, pod).await?;
    let own = object::at(pod, &["spec", "overhead"]).filter(|own| !own.is_null());
    let reason = match (
        class.as_ref().and_then(|class| object::at(class, &["overhead", "podFixed"])),
        own,
    ) {
        (Some(required), Some(own)) if is_same(own, required) => return Ok(()),
        (Some(_), _) => DIFFERENT,
        (None, Some(_)) => {
            "pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead"
        }
        (None, None) => return Ok(()),
    };
    Err(attempt.forbidden(pod, reason))
}

/// Whether two maps hold equal quantities.
fn is_same(left: &Value, right: &Value) -> bool {
    let amounts = |value: &Value| -> Option<Vec<(String, Quantity)>> {
        let entries = value.as_object()?.iter();
        entries
            .map(|(name, text)| Some((name.to_string(), Quantity::parse(text.as_str()?).ok()?)))
            .collect()
    };
    let (Some(left), Some(right)) = (amounts(left), amounts(right)) else { return false };
    left.len() == right.len()
        && left.iter().all(|(name, amount)| {
            let other = right.iter().find(|(other, _)| other == name);
            other.is_some_and(|(_, other)| other.compare(amount).is_eq())
        })
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn pods_go_where_their_runtime_is() {
        let scheduling =
            into_object(json!({"nodeSelector": {"r": "x"}, "tolerations": [{"key": "r"}]}));
        let mut pod = into_object(json!({"spec": {"nodeSelector": {"a": "b"}}}));
        apply_scheduling(&mut pod, &scheduling).expect("no conflict");
        let expected = json!({"nodeSelector": {"a": "b", "r": "x"}, "tolerations": [{"key": "r"}]});
        assert_eq!(pod["spec"], expected);
        let mut pod = into_object(json!({"spec": {"nodeSelector": {"r": "y"}}}));
        assert_eq!(
            apply_scheduling(&mut pod, &scheduling).unwrap_err(),
            "conflict: runtimeClass.scheduling.nodeSelector[r] = x; pod.spec.nodeSelector[r] = y"
        );
    }

    #[test]
    fn amounts_are_compared_by_value() {
        assert!(is_same(&json!({"cpu": "1"}), &json!({"cpu": "1000m"})));
        assert!(!is_same(&json!({"cpu": "1"}), &json!({"cpu": "1", "memory": "1"})));
    }
}
