//! Cluster startup: builds the store's cluster configuration and publishes this member's
//! attributes.

use std::time::Duration;

use mainstay_engine::cluster::{Initial, MemberInfo, MemberUpdate};
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::{ClusterConfig, Opened, timer};
use mainstay_engine::{Store, StoreError};
use mainstay_net::peers::{PeerTlsOptions, network, network_without_address_check};

use super::{ServeError, client_urls, exposure, ports};
use crate::cli::StoreConfig;

/// Delay between attempts to publish this member's attributes.
const PUBLISH_INTERVAL: Duration = Duration::from_millis(250);

/// How long startup waits to join the cluster, as in etcd. After that, the member serves what it
/// can without a quorum.
pub(super) const READY_TIMEOUT: Duration = Duration::from_secs(5);
const READY_POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The cluster configuration, or `None` for a standalone member. Without `initial`, etcd's flags say
/// how it starts.
pub(super) fn cluster_config(
    flags: &StoreConfig,
    initial: Option<Initial>,
    opened: &Opened,
    reserved: &mut mainstay_engine::runtime::net::ReservedPorts,
) -> Result<Option<ClusterConfig>, ServeError> {
    let failed = |error| ServeError::Store { data_dir: flags.data_dir.clone(), error };
    if !flags.cluster.is_clustered() && !opened.was_clustered().map_err(failed)? {
        return Ok(None);
    }
    let initial = match initial.map_or_else(|| flags.cluster.initial(&flags.name), Ok) {
        Ok(initial) => initial,
        // As in etcd, the bootstrap flags are ignored once the member has data.
        Err(_) if opened.has_data().map_err(failed)? => Initial::Alone,
        Err(problem) => return Err(ServeError::Cluster(problem)),
    };
    let mut options = flags.cluster.options(&flags.name, client_urls(flags), initial);
    let listeners = flags.cluster.peer_listeners().map_err(ServeError::Cluster)?;
    let listeners = ports::reserve(&listeners, reserved)?;
    exposure::warn_about_open_peer_urls(flags, &listeners);
    let tls = PeerTlsOptions::of_flags(&flags.cluster.peer_tls, flags.tls.policy());
    let network = match flags.cluster.peer_tls.peer_skip_client_san_verification {
        true => network_without_address_check(&listeners, &tls),
        false => network(&listeners, &tls),
    };
    let network = network.map_err(ServeError::PeerNetwork)?;
    if flags.initial_cluster_detect && !opened.has_data().map_err(failed)? {
        options.initial = super::cluster_state::detect(&options, network.clone())
            .map_err(|reason| ServeError::Cluster(format!("--initial-cluster-detect: {reason}")))?;
    }
    Ok(Some(ClusterConfig {
        options,
        network,
        metrics: mainstay_etcd::metrics::of_server().peers(),
    }))
}

/// Publishes this member's name and client URLs, retrying until the membership shows them. The only
/// member of a cluster also publishes `peer_urls`. Others do not, or a cloned machine would take the
/// place of its original.
pub(super) async fn publish(
    store: Store,
    name: String,
    client_urls: Vec<String>,
    peer_urls: Option<Vec<String>>,
    shutdown: Shutdown,
) {
    let id = store.member_id();
    let mut last_error = None;
    while !shutdown.is_requested() {
        let members = store.members(false).await.unwrap_or_default();
        let peer_urls =
            peer_urls.clone().filter(|_| matches!(&members[..], [only] if only.id == id));
        let is_published = |info: &MemberInfo| {
            (info.id, &info.name, &info.client_urls) == (id, &name, &client_urls)
                && peer_urls.as_ref().is_none_or(|urls| info.peer_urls == *urls)
        };
        if members.iter().any(is_published) {
            return;
        }
        let update = MemberUpdate {
            id,
            name: Some(name.clone()),
            client_urls: Some(client_urls.clone()),
            peer_urls,
        };
        if store.leader() != 0
            && let Err(error) = store.update_member(update).await
            && last_error.as_ref() != Some(&error)
        {
            log_publish_failure(&error);
            last_error = Some(error);
        }
        timer::timeout(PUBLISH_INTERVAL, shutdown.requested()).await;
    }
}

fn log_publish_failure(error: &StoreError) {
    tracing::warn!(%error, "this member's client URLs are not published yet");
}

/// Waits until there is a leader and this member is published, or until the timeout.
pub(super) async fn wait_until_ready(store: &Store, shutdown: &Shutdown) {
    let id = store.member_id();
    let is_known = async || {
        let started = |info: &MemberInfo| info.id == id && !info.name.is_empty();
        store.leader() != 0
            && store.members(false).await.is_ok_and(|members| members.iter().any(started))
    };
    let known = async {
        while !is_known().await && !shutdown.is_requested() {
            timer::sleep(READY_POLL_INTERVAL).await;
        }
    };
    if timer::timeout(READY_TIMEOUT, known).await.is_none() {
        tracing::warn!(
            "there is no leader yet: too few members can be reached. Requests wait for one, and \
                 serializable reads are served"
        );
    }
}
