//! The controllers of the shapes in which single pods are replaced.

use super::backend::Backend;
use super::layout::{Endpoint, Object, Pod};
use super::request::{Change, Request};
use super::simulation::{Node, Simulation};
use std::time::Instant;

impl<B: Backend> Simulation<B> {
    /// A rolling replacement: starts a new pod on the node, then stops the old one of its slot.
    pub(super) async fn replace_pod(&self, node: &Node<B>, due: Instant) {
        let _one_at_a_time = node.replacing.lock().await;
        let layout = self.layout();
        let old = self.take_turn(node, &node.replacements);
        let pod = Pod::new(node.number, old.slot(), self.next_serial());
        if Box::pin(self.start_pod(node, pod, due)).await.is_err() {
            // If it exists, it is deleted with its namespace.
            return;
        }
        layout.set_running(pod);
        let update = async |object: Option<Object>, leaving| {
            let Some(object) = object else { return };
            let change = Change { leaving, ..self.next_change() };
            self.send_optional(node, Request::Update(object, change)).await;
        };
        let slice = layout.slice_of(pod).filter(|_| layout.shape.slices_follow_pods);
        let set = layout.deployment_of(pod).map(Object::ReplicaSet);
        let deployment = layout.deployment_of(pod).map(Object::Deployment);
        for object in [slice, set, deployment] {
            update(object, Some(Endpoint::ready(old))).await;
        }
        self.send_optional(node, Request::EvictPod(old)).await;
        update(slice, Some(Endpoint { pod: old, is_terminating: true })).await;
        update(set, None).await;
        update(deployment, None).await;
        self.stop_pod(node, old, Instant::now()).await;
        update(slice, None).await;
        self.remove_pod(node, old).await;
        self.objects.forget(old);
    }
}
