//! Raises the data directory to format 4 once no member can need an older version to read it.
//!
//! Until the last member of a cluster is upgraded, each of the others may have to be rolled back.
//! Nothing that members send each other depends on the format, so each decides for itself.

use std::rc::Rc;
use std::time::Duration;

use super::core::CoreState;
use super::disk::{DirectoryFormat, DiskError};
use super::peers::transport::Transport;
use super::timer::{sleep, timeout};
use super::{blocking, simulated};
use crate::cluster::MemberInfo;
use crate::message::{Request, Response};
use crate::peer::DENSE_FORMAT_VERSION;

/// The interval between two looks at the members' versions, and the wait for the member list.
const INTERVAL: Duration = Duration::from_millis(500);

/// Raises the format of a server without peers, before it writes. After a failure, such as a full
/// disk, [`run`] tries again.
pub(super) fn raise_alone(format: &DirectoryFormat) {
    if is_allowed() {
        let _retried = format.enable_dense();
    }
}

/// Runs on core 0 until the format is raised.
pub(super) async fn run(
    core: Rc<CoreState>,
    format: DirectoryFormat,
    peers: Option<Rc<dyn Transport>>,
) {
    let mut last_error: Option<DiskError> = None;
    while !format.is_dense() {
        sleep(INTERVAL).await;
        if !is_allowed() || !all_members_read_it(&core, peers.as_deref()).await {
            continue;
        }
        if core.snapshots_have_to_stop() {
            return;
        }
        let format = format.clone();
        match blocking(move || format.enable_dense()).await {
            Ok(()) => tracing::info!(
                "every member reads format 4 of the data directory, which is used from now on"
            ),
            Err(error) if last_error.as_ref() == Some(&error) => {}
            Err(error) => tracing::warn!("{}. It is tried again", last_error.insert(error)),
        }
    }
}

fn is_allowed() -> bool {
    simulated::host().is_none_or(|host| host.allows_dense_format())
}

/// Only an open connection counts: a member that is down may come back with an older version.
async fn all_members_read_it(core: &Rc<CoreState>, peers: Option<&dyn Transport>) -> bool {
    if !core.shared().is_clustered() {
        return true;
    }
    let Some(peers) = peers.filter(|_| core.shared().leader() != 0) else { return false };
    let own = core.shared().member();
    let all_read = |members: &[MemberInfo]| {
        all_have_version(own, members, |id| peers.version_of(id), DENSE_FORMAT_VERSION)
    };
    if !all_read(&core.members()) {
        return false;
    }
    // A member that is catching up does not know of the newest members.
    let current = timeout(INTERVAL, core.submit(Request::Members { linearizable: true })).await;
    matches!(current, Some(Ok(Response::Members(members))) if all_read(&members))
}

fn all_have_version(
    own: u64,
    members: &[MemberInfo],
    version_of: impl Fn(u64) -> Option<u16>,
    least: u16,
) -> bool {
    let ids = || members.iter().map(|member| member.id);
    ids().any(|id| id == own) && ids().all(|id| id == own || version_of(id) >= Some(least))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_other_member_must_be_connected_with_the_version() {
        let versions = |id| [None, None, Some(2), Some(3), Some(1), None][id as usize];
        for (ids, expected) in [
            (&[1, 2, 3][..], true),
            (&[1, 2, 4], false),
            (&[1, 2, 5], false),
            (&[2, 3], false),
            (&[], false),
        ] {
            let member = |&id: &u64| MemberInfo { id, ..MemberInfo::default() };
            let members: Vec<MemberInfo> = ids.iter().map(member).collect();
            assert_eq!(all_have_version(1, &members, versions, 2), expected, "{ids:?}");
        }
    }
}
