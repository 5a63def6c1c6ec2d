//! One measuring window of a simulation: the open-loop schedules, the fault, and the wait for
//! everything that was due.

use super::backend::Backend;
use super::journal::Clock;
use super::layout::Object;
use super::options::Scenario;
use super::recorder::Pending;
use super::request::{Change, List, POD_STARTUP, Request, Row, TOKEN};
use super::result::{Aborted, Fault, Measurement};
use super::servers::FaultInjector;
use super::setup::must_stop;
use super::simulation::{Node, Simulation};
use crate::load::grpc::CallError;
use crate::load::pacer::{Pacer, Schedule};
use crate::load::runtime::within;
use crate::result::cost::{CostMeter, EndedWindow};
use crate::result::endpoints::ByEndpoint;
use crate::result::figures::Latencies;
use crate::servers::settle::settle;
use crate::{interrupt, limits};
use std::ops::Range;
use std::rc::Rc;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

const POLL: Duration = Duration::from_millis(50);

/// The timing of a window.
#[derive(Clone, Copy)]
pub(super) struct WindowPlan {
    pub(super) warm_up: Duration,
    pub(super) duration: Duration,
    pub(super) scenario: Scenario,
    /// How long events may take to arrive after the last request has ended.
    pub(super) drain: Duration,
    /// How long after the window a shard waits for the events of other shards' writes.
    pub(super) linger: Duration,
    /// Time between the compactions that the simulation itself requests; zero for none.
    pub(super) compaction: Duration,
}

/// Something that the cluster does at a constant rate.
#[derive(Clone, Copy)]
enum Activity {
    Leases,
    NodeStatuses,
    PodReplacements,
    SliceUpdates,
    TokenRenewals,
    Compactions,
    Lists(List),
}

/// What an activity does on one node when it is due.
#[derive(Clone, Copy)]
enum Operation {
    Send(Request),
    RenewLease,
    ReplacePod,
    RenewToken,
}

impl Operation {
    fn row(self) -> Row {
        match self {
            Self::Send(request) => request.row(),
            Self::RenewLease => Request::RenewLease.row(),
            Self::ReplacePod => POD_STARTUP,
            Self::RenewToken => TOKEN,
        }
    }
}

/// The tasks that make the load.
type Activities = JoinSet<Result<(), String>>;

impl<B: Backend> Simulation<B> {
    /// Runs the load and fills in what was measured.
    pub(super) async fn measure(
        self: &Rc<Self>,
        plan: WindowPlan,
        servers: &FaultInjector,
        measurement: &mut Measurement,
    ) -> Result<(), String> {
        let start = Instant::now();
        let begin = start + plan.warm_up;
        let end = start + plan.warm_up + plan.duration;
        self.recorder.open(begin..end);
        let is_sharded = self.layout().shard.count > 1;
        let clock = Clock::now();
        self.topics.iter().filter(|_| is_sharded).for_each(|topic| topic.open_journal(clock));
        let mut activities = self.start_activities(start, begin..end, plan.compaction)?;
        if self.layout().cycled_deployments().next().is_some() {
            activities.spawn_local(self.clone().cycle(start, end));
        }
        sleep_until(begin).await;
        let _before_the_window = self.backend.take_read_waits();
        measurement.began_unix_seconds = clock.unix_us(begin) as f64 / 1e6;
        let mut oldest = JoinSet::new();
        if self.layout().shape.has_deployments() && self.layout().shard.is_first() {
            oldest.spawn_local(self.clone().oldest_revision());
        }
        let mut meter = CostMeter::begin(servers.cost_source());
        let mut fault_at = None;
        if plan.scenario != Scenario::Steady && sleep_until(begin + plan.duration / 4).await {
            meter.sample();
            fault_at = Some(Instant::now());
            match plan.scenario {
                Scenario::Relist => self.relist(),
                _ => meter.set_processes(&servers.inject().await?),
            }
        }
        if !sleep_until(end).await {
            self.recorder.shorten(Instant::now());
            activities.abort_all();
            let reason = interrupt::reason();
            measurement.aborted = Some(Aborted { reason, by_server: false });
        }
        let ended = meter.end();
        self.finish_activities(activities).await?;
        if let Some(joined) = oldest.try_join_next()
            && let Ok(oldest) = joined.expect("a search of revisions does not panic")
        {
            let retained = within(limits::SERVER_PROBE_TIMEOUT, self.backend.retains(oldest)).await;
            measurement.compacted = retained.ok().map(|is_retained| !is_retained);
        }
        if is_sharded {
            sleep_until(end + plan.linger).await;
        }
        self.await_events(plan.drain).await;
        self.conclude(end, ended, measurement);
        measurement.fault = fault_at.map(|at| {
            let seconds = |pending: &Pending| Some((pending.all_done(at)? - begin).as_secs_f64());
            Fault {
                at_seconds: (at - begin).as_secs_f64(),
                recovered_seconds: seconds(&self.recorder.reopening),
                in_sync_seconds: seconds(&self.recorder.catching_up),
            }
        });
        Ok(())
    }

