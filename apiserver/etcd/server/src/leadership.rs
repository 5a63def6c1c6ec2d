//! Leader requirements: calls and streams that need a leader, and the methods that a learner
//! refuses.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::rc::Rc;
use std::task::{Poll, Waker, ready};
use std::time::Duration;

use bytes::Bytes;
use futures_util::stream::{self, LocalBoxStream, Stream, StreamExt};
use http::Response;
use mainstay_net::BoxedBody;
use mainstay_net::grpc::{self, Status};
use mainstay_net::wake_flag::WakeFlag;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::{spawn_local, timer};

use super::errors::{self, EtcdError};
use super::limits::STREAM_HEADERS_DELAY;
use super::{Caller, EtcdServer};

/// Election timeouts without a leader after which streams that require one end, as in etcd.
/// Reopening streams costs a client more than retrying a request.
const ELECTIONS_WITHOUT_LEADER: u32 = 3;

impl EtcdServer {
    /// Checks whether this member can start the call now.
    pub(super) fn check_leadership(
        &self,
        caller: &Caller,
        is_served_by_learners: bool,
    ) -> Result<(), EtcdError> {
        if self.store.is_learner() && !is_served_by_learners {
            return Err(errors::NOT_FOR_LEARNER);
        }
        if caller.requires_leader() && self.store.lacks_leader() {
            return Err(errors::NO_LEADER);
        }
        Ok(())
    }

    /// A streaming response from this member's data. If the caller requires a leader, it ends when there
    /// is none, and also when this member is behind, so that the client moves to another.
    pub(super) async fn stream<S>(&self, caller: &Caller, messages: S) -> Response<BoxedBody>
    where
        S: Stream<Item = Result<Bytes, Status>> + 'static,
    {
        stream_until(self.leaderless_or_behind.as_ref(), caller, messages).await
    }

    /// Like [`stream`](Self::stream), for responses that the leader gives. They go on while this member
    /// is behind.
    pub(super) async fn forwarded_stream<S>(
        &self,
        caller: &Caller,
        messages: S,
    ) -> Response<BoxedBody>
    where
        S: Stream<Item = Result<Bytes, Status>> + 'static,
    {
        stream_until(self.leaderless.as_ref(), caller, messages).await
    }
}

async fn stream_until<S>(
    leaderless: Option<&Rc<Leaderless>>,
    caller: &Caller,
    messages: S,
) -> Response<BoxedBody>
where
    S: Stream<Item = Result<Bytes, Status>> + 'static,
{
    match leaderless {
        Some(leaderless) if caller.requires_leader() => {
            respond(until_leaderless(messages, leaderless.clone()).boxed_local()).await
        }
        _ => respond(messages.boxed_local()).await,
    }
}

/// Sends the headers with the first message, so that a refusal is a single frame. Proxies lose one that
/// follows the headers.
async fn respond(
    mut messages: LocalBoxStream<'static, Result<Bytes, Status>>,
) -> Response<BoxedBody> {
    match timer::wait_timeout(STREAM_HEADERS_DELAY, messages.next()).await {
        Some(Some(Err(status))) => grpc::refuse(&status),
        Some(None) => grpc::stream(stream::empty()),
        first => grpc::stream(stream::iter(first.flatten()).chain(messages)),
    }
}

/// Yields `messages`, and ends with an error once there has been no leader for too long.
fn until_leaderless<S>(
    messages: S,
    leaderless: Rc<Leaderless>,
) -> impl Stream<Item = Result<Bytes, Status>>
where
    S: Stream<Item = Result<Bytes, Status>> + 'static,
{
    let since = leaderless.times();
    let mut happened = Box::pin(async move { leaderless.happened(since).await });
    let mut messages = Some(Box::pin(messages));
    let mut wake_flag = WakeFlag::default();
    stream::poll_fn(move |context| {
        let Some(source) = &mut messages else { return Poll::Ready(None) };
        if let Poll::Ready(next) = source.poll_next_unpin(context) {
            return Poll::Ready(next);
        }
        ready!(wake_flag.poll(context, |context| happened.as_mut().poll(context)));
        messages = None;
        Poll::Ready(Some(Err(errors::NO_LEADER.into())))
    })
}

