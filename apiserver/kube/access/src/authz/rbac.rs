//! Role-based access control.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::slice;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock, Weak};

use crate::limits::{AGGREGATED_RULE_BUDGET_PARTS, MISSING_ROLE_BYTES};
use mainstay_credentials::User;
use mainstay_credentials::names::SERVICE_ACCOUNT_PREFIX;
use mainstay_json::Value;
use mainstay_kube_base::derived::{Share, copy_of};
use mainstay_machinery::object::{self, Object};
use mainstay_request::{ReadGuard, SharedLock, WriteGuard};
use mainstay_resources::selector_matches;
use mainstay_runtime::cache::{self, Holding};
use mainstay_runtime::memory;

use super::Attributes;
use super::rule::Rule;

/// The name of the lists of what aggregated roles select, in the metric of memory by owner.
const AGGREGATED: &str = "aggregated_roles";

/// The index of roles and bindings, which one informer keeps current for all cores.
#[derive(Debug, Default)]
pub struct Policy(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    generation: Generation,
    state: SharedLock<State>,
}

/// Incremented by every change. Most requests read nothing else, so it shares no cache line with the
/// lock, which every reader writes.
#[derive(Debug, Default)]
#[repr(align(128))]
struct Generation(AtomicU64);

#[derive(Debug, Default)]
struct State {
    /// The kinds that have been listed completely.
    synced: BTreeSet<String>,
    /// By [`key`].
    roles: HashMap<String, Role>,
    /// The keys of the aggregated cluster roles.
    aggregated: BTreeSet<String>,
    /// By [`key`].
    bindings: HashMap<String, (Arc<Binding>, Holding)>,
    /// By namespace; the empty key holds the cluster role bindings.
    grants: HashMap<String, Grants>,
}

#[derive(Debug)]
struct Role {
    /// The rules in the object.
    rules: Arc<Rules>,
    labels: Object,
    /// The selectors of its aggregation rule.
    aggregates: Vec<Object>,
    /// What [`State::selected_rules`] has found, if there was room to keep it. Reset when a cluster role changes.
    effective: OnceLock<Option<(Vec<Arc<Rules>>, Holding)>>,
    _memory: Holding,
}

#[derive(Debug)]
struct Rules {
    list: Vec<Rule>,
    _memory: Holding,
}

/// The bindings of one namespace, by subject and then by name.
#[derive(Debug, Default)]
struct Grants {
    users: HashMap<String, Bound>,
    groups: HashMap<String, Bound>,
}

/// The subjects of a binding share its key, which may be long.
type Bound = BTreeMap<Arc<str>, Arc<Binding>>;

#[derive(Debug)]
struct Binding {
    kind: &'static str,
    /// Includes the namespace, if it has one.
    name: String,
    namespace: String,
    role_kind: String,
    role_name: String,
    /// The role's [`key`].
    role_key: String,
    subjects: Vec<Subject>,
}

#[derive(Debug)]
struct Subject {
    is_group: bool,
    /// The user or group name.
    name: String,
    /// The form used in messages: `User "alice"`.
    display: String,
}

/// A rule that applies to a user, with the binding that grants it.
pub struct Grant<'a> {
    pub rule: &'a Rule,
    /// The list that has the rule.
    rules: &'a Arc<Rules>,
    binding: &'a Binding,
    subject: &'a Subject,
}

impl Grant<'_> {
    /// The reason reported by an access review.
    pub fn reason(&self) -> String {
        let Binding { kind, name, role_kind, role_name, .. } = self.binding;
        let subject = &self.subject.display;
        format!("RBAC: allowed by {kind} \"{name}\" of {role_kind} \"{role_name}\" to {subject}")
    }
}

/// The rules that one binding granted at one generation of the policy.
pub(super) struct GrantedRules {
    generation: u64,
    /// Empty at the cluster scope.
    namespace: String,
    /// An idle connection must not keep an old version of a role in memory.
    rules: Weak<Rules>,
    pub(super) reason: String,
}

