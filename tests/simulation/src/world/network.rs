//! The network between members, and between clients and members.
//!
//! The fault model:
//!
//! * A message between members may be lost, duplicated, delayed without bound and reordered. Most
//!   take a few milliseconds, some take seconds.
//! * Messages are never altered or forged: frames carry checksums, and a corrupt one is dropped
//!   with its connection.
//! * Any members and clients may be partitioned for any time, in one direction or both, without
//!   notification.
//! * A forwarded request arrives at most once, and so does its response. A waiting sender
//!   eventually learns that the connection broke; the request's outcome is then unknown.
//! * A client's request and its response arrive at most once. After a timeout the client sends
//!   another request to another member.
//!
//! At the end of a history the network heals: no loss and no partitions.

use std::collections::BTreeSet;

use crate::cluster::Faults;
use crate::random::Random;
use crate::swarm::Conditions;

/// An endpoint in the network.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum End {
    Member(u64),
    /// All clients, which share one location.
    Clients,
}

pub(crate) struct Network {
    pub(crate) conditions: Conditions,
    /// The blocked directions: source and destination.
    cut: BTreeSet<(End, End)>,
    healed: bool,
}

impl Network {
    pub(crate) fn new(conditions: Conditions) -> Network {
        Network { conditions, cut: BTreeSet::new(), healed: false }
    }

    /// When the copies of a message arrive, in microseconds from now; none if it is lost.
    pub(crate) fn send(
        &mut self,
        (from, to): (End, End),
        random: &mut Random,
        faults: &mut Faults,
    ) -> Vec<u64> {
        let chance = |random: &mut Random, of_1000| random.below(1000) < of_1000;
        if self.is_cut(from, to) {
            faults.cut_off += 1;
            return Vec::new();
        }
        let between_members = from != End::Clients && to != End::Clients;
        let mut copies = 1;
        if between_members && !self.healed {
            if chance(random, self.conditions.lost) {
                faults.messages_lost += 1;
                return Vec::new();
            }
            if chance(random, self.conditions.repeated) {
                faults.messages_repeated += 1;
                copies = 2;
            }
        }
        (0..copies).map(|_| self.delay_us(random, faults)).collect()
    }

    /// The delay of a message that arrives.
    pub(crate) fn delay_us(&mut self, random: &mut Random, faults: &mut Faults) -> u64 {
        let slow = !self.healed && random.below(1000) < self.conditions.slow;
        faults.messages_late += usize::from(slow);
        let most = if slow { self.conditions.slow_us } else { self.conditions.delay_us };
        1 + random.below(most) as u64
    }

    pub(crate) fn is_cut(&self, from: End, to: End) -> bool {
        self.cut.contains(&(from, to))
    }

    /// Blocks messages from `side` to `other` and, unless `one_way`, the reverse.
    pub(crate) fn cut(&mut self, side: &[End], other: &[End], one_way: bool) {
        for &left in side {
            for &right in other {
                self.cut.insert((left, right));
                if !one_way {
                    self.cut.insert((right, left));
                }
            }
        }
    }

    /// Removes all partitions.
    pub(crate) fn clear_partitions(&mut self) {
        self.cut.clear();
    }

    /// Ends the losses, and the partitions between these members.
    pub(crate) fn heal_among(&mut self, members: &[u64]) {
        let is_inside = |end: &End| matches!(end, End::Member(id) if members.contains(id));
        self.cut.retain(|(from, to)| !(is_inside(from) && is_inside(to)));
        self.healed = true;
    }

    /// Ends all network faults.
    pub(crate) fn heal(&mut self) {
        self.clear_partitions();
        self.healed = true;
    }
}