    /// Runs the phases with real controllers. The window is the time that they take.
    pub(super) async fn measure_phases(
        self: &Rc<Self>,
        plan: WindowPlan,
        servers: &FaultInjector,
        to_settle: &[u32],
        deadline: Instant,
        measurement: &mut Measurement,
    ) -> Result<(), String> {
        // The controller manager must see heartbeats before the window too.
        let start = Instant::now();
        let never = deadline + limits::DURATION_MAX;
        let mut activities = self.start_activities(start, start..never, Duration::ZERO)?;
        let prepare = async {
            self.await_ready_nodes().await?;
            settle(to_settle).await
        };
        match unless_stopped(Box::pin(prepare), servers, deadline).await {
            Ok(unsettled) => measurement.unsettled = unsettled,
            Err(aborted) => {
                measurement.aborted = Some(aborted);
                return Ok(());
            }
        }
        let _before_the_window = self.backend.take_read_waits();
        let clock = Clock::now();
        self.recorder.open(clock.instant..never);
        measurement.began_unix_seconds = clock.unix_us as f64 / 1e6;
        let meter = CostMeter::begin(servers.cost_source());
        let phases = Box::pin(self.run_phases(servers, &mut measurement.phases));
        measurement.aborted = unless_stopped(phases, servers, deadline).await.err();
        let end = Instant::now();
        let ended = meter.end();
        self.recorder.shorten(end);
        activities.abort_all();
        self.finish_activities(activities).await?;
        self.await_events(plan.drain).await;
        self.conclude(end, ended, measurement);
        if measurement.aborted.is_none()
            && Box::pin(self.backend.has_unready_nodes()).await == Ok(true)
        {
            let reason =
                "the controller manager marked nodes as unreachable, so fewer nodes ran the pods";
            measurement.aborted = Some(Aborted { reason: reason.to_owned(), by_server: true });
        }
        // The intervals are those of a window that never ends.
        (measurement.write_timeline, measurement.watch_timeline) = Default::default();
        let controllers = measurement.phases.iter().filter_map(|one| one.controllers_cpu_seconds);
        let cores = controllers.sum::<f64>() / measurement.window_seconds;
        let others = measurement.costs.other_cores.map(|all| (all - cores).max(0.0));
        measurement.costs.set_other_cores(others);
        Ok(())
    }

    /// Waits until a controller manager has removed the taint that new nodes get.
    async fn await_ready_nodes(&self) -> Result<(), String> {
        let started = Instant::now();
        let failed = |error| format!("cannot list the nodes: {error}");
        while Box::pin(self.backend.has_unready_nodes()).await.map_err(failed)? {
            if started.elapsed() > limits::PROGRESS_TIMEOUT {
                return Err(format!(
                    "nodes are still tainted as not ready or unreachable after {:?}; is kube-controller-manager running?",
                    limits::PROGRESS_TIMEOUT
                ));
            }
            sleep_until(Instant::now() + Duration::from_secs(1)).await;
            interrupt::check()?;
        }
        Ok(())
    }

    /// Starts the periodic activities, which last from `start` to the end of the `window`.
    fn start_activities(
        self: &Rc<Self>,
        start: Instant,
        window: Range<Instant>,
        compaction: Duration,
    ) -> Result<Activities, String> {
        self.is_draining.set(false);
        let mut activities = JoinSet::new();
        for (activity, rate) in self.activities(compaction) {
            // The first operation of a rare activity falls into the window, not into the warm-up.
            let period = Duration::from_secs_f64(1.0 / rate);
            let first =
                window.start + period.min(window.end - window.start).mul_f64(activity.phase());
            let earlier = (first - start).div_duration_f64(period).floor();
            let schedule = Schedule { rate, thread: 0, threads: 1 };
            let pacer = Pacer::new(schedule, first - period.mul_f64(earlier));
            let pacer = pacer.map_err(|error| format!("cannot make a timer: {error}"))?;
            activities.spawn_local(self.clone().perform(activity, pacer, window.end));
        }
        Ok(activities)
    }

