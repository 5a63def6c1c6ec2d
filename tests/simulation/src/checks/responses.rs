//! Checks every response against the log order. Its revision must lie between the committed
//! revision at the time of the request and the current one, and its content must match the model at
//! that revision. Every change has its own revision, so this checks linearizability without a
//! search.

use std::collections::BTreeSet;

use mainstay_engine::auth_version::AuthVersion;
use mainstay_engine::driver::simulated::state_hash;
use mainstay_engine::limits::LEASE_TTL_MIN;
use mainstay_engine::message::{Outcome, Request, Response};
use mainstay_engine::request::{
    HashKv, KeyRange, Operation, OperationResponse, RangeRequest, RangeResponse, Transaction,
    TransactionResponse,
};
use mainstay_engine::{LeaseId, Record, Revision, StoreError};

use super::evaluate::{check, check_range};
use super::model::Logged;
use crate::planted::Plant;
use crate::world::{PendingRequest, Requester, World};

/// The longest time that a cluster member may take to respond.
const RESPONSE_US: u64 = 140_000_000;

/// State kept to check responses.
#[derive(Default)]
pub(crate) struct Ledger {
    /// Revisions that a response attributed to a client.
    explained: BTreeSet<Revision>,
    /// The revisions up to here have been accounted for.
    accounted: Revision,
    /// Transactions since then whose outcome the client never learned.
    unknown: usize,
    /// When a member last reported a full disk.
    pub(crate) full_us: Option<u64>,
    /// When a member was last shutting down.
    pub(crate) stopping_us: Option<u64>,
    /// Requests that have timed out or found no leader.
    pub(crate) timeouts: usize,
    /// For a planted bug: the previous range and its response.
    last_range: Option<(KeyRange, RangeResponse)>,
}

impl Ledger {
    /// A request may or may not take effect.
    pub(crate) fn note_unknown(&mut self, request: &Request) {
        self.unknown += usize::from(matches!(request, Request::Transact(_)));
    }
}

impl World {
    /// Records the state in which a request arrives.
    pub(crate) fn pending_request(
        &mut self,
        request: Request,
        requester: Requester,
    ) -> PendingRequest {
        let at_us = self.now_us();
        if let Request::LeaseRevoke { id } = request {
            self.truth.revoke_sent(id, at_us);
        }
        let committed = self.truth.model.revision;
        let logged = self.truth.log.len();
        PendingRequest { request, requester, auth: None, at_us, committed, logged }
    }

    pub(crate) fn check_response(
        &mut self,
        member: u64,
        sent: &PendingRequest,
        outcome: &mut Outcome,
    ) {
        self.single.answers += 1;
        let is_prompt = self.is_single_node() || self.now_us() - sent.at_us < RESPONSE_US;
        assert!(is_prompt, "member {member} responds very late to {:?}", sent.request);
        if outcome.as_ref().is_err_and(|error| !had_no_effect(error)) {
            self.ledger.note_unknown(&sent.request);
        } else if let Request::LeaseRevoke { id } = sent.request {
            self.truth.revoke_finished(id);
        }
        let model = &self.truth.model;
        match (&sent.request, outcome) {
            (Request::Range(request), Ok(Response::Range(response))) => {
                self.check_read(member, sent, request, response);
            }
            (Request::Transact(transaction), Ok(Response::Transact(response))) => {
                self.check_window(member, sent, response.revision);
                self.check_transaction(sent, transaction, response);
            }
            (Request::HashKv { .. }, Ok(Response::HashKv(hash))) => self.check_hash(hash),
            (
                Request::LeaseGrant { id, ttl, .. },
                Ok(Response::LeaseGranted { id: got, ttl: t }),
            ) => {
                assert_eq!((*id, (*ttl).max(LEASE_TTL_MIN)), (*got, *t));
                assert!(model.leases_ever.contains(id), "granted, and not committed");
            }
            (Request::LeaseKeepAlive { id }, Ok(Response::TimeToLive(ttl))) => {
                let mut versions = (sent.logged..=self.truth.log.len())
                    .map(|position| self.truth.auth_before(position));
                assert!(
                    sent.auth.is_none_or(|auth| versions.any(|one| one == auth)),
                    "a renewal was allowed by stale users and roles"
                );
                self.truth.renewed(*id, *ttl, sent.at_us, sent.logged);
            }
            (Request::LeaseTimeToLive { id, .. }, Ok(Response::LeaseStatus(status))) => {
                // A new leader extends leases by the election timeout.
                let extension = if self.is_single_node() { 0 } else { 2 };
                assert_eq!(status.id, *id);
                assert!(status.remaining_ttl <= status.granted_ttl + extension, "{status:?}");
                self.check_attached(sent, *id, &status.keys);
            }
            (Request::Leases, Ok(Response::Leases(ids))) => {
                let known = |id: &LeaseId| model.leases_ever.contains(id);
                assert!(ids.iter().all(known), "leases that never were: {ids:?}");
            }
            (
                Request::Compact { .. } | Request::LeaseRevoke { .. },
                Ok(Response::Revision(revision)),
            ) => self.check_window(member, sent, *revision),
            (Request::Confirm | Request::PutDocument { .. }, Ok(Response::Done))
            | (Request::Members { .. }, Ok(Response::Members(_))) => {}
            (request, Ok(response)) => panic!("{response:?} to {request:?}"),
            (_, Err(error)) => self.check_error(member, sent, error),
        }
    }

