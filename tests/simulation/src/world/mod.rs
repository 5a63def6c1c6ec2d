//! The simulated cluster: members, clients and time, driven by one event queue.

mod ending;
mod forwards;
mod lifecycle;
mod liveness;
mod member;
mod nemesis;
mod network;
mod notices;
mod slow_link;

use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::task::Waker;

use mainstay_engine::driver::simulated::{JobKind, use_small_thresholds};
use mainstay_engine::message::Outcome;
use mainstay_engine::peer::PeerMessage;

use crate::checks::responses::Ledger;
use crate::checks::truth::Truth;
use crate::clients::Clients;
use crate::clients::watchers::Watcher;
use crate::cluster::{Faults, Report};
use crate::drills::operator::Operator;
use crate::linearizability::History;
use crate::planted::Plant;
use crate::random::Random;
use crate::swarm::Swarm;
use forwards::Forwards;
pub(crate) use lifecycle::Ending;
pub(crate) use member::{Member, PendingRequest, Requester};
pub(crate) use network::End;
use network::Network;
use slow_link::SlowLink;

/// Identifies one run of a member's process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Life {
    pub(crate) member: u64,
    pub(crate) life: u32,
}

/// A scheduled event.
pub(crate) enum Event {
    /// A task that was woken runs.
    Task(Life, u64),
    Alarm(Life, Waker),
    /// A disk operation or a computation completes.
    Job(Life, u64, JobKind),
    Start {
        member: u64,
    },
    Deliver {
        from: Life,
        to: u64,
        message: Box<PeerMessage>,
    },
    /// A member writes to a link with a limited bandwidth.
    Write {
        way: (u64, u64),
    },
    /// Such a link carries its next bytes.
    Transmit {
        way: (u64, u64),
    },
    /// The sender of a forwarded request learns that it will get no response.
    Broken {
        from: Life,
        number: u64,
        was_sent: bool,
    },
    /// A member learns that its connection to a peer broke.
    PeerLost {
        of: Life,
        peer: u64,
    },
    /// A member's connection attempt reaches a peer.
    Dial {
        from: Life,
        to: u64,
    },
    /// A member learns that a peer refuses it as removed.
    Refused {
        of: Life,
        by: u64,
    },
    Think {
        client: usize,
        turn: u64,
    },
    Request {
        member: u64,
        client: usize,
        number: u64,
    },
    Response {
        client: usize,
        number: u64,
        outcome: Box<Outcome>,
    },
    Timeout {
        client: usize,
        number: u64,
    },
    Watch {
        watcher: usize,
    },
    /// A burst of requests begins, and a fault follows.
    Nemesis,
    Fault,
}

impl Event {
    /// The member that must not be paused for this event.
    fn subject(&self) -> Option<u64> {
        match self {
            Event::Task(life, _)
            | Event::Alarm(life, _)
            | Event::Job(life, ..)
            | Event::Broken { from: life, .. }
            | Event::PeerLost { of: life, .. }
            | Event::Refused { of: life, .. } => Some(life.member),
            Event::Deliver { to, .. } | Event::Dial { to, .. } => Some(*to),
            Event::Request { member, .. } => Some(*member),
            _ => None,
        }
    }
}

pub(crate) struct World {
    pub(crate) random: Random,
    pub(crate) swarm: Swarm,
    /// The true time, which the processes' clocks read.
    time_us: Rc<Cell<u64>>,
    sequence: u64,
    queue: BTreeMap<(u64, u64), Event>,
    pub(crate) members: BTreeMap<u64, Member>,
    pub(crate) network: Network,
    forwards: Forwards,
    /// By sender and receiver.
    slow_links: BTreeMap<(u64, u64), SlowLink>,
    pub(crate) clients: Clients,
    pub(crate) watchers: Vec<Watcher>,
    pub(crate) history: History,
    pub(crate) truth: Truth,
    pub(crate) ledger: Ledger,
    pub(crate) operator: Operator,
    pub(crate) healing: bool,
    trace: bool,
    pub(crate) report: Report,
    pub(crate) faults: Faults,
    pub(crate) packed_segments: usize,
    pub(crate) history_files: usize,
    /// The counters that only a single node's report has.
    pub(crate) single: crate::Report,
}