fn key(kind: &str, namespace: &str, name: &str) -> String {
    format!("{kind}/{namespace}/{name}")
}

impl Policy {
    /// Another handle of the same index.
    pub fn share(&self) -> Policy {
        Policy(self.0.clone())
    }

    /// Every mutation goes through this, which invalidates all [`GrantedRules`]s.
    fn change(&self) -> WriteGuard<'_, State> {
        let state = self.0.state.write();
        // Under the lock, so that whoever reads the new generation then finds the new state.
        self.0.generation.0.fetch_add(1, Ordering::Release);
        state
    }

    fn state(&self) -> ReadGuard<'_, State> {
        self.0.state.read()
    }

    fn generation(&self) -> u64 {
        self.0.generation.0.load(Ordering::Acquire)
    }

    /// Adds or replaces a role or binding.
    pub fn put(&self, object: &Object) {
        let mut state = self.change();
        let namespace = object::namespace(object);
        let name = object::name(object);
        match object::text(object, "kind") {
            kind @ ("Role" | "ClusterRole") => {
                state.put_role(key(kind, namespace, name), Role::read(object));
            }
            "RoleBinding" => state.bind("RoleBinding", namespace, name, object),
            "ClusterRoleBinding" => state.bind("ClusterRoleBinding", "", name, object),
            _ => {}
        }
    }

    /// Whether the roles or bindings of this kind have been listed.
    pub(crate) fn has_listed(&self, kind: &str) -> bool {
        self.state().synced.contains(kind)
    }

    /// Removes a role or binding.
    pub fn remove(&self, kind: &str, namespace: &str, name: &str) {
        self.change().remove(&key(kind, namespace, name));
    }

    /// Removes all objects of a kind except those with these namespaces and names.
    pub fn retain(&self, kind: &str, known: &BTreeSet<(String, String)>) {
        let mut state = self.change();
        state.synced.insert(kind.to_owned());
        let known: BTreeSet<String> =
            known.iter().map(|(namespace, name)| key(kind, namespace, name)).collect();
        let of_kind = format!("{kind}/");
        let gone: Vec<String> = (state.roles.keys().chain(state.bindings.keys()))
            .filter(|key| key.starts_with(&of_kind) && !known.contains(*key))
            .cloned()
            .collect();
        for key in gone {
            state.remove(&key);
        }
    }

    /// Visits each rule that applies to a user in a namespace (empty: cluster scope only), until
    /// the visitor, which must not use the policy, returns true. Returns an error for each bound role
    /// that does not exist, up to [`MISSING_ROLE_BYTES`].
    pub fn visit(
        &self,
        user: &User,
        namespace: &str,
        visitor: &mut dyn FnMut(Grant<'_>) -> bool,
    ) -> Vec<String> {
        let state = self.state();
        let mut missing = Vec::new();
        let mut missing_bytes = 0;
        let scopes = std::iter::once("").chain(Some(namespace).filter(|scope| !scope.is_empty()));
        for grants in scopes.filter_map(|scope| state.grants.get(scope)) {
            let of_groups = user.groups.iter().map(|group| (true, group, grants.groups.get(group)));
            let of_user = (false, &user.name, grants.users.get(&user.name));
            for (is_group, name, bound) in std::iter::once(of_user).chain(of_groups) {
                for binding in bound.into_iter().flat_map(BTreeMap::values) {
                    mainstay_request::steps(binding.subjects.len());
                    let is_it = |own: &&Subject| own.is_group == is_group && own.name == *name;
                    let Some(subject) = binding.subjects.iter().find(is_it) else { continue };
                    let Some(lists) = state.rules_of_role(&binding.role_key) else {
                        if missing_bytes < MISSING_ROLE_BYTES {
                            let error = binding.missing_role();
                            missing_bytes += error.len();
                            missing.push(error);
                        }
                        continue;
                    };
                    for rules in lists.iter() {
                        mainstay_request::steps(1 + rules.list.len());
                        let mut grants =
                            rules.list.iter().map(|rule| Grant { rule, rules, binding, subject });
                        if grants.any(&mut *visitor) {
                            return missing;
                        }
                    }
                }
            }
        }
        missing
    }

    /// The reason why a request is allowed, or else the errors about missing roles.
    pub fn allows(&self, user: &User, attributes: &Attributes<'_>) -> Result<String, Vec<String>> {
        self.allowance(user, attributes).map(|allowance| allowance.reason)
    }

    /// Like [`Policy::allows`], with all rules of the allowing binding.
    pub(super) fn allowance(
        &self,
        user: &User,
        attributes: &Attributes<'_>,
    ) -> Result<GrantedRules, Vec<String>> {
        let generation = self.generation();
        let mut found = None;
        let missing = self.visit(user, attributes.namespace, &mut |grant| {
            if grant.rule.allows(attributes) {
                let namespace = grant.binding.namespace.clone();
                let rules = Arc::downgrade(grant.rules);
                found = Some(GrantedRules { generation, namespace, rules, reason: grant.reason() });
            }
            found.is_some()
        });
        found.ok_or(missing)
    }

    /// Whether an allowance is still valid and covers another request of its user.
    pub(super) fn allows_by(&self, allowance: &GrantedRules, attributes: &Attributes<'_>) -> bool {
        let allows = |rules: Arc<Rules>| rules.list.iter().any(|rule| rule.allows(attributes));
        allowance.generation == self.generation()
            && (allowance.namespace.is_empty() || allowance.namespace == attributes.namespace)
            && allowance.rules.upgrade().is_some_and(allows)
    }

    /// The rules of a user in a namespace, with each role once.
    pub(crate) fn rules_of(&self, user: &User, namespace: &str) -> Vec<Rule> {
        let mut rules = Vec::new();
        let mut known = HashSet::new();
        self.visit(user, namespace, &mut |grant| {
            if known.insert(std::ptr::from_ref(grant.rule)) {
                rules.push(grant.rule.for_request());
            }
            false
        });
        rules
    }

    /// The rules that a binding to a role may confer; `None` if it does not exist. They include those that are only
    /// written in an aggregated role, which apply once its aggregation rule is removed.
    pub(crate) fn rules_of_role(
        &self,
        kind: &str,
        namespace: &str,
        name: &str,
    ) -> Option<Vec<Rule>> {
        let namespace = if kind == "ClusterRole" { "" } else { namespace };
        let key = key(kind, namespace, name);
        let state = self.state();
        let mut lists = state.rules_of_role(&key)?.into_owned();
        let written = &state.roles.get(&key)?.rules;
        if !lists.iter().any(|rules| Arc::ptr_eq(rules, written)) {
            lists.push(written.clone());
        }
        drop(state);
        Some(lists.iter().flat_map(|rules| &rules.list).map(Rule::for_request).collect())
    }
}

