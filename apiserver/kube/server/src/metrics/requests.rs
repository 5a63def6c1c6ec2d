//! Request counts and latencies.

use std::sync::Once;
use std::sync::atomic::{AtomicU64, Ordering};

use mainstay_kube_base::catalog::Catalog;
use mainstay_machinery::request::path::RequestInfo;
use mainstay_net::metrics::{Counter, Encoder, Gauge, Histogram, REGISTRY};
use mainstay_runtime::context::ServerLocal;

use crate::reader::index::INDEXED_LISTS;
use crate::request_context::RequestContext;

/// kube-apiserver's bucket bounds in seconds, preceded by five for faster requests.
const SECONDS: [f64; 28] = [
    0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1.0, 1.25,
    1.5, 2.0, 3.0, 4.0, 5.0, 6.0, 8.0, 10.0, 15.0, 20.0, 30.0, 45.0, 60.0,
];

const LABELS: [&str; 8] =
    ["component", "dry_run", "group", "resource", "scope", "subresource", "verb", "version"];
const LABELS_WITH_CODE: [&str; 9] = with_code("code", LABELS);

static TOTAL: Counter<9> = Counter::new(
    &REGISTRY,
    "apiserver_request_total",
    "Requests by verb, resource and response code.",
    &LABELS_WITH_CODE,
);
static TERMINATIONS: Counter<9> = Counter::new(
    &REGISTRY,
    "apiserver_request_terminations_total",
    "Requests that were refused under load or passed their deadline.",
    &LABELS_WITH_CODE,
);
static DURATION: Histogram<8> = Histogram::new(
    &REGISTRY,
    "apiserver_request_duration_seconds",
    "Response latency in seconds.",
    &LABELS,
    &SECONDS,
);
static LONG_RUNNING: Gauge<8> =
    Gauge::new(&REGISTRY, "apiserver_longrunning_requests", "Watches that are open.", &LABELS);
static IN_FLIGHT: Gauge<1> = Gauge::new(
    &REGISTRY,
    "apiserver_current_inflight_requests",
    "Requests in flight, excluding watches.",
    &["request_kind"],
);
static HEARTBEATS: ServerLocal<AtomicU64> = ServerLocal::new(AtomicU64::default);

const fn with_code<'a>(code: &'a str, [a, b, c, d, e, f, g, h]: [&'a str; 8]) -> [&'a str; 9] {
    [code, a, b, c, d, e, f, g, h]
}

/// The metric labels of a request.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Labels<'a> {
    /// `GET`, `LIST`, `WATCH`, `POST`, ...
    pub verb: &'static str,
    /// Empty for unknown resources, so that clients cannot create arbitrary series.
    pub group: &'a str,
    pub version: &'a str,
    pub resource: &'a str,
    pub subresource: &'a str,
    /// `resource`, `namespace` or `cluster`
    pub scope: &'static str,
    pub dry_run: bool,
}

impl<'a> Labels<'a> {
    /// The labels of a request.
    pub(crate) fn of(call: &'a RequestContext, catalog: &Catalog) -> Labels<'a> {
        let info = &call.info;
        let applies =
            info.verb == "patch" && call.header(http::header::CONTENT_TYPE).contains("apply-patch");
        let entry = catalog.find(&info.group, &info.version, &info.resource);
        let is_known = info.is_resource
            && entry.is_some_and(|entry| {
                let subresources = &entry.resource.subresources;
                info.subresource.is_empty()
                    || subresources.iter().any(|one| one.name == info.subresource)
            });
        let known = |text: &'a str| if is_known { text } else { "" };
        Labels {
            verb: verb(info, applies),
            group: known(&info.group),
            version: known(&info.version),
            resource: known(&info.resource),
            subresource: known(&info.subresource),
            scope: scope(info),
            dry_run: call.query.text("dryRun") == "All",
        }
    }

    /// The values of [`LABELS`].
    fn values(&self) -> [&'a str; 8] {
        let Labels { verb, group, version, resource, subresource, scope, dry_run } = *self;
        let dry_run = if dry_run { "All" } else { "" };
        ["apiserver", dry_run, group, resource, scope, subresource, verb, version]
    }
}

fn verb(info: &RequestInfo, applies: bool) -> &'static str {
    match (info.verb, info.subresource.as_str()) {
        (_, "attach" | "exec" | "portforward" | "proxy") => "CONNECT",
        ("get", _) => "GET",
        ("list", _) => "LIST",
        ("watch", _) => "WATCH",
        ("create" | "post", _) => "POST",
        ("update" | "put", _) => "PUT",
        ("patch", _) if applies => "APPLY",
        ("patch", _) => "PATCH",
        ("delete", _) => "DELETE",
        ("deletecollection", _) => "DELETECOLLECTION",
        ("head", _) => "HEAD",
        _ => "other",
    }
}

fn scope(info: &RequestInfo) -> &'static str {
    match (info.is_resource, info.name.is_empty(), info.namespace.is_empty()) {
        (false, ..) => "",
        (true, false, _) => "resource",
        _ if info.verb == "create" => "resource",
        (true, true, false) => "namespace",
        (true, true, true) => "cluster",
    }
}

