//! Clusters of real Mainstay or etcd processes on one machine, for black-box tests. `member` is one
//! process, `network` and `namespaces` partition members, `disk` is a disk that can be filled,
//! `faulty_disk` one that is slow or broken, and `scenario` has what these tests share.

mod disk;
mod faulty_disk;
mod member;
mod namespaces;
mod network;
pub mod scenario;

use std::path::{Path, PathBuf};
use std::time::Duration;

pub use disk::SmallDisk;
pub use faulty_disk::FaultyDisk;
use mainstay_proto::cluster::{MemberAddRequest, MemberAddResponse};
use mainstay_proto::maintenance::{HashKvRequest, HashKvResponse, StatusRequest, StatusResponse};
pub use member::Kind;
use member::{Launch, Member};
pub(crate) use network::Network;
pub use network::NetworkKind;
use prost::Message;

use crate::grpc::{Client, Failure, block_on};
use crate::process::Directory;
use crate::wait::{TIMEOUT, wait_for};

/// How long a poll waits for the status of a member, which may be blocked or cut off.
const STATUS_TIMEOUT: Duration = Duration::from_secs(3);
/// The most members that a test network has addresses for.
pub(crate) const MEMBERS_MAX: usize = 7;

/// What a cluster is made of.
#[derive(Debug)]
pub struct Options {
    pub kind: Kind,
    pub members: usize,
    pub network: NetworkKind,
    /// Flags for every member besides those that name addresses and directories.
    pub flags: Vec<String>,
    /// A separate data directory for one member.
    pub data_of: Option<(usize, PathBuf)>,
    /// Members serve Kubernetes, too (Mainstay's only).
    pub kubernetes: bool,
}

impl Options {
    /// Three directly connected members.
    pub fn three(kind: Kind) -> Options {
        let flags = Vec::new();
        let data_of = None;
        let kubernetes = false;
        Options { kind, members: 3, network: NetworkKind::Direct, flags, data_of, kubernetes }
    }
}

/// A running cluster. Its processes are killed on drop.
pub struct Cluster {
    kind: Kind,
    flags: Vec<String>,
    token: String,
    members: Vec<Member>,
    network: Network,
    directory: Directory,
}

impl Cluster {
    /// Starts all members and waits until they are healthy.
    pub fn start(options: Options) -> Cluster {
        Cluster::start_from(options, None)
    }

    /// Likewise, with another `mainstay` than the one under test.
    pub fn start_from(options: Options, binary: Option<&Path>) -> Cluster {
        assert!((1..=MEMBERS_MAX).contains(&options.members), "a cluster of 1 to {MEMBERS_MAX}");
        let network = Network::make(options.network, options.members);
        let directory = Directory::new();
        let members = (0..options.members).map(|number| {
            let data = match &options.data_of {
                Some((of, path)) if *of == number => path.clone(),
                _ => directory.path().join(format!("m{number}")),
            };
            let log = directory.path().join(format!("m{number}.log"));
            let kubernetes = options.kubernetes.then(|| format!("127.0.0.1:{}", free_port()));
            let mut member = Member::new(number, network.addresses(number), data, log);
            member.kubernetes = kubernetes;
            member.binary = binary.map(Path::to_owned);
            member
        });
        let mut cluster = Cluster {
            kind: options.kind,
            flags: options.flags,
            token: format!("mainstay-test-{}", std::process::id()),
            members: members.collect(),
            network,
            directory,
        };
        for number in 0..options.members {
            cluster.launch(number, "new");
        }
        cluster.wait_healthy();
        // Until then, the directory of a killed member counts as incomplete.
        for member in &cluster.members {
            let marker = member.data.join("member/catching-up");
            wait_for("the member has noted that it has caught up", || !marker.exists());
        }
        cluster
    }

    pub fn kind(&self) -> Kind {
        self.kind
    }

    /// How many members there are, running or not.
    pub fn size(&self) -> usize {
        self.members.len()
    }

    pub fn network(&self) -> &Network {
        &self.network
    }

    /// Where clients find this member.
    pub fn client(&self, member: usize) -> &str {
        &self.members[member].addresses.client
    }

    /// Where a member serves Kubernetes, if it does.
    pub fn kubernetes(&self, member: usize) -> Option<&str> {
        self.members[member].kubernetes.as_deref()
    }

    /// Where clients find each member.
    pub fn clients(&self) -> Vec<String> {
        self.members.iter().map(|member| member.addresses.client.clone()).collect()
    }

    pub fn data(&self, member: usize) -> &Path {
        &self.members[member].data
    }

    /// The URL at which the other members reach this one.
    pub fn peer_url(&self, member: usize) -> String {
        format!("http://{}", self.members[member].addresses.peer_advertised)
    }