/// The key and the slot of a role or binding in its table, which is at least half full.
fn entry_bytes(object: &Object) -> usize {
    let texts = ["namespace", "name"].map(|field| object::meta_text(object, field).len());
    2 * (size_of::<(String, Role)>() + texts.iter().sum::<usize>())
}

impl Role {
    fn read(object: &Object) -> Role {
        let selectors = object::list_at(object, &["aggregationRule", "clusterRoleSelectors"]);
        let (list, memory) = Share::Roles.hold(|| Rule::read_all(object::list(object, "rules")));
        let ((labels, aggregates), _memory) = Share::Roles.hold(|| {
            let labels = object::labels(object).map(copy_of).unwrap_or_default();
            (labels, selectors.iter().filter_map(Value::as_object).map(copy_of).collect())
        });
        let memory = memory.and(entry_bytes(object));
        let rules = Arc::new(Rules { list, _memory: memory });
        Role { rules, labels, aggregates, effective: OnceLock::new(), _memory }
    }
}

impl Binding {
    fn missing_role(&self) -> String {
        let name = &self.role_name;
        format!("{}.rbac.authorization.k8s.io \"{name}\" not found", self.role_kind.to_lowercase())
    }
}

impl Grants {
    fn of(&mut self, subject: &Subject) -> &mut HashMap<String, Bound> {
        if subject.is_group { &mut self.groups } else { &mut self.users }
    }

