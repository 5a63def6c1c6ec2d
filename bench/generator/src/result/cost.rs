//! CPU time, memory and disk traffic of the servers and of the load generator during a measuring window.

use super::host::{HostMeter, HostRecord};
use super::written::WrittenMeter;
use crate::conditions::delay;
use crate::conditions::disk::DiskCounters;
use crate::load::grpc::Endpoint;
use crate::load::scrape::{Scrape, scrape_all};
use crate::proc;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// Where the servers' cost is read.
#[derive(Clone, Debug)]
pub enum CostSource {
    /// `/proc` of processes on this machine, and the disks that get all their writes, if known.
    Processes(Vec<u32>, Vec<Arc<DiskCounters>>),
    /// The `/metrics` pages of these endpoints.
    Metrics(Vec<Endpoint>),
}

impl CostSource {
    /// Names the local processes that run after a planned fault.
    pub(crate) fn set_processes(&mut self, running: &[u32]) {
        if let Self::Processes(pids, _) = self {
            running.clone_into(pids);
        }
    }

    fn processes(&self) -> &[u32] {
        match self {
            Self::Processes(pids, _) => pids,
            Self::Metrics(_) => &[],
        }
    }

    fn delayed_disks(&self) -> &[Arc<DiskCounters>] {
        match self {
            Self::Processes(_, disks) => disks,
            Self::Metrics(_) => &[],
        }
    }
}

/// What all server processes together spent in a window.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
pub struct ServerCost {
    /// `/proc` or `/metrics`.
    pub source: String,
    pub cpu_cores: f64,
    pub cpu_us_per_operation: f64,
    /// At the end of the window.
    pub resident_bytes: f64,
}

/// What a window cost.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default)]
pub struct Costs {
    pub server: Option<ServerCost>,
    /// Why `server` is absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub server_unknown: Option<String>,
    /// What the servers sent to storage; known if they run on this machine.
    pub written_bytes_per_operation: Option<f64>,
    /// `device` or `/proc`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) written_bytes_source: Option<String>,
    pub loader_cores: f64,
    pub loader_resident_peak_bytes: f64,
    /// Cores used to delay the network and the disks.
    pub(crate) conditions_cores: f64,
    /// Cores used by all other processes of the machine; known if the servers run on it.
    pub other_cores: Option<f64>,
    /// Cores that the load generator may use.
    pub machine_cores: usize,
    pub host: HostRecord,
}

type Scraped = Result<Vec<Scrape>, String>;

/// Measures a window. `/metrics` is fetched on other threads, so that a slow server cannot move the
/// ends of the window.
pub struct CostMeter {
    source: CostSource,
    began: Instant,
    own: Duration,
    delays: Duration,
    machine: Duration,
    /// The first and the latest sample of each process.
    processes: BTreeMap<u32, [proc::Sample; 2]>,
    first_scrape: Option<JoinHandle<Scraped>>,
    written: WrittenMeter,
    host: HostMeter,
}

/// A window that has ended.
pub struct EndedWindow {
    seconds: f64,
    /// The load generator's CPU time.
    pub(crate) own: Duration,
    delays: Duration,
    machine: Duration,
    local: (Duration, u64),
    /// A process that should have lasted until the end.
    exited: Option<u32>,
    written_bytes: u64,
    written_bytes_source: &'static str,
    host: HostRecord,
    scrapes: Option<JoinHandle<Result<(Duration, u64), String>>>,
}

impl CostMeter {
    pub(crate) fn begin(source: CostSource) -> Self {
        Self::observed(source, |_, _| {})
    }

    /// The same, where `observe` gets the due time and the lateness of each wake-up of the timer probe.
    pub(crate) fn observed(
        source: CostSource,
        observe: impl Fn(Instant, Duration) + Send + 'static,
    ) -> Self {
        let sample = |pid: &u32| Some((*pid, [proc::sample(*pid).ok()?; 2]));
        let processes = source.processes().iter().filter_map(sample).collect();
        Self {
            host: HostMeter::observed(source.processes(), observe),
            written: WrittenMeter::begin(source.processes(), source.delayed_disks()),
            first_scrape: spawn_scrape(&source, scrape_all),
            source,
            began: Instant::now(),
            own: proc::own_cpu_time(),
            delays: delay::cpu_time(),
            machine: proc::machine_busy_time().unwrap_or_default(),
            processes,
        }
    }

