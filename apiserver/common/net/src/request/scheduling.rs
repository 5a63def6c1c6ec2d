//! Runs a request in slices of its scheduling class. What it holds while it waits for one counts against its
//! user's share of the clients' memory.

use std::fmt;
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use mainstay_runtime::classes::{Class, Group, Wait};
use mainstay_runtime::timer::{self, monotonic_us};

use super::{RequestScope, RequestState, with_current};
use crate::client_memory::{self, Pressure, ReservedBytes};
use crate::limits::{WAITING_REQUEST_BYTES, WAITING_REQUESTS_ALWAYS};

/// What a request holds while it waits to begin.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Held {
    Head,
    HeadAndHandler,
}

/// Waits until the current request, which has arrived at `now_us`, may begin, and returns the microseconds
/// that this took. All its further work has the same class. `head_bytes` is what it holds beyond the usual.
///
/// Returns `None` at once if there is no memory to wait. An urgent request then begins out of turn instead.
#[inline]
pub async fn wait_to_begin(
    class: Class,
    group: Group,
    now_us: u64,
    held: Held,
    head_bytes: impl FnOnce() -> usize,
) -> Option<u64> {
    let wait = class.begin(group, now_us);
    let waited_us = match wait.backlog() {
        None => 0,
        Some(backlog)
            if backlog > WAITING_REQUESTS_ALWAYS && client_memory::pressure() == Pressure::Over =>
        {
            // Several users may share an address, so their requests are refused once they can be told apart.
            let is_unknown = group == Group::LONG_URLS && !client_memory::is_identified();
            (class == Class::Urgent || is_unknown).then_some(0)?
        }
        Some(_) => {
            let handler_bytes = if held == Held::Head { 0 } else { WAITING_REQUEST_BYTES };
            let _reserved = reserve(handler_bytes + head_bytes());
            wait.await;
            monotonic_us().saturating_sub(now_us)
        }
    };
    set_class(class, group);
    Some(waited_us)
}

/// Sets where the further work of the current request waits.
#[inline]
pub fn set_class(class: Class, group: Group) {
    with_current(|request| request.whole().priority.set(class, group));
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
            None if request.whole().exemptions.load(Relaxed) > 0 => return Poll::Ready(()),
            none => match request.whole().priority.resume(false) {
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

/// While it exists, its request does not wait for its class. That is for a request that others wait for, or
/// whose delay would be taken for another server's.
pub struct Exemption(RequestScope);

impl Exemption {
    pub fn of_current() -> Exemption {
        let current = RequestScope::current();
        let request = current.whole.clone().unwrap_or(current);
        request.exemptions.fetch_add(1, Relaxed);
        Exemption(request)
    }
}

impl Drop for Exemption {
    fn drop(&mut self) {
        self.0.exemptions.fetch_sub(1, Relaxed);
    }
}

impl fmt::Debug for Exemption {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("Exemption")
    }
}

/// Like [`timer::timeout`], for a call to another server. No wait for a class uses up that server's time.
pub async fn call_timeout<F: Future>(limit: Duration, call: F) -> Option<F::Output> {
    let _exemption = Exemption::of_current();
    #[expect(clippy::disallowed_methods)]
    timer::timeout(limit, call).await
}

/// Returns the current request to its class after an [`Exemption`].
pub async fn wait_to_resume() {
    let mut resumption = Resumption::default();
    poll_fn(|context| {
        with_current(|request| resumption.poll(request, context)).unwrap_or(Poll::Ready(()))
    })
    .await;
}
