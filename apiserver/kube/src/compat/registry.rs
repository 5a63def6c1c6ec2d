//! The released [`Registry`]: a facade over the generic registry and the parts that it calls.
//!
//! Its fields are handles of the parts' state. A released function that takes a `&Registry` either has
//! a wrapper in `compat`, or takes an [`ObjectReader`] or a [`Client`], to which a `&Registry` coerces.

use std::cell::OnceCell;
use std::ops::Deref;
use std::rc::Rc;
use std::sync::Arc;

use bytes::Bytes;
use mainstay_machinery::clock::Now;
use mainstay_machinery::codec::Format;
use mainstay_machinery::codec::protobuf::heartbeat::Echo;
use mainstay_machinery::object::Object;
use mainstay_machinery::request::options::{DeleteOptions, ListOptions};
use mainstay_machinery::status::ApiError;
use mainstay_resources::address_range::ServiceRanges;

use crate::admission;
use crate::admission::extension::Extensions;
use crate::authz::Authorization;
use crate::authz::authorizers::Authorizers;
use crate::authz::rbac::Policy;
use crate::catalog::Target;
use crate::catalog::{Catalog, Entry};
use crate::client::{Client, Reply};
use crate::lister::Records;
use crate::options::RegistryOptions;
use crate::random::Random;
use crate::reader::index::Indexes;
use crate::reader::{Lengths, ObjectReader};
use crate::registry::delete::Deleted;
use crate::registry::patch::PatchKind;
use crate::registry::update::Saved;
use crate::registry::{FastUpdate, GenericRegistry, Setup, ValidatedRevisions};
use crate::storage::{Attempts, Storage, Stored, Write, Written};
use crate::time_slicer::TimeSlicer;
use crate::watch::Feeds;
use crate::write_context::{Deletion, WriteContext};

/// Objects of all resources on one core's storage. Its fields are read when it is first used.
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
    pub client: mainstay_net::client::Client,
    /// The authorizer chain.
    pub authorizers: Authorizers,
    /// Revisions that qualify for the heartbeat fast path.
    pub vouched: ValidatedRevisions,
    /// Decoded and encoded objects.
    pub kept: ObjectCache,
    /// The change feeds that all watches share.
    pub feeds: Feeds,
    /// The label and field indexes.
    pub by_node: Option<Indexes>,
    /// Time slicing for long work.
    pub slices: TimeSlicer,
}

/// The caches of one core.
#[derive(Default)]
pub struct ObjectCache {
    pub lengths: Lengths,
    /// It is here because [`Registry`] cannot gain a field.
    generic: OnceCell<Rc<GenericRegistry>>,
}

impl Registry {
    /// The facade of a server's parts.
    pub(crate) fn of(
        generic: &Rc<GenericRegistry>,
        feeds: &Feeds,
        choices: RegistryOptions,
    ) -> Registry {
        let GenericRegistry { reader, admission, .. } = &**generic;
        Registry {
            storage: reader.storage.clone(),
            catalog: reader.catalog.share(),
            random: reader.random.clone(),
            service_addresses: reader.service_addresses,
            choices,
            policy: admission.authorization.policy.share(),
            admission: admission.settings.clone(),
            extensions: admission.extensions.share(),
            client: reader.http.cluster.clone(),
            authorizers: admission.authorization.authorizers.share(),
            vouched: generic.validated.share(),
            kept: ObjectCache {
                lengths: Lengths::default(),
                generic: Rc::new(generic.in_place()).into(),
            },
            feeds: feeds.share(),
            by_node: reader.indexes.as_ref().map(Indexes::share),
            slices: TimeSlicer::default(),
        }
    }

    /// The parts. Those of a `Registry` that a program built itself are made from its fields.
    pub(super) fn generic(&self) -> &Rc<GenericRegistry> {
        self.kept.generic.get_or_init(|| {
            let reader = |own: &std::rc::Weak<_>| ObjectReader {
                role: OnceCell::new(),
                own: own.clone(),
                storage: self.storage.clone(),
                catalog: self.catalog.share(),
                random: self.random.clone(),
                service_addresses: self.service_addresses,
                http: crate::egress::Clients::all(self.client.clone()),
                routes_to_endpoints: false,
                cache: Default::default(),
                indexes: self.by_node.as_ref().map(Indexes::share),
            };
            let setup = Setup {
                quota_counts: Default::default(),
                options: self.choices,
                authorizers: self.authorizers.share(),
                policy: self.policy.share(),
                admission: self.admission.clone(),
                extensions: self.extensions.share(),
                validated: self.vouched.share(),
            };
            Rc::new(GenericRegistry::new(Rc::new_cyclic(reader), setup))
        })
    }

    pub(super) fn reader(&self) -> &Rc<ObjectReader> {
        &self.generic().reader
    }

