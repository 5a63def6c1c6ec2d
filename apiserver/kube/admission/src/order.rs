//! Dispatches a request to the enabled built-in plugins, in the mutating and the validating phase.
//!
//! JobValidation depends on the `WorkloadWithJob` feature gate, which is off, and AlwaysAdmit does
//! nothing. NamespaceAutoProvision and NamespaceLifecycle run before these plugins, and
//! webhooks, policies and quota after them.

use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;

use super::attempt::WriteRequest;
use super::optional::{event_rate, image_policy, node_selector, owners, simple};
use super::plugins::Plugin;
use super::{
    certificates, classes, limit_ranger, node_restriction, nodes, optional, pod_groups,
    pod_security, pods, priority, resize, runtime_class, service_account, volumes,
};

/// Runs the mutating phase.
pub(super) async fn change(attempt: WriteRequest<'_>, object: &mut Object) -> Result<(), ApiError> {
    let WriteRequest { lister, settings, target, old, .. } = attempt;
    let is_pod = attempt.is_resource("", "pods");
    let is_new = old.is_none();
    let is_new_pod = old.is_none() && is_pod;
    for plugin in settings.enabled.in_order() {
        match plugin {
            Plugin::LimitRanger if limit_ranger::is_sized(attempt) => {
                limit_ranger::set_pod_defaults(lister, target, object).await?;
            }
            Plugin::ServiceAccount if is_new_pod => {
                service_account::create(attempt, object).await?;
            }
            Plugin::NodeRestriction => node_restriction::write(attempt, object).await?,
            Plugin::TaintNodesByCondition if is_new => nodes::taint(attempt, object),
            Plugin::AlwaysPullImages => optional::pods::pull_always(attempt, object),
            Plugin::PodNodeSelector => node_selector::select(attempt, object).await?,
            Plugin::Priority if is_pod => priority::of_pod(attempt, object).await?,
            Plugin::DefaultTolerationSeconds if is_pod => {
                pods::add_default_tolerations(object, settings);
            }
            Plugin::PodTolerationRestriction => {
                optional::pods::restrict_tolerations(attempt, object).await?;
            }
            Plugin::ExtendedResourceToleration => optional::pods::tolerate_devices(attempt, object),
            Plugin::DefaultStorageClass if is_new => classes::of_claim(attempt, object).await?,
            Plugin::StorageObjectInUseProtection if is_new => volumes::protect(attempt, object),
            Plugin::PodGroupProtection if is_new => pod_groups::protect(attempt, object),
            Plugin::RuntimeClass if is_new => runtime_class::complete(attempt, object).await?,
            Plugin::DefaultIngressClass if is_new => classes::of_ingress(attempt, object).await?,
            Plugin::PodTopologyLabels if is_new => nodes::label(attempt, object).await?,
            Plugin::AlwaysDeny => simple::everything(attempt, object)?,
            _ => {}
        }
    }
    Ok(())
}

/// Runs the validating phase on the object as it would be stored.
pub(super) async fn check(attempt: WriteRequest<'_>, object: &Object) -> Result<(), ApiError> {
    let is_new = attempt.old.is_none();
    for plugin in attempt.settings.enabled.in_order() {
        match plugin {
            Plugin::NamespaceExists => simple::absent_namespace(attempt).await,
            Plugin::LimitPodHardAntiAffinityTopology => {
                optional::pods::check_affinity(attempt, object)
            }
            // A webhook may have undone what these four did in the mutating phase.
            Plugin::ServiceAccount => service_account::check(attempt, object).await,
            Plugin::AlwaysPullImages => optional::pods::check_pull_policies(attempt, object),
            Plugin::PodNodeSelector if attempt.is_resource("", "pods") => {
                node_selector::select(attempt, &mut object.clone()).await
            }
            Plugin::PodTolerationRestriction => {
                optional::pods::check_tolerations(attempt, object).await
            }
            Plugin::Priority => priority::check_class(attempt, object).await,
            Plugin::LimitRanger => limit_ranger::check(attempt, object).await,
            Plugin::ImagePolicyWebhook => image_policy::check(attempt, object).await,
            Plugin::PodSecurity => pod_security::check(attempt, object).await,
            Plugin::EventRateLimit => event_rate::check(attempt, object),
            Plugin::OwnerReferencesPermissionEnforcement => owners::check(attempt, object).await,
            Plugin::PersistentVolumeClaimResize => volumes::check_size(attempt, object).await,
            Plugin::RuntimeClass if is_new => runtime_class::check(attempt, object).await,
            Plugin::CertificateApproval => certificates::check_approval(attempt, object).await,
            Plugin::CertificateSigning => certificates::check_signing(attempt, object).await,
            Plugin::ClusterTrustBundleAttest => certificates::check_bundle(attempt, object).await,
            Plugin::CertificateSubjectRestriction => certificates::check_subject(attempt, object),
            Plugin::DenyServiceExternalIPs => simple::external_addresses(attempt, object),
            Plugin::PodGroupWorkloadExists if is_new => {
                pod_groups::check_workload(attempt, object).await
            }
            Plugin::NodeDeclaredFeatureValidator => resize::check_features(attempt, object).await,
            Plugin::PodResizeValidator => resize::check_room(attempt, object).await,
            _ => continue,
        }?;
    }
    Ok(())
}
