//! Charges CPU time and other costs to whoever caused them.
//!
//! A task names a [`Meter`], and all its CPU time goes there until it names another. So does that of
//! the jobs that it gives to other threads. Tasks that it spawns have no meter.
//!
//! A thread's CPU clock takes a system call, so polls are timed in processor ticks. The CPU clock is
//! read about once per millisecond, which keeps out the time that the thread had no CPU.
#![allow(unsafe_code)] // The time stamp counter has no safe wrapper.

use std::cell::{Cell, RefCell};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use rustix::time::{ClockId, clock_gettime};

use crate::limits::METER_READING_TICKS;

/// What a meter counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cost {
    CpuNs,
    Requests,
    ReceivedBytes,
    SentBytes,
    WrittenBytes,
    /// The only one that also falls.
    Watches,
}

/// An amount of each [`Cost`].
pub type Costs = [u64; Cost::Watches as usize + 1];

/// The costs of one kind of work on one core. Only that core may change them.
#[derive(Debug, Default)]
pub struct Meter {
    pub labels: [Box<[u8]>; 4],
    costs: [AtomicU64; Cost::Watches as usize + 1],
    /// CPU time on other threads.
    offloaded_ns: AtomicU64,
    /// See [`merge_into`](Meter::merge_into).
    successor: OnceLock<Arc<Meter>>,
}

impl Meter {
    pub fn new(labels: [&[u8]; 4]) -> Arc<Meter> {
        Arc::new(Meter { labels: labels.map(Box::from), ..Meter::default() })
    }

    /// This meter, or the one that it was merged into.
    #[inline]
    pub fn effective(&self) -> &Meter {
        let mut meter = self;
        while let Some(successor) = meter.successor.get() {
            meter = successor;
        }
        meter
    }

    #[inline]
    pub fn is_merged(&self) -> bool {
        self.successor.get().is_some()
    }

    /// Adds to a cost. The sum wraps, so a negated amount subtracts.
    #[inline]
    pub fn add(&self, cost: Cost, amount: u64) {
        let sum = &self.effective().costs[cost as usize];
        sum.store(sum.load(Ordering::Relaxed).wrapping_add(amount), Ordering::Relaxed);
    }

    pub fn costs(&self) -> Costs {
        let mut costs = self.costs.each_ref().map(|sum| sum.load(Ordering::Relaxed));
        costs[Cost::CpuNs as usize] += self.offloaded_ns.load(Ordering::Relaxed);
        costs
    }

    /// Gives `successor` this meter's costs, past and future.
    pub fn merge_into(&self, successor: &Arc<Meter>) {
        self.successor.set(successor.clone()).expect("a meter is merged once");
        for (sum, amount) in successor.costs.iter().zip(self.costs()) {
            sum.fetch_add(amount, Ordering::Relaxed);
        }
    }
}

/// Readings of all three clocks at one moment.
#[derive(Clone, Copy)]
struct Reading {
    ticks: u64,
    monotonic_ns: u64,
    cpu_ns: u64,
}

/// The fixed-point 1 of [`Stopwatch::ns_per_tick`].
const ONE: u64 = 1 << 16;

/// Divides a thread's time into laps.
struct Stopwatch {
    lap_begun_ticks: Cell<u64>,
    reading: Cell<Reading>,
    /// The charged laps since that reading.
    charged_ns: Cell<u64>,
    ns_per_tick: Cell<u64>,
}

impl Stopwatch {
    const fn new() -> Stopwatch {
        Stopwatch {
            lap_begun_ticks: Cell::new(0),
            reading: Cell::new(Reading { ticks: 0, monotonic_ns: 0, cpu_ns: 0 }),
            charged_ns: Cell::new(0),
            ns_per_tick: Cell::new(0),
        }
    }

    /// Ends a lap, charges it to `meter`, and begins the next.
    fn lap(&self, meter: Option<&Meter>) {
        let now_ticks = ticks();
        let lap_ticks = now_ticks.wrapping_sub(self.lap_begun_ticks.replace(now_ticks));
        if now_ticks.wrapping_sub(self.reading.get().ticks) >= METER_READING_TICKS {
            self.lap_with_reading(meter, now_ticks, lap_ticks);
        } else if let Some(meter) = meter {
            let lap_ns = lap_ticks.min(METER_READING_TICKS) * self.ns_per_tick.get() / ONE;
            self.charged_ns.set(self.charged_ns.get() + lap_ns);
            meter.add(Cost::CpuNs, lap_ns);
        }
    }

    /// A lap that may be long gets no more than the CPU time that is not charged yet.
    #[cold]
    fn lap_with_reading(&self, meter: Option<&Meter>, ticks: u64, lap_ticks: u64) {
        let monotonic_ns = read_ns(ClockId::Monotonic);
        let cpu_ns = read_ns(ClockId::ThreadCPUTime);
        let last = self.reading.replace(Reading { ticks, monotonic_ns, cpu_ns });
        let passed_ns = u128::from(monotonic_ns - last.monotonic_ns);
        let rate = passed_ns * u128::from(ONE) / u128::from(ticks.wrapping_sub(last.ticks));
        // From 1 to 8 GHz, whatever came between the readings of the two clocks.
        self.ns_per_tick.set(rate.clamp((ONE / 8).into(), ONE.into()) as u64);
        let uncharged_ns = (cpu_ns - last.cpu_ns).saturating_sub(self.charged_ns.take());
        if let Some(meter) = meter {
            let lap_ns = lap_ticks.saturating_mul(self.ns_per_tick.get()) / ONE;
            meter.add(Cost::CpuNs, lap_ns.min(uncharged_ns));
        }
    }
}