impl World {
    pub(crate) fn new(random: Random, swarm: Swarm, trace: bool) -> World {
        if swarm.has_small_thresholds {
            // Each history has a thread of its own.
            use_small_thresholds();
        }
        let mut world = World {
            random,
            time_us: Rc::new(Cell::new(1_000_000)),
            sequence: 0,
            queue: BTreeMap::new(),
            members: BTreeMap::new(),
            network: Network::new(swarm.network.clone()),
            forwards: Forwards::default(),
            slow_links: BTreeMap::new(),
            clients: Clients::default(),
            watchers: Vec::new(),
            history: History { start_revision: 1, ..History::default() },
            truth: Truth::new(swarm.drift_ppm as u64),
            ledger: Ledger::default(),
            operator: Operator::default(),
            healing: false,
            trace,
            report: Report { histories: 1, ..Report::default() },
            faults: Faults::default(),
            packed_segments: 0,
            history_files: 0,
            single: crate::Report::default(),
            swarm,
        };
        world.begin();
        world
    }

    fn begin(&mut self) {
        let voters: Vec<u64> = (0..self.swarm.members).map(|_| self.new_member()).collect();
        for &member in &voters {
            self.member(member).initial_voters.clone_from(&voters);
            self.member(member).has_begun = true;
            self.within_us(200_000, Event::Start { member });
        }
        for _ in 0..self.swarm.spares {
            self.new_member();
        }
        self.begin_clients(&voters);
        (0..self.swarm.watchers).for_each(|_| self.begin_watch());
        let calm_us = if voters.len() == 1 { 0 } else { self.random.between(1_000_000, 3_000_000) };
        self.at(calm_us as u64, Event::Nemesis);
    }

    pub(crate) fn now_us(&self) -> u64 {
        self.time_us.get()
    }

    pub(crate) fn has(&self, plant: Plant) -> bool {
        self.swarm.plant == Some(plant)
    }

    /// Whether there has never been more than one member.
    pub(crate) fn is_single_node(&self) -> bool {
        self.members.len() == 1
    }

    pub(crate) fn log(&self, text: impl FnOnce() -> String) {
        if self.trace {
            eprintln!("{:>12.6} {}", self.now_us() as f64 / 1e6, text());
        }
    }

    pub(crate) fn at(&mut self, delay_us: u64, event: Event) {
        self.sequence += 1;
        self.queue.insert((self.now_us().saturating_add(delay_us), self.sequence), event);
    }

    /// Schedules an event at a random time within `most_us`.
    pub(crate) fn within_us(&mut self, most_us: usize, event: Event) {
        let delay_us = 1 + self.random.below(most_us) as u64;
        self.at(delay_us, event);
    }

    /// Runs all events up to `until_us`.
    pub(crate) fn run_until(&mut self, until_us: u64) {
        while self.queue.first_key_value().is_some_and(|((at, _), _)| *at <= until_us) {
            self.run_one();
        }
        self.time_us.set(self.now_us().max(until_us));
    }

    fn run_one(&mut self) {
        let ((due_us, _), event) = self.queue.pop_first().expect("just seen");
        // It is overdue if time was skipped.
        self.time_us.set(self.now_us().max(due_us));
        if let Some(until_us) = event.subject().and_then(|member| self.paused_until(member)) {
            return self.at(until_us - self.now_us(), event);
        }
        self.report.events += 1;
        match event {
            Event::Task(life, task) => self.run_task(life, task),
            Event::Alarm(life, waker) => self.ring(life, waker),
            Event::Job(life, job, kind) => self.finish_job(life, job, kind),
            Event::Start { member } => self.start(member),
            Event::Deliver { from, to, message } => self.deliver(from, to, *message),
            Event::Write { way } => self.write_to_link(way),
            Event::Transmit { way } => self.transmit(way),
            Event::Broken { from, number, was_sent } => self.broken(from, number, was_sent),
            Event::PeerLost { of, peer } => self.with_handler(of, |handler| handler.lost(peer)),
            Event::Dial { from, to } => drop(self.is_accepted(from, to)),
            Event::Refused { of, by } => self.with_handler(of, |handler| handler.removed(by)),
            Event::Think { client, turn } => self.think(client, turn),
            Event::Request { member, client, number } => self.arrive(member, client, number),
            Event::Response { client, number, outcome } => self.respond(client, number, *outcome),
            Event::Timeout { client, number } => self.time_out(client, number),
            Event::Watch { watcher } => self.watch(watcher),
            Event::Nemesis => self.nemesis(),
            Event::Fault => self.inject_fault(),
        }
    }
}
