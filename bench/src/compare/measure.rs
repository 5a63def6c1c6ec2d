//! One measurement of one server: start it, let it idle, load it, stop it.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, Instant};

use super::comparison::Run;
use mainstay_generator::servers::peer::{Peer, PeerKind};
use mainstay_generator::servers::settle::settle;
use mainstay_generator::servers::subject::Subject;
use mainstay_generator::servers::testbed::Testbed;

use mainstay_generator::load::grpc::Endpoint;
use mainstay_generator::load::job::Job;
use mainstay_generator::load::recorder::{KEYS_MISSING, Metrics};
use mainstay_generator::load::run::{self, Kind, Observer};
use mainstay_generator::load::runtime::block_on;
use mainstay_generator::proc::{self, Sample};
use mainstay_generator::result::figures::Figures;
use mainstay_generator::result::metrics::FirstMetrics;
use mainstay_generator::result::roles::ByRole;
use mainstay_generator::result::saved::{Collector, RunResult};
use mainstay_generator::result::warnings::LEADER_CHANGED;

/// What to measure.
#[derive(Clone, Debug)]
pub(crate) struct Request<'a> {
    /// The server.
    pub peer: &'a Peer,
    /// Which repetition.
    pub round: usize,
    /// How long the server idles before the load.
    pub idle: Duration,
    /// Where its data directory is made.
    pub parent: &'a Path,
}

/// Everything that one measurement yields.
pub(crate) struct Measured {
    pub(crate) run: Run,
    pub(crate) result: RunResult,
    /// The busiest thread's share of the servers' CPU time.
    pub(crate) busiest_thread_share: f64,
}

/// Starts the server on `testbed`, and measures it under `job`.
pub(crate) fn measure(
    testbed: &Testbed,
    request: &Request<'_>,
    job: &Job,
) -> Result<Measured, String> {
    let mut job = job.clone();
    let peer = request.peer;
    let label = format!("{}-{}", job.plan.clients, request.round);
    let is_kubernetes = matches!(job.plan.kind, Kind::Kube(_));
    let subject = Subject::start(testbed, peer, is_kubernetes, &label)?;
    let with_log =
        |error: String| format!("{}: {error}; its log:\n{}", peer.name, subject.log_end());
    job.servers = subject.processes();
    let unsettled = block_on(settle(&job.servers)).map_err(with_log)?;
    let (idle_cpu_percent, idle) = idle(&subject, request.idle).map_err(with_log)?;
    let term = subject.term();
    subject.aim(&mut job.plan)?;
    if job.variation.target_leader {
        job.plan.endpoints.truncate(1);
    }
    let first_metrics = FirstMetrics::scrape(subject.metrics_endpoints());

    let mut sampler = Sampler::new(&subject);
    let finished = run::run(&job, &mut sampler).map_err(|error| with_log(error.to_string()))?;
    let (begin, end) = sampler.samples(&peer.name)?;
    let Sampler { collector, busiest_thread, peer_bytes, .. } = sampler;
    let logs = subject.logs();
    let metrics = first_metrics.changes();
    let ready_after = subject.ready_after();
    let had_election = subject.term() != term;
    // The data is not needed again, and the others take seconds to shut down. An instrumented
    // Mainstay writes its profile when it exits.
    match peer.kind {
        PeerKind::Mainstay => subject.stop(),
        PeerKind::Etcd | PeerKind::KubeApiserver => drop(subject),
    }

    let window_seconds = finished.window.as_secs_f64().max(1e-9);
    let server_cpu = end.cpu.saturating_sub(begin.cpu);
    let busiest_thread_share = busiest_thread.as_secs_f64() / server_cpu.as_secs_f64().max(1e-9);
    let mut result = collector.finish(&job, &finished, &peer.name);
    result.details.warnings.extend(unsettled);
    result.details.logs = logs;
    result.details.metrics = metrics;
    if had_election {
        let warning = if job.variation.target_leader {
            LEADER_CHANGED
        } else {
            "there was an election during the run, so latency is not split by role"
        };
        result.details.warnings.push(warning.to_owned());
    } else if job.plan.endpoints.len() > 1 {
        result.details.by_role =
            Some(ByRole::of(&result.details.by_endpoint, job.plan.endpoints[0].authority()));
    }
    result.details.floor_us = testbed.record().floor.latency_us(has_writes(&result.figures));
    let operations = finished.window_operations.max(1) as f64;
    if let [Some(before), Some(after)] = peer_bytes {
        result.details.peer_bytes_per_operation = Some((after - before) as f64 / operations);
    }
    // The figures that the text and `report` use, so that the page agrees with them.
    let (cpu_us_per_operation, cpu_cores) = match &result.details.costs.server {
        Some(cost) => (cost.cpu_us_per_operation, cost.cpu_cores),
        None => {
            let seconds = server_cpu.as_secs_f64();
            (seconds * 1e6 / operations, seconds / window_seconds)
        }
    };
    let run = Run {
        peer: request.peer.name.clone(),
        workload: job.name.to_owned(),
        clients: job.plan.clients,
        round: request.round,
        start_ms: ready_after.as_secs_f64() * 1e3,
        idle_resident_bytes: idle.resident_bytes as f64,
        idle_cpu_percent,
        resident_bytes: end.resident_bytes as f64,
        resident_peak_bytes: end.resident_peak_bytes as f64,
        cpu_us_per_operation,
        cpu_cores,
        other_cores: result.details.costs.other_cores.unwrap_or_default(),
        written_bytes_per_operation: result
            .details
            .costs
            .written_bytes_per_operation
            .unwrap_or_default(),
        figures: result.figures.clone(),
    };
    Ok(Measured { run, result, busiest_thread_share: busiest_thread_share.min(1.0) })
}

