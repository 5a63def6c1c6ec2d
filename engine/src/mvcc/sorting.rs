//! Radix-style sort for many keys: compares eight bytes at a time as integers, after the common
//! prefix. Comparing whole keys would cost two cache misses per comparison.

use super::version::{Entries, Handle, fetching_ahead};

/// Runs up to this size are sorted by whole keys.
const FEW: usize = 24;

/// Bytes of a word.
const WORD: usize = 8;

#[derive(Clone, Copy)]
struct Item<'a> {
    word: u64,
    key: &'a [u8],
    handle: Handle,
}

/// Keys with a common prefix.
struct Run {
    start: usize,
    end: usize,
    common: usize,
}

/// Sorts handles by key. All keys must differ.
pub(super) fn by_key(
    entries: &Entries,
    handles: impl Iterator<Item = Handle> + Clone,
) -> impl ExactSizeIterator<Item = Handle> + Clone {
    let item = |handle| Item { word: 0, key: entries.get(handle).key(), handle };
    let mut items: Vec<Item> = fetching_ahead(entries, handles).map(item).collect();
    // Each split lengthens the common prefix, so the loop terminates.
    let mut runs = vec![Run { start: 0, end: items.len(), common: 0 }];
    while let Some(Run { start, end, common }) = runs.pop() {
        let items = &mut items[start..end];
        if items.len() <= FEW || items.iter().any(|item| item.key.len() < common) {
            // A key that ends within a word is indistinguishable from one padded with zeros.
            items.sort_unstable_by(|left, right| left.key.cmp(right.key));
            continue;
        }
        let common = common + in_common(items, common);
        for item in &mut *items {
            item.word = word(&item.key[common..]);
        }
        items.sort_unstable_by_key(|item| item.word);
        let mut from = start;
        for same in items.chunk_by(|left, right| left.word == right.word) {
            if same.len() > 1 {
                runs.push(Run { start: from, end: from + same.len(), common: common + WORD });
            }
            from += same.len();
        }
    }
    items.into_iter().map(|item| item.handle)
}

/// The length of the keys' common prefix after `from`.
fn in_common(items: &[Item<'_>], from: usize) -> usize {
    let first = &items[0].key[from..];
    items.iter().fold(first.len(), |common, item| {
        if item.key[from..].starts_with(&first[..common]) {
            return common;
        }
        let both = first[..common].iter().zip(&item.key[from..]);
        both.take_while(|(left, right)| left == right).count()
    })
}

/// The first eight bytes as a big-endian integer, padded with zeros.
fn word(bytes: &[u8]) -> u64 {
    match bytes.first_chunk::<WORD>() {
        Some(bytes) => u64::from_be_bytes(*bytes),
        None => {
            let mut word = [0; WORD];
            word[..bytes.len()].copy_from_slice(bytes);
            u64::from_be_bytes(word)
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;
    use crate::mvcc::version::Versions;
    use crate::record::Record;

    fn check(keys: impl IntoIterator<Item = Vec<u8>>) {
        let mut entries = Entries::default();
        let mut sorted: BTreeSet<Vec<u8>> = BTreeSet::new();
        let mut handles = Vec::new();
        for key in keys {
            if sorted.insert(key.clone()) {
                let record = Record::new(&key, b"", 1, 1, 1, 0);
                handles.push(entries.insert(Versions::new(record, 0)));
            }
        }
        let got = by_key(&entries, handles.into_iter());
        let got: Vec<&[u8]> = got.map(|handle| entries.get(handle).key()).collect();
        assert_eq!(got, sorted.iter().map(|key| &key[..]).collect::<Vec<_>>());
    }

    #[test]
    fn names_of_pods_come_in_order() {
        check((0..5000u64).map(|number| {
            let name = number.wrapping_mul(0x9e37_79b9_7f4a_7c15);
            format!("/registry/pods/namespace-{:03}/pod-{name:016x}", number % 7).into_bytes()
        }));
    }

    #[test]
    fn zeros_at_the_end_of_keys_count() {
        check((0..200).map(|zeros| vec![0; zeros]));
        check((0..200).flat_map(|zeros| {
            [[&b"common"[..], &vec![0; zeros]].concat(), [&vec![0; zeros], &b"x"[..]].concat()]
        }));
    }

    proptest! {
        #[test]
        fn any_keys_come_in_order(keys in vec(vec(0..3u8, 0..40), 0..300)) {
            check(keys);
        }

        #[test]
        fn any_bytes_come_in_order(keys in vec(vec(any::<u8>(), 0..12), 0..300)) {
            check(keys);
        }
    }
}
