//! Drives reads: requests slices from shards, and evicted versions from the log.

use bytes::Bytes;

use super::merging;
use super::merging::{Gathering, LookupTarget, ReadStep, Sum};
use crate::error::StoreError;
use crate::limits;
use crate::message::{Message, RequestId, Response, Slice};
use crate::mvcc::{Visible, range};
use crate::record::{Record, Revision};
use crate::replica::{Output, Replica};
use crate::request::{HashKv, KeyRange, RangeRequest, RangeResponse};

/// A pending log lookup.
#[derive(Debug)]
pub(crate) struct PendingLookup {
    read: u64,
    target: LookupTarget,
    keys: usize,
}

impl Replica {
    /// `in_transaction`: for a transaction that waits.
    pub(crate) fn range(
        &mut self,
        (request_id, attempt): (RequestId, u32),
        request: RangeRequest,
        in_transaction: bool,
        out: &mut Output,
    ) {
        let committed = self.shared.committed_revision();
        let compacted = self.shared.compacted_revision();
        let revision = match merging::read_revision(request.revision, committed, compacted) {
            Ok(revision) => revision,
            Err(error) => return self.read_done(request_id, in_transaction, Err(error), out),
        };
        let owner = match &request.range {
            KeyRange::Single(key) => Some(self.placement.owner_of(key)),
            _ => None,
        };
        if let KeyRange::Single(key) = &request.range
            && owner == Some(self.core)
            && let Some(outcome) = self.point_read(&request, key, revision, committed)
        {
            return self.read_done(request_id, in_transaction, outcome, out);
        }
        let shards = match owner {
            Some(owner) => 1 << owner,
            None => {
                self.placement.owner_bits() & self.shared.directories().cores_of(&request.range)
            }
        };
        let mut read = Gathering::new((request_id, attempt), request, revision, committed, shards);
        read.in_transaction = in_transaction;
        self.begin_read(read, out);
    }

    fn begin_read(&mut self, read: Gathering, out: &mut Output) {
        if self.reads.len() >= limits::READS {
            let refused = Err(StoreError::TooManyRequests);
            return self.read_done(read.request_id, read.in_transaction, refused, out);
        }
        let number = self.next_read;
        self.next_read += 1;
        self.reads.insert(number, read);
        self.advance_read(number, out, |_| Ok(None));
    }

    /// Adds the `bytes` that a lookup has found to those that its request keeps, and returns the sum.
    /// Counts and aggregates keep none.
    pub(crate) fn add_found_bytes(&mut self, id: u64, bytes: usize) -> usize {
        let PendingLookup { read, target, .. } = &self.looking_up[&id];
        let read = self.reads.get_mut(read).filter(|read| read.sum.is_none());
        let (Some(read), LookupTarget::Records) = (read, target) else { return 0 };
        let historical = self.historical.get_mut(&read.request_id);
        let total =
            historical.map_or(&mut read.found_bytes, |historical| &mut historical.found_bytes);
        *total += bytes;
        *total
    }

    /// Delivers the results of a lookup from [`Output`], one per key. They may end early, after the
    /// first key or a later one.
    pub(crate) fn history_found(
        &mut self,
        id: u64,
        found: Result<Vec<Option<Record>>, StoreError>,
        now_ms: u64,
        out: &mut Output,
    ) {
        let looking = self.looking_up.remove(&id).expect("the lookup is pending");
        let PendingLookup { read: number, target, keys } = looking;
        self.looked_for -= keys;
        let compacted = self.shared.compacted_revision();
        self.advance_read(number, out, |read| {
            // A concurrent compaction may have removed the versions from the log too.
            let committed = read.revision;
            crate::mvcc::check_revision(read.revision, compacted, committed)?;
            Ok(read.looked_up(target, found?))
        });
        self.resume(now_ms, out);
    }

    /// Only one lookup at a time is large, so that small ones need not wait for it.
    fn look_up(&mut self, read: u64, target: LookupTarget, out: &mut Output) {
        let is_busy = self.looked_for > limits::LOOKUPS_AT_ONCE;
        let keys_max = if is_busy { limits::LOOKUPS_AT_ONCE } else { limits::HELD_RECORDS };
        let lookups =
            self.reads.get_mut(&read).expect("it is incomplete").lookups(target, keys_max);
        let id = self.next_lookup;
        self.next_lookup += 1;
        let keys = lookups.len();
        self.looked_for += keys;
        self.looking_up.insert(id, PendingLookup { read, target, keys });
        out.lookups.push((id, lookups));
    }

    fn read_done(
        &mut self,
        request_id: RequestId,
        in_transaction: bool,
        outcome: Result<RangeResponse, StoreError>,
        out: &mut Output,
    ) {
        if in_transaction {
            self.historical_read(request_id, outcome, out);
        } else {
            self.respond(request_id, outcome.map(Response::Range), out);
        }
    }

    /// Aggregates all live records at a revision without retaining them.
    pub(crate) fn sum(
        &mut self,
        (request_id, attempt): (RequestId, u32),
        requested: Revision,
        sum: Sum,
        out: &mut Output,
    ) {
        let committed = self.shared.committed_revision();
        let compacted = self.shared.compacted_revision();
        let revision = match merging::read_revision(requested, committed, compacted) {
            Ok(revision) => revision,
            Err(error) => return self.respond(request_id, Err(error), out),
        };
        let mut request = RangeRequest::new(KeyRange::prefix(b""));
        request.revision = requested;
        let shards = self.placement.owner_bits();
        let mut read = Gathering::new((request_id, attempt), request, revision, committed, shards);
        read.sum = Some(sum);
        self.begin_read(read, out);
    }

