//! Turns stored values into the ones that are served.
//!
//! An unencrypted value in this server's own encoding passes untouched. Any other is decrypted, decompressed
//! and normalized once, and then comes from the process's [`Versions`].

use std::any::Any;
use std::rc::Rc;
use std::sync::Arc;

use bytes::Bytes;
use mainstay_encryption::compression::{CompressionError, decompress, is_compressed};

use super::cache::{Fault, Recipe, Versions};
use super::encryption::{self, Transformer};
use super::keys::ROOT;
use super::transform::{Transform, Transformed, open_record};
use super::{LocalFuture, Storage, StorageError, Stored, Unreadable};

/// Takes the key and the value of an object that another writer stored. Returns the value to serve,
/// `None` for the stored one, or the reason why it cannot be decoded.
pub type Normalize = Box<dyn Fn(&[u8], &[u8]) -> Result<Option<Vec<u8>>, String>>;

/// The flags in the first byte of a cached version.
const STALE: u8 = 1;
const AS_STORED: u8 = 2;

/// The transform of values.
#[derive(Clone)]
pub struct Codec {
    parts: Rc<Parts>,
    /// In a read of all resources, the number of [recoveries](Versions::recoveries) at its start. Its
    /// readers, the controllers, decode every format and skip what they cannot.
    across_resources: Option<u64>,
    /// It serves a range or a watch.
    reads_many: bool,
}

struct Parts {
    transformer: Option<Transformer>,
    normalize: Option<Normalize>,
    versions: Arc<Versions>,
    recipe: Recipe,
    unreadable: Unreadable,
}

/// Whether a value is whole and was encoded by a Mainstay server, which sorts the members of the
/// metadata. kube-apiserver begins them with the name, and an API response with the resourceVersion.
fn is_own_encoding(value: &[u8]) -> bool {
    let Some(rest) = value.strip_prefix(b"{\"kind\":\"") else { return false };
    let metadata = memchr::memchr(b'{', rest).map_or(&[][..], |brace| &rest[brace..]);
    (metadata.starts_with(b"{\"creationTimestamp\":\"")
        || metadata.starts_with(b"{\"annotations\":"))
        && value.ends_with(b"}\n")
}

impl Codec {
    pub fn wrap(
        inner: Rc<dyn Storage>,
        transformer: Option<Transformer>,
        normalize: Option<Normalize>,
        versions: Arc<Versions>,
        unreadable: Unreadable,
    ) -> Transformed<Rc<dyn Storage>, Codec> {
        let recipe = versions.recipe("decoded");
        let parts = Rc::new(Parts { transformer, normalize, versions, recipe, unreadable });
        Transformed::around(inner, Codec { parts, across_resources: None, reads_many: false })
    }

    async fn decrypt(&self, key: &[u8], value: &Bytes) -> Result<(Bytes, bool), StorageError> {
        let Parts { transformer, versions, unreadable, .. } = &*self.parts;
        let Some(transformer) = transformer else { return Ok((value.clone(), false)) };
        transformer.open(key, value.clone()).await.map_err(|error| {
            versions.note_unreadable(key, Fault::Decryption);
            unreadable.undecryptable(&transformer.stored_key(key), &error.0, self.reads_many)
        })
    }

    /// Decrypts and decompresses a value. A compressed one is stale, since this server would not write it so.
    async fn plain(&self, key: &[u8], value: &Bytes) -> Result<(Bytes, bool), StorageError> {
        let (value, stale) = self.decrypt(key, value).await?;
        if !is_compressed(&value) {
            return Ok((value, stale));
        }
        let plain = decompress(&value).map_err(|error| {
            self.parts.versions.note_unreadable(key, Fault::Decoding);
            let unreadable = match error {
                CompressionError::Checksum => self.parts.unreadable,
                _ => Unreadable::AsFailure,
            };
            unreadable.undecryptable(key, &error.to_string(), self.reads_many)
        })?;
        Ok((Bytes::from(plain.into_owned()), true))
    }

    async fn decode(&self, key: &[u8], stored: &Bytes) -> Result<(Bytes, bool), StorageError> {
        let Parts { normalize, versions, recipe, unreadable, .. } = &*self.parts;
        if self.across_resources.is_some() {
            return Ok(self.plain(key, stored).await.unwrap_or_else(|_| (stored.clone(), false)));
        }
        // Whether a value is readable or stale depends on the keys.
        let version = versions.identify(key, stored, encryption::key_generation());
        let cached = match versions.get(*recipe, version) {
            Some(cached) => cached,
            None => {
                let (plain, stale) = self.plain(key, stored).await?;
                let normalize = normalize.as_ref().filter(|_| !is_own_encoding(&plain));
                let normal = normalize.map_or(Ok(None), |normalize| normalize(key, &plain));
                let normal = normal.map_err(|reason| {
                    versions.note_unreadable(key, Fault::Decoding);
                    unreadable.undecodable(key, reason)
                })?;
                let (flags, served): (u8, &[u8]) = match &normal {
                    Some(normal) => (0, normal),
                    None if plain != *stored => (0, &plain),
                    None => (AS_STORED, &[]),
                };
                let flags = flags | if stale { STALE } else { 0 };
                versions.put(*recipe, version, &[&[flags][..], served].concat())
            }
        };
        let served = if cached[0] & AS_STORED == 0 { cached.slice(1..) } else { stored.clone() };
        Ok((served, cached[0] & STALE != 0))
    }
}

