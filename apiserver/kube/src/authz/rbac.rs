//! Role-based access control.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::rc::Rc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use mainstay_engine::runtime::cache::Holding;
use mainstay_gate::User;
use mainstay_gate::names::SERVICE_ACCOUNT_PREFIX;
use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_request::{ReadGuard, SharedLock, WriteGuard};
use mainstay_resources::selector_matches;

use super::Attributes;
use super::rule::Rule;

/// The name of the index in the metric of memory by owner.
const OWNER: &str = "rbac";

/// The index of roles and bindings, which one informer keeps current for all cores.
#[derive(Debug, Default)]
pub(crate) struct Policy(Arc<Shared>);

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
    rules: Arc<[Rule]>,
    labels: Object,
    /// The selectors of its aggregation rule.
    aggregates: Vec<Object>,
    /// All rules of an aggregated role. Computed on first use, and reset when a cluster role
    /// changes.
    effective: OnceLock<(Arc<[Rule]>, Holding)>,
    _memory: Holding,
}

/// The bindings of one namespace, by subject and then by name.
#[derive(Debug, Default)]
struct Grants {
    users: HashMap<String, Bound>,
    groups: HashMap<String, Bound>,
}

type Bound = BTreeMap<String, Arc<Binding>>;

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
pub(crate) struct Grant<'a> {
    pub rule: &'a Rule,
    /// All rules of the role.
    rules: &'a Arc<[Rule]>,
    binding: &'a Binding,
    subject: &'a Subject,
}

impl Grant<'_> {
    /// The reason reported by an access review.
    pub(crate) fn reason(&self) -> String {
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
    rules: Arc<[Rule]>,
    pub(super) reason: String,
}

fn key(kind: &str, namespace: &str, name: &str) -> String {
    format!("{kind}/{namespace}/{name}")
}

