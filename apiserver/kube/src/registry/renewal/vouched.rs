//! Records which revisions came from an ordinary update on this core, and the fingerprint of their
//! writer's requests.

use std::cell::RefCell;
use std::hash::{BuildHasher, RandomState};

use hashbrown::HashTable;
use mainstay_machinery::limits::VOUCHED_OBJECTS;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::heartbeat::Places;

/// Each table grows and is cleared separately, to keep pauses short.
const TABLES: usize = 256;

/// The latest validated revision of an object.
#[derive(Debug, Clone, Copy)]
struct Version {
    key_hash: u64,
    /// The low 32 bits.
    revision: u32,
    places: Places,
    /// The fingerprint with `is_own` in its lowest bit, or zero for none.
    form: u64,
}

/// The fingerprint and layout of the last heartbeat.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Form {
    pub number: u64,
    pub places: Places,
    /// Whether it matches this server's own protobuf encoding.
    pub is_own: bool,
}

/// A bounded set. An evicted object takes the ordinary path once more. Keys are stored as hashes:
/// on a collision, an object written directly to the store could be renewed without validation.
#[derive(Debug)]
pub struct Vouched {
    tables: RefCell<Vec<HashTable<Version>>>,
    /// Random per process.
    seed: u64,
}

impl Default for Vouched {
    fn default() -> Vouched {
        Vouched {
            tables: RefCell::new(vec![HashTable::new(); TABLES]),
            seed: RandomState::new().hash_one(0),
        }
    }
}

impl Vouched {
    /// The writer's hash, which seeds its fingerprints.
    pub(super) fn writer(&self, manager: &str, api_version: &str) -> u64 {
        let manager = xxh3_64_with_seed(manager.as_bytes(), self.seed);
        xxh3_64_with_seed(api_version.as_bytes(), manager)
    }

    /// A key's table and hash. The table itself uses the lowest and highest bits.
    fn place(&self, key: &[u8]) -> (usize, u64) {
        let key_hash = xxh3_64_with_seed(key, self.seed);
        ((key_hash >> 32) as usize % TABLES, key_hash)
    }

    fn version(&self, key: &[u8], revision: i64) -> Option<Version> {
        let (table, key_hash) = self.place(key);
        let known =
            *self.tables.borrow()[table].find(key_hash, |known| known.key_hash == key_hash)?;
        (known.revision == revision as u32).then_some(known)
    }

    pub fn has(&self, key: &[u8], revision: i64) -> bool {
        self.version(key, revision).is_some()
    }

    /// The recorded fingerprint of this revision, if it equals `number`.
    pub(super) fn form(&self, key: &[u8], revision: i64, number: u64) -> Option<Form> {
        let Version { places, form: known, .. } = self.version(key, revision)?;
        let is_it = known != 0 && known >> 1 == number >> 1;
        is_it.then_some(Form { number, places, is_own: known & 1 == 1 })
    }

    /// Records a revision as validated, replacing the previous one.
    pub(super) fn replace(&self, key: &[u8], revision: i64, form: Option<Form>) {
        let (table, key_hash) = self.place(key);
        let version = Version {
            key_hash,
            revision: revision as u32,
            places: form.map_or(Places { renewed: 0, managed: 0 }, |form| form.places),
            form: form.map_or(0, |form| form.number & !1 | u64::from(form.is_own)),
        };
        let table = &mut self.tables.borrow_mut()[table];
        if let Some(before) = table.find_mut(key_hash, |known| known.key_hash == key_hash) {
            *before = version;
            return;
        }
        // Clearing also drops deleted objects.
        if table.len() >= VOUCHED_OBJECTS / TABLES {
            *table = HashTable::new();
        }
        table.insert_unique(key_hash, version, |known| known.key_hash);
    }

    /// Records the result of an ordinary update.
    pub fn vouch(&self, key: &[u8], revision: i64) {
        self.replace(key, revision, None);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_version_is_vouched_for() {
        let vouched = Vouched::default();
        assert!(!vouched.has(b"a", 1));
        vouched.vouch(b"a", 2);
        vouched.vouch(b"b", 3);
        assert!(vouched.has(b"a", 2) && vouched.has(b"b", 3));
        assert!(!vouched.has(b"a", 1) && !vouched.has(b"a", 3) && !vouched.has(b"c", 2));
        vouched.vouch(b"a", 4);
        assert!(vouched.has(b"a", 4) && !vouched.has(b"a", 2));
    }

    #[test]
    fn a_form_is_known_as_long_as_it_is_used() {
        let vouched = Vouched::default();
        let form = Form { number: 7, places: Places { renewed: 600, managed: 300 }, is_own: false };
        vouched.replace(b"a", 2, Some(form));
        assert_eq!(vouched.form(b"a", 2, 7), Some(form));
        assert_eq!(vouched.form(b"a", 2, 8), None);
        assert_eq!(vouched.form(b"a", 1, 7), None);
        vouched.vouch(b"a", 3);
        assert!(vouched.has(b"a", 3));
        assert_eq!(vouched.form(b"a", 3, 7), None);
        assert_eq!(vouched.form(b"a", 3, 0), None, "no form is none");
    }

    #[test]
    fn it_knows_a_million_nodes_and_forgets_rather_than_grow() {
        let vouched = Vouched::default();
        let vouch = |number: i64| vouched.vouch(&number.to_le_bytes(), number);
        (0..1_000_000).for_each(vouch);
        assert!((0..1_000_000).all(|number: i64| vouched.has(&number.to_le_bytes(), number)));
        (1_000_000..VOUCHED_OBJECTS as i64 * 11 / 10).for_each(vouch);
        assert!(
            vouched.tables.borrow().iter().map(HashTable::len).sum::<usize>() <= VOUCHED_OBJECTS
        );
    }
}
