//! The load that an API server would put on etcd for the simulated cluster: optimistic transactions
//! on values of the objects' sizes, one watch per resource, and paged ranges. The watches of nodes
//! and controllers end at an API server's cache, so etcd does not see them.

use super::backend::{Backend, Source, Stream, WatchMessage};
use super::objects::{Objects, node_name, pod_name, service_name};
use super::recorder::Recorder;
use super::request::{List, Phase, Pod, Request, Watched};
use crate::limits;
use crate::load::etcd_client::{
    EtcdClient, LEASE_REVOKE, Pages, RANGE, TXN, header_revision, number_message, prefix_end,
};
use crate::load::grpc::{CallError, Endpoint, FrameReader, Method, frame};
use crate::load::wire::{self, Field, Fields, put_bytes, put_number, put_varint};
use bytes::Bytes;
use std::cell::{Cell, RefCell};
use std::collections::{HashMap, VecDeque};
use std::rc::Rc;
use time::OffsetDateTime;

/// kube-apiserver's default `--event-ttl`.
const EVENT_TTL_SECONDS: u64 = 3600;
/// The page size with which a watch cache is filled.
const CACHE_PAGE: u64 = 2_000;
/// What an API server adds to these objects: defaults, a UID and managed fields.
const SERVER_ADDED_BYTES: [(&str, usize); 3] = [("pods", 2_600), ("minions", 900), ("leases", 250)];
const DIRECTORIES: [&str; 5] = ["pods", "minions", "leases", "endpointslices", "events"];

pub(super) struct EtcdBackend {
    client: Rc<EtcdClient>,
    /// Ranges get their own connection, so that large pages do not delay writes in the client.
    reader: Rc<EtcdClient>,
    prefix: String,
    objects: Objects,
    /// The modification revision of each key, as an API server's cache knows it.
    revisions: RefCell<HashMap<String, u64>>,
    event_lease: Cell<u64>,
    recorder: Rc<Recorder>,
}

impl EtcdBackend {
    pub(super) fn new(
        endpoints: &[Endpoint],
        prefix: &str,
        objects: Objects,
        recorder: &Rc<Recorder>,
    ) -> Self {
        let client = || Rc::new(EtcdClient::new(endpoints, limits::SETUP_REQUEST_TIMEOUT));
        Self {
            client: client(),
            reader: client(),
            prefix: format!("{prefix}cluster/"),
            objects,
            revisions: RefCell::default(),
            event_lease: Cell::new(0),
            recorder: recorder.clone(),
        }
    }

    fn key(&self, directory: &str, name: &str) -> String {
        format!("{}{directory}/{}/{name}", self.prefix, self.objects.namespace)
    }

    /// Writes or deletes a key if its revision is the known one, and retries after a conflict.
    async fn update(
        &self,
        directory: &str,
        name: &str,
        value: Option<Vec<u8>>,
    ) -> Result<u64, CallError> {
        let (key, is_event) = (self.key(directory, name), directory == "events");
        let (mut change, mut operation, mut read) = (Vec::new(), Vec::new(), Vec::new());
        put_bytes(&mut change, 1, key.as_bytes());
        put_bytes(&mut read, 1, &change);
        let deletes = value.is_none();
        if let Some(mut value) = value {
            let added = SERVER_ADDED_BYTES.iter().find(|(known, _)| *known == directory);
            value.resize(value.len() + added.map_or(0, |(_, bytes)| *bytes), b' ');
            put_bytes(&mut change, 2, &value);
            put_number(&mut change, 3, if is_event { self.event_lease.get() } else { 0 });
        }
        put_bytes(&mut operation, if deletes { 3 } else { 2 }, &change);
        let mut expected = self.revisions.borrow().get(&key).copied().unwrap_or(0);
        for _ in 0..limits::CONFLICT_RETRIES_MAX {
            let (mut compare, mut request) = (Vec::new(), Vec::new());
            put_number(&mut compare, 2, 2); // target: the modification revision
            put_bytes(&mut compare, 3, key.as_bytes());
            put_varint(&mut compare, 6 << 3); // present even when 0, because it is a oneof
            put_varint(&mut compare, expected);
            put_bytes(&mut request, 1, &compare);
            put_bytes(&mut request, 2, &operation);
            put_bytes(&mut request, 3, &read);
            let response = wire::write_response(&self.client.call(TXN, &request).await?)?;
            if response.succeeded {
                match deletes || is_event {
                    true => self.revisions.borrow_mut().remove(&key),
                    false => self.revisions.borrow_mut().insert(key, response.revision as u64),
                };
                return Ok(response.revision as u64);
            }
            expected = response.current_revision.ok_or(wire::WireError)? as u64;
            self.recorder.count(|counts| counts.retries += 1);
        }
        Err(CallError::Conflicts(limits::CONFLICT_RETRIES_MAX))
    }

    async fn put_pod(&self, pod: Pod, phase: Option<Phase>) -> Result<u64, CallError> {
        let mut value = self.objects.pod(pod, true);
        value.extend(
            phase.map(|phase| self.objects.pod_status(pod, phase)).unwrap_or_default().bytes(),
        );
        self.update("pods", &pod_name(pod), Some(value)).await
    }

    async fn list(&self, list: List) -> Result<(), CallError> {
        let directory = if list == List::Nodes { "minions" } else { "pods" };
        let limit = if list == List::PodPage { limits::LIST_PAGE } else { CACHE_PAGE };
        let mut pages = Pages::of_prefix(&format!("{}{directory}/", self.prefix), limit);
        while pages.next(&self.reader).await?.is_some() && list != List::PodPage {}
        Ok(())
    }
}

impl Backend for EtcdBackend {
    type Session = u64;
    type Source = EtcdSource;

