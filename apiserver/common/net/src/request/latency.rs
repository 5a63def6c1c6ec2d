//! Reports the [stages](mainstay_runtime::timing) of a request when it ends: in histograms, in its span, and in
//! the log if it was slow.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use http::uri::PathAndQuery;
use http::{HeaderValue, Method, Request};
use mainstay_request::{Lock, LockGuard};
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::counters::Counter;
use mainstay_runtime::counters::durations::{DurationCounts, Durations};
use mainstay_runtime::timer::monotonic_us;
use mainstay_runtime::timing::{STAGE_NAMES, STAGES, Stage, Timings, background};
use smallvec::SmallVec;

use super::{RequestScope, with_current};
use crate::BoxedBody;
use crate::limits::{
    LOGGED_KEY_BYTES, LOGGED_WEBHOOKS, SLOW_REQUEST, SLOW_STORAGE, UNTIMED_SEND_BYTES,
};
use crate::metrics::{Encoder, MetricType};

#[derive(Debug, Clone, Copy)]
pub enum Api {
    Etcd,
    Kubernetes,
}

const API_NAMES: [&str; 2] = ["etcd", "kubernetes"];

/// What a timed request has recorded.
pub(super) struct Timed {
    pub(super) timings: Timings,
    api: Api,
    audit_id: Option<HeaderValue>,
    details: Lock<Details>,
}

#[derive(Default)]
struct Details {
    key: SmallVec<u8, 64>,
    /// The name of each call's webhook, its start, and its end or `u64::MAX`.
    webhooks: Vec<(String, u64, u64)>,
}

impl Timed {
    fn details(&self) -> LockGuard<'_, Details> {
        self.details.lock()
    }
}

#[inline]
fn with_timed<T>(read: impl FnOnce(&Timed) -> T) -> Option<T> {
    with_current(|request| request.timed().map(read)).flatten()
}

/// Times the current request from `now_us` on. Requests that wait by design, such as watches, are not timed.
pub fn begin(api: Api, audit_id: Option<HeaderValue>, now_us: u64) {
    let timed = Box::new(Timed {
        timings: Timings::begin(now_us),
        api,
        audit_id,
        details: Lock::default(),
    });
    with_current(|request| _ = request.whole().timed.set(timed));
}

/// Names the current request's first key, or its object if the path does not.
pub fn set_key(key: &[u8]) {
    with_timed(|timed| {
        timed.details().key = SmallVec::from(&key[..key.len().min(LOGGED_KEY_BYTES)])
    });
}

/// Calls `read` with the current request's timings and its microseconds so far.
pub fn with_timings<T>(read: impl FnOnce(&Timings, u64) -> T) -> Option<T> {
    with_timed(|timed| read(&timed.timings, timed.timings.update(monotonic_us())))
}

/// Notes that the current request calls a webhook, and returns the function that notes the call's end.
pub fn begin_webhook(name: &str) -> impl FnOnce() + use<> {
    let position = with_timed(|timed| {
        let calls = &mut timed.details().webhooks;
        let position = calls.len();
        calls.extend(
            (position < LOGGED_WEBHOOKS).then(|| (name.to_owned(), monotonic_us(), u64::MAX)),
        );
        position
    });
    move || {
        with_timed(|timed| {
            timed.details().webhooks.get_mut(position?).map(|call| call.2 = monotonic_us())
        });
    }
}

type Histograms = [[Durations; STAGES]; API_NAMES.len()];

/// The last line about requests with the same longest stage.
#[derive(Default)]
struct LastLine {
    logged_us: u64,
    took_us: u64,
    /// The slow requests since then that got no line.
    omitted: u64,
}

impl LastLine {
    /// One stall delays many requests. So one that overlaps the last line gets none, unless it is much slower.
    fn admit(&mut self, took_us: u64, now_us: u64) -> Option<u64> {
        if now_us < self.logged_us + took_us && took_us < 2 * self.took_us {
            self.omitted += 1;
            return None;
        }
        Some(std::mem::replace(self, LastLine { logged_us: now_us, took_us, omitted: 0 }).omitted)
    }
}

#[derive(Default)]
struct Reports {
    slow_request_us: AtomicU64,
    slow_storage_us: AtomicU64,
    of_threads: Lock<Vec<Arc<Histograms>>>,
    /// By their longest stage.
    slow_requests: [Counter; STAGES],
    last_lines: Lock<[[LastLine; STAGES]; API_NAMES.len()]>,
}

static REPORTS: ServerLocal<Reports> = ServerLocal::new(|| Reports {
    slow_request_us: (SLOW_REQUEST.as_micros() as u64).into(),
    slow_storage_us: (SLOW_STORAGE.as_micros() as u64).into(),
    ..Reports::default()
});

thread_local! {
    static OWN: (Arc<Reports>, Arc<Histograms>) = {
        let reports = REPORTS.get();
        let histograms = Arc::<Histograms>::default();
        reports.of_threads.lock().push(histograms.clone());
        (reports, histograms)
    };
}

/// Sets how long a request may take before it is logged: in all, where 0 is the default, and in the store.
pub fn set_thresholds(request: Duration, storage: Duration) {
    let request = if request.is_zero() { SLOW_REQUEST } else { request };
    REPORTS.get().slow_request_us.store(request.as_micros() as u64, Relaxed);
    REPORTS.get().slow_storage_us.store(storage.as_micros() as u64, Relaxed);
}

/// A request of a client. Dropping it reports the request if that is timed, and abandons it if it has no response.
pub(crate) struct Report {
    pub(crate) request: RequestScope,
    method: Method,
    path: Option<PathAndQuery>,
    client: Option<SocketAddr>,
    has_response: bool,
}

