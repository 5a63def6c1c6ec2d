//! The user and the controllers of the load test, simulated: the cycled Deployments go through its
//! phases again and again.
//!
//! The user's steps keep their schedule whatever the server does. Those of one Deployment are carried
//! out one after the other. The number of requests for each pod is fixed, and was calibrated against
//! real controllers. Its pods are stopped before it is deleted, unlike in a real cluster,
//! because a server with a garbage collector would otherwise delete them a second time.

use super::backend::Backend;
use super::layout::{Deployment, Object, Pod};
use super::objects::GRACE_SECONDS;
use super::phases::{LoadPhase, Plan, Step};
use super::request::{Edit, POD_STARTUP, Request};
use super::simulation::{Node, Simulation};
use super::slices::{PodChange, SliceWrite, Slices};
use super::window::{TOO_MANY, sleep_until};
use crate::limits;
use crate::load::grpc::CallError;
use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::rc::Rc;
use std::time::{Duration, Instant};
use tokio::sync::{Mutex, mpsc};
use tokio::task::JoinSet;

/// The Events that a controller's spam filter lets through for one ReplicaSet.
const EVENTS_PER_SET: u64 = 25;
/// The time between the pods of one Deployment: about that of real controllers on an idle server.
const POD_SPACING: Duration = Duration::from_millis(4);

/// A cycled Deployment.
#[derive(Default)]
struct Workload {
    exists: bool,
    pods: Vec<Pod>,
    slices: Slices,
    /// Those of its ReplicaSet so far.
    events: u64,
}

/// What the pods of one step share.
struct Progress {
    deployment: Deployment,
    /// It ends when the last pod is done. It holds at most two changes for each.
    to_slices: mpsc::UnboundedSender<PodChange>,
    started: RefCell<Vec<Pod>>,
    /// The pods that are yet to start or to be deleted.
    remaining: Cell<u64>,
    events: Cell<u64>,
    /// Held during updates of the status, which one worker makes.
    writing_status: Mutex<()>,
}

impl Progress {
    fn tell_slices(&self, change: PodChange) {
        let _ = self.to_slices.send(change); // nothing receives it if the pods have no Service
    }
}

