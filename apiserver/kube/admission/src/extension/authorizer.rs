//! The `authorizer` variable of CEL expressions.
//!
//! It uses the same authorizers as requests do. Evaluation is synchronous, but the Node and webhook
//! authorizers are not. A check that needs them is recorded and resolved after the evaluation,
//! which is then repeated. On another thread than the executor's, all checks are.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use mainstay_access::authn::{SERVICE_ACCOUNT_PREFIX, User};
use mainstay_access::authz::{Attributes, Authorization, authorizers};
use mainstay_cel::{Attributes as CelAttributes, Authorizer, Decision};

/// Asynchronous checks for one object and one policy. More than the cost budget allows.
const MAX_DEFERRED_CHECKS: usize = 100;

#[derive(Clone)]
pub(super) struct CelAuthorizer<'a> {
    /// `None` on another thread.
    authorization: Option<&'a Authorization>,
    user: &'a User,
    checks: Rc<RefCell<DeferredChecks>>,
}

/// The checks that needed an asynchronous authorizer.
#[derive(Debug, Default)]
pub(super) struct DeferredChecks {
    decisions: BTreeMap<Check, Decision>,
    /// The first unresolved check.
    pending: Option<Check>,
}

/// An owned copy of an authorization check.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Check {
    account: Option<(String, String)>,
    verb: String,
    path: String,
    /// Group, resource, subresource, namespace and name.
    target: [String; 5],
    fields: String,
    labels: String,
}

impl Check {
    fn new(account: Option<(&str, &str)>, query: &CelAttributes<'_>) -> Check {
        let account = account.map(|(namespace, name)| (namespace.to_owned(), name.to_owned()));
        match query {
            CelAttributes::Path { path, verb } => Check {
                account,
                verb: (*verb).to_owned(),
                path: (*path).to_owned(),
                target: Default::default(),
                fields: String::new(),
                labels: String::new(),
            },
            CelAttributes::Resource(of) => Check {
                account,
                verb: of.verb.to_owned(),
                path: String::new(),
                target: [of.group, of.resource, of.subresource, of.namespace, of.name]
                    .map(str::to_owned),
                fields: of.field_selector.to_owned(),
                labels: of.label_selector.to_owned(),
            },
        }
    }

    fn attributes(&self) -> Attributes<'_> {
        let [group, resource, subresource, namespace, name] = &self.target;
        Attributes {
            verb: &self.verb,
            path: &self.path,
            group,
            // As in kube-apiserver.
            version: if self.path.is_empty() { "*" } else { "" },
            resource,
            subresource,
            namespace,
            name,
            fields: &self.fields,
            labels: &self.labels,
        }
    }

    /// The service account that the check is for, if any.
    fn account(&self) -> Option<User> {
        let (namespace, name) = self.account.as_ref()?;
        let user = User {
            name: format!("{SERVICE_ACCOUNT_PREFIX}{namespace}:{name}"),
            groups: User::account_groups(namespace),
            ..User::default()
        };
        Some(user.known())
    }
}

impl std::fmt::Debug for CelAuthorizer<'_> {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Rights").field("user", self.user).finish_non_exhaustive()
    }
}

fn checks(decision: authorizers::Decision) -> Decision {
    Decision {
        is_allowed: decision.is_allowed(),
        reason: decision.reason,
        error: Some(decision.error).filter(|error| !error.is_empty()),
    }
}

impl<'a> CelAuthorizer<'a> {
    pub(super) fn new(authorization: &'a Authorization, user: &'a User) -> CelAuthorizer<'a> {
        CelAuthorizer { authorization: Some(authorization), user, checks: Rc::default() }
    }

    /// An authorizer for another thread, which knows only the decisions in `checks`.
    pub(super) fn detached(user: &'a User, checks: DeferredChecks) -> CelAuthorizer<'a> {
        CelAuthorizer { authorization: None, user, checks: Rc::new(RefCell::new(checks)) }
    }

    pub(super) fn take_checks(&self) -> DeferredChecks {
        self.checks.take()
    }

    pub(super) fn set_checks(&self, checks: DeferredChecks) {
        self.checks.replace(checks);
    }

    /// Resolves the check that the last evaluation deferred. Returns false if there is none.
    pub(super) async fn resolve_pending(&self) -> bool {
        let pending = self.checks.borrow_mut().pending.take();
        let (Some(check), Some(authorization)) = (pending, self.authorization) else {
            return false;
        };
        let account = check.account();
        let user = account.as_ref().unwrap_or(self.user);
        let decision = authorization.decide(user, &check.attributes()).await;
        self.checks.borrow_mut().decisions.insert(check, checks(decision));
        true
    }
}

impl Authorizer for CelAuthorizer<'_> {
    fn authorize(&self, account: Option<(&str, &str)>, query: &CelAttributes<'_>) -> Decision {
        let check = Check::new(account, query);
        let account = check.account();
        let user = account.as_ref().unwrap_or(self.user);
        let decide =
            |authorization: &Authorization| authorization.decide_at_once(user, &check.attributes());
        if let Some(decision) = self.authorization.and_then(decide) {
            return checks(decision);
        }
        let mut known = self.checks.borrow_mut();
        if let Some(decision) = known.decisions.get(&check) {
            return decision.clone();
        }
        if known.decisions.len() >= MAX_DEFERRED_CHECKS {
            let error = Some("too many authorization checks".to_owned());
            return Decision { error, ..Decision::default() };
        }
        known.pending.get_or_insert(check);
        // The result of this evaluation is discarded.
        Decision::default()
    }
}
