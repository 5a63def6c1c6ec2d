//! The read side of the registry: gets, lists and their selectors, and the conversion between stored
//! bytes and objects.

mod cache;
pub(crate) mod corrupt;
mod imported;
pub(crate) mod index;
mod large;
pub mod list;
mod lister;
pub(crate) mod normalize;
mod read;
mod read_time;
pub(crate) mod selectable;
pub mod selection;
mod versions;

use std::cell::OnceCell;
use std::rc::{Rc, Weak};

use mainstay_encryption::compression::decompress;
use mainstay_kube_base::catalog::{Catalog, Entry, Target};
use mainstay_kube_base::encoding;
use mainstay_kube_base::executors::Role;
use mainstay_kube_base::lister::Read;
use mainstay_kube_base::random::Random;
use mainstay_kube_base::storage::{Storage, Stored, storage_error};
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::Schema;
use mainstay_machinery::status::ApiError;
use mainstay_machinery::value;
use mainstay_request::Lazy;
use mainstay_resources::address_range::ServiceRanges;
use memchr::memmem::Finder;

pub(crate) use self::cache::ObjectCache;

/// Reads and decodes the objects of all resources, on one core.
pub struct ObjectReader {
    pub(crate) storage: Rc<dyn Storage>,
    pub catalog: Catalog,
    pub(crate) random: Random,
    /// The ranges of Service cluster IPs, which give old Services their IP family.
    pub(crate) service_addresses: ServiceRanges,
    /// For webhooks, kubelets and aggregated API servers.
    pub(crate) http: mainstay_kube_base::egress::Clients,
    /// `--enable-aggregator-routing`.
    pub(crate) routes_to_endpoints: bool,
    pub(crate) cache: ObjectCache,
    /// The label and field indexes.
    pub(crate) indexes: Option<index::Indexes>,
    /// Unset outside a running server, where all work is done in place.
    pub(crate) role: OnceCell<Role>,
    pub(crate) own: Weak<ObjectReader>,
}

impl ObjectReader {
    /// A reader of the built-in resources outside any server, for tests and benchmarks.
    pub(crate) fn standalone(storage: Rc<dyn Storage>) -> Rc<ObjectReader> {
        Rc::new_cyclic(|own| ObjectReader {
            role: OnceCell::new(),
            own: own.clone(),
            storage,
            catalog: Catalog::new(Schema::builtin()),
            random: Random::default(),
            service_addresses: ServiceRanges::parse("10.0.0.0/24").expect("a valid range"),
            http: Default::default(),
            routes_to_endpoints: false,
            cache: Default::default(),
            indexes: None,
        })
    }

    /// The object as stored, in the version of the request, or 404.
    pub(crate) async fn load(&self, target: &Target) -> Result<(Object, Stored), ApiError> {
        match self.find(target).await? {
            Some(found) => Ok(found),
            None => Err(target.not_found()),
        }
    }

    /// The object as stored, in the version of the request.
    pub(crate) async fn find(&self, target: &Target) -> Result<Option<(Object, Stored)>, ApiError> {
        let found = self.read_record(&target.entry, target.key().as_bytes(), Read::Quorum).await?;
        let Some(stored) = found else { return Ok(None) };
        Ok(Some((self.decode_for_write(&target.entry, &stored).await?, stored)))
    }

    /// Decodes stored bytes into the version that `entry` serves.
    pub(crate) fn decode(&self, entry: &Entry, stored: &Stored) -> Result<Object, ApiError> {
        self.decode_value(entry, &stored.key, &stored.value, stored.revision)
    }

    pub(crate) fn decode_value(
        &self,
        entry: &Entry,
        key: &[u8],
        bytes: &[u8],
        revision: i64,
    ) -> Result<Object, ApiError> {
        let mut object = entry.from_stored(self.decode_stored(key, bytes, revision)?);
        let storage = &entry.kind.storage;
        if !bytes.starts_with(value::PROTOBUF_PREFIX) && !storage.may_lack_defaults(&entry.features)
        {
            // Stored templates can have this member, which no update would match.
            static NULL_TIME: Lazy<Finder<'static>> =
                Lazy::new(|| Finder::new(r#""creationTimestamp":null"#));
            if storage.placeholder.is_some()
                || (entry.custom.is_none() && NULL_TIME.find(bytes).is_some())
            {
                entry.canonicalize(&mut object);
            }
            return Ok(object);
        }
        // What stored it may have lacked some defaults.
        let family = self.service_addresses.first.family();
        (storage.complete)(&mut object, family);
        Ok(entry.completed(object))
    }

    /// Decodes stored bytes in the version that they are stored in.
    pub(crate) fn decode_stored(
        &self,
        key: &[u8],
        bytes: &[u8],
        revision: i64,
    ) -> Result<Object, ApiError> {
        let undecodable =
            |reason| storage_error(corrupt::reporting(&self.catalog).undecodable(key, reason));
        // The record that a conflict returns may not have passed the codec.
        let bytes = decompress(bytes).map_err(|error| undecodable(error.to_string()))?;
        let bytes = &bytes[..];
        let object = if bytes.starts_with(value::PROTOBUF_PREFIX) {
            let mut object = encoding::decode_stored_protobuf(self.catalog.schema, key, bytes)
                .map_err(undecodable)?;
            value::set_revision(&mut object, revision);
            object
        } else {
            mainstay_kube_base::depth::decode(key, bytes, revision)
                .map_err(|error| undecodable(error.to_string()))?
        };
        Ok(object)
    }
}
