//! Authorization. Members of `system:masters` may do everything; other users need an authorizer's
//! permission.

pub mod authorizers;
mod bootstrap;
pub mod configuration;
mod connection_cache;
mod coverage;
pub mod escalation;
pub(crate) mod impersonation;
mod metrics;
pub mod node;
pub mod rbac;
pub mod reconcile;
mod review_rules;
pub mod reviews;
mod rule;
pub mod sync;
mod user_info;
pub mod webhook;

use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;

use mainstay_credentials::User;
use mainstay_credentials::abac::Policies;
use mainstay_kube_base::lister::Lister;
use mainstay_machinery::request::path::RequestInfo;
use mainstay_machinery::request::query::Query;
use mainstay_machinery::status::{ApiError, Named, Origin, quoted};

use self::authorizers::{Authorizer, Authorizers};

pub use authorizers::Decision;
pub use bootstrap::objects as bootstrap_objects_with;

/// Authorizes the requests of one core.
pub struct Authorization {
    pub authorizers: Authorizers,
    /// The RBAC rules.
    pub policy: rbac::Policy,
    pub lister: Rc<dyn Lister>,
    /// For authorization webhooks.
    pub http: mainstay_net::client::Client,
}

/// The authorizers and their configuration file, if any.
#[derive(Debug, Clone, Default)]
pub struct Settings {
    pub authorizers: Vec<Authorizer>,
    pub file: Option<PathBuf>,
    /// The ABAC policies, which are fixed at startup.
    pub policies: Option<Arc<Policies>>,
}

/// Whether the chain has `AlwaysAllow`.
pub fn allows_all(authorizers: &[Authorizer]) -> bool {
    authorizers.iter().any(|authorizer| matches!(authorizer, Authorizer::AlwaysAllow))
}

/// The attributes of a request: a verb on a resource or on a non-resource path.
#[derive(Debug, Clone, Copy, Default)]
pub struct Attributes<'a> {
    pub verb: &'a str,
    pub group: &'a str,
    pub version: &'a str,
    pub resource: &'a str,
    pub subresource: &'a str,
    pub name: &'a str,
    /// Empty at the cluster scope.
    pub namespace: &'a str,
    /// Empty for a resource request.
    pub path: &'a str,
    /// The field and label selectors of a list or watch.
    pub fields: &'a str,
    pub labels: &'a str,
}

impl<'a> Attributes<'a> {
    pub fn of(info: &'a RequestInfo, query: &'a Query) -> Attributes<'a> {
        if !info.is_resource {
            return Attributes { verb: info.verb, path: &info.path, ..Attributes::default() };
        }
        let selects =
            !info.legacy_watch && matches!(info.verb, "list" | "watch" | "deletecollection");
        let selector = |name| if selects { query.text(name) } else { "" };
        Attributes {
            verb: info.verb,
            group: &info.group,
            version: &info.version,
            resource: &info.resource,
            subresource: &info.subresource,
            name: &info.name,
            namespace: &info.namespace,
            path: "",
            fields: selector("fieldSelector"),
            labels: selector("labelSelector"),
        }
    }
}

impl Authorization {
    /// Authorizes a request. The error is worded as by kube-apiserver.
    pub async fn authorize(
        &self,
        user: &User,
        attributes: &Attributes<'_>,
    ) -> Result<(), ApiError> {
        judge(user, attributes, &self.decide(user, attributes).await)
    }
}

/// Converts a decision to the request's result.
pub fn judge(
    user: &User,
    attributes: &Attributes<'_>,
    decision: &Decision,
) -> Result<(), ApiError> {
    if decision.is_allowed() {
        return Ok(());
    }
    if !decision.error.is_empty() {
        return Err(ApiError::internal(decision.error.clone()));
    }
    Err(refusal(user, attributes, &decision.reason))
}

fn refusal(user: &User, attributes: &Attributes<'_>, reason: &str) -> ApiError {
    let reason = if reason.is_empty() { String::new() } else { format!(": {reason}") };
    let Attributes { verb, group, resource, .. } = *attributes;
    let user = quoted(&user.name);
    if !attributes.path.is_empty() {
        let path = quoted(attributes.path);
        let what = escape_html(&format!("User {user} cannot {verb} path {path}"));
        return ApiError::forbidden_path(format!("forbidden: {what}{reason}"))
            .with_origin(Origin::Authorizer);
    }
    let whole = match attributes.subresource {
        "" => resource.to_owned(),
        subresource => format!("{resource}/{subresource}"),
    };
    let scope = match attributes.namespace {
        "" => "at the cluster scope".to_owned(),
        namespace => format!("in the namespace {}", quoted(namespace)),
    };
    let whole = quoted(&whole);
    let quoted_group = quoted(group);
    let what = escape_html(&format!(
        "User {user} cannot {verb} resource {whole} in API group {quoted_group} {scope}"
    ));
    ApiError::forbidden(
        Named { group, kind: resource },
        attributes.name,
        &format!("{what}{reason}"),
    )
    .with_origin(Origin::Authorizer)
}

/// Escapes client-supplied text that a browser might render.
fn escape_html(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

#[cfg(test)]
mod tests {
    use http::Method;
    use mainstay_machinery::request::path::parse;

    use super::*;

    /// The default policy.
    fn policy() -> rbac::Policy {
        let policy = rbac::Policy::default();
        for object in bootstrap::objects(&Default::default()) {
            policy.put(&mainstay_machinery::object::into_object(object));
        }
        policy
    }

    fn user(name: &str, group: &str) -> User {
        User { name: name.to_owned(), groups: vec![group.to_owned()], ..User::default() }
    }

    #[test]
    fn default_policy_is_enforced() {
        let admin = user("admin", "system:masters");
        let alice = user("alice", "system:authenticated");
        let nobody = User::anonymous();
        for (user, path, allowed) in [
            (&admin, "/api/v1/secrets", true),
            (&alice, "/api/v1/secrets", false),
            (&alice, "/apis/apps/v1", true),
            (&alice, "/version", true),
            (&alice, "/metrics", false),
            (&nobody, "/livez", true),
            (&nobody, "/livez/ping", false),
            (&nobody, "/apis", false),
        ] {
            let info = parse(&Method::GET, path, false, None);
            let query = Query::parse("");
            let may = policy().allows(user, &Attributes::of(&info, &query)).is_ok();
            assert_eq!(may, allowed, "{} {path}", user.name);
        }
    }

    #[test]
    fn refusals_have_the_recorded_texts() {
        let alice = user("alice", "dev");
        for (path, expected) in [
            ("/", "forbidden: User \"alice\" cannot get path \"/\""),
            (
                "/api/v1/namespaces",
                "namespaces is forbidden: User \"alice\" cannot list resource \"namespaces\" in API group \"\" at the cluster scope",
            ),
            (
                "/apis/apps/v1/namespaces/n/deployments/d/scale",
                "deployments.apps \"d\" is forbidden: User \"alice\" cannot get resource \"deployments/scale\" in API group \"apps\" in the namespace \"n\"",
            ),
        ] {
            let info = parse(&Method::GET, path, false, None);
            let query = Query::parse("");
            let error = refusal(&alice, &Attributes::of(&info, &query), "");
            assert_eq!(error.status().message, expected);
        }
    }
}
