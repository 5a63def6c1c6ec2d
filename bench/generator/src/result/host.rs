//! Whether something other than the servers shaped a measurement. [`HostRecord::disturbances`] is the one list
//! of such causes, from which the warnings and the flag `disturbed` follow.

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
    read_bytes: Option<u64>,
    /// By servers that started meanwhile, and had to load their data.
    startup_read_bytes: Option<u64>,
    major_faults: Option<u64>,
    /// The latest wake-up of a sleeping thread of the load generator.
    timer_late_max_us: f64,
    /// The cores that other processes kept busy, where that is measured.
    other_cores: Option<f64>,
    /// What shows that the load generator was the limit, if it was.
    generator_limit: Option<String>,
    /// Whether there is a disturbance, for scripts that read the JSON.
    disturbed: bool,
}

impl HostRecord {
    /// Reads without major faults are not among them: a server with direct I/O reads by its own choice.
    fn disturbances(&self) -> Vec<String> {
        let faults = self.major_faults.filter(|faults| *faults > limits::MAJOR_FAULTS_MAX);
        let faults = faults.map(|faults| {
            let read_bytes =
                self.read_bytes.unwrap_or(0).saturating_add(self.startup_read_bytes.unwrap_or(0));
            format!(
                "the servers read {} from disk, with {} major faults; a host that evicts the page \
                 cache slows etcd, so let another process lock its database in memory",
                Unit::Bytes.format(read_bytes as f64),
                grouped(faults as f64, 0)
            )
        });
        let is_late = self.timer_late_max_us > limits::TIMER_LATENESS_MAX.as_secs_f64() * 1e6;
        let timer = is_late.then(|| {
            format!(
                "a timer of the load generator was {} late: the host paused or had no free CPU, \
                 which the slowest requests include",
                microseconds(self.timer_late_max_us)
            )
        });
        let neighbours = self.other_cores.filter(|cores| *cores > limits::OTHER_CORES_MAX);
        let neighbours =
            neighbours.map(|cores| format!("other processes kept {cores:.1} cores busy"));
        let generator = self.generator_limit.as_ref();
        let generator = generator.map(|sign| format!("the load generator was the limit: {sign}"));
        [faults, timer, neighbours, generator].into_iter().flatten().collect()
    }

    /// Each begins with the word by which `bench/measure` recognizes it in printed text.
    pub fn warnings(&self) -> Vec<String> {
        self.disturbances().into_iter().map(|cause| format!("disturbed: {cause}")).collect()
    }

    fn change(&mut self, change: impl FnOnce(&mut Self)) {
        change(self);
        self.disturbed = !self.disturbances().is_empty();
    }

    pub(crate) fn set_other_cores(&mut self, cores: Option<f64>) {
        self.change(|record| record.other_cores = cores);
    }

    pub fn set_generator_limit(&mut self, sign: Option<String>) {
        self.change(|record| record.generator_limit = sign);
    }

    /// The warnings about the server `name`.
    pub fn warnings_of(&self, name: &str) -> Vec<String> {
        self.warnings().into_iter().map(|text| format!("{name}: {text}")).collect()
    }

    /// Adds the view of a concurrent load generator, which saw the same servers.
    pub(crate) fn merge(&mut self, other: &Self) {
        self.change(|record| {
            record.read_bytes = record.read_bytes.max(other.read_bytes);
            record.startup_read_bytes = record.startup_read_bytes.max(other.startup_read_bytes);
            record.major_faults = record.major_faults.max(other.major_faults);
            record.timer_late_max_us = record.timer_late_max_us.max(other.timer_late_max_us);
            record.other_cores =
                [record.other_cores, other.other_cores].into_iter().flatten().reduce(f64::max);
            record.generator_limit =
                record.generator_limit.take().or(other.generator_limit.clone());
        });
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
        let mut record = HostRecord {
            read_bytes: sum(|one| {
                one.first.map_or(0, |first| one.latest.bytes.saturating_sub(first.bytes))
            }),
            startup_read_bytes: sum(|one| one.first.map_or(one.latest.bytes, |_| 0)),
            major_faults: sum(|one| {
                one.latest.major_faults.saturating_sub(one.first.unwrap_or_default().major_faults)
            }),
            ..HostRecord::default()
        };
        record.change(|record| record.timer_late_max_us = late_max.as_secs_f64() * 1e6);
        record
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_disturbance_has_a_warning_and_sets_the_flag_and_reads_alone_do_neither() {
        let quiet = HostRecord::default;
        for (mut record, expected) in [
            (HostRecord { major_faults: Some(2000), ..quiet() }, Some("2,000 major faults")),
            (HostRecord { timer_late_max_us: 2e6, ..quiet() }, Some("was 2.00 s late")),
            (HostRecord { other_cores: Some(1.5), ..quiet() }, Some("kept 1.5 cores busy")),
            (HostRecord { generator_limit: Some("a".to_owned()), ..quiet() }, Some("the limit: a")),
            (HostRecord { read_bytes: Some(1 << 30), ..quiet() }, None),
            (HostRecord { startup_read_bytes: Some(1 << 30), ..quiet() }, None),
            (HostRecord { major_faults: Some(9), timer_late_max_us: 900.0, ..quiet() }, None),
        ] {
            record.merge(&quiet());
            assert_eq!(record.disturbed, expected.is_some(), "{record:?}");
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
