//! The threads that impose delays, and their CPU time, which is neither the servers' nor the load
//! generator's.
#![allow(unsafe_code)] // sched_setscheduler has no safe wrapper in our dependencies

use std::io;
use std::num::NonZeroU64;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};

static CPU_NS: AtomicU64 = AtomicU64::new(0);

/// The CPU time of all threads of [`spawn`] so far.
pub(crate) fn cpu_time() -> Duration {
    Duration::from_nanos(CPU_NS.load(Ordering::Relaxed))
}

/// Turns on all delays of one cluster. They are off at first, so that starting and filling a
/// cluster does not take longer than measuring it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Switch(Arc<AtomicBool>);

impl Switch {
    pub(crate) fn turn_on(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    pub(crate) fn delay(&self, length: Duration) -> Delay {
        Delay { length, switch: self.clone() }
    }
}

/// A delay that applies once its switch is on.
#[derive(Clone, Debug)]
pub(crate) struct Delay {
    length: Duration,
    switch: Switch,
}

impl Delay {
    /// A delay that is on from the start.
    pub(crate) fn of(length: Duration) -> Self {
        let switch = Switch::default();
        switch.turn_on();
        switch.delay(length)
    }

    pub(super) fn current(&self) -> Duration {
        if self.switch.0.load(Ordering::Relaxed) { self.length } else { Duration::ZERO }
    }
}

/// Adds a thread's CPU time to [`cpu_time`].
#[derive(Default)]
pub(super) struct CpuMeter {
    counted_ns: u64,
}

impl CpuMeter {
    /// Call this before the thread waits.
    pub(super) fn update(&mut self) {
        let time = Duration::try_from(clock_gettime(ClockId::ThreadCPUTime)).unwrap_or_default();
        let total_ns = time.as_nanos() as u64;
        CPU_NS.fetch_add(total_ns.saturating_sub(self.counted_ns), Ordering::Relaxed);
        self.counted_ns = total_ns;
    }
}

/// Starts a thread whose timers are precise. It has real-time priority if that is permitted, because
/// a network and a disk do not get slower when the servers are busy.
pub(super) fn spawn(
    name: &str,
    work: impl FnOnce(&mut CpuMeter) + Send + 'static,
) -> io::Result<JoinHandle<()>> {
    std::thread::Builder::new().name(name.to_owned()).spawn(|| {
        // Without either, delays are longer, which the measured floor shows.
        let _ = rustix::thread::set_current_timer_slack(Some(NonZeroU64::MIN));
        // Above the lowest real-time priority, which a server may take.
        let priority = libc::sched_param { sched_priority: 2 };
        // SAFETY: `priority` is valid for the call, which does not retain it; 0 is this thread.
        unsafe { libc::sched_setscheduler(0, libc::SCHED_FIFO, &raw const priority) };
        let mut meter = CpuMeter::default();
        work(&mut meter);
        meter.update();
    })
}
