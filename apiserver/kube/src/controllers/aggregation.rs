//! Fills ClusterRoles that have an `aggregationRule` with the rules of the roles that they select.

use std::rc::Rc;

use mainstay_json::{Value, json};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::request::options::{ListOptions, WriteOptions};
use mainstay_machinery::status::ApiError;
use mainstay_resources::selector_matches;

use super::event::WatchEvent;
use super::manager::{ControllerManager, Next};
use super::names::Controller;
use super::queue::Task;
use super::write;
use crate::reader::list::ListReader;
use crate::registry::{Registry, Target};

const GROUP: &str = "rbac.authorization.k8s.io";
const MANAGER: &str = "clusterrole-aggregation-controller";

/// There are few roles, so any change reconciles all of them.
pub(super) fn notice(event: &WatchEvent<'_>) -> Option<Task> {
    let is_role = event.resource == "clusterroles";
    is_role.then(|| Task::new(Controller::RoleAggregation, ""))
}

pub(super) async fn work(manager: &ControllerManager) -> Result<Next, ApiError> {
    let registry = &manager.registry;
    let all = write::target(registry, GROUP, "clusterroles", "")?;
    let roles = read_all(registry, &all).await?;
    for role in roles.iter().filter(|role| object::map(role, "aggregationRule").is_some()) {
        let rules = gathered(role, &roles);
        if rules != object::list(role, "rules") {
            save(registry, &all, object::name(role), rules).await?;
        }
    }
    Ok(Next::Done)
}

/// All roles, in order of their names.
async fn read_all(registry: &Rc<Registry>, all: &Target) -> Result<Vec<Object>, ApiError> {
    let mut reader =
        ListReader::open(registry.clone(), all.clone(), ListOptions::default()).await?;
    let mut roles = Vec::new();
    while let Some(chunk) = reader.next_chunk().await? {
        for stored in chunk {
            roles.push(registry.decode(&all.entry, &stored)?);
        }
    }
    Ok(roles)
}

/// The rules of the roles that a role selects, each once.
fn gathered(role: &Object, roles: &[Object]) -> Vec<Value> {
    let mut rules: Vec<Value> = Vec::new();
    let selectors = object::list_at(role, &["aggregationRule", "clusterRoleSelectors"]);
    let no_labels = Object::new();
    for selector in selectors.iter().filter_map(Value::as_object) {
        let is_selected = |other: &&Object| {
            let labels = object::labels(other).unwrap_or(&no_labels);
            object::name(other) != object::name(role) && selector_matches(selector, labels)
        };
        for rule in roles.iter().filter(is_selected).flat_map(|other| object::list(other, "rules"))
        {
            if !rules.contains(rule) {
                rules.push(rule.clone());
            }
        }
    }
    rules
}

async fn save(
    registry: &Registry,
    all: &Target,
    name: &str,
    rules: Vec<Value>,
) -> Result<(), ApiError> {
    let role = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
        "metadata": {"name": name}, "rules": rules,
    });
    let mut context = write::context(MANAGER);
    context.options = WriteOptions { force: true, ..WriteOptions::default() };
    let target = Target { name: name.into(), ..all.clone() };
    match registry.apply(&target, role.to_string().as_bytes(), &context).await {
        // The role was deleted meanwhile.
        Err(error) if error.code() == http::StatusCode::NOT_FOUND => Ok(()),
        result => result.map(drop),
    }
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn rules_are_gathered_once() {
        let role = |name: &str, labels: Value, verb: &str| {
            into_object(json!({"metadata": {"name": name, "labels": labels},
                "rules": [{"verbs": [verb]}]}))
        };
        let whole = into_object(json!({"metadata": {"name": "all", "labels": {"to": "x"}},
            "rules": [{"verbs": ["old"]}],
            "aggregationRule": {"clusterRoleSelectors": [
                {"matchLabels": {"to": "x"}},
                {"matchExpressions": [{"key": "to", "operator": "Exists"}]}]}}));
        let roles = [
            role("a", json!({"to": "x"}), "get"),
            whole.clone(),
            role("b", json!({"to": "y"}), "list"),
            role("c", json!({"to": "x"}), "get"),
            role("d", json!({}), "watch"),
        ];
        assert_eq!(
            gathered(&whole, &roles),
            [json!({"verbs": ["get"]}), json!({"verbs": ["list"]})]
        );
    }
}
