//! Admission control.
//!
//! As in kube-apiserver, plugins run in two phases, in the order of [`plugins`]. The mutating phase
//! (`mutate_create`, `mutate_update`) precedes validation. The validating phase (`validate_create`,
//! `validate_update`) sees the object as it would be stored.
#![warn(clippy::disallowed_types, clippy::disallowed_methods)]

pub mod allocator;
mod attempt;
mod certificates;
mod claim_status;
mod classes;
mod configuration;
mod dynamic;
pub mod extension;
pub mod flags;
mod limit_ranger;
pub mod limits;
mod manifests;
mod namespace_lifecycle;
mod node_restriction;
mod nodes;
mod optional;
mod order;
pub mod plugins;
pub(crate) mod pod_groups;
mod pod_security;
mod pod_security_metrics;
mod pods;
pub mod policy;
mod priority;
pub mod quota;
mod requests;
mod resize;
mod runtime_class;
mod service_account;
pub mod settings;
mod status_rights;
mod tolerations;
mod volumes;
pub mod webhook;

use std::rc::Rc;
use std::sync::Arc;

use mainstay_access::authn::User;
use mainstay_access::authz::node::{LEASE_NAMESPACE, node_of};
use mainstay_access::authz::{Attributes, Authorization};
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::lister::Lister;
use mainstay_kube_base::webhook::Network;
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;
use mainstay_resources::kinds::certificates::certificate_signing_request;
use mainstay_runtime::timing::{self, Stage};

use self::attempt::{WriteRequest, is_claim, is_core, is_pod, is_service};
use self::extension::reinvocation::Rounds;
use self::plugins::Plugin;

pub use self::namespace_lifecycle::ActiveNamespace;
pub use self::settings::Settings;

/// The admission chain of one core. It only reads: what must be written, it returns to the registry.
pub struct Admission {
    /// The enabled plugins and their settings.
    pub settings: Arc<Settings>,
    /// Webhooks and policies.
    pub extensions: extension::Extensions,
    pub authorization: Rc<Authorization>,
    pub lister: Rc<dyn Lister>,
    pub network: Rc<dyn Network>,
    pub quota_counts: Arc<quota::Counts>,
}

impl Admission {
    /// Checks that the user of an update or patch may also create the object.
    pub async fn authorize_create(
        &self,
        target: &Target,
        context: &WriteContext,
    ) -> Result<(), ApiError> {
        let resource = &target.entry.resource;
        let attributes = Attributes {
            verb: "create",
            group: &resource.group,
            version: &resource.version,
            resource: &resource.plural,
            name: &target.name,
            namespace: &target.namespace,
            ..Attributes::default()
        };
        self.authorization.authorize(&context.user, &attributes).await
    }

    /// The keys and directories in the namespace that the plugins read for a write, and that may be empty.
    pub fn optional_inputs(
        &self,
        target: &Target,
        new: &Object,
        old: Option<&Object>,
    ) -> Vec<String> {
        // What controllers create in every new namespace must not use up the check of a client's first write.
        let is_automatic = matches!(
            (&*target.entry.resource.plural, object::name(new)),
            ("serviceaccounts", "default") | ("configmaps", "kube-root-ca.crt")
        );
        let applies = match old {
            None if is_automatic => false,
            // Events may be in another etcd, and their creation is a single key's write.
            None => target.entry.resource.namespaced && !target.entry.kind.storage.expires,
            Some(old) => {
                let may_grow = is_pod(target) || is_claim(target) || is_service(target);
                target.subresource == "resize"
                    || (may_grow && target.subresource.is_empty() && quota::grows(target, new, old))
            }
        };
        let inputs = [
            (Plugin::ResourceQuota, true, "resourcequotas", ""),
            (Plugin::LimitRanger, is_pod(target) || is_claim(target), "limitranges", ""),
            (Plugin::ServiceAccount, is_pod(target) && old.is_none(), "serviceaccounts", "default"),
        ];
        let path = |(plugin, is_read, plural, name): (Plugin, bool, &str, &str)| {
            let is_read = applies && is_read && self.settings.enabled.has(plugin);
            let entry = is_read.then(|| self.lister.catalog().entry("", "v1", plural))??;
            Some(entry.directory(&target.namespace) + name)
        };
        inputs.into_iter().filter_map(path).collect()
    }

    /// The mutating phase of a create: built-in plugins, then policies and webhooks. If those change
    /// the object, the phase runs a second time.
    pub async fn mutate_create(
        &self,
        target: &Target,
        object: &mut Object,
        context: &WriteContext,
    ) -> Result<Option<ActiveNamespace>, ApiError> {
        let _stage = timing::enter(Stage::Admission);
        let namespace = if self.settings.enabled.has(Plugin::NamespaceLifecycle) {
            namespace_lifecycle::create(&*self.lister, target, object).await?
        } else {
            None
        };
        let mut rounds = Rounds::default();
        self.plugins_for_create(target, object, context).await?;
        dynamic::change(self, target, object, None, context, &mut rounds).await?;
        if rounds.wants_second {
            rounds.is_second = true;
            self.plugins_for_create(target, object, context).await?;
            dynamic::change(self, target, object, None, context, &mut rounds).await?;
        }
        Ok(namespace)
    }

    /// Runs the built-in mutating plugins for a create.
    async fn plugins_for_create(
        &self,
        target: &Target,
        object: &mut Object,
        context: &WriteContext,
    ) -> Result<(), ApiError> {
        self.authorization.check_escalation(target, &context.user, object, None).await?;
        if certificate_signing_request::are_of(&target.entry.resource) {
            certificates::create(object, &context.user);
        }
        order::change(WriteRequest::new(self, target, None, context), object).await
    }

