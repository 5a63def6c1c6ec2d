//! Starts one executor per core and runs the server on each.

use std::future::Future;
use std::path::PathBuf;
use std::sync::mpsc;

use mainstay_runtime::local::AbortOnPanic;
use mainstay_runtime::signal::{self, Shutdown};
use mainstay_runtime::{affinity, recycling, scheduler, standby, watchdog};

use super::cluster_config::ClusterConfig;
use super::cpus::CpuPlan;
use super::disk::{self, DataDirectory, Durability, LogOptions};
use super::io_backend::{self, IoBackend};
use super::start::{self, CoreSetup};
use super::stop;
use super::store::Store;
use crate::durability::Classes;
use crate::placement::Placement;
use crate::record::Revision;
use crate::snapshot::policy::SnapshotPolicy;

/// Options for starting a store.
#[derive(Debug, Clone, Default)]
pub struct Options {
    /// The data directory. Created if absent.
    pub data_dir: PathBuf,
    /// Number of executors; 0 selects the default for the available CPUs.
    pub cores: usize,
    /// Store behaviour.
    pub settings: Settings,
}

/// Operator settings of a store.
#[derive(Debug, Clone)]
pub struct Settings {
    /// Size of live keys and values at which writes that add data are rejected; 0 for no limit.
    pub quota_bytes: u64,
    /// Interval between checkpoints of the remaining TTL of long leases.
    pub lease_checkpoint_seconds: i64,
    /// Durability classes by key prefix.
    pub durability: Classes,
}

impl Default for Settings {
    fn default() -> Settings {
        let lease_checkpoint_seconds = crate::limits::LEASE_CHECKPOINT_SECONDS;
        let durability = Classes::default();
        Settings { quota_bytes: 0, lease_checkpoint_seconds, durability }
    }
}

/// Disk tuning.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Tuning {
    pub log: LogOptions,
    pub snapshots: SnapshotPolicy,
}

/// The context that the server receives on each core.
pub struct Core {
    /// The core's index, from 0.
    pub number: usize,
    pub cores: usize,
    pub store: Store,
    /// Signals shutdown, and lets the server request it.
    pub shutdown: Shutdown,
}

/// Why a store could not start. Each message gives the cause and the remedy.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error("{0}")]
    Disk(#[from] super::disk::DiskError),
    #[error("--cores={asked}: a server can run at most {available} cores")]
    TooManyCores { asked: usize, available: usize },
    #[error("core {core}: cannot start its executor: {reason}")]
    Executor { core: usize, reason: String },
    #[error("{0}")]
    Io(#[from] std::io::Error),
    #[error("cannot join the cluster: {0}")]
    Join(String),
    #[error(
        "member {0:x} has already been bootstrapped, and this data directory does not have its data. \
         Put the data back, or remove the member from the cluster and add a new one"
    )]
    Bootstrapped(u64),
    #[error("{0}")]
    Bootstrap(#[from] crate::cluster::bootstrap::BootstrapError),
    #[error(
        "the member has been permanently removed from the cluster. To rejoin, run etcdctl member \
         add and start with an empty data directory"
    )]
    Removed,
}

/// A locked data directory and the CPUs of its executors.
pub struct Opened {
    directory: DataDirectory,
    cpus: CpuPlan,
    settings: Settings,
    tuning: Tuning,
    cluster: Option<ClusterConfig>,
    backed_up: Revision,
}

/// Locks the data directory without modifying its data. Fails if another process holds it.
pub fn open(options: &Options) -> Result<Opened, StartError> {
    let cpus = CpuPlan::new(options.cores)?;
    signal::block_signals()?;
    let directory = start::open(&options.data_dir)?;
    if io_backend::options().iopoll {
        disk::check_device_can_poll(directory.wal())?;
    }
    let settings = options.settings.clone();
    let tuning = Tuning::default();
    Ok(Opened { directory, cpus, settings, tuning, cluster: None, backed_up: 0 })
}

