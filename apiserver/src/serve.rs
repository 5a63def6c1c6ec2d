//! Startup: certificates, the store, and the listeners on every core.

mod access;
mod authority;
mod background;
mod banner;
mod closed_listener;
mod cluster;
mod cluster_state;
mod core_config;
mod corruption;
mod credentials;
mod early_probes;
mod exposure;
mod hold;
mod join;
mod kubernetes;
mod memory;
mod notify;
mod outbound;
mod per_core;
mod plan;
mod ports;
mod preflight;
mod release;
mod remote;
mod requests;
mod state;
mod telemetry;

use std::net::SocketAddr;
use std::panic::resume_unwind;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::Sender;
use std::thread;
use std::time::Duration;

use banner::Banner;
use core_config::CoreConfig;
use kubernetes::choose_api;
use mainstay_engine::runtime::disk::lineage::{self, Lineage, Origin};
use mainstay_engine::runtime::disk::{catching_up, place_guards, wal_dir};
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::{self, Opened, Options, Recovered, Settings, StartError};
use mainstay_etcd::alarm::Alarms;
use mainstay_etcd::{AuthOptions, EtcdServerOptions, metrics};
use mainstay_net::listen_url::{ListenAddress, ListenUrl};
use mainstay_net::listener::PortError;
use mainstay_net::peers::PeerNetworkError;
use mainstay_net::pki::PkiError;
use mainstay_net::serving::{Serving, Transitions};
use mainstay_net::tls::TlsError;
use mainstay_net::{log, open_files};
use mainstay_resources::address_range::AddressRangeError;
use per_core::open;
use plan::Plan;
pub(crate) use remote::run_apiserver;

use crate::cli::{self, Invocation, ServeConfig, StoreConfig};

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

/// Runs the command that this process's command line names. Exits if the command line is invalid.
#[doc(hidden)]
pub fn run_command_line() -> Result<(), ServeError> {
    if std::env::args_os().nth(1).is_some_and(|command| command == preflight::COMMAND) {
        return preflight::run();
    }
    if std::env::args_os().nth(1).is_some_and(|command| command == join::CHECK_COMMAND) {
        return join::check();
    }
    match cli::read() {
        Invocation::Store(flags) => run_store(&flags),
        Invocation::Serve(flags) => serve_with(&flags, None),
        Invocation::Apiserver(flags) => run_apiserver(&flags),
    }
}

/// `mainstay store`: the etcd API only.
pub(crate) fn run_store(flags: &StoreConfig) -> Result<(), ServeError> {
    run(flags, None, None)
}

