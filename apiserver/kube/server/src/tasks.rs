//! Starts and ends the server's background tasks.

use std::pin::pin;
use std::rc::Rc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crate::limits::{ACCEPT_WAIT, AUDIT_FLUSH_TIMEOUT, MANIFESTS_WAIT, STARTUP_POLL, STARTUP_WAIT};
use futures_util::future::{join, select};
use mainstay_access::{authn, authz};
use mainstay_admission::allocator;
use mainstay_admission::extension::programs;
use mainstay_controllers::manifests::Manifests;
use mainstay_controllers::{self as controllers, ControllerOptions, endpoint_reconciler};
use mainstay_engine::{Store, StoreError};
use mainstay_join::recorded;
use mainstay_kube_base::client::AuditLog;
use mainstay_kube_base::storage::contention::claims;
use mainstay_kube_base::storage::encryption;
use mainstay_kube_base::{compaction, crd, detached};
use mainstay_machinery::status::ApiError;
use mainstay_net::serving::Service;
use mainstay_runtime::{spawn_local, timer};

use crate::audit::OwnRequests;
use crate::server::{Kube, startup};
use crate::{aggregation, bootstrap, fairness};

impl Kube {
    /// Starts the tasks that run on every core. `first` is set on the core that also runs
    /// [`start_background`](Self::start_background), and keeps the roles and the admission configuration
    /// current for all.
    pub fn start_informers(self: &Rc<Self>, first: bool) {
        self.allow_background();
        startup::expect_roles(self);
        self.feeds.start_partition(&self.reader, &self.shutdown);
        let reader = Rc::downgrade(&self.reader);
        mainstay_net::usage::set_resource_names(move || {
            reader.upgrade().map(|reader| reader.catalog.names_by_directory()).unwrap_or_default()
        });
        let kube = self.clone();
        kube.reader
            .catalog
            .set_syncing(kube.reader.catalog.entry(crd::GROUP, "v1", crd::PLURAL).is_some());
        spawn_local(async move {
            let parsed = &kube.shared.definitions;
            let informers = &kube.shared.informers;
            controllers::crd::run(kube.client(), parsed, informers, &kube.shutdown, first).await;
        });
        self.admission.extensions.expect_sync(!first);
        let extensions = self.admission.extensions.share();
        let shutdown = self.shutdown.clone();
        spawn_local(async move {
            select(pin!(extensions.release_outdated()), pin!(shutdown.requested())).await;
        });
        if first {
            self.start_shared_informers();
            for cache in
                [&crd::schema::CACHE, &mainstay_discovery::openapi::CACHE, &programs::CACHE]
            {
                let shutdown = self.shutdown.clone();
                spawn_local(async move {
                    select(pin!(cache.get().follow_limit()), pin!(shutdown.requested())).await;
                });
            }
        }
        let kube = self.clone();
        spawn_local(async move {
            let settings = &kube.options.authorization;
            kube.authorization.reload(settings, &kube.shutdown, first).await;
        });
        let kube = self.clone();
        spawn_local(async move {
            let own = &kube.authentication;
            let egress = &kube.options.egress;
            authn::configuration::reload(own, egress, &kube.shutdown, first).await;
        });
        if self.options.fairness.priorities {
            self.start_fairness(first);
        }
    }

    /// Builds what all kubelets need as soon as they reconnect. Await it before accepting connections,
    /// whose requests would leave it little time.
    pub async fn prepare_for_nodes(&self) {
        // After a failure, the first request builds the index or reports the error.
        let building =
            timer::wait_timeout(ACCEPT_WAIT, authz::node::build_index(self.reader.lister()));
        let preparing = join(self.wait_for_permissions(), building);
        select(pin!(preparing), pin!(self.shutdown.requested())).await;
    }

    /// Waits until the authorizers know what they may allow. Await it before accepting connections, so
    /// that clients which reconnect at once need not repeat their requests.
    pub async fn wait_for_permissions(&self) {
        startup::wait(self, ACCEPT_WAIT, startup::knows_permissions).await;
    }

