//! Fills ClusterRoles that have an `aggregationRule` with the rules of the roles that they select.

use std::collections::HashSet;
use std::pin::pin;
use std::sync::Arc;

use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::client::Client;
use mainstay_kube_base::interruption::{limited, offload};
use mainstay_kube_base::limits::BODY_BYTES;
use mainstay_kube_base::projection::{Projection, WHOLE};
use mainstay_kube_base::storage::Stored;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::request::options::WriteOptions;
use mainstay_machinery::status::ApiError;
use mainstay_resources::selector_matches;

use super::event::{WatchEvent, decode_part, may_have};
use super::manager::{Manager, Next};
use super::names::Controller;
use super::queue::Task;
use super::write;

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
    let roles: Arc<[Stored]> = client.lister().read_records(&all.entry).await?.into();
    // One role that cannot be written must not hold up the others.
    let mut result = Ok(Next::Done);
    for role in roles.iter().filter(|role| may_have(&role.value, "aggregationRule")) {
        let role = role.clone();
        let roles = roles.clone();
        let change = limited(pin!(offload(move || change_of(&role, &roles)))).await.flatten();
        let saved = match change {
            Ok(Some((name, role))) => save(client, &all, &name, &role).await,
            other => other.map(drop),
        };
        result = saved.and(result);
    }
    result
}

fn part_of(role: &Stored, wanted: &Projection) -> Object {
    decode_part(wanted, &String::from_utf8_lossy(&role.key), &role.value).unwrap_or_default()
}

/// The name of a role whose rules have to change, and what to apply to it.
fn change_of(stored: &Stored, roles: &[Stored]) -> Result<Option<(String, String)>, ApiError> {
    const WANTED: Projection = Projection(&[
        ("metadata", Projection(&[("name", WHOLE)])),
        ("aggregationRule", WHOLE),
        ("rules", WHOLE),
    ]);
    let role = part_of(stored, &WANTED);
    let Some(aggregation) = object::map(&role, "aggregationRule") else { return Ok(None) };
    let others = roles.iter().filter(|other| other.key != stored.key);
    let rules = gathered(object::list(aggregation, "clusterRoleSelectors"), others)?;
    Ok((rules != object::list(&role, "rules")).then(|| {
        let name = object::name(&role);
        let applied = json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
            "metadata": {"name": name}, "rules": rules,
        });
        (name.to_owned(), applied.to_string())
    }))
}

/// The rules of the selected roles, each once. Only one of those roles is decoded at a time.
fn gathered<'a>(
    selectors: &[Value],
    roles: impl Iterator<Item = &'a Stored>,
) -> Result<Vec<Value>, ApiError> {
    const LABELS: Projection = Projection(&[("metadata", Projection(&[("labels", WHOLE)]))]);
    let first_selector = |role: &'a Stored| {
        let labels = object::labels(&part_of(role, &LABELS)).cloned().unwrap_or_default();
        let mut selectors = selectors.iter().filter_map(Value::as_object);
        Some((selectors.position(|selector| selector_matches(selector, &labels))?, role))
    };
    let mut selected: Vec<_> = roles.filter_map(first_selector).collect();
    selected.sort_by_key(|(position, _)| *position);
    let mut rules = Vec::new();
    let mut known = HashSet::new();
    let mut bytes = 0;
    for (_, role) in selected {
        for rule in object::list(&part_of(role, &Projection(&[("rules", WHOLE)])), "rules") {
            if known.insert(rule.clone()) {
                bytes += rule.to_string().len();
                rules.push(rule.clone());
            }
        }
        if bytes > BODY_BYTES {
            return Err(ApiError::internal("a role selects more rules than an object can hold"));
        }
    }
    Ok(rules)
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
        let roles = roles.map(|role| Stored {
            key: format!("/registry/clusterroles/{}", object::name(&role)).into(),
            value: mainstay_machinery::value::encode(&role),
            revision: 1,
            stale: false,
            first: true,
        });
        let (name, applied) = change_of(&roles[1], &roles).unwrap().unwrap();
        assert_eq!(name, object::name(&whole));
        assert!(applied.contains(r#""rules":[{"verbs":["get"]},{"verbs":["list"]}]"#), "{applied}");
    }
}
