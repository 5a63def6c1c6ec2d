//! Cluster startup: builds the store's cluster configuration and publishes this member's
//! attributes.

use std::sync::Arc;
use std::time::Duration;

use mainstay_engine::Store;
use mainstay_engine::cluster::{Initial, MemberInfo, MemberUpdate};
use mainstay_engine::runtime::{ClusterConfig, Core, Opened, spawn_local, timer};
use mainstay_net::peers::{PeerTlsOptions, network, network_without_address_check};
use mainstay_net::serving::{Service, Serving};

use super::core_config::CoreConfig;
use super::{ServeError, client_urls, exposure, ports};
use crate::cli::StoreConfig;

/// Delay between attempts to publish this member's attributes.
const PUBLISH_INTERVAL: Duration = Duration::from_millis(250);

/// How long the ready message waits for that. A full disk must not hold it up.
const PUBLISH_WAIT: Duration = Duration::from_secs(5);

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

/// Publishes this member's attributes. If that takes long, it goes on in the background.
pub(super) async fn publish(core: &Core, config: &CoreConfig) {
    let options = &config.options;
    let attributes = MemberUpdate {
        id: core.store.member_id(),
        name: Some(options.name.clone()),
        client_urls: Some(options.client_urls.clone()),
        // With etcd's flags, only `etcdctl member update` changes these.
        peer_urls: config.plan.flags.join.is_enabled().then(|| options.peer_urls.clone()),
    };
    let mut publishing =
        Box::pin(publish_until_done(core.store.clone(), attributes, config.serving.clone()));
    if !config.serving.serves(Service::Background)
        || core.shutdown.unless_requested(timer::timeout(PUBLISH_WAIT, &mut publishing)).await
            == Some(None)
    {
        spawn_local(publishing);
    }
}

/// Only the sole member of a cluster publishes its peer URLs. Otherwise a cloned machine would take the
/// place of its original.
async fn publish_until_done(store: Store, attributes: MemberUpdate, serving: Arc<Serving>) {
    let (id, mut last_error) = (attributes.id, None);
    while serving.wait_for(Service::Background).await {
        let members = store.members(false).await.unwrap_or_default();
        let mut update = attributes.clone();
        update.peer_urls.take_if(|_| !matches!(&members[..], [only] if only.id == id));
        let is_published = |info: &MemberInfo| {
            info.id == id
                && update.name.as_ref() == Some(&info.name)
                && update.client_urls.as_ref() == Some(&info.client_urls)
                && update.peer_urls.as_ref().is_none_or(|urls| info.peer_urls == *urls)
        };
        if members.iter().any(is_published) {
            return;
        }
        let Err(error) = store.update_member(update).await else { return };
        if last_error.as_ref() != Some(&error) {
            tracing::warn!(%error, "this member's client URLs are not published yet");
            last_error = Some(error);
        }
        timer::sleep(PUBLISH_INTERVAL).await;
    }
}
