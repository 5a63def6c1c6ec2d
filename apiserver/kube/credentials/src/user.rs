//! Users, and the well-known user and group names.

use std::collections::BTreeMap;

/// Well-known user and group names.
pub mod names {
    pub const ANONYMOUS: &str = "system:anonymous";
    pub const UNAUTHENTICATED_GROUP: &str = "system:unauthenticated";
    pub(crate) const AUTHENTICATED_GROUP: &str = "system:authenticated";
    /// Members of this group bypass authorization.
    pub const MASTERS_GROUP: &str = "system:masters";
    /// The prefix of service account user names.
    pub const SERVICE_ACCOUNT_PREFIX: &str = "system:serviceaccount:";
    /// The extra field that identifies the credential used.
    pub const CREDENTIAL_ID: &str = "authentication.kubernetes.io/credential-id";
}

/// An authenticated identity.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct User {
    pub name: String,
    pub uid: String,
    pub groups: Vec<String>,
    pub extra: BTreeMap<String, Vec<String>>,
}

impl User {
    pub fn anonymous() -> User {
        User {
            name: names::ANONYMOUS.to_owned(),
            groups: vec![names::UNAUTHENTICATED_GROUP.to_owned()],
            ..User::default()
        }
    }

    /// The server itself.
    pub fn server() -> User {
        User {
            name: "system:apiserver".to_owned(),
            groups: vec![names::MASTERS_GROUP.to_owned()],
            ..User::default()
        }
    }

    pub fn is_in(&self, group: &str) -> bool {
        self.groups.iter().any(|own| own == group)
    }

    /// Adds `system:authenticated`, unless the user already has it or is anonymous.
    pub fn known(mut self) -> User {
        let has = |group: &str| self.groups.iter().any(|own| own == group);
        if !has(names::AUTHENTICATED_GROUP) && !has(names::UNAUTHENTICATED_GROUP) {
            self.groups.push(names::AUTHENTICATED_GROUP.to_owned());
        }
        self
    }

    /// The groups of every service account in a namespace.
    pub fn account_groups(namespace: &str) -> Vec<String> {
        vec!["system:serviceaccounts".to_owned(), format!("system:serviceaccounts:{namespace}")]
    }
}

/// Splits a service account user name into namespace and name.
pub fn account_of(user_name: &str) -> Option<(&str, &str)> {
    let (namespace, name) =
        user_name.strip_prefix(names::SERVICE_ACCOUNT_PREFIX)?.split_once(':')?;
    (is_label(namespace) && is_subdomain(name)).then_some((namespace, name))
}

fn is_label(text: &str) -> bool {
    text.len() <= 63 && !text.contains('.') && is_subdomain(text)
}

/// Whether `text` is a DNS subdomain, as object names are.
pub(crate) fn is_subdomain(text: &str) -> bool {
    let good = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit();
    (1..=253).contains(&text.len())
        && text.split('.').all(|part| {
            let bytes = part.as_bytes();
            bytes.first().is_some_and(|&first| good(first))
                && bytes.last().is_some_and(|&last| good(last))
                && bytes.iter().all(|&byte| good(byte) || byte == b'-')
        })
}

/// The node name in a `system:node:` user name. Groups are not checked.
pub fn node_named(user_name: &str) -> Option<&str> {
    user_name.strip_prefix("system:node:").filter(|name| is_subdomain(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_accounts_and_nodes() {
        for (name, expected) in [
            ("system:serviceaccount:a:b", Some(("a", "b"))),
            ("system:serviceaccount:a:b.c", Some(("a", "b.c"))),
            ("system:serviceaccount:a.b:c", None),
            ("system:serviceaccount:a:b:c", None),
            ("system:serviceaccount::b", None),
            ("system:serviceaccount:a:", None),
            ("system:serviceaccount:A:b", None),
            ("alice", None),
        ] {
            assert_eq!(account_of(name), expected, "{name}");
        }
        assert_eq!(node_named("system:node:a.b"), Some("a.b"));
        assert_eq!(node_named("system:node:-a"), None);
        assert_eq!(node_named("system:node:"), None);
    }

    #[test]
    fn authenticated_users_get_the_group() {
        let user = User { name: "a".to_owned(), ..User::default() };
        assert_eq!(user.clone().known().known().groups, [names::AUTHENTICATED_GROUP]);
        assert_eq!(User::anonymous().known(), User::anonymous());
    }
}
