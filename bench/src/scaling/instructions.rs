//! Counts a server's instructions per thread under callgrind, which needs no CPU per executor, and
//! projects from them how far the server scales.

use mainstay_generator::limits;
use mainstay_generator::load::job::Job;
use mainstay_generator::load::run::{self, End, Kind};
use mainstay_generator::servers::peer::{Peer, find};
use mainstay_generator::servers::server::{Logs, ScratchDirectory};
use mainstay_generator::servers::subject::Subject;
use mainstay_generator::servers::testbed::Testbed;
use mainstay_runtime::shell::quoted;
use serde::Serialize;
use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::time::Duration;

/// Instructions per operation with one number of executors.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Count {
    pub(super) cores: u16,
    /// Of each thread, the busiest first.
    pub(super) threads: Vec<f64>,
    pub(super) total: f64,
    /// All that the serial core does. Without one, what the busiest thread does beyond the mean of
    /// the other executors, which unevenly spread connections add to. Unknown with one executor.
    pub(super) serial: Option<f64>,
}

/// The instructions of one thread.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Thread {
    instructions: f64,
    /// Whether it packs the batches of the log.
    orders_writes: bool,
}

/// The executors that serve clients. From four up, one is the serial core.
pub(super) fn serving(cores: u16) -> u16 {
    cores - u16::from(cores >= 4)
}

impl Count {
    pub(super) fn new(cores: u16, mut threads: Vec<Thread>) -> Self {
        threads.sort_by(|one, other| other.instructions.total_cmp(&one.instructions));
        let ordering = threads.iter().find(|thread| thread.orders_writes).copied();
        let threads: Vec<f64> = threads.iter().map(|thread| thread.instructions).collect();
        let serial = if serving(cores) < cores {
            ordering.map(|thread| thread.instructions)
        } else {
            let others = threads.iter().take(cores.into()).skip(1).sum::<f64>();
            let excess = |busiest| busiest - others / f64::from(cores - 1);
            threads.first().filter(|_| cores > 1).map(excess)
        };
        Self { cores, total: threads.iter().sum(), serial, threads }
    }

    pub(super) fn busiest(&self) -> f64 {
        self.threads.first().copied().unwrap_or_default()
    }
}

/// The instructions per operation of each thread: a run with `operations`, less one that only
/// starts, prepares and stops.
pub(super) fn per_operation(
    peer: &Peer,
    job: &Job,
    operations: u64,
    parent: &Path,
) -> Result<(Vec<Thread>, Logs), String> {
    let (baseline, few, _) = count(peer, job, 1, parent)?;
    let (loaded, many, logs) = count(peer, job, operations + 1, parent)?;
    let own = |(name, thread): (&String, &Thread)| {
        let baseline = baseline.get(name).map_or(0.0, |thread| thread.instructions);
        let added = (thread.instructions - baseline).max(0.0);
        Thread { instructions: added / many.saturating_sub(few).max(1) as f64, ..*thread }
    };
    Ok((loaded.iter().map(own).collect(), logs))
}

/// Returns the instructions of each thread, the completed operations, and the logs.
fn count(
    peer: &Peer,
    job: &Job,
    total: u64,
    parent: &Path,
) -> Result<(BTreeMap<String, Thread>, u64, Logs), String> {
    let valgrind = find(Path::new("valgrind")).ok_or("--instructions needs valgrind in PATH")?;
    let directory = ScratchDirectory::create(parent, "callgrind")?;
    let script = directory.path().join("server");
    let counts = directory.path().join("counts");
    let failed = |error: std::io::Error| format!("{}: {error}", directory.path().display());
    let words = [
        // The scheduling classes then batch as they do at full speed.
        "env".to_owned(),
        "MAINSTAY_TEST_SLOWDOWN=64".to_owned(),
        valgrind.display().to_string(),
        "--tool=callgrind".to_owned(),
        "--separate-threads=yes".to_owned(),
        // Otherwise a thread that polls for work keeps the others from running.
        "--fair-sched=yes".to_owned(),
        format!("--callgrind-out-file={}", counts.display()),
        peer.path.display().to_string(),
    ];
    std::fs::write(&script, format!("#!/bin/sh\nexec {} \"$@\"\n", words.map(quoted).join(" ")))
        .and_then(|()| std::fs::set_permissions(&script, PermissionsExt::from_mode(0o700)))
        .map_err(failed)?;
    let mut peer = Peer { path: script, ..peer.clone() };
    // valgrind runs one thread at a time, and does not switch while one waits in io_uring_enter.
    peer.arguments.push("--io-backend=threads".to_owned());
    let is_kubernetes = matches!(job.plan.kind, Kind::Kube(_));
    let subject = Subject::start(&Testbed::plain(parent, 1), &peer, is_kubernetes, "counted")?;
    std::thread::sleep(limits::LISTENERS_WAIT_UNDER_CALLGRIND);

    let mut job = job.clone();
    subject.aim(&mut job.plan)?;
    job.plan.end = End::Total(total);
    job.plan.warm_up = Duration::ZERO;
    job.plan.request_timeout = limits::SETUP_REQUEST_TIMEOUT;
    job.servers = subject.processes();
    let finished = run::run(&job, &mut ()).map_err(|error| error.to_string())?;
    if finished.interrupted {
        return Err("stopped by a signal".to_owned());
    }
    if let Some((kind, count)) = finished.measures.errors.iter().next() {
        return Err(format!("requests failed under callgrind: {count} x {kind}"));
    }
    let logs = subject.logs();
    subject.stop();
    let mut threads = BTreeMap::new();
    for entry in std::fs::read_dir(directory.path()).map_err(failed)? {
        let path = entry.map_err(failed)?.path();
        let text = String::from_utf8_lossy(&std::fs::read(&path).map_err(failed)?).into_owned();
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        threads.extend(summary(&text).map(|thread| (name, thread)));
    }
    if threads.is_empty() {
        return Err("callgrind wrote no counts: the server did not stop in time".to_owned());
    }
    Ok((threads, finished.measures.operations(), logs))
}

fn summary(profile: &str) -> Option<Thread> {
    let total = |line: &str| line.strip_prefix("totals: ")?.trim().parse().ok();
    let orders_writes = profile.contains("sequencer::Sequencer::");
    Some(Thread { instructions: profile.lines().find_map(total)?, orders_writes })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The first thread orders the writes.
    fn count_of(cores: u16, threads: &[f64]) -> Count {
        let thread = |(number, &instructions)| Thread { instructions, orders_writes: number == 0 };
        Count::new(cores, threads.iter().enumerate().map(thread).collect())
    }

    #[test]
    fn the_serial_part_is_the_busiest_executors_excess() {
        let count = count_of(3, &[160.0, 5.0, 110.0, 90.0]);
        assert_eq!((count.total, count.busiest(), count.serial), (365.0, 160.0, Some(60.0)));
        assert_eq!(count_of(1, &[400.0, 5.0]).serial, None);
    }

    #[test]
    fn all_of_a_serial_core_counts_although_others_are_busier() {
        let count = count_of(4, &[20.0, 5.0, 100.0, 110.0, 90.0]);
        assert_eq!((count.total, count.busiest(), count.serial), (325.0, 110.0, Some(20.0)));
    }

    #[test]
    fn a_profile_tells_whether_its_thread_orders_writes() {
        for (function, orders_writes) in [("sequencer::Sequencer::pack", true), ("main", false)] {
            let profile = format!("events: Ir\nsummary: 7\nfn=(1) {function}\n\ntotals: 7\n");
            assert_eq!(summary(&profile), Some(Thread { instructions: 7.0, orders_writes }));
        }
    }
}
