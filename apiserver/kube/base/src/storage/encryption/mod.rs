//! Encryption at rest, configured by `--encryption-provider-config`.
//!
//! The ciphers are in the `mainstay-encryption` crate. This module selects them by storage key and
//! calls KMS plugins.

mod coverage;
mod kms;
pub mod reload;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use mainstay_encryption::CipherError;
use mainstay_encryption::config::{Plan, Service};
use mainstay_encryption::providers::{ENCRYPTED, Opened, Providers};
use mainstay_machinery::schema::Schema;
use mainstay_request::Lock;
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::timer;

pub use self::coverage::check_coverage;
use super::error::untransformable;
use super::keys::ROOT;
use super::{StorageError, prefixed};
use crate::random::Random;

/// Attempts to decrypt a value. The first may have to fetch its key from the KMS plugin.
const DECRYPT_ATTEMPTS: usize = 2;

/// Grows after a configuration or a KMS plugin's key has changed. Only then can one stored value become
/// stale or unreadable.
static KEY_GENERATION: ServerLocal<AtomicU64> = ServerLocal::new(AtomicU64::default);

pub(super) fn key_generation() -> u64 {
    KEY_GENERATION.with(|generation| generation.load(Ordering::Acquire))
}

fn keys_have_changed() {
    KEY_GENERATION.with(|generation| generation.fetch_add(1, Ordering::Release));
}

/// The current encryption plan. Shared by all cores and replaced when the file changes.
#[derive(Debug, Default)]
pub struct Encryption(Lock<Arc<Plan>>, OnceLock<String>);

impl Encryption {
    pub fn new(plan: Plan) -> Encryption {
        Encryption(Lock::new(Arc::new(plan)), OnceLock::new())
    }

    /// Declares that keys are stored below `root`; see [`prefixed`].
    pub fn set_root(&self, root: &str) {
        let _first = self.1.set(root.to_owned());
    }

    /// The key as it is stored, which the ciphers authenticate.
    fn stored_key<'a>(&self, key: &'a [u8]) -> Cow<'a, [u8]> {
        self.1.get().map_or(key.into(), |root| prefixed::relocate(key, ROOT, root))
    }

    fn plan(&self) -> Arc<Plan> {
        self.0.lock().clone()
    }

    fn replace(&self, plan: Plan) {
        *self.0.lock() = Arc::new(plan);
        keys_have_changed();
    }
}

/// Maps a key prefix to its group and resource.
#[derive(Debug)]
struct Folders(BTreeMap<String, (String, String)>);

impl Folders {
    fn new(schema: &Schema) -> Folders {
        let mut folders = BTreeMap::new();
        for row in schema.resources().iter().filter(|row| row.stored) {
            // Where several groups share a prefix, the configuration names the storage version's
            // group.
            let is_own = row.group == row.stored_as.group;
            if is_own || !folders.contains_key(&row.storage_prefix) {
                let resource = (row.group.clone(), row.plural.clone());
                folders.insert(row.storage_prefix.clone(), resource);
            }
        }
        Folders(folders)
    }

    /// The group and the resource of a key. Custom resources lie below their group.
    fn resource<'a>(&'a self, key: &'a str) -> Option<(&'a str, &'a str)> {
        let rest = key.strip_prefix(ROOT)?;
        let (first, following) = rest.split_once('/')?;
        let second = following.split('/').next().unwrap_or("");
        let both = &rest[..first.len() + 1 + second.len()];
        let known = self.0.get(both).or_else(|| self.0.get(first));
        match known {
            Some((group, resource)) => Some((group, resource)),
            None => first.contains('.').then_some((first, second)),
        }
    }
}

/// Encrypts and decrypts values on one core.
pub struct Transformer {
    encryption: Arc<Encryption>,
    folders: Folders,
    random: Random,
}

impl Transformer {
    pub fn new(encryption: Arc<Encryption>, schema: &Schema) -> Transformer {
        Transformer { encryption, folders: Folders::new(schema), random: Random::default() }
    }

    /// Whether a value is not encrypted, and need not be.
    pub(super) fn leaves_alone(&self, key: &[u8], value: &[u8]) -> bool {
        !value.starts_with(ENCRYPTED) && self.providers(&self.encryption.plan(), key).is_none()
    }

    pub(super) fn stored_key<'a>(&self, key: &'a [u8]) -> Cow<'a, [u8]> {
        self.encryption.stored_key(key)
    }

    fn providers(&self, plan: &Plan, key: &[u8]) -> Option<Arc<Providers>> {
        let (group, resource) = self.folders.resource(std::str::from_utf8(key).ok()?)?;
        plan.providers(group, resource).cloned()
    }

    pub(super) fn seal(&self, key: &[u8], value: Bytes) -> Result<Bytes, StorageError> {
        let plan = self.encryption.plan();
        let Some(providers) = self.providers(&plan, key) else { return Ok(value) };
        let fill_random = |bytes: &mut [u8]| self.random.fill(bytes);
        let sealed = providers.seal(
            &value,
            &self.encryption.stored_key(key),
            timer::monotonic_ms(),
            &fill_random,
        );
        let sealed = sealed.map_err(|error| untransformable(key, &error.0))?;
        Ok(sealed.map_or(value, Bytes::from))
    }

    /// Decrypts a value and returns whether it is stale and should be rewritten.
    pub(super) async fn open(
        &self,
        key: &[u8],
        stored: Bytes,
    ) -> Result<(Bytes, bool), CipherError> {
        let plan = self.encryption.plan();
        let providers = self.providers(&plan, key).unwrap_or_default();
        let key = &*self.encryption.stored_key(key);
        for _ in 0..DECRYPT_ATTEMPTS {
            match providers.open(&stored, key)? {
                Opened::AsStored { stale } => return Ok((stored, stale)),
                Opened::Value { value, stale } => return Ok((value.into(), stale)),
                Opened::Asks(request) => {
                    let kms = providers.kms(&stored).expect("only a KMS provider requests a key");
                    let is_it = |service: &&Service| Arc::ptr_eq(&service.kms, kms);
                    let service = plan.services.iter().find(is_it).expect("it is configured");
                    kms::learn(service, request, &self.random).await?;
                }
            }
        }
        Err(CipherError(
            "the value's data encryption key was evicted from the cache before it could be used"
                .to_owned(),
        ))
    }
}

