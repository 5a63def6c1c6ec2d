//! Constrained impersonation (KEP-5284), which authorizes the identity and the action separately.
//! The legacy `impersonate` verb allows every action of the impersonated user.
//!
//! The modes are tried in order. The first that is authorized determines the resulting user; if
//! none is, the first denial is returned.

use std::collections::BTreeMap;

use mainstay_gate::{account_of, names, node_named};
use mainstay_machinery::status::ApiError;

use super::{Attributes, decide, refusal};
use crate::authn::{MASTERS_GROUP, User};
use crate::registry::Registry;

const AUTHENTICATION: &str = "authentication.k8s.io";
const NODES_GROUP: &str = "system:nodes";
const NODE_NAME: &str = "authentication.kubernetes.io/node-name";
/// From this many groups or extra values on, a wildcard permission is checked first.
const MANY: usize = 4;

/// The impersonation modes, in order.
const WAYS: [Way; 5] = [
    Way { verb: "impersonate:associated-node", on: "impersonate-on:associated-node" },
    Way { verb: "impersonate:arbitrary-node", on: "impersonate-on:arbitrary-node" },
    Way { verb: "impersonate:serviceaccount", on: "impersonate-on:serviceaccount" },
    Way { verb: "impersonate:user-info", on: "impersonate-on:user-info" },
    Way { verb: "impersonate", on: "" },
];

struct Way {
    /// The verb that authorizes the identity.
    verb: &'static str,
    /// The prefix of the verb that authorizes the action; empty for the legacy mode.
    on: &'static str,
}

/// The impersonation of one request.
struct Attempt<'a> {
    registry: &'a Registry,
    user: &'a User,
    /// The user in the headers.
    wanted: &'a User,
    asked: &'a Attributes<'a>,
}

/// Authorizes an impersonation. Returns the resulting user with its implicit groups, and the
/// constrained verb that allowed it (empty for the legacy verb).
pub async fn become_user(
    registry: &Registry,
    user: &User,
    wanted: &User,
    asked: &Attributes<'_>,
) -> Result<(User, &'static str), ApiError> {
    let attempt = Attempt { registry, user, wanted, asked };
    let mut refused = None;
    for way in WAYS.iter().filter(|way| way.leads_to(user, wanted)) {
        match attempt.go(way).await {
            Ok(user) => return Ok((user, if way.is_constrained() { way.verb } else { "" })),
            Err(error) => refused = refused.or(Some(error)),
        }
    }
    Err(refused.unwrap_or_else(|| refusal(user, asked, "")))
}

impl Way {
    fn is_constrained(&self) -> bool {
        !self.on.is_empty()
    }

    /// Whether this mode can impersonate the requested user.
    fn leads_to(&self, user: &User, wanted: &User) -> bool {
        let (node, account) = (node_named(&wanted.name), account_of(&wanted.name));
        let by_name_alone =
            wanted.uid.is_empty() && wanted.groups.is_empty() && wanted.extra.is_empty();
        match self.verb {
            "impersonate:associated-node" => {
                let own = user.extra.get(NODE_NAME).map(Vec::as_slice);
                let is_own = |node| own.is_some_and(|own| own == [node]);
                by_name_alone && account_of(&user.name).is_some() && node.is_some_and(is_own)
            }
            "impersonate:arbitrary-node" => by_name_alone && node.is_some(),
            "impersonate:serviceaccount" => by_name_alone && account.is_some(),
            "impersonate:user-info" => node.is_none() && account.is_none(),
            _ => true,
        }
    }
}