impl Drop for Report {
    fn drop(&mut self) {
        let request = &*self.request;
        if !self.has_response {
            request.abandon();
        }
        let Some(timed) = request.timed() else { return };
        let timings = &timed.timings;
        let now_us = monotonic_us();
        let took_us = timings.update(now_us);
        let _thread_has_ended = OWN.try_with(|(reports, histograms)| {
            timings
                .stages()
                .for_each(|(stage, us)| histograms[timed.api as usize][stage].record_own(us));
            if took_us > reports.slow_request_us.load(Relaxed)
                || timings.storage_us() > reports.slow_storage_us.load(Relaxed)
            {
                self.log(reports, timed, took_us, now_us);
            }
        });
        if let Some(span) = request.span().filter(|span| span.is_sampled()) {
            for (stage, us) in timings.stages() {
                span.set_integer(&format!("mainstay.stage.{}_us", STAGE_NAMES[stage]), us as i64);
            }
        }
    }
}

impl Report {
    #[inline]
    pub(crate) fn begin<B>(head: &Request<B>, client: Option<SocketAddr>) -> Report {
        let method = head.method().clone();
        let path = head.uri().path_and_query().cloned();
        Report { request: RequestScope::begin(), method, path, client, has_response: false }
    }

    /// The method and the path. The query is left out, because selectors hold values.
    pub(crate) fn route(&self) -> String {
        format!("{} {}", self.method, self.path.as_ref().map_or("", PathAndQuery::path))
    }

    /// Ends the request once its response is sent.
    #[inline]
    pub(crate) fn end_with(mut self, body: &mut BoxedBody) {
        self.has_response = true;
        body.meter_for(&self.request);
        if body.whole_bytes().is_none_or(|bytes| bytes.len() > UNTIMED_SEND_BYTES)
            && let Some(timed) = self.request.timed()
        {
            timed.timings.enter(Stage::Send, monotonic_us());
            self.request.begin_stream();
            body.hold_until_sent(self);
        }
    }

    #[cold]
    fn log(&self, reports: &Reports, timed: &Timed, took_us: u64, now_us: u64) {
        let Some((longest, _)) = timed.timings.stages().max_by_key(|(_, us)| *us) else { return };
        reports.slow_requests[longest].add(1);
        let mut last_lines = reports.last_lines.lock();
        let Some(omitted) = last_lines[timed.api as usize][longest].admit(took_us, now_us) else {
            return;
        };
        drop(last_lines);
        let details = timed.details();
        let label =
            |index: usize| Some(String::from_utf8_lossy(&self.request.cpu.get()?.labels[index]));
        let calls = details.webhooks.iter();
        let calls =
            calls.map(|(name, start, end)| (&**name, now_us.min(*end).saturating_sub(*start)));
        tracing::warn!(
            took_ms = took_us / 1000,
            stages =
                longest_first(timed.timings.stages().map(|(stage, us)| (STAGE_NAMES[stage], us))),
            webhooks = longest_first(calls),
            background = background::since(timed.timings.begun_us()),
            route = self.route(),
            key =
                (!details.key.is_empty()).then(|| String::from_utf8_lossy(&details.key)).as_deref(),
            user = label(0).as_deref(),
            agent = label(1).as_deref(),
            client = self.client.map(tracing::field::display),
            audit_id = timed.audit_id.as_ref().and_then(|id| str::from_utf8(id.as_bytes()).ok()),
            canceled = (!self.has_response).then_some(true),
            omitted = (omitted > 0).then_some(omitted),
            "slow request"
        );
    }
}

/// Formats durations as `disk:212.4ms,queue:0.3ms`.
fn longest_first<'a>(durations: impl Iterator<Item = (&'a str, u64)>) -> Option<String> {
    let mut durations = Vec::from_iter(durations);
    durations.sort_by_key(|(_, us)| std::cmp::Reverse(*us));
    durations.truncate(durations.partition_point(|(_, us)| *us >= 50).max(1));
    let texts = durations.iter().map(|(name, us)| format!("{name}:{:.1}ms", *us as f64 / 1000.0));
    texts.reduce(|all, next| all + "," + &next)
}

pub(super) fn encode_metrics(encoder: &mut Encoder) {
    let reports = REPORTS.get();
    let threads = reports.of_threads.lock().clone();
    let stages =
        || STAGE_NAMES.into_iter().enumerate().filter(|one| one.0 != Stage::Commit as usize);
    let help = "The time that requests spent in a stage, if they spent any.";
    encoder.family("mainstay_request_stage_duration_seconds", MetricType::Histogram, help);
    for (api, api_name) in API_NAMES.into_iter().enumerate() {
        for (stage, name) in stages() {
            let counts = threads.iter().map(|thread| thread[api][stage].counts());
            if let Some(counts) = counts.reduce(DurationCounts::and).filter(|all| all.count > 0) {
                encoder.durations(&[("api", api_name), ("stage", name)], counts);
            }
        }
    }
    let help = "Requests above a warning threshold, by their longest stage.";
    encoder.family("mainstay_slow_requests_total", MetricType::Counter, help);
    for (stage, name) in stages() {
        encoder.sample(&[("stage", name)], reports.slow_requests[stage].get());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_stall_gets_one_line() {
        let mut last = LastLine::default();
        let requests = [(300, 1000), (290, 1001), (200, 1002), (150, 1200), (900, 1300)];
        let lines = requests.map(|(took_us, now_us)| last.admit(took_us, now_us));
        assert_eq!(lines, [Some(0), None, None, Some(2), Some(0)]);
    }
}
