//! A read over several shards: slices from each, merged by key at one revision.
//!
//! Shards are read a slice at a time, so a list of any size blocks no core for longer than one
//! slice. Keys are spread by their hash, so a limited read takes each shard's likely share, and
//! returns to the few that have more. Evicted versions are [looked up](super::held) after the merge.

use std::vec;

use bytes::Bytes;

use super::counts::Counts;
use super::held::{Held, placeholder};
use super::state_hash::StateHash;
use super::tournament::Tournament;
use super::usage::UsageByPrefix;
use crate::error::StoreError;
use crate::message::RequestId;
use crate::mvcc::range::{self, Chunk, CountChunk, Lookup};
use crate::placement::cores_in;
use crate::record::{Record, Revision};
use crate::replica::response_room::GatheredBytes;
use crate::request::{RangeRequest, RangeResponse};
use crate::shared::Shared;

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
    /// The result of [`Gathering::lookups`] goes to [`Gathering::looked_up`].
    Lookup(LookupTarget),
}

/// What a lookup completes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LookupTarget {
    Records,
    /// A slice of this shard's count.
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
    /// The request's ID, and the number of this attempt.
    pub(crate) request_id: RequestId,
    pub(crate) attempt: u32,
    pub(crate) request: RangeRequest,
    /// The revision that is read; fixed for all slices.
    pub(crate) revision: Revision,
    /// The store's revision when the read began.
    header_revision: Revision,
    /// A bit for each shard that is read.
    shards: u64,
    /// One for each of these.
    parts: Vec<Part>,
    /// Orders the parts, once each has shown a key or ended.
    tournament: Option<Tournament>,
    /// The last record that was merged, while the one that follows it in its part is unknown.
    last_of_slice: Option<Record>,
    /// The number of records that suffices, if not all are needed.
    needed: Option<usize>,
    merged: Vec<Record>,
    merged_bytes: GatheredBytes,
    /// Receives the records instead of `merged` if only an aggregate is wanted.
    pub(crate) sum: Option<Sum>,
    /// The outcome is for a transaction that waits for it.
    pub(crate) in_transaction: bool,
    /// The size of the records that it has read from the log.
    pub(crate) found_bytes: usize,
    /// What follows `merged`, from the first missing version on.
    held: Held,
    /// The slices of counts that wait for a lookup, each with its shard.
    incomplete: Vec<(usize, CountChunk)>,
    /// `None` until counting has begun.
    count: Option<usize>,
    counts_missing: usize,
    /// Shards that have counted a slice, and where the next one begins.
    count_on: Vec<(usize, Bytes)>,
}

/// One shard's records that are not merged yet.
#[derive(Debug, Default)]
struct Part {
    buffer: vec::IntoIter<Record>,
    /// Where the next slice begins; meaningless when `ended`.
    after: Option<Bytes>,
    /// The number of slices that were requested, and the size of the last.
    slices: u32,
    max_keys: usize,
    /// Most keys of the last slice were not live.
    is_sparse: bool,
    requested: bool,
    ended: bool,
}

impl Part {
    fn next_key(&self) -> Option<&[u8]> {
        self.buffer.as_slice().first().map(Record::key)
    }

    /// Whether its next key is unknown, which stops the merge.
    fn needs_slice(&self) -> bool {
        self.buffer.len() == 0 && !self.ended
    }
}

/// How many of the next `records` one of `shards` will hold at most, five times out of six: the mean
/// and one standard deviation. Reading more keys would cost more than the further slices do.
fn likely_share(records: usize, shards: usize) -> usize {
    let mean = records.div_ceil(shards).min(SLICE_KEYS);
    (mean + mean.isqrt()).min(records)
}

