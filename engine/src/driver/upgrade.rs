//! Raises the format of the data directory.
//!
//! Format 4 concerns only the member itself, which raises it at its start. Format 5 waits until all members read
//! it, because snapshots travel. Until then each member can also be rolled back. A server without peers waits for
//! its first write, so that a start that is refused does not end the rollback.

use std::rc::Rc;
use std::time::Duration;

use mainstay_runtime::blocking;
use mainstay_runtime::timer::{sleep, timeout};

use super::core::CoreState;
use super::disk::{Density, DirectoryFormat, DiskError};
use super::peers::transport::Transport;
use super::simulated;
use crate::cluster::MemberInfo;
use crate::message::{Request, Response};
use crate::peer::COMPRESSED_FORMAT_VERSION;

/// The pause between two attempts, and the wait for the member list.
const INTERVAL: Duration = Duration::from_millis(500);

/// Raises the format before the server writes. A server on a full disk must still start, so a failure is left
/// to [`run`].
pub(super) fn raise(format: &DirectoryFormat, is_new_and_alone: bool) {
    let density = if is_new_and_alone { Density::Compressed } else { Density::Packed };
    let _retried = format.enable(density.min(allowed()));
}

/// Runs on core 0 until the format is the newest.
pub(super) async fn run(
    core: Rc<CoreState>,
    format: DirectoryFormat,
    peers: Option<Rc<dyn Transport>>,
) {
    let mut last_error: Option<DiskError> = None;
    let first_revision = core.shared().committed_revision();
    while !format.is_compressed() && !core.snapshots_have_to_stop() {
        sleep(INTERVAL).await;
        let is_in_use =
            core.shared().committed_revision() > first_revision || core.members().len() > 1;
        let is_agreed = is_in_use
            && allowed() == Density::Compressed
            && all_members_read_it(&core, peers.as_deref()).await;
        let density = if is_agreed { Density::Compressed } else { Density::Packed.min(allowed()) };
        if format.allows(density) || core.snapshots_have_to_stop() {
            continue;
        }
        let format = format.clone();
        match blocking(move || format.enable(density)).await {
            Ok(()) => {
                tracing::info!("the data directory has format {} from now on", density as u32)
            }
            Err(error) if last_error.as_ref() == Some(&error) => {}
            Err(error) => tracing::warn!("{}. It is tried again", last_error.insert(error)),
        }
    }
}

/// A simulation delays each format.
fn allowed() -> Density {
    match simulated::host().map_or(u32::MAX, |host| host.newest_format()) {
        ..4 => Density::Padded,
        4 => Density::Packed,
        5.. => Density::Compressed,
    }
}

/// Only an open connection counts: a member that is down may come back with an older version.
async fn all_members_read_it(core: &Rc<CoreState>, peers: Option<&dyn Transport>) -> bool {
    if !core.shared().is_clustered() {
        return true;
    }
    let Some(peers) = peers.filter(|_| core.shared().leader() != 0) else { return false };
    let all_read = |members: &[MemberInfo]| {
        all_have_version(core.shared().member(), members, |id| peers.version_of(id))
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
) -> bool {
    let ids = || members.iter().map(|member| member.id);
    ids().any(|id| id == own)
        && ids().all(|id| id == own || version_of(id) >= Some(COMPRESSED_FORMAT_VERSION))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_other_member_must_be_connected_with_the_version() {
        let versions = |id| [None, None, Some(6), Some(7), Some(5), None][id as usize];
        for (ids, expected) in [
            (&[1, 2, 3][..], true),
            (&[1, 2, 4], false),
            (&[1, 2, 5], false),
            (&[2, 3], false),
            (&[], false),
        ] {
            let member = |&id: &u64| MemberInfo { id, ..MemberInfo::default() };
            let members: Vec<MemberInfo> = ids.iter().map(member).collect();
            assert_eq!(all_have_version(1, &members, versions), expected, "{ids:?}");
        }
    }
}
