//! Starts one executor per core and runs the server on each.

use std::future::Future;
use std::path::PathBuf;
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::Duration;

use glommio::PoolPlacement;

use super::cluster_config::ClusterConfig;
use super::disk::{self, DataDirectory, LogOptions};
use super::local::AbortOnPanic;
use super::signal::{self, Shutdown};
use super::start::{self, CoreSetup};
use super::store::Store;
use super::{affinity, poller};
#[doc(hidden)]
pub use crate::compat::runtime_executor::*;
use crate::durability::Classes;
use crate::limits::BLOCKING_THREADS;
use crate::snapshot::policy::Pace;

/// Memory that glommio registers with io_uring per executor. Sockets and the WAL use their own
/// buffers, so this is glommio's minimum instead of its 10 MiB default.
const IO_MEMORY_BYTES: usize = 256 << 10;

/// How long an idle core polls for messages from other cores before it sleeps. A wake-up costs
/// about as much. A single core never spins.
const SPIN_US: u64 = 20;

/// Base timeout for an executor to start, doubled per attempt, and the maximum number of attempts.
const BEGIN_TIMEOUT: Duration = Duration::from_millis(100);
const BEGIN_ATTEMPTS: usize = 8;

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
    pub snapshots: Pace,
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
#[non_exhaustive]
pub enum StartError {
    #[error("{0}")]
    Disk(#[from] super::disk::DiskError),
    #[error("--cores={asked}: this process may use {available} cores")]
    TooManyCores { asked: usize, available: usize },
    #[error("core {core}: cannot start its executor: {reason}")]
    Executor { core: usize, reason: String },
    #[error("{0}")]
    Io(#[from] std::io::Error),
    #[error("cannot join the cluster: {0}")]
    Join(String),
    #[error(
        "member {0:x} has already been bootstrapped, and its data are not here. Restore them; or remove the \
         member from the cluster and add a new one"
    )]
    Bootstrapped(u64),
    #[error(
        "the member has been permanently removed from the cluster. To have it again, add a member and \
         start it with an empty data directory"
    )]
    Removed,
}

/// A locked data directory and the CPUs of its executors.
pub struct Opened {
    directory: DataDirectory,
    cpus: Vec<usize>,
    settings: Settings,
    tuning: Tuning,
    company: Option<ClusterConfig>,
}

/// Locks the data directory without modifying its data. Fails if another process holds it.
pub fn open(options: &Options) -> Result<Opened, StartError> {
    let cpus = usable_cpus(options.cores)?;
    signal::block_signals()?;
    let directory = start::open(&options.data_dir)?;
    let (settings, tuning) = (options.settings.clone(), Tuning::default());
    Ok(Opened { directory, cpus, settings, tuning, company: None })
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
    pub fn with_cluster(self, company: ClusterConfig) -> Opened {
        Opened { company: Some(company), ..self }
    }

    /// Loads the newest snapshot and replays the WAL after it, or creates a new WAL.
    pub fn recover(self) -> Result<Recovered, StartError> {
        let Opened { directory, cpus, settings, tuning, company } = self;
        let is_new = company.is_none() && directory.is_fresh()?;
        let new_log = is_new.then(|| directory.wal().to_owned());
        let mut setups = start::replay(directory, cpus.len(), &tuning, company)?;
        setups.iter_mut().for_each(|setup| setup.configure(&settings));
        Ok(Recovered { cpus, setups, new_log })
    }
}

/// A recovered store whose executors have not started.
pub struct Recovered {
    cpus: Vec<usize>,
    setups: Vec<CoreSetup>,
    /// The WAL directory, if this single-node start created it.
    new_log: Option<PathBuf>,
}

impl Recovered {
    /// Aborts the start. A WAL that this single-node start created is removed, so the directory can
    /// still be used for a cluster member.
    pub fn abandon(self) -> Result<(), StartError> {
        // The setups hold the directory lock until this returns.
        match &self.new_log {
            Some(wal) => Ok(disk::remove_unused_log(wal)?),
            None => Ok(()),
        }
    }

