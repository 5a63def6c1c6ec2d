//! Cluster membership at run time: member identity, peer connections and shutdown after removal.

use std::cell::Cell;
use std::rc::Rc;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, UNIX_EPOCH};

use super::core::{CoreState, PeerLinks};
use super::disk::Identity;
use super::executor::StartError;
use super::peers::{Handler, PeerMetrics, PeerNetwork, Peers, probe_membership, request_join};
use super::signal::Shutdown;
use super::{random, spawn_local, timer};
use crate::cluster::{ClusterOptions, Initial, MemberInfo};
use crate::peer::{JoinResponse, PeerMessage, PeerUrl, UrlError};
use crate::replica::Rules;

/// How long a removed member keeps running so that it can replicate its removal.
const REMOVAL_GRACE: Duration = Duration::from_secs(1);

/// Configuration for running as a cluster member.
#[derive(Clone)]
pub struct ClusterConfig {
    pub options: ClusterOptions,
    /// The transport to other members.
    pub network: Arc<dyn PeerNetwork>,
    pub metrics: Arc<PeerMetrics>,
}

/// Set once this member has been removed from the cluster.
pub(super) type Removed = Arc<OnceLock<()>>;

impl ClusterConfig {
    /// Determines the identity of a member that starts with an empty data directory.
    pub(super) fn first_identity(&self) -> Result<Identity, StartError> {
        let options = &self.options;
        match &options.initial {
            Initial::Alone => {
                let (cluster_id, member_id) = (random()?, random()?);
                let peer_urls = options.peer_urls.clone();
                let own = MemberInfo { id: member_id, peer_urls, ..MemberInfo::default() };
                Ok(Identity {
                    cluster_id,
                    member_id,
                    incarnation: 0,
                    voters: vec![member_id],
                    members: vec![own],
                })
            }
            Initial::New { cluster_id, member_id, members } => {
                self.check_not_bootstrapped(*member_id, members)?;
                Ok(Identity {
                    cluster_id: *cluster_id,
                    member_id: *member_id,
                    incarnation: 0,
                    voters: members.iter().map(|member| member.id).collect(),
                    members: members.clone(),
                })
            }
            Initial::Join { peer_urls } => {
                let (network, own) = (Arc::clone(&self.network), options.peer_urls.clone());
                let response = request_join(network, &options.name, parse(peer_urls)?, own)
                    .map_err(|error| StartError::Join(error.to_string()))?;
                let own = response.members.iter().find(|member| member.id == response.member_id);
                let has_started = own.is_some_and(|own| !own.name.is_empty());
                Ok(Identity {
                    cluster_id: response.cluster_id,
                    member_id: response.member_id,
                    // A member that lost its disk lost its votes too; a new incarnation signals
                    // that to peers.
                    incarnation: if has_started { seconds_now() } else { 0 },
                    // The voters come from the log.
                    voters: Vec::new(),
                    members: response.members,
                })
            }
        }
    }

    /// Refuses to bootstrap if peers know this member as already started: it may have cast votes
    /// that its empty disk does not record.
    fn check_not_bootstrapped(&self, id: u64, members: &[MemberInfo]) -> Result<(), StartError> {
        let others = members.iter().filter(|member| member.id != id);
        let urls: Vec<String> = others.flat_map(|other| other.peer_urls.clone()).collect();
        if urls.is_empty() {
            return Ok(());
        }
        let (network, own) = (Arc::clone(&self.network), self.options.peer_urls.clone());
        let known = probe_membership(network, &self.options.name, parse(&urls)?, own)
            .map_err(|error| StartError::Join(error.to_string()))?;
        let started = |member: &MemberInfo| member.id == id && !member.name.is_empty();
        match known.is_some_and(|known| known.members.iter().any(started)) {
            true => Err(StartError::Bootstrapped(id)),
            false => Ok(()),
        }
    }

    pub(super) fn rules(&self) -> Rules {
        Rules {
            request_timeout_ms: 5_000 + 2 * self.options.election_ms,
            election_ms: self.options.election_ms,
            initial_ticks: self.options.raft_options().election_ticks - 1,
            strict_reconfig: self.options.strict_reconfig,
            max_learners: self.options.max_learners,
        }
    }

    pub(super) fn heartbeat(&self) -> Duration {
        Duration::from_millis(self.options.heartbeat_ms.max(1))
    }

