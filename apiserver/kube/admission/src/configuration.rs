//! Reads `--admission-control-config-file` and checks the structure of each plugin's document.

use std::path::Path;

use mainstay_json::Value;
use mainstay_kube_base::config_file::{self, Shape};
use mainstay_machinery::object::{Object, into_object};

use super::plugins::{Enabled, Plugin};

const API_VERSION: (&str, Shape) = ("apiVersion", Shape::String);
const KIND: (&str, Shape) = ("kind", Shape::String);

const FILE: Shape = Shape::Struct(&[
    API_VERSION,
    KIND,
    (
        "plugins",
        Shape::List(&Shape::Struct(&[
            ("name", Shape::String),
            ("path", Shape::String),
            ("configuration", Shape::Map(&Shape::Any)),
        ])),
    ),
]);

const POD_SECURITY: Shape = Shape::Struct(&[
    API_VERSION,
    KIND,
    (
        "defaults",
        Shape::Struct(&[
            ("enforce", Shape::String),
            ("enforce-version", Shape::String),
            ("audit", Shape::String),
            ("audit-version", Shape::String),
            ("warn", Shape::String),
            ("warn-version", Shape::String),
        ]),
    ),
    (
        "exemptions",
        Shape::Struct(&[
            ("usernames", Shape::STRINGS),
            ("namespaces", Shape::STRINGS),
            ("runtimeClasses", Shape::STRINGS),
        ]),
    ),
]);

const WEBHOOK: Shape = Shape::Struct(&[
    API_VERSION,
    KIND,
    ("kubeConfigFile", Shape::String),
    ("staticManifestsDir", Shape::String),
]);

const POLICY: Shape = Shape::Struct(&[API_VERSION, KIND, ("staticManifestsDir", Shape::String)]);

const RESOURCE_QUOTA: Shape = Shape::Struct(&[
    API_VERSION,
    KIND,
    (
        "limitedResources",
        Shape::List(&Shape::Struct(&[
            ("apiGroup", Shape::String),
            ("resource", Shape::String),
            ("matchContains", Shape::STRINGS),
            (
                "matchScopes",
                Shape::List(&Shape::Struct(&[
                    ("scopeName", Shape::String),
                    ("operator", Shape::String),
                    ("values", Shape::STRINGS),
                ])),
            ),
        ])),
    ),
]);

const EVENT_RATES: Shape = Shape::Struct(&[
    API_VERSION,
    KIND,
    (
        "limits",
        Shape::List(&Shape::Struct(&[
            ("type", Shape::String),
            ("qps", Shape::Number),
            ("burst", Shape::Number),
            ("cacheSize", Shape::Number),
        ])),
    ),
]);

const TOLERATIONS: Shape = Shape::List(&Shape::Struct(&[
    ("key", Shape::String),
    ("operator", Shape::String),
    ("value", Shape::String),
    ("effect", Shape::String),
    ("tolerationSeconds", Shape::Number),
]));

const IMAGE_POLICY: (&str, Shape) = (
    "imagePolicy",
    Shape::Struct(&[
        ("kubeConfigFile", Shape::String),
        ("allowTTL", Shape::Number),
        ("denyTTL", Shape::Number),
        ("retryBackoff", Shape::Number),
        ("defaultAllow", Shape::Bool),
    ]),
);

const NODE_SELECTORS: (&str, Shape) = ("podNodeSelectorPluginConfig", Shape::Map(&Shape::String));

/// Plugins that also accept a file with nothing but their own documents, and their top-level keys.
const UNVERSIONED: [(Plugin, &str); 2] =
    [(Plugin::ImagePolicyWebhook, IMAGE_POLICY.0), (Plugin::PodNodeSelector, NODE_SELECTORS.0)];

