//! OpenTelemetry tracing.
//!
//! A server begins a [`Span`] for a request and gives it to that request's scope. The request's
//! work then begins children without being passed anything. A span ends when its last clone
//! is dropped, and a sampled one then joins the queue of its [`Tracer`].

mod context;
mod export;
mod headers;
mod otlp;

use std::sync::Arc;
use std::time::UNIX_EPOCH;

use context::SpanContext;
pub use export::{Collector, Tracer};
pub use headers::headers_of_environment;
use http::{HeaderMap, Method, StatusCode, Uri};
use mainstay_request::Lock;
use mainstay_runtime::timer;
use otlp::KeyValue;
use prost::Message as _;

use crate::grpc::{Code, Status};
use crate::request;

pub(crate) fn random<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    aws_lc_rs::rand::fill(&mut bytes).expect("the system has random bytes");
    bytes
}

/// One operation of a trace.
#[derive(Clone)]
pub struct Span(Arc<Inner>);

struct Inner {
    tracer: Arc<Tracer>,
    context: SpanContext,
    begun_us: u64,
    /// `None` unless the trace is sampled.
    record: Option<Lock<otlp::Span>>,
}

impl Drop for Inner {
    fn drop(&mut self) {
        let Some(span) = self.record.take() else { return };
        let mut span = span.into_inner();
        let now = timer::wall_clock().duration_since(UNIX_EPOCH).unwrap_or_default();
        let took_us = timer::monotonic_us().saturating_sub(self.begun_us);
        span.end_unix_ns = u64::try_from(now.as_nanos()).unwrap_or(u64::MAX);
        span.start_unix_ns = span.end_unix_ns.saturating_sub(took_us.saturating_mul(1000));
        self.tracer.submit(span.encode_to_vec().into());
    }
}

impl Span {
    /// The span of a request that arrived at `begun_us`. Only a trusted client's trace is continued,
    /// because it then decides what is sampled. That of another is linked to a new one.
    pub fn server(
        tracer: &Arc<Tracer>,
        headers: &HeaderMap,
        is_trusted: bool,
        begun_us: u64,
        name: impl FnOnce() -> String,
    ) -> Span {
        let remote = SpanContext::read(headers);
        let (parent, linked) = if is_trusted { (remote, None) } else { (None, remote) };
        let span = Span::begin(tracer, parent.as_ref(), otlp::SERVER, begun_us, name);
        span.record(|record| {
            record.links.extend(linked.map(|linked| otlp::Link {
                trace_id: linked.trace_id.to_be_bytes().into(),
                span_id: linked.span_id.to_be_bytes().into(),
            }));
        });
        span
    }

    /// The span of a gRPC call that has just arrived.
    pub fn grpc_server(tracer: &Arc<Tracer>, path: &str, headers: &HeaderMap) -> Span {
        let name = || path.trim_start_matches('/').to_owned();
        let span = Span::server(tracer, headers, true, timer::monotonic_us(), name);
        span.describe_grpc(path);
        span
    }

    /// A part of the current span's work; `None` if there is no current span.
    pub fn child(name: impl FnOnce() -> String) -> Option<Span> {
        Span::below_current(otlp::INTERNAL, name)
    }

    /// The span of an outbound HTTP request, whose `headers` get its context.
    pub fn http_client(method: &Method, url: &Uri, headers: &mut HeaderMap) -> Option<Span> {
        let span = Span::below_current(otlp::CLIENT, || format!("HTTP {method}"))?;
        span.0.context.write(headers);
        if span.is_sampled() {
            // Without the user name and the query, which may hold credentials.
            span.set("http.request.method", method.as_str());
            span.set("server.address", url.host().unwrap_or_default());
            span.set("url.path", url.path());
        }
        Some(span)
    }

    /// The span of an outbound gRPC call.
    pub(crate) fn grpc_client(path: &str) -> Option<Span> {
        let span = Span::below_current(otlp::CLIENT, || path.trim_start_matches('/').to_owned())?;
        span.describe_grpc(path);
        Some(span)
    }

    fn below_current(kind: i32, name: impl FnOnce() -> String) -> Option<Span> {
        let Span(parent) = request::with_current(|request| request.span().cloned())??;
        Some(Span::begin(&parent.tracer, Some(&parent.context), kind, timer::monotonic_us(), name))
    }

    fn begin(
        tracer: &Arc<Tracer>,
        parent: Option<&SpanContext>,
        kind: i32,
        begun_us: u64,
        name: impl FnOnce() -> String,
    ) -> Span {
        let span_id = u64::from_le_bytes(random()).max(1);
        let context = match parent {
            Some(parent) => SpanContext { span_id, ..parent.clone() },
            None => {
                let trace_id = u128::from_le_bytes(random()).max(1);
                let is_sampled = context::is_sampled(trace_id, tracer.rate_per_million);
                SpanContext { trace_id, span_id, is_sampled, state: None }
            }
        };
        let record = context.is_sampled.then(|| {
            let state =
                context.state.as_ref().and_then(|state| str::from_utf8(state.as_bytes()).ok());
            Lock::new(otlp::Span {
                trace_id: context.trace_id.to_be_bytes().into(),
                span_id: span_id.to_be_bytes().into(),
                trace_state: state.unwrap_or_default().to_owned(),
                parent_span_id: parent.map_or(Vec::new(), |it| it.span_id.to_be_bytes().into()),
                name: otlp::truncated(&name()),
                kind,
                ..otlp::Span::default()
            })
        });
        Span(Arc::new(Inner { tracer: tracer.clone(), context, begun_us, record }))
    }

