//! Startup: certificates, the store, and the listeners on every core.

mod access;
mod cluster;
mod credentials;
mod notify;
mod outbound;
mod plan;
mod ports;
mod remote;
mod requests;

use std::io::Write as _;
use std::net::SocketAddr;
use std::panic::resume_unwind;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::Sender;
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::Duration;

use futures_util::future::{join, join_all};
use mainstay_engine::runtime::disk::wal_dir;
use mainstay_engine::runtime::net::Listener;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::{self, Core, Opened, Options, Recovered, Settings, StartError};
use mainstay_etcd::alarm::Alarms;
use mainstay_etcd::auto_compaction::Retention;
use mainstay_etcd::backup::Schedule;
use mainstay_etcd::{AuthOptions, EtcdServer, EtcdServerOptions, auto_compaction, metrics};
use mainstay_kube::controllers::names::{Controller, Selected};
use mainstay_kube::controllers::{ControllerOptions, names};
use mainstay_kube::options::RegistryOptions;
use mainstay_kube::{Kube, KubeOptions, admission, authn};
use mainstay_machinery::gates::Gates;
use mainstay_machinery::schema::{RuntimeConfig, Schema};
use mainstay_net::listen_url::{ListenAddress, ListenUrl};
use mainstay_net::listener::{ConnectionLimiter, PortError};
use mainstay_net::peers::PeerNetworkError;
use mainstay_net::pki::{Pki, PkiError};
use mainstay_net::tls::{Acceptor, TlsError};
use mainstay_net::{Bounds, Server, held, listener, log, open_files};
use mainstay_resources::address_range::{AddressRangeError, ServiceRanges};
use mainstay_resources::validation::security::refuse_privileged;
use plan::Plan;
use ports::{Endpoint, KubePort, Serves};
pub use remote::apiserver;

use crate::cli::{EtcdFlags, ServeFlags, StoreFlags};