/// The structure of a plugin's document.
fn shape(plugin: Plugin) -> Shape {
    match plugin {
        Plugin::PodSecurity => POD_SECURITY,
        Plugin::MutatingAdmissionWebhook | Plugin::ValidatingAdmissionWebhook => WEBHOOK,
        Plugin::MutatingAdmissionPolicy | Plugin::ValidatingAdmissionPolicy => POLICY,
        Plugin::ResourceQuota => RESOURCE_QUOTA,
        Plugin::EventRateLimit => EVENT_RATES,
        Plugin::PodTolerationRestriction => Shape::Struct(&[
            API_VERSION,
            KIND,
            ("default", TOLERATIONS),
            ("whitelist", TOLERATIONS),
        ]),
        Plugin::ImagePolicyWebhook => Shape::Struct(&[API_VERSION, KIND, IMAGE_POLICY]),
        Plugin::PodNodeSelector => Shape::Struct(&[API_VERSION, KIND, NODE_SELECTORS]),
        _ => Shape::Struct(&[API_VERSION, KIND]),
    }
}

/// The configuration documents of the enabled plugins.
#[derive(Debug, Default)]
pub(super) struct Configurations(Vec<(Plugin, Object)>);

impl Configurations {
    /// Reads an `AdmissionConfiguration` and the files that it names.
    pub(super) fn read(file: &Path, enabled: Enabled) -> Result<Configurations, String> {
        let document = config_file::read(file, Shape::Map(&Shape::Any))?;
        let in_file = |reason: String| format!("{}: {reason}", file.display());
        let check_enabled = |plugin: Plugin| {
            if enabled.has(plugin) {
                Ok(())
            } else {
                Err(in_file(format!(
                    "it configures {plugin:?}, which is disabled; add that to \
             --enable-admission-plugins, or delete its configuration"
                )))
            }
        };
        let mut documents = Vec::new();
        if document["kind"].is_null() {
            for (plugin, key) in UNVERSIONED {
                if document[key].is_object() {
                    check_enabled(plugin)?;
                    documents.push((plugin, into_object(document.clone())));
                }
            }
        }
        if !documents.is_empty() {
            Shape::Struct(&[IMAGE_POLICY, NODE_SELECTORS]).check(&document).map_err(in_file)?;
            return Ok(Configurations(documents));
        }
        let versions = ["apiserver.config.k8s.io/v1", "apiserver.k8s.io/v1alpha1"];
        if !versions.iter().any(|version| document["apiVersion"] == *version)
            || document["kind"] != "AdmissionConfiguration"
        {
            return Err(in_file(
                "must be an AdmissionConfiguration of apiserver.config.k8s.io/v1, with apiVersion and kind"
                    .to_owned(),
            ));
        }
        FILE.check(&document).map_err(in_file)?;
        let mut named = Vec::new();
        for (index, entry) in document["plugins"].as_array().into_iter().flatten().enumerate() {
            let name = entry["name"].as_str().unwrap_or("");
            let plugin = Plugin::named(name).ok_or_else(|| {
                in_file(format!("plugins[{index}].name: there is no admission plugin {name:?}"))
            })?;
            check_enabled(plugin)?;
            if named.contains(&plugin) {
                return Err(in_file(format!("plugins[{index}]: {name} appears twice; keep one")));
            }
            named.push(plugin);
            let content = match (&entry["configuration"], entry["path"].as_str().unwrap_or("")) {
                (Value::Null, "") => continue,
                // A relative path starts at the directory of the file that contains it.
                (Value::Null, path) => {
                    let path = file.parent().unwrap_or(Path::new("")).join(path);
                    config_file::read(&path, Shape::Map(&Shape::Any))?
                }
                (content, "") => content.clone(),
                _ => {
                    let reason = "it has both a path and a configuration; keep one";
                    return Err(in_file(format!("plugins[{index}]: {reason}")));
                }
            };
            shape(plugin).check(&content).map_err(|reason| of_plugin(plugin, &reason))?;
            documents.push((plugin, into_object(content)));
        }
        Ok(Configurations(documents))
    }

