//! Fills a cluster, puts it under load and adds a member.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use serde::Serialize;

use crate::cli::catchup::CatchUpArgs;
use crate::report::members::Members;
use mainstay_generator::load::etcd_client::check_key_count;
use mainstay_generator::load::grpc::Endpoint;
use mainstay_generator::load::job::Job;
use mainstay_generator::load::recorder::Metrics;
use mainstay_generator::load::run::{self, Finished, Observer, Plan};
use mainstay_generator::load::worker::key_shape;
use mainstay_generator::result::endpoints::ByEndpoint;
use mainstay_generator::result::figures::Latencies;
use mainstay_generator::result::host::HostMeter;
use mainstay_generator::result::metrics::FirstMetrics;
use mainstay_generator::servers::fleet::Fleet;
use mainstay_generator::servers::peer::Peer;
use mainstay_generator::servers::testbed::Testbed;
use mainstay_generator::{interrupt, limits};

/// Client latency during one phase.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(crate) struct PhaseLatency {
    /// Acknowledged writes.
    pub operations: u64,
    /// Their latencies, from the time at which each should have been sent.
    pub latency: Latencies,
}

/// Latency within one interval.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub(crate) struct Point {
    /// Seconds since the load began to be measured, at the interval's end.
    pub seconds: f64,
    /// 99th percentile within the interval.
    pub p99_ms: f64,
}

/// What was measured of one cluster.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Outcome {
    /// The peer's name.
    pub peer: String,
    /// Bytes of all keys and values that it was filled with.
    pub live_bytes: f64,
    /// From the start of the new member's process until it reached the leader's revision.
    pub caught_up_seconds: f64,
    /// Bytes that the new member wrote to disk until then.
    pub written_bytes: f64,
    /// Latency before, during and after the catch-up.
    pub felt: [PhaseLatency; 3],
    /// Writes that failed or could not be sent in time.
    pub failed: u64,
    /// Latency per interval.
    pub points: Vec<Point>,
    /// When the member was added and when it had caught up, in seconds on the axis of `points`.
    pub marks: [f64; 2],
}

impl Outcome {
    #[inline]
    pub(crate) fn latencies(&self) -> &[PhaseLatency; 3] {
        &self.felt
    }
}

const BEFORE: usize = 0;
const DURING: usize = 1;
const AFTER: usize = 2;

/// Measures a fresh cluster of `peer`. `fill` writes the keys; `load` runs during the catch-up.
/// Also returns the flushes of the new member until it had caught up, if its disk counts them.
///
/// # Errors
/// A member does not start, requests fail while filling, or the catch-up times out.
pub(crate) fn measure_cluster(
    testbed: &Testbed,
    peer: &Peer,
    options: &CatchUpArgs,
    fill: &Plan,
    load: &Plan,
) -> Result<(Outcome, Option<u64>, Members), String> {
    let mut fleet = Fleet::start(testbed, peer, "catchup", options.members)?;
    let mut fill = fill.clone();
    let mut load = load.clone();
    fill.endpoints = fleet.endpoints()?;
    eprintln!("{}: writing {} keys", peer.name, fill.key_space);
    let filled = run::run(&Job::on(&fill, fleet.processes()), &mut ())
        .map_err(|error| format!("{}: {error}", peer.name))?;
    check(peer, &filled)?;
    fleet.impose_conditions(&peer.name)?;
    load.endpoints = fleet.endpoints()?;
    let load = Job::on(&load, fleet.processes());

    let first_metrics = FirstMetrics::scrape(fleet.addresses());
    let mut host = HostMeter::begin(&fleet.processes());
    let phase = Phase::default();
    let mut watcher = PhaseObserver::new(&phase);
    let joined = std::thread::scope(|scope| {
        let loading = scope.spawn(|| run::run(&load, &mut watcher));
        let joined = join(&mut fleet, options, &phase);
        phase.enough.store(true, Ordering::Relaxed);
        let finished = loading.join().map_err(|_| "the load panicked".to_owned())?;
        let finished = finished.map_err(|error| error.to_string())?;
        if finished.interrupted {
            return Err("stopped by a signal".to_owned());
        }
        joined.map(|joined| (joined, finished))
    });
    let (joined, finished) = joined.map_err(|error| format!("{}: {error}", peer.name))?;
    host.sample(&fleet.processes());
    let host = host.end();
    // Counting beside the load would add to its latency.
    for member in fleet.endpoints()? {
        check_key_count(&member, &fill.prefix, fill.key_space)
            .map_err(|error| format!("{}: {error}", peer.name))?;
    }
    let members = Members {
        by_endpoint: watcher.by_endpoint,
        logs: fleet.logs(),
        metrics: first_metrics.changes(),
        host,
        return_gaps_ms: Vec::new(),
    };
    fleet.stop();
    let begun = watcher.begun.ok_or("the load never began")?;
    let since = |at: Instant| at.saturating_duration_since(begun).as_secs_f64();
    let outcome = Outcome {
        peer: peer.name.clone(),
        live_bytes: fill.key_space as f64
            * (key_shape(&fill).length() + fill.value_size_bytes) as f64,
        caught_up_seconds: (joined.caught_up - joined.added).as_secs_f64(),
        written_bytes: joined.written_bytes,
        felt: watcher.latencies.map(|measures| PhaseLatency {
            operations: measures.operations(),
            latency: Latencies::of(&measures.latencies),
        }),
        failed: finished.measures.error_count(),
        points: watcher.points,
        marks: [since(joined.added), since(joined.caught_up)],
    };
    Ok((outcome, joined.flushes, members))
}

