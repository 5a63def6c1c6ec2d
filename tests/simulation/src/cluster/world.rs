//! The simulated cluster: members, clients and time, driven by one event queue.

use std::collections::{BTreeMap, HashMap};

use mainstay_engine::Revision;
use mainstay_engine::message::{Outcome, Request, Token};
use mainstay_engine::peer::PeerMessage;
use mainstay_raft::{EntriesWanted, Install, SnapshotWanted};

use super::super::random::Random;
use super::Bug;
use super::clients::Client;
use super::forwards::Forwards;
use super::member::Member;
use super::network::Network;
use super::operator::Operator;
use super::report::{Faults, Report};
use super::swarm::Swarm;
use super::truth::Truth;
use super::watchers::Watcher;
use crate::linearizability::History;

/// Identifies one run of a member's process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Life {
    pub(super) member: u64,
    pub(super) life: u32,
}

/// A scheduled event.
pub(super) enum Event {
    /// A process runs some of its pending work.
    Act(Life),
    /// The half-second tick, and Raft's tick.
    Tick(Life),
    RaftTick(Life),
    /// A disk write completes.
    Written(Life, u64),
    EntriesRead(Life, EntriesWanted),
    SnapshotRead(Life, Box<SnapshotWanted>),
    /// The next snapshot step.
    Keep(Life),
    Install(Life, Box<Install>),
    Start {
        member: u64,
    },
    Deliver {
        from: Life,
        to: u64,
        message: Box<PeerMessage>,
    },
    /// The sender of a forwarded request learns that it will get no response.
    Broken {
        from: Life,
        number: u64,
        was_sent: bool,
    },
    Think {
        client: usize,
    },
    Ask {
        member: u64,
        client: usize,
        number: u64,
    },
    Answered {
        client: usize,
        number: u64,
        told: Box<Outcome>,
    },
    Timeout {
        client: usize,
        number: u64,
    },
    Watch {
        watcher: usize,
    },
    Nemesis,
}

impl Event {
    /// The member that must be running for this event.
    fn subject(&self) -> Option<u64> {
        match self {
            Event::Act(life)
            | Event::Tick(life)
            | Event::RaftTick(life)
            | Event::Written(life, _)
            | Event::EntriesRead(life, _)
            | Event::SnapshotRead(life, _)
            | Event::Keep(life)
            | Event::Install(life, _)
            | Event::Broken { from: life, .. } => Some(life.member),
            Event::Deliver { to, .. } => Some(*to),
            Event::Ask { member, .. } => Some(*member),
            _ => None,
        }
    }
}

/// The sender of a request to a core.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Requester {
    Client {
        client: usize,
        number: u64,
    },
    /// The snapshot writer.
    Keeper {
        draft: u64,
    },
    /// A drill, which waits for the response.
    Drill {
        number: u64,
    },
    /// The nemesis or an operator. It does not wait for the response.
    Operator,
}

pub(super) struct World {
    pub(super) random: Random,
    pub(super) swarm: Swarm,
    pub(super) bug: Option<Bug>,
    pub(super) now_us: u64,
    sequence: u64,
    queue: BTreeMap<(u64, u64), Event>,
    pub(super) members: BTreeMap<u64, Member>,
    pub(super) network: Network,
    pub(super) forwards: Forwards,
    pub(super) clients: Vec<Client>,
    pub(super) watchers: Vec<Watcher>,
    pub(super) history: History,
    pub(super) truth: Truth,
    /// The first hash reported for each revision.
    pub(super) hashes: HashMap<Revision, u64>,
    pub(super) next_number: u64,
    pub(super) next_value: u64,
    pub(super) newest_lease: i64,
    pub(super) healing: bool,
    pub(super) last_wishes_begun: bool,
    pub(super) trace: bool,
    pub(super) report: Report,
    pub(super) faults: Faults,
    pub(super) operator: Operator,
}