    pub(super) fn authorization(&self) -> &Rc<Authorization> {
        &self.generic().admission.authorization
    }

    pub async fn delete_collection(
        self: &Rc<Self>,
        target: &Target,
        list: ListOptions,
        options: &DeleteOptions,
        deletion: Deletion<'_>,
        now: Now,
        deleted: &mut dyn FnMut(Object),
    ) -> Result<i64, ApiError> {
        self.generic().delete_collection(target, list, options, deletion, now, deleted).await
    }
}

impl Deref for Registry {
    type Target = ObjectReader;

    fn deref(&self) -> &ObjectReader {
        self.reader()
    }
}

fn generic(registry: &Registry) -> &GenericRegistry {
    registry.generic()
}

fn reader(registry: &Registry) -> &ObjectReader {
    registry.reader()
}

/// Methods that call the method of the same name of one part.
macro_rules! forward {
    ($($part:ident: async fn $name:ident($($argument:ident: $type:ty),*) -> $result:ty;)*) => {
        impl Registry {
            $(pub async fn $name(&self, $($argument: $type),*) -> $result {
                $part(self).$name($($argument),*).await
            })*
        }
    };
    ($($part:ident: fn $name:ident($($argument:ident: $type:ty),*) -> $result:ty;)*) => {
        impl Registry {
            $(pub fn $name(&self, $($argument: $type),*) -> $result {
                $part(self).$name($($argument),*)
            })*
        }
    };
}

forward! {
    generic: async fn apply(target: &Target, body: &[u8], context: &WriteContext) -> Result<Saved, ApiError>;
    generic: async fn bind(pod: &Target, binding: &Object, context: &WriteContext) -> Result<(), ApiError>;
    generic: async fn create(target: &Target, object: Object, context: &WriteContext) -> Result<Saved, ApiError>;
    generic: async fn create_tracked(target: &Target, object: Object, context: &WriteContext) -> Result<Saved, ApiError>;
    generic: async fn delete(target: &Target, options: &DeleteOptions, now: Now) -> Result<Deleted, ApiError>;
    generic: async fn delete_with_admission(target: &Target, options: &DeleteOptions, now: Now, deletion: Option<Deletion<'_>>) -> Result<Deleted, ApiError>;
    generic: async fn evict(pod: &Target, eviction: &Object, options: DeleteOptions, context: &WriteContext) -> Result<Deleted, ApiError>;
    generic: async fn get_scale(target: &Target) -> Result<Object, ApiError>;
    generic: async fn patch(target: &Target, kind: PatchKind, body: &[u8], context: &WriteContext) -> Result<Saved, ApiError>;
    generic: async fn patch_scale(target: &Target, kind: PatchKind, body: &[u8], context: &WriteContext) -> Result<Object, ApiError>;
    generic: async fn recognize(target: &Target, format: Format, body: &[u8], context: &WriteContext) -> Result<Option<(FastUpdate, Option<Echo>)>, ApiError>;
    generic: async fn renew(target: &Target, format: Format, body: &[u8], context: &WriteContext) -> Result<Option<Stored>, ApiError>;
    generic: async fn renew_by_patch(target: &Target, kind: PatchKind, body: &[u8], context: &WriteContext) -> Result<Option<Stored>, ApiError>;
    generic: async fn store_fast_update(entry: &Entry, update: &FastUpdate) -> Result<Option<Stored>, ApiError>;
    generic: async fn update(target: &Target, object: Object, context: &WriteContext) -> Result<Saved, ApiError>;
    generic: async fn update_scale(target: &Target, scale: Object, context: &WriteContext) -> Result<Object, ApiError>;
    generic: async fn write_over(target: &Target, stored: &Stored, bytes: Option<Bytes>) -> Result<Option<i64>, ApiError>;
    reader: async fn bring_to_version(entry: &Entry, values: Vec<&mut Bytes>) -> Result<(), ApiError>;
    reader: async fn convert(from: &Entry, to: &Entry, object: Object) -> Result<Object, ApiError>;
    reader: async fn encode(entry: &Entry, object: &Object) -> Result<Bytes, ApiError>;
    reader: async fn find(target: &Target) -> Result<Option<(Object, Stored)>, ApiError>;
    reader: async fn get_stored(target: &Target, min_revision: Option<i64>) -> Result<Stored, ApiError>;
    reader: async fn load(target: &Target) -> Result<(Object, Stored), ApiError>;
    reader: async fn wait_for(directory: &str, revision: i64) -> Result<(), ApiError>;
}

forward! {
    reader: fn decode(entry: &Entry, stored: &Stored) -> Result<Object, ApiError>;
    reader: fn decode_cached(entry: &Entry, stored: &Stored) -> Result<Rc<Object>, ApiError>;
    reader: fn decode_value(entry: &Entry, key: &[u8], bytes: &[u8], revision: i64) -> Result<Object, ApiError>;
    reader: fn message(entry: &Entry, stored: &Stored) -> Option<Bytes>;
    reader: fn recall(entry: &Entry, stored: &Stored) -> Result<Object, ApiError>;
    reader: fn remember(entry: &Entry, stored: &Stored, object: Object) -> ();
}

/// What a program may pass where a `&Registry` was released.
trait Facade {
    fn as_client(&self) -> &dyn Client;
}

impl Facade for Registry {
    fn as_client(&self) -> &dyn Client {
        &**self.generic()
    }
}

impl<T: Facade> Facade for Rc<T> {
    fn as_client(&self) -> &dyn Client {
        (**self).as_client()
    }
}

impl<T: Facade> Facade for &T {
    fn as_client(&self) -> &dyn Client {
        (**self).as_client()
    }
}

impl<T: Facade> Facade for Box<T> {
    fn as_client(&self) -> &dyn Client {
        (**self).as_client()
    }
}

#[allow(private_interfaces, reason = "as for the trait")]
impl<T: Facade> Client for T {
    fn records(&self) -> &dyn Records {
        self.as_client().records()
    }

    fn create<'a>(
        &'a self,
        target: &'a Target,
        object: Object,
        context: &'a WriteContext,
    ) -> Reply<'a> {
        self.as_client().create(target, object, context)
    }

    fn update<'a>(
        &'a self,
        target: &'a Target,
        object: Object,
        context: &'a WriteContext,
    ) -> Reply<'a> {
        self.as_client().update(target, object, context)
    }

    fn apply<'a>(
        &'a self,
        target: &'a Target,
        body: &'a [u8],
        context: &'a WriteContext,
    ) -> Reply<'a> {
        self.as_client().apply(target, body, context)
    }

    fn delete_as<'a>(
        &'a self,
        target: &'a Target,
        options: &'a DeleteOptions,
        now: Now,
        deletion: Option<Deletion<'a>>,
    ) -> Reply<'a> {
        self.as_client().delete_as(target, options, now, deletion)
    }

    fn write(&self, write: Write) -> Reply<'_, Written> {
        self.as_client().write(write)
    }

    fn attempts(&self) -> Attempts<'_> {
        self.as_client().attempts()
    }

    fn shares_authorities(&self) -> bool {
        self.as_client().shares_authorities()
    }
}

