//! Lock-free rings between every pair of cores, and wake-ups of sleeping cores.
//!
//! A sender makes a system call only if the receiver has announced that it sleeps. If a ring is
//! full the sender queues messages locally, in order, so nothing blocks or is dropped. The limit on
//! uncommitted data bounds those queues (see [`limits`]).
//!
//! A wake-up goes through an eventfd. A message from one io_uring to another would wait for the sender's next
//! submission, and so for its longest task.
//!
//! Core 0 also publishes items, once for all cores. A core receives them and core 0's messages in
//! the order in which they were sent.

mod broadcast;

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering, fence};
use std::task::{Poll, Waker};

use broadcast::{Cursor, Published};
use futures_util::task::AtomicWaker;
use rtrb::{Consumer, Producer, PushError, RingBuffer};

use crate::limits;

/// Wakes one core's receiver task.
#[derive(Default)]
#[repr(align(128))]
struct WakeFlag {
    /// The receiver found all its rings empty and is waiting.
    asleep: AtomicBool,
    waker: AtomicWaker,
}

impl WakeFlag {
    fn ring(&self) {
        // Pairs with the fence in `Mesh::announce_sleep`: either the receiver sees the pushed message, or
        // this sees that it sleeps.
        fence(Ordering::SeqCst);
        if self.asleep.load(Ordering::Relaxed) && self.asleep.swap(false, Ordering::AcqRel) {
            self.waker.wake();
        }
    }
}

/// A message, after the number of items that core 0 had published before it; 0 from other cores.
type Numbered<T> = (u64, T);

pub(super) enum Received<T, P> {
    Message(T),
    Published(Published<P>),
}

/// One core's ends of all its rings.
pub(super) struct Mesh<T, P> {
    core: usize,
    /// Indexed by destination; `None` for this core.
    senders: Vec<Option<Sender<Numbered<T>>>>,
    /// Indexed by origin; `None` for this core.
    receivers: RefCell<Vec<Option<Consumer<Numbered<T>>>>>,
    published: RefCell<Cursor<P>>,
    /// A bit for each core for which core 0 has overflow messages. Later items must wait for them.
    held_back: Arc<AtomicU64>,
    own_flag: Arc<WakeFlag>,
    /// Whether any sender has overflow messages.
    is_overflowing: Cell<bool>,
}

struct Sender<T> {
    ring: RefCell<Producer<T>>,
    /// Messages that did not fit in the ring, oldest first.
    overflow: RefCell<VecDeque<T>>,
    wake_flag: Arc<WakeFlag>,
}

/// Creates the meshes of `cores` cores.
pub(super) fn mesh<T, P>(cores: usize) -> Vec<Mesh<T, P>> {
    assert!((1..=limits::CORES).contains(&cores));
    let wake_flags: Vec<Arc<WakeFlag>> = (0..cores).map(|_| Arc::default()).collect();
    let published = Cursor::new();
    let held_back = Arc::new(AtomicU64::new(0));
    let mut meshes: Vec<Mesh<T, P>> = (0..cores)
        .map(|core| Mesh {
            core,
            published: RefCell::new(published.clone()),
            held_back: Arc::clone(&held_back),
            senders: Vec::with_capacity(cores),
            receivers: RefCell::new((0..cores).map(|_| None).collect()),
            own_flag: Arc::clone(&wake_flags[core]),
            is_overflowing: Cell::new(false),
        })
        .collect();
    for from in 0..cores {
        for (to, wake_flag) in wake_flags.iter().enumerate() {
            if from == to {
                meshes[from].senders.push(None);
                continue;
            }
            let (producer, consumer) = RingBuffer::new(slots(from, to, cores));
            meshes[from].senders.push(Some(Sender {
                ring: RefCell::new(producer),
                overflow: RefCell::default(),
                wake_flag: Arc::clone(wake_flag),
            }));
            meshes[to].receivers.borrow_mut()[from] = Some(consumer);
        }
    }
    meshes
}

/// The capacity of a ring. All effects go to core 0, and it coordinates all cores.
fn slots(from: usize, to: usize, cores: usize) -> usize {
    if from == 0 || to == 0 {
        limits::RING_SLOTS
    } else {
        limits::RING_SLOTS.min(limits::RING_SLOTS_PER_CORE / cores)
    }
}

impl<T> Sender<T> {
    /// Returns whether the message fit in the ring.
    fn push(&self, message: T) -> bool {
        let mut overflow = self.overflow.borrow_mut();
        if !overflow.is_empty() {
            overflow.push_back(message);
            return false;
        }
        if let Err(PushError::Full(message)) = self.ring.borrow_mut().push(message) {
            overflow.push_back(message);
            return false;
        }
        true
    }

    /// Moves overflow messages into the ring. Returns whether any remain.
    fn flush(&self) -> bool {
        let mut overflow = self.overflow.borrow_mut();
        let mut ring = self.ring.borrow_mut();
        while let Some(message) = overflow.pop_front() {
            if let Err(PushError::Full(message)) = ring.push(message) {
                overflow.push_front(message);
                break;
            }
        }
        !overflow.is_empty()
    }
}

