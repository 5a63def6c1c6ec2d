//! The lists and watches of the simulated cluster's informers, as client-go sends them.

use super::backend::{Source, Stream, WatchMessage};
use super::layout::Object;
use super::objects::{Objects, node_name};
use super::pod_events::{PodEvent, PodState, Watcher, repeated};
use super::recorder::Recorder;
use crate::kube::client::{ApiRequest, Client};
use crate::kube::events::EventStream;
use crate::kube::protobuf;
use crate::kube::session::Session;
use crate::limits;
use crate::load::grpc::CallError;
use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::rc::Rc;
use std::time::Instant;
use tokio::sync::{Mutex, mpsc};

pub(super) const NO_VERSION: CallError =
    CallError::Protocol("no protobuf object with a resourceVersion");
pub(super) const PODS: &str = "/api/v1/pods";
/// The pods of real controllers.
pub(super) const USERS_PODS: &str = "/api/v1/pods?labelSelector=mainstay-bench%2Ftemplate";
pub(super) const NODES: &str = crate::kube::objects::NODES;
/// client-go ends a watch after one to two times this many seconds.
const WATCH_SECONDS: f64 = 300.0;
/// The same for a kubelet's watches of ConfigMaps and Secrets.
const REFERENCE_WATCH_SECONDS: f64 = 1800.0;

/// What all informers share.
pub(super) struct Sources {
    objects: Rc<Objects>,
    admin: Rc<Client>,
    recorder: Rc<Recorder>,
    /// Counts a repeated request.
    pub(super) retried: Box<dyn Fn()>,
    /// The server streams initial events (KEP-3157).
    pub(super) streams_lists: Cell<bool>,
    /// By collection.
    recent: RefCell<HashMap<&'static str, Rc<Mutex<RecentRevision>>>>,
    /// With real controllers. The receiver runs on the same thread, and waits for nothing else.
    pod_events: Option<mpsc::UnboundedSender<(Watcher, PodEvent)>>,
}

/// A collection's revision, and when it was read.
type RecentRevision = Option<(u64, Instant)>;

impl Sources {
    pub(super) fn new(
        objects: &Rc<Objects>,
        admin: &Rc<Client>,
        recorder: &Rc<Recorder>,
        pod_events: Option<mpsc::UnboundedSender<(Watcher, PodEvent)>>,
    ) -> Self {
        let counter = recorder.clone();
        Self {
            retried: Box::new(move || counter.count(|counts| counts.retries += 1)),
            objects: objects.clone(),
            admin: admin.clone(),
            recorder: recorder.clone(),
            streams_lists: Cell::new(!objects.layout.shape.plain_lists),
            recent: RefCell::default(),
            pod_events,
        }
    }

    /// A client's requests, repeated after `Retry-After`.
    pub(super) fn api<'a>(&'a self, client: &'a Client) -> Session<'a> {
        Session::retrying(client, &*self.retried)
    }

    /// The revision of a list of one object. `query` is empty or begins with `&`.
    pub(super) async fn revision(&self, collection: &str, query: &str) -> Result<u64, CallError> {
        let path = format!("{collection}?limit=1{query}");
        let list = self.admin.fetch(ApiRequest::get(&path), limits::SETUP_REQUEST_TIMEOUT).await?;
        Ok(protobuf::list_metadata(&list).ok_or(NO_VERSION)?.0)
    }

    async fn recent_revision(&self, collection: &'static str) -> Result<u64, CallError> {
        let recent = self.recent.borrow_mut().entry(collection).or_default().clone();
        let mut recent = recent.lock().await;
        if let Some((revision, at)) = *recent
            && at.elapsed() < limits::JOIN_REVISION_AGE_MAX
        {
            return Ok(revision);
        }
        Ok(recent.insert((self.revision(collection, "").await?, Instant::now())).0)
    }
}

/// What a watch selects. It is small, and builds its path when needed.
#[derive(Clone, Copy)]
pub(super) enum Scope {
    /// A collection's path, which may have selectors.
    All(&'static &'static str),
    PodsOf(u64),
    Node(u64),
    Reference(Object),
}

