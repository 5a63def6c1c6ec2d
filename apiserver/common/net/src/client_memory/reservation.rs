//! Reserves memory from a user's account.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use mainstay_request::Stop;
use mainstay_runtime::memory::{self, Level};
use mainstay_runtime::timer;

use super::account::User;
use super::{LEDGER, Ledger, Standing, budget};
use crate::limits::{
    HEAVY_USER_SHARE, ROOM_IDLE_MS, ROOM_POLL_INTERVAL, ROOM_WAIT_MS, UNRESERVED_REQUEST_BYTES,
};
use crate::request::{self, RequestState};

/// Released when it is dropped, on any thread.
#[derive(Debug)]
pub struct Reservation {
    ledger: Arc<Ledger>,
    bytes: usize,
    user: Option<Arc<User>>,
}

/// The user of a request, and its priority. The default is the server itself.
#[derive(Debug, Default, Clone)]
pub struct Requester {
    pub(super) user: Option<Arc<User>>,
    pub(super) has_reserve: bool,
}

impl Reservation {
    /// The most that one request may reserve.
    pub(crate) fn limit_bytes() -> usize {
        Standing::Largest.limit_bytes(budget(), Level::Normal)
    }

    pub(crate) fn shrink_to(&mut self, bytes: usize) {
        let less = self.bytes.saturating_sub(bytes);
        self.bytes -= less;
        self.ledger.reserved.fetch_sub(less, Relaxed);
        if let Some(user) = &self.user {
            user.bytes.fetch_sub(less, Relaxed);
            user.working_bytes.fetch_sub(less, Relaxed);
        }
        if less >= UNRESERVED_REQUEST_BYTES {
            self.ledger.releases.fetch_add(1, Relaxed);
        }
    }

    /// Returns whether it has grown to `bytes` without taking the total beyond `limit_bytes`.
    fn grow_to(&mut self, bytes: usize, limit_bytes: usize) -> bool {
        let more = bytes.saturating_sub(self.bytes);
        let add = |total| Some(total + more).filter(|total| more == 0 || *total <= limit_bytes);
        let has_room = self.ledger.reserved.try_update(Relaxed, Relaxed, add).is_ok();
        if has_room {
            self.bytes += more;
            if let Some(user) = &self.user {
                user.bytes.fetch_add(more, Relaxed);
                user.working_bytes.fetch_add(more, Relaxed);
            }
        }
        has_room
    }

    pub(crate) fn add_admitted(&self, bytes: usize) {
        if let Some(user) = &self.user {
            user.admitted_bytes.fetch_add(bytes, Relaxed);
        }
    }

    pub(crate) fn remove_admitted(&self, bytes: usize) {
        if let Some(user) = &self.user {
            user.admitted_bytes.fetch_sub(bytes, Relaxed);
        }
    }
}

/// Whether a further request of a user may be admitted with `bytes`. As much must stay free as that user's other
/// requests were admitted with.
pub(crate) fn may_admit(bytes: usize, of_others: usize) -> bool {
    super::total_bytes() + bytes + of_others
        <= Standing::Largest.limit_bytes(budget(), memory::level())
}

/// Repeats `reserve` until it succeeds, for as long as other requests release memory and the `deadline_ms`
/// is far.
pub(crate) async fn wait_for<T>(deadline_ms: u64, reserve: impl Fn() -> Option<T>) -> Option<T> {
    let releases = || LEDGER.with(|ledger| ledger.releases.load(Relaxed));
    let begun_ms = timer::monotonic_ms();
    let end_ms = begun_ms + ROOM_WAIT_MS.min(deadline_ms.saturating_sub(begun_ms) / 2);
    let mut seen_releases = releases();
    let mut released_ms = begun_ms;
    loop {
        if let Some(reserved) = reserve() {
            return Some(reserved);
        }
        let now_ms = timer::monotonic_ms();
        let before = std::mem::replace(&mut seen_releases, releases());
        if before != seen_releases {
            released_ms = now_ms;
        }
        if now_ms >= end_ms.min(released_ms + ROOM_IDLE_MS) {
            return None;
        }
        timer::sleep(ROOM_POLL_INTERVAL).await;
    }
}

