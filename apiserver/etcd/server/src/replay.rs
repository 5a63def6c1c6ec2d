//! Applies the requests in the WAL of an etcd to the contents of its database, as its next start would.
//!
//! etcd acknowledges a write once it is in the WAL, and writes its database up to 100 ms later.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use mainstay_bbolt::etcd::document;
use mainstay_bbolt::etcd::read::DatabaseMetadata;
use mainstay_engine::effect::{Change, Control, Effect, Item};
use mainstay_engine::limits::{LEASE_TTL_MAX, LEASE_TTL_MIN};
use mainstay_engine::mvcc::{View, evaluate, fill_in_historical};
use mainstay_engine::request::{KeyRange, Operation, RangeResponse, Transaction};
use mainstay_engine::{LeaseId, Record, Revision, StoreError};
use mainstay_proto::kv::{CompactionRequest, DeleteRangeRequest, PutRequest, TxnRequest};
use mainstay_proto::lease::{LeaseGrantRequest, LeaseRevokeRequest};
use mainstay_proto::maintenance::{AlarmAction, AlarmRequest};
use prost::{Message, Oneof};

use crate::auth::{Guarded, Rules};
use crate::convert;

/// The data of a Raft entry. The changes of users and roles are not among its kinds.
#[derive(Clone, PartialEq, Message)]
pub struct Logged {
    #[prost(message, optional, tag = "100")]
    caller: Option<Caller>,
    #[prost(
        oneof = "Kind",
        tags = "3, 4, 5, 6, 7, 8, 9, 10, 11, 1012, 1013, 1102, 1106, 1107, 1202, 1300, 1301, 1302"
    )]
    kind: Option<Kind>,
}

#[derive(Clone, PartialEq, Message)]
struct Caller {
    #[prost(string, tag = "2")]
    user: String,
    #[prost(uint64, tag = "3")]
    auth_revision: u64,
}

/// Those without content change nothing that is imported.
#[derive(Clone, PartialEq, Oneof)]
enum Kind {
    #[prost(message, tag = "3")]
    Range(()),
    #[prost(message, tag = "4")]
    Put(PutRequest),
    #[prost(message, tag = "5")]
    DeleteRange(DeleteRangeRequest),
    #[prost(message, tag = "6")]
    Txn(TxnRequest),
    #[prost(message, tag = "7")]
    Compaction(CompactionRequest),
    #[prost(message, tag = "8")]
    LeaseGrant(LeaseGrantRequest),
    #[prost(message, tag = "9")]
    LeaseRevoke(LeaseRevokeRequest),
    #[prost(message, tag = "10")]
    Alarm(AlarmRequest),
    #[prost(message, tag = "11")]
    LeaseCheckpoint(()),
    #[prost(message, tag = "1012")]
    Authenticate(()),
    #[prost(message, tag = "1013")]
    AuthStatus(()),
    #[prost(message, tag = "1102")]
    UserGet(()),
    #[prost(message, tag = "1106")]
    UserList(()),
    #[prost(message, tag = "1107")]
    RoleList(()),
    #[prost(message, tag = "1202")]
    RoleGet(()),
    #[prost(message, tag = "1300")]
    ClusterVersion(()),
    #[prost(message, tag = "1301")]
    MemberAttributes(()),
    #[prost(message, tag = "1302")]
    Downgrade(()),
}

/// A request of etcd's version 2, with which releases before 3.6 publish a member's attributes.
#[derive(Clone, PartialEq, Message)]
struct Version2 {
    #[prost(bytes = "bytes", optional, tag = "2")]
    method: Option<Bytes>,
}

impl Logged {
    /// Decodes an entry's data. `None` if it cannot change anything that is imported.
    pub fn change(data: Bytes) -> Option<Logged> {
        if data.is_empty() || Version2::decode(data.clone()).is_ok_and(|it| it.method.is_some()) {
            return None;
        }
        let logged = Logged::decode(data).unwrap_or_default();
        let is_change = match &logged.kind {
            Some(Kind::Alarm(request)) => request.action() == AlarmAction::Activate,
            Some(Kind::Put(_) | Kind::DeleteRange(_) | Kind::Txn(_) | Kind::Compaction(_))
            | Some(Kind::LeaseGrant(_) | Kind::LeaseRevoke(_))
            | None => true,
            Some(_) => false,
        };
        is_change.then_some(logged)
    }
}

/// Why the outcome of a request, and so of all later ones, is not certain.
#[derive(Debug, thiserror::Error)]
pub enum Uncertain {
    #[error("it changes users or roles, or is of an unknown kind")]
    Kind,
    #[error("an alarm may have refused it")]
    Alarm,
    #[error("etcd's releases differ in whether its user may make that transaction")]
    Permission,
    #[error("it is too large")]
    Size,
}

/// An etcd's state, with the newest version of every key.
pub struct Replay {
    records: BTreeMap<Bytes, Record>,
    leases: BTreeSet<LeaseId>,
    rules: Rules,
    has_alarm: bool,
    pub revision: Revision,
    pub compacted: Revision,
}

