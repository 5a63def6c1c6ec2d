//! The Kubernetes API server of one core: its parts, background tasks and request handler.

use std::cell::{Cell, RefCell, RefMut};
use std::net::SocketAddr;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::{LocalBoxFuture, select};
use http::Request;
use http_body::Body;
use mainstay_engine::Store;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::{spawn_local, timer};
use mainstay_machinery::limits::AUDIT_FLUSH_TIMEOUT;
use mainstay_machinery::request::path::RequestInfo;
use mainstay_machinery::schema::Schema;
use mainstay_net::{BoxError, ConnectionInfo};
use mainstay_resources::address_range::ServiceRanges;

use super::aggregation::{self, AggregationOptions, Remote, Remotes, Table};
use super::allocator;
use super::audit::Auditor;
use super::authn::{Authentication, Settings};
use super::authz::authorizers::Authorizers;
use super::controllers::ControllerOptions;
use super::controllers::leader_election::Lead;
use super::discovery::Discovery;
use super::discovery::openapi::CustomOpenApi;
use super::fairness::{self, Fairness};
use super::options::{RegistryOptions, ServingOptions};
use super::proxy::{KubeletOptions, Kubelets};
use super::registry::catalog::Catalog;
use super::registry::index::Indexes;
use super::registry::{ObjectCache, Registry};
use super::response::HttpResponse;
use super::shared_caches::SharedCaches;
use super::slices::Slices;
use super::storage::Storage;
use super::storage::embedded::Embedded;
use super::storage::encryption::{self, Encrypted};
use super::watch::Feeds;
use super::{
    admission, authn, authz, bootstrap, chain, compaction, controllers, crd, detached,
    endpoint_reconciler,
};
use crate::limits::{STARTUP_POLL, STARTUP_WAIT};
use crate::random::Random;
use crate::startup;

/// The configuration of the Kubernetes API server.
#[derive(Debug, Clone)]
pub struct KubeOptions {
    /// The address at which clients reach this server.
    pub advertise_address: SocketAddr,
    pub service_addresses: ServiceRanges,
    pub choices: RegistryOptions,
    /// The data of the `extension-apiserver-authentication` ConfigMap.
    pub told_to_others: Vec<(&'static str, String)>,
    /// The authenticators.
    pub authentication: Arc<Settings>,
    /// The enabled controllers and their settings.
    pub controllers: ControllerOptions,
    /// The authorizers.
    pub authorization: authz::Settings,
    /// The enabled admission plugins and their settings.
    pub admission: Arc<admission::Settings>,
    /// How to connect to kubelets.
    pub kubelets: KubeletOptions,
    /// How to connect to aggregated API servers. Their table is shared by all cores.
    pub aggregation: AggregationOptions,
    pub aggregated: Arc<Table>,
    /// Request timeouts, CORS and other serving options.
    pub terms: Arc<ServingOptions>,
    /// Flow control state shared by all cores.
    pub fairness: Arc<fairness::shared::Shared>,
    /// The audit policy and backends.
    pub audit: Option<Arc<Auditor>>,
    /// The configuration of encryption at rest.
    pub encryption: Option<encryption::reload::Configured>,
    /// Set when the bootstrap objects exist. Shared by all cores.
    pub bootstrapped: Arc<AtomicBool>,
}

/// Discovery documents, with the generations of the catalog and the aggregation table that they
/// reflect.
struct Discovered {
    generation: (u64, u64),
    documents: Rc<Discovery>,
    custom: Rc<CustomOpenApi>,
}

/// The Kubernetes API server of one core.
pub struct Kube {
    pub registry: Rc<Registry>,
    discovery: RefCell<Discovered>,
    pub kubelets: Kubelets,
    pub authentication: Authentication,
    /// The aggregated API servers, cached by their table's generation.
    remotes: RefCell<(u64, Remotes)>,
    pub options: KubeOptions,
    /// The embedded store, or `None` with an external etcd.
    pub store: Option<Store>,
    /// Leader election among the servers that share an external etcd.
    lead: Lead,
    /// Completes when this server has removed itself from the `kubernetes` endpoints.
    deregistration: RefCell<Option<LocalBoxFuture<'static, ()>>>,
    pub shutdown: Shutdown,
    /// Writes in flight, including those whose client has disconnected.
    pub writes_in_flight: Cell<usize>,
    /// This core's flow control.
    pub fairness: Rc<Fairness>,
}

/// Wraps the storage in encryption if it is configured.
fn encrypted(plain: Rc<dyn Storage>, options: &KubeOptions, schema: &Schema) -> Rc<dyn Storage> {
    match &options.encryption {
        None => plain,
        Some(configured) => Rc::new(Encrypted::new(plain, configured.encryption.clone(), schema)),
    }
}

impl Kube {
    /// Creates a server on the embedded store.
    pub fn new(store: Store, shutdown: Shutdown, options: KubeOptions) -> Rc<Kube> {
        let storage = Rc::new(Embedded::new(store.clone()));
        Kube::on(storage, Some(store), shutdown, options)
    }

