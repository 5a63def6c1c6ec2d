//! The kubelets beside real controllers: they run the pods that their watches show.

use super::backend::Backend;
use super::layout::Pod;
use super::objects::{GRACE_SECONDS, Identified};
use super::pod_events::{PodEvent, PodState};
use super::request::Request;
use super::simulation::{Node, Simulation};
use std::collections::HashMap;
use std::rc::Rc;
use std::time::{Duration, Instant};
use tokio::sync::oneshot;
use tokio::task::JoinSet;

/// Dropping it ends their work.
#[derive(Default)]
pub(super) struct Kubelets {
    /// By node and UID. A pod's worker stops it when the sender is dropped.
    pods: HashMap<u64, HashMap<String, Option<oneshot::Sender<()>>>>,
    workers: JoinSet<()>,
}

impl Kubelets {
    /// Applies an event of a node's watch.
    pub(super) fn apply<B: Backend>(&mut self, to: &Rc<Simulation<B>>, node: u64, event: PodEvent) {
        while let Some(joined) = self.workers.try_join_next() {
            joined.expect("a pod's worker does not panic");
        }
        let pods = self.pods.entry(node).or_default();
        match event {
            PodEvent::Changed(state) => self.update(to, node, state),
            PodEvent::Removed(state) => drop(pods.remove(&state.uid)),
            PodEvent::Listed(all) => {
                pods.retain(|uid, _| all.iter().any(|pod| pod.uid == *uid));
                all.into_iter().for_each(|state| self.update(to, node, state));
            }
        }
    }

    fn update<B: Backend>(&mut self, simulation: &Rc<Simulation<B>>, node: u64, state: PodState) {
        let Some(node) = simulation.node(node) else { return };
        let pods = self.pods.entry(node.number).or_default();
        let stop = pods.entry(state.uid.clone()).or_insert_with(|| {
            let pod =
                simulation.layout().place(node.number, simulation.next_serial(), state.deployment);
            simulation.objects.set_pod_name(pod, &state.name);
            simulation.objects.set_uid(Identified::Pod(pod), &state.uid);
            let (stop, stopped) = oneshot::channel();
            self.workers.spawn_local(work(simulation.clone(), node, pod, stopped));
            Some(stop)
        });
        stop.take_if(|_| state.is_terminating);
    }
}

async fn work<B: Backend>(
    simulation: Rc<Simulation<B>>,
    node: Rc<Node<B>>,
    pod: Pod,
    stopped: oneshot::Receiver<()>,
) {
    let start = async {
        simulation.send_required(&node, Request::GetPod(pod), Instant::now()).await?;
        simulation.run_pod(&node, pod).await
    };
    // It fails only if someone else has removed the pod.
    if tokio::join!(Box::pin(start), simulation.send_start_events(&node, pod)).0.is_ok() {
        let _deleted = stopped.await;
        simulation.stop_pod(&node, pod, Instant::now() + Duration::from_secs(GRACE_SECONDS)).await;
        simulation.remove_pod(&node, pod).await;
    }
    simulation.objects.forget(pod);
}
