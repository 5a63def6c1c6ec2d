//! `/healthz`, `/livez` and `/readyz`, in total and per check.

use std::collections::BTreeSet;

use crate::limits::STORAGE_CHECK_TIMEOUT;
use mainstay_kube_base::storage::cache::Fault;
use mainstay_kube_base::storage::{Storage, StorageError};
use mainstay_machinery::request::query::Query;
use mainstay_machinery::status::quoted;
use mainstay_net::readiness::Condition;
use mainstay_net::request::call_timeout;

use crate::reader::ObjectReader;

/// The endpoints that include a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Scope {
    Everywhere,
    /// Not in `/livez`, because a restart would not help.
    NotLive,
    ReadyOnly,
}

/// One health check and its result.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Check {
    name: String,
    scope: Scope,
    /// The failure, shown only at the check's own path.
    problem: Option<String>,
}

impl Check {
    /// A check of an external dependency.
    pub(crate) fn elsewhere(name: String, result: Result<(), String>) -> Check {
        Check { name, scope: Scope::NotLive, problem: result.err() }
    }

    /// A check that a background task decides. A restart alone would not help.
    pub(crate) fn of_condition(condition: &Condition) -> Check {
        let name = condition.name().to_owned();
        let problem = condition.result().err();
        Check { name, scope: Scope::ReadyOnly, problem }
    }

    fn counts_for(&self, root: &str) -> bool {
        match self.scope {
            Scope::Everywhere => true,
            Scope::NotLive => root != "livez",
            Scope::ReadyOnly => root == "readyz",
        }
    }
}

/// The names under which kube-apiserver reports the steps of its startup. Probes and their `exclude`
/// parameters refer to them. Here they pass together, when the bootstrap objects exist and the
/// informers have synced.
const STARTUP_CHECKS: [&str; 22] = [
    "poststarthook/start-apiserver-admission-initializer",
    "poststarthook/generic-apiserver-start-informers",
    "poststarthook/priority-and-fairness-config-consumer",
    "poststarthook/priority-and-fairness-config-producer",
    "poststarthook/priority-and-fairness-filter",
    "poststarthook/start-apiextensions-informers",
    "poststarthook/start-apiextensions-controllers",
    "poststarthook/crd-informer-synced",
    "poststarthook/start-system-namespaces-controller",
    "poststarthook/start-cluster-authentication-info-controller",
    "poststarthook/start-service-ip-repair-controllers",
    "poststarthook/rbac/bootstrap-roles",
    "poststarthook/scheduling/bootstrap-system-priority-classes",
    "poststarthook/bootstrap-controller",
    "poststarthook/storage-readiness",
    "poststarthook/start-kube-aggregator-informers",
    "poststarthook/apiservice-registration-controller",
    "poststarthook/apiservice-status-local-available-controller",
    "poststarthook/apiservice-status-remote-available-controller",
    "poststarthook/apiservice-openapi-controller",
    "poststarthook/kube-apiserver-autoregistration",
    "autoregister-completion",
];

/// The server's own state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct HealthState {
    pub stopping: bool,
    pub bootstrapped: bool,
    pub storage_works: bool,
}

impl HealthState {
    pub(crate) fn checks(self) -> Vec<Check> {
        let check = |name: &str, scope, passes: bool| Check {
            name: name.to_owned(),
            scope,
            problem: (!passes).then(|| format!("{name} failed")),
        };
        let mut checks = vec![
            check("ping", Scope::Everywhere, true),
            check("log", Scope::Everywhere, true),
            check("etcd", Scope::Everywhere, self.storage_works),
            check("informer-sync", Scope::ReadyOnly, self.bootstrapped),
        ];
        checks.extend(STARTUP_CHECKS.map(|name| check(name, Scope::Everywhere, self.bootstrapped)));
        checks.push(check("shutdown", Scope::ReadyOnly, !self.stopping));
        checks
    }
}

/// A plain-text health response.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Report {
    pub code: u16,
    pub text: String,
}

/// Whether a read reaches the storage.
pub(crate) async fn storage_works(reader: &ObjectReader) -> bool {
    in_time(reader.storage.get(b"/registry/health")).await.is_ok()
}

async fn in_time<T>(reading: impl Future<Output = Result<T, StorageError>>) -> Result<(), String> {
    match call_timeout(STORAGE_CHECK_TIMEOUT, reading).await {
        Some(result) => result.map(drop).map_err(|error| error.to_string()),
        None => Err(format!("the store did not respond within {STORAGE_CHECK_TIMEOUT:?}")),
    }
}

/// The readiness of each store of `--etcd-servers-overrides`, and a failure if an object cannot be
/// decrypted or decoded. `runs` says whether the request includes a check.
pub(super) async fn storage_readiness(
    storage: &dyn Storage,
    is_encrypted: bool,
    runs: impl Fn(&str) -> bool,
) -> Vec<Check> {
    let check = |name: String, result: Result<(), String>| Check {
        name,
        scope: Scope::ReadyOnly,
        problem: result.err(),
    };
    let overrides =
        storage.separate_prefixes().into_iter().enumerate().map(async |(number, prefix)| {
            let name = format!("etcd-override-readiness-{number}");
            let result = if runs(&name) {
                in_time(storage.newest_revision(prefix.as_bytes())).await
            } else {
                Ok(())
            };
            check(name, result)
        });
    let mut checks = futures_util::future::join_all(overrides).await;
    for fault in is_encrypted.then_some(Fault::Decryption).into_iter().chain([Fault::Decoding]) {
        let result = match storage.versions().filter(|_| runs(fault.check_name())) {
            Some(versions) => in_time(versions.check(storage, fault)).await,
            None => Ok(()),
        };
        checks.push(check(fault.check_name().to_owned(), result));
    }
    checks
}

