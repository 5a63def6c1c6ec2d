//! Cluster membership at run time: peer connections, recovery from a rolled-back disk, and shutdown
//! after removal.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::{blocking, random, spawn_local, timer};

use super::core::{CoreState, PeerLinks};
use super::disk::{Identity, IdentityFile, Marker};
use super::executor::StartError;
use super::peers::transport::Transport;
use super::peers::{Handler, PeerMetrics, PeerNetwork, Peers};
use super::simulated;
use crate::cluster::{ClusterOptions, MemberInfo};
use crate::peer::{JoinResponse, PeerMessage};
use crate::replica::{Rules, incarnation_after};

/// How long a removed member keeps running so that it can respond to the request that removed it.
const REMOVAL_GRACE: Duration = Duration::from_secs(1);

/// How often Raft is asked whether it has found a rolled-back disk.
const ROLLBACK_POLL: Duration = Duration::from_millis(250);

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

    /// How this member introduces itself to peers.
    pub(super) fn peer_identity(&self, identity: &Identity) -> crate::peer::Identity {
        crate::peer::Identity {
            cluster_id: identity.cluster_id,
            member_id: identity.member_id,
            incarnation: identity.incarnation,
            name: self.options.name.clone(),
        }
    }

    /// Connects to the peers. Runs on core 0.
    pub(super) fn connect(
        self,
        core: &Rc<CoreState>,
        identity: &Identity,
        file: IdentityFile,
        shutdown: Shutdown,
        removed: Removed,
    ) -> Result<Connected, StartError> {
        let own = self.peer_identity(identity);
        spawn_local(recover_from_rollbacks(Rc::clone(core), identity.clone(), file.clone()));
        let removal = RemovalShutdown { shutdown, removed, file };
        let handler = Rc::new(PeerHandler {
            core: Rc::clone(core),
            cluster_id: identity.cluster_id,
            own_id: identity.member_id,
            removal: removal.clone(),
        });
        let peers: Rc<dyn Transport> = match simulated::host() {
            Some(host) => host.connect(own, handler),
            None => Rc::new(Peers::start(own, self.network, handler, self.metrics)?),
        };
        let initial = identity.members.iter().map(|member| (member.id, member.clone()));
        core.set_peers(Rc::new(Links {
            peers: peers.clone(),
            own_id: identity.member_id,
            known: RefCell::new(initial.collect()),
            was_member: Cell::new(false),
            removal,
        }));
        Ok(Connected { peers })
    }
}

/// Gives the member a new incarnation whenever Raft finds that its disk has lost acknowledged
/// entries.
async fn recover_from_rollbacks(core: Rc<CoreState>, identity: Identity, file: IdentityFile) {
    let mut has_failed = false;
    loop {
        timer::sleep(timer::until_tick(ROLLBACK_POLL)).await;
        if !core.with_controller(|member| member.sequencer().node().has_lost_entries()) {
            continue;
        }
        let known = core.with_controller(|member| member.sequencer().node().newest_incarnation());
        let recording = async {
            let incarnation = incarnation_after(known, random()?);
            let file = file.clone();
            let next = Identity { incarnation, ..identity.clone() };
            blocking(move || file.write(&next)).await?;
            Ok::<_, StartError>(incarnation)
        };
        match recording.await {
            Ok(incarnation) => {
                tracing::warn!(
                    "the data directory lacks entries that this member has acknowledged, as an \
                     older copy or a new disk does; the member catches up as a learner and then votes again"
                );
                let now_ms = timer::monotonic_ms();
                core.drive(|replica, out| replica.reincarnate(incarnation, now_ms, out));
                has_failed = false;
            }
            Err(error) if !std::mem::replace(&mut has_failed, true) => tracing::error!(
                "the data directory lacks entries that this member has acknowledged, and the member \
                 retries until it can record that and rejoin: {error}"
            ),
            Err(_) => {}
        }
    }
}

/// Open peer connections.
pub(super) struct Connected {
    peers: Rc<dyn Transport>,
}

