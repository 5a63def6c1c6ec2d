//! The encodings in which an object is sent when that is not its stored text. Each is made once per
//! version of the object, and then comes from the
//! [`EncodingCache`](mainstay_kube_base::storage::cache::encodings::EncodingCache) for lists, gets and watches on all cores.

mod json;
mod template;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use bytes::Bytes;
use mainstay_json::Value;
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::encoding::{metadata_type, stored_message, stored_metadata_message};
use mainstay_kube_base::storage::Stored;
use mainstay_kube_base::storage::cache::encodings::{EncodingId, Version};
use mainstay_machinery::codec::protobuf::encode_message;
use mainstay_machinery::request::negotiation::{MetaVersion, Shape};
use mainstay_machinery::schema::Schema;
use mainstay_machinery::status::ApiError;

use crate::reader::ObjectReader;
use crate::reader::selectable::SelectableFields;
use crate::response::shape::{IncludeObject, partial_of};

pub(crate) use self::template::render;

/// A derived encoding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CachedEncoding {
    /// The object's protobuf message.
    Message,
    /// The message of its `PartialObjectMetadata`.
    MetadataMessage,
    /// Its item in a compact JSON list, as a template to [`render`].
    JsonItem(Shape, IncludeObject),
}

impl CachedEncoding {
    /// The protobuf encoding of a shape, if it has one.
    pub(crate) fn message_of(shape: Shape) -> Option<CachedEncoding> {
        match shape {
            Shape::Object => Some(CachedEncoding::Message),
            Shape::PartialMetadata(_) => Some(CachedEncoding::MetadataMessage),
            Shape::Table(_) => None,
        }
    }

    fn id(self, reader: &ObjectReader, entry: &Entry) -> EncodingId {
        let code = match self {
            CachedEncoding::Message => (0, 0, 0),
            CachedEncoding::MetadataMessage => (1, 0, 0),
            CachedEncoding::JsonItem(shape, include) => (2, shape_code(shape), include as u8),
        };
        reader.cache.encodings.id(entry, code)
    }
}

/// A number that differs for each shape.
pub(crate) fn shape_code(shape: Shape) -> u8 {
    match shape {
        Shape::Object => 0,
        Shape::Table(version) => 1 + 2 * version as u8,
        Shape::PartialMetadata(version) => 2 + 2 * version as u8,
    }
}

/// Gives one encoding of the objects of one resource.
#[derive(Clone, Copy)]
pub(crate) struct CachingEncoder {
    encoding: CachedEncoding,
    /// `None` if the encodings are not cached.
    id: Option<EncodingId>,
    /// What it makes is added to the cache.
    adds: bool,
}

impl CachingEncoder {
    /// What a conversion webhook returned is not cached, since it may differ next time.
    pub(crate) fn new(
        reader: &ObjectReader,
        entry: &Entry,
        encoding: CachedEncoding,
    ) -> CachingEncoder {
        CachingEncoder {
            encoding,
            id: entry.conversion().is_none().then(|| encoding.id(reader, entry)),
            adds: true,
        }
    }

    /// For a version that was just written. Heartbeats and Events are too short-lived to cache.
    pub(crate) fn of_write(
        reader: &ObjectReader,
        entry: &Entry,
        encoding: CachedEncoding,
    ) -> CachingEncoder {
        if entry.heartbeat_fields().is_some() || entry.kind.storage.expires {
            CachingEncoder::uncached(encoding)
        } else {
            CachingEncoder::new(reader, entry, encoding)
        }
    }

    pub(crate) fn uncached(encoding: CachedEncoding) -> CachingEncoder {
        CachingEncoder { encoding, id: None, adds: false }
    }

    /// For encodings that are kept elsewhere.
    pub(crate) fn without_adding(self) -> CachingEncoder {
        CachingEncoder { adds: false, ..self }
    }

    pub(crate) fn cached(self, reader: &ObjectReader, version: Version<'_>) -> Option<Arc<[u8]>> {
        reader.cache.encodings.get(self.id?, version)
    }

    /// The encoding of a stored object.
    pub(crate) fn get(
        self,
        reader: &ObjectReader,
        entry: &Entry,
        stored: &Stored,
    ) -> Result<Arc<[u8]>, ApiError> {
        match self.cached(reader, Version::of(stored)) {
            Some(encoding) => Ok(encoding),
            None => self.make(reader, entry, &SelectableFields::of(stored)),
        }
    }

    /// Makes the encoding of an object and caches it.
    pub(crate) fn make(
        self,
        reader: &ObjectReader,
        entry: &Entry,
        object: &SelectableFields,
    ) -> Result<Arc<[u8]>, ApiError> {
        let version @ Version { value, revision, .. } = object.version();
        let message =
            |type_id, tree| encode_message(Schema::builtin(), type_id, &Value::Object(tree));
        let bytes = match self.encoding {
            CachedEncoding::Message => match stored_message(entry, value, revision) {
                Some(message) => message,
                None => {
                    message(entry.resource.type_id, object.for_shape(reader, entry, Shape::Object)?)
                }
            },
            CachedEncoding::MetadataMessage => {
                match stored_metadata_message(entry, value, revision) {
                    Some(message) => message,
                    None => {
                        // Both versions have the same message.
                        let shape = Shape::PartialMetadata(MetaVersion::V1);
                        let tree = object.for_shape(reader, entry, shape)?;
                        message(metadata_type(), partial_of(entry, tree, MetaVersion::V1))
                    }
                }
            }
            CachedEncoding::JsonItem(shape, include) => {
                json::item(reader, entry, object, shape, include)?
            }
        };
        Ok(self.put(reader, version, &bytes))
    }

    fn put(self, reader: &ObjectReader, version: Version<'_>, bytes: &[u8]) -> Arc<[u8]> {
        let encoding = Arc::<[u8]>::from(bytes);
        if let Some(id) = self.id.filter(|_| self.adds) {
            reader.cache.encodings.put(id, version, encoding.clone());
        }
        encoding
    }

    fn transcoded(
        self,
        reader: &ObjectReader,
        entry: &Entry,
        version: Version<'_>,
    ) -> Option<Bytes> {
        let transcode = || stored_message(entry, version.value, version.revision);
        if self.id.is_none() {
            return transcode().map(Bytes::from);
        }
        let cached = self.cached(reader, version);
        cached.or_else(|| Some(self.put(reader, version, &transcode()?))).map(Bytes::from_owner)
    }
}

impl ObjectReader {
    /// An object's protobuf message, or `None` if the object must be decoded first.
    pub(crate) fn message(&self, entry: &Entry, stored: &Stored) -> Option<Bytes> {
        // A restored etcd may have another value of the same length at the same revision.
        let encodings = if self.storage.properties().has_unique_revisions {
            CachingEncoder::new(self, entry, CachedEncoding::Message)
        } else {
            CachingEncoder::uncached(CachedEncoding::Message)
        };
        encodings.transcoded(self, entry, Version::of(stored))
    }

    /// Like [`message`](Self::message), for the response to a write.
    pub(crate) fn message_of_write(&self, entry: &Entry, version: Version<'_>) -> Option<Bytes> {
        CachingEncoder::of_write(self, entry, CachedEncoding::Message)
            .transcoded(self, entry, version)
    }
}
