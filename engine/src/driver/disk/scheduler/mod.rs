//! The scheduler of all disk work that is not a WAL write or a client's read.
//!
//! A [`DiskJob`] works in steps, and asks before each. `policy` gives all jobs one rate, which falls when the
//! WAL's flushes slow down, and gives each member its own time slots. A job that falls behind the WAL's
//! growth does not wait, which bounds the use of the disk. `deletion` frees large files in steps.

mod deletion;
mod policy;
#[cfg(test)]
mod tests;

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex};
use std::time::{Duration, UNIX_EPOCH};

use mainstay_runtime::counters::Counter;
use mainstay_runtime::timing::background::{Kind, Running};
pub use policy::Urgency;
use policy::{Flushes, Policy, Situation};

use crate::driver::simulated;
use crate::limits::{
    BACKGROUND_LAG_BYTES, BACKGROUND_RECHECK_US, BACKGROUND_STEP_BYTES,
    BACKGROUND_URGENT_STEP_BYTES,
};
use mainstay_runtime::timer::{monotonic_us, sleep, wall_clock};

/// The scheduler of one store. The WAL reports to it without a lock.
#[derive(Debug, Default)]
pub(crate) struct DiskScheduler {
    policy: Mutex<Policy>,
    begun_flushes: Counter,
    completed_flushes: Counter,
    flush_us: Counter,
    logged_bytes: Counter,
    /// One more than [`Situation::position`], or 0.
    position: AtomicU64,
    is_low_on_space: AtomicBool,
    is_stopped: AtomicBool,
    deletions: deletion::Queue,
}

impl DiskScheduler {
    pub(super) fn flush_begun(&self) {
        self.begun_flushes.add(1);
    }

    pub(super) fn flush_completed(&self, bytes: usize, elapsed_us: u64) {
        self.flush_us.add(elapsed_us);
        self.completed_flushes.add(1);
        self.logged_bytes.add(bytes as u64);
    }

    /// Chooses the time slots of the member `id`.
    pub(crate) fn set_voters(&self, voters: &[u64], id: u64) {
        let has_slots = voters.len() >= 3 && voters.contains(&id);
        let position = voters.iter().filter(|voter| has_slots && **voter <= id).count();
        self.position.store(position as u64, Relaxed);
    }

    pub(super) fn set_low_on_space(&self, is_low: bool) {
        self.is_low_on_space.store(is_low, Relaxed);
    }

    pub(crate) fn is_low_on_space(&self) -> bool {
        self.is_low_on_space.load(Relaxed)
    }

    /// Ends all waits, so that the jobs notice that the store is stopping.
    pub(crate) fn stop(&self) {
        self.is_stopped.store(true, Relaxed);
    }

    pub(crate) fn job(self: &Arc<Self>, kind: Kind) -> DiskJob {
        DiskJob {
            scheduler: Arc::clone(self),
            kind,
            _running: kind.begin(),
            logged_before: self.logged_bytes.get(),
            bytes: 0,
            unadmitted_bytes: 0,
            bytes_per_second: u64::MAX,
            last_step_us: monotonic_us(),
        }
    }

    fn admit(&self, bytes: u64, urgency: Urgency, now_us: u64) -> u64 {
        // An executor must not wait for a thread of low priority.
        let Ok(mut policy) = self.policy.try_lock() else {
            return if urgency == Urgency::Overdue { 0 } else { 1000 };
        };
        let situation = Situation {
            now_us,
            wall_us: wall_clock().duration_since(UNIX_EPOCH).unwrap_or_default().as_micros() as u64,
            position: self.position.load(Relaxed).checked_sub(1),
            flushes: Flushes {
                completed: self.completed_flushes.get(),
                begun: self.begun_flushes.get(),
                total_us: self.flush_us.get(),
            },
        };
        policy.admit(bytes, urgency, &situation)
    }
}

