//! The simulated cluster: its nodes, how it grows and shrinks, and what each component does.

use super::backend::Backend;
use super::informer::{Informer, SharedTopic, Subscription};
use super::recorder::Recorder;
use super::request::{POD_STARTUP, Phase, Pod, Request, Watched};
use super::result::{Aborted, Class};
use crate::cli::simulation::{Shape, Shard};
use crate::load::grpc::CallError;
use crate::load::runtime::{concurrently, within};
use crate::{interrupt, limits, proc};
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;
use std::time::{Duration, Instant, SystemTime};
use tokio::sync::mpsc;

/// One shard of a simulated cluster.
pub(super) struct Simulation<B: Backend> {
    pub(super) backend: B,
    pub(super) recorder: Rc<Recorder>,
    pub(super) shape: Shape,
    pub(super) shard: Shard,
    /// The timeout of requests for one object, and of lists.
    timeouts: [Duration; 2],
    pub(super) nodes: RefCell<Vec<Rc<Node<B>>>>,
    /// The most nodes that it has tried to create.
    attempted: Cell<u64>,
    controllers: RefCell<Vec<Informer>>,
    /// The cluster-wide topics, indexed by [`Watched`].
    topics: [Rc<SharedTopic>; 4],
    /// Numbers pods and EndpointSlice generations.
    serial: Cell<u64>,
    /// The measuring window has ended: pod replacements only finish what they must.
    pub(super) is_draining: Cell<bool>,
}

pub(super) struct Node<B: Backend> {
    number: u64,
    pub(super) session: B::Session,
    /// Oldest first.
    pods: RefCell<VecDeque<Pod>>,
    /// The Unix time of its last status heartbeat.
    heartbeat: Cell<i64>,
    /// Held while a pod is replaced, so that a newer event on this node is that pod's binding.
    replacing: tokio::sync::Mutex<()>,
    /// Its own pods and its own Node, indexed by [`Watched`].
    topics: [Rc<SharedTopic>; 2],
    informers: RefCell<Vec<Informer>>,
}

fn unix_seconds() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs()
}

impl<B: Backend> Simulation<B> {
    pub(super) fn new(
        backend: B,
        recorder: Rc<Recorder>,
        (shape, shard): (Shape, Shard),
        timeouts: [Duration; 2],
    ) -> Rc<Self> {
        Rc::new(Self {
            backend,
            recorder,
            shape,
            shard,
            timeouts,
            nodes: RefCell::default(),
            attempted: Cell::new(0),
            controllers: RefCell::default(),
            topics: Watched::ALL.map(SharedTopic::new),
            serial: Cell::new(0),
            is_draining: Cell::new(false),
        })
    }

    pub(super) fn next_serial(&self) -> u64 {
        self.serial.set(self.serial.get() + 1);
        self.serial.get()
    }

    /// Adds or removes nodes until this shard has `count`, and starts the controllers' informers.
    /// No other requests are sent meanwhile.
    pub(super) async fn resize(
        self: &Rc<Self>,
        count: u64,
        deadline: Instant,
    ) -> Result<(), Aborted> {
        self.controllers.take();
        let resized = async {
            let surplus = self.nodes.borrow().len().saturating_sub(count as usize);
            let removals = (0..surplus).filter_map(|_| self.nodes.borrow_mut().pop());
            concurrently(limits::SETUP_IN_FLIGHT, removals.map(|node| self.clone().remove(node)))
                .await?;
            // In batches, so that a failure leaves the nodes without gaps.
            let have = self.nodes.borrow().len() as u64;
            for first in (have..count).step_by(limits::SETUP_BATCH as usize) {
                let indexes = first..count.min(first + limits::SETUP_BATCH);
                self.attempted.set(self.attempted.get().max(indexes.end));
                let additions = indexes.map(|index| self.clone().add(self.shard.node(index)));
                let mut added = concurrently(limits::SETUP_IN_FLIGHT, additions).await?;
                added.sort_by_key(|node| node.number);
                self.nodes.borrow_mut().extend(added);
            }
            let watches = self.backend.controller_watches();
            let watches = watches.into_iter().filter(|_| self.shard.is_first()).collect();
            self.controllers
                .replace(self.connect(watches, |watched| &self.topics[watched as usize]).await?);
            Ok(())
        };
        let (result, by_server) = tokio::select! {
            result = Box::pin(resized) => (result, true),
            reason = must_stop(deadline) => (Err(reason), false),
        };
        result.map_err(|reason: String| {
            let reason = format!("setup ended at {} nodes: {reason}", self.nodes.borrow().len());
            Aborted { reason, by_server }
        })
    }

    async fn add(self: Rc<Self>, number: u64) -> Result<Rc<Node<B>>, String> {
        let node = Node::<B> {
            number,
            session: self.backend.session(number)?,
            // The same names each time, so that a repeated setup finds its pods.
            pods: RefCell::new(
                (0..self.shape.pods_per_node)
                    .map(|slot| Pod { node: number, serial: slot << 40 })
                    .collect(),
            ),
            heartbeat: Cell::new(0),
            replacing: tokio::sync::Mutex::new(()),
            topics: [Watched::Pods, Watched::Nodes].map(SharedTopic::new),
            informers: RefCell::default(),
        };
        self.set_up(&node, Request::Register, &[]).await?;
        let pods = node.pods.borrow().clone();
        for pod in pods {
            self.set_up(&node, Request::CreateBoundPod(pod), &[409]).await?;
            self.set_up(&node, Request::PodStatus(pod, Phase::Running), &[]).await?;
        }
        let topic =
            |watched| node.topics.get(watched as usize).unwrap_or(&self.topics[watched as usize]);
        let informers = self.connect(self.backend.node_watches(&node.session), topic).await?;
        node.informers.replace(informers);
        Ok(Rc::new(node))
    }

