//! Results in the format that Kubernetes' perfdash reads, with the labels and buckets that
//! clusterloader2 gives its own measurements.

use super::endpoints::ByEndpoint;
use super::figures::Latencies;
use super::saved::SavedRun;
use serde::Serialize;
use std::collections::BTreeMap;

/// The labels that tell one series from another.
pub type Labels = BTreeMap<&'static str, String>;

/// One file for perfdash.
#[derive(Debug, Serialize)]
pub struct PerfData {
    version: &'static str,
    #[serde(rename = "dataItems")]
    items: Vec<DataItem>,
}

#[derive(Debug, Serialize)]
struct DataItem {
    data: BTreeMap<&'static str, f64>,
    unit: &'static str,
    labels: Labels,
}

impl Default for PerfData {
    fn default() -> Self {
        Self { version: "v1", items: Vec::new() }
    }
}

impl PerfData {
    /// Adds the percentiles of `count` latencies, unless there are none.
    pub fn latency(&mut self, labels: &Labels, metric: &str, latency: &Latencies, count: u64) {
        if count == 0 {
            return;
        }
        let mut labels = labels.clone();
        labels.extend([("Metric", metric.to_owned()), ("Count", count.to_string())]);
        let buckets =
            [("Perc50", latency.p50_us), ("Perc90", latency.p90_us), ("Perc99", latency.p99_us)];
        let data = buckets.map(|(bucket, microseconds)| (bucket, microseconds / 1e3)).into();
        self.items.push(DataItem { data, unit: "ms", labels });
    }

    /// Adds the latency and the failures at each endpoint.
    pub fn endpoints(&mut self, labels: &Labels, endpoints: &ByEndpoint) {
        for (one, failed) in endpoints.rows() {
            let mut labels = labels.clone();
            labels.insert("Endpoint", one.endpoint.clone());
            self.latency(&labels, "endpoint_latency", &one.latency, one.operations);
            if let Some(failed) = failed {
                self.value(&labels, "endpoint_failed", failed as f64, "count");
            }
        }
    }

    /// Adds a single figure.
    pub fn value(&mut self, labels: &Labels, metric: &str, value: f64, unit: &'static str) {
        let mut labels = labels.clone();
        labels.insert("Metric", metric.to_owned());
        self.items.push(DataItem { data: [("Value", value)].into(), unit, labels });
    }
}

/// The results of `etcd`, `kube` and `compare`. Repetitions of a run are numbered as rounds.
pub fn of_runs(runs: &[SavedRun]) -> PerfData {
    let mut all = PerfData::default();
    let mut rounds = BTreeMap::new();
    for run in runs {
        let mut labels = Labels::from([
            ("Server", run.details.label.clone()),
            ("Workload", run.parameters.workload.clone()),
            ("Clients", run.parameters.clients.to_string()),
        ]);
        labels.extend(run.parameters.rate.map(|rate| ("Rate", rate.to_string())));
        labels.extend(run.details.phase.as_ref().map(|phase| ("Phase", phase.name.to_string())));
        let round = rounds.entry(labels.clone()).and_modify(|round| *round += 1).or_insert(1);
        labels.insert("Round", round.to_string());
        all.latency(&labels, "latency", &run.latency, run.operations);
        all.value(&labels, "throughput", run.operations_per_second, "1/s");
        all.value(&labels, "failed", run.failed() as f64, "count");
        if let Some(cost) = &run.details.costs.server {
            all.value(&labels, "cpu_per_operation", cost.cpu_us_per_operation, "us");
            all.value(&labels, "memory", cost.resident_bytes / f64::from(1 << 20), "MiB");
        }
        all.endpoints(&labels, &run.details.by_endpoint);
    }
    all
}