    /// The revision that a response must reflect at least.
    fn floor(&self, sent: &PendingRequest) -> Revision {
        let is_local = match &sent.request {
            Request::Range(request) => request.serializable,
            Request::Transact(Transaction { success, failure, .. }) => {
                let is_serializable =
                    |one: &Operation| matches!(one, Operation::Range(range) if range.serializable);
                success.len() + failure.len() > 0
                    && success.iter().chain(failure).all(is_serializable)
            }
            request => matches!(request, Request::HashKv { .. }),
        };
        if is_local && !self.is_single_node() { 0 } else { sent.committed }
    }

    fn check_window(&self, member: u64, sent: &PendingRequest, revision: Revision) {
        let request = &sent.request;
        let floor = self.floor(sent);
        assert!(revision >= floor, "stale at {revision}, before {floor}: {request:?}");
        assert!(revision <= self.truth.model.revision, "not committed at {revision}: {request:?}");
        let applied = self.shared(member).expect("it is up").committed_revision();
        assert!(revision <= applied, "not applied at {revision}: {request:?}");
    }

    fn check_read(
        &mut self,
        member: u64,
        sent: &PendingRequest,
        request: &RangeRequest,
        response: &mut RangeResponse,
    ) {
        if self.has(Plant::RangeRepeated) && request.revision <= 0 && !request.count_only {
            let last = self.ledger.last_range.replace((request.range.clone(), response.clone()));
            if let Some((_, old)) = last.filter(|(range, _)| *range == request.range) {
                *response = RangeResponse { revision: response.revision, ..old };
            }
        }
        self.check_window(member, sent, response.revision);
        let old = request.revision > 0;
        let at = if old { request.revision } else { response.revision };
        self.single.old_reads += usize::from(old);
        let expected = self.truth.model.range(&request.range, at);
        check_range(request, &response.records, response.count, response.more, &expected)
            .unwrap_or_else(|wrong| panic!("member {member}, {request:?} at {at}: {wrong}"));
    }

    fn check_transaction(
        &mut self,
        requested: &PendingRequest,
        transaction: &Transaction,
        response: &TransactionResponse,
    ) {
        self.single.transactions += 1;
        let revision = response.revision;
        let writes = wrote(response);
        let before = if writes { revision - 1 } else { revision };
        let expected = check(&self.truth.model, transaction, response, before, revision);
        if let Some(wrong) = expected.wrong {
            panic!("at {revision}: {wrong}\n{transaction:?}\n{response:?}");
        }
        assert_eq!(writes, !expected.changes.is_empty(), "{transaction:?}: {response:?}");
        if !writes {
            return;
        }
        assert!(revision > requested.committed, "the revision predates the request");
        assert!(self.ledger.explained.insert(revision), "two clients made revision {revision}");
        if let Some(auth) = requested.auth {
            let position = self
                .truth
                .log
                .iter()
                .rposition(|item| matches!(item, Logged::Effect(at, _) if *at == revision));
            let current = self.truth.auth_before(position.expect("it is committed"));
            assert_eq!(auth, current, "revision {revision} was allowed by stale users and roles");
        }
        let by_key = |records: &[Record]| {
            let mut records = records.to_vec();
            records.sort_by(|left, right| left.key().cmp(right.key()));
            records
        };
        let logged = self.truth.model.effect(revision).unwrap_or_default();
        assert_eq!(by_key(logged), by_key(&expected.changes), "what {transaction:?} did");
    }

