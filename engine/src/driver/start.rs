//! Start-up of a store's cores.

use std::io;
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use mainstay_raft::Membership;
use mainstay_runtime::signal::{Shutdown, handle_signals};
use mainstay_runtime::{random, spawn_local, timer};

use super::cluster_config::{ClusterConfig, Removed};
use super::core::{CoreMesh, CoreState};
use super::disk::lineage::{self, Origin};
use super::disk::offline::ImportedLog;
use super::disk::{
    self, DataDirectory, DirectoryFormat, DurableFile, HistoryReader, IdentityFile, LogWriter,
    Partial, SetAside, SnapshotFile, SnapshotFolder,
};
use super::executor::{Settings, StartError, Tuning};
use super::mesh::mesh;
use super::peers::transport::Transport;
use super::replicas::Replicas;
use super::restore::Restored;
use super::snapshots::SnapshotManager;
use super::stop::StopProgress;
use super::store::Store;
use super::stored_state::StoredState;
use super::wal::WalHandle;
use super::{bootstrap, durable_position, rejoin, simulated, upgrade};
use crate::cluster::bootstrap::BootstrapError;
use crate::cluster::{IDENTITY_DOCUMENT, MEMBER_PREFIX};
use crate::limits::{RELAXED_BYTES, REVISION_JUMP_RETRY, UNCOMMITTED_BYTES, WATCH_RING_BYTES};
use crate::log;
use crate::log::replay::{Commitment, LogPosition};
use crate::message::Request;
use crate::placement::Placement;
use crate::record::Revision;
use crate::replica::{Replica, StoreController};
use crate::restored::{Rest, State};
use crate::revision_jump::{self, RevisionJump};
use crate::shard::Shard;
use crate::shared::Shared;
use crate::snapshot::policy::SnapshotPolicy;
use crate::watch::WatchHub;

/// Everything that one core needs to start.
pub(super) struct CoreSetup {
    number: usize,
    shard: Shard,
    /// The recovered position. Other cores may already be ahead when this one starts.
    reached: LogPosition,
    mesh: CoreMesh,
    replicas: Replicas,
    history: HistoryReader,
    shared: Arc<Shared>,
    stop_progress: Arc<StopProgress>,
    /// Set if the member has a cluster identity.
    identity: Option<disk::Identity>,
    removed: Removed,
    /// The revision after which the store resumes. Later than the WAL's if relaxed writes may have
    /// been lost.
    resume_revision: Revision,
    leader: Option<CoordinatorSetup>,
}

/// What core 0 needs in addition.
struct CoordinatorSetup {
    writer: LogWriter,
    upkeep: Upkeep,
    hard_state: log::HardState,
    /// The index of the newest WAL entry.
    newest_index: u64,
    /// A partially received snapshot.
    partial: Partial,
    leader: StoreController,
    snapshots: SnapshotSetup,
    cluster_config: Option<(ClusterConfig, IdentityFile)>,
    /// The revision that a cluster must jump over, by this member's directory.
    jump_after: Option<Revision>,
}

/// What core 0 keeps up to date in the data directory, beside the WAL and the snapshots.
struct Upkeep {
    format: DirectoryFormat,
    durable: DurableFile,
    set_aside: Option<SetAside>,
}

impl Upkeep {
    fn of(directory: &DataDirectory) -> Upkeep {
        let set_aside = SetAside::find(directory.path());
        Upkeep { format: directory.format(), durable: directory.durable_file(), set_aside }
    }

    fn start(self, core: &Rc<CoreState>, peers: Option<Rc<dyn Transport>>) {
        spawn_local(upgrade::run(Rc::clone(core), self.format, peers));
        spawn_local(durable_position::record(Rc::clone(core), self.durable));
        if let Some(files) = self.set_aside {
            spawn_local(rejoin::delete_when_repaired(Rc::clone(core), files));
        }
    }
}

