//! Fills a server and restarts it after a stop and after a kill; rewrites a few keys on another.

use std::path::Path;
use std::time::{Duration, Instant};

use serde::Serialize;

use mainstay_generator::limits;
use mainstay_generator::load::etcd_client::check_key_count;
use mainstay_generator::load::job::Job;
use mainstay_generator::load::recorder::Metrics;
use mainstay_generator::load::run::{self, Observer, Plan};
use mainstay_generator::proc::{self, Sample};
use mainstay_generator::result::host::{HostMeter, HostRecord};
use mainstay_generator::result::metrics::{FirstMetrics, ServerMetrics};
use mainstay_generator::result::written::WrittenMeter;
use mainstay_generator::servers::peer::Peer;
use mainstay_generator::servers::server::{ScratchDirectory, Server};

/// A server's memory and disk use at one moment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub(crate) struct Moment {
    /// Resident memory.
    pub resident_bytes: f64,
    /// Bytes that the files of its data directory take on disk.
    pub disk_bytes: f64,
}

/// One restart with data.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub(crate) struct Restart {
    /// From process start to the first linearizable read.
    pub ready_ms: f64,
    /// Processor time until then.
    pub cpu_ms: f64,
    /// Memory and disk use at that moment.
    pub moment: Moment,
}

/// What a server with data costs.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Filled {
    /// The peer's name.
    pub peer: String,
    /// Bytes of all keys and values.
    pub live_bytes: f64,
    /// Seconds that writing them took.
    pub fill_seconds: f64,
    /// The server's processor time per key written.
    pub cpu_us_per_key: f64,
    /// Bytes sent to storage per key, background work up to the settled moment included.
    pub written_bytes_per_key: f64,
    /// Largest resident memory while it was filled.
    pub peak_bytes: f64,
    /// After the idle period.
    pub settled: Moment,
    /// After SIGTERM.
    pub after_stop: Restart,
    /// After SIGKILL.
    pub after_kill: Restart,
}

/// Memory over time.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub(crate) struct Point {
    /// Seconds since the rewriting began.
    pub seconds: f64,
    /// Resident memory.
    pub resident_bytes: f64,
    /// Writes per second in the interval before.
    pub rate: f64,
}

/// What rewriting a few keys costs.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Rewritten {
    /// The peer's name.
    pub peer: String,
    /// Writes in all.
    pub operations: f64,
    /// Bytes that its files took at the end.
    pub disk_bytes: f64,
    /// Memory, interval by interval.
    pub points: Vec<Point>,
}

/// What is recorded of a server beside its figures.
pub(super) struct Observations {
    pub(super) log: String,
    pub(super) host: HostRecord,
    /// Of the writes, before any restart.
    pub(super) metrics: ServerMetrics,
}

/// Fills a fresh server with `plan`'s keys and restarts it.
///
/// # Errors
/// When the server does not start, ends on the way, or cannot be reached.
pub(super) fn fill(
    peer: &Peer,
    plan: &Plan,
    settle: Duration,
    parent: &Path,
) -> Result<(Filled, Observations), String> {
    let directory = ScratchDirectory::create(parent, "filled")?;
    let server = Server::start(peer, directory)?;
    let mut plan = plan.clone();
    plan.endpoints = vec![server.endpoint().clone()];
    let first_metrics = FirstMetrics::scrape(plan.endpoints.clone());
    let before = sample(&server)?;
    let written = WrittenMeter::begin(&[server.process()], &[]);
    proc::reset_resident_peak(server.process());
    let mut host = HostMeter::begin(&[server.process()]);
    let started = Instant::now();
    load(peer, &plan, &server, &mut ())?;
    let fill_seconds = started.elapsed().as_secs_f64();
    let filled = sample(&server)?;
    std::thread::sleep(settle);
    let quiet = sample(&server)?;
    let settled = moment(&server)?;
    let (written_bytes, _) = written.bytes(quiet.written_bytes - before.written_bytes);

    host.sample(&[]);
    let metrics = first_metrics.changes();
    let (server, after_stop) = restart(peer, &plan, server, libc::SIGTERM)?;
    host.sample(&[server.process()]);
    let (server, after_kill) = restart(peer, &plan, server, libc::SIGKILL)?;
    host.sample(&[server.process()]);
    let observations = Observations { host: host.end(), log: server.log(), metrics };
    server.stop();
    let keys = plan.key_space as f64;
    let key_bytes = mainstay_generator::load::worker::key_shape(&plan).length();
    let filled = Filled {
        peer: peer.name.clone(),
        live_bytes: keys * (key_bytes + plan.value_size_bytes) as f64,
        fill_seconds,
        cpu_us_per_key: filled.cpu.saturating_sub(before.cpu).as_secs_f64() * 1e6 / keys,
        written_bytes_per_key: written_bytes as f64 / keys,
        peak_bytes: filled.resident_peak_bytes as f64,
        settled,
        after_stop,
        after_kill,
    };
    Ok((filled, observations))
}

fn restart(
    peer: &Peer,
    plan: &Plan,
    server: Server,
    signal: i32,
) -> Result<(Server, Restart), String> {
    let directory = server.end(signal).ok_or("the data directory is gone")?;
    let server = Server::start(peer, directory)?;
    let restart = Restart {
        ready_ms: server.ready_after().as_secs_f64() * 1e3,
        cpu_ms: sample(&server)?.cpu.as_secs_f64() * 1e3,
        moment: moment(&server)?,
    };
    check_key_count(server.endpoint(), &plan.prefix, plan.key_space).map_err(|error| {
        format!("{}: after a restart, {error}; its log:\n{}", peer.name, server.log_end())
    })?;
    // Let background work of the start finish before the next measurement.
    std::thread::sleep(limits::SERVER_RESTART_PAUSE);
    Ok((server, restart))
}

