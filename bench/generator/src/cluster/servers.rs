//! The servers that a simulation runs against, and the faults that are injected into them.
//!
//! A child process dies with the thread that started it. So the main thread owns the servers, and
//! the simulation, on a thread of its own, sends it requests for faults, and learns from it when a
//! server has exited.

use super::controllers::RunningControllers;
use super::options::Scenario;
use crate::kube::config::Target;
use crate::load::grpc::Endpoint;
use crate::result::cost::CostSource;
use crate::servers::subject::Subject;
use crate::{limits, proc};
use std::cell::RefCell;
use std::sync::mpsc;
use tokio::sync::{oneshot, watch};

/// Where the simulation connects.
#[derive(Clone)]
pub struct Address {
    pub members: Vec<Endpoint>,
    /// Absent for the etcd API.
    pub target: Option<Target>,
    pub costs: CostSource,
}

/// Receives the process IDs after a fault.
type FaultRequest = oneshot::Sender<Result<Vec<u32>, String>>;

/// The simulation's handle on the servers.
pub struct FaultInjector {
    requests: mpsc::Sender<FaultRequest>,
    costs: RefCell<CostSource>,
    exit: watch::Receiver<String>,
    /// The processes of the real controllers that were started.
    pub(super) controllers: Vec<u32>,
}

/// The main thread's end of a [`FaultInjector`].
pub struct Supervisor {
    requests: mpsc::Receiver<FaultRequest>,
    exit: watch::Sender<String>,
}

impl Supervisor {
    /// Injects faults until the simulation ends, or a server exits by itself.
    pub fn run(self, servers: &mut Subject, controllers: &RunningControllers, scenario: Scenario) {
        loop {
            if let Err(error) = proc::check_running(&servers.processes()) {
                eprintln!("mainstay-bench: {error}; the end of the logs:\n{}", servers.log_end());
                self.exit.send_replace(error);
                return;
            }
            if let Err(error) = controllers.check_running() {
                drop(self.exit.send(error));
                return;
            }
            match self.requests.recv_timeout(limits::EXIT_CHECK_PAUSE) {
                Ok(fault) => drop(fault.send(inject(servers, scenario))),
                Err(mpsc::RecvTimeoutError::Timeout) => {}
                Err(mpsc::RecvTimeoutError::Disconnected) => return,
            }
        }
    }
}

impl FaultInjector {
    pub fn new(costs: CostSource, controllers: Vec<u32>) -> (Self, Supervisor) {
        let (requests, receiver) = mpsc::channel();
        let (sender, exit) = watch::channel(String::new());
        (
            Self { requests, costs: RefCell::new(costs), exit, controllers },
            Supervisor { requests: receiver, exit: sender },
        )
    }

    /// Waits until a started server exits by itself, and says how. `None` if none was started.
    pub(super) async fn exit(&self) -> Option<String> {
        let mut exit = self.exit.clone();
        exit.changed().await.ok().map(|()| exit.borrow().clone())
    }

    pub(super) fn cost_source(&self) -> CostSource {
        self.costs.borrow().clone()
    }

    /// Injects the scenario's fault. Returns the servers' processes, which may still be starting.
    pub(super) async fn inject(&self) -> Result<Vec<u32>, String> {
        let (request, response) = oneshot::channel();
        drop(self.requests.send(request));
        let processes = response.await.map_err(|_| "no server was started".to_owned())??;
        self.costs.borrow_mut().set_processes(&processes);
        Ok(processes)
    }
}

/// Injects a scenario's fault, and returns the processes that run afterwards.
fn inject(servers: &mut Subject, scenario: Scenario) -> Result<Vec<u32>, String> {
    match scenario {
        Scenario::LeaderKill => servers.kill_leader()?,
        _ => servers.crash_and_respawn()?,
    }
    Ok(servers.processes())
}
