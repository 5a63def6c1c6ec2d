//! The measured memory of one request, and how much it may have.

use std::sync::OnceLock;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicIsize, AtomicU8, AtomicUsize};

use mainstay_request::{Interval, Lock, LockGuard, Stop};
use mainstay_runtime::memory::{self, Level};

use super::room::Need;
use crate::client_memory::{self, Requester, Reservation};
use crate::limits::{
    HEAVY_USER_SHARE, PROCESS_MARGIN_SHARE, STORED_OBJECT_SHARES, UNRESERVED_REQUEST_BYTES,
};

/// What a request does with its memory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// It reads or deletes, which must go on while memory is short.
    Read,
    Update,
    Creation,
}

impl Purpose {
    /// The most memory that one request may have.
    pub fn limit_bytes(self) -> usize {
        let shares = if self == Purpose::Creation { 1 } else { STORED_OBJECT_SHARES };
        Reservation::limit_bytes().saturating_mul(shares)
    }
}

#[derive(Default)]
pub(super) struct Memory {
    /// The settled balance of all threads. Freeing its input can make it negative.
    bytes: AtomicIsize,
    /// The most that it has been granted, counted as the balance of the thread that asked.
    most_granted_bytes: AtomicUsize,
    purpose: AtomicU8,
    large: OnceLock<Box<Lock<Large>>>,
}

/// What only a request with much memory or work needs.
#[derive(Default)]
struct Large {
    /// The request may grow to this size without asking.
    granted_bytes: usize,
    /// The sum of its [rooms](super::Room), below which the reservation does not shrink.
    floor_bytes: usize,
    reservation: Option<Reservation>,
    peak_bytes: usize,
    /// The most time and the most growth between two checks.
    longest: Interval,
}

impl Drop for Large {
    fn drop(&mut self) {
        super::metrics::record(self.peak_bytes, self.longest);
    }
}

