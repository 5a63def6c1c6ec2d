//! Who is asked whether somebody may do something, and in which order: `--authorization-mode`. The
//! first who knows decides; if nobody does, it is refused.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use mainstay_gate::abac::{Asked, Policies};
use mainstay_machinery::limits::{RELATED_OBJECTS, WEBHOOK_ANSWERS};
use mainstay_net::ConnectionInfo;

use super::node::Related;
use super::precedent::Precedent;
use super::rule::Rule;
use super::webhook::{Answers, Webhook};
use super::{Attributes, node};
use crate::authn::{MASTERS_GROUP, User};
use crate::outside::Remembered;
use crate::registry::Registry;

/// One who is asked.
#[derive(Debug, Clone)]
pub enum Authorizer {
    /// What nodes need for their pods.
    Node,
    /// Roles and bindings.
    Rbac,
    /// A policy file.
    Abac(Arc<Policies>),
    AlwaysAllow,
    AlwaysDeny,
    /// Another server.
    Webhook(Arc<Webhook>),
}

/// The authorizers of one core; they change when their configuration does.
pub struct Authorizers {
    authorizers: RefCell<Rc<[Authorizer]>>,
    /// What other servers have said.
    pub(super) answers: RefCell<Answers>,
    /// Which objects nodes may see, and for which pod's sake.
    pub(super) related: RefCell<Remembered<Related>>,
}

impl Default for Authorizers {
    fn default() -> Authorizers {
        Authorizers::new(vec![Authorizer::Node, Authorizer::Rbac])
    }
}

impl Authorizers {
    pub fn new(authorizers: Vec<Authorizer>) -> Authorizers {
        Authorizers {
            authorizers: RefCell::new(authorizers.into()),
            answers: RefCell::new(Answers::new(WEBHOOK_ANSWERS)),
            related: RefCell::new(Remembered::new(RELATED_OBJECTS)),
        }
    }

    pub fn replace(&self, authorizers: Vec<Authorizer>) {
        self.authorizers.replace(authorizers.into());
        // One of the same name may be another server now.
        self.answers.replace(Answers::new(WEBHOOK_ANSWERS));
    }

    fn current(&self) -> Rc<[Authorizer]> {
        self.authorizers.borrow().clone()
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    Allow,
    /// Nobody else is asked.
    Deny,
    NoOpinion,
}

/// What was decided, and why.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Decision {
    pub verdict: Verdict,
    pub reason: String,
    /// What went wrong; an authorizer that can't answer is not one that refuses.
    pub error: String,
}

impl Decision {
    pub fn allow(reason: impl Into<String>) -> Decision {
        Decision { verdict: Verdict::Allow, reason: reason.into(), error: String::new() }
    }

    pub(super) fn no_opinion(reason: impl Into<String>) -> Decision {
        Decision { verdict: Verdict::NoOpinion, ..Decision::allow(reason) }
    }

    fn of_roles(allowed: Result<String, Vec<String>>) -> Decision {
        match allowed {
            Ok(reason) => Decision::allow(reason),
            Err(missing) if missing.is_empty() => Decision::no_opinion(""),
            Err(missing) => Decision::no_opinion(format!("RBAC: {}", all_of(&missing))),
        }
    }

    pub fn is_allowed(&self) -> bool {
        self.verdict == Verdict::Allow
    }

    /// The error and the reason in one.
    pub fn why(&self) -> String {
        match (self.error.as_str(), self.reason.as_str()) {
            (error, "") => error.to_owned(),
            ("", reason) => reason.to_owned(),
            (error, reason) => format!("{error}: {reason}"),
        }
    }
}

/// Asks all until one knows.
pub async fn decide(registry: &Registry, user: &User, asked: &Attributes<'_>) -> Decision {
    decide_on(None, registry, user, asked).await
}

/// The same for a request on a connection, which remembers what roles have allowed.
pub async fn decide_on(
    connection: Option<&ConnectionInfo>,
    registry: &Registry,
    user: &User,
    asked: &Attributes<'_>,
) -> Decision {
    if user.is_in(MASTERS_GROUP) {
        return Decision::allow("");
    }
    let mut undecided = Undecided::default();
    for authorizer in registry.authorizers.current().iter() {
        let decision = match authorizer {
            Authorizer::Node => match node::node_of(user) {
                None => continue,
                Some(name) => match Box::pin(node::authorize(registry, name, asked)).await {
                    Ok(()) => Decision::allow(""),
                    Err(why) => Decision::no_opinion(why),
                },
            },
            Authorizer::Webhook(webhook) => Box::pin(webhook.decide(registry, user, asked)).await,
            Authorizer::Rbac if let Some(connection) = connection => {
                let precedent = connection.remembered(Precedent::default);
                Decision::of_roles(precedent.allows(&registry.policy, user, asked))
            }
            other => other.decide(registry, user, asked),
        };
        if decision.verdict != Verdict::NoOpinion {
            return decision;
        }
        undecided.add(decision);
    }
    undecided.into()
}