/// Rewrites `plan`'s keys on a fresh server and watches its memory.
///
/// # Errors
/// When the server does not start, ends on the way, or cannot be reached.
pub(super) fn rewrite(
    peer: &Peer,
    plan: &Plan,
    parent: &Path,
) -> Result<(Rewritten, Observations), String> {
    let directory = ScratchDirectory::create(parent, "rewritten")?;
    let server = Server::start(peer, directory)?;
    let mut plan = plan.clone();
    plan.endpoints = vec![server.endpoint().clone()];
    let mut memory = Memory { process: server.process(), operations: 0.0, points: Vec::new() };
    let first_metrics = FirstMetrics::scrape(plan.endpoints.clone());
    let host = HostMeter::begin(&[server.process()]);
    load(peer, &plan, &server, &mut memory)?;
    let observations =
        Observations { host: host.end(), log: server.log(), metrics: first_metrics.changes() };
    let disk_bytes = moment(&server)?.disk_bytes;
    server.stop();
    let rewritten = Rewritten {
        peer: peer.name.clone(),
        operations: memory.operations,
        disk_bytes,
        points: memory.points,
    };
    Ok((rewritten, observations))
}

fn load(
    peer: &Peer,
    plan: &Plan,
    server: &Server,
    observer: &mut dyn Observer,
) -> Result<(), String> {
    let failed = |error: String| format!("{}: {error}; its log:\n{}", peer.name, server.log_end());
    let finished = run::run(&Job::on(plan, vec![server.process()]), observer)
        .map_err(|error| failed(error.to_string()))?;
    match finished.measures.error_count() {
        _ if finished.interrupted => Err("stopped by a signal".to_owned()),
        0 => Ok(()),
        count => Err(failed(format!("{count} requests failed"))),
    }
}

/// Samples a server's memory at the end of each interval.
struct Memory {
    process: u32,
    operations: f64,
    points: Vec<Point>,
}

impl Observer for Memory {
    fn interval(&mut self, start: Duration, length: Duration, measures: &Metrics) {
        let operations = measures.operations() as f64;
        self.operations += operations;
        // If the server has exited, its clients report that.
        let Ok(sample) = proc::sample(self.process) else { return };
        self.points.push(Point {
            seconds: (start + length).as_secs_f64(),
            resident_bytes: sample.resident_bytes as f64,
            rate: operations / length.as_secs_f64().max(1e-9),
        });
    }
}

fn sample(server: &Server) -> Result<Sample, String> {
    proc::sample(server.process()).map_err(|error| format!("the server ended: {error}"))
}

fn moment(server: &Server) -> Result<Moment, String> {
    let disk_bytes = server.data().map_or(Ok(0), |path| disk_bytes(&path, 0))?;
    let resident_bytes = sample(server)?.resident_bytes as f64;
    Ok(Moment { resident_bytes, disk_bytes: disk_bytes as f64 })
}

/// Bytes on disk of all files beneath `path`. Files may come and go meanwhile.
fn disk_bytes(path: &Path, depth: u32) -> Result<u64, String> {
    use std::os::unix::fs::MetadataExt;
    const BLOCK: u64 = 512; // the unit of st_blocks, whatever the file system's own is
    const DEPTH_MAX: u32 = 16;
    let failed = |error: std::io::Error| format!("cannot look at {}: {error}", path.display());
    if depth > DEPTH_MAX {
        return Err(format!("{} is nested too deeply", path.display()));
    }
    let mut total = 0;
    for entry in std::fs::read_dir(path).map_err(failed)? {
        let entry = entry.map_err(failed)?;
        let Ok(metadata) = entry.metadata() else { continue };
        total += if metadata.is_dir() {
            disk_bytes(&entry.path(), depth + 1)?
        } else {
            metadata.blocks() * BLOCK
        };
    }
    Ok(total)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_counted_with_those_of_folders() {
        let directory = ScratchDirectory::create(&std::env::temp_dir(), "test-disk-use").unwrap();
        std::fs::create_dir(directory.path().join("inner")).unwrap();
        for name in ["one", "inner/two"] {
            let file = std::fs::File::create(directory.path().join(name)).unwrap();
            std::io::Write::write_all(&mut &file, &[1; 8192]).unwrap();
            file.sync_all().unwrap();
        }
        assert!(disk_bytes(directory.path(), 0).unwrap() >= 16_384);
        assert!(disk_bytes(&directory.path().join("none"), 0).is_err());
    }

    #[test]
    fn memory_is_noted_interval_by_interval() {
        let mut memory = Memory { process: std::process::id(), operations: 0.0, points: vec![] };
        let mut measures = Metrics::default();
        measures.success(Duration::from_millis(1));
        memory.interval(Duration::ZERO, Duration::from_secs(2), &measures);
        memory.interval(Duration::from_secs(2), Duration::from_secs(1), &measures);
        assert_eq!(memory.operations, 2.0);
        let actual: Vec<_> =
            memory.points.iter().map(|point| (point.seconds, point.rate)).collect();
        assert_eq!(actual, [(2.0, 0.5), (3.0, 1.0)]);
        assert!(memory.points.iter().all(|point| point.resident_bytes > 0.0));
    }
}