    /// The live record of a key at the committed revision, and that revision. `None` if the read
    /// needs another core, another member or the log.
    pub(crate) fn at_hand(
        &self,
        key: &[u8],
        serializable: bool,
    ) -> Option<(Option<Record>, Revision)> {
        let needs_confirmation = !serializable && self.shared.is_clustered();
        if needs_confirmation || self.placement.owner_of(key) != self.core {
            return None;
        }
        let committed = self.shared.committed_revision();
        if !self.is_up_to_date() || self.readable(committed).is_err() {
            return None;
        }
        Some((self.live_at(key, committed)?, committed))
    }

    /// The live record of a key of this shard at `revision`; `None` if only the log has it.
    fn live_at(&self, key: &[u8], revision: Revision) -> Option<Option<Record>> {
        match self.shard.mvcc().get_at(key, revision) {
            Visible::Live(record) if self.shard.lives(record, revision) => {
                Some(Some(record.clone()))
            }
            Visible::Live(_) | Visible::Nothing => Some(None),
            Visible::Evicted { .. } => None,
        }
    }

    /// Reads a key of this shard; `None` if only the log or a snapshot on its way here has it.
    pub(crate) fn point_read(
        &self,
        request: &RangeRequest,
        key: &Bytes,
        revision: Revision,
        committed: Revision,
    ) -> Option<Result<RangeResponse, StoreError>> {
        if let Err(error) = self.readable(revision) {
            return (!self.awaits_snapshot()).then_some(Err(error));
        }
        let records = Vec::from_iter(self.live_at(key, revision)?);
        let count = records.len();
        Some(Ok(range::build_response(request, records, count, committed)))
    }

    /// Feeds a shard's result to a read, then requests more or responds.
    pub(crate) fn advance_read(
        &mut self,
        number: u64,
        out: &mut Output,
        contribute: impl FnOnce(&mut Gathering) -> Result<Option<ReadStep>, StoreError>,
    ) {
        // A read that is over may still get slices that were on their way.
        let Some(read) = self.reads.get_mut(&number) else { return };
        let mut steps: Vec<ReadStep> = match contribute(read) {
            Ok(step) => step.into_iter().collect(),
            Err(error) => return self.end_read(number, error, out),
        };
        if let Some(runnable) = &mut self.runnable_reads {
            runnable.push_back(number);
        } else if let Some(response) = read.advance(&mut self.counts, &mut steps) {
            let read = self.reads.remove(&number).expect("just seen");
            return self.complete_read(read, response, out);
        }
        self.request_steps(number, steps, out);
    }

    /// Ends a turn of an incomplete read: sends its steps to their shards, or to the log.
    pub(super) fn request_steps(&mut self, number: u64, steps: Vec<ReadStep>, out: &mut Output) {
        let read = self.reads.get_mut(&number).expect("the read is incomplete");
        if let Err(error) = read.check_room(&self.shared) {
            return self.end_read(number, error, out);
        }
        for step in steps {
            let read = &self.reads[&number];
            let range = read.request.range.clone();
            let revision = read.revision;
            match step {
                ReadStep::Slice { shard, after, max_keys } => {
                    let slice = Slice { range, revision, after, max_keys };
                    self.send(shard, Message::ReadSlice { request_id: number, slice }, out);
                }
                ReadStep::Count { shard, resume_from } => {
                    let message =
                        Message::Count { request_id: number, range, revision, resume_from };
                    self.send(shard, message, out);
                }
                ReadStep::Lookup(_) if self.looked_for >= limits::LOOKUPS_WAITING => {
                    return self.end_read(number, StoreError::TooManyRequests, out);
                }
                ReadStep::Lookup(target) => self.look_up(number, target, out),
            }
        }
    }

    pub(super) fn complete_read(
        &mut self,
        read: Gathering,
        response: RangeResponse,
        out: &mut Output,
    ) {
        let result = match read.sum {
            None => return self.read_done(read.request_id, read.in_transaction, Ok(response), out),
            Some(Sum::Usage(usage)) => Response::Usage(usage.largest()),
            Some(Sum::Hash(hash)) => Response::HashKv(HashKv {
                hash: hash.value(),
                revision: read.revision,
                compacted_revision: self.shared.compacted_revision(),
                current_revision: response.revision,
            }),
        };
        self.respond(read.request_id, Ok(result), out);
    }

    /// Fails a read. One at the newest revision that a compaction overtook restarts instead, since
    /// its client named no revision.
    pub(crate) fn end_read(&mut self, number: u64, error: StoreError, out: &mut Output) {
        const ATTEMPTS_MAX: u32 = 4;
        let Some(read) = self.reads.remove(&number) else { return };
        let overtaken = matches!(error, StoreError::Compacted { .. }) && read.request.revision <= 0;
        if overtaken && read.attempt < ATTEMPTS_MAX {
            let attempt = (read.request_id, read.attempt + 1);
            if let Some(sum) = read.sum {
                return self.sum(attempt, read.request.revision, sum.afresh(), out);
            }
            return self.range(attempt, read.request, read.in_transaction, out);
        }
        self.read_done(read.request_id, read.in_transaction, Err(error), out);
    }
}
