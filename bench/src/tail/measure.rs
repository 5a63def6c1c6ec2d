//! Takes one new cluster through the phases.

use crate::cli::compare::CompareArgs;
use crate::compare::measure::has_writes;
use clap::ValueEnum;
use mainstay_generator::load::etcd_client::{EtcdClient, check_key_count};
use mainstay_generator::load::job::{Driver, Job};
use mainstay_generator::load::recorder::UNSENT;
use mainstay_generator::load::run::{self, End, Finished, Observer};
use mainstay_generator::load::runtime::block_on;
use mainstay_generator::result::cost::EndedWindow;
use mainstay_generator::result::endpoints::ByEndpoint;
use mainstay_generator::result::figures::Figures;
use mainstay_generator::result::histogram::SavedHistogram;
use mainstay_generator::result::metrics::FirstMetrics;
use mainstay_generator::result::saved::{Details, RunResult};
use mainstay_generator::result::unit::Unit;
use mainstay_generator::result::warnings::{generator_limit, warnings};
use mainstay_generator::servers::fleet::Fleet;
use mainstay_generator::servers::peer::Peer;
use mainstay_generator::servers::server::Server;
use mainstay_generator::servers::settle::settle;
use mainstay_generator::servers::testbed::{Testbed, probed_directory};
use mainstay_generator::tail::phase::{self, Phase, Work};
use mainstay_generator::tail::probes::{Probes, StopGuard};
use mainstay_generator::tail::supervised::{self, wait_until};
use mainstay_generator::tail::trace::{PhaseDetails, Span, Trace};
use mainstay_generator::{interrupt, limits, proc};
use serde_json::json;
use std::fs::File;
use std::sync::mpsc;
use std::time::{Duration, Instant, SystemTime};

const DEFAULT_RATE: f64 = 500.0;
/// Clients get this long to reconnect to a restarted member. The phase then lasts at least as long
/// again, to show that requests succeed.
const RECOVERY: Duration = Duration::from_secs(1);

/// The validated options of the scenario.
pub(crate) struct Scenario {
    pub(crate) phases: Vec<Phase>,
    fill_keys: u64,
    /// The least length of a phase. One whose work takes longer ends with that.
    length: Duration,
}

/// A phase that has ended. Its last requests may still be in flight.
struct Ended {
    phase: Phase,
    work: Work,
    /// For a restart: requests that are due later must succeed.
    excused_until: Option<Instant>,
    began_at: SystemTime,
    length: Duration,
    window: EndedWindow,
    /// The CPU time of the load's threads, without the probes and the phase's work.
    loader_cpu: Duration,
}

/// Reports the end of the warm-up, and ends the load together with the probes.
struct LoadControl<'a> {
    began: mpsc::Sender<()>,
    probes: &'a Probes,
}

impl Observer for LoadControl<'_> {
    fn begin(&mut self) {
        let _ = self.began.send(()); // the receiver outlives the load
    }

    fn has_enough(&self) -> bool {
        self.probes.is_stopped()
    }
}

impl Scenario {
    /// Also gives each job a rate, and the scenario's parameters.
    pub(crate) fn new(options: &CompareArgs, jobs: &mut [Job]) -> Result<Self, String> {
        let mut phases = Phase::value_variants().to_vec();
        phases.retain(|phase| options.phases.is_empty() || options.phases.contains(phase));
        if options.members < 3 && phases.iter().any(|phase| phase.restarts()) {
            return Err("a restart needs --members 3 or more; or name other --phases".to_owned());
        }
        if !(limits::INTERVAL_MIN..=limits::PHASE_MAX).contains(&options.duration) {
            return Err("--duration of a phase must be from 100ms to 24h".to_owned());
        }
        for job in jobs {
            let uses_keys = !matches!(&job.driver, Driver::EtcdMix(mix) if !mix.uses_keys());
            if job.plan.kind.measures_events()
                || job.compact_every.is_some()
                || job.variation.target_leader
                || (uses_keys && !job.plan.prepare)
            {
                return Err(
                    "--scenario takes neither the workload watch, --compact-every, --target-leader nor \
                     --no-prepare"
                        .to_owned(),
                );
            }
            if job.plan.connections < options.members || job.plan.threads > 1 {
                return Err(
                    "--scenario needs a client and a connection for each member, all on one thread"
                        .to_owned(),
                );
            }
            job.plan.rate.get_or_insert(DEFAULT_RATE);
            job.inputs.insert("phases".to_owned(), json!(phases));
            job.inputs.insert("fill_keys".to_owned(), json!(options.fill_keys));
        }
        Ok(Self { phases, fill_keys: options.fill_keys, length: options.duration })
    }

