//! Fills ClusterRoles that have an `aggregationRule` with the rules of the roles that they select.

use std::collections::HashSet;

use mainstay_json::{Value, json};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::request::options::WriteOptions;
use mainstay_machinery::status::ApiError;
use mainstay_resources::selector_matches;

use super::event::WatchEvent;
use super::manager::{Manager, Next};
use super::names::Controller;
use super::queue::Task;
use super::write;
use crate::catalog::Target;
use crate::client::Client;
use crate::interruption::offload;

const GROUP: &str = "rbac.authorization.k8s.io";
const MANAGER: &str = "clusterrole-aggregation-controller";

/// There are few roles, so any change reconciles all of them.
pub(super) fn notice(event: &WatchEvent<'_>) -> Option<Task> {
    let is_role = event.resource == "clusterroles";
    is_role.then(|| Task::new(Controller::RoleAggregation, ""))
}

pub(super) async fn work(manager: &Manager) -> Result<Next, ApiError> {
    let client = manager.client(Controller::RoleAggregation);
    let all = write::target(client, GROUP, "clusterroles", "")?;
    let roles = client.lister().read_all(&all.entry).await?;
    for (name, role) in offload(move || outdated(&roles)).await {
        save(client, &all, &name, &role).await?;
    }
    Ok(Next::Done)
}

/// The name of each role whose rules have to change, and what to apply to it.
fn outdated(roles: &[Object]) -> Vec<(String, String)> {
    let change = |role: &Object| {
        let (name, rules) = (object::name(role), gathered(role, roles));
        (rules != object::list(role, "rules")).then(|| {
            let applied = json!({
                "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
                "metadata": {"name": name}, "rules": rules,
            });
            (name.to_owned(), applied.to_string())
        })
    };
    let aggregated = roles.iter().filter(|role| object::map(role, "aggregationRule").is_some());
    aggregated.filter_map(change).collect()
}

/// The rules of the roles that a role selects, each once.
fn gathered(role: &Object, roles: &[Object]) -> Vec<Value> {
    let (mut rules, mut known) = (Vec::new(), HashSet::new());
    let selectors = object::list_at(role, &["aggregationRule", "clusterRoleSelectors"]);
    let no_labels = Object::new();
    for selector in selectors.iter().filter_map(Value::as_object) {
        let is_selected = |other: &&Object| {
            let labels = object::labels(other).unwrap_or(&no_labels);
            object::name(other) != object::name(role) && selector_matches(selector, labels)
        };
        for rule in roles.iter().filter(is_selected).flat_map(|other| object::list(other, "rules"))
        {
            if known.insert(rule) {
                rules.push(rule.clone());
            }
        }
    }
    rules
}

async fn save(client: &dyn Client, all: &Target, name: &str, role: &str) -> Result<(), ApiError> {
    let mut context = write::context(MANAGER);
    context.options = WriteOptions { force: true, ..WriteOptions::default() };
    let target = Target { name: name.into(), ..all.clone() };
    match client.apply(&target, role.as_bytes(), &context).await {
        // The role was deleted meanwhile.
        Err(error) if error.code() == http::StatusCode::NOT_FOUND => Ok(()),
        result => result,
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