/// Whether any request of a run had to be made durable.
pub(crate) fn has_writes(figures: &Figures) -> bool {
    let is_read = |name: &str| {
        matches!(
            name,
            "range" | "range-stream" | "get" | "list" | "page" | "keep-alive" | KEYS_MISSING
        )
    };
    if figures.parts.is_empty() {
        !is_read(figures.parameters().workload)
    } else {
        !figures.parts.keys().all(|name| is_read(name))
    }
}

/// Lets the server idle. Returns its CPU use in percent of one core, and a final sample.
fn idle(subject: &Subject, time: Duration) -> Result<(f64, Sample), String> {
    let sample = || {
        proc::sample_all(&subject.processes()).map_err(|error| format!("the server ended: {error}"))
    };
    let before = sample()?;
    let started = Instant::now();
    std::thread::sleep(time);
    let after = sample()?;
    let share = (after.cpu - before.cpu).as_secs_f64() / started.elapsed().as_secs_f64().max(1e-9);
    Ok((share * 100.0, after))
}

/// Samples the server and the load generator at both ends of the measuring window.
struct Sampler<'a> {
    subject: &'a Subject,
    /// At both ends.
    peer_bytes: [Option<u64>; 2],
    processes: Vec<u32>,
    begin: Option<Sample>,
    end: Option<Sample>,
    /// The CPU time of each thread when the window began.
    threads: BTreeMap<u32, Duration>,
    busiest_thread: Duration,
    collector: Collector,
}

impl<'a> Sampler<'a> {
    fn new(subject: &'a Subject) -> Self {
        let processes = subject.processes();
        let collector = Collector::new(subject.cost_source());
        let threads = BTreeMap::new();
        let busiest_thread = Duration::ZERO;
        Self {
            processes,
            subject,
            peer_bytes: [None; 2],
            begin: None,
            end: None,
            threads,
            busiest_thread,
            collector,
        }
    }

    fn thread_times(&self) -> BTreeMap<u32, Duration> {
        self.processes.iter().flat_map(|process| proc::thread_cpu_times(*process)).collect()
    }

    fn samples(&self, name: &str) -> Result<(Sample, Sample), String> {
        self.begin
            .zip(self.end)
            .ok_or_else(|| format!("{name} ended under load; its log:\n{}", self.subject.log_end()))
    }
}

impl Observer for Sampler<'_> {
    fn begin(&mut self) {
        self.processes.iter().for_each(|process| proc::reset_resident_peak(*process));
        self.begin = proc::sample_all(&self.processes).ok();
        self.threads = self.thread_times();
        self.peer_bytes[0] = self.subject.store().peer_bytes();
        self.collector.begin();
    }

    fn interval(&mut self, start: Duration, length: Duration, metrics: &Metrics) {
        self.collector.interval(start, length, metrics);
    }

    fn endpoint(&mut self, endpoint: &Endpoint, metrics: &Metrics) {
        self.collector.endpoint(endpoint, metrics);
    }

    fn end(&mut self) {
        self.collector.end();
        self.peer_bytes[1] = self.subject.store().peer_bytes();
        let spent = |(thread, time): (u32, Duration)| {
            time.saturating_sub(self.threads.get(&thread).copied().unwrap_or_default())
        };
        self.busiest_thread = self.thread_times().into_iter().map(spent).max().unwrap_or_default();
        self.end = proc::sample_all(&self.processes).ok();
    }
}
