//! Ciphers with static keys from the configuration, and their stored formats.

use aws_lc_rs::aead::{self, Aad, LessSafeKey, Nonce, UnboundKey};
use aws_lc_rs::cipher::{
    self, DecryptionContext, EncryptionContext, PaddedBlockDecryptingKey, PaddedBlockEncryptingKey,
    UnboundCipherKey,
};
use aws_lc_rs::iv::FixedLength;

use crate::secretbox::Secretbox;
use crate::{CipherError, RandomFill};

const GCM_NONCE_BYTES: usize = 12;
const BLOCK_BYTES: usize = 16;
pub(crate) const TOO_SHORT: &str = "the stored data was shorter than the required size";

/// A cipher with its key.
pub enum Cipher {
    /// Stored as nonce, ciphertext and tag. The storage key is the authenticated data.
    AesGcm(LessSafeKey),
    /// Stored as the initialization vector followed by PKCS #7 padded blocks.
    AesCbc(Vec<u8>),
    Secretbox(Secretbox),
}

impl std::fmt::Debug for Cipher {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(match self {
            Cipher::AesGcm(_) => "AesGcm",
            Cipher::AesCbc(_) => "AesCbc",
            Cipher::Secretbox(_) => "Secretbox",
        })
    }
}

fn wrong_length(key: &[u8]) -> CipherError {
    CipherError(format!("crypto/aes: invalid key size {}", key.len()))
}

impl Cipher {
    pub(crate) fn aes_gcm(key: &[u8]) -> Result<Cipher, CipherError> {
        let algorithm = match key.len() {
            16 => &aead::AES_128_GCM,
            24 => &aead::AES_192_GCM,
            32 => &aead::AES_256_GCM,
            _ => return Err(wrong_length(key)),
        };
        let key = UnboundKey::new(algorithm, key).map_err(|_| wrong_length(key))?;
        Ok(Cipher::AesGcm(LessSafeKey::new(key)))
    }

    pub(crate) fn aes_cbc(key: &[u8]) -> Result<Cipher, CipherError> {
        block_key(key).map(|_| Cipher::AesCbc(key.to_vec()))
    }

    pub(crate) fn secretbox(key: &[u8]) -> Result<Cipher, CipherError> {
        let key = key.try_into().map_err(|_| {
            CipherError(format!("expected key size 32 for secretbox provider, got {}", key.len()))
        })?;
        Ok(Cipher::Secretbox(Secretbox::new(key)))
    }

    /// Encrypts the value of the storage key `name` and appends it to `out`.
    pub(crate) fn seal(
        &self,
        value: &[u8],
        name: &[u8],
        random: RandomFill<'_>,
        out: &mut Vec<u8>,
    ) {
        match self {
            Cipher::AesGcm(key) => {
                let mut nonce = [0; GCM_NONCE_BYTES];
                random(&mut nonce);
                out.extend_from_slice(&nonce);
                let start = out.len();
                out.extend_from_slice(value);
                let nonce = Nonce::assume_unique_for_key(nonce);
                let tag = key
                    .seal_in_place_separate_tag(nonce, Aad::from(name), &mut out[start..])
                    .expect("a value is far below what this cipher takes");
                out.extend_from_slice(tag.as_ref());
            }
            Cipher::AesCbc(key) => {
                let mut vector = [0; BLOCK_BYTES];
                random(&mut vector);
                out.extend_from_slice(&vector);
                let key = block_key(key).and_then(|key| {
                    PaddedBlockEncryptingKey::cbc_pkcs7(key).map_err(|_| CipherError::new("CBC"))
                });
                let mut blocks = value.to_vec();
                let context = EncryptionContext::Iv128(FixedLength::from(vector));
                key.expect("the key was checked when it was read")
                    .less_safe_encrypt(&mut blocks, context)
                    .expect("any value can be padded");
                out.extend_from_slice(&blocks);
            }
            Cipher::Secretbox(secretbox) => secretbox.seal(value, random, out),
        }
    }

    pub fn open(&self, stored: &[u8], name: &[u8]) -> Result<Vec<u8>, CipherError> {
        match self {
            Cipher::AesGcm(key) => {
                let Some((nonce, sealed)) = stored.split_at_checked(GCM_NONCE_BYTES) else {
                    return Err(CipherError::new(TOO_SHORT));
                };
                let nonce = Nonce::try_assume_unique_for_key(nonce).expect("it has the length");
                let mut value = sealed.to_vec();
                let length = key
                    .open_in_place(nonce, Aad::from(name), &mut value)
                    .map_err(|_| CipherError::new("cipher: message authentication failed"))?
                    .len();
                value.truncate(length);
                Ok(value)
            }
            Cipher::AesCbc(key) => open_blocks(key, stored),
            Cipher::Secretbox(secretbox) => secretbox.open(stored),
        }
    }
}

fn block_key(key: &[u8]) -> Result<UnboundCipherKey, CipherError> {
    let algorithm = match key.len() {
        16 => &cipher::AES_128,
        24 => &cipher::AES_192,
        32 => &cipher::AES_256,
        _ => return Err(wrong_length(key)),
    };
    UnboundCipherKey::new(algorithm, key).map_err(|_| wrong_length(key))
}

