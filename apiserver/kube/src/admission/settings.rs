//! The admission configuration: the enabled plugins and `--admission-control-config-file`.

use std::path::{Path, PathBuf};

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use super::flags::AdmissionFlags;
use super::optional::event_rate::EventRates;
use super::optional::image_policy::ImagePolicy;
use super::optional::node_selector::NodeSelectors;
use super::optional::pods::Tolerations;
use super::plugins::{Enabled, Plugin};
use super::pod_security::PodSecurity;
use super::quota::charges::Charges;
use crate::encoding;
use crate::encoding::BodyFormat;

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
    /// The pending quota charges.
    pub charges: Charges,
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
            charges: Charges::default(),
        }
    }
}

impl Settings {
    /// Reads the flags and the configuration file.
    pub fn read(flags: &AdmissionFlags) -> Result<Settings, String> {
        let enabled =
            Enabled::select(&flags.enable_admission_plugins, &flags.disable_admission_plugins)?;
        let of_plugins = match &flags.admission_control_config_file {
            Some(file) => Configurations::read(file)?,
            None => Configurations::default(),
        };
        // Only this plugin requires a configuration.
        let image_policy = match enabled.has(Plugin::ImagePolicyWebhook) {
            true => of_plugins.read_one(Plugin::ImagePolicyWebhook, ImagePolicy::read)?,
            false => None,
        };
        if enabled.has(Plugin::ImagePolicyWebhook) && image_policy.is_none() {
            return Err("admission plugin ImagePolicyWebhook: no config specified: \
                        --admission-control-config-file must have one for it"
                .to_owned());
        }
        Ok(Settings {
            enabled,
            not_ready_seconds: flags.default_not_ready_toleration_seconds,
            unreachable_seconds: flags.default_unreachable_toleration_seconds,
            pod_security: of_plugins.read_one(Plugin::PodSecurity, PodSecurity::read)?,
            tolerations: of_plugins
                .read_one(Plugin::PodTolerationRestriction, Tolerations::read)?,
            node_selectors: of_plugins.read_one(Plugin::PodNodeSelector, NodeSelectors::read)?,
            event_rates: of_plugins.read_one(Plugin::EventRateLimit, EventRates::read)?,
            image_policy,
            charges: Charges::default(),
        })
    }
}

/// The configuration documents of individual plugins.
#[derive(Debug, Default)]
struct Configurations(Vec<(Plugin, Object)>);

impl Configurations {
    /// Reads an `AdmissionConfiguration` and the files that it names.
    fn read(file: &Path) -> Result<Configurations, String> {
        let document = read_document(file)?;
        let in_file = |reason: &str| format!("{}: {reason}", file.display());
        let kind = (object::text(&document, "apiVersion"), object::text(&document, "kind"));
        let versions = ["apiserver.config.k8s.io/v1", "apiserver.k8s.io/v1alpha1"];
        if !versions.contains(&kind.0) || kind.1 != "AdmissionConfiguration" {
            return Err(in_file(
                "must be an AdmissionConfiguration of apiserver.config.k8s.io/v1, with apiVersion and kind",
            ));
        }
        let mut found = Vec::new();
        for (index, one) in object::list(&document, "plugins").iter().enumerate() {
            let name = one["name"].as_str().unwrap_or("");
            let plugin = Plugin::named(name).ok_or_else(|| {
                in_file(&format!("plugins[{index}].name: there is no admission plugin {name:?}"))
            })?;
            let content = match (&one["configuration"], one["path"].as_str().unwrap_or("")) {
                (Value::Object(content), _) => content.clone(),
                (_, "") => continue,
                (_, path) => read_document(&beside(file, path))?,
            };
            found.push((plugin, content));
        }
        Ok(Configurations(found))
    }

    /// Parses a plugin's document, or returns the default if it has none.
    fn read_one<T: Default>(
        &self,
        plugin: Plugin,
        read: fn(&Object) -> Result<T, String>,
    ) -> Result<T, String> {
        match self.0.iter().find(|(own, _)| *own == plugin) {
            Some((_, document)) => read(document).map_err(|reason| {
                format!("configuration of admission plugin {plugin:?}: {reason}")
            }),
            None => Ok(T::default()),
        }
    }
}

/// Resolves a path relative to the file that contains it.
fn beside(file: &Path, path: &str) -> PathBuf {
    file.parent().unwrap_or(Path::new("")).join(path)
}

fn read_document(file: &Path) -> Result<Object, String> {
    let in_file = |reason: String| format!("{}: {reason}", file.display());
    let bytes = std::fs::read(file).map_err(|error| in_file(error.to_string()))?;
    let document = encoding::decode_value(&bytes, BodyFormat::Yaml);
    match document.map_err(|error| in_file(error.to_string()))? {
        Value::Object(document) => Ok(document),
        _ => Err(in_file("must be one document with fields".to_owned())),
    }
}
