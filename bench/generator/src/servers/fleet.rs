//! A cluster (or a single node) under test. Members start together and can be killed and restarted
//! individually. Dropping it ends all processes and removes their directories.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;

use super::peer::{MemberConfig, Peer};
use super::server::{DATA, Logs, ScratchDirectory, Server, free_ports};
use super::testbed::Testbed;
use crate::conditions::delay::Switch;
use crate::conditions::disk::DiskCounters;
use crate::conditions::network::Proxy;
use crate::limits;
use crate::load::grpc::{CallError, Channel, Endpoint, frame};
use crate::load::runtime::within;
use crate::load::wire;
use crate::proc::check_running;
use crate::result::cost::CostSource;

/// gRPC's retryable status code.
const UNAVAILABLE: u32 = 14;

const STATUS: &str = "/etcdserverpb.Maintenance/Status";
const MOVE_LEADER: &str = "/etcdserverpb.Maintenance/MoveLeader";
const MEMBER_ADD: &str = "/etcdserverpb.Cluster/MemberAdd";

/// A running member, or the data directory of a stopped one.
#[expect(clippy::large_enum_variant, reason = "a cluster has a handful of members")]
enum MemberState {
    Running(Server),
    Down(ScratchDirectory),
    /// Stopped, without a data directory.
    Gone,
}

/// Where a member listens.
struct Address {
    /// For clients and for peers.
    ports: [u16; 2],
    /// Where the other members connect: the peer port, or the port of `proxy`.
    advertised_port: u16,
    /// Present while the member runs, if the network is delayed.
    proxy: Option<Proxy>,
}

impl Address {
    fn new(testbed: &Testbed) -> Result<Self, String> {
        let ports = free_ports()?;
        let is_direct = testbed.conditions.round_trip.is_zero();
        let advertised_port = if is_direct { ports[1] } else { free_ports()?[0] };
        Ok(Self { ports, advertised_port, proxy: None })
    }

    fn peer_url(&self) -> String {
        format!("http://127.0.0.1:{}", self.advertised_port)
    }
}

/// A cluster.
pub struct Fleet {
    peer: Peer,
    testbed: Testbed,
    label: String,
    addresses: Vec<Address>,
    delays: Switch,
    /// The server whose privileges these members count as; set once the conditions are imposed.
    measured_as: Option<String>,
    /// The Kubernetes port of each member; empty for stores.
    secure_ports: Vec<u16>,
    /// It is one server without cluster flags.
    is_single_node: bool,
    states: Vec<MemberState>,
    ready_after: Duration,
}

/// A member's `Status` response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Status {
    /// Its own id.
    pub member: u64,
    /// The leader's ID, or 0 if there is none.
    pub leader: u64,
    /// Its newest revision.
    pub revision: u64,
    /// Raft's term.
    pub term: u64,
}

impl Fleet {
    /// Starts `members` of `peer` in fresh directories, and waits until each serves a linearizable read.
    /// A single member starts without cluster flags. The testbed's delays wait for
    /// [`Fleet::impose_conditions`].
    ///
    /// # Errors
    /// A member does not start or respond; includes the end of its log.
    pub fn start(
        testbed: &Testbed,
        peer: &Peer,
        label: &str,
        members: usize,
    ) -> Result<Self, String> {
        let started = Instant::now();
        let mut fleet = Self::launch(testbed, peer, label, members, false)?;
        (0..members).try_for_each(|member| fleet.wait_ready(member))?;
        let single = fleet.running().next().filter(|_| members == 1);
        fleet.ready_after = single.map_or(started.elapsed(), |(_, server)| server.ready_after());
        Ok(fleet)
    }

    /// Starts the members without waiting for them. With `kubernetes` they run `mainstay serve`.
    pub(crate) fn launch(
        testbed: &Testbed,
        peer: &Peer,
        label: &str,
        members: usize,
        kubernetes: bool,
    ) -> Result<Self, String> {
        let secure_ports = (0..members).filter(|_| kubernetes).map(|_| Ok(free_ports()?[0]));
        let mut fleet = Self {
            peer: peer.clone(),
            testbed: testbed.clone(),
            label: label.to_owned(),
            addresses: (0..members).map(|_| Address::new(testbed)).collect::<Result<_, _>>()?,
            delays: Switch::default(),
            measured_as: None,
            secure_ports: secure_ports.collect::<Result<_, String>>()?,
            is_single_node: members == 1,
            states: Vec::new(),
            ready_after: Duration::ZERO,
        };
        // Making disks takes time, in which early members would wait for the others.
        let directories = (0..members).map(|member| fleet.directory(member));
        let directories = directories.collect::<Result<Vec<_>, _>>()?;
        for (member, directory) in directories.into_iter().enumerate() {
            let server = fleet.spawn(member, directory, "new")?;
            fleet.states.push(MemberState::Running(server));
        }
        Ok(fleet)
    }

