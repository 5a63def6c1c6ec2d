//! Reads over many shards against a sorted list, and what they cost.

use std::collections::BTreeMap;

use bytes::Bytes;
use proptest::prelude::*;

use super::counts::Counts;
use super::merging::{Gathering, ReadStep, SLICE_STEPS};
use crate::mvcc::{Chunk, Lookup, Mvcc};
use crate::placement::{self, Placement};
use crate::record::{Record, Revision};
use crate::request::{KeyRange, RangeRequest, RangeResponse};

struct Shards {
    shards: Vec<Mvcc>,
    revision: Revision,
    /// Of the keys whose hash is a multiple of this, only the WAL has the versions.
    evicted_every: Option<u64>,
    /// The most versions that a lookup finds.
    found_max: usize,
}

/// What a read asked of the shards.
#[derive(Debug, Default)]
struct Cost {
    slices: usize,
    records: usize,
    lookups: usize,
}

fn key(number: usize) -> Bytes {
    format!("/pods/{number:06}").into()
}

impl Shards {
    fn new(shards: usize) -> Shards {
        let shards = (0..shards).map(|_| Mvcc::default()).collect();
        Shards { shards, revision: 1, evicted_every: None, found_max: usize::MAX }
    }

    /// Replaces each evicted record by a lookup, and one of a key that never lived.
    fn without_evicted(&self, chunk: Chunk, revision: Revision) -> Chunk {
        let Some(every) = self.evicted_every else { return chunk };
        let mut left = Chunk { resume_after: chunk.resume_after, ..Chunk::default() };
        for record in chunk.records {
            if !placement::hash(record.key()).is_multiple_of(every) {
                left.records.push(record);
                continue;
            }
            for suffix in [&b""[..], b"\0"] {
                let key = [record.key(), suffix].concat().into();
                left.unresolved.push((left.records.len(), Lookup { key, revision }));
            }
        }
        left
    }

    fn find(&self, Lookup { key, revision }: &Lookup) -> Option<Record> {
        let range = KeyRange::Single(key.clone());
        self.shards.iter().find_map(|one| one.range_chunk(&range, *revision, None, 1).records.pop())
    }

    fn with_keys(shards: usize, keys: usize) -> Shards {
        let mut store = Shards::new(shards);
        (0..keys).for_each(|number| store.set(&key(number), true));
        store
    }

    fn set(&mut self, key: &[u8], lives: bool) {
        let owner = placement::shard_of(placement::hash(key), self.shards.len());
        self.set_on(owner, key, lives);
    }

    fn set_on(&mut self, owner: usize, key: &[u8], lives: bool) {
        self.revision += 1;
        let shard = &mut self.shards[owner];
        let revision = self.revision;
        let created = shard.newest(key).map(Record::create_revision);
        if lives {
            shard.install(Record::new(key, b"", created.unwrap_or(revision), revision, 1, 0));
        } else if created.is_some() {
            shard.install(Record::tombstone(key, revision));
        }
    }

    /// `pick` chooses which of the pending steps is served next.
    fn read(
        &self,
        (range, limit): (&KeyRange, usize),
        revision: Revision,
        mut pick: impl FnMut(usize) -> usize,
    ) -> (RangeResponse, Cost) {
        let mut request = RangeRequest::new(range.clone());
        request.limit = limit;
        let shards = Placement::on_all(self.shards.len()).owner_bits();
        let mut read = Gathering::new((1, 1), request, revision, revision, shards);
        let mut counts = Counts::default();
        let mut steps = Vec::new();
        let mut cost = Cost::default();
        loop {
            if let Some(response) = read.advance(&mut counts, &mut steps) {
                return (response, cost);
            }
            let next = match steps.swap_remove(pick(steps.len())) {
                ReadStep::Slice { shard, after, max_keys } => {
                    let mvcc = &self.shards[shard];
                    let chunk = mvcc.range_chunk(range, revision, after.as_deref(), max_keys);
                    cost.slices += 1;
                    cost.records += chunk.records.len();
                    read.slice_read(shard, self.without_evicted(chunk, revision));
                    None
                }
                ReadStep::Count { shard, resume_from } => {
                    let mvcc = &self.shards[shard];
                    let from = resume_from.as_deref();
                    read.slice_counted(shard, mvcc.count_chunk(range, revision, from, SLICE_STEPS))
                }
                ReadStep::Lookup(target) => {
                    let mut lookups = read.lookups(target, usize::MAX);
                    lookups.truncate(self.found_max);
                    cost.lookups += 1;
                    read.looked_up(target, lookups.iter().map(|one| self.find(one)).collect())
                }
            };
            steps.extend(next);
        }
    }