    async fn remove(self: Rc<Self>, node: Rc<Node<B>>) -> Result<(), String> {
        node.informers.take();
        for pod in node.pods.take() {
            self.set_up(&node, Request::RemovePod(pod), &[403, 404]).await?;
        }
        self.set_up(&node, Request::Deregister, &[]).await
    }

    /// Sends an unmeasured request. Statuses in `tolerated` are no error.
    async fn set_up(
        &self,
        node: &Node<B>,
        request: Request,
        tolerated: &[u16],
    ) -> Result<(), String> {
        let sent = Box::pin(self.backend.send(&node.session, request));
        let result = within(limits::SETUP_REQUEST_TIMEOUT, sent).await;
        let result = crate::kube::client::tolerate(tolerated, result);
        result.map(drop).map_err(|error| format!("{}: {error}", request.row().0))
    }

    /// Starts informers and waits until all of them watch.
    async fn connect<'a>(
        &self,
        watches: Vec<(B::Source, Option<Watched>)>,
        topic: impl Fn(Watched) -> &'a Rc<SharedTopic>,
    ) -> Result<Vec<Informer>, String> {
        let (connecting, mut all_connected) = mpsc::channel(1);
        let start = |(source, watched): (_, Option<Watched>)| {
            let subscription = watched.map(|watched| Subscription::to(topic(watched)));
            Informer::start(source, subscription, &self.recorder, Some(connecting.clone()))
        };
        let informers = watches.into_iter().map(start).collect();
        drop(connecting);
        match tokio::time::timeout(limits::RELIST_TIMEOUT, all_connected.recv()).await {
            Ok(_) => Ok(informers),
            Err(_) => {
                let error = self.recorder.last_watch_error.take().unwrap_or(CallError::Timeout);
                Err(format!("a watch could not be opened: {error}"))
            }
        }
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
        let timeout = self.timeouts[usize::from(request.row().1 == Class::List)];
        let result = within(timeout, self.backend.send(&node.session, request)).await;
        self.recorder.outcome(request.row(), due, &result);
        if let Ok(Some(revision)) = result {
            self.expect_events(node, request, revision, due);
        }
        result
    }

    fn expect_events(&self, node: &Node<B>, request: Request, revision: u64, due: Instant) {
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

    /// A rolling replacement: starts a new pod on the node, then stops its oldest.
    pub(super) async fn replace_pod(&self, node: &Node<B>, due: Instant) {
        let _one_at_a_time = node.replacing.lock().await;
        let pod = Pod { node: node.number, serial: self.next_serial() };
        if Box::pin(self.start_pod(node, pod, due)).await.is_err() {
            // If it exists, it is deleted with its namespace.
            return;
        }
        node.pods.borrow_mut().push_back(pod);
        let old = node.pods.borrow_mut().pop_front().expect("one was just added");
        for request in [
            Request::EvictPod(old),
            Request::Event(old, "Killing"),
            Request::PodStatus(old, Phase::Stopped),
            Request::RemovePod(old),
        ] {
            if self.is_draining.get() && request != Request::RemovePod(old) {
                continue;
            }
            drop(Box::pin(self.send(node, request, Instant::now())).await);
        }
    }

    async fn start_pod(&self, node: &Node<B>, pod: Pod, due: Instant) -> Result<(), CallError> {
        let send = |request, due| Box::pin(self.send(node, request, due));
        let failed =
            |error: &CallError| self.recorder.failure(POD_STARTUP, due, &error.to_string());
        let created = send(Request::CreatePod(pod), due).await.inspect_err(failed)?;
        let (created, bind_due) = (created.unwrap_or_default(), Instant::now());
        let bound = send(Request::Bind(pod), bind_due).await.inspect_err(failed)?;
        // Events are best effort: their failures are counted, but stop nothing.
        let events = async {
            for reason in ["Scheduled", "Pulled", "Created", "Started"] {
                if !self.is_draining.get() {
                    drop(send(Request::Event(pod, reason), Instant::now()).await);
                }
            }
        };
        let kubelet = async {
            // The kubelet learns of the pod from its watch.
            within(self.timeouts[1], async {
                node.topics[Watched::Pods as usize].beyond(created).await;
                Ok(())
            })
            .await?;
            let read = send(Request::GetPod(pod), Instant::now()).await?;
            // The response to a binding has no revision, but the pod has it now.
            if let (None, Some(revision)) = (bound, read) {
                self.expect_events(node, Request::Bind(pod), revision, bind_due);
            }
            send(Request::PodStatus(pod, Phase::Creating), Instant::now()).await?;
            send(Request::PodStatus(pod, Phase::Running), Instant::now()).await.map(drop)
        };
        let recorded = async {
            let started = kubelet.await;
            self.recorder.outcome(POD_STARTUP, due, &started);
            started
        };
        tokio::join!(events, recorded).1
    }

    /// Ends all watches and, unless the data is kept, deletes everything.
    pub(super) async fn finish(&self, keep_data: bool) -> Result<(), CallError> {
        self.controllers.take();
        self.nodes.take();
        if keep_data {
            return Ok(());
        }
        let nodes = (0..self.attempted.get()).map(|index| self.shard.node(index));
        Box::pin(self.backend.clean_up(nodes)).await
    }
}

/// Completes when a setup must be abandoned, with the reason.
async fn must_stop(deadline: Instant) -> String {
    loop {
        if interrupt::requested() {
            return "stopped by a signal".to_owned();
        }
        if Instant::now() > deadline {
            return "--time-limit was reached".to_owned();
        }
        if proc::available_memory().is_some_and(|bytes| bytes < limits::MEMORY_RESERVE_BYTES) {
            return "this machine's memory was exhausted".to_owned();
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}
