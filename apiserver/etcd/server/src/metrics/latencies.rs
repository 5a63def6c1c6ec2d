//! The latencies of requests and of watch streams, in etcd's buckets, so that both servers can be compared.

use std::sync::atomic::{AtomicU64, Ordering};

use mainstay_net::metrics::{Buckets, Encoder, MetricType};
use mainstay_runtime::timer::monotonic_us;

use super::Counter;
use super::registry::{CoreMetrics, fold};
use crate::Method;

/// The upper bounds of etcd's buckets.
const BOUNDS_SECONDS: [f64; 14] = [
    0.001, 0.002, 0.004, 0.008, 0.016, 0.032, 0.064, 0.128, 0.256, 0.512, 1.024, 2.048, 4.096,
    8.192,
];

/// The last bucket has no bound.
const BUCKETS: usize = BOUNDS_SECONDS.len() + 1;

/// The methods that etcd times, with their `type` label.
const REQUEST_TYPES: [(Method, &str); 25] = [
    (Method::Range, "Range"),
    (Method::Put, "Put"),
    (Method::DeleteRange, "DeleteRange"),
    (Method::Txn, "Txn"),
    (Method::Compact, "Compaction"),
    (Method::LeaseGrant, "LeaseGrant"),
    (Method::LeaseRevoke, "LeaseRevoke"),
    (Method::Alarm, "Alarm"),
    (Method::Authenticate, "Authenticate"),
    (Method::AuthEnable, "AuthEnable"),
    (Method::AuthDisable, "AuthDisable"),
    (Method::AuthStatus, "AuthStatus"),
    (Method::UserAdd, "AuthUserAdd"),
    (Method::UserGet, "AuthUserGet"),
    (Method::UserList, "AuthUserList"),
    (Method::UserDelete, "AuthUserDelete"),
    (Method::UserChangePassword, "AuthUserChangePassword"),
    (Method::UserGrantRole, "AuthUserGrantRole"),
    (Method::UserRevokeRole, "AuthUserRevokeRole"),
    (Method::RoleAdd, "AuthRoleAdd"),
    (Method::RoleGet, "AuthRoleGet"),
    (Method::RoleList, "AuthRoleList"),
    (Method::RoleDelete, "AuthRoleDelete"),
    (Method::RoleGrantPermission, "AuthRoleGrantPermission"),
    (Method::RoleRevokePermission, "AuthRoleRevokePermission"),
];

/// A histogram that one core writes, and any thread may read.
#[derive(Debug)]
pub(super) struct Latencies {
    buckets: [Counter; BUCKETS],
    /// The bits of an `f64`, because a share of a fan-out is far below a microsecond.
    sum_seconds: AtomicU64,
}

impl Latencies {
    pub(super) const fn new() -> Latencies {
        Latencies { buckets: [const { Counter::new() }; BUCKETS], sum_seconds: AtomicU64::new(0) }
    }

    pub(super) fn record(&self, took_us: u64) {
        self.record_shares(took_us, 1, 1);
    }

    /// Records `times` observations, each of which is `took_us` divided by `shares`.
    fn record_shares(&self, took_us: u64, shares: usize, times: usize) {
        let seconds = took_us as f64 / (1e6 * shares as f64);
        let bucket = BOUNDS_SECONDS.iter().take_while(|bound| seconds > **bound).count();
        self.buckets[bucket].add_own(times as u64);
        let sum = self.sum_seconds() + seconds * times as f64;
        self.sum_seconds.store(sum.to_bits(), Ordering::Relaxed);
    }

    fn sum_seconds(&self) -> f64 {
        f64::from_bits(self.sum_seconds.load(Ordering::Relaxed))
    }
}

/// Where the watch streams of one core spend their time. Each method takes the start of work that has
/// just ended.
#[derive(Debug)]
pub(crate) struct WatchLatencies {
    response: Latencies,
    event: Latencies,
    control: Latencies,
    progress: Latencies,
}

impl WatchLatencies {
    pub(super) const fn new() -> WatchLatencies {
        WatchLatencies {
            response: Latencies::new(),
            event: Latencies::new(),
            control: Latencies::new(),
            progress: Latencies::new(),
        }
    }

    /// Responses that are sent together share their time, so that a fan-out need not read the clock for
    /// each. `events` is the number in all of them.
    pub(crate) fn events_sent(&self, begun_us: u64, responses: usize, events: usize) {
        if events > 0 {
            let took_us = monotonic_us() - begun_us;
            self.response.record_shares(took_us, responses, responses);
            self.event.record_shares(took_us, events, responses);
        }
    }

