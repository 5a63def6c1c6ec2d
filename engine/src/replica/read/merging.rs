//! A read over several shards: slices from each, merged by key at one revision.
//!
//! Shards are read a slice at a time, so a list of any size blocks no core for longer than one
//! slice, and a limited read takes no more from each shard than it may need. Evicted versions are
//! looked up in the log per slice.

use std::collections::VecDeque;

use bytes::Bytes;

use super::counts::Counts;
use super::state_hash::StateHash;
use super::usage::UsageByPrefix;
use crate::error::StoreError;
use crate::message::Token;
use crate::mvcc::range::{self, Chunk, CountChunk, Lookup};
use crate::record::{Record, Revision};
use crate::request::{RangeRequest, RangeResponse};

/// Keys that one slice looks at: about 50 microseconds of a core.
pub(crate) const SLICE_KEYS: usize = 512;

/// Steps of a count that one slice does: a key, or a hundred whose number is known.
pub(crate) const SLICE_STEPS: usize = SLICE_KEYS;

/// The next request of a read.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum ReadStep {
    Slice {
        shard: usize,
        after: Option<Bytes>,
        max_keys: usize,
    },
    Count {
        shard: usize,
        resume_from: Option<Bytes>,
    },
    /// Versions missing from a slice; the result goes to [`Gathering::looked_up`].
    Lookup {
        target: LookupTarget,
        lookups: Vec<Lookup>,
    },
}

/// The slice that a lookup completes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LookupTarget {
    SliceOf(usize),
    CountOf(usize),
}

/// An aggregate over all records.
#[derive(Debug)]
pub(crate) enum Sum {
    Hash(Box<StateHash>),
    Usage(UsageByPrefix),
}

impl Sum {
    /// An empty aggregate of the same kind, for a restarted read.
    pub(crate) fn afresh(&self) -> Sum {
        match self {
            Sum::Hash(_) => Sum::Hash(Box::default()),
            Sum::Usage(usage) => Sum::Usage(usage.afresh()),
        }
    }
}

/// One read in progress.
#[derive(Debug)]
pub(crate) struct Gathering {
    /// The request's token, and the number of this attempt.
    pub(crate) token: Token,
    pub(crate) attempt: u32,
    pub(crate) request: RangeRequest,
    /// The revision that is read; fixed for all slices.
    pub(crate) revision: Revision,
    /// The store's revision when the read began.
    header_revision: Revision,
    parts: Vec<Part>,
    /// The number of records that suffices, if not all are needed.
    needed: Option<usize>,
    merged: Vec<Record>,
    /// Receives the records instead of `merged` if only an aggregate is wanted.
    pub(crate) sum: Option<Sum>,
    /// The outcome is for a transaction that waits for it.
    pub(crate) past: bool,
    /// Slices that wait for what is looked up.
    incomplete: Vec<Incomplete>,
    /// `None` until counting has begun.
    count: Option<usize>,
    counts_missing: usize,
    /// Shards that have counted a slice, and where the next one begins.
    count_on: Vec<(usize, Bytes)>,
}

#[derive(Debug)]
enum Incomplete {
    Slice(usize, Chunk),
    Count(usize, CountChunk),
}

impl Incomplete {
    fn target(&self) -> LookupTarget {
        match self {
            Incomplete::Slice(shard, _) => LookupTarget::SliceOf(*shard),
            Incomplete::Count(shard, _) => LookupTarget::CountOf(*shard),
        }
    }

    fn lookups(&self) -> Vec<Lookup> {
        match self {
            Incomplete::Slice(_, chunk) => {
                chunk.unresolved.iter().map(|(_, lookup)| lookup.clone()).collect()
            }
            Incomplete::Count(_, chunk) => chunk.unresolved.clone(),
        }
    }
}

#[derive(Debug)]
struct Part {
    shard: usize,
    buffer: VecDeque<Record>,
    /// Where the next slice begins; meaningless when `ended`.
    after: Option<Bytes>,
    requested: bool,
    ended: bool,
}

impl Gathering {
    pub(crate) fn new(
        (token, attempt): (Token, u32),
        request: RangeRequest,
        revision: Revision,
        header_revision: Revision,
        shards: impl Iterator<Item = usize>,
    ) -> Gathering {
        let part = |shard| Part {
            shard,
            buffer: VecDeque::new(),
            after: None,
            requested: false,
            ended: false,
        };
        Gathering {
            token,
            attempt,
            needed: range::records_needed(&request),
            request,
            revision,
            header_revision,
            parts: shards.map(part).collect(),
            merged: Vec::new(),
            sum: None,
            past: false,
            incomplete: Vec::new(),
            count: None,
            counts_missing: 0,
            count_on: Vec::new(),
        }
    }