impl Policy {
    /// Another handle of the same index.
    pub(crate) fn share(&self) -> Policy {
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
    pub(crate) fn put(&self, object: &Object) {
        let mut state = self.change();
        let (namespace, name) = (object::namespace(object), object::name(object));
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
    pub(crate) fn remove(&self, kind: &str, namespace: &str, name: &str) {
        self.change().remove(&key(kind, namespace, name));
    }

    /// Removes all objects of a kind except those with these namespaces and names.
    pub(crate) fn retain(&self, kind: &str, known: &BTreeSet<(String, String)>) {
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
    /// that does not exist.
    pub(crate) fn visit(
        &self,
        user: &User,
        namespace: &str,
        visitor: &mut dyn FnMut(Grant<'_>) -> bool,
    ) -> Vec<String> {
        let state = self.state();
        let mut missing = Vec::new();
        let scopes = std::iter::once("").chain(Some(namespace).filter(|scope| !scope.is_empty()));
        for grants in scopes.filter_map(|scope| state.grants.get(scope)) {
            let of_groups = user.groups.iter().map(|group| (true, group, grants.groups.get(group)));
            let of_user = (false, &user.name, grants.users.get(&user.name));
            for (is_group, name, bound) in std::iter::once(of_user).chain(of_groups) {
                for binding in bound.into_iter().flat_map(BTreeMap::values) {
                    let is_it = |own: &&Subject| own.is_group == is_group && own.name == *name;
                    let Some(subject) = binding.subjects.iter().find(is_it) else { continue };
                    let Some(rules) = state.rules_of_role(&binding.role_key) else {
                        missing.push(binding.missing_role());
                        continue;
                    };
                    if rules.iter().any(|rule| visitor(Grant { rule, rules, binding, subject })) {
                        return missing;
                    }
                }
            }
        }
        missing
    }

    /// The reason why a request is allowed, or else the errors about missing roles.
    pub(crate) fn allows(
        &self,
        user: &User,
        attributes: &Attributes<'_>,
    ) -> Result<String, Vec<String>> {
        self.allowance(user, attributes).map(|allowance| allowance.reason)
    }

    /// Like [`Policy::allows`], with all rules of the allowing binding.
    pub(super) fn allowance(
        &self,
        user: &User,
        attributes: &Attributes<'_>,
    ) -> Result<GrantedRules, Vec<String>> {
        let (generation, mut found) = (self.generation(), None);
        let missing = self.visit(user, attributes.namespace, &mut |grant| {
            if grant.rule.allows(attributes) {
                let (namespace, rules) = (grant.binding.namespace.clone(), grant.rules.clone());
                found = Some(GrantedRules { generation, namespace, rules, reason: grant.reason() });
            }
            found.is_some()
        });
        found.ok_or(missing)
    }

    /// Whether an allowance is still valid and covers another request of its user.
    pub(super) fn allows_by(&self, allowance: &GrantedRules, attributes: &Attributes<'_>) -> bool {
        allowance.generation == self.generation()
            && (allowance.namespace.is_empty() || allowance.namespace == attributes.namespace)
            && allowance.rules.iter().any(|rule| rule.allows(attributes))
    }

    /// The rules of a user in a namespace.
    pub(crate) fn rules_of(&self, user: &User, namespace: &str) -> Vec<Rule> {
        let mut rules = Vec::new();
        self.visit(user, namespace, &mut |grant| {
            rules.push(grant.rule.clone());
            false
        });
        rules
    }

    /// The rules of a role; `None` if it does not exist.
    pub(crate) fn rules_of_role(
        &self,
        kind: &str,
        namespace: &str,
        name: &str,
    ) -> Option<Rc<[Rule]>> {
        let namespace = if kind == "ClusterRole" { "" } else { namespace };
        self.state().rules_of_role(&key(kind, namespace, name)).map(|rules| Rc::from(&**rules))
    }
}

/// A copy that shares no maps or lists with the informer's object, so that it is measured.
fn copy_of(object: &Object) -> Object {
    fn copy(value: &Value) -> Value {
        match value {
            Value::Object(members) => Value::Object(copy_of(members)),
            Value::Array(items) => items.iter().map(copy).collect(),
            other => other.clone(),
        }
    }
    object.iter().map(|(key, value)| (key.clone(), copy(value))).collect()
}

impl Role {
    fn read(object: &Object) -> Role {
        let selectors = object::list_at(object, &["aggregationRule", "clusterRoleSelectors"]);
        let ((rules, labels, aggregates), _memory) = Holding::measure(OWNER, || {
            let rules = Rule::read_all(object::list(object, "rules")).into();
            let labels = object::labels(object).map(copy_of).unwrap_or_default();
            (rules, labels, selectors.iter().filter_map(Value::as_object).map(copy_of).collect())
        });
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
        match role.aggregates.is_empty() {
            true => self.aggregated.remove(&key),
            false => self.aggregated.insert(key.clone()),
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
        let measured = Holding::measure(OWNER, grant);
        self.bindings.insert(own_key, measured);
    }

    /// Reads a binding, and adds it to the grants of its subjects.
    fn grant(
        &mut self,
        kind: &'static str,
        namespace: &str,
        name: &str,
        object: &Object,
    ) -> Arc<Binding> {
        let own_key = key(kind, namespace, name);
        let subjects = object::list(object, "subjects").iter();
        let display =
            if namespace.is_empty() { name.to_owned() } else { format!("{name}/{namespace}") };
        let role = |field: &str| object::text_at(object, &["roleRef", field]).to_owned();
        let (role_kind, role_name) = (role("kind"), role("name"));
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

    fn rules_of_role(&self, key: &str) -> Option<&Arc<[Rule]>> {
        let role = self.roles.get(key)?;
        if role.aggregates.is_empty() {
            return Some(&role.rules);
        }
        let collect =
            || self.with_selected(&role.rules, &role.aggregates, BTreeSet::from([key])).into();
        let measure = || mainstay_request::without_request(|| Holding::measure(OWNER, collect));
        Some(&role.effective.get_or_init(measure).0)
    }

    /// `own` and the rules of the selected cluster roles. Skips those that a controller has already
    /// copied into the object.
    fn with_selected<'a>(
        &'a self,
        own: &'a [Rule],
        selectors: &[Object],
        mut visited: BTreeSet<&'a str>,
    ) -> Vec<Rule> {
        let mut selected = Vec::new();
        self.add_selected(selectors, &mut visited, &mut selected);
        let mut known: HashSet<&Rule> = own.iter().collect();
        own.iter().chain(selected.into_iter().filter(|rule| known.insert(rule))).cloned().collect()
    }

    /// Adds the rules of the selected cluster roles, recursively.
    fn add_selected<'a>(
        &'a self,
        selectors: &[Object],
        visited: &mut BTreeSet<&'a str>,
        rules: &mut Vec<&'a Rule>,
    ) {
        let is_selected =
            |role: &Role| selectors.iter().any(|one| selector_matches(one, &role.labels));
        let mut parts: Vec<(&String, &Role)> = (self.roles.iter())
            .filter(|(key, role)| key.starts_with("ClusterRole/") && is_selected(role))
            .collect();
        parts.sort_by_key(|(key, _)| *key);
        for (key, part) in parts {
            if visited.insert(key) {
                rules.extend(part.rules.iter());
                self.add_selected(&part.aggregates, visited, rules);
            }
        }
    }
}

impl Subject {
    fn read(subject: &Value, namespace: &str) -> Subject {
        let text = |name: &str| subject.get(name).and_then(Value::as_str).unwrap_or("");
        let (kind, name) = (text("kind"), text("name"));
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
        let (alice, pods) = (user("alice"), get_pods("n"));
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
    fn aggregated_roles_track_their_parts() {
        let policy = policy();
        let (alice, pods) = (user("alice"), get_pods("n"));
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
