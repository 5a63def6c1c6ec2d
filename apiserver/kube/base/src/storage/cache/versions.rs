//! The versions of objects whose served bytes are not their stored ones: decrypted, normalized or
//! converted by a webhook. Each is made once, for all cores.

use std::collections::{BTreeMap, HashMap};
use std::hash::{BuildHasher, Hash, RandomState};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use bytes::Bytes;
use futures_channel::oneshot;
use futures_util::FutureExt as _;
use futures_util::future::{Shared, join};
use mainstay_request::Lock;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::encodings::{EncodingCache, EncodingId, Version};
use crate::limits::{
    CACHED_VERSION_BYTES, CONVERSION_WAIT, UNREADABLE_KEYS, UNREADABLE_RETRY,
    VERSION_SWEEP_INTERVAL,
};
use crate::storage::{Storage, StorageError};

/// Holds the two latest versions of an object, since a change has the previous value too. It also knows
/// which objects could not be read.
pub struct Versions {
    encodings: EncodingCache,
    /// Random per process.
    seed: u64,
    /// The versions that a request is converting.
    converting: Lock<HashMap<Claim, Shared<oneshot::Receiver<Bytes>>>>,
    unreadable: Lock<BTreeMap<Bytes, Fault>>,
    recoveries: AtomicU64,
    /// Spares the lookup of selectable fields where nothing was imported.
    has_fields: AtomicBool,
}

/// One way of making served bytes from stored ones.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Recipe {
    newest: EncodingId,
    previous: EncodingId,
}

/// A recipe, an object's name and the hash of its stored value.
type Claim = (Recipe, Bytes, i64);

/// Why an object cannot be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    Decryption,
    Decoding,
}

/// Gives up its claims when it is dropped.
struct Claims<'a>(&'a Versions, Vec<Claim>);

impl Drop for Claims<'_> {
    fn drop(&mut self) {
        let mut converting = self.0.converting.lock();
        self.1.iter().for_each(|claim| drop(converting.remove(claim)));
    }
}

impl Default for Versions {
    fn default() -> Versions {
        Versions {
            encodings: EncodingCache::new("decoded_objects", CACHED_VERSION_BYTES),
            seed: RandomState::new().hash_one(0),
            converting: Lock::default(),
            unreadable: Lock::default(),
            recoveries: AtomicU64::new(0),
            has_fields: AtomicBool::new(false),
        }
    }
}

impl Versions {
    /// What the memory budget allows at present.
    pub fn limit_bytes(&self) -> usize {
        self.encodings.limit_bytes()
    }

    /// `name` must differ for recipes that make different bytes of one value.
    pub fn recipe(&self, name: impl Hash) -> Recipe {
        Recipe {
            newest: self.encodings.id_of((&name, 0)),
            previous: self.encodings.id_of((&name, 1)),
        }
    }

    /// A hash of the value stands for the revision, which a change's previous value lacks. Versions with
    /// another `salt` are other versions.
    pub fn identify<'a>(&self, key: &'a [u8], value: &'a [u8], salt: u64) -> Version<'a> {
        let revision = xxh3_64_with_seed(value, self.seed.wrapping_add(salt)).cast_signed();
        Version { key, value, revision }
    }

    pub fn get(&self, recipe: Recipe, version: Version<'_>) -> Option<Bytes> {
        let newest = self.encodings.get(recipe.newest, version);
        newest.or_else(|| self.encodings.get(recipe.previous, version)).map(Bytes::from_owner)
    }

    /// Returns the cache's copy, which another core may have made first.
    pub fn put(&self, recipe: Recipe, version: Version<'_>, served: &[u8]) -> Bytes {
        self.get(recipe, version).filter(|cached| cached == served).unwrap_or_else(|| {
            let served = Arc::<[u8]>::from(served);
            self.encodings.rename(version.key, recipe.newest, recipe.previous);
            self.encodings.put(recipe.newest, version, served.clone());
            Bytes::from_owner(served)
        })
    }

    /// The selectable fields that are kept beside an imported object. `version` has its real revision.
    pub fn fields(&self, api_version: &str, version: Version<'_>) -> Option<Arc<[u8]>> {
        let id = self.has_fields.load(Ordering::Relaxed).then(|| self.fields_id(api_version))?;
        self.encodings.get(id, version)
    }

    pub fn put_fields(&self, api_version: &str, version: Version<'_>, fields: &[u8]) {
        self.encodings.put(self.fields_id(api_version), version, fields.into());
        self.has_fields.store(true, Ordering::Relaxed);
    }

    fn fields_id(&self, api_version: &str) -> EncodingId {
        self.encodings.id_of(("fields", api_version))
    }