/// The snapshots found at start-up.
pub(super) struct SnapshotSetup {
    pub(super) folder: SnapshotFolder,
    pub(super) format: DirectoryFormat,
    pub(super) snapshot_policy: SnapshotPolicy,
    /// Usable snapshots, by index.
    pub(super) retained: Vec<Arc<SnapshotFile>>,
    /// The indexes of unusable snapshots.
    pub(super) damaged: Vec<u64>,
    /// WAL bytes after the newest snapshot.
    pub(super) log_bytes: u64,
}

impl CoreSetup {
    /// The flag that is set if this member is removed from its cluster.
    pub(super) fn removed(&self) -> Removed {
        Arc::clone(&self.removed)
    }

    pub(super) fn has_empty_log(&self) -> bool {
        self.reached.index == 0
    }

    pub(super) fn awaits_revision_jump(&self) -> bool {
        let is_due =
            |setup: &CoordinatorSetup| setup.leader.due_jump(self.resume_revision).is_some();
        self.leader.as_ref().is_some_and(is_due)
    }

    pub(super) fn expect_archive(&self) {
        self.shared.set_archive_needs_from(0);
    }

    /// Applies the operator's settings.
    pub(super) fn configure(&mut self, settings: &Settings) {
        self.shared.set_quota_bytes(settings.quota_bytes);
        self.shared
            .set_uncommitted_bytes_max(mainstay_runtime::memory::scaled_bytes(UNCOMMITTED_BYTES));
        if let Some(setup) = &mut self.leader {
            setup.leader.set_lease_checkpoint_seconds(settings.lease_checkpoint_seconds);
            setup.leader.set_classes(settings.durability.clone());
        }
    }
}

/// The cluster and member ids.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Identity {
    pub(super) cluster_id: u64,
    pub(super) member_id: u64,
}

/// Locks the data directory.
pub(super) fn open(data_dir: &Path) -> Result<DataDirectory, StartError> {
    mainstay_runtime::memory::spill::set_directory(data_dir, crate::limits::DISK_RESERVE_BYTES);
    Ok(DataDirectory::open(data_dir)?)
}

