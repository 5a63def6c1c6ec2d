//! The servers that a simulation runs against, and the faults that are injected into them.
//!
//! A child process dies with the thread that started it. So the main thread owns the servers, and
//! the simulation, on a thread of its own, sends it requests for faults.

use crate::cli::simulation::Scenario;
use crate::compare::subject::Subject;
use crate::kube::config::Target;
use crate::load::grpc::Endpoint;
use crate::result::cost::CostSource;
use std::cell::RefCell;

use std::sync::mpsc;
use tokio::sync::oneshot;

/// Where the simulation connects.
#[derive(Clone)]
pub(super) struct Address {
    pub(super) members: Vec<Endpoint>,
    /// Absent for the etcd API.
    pub(super) target: Option<Target>,
    pub(super) costs: CostSource,
}

/// Receives the process IDs after a fault.
pub(super) type FaultRequest = oneshot::Sender<Result<Vec<u32>, String>>;

/// The simulation's handle on the servers.
pub(super) struct FaultInjector {
    requests: mpsc::Sender<FaultRequest>,
    costs: RefCell<CostSource>,
}

impl FaultInjector {
    pub(super) fn new(costs: CostSource) -> (Self, mpsc::Receiver<FaultRequest>) {
        let (requests, receiver) = mpsc::channel();
        (Self { requests, costs: RefCell::new(costs) }, receiver)
    }

    pub(super) fn cost_source(&self) -> CostSource {
        self.costs.borrow().clone()
    }

    /// Injects the scenario's fault. Returns the servers' processes, which may still be starting.
    pub(super) async fn inject(&self) -> Result<Vec<u32>, String> {
        let (request, response) = oneshot::channel();
        drop(self.requests.send(request));
        let processes = response.await.map_err(|_| "no server was started".to_owned())??;
        self.costs.replace(CostSource::Processes(processes.clone()));
        Ok(processes)
    }
}

/// Injects a scenario's fault, and returns the processes that run afterwards.
pub(super) fn inject(servers: &mut Subject, scenario: Scenario) -> Result<Vec<u32>, String> {
    match scenario {
        Scenario::LeaderKill => servers.kill_leader()?,
        _ => servers.crash_and_respawn()?,
    }
    Ok(servers.processes())
}