    fn is_empty(&self) -> bool {
        self.users.is_empty() && self.groups.is_empty()
    }
}

impl State {
    fn put_role(&mut self, key: String, role: Role) {
        self.forget_aggregated(&key);
        if role.aggregates.is_empty() {
            self.aggregated.remove(&key)
        } else {
            self.aggregated.insert(key.clone())
        };
        self.roles.insert(key, role);
    }

    /// Resets the aggregated roles, which may include the changed one.
    fn forget_aggregated(&mut self, changed: &str) {
        if !changed.starts_with("ClusterRole/") {
            return;
        }
        for key in &self.aggregated {
            if let Some(role) = self.roles.get_mut(key) {
                role.effective.take();
            }
        }
    }

    fn remove(&mut self, key: &str) {
        if self.roles.remove(key).is_some() {
            self.aggregated.remove(key);
            self.forget_aggregated(key);
        }
        self.unbind(key);
    }

    fn bind(&mut self, kind: &'static str, namespace: &str, name: &str, object: &Object) {
        let own_key = key(kind, namespace, name);
        self.unbind(&own_key);
        let grant = || self.grant(kind, namespace, name, object);
        let (binding, memory) = Share::Roles.hold(grant);
        self.bindings.insert(own_key, (binding, memory.and(entry_bytes(object))));
    }

    /// Reads a binding, and adds it to the grants of its subjects.
    fn grant(
        &mut self,
        kind: &'static str,
        namespace: &str,
        name: &str,
        object: &Object,
    ) -> Arc<Binding> {
        let own_key: Arc<str> = key(kind, namespace, name).into();
        let subjects = object::list(object, "subjects").iter();
        let display =
            if namespace.is_empty() { name.to_owned() } else { format!("{name}/{namespace}") };
        let role = |field: &str| object::text_at(object, &["roleRef", field]).to_owned();
        let role_kind = role("kind");
        let role_name = role("name");
        let role_namespace = if role_kind == "ClusterRole" { "" } else { namespace };
        let binding = Arc::new(Binding {
            kind,
            name: display,
            namespace: namespace.to_owned(),
            role_key: key(&role_kind, role_namespace, &role_name),
            role_kind,
            role_name,
            subjects: subjects.map(|own| Subject::read(own, namespace)).collect(),
        });
        let grants = self.grants.entry(namespace.to_owned()).or_default();
        for subject in &binding.subjects {
            let bound = grants.of(subject).entry(subject.name.clone()).or_default();
            bound.insert(own_key.clone(), binding.clone());
        }
        if grants.is_empty() {
            self.grants.remove(namespace);
        }
        binding
    }

    fn unbind(&mut self, key: &str) {
        let Some((binding, _memory)) = self.bindings.remove(key) else { return };
        let Some(grants) = self.grants.get_mut(&binding.namespace) else { return };
        for subject in &binding.subjects {
            let subjects = grants.of(subject);
            if let Some(bound) = subjects.get_mut(&subject.name) {
                bound.remove(key);
                if bound.is_empty() {
                    subjects.remove(&subject.name);
                }
            }
        }
        for subjects in [&mut grants.users, &mut grants.groups] {
            if subjects.len() < subjects.capacity() / 4 {
                subjects.shrink_to_fit();
            }
        }
        if grants.is_empty() {
            self.grants.remove(&binding.namespace);
        }
    }

