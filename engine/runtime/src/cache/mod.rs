//! The owner of all of a server's cached bytes.
//!
//! A cache learns how large it may be only from its [`Allowance`]. The owner scales all allowances to
//! the memory budget, lowers them when memory gets short, and reports their use.
#![warn(clippy::disallowed_types)]

mod holding;
mod map;
mod slot;

use std::collections::BTreeMap;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU64, AtomicUsize};
use std::sync::{Arc, Weak};

pub use holding::{Holding, held_bytes, holdings};
pub use map::Cache;
pub use slot::{Slot, SlotCache};

use mainstay_request::Lock;

use crate::context::ServerLocal;
use crate::limits::{FREED_IN_PLACE_BYTES, LEVEL_CHECK_INTERVAL, SHRUNK_CACHE_DIVISOR};
use crate::memory::{self, Level};
use crate::thread::Pool;

static ALLOWANCES: ServerLocal<Lock<Vec<Weak<Allowance>>>> = ServerLocal::new(Lock::default);

/// How large a cache may be while memory is not short.
#[derive(Debug, Clone, Copy)]
pub enum Size {
    /// On a large machine. A small budget scales it down.
    Bytes(usize),
    /// One byte in so many of the budget.
    PartOfBudget(u64),
}

impl Size {
    fn limit_bytes(self) -> usize {
        let bytes = match self {
            Size::Bytes(bytes) => memory::scaled_bytes(bytes),
            Size::PartOfBudget(parts) => {
                (memory::budget_bytes().unwrap_or(u64::MAX) / parts) as usize
            }
        };
        if memory::level() == Level::Normal { bytes } else { bytes / SHRUNK_CACHE_DIVISOR }
    }
}

/// The limit and the counters of one cache. Aligned so that cores do not share cache lines.
#[derive(Debug)]
#[repr(align(128))]
pub struct Allowance {
    name: &'static str,
    size: Size,
    limit_bytes: AtomicUsize,
    bytes: AtomicUsize,
    hits: AtomicU64,
    misses: AtomicU64,
    evictions: AtomicU64,
}

impl Allowance {
    /// Caches of one `name`, such as those of several cores, are reported together.
    pub fn new(name: &'static str, size: Size) -> Arc<Allowance> {
        let limit_bytes = size.limit_bytes().into();
        let (bytes, hits, misses, evictions) = Default::default();
        let new = Arc::new(Allowance { name, size, limit_bytes, bytes, hits, misses, evictions });
        ALLOWANCES.locked(|all| {
            all.retain(|one| one.strong_count() > 0);
            all.push(Arc::downgrade(&new));
        });
        new
    }

    #[inline]
    pub fn limit_bytes(&self) -> usize {
        self.limit_bytes.load(Relaxed)
    }

    /// Waits until the limit is no longer `known_bytes`, and returns it.
    pub async fn changed(&self, known_bytes: usize) -> usize {
        if memory::budget_bytes().is_none() {
            return std::future::pending().await;
        }
        while self.limit_bytes() == known_bytes {
            crate::timer::sleep(LEVEL_CHECK_INTERVAL).await;
        }
        self.limit_bytes()
    }

    #[inline]
    pub fn set_bytes(&self, bytes: usize) {
        self.bytes.store(bytes, Relaxed);
    }

    /// Records the new size of one part of the cache. Returns whether the whole is within its limit.
    pub fn resize(&self, before: usize, after: usize) -> bool {
        let others = self.bytes.fetch_add(after.wrapping_sub(before), Relaxed) - before;
        others + after <= self.limit_bytes()
    }

    /// Counts a hit or a miss, and passes the result on.
    pub fn count<T>(&self, found: Option<T>) -> Option<T> {
        self.lookups(found.is_some()).fetch_add(1, Relaxed);
        found
    }

    #[inline]
    fn lookups(&self, is_hit: bool) -> &AtomicU64 {
        if is_hit { &self.hits } else { &self.misses }
    }

    pub fn count_evictions(&self, count: usize) {
        self.evictions.fetch_add(count as u64, Relaxed);
    }
}

/// Frees a value that has left a cache. A destructor cannot be interrupted, so that of a large value runs
/// on another thread.
fn free(value: impl Send + 'static, bytes: usize) {
    static POOL: ServerLocal<Arc<Pool>> = ServerLocal::new(|| Pool::new("freeing", 1));
    let _unmetered = mainstay_request::Unmetered::begin();
    if bytes > FREED_IN_PLACE_BYTES {
        POOL.with(|pool| pool.submit(Box::new(move || drop(value))));
    } else {
        drop(value);
    }
}

fn each(visit: impl FnMut(Arc<Allowance>)) {
    ALLOWANCES.locked(|all| all.iter().filter_map(Weak::upgrade).for_each(visit));
}

/// Sets every cache's limit by the last measurement of the memory.
pub fn follow_budget() {
    each(|one| one.limit_bytes.store(one.size.limit_bytes(), Relaxed));
}

/// The sums over the caches of one name.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Usage {
    pub bytes: u64,
    pub limit_bytes: u64,
    pub hits: u64,
    pub misses: u64,
    pub evictions: u64,
}

pub fn usage() -> BTreeMap<&'static str, Usage> {
    let mut sums = BTreeMap::<_, Usage>::new();
    each(|one| {
        let sum = sums.entry(one.name).or_default();
        sum.bytes += one.bytes.load(Relaxed) as u64;
        sum.limit_bytes = sum.limit_bytes.saturating_add(one.limit_bytes() as u64);
        sum.hits += one.hits.load(Relaxed);
        sum.misses += one.misses.load(Relaxed);
        sum.evictions += one.evictions.load(Relaxed);
    });
    sums
}

pub fn total_bytes() -> usize {
    usage().values().map(|usage| usage.bytes as usize).sum()
}
