//! When an etcd watch asks for its progress: at once for a consistent list that waits for the cache, and
//! otherwise now and then for bookmarks.

use std::future::poll_fn;
use std::sync::atomic::{AtomicI64, Ordering};
use std::task::Poll;
use std::time::Duration;

use futures_util::task::AtomicWaker;
use mainstay_runtime::timer;

use crate::limits::{REMOTE_PROGRESS_INTERVAL, REMOTE_PROGRESS_RETRY};

/// The revision that one watch has reached, and the one that readers on any core wait for.
#[derive(Default)]
pub(super) struct Progress {
    wanted: AtomicI64,
    reached: AtomicI64,
    waker: AtomicWaker,
}

/// The latest request of one stream.
#[derive(Default)]
pub(super) struct Requested {
    revision: i64,
    /// Until it is repeated.
    pause: Duration,
}

impl Progress {
    pub(super) fn want(&self, revision: i64) {
        if self.wanted.fetch_max(revision, Ordering::AcqRel) < revision {
            self.waker.wake();
        }
    }

    pub(super) fn reach(&self, revision: i64) {
        self.reached.fetch_max(revision, Ordering::AcqRel);
    }

    fn awaited(&self) -> Option<i64> {
        let wanted = self.wanted.load(Ordering::Acquire);
        (wanted > self.reached.load(Ordering::Acquire)).then_some(wanted)
    }

    /// Waits until a request is due. One is repeated, because etcd ignores it while the watch catches up,
    /// and because the member may lag.
    pub(super) async fn next_request(&self, last: Requested) -> Requested {
        loop {
            let newer = poll_fn(|context| {
                self.waker.register(context.waker());
                let newer = self.awaited().filter(|revision| *revision > last.revision);
                newer.map_or(Poll::Pending, Poll::Ready)
            });
            let is_open = self.awaited().is_some_and(|revision| revision <= last.revision);
            let pause = if is_open { last.pause } else { REMOTE_PROGRESS_INTERVAL };
            match timer::wait_timeout(pause, newer).await {
                Some(revision) => return Requested { revision, pause: REMOTE_PROGRESS_RETRY },
                None if is_open && self.awaited().is_none() => {}
                None => {
                    return Requested { pause: REMOTE_PROGRESS_INTERVAL.min(2 * pause), ..last };
                }
            }
        }
    }
}
