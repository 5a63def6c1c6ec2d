//! A cache of protobuf item lengths. A long list is measured before it is written. Without this
//! cache, items that miss the message cache would be encoded twice per reader.

use std::cell::RefCell;
use std::hash::{BuildHasher, Hash, RandomState};

use hashbrown::HashTable;
use mainstay_machinery::status::ApiError;

use crate::limits::CACHED_LENGTHS;
use crate::storage::Stored;

/// Lengths by 64-bit hash. Callers must check their sum against the bytes actually written.
#[derive(Default)]
pub struct Lengths {
    known: RefCell<HashTable<(u64, usize)>>,
    hasher: RandomState,
}

impl Lengths {
    /// The length of this revision in this `form`. Calls `measure` on a miss.
    pub fn get_or(
        &self,
        stored: &Stored,
        form: impl Hash,
        measure: impl FnOnce() -> Result<usize, ApiError>,
    ) -> Result<usize, ApiError> {
        let hash = self.hasher.hash_one((&stored.key, stored.revision, form));
        if let Some((_, bytes)) = self.known.borrow().find(hash, |(other, _)| *other == hash) {
            return Ok(*bytes);
        }
        let bytes = measure()?;
        // Clearing also drops obsolete revisions.
        if self.known.borrow().len() >= CACHED_LENGTHS {
            self.clear();
        }
        self.known.borrow_mut().insert_unique(hash, (hash, bytes), |(hash, _)| *hash);
        Ok(bytes)
    }

    /// Empties the cache.
    pub fn clear(&self) {
        self.known.take();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_length_is_of_one_key_revision_and_form_until_there_are_too_many() {
        let lengths = Lengths::default();
        let length = |key: &'static str, revision, form: bool, bytes| {
            let stored =
                Stored { key: key.into(), value: "".into(), revision, stale: false, first: false };
            lengths.get_or(&stored, form, || Ok(bytes)).unwrap()
        };
        assert_eq!([length("a", 1, true, 10), length("a", 1, true, 11)], [10, 10]);
        assert_eq!(
            [length("b", 1, true, 2), length("a", 2, true, 3), length("a", 1, false, 4)],
            [2, 3, 4]
        );
        (0..CACHED_LENGTHS).for_each(|revision| _ = length("c", revision as i64, true, 0));
        assert_eq!(length("a", 1, true, 12), 12);
    }
}
