//! Reads what has changed in a directory since a revision, for readers that keep no watch open.

use std::future::poll_fn;
use std::task::Poll;

use mainstay_runtime::timer;

use super::{Change, Changes, Storage};
use crate::limits::{CATCH_UP_REVISIONS, CATCH_UP_WAIT};

/// Passes the changes after `revision` to `each`, at least up to the committed revision `current`.
/// Returns the revision that was reached. After `None`, the caller has to list the directory.
pub async fn catch_up(
    storage: &dyn Storage,
    directory: &[u8],
    [mut revision, current]: [i64; 2],
    each: &mut dyn FnMut(Change) -> Option<()>,
) -> Option<i64> {
    if !(1..=CATCH_UP_REVISIONS).contains(&(current - revision)) {
        return (current == revision).then_some(current);
    }
    let mut stream = storage.watch(directory, false, revision + 1).await.ok()?;
    stream.report_progress();
    if !storage.request_progress(directory, current) {
        return None;
    }
    while revision < current {
        let next = poll_fn(|context| {
            let polled = stream.next().as_mut().poll(context);
            match stream.synced_revision() {
                Some(revision) if polled.is_pending() && revision >= current => {
                    Poll::Ready(Ok(Changes { revision, changes: Vec::new() }))
                }
                _ => polled,
            }
        });
        let batch = timer::wait_timeout(CATCH_UP_WAIT, next).await?.ok()?;
        revision = revision.max(batch.revision);
        batch.changes.into_iter().try_for_each(&mut *each)?;
    }
    Some(revision)
}