    async fn finish_activities(&self, mut activities: Activities) -> Result<(), String> {
        self.is_draining.set(true);
        while let Some(joined) = activities.join_next().await {
            match joined {
                Err(error) if error.is_cancelled() => {}
                joined => joined.expect("an activity does not panic")?,
            }
        }
        Ok(())
    }

    /// Closes the window, which lasted until `end`, and fills in what was recorded.
    fn conclude(&self, end: Instant, ended: EndedWindow, measurement: &mut Measurement) {
        measurement.journals =
            self.topics.iter().filter_map(|topic| topic.close_journal()).collect();

        for renewed in self.nodes.borrow().iter().filter_map(|node| node.renewed.get()) {
            self.recorder.lease_gap(renewed..end.min(Instant::now()));
        }
        measurement.overdue_leases =
            self.nodes.borrow().iter().filter(|node| node.is_overdue.get()).count() as u64;
        let window = self.recorder.close();
        measurement.longest_lease_gap_seconds =
            window.longest_lease_gap.map(|gap| gap.as_secs_f64());
        measurement.window_seconds = window.length().as_secs_f64();
        measurement.rows = window.rows();
        measurement.by_endpoint = ByEndpoint::of(&window.by_endpoint);
        measurement.counts = window.counts;
        measurement.counts.watches_down = self.recorder.disconnected.count();
        if measurement.counts.watches_down > 0
            && measurement.counts.watch_errors > 0
            && let Some(error) = &*self.recorder.last_watch_error.borrow()
        {
            measurement.last_watch_error = Some(error.to_string());
        }
        [measurement.write_timeline, measurement.watch_timeline] = window.timelines();
        measurement.loader_lag_p99_us = Latencies::of(&window.lag.latencies).p99_us;
        measurement.loader_read_lag_p99_us =
            Latencies::of(&self.backend.take_read_waits().latencies).p99_us;
        measurement.costs = ended.costs(measurement.requests());
    }

    /// The oldest revision in the store's history. If it is gone later, the store has compacted.
    async fn oldest_revision(self: Rc<Self>) -> Result<u64, CallError> {
        let mut low = 1;
        let mut high = self.backend.revision().await?;
        while low < high {
            let middle = low.midpoint(high);
            if self.backend.retains(middle).await? { high = middle } else { low = middle + 1 }
        }
        Ok(high)
    }

    /// Each activity with its rate per second. The first shard also does the cluster-wide ones.
    fn activities(&self, compaction: Duration) -> Vec<(Activity, f64)> {
        let shape = &self.layout().shape;
        let nodes = self.nodes.borrow().len() as f64;
        let every = |period: Duration, times: f64| {
            if period.is_zero() { 0.0 } else { times / period.as_secs_f64() }
        };
        let once = if self.layout().shard.is_first() { 1.0 } else { 0.0 };
        let churn = if shape.is_load_test() { 0.0 } else { self.layout().pod_rate };
        let slices = every(shape.endpoint_interval, once * shape.services.min(1) as f64);
        let all = [
            (Activity::Leases, every(shape.lease_interval, nodes)),
            (Activity::NodeStatuses, every(shape.status_interval, nodes)),
            (Activity::PodReplacements, churn),
            (Activity::SliceUpdates, slices),
            (
                Activity::TokenRenewals,
                every(shape.token_interval, nodes * self.layout().slots() as f64),
            ),
            (Activity::Compactions, every(compaction, once)),
            (Activity::Lists(List::PodPage), every(shape.list_interval, once * 10.0)),
            (Activity::Lists(List::Pods), every(shape.list_interval, once)),
            (Activity::Lists(List::Nodes), every(shape.list_interval, once)),
        ];
        all.into_iter().filter(|(_, rate)| *rate > 0.0).collect()
    }

