//! The client requests of a history that the linearizability checker reads.

use bytes::Bytes;
use mainstay_engine::message::Request as EngineRequest;

use super::numbered_key;
use super::translate::to_engine;
use crate::linearizability::history::{
    Action, Compare, Keys, Order, Read, Request, Revision, Target, Transaction,
};
use crate::random::Random;
use crate::swarm::Swarm;

/// The number of lease IDs in use at a time. IDs are never granted twice, so the earliest expiry of
/// each is known.
const LEASES: i64 = 4;

/// A request of a simulated client.
#[derive(Debug, Clone)]
pub(crate) enum ClientRequest {
    /// Part of the history that must be linearizable. `previous` requests the previous values.
    Recorded { request: Request, previous: bool },
    /// Everything else.
    Other(EngineRequest),
}

impl ClientRequest {
    pub(crate) fn to_engine(&self) -> EngineRequest {
        match self {
            ClientRequest::Recorded { request, previous } => to_engine(request, *previous),
            ClientRequest::Other(requested) => requested.clone(),
        }
    }
}

/// Draws requests, given the state that clients know.
pub(crate) struct RequestGenerator<'a> {
    pub(crate) random: &'a mut Random,
    pub(crate) swarm: &'a Swarm,
    pub(crate) committed: Revision,
    pub(crate) compacted: Revision,
    /// Makes values differ.
    pub(crate) number: u64,
    /// The newest lease ID requested.
    pub(crate) newest_lease: &'a mut i64,
}

impl RequestGenerator<'_> {
    pub(crate) fn draw(&mut self) -> ClientRequest {
        match self.random.weighted(&self.swarm.request_weights) {
            0 => self.transact(|requests| Transaction::of(requests.put())),
            1 => {
                self.transact(|requests| Transaction::of(Action::Delete(Keys::One(requests.key()))))
            }
            2 => self.transact(|requests| Transaction::of(Action::Delete(requests.keys()))),
            3 => self.transact(RequestGenerator::compare_and_put),
            4 => self.transact(RequestGenerator::many),
            5 => {
                let read = Read::of(Keys::One(self.key()));
                self.read(read)
            }
            6 => {
                let read = Read { limit: self.random.below(3), ..Read::of(self.keys()) };
                self.read(read)
            }
            7 => {
                let revision = self.old_revision();
                let read = Read { revision, ..Read::of(self.keys()) };
                self.read(read)
            }
            8 => self.lease(),
            9 => ClientRequest::Other(EngineRequest::LeaseKeepAlive { id: self.lease_id() }),
            10 => ClientRequest::Other(EngineRequest::Compact {
                revision: (self.committed - self.random.below(20) as i64).max(1),
                physical: self.random.chance(30),
            }),
            _ => ClientRequest::Other(EngineRequest::HashKv { revision: self.old_revision() }),
        }
    }

    pub(crate) fn keys(&mut self) -> Keys {
        match self.random.below(4) {
            0 => Keys::all(),
            1 => Keys::Range { start: self.key(), end: Some(self.key()) },
            2 => Keys::Range { start: self.key(), end: None },
            _ => Keys::One(self.key()),
        }
    }

    /// 0 for the newest, or one that is mostly not compacted.
    pub(crate) fn old_revision(&mut self) -> Revision {
        let span = usize::try_from(self.committed - self.compacted).unwrap_or(0);
        (self.committed - self.random.below(span.min(30) + 1) as i64).max(1)
    }

    fn transact(&mut self, make: impl FnOnce(&mut Self) -> Transaction) -> ClientRequest {
        let request = Request::Transact(make(self));
        ClientRequest::Recorded { request, previous: self.random.chance(50) }
    }

    fn read(&mut self, read: Read) -> ClientRequest {
        let serializable = self.random.chance(25);
        let count_only = self.random.chance(10);
        let request = Request::Read(Read { serializable, count_only, ..read });
        ClientRequest::Recorded { request, previous: false }
    }

    fn lease(&mut self) -> ClientRequest {
        ClientRequest::Other(match self.random.below(6) {
            0 => EngineRequest::LeaseRevoke { id: self.lease_id() },
            1 => EngineRequest::LeaseTimeToLive { id: self.lease_id(), keys: false },
            _ => {
                *self.newest_lease += 1;
                let ttl = 1 + self.random.below(self.swarm.ttl_max) as i64;
                EngineRequest::LeaseGrant { id: *self.newest_lease, ttl, random: 1 }
            }
        })
    }

    fn lease_id(&mut self) -> i64 {
        (*self.newest_lease - self.random.below(LEASES as usize) as i64).max(1)
    }

    pub(crate) fn key(&mut self) -> Bytes {
        numbered_key(self.random.below(self.swarm.keys))
    }

    fn put(&mut self) -> Action {
        let key = self.key();
        self.put_of(key)
    }

    fn put_of(&mut self, key: Bytes) -> Action {
        self.number += 1;
        let mut value = format!("v{}-", self.number).into_bytes();
        value.resize(value.len() + self.random.below(self.swarm.value_bytes), b'.');
        let attached = *self.newest_lease > 0 && self.random.chance(20);
        let lease = if attached { self.lease_id() } else { 0 };
        Action::Put { key, value: value.into(), lease }
    }

    fn compare_and_put(&mut self) -> Transaction {
        let key = self.key();
        let compares = vec![self.compare(key.clone())];
        let success = vec![self.put_of(key.clone())];
        let failure = vec![Action::Get(Keys::One(key))];
        Transaction { compares, success, failure }
    }

    /// Several keys; none of them is changed twice.
    fn many(&mut self) -> Transaction {
        let compares = (0..self.random.below(3)).map(|_| {
            let key = self.key();
            self.compare(key)
        });
        let compares = compares.collect();
        let success = self.branch();
        let failure = self.branch();
        Transaction { compares, success, failure }
    }

    fn branch(&mut self) -> Vec<Action> {
        let mut changed: Vec<Bytes> = Vec::new();
        let mut actions = Vec::new();
        for _ in 0..self.random.below(4) {
            let key = self.key();
            match self.random.below(6) {
                0 | 1 => actions.push(Action::Get(self.keys())),
                _ if changed.contains(&key) => {}
                2 => {
                    changed.push(key.clone());
                    actions.push(Action::Delete(Keys::One(key)));
                }
                _ => {
                    changed.push(key.clone());
                    actions.push(self.put_of(key));
                }
            }
        }
        actions
    }

    fn compare(&mut self, key: Bytes) -> Compare {
        let orders = [Order::Equal, Order::Equal, Order::NotEqual, Order::Less, Order::Greater];
        let near = self.committed - self.random.below(4) as i64;
        let target = match self.random.below(5) {
            0 => Target::Version(self.random.below(4) as i64),
            1 => Target::Create(near),
            2 => Target::Value(Bytes::from(format!("v{}-", self.number))),
            3 => Target::Lease(0),
            _ => Target::Mod(near),
        };
        Compare { key, order: orders[self.random.below(5)], target }
    }
}