impl Gathering {
    pub(crate) fn new(
        (request_id, attempt): (RequestId, u32),
        request: RangeRequest,
        revision: Revision,
        header_revision: Revision,
        shards: u64,
    ) -> Gathering {
        Gathering {
            request_id,
            attempt,
            needed: range::records_needed(&request),
            request,
            revision,
            header_revision,
            shards,
            parts: (0..shards.count_ones()).map(|_| Part::default()).collect(),
            tournament: None,
            last_of_slice: None,
            merged: Vec::new(),
            merged_bytes: GatheredBytes::default(),
            sum: None,
            in_transaction: false,
            found_bytes: 0,
            held: Held::default(),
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
        let is_whole = self.is_exhausted() && self.held.is_empty();
        if self.missing() > 0 && !is_whole {
            if !self.is_exhausted() && !self.held.is_full(self.missing()) {
                self.request_slices(steps);
            } else if self.held.begin_lookup() {
                steps.push(ReadStep::Lookup(LookupTarget::Records));
            }
            return None;
        }
        let count = if is_whole && self.needed != Some(0) {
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

    /// Fails if the memory budget has no room for the records that are merged so far.
    pub(crate) fn check_room(&mut self, shared: &Shared) -> Result<(), StoreError> {
        if !self.held.is_empty() {
            self.held.fit_into(shared.memory_room_bytes());
        }
        self.merged_bytes.grow_to(self.merged.len(), shared)
    }

    /// How many more records the response needs.
    fn missing(&self) -> usize {
        self.needed.map_or(usize::MAX, |needed| needed.saturating_sub(self.merged.len()))
    }

    fn request_slices(&mut self, steps: &mut Vec<ReadStep>) {
        let share = likely_share(self.missing(), self.parts.len());
        let parts = cores_in(self.shards).zip(&mut self.parts);
        for (shard, part) in parts.filter(|(_, part)| part.needs_slice() && !part.requested) {
            // Slices double, in case this shard has far more than its share. They pass over deleted
            // keys in the largest steps.
            let doubled = share << part.slices.min(SLICE_KEYS.ilog2());
            part.max_keys = if part.is_sparse { SLICE_KEYS } else { doubled.min(SLICE_KEYS) };
            part.requested = true;
            part.slices = part.slices.saturating_add(1);
            steps.push(ReadStep::Slice {
                shard,
                after: part.after.take(),
                max_keys: part.max_keys,
            });
        }
    }

    fn counted(&mut self, steps: &mut Vec<ReadStep>) -> Option<usize> {
        if self.count.is_none() {
            self.count = Some(0);
            self.counts_missing = self.parts.len();
            let first = |shard| ReadStep::Count { shard, resume_from: None };
            steps.extend(cores_in(self.shards).map(first));
        }
        let next = |(shard, from)| ReadStep::Count { shard, resume_from: Some(from) };
        steps.extend(self.count_on.drain(..).map(next));
        if self.counts_missing > 0 { None } else { self.count }
    }

    fn is_exhausted(&self) -> bool {
        self.parts.iter().all(|part| part.ended && part.buffer.len() == 0)
    }

    /// Moves records to the response in key order, while every shard's next record is known.
    fn merge(&mut self) {
        let parts = &mut self.parts[..];
        if parts.is_empty() || parts.iter().any(Part::needs_slice) {
            return;
        }
        let begin = || Tournament::new(parts.len(), |index| parts[index].next_key());
        let tournament = self.tournament.get_or_insert_with(begin);
        if let Some(last) = self.last_of_slice.take() {
            tournament.replay(last.key(), |index| parts[index].next_key());
        }
        let needed = self.needed.unwrap_or(usize::MAX);
        while self.merged.len() < needed
            && self.last_of_slice.is_none()
            && (self.held.is_empty() || !self.held.is_full(needed - self.merged.len()))
        {
            let part = &mut parts[tournament.winner()];
            let Some(record) = part.buffer.next() else { return };
            if part.needs_slice() {
                self.last_of_slice = Some(record.clone())
            } else {
                tournament.replay(record.key(), |index| parts[index].next_key())
            }
            if record.is_tombstone() || !self.held.is_empty() {
                self.held.push(record);
            } else {
                accept(&mut self.sum, &mut self.merged, record);
            }
        }
    }

    pub(crate) fn slice_read(&mut self, shard: usize, mut chunk: Chunk) {
        let index = (self.shards & ((1 << shard) - 1)).count_ones() as usize;
        let part = &mut self.parts[index];
        assert!(part.requested && part.needs_slice());
        part.requested = false;
        part.after = chunk.resume_after.take();
        part.ended = part.after.is_none();
        part.buffer = chunk.filled(|lookup| Some(placeholder(lookup))).into_iter();
        part.is_sparse = part.buffer.len() < part.max_keys.div_ceil(2);
    }

    /// Takes a slice of a count, and returns a lookup for its evicted versions, if any.
    pub(crate) fn slice_counted(&mut self, shard: usize, chunk: CountChunk) -> Option<ReadStep> {
        assert!(self.counts_missing > 0);
        if !chunk.unresolved.is_empty() {
            self.incomplete.push((shard, chunk));
            return Some(ReadStep::Lookup(LookupTarget::CountOf(shard)));
        }
        *self.count.get_or_insert(0) += chunk.count;
        match chunk.resume_from {
            Some(from) => self.count_on.push((shard, from)),
            None => self.counts_missing -= 1,
        }
        None
    }

    fn incomplete_count(&self, shard: usize) -> usize {
        self.incomplete.iter().position(|(of, _)| *of == shard).expect("the lookup is pending")
    }

    /// The versions of a [`ReadStep::Lookup`], or the first `keys_max` of them.
    pub(crate) fn lookups(&mut self, target: LookupTarget, keys_max: usize) -> Vec<Lookup> {
        match target {
            LookupTarget::Records => self.held.lookups(keys_max),
            LookupTarget::CountOf(shard) => {
                let (_, chunk) = &self.incomplete[self.incomplete_count(shard)];
                chunk.unresolved.iter().take(keys_max).cloned().collect()
            }
        }
    }

    /// Takes the results for the first keys of a lookup. If those are not all, a count returns a lookup of the
    /// others.
    pub(crate) fn looked_up(
        &mut self,
        target: LookupTarget,
        found: Vec<Option<Record>>,
    ) -> Option<ReadStep> {
        let LookupTarget::CountOf(shard) = target else {
            self.held.resolve(found, |record| accept(&mut self.sum, &mut self.merged, record));
            return None;
        };
        let (_, mut chunk) = self.incomplete.swap_remove(self.incomplete_count(shard));
        let others = chunk.unresolved.split_off(found.len());
        chunk.resolve(&found);
        chunk.unresolved = others;
        self.slice_counted(shard, chunk)
    }
}

/// Adds the next record to the result.
fn accept(sum: &mut Option<Sum>, merged: &mut Vec<Record>, record: Record) {
    match sum {
        Some(Sum::Hash(hash)) => hash.add(&record),
        Some(Sum::Usage(usage)) => usage.add(&record),
        None => merged.push(record),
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