impl Transform for Codec {
    fn changes_writes(&self) -> bool {
        self.parts.transformer.is_some()
    }

    fn seal(&self, key: &[u8], value: Bytes) -> Result<Bytes, StorageError> {
        match &self.parts.transformer {
            Some(transformer) => transformer.seal(key, value),
            None => Ok(value),
        }
    }

    fn open<'a>(
        &'a self,
        key: &'a [u8],
        value: &'a Bytes,
    ) -> Option<LocalFuture<'a, Result<(Bytes, bool), StorageError>>> {
        let is_readable = if self.across_resources.is_some() {
            !is_compressed(value)
        } else {
            is_own_encoding(value)
        };
        let is_plain = is_readable
            && self.parts.transformer.as_ref().is_none_or(|one| one.leaves_alone(key, value));
        if is_plain { None } else { Some(Box::pin(self.decode(key, value))) }
    }

    fn within(&self, prefix: &[u8]) -> Codec {
        let is_across = prefix.len() <= ROOT.len();
        let across_resources = is_across.then(|| self.parts.versions.recoveries());
        Codec { parts: self.parts.clone(), across_resources, reads_many: true }
    }

    fn check_watch(&self) -> Result<(), StorageError> {
        match self.across_resources {
            Some(recoveries) if recoveries != self.parts.versions.recoveries() => Err(
                StorageError::Unavailable("objects that were skipped can be decrypted now".into()),
            ),
            _ => Ok(()),
        }
    }
}

/// The codec is the outermost wrapper of a server's storage. Without one, values are served as stored.
impl dyn Storage + '_ {
    fn codec(&self) -> Option<&Transformed<Rc<dyn Storage>, Codec>> {
        (self.backend()? as &dyn Any).downcast_ref()
    }

    /// The storage beneath the codec.
    pub fn undecoded(&self) -> &dyn Storage {
        self.codec().map_or(self, |codec| &*codec.inner)
    }

    /// The process's cache of decrypted, normalized and converted objects.
    pub fn versions(&self) -> Option<&Versions> {
        Some(&self.codec()?.transform.parts.versions)
    }

    /// What a read makes of an undecoded record. Fails only if its value cannot be read.
    pub async fn open(&self, stored: Stored) -> Result<Stored, StorageError> {
        match self.codec() {
            Some(codec) => open_record(&codec.transform, stored).await,
            None => Ok(stored),
        }
    }

    /// Caches what `open` makes of a record, and returns that value. It passes over a record that needs a key
    /// or cannot be read, and reports no fault.
    pub fn open_early(&self, Stored { key, value, .. }: &Stored) -> Option<Bytes> {
        let Parts { transformer, normalize, versions, recipe, .. } =
            &*self.codec()?.transform.parts;
        let version = versions.identify(key, value, encryption::key_generation());
        if transformer.as_ref().is_some_and(|one| !one.leaves_alone(key, value)) {
            return None;
        }
        let cached = versions.get(*recipe, version).or_else(|| {
            let normal = normalize.as_ref()?(key, value).ok()??;
            Some(versions.put(*recipe, version, &[&[0][..], &normal].concat()))
        });
        cached.filter(|cached| cached[0] & AS_STORED == 0).map(|cached| cached.slice(1..))
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;
    use mainstay_machinery::value;

    use super::*;

    #[test]
    fn only_whole_values_of_this_server_pass_untouched() {
        for annotations in [None, Some(json!({"a": "b"}))] {
            let mut object = json!({"kind": "Pod", "apiVersion": "v1", "spec": {},
                "metadata": {"name": "p", "creationTimestamp": "2020-02-02T00:00:00Z"}});
            annotations.into_iter().for_each(|some| object["metadata"]["annotations"] = some);
            let own = value::encode(&into_object(object));
            assert!(is_own_encoding(&own));
            assert!((0..own.len()).all(|length| !is_own_encoding(&own[..length])));
        }
        for first in ["name", "resourceVersion"] {
            let foreign = format!(
                "{{\"kind\":\"Pod\",\"apiVersion\":\"v1\",\"metadata\":{{\"{first}\":\"1\"}}}}\n"
            );
            assert!(!is_own_encoding(foreign.as_bytes()));
        }
    }
}
