//! The results of cluster simulations for perfdash.

use super::text;
use mainstay_generator::cluster::result::{Class, ClusterReport, Measurement, Outcome, RowResult};
use mainstay_generator::cluster::verdict::Objectives;
use mainstay_generator::result::perfdash::{Labels, PerfData};

/// Every size that was measured, and the result of each search.
pub(crate) fn perfdash(report: &ClusterReport) -> PerfData {
    let mut all = PerfData::default();
    for server in &report.servers {
        let mut labels = Labels::from([
            ("Server", server.peer.name.clone()),
            ("Shape", text::shape_name(&report.shape).to_owned()),
        ]);
        let rounds = (1..).zip(&server.measurements);
        for (round, one) in rounds.filter(|(_, one)| one.outcome() != Outcome::NotMeasured) {
            let mark = if one.has_short_window() { " (short)" } else { "" };
            if one.is_judged_by_slos() {
                labels.insert("Window", format!("{:.0}s{mark}", one.window_seconds))
            } else {
                labels.insert("Controllers", "real".to_owned())
            };
            let mut labels = labels.clone();
            labels.insert("Nodes", one.nodes.to_string());
            labels.extend(server.has_rounds().then(|| ("Round", format!("{round}"))));
            measurement(&mut all, &labels, one, &report.objectives);
        }
        if let Some(search) = server.search.as_ref().filter(|_| labels.contains_key("Window")) {
            let metric = if search.lower_bound_because.is_some() {
                "max_nodes_at_least"
            } else {
                "max_nodes"
            };
            all.value(&labels, metric, search.max_nodes as f64, "nodes");
        }
    }
    all
}

fn measurement(all: &mut PerfData, labels: &Labels, one: &Measurement, objectives: &Objectives) {
    for row in &one.rows {
        let mut labels = labels.clone();
        labels.extend(request_labels(row));
        all.value(&labels, "failed", row.failed as f64, "count");
        let histogram = &row.histogram.0;
        let limit_ns = objectives.limit_us(row.class) * 1e3;
        let slow =
            row.completed.saturating_sub(histogram.count_between(0, limit_ns as u64)) + row.failed;
        labels.insert("SlowCount", slow.to_string());
        let metric = match row.class {
            Class::Watch => "watch_delivery",
            Class::Startup => "pod_startup",
            Class::Write | Class::Read | Class::List => "latency",
        };
        all.latency(&labels, metric, &row.latency, row.completed);
    }
    all.endpoints(labels, &one.by_endpoint);
    if one.is_judged_by_slos() {
        all.value(labels, "slos_held", f64::from(u8::from(one.verdict.holds)), "boolean");
    }
    for phase in &one.phases {
        let mut labels = labels.clone();
        labels.insert("Phase", phase.phase.name().to_owned());
        all.value(&labels, "phase_time", phase.seconds, "s");
        all.value(&labels, "pods_per_second", phase.pods_per_second(), "1/s");
        all.latency(&labels, "pod_startup", &phase.pod_startup, phase.pods_started);
        if let Some(seconds) = phase.cpu_seconds {
            all.value(&labels, "cpu_time", seconds, "s");
        }
    }
    if let Some(cost) = &one.costs.server {
        all.value(labels, "cpu", cost.cpu_cores, "cores");
        all.value(labels, "memory", cost.resident_bytes / f64::from(1 << 20), "MiB");
    }
}

/// A row's name in the terms of the API server's metrics.
fn request_labels(row: &RowResult) -> [(&'static str, String); 4] {
    let (verb, target) = row.name.split_once(' ').unwrap_or((&row.name, ""));
    let (resource, subresource) = target.split_once('/').unwrap_or((target, ""));
    let (verb, resource, scope) = match (verb, row.class) {
        (_, Class::Startup) => ("", "pods", "resource"),
        ("create", _) => ("POST", resource, "resource"),
        ("update", _) => ("PUT", resource, "resource"),
        (_, Class::List) if resource == "pods, one page" => (verb, "pods", "namespace"),
        (_, Class::List | Class::Watch) => (verb, resource, "cluster"),
        _ => (verb, resource, "resource"),
    };
    [
        ("Verb", verb.to_uppercase()),
        ("Resource", resource.to_owned()),
        ("Subresource", subresource.to_owned()),
        ("Scope", scope.to_owned()),
    ]
}
