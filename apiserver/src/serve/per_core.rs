//! What runs on each core that serves clients: the listeners and, on some, the background tasks.
//! The engine's serial core is not among these, and is not counted in their numbers.

use std::cell::LazyCell;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{Either, FutureExt as _, LocalBoxFuture, join, join_all, ready};
use http::{Request, Response};
use mainstay_engine::runtime::net::Listener;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::{self, Core};
use mainstay_etcd::archive::Archiver;
use mainstay_etcd::auto_compaction::Retention;
use mainstay_etcd::backup::Backups;
use mainstay_etcd::{EtcdServer, EtcdServerOptions, auto_compaction, metrics};
use mainstay_join::recorded::Record;
use mainstay_kube::Kube;
use mainstay_kube::storage::embedded::Embedded;
use mainstay_net::listen_url::ListenAddress;
use mainstay_net::tls::Acceptor;
use mainstay_net::trace::Tracer;
use mainstay_net::{
    Bounds, BoxedBody, ConnectionInfo, RequestBody, Server, grpc, in_a_box, listener,
};

use super::banner::Banner;
use super::join::port::JoinPort;
use super::join::{become_voter, votes};
use super::plan::Plan;
use super::ports::{Endpoint, KubePort, Serves};
use super::release::ReleaseChoice;
use super::{catch_up, closed_listener, cluster, corruption, credentials, hold, memory, telemetry};

/// What every core needs to start its listeners.
#[derive(Clone)]
pub(super) struct CoreConfig {
    pub(super) plan: Arc<Plan>,
    /// Whether the member's own data may decide without a quorum; see [`catch_up`].
    pub(super) has_own_data: bool,
    pub(super) release: Option<Arc<ReleaseChoice>>,
    pub(super) join_port: Option<JoinPort>,
    pub(super) retention: Option<Retention>,
    pub(super) backups: Option<Backups>,
    /// What a rebuild from a backup needs, for a member of a cluster with tokens.
    pub(super) recorded_settings: Option<Record>,
    /// Of the etcd API.
    pub(super) tracer: Option<Arc<Tracer>>,
    pub(super) corruption: corruption::Checks,
    pub(super) kubernetes_bounds: Bounds,
    pub(super) options: EtcdServerOptions,
    /// The server is a `TestServer`.
    pub(super) shares_process: bool,
    pub(super) banner: Arc<Banner>,
}

/// Starts the listeners on one core and serves until shutdown.
pub(super) async fn open(core: Core, config: CoreConfig) {
    let mut serving = Vec::new();
    config.options.alarms.load(&core.store).await;
    if !config.corruption.start(&core, &config.options.alarms, &config.banner).await {
        return;
    }
    if core.number == 0 {
        start_etcd_background(&core, &config);
        mainstay_etcd::backup::settle_forced(&core.store).await;
        runtime::spawn_local(mainstay_etcd::backup::follow_history(core.store.clone()));
    }
    let Some(made) = config.plan.prepared(&core, config.has_own_data, &config.banner).await else {
        return;
    };
    // A backup may include the keys, which a new member has only now.
    let archiver = if core.number == 0 { start_backups(&core, &config) } else { None };
    for port in made.etcd {
        let Some(listener) = listen(&core.shutdown, &config.banner, &port.endpoint) else { return };
        let etcd = EtcdServer::on_core(
            core.store.clone(),
            config.options.clone(),
            port.access,
            core.shutdown.clone(),
            core.number,
        );
        etcd.set_election_timeout(Duration::from_millis(
            config.plan.flags.cluster.election_timeout,
        ));
        if let Some(condition) = &config.plan.keys_condition {
            etcd.require_for_readiness(condition.clone());
        }
        let tracer = config.tracer.clone();
        let flags = &config.plan.flags;
        let bounds = match port.tls.is_some() && port.serves != Serves::Grpc {
            true => flags.bounds.of_shared_etcd(flags.etcd.access.given),
            false => flags.bounds.of_etcd(),
        };
        let serve = listener::serve(
            Server::new(core.shutdown.clone(), bounds),
            listener,
            port.limiter,
            port.tls.map(Acceptor::new),
            move |request, connection| {
                let request = Box::new(request);
                hold::if_requested(&request);
                let (etcd, refused) = (etcd.clone(), port.serves.refuse(&request));
                let tracer = tracer.as_ref().filter(|_| grpc::is_grpc(request.headers())).cloned();
                // The future is moved several times, so the rare cases must not enlarge it.
                Either::Right(match (refused, tracer) {
                    (Some(response), _) => ready(response).boxed_local(),
                    _ if port.serves == Serves::Monitoring => etcd.monitor(*request).boxed_local(),
                    (None, Some(tracer)) => {
                        telemetry::etcd_call(tracer, etcd, *request, connection).boxed_local()
                    }
                    (None, None) => {
                        return Either::Left(etcd.handle_boxed(request, connection));
                    }
                })
            },
        );
        serving.push(Box::pin(serve) as Pin<Box<dyn Future<Output = ()>>>);
    }
    join(finish_startup(&core, &config, made.kubernetes, &made.banner), join_all(serving)).await;
    if let Some(tracer) = config.tracer.as_ref().filter(|_| core.number == 0) {
        tracer.flush().await;
    }
    if let Some(archiver) = archiver {
        archiver.finish().await;
    }
}