impl Replay {
    /// The state of a database, before its keys are [installed](Replay::install).
    pub fn of(metadata: &DatabaseMetadata) -> Result<Replay, String> {
        Ok(Replay {
            records: BTreeMap::new(),
            leases: metadata.leases.iter().map(|lease| lease.id).collect(),
            rules: Rules::decode(&document::encode(&metadata.auth)?)?,
            has_alarm: metadata.alarms > 0,
            revision: 0,
            compacted: metadata.compacted,
        })
    }

    /// Takes the versions in the order of their revisions.
    pub fn install(&mut self, record: &Record) {
        if record.is_tombstone() {
            self.records.remove(record.key());
        } else {
            self.records.insert(Bytes::copy_from_slice(record.key()), record.clone());
        }
    }

    /// Carries out a request, and returns what it has changed apart from [`compacted`](Self::compacted).
    pub fn apply(&mut self, logged: Logged) -> Result<Vec<Item>, Uncertain> {
        let caller = logged.caller.unwrap_or_default();
        let only = |operation| Transaction { success: vec![operation], ..Transaction::default() };
        match logged.kind.ok_or(Uncertain::Kind)? {
            Kind::Alarm(_) => self.has_alarm = true,
            _ if self.has_alarm => return Err(Uncertain::Alarm),
            Kind::Put(request) if self.allows(&caller, &request) => {
                return self.transact(only(Operation::Put(convert::put(request))));
            }
            Kind::DeleteRange(request) if self.allows(&caller, &request) => {
                return self.transact(only(Operation::DeleteRange(convert::delete_range(request))));
            }
            Kind::Txn(request) if self.allows(&caller, &request) => {
                return self.transact(convert::transaction(request).map_err(|_| Uncertain::Kind)?);
            }
            Kind::Txn(_) => return Err(Uncertain::Permission),
            Kind::Compaction(request) if request.revision <= self.revision => {
                self.compacted = self.compacted.max(request.revision);
            }
            Kind::LeaseGrant(LeaseGrantRequest { id, ttl })
                if ttl <= LEASE_TTL_MAX && !self.leases.contains(&id) =>
            {
                self.leases.insert(id);
                let ttl = ttl.max(LEASE_TTL_MIN);
                return Ok(vec![Item::Control(Control::LeaseGrant { id, ttl })]);
            }
            Kind::LeaseRevoke(request)
                if self.leases.contains(&request.id) && self.allows(&caller, &request) =>
            {
                return Ok(self.revoke(request.id));
            }
            // etcd has refused it.
            _ => {}
        }
        Ok(Vec::new())
    }

    fn allows(&self, caller: &Caller, request: &impl Guarded) -> bool {
        self.rules.allow((&caller.user, caller.auth_revision), request, |id| self.keys_of(id))
    }

    fn keys_of(&self, lease: LeaseId) -> Vec<Bytes> {
        let attached = self.records.iter().filter(|(_, record)| record.lease() == lease);
        attached.map(|(key, _)| key.clone()).collect()
    }

    fn transact(&mut self, mut transaction: Transaction) -> Result<Vec<Item>, Uncertain> {
        // What a range finds changes nothing, but a revision that it cannot read fails the transaction.
        fill_in_historical(&mut transaction, &mut std::iter::repeat(Ok(RangeResponse::default())));
        let evaluation = evaluate(self, self.revision, || self.revision + 1, &transaction);
        if evaluation.result == Err(StoreError::TooLarge) {
            return Err(Uncertain::Size);
        }
        Ok(Vec::from_iter(self.commit(evaluation.changes)))
    }

    fn revoke(&mut self, id: LeaseId) -> Vec<Item> {
        self.leases.remove(&id);
        let delete = |key: &Bytes| Change {
            record: Record::tombstone(key, self.revision + 1),
            previous: None,
        };
        let effect = self.commit(self.keys_of(id).iter().map(delete).collect());
        effect.into_iter().chain([Item::Control(Control::LeaseRevoke { id })]).collect()
    }

    fn commit(&mut self, changes: Vec<Change>) -> Option<Item> {
        if changes.is_empty() {
            return None;
        }
        self.revision += 1;
        changes.iter().for_each(|change| self.install(&change.record));
        Some(Item::Effect(Effect { revision: self.revision, changes }))
    }
}

impl View for Replay {
    fn newest(&self, key: &[u8]) -> Option<Record> {
        self.records.get(key).cloned()
    }

    fn newest_in(&self, range: &KeyRange, visit: &mut dyn FnMut(&Record)) {
        let inside = self.records.range(range.start().clone()..);
        inside.take_while(|(key, _)| range.contains(key)).for_each(|(_, record)| visit(record));
    }

    fn lease_exists(&self, lease: LeaseId) -> bool {
        self.leases.contains(&lease)
    }

    fn compacted_revision(&self) -> Revision {
        self.compacted
    }
}
