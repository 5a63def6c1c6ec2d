//! The authorizer chain of `--authorization-mode`. The first authorizer with an opinion decides;
//! without one, the request is denied.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use crate::limits::{NODE_RELATION_BYTES, WEBHOOK_DECISION_BYTES};
use mainstay_credentials::User;
use mainstay_credentials::abac::{Attributes as AbacAttributes, Policies};
use mainstay_credentials::names::MASTERS_GROUP;
use mainstay_kube_base::webhook::DecisionCache;
use mainstay_net::ConnectionInfo;
use mainstay_resources::changes::NAMED_AUTHORIZERS;

use super::connection_cache::ConnectionCache;
use super::node::volumes::VolumeSecrets;
use super::node::{self, Related};
use super::rule::Rule;
use super::webhook::{CachedDecision, Webhook};
use super::{Attributes, Authorization, metrics};

/// An authorizer.
#[derive(Debug, Clone)]
pub enum Authorizer {
    /// The Node authorizer.
    Node,
    /// Role-based access control.
    Rbac,
    /// An ABAC policy file.
    Abac(Arc<Policies>),
    AlwaysAllow,
    AlwaysDeny,
    /// A webhook.
    Webhook(Arc<Webhook>),
}

/// One core's authorizer chain, which is replaced when its configuration changes.
pub struct Authorizers {
    authorizers: Rc<RefCell<Rc<[Authorizer]>>>,
    /// The cached webhook decisions.
    pub(super) webhook_cache: Rc<RefCell<DecisionCache<CachedDecision>>>,
    /// Objects that a node may read, each with the pod that justifies it.
    pub(super) related: Rc<RefCell<DecisionCache<Related>>>,
    pub(super) volume_secrets: Arc<VolumeSecrets>,
}

impl Default for Authorizers {
    fn default() -> Authorizers {
        Authorizers::new(vec![Authorizer::Node, Authorizer::Rbac])
    }
}

impl Authorizers {
    pub fn new(authorizers: Vec<Authorizer>) -> Authorizers {
        Authorizers {
            authorizers: Rc::new(RefCell::new(authorizers.into())),
            webhook_cache: Rc::new(RefCell::new(DecisionCache::new(
                "authorization_decisions",
                WEBHOOK_DECISION_BYTES,
            ))),
            related: Rc::new(RefCell::new(DecisionCache::new(
                "node_relations",
                NODE_RELATION_BYTES,
            ))),
            volume_secrets: Arc::default(),
        }
    }

    /// Uses the index of volumes that all cores share.
    pub fn sharing(self, volume_secrets: Arc<VolumeSecrets>) -> Authorizers {
        Authorizers { volume_secrets, ..self }
    }

    pub fn replace(&self, authorizers: Vec<Authorizer>) {
        self.authorizers.replace(authorizers.into());
        // A webhook of the same name may now be a different server.
        self.webhook_cache.borrow_mut().clear();
    }

    pub fn current(&self) -> Rc<[Authorizer]> {
        self.authorizers.borrow().clone()
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    Allow,
    /// Ends the chain.
    Deny,
    NoOpinion,
}

/// A decision and its reason.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Decision {
    pub verdict: Verdict,
    pub reason: String,
    /// An evaluation error, which is distinct from a denial.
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

    /// The error and the reason as one message.
    pub fn reason(&self) -> String {
        match (self.error.as_str(), self.reason.as_str()) {
            (error, "") => error.to_owned(),
            ("", reason) => reason.to_owned(),
            (error, reason) => format!("{error}: {reason}"),
        }
    }
}

impl Authorization {
    /// Runs the chain.
    pub async fn decide(&self, user: &User, attributes: &Attributes<'_>) -> Decision {
        self.decide_on(None, user, attributes).await
    }

    /// Like [`decide`](Self::decide), using the connection's RBAC cache.
    pub async fn decide_on(
        &self,
        connection: Option<&ConnectionInfo>,
        user: &User,
        attributes: &Attributes<'_>,
    ) -> Decision {
        if user.is_in(MASTERS_GROUP) {
            return Decision::allow("");
        }
        let mut undecided = Undecided::default();
        for authorizer in self.authorizers.current().iter() {
            let decision = match authorizer {
                Authorizer::Node => match node::node_of(user) {
                    None => continue,
                    Some(name) => match Box::pin(self.authorize_node(name, attributes)).await {
                        Ok(()) => Decision::allow(""),
                        Err(reason) => Decision::no_opinion(reason),
                    },
                },
                Authorizer::Webhook(webhook) => {
                    Box::pin(webhook.decide(self, user, attributes)).await
                }
                Authorizer::Rbac if let Some(connection) = connection => {
                    let precedent = connection.remembered(ConnectionCache::default);
                    Decision::of_roles(precedent.allows(&self.policy, user, attributes))
                }
                other => other.decide(self, user, attributes),
            };
            if decision.verdict != Verdict::NoOpinion {
                metrics::decided(authorizer, decision.verdict);
                return decision;
            }
            undecided.add(self.with_name(authorizer, decision));
        }
        undecided.into()
    }

