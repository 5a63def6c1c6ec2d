//! Encryption at rest, configured by `--encryption-provider-config`.
//!
//! The ciphers are in the `mainstay-encryption` crate. This module selects them by storage key and
//! calls KMS plugins.

mod kms;
pub mod reload;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use bytes::Bytes;
use mainstay_encryption::CipherError;
use mainstay_encryption::config::{Plan, Service};
use mainstay_encryption::providers::{Opened, Providers};
use mainstay_engine::runtime::timer;
use mainstay_machinery::schema::Schema;

use super::keys::ROOT;
use super::prefixed;
use super::{
    Change, ChangeStream, Changes, LocalFuture, Page, Storage, StorageError, Stored, Write, Written,
};
use super::{SideWrite, WriteQueues};
use crate::random::Random;

/// Attempts to decrypt a value. The first may have to fetch its key from the KMS plugin.
const DECRYPT_ATTEMPTS: usize = 2;

/// The current encryption plan. Shared by all cores and replaced when the file changes.
#[derive(Debug, Default)]
pub struct Encryption(Mutex<Arc<Plan>>, OnceLock<String>, Mutex<Option<Bytes>>);

impl Encryption {
    pub fn new(plan: Plan) -> Encryption {
        Encryption(Mutex::new(Arc::new(plan)), OnceLock::new(), Mutex::default())
    }

    /// Declares that keys are stored below `root`; see [`prefixed`].
    pub fn set_root(&self, root: &str) {
        let _first = self.1.set(root.to_owned());
    }

    /// The key as it is stored, which the ciphers authenticate.
    fn stored_key<'a>(&self, key: &'a [u8]) -> Cow<'a, [u8]> {
        self.1.get().map_or(key.into(), |root| prefixed::relocate(key, ROOT, root).to_vec().into())
    }

    /// The key of the last current value that could not be decrypted.
    fn unreadable(&self) -> std::sync::MutexGuard<'_, Option<Bytes>> {
        self.2.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reads that key again, and fails for as long as it cannot be decrypted.
    pub(crate) async fn check_unreadable(&self, storage: &dyn Storage) -> Result<(), StorageError> {
        let Some(key) = self.unreadable().clone() else { return Ok(()) };
        storage.get_recent(&key).await?;
        self.unreadable().take_if(|last| *last == key);
        Ok(())
    }

    fn plan(&self) -> Arc<Plan> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn replace(&self, plan: Plan) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Arc::new(plan);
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
        let (first, behind) = rest.split_once('/')?;
        let second = behind.split('/').next().unwrap_or("");
        let both = &rest[..first.len() + 1 + second.len()];
        let known = self.0.get(both).or_else(|| self.0.get(first));
        match known {
            Some((group, resource)) => Some((group, resource)),
            None => first.contains('.').then_some((first, second)),
        }
    }
}

/// Wraps a storage and encrypts its values.
pub struct Encrypted {
    inner: Rc<dyn Storage>,
    transformer: Rc<Transformer>,
}

/// Encrypts and decrypts values on one core.
struct Transformer {
    encryption: Arc<Encryption>,
    folders: Folders,
    random: Random,
}

impl Encrypted {
    async fn opened(
        &self,
        (mut stored, revision): (Option<Stored>, i64),
    ) -> Result<(Option<Stored>, i64), StorageError> {
        if let Some(stored) = &mut stored {
            self.transformer.open_stored(stored).await?;
        }
        Ok((stored, revision))
    }

    async fn opened_page(&self, mut page: Page) -> Result<Page, StorageError> {
        for stored in &mut page.items {
            self.transformer.open_stored(stored).await?;
        }
        Ok(page)
    }

    async fn opened_result(&self, mut written: Written) -> Result<Written, StorageError> {
        if let Written::Lost(Some(stored)) = &mut written {
            self.transformer.open_stored(stored).await?;
        }
        Ok(written)
    }

    fn sealed(&self, write: Write) -> Result<Write, StorageError> {
        let value =
            write.value.map(|value| self.transformer.seal(&write.key, value)).transpose()?;
        Ok(Write { value, ..write })
    }

    pub fn new(inner: Rc<dyn Storage>, encryption: Arc<Encryption>, schema: &Schema) -> Encrypted {
        let transformer =
            Transformer { encryption, folders: Folders::new(schema), random: Random::default() };
        Encrypted { inner, transformer: Rc::new(transformer) }
    }
}

