//! Whether the host held up a measurement: the servers' reads from disk, and the lateness of a timer.
//! Every command measures and words these here.

use super::summary::{grouped, microseconds};
use super::unit::Unit;
use crate::limits;
use crate::proc::{self, Reads};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// What the host did to a measurement.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default)]
pub struct HostRecord {
    /// By servers that were already running. This and the next two are known for local servers.
    pub(crate) read_bytes: Option<u64>,
    /// By servers that started meanwhile, and had to load their data.
    pub(crate) startup_read_bytes: Option<u64>,
    pub(crate) major_faults: Option<u64>,
    /// The latest wake-up of a sleeping thread of the load generator.
    pub(crate) timer_late_max_us: f64,
    /// Whether the figures are the host's rather than the servers'. Reads without major faults do
    /// not show that: a server with direct I/O reads by its own choice.
    pub disturbed: bool,
}

impl HostRecord {
    fn has_major_faults(&self) -> bool {
        self.major_faults > Some(limits::MAJOR_FAULTS_MAX)
    }

    fn has_late_timer(&self) -> bool {
        self.timer_late_max_us > limits::TIMER_LATENESS_MAX.as_secs_f64() * 1e6
    }

    pub fn warnings(&self) -> Vec<String> {
        let read_bytes = self.read_bytes.unwrap_or(0);
        let mut warnings = Vec::new();
        if self.has_major_faults() {
            let all = read_bytes.saturating_add(self.startup_read_bytes.unwrap_or(0));
            warnings.push(format!(
                "the servers read {} from disk, with {} major faults; a host that evicts the page \
                 cache slows etcd, unless it has --memory-mlock",
                Unit::Bytes.format(all as f64),
                grouped(self.major_faults.unwrap_or(0) as f64, 0)
            ));
        } else if read_bytes > limits::SERVER_READ_BYTES_MAX {
            let bytes = Unit::Bytes.format(read_bytes as f64);
            warnings.push(format!("the servers read {bytes} from disk"));
        }
        if self.has_late_timer() {
            warnings.push(format!(
                "a timer of the load generator was {} late: the host paused or had no free CPU, \
                 which the slowest requests include",
                microseconds(self.timer_late_max_us)
            ));
        }
        warnings
    }

    /// The warnings about the server `name`.
    pub fn warnings_of(&self, name: &str) -> Vec<String> {
        self.warnings().into_iter().map(|text| format!("{name}: {text}")).collect()
    }

    /// Adds the view of a concurrent load generator, which saw the same servers.
    pub(crate) fn merge(&mut self, other: &Self) {
        self.read_bytes = self.read_bytes.max(other.read_bytes);
        self.startup_read_bytes = self.startup_read_bytes.max(other.startup_read_bytes);
        self.major_faults = self.major_faults.max(other.major_faults);
        self.timer_late_max_us = self.timer_late_max_us.max(other.timer_late_max_us);
        self.disturbed |= other.disturbed;
    }
}

/// Measures from its creation to [`HostMeter::end`].
pub struct HostMeter {
    servers: BTreeMap<u32, ServerReads>,
    timer: Arc<Mutex<Timer>>,
}

#[derive(Default)]
struct ServerReads {
    /// `None` if the process started later.
    first: Option<Reads>,
    latest: Reads,
}

struct Timer {
    due: Instant,
    late_max: Duration,
}

fn locked(timer: &Mutex<Timer>) -> MutexGuard<'_, Timer> {
    timer.lock().unwrap_or_else(PoisonError::into_inner)
}

impl HostMeter {
    /// `servers` are the local processes that are already running.
    pub fn begin(servers: &[u32]) -> Self {
        Self::observed(servers, |_, _| {})
    }

    /// The same, where `observe` gets the due time and the lateness of each wake-up.
    pub(crate) fn observed(
        servers: &[u32],
        observe: impl Fn(Instant, Duration) + Send + 'static,
    ) -> Self {
        let first = |pid: &u32| {
            let latest = proc::reads(*pid)?;
            Some((*pid, ServerReads { first: Some(latest), latest }))
        };
        let servers = servers.iter().filter_map(first).collect();
        let mut due = Instant::now();
        let timer = Arc::new(Mutex::new(Timer { due, late_max: Duration::ZERO }));
        let shared = Arc::downgrade(&timer);
        std::thread::spawn(move || {
            loop {
                std::thread::sleep(due.saturating_duration_since(Instant::now()));
                let late = due.elapsed();
                observe(due, late);
                due += late + limits::TIMER_PERIOD;
                let Some(timer) = shared.upgrade() else { return };
                let mut timer = locked(&timer);
                *timer = Timer { due, late_max: timer.late_max.max(late) };
            }
        });
        Self { servers, timer }
    }

    /// Samples all servers, with the new ones among `servers`. A process that ends counts up to its
    /// last sample.
    pub fn sample(&mut self, servers: &[u32]) {
        for pid in servers {
            self.servers.entry(*pid).or_default();
        }
        for (pid, server) in &mut self.servers {
            server.latest = proc::reads(*pid).unwrap_or(server.latest);
        }
    }

    pub fn end(mut self) -> HostRecord {
        let late_max = {
            let timer = locked(&self.timer);
            // After a pause, this thread may be the first to wake up.
            timer.late_max.max(timer.due.elapsed())
        };
        self.sample(&[]);
        let sum = |part: fn(&ServerReads) -> u64| {
            self.servers.values().map(part).reduce(u64::saturating_add)
        };
        let record = HostRecord {
            read_bytes: sum(|one| {
                one.first.map_or(0, |first| one.latest.bytes.saturating_sub(first.bytes))
            }),
            startup_read_bytes: sum(|one| one.first.map_or(one.latest.bytes, |_| 0)),
            major_faults: sum(|one| {
                one.latest.major_faults.saturating_sub(one.first.unwrap_or_default().major_faults)
            }),
            timer_late_max_us: late_max.as_secs_f64() * 1e6,
            disturbed: false,
        };
        HostRecord { disturbed: record.has_major_faults() || record.has_late_timer(), ..record }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_cause_has_a_warning_but_loading_data_at_a_start_has_none() {
        let quiet = HostRecord::default();
        for (record, expected) in [
            (HostRecord { read_bytes: Some(8 << 20), ..quiet }, Some("read 8.0 MiB from disk")),
            (HostRecord { major_faults: Some(2000), ..quiet }, Some("2,000 major faults")),
            (HostRecord { timer_late_max_us: 2e6, ..quiet }, Some("was 2.00 s late")),
            (HostRecord { startup_read_bytes: Some(1 << 30), ..quiet }, None),
            (HostRecord { major_faults: Some(9), timer_late_max_us: 900.0, ..quiet }, None),
        ] {
            match (&record.warnings()[..], expected) {
                ([], None) => {}
                ([warning], Some(text)) => assert!(warning.contains(text), "{warning}"),
                (warnings, _) => panic!("{record:?}: {warnings:?}"),
            }
        }
    }

    #[test]
    fn a_wake_up_that_is_overdue_at_the_end_counts() {
        let (_release, released) = std::sync::mpsc::channel::<()>();
        let meter = HostMeter::observed(&[], move |_, _| assert!(released.recv().is_err()));
        std::thread::sleep(2 * limits::TIMER_LATENESS_MAX);
        let record = meter.end();
        assert!(record.disturbed && record.read_bytes.is_none(), "{record:?}");
    }
}
