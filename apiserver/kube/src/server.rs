//! The door on one core: what it is made of, how it starts, and the handler of its requests.

use std::cell::{Cell, OnceCell, RefCell, RefMut};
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
use mainstay_engine::runtime::store::StoreStatus;
use mainstay_engine::runtime::{spawn_local, timer};
use mainstay_machinery::limits::AUDIT_FAREWELL;
use mainstay_machinery::request::path::RequestInfo;
use mainstay_machinery::schema::Schema;
use mainstay_net::{BoxError, ConnectionInfo};
use mainstay_resources::address_range::ServiceRanges;

use super::aggregation::{self, AggregationOptions, Remote, Remotes, Table};
use super::answer::Answer;
use super::audit::Auditor;
use super::authn::{Authentication, Settings};
use super::authz::authorizers::Authorizers;
use super::controllers::ControllerOptions;
use super::controllers::lead::Lead;
use super::discovery::Discovery;
use super::discovery::openapi::CustomOpenApi;
use super::fairness::{self, Fairness};
use super::proxy::{KubeletOptions, Kubelets};
use super::registry::Registry;
use super::registry::by_node::ByNode;
use super::registry::catalog::Catalog;
use super::slices::Slices;
use super::storage::Storage;
use super::storage::embedded::Embedded;
use super::storage::encryption::{self, Encrypted};
use super::terms::{Choices, Terms};
use super::{
    admission, authn, authz, bootstrap, chain, compaction, controllers, crd, detached, live_servers,
};
use crate::random::Random;

/// How long to wait for the system's own objects, and how often to look: a start takes some 50 ms.
const BOOTSTRAP_WAIT: Duration = Duration::from_secs(10);
const BOOTSTRAP_POLL: Duration = Duration::from_millis(1);

/// What the door is told at start.
#[derive(Debug, Clone)]
pub struct KubeOptions {
    /// Told to clients as the address to reach this server at.
    pub advertise_address: SocketAddr,
    pub service_addresses: ServiceRanges,
    pub choices: Choices,
    /// What other servers have to know to check clients as this one does, by key of a ConfigMap.
    pub told_to_others: Vec<(&'static str, String)>,
    /// Who is who.
    pub authentication: Arc<Settings>,
    /// Which controllers run, and what they are told.
    pub controllers: ControllerOptions,
    /// Who is asked whether somebody may do something.
    pub authorization: authz::Settings,
    /// Which admission plugins run, and what they are told.
    pub admission: Arc<admission::Settings>,
    /// How nodes are reached.
    pub kubelets: KubeletOptions,
    /// How other API servers are reached, and which there are; shared by all cores.
    pub aggregation: AggregationOptions,
    pub aggregated: Arc<Table>,
    /// How long requests may take, and what browsers are told.
    pub terms: Arc<Terms>,
    /// How much all cores do at once.
    pub fairness: Arc<fairness::shared::Shared>,
    /// Where it is written down who asked for what.
    pub audit: Option<Arc<Auditor>>,
    /// What is encrypted in the store.
    pub encryption: Option<encryption::reload::Configured>,
    /// The system's own objects are there; shared by all cores.
    pub bootstrapped: Arc<AtomicBool>,
}

/// Discovery documents, and the generations of the catalog and of other servers that they tell.
struct Discovered {
    generation: (u64, u64),
    documents: Rc<Discovery>,
    custom: Rc<CustomOpenApi>,
}

/// The door on one core.
pub struct Kube {
    pub registry: Rc<Registry>,
    discovery: RefCell<Discovered>,
    pub kubelets: Kubelets,
    pub authentication: Authentication,
    /// Other API servers, as of a generation of their table.
    remotes: RefCell<(u64, Remotes)>,
    pub options: KubeOptions,
    /// The store in this process; none where storage is elsewhere.
    pub store: Option<Store>,
    /// Renders the metrics of `store` from its status and the size of its files in bytes.
    pub store_metrics: OnceCell<fn(&StoreStatus, u64) -> String>,
    /// Who works for all where storage is elsewhere.
    lead: Lead,
    /// Ends when other servers have been told that this one stops.
    farewell: RefCell<Option<LocalBoxFuture<'static, ()>>>,
    pub shutdown: Shutdown,
    /// Writes under way, those included that nobody waits for any more.
    pub writes_in_flight: Cell<usize>,
    /// Which requests have their turn on this core.
    pub fairness: Rc<Fairness>,
}

/// The storage, with or without encryption.
fn encrypted(plain: Rc<dyn Storage>, options: &KubeOptions, schema: &Schema) -> Rc<dyn Storage> {
    match &options.encryption {
        None => plain,
        Some(configured) => Rc::new(Encrypted::new(plain, configured.encryption.clone(), schema)),
    }
}

impl Kube {
    /// On the store in this process.
    pub fn new(store: Store, shutdown: Shutdown, options: KubeOptions) -> Rc<Kube> {
        let storage = Rc::new(Embedded::new(store.clone()));
        Kube::on(storage, Some(store), shutdown, options)
    }

