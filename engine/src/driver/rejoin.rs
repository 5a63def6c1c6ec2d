//! Repairs a member whose WAL or snapshots are damaged beyond single entries.
//!
//! A member that has lost frame headers or the end of its WAL cannot tell which entries it has
//! acknowledged and for whom it has voted. So it does what a member with a lost disk does: it
//! starts empty as a new incarnation, which counts towards no quorum until it has caught up. It
//! changes nothing unless the other voters are running and are a quorum, which holds every
//! committed entry.

use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use mainstay_runtime::timer::{monotonic_ms, sleep};
use mainstay_runtime::{blocking, random};

use super::cluster_config::ClusterConfig;
use super::core::CoreState;
use super::disk::{DataDirectory, DiskError, Identity, SetAside};
use super::executor::StartError;
use super::simulated;
use crate::cluster::MemberInfo;
use crate::cluster::bootstrap::{BootstrapError, others_are_quorum};
use crate::limits::REJOIN_WAIT_MS;
use crate::peer::JoinResponse;
use crate::replica::incarnation_after;
use crate::restored::Rest;

/// The pause between two queries of the peers, and between two looks at the member's progress.
const PAUSE: Duration = Duration::from_millis(250);

/// Makes the data directory at `path`, whose recovery has failed with `error`, that of a member
/// that rejoins its cluster. `recovered` is what could be read.
///
/// # Errors
/// `error` is not damage, or no peers can repair it.
pub(super) fn prepare(
    path: &Path,
    config: Option<&ClusterConfig>,
    recovered: &Rest,
    error: DiskError,
) -> Result<DataDirectory, StartError> {
    let Some(config) = config.filter(|_| error.is_damage()) else { return Err(error.into()) };
    let directory = DataDirectory::open(path)?;
    let Some(identity) = directory.identity()? else { return Err(error.into()) };
    let peers = Peers::of(&identity, config, recovered);
    if peers.urls.is_empty() {
        return Err(error.into());
    }
    let damage = error.to_string();
    let Some(members) = peers.wait_for_quorum()? else {
        return Err(BootstrapError::DamagedWithoutQuorum { damage }.into());
    };
    let incarnation = incarnation_after(identity.incarnation, random()?);
    // As for any member that joins, the voters come from the log.
    directory.write_identity(&Identity { incarnation, voters: Vec::new(), members, ..identity })?;
    let directory = directory.set_data_aside()?;
    tracing::warn!(
        "the data directory is damaged, and the other members are a quorum: this member gets the \
         data from them as a learner, and then votes again. Until then its old files are kept as \
         *.damaged; nothing else is to be done but to check the disk. The error was: {damage}"
    );
    Ok(directory)
}

/// What a damaged member knows of its peers.
struct Peers<'a> {
    identity: &'a Identity,
    config: &'a ClusterConfig,
    urls: Vec<String>,
    /// They may still run, as a cluster that this member has left by `--force-new-cluster`.
    removed: Vec<u64>,
}

impl<'a> Peers<'a> {
    fn of(identity: &'a Identity, config: &'a ClusterConfig, recovered: &Rest) -> Peers<'a> {
        let mut members = identity.members.clone();
        let mut removed = Vec::new();
        for (name, content) in &recovered.documents {
            let Some(id) = MemberInfo::id_of_document(name) else { continue };
            match MemberInfo::decode(content) {
                Some(info) => members.push(MemberInfo { id, ..info }),
                None => removed.push(id),
            }
        }
        members.retain(|member| member.id != identity.member_id && !removed.contains(&member.id));
        let mut urls = config.options.initial.other_peer_urls();
        urls.extend(members.into_iter().flat_map(|member| member.peer_urls));
        urls.sort_unstable();
        urls.dedup();
        Peers { identity, config, urls, removed }
    }

    /// The members, once the other voters respond and are a quorum. They may be starting too.
    fn wait_for_quorum(&self) -> Result<Option<Vec<MemberInfo>>, StartError> {
        let deadline_ms = monotonic_ms() + REJOIN_WAIT_MS;
        loop {
            let members = self.find_quorum()?;
            if members.is_some() || simulated::is_entered() || monotonic_ms() >= deadline_ms {
                return Ok(members);
            }
            std::thread::sleep(PAUSE);
        }
    }

    fn find_quorum(&self) -> Result<Option<Vec<MemberInfo>>, StartError> {
        let own = self.identity.member_id;
        let Some(first) = self.query(&self.urls)?.into_iter().next() else { return Ok(None) };
        let mut running = Vec::new();
        let mut responses = Vec::new();
        let is_peer = |member: &&MemberInfo| member.id != own && !self.removed.contains(&member.id);
        for member in first.members.iter().filter(is_peer) {
            if let Some(response) = self.query(&member.peer_urls)?.pop() {
                running.push(member.id);
                responses.push(response);
            }
        }
        Ok(others_are_quorum(own, &running, &responses).then_some(first.members))
    }

    /// The responses of those at `urls` that belong to this member's cluster.
    fn query(&self, urls: &[String]) -> Result<Vec<JoinResponse>, StartError> {
        let responses = self.config.probe(urls)?.into_iter().map(|(_, response)| response);
        Ok(responses.filter(|one| one.cluster_id == self.identity.cluster_id).collect())
    }
}

/// Deletes the damaged files once the member has applied the entry that readmits it, and with it
/// everything that they held. Runs on core 0.
pub(super) async fn delete_when_repaired(core: Rc<CoreState>, files: SetAside) {
    let is_repaired = || {
        let applied = core.shared().committed_index();
        core.with_controller(|member| {
            let node = member.sequencer().node();
            let membership = node.membership_at(applied);
            membership.is_some_and(|all| all.incarnation(node.id()) == node.incarnation())
        })
    };
    while !is_repaired() {
        sleep(PAUSE).await;
    }
    match blocking(move || files.delete()).await {
        Ok(()) => tracing::info!("this member has its data again: the *.damaged files are deleted"),
        Err(error) => tracing::warn!("cannot delete the *.damaged files in member/: {error}"),
    }
}