/// [`open`], [`Opened::recover`] and [`Recovered::run`].
pub fn run<D, F>(options: &Options, server: D) -> Result<(), StartError>
where
    D: Fn(Core) -> F + Clone + Send + 'static,
    F: Future<Output = ()> + 'static,
{
    open(options)?.recover()?.run(server)
}

impl Opened {
    /// Overrides disk tuning, for tests and benchmarks.
    pub fn tune(self, tuning: Tuning) -> Opened {
        Opened { tuning, ..self }
    }

    /// Whether the data directory holds data, and therefore determines the member's identity.
    pub fn has_data(&self) -> Result<bool, StartError> {
        Ok(!self.directory.is_fresh()?)
    }

    /// Whether the data directory belongs to a cluster member.
    pub fn was_clustered(&self) -> Result<bool, StartError> {
        let identity = self.directory.identity()?;
        Ok(self.directory.has_members() || identity.is_some_and(|known| known.voters.len() != 1))
    }

    /// Runs as a cluster member instead of a single node.
    pub fn with_cluster(self, cluster: ClusterConfig) -> Opened {
        Opened { cluster: Some(cluster), ..self }
    }

    /// If the store is to begin a new history, it does so above this revision of its backups.
    pub fn with_backed_up(self, revision: Revision) -> Opened {
        Opened { backed_up: revision, ..self }
    }

    /// Loads the newest snapshot and replays the WAL after it, or creates a new WAL.
    pub fn recover(self) -> Result<Recovered, StartError> {
        let Opened { directory, cpus, settings, mut tuning, cluster, backed_up } = self;
        if io_backend::current() == IoBackend::IoUring
            && tuning.log.durability == Durability::Measured
        {
            // The ring chooses per write, which needs files that are not opened with O_DSYNC.
            tuning.log.durability = Durability::DataSync;
        }
        let is_new = cluster.is_none() && directory.is_fresh()?;
        let new_log = is_new.then(|| directory.path().to_owned());
        let mut setups = start::replay(directory, cpus.cores, &tuning, cluster, backed_up)?;
        setups.iter_mut().for_each(|setup| setup.configure(&settings));
        Ok(Recovered { cpus, setups, new_log })
    }
}

/// A recovered store whose executors have not started.
pub struct Recovered {
    cpus: CpuPlan,
    setups: Vec<CoreSetup>,
    /// The data directory, if this single-node start created its WAL.
    new_log: Option<PathBuf>,
}

impl Recovered {
    /// Aborts the start. A WAL that this single-node start created is removed, so the directory can
    /// still be used for a cluster member.
    pub fn abandon(self) -> Result<(), StartError> {
        // The setups hold the directory lock until this returns.
        match &self.new_log {
            Some(root) => Ok(disk::remove_unused_log(root)?),
            None => Ok(()),
        }
    }

    /// Whether there is no entry and no snapshot, as at a first start or after damaged files were set aside.
    pub fn has_empty_log(&self) -> bool {
        self.setups.iter().all(CoreSetup::has_empty_log)
    }

    /// Whether the member is of a restored cluster that has yet to begin its history, which takes a quorum.
    pub fn awaits_revision_jump(&self) -> bool {
        self.setups.iter().any(CoreSetup::awaits_revision_jump)
    }

    /// Keeps the WAL until an [archive](super::archive_source) has said how much of it is needed.
    pub fn expect_archive(&self) {
        self.setups.iter().for_each(CoreSetup::expect_archive);
    }

    /// Runs `server` on every core until shutdown.
    ///
    /// Returns once every `server` future has finished and all writes in progress are in the WAL.
    pub fn run<D, F>(self, server: D) -> Result<(), StartError>
    where
        D: Fn(Core) -> F + Clone + Send + 'static,
        F: Future<Output = ()> + 'static,
    {
        let servers = Placement::on_all(self.setups.len());
        self.run_on(servers, server)
    }

    /// Like [`run`](Self::run), but only on the cores that own keys, which [`Core`] then counts and
    /// numbers. `server` must not return before shutdown is requested.
    pub fn serve<D, F>(self, server: D) -> Result<(), StartError>
    where
        D: Fn(Core) -> F + Clone + Send + 'static,
        F: Future<Output = ()> + 'static,
    {
        let servers = Placement::of(self.setups.len());
        self.run_on(servers, server)
    }

