//! Checks every response against the log order. Its revision must lie between the committed
//! revision at the time of the request and the current one, and its content must match the model at
//! that revision. Every change has its own revision, so this checks linearizability without a
//! search.

use std::collections::hash_map::DefaultHasher;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{Hash, Hasher};

use mainstay_engine::message::{Outcome, Request, Response, Token};
use mainstay_engine::request::{
    HashKv, KeyRange, Operation, OperationResponse, RangeRequest, RangeResponse, Transaction,
    TransactionResponse,
};
use mainstay_engine::{LeaseId, Record, Revision, StoreError};

use super::bugs::Bug;
use super::evaluate::{check, check_range};
use super::world::{PendingRequest, World};

/// State kept to check responses.
#[derive(Default)]
pub(super) struct Ledger {
    /// Revisions that a response attributed to a client.
    explained: BTreeSet<Revision>,
    /// The revision at the last start.
    started_at: Revision,
    /// Writes whose outcome the client never learned.
    unknown: usize,
    /// Leases that clients have revoked.
    pub(super) revokes: BTreeSet<LeaseId>,
    /// The earliest time at which each lease may expire, in ms.
    pub(super) deadlines: BTreeMap<LeaseId, u64>,
    /// The store's hash of each state, keyed by the simulator's own hash.
    hashes: BTreeMap<u64, u64>,
    /// For the planted stale read.
    last_range: Option<(KeyRange, RangeResponse)>,
}

impl World {
    pub(super) fn on_response(&mut self, core: usize, token: Token, outcome: Outcome) {
        let requested = self.pending.remove(&(core, token));
        let requested =
            requested.unwrap_or_else(|| panic!("response without a request: {outcome:?}"));
        if let Ok(Response::SnapshotSlice(slice)) = outcome {
            return self.slice_taken(slice);
        }
        self.report.answers += 1;
        match (&requested.request, outcome) {
            (Request::Range(request), Ok(Response::Range(response))) => {
                self.check_read(&requested, request, response);
            }
            (Request::Transact(transaction), Ok(Response::Transact(response))) => {
                self.check_transaction(&requested, transaction, &response);
            }
            (Request::HashKv { .. }, Ok(Response::HashKv(result))) => self.check_hash(&result),
            (
                Request::LeaseGrant { id, ttl, .. },
                Ok(Response::LeaseGranted { id: got, ttl: t }),
            ) => {
                assert_eq!((id, ttl), (&got, &t));
                assert!(self.model.leases_ever.contains(id), "granted, and not in the log");
            }
            (Request::LeaseKeepAlive { id }, Ok(Response::TimeToLive(ttl))) => {
                let renewed = requested.at_ms + ttl as u64 * 1000;
                let deadline = self.ledger.deadlines.entry(*id).or_default();
                *deadline = renewed.max(*deadline);
            }
            (Request::LeaseTimeToLive { id, keys }, Ok(Response::LeaseStatus(status))) => {
                assert_eq!(status.id, *id);
                assert!(status.remaining_ttl <= status.granted_ttl);
                if *keys {
                    self.check_attached(&requested, *id, &status.keys);
                }
            }
            (Request::Leases, Ok(Response::Leases(ids))) => {
                let known = |id: &LeaseId| self.model.leases_ever.contains(id);
                assert!(ids.iter().all(known), "leases that never were: {ids:?}");
            }
            (
                Request::Compact { .. } | Request::LeaseRevoke { .. },
                Ok(Response::Revision(revision)),
            ) => {
                self.check_window(&requested, revision);
            }
            (_, Ok(result)) => panic!("{result:?} to {:?}", requested.request),
            (_, Err(error)) => self.check_error(&requested, &error),
        }
    }

    fn check_window(&self, requested: &PendingRequest, revision: Revision) {
        let committed = self.model.revision;
        let request = &requested.request;
        assert!(revision >= requested.committed, "stale at {revision}: {request:?}");
        assert!(revision <= committed, "not committed at {revision}: {request:?}");
    }