/// Loads the newest snapshot, replays the WAL and returns each core's setup. A new history begins above
/// the revision `backed_up`.
pub(super) fn replay(
    directory: DataDirectory,
    cores: usize,
    tuning: &Tuning,
    cluster_config: Option<ClusterConfig>,
    backed_up: Revision,
) -> Result<Vec<CoreSetup>, StartError> {
    let directory = bootstrap::prepare(directory, cluster_config.as_ref(), tuning.log)?;
    let offline = simulated::is_entered().then(|| StoredState::read(directory.path()));
    let mut identity = directory.identity()?;
    let identity_file = directory.identity_file();
    let had_peers = directory.has_members();
    let upkeep = Upkeep::of(&directory);
    let mut folder = directory.snapshots()?;
    let mut restored = Restored::from(&folder, cores)?;
    let commitment = match &identity {
        Some(identity) => restored.commitment(identity),
        None => Ok(Commitment::EveryEntry),
    };
    let path = directory.path().to_owned();
    let mut partial = Partial::open(&folder)?;
    let opened = commitment
        .and_then(|commitment| restored.open_log(directory, commitment, &mut partial, tuning.log));
    let (mut log, log_bytes) = match opened {
        Ok(opened) => opened,
        Err(error) => {
            let config = cluster_config.as_ref();
            let emptied = rejoin::prepare(&path, config, &restored.state.rest, error)?;
            drop((restored, partial));
            return replay(emptied, cores, tuning, cluster_config, backed_up);
        }
    };
    if let Some((host, offline)) = simulated::host().zip(offline) {
        offline
            .expect("what a server recovers can be read offline")
            .assert_recovered(&restored.state, &log.replayed);
        host.recovered(&mut restored.state, &mut log);
    }
    let problems = restored.problems.iter().map(|problem| {
        format!("{problem}. Recovering from an older snapshot or from the WAL instead")
    });
    for warning in problems.chain(log.warnings.iter().cloned()) {
        tracing::warn!("{warning}");
    }
    let reached = log.replayed.reached;
    let applied = log.replayed.applied;
    // A hard state in the WAL is newer than the snapshot's.
    let logged = log.replayed.hard_state;
    let recovered_state = if logged.term > 0 { logged } else { restored.hard_state() };
    let mut replayed = log.replayed;
    if !replayed.damaged.is_empty() {
        let indexes = replayed.damaged.iter().map(|damage| damage.index.to_string());
        tracing::warn!(
            "damaged entries in the log: {}. They will be repaired from peers",
            indexes.collect::<Vec<_>>().join(", ")
        );
    }
    if let Some(cluster_config) = cluster_config.as_ref().filter(|_| identity.is_none()) {
        let known = former_identity(&restored.state.rest, cluster_config)?;
        log.writer.write_identity(&known)?;
        replayed.memberships = vec![(0, Membership::of_voters(&known.voters))];
        folder.set_cluster_id(known.cluster_id);
        identity = Some(known);
    }
    let restart = match &identity {
        Some(identity) => Some(restored.restart(identity, &replayed, partial.state())?),
        None => None,
    };
    // A snapshot that precedes the history with a gap is as unusable as a damaged one.
    let begins_after = log.history.history_begins_after_index();
    let (retained, cut_off): (Vec<_>, Vec<_>) =
        restored.retained.into_iter().partition(|file| file.as_retained().index >= begins_after);
    let mut damaged = restored.damaged;
    damaged.extend(cut_off.iter().map(|file| file.as_retained().index));
    let snapshots = SnapshotSetup {
        folder,
        format: upkeep.format.clone(),
        snapshot_policy: tuning.snapshots,
        retained,
        damaged,
        log_bytes,
    };
    let State { shards, rest } = restored.state;
    let shared = Shared::new(cores, applied.revision, rest.compacted, applied.index)
        .with_placement(Placement::of(cores));
    shared.set_committed(applied.revision, applied.index, applied.term);
    let mut leader = match restart {
        None => rest.into_lone_member(cores, recovered_state, reached),
        Some(mut restart) => {
            restart.config.seed = random()?;
            let jump = lineage::revision_jump(&path.join("member"))?;
            let hard_state = &mut restart.config.hard_state;
            let is_seeded = identity
                .as_ref()
                .is_some_and(|own| ImportedLog::awaits_first_election(own, hard_state.term));
            if is_seeded
                && jump.due_at(restart.revision, &rest.documents).is_some()
                && hard_state.term < jump.least_term()
            {
                hard_state.term = jump.least_term();
                hard_state.vote = 0;
            }
            if let Some(cluster_config) = &cluster_config {
                restart.config.options = cluster_config.options.raft_options();
            }
            let cache_bytes = &mut restart.config.options.cache_bytes;
            *cache_bytes = mainstay_runtime::memory::scaled_bytes(*cache_bytes);
            if let Some(host) = simulated::host() {
                host.tune_raft(&mut restart.config.options);
            }
            rest.into_member(cores, restart)
        }
    };
    if let Some(cluster_config) = &cluster_config {
        leader.set_rules(cluster_config.rules());
    }
    if let Some(identity) = &identity {
        leader.set_initial_members(identity.members.clone());
        if let Some(cluster_config) = &cluster_config {
            cluster_config.check_recovered(identity, &leader, had_peers)?;
        }
    }
    leader.introduce(&shared);
    let jump = revision_jump(&path, leader.is_clustered())?;
    leader.set_revision_jump(RevisionJump { seen: jump.seen.max(backed_up), ..jump });
    let jump_after = jump.after.filter(|_| leader.is_clustered());
    if !leader.is_clustered() {
        skip_lost_revisions(&mut leader, &shared, reached.revision);
    }
    upgrade::raise(&upkeep.format, !leader.is_clustered() && reached.index == 0);
    let cluster_config = cluster_config.map(|config| (config, identity_file));
    let writer = log.writer;
    let newest_index = reached.index;
    let hard_state = recovered_state;
    let leader = CoordinatorSetup {
        writer,
        upkeep,
        hard_state,
        newest_index,
        partial,
        leader,
        snapshots,
        cluster_config,
        jump_after,
    };
    Ok(core_setups(shards, shared, applied, leader, &log.history, identity))
}

