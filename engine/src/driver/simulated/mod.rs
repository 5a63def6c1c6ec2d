//! The simulated back end: the interface through which a deterministic simulator replaces the
//! operating system beneath the driver.
//!
//! While a thread has [entered](enter) a [`Host`], the driver gets its clocks, tasks, threads,
//! random numbers, files and peers from it. Everything above them is the production code.

mod member;

use std::any::Any;
use std::path::Path;
use std::rc::Rc;
use std::task::Waker;
use std::time::SystemTime;

pub use mainstay_runtime::simulated::JobKind;
pub(super) use mainstay_runtime::simulated::is_entered;
use mainstay_runtime::simulated::{System, system};
pub use member::last_record_to_install;
pub use member::{Core, CoreStart, recover, state_hash};

pub use super::disk::fs::{Access, FileHandle, FileSystem, Metadata};
use super::disk::{Log, LogOptions};
pub use super::peers::transport::Transport;
use super::peers::{Handler, LocalFuture};
use crate::peer::{Identity, JoinResponse};
use crate::replica::Output;
pub use crate::replica::thresholds::use_small_thresholds;
use crate::restored::State;
use crate::shared::Shared;

/// The operating system and the peers of one simulated process.
pub trait Host {
    fn monotonic_us(&self) -> u64;
    fn wall_clock(&self) -> SystemTime;
    /// Wakes `waker` at about this time of the monotonic clock.
    fn wake_at(&self, due_us: u64, waker: Waker);
    /// Adds a task, and polls it once before returning.
    fn spawn(&self, task: LocalFuture<'static, ()>);
    /// Runs a job later, as another thread would.
    fn run_job(&self, kind: JobKind, job: Box<dyn FnOnce() + Send>);
    fn random(&self) -> u64;
    /// Ends the process after a failure that it cannot survive.
    fn exit(&self, reason: String) -> !;

    fn file_system(&self) -> &dyn FileSystem;
    /// A WAL write is in flight. It may reach the disk long before it completes.
    fn begin_write(&self, path: &Path, offset: u64, bytes: &[u8]);

    /// Sizes that are small enough for a short history to reach them.
    fn log_options(&self) -> LogOptions;
    fn watch_ring_bytes(&self) -> usize;
    fn tune_raft(&self, options: &mut mainstay_raft::Options);
    fn disk_reserve_bytes(&self) -> u64 {
        crate::limits::DISK_RESERVE_BYTES
    }
    /// The format that the data directory may be raised to. A full disk or an old member delays that.
    fn newest_format(&self) -> u32 {
        u32::MAX
    }

    /// Opens the peer transport.
    fn connect(&self, own: Identity, handler: Rc<dyn Handler>) -> Rc<dyn Transport>;
    /// The response of the member at `url` to a join request, if it is reachable.
    fn query_peer(&self, url: &str, own_peer_urls: &[String]) -> Option<JoinResponse>;
    /// Whether `peer` accepts a connection or refuses `own` as removed, if it is reachable.
    fn is_accepted_by(&self, own: &Identity, peer: u64) -> Option<bool>;

    /// Shows the result of recovery before the process uses it.
    fn recovered(&self, state: &mut State, log: &mut Log);
    /// Shows the output of a core's step before it is carried out.
    fn stepped(&self, core: usize, shared: &Shared, out: &mut Output);
}

/// A [`Host`] as the runtime sees it.
struct HostSystem(Rc<dyn Host>);

impl System for HostSystem {
    fn monotonic_us(&self) -> u64 {
        self.0.monotonic_us()
    }

    fn wall_clock(&self) -> SystemTime {
        self.0.wall_clock()
    }

    fn wake_at(&self, due_us: u64, waker: Waker) {
        self.0.wake_at(due_us, waker);
    }

    fn spawn(&self, task: LocalFuture<'static, ()>) {
        self.0.spawn(task);
    }

    fn run_job(&self, kind: JobKind, job: Box<dyn FnOnce() + Send>) {
        self.0.run_job(kind, job);
    }

    fn random(&self) -> u64 {
        self.0.random()
    }

    fn exit(&self, reason: String) -> ! {
        self.0.exit(reason)
    }
}

/// Runs `work` as part of the process that `host` simulates.
pub fn enter<T>(host: Rc<dyn Host>, work: impl FnOnce() -> T) -> T {
    mainstay_runtime::simulated::enter(Rc::new(HostSystem(host)), work)
}

/// The host that this thread has entered.
#[inline]
pub(super) fn host() -> Option<Rc<dyn Host>> {
    let system: Rc<dyn Any> = system()?;
    system.downcast_ref::<HostSystem>().map(|system| system.0.clone())
}

pub(super) fn disk_reserve_bytes() -> u64 {
    host().map_or(crate::limits::DISK_RESERVE_BYTES, |host| host.disk_reserve_bytes())
}

/// `limit`, or in a simulation often less, so that work is interleaved more finely.
#[inline]
pub(super) fn at_most(limit: usize) -> usize {
    host().map_or(limit, |host| [1, 1, limit.min(4), limit][host.random() as usize % 4])
}

/// Whether a simulation wants this attempt at a lock to fail. On its one thread, none would.
#[inline]
pub(super) fn is_contended() -> bool {
    host().is_some_and(|host| host.random().is_multiple_of(2))
}
