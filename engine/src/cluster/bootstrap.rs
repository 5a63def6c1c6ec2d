//! The checks that keep a starting member from forming a second cluster beside the one that its
//! operator means. A member either joins that cluster or refuses to start.

use super::{ClusterOptions, MemberInfo};
use crate::peer::JoinResponse;

/// Why a member refuses to start. Every message says what to do.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum BootstrapError {
    #[error(
        "the data directory belongs to a cluster member, and its file member/identity is missing. \
         Put the file back. Or, if the cluster has a quorum, empty the data directory and start \
         with --initial-cluster-state=existing. Or, if the cluster is lost, keep the data with \
         mainstayctl salvage"
    )]
    IdentityMissing,
    #[error(
        "the data directory has been served as a single-node store, and the flags name other \
         members, which cannot have the same log. Start it without them and use etcdctl member \
         add; or take a backup and restore it on every member"
    )]
    ServedStandalone,
    #[error(
        "--initial-cluster-state=existing, and the data directory holds imported data. A member \
         that joins gets its data from the cluster: empty the data directory"
    )]
    JoinWithData,
    #[error(
        "the member at {url} belongs to cluster {theirs:x}, and this one would form cluster \
         {own:x}. All members of a new cluster need the same --initial-cluster and \
         --initial-cluster-token, and either no data or data from the same backup. To join a \
         running cluster, use etcdctl member add, an empty data directory and \
         --initial-cluster-state=existing"
    )]
    OtherCluster { url: String, theirs: u64, own: u64 },
    #[error(
        "the member at {url} belongs to a running cluster that does not list member {id:x}. Use \
         etcdctl member add, an empty data directory and --initial-cluster-state=existing"
    )]
    NotListed { url: String, id: u64 },
    #[error(
        "this member is a cluster of its own, and the member at {url}, which its flags name, \
         serves another one. Decide which data is right. Empty the other data directory, and add \
         that member with etcdctl member add; or, if the two are unrelated, correct \
         --initial-cluster"
    )]
    SecondCluster { url: String },
    #[error(
        "the data directory belongs to member {owner:x}, and --name and \
         --initial-advertise-peer-urls are those of member {named:x}. Data directories cannot be \
         copied between members: empty it and start with --initial-cluster-state=existing"
    )]
    OtherMember { owner: u64, named: u64 },
    #[error(
        "--force-new-cluster: {running} of the {voters} voters are running without this member, \
         and they are a quorum. Start without the flag; or stop them first if this member's data \
         is to replace theirs"
    )]
    QuorumIsRunning { running: usize, voters: usize },
    #[error(
        "--force-new-cluster: member {by:x} is running and has removed this one. Add this member \
         to that cluster again, with an empty data directory; or stop that cluster first"
    )]
    RemovedFromRunning { by: u64 },
    #[error(
        "--force-new-cluster was already used at this member's last start, and would now remove the \
         members that have joined since. Remove the flag. If the quorum is lost again, start the \
         member once without the flag, stop it, and then give the flag again"
    )]
    ForcedBefore,
    #[error(
        "--force-new-cluster rescues the data of a member that has run in its cluster, and this \
         directory is empty or was just restored, so the flag would split the cluster. Remove it. To \
         begin with one member, name no others in the flags of the server and of the restore"
    )]
    NothingToForce,
    #[error(
        "this member's data is damaged, and the other members that respond are not a quorum from \
         which it could get it again. Start them, and then this one. If that is not possible: \
         {damage}"
    )]
    DamagedWithoutQuorum { damage: String },
}

/// How a running member of the same cluster reacts to a connection from this one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reaction {
    Accepts,
    SaysRemoved,
}

/// A peer's URL and what it reports about its cluster.
pub(crate) type Report = (String, JoinResponse);