    fn check_hash(&mut self, response: &HashKv) {
        let model = &self.truth.model;
        let revision = response.revision;
        assert!(revision <= model.revision, "a hash of what is not committed");
        self.report.hashes += 1;
        let expected = state_hash(&model.range(&KeyRange::prefix(b""), revision));
        assert_eq!(response.hash, expected, "the hash of revision {revision}");
    }

    /// The attached keys must be those of some revision between request and response.
    fn check_attached(&self, requested: &PendingRequest, id: LeaseId, keys: &[bytes::Bytes]) {
        for key in keys {
            let later = self.truth.model.revisions_after(requested.committed);
            let mut revisions = std::iter::once(requested.committed).chain(later);
            let attached = revisions.any(|revision| {
                self.truth.model.at(key, revision).is_some_and(|record| record.lease() == id)
            });
            assert!(attached, "{key:?} was not attached to lease {id}");
        }
    }

    /// Whether a fault may have kept a read from the member's disk waiting for many seconds.
    pub(crate) fn may_have_missed_disk_deadline(&self, member: u64) -> bool {
        let faults = &self.faults;
        let has_lost_time = faults.clock_jumps + faults.pauses + faults.full_disks > 0;
        has_lost_time || self.members[&member].disk_is_stalled
    }

    fn check_error(&mut self, member: u64, sent: &PendingRequest, error: &StoreError) {
        let request = &sent.request;
        self.ledger.timeouts += usize::from(matches!(
            error,
            StoreError::TimedOut
                | StoreError::LeaderChanged
                | StoreError::NotLeader
                | StoreError::NoLeader
        ));
        let explained = match error {
            StoreError::Compacted { requested, compacted } => {
                let compact = matches!(request, Request::Compact { .. });
                (requested < compacted || compact && requested == compacted)
                    && (compact || *compacted <= self.truth.compacted())
            }
            StoreError::FutureRevision { requested, current } => {
                requested > current && *current >= self.floor(sent)
            }
            StoreError::LeaseNotFound(id) => mentions(request, *id),
            StoreError::LeaseExists(id) => {
                matches!(request, Request::LeaseGrant { id: sent, .. } if sent == id)
            }
            StoreError::KeyNotFound => matches!(request, Request::Transact(_)),
            StoreError::NoSpace => {
                let is_full = self.shared(member).is_some_and(|shared| shared.no_space());
                is_full || self.ledger.full_us.is_some_and(|full_us| full_us >= sent.at_us)
            }
            StoreError::TooManyRequests => true,
            // The refusal may also come from a former leader, whose own version is old.
            StoreError::AuthChanged => {
                sent.auth.is_some()
                    && self.truth.auth_before(self.truth.log.len()) != AuthVersion::of(None)
            }
            StoreError::Stopped => self.ledger.stopping_us.is_some_and(|at_us| at_us >= sent.at_us),
            StoreError::HistoryUnreadable(_) => {
                self.operator.has_unreadable_files
                    || self.members.values().any(|one| one.was_corrupted)
            }
            // A read of old versions has a deadline for the disk.
            StoreError::TimedOut if self.is_single_node() => {
                let reads = matches!(
                    request,
                    Request::Range(_) | Request::Transact(_) | Request::HashKv { .. }
                );
                reads && self.may_have_missed_disk_deadline(member)
            }
            StoreError::NoLeader
            | StoreError::NotLeader
            | StoreError::LeaderChanged
            | StoreError::TimedOut
            | StoreError::RefusedByLearner
            | StoreError::MemberRemoved => !self.is_single_node(),
            _ => false,
        };
        assert!(explained, "member {member} refuses {request:?}: {error}");
    }

    /// Checks that every revision since the last call has a request that may have caused it.
    pub(crate) fn check_explained(&mut self) {
        let model = &self.truth.model;
        let ledger = &mut self.ledger;
        // The end of a lease only deletes.
        let puts = |revision: &Revision| {
            !model.effect(*revision).unwrap_or_default().iter().all(Record::is_tombstone)
        };
        let revisions = model.revisions_after(ledger.accounted).filter(puts);
        let unexplained: Vec<Revision> =
            revisions.filter(|revision| !ledger.explained.contains(revision)).collect();
        let is_explained = unexplained.len() <= ledger.unknown;
        assert!(is_explained, "no request explains the revisions {unexplained:?}");
        ledger.accounted = model.revision;
        ledger.unknown = 0;
    }
}

/// Whether an error guarantees that the request had and will have no effect.
pub(crate) fn had_no_effect(error: &StoreError) -> bool {
    !matches!(error, StoreError::TimedOut | StoreError::Stopped)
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