fn transform_error(key: &[u8], error: &CipherError) -> StorageError {
    let key = String::from_utf8_lossy(key);
    StorageError::Unavailable(format!("unable to transform key {key:?}: {error}"))
}

impl Transformer {
    fn providers(&self, plan: &Plan, key: &[u8]) -> Option<Arc<Providers>> {
        let (group, resource) = self.folders.resource(std::str::from_utf8(key).ok()?)?;
        plan.providers(group, resource).cloned()
    }

    fn seal(&self, key: &[u8], value: Bytes) -> Result<Bytes, StorageError> {
        let plan = self.encryption.plan();
        let Some(providers) = self.providers(&plan, key) else { return Ok(value) };
        let fill_random = |bytes: &mut [u8]| self.random.fill(bytes);
        let sealed = providers.seal(
            &value,
            &self.encryption.stored_key(key),
            timer::monotonic_ms(),
            &fill_random,
        );
        let sealed = sealed.map_err(|error| transform_error(key, &error))?;
        Ok(sealed.map_or(value, Bytes::from))
    }

    /// Decrypts a value and returns whether it is stale and should be rewritten.
    async fn open(&self, key: &[u8], stored: Bytes) -> Result<(Bytes, bool), StorageError> {
        let plan = self.encryption.plan();
        let providers = self.providers(&plan, key).unwrap_or_default();
        let key = &*self.encryption.stored_key(key);
        for _ in 0..DECRYPT_ATTEMPTS {
            match providers.open(&stored, key).map_err(|error| transform_error(key, &error))? {
                Opened::AsStored { stale } => return Ok((stored, stale)),
                Opened::Value { value, stale } => return Ok((value.into(), stale)),
                Opened::Asks(request) => {
                    let kms = providers.kms(&stored).expect("only a KMS provider requests a key");
                    let is_it = |service: &&Service| Arc::ptr_eq(&service.kms, kms);
                    let service = plan.services.iter().find(is_it).expect("it is configured");
                    kms::learn(service, request, &self.random)
                        .await
                        .map_err(|error| transform_error(key, &error))?;
                }
            }
        }
        let error = CipherError(
            "the value's data encryption key was evicted from the cache before it could be used"
                .to_owned(),
        );
        Err(transform_error(key, &error))
    }

    async fn open_stored(&self, stored: &mut Stored) -> Result<(), StorageError> {
        let value = std::mem::take(&mut stored.value);
        let note = |_: &StorageError| {
            *self.encryption.unreadable() = Some(Bytes::copy_from_slice(&stored.key))
        };
        (stored.value, stored.stale) = self.open(&stored.key, value).await.inspect_err(note)?;
        Ok(())
    }

    async fn open_change(&self, change: &mut Change) -> Result<(), StorageError> {
        for value in [&mut change.value, &mut change.previous].into_iter().flatten() {
            *value = self.open(&change.key, value.clone()).await?.0;
        }
        Ok(())
    }
}

