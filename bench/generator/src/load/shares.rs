//! How a plan's rate is divided. Each endpoint gets an equal share on a schedule of its own, so the
//! clients of a fast member never take over the requests of a slow one.

use super::pacer::Schedule;
use super::run::{Kind, Plan};
use std::collections::BTreeSet;

/// Connections go to the threads and to the endpoints in turn, and a thread's clients to its
/// connections in turn.
#[derive(Clone, Copy, Debug)]
pub(super) struct Shares {
    threads: usize,
    /// The connections that have clients.
    connections: usize,
    /// The endpoints that have such connections.
    pub(super) endpoints: usize,
}

impl Shares {
    pub(super) fn of(plan: &Plan) -> Self {
        let (threads, connections) = match plan.kind {
            // The first thread writes, on one connection to each endpoint.
            Kind::Watch { .. } => (1, plan.endpoints.len()),
            _ => (plan.threads, plan.connections),
        };
        let connections = connections.min(plan.clients).max(1);
        Self { threads, connections, endpoints: plan.endpoints.len().clamp(1, connections) }
    }

    /// The index of a client's endpoint.
    pub(super) fn endpoint_of(self, client: usize) -> usize {
        let thread = client % self.threads;
        let position = client / self.threads;
        let of_thread = (self.connections - thread).div_ceil(self.threads);
        (thread + position % of_thread * self.threads) % self.endpoints
    }

    /// The slots of `thread` at `endpoint`, if it has clients there.
    pub(super) fn schedule(self, rate: f64, thread: usize, endpoint: usize) -> Option<Schedule> {
        let connections = (endpoint..self.connections).step_by(self.endpoints).take(self.threads);
        let senders: BTreeSet<_> =
            connections.map(|connection| connection % self.threads).collect();
        let rank = senders.iter().position(|sender| *sender == thread)?;
        let first = endpoint + rank * self.endpoints;
        let step = senders.len() * self.endpoints;
        Some(Schedule { rate, thread: first as u64, threads: step as u64 })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_slot_has_one_sender_and_the_endpoints_take_turns() {
        for connections in 1..10 {
            for (threads, endpoints) in (1..=connections)
                .flat_map(|threads| (1..=connections).map(move |count| (threads, count)))
            {
                let shares = Shares { threads, connections, endpoints };
                let senders: BTreeSet<_> = (0..connections + 5)
                    .map(|client| (client % threads, shares.endpoint_of(client)))
                    .collect();
                for slot in 0..200 {
                    let owners = senders.iter().filter(|(thread, endpoint)| {
                        let schedule = shares.schedule(1.0, *thread, *endpoint).unwrap();
                        slot as u64 % schedule.threads == schedule.thread
                    });
                    let owners: Vec<_> = owners.map(|(_, endpoint)| *endpoint).collect();
                    assert_eq!(owners, [slot % endpoints], "{shares:?}");
                }
            }
        }
    }
}
