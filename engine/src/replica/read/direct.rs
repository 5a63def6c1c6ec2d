//! Reads of a shard that change nothing, so that any core can perform them under a read lock.
//!
//! A replica lends its runnable reads to the driver, which locks one shard at a time for a slice, and
//! none for the merge. Only a shard that is busy gets a message.

use std::collections::VecDeque;
use std::mem::take;
use std::ops::Deref;

use super::counts::Counts;
use super::merging::{Gathering, ReadStep, SLICE_STEPS, read_revision};
use crate::error::StoreError;
use crate::message::{Message, RequestId, Slice};
use crate::mvcc::{Chunk, CountChunk};
use crate::record::Revision;
use crate::replica::{Output, Replica};
use crate::request::{KeyRange, RangeRequest, RangeResponse};

/// What finding the start of a slice costs, in keys.
const SEARCH_KEYS: usize = 8;

/// A read that has left its replica. It must return before that replica's next step.
pub(crate) struct DirectRead {
    number: u64,
    read: Gathering,
    /// The replica's.
    counts: Counts,
    /// The steps that need a message or the log.
    indirect: Vec<ReadStep>,
    progress: Result<Progress, StoreError>,
}

enum Progress {
    Runnable,
    /// For the results of indirect steps.
    Waiting,
    Done(RangeResponse),
}

impl DirectRead {
    /// Continues until the read is done or must wait, or has used up `keys_left`. `replica_of` locks a
    /// core's replica, unless that is busy.
    pub(crate) fn run<R: Deref<Target = Replica>>(
        &mut self,
        keys_left: &mut usize,
        replica_of: impl Fn(usize) -> Option<R>,
    ) {
        // One that is behind gets a message, which arrives after those that it has yet to receive.
        let owner_of = |shard| replica_of(shard).filter(|owner| owner.is_up_to_date());
        let mut steps = Vec::new();
        while *keys_left > 0 && matches!(self.progress, Ok(Progress::Runnable)) {
            self.progress = match self.read.advance(&mut self.counts, &mut steps) {
                Some(response) => Ok(Progress::Done(response)),
                None if steps.is_empty() => Ok(Progress::Waiting),
                None => steps.drain(..).try_fold(Progress::Runnable, |progress, step| {
                    *keys_left = keys_left.saturating_sub(self.perform(step, owner_of)?);
                    Ok(progress)
                }),
            };
        }
    }

    /// Returns about how many keys the step has cost.
    fn perform<R: Deref<Target = Replica>>(
        &mut self,
        step: ReadStep,
        owner_of: impl Fn(usize) -> Option<R>,
    ) -> Result<usize, StoreError> {
        let range = &self.read.request.range;
        let revision = self.read.revision;
        let (keys, next) = if let ReadStep::Slice { shard, after, max_keys } = &step
            && let Some(owner) = owner_of(*shard)
        {
            let chunk = owner.read_slice(range, revision, after.as_deref(), *max_keys)?;
            let keys = chunk.records.len() + chunk.unresolved.len();
            let keys = if chunk.resume_after.is_some() { *max_keys } else { keys };
            self.read.slice_read(*shard, chunk);
            (keys, None)
        } else if let ReadStep::Count { shard, resume_from } = &step
            && let Some(owner) = owner_of(*shard)
        {
            let chunk = owner.count_slice(range, revision, resume_from.as_deref())?;
            let keys = if chunk.resume_from.is_some() { SLICE_STEPS } else { SEARCH_KEYS };
            (keys, self.read.slice_counted(*shard, chunk))
        } else {
            (0, Some(step))
        };
        self.indirect.extend(next);
        Ok(SEARCH_KEYS + keys)
    }
}

impl Replica {
    /// From now on, reads go on only when they are taken and run as a [`DirectRead`].
    pub(crate) fn lend_reads(&mut self) {
        self.runnable_reads = Some(VecDeque::new());
    }

    pub(crate) fn has_runnable_reads(&self) -> bool {
        self.runnable_reads.as_ref().is_some_and(|reads| !reads.is_empty())
    }