    /// A stream has created or cancelled a watcher.
    pub(crate) fn control_handled(&self, begun_us: u64) {
        self.control.record(monotonic_us() - begun_us);
    }

    pub(crate) fn progress_sent(&self, begun_us: u64) {
        self.progress.record(monotonic_us() - begun_us);
    }
}

/// The sum of several histograms.
#[derive(Default)]
struct Total {
    counts: [u64; BUCKETS],
    sum_seconds: f64,
}

impl Total {
    fn of_cores(pick: impl Fn(&CoreMetrics) -> &Latencies) -> Total {
        fold(Total::default(), |total, core| total.and(pick(core)))
    }

    fn and(mut self, latencies: &Latencies) -> Total {
        for (count, bucket) in self.counts.iter_mut().zip(&latencies.buckets) {
            *count += bucket.get();
        }
        self.sum_seconds += latencies.sum_seconds();
        self
    }

    fn buckets(&self) -> Buckets<'_> {
        Buckets {
            bounds: &BOUNDS_SECONDS,
            counts: &self.counts[..BOUNDS_SECONDS.len()],
            count: self.counts.iter().sum(),
            sum: self.sum_seconds,
        }
    }
}

pub(super) fn render(page: &mut Encoder) {
    let help = "The latency of calls to the etcd API, by their type.";
    page.family("etcd_server_request_duration_seconds", MetricType::Histogram, help);
    for (method, name) in REQUEST_TYPES {
        requests(page, name, |core| &core.calls[method as usize].by_success);
    }
    requests(page, "ReadonlyTxn", |core| &core.read_only_transactions);

    type Pick = fn(&CoreMetrics) -> &Latencies;
    let of_watches: [(&str, &str, Pick); 4] = [
        (
            "etcd_debugging_server_watch_send_loop_watch_stream_duration_seconds",
            "The time to encode a watch response with events and pass it to its stream.",
            |core| &core.watches.response,
        ),
        (
            "etcd_debugging_server_watch_send_loop_watch_stream_duration_per_event_seconds",
            "The time for a watch response, divided by its events.",
            |core| &core.watches.event,
        ),
        (
            "etcd_debugging_server_watch_send_loop_control_stream_duration_seconds",
            "The time in which a stream creates or cancels a watcher, and sends no events.",
            |core| &core.watches.control,
        ),
        (
            "etcd_debugging_server_watch_send_loop_progress_duration_seconds",
            "The time to make the progress notifications of a stream.",
            |core| &core.watches.progress,
        ),
    ];
    for (name, help, pick) in of_watches {
        let total = Total::of_cores(pick);
        page.family(name, MetricType::Histogram, help).histogram(&[], total.buckets());
    }
}

/// Writes the series of one type. As in etcd, each appears with its first request.
fn requests(page: &mut Encoder, name: &str, pick: impl Fn(&CoreMetrics) -> &[Latencies; 2]) {
    for (position, success) in ["false", "true"].into_iter().enumerate() {
        let total = Total::of_cores(|core| &pick(core)[position]);
        let buckets = total.buckets();
        if buckets.count > 0 {
            page.histogram(&[("success", success), ("type", name)], buckets);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_and_their_shares_fall_into_the_buckets_of_etcd() {
        for (took_us, shares, times, bucket, sum_seconds) in [
            (0, 1, 1, 0, 0.0),
            (1_000, 1, 1, 0, 0.001),
            (1_001, 1, 1, 1, 0.001_001),
            (8_192_000, 1, 1, 13, 8.192),
            (8_192_001, 1, 1, 14, 8.192_001),
            (6_000, 2, 2, 2, 0.006),
            (6_000, 12, 2, 0, 0.001),
            (1, 1_000, 1_000, 0, 0.000_001),
        ] {
            let latencies = Latencies::new();
            latencies.record_shares(took_us, shares, times);
            let total = Total::default().and(&latencies);
            assert_eq!(total.counts[bucket], times as u64, "{took_us} in {shares}");
            assert_eq!(total.buckets().count, times as u64, "{took_us} in {shares}");
            assert!((total.sum_seconds - sum_seconds).abs() < 1e-12, "{took_us} in {shares}");
        }
    }
}