    fn run_on<D, F>(self, servers: Placement, server: D) -> Result<(), StartError>
    where
        D: Fn(Core) -> F + Clone + Send + 'static,
        F: Future<Output = ()> + 'static,
    {
        let Recovered { cpus, setups, .. } = self;
        let shutdown = Shutdown::default();
        let removed = setups.first().map(CoreSetup::removed).unwrap_or_default();
        let result = run_executors(&cpus, setups, move |core, setup| {
            let server = server.clone();
            let shutdown = shutdown.clone();
            async move {
                let store = start::start_core(setup, &shutdown).await?;
                if let Some(number) = servers.shard_of_core(core) {
                    let cores = servers.shards();
                    let store = store.clone();
                    scheduler::set_position(number, cores);
                    standby::serve(server(Core { number, cores, store, shutdown })).await;
                } else {
                    watchdog::start();
                    shutdown.requested().await;
                    stop::wait_for_other_servers(&store).await;
                }
                stop::stop_core(store).await
            }
        });
        match removed.get() {
            Some(()) => result.and(Err(StartError::Removed)),
            None => result,
        }
    }
}

/// The context that a server without a store receives on each core.
pub struct StorelessCore {
    /// The core's index, from 0.
    pub number: usize,
    pub cores: usize,
    /// Signals shutdown, and lets the server request it.
    pub shutdown: Shutdown,
}

/// Runs `server` on `cores` cores (0 for the default) until shutdown, without a store.
pub fn run_without_store<D, F>(cores: usize, server: D) -> Result<(), StartError>
where
    D: Fn(StorelessCore) -> F + Clone + Send + 'static,
    F: Future<Output = ()> + 'static,
{
    let cpus = CpuPlan::new(cores)?;
    signal::block_signals()?;
    let cores = cpus.cores;
    let shutdown = Shutdown::default();
    run_executors(&cpus, vec![(); cores], move |number, ()| {
        let server = server.clone();
        let shutdown = shutdown.clone();
        async move {
            scheduler::set_position(number, cores);
            if number == 0 {
                signal::handle_signals(&shutdown);
            }
            standby::serve(server(StorelessCore { number, cores, shutdown })).await;
            Ok(())
        }
    })
}

/// Runs `body` with each setup on a core of its own. Returns when all have finished, or when one
/// fails: the others may then be waiting for it, so they are left to the process's exit.
fn run_executors<T, B, F>(cpus: &CpuPlan, setups: Vec<T>, body: B) -> Result<(), StartError>
where
    T: Send + 'static,
    B: Fn(usize, T) -> F + Clone + Send + 'static,
    F: Future<Output = Result<(), StartError>> + 'static,
{
    let backend = io_backend::current();
    scheduler::expect_executors(setups.len());
    let (sender, results) = mpsc::channel();
    let mut threads = Vec::with_capacity(setups.len());
    for (core, setup) in setups.into_iter().enumerate() {
        let body = body.clone();
        let sender = sender.clone();
        let cpu = cpus.cpu_of(core);
        let failed =
            move |error: std::io::Error| StartError::Executor { core, reason: error.to_string() };
        let run = move || {
            // The other cores cannot continue without this one.
            let _guard = AbortOnPanic::begin();
            // The CPU may have left the process's cpuset. The core then runs unpinned.
            let _pinned = cpu.map(affinity::pin);
            recycling::begin_on_this_thread();
            let result = scheduler::run(backend, Some(core), move || body(core, setup));
            let _ = sender.send(result.unwrap_or_else(|error| Err(failed(error))));
        };
        threads.push(
            mainstay_runtime::thread::spawn(&format!("mainstay-{core}"), run).map_err(failed)?,
        );
    }
    drop(sender);
    results.into_iter().collect::<Result<(), StartError>>()?;
    for thread in threads {
        thread.join().expect("a panic on a core aborts the process");
    }
    Ok(())
}
