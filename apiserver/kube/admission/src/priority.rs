//! The Priority plugin: resolves a pod's priority class to its priority and preemption policy.

use std::rc::Rc;

use mainstay_json::Value;
use mainstay_kube_base::catalog::Target;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;

use super::attempt::WriteRequest;

const GROUP: &str = "scheduling.k8s.io";
/// The classes that every cluster has.
const SYSTEM_CLASSES: [(&str, i64); 2] =
    [("system-cluster-critical", 2_000_000_000), ("system-node-critical", 2_000_001_000)];
const PREEMPTS: &str = "PreemptLowerPriority";
/// The pod fields that come from the class.
const RESOLVED_FIELDS: [&str; 2] = ["priority", "preemptionPolicy"];

/// The values that a class gives its pods.
#[derive(Debug, PartialEq)]
struct Resolved {
    class: String,
    priority: i64,
    policy: String,
}

impl Resolved {
    fn by(class: &Object) -> Self {
        let policy = match object::text(class, "preemptionPolicy") {
            "" => PREEMPTS,
            policy => policy,
        };
        Self {
            class: object::name(class).to_owned(),
            priority: object::integer_at(class, &["value"]),
            policy: policy.to_owned(),
        }
    }

    fn by_none() -> Self {
        Self { class: String::new(), priority: 0, policy: PREEMPTS.to_owned() }
    }
}

/// Resolves the class of a new pod. An update keeps the existing values.
pub(super) async fn of_pod(attempt: WriteRequest<'_>, pod: &mut Object) -> Result<(), ApiError> {
    if let Some(old) = attempt.old {
        keep(pod, old);
        return Ok(());
    }
    let name = object::text_at(pod, &["spec", "priorityClassName"]).to_owned();
    let resolved = match name.as_str() {
        "" => default_of(&attempt.lister.list(GROUP, "priorityclasses", "").await?)
            .map_or_else(Resolved::by_none, Resolved::by),
        name => match class(attempt, name).await? {
            Some(resolved) => resolved,
            None => {
                let reason = format!("no PriorityClass with name {name} was found");
                return Err(attempt.forbidden(pod, &reason));
            }
        },
    };
    apply(pod, resolved).map_err(|reason| attempt.forbidden(pod, &reason))
}

fn keep(pod: &mut Object, old: &Object) {
    for field in RESOLVED_FIELDS {
        if let Some(own) = object::at(old, &["spec", field]).filter(|own| !own.is_null()) {
            object::default(object::map_mut(pod, "spec"), field, own.clone());
        }
    }
}

async fn class(attempt: WriteRequest<'_>, name: &str) -> Result<Option<Resolved>, ApiError> {
    if let Some(class) = attempt.lister.find(GROUP, "priorityclasses", "", name).await? {
        return Ok(Some(Resolved::by(&class)));
    }
    let system = SYSTEM_CLASSES.iter().find(|(own, _)| *own == name);
    Ok(system.map(|(name, priority)| Resolved {
        class: (*name).to_owned(),
        priority: *priority,
        policy: PREEMPTS.to_owned(),
    }))
}

/// The default class. If a race created several, the lowest priority wins.
fn default_of(classes: &[Rc<Object>]) -> Option<&Object> {
    let is_default = |class: &&Object| class.get("globalDefault") == Some(&Value::Bool(true));
    classes
        .iter()
        .map(Rc::as_ref)
        .filter(is_default)
        .min_by_key(|class| object::integer_at(class, &["value"]))
}

/// Sets the resolved values. Rejects a pod that specifies different ones.
fn apply(pod: &mut Object, resolved: Resolved) -> Result<(), String> {
    const COMPUTED: &str =
        "must not be provided in pod spec; priority admission controller computed";
    const BY: &str = "from the given PriorityClass name";
    let spec = object::map_mut(pod, "spec");
    let Resolved { class, priority, policy } = resolved;
    if let Some(own) = spec.get("priority").and_then(Value::as_i64)
        && own != priority
    {
        return Err(format!("the integer value of priority ({own}) {COMPUTED} {priority} {BY}"));
    }
    if let Some(own) = spec.get("preemptionPolicy").and_then(Value::as_str)
        && own != policy
    {
        return Err(format!(
            "the string value of PreemptionPolicy ({own}) {COMPUTED} {policy} {BY}"
        ));
    }
    if !class.is_empty() {
        spec.insert("priorityClassName", class.into());
    }
    spec.insert("priority", priority.into());
    spec.insert("preemptionPolicy", policy.into());
    Ok(())
}

/// Allows at most one default class.
pub(super) async fn check_class(attempt: WriteRequest<'_>, class: &Object) -> Result<(), ApiError> {
    let is_default = class.get("globalDefault") == Some(&Value::Bool(true));
    if !is_default || !attempt.is_resource(GROUP, "priorityclasses") {
        return Ok(());
    }
    let classes = attempt.lister.list(GROUP, "priorityclasses", "").await?;
    match default_of(&classes).map(object::name) {
        Some(other) if attempt.old.is_none() || other != object::name(class) => {
            let reason = format!(
                "PriorityClass {other} is already marked as default. Only one default can exist"
            );
            Err(attempt.forbidden(class, &reason))
        }
        _ => Ok(()),
    }
}

/// System classes cannot be deleted.
pub(super) fn delete(target: &Target) -> Result<(), ApiError> {
    let row = &target.entry.resource;
    let is_class = row.group == GROUP && row.plural == "priorityclasses";
    if is_class && SYSTEM_CLASSES.iter().any(|(name, _)| *name == target.name) {
        let reason = "this is a system priority class and cannot be deleted";
        return Err(ApiError::forbidden(target.resource(), &target.name, reason));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn lowest_default_wins() {
        let class = |name: &str, value: i64, is_default: bool| {
            Rc::new(into_object(json!({"metadata": {"name": name}, "value": value,
                "globalDefault": is_default})))
        };
        let mut classes = vec![class("a", 1, false)];
        assert_eq!(default_of(&classes), None);
        classes.extend([class("b", 7, true), class("c", 5, true)]);
        assert_eq!(default_of(&classes).map(object::name), Some("c"));
    }

    #[test]
    fn pod_must_agree_with_its_class() {
        for (own, fits) in [
            (json!({}), true),
            (json!({"priority": 7, "preemptionPolicy": "Never"}), true),
            (json!({"priority": 8}), false),
            (json!({"preemptionPolicy": ""}), false),
        ] {
            let class = json!({"metadata": {"name": "c"}, "value": 7, "preemptionPolicy": "Never"});
            let mut pod = into_object(json!({"spec": own}));
            assert_eq!(apply(&mut pod, Resolved::by(&into_object(class))).is_ok(), fits);
            if fits {
                let expected = json!({"priorityClassName": "c", "priority": 7,
                    "preemptionPolicy": "Never"});
                assert_eq!(pod["spec"], expected);
            }
        }
    }

    #[test]
    fn update_keeps_the_priority() {
        let old = into_object(json!({"spec": {"priority": 7, "preemptionPolicy": "Never"}}));
        let mut pod = into_object(json!({"spec": {"priority": 8}}));
        keep(&mut pod, &old);
        assert_eq!(pod["spec"], json!({"priority": 8, "preemptionPolicy": "Never"}));
    }
}
