//! Every core's replica, behind a lock that lets other cores read its shard.
//!
//! Only the owning core ever changes a replica, and it holds the lock for one step at a time. A
//! reader never blocks: if the owner is in a long step, the read is sent as a message instead.

use std::sync::{Arc, OnceLock, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use crate::replica::Replica;

/// Attempts to get a read lock: a few microseconds, which is longer than most steps take and far
/// shorter than waking the owner.
const READ_ATTEMPTS: usize = 100;

/// Aligned so that the locks of different cores do not share cache lines.
#[derive(Default)]
#[repr(align(128))]
struct Slot(OnceLock<RwLock<Replica>>);

/// One core's access to the replicas of a store.
pub(super) struct Replicas {
    own: usize,
    slots: Arc<[Slot]>,
}

impl Replicas {
    /// The handles of `cores` cores.
    pub(super) fn for_cores(cores: usize) -> Vec<Replicas> {
        let slots: Arc<[Slot]> = (0..cores).map(|_| Slot::default()).collect();
        (0..cores).map(|own| Replicas { own, slots: Arc::clone(&slots) }).collect()
    }

    /// Sets this core's replica.
    pub(super) fn with_own(self, replica: Replica) -> Replicas {
        assert!(self.slots[self.own].0.set(RwLock::new(replica)).is_ok(), "a core starts once");
        self
    }

    fn own(&self) -> &RwLock<Replica> {
        self.slots[self.own].0.get().expect("the core has started")
    }

    /// This core's replica.
    pub(super) fn borrow(&self) -> RwLockReadGuard<'_, Replica> {
        self.own().read().unwrap_or_else(PoisonError::into_inner)
    }

    /// This core's replica, once other cores have finished the slices that they are reading.
    pub(super) fn borrow_mut(&self) -> RwLockWriteGuard<'_, Replica> {
        self.own().write().unwrap_or_else(PoisonError::into_inner)
    }

    /// The replica of any core; `None` if it is busy or has not started.
    pub(super) fn try_borrow(&self, core: usize) -> Option<RwLockReadGuard<'_, Replica>> {
        let lock = self.slots[core].0.get().filter(|_| !super::simulated::is_contended())?;
        for _ in 0..READ_ATTEMPTS {
            if let Ok(replica) = lock.try_read() {
                return Some(replica);
            }
            std::hint::spin_loop();
        }
        None
    }
}