    /// The cost of 20 pages that begin 500 keys apart.
    fn cost_of_pages(&self, limit: usize) -> Cost {
        let mut sum = Cost::default();
        for page in 0..20 {
            let range = KeyRange::From(key(500 * page));
            let (response, cost) = self.read((&range, limit), self.revision, |_| 0);
            assert_eq!(response.records.len(), limit);
            sum.slices += cost.slices;
            sum.records += cost.records;
        }
        sum
    }
}

#[test]
fn a_page_reads_about_as_many_records_from_16_shards_as_from_one() {
    let [one, many] = [1, 16].map(|shards| Shards::with_keys(shards, 12_000));
    let alone = one.cost_of_pages(500);
    let together = many.cost_of_pages(500);
    assert_eq!((alone.slices, alone.records), (20, 20 * 501));
    assert!(together.records * 10 <= alone.records * 13, "{together:?}");
    assert!(together.slices <= 20 * 16 * 13 / 10, "{together:?}");
    // Every shard has to show its first key, however short the page is.
    let short = many.cost_of_pages(10);
    assert!(short.records <= 20 * (11 + 2 * 16) && short.slices <= 20 * 20, "{short:?}");
}

#[test]
fn slices_grow_where_one_shard_has_the_page_or_keys_are_deleted() {
    let mut skewed = Shards::new(64);
    (0..600).for_each(|number| skewed.set_on(0, &key(number), true));
    (0..6400).for_each(|number| skewed.set_on(number % 64, &key(1000 + number), true));
    let everything = KeyRange::prefix(b"");
    let (_, cost) = skewed.read((&everything, 500), skewed.revision, |_| 0);
    assert!(cost.slices <= 64 + 8, "{cost:?}");

    let mut emptied = Shards::with_keys(4, 4000);
    (0..4000).filter(|number| number % 100 != 0).for_each(|gone| emptied.set(&key(gone), false));
    let (response, cost) = emptied.read((&everything, 30), emptied.revision, |_| 0);
    assert!(response.records.len() == 30 && cost.slices <= 4 * 5, "{cost:?}");
}

#[test]
fn the_evicted_versions_of_all_shards_and_slices_are_looked_up_together() {
    let store = Shards { evicted_every: Some(1), ..Shards::with_keys(4, 20_000) };
    let (response, cost) = store.read((&KeyRange::prefix(b""), 0), store.revision, |_| 0);
    assert_eq!((response.records.len(), cost.lookups), (20_000, 1));
}

proptest! {
    #[test]
    fn a_read_of_any_number_of_shards_is_that_of_a_sorted_list(
        shards in prop_oneof![1..5_usize, 1..=64_usize],
        changes in prop::collection::vec((0..700_usize, prop::bool::weighted(0.8)), 0..1500),
        reads in prop::collection::vec(
            (0..750_usize, 0..750_usize, prop_oneof![0..12_usize, 0..600_usize], any::<usize>()),
            12,
        ),
        evicted_every in prop::option::of(1..20_u64),
        found_max in prop_oneof![1..50_usize, Just(usize::MAX)],
    ) {
        let mut store = Shards { evicted_every, found_max, ..Shards::new(shards) };
        changes.iter().for_each(|&(number, lives)| store.set(&key(number), lives));
        for (start, end, limit, mut seed) in reads {
            let seen = if seed % 2 == 0 { changes.len() } else { seed % (changes.len() + 1) };
            let plain: BTreeMap<usize, bool> = changes[..seen].iter().copied().collect();
            let range = match seed % 3 {
                0 => KeyRange::From(key(start)),
                _ => KeyRange::Interval { start: key(start), end: key(end) },
            };
            let live = plain.iter().filter(|(_, lives)| **lives).map(|(number, _)| key(*number));
            let mut expected: Vec<Bytes> = live.filter(|key| range.contains(key)).collect();
            let (response, _) = store.read((&range, limit), 1 + seen as Revision, |pending| {
                seed = seed.wrapping_mul(0x9e37_79b9).wrapping_add(1);
                (seed >> 16) % pending
            });
            prop_assert_eq!(response.count, expected.len());
            prop_assert_eq!(response.more, limit > 0 && expected.len() > limit);
            expected.truncate(if limit > 0 { limit } else { usize::MAX });
            prop_assert_eq!(response.records.iter().map(Record::key).collect::<Vec<_>>(), expected);
        }
    }
}
