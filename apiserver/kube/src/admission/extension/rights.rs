//! The `authorizer` variable of CEL expressions.
//!
//! It uses the same authorizers as requests do. Evaluation is synchronous, but the Node and webhook
//! authorizers are not. A check that needs them is recorded and resolved after the evaluation,
//! which is then repeated.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use mainstay_cel::{Authorizer, Decision, Question};

use crate::authn::{SERVICE_ACCOUNT_PREFIX, User};
use crate::authz::authorizers::{decide, decide_at_once};
use crate::authz::{Attributes, authorizers};
use crate::registry::Registry;

/// Asynchronous checks for one object and one policy. More than the cost budget allows.
const QUESTIONS: usize = 100;

#[derive(Clone)]
pub(super) struct Rights<'a> {
    registry: &'a Registry,
    user: &'a User,
    told: Rc<RefCell<Told>>,
}

/// The checks that needed an asynchronous authorizer.
#[derive(Debug, Default)]
struct Told {
    answers: BTreeMap<Asked, Decision>,
    /// The first unresolved check.
    open: Option<Asked>,
}

/// An owned copy of an authorization check.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Asked {
    account: Option<(String, String)>,
    verb: String,
    path: String,
    /// Group, resource, subresource, namespace and name.
    target: [String; 5],
    fields: String,
    labels: String,
}

impl Asked {
    fn new(account: Option<(&str, &str)>, question: &Question<'_>) -> Asked {
        let account = account.map(|(namespace, name)| (namespace.to_owned(), name.to_owned()));
        match question {
            Question::Path { path, verb } => Asked {
                account,
                verb: (*verb).to_owned(),
                path: (*path).to_owned(),
                target: Default::default(),
                fields: String::new(),
                labels: String::new(),
            },
            Question::Resource(of) => Asked {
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

impl std::fmt::Debug for Rights<'_> {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Rights").field("user", self.user).finish_non_exhaustive()
    }
}

fn told(decision: authorizers::Decision) -> Decision {
    Decision {
        is_allowed: decision.is_allowed(),
        reason: decision.reason,
        error: Some(decision.error).filter(|error| !error.is_empty()),
    }
}

impl<'a> Rights<'a> {
    pub(super) fn new(registry: &'a Registry, user: &'a User) -> Rights<'a> {
        Rights { registry, user, told: Rc::default() }
    }

    /// Repeats the evaluation until all of its checks are resolved.
    pub(super) async fn settle<T>(&self, evaluate: impl Fn() -> T) -> T {
        loop {
            let made = evaluate();
            let Some(asked) = self.told.borrow_mut().open.take() else { return made };
            let account = asked.account();
            let user = account.as_ref().unwrap_or(self.user);
            let decision = decide(self.registry, user, &asked.attributes()).await;
            self.told.borrow_mut().answers.insert(asked, told(decision));
        }
    }
}

impl Authorizer for Rights<'_> {
    fn authorize(&self, account: Option<(&str, &str)>, question: &Question<'_>) -> Decision {
        let asked = Asked::new(account, question);
        let account = asked.account();
        let user = account.as_ref().unwrap_or(self.user);
        if let Some(decision) = decide_at_once(self.registry, user, &asked.attributes()) {
            return told(decision);
        }
        let mut known = self.told.borrow_mut();
        if let Some(decision) = known.answers.get(&asked) {
            return decision.clone();
        }
        if known.answers.len() >= QUESTIONS {
            let error = Some("too many checks that need the Node or webhook authorizer".to_owned());
            return Decision { error, ..Decision::default() };
        }
        known.open.get_or_insert(asked);
        // The result of this evaluation is discarded.
        Decision::default()
    }
}