/// Checks a member that has never taken part in its cluster against the peers that are running.
pub(crate) fn check_first_start(
    (cluster_id, id): (u64, u64),
    reports: &[Report],
) -> Result<(), BootstrapError> {
    for (url, report) in reports {
        let lists = report.members.iter().any(|member| member.id == id);
        // A peer that has not formed a cluster yet may be the one that is misconfigured.
        let is_formed = report.members.iter().any(|member| report.has_started(member.id));
        let url = url.clone();
        if report.cluster_id != cluster_id && (is_formed || lists) {
            let theirs = report.cluster_id;
            let own = cluster_id;
            return Err(BootstrapError::OtherCluster { url, theirs, own });
        }
        if is_formed && !lists {
            return Err(BootstrapError::NotListed { url, id });
        }
    }
    Ok(())
}

/// Checks the only member of a cluster against the peers that its flags name. They may be its
/// former peers, which it will fence, or by now members of an unrelated cluster.
pub(crate) fn check_single_member(
    (cluster_id, id): (u64, u64),
    had_peers: bool,
    reports: &[Report],
) -> Result<(), BootstrapError> {
    let is_rival = |(_, report): &&Report| {
        if report.cluster_id != cluster_id {
            return !had_peers || report.member_id != 0;
        }
        let is_copy = report.members.iter().all(|member| member.id == id);
        let has_left = report.members.iter().all(|member| member.id != id);
        !report.members.is_empty() && (is_copy || has_left)
    };
    match reports.iter().find(is_rival) {
        Some((url, _)) => Err(BootstrapError::SecondCluster { url: url.clone() }),
        None => Ok(()),
    }
}

/// Checks that the data directory of member `id` is not started in the place of another member.
pub(crate) fn check_owner(
    id: u64,
    members: &[MemberInfo],
    options: &ClusterOptions,
) -> Result<(), BootstrapError> {
    let is_named = |member: &&MemberInfo| {
        // A name is empty until the entry that publishes it is known to be committed.
        (member.name == options.name || member.name.is_empty())
            && member.peer_urls.iter().any(|url| options.peer_urls.contains(url))
    };
    match members.iter().find(is_named).filter(|named| named.id != id) {
        Some(named) => Err(BootstrapError::OtherMember { owner: id, named: named.id }),
        None => Ok(()),
    }
}

/// Checks that `--force-new-cluster` does not split off from a cluster that works.
pub(crate) fn check_force(
    members: &[MemberInfo],
    reactions: &[(u64, Reaction)],
) -> Result<(), BootstrapError> {
    if let Some((by, _)) = reactions.iter().find(|(_, how)| *how == Reaction::SaysRemoved) {
        return Err(BootstrapError::RemovedFromRunning { by: *by });
    }
    let voters = members.iter().filter(|member| !member.is_learner);
    let is_running = |voter: &&MemberInfo| reactions.iter().any(|(id, _)| *id == voter.id);
    let running = voters.clone().filter(is_running).count();
    let voters = voters.count();
    if running > voters / 2 {
        Err(BootstrapError::QuorumIsRunning { running, voters })
    } else {
        Ok(())
    }
}

/// Whether the `running` peers of member `id` are a quorum without it, by the member list of each
/// of their `responses`. Then they hold every committed entry.
pub(crate) fn others_are_quorum(id: u64, running: &[u64], responses: &[JoinResponse]) -> bool {
    let agrees = |response: &JoinResponse| {
        let voters = response.members.iter().filter(|member| !member.is_learner);
        let is_running = |voter: &&MemberInfo| voter.id != id && running.contains(&voter.id);
        response.members.iter().any(|member| member.id == id)
            && voters.clone().filter(is_running).count() > voters.count() / 2
    };
    !responses.is_empty() && responses.iter().all(agrees)
}

#[cfg(test)]
mod tests {
    use super::*;

    const OWN: (u64, u64) = (7, 1);

    fn members(ids: &[u64], started: bool) -> Vec<MemberInfo> {
        let member = |&id: &u64| MemberInfo {
            id,
            name: if started { format!("m{id}") } else { String::new() },
            peer_urls: vec![format!("url{id}")],
            ..MemberInfo::default()
        };
        ids.iter().map(member).collect()
    }