pub(super) struct KubeSource {
    pub(super) client: Rc<Client>,
    pub(super) shared: Rc<Sources>,
    pub(super) scope: Scope,
}

impl KubeSource {
    fn collection(&self) -> &'static str {
        match self.scope {
            Scope::All(path) => path.split_once('?').map_or(path, |(collection, _)| collection),
            Scope::PodsOf(_) => PODS,
            Scope::Node(_) => NODES,
            Scope::Reference(object) if object.kind().1 == "Secret" => "/api/v1/secrets",
            Scope::Reference(_) => "/api/v1/configmaps",
        }
    }

    fn path(&self, query: &str) -> String {
        let by = |path: &str, field: &str, value: &str| {
            format!("{path}?fieldSelector={field}%3D{value}&{query}")
        };
        match self.scope {
            Scope::All(path) if path.contains('?') => format!("{path}&{query}"),
            Scope::All(path) => format!("{path}?{query}"),
            Scope::PodsOf(node) => by(PODS, "spec.nodeName", &node_name(node)),
            Scope::Node(node) => by(NODES, "metadata.name", &node_name(node)),
            Scope::Reference(object) => {
                let (collection, name) = self.shared.objects.path(object);
                by(&collection, "metadata.name", &name)
            }
        }
    }

    fn api(&self) -> Session<'_> {
        self.shared.api(&self.client)
    }

    async fn open(&self, revision: u64, has_run: bool) -> Result<KubeStream, CallError> {
        let path = self.watch_path(&format!("resourceVersion={revision}"), has_run);
        let events = self.api().watch(&ApiRequest::get(&path)).await?;
        Ok(KubeStream { events, pods: self.pod_reader().map(Box::new) })
    }

    /// Present if someone acts on the contents of this source's events.
    fn pod_reader(&self) -> Option<PodReader> {
        let sender = self.shared.pod_events.clone()?;
        let watcher = match self.scope {
            Scope::PodsOf(node) => Watcher::Kubelet(node),
            Scope::All(&USERS_PODS) => Watcher::User,
            _ => return None,
        };
        Some(PodReader { watcher, objects: self.shared.objects.clone(), sender })
    }

    /// Lists in pages, passes on the pods, and returns the revision.
    async fn list_pods(&self, reader: &PodReader) -> Result<u64, CallError> {
        let mut pods = Vec::new();
        let mut token = String::new();
        loop {
            let path = self.path(&format!("limit={}&continue={token}", limits::LIST_PAGE));
            let page = self.api().call(&ApiRequest::get(&path)).await?;
            let items = repeated(protobuf::object(&page).ok_or(NO_VERSION)?, 2);
            pods.extend(items.filter_map(|pod| PodState::parse(pod, &reader.objects)));
            let (revision, next) = protobuf::list_metadata(&page).ok_or(NO_VERSION)?;
            if next.is_empty() {
                reader.send(PodEvent::Listed(pods));
                return Ok(revision);
            }
            next.clone_into(&mut token);
        }
    }

    /// A watch that `has_run` ends when one that is found running would.
    fn watch_path(&self, query: &str, has_run: bool) -> String {
        let recorder = &self.shared.recorder;
        let is_full = self.shared.objects.layout.shape.has_deployments();
        let shortest = match self.scope {
            Scope::Reference(_) if is_full => REFERENCE_WATCH_SECONDS,
            _ => WATCH_SECONDS,
        };
        let seconds = if has_run && is_full {
            remaining_seconds(shortest, [recorder.jitter(), recorder.jitter()])
        } else {
            (shortest * (1.0 + recorder.jitter())) as u64
        };
        // Typed clients repeat the timeout; the kubelet watches its pods without one.
        let timeout = match self.scope {
            Scope::PodsOf(_) => String::new(),
            _ => format!("&timeout={}m{}s", seconds / 60, seconds % 60),
        };
        self.path(&format!(
            "watch=true&allowWatchBookmarks=true{timeout}&timeoutSeconds={seconds}&{query}"
        ))
    }
}