    /// The value of `--initial-cluster`. Member `n` is named `mn`.
    pub fn initial_cluster(&self) -> String {
        let pair =
            |number: usize| format!("{}={}", self.members[number].name, self.peer_url(number));
        (0..self.size()).map(pair).collect::<Vec<_>>().join(",")
    }

    pub fn is_running(&mut self, member: usize) -> bool {
        self.members[member].is_running()
    }

    pub fn pid(&self, member: usize) -> u32 {
        self.members[member].pid()
    }

    fn launch(&mut self, number: usize, state: &str) {
        self.launch_with(number, state, &[]);
    }

    fn launch_with(&mut self, number: usize, state: &str, more: &[&str]) {
        let cluster = self.initial_cluster();
        let more = more.iter().map(|flag| (*flag).to_owned());
        let flags: Vec<String> = self.flags.iter().cloned().chain(more).collect();
        let launch = Launch {
            kind: self.kind,
            cluster: &cluster,
            state,
            token: &self.token,
            flags: &flags,
            prefix: &self.network.command_prefix(number),
        };
        let process = self.members[number].launch(&launch);
        self.network.runs(number, process);
    }

    /// Sets the `mainstay` of a member's next start; `None` for the one under test.
    pub fn set_binary(&mut self, member: usize, binary: Option<&Path>) {
        self.members[member].binary = binary.map(Path::to_owned);
    }

    /// Starts a stopped member without waiting for it.
    pub fn start_member(&mut self, member: usize) {
        self.launch(member, "new");
    }

    /// Likewise, with these flags besides those that all have.
    pub fn start_member_with(&mut self, member: usize, flags: &[&str]) {
        self.launch_with(member, "new", flags);
    }

    /// Starts a stopped member with `--initial-cluster-state=existing`, without waiting for it.
    pub fn join_member(&mut self, member: usize) {
        self.launch(member, "existing");
    }

    /// Waits until a member has ended by itself, and returns the end of its log.
    pub fn wait_exit(&mut self, member: usize) -> String {
        wait_for(&format!("member {member} ends"), || !self.is_running(member));
        self.kill(member);
        self.members[member].log_end()
    }

    /// Ends a member as a crash would.
    pub fn kill(&mut self, member: usize) {
        self.members[member].kill();
    }

    /// Stops a member with SIGTERM and waits for its exit.
    pub fn stop(&mut self, member: usize) {
        self.members[member].stop();
    }

    /// SIGSTOP.
    pub fn pause(&self, member: usize) {
        self.members[member].signal("STOP");
    }

    /// SIGCONT.
    pub fn resume(&self, member: usize) {
        self.members[member].signal("CONT");
    }

    /// A member's log across all its restarts.
    pub fn log(&self, member: usize) -> String {
        self.members[member].log_text()
    }

    /// Waits until every running member is healthy.
    pub fn wait_healthy(&mut self) {
        for member in 0..self.size() {
            if self.members[member].started() {
                self.wait_member_healthy(member);
            }
        }
    }

    /// Waits until this member is healthy.
    pub fn wait_member_healthy(&mut self, member: usize) {
        wait_for(&format!("member {member} is healthy"), || {
            assert!(self.members[member].is_running(), "member {member} has ended");
            self.members[member].is_healthy()
        });
    }

    /// Makes a unary call to one member. Returns `None` if there is no response in time.
    pub fn ask<Q: Message, A: Message + Default>(
        &self,
        member: usize,
        path: &str,
        request: &Q,
    ) -> Option<Result<A, Failure>> {
        self.ask_within(TIMEOUT, member, path, request)
    }

    fn ask_within<Q: Message, A: Message + Default>(
        &self,
        timeout: Duration,
        member: usize,
        path: &str,
        request: &Q,
    ) -> Option<Result<A, Failure>> {
        let response = async {
            let client = Client::try_connect(self.client(member)).await?;
            client.try_unary(path, request).await
        };
        block_on(async { tokio::time::timeout(timeout, response).await.ok()? })
    }

    pub fn status(&self, member: usize) -> Option<StatusResponse> {
        let path = "/etcdserverpb.Maintenance/Status";
        self.ask_within(STATUS_TIMEOUT, member, path, &StatusRequest {})?.ok()
    }

    /// Waits for a member to respond, and returns its ID in etcdctl's format.
    pub fn wait_member_id(&self, member: usize) -> String {
        let header = wait_for(&format!("member {member} responds"), || self.status(member)?.header);
        format!("{:x}", header.member_id)
    }

    /// Waits for a leader that a majority agrees on.
    pub fn leader(&self) -> usize {
        self.leader_other_than(None)
    }

    /// Waits for a leader other than `not`, which may take an election.
    pub fn leader_other_than(&self, not: Option<usize>) -> usize {
        wait_for(&format!("a leader other than {not:?}"), || {
            self.agreed_leader().filter(|leader| Some(*leader) != not)
        })
    }

