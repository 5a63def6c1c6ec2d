//! Observers beside the servers, each on its own thread. A pause that the timer probe or the disk
//! probe also sees was not inside a server.

use super::trace::{Trace, raise};
use crate::result::cost::{CostMeter, CostSource};
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// A probe can miss this much of a pause. Shorter periods would add load of their own.
const TIMER_PERIOD: Duration = Duration::from_millis(5);
const DISK_PERIOD: Duration = Duration::from_millis(25);
const COST_PERIOD: Duration = Duration::from_millis(100);

pub(super) struct Probes {
    pub(super) trace: Arc<Trace>,
    /// Measures the current phase.
    meter: Mutex<Meter>,
    is_stopped: AtomicBool,
}

pub(super) struct Meter {
    pub(super) costs: CostMeter,
    sampled_at: Instant,
}

impl Meter {
    pub(super) fn new(processes: Vec<u32>) -> Self {
        Self {
            costs: CostMeter::begin(CostSource::Processes(processes)),
            sampled_at: Instant::now(),
        }
    }
}

/// Stops the probes when it is dropped.
pub(super) struct StopGuard<'a>(pub(super) &'a Probes);

impl Drop for StopGuard<'_> {
    fn drop(&mut self) {
        self.0.is_stopped.store(true, Ordering::Relaxed);
    }
}

impl Probes {
    pub(super) fn new(trace: Trace) -> Self {
        Self {
            trace: Arc::new(trace),
            meter: Mutex::new(Meter::new(Vec::new())),
            is_stopped: AtomicBool::new(false),
        }
    }

    pub(super) fn is_stopped(&self) -> bool {
        self.is_stopped.load(Ordering::Relaxed)
    }

    pub(super) fn meter(&self) -> MutexGuard<'_, Meter> {
        self.meter.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records how late a sleeping thread of ordinary priority wakes up.
    pub(super) fn watch_timer(&self) {
        let mut due = Instant::now();
        while !self.is_stopped() {
            std::thread::sleep(due.saturating_duration_since(Instant::now()));
            let late = due.elapsed();
            self.trace.observe(due, |slice| {
                raise(&mut slice.sample.timer_probe_us, late.as_secs_f64() * 1e6)
            });
            due += late + TIMER_PERIOD;
        }
    }

    /// Records how long a durable write of one block takes.
    pub(super) fn watch_disk(&self, file: &File) -> io::Result<()> {
        while !self.is_stopped() {
            let start = Instant::now();
            file.write_all_at(&[1; 4096], 0)?;
            file.sync_data()?;
            let took_us = start.elapsed().as_secs_f64() * 1e6;
            self.trace.observe(start, |slice| raise(&mut slice.sample.disk_probe_us, took_us));
            std::thread::sleep(DISK_PERIOD);
        }
        Ok(())
    }

    /// Records the servers' CPU time and memory.
    pub(super) fn watch_costs(&self) {
        while !self.is_stopped() {
            std::thread::sleep(COST_PERIOD);
            let mut meter = self.meter();
            let (before, resident) = (meter.costs.cpu(), meter.costs.sample());
            let since = std::mem::replace(&mut meter.sampled_at, Instant::now());
            self.trace.observe(since, |slice| {
                slice.cpu += meter.costs.cpu().saturating_sub(before);
                slice.sampled += meter.sampled_at - since;
                raise(&mut slice.sample.resident_bytes, resident as f64);
            });
        }
    }
}
