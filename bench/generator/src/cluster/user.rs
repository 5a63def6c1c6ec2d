//! The user beside real controllers: takes all Deployments through each phase, waits for their pods,
//! and measures what that cost.

use super::backend::Backend;
use super::kubelets::Kubelets;
use super::layout::Object;
use super::phases::{LoadPhase, Plan, Step};
use super::pod_events::{PodEvent, Watcher};
use super::progress::Progress;
use super::request::{Edit, POD_STARTUP, Request};
use super::result::PhaseResult;
use super::servers::FaultInjector;
use super::simulation::Simulation;
use super::window::sleep_until;
use crate::load::recorder::Metrics;
use crate::result::cost::CostMeter;
use crate::result::figures::Latencies;
use crate::{limits, proc};
use std::cell::RefCell;
use std::rc::Rc;
use std::time::{Duration, Instant};
use tokio::sync::mpsc;

/// How often a phase is checked for its end.
const POLL: Duration = Duration::from_millis(20);
/// How often the servers' memory is read during a phase.
const MEMORY_PERIOD: Duration = Duration::from_millis(250);

struct User<'a, B: Backend> {
    simulation: &'a Rc<Simulation<B>>,
    servers: &'a FaultInjector,
    progress: RefCell<Progress>,
    /// Those of the current phase.
    startups: RefCell<Metrics>,
}

impl<B: Backend> Simulation<B> {
    /// Adds each phase to `results` when it is complete.
    pub(super) async fn run_phases(
        self: &Rc<Self>,
        servers: &FaultInjector,
        results: &mut Vec<PhaseResult>,
    ) -> Result<(), String> {
        let events = self.backend.take_pod_events().ok_or("this API has no controllers")?;
        let (progress, startups) = Default::default();
        let user = User { simulation: self, servers, progress, startups };
        let layout = self.layout();
        let sizes = layout.deployments().map(|one| (one, layout.replicas(one)));
        let mut plan = Plan::new(sizes, layout.pod_rate, self.objects.seed);
        let phases = async {
            for phase in &layout.shape.phases {
                let result = Box::pin(user.measure(*phase, plan.steps(*phase))).await;
                results.push(result.map_err(|error| format!("phase {}: {error}", phase.name()))?);
            }
            Ok(())
        };
        tokio::select! {
            finished = phases => finished,
            () = user.dispatch(events) => Err("the watches of pods have ended".to_owned()),
        }
    }
}

impl<B: Backend> User<'_, B> {
    async fn dispatch(&self, mut events: mpsc::UnboundedReceiver<(Watcher, PodEvent)>) {
        let mut kubelets = Kubelets::default();
        while let Some((watcher, event)) = events.recv().await {
            match watcher {
                Watcher::Kubelet(node) => kubelets.apply(self.simulation, node, event),
                Watcher::User => self.progress.borrow_mut().apply(event, Instant::now(), |since| {
                    self.startups.borrow_mut().success(since.elapsed());
                    self.simulation.recorder.outcome(POD_STARTUP, since, &Ok(()));
                }),
            }
        }
    }

    async fn measure(&self, phase: LoadPhase, steps: Vec<Step>) -> Result<PhaseResult, String> {
        let controllers_cpu = || {
            let started = Some(&self.servers.controllers).filter(|all| !all.is_empty())?;
            Some(proc::sample_all(started).ok()?.cpu)
        };
        let began = Instant::now();
        let first_cpu = controllers_cpu();
        let mut meter = CostMeter::begin(self.servers.cost_source());
        let mut peak = 0;
        let work = async {
            self.submit(phase, steps, began).await?;
            self.await_pods(phase).await
        };
        let sample_memory = async {
            loop {
                peak = meter.sample().max(peak);
                tokio::time::sleep(MEMORY_PERIOD).await;
            }
        };
        tokio::select! {
            finished = work => finished?,
            () = sample_memory => {}
        }
        let seconds = began.elapsed().as_secs_f64();
        let last_cpu = controllers_cpu();
        // As one operation, its costs are the totals.
        let costs = meter.end().costs(1);
        let startups = self.startups.take();
        let server = costs.server.as_ref();
        Ok(PhaseResult {
            phase,
            seconds,
            pods_started: startups.operations(),
            pods_stopped: std::mem::take(&mut self.progress.borrow_mut().stopped),
            pod_startup: Latencies::of(&startups.latencies),
            cpu_seconds: server.map(|server| server.cpu_us_per_operation / 1e6),
            resident_peak_bytes: server
                .filter(|_| peak > 0) // `/metrics` is read only at both ends
                .map(|server| server.resident_bytes.max(peak as f64)),
            written_bytes: costs.written_bytes_per_operation,
            controllers_cpu_seconds: last_cpu
                .zip(first_cpu)
                .map(|(last, first)| last.saturating_sub(first).as_secs_f64()),
        })
    }

    /// Sends the steps one at a time, and none before it is due.
    async fn submit(
        &self,
        phase: LoadPhase,
        steps: Vec<Step>,
        began: Instant,
    ) -> Result<(), String> {
        let simulation = self.simulation;
        let node = self.simulation.any_node();
        for Step { after, deployment, replicas } in steps {
            sleep_until(began + after).await;
            crate::interrupt::check()?;
            let patch = |edit| Request::Patch(deployment, edit, simulation.next_change());
            let request = match phase {
                LoadPhase::Create => Request::Create(Object::Deployment(deployment)),
                LoadPhase::Scale => patch(Edit::Replicas(replicas)),
                LoadPhase::Roll => patch(Edit::Template),
                LoadPhase::Delete => Request::Delete(Object::Deployment(deployment)),
            };
            let sent = simulation.send(&node, request, Instant::now()).await;
            sent.map_err(|error| format!("{}: {error}", request.row().0))?;
            self.progress.borrow_mut().expect(deployment, replicas);
        }
        Ok(())
    }

    async fn await_pods(&self, phase: LoadPhase) -> Result<(), String> {
        let mut changes = 0;
        let mut changed = Instant::now();
        while !self.progress.borrow().is_complete(phase == LoadPhase::Roll) {
            tokio::time::sleep(POLL).await;
            crate::interrupt::check()?;
            let progress = self.progress.borrow();
            if progress.changes != changes {
                changes = progress.changes;
                changed = Instant::now();
            } else if changed.elapsed() > limits::PROGRESS_TIMEOUT {
                let time = limits::PROGRESS_TIMEOUT;
                let obstacle = progress.obstacle();
                return Err(format!("no pod has changed for {time:?}: {obstacle}"));
            }
        }
        Ok(())
    }
}
