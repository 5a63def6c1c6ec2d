//! A digest of each live key of the copy, and which keys are yet to be compared with the source.
//!
//! One pass compares all keys, page by page. A key that changes is compared again. Each comparison
//! is at the copy's newest revision, so a compaction at the source does not restart the pass.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use bytes::Bytes;
use mainstay_engine::Record;
use mainstay_proto::KeyValue;
use mainstay_proto::kv::RangeRequest;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::limits::{PAGE_BYTES, PAGE_KEYS, TRANSACTION_KEYS};
use crate::remote::FIRST_KEY;

#[derive(Clone, Copy, PartialEq)]
struct Entry {
    digest: u64,
    value_bytes: u32,
    is_leased: bool,
}

impl Entry {
    /// `numbers` are the create and mod revisions, the version and the lease.
    fn new(value: &[u8], numbers: [i64; 4]) -> Entry {
        let seed = xxh3_64_with_seed(numbers.map(i64::to_le_bytes).as_flattened(), 0);
        let digest = xxh3_64_with_seed(value, seed);
        Entry { digest, value_bytes: value.len() as u32, is_leased: numbers[3] != 0 }
    }
}

#[derive(Default, PartialEq)]
pub(super) struct Index(BTreeMap<Box<[u8]>, Entry>);

/// The keys from `start` to before `end`.
pub(super) struct Span {
    start: Bytes,
    end: Option<Bytes>,
    /// How many the copy has at most.
    keys: usize,
}

impl Span {
    /// The request for the source's keys. One more than the copy has shows any difference.
    pub(super) fn request(&self, revision: i64) -> RangeRequest {
        RangeRequest {
            key: self.start.clone(),
            range_end: self.end.clone().unwrap_or(FIRST_KEY),
            limit: self.keys as i64 + 1,
            revision,
            // The member that sent this revision has it.
            serializable: true,
            ..RangeRequest::default()
        }
    }
}

impl Index {
    pub(super) fn len(&self) -> usize {
        self.0.len()
    }

    /// Installs a change. Returns whether it may be a lease's expiry and not a client's write.
    pub(super) fn apply(&mut self, record: &Record) -> bool {
        if record.is_tombstone() {
            return self.0.remove(record.key()).is_some_and(|entry| entry.is_leased);
        }
        let numbers =
            [record.create_revision(), record.mod_revision(), record.version(), record.lease()];
        self.0.insert(record.key().into(), Entry::new(&record.value(), numbers));
        false
    }

    pub(super) fn has_prefix(&self, prefix: &[u8]) -> bool {
        self.between(prefix, None).next().is_some_and(|(key, _)| key.starts_with(prefix))
    }

    fn between(&self, start: &[u8], end: Option<&[u8]>) -> impl Iterator<Item = (&[u8], &Entry)> {
        let end = end.map_or(Bound::Unbounded, Bound::Excluded);
        self.0.range::<[u8], _>((Bound::Included(start), end)).map(|(key, entry)| (&**key, entry))
    }

    /// The page that begins at `start`. It has an end, because etcd counts all keys of a range
    /// whatever its limit.
    fn page(&self, start: &Bytes) -> Span {
        let mut keys = 0;
        let mut bytes = 0;
        for (key, entry) in self.between(start, None) {
            if keys == PAGE_KEYS || bytes >= PAGE_BYTES {
                return Span { start: start.clone(), end: Some(Bytes::copy_from_slice(key)), keys };
            }
            keys += 1;
            bytes += key.len() as u64 + u64::from(entry.value_bytes);
        }
        Span { start: start.clone(), end: None, keys }
    }

    /// Compares a span with the source's keys in it, and describes the first difference.
    pub(super) fn compare(&self, span: &Span, source: &[KeyValue]) -> Result<(), String> {
        let difference = |key: &[u8], what| Err(format!("the key {} {what}", key.escape_ascii()));
        let mut own = self.between(&span.start, span.end.as_deref());
        for kv in source {
            let numbers = [kv.create_revision, kv.mod_revision, kv.version, kv.lease];
            match own.next().filter(|(key, _)| *key <= &kv.key[..]) {
                None => return difference(&kv.key, "is only in the source"),
                Some((key, _)) if key != &kv.key[..] => {
                    return difference(key, "is only in the copy");
                }
                Some((key, entry)) if *entry != Entry::new(&kv.value, numbers) => {
                    return difference(key, "differs between the source and the copy");
                }
                Some(_) => {}
            }
        }
        own.next().map_or(Ok(()), |(key, _)| difference(key, "is only in the copy"))
    }
}

