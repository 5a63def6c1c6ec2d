//! The system under test, started by the benchmark: a store, or API servers with their store.

use super::api_server::ApiServer;
use super::fleet::Fleet;
use super::peer::Peer;
use super::server::Logs;
use super::testbed::Testbed;
use crate::kube::config::Target;
use crate::load::grpc::Endpoint;
use crate::load::run::Plan;
use crate::result::cost::CostSource;
use std::time::Duration;

pub enum Subject {
    Store(Box<Fleet>),
    Api(Box<ApiServer>),
}

impl Subject {
    /// Starts the servers, and imposes the testbed's conditions once they are ready.
    pub fn start(
        testbed: &Testbed,
        peer: &Peer,
        is_kubernetes: bool,
        label: &str,
    ) -> Result<Self, String> {
        if is_kubernetes {
            return Ok(Self::Api(ApiServer::start_on(testbed, peer, label)?.into()));
        }
        let mut fleet = Fleet::start(testbed, peer, label, testbed.members)?;
        fleet.impose_conditions(&peer.name)?;
        Ok(Self::Store(fleet.into()))
    }

    /// The members' endpoints, the leader's first, and, for API servers, the administrator's credentials.
    pub fn address(&self) -> Result<(Vec<Endpoint>, Option<Target>), String> {
        Ok(match self {
            Self::Store(fleet) => (fleet.endpoints()?, None),
            Self::Api(server) => {
                let mut endpoints = server.endpoints().to_vec();
                if endpoints.len() > 1 {
                    endpoints.rotate_left(server.store().leader()?);
                }
                (endpoints, Some(server.target().clone()))
            }
        })
    }

    pub fn store(&self) -> &Fleet {
        match self {
            Self::Store(fleet) => fleet,
            Self::Api(server) => server.store(),
        }
    }

    /// The newest Raft term, if there are several members.
    pub fn term(&self) -> Option<u64> {
        let store = Some(self.store()).filter(|store| store.size() > 1)?;
        (0..store.size()).filter_map(|member| Some(store.status(member)?.term)).max()
    }

    /// Points a plan at these servers.
    pub fn aim(&self, plan: &mut Plan) -> Result<(), String> {
        (plan.endpoints, plan.target) = self.address()?;
        Ok(())
    }

    pub fn processes(&self) -> Vec<u32> {
        match self {
            Self::Store(fleet) => fleet.processes(),
            Self::Api(server) => server.processes(),
        }
    }

    pub fn cost_source(&self) -> CostSource {
        CostSource::Processes(self.processes(), self.store().disks())
    }

    /// Where the store's members and the API servers have their `/metrics`.
    pub fn metrics_endpoints(&self) -> Vec<Endpoint> {
        let mut endpoints = self.store().addresses();
        if let Self::Api(server) = self {
            endpoints.extend(server.endpoints().iter().map(|member| server.target().at(member)));
        }
        endpoints
    }

    pub fn logs(&self) -> Logs {
        match self {
            Self::Store(fleet) => fleet.logs(),
            Self::Api(server) => server.logs(),
        }
    }

    pub fn log_end(&self) -> String {
        match self {
            Self::Store(fleet) => fleet.log_end(),
            Self::Api(server) => server.log_end(),
        }
    }

    pub fn ready_after(&self) -> Duration {
        match self {
            Self::Store(fleet) => fleet.ready_after(),
            Self::Api(server) => server.ready_after(),
        }
    }

    /// Kills the first server that clients talk to and starts it again, without waiting for it.
    pub(crate) fn crash_and_respawn(&mut self) -> Result<(), String> {
        match self {
            Self::Store(fleet) => fleet.respawn(fleet.leader()?, libc::SIGKILL),
            Self::Api(server) => server.respawn(libc::SIGKILL),
        }
    }

    /// Kills the Raft leader: a member of etcd, or a whole Mainstay.
    pub(crate) fn kill_leader(&mut self) -> Result<(), String> {
        match self {
            Self::Store(fleet) => fleet.leader().map(|leader| fleet.kill(leader)),
            Self::Api(server) => server.kill_leader(),
        }
    }

    pub fn stop(self) {
        match self {
            Self::Store(fleet) => fleet.stop(),
            Self::Api(server) => server.stop(),
        }
    }
}
