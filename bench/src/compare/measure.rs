//! One measurement of one server: start it, let it idle, load it, stop it.

use std::path::Path;
use std::time::{Duration, Instant};

use super::comparison::Run;
use super::fleet::Fleet;
use super::peer::Peer;
use crate::kube::api_server::ApiServer;
use crate::load::command::Cpu;
use crate::load::run::{self, Kind, Observer, Plan};
use crate::proc::{self, Sample};
use crate::result::figures::Figures;

/// What to measure.
#[derive(Clone, Debug)]
pub struct Request<'a> {
    /// The server.
    pub peer: &'a Peer,
    /// The load; its endpoint is filled in.
    pub plan: Plan,
    /// Which repetition.
    pub round: usize,
    /// How long the server idles before the load.
    pub idle: Duration,
    /// How many members the server has; their figures are added up.
    pub members: usize,
    /// Where its data directory is made.
    pub parent: &'a Path,
}

/// The system under test: a store, or an API server with its store.
enum Subject {
    Store(Fleet),
    Door(ApiServer),
}

impl Subject {
    /// Starts the servers and sets the plan's endpoints.
    fn start(request: &Request<'_>, label: &str, plan: &mut Plan) -> Result<Self, String> {
        if let Kind::Kube(_) = plan.kind {
            let api_server = ApiServer::start(request.peer, request.parent, label)?;
            plan.endpoints = vec![api_server.target().endpoint.clone()];
            plan.target = Some(api_server.target().clone());
            return Ok(Self::Door(api_server));
        }
        let fleet = Fleet::start(request.peer, request.parent, label, request.members)?;
        plan.endpoints = fleet.endpoints()?;
        Ok(Self::Store(fleet))
    }

    fn processes(&self) -> Vec<u32> {
        match self {
            Self::Store(fleet) => fleet.processes(),
            Self::Door(api_server) => api_server.processes(),
        }
    }

    fn log_end(&self) -> String {
        match self {
            Self::Store(fleet) => fleet.log_end(),
            Self::Door(api_server) => api_server.log_end(),
        }
    }

    fn ready_after(&self) -> Duration {
        match self {
            Self::Store(fleet) => fleet.ready_after(),
            Self::Door(api_server) => api_server.ready_after(),
        }
    }

    fn stop(self) {
        match self {
            Self::Store(fleet) => fleet.stop(),
            Self::Door(api_server) => api_server.stop(),
        }
    }
}

/// Runs the measurement on a fresh server.
///
/// # Errors
/// When the server does not start, ends on the way, or cannot be reached.
pub fn measure(request: &Request<'_>) -> Result<Run, String> {
    let mut plan = request.plan.clone();
    let label = format!("{}-{}-{}", plan.kind.name(), plan.clients, request.round);
    let subject = Subject::start(request, &label, &mut plan)?;

    let (idle_cpu_percent, idle) = idle(&subject, request.idle)?;
    let mut sampler = Sampler::new(subject.processes());
    let finished = run::run(&plan, &mut sampler).map_err(|error| {
        format!("{}: {error}; its log:\n{}", request.peer.name, subject.log_end())
    })?;
    let (begin, end) = sampler.samples(&request.peer.name, &subject)?;
    let ready_after = subject.ready_after();
    subject.stop();

    let window_seconds = finished.window.as_secs_f64().max(1e-9);
    let server_cpu = end.cpu.saturating_sub(begin.cpu);
    let known = server_cpu + sampler.cpu.spent();
    let other = sampler.machine_busy().saturating_sub(known);
    let operations = finished.window_operations.max(1) as f64;
    Ok(Run {
        peer: request.peer.name.clone(),
        workload: plan.kind.name().to_owned(),
        clients: plan.clients,
        round: request.round,
        start_ms: ready_after.as_secs_f64() * 1e3,
        idle_resident_bytes: idle.resident_bytes as f64,
        idle_cpu_percent,
        resident_bytes: end.resident_bytes as f64,
        resident_peak_bytes: end.resident_peak_bytes as f64,
        cpu_us_per_operation: server_cpu.as_secs_f64() * 1e6 / operations,
        cpu_cores: server_cpu.as_secs_f64() / window_seconds,
        other_cores: other.as_secs_f64() / window_seconds,
        written_bytes_per_operation: (end.written_bytes - begin.written_bytes) as f64 / operations,
        figures: Figures::of(&plan, &finished, sampler.cpu.spent()),
    })
}

/// Lets the server idle. Returns its CPU use in percent of one core, and a final sample.
fn idle(subject: &Subject, time: Duration) -> Result<(f64, Sample), String> {
    let sample = || {
        proc::sample_all(&subject.processes()).map_err(|error| format!("the server ended: {error}"))
    };
    let (before, started) = (sample()?, Instant::now());
    std::thread::sleep(time);
    let after = sample()?;
    let share = (after.cpu - before.cpu).as_secs_f64() / started.elapsed().as_secs_f64().max(1e-9);
    Ok((share * 100.0, after))
}

/// Samples the server and the load generator at both ends of the measuring window.
struct Sampler {
    processes: Vec<u32>,
    begin: Option<Sample>,
    end: Option<Sample>,
    machine: [Duration; 2],
    cpu: Cpu,
}

impl Sampler {
    fn new(processes: Vec<u32>) -> Self {
        let machine = [Duration::ZERO; 2];
        Self { processes, begin: None, end: None, machine, cpu: Cpu::default() }
    }

    /// Busy time of all cores of the machine during the window.
    fn machine_busy(&self) -> Duration {
        self.machine[1].saturating_sub(self.machine[0])
    }

    fn samples(&self, name: &str, subject: &Subject) -> Result<(Sample, Sample), String> {
        self.begin
            .zip(self.end)
            .ok_or_else(|| format!("{name} ended under load; its log:\n{}", subject.log_end()))
    }
}

impl Observer for Sampler {
    fn begin(&mut self) {
        self.processes.iter().for_each(|process| proc::reset_resident_peak(*process));
        self.begin = proc::sample_all(&self.processes).ok();
        self.cpu.begin();
        self.machine[0] = proc::machine_busy_time().unwrap_or_default();
    }

    fn end(&mut self) {
        self.machine[1] = proc::machine_busy_time().unwrap_or_default();
        self.cpu.end();
        self.end = proc::sample_all(&self.processes).ok();
    }
}
