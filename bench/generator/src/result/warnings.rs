//! Reasons why the figures of a run could mislead. Every output shows them.

use super::figures::Figures;
use super::summary::{grouped, microseconds};
use crate::limits;

/// A closed-loop request slower than this, and than a tenth of the window, was a stall.
pub(super) const STALL_US: f64 = 500_000.0;

/// For a load with `--target-leader`.
pub const LEADER_CHANGED: &str =
    "there was an election during the run, so a part of the load may have gone to a follower";

/// What shows that the load generator's threads had no CPU time to spare, if they had none.
pub fn generator_limit(figures: &Figures) -> Option<String> {
    let threads = figures.parameters().threads;
    let cores = figures.loader_cpu_us_per_operation * figures.operations_per_second / 1e6;
    // Shorter windows are below the resolution of the kernel's CPU accounting.
    (figures.window_seconds >= 0.5 && cores > threads as f64 * limits::SATURATED).then(|| {
        format!(
            "its {threads} threads kept {cores:.2} cores busy, so the server may be faster than this; \
             add --threads or load machines"
        )
    })
}

/// The warnings that follow from the figures alone.
pub fn warnings(figures: &Figures) -> Vec<String> {
    let mut warnings = Vec::new();
    let failed = figures.error_count();
    if failed > 0 {
        warnings.push(failure_warning(figures.operations, failed, figures.unsent));
    }
    if figures.unsent > 0 && generator_limit(figures).is_none() {
        warnings.push(format!(
            "{} were waiting for responses: the server cannot sustain this rate, or it needs more \
             --clients",
            match figures.parameters().endpoints.len() {
                0 | 1 => format!("all {} clients", figures.parameters().clients),
                _ => "all clients of an endpoint".to_owned(),
            }
        ));
    }
    let slowest = figures.latency.max_us;
    let stalled = slowest > STALL_US.max(figures.window_seconds * 1e5)
        && slowest > 10.0 * figures.latency.p99_us;
    if figures.parameters().rate.is_none() && stalled {
        warnings.push(format!(
            "a request took {}, and a closed loop sends nothing during a stall, so the percentiles \
             understate it; use --rate",
            microseconds(slowest)
        ));
    }
    if let Some(reads) = figures.parts.get(crate::load::recorder::KEYS_MISSING) {
        warnings.push(format!(
            "{} reads did not find all their keys, which makes them cheaper; --no-prepare needs the \
             keys of a run with --keep-data and the same --key-space and --key-size",
grouped(reads.requests as f64, 0)));
    }
    if figures.interrupted {
        warnings
            .push(format!("the run was stopped before its end ({})", crate::interrupt::reason()));
    }
    warnings
}

/// States how much of the load the latencies cover.
pub fn failure_warning(completed: u64, failed: u64, unsent: u64) -> String {
    let total = completed as f64 + failed as f64;
    let unsent = match unsent {
        0 => String::new(),
        count => format!(", {} of them unsent", grouped(count as f64, 0)),
    };
    format!(
        "{} of {} requests failed ({:.1} %{unsent}); the latencies cover only the others",
        grouped(failed as f64, 0),
        grouped(total, 0),
        failed as f64 * 100.0 / total
    )
}
