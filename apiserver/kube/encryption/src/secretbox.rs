//! NaCl's secretbox: XSalsa20 and Poly1305. The nonce comes first, then the tag, then the ciphertext.

use crypto_secretbox::aead::{AeadInPlace, KeyInit};
use crypto_secretbox::{Key, Nonce, Tag, XSalsa20Poly1305};

use crate::cipher::TOO_SHORT;
use crate::{CipherError, RandomFill};

const NONCE_BYTES: usize = 24;
const TAG_BYTES: usize = 16;

pub struct Secretbox(XSalsa20Poly1305);

impl Secretbox {
    pub(crate) fn new(key: [u8; 32]) -> Secretbox {
        Secretbox(XSalsa20Poly1305::new(Key::from_slice(&key)))
    }

    pub(crate) fn seal(&self, value: &[u8], random: RandomFill<'_>, out: &mut Vec<u8>) {
        let mut nonce = [0; NONCE_BYTES];
        random(&mut nonce);
        out.extend_from_slice(&nonce);
        let start = out.len();
        out.extend_from_slice(&[0; TAG_BYTES]);
        out.extend_from_slice(value);
        let (before, sealed) = out.split_at_mut(start + TAG_BYTES);
        let tag = self
            .0
            .encrypt_in_place_detached(Nonce::from_slice(&nonce), b"", sealed)
            .expect("a value is far below what this cipher takes");
        before[start..].copy_from_slice(&tag);
    }

    pub(crate) fn open(&self, stored: &[u8]) -> Result<Vec<u8>, CipherError> {
        let parts = stored.split_at_checked(NONCE_BYTES);
        let parts =
            parts.and_then(|(nonce, rest)| Some((nonce, rest.split_at_checked(TAG_BYTES)?)));
        let Some((nonce, (tag, sealed))) = parts else { return Err(CipherError::new(TOO_SHORT)) };
        let mut value = sealed.to_vec();
        let nonce = Nonce::from_slice(nonce);
        self.0
            .decrypt_in_place_detached(nonce, b"", &mut value, Tag::from_slice(tag))
            // Misleading, but it is kube-apiserver's text, which operators search for.
            .map_err(|_| CipherError::new("output array was not large enough for encryption"))?;
        Ok(value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The vector of NaCl's own tests (`tests/secretbox.c`), first 32 bytes of the message.
    #[test]
    fn bytes_are_those_of_nacl() {
        let key = [
            0x1b, 0x27, 0x55, 0x64, 0x73, 0xe9, 0x85, 0xd4, 0x62, 0xcd, 0x51, 0x19, 0x7a, 0x9a,
            0x46, 0xc7, 0x60, 0x09, 0x54, 0x9e, 0xac, 0x64, 0x74, 0xf2, 0x06, 0xc4, 0xee, 0x08,
            0x44, 0xf6, 0x83, 0x89,
        ];
        let nonce = [
            0x69, 0x69, 0x6e, 0xe9, 0x55, 0xb6, 0x2b, 0x73, 0xcd, 0x62, 0xbd, 0xa8, 0x75, 0xfc,
            0x73, 0xd6, 0x82, 0x19, 0xe0, 0x03, 0x6b, 0x7a, 0x0b, 0x37,
        ];
        let message = [
            0xbe, 0x07, 0x5f, 0xc5, 0x3c, 0x81, 0xf2, 0xd5, 0xcf, 0x14, 0x13, 0x16, 0xeb, 0xeb,
            0x0c, 0x7b, 0x52, 0x28, 0xc5, 0x2a, 0x4c, 0x62, 0xcb, 0xd4, 0x4b, 0x66, 0x84, 0x9b,
            0x64, 0x24, 0x4f, 0xfc,
        ];
        let ciphertext = [
            0x8e, 0x99, 0x3b, 0x9f, 0x48, 0x68, 0x12, 0x73, 0xc2, 0x96, 0x50, 0xba, 0x32, 0xfc,
            0x76, 0xce, 0x48, 0x33, 0x2e, 0xa7, 0x16, 0x4d, 0x96, 0xa4, 0x47, 0x6f, 0xb8, 0xc5,
            0x31, 0xa1, 0x18, 0x6a,
        ];
        let secretbox = Secretbox::new(key);
        let mut out = Vec::new();
        secretbox.seal(&message, &|bytes| bytes.copy_from_slice(&nonce), &mut out);
        assert_eq!(out[..24], nonce);
        assert_eq!(out[40..], ciphertext);
        assert_eq!(secretbox.open(&out).as_deref(), Ok(&message[..]));
    }
}
