//! Scheduling classes: which requests run next on a busy core.
//!
//! The requests of a connection share one task, so a class belongs to a piece of work and not to a task.
//! Work waits for a **slice** of its class, which lasts until its task yields or begins another slice.
//! `queues` chooses the class, and `fair_queue` the slice.
//! What takes no slice, such as Raft, the WAL and sockets, runs in every
//! round of the scheduler, and the classes keep those rounds short.

mod fair_queue;
mod queues;
#[cfg(test)]
mod tests;

use std::cell::Cell;
use std::pin::Pin;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU8, AtomicUsize};
use std::task::{Context, Poll};

pub use self::fair_queue::Group;
use self::fair_queue::Position;
pub(crate) use self::queues::Queues;
use crate::poller::with_classes;
use crate::timer::monotonic_us;
use crate::timing::{self, Stage, StageGuard};

/// Work that has one share of a busy core.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Class {
    /// Node heartbeats and leader election.
    Urgent,
    Ordinary,
    /// Lists, the starts of watches, large fan-outs and the server's long loops.
    Bulk,
}

thread_local! {
    /// Whether the task that is being polled has begun a slice.
    static HAS_SLICE: Cell<bool> = const { Cell::new(false) };
}

/// Polls a task. One that is spawned during a slice is part of that slice.
#[inline]
pub(crate) fn poll_task<T>(poll: impl FnOnce() -> T) -> T {
    let is_nested = HAS_SLICE.get();
    let result = poll();
    if !is_nested && HAS_SLICE.replace(false) {
        end_slice();
    }
    result
}

fn end_slice() {
    with_classes(|queues| queues.end_slice(monotonic_us()));
}

impl Class {
    /// Waits for a slice, for work that has arrived at `now_us`. Off an executor, nothing waits.
    #[inline]
    pub fn begin(self, group: Group, now_us: u64) -> Wait {
        self.wait(group, true, now_us)
    }

    #[inline]
    fn wait(self, group: Group, is_new: bool, now_us: u64) -> Wait {
        match with_classes(|queues| queues.try_begin(self, is_new, now_us)) {
            Some(false) => Wait(Some(Queued::new(self, group, is_new))),
            _ => {
                HAS_SLICE.set(true);
                Wait(None)
            }
        }
    }

    /// The slices that wait on this core.
    pub fn waiting(self) -> usize {
        with_classes(|queues| queues.waiting(self)).unwrap_or(0)
    }
}

/// The class and the group of a request that has begun.
#[derive(Default)]
pub struct Priority {
    /// The class plus one, or 0 for none.
    class: AtomicU8,
    group: AtomicUsize,
}

impl Priority {
    #[inline]
    pub fn set(&self, class: Class, group: Group) {
        self.group.store(group.0, Relaxed);
        self.class.store(class as u8 + 1, Relaxed);
    }

    /// The number of the group, or 0 before the request has begun.
    #[inline]
    pub fn group_id(&self) -> usize {
        self.group.load(Relaxed)
    }

    /// Waits until the request may go on. Work that `is_new` to this executor follows that which has begun.
    #[inline]
    pub fn resume(&self, is_new: bool) -> Wait {
        let class = match self.class.load(Relaxed) {
            0 => return Wait(None),
            1 => Class::Urgent,
            2 => Class::Ordinary,
            _ => Class::Bulk,
        };
        class.wait(Group(self.group_id()), is_new, monotonic_us())
    }
}

/// The wait for a slice. It is small, because every request has one.
#[must_use]
pub struct Wait(Option<Box<Queued>>);

impl Wait {
    #[inline]
    pub fn is_queued(&self) -> bool {
        self.0.is_some()
    }

    /// The slices of this user that wait in this group. `None` if this one has begun.
    #[inline]
    pub fn backlog(&self) -> Option<usize> {
        let Queued { class, position, .. } = **self.0.as_ref()?;
        with_classes(|queues| queues.backlog(class, position))
    }
}

/// Leaves its queue when it is dropped.
struct Queued {
    class: Class,
    position: Position,
    _stage: Option<StageGuard>,
}

impl Queued {
    #[cold]
    fn new(class: Class, group: Group, is_new: bool) -> Box<Queued> {
        let user = mainstay_request::with_owner(|owner| owner.map_or(0, |owner| owner.user_id()));
        let position = with_classes(|queues| queues.enqueue(class, group, user, is_new));
        let position = position.expect("only an executor refuses a slice");
        Box::new(Queued { class, position, _stage: timing::enter(Stage::Queue) })
    }

    fn may_begin(&self, context: &Context<'_>) -> bool {
        let poll = |queues: &mut Queues| {
            queues.poll(self.class, self.position, context.waker(), monotonic_us())
        };
        with_classes(poll).unwrap_or(true)
    }
}

impl Drop for Queued {
    fn drop(&mut self) {
        let _waker = with_classes(|queues| queues.remove(self.class, self.position));
    }
}

impl Future for Wait {
    type Output = ();

    #[inline]
    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        if let Some(queued) = &self.0 {
            if !queued.may_begin(context) {
                return Poll::Pending;
            }
            HAS_SLICE.set(true);
            self.0 = None;
        }
        Poll::Ready(())
    }
}
