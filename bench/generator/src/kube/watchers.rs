//! Watches beside the load: those that every kubelet holds, and watchers that measure how long an
//! event takes.

use super::client::{ApiRequest, Client};
use super::events::EventStream;
use super::objects;
use super::scope::Scope;
use super::session::Session;
use crate::claim::objects as claim;
use crate::limits;
use crate::load::grpc::{CallError, Endpoint};
use crate::load::recorder::{ENDED, MISSING};
use crate::load::runtime::within;
use crate::load::watch::Sequence;
use crate::load::worker::Context;
use http::HeaderValue;
use std::cell::Cell;
use std::rc::Rc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// The text before the timestamp in the events of the built-in mixes.
pub(super) const STAMP_MARKER: &str = r#""stamp":""#;

pub(super) fn node_watch_path(scope: &Scope, node: u64, slot: usize) -> String {
    let name = scope.node_name(node);
    let namespace = &scope.namespace;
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
pub(crate) struct Watch {
    events: EventStream,
    endpoint: Endpoint,
    /// The text before the timestamp in each measured event.
    stamp_marker: &'static [u8],
    /// The stamp of the start of the run.
    origin_ns: u64,
    /// How the names of the load's objects begin, if the watch has others too.
    name_prefix: Option<String>,
    received: Rc<Cell<u64>>,
    sequence: Sequence,
}

/// Why a load holds a watch.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Purpose {
    /// Its events are the operations.
    Measured,
    /// It must receive every write of a Lease.
    Leases,
    /// It only loads the server.
    Idle,
}

impl Watch {
    /// Opens a watch.
    ///
    /// # Errors
    /// When it is refused or does not begin in time.
    pub(crate) async fn open(
        client: &Client,
        path: &str,
        timeout: Duration,
    ) -> Result<Self, CallError> {
        Self::open_as(client, path, None, timeout).await
    }

