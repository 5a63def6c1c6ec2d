//! The simulated cluster: its nodes, their heartbeats, and how a request is measured.

use super::backend::Backend;
use super::informer::{Informer, SharedTopic};
use super::layout::{Layout, Pod};
use super::objects::Objects;
use super::recorder::Recorder;
use super::request::{Change, Request, Watched};
use super::result::Class;
use crate::kube::client::tolerate;
use crate::limits;
use crate::load::grpc::CallError;
use crate::load::runtime::within;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::{Duration, Instant, SystemTime};

/// One shard of a simulated cluster.
pub(super) struct Simulation<B: Backend> {
    pub(super) backend: B,
    pub(super) recorder: Rc<Recorder>,
    pub(super) objects: Rc<Objects>,
    /// The timeout of requests for one object, and of lists.
    pub(super) timeouts: [Duration; 2],
    pub(super) nodes: RefCell<Vec<Rc<Node<B>>>>,
    pub(super) controllers: RefCell<Vec<Informer>>,
    /// The cluster-wide topics, indexed by [`Watched`].
    pub(super) topics: [Rc<SharedTopic>; Watched::ALL.len()],
    /// Numbers pods and updates.
    serial: Cell<u64>,
    /// The measuring window has ended: operations on pods only finish what they must.
    pub(super) is_draining: Cell<bool>,
}

pub(super) struct Node<B: Backend> {
    pub(super) number: u64,
    pub(super) session: B::Session,
    /// These two take the slots in turn.
    pub(super) replacements: Cell<u64>,
    token_renewals: Cell<u64>,
    /// The Unix time of its last status heartbeat.
    heartbeat: Cell<i64>,
    /// When a renewal of its Lease was last acknowledged.
    pub(super) renewed: Cell<Option<Instant>>,
    /// Its latest attempt to renew has failed.
    pub(super) is_overdue: Cell<bool>,
    /// Held while a pod is replaced, so that no two replacements take the same one.
    pub(super) replacing: tokio::sync::Mutex<()>,
    /// Its own pods and its own Node, indexed by [`Watched`].
    pub(super) topics: [Rc<SharedTopic>; 2],
    pub(super) informers: RefCell<Vec<Informer>>,
}

impl<B: Backend> Node<B> {
    /// `random`, from 0 to 1, chooses the slots that are taken first.
    pub(super) fn new(number: u64, session: B::Session, random: f64) -> Self {
        Self {
            number,
            session,
            replacements: Cell::new((random * 1e6) as u64),
            token_renewals: Cell::new((random * 1e9) as u64),
            heartbeat: Cell::new(0),
            renewed: Cell::new(None),
            is_overdue: Cell::new(false),
            replacing: tokio::sync::Mutex::new(()),
            topics: [Watched::Pods, Watched::Nodes].map(SharedTopic::new),
            informers: RefCell::default(),
        }
    }
}

fn unix_seconds() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs()
}

impl<B: Backend> Simulation<B> {
    pub(super) fn new(
        backend: B,
        recorder: Rc<Recorder>,
        objects: Rc<Objects>,
        timeouts: [Duration; 2],
    ) -> Rc<Self> {
        Rc::new(Self {
            backend,
            recorder,
            objects,
            timeouts,
            nodes: RefCell::default(),
            controllers: RefCell::default(),
            topics: Watched::ALL.map(SharedTopic::new),
            serial: Cell::new(0),
            is_draining: Cell::new(false),
        })
    }

    pub(super) fn layout(&self) -> &Layout {
        &self.objects.layout
    }

    pub(super) fn next_serial(&self) -> u64 {
        self.serial.set(self.serial.get() + 1);
        self.serial.get()
    }

    /// Continues well after an earlier run that `used` a serial: its Events may have later ones.
    pub(super) fn skip_serials(&self, used: u64) {
        self.serial.set(self.serial.get().max(used + (1 << 24)));
    }

    /// Makes an update differ from all earlier ones.
    pub(super) fn next_change(&self) -> Change {
        Change { serial: self.next_serial(), leaving: None }
    }

    /// The node of this number, once the setup has sorted them.
    pub(super) fn node(&self, number: u64) -> Option<Rc<Node<B>>> {
        let nodes = self.nodes.borrow();
        Some(nodes[nodes.binary_search_by_key(&number, |node| node.number).ok()?].clone())
    }

    /// The pod whose turn it is.
    pub(super) fn take_turn(&self, node: &Node<B>, turns: &Cell<u64>) -> Pod {
        let slot = turns.replace(turns.get() + 1) % self.layout().shape.pods_per_node;
        self.layout().running(node.number, slot)
    }

    /// Makes every informer start over with a list, as after the loss of a watch cache.
    pub(super) fn relist(&self) {
        let restart = |informers: &RefCell<Vec<Informer>>, watches: Vec<(B::Source, _)>| {
            for (informer, (source, _)) in informers.borrow_mut().iter_mut().zip(watches) {
                *informer =
                    Informer::start(source, informer.subscription.take(), &self.recorder, None);
            }
        };
        restart(&self.controllers, self.backend.controller_watches());
        for node in self.nodes.borrow().iter() {
            restart(&node.informers, self.backend.node_watches(&node.session));
        }
    }

    pub(super) fn watch_count(&self) -> u64 {
        let of_nodes: usize =
            self.nodes.borrow().iter().map(|node| node.informers.borrow().len()).sum();
        (of_nodes + self.controllers.borrow().len()) as u64
    }

    pub(super) fn topics(&self) -> Vec<Rc<SharedTopic>> {
        let nodes = self.nodes.borrow();
        self.topics.iter().chain(nodes.iter().flat_map(|node| &node.topics)).cloned().collect()
    }

