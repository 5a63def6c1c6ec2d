//! Derives a separate key for each value from a seed, so that no key reaches its usage limit.
//!
//! A stored value starts with 32 random bytes. Its key is the HKDF-SHA-256 expansion (RFC 5869) of
//! the seed with these bytes as info.

use aws_lc_rs::hkdf;

use crate::cipher::{Cipher, TOO_SHORT};
use crate::{CipherError, RandomFill};

pub(crate) const SEED_BYTES: usize = 32;
const INFO_BYTES: usize = 32;
const KEY_BYTES: usize = 32;

/// A seed that the KMS plugin has encrypted.
pub(crate) struct Seed(hkdf::Prk);

struct KeyLength;

impl hkdf::KeyType for KeyLength {
    fn len(&self) -> usize {
        KEY_BYTES
    }
}

impl Seed {
    pub(crate) fn new(seed: &[u8]) -> Result<Seed, CipherError> {
        if seed.len() < SEED_BYTES {
            let message = format!("invalid seed length {} used for key generation", seed.len());
            return Err(CipherError(message));
        }
        Ok(Seed(hkdf::Prk::new_less_safe(hkdf::HKDF_SHA256, seed)))
    }

    fn cipher(&self, info: &[u8]) -> Cipher {
        let mut key = [0; KEY_BYTES];
        let filled = self.0.expand(&[info], KeyLength).and_then(|okm| okm.fill(&mut key));
        filled.expect("one block can always be had");
        Cipher::aes_gcm(&key).expect("the key has the length")
    }

    pub(crate) fn seal(
        &self,
        value: &[u8],
        name: &[u8],
        random: RandomFill<'_>,
        out: &mut Vec<u8>,
    ) {
        let mut info = [0; INFO_BYTES];
        random(&mut info);
        out.extend_from_slice(&info);
        self.cipher(&info).seal(value, name, random, out);
    }

    pub(crate) fn open(&self, stored: &[u8], name: &[u8]) -> Result<Vec<u8>, CipherError> {
        let Some((info, sealed)) = stored.split_at_checked(INFO_BYTES) else {
            return Err(CipherError::new(TOO_SHORT));
        };
        self.cipher(info).open(sealed, name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_those_of_the_standard() {
        // RFC 5869, test case 1: the same PRK and info, and the first 32 bytes of output.
        let seed = [
            0x07, 0x77, 0x09, 0x36, 0x2c, 0x2e, 0x32, 0xdf, 0x0d, 0xdc, 0x3f, 0x0d, 0xc4, 0x7b,
            0xba, 0x63, 0x90, 0xb6, 0xc7, 0x3b, 0xb5, 0x0f, 0x9c, 0x31, 0x22, 0xec, 0x84, 0x4a,
            0xd7, 0xc2, 0xb3, 0xe5,
        ];
        let key = [
            0x3c, 0xb2, 0x5f, 0x25, 0xfa, 0xac, 0xd5, 0x7a, 0x90, 0x43, 0x4f, 0x64, 0xd0, 0x36,
            0x2f, 0x2a, 0x2d, 0x2d, 0x0a, 0x90, 0xcf, 0x1a, 0x5a, 0x4c, 0x5d, 0xb0, 0x2d, 0x56,
            0xec, 0xc4, 0xc5, 0xbf,
        ];
        let info = [0xf0, 0xf1, 0xf2, 0xf3, 0xf4, 0xf5, 0xf6, 0xf7, 0xf8, 0xf9];
        let mut sealed = Vec::new();
        Cipher::aes_gcm(&key).unwrap().seal(b"value", b"name", &|bytes| bytes.fill(3), &mut sealed);
        let cipher = Seed::new(&seed).unwrap().cipher(&info);
        assert_eq!(cipher.open(&sealed, b"name").as_deref(), Ok(&b"value"[..]));
    }

    #[test]
    fn every_value_has_a_key_of_its_own() {
        let seed = Seed::new(&[9; 32]).unwrap();
        let mut out = Vec::new();
        seed.seal(b"value", b"name", &|bytes| bytes.fill(3), &mut out);
        assert_eq!(out.len(), 32 + 12 + 5 + 16);
        assert_eq!(seed.open(&out, b"name").as_deref(), Ok(&b"value"[..]));
        out[0] ^= 1;
        assert!(seed.open(&out, b"name").is_err());
        assert!(Seed::new(&[9; 31]).is_err());
    }
}
