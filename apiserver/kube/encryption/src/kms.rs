//! KMS v2 state: the current seed for new values, and a cache of decrypted seeds for reading.
//!
//! The plugin encrypts a seed once per key ID. It is called to decrypt only seeds that are not
//! cached, as after a restart.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use prost::Message as _;

use crate::cipher::Cipher;
use crate::envelope::{EncryptedObject, SourceKind};
use crate::providers::Opened;
use crate::seed::{SEED_BYTES, Seed};
use crate::{CipherError, RandomFill};

/// How long a seed may be used after the last successful health check, in milliseconds.
const SEED_LIFETIME_MS: u64 = 3 * 60 * 1000;
/// How long a positive or negative health result is cached, in milliseconds.
const GOOD_HEALTH_MS: u64 = 5_000;
const BAD_HEALTH_MS: u64 = 3_000;
/// The maximum number of cached decryption keys.
const CACHED_KEYS_MAX: usize = 1000;

/// A seed as encrypted by the plugin.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Encrypted {
    pub ciphertext: Vec<u8>,
    pub key_id: String,
    pub annotations: BTreeMap<String, Vec<u8>>,
}

enum DataKey {
    Key(Cipher),
    Seed(Seed),
}

/// The seed for new values.
struct Current {
    encrypted: Encrypted,
    seed: Arc<DataKey>,
    good_until_ms: u64,
}

/// The cached health of a plugin.
#[derive(Debug, Default)]
struct Health {
    /// The last result: its expiry time and the error, if any.
    found: Option<(u64, Option<String>)>,
    /// The deadline of the probe in flight.
    probe_deadline_ms: u64,
}

#[derive(Default)]
struct State {
    health: Health,
    current: Option<Current>,
    /// Decrypted keys, by decrypt request.
    known: BTreeMap<DecryptRequest, Arc<DataKey>>,
}

/// A request for the plugin to decrypt a key or seed.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct DecryptRequest {
    pub ciphertext: Vec<u8>,
    pub key_id: String,
    pub annotations: BTreeMap<String, Vec<u8>>,
    is_seed: bool,
}

/// The state of one KMS plugin, shared by all cores.
pub struct Kms {
    pub name: String,
    state: Mutex<State>,
}

impl std::fmt::Debug for Kms {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Kms").field("name", &self.name).finish_non_exhaustive()
    }
}

