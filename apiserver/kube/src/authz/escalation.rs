//! RBAC privilege escalation prevention. A user must hold the rules of a role that they write or
//! bind, unless they have the `escalate` or `bind` verb.

use mainstay_gate::User;
use mainstay_gate::names::MASTERS_GROUP;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;

use super::rule::Rule;
use super::sync::GROUP;
use super::{Attributes, Authorization};
use crate::catalog::Target;

#[doc(hidden)]
pub use crate::compat::access::check_escalation as check;

impl Authorization {
    /// Rejects a role or binding that grants more than the user holds.
    pub(crate) async fn check_escalation(
        &self,
        target: &Target,
        user: &User,
        new: &Object,
        old: Option<&Object>,
    ) -> Result<(), ApiError> {
        let row = &target.entry.resource;
        let only_cleans_up = || old.is_some_and(|old| without_owners(old) == without_owners(new));
        if row.group != GROUP || user.is_in(MASTERS_GROUP) || only_cleans_up() {
            return Ok(());
        }
        match row.kind.as_str() {
            "Role" | "ClusterRole" => check_role(self, target, user, new, old).await,
            _ => check_binding(self, target, user, new).await,
        }
    }
}

/// The object without the fields that only affect garbage collection. Labels stay, because they
/// aggregate a role into others.
fn without_owners(object: &Object) -> Object {
    let mut object = object.clone();
    let metadata = object::metadata_mut(&mut object);
    for field in ["ownerReferences", "finalizers", "managedFields", "resourceVersion", "generation"]
    {
        metadata.remove(field);
    }
    object
}

async fn is_authorized(
    authorization: &Authorization,
    user: &User,
    target: &Target,
    what: (&str, &str, &str),
) -> bool {
    let (verb, resource, name) = what;
    let namespace = target.namespace.as_str();
    let attributes = Attributes {
        verb,
        group: GROUP,
        version: "*",
        resource,
        name,
        namespace,
        ..Attributes::default()
    };
    authorization.decide(user, &attributes).await.is_allowed()
}

async fn check_role(
    authorization: &Authorization,
    target: &Target,
    user: &User,
    new: &Object,
    old: Option<&Object>,
) -> Result<(), ApiError> {
    let plural = target.entry.resource.plural.as_str();
    if is_authorized(authorization, user, target, ("escalate", plural, &target.name)).await {
        return Ok(());
    }
    let granted = Rule::read_all(object::list(new, "rules"));
    confirm(authorization, target, user, object::name(new), &granted)?;
    let selects = |role: &Object| {
        !object::list_at(role, &["aggregationRule", "clusterRoleSelectors"]).is_empty()
    };
    // An aggregation rule can select roles that do not exist yet.
    if (selects(new) || old.is_some_and(selects))
        && !missing(authorization, target, user, &Rule::everything()).is_empty()
    {
        let reason = "must have cluster-admin privileges to use the aggregationRule";
        return Err(ApiError::forbidden(target.resource(), object::name(new), reason));
    }
    Ok(())
}

async fn check_binding(
    authorization: &Authorization,
    target: &Target,
    user: &User,
    new: &Object,
) -> Result<(), ApiError> {
    let reference = |field: &str| object::text_at(new, &["roleRef", field]);
    let (kind, role) = (reference("kind"), reference("name"));
    let plural = if kind == "ClusterRole" { "clusterroles" } else { "roles" };
    if is_authorized(authorization, user, target, ("bind", plural, role)).await {
        return Ok(());
    }
    let granted =
        authorization.policy.rules_of_role(kind, &target.namespace, role).ok_or_else(|| {
            let resource = mainstay_machinery::status::Named { group: GROUP, kind: plural };
            ApiError::not_found(resource, role)
        })?;
    confirm(authorization, target, user, object::name(new), &granted)
}

/// Rejects rules that the user does not hold in the target's scope.
fn confirm(
    authorization: &Authorization,
    target: &Target,
    user: &User,
    name: &str,
    granted: &[Rule],
) -> Result<(), ApiError> {
    let missing = missing(authorization, target, user, granted);
    match missing.is_empty() {
        true => Ok(()),
        false => Err(ApiError::forbidden(target.resource(), name, &refusal(user, missing))),
    }
}

fn missing(
    authorization: &Authorization,
    target: &Target,
    user: &User,
    granted: &[Rule],
) -> Vec<Rule> {
    let own = authorization.policy.rules_of(user, &target.namespace);
    let parts = granted.iter().flat_map(Rule::parts);
    parts.filter(|part| !own.iter().any(|rule| rule.covers(part))).collect()
}

fn refusal(user: &User, missing: Vec<Rule>) -> String {
    let mut texts: Vec<String> = compact(missing).iter().map(Rule::describe).collect();
    texts.sort();
    texts.dedup();
    let groups: Vec<String> = user.groups.iter().map(|group| format!("{group:?}")).collect();
    format!(
        "user {:?} (groups=[{}]) is attempting to grant RBAC permissions not currently held:\n{}",
        user.name,
        groups.join(" "),
        texts.join("\n")
    )
}

/// Merges rules that differ only in their verbs.
fn compact(rules: Vec<Rule>) -> Vec<Rule> {
    let mut compact: Vec<Rule> = Vec::new();
    for rule in rules {
        let is_like = |other: &&mut Rule| {
            other.groups == rule.groups
                && other.resources == rule.resources
                && other.names == rule.names
                && other.urls == rule.urls
        };
        match compact.iter_mut().find(is_like).filter(|_| rule.urls.is_empty()) {
            Some(other) => other.verbs.extend(rule.verbs),
            None => compact.push(rule),
        }
    }
    compact
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn error_lists_the_missing_rules() {
        let rules = Rule::read_all(&[
            json!({"verbs": ["get", "list"], "apiGroups": [""], "resources": ["pods"]}),
        ]);
        let user = User {
            name: "alice".to_owned(),
            groups: vec!["dev".to_owned(), "system:authenticated".to_owned()],
            ..User::default()
        };
        let parts = rules.iter().flat_map(Rule::parts).collect();
        assert_eq!(
            refusal(&user, parts),
            "user \"alice\" (groups=[\"dev\" \"system:authenticated\"]) is attempting to grant RBAC permissions not currently held:\n{APIGroups:[\"\"], Resources:[\"pods\"], Verbs:[\"get\" \"list\"]}"
        );
    }
}
