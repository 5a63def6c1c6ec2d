//! OpenTelemetry tracing of the Kubernetes API.

use std::path::Path;
use std::sync::Arc;

use mainstay_kube_base::config_file::{self, Shape};
use mainstay_kube_base::egress::{Egress, Selection};
use mainstay_net::host;
use mainstay_net::trace::{Collector, Tracer, headers_of_environment};

use crate::tracing::sampling_rate;

const FILE: Shape = Shape::Struct(&[
    ("apiVersion", Shape::String),
    ("kind", Shape::String),
    ("endpoint", Shape::String),
    ("samplingRatePerMillion", Shape::Number),
]);

/// Where OpenTelemetry's SDKs look for the collector's URL, in that order.
const VARIABLES: [&str; 2] = ["OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "OTEL_EXPORTER_OTLP_ENDPOINT"];

/// The tracer of the Kubernetes API, from a `TracingConfiguration`.
pub(super) fn tracer(file: Option<&Path>, egress: &Egress) -> Result<Option<Arc<Tracer>>, String> {
    let Some(file) = file else { return Ok(None) };
    let refuse = |reason: String| format!("--tracing-config-file: {reason}");
    let invalid =
        |field: &str, reason: &str| refuse(format!("{}: {field}: {reason}", file.display()));
    let document = config_file::read(file, FILE).map_err(refuse)?;
    // kube-apiserver does not require it.
    if document["kind"].as_str().is_some_and(|kind| kind != "TracingConfiguration") {
        return Err(invalid("kind", "must be TracingConfiguration"));
    }
    let rate = document.get("samplingRatePerMillion").map_or(Some(0), |rate| rate.as_i64());
    let rate = sampling_rate(rate).map_err(|reason| invalid("samplingRatePerMillion", reason))?;
    let collector = match document["endpoint"].as_str() {
        Some(endpoint) => endpoint.parse().map_err(|it: String| invalid("endpoint", &it))?,
        None => default_collector().map_err(refuse)?,
    };
    let tunnel = egress.tunnel(Selection::ControlPlane);
    let instance = host::name();
    let collector = (collector, headers_of_environment()?);
    let instance = instance.unwrap_or_default();
    Ok(Some(Tracer::new(collector, tunnel, rate, "apiserver", &instance)))
}

fn default_collector() -> Result<Collector, String> {
    let read = |name| Some((name, std::env::var(name).ok().filter(|url| !url.is_empty())?));
    let Some((name, url)) = VARIABLES.into_iter().find_map(read) else {
        return Collector::DEFAULT.parse();
    };
    let address = url.strip_prefix("http://").unwrap_or(&url).trim_end_matches('/');
    address.parse().map_err(|reason| format!("{name}: {reason}"))
}