/// Reports readiness, and serves the Kubernetes API if there is one. That may have to wait for a quorum,
/// so the etcd API runs beside it.
async fn finish_startup(core: &Core, config: &CoreConfig, port: Option<KubePort>, banner: &str) {
    let (mut serving, mut bootstrapping, mut served_release) = (Vec::new(), None, None);
    let joining = &config.plan.flags.join;
    let is_to_vote = core.number == 0 && joining.join.is_some() && !joining.join_as_replica;
    let announcement = LazyCell::new(|| {
        let started = || config.plan.started(&core.shutdown);
        config.banner.core_is_ready(&core.shutdown, core.cores, banner, started);
    });
    if let Some((port, release)) = port.zip(config.release.as_ref()) {
        let position = Endpoint::new(ListenAddress::Tcp(port.address), 0);
        let Some(listener) = listen(&core.shutdown, &config.banner, &position) else { return };
        let (storage, store) = (Rc::new(Embedded::new(core.store.clone())), core.store.clone());
        let mut choosing = pin!(release.apply(
            port,
            storage.clone(),
            Some(&core.store),
            core.number == 0,
            &core.shutdown,
            &config.banner
        ));
        let chosen = match runtime::timer::timeout(cluster::READY_TIMEOUT, &mut choosing).await {
            Some(chosen) => chosen,
            None => {
                if core.number == 0 {
                    tracing::warn!("the Kubernetes API waits for a quorum, to learn its release");
                }
                // Whoever starts the members one after another must be able to go on.
                if !is_to_vote || votes(&core.store).await {
                    LazyCell::force(&announcement);
                }
                choosing.await
            }
        };
        let Some(port) = chosen else { return };
        served_release = Some(port.api.features.gates.release());
        let kube = Kube::with_api(
            storage,
            Some(store),
            core.shutdown.clone(),
            port.options,
            port.api,
            port.deployment,
        );
        mainstay_kube::metrics::set_store_page(metrics::render);
        if let Some(election_timeout) = config.options.election {
            kube.require_leader(election_timeout);
        }
        if let Some(condition) = &config.plan.keys_condition {
            kube.require_keys(condition.clone());
        }
        kube.start_informers(core.number == 0);
        kube.share_writes(core.number, core.cores);
        if core.number == 0 {
            kube.start_system_tasks();
        }
        // Core 0 has the other background tasks, so the controllers run on another core if there is one.
        if core.number == core.cores - 1 {
            kube.start_controllers();
        }
        bootstrapping = Some(kube.clone()).filter(|_| core.number == 0);
        let serve = listener::serve(
            port.stop.server(&kube, config.kubernetes_bounds, core.cores),
            listener,
            port.limiter,
            Some(port.tls),
            kubernetes_handler(kube.clone()),
        );
        let serve = async move {
            kube.prepare_for_nodes().await;
            serve.await;
        };
        serving.push(serve.boxed_local());
    }
    if let Some(port) = config.join_port.clone().filter(|_| core.number == 0) {
        let Some(listener) = listen(&core.shutdown, &config.banner, &port.endpoint) else { return };
        serving.push(port.serve(core, listener, served_release).boxed_local());
    }
    if core.number == 0 {
        start_shared_background(config, bootstrapping.clone());
    }
    let kube = bootstrapping.clone();
    let ready = async {
        if core.number == 0 && config.options.election.is_some() {
            cluster::wait_until_ready(&core.store, &core.shutdown).await;
        }
        if let Some(kube) = bootstrapping {
            wait_for_bootstrap(&kube).await;
        }
        if is_to_vote {
            become_voter(&core.store, &core.shutdown).await;
        }
        LazyCell::force(&announcement);
        runtime::watchdog::start();
    };
    join(ready, join_all(serving)).await;
    if let Some(kube) = kube {
        kube.finish().await;
    }
}

/// Delays the ready message until `/livez` passes. If the system objects cannot be created (on a
/// full disk, for example), the server starts anyway.
pub(super) async fn wait_for_bootstrap(kube: &Kube) {
    if !kube.wait_for_bootstrap().await {
        tracing::warn!(
            "the system objects have not been created yet; /livez and /readyz fail until they are"
        );
    }
}

