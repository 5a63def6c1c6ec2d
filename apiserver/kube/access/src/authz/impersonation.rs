//! Constrained impersonation (KEP-5284), which authorizes the identity and the action separately.
//! The legacy `impersonate` verb allows every action of the impersonated user.
//!
//! The modes are tried in order. The first that is authorized determines the resulting user; if
//! none is, the first denial is returned.

use std::collections::BTreeMap;

use mainstay_credentials::names::{self, MASTERS_GROUP};
use mainstay_credentials::{User, account_of, node_named};
use mainstay_machinery::feature;
use mainstay_machinery::status::ApiError;
use mainstay_runtime::timer;

use super::{Attributes, Authorization, metrics, refusal};

const AUTHENTICATION: &str = "authentication.k8s.io";
const NODES_GROUP: &str = "system:nodes";
const NODE_NAME: &str = "authentication.kubernetes.io/node-name";
/// From this many groups or extra values on, a wildcard permission is checked first.
const MANY: usize = 4;

/// The impersonation modes, in order.
const MODES: [Mode; 5] = [
    Mode { verb: "impersonate:associated-node", on: "impersonate-on:associated-node" },
    Mode { verb: "impersonate:arbitrary-node", on: "impersonate-on:arbitrary-node" },
    Mode { verb: "impersonate:serviceaccount", on: "impersonate-on:serviceaccount" },
    Mode { verb: "impersonate:user-info", on: "impersonate-on:user-info" },
    Mode { verb: "impersonate", on: "" },
];

struct Mode {
    /// The verb that authorizes the identity.
    verb: &'static str,
    /// The prefix of the verb that authorizes the action; empty for the legacy mode.
    on: &'static str,
}

/// The impersonation of one request.
struct Impersonation<'a> {
    authorization: &'a Authorization,
    user: &'a User,
    /// The user in the headers.
    requested: &'a User,
    attributes: &'a Attributes<'a>,
}

impl Authorization {
    /// Authorizes an impersonation. Returns the resulting user with its implicit groups, and the
    /// constrained verb that allowed it (empty for the legacy verb).
    pub async fn impersonate(
        &self,
        user: &User,
        requested: &User,
        attributes: &Attributes<'_>,
    ) -> Result<(User, &'static str), ApiError> {
        let attempt = Impersonation { authorization: self, user, requested, attributes };
        let mut refused = None;
        let begun_us = timer::monotonic_us();
        let constrains = self.lister.catalog().gates.has(feature!(ConstrainedImpersonation));
        let modes = MODES.iter().filter(|mode| constrains || !mode.is_constrained());
        for mode in modes.filter(|mode| mode.applies_to(user, requested)) {
            match attempt.authorize(mode).await {
                Ok(user) => {
                    metrics::impersonated(Some(mode.name()), begun_us);
                    return Ok((user, if mode.is_constrained() { mode.verb } else { "" }));
                }
                Err(error) => refused = refused.or(Some(error)),
            }
        }
        metrics::impersonated(None, begun_us);
        Err(refused.unwrap_or_else(|| refusal(user, attributes, "")))
    }
}

impl Mode {
    fn name(&self) -> &'static str {
        self.verb.strip_prefix("impersonate:").unwrap_or("legacy")
    }

    fn is_constrained(&self) -> bool {
        !self.on.is_empty()
    }

    /// Whether this mode can impersonate the requested user.
    fn applies_to(&self, user: &User, requested: &User) -> bool {
        let node = node_named(&requested.name);
        let account = account_of(&requested.name);
        let is_name_only =
            requested.uid.is_empty() && requested.groups.is_empty() && requested.extra.is_empty();
        match self.verb {
            "impersonate:associated-node" => {
                let own = user.extra.get(NODE_NAME).map(Vec::as_slice);
                let is_own = |node| own.is_some_and(|own| own == [node]);
                is_name_only && account_of(&user.name).is_some() && node.is_some_and(is_own)
            }
            "impersonate:arbitrary-node" => is_name_only && node.is_some(),
            "impersonate:serviceaccount" => is_name_only && account.is_some(),
            "impersonate:user-info" => node.is_none() && account.is_none(),
            _ => true,
        }
    }
}