impl<B: Backend> Simulation<B> {
    /// Starts each step that is due before `end`, and waits for all.
    pub(super) async fn cycle(self: Rc<Self>, start: Instant, end: Instant) -> Result<(), String> {
        let layout = self.layout();
        let workloads: HashMap<_, Rc<Mutex<Workload>>> =
            layout.cycled_deployments().map(|one| (one, Rc::default())).collect();
        let sizes = layout.cycled_deployments().map(|one| (one, layout.replicas(one)));
        let seed = self.objects.seed.wrapping_add(layout.shard.number - 1);
        let mut plan = Plan::new(sizes, layout.pod_rate, seed);
        let mut began = start;
        let mut running = JoinSet::new();
        'phases: for phase in LoadPhase::CYCLE.into_iter().cycle() {
            for step in plan.steps(phase) {
                let due = began + step.after;
                if due >= end || !sleep_until(due).await {
                    break 'phases;
                }
                self.recorder.lag(due);
                while let Some(joined) = running.try_join_next() {
                    joined.expect("a step does not panic");
                }
                if running.len() >= limits::OPERATIONS_IN_FLIGHT_MAX {
                    self.recorder.failure(POD_STARTUP, due, TOO_MANY);
                    continue;
                }
                let workload = workloads[&step.deployment].clone();
                running.spawn_local(self.clone().carry_out(phase, step, workload, due));
            }
            began += plan.length(phase);
        }
        running.join_all().await;
        Ok(())
    }

    async fn carry_out(
        self: Rc<Self>,
        phase: LoadPhase,
        step: Step,
        workload: Rc<Mutex<Workload>>,
        due: Instant,
    ) {
        let waited_since = due;
        // A wait for the previous step includes the time that its pods take to stop.
        let (mut workload, due) = match workload.try_lock() {
            Ok(workload) => (workload, due),
            Err(_) => (workload.lock().await, Instant::now()),
        };
        if self.is_draining.get() {
            if phase != LoadPhase::Delete && waited_since.elapsed() > self.timeouts[0] {
                self.fail_starts(
                    step,
                    &workload,
                    waited_since,
                    "its Deployment's previous step had not ended",
                );
            }
            return;
        }
        if phase != LoadPhase::Delete
            && let Err(error) = Box::pin(self.submit(step, &mut workload, due)).await
        {
            return self.fail_starts(step, &workload, due, &error.to_string());
        }
        Box::pin(self.converge(phase, step, &mut workload)).await;
        // After the window, some of its pods may be left.
        if phase == LoadPhase::Delete
            && !self.is_draining.get()
            && std::mem::take(&mut workload.exists)
        {
            workload.events = 0;
            for object in [Object::ReplicaSet, Object::Deployment] {
                let request = Request::Delete(object(step.deployment));
                drop(self.send_required(&self.any_node(), request, Instant::now()).await);
            }
        }
    }

    /// Counts the pods that a step would have started.
    fn fail_starts(&self, step: Step, workload: &Workload, due: Instant, reason: &str) {
        for _ in workload.pods.len() as u64..step.replicas {
            self.recorder.failure(POD_STARTUP, due, reason);
        }
    }

    /// Requests that are about no node can go with the session of any.
    pub(super) fn any_node(&self) -> Rc<Node<B>> {
        self.nodes.borrow()[0].clone()
    }

    /// The user's request, and what the Deployment controller makes of it.
    async fn submit(
        &self,
        Step { deployment, replicas, .. }: Step,
        workload: &mut Workload,
        due: Instant,
    ) -> Result<(), CallError> {
        let [of_user, of_controller] = if !workload.exists {
            [Object::Deployment, Object::ReplicaSet].map(|kind| Request::Create(kind(deployment)))
        } else {
            [
                Request::Patch(deployment, Edit::Replicas(replicas), self.next_change()),
                Request::ScaleSet(deployment, self.next_change()),
            ]
        };
        let node = self.any_node();
        self.send_required(&node, of_user, due).await?;
        self.send_required(&node, of_controller, Instant::now()).await?;
        workload.exists = true;
        self.update_status(&node, Object::Deployment(deployment)).await;
        Ok(())
    }

    async fn update_status(&self, node: &Node<B>, object: Object) {
        self.send_optional(node, Request::Update(object, self.next_change())).await;
    }

    /// Starts or stops pods until the Deployment has its replicas, and updates its EndpointSlices.
    async fn converge(self: &Rc<Self>, phase: LoadPhase, step: Step, workload: &mut Workload) {
        let Workload { pods, slices, events, .. } = workload;
        let missing = step.replicas.saturating_sub(pods.len() as u64);
        let surplus = pods.split_off(pods.len().min(step.replicas as usize));
        let (to_slices, changes) = mpsc::unbounded_channel();
        let progress = Rc::new(Progress {
            deployment: step.deployment,
            to_slices,
            started: RefCell::default(),
            remaining: Cell::new(missing + surplus.len() as u64),
            events: Cell::new(*events),
            writing_status: Mutex::new(()),
        });
        let replica_set = async move {
            let mut running = JoinSet::new();
            let mut due = Instant::now();
            for number in 0..missing + surplus.len() as u64 {
                if self.is_draining.get() {
                    break;
                }
                let simulation = self.clone();
                let progress = progress.clone();
                match surplus.get(number as usize) {
                    Some(pod) => running.spawn_local(simulation.delete_pod(*pod, phase, progress)),
                    None => running.spawn_local(simulation.add_pod(due, progress)),
                };
                due += POD_SPACING;
                tokio::time::sleep_until(due.into()).await;
            }
            running.join_all().await;
            pods.extend(progress.started.take());
            *events = progress.events.get();
        };
        tokio::join!(replica_set, self.follow_pods(step.deployment, slices, changes));
    }

    async fn add_pod(self: Rc<Self>, due: Instant, progress: Rc<Progress>) {
        let node = {
            let nodes = self.nodes.borrow();
            nodes[(self.recorder.jitter() * nodes.len() as f64) as usize % nodes.len()].clone()
        };
        let pod = self.layout().place(node.number, self.next_serial(), progress.deployment);
        let started = Box::pin(self.start_pod(&node, pod, due)).await;
        if started.is_ok() {
            progress.started.borrow_mut().push(pod);
            progress.tell_slices(PodChange::Ready(pod));
        }
        self.report_pod(&node, pod, "SuccessfulCreate", &progress).await;
        if started.is_err() {
            // If it exists, it is deleted with its namespace.
            self.objects.forget(pod);
        }
    }

    async fn delete_pod(self: Rc<Self>, pod: Pod, phase: LoadPhase, progress: Rc<Progress>) {
        let Some(node) = self.node(pod.node) else { return };
        if phase == LoadPhase::Delete {
            self.send_optional(&node, Request::GetDependent(pod)).await;
        }
        drop(self.send_required(&node, Request::EvictPod(pod), Instant::now()).await);
        progress.tell_slices(PodChange::Terminating(pod));
        let replica_set = async {
            if phase != LoadPhase::Delete {
                self.report_pod(&node, pod, "SuccessfulDelete", &progress).await;
            }
        };
        let kubelet = async {
            self.stop_pod(&node, pod, Instant::now() + Duration::from_secs(GRACE_SECONDS)).await;
            progress.tell_slices(PodChange::Stopped(pod));
            self.remove_pod(&node, pod).await;
        };
        tokio::join!(replica_set, kubelet);
        self.objects.forget(pod);
    }

    /// The ReplicaSet's Event about a pod, and the statuses of the ReplicaSet and the Deployment.
    async fn report_pod(
        &self,
        node: &Node<B>,
        pod: Pod,
        reason: &'static str,
        progress: &Progress,
    ) {
        if progress.events.replace(progress.events.get() + 1) < EVENTS_PER_SET {
            self.send_optional(node, Request::Event(pod, reason)).await;
        }
        progress.remaining.update(|remaining| remaining - 1);
        if has_status_update(progress.remaining.get()) {
            let _one_worker = progress.writing_status.lock().await;
            self.update_status(node, Object::ReplicaSet(progress.deployment)).await;
            self.update_status(node, Object::Deployment(progress.deployment)).await;
        }
    }

    /// The EndpointSlice controller: writes what has changed, a batch period after the first change.
    async fn follow_pods(
        &self,
        deployment: Deployment,
        slices: &mut Slices,
        mut changes: mpsc::UnboundedReceiver<PodChange>,
    ) {
        let layout = self.layout();
        if !layout.shape.slices_follow_pods || !layout.has_service(deployment) {
            return;
        }
        while let Some(first) = changes.recv().await {
            tokio::time::sleep(layout.shape.slice_batch).await;
            let later = std::iter::from_fn(|| changes.try_recv().ok());
            for write in slices.apply(&Vec::from_iter([first].into_iter().chain(later))) {
                let (SliceWrite::Create(part)
                | SliceWrite::Update(part)
                | SliceWrite::Delete(part)) = write;
                layout.set_endpoints(deployment, part, slices.endpoints(part));
                let slice = Object::Slice(deployment, part);
                let request = match write {
                    SliceWrite::Create(_) => Request::Create(slice),
                    SliceWrite::Update(_) => Request::Update(slice, self.next_change()),
                    SliceWrite::Delete(_) => Request::Delete(slice),
                };
                drop(self.send_required(&self.any_node(), request, Instant::now()).await);
            }
        }
    }
}

/// Whether the statuses are written when `remaining` pods of a step are left. Real controllers write
/// them for each pod of a small step, and fall behind in a large one.
fn has_status_update(remaining: u64) -> bool {
    remaining < 5 || remaining.is_multiple_of(4)
}