/// The jump that the directory's lineage asks for.
fn revision_jump(data_dir: &Path, is_clustered: bool) -> io::Result<RevisionJump> {
    let member = data_dir.join("member");
    let jump = lineage::revision_jump(&member)?;
    // If it still has peers, a crash has come before `--force-new-cluster` took effect.
    if is_clustered && lineage::read(&member)?.is_some_and(|it| it.origin == Origin::Forced) {
        return Ok(RevisionJump { after: None, ..jump });
    }
    Ok(jump)
}

/// Tells the cluster's leader that the store must jump, until the log says so or the store has done it.
async fn ask_for_revision_jump(core: Rc<CoreState>, after: Revision) {
    let name = Bytes::from_static(revision_jump::DOCUMENT);
    while core.published_revision() <= after {
        let stored = core.document(name.clone()).await;
        if stored.as_deref().and_then(revision_jump::decode) >= Some(after) {
            return;
        }
        let content = revision_jump::encode(after);
        let request = Request::PutDocument { name: name.clone(), content, expected: Some(stored) };
        if core.submit(request).await.is_err() {
            timer::sleep(REVISION_JUMP_RETRY).await;
        }
    }
}

fn skip_lost_revisions(leader: &mut StoreController, shared: &Shared, reached: Revision) {
    let resume_revision = leader.skip_what_was_lost(reached);
    shared.skip_to(resume_revision);
    if leader.due_jump(reached).is_some() {
        tracing::info!("a new history begins: revision {reached} becomes {resume_revision}");
    } else if resume_revision > reached {
        tracing::warn!(
            "writes of relaxed durability up to revision {} may be lost; resuming at revision {}",
            resume_revision - 2,
            resume_revision + 1
        );
    }
}

/// The cluster identity of a member that has been standalone so far.
fn former_identity(rest: &Rest, config: &ClusterConfig) -> Result<disk::Identity, StartError> {
    let Identity { cluster_id, member_id } = match rest.document(IDENTITY_DOCUMENT) {
        Some(content) => Identity::decode(content),
        None if rest.has_document_under(MEMBER_PREFIX) => {
            return Err(BootstrapError::IdentityMissing.into());
        }
        None => Identity { cluster_id: random()?, member_id: random()? },
    };
    Ok(config.single_identity(cluster_id, member_id))
}

fn core_setups(
    shards: Vec<Shard>,
    shared: Shared,
    reached: LogPosition,
    leader: CoordinatorSetup,
    history: &HistoryReader,
    identity: Option<disk::Identity>,
) -> Vec<CoreSetup> {
    let cores = shards.len();
    // Publish usage before any core runs: quota checks and the snapshot policy read it.
    for (core, shard) in shards.iter().enumerate() {
        let usage = shard.mvcc().usage();
        shared.core_statuses()[core].note(usage);
        shared.set_live_bytes(core, usage.live_bytes as u64);
    }
    let shared = Arc::new(shared);
    let stop_progress = Arc::new(StopProgress::new(cores));
    let removed = Removed::default();
    let mut leader = Some(leader);
    let setup = |(number, ((shard, mesh), replicas))| CoreSetup {
        number,
        shard,
        reached,
        mesh,
        replicas,
        history: history.clone(),
        shared: Arc::clone(&shared),
        stop_progress: Arc::clone(&stop_progress),
        identity: identity.clone(),
        removed: Arc::clone(&removed),
        resume_revision: shared.taken_revision(),
        leader: leader.take(),
    };
    shards
        .into_iter()
        .zip(mesh(cores))
        .zip(Replicas::for_cores(cores))
        .enumerate()
        .map(setup)
        .collect()
}