    /// Connects to the peers. Runs on core 0.
    pub(super) fn connect(
        self,
        core: &Rc<CoreState>,
        identity: &Identity,
        shutdown: Shutdown,
        removed: Removed,
    ) -> Result<Connected, StartError> {
        let own = crate::peer::Identity {
            cluster_id: identity.cluster_id,
            member_id: identity.member_id,
            incarnation: identity.incarnation,
            name: self.options.name.clone(),
        };
        let removal = RemovalShutdown { shutdown, removed };
        let handler = Rc::new(PeerHandler {
            core: Rc::clone(core),
            cluster_id: identity.cluster_id,
            removal: removal.clone(),
        });
        let peers = Peers::start(own, self.network, handler, self.metrics)?;
        let (own_id, was_member) = (identity.member_id, Cell::new(false));
        let initial = identity.members.clone();
        let links = Links { peers: peers.clone(), own_id, initial, was_member, removal };
        core.set_peers(Rc::new(links));
        Ok(Connected { peers })
    }
}

/// Open peer connections.
pub(super) struct Connected {
    peers: Peers,
}

impl Connected {
    /// Closes the connections.
    pub(super) fn close(&self) {
        self.peers.stop();
    }
}

fn parse(urls: &[String]) -> Result<Vec<PeerUrl>, StartError> {
    let parse =
        |url: &String| url.parse().map_err(|error: UrlError| StartError::Join(error.to_string()));
    urls.iter().map(parse).collect()
}

/// Wall-clock seconds, used as an incarnation number greater than earlier ones.
fn seconds_now() -> u64 {
    timer::wall_clock().duration_since(UNIX_EPOCH).map_or(1, |since| since.as_secs())
}

/// The outgoing side of the peer transport.
struct Links {
    peers: Peers,
    own_id: u64,
    initial: Vec<MemberInfo>,
    /// Whether the applied membership includes this member. False right after joining.
    was_member: Cell<bool>,
    removal: RemovalShutdown,
}

impl PeerLinks for Links {
    fn send(&self, to: u64, message: PeerMessage) {
        self.peers.send(to, message);
    }

    fn note_removed(&self, members: Vec<u64>) {
        self.peers.note_removed(members);
    }

    fn set_members(&self, members: &[MemberInfo]) {
        let is_member = members.iter().any(|member| member.id == self.own_id);
        // A joining member first replays old memberships. Until it reaches its own addition, keep
        // the peers from the join response.
        let from_initial =
            || self.initial.iter().filter(|one| members.iter().all(|all| all.id != one.id));
        match is_member || self.was_member.get() {
            true => self.peers.set_members(members),
            false => self
                .peers
                .set_members(&members.iter().chain(from_initial()).cloned().collect::<Vec<_>>()),
        }
        if self.was_member.replace(is_member) && !is_member {
            self.removal.leave();
        }
    }
}

/// The incoming side of the peer transport.
struct PeerHandler {
    core: Rc<CoreState>,
    cluster_id: u64,
    removal: RemovalShutdown,
}

impl Handler for PeerHandler {
    fn messages(&self, from: u64, messages: Vec<PeerMessage>) {
        let now_ms = timer::monotonic_ms();
        self.core.drive(|replica, out| {
            for message in messages {
                replica.peer_message(from, message, now_ms, out);
            }
        });
    }

    fn join(&self, peer_urls: &[String]) -> Option<JoinResponse> {
        if self.core.shared().leader() == 0 {
            return None;
        }
        let members = self.core.members();
        let has_url =
            |member: &&MemberInfo| member.peer_urls.iter().any(|url| peer_urls.contains(url));
        let member_id = members.iter().find(has_url).map_or(0, |member| member.id);
        Some(JoinResponse { cluster_id: self.cluster_id, member_id, members })
    }

    fn lost(&self, peer: u64) {
        self.core.drive(|replica, out| replica.peer_lost(peer, timer::monotonic_ms(), out));
    }

    fn removed(&self, _by: u64) {
        self.removal.leave();
    }
}

/// Shuts down a member that was removed from the cluster.
#[derive(Clone)]
struct RemovalShutdown {
    shutdown: Shutdown,
    removed: Removed,
}

impl RemovalShutdown {
    fn leave(&self) {
        if self.removed.set(()).is_err() {
            return;
        }
        eprintln!("the member has been permanently removed from the cluster: it stops");
        let shutdown = self.shutdown.clone();
        spawn_local(async move {
            timer::sleep(REMOVAL_GRACE).await;
            shutdown.request();
        });
    }
}