impl<T, P> Mesh<T, P> {
    /// Sends without waking the receiver.
    pub(super) fn send_quietly(&self, to: usize, message: T) {
        let sender = self.senders[to].as_ref().expect("a core has no ring to itself");
        let published = if self.core == 0 { self.published.borrow().passed() } else { 0 };
        if !sender.push((published, message)) {
            if self.core == 0 {
                self.held_back.fetch_or(1 << to, Ordering::SeqCst);
            }
            // This core must flush the overflow, and the receiver must drain the ring.
            self.is_overflowing.set(true);
            self.own_flag.ring();
            sender.wake_flag.ring();
        }
    }

    /// Sends an item from core 0 to all other cores, without waking them. Returns how many have been
    /// published.
    pub(super) fn publish(&self, item: P) -> u64 {
        assert_eq!(self.core, 0);
        let mut published = self.published.borrow_mut();
        published.append(item);
        published.passed()
    }

    /// Wakes the receiver task of core `to`.
    pub(super) fn wake(&self, to: usize) {
        self.senders[to].as_ref().expect("a core has no ring to itself").wake_flag.ring();
    }

    /// Wakes this core's receiver task.
    pub(super) fn wake_self(&self) {
        self.own_flag.ring();
    }

    /// Whether the ring to `to` is half full, so that the receiver should drain it.
    pub(super) fn is_crowded(&self, to: usize) -> bool {
        let sender = self.senders[to].as_ref().expect("a core has no ring to itself");
        let ring = sender.ring.borrow();
        ring.slots() < ring.buffer().capacity() / 2
    }

    /// Retries overflow messages.
    pub(super) fn flush(&self) {
        if !self.is_overflowing.take() {
            return;
        }
        for (to, sender) in self.senders.iter().enumerate() {
            if let Some(sender) = sender
                && !sender.overflow.borrow().is_empty()
            {
                if sender.flush() {
                    self.is_overflowing.set(true);
                } else if self.core == 0 {
                    self.held_back.fetch_and(!(1 << to), Ordering::SeqCst);
                }
                sender.wake_flag.ring();
            }
        }
    }

    /// A bit for each core from which there is something to receive.
    pub(super) fn origins(&self) -> u64 {
        const _: () = assert!(limits::CORES <= u64::BITS as usize);
        let receivers = self.receivers.borrow();
        let has_messages =
            |ring: &Option<Consumer<_>>| ring.as_ref().is_some_and(|ring| !ring.is_empty());
        let with_messages = |bits: u64, ring| bits << 1 | u64::from(has_messages(ring));
        receivers.iter().rev().fold(0, with_messages) | u64::from(self.has_published_item())
    }

    /// Whether there is a published item, and all messages before it are in the ring.
    fn has_published_item(&self) -> bool {
        self.published.borrow().has_next()
            && self.held_back.load(Ordering::SeqCst) & 1 << self.core == 0
    }

    /// Takes the oldest of what core `from` has sent.
    pub(super) fn pop(&self, from: usize) -> Option<Received<T, P>> {
        let mut receivers = self.receivers.borrow_mut();
        let ring = receivers[from].as_mut()?;
        if from == 0 {
            // This comes first: an item that is published later may follow a message that the ring
            // does not show yet.
            let has_item = self.has_published_item();
            let mut published = self.published.borrow_mut();
            match ring.peek() {
                Ok((before, _)) if *before <= published.passed() => {}
                Err(_) if !has_item => return None,
                _ => return published.advance().map(Received::Published),
            }
        }
        ring.pop().ok().map(|(_, message)| Received::Message(message))
    }

    /// Asks senders to wake `waker`. Returns false if there is work already.
    fn announce_sleep(&self, waker: &Waker) -> bool {
        self.own_flag.waker.register(waker);
        self.own_flag.asleep.store(true, Ordering::Relaxed);
        fence(Ordering::SeqCst);
        self.origins() == 0 && !self.is_overflowing.get()
    }

