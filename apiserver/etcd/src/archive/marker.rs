//! Makes the `mainstayctl` of earlier releases refuse `latest`, where it would see only the backups from
//! before an upgrade.
//!
//! The marker is the folder `archive-CLUSTER-HISTORY-0`. Those releases take it for another member's
//! archive with a segment of a later format, which may reach further than all others. Their servers never
//! continue it, and restores of a file, a revision or a time do not need it.

use std::io;

use super::Archive;
use super::directory::base_name;
use super::format::{Base, later_segment};
use crate::backup::Inventory;

/// The number of a marker. Those of archives begin at 1.
pub(super) const NUMBER: u64 = 0;

/// Keeps a marker for `history` as long as the location has backups of an earlier layout. Blocks.
pub(crate) fn update_marker(
    inventory: &Inventory,
    (cluster_id, member_id): (u64, u64),
    history: u64,
) -> io::Result<()> {
    let name = format!("archive-{cluster_id:016x}-{history:016x}-{NUMBER}");
    let (path, exists) = (inventory.location.folder(&name).plain(), inventory.has_folder(&name));
    let earlier = || inventory.backups.iter().filter(|backup| backup.has_earlier_layout());
    if earlier().next().is_none() {
        return if exists { path.remove_all() } else { Ok(()) };
    }
    path.create()?;
    let marker = Archive { path, cluster_id, history: None, member_id: history, number: NUMBER };
    let mut files = vec![(marker.segment_path(0), later_segment())];
    // With `--history`, they read only archives that have a base file for one of its backups. The newest
    // backup expires last, and no target has the revision 0.
    let newest = earlier().rfind(|backup| backup.history == Some(history));
    if let Some(name) = newest.and_then(|backup| base_name(&backup.name)) {
        let base = Base {
            start_index: 0,
            start_revision: 0,
            revision: 0,
            end_index: 0,
            end_revision: 0,
            time_ms: 0,
        };
        files.push((marker.path.object(&name), base.encode()));
    }
    for (file, bytes) in files {
        if !file.exists()? {
            file.write(&format!("{member_id:016x}.part"), &bytes)?;
        }
    }
    Ok(())
}