impl Impersonation<'_> {
    async fn authorize(&self, mode: &Mode) -> Result<User, ApiError> {
        if mode.is_constrained() {
            let verb = format!("{}:{}", mode.on, self.attributes.verb);
            self.require(mode, &Attributes { verb: &verb, ..*self.attributes }).await?;
        }
        let groups = self.check_name(mode).await?;
        if !self.requested.uid.is_empty() {
            let uid = self.requested.uid.as_str();
            self.require(mode, &of_user(mode, AUTHENTICATION, "uids", uid)).await?;
        }
        self.check_groups(mode).await?;
        self.check_extra(mode).await?;
        Ok(complete(User { groups, ..self.requested.clone() }))
    }

    async fn require(&self, mode: &Mode, attributes: &Attributes<'_>) -> Result<(), ApiError> {
        let begun_us = timer::monotonic_us();
        let decision = self.authorization.decide(self.user, attributes).await;
        metrics::checked_impersonation(mode.name(), decision.is_allowed(), begun_us);
        if decision.is_allowed() {
            Ok(())
        } else {
            Err(refusal(self.user, attributes, &decision.reason()))
        }
    }

    /// Authorizes the user name. Returns the user's explicit groups.
    async fn check_name(&self, mode: &Mode) -> Result<Vec<String>, ApiError> {
        let name = self.requested.name.as_str();
        let mut attributes = of_user(mode, mode.group(), "users", name);
        let mut groups = self.requested.groups.clone();
        if let Some(node) = node_named(name).filter(|_| mode.is_constrained()) {
            let any = mode.verb == "impersonate:associated-node";
            attributes =
                Attributes { resource: "nodes", name: if any { "*" } else { node }, ..attributes };
            groups = vec![NODES_GROUP.to_owned()];
        } else if let Some((namespace, name)) = account_of(name) {
            attributes = Attributes { resource: "serviceaccounts", namespace, name, ..attributes };
            if groups.is_empty() {
                groups = User::account_groups(namespace);
            }
        }
        self.require(mode, &attributes).await?;
        Ok(groups)
    }

    async fn check_groups(&self, mode: &Mode) -> Result<(), ApiError> {
        let groups = &self.requested.groups;
        let attributes = of_user(mode, mode.group(), "groups", "");
        if mode.is_constrained() {
            let reason = if groups.iter().any(String::is_empty) {
                "impersonating the empty string group is not allowed"
            } else if groups.iter().any(|group| group == MASTERS_GROUP) {
                "impersonating the system:masters group is not allowed"
            } else {
                ""
            };
            if !reason.is_empty() {
                return Err(refusal(self.user, &attributes, reason));
            }
            if groups.len() >= MANY
                && self.require(mode, &Attributes { name: "*", ..attributes }).await.is_ok()
            {
                return Ok(());
            }
        }
        for name in groups {
            self.require(mode, &Attributes { name, ..attributes }).await?;
        }
        Ok(())
    }

    async fn check_extra(&self, mode: &Mode) -> Result<(), ApiError> {
        let extra = &self.requested.extra;
        let attributes = of_user(mode, AUTHENTICATION, "userextras", "");
        if mode.is_constrained() {
            if let Some(reason) = bad_extra(extra) {
                return Err(refusal(self.user, &attributes, &reason));
            }
            let any = Attributes { subresource: "*", name: "*", ..attributes };
            if extra.values().map(Vec::len).sum::<usize>() >= MANY
                && self.require(mode, &any).await.is_ok()
            {
                return Ok(());
            }
        }
        for (subresource, values) in extra {
            for name in values {
                self.require(mode, &Attributes { subresource, name, ..attributes }).await?;
            }
        }
        Ok(())
    }
}

