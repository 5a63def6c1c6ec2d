//! The start of a server with a store, from its checked settings: [`open`] the data directory,
//! [`recover`] the data, and [`serve`].

use std::net::TcpListener;
use std::panic::resume_unwind;
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::Sender;
use std::thread;
use std::time::Duration;

use mainstay_engine::driver::disk::lineage::{self, Lineage, LostRevisions, Origin};
use mainstay_engine::driver::disk::{catching_up, place_guards, wal_dir};
use mainstay_engine::driver::{self, Opened, Recovered, StartError};
use mainstay_etcd::alarm::{Alarms, Quota};
use mainstay_etcd::{EtcdServerOptions, metrics};
use mainstay_flags::config::Member;
use mainstay_net::serving::{Serving, Transitions};
use mainstay_runtime::net::ReservedPorts;
use mainstay_status::Sources;
use time::OffsetDateTime;

use super::banner::Banner;
use super::core_config::CoreConfig;
use super::empty_start::{self, EmptyStart, Expected};
use super::join::port::JoinPort;
use super::plan::Plan;
use super::release::ReleaseChoice;
use super::{
    ServeError, Started, cluster, credentials, etcd_certificates, join, kubernetes, memory,
    per_core, ports, state,
};

/// `on_ready` is told of readiness instead of standard output and systemd.
pub(super) fn run(config: Member, on_ready: Option<Sender<Started>>) -> Result<(), ServeError> {
    let (opened, start) = open(config)?;
    let recovered = recover(opened, &start)?;
    serve(recovered, start, on_ready)
}

/// What opening the data directory has settled.
struct Start {
    plan: Plan,
    is_clustered: bool,
    /// The directory had no data before this start.
    was_empty: bool,
    expected: Option<Expected>,
    join_port: Option<JoinPort>,
    /// The peer ports of restored data, until the member listens there itself.
    held_ports: Vec<TcpListener>,
    _reserved: ReservedPorts,
}

/// Takes the ports and the data directory, and finds the member's place in its cluster.
fn open(mut config: Member) -> Result<(Opened, Start), ServeError> {
    let mut reserved = ReservedPorts::default();
    if let Some(kubernetes) = &mut config.kubernetes {
        ports::reserve_kubernetes(kubernetes, &mut config.certificates, &mut reserved)?;
    }
    for listener in &mut config.etcd.listeners {
        listener.url.address = ports::check_free(&listener.url.address, &mut reserved)?;
    }
    let failed = |error| store_error(&config, error);
    let (abandoned, expected) = match empty_start::check(&config)? {
        EmptyStart::Unconcerned => (None, None),
        EmptyStart::Abandons(revision) => (Some(revision), None),
        EmptyStart::Expects(expected) => (None, Some(expected)),
    };
    let backed_up = empty_start::backed_up(&config).map_err(|error| failed(error.into()))?;
    if let Some(directory) = &config.wal_dir {
        wal_dir::link(config.data_dir(), directory).map_err(ServeError::Flag)?;
    }
    // Lock the data directory before touching the certificates, which may belong to a running
    // server.
    let mut opened = driver::open(&config.engine).map_err(failed)?.with_backed_up(backed_up);
    let was_empty = !opened.has_data().map_err(failed)?;
    // A directory of an earlier release is protected even if this start fails.
    if !was_empty {
        keep_etcd_out(config.data_dir());
    }
    let begins_empty = was_empty && config.backups.is_some() && !empty_start::joins(&config);
    if begins_empty || abandoned.is_some() {
        let lineage = Lineage { origin: Origin::Empty, parent: None };
        // An empty store has the revision 1.
        let lost = abandoned.map(|seen| LostRevisions { after: seen.max(1), seen });
        lineage::write(&config.data_dir().join("member"), lineage, lost)
            .map_err(|error| failed(error.into()))?;
    }
    let started = OffsetDateTime::now_utc();
    etcd_certificates::prepare(&config)?;
    config.kubernetes.as_ref().map(kubernetes::prepare).transpose()?;
    metrics::of_server().set_data_dir(config.data_dir());
    let (initial, join_port) = join::prepare(&config, &opened)?;
    let cluster = cluster::cluster_config(&config, initial, &opened, &mut reserved)?;
    let held_ports = join::former::hold_ports(&config);
    let is_clustered = cluster.is_some();
    if let Some(cluster) = cluster {
        opened = opened.with_cluster(cluster);
    }
    let plan = Plan::new(config, is_clustered, started);
    Ok((
        opened,
        Start {
            plan,
            is_clustered,
            was_empty,
            expected,
            join_port,
            held_ports,
            _reserved: reserved,
        },
    ))
}

