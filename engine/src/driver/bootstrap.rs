//! Establishes a member's identity at start-up. It gathers what the data directory and the peers
//! say; the decisions are in [`crate::cluster::bootstrap`].

use std::sync::Arc;

use mainstay_runtime::random;

use super::cluster_config::ClusterConfig;
use super::disk::offline::ImportedLog;
use super::disk::{DataDirectory, Identity, LogOptions, Marker};
use super::executor::StartError;
use super::peers::{JoinError, probe_acceptance, probe_all, request_join};
use super::restore::force_single_node;
use crate::cluster::bootstrap::{self, BootstrapError, Report};
use crate::cluster::{Initial, MemberInfo, ids};
use crate::peer::{PeerUrl, UrlError};
use crate::replica::{StoreController, incarnation_after};

/// Gives the directory an identity if it is to become a cluster member's, and carries out
/// `--force-new-cluster`. A directory that stays single-node gets its identity after WAL replay.
pub(super) fn prepare(
    directory: DataDirectory,
    config: Option<&ClusterConfig>,
    log: LogOptions,
) -> Result<DataDirectory, StartError> {
    let file = directory.identity_file();
    let is_forced = config.is_some_and(|config| config.options.force_new_cluster);
    if !is_forced {
        file.set(Marker::Forced, false)?;
    }
    let directory = establish(directory, config, log)?;
    // Also if the flag had nothing to do. After a crash before this, it has nothing to do either.
    file.set(Marker::Forced, is_forced)?;
    Ok(directory)
}

fn establish(
    directory: DataDirectory,
    config: Option<&ClusterConfig>,
    log: LogOptions,
) -> Result<DataDirectory, StartError> {
    let directory = directory.finish_setting_aside()?;
    let file = directory.identity_file();
    match (directory.identity()?, config) {
        (None, _) if directory.has_members() => Err(BootstrapError::IdentityMissing.into()),
        (Some(identity), Some(config)) if config.options.force_new_cluster => {
            let check = |members: &[MemberInfo], has_run: bool| {
                let has_peers = members.iter().any(|member| member.id != identity.member_id);
                if has_peers && !has_run {
                    return Err(BootstrapError::NothingToForce.into());
                }
                if has_peers && file.has(Marker::Forced) {
                    return Err(BootstrapError::ForcedBefore.into());
                }
                config.check_force(&identity, members)
            };
            let directory = force_single_node(directory, &identity, log, check)?;
            file.set(Marker::Removed, false)?;
            Ok(directory)
        }
        (Some(_), _) if file.has(Marker::Removed) => Err(StartError::Removed),
        (None, Some(config)) if config.options.force_new_cluster && config.names_peers() => {
            let path = directory.path().to_owned();
            if directory.is_fresh()? || ImportedLog::open(directory)?.is_some() {
                return Err(BootstrapError::NothingToForce.into());
            }
            Ok(DataDirectory::open(&path)?)
        }
        (None, Some(config)) if directory.is_fresh()? => {
            directory.write_identity(&config.first_identity()?)?;
            establish(directory, Some(config), log)
        }
        (None, Some(config)) if config.names_peers() => {
            let path = directory.path().to_owned();
            config.adopt(directory)?;
            Ok(DataDirectory::open(&path)?)
        }
        _ => Ok(directory),
    }
}

impl ClusterConfig {
    /// Whether the flags ask for a cluster with other members.
    fn names_peers(&self) -> bool {
        !self.options.initial.other_peer_urls().is_empty()
    }

    /// Determines the identity of a member that starts with an empty data directory.
    fn first_identity(&self) -> Result<Identity, StartError> {
        let options = &self.options;
        match &options.initial {
            Initial::Alone => Ok(self.single_identity(random()?, random()?)),
            Initial::New { cluster_id, member_id, members } => {
                let identity = Identity {
                    cluster_id: *cluster_id,
                    member_id: *member_id,
                    incarnation: 0,
                    voters: members.iter().map(|member| member.id).collect(),
                    members: members.clone(),
                };
                self.check_first_start(&identity)?;
                Ok(identity)
            }
            Initial::Join { peer_urls } => {
                let network = Arc::clone(&self.network);
                let own = options.peer_urls.clone();
                let response = request_join(network, &options.name, parse(peer_urls)?, own)?;
                // A member that lost its disk lost its votes too; a new incarnation signals that.
                let has_started = response.has_started(response.member_id);
                // The log names the voters only once they have changed.
                let is_initial = ids::cluster_id(&response.members) == response.cluster_id;
                let voters = response.members.iter().filter(|_| is_initial && !has_started);
                Ok(Identity {
                    cluster_id: response.cluster_id,
                    member_id: response.member_id,
                    incarnation: if has_started { incarnation_after(0, random()?) } else { 0 },
                    voters: voters.map(|member| member.id).collect(),
                    members: response.members,
                })
            }
        }
    }

