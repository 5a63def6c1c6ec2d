//! A mock OpenTelemetry collector.

use std::sync::{Arc, Mutex};

use prost::Message;
use tokio::net::TcpListener;

use crate::mock::{Background, Outcome, Requests, Responses, serve_grpc};
use crate::wait::wait_for;

const EXPORT: &str = "/opentelemetry.proto.collector.trace.v1.TraceService/Export";

#[derive(Clone, PartialEq, Message)]
struct Export {
    #[prost(message, repeated, tag = "1")]
    resources: Vec<ResourceSpans>,
}

#[derive(Clone, PartialEq, Message)]
struct ResourceSpans {
    #[prost(message, optional, tag = "1")]
    resource: Option<Resource>,
    #[prost(message, repeated, tag = "2")]
    scopes: Vec<ScopeSpans>,
}

#[derive(Clone, PartialEq, Message)]
struct Resource {
    #[prost(message, repeated, tag = "1")]
    attributes: Vec<Attribute>,
}

#[derive(Clone, PartialEq, Message)]
struct ScopeSpans {
    #[prost(message, repeated, tag = "2")]
    spans: Vec<Span>,
}

/// A span. Its attributes include those of its service, and its export's headers as `header.NAME`.
#[derive(Clone, PartialEq, Message)]
pub struct Span {
    #[prost(bytes = "vec", tag = "1")]
    pub trace_id: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    pub id: Vec<u8>,
    #[prost(bytes = "vec", tag = "4")]
    pub parent_id: Vec<u8>,
    #[prost(string, tag = "5")]
    pub name: String,
    #[prost(fixed64, tag = "7")]
    pub start_ns: u64,
    #[prost(fixed64, tag = "8")]
    pub end_ns: u64,
    #[prost(message, repeated, tag = "9")]
    attributes: Vec<Attribute>,
}

#[derive(Clone, PartialEq, Message)]
struct Attribute {
    #[prost(string, tag = "1")]
    key: String,
    #[prost(message, optional, tag = "2")]
    value: Option<AttributeValue>,
}

#[derive(Clone, PartialEq, Message)]
struct AttributeValue {
    #[prost(string, optional, tag = "1")]
    text: Option<String>,
    #[prost(int64, optional, tag = "3")]
    integer: Option<i64>,
}

impl Span {
    /// An attribute as text; empty if there is none.
    pub fn attribute(&self, key: &str) -> String {
        let found = self.attributes.iter().find(|attribute| attribute.key == key);
        let value = found.and_then(|attribute| attribute.value.clone()).unwrap_or_default();
        value.text.or(value.integer.map(|number| number.to_string())).unwrap_or_default()
    }
}

/// A collector that runs until it is dropped.
pub struct Collector {
    pub port: u16,
    spans: Arc<Mutex<Vec<Span>>>,
    _thread: Background,
}

impl Collector {
    pub fn start() -> Collector {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
        let port = listener.local_addr().expect("bound").port();
        let spans = Arc::<Mutex<Vec<Span>>>::default();
        let received = spans.clone();
        let thread = Background::run(async move {
            listener.set_nonblocking(true)?;
            let listener = TcpListener::from_std(listener)?;
            loop {
                let stream = listener.accept().await?.0;
                let spans = received.clone();
                let call = move |requests, responses| export(requests, responses, spans.clone());
                tokio::spawn(serve_grpc(stream, EXPORT, call));
            }
        });
        Collector { port, spans, _thread: thread }
    }

    pub fn spans(&self) -> Vec<Span> {
        self.spans.lock().expect("no panic while held").clone()
    }

    /// Waits for a span that `matches`.
    #[track_caller]
    pub fn find(&self, matches: impl Fn(&Span) -> bool) -> Span {
        let names = || self.spans().into_iter().map(|span| span.name).collect::<Vec<_>>();
        wait_for("such a span", || {
            self.spans().into_iter().find(&matches).ok_or_else(|| names().join(", "))
        })
    }
}

async fn export(
    mut requests: Requests,
    mut responses: Responses,
    spans: Arc<Mutex<Vec<Span>>>,
) -> Outcome {
    let export: Export = requests.next().await?.ok_or("no request")?;
    for ResourceSpans { resource, scopes } in export.resources {
        let mut shared = resource.unwrap_or_default().attributes;
        shared.extend(requests.headers.iter().map(|(name, value)| Attribute {
            key: format!("header.{name}"),
            value: Some(AttributeValue {
                text: value.to_str().ok().map(str::to_owned),
                integer: None,
            }),
        }));
        for mut span in scopes.into_iter().flat_map(|scope| scope.spans) {
            span.attributes.extend(shared.clone());
            spans.lock().expect("no panic while held").push(span);
        }
    }
    responses.send(&())?;
    responses.finish()
}