    /// Sends a measured request, and expects the watch events of a write.
    pub(super) async fn send(
        &self,
        node: &Node<B>,
        request: Request,
        due: Instant,
    ) -> Result<Option<u64>, CallError> {
        let result = self.attempt(node, request, due, None).await;
        if request == Request::RenewLease {
            // Before its first renewal, a node counts as one that has kept its schedule.
            let scheduled = due.checked_sub(self.layout().shape.lease_interval).unwrap_or(due);
            let last = node.renewed.get().unwrap_or(scheduled);
            let now = Instant::now();
            self.recorder.lease_gap(last..now);
            node.renewed.set(Some(if result.is_ok() { now } else { last }));
            node.is_overdue.set(result.is_err());
        }
        if let Ok(Some(revision)) = result {
            self.expect_events(node, request, revision, due);
        }
        result
    }

    /// Sends a request once, and records it. A refusal with the status `tolerated` is a success.
    async fn attempt(
        &self,
        node: &Node<B>,
        request: Request,
        due: Instant,
        tolerated: Option<u16>,
    ) -> Result<Option<u64>, CallError> {
        let timeout = self.timeouts[usize::from(request.row().1 == Class::List)];
        let sender = self.backend.sender(&node.session, request);
        let sent = within(timeout, self.backend.send_by(&sender, &node.session, request)).await;
        let result = tolerate(tolerated.as_slice(), sent).map(Option::flatten);
        self.recorder.request(self.backend.endpoint(&sender), request.row(), due, &result);
        result
    }

    /// Sends a request that a pod or a Deployment cannot do without. In the load test it is repeated,
    /// as controllers and kubelets do, until it succeeds, its object is gone or the window ends.
    ///
    /// A repeated request has no revision and expects no event, because an earlier attempt may have
    /// made the write.
    pub(super) async fn send_required(
        &self,
        node: &Node<B>,
        request: Request,
        due: Instant,
    ) -> Result<Option<u64>, CallError> {
        let mut result = Box::pin(self.send(node, request, due)).await;
        let mut backoff = limits::RETRY_BACKOFF_FIRST;
        while self.layout().shape.is_load_test()
            && !self.is_draining.get()
            && let Err(error) = &result
            && !Box::pin(self.is_gone(node, request, error)).await
        {
            tokio::time::sleep(backoff).await;
            backoff = (backoff * 2).min(limits::RETRY_BACKOFF_MAX);
            let again = self.attempt(node, request, Instant::now(), request.status_if_done());
            result = Box::pin(again).await.map(|_| None);
        }
        result
    }

    /// Whether a request failed because its object no longer exists.
    async fn is_gone(&self, node: &Node<B>, request: Request, error: &CallError) -> bool {
        let is_not_found =
            |error: &CallError| matches!(error, CallError::Refused { status: 404, .. });
        match (error, request.authorizing_pod()) {
            // The Node authorizer does not tell a kubelet that, so another user asks.
            (CallError::Refused { status: 403, .. }, Some(pod)) => {
                let read = self.backend.send(&node.session, Request::GetDependent(pod));
                within(self.timeouts[0], read).await.is_err_and(|error| is_not_found(&error))
            }
            _ => is_not_found(error),
        }
    }

    /// Sends a request whose failure stops nothing, unless the window has ended.
    pub(super) async fn send_optional(&self, node: &Node<B>, request: Request) {
        if !self.is_draining.get() {
            drop(Box::pin(self.send(node, request, Instant::now())).await);
        }
    }

    pub(super) fn expect_events(
        &self,
        node: &Node<B>,
        request: Request,
        revision: u64,
        due: Instant,
    ) {
        let Some((watched, reaches_node)) = request.writes() else { return };
        self.topics[watched as usize].acknowledge(revision, due, &self.recorder);
        if reaches_node {
            node.topics[watched as usize].acknowledge(revision, due, &self.recorder);
        }
    }

    /// A status heartbeat. Times have whole seconds, and an unchanged one would not be written.
    pub(super) fn node_status(node: &Node<B>) -> Request {
        node.heartbeat.set((node.heartbeat.get() + 1).max(unix_seconds() as i64));
        Request::NodeStatus(node.heartbeat.get())
    }

    /// Renews the node's Lease. Like a kubelet, the node retries after a failure, here until its
    /// next renewal is due or the window ends. Each attempt is measured as a request.
    pub(super) async fn renew_lease(&self, node: &Node<B>, mut due: Instant, end: Instant) {
        let deadline = end.min(due + self.layout().shape.lease_interval);
        let mut backoff = limits::RETRY_BACKOFF_FIRST;
        while self.send(node, Request::RenewLease, due).await.is_err() {
            due = Instant::now() + backoff;
            if due >= deadline {
                return;
            }
            tokio::time::sleep_until(due.into()).await;
            backoff *= 2;
        }
    }

    /// Renews the token of one of the node's pods.
    pub(super) async fn renew_token(&self, node: &Node<B>, due: Instant) {
        let pod = self.take_turn(node, &node.token_renewals);
        let request = Request::Token(pod);
        let sender = self.backend.sender(&node.session, request);
        let result =
            within(self.timeouts[0], self.backend.send_by(&sender, &node.session, request)).await;
        // A server is right to refuse the token of a pod that has been replaced meanwhile.
        if self.layout().is_running(pod)
            || !matches!(result, Err(CallError::Refused { status: 403 | 404 | 409, .. }))
        {
            self.recorder.request(self.backend.endpoint(&sender), request.row(), due, &result);
        }
    }

    /// Ends all watches and, unless the data is kept, deletes everything.
    pub(super) async fn finish(&self, keep_data: bool) -> Result<(), CallError> {
        self.controllers.take();
        self.nodes.take();
        if keep_data {
            return Ok(());
        }
        Box::pin(self.backend.clean_up()).await
    }
}
