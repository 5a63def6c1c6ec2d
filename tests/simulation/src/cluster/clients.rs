//! Simulated clients. Each sends one request at a time to the member that responded last, and
//! records the response in the history.

use mainstay_engine::StoreError;
use mainstay_engine::message::{Outcome as Told, Request as Asked, Response};
use mainstay_engine::request::HashKv;

use super::network::End;
use super::requests::{ClientRequest, RequestGenerator};
use super::translate;
use super::world::{Event, Requester, World};
use crate::linearizability::history::{Action, Operation, Outcome, Request, Transaction};

/// A client's pending request.
struct Open {
    number: u64,
    wish: ClientRequest,
    sent_us: u64,
    /// Its index in the history, if it is recorded there.
    history_index: Option<usize>,
}

pub(super) struct Client {
    /// The member that it sends to.
    member: u64,
    open: Option<Open>,
    /// It has received a successful response.
    is_served: bool,
}

impl Client {
    pub(super) fn new(member: u64) -> Client {
        Client { member, open: None, is_served: false }
    }

    /// Whether it has received a successful response.
    pub(super) fn is_served(&self) -> bool {
        self.is_served
    }

    pub(super) fn is_waiting(&self) -> bool {
        self.open.is_some()
    }

    pub(super) fn go_to(&mut self, member: u64) {
        self.member = member;
    }
}

impl World {
    /// A client draws its next request.
    pub(super) fn think(&mut self, client: usize) {
        // No new requests while the cluster heals.
        if self.healing || self.clients[client].open.is_some() {
            return;
        }
        if self.random.chance(8) {
            self.choose_member(client);
        }
        let wish = self.wishes().draw();
        self.wish(client, wish);
    }

    /// A client sends a request to its current member.
    pub(super) fn wish(&mut self, client: usize, wish: ClientRequest) {
        self.next_number += 1;
        let number = self.next_number;
        let history_index = match &wish {
            ClientRequest::Plain { request, .. } => Some(self.note(client, request.clone())),
            ClientRequest::Other(_) => None,
        };
        if let ClientRequest::Other(Asked::LeaseRevoke { id }) = &wish {
            self.truth.revokes.entry(*id).or_insert(self.now_us);
        }
        self.clients[client].open =
            Some(Open { number, wish, sent_us: self.now_us, history_index });
        let member = self.clients[client].member;
        let way = (End::Clients, End::Member(member));
        for delay_us in self.network.send(way, &mut self.random, &mut self.faults) {
            self.at(delay_us, Event::Ask { member, client, number });
        }
        self.at(self.swarm.timeout_us, Event::Timeout { client, number });
    }

    fn note(&mut self, client: usize, request: Request) -> usize {
        let (client, invoked) = (client as u64 + 1, self.now_us);
        let outcome = Outcome::Unknown;
        self.history.operations.push(Operation { client, invoked, request, outcome });
        self.history.operations.len() - 1
    }