    /// Runs `server` on every core until shutdown.
    ///
    /// Returns once every `server` future has finished and all writes in progress are in the WAL.
    pub fn run<D, F>(self, server: D) -> Result<(), StartError>
    where
        D: Fn(Core) -> F + Clone + Send + 'static,
        F: Future<Output = ()> + 'static,
    {
        let Recovered { cpus, setups, .. } = self;
        let shutdown = Shutdown::default();
        let removed = setups.first().map(CoreSetup::removed).unwrap_or_default();
        let cores = setups.len();
        let result = run_executors(cpus, setups, move |number, setup| {
            let (server, shutdown) = (server.clone(), shutdown.clone());
            async move {
                let store = start::start_core(setup, &shutdown).await?;
                server(Core { number, cores, store: store.clone(), shutdown }).await;
                start::stop_core(store).await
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
    let cpus = usable_cpus(cores)?;
    signal::block_signals()?;
    let (cores, shutdown) = (cpus.len(), Shutdown::default());
    run_executors(cpus, vec![(); cores], move |number, ()| {
        let (server, shutdown) = (server.clone(), shutdown.clone());
        async move {
            if number == 0 {
                signal::handle_signals(&shutdown);
            }
            server(StorelessCore { number, cores, shutdown }).await;
            Ok(())
        }
    })
}

/// Runs `body` with its setup on each of the CPUs and waits for all to finish.
fn run_executors<T, B, F>(cpus: Vec<usize>, setups: Vec<T>, body: B) -> Result<(), StartError>
where
    T: Send + 'static,
    B: Fn(usize, T) -> F + Clone + Send + 'static,
    F: Future<Output = Result<(), StartError>> + 'static,
{
    let cores = setups.len();
    let start = |number: usize, cpu: usize, begun: Arc<Begun<T>>, attempt: usize| {
        let body = body.clone();
        let descriptors = poller::Descriptors::open()?;
        let builder = glommio::LocalExecutorBuilder::default()
            .name(&format!("mainstay-{number}"))
            .io_memory(IO_MEMORY_BYTES)
            .blocking_thread_pool_placement(PoolPlacement::Unbound(BLOCKING_THREADS));
        let first_task = move || async move {
            // Another attempt started first.
            let Some(setup) = begun.begin(attempt) else { return Ok(()) };
            // A panicking task unwinds through its executor, and the other cores cannot continue
            // without it.
            let _guard = AbortOnPanic;
            super::recycling::begin_on_this_thread();
            let spin_us = if cores > 1 { SPIN_US } else { 0 };
            poller::run(descriptors, spin_us, async { body(number, setup).await }).await?
        };
        let failed = |reason: String| StartError::Executor { core: number, reason };
        affinity::pinned(cpu, || {
            builder.spawn(first_task).map_err(|error| failed(error.to_string()))
        })
        .map_err(|error| failed(format!("it can't be pinned to processor {cpu}: {error}")))?
    };
    let mut attempts = Vec::with_capacity(cores);
    for (number, (setup, cpu)) in setups.into_iter().zip(cpus).enumerate() {
        let begun = Arc::new(Begun::new(setup));
        let first = start(number, cpu, Arc::clone(&begun), 0)?;
        attempts.push((number, cpu, begun, vec![first]));
    }
    let mut executors = Vec::with_capacity(cores);
    for (number, cpu, begun, mut started) in attempts {
        let attempt = loop {
            let timeout = BEGIN_TIMEOUT * (1 << started.len());
            match begun.wait(timeout) {
                Some(attempt) => break attempt,
                None if started.len() < BEGIN_ATTEMPTS => {
                    let again = start(number, cpu, Arc::clone(&begun), started.len())?;
                    started.push(again);
                }
                None => {
                    let reason = "it does not begin: the machine is too busy".to_owned();
                    return Err(StartError::Executor { core: number, reason });
                }
            }
        };
        executors.push(started.swap_remove(attempt));
    }
    let mut result = Ok(());
    for (core, executor) in executors.into_iter().enumerate() {
        let ended = match executor.join() {
            Ok(ended) => ended,
            Err(error) => Err(StartError::Executor { core, reason: error.to_string() }),
        };
        result = result.and(ended);
    }
    result
}

/// Hands a core's setup to the first executor that starts.
///
/// If a glommio executor is descheduled before its first task for longer than its preemption timer,
/// it concludes that it is idle and sleeps forever. Another one is then started.
struct Begun<T> {
    state: Mutex<(Option<T>, Option<usize>)>,
    changed: Condvar,
}

impl<T> Begun<T> {
    fn new(setup: T) -> Begun<T> {
        Begun { state: Mutex::new((Some(setup), None)), changed: Condvar::new() }
    }

    /// Returns `None` if another attempt was first.
    fn begin(&self, attempt: usize) -> Option<T> {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        let setup = state.0.take()?;
        state.1 = Some(attempt);
        self.changed.notify_all();
        Some(setup)
    }

    /// Returns the attempt that started within `timeout`, if any.
    fn wait(&self, timeout: Duration) -> Option<usize> {
        let state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        let not_started = |state: &mut (Option<T>, Option<usize>)| state.1.is_none();
        let waited = self.changed.wait_timeout_while(state, timeout, not_started);
        waited.unwrap_or_else(PoisonError::into_inner).0.1
    }
}

/// Selects the CPUs to pin executors to.
///
/// By default one CPU is left for the WAL threads, the kernel and other processes: a pinned
/// executor that shares its CPU waits out other time slices in the middle of a request. The first
/// CPU is left because it usually handles interrupts too.
fn usable_cpus(requested: usize) -> Result<Vec<usize>, StartError> {
    let mut cpus = affinity::allowed_cpus()?;
    let available = cpus.len();
    if requested > available {
        return Err(StartError::TooManyCores { asked: requested, available });
    }
    let count = if requested == 0 { (available - 1).max(1) } else { requested };
    let count = count.min(crate::limits::CORES);
    Ok(cpus.split_off(available - count))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_executor_to_start_gets_the_setup() {
        let begun = Arc::new(Begun::new("seat"));
        assert_eq!(begun.wait(Duration::from_millis(1)), None, "nobody begins");
        assert_eq!(begun.begin(1), Some("seat"));
        assert_eq!(begun.begin(0), None, "the first attempt wakes up late");
        assert_eq!(begun.wait(Duration::ZERO), Some(1));
    }
}
