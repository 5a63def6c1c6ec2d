//! Collects what the simulated clients observe. Everything is attributed to the time at which it
//! was due, so a window accounts for each of its requests, however late that ends.

use super::ledger::Finding;
use super::request::Row;
use super::result::{Class, Counts, RowResult};
use crate::limits;
use crate::load::grpc::CallError;
use crate::load::random::Random;
use crate::load::recorder::Metrics;
use crate::result::histogram::SavedHistogram;
use crate::result::saved::TimePoint;
use hdrhistogram::Histogram;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::{Duration, Instant};

/// Shared by all tasks of a simulation.
pub(super) struct Recorder {
    window: RefCell<Option<Window>>,
    /// Informers without an open watch.
    disconnected: Cell<u64>,
    /// When an informer last opened a watch.
    pub(super) last_connected: Cell<Instant>,
    /// The latest error of an informer, to explain a setup that does not finish.
    pub(super) last_watch_error: RefCell<Option<CallError>>,
    random: RefCell<Random>,
}

/// The observations of one measuring window.
pub(super) struct Window {
    span: Range<Instant>,
    interval: Duration,
    rows: BTreeMap<Row, Metrics>,
    writes: Vec<Interval>,
    events: Vec<Interval>,
    pub(super) counts: Counts,
    /// How late the load generator started each operation.
    pub(super) lag: Metrics,
}

#[derive(Clone)]
struct Interval {
    /// Of the operations that were due in it, in microseconds.
    latencies: Histogram<u32>,
    failed: u64,
    /// Operations that completed in it.
    completed: u64,
}

/// Counts an informer as disconnected until it is dropped.
pub(super) struct Disconnected<'a>(&'a Recorder);

impl Drop for Disconnected<'_> {
    fn drop(&mut self) {
        self.0.disconnected.set(self.0.disconnected.get() - 1);
        self.0.last_connected.set(Instant::now());
    }
}

impl Recorder {
    pub(super) fn new(seed: u64) -> Self {
        Self {
            window: RefCell::default(),
            disconnected: Cell::new(0),
            last_connected: Cell::new(Instant::now()),
            last_watch_error: RefCell::default(),
            random: RefCell::new(Random::new(seed)),
        }
    }

    /// Records everything that is due within `span`, until [`Recorder::close`].
    pub(super) fn open(&self, span: Range<Instant>) {
        let length = span.end - span.start;
        let interval = (length / limits::TIMELINE_POINTS_MAX).max(Duration::from_secs(1));
        let latencies = Histogram::new(2).expect("a valid precision");
        let empty = Interval { latencies, failed: 0, completed: 0 };
        let intervals = vec![empty; length.div_duration_f64(interval).ceil() as usize];
        self.window.replace(Some(Window {
            span,
            interval,
            rows: BTreeMap::new(),
            writes: intervals.clone(),
            events: intervals,
            counts: Counts::default(),
            lag: Metrics::default(),
        }));
    }

    /// Ends the window early.
    pub(super) fn shorten(&self, end: Instant) {
        self.with(|window| window.span.end = end.clamp(window.span.start, window.span.end));
    }

    pub(super) fn close(&self) -> Window {
        self.window.take().expect("a window is open")
    }

    fn with(&self, record: impl FnOnce(&mut Window)) {
        self.window.borrow_mut().as_mut().map(record);
    }

    pub(super) fn count(&self, count: impl FnOnce(&mut Counts)) {
        self.with(|window| count(&mut window.counts));
    }

    pub(super) fn lag(&self, due: Instant) {
        self.with(|window| window.lag.success(due.elapsed()));
    }

    pub(super) fn outcome<T>(&self, row: Row, due: Instant, result: &Result<T, CallError>) {
        match result {
            Ok(_) => self.with(|window| window.success(row, due, Instant::now(), 1)),
            Err(error) => self.failure(row, due, &error.to_string()),
        }
    }

    pub(super) fn failure(&self, row: Row, due: Instant, kind: &str) {
        self.failures(row, due, kind, 1);
    }

