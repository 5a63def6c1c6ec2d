//! Runs a request in slices of its scheduling class. What it holds while it waits for one counts against its
//! user's share of the clients' memory.

use std::pin::Pin;
use std::task::{Context, Poll, ready};

use mainstay_runtime::classes::{Class, Group, Wait};
use mainstay_runtime::timer::monotonic_us;

use super::{RequestState, with_current};
use crate::client_memory::{self, Pressure, ReservedBytes};
use crate::limits::{WAITING_REQUEST_BYTES, WAITING_REQUESTS_ALWAYS};

/// Waits until the current request, which has arrived at `now_us`, may begin, and returns the microseconds
/// that this took. All its further work has the same class. `head_bytes` is what it holds beyond the usual.
///
/// Returns `None` at once if there is no memory to wait. An urgent request then begins out of turn instead.
#[inline]
pub async fn wait_to_begin(
    class: Class,
    group: Group,
    now_us: u64,
    head_bytes: impl FnOnce() -> usize,
) -> Option<u64> {
    let wait = class.begin(group, now_us);
    let waited_us = match wait.backlog() {
        None => 0,
        Some(backlog)
            if backlog > WAITING_REQUESTS_ALWAYS && client_memory::pressure() == Pressure::Over =>
        {
            (class == Class::Urgent).then_some(0)?
        }
        Some(_) => {
            // A watch waits before its handler is allocated.
            let handler_bytes =
                if group == Group::WATCH_STARTS { 0 } else { WAITING_REQUEST_BYTES };
            let _reserved = reserve(handler_bytes + head_bytes());
            wait.await;
            monotonic_us().saturating_sub(now_us)
        }
    };
    with_current(|request| request.whole().priority.set(class, group));
    Some(waited_us)
}

fn reserve(bytes: usize) -> ReservedBytes {
    let mut reserved = ReservedBytes::connection();
    reserved.set(bytes);
    reserved
}

/// Precedes each poll of a request's outermost future in a task, so that no wait of a handler ends outside
/// its class.
#[derive(Default)]
pub(crate) struct Resumption(Option<Box<(Wait, ReservedBytes)>>);

impl Resumption {
    /// `request` must be the current one.
    #[inline]
    pub(crate) fn poll(&mut self, request: &RequestState, context: &mut Context<'_>) -> Poll<()> {
        let queued = match &mut self.0 {
            Some(queued) => queued,
            none => match request.whole().priority.resume() {
                wait if wait.is_queued() => {
                    none.insert(Box::new((wait, reserve(WAITING_REQUEST_BYTES))))
                }
                _ => return Poll::Ready(()),
            },
        };
        ready!(Pin::new(&mut queued.0).poll(context));
        self.0 = None;
        Poll::Ready(())
    }
}