    /// Fills `results` with the phases that end, also if a later one fails. The last has the logs
    /// and the metrics.
    pub(crate) fn measure(
        &self,
        testbed: &Testbed,
        peer: &Peer,
        job: &Job,
        results: &mut Vec<RunResult>,
    ) -> Result<(), String> {
        let mut scratch = testbed.directory("probe")?;
        let path = probed_directory(&mut scratch, &testbed.conditions)?.join("probe");
        let file =
            File::create_new(&path).map_err(|error| format!("{}: {error}", path.display()))?;
        let mut fleet = Fleet::start(testbed, peer, "tail", testbed.members)?;
        fleet.impose_conditions(&peer.name)?;
        let first_metrics = FirstMetrics::scrape(fleet.addresses());
        let outcome = self.before_and_after_filling(&mut fleet, job, &file, results);
        for RunResult { figures, details } in results.iter_mut() {
            details.label.clone_from(&peer.name);
            details.floor_us = testbed.record().floor.latency_us(has_writes(figures));
        }
        if let Some(last) = results.last_mut() {
            last.details.logs = fleet.logs();
            last.details.metrics = first_metrics.changes();
            last.details.warnings.extend(
                outcome
                    .as_ref()
                    .err()
                    .map(|error| format!("the scenario ended after this phase: {error}")),
            );
        }
        interrupt::check()?;
        outcome.map_err(|error| format!("{}: {error}; its log:\n{}", peer.name, fleet.log_end()))
    }

    fn before_and_after_filling(
        &self,
        fleet: &mut Fleet,
        job: &Job,
        probed: &File,
        results: &mut Vec<RunResult>,
    ) -> Result<(), String> {
        let (before, after) =
            self.phases.split_at(usize::from(self.phases[0] == Phase::NewDirectory));
        if !before.is_empty() {
            self.under_load(fleet, job, probed, before, results)?;
        }
        if !after.is_empty() {
            let members = EtcdClient::for_each(&fleet.endpoints()?, limits::PHASE_REQUEST_TIMEOUT);
            supervised::fill(fleet, &members, self.fill_keys)?;
            self.under_load(fleet, job, probed, after, results)?;
            for member in fleet.endpoints()? {
                check_key_count(&member, phase::FILL_PREFIX, self.fill_keys)?;
            }
        }
        Ok(())
    }

    /// Runs `phases` while one load goes on. Servers are restarted on this thread, with which they end.
    fn under_load(
        &self,
        fleet: &mut Fleet,
        job: &Job,
        probed: &File,
        phases: &[Phase],
        results: &mut Vec<RunResult>,
    ) -> Result<(), String> {
        let mut unsettled = block_on(settle(&fleet.processes()))?;
        let probes = &Probes::new(fleet.cost_source(), Trace::new(self.length));
        let mut job = Job { listener: Some(probes.trace.clone()), fails_over: true, ..job.clone() };
        job.plan.endpoints = fleet.endpoints()?;
        let mut endless = job.clone();
        endless.plan.end = End::After(limits::DURATION_MAX);
        let (began, warmed_up) = mpsc::channel();
        let mut ended = Vec::new();
        let outcome = std::thread::scope(|scope| {
            let stop = StopGuard(probes);
            let load = scope.spawn(move || run::run(&endless, &mut LoadControl { began, probes }));
            let disk = scope.spawn(|| probes.watch_disk(probed));
            scope.spawn(|| probes.watch_costs());
            let warmed_up = warmed_up.recv().map_err(|_| "the load did not begin".to_owned());
            let outcome =
                warmed_up.and_then(|()| self.run_phases(fleet, &job, probes, phases, &mut ended));
            drop(stop);
            load.join().map_err(|_| "the load panicked")?.map_err(|error| error.to_string())?;
            disk.join()
                .map_err(|_| "the disk probe panicked")?
                .map_err(|error| format!("the disk probe: {error}"))?;
            outcome
        });
        for (ended, span) in ended.into_iter().zip(probes.trace.take()) {
            let mut result = ended.result(&job, span);
            result.details.warnings.extend(unsettled.take());
            results.push(result);
        }
        outcome
    }