    fn record(&self, edit: impl FnOnce(&mut otlp::Span)) {
        if let Some(record) = &self.0.record {
            edit(&mut record.lock());
        }
    }

    fn describe_grpc(&self, path: &str) {
        let (service, method) = path.trim_start_matches('/').split_once('/').unwrap_or_default();
        self.set("rpc.system", "grpc");
        self.set("rpc.service", service);
        self.set("rpc.method", method);
    }

    /// Whether the span is exported. Otherwise it only passes its trace on.
    pub fn is_sampled(&self) -> bool {
        self.0.record.is_some()
    }

    pub(crate) fn propagate(&self, headers: &mut HeaderMap) {
        self.0.context.write(headers);
    }

    /// Makes this the span of the current request.
    pub fn enter(self) {
        request::with_current(|request| request.span.set(self));
    }

    /// Adds an attribute.
    pub fn set(&self, key: &str, value: &str) {
        self.record(|record| record.attributes.push(KeyValue::text(key, value)));
    }

    pub(crate) fn set_integer(&self, key: &str, value: i64) {
        self.record(|record| {
            record.attributes.push(KeyValue::new(key, otlp::Value::Integer(value)))
        });
    }

    /// Marks the operation as failed.
    pub(crate) fn fail(&self, reason: &dyn std::fmt::Display) {
        self.record(|record| {
            let message = otlp::truncated(&reason.to_string());
            record.status = Some(otlp::Status { message, code: otlp::STATUS_ERROR });
        });
    }

    /// Records the status of an HTTP response.
    pub fn set_http_status(&self, status: StatusCode) {
        self.set_integer("http.response.status_code", status.as_u16().into());
        if status.is_server_error() {
            self.fail(&status);
        }
    }

    /// Records the status of a gRPC response, if its head has one. Otherwise the call was accepted.
    pub fn set_grpc_response(&self, head: &HeaderMap) {
        if self.is_sampled() {
            self.set_grpc_status(Status::read_from(head).as_ref());
        }
    }

    pub(crate) fn set_grpc_status(&self, status: Option<&Status>) {
        self.set_integer("rpc.grpc.status_code", status.map_or(0, |status| status.code as i64));
        if let Some(status) = status.filter(|status| status.code != Code::Ok) {
            self.fail(&status.message);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use futures_util::FutureExt as _;

    use super::*;

    const PARENT: &str = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331";

    /// Serves a request that makes one call. Returns that call's `traceparent` and the queued spans.
    fn serve(rate: u32, flags: &str, is_trusted: bool) -> (String, Vec<otlp::Span>) {
        let tracer = Tracer::new(
            (Collector::Unix("unused".into()), Default::default()),
            None,
            rate,
            "test",
            "",
        );
        let mut incoming = HeaderMap::new();
        let mut outgoing = HeaderMap::new();
        incoming.insert("traceparent", format!("{PARENT}-{flags}").parse().unwrap());
        let scope = request::RequestScope::begin();
        let work = async {
            Span::server(&tracer, &incoming, is_trusted, 0, || "\u{e9}".repeat(9999)).enter();
            Span::http_client(&Method::POST, &Uri::default(), &mut outgoing).unwrap();
        };
        scope.run(pin!(work)).now_or_never().unwrap();
        assert!(Span::child(String::new).is_none(), "the span is current outside its scope");
        let spans =
            tracer.queue().drain(..).map(|span| otlp::Span::decode(span).unwrap()).collect();
        (outgoing["traceparent"].to_str().unwrap().to_owned(), spans)
    }

    #[test]
    fn a_trusted_client_decides_what_is_sampled() {
        let (passed_on, spans) = serve(0, "01", true);
        let [call, request] = &spans[..] else { panic!("{spans:?}") };
        assert_eq!(request.parent_span_id, 0xb7ad_6b71_6920_3331_u64.to_be_bytes());
        assert_eq!(call.parent_span_id, request.span_id);
        assert_eq!(request.name.len(), crate::limits::SPAN_TEXT_BYTES);
        let call = u64::from_be_bytes(call.span_id.clone().try_into().unwrap());
        assert_eq!(passed_on, format!("{}-{call:016x}-01", &PARENT[..35]));

        let (passed_on, spans) = serve(1_000_000, "00", true);
        assert!(spans.is_empty() && passed_on.ends_with("-00") && passed_on[..35] == PARENT[..35]);
    }

    #[test]
    fn the_trace_of_another_client_is_only_linked() {
        assert_eq!(serve(0, "01", false).1, []);
        let (passed_on, spans) = serve(1_000_000, "00", false);
        assert_ne!(passed_on[..35], PARENT[..35]);
        assert!(spans[1].parent_span_id.is_empty());
        assert_eq!(spans[1].links[0].span_id, 0xb7ad_6b71_6920_3331_u64.to_be_bytes());
    }
}
