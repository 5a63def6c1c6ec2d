//! What runs on each core that serves clients. The engine's serial core is not among these, and is not
//! counted in their numbers.
//!
//! The etcd listeners open at once, and the member's state decides what they serve. Core 0
//! checks and prepares the member. When it serves clients, each core opens the Kubernetes API.

use std::cell::LazyCell;
use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::{Either, FutureExt as _, LocalBoxFuture, join, join_all, ready, select};
use mainstay_engine::driver::Core;
use mainstay_etcd::archiver::Archiver;
use mainstay_etcd::{EtcdServer, backup, metrics};
use mainstay_flags::config::Serves;
use mainstay_kube::Kube;
use mainstay_kube_base::storage::embedded::Embedded;
use mainstay_kube_base::storage::encryption::check_coverage;
use mainstay_net::listen_url::ListenAddress;
use mainstay_net::serving::{Event, Service, State};
use mainstay_net::tls::Acceptor;
use mainstay_net::{Server, grpc, listener};
use mainstay_runtime::net::Listener;
use mainstay_runtime::signal::Shutdown;

use super::banner::Banner;
use super::core_config::CoreConfig;
use super::join::{become_voter, votes};
use super::kubernetes::KubePort;
use super::ports::{self, Endpoint, EtcdPort};
use super::release::{self, Local};
use super::{background, cluster, corruption, early_probes, hold, notify, telemetry};

/// A listener that serves until shutdown.
type Listening = LocalBoxFuture<'static, ()>;

/// Starts the listeners on one core and serves until shutdown.
pub(super) async fn open(core: Core, config: CoreConfig) {
    let core = &core;
    let config = &config;
    mainstay_runtime::spawn_local(mainstay_runtime::memory::release::follow_requests());
    config.options.alarms.load(&core.store).await;
    if core.number == 0 {
        background::start_local(core, config);
    }
    let Some(listeners) = etcd_listeners(core, config, config.plan.first_ports()) else { return };
    let announcement = LazyCell::new(|| {
        let banner = config.plan.prepared().map_or("", |prepared| &prepared.banner);
        let started = || config.plan.started(&core.shutdown);
        config.banner.core_is_ready(&core.shutdown, core.cores, banner, started);
    });
    let announce = || *LazyCell::force(&announcement);
    let rest = async {
        let starting = pin!(start(core, config));
        let waiting = pin!(announce_without_quorum(core, config, announce));
        if select(starting, waiting).await.factor_first().0 {
            Box::pin(serve_when_started(core, config, announce)).await
        } else {
            None
        }
    };
    let (_, archiver) = join(join_all(listeners), rest).await;
    if let Some(tracer) = config.member().etcd.tracer.as_ref().filter(|_| core.number == 0) {
        tracer.flush().await;
    }
    if let Some(archiver) = archiver {
        archiver.finish().await;
    }
}

/// Waits until the member serves clients. Returns false if it stops instead.
async fn start(core: &Core, config: &CoreConfig) -> bool {
    if core.number == 0 {
        let preparing = core.shutdown.unless_requested(prepare(core, config)).map(|prepared| {
            if let Some(Err(failure)) = prepared {
                config.banner.fail(&core.shutdown, failure);
            }
        });
        let probes = async {
            if let Some(port) = config.plan.prepared().and_then(|made| made.kubernetes.as_ref()) {
                early_probes::serve(port, &config.serving).await;
            }
        };
        Box::pin(join(preparing, probes)).await;
    }
    config.serving.wait_for(Service::Clients).await
}

/// Core 0's part of the start: the states `Starting` and `Preparing`.
async fn prepare(core: &Core, config: &CoreConfig) -> Result<(), String> {
    let store = &core.store;
    let serving = &config.serving;
    corruption::check_initially(&config.member().corruption, core).await?;
    serving.apply(Event::Checked);
    if !serving.wait_for(Service::Preparation).await {
        return Ok(());
    }
    backup::settle_forced(store).await;
    let settled = config.plan.settle_keys(store, serving, &core.shutdown).await;
    settled.map_err(|error| error.to_string())?;
    let port = config.plan.prepared().and_then(|prepared| prepared.kubernetes.clone());
    if let Some((port, kubernetes)) = port.zip(config.member().kubernetes.as_ref()) {
        let storage = Rc::new(Embedded::new(store.clone()));
        let local = Local { store, serving };
        check_coverage(&*storage, kubernetes.encryption.as_ref()).await?;
        let start =
            release::Start { config: kubernetes, port, storage, local: Some(local), records: true };
        let applying = config.release.apply(start, &core.shutdown, &config.banner);
        if applying.await.is_none() {
            return Ok(());
        }
    }
    serving.apply(Event::Prepared);
    Ok(())
}

/// Announces a member that cannot serve for lack of a quorum, because whoever starts the members one
/// after another must be able to go on. Never returns.
async fn announce_without_quorum(core: &Core, config: &CoreConfig, announce: impl Fn()) -> bool {
    let is_waiting = |state| state == State::WaitingForQuorum;
    while is_waiting(config.serving.until(is_waiting).await) {
        if !is_to_vote(config) || votes(&core.store).await {
            match config.plan.prepared() {
                Some(_) => announce(),
                // The banner names files that the member gets only from its cluster.
                None if core.number == 0 && !config.shares_process => notify::notify(notify::READY),
                None => {}
            }
        }
        config.serving.until(|state| !is_waiting(state)).await;
    }
    std::future::pending().await
}

