//! The Kubernetes API server of one core: its options and parts.

mod authorities;
mod background;
pub(crate) mod drain;
mod lag;
mod leaderless;
mod options;
pub(crate) mod startup;

use std::cell::{Cell, OnceCell, RefCell, RefMut};
use std::rc::{Rc, Weak};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use futures_util::future::LocalBoxFuture;
use mainstay_access::authn::Authentication;
use mainstay_access::authz::Authorization;
use mainstay_access::authz::authorizers::Authorizers;
use mainstay_admission::Admission;
use mainstay_admission::extension::Extensions;
use mainstay_controllers::leader_election::Lead;
use mainstay_discovery::Discovery;
use mainstay_discovery::openapi::CustomOpenApi;
use mainstay_engine::Store;
use mainstay_kube_base::catalog::Catalog;
use mainstay_kube_base::client::Client;
use mainstay_kube_base::egress::Clients;
use mainstay_kube_base::kubelets::Kubelets;
use mainstay_kube_base::random::Random;
use mainstay_kube_base::remotes::{self, Remote, Remotes};
use mainstay_kube_base::storage::cache::Versions;
use mainstay_kube_base::storage::encryption::Transformer;
use mainstay_kube_base::storage::{Codec, Storage};
use mainstay_machinery::feature;
use mainstay_machinery::request::path::RequestInfo;
use mainstay_machinery::schema::Schema;
use mainstay_net::readiness::Condition;
use mainstay_runtime::signal::Shutdown;

use self::drain::Drain;
use crate::fairness::Fairness;
use crate::handover::Handover;
use crate::reader::index::Indexes;
use crate::reader::normalize::normalizer;
use crate::reader::{ObjectCache, ObjectReader, corrupt};
use crate::registry::{Registry, Setup};
use crate::shared_state::SharedState;
use crate::watch::Feeds;

pub use self::authorities::{Authorities, CurrentAuthorities};
pub use self::drain::DrainOptions;
pub use self::options::KubeOptions;

/// Discovery documents, with the generations of the catalog and the aggregation table that they
/// reflect.
struct Discovered {
    generation: (u64, u64),
    documents: Rc<Discovery>,
    custom: Rc<CustomOpenApi>,
}

/// The Kubernetes API server of one core.
pub struct Kube {
    pub(crate) reader: Rc<ObjectReader>,
    /// The storage beneath the reader's codec.
    undecoded: Rc<dyn Storage>,
    pub(crate) registry: Rc<Registry>,
    pub(crate) authorization: Rc<Authorization>,
    pub(crate) admission: Rc<Admission>,
    /// The change feeds that all watches share.
    pub(crate) feeds: Rc<Feeds>,
    pub(crate) shared: SharedState,
    pub(crate) handover: Handover,
    discovery: RefCell<Discovered>,
    pub kubelets: Kubelets,
    pub authentication: Authentication,
    /// The aggregated API servers, cached by their table's generation.
    remotes: RefCell<(u64, Remotes)>,
    pub options: KubeOptions,
    /// The embedded store, or `None` with an external etcd.
    pub store: Option<Store>,
    /// Leader election among the servers that share an external etcd.
    pub(crate) lead: Lead,
    /// Completes when this server has removed itself from the `kubernetes` endpoints.
    pub(crate) deregistration: RefCell<Option<LocalBoxFuture<'static, ()>>>,
    pub shutdown: Shutdown,
    /// Requested at shutdown, and when a cluster member has lost its leader or is behind.
    end_of_watches: RefCell<Shutdown>,
    /// Writes that arrive from then on wait until this member has caught up.
    rules_valid_until_ms: Cell<u64>,
    pub(crate) drain: Drain,
    /// Whether the keys of a cluster member are the cluster's.
    pub(crate) keys: OnceCell<Arc<Condition>>,
    /// Writes in flight, including those whose client has disconnected.
    pub writes_in_flight: Cell<usize>,
    pub(crate) allows_test_interruption: Cell<bool>,
    /// This core's flow control.
    pub fairness: Rc<Fairness>,
}

/// Wraps the storage so that it returns values as they are served.
fn decoded(
    raw: Rc<dyn Storage>,
    options: &KubeOptions,
    catalog: &Catalog,
    versions: Arc<Versions>,
) -> Rc<dyn Storage> {
    let configured = options.encryption.as_ref();
    let transformer =
        configured.map(|one| Transformer::new(one.encryption.clone(), catalog.schema));
    let normalize = normalizer(catalog, options.service_addresses.first.family());
    Rc::new(Codec::wrap(raw, transformer, Some(normalize), versions, corrupt::reporting(catalog)))
}

