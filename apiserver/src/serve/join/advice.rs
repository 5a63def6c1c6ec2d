//! The engine's errors advise etcd's flags and commands, which a member with a token cannot use.

use mainstay_engine::cluster::bootstrap::BootstrapError;
use mainstay_engine::driver::StartError;
use mainstay_join::restored::RECOVERY;

const REJOIN: &str = "move this data directory aside, and start with --join and a new token from \
                      `mainstayctl member-token` (`mainstayctl join` with the package)";

/// The message for such a member, if it differs.
pub(in crate::serve) fn message(error: &StartError) -> Option<String> {
    let error = match error {
        StartError::Removed => {
            return Some(format!(
                "the member has been permanently removed from the cluster. To return, {REJOIN}"
            ));
        }
        StartError::Bootstrap(error) => error,
        _ => return None,
    };
    Some(match error {
        BootstrapError::IdentityMissing => format!(
            "its file member/identity is missing. Put the file back. Or, if the cluster has a quorum, \
             {REJOIN}. Or, if the cluster is lost, keep the data with mainstayctl salvage"
        ),
        BootstrapError::OtherCluster { url, .. } | BootstrapError::NotListed { url, .. } => {
            format!(
                "the member at {url} belongs to a cluster that this data is not part of. To join it, \
             {REJOIN}. {RECOVERY}"
            )
        }
        BootstrapError::OtherMember { owner, named } => format!(
            "it belongs to member {owner:x}, and this server has the name and address of member \
             {named:x}. Data directories cannot be copied between members: {REJOIN}"
        ),
        BootstrapError::RemovedFromRunning { by } => format!(
            "--force-new-cluster: member {by:x} is running and has removed this one. Stop that cluster \
             first; or, to return to it, {REJOIN}"
        ),
        // The other errors name no such flag, or need one to occur.
        _ => return None,
    })
}
