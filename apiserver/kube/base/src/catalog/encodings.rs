//! Names the cached encodings of a resource's objects, such as their protobuf messages.

use std::hash::Hash;

use super::Entry;
use crate::storage::cache::encodings::{EncodingCache, EncodingId};

impl Entry {
    /// Equal for the entries of all cores that decode and encode an object alike.
    pub fn identity(&self) -> (&str, &str, &str, Option<&(String, i64)>) {
        let definition = self.custom.as_ref().map(|custom| custom.schema.spec_revision());
        (&self.api_version, &self.resource.plural, &self.resource.kind, definition)
    }
}

impl EncodingCache {
    pub fn id(&self, entry: &Entry, variant: impl Hash) -> EncodingId {
        self.id_of((entry.identity(), variant))
    }
}
