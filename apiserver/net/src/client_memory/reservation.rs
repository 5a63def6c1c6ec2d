//! Reserves memory from a user's account.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use mainstay_request::Stop;
use mainstay_runtime::memory::{self, Level};
use mainstay_runtime::timer;

use super::account::User;
use super::{LEDGER, Ledger, Standing, budget};
use crate::limits::{HEAVY_USER_SHARE, RESERVATION_PAUSES};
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
        self.user.iter().for_each(|user| _ = user.bytes.fetch_sub(less, Relaxed));
    }
}

impl Requester {
    /// That of the current request or connection.
    pub fn current() -> Requester {
        request::with_current(RequestState::requester).unwrap_or_default()
    }

    /// A number that the requests of one user share. The server's own have 0.
    #[doc(hidden)]
    pub fn user_id(&self) -> usize {
        self.user.as_ref().map_or(0, |user| Arc::as_ptr(user).addr())
    }

    /// Whether this is the server, or an authenticated user who may use the reserve.
    #[doc(hidden)]
    pub fn is_privileged(&self) -> bool {
        self.user.as_ref().is_none_or(|user| self.has_reserve && user.is_authenticated())
    }

    pub(super) fn standing(&self, budget: usize) -> Standing {
        self.user
            .as_ref()
            .map_or(Standing::Reserved, |user| user.standing(self.has_reserve, budget))
    }

    /// Reserves a buffer of a known size. Waits briefly if other requests have the memory.
    pub async fn reserve(&self, bytes: usize) -> Result<Reservation, Stop> {
        let limit_bytes = Reservation::limit_bytes();
        if bytes > limit_bytes {
            return Err(Stop::TooLarge { limit_bytes });
        }
        let mut pauses = RESERVATION_PAUSES.into_iter();
        loop {
            match self.try_reserve(bytes) {
                Some(reservation) => return Ok(reservation),
                None => timer::sleep(pauses.next().ok_or(Stop::Busy { bytes })?).await,
            }
        }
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
        let standing = match bytes >= budget / HEAVY_USER_SHARE {
            _ if self.is_privileged() => Standing::Reserved,
            true => Standing::Largest,
            false => self.standing(budget),
        };
        let new = || Reservation { ledger: LEDGER.get(), bytes: 0, user: self.user.clone() };
        let (own, limit) =
            (reservation.get_or_insert_with(new), standing.limit_bytes(budget, level));
        let more = bytes.saturating_sub(own.bytes);
        let add = |total| Some(total + more).filter(|total| *total <= limit);
        let has_room = own.ledger.reserved.fetch_update(Relaxed, Relaxed, add).is_ok();
        if has_room {
            own.bytes += more;
            own.user.iter().for_each(|user| _ = user.bytes.fetch_add(more, Relaxed));
        }
        has_room
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.shrink_to(0);
    }
}
