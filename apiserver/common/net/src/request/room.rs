//! Lets a request wait for the memory that it is known to need.
//!
//! * A request with a large body waits before that is read, so flow control holds its client back. Other
//!   work waits after it was stopped as [`Stop::Busy`], and is then repeated.
//! * The room belongs to the request until it is dropped. The request's measured memory counts against it.
//! * One user's rooms take at most half of what would be free without them, so a burst is served a few
//!   requests at a time, and nobody is refused because of it.

use mainstay_request::Stop;

use super::{Purpose, RequestScope};
use crate::client_memory;
use crate::limits::REQUEST_BODY_COPIES;

/// What a room is for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Need {
    Work,
    /// A user's first room for a body needs only the clients' memory. When the process's is short, the quota
    /// decides whether the write is served.
    Body,
}

/// Memory that is reserved for one request.
#[must_use]
pub struct Room {
    request: RequestScope,
    bytes: usize,
}

impl Room {
    /// Waits until the current request may have `bytes` in all.
    pub async fn wait_for(bytes: usize) -> Result<Room, Stop> {
        Room::wait(bytes, Need::Work).await
    }

    async fn wait(bytes: usize, need: Need) -> Result<Room, Stop> {
        let request = RequestScope::current();
        let requester = request.requester();
        let reserve = || request.memory.raise_floor(&requester, bytes, need);
        let added = client_memory::wait_for(request.deadline_ms(), reserve).await;
        added.map(|bytes| Room { request, bytes }).ok_or(Stop::Busy { bytes })
    }

    /// Whether the current request has a room.
    pub(crate) fn is_held() -> bool {
        super::with_current(|request| request.memory.has_floor()).unwrap_or(false)
    }

    /// The room for a request with a body of this length. `None` if the body is so large that it is better
    /// tried than waited for.
    pub(crate) async fn for_body(length: usize) -> Result<Option<Room>, Stop> {
        let bytes = length.saturating_mul(REQUEST_BODY_COPIES);
        if bytes > Purpose::Creation.limit_bytes() / 2 {
            return Ok(None);
        }
        let room = Room::wait(bytes, Need::Body).await;
        room.map(Some).inspect_err(|stop| drop(super::report(*stop)))
    }
}

impl Drop for Room {
    fn drop(&mut self) {
        self.request.memory.lower_floor(self.bytes);
    }
}
