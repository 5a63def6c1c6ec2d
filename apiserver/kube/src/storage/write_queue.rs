//! Queues the writers of a contended key.
//!
//! Every write is a compare-and-swap, so correctness never depends on the queue. Without it, n concurrent
//! writers of one key would make n² attempts and the unlucky ones would starve. A key has a queue only
//! from its first conflict until its writers are done, so an uncontended write pays one atomic load.

use std::cell::Cell;
use std::collections::{BTreeMap, HashMap};
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use mainstay_engine::runtime::context::ServerLocal;
use mainstay_engine::runtime::timer;
use mainstay_machinery::status::ApiError;

use super::Storage;
use crate::limits::{WRITE_RETRY_MS, WRITE_TURN};

/// The queues of all contended keys. Shared by the cores that write to one store.
#[derive(Debug, Default)]
pub struct WriteQueues {
    /// The number of entries in `queues`.
    contended: AtomicUsize,
    queues: Mutex<Queues>,
}

#[derive(Debug, Default)]
struct Queues {
    by_key: HashMap<String, Queue>,
    next_number: u64,
}

#[derive(Debug, Default)]
struct Queue {
    /// In arrival order. It is the first writer's turn.
    writers: BTreeMap<u64, Option<Waker>>,
    turn_started_ms: u64,
}

/// A position in a key's queue, until it is dropped.
struct Ticket<'a> {
    queues: &'a WriteQueues,
    key: String,
    number: u64,
}

impl WriteQueues {
    /// The queues that all cores of this server share.
    pub(crate) fn of_server() -> std::sync::Arc<WriteQueues> {
        static SHARED: ServerLocal<WriteQueues> = ServerLocal::new(WriteQueues::default);
        SHARED.get()
    }

    fn lock(&self) -> MutexGuard<'_, Queues> {
        self.queues.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Joins a key's queue. Without `create`, returns `None` if the key has none.
    fn join(&self, key: String, create: bool, now_ms: u64) -> Option<Ticket<'_>> {
        let mut queues = self.lock();
        if !create && !queues.by_key.contains_key(&key) {
            return None;
        }
        let number = queues.next_number;
        queues.next_number += 1;
        let new = || Queue { turn_started_ms: now_ms, ..Queue::default() };
        queues.by_key.entry(key.clone()).or_insert_with(new).writers.insert(number, None);
        self.contended.store(queues.by_key.len(), Ordering::Relaxed);
        Some(Ticket { queues: self, key, number })
    }
}

impl Queue {
    /// Removes the first writer and returns the waker of the next.
    fn end_turn(&mut self, now_ms: u64) -> Option<Waker> {
        self.writers.pop_first();
        self.turn_started_ms = now_ms;
        self.writers.first_entry()?.get_mut().take()
    }
}

impl Ticket<'_> {
    /// Ready once it is, or has been, this writer's turn. Ends a turn that has lasted [`WRITE_TURN`].
    fn poll_turn(&self, context: &Context<'_>, now_ms: u64) -> Poll<()> {
        let mut queues = self.queues.lock();
        let Some(queue) = queues.by_key.get_mut(&self.key) else { return Poll::Ready(()) };
        let is_waiting = |queue: &Queue| queue.writers.range(..self.number).next().is_some();
        if is_waiting(queue)
            && now_ms >= queue.turn_started_ms + WRITE_TURN.as_millis() as u64
            && let Some(next) = queue.end_turn(now_ms)
        {
            next.wake();
        }
        if !is_waiting(queue) {
            return Poll::Ready(());
        }
        queue.writers.insert(self.number, Some(context.waker().clone()));
        Poll::Pending
    }

    async fn wait(&self, deadline_ms: u64) -> Result<(), ApiError> {
        loop {
            let turn = poll_fn(|context| self.poll_turn(context, timer::monotonic_ms()));
            if timer::timeout(WRITE_TURN, turn).await.is_some() {
                return check_deadline(deadline_ms);
            }
            check_deadline(deadline_ms)?;
        }
    }
}

impl Drop for Ticket<'_> {
    fn drop(&mut self) {
        let mut queues = self.queues.lock();
        let Some(queue) = queues.by_key.get_mut(&self.key) else { return };
        let next = match queue.writers.keys().next() == Some(&self.number) {
            true => queue.end_turn(timer::monotonic_ms()),
            false => queue.writers.remove(&self.number).and(None),
        };
        if queue.writers.is_empty() {
            queues.by_key.remove(&self.key);
            self.queues.contended.store(queues.by_key.len(), Ordering::Relaxed);
        }
        drop(queues);
        if let Some(next) = next {
            next.wake();
        }
    }
}

fn check_deadline(deadline_ms: u64) -> Result<(), ApiError> {
    if timer::monotonic_ms() < deadline_ms {
        return Ok(());
    }
    let message = "request did not complete within the allotted timeout: \
                   the object is being changed by too many other writers";
    Err(ApiError::timeout(message, 1))
}

