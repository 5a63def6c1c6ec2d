//! Generates the list of metrics from a running member. A metric of the registry is served only
//! after its first event, so the registry's declarations are added from the source. That also makes
//! the list independent of what the member happens to have done.

use std::collections::BTreeMap;
use std::fs;

use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::kubectl::Kubectl;
use mainstay_tests::process::Directory;

use super::{assert_generated, product_source, row, table};
use crate::support::{has_programs, wait_for};

const INTRODUCTION: &str = "\
# List of metrics

These are the metrics on the Kubernetes port of a cluster member that has scheduled backups, a WAL archive and an audit log.
Many appear only after their first event. [Metrics](metrics.md) explains those whose meaning differs from upstream's.

Aggregated servers, reloadable configuration files, OpenID Connect providers and an external token signer add a few more, which their `HELP` lines describe.
`/metrics/slis` has `kubernetes_healthcheck` and `kubernetes_healthchecks_total`.
";

/// The type and the help text, by name.
type Metrics = BTreeMap<String, (String, String)>;

fn served() -> Metrics {
    let directory = Directory::new();
    let policy = "{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: None}]}";
    fs::write(directory.path().join("policy"), policy).unwrap();
    let folder = directory.path().display();
    let flags = vec![
        format!("--audit-policy-file={folder}/policy"),
        format!("--audit-log-path={folder}/audit"),
        format!("--backup-dir={folder}/backups"),
        "--backup-archive".to_owned(),
        // A native histogram is not shown before its first observation.
        "--feature-gates=NativeHistograms=false".to_owned(),
    ];
    let options = Options { members: 2, kubernetes: true, flags, ..Options::three(Kind::Mainstay) };
    let cluster = Cluster::start(options);
    let mut page = String::new();
    wait_for("the background tasks have started", || {
        page = Kubectl::new(cluster.data(0)).run_with(&["get", "--raw", "/metrics"], "").stdout;
        let parts = ["mainstay_archive_", "mainstay_backup_", "etcd_network_active_peers"];
        parts.iter().all(|name| page.contains(name))
    });
    let families = page.split("# HELP ").skip(1).map(|family| {
        let mut lines = family.lines();
        let (name, help) = lines.next().unwrap().split_once(' ').unwrap();
        let kind = lines.next().unwrap().rsplit(' ').next().unwrap();
        (name.to_owned(), (kind.to_owned(), help.to_owned()))
    });
    families.collect()
}

fn declared() -> Metrics {
    let source = product_source().replace('\n', "");
    let mut metrics = Metrics::new();
    for kind in ["Counter", "Gauge", "Histogram"] {
        for arguments in source.split(&format!("{kind}::new(&REGISTRY,")).skip(1) {
            let parts: Vec<&str> = arguments.splitn(5, '"').map(str::trim).collect();
            if let ["", name, ",", help, _] = parts[..] {
                metrics.insert(name.to_owned(), (kind.to_lowercase(), help.to_owned()));
            }
        }
    }
    metrics
}

#[test]
fn the_list_is_current() {
    if !has_programs("the list of metrics", &["kubectl"]) {
        return;
    }
    let mut metrics = served();
    metrics.extend(declared());
    let mut sections =
        ["## Mainstay's own", "## With etcd's names", "## With kube-apiserver's names"]
            .map(|heading| table(heading, &["Metric", "Type", "Meaning"]));
    for (name, (kind, help)) in &metrics {
        let section = match name.split('_').next() {
            Some("mainstay") => 0,
            Some("etcd" | "grpc" | "os") => 1,
            _ => 2,
        };
        sections[section] += &row(&[&format!("`{name}`"), kind, help]);
    }
    assert_generated("metric-list.md", &(INTRODUCTION.to_owned() + &sections.concat()));
}
