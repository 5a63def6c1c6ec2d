//! The providers of one resource. The first one writes, and all of them read.

use std::sync::Arc;

use crate::cipher::Cipher;
use crate::kms::{DecryptRequest, Kms};
use crate::{CipherError, RandomFill};

/// The prefix of every encrypted value.
pub const ENCRYPTED: &[u8] = b"k8s:enc:";

#[derive(Debug)]
pub enum Provider {
    /// No encryption.
    Identity,
    /// Named keys. The first one is used for writing.
    Keys {
        prefix: &'static str,
        keys: Vec<(String, Cipher)>,
    },
    Kms(Arc<Kms>),
}

/// The result of decrypting a stored value.
#[derive(Debug, PartialEq, Eq)]
pub enum Opened {
    /// The value is stored unencrypted. It is stale if it should be encrypted.
    AsStored {
        stale: bool,
    },
    Value {
        value: Vec<u8>,
        stale: bool,
    },
    /// The KMS plugin must decrypt the key first.
    Asks(DecryptRequest),
}

#[derive(Debug, Default)]
pub struct Providers(pub Vec<Provider>);

impl Providers {
    /// Encrypts the value of the storage key `name`. Returns `None` if it is to be stored as is.
    pub fn seal(
        &self,
        value: &[u8],
        name: &[u8],
        now_ms: u64,
        random: RandomFill<'_>,
    ) -> Result<Option<Vec<u8>>, CipherError> {
        let mut out = Vec::with_capacity(value.len() + 128);
        match self.0.first() {
            None | Some(Provider::Identity) => return Ok(None),
            Some(Provider::Keys { prefix, keys }) => {
                let (key, cipher) = keys.first().ok_or_else(|| CipherError::new("no key"))?;
                out.extend_from_slice(prefix.as_bytes());
                out.extend_from_slice(key.as_bytes());
                out.push(b':');
                cipher.seal(value, name, random, &mut out);
            }
            Some(Provider::Kms(kms)) => {
                out.extend_from_slice(kms_prefix(kms).as_bytes());
                kms.seal(value, name, now_ms, random, &mut out)?;
            }
        }
        Ok(Some(out))
    }

    /// Decrypts the value stored under the key `name`.
    pub fn open(&self, stored: &[u8], name: &[u8]) -> Result<Opened, CipherError> {
        if !stored.starts_with(ENCRYPTED) {
            let first = self.0.first();
            let index = self.0.iter().position(|one| matches!(one, Provider::Identity));
            return match index {
                Some(index) => Ok(Opened::AsStored { stale: index > 0 }),
                None if first.is_none() => Ok(Opened::AsStored { stale: false }),
                None => Err(CipherError::new("no matching prefix found")),
            };
        }
        let mut errors: Vec<String> = Vec::new();
        for (index, provider) in self.0.iter().enumerate() {
            match provider.open(stored, name) {
                None => {}
                Some(Ok(Opened::Value { value, stale })) => {
                    return Ok(Opened::Value { value, stale: stale || index > 0 });
                }
                Some(Ok(other)) => return Ok(other),
                Some(Err(error)) => errors.push(error.0),
            }
        }
        Err(CipherError(match errors.len() {
            0 if self.0.iter().all(|one| matches!(one, Provider::Identity)) => {
                "identity transformer tried to read encrypted data".to_owned()
            }
            0 => "no matching prefix found".to_owned(),
            1 => errors.remove(0),
            _ => format!("[{}]", errors.join(", ")),
        }))
    }

    /// The KMS plugin that can decrypt this stored value.
    pub fn kms(&self, stored: &[u8]) -> Option<&Arc<Kms>> {
        self.0.iter().find_map(|provider| match provider {
            Provider::Kms(kms) if stored.starts_with(kms_prefix(kms).as_bytes()) => Some(kms),
            _ => None,
        })
    }
}

fn kms_prefix(kms: &Kms) -> String {
    format!("k8s:enc:kms:v2:{}:", kms.name)
}

