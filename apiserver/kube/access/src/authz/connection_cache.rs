//! Caches the binding that allowed a connection's last request. Clients repeat similar requests, so
//! that binding is checked first.
//!
//! Only grants are cached, and any change to a role or binding invalidates them.

use std::cell::RefCell;

use mainstay_credentials::User;

use super::Attributes;
use super::rbac::{GrantedRules, Policy};

/// The cache of one connection, which may carry requests of several users.
#[derive(Default)]
pub(super) struct ConnectionCache(RefCell<Option<(User, GrantedRules)>>);

impl ConnectionCache {
    /// Gives the same verdict as [`Policy::allows`], but possibly cites another binding.
    pub(super) fn allows(
        &self,
        policy: &Policy,
        user: &User,
        attributes: &Attributes<'_>,
    ) -> Result<String, Vec<String>> {
        let mut last = self.0.borrow_mut();
        let is_same = |known: &User| known.name == user.name && known.groups == user.groups;
        if let Some((known, allowance)) = &*last
            && is_same(known)
            && policy.allows_by(allowance, attributes)
        {
            return Ok(allowance.reason.clone());
        }
        let allowance = policy.allowance(user, attributes)?;
        let reason = allowance.reason.clone();
        let known = last.take().map(|(known, _)| known).filter(is_same).unwrap_or_else(|| User {
            name: user.name.clone(),
            groups: user.groups.clone(),
            ..User::default()
        });
        *last = Some((known, allowance));
        Ok(reason)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use mainstay_json::json;
    use mainstay_machinery::object::into_object;
    use proptest::prelude::*;

    use super::*;

    /// Changes a role or a binding.
    fn change(policy: &Policy, step: u8, [first, second, third]: [usize; 3]) {
        let (kind, namespace) = [("ClusterRoleBinding", ""), ("RoleBinding", "a")][first];
        let verb = ["get", "list"][first];
        let subject = ["User", "Group"][second];
        let name = ["x", "y"][third];
        match step {
            0 | 1 => policy.put(&into_object(json!({"kind": "ClusterRole", "metadata": {"name": "r"},
                "rules": [{"verbs": [verb], "apiGroups": [""], "resources": ["pods"]}]}))),
            2 | 3 => policy.put(&into_object(json!({"kind": kind, "metadata": {"name": "b", "namespace": namespace},
                "roleRef": {"kind": "ClusterRole", "name": "r"}, "subjects": [{"kind": subject, "name": name}]}))),
            4 => policy.remove("ClusterRole", "", "r"),
            5 => policy.remove(kind, namespace, "b"),
            _ => policy.retain(kind, &BTreeSet::new()),
        }
    }

    proptest! {
        #[test]
        fn cache_never_changes_a_verdict(
            steps in prop::collection::vec((0..24_u8, [0..2_usize, 0..2, 0..2]), 0..200),
        ) {
            let policy = Policy::default();
            let cache = ConnectionCache::default();
            for (step, choices @ [verb, name, group]) in steps {
                if step < 7 {
                    change(&policy, step, choices);
                }
                let [name, group] = [name, group].map(|choice| ["x", "y"][choice].to_owned());
                let user = User { name, groups: vec![group], ..User::default() };
                let verb = ["get", "list"][verb];
                let namespace = ["", "a", "b"][usize::from(step % 3)];
                let attributes = Attributes { verb, namespace, resource: "pods", ..Attributes::default() };
                let expected = policy.allows(&user, &attributes).map(drop);
                prop_assert_eq!(cache.allows(&policy, &user, &attributes).map(drop), expected);
            }
        }
    }
}