    /// Creates a server on any storage.
    pub fn on(
        storage: Rc<dyn Storage>,
        store: Option<Store>,
        shutdown: Shutdown,
        options: KubeOptions,
    ) -> Rc<Kube> {
        let schema = Schema::builtin();
        let SharedCaches { forms, feeds, indexes } = SharedCaches::of(&options.bootstrapped);
        let registry = Rc::new_cyclic(|registry| Registry {
            storage: encrypted(storage, &options, schema),
            catalog: Catalog::new(schema),
            random: Random::default(),
            service_addresses: options.service_addresses,
            choices: options.choices,
            policy: Default::default(),
            admission: options.admission.clone(),
            extensions: Default::default(),
            client: Default::default(),
            authorizers: Authorizers::new(options.authorization.authorizers.clone()),
            vouched: Default::default(),
            kept: ObjectCache::sharing(forms),
            feeds: Feeds::sharing(feeds, store.is_some()),
            by_node: store
                .is_some()
                .then(|| Indexes::sharing(indexes, registry.clone(), shutdown.clone())),
            slices: Slices::of_a_core(),
        });
        registry.extensions.routes_to_endpoints.set(options.aggregation.to_endpoints);
        let address = options.advertise_address.to_string();
        let documents = Rc::new(Discovery::new(schema.resources(), &address));
        let discovery =
            RefCell::new(Discovered { generation: (0, 0), documents, custom: Rc::default() });
        let kubelets = Kubelets::new(options.kubelets.clone());
        Rc::new(Kube {
            registry,
            discovery,
            kubelets,
            fairness: Fairness::new(options.fairness.clone()),
            authentication: Authentication::new(options.authentication.clone()),
            remotes: RefCell::default(),
            options,
            store,
            lead: Lead::default(),
            deregistration: RefCell::default(),
            shutdown,
            writes_in_flight: Cell::new(0),
        })
    }

    /// The aggregated API servers.
    pub fn remotes(&self) -> Remotes {
        let table = &self.options.aggregated;
        let mut known = self.remotes.borrow_mut();
        let generation = table.generation();
        if known.0 != generation {
            *known = (generation, table.remotes());
        }
        known.1.clone()
    }

    /// The aggregated API server that serves a request, if any.
    pub fn remote(&self, info: &RequestInfo) -> Option<Arc<Remote>> {
        aggregation::find(&self.remotes(), info).cloned()
    }

    /// The discovery documents, custom resources among them.
    pub fn discovery(&self) -> Rc<Discovery> {
        self.discovered().documents.clone()
    }

    /// The OpenAPI documents of custom resources.
    pub fn custom_open_api(&self) -> Rc<CustomOpenApi> {
        self.discovered().custom.clone()
    }

