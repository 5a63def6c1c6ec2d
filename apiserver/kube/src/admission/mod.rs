//! Admission control.
//!
//! As in kube-apiserver, plugins run in two phases, in the order of [`plugins`]. The mutating phase
//! (`create`, `update`) precedes validation. The validating phase (`validate_create`, `validate_update`)
//! sees the object as it would be stored.

mod attempt;
mod certificates;
mod claim_status;
mod classes;
mod configuration;
mod dynamic;
pub mod extension;
pub mod flags;
mod hooks;
mod limit_ranger;
mod namespace_lifecycle;
mod node_restriction;
mod nodes;
mod optional;
mod order;
pub mod plugins;
pub mod pod_groups;
mod pod_security;
mod pods;
pub mod policy;
mod priority;
pub mod quota;
mod requests;
mod resize;
mod runtime_class;
mod service_account;
pub mod settings;
mod tolerations;
mod volumes;
pub mod webhook;

use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;
use mainstay_resources as resources;

use self::attempt::{WriteRequest, is_claim, is_core, is_pod, is_service};
pub use self::dynamic::{check_delete, connect};
use self::extension::reinvocation::Rounds;
use self::plugins::Plugin;
pub use self::settings::Settings;
use super::authn::User;
use super::authz::escalation;
use super::authz::node::{LEASE_NAMESPACE, node_of};
use crate::write_context::WriteContext;
use super::registry::{Registry, Target};
#[doc(hidden)]
pub use crate::compat::{check_create, check_update};
pub use crate::registry::hooks::Deletion;

/// The mutating phase of a create: built-in plugins, then policies and webhooks. If those change
/// the object, the phase runs a second time.
pub async fn create(
    registry: &Registry,
    target: &Target,
    object: &mut Object,
    context: &WriteContext,
) -> Result<(), ApiError> {
    let mut rounds = Rounds::default();
    mutate_create(registry, target, object, context).await?;
    dynamic::change(registry, target, object, None, context, &mut rounds).await?;
    if rounds.wants_second {
        rounds.is_second = true;
        mutate_create(registry, target, object, context).await?;
        dynamic::change(registry, target, object, None, context, &mut rounds).await?;
    }
    Ok(())
}

/// Runs the built-in mutating plugins for a create.
async fn mutate_create(
    registry: &Registry,
    target: &Target,
    object: &mut Object,
    context: &WriteContext,
) -> Result<(), ApiError> {
    escalation::check(registry, target, &context.user, object, None).await?;
    if resources::certificates::are_of(&target.entry.resource) {
        certificates::create(object, &context.user);
    }
    order::change(WriteRequest::new(registry, target, None, context), object).await
}

/// The validating phase of a create. Returns the quotas to charge, which comes last.
pub(crate) async fn validate_create(
    registry: &Registry,
    target: &Target,
    object: &Object,
    context: &WriteContext,
) -> Result<Vec<Target>, ApiError> {
    order::check(WriteRequest::new(registry, target, None, context), object).await?;
    dynamic::check(registry, target, object, None, context).await?;
    match registry.admission.enabled.has(Plugin::ResourceQuota) {
        true => quota::select(registry, target, object, None).await,
        false => Ok(Vec::new()),
    }
}

/// The mutating phase of an update. Returns whether a webhook or policy changed the object.
pub async fn update(
    registry: &Registry,
    target: &Target,
    new: &mut Object,
    old: &Object,
    context: &WriteContext,
) -> Result<bool, ApiError> {
    let mut rounds = Rounds::default();
    mutate_update(registry, target, new, old, context).await?;
    dynamic::change(registry, target, new, Some(old), context, &mut rounds).await?;
    if !rounds.wants_second {
        return Ok(false);
    }
    rounds.is_second = true;
    mutate_update(registry, target, new, old, context).await?;
    dynamic::change(registry, target, new, Some(old), context, &mut rounds).await?;
    Ok(true)
}

/// Runs the built-in mutating plugins for an update.
async fn mutate_update(
    registry: &Registry,
    target: &Target,
    new: &mut Object,
    old: &Object,
    context: &WriteContext,
) -> Result<(), ApiError> {
    escalation::check(registry, target, &context.user, new, Some(old)).await?;
    order::change(WriteRequest::new(registry, target, Some(old), context), new).await
}

/// Like [`validate_create`], for an update.
pub(crate) async fn validate_update(
    registry: &Registry,
    target: &Target,
    new: &Object,
    old: &Object,
    context: &WriteContext,
) -> Result<Vec<Target>, ApiError> {
    order::check(WriteRequest::new(registry, target, Some(old), context), new).await?;
    dynamic::check(registry, target, new, Some(old), context).await?;
    // Only these resources can increase their usage in an update.
    let may_grow = is_pod(target) || is_claim(target) || is_service(target);
    match may_grow && registry.admission.enabled.has(Plugin::ResourceQuota) {
        true => quota::select(registry, target, new, Some(old)).await,
        false => Ok(Vec::new()),
    }
}

/// Whether admission can be skipped for an update that changes only heartbeat fields. The default
/// plugins do not inspect those fields, but NodeRestriction does check the user.
pub fn ignores_heartbeats(registry: &Registry, target: &Target, context: &WriteContext) -> bool {
    let is_its_own = |node: &str| {
        let is_named = node == target.name && ["", LEASE_NAMESPACE].contains(&&*target.namespace);
        is_named || (is_core(target, "events") && !node.is_empty())
    };
    registry.admission.enabled.has_no_more_than_default()
        && node_of(&context.user).is_none_or(is_its_own)
        && dynamic::ignores_update(registry, target, context)
}

/// Admits the creation of an object that is not stored: a binding, eviction, token request or
/// review.
pub async fn admit_unstored(
    registry: &Registry,
    target: &Target,
    object: &mut Object,
    context: &WriteContext,
) -> Result<(), ApiError> {
    if registry.admission.enabled.has(Plugin::NodeRestriction) {
        node_restriction::write(WriteRequest::new(registry, target, None, context), object).await?;
    }
    dynamic::create_unstored(registry, target, object, context).await
}

/// Runs the mutating plugins for a pod's binding.
pub async fn bind(
    registry: &Registry,
    pod: &Target,
    binding: &mut Object,
    context: &WriteContext,
) -> Result<(), ApiError> {
    match registry.admission.enabled.has(Plugin::PodTopologyLabels) {
        true => nodes::label(WriteRequest::new(registry, pod, None, context), binding).await,
        false => Ok(()),
    }
}

/// Runs the built-in plugins for a delete.
pub async fn delete(registry: &Registry, target: &Target, user: &User) -> Result<(), ApiError> {
    let on = |plugin| registry.admission.enabled.has(plugin);
    if on(Plugin::NodeRestriction) {
        node_restriction::delete(registry.lister(), target, user, false).await?;
    }
    priority::delete(target)?;
    match on(Plugin::NamespaceLifecycle) {
        true => namespace_lifecycle::delete(target),
        false => Ok(()),
    }
}

/// Admits an eviction.
pub async fn evict(registry: &Registry, target: &Target, user: &User) -> Result<(), ApiError> {
    match registry.admission.enabled.has(Plugin::NodeRestriction) {
        true => node_restriction::delete(registry.lister(), target, user, true).await,
        false => Ok(()),
    }
}
