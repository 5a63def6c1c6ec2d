//! Sends writes at a fixed interval, round-robin over the reachable members and regardless of
//! earlier results. Availability is thus measured independently of any client timeout.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use bytes::BytesMut;

use super::grpc::{Channel, Endpoint, Method};
use super::recorder::Metrics;
use super::template::{self, KeyShape, Template};
use crate::limits;
use crate::result::endpoints::ByEndpoint;

/// Keys that the probes write, in turn.
const KEYS: u64 = 1000;
const VALUE: [u8; 128] = [b'v'; 128];

/// An acknowledged write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ack {
    /// When it was sent.
    pub sent: Instant,
    /// When it was acknowledged.
    pub answered: Instant,
}

/// The results of the writes.
#[derive(Clone, Debug, Default)]
pub struct ProbeResults {
    /// The acknowledged writes, in order of acknowledgement.
    pub answers: Vec<Ack>,
    /// The time and kind of each failure.
    pub failures: Vec<(Instant, String)>,
}

/// A running prober.
pub struct Prober {
    results: Arc<Mutex<ProbeResults>>,
    stop: Arc<AtomicBool>,
    thread: std::thread::JoinHandle<Result<ByEndpoint, String>>,
}

impl Prober {
    /// Begins to write.
    ///
    /// # Errors
    /// When the system refuses a thread.
    pub fn start(
        endpoints: Vec<Endpoint>,
        every: Duration,
        timeout: Duration,
    ) -> Result<Self, String> {
        let results = Arc::new(Mutex::default());
        let stop = Arc::new(AtomicBool::new(false));
        let thread_results = results.clone();
        let thread_stop = stop.clone();
        let thread = std::thread::Builder::new()
            .name("prober".to_owned())
            .spawn(move || run(&endpoints, every, timeout, &thread_results, &thread_stop))
            .map_err(|error| format!("cannot start a thread: {error}"))?;
        Ok(Self { results, stop, thread })
    }

    /// Takes the results since the last call.
    #[must_use]
    pub fn take(&self) -> ProbeResults {
        std::mem::take(&mut self.results.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// When the first write sent after `moment` was acknowledged. Keeps the results.
    #[must_use]
    pub fn acknowledged_since(&self, moment: Instant) -> Option<Instant> {
        let results = self.results.lock().unwrap_or_else(PoisonError::into_inner);
        let after = results.answers.iter().filter(|ack| ack.sent > moment);
        after.map(|ack| ack.answered).min()
    }

    /// Stops the prober, and returns what became of all its writes.
    pub fn finish(self) -> Result<ByEndpoint, String> {
        self.stop.store(true, Ordering::Relaxed);
        self.thread.join().unwrap_or_else(|_| Err("the prober panicked".to_owned()))
    }
}

fn run(
    endpoints: &[Endpoint],
    every: Duration,
    timeout: Duration,
    results: &Arc<Mutex<ProbeResults>>,
    stop: &Arc<AtomicBool>,
) -> Result<ByEndpoint, String> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| format!("cannot start an event loop: {error}"))?;
    let local = tokio::task::LocalSet::new();
    local.block_on(&runtime, async {
        let mut lanes = Vec::new();
        for endpoint in endpoints {
            let channel = Channel::open(endpoint).await.map_err(|error| error.to_string())?;
            lanes.push(Rc::new(Lane {
                channel,
                broken: Cell::new(false),
                in_flight: Cell::new(0),
                metrics: RefCell::default(),
            }));
        }
        let template = Rc::new(template::put(&KeyShape::new("/mainstay-bench/", KEYS), &VALUE));
        let state = Rc::new(State { template, results: results.clone() });
        let mut ticks = tokio::time::interval(every);
        ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
        let mut number = 0u64;
        while !stop.load(Ordering::Relaxed) {
            ticks.tick().await;
            let (before, after) = lanes.split_at(number as usize % lanes.len());
            let is_usable =
                |lane: &Lane| !lane.broken.get() && lane.in_flight.get() < limits::PROBES_MAX;
            // A member that misses its turn has failed. Another is probed, to time the gap as finely.
            if !is_usable(&after[0]) {
                after[0].metrics.borrow_mut().failure("unreachable");
            }
            if let Some(lane) = after.iter().chain(before).find(|lane| is_usable(lane)) {
                tokio::task::spawn_local(probe(lane.clone(), state.clone(), number, timeout));
            }
            number += 1;
        }
        // Each write ends within its timeout.
        while lanes.iter().any(|lane| lane.in_flight.get() > 0) {
            tokio::time::sleep(limits::STATUS_PAUSE).await;
        }
        let mut by_endpoint = ByEndpoint::default();
        for (endpoint, lane) in endpoints.iter().zip(lanes) {
            by_endpoint.record(endpoint.authority(), &lane.metrics.borrow());
        }
        Ok(by_endpoint)
    })
}