impl Attempt<'_> {
    async fn go(&self, way: &Way) -> Result<User, ApiError> {
        if way.is_constrained() {
            let verb = format!("{}:{}", way.on, self.asked.verb);
            self.need(&Attributes { verb: &verb, ..*self.asked }).await?;
        }
        let groups = self.check_name(way).await?;
        if !self.wanted.uid.is_empty() {
            let uid = self.wanted.uid.as_str();
            self.need(&of_user(way, AUTHENTICATION, "uids", uid)).await?;
        }
        self.check_groups(way).await?;
        self.check_extra(way).await?;
        Ok(complete(User { groups, ..self.wanted.clone() }))
    }

    async fn need(&self, asked: &Attributes<'_>) -> Result<(), ApiError> {
        let decision = decide(self.registry, self.user, asked).await;
        match decision.is_allowed() {
            true => Ok(()),
            false => Err(refusal(self.user, asked, &decision.why())),
        }
    }

    /// Authorizes the user name. Returns the user's explicit groups.
    async fn check_name(&self, way: &Way) -> Result<Vec<String>, ApiError> {
        let name = self.wanted.name.as_str();
        let mut asked = of_user(way, way.group(), "users", name);
        let mut groups = self.wanted.groups.clone();
        if let Some(node) = node_named(name).filter(|_| way.is_constrained()) {
            let any = way.verb == "impersonate:associated-node";
            asked = Attributes { resource: "nodes", name: if any { "*" } else { node }, ..asked };
            groups = vec![NODES_GROUP.to_owned()];
        } else if let Some((namespace, name)) = account_of(name) {
            asked = Attributes { resource: "serviceaccounts", namespace, name, ..asked };
            if groups.is_empty() {
                groups = User::account_groups(namespace);
            }
        }
        self.need(&asked).await?;
        Ok(groups)
    }

    async fn check_groups(&self, way: &Way) -> Result<(), ApiError> {
        let groups = &self.wanted.groups;
        let asked = of_user(way, way.group(), "groups", "");
        if way.is_constrained() {
            let why = if groups.iter().any(String::is_empty) {
                "impersonating the empty string group is not allowed"
            } else if groups.iter().any(|group| group == MASTERS_GROUP) {
                "impersonating the system:masters group is not allowed"
            } else {
                ""
            };
            if !why.is_empty() {
                return Err(refusal(self.user, &asked, why));
            }
            if groups.len() >= MANY && self.need(&Attributes { name: "*", ..asked }).await.is_ok() {
                return Ok(());
            }
        }
        for name in groups {
            self.need(&Attributes { name, ..asked }).await?;
        }
        Ok(())
    }

    async fn check_extra(&self, way: &Way) -> Result<(), ApiError> {
        let extra = &self.wanted.extra;
        let asked = of_user(way, AUTHENTICATION, "userextras", "");
        if way.is_constrained() {
            if let Some(why) = bad_extra(extra) {
                return Err(refusal(self.user, &asked, &why));
            }
            let any = Attributes { subresource: "*", name: "*", ..asked };
            if extra.values().map(Vec::len).sum::<usize>() >= MANY && self.need(&any).await.is_ok()
            {
                return Ok(());
            }
        }
        for (subresource, values) in extra {
            for name in values {
                self.need(&Attributes { subresource, name, ..asked }).await?;
            }
        }
        Ok(())
    }
}

impl Way {
    /// The API group of users, groups and service accounts.
    fn group(&self) -> &'static str {
        if self.is_constrained() { AUTHENTICATION } else { "" }
    }
}

fn of_user<'a>(way: &Way, group: &'a str, resource: &'a str, name: &'a str) -> Attributes<'a> {
    let version = "v1";
    Attributes { verb: way.verb, group, version, resource, name, ..Attributes::default() }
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
    fn ways_to_users() {
        let mut agent = user("system:serviceaccount:a:agent", &[]);
        agent.extra.insert(NODE_NAME.to_owned(), vec!["n".to_owned()]);
        let ways = |wanted: &User| -> Vec<&str> {
            WAYS.iter().filter(|way| way.leads_to(&agent, wanted)).map(|way| way.verb).collect()
        };
        let (own, any) = ("impersonate:associated-node", "impersonate:arbitrary-node");
        assert_eq!(ways(&user("system:node:n", &[])), [own, any, "impersonate"]);
        assert_eq!(ways(&user("system:node:m", &[])), [any, "impersonate"]);
        assert_eq!(ways(&user("system:node:n", &["g"])), ["impersonate"]);
        let account = ways(&user("system:serviceaccount:a:b", &[]));
        assert_eq!(account, ["impersonate:serviceaccount", "impersonate"]);
        assert_eq!(ways(&user("bob", &["g"])), ["impersonate:user-info", "impersonate"]);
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
