//! The pool of client connections that can take a request.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::rc::{Rc, Weak};

use mainstay_runtime::{spawn_local, timer};

use super::connect::Destination;
use super::sender::Sender;
use crate::limits;

struct Idle {
    sender: Sender,
    since_ms: u64,
}

/// The idle connections of one core by destination, newest last.
#[derive(Default)]
pub(super) struct Pool {
    idle: RefCell<HashMap<Destination, Vec<Idle>>>,
    sweeping: Cell<bool>,
}

impl Pool {
    /// Takes a connection that appears open and ready.
    pub(super) async fn take(&self, destination: &Destination) -> Option<Sender> {
        loop {
            let mut sender = self.newest(destination)?.sender;
            // Its task may not have processed the end of the last response yet.
            let ready =
                crate::request::call_timeout(limits::POOLED_READY_TIMEOUT, sender.is_ready()).await;
            if ready == Some(true) {
                return Some(sender);
            }
        }
    }

    fn newest(&self, destination: &Destination) -> Option<Idle> {
        let mut all = self.idle.borrow_mut();
        let idle = all.get_mut(destination)?;
        let position = idle.iter().rposition(|one| one.sender.has_room())?;
        Some(idle.remove(position))
    }

    fn put(self: &Rc<Self>, destination: Destination, sender: Sender) {
        if sender.is_closed() {
            return;
        }
        let mut all = self.idle.borrow_mut();
        if all.values().map(Vec::len).sum::<usize>() >= limits::POOLED_CONNECTIONS {
            return;
        }
        let idle = all.entry(destination).or_default();
        if idle.len() < limits::POOLED_PER_SERVER {
            idle.push(Idle { sender, since_ms: timer::monotonic_ms() });
        }
        if !self.sweeping.replace(true) {
            spawn_local(sweep(Rc::downgrade(self)));
        }
    }

    /// Closes expired connections. Returns `false` if the pool is then empty.
    fn close_old(&self, now_ms: u64) -> bool {
        let timeout_ms = limits::IDLE_TIMEOUT.as_millis() as u64;
        let mut all = self.idle.borrow_mut();
        all.retain(|_, idle| {
            idle.retain(|one| !one.sender.is_closed() && one.since_ms + timeout_ms > now_ms);
            !idle.is_empty()
        });
        !all.is_empty()
    }
}

async fn sweep(pool: Weak<Pool>) {
    loop {
        timer::sleep(limits::POOL_SWEEP_INTERVAL).await;
        let Some(pool) = pool.upgrade() else { return };
        if !pool.close_old(timer::monotonic_ms()) {
            pool.sweeping.set(false);
            return;
        }
    }
}

/// Whether other requests may use an HTTP/2 connection at the same time.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Sharing {
    Shared,
    /// For a streamed response, which could use up the connection's window while its reader pauses.
    Exclusive,
}

/// A pooled connection that is in use.
pub(super) struct Lease {
    pub(super) sender: Sender,
    /// `None` if the connection has stayed in the pool.
    return_to: Option<(Rc<Pool>, Destination)>,
}

impl Lease {
    pub(super) fn new(
        pool: &Rc<Pool>,
        destination: Destination,
        sender: Sender,
        sharing: Sharing,
    ) -> Lease {
        let Some(shared) = sender.share().filter(|_| sharing == Sharing::Shared) else {
            return Lease { sender, return_to: Some((pool.clone(), destination)) };
        };
        pool.put(destination, shared);
        Lease { sender, return_to: None }
    }

    /// Returns the connection to the pool after its response was read completely.
    pub(super) fn release(self) {
        if let Some((pool, destination)) = self.return_to {
            pool.put(destination, self.sender);
        }
    }
}