fn check(peer: &Peer, filled: &Finished) -> Result<(), String> {
    match filled.measures.error_count() {
        _ if filled.interrupted => Err("stopped by a signal".to_owned()),
        0 => Ok(()),
        count => Err(format!("{}: {count} requests failed while filling", peer.name)),
    }
}

/// When the new member was started and when it had caught up.
struct Joined {
    added: Instant,
    caught_up: Instant,
    written_bytes: f64,
    flushes: Option<u64>,
}

fn join(fleet: &mut Fleet, options: &CatchUpArgs, phase: &Phase) -> Result<Joined, String> {
    std::thread::sleep(options.beside);
    let (member, added) = fleet.add()?;
    phase.now.store(DURING, Ordering::Relaxed);
    let caught_up = wait(fleet, member, added + options.patience)?;
    phase.now.store(AFTER, Ordering::Relaxed);
    let server = fleet.server(member).ok_or("the new member does not run")?;
    let flushes = server.disk().map(|disk| disk.flushes());
    let written = server.written_bytes()?;
    std::thread::sleep(options.beside);
    Ok(Joined { added, caught_up, written_bytes: written as f64, flushes })
}

/// Waits until the member reaches the leader's last observed revision.
fn wait(fleet: &Fleet, member: usize, deadline: Instant) -> Result<Instant, String> {
    let leader = fleet.leader()?;
    loop {
        let target = fleet.status(leader);
        let found = fleet.status(member);
        if let Some((target, found)) = target.zip(found)
            && found.revision >= target.revision
        {
            return Ok(Instant::now());
        }
        interrupt::check()?;
        if !(0..fleet.size()).all(|member| fleet.is_alive(member)) || Instant::now() > deadline {
            return Err(format!(
                "the new member has not caught up: it is at {found:?}, the leader at {target:?}; \
                 logs:\n{}",
                fleet.log_end()
            ));
        }
        std::thread::sleep(limits::STATUS_PAUSE);
    }
}

/// The current phase, shared with the thread that observes the load.
#[derive(Default)]
struct Phase {
    now: AtomicUsize,
    enough: AtomicBool,
}

struct PhaseObserver<'a> {
    phase: &'a Phase,
    begun: Option<Instant>,
    /// The phase when the interval began.
    last: usize,
    latencies: [Metrics; 3],
    by_endpoint: ByEndpoint,
    points: Vec<Point>,
}

impl<'a> PhaseObserver<'a> {
    fn new(phase: &'a Phase) -> Self {
        let latencies = [(); 3].map(|()| Metrics::default());
        Self {
            phase,
            begun: None,
            last: BEFORE,
            by_endpoint: ByEndpoint::default(),
            latencies,
            points: Vec::new(),
        }
    }
}

impl Observer for PhaseObserver<'_> {
    fn begin(&mut self) {
        self.begun = Some(Instant::now());
    }

    fn interval(&mut self, start: Duration, length: Duration, measures: &Metrics) {
        let now = self.phase.now.load(Ordering::Relaxed);
        // An interval that spans a phase change overlaps the catch-up.
        let phase = if now == self.last { now } else { DURING };
        self.last = now;
        self.latencies[phase].add(measures);
        self.points.push(Point {
            seconds: (start + length).as_secs_f64(),
            p99_ms: Latencies::of(&measures.latencies).p99_us / 1e3,
        });
    }

    fn endpoint(&mut self, endpoint: &Endpoint, metrics: &Metrics) {
        self.by_endpoint.record(endpoint.authority(), metrics);
    }

    fn has_enough(&self) -> bool {
        self.phase.enough.load(Ordering::Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn interval_spanning_a_phase_change_counts_as_catch_up() {
        let phase = Phase::default();
        let mut watcher = PhaseObserver::new(&phase);
        for (number, now) in [BEFORE, BEFORE, DURING, DURING, AFTER, AFTER].iter().enumerate() {
            phase.now.store(*now, Ordering::Relaxed);
            let mut measures = Metrics::default();
            measures.success(Duration::from_millis(number as u64 + 1));
            let second = Duration::from_secs(1);
            watcher.interval(second * number as u32, second, &measures);
        }
        assert_eq!(watcher.latencies.map(|latencies| latencies.operations()), [2, 3, 1]);
        let last = watcher.points.last().unwrap();
        assert!((last.seconds - 6.0).abs() < 1e-9 && (last.p99_ms - 6.0).abs() < 0.1, "{last:?}");
    }
}
