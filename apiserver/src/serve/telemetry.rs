//! OpenTelemetry tracing of both APIs.

use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;

use http::{Request, Response};
use mainstay_etcd::EtcdServer;
use mainstay_kube::config_file::{self, Shape};
use mainstay_kube::egress::{Egress, Selection};
use mainstay_net::trace::{Collector, Span, Tracer, headers_of_environment};
use mainstay_net::{BoxedBody, ConnectionInfo, RequestBody};

use crate::cli::tracing::sampling_rate;
use mainstay_net::host;

const FILE: Shape = Shape::Struct(&[
    ("apiVersion", Shape::String),
    ("kind", Shape::String),
    ("endpoint", Shape::String),
    ("samplingRatePerMillion", Shape::Number),
]);

/// Where OpenTelemetry's SDKs look for the collector's URL, in that order.
const VARIABLES: [&str; 2] = ["OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "OTEL_EXPORTER_OTLP_ENDPOINT"];

/// Tracing affects neither security nor data, and released versions start with any settings for it.
pub(super) fn unless_invalid(tracer: Result<Option<Arc<Tracer>>, String>) -> Option<Arc<Tracer>> {
    tracer.inspect_err(|reason| tracing::error!("{reason}; tracing is off")).ok()?
}

/// The tracer of the Kubernetes API, from a `TracingConfiguration`.
pub(super) fn kubernetes(
    file: Option<&Path>,
    egress: &Egress,
) -> Result<Option<Arc<Tracer>>, String> {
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
    let (tunnel, instance) = (egress.tunnel(Selection::ControlPlane), host::name());
    let (collector, instance) =
        ((collector, headers_of_environment()?), instance.unwrap_or_default());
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

/// Serves a gRPC call of the etcd API in a span, which ends with the response's body.
pub(super) async fn etcd_call(
    tracer: Arc<Tracer>,
    etcd: Rc<EtcdServer>,
    request: Request<RequestBody>,
    connection: Rc<ConnectionInfo>,
) -> Response<BoxedBody> {
    let span = Span::grpc_server(&tracer, request.uri().path(), request.headers());
    span.clone().enter();
    let response = etcd.handle(Box::new(request), connection).await;
    if !span.is_sampled() {
        return response;
    }
    span.set_grpc_response(response.headers());
    response.map(|body| body.with_guard(span))
}
