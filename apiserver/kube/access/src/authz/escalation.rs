//! RBAC privilege escalation prevention. A user must hold the rules of a role that they write or
//! bind, unless they have the `escalate` or `bind` verb.

use std::collections::HashMap;

use crate::limits::COVERAGE_STEPS;
use mainstay_credentials::User;
use mainstay_credentials::names::MASTERS_GROUP;
use mainstay_kube_base::catalog::Target;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;

use super::coverage::{self, Missing};
use super::rule::Rule;
use super::sync::GROUP;
use super::{Attributes, Authorization};

impl Authorization {
    /// Rejects a role or binding that grants more than the user holds.
    pub async fn check_escalation(
        &self,
        target: &Target,
        user: &User,
        new: &Object,
        old: Option<&Object>,
    ) -> Result<(), ApiError> {
        let row = &target.entry.resource;
        if row.group != GROUP || user.is_in(MASTERS_GROUP) || only_cleans_up(new, old) {
            return Ok(());
        }
        match row.kind.as_str() {
            "Role" | "ClusterRole" => check_role(self, target, user, new, old).await,
            _ => check_binding(self, target, user, new).await,
        }
    }
}

/// Whether a write changes at most what garbage collection does, and so needs no right beyond its verb.
/// Labels count as content, because they aggregate roles and select trust bundles.
pub fn only_cleans_up(new: &Object, old: Option<&Object>) -> bool {
    old.is_some_and(|old| without_owners(old) == without_owners(new))
}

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
    confirm(
        authorization,
        target,
        user,
        object::name(new),
        Rule::read_all(object::list(new, "rules")),
    )
    .await?;
    let selects = |role: &Object| {
        !object::list_at(role, &["aggregationRule", "clusterRoleSelectors"]).is_empty()
    };
    // An aggregation rule can select roles that do not exist yet.
    if (selects(new) || old.is_some_and(selects))
        && missing(authorization, target, user, Rule::everything()) != Some(Missing::default())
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
    let kind = reference("kind");
    let role = reference("name");
    let plural = if kind == "ClusterRole" { "clusterroles" } else { "roles" };
    if is_authorized(authorization, user, target, ("bind", plural, role)).await {
        return Ok(());
    }
    let granted =
        authorization.policy.rules_of_role(kind, &target.namespace, role).ok_or_else(|| {
            let resource = mainstay_machinery::status::Named { group: GROUP, kind: plural };
            ApiError::not_found(resource, role)
        })?;
    confirm(authorization, target, user, object::name(new), granted).await
}

/// Rejects rules that the user does not hold in the target's scope.
async fn confirm(
    authorization: &Authorization,
    target: &Target,
    user: &User,
    name: &str,
    granted: Vec<Rule>,
) -> Result<(), ApiError> {
    let reason = match missing(authorization, target, user, granted) {
        Some(missing) if missing.parts.is_empty() => return Ok(()),
        Some(missing) => refusal(user, missing),
        None => format!(
            "comparing these rules with those of user {:?} takes more than the limit of \
             {COVERAGE_STEPS} steps; use fewer rules, or ask for the escalate or bind verb",
            user.name
        ),
    };
    Err(ApiError::forbidden(target.resource(), name, &reason))
}

fn missing(
    authorization: &Authorization,
    target: &Target,
    user: &User,
    granted: Vec<Rule>,
) -> Option<Missing> {
    let held = authorization.policy.rules_of(user, &target.namespace);
    coverage::missing(&held, &granted, COVERAGE_STEPS)
}

fn refusal(user: &User, missing: Missing) -> String {
    let mut texts: Vec<String> = compact(missing.parts).iter().map(Rule::describe).collect();
    texts.sort();
    texts.dedup();
    texts.extend(missing.is_cut.then(|| "and more".to_owned()));
    let groups: Vec<String> = user.groups.iter().map(|group| format!("{group:?}")).collect();
    format!(
        "user {:?} (groups=[{}]) is attempting to grant RBAC permissions not currently held:\n{}",
        user.name,
        groups.join(" "),
        texts.join("\n")
    )
}

/// Merges the rules for resources that differ only in their verbs.
fn compact(rules: Vec<Rule>) -> Vec<Rule> {
    let (mut compact, for_resources): (Vec<_>, Vec<_>) =
        rules.into_iter().partition(|rule| !rule.urls.is_empty());
    let mut verbs_of: HashMap<Rule, Vec<String>> = HashMap::new();
    for mut rule in for_resources {
        let verbs = std::mem::take(&mut rule.verbs);
        verbs_of.entry(rule).or_default().extend(verbs);
    }
    compact.extend(verbs_of.into_iter().map(|(rule, verbs)| Rule { verbs, ..rule }));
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
            refusal(&user, Missing { parts, is_cut: false }),
            "user \"alice\" (groups=[\"dev\" \"system:authenticated\"]) is attempting to grant RBAC permissions not currently held:\n{APIGroups:[\"\"], Resources:[\"pods\"], Verbs:[\"get\" \"list\"]}"
        );
    }
}