    /// Waits until there may be messages to receive or overflow to flush. Yields at least once.
    pub(super) async fn sleep(&self) {
        let mut has_waited = false;
        std::future::poll_fn(|context| {
            if std::mem::replace(&mut has_waited, true) {
                // Acquires the messages of the sender that cleared the flag.
                self.own_flag.asleep.swap(false, Ordering::AcqRel);
                return Poll::Ready(());
            }
            if !self.announce_sleep(context.waker()) {
                self.own_flag.asleep.store(false, Ordering::Relaxed);
                context.waker().wake_by_ref();
            }
            Poll::Pending
        })
        .await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::placement::cores_in;

    fn receive(mesh: &Mesh<usize, usize>, mut take: impl FnMut(usize, usize)) {
        for from in cores_in(mesh.origins()) {
            std::iter::from_fn(|| mesh.pop(from)).for_each(|received| match received {
                Received::Message(message) => take(from, message),
                Received::Published(item) => take(from, *item),
            });
        }
    }

    #[test]
    fn published_items_and_messages_keep_their_order_on_every_core() {
        const COUNT: usize = 100 * limits::RING_SLOTS;
        let mut meshes = mesh::<usize, usize>(3);
        let first = meshes.remove(0);
        // Core 2 gets no messages. Those to core 1 overflow at first, when nobody reads.
        let is_published = |number: &usize| number % 7 < 3;
        let send = |number| {
            if is_published(&number) {
                _ = first.publish(number);
            } else {
                first.send_quietly(1, number)
            }
        };
        (0..4 * limits::RING_SLOTS).for_each(send);
        assert!(first.is_overflowing.get());
        let expected: [Vec<usize>; 2] =
            [(0..COUNT).collect(), (0..COUNT).filter(is_published).collect()];
        std::thread::scope(|scope| {
            for (mesh, expected) in meshes.into_iter().zip(expected) {
                scope.spawn(move || {
                    let mut received = Vec::new();
                    while received.len() < expected.len() {
                        receive(&mesh, |_, number| received.push(number));
                        std::thread::yield_now();
                    }
                    assert!(received == expected, "core {}", mesh.core);
                });
            }
            for number in 4 * limits::RING_SLOTS..COUNT {
                send(number);
                first.flush();
            }
            while first.is_overflowing.get() {
                std::thread::yield_now();
                first.flush();
            }
        });
    }

    #[test]
    fn messages_arrive_in_order_even_beyond_a_full_ring() {
        let meshes = mesh::<usize, usize>(2);
        let count = limits::RING_SLOTS * 2 + 10;
        for message in 0..count {
            meshes[0].send_quietly(1, message);
        }
        let mut received = Vec::new();
        loop {
            meshes[0].flush();
            receive(&meshes[1], |from, message| {
                assert_eq!(from, 0);
                received.push(message);
            });
            if !meshes[0].is_overflowing.get() {
                break;
            }
        }
        receive(&meshes[1], |_, message| received.push(message));
        assert_eq!(received, (0..count).collect::<Vec<_>>());
    }

    #[test]
    fn the_rings_of_a_core_do_not_grow_with_the_number_of_cores() {
        for cores in [3, 16, limits::CORES] {
            let meshes = mesh::<usize, usize>(cores);
            let rings = meshes[1].senders.iter().flatten();
            let capacity: usize = rings.map(|sender| sender.ring.borrow().slots()).sum();
            assert!(capacity <= limits::RING_SLOTS + limits::RING_SLOTS_PER_CORE, "{cores}");
            let half = slots(1, 2, cores) / 2;
            (0..half).for_each(|message| meshes[1].send_quietly(2, message));
            assert!(half >= 16 && !meshes[1].is_crowded(2));
            meshes[1].send_quietly(2, half);
            assert!(meshes[1].is_crowded(2));
        }
    }

    #[test]
    fn a_core_with_an_overflow_does_not_sleep() {
        let meshes = mesh::<usize, usize>(2);
        let sleeps = |mesh: &Mesh<usize, usize>| mesh.announce_sleep(Waker::noop());
        assert!(sleeps(&meshes[0]));
        for message in 0..=limits::RING_SLOTS {
            meshes[0].send_quietly(1, message);
        }
        assert!(!sleeps(&meshes[0]), "one message found no room");
        receive(&meshes[1], |_, _| ());
        meshes[0].flush();
        assert!(sleeps(&meshes[0]));
    }

    #[test]
    fn a_sleeper_is_woken_over_and_over() {
        const ROUNDS: usize = 20_000;
        let mut meshes = mesh::<usize, usize>(2);
        let right = meshes.pop().expect("two");
        let left = meshes.pop().expect("two");
        // Each side sleeps between messages, so a lost wake-up hangs the test.
        let ponger = std::thread::spawn(move || {
            futures_executor_block_on(async {
                let mut next = 0;
                while next < ROUNDS {
                    right.sleep().await;
                    receive(&right, |_, message| {
                        assert_eq!(message, next);
                        next += 1;
                        right.send_quietly(0, message);
                        right.wake(0);
                    });
                }
            });
        });
        futures_executor_block_on(async {
            for round in 0..ROUNDS {
                left.send_quietly(1, round);
                left.wake(1);
                let mut replied = false;
                while !replied {
                    left.sleep().await;
                    receive(&left, |_, message| {
                        assert_eq!(message, round);
                        replied = true;
                    });
                }
            }
        });
        ponger.join().expect("no panic");
    }

    /// A minimal executor that parks the thread.
    fn futures_executor_block_on<F: Future>(future: F) -> F::Output {
        struct Unpark(std::thread::Thread);
        impl std::task::Wake for Unpark {
            fn wake(self: Arc<Self>) {
                self.0.unpark();
            }
        }
        let waker = Arc::new(Unpark(std::thread::current())).into();
        let mut context = std::task::Context::from_waker(&waker);
        let mut future = std::pin::pin!(future);
        loop {
            match future.as_mut().poll(&mut context) {
                std::task::Poll::Ready(output) => return output,
                std::task::Poll::Pending => std::thread::park(),
            }
        }
    }
}
