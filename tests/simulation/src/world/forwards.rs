//! Messages between members. Raft messages may be lost. A request forwarded to the leader gets one
//! response, or its sender learns that the connection broke.

use std::collections::BTreeMap;
use std::rc::Rc;

use mainstay_engine::StoreError;
use mainstay_engine::driver::peers::Handler;
use mainstay_engine::message::Response;
use mainstay_engine::peer::Report;
use mainstay_engine::peer::{PeerMessage, PeerReleaseCondition};
use mainstay_raft::{Body, Message};

use super::{End, Event, Life, World};
use crate::host::Endpoint;
use crate::planted::Plant;

/// The longest time until a broken connection is detected.
const NOTICED_US: usize = 3_000_000;

/// The destinations of pending forwarded requests, by sender, sender's life and request number.
#[derive(Default)]
pub(crate) struct Forwards(BTreeMap<(u64, u32, u64), u64>);

impl World {
    /// A member's endpoint, while its connections are open.
    pub(crate) fn endpoint(&self, id: u64) -> Option<Rc<Endpoint>> {
        self.machine(id)?.process.endpoint().filter(|endpoint| endpoint.handler().is_some())
    }

    pub(super) fn with_handler(&mut self, life: Life, call: impl FnOnce(&dyn Handler)) {
        if let Some(endpoint) = self.endpoint(life.member).filter(|_| self.is_alive(life)) {
            self.enter(life.member, |_| endpoint.handler().map(|handler| call(&*handler)));
        }
    }

    /// Whether `to` accepts a connection. If it refuses `from` as removed, it tells it so.
    pub(super) fn is_accepted(&mut self, from: Life, to: u64) -> bool {
        let is_cut = self.network.is_cut(End::Member(from.member), End::Member(to));
        let Some(receiver) = self.endpoint(to).filter(|_| !is_cut) else { return false };
        if let Some(sender) = self.endpoint(from.member)
            && sender.own.cluster_id != receiver.own.cluster_id
        {
            return false;
        }
        if !receiver.refuses(from.member) || self.has(Plant::OldMembersAccepted) {
            return true;
        }
        let way = (End::Member(to), End::Member(from.member));
        for delay_us in self.network.send(way, &mut self.random, &mut self.faults) {
            self.at(delay_us, Event::Refused { of: from, by: to });
        }
        false
    }

    /// Some peers of a process that has ended see its connections close.
    pub(super) fn tell_peers_of_end(&mut self, peer: u64) {
        for id in self.up() {
            if self.random.chance(50) {
                self.within_us(5_000, Event::PeerLost { of: self.life(id), peer });
            }
        }
    }

    /// Carries a message to another member.
    pub(crate) fn send(&mut self, from: Life, to: u64, mut message: PeerMessage) {
        let way = (End::Member(from.member), End::Member(to));
        match &mut message {
            // The response to the report of a full disk.
            PeerMessage::Answer { outcome: Ok(Response::Revision(revision)), index: 0, .. } => {
                if self.has(Plant::CompactionNotShared) {
                    *revision = 0;
                } else if self.shared(from.member).is_some_and(|own| own.obstacle().is_some()) {
                    self.truth.discarding(*revision);
                }
            }
            PeerMessage::Answer { index, .. } if self.has(Plant::UnappliedAcknowledged) => {
                *index = 0
            }
            PeerMessage::Answer { index, .. } if self.has(Plant::EarlyResponseOfAnyTerm) => {
                if let PeerReleaseCondition::Committed { term } =
                    PeerReleaseCondition::decode(*index)
                {
                    *index = PeerReleaseCondition::Committed { term: term + 1 }.encode();
                }
            }
            PeerMessage::Report { report: Report::ExpectedDisk(_), .. }
                if self.has(Plant::ListedIncarnationUntold) =>
            {
                return;
            }
            PeerMessage::Raft(_) if self.operator.loses_raft_messages_of == Some(from.member) => {
                return;
            }
            _ => {}
        }
        match message {
            PeerMessage::Raft(message) => {
                let message = self.plant_in_message(message);
                let Some(message) = self.send_slowly(from.member, to, message) else { return };
                let delays = self.network.send(way, &mut self.random, &mut self.faults);
                for delay_us in delays {
                    let message = Box::new(PeerMessage::Raft(message.clone()));
                    self.at(delay_us, Event::Deliver { from, to, message });
                }
            }
            PeerMessage::Request { number, .. } | PeerMessage::Report { number, .. } => {
                self.forwards.0.insert((from.member, from.life, number), to);
                let out = way;
                let back = (way.1, way.0);
                if self.network.is_cut(out.0, out.1) || self.network.is_cut(back.0, back.1) {
                    return self.break_off(from, number, false);
                }
                let delay_us = self.network.delay_us(&mut self.random, &mut self.faults);
                if self.has(Plant::ForwardedTwice) && self.random.chance(10) {
                    let twice = Box::new(message.clone());
                    self.at(delay_us + 5_000, Event::Deliver { from, to, message: twice });
                }
                self.at(delay_us, Event::Deliver { from, to, message: Box::new(message) });
            }
            PeerMessage::Answer { .. } => {
                let delay_us = self.network.delay_us(&mut self.random, &mut self.faults);
                self.at(delay_us, Event::Deliver { from, to, message: Box::new(message) });
            }
        }
    }

