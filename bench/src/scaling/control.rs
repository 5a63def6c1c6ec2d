//! The control of `scaling`: separate servers with one executor each, which divide the same clients.
//!
//! They share nothing but the machine, so they show what its further CPUs can give beside the load generator.

use crate::compare::measure::{self, Measured, Request};
use mainstay_generator::load::job::{Job, StartGroup};
use mainstay_generator::load::run::Plan;
use mainstay_generator::servers::server::ScratchDirectory;
use mainstay_generator::servers::testbed::Testbed;

/// Runs `job` on this many servers at once.
pub(super) fn measure(
    request: &Request<'_>,
    job: &Job,
    servers: usize,
) -> Result<Vec<Measured>, String> {
    let group = StartGroup::of(servers);
    let run = |number: usize| {
        let parent = ScratchDirectory::create(request.parent, &format!("separate-{number}"))?;
        let plan = share(&job.plan, number, servers);
        let job = Job { plan, start_with: Some(group.clone()), ..job.clone() };
        measure::measure(&Testbed::plain(parent.path(), 1), request, &job)
    };
    let run = &|number| run(number).inspect_err(|_| group.cancel());
    std::thread::scope(|threads| {
        let running = Vec::from_iter((0..servers).map(|number| threads.spawn(move || run(number))));
        let join = |thread: std::thread::ScopedJoinHandle<'_, _>| {
            thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        };
        running.into_iter().map(join).collect()
    })
}

/// One server's part of a load. It keeps all objects and watchers, so that an operation is the same work.
fn share(plan: &Plan, number: usize, servers: usize) -> Plan {
    let part = |all: usize| ((all + number) / servers).max(1);
    Plan {
        clients: part(plan.clients),
        connections: part(plan.connections),
        threads: part(plan.threads),
        rate: plan.rate.map(|rate| rate / servers as f64),
        ..plan.clone()
    }
}
