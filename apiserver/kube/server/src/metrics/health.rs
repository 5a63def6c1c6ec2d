//! `/metrics/slis`: the results of health checks.

use std::collections::BTreeMap;

use mainstay_net::metrics::{Encoder, MetricType};
use mainstay_request::Lock;
use mainstay_runtime::context::ServerLocal;

#[derive(Default)]
struct Results {
    passed_last: bool,
    successes: u64,
    errors: u64,
}

/// By endpoint and check. Only existing checks are recorded, which bounds it.
static RESULTS: ServerLocal<Lock<BTreeMap<(String, String), Results>>> =
    ServerLocal::new(Lock::default);

pub(crate) fn record(endpoint: &str, check: &str, passed: bool) {
    let all = RESULTS.get();
    let mut all = all.lock();
    let results = all.entry((endpoint.to_owned(), check.to_owned())).or_default();
    results.passed_last = passed;
    results.successes += u64::from(passed);
    results.errors += u64::from(!passed);
}

pub(crate) fn page() -> String {
    let all = RESULTS.get();
    let all = all.lock();
    let mut page = Encoder::default();
    page.family(
        "kubernetes_healthcheck",
        MetricType::Gauge,
        "Whether a check passed when it last ran.",
    );
    for ((endpoint, check), results) in all.iter() {
        page.sample(&[("name", check), ("type", endpoint)], u8::from(results.passed_last));
    }
    page.family(
        "kubernetes_healthchecks_total",
        MetricType::Counter,
        "Runs of a check, by result.",
    );
    for ((endpoint, check), results) in all.iter() {
        for (status, count) in [("error", results.errors), ("success", results.successes)] {
            page.sample(&[("name", check), ("status", status), ("type", endpoint)], count);
        }
    }
    page.finish()
}
