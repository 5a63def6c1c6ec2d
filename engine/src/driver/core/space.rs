//! Publishes how full the disk and the memory budget are.

use mainstay_runtime::memory::{self, Level};

use super::CoreState;

impl CoreState {
    pub(super) fn check_memory(&self) {
        self.shared.set_memory_room_bytes(memory::room_bytes());
        self.check_memory_level();
    }

    /// Also runs beside the slices that free memory, because a tick is too rare for a follower that catches up.
    pub(super) fn check_memory_level(&self) {
        self.shared.set_memory_is_short(memory::level() >= Level::Shed);
    }

    /// Runs at every tick of core 0, and after every WAL write while space is low.
    pub(super) fn check_space(&self) {
        let Some((mut space, has_failed)) = self.wal.as_ref().and_then(|wal| wal.space()) else {
            return;
        };
        space.queued = space.queued.max(self.shared.uncommitted_bytes() as u64);
        self.shared.space().set(&space);
        let full = has_failed || space.is_full();
        match (self.shared.set_disk_is_full(full), full) {
            (false, true) => tracing::warn!(
                free_bytes = space.free,
                reserved_bytes = space.reserve.saturating_add(space.snapshot.bytes),
                "the disk has no space for the WAL: writes that add data are refused. Free space, or \
                 compact at the current revision. If that is not enough, delete keys and compact again"
            ),
            (true, false) => tracing::info!("the disk has space for the WAL again"),
            _ => {}
        }
    }
}
