//! Keeps the objects of aggregated servers in the ownership graph, by listing them. Their keys there are
//! their paths.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;

use futures_util::lock::Mutex;
use mainstay_kube_base::remotes::Remote;
use mainstay_machinery::object::{self, Object};
use mainstay_runtime::timer;

use super::super::aggregated::{self, Resource};
use super::super::event::Metadata;
use super::super::identity::Identified;
use super::graph::{Check, Graph};

/// For this long a failed listing stands for further ones, so that a silent server holds few workers.
const FAILURE_MS: u64 = 5000;

#[derive(Default)]
pub(crate) struct Polled {
    /// The objects that have owners, dependents or a deletion under way.
    known: RefCell<HashMap<String, Known>>,
    /// The listings that have begun.
    rounds: Cell<u64>,
    /// Why the last listing was incomplete, and when it ended. Locked during one.
    failure: Mutex<Option<(String, u64)>>,
}

struct Known {
    resource: Rc<Resource>,
    uid: String,
    /// The last listing that had it.
    round: u64,
}

impl Polled {
    pub(crate) fn clear(&self) {
        self.known.take();
    }

    pub(super) fn resource_of(&self, path: &str) -> Option<Rc<Resource>> {
        self.known.borrow().get(path).map(|known| known.resource.clone())
    }

    /// Brings the graph up to a time after this call began. Concurrent calls share a listing. The error says
    /// why objects may be missing.
    pub(super) async fn sync(
        &self,
        client: &Identified,
        remotes: &[Arc<Remote>],
        graph: &RefCell<Graph>,
        queue: &dyn Fn(Vec<Check>),
    ) -> Result<(), String> {
        let round = self.rounds.get() + 1;
        let mut failure = self.failure.lock().await;
        let has_just_failed =
            failure.as_ref().is_some_and(|(_, at_ms)| timer::monotonic_ms() < at_ms + FAILURE_MS);
        if self.rounds.get() < round && !has_just_failed {
            self.rounds.set(round);
            *failure = self
                .list(client, remotes, graph, queue)
                .await
                .map(|reason| (reason, timer::monotonic_ms()));
        }
        failure.as_ref().map_or(Ok(()), |(reason, _)| Err(reason.clone()))
    }

    /// Returns one of the failures, if there are any.
    async fn list(
        &self,
        client: &Identified,
        remotes: &[Arc<Remote>],
        graph: &RefCell<Graph>,
        queue: &dyn Fn(Vec<Check>),
    ) -> Option<String> {
        let undiscovered = remotes.iter().filter(|remote| remote.described.is_none());
        let mut failures: Vec<_> = undiscovered
            .map(|remote| {
                (
                    remote.name.clone(),
                    format!("the APIService {} has not been discovered", remote.name),
                )
            })
            .collect();
        for resource in aggregated::resources_with(remotes, &aggregated::COLLECTED_VERBS) {
            let mut put =
                |object: &Object| queue(self.put(&resource, object, &mut graph.borrow_mut()));
            if let Err(error) = resource.list(client.into(), "", &mut put).await {
                failures.push((resource.remote.name.clone(), error.to_string()));
            }
        }
        self.known.borrow_mut().retain(|path, known| {
            let stays = known.round == self.rounds.get()
                || failures.iter().any(|(name, _)| *name == known.resource.remote.name);
            if !stays {
                queue(graph.borrow_mut().forget(path, &known.uid));
            }
            stays
        });
        failures.pop().map(|(_, reason)| reason)
    }

    /// Notes an owner that was read between two listings, so that the next one can miss it.
    pub(super) fn expect(&self, resource: &Rc<Resource>, path: &str, uid: &str) {
        let known =
            || Known { resource: resource.clone(), uid: uid.to_owned(), round: self.rounds.get() };
        self.known.borrow_mut().entry(path.to_owned()).or_insert_with(known);
    }

    fn put(&self, resource: &Rc<Resource>, object: &Object, graph: &mut Graph) -> Vec<Check> {
        let namespace = object::namespace(object);
        let uid = object::uid(object);
        let path = resource.path(namespace, object::name(object));
        let metadata = Metadata::of(object).unwrap_or_default();
        let replaced = self.known.borrow_mut().remove(&path).filter(|before| before.uid != uid);
        let mut checks = replaced.map_or_else(Vec::new, |before| graph.forget(&path, &before.uid));
        checks.extend(graph.put(&path, namespace, &metadata));
        if graph.knows(&path) || metadata.is_terminating() || graph.owner(uid).is_some() {
            self.expect(resource, &path, uid);
        }
        checks
    }
}