impl Requester {
    /// That of the current request or connection.
    pub fn current() -> Requester {
        request::with_current(RequestState::requester).unwrap_or_default()
    }

    /// A number that the requests of one user share. The server's own have 0.
    pub fn user_id(&self) -> usize {
        self.user.as_ref().map_or(0, |user| Arc::as_ptr(user).addr())
    }

    /// Whether this is the server, or an authenticated user who may use the reserve.
    pub fn is_privileged(&self) -> bool {
        self.user.as_ref().is_none_or(|user| self.has_reserve && user.is_authenticated())
    }

    pub(super) fn standing(&self, budget: usize) -> Standing {
        self.user
            .as_ref()
            .map_or(Standing::Reserved, |user| user.standing(self.has_reserve, budget))
    }

    /// Reserves a buffer of a known size. Waits if other requests have the memory.
    pub async fn reserve(&self, bytes: usize) -> Result<Reservation, Stop> {
        let limit_bytes = Reservation::limit_bytes();
        if bytes > limit_bytes {
            return Err(Stop::TooLarge { limit_bytes });
        }
        let deadline_ms = request::with_current(RequestState::deadline_ms).unwrap_or(u64::MAX);
        wait_for(deadline_ms, || self.try_reserve(bytes)).await.ok_or(Stop::Busy { bytes })
    }

    /// What is in the [rooms](request::Room) of this user's requests.
    pub(crate) fn admitted_bytes(&self) -> usize {
        self.user.as_ref().map_or(0, |user| user.admitted_bytes.load(Relaxed))
    }

    /// What this user's requests have reserved.
    pub(super) fn working_bytes(&self) -> usize {
        self.user.as_ref().map_or(0, |user| user.working_bytes.load(Relaxed))
    }

    pub fn try_reserve(&self, bytes: usize) -> Option<Reservation> {
        // The level rises only when the memory is used, which is too late for so much.
        if let Some(user) = self
            .user
            .as_ref()
            .filter(|_| !self.is_privileged() && bytes >= budget() / HEAVY_USER_SHARE)
            && let Some(of_process) = memory::budget_bytes()
            && let more_bytes = (user.bytes.load(Relaxed) + bytes) as u64
            && Level::of(memory::used_bytes() + more_bytes, of_process) == Level::Refuse
        {
            return None;
        }
        let mut reservation = None;
        self.try_grow(&mut reservation, bytes, memory::level()).then_some(reservation)?
    }

    /// Raises a reservation to `bytes`, if this user may have them at that level of the process's memory.
    pub(crate) fn try_grow(
        &self,
        reservation: &mut Option<Reservation>,
        bytes: usize,
        level: Level,
    ) -> bool {
        let budget = budget();
        let own = reservation.get_or_insert_with(|| self.empty_reservation());
        let is_heavy = |bytes| bytes >= budget / HEAVY_USER_SHARE;
        let of_user = self.user.as_ref().map_or(0, |user| user.bytes.load(Relaxed));
        // The reserve is for a priority user's one large request, and not for a burst of them.
        let standing = if self.is_privileged() && !is_heavy(of_user.saturating_sub(own.bytes)) {
            Standing::Reserved
        } else if is_heavy(bytes) {
            Standing::Largest
        } else {
            self.standing(budget)
        };
        own.grow_to(bytes, standing.limit_bytes(budget, level))
    }

    /// Raises a reservation to `bytes`, whatever the limits.
    pub(crate) fn force(&self, reservation: &mut Option<Reservation>, bytes: usize) {
        reservation.get_or_insert_with(|| self.empty_reservation()).grow_to(bytes, usize::MAX);
    }

    fn empty_reservation(&self) -> Reservation {
        Reservation { ledger: LEDGER.get(), bytes: 0, user: self.user.clone() }
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.shrink_to(0);
    }
}