    fn failures(&self, row: Row, due: Instant, kind: &str, count: u64) {
        self.with(|window| {
            if window.span.contains(&due) {
                window.rows.entry(row).or_default().failures(kind, count);
                window.interval(row, due).into_iter().for_each(|interval| interval.failed += count);
            }
        });
    }

    /// Records a finding about `count` watches.
    pub(super) fn finding(&self, row: Row, finding: Finding, count: u64) {
        match finding {
            _ if count == 0 => {}
            Finding::Delivered { due, at } => {
                self.with(|window| window.success(row, due, at, count))
            }
            Finding::OutOfOrder => self.count(|counts| counts.events_out_of_order += count),
            Finding::Lost { due } => {
                self.count(|counts| counts.events_lost += count);
                self.failures(row, due, "the watch skipped the event", count);
            }
            Finding::Undelivered { due } => {
                self.failures(row, due, "not delivered by the end of the run", count);
            }
        }
    }

    pub(super) fn watch_error(&self, error: &CallError) {
        self.last_watch_error.replace(Some(error.clone()));
        self.count(|counts| counts.watch_errors += 1);
    }

    pub(super) fn disconnected(&self) -> Disconnected<'_> {
        self.disconnected.set(self.disconnected.get() + 1);
        Disconnected(self)
    }

    pub(super) fn disconnected_count(&self) -> u64 {
        self.disconnected.get()
    }

    /// A random number from 0 to 1.
    pub(super) fn jitter(&self) -> f64 {
        self.random.borrow_mut().bits() as f64 / u64::MAX as f64
    }
}

impl Window {
    fn interval(&mut self, (_, class): Row, at: Instant) -> Option<&mut Interval> {
        let index = at.saturating_duration_since(self.span.start).div_duration_f64(self.interval);
        match class {
            Class::Write => self.writes.get_mut(index as usize),
            Class::Watch => self.events.get_mut(index as usize),
            _ => None,
        }
    }

    fn success(&mut self, row: Row, due: Instant, at: Instant, count: u64) {
        if !self.span.contains(&due) {
            return;
        }
        let latency = at.saturating_duration_since(due);
        let nanoseconds = (latency.as_nanos() as u64).max(1);
        self.rows.entry(row).or_default().latencies.saturating_record_n(nanoseconds, count);
        if let Some(interval) = self.interval(row, due) {
            let recorded = interval.latencies.record_n(latency.as_micros() as u64, count as u32);
            recorded.expect("the histogram grows");
        }
        self.interval(row, at).into_iter().for_each(|interval| interval.completed += count);
    }

    pub(super) fn length(&self) -> Duration {
        self.span.end - self.span.start
    }

    pub(super) fn rows(&self) -> Vec<RowResult> {
        let rows = self.rows.iter().map(|((name, class), metrics)| {
            let histogram = SavedHistogram(metrics.latencies.clone());
            RowResult::new((*name).to_owned(), *class, histogram, metrics.errors.clone())
        });
        let mut rows: Vec<_> = rows.collect();
        rows.sort_by_key(|row| row.class);
        rows
    }

    /// The timelines of writes and of watch events.
    pub(super) fn timelines(&self) -> [Vec<TimePoint>; 2] {
        let (seconds, length) = (self.interval.as_secs_f64(), self.length().as_secs_f64());
        let point = |(index, interval): (usize, &Interval)| {
            let start = index as f64 * seconds;
            let seconds = seconds.min(length - start);
            (seconds > 0.0).then(|| TimePoint {
                seconds: start + seconds,
                operations_per_second: interval.completed as f64 / seconds,
                failures_per_second: interval.failed as f64 / seconds,
                p50_us: interval.latencies.value_at_percentile(50.0) as f64,
                p99_us: interval.latencies.value_at_percentile(99.0) as f64,
            })
        };
        [&self.writes, &self.events].map(|all| all.iter().enumerate().map_while(point).collect())
    }
}
