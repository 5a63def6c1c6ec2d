//! The admission configuration: the enabled plugins and `--admission-control-config-file`.

use mainstay_resources::Features;

use super::configuration::Configurations;
use super::flags::AdmissionFlags;
use super::manifests::Manifests;
use super::optional::event_rate::EventRates;
use super::optional::image_policy::ImagePolicy;
use super::optional::node_selector::NodeSelectors;
use super::optional::pods::Tolerations;
use super::plugins::{Enabled, Plugin};
use super::pod_security::PodSecurity;
use super::quota::limited::LimitedResources;
use super::webhook::credentials::WebhookCredentials;

/// The admission configuration, shared by all cores.
#[derive(Debug, Clone)]
pub struct Settings {
    pub enabled: Enabled,
    /// The default toleration of a not-ready node, in seconds.
    pub not_ready_seconds: i64,
    /// The default toleration of an unreachable node, in seconds.
    pub unreachable_seconds: i64,
    pub pod_security: PodSecurity,
    pub(super) tolerations: Tolerations,
    pub(super) node_selectors: NodeSelectors,
    pub(super) event_rates: EventRates,
    pub(super) image_policy: Option<ImagePolicy>,
    pub(super) limited_resources: LimitedResources,
    pub(super) mutating_credentials: WebhookCredentials,
    pub(super) validating_credentials: WebhookCredentials,
    pub(super) manifests: Vec<Manifests>,
}

impl Default for Settings {
    fn default() -> Settings {
        let seconds = 300;
        Settings {
            enabled: Enabled::default(),
            not_ready_seconds: seconds,
            unreachable_seconds: seconds,
            pod_security: PodSecurity::default(),
            tolerations: Tolerations::default(),
            node_selectors: NodeSelectors::default(),
            event_rates: EventRates::default(),
            image_policy: None,
            manifests: Vec::new(),
            limited_resources: LimitedResources::default(),
            mutating_credentials: WebhookCredentials::default(),
            validating_credentials: WebhookCredentials::default(),
        }
    }
}

impl Settings {
    /// Whether a plugin has a `staticManifestsDir`.
    pub fn has_manifests(&self) -> bool {
        !self.manifests.is_empty()
    }

    /// Reads the flags and the configuration file, with the features that apply to manifests.
    pub fn read(flags: &AdmissionFlags, features: Features) -> Result<Settings, String> {
        let enabled =
            Enabled::select(&flags.enable_admission_plugins, &flags.disable_admission_plugins)?;
        let of_plugins = match &flags.admission_control_config_file {
            Some(file) => Configurations::read(file, enabled)?,
            None => Configurations::default(),
        };
        // These plugins can do nothing without a configuration.
        for plugin in [Plugin::ImagePolicyWebhook, Plugin::EventRateLimit] {
            if enabled.has(plugin) && !of_plugins.has(plugin) {
                return Err(format!(
                    "admission plugin {plugin:?}: no config specified: \
                     --admission-control-config-file must have one for it"
                ));
            }
        }
        Ok(Settings {
            enabled,
            not_ready_seconds: flags.default_not_ready_toleration_seconds,
            unreachable_seconds: flags.default_unreachable_toleration_seconds,
            pod_security: of_plugins.parse(Plugin::PodSecurity, PodSecurity::read)?,
            tolerations: of_plugins.parse(Plugin::PodTolerationRestriction, Tolerations::read)?,
            node_selectors: of_plugins.parse(Plugin::PodNodeSelector, NodeSelectors::read)?,
            event_rates: of_plugins.parse(Plugin::EventRateLimit, EventRates::read)?,
            image_policy: of_plugins.parse(Plugin::ImagePolicyWebhook, ImagePolicy::read)?,
            manifests: Manifests::read_all(&of_plugins, features)?,
            limited_resources: of_plugins.parse(Plugin::ResourceQuota, LimitedResources::read)?,
            mutating_credentials: of_plugins
                .parse(Plugin::MutatingAdmissionWebhook, WebhookCredentials::read)?,
            validating_credentials: of_plugins
                .parse(Plugin::ValidatingAdmissionWebhook, WebhookCredentials::read)?,
        })
    }
}