    pub(super) fn wishes(&mut self) -> RequestGenerator<'_> {
        self.next_value += 100;
        RequestGenerator {
            random: &mut self.random,
            swarm: &self.swarm,
            committed: self.truth.model.revision,
            compacted: self.truth.model.compacted,
            number: self.next_value,
            newest_lease: &mut self.newest_lease,
        }
    }

    fn choose_member(&mut self, client: usize) {
        let reachable = self.operators_members();
        self.clients[client].member = reachable[self.random.below(reachable.len())];
    }

    /// A request reaches a member.
    pub(super) fn asked(&mut self, member: u64, client: usize, number: u64) {
        let Some(open) = self.clients.get(client).and_then(|client| client.open.as_ref()) else {
            return;
        };
        if open.number != number {
            return;
        }
        let mut requested = open.wish.asked();
        let plain = matches!(open.wish, ClientRequest::Plain { .. });
        let Some(cores) = self.cores(member) else {
            // The member is down: the connection is refused.
            return self.hang_up(client, number);
        };
        if let Asked::Range(range) = &mut requested {
            range.serializable |= self.bug == Some(super::Bug::StaleRead);
            let follower = self.members[&member].leads() != Some(true);
            self.report.read_at_followers += usize::from(follower && plain);
        }
        let core = self.random.below(cores);
        self.ask(member, core, requested, Requester::Client { client, number });
    }

    /// Sends a member's response to a client.
    pub(super) fn send_response(&mut self, member: u64, asker: (usize, u64), told: Told) {
        let (client, number) = asker;
        let way = (End::Member(member), End::Clients);
        if let Some(delay_us) =
            self.network.send(way, &mut self.random, &mut self.faults).into_iter().next()
        {
            self.at(delay_us, Event::Answered { client, number, told: Box::new(told) });
        }
    }

    fn waits(&self, client: usize, number: u64) -> bool {
        let open = self.clients.get(client).and_then(|client| client.open.as_ref());
        open.is_some_and(|open| open.number == number)
    }

    /// A client's connection broke with a request in flight.
    pub(super) fn hang_up(&mut self, client: usize, number: u64) {
        if self.waits(client, number) && self.random.chance(70) {
            self.clients[client].open = None;
            self.choose_member(client);
            self.think_later(client);
        }
    }

    pub(super) fn impatient(&mut self, client: usize, number: u64) {
        if self.waits(client, number) {
            self.faults.impatient += 1;
            self.clients[client].open = None;
            self.choose_member(client);
            self.think_later(client);
        }
    }

    fn think_later(&mut self, client: usize) {
        let delay_us = 1 + self.random.below(self.swarm.think_us) as u64;
        self.at(delay_us, Event::Think { client });
    }

    /// A response reaches a client.
    pub(super) fn answered(&mut self, client: usize, number: u64, reported: Told) {
        if !self.waits(client, number) {
            return;
        }
        let open = self.clients[client].open.take();
        let Some(Open { wish, sent_us, history_index, .. }) = open else { return };
        let failed = reported.is_err();
        self.clients[client].is_served |= !failed;
        match (wish, reported) {
            (ClientRequest::Plain { request, previous }, Ok(result)) => {
                let response = translate::response(&result, previous)
                    .unwrap_or_else(|| panic!("{result:?} to {request:?}"));
                let returned = self.now_us;
                let history_index = history_index.expect("it is part of the history");
                self.history.operations[history_index].outcome =
                    Outcome::Answered { returned, response };
            }
            (ClientRequest::Plain { request, .. }, Err(error)) => {
                assert!(explained(&error), "{request:?} is refused: {error}");
                if nothing_was_done(&error) {
                    let history_index = history_index.expect("it is part of the history");
                    self.history.operations[history_index].outcome = Outcome::Refused;
                }
            }
            (ClientRequest::Other(requested), Ok(result)) => {
                self.check_unrecorded(&requested, result, sent_us)
            }
            (ClientRequest::Other(requested), Err(error)) => {
                assert!(explained(&error), "{requested:?} is refused: {error}");
            }
        }
        // After an error, usually switch to another member.
        if failed && self.random.chance(60) {
            self.choose_member(client);
        }
        self.think_later(client);
    }

    fn check_unrecorded(&mut self, requested: &Asked, response: Response, sent_us: u64) {
        match (requested, response) {
            (
                Asked::LeaseGrant { id, ttl, .. },
                Response::LeaseGranted { id: got, ttl: granted },
            ) => {
                // The minimum TTL covers an election.
                assert!(*id == got && *ttl <= granted, "lease {id} of {ttl} s has {granted} s");
                assert!(self.truth.model.leases_ever.contains(id), "granted, and not committed");
            }
            (Asked::LeaseKeepAlive { id }, Response::TimeToLive(ttl)) => {
                self.truth.renewed(*id, sent_us, ttl, self.swarm.drift_ppm as u64);
            }
            (Asked::LeaseTimeToLive { id, .. }, Response::LeaseStatus(status)) => {
                assert_eq!(status.id, *id);
                // A new leader extends leases by the election timeout.
                assert!(status.remaining_ttl <= status.granted_ttl + 2, "{status:?}");
            }
            (Asked::LeaseRevoke { .. } | Asked::Compact { .. }, Response::Revision(revision)) => {
                assert!(revision <= self.truth.model.revision, "a revision that never was");
            }
            (Asked::HashKv { .. }, Response::HashKv(hash)) => self.check_hash(&hash),
            (Asked::Confirm | Asked::MoveLeader { .. }, Response::Done) => {}
            (Asked::ChangeMember(_), Response::Members(_)) => {}
            (requested, response) => panic!("{response:?} to {requested:?}"),
        }
    }

    /// Members with the same compaction revision have the same hash at a revision.
    fn check_hash(&mut self, hash: &HashKv) {
        assert!(hash.revision <= self.truth.model.revision, "a hash of what never was");
        let known = self.hashes.entry(hash.revision).or_insert(hash.hash);
        self.report.hashes += 1;
        assert_eq!(*known, hash.hash, "two hashes of revision {}", hash.revision);
    }

    /// Counts the outcomes and adds the lease expiries at the end of the history.
    pub(super) fn count_outcomes(&mut self) {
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
            let transaction = Transaction::of(Action::EndLease(end.id));
            self.history.operations.push(Operation {
                client: 0,
                invoked: end.since_us,
                request: Request::Transact(transaction),
                outcome: Outcome::Unknown,
            });
        }
    }
}

/// Errors that a valid request may get.
fn explained(error: &StoreError) -> bool {
    nothing_was_done(error)
        || matches!(
            error,
            StoreError::LeaderChanged | StoreError::TimedOut | StoreError::TransferTimedOut
        )
}

/// Whether an error guarantees that the request had and will have no effect.
fn nothing_was_done(error: &StoreError) -> bool {
    matches!(
        error,
        StoreError::Compacted { .. }
            | StoreError::FutureRevision { .. }
            | StoreError::LeaseNotFound(_)
            | StoreError::LeaseExists(_)
            | StoreError::NoSpace
            | StoreError::TooManyRequests
            | StoreError::NoLeader
            | StoreError::NotLeader
            | StoreError::RefusedByLearner
            | StoreError::MemberRemoved
            | StoreError::MemberNotFound(_)
            | StoreError::MemberExists(_)
            | StoreError::MemberNotLearner(_)
            | StoreError::LearnerNotReady(_)
            | StoreError::TooManyLearners
            | StoreError::NotEnoughStartedMembers
            | StoreError::UnhealthyCluster
            | StoreError::BadTransferee(_)
    )
}