/// The bytes that a job must process for each byte that the WAL grows, so that its backlog is bounded.
fn bytes_per_logged_byte(kind: Kind) -> u64 {
    match kind {
        // It reads a segment twice before the next one is full.
        Kind::Packing => 3,
        Kind::Snapshot | Kind::CatchUp | Kind::Backup => 2,
        Kind::Deletion => 1,
        // A zero-fill has the end of the current segment as its deadline.
        Kind::ZeroFill | Kind::Scrub | Kind::Compaction | Kind::MemoryRelease => 0,
    }
}

/// One piece of background work, such as one snapshot.
#[derive(Debug)]
pub struct DiskJob {
    scheduler: Arc<DiskScheduler>,
    kind: Kind,
    _running: Running,
    logged_before: u64,
    bytes: u64,
    /// The part of `bytes` that is too small for a step of its own.
    unadmitted_bytes: u64,
    bytes_per_second: u64,
    last_step_us: u64,
}

impl DiskJob {
    /// Sets a rate that the job never exceeds.
    pub(crate) fn at_most(self, bytes_per_second: u64) -> DiskJob {
        DiskJob { bytes_per_second: bytes_per_second.max(1), ..self }
    }

    /// Removes a file's name, and frees its blocks in the background.
    pub fn delete(&self, path: &std::path::Path) -> std::io::Result<()> {
        self.scheduler.delete(path)
    }

    /// By how much the job is too far behind the WAL's growth.
    fn overdue_bytes(&self) -> u64 {
        let logged_bytes = self.scheduler.logged_bytes.get() - self.logged_before;
        (logged_bytes * bytes_per_logged_byte(self.kind))
            .saturating_sub(self.bytes + BACKGROUND_LAG_BYTES)
    }

    /// The urgency that follows from that and from the free space.
    fn least_urgency(&self) -> Urgency {
        match self.kind {
            _ if self.overdue_bytes() > 0 => Urgency::Overdue,
            _ if !self.scheduler.is_low_on_space() => Urgency::Routine,
            Kind::Deletion | Kind::Packing | Kind::ZeroFill => Urgency::Overdue,
            Kind::Snapshot => Urgency::Awaited,
            _ => Urgency::Routine,
        }
    }

    /// How much to read or write at once. On a saturated disk each step waits behind the WAL's writes, so
    /// small ones could not keep up.
    pub(crate) fn step_bytes(&self, urgency: Urgency) -> usize {
        match urgency.max(self.least_urgency()) {
            Urgency::Routine => BACKGROUND_STEP_BYTES,
            Urgency::Awaited | Urgency::Overdue => BACKGROUND_URGENT_STEP_BYTES,
        }
    }

    /// Counts `bytes` that the job reads or writes, or returns the time after which to ask again.
    pub(super) fn try_step(&mut self, bytes: u64, urgency: Urgency) -> Result<(), Duration> {
        let step_bytes = self.unadmitted_bytes + bytes;
        let now_us = monotonic_us();
        let is_step = step_bytes >= simulated::at_most(BACKGROUND_STEP_BYTES) as u64;
        if is_step && !self.scheduler.is_stopped.load(Relaxed) {
            let earliest_us = self.last_step_us + step_bytes * 1_000_000 / self.bytes_per_second;
            let wait_us = match earliest_us.saturating_sub(now_us) {
                0 => self.scheduler.admit(step_bytes, urgency.max(self.least_urgency()), now_us),
                wait_us => wait_us,
            };
            if wait_us > 0 {
                return Err(Duration::from_micros(wait_us.min(BACKGROUND_RECHECK_US)));
            }
            self.last_step_us = now_us;
        }
        self.bytes += bytes;
        self.unadmitted_bytes = if is_step { 0 } else { step_bytes };
        Ok(())
    }

    /// Waits until the job may read or write `bytes`.
    pub(crate) async fn step(&mut self, bytes: u64, urgency: impl Fn() -> Urgency) {
        while let Err(wait) = self.try_step(bytes, urgency()) {
            sleep(wait).await;
        }
    }

    /// Blocks until the job may read or write `bytes`. A simulated thread cannot wait.
    pub fn step_blocking(&mut self, bytes: u64, urgency: Urgency) {
        while let Err(wait) = self.try_step(bytes, urgency)
            && !simulated::is_entered()
        {
            std::thread::sleep(wait);
        }
    }
}
