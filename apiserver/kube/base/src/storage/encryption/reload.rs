//! Reloads the encryption configuration and probes its KMS plugins.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use mainstay_duration as duration;
use mainstay_encryption::config::{EncryptionConfiguration, Plan};
use mainstay_machinery::schema::spelling;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::{blocking, timer};

use super::{Encryption, coverage, kms};
use crate::config_file::reload_metrics::Subject;
use crate::config_file::{self, Shape};
use crate::random::Random;
use crate::storage::Storage;

/// Probe intervals for healthy and unhealthy plugins.
const HEALTHY_INTERVAL_MS: u64 = 60_000;
const UNHEALTHY_INTERVAL_MS: u64 = 10_000;
/// How often the file is read. It is small and in the page cache.
const RELOAD_INTERVAL: Duration = Duration::from_secs(1);

/// The health check that covers all plugins.
const ALL_PLUGINS: &str = "kms-providers";

/// A configuration that is in use, and its file.
#[derive(Debug, Clone)]
pub struct Configured {
    pub encryption: Arc<Encryption>,
    path: PathBuf,
    text: Vec<u8>,
    reloads: bool,
}

impl Configured {
    /// # Errors
    /// The file is unreadable or invalid.
    pub fn read(path: &Path, reloads: bool) -> Result<Configured, String> {
        let (plan, text) = read(path)?;
        let encryption = Arc::new(Encryption::new(plan));
        Ok(Configured { encryption, path: path.to_owned(), text, reloads })
    }

    /// The plugins' health under kube-apiserver's check names: one check for all and, without reloading,
    /// one for each. A plugin that is excluded under one name fails no other check.
    pub async fn health(
        &self,
        random: &Random,
        is_excluded: impl Fn(&str) -> bool,
    ) -> Vec<(String, Result<(), String>)> {
        let plan = self.encryption.plan();
        let probes = plan.services.iter().map(|service| kms::health(service, random));
        let reported = join_all(probes).await.into_iter().map(|one| one.map_err(|error| error.0));
        let mut checks: Vec<_> =
            reported.enumerate().map(|(at, one)| (format!("kms-provider-{at}"), one)).collect();
        if checks.is_empty() && !self.reloads {
            return checks;
        }
        let all = summary(checks.iter().filter(|(name, _)| !is_excluded(name)));
        if self.reloads || is_excluded(ALL_PLUGINS) {
            checks.clear();
        }
        checks.push((ALL_PLUGINS.to_owned(), all));
        checks
    }
}

/// The result of the check for all plugins. A single failure is reported by its cause alone.
fn summary<'a>(
    checks: impl Iterator<Item = &'a (String, Result<(), String>)>,
) -> Result<(), String> {
    let failed: Vec<_> =
        checks.filter_map(|(name, one)| Some((name, one.as_ref().err()?))).collect();
    match failed[..] {
        [] => Ok(()),
        [(name, problem)] => {
            let cause =
                problem.split_once(", error: ").map_or(problem.as_str(), |(_, cause)| cause);
            Err(format!("{name}: {cause}"))
        }
        _ => {
            let each = failed.iter().map(|(name, problem)| format!("{name}: {problem}"));
            Err(format!("[{}]", each.collect::<Vec<_>>().join(", ")))
        }
    }
}

fn read(path: &Path) -> Result<(Plan, Vec<u8>), String> {
    let text = std::fs::read(path).map_err(|error| error.to_string());
    let read = text.and_then(|text| Ok((parse(&text)?, text)));
    read.map_err(|reason| format!("--encryption-provider-config: {}: {reason}", path.display()))
}

fn parse(text: &[u8]) -> Result<Plan, String> {
    let document = config_file::parse(text, Shape::Any)?;
    let configuration: EncryptionConfiguration =
        mainstay_json::from_value(document).map_err(|error| error.to_string())?;
    for (index, entry) in configuration.resources.iter().enumerate() {
        for name in &entry.resources {
            // Only the wildcard of the core group ends with a dot.
            let parts = name.split_once('.').filter(|parts| parts.0 == "*" || !parts.1.is_empty());
            let (resource, group) = parts.unwrap_or((name, ""));
            spelling::check(&[group], resource)
                .map_err(|reason| format!("resources[{index}].resources: {name:?}: {reason}"))?;
        }
    }
    let plan = configuration.plan()?;
    for service in &plan.services {
        if let Some(text) = &service.timeout
            && !duration::parse(text).is_ok_and(|timeout| !timeout.is_zero())
        {
            let name = &service.kms.name;
            return Err(format!("KMS provider {name}: timeout: {text:?} is no duration like 3s"));
        }
    }
    Ok(plan)
}