    /// Like [`decide`](Self::decide), but synchronous. `None` if the chain reaches the Node authorizer for a node, or
    /// a webhook.
    pub fn decide_at_once(&self, user: &User, attributes: &Attributes<'_>) -> Option<Decision> {
        if user.is_in(MASTERS_GROUP) {
            return Some(Decision::allow(""));
        }
        let mut undecided = Undecided::default();
        for authorizer in self.authorizers.current().iter() {
            let decision = match authorizer {
                Authorizer::Node if node::node_of(user).is_none() => continue,
                Authorizer::Node | Authorizer::Webhook(_) => return None,
                other => other.decide(self, user, attributes),
            };
            if decision.verdict != Verdict::NoOpinion {
                metrics::decided(authorizer, decision.verdict);
                return Some(decision);
            }
            undecided.add(self.with_name(authorizer, decision));
        }
        Some(undecided.into())
    }

    /// Puts the authorizer's name before its reason for having no opinion, if the release does.
    fn with_name(&self, authorizer: &Authorizer, mut decision: Decision) -> Decision {
        if !decision.reason.is_empty() && self.lister.catalog().features.includes(NAMED_AUTHORIZERS)
        {
            let (name, _) = authorizer.name_and_type();
            decision.reason = format!("{name}: {}", decision.reason);
        }
        decision
    }

    /// Lists the rules of a user.
    pub(crate) fn list_rules(&self, user: &User, namespace: &str) -> Listing {
        let mut listing = Listing::default();
        for authorizer in self.authorizers.current().iter() {
            match authorizer {
                Authorizer::Node if node::node_of(user).is_some() => {
                    listing.incomplete = true;
                    let reason = "node authorizer does not support user rule resolution";
                    listing.errors.push(reason.to_owned());
                }
                Authorizer::Webhook(_) => {
                    listing.incomplete = true;
                    let reason = "webhook authorizer does not support user rule resolution";
                    listing.errors.push(reason.to_owned());
                }
                Authorizer::Node | Authorizer::AlwaysDeny => {}
                Authorizer::Rbac => {
                    let missing = self.policy.visit(user, namespace, &mut |grant| {
                        listing.rules.push(grant.rule.for_request());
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
}

/// The reasons and errors of the authorizers without an opinion.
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

/// Aggregates errors in Go's format.
pub fn all_of(errors: &[String]) -> String {
    match errors {
        [] => String::new(),
        [one] => one.clone(),
        many => format!("[{}]", many.join(", ")),
    }
}

fn abac_attributes<'a>(attributes: &Attributes<'a>) -> AbacAttributes<'a> {
    let Attributes { verb, group, resource, namespace, path, .. } = *attributes;
    AbacAttributes { verb, api_group: group, resource, namespace, path }
}

/// A user's rules in a namespace, as far as the authorizers can list them.
#[derive(Debug, Default)]
pub struct Listing {
    pub rules: Vec<Rule>,
    /// Some authorizer could not list its rules.
    pub incomplete: bool,
    pub errors: Vec<String>,
}

impl Authorizer {
    pub(super) fn name_and_type(&self) -> (&str, &'static str) {
        match self {
            Authorizer::Node => ("node", "Node"),
            Authorizer::Rbac => ("rbac", "RBAC"),
            Authorizer::Abac(_) => ("abac", "ABAC"),
            Authorizer::AlwaysAllow => ("alwaysallow", "AlwaysAllow"),
            Authorizer::AlwaysDeny => ("alwaysdeny", "AlwaysDeny"),
            Authorizer::Webhook(webhook) => (webhook.name.as_str(), "Webhook"),
        }
    }

    /// The decision of a synchronous authorizer.
    fn decide(
        &self,
        authorization: &Authorization,
        user: &User,
        attributes: &Attributes<'_>,
    ) -> Decision {
        match self {
            Authorizer::Node | Authorizer::Webhook(_) => Decision::no_opinion(""),
            Authorizer::Rbac => Decision::of_roles(authorization.policy.allows(user, attributes)),
            Authorizer::Abac(policies) => {
                if policies.allow(user, &abac_attributes(attributes)) {
                    Decision::allow("")
                } else {
                    Decision::no_opinion("No policy matched.")
                }
            }
            Authorizer::AlwaysAllow => Decision::allow(""),
            Authorizer::AlwaysDeny => Decision::no_opinion("Everything is forbidden."),
        }
    }
}