/// Detects a prolonged lack of a leader and wakes the streams that require one.
#[derive(Default)]
pub(super) struct Leaderless {
    /// The number of detections so far.
    times: Cell<u64>,
    waiting: RefCell<Waiting>,
}

#[derive(Default)]
struct Waiting {
    next_id: u64,
    wakers: BTreeMap<u64, Waker>,
}

impl Leaderless {
    /// Starts a detector on this core.
    pub(super) fn start(
        is_a_leader: impl Fn() -> bool + 'static,
        election: Duration,
        shutdown: Shutdown,
    ) -> Rc<Leaderless> {
        let leaderless = Rc::new(Leaderless::default());
        spawn_local(leaderless.clone().watch(is_a_leader, election, shutdown));
        leaderless
    }

    /// The value to pass to [`happened`](Leaderless::happened).
    fn times(&self) -> u64 {
        self.times.get()
    }

    /// Completes at the first detection after `since`.
    async fn happened(&self, since: u64) {
        let id = {
            let mut waiting = self.waiting.borrow_mut();
            waiting.next_id += 1;
            waiting.next_id
        };
        let _guard = WakerGuard { leaderless: self, id };
        poll_fn(|context| {
            if self.times.get() != since {
                return Poll::Ready(());
            }
            self.waiting.borrow_mut().wakers.insert(id, context.waker().clone());
            Poll::Pending
        })
        .await;
    }

    /// Checks `is_a_leader` once per election timeout, until shutdown.
    async fn watch(
        self: Rc<Self>,
        is_a_leader: impl Fn() -> bool,
        election: Duration,
        shutdown: Shutdown,
    ) {
        let mut without = 0;
        while timer::wait_timeout(election, shutdown.requested()).await.is_none() {
            without = if is_a_leader() { 0 } else { without + 1 };
            if without >= ELECTIONS_WITHOUT_LEADER {
                self.notify();
            }
        }
    }

    fn notify(&self) {
        self.times.set(self.times.get() + 1);
        let wakers = std::mem::take(&mut self.waiting.borrow_mut().wakers);
        wakers.into_values().for_each(Waker::wake);
    }
}

/// Removes a waker when its task stops waiting.
struct WakerGuard<'a> {
    leaderless: &'a Leaderless,
    id: u64,
}

impl Drop for WakerGuard<'_> {
    fn drop(&mut self) {
        self.leaderless.waiting.borrow_mut().wakers.remove(&self.id);
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    #[test]
    fn streams_end_when_there_is_no_leader_for_long() {
        let leaderless = Rc::new(Leaderless::default());
        let messages = stream::iter([Ok(Bytes::from_static(b"a"))]).chain(stream::pending());
        let mut stream_under_test = Box::pin(until_leaderless(messages, leaderless.clone()));
        assert_eq!(
            stream_under_test.next().now_or_never(),
            Some(Some(Ok(Bytes::from_static(b"a"))))
        );
        assert_eq!(stream_under_test.next().now_or_never(), None, "it goes on");
        assert_eq!(leaderless.waiting.borrow().wakers.len(), 1);
        leaderless.notify();
        assert_eq!(
            stream_under_test.next().now_or_never(),
            Some(Some(Err(errors::NO_LEADER.into())))
        );
        assert_eq!(stream_under_test.next().now_or_never(), Some(None));

        // A stream that starts later is unaffected.
        let mut later = Box::pin(until_leaderless(stream::pending(), leaderless.clone()));
        assert_eq!(later.next().now_or_never(), None);
        drop(later);
        assert!(leaderless.waiting.borrow().wakers.is_empty(), "nobody waits any more");
        let ended = stream::iter(Vec::<Result<Bytes, Status>>::new());
        let mut ended = Box::pin(until_leaderless(ended, leaderless));
        assert_eq!(ended.next().now_or_never(), Some(None));
    }
}