/// The same for who can't wait. `None` when somebody is to be asked who has to look up a node's pods, or
/// to ask another server.
pub fn decide_at_once(
    registry: &Registry,
    user: &User,
    asked: &Attributes<'_>,
) -> Option<Decision> {
    if user.is_in(MASTERS_GROUP) {
        return Some(Decision::allow(""));
    }
    let mut undecided = Undecided::default();
    for authorizer in registry.authorizers.current().iter() {
        let decision = match authorizer {
            Authorizer::Node if node::node_of(user).is_none() => continue,
            Authorizer::Node | Authorizer::Webhook(_) => return None,
            other => other.decide(registry, user, asked),
        };
        if decision.verdict != Verdict::NoOpinion {
            return Some(decision);
        }
        undecided.add(decision);
    }
    Some(undecided.into())
}

/// What those have to say who could not decide.
#[derive(Default)]
struct Undecided {
    reasons: Vec<String>,
    errors: Vec<String>,
}

impl Undecided {
    fn add(&mut self, decision: Decision) {
        self.reasons.extend(Some(decision.reason).filter(|reason| !reason.is_empty()));
        self.errors.extend(Some(decision.error).filter(|error| !error.is_empty()));
    }
}

impl From<Undecided> for Decision {
    fn from(undecided: Undecided) -> Decision {
        let reason = undecided.reasons.join("\n");
        Decision { error: all_of(&undecided.errors), ..Decision::no_opinion(reason) }
    }
}

/// Several errors as Go shows them.
pub fn all_of(errors: &[String]) -> String {
    match errors {
        [] => String::new(),
        [one] => one.clone(),
        many => format!("[{}]", many.join(", ")),
    }
}

impl Authorizer {
    /// What is known without waiting.
    fn decide(&self, registry: &Registry, user: &User, asked: &Attributes<'_>) -> Decision {
        match self {
            Authorizer::Node | Authorizer::Webhook(_) => Decision::no_opinion(""),
            Authorizer::Rbac => Decision::of_roles(registry.policy.allows(user, asked)),
            Authorizer::Abac(policies) => match policies.allow(user, &asked_of_file(asked)) {
                true => Decision::allow(""),
                false => Decision::no_opinion("No policy matched."),
            },
            Authorizer::AlwaysAllow => Decision::allow(""),
            Authorizer::AlwaysDeny => Decision::no_opinion("Everything is forbidden."),
        }
    }
}

fn asked_of_file<'a>(asked: &Attributes<'a>) -> Asked<'a> {
    let Attributes { verb, group, resource, namespace, path, .. } = *asked;
    Asked { verb, api_group: group, resource, namespace, path }
}

/// What somebody may do in a namespace, as far as it can be listed.
#[derive(Debug, Default)]
pub struct Listing {
    pub rules: Vec<Rule>,
    /// There may be more.
    pub incomplete: bool,
    pub errors: Vec<String>,
}

/// Lists the rules of a user.
pub fn list(registry: &Registry, user: &User, namespace: &str) -> Listing {
    let mut listing = Listing::default();
    for authorizer in registry.authorizers.current().iter() {
        match authorizer {
            Authorizer::Node if node::node_of(user).is_some() => {
                listing.incomplete = true;
                let why = "node authorizer does not support user rule resolution";
                listing.errors.push(why.to_owned());
            }
            Authorizer::Webhook(_) => {
                listing.incomplete = true;
                let why = "webhook authorizer does not support user rule resolution";
                listing.errors.push(why.to_owned());
            }
            Authorizer::Node | Authorizer::AlwaysDeny => {}
            Authorizer::Rbac => {
                let missing = registry.policy.visit(user, namespace, &mut |grant| {
                    listing.rules.push(grant.rule.clone());
                    false
                });
                listing.errors.extend(missing);
            }
            Authorizer::Abac(policies) => {
                for policy in policies.of(user, namespace) {
                    let verbs: Vec<String> =
                        policy.verbs().iter().map(|&verb| verb.to_owned()).collect();
                    if !policy.resource.is_empty() {
                        listing.rules.push(Rule {
                            verbs: verbs.clone(),
                            groups: vec![policy.api_group.clone()],
                            resources: vec![policy.resource.clone()],
                            ..Rule::default()
                        });
                    }
                    if !policy.path.is_empty() {
                        let urls = vec![policy.path.clone()];
                        listing.rules.push(Rule { verbs, urls, ..Rule::default() });
                    }
                }
            }
            Authorizer::AlwaysAllow => listing.rules.extend(Rule::everything()),
        }
    }
    listing
}