    fn rules_of_role(&self, key: &str) -> Option<Cow<'_, [Arc<Rules>]>> {
        let role = self.roles.get(key)?;
        if role.aggregates.is_empty() {
            return Some(slice::from_ref(&role.rules).into());
        }
        let select = || mainstay_request::without_request(|| self.selected_rules(key, role));
        let kept = role.effective.get_or_init(|| {
            let lists = select();
            let bytes = lists.capacity() * size_of::<Arc<Rules>>();
            let limit_bytes =
                memory::budget_bytes().unwrap_or(u64::MAX) / AGGREGATED_RULE_BUDGET_PARTS;
            let has_room = (bytes + cache::held_bytes(AGGREGATED)) as u64 <= limit_bytes;
            has_room.then(|| (lists, Holding::new(AGGREGATED, bytes)))
        });
        Some(kept.as_ref().map_or_else(|| select().into(), |(lists, _)| lists.into()))
    }

    /// The rules of an aggregated role: those of the plain roles that it selects. Its controller may be late or have
    /// no room, so the copy in the object counts only if it is exact. It then gives the order, and has each rule once.
    fn selected_rules(&self, key: &str, role: &Role) -> Vec<Arc<Rules>> {
        let parts = self.selected_by(key, role).into_iter();
        let plain = parts.filter(|part| part.aggregates.is_empty());
        let lists = Vec::from_iter(plain.map(|part| part.rules.clone()));
        let copied = HashSet::<&Rule>::from_iter(&role.rules.list);
        let mut found = HashSet::new();
        let mut selected = lists.iter().flat_map(|rules| &rules.list);
        let is_exact = selected.all(|rule| {
            found.insert(rule);
            copied.contains(rule)
        }) && found.len() == copied.len();
        if is_exact { vec![role.rules.clone()] } else { lists }
    }

    /// The cluster roles that a role selects, also through others, each once.
    fn selected_by<'a>(&'a self, key: &'a str, role: &'a Role) -> Vec<&'a Role> {
        let mut visited = BTreeSet::from([key]);
        let mut pending = vec![role];
        let mut selected = Vec::new();
        while let Some(whole) = pending.pop() {
            selected.push(whole);
            if whole.aggregates.is_empty() {
                continue;
            }
            let is_selected = |part: &Role| {
                whole.aggregates.iter().any(|one| selector_matches(one, &part.labels))
            };
            let mut parts: Vec<(&String, &Role)> = (self.roles.iter())
                .filter(|(key, part)| key.starts_with("ClusterRole/") && is_selected(part))
                .filter(|(key, _)| visited.insert(key))
                .collect();
            parts.sort_by_key(|(key, _)| *key);
            pending.extend(parts.into_iter().rev().map(|(_, part)| part));
        }
        selected.split_off(1)
    }
}

impl Subject {
    fn read(subject: &Value, namespace: &str) -> Subject {
        let text = |name: &str| subject.get(name).and_then(Value::as_str).unwrap_or("");
        let kind = text("kind");
        let name = text("name");
        if kind != "ServiceAccount" {
            let display = format!("{kind} \"{name}\"");
            return Subject { is_group: kind == "Group", name: name.to_owned(), display };
        }
        let namespace = if text("namespace").is_empty() { namespace } else { text("namespace") };
        Subject {
            is_group: false,
            name: format!("{SERVICE_ACCOUNT_PREFIX}{namespace}:{name}"),
            display: format!("ServiceAccount \"{name}/{namespace}\""),
        }
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    fn policy() -> Policy {
        let policy = Policy::default();
        for object in [
            json!({"kind": "ClusterRole", "metadata": {"name": "view"}, "aggregationRule":
                {"clusterRoleSelectors": [{"matchLabels": {"to": "view"}}]}}),
            json!({"kind": "ClusterRole", "metadata": {"name": "pods", "labels": {"to": "view"}},
                "rules": [{"verbs": ["get"], "apiGroups": [""], "resources": ["pods"]}]}),
            json!({"kind": "RoleBinding", "metadata": {"name": "b", "namespace": "n"},
                "roleRef": {"kind": "ClusterRole", "name": "view"},
                "subjects": [{"kind": "User", "name": "alice"}, {"kind": "ServiceAccount", "name": "s"}]}),
            json!({"kind": "RoleBinding", "metadata": {"name": "lost", "namespace": "m"},
                "roleRef": {"kind": "Role", "name": "none"},
                "subjects": [{"kind": "User", "name": "alice"}]}),
        ] {
            policy.put(&into_object(object));
        }
        policy
    }

    fn user(name: &str) -> User {
        User { name: name.to_owned(), ..User::default() }
    }

    fn get_pods(namespace: &str) -> Attributes<'_> {
        Attributes { verb: "get", resource: "pods", namespace, ..Attributes::default() }
    }