/// Why the server could not start.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    #[error("{0}")]
    Port(#[from] PortError),
    #[error("{0}")]
    Pki(#[from] PkiError),
    #[error("{0}")]
    Tls(#[from] TlsError),
    #[error("data directory {data_dir}: {error}", data_dir = data_dir.display())]
    Store { data_dir: PathBuf, error: StartError },
    #[error("--auto-compaction-retention: {0}")]
    Retention(String),
    #[error("--service-cluster-ip-range: {0}")]
    ServiceRange(#[from] AddressRangeError),
    #[error("{0}")]
    Access(String),
    #[error("--auth-token: {0}")]
    AuthToken(String),
    #[error("{0}")]
    Cluster(String),
    #[error("{0}")]
    PeerNetwork(PeerNetworkError),
    #[error("{0}")]
    Admission(String),
    #[error("--feature-gates: {0}")]
    FeatureGates(String),
    #[error("--runtime-config: {0}")]
    RuntimeConfig(String),
    #[error("{0}")]
    Controllers(String),
    #[error("{0}")]
    Flag(String),
    #[error("{0}")]
    Door(String),
}

/// What every core needs to start its listeners.
#[derive(Clone)]
struct CoreConfig {
    plan: Arc<Plan>,
    retention: Option<Retention>,
    backups: Option<Schedule>,
    etcd_bounds: Bounds,
    kubernetes_bounds: Bounds,
    options: EtcdServerOptions,
    banner: Arc<Banner>,
}

/// `mainstay store`: the etcd API only.
pub fn store(flags: &StoreFlags) -> Result<(), ServeError> {
    run(flags, None, None)
}

/// `mainstay serve`: the etcd and Kubernetes APIs.
pub fn serve(flags: &ServeFlags) -> Result<(), ServeError> {
    serve_with(flags, None)
}

/// [`serve`], reporting readiness to `on_ready` instead of standard output and systemd.
pub(crate) fn serve_with(
    flags: &ServeFlags,
    on_ready: Option<Sender<Started>>,
) -> Result<(), ServeError> {
    let address = SocketAddr::new(flags.bind_address, flags.secure_port);
    let address = ports::check_free(&ListenAddress::Tcp(address))?;
    let mut flags = flags.clone();
    if let ListenAddress::Tcp(address) = address {
        flags.secure_port = address.port();
    }
    run(&flags.store, Some(&flags), on_ready)
}

/// A server that is ready.
pub(crate) struct Started {
    pub(crate) etcd_url: String,
    pub(crate) kubernetes_url: String,
    pub(crate) shutdown: Shutdown,
}

fn run(
    flags: &StoreFlags,
    kubernetes: Option<&ServeFlags>,
    on_ready: Option<Sender<Started>>,
) -> Result<(), ServeError> {
    match on_ready {
        // A program that embeds the server chooses its own subscriber.
        Some(_) => log::set_level(flags.log_level),
        None => start_log(flags)?,
    }
    log_notices(flags);
    let kubernetes = kubernetes.map(credentials::complete).transpose()?;
    let kubernetes = kubernetes.as_ref();
    open_files::raise_limit();
    held::set_budget(flags.bounds.held_bytes());
    flags.extensions().io.select()?;
    let flags = &StoreFlags {
        listen_client_urls: ports::reserve(&flags.listen_client_urls)?,
        listen_client_http_urls: ports::reserve(&flags.listen_client_http_urls)?,
        etcd: EtcdFlags {
            listen_metrics_urls: ports::reserve(&flags.etcd.listen_metrics_urls)?,
            ..flags.etcd.clone()
        },
        ..flags.clone()
    };
    flags.cluster.check().map_err(ServeError::Cluster)?;
    let retention = flags.etcd.retention().map_err(ServeError::Retention)?;
    let backups = flags.extensions().backup.schedule(&flags.data_dir);
    backups
        .iter()
        .try_for_each(Schedule::prepare)
        .map_err(|error| ServeError::Flag(format!("--backup-dir: cannot write there: {error}")))?;
    for (name, reason) in flags.etcd.without_effect.reasons() {
        tracing::warn!("--{name} has no effect: {reason}");
    }
    warn_about_plaintext_listeners(flags);
    if kubernetes.is_some() && !flags.extensions().access.default_listener.0 {
        warn_about_exposed_objects(flags);
    }
    let options = Options {
        data_dir: flags.data_dir.clone(),
        cores: flags.cores,
        // The etcd API checks the quota first and raises the alarm. The store enforces it for all
        // writers.
        settings: Settings {
            quota_bytes: flags.etcd.quota().bytes(),
            durability: flags.durability.clone(),
            ..Settings::default()
        },
    };
    let failed = |error| ServeError::Store { data_dir: flags.data_dir.clone(), error };
    if let Some(directory) = &flags.extensions().wal_dir {
        wal_dir::link(&flags.data_dir, directory).map_err(ServeError::Flag)?;
    }
    // Lock the data directory before touching the certificates, which may belong to a running
    // server.
    let opened = runtime::open(&options).map_err(failed)?;
    metrics::server().set_data_dir(&flags.data_dir);
    let cluster_config = cluster::cluster_config(flags, &opened)?;
    let server = etcd_options(flags, cluster_config.is_some())?;
    let opened = match cluster_config {
        Some(cluster_config) => opened.with_cluster(cluster_config),
        None => opened,
    };
    let plan = Plan::new(flags, kubernetes, credentials::needed(flags, kubernetes));
    if let Some(flags) = kubernetes {
        choose_api(flags)?;
    }
    let recovered = if server.election.is_none() && !opened.has_data().map_err(failed)? {
        first_start_standalone(opened, &plan, failed)?
    } else {
        // Cluster members share one CA, so a member without one fetches it from the others first.
        if server.election.is_none() || !plan.lacks_authority()? {
            plan.make()?;
        }
        let recovered = opened.recover().map_err(failed)?;
        crate::allocator::release_free_memory();
        recovered
    };
    let config = CoreConfig {
        plan: Arc::new(plan),
        options: server,
        banner: Arc::new(Banner { on_ready, ..Banner::default() }),
        retention,
        backups,
        etcd_bounds: flags.bounds.of_etcd(),
        kubernetes_bounds: flags.bounds.of_kubernetes(),
    };
    let banner = config.banner.clone();
    recovered.run(move |core| open(core, config.clone())).map_err(failed)?;
    match banner.failure.get() {
        Some(failure) => Err(ServeError::Door(failure.clone())),
        None => Ok(()),
    }
}

fn start_log(flags: &StoreFlags) -> Result<(), ServeError> {
    log::set_level(flags.extensions().log.level(flags.log_level));
    log::init(flags.extensions().log.log_format, &flags.extensions().log.log_outputs)
        .map_err(|error| ServeError::Flag(format!("--log-outputs: {error}")))
}

/// The first start creates the certificates and the log concurrently, since both wait for the disk.
/// Later starts are sequential, so that a bad flag is reported before a long replay.
fn first_start_standalone(
    opened: Opened,
    plan: &Plan,
    failed: impl Fn(StartError) -> ServeError,
) -> Result<Recovered, ServeError> {
    let (made, recovered) = thread::scope(|scope| {
        let making = scope.spawn(|| plan.make());
        let recovered = opened.recover();
        (making.join().unwrap_or_else(|panic| resume_unwind(panic)), recovered)
    });
    let recovered = recovered.map_err(&failed)?;
    match made {
        Ok(()) => Ok(recovered),
        Err(error) => recovered.abandon().map_err(failed).and(Err(error)),
    }
}

fn all_urls(flags: &StoreFlags) -> impl Iterator<Item = &ListenUrl> {
    clients(flags).chain(&flags.etcd.listen_metrics_urls)
}

/// The URLs that serve reads and writes.
fn clients(flags: &StoreFlags) -> impl Iterator<Item = &ListenUrl> {
    flags.listen_client_urls.iter().chain(&flags.listen_client_http_urls)
}

/// Warns when client certificates are required but some client URLs have no TLS.
fn warn_about_plaintext_listeners(flags: &StoreFlags) {
    let open: Vec<String> =
        clients(flags).filter(|url| !url.tls).map(ListenUrl::to_string).collect();
    if flags.tls.asks_for_certificates() && !open.is_empty() {
        tracing::warn!(
            "--client-cert-auth, --trusted-ca-file and their like have no effect on {}: anyone \
                 who reaches it may read and write everything; use https:// or unixs:// URLs",
            open.join(", ")
        );
    }
}

/// The etcd API bypasses the Kubernetes API's authentication and authorization.
fn warn_about_exposed_objects(flags: &StoreFlags) {
    for url in clients(flags).filter(|url| !url.tls && url.tcp().is_some()) {
        tracing::warn!(
            %url,
            "unless etcd authentication is enabled, anyone who reaches this URL can read and write \
             all Kubernetes objects; use https:// with --client-cert-auth, or unix://"
        );
    }
}

fn log_notices(flags: &StoreFlags) {
    for notice in flags.extensions().notices.iter().collect::<std::collections::BTreeSet<_>>() {
        tracing::warn!("{notice}");
    }
}

/// Applies the feature gates and `--runtime-config`, and starts loading the schema.
fn choose_api(flags: &ServeFlags) -> Result<(), ServeError> {
    let (gates, unknown) =
        Gates::parse(&flags.store.feature_gates).map_err(ServeError::FeatureGates)?;
    for name in unknown {
        tracing::warn!("--feature-gates: {name} changes nothing here");
    }
    gates.choose();
    Schema::choose(RuntimeConfig::parse(&flags.runtime_config).map_err(ServeError::RuntimeConfig)?);
    // Loads concurrently with log recovery. An earlier user blocks until it is done.
    let reading = thread::Builder::new().name("schema".to_owned());
    let _detached = reading.spawn(|| {
        let _read = Schema::builtin();
    });
    Ok(())
}

fn kube_port(flags: &ServeFlags, pki: Option<&Pki>) -> Result<KubePort, ServeError> {
    let address = SocketAddr::new(flags.bind_address, flags.secure_port);
    let advertise_address = match flags.advertise_address {
        Some(advertised) => SocketAddr::new(advertised, address.port()),
        None => reachable(address),
    };
    for (name, reason) in flags.kubernetes.without_effect.reasons() {
        tracing::warn!("--{name} has no effect: {reason}");
    }
    if !flags.kubernetes.allow_privileged {
        refuse_privileged();
    }
    outbound::check_egress(flags.aggregation.egress_selector_config_file.as_deref())?;
    let external_address = match &flags.kubernetes.external_hostname {
        Some(name) if credentials::without_port(name) != name => name.clone(),
        Some(name) if name.contains(':') => format!("[{name}]:{}", address.port()),
        Some(name) => format!("{name}:{}", address.port()),
        None => advertise_address.to_string(),
    };
    let authentication = access::authentication(flags, pki, &external_address)?;
    let authentication = Arc::new(authentication);
    let ranges = flags.service_cluster_ip_range.iter();
    let ranges: Vec<String> = ranges.map(ToString::to_string).collect();
    let options = KubeOptions {
        advertise_address,
        service_addresses: ServiceRanges::parse(&ranges.join(","))?,
        choices: RegistryOptions {
            node_ports: flags.kubernetes.service_node_port_range,
            event_seconds: i64::try_from(flags.kubernetes.event_ttl.as_secs()).unwrap_or(i64::MAX),
            own_node_port: Some(flags.kubernetes.kubernetes_service_node_port)
                .filter(|port| *port > 0),
        },
        told_to_others: access::told_to_others(flags, pki),
        kubelets: outbound::kubelets(&flags.kubelet, pki),
        controllers: controllers(flags, pki, &authentication)?,
        aggregation: outbound::aggregation(&flags.aggregation, pki),
        aggregated: Arc::default(),
        bootstrapped: Arc::default(),
        admission: Arc::new(
            admission::Settings::read(&flags.admission).map_err(ServeError::Admission)?,
        ),
        authentication,
        terms: requests::terms(flags)?,
        fairness: requests::fairness(&flags.requests),
        authorization: access::authorization(&flags.authorization)?,
        audit: requests::audit(&flags.audit)?,
        encryption: requests::encryption(&flags.encryption)?,
    };
    let gate = ConnectionLimiter::new(flags.store.bounds.max_connections);
    Ok(KubePort { address, gate, tls: ports::kubernetes_tls(flags, pki)?, options })
}

fn controllers(
    flags: &ServeFlags,
    pki: Option<&Pki>,
    authentication: &Arc<authn::Settings>,
) -> Result<ControllerOptions, ServeError> {
    let selected = Selected::read(&flags.controllers)
        .map_err(|reason| ServeError::Controllers(format!("--controllers: {reason}")))?;
    for name in names::unavailable(&flags.controllers) {
        tracing::warn!("--controllers: {name} is not part of this server");
    }
    let (root, signer) = (credentials::root(flags, pki)?, credentials::signer(flags, pki)?);
    if root.is_none() && selected.has(Controller::RootCertificate) {
        tracing::warn!(
            "kube-root-ca.crt is not published: the CA of --tls-cert-file is unknown; set \
             --root-ca-file"
        );
    }
    if signer.is_none() && selected.has(Controller::CertificateSigning) {
        tracing::warn!(
            "certificate requests are not signed here: the cluster has an external CA; set \
                    --cluster-signing-cert-file and --cluster-signing-key-file"
        );
    }
    Ok(ControllerOptions {
        selected,
        root_certificate: root.unwrap_or_default().into(),
        signer: signer.map(Arc::new),
        authentication: Some(authentication.clone()),
    })
}

fn etcd_options(flags: &StoreFlags, is_clustered: bool) -> Result<EtcdServerOptions, ServeError> {
    let auth = AuthOptions::new(
        &flags.auth_token,
        Duration::from_secs(flags.auth_token_ttl),
        flags.bcrypt_cost,
        flags.tls.asks_for_certificates(),
        is_clustered,
    );
    let election = Duration::from_millis(flags.cluster.election_timeout);
    Ok(EtcdServerOptions {
        name: flags.name.clone(),
        client_urls: client_urls(flags),
        peer_urls: flags.cluster.initial_advertise_peer_urls.clone(),
        election: is_clustered.then_some(election),
        progress_interval: flags.watch_progress_notify_interval,
        transaction_operations: flags.etcd.max_txn_ops,
        alarms: Arc::new(Alarms::new(flags.etcd.quota())),
        request_bytes: flags.bounds.max_request_bytes,
        auth: Arc::new(auth.map_err(ServeError::AuthToken)?),
    })
}

/// The client URLs that this member advertises.
fn client_urls(flags: &StoreFlags) -> Vec<String> {
    match flags.advertise_client_urls.is_empty() {
        true => flags.listen_client_urls.iter().map(ListenUrl::to_string).collect(),
        false => flags.advertise_client_urls.clone(),
    }
}

/// Starts the listeners on one core and serves until shutdown.
async fn open(core: Core, config: CoreConfig) {
    if let Some(flags) = &config.plan.kubernetes {
        requests::configure_shutdown(&core.shutdown, &flags.requests);
    }
    let mut serving = Vec::new();
    let mut bootstrapping = None;
    config.options.alarms.load(&core.store).await;
    if core.number == 0 {
        start_etcd_background(&core, &config);
    }
    let Some(made) = config.plan.prepared(&core, &config.banner).await else { return };
    for port in made.etcd {
        let Some(listener) = listen(&core.shutdown, &config.banner, &port.endpoint) else { return };
        let etcd = EtcdServer::with_access(
            core.store.clone(),
            config.options.clone(),
            port.access,
            core.shutdown.clone(),
            metrics::of_core(core.number),
        );
        let serve = listener::serve(
            Server::new(core.shutdown.clone(), config.etcd_bounds),
            listener,
            port.gate,
            port.tls.map(Acceptor::new),
            move |request, connection| {
                let (etcd, refused) = (etcd.clone(), port.serves.refuse(&request));
                async move {
                    match refused {
                        Some(response) => response,
                        None if port.serves == Serves::Monitoring => {
                            Box::pin(etcd.monitor(request)).await
                        }
                        None => etcd.handle(request, connection).await,
                    }
                }
            },
        );
        serving.push(Box::pin(serve) as Pin<Box<dyn Future<Output = ()>>>);
    }
    if let Some(port) = made.kubernetes {
        let position = Endpoint::new(ListenAddress::Tcp(port.address), 0);
        let Some(listener) = listen(&core.shutdown, &config.banner, &position) else { return };
        let kube = Kube::new(core.store.clone(), core.shutdown.clone(), port.options);
        mainstay_kube::metrics::set_store_page(metrics::render);
        if config.options.election.is_some() {
            kube.registry.admission.charges.expect_others();
        }
        kube.start_informers(core.number == 0);
        if core.number == 0 {
            kube.start_system_tasks();
        }
        // Core 0 orders every write, so the controllers run on another core if there is one.
        if core.number == core.cores - 1 {
            kube.start_controllers();
        }
        bootstrapping = Some(kube.clone()).filter(|_| core.number == 0);
        serving.push(Box::pin(listener::serve(
            Server::new(core.shutdown.clone(), config.kubernetes_bounds),
            listener,
            port.gate,
            Some(port.tls),
            move |request, connection| kube.clone().handle(request, connection),
        )));
    }
    if core.number == 0 {
        start_shared_background(&core, &config);
    }
    let kube = bootstrapping.clone();
    let ready = async {
        if core.number == 0 && config.options.election.is_some() {
            cluster::wait_until_ready(&core.store, &core.shutdown).await;
        }
        if let Some(kube) = bootstrapping {
            wait_for_bootstrap(&kube).await;
        }
        config
            .banner
            .core_is_ready(core.cores, &made.banner, || config.plan.started(&core.shutdown));
    };
    join(ready, join_all(serving)).await;
    if let Some(kube) = kube {
        kube.finish().await;
    }
}

/// Delays the ready message until `/livez` passes. If the system objects cannot be created (on a
/// full disk, for example), the server starts anyway.
async fn wait_for_bootstrap(kube: &Kube) {
    if !kube.wait_for_bootstrap().await {
        tracing::warn!(
            "the system objects have not been created yet; /livez and /readyz fail until they are"
        );
    }
}

/// Background tasks that core 0 runs for all listeners.
fn start_shared_background(core: &Core, config: &CoreConfig) {
    let files = credentials::monitored(&config.plan.flags, config.plan.kubernetes.as_ref());
    runtime::spawn_local(credentials::maintain(config.plan.pki.clone(), files));
    if config.options.election.is_some() {
        let (store, shutdown) = (core.store.clone(), core.shutdown.clone());
        runtime::spawn_local(config.plan.clone().share_authority(store, shutdown));
    }
}

/// Background tasks that core 0 runs for the etcd API.
fn start_etcd_background(core: &Core, config: &CoreConfig) {
    let (store, shutdown) = (core.store.clone(), core.shutdown.clone());
    let alarms = config.options.alarms.clone();
    runtime::spawn_local(async move { alarms.watch_quota(&store, &shutdown).await });
    if config.options.election.is_some() {
        let (name, client_urls) = (config.options.name.clone(), config.options.client_urls.clone());
        let (store, shutdown) = (core.store.clone(), core.shutdown.clone());
        runtime::spawn_local(cluster::publish(store, name, client_urls, shutdown));
        let (store, shutdown) = (core.store.clone(), core.shutdown.clone());
        let alarms = config.options.alarms.clone();
        runtime::spawn_local(async move { alarms.sync(&store, &shutdown).await });
    }
    if let Some(backups) = config.backups.clone() {
        let (store, shutdown) = (core.store.clone(), core.shutdown.clone());
        let options = config.options.clone();
        runtime::spawn_local(async move { backups.run(&store, &options, &shutdown).await });
    }
    if let Some(retention) = config.retention {
        let (store, shutdown) = (core.store.clone(), core.shutdown.clone());
        runtime::spawn_local(async move {
            auto_compaction::run(retention, &store, &shutdown).await;
        });
    }
}

/// Listens on this core. A failure shuts down all cores.
fn listen(shutdown: &Shutdown, banner: &Banner, position: &Endpoint) -> Option<Listener> {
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

/// Announces readiness once all cores are serving.
#[derive(Default)]
struct Banner {
    ready_cores: AtomicUsize,
    failure: OnceLock<String>,
    /// Replaces the announcement, for a server that is embedded in another program.
    on_ready: Option<Sender<Started>>,
}

impl Banner {
    fn core_is_ready(&self, cores: usize, text: &str, started: impl FnOnce() -> Option<Started>) {
        if self.ready_cores.fetch_add(1, Ordering::AcqRel) + 1 != cores {
            return;
        }
        if let Some(sender) = &self.on_ready {
            let _abandoned = started().map(|started| sender.send(started));
            return;
        }
        tracing::info!(version = env!("CARGO_PKG_VERSION"), cores, "serving client requests");
        // Whoever waits for the banner then finds the startup's warnings in the log.
        log::flush();
        // A closed standard output must not stop the server.
        let mut output = std::io::stdout().lock();
        let _lost = output.write_all(text.as_bytes()).and_then(|()| output.flush());
        notify::notify(notify::READY);
    }
}

fn banner(flags: &StoreFlags, kubernetes: Option<&KubePort>, kubeconfig: Option<&Path>) -> String {
    let version = env!("CARGO_PKG_VERSION");
    let listed = |urls: &[ListenUrl]| -> String {
        urls.iter().map(ListenUrl::to_string).collect::<Vec<_>>().join(", ")
    };
    let endpoint = |url: &ListenUrl| match url.tcp() {
        Some(address) => {
            let address = ListenAddress::Tcp(reachable(address));
            ListenUrl { address, ..*url }.to_string()
        }
        None => url.to_string(),
    };
    let endpoints: Vec<String> = flags.listen_client_urls.iter().map(endpoint).collect();
    let mut text =
        format!("mainstay {version}\n  etcd v3:        {}\n", listed(&flags.listen_client_urls));
    if !flags.listen_client_http_urls.is_empty() {
        text += &format!("  etcd HTTP:      {}\n", listed(&flags.listen_client_http_urls));
    }
    text += &format!("  data directory: {}\n", absolute(&flags.data_dir).display());
    text += &banner_end(kubernetes, kubeconfig);
    if kubeconfig.is_none() {
        text += "Try:\n";
    }
    text += &format!(
        "  etcdctl --endpoints={} get --prefix /registry/ --keys-only\n",
        endpoints.join(","),
    );
    text
}

/// The lines about the Kubernetes API, and the one that announces readiness.
fn banner_end(kubernetes: Option<&KubePort>, kubeconfig: Option<&Path>) -> String {
    let mut text = String::new();
    if let Some(port) = kubernetes {
        text += &format!("  Kubernetes:     https://{}\n", reachable(port.address));
    }
    let Some(kubeconfig) = kubeconfig.map(absolute) else {
        return text + "ready to serve client requests\n\n";
    };
    format!(
        "{text}  kubeconfig:     {0}\nready to serve client requests\n\nTry:\n  \
         export KUBECONFIG={0}\n  kubectl get namespaces\n",
        kubeconfig.display()
    )
}

/// Maps a wildcard address to loopback, for use by local clients.
fn reachable(address: SocketAddr) -> SocketAddr {
    let ip = match address.ip() {
        ip if !ip.is_unspecified() => ip,
        std::net::IpAddr::V4(_) => std::net::Ipv4Addr::LOCALHOST.into(),
        std::net::IpAddr::V6(_) => std::net::Ipv6Addr::LOCALHOST.into(),
    };
    SocketAddr::new(ip, address.port())
}

fn absolute(path: &Path) -> PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned())
}
