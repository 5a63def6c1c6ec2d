//! A run: its parameters (`Plan`), its threads and its measuring window.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::{Duration, Instant, SystemTime};

use thiserror::Error;

use super::grpc::Endpoint;
use super::job::Job;
use super::recorder::{self, Metrics, Recorder};
use super::worker::{self, Shared, Start, Team};
use crate::kube::config::Target;
use crate::kube::mix::Mix;
use crate::{interrupt, limits, proc};

/// What the names of the threads of a load begin with.
pub const THREAD_PREFIX: &str = "load-";

/// Which requests are sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Puts of random keys.
    Put,
    /// Optimistic updates of random keys.
    TxnPut,
    /// Optimistic updates of node Leases, each client its own.
    LeaseFlood,
    /// Reads of one random key, or of the whole prefix.
    Range {
        /// List the prefix with this limit (0: all keys).
        list_limit: Option<u64>,
        /// Allow the response to be stale.
        serializable: bool,
        /// Send the list as a RangeStream.
        is_streamed: bool,
    },
    /// Watchers on the prefix and writers beneath it.
    Watch {
        /// How many watchers.
        watchers: usize,
        /// How many of them share one gRPC stream.
        per_stream: usize,
    },
    /// Requests to an API server. The mix lives as long as the program: there is one on a command
    /// line, or a few.
    Kube(&'static Mix),
}

impl Kind {
    /// The name on the command line.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Put => "put",
            Self::TxnPut => "txn-put",
            Self::LeaseFlood => "lease-flood",
            Self::Range { is_streamed: true, .. } => "range-stream",
            Self::Range { list_limit: Some(_), .. } => "list",
            Self::Range { .. } => "range",
            Self::Watch { .. } => "watch",
            Self::Kube(mix) => &mix.name,
        }
    }

    /// Whether operations are events that watchers receive, rather than requests.
    #[must_use]
    pub fn measures_events(self) -> bool {
        match self {
            Self::Watch { .. } => true,
            Self::Kube(mix) => mix.watchers > 0,
            _ => false,
        }
    }
}

/// When a run ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// After this time of measuring.
    After(Duration),
    /// After this many operations (puts, for a watch run).
    Total(u64),
}

/// Everything about a run.
#[derive(Clone, Debug)]
pub struct Plan {
    /// Servers; connections are spread over them in turn.
    pub endpoints: Vec<Endpoint>,
    /// The API server, for requests to one.
    pub target: Option<Target>,
    /// What is sent.
    pub kind: Kind,
    /// Clients, each with one request in flight.
    pub clients: usize,
    /// HTTP/2 connections that the clients share.
    pub connections: usize,
    /// Loader threads.
    pub threads: usize,
    /// When it ends.
    pub end: End,
    /// Load before the measuring window.
    pub warm_up: Duration,
    /// Requests per second of an open loop; `None` is a closed loop.
    pub rate: Option<f64>,
    /// Length of values in bytes.
    pub value_size_bytes: usize,
    /// Number of keys.
    pub key_space: u64,
    /// What keys start with.
    pub prefix: String,
    /// Makes the choice of keys repeatable.
    pub seed: u64,
    /// Timeout of each request.
    pub request_timeout: Duration,
    /// Length of an interval of the log.
    pub interval: Duration,
    /// Write the keys before the run, where the workload needs them.
    pub prepare: bool,
}

impl Plan {
    /// The writes that each thread has in flight while it prepares keys.
    pub(super) fn prepare_in_flight(&self) -> usize {
        let fitting =
            limits::PREPARE_IN_FLIGHT_BYTES / (self.threads * self.value_size_bytes).max(1);
        fitting.clamp(1, limits::PREPARE_IN_FLIGHT)
    }
}

/// Receives the progress of a run.
pub trait Observer {
    /// The measuring window begins.
    fn begin(&mut self) {}
    /// An interval of it ended: where it began in the window, how long it was, what it measured.
    fn interval(&mut self, _start: Duration, _length: Duration, _measures: &Metrics) {}
    /// About ten times a second: the time since the window began and the operations until the
    /// last interval.
    fn progress(&mut self, _elapsed: Duration, _operations: u64) {}
    /// Whether the run should end early. Polled about ten times a second.
    fn has_enough(&self) -> bool {
        false
    }
    /// The measuring window ended; requests in flight may still complete.
    fn end(&mut self) {}
    /// After a run on several endpoints: what one thread measured at one of them.
    fn endpoint(&mut self, _endpoint: &Endpoint, _metrics: &Metrics) {}
}

impl Observer for () {}

/// What a run measured.
#[derive(Clone, Debug)]
pub struct Finished {
    /// When the measuring window began.
    pub began_at: SystemTime,
    /// How long it was.
    pub window: Duration,
    /// Operations completed within it.
    pub window_operations: u64,
    /// Everything recorded since it began, including requests that completed after its end.
    pub measures: Metrics,
    /// Requests that were due in an open loop but never sent. They are also among the errors.
    pub unsent: u64,
    /// A signal stopped the run early.
    pub interrupted: bool,
}