    /// Replaces values, each with a name of its object, by what `convert` makes of them. That gets only
    /// those that are neither cached nor being converted for another request.
    pub async fn convert<E>(
        &self,
        recipe: Recipe,
        values: Vec<(Bytes, &mut Bytes)>,
        convert: impl AsyncFn(&mut [Bytes]) -> Result<(), E>,
    ) -> Result<(), E> {
        let mut claims = Claims(self, Vec::new());
        let mut senders = Vec::new();
        let mut own = Vec::new();
        let mut awaited = Vec::new();
        for (name, value) in values {
            let version = self.identify(&name, value, 0);
            let claim = (recipe, name.clone(), version.revision);
            // Locked first: a conversion is cached before its claim ends.
            let mut converting = self.converting.lock();
            if let Some(cached) = self.get(recipe, version) {
                *value = cached;
            } else if let Some(result) = converting.get(&claim) {
                awaited.push((result.clone(), name, value));
            } else {
                let (sender, result) = oneshot::channel();
                converting.insert(claim.clone(), result.shared());
                claims.1.push(claim);
                senders.push(sender);
                own.push((name, value));
            }
        }
        self.convert_and_cache(recipe, &mut own, &convert).await?;
        for (sender, (_, value)) in senders.into_iter().zip(own) {
            let _nobody_waits = sender.send(value.clone());
        }
        drop(claims);
        if awaited.iter().any(|(result, ..)| result.clone().now_or_never().is_none()) {
            let all = async {
                for (result, ..) in &awaited {
                    let _failed = result.clone().await;
                }
            };
            timer::wait_timeout(CONVERSION_WAIT, all).await;
        }
        // The other request has failed, was cancelled, or waits for its client.
        let mut left = Vec::new();
        for (result, name, value) in awaited {
            match result.now_or_never() {
                Some(Ok(converted)) => *value = converted,
                _ => left.push((name, value)),
            }
        }
        self.convert_and_cache(recipe, &mut left, &convert).await
    }

    /// Like [`convert`](Self::convert), whatever is cached.
    pub async fn convert_and_cache<E>(
        &self,
        recipe: Recipe,
        values: &mut [(Bytes, &mut Bytes)],
        convert: &impl AsyncFn(&mut [Bytes]) -> Result<(), E>,
    ) -> Result<(), E> {
        if values.is_empty() {
            return Ok(());
        }
        let mut converted: Vec<Bytes> = values.iter().map(|(_, value)| (**value).clone()).collect();
        convert(&mut converted).await?;
        for ((name, value), converted) in values.iter_mut().zip(converted) {
            **value = self.put(recipe, self.identify(name, value, 0), &converted);
        }
        Ok(())
    }

    pub(crate) fn note_unreadable(&self, key: &[u8], fault: Fault) {
        let mut unreadable = self.unreadable.lock();
        if (unreadable.len() < UNREADABLE_KEYS || unreadable.contains_key(key))
            && unreadable.insert(Bytes::copy_from_slice(key), fault).is_none()
            && unreadable.len() == 1
        {
            let key = String::from_utf8_lossy(key);
            tracing::error!(
                "the value of {key} cannot be read, so the server is not ready; /readyz/{} has the reason",
                fault.check_name()
            );
        }
    }

    /// Reads the objects with this fault again, and fails for as long as one of them is unreadable.
    pub async fn check(&self, storage: &dyn Storage, fault: Fault) -> Result<(), StorageError> {
        let keys: Vec<Bytes> = {
            let unreadable = self.unreadable.lock();
            unreadable
                .iter()
                .filter(|(_, own)| **own == fault)
                .map(|(key, _)| key.clone())
                .collect()
        };
        for key in keys {
            let (found, _) = storage.get_recent(&key).await?;
            if self.unreadable.lock().remove(&key) == Some(Fault::Decryption) && found.is_some() {
                self.recoveries.fetch_add(1, Ordering::Relaxed);
            }
        }
        Ok(())
    }

    /// How often an object that could not be decrypted has become readable.
    pub(crate) fn recoveries(&self) -> u64 {
        self.recoveries.load(Ordering::Relaxed)
    }

    /// Frees unused versions and retries undecryptable objects until shutdown. Runs on one core.
    pub async fn maintain(&self, storage: &dyn Storage, shutdown: &Shutdown) {
        let retries = async {
            while timer::wait_timeout(UNREADABLE_RETRY, shutdown.requested()).await.is_none() {
                let _reported_by_readiness = self.check(storage, Fault::Decryption).await;
            }
        };
        join(self.encodings.sweep_every(VERSION_SWEEP_INTERVAL, shutdown), retries).await;
    }
}

impl Fault {
    /// The readiness check that reports it.
    pub fn check_name(self) -> &'static str {
        match self {
            Fault::Decryption => "decryption",
            Fault::Decoding => "decoding",
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use super::*;

    #[test]
    fn the_two_latest_versions_of_an_object_are_converted_once() {
        let versions = Versions::default();
        let calls = RefCell::new(Vec::new());
        let convert = |recipe: &str, stored: &[&'static str]| {
            let mut values: Vec<Bytes> = stored.iter().map(|text| Bytes::from(*text)).collect();
            let named = values.iter_mut().map(|value| (value.slice(..1), value)).collect();
            let capitalize = async |values: &mut [Bytes]| {
                calls.borrow_mut().push(values.concat());
                values.iter_mut().for_each(|value| *value = value.to_ascii_uppercase().into());
                if values[0] == "FAIL" { Err(()) } else { Ok(()) }
            };
            let converting = versions.convert(versions.recipe(recipe), named, capitalize);
            let result = converting.now_or_never().unwrap();
            assert!(
                result.is_err() || values.concat() == stored.concat().to_uppercase().as_bytes()
            );
            String::from_utf8(calls.take().concat()).unwrap()
        };
        assert_eq!(convert("v2", &["a1", "b1", "a1"]), "a1b1");
        assert_eq!(convert("v2", &["a1", "a2", "b1"]), "a2");
        assert_eq!(convert("v2", &["a1", "a2", "a3"]), "a3");
        assert_eq!(convert("v2", &["a3", "a2", "a1"]), "a1");
        assert_eq!(convert("v3", &["b1"]), "b1");
        assert_eq!([convert("v2", &["fail"]), convert("v2", &["fail"])], ["fail", "fail"]);
        assert!(versions.converting.lock().is_empty());
    }
}
