//! What the storage knows of the request that it is working for: its deadline, and whether it has a
//! read index.
//!
//! After a request's first linearizable read, this member has applied everything that was committed
//! when the request began. Its other reads are then linearizable without asking the quorum.

use std::time::Duration;

use mainstay_net::request::{RequestState, with_current};
use mainstay_runtime::timer;

/// No write waits for its turn or retries beyond it.
pub(super) fn deadline_ms() -> u64 {
    with_current(RequestState::deadline_ms).unwrap_or(u64::MAX)
}

/// The time until the deadline of the current request.
pub fn time_left() -> Duration {
    Duration::from_millis(deadline_ms().saturating_sub(timer::monotonic_ms()))
}

/// Always false outside a request.
pub(super) fn has_read_index() -> bool {
    with_current(RequestState::has_read_index).unwrap_or(false)
}

/// A linearizable read of the embedded store has succeeded.
pub(super) fn note_read_index() {
    with_current(|request| request.set_has_read_index(true));
}

/// The request has called a program that may have written through another member.
pub fn forget_read_index() {
    with_current(|request| request.set_has_read_index(false));
}

#[cfg(test)]
mod tests {
    use mainstay_net::request::RequestScope;

    use super::*;

    #[test]
    fn a_read_index_is_kept_only_by_a_request_that_shares_it() {
        let request = RequestScope::begin();
        let other = RequestScope::begin();
        let read = || {
            note_read_index();
            has_read_index()
        };
        request.share_read_index();
        assert_eq!((request.enter(read), other.enter(read), read()), (true, false, false));
        request.part().enter(forget_read_index);
        assert!(!request.enter(has_read_index));
    }
}