    fn check_read(
        &mut self,
        requested: &PendingRequest,
        request: &RangeRequest,
        mut response: RangeResponse,
    ) {
        if self.bug == Some(Bug::StaleRead) && request.revision <= 0 && !request.count_only {
            let last = self.ledger.last_range.take();
            let same = last.filter(|(range, _)| *range == request.range);
            self.ledger.last_range = Some((request.range.clone(), response.clone()));
            if let Some((_, old)) = same {
                response = RangeResponse { revision: response.revision, ..old };
            }
        }
        self.check_window(requested, response.revision);
        let old = request.revision > 0;
        let at = if old { request.revision } else { response.revision };
        self.report.old_reads += usize::from(old);
        let expected = self.model.range(&request.range, at);
        check_range(request, &response.records, response.count, response.more, &expected)
            .unwrap_or_else(|wrong| panic!("{request:?} at {at}: {wrong}"));
    }

    fn check_transaction(
        &mut self,
        requested: &PendingRequest,
        transaction: &Transaction,
        response: &TransactionResponse,
    ) {
        self.check_window(requested, response.revision);
        self.report.transactions += 1;
        let revision = response.revision;
        let writes = wrote(response);
        let before = if writes { revision - 1 } else { revision };
        let expected = check(&self.model, transaction, response, before, revision);
        if let Some(wrong) = expected.wrong {
            panic!("at {revision}: {wrong}\n{transaction:?}\n{response:?}");
        }
        assert_eq!(writes, !expected.changes.is_empty(), "{transaction:?}: {response:?}");
        if !writes {
            return;
        }
        assert!(revision > requested.committed, "the revision predates the request");
        assert!(self.ledger.explained.insert(revision), "two clients made revision {revision}");
        let by_key = |records: &[Record]| {
            let mut records = records.to_vec();
            records.sort_by(|left, right| left.key().cmp(right.key()));
            records
        };
        let logged = self.model.effect(revision).unwrap_or_default();
        assert_eq!(by_key(logged), by_key(&expected.changes), "what {transaction:?} did");
    }

    fn check_hash(&mut self, response: &HashKv) {
        assert!(response.revision <= self.model.revision, "a hash of what is not committed");
        self.report.hashes += 1;
        let mut hasher = DefaultHasher::new();
        for record in self.model.range(&KeyRange::prefix(b""), response.revision) {
            let numbers =
                [record.create_revision(), record.mod_revision(), record.version(), record.lease()];
            (record.key(), record.value(), numbers).hash(&mut hasher);
        }
        let before = *self.ledger.hashes.entry(hasher.finish()).or_insert(response.hash);
        assert_eq!(before, response.hash, "two hashes of one state, at {}", response.revision);
        let same = self.ledger.hashes.values().filter(|&&hash| hash == response.hash).count();
        assert_eq!(same, 1, "one hash of two states, at {}", response.revision);
    }

    /// The attached keys must be those of some revision between request and response.
    fn check_attached(&self, requested: &PendingRequest, id: LeaseId, keys: &[bytes::Bytes]) {
        for key in keys {
            let mut revisions = requested.committed..=self.model.revision;
            let attached = revisions.any(|revision| {
                self.model.at(key, revision).is_some_and(|record| record.lease() == id)
            });
            assert!(attached, "{key:?} was not attached to lease {id}");
        }
    }

    fn check_error(&mut self, sent: &PendingRequest, error: &StoreError) {
        let request = &sent.request;
        let explained = match error {
            StoreError::Compacted { requested, compacted } => {
                let compact = matches!(request, Request::Compact { .. });
                (requested < compacted || compact && requested == compacted)
                    && (compact || *compacted <= self.model.compacted)
            }
            StoreError::FutureRevision { requested, current } => {
                requested > current && *current >= sent.committed
            }
            StoreError::LeaseNotFound(id) => mentions(request, *id),
            StoreError::LeaseExists(id) => {
                matches!(request, Request::LeaseGrant { id: sent, .. } if sent == id)
            }
            StoreError::KeyNotFound => matches!(request, Request::Transact(_)),
            StoreError::NoSpace => {
                self.shared.disk_is_full() || self.full_ms.is_some_and(|full| full >= sent.at_ms)
            }
            StoreError::TooManyRequests => true,
            _ => false,
        };
        assert!(explained, "{request:?} is refused: {error}");
    }