    async fn open_as(
        client: &Client,
        path: &str,
        accept: Option<HeaderValue>,
        timeout: Duration,
    ) -> Result<Self, CallError> {
        // The server's own timeout could end it during a long run.
        let path = if path.contains("timeoutSeconds=") {
            path.to_owned()
        } else {
            format!("{path}&timeoutSeconds={}", 3 * limits::DURATION_MAX.as_secs())
        };
        let request = ApiRequest { accept, ..ApiRequest::get(&path) };
        let events = within(timeout, Session::retrying(client, &|| ()).watch(&request)).await?;
        let endpoint = client.link().endpoint().clone();
        Ok(Self {
            events,
            endpoint,
            stamp_marker: STAMP_MARKER.as_bytes(),
            origin_ns: 0,
            name_prefix: None,
            received: Rc::default(),
            sequence: Sequence::default(),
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

    /// Sets the text that precedes the timestamp in each event, and the timestamp of the run's start.
    pub(crate) fn with_stamps(self, stamp_marker: &'static [u8], origin_ns: u64) -> Self {
        Self { stamp_marker, origin_ns, ..self }
    }

    /// Ignores the objects whose names do not have this prefix.
    pub(crate) fn of_names(self, name_prefix: Option<String>) -> Self {
        Self { name_prefix, ..self }
    }

    /// Makes it one of several watches that together receive each event once.
    pub(crate) fn counting_in(self, received: &Rc<Cell<u64>>) -> Self {
        Self { received: received.clone(), ..self }
    }

    /// Checks and counts events until the watch ends, and returns why it did.
    async fn read(&mut self, context: &Context, purpose: Purpose) -> String {
        let [marker, own_lease] =
            [self.stamp_marker, claim::NAME.as_bytes()].map(memchr::memmem::Finder::new);
        let own_name = self.name_prefix.as_ref().map(memchr::memmem::Finder::new);
        loop {
            let event = match self.events.next().await {
                Ok(Some(event)) => event,
                Ok(None) => return ENDED.to_owned(),
                Err(error) => return format!("{ENDED}: {error}"),
            };
            let now = Instant::now();
            match self.events.checked_type(&event) {
                Err(error) => return format!("{ENDED}: {error}"),
                // The other watches begin with the existing objects, in any order.
                Ok(kind) if purpose != Purpose::Measured && kind != b"MODIFIED" => continue,
                Ok(_) if own_name.as_ref().is_some_and(|name| name.find(&event).is_none()) => {
                    continue;
                }
                Ok(_) => {}
            }
            let stamp = marker.find(&event).and_then(|at| {
                let digits =
                    event.get(at + self.stamp_marker.len()..)?.get(..objects::STAMP_DIGITS)?;
                std::str::from_utf8(digits).ok()?.parse::<u64>().ok()
            });
            if stamp.is_none() && own_lease.find(&event).is_some() {
                continue; // the generator's own Lease, among those of the load
            }
            let revision =
                self.events.revision(&event).ok_or("an event without a resource version");
            if let Err(kind) = revision.and_then(|revision| self.sequence.accept(revision)) {
                context.failure(&self.endpoint, kind);
                continue;
            }
            self.received.set(self.received.get() + 1);
            match stamp {
                _ if purpose != Purpose::Measured => {}
                Some(stamp) => {
                    let due = context.start()
                        + Duration::from_nanos(stamp.saturating_sub(self.origin_ns));
                    context.success(&self.endpoint, now.saturating_duration_since(due));
                }
                None => context.failure(&self.endpoint, "an event without a stamp"),
            }
        }
    }
}

/// Runs `clients` while `watches` receive the events of their writes. Then waits for the event of
/// every acknowledged write, and counts those that do not arrive as failures.
pub(crate) async fn run_measured(
    context: &Rc<Context>,
    watches: Vec<(Purpose, Watch)>,
    lease_writes: &AtomicU64,
    clients: impl Iterator<Item = impl Future<Output = ()> + 'static>,
) {
    let groups =
        watches.chunk_by(|(_, one), (_, other)| Rc::ptr_eq(&one.received, &other.received));
    // Of several watches with one count, it is not known which one lacks an event.
    let count = |group: &[(Purpose, Watch)]| {
        let (purpose, first) = &group[0];
        (*purpose != Purpose::Idle).then(|| {
            (*purpose, first.received.clone(), (group.len() == 1).then(|| first.endpoint.clone()))
        })
    };
    let counts: Vec<_> = groups.filter_map(count).collect();
    let mut reading = tokio::task::JoinSet::new();
    for (purpose, mut watch) in watches {
        let context = context.clone();
        reading.spawn_local(async move { (watch.read(&context, purpose).await, watch.endpoint) });
    }
    context.run_clients(clients).await;
    let deadline = Instant::now() + context.shared().plan.request_timeout;
    loop {
        while let Some(joined) = reading.try_join_next() {
            let (failure, endpoint) = joined.expect("a watch does not panic");
            context.failure(&endpoint, &failure);
        }
        // Each count is read once, because other threads may still write.
        let leases = lease_writes.load(Ordering::Relaxed);
        let puts = context.shared().puts_expected.borrow().unwrap_or(0);
        let missing = counts.iter().map(|(purpose, received, endpoint)| {
            let expected = if *purpose == Purpose::Leases { leases } else { puts };
            (endpoint.as_ref(), expected.saturating_sub(received.get()))
        });
        if missing.clone().all(|(_, count)| count == 0)
            || Instant::now() >= deadline
            || reading.is_empty()
        {
            return missing
                .for_each(|(endpoint, count)| context.failures(endpoint, MISSING, count));
        }
        tokio::time::sleep(Duration::from_millis(5)).await;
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
    if measures_events {
        context.beside_watchers(endpoint, part, latency);
    } else {
        context.recorder().with(|metrics| metrics.part(part, latency));
        context.success(endpoint, latency);
    }
    if measures_events && causes_event {
        context.shared().puts_expected.send_modify(|count| *count.get_or_insert(0) += 1);
    }
}
