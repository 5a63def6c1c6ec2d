//! Reports long-lived memory that is not a cache, by its owner.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use mainstay_request::Lock;

use crate::context::ServerLocal;

static TOTALS: ServerLocal<Lock<BTreeMap<&'static str, Arc<AtomicUsize>>>> =
    ServerLocal::new(Lock::default);

/// A part of an owner's memory, which counts until it is dropped.
#[derive(Debug)]
pub struct Holding {
    total: Arc<AtomicUsize>,
    bytes: AtomicUsize,
}

impl Holding {
    pub fn new(owner: &'static str, bytes: usize) -> Holding {
        let total = TOTALS.locked(|all| all.entry(owner).or_default().clone());
        total.fetch_add(bytes, Relaxed);
        Holding { total, bytes: bytes.into() }
    }

    /// Makes a value, and moves what it has allocated from the current request to `owner`.
    pub fn measure<T>(owner: &'static str, make: impl FnOnce() -> T) -> (T, Holding) {
        let (value, bytes) = crate::allocation::measure(make);
        crate::allocation::credit(bytes);
        (value, Holding::new(owner, bytes))
    }

    /// A further part of the same owner. Unlike [`new`](Self::new), it takes no lock.
    pub fn another(&self, bytes: usize) -> Holding {
        self.total.fetch_add(bytes, Relaxed);
        Holding { total: self.total.clone(), bytes: bytes.into() }
    }

    /// This holding with further bytes, which a measurement has not seen.
    #[must_use]
    pub fn and(self, bytes: usize) -> Holding {
        self.set(self.bytes.load(Relaxed) + bytes);
        self
    }

    pub fn set(&self, bytes: usize) {
        self.total.fetch_add(bytes.wrapping_sub(self.bytes.swap(bytes, Relaxed)), Relaxed);
    }
}

impl Drop for Holding {
    fn drop(&mut self) {
        self.set(0);
    }
}

/// The bytes of one owner.
pub fn held_bytes(owner: &str) -> usize {
    TOTALS.locked(|all| all.get(owner).map_or(0, |total| total.load(Relaxed)))
}

/// The bytes of each owner.
pub fn holdings() -> BTreeMap<&'static str, usize> {
    TOTALS.locked(|all| all.iter().map(|(owner, total)| (*owner, total.load(Relaxed))).collect())
}
