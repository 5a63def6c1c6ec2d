//! A cache of protobuf item lengths. A long list is measured before it is written. Without this
//! cache, items that miss the message cache would be encoded twice per reader.

use std::cell::RefCell;
use std::hash::{BuildHasher, Hash, RandomState};

use crate::limits::CACHED_LENGTH_BYTES;
use mainstay_kube_base::storage::Stored;
use mainstay_machinery::status::ApiError;
use mainstay_runtime::cache::Cache;

/// Lengths by 64-bit hash. Callers must check their sum against the bytes actually written.
pub(crate) struct Lengths {
    known: RefCell<Cache<usize>>,
    hasher: RandomState,
}

impl Default for Lengths {
    fn default() -> Lengths {
        Lengths {
            known: Cache::new("item_lengths", CACHED_LENGTH_BYTES).into(),
            hasher: RandomState::new(),
        }
    }
}

impl Lengths {
    /// The length of this revision in this `variant`. Calls `measure` on a miss.
    pub(crate) fn get_or(
        &self,
        stored: &Stored,
        variant: impl Hash,
        measure: impl FnOnce() -> Result<usize, ApiError>,
    ) -> Result<usize, ApiError> {
        let hash = self.hasher.hash_one((&stored.key, stored.revision, variant)).into();
        if let Some(bytes) = self.known.borrow_mut().get(hash, |bytes| Some(*bytes)) {
            return Ok(bytes);
        }
        let bytes = measure()?;
        self.known.borrow_mut().insert(hash, bytes, 0);
        Ok(bytes)
    }

    /// Empties the cache.
    pub(crate) fn clear(&self) {
        self.known.borrow_mut().clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_length_is_of_one_key_revision_and_form_until_it_is_cleared() {
        let lengths = Lengths::default();
        let length = |key: &'static str, revision, variant: bool, bytes| {
            let stored =
                Stored { key: key.into(), value: "".into(), revision, stale: false, first: false };
            lengths.get_or(&stored, variant, || Ok(bytes)).unwrap()
        };
        assert_eq!([length("a", 1, true, 10), length("a", 1, true, 11)], [10, 10]);
        assert_eq!(
            [length("b", 1, true, 2), length("a", 2, true, 3), length("a", 1, false, 4)],
            [2, 3, 4]
        );
        lengths.clear();
        assert_eq!(length("a", 1, true, 12), 12);
    }
}