impl Finished {
    /// Operations per second.
    #[must_use]
    pub(crate) fn rate(&self) -> f64 {
        self.window_operations as f64 / self.window.as_secs_f64().max(1e-9)
    }
}

/// Why a run could not start or go on.
#[derive(Debug, Error)]
pub enum RunError {
    /// Connecting or preparing keys failed.
    #[error("{0}")]
    Prepare(String),
    /// The system refused a thread.
    #[error("cannot start a thread: {0}")]
    Thread(std::io::Error),
}

/// A load thread's message to the main thread.
pub enum Event {
    /// Connected and prepared; waits for the start.
    Ready,
    /// The thread ended, possibly with an error.
    Ended(Result<(), String>),
}

/// Runs the job. When it returns, no thread sends any more requests.
///
/// # Errors
/// When a server cannot be reached or the keys cannot be prepared. Errors of single requests
/// are counted, not returned.
pub fn run(job: &Job, observer: &mut dyn Observer) -> Result<Finished, RunError> {
    let team = Arc::new(Team::new(job));
    let mut threads = Vec::new();
    let window = run_threads(job, &team, &mut threads, observer);
    team.cancel();
    let panics = threads.into_iter().filter_map(|thread| thread.join().err()).count();
    match window? {
        _ if panics > 0 => Err(RunError::Prepare("a loader thread panicked".to_owned())),
        window => Ok(window.finish(observer)),
    }
}

fn run_threads<'a>(
    job: &'a Job,
    team: &Arc<Team>,
    threads: &mut Vec<std::thread::JoinHandle<()>>,
    observer: &mut dyn Observer,
) -> Result<Window<'a>, RunError> {
    let plan = &job.plan;
    let shared = Arc::new(Shared {
        plan: job.padded_plan(),
        stop: AtomicBool::new(false),
        issued: AtomicU64::new(0),
        revisions: (0..plan.key_space).map(|_| AtomicI64::new(0)).collect(),
        puts_expected: tokio::sync::watch::channel(None).0,
        recorders: (0..plan.threads).map(|_| Arc::new(Recorder::default())).collect(),
    });
    let (events_in, events) = mpsc::channel();
    let mut starts = Vec::new();
    for number in 0..plan.threads {
        let (start_in, start) = tokio::sync::oneshot::channel();
        starts.push(start_in);
        let shared = shared.clone();
        let team = team.clone();
        let events_in = events_in.clone();
        let thread = std::thread::Builder::new()
            .name(format!("{THREAD_PREFIX}{number}"))
            .spawn(move || {
                let result = worker::run(number, &shared, &team, start, &events_in);
                drop(events_in.send(Event::Ended(result))); // nobody listens after a failure
            })
            .map_err(RunError::Thread)?;
        threads.push(thread);
    }
    drop(events_in);
    wait_ready(&events, job)?;
    job.start_with.iter().for_each(|group| group.wait());
    job.start_at.map(wait_until).transpose().map_err(RunError::Prepare)?;

    // A little ahead, so that all threads begin together.
    let start = Instant::now() + Duration::from_millis(2);
    let deadline = match plan.end {
        End::After(duration) => Some(start + plan.warm_up + duration),
        End::Total(_) => None,
    };
    for start_in in starts {
        let _ = start_in.send(Start { start, deadline }); // a thread that failed has reported it
    }
    let mut window = Window::new(plan, shared.clone(), team.clone(), start);
    match window.watch(&events, &job.servers, deadline, observer) {
        Some(error) => Err(RunError::Prepare(error)),
        None => Ok(window),
    }
}

fn wait_until(unix_seconds: u64) -> Result<(), String> {
    let left = || {
        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
        Duration::from_secs(unix_seconds).checked_sub(now)
    };
    if left().ok_or("--start-at had passed when the preparation ended")? > limits::DURATION_MAX {
        return Err("--start-at is more than 30 days away; it takes seconds since 1970".to_owned());
    }
    while let Some(left) = left() {
        if interrupt::requested() {
            return Err("stopped while waiting for --start-at".to_owned());
        }
        std::thread::sleep(left.min(Duration::from_millis(100)));
    }
    Ok(())
}

fn wait_ready(events: &Receiver<Event>, job: &Job) -> Result<(), RunError> {
    let deadline = Instant::now() + limits::PREPARE_TIMEOUT;
    let mut ready = 0;
    while ready < job.plan.threads {
        proc::check_running(&job.servers).map_err(RunError::Prepare)?;
        if interrupt::requested() {
            return Err(RunError::Prepare("stopped while preparing".to_owned()));
        }
        if Instant::now() > deadline {
            return Err(RunError::Prepare(format!(
                "connections and keys are not ready after {:?}",
                limits::PREPARE_TIMEOUT
            )));
        }
        match events.recv_timeout(Duration::from_millis(100)) {
            Ok(Event::Ready) => ready += 1,
            Ok(Event::Ended(Err(error))) => return Err(RunError::Prepare(error)),
            Ok(Event::Ended(Ok(()))) | Err(RecvTimeoutError::Disconnected) => {
                return Err(RunError::Prepare("a loader thread ended early".to_owned()));
            }
            Err(RecvTimeoutError::Timeout) => {}
        }
    }
    Ok(())
}

