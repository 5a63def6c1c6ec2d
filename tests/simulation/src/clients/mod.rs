//! Simulated clients. Each sends one request at a time to the member that responded last. They are
//! slow, except during the bursts that accompany faults and snapshots.

mod recorded;
mod requests;
pub(crate) mod translate;
pub(crate) mod watchers;

pub(crate) use requests::numbered_key;

use mainstay_engine::message::{Outcome as EngineOutcome, Request as EngineRequest};

use crate::checks::responses::had_no_effect;
use crate::linearizability::history::{
    Action, Keys, Operation, Outcome, Read, Request, Transaction,
};
use crate::world::{End, Event, Requester, World};
use recorded::{ClientRequest, RequestGenerator};
use requests::{BULK_AT_ONCE, Requests};

/// A client's pending request.
struct Open {
    number: u64,
    request: ClientRequest,
    /// Its index in the history, if it is recorded there.
    history_index: Option<usize>,
}

#[derive(Default)]
struct Client {
    /// The member that it sends to.
    member: u64,
    open: Option<Open>,
    /// It has received a successful response.
    is_served: bool,
    /// Counts the times that its next request was scheduled.
    turn: u64,
}

#[derive(Default)]
pub(crate) struct Clients {
    all: Vec<Client>,
    next_number: u64,
    /// Makes values differ.
    next_value: u64,
    newest_lease: i64,
    /// Requests that are left of the current burst.
    burst: usize,
    /// Keys of the bulk that have been sent.
    bulk: usize,
    /// Requests that have reached a running member.
    pub(crate) submitted: usize,
    /// The clients are those of the final requests.
    are_final: bool,
}

impl Clients {
    pub(crate) fn next_number(&mut self) -> u64 {
        self.next_number += 1;
        self.next_number
    }

    fn open(&self, client: usize, number: u64) -> Option<&Open> {
        self.all.get(client)?.open.as_ref().filter(|open| open.number == number)
    }
}

impl World {
    pub(crate) fn begin_clients(&mut self, voters: &[u64]) {
        for client in 0..self.swarm.clients {
            let member = self.random.pick(voters);
            self.clients.all.push(Client { member, ..Client::default() });
            self.think_within(2_000_000, client);
        }
    }

    /// Makes the clients send about so many requests in quick succession.
    pub(crate) fn begin_burst(&mut self, requests: usize) {
        if !self.has_faults() {
            return;
        }
        self.clients.burst = self.clients.burst.max(requests);
        for _ in 0..requests.min(self.clients.all.len()) {
            let client = self.random.below(self.clients.all.len());
            self.think_within(self.swarm.burst_think_us, client);
        }
    }

    /// Ends the pauses of all clients.
    pub(crate) fn wake_clients(&mut self) {
        (0..self.clients.all.len()).for_each(|client| self.think_later(client));
    }

    /// A client draws its next request.
    pub(crate) fn think(&mut self, client: usize, turn: u64) {
        // No new requests while the cluster heals.
        let is_due = |client: &Client| client.open.is_none() && client.turn == turn;
        if self.healing || !is_due(&self.clients.all[client]) {
            return;
        }
        if self.random.chance(8) {
            self.choose_member(client);
        }
        self.clients.burst = self.clients.burst.saturating_sub(1);
        let request = self.draw_request();
        self.send_request(client, request);
    }

    fn draw_request(&mut self) -> ClientRequest {
        if self.swarm.is_recorded {
            return self.recorded_requests().draw();
        }
        let from = self.clients.bulk;
        let to = (self.clients.bulk + BULK_AT_ONCE).min(self.swarm.bulk);
        if from < to && self.leader().is_some() {
            self.clients.bulk = to;
            return ClientRequest::Other(self.requests().bulk(from, to));
        }
        ClientRequest::Other(self.requests().draw())
    }

