//! Refuses to serve an empty store beside backups, which show that the data is missing and not new.
//!
//! The flag that overrides this names the histories, so it cannot act again on a later loss.

use std::collections::BTreeSet;
use std::sync::mpsc;
use std::{io, thread};

use mainstay_backup::inventory::Inventory;
use mainstay_engine::Revision;
use mainstay_engine::cluster::Initial;
use mainstay_engine::driver::disk::lineage::{self, Origin};
use mainstay_engine::driver::disk::offline::IdleDirectory;
use mainstay_engine::driver::disk::{DataDirectory, catching_up};
use mainstay_engine::driver::peers::probe_membership;
use mainstay_etcd::backup::Backups;
use mainstay_flags::config::Member;
use mainstay_net::peers::network;
use mainstay_runtime::thread::in_this_context;

use super::ServeError;
use crate::limits::BACKUP_LISTING_WAIT;

/// What a member without data does about its backups.
pub(super) enum EmptyStart {
    /// It has data, or they have none.
    Unconcerned,
    /// The flag gives up their data, which has revisions up to this one.
    Abandons(Revision),
    /// Its cluster is to supply the data.
    Expects(Expected),
}

/// A cluster that is below the member's backups has been formed without their data.
#[derive(Clone)]
pub(super) struct Expected {
    pub(super) revision: Revision,
    pub(super) refusal: String,
}

/// Runs before anything is written, so that a restore or the missing volume can take the directory's place.
pub(super) fn check(config: &Member) -> Result<EmptyStart, ServeError> {
    let Some(backups) = &config.backups else { return Ok(EmptyStart::Unconcerned) };
    let is_unused = DataDirectory::is_unused(config.data_dir());
    if joins(config) || !(is_unused || has_yet_to_catch_up(config)) {
        return Ok(EmptyStart::Unconcerned);
    }
    let Some(inventory) = inventory_at(backups).filter(|it| !it.backups.is_empty()) else {
        return Ok(EmptyStart::Unconcerned);
    };
    let histories: BTreeSet<u64> =
        inventory.backups.iter().map(|one| one.history.unwrap_or(one.cluster_id)).collect();
    if histories.iter().all(|id| config.abandoned_histories.contains(id)) {
        return Ok(EmptyStart::Abandons(inventory.highest_revision()));
    }
    let ids = Vec::from_iter(histories.iter().map(|id| format!("{id:016x}")));
    let way_out =
        format!("To start without that data, give --backup-abandon-history={}", ids.join(","));
    // The peers are asked last, since they may form their cluster and back it up meanwhile.
    let cluster_id = if is_unused {
        running_cluster(config)?
    } else {
        IdleDirectory::cluster_id_of(config.data_dir())
    };
    let Some(cluster_id) = cluster_id else {
        return Err(ServeError::Flag(format!(
            "the data directory {} is empty, and {} has backups, so data is missing. Mount its volume, \
             restore a backup (docs/how-to/backup.md), or first start the members that have the data. {way_out}",
            config.data_dir().display(),
            backups.location,
        )));
    };
    let revision = highest_revision_of(&inventory, cluster_id);
    let refusal = format!(
        "the cluster has not reached revision {revision} of the backups in {}, so data is missing. Stop all \
         members, and restore a backup (docs/how-to/backup.md). {way_out}",
        backups.location,
    );
    Ok(EmptyStart::Expects(Expected { revision, refusal }))
}

/// The highest revision of the member's backups if it is about to begin a new history, and otherwise 0.
pub(super) fn backed_up(config: &Member) -> io::Result<Revision> {
    let Some(backups) = &config.backups else { return Ok(0) };
    let has_lost = lineage::lost_revisions(&config.data_dir().join("member"))?.is_some();
    if !has_lost && !config.cluster.options.force_new_cluster {
        return Ok(0);
    }
    Ok(inventory_at(backups).map_or(0, |inventory| inventory.highest_revision()))
}

/// Whether the member began empty, and has never had its cluster's data.
fn has_yet_to_catch_up(config: &Member) -> bool {
    let lineage = lineage::read(&config.data_dir().join("member")).ok().flatten();
    catching_up::is_pending(config.data_dir())
        && lineage.is_some_and(|it| it.origin == Origin::Empty)
}

/// Where a cluster has backups of its own, the others are those of a predecessor or a rehearsal.
fn highest_revision_of(inventory: &Inventory, cluster_id: u64) -> Revision {
    let own = inventory.backups.iter().filter(|backup| backup.cluster_id == cluster_id);
    let highest = own.filter_map(|backup| Some(backup.record?.revision)).max();
    highest.unwrap_or_else(|| inventory.highest_revision())
}

/// Whether the member gets its data from a running cluster.
pub(super) fn joins(config: &Member) -> bool {
    config.cluster.is_added || config.join.as_ref().is_some_and(|it| it.through.is_some())
}

/// A location that cannot be read keeps no server from starting. The backup task reports it.
fn inventory_at(backups: &Backups) -> Option<Inventory> {
    let (sender, listed) = mpsc::channel();
    let location = backups.location.clone();
    thread::spawn(in_this_context(move || sender.send(Inventory::read(&location)).is_ok()));
    listed.recv_timeout(BACKUP_LISTING_WAIT).ok()?.ok()
}

/// The ID of a cluster that has formed, and in which one of the peers in `--initial-cluster` runs.
fn running_cluster(config: &Member) -> Result<Option<u64>, ServeError> {
    let cluster = &config.cluster;
    let Ok(Initial::New { member_id, members, .. }) = &cluster.initial else { return Ok(None) };
    for other in members.iter().filter(|member| member.id != *member_id) {
        let network = network(&[], &cluster.tls, &cluster.local_users);
        let network = network.map_err(ServeError::PeerNetwork)?;
        let urls = other.peer_urls.iter().filter_map(|url| url.parse().ok()).collect();
        let own = &cluster.options;
        let report = probe_membership(network, &own.name, urls, own.peer_urls.clone());
        let report = report.map_err(|error| ServeError::Cluster(error.to_string()))?;
        if let Some(report) = report
            && report.members.iter().any(|member| report.has_started(member.id))
        {
            return Ok(Some(report.cluster_id));
        }
    }
    Ok(None)
}
