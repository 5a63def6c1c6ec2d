//! Random UIDs, name suffixes and delays.

use std::cell::RefCell;
use std::sync::Arc;

use crate::journal;

/// A cryptographically secure random source.
#[derive(Debug, Clone)]
pub struct Random(Arc<rustls::crypto::CryptoProvider>);

/// The alphabet of generated names. It has no vowels, so that no words appear.
const NAME_ALPHABET: &[u8; 27] = b"bcdfghjklmnpqrstvwxz2456789";

impl Default for Random {
    fn default() -> Random {
        Random(Arc::new(rustls::crypto::aws_lc_rs::default_provider()))
    }
}

impl Random {
    pub fn fill(&self, bytes: &mut [u8]) {
        self.0.secure_random.fill(bytes).expect("the system has random bytes");
    }

    /// A number in `0..bound`, uniform enough for names and delays.
    pub fn below(&self, bound: u64) -> u64 {
        assert!(bound > 0, "a choice needs something to choose from");
        let mut bytes = [0; 8];
        self.fill(&mut bytes);
        u64::from_le_bytes(bytes) % bound
    }

    /// Sixteen random bytes. Every request needs some, so they are fetched in batches.
    fn sixteen(&self) -> [u8; 16] {
        thread_local! {
            static POOL: RefCell<Vec<[u8; 16]>> = const { RefCell::new(Vec::new()) };
        }
        POOL.with_borrow_mut(|pool| {
            if pool.is_empty() {
                pool.resize(64, [0; 16]);
                self.fill(pool.as_flattened_mut());
            }
            pool.pop().expect("it was filled above")
        })
    }

    /// A random UUID (version 4).
    pub fn uuid(&self) -> String {
        str::from_utf8(&self.uuid_letters()).expect("digits are ASCII").to_owned()
    }

    /// The UID of a new object or token, which stays the same if its write is repeated.
    pub fn object_uid(&self) -> String {
        let letters = Random::letters_of(journal::random(self.sixteen()));
        str::from_utf8(&letters).expect("digits are ASCII").to_owned()
    }

    /// A random UUID as ASCII bytes.
    pub fn uuid_letters(&self) -> [u8; 36] {
        Random::letters_of(self.sixteen())
    }

    fn letters_of(mut bytes: [u8; 16]) -> [u8; 36] {
        const OFFSETS: [usize; 16] = [0, 2, 4, 6, 9, 11, 14, 16, 19, 21, 24, 26, 28, 30, 32, 34];
        bytes[6] = (bytes[6] & 0x0f) | 0x40;
        bytes[8] = (bytes[8] & 0x3f) | 0x80;
        let mut text = [b'-'; 36];
        let digit = |half: u8| b"0123456789abcdef"[usize::from(half)];
        for (offset, byte) in OFFSETS.into_iter().zip(bytes) {
            text[offset] = digit(byte >> 4);
            text[offset + 1] = digit(byte & 0x0f);
        }
        text
    }

    /// The random suffix of a generated name.
    pub fn name_suffix(&self) -> String {
        const LENGTH: usize = 5;
        let base = NAME_ALPHABET.len() as u128;
        let mut number = u128::from_le_bytes(journal::random(self.sixteen()));
        let letter = |_| {
            let digit = number % base;
            number /= base;
            char::from(NAME_ALPHABET[digit as usize])
        };
        (0..LENGTH).map(letter).collect()
    }
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn uuids_and_name_suffixes_are_well_formed() {
        let random = Random::default();
        let uuid = random.uuid();
        assert_eq!(uuid.len(), 36);
        assert_eq!(uuid.as_bytes()[14], b'4');
        assert_ne!(uuid, random.uuid());
        let suffix = random.name_suffix();
        assert!(suffix.len() == 5 && suffix.bytes().all(|byte| NAME_ALPHABET.contains(&byte)));
    }
}