    fn run_phases(
        &self,
        fleet: &mut Fleet,
        job: &Job,
        probes: &Probes,
        phases: &[Phase],
        ended: &mut Vec<Ended>,
    ) -> Result<(), String> {
        let mut start = probes.trace.mark();
        let _warm_up = probes.next_window(fleet.cost_source());
        let loader_cpu = || proc::own_threads_cpu_time(run::THREAD_PREFIX);
        for &phase in phases {
            let began_at = SystemTime::now();
            let cpu_before = loader_cpu();
            let end = start + self.length;
            let members = EtcdClient::for_each(&job.plan.endpoints, limits::PHASE_REQUEST_TIMEOUT);
            let work = match phase {
                Phase::NewDirectory => Ok(written_so_far(fleet)?),
                Phase::Quiet => Ok(String::new()),
                Phase::Lists => supervised::lists(fleet, &members, self.fill_keys, end)?,
                Phase::Backup => supervised::backups(fleet, &members, end)?,
                Phase::BulkWrites => supervised::bulk_writes(fleet, &members, end)?,
                Phase::Compaction => supervised::compaction(fleet, &members)?,
                Phase::BusyCpus => Ok(phase::busy_cpus(end)),
                Phase::FollowerRestart => Ok(restart(fleet, probes, 1)?),
                Phase::LeaderRestart => Ok(restart(fleet, probes, 0)?),
            };
            let excused_until = phase.restarts().then(|| Instant::now() + RECOVERY);
            wait_until(fleet, excused_until.map_or(end, |until| end.max(until + RECOVERY)))?;
            let next = probes.trace.mark();
            let window = probes.next_window(fleet.cost_source());
            let loader_cpu = loader_cpu().saturating_sub(cpu_before);
            ended.push(Ended {
                phase,
                work,
                excused_until,
                began_at,
                length: next - start,
                window,
                loader_cpu,
            });
            start = next;
        }
        // After this, every request of the last phase has been sent, or counts as unsent.
        wait_until(fleet, start + limits::LATE_SEND_GRACE)
    }
}

/// What the members wrote for their start, the load's keys and the warm-up.
fn written_so_far(fleet: &Fleet) -> Result<String, String> {
    let members = (0..fleet.size()).filter_map(|member| fleet.server(member));
    let bytes: Result<u64, _> = members.map(Server::written_bytes).sum();
    Ok(format!("{} written before", Unit::Bytes.format(bytes? as f64)))
}

/// Restarts a member with SIGTERM, as an upgrade does, and waits until it serves reads.
fn restart(
    fleet: &mut Fleet,
    probes: &Probes,
    places_after_leader: usize,
) -> Result<String, String> {
    let member = (fleet.leader()? + places_after_leader) % fleet.size();
    let start = Instant::now();
    fleet.respawn(member, libc::SIGTERM)?;
    probes.meter().costs.set_processes(&fleet.processes());
    fleet.wait_ready(member)?;
    Ok(format!("back after {:.2} s", start.elapsed().as_secs_f64()))
}

impl Ended {
    fn result(self, job: &Job, span: Span) -> RunResult {
        let by_endpoint = ByEndpoint::of(&span.by_endpoint);
        let mut measures = span.kinds.clone();
        span.by_endpoint.values().for_each(|metrics| measures.add(metrics));
        let work = self.work.unwrap_or_else(|error| {
            measures.failure(&format!("{}: {error}", self.phase));
            "failed".to_owned()
        });
        let recovered = self.excused_until.map(|until| span.last_failure <= Some(until));
        let finished = Finished {
            began_at: self.began_at,
            window: self.length,
            window_operations: measures.operations(),
            unsent: measures.errors.get(UNSENT).copied().unwrap_or(0),
            measures,
            interrupted: false,
        };
        let mut figures = Figures::of(&job.plan, &finished, self.loader_cpu);
        figures.asked.workload = job.name;
        let mut costs = self.window.costs(figures.operations);
        costs.host.set_generator_limit(generator_limit(&figures));
        let (timeline, samples) = span.course(self.length);
        let mut details = Details {
            warnings: [warnings(&figures), by_endpoint.warnings(), costs.host.warnings()].concat(),
            settings: job.settings(),
            phase: Some(PhaseDetails { name: self.phase, work, recovered, samples }),
            histogram: Some(SavedHistogram(finished.measures.latencies)),
            by_endpoint,
            costs,
            timeline,
            ..Details::default()
        };
        if recovered == Some(false) {
            details.warnings.push("requests still failed after the member was back".to_owned());
        }
        details.settings.insert("phase".to_owned(), json!(self.phase));
        RunResult { figures, details }
    }
}