/// Whether the member has joined with a token, and asks for its own promotion.
fn is_to_vote(config: &CoreConfig) -> bool {
    config.member().join.as_ref().is_some_and(|join| join.through.is_some() && !join.as_replica)
}

/// Opens the listeners that need a prepared member, announces readiness, and serves them until shutdown.
/// Returns core 0's archiver, which has to outlast all listeners.
async fn serve_when_started(
    core: &Core,
    config: &CoreConfig,
    announce: impl Fn(),
) -> Option<Archiver> {
    let prepared = config.plan.prepared().expect("a member that serves is prepared");
    let mut listeners = etcd_listeners(core, config, &prepared.late_ports)?;
    let port = config.release.chosen();
    let release = port.as_ref().map(|port| port.options.api.features.gates.release());
    let mut kube = None;
    if let Some(port) = port {
        let (api, listener) = kubernetes_listener(core, config, port)?;
        listeners.push(listener);
        kube = Some(api);
    }
    if core.number != 0 {
        announce();
        mainstay_runtime::watchdog::start();
        join_all(listeners).await;
        return None;
    }
    if let Some(port) = config.join_port.clone() {
        let listener = listen(&core.shutdown, &config.banner, &port.endpoint)?;
        listeners.push(port.serve(core, listener, release, config.serving.clone()));
    }
    let archiver = background::start_backups(core, config);
    background::start_renewals(config, kube.clone());
    let ready = async {
        if config.options.election.is_some() {
            cluster::publish(core, config).await;
        }
        if let Some(kube) = &kube {
            wait_for_bootstrap(kube).await;
        }
        if is_to_vote(config) {
            become_voter(&core.store, &config.serving, &core.shutdown).await;
        }
        announce();
        mainstay_runtime::watchdog::start();
    };
    join(join(background::start_maintenance(core, config), ready), join_all(listeners)).await;
    if let Some(kube) = kube {
        kube.finish().await;
    }
    archiver
}

/// Returns `None` if a port cannot be opened.
fn etcd_listeners(core: &Core, config: &CoreConfig, ports: &[EtcdPort]) -> Option<Vec<Listening>> {
    ports.iter().map(|port| etcd_listener(core, config, port.clone())).collect()
}

fn etcd_listener(core: &Core, config: &CoreConfig, port: EtcdPort) -> Option<Listening> {
    let listener = listen(&core.shutdown, &config.banner, &port.endpoint)?;
    let etcd = EtcdServer::new(
        core.store.clone(),
        config.options.clone(),
        port.access,
        core.shutdown.clone(),
        config.serving.clone(),
        core.number,
    );
    etcd.set_election_timeout(Duration::from_millis(config.member().cluster.options.election_ms));
    if let Some(condition) = &config.plan.keys_condition {
        etcd.require_for_readiness(condition.clone());
    }
    let tracer = config.member().etcd.tracer.clone();
    let serve = listener::serve(
        Server::new(core.shutdown.clone(), port.bounds).holding_connections(config.serving.clone()),
        listener,
        port.limiter,
        port.tls.map(Acceptor::new),
        move |request, connection| {
            let request = Box::new(request);
            hold::if_requested(&request);
            let etcd = etcd.clone();
            let refused = ports::refuse(port.serves, &request);
            let tracer = tracer.as_ref().filter(|_| grpc::is_grpc(request.headers())).cloned();
            // The future is moved several times, so the rare cases must not enlarge it.
            Either::Right(match (refused, tracer) {
                (Some(response), _) => ready(response).boxed_local(),
                _ if port.serves == Serves::Monitoring => etcd.monitor(*request).boxed_local(),
                (None, Some(tracer)) => {
                    telemetry::etcd_call(tracer, etcd, *request, connection).boxed_local()
                }
                (None, None) => return Either::Left(etcd.handle(request, connection)),
            })
        },
    );
    Some(serve.boxed_local())
}

/// Builds this core's Kubernetes API and starts its tasks. Returns `None` if the port cannot be opened.
fn kubernetes_listener(
    core: &Core,
    config: &CoreConfig,
    mut port: KubePort,
) -> Option<(Rc<Kube>, Listening)> {
    let endpoint = Endpoint::new(ListenAddress::Tcp(port.address), 0);
    let listener = listen(&core.shutdown, &config.banner, &endpoint)?;
    port.shared.member = config.serving.clone();
    let kube = Kube::new(
        Rc::new(Embedded::new(core.store.clone())),
        Some(core.store.clone()),
        core.shutdown.clone(),
        port.options,
        port.shared,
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
    let serve = listener::serve_boxed(
        port.http.server(&kube, core.cores),
        listener,
        port.limiter,
        Some(port.tls),
        kube.clone().handler(),
    );
    let api = kube.clone();
    let serve = async move {
        api.prepare_for_nodes().await;
        serve.await;
    };
    Some((kube, serve.boxed_local()))
}

/// Delays the ready message until `/livez` passes. If the system objects cannot be created (on a
/// full disk, for example), the server starts anyway.
pub(super) async fn wait_for_bootstrap(kube: &Kube) {
    if kube.wait_for_bootstrap().await {
        kube.wait_for_manifests().await;
    } else {
        tracing::warn!(
            "the system objects have not been created yet; /livez and /readyz fail until they are"
        );
    }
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
            banner.fail(shutdown, error.to_string());
            None
        }
    }
}