    /// Starts the informers whose results all cores read. A write of their objects waits for them.
    fn start_shared_informers(self: &Rc<Self>) {
        let kube = self.clone();
        spawn_local(async move {
            kube.authorization.sync_policy(&kube.shared.informers, &kube.shutdown).await
        });
        let kube = self.clone();
        spawn_local(async move {
            authz::node::volumes::run(&kube.authorization, &kube.shared.informers, &kube.shutdown)
                .await
        });
        let kube = self.clone();
        spawn_local(async move {
            kube.admission.sync_extensions(&kube.shared.informers, &kube.shutdown).await
        });
    }

    /// Starts this core's flow control tasks.
    fn start_fairness(self: &Rc<Self>, first: bool) {
        let kube = self.clone();
        spawn_local(async move {
            let client = kube.client();
            let informers = &kube.shared.informers;
            fairness::controller::run(client, &kube.fairness, informers, &kube.shutdown, first)
                .await;
        });
        let kube = self.clone();
        spawn_local(async move { kube.fairness.run_borrowing(&kube.shutdown).await });
        let kube = self.clone();
        spawn_local(async move {
            select(pin!(kube.fairness.serve_reports()), pin!(kube.shutdown.requested())).await;
        });
        if first {
            let kube = self.clone();
            spawn_local(async move {
                // Counting scans all keys and would delay startup.
                kube.wait_for_bootstrap().await;
                let fairness = &kube.fairness;
                let reader = &kube.reader;
                match &kube.store {
                    Some(store) => fairness.keep_counting(store, &kube.shutdown).await,
                    None => {
                        let storage = &*reader.storage;
                        let catalog = &reader.catalog;
                        fairness.keep_measuring(storage, catalog, &kube.shutdown).await;
                    }
                }
            });
        }
    }

    /// Starts the encryption key reloader and the audit webhook sender.
    fn start_key_reload_and_audit(self: &Rc<Self>) {
        let kube = self.clone();
        spawn_local(async move {
            if let Some(configured) = &kube.options.encryption {
                encryption::reload::run(
                    configured,
                    kube.reader.storage.undecoded(),
                    &kube.shutdown,
                )
                .await;
            }
        });
        let kube = self.clone();
        spawn_local(async move {
            let webhook = kube.options.audit.as_ref().and_then(|audit| audit.webhook.clone());
            if let Some(webhook) = webhook {
                webhook.run(&kube.reader.http.control_plane).await;
            }
        });
    }