impl Memory {
    fn large(&self) -> LockGuard<'_, Large> {
        self.large.get_or_init(Box::default).lock()
    }

    pub(super) fn set_purpose(&self, purpose: Purpose) {
        self.purpose.store(purpose as u8, Relaxed);
    }

    fn purpose(&self) -> Purpose {
        [Purpose::Read, Purpose::Update, Purpose::Creation][usize::from(self.purpose.load(Relaxed))]
    }

    pub(super) fn peak_bytes(&self) -> usize {
        self.large.get().map_or(0, |_| self.large().peak_bytes)
    }

    pub(super) fn check(
        &self,
        new_bytes: isize,
        requester: impl FnOnce() -> Requester,
    ) -> Result<(), Stop> {
        self.grant(new_bytes, requester)?;
        self.most_granted_bytes.fetch_max(new_bytes.max(0).cast_unsigned(), Relaxed);
        Ok(())
    }

    /// Reserves the memory of work that cannot be stopped, even beyond the limits, so that others make room.
    /// That lasts until the thread leaves the request, because the settled balance of a stream drifts.
    pub(super) fn charge(&self, new_bytes: isize, requester: impl FnOnce() -> Requester) {
        let bytes = new_bytes.max(0).cast_unsigned();
        if bytes > UNRESERVED_REQUEST_BYTES {
            let mut large = self.large();
            large.peak_bytes = large.peak_bytes.max(bytes);
            let held_bytes = bytes.min(client_memory::budget() / 2);
            requester().force(&mut large.reservation, held_bytes);
        }
        // Beyond the limit of a request, the work counts as unchecked.
        if bytes <= Purpose::Read.limit_bytes() {
            self.most_granted_bytes.fetch_max(bytes, Relaxed);
        }
    }

    pub(super) fn granted_bytes(&self) -> usize {
        self.most_granted_bytes.load(Relaxed)
    }

    fn bytes_with(&self, new_bytes: isize) -> usize {
        self.bytes.load(Relaxed).saturating_add(new_bytes).max(0).cast_unsigned()
    }

    fn grant(&self, new_bytes: isize, requester: impl FnOnce() -> Requester) -> Result<(), Stop> {
        let bytes = self.bytes_with(new_bytes);
        if bytes <= UNRESERVED_REQUEST_BYTES {
            return Ok(());
        }
        let mut large = self.large();
        large.peak_bytes = large.peak_bytes.max(bytes);
        if bytes <= large.granted_bytes.max(large.floor_bytes) {
            return Ok(());
        }
        let limit_bytes = self.purpose().limit_bytes();
        if bytes > limit_bytes {
            return Err(Stop::TooLarge { limit_bytes });
        }
        let wanted = (bytes + bytes / 8).min(limit_bytes);
        if !self.reserve(&requester(), &mut large.reservation, wanted) {
            return Err(Stop::Busy { bytes: wanted });
        }
        large.granted_bytes = wanted;
        Ok(())
    }

    /// Reserves `bytes` in all until [`lower_floor`](Self::lower_floor). Returns by how much the floor has
    /// risen, or `None` if there is no room.
    pub(super) fn raise_floor(
        &self,
        requester: &Requester,
        bytes: usize,
        need: Need,
    ) -> Option<usize> {
        let mut large = self.large();
        let more = bytes.saturating_sub(large.floor_bytes);
        let of_others = requester.admitted_bytes().saturating_sub(large.floor_bytes);
        let is_reserved = if of_others == 0 && need == Need::Body {
            requester.try_grow(&mut large.reservation, bytes, Level::Normal)
        } else {
            (of_others == 0 || client_memory::may_admit(more, of_others))
                && self.reserve(requester, &mut large.reservation, bytes)
        };
        let reservation = large.reservation.as_mut().filter(|_| is_reserved)?;
        reservation.add_admitted(more);
        large.floor_bytes += more;
        self.most_granted_bytes.fetch_max(bytes, Relaxed);
        Some(more)
    }

    pub(super) fn has_floor(&self) -> bool {
        self.large.get().is_some_and(|large| large.lock().floor_bytes > 0)
    }

    pub(super) fn lower_floor(&self, bytes: usize) {
        let mut large = self.large();
        // What the work has allocated within the floor stays reserved.
        large.granted_bytes = large.granted_bytes.max(large.floor_bytes);
        large.floor_bytes -= bytes;
        if let Some(reservation) = &mut large.reservation {
            reservation.remove_admitted(bytes);
        }
        drop(large);
        self.release_above(self.bytes_with(0));
    }

    /// One request takes at most half of the clients' memory, so that others go on. What it needs beyond
    /// that must be free in the process's budget.
    fn reserve(
        &self,
        requester: &Requester,
        reservation: &mut Option<Reservation>,
        bytes: usize,
    ) -> bool {
        let of_clients = client_memory::budget();
        let is_read = self.purpose() == Purpose::Read;
        let held_bytes = bytes.min(of_clients / 2);
        let is_heavy = |bytes| bytes >= of_clients / HEAVY_USER_SHARE;
        // Many small requests add up too.
        if let Some(budget_bytes) = memory::budget_bytes()
            && (is_heavy(bytes) || is_heavy(client_memory::total_bytes() / 2))
        {
            // The periodic measurement is too old for this. A vector may double before the next check.
            let used_bytes = memory::resident_bytes() + bytes as u64 / 2;
            let may_use_last_part =
                held_bytes == bytes && (is_read || requester.is_privileged() || !is_heavy(bytes));
            let is_full = if may_use_last_part {
                used_bytes >= budget_bytes - budget_bytes / PROCESS_MARGIN_SHARE
            } else {
                Level::of(used_bytes, budget_bytes) == Level::Refuse
            };
            if is_full {
                return false;
            }
        }
        let level = if is_read { Level::Normal } else { memory::level() };
        requester.try_grow(reservation, held_bytes, level)
    }

    #[inline]
    pub(super) fn settle(&self, new_bytes: isize) {
        let before = self.bytes.fetch_add(new_bytes, Relaxed);
        if self.large.get().is_some() {
            self.release_above(before.saturating_add(new_bytes).max(0).cast_unsigned());
        }
    }

    #[cold]
    pub(super) fn release_above(&self, bytes: usize) {
        if self.large.get().is_some() {
            let mut large = self.large();
            large.granted_bytes = large.granted_bytes.min(bytes);
            let kept_bytes = large.granted_bytes.max(large.floor_bytes);
            if let Some(reservation) = &mut large.reservation {
                reservation.shrink_to(kept_bytes);
            }
        }
    }

    pub(super) fn record(&self, interval: Interval) {
        let longest = &mut self.large().longest;
        longest.cpu_ns = longest.cpu_ns.max(interval.cpu_ns);
        longest.bytes = longest.bytes.max(interval.bytes);
    }
}