/// The time that is left of a watch in a cluster that has run for long, from two random numbers of
/// 0 to 1. Long watches are more likely to be running, in proportion to their length. Watches that
/// start with these times end at the steady rate from the first second.
fn remaining_seconds(shortest: f64, [length, part]: [f64; 2]) -> u64 {
    ((shortest * (1.0 + 3.0 * length).sqrt() * part).ceil() as u64).max(1)
}

impl Source for KubeSource {
    type Stream = KubeStream;

    async fn join(&self) -> Result<(u64, KubeStream), CallError> {
        let revision = self.shared.recent_revision(self.collection()).await?;
        Ok((revision, self.open(revision, true).await?))
    }

    async fn list(&self, at_least: u64) -> Result<(u64, Option<KubeStream>), CallError> {
        if let Some(reader) = self.pod_reader() {
            return Ok((Box::pin(self.list_pods(&reader)).await?, None));
        }
        if !self.shared.streams_lists.get() {
            // Only an informer's first list asks for pages. A server ignores that at version 0.
            let path = self.path(&match at_least {
                0 => format!("limit={}&resourceVersion=0", limits::LIST_PAGE),
                _ => format!("resourceVersion={at_least}"),
            });
            let list = self.api().drain(&ApiRequest::get(&path)).await?;
            return Ok((protobuf::list_metadata(&list).ok_or(NO_VERSION)?.0, None));
        }
        let version = if at_least == 0 { String::new() } else { at_least.to_string() };
        let query = "sendInitialEvents=true&resourceVersionMatch=NotOlderThan&resourceVersion=";
        let path = self.watch_path(&[query, &version].concat(), false);
        let (bookmark, events) = self.api().stream_list(&ApiRequest::get(&path), |_| ()).await?;
        Ok((revision_of(&bookmark)?, Some(KubeStream { events, pods: None })))
    }

    async fn watch(&self, revision: u64) -> Result<KubeStream, CallError> {
        self.open(revision, false).await
    }
}

struct PodReader {
    watcher: Watcher,
    objects: Rc<Objects>,
    sender: mpsc::UnboundedSender<(Watcher, PodEvent)>,
}

impl PodReader {
    fn send(&self, event: PodEvent) {
        drop(self.sender.send((self.watcher, event))); // the phases may have ended
    }

    fn read(&self, kind: &[u8], document: &[u8]) {
        match protobuf::object(document).and_then(|pod| PodState::parse(pod, &self.objects)) {
            Some(state) if kind == b"DELETED" => self.send(PodEvent::Removed(state)),
            Some(state) => self.send(PodEvent::Changed(state)),
            None => {}
        }
    }
}

pub(super) struct KubeStream {
    events: EventStream,
    pods: Option<Box<PodReader>>,
}

impl Stream for KubeStream {
    async fn next(&mut self) -> Result<Option<WatchMessage>, CallError> {
        let Some(event) = self.events.next().await? else { return Ok(None) };
        let (kind, object) = protobuf::watch_event(&event).ok_or(NO_VERSION)?;
        if kind == b"ERROR" {
            self.events.checked_type(&event)?;
        }
        let revision = protobuf::resource_version(object).ok_or(NO_VERSION)?;
        self.pods.iter().for_each(|reader| reader.read(kind, object));
        Ok(Some(match kind {
            b"BOOKMARK" => WatchMessage::Bookmark(revision),
            _ => WatchMessage::Event(revision),
        }))
    }
}

fn revision_of(event: &[u8]) -> Result<u64, CallError> {
    let object = protobuf::watch_event(event).map(|(_, object)| object);
    object.and_then(protobuf::resource_version).ok_or(NO_VERSION)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn watches_end_at_the_steady_rate_until_their_successors_do() {
        let recorder = Recorder::new(1);
        let mut ends = [0; 601];
        for _ in 0..450_000 {
            ends[remaining_seconds(300.0, [recorder.jitter(), recorder.jitter()]) as usize] += 1;
        }
        // A watch lasts 450 s on average.
        assert!(ends[1..=300].iter().all(|count| (850..1150).contains(count)), "{ends:?}");
    }
}