    /// The validating phase of a create. Returns the quotas to charge, which comes last.
    pub async fn validate_create(
        &self,
        target: &Target,
        object: &Object,
        context: &WriteContext,
    ) -> Result<Vec<Target>, ApiError> {
        let _stage = timing::enter(Stage::Admission);
        order::check(WriteRequest::new(self, target, None, context), object).await?;
        dynamic::check(self, target, object, None, context).await?;
        if self.settings.enabled.has(Plugin::ResourceQuota) {
            quota::select(self, target, object, None).await
        } else {
            Ok(Vec::new())
        }
    }

    /// The mutating phase of an update. Returns whether a webhook or policy changed the object.
    pub async fn mutate_update(
        &self,
        target: &Target,
        new: &mut Object,
        old: &Object,
        context: &WriteContext,
    ) -> Result<bool, ApiError> {
        let _stage = timing::enter(Stage::Admission);
        let mut rounds = Rounds::default();
        self.plugins_for_update(target, new, old, context).await?;
        dynamic::change(self, target, new, Some(old), context, &mut rounds).await?;
        if !rounds.wants_second {
            return Ok(false);
        }
        rounds.is_second = true;
        self.plugins_for_update(target, new, old, context).await?;
        dynamic::change(self, target, new, Some(old), context, &mut rounds).await?;
        Ok(true)
    }

    /// Runs the built-in mutating plugins for an update.
    async fn plugins_for_update(
        &self,
        target: &Target,
        new: &mut Object,
        old: &Object,
        context: &WriteContext,
    ) -> Result<(), ApiError> {
        self.authorization.check_escalation(target, &context.user, new, Some(old)).await?;
        order::change(WriteRequest::new(self, target, Some(old), context), new).await
    }

    /// Like [`validate_create`](Self::validate_create), for an update.
    pub async fn validate_update(
        &self,
        target: &Target,
        new: &Object,
        old: &Object,
        context: &WriteContext,
    ) -> Result<Vec<Target>, ApiError> {
        let _stage = timing::enter(Stage::Admission);
        order::check(WriteRequest::new(self, target, Some(old), context), new).await?;
        dynamic::check(self, target, new, Some(old), context).await?;
        // Only these resources can increase their usage in an update.
        let may_grow = is_pod(target) || is_claim(target) || is_service(target);
        if may_grow && self.settings.enabled.has(Plugin::ResourceQuota) {
            quota::select(self, target, new, Some(old)).await
        } else {
            Ok(Vec::new())
        }
    }

    /// Whether admission can be skipped for an update that changes only heartbeat fields. The default
    /// plugins do not inspect those fields, but NodeRestriction does check the user.
    pub fn ignores_heartbeats(&self, target: &Target, context: &WriteContext) -> bool {
        let is_its_own = |node: &str| {
            let is_named =
                node == target.name && ["", LEASE_NAMESPACE].contains(&&*target.namespace);
            is_named || (is_core(target, "events") && !node.is_empty())
        };
        self.settings.enabled.has_no_more_than_default()
            && node_of(&context.user).is_none_or(is_its_own)
            && dynamic::ignores_update(self, target, context)
    }

    /// Admits the creation of an object that is not stored: a binding, eviction, token request or
    /// review.
    pub async fn admit_unstored(
        &self,
        target: &Target,
        object: &mut Object,
        context: &WriteContext,
    ) -> Result<(), ApiError> {
        let _stage = timing::enter(Stage::Admission);
        // An access review must not tell whether its namespace exists.
        if self.settings.enabled.has(Plugin::NamespaceLifecycle)
            && target.entry.resource.group != "authorization.k8s.io"
        {
            namespace_lifecycle::create(&*self.lister, target, object).await?;
        }
        if self.settings.enabled.has(Plugin::NodeRestriction) {
            node_restriction::write(WriteRequest::new(self, target, None, context), object).await?;
        }
        dynamic::create_unstored(self, target, object, context).await
    }

    /// Runs the mutating plugins for a pod's binding.
    pub async fn mutate_binding(
        &self,
        pod: &Target,
        binding: &mut Object,
        context: &WriteContext,
    ) -> Result<(), ApiError> {
        let _stage = timing::enter(Stage::Admission);
        if self.settings.enabled.has(Plugin::PodTopologyLabels) {
            nodes::label(WriteRequest::new(self, pod, None, context), binding).await
        } else {
            Ok(())
        }
    }

    /// Whether nobody can delete the object. The deletion of its collection passes over it.
    pub fn is_permanent(target: &Target) -> bool {
        priority::delete(target).is_err()
    }

    /// Runs the built-in plugins for a delete.
    pub async fn permit_delete(&self, target: &Target, user: &User) -> Result<(), ApiError> {
        let _stage = timing::enter(Stage::Admission);
        let on = |plugin| self.settings.enabled.has(plugin);
        if on(Plugin::NodeRestriction) {
            node_restriction::delete(&*self.lister, target, user, false).await?;
        }
        priority::delete(target)?;
        if on(Plugin::NamespaceLifecycle) { namespace_lifecycle::delete(target) } else { Ok(()) }
    }

    /// Admits an eviction.
    pub async fn permit_eviction(&self, target: &Target, user: &User) -> Result<(), ApiError> {
        let _stage = timing::enter(Stage::Admission);
        if self.settings.enabled.has(Plugin::NodeRestriction) {
            node_restriction::delete(&*self.lister, target, user, true).await
        } else {
            Ok(())
        }
    }
}
