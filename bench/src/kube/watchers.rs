//! Watches beside the load: those that every kubelet holds, and watchers that measure how long an
//! event takes.

use super::client::{ApiRequest, Client};
use super::events::EventStream;
use super::objects;
use super::scope::Scope;
use super::session::Session;
use crate::claim::objects as claim;
use crate::load::grpc::{CallError, Endpoint};
use crate::load::runtime::within;
use crate::load::watch::MISSING;
use crate::load::worker::Context;
use http::HeaderValue;
use std::cell::Cell;
use std::rc::Rc;
use std::time::{Duration, Instant};

/// The text before the timestamp in the events of the built-in mixes.
pub(super) const STAMP_MARKER: &str = r#""stamp":""#;

/// The path of watch number `slot` of a node: its pods, itself, what every kubelet watches, then
/// ConfigMaps by name, as for those that its pods use.
#[must_use]
pub fn path(node: u64, slot: usize) -> String {
    node_watch_path(&Scope::default(), node, slot)
}

pub(super) fn node_watch_path(scope: &Scope, node: u64, slot: usize) -> String {
    let (name, namespace) = (scope.node_name(node), &scope.namespace);
    let watch = "watch=true&allowWatchBookmarks=true";
    match slot {
        0 => format!("/api/v1/pods?{watch}&fieldSelector=spec.nodeName%3D{name}"),
        1 => format!("/api/v1/nodes?{watch}&fieldSelector=metadata.name%3D{name}"),
        2 => format!("/api/v1/services?{watch}"),
        3 => format!("/apis/node.k8s.io/v1/runtimeclasses?{watch}"),
        4 => format!("/apis/storage.k8s.io/v1/csidrivers?{watch}"),
        slot => format!(
            "/api/v1/namespaces/{namespace}/configmaps?{watch}&fieldSelector=metadata.name%3Dof-pod-{slot}"
        ),
    }
}

/// The current resource version of a collection.
pub(crate) async fn current_version(
    client: &Client,
    collection: &str,
    timeout: Duration,
) -> Result<String, CallError> {
    let list =
        client.fetch_json(ApiRequest::get(&format!("{collection}?limit=1")), timeout).await?;
    let version = list["metadata"]["resourceVersion"].as_str().map(str::to_owned);
    version.ok_or(CallError::Protocol("a list without a resourceVersion"))
}

/// A watch that is open.
pub struct Watch {
    events: EventStream,
    endpoint: Endpoint,
    /// The text before the timestamp in each measured event.
    stamp_marker: &'static [u8],
    received: Rc<Cell<u64>>,
}

impl Watch {
    /// Opens a watch.
    ///
    /// # Errors
    /// When it is refused or does not begin in time.
    pub async fn open(client: &Client, path: &str, timeout: Duration) -> Result<Self, CallError> {
        Self::open_as(client, path, None, timeout).await
    }

    async fn open_as(
        client: &Client,
        path: &str,
        accept: Option<HeaderValue>,
        timeout: Duration,
    ) -> Result<Self, CallError> {
        let request = ApiRequest { accept, ..ApiRequest::get(path) };
        let events = within(timeout, Session::retrying(client, &|| ()).watch(&request)).await?;
        let endpoint = client.link().endpoint().clone();
        Ok(Self {
            events,
            endpoint,
            stamp_marker: STAMP_MARKER.as_bytes(),
            received: Rc::default(),
        })
    }

    /// Opens a watch of a collection that skips the existing objects.
    pub(crate) async fn from_now(
        client: &Client,
        collection: &str,
        field_selector: &str,
        accept: HeaderValue,
        timeout: Duration,
    ) -> Result<Self, CallError> {
        let revision = current_version(client, collection, timeout).await?;
        let mut path = format!("{collection}?watch=true&resourceVersion={revision}");
        if !field_selector.is_empty() {
            path += &format!("&fieldSelector={}", objects::query_value(field_selector));
        }
        Self::open_as(client, &path, Some(accept), timeout).await
    }

    /// Sets the text that precedes the timestamp in each event.
    pub(crate) fn with_stamp_marker(self, stamp_marker: &'static [u8]) -> Self {
        Self { stamp_marker, ..self }
    }