/// Probes all plugins, which also prepares their keys for writing.
async fn probe_all(plan: &Plan, random: &Random) -> bool {
    let probes_running = plan.services.iter().map(|service| async move {
        let result = kms::probe(service, random).await;
        if let Err(error) = &result {
            tracing::warn!("{error}");
        }
        result.is_ok()
    });
    join_all(probes_running).await.into_iter().all(|works| works)
}

/// Probes the plugins and, if enabled, reloads the file until shutdown. Runs on one core.
/// `storage` returns values as they are stored.
pub async fn run(configured: &Configured, storage: &dyn Storage, shutdown: &Shutdown) {
    let Configured { encryption, path, text, reloads } = configured;
    let mut known = text.clone();
    Subject::Encryption.loaded(&known);
    let random = Random::default();
    let mut probe_at_ms = 0;
    let mut replace_at_ms = 0;
    // The last error logged, so that it is logged once.
    let mut reported = String::new();
    loop {
        let now_ms = timer::monotonic_ms();
        if *reloads && now_ms >= replace_at_ms {
            let file = path.clone();
            let mut found = blocking(move || read(&file)).await;
            if let Ok((plan, _)) = &found
                && let Err(reason) = coverage::check_change(storage, &encryption.plan(), plan).await
            {
                found = Err(format!("{}: {reason}", path.display()));
                replace_at_ms = now_ms + UNHEALTHY_INTERVAL_MS;
            }
            match found {
                Ok((plan, text)) if text != known => {
                    // New plugins must be healthy first, or writes would fail.
                    if probe_all(&plan, &random).await {
                        known = text;
                        reported.clear();
                        encryption.replace(plan);
                        Subject::Encryption.reloaded(&known);
                        let path = path.display();
                        tracing::info!("{path}: encryption configuration reloaded");
                    } else {
                        Subject::Encryption.failed();
                        replace_at_ms = now_ms + UNHEALTHY_INTERVAL_MS;
                    }
                }
                Ok(_) => reported.clear(),
                Err(reason) if reason != reported => {
                    tracing::error!("{reason}; reload failed, keeping the previous configuration");
                    Subject::Encryption.failed();
                    reported = reason;
                }
                Err(_) => {}
            }
        }
        if now_ms >= probe_at_ms {
            let works = probe_all(&encryption.plan(), &random).await;
            probe_at_ms = now_ms + if works { HEALTHY_INTERVAL_MS } else { UNHEALTHY_INTERVAL_MS };
        }
        if timer::wait_timeout(RELOAD_INTERVAL, shutdown.requested()).await.is_some() {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_check_for_all_plugins_names_those_that_fail() {
        let failed = |name: &str| (name.to_owned(), Err("no status, error: sealed".to_owned()));
        let checks = [("a".to_owned(), Ok(())), failed("b"), failed("c")];
        assert_eq!(summary(checks[..1].iter()), Ok(()));
        assert_eq!(summary(checks[..2].iter()).unwrap_err(), "b: sealed");
        let both = "[b: no status, error: sealed, c: no status, error: sealed]";
        assert_eq!(summary(checks.iter()).unwrap_err(), both);
    }

    fn file(name: &str, provider: &str) -> String {
        format!(
            "{{apiVersion: apiserver.config.k8s.io/v1, kind: EncryptionConfiguration, \
             resources: [{{resources: ['{name}'], providers: [{{{provider}}}]}}]}}"
        )
    }

    #[test]
    fn a_name_that_would_encrypt_nothing_is_refused() {
        let named = |name: &str| parse(file(name, "identity: {}").as_bytes()).map(drop);
        for name in [
            "secrets",
            "*.",
            "*.*",
            "*.apps",
            "things.example.com",
            "customresourcedefinitions.apiextensions.k8s.io",
        ] {
            assert_eq!(named(name), Ok(()));
        }
        for (name, expected) in [
            ("secret", "mean \"secrets\""),
            ("Secrets", "mean \"secrets\""),
            ("secrets.", "mean \"secrets\""),
            ("secrets.v1", "mean the core group"),
            ("deployments", "in the group \"apps\""),
            ("deployment.apps", "mean \"deployments\""),
            ("*.app", "mean the group \"apps\""),
        ] {
            let error = named(name).unwrap_err();
            assert!(error.contains(expected), "{error}, not {expected}");
        }
    }

    #[test]
    fn a_plugins_timeout_must_be_a_duration() {
        for (timeout, is_valid) in [("3s", true), ("3sec", false), ("0s", false)] {
            let kms = format!(
                "kms: {{apiVersion: v2, name: a, endpoint: 'unix:///a', timeout: {timeout}}}"
            );
            assert_eq!(parse(file("secrets", &kms).as_bytes()).is_ok(), is_valid, "{timeout}");
        }
    }
}