    /// Turns the delays on. If it matters who leads, member 0 does, whichever server this is.
    pub fn impose_conditions(&mut self, server_name: &str) -> Result<(), String> {
        if self.testbed.conditions.leader_matters() {
            self.move_leader(0)?;
        }
        self.delays.turn_on();
        self.measured_as = Some(server_name.to_owned());
        Ok(())
    }

    /// Makes `member` the leader.
    pub fn move_leader(&self, member: usize) -> Result<(), String> {
        let deadline = Instant::now() + limits::LEADER_TIMEOUT;
        let mut last_error = "it does not respond".to_owned();
        while Instant::now() < deadline && !crate::interrupt::requested() {
            let leader = self.leader()?;
            if leader == member {
                return Ok(());
            }
            if let Some((target, leader)) = self.status(member).zip(self.server(leader)) {
                let mut request = Vec::new();
                wire::put_number(&mut request, 1, target.member);
                let response = call(leader.endpoint(), MOVE_LEADER, &request);
                last_error = response.map_or_else(|error| error.to_string(), |_| "it lost".into());
            }
            std::thread::sleep(limits::STATUS_PAUSE);
        }
        Err(format!("{}: cannot make member {member} the leader: {last_error}", self.peer.name))
    }

    /// A member that runs.
    pub fn server(&self, member: usize) -> Option<&Server> {
        match self.states.get(member)? {
            MemberState::Running(server) => Some(server),
            _ => None,
        }
    }

    /// Privileges are recorded before processes end, because threads gain them under load.
    fn observe(&self) {
        if let Some(name) = &self.measured_as {
            self.testbed.observe(name, &self.processes());
        }
    }

    /// The bytes that the members have sent to each other, if proxies stand between them.
    pub fn peer_bytes(&self) -> Option<u64> {
        self.addresses.iter().map(|at| at.proxy.as_ref().map(Proxy::forwarded_bytes)).sum()
    }

    pub(crate) fn secure_ports(&self) -> &[u16] {
        &self.secure_ports
    }

    /// The data directory of the first running member.
    pub(crate) fn first_data(&self) -> Option<PathBuf> {
        self.running().next()?.1.data()
    }

    /// The time since the first running member was started.
    pub(crate) fn first_age(&self) -> Duration {
        self.running().next().map_or(Duration::ZERO, |(_, server)| server.age())
    }

    /// Stops a member with `signal` and starts it again, without waiting for it.
    pub fn respawn(&mut self, member: usize, signal: i32) -> Result<(), String> {
        self.observe();
        let directory = match std::mem::replace(&mut self.states[member], MemberState::Gone) {
            MemberState::Running(server) => server.end(signal),
            MemberState::Down(directory) => Some(directory),
            MemberState::Gone => None,
        };
        let directory = directory.ok_or("the member's directory is gone")?;
        self.states[member] = MemberState::Running(self.spawn(member, directory, "new")?);
        Ok(())
    }

    fn directory(&self, member: usize) -> Result<ScratchDirectory, String> {
        let mut directory = self.testbed.directory(&format!("{}-m{member}", self.label))?;
        let latency = self.testbed.conditions.flush_latency_of(member, self.testbed.members);
        if !latency.is_zero() {
            directory
                .mount_data(self.delays.delay(latency), self.testbed.conditions.disk_limits)?;
        }
        Ok(directory)
    }

    fn initial_cluster(&self) -> String {
        let urls = self.addresses.iter().enumerate();
        let urls = urls.map(|(member, address)| format!("m{member}={}", address.peer_url()));
        urls.collect::<Vec<_>>().join(",")
    }

    fn spawn(
        &mut self,
        member: usize,
        directory: ScratchDirectory,
        state: &str,
    ) -> Result<Server, String> {
        let name = format!("m{member}");
        let cluster = self.initial_cluster();
        let Address { ports, advertised_port, ref mut proxy } = self.addresses[member];
        if advertised_port != ports[1] && proxy.is_none() {
            let round_trip = self.delays.delay(self.testbed.conditions.round_trip);
            *proxy = Some(Proxy::start(advertised_port, ports[1], round_trip)?);
        }
        let config = MemberConfig { name: &name, ports, cluster: &cluster, state };
        let data = directory.path().join(DATA);
        let mut flags = if self.is_single_node {
            self.peer.flags(&data, ports)
        } else {
            self.peer.proxied_member_flags(&data, &config, advertised_port)
        };
        if let Some(port) = self.secure_ports.get(member) {
            let serve = ["serve", "--bind-address=127.0.0.1", &format!("--secure-port={port}")];
            flags.splice(..1, serve.map(str::to_owned));
            self.testbed.configure_api_server(directory.path(), &mut flags)?;
        }
        Server::spawn(&self.peer, &flags, ports[0], directory)
    }

