//! One member: its disk and flags, which outlive its processes, and its running process.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use mainstay_engine::Revision;
use mainstay_engine::auth_version::AuthVersion;
use mainstay_engine::cluster::{ClusterOptions, Initial, MemberInfo, ids};
use mainstay_engine::driver::ClusterConfig;
use mainstay_engine::driver::peers::PlainNetwork;
use mainstay_engine::driver::simulated::Core;
use mainstay_engine::message::Request;
use mainstay_engine::shared::Shared;
use mainstay_raft::{Membership, Node};
use mainstay_runtime::signal::Shutdown;

use super::{Life, World};
use crate::clients::watchers::Subscription;
use crate::host::{Disk, Process};
use crate::swarm::peer_url;

pub(crate) struct Member {
    pub(crate) disk: Disk,
    /// Its `--initial-cluster`; empty for a member that joins.
    pub(crate) initial_voters: Vec<u64>,
    /// Its next start has `--force-new-cluster`.
    pub(crate) is_forced: bool,
    pub(crate) life: u32,
    pub(crate) machine: Option<Machine>,
    pub(crate) paused_until_us: u64,
    pub(crate) slow_disk: bool,
    /// If not 0, its disk does one flush at a time, and each takes this long.
    pub(crate) flush_us: u64,
    /// When its disk will have done the flushes that it was given.
    pub(crate) flushed_us: u64,
    /// The flushes of its WAL writes so far.
    pub(crate) flushes: u64,
    pub(crate) next_job_writes_wal: bool,
    /// No disk operation completes.
    pub(crate) disk_is_stalled: bool,
    /// Its disk is an older copy.
    pub(crate) is_rolled_back: bool,
    /// Durable data on its disk was corrupted.
    pub(crate) was_corrupted: bool,
    /// The power failed while it received a snapshot, which may have a hole now.
    pub(crate) has_torn_snapshot: bool,
    /// A bit of any file was flipped, which may show only at a later start.
    pub(crate) has_hidden_damage: bool,
    /// It is not started while progress is demanded of the others.
    pub(crate) stays_down: bool,
    /// It is not started any more.
    pub(crate) is_retired: bool,
    /// An operator removed it, or tried to.
    pub(crate) was_removed: bool,
    /// An operator added it at random, or tried to.
    pub(crate) was_added: bool,
    /// Some member has committed that addition.
    pub(crate) was_committed: bool,
    /// It is an initial member, or has joined.
    pub(crate) has_begun: bool,
    /// The number of cores at its last start.
    pub(crate) cores_before: Option<usize>,
    /// Its disk was lost or corrupted, and it has not recovered yet.
    pub(crate) is_affected: bool,
    /// The membership that it was last seen to have applied, with all names.
    pub(crate) known_membership: Option<Membership>,
}

/// The sender of a request to a core.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Requester {
    Client {
        client: usize,
        number: u64,
    },
    /// A drill, which waits for the response.
    Drill {
        number: u64,
    },
    /// The nemesis or an operator. It does not wait for the response.
    Operator,
    /// A read that is only sent to have its response checked.
    Probe,
}

/// A request that awaits its response.
pub(crate) struct PendingRequest {
    pub(crate) request: Request,
    pub(crate) requester: Requester,
    /// The version of the users and roles that its member had.
    pub(crate) auth: Option<AuthVersion>,
    /// When it arrived, and the newest revision and log item that were committed then.
    pub(crate) at_us: u64,
    pub(crate) committed: Revision,
    pub(crate) logged: usize,
}

/// A running process, as the world sees it.
pub(crate) struct Machine {
    pub(crate) process: Rc<Process>,
    /// `None` until that core has started.
    pub(crate) cores: Vec<Option<Core>>,
    pub(crate) shutdown: Shutdown,
    pub(crate) stopped_cores: usize,
    pub(crate) pending: BTreeMap<u64, PendingRequest>,
    /// By watcher.
    pub(crate) subscriptions: RefCell<BTreeMap<usize, Subscription>>,
    pub(crate) leads: bool,
    /// The last entry of the snapshot that it is installing.
    pub(crate) installing: Option<u64>,
}

impl Machine {
    pub(crate) fn new(process: Rc<Process>, cores: usize) -> Machine {
        Machine {
            process,
            cores: vec![None; cores],
            shutdown: Shutdown::default(),
            stopped_cores: 0,
            pending: BTreeMap::new(),
            subscriptions: RefCell::default(),
            leads: false,
            installing: None,
        }
    }

    pub(crate) fn core(&self, core: usize) -> &Core {
        self.cores[core].as_ref().expect("the core has started")
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        let owned = (self.subscriptions.take(), std::mem::take(&mut self.cores));
        if std::thread::panicking() {
            // Their destructors would run on a state that is half updated.
            std::mem::forget((owned, Rc::clone(&self.process)));
        } else {
            self.process.kill(owned);
        }
    }
}

impl World {
    /// Adds a machine with an empty disk and the flags to join.
    pub(crate) fn new_member(&mut self) -> u64 {
        // Raft's id 1 is that of a store without cluster flags.
        let first = if self.swarm.is_standalone { 1 } else { 2 };
        let id = first + self.members.len() as u64;
        let member = Member {
            disk: Disk::new(&mut self.random, self.swarm.plant),
            initial_voters: Vec::new(),
            is_forced: false,
            life: 0,
            machine: None,
            paused_until_us: 0,
            slow_disk: false,
            flush_us: 0,
            flushed_us: 0,
            flushes: 0,
            next_job_writes_wal: false,
            disk_is_stalled: false,
            is_rolled_back: false,
            was_corrupted: false,
            has_torn_snapshot: false,
            has_hidden_damage: false,
            stays_down: false,
            is_retired: false,
            was_removed: false,
            was_added: false,
            was_committed: false,
            has_begun: false,
            cores_before: None,
            is_affected: false,
            known_membership: None,
        };
        self.members.insert(id, member);
        id
    }