    /// Merges the buffered records. Returns the response if it is complete, or else adds the next
    /// steps.
    pub(crate) fn advance(
        &mut self,
        counts: &mut Counts,
        steps: &mut Vec<ReadStep>,
    ) -> Option<RangeResponse> {
        self.merge();
        let enough = self.needed.is_some_and(|needed| self.merged.len() >= needed);
        if !enough && !self.is_exhausted() {
            let first = self.needed.map_or(SLICE_KEYS, |needed| needed.min(SLICE_KEYS));
            for part in &mut self.parts {
                if part.buffer.is_empty() && !part.ended && !part.requested {
                    part.requested = true;
                    // A slice without a live key met deleted ones: take larger steps over them.
                    let max_keys = if part.after.is_none() { first } else { SLICE_KEYS };
                    let after = part.after.clone();
                    steps.push(ReadStep::Slice { shard: part.shard, after, max_keys });
                }
            }
            return None;
        }
        let count = if self.is_exhausted() && self.needed != Some(0) {
            self.merged.len()
        } else {
            let known = counts.find(&self.request.range, self.revision, &self.merged);
            let count = known.filter(|_| self.count.is_none()).or_else(|| self.counted(steps))?;
            counts.remember(&self.request.range, self.revision, &self.merged, count);
            count
        };
        let records = std::mem::take(&mut self.merged);
        Some(range::build_response(&self.request, records, count, self.header_revision))
    }

    fn counted(&mut self, steps: &mut Vec<ReadStep>) -> Option<usize> {
        if self.count.is_none() {
            self.count = Some(0);
            self.counts_missing = self.parts.len();
            let first = |part: &Part| ReadStep::Count { shard: part.shard, resume_from: None };
            steps.extend(self.parts.iter().map(first));
        }
        let next = |(shard, from)| ReadStep::Count { shard, resume_from: Some(from) };
        steps.extend(self.count_on.drain(..).map(next));
        if self.counts_missing > 0 { None } else { self.count }
    }

    fn is_exhausted(&self) -> bool {
        self.parts.iter().all(|part| part.ended && part.buffer.is_empty())
    }

    /// Moves records to the response in key order, while every shard's next record is known.
    fn merge(&mut self) {
        while self.parts.iter().all(|part| part.ended || !part.buffer.is_empty()) {
            if self.needed.is_some_and(|needed| self.merged.len() >= needed) {
                return;
            }
            let smallest = self
                .parts
                .iter_mut()
                .filter(|part| !part.buffer.is_empty())
                .min_by(|left, right| left.buffer[0].key().cmp(right.buffer[0].key()));
            let Some(part) = smallest else { return };
            let Some(record) = part.buffer.pop_front() else { return };
            match &mut self.sum {
                Some(Sum::Hash(hash)) => hash.add(&record),
                Some(Sum::Usage(usage)) => usage.add(&record),
                None => self.merged.push(record),
            }
        }
    }

    /// Takes a slice, and returns a lookup for its evicted versions, if any.
    pub(crate) fn slice_read(&mut self, shard: usize, chunk: Chunk) -> Option<ReadStep> {
        assert!(self.part(shard).requested);
        if !chunk.unresolved.is_empty() {
            return Some(self.wait_for(Incomplete::Slice(shard, chunk)));
        }
        let part = self.part(shard);
        assert!(part.buffer.is_empty());
        part.requested = false;
        part.buffer = chunk.records.into();
        part.ended = chunk.resume_after.is_none();
        part.after = chunk.resume_after;
        None
    }

    /// Takes a slice of a count, and returns a lookup for its evicted versions, if any.
    pub(crate) fn slice_counted(&mut self, shard: usize, chunk: CountChunk) -> Option<ReadStep> {
        assert!(self.counts_missing > 0);
        if !chunk.unresolved.is_empty() {
            return Some(self.wait_for(Incomplete::Count(shard, chunk)));
        }
        *self.count.get_or_insert(0) += chunk.count;
        match chunk.resume_from {
            Some(from) => self.count_on.push((shard, from)),
            None => self.counts_missing -= 1,
        }
        None
    }

    fn wait_for(&mut self, incomplete: Incomplete) -> ReadStep {
        let (target, lookups) = (incomplete.target(), incomplete.lookups());
        self.incomplete.push(incomplete);
        ReadStep::Lookup { target, lookups }
    }

    /// Completes a slice with the result of its lookup.
    pub(crate) fn looked_up(&mut self, target: LookupTarget, found: Vec<Option<Record>>) {
        let waits = self.incomplete.iter().position(|slice| slice.target() == target);
        let nothing_missing =
            match self.incomplete.swap_remove(waits.expect("the lookup is pending")) {
                Incomplete::Slice(shard, mut chunk) => {
                    chunk.resolve(found);
                    self.slice_read(shard, chunk)
                }
                Incomplete::Count(shard, mut chunk) => {
                    chunk.resolve(&found);
                    self.slice_counted(shard, chunk)
                }
            };
        assert!(nothing_missing.is_none());
    }

    fn part(&mut self, shard: usize) -> &mut Part {
        self.parts
            .iter_mut()
            .find(|part| part.shard == shard)
            .expect("only shards of this read respond")
    }
}

/// The revision to read at: the newest committed one, or the requested one if it is readable.
pub(crate) fn read_revision(
    requested: Revision,
    committed: Revision,
    compacted: Revision,
) -> Result<Revision, StoreError> {
    if requested <= 0 {
        return Ok(committed);
    }
    crate::mvcc::check_revision(requested, compacted, committed)?;
    Ok(requested)
}