    pub fn wait_ready(&mut self, member: usize) -> Result<(), String> {
        match &mut self.states[member] {
            MemberState::Running(server) => server.wait_ready(&self.peer),
            _ => Err(format!("member {member} of {} does not run", self.peer.name)),
        }
    }

    /// How many members there are, running or not.
    #[must_use]
    pub fn size(&self) -> usize {
        self.states.len()
    }

    /// The time from the first start until all members had responded.
    #[must_use]
    pub(crate) fn ready_after(&self) -> Duration {
        self.ready_after
    }

    fn running(&self) -> impl Iterator<Item = (usize, &Server)> {
        self.states.iter().enumerate().filter_map(|(member, state)| match state {
            MemberState::Running(server) => Some((member, server)),
            _ => None,
        })
    }

    /// The processes that run.
    #[must_use]
    pub fn processes(&self) -> Vec<u32> {
        self.running().map(|(_, server)| server.process()).collect()
    }

    /// The members' disks, if those count all that the servers write. An audit log lies beside them.
    pub(crate) fn disks(&self) -> Vec<Arc<DiskCounters>> {
        let disks: Option<_> = self.running().map(|(_, server)| server.disk().cloned()).collect();
        disks.filter(|_| !self.testbed.conditions.production).unwrap_or_default()
    }

    pub fn cost_source(&self) -> CostSource {
        CostSource::Processes(self.processes(), self.disks())
    }

    /// The client endpoints of the members that run, in their order.
    pub fn addresses(&self) -> Vec<Endpoint> {
        self.running().map(|(_, server)| server.endpoint().clone()).collect()
    }

    /// The client endpoints, leader first, so that a single connection goes to the leader.
    ///
    /// # Errors
    /// The members do not agree on a leader.
    pub fn endpoints(&self) -> Result<Vec<Endpoint>, String> {
        let mut endpoints = self.addresses();
        if endpoints.len() > 1 {
            endpoints.rotate_left(self.leader()?);
        }
        Ok(endpoints)
    }

    /// The last lines that the members logged.
    #[must_use]
    pub fn log_end(&self) -> String {
        let ends =
            self.running().map(|(member, server)| format!("m{member}: {}", server.log_end()));
        ends.collect::<Vec<_>>().join("\n")
    }

    pub fn logs(&self) -> Logs {
        let logs = self.states.iter().map(|state| match state {
            MemberState::Running(server) => server.log(),
            MemberState::Down(directory) => directory.log(),
            MemberState::Gone => String::new(),
        });
        logs.enumerate().map(|(member, log)| (format!("m{member}"), log)).collect()
    }

    /// Stops all members with SIGTERM, then SIGKILL after a timeout.
    pub fn stop(mut self) {
        self.observe();
        for state in std::mem::take(&mut self.states) {
            if let MemberState::Running(server) = state {
                server.stop();
            }
        }
    }

    /// Waits for a leader that a majority agrees on, and returns its index.
    ///
    /// # Errors
    /// There is none within the timeout.
    pub fn leader(&self) -> Result<usize, String> {
        let deadline = Instant::now() + limits::LEADER_TIMEOUT;
        loop {
            check_running(&self.processes()).map_err(|error| {
                format!("{}: {error}; logs:\n{}", self.peer.name, self.log_end())
            })?;
            let statuses: Vec<(usize, Status)> = self
                .running()
                .filter_map(|(member, server)| Some((member, status(server.endpoint())?)))
                .collect();
            if let Some(leader) = agreed(&statuses, self.size()) {
                return Ok(leader);
            }
            if Instant::now() > deadline {
                return Err(format!("{}: no leader; logs:\n{}", self.peer.name, self.log_end()));
            }
            std::thread::sleep(limits::STATUS_PAUSE);
        }
    }

    /// Requests a member's status.
    #[must_use]
    pub fn status(&self, member: usize) -> Option<Status> {
        status(self.server(member)?.endpoint())
    }

    /// Ends a member by SIGKILL; its directory stays.
    pub fn kill(&mut self, member: usize) {
        // Connections to a dead member are refused, with a proxy as without.
        self.addresses[member].proxy = None;
        self.states[member] = match std::mem::replace(&mut self.states[member], MemberState::Gone) {
            MemberState::Running(server) => {
                server.end(libc::SIGKILL).map_or(MemberState::Gone, MemberState::Down)
            }
            other => other,
        };
    }

