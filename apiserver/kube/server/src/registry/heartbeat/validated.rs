//! Records which revisions came from an ordinary write on this core, and the fingerprint of their
//! writer's requests.

use std::hash::{BuildHasher, RandomState};
use std::sync::Arc;

use crate::limits::VALIDATED_OBJECTS;
use hashbrown::HashTable;
use mainstay_request::{Lock, LockGuard};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::fingerprint::TimeOffsets;

/// Each table grows and is cleared separately, to keep pauses short.
const TABLES: usize = 256;

/// The latest validated revision of an object.
#[derive(Debug, Clone, Copy)]
struct Version {
    key_hash: u64,
    /// The low 32 bits.
    revision: u32,
    offsets: TimeOffsets,
    /// The fingerprint with `is_own` in its lowest bit, or zero for none.
    form: u64,
}

/// The fingerprint and layout of the last heartbeat.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct KnownLayout {
    pub number: u64,
    pub offsets: TimeOffsets,
    /// Whether it matches this server's own protobuf encoding.
    pub is_own: bool,
}

/// A bounded set. An evicted object takes the ordinary path once more. Keys are stored as hashes:
/// on a collision, an object written directly to the store could be renewed without validation.
#[derive(Debug)]
pub(crate) struct ValidatedRevisions {
    /// Only one core locks them.
    tables: Arc<Lock<Vec<HashTable<Version>>>>,
    /// Random per process.
    seed: u64,
}

impl Default for ValidatedRevisions {
    fn default() -> ValidatedRevisions {
        ValidatedRevisions {
            tables: Arc::new(Lock::new(vec![HashTable::new(); TABLES])),
            seed: RandomState::new().hash_one(0),
        }
    }
}

impl ValidatedRevisions {
    /// Another handle of the same set.
    pub(crate) fn share(&self) -> ValidatedRevisions {
        ValidatedRevisions { tables: self.tables.clone(), seed: self.seed }
    }

    fn tables(&self) -> LockGuard<'_, Vec<HashTable<Version>>> {
        self.tables.lock()
    }

    /// The writer's hash, which seeds its fingerprints.
    pub(super) fn writer(&self, manager: &str, api_version: &str) -> u64 {
        let manager = xxh3_64_with_seed(manager.as_bytes(), self.seed);
        xxh3_64_with_seed(api_version.as_bytes(), manager)
    }

    /// A key's table and hash. The table itself uses the lowest and highest bits.
    fn locate(&self, key: &[u8]) -> (usize, u64) {
        let key_hash = xxh3_64_with_seed(key, self.seed);
        ((key_hash >> 32) as usize % TABLES, key_hash)
    }

    fn version(&self, key: &[u8], revision: i64) -> Option<Version> {
        let (table, key_hash) = self.locate(key);
        let known = *self.tables()[table].find(key_hash, |known| known.key_hash == key_hash)?;
        (known.revision == revision as u32).then_some(known)
    }

    pub(crate) fn has(&self, key: &[u8], revision: i64) -> bool {
        self.version(key, revision).is_some()
    }

    /// The recorded fingerprint of this revision, if it equals `number`.
    pub(super) fn form(&self, key: &[u8], revision: i64, number: u64) -> Option<KnownLayout> {
        let Version { offsets, form: known, .. } = self.version(key, revision)?;
        let is_it = known != 0 && known >> 1 == number >> 1;
        is_it.then_some(KnownLayout { number, offsets, is_own: known & 1 == 1 })
    }

    /// Records a revision as validated, replacing the previous one.
    pub(super) fn replace(&self, key: &[u8], revision: i64, form: Option<KnownLayout>) {
        let (table, key_hash) = self.locate(key);
        let version = Version {
            key_hash,
            revision: revision as u32,
            offsets: form.map_or(TimeOffsets { renewed: 0, managed: 0 }, |form| form.offsets),
            form: form.map_or(0, |form| form.number & !1 | u64::from(form.is_own)),
        };
        let table = &mut self.tables()[table];
        if let Some(before) = table.find_mut(key_hash, |known| known.key_hash == key_hash) {
            *before = version;
            return;
        }
        // Clearing also drops deleted objects.
        if table.len() >= VALIDATED_OBJECTS / TABLES {
            *table = HashTable::new();
        }
        table.insert_unique(key_hash, version, |known| known.key_hash);
    }

    /// Records the result of an ordinary write.
    pub(crate) fn mark_validated(&self, key: &[u8], revision: i64) {
        self.replace(key, revision, None);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_latest_revision_is_validated() {
        let validated = ValidatedRevisions::default();
        assert!(!validated.has(b"a", 1));
        validated.mark_validated(b"a", 2);
        validated.mark_validated(b"b", 3);
        assert!(validated.has(b"a", 2) && validated.has(b"b", 3));
        assert!(!validated.has(b"a", 1) && !validated.has(b"a", 3) && !validated.has(b"c", 2));
        validated.mark_validated(b"a", 4);
        assert!(validated.has(b"a", 4) && !validated.has(b"a", 2));
    }

    #[test]
    fn a_form_is_known_as_long_as_it_is_used() {
        let validated = ValidatedRevisions::default();
        let form = KnownLayout {
            number: 7,
            offsets: TimeOffsets { renewed: 600, managed: 300 },
            is_own: false,
        };
        validated.replace(b"a", 2, Some(form));
        assert_eq!(validated.form(b"a", 2, 7), Some(form));
        assert_eq!(validated.form(b"a", 2, 8), None);
        assert_eq!(validated.form(b"a", 1, 7), None);
        validated.mark_validated(b"a", 3);
        assert!(validated.has(b"a", 3));
        assert_eq!(validated.form(b"a", 3, 7), None);
        assert_eq!(validated.form(b"a", 3, 0), None, "no form is none");
    }

    #[test]
    fn holds_a_million_nodes_and_stays_bounded() {
        let validated = ValidatedRevisions::default();
        let mark_validated = |number: i64| validated.mark_validated(&number.to_le_bytes(), number);
        (0..1_000_000).for_each(mark_validated);
        assert!((0..1_000_000).all(|number: i64| validated.has(&number.to_le_bytes(), number)));
        (1_000_000..VALIDATED_OBJECTS as i64 * 11 / 10).for_each(mark_validated);
        assert!(validated.tables().iter().map(HashTable::len).sum::<usize>() <= VALIDATED_OBJECTS);
    }
}