impl Storage for Encrypted {
    fn get<'a>(
        &'a self,
        key: &'a [u8],
    ) -> LocalFuture<'a, Result<(Option<Stored>, i64), StorageError>> {
        Box::pin(async move { self.opened(self.inner.get(key).await?).await })
    }

    fn get_recent<'a>(
        &'a self,
        key: &'a [u8],
    ) -> LocalFuture<'a, Result<(Option<Stored>, i64), StorageError>> {
        Box::pin(async move { self.opened(self.inner.get_recent(key).await?).await })
    }

    fn range<'a>(
        &'a self,
        prefix: &'a [u8],
        start: &'a [u8],
        limit: usize,
        revision: i64,
    ) -> LocalFuture<'a, Result<Page, StorageError>> {
        Box::pin(async move {
            self.opened_page(self.inner.range(prefix, start, limit, revision).await?).await
        })
    }

    fn range_recent<'a>(
        &'a self,
        prefix: &'a [u8],
        start: &'a [u8],
        limit: usize,
        revision: i64,
    ) -> LocalFuture<'a, Result<Page, StorageError>> {
        Box::pin(async move {
            self.opened_page(self.inner.range_recent(prefix, start, limit, revision).await?).await
        })
    }

    fn write(&self, write: Write) -> LocalFuture<'_, Result<Written, StorageError>> {
        Box::pin(
            async move { self.opened_result(self.inner.write(self.sealed(write)?).await?).await },
        )
    }

    fn transact(
        &self,
        write: Write,
        side_writes: Vec<SideWrite>,
    ) -> LocalFuture<'_, Result<Written, StorageError>> {
        Box::pin(async move {
            let mut side_writes = side_writes;
            for side in &mut side_writes {
                for value in [&mut side.value, &mut side.previous].into_iter().flatten() {
                    *value = self.transformer.seal(&side.key, value.clone())?;
                }
            }
            self.opened_result(self.inner.transact(self.sealed(write)?, side_writes).await?).await
        })
    }

    fn write_queues(&self) -> Option<&WriteQueues> {
        self.inner.write_queues()
    }

    fn watch<'a>(
        &'a self,
        prefix: &'a [u8],
        single: bool,
        start_revision: i64,
    ) -> LocalFuture<'a, Result<Box<dyn ChangeStream>, StorageError>> {
        Box::pin(async move {
            let inner = self.inner.watch(prefix, single, start_revision).await?;
            let transformer = self.transformer.clone();
            let opened = OpenedChanges { inner, transformer, batch: None, opened: 0 };
            Ok(Box::new(opened) as Box<dyn ChangeStream>)
        })
    }

    fn newest_revision<'a>(&'a self, key: &'a [u8]) -> LocalFuture<'a, Result<i64, StorageError>> {
        self.inner.newest_revision(key)
    }

    fn revision(&self, key: &[u8]) -> i64 {
        self.inner.revision(key)
    }

    fn compact(&self, revision: i64) -> LocalFuture<'_, Result<(), StorageError>> {
        self.inner.compact(revision)
    }

    fn separate_prefixes(&self) -> Vec<&str> {
        self.inner.separate_prefixes()
    }

    fn is_embedded(&self) -> bool {
        self.inner.is_embedded()
    }

    fn disk_is_stalled(&self) -> bool {
        self.inner.disk_is_stalled()
    }
}

/// A stream that decrypts changes one by one. A cancelled call resumes where it stopped.
struct OpenedChanges {
    inner: Box<dyn ChangeStream>,
    transformer: Rc<Transformer>,
    batch: Option<Changes>,
    /// How many changes of the batch are decrypted.
    opened: usize,
}

impl ChangeStream for OpenedChanges {
    fn next(&mut self) -> LocalFuture<'_, Result<Changes, StorageError>> {
        Box::pin(async move {
            if self.batch.is_none() {
                self.batch = Some(self.inner.next().await?);
                self.opened = 0;
            }
            let batch = self.batch.as_mut().expect("it is there since just now");
            while let Some(change) = batch.changes.get_mut(self.opened) {
                let mut opened = change.clone();
                self.transformer.open_change(&mut opened).await?;
                *change = opened;
                self.opened += 1;
            }
            Ok(self.batch.take().expect("it is still there"))
        })
    }

    fn synced_revision(&self) -> Option<i64> {
        self.inner.synced_revision().filter(|_| self.batch.is_none())
    }

    fn pass_over(&mut self, prefixes: &'static [&'static str]) {
        self.inner.pass_over(prefixes);
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;
    use mainstay_json::json;

    use super::super::memory::Memory;
    use super::*;

    fn plan(keys: &[(&str, &str)]) -> Plan {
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

    const ONE: (&str, &str) = ("one", "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=");
    const TWO: (&str, &str) = ("two", "ICECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=");

    #[test]
    fn only_what_is_configured_is_encrypted() {
        let inner: Rc<dyn Storage> = Rc::new(Memory::default());
        let encryption = Arc::new(Encryption::new(plan(&[ONE])));
        let storage = Encrypted::new(inner.clone(), encryption.clone(), Schema::builtin());
        let write = |key: &'static str| {
            let value = Some(Bytes::from_static(b"{}"));
            let key = Bytes::from_static(key.as_bytes());
            let write = Write { key, expected_revision: 0, value, ttl_seconds: 0 };
            storage.write(write).now_or_never().unwrap().unwrap();
        };
        let (secret, map) = ("/registry/secrets/n/s", "/registry/configmaps/n/c");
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
        }
        encryption.replace(plan(&[TWO]));
        assert!(storage.get(secret.as_bytes()).now_or_never().unwrap().is_err());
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
