//! The queue of finished spans, and the task that sends them to a collector.

use std::collections::VecDeque;
use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;
use std::sync::Arc;

use bytes::Bytes;
use http::HeaderMap;
use http::uri::Authority;
use mainstay_request::{Lock, LockGuard};
use mainstay_runtime::timer;

use super::otlp::{self, ExportRequest, KeyValue, Resource, ResourceSpans, Scope, ScopeSpans};
use crate::client::{Calls, Tunnel};
use crate::grpc::Status;
use crate::limits::{
    SPAN_BATCH, SPAN_EXPORT_INTERVAL, SPAN_EXPORT_TIMEOUT, SPAN_FLUSH_TIMEOUT, SPAN_QUEUE,
};
use crate::metrics::{Counter, REGISTRY};

static SPANS: Counter<1> = Counter::new(
    &REGISTRY,
    "mainstay_tracing_spans_total",
    "Sampled spans by result: exported, failed, or dropped because the queue was full.",
    &["result"],
);

/// The address of an OTLP collector, which is reached over gRPC without TLS.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Collector {
    Tcp { host: String, port: u16 },
    Unix(PathBuf),
}

impl Collector {
    /// OTLP's default.
    pub const DEFAULT: &str = "localhost:4317";
}

impl FromStr for Collector {
    type Err = String;

    /// Reads a gRPC target name.
    fn from_str(text: &str) -> Result<Collector, String> {
        let invalid = || {
            format!(
                "{text:?} must be HOST:PORT, dns:///HOST:PORT, unix://PATH or unix-abstract:NAME"
            )
        };
        if let Some((scheme @ ("unix" | "unix-abstract"), rest)) = text.split_once(':') {
            return match (scheme, rest.strip_prefix("//").unwrap_or(rest)) {
                (_, "") => Err(invalid()),
                ("unix", path) => Ok(Collector::Unix(path.into())),
                (_, name) => Ok(Collector::Unix(format!("@{name}").into())),
            };
        }
        let address = ["dns:///", "dns://"].iter().find_map(|scheme| text.strip_prefix(scheme));
        let address: Authority = address.unwrap_or(text).parse().map_err(|_| invalid())?;
        let host = address.host().trim_matches(['[', ']']).to_owned();
        match address.port_u16() {
            _ if host.is_empty() || text.contains('@') => Err(invalid()),
            Some(port) => Ok(Collector::Tcp { host, port }),
            // gRPC's default.
            None if address.as_str() == address.host() => Ok(Collector::Tcp { host, port: 443 }),
            None => Err(invalid()),
        }
    }
}

impl fmt::Display for Collector {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Collector::Tcp { host, port } => write!(formatter, "{host} port {port}"),
            Collector::Unix(path) => path.display().fmt(formatter),
        }
    }
}

/// Collects the spans of one service from all cores.
#[derive(Debug)]
pub struct Tracer {
    collector: Collector,
    tunnel: Option<Arc<Tunnel>>,
    headers: HeaderMap,
    pub(super) rate_per_million: u32,
    resource: Resource,
    /// Encoded spans, oldest first.
    queue: Lock<VecDeque<Bytes>>,
}

impl Tracer {
    /// Samples `rate_per_million` of the traces that begin here. The collector comes with the headers that
    /// it needs, such as credentials. `instance` may be empty.
    pub fn new(
        (collector, headers): (Collector, HeaderMap),
        tunnel: Option<Arc<Tunnel>>,
        rate_per_million: u32,
        service: &str,
        instance: &str,
    ) -> Arc<Tracer> {
        let mut attributes = vec![KeyValue::text("service.name", service)];
        if !instance.is_empty() {
            attributes.push(KeyValue::text("service.instance.id", instance));
        }
        let resource = Resource { attributes };
        let queue = Lock::default();
        Arc::new(Tracer { collector, tunnel, headers, rate_per_million, resource, queue })
    }