    /// Samples the local processes, before a fault ends some. Returns their resident memory.
    pub(crate) fn sample(&mut self) -> u64 {
        self.host.sample(self.source.processes());
        let mut resident = 0;
        for (pid, [_, latest]) in &mut self.processes {
            if let Ok(sample) = proc::sample(*pid) {
                *latest = sample;
                resident += sample.resident_bytes;
            }
        }
        resident
    }

    /// The CPU time of the local processes up to their latest samples.
    pub(crate) fn cpu(&self) -> Duration {
        self.processes.values().map(|[first, last]| last.cpu.saturating_sub(first.cpu)).sum()
    }

    /// Names the processes that run after a planned fault. Those that it ended keep their cost.
    pub fn set_processes(&mut self, pids: &[u32]) {
        self.source.set_processes(pids);
        for pid in pids {
            self.processes.entry(*pid).or_default();
        }
    }

    pub(crate) fn end(mut self) -> EndedWindow {
        let resident = self.sample();
        let cpu = self.cpu();
        let written = |[first, last]: &[proc::Sample; 2]| {
            last.written_bytes.saturating_sub(first.written_bytes)
        };
        let delays = delay::cpu_time().saturating_sub(self.delays);
        let (written_bytes, written_bytes_source) =
            self.written.bytes(self.processes.values().map(written).sum());
        EndedWindow {
            seconds: self.began.elapsed().as_secs_f64().max(1e-9),
            own: proc::own_cpu_time().saturating_sub(self.own + delays),
            delays,
            machine: proc::machine_busy_time().unwrap_or_default().saturating_sub(self.machine),
            local: (cpu, resident),
            exited: self.source.processes().iter().copied().find(|pid| proc::sample(*pid).is_err()),
            written_bytes,
            written_bytes_source,
            host: self.host.end(),
            // In a short window, the last scrape would otherwise overtake the first.
            scrapes: self.first_scrape.and_then(|first| {
                spawn_scrape(&self.source, |endpoints| {
                    difference(&join_scrape(first)?, &scrape_all(endpoints)?)
                })
            }),
        }
    }
}

fn spawn_scrape<T: Send + 'static>(
    source: &CostSource,
    scrape: impl FnOnce(&[Endpoint]) -> T + Send + 'static,
) -> Option<JoinHandle<T>> {
    let CostSource::Metrics(endpoints) = source else { return None };
    let endpoints = endpoints.clone();
    Some(std::thread::spawn(move || scrape(&endpoints)))
}

fn join_scrape<T>(scrape: JoinHandle<Result<T, String>>) -> Result<T, String> {
    scrape.join().unwrap_or_else(|_| Err("a scrape panicked".to_owned()))
}

impl EndedWindow {
    /// The costs of a window in which `operations` completed.
    pub fn costs(self, operations: u64) -> Costs {
        let (source, spent, other) = match (self.scrapes, self.exited) {
            (Some(scrapes), _) => ("/metrics", join_scrape(scrapes), None),
            (None, Some(pid)) => ("/proc", Err(format!("process {pid} has exited")), None),
            (None, None) => (
                "/proc",
                Ok(self.local),
                Some(self.machine.saturating_sub(self.own + self.delays + self.local.0)),
            ),
        };
        let own = proc::sample(std::process::id()).unwrap_or_default();
        let mut costs = Costs {
            server: spent.as_ref().ok().map(|(cpu, resident)| ServerCost {
                source: source.to_owned(),
                cpu_cores: cpu.as_secs_f64() / self.seconds,
                cpu_us_per_operation: cpu.as_secs_f64() * 1e6 / operations.max(1) as f64,
                resident_bytes: *resident as f64,
            }),
            server_unknown: spent.err(),
            written_bytes_per_operation: other
                .map(|_| self.written_bytes as f64 / operations.max(1) as f64),
            written_bytes_source: other.map(|_| self.written_bytes_source.to_owned()),
            host: self.host,
            loader_cores: self.own.as_secs_f64() / self.seconds,
            loader_resident_peak_bytes: own.resident_peak_bytes as f64,
            conditions_cores: self.delays.as_secs_f64() / self.seconds,
            other_cores: None,
            machine_cores: std::thread::available_parallelism().map_or(1, usize::from),
        };
        costs.set_other_cores(other.map(|other| other.as_secs_f64() / self.seconds));
        costs
    }
}