/// Background tasks that core 0 runs for all listeners.
fn start_shared_background(config: &CoreConfig, kube: Option<std::rc::Rc<Kube>>) {
    let files = credentials::monitored(&config.plan.flags, config.plan.kubernetes.as_ref());
    runtime::spawn_local(credentials::maintain(
        config.plan.started,
        config.plan.pki.clone(),
        files,
        kube,
    ));
    if let Some(directory) = closed_listener::in_use(&config.plan.flags) {
        runtime::spawn_local(closed_listener::renew(directory, config.plan.clone()));
    }
}

/// Background tasks that core 0 runs for the etcd API.
fn start_etcd_background(core: &Core, config: &CoreConfig) {
    memory::start(
        Some((core.store.clone(), config.plan.flags.storage.quota_backend_bytes)),
        config.shares_process,
    );
    let (store, shutdown) = (core.store.clone(), core.shutdown.clone());
    let alarms = config.options.alarms.clone();
    runtime::spawn_local(async move { alarms.watch_quota(&store, &shutdown).await });
    if config.options.election.is_some() {
        let (name, client_urls) = (config.options.name.clone(), config.options.client_urls.clone());
        let (store, shutdown) = (core.store.clone(), core.shutdown.clone());
        // With etcd's flags, only `etcdctl member update` changes these.
        let peer_urls =
            config.plan.flags.join.is_enabled().then(|| config.options.peer_urls.clone());
        runtime::spawn_local(cluster::publish(store, name, client_urls, peer_urls, shutdown));
        let (store, shutdown) = (core.store.clone(), core.shutdown.clone());
        let alarms = config.options.alarms.clone();
        runtime::spawn_local(async move { alarms.sync(&store, &shutdown).await });
    }
    let (store, shutdown, plan) = (core.store.clone(), core.shutdown.clone(), config.plan.clone());
    runtime::spawn_local(async move {
        shutdown.unless_requested(catch_up::finish(&store, &plan.flags.data_dir)).await;
    });
    if let Some(tracer) = config.tracer.clone() {
        runtime::spawn_local(tracer.run());
    }
    if let Some(retention) = config.retention {
        let (store, shutdown) = (core.store.clone(), core.shutdown.clone());
        runtime::spawn_local(async move {
            auto_compaction::run(retention, &store, &shutdown).await;
        });
    }
}

/// One type for `serve` and `apiserver`, so that the listener and its protocols are compiled once for both.
pub(super) fn kubernetes_handler(
    kube: Rc<Kube>,
) -> impl Fn(Request<RequestBody>, Rc<ConnectionInfo>) -> LocalBoxFuture<'static, Response<BoxedBody>>
+ Clone {
    move |request, connection| in_a_box(|| kube.clone().handle(request, connection))
}

/// Records the settings, and starts scheduled backups and their WAL archive on core 0, as far as the
/// flags ask for them.
fn start_backups(core: &Core, config: &CoreConfig) -> Option<Archiver> {
    let (backups, settings, flags) =
        (config.backups.clone(), config.recorded_settings.clone(), &config.plan.flags);
    let (store, shutdown) = (core.store.clone(), core.shutdown.clone());
    let archiver = backups.as_ref().filter(|_| flags.archive.backup_archive).map(|backups| {
        let store_dirs = flags.storage.wal_dir.iter().chain([&flags.data_dir]).cloned().collect();
        Archiver::start(store.clone(), backups.location.clone(), store_dirs)
    });
    let (link, options) = (archiver.as_ref().map(Archiver::link), config.options.clone());
    runtime::spawn_local(async move {
        if let Some(settings) = &settings {
            super::join::settings::record(&store, &settings.encode()).await;
            runtime::spawn_local(super::join::settings::follow_members(
                store.clone(),
                settings.encode(),
            ));
        }
        if let Some(backups) = backups {
            // Members that differ only in flags that are not restored share their backups.
            let settings =
                settings.map(|it| Record { flags: it.flags, ..Record::default() }.encode());
            let backups = Backups { settings: settings.unwrap_or_default(), ..backups };
            backups.run(link.as_ref(), &store, &options, &shutdown).await;
        }
    });
    archiver
}

/// Listens on this core. A failure shuts down all cores.
pub(super) fn listen(
    shutdown: &Shutdown,
    banner: &Banner,
    position: &Endpoint,
) -> Option<Listener> {
    match position.listen() {
        Ok(listener) => Some(listener),
        Err(error) => {
            // Another core may already have recorded the same failure.
            let _first = banner.failure.set(error.to_string());
            shutdown.request();
            None
        }
    }
}
