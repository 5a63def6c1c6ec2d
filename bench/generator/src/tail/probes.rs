//! Observers beside the servers, each on its own thread. A pause that the timer probe or the disk
//! probe also sees was not inside a server.

use super::trace::{Trace, raise};
use crate::result::cost::{CostMeter, CostSource, EndedWindow};
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// The probe can miss this much of a pause. A shorter period would add load of its own.
const DISK_PERIOD: Duration = Duration::from_millis(25);
const COST_PERIOD: Duration = Duration::from_millis(100);

pub struct Probes {
    pub trace: Arc<Trace>,
    /// Measures the current phase.
    meter: Mutex<Meter>,
    is_stopped: AtomicBool,
}

pub struct Meter {
    pub costs: CostMeter,
    sampled_at: Instant,
}

impl Meter {
    /// Its timer probe records in `trace`.
    fn new(source: CostSource, trace: Arc<Trace>) -> Self {
        let observe = move |due, late: Duration| {
            let late_us = late.as_secs_f64() * 1e6;
            trace.observe(due, |slice| raise(&mut slice.sample.timer_probe_us, late_us));
        };
        Self { costs: CostMeter::observed(source, observe), sampled_at: Instant::now() }
    }
}

/// Stops the probes when it is dropped.
pub struct StopGuard<'a>(pub &'a Probes);

impl Drop for StopGuard<'_> {
    fn drop(&mut self) {
        self.0.is_stopped.store(true, Ordering::Relaxed);
    }
}

impl Probes {
    pub fn new(source: CostSource, trace: Trace) -> Self {
        let trace = Arc::new(trace);
        let meter = Mutex::new(Meter::new(source, trace.clone()));
        Self { trace, meter, is_stopped: AtomicBool::new(false) }
    }

    pub fn is_stopped(&self) -> bool {
        self.is_stopped.load(Ordering::Relaxed)
    }

    pub fn meter(&self) -> MutexGuard<'_, Meter> {
        self.meter.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Ends the measurement of a phase, and begins that of the next.
    pub fn next_window(&self, source: CostSource) -> EndedWindow {
        let next = Meter::new(source, self.trace.clone());
        std::mem::replace(&mut *self.meter(), next).costs.end()
    }

    /// Records how long a durable write of one block takes.
    pub fn watch_disk(&self, file: &File) -> io::Result<()> {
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
    pub fn watch_costs(&self) {
        while !self.is_stopped() {
            std::thread::sleep(COST_PERIOD);
            let mut meter = self.meter();
            let before = meter.costs.cpu();
            let resident = meter.costs.sample();
            let since = std::mem::replace(&mut meter.sampled_at, Instant::now());
            self.trace.observe(since, |slice| {
                slice.cpu += meter.costs.cpu().saturating_sub(before);
                slice.sampled += meter.sampled_at - since;
                raise(&mut slice.sample.resident_bytes, resident as f64);
            });
        }
    }
}