/// Records a response. A watch is recorded when it starts.
pub(crate) fn record_response(labels: &Labels<'_>, code: u16, took_us: u64) {
    let status = http::StatusCode::from_u16(code).unwrap_or_default();
    let values = with_code(status.as_str(), labels.values());
    TOTAL.add(values, 1);
    if matches!(code, 429 | 504) {
        TERMINATIONS.add(values, 1);
    }
    // A watch's duration is not a latency.
    if labels.verb != "WATCH" {
        DURATION.observe(labels.values(), took_us as f64 / 1e6);
    }
}

/// Counts an update that was recognized as a heartbeat.
pub(crate) fn heartbeat() {
    HEARTBEATS.with(|count| count.fetch_add(1, Ordering::Relaxed));
}

/// Counts a request as in flight until it is dropped.
#[derive(Debug)]
pub(crate) struct Running(Work);

#[derive(Debug)]
enum Work {
    /// With its `request_kind`.
    Short(&'static str),
    /// With a line for each label value, which takes less memory than a string for each.
    Watch(Box<str>),
}

impl Running {
    /// A request that is not long-running.
    pub(crate) fn short(writes: bool) -> Running {
        Running::begin(Work::Short(if writes { "mutating" } else { "readOnly" }))
    }

    /// A watch.
    pub(crate) fn watch(labels: &Labels<'_>) -> Running {
        Running::begin(Work::Watch(labels.values().join("\n").into()))
    }

    fn begin(work: Work) -> Running {
        let running = Running(work);
        running.add(1);
        running
    }

    fn add(&self, amount: i64) {
        match &self.0 {
            Work::Short(kind) => IN_FLIGHT.add([kind], amount),
            Work::Watch(lines) => {
                let mut values = lines.split('\n');
                LONG_RUNNING.add(LABELS.map(|_| values.next().unwrap_or("")), amount);
            }
        }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.add(-1);
    }
}

/// Creates the series that the usual recording rules need in order to have a value before the first
/// error or write.
pub(super) fn initialize() {
    static ONCE: ServerLocal<Once> = ServerLocal::new(Once::new);
    ONCE.get().call_once(|| {
        for verb in ["GET", "POST"] {
            let values = ["apiserver", "", "", "", "", "", verb, ""];
            for code in ["304", "404", "500"] {
                TOTAL.add(with_code(code, values), 0);
            }
            TERMINATIONS.add(with_code("504", values), 0);
        }
        IN_FLIGHT.add(["mutating"], 0);
        IN_FLIGHT.add(["readOnly"], 0);
    });
}

/// Writes the metrics that are not in the registry.
pub(super) fn encode(page: &mut Encoder) {
    let help = "Response latency in seconds, including the time in queues and webhooks.";
    DURATION.encode_as("apiserver_request_sli_duration_seconds", help, "dry_run", page);
    page.counter(
        "mainstay_heartbeats_recognized_total",
        "Lease updates served by the heartbeat fast path.",
        HEARTBEATS.with(|count| count.load(Ordering::Relaxed)),
    );
    page.counter(
        "mainstay_lists_indexed_total",
        "Lists and watches that got their objects from a label or field index.",
        INDEXED_LISTS.get().load(Ordering::Relaxed),
    );
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metrics::render;

    fn labels(resource: &str) -> Labels<'_> {
        Labels {
            verb: "GET",
            group: "measured.example.com",
            version: "v1",
            resource,
            subresource: "",
            scope: "resource",
            dry_run: false,
        }
    }

    #[test]
    fn threads_are_added_up() {
        let count = || record_response(&labels("adders"), 200, 30_000);
        count();
        std::thread::spawn(count).join().unwrap();
        record_response(&labels("adders"), 404, 100_000_000);
        let page = render("v1.36.2");
        let series = "component=\"apiserver\",dry_run=\"\",group=\"measured.example.com\",resource=\"adders\",\
                      scope=\"resource\",subresource=\"\",verb=\"GET\",version=\"v1\"";
        for line in [
            format!("apiserver_request_total{{code=\"200\",{series}}} 2\n"),
            format!("apiserver_request_total{{code=\"404\",{series}}} 1\n"),
            format!("apiserver_request_duration_seconds_bucket{{{series},le=\"0.025\"}} 0\n"),
            format!("apiserver_request_duration_seconds_bucket{{{series},le=\"0.05\"}} 2\n"),
            format!("apiserver_request_duration_seconds_bucket{{{series},le=\"60\"}} 2\n"),
            format!("apiserver_request_duration_seconds_bucket{{{series},le=\"+Inf\"}} 3\n"),
            format!("apiserver_request_duration_seconds_sum{{{series}}} 100.06\n"),
            format!("apiserver_request_duration_seconds_bucket{{{series},le=\"0.0005\"}} 0\n"),
            format!(
                "apiserver_request_sli_duration_seconds_count{{{}}} 3\n",
                series.replace("dry_run=\"\",", "")
            ),
        ] {
            assert!(page.contains(&line), "{line} is missing in:\n{page}");
        }
        assert!(page.contains(
            "kubernetes_build_info{git_version=\"v1.36.2\",major=\"1\",minor=\"36\"} 1\n"
        ));
    }

    #[test]
    fn watches_are_counted_while_they_are_open() {
        let open = || {
            let page = render("");
            page.lines()
                .filter(|line| line.contains("longrunning") && line.contains("watched"))
                .filter(|line| line.ends_with(" 1"))
                .count()
        };
        let watch = Labels { verb: "WATCH", ..labels("watched") };
        let running = Running::watch(&watch);
        assert_eq!(open(), 1);
        drop(running);
        assert_eq!(open(), 0);
    }
}
