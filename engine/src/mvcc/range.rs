//! Reads and counts ranges in slices, and builds responses as etcd does.

use std::cmp::Ordering;
use std::ops::Bound;

use bytes::Bytes;

use super::index::Mvcc;
use super::order::Order;
use super::version::{FETCHED_AHEAD, Handle, Versions, Visible, fetching_ahead};
use crate::record::{Record, Revision};
use crate::request::{KeyRange, RangeRequest, RangeResponse, SortDirection, SortTarget};

/// A WAL lookup of the newest version of `key` at or before `revision`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Lookup {
    pub key: Bytes,
    pub revision: Revision,
}

/// A slice of a range.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Chunk {
    /// The records found, by key.
    pub records: Vec<Record>,
    /// Pending lookups in key order, each with its insertion index in `records`.
    pub unresolved: Vec<(usize, Lookup)>,
    /// Resume after this key; `None` at the end of the range.
    pub resume_after: Option<Bytes>,
}

/// A slice of a count.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct CountChunk {
    pub count: usize,
    /// Keys that count only if their lookup finds a live version.
    pub unresolved: Vec<Lookup>,
    /// Resume at this key; `None` at the end of the range.
    pub resume_from: Option<Bytes>,
}

impl Chunk {
    fn add(&mut self, key: &[u8], visible: Visible<'_>) {
        match visible {
            Visible::Live(record) => self.records.push(record.clone()),
            Visible::Nothing => {}
            Visible::Evicted { upto, .. } => {
                let lookup = Lookup { key: Bytes::copy_from_slice(key), revision: upto };
                self.unresolved.push((self.records.len(), lookup));
            }
        }
    }

    /// The records in key order, with what `version` gives for each pending lookup.
    pub(crate) fn filled(self, mut version: impl FnMut(&Lookup) -> Option<Record>) -> Vec<Record> {
        if self.unresolved.is_empty() {
            return self.records;
        }
        let mut all = Vec::with_capacity(self.records.len() + self.unresolved.len());
        let mut known = self.records.into_iter().enumerate().peekable();
        for (slot, lookup) in &self.unresolved {
            while let Some((_, record)) = known.next_if(|(index, _)| index < slot) {
                all.push(record);
            }
            all.extend(version(lookup));
        }
        all.extend(known.map(|(_, record)| record));
        all
    }

    /// Keeps only the records that satisfy `keep`.
    pub(crate) fn retain(&mut self, keep: impl Fn(&Record) -> bool) {
        let mut count_before = 0;
        let mut slots = Vec::with_capacity(self.records.len() + 1);
        for record in &self.records {
            slots.push(count_before);
            count_before += usize::from(keep(record));
        }
        slots.push(count_before);
        self.unresolved.iter_mut().for_each(|(slot, _)| *slot = slots[*slot]);
        self.records.retain(keep);
    }
}

impl CountChunk {
    fn add(&mut self, key: &[u8], visible: Visible<'_>) {
        match visible {
            Visible::Live(_) | Visible::Evicted { lived: true, .. } => self.count += 1,
            Visible::Nothing => {}
            Visible::Evicted { upto, lived: false } => {
                let key = Bytes::copy_from_slice(key);
                self.unresolved.push(Lookup { key, revision: upto });
            }
        }
    }

    /// Counts lookup results, one per entry of `unresolved`.
    pub(crate) fn resolve(&mut self, found: &[Option<Record>]) {
        assert_eq!(self.unresolved.len(), found.len());
        self.unresolved.clear();
        self.count += found.iter().flatten().filter(|record| !record.is_tombstone()).count();
    }
}

/// A key as a snapshot holds it; [`Mvcc::restore`] brings it back.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Settled {
    /// The version, or tombstone.
    pub record: Record,
    /// The revision of the version, or tombstone, before it; 0 if there was none.
    pub previous: Revision,
}

/// A slice of what a snapshot holds.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct SettledChunk {
    /// By key.
    pub entries: Vec<Settled>,
    /// Resume after this key; `None` at the end.
    pub resume_after: Option<Bytes>,
}

