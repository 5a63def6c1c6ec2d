//! Keeps connections that receive much from delaying the rest of their event loop.
//!
//! Without it, a server that sends faster than the generator reads would put thousands of full sockets in
//! front of each timer and response.

use super::recorder::Metrics;
use crate::limits;
use std::cell::RefCell;
use std::future::poll_fn;
use std::pin::Pin;
use std::rc::Rc;
use std::task::Poll;
use std::time::Instant;
use tokio::sync::Semaphore;

/// Futures of which only a few are polled in each tick of the event loop, in the order of their wake-ups.
#[derive(Clone)]
pub(crate) struct PollQueue {
    permits: Rc<Semaphore>,
    waits: Rc<RefCell<Metrics>>,
}

impl PollQueue {
    pub(crate) fn new() -> Self {
        let permits = Rc::new(Semaphore::new(limits::QUEUED_POLLS_PER_TICK));
        Self { permits, waits: Rc::default() }
    }

    /// How long each poll has waited, since the last call.
    pub(crate) fn take_waits(&self) -> Metrics {
        self.waits.take()
    }

    pub(crate) async fn run<F: Future + Unpin>(&self, mut future: F) -> F::Output {
        loop {
            let woken = Instant::now();
            let mut permit = Some(self.permits.acquire().await);
            // Returns in the next tick, after the timers and the sockets have been checked.
            tokio::task::yield_now().await;
            self.waits.borrow_mut().success(woken.elapsed());
            let until_woken = poll_fn(|context| match permit.take() {
                Some(_permit) => Pin::new(&mut future).poll(context).map(Some),
                None => Poll::Ready(None),
            });
            if let Some(output) = until_woken.await {
                return output;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::load::runtime::block_on;
    use std::cell::Cell;
    use tokio::task::{JoinSet, yield_now};

    #[test]
    fn another_task_passes_the_queued_futures_and_all_of_them_end() {
        const FUTURES: usize = 1000;
        const POLLS: usize = 3;
        let queue = PollQueue::new();
        let polls = Rc::new(Cell::new(0));
        let test = async {
            let mut tasks = JoinSet::new();
            for _ in 0..FUTURES {
                let queue = queue.clone();
                let polls = polls.clone();
                let busy = Box::pin(async move {
                    for _ in 0..POLLS {
                        polls.update(|polls| polls + 1);
                        yield_now().await;
                    }
                });
                tasks.spawn_local(async move { queue.run(busy).await });
            }
            let polls = polls.clone();
            tasks.spawn_local(async move {
                while polls.get() < FUTURES * POLLS {
                    let before = polls.get();
                    yield_now().await;
                    let passed = polls.get() - before;
                    assert!(passed <= 2 * limits::QUEUED_POLLS_PER_TICK, "{passed}");
                }
            });
            tasks.join_all().await;
            Ok(())
        };
        block_on(test).unwrap();
        assert_eq!(queue.take_waits().latencies.len() as usize, FUTURES * (POLLS + 1));
        assert!(queue.take_waits().latencies.is_empty());
    }
}