    fn break_off(&mut self, from: Life, number: u64, was_sent: bool) {
        let delay_us = 1 + self.random.below(NOTICED_US) as u64;
        self.faults.connections_broken += 1;
        self.at(delay_us, Event::Broken { from, number, was_sent });
    }

    /// Delivers a message if its destination is up.
    pub(crate) fn deliver(&mut self, from: Life, to: u64, message: PeerMessage) {
        let way = (End::Member(from.member), End::Member(to));
        let cut = self.network.is_cut(way.0, way.1);
        let is_response = matches!(message, PeerMessage::Answer { .. });
        let up = if is_response { self.endpoint(to).is_some() } else { self.is_accepted(from, to) };
        match &message {
            PeerMessage::Raft(_) if cut || !up => return,
            PeerMessage::Raft(_) => {}
            PeerMessage::Request { number, .. } | PeerMessage::Report { number, .. } => {
                if cut || !up {
                    return self.break_off(from, *number, true);
                }
                if !self.is_alive(from) {
                    return;
                }
            }
            PeerMessage::Answer { number, .. } => {
                // Deliver only if the sending process and its connection are still alive.
                let life = self.members[&to].life;
                let request_key = (to, life, *number);
                if self.forwards.0.get(&request_key) != Some(&from.member) {
                    return;
                }
                if cut || !up {
                    return self.break_off(Life { member: to, life }, *number, true);
                }
                self.forwards.0.remove(&request_key);
            }
        }
        self.with_handler(self.life(to), |handler| handler.messages(from.member, vec![message]));
    }

    /// A member learns that a forwarded request will get no response.
    pub(crate) fn broken(&mut self, from: Life, number: u64, was_sent: bool) {
        let known = self.forwards.0.remove(&(from.member, from.life, number));
        let Some(to) = known.filter(|_| self.is_alive(from)) else { return };
        let error = if was_sent { StoreError::LeaderChanged } else { StoreError::NoLeader };
        let message = PeerMessage::Answer { number, outcome: Err(error), index: 0 };
        self.with_handler(from, |handler| handler.messages(to, vec![message]));
    }

    /// Breaks all connections of a member that crashed or was partitioned.
    pub(crate) fn break_connections(&mut self, member: u64) {
        let forwards = self.forwards.0.iter();
        let theirs = forwards.filter(|((from, ..), to)| **to == member || *from == member);
        let theirs: Vec<(u64, u32, u64)> = theirs.map(|(key, _)| *key).collect();
        for (from, life, number) in theirs {
            self.break_off(Life { member: from, life }, number, true);
        }
    }

    fn plant_in_message(&mut self, mut message: Message) -> Message {
        if self.has(Plant::UncommittedApplied)
            && let Body::Append { entries, commit, .. } = &mut message.body
            && let Some(last) = entries.last()
        {
            *commit = last.index.max(*commit);
        }
        if self.has(Plant::VoteTwice)
            && let Body::VoteResponse { pre: false, granted } = &mut message.body
        {
            *granted = true;
        }
        match (self.swarm.plant, &mut message.body) {
            (Some(Plant::RollbackUnnoticed), Body::Heartbeat { commit, round: 1.., .. }) => {
                *commit = 0
            }
            (Some(Plant::NoSnapshotForDamage), body @ Body::SnapshotPart(_))
            | (Some(Plant::TransferLost), body @ Body::TimeoutNow) => *body = Body::StaleTerm,
            _ => {}
        }
        message
    }
}