fn open_blocks(key: &[u8], stored: &[u8]) -> Result<Vec<u8>, CipherError> {
    let Some((vector, blocks)) = stored.split_first_chunk::<BLOCK_BYTES>() else {
        return Err(CipherError::new(TOO_SHORT));
    };
    if blocks.is_empty() || blocks.len() % BLOCK_BYTES != 0 {
        return Err(CipherError::new("the stored data is not a multiple of the block size"));
    }
    let padding = |_| CipherError::new("invalid padding on input");
    let key = PaddedBlockDecryptingKey::cbc_pkcs7(block_key(key)?).map_err(padding)?;
    let mut value = blocks.to_vec();
    let context = DecryptionContext::Iv128(FixedLength::from(*vector));
    let length = key.decrypt(&mut value, context).map_err(padding)?.len();
    value.truncate(length);
    Ok(value)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn ciphers() -> Vec<Cipher> {
        let key: Vec<u8> = (0..32).collect();
        let mut ciphers = vec![Cipher::secretbox(&key).unwrap()];
        for length in [16, 24, 32] {
            ciphers.push(Cipher::aes_gcm(&key[..length]).unwrap());
            ciphers.push(Cipher::aes_cbc(&key[..length]).unwrap());
        }
        ciphers
    }

    proptest! {
        #[test]
        fn sealed_values_round_trip(value: Vec<u8>, name: Vec<u8>, random: [u8; 24]) {
            let fill = |bytes: &mut [u8]| bytes.copy_from_slice(&random[..bytes.len()]);
            for cipher in ciphers() {
                let mut out = b"before".to_vec();
                cipher.seal(&value, &name, &fill, &mut out);
                prop_assert_eq!(cipher.open(&out[6..], &name), Ok(value.clone()), "{:?}", cipher);
            }
        }

        #[test]
        fn nonsense_is_refused_and_does_not_panic(stored: Vec<u8>) {
            for cipher in ciphers() {
                let opened = cipher.open(&stored, b"name");
                // CBC authenticates nothing, so whole blocks may happen to end like padding.
                let may_pass = matches!(cipher, Cipher::AesCbc(_)) && stored.len() >= 32 && stored.len() % 16 == 0;
                assert!(opened.is_err() || may_pass, "{opened:?}");
            }
        }
    }

    fn hex(text: &str) -> Vec<u8> {
        let digits: Vec<u8> = text.bytes().filter(|byte| !byte.is_ascii_whitespace()).collect();
        let byte =
            |pair: &[u8]| u8::from_str_radix(std::str::from_utf8(pair).unwrap(), 16).unwrap();
        digits.chunks(2).map(byte).collect()
    }

    /// Published test vectors, in the stored format.
    #[test]
    fn output_matches_published_test_vectors() {
        // NIST SP 800-38A, F.2.1: the first block of CBC-AES128, then the padding.
        let cbc = Cipher::aes_cbc(&hex("2b7e151628aed2a6abf7158809cf4f3c")).unwrap();
        let vector = hex("000102030405060708090a0b0c0d0e0f");
        let fill = |bytes: &mut [u8]| bytes.copy_from_slice(&vector);
        let mut out = Vec::new();
        cbc.seal(&hex("6bc1bee22e409f96e93d7e117393172a"), b"", &fill, &mut out);
        assert_eq!(out[..16], vector);
        assert_eq!(out[16..32], hex("7649abac8119b246cee98e9b12e9197d"));
        assert_eq!(out.len(), 48);
        // The GCM specification's test case 4: 16 bytes of key, with additional data.
        let gcm = Cipher::aes_gcm(&hex("feffe9928665731c6d6a8f9467308308")).unwrap();
        let nonce = hex("cafebabefacedbaddecaf888");
        let fill = |bytes: &mut [u8]| bytes.copy_from_slice(&nonce);
        let value = hex("d9313225f88406e5a55909c5aff5269a86a7a9531534f7da2e4c303d8a318a72\
             1c3c0c95956809532fcf0e2449a6b525b16aedf5aa0de657ba637b39");
        let name = hex("feedfacedeadbeeffeedfacedeadbeefabaddad2");
        let mut out = Vec::new();
        gcm.seal(&value, &name, &fill, &mut out);
        let expected = hex("42831ec2217774244b7221b784d0d49ce3aa212f2c02a4e035c17e2329aca12e\
             21d514b25466931c7d8f6a5aac84aa051ba30b396a0aac973d58e091\
             5bc94fbc3221a5db94fae95ae7121a47");
        assert_eq!(out, [nonce, expected].concat());
    }

    #[test]
    fn tampered_or_moved_values_are_refused() {
        let key = [7; 32];
        let gcm = Cipher::aes_gcm(&key).unwrap();
        let mut out = Vec::new();
        gcm.seal(b"value", b"/registry/secrets/a", &|bytes| bytes.fill(1), &mut out);
        assert!(gcm.open(&out, b"/registry/secrets/b").is_err());
        out[14] ^= 1;
        assert!(gcm.open(&out, b"/registry/secrets/a").is_err());
    }
}