/// `mainstay serve`: the etcd and Kubernetes APIs. `on_ready` is told of readiness instead of
/// standard output and systemd.
pub(crate) fn serve_with(
    flags: &ServeConfig,
    on_ready: Option<Sender<Started>>,
) -> Result<(), ServeError> {
    let address = SocketAddr::new(flags.serving.bind_address, flags.serving.secure_port);
    let mut reserved = Default::default();
    let address = ports::check_free(&ListenAddress::Tcp(address), &mut reserved)?;
    let mut flags = flags.clone();
    if let ListenAddress::Tcp(address) = address {
        flags.serving.secure_port = address.port();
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
    flags: &StoreConfig,
    kubernetes: Option<&ServeConfig>,
    on_ready: Option<Sender<Started>>,
) -> Result<(), ServeError> {
    match on_ready {
        // A program that embeds the server chooses its own subscriber.
        Some(_) => log::set_level(flags.log_level),
        None => start_log(flags)?,
    }
    flags.log.set_warning_thresholds();
    log_notices(flags);
    let kubernetes = kubernetes.map(credentials::complete).transpose()?;
    let kubernetes = kubernetes.as_ref();
    open_files::raise_limit();
    memory::set_budget(flags);
    flags.io.select(&flags.polling).map_err(ServeError::Flag)?;
    let mut flags = flags.clone();
    let etcd_certificates = closed_listener::apply(&mut flags);
    let (etcd, mut reserved) = (&mut flags.etcd, Default::default());
    for urls in [
        &mut etcd.listen_client_urls,
        &mut etcd.listen_client_http_urls,
        &mut etcd.listen_metrics_urls,
    ] {
        *urls = ports::reserve(urls, &mut reserved)?;
    }
    let flags = &flags;
    flags.cluster.check().map_err(ServeError::Cluster)?;
    let retention = flags.storage.retention().map_err(ServeError::Retention)?;
    let tracer = telemetry::unless_invalid(flags.tracing.tracer());
    let backups =
        flags.backup.schedule(&flags.archive, &flags.data_dir).map_err(ServeError::Flag)?;
    for (name, reason) in flags.ignored.reasons() {
        tracing::warn!("--{name} has no effect: {reason}");
    }
    exposure::warn_about_open_urls(flags, kubernetes.is_some());
    let options = Options {
        data_dir: flags.data_dir.clone(),
        cores: flags.cores,
        // The etcd API checks the quota first and raises the alarm. The store enforces it for all
        // writers.
        settings: Settings {
            quota_bytes: flags.storage.quota().bytes(),
            durability: flags.storage.durability.clone(),
            ..Settings::default()
        },
    };
    let failed = |error| match join::advice::message(&error).filter(|_| flags.join.is_enabled()) {
        Some(text) => {
            ServeError::Cluster(format!("data directory {}: {text}", flags.data_dir.display()))
        }
        None => ServeError::Store { data_dir: flags.data_dir.clone(), error },
    };
    if let Some(directory) = &flags.storage.wal_dir {
        wal_dir::link(&flags.data_dir, directory).map_err(ServeError::Flag)?;
    }
    // Lock the data directory before touching the certificates, which may belong to a running
    // server.
    let opened = runtime::open(&options).map_err(failed)?;
    // A directory of an earlier release is protected even if this start fails.
    let is_empty = !opened.has_data().map_err(failed)?;
    if !is_empty {
        keep_etcd_out(&flags.data_dir);
    }
    let started = time::OffsetDateTime::now_utc();
    etcd_certificates.as_deref().map(closed_listener::prepare).transpose()?;
    metrics::of_server().set_data_dir(&flags.data_dir);
    let (initial, join_port) = join::prepare(flags, kubernetes, &opened)?;
    let cluster_config = cluster::cluster_config(flags, initial, &opened, &mut reserved)?;
    let held_ports = join::former::hold_ports(flags);
    let server = etcd_options(flags, cluster_config.is_some())?;
    let opened = match cluster_config {
        Some(cluster_config) => opened.with_cluster(cluster_config),
        None => opened,
    };
    let certificates = credentials::needed(flags, kubernetes);
    let is_clustered = server.election.is_some();
    let plan = Plan::new(flags, kubernetes, certificates, is_clustered, started);
    if let Some(flags) = kubernetes {
        choose_api(flags)?;
    }
    let recovered = if !is_clustered && !opened.has_data().map_err(failed)? {
        first_start_standalone(opened, &plan, failed)?
    } else {
        // Cluster members share one CA, so a member without one fetches it from the others first.
        match is_clustered && plan.lacks_authority()? {
            true => plan.make_without_keys()?,
            false => plan.make()?,
        }
        let recovered = opened.recover().map_err(failed)?;
        crate::allocator::release_free_memory();
        recovered
    };
    if flags.cluster.force_new_cluster
        && let Some(warning) = catching_up::warning(&flags.data_dir)
    {
        tracing::warn!("--force-new-cluster: {warning}");
    }
    if is_clustered && recovered.has_empty_log() {
        catching_up::begin(&flags.data_dir).map_err(|error| failed(error.into()))?;
    }
    let has_complete_data = !is_empty && !catching_up::is_pending(&flags.data_dir);
    let transitions = Transitions::new(
        flags.cluster.election_timeout,
        has_complete_data,
        runtime::timer::monotonic_ms(),
    );
    if is_empty
        && backups.is_some()
        && flags.join.join.is_none()
        && flags.cluster.initial_cluster_state != cli::ClusterState::Existing
    {
        let noted = lineage::write(
            &flags.data_dir.join("member"),
            Lineage { origin: Origin::Empty, parent: None },
        );
        noted.map_err(|error| failed(error.into()))?;
    }
    if flags.archive.backup_archive {
        recovered.expect_archive();
    }
    keep_etcd_out(&flags.data_dir);
    let config = CoreConfig {
        plan: Arc::new(plan),
        serving: Arc::new(Serving::new(transitions)),
        release: kubernetes.map(|flags| Arc::new(release::ReleaseChoice::new(flags))),
        options: server,
        shares_process: on_ready.is_some(),
        banner: Arc::new(Banner::new(on_ready)),
        join_port,
        retention,
        backups,
        recorded_settings: kubernetes
            .filter(|_| flags.join.is_enabled())
            .map(join::settings::chosen),
        tracer,
        corruption: flags.corruption.checks(&flags.feature_gates),
        kubernetes_bounds: flags.bounds.of_kubernetes(),
    };
    let (banner, serving) = (config.banner.clone(), config.serving.clone());
    drop(held_ports);
    recovered.serve(move |core| open(core, config.clone())).map_err(failed)?;
    state::update_marker_at_stop(&serving, &flags.data_dir);
    match banner.failure.get() {
        Some(failure) => Err(ServeError::Door(failure.clone())),
        None => Ok(()),
    }
}

/// A server on a full disk must still start, so a failure is only a warning.
fn keep_etcd_out(data_dir: &Path) {
    if let Err(error) = place_guards(data_dir) {
        tracing::warn!(%error, "an etcd that is started on this directory would delete its log");
    }
}

fn start_log(flags: &StoreConfig) -> Result<(), ServeError> {
    log::set_level(flags.log.level(flags.log_level));
    log::init(flags.log.log_format, &flags.log.log_outputs)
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
        let making = scope.spawn(runtime::thread::in_this_context(|| plan.make()));
        let recovered = opened.recover();
        (making.join().unwrap_or_else(|panic| resume_unwind(panic)), recovered)
    });
    let recovered = recovered.map_err(&failed)?;
    match made {
        Ok(()) => Ok(recovered),
        Err(error) => recovered.abandon().map_err(failed).and(Err(error)),
    }
}

