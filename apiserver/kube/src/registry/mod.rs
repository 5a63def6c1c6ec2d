//! The verbs common to all resources: create, get, list, update, patch and delete. Behaviour
//! specific to a kind is in its [`Strategy`](mainstay_resources::Strategy).

mod across_versions;
pub mod admin_access;
mod commit;
pub mod create;
mod current;
pub mod delete;
mod delete_collection;
mod edit;
mod heartbeat;
pub(crate) mod hooks;
#[cfg(test)]
mod kind_tests;
pub(crate) mod lifecycle;
pub(crate) mod offload;
pub mod patch;
mod patched;
mod read_back;
#[cfg(test)]
pub(crate) mod round_trip_tests;
pub mod subresources;
#[cfg(test)]
pub(crate) mod tests;
pub mod update;

use std::rc::Rc;
use std::sync::{Arc, LazyLock};

use mainstay_json::Text;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::{ApiError, Named};
use mainstay_machinery::value;
use mainstay_net::client::Client;
use mainstay_resources::address_range::ServiceRanges;
use memchr::memmem::Finder;

use crate::catalog::{Catalog, Entry};
use super::admission;
use super::admission::extension::Extensions;
use super::authz::authorizers::Authorizers;
use super::authz::rbac::Policy;
use super::options::RegistryOptions;
use super::slices::Slices;
use super::storage::{Storage, StorageError, Stored};
use super::watch::Feeds;
use crate::lister::Read;
use crate::random::Random;
use crate::encoding;

pub use crate::reader::cache::ObjectCache;
pub use self::heartbeat::{FastUpdate, ValidatedRevisions};
#[doc(hidden)]
pub use crate::compat::{by_node, scale};

/// Objects of all resources on one core's storage.
pub struct Registry {
    pub storage: Rc<dyn Storage>,
    pub catalog: Catalog,
    pub random: Random,
    /// The ranges of Service cluster IPs.
    pub service_addresses: ServiceRanges,
    pub choices: RegistryOptions,
    /// The RBAC rules.
    pub policy: Policy,
    /// The enabled admission plugins and their settings.
    pub admission: Arc<admission::Settings>,
    /// Admission webhooks and policies.
    pub extensions: Extensions,
    /// The HTTP client for webhooks, kubelets and aggregated API servers.
    pub client: Client,
    /// The authorizer chain.
    pub authorizers: Authorizers,
    /// Revisions that qualify for the heartbeat fast path.
    pub vouched: ValidatedRevisions,
    /// Decoded and encoded objects.
    pub kept: ObjectCache,
    /// The change feeds that all watches share.
    pub feeds: Feeds,
    /// The label and field indexes.
    pub by_node: Option<index::Indexes>,
    /// Time slicing for long work.
    pub slices: Slices,
}

impl Registry {
    /// The TTL of this resource's objects in seconds, or 0 for none.
    fn seconds_to_live(&self, entry: &Entry) -> i64 {
        if entry.strategy.expires { self.choices.event_seconds } else { 0 }
    }
}

/// Which object (or, with an empty name, which collection) a request is about.
#[derive(Clone)]
pub struct Target {
    pub entry: Rc<Entry>,
    /// Empty for cluster scope, and for all namespaces.
    pub namespace: Text,
    pub name: Text,
    pub subresource: Text,
}

impl Target {
    pub fn key(&self) -> String {
        self.entry.key(&self.namespace, &self.name)
    }

    pub fn resource(&self) -> Named<'_> {
        self.entry.named_resource()
    }

    pub fn not_found(&self) -> ApiError {
        ApiError::not_found(self.resource(), &self.name)
    }
}

impl Registry {
    /// The object as stored, in the version of the request, or 404.
    pub async fn load(&self, target: &Target) -> Result<(Object, Stored), ApiError> {
        match self.find(target).await? {
            Some(found) => Ok(found),
            None => Err(target.not_found()),
        }
    }

    /// The object as stored, in the version of the request.
    pub async fn find(&self, target: &Target) -> Result<Option<(Object, Stored)>, ApiError> {
        let found = self.read_record(&target.entry, target.key().as_bytes(), Read::Quorum).await?;
        let Some(stored) = found else { return Ok(None) };
        Ok(Some((self.recall(&target.entry, &stored)?, stored)))
    }

    /// Decodes stored bytes into the version that `entry` serves.
    pub fn decode(&self, entry: &Entry, stored: &Stored) -> Result<Object, ApiError> {
        self.decode_value(entry, &stored.key, &stored.value, stored.revision)
    }

    pub fn decode_value(
        &self,
        entry: &Entry,
        key: &[u8],
        bytes: &[u8],
        revision: i64,
    ) -> Result<Object, ApiError> {
        let mut object = entry.from_stored(self.decode_stored(key, bytes, revision)?);
        if !bytes.starts_with(value::PROTOBUF_PREFIX) {
            // Stored templates can have this member, which no update would match.
            static NULL_TIME: LazyLock<Finder<'static>> =
                LazyLock::new(|| Finder::new(r#""creationTimestamp":null"#));
            if entry.custom.is_none() && NULL_TIME.find(bytes).is_some() {
                entry.canonicalize(&mut object);
            }
            return Ok(object);
        }
        // kube-apiserver stored it, possibly in a version that lacked some defaults.
        let family = self.service_addresses.first.family();
        mainstay_resources::on_read::complete(&entry.resource, &mut object, family);
        Ok(entry.completed(object))
    }

    /// Decodes stored bytes in the version that they are stored in.
    pub(crate) fn decode_stored(
        &self,
        key: &[u8],
        bytes: &[u8],
        revision: i64,
    ) -> Result<Object, ApiError> {
        let object = if bytes.starts_with(value::PROTOBUF_PREFIX) {
            let mut object = encoding::decode_stored_protobuf(self.catalog.schema, key, bytes)
                .map_err(ApiError::internal)?;
            value::set_revision(&mut object, revision);
            object
        } else {
            value::decode(key, bytes, revision)
                .map_err(|error| ApiError::internal(error.to_string()))?
        };
        Ok(object)
    }
}

/// Converts a storage error to an API error.
pub fn storage_error(error: StorageError) -> ApiError {
    match error {
        StorageError::Compacted { .. } => ApiError::expired(error.to_string()),
        StorageError::Future { requested, current } => {
            ApiError::too_large_version(requested, current)
        }
        StorageError::Busy => ApiError::too_many_requests(error.to_string(), 1),
        StorageError::Unavailable(reason) => ApiError::internal(reason),
    }
}
