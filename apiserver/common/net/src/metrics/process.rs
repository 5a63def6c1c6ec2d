//! Process metrics from `/proc`. A value that cannot be read is omitted.

use std::fs;
use std::path::Path;

use mainstay_runtime::{busy_time, io_backend, memory, watchdog};

use super::{Encoder, MetricType};

/// The clock tick of `/proc`, which is the same on every supported architecture.
const TICKS_PER_SECOND: f64 = 100.0;

/// Field numbers of `/proc/PID/stat`, as in proc(5).
const USER_TICKS: usize = 14;
const SYSTEM_TICKS: usize = 15;
const THREADS: usize = 20;
const START_TICKS: usize = 22;

fn read(path: impl AsRef<Path>) -> String {
    fs::read_to_string(path).unwrap_or_default()
}

/// Writes the standard `process_*` metrics, the build, the I/O back end, and the load of each core.
pub fn encode(encoder: &mut Encoder) {
    let stat = read("/proc/self/stat");
    let status = read("/proc/self/status");
    if let Some(seconds) = cpu_seconds(&stat) {
        encoder.counter("process_cpu_seconds_total", "User and system CPU time.", seconds);
    }
    let bytes = |name| labelled(&status, name).map(|kibibytes| kibibytes * 1024.0);
    let started = labelled(&read("/proc/stat"), "btime").zip(field(&stat, START_TICKS));
    let connections = crate::listener::open_connections() as f64;
    for (name, help, value) in [
        ("process_resident_memory_bytes", "Resident memory.", bytes("VmRSS:")),
        ("process_virtual_memory_bytes", "Virtual memory.", bytes("VmSize:")),
        (
            "process_open_fds",
            "Open file descriptors.",
            fs::read_dir("/proc/self/fd").ok().map(|entries| entries.count() as f64),
        ),
        (
            "process_max_fds",
            "The limit on open file descriptors.",
            labelled(&read("/proc/self/limits"), "Max open files"),
        ),
        (
            "process_start_time_seconds",
            "The start of the process, in Unix time.",
            started.map(|(boot, ticks)| boot + ticks / TICKS_PER_SECOND),
        ),
        ("mainstay_client_connections", "Open client connections.", Some(connections)),
        (
            "go_goroutines",
            "Threads plus client connections, which are one task each. There is no Go runtime.",
            field(&stat, THREADS).map(|threads| threads + connections),
        ),
    ] {
        if let Some(value) = value {
            encoder.gauge(name, help, value);
        }
    }
    encoder.family("mainstay_build_info", MetricType::Gauge, "Which build of Mainstay is running.");
    let commit = crate::build_info::commit();
    encoder.sample(&[("version", env!("CARGO_PKG_VERSION")), ("commit", commit)], 1);
    if let Some(bytes) = memory::budget_bytes() {
        encoder.gauge(
            "mainstay_memory_budget_bytes",
            "The memory that the process may use.",
            bytes,
        );
        let help = "Anonymous resident memory, which the budget limits.";
        encoder.gauge("mainstay_memory_used_bytes", help, memory::used_bytes());
    }
    crate::client_memory::encode_metrics(encoder);
    super::caches::encode(encoder);
    let (stalls, longest_ms) = watchdog::stalls();
    let help = "Times that a task held an executor for more than 50 ms of CPU time.";
    encoder.counter("mainstay_executor_stalls_total", help, stalls);
    let help = "The CPU time of the longest of them.";
    encoder.gauge("mainstay_executor_longest_stall_seconds", help, longest_ms as f64 / 1000.0);
    let help = "Times that an executor waited for a CPU, a lock or memory for more than 50 ms.";
    encoder.counter("mainstay_executor_waits_total", help, watchdog::waits());
    let help = "The I/O back end in use: io_uring or threads.";
    encoder.family("mainstay_io_backend", MetricType::Gauge, help);
    encoder.sample(&[("backend", io_backend::current().name())], 1);
    let help = "Time that each core has spent working instead of waiting.";
    encoder.family("mainstay_core_busy_seconds_total", MetricType::Counter, help);
    for (core, busy) in busy_time::per_core().into_iter().enumerate() {
        encoder.sample(&[("core", &core.to_string())], busy.as_secs_f64());
    }
}

/// The bytes that may still be written to the file system of `path`, if it has a size.
pub fn available_bytes(path: &Path) -> Option<u64> {
    mainstay_runtime::free_space::available_bytes(path).ok().flatten()
}

fn field(stat: &str, number: usize) -> Option<f64> {
    // The command name, field 2, may contain anything, so count from its closing parenthesis.
    stat.rsplit_once(')')?.1.split_ascii_whitespace().nth(number - 3)?.parse().ok()
}

fn cpu_seconds(stat: &str) -> Option<f64> {
    Some((field(stat, USER_TICKS)? + field(stat, SYSTEM_TICKS)?) / TICKS_PER_SECOND)
}

/// The first number on the line that starts with `label`.
fn labelled(text: &str, label: &str) -> Option<f64> {
    let line = text.lines().find_map(|line| line.strip_prefix(label))?;
    line.split_ascii_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_kernels_texts_are_parsed() {
        let stat = "42 (a) b) S 1 42 42 0 -1 4194304 100 0 0 0 250 50 0 0 20 0 7 0 100";
        assert_eq!(cpu_seconds(stat), Some(3.0));
        assert_eq!([THREADS, START_TICKS].map(|at| field(stat, at)), [Some(7.0), Some(100.0)]);
        assert_eq!(labelled("VmSize:\t 10 kB\nVmRSS:\t  2048 kB\n", "VmRSS:"), Some(2048.0));
        assert_eq!((cpu_seconds(""), labelled("", "VmRSS:")), (None, None));
        let mut encoder = Encoder::default();
        encode(&mut encoder);
        assert!(labelled(&encoder.finish(), "process_start_time_seconds").unwrap() > 1e9);
    }
}