    #[test]
    fn bindings_grant_in_their_namespace() {
        let policy = policy();
        let reason = policy.allows(&user("alice"), &get_pods("n")).expect("is allowed");
        assert_eq!(
            reason,
            "RBAC: allowed by RoleBinding \"b/n\" of ClusterRole \"view\" to User \"alice\""
        );
        assert!(policy.allows(&user("system:serviceaccount:n:s"), &get_pods("n")).is_ok());
        assert!(policy.allows(&user("bob"), &get_pods("n")).is_err());
        assert!(policy.allows(&user("alice"), &get_pods("")).is_err());
        let missing = policy.allows(&user("alice"), &get_pods("m")).expect_err("no such role");
        assert_eq!(missing, ["role.rbac.authorization.k8s.io \"none\" not found"]);
    }

    #[test]
    fn removed_bindings_grant_nothing() {
        let policy = policy();
        policy.remove("RoleBinding", "n", "b");
        assert!(policy.allows(&user("alice"), &get_pods("n")).is_err());
        policy.retain("RoleBinding", &BTreeSet::new());
        assert!(policy.state().grants.is_empty());
    }

    #[test]
    fn no_allowance_outlives_a_removal_on_another_thread() {
        let alice = user("alice");
        let pods = get_pods("n");
        for _ in 0..200 {
            let policy = policy();
            let mut allowance = policy.allowance(&alice, &pods).expect("is allowed");
            let other_core = policy.share();
            let removing = std::thread::spawn(move || other_core.remove("RoleBinding", "n", "b"));
            while let Ok(newer) = policy.allowance(&alice, &pods) {
                allowance = newer;
                std::thread::yield_now();
            }
            assert!(!policy.allows_by(&allowance, &pods));
            removing.join().unwrap();
        }
    }

    #[test]
    fn a_copied_rule_ends_with_its_source_also_in_a_chain() {
        let policy = policy();
        let rules = json!([{"verbs": ["get"], "apiGroups": [""], "resources": ["pods"]}]);
        for (name, labels, selected) in
            [("view", json!({}), "a"), ("a", json!({"to": "a"}), "view")]
        {
            let rule = json!({"clusterRoleSelectors": [{"matchLabels": {"to": selected}}]});
            policy.put(&into_object(json!({"kind": "ClusterRole", "rules": rules.clone(),
                "metadata": {"name": name, "labels": labels}, "aggregationRule": rule})));
        }
        assert!(policy.allows(&user("alice"), &get_pods("n")).is_ok());
        policy.remove("ClusterRole", "", "pods");
        assert!(policy.allows(&user("alice"), &get_pods("n")).is_err());
        assert_eq!(policy.rules_of_role("ClusterRole", "", "view").unwrap().len(), 1);
    }

    #[test]
    fn aggregated_roles_track_their_parts() {
        let policy = policy();
        let alice = user("alice");
        let pods = get_pods("n");
        assert!(policy.allows(&alice, &pods).is_ok());
        policy.remove("ClusterRole", "", "pods");
        assert!(policy.allows(&alice, &pods).is_err());
        let part = json!({"kind": "ClusterRole", "metadata": {"name": "x", "labels": {"to": "view"}},
            "rules": [{"verbs": ["*"], "apiGroups": ["*"], "resources": ["*"]}]});
        policy.put(&into_object(part.clone()));
        assert!(policy.allows(&alice, &pods).is_ok());
        let mut part = part;
        part["metadata"]["labels"] = json!({});
        policy.put(&into_object(part));
        assert!(policy.allows(&alice, &pods).is_err());
    }
}
