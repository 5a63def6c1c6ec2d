//! Reserves memory from the current user's account before a request allocates it.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use mainstay_runtime::memory::{self, Level};
use mainstay_runtime::timer;

use super::account::{self, User};
use super::{RESERVED, Standing, budget};
use crate::limits::{HEAVY_USER_SHARE, RESERVATION_PAUSES};

/// Released when it is dropped, on any thread.
#[derive(Debug)]
pub struct Reservation {
    bytes: usize,
    user: Option<Arc<User>>,
}

/// Why memory was not reserved.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReservationError {
    /// No request may have more than this.
    TooLarge { limit_bytes: usize },
    /// Other requests have the memory.
    Busy,
}

impl Reservation {
    /// Waits briefly if other requests have the memory.
    pub async fn new(bytes: usize) -> Result<Reservation, ReservationError> {
        let limit_bytes = Standing::Largest.limit_bytes(budget(), Level::Normal);
        if bytes > limit_bytes {
            return Err(ReservationError::TooLarge { limit_bytes });
        }
        let mut pauses = RESERVATION_PAUSES.into_iter();
        loop {
            match Reservation::try_new(bytes) {
                Some(reservation) => return Ok(reservation),
                None => timer::sleep(pauses.next().ok_or(ReservationError::Busy)?).await,
            }
        }
    }

    fn try_new(bytes: usize) -> Option<Reservation> {
        let budget = budget();
        let standing = account::with_current(|account| match bytes >= budget / HEAVY_USER_SHARE {
            _ if account.is_privileged() => Standing::Reserved,
            true => Standing::Largest,
            false => account.standing(budget),
        });
        let limit = standing.unwrap_or(Standing::Reserved).limit_bytes(budget, memory::level());
        RESERVED
            .fetch_update(Relaxed, Relaxed, |total| {
                Some(total + bytes).filter(|total| *total <= limit)
            })
            .ok()?;
        let user = account::with_current(|account| account.user());
        user.iter().for_each(|user| _ = user.bytes.fetch_add(bytes, Relaxed));
        Some(Reservation { bytes, user })
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        RESERVED.fetch_sub(self.bytes, Relaxed);
        self.user.iter().for_each(|user| _ = user.bytes.fetch_sub(self.bytes, Relaxed));
    }
}