    pub(super) fn has(&self, plugin: Plugin) -> bool {
        self.0.iter().any(|(configured, _)| *configured == plugin)
    }

    /// Parses a plugin's document, or returns the default if it has none.
    pub(super) fn parse<T: Default>(
        &self,
        plugin: Plugin,
        parse: impl FnOnce(&Object) -> Result<T, String>,
    ) -> Result<T, String> {
        match self.0.iter().find(|(configured, _)| *configured == plugin) {
            Some((_, document)) => parse(document).map_err(|reason| of_plugin(plugin, &reason)),
            None => Ok(T::default()),
        }
    }
}

fn of_plugin(plugin: Plugin, reason: &str) -> String {
    format!("configuration of admission plugin {plugin:?}: {reason}")
}

#[cfg(test)]
mod tests {
    use super::super::flags::AdmissionFlags;
    use super::super::settings::Settings;

    fn read(enable: &str, text: &str) -> Result<(), String> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, text).unwrap();
        let flags = AdmissionFlags {
            enable_admission_plugins: vec![enable.to_owned()],
            disable_admission_plugins: Vec::new(),
            admission_control_config_file: Some(file.path().to_owned()),
            default_not_ready_toleration_seconds: 300,
            default_unreachable_toleration_seconds: 300,
        };
        Settings::read(&flags, Default::default()).map(drop)
    }

    fn file(plugins: &str) -> String {
        format!(
            "{{apiVersion: apiserver.config.k8s.io/v1, kind: AdmissionConfiguration, plugins: [{plugins}]}}"
        )
    }

    fn configure(plugin: &str, fields: &str) -> Result<(), String> {
        read(plugin, &file(&format!("{{name: {plugin}, path: '', configuration: {{{fields}}}}}")))
    }

    #[test]
    fn every_plugin_knows_its_keys() {
        for (plugin, fields, right, wrong) in [
            (
                "EventRateLimit",
                "limits: [{type: User, qps: 1, burst: 1, KEY: 5}]",
                "cacheSize",
                "size",
            ),
            ("PodTolerationRestriction", "KEY: [{key: a, operator: Exists}]", "whitelist", "allow"),
            ("PodTolerationRestriction", "default: [{KEY: NoSchedule}]", "effect", "efect"),
            ("PodNodeSelector", "KEY: {a: b=c}", "podNodeSelectorPluginConfig", "podNodeSelector"),
            ("NodeRestriction", "KEY: Configuration", "kind", "mode"),
            ("ResourceQuota", "limitedResources: [{resource: KEY}]", "pods", "pod"),
        ] {
            assert_eq!(configure(plugin, &fields.replace("KEY", right)), Ok(()));
            let error = configure(plugin, &fields.replace("KEY", wrong)).unwrap_err();
            assert!(error.contains(&format!("{wrong}\"")), "{error}");
        }
        let error = configure("ImagePolicyWebhook", "imagePolicy: {denyTtl: 1}").unwrap_err();
        assert!(error.contains("unknown field \"imagePolicy.denyTtl\""), "{error}");
    }

    #[test]
    fn no_entry_is_passed_over() {
        let unversioned = "podNodeSelectorPluginConfig: {a: b=c}\n";
        assert_eq!(read("PodNodeSelector", unversioned), Ok(()));
        for (enable, text, expected) in [
            ("", file("{name: EventRateLimit, path: a}"), "--enable-admission-plugins"),
            ("", file("{name: PodSecurity}, {name: PodSecurity}"), "appears twice"),
            ("", file("{name: PodSecurity, path: a, configuration: {}}"), "both a path and"),
            ("EventRateLimit", file(""), "no config specified"),
            ("", unversioned.to_owned(), "--enable-admission-plugins"),
            ("PodNodeSelector", format!("{unversioned}plugins: []"), "unknown field \"plugins\""),
        ] {
            let error = read(enable, &text).unwrap_err();
            assert!(error.contains(expected), "{error}, not {expected}");
        }
    }
}