impl Kms {
    pub(crate) fn new(name: &str) -> Kms {
        Kms { name: name.to_owned(), state: Mutex::default() }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The cached health result. `None` means that the caller must probe the plugin within
    /// `timeout_ms`. Only one caller at a time gets `None`.
    pub fn health(&self, now_ms: u64, timeout_ms: u64) -> Option<Result<(), CipherError>> {
        let health = &mut self.state().health;
        let counts = |until_ms: &u64| now_ms < *until_ms || now_ms < health.probe_deadline_ms;
        match &health.found {
            Some((until_ms, problem)) if counts(until_ms) => {
                Some(problem.clone().map_or(Ok(()), |reason| Err(CipherError(reason))))
            }
            None if now_ms < health.probe_deadline_ms => {
                Some(Err(CipherError(format!("KMS provider {} is being checked", self.name))))
            }
            _ => {
                health.probe_deadline_ms = now_ms + timeout_ms;
                None
            }
        }
    }

    /// Records the result of a health probe.
    pub fn found(&self, result: &Result<(), CipherError>, now_ms: u64) {
        let lasts_ms = if result.is_ok() { GOOD_HEALTH_MS } else { BAD_HEALTH_MS };
        let problem = result.as_ref().err().map(|error| error.0.clone());
        self.state().health =
            Health { found: Some((now_ms + lasts_ms, problem)), probe_deadline_ms: 0 };
    }

    /// Records that the plugin is healthy with key `key_id`. Returns a new seed to encrypt if the
    /// current one used another key.
    pub fn confirm(&self, key_id: &str, now_ms: u64, random: RandomFill<'_>) -> Option<Vec<u8>> {
        if let Some(current) = &mut self.state().current
            && current.encrypted.key_id == key_id
        {
            current.good_until_ms = now_ms + SEED_LIFETIME_MS;
            return None;
        }
        let mut seed = vec![0; SEED_BYTES];
        random(&mut seed);
        Some(seed)
    }

    /// Installs a seed that the plugin has encrypted.
    pub fn renew(&self, seed: &[u8], encrypted: Encrypted, now_ms: u64) -> Result<(), CipherError> {
        object(&encrypted, vec![0]).check()?;
        let seed = Arc::new(DataKey::Seed(Seed::new(seed)?));
        let request = DecryptRequest {
            ciphertext: encrypted.ciphertext.clone(),
            key_id: encrypted.key_id.clone(),
            annotations: encrypted.annotations.clone(),
            is_seed: true,
        };
        let mut state = self.state();
        state.remember(request, seed.clone());
        state.current = Some(Current { encrypted, seed, good_until_ms: now_ms + SEED_LIFETIME_MS });
        Ok(())
    }

    /// Caches the plugin's response to a decrypt request.
    pub fn learn(&self, request: DecryptRequest, plaintext: &[u8]) -> Result<(), CipherError> {
        let known = if request.is_seed {
            DataKey::Seed(Seed::new(plaintext)?)
        } else {
            DataKey::Key(Cipher::aes_gcm(plaintext)?)
        };
        self.state().remember(request, Arc::new(known));
        Ok(())
    }

    pub(crate) fn seal(
        &self,
        value: &[u8],
        name: &[u8],
        now_ms: u64,
        random: RandomFill<'_>,
        out: &mut Vec<u8>,
    ) -> Result<(), CipherError> {
        let (encrypted, seed) = {
            let state = self.state();
            let current = state.current.as_ref();
            let current =
                current.ok_or_else(|| CipherError::new("got unexpected nil transformer"))?;
            if current.good_until_ms < now_ms {
                return Err(CipherError(format!(
                    "encryptedDEKSource of KMS provider {} expired: the plugin was not healthy for {} \
                     minutes",
                    self.name,
                    SEED_LIFETIME_MS / 60_000
                )));
            }
            (current.encrypted.clone(), current.seed.clone())
        };
        let mut data = Vec::with_capacity(value.len() + 64);
        match &*seed {
            DataKey::Seed(seed) => seed.seal(value, name, random, &mut data),
            DataKey::Key(cipher) => cipher.seal(value, name, random, &mut data),
        }
        object(&encrypted, data).encode(out).expect("a vector takes everything");
        Ok(())
    }

    pub(crate) fn open(&self, stored: &[u8], name: &[u8]) -> Result<Opened, CipherError> {
        let object = EncryptedObject::decode(stored)
            .map_err(|error| CipherError(format!("proto: {error}")))?;
        object.check()?;
        let is_seed = object.source_kind == SourceKind::Seed as i32;
        let EncryptedObject { encrypted_data, key_id, encrypted_source, annotations, .. } = object;
        let request = DecryptRequest { ciphertext: encrypted_source, key_id, annotations, is_seed };
        let (known, stale) = {
            let state = self.state();
            let is_current = |one: &Current| one.encrypted.key_id == request.key_id && is_seed;
            (state.known.get(&request).cloned(), !state.current.as_ref().is_some_and(is_current))
        };
        let Some(known) = known else { return Ok(Opened::Asks(request)) };
        let value = match &*known {
            DataKey::Seed(seed) => seed.open(&encrypted_data, name)?,
            DataKey::Key(cipher) => cipher.open(&encrypted_data, name)?,
        };
        Ok(Opened::Value { value, stale })
    }
}

impl State {
    fn remember(&mut self, request: DecryptRequest, known: Arc<DataKey>) {
        if self.known.len() >= CACHED_KEYS_MAX {
            // Keys that are still needed are requested again.
            self.known.clear();
        }
        self.known.insert(request, known);
    }
}

fn object(encrypted: &Encrypted, data: Vec<u8>) -> EncryptedObject {
    EncryptedObject {
        encrypted_data: data,
        key_id: encrypted.key_id.clone(),
        encrypted_source: encrypted.ciphertext.clone(),
        annotations: encrypted.annotations.clone(),
        source_kind: SourceKind::Seed as i32,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_one_health_probe_runs_at_a_time() {
        let kms = Kms::new("k");
        assert!(kms.health(0, 1000).is_none(), "the first one asks");
        assert!(kms.health(999, 1000).expect("others don't").is_err());
        assert!(kms.health(1000, 1000).is_none(), "unless it takes too long");
        kms.found(&Ok(()), 1500);
        assert_eq!(kms.health(1500 + GOOD_HEALTH_MS - 1, 1000), Some(Ok(())));
        assert!(kms.health(1500 + GOOD_HEALTH_MS, 1000).is_none());
        let away = Err(CipherError::new("away"));
        kms.found(&away, 8000);
        assert_eq!(kms.health(8000 + BAD_HEALTH_MS - 1, 1000), Some(away));
        assert!(kms.health(8000 + BAD_HEALTH_MS, 1000).is_none());
    }
}