    fn requests(&mut self) -> Requests<'_> {
        self.clients.next_value += 100;
        Requests {
            random: &mut self.random,
            swarm: &self.swarm,
            committed: self.truth.model.revision,
            compacted: self.truth.model.compacted,
            number: self.clients.next_value,
        }
    }

    fn recorded_requests(&mut self) -> RequestGenerator<'_> {
        self.clients.next_value += 100;
        RequestGenerator {
            random: &mut self.random,
            swarm: &self.swarm,
            committed: self.truth.model.revision,
            compacted: self.truth.model.compacted,
            number: self.clients.next_value,
            newest_lease: &mut self.clients.newest_lease,
        }
    }

    /// A client sends a request to its current member.
    fn send_request(&mut self, client: usize, request: ClientRequest) {
        let number = self.clients.next_number();
        let history_index = match &request {
            ClientRequest::Recorded { request, .. } => Some(self.record(client, request.clone())),
            ClientRequest::Other(_) => None,
        };
        self.clients.all[client].open = Some(Open { number, request, history_index });
        let member = self.clients.all[client].member;
        let way = (End::Clients, End::Member(member));
        for delay_us in self.network.send(way, &mut self.random, &mut self.faults) {
            self.at(delay_us, Event::Request { member, client, number });
        }
        self.at(self.swarm.timeout_us, Event::Timeout { client, number });
    }

    fn record(&mut self, client: usize, request: Request) -> usize {
        let client = client as u64 + 1;
        let invoked = self.now_us();
        let outcome = Outcome::Unknown;
        self.history.operations.push(Operation { client, invoked, request, outcome });
        self.history.operations.len() - 1
    }

    fn choose_member(&mut self, client: usize) {
        self.clients.all[client].member = self.random.pick(&self.known_members());
    }

    /// A request reaches a member.
    pub(crate) fn arrive(&mut self, member: u64, client: usize, number: u64) {
        let Some(open) = self.clients.open(client, number) else { return };
        let request = open.request.to_engine();
        let Some(cores) = self.cores(member) else {
            // The connection is refused.
            return self.hang_up(client, number);
        };
        let is_follower = self.shared(member).is_some_and(|shared| !shared.is_leader());
        let is_read = matches!(request, EngineRequest::Range(_));
        self.report.read_at_followers += usize::from(is_follower && is_read);
        self.clients.submitted += 1;
        let core = self.random.below(cores);
        self.submit(member, core, request, Requester::Client { client, number });
    }

    pub(crate) fn send_response(
        &mut self,
        member: u64,
        client: usize,
        number: u64,
        outcome: EngineOutcome,
    ) {
        let way = (End::Member(member), End::Clients);
        if let Some(delay_us) = self.network.send(way, &mut self.random, &mut self.faults).pop() {
            self.at(delay_us, Event::Response { client, number, outcome: Box::new(outcome) });
        }
    }

    /// A client's connection broke with a request in flight.
    pub(crate) fn hang_up(&mut self, client: usize, number: u64) {
        if self.clients.open(client, number).is_some() && self.random.chance(70) {
            self.give_up(client);
        }
    }

    pub(crate) fn time_out(&mut self, client: usize, number: u64) {
        if self.clients.open(client, number).is_some() {
            self.faults.impatient += 1;
            self.give_up(client);
        }
    }

    fn give_up(&mut self, client: usize) {
        self.clients.all[client].open = None;
        self.choose_member(client);
        self.think_later(client);
    }

    fn think_later(&mut self, client: usize) {
        let is_burst = self.clients.burst > 0;
        let most_us = if is_burst { self.swarm.burst_think_us } else { self.swarm.think_us };
        self.think_within(most_us, client);
    }

    /// Schedules a client's next request, instead of one that was scheduled before.
    fn think_within(&mut self, most_us: usize, client: usize) {
        self.clients.all[client].turn += 1;
        self.within_us(most_us, Event::Think { client, turn: self.clients.all[client].turn });
    }

    /// A response reaches a client. It was checked when it left the member.
    pub(crate) fn respond(&mut self, client: usize, number: u64, outcome: EngineOutcome) {
        if self.clients.open(client, number).is_none() {
            return;
        }
        let open = self.clients.all[client].open.take().expect("just seen");
        self.clients.all[client].is_served |= outcome.is_ok();
        if let (ClientRequest::Recorded { request, previous }, Some(index)) =
            (open.request, open.history_index)
        {
            self.history.operations[index].outcome = match &outcome {
                Ok(response) => {
                    let response = translate::response(response, previous)
                        .unwrap_or_else(|| panic!("{response:?} to {request:?}"));
                    Outcome::Answered { returned: self.now_us(), response }
                }
                Err(error) if had_no_effect(error) => Outcome::Refused,
                Err(_) => Outcome::Unknown,
            };
        }
        // After an error, usually switch to another member.
        if outcome.is_err() && self.random.chance(60) {
            self.choose_member(client);
        }
        self.think_later(client);
    }

    /// Sends a write and a read to each member. Returns whether all have succeeded.
    pub(crate) fn probe_members(&mut self, members: &[u64]) -> bool {
        if !std::mem::replace(&mut self.clients.are_final, true) {
            self.clients.all = (0..2 * members.len()).map(|_| Client::default()).collect();
        }
        for client in 0..self.clients.all.len() {
            let Client { open: None, is_served: false, .. } = self.clients.all[client] else {
                continue;
            };
            self.clients.all[client].member = members[client / 2 % members.len()];
            let key = format!("last-{client}").into();
            let value = "v".into();
            let request = match client % 2 {
                0 => Request::Transact(Transaction::of(Action::Put { key, value, lease: 0 })),
                _ => Request::Read(Read::of(Keys::all())),
            };
            self.send_request(client, ClientRequest::Recorded { request, previous: true });
        }
        self.clients.all.iter().all(|client| client.is_served)
    }

    /// Counts the outcomes and adds the lease expiries at the end of the history.
    pub(crate) fn count_outcomes(&mut self) {
        for operation in &self.history.operations {
            match operation.outcome {
                Outcome::Answered { .. } => self.report.answered += 1,
                Outcome::Refused => self.report.refused += 1,
                Outcome::Unknown => self.report.unknown += 1,
            }
        }
        self.report.operations += self.history.operations.len();
        // An expiry has no client and no response.
        for end in &self.truth.ended {
            self.history.operations.push(Operation {
                client: 0,
                invoked: end.since_us,
                request: Request::Transact(Transaction::of(Action::EndLease(end.id))),
                outcome: Outcome::Unknown,
            });
        }
    }
}