    fn operation(&self, activity: Activity, node: &Node<B>) -> Operation {
        Operation::Send(match activity {
            Activity::PodReplacements => return Operation::ReplacePod,
            Activity::TokenRenewals => return Operation::RenewToken,
            Activity::Leases => return Operation::RenewLease,
            Activity::NodeStatuses => Self::node_status(node),
            Activity::Lists(list) => Request::List(list),
            Activity::Compactions => Request::Compact,
            Activity::SliceUpdates => {
                let serial = self.next_serial();
                let slice = Object::FixedSlice((serial % self.layout().shape.services) as u32);
                Request::Update(slice, Change { serial, leaving: None })
            }
        })
    }

    /// Starts an operation in each slot, whether or not earlier ones have ended, and waits for all.
    async fn perform(
        self: Rc<Self>,
        activity: Activity,
        pacer: Pacer,
        end: Instant,
    ) -> Result<(), String> {
        let mut running = JoinSet::new();
        let dispatch = async {
            let mut turn = (self.recorder.jitter() * self.nodes.borrow().len() as f64) as usize;
            while let Some(due) = pacer.next(Some(end)).await {
                self.recorder.lag(due);
                while let Some(joined) = running.try_join_next() {
                    joined.expect("an operation does not panic");
                }
                turn = (turn + 1) % self.nodes.borrow().len();
                let simulation = self.clone();
                let node = self.nodes.borrow()[turn].clone();
                let operation = self.operation(activity, &node);
                if running.len() >= limits::OPERATIONS_IN_FLIGHT_MAX {
                    self.recorder.failure(operation.row(), due, TOO_MANY);
                    continue;
                }
                running.spawn_local(async move {
                    match operation {
                        Operation::Send(request) => {
                            drop(simulation.send(&node, request, due).await)
                        }
                        Operation::RenewLease => simulation.renew_lease(&node, due, end).await,
                        Operation::ReplacePod => Box::pin(simulation.replace_pod(&node, due)).await,
                        Operation::RenewToken => Box::pin(simulation.renew_token(&node, due)).await,
                    }
                });
            }
        };
        tokio::select! {
            () = dispatch => {}
            failed = pacer.drive() => failed.map_err(|error| format!("timer: {error}"))?,
        }
        running.join_all().await;
        Ok(())
    }

    /// Waits until all watches are open and have the events of all acknowledged writes, and counts
    /// the missing events.
    async fn await_events(&self, timeout: Duration) {
        let mut pending = self.topics();
        let deadline = Instant::now() + timeout;
        loop {
            pending.retain(|topic| !topic.is_delivered());
            let is_done = pending.is_empty() && self.recorder.disconnected.count() == 0;
            if is_done || Instant::now() > deadline || interrupt::requested() {
                break;
            }
            tokio::time::sleep(POLL).await;
        }
        pending.iter().for_each(|topic| topic.fail_undelivered(&self.recorder));
    }
}

pub(super) const TOO_MANY: &str = "not sent: too many earlier requests were still waiting";

impl Activity {
    /// Where in its period the activity falls, so that the heavy ones do not coincide.
    fn phase(self) -> f64 {
        match self {
            Self::Lists(List::Pods) => 0.2,
            Self::Lists(List::Nodes) => 0.7,
            Self::Lists(List::PodPage) => 0.11,
            Self::SliceUpdates => 0.5,
            Self::Compactions => 0.9,
            Self::TokenRenewals => 0.61,
            Self::NodeStatuses => 0.37,
            Self::PodReplacements => 0.23,
            Self::Leases => 0.0,
        }
    }
}

/// Runs `work` until it ends, a started process exits, or the command must stop.
async fn unless_stopped<T>(
    work: impl Future<Output = Result<T, String>>,
    servers: &FaultInjector,
    deadline: Instant,
) -> Result<T, Aborted> {
    tokio::select! {
        biased;
        Some(reason) = servers.exit() => Err(Aborted { reason, by_server: true }),
        reason = must_stop(deadline) => Err(Aborted { reason, by_server: false }),
        result = work => result.map_err(|reason| Aborted { reason, by_server: !interrupt::requested() }),
    }
}

/// Returns false if a signal ended the wait.
pub(super) async fn sleep_until(at: Instant) -> bool {
    while !interrupt::requested() && Instant::now() < at {
        tokio::time::sleep_until(at.min(Instant::now() + POLL).into()).await;
    }
    !interrupt::requested()
}
