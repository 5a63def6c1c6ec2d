//! Gives each new connection of an address to the core that has the fewest.
//!
//! The kernel spreads connections by a hash, and only over the cores that listen already. A few
//! long-lived connections, such as those of a kube-apiserver, would often share one core for good.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::Waker;

use crate::limits::HANDED_OVER_CONNECTIONS;

/// Counts a connection for its core until it is dropped.
#[derive(Debug, Default)]
pub(super) struct Counted(Arc<()>);

/// The cores that serve one address.
#[derive(Debug)]
pub(super) struct Balancer<T>(Mutex<Vec<Core<T>>>);

#[derive(Debug)]
struct Core<T> {
    /// Each of its connections holds a reference.
    connections: Counted,
    /// Connections that other cores have accepted for it, also before it listens.
    queue: VecDeque<(T, Counted)>,
    waker: Option<Waker>,
    is_closed: bool,
}

/// One core's access to a [`Balancer`]. Once it is dropped, the core gets no more connections.
pub(super) struct Share<T> {
    pub(super) balancer: Arc<Balancer<T>>,
    pub(super) core: usize,
}

impl<T> Balancer<T> {
    pub(super) fn new(cores: usize) -> Arc<Balancer<T>> {
        let core = |_| Core {
            connections: Counted::default(),
            queue: VecDeque::new(),
            waker: None,
            is_closed: false,
        };
        Arc::new(Balancer(Mutex::new((0..cores).map(core).collect())))
    }

    pub(super) fn join(self: &Arc<Self>, core: usize) -> Share<T> {
        self.lock()[core].is_closed = false;
        Share { balancer: Arc::clone(self), core }
    }

    /// Takes a connection that was handed to `core`.
    pub(super) fn pop(&self, core: usize) -> Option<(T, Counted)> {
        self.lock()[core].queue.pop_front()
    }

    /// Counts one more connection for `core`.
    pub(super) fn count(&self, core: usize) -> Counted {
        Counted(Arc::clone(&self.lock()[core].connections.0))
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Core<T>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<T> Share<T> {
    /// Takes a connection that was handed to this core, or has the next one wake `waker`.
    pub(super) fn take(&self, waker: &Waker) -> Option<(T, Counted)> {
        let mut cores = self.balancer.lock();
        let own = &mut cores[self.core];
        let next = own.queue.pop_front();
        let _replaced = own.waker.replace(waker.clone());
        // Dropping a waker may run other code.
        drop(cores);
        next
    }

    /// Returns a connection that this core has accepted, unless another core has fewer.
    pub(super) fn assign(&self, connection: T) -> Option<(T, Counted)> {
        let mut cores = self.balancer.lock();
        let is_available = |&number: &usize| {
            let Core { queue, is_closed, .. } = &cores[number];
            number == self.core || (!is_closed && queue.len() < HANDED_OVER_CONNECTIONS)
        };
        let load = |&number: &usize| {
            (Arc::strong_count(&cores[number].connections.0), number != self.core)
        };
        let number = (0..cores.len()).filter(is_available).min_by_key(load).unwrap_or(self.core);
        let chosen = &mut cores[number];
        let counted = (connection, Counted(Arc::clone(&chosen.connections.0)));
        if number == self.core {
            return Some(counted);
        }
        chosen.queue.push_back(counted);
        let waker = chosen.waker.take();
        drop(cores);
        waker.into_iter().for_each(Waker::wake);
        None
    }
}

impl<T> Drop for Share<T> {
    fn drop(&mut self) {
        let mut cores = self.balancer.lock();
        let own = &mut cores[self.core];
        own.is_closed = true;
        // These are closed, like those in the kernel's queue.
        let _unserved = (std::mem::take(&mut own.queue), own.waker.take());
        drop(cores);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn taken(share: &Share<usize>) -> Vec<(usize, Counted)> {
        std::iter::from_fn(|| share.take(Waker::noop())).collect()
    }

    #[test]
    fn cores_that_listen_later_get_their_share() {
        let balancer = Balancer::new(3);
        let first = balancer.join(0);
        let own: Vec<_> = (0..9).filter_map(|connection| first.assign(connection)).collect();
        let second = taken(&balancer.join(1));
        let third = taken(&balancer.join(2));
        assert_eq!([own.len(), second.len(), third.len()], [3, 3, 3]);
    }

    #[test]
    fn a_core_whose_connections_ended_gets_the_next() {
        let balancer = Balancer::new(2);
        let first = balancer.join(0);
        let second = balancer.join(1);
        let _own: Vec<_> = (0..4).filter_map(|connection| first.assign(connection)).collect();
        drop(taken(&second));
        assert!(first.assign(4).is_none() && first.assign(5).is_none());
        assert!(first.assign(6).is_some(), "with equal numbers nothing is handed over");
    }

    #[test]
    fn a_stalled_or_closed_core_is_left_out() {
        let balancer = Balancer::new(3);
        let first = balancer.join(0);
        let stalled = balancer.join(1);
        drop(balancer.join(2));
        let count = 4 * HANDED_OVER_CONNECTIONS;
        let own: Vec<_> = (0..count).filter_map(|connection| first.assign(connection)).collect();
        assert_eq!(taken(&stalled).len(), HANDED_OVER_CONNECTIONS);
        assert_eq!(own.len(), count - HANDED_OVER_CONNECTIONS);
    }
}