    pub(super) fn queue(&self) -> LockGuard<'_, VecDeque<Bytes>> {
        self.queue.lock()
    }

    /// Never waits: a slow collector costs spans, and no request any time.
    pub(super) fn submit(&self, span: Bytes) {
        let mut queue = self.queue();
        if queue.len() < SPAN_QUEUE {
            return queue.push_back(span);
        }
        drop(queue);
        SPANS.add(["dropped"], 1);
    }

    /// Exports spans for ever. Run it on one core.
    pub async fn run(self: Arc<Tracer>) {
        let mut calls = self.connect();
        let mut was_failing = false;
        loop {
            timer::sleep(SPAN_EXPORT_INTERVAL).await;
            if self.queue().is_empty() {
                continue;
            }
            let result = self.export(&calls).await;
            if let Err(status) = &result {
                if !was_failing {
                    let collector = &self.collector;
                    let reason = &status.message;
                    tracing::warn!("spans are lost: the collector at {collector} fails: {reason}");
                }
                // Without pings, nothing else would notice a dead connection.
                calls = self.connect();
            }
            was_failing = result.is_err();
        }
    }

    /// Exports what is left, after serving has stopped.
    pub async fn flush(&self) {
        let calls = self.connect();
        let _exported = crate::request::call_timeout(SPAN_FLUSH_TIMEOUT, self.export(&calls)).await;
    }

    /// The connection is made by the first export.
    fn connect(&self) -> Calls {
        Calls::to_collector(&self.collector, self.tunnel.clone(), &self.headers)
    }

    /// Sends batches until the queue is empty or one fails.
    async fn export(&self, calls: &Calls) -> Result<(), Status> {
        while let Some(spans) = self.take_batch() {
            let count = spans.len() as u64;
            let name = "mainstay".to_owned();
            let version = env!("CARGO_PKG_VERSION").to_owned();
            let scope_spans = vec![ScopeSpans { scope: Some(Scope { name, version }), spans }];
            let resource = Some(self.resource.clone());
            let request =
                ExportRequest { resource_spans: vec![ResourceSpans { resource, scope_spans }] };
            let result = calls.unary::<()>(otlp::EXPORT, &request, SPAN_EXPORT_TIMEOUT).await;
            SPANS.add([if result.is_ok() { "exported" } else { "failed" }], count);
            result?;
        }
        Ok(())
    }

    fn take_batch(&self) -> Option<Vec<Bytes>> {
        let mut queue = self.queue();
        let count = queue.len().min(SPAN_BATCH);
        (count > 0).then(|| queue.drain(..count).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn collectors_are_named_as_in_grpc() {
        let tcp = |host: &str, port| Some(Collector::Tcp { host: host.to_owned(), port });
        for (text, expected) in [
            ("otel.example:4317", tcp("otel.example", 4317)),
            ("dns:///otel.example:1", tcp("otel.example", 1)),
            ("[::1]:1", tcp("::1", 1)),
            ("otel.example", tcp("otel.example", 443)),
            ("unix:///run/otel.sock", Some(Collector::Unix("/run/otel.sock".into()))),
            ("unix-abstract:otel", Some(Collector::Unix("@otel".into()))),
            ("http://otel.example:4317", None),
            ("otel.example:99999", None),
            ("otel.example :1", None),
            ("unix://", None),
            ("", None),
        ] {
            assert_eq!(text.parse().ok(), expected, "{text}");
        }
    }

    #[test]
    fn the_queue_is_bounded() {
        let tracer = Tracer::new(
            (Collector::Unix("unused".into()), Default::default()),
            None,
            0,
            "test",
            "",
        );
        (0..SPAN_QUEUE + 10).for_each(|_| tracer.submit(Bytes::new()));
        let sizes: Vec<_> = std::iter::from_fn(|| Some(tracer.take_batch()?.len())).collect();
        assert_eq!(sizes, [SPAN_BATCH; SPAN_QUEUE / SPAN_BATCH]);
    }
}