    /// Makes it one of several watches that together receive each event once.
    pub(crate) fn counting_in(self, received: &Rc<Cell<u64>>) -> Self {
        Self { received: received.clone(), ..self }
    }

    /// Reads and discards events; the watch exists to load the server. Its end counts as a failure,
    /// because the server would then have less work than the mix specifies.
    pub async fn idle(mut self, context: Rc<Context>) {
        while let Ok(Some(_)) = self.events.next().await {}
        context.failure(&self.endpoint, "a watch ended");
    }

    /// Records how long each event took from when its write was due, until the run ends.
    pub async fn measure(mut self, context: Rc<Context>) {
        let marker = memchr::memmem::Finder::new(self.stamp_marker);
        let failure = loop {
            let event = match self.events.next().await {
                Ok(Some(event)) => event,
                Ok(None) => break "a watch ended".to_owned(),
                Err(error) => break error.to_string(),
            };
            let now = Instant::now();
            let stamp = marker.find(&event).and_then(|at| {
                let digits =
                    event.get(at + self.stamp_marker.len()..)?.get(..objects::STAMP_DIGITS)?;
                std::str::from_utf8(digits).ok()?.parse().ok()
            });
            if stamp.is_none() && memchr::memmem::find(&event, claim::NAME.as_bytes()).is_some() {
                continue; // the generator's own Lease, among those of the load
            }
            self.received.set(self.received.get() + 1);
            match stamp {
                Some(stamp) => {
                    let due = context.start() + Duration::from_nanos(stamp);
                    context.success(&self.endpoint, now.saturating_duration_since(due));
                }
                None => context.failure(&self.endpoint, "an event without a stamp"),
            }
        };
        context.failure(&self.endpoint, &failure);
    }
}

/// Runs `clients` while `watches` measure the events of their writes. Then waits for the event of
/// every acknowledged write, and counts those that do not arrive as failures.
pub(crate) async fn run_measured(
    context: &Rc<Context>,
    watches: Vec<Watch>,
    clients: impl Iterator<Item = impl Future<Output = ()> + 'static>,
) {
    let groups = watches.chunk_by(|one, other| Rc::ptr_eq(&one.received, &other.received));
    // Of several watches with one count, it is not known which one lacks an event.
    let count = |group: &[Watch]| {
        (group[0].received.clone(), (group.len() == 1).then(|| group[0].endpoint.clone()))
    };
    let counts: Vec<_> = groups.map(count).collect();
    let mut measuring = tokio::task::JoinSet::new();
    for watch in watches {
        measuring.spawn_local(watch.measure(context.clone()));
    }
    context.run_clients(clients).await;
    let missing = |received: &Cell<u64>| {
        context.shared().puts_expected.borrow().unwrap_or(0).saturating_sub(received.get())
    };
    let deadline = Instant::now() + context.shared().plan.request_timeout;
    while counts.iter().any(|(received, _)| missing(received) > 0)
        && Instant::now() < deadline
        && !measuring.is_empty()
    {
        tokio::time::sleep(Duration::from_millis(5)).await;
        while let Some(joined) = measuring.try_join_next() {
            joined.expect("a measurement does not panic");
        }
    }
    for (received, endpoint) in &counts {
        context.failures(endpoint.as_ref(), MISSING, missing(received));
    }
}

/// Records a completed request. It counts as an operation unless watch events are measured; then
/// `causes_event` makes every watcher expect one more.
pub(crate) fn record(
    context: &Context,
    endpoint: &Endpoint,
    part: &'static str,
    intended: Instant,
    causes_event: bool,
) {
    let latency = intended.elapsed();
    let measures_events = context.shared().plan.kind.measures_events();
    context.recorder().with(|metrics| {
        metrics.part(part, latency);
        metrics.puts += u64::from(measures_events);
    });
    if !measures_events {
        context.success(endpoint, latency);
    }
    if measures_events && causes_event {
        context.shared().puts_expected.send_modify(|count| *count.get_or_insert(0) += 1);
    }
}
