//! How the last free space of a disk is divided, so that reclaiming space never needs more of it.
//!
//! Ordinary writes leave a reserve, and room for one snapshot. A disk that has less is full. That snapshot
//! is then taken, and the WAL goes on in small segments within the reserve: for a follower's entries, for
//! deletions, and last for a compaction, which releases everything before the snapshot.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Mutex, PoisonError};

use crate::log::frame::BLOCK_BYTES;

const BLOCK: u64 = BLOCK_BYTES as u64;

/// What the next snapshot has yet to write.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct NextSnapshot {
    pub(crate) bytes: u64,
    pub(crate) has_begun: bool,
    /// The size of a further one.
    pub(crate) whole_bytes: u64,
}

/// A measurement of the disk, in bytes. All margins are fractions of `reserve`.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Space {
    pub(crate) reserve: u64,
    pub(crate) free: u64,
    pub(crate) snapshot: NextSnapshot,
    /// What the WAL has preallocated and not written.
    pub(crate) unused: u64,
    /// The frames that have been accepted and have no place yet.
    pub(crate) queued: u64,
}

impl Space {
    /// What ordinary writes may take of the free space.
    pub(crate) fn ordinary(&self) -> u64 {
        self.free.saturating_sub(self.reserve).saturating_sub(self.snapshot.bytes)
    }

    /// Whether the disk can fill between two periodic checks.
    pub(crate) fn is_low(&self) -> bool {
        self.ordinary() / 16 < self.reserve
    }

    pub(crate) fn is_full(&self) -> bool {
        self.ordinary() <= self.queued.saturating_sub(self.unused)
    }

    /// Whether ordinary writes have plenty of room without these `bytes` of spare segments.
    pub(crate) fn may_keep_spares(&self, bytes: u64) -> bool {
        self.ordinary() >= self.reserve + 2 * bytes
    }

    /// The size of the next segment, unless none of `needed` bytes fits. Segments shrink with the
    /// free space, because the newest cannot be released.
    pub(crate) fn segment_bytes(&self, wanted: u64, needed: u64) -> Option<u64> {
        let usable = self.free.saturating_sub(self.reserve / 64);
        let small = (self.reserve / 16).min(usable / 4).max(4 * BLOCK);
        let bytes = wanted.min((self.ordinary() / 2).max(small) / BLOCK * BLOCK).max(needed);
        (bytes <= usable).then_some(bytes)
    }

    /// The bytes of further entries that leave room for votes and compactions. Large frames may leave
    /// half of a small segment empty, and its key index may take as much again.
    fn room(&self) -> u64 {
        let owed = if self.snapshot.has_begun { self.snapshot.bytes } else { 0 };
        let in_new_segments =
            |owed| self.free.saturating_sub(owed).saturating_sub(self.reserve / 16) / 4;
        let in_present_ones = self.unused.saturating_sub((self.reserve / 1024).max(2 * BLOCK));
        // Only a later snapshot can release these entries, so they leave room for one while there is any.
        // The present segments do not count then, because filling one allocates the next.
        let with_another = owed + self.snapshot.whole_bytes;
        let room = if self.fits_snapshot(with_another, true) {
            in_new_segments(with_another)
        } else {
            in_new_segments(owed).max(in_present_ones)
        };
        room.saturating_sub(self.queued)
    }

    /// Whether a snapshot may begin. Only one that a compaction waits for may take most of the reserve.
    pub(crate) fn fits_snapshot(&self, bytes: u64, is_awaited: bool) -> bool {
        self.free.saturating_sub(self.reserve / if is_awaited { 32 } else { 4 }) > bytes
    }
}

/// What core 0 tells all cores about the disks of the cluster.
#[derive(Debug)]
pub(crate) struct SharedSpace {
    room: AtomicU64,
    /// The part of the room that a leader leaves, since its followers' disks are never quite equal.
    margin: AtomicU64,
    /// This member leads, and has no quorum without members whose disks are full.
    quorum_is_full: AtomicBool,
    full_peers: Mutex<Vec<u64>>,
}

impl SharedSpace {
    pub(crate) fn new() -> SharedSpace {
        let (margin, quorum_is_full, full_peers) = Default::default();
        SharedSpace { room: u64::MAX.into(), margin, quorum_is_full, full_peers }
    }

    pub(crate) fn set(&self, space: &Space) {
        self.room.store(if space.is_low() { space.room() } else { u64::MAX }, Relaxed);
        self.margin.store(space.reserve / 256, Relaxed);
    }

    /// Takes room for entries, until the next [`set`](Self::set) counts them as queued.
    pub(crate) fn take(&self, bytes: impl FnOnce() -> u64) -> bool {
        self.room.load(Relaxed) == u64::MAX || {
            let bytes = bytes();
            self.room.try_update(Relaxed, Relaxed, |room| room.checked_sub(bytes)).is_ok()
        }
    }

    /// Whether only compactions fit any more.
    pub(crate) fn is_exhausted(&self) -> bool {
        self.room.load(Relaxed) <= self.margin.load(Relaxed)
    }

    pub(crate) fn quorum_is_full(&self) -> bool {
        self.quorum_is_full.load(Relaxed)
    }

    pub(crate) fn full_peers(&self) -> Vec<u64> {
        self.full_peers.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(crate) fn set_full_peers(&self, peers: Vec<u64>, quorum_is_full: bool) {
        *self.full_peers.lock().unwrap_or_else(PoisonError::into_inner) = peers;
        self.quorum_is_full.store(quorum_is_full, Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;

    #[test]
    fn entries_do_not_take_the_room_of_the_snapshot_that_releases_them() {
        let snapshot = NextSnapshot { whole_bytes: 300 * MIB, ..NextSnapshot::default() };
        let mut space = Space { reserve: 64 * MIB, free: 400 * MIB, snapshot, ..Space::default() };
        space.unused = MIB;
        while space.room() > 0 {
            space.free -= space.room();
        }
        assert!(space.fits_snapshot(300 * MIB, true) && space.free < 305 * MIB, "{space:?}");
    }

    #[test]
    fn a_disk_is_full_while_a_snapshot_fits_and_exhausted_while_a_compaction_does() {
        for (free, live) in [(70, 0), (230, 1), (1_000, 300), (50_000, 20_000)] {
            let snapshot = NextSnapshot { bytes: live * MIB, ..NextSnapshot::default() };
            let mut space =
                Space { reserve: 64 * MIB, free: free * MIB, snapshot, ..Space::default() };
            let mut newest = 0;
            while !space.is_full() {
                newest = space.segment_bytes(64 * MIB, 0).unwrap();
                space.free -= newest;
            }
            assert!(newest <= 4 * MIB && space.fits_snapshot(snapshot.bytes, false), "{space:?}");
            space.free -= snapshot.bytes;
            let shared = SharedSpace::new();
            while !shared.is_exhausted() {
                space.free -= space.segment_bytes(64 * MIB, 0).unwrap();
                shared.set(&space);
            }
            assert!(space.segment_bytes(64 * MIB, 0) >= Some(100 * BLOCK), "{space:?}");
        }
    }
}