    /// Takes the read that has been runnable for the longest time.
    pub(crate) fn take_next_read(&mut self) -> Option<DirectRead> {
        loop {
            let number = self.runnable_reads.as_mut()?.pop_front()?;
            // It may have been cancelled, or have failed.
            if let Some(read) = self.take_read(number) {
                return Some(read);
            }
        }
    }

    /// Takes the read of a request, if that has just become runnable.
    pub(crate) fn take_read_of(&mut self, request_id: RequestId) -> Option<DirectRead> {
        let is_own =
            |number: &mut u64| self.reads.get(number).is_some_and(|of| of.request_id == request_id);
        let number = self.runnable_reads.as_mut()?.pop_back_if(is_own)?;
        self.take_read(number)
    }

    fn take_read(&mut self, number: u64) -> Option<DirectRead> {
        let read = self.reads.remove(&number)?;
        let counts = take(&mut self.counts);
        let progress = Ok(Progress::Runnable);
        Some(DirectRead { number, read, counts, indirect: Vec::new(), progress })
    }

    /// Takes a read back, and responds or requests what it lacks.
    pub(crate) fn return_read(&mut self, read: DirectRead, now_ms: u64, out: &mut Output) {
        let DirectRead { number, read, counts, indirect, progress } = read;
        self.counts = counts;
        match progress {
            Ok(Progress::Done(response)) => self.complete_read(read, response, out),
            Ok(progress) => {
                self.reads.insert(number, read);
                if let (Progress::Runnable, Some(runnable)) = (progress, &mut self.runnable_reads) {
                    runnable.push_back(number);
                }
                self.request_steps(number, indirect, out);
            }
            Err(error) => {
                self.reads.insert(number, read);
                self.end_read(number, error, out);
            }
        }
        self.resume(now_ms, out);
    }

    /// Whether the shard holds every revision that was committed before this call, and every
    /// compaction.
    pub(crate) fn is_up_to_date(&self) -> bool {
        !self.awaits_snapshot()
            && self.shard.mvcc().compacted_revision() >= self.shared.compacted_revision()
    }

    /// Responds to a request for a slice, after a snapshot that is on its way here.
    pub(crate) fn serve_shard_read(&mut self, from: usize, message: Message, out: &mut Output) {
        if self.awaits_snapshot() {
            return self.deferred_reads.push((from, message));
        }
        let response = match message {
            Message::ReadSlice {
                request_id,
                slice: Slice { range, revision, after, max_keys },
            } => {
                let result = self.read_slice(&range, revision, after.as_deref(), max_keys);
                Message::SliceRead { request_id, result }
            }
            Message::Count { request_id, range, revision, resume_from } => {
                let result = self.count_slice(&range, revision, resume_from.as_deref());
                Message::Counted { request_id, result }
            }
            other => unreachable!("not a shard read: {other:?}"),
        };
        self.send(from, response, out);
    }

    fn read_slice(
        &self,
        range: &KeyRange,
        revision: Revision,
        after: Option<&[u8]>,
        max_keys: usize,
    ) -> Result<Chunk, StoreError> {
        self.readable(revision)?;
        let mut chunk = self.shard.mvcc().range_chunk(range, revision, after, max_keys);
        if self.shard.is_ending() {
            chunk.retain(|record| self.shard.lives(record, revision));
        }
        Ok(chunk)
    }

    fn count_slice(
        &self,
        range: &KeyRange,
        revision: Revision,
        resume_from: Option<&[u8]>,
    ) -> Result<CountChunk, StoreError> {
        self.readable(revision)?;
        Ok(self.shard.count_chunk(range, revision, resume_from, SLICE_STEPS))
    }

    /// Serves a request for a single key of this shard. `None` if it needs another member or the
    /// log.
    pub(crate) fn range_at_hand(
        &self,
        request: &RangeRequest,
    ) -> Option<Result<RangeResponse, StoreError>> {
        let KeyRange::Single(key) = &request.range else { return None };
        let committed = self.shared.committed_revision();
        if (!request.serializable && self.shared.is_clustered()) || !self.is_up_to_date() {
            return None;
        }
        let compacted = self.shard.mvcc().compacted_revision();
        match read_revision(request.revision, committed, compacted) {
            Ok(revision) => self.point_read(request, key, revision, committed),
            Err(error) => Some(Err(error)),
        }
    }
}