fn all_urls(flags: &StoreConfig) -> impl Iterator<Item = &ListenUrl> {
    clients(flags).chain(&flags.etcd.listen_metrics_urls)
}

/// The URLs that serve reads and writes.
fn clients(flags: &StoreConfig) -> impl Iterator<Item = &ListenUrl> {
    flags.etcd.listen_client_urls.iter().chain(&flags.etcd.listen_client_http_urls)
}

fn log_notices(flags: &StoreConfig) {
    for notice in flags.notices.iter().collect::<std::collections::BTreeSet<_>>() {
        tracing::warn!("{notice}");
    }
}

fn etcd_options(flags: &StoreConfig, is_clustered: bool) -> Result<EtcdServerOptions, ServeError> {
    let auth = AuthOptions::new(
        &flags.etcd.auth_token,
        Duration::from_secs(flags.etcd.auth_token_ttl),
        flags.etcd.bcrypt_cost,
        flags.tls.asks_for_certificates(),
        is_clustered,
    );
    let election = Duration::from_millis(flags.cluster.election_timeout);
    let default_quota =
        memory::default_quota_bytes().filter(|_| flags.storage.quota_backend_bytes == 0);
    Ok(EtcdServerOptions {
        name: flags.name.clone(),
        client_urls: client_urls(flags),
        peer_urls: flags.cluster.initial_advertise_peer_urls.clone(),
        election: is_clustered.then_some(election),
        progress_interval: flags.etcd.watch_progress_notify_interval,
        transaction_operations: flags.etcd.max_txn_ops,
        alarms: Arc::new(Alarms::new(flags.storage.quota()).with_default_quota(default_quota)),
        request_bytes: flags.bounds.max_request_bytes,
        auth: Arc::new(auth.map_err(ServeError::AuthToken)?),
    })
}

/// The client URLs that this member advertises.
fn client_urls(flags: &StoreConfig) -> Vec<String> {
    match flags.etcd.advertise_client_urls.is_empty() {
        true => flags.etcd.listen_client_urls.iter().map(ListenUrl::to_string).collect(),
        false => flags.etcd.advertise_client_urls.clone(),
    }
}