    fn discovered(&self) -> RefMut<'_, Discovered> {
        let catalog = &self.registry.catalog;
        let mut known = self.discovery.borrow_mut();
        let generation = (catalog.generation(), self.options.aggregated.generation());
        if known.generation != generation {
            let remotes = self.remotes();
            let entries = catalog.all();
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

    /// Starts the tasks that run on every core. `first` is set on the core that also runs
    /// [`start_background`](Self::start_background).
    pub fn start_informers(self: &Rc<Self>, first: bool) {
        Feeds::start_partition(&self.registry, &self.shutdown);
        let kube = self.clone();
        kube.registry
            .catalog
            .set_syncing(kube.registry.catalog.entry(crd::GROUP, "v1", crd::PLURAL).is_some());
        spawn_local(async move { crd::informer::run(&kube.registry, &kube.shutdown, first).await });
        let kube = self.clone();
        spawn_local(async move { authz::sync::run(&kube.registry, &kube.shutdown).await });
        let kube = self.clone();
        spawn_local(async move { authz::node::volumes::run(&kube.registry, &kube.shutdown).await });
        let kube = self.clone();
        spawn_local(async move {
            let settings = &kube.options.authorization;
            authz::configuration::reload(settings, &kube.registry, &kube.shutdown, first).await;
        });
        let kube = self.clone();
        spawn_local(async move {
            authn::configuration::reload(&kube.authentication, &kube.shutdown, first).await;
        });
        let kube = self.clone();
        kube.registry.extensions.expect();
        spawn_local(async move {
            admission::extension::sync::run(&kube.registry, &kube.shutdown).await;
        });
        if self.options.fairness.settings.priorities {
            self.start_fairness(first);
        }
    }

    /// Starts this core's flow control tasks.
    fn start_fairness(self: &Rc<Self>, first: bool) {
        let kube = self.clone();
        spawn_local(async move {
            fairness::controller::run(&kube.registry, &kube.fairness, &kube.shutdown, first).await;
        });
        let kube = self.clone();
        spawn_local(async move { kube.fairness.run_borrowing(&kube.shutdown).await });
        let kube = self.clone();
        spawn_local(async move {
            select(pin!(kube.fairness.serve_reports()), pin!(kube.shutdown.requested())).await;
        });
        // With an external etcd, objects are not counted and lists get a default cost.
        if let Some(store) = self.store.clone().filter(|_| first) {
            let kube = self.clone();
            spawn_local(async move {
                // Counting scans all keys and would delay startup.
                kube.wait_for_bootstrap().await;
                kube.fairness.keep_counting(&store, &kube.shutdown).await;
            });
        }
    }

    /// Starts the encryption key reloader and the audit webhook sender.
    fn start_key_reload_and_audit(self: &Rc<Self>) {
        let kube = self.clone();
        spawn_local(async move {
            if let Some(configured) = &kube.options.encryption {
                encryption::reload::run(configured, &kube.shutdown).await;
            }
        });
        let kube = self.clone();
        spawn_local(async move {
            let webhook = kube.options.audit.as_ref().and_then(|audit| audit.webhook.clone());
            if let Some(webhook) = webhook {
                webhook.run(&kube.registry.client).await;
            }
        });
    }

    /// Deregisters the server and flushes audit events after serving has stopped. Call it on the
    /// core that ran [`start_background`](Self::start_background).
    pub async fn finish(&self) {
        if let Some(deregistration) = self.deregistration.take() {
            // Doubled to allow for a round that is in progress.
            let _in_time =
                timer::timeout(2 * endpoint_reconciler::DEREGISTER_TIMEOUT, deregistration).await;
        }
        let webhook = self.options.audit.as_ref().and_then(|audit| audit.webhook.as_ref());
        if let Some(webhook) = webhook {
            let sending = webhook.finish(&self.registry.client);
            let _taken = timer::timeout(AUDIT_FLUSH_TIMEOUT, sending).await;
        }
    }

    /// Starts the tasks that run once per process. Call it on one core.
    pub fn start_background(self: &Rc<Self>) {
        self.start_system_tasks();
        self.start_controllers();
    }

    /// [`start_background`](Self::start_background) without the built-in controllers.
    pub fn start_system_tasks(self: &Rc<Self>) {
        self.start_key_reload_and_audit();
        if self.store.is_none() {
            self.lead.hold(&self.registry, &self.shutdown);
        }
        let kube = self.clone();
        spawn_local(async move {
            bootstrap::run(&kube.registry, &kube.options, &kube.shutdown).await;
            fairness::bootstrap::keep(&kube.registry, &kube.shutdown).await;
        });
        let kube = self.clone();
        spawn_local(async move { kube.registry.kept.forms.run_sweeps(&kube.shutdown).await });
        let kube = self.clone();
        spawn_local(async move { allocator::repair::run(&kube.registry, &kube.shutdown).await });
        let kube = self.clone();
        let (announcing, deregistration) = detached::detach(async move {
            let address = kube.options.advertise_address;
            endpoint_reconciler::run(&kube.registry, address, &kube.shutdown).await;
        });
        spawn_local(announcing);
        self.deregistration.replace(Some(Box::pin(deregistration)));
        let kube = self.clone();
        spawn_local(async move { aggregation::follow(&kube).await });
        let kube = self.clone();
        spawn_local(async move {
            let _in_time = kube.wait_for_bootstrap().await;
            let run = || aggregation::run_controller(&kube);
            kube.while_leading(run).await;
        });
        let kube = self.clone();
        if let Some(interval) = self.options.terms.history {
            spawn_local(async move {
                compaction::run(&*kube.registry.storage, &kube.shutdown, interval).await;
            });
        }
    }

    /// Starts the built-in controllers. With the embedded store, any one core can run them.
    pub fn start_controllers(self: &Rc<Self>) {
        if !self.options.controllers.selected.is_empty() {
            let kube = self.clone();
            spawn_local(async move {
                // Startup is busy, and controllers have nothing to do yet.
                let _in_time = kube.wait_for_bootstrap().await;
                // The first sync takes milliseconds. Let the tasks that wait for bootstrap run
                // first.
                timer::sleep(2 * STARTUP_POLL).await;
                let options = &kube.options.controllers;
                let run = || async {
                    // They must not overlook custom objects.
                    while !startup::knows_all_resources(&kube) && !kube.shutdown.is_requested() {
                        timer::sleep(STARTUP_POLL).await;
                    }
                    controllers::manager::run(&kube.registry, options, &kube.shutdown).await;
                };
                kube.while_leading(run).await;
            });
        }
    }

    /// Runs `work` while this server is the leader of its cluster, or of the servers that share an
    /// external etcd.
    async fn while_leading<F: Future<Output = ()>>(&self, work: impl Fn() -> F) {
        let leads = || match &self.store {
            Some(store) => store.is_leader(),
            None => self.lead.is_held(),
        };
        controllers::while_leading(leads, &self.shutdown, work).await;
    }

    /// Waits for the bootstrap objects or for shutdown. Returns false on timeout.
    pub async fn wait_for_bootstrap(&self) -> bool {
        self.is_bootstrapped_within(STARTUP_WAIT).await
    }

    /// Like [`wait_for_bootstrap`](Self::wait_for_bootstrap), with the caller's timeout.
    pub async fn is_bootstrapped_within(&self, timeout: Duration) -> bool {
        startup::wait(self, timeout, Kube::is_bootstrapped).await || self.shutdown.is_requested()
    }

    pub fn is_bootstrapped(&self) -> bool {
        self.options.bootstrapped.load(Ordering::Acquire)
    }

    /// Serves one request. An `async fn` would reserve space for the request twice.
    pub fn handle<B>(
        self: Rc<Self>,
        request: Request<B>,
        connection: Rc<ConnectionInfo>,
    ) -> impl Future<Output = HttpResponse>
    where
        B: Body<Data = Bytes> + 'static,
        B::Error: Into<BoxError>,
    {
        chain::serve(self, request, connection)
    }
}
