//! The pool of idle client connections.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::rc::{Rc, Weak};

use hyper::client::conn::http1::SendRequest;
use mainstay_runtime::{spawn_local, timer};

use super::connect::Destination;
use crate::{BoxedBody, limits};

type Sender = SendRequest<BoxedBody>;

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
            let ready = timer::timeout(limits::POOLED_READY_TIMEOUT, sender.ready()).await;
            if matches!(ready, Some(Ok(()))) {
                return Some(sender);
            }
        }
    }

    fn newest(&self, destination: &Destination) -> Option<Idle> {
        self.idle.borrow_mut().get_mut(destination)?.pop()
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

/// A pooled connection that is in use.
pub(super) struct Lease {
    pool: Rc<Pool>,
    destination: Destination,
    sender: Sender,
}

impl Lease {
    pub(super) fn new(pool: Rc<Pool>, destination: Destination, sender: Sender) -> Lease {
        Lease { pool, destination, sender }
    }

    /// Returns the connection to the pool after its response was read completely.
    pub(super) fn release(self) {
        self.pool.put(self.destination, self.sender);
    }
}