fn read_ns(clock: ClockId) -> u64 {
    let time = clock_gettime(clock);
    time.tv_sec as u64 * 1_000_000_000 + time.tv_nsec as u64
}

#[cfg(target_arch = "x86_64")]
fn ticks() -> u64 {
    // SAFETY: every x86-64 processor has the instruction, and it touches no memory.
    unsafe { std::arch::x86_64::_rdtsc() }
}

#[cfg(not(target_arch = "x86_64"))]
fn ticks() -> u64 {
    read_ns(ClockId::Monotonic)
}

/// The CPU time of all threads of this process.
pub fn process_cpu_ns() -> u64 {
    read_ns(ClockId::ProcessCPUTime)
}

thread_local! {
    /// The meter of the task that is being polled.
    static CURRENT: RefCell<Option<Arc<Meter>>> = const { RefCell::new(None) };
    static STOPWATCH: Stopwatch = const { Stopwatch::new() };
}

/// Exchanges the current meter with `other`.
#[inline]
fn swap(other: &mut Option<Arc<Meter>>) {
    CURRENT.with_borrow_mut(|current| {
        if current.is_some() || other.is_some() {
            STOPWATCH.with(|stopwatch| stopwatch.lap(current.as_deref()));
            std::mem::swap(current, other);
        }
    });
}

/// Polls a task, whose meter is kept in `meter` between polls.
#[inline]
pub(crate) fn poll_task<T>(meter: &mut Option<Arc<Meter>>, poll: impl FnOnce() -> T) -> T {
    swap(meter);
    let result = poll();
    swap(meter);
    result
}

/// Makes `meter` that of the calling task.
#[inline]
pub fn charge_to(meter: &Arc<Meter>) {
    if !with_current(|current| current.is_some_and(|current| Arc::ptr_eq(current, meter))) {
        swap(&mut Some(meter.clone()));
    }
}

/// Calls `read` with the meter of the calling task.
#[inline]
pub fn with_current<T>(read: impl FnOnce(Option<&Arc<Meter>>) -> T) -> T {
    CURRENT.with_borrow(|current| read(current.as_ref()))
}

/// The meter of the calling task.
#[inline]
pub fn current() -> Option<Arc<Meter>> {
    with_current(|current| current.cloned())
}

/// Adds to a cost of the calling task.
#[inline]
pub fn add(cost: Cost, amount: usize) {
    with_current(|current| current.into_iter().for_each(|meter| meter.add(cost, amount as u64)));
}

/// Wraps a job for another thread, so that the calling task is charged for it.
pub(crate) fn offloaded<T>(work: impl FnOnce() -> T) -> impl FnOnce() -> T {
    let meter = current();
    move || {
        let Some(meter) = meter else { return work() };
        let begun_ns = read_ns(ClockId::ThreadCPUTime);
        let result = work();
        let took_ns = read_ns(ClockId::ThreadCPUTime) - begun_ns;
        meter.effective().offloaded_ns.fetch_add(took_ns, Ordering::Relaxed);
        result
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::scheduler::on_each_backend;
    use crate::{blocking, spawn_local, timer, yield_now};

    fn spin(cpu_us: u64) {
        let until_ns = read_ns(ClockId::ThreadCPUTime) + 1000 * cpu_us;
        while read_ns(ClockId::ThreadCPUTime) < until_ns {}
    }

    fn cpu_ms(meter: &Meter) -> u64 {
        meter.costs()[Cost::CpuNs as usize] / 1_000_000
    }

    #[test]
    fn a_task_pays_for_its_polls_and_jobs_but_not_for_waiting_or_other_tasks() {
        on_each_backend(|| async {
            let [short, long, idle] = [(); 3].map(|()| Arc::<Meter>::default());
            charge_to(&short);
            for _ in 0..400 {
                spin(100);
                yield_now().await;
            }
            charge_to(&long);
            spin(40_000);
            blocking(|| spin(40_000)).await;
            charge_to(&idle);
            spawn_local(async { spin(40_000) });
            std::thread::sleep(Duration::from_millis(40));
            timer::sleep(Duration::from_millis(40)).await;
            let charged = [&short, &long, &idle].map(|meter| cpu_ms(meter));
            assert!((30..70).contains(&charged[0]), "{charged:?}");
            assert!((70..110).contains(&charged[1]) && charged[2] < 20, "{charged:?}");
        });
    }

    #[test]
    fn ticks_advance() {
        let before = ticks();
        std::thread::sleep(Duration::from_millis(5));
        assert!(ticks() > before);
    }

    #[test]
    fn a_merged_meter_passes_its_costs_on() {
        let [first, second, last] = [(); 3].map(|()| Arc::<Meter>::default());
        first.add(Cost::Watches, 2);
        first.merge_into(&second);
        second.merge_into(&last);
        first.add(Cost::Watches, 1u64.wrapping_neg());
        first.add(Cost::SentBytes, 5);
        assert_eq!(last.costs(), [0, 0, 0, 5, 0, 1]);
    }
}