/// What remains to be compared.
pub(super) struct Verification {
    /// Where the pass over all keys continues; `None` once it is complete.
    cursor: Option<Bytes>,
    /// Keys that the pass has compared.
    pub(super) passed: usize,
    /// Keys before the cursor that have changed since they were compared.
    changed: BTreeSet<Bytes>,
}

impl Verification {
    pub(super) fn new() -> Verification {
        Verification { cursor: Some(FIRST_KEY), passed: 0, changed: BTreeSet::new() }
    }

    pub(super) fn has_passed(&self) -> bool {
        self.cursor.is_none()
    }

    pub(super) fn is_complete(&self) -> bool {
        self.has_passed() && self.changed.is_empty()
    }

    pub(super) fn note_change(&mut self, key: &[u8]) {
        if self.cursor.as_deref().is_none_or(|cursor| key < cursor) {
            self.changed.insert(Bytes::copy_from_slice(key));
        }
    }

    pub(super) fn next_page(&self, index: &Index) -> Option<Span> {
        self.cursor.as_ref().map(|start| index.page(start))
    }

    pub(super) fn page_is_equal(&mut self, page: Span) {
        self.passed += page.keys;
        self.cursor = page.end;
    }

    /// Some of the changed keys, each as a span.
    pub(super) fn next_changed(&self) -> Vec<Span> {
        let span = |key: &Bytes| {
            let end = Some([key, &b"\0"[..]].concat().into());
            Span { start: key.clone(), end, keys: 1 }
        };
        self.changed.iter().take(TRANSACTION_KEYS).map(span).collect()
    }

    pub(super) fn key_is_equal(&mut self, span: &Span) {
        self.changed.remove(&span.start);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn kv(key: &str) -> KeyValue {
        let key = key.to_owned().into();
        let value = "value".into();
        KeyValue { key, value, create_revision: 2, mod_revision: 5, version: 3, lease: 7 }
    }

    fn index_of(keys: impl IntoIterator<Item = impl AsRef<[u8]>>) -> Index {
        let mut index = Index::default();
        for key in keys {
            index.apply(&Record::new(key.as_ref(), b"value", 2, 5, 3, 7));
        }
        index
    }

    #[test]
    fn every_difference_is_named() {
        let index = index_of(["b", "d"]);
        let all = index.page(&FIRST_KEY);
        assert_eq!(index.compare(&all, &[kv("b"), kv("d")]), Ok(()));
        for (source, expected) in [
            (vec![kv("a"), kv("b"), kv("d")], "the key a is only in the source"),
            (vec![kv("b"), kv("d"), kv("e")], "the key e is only in the source"),
            (vec![kv("d")], "the key b is only in the copy"),
            (vec![kv("b")], "the key d is only in the copy"),
        ] {
            assert_eq!(index.compare(&all, &source).unwrap_err(), expected);
        }
        for other in [
            KeyValue { value: "valuf".into(), ..kv("d") },
            KeyValue { create_revision: 3, ..kv("d") },
            KeyValue { mod_revision: 6, ..kv("d") },
            KeyValue { version: 4, ..kv("d") },
            KeyValue { lease: 8, ..kv("d") },
        ] {
            let difference = index.compare(&all, &[kv("b"), other]).unwrap_err();
            assert!(difference.starts_with("the key d differs"), "{difference}");
        }
    }

    #[test]
    fn pages_cover_all_keys_and_changes_behind_them_are_compared_again() {
        let index = index_of((0..2 * PAGE_KEYS + 1).map(|number| format!("{number:05}")));
        let mut verification = Verification::new();
        let mut start = Some(FIRST_KEY);
        while let Some(page) = verification.next_page(&index) {
            assert_eq!(Some(&page.start), start.as_ref());
            assert!(page.keys <= PAGE_KEYS);
            verification.note_change(&page.start);
            start.clone_from(&page.end);
            verification.page_is_equal(page);
        }
        assert_eq!((start, verification.passed), (None, index.len()));
        assert!(verification.is_complete(), "the pass saw the changes ahead of it");
        verification.note_change(b"00007");
        assert!(!verification.is_complete());
        let changed = verification.next_changed();
        assert_eq!(index.compare(&changed[0], &[kv("00007")]), Ok(()));
        verification.key_is_equal(&changed[0]);
        assert!(verification.is_complete());
    }
}