impl Mvcc {
    /// The newest version of every key in `range`, committed or not, tombstones included, by key.
    pub fn newest_in<'a>(&'a self, range: &'a KeyRange) -> impl Iterator<Item = &'a Record> + 'a {
        self.versions_in(range, None).map(|versions| versions.newest())
    }

    /// A slice of [`newest_in`](Mvcc::newest_in): up to `max_keys` keys (at least one) after
    /// `after`.
    pub(crate) fn newest_chunk(
        &self,
        range: &KeyRange,
        after: Option<&[u8]>,
        max_keys: usize,
    ) -> Chunk {
        if let KeyRange::Single(key) = range {
            let records = self.newest_or_tombstone(key).cloned().into_iter().collect();
            return Chunk { records, ..Chunk::default() };
        }
        let mut versions = self.versions_in(range, after);
        let newest = versions.by_ref().take(max_keys.max(1)).map(|versions| versions.newest());
        let mut chunk = Chunk { records: newest.cloned().collect(), ..Chunk::default() };
        if versions.next().is_some() {
            let last = chunk.records.last().map(|record| Bytes::copy_from_slice(record.key()));
            chunk.resume_after = last;
        }
        chunk
    }

    /// Whether `range` holds more than about `keys` keys, including tombstones. Counts whole
    /// leaves.
    pub(crate) fn is_larger_than(&self, range: &KeyRange, keys: usize) -> bool {
        let parts = match range {
            KeyRange::Single(_) => return false,
            _ => self.order.parts(range, range.start()),
        };
        let mut found = 0;
        for (_, part) in parts {
            found += Order::handles(part.leaf).len();
            if found > keys {
                return true;
            }
        }
        false
    }

    /// A slice of the records in `range` at `revision`. Visits up to `max_keys` keys (at least one)
    /// after `after`, including ones not live then, so a short slice need not be the last.
    pub fn range_chunk(
        &self,
        range: &KeyRange,
        revision: Revision,
        after: Option<&[u8]>,
        max_keys: usize,
    ) -> Chunk {
        let mut chunk = Chunk::default();
        if let (KeyRange::Single(key), None) = (range, after) {
            chunk.add(key, self.get_at(key, revision));
            return chunk;
        }
        let mut keys_left = max_keys.max(1);
        let mut last = None;
        for run in self.runs_from(range, after) {
            // One more key tells whether the range goes on.
            let run = &run[..run.len().min(keys_left.saturating_add(1))];
            let first = run.iter().take(FETCHED_AHEAD);
            first.for_each(|&handle| self.entries.get(handle).newest().prefetch());
            let inside = self.up_to_end_of(range, run);
            let taken = &inside[..inside.len().min(keys_left)];
            chunk.records.reserve(taken.len());
            for handle in fetching_ahead(&self.entries, taken.iter().copied()) {
                let versions = self.entries.get(handle);
                last = Some(versions.key());
                chunk.add(versions.key(), versions.at(revision));
            }
            if taken.len() < run.len() {
                let goes_on = taken.len() < inside.len();
                chunk.resume_after = last.filter(|_| goes_on).map(Bytes::copy_from_slice);
                break;
            }
            keys_left -= taken.len();
        }
        chunk
    }

    /// A snapshot slice of up to `max_keys` keys (at least one) after `after`: each key's version
    /// or tombstone at `committed`, which must be at least the settled revision. Newer keys are
    /// omitted.
    pub(crate) fn settled_chunk(
        &self,
        after: Option<&[u8]>,
        committed: Revision,
        max_keys: usize,
    ) -> SettledChunk {
        let everything = KeyRange::From(Bytes::new());
        let mut chunk = SettledChunk::default();
        let mut versions = self.versions_in(&everything, after);
        let mut last = None;
        for versions in versions.by_ref().take(max_keys.max(1)) {
            last = Some(versions.key());
            let settled = versions.settled(committed);
            chunk.entries.extend(
                settled.map(|(record, previous)| Settled { record: record.clone(), previous }),
            );
        }
        if versions.next().is_some() {
            chunk.resume_after = last.map(Bytes::copy_from_slice);
        }
        chunk
    }

    /// A slice of the count of keys in `range` at `revision`, of about `max_work` steps. A leaf is
    /// one step if no key in it was created or deleted since `revision`, and it lies wholly in the
    /// range or holds no tombstone; otherwise each key is a step.
    pub fn count_chunk(
        &self,
        range: &KeyRange,
        revision: Revision,
        resume_from: Option<&[u8]>,
        max_work: usize,
    ) -> CountChunk {
        let start = resume_from.map_or(&range.start()[..], |from| from.max(range.start()));
        let mut chunk = CountChunk::default();
        if let KeyRange::Single(key) = range {
            chunk.add(key, self.get_at(key, revision));
            return chunk;
        }
        let mut work = 0;
        for (bound, part) in self.order.parts(range, start) {
            if work >= max_work.max(1) {
                chunk.resume_from = Some(Bytes::copy_from_slice(bound));
                return chunk;
            }
            work += 1;
            let live = part.leaf.live_at(revision);
            let all = Order::handles(part.leaf);
            if let Some(live) = live.filter(|_| part.whole) {
                chunk.count += live;
                continue;
            }
            let key = |handle: &Handle| self.entries.get(*handle).key();
            let rest = if bound < start {
                &all[all.partition_point(|handle| key(handle) < start)..]
            } else {
                all
            };
            let inside = self.up_to_end_of(range, rest);
            if live == Some(all.len()) {
                chunk.count += inside.len();
                continue;
            }
            work += inside.len();
            for versions in inside.iter().map(|&handle| self.entries.get(handle)) {
                chunk.add(versions.key(), versions.at(revision));
            }
        }
        chunk
    }

    fn versions_in<'a>(
        &'a self,
        range: &'a KeyRange,
        after: Option<&'a [u8]>,
    ) -> impl Iterator<Item = &'a Versions> + 'a {
        fetching_ahead(&self.entries, self.runs_from(range, after).flatten().copied())
            .map(|handle| self.entries.get(handle))
            .take_while(|versions| range.contains(versions.key()))
    }

    /// All keys from the start of `range`, or after `after`, also beyond its end, leaf by leaf.
    fn runs_from<'a>(
        &'a self,
        range: &'a KeyRange,
        after: Option<&'a [u8]>,
    ) -> impl Iterator<Item = &'a [Handle]> + Clone + 'a {
        let start = match after {
            Some(after) if after >= &range.start()[..] => Bound::Excluded(after),
            _ => Bound::Included(&range.start()[..]),
        };
        self.order.runs_from(&self.entries, start)
    }

    /// The keys of `run` that are in `range`. None of them may come before it.
    fn up_to_end_of<'a>(&self, range: &KeyRange, run: &'a [Handle]) -> &'a [Handle] {
        let is_inside = |&handle: &Handle| range.contains(self.entries.get(handle).key());
        if run.last().is_none_or(is_inside) { run } else { &run[..run.partition_point(is_inside)] }
    }
}