    /// The identity of the only member of a cluster.
    pub(super) fn single_identity(&self, cluster_id: u64, member_id: u64) -> Identity {
        let peer_urls = self.options.peer_urls.clone();
        let members = vec![MemberInfo { id: member_id, peer_urls, ..MemberInfo::default() }];
        Identity { cluster_id, member_id, incarnation: 0, voters: vec![member_id], members }
    }

    /// Makes a directory that has a WAL and no identity a member of the cluster that the flags name.
    fn adopt(&self, directory: DataDirectory) -> Result<(), StartError> {
        let file = directory.identity_file();
        let imported = ImportedLog::open(directory)?.ok_or(BootstrapError::ServedStandalone)?;
        match &self.options.initial {
            _ if imported.is_empty() => Ok(file.write(&self.first_identity()?)?),
            Initial::New { cluster_id, member_id, members } => {
                let identity = imported.identity(*cluster_id, *member_id, members.clone());
                self.check_first_start(&identity)?;
                Ok(imported.seed(&identity)?)
            }
            Initial::Alone | Initial::Join { .. } => Err(BootstrapError::JoinWithData.into()),
        }
    }

    /// Checks a member whose state has been recovered against its flags and the running peers.
    pub(super) fn check_recovered(
        &self,
        identity: &Identity,
        controller: &StoreController,
        had_peers: bool,
    ) -> Result<(), StartError> {
        let members = controller.members();
        // Until a new member has replayed its own addition, its name and URL may be a predecessor's.
        let is_listed = members.iter().any(|member| member.id == identity.member_id);
        let known = if is_listed { &members } else { &identity.members };
        bootstrap::check_owner(identity.member_id, known, &self.options)?;
        if ImportedLog::awaits_first_election(identity, controller.sequencer().node().term()) {
            return self.check_first_start(identity);
        }
        let named = self.options.initial.other_peer_urls();
        if controller.is_clustered() || named.is_empty() {
            return Ok(());
        }
        let ids = (identity.cluster_id, identity.member_id);
        bootstrap::check_single_member(ids, had_peers, &self.probe(&named)?)?;
        tracing::warn!(
            "this member is the only one of its cluster, although --initial-cluster names others: \
             that flag applies only to a first start. Add members with etcdctl member add"
        );
        Ok(())
    }

    fn check_first_start(&self, identity: &Identity) -> Result<(), StartError> {
        let id = identity.member_id;
        let others = identity.members.iter().filter(|member| member.id != id);
        let urls: Vec<String> = others.flat_map(|other| other.peer_urls.clone()).collect();
        let reports = self.probe(&urls)?;
        // It may have cast votes that this disk does not record.
        if reports.iter().any(|(_, report)| report.has_started(id)) {
            return Err(StartError::Bootstrapped(id));
        }
        Ok(bootstrap::check_first_start((identity.cluster_id, id), &reports)?)
    }

    fn check_force(&self, identity: &Identity, members: &[MemberInfo]) -> Result<(), StartError> {
        let mut peers = Vec::new();
        for member in members.iter().filter(|member| member.id != identity.member_id) {
            peers.extend(parse(&member.peer_urls)?.into_iter().map(|url| (member.id, url)));
        }
        let own = self.peer_identity(identity);
        let reactions = probe_acceptance(Arc::clone(&self.network), own, peers)?;
        Ok(bootstrap::check_force(members, &reactions)?)
    }

    pub(super) fn probe(&self, urls: &[String]) -> Result<Vec<Report>, StartError> {
        if urls.is_empty() {
            return Ok(Vec::new());
        }
        let network = Arc::clone(&self.network);
        let own = self.options.peer_urls.clone();
        Ok(probe_all(network, &self.options.name, parse(urls)?, own)?)
    }
}

impl From<JoinError> for StartError {
    fn from(error: JoinError) -> StartError {
        StartError::Join(error.to_string())
    }
}

fn parse(urls: &[String]) -> Result<Vec<PeerUrl>, StartError> {
    let parse =
        |url: &String| url.parse().map_err(|error: UrlError| StartError::Join(error.to_string()));
    urls.iter().map(parse).collect()
}
