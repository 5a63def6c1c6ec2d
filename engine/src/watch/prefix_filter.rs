//! A Bloom filter over the leading directories of keys, such as `/registry/` and `/registry/pods/`.
//!
//! A batch has one for its keys and a core has one for its watchers. If they do not intersect, no
//! watcher of that core matches the batch, so the core need not be woken or look at the keys.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::request::KeyRange;
use crate::{directories, placement};

/// 1,024 bits: the watchers of a hundred resources match a tenth of the other directories.
const WORDS: usize = 16;
const BITS: usize = WORDS * u64::BITS as usize;

/// Directory levels of a key that count. The second names a Kubernetes resource or API group; the
/// third, a namespace, would fill the filter.
const LEVELS: usize = 2;

/// The bit of every key, for ranges that lie within no directory.
const ROOT: usize = 0;

/// The bits of one key's directories; [`ROOT`] for those that it lacks.
#[derive(Debug, Clone, Copy)]
pub(super) struct KeyBits([u16; LEVELS]);

impl KeyBits {
    pub(super) fn of(key: &[u8]) -> KeyBits {
        let mut bits = [ROOT as u16; LEVELS];
        for (bit, directory) in bits.iter_mut().zip(directories::of_key(key)) {
            *bit = bit_of(directory) as u16;
        }
        KeyBits(bits)
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct PrefixFilter([u64; WORDS]);

impl PrefixFilter {
    pub(super) const EVERYTHING: PrefixFilter = PrefixFilter([u64::MAX; WORDS]);

    pub(super) fn add(&mut self, KeyBits(bits): KeyBits) {
        self.set(ROOT, true);
        bits.into_iter().for_each(|bit| self.set(usize::from(bit) % BITS, true));
    }

    pub(super) fn merge(&mut self, other: &PrefixFilter) {
        self.0.iter_mut().zip(&other.0).for_each(|(word, other)| *word |= other);
    }

    fn set(&mut self, bit: usize, value: bool) {
        let word = &mut self.0[bit / 64];
        let mask = 1 << (bit % 64);
        *word = if value { *word | mask } else { *word & !mask };
    }

    pub(super) fn intersects(&self, other: &PrefixFilter) -> bool {
        self.0.iter().zip(&other.0).any(|(left, right)| left & right != 0)
    }
}

/// The filter of a changing set of ranges.
#[derive(Debug, Default)]
pub(super) struct RangeFilter {
    filter: PrefixFilter,
    /// The number of ranges behind each bit that is set.
    counts: HashMap<usize, u32>,
}

impl RangeFilter {
    pub(super) fn filter(&self) -> &PrefixFilter {
        &self.filter
    }

    pub(super) fn insert(&mut self, range: &KeyRange) {
        let bit = bit_of_range(range);
        *self.counts.entry(bit).or_default() += 1;
        self.filter.set(bit, true);
    }

    /// Removes a range that was inserted.
    pub(super) fn remove(&mut self, range: &KeyRange) {
        let bit = bit_of_range(range);
        let count = self.counts.get_mut(&bit).expect("the range was inserted");
        *count -= 1;
        self.filter.set(bit, *count > 0);
    }
}

/// A filter that one core writes and others read. The callers order the accesses with fences.
#[derive(Debug, Default)]
pub(crate) struct SharedFilter([AtomicU64; WORDS]);

impl SharedFilter {
    pub(crate) fn store(&self, filter: &PrefixFilter) {
        for (shared, &word) in self.0.iter().zip(&filter.0) {
            // An unchanged word stays in the readers' caches.
            if shared.load(Ordering::Relaxed) != word {
                shared.store(word, Ordering::Relaxed);
            }
        }
    }

    pub(crate) fn intersects(&self, other: &PrefixFilter) -> bool {
        let mut words = self.0.iter().zip(&other.0);
        words.any(|(shared, &word)| word != 0 && shared.load(Ordering::Relaxed) & word != 0)
    }

    #[cfg(test)]
    pub(crate) fn is_empty(&self) -> bool {
        !self.intersects(&PrefixFilter::EVERYTHING)
    }
}

fn bit_of(directory: &[u8]) -> usize {
    1 + placement::hash(directory) as usize % (BITS - 1)
}

/// The bit of the deepest directory that holds all keys of `range`.
fn bit_of_range(range: &KeyRange) -> usize {
    directories::of_range(range).take(LEVELS).last().map_or(ROOT, bit_of)
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    fn of_keys(keys: &[&[u8]]) -> PrefixFilter {
        let mut filter = PrefixFilter::default();
        keys.iter().for_each(|key| filter.add(KeyBits::of(key)));
        filter
    }

    fn may_match(ranges: &RangeFilter, key: &[u8]) -> bool {
        ranges.filter().intersects(&of_keys(&[key]))
    }

    #[test]
    fn other_resources_do_not_match() {
        let mut ranges = RangeFilter::default();
        let watched = ["/registry/pods/", "/registry/pods/default/", "/registry/roles/"];
        let watched = watched.map(|prefix| KeyRange::prefix(prefix.as_bytes()));
        watched.iter().for_each(|range| ranges.insert(range));
        assert!(!may_match(&ranges, b"/registry/leases/kube-node-lease/node-1"));
        assert!(!may_match(&ranges, b"key"));
        ranges.remove(&watched[0]);
        assert!(may_match(&ranges, b"/registry/pods/default/web"));
        ranges.remove(&watched[1]);
        assert!(!may_match(&ranges, b"/registry/pods/default/web"));
        assert!(may_match(&ranges, b"/registry/roles/default/view"));
    }

    fn key() -> impl Strategy<Value = Bytes> {
        vec(prop::sample::select(&b"/.0a"[..]), 0..7).prop_map(Bytes::from)
    }

    fn range() -> impl Strategy<Value = KeyRange> {
        prop_oneof![
            key().prop_map(KeyRange::Single),
            key().prop_map(KeyRange::From),
            key().prop_map(|prefix| KeyRange::prefix(&prefix)),
            (key(), key()).prop_map(|(start, end)| KeyRange::Interval { start, end }),
        ]
    }

    proptest! {
        #[test]
        fn a_key_in_a_range_always_matches(range in range(), tails in vec(key(), 1..30)) {
            let mut ranges = RangeFilter::default();
            ranges.insert(&range);
            let shared = SharedFilter::default();
            shared.store(ranges.filter());
            for tail in &tails {
                for length in 0..=range.start().len() {
                    let key = [&range.start()[..length], tail].concat();
                    let keys = of_keys(&[&tails[0][..], &key]);
                    let matches = ranges.filter().intersects(&keys) && shared.intersects(&keys);
                    prop_assert!(matches || !range.contains(&key), "{key:?}");
                }
            }
        }
    }
}