/// The measuring window: begins after the warm-up, ends at the deadline or with the last thread.
struct Window<'a> {
    plan: &'a Plan,
    shared: Arc<Shared>,
    team: Arc<Team>,
    begin: Instant,
    began_at: SystemTime,
    begun: bool,

    interval_start: Instant,
    closed: Option<(Duration, u64)>, // length, operations
    total: Metrics,
    interrupted: bool,
}

impl<'a> Window<'a> {
    fn new(plan: &'a Plan, shared: Arc<Shared>, team: Arc<Team>, start: Instant) -> Self {
        let begin = start + plan.warm_up;
        Self {
            plan,
            shared,
            team,
            begin,
            began_at: SystemTime::now(),
            begun: false,

            interval_start: begin,
            closed: None,
            total: Metrics::default(),
            interrupted: false,
        }
    }

    /// Watches until all threads ended; returns the error of one that failed, or of a server.
    fn watch(
        &mut self,
        events: &Receiver<Event>,
        servers: &[u32],
        deadline: Option<Instant>,
        observer: &mut dyn Observer,
    ) -> Option<String> {
        loop {
            match events.recv_timeout(self.pause(deadline)) {
                Ok(Event::Ready | Event::Ended(Ok(()))) | Err(RecvTimeoutError::Timeout) => {}
                Ok(Event::Ended(Err(error))) => {
                    self.shared.stop.store(true, Ordering::Relaxed);
                    return Some(error);
                }
                Err(RecvTimeoutError::Disconnected) => return None,
            }
            if let Err(error) = proc::check_running(servers) {
                return Some(error);
            }
            if interrupt::requested() && !self.interrupted {
                self.interrupted = true;
                self.shared.stop.store(true, Ordering::Relaxed);
            }
            if observer.has_enough() {
                self.shared.stop.store(true, Ordering::Relaxed);
            }
            let now = Instant::now();
            if !self.begun && now >= self.begin {
                self.open(observer);
            }
            if deadline.is_some_and(|deadline| now >= deadline) {
                self.close(now, observer);
            } else if self.begun && now >= self.interval_start + self.plan.interval {
                self.end_interval(now, observer);
            }
            if self.begun && self.closed.is_none() {
                observer.progress(now - self.begin, self.total.operations());
            }
        }
    }

    fn pause(&self, deadline: Option<Instant>) -> Duration {
        let mut next = Instant::now() + Duration::from_millis(100);
        if !self.begun {
            next = next.min(self.begin);
        }
        if self.closed.is_none() {
            next = next.min(self.interval_start + self.plan.interval);
            next = deadline.map_or(next, |deadline| next.min(deadline));
        }
        next.saturating_duration_since(Instant::now())
    }

    fn open(&mut self, observer: &mut dyn Observer) {
        self.begun = true;
        self.began_at = SystemTime::now();
        // Without a warm-up everything since the start counts, however late this thread woke up.
        if !self.plan.warm_up.is_zero() {
            self.shared.recorders.iter().for_each(|recorder| recorder.reset());
            self.begin = Instant::now();
            self.interval_start = self.begin;
        }
        observer.begin();
        self.team.is_measuring.send_replace(true);
    }

    fn end_interval(&mut self, now: Instant, observer: &mut dyn Observer) {
        let measures = recorder::collect(&self.shared.recorders);
        let start = self.interval_start;
        observer.interval(start - self.begin, now - start, &measures);
        self.total.add(&measures);
        self.interval_start = now;
    }

    fn close(&mut self, now: Instant, observer: &mut dyn Observer) {
        if self.closed.is_some() {
            return;
        }
        observer.end();
        self.end_interval(now, observer);
        self.closed = Some((now - self.begin, self.total.operations()));
    }

    fn finish(mut self, observer: &mut dyn Observer) -> Finished {
        if !self.begun {
            self.open(observer);
        }
        let now = Instant::now();
        self.close(now, observer);
        let stragglers = recorder::collect(&self.shared.recorders);
        if stragglers.operations() > 0 {
            observer.interval(
                self.interval_start - self.begin,
                now - self.interval_start,
                &stragglers,
            );
        }
        self.total.add(&stragglers);
        let recorders = self.shared.recorders.iter();
        let mut by_endpoint: Vec<_> = recorders.flat_map(|one| one.take_by_endpoint()).collect();
        // An endpoint without load is reported too.
        if let several @ 2.. = self.plan.endpoints.len() {
            by_endpoint.extend((0..several).map(|index| (index, Metrics::default())));
        }
        by_endpoint.sort_by_key(|(index, _)| *index);
        for (index, metrics) in by_endpoint {
            observer.endpoint(&self.plan.endpoints[index], &metrics);
        }
        let (window, window_operations) = self.closed.unwrap_or_default();
        let unsent = self.total.errors.get(recorder::UNSENT).copied().unwrap_or_default();
        Finished {
            began_at: self.began_at,
            window,
            window_operations,
            measures: self.total,
            unsent,
            interrupted: self.interrupted,
        }
    }
}
