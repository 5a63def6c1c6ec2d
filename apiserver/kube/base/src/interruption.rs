//! Runs work within the limits of its request, and words the error of work that was stopped.

use std::pin::Pin;
use std::sync::Arc;

use http::StatusCode;
use mainstay_machinery::status::{ApiError, Origin};
use mainstay_net::request::{self, Purpose, RequestScope};
use mainstay_request::{Section, Stop};
use mainstay_runtime::cache::{Slot, SlotCache};
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::poller::is_executor;
use mainstay_runtime::thread;

use crate::limits::{WIDE_BYTES, WIDE_VALUES};

/// The result of work, or why it was interrupted before it had any effect.
pub type Attempt<T> = Result<Result<T, ApiError>, Stop>;

/// The scope for a piece of work. In a limited section that is the current one. Elsewhere, as in a
/// stream or a controller, each piece has its own share of memory.
pub fn scope_for(purpose: Purpose) -> RequestScope {
    let current = RequestScope::current();
    if Section::current().is_limited() {
        return current;
    }
    let part = current.part();
    part.set_purpose(purpose);
    part
}

/// Runs `work` in the current limited section, or else in a new one.
pub async fn limited<T>(work: Pin<&mut impl Future<Output = T>>) -> Result<T, ApiError> {
    if Section::current().is_limited() {
        return Ok(work.await);
    }
    scope_for(Purpose::Read).run(std::pin::pin!(Section::LIMITED.run(work))).await.map_err(fail)
}

/// Runs work that takes too long for an executor on another thread.
pub async fn offload<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    if !is_executor() {
        return work();
    }
    scope_for(Purpose::Read).run(Box::pin(thread::offload(work)).as_mut()).await
}

/// Whether a stored object takes long to decode, by its punctuation. It is only for decisions that cannot
/// wait for a measurement.
#[inline]
pub fn is_large(stored: &[u8]) -> bool {
    let marks =
        || b",[{".map(|mark| memchr::memchr_iter(mark, stored).count()).iter().sum::<usize>();
    stored.len() > WIDE_BYTES && (!stored.starts_with(b"{") || marks() > WIDE_VALUES)
}

/// The value of a slot that many requests need, such as compiled rules. It is made within the limits of a
/// read by the server itself, so neither the current request's deadline nor its user's memory stops that.
pub fn shared_value<T: Send + Sync + 'static>(
    slot: &Slot,
    cache: &'static ServerLocal<SlotCache>,
    make: impl FnOnce() -> T,
) -> Arc<T> {
    slot.get(cache).unwrap_or_else(|| {
        let own = mainstay_request::without_request(RequestScope::begin);
        own.enter(|| slot.make_once(cache, make))
    })
}

/// Ends work that was stopped. An enclosing section is interrupted too and gets no error, which a
/// failure policy of `Ignore` would swallow.
pub fn fail(stop: Stop) -> ApiError {
    mainstay_request::raise(stop);
    let reason = request::report(stop);
    let error = match stop {
        Stop::TooLarge { .. } => {
            ApiError::new(StatusCode::PAYLOAD_TOO_LARGE, "RequestEntityTooLarge", reason)
        }
        Stop::Busy { .. } => ApiError::too_many_requests(reason, 1),
        Stop::Deadline | Stop::Abandoned | Stop::InlineBudget => ApiError::timeout(reason, 0),
    };
    error.with_origin(Origin::RequestLimit)
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicUsize;
    use std::sync::atomic::Ordering::Relaxed;

    use mainstay_runtime::cache::Size;

    use super::*;

    #[test]
    fn abandoned_requests_still_make_a_shared_value_once() {
        static CACHE: ServerLocal<SlotCache> =
            ServerLocal::new(|| SlotCache::new("test", Size::PartOfBudget(16)));
        let slot = Slot::default();
        let made = AtomicUsize::new(0);
        let make = || {
            mainstay_request::check_now();
            std::thread::sleep(std::time::Duration::from_millis(50));
            made.fetch_add(1, Relaxed)
        };
        let request = || {
            let scope = RequestScope::begin();
            scope.abandon();
            assert_eq!(
                scope.enter(|| Section::LIMITED.call(|| *shared_value(&slot, &CACHE, make))),
                Ok(0)
            );
        };
        std::thread::scope(|threads| (0..4).for_each(|_| _ = threads.spawn(request)));
    }
}