    /// On any storage.
    pub fn on(
        storage: Rc<dyn Storage>,
        store: Option<Store>,
        shutdown: Shutdown,
        options: KubeOptions,
    ) -> Rc<Kube> {
        let schema = Schema::builtin();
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
            kept: Default::default(),
            feeds: Default::default(),
            by_node: store.is_some().then(|| ByNode::new(registry.clone(), shutdown.clone())),
            slices: Slices::of_a_core(),
        });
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
            store_metrics: OnceCell::new(),
            lead: Lead::default(),
            farewell: RefCell::default(),
            shutdown,
            writes_in_flight: Cell::new(0),
        })
    }

    /// The other API servers.
    pub fn remotes(&self) -> Remotes {
        let table = &self.options.aggregated;
        let mut known = self.remotes.borrow_mut();
        let generation = table.generation();
        if known.0 != generation {
            *known = (generation, table.remotes());
        }
        known.1.clone()
    }

    /// The API server that a request is for, if it is another one.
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
            let custom = entries.iter().filter_map(|entry| {
                Some((&entry.resource, entry.custom.as_ref()?.schema.packed()))
            });
            known.custom = Rc::new(known.custom.after(custom).with_remotes(&remotes));
            known.documents = Rc::new(known.documents.after(&rows).with_remotes(&remotes));
            known.generation = generation;
        }
        known
    }

    /// Starts what runs on every core. `first` on the one that also runs
    /// [`start_background`](Self::start_background).
    pub fn start_following(self: &Rc<Self>, first: bool) {
        let kube = self.clone();
        spawn_local(async move { crd::follow::run(&kube.registry, &kube.shutdown, first).await });
        let kube = self.clone();
        spawn_local(async move { authz::follow::run(&kube.registry, &kube.shutdown).await });
        let kube = self.clone();
        spawn_local(async move {
            let settings = &kube.options.authorization;
            authz::configuration::follow(settings, &kube.registry, &kube.shutdown, first).await;
        });
        let kube = self.clone();
        spawn_local(async move {
            authn::configuration::follow(&kube.authentication, &kube.shutdown, first).await;
        });
        let kube = self.clone();
        kube.registry.extensions.expect();
        spawn_local(async move {
            admission::extension::follow::run(&kube.registry, &kube.shutdown).await;
        });
        if self.options.fairness.settings.priorities {
            self.start_fairness(first);
        }
    }

    /// Follows what divides this core's work between requests.
    fn start_fairness(self: &Rc<Self>, first: bool) {
        let kube = self.clone();
        spawn_local(async move {
            fairness::follow::run(&kube.registry, &kube.fairness, &kube.shutdown, first).await;
        });
        let kube = self.clone();
        spawn_local(async move { kube.fairness.keep_up(&kube.shutdown).await });
        let kube = self.clone();
        spawn_local(async move {
            select(pin!(kube.fairness.answer_questions()), pin!(kube.shutdown.requested())).await;
        });
        // Lists of a store elsewhere are taken to be of usual size.
        if let Some(store) = self.store.clone().filter(|_| first) {
            let kube = self.clone();
            spawn_local(async move {
                // It goes through all keys, and would hold the start up.
                kube.wait_for_bootstrap().await;
                kube.fairness.keep_counting(&store, &kube.shutdown).await;
            });
        }
    }

    /// Starts what looks after keys and after events that are sent elsewhere.
    fn start_keepers(self: &Rc<Self>) {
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

    /// Ends what must not end in the middle, once nothing is served any more. On the core that ran
    /// [`start_background`](Self::start_background).
    pub async fn finish(&self) {
        if let Some(farewell) = self.farewell.take() {
            // One more for what it was in the midst of.
            let _in_time = timer::timeout(2 * live_servers::FAREWELL, farewell).await;
        }
        let webhook = self.options.audit.as_ref().and_then(|audit| audit.webhook.as_ref());
        if let Some(webhook) = webhook {
            let sending = webhook.finish(&self.registry.client);
            let _taken = timer::timeout(AUDIT_FAREWELL, sending).await;
        }
    }

    /// Starts what runs once in the whole process: call it on one core.
    pub fn start_background(self: &Rc<Self>) {
        self.start_keepers();
        if self.store.is_none() {
            self.lead.hold(&self.registry, &self.shutdown);
        }
        let kube = self.clone();
        spawn_local(async move {
            bootstrap::run(&kube.registry, &kube.options, &kube.shutdown).await;
            fairness::bootstrap::keep(&kube.registry, &kube.shutdown).await;
        });
        let kube = self.clone();
        let (announcing, farewell) = detached::part(async move {
            let address = kube.options.advertise_address;
            live_servers::run(&kube.registry, address, &kube.shutdown).await;
        });
        spawn_local(announcing);
        self.farewell.replace(Some(Box::pin(farewell)));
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
        if !self.options.controllers.selected.is_empty() {
            let kube = self.clone();
            spawn_local(async move {
                // There is much to do at a start, and nothing to look after yet.
                let _in_time = kube.wait_for_bootstrap().await;
                // Their first round takes milliseconds: who waits for the start hears of it before.
                timer::sleep(2 * BOOTSTRAP_POLL).await;
                let options = &kube.options.controllers;
                let run = || controllers::desk::run(&kube.registry, options, &kube.shutdown);
                kube.while_leading(run).await;
            });
        }
    }

    /// Does `work` while this server leads, among the members of its cluster or among those that share
    /// a store elsewhere.
    async fn while_leading<F: Future<Output = ()>>(&self, work: impl Fn() -> F) {
        let leads = || match &self.store {
            Some(store) => store.is_leader(),
            None => self.lead.is_held(),
        };
        controllers::while_leading(leads, &self.shutdown, work).await;
    }

    /// Waits until the system's own objects are there, or until shutdown; false when that takes too long.
    pub async fn wait_for_bootstrap(&self) -> bool {
        self.is_bootstrapped_within(BOOTSTRAP_WAIT).await
    }

    /// The same for who has less time.
    pub async fn is_bootstrapped_within(&self, patience: Duration) -> bool {
        let done = async {
            while !self.is_bootstrapped() && !self.shutdown.is_requested() {
                timer::sleep(BOOTSTRAP_POLL).await;
            }
        };
        timer::timeout(patience, done).await.is_some()
    }

    pub fn is_bootstrapped(&self) -> bool {
        self.options.bootstrapped.load(Ordering::Acquire)
    }

    /// Answers one request. No `async fn`, which would have room for the request twice.
    pub fn handle<B>(
        self: Rc<Self>,
        request: Request<B>,
        connection: Rc<ConnectionInfo>,
    ) -> impl Future<Output = Answer>
    where
        B: Body<Data = Bytes> + 'static,
        B::Error: Into<BoxError>,
    {
        chain::serve(self, request, connection)
    }
}