    fn agreed_leader(&self) -> Option<usize> {
        let responsive = |member: &usize| self.members[*member].responds();
        let statuses: Vec<(usize, StatusResponse)> = (0..self.size())
            .filter(responsive)
            .filter_map(|member| Some((member, self.status(member)?)))
            .collect();
        let (leader, own) = statuses.iter().find(|(_, status)| {
            status.leader != 0
                && status.header.is_some_and(|own| own.member_id == status.leader)
                && statuses.iter().all(|(_, other)| other.raft_term <= status.raft_term)
        })?;
        let followers = statuses
            .iter()
            .filter(|(_, status)| status.leader == own.leader && status.raft_term == own.raft_term);
        (followers.count() * 2 > self.size()).then_some(*leader)
    }

    /// The leader and the others.
    pub fn roles(&self) -> (usize, Vec<usize>) {
        let leader = self.leader();
        (leader, (0..self.size()).filter(|member| *member != leader).collect())
    }

    /// Adds a member and starts it without waiting for it.
    pub fn add_member(&mut self, via: usize) -> usize {
        self.add(via, false, None)
    }

    /// Adds a learner and starts it without waiting for it.
    pub fn add_learner(&mut self, via: usize) -> usize {
        self.add(via, true, None)
    }

    /// Adds a learner that serves Kubernetes, and starts it without waiting for it.
    pub fn add_read_replica(&mut self, via: usize) -> usize {
        self.add(via, true, Some(format!("127.0.0.1:{}", free_port())))
    }

    /// Adds a member that does not run until [`join_member`](Self::join_member).
    pub fn add_stopped_member(&mut self, via: usize) -> usize {
        self.register(via, false)
    }

    /// Likewise for a learner.
    pub fn add_stopped_learner(&mut self, via: usize) -> usize {
        self.register(via, true)
    }

    fn add(&mut self, via: usize, is_learner: bool, kubernetes: Option<String>) -> usize {
        let number = self.register(via, is_learner);
        self.members[number].kubernetes = kubernetes;
        self.join_member(number);
        number
    }

    fn register(&mut self, via: usize, is_learner: bool) -> usize {
        let number = self.size();
        assert!(number < MEMBERS_MAX);
        let addresses = self.network.grow(number);
        let peer = format!("http://{}", addresses.peer_advertised);
        let request = MemberAddRequest { peer_urls: vec![peer], is_learner };
        let path = "/etcdserverpb.Cluster/MemberAdd";
        let added: Option<Result<MemberAddResponse, Failure>> = self.ask(via, path, &request);
        added.expect("a response").expect("a member is added");
        let data = self.directory.path().join(format!("m{number}"));
        let log = self.directory.path().join(format!("m{number}.log"));
        self.members.push(Member::new(number, addresses, data, log));
        number
    }

    /// Waits until all members have reached `revision`, and compares their hashes.
    pub fn assert_replicas_equal(&self, revision: i64) {
        let members = || 0..self.size();
        let what = format!("all members reach revision {revision}");
        let hashes: Vec<HashKvResponse> = wait_for(&what, || {
            if let Some(member) = members().find(|member| !self.has_reached(*member, revision)) {
                return Err(format!("member {member}: {:?}", self.status(member)));
            }
            let hash = |member| {
                self.hash(member, revision).ok_or_else(|| format!("member {member} is a learner"))
            };
            members().map(hash).collect()
        });
        let of = |hash: &HashKvResponse| (hash.hash, hash.compact_revision);
        assert!(
            hashes.iter().all(|hash| of(hash) == of(&hashes[0])),
            "replicas differ at revision {revision}: {hashes:?}"
        );
    }

    /// `None` from a learner. A member that rejoins first replays the entries in which it is a voter.
    fn hash(&self, member: usize, revision: i64) -> Option<HashKvResponse> {
        let path = "/etcdserverpb.Maintenance/HashKV";
        let response: Option<Result<HashKvResponse, Failure>> =
            self.ask(member, path, &HashKvRequest { revision });
        match response.expect("a response") {
            Err(failure) if failure.message == "etcdserver: rpc not supported for learner" => None,
            response => Some(response.expect("a hash")),
        }
    }

    fn has_reached(&self, member: usize, revision: i64) -> bool {
        let status = self.status(member).filter(|status| !status.is_learner);
        let status = status.and_then(|status| status.header);
        status.is_some_and(|header| header.revision >= revision)
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for member in &mut self.members {
            member.kill();
        }
        if std::thread::panicking() {
            for member in &self.members {
                eprintln!("the end of the log of {}:\n{}\n", member.name, member.log_end());
            }
        }
    }
}

pub use member::free_port;