fn difference(first: &[Scrape], last: &[Scrape]) -> Result<(Duration, u64), String> {
    let mut cpu = Duration::ZERO;
    let mut resident = 0;
    for (first, last) in first.iter().zip(last) {
        if first.matches.iter().any(|earlier| last.matches.contains(earlier)) {
            continue; // a further address of a process that has been counted
        }
        let first = &first.process;
        let last = &last.process;
        // A start time is derived from the time of the boot, which can move by a second.
        if last.start_unix_seconds > first.start_unix_seconds.map(|start| start + 1.0) {
            return Err("the start time in /metrics changed: the server restarted".to_owned());
        }
        cpu += last.cpu.checked_sub(first.cpu).ok_or(
            "the CPU time in /metrics went back: the server restarted, or the address leads to \
             several servers",
        )?;
        resident += last.resident_bytes;
    }
    Ok((cpu, resident))
}

impl Costs {
    /// Combines the views of two concurrent load generators, which together completed
    /// `operations_per_second`. Both saw the same server; of their own cost the larger is kept.
    pub fn merge(&mut self, other: &Self, operations_per_second: f64) {
        self.server = self.server.take().or_else(|| other.server.clone());
        if let Some(server) = &mut self.server {
            server.cpu_us_per_operation = server.cpu_cores * 1e6 / operations_per_second.max(1e-9);
        }
        // Each divided all of the bytes by its own operations.
        self.written_bytes_per_operation = None;
        self.written_bytes_source = None;
        self.host.merge(&other.host);
        self.loader_cores = self.loader_cores.max(other.loader_cores);
        self.loader_resident_peak_bytes =
            self.loader_resident_peak_bytes.max(other.loader_resident_peak_bytes);
    }

    pub(crate) fn set_other_cores(&mut self, cores: Option<f64>) {
        self.other_cores = cores;
        self.host.set_other_cores(cores);
    }

    /// Warnings about the host, and about a machine that the servers had to share.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let mut warnings = self.host.warnings();
        let (Some(server), Some(_)) = (&self.server, self.other_cores) else {
            return warnings;
        };
        let busy = server.cpu_cores + self.loader_cores + self.conditions_cores;
        let busy = busy / self.machine_cores as f64;
        if busy > crate::limits::SATURATED && self.conditions_cores > crate::limits::OTHER_CORES_MAX
        {
            warnings.push(format!(
                "the machine was saturated, and delaying the network and the disks took {:.1} cores",
                self.conditions_cores
            ));
        }
        if busy > crate::limits::SATURATED && self.loader_cores > server.cpu_cores / 2.0 {
            warnings.push(format!(
                "the machine was saturated, and the load generator took {:.1} cores beside the \
                 server's {:.1}; on its own machine the server would do more",
                self.loader_cores, server.cpu_cores
            ));
        }
        warnings
    }
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader, Write};
    use std::net::{TcpListener, TcpStream};

    use super::*;

    #[test]
    fn a_slow_first_scrape_is_not_overtaken() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let endpoint = Endpoint::parse(&listener.local_addr().unwrap().to_string()).unwrap();
        let meter = CostMeter::begin(CostSource::Metrics(vec![endpoint]));
        let started = Instant::now();
        let respond = move |mut socket: TcpStream| {
            BufReader::new(&socket).lines().find(|line| line.as_ref().unwrap().is_empty());
            let cpu = started.elapsed().as_secs_f64();
            let page = format!("process_cpu_seconds_total {cpu}\nprocess_resident_memory_bytes 7");
            write!(socket, "HTTP/1.0 200 OK\r\n\r\n{page}").unwrap();
        };
        let (first, _) = listener.accept().unwrap();
        std::thread::spawn(move || respond(listener.accept().unwrap().0));
        let window = meter.end();
        std::thread::sleep(Duration::from_millis(200));
        respond(first);
        let costs = window.costs(1);
        assert_eq!(costs.server_unknown, None);
        assert_eq!(costs.server.unwrap().resident_bytes, 7.0);
    }
}