impl Mode {
    /// The API group of users, groups and service accounts.
    fn group(&self) -> &'static str {
        if self.is_constrained() { AUTHENTICATION } else { "" }
    }
}

fn of_user<'a>(mode: &Mode, group: &'a str, resource: &'a str, name: &'a str) -> Attributes<'a> {
    let version = "v1";
    Attributes { verb: mode.verb, group, version, resource, name, ..Attributes::default() }
}

/// Why the extra fields are invalid, if they are.
fn bad_extra(extra: &BTreeMap<String, Vec<String>>) -> Option<String> {
    extra.iter().find_map(|(key, values)| {
        let is_path = key.split_once('/').is_some_and(|(domain, path)| {
            !domain.is_empty() && domain.contains('.') && !path.is_empty()
        });
        if key.is_empty() {
            Some("impersonating the empty string key in extra is not allowed".to_owned())
        } else if !is_path {
            Some(format!(
                "impersonating an invalid key in extra is not allowed: extra.key: Invalid value: {key:?}: must be a domain-prefixed path (such as \"acme.io/foo\")"
            ))
        } else if values.is_empty() {
            Some("impersonating empty values in extra is not allowed".to_owned())
        } else if values.iter().any(String::is_empty) {
            Some("impersonating the empty string value in extra is not allowed".to_owned())
        } else {
            None
        }
    })
}

/// Adds `system:authenticated` or `system:unauthenticated`.
fn complete(mut user: User) -> User {
    if user.name == names::ANONYMOUS && !user.is_in(names::UNAUTHENTICATED_GROUP) {
        user.groups.push(names::UNAUTHENTICATED_GROUP.to_owned());
    }
    user.known()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn user(name: &str, groups: &[&str]) -> User {
        let groups = groups.iter().map(|&group| group.to_owned()).collect();
        User { name: name.to_owned(), groups, ..User::default() }
    }

    #[test]
    fn modes_that_apply() {
        let mut agent = user("system:serviceaccount:a:agent", &[]);
        agent.extra.insert(NODE_NAME.to_owned(), vec!["n".to_owned()]);
        let modes = |requested: &User| -> Vec<&str> {
            MODES
                .iter()
                .filter(|mode| mode.applies_to(&agent, requested))
                .map(|mode| mode.verb)
                .collect()
        };
        let own = "impersonate:associated-node";
        let any = "impersonate:arbitrary-node";
        assert_eq!(modes(&user("system:node:n", &[])), [own, any, "impersonate"]);
        assert_eq!(modes(&user("system:node:m", &[])), [any, "impersonate"]);
        assert_eq!(modes(&user("system:node:n", &["g"])), ["impersonate"]);
        let account = modes(&user("system:serviceaccount:a:b", &[]));
        assert_eq!(account, ["impersonate:serviceaccount", "impersonate"]);
        assert_eq!(modes(&user("bob", &["g"])), ["impersonate:user-info", "impersonate"]);
    }

    #[test]
    fn users_are_completed() {
        for (name, groups, expected) in [
            ("bob", &["g"][..], &["g", "system:authenticated"][..]),
            ("bob", &["system:unauthenticated"], &["system:unauthenticated"]),
            ("system:anonymous", &[], &["system:unauthenticated"]),
        ] {
            assert_eq!(complete(user(name, groups)).groups, expected, "{name}");
        }
    }

    #[test]
    fn extra_fields_have_rules() {
        let extra = |key: &str, values: &[&str]| {
            let values = values.iter().map(|&value| value.to_owned()).collect();
            bad_extra(&BTreeMap::from([(key.to_owned(), values)]))
        };
        assert_eq!(extra("example.org/a", &["b"]), None);
        for (key, values) in
            [("", &["b"][..]), ("a", &["b"]), ("example.org/a", &[]), ("example.org/a", &[""])]
        {
            assert!(extra(key, values).is_some(), "{key} {values:?}");
        }
    }
}
