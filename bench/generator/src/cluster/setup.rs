//! Brings a simulated cluster to its steady state: objects, nodes and pods first, and the watches
//! last, so that no event of the setup is sent to every node.

use super::backend::Backend;
use super::informer::{Informer, SharedTopic, Subscription};
use super::layout::{Object, Pod};
use super::request::{Phase, Request, Watched};
use super::result::Aborted;
use super::simulation::{Node, Simulation};
use crate::kube::client::tolerate;
use crate::load::grpc::CallError;
use crate::load::runtime::{concurrently, within};
use crate::servers::settle::settle;
use crate::{interrupt, limits, proc};
use std::collections::HashMap;
use std::rc::Rc;
use std::time::{Duration, Instant};
use tokio::sync::mpsc;

impl<B: Backend> Simulation<B> {
    /// Fails unless an earlier run has left this very cluster on the server.
    pub(super) async fn check_prepared(&self) -> Result<(), String> {
        let marker = self.backend.marker().await;
        let marker =
            marker.map_err(|error| format!("cannot read the existing cluster: {error}"))?;
        let found = marker.unwrap_or_default();
        let wanted = self.objects.setup();
        match found["data"]["setup"].as_str() {
            Some(found) if found == wanted => Ok(()),
            Some(found) => Err(format!(
                "--no-prepare: the server has a cluster of {found:?}, and these options ask for \
                 {wanted:?}; repeat the options of its setup"
            )),
            None => Err(format!(
                "--no-prepare: the server has no complete cluster in {}; set one up with \
                 --prepare-only or --keep-data",
                self.objects.namespace(0)
            )),
        }
    }

    /// Creates the cluster, or takes over the one that `is_prepared`, and starts its informers
    /// once the `servers` have settled. Returns a warning if they did not.
    pub(super) async fn set_up(
        self: &Rc<Self>,
        is_prepared: bool,
        servers: &[u32],
        deadline: Instant,
    ) -> Result<Option<String>, Aborted> {
        let work = async {
            let mut retained = HashMap::<u64, Vec<Pod>>::new();
            if is_prepared {
                let pods = self.backend.adopt().await;
                for pod in
                    pods.map_err(|error| format!("cannot list the existing objects: {error}"))?
                {
                    self.skip_serials(pod.generation());
                    retained.entry(pod.node).or_default().push(pod);
                }
            } else {
                let groups = self.layout().objects().map(|group| self.clone().create(group));
                concurrently(limits::SETUP_IN_FLIGHT, groups).await?;
            }
            let cycled = self.layout().cycled_objects().map(|group| self.clone().create(group));
            concurrently(limits::SETUP_IN_FLIGHT, cycled).await?;
            let numbers = (0..self.layout().nodes).map(|index| self.layout().shard.node(index));
            let nodes = numbers
                .map(|node| self.clone().add(node, retained.remove(&node).unwrap_or_default()));
            concurrently(limits::SETUP_IN_FLIGHT, nodes).await?;
            self.clone().create(vec![Object::Marker]).await?;
            let unsettled = settle(servers).await?;

            self.nodes.borrow_mut().sort_by_key(|node| node.number);
            let nodes = self.nodes.borrow().clone().into_iter();
            concurrently(limits::SETUP_IN_FLIGHT, nodes.map(|node| self.clone().watch(node)))
                .await?;
            if self.layout().shard.is_first() {
                let topic = |watched| &self.topics[watched as usize];
                self.controllers
                    .replace(self.connect(self.backend.controller_watches(), topic).await?);
            }
            Ok(unsettled)
        };
        let (result, by_server) = tokio::select! {
            result = Box::pin(work) => (result, true),
            reason = must_stop(deadline) => (Err(reason), false),
        };
        result.map_err(|reason: String| {
            let reason = format!("setup ended at {} nodes: {reason}", self.nodes.borrow().len());
            Aborted { reason, by_server }
        })
    }

    async fn create(self: Rc<Self>, objects: Vec<Object>) -> Result<(), String> {
        for object in objects {
            let created =
                within(limits::SETUP_REQUEST_TIMEOUT, Box::pin(self.backend.create(object)));
            created.await.map_err(|error| format!("create {}: {error}", object.kind().2))?;
        }
        Ok(())
    }

    /// Registers a node and fills each of its slots with the newest `retained` pod, or a new one.
    async fn add(self: Rc<Self>, number: u64, retained: Vec<Pod>) -> Result<(), String> {
        let node = Node::new(number, self.backend.session(number)?, self.recorder.jitter());
        self.unmeasured(&node, Request::Register, &[]).await?;
        for slot in 0..self.layout().slots() {
            let newest =
                retained.iter().filter(|pod| pod.slot() == slot).max_by_key(|pod| pod.serial);
            if let Some(pod) = newest {
                self.layout().set_running(*pod);
                continue;
            }
            let pod = self.layout().running(number, slot);
            self.unmeasured(&node, Request::CreateBoundPod(pod), &[]).await?;
            self.unmeasured(&node, Request::PodStatus(pod, Phase::Running), &[]).await?;
        }
        for pod in retained.into_iter().filter(|pod| !self.layout().is_running(*pod)) {
            self.unmeasured(&node, Request::RemovePod(pod), &[404]).await?;
        }
        self.nodes.borrow_mut().push(Rc::new(node));
        Ok(())
    }

    /// Sends a request. Statuses in `tolerated` are not an error.
    async fn unmeasured(
        &self,
        node: &Node<B>,
        request: Request,
        tolerated: &[u16],
    ) -> Result<(), String> {
        let sent = Box::pin(self.backend.send(&node.session, request));
        let result = tolerate(tolerated, within(limits::SETUP_REQUEST_TIMEOUT, sent).await);
        result.map(drop).map_err(|error| format!("{}: {error}", request.row().0))
    }

    async fn watch(self: Rc<Self>, node: Rc<Node<B>>) -> Result<(), String> {
        let topic =
            |watched| node.topics.get(watched as usize).unwrap_or(&self.topics[watched as usize]);
        let informers = self.connect(self.backend.node_watches(&node.session), topic).await?;
        node.informers.replace(informers);
        Ok(())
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
}

/// Completes when a setup must be abandoned, with the reason.
pub(super) async fn must_stop(deadline: Instant) -> String {
    loop {
        if interrupt::requested() {
            return interrupt::reason();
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