impl World {
    pub(super) fn new(mut random: Random, swarm: Swarm, bug: Option<Bug>, trace: bool) -> World {
        let voters: Vec<u64> = (1..=swarm.members as u64).collect();
        let all = 1..=(swarm.members + swarm.spares) as u64;
        let members = all.map(|id| {
            let first = if voters.contains(&id) { &voters[..] } else { &[] };
            (id, Member::new(id, first, &swarm, &mut random))
        });
        let members = members.collect();
        let network = Network::new(swarm.weather.clone());
        let mut world = World {
            random,
            bug,
            now_us: 1_000_000,
            sequence: 0,
            queue: BTreeMap::new(),
            members,
            network,
            forwards: Forwards::default(),
            clients: Vec::new(),
            watchers: Vec::new(),
            history: History { start_revision: 1, ..History::default() },
            truth: Truth::new(),
            hashes: HashMap::new(),
            next_number: 0,
            next_value: 0,
            newest_lease: 0,
            healing: false,
            last_wishes_begun: false,
            trace,
            report: Report { histories: 1, ..Report::default() },
            faults: Faults::default(),
            operator: Operator::default(),
            swarm,
        };
        world.begin(&voters);
        world
    }

    fn begin(&mut self, voters: &[u64]) {
        for &member in voters {
            let delay_us = self.random.below(200_000) as u64;
            self.at(delay_us, Event::Start { member });
        }
        for client in 0..self.swarm.clients {
            let member = voters[self.random.below(voters.len())];
            self.clients.push(Client::new(member));
            let delay_us = 1 + self.random.below(2_000_000) as u64;
            self.at(delay_us, Event::Think { client });
        }
        self.begin_watches();
        let calm_us = self.random.between(1_000_000, 3_000_000) as u64;
        self.at(calm_us, Event::Nemesis);
    }

    pub(super) fn log(&self, text: impl FnOnce() -> String) {
        if self.trace {
            eprintln!("{:>12.6} {}", self.now_us as f64 / 1e6, text());
        }
    }

    pub(super) fn at(&mut self, delay_us: u64, event: Event) {
        self.sequence += 1;
        self.queue.insert((self.now_us + delay_us, self.sequence), event);
    }

    /// Runs all events up to `until_us`.
    pub(super) fn run_until(&mut self, until_us: u64) {
        while self.queue.first_key_value().is_some_and(|((at, _), _)| *at <= until_us) {
            self.run_one();
        }
        self.now_us = self.now_us.max(until_us);
    }

    fn run_one(&mut self) {
        let ((now_us, _), event) = self.queue.pop_first().expect("just seen");
        self.now_us = now_us;
        if let Some(member) = event.subject()
            && let Some(until_us) = self.paused_until(member)
        {
            return self.at(until_us - now_us, event);
        }
        self.report.events += 1;
        match event {
            Event::Act(life) => self.act(life),
            Event::Tick(life) => self.tick(life),
            Event::RaftTick(life) => self.raft_tick(life),
            Event::Written(life, write) => self.written(life, write),
            Event::EntriesRead(life, wanted) => self.entries_read(life, wanted),
            Event::SnapshotRead(life, wanted) => self.snapshot_read(life, &wanted),
            Event::Keep(life) => self.keep(life),
            Event::Install(life, install) => self.install(life, install),
            Event::Start { member } => self.start(member),
            Event::Deliver { from, to, message } => self.deliver(from, to, *message),
            Event::Broken { from, number, was_sent } => self.broken(from, number, was_sent),
            Event::Think { client } => self.think(client),
            Event::Ask { member, client, number } => self.asked(member, client, number),
            Event::Answered { client, number, told } => self.answered(client, number, *told),
            Event::Timeout { client, number } => self.impatient(client, number),
            Event::Watch { watcher } => self.watch(watcher),
            Event::Nemesis => self.nemesis(),
        }
    }

    /// Routes a core's response to its requester.
    pub(super) fn answer(&mut self, member: u64, core: usize, token: Token, reported: Outcome) {
        let requester = self.machine(member).asked.remove(&(core, token));
        match requester {
            Some(Requester::Client { client, number }) => {
                self.send_response(member, (client, number), reported);
            }
            Some(Requester::Keeper { draft }) => self.slice_taken(member, draft, reported),
            Some(Requester::Drill { number }) if number == self.operator.pending.0 => {
                self.operator.pending.1 = Some(reported);
            }
            Some(Requester::Operator | Requester::Drill { .. }) => {
                self.log(|| format!("{member} answers an operator: {reported:?}"))
            }
            None => panic!("response without a request: {reported:?}"),
        }
    }

    /// Sends a request to a core of a running member.
    pub(super) fn ask(&mut self, member: u64, core: usize, request: Request, requester: Requester) {
        let machine = self.machine(member);
        let token = machine.next_token;
        machine.next_token += 1;
        machine.asked.insert((core, token), requester);
        self.drive(member, core, |replica, now_ms, out| {
            replica.request(token, request, now_ms, out);
        });
    }
}