    async fn prepare(&self) -> Result<Vec<String>, CallError> {
        // The keys of an earlier run that was killed, or kept its data.
        self.clean_up(std::iter::empty()).await?;
        self.event_lease.set(self.client.grant(EVENT_TTL_SECONDS).await?);
        Ok(Vec::new())
    }

    fn session(&self, node: u64) -> Result<u64, String> {
        Ok(node)
    }

    fn identity(&self, _: &u64) -> &'static str {
        "behind one API server's connection"
    }

    async fn send(&self, &node: &u64, request: Request) -> Result<Option<u64>, CallError> {
        let (objects, name) = (&self.objects, node_name(node));
        let lease = || Some(objects.lease(node, "5b1c0f4e-8d0a-4a57-9f3e-2f6f0b7d9a11"));
        let (directory, name, value) = match request {
            Request::Register | Request::Deregister => {
                let (exists, now) = (request == Request::Register, OffsetDateTime::now_utc());
                let value = exists.then(|| objects.node(node, now.unix_timestamp()));
                self.update("minions", &name, value).await?;
                ("leases", name, lease().filter(|_| exists))
            }
            Request::RenewLease => ("leases", name, lease()),
            Request::NodeStatus(at) => ("minions", name, Some(objects.node(node, at))),
            Request::CreatePod(pod) | Request::CreateBoundPod(pod) | Request::Bind(pod) => {
                return self.put_pod(pod, None).await.map(Some);
            }
            Request::PodStatus(pod, phase) => {
                return self.put_pod(pod, Some(phase)).await.map(Some);
            }
            Request::EvictPod(pod) => {
                return self.put_pod(pod, Some(Phase::Running)).await.map(Some);
            }
            Request::RemovePod(pod) => ("pods", pod_name(pod), None),
            Request::Event(pod, reason) => {
                ("events", Objects::event_name(pod, reason), Some(objects.event(pod, reason)))
            }
            Request::UpdateSlice { service, generation } => {
                ("endpointslices", service_name(service), Some(objects.slice(service, generation)))
            }
            Request::GetPod(pod) => {
                let mut range = Vec::new();
                put_bytes(&mut range, 1, self.key("pods", &pod_name(pod)).as_bytes());
                return self.client.call(RANGE, &range).await.map(|_| None);
            }
            Request::List(list) => return self.list(list).await.map(|()| None),
        };
        self.update(directory, &name, value).await.map(Some)
    }

    fn node_watches(&self, _: &u64) -> Vec<(EtcdSource, Option<Watched>)> {
        Vec::new()
    }

    fn controller_watches(&self) -> Vec<(EtcdSource, Option<Watched>)> {
        let source = |directory| EtcdSource {
            client: self.reader.clone(),
            prefix: format!("{}{directory}/", self.prefix),
        };
        DIRECTORIES.into_iter().map(source).zip(Watched::ALL.map(Some)).collect()
    }

    async fn clean_up(&self, _: impl Iterator<Item = u64> + Clone) -> Result<(), CallError> {
        for directory in DIRECTORIES {
            self.client.delete_keys(&self.key(directory, ""), |_| true).await?;
        }
        if let lease @ 1.. = self.event_lease.take() {
            self.client.call(LEASE_REVOKE, &number_message(lease)).await?;
        }
        Ok(())
    }
}

pub(super) struct EtcdSource {
    client: Rc<EtcdClient>,
    prefix: String,
}

impl Source for EtcdSource {
    type Stream = EtcdStream;

    async fn list(&self, _: u64) -> Result<(u64, Option<EtcdStream>), CallError> {
        let mut pages = Pages::of_prefix(&self.prefix, CACHE_PAGE);
        while pages.next(&self.client).await?.is_some() {}
        Ok((pages.revision, None))
    }

    async fn watch(&self, revision: u64) -> Result<EtcdStream, CallError> {
        let (mut create, mut request) = (Vec::new(), Vec::new());
        put_bytes(&mut create, 1, self.prefix.as_bytes());
        put_bytes(&mut create, 2, &prefix_end(&self.prefix));
        put_number(&mut create, 3, revision + 1);
        put_number(&mut create, 4, 1); // progress notifications
        put_number(&mut create, 6, 1); // previous values
        put_bytes(&mut request, 1, &create);
        let channel = self.client.channel().await?;
        let (sender, reader) = channel.stream(Method::Watch, frame(&request)).await?;
        Ok(EtcdStream { reader, ready: VecDeque::new(), _sender: sender })
    }
}

pub(super) struct EtcdStream {
    reader: FrameReader,
    ready: VecDeque<WatchMessage>,
    /// Dropping it would end the call.
    _sender: h2::SendStream<Bytes>,
}

impl Stream for EtcdStream {
    async fn next(&mut self) -> Result<Option<WatchMessage>, CallError> {
        while self.ready.is_empty() {
            let response = match self.reader.next().await {
                Ok(Some(response)) => response,
                // etcd's client resumes a watch whose member became unavailable.
                Ok(None) | Err(CallError::Status { code: 14, .. }) => return Ok(None),
                Err(error) => return Err(error),
            };
            if wire::number(&response, 4)? != 0 {
                return Err(CallError::Protocol("the watch was compacted or cancelled"));
            }
            for field in Fields::of(&response) {
                if let (11, Field::Bytes(event)) = field? {
                    let pair = wire::message(event, 2)?.unwrap_or_default();
                    self.ready.push_back(WatchMessage::Event(wire::number(pair, 3)?));
                }
            }
            let is_created = wire::number(&response, 3)? != 0;
            if self.ready.is_empty() && !is_created {
                self.ready.push_back(WatchMessage::Bookmark(header_revision(&response)?));
            }
        }
        Ok(self.ready.pop_front())
    }
}
