//! What large requests have cost, and why some were stopped.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use mainstay_request::{Interval, Stop};
use mainstay_runtime::context::ServerLocal;

use crate::metrics::Encoder;

/// A request may end on any thread, so these are not kept for each core.
#[derive(Default)]
struct Totals {
    peak_bytes: AtomicU64,
    unchecked_bytes: AtomicU64,
    unchecked_ns: AtomicU64,
    stopped: AtomicU64,
}

static TOTALS: ServerLocal<Totals> = ServerLocal::new(Totals::default);

pub(super) fn record(peak_bytes: usize, longest: Interval) {
    TOTALS.with(|totals| {
        totals.peak_bytes.fetch_add(peak_bytes as u64, Relaxed);
        totals.unchecked_bytes.fetch_add(longest.bytes as u64, Relaxed);
        totals.unchecked_ns.fetch_add(longest.cpu_ns, Relaxed);
    });
}

/// Counts a request that fails because of `stop`, and returns the reason for its client.
pub fn report(stop: Stop) -> String {
    TOTALS.with(|totals| totals.stopped.fetch_add(1, Relaxed));
    match stop {
        Stop::TooLarge { limit_bytes } => format!(
            "the request needs more than the {limit_bytes} bytes of memory that --max-held-bytes allows it"
        ),
        Stop::Busy { bytes } => format!(
            "the request needs at least {bytes} bytes of memory, which are in use (--max-held-bytes, \
             --max-memory-bytes), please try again later"
        ),
        Stop::Deadline => "request did not complete within the allotted timeout".to_owned(),
        Stop::Abandoned => "the client has canceled the request".to_owned(),
        Stop::InlineBudget => "the request takes too long for an executor".to_owned(),
    }
}

pub(crate) fn encode_metrics(encoder: &mut Encoder) {
    super::latency::encode_metrics(encoder);
    let totals = TOTALS.get();
    let help = "The sum of the peak memory of large requests.";
    encoder.counter("mainstay_request_peak_bytes_total", help, totals.peak_bytes.load(Relaxed));
    let help = "The sum of the most that each large request grew between two checks of its limits.";
    encoder.counter(
        "mainstay_request_unchecked_bytes_total",
        help,
        totals.unchecked_bytes.load(Relaxed),
    );
    let help = "The sum of the most CPU time that each large request took between two checks of its limits.";
    let seconds = totals.unchecked_ns.load(Relaxed) as f64 / 1e9;
    encoder.counter("mainstay_request_unchecked_seconds_total", help, seconds);
    let help = "Requests that were stopped for their memory, their deadline or their cancellation.";
    encoder.counter("mainstay_requests_stopped_total", help, totals.stopped.load(Relaxed));
}