#[cfg(test)]
mod tests {
    use mainstay_gate::User;
    use mainstay_json::json;
    use mainstay_machinery::schema::Schema;

    use super::*;
    use crate::admission::extension::attributes::{Attributes, Operation};
    use crate::controllers::write;
    use crate::registry::tests::{World, done};
    use crate::storage::memory::Memory;
    use crate::{authz, write_context};

    fn built_by_a_program() -> Registry {
        Registry {
            storage: Rc::new(Memory::default()),
            catalog: Catalog::new(Schema::builtin()),
            random: Random::default(),
            service_addresses: ServiceRanges::parse("10.0.0.0/24").unwrap(),
            choices: Default::default(),
            policy: Default::default(),
            admission: Default::default(),
            extensions: Default::default(),
            client: Default::default(),
            authorizers: Default::default(),
            vouched: Default::default(),
            kept: Default::default(),
            feeds: Default::default(),
            by_node: None,
            slices: Default::default(),
        }
    }

    #[test]
    fn fields_share_their_state_with_the_parts() {
        let of_a_server = Registry::of(&World::new().0, &Feeds::default(), Default::default());
        for registry in [built_by_a_program(), of_a_server].map(Rc::new) {
            let target = write::target(&registry, "", "namespaces", "other").unwrap();
            done(write::create(&registry, &target, json!({"metadata": {"name": "other"}})))
                .unwrap();
            assert!(done(registry.storage.get(target.key().as_bytes())).unwrap().0.is_some());
            assert!(done(registry.find(&target)).unwrap().is_some());

            let (user, get) = (User::anonymous(), authz::Attributes::default());
            assert!(!done(authz::decide(&registry, &user, &get)).is_allowed());
            registry.authorizers.replace(vec![authz::authorizers::Authorizer::AlwaysAllow]);
            assert!(done(authz::decide(&registry, &user, &get)).is_allowed());

            registry.vouched.mark_validated(b"key", 7);
            assert!(registry.generic().validated.has(b"key", 7));

            let context = write_context::server_context();
            let request =
                Attributes::new(&registry, Operation::Update, &target, &user, &context.warnings);
            assert!(registry.extensions.ignore(&request));
            registry.extensions.expect();
            assert!(!admission::ignores_heartbeats(&registry, &target, &context));
        }
    }
}
