//! The requests of one pod's start and stop. The kubelet's part is the same with simulated and with
//! real controllers.

use super::backend::Backend;
use super::layout::{Object, Pod};
use super::pod_template::is_sidecar;
use super::request::{POD_STARTUP, Phase, Request, Watched};
use super::simulation::{Node, Simulation};
use crate::load::grpc::CallError;
use mainstay_json::Value;
use std::time::Instant;

impl<B: Backend> Simulation<B> {
    /// Creates a pod and binds it, as the controllers would, and lets the kubelet start it.
    pub(super) async fn start_pod(
        &self,
        node: &Node<B>,
        pod: Pod,
        due: Instant,
    ) -> Result<(), CallError> {
        let send = |request, due| self.send_required(node, request, due);
        let failed =
            |error: &CallError| self.recorder.failure(POD_STARTUP, due, &error.to_string());
        let created = send(Request::CreatePod(pod), due).await.inspect_err(failed)?;
        let created = created.unwrap_or_default();
        let bind_due = Instant::now();
        let bound = send(Request::Bind(pod), bind_due).await.inspect_err(failed)?;
        let events = async {
            self.send_optional(node, Request::Event(pod, "Scheduled")).await;
            self.send_start_events(node, pod).await;
        };
        let kubelet = async {
            // The kubelet learns of the pod from its watch.
            self.await_pod_event(node, created).await?;
            let read = send(Request::GetPod(pod), Instant::now()).await?;
            // The response to a binding has no revision, but the pod has it now.
            if let (None, Some(revision)) = (bound, read) {
                self.expect_events(node, Request::Bind(pod), revision, bind_due);
                // The event above may have been of another pod.
                self.await_pod_event(node, revision.saturating_sub(1)).await?;
            }
            self.run_pod(node, pod).await
        };
        let recorded = async {
            let started = kubelet.await;
            self.recorder.outcome(POD_STARTUP, due, &started);
            started
        };
        tokio::join!(events, recorded).1
    }

    /// Waits until the kubelet has an event that is newer than `revision`.
    async fn await_pod_event(&self, node: &Node<B>, revision: u64) -> Result<(), CallError> {
        loop {
            let received = node.topics[Watched::Pods as usize].beyond(revision);
            match tokio::time::timeout(self.timeouts[1], received).await {
                Ok(()) => return Ok(()),
                // The load test gives up no pod within the window.
                Err(_) if self.layout().shape.is_load_test() && !self.is_draining.get() => {}
                Err(_) => return Err(CallError::Timeout),
            }
        }
    }

    pub(super) async fn send_start_events(&self, node: &Node<B>, pod: Pod) {
        let (init, others) = self.containers();
        for reason in ["Pulled", "Created", "Started"].repeat(init.len() + others) {
            self.send_optional(node, Request::Event(pod, reason)).await;
        }
    }

    /// The init containers and the others that a kubelet reports on. Only the load test counts them.
    fn containers(&self) -> (&[Value], usize) {
        self.layout().shape.template.as_ref().map_or((&[], 1), |template| {
            (template.containers("initContainers"), template.containers("containers").len())
        })
    }

    /// The kubelet starts a pod that it has just read.
    pub(super) async fn run_pod(&self, node: &Node<B>, pod: Pod) -> Result<(), CallError> {
        let send = |request| self.send_required(node, request, Instant::now());
        send(Request::PodStatus(pod, Phase::Creating)).await?;
        // It mounts the volumes.
        if let Some(deployment) = self.layout().deployment_of(pod) {
            send(Request::Get(pod, Object::ConfigMap(deployment))).await?;
            send(Request::Get(pod, Object::Secret(deployment))).await?;
        }
        if !self.layout().shape.token_interval.is_zero() {
            send(Request::Token(pod)).await?;
        }
        // It reads a pod before each update of its status.
        let (init, _) = self.containers();
        let initializing = init.iter().enumerate().flat_map(|(number, container)| {
            let runs = (!is_sidecar(container)).then_some(Phase::Initializing(number));
            runs.into_iter().chain([Phase::Initialized(number)])
        });
        for phase in initializing.chain([Phase::Running]) {
            send(Request::GetPod(pod)).await?;
            send(Request::PodStatus(pod, phase)).await?;
        }
        Ok(())
    }

    /// The kubelet stops a pod whose deletion has begun. Its containers end at `exit`.
    pub(super) async fn stop_pod(&self, node: &Node<B>, pod: Pod, exit: Instant) {
        let (init, others) = self.containers();
        for _ in 0..others + init.iter().filter(|one| is_sidecar(one)).count() {
            self.send_optional(node, Request::Event(pod, "Killing")).await;
        }
        self.send_optional(node, Request::GetPod(pod)).await;
        self.send_optional(node, Request::PodStatus(pod, Phase::Stopping)).await;
        if exit > Instant::now() {
            tokio::time::sleep_until(exit.into()).await;
        }
        self.send_optional(node, Request::GetPod(pod)).await;
        self.send_optional(node, Request::PodStatus(pod, Phase::Stopped)).await;
    }

    /// The kubelet completes the deletion of a stopped pod.
    pub(super) async fn remove_pod(&self, node: &Node<B>, pod: Pod) {
        self.send_optional(node, Request::GetPod(pod)).await;
        self.send_optional(node, Request::GetPod(pod)).await;
        drop(self.send_required(node, Request::RemovePod(pod), Instant::now()).await);
    }
}