    /// Restarts a killed member and waits until it responds.
    ///
    /// # Errors
    /// It does not start or respond.
    pub fn restart(&mut self, member: usize) -> Result<(), String> {
        let MemberState::Down(directory) =
            std::mem::replace(&mut self.states[member], MemberState::Gone)
        else {
            return Err(format!("member {member} of {} was not killed", self.peer.name));
        };
        self.states[member] = MemberState::Running(self.spawn(member, directory, "new")?);
        self.wait_ready(member)
    }

    /// Adds a member and starts it, without waiting for it. Returns its index and its start time.
    ///
    /// # Errors
    /// The cluster rejects it, or it does not start.
    pub fn add(&mut self) -> Result<(usize, Instant), String> {
        let member = self.size();
        self.addresses.push(Address::new(&self.testbed)?);
        let directory = self.directory(member)?;
        let mut request = Vec::new();
        wire::put_bytes(&mut request, 1, self.addresses[member].peer_url().as_bytes());
        let deadline = Instant::now() + limits::LEADER_TIMEOUT;
        loop {
            let leader = self.leader()?;
            let MemberState::Running(server) = &self.states[leader] else {
                return Err("the leader does not run".to_owned());
            };
            match call(server.endpoint(), MEMBER_ADD, &request) {
                Ok(_) => break,
                // etcd rejects MemberAdd until the members have been connected for a few seconds.
                Err(CallError::Status { code: UNAVAILABLE, .. }) if Instant::now() < deadline => {
                    std::thread::sleep(limits::MEMBER_ADD_PAUSE);
                }
                Err(error) => {
                    return Err(format!("{}: no member can be added: {error}", self.peer.name));
                }
            }
        }
        let started = Instant::now();
        let server = self.spawn(member, directory, "existing")?;
        self.states.push(MemberState::Running(server));
        Ok((member, started))
    }

    /// Whether the process of a member still runs.
    #[must_use]
    pub fn is_alive(&self, member: usize) -> bool {
        match &self.states[member] {
            MemberState::Running(server) => crate::proc::sample(server.process()).is_ok(),
            _ => false,
        }
    }
}

impl Drop for Fleet {
    fn drop(&mut self) {
        self.observe();
    }
}

/// The member that reports itself as leader in the newest term, if a majority agrees.
fn agreed(statuses: &[(usize, Status)], size: usize) -> Option<usize> {
    let newest = statuses.iter().map(|(_, status)| status.term).max()?;
    let (leader, own) = statuses
        .iter()
        .find(|(_, status)| status.leader == status.member && status.term == newest)?;
    let agree = statuses.iter().filter(|(_, status)| status.leader == own.member);
    (own.member != 0 && agree.count() * 2 > size).then_some(*leader)
}

fn status(endpoint: &Endpoint) -> Option<Status> {
    let response = call(endpoint, STATUS, &[]).ok()?;
    let header = wire::message(&response, 1).ok()??;
    Some(Status {
        member: wire::number(header, 2).ok()?,
        leader: wire::number(&response, 4).ok()?,
        revision: wire::number(header, 3).ok()?,
        term: wire::number(&response, 6).ok()?,
    })
}

/// Makes one unary call on a new connection.
fn call(endpoint: &Endpoint, path: &str, message: &[u8]) -> Result<Bytes, CallError> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| CallError::Transport(error.to_string()))?;
    let work = async {
        let channel = Channel::open(endpoint).await?;
        within(limits::SERVER_PROBE_TIMEOUT, channel.unary_at(path, frame(message))).await
    };
    tokio::task::LocalSet::new().block_on(&runtime, work)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leader_needs_a_majority() {
        let status = |member, leader, term| Status { member, leader, revision: 1, term };
        for (statuses, expected) in [
            (&[(0, status(1, 2, 5)), (1, status(2, 2, 5)), (2, status(3, 2, 5))][..], Some(1)),
            (&[(0, status(1, 2, 5)), (1, status(2, 2, 5))], Some(1)),
            (&[(1, status(2, 2, 5))], None),
            // A deposed leader that has not noticed yet.
            (&[(0, status(1, 1, 4)), (1, status(2, 0, 5)), (2, status(3, 0, 5))], None),
            (&[(0, status(1, 1, 4)), (1, status(2, 2, 5)), (2, status(3, 2, 5))], Some(1)),
            (&[(0, status(1, 0, 5)), (1, status(2, 0, 5)), (2, status(3, 0, 5))], None),
            (&[], None),
        ] {
            assert_eq!(agreed(statuses, 3), expected, "{statuses:?}");
        }
    }
}
