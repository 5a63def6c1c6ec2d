//! Which versions of objects are the outcome of an ordinary update on this core, and in which form their
//! writers send them.

use std::cell::RefCell;
use std::hash::{BuildHasher, RandomState};

use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::heartbeat::Places;
use crate::kube::limits::VOUCHED_OBJECTS;

/// Versions that may lie in one bucket.
const WAYS: usize = 4;

const BUCKETS: usize = VOUCHED_OBJECTS / WAYS;
const _: () = assert!(BUCKETS.is_power_of_two());

/// The mark of a version in the upper half, the places of times in the lower; then the number of a form, zero
/// for none, with `is_own` for its last bit. Plain numbers, so that the memory of a new table is
/// only taken where something is written.
type Version = [u64; 2];

/// How the last heartbeat was sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Form {
    pub number: u64,
    pub places: Places,
    /// It is the very form in which this server writes the object in protobuf.
    pub is_own: bool,
}

/// A bounded set that forgets; who is forgotten takes the ordinary road once more. It holds 32 bits for
/// each version: that a version is taken for another one happens once in a billion times, and then an object
/// that somebody has put into the store past this door is renewed without its rules being looked at.
#[derive(Debug)]
pub struct Vouched {
    versions: RefCell<Vec<[Version; WAYS]>>,
    /// Another one in each process.
    seed: u64,
}

impl Default for Vouched {
    fn default() -> Vouched {
        Vouched { versions: RefCell::default(), seed: RandomState::new().hash_one(0) }
    }
}

/// The mark of a version, given the hash of its key.
fn mark(key: u64, revision: i64) -> u32 {
    // Zero is nobody's.
    xxh3_64_with_seed(&revision.to_le_bytes(), key) as u32 | 1
}

fn is_marked(version: &Version, mark: u32) -> bool {
    (version[0] >> 32) as u32 == mark
}

impl Vouched {
    /// A number for who writes, from which the numbers of his forms begin.
    pub(super) fn writer(&self, manager: &str, api_version: &str) -> u64 {
        let manager = xxh3_64_with_seed(manager.as_bytes(), self.seed);
        xxh3_64_with_seed(api_version.as_bytes(), manager)
    }

    fn version(&self, key: &[u8], revision: i64) -> Option<Version> {
        let key = xxh3_64_with_seed(key, self.seed);
        let mark = mark(key, revision);
        let versions = self.versions.borrow();
        let bucket = versions.get(key as usize % BUCKETS)?;
        bucket.iter().find(|version| is_marked(version, mark)).copied()
    }

    pub fn has(&self, key: &[u8], revision: i64) -> bool {
        self.version(key, revision).is_some()
    }

    /// The form in which this version was sent, if it has this number.
    pub(super) fn form(&self, key: &[u8], revision: i64, number: u64) -> Option<Form> {
        let [places, known] = self.version(key, revision)?;
        let places = Places { renewed: (places >> 16) as u16, managed: places as u16 };
        let is_it = known != 0 && known >> 1 == number >> 1;
        is_it.then_some(Form { number, places, is_own: known & 1 == 1 })
    }

    /// Vouches for a version in the place of the one before it.
    pub(super) fn replace(&self, key: &[u8], old_revision: i64, revision: i64, form: Option<Form>) {
        let key = xxh3_64_with_seed(key, self.seed);
        let (old_mark, mark) = (mark(key, old_revision), mark(key, revision));
        let mut versions = self.versions.borrow_mut();
        if versions.is_empty() {
            *versions = vec![[[0; 2]; WAYS]; BUCKETS];
        }
        let ways = &mut versions[key as usize % BUCKETS];
        let free = ways.iter().position(|way| is_marked(way, old_mark) || way[0] == 0);
        let (places, number) = form.map_or((0, 0), |Form { number, places, is_own }| {
            (
                u64::from(places.renewed) << 16 | u64::from(places.managed),
                number & !1 | u64::from(is_own),
            )
        });
        ways[free.unwrap_or(revision as usize % WAYS)] = [u64::from(mark) << 32 | places, number];
    }

    /// The same for an ordinary update.
    pub fn vouch(&self, key: &[u8], old_revision: i64, revision: i64) {
        self.replace(key, old_revision, revision, None);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_version_is_vouched_for() {
        let vouched = Vouched::default();
        assert!(!vouched.has(b"a", 1));
        vouched.vouch(b"a", 1, 2);
        vouched.vouch(b"b", 2, 3);
        assert!(vouched.has(b"a", 2) && vouched.has(b"b", 3));
        assert!(!vouched.has(b"a", 1) && !vouched.has(b"a", 3) && !vouched.has(b"c", 2));
        vouched.vouch(b"a", 2, 4);
        assert!(vouched.has(b"a", 4) && !vouched.has(b"a", 2));
    }

    #[test]
    fn a_form_is_known_as_long_as_it_is_used() {
        let vouched = Vouched::default();
        let form = Form { number: 7, places: Places { renewed: 600, managed: 300 }, is_own: false };
        vouched.replace(b"a", 1, 2, Some(form));
        assert_eq!(vouched.form(b"a", 2, 7), Some(form));
        assert_eq!(vouched.form(b"a", 2, 8), None);
        assert_eq!(vouched.form(b"a", 1, 7), None);
        vouched.vouch(b"a", 2, 3);
        assert!(vouched.has(b"a", 3));
        assert_eq!(vouched.form(b"a", 3, 7), None);
        assert_eq!(vouched.form(b"a", 3, 0), None, "no form is none");
    }

    #[test]
    fn it_forgets_rather_than_grow() {
        let vouched = Vouched::default();
        let key = |number: i64| format!("key-{number}");
        let many = 2 * VOUCHED_OBJECTS as i64;
        (1..=many).for_each(|number| vouched.vouch(key(number).as_bytes(), 0, number));
        let known =
            (1..=many).filter(|number| vouched.has(key(*number).as_bytes(), *number)).count();
        assert!((VOUCHED_OBJECTS / 2..=VOUCHED_OBJECTS).contains(&known), "{known}");
        assert_eq!(vouched.versions.borrow().len(), BUCKETS);
    }
}