thread_local! {
    /// The deadline of the request that this core is polling. Attempts begin in the verbs, in quota
    /// admission and in the allocators, so it is not passed through all of them.
    static REQUEST_DEADLINE_MS: Cell<u64> = const { Cell::new(u64::MAX) };
}

/// Runs a request's `work`, in which no [`Attempts`] wait or retry beyond `deadline_ms`.
pub(crate) fn with_deadline<F: Future>(
    deadline_ms: u64,
    mut work: Pin<&mut F>,
) -> impl Future<Output = F::Output> {
    /// Also restores the outer deadline after a panic.
    struct Restore(u64);

    impl Drop for Restore {
        fn drop(&mut self) {
            REQUEST_DEADLINE_MS.set(self.0);
        }
    }

    poll_fn(move |context| {
        let _restore = Restore(REQUEST_DEADLINE_MS.replace(deadline_ms));
        work.as_mut().poll(context)
    })
}

/// The time until the deadline of the request that is being polled.
pub(crate) fn time_left() -> Duration {
    Duration::from_millis(REQUEST_DEADLINE_MS.get().saturating_sub(timer::monotonic_ms()))
}

/// Paces the attempts of one read-modify-write.
pub(crate) struct Attempts<'a> {
    queues: Option<&'a WriteQueues>,
    ticket: Option<Ticket<'a>>,
    /// Set by the first attempt.
    deadline_ms: Option<u64>,
}

impl<'a> Attempts<'a> {
    pub(crate) fn new(storage: &'a dyn Storage) -> Attempts<'a> {
        Attempts { queues: storage.write_queues(), ticket: None, deadline_ms: None }
    }

    /// Attempts that never queue, such as those of a write that fails at its first conflict.
    pub(crate) fn unqueued() -> Attempts<'a> {
        Attempts { queues: None, ticket: None, deadline_ms: None }
    }

    /// Waits until the next attempt may read `key`. Every call after the first reports a conflict.
    ///
    /// # Errors
    /// A 504 at the request's deadline, or after [`WRITE_RETRY_MS`] if that is earlier.
    pub(crate) async fn next(&mut self, key: impl FnOnce() -> String) -> Result<(), ApiError> {
        let (is_retry, now_ms) = (self.deadline_ms.is_some(), timer::monotonic_ms());
        let latest_ms = || REQUEST_DEADLINE_MS.get().min(now_ms + WRITE_RETRY_MS);
        let deadline_ms = *self.deadline_ms.get_or_insert_with(latest_ms);
        if is_retry {
            check_deadline(deadline_ms)?;
        }
        let Some(queues) = self.queues.filter(|_| self.ticket.is_none()) else { return Ok(()) };
        if is_retry || queues.contended.load(Ordering::Relaxed) > 0 {
            self.ticket = queues.join(key(), is_retry, now_ms);
        }
        match &self.ticket {
            // Boxed, to keep the future of an uncontended write small.
            Some(ticket) => Box::pin(ticket.wait(deadline_ms)).await,
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use futures_util::FutureExt as _;

    use super::*;

    fn has_turn(ticket: &Ticket<'_>, now_ms: u64) -> bool {
        ticket.poll_turn(&Context::from_waker(Waker::noop()), now_ms).is_ready()
    }

    #[test]
    fn writers_take_turns_in_arrival_order() {
        let queues = WriteQueues::default();
        assert!(queues.join("k".to_owned(), false, 0).is_none(), "no conflict yet");
        let first = queues.join("k".to_owned(), true, 0).unwrap();
        let [second, third, fourth] =
            [(); 3].map(|()| queues.join("k".to_owned(), false, 0).unwrap());
        assert!(queues.join("other".to_owned(), false, 0).is_none());
        assert_eq!([&first, &second, &fourth].map(|one| has_turn(one, 0)), [true, false, false]);
        drop(third);
        drop(first);
        assert_eq!([&second, &fourth].map(|one| has_turn(one, 0)), [true, false]);
        drop(second);
        assert!(has_turn(&fourth, 0));
        drop(fourth);
        assert_eq!(queues.contended.load(Ordering::Relaxed), 0);
    }

    #[test]
    fn retries_end_at_the_deadline_of_their_request() {
        let retry = || async {
            let mut attempts = Attempts::unqueued();
            attempts.next(String::new).await.unwrap();
            attempts.next(String::new).await
        };
        let late = with_deadline(0, pin!(retry())).now_or_never().unwrap();
        assert_eq!(late.unwrap_err().code(), 504);
        retry().now_or_never().unwrap().expect("other work has no such deadline");
    }

    #[test]
    fn slow_writer_loses_its_turn() {
        let queues = WriteQueues::default();
        let [slow, second, third] = [(); 3].map(|()| queues.join("k".to_owned(), true, 0).unwrap());
        let turn_ms = WRITE_TURN.as_millis() as u64;
        assert!(!has_turn(&second, turn_ms - 1));
        assert!(!has_turn(&third, turn_ms), "one turn ends at a time");
        assert!(has_turn(&second, turn_ms) && has_turn(&slow, turn_ms));
        drop(slow);
        assert!(!has_turn(&third, turn_ms));
    }
}
