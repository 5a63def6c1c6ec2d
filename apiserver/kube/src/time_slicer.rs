//! Time slicing for long work on one core, so that a lease renewal does not wait behind many lists.
//!
//! If ten lists each had a slice ready, a short request would wait for ten slices every time it
//! needs the core, and a write needs it several times. So only one slice is runnable at a time, and
//! between slices the core does all its other work.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::future::poll_fn;
use std::task::{Poll, Waker};

use mainstay_engine::runtime::pacer::Pacer;
use mainstay_engine::runtime::{thread, timer};
use mainstay_net::request::Purpose;
use mainstay_request::Section;

use crate::interruption::scope_for;
use crate::limits::{PACE_BYTES, PACE_US, WIDE_BYTES, WIDE_VALUES};

/// The FIFO queue of tasks with long work on this core.
#[derive(Debug, Default)]
pub struct TimeSlicer {
    /// In arrival order. The first entry is running.
    queue: RefCell<VecDeque<(u64, Option<Waker>)>>,
    next: Cell<u64>,
    pacer: Pacer,
    /// False in tests and benchmarks that run outside an executor and cannot sleep.
    is_of_a_core: bool,
}

/// A position in the queue. Dropping it wakes the next task.
struct QueueEntry<'a> {
    slicer: &'a TimeSlicer,
    number: u64,
}

/// Permission to work until it is dropped.
pub struct Slice<'a> {
    entry: QueueEntry<'a>,
    begun_us: u64,
}

/// Acquires slices for a loop, by the time that its steps have taken. A short loop needs none.
pub(crate) struct Pace<'a> {
    slicer: &'a TimeSlicer,
    slice: Option<Slice<'a>>,
    /// Since the clock was last read.
    bytes: usize,
}

impl Pace<'_> {
    /// Call it before each object, with its size.
    #[inline]
    pub(crate) async fn step(&mut self, bytes: usize) {
        self.bytes += bytes.max(PACE_BYTES / 8);
        if self.bytes < PACE_BYTES {
            return;
        }
        self.bytes = 0;
        if self.slice.as_ref().is_none_or(|slice| timer::monotonic_us() - slice.begun_us >= PACE_US)
        {
            self.pause();
            self.slice = Some(self.slicer.acquire().await);
        }
    }

    /// Does the work for one object of this size. `None` if it takes too long for this executor, and is to
    /// be repeated in the background.
    pub(crate) async fn attempt<T>(&mut self, bytes: usize, work: impl FnOnce() -> T) -> Option<T> {
        self.step(bytes).await;
        let result = Section::attempt(work);
        if result.is_none() {
            self.pause();
        }
        result
    }

    /// Ends the slice, as the loop must before it waits for anything else.
    pub(crate) fn pause(&mut self) {
        self.slice = None;
    }
}

impl TimeSlicer {
    pub(crate) fn pace(&self) -> Pace<'_> {
        Pace { slicer: self, slice: None, bytes: 0 }
    }

    /// For a core that also serves connections.
    pub fn of_a_core() -> TimeSlicer {
        TimeSlicer { is_of_a_core: true, ..TimeSlicer::default() }
    }

    /// A separate queue of the same kind.
    pub(crate) fn like(&self) -> TimeSlicer {
        TimeSlicer { is_of_a_core: self.is_of_a_core, ..TimeSlicer::default() }
    }

    /// Runs work that cannot be sliced on another thread.
    pub(crate) async fn offload<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> T {
        if !self.is_of_a_core {
            return work();
        }
        scope_for(Purpose::Read).run(Box::pin(thread::offload(work)).as_mut()).await
    }

    /// Waits for the caller's slice.
    pub async fn acquire(&self) -> Slice<'_> {
        let number = self.next.get();
        self.next.set(number + 1);
        self.queue.borrow_mut().push_back((number, None));
        let entry = QueueEntry { slicer: self, number };
        poll_fn(|context| {
            let mut queue = self.queue.borrow_mut();
            let own = queue.iter().position(|(one, _)| *one == number);
            let own = own.expect("it is there until its place is dropped");
            if own == 0 {
                return Poll::Ready(());
            }
            queue[own].1 = Some(context.waker().clone());
            Poll::Pending
        })
        .await;
        if self.is_of_a_core {
            self.pacer.pause_if_due().await;
        }
        Slice { entry, begun_us: timer::monotonic_us() }
    }
}

impl Drop for Slice<'_> {
    fn drop(&mut self) {
        self.entry.slicer.pacer.worked_since(self.begun_us);
    }
}

impl Drop for QueueEntry<'_> {
    fn drop(&mut self) {
        let mut queue = self.slicer.queue.borrow_mut();
        queue.retain(|(number, _)| *number != self.number);
        let next = queue.front_mut().and_then(|(_, waker)| waker.take());
        drop(queue);
        if let Some(next) = next {
            next.wake();
        }
    }
}

/// Whether a stored object takes long to decode, by its punctuation. It is only for decisions that cannot
/// wait for a measurement.
#[inline]
pub(crate) fn is_wide(stored: &[u8]) -> bool {
    let marks =
        || b",[{".map(|mark| memchr::memchr_iter(mark, stored).count()).iter().sum::<usize>();
    stored.len() > WIDE_BYTES && (!stored.starts_with(b"{") || marks() > WIDE_VALUES)
}

#[cfg(test)]
mod tests {
    use std::pin::{Pin, pin};
    use std::task::Context;

    use super::*;

    fn poll<'a>(acquiring: Pin<&mut impl Future<Output = Slice<'a>>>) -> Option<Slice<'a>> {
        match acquiring.poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(slice) => Some(slice),
            Poll::Pending => None,
        }
    }

    #[test]
    fn one_at_a_time_in_order() {
        let slicer = TimeSlicer::default();
        let first = poll(pin!(slicer.acquire())).expect("nobody else is there");
        let (mut second, mut fourth) = (pin!(slicer.acquire()), pin!(slicer.acquire()));
        assert!(poll(second.as_mut()).is_none());
        {
            let mut third = pin!(slicer.acquire());
            assert!(poll(third.as_mut()).is_none());
            assert!(poll(fourth.as_mut()).is_none());
            // The third one gives up.
        }
        drop(first);
        assert!(poll(fourth.as_mut()).is_none());
        let working = poll(second.as_mut()).expect("its turn");
        assert!(poll(fourth.as_mut()).is_none());
        drop(working);
        assert!(poll(fourth.as_mut()).is_some());
        assert!(slicer.queue.borrow().is_empty());
    }
}