impl Provider {
    /// Returns `None` if the value does not have this provider's prefix.
    fn open(&self, stored: &[u8], name: &[u8]) -> Option<Result<Opened, CipherError>> {
        match self {
            Provider::Identity => None,
            Provider::Kms(kms) => {
                let rest = stored.strip_prefix(kms_prefix(kms).as_bytes())?;
                Some(kms.open(rest, name))
            }
            Provider::Keys { prefix, keys } => {
                let rest = stored.strip_prefix(prefix.as_bytes())?;
                Some(open_with_keys(keys, rest, name))
            }
        }
    }
}

/// Tries every key with a matching name, since names need not be unique.
fn open_with_keys(
    keys: &[(String, Cipher)],
    stored: &[u8],
    name: &[u8],
) -> Result<Opened, CipherError> {
    let mut failure = None;
    for (index, (key, cipher)) in keys.iter().enumerate() {
        let sealed = stored.strip_prefix(key.as_bytes()).and_then(|rest| rest.strip_prefix(b":"));
        match sealed.map(|sealed| cipher.open(sealed, name)) {
            None => {}
            Some(Ok(value)) => return Ok(Opened::Value { value, stale: index > 0 }),
            Some(Err(error)) => failure = failure.or(Some(error)),
        }
    }
    let unknown = "no matching key was found for the provided transformer";
    Err(failure.unwrap_or_else(|| CipherError::new(unknown)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kms::Encrypted;

    const NAME: &[u8] = b"/registry/secrets/default/s";

    fn random(bytes: &mut [u8]) {
        bytes.fill(5);
    }

    fn keys(names: &[(&str, u8)]) -> Provider {
        let key = |(name, byte): &(&str, u8)| {
            ((*name).to_owned(), Cipher::aes_gcm(&[*byte; 32]).unwrap())
        };
        Provider::Keys { prefix: "k8s:enc:aesgcm:v1:", keys: names.iter().map(key).collect() }
    }

    #[test]
    fn keys_are_rotated_by_their_order() {
        let old = Providers(vec![keys(&[("one", 1)]), Provider::Identity]);
        let stored = old.seal(b"value", NAME, 0, &random).unwrap().unwrap();
        assert!(stored.starts_with(b"k8s:enc:aesgcm:v1:one:"));
        let value = b"value".to_vec();
        for (providers, expected) in [
            (vec![keys(&[("one", 1)])], Ok(Opened::Value { value: value.clone(), stale: false })),
            (
                vec![keys(&[("two", 2), ("one", 1)])],
                Ok(Opened::Value { value: value.clone(), stale: true }),
            ),
            (
                vec![Provider::Identity, keys(&[("one", 1)])],
                Ok(Opened::Value { value, stale: true }),
            ),
            (
                vec![Provider::Identity],
                Err(CipherError::new("identity transformer tried to read encrypted data")),
            ),
            (
                vec![keys(&[("one", 3)])],
                Err(CipherError::new("cipher: message authentication failed")),
            ),
        ] {
            assert_eq!(Providers(providers).open(&stored, NAME), expected);
        }
        assert_eq!(old.open(b"{}", NAME), Ok(Opened::AsStored { stale: true }));
        let strict = Providers(vec![keys(&[("one", 1)])]);
        assert_eq!(strict.open(b"{}", NAME), Err(CipherError::new("no matching prefix found")));
    }

    /// A Secret and a ConfigMap as stored by kube-apiserver 1.36.2 with this key.
    const RECORDED: [(&str, &str); 2] = [
        (
            "/registry/secrets/default/s1",
            "azhzOmVuYzphZXNnY206djE6ZzogzlmfIIRAbmz6XVSS0hhpHkB5hp8iM+JeUUSeF8dBbgmLY7VOMkNRWVyXAv14pY \
             d7/3nQ9ws9eEcyca41+leIBFYQb1y8BJSchzGVGfn6WDeDfOOYQDGtW4maIJt7Mqxk5XDjBgQ2V/jgD3BnNExzM5Jn \
             mA5ZQx6oVdgYzWdsHJJQKyCLDbAV6ZkdlUtdQE2mPn9PaNTZMln5hRtbjE0Pepc4BRdxFzMX+wv7VZcOv69CTbgFoL \
             J3AKZq8HxfYg9DY0wo+/pBsrA0sagGbbb+UKFcYK0jBXGGEiq7xhLxIrg86o0=",
        ),
        (
            "/registry/configmaps/default/cm1",
            "azhzOmVuYzphZXNjYmM6djE6YzptK7RL8ctPhvNRx4PQLn2uGTghD7C77giSiKwNf6j0N8YTrOOUTbzYDsRMK7DNIb \
             9AesEGNM6U4906063EnBOUTAr1NbFEtt4tdgaaYhi2gfJ+J8RwlQaIlHb0aZiNRlHlwqD7HEIHecQMNZLNQ2CD7LFf \
             TDRMUrkTDNF9vIOf4jtHX70+aKIP2PWRQvvJRiQGCqz1UwqLw725Yld0YXTphnyWWfdANeupGru8qakg8eF8pwPoLg \
             5JvNXTuhgJmJoD3Iaw5pfyFH9/5rPh35p8",
        ),
    ];

    #[test]
    fn values_of_kube_apiserver_can_be_read() {
        use base64::Engine as _;
        let key: Vec<u8> = (0..32).collect();
        let keys = |name: &str, cipher| vec![(name.to_owned(), cipher)];
        let gcm = keys("g", Cipher::aes_gcm(&key).unwrap());
        let cbc = keys("c", Cipher::aes_cbc(&key).unwrap());
        let providers = Providers(vec![
            Provider::Keys { prefix: "k8s:enc:aesgcm:v1:", keys: gcm },
            Provider::Keys { prefix: "k8s:enc:aescbc:v1:", keys: cbc },
        ]);
        for (name, stored) in RECORDED {
            let stored = stored.replace(' ', ""); // left by line continuations
            let stored = base64::engine::general_purpose::STANDARD.decode(stored).unwrap();
            let Ok(Opened::Value { value, .. }) = providers.open(&stored, name.as_bytes()) else {
                panic!("{name} can't be read");
            };
            assert!(value.starts_with(b"k8s\0"), "{name}: {value:?}");
        }
    }

    /// A mock plugin that reverses bytes, and its providers.
    fn service() -> (Arc<Kms>, Providers) {
        let kms = Arc::new(Kms::new("vault"));
        (kms.clone(), Providers(vec![Provider::Kms(kms)]))
    }

    fn reversed(bytes: &[u8]) -> Vec<u8> {
        bytes.iter().rev().copied().collect()
    }

    fn prime(kms: &Kms, key_id: &str, now_ms: u64) {
        if let Some(seed) = kms.confirm(key_id, now_ms, &|bytes| bytes.fill(key_id.len() as u8)) {
            let ciphertext = reversed(&seed);
            let key_id = key_id.to_owned();
            kms.renew(&seed, Encrypted { ciphertext, key_id, ..Encrypted::default() }, now_ms)
                .unwrap();
        }
    }

    #[test]
    fn uncached_seed_is_decrypted_by_the_plugin() {
        let (kms, providers) = service();
        assert!(providers.seal(b"value", NAME, 0, &random).is_err(), "no seed yet");
        prime(&kms, "k1", 0);
        let stored = providers.seal(b"value", NAME, 0, &random).unwrap().unwrap();
        assert!(stored.starts_with(b"k8s:enc:kms:v2:vault:"));
        let value = |stale| Ok(Opened::Value { value: b"value".to_vec(), stale });
        assert_eq!(providers.open(&stored, NAME), value(false));
        // After a restart the seed must be decrypted, and the plugin has rotated its key.
        let (kms, providers) = service();
        prime(&kms, "key2", 0);
        let Ok(Opened::Asks(request)) = providers.open(&stored, NAME) else {
            panic!("known already")
        };
        let plaintext = reversed(&request.ciphertext);
        kms.learn(request, &plaintext).unwrap();
        assert_eq!(providers.open(&stored, NAME), value(true));
        // Writes fail once the plugin has been unhealthy for too long.
        assert!(providers.seal(b"value", NAME, 180_001, &random).is_err());
        prime(&kms, "key2", 180_001);
        assert!(providers.seal(b"value", NAME, 180_001, &random).is_ok());
    }
}
