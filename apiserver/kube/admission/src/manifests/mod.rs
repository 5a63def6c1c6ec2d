//! Webhooks and policies from files: a plugin's `staticManifestsDir`. They hold from the first
//! request on, and no request can change them.

mod files;
mod objects;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use mainstay_kube_base::catalog::Catalog;
use mainstay_kube_base::config_file::file_reload::{self, Refusal};
use mainstay_kube_base::config_file::reload_metrics::Subject;
use mainstay_kube_base::options::ApiOptions;
use mainstay_machinery::feature;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::schema::Schema;
use mainstay_resources::Features;
use mainstay_runtime::blocking;
use mainstay_runtime::signal::Shutdown;

use self::files::Files;
use super::configuration::Configurations;
use super::extension::{Extensions, GROUP};
use super::plugins::Plugin;
use super::policy::definition::Policy;
use super::webhook::hook::Hook;

/// A plugin, its name, and what the names of its resources begin with.
type Row = (Plugin, &'static str, &'static str);

const PLUGINS: [Row; 4] = [
    (Plugin::MutatingAdmissionPolicy, "MutatingAdmissionPolicy", "mutating"),
    (Plugin::MutatingAdmissionWebhook, "MutatingAdmissionWebhook", "mutating"),
    (Plugin::ValidatingAdmissionPolicy, "ValidatingAdmissionPolicy", "validating"),
    (Plugin::ValidatingAdmissionWebhook, "ValidatingAdmissionWebhook", "validating"),
];

/// One plugin's directory, with what it had at startup.
#[derive(Debug, Clone)]
pub(super) struct Manifests {
    row: Row,
    directory: PathBuf,
    features: Features,
    files: Files,
    compiled: Compiled,
}

#[derive(Debug, Clone)]
pub(super) enum Compiled {
    Webhooks(Vec<Hook>),
    /// With their bindings.
    Policies(Vec<Arc<Policy>>, Vec<Object>),
}

impl Manifests {
    pub(super) fn read_all(
        plugins: &Configurations,
        features: Features,
    ) -> Result<Vec<Manifests>, String> {
        let read =
            |row: Row| plugins.parse(row.0, |document| Manifests::read(row, document, features));
        PLUGINS.into_iter().filter_map(|row| read(row).transpose()).collect()
    }

    fn read(row: Row, document: &Object, features: Features) -> Result<Option<Manifests>, String> {
        let directory = PathBuf::from(object::text(document, "staticManifestsDir"));
        if directory.as_os_str().is_empty() {
            return Ok(None);
        }
        if !features.gates.has(feature!(ManifestBasedAdmissionControlConfig)) {
            return Err(
                "staticManifestsDir needs the feature gate ManifestBasedAdmissionControlConfig, \
                        which is on from Kubernetes 1.37"
                    .to_owned(),
            );
        }
        if !directory.is_absolute() {
            return Err(format!(
                "staticManifestsDir: {} is not an absolute path",
                directory.display()
            ));
        }
        let files = Files::read(&directory);
        let compiled = compile(row, &files, features)?;
        Ok(Some(Manifests { row, directory, features, files, compiled }))
    }

    pub(super) fn plugin(&self) -> Plugin {
        self.row.0
    }

    /// Puts the manifests into effect at once. The future follows their changes until shutdown.
    pub(super) fn enforce(
        &self,
        extensions: &Extensions,
        shutdown: &Shutdown,
    ) -> impl Future<Output = ()> {
        let Manifests { row, features, .. } = *self;
        extensions.set_from_files(row.2, self.compiled.clone());
        let apply = async move |files: &Files| {
            let files = files.clone();
            let compiled = blocking(move || compile(row, &files, features)).await;
            extensions.set_from_files(row.2, compiled.map_err(Refusal::Invalid)?);
            Ok(())
        };
        let known = Some(self.files.clone());
        let subject = Some(Subject::Manifests(row.1));
        let read = |directory: &Path| Some(Files::read(directory));
        file_reload::follow_content(&self.directory, read, known, subject, shutdown, true, apply)
    }
}

fn compile((plugin, _, phase): Row, files: &Files, features: Features) -> Result<Compiled, String> {
    // Without `--runtime-config`: a kind that the API does not serve can still be in a file.
    let catalog =
        Catalog::with_options(Schema::builtin(), &ApiOptions { features, ..ApiOptions::default() });
    let kind = |rest: &str| {
        let plural = format!("{phase}{rest}");
        catalog.entry(GROUP, "v1", &plural).ok_or_else(|| format!("{plural} are turned off"))
    };
    if matches!(plugin, Plugin::MutatingAdmissionWebhook | Plugin::ValidatingAdmissionWebhook) {
        let [configurations] = objects::read(files, [kind("webhookconfigurations")?])?;
        let hooks = configurations.values().flat_map(|object| Hook::read_all(object, &features));
        let hooks = hooks.map(|hook| Hook { id: format!("manifest/{}", hook.id), ..hook });
        return Ok(Compiled::Webhooks(hooks.collect()));
    }
    let [policies, bindings] =
        objects::read(files, [kind("admissionpolicies")?, kind("admissionpolicybindings")?])?;
    for (name, binding) in &bindings {
        let policy = object::text_at(binding, &["spec", "policyName"]);
        if !policies.contains_key(policy) {
            return Err(format!(
                "the binding {name:?} names the policy {policy:?}, which is not in its directory"
            ));
        }
    }
    let policies = policies.values().map(|policy| Arc::new(Policy::read(policy, &features)));
    Ok(Compiled::Policies(policies.collect(), bindings.into_values().collect()))
}
