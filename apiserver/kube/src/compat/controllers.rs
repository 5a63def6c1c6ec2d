//! The released items of controllers and informers, which take a [`Registry`].

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use mainstay_engine::runtime::signal::Shutdown;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;

use super::Registry;
use crate::catalog::Entry;
use crate::controllers::garbage::graph::Graph;
use crate::controllers::leader_election::Lead;
use crate::controllers::queue::{Queue, Task};
use crate::controllers::{ControllerOptions, manager};
use crate::informer::Event;

pub mod crd_informer {
    pub use crate::controllers::crd::run;
}

/// What all controllers share.
pub struct ControllerManager {
    pub registry: Rc<Registry>,
    pub options: ControllerOptions,
    pub queue: RefCell<Queue>,
    pub graph: RefCell<Graph>,
    /// When each terminating namespace was first found empty, by UID.
    pub empty_since_ms: RefCell<BTreeMap<String, u64>>,
    /// All quotas, as `namespace/name`.
    pub quotas: RefCell<BTreeSet<String>>,
    /// Until when an external kube-controller-manager holds its lease.
    pub elsewhere_until_ms: Cell<u64>,
}

impl ControllerManager {
    /// Adds tasks that are due now.
    pub fn add(&self, tasks: impl IntoIterator<Item = Task>) {
        manager::enqueue(&mut self.queue.borrow_mut(), tasks, 0);
    }
}

impl Lead {
    #[doc(hidden)]
    pub fn hold(&self, registry: &Rc<Registry>, shutdown: &Shutdown) {
        self.campaign(registry.generic().clone(), registry.random.uuid(), shutdown);
    }
}

pub async fn run(registry: &Rc<Registry>, options: &ControllerOptions, shutdown: &Shutdown) {
    let generic = registry.generic();
    let dependencies = manager::Dependencies {
        client: generic.clone(),
        network: generic.reader.clone(),
        authorization: registry.authorization().clone(),
        allocator: generic.allocator.clone(),
        remotes: Default::default(),
        audit_log: None,
    };
    manager::run_all(dependencies, options, None, shutdown).await
}

pub async fn run_informers(
    registry: &Registry,
    shutdown: &Shutdown,
    group: &str,
    plurals: &[&str],
    apply: impl Fn(&Entry, Event<'_>),
) {
    let lister = registry.lister();
    let inform = async |plural| {
        lister
            .inform(&Default::default(), shutdown, group, std::slice::from_ref(plural), &apply)
            .await;
    };
    futures_util::future::join_all(plurals.iter().map(inform)).await;
    shutdown.requested().await
}

pub async fn read_all(registry: &Registry, entry: &Entry) -> Result<Vec<Object>, ApiError> {
    registry.lister().read_all(entry).await
}