impl Connected {
    pub(super) fn transport(&self) -> Rc<dyn Transport> {
        Rc::clone(&self.peers)
    }

    /// See [`Transport::take_stood_in`].
    pub(super) fn take_stood_in(&self) -> bool {
        self.peers.take_stood_in()
    }

    /// Closes the connections.
    pub(super) fn close(&self) {
        self.peers.stop();
    }
}

/// The outgoing side of the peer transport.
struct Links {
    peers: Rc<dyn Transport>,
    own_id: u64,
    /// Every member that is not known to be removed. Absence from the current membership proves
    /// nothing: that may be uncommitted, or an old one that this member is replaying.
    known: RefCell<BTreeMap<u64, MemberInfo>>,
    /// Whether a membership has included this member. False right after joining.
    was_member: Cell<bool>,
    removal: RemovalShutdown,
}

impl PeerLinks for Links {
    fn send(&self, to: u64, message: PeerMessage) {
        self.peers.send(to, message);
    }

    fn set_members(&self, members: &[MemberInfo], removed: Vec<u64>) {
        if members.iter().any(|member| member.id == self.own_id) {
            self.was_member.set(true);
        } else if self.was_member.get() && removed.contains(&self.own_id) {
            self.removal.leave();
        }
        let known: Vec<MemberInfo> = {
            let mut known = self.known.borrow_mut();
            known.extend(members.iter().map(|member| (member.id, member.clone())));
            known.retain(|id, _| *id == self.own_id || !removed.contains(id));
            known.values().cloned().collect()
        };
        self.peers.set_members(&known, removed);
    }
}

/// The incoming side of the peer transport.
struct PeerHandler {
    core: Rc<CoreState>,
    cluster_id: u64,
    own_id: u64,
    removal: RemovalShutdown,
}

impl Handler for PeerHandler {
    fn messages(&self, from: u64, mut messages: Vec<PeerMessage>) {
        messages.retain(|message| !self.core.take_hash_message(from, message));
        let now_ms = timer::monotonic_ms();
        self.core.drive(|replica, out| {
            for message in messages {
                replica.peer_message(from, message, now_ms, out);
            }
        });
    }

    fn join(&self, peer_urls: &[String]) -> Option<JoinResponse> {
        let members = self.core.with_controller(|member| member.members_for_joiner(peer_urls));
        JoinResponse::of_member((self.cluster_id, self.own_id), members, peer_urls)
    }

    fn connected(&self) {
        self.core.drive(|replica, out| replica.peer_connected(timer::monotonic_ms(), out));
    }

    fn backlog(&self, peer: u64, has_backlog: bool) {
        self.core.drive(|replica, out| {
            replica.peer_backlog(peer, has_backlog, timer::monotonic_ms(), out);
        });
    }

    fn lost(&self, peer: u64) {
        self.core.drive(|replica, out| replica.peer_lost(peer, timer::monotonic_ms(), out));
    }

    /// Disconnects at once: after `--force-new-cluster`, the removed members may be a quorum of
    /// their own.
    fn removed(&self, _by: u64) {
        self.removal.leave();
        if let Some(connected) = self.core.take_connected() {
            connected.close();
        }
        self.core.drive(|replica, out| replica.refused_as_removed(timer::monotonic_ms(), out));
    }
}

/// Shuts down a member that was removed from the cluster.
#[derive(Clone)]
struct RemovalShutdown {
    shutdown: Shutdown,
    removed: Removed,
    file: IdentityFile,
}

impl RemovalShutdown {
    fn leave(&self) {
        if self.removed.set(()).is_err() {
            return;
        }
        tracing::warn!(
            "this member has been permanently removed from the cluster, and is stopping"
        );
        let shutdown = self.shutdown.clone();
        let file = self.file.clone();
        spawn_local(async move {
            if let Err(error) = blocking(move || file.set(Marker::Removed, true)).await {
                tracing::error!(
                    "cannot record this member's removal in its data directory: {error}"
                );
            }
        });
        spawn_local(async move {
            timer::sleep(REMOVAL_GRACE).await;
            shutdown.request();
        });
    }
}