/// Whether a request runs any check whose name starts with `name`. Checks that wait for another system
/// are skipped otherwise.
pub(crate) fn runs_check(path: &str, query: &Query, name: &str) -> bool {
    match path[1..].split_once('/').filter(|(_, single)| !single.is_empty()) {
        Some((_, single)) => single.starts_with(name),
        None => !query.all("exclude").any(|excluded| excluded == name),
    }
}

/// Builds the response of a health endpoint. Returns `None` for an unknown check.
pub(crate) fn report(path: &str, query: &Query, checks: &[Check]) -> Option<Report> {
    let (root, rest) = match path[1..].split_once('/') {
        Some((root, rest)) => (root, rest),
        None => (&path[1..], ""),
    };
    let mut counting = checks.iter().filter(|check| check.counts_for(root));
    if !rest.is_empty() {
        return counting.find(|check| check.name == rest).map(single);
    }
    let excluded: Vec<&str> = query.all("exclude").collect();
    let mut lines = String::new();
    let mut failed = false;
    for Check { name, problem, .. } in counting {
        if excluded.contains(&name.as_str()) {
            lines.push_str(&format!("[+]{name} excluded: ok\n"));
        } else if problem.is_none() {
            lines.push_str(&format!("[+]{name} ok\n"));
        } else {
            failed = true;
            lines.push_str(&format!("[-]{name} failed: reason withheld\n"));
        }
    }
    let is_known =
        |name: &str| checks.iter().any(|check| check.name == name && check.counts_for(root));
    let unknown: BTreeSet<&str> = excluded.into_iter().filter(|name| !is_known(name)).collect();
    if !unknown.is_empty() {
        let names = unknown.into_iter().map(quoted).collect::<Vec<_>>().join(",");
        lines.push_str(&format!(
            "warn: some health checks cannot be excluded: no matches for {names}\n"
        ));
    }
    if failed {
        return Some(Report { code: 500, text: format!("{lines}{root} check failed\n") });
    }
    let verbose = query.get("verbose").is_some();
    let text = if verbose { format!("{lines}{root} check passed\n") } else { "ok".to_owned() };
    Some(Report { code: 200, text })
}

/// Counts the results of the checks that a request selects.
pub(crate) fn record(path: &str, query: &Query, checks: &[Check]) {
    let (root, only) = path[1..].split_once('/').unwrap_or((&path[1..], ""));
    let is_selected = |check: &&Check| match only {
        "" => !query.all("exclude").any(|excluded| excluded == check.name),
        only => check.name == only,
    };
    for check in checks.iter().filter(|check| check.counts_for(root)).filter(is_selected) {
        crate::metrics::health::record(root, &check.name, check.problem.is_none());
    }
}

fn single(check: &Check) -> Report {
    match &check.problem {
        None => Report { code: 200, text: "ok".to_owned() },
        Some(reason) => Report { code: 500, text: format!("internal server error: {reason}\n") },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEALTHY: HealthState =
        HealthState { stopping: false, bootstrapped: true, storage_works: true };

    #[test]
    fn healthy_server_passes() {
        let none = Query::default();
        let checks = HEALTHY.checks();
        for path in ["/healthz", "/livez", "/readyz", "/readyz/etcd", "/livez/ping"] {
            let expected = Report { code: 200, text: "ok".to_owned() };
            assert_eq!(report(path, &none, &checks), Some(expected), "{path}");
        }
        assert_eq!(report("/livez/nope", &none, &checks), None);
        let verbose = report("/livez", &Query::parse("verbose"), &checks).unwrap();
        assert!(
            verbose.text.starts_with("[+]ping ok\n")
                && verbose.text.ends_with("livez check passed\n")
        );
    }

    #[test]
    fn failed_checks_are_reported() {
        let checks = HealthState { storage_works: false, stopping: true, ..HEALTHY }.checks();
        let none = Query::default();
        assert_eq!(report("/readyz", &none, &checks).unwrap().code, 500);
        assert!(report("/readyz", &none, &checks).unwrap().text.contains("[-]etcd failed"));
        assert_eq!(report("/livez", &Query::parse("exclude=etcd"), &checks).unwrap().code, 200);
        assert_eq!(report("/readyz/shutdown", &none, &checks).unwrap().code, 500);
    }

    #[test]
    fn external_checks_do_not_affect_liveness() {
        let mut checks = HEALTHY.checks();
        checks.push(Check::elsewhere("kms-providers".to_owned(), Err("no socket".to_owned())));
        let none = Query::default();
        assert_eq!(report("/livez", &none, &checks).unwrap().code, 200);
        assert_eq!(report("/livez/kms-providers", &none, &checks), None);
        assert!(!report("/readyz", &none, &checks).unwrap().text.contains("socket"));
        let report_of_one = report("/healthz/kms-providers", &none, &checks).unwrap();
        assert_eq!(report_of_one.text, "internal server error: no socket\n");
    }
}