/// A member, and whether it can be reached.
struct Lane {
    channel: Channel,
    broken: Cell<bool>,
    in_flight: Cell<usize>,
    metrics: RefCell<Metrics>,
}

struct State {
    template: Rc<Template>,
    results: Arc<Mutex<ProbeResults>>,
}

async fn probe(lane: Rc<Lane>, state: Rc<State>, number: u64, timeout: Duration) {
    thread_local!(static BUFFER: RefCell<BytesMut> = RefCell::new(BytesMut::new()));
    let frame = BUFFER
        .with(|buffer| state.template.render(number % KEYS, number, 0, &mut buffer.borrow_mut()));
    lane.in_flight.set(lane.in_flight.get() + 1);
    let sent = Instant::now();
    let generation = lane.channel.link().generation();
    let result = lane.channel.unary(Method::Put, frame, timeout).await;
    let now = Instant::now();
    lane.in_flight.set(lane.in_flight.get() - 1);
    {
        let mut results = state.results.lock().unwrap_or_else(PoisonError::into_inner);
        match &result {
            Ok(_) => results.answers.push(Ack { sent, answered: now }),
            Err(error) => results.failures.push((now, error.to_string())),
        }
    }
    match &result {
        Ok(_) => lane.metrics.borrow_mut().success(now - sent),
        Err(error) => lane.metrics.borrow_mut().failure(&error.to_string()),
    }
    if result.is_err_and(|error| error.breaks_connection()) && !lane.broken.replace(true) {
        // Reconnect until the member is back.
        let mut results = generation;
        while lane.channel.link().generation() == generation {
            lane.channel.link().recover(results).await;
            results = lane.channel.link().generation();
        }
        lane.broken.set(false);
    }
}

/// The longest time without an acknowledgement after `from`. It starts at the last acknowledgement
/// before `from`, or at `from` if there is none.
#[must_use]
pub fn longest_gap(responses: &[Instant], from: Instant) -> Duration {
    let before = responses.iter().copied().filter(|at| *at <= from).max().unwrap_or(from);
    let mut sorted: Vec<Instant> = responses.iter().copied().filter(|at| *at > from).collect();
    sorted.push(before);
    sorted.sort_unstable();
    sorted.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or_default()
}

/// Counts the failures by kind.
#[must_use]
pub fn count(failures: &[(Instant, String)]) -> BTreeMap<String, u64> {
    let mut counts = BTreeMap::new();
    for (_, kind) in failures {
        *counts.entry(kind.clone()).or_default() += 1;
    }
    counts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_gap_spans_from_the_last_answer_before_to_the_next_one() {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let responses = [0, 500, 505, 510, 1700, 1705, 1800].map(at);
        for (from, expected_ms) in [(512, 1190), (510, 1190), (1702, 95), (1, 1190), (508, 1190)] {
            let expected = Duration::from_millis(expected_ms);
            assert_eq!(longest_gap(&responses, at(from)), expected, "{from}");
        }
        // No acknowledgement precedes `from`.
        assert_eq!(longest_gap(&responses[4..], at(520)), Duration::from_millis(1180));
    }
}