/// Loads the data, and prepares the listeners as far as the member has its keys.
fn recover(opened: Opened, start: &Start) -> Result<Recovered, ServeError> {
    let plan = &start.plan;
    let config = &start.plan.config;
    let data_dir = config.data_dir();
    let failed = |error| store_error(config, error);
    let recovered = if !start.is_clustered && start.was_empty {
        first_start_standalone(opened, plan)?
    } else {
        // Cluster members share one CA, so a member without one fetches it from the others first.
        if start.is_clustered && plan.lacks_authority()? {
            plan.make_without_keys()?;
        } else {
            plan.make()?;
        }
        let recovered = opened.recover().map_err(failed)?;
        crate::allocator::release_free_memory();
        recovered
    };
    if config.cluster.options.force_new_cluster
        && let Some(warning) = catching_up::warning(data_dir)
    {
        tracing::warn!("--force-new-cluster: {warning}");
    }
    if start.is_clustered && recovered.has_empty_log() {
        catching_up::begin(data_dir).map_err(|error| failed(error.into()))?;
    }
    if config.archives {
        recovered.expect_archive();
    }
    keep_etcd_out(data_dir);
    Ok(recovered)
}

/// Runs the cores until the server stops.
fn serve(
    recovered: Recovered,
    start: Start,
    on_ready: Option<Sender<Started>>,
) -> Result<(), ServeError> {
    let plan = Arc::new(start.plan);
    let config = &plan.config;
    let has_complete_data = !start.was_empty
        && !catching_up::is_pending(config.data_dir())
        && !recovered.awaits_revision_jump();
    let transitions = Transitions::new(
        config.cluster.options.election_ms,
        has_complete_data,
        mainstay_runtime::timer::monotonic_ms(),
    );
    let serving = Arc::new(Serving::new(transitions));
    let shares_process = on_ready.is_some();
    let banner = Arc::new(Banner::new(on_ready));
    let of_cores = CoreConfig {
        plan: plan.clone(),
        serving: serving.clone(),
        release: Arc::new(ReleaseChoice::default()),
        join_port: start.join_port,
        options: etcd_options(config, start.is_clustered)?,
        shares_process,
        expected: start.expected,
        banner: banner.clone(),
    };
    let alarms = of_cores.options.alarms.clone();
    mainstay_status::set_sources(Sources {
        serving: serving.clone(),
        keys: plan.keys_condition.clone(),
        of_etcd: Some(Box::new(move |store, health| metrics::summary::add(&alarms, store, health))),
        ..credentials::status_sources(&config.certificates)
    });
    drop(start.held_ports);
    let served = recovered.serve(move |core| per_core::open(core, of_cores.clone()));
    served.map_err(|error| store_error(config, error))?;
    state::update_marker_at_stop(&serving, config.data_dir());
    banner.result()
}

fn store_error(config: &Member, error: StartError) -> ServeError {
    let data_dir = config.data_dir().to_owned();
    match join::advice::message(&error).filter(|_| config.join.is_some()) {
        Some(text) => ServeError::Cluster(format!("data directory {}: {text}", data_dir.display())),
        None => ServeError::Store { data_dir, error },
    }
}

/// A server on a full disk must still start, so a failure is only a warning.
fn keep_etcd_out(data_dir: &Path) {
    if let Err(error) = place_guards(data_dir) {
        tracing::warn!(%error, "an etcd that is started on this directory would delete its log");
    }
}

/// The first start creates the certificates and the log concurrently, since both wait for the disk.
/// Later starts are sequential, so that a damaged key is reported before a long replay.
fn first_start_standalone(opened: Opened, plan: &Plan) -> Result<Recovered, ServeError> {
    let failed = |error| store_error(&plan.config, error);
    let (made, recovered) = thread::scope(|scope| {
        let making = scope.spawn(mainstay_runtime::thread::in_this_context(|| plan.make()));
        let recovered = opened.recover();
        (making.join().unwrap_or_else(|panic| resume_unwind(panic)), recovered)
    });
    let recovered = recovered.map_err(failed)?;
    match made {
        Ok(()) => Ok(recovered),
        Err(error) => recovered.abandon().map_err(failed).and(Err(error)),
    }
}

fn etcd_options(config: &Member, is_clustered: bool) -> Result<EtcdServerOptions, ServeError> {
    let etcd = &config.etcd;
    let cluster = &config.cluster.options;
    let default_quota = memory::default_quota_bytes().filter(|_| config.quota_backend_bytes == 0);
    let alarms = Alarms::new(Quota::of_flag(config.quota_backend_bytes));
    Ok(EtcdServerOptions {
        name: cluster.name.clone(),
        client_urls: etcd.client_urls(),
        peer_urls: cluster.peer_urls.clone(),
        election: is_clustered.then_some(Duration::from_millis(cluster.election_ms)),
        progress_interval: etcd.progress_interval,
        transaction_operations: etcd.transaction_operations,
        alarms: Arc::new(alarms.with_default_quota(default_quota)),
        request_bytes: etcd.request_bytes,
        auth: Arc::new(etcd.auth.options(is_clustered).map_err(ServeError::Flag)?),
    })
}
