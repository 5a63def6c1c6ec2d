//! Lets each thread give the allocator back its empty pages.
//!
//! The allocator keeps pages for each thread. One whose blocks other threads have freed stays with its owner
//! until that allocates again, so an idle thread would keep it for good.

use std::sync::OnceLock;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use crate::context::ServerLocal;
use crate::limits::RELEASE_POLL_INTERVAL;
use crate::timer;

#[derive(Default)]
struct Release {
    of_thread: OnceLock<fn()>,
    requests: AtomicU64,
}

static RELEASE: ServerLocal<Release> = ServerLocal::new(Release::default);

/// Names the allocator's function that releases the calling thread's empty pages.
pub fn set_function(of_thread: fn()) {
    RELEASE.with(|release| _ = release.of_thread.set(of_thread));
}

/// Asks all executors to release their pages soon.
pub fn request() {
    RELEASE.with(|release| release.requests.fetch_add(1, Relaxed));
}

/// Releases the calling thread's empty pages.
pub fn of_thread() {
    if let Some(release) = RELEASE.with(|release| release.of_thread.get().copied()) {
        release();
    }
}

/// Follows each [`request`] on the calling executor. Never returns.
pub async fn follow_requests() {
    let mut followed = 0;
    loop {
        timer::sleep(RELEASE_POLL_INTERVAL).await;
        let requests = RELEASE.with(|release| release.requests.load(Relaxed));
        if std::mem::replace(&mut followed, requests) != requests {
            of_thread();
        }
    }
}
