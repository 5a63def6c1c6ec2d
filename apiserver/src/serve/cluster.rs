//! Cluster startup: builds the store's cluster configuration and publishes this member's
//! attributes.

use std::sync::Arc;
use std::time::Duration;

use mainstay_engine::Store;
use mainstay_engine::cluster::{ClusterOptions, Initial, MemberInfo, MemberUpdate};
use mainstay_engine::driver::{ClusterConfig, Core, Opened};
use mainstay_flags::config::Member;
use mainstay_net::peers::network;
use mainstay_net::serving::{Service, Serving};
use mainstay_runtime::{spawn_local, timer};

use super::core_config::CoreConfig;
use super::{ServeError, ports};

/// Delay between attempts to publish this member's attributes.
const PUBLISH_INTERVAL: Duration = Duration::from_millis(250);

/// How long the ready message waits for that. A full disk must not hold it up.
const PUBLISH_WAIT: Duration = Duration::from_secs(5);

/// The cluster configuration, or `None` for a standalone member. Without `initial`, etcd's flags say
/// how it starts.
pub(super) fn cluster_config(
    config: &Member,
    initial: Option<Initial>,
    opened: &Opened,
    reserved: &mut mainstay_runtime::net::ReservedPorts,
) -> Result<Option<ClusterConfig>, ServeError> {
    let failed = |error| ServeError::Store { data_dir: config.data_dir().to_owned(), error };
    let cluster = &config.cluster;
    if !cluster.is_enabled && !opened.was_clustered().map_err(failed)? {
        return Ok(None);
    }
    let initial = match initial.map_or_else(|| cluster.initial.clone(), Ok) {
        Ok(initial) => initial,
        // As in etcd, the bootstrap flags are ignored once the member has data.
        Err(_) if opened.has_data().map_err(failed)? => Initial::Alone,
        Err(problem) => return Err(ServeError::Cluster(problem)),
    };
    let client_urls = config.etcd.client_urls();
    let mut options = ClusterOptions { client_urls, initial, ..cluster.options.clone() };
    let mut listeners = cluster.listeners.clone();
    for url in &mut listeners {
        url.address = ports::check_free(&url.address, reserved)?;
    }
    let network = network(&listeners, &cluster.tls, &cluster.local_users);
    let network = network.map_err(ServeError::PeerNetwork)?;
    if cluster.detects_initial && !opened.has_data().map_err(failed)? {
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
        peer_urls: config.member().join.is_some().then(|| options.peer_urls.clone()),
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
    let id = attributes.id;
    let mut last_error = None;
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
