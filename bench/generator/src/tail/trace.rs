//! Assigns each observation to a phase and to a slice of it. A request belongs to the time at which
//! it was due, so a stall is charged to the phase that caused it, however late it ends.

use super::phase::Phase;
use crate::limits;
use crate::load::grpc::Endpoint;
use crate::load::job::Listener;
use crate::load::recorder::Metrics;
use crate::result::saved::TimePoint;
use hdrhistogram::Histogram;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// The shortest slice. At the default rate, it has enough requests for a p99.
const SLICE_MIN: Duration = Duration::from_millis(500);

/// What the result of a phase has beyond that of any run.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct PhaseDetails {
    pub name: Phase,
    /// What was done beside the load, in words.
    pub work: String,
    /// For a restart: whether the failures ended once the member was back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recovered: Option<bool>,
    /// One for each point of the run's timeline.
    pub samples: Vec<Sample>,
}

/// The extremes and the costs of one slice; `None` where nothing was observed.
#[derive(Clone, Copy, Debug, Default, Deserialize, Serialize)]
pub struct Sample {
    pub max_us: Option<f64>,
    pub disk_probe_us: Option<f64>,
    pub timer_probe_us: Option<f64>,
    pub cpu_cores: Option<f64>,
    pub resident_bytes: Option<f64>,
}

/// Raises `largest` to `value`.
pub(super) fn raise(largest: &mut Option<f64>, value: f64) {
    *largest = Some(largest.map_or(value, |before| before.max(value)));
}

#[derive(Debug)]
pub(super) struct Slice {
    latencies_us: Histogram<u32>,
    failed: u64,
    pub(super) sample: Sample,
    /// The servers' CPU time, and the time in which they spent it.
    pub(super) cpu: Duration,
    pub(super) sampled: Duration,
}

/// The observations from one mark to the next.
#[derive(Debug)]
pub struct Span {
    start: Instant,
    slice_length: Duration,
    slices: Vec<Slice>,
    pub by_endpoint: BTreeMap<String, Metrics>,
    /// Has only the latencies by kind of request.
    pub kinds: Metrics,
    /// When the last failed request was due.
    pub last_failure: Option<Instant>,
}

impl Span {
    fn slice(&mut self, at: Instant) -> &mut Slice {
        let index = (at - self.start).div_duration_f64(self.slice_length) as usize;
        self.slices.resize_with(self.slices.len().max(index + 1), || Slice {
            latencies_us: Histogram::new(2).expect("a valid precision"),
            failed: 0,
            sample: Sample::default(),
            cpu: Duration::ZERO,
            sampled: Duration::ZERO,
        });
        &mut self.slices[index]
    }

    /// The course of a span of this length.
    pub fn course(mut self, length: Duration) -> (Vec<TimePoint>, Vec<Sample>) {
        // A short rest joins the slice before it, because it has no meaningful rate.
        let whole = (length.div_duration_f64(self.slice_length).round() as usize).max(1);
        if let Some([last, rest]) = self.slices.get_mut(whole - 1..) {
            last.latencies_us.add(&rest.latencies_us).expect("the histogram grows");
            last.failed += rest.failed;
            let own = &mut last.sample;
            let rest = rest.sample;
            for (own, rest) in [
                (&mut own.max_us, rest.max_us),
                (&mut own.disk_probe_us, rest.disk_probe_us),
                (&mut own.timer_probe_us, rest.timer_probe_us),
            ] {
                rest.into_iter().for_each(|value| raise(own, value));
            }
        }
        let point = |(index, slice): (usize, &Slice)| {
            let start = self.slice_length * index as u32;
            let end = if index + 1 == whole { length } else { start + self.slice_length };
            let point = TimePoint {
                seconds: end.as_secs_f64(),
                operations_per_second: slice.latencies_us.len() as f64
                    / (end - start).as_secs_f64(),
                failures_per_second: slice.failed as f64 / (end - start).as_secs_f64(),
                p50_us: slice.latencies_us.value_at_percentile(50.0) as f64,
                p99_us: slice.latencies_us.value_at_percentile(99.0) as f64,
            };
            let cpu_cores =
                (!slice.sampled.is_zero()).then(|| slice.cpu.div_duration_f64(slice.sampled));
            (point, Sample { cpu_cores, ..slice.sample })
        };
        self.slices.iter().take(whole).enumerate().map(point).unzip()
    }
}

/// Shared by the load, the probes and the thread that runs the phases.
#[derive(Debug)]
pub struct Trace {
    slice_length: Duration,
    spans: Mutex<Vec<Span>>,
}

impl Trace {
    pub fn new(phase_length: Duration) -> Self {
        Self {
            slice_length: SLICE_MIN.max(phase_length / limits::TIMELINE_POINTS_MAX),
            spans: Mutex::default(),
        }
    }

    /// Begins a span now. What is due before the first one is not recorded.
    pub fn mark(&self) -> Instant {
        let mut spans = self.locked();
        let start = Instant::now();
        spans.push(Span {
            start,
            slice_length: self.slice_length,
            slices: Vec::new(),
            by_endpoint: BTreeMap::new(),
            kinds: Metrics::default(),
            last_failure: None,
        });
        start
    }

    /// Records into the slice that contains `at`.
    pub(super) fn observe(&self, at: Instant, record: impl FnOnce(&mut Slice)) {
        self.in_span(at, |span| record(span.slice(at)));
    }

    pub fn take(&self) -> Vec<Span> {
        std::mem::take(&mut self.locked())
    }

    fn in_span(&self, at: Instant, record: impl FnOnce(&mut Span)) {
        self.locked().iter_mut().rfind(|span| span.start <= at).map(record);
    }

    fn locked(&self) -> MutexGuard<'_, Vec<Span>> {
        self.spans.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Listener for Trace {
    fn part(&self, name: &'static str, due: Instant, latency: Duration) {
        self.in_span(due, |span| span.kinds.part(name, latency));
    }

    fn operation(&self, endpoint: &Endpoint, due: Instant, outcome: Result<Duration, &str>) {
        self.in_span(due, |span| {
            let metrics = span.by_endpoint.entry(endpoint.authority().to_owned()).or_default();
            match outcome {
                Ok(latency) => {
                    metrics.success(latency);
                    let slice = span.slice(due);
                    slice
                        .latencies_us
                        .record(latency.as_micros() as u64)
                        .expect("the histogram grows");
                    raise(&mut slice.sample.max_us, latency.as_micros() as f64);
                }
                Err(kind) => {
                    metrics.failure(kind);
                    span.last_failure = span.last_failure.max(Some(due));
                    span.slice(due).failed += 1;
                }
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_belongs_to_the_phase_in_which_it_was_due() {
        let trace = Trace::new(Duration::ZERO);
        let endpoint = Endpoint::parse("a:1").unwrap();
        let ms = Duration::from_millis;
        let first = trace.mark();
        std::thread::sleep(ms(1));
        let second = trace.mark();
        for (due, outcome) in [
            (first - ms(1), Ok(ms(9000))),
            (first, Ok(ms(5000))),
            (second, Err("refused")),
            (second + ms(1010), Ok(ms(7))),
        ] {
            trace.operation(&endpoint, due, outcome);
        }
        let courses = trace.take().into_iter().map(|span| {
            let (points, samples) = span.course(ms(1020));
            points
                .iter()
                .zip(samples)
                .map(|(point, sample)| (point.failures_per_second, sample.max_us))
                .collect()
        });
        assert_eq!(
            courses.collect::<Vec<Vec<_>>>(),
            [vec![(0.0, Some(5e6))], vec![(2.0, None), (0.0, Some(7e3))]]
        );
    }
}