    /// How a member bootstraps, according to its flags.
    pub(crate) fn initial(&self, id: u64) -> Initial {
        let voters = &self.members[&id].initial_voters;
        if voters.is_empty() {
            let others = self.members.keys().filter(|other| **other != id);
            return Initial::Join { peer_urls: others.map(|other| peer_url(*other)).collect() };
        }
        let info =
            |&id: &u64| MemberInfo { id, peer_urls: vec![peer_url(id)], ..Default::default() };
        let members: Vec<MemberInfo> = voters.iter().map(info).collect();
        Initial::New { cluster_id: ids::cluster_id(&members), member_id: id, members }
    }

    pub(crate) fn cluster_config(&self, id: u64) -> Option<ClusterConfig> {
        let options = ClusterOptions {
            name: format!("m{id}"),
            peer_urls: vec![peer_url(id)],
            pre_vote: self.swarm.pre_vote,
            force_new_cluster: self.members[&id].is_forced,
            initial: self.initial(id),
            ..ClusterOptions::default()
        };
        // The process's endpoint is used instead of this network.
        let network = Arc::new(PlainNetwork::default());
        let metrics = Arc::default();
        (!self.swarm.is_standalone).then_some(ClusterConfig { options, network, metrics })
    }

    pub(crate) fn member(&mut self, id: u64) -> &mut Member {
        self.members.get_mut(&id).expect("every id is a member")
    }

    pub(crate) fn machine(&self, id: u64) -> Option<&Machine> {
        self.members[&id].machine.as_ref()
    }

    pub(crate) fn machine_mut(&mut self, id: u64) -> &mut Machine {
        self.member(id).machine.as_mut().expect("only of members that are up")
    }

    pub(crate) fn life(&self, member: u64) -> Life {
        Life { member, life: self.members[&member].life }
    }

    pub(crate) fn is_alive(&self, life: Life) -> bool {
        let member = &self.members[&life.member];
        member.life == life.life && member.machine.is_some()
    }

    /// The end of a member's pause, if it is paused.
    pub(crate) fn paused_until(&self, id: u64) -> Option<u64> {
        let until_us = self.members[&id].paused_until_us;
        (until_us > self.now_us()).then_some(until_us)
    }

    pub(crate) fn is_paused(&self, id: u64) -> bool {
        self.paused_until(id).is_some()
    }

    /// How many cores a member has, if it serves clients.
    pub(crate) fn cores(&self, id: u64) -> Option<usize> {
        let machine = self.machine(id).filter(|machine| !machine.shutdown.is_requested())?;
        machine.cores.iter().all(Option::is_some).then_some(machine.cores.len())
    }

    /// The members that serve clients.
    pub(crate) fn up(&self) -> Vec<u64> {
        self.members.keys().copied().filter(|id| self.cores(*id).is_some()).collect()
    }

    /// The members that clients know of.
    pub(crate) fn known_members(&self) -> Vec<u64> {
        let known = self.members.iter().filter(|(_, one)| one.has_begun && !one.was_removed);
        let known: Vec<u64> = known.map(|(id, _)| *id).collect();
        if known.is_empty() { self.members.keys().copied().collect() } else { known }
    }

    pub(crate) fn shared(&self, id: u64) -> Option<&Shared> {
        Some(self.machine(id)?.cores[0].as_ref()?.shared())
    }

    /// Reads the store-wide state of a running member.
    pub(crate) fn inspect<T>(
        &self,
        id: u64,
        read: impl FnOnce(&mainstay_engine::replica::StoreController) -> T,
    ) -> Option<T> {
        let core = self.machine(id)?.cores[0].as_ref()?;
        Some(core.inspect(|replica| read(replica.controller().expect("core 0 has it"))))
    }

    pub(crate) fn node<T>(&self, id: u64, read: impl FnOnce(&Node) -> T) -> Option<T> {
        self.inspect(id, |member| read(member.sequencer().node()))
    }

    /// The serving leader with the newest term.
    pub(crate) fn leader(&self) -> Option<u64> {
        let leads = |id: &u64| self.shared(*id).is_some_and(Shared::is_leader);
        self.up().into_iter().filter(leads).max_by_key(|id| self.node(*id, Node::term))
    }

    /// The membership according to a running member.
    pub(crate) fn membership(&self, id: u64) -> Membership {
        self.node(id, |node| node.membership().clone()).expect("it is up")
    }

    /// Whether a member serves, has applied `membership`, and knows every member's name.
    pub(crate) fn knows(&self, id: u64, membership: &Membership) -> bool {
        let Some(applied) = self.cores(id).and(self.shared(id)).map(Shared::committed_index) else {
            return false;
        };
        let knows = |member: &mainstay_engine::replica::StoreController| {
            let node = member.sequencer().node();
            node.membership() == membership
                && node.membership_at(applied) == Some(membership)
                && member.members().iter().all(|info| !info.name.is_empty())
        };
        self.inspect(id, knows) == Some(true)
    }
}