/// Starts this core's tasks. Runs on its executor.
pub(super) async fn start_core(setup: CoreSetup, shutdown: &Shutdown) -> Result<Store, StartError> {
    let now_ms = timer::monotonic_ms();
    let index = setup.reached.index;
    let jump_after = setup.leader.as_ref().and_then(|coordinator| coordinator.jump_after);
    let (leader, wal, snapshots, cluster_config, upkeep) = match setup.leader {
        Some(coordinator) => {
            let CoordinatorSetup { writer, hard_state, newest_index, partial, .. } = coordinator;
            let CoordinatorSetup { mut leader, snapshots, cluster_config, upkeep, .. } =
                coordinator;
            leader.start(now_ms);
            let bytes = snapshots.log_bytes;
            let shared = Arc::clone(&setup.shared);
            let log = (newest_index, hard_state, bytes);
            let wal = WalHandle::new(writer, log, setup.history.clone(), partial, shared);
            wal.use_core_backend()?;
            (Some(leader), Some(wal), Some(snapshots), cluster_config, Some(upkeep))
        }
        None => (None, None, None, None, None),
    };
    let leads = leader.is_some();
    let compacted = setup.shard.mvcc().compacted_revision();
    let ring_bytes = mainstay_runtime::memory::scaled_bytes(WATCH_RING_BYTES).max(RELAXED_BYTES);
    let ring_bytes = simulated::host().map_or(ring_bytes, |host| host.watch_ring_bytes());
    let hub = WatchHub::with_ring_bytes(setup.reached.revision, compacted, ring_bytes);
    let cores = setup.shared.cores();
    let replica = Replica::new(setup.number, cores, setup.shared, setup.shard, hub, leader, index);
    let core = CoreState::new(
        setup.number,
        setup.replicas.with_own(replica),
        setup.mesh,
        wal,
        setup.history,
    );
    if let Some((cluster_config, _)) = &cluster_config {
        core.set_heartbeat(cluster_config.heartbeat());
    }
    core.start();
    let mut peers = None;
    if let (Some((config, file)), Some(identity)) = (cluster_config, &setup.identity) {
        let connected = config.connect(&core, identity, file, shutdown.clone(), setup.removed)?;
        peers = Some(connected.transport());
        core.set_connected(connected);
    }
    if let Some(upkeep) = upkeep {
        upkeep.start(&core, peers);
    }
    if let Some(after) = jump_after {
        spawn_local(ask_for_revision_jump(Rc::clone(&core), after));
    }
    if let Some(snapshots) = snapshots {
        SnapshotManager::start(Rc::clone(&core), snapshots);
    }
    if leads {
        let stop = shutdown.clone();
        let stopping = Rc::clone(&core);
        spawn_local(async move {
            stop.requested().await;
            stopping.drive(|replica, _| replica.stop_soon());
        });
        handle_signals(shutdown);
        core.drive(|replica, out| replica.pump(1, out));
    }
    // Wait for the skip, so that a client that saw a lost revision gets `Compacted`.
    while core.published_revision() < setup.resume_revision {
        timer::sleep(Duration::from_millis(1)).await;
    }
    let identity = match setup.identity {
        Some(known) => Identity { cluster_id: known.cluster_id, member_id: known.member_id },
        None => identity(&core, leads).await?,
    };
    Ok(Store::new(core, identity, setup.stop_progress))
}

/// Reads the ids. Core 0 generates them on the first start.
async fn identity(core: &Rc<CoreState>, leads: bool) -> Result<Identity, StartError> {
    let name = Bytes::from_static(IDENTITY_DOCUMENT);
    loop {
        if let Some(content) = core.document(name.clone()).await {
            return Ok(Identity::decode(&content));
        }
        if leads {
            let identity = Identity { cluster_id: random()?, member_id: random()? };
            let content = identity.encode();
            let request = Request::PutDocument { name: name.clone(), content, expected: None };
            core.submit(request).await.map_err(|error| io::Error::other(error.to_string()))?;
        } else {
            timer::sleep(Duration::from_millis(1)).await;
        }
    }
}

impl Identity {
    fn encode(self) -> Bytes {
        let mut bytes = self.cluster_id.to_le_bytes().to_vec();
        bytes.extend_from_slice(&self.member_id.to_le_bytes());
        bytes.into()
    }

    fn decode(bytes: &[u8]) -> Identity {
        let number = |part: Option<&[u8]>| {
            let part = part.and_then(|part| part.try_into().ok());
            u64::from_le_bytes(part.expect("the log's checksums hold: it is what was written"))
        };
        Identity { cluster_id: number(bytes.get(..8)), member_id: number(bytes.get(8..16)) }
    }
}