    pub(super) fn leases_ended(&mut self, ended: &[LeaseId]) {
        for id in ended {
            self.report.leases_ended += 1;
            let deadline = self.ledger.deadlines.remove(id).unwrap_or_default();
            let requested = self.ledger.revokes.contains(id);
            let now = self.true_ms;
            assert!(requested || now >= deadline, "lease {id} ends at {now}, before {deadline}");
            let waits = |requested: &PendingRequest| matches!(requested.request, Request::LeaseRevoke { id: other } if other == *id);
            if !self.pending.values().any(waits) {
                self.ledger.revokes.remove(id);
            }
        }
    }

    /// Requests pending at a crash never get a response.
    pub(super) fn forget_pending(&mut self) {
        self.ledger.started_at = self.model.revision;
        self.ledger.unknown = 0;
    }

    /// Final checks, once the store is idle.
    pub(super) fn check_end(&mut self) {
        let forgotten: Vec<_> = self.pending.keys().copied().collect();
        let unknown = self.ledger.unknown + forgotten.len();
        for key in forgotten {
            self.pending.remove(&key);
        }
        let revisions = self.ledger.started_at + 1..=self.model.revision;
        let unexplained = revisions.filter(|revision| {
            !self.ledger.explained.contains(revision)
                && !self
                    .model
                    .effect(*revision)
                    .unwrap_or_default()
                    .iter()
                    .all(Record::is_tombstone)
        });
        let unexplained: Vec<Revision> = unexplained.collect();
        assert!(unexplained.len() <= unknown, "no request explains the revisions {unexplained:?}");
        assert_eq!(self.shared.committed_revision(), self.model.revision);
        self.drain_watches();
        self.check_memory();
    }

    /// Versions that no read at or above the floor can see must have left memory.
    fn check_memory(&mut self) {
        let mut versions = 0;
        // A deletion's tombstones are created during other writes, and wait behind them in the
        // compaction queue.
        let mut allowed = self.model.keys() + self.model.deleted_keys;
        let mut floor = Revision::MAX;
        let mut floors = Vec::new();
        for replica in &mut self.replicas {
            versions += replica.shard().mvcc().usage().versions;
            floor = floor.min(replica.hub().ring_begins_after());
            floors.push((replica.shard().mvcc().floor(), replica.hub().ring_begins_after()));
        }
        allowed += self.model.effects(floor + 1..=Revision::MAX).count();
        let revision = self.model.revision;
        assert!(
            versions <= allowed,
            "{versions} versions in memory, for {allowed} changes, at {revision} with floors and \
             rings that begin at {floors:?}"
        );
    }
}

fn mentions(request: &Request, lease: LeaseId) -> bool {
    fn puts(transaction: &Transaction, lease: LeaseId) -> bool {
        transaction.success.iter().chain(&transaction.failure).any(|operation| match operation {
            Operation::Put(put) => put.lease == lease,
            Operation::Transaction(nested) => puts(nested, lease),
            _ => false,
        })
    }
    match request {
        Request::LeaseRevoke { id }
        | Request::LeaseKeepAlive { id }
        | Request::LeaseTimeToLive { id, .. } => *id == lease,
        Request::Transact(transaction) => puts(transaction, lease),
        _ => false,
    }
}

/// Whether a transaction's response reports a change.
fn wrote(response: &TransactionResponse) -> bool {
    response.responses.iter().any(|response| match response {
        OperationResponse::Put { .. } => true,
        OperationResponse::DeleteRange { deleted, .. } => *deleted > 0,
        OperationResponse::Transaction(nested) => wrote(nested),
        OperationResponse::Range(_) => false,
    })
}
