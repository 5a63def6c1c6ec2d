//! Which cores a commit wakes, and which ones the next batch waits for.

use std::sync::atomic::{Ordering, fence};

use super::{GATHERS, Interest, Shared};
use crate::record::Revision;
use crate::watch::{PrefixFilter, Summary};

impl Shared {
    /// Sets whether requests of `core` wait for commits. Sequentially consistent with
    /// [`set_committed`](Shared::set_committed), so a core that sets it and then reads the
    /// committed revision misses no commit.
    pub(crate) fn set_interested(&self, core: usize, interested: bool) {
        self.interests[core].has_requests.store(interested, Ordering::SeqCst);
    }

    /// Whether requests or watchers of `core` wait for commits.
    #[cfg(test)]
    pub(crate) fn is_interested(&self, core: usize) -> bool {
        let interest = &self.interests[core];
        interest.has_requests.load(Ordering::SeqCst) || !interest.watched.is_empty()
    }

    /// Publishes what the watchers of `core` match. The core must then read its queued commits.
    pub(crate) fn set_watched(&self, core: usize, prefixes: &PrefixFilter) {
        self.interests[core].watched.store(prefixes);
    }

    /// Leaves the wake-up of `core`, to which a response has just been sent, to the next commit.
    /// Returns false if the response is already visible, so that the caller must wake the core.
    pub(crate) fn defer_wake_up(&self, core: usize, visible_at: Revision) -> bool {
        // If the flag is set already, the wake-up that clears it comes after the response.
        fence(Ordering::SeqCst);
        let flag = &self.interests[core].has_unread_response;
        if !flag.load(Ordering::SeqCst) {
            flag.store(true, Ordering::SeqCst);
        }
        visible_at > self.committed_revision()
    }

    /// Whether `core` must be woken for a committed batch. If so, the caller must wake it.
    pub(crate) fn take_wake_up(&self, core: usize, batch: &Summary) -> bool {
        let Interest { has_requests, has_unread_response, watched } = &self.interests[core];
        (has_unread_response.load(Ordering::SeqCst)
            && has_unread_response.swap(false, Ordering::SeqCst))
            || has_requests.load(Ordering::SeqCst)
            || batch.compacts
            || watched.intersects(&batch.prefixes)
    }

    /// Notes that `core` has writes that the next batch should wait for.
    pub(crate) fn set_busy(&self, core: usize) {
        let busy = &self.uncommitted.busy_cores;
        let bit = 1 << core;
        if core != 0 && busy.load(Ordering::Relaxed) & bit == 0 {
            busy.fetch_or(bit, Ordering::SeqCst);
        }
    }

    /// Notes that `core` has sent all its effects. Returns whether it must wake core 0, which has
    /// waited for nothing else.
    pub(crate) fn clear_busy(&self, core: usize) -> bool {
        let bit = 1 << core;
        core != 0 && self.uncommitted.busy_cores.fetch_and(!bit, Ordering::SeqCst) == bit | GATHERS
    }

    pub(crate) fn has_busy_cores(&self) -> bool {
        self.uncommitted.busy_cores.load(Ordering::SeqCst) & !GATHERS != 0
    }

    /// Core 0 waits until no core is busy, or for a limited time. Then it reads its messages.
    pub(crate) fn begin_gathering(&self) {
        self.uncommitted.busy_cores.fetch_or(GATHERS, Ordering::SeqCst);
    }

    /// Also forgets the cores that are still busy, so that one that is blocked delays one batch only.
    pub(crate) fn end_gathering(&self) {
        self.uncommitted.busy_cores.store(0, Ordering::SeqCst);
    }

    pub(crate) fn is_gathering(&self) -> bool {
        self.uncommitted.busy_cores.load(Ordering::SeqCst) & GATHERS != 0
    }

    /// Whether core 0 waits for a write of the log, after which it reads its messages. Effects then
    /// need not wake it.
    pub(crate) fn log_is_full(&self) -> bool {
        self.log_is_full.load(Ordering::SeqCst)
    }

    /// Returns the previous value.
    pub(crate) fn set_log_is_full(&self, is_full: bool) -> bool {
        // An unchanged flag stays in the readers' caches.
        if self.log_is_full() == is_full {
            return is_full;
        }
        self.log_is_full.swap(is_full, Ordering::SeqCst)
    }
}
