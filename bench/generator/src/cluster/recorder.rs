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
use std::rc::Rc;
use std::time::{Duration, Instant};

/// Shared by all tasks of a simulation.
pub(super) struct Recorder {
    window: RefCell<Option<Window>>,
    /// Informers without an open watch.
    pub(super) disconnected: Rc<Pending>,
    /// Informers that were interrupted, and have not opened a watch since.
    pub(super) reopening: Rc<Pending>,
    /// Informers that were interrupted, and have not received all that they missed.
    pub(super) catching_up: Rc<Pending>,
    /// The latest error of an informer, to explain a setup that does not finish.
    pub(super) last_watch_error: RefCell<Option<CallError>>,
    random: RefCell<Random>,
}

/// The observations of one measuring window.
pub(super) struct Window {
    span: Range<Instant>,
    interval: Duration,
    /// The row that was used last is first, because nearly all events are of one resource.
    rows: Vec<(Row, Metrics)>,
    writes: Vec<Interval>,
    events: Vec<Interval>,
    pub(super) counts: Counts,
    /// The requests for single objects, by address.
    pub(super) by_endpoint: BTreeMap<String, Metrics>,
    /// How late the load generator started each operation.
    pub(super) lag: Metrics,
    pub(super) longest_lease_gap: Option<Duration>,
}

#[derive(Clone)]
struct Interval {
    /// Of the operations that were due in it, in microseconds.
    latencies: Histogram<u32>,
    failed: u64,
    /// Operations that completed in it.
    completed: u64,
}

/// Counts the informers that wait for something.
#[derive(Default)]
pub(super) struct Pending {
    count: Cell<u64>,
    last_done: Cell<Option<Instant>>,
}

/// Counts one informer until it is dropped.
pub(super) struct PendingGuard(Rc<Pending>);

impl Pending {
    pub(super) fn add(self: &Rc<Self>) -> PendingGuard {
        self.count.update(|count| count + 1);
        PendingGuard(self.clone())
    }

    pub(super) fn count(&self) -> u64 {
        self.count.get()
    }

    /// When the last one was done, and no earlier than `since`; `None` while any waits.
    pub(super) fn all_done(&self, since: Instant) -> Option<Instant> {
        self.last_done.get().max(Some(since)).filter(|_| self.count() == 0)
    }
}

impl Drop for PendingGuard {
    fn drop(&mut self) {
        self.0.count.update(|count| count - 1);
        self.0.last_done.set(Some(Instant::now()));
    }
}

impl Recorder {
    pub(super) fn new(seed: u64) -> Self {
        Self {
            window: RefCell::default(),
            disconnected: Rc::default(),
            reopening: Rc::default(),
            catching_up: Rc::default(),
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
            rows: Vec::new(),
            writes: intervals.clone(),
            events: intervals,
            counts: Counts::default(),
            by_endpoint: BTreeMap::new(),
            lag: Metrics::default(),
            longest_lease_gap: None,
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

    /// Records a request. Lists do not count for their endpoint, whose tail they would dominate.
    pub(super) fn request<T>(
        &self,
        endpoint: Option<String>,
        row: Row,
        due: Instant,
        result: &Result<T, CallError>,
    ) {
        self.outcome(row, due, result);
        let Some(endpoint) = endpoint.filter(|_| row.1 != Class::List) else { return };
        self.with(|window| {
            if window.span.contains(&due) {
                let metrics = window.by_endpoint.entry(endpoint).or_default();
                match result {
                    Ok(_) => metrics.success(due.elapsed()),
                    Err(error) => metrics.failure(&error.to_string()),
                }
            }
        });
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
                window.row(row).failures(kind, count);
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

    /// Records a time in which a node's Lease was not renewed.
    pub(super) fn lease_gap(&self, gap: Range<Instant>) {
        self.with(|window| {
            if gap.end >= window.span.start {
                window.longest_lease_gap = window.longest_lease_gap.max(Some(gap.end - gap.start));
            }
        });
    }

    /// A random number from 0 to 1.
    pub(super) fn jitter(&self) -> f64 {
        self.random.borrow_mut().bits() as f64 / u64::MAX as f64
    }
}

impl Window {
    fn row(&mut self, row: Row) -> &mut Metrics {
        let index = self.rows.iter().position(|(own, _)| *own == row).unwrap_or_else(|| {
            self.rows.push((row, Metrics::default()));
            self.rows.len() - 1
        });
        self.rows[..=index].rotate_right(1);
        &mut self.rows[0].1
    }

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
        self.row(row).successes(latency, count);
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
        rows.sort_by_key(|row| (row.class, row.name.clone()));
        rows
    }

    /// The timelines of writes and of watch events.
    pub(super) fn timelines(&self) -> [Vec<TimePoint>; 2] {
        let seconds = self.interval.as_secs_f64();
        let length = self.length().as_secs_f64();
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