#[cfg(test)]
pub(super) mod tests {
    use std::rc::Rc;

    use futures_util::FutureExt as _;
    use mainstay_json::json;

    use super::*;
    use crate::storage::error::Unreadable;
    use crate::storage::memory::Memory;
    use crate::storage::{Codec, Storage, Write};

    pub(crate) fn plan(keys: &[(&str, &str)]) -> Plan {
        let keys: Vec<_> =
            keys.iter().map(|(name, secret)| json!({"name": name, "secret": secret})).collect();
        let providers = json!([{"secretbox": {"keys": keys}}, {"identity": {}}]);
        let configuration: mainstay_encryption::config::EncryptionConfiguration =
            mainstay_json::from_value(json!({
                "apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration",
                "resources": [{"resources": ["secrets"], "providers": providers}],
            }))
            .unwrap();
        configuration.plan().unwrap()
    }

    /// Wraps a storage and encrypts its values.
    pub(crate) fn encrypted(inner: Rc<dyn Storage>, encryption: Arc<Encryption>) -> impl Storage {
        let transformer = Some(Transformer::new(encryption, Schema::builtin()));
        Codec::wrap(inner, transformer, None, Arc::default(), Unreadable::AsFailure)
    }

    pub(crate) const ONE: (&str, &str) = ("one", "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=");
    const TWO: (&str, &str) = ("two", "ICECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=");

    #[test]
    fn only_what_is_configured_is_encrypted() {
        let inner: Rc<dyn Storage> = Rc::new(Memory::default());
        let encryption = Arc::new(Encryption::new(plan(&[ONE])));
        let storage = encrypted(inner.clone(), encryption.clone());
        let write = |key: &'static str| {
            let value = Some(Bytes::from_static(b"{}"));
            let key = Bytes::from_static(key.as_bytes());
            let write = Write { key, expected_revision: 0, value, ttl_seconds: 0 };
            storage.write(write).now_or_never().unwrap().unwrap();
        };
        let secret = "/registry/secrets/n/s";
        let map = "/registry/configmaps/n/c";
        write(secret);
        write(map);
        let read = |storage: &dyn Storage, key: &str| {
            storage.get(key.as_bytes()).now_or_never().unwrap().unwrap().0.unwrap()
        };
        assert!(read(&*inner, secret).value.starts_with(b"k8s:enc:secretbox:v1:one:"));
        assert_eq!(&read(&*inner, map).value[..], b"{}");
        for (keys, stale) in [(vec![ONE], false), (vec![TWO, ONE], true)] {
            encryption.replace(plan(&keys));
            let found = read(&storage, secret);
            assert_eq!((&found.value[..], found.stale), (&b"{}"[..], stale));
            assert_eq!(read(&storage, secret).value.as_ptr(), found.value.as_ptr(), "one copy");
        }
        encryption.replace(plan(&[TWO]));
        assert!(storage.get(secret.as_bytes()).now_or_never().unwrap().is_err());
    }

    #[test]
    fn values_are_decompressed_after_their_decryption() {
        let inner: Rc<dyn Storage> = Rc::new(Memory::default());
        let storage = encrypted(inner, Arc::new(Encryption::new(plan(&[ONE]))));
        for key in ["/registry/configmaps/n/c", "/registry/secrets/n/s"] {
            let value = Some(mainstay_test_support::compression::compressed(b"{}").into());
            let write = Write { key: key.into(), expected_revision: 0, value, ttl_seconds: 0 };
            storage.write(write).now_or_never().unwrap().unwrap();
            let found = storage.get(key.as_bytes()).now_or_never().unwrap().unwrap().0.unwrap();
            assert_eq!((&found.value[..], found.stale), (&b"{}"[..], true));
        }
        // As the controllers read them.
        let all = storage.range(ROOT.as_bytes(), b"", 10, 0).now_or_never().unwrap().unwrap();
        assert_eq!(
            Vec::from_iter(all.items.into_iter().map(|one| one.into_stored().value)),
            [&b"{}"[..]; 2]
        );
    }

    #[test]
    fn keys_map_to_their_resource() {
        let folders = Folders::new(Schema::builtin());
        for (key, expected) in [
            ("/registry/secrets/n/s", Some(("", "secrets"))),
            ("/registry/minions/n", Some(("", "nodes"))),
            ("/registry/services/specs/n/s", Some(("", "services"))),
            ("/registry/deployments/n/d", Some(("apps", "deployments"))),
            ("/registry/example.com/things/n/t", Some(("example.com", "things"))),
            ("compact_rev_key", None),
        ] {
            assert_eq!(folders.resource(key), expected, "{key}");
        }
    }
}