    /// Deregisters the server and flushes audit events and spans after serving has stopped. Call it on the
    /// core that ran [`start_background`](Self::start_background).
    pub async fn finish(&self) {
        if let Some(deregistration) = self.deregistration.take() {
            // Doubled to allow for a round that is in progress.
            let _in_time =
                timer::wait_timeout(2 * endpoint_reconciler::DEREGISTER_TIMEOUT, deregistration)
                    .await;
        }
        let webhook = self.options.audit.as_ref().and_then(|audit| audit.webhook.as_ref());
        if let Some(webhook) = webhook {
            let sending = webhook.finish(&self.reader.http.control_plane);
            let _taken = timer::wait_timeout(AUDIT_FLUSH_TIMEOUT, sending).await;
        }
        if let Some(tracer) = &self.options.tracer {
            tracer.flush().await;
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
        self.start_manifests();
        if let Some(signer) = self.options.signer.clone() {
            let shutdown = self.shutdown.clone();
            spawn_local(async move { signer.refresh_keys(&shutdown).await });
        }
        if let Some(tracer) = self.options.tracer.clone() {
            spawn_local(tracer.run());
        }
        if self.store.is_none() {
            self.lead.campaign(self.registry.clone(), self.reader.random.uuid(), &self.shutdown);
        }
        let kube = self.clone();
        spawn_local(async move {
            let keys = kube.keys.get().map(|keys| &**keys);
            let authorities = kube.options.authorities.get();
            bootstrap::create_until_done(
                kube.client(),
                &kube.options,
                keys,
                &kube.shared,
                &kube.shutdown,
            )
            .await;
            join(
                bootstrap::keep(kube.client(), &kube.options, keys, authorities, &kube.shutdown),
                fairness::bootstrap::keep(kube.client(), &kube.shutdown),
            )
            .await;
        });
        let kube = self.clone();
        spawn_local(async move { kube.reader.cache.encodings.run_sweeps(&kube.shutdown).await });
        let kube = self.clone();
        spawn_local(async move {
            select(pin!(kube.reader.cache.segments.run_sweeps()), pin!(kube.shutdown.requested()))
                .await;
        });
        let kube = self.clone();
        spawn_local(async move {
            let _in_time = kube.wait_for_bootstrap().await;
            select(pin!(kube.reader.keep_imported_converted()), pin!(kube.shutdown.requested()))
                .await;
        });
        let storage = self.reader.storage.clone();
        let shutdown = self.shutdown.clone();
        spawn_local(async move {
            if let Some(versions) = storage.versions() {
                versions.maintain(&*storage, &shutdown).await;
            }
        });
        let kube = self.clone();
        spawn_local(async move {
            let server = kube.reader.random.uuid();
            let exchanging = claims::exchange(&kube.reader.storage, &server);
            select(pin!(exchanging), pin!(kube.shutdown.requested())).await;
        });
        let kube = self.clone();
        spawn_local(async move {
            allocator::repair::run(&kube.registry.allocator, kube.client(), &kube.shutdown).await
        });
        let kube = self.clone();
        let (announcing, deregistration) = detached::detach(async move {
            let address = kube.options.advertise_address;
            if !kube.options.leaves_endpoints {
                endpoint_reconciler::run(kube.client(), address, kube.shutdown.draining()).await;
            }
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
        if let Some(interval) = self.options.serving.history {
            spawn_local(async move {
                compaction::run(&*kube.reader.storage, &kube.shutdown, interval).await;
            });
        }
    }

    /// Starts the built-in controllers. With the embedded store, any one core can run them.
    pub fn start_controllers(self: &Rc<Self>) {
        if !self.options.controllers.is_empty() {
            let kube = self.clone();
            spawn_local(async move {
                // Startup is busy, and controllers have nothing to do yet.
                let _in_time = kube.wait_for_bootstrap().await;
                // The first sync takes milliseconds. Let the tasks that wait for bootstrap run
                // first.
                timer::sleep(2 * STARTUP_POLL).await;
                // In a large cluster it takes seconds, so the index for the returning nodes comes first.
                kube.prepare_for_nodes().await;
                let run = || async {
                    // They must not overlook custom objects.
                    while !startup::knows_all_resources(&kube) && !kube.shutdown.is_requested() {
                        timer::sleep(STARTUP_POLL).await;
                    }
                    kube.run_controllers().await;
                };
                kube.while_leading(run).await;
            });
        }
    }

    /// Returns when the authorities have changed, so that the next run publishes the new ones everywhere.
    async fn run_controllers(&self) {
        let authorities = self.options.authorities.get();
        let options = ControllerOptions {
            selected: self.options.controllers,
            root_certificate: authorities.root_certificate.clone(),
            signer: authorities.signer.clone(),
            server_names: authorities.server_names.clone(),
            authentication: Some(self.options.authentication.clone()),
        };
        let store = self.store.clone();
        let dependencies = controllers::manager::Dependencies {
            client: self.registry.clone(),
            network: self.reader.clone(),
            authorization: self.authorization.clone(),
            allocator: self.registry.allocator.clone(),
            remotes: self.shared.aggregated.clone(),
            audit_log: self.own_audit_log(),
            member_names: Rc::new(move || Box::pin(member_names(store.clone()))),
        };
        let running =
            controllers::manager::run_all(dependencies, &options, self.keys.get(), &self.shutdown);
        let is_replaced = || !self.options.authorities.are(&authorities);
        select(pin!(running), pin!(controllers::until(&self.shutdown, is_replaced))).await;
    }

    fn own_audit_log(&self) -> Option<Rc<dyn AuditLog>> {
        let auditor = self.options.audit.clone()?;
        Some(Rc::new(OwnRequests { auditor, reader: self.reader.clone() }))
    }

    fn start_manifests(self: &Rc<Self>) {
        let Some(directory) = self.options.manifests_dir.clone() else { return };
        let mut manifests = Manifests::new(
            directory,
            self.registry.clone(),
            self.reader.clone(),
            self.own_audit_log(),
        );
        let kube = self.clone();
        let applying = async move {
            let can_write = |kube: &Kube| kube.is_bootstrapped() && startup::is_synced(kube);
            while !startup::wait(&kube, STARTUP_WAIT, can_write).await {
                timer::sleep(STARTUP_POLL).await;
            }
            timer::wait_timeout(MANIFESTS_WAIT, manifests.seed()).await;
            kube.shared.seeded.store(true, Ordering::Release);
            manifests.follow(mainstay_status::set_unapplied_manifests).await;
        };
        let shutdown = self.shutdown.clone();
        spawn_local(async move {
            shutdown.unless_requested(Box::pin(applying)).await;
        });
    }

    /// Runs `work` while this server is the leader of its cluster, or of the servers that share an
    /// external etcd.
    async fn while_leading<F: Future<Output = ()>>(&self, work: impl Fn() -> F) {
        let leads = || match &self.store {
            Some(store) => store.is_leader() && self.shared.member.serves(Service::Background),
            None => self.lead.is_held(),
        };
        controllers::while_leading(leads, &self.shutdown, work).await;
    }

    /// The address by which pods reach the server, which the flags need not imply.
    pub async fn service_address(&self) -> Option<std::net::IpAddr> {
        bootstrap::service_address(self.client()).await
    }

    /// Waits for the bootstrap objects or for shutdown. Returns false on timeout.
    pub async fn wait_for_bootstrap(&self) -> bool {
        self.is_bootstrapped_within(STARTUP_WAIT).await
    }

    /// Call it after [`wait_for_bootstrap`](Self::wait_for_bootstrap) has succeeded.
    pub async fn wait_for_manifests(&self) {
        startup::wait(self, STARTUP_WAIT + MANIFESTS_WAIT, Kube::is_seeded).await;
    }

    /// Like [`wait_for_bootstrap`](Self::wait_for_bootstrap), with the caller's timeout.
    pub(crate) async fn is_bootstrapped_within(&self, timeout: Duration) -> bool {
        startup::wait(self, timeout, Kube::is_bootstrapped).await || self.shutdown.is_requested()
    }
}

/// The names of the members, the hosts of their URLs, and the `--tls-san` of each.
async fn member_names(store: Option<Store>) -> Result<Vec<String>, ApiError> {
    let Some(store) = store.filter(Store::is_clustered) else { return Ok(Vec::new()) };
    let host = |url: &String| {
        Some(url.parse::<http::Uri>().ok()?.host()?.trim_matches(['[', ']']).to_owned())
    };
    let failed = |error: StoreError| ApiError::internal(error.to_string());
    let members = store.members(false).await.map_err(failed)?;
    let urls = members.iter().flat_map(|member| member.peer_urls.iter().chain(&member.client_urls));
    let mut names = Vec::from_iter(urls.filter_map(host));
    names.extend(members.iter().map(|member| member.name.clone()));
    for mut record in recorded::of_members(&store).await.map_err(failed)? {
        let lists = record.flags.remove("tls-san").unwrap_or_default();
        names.extend(lists.iter().flat_map(|list| list.split(',')).map(|it| it.trim().to_owned()));
    }
    Ok(names)
}