impl Kube {
    /// Creates a server on any storage.
    pub fn new(
        storage: Rc<dyn Storage>,
        store: Option<Store>,
        shutdown: Shutdown,
        options: KubeOptions,
        shared: SharedState,
    ) -> Rc<Kube> {
        let schema = Schema::builtin();
        let api = &options.api;
        if api.features.gates.has(feature!(NativeHistograms)) {
            mainstay_net::metrics::enable_native_histograms();
        }
        let SharedState { encodings, segments, versions, feeds, indexes, .. } = shared.clone();
        let catalog = Catalog::with_options(schema, api);
        let reader = Rc::new_cyclic(|own: &Weak<ObjectReader>| {
            let own = own.clone();
            ObjectReader {
                role: OnceCell::new(),
                own: own.clone(),
                storage: decoded(storage.clone(), &options, &catalog, versions),
                catalog,
                random: Random::default(),
                service_addresses: options.service_addresses,
                http: Clients::new(&options.egress),
                routes_to_endpoints: options.aggregation.to_endpoints,
                cache: ObjectCache::sharing(encodings, segments),
                indexes: Some(Indexes::sharing(
                    indexes,
                    move || own.upgrade().filter(|own| own.parent_core().is_none()),
                    shutdown.clone(),
                )),
            }
        });
        let setup = Setup {
            options: options.registry,
            authorizers: Authorizers::new(options.authorization.authorizers.clone())
                .sharing(shared.volume_secrets.clone()),
            policy: shared.policy.share(),
            extensions: Extensions::sharing(&shared.extensions),
            quota_counts: shared.quota_counts.clone(),
            admission: options.admission.clone(),
        };
        let registry = Registry::new(reader.clone(), setup)
            .with_size_limit(api.object_bytes)
            .with_informers(&shared.informers)
            .with_remotes(&shared.aggregated);
        let registry = Rc::new(registry);
        let feeds = Rc::new(Feeds::sharing(feeds, store.is_some()));
        let address = options.advertise_address.to_string();
        let gates = &api.features.gates;
        let rows = api.runtime_config.resources_with(schema, gates);
        let documents = Rc::new(Discovery::new(gates.release(), &rows, &address));
        let discovery =
            RefCell::new(Discovered { generation: (0, 0), documents, custom: Rc::default() });
        let kubelets = Kubelets::new(options.kubelets.clone());
        Rc::new(Kube {
            authorization: registry.admission.authorization.clone(),
            admission: registry.admission.clone(),
            registry,
            feeds,
            handover: Handover::sharing(&shared.handover),
            discovery,
            kubelets,
            fairness: Fairness::new(shared.fairness.clone()),
            authentication: Authentication::new(
                options.authentication.clone(),
                reader.http.clone(),
                &options.issuer_selections,
                options.signer.clone(),
                shared.oidc_keys.clone(),
            ),
            shared,
            reader,
            undecoded: storage,
            remotes: RefCell::default(),
            options,
            store,
            lead: Lead::default(),
            deregistration: RefCell::default(),
            rules_valid_until_ms: Cell::new(u64::MAX),
            end_of_watches: RefCell::new(shutdown.clone()),
            shutdown,
            drain: Drain::default(),
            keys: Default::default(),
            writes_in_flight: Cell::new(0),
            allows_test_interruption: Cell::new(false),
        })
    }

    /// How the server itself writes objects.
    pub(crate) fn client(&self) -> &dyn Client {
        &*self.registry
    }

    /// Adds a check of this server's keys to `/readyz`. While it fails, the server neither publishes
    /// its CA nor signs certificate requests. Call it before any task is started.
    pub fn require_keys(&self, condition: Arc<Condition>) {
        let _first = self.keys.set(condition);
    }

    /// The aggregated API servers.
    pub(crate) fn remotes(&self) -> Remotes {
        let table = &self.shared.aggregated;
        let mut known = self.remotes.borrow_mut();
        let generation = table.generation();
        if known.0 != generation {
            *known = (generation, table.remotes());
        }
        known.1.clone()
    }

    /// The aggregated API server that serves a request, if any.
    pub(crate) fn remote(&self, info: &RequestInfo) -> Option<Arc<Remote>> {
        remotes::find(&self.remotes(), info).cloned()
    }

    /// The discovery documents, custom resources among them.
    pub(crate) fn discovery(&self) -> Rc<Discovery> {
        self.discovered().documents.clone()
    }

    /// The OpenAPI documents of custom resources.
    pub(crate) fn custom_open_api(&self) -> Rc<CustomOpenApi> {
        self.discovered().custom.clone()
    }

    fn discovered(&self) -> RefMut<'_, Discovered> {
        let catalog = &self.reader.catalog;
        let mut known = self.discovery.borrow_mut();
        let generation = (catalog.generation(), self.shared.aggregated.generation());
        if known.generation != generation {
            let remotes = self.remotes();
            let entries = catalog.discoverable();
            let rows: Vec<_> = entries.iter().map(|entry| entry.resource.clone()).collect();
            let custom = entries
                .iter()
                .filter_map(|entry| Some((&entry.resource, &entry.custom.as_ref()?.schema)));
            known.custom = Rc::new(known.custom.updated(custom).with_remotes(&remotes));
            known.documents = Rc::new(known.documents.after(&rows).with_remotes(&remotes));
            known.generation = generation;
        }
        known
    }

    pub fn is_bootstrapped(&self) -> bool {
        self.shared.bootstrapped.load(Ordering::Acquire)
    }

    /// Whether the manifests have had their first application too.
    pub(crate) fn is_seeded(&self) -> bool {
        self.is_bootstrapped() && self.shared.seeded.load(Ordering::Acquire)
    }
}