    fn report(cluster_id: u64, ids: &[u64], started: bool) -> [Report; 1] {
        let response = JoinResponse::new(cluster_id, members(ids, started), &["url1".to_owned()]);
        [("url2".to_owned(), response)]
    }

    #[test]
    fn first_start_is_refused_beside_a_cluster_that_it_cannot_join() {
        for (cluster_id, ids, started, allowed) in [
            (7, &[1, 2, 3][..], false, true),
            (7, &[2, 3], true, false),
            (8, &[1, 2, 3], false, false),
            (8, &[2], true, false),
            (8, &[2, 4], false, true),
        ] {
            let result = check_first_start(OWN, &report(cluster_id, ids, started));
            assert_eq!(result.is_ok(), allowed, "{cluster_id} {ids:?} {started}");
        }
    }

    #[test]
    fn single_member_starts_beside_former_peers_but_not_beside_a_rival() {
        for (cluster_id, ids, had_peers, allowed) in [
            (7, &[1, 2, 3][..], true, true),
            (7, &[2], true, false),
            (7, &[1], true, false),
            (8, &[2], true, true),
            (8, &[1, 2], true, false),
            (8, &[2], false, false),
        ] {
            let result = check_single_member(OWN, had_peers, &report(cluster_id, ids, true));
            assert_eq!(result.is_ok(), allowed, "{cluster_id} {ids:?} {had_peers}");
        }
    }

    #[test]
    fn last_member_starts_beside_one_that_it_removed_but_not_beside_a_copy() {
        for (responder, allowed) in [(2, true), (1, false)] {
            let response = JoinResponse::of_member((7, responder), members(&[1], true), &[]);
            let reports = Vec::from_iter(response.map(|response| ("url2".to_owned(), response)));
            assert_eq!(check_single_member(OWN, true, &reports).is_ok(), allowed, "{responder}");
        }
    }

    #[test]
    fn directory_may_be_renamed_or_moved_but_not_take_the_place_of_a_member() {
        for (name, url, allowed) in [
            ("m1", "url1", true),
            ("new", "url9", true),
            ("m2", "url1", true),
            ("m2", "url2", false),
        ] {
            let name = name.to_owned();
            let peer_urls = vec![url.to_owned()];
            let options = ClusterOptions { name, peer_urls, ..ClusterOptions::default() };
            assert_eq!(check_owner(1, &members(&[1, 2], true), &options).is_ok(), allowed, "{url}");
        }
    }

    #[test]
    fn damaged_member_relies_only_on_a_quorum_that_lists_it() {
        for (lists, running, expected) in [
            (&[&[1, 2, 3][..]][..], &[2, 3][..], true),
            (&[&[1, 2, 3]], &[1, 2], false),
            (&[&[1, 2]], &[2], false),
            (&[&[2, 3]], &[2, 3], false),
            (&[&[1, 2, 3], &[1, 2, 3, 4, 5]], &[2, 3], false),
            (&[&[1, 2, 3, 4, 5]], &[2, 3, 5], true),
            (&[], &[], false),
        ] {
            let response = |ids: &&[u64]| JoinResponse::new(7, members(ids, true), &[]);
            let responses: Vec<JoinResponse> = lists.iter().map(response).collect();
            assert_eq!(others_are_quorum(1, running, &responses), expected, "{lists:?}");
        }
    }

    #[test]
    fn force_is_refused_while_the_others_have_a_quorum() {
        let three = members(&[1, 2, 3], true);
        assert!(check_force(&three, &[(2, Reaction::Accepts)]).is_ok());
        assert!(check_force(&three, &[(2, Reaction::Accepts), (3, Reaction::Accepts)]).is_err());
        assert!(check_force(&three, &[(2, Reaction::SaysRemoved)]).is_err());
    }
}