/// How many leading records suffice for `request`: the limit plus one, to determine `more`. `None`
/// if filtering or sorting needs all.
pub(crate) fn records_needed(request: &RangeRequest) -> Option<usize> {
    if request.count_only {
        return Some(0);
    }
    let sorted = sort_of(request);
    let by_key = sorted.is_none_or(|(_, way)| way == SortDirection::AscendWithinLimit);
    let plain = by_key && !has_filters(request);
    (plain && request.limit > 0).then(|| request.limit.saturating_add(1))
}

/// Builds a response as etcd does: filter, sort, then limit. `records` are in key order and number
/// at least [`records_needed`]. `count` is the number of keys in the range.
pub(crate) fn build_response(
    request: &RangeRequest,
    mut records: Vec<Record>,
    count: usize,
    revision: Revision,
) -> RangeResponse {
    if request.count_only {
        return RangeResponse { revision, records: Vec::new(), more: false, count };
    }
    if has_filters(request) {
        records.retain(|record| passes_filters(request, record));
    }
    match sort_of(request) {
        None => {}
        Some((SortTarget::Key, _)) => records.reverse(),
        Some((target, SortDirection::Ascend)) => records.sort_by(|a, b| compare(target, a, b)),
        Some((target, SortDirection::AscendWithinLimit)) => {
            records.truncate(records_needed(request).unwrap_or(usize::MAX));
            records.sort_by(|a, b| compare(target, a, b));
        }
        Some((target, SortDirection::Descend)) => records.sort_by(|a, b| compare(target, b, a)),
    }
    let more = request.limit > 0 && records.len() > request.limit;
    if more {
        records.truncate(request.limit);
        records.shrink_to(2 * request.limit);
    }
    RangeResponse { revision, records, more, count }
}

/// The sort that records in key order still need.
fn sort_of(request: &RangeRequest) -> Option<(SortTarget, SortDirection)> {
    let by_key = |&(target, way): &(SortTarget, SortDirection)| {
        target == SortTarget::Key && way != SortDirection::Descend
    };
    request.sort.filter(|sort| !by_key(sort))
}

fn has_filters(request: &RangeRequest) -> bool {
    request.min_mod_revision != 0
        || request.max_mod_revision != 0
        || request.min_create_revision != 0
        || request.max_create_revision != 0
}

fn passes_filters(request: &RangeRequest, record: &Record) -> bool {
    let within =
        |revision, min, max| (min == 0 || revision >= min) && (max == 0 || revision <= max);
    within(record.mod_revision(), request.min_mod_revision, request.max_mod_revision)
        && within(
            record.create_revision(),
            request.min_create_revision,
            request.max_create_revision,
        )
}

fn compare(target: SortTarget, left: &Record, right: &Record) -> Ordering {
    match target {
        SortTarget::Key => left.key().cmp(right.key()),
        SortTarget::Version => left.version().cmp(&right.version()),
        SortTarget::Create => left.create_revision().cmp(&right.create_revision()),
        SortTarget::Mod => left.mod_revision().cmp(&right.mod_revision()),
        SortTarget::Value => left.value().cmp(&right.value()),
    }
}
