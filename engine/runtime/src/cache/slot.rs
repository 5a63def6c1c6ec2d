//! Cached values that are derived from one object, and end with it.

use std::any::Any;
use std::sync::{Arc, Weak};

use mainstay_request::{Lock, Section, Unmetered, allocation};

use super::{Cache, Size};
use crate::context::ServerLocal;

type Value = dyn Any + Send + Sync;

/// The cache's reference to a value. A user of the value does not keep the entry alive.
struct Entry {
    /// `None` only in the destructor.
    value: Option<Arc<Value>>,
    bytes: usize,
}

impl Drop for Entry {
    fn drop(&mut self) {
        super::free(self.value.take(), self.bytes);
    }
}

/// Owns the values of [`Slot`]s.
pub struct SlotCache(Lock<Cache<Arc<Entry>>>);

impl SlotCache {
    pub fn new(name: &'static str, size: Size) -> SlotCache {
        SlotCache(Cache::with_size(name, size).into())
    }

    /// Applies each change of the limit, also while nothing is looked up. Never returns.
    pub async fn follow_limit(self: Arc<Self>) {
        let allowance = self.0.lock().allowance().clone();
        let mut limit_bytes = allowance.limit_bytes();
        loop {
            limit_bytes = allowance.changed(limit_bytes).await;
            let cache = self.clone();
            crate::blocking(move || cache.0.lock().follow_limit()).await;
        }
    }
}

/// Like a `OnceLock` whose value a cache may evict.
#[derive(Debug, Default)]
pub struct Slot {
    filling: Lock<Filling>,
    #[expect(
        clippy::disallowed_types,
        reason = "it guards no value, and `make` must stay interruptible"
    )]
    making: std::sync::Mutex<()>,
}

#[derive(Debug, Default)]
struct Filling {
    entry: Weak<Entry>,
    cache: Weak<SlotCache>,
}

impl Filling {
    /// A hash of the entry's address, which is unique while the weak reference exists.
    fn key(&self) -> u128 {
        (self.entry.as_ptr().addr() as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15).swap_bytes().into()
    }
}

impl Drop for Filling {
    fn drop(&mut self) {
        let _unmetered = Unmetered::begin();
        let _freed_after_the_lock =
            self.cache.upgrade().map(|cache| cache.0.lock().remove(self.key()));
    }
}

impl Slot {
    pub fn is_filled(&self) -> bool {
        self.filling.lock().entry.strong_count() > 0
    }

    pub fn clear(&self) {
        let _freed_after_the_lock = std::mem::take(&mut *self.filling.lock());
    }

    pub fn get<T: Send + Sync + 'static>(
        &self,
        cache: &'static ServerLocal<SlotCache>,
    ) -> Option<Arc<T>> {
        let filling = self.filling.lock();
        let known = filling.entry.upgrade();
        let key = filling.key();
        drop(filling);
        // The lookup only records the use, so a core need not wait for it.
        cache.with(|cache| {
            let _unmetered = Unmetered::begin();
            cache.0.try_lock().and_then(|mut cache| cache.get(key, |_| Some(())))
        });
        Some(known?.value.clone()?.downcast().expect("a slot has one type"))
    }

    /// Like [`get_or_make`](Self::get_or_make), but a thread that serves no clients waits for another such
    /// thread that is making the value.
    pub fn make_once<T: Send + Sync + 'static>(
        &self,
        cache: &'static ServerLocal<SlotCache>,
        make: impl FnOnce() -> T,
    ) -> Arc<T> {
        let may_wait = Section::LIMITED.with_inline_budget() == Section::LIMITED;
        let _making =
            may_wait.then(|| self.making.lock().unwrap_or_else(std::sync::PoisonError::into_inner));
        self.is_filled()
            .then(|| self.get(cache))
            .flatten()
            .unwrap_or_else(|| self.make(cache, make))
    }

    /// The value, whose size is measured when it is made. No lock is held meanwhile, so nobody waits
    /// for a slow thread, and `make` may be interrupted.
    pub fn get_or_make<T: Send + Sync + 'static>(
        &self,
        cache: &'static ServerLocal<SlotCache>,
        make: impl FnOnce() -> T,
    ) -> Arc<T> {
        self.get(cache).unwrap_or_else(|| self.make(cache, make))
    }

    fn make<T: Send + Sync + 'static>(
        &self,
        cache: &'static ServerLocal<SlotCache>,
        make: impl FnOnce() -> T,
    ) -> Arc<T> {
        let (value, bytes) = allocation::measure(|| Arc::new(make()));
        allocation::credit(bytes);
        self.fill(&cache.get(), Arc::new(Entry { value: Some(value.clone()), bytes }));
        value
    }

    fn fill(&self, cache: &Arc<SlotCache>, entry: Arc<Entry>) {
        let _unmetered = Unmetered::begin();
        let filling = Filling { entry: Arc::downgrade(&entry), cache: Arc::downgrade(cache) };
        let mut cache = cache.0.lock();
        // A value that the cache refused would be made again for each object of a list.
        let bytes = entry.bytes.min(cache.allowance().limit_bytes() / 2);
        cache.insert(filling.key(), entry, bytes);
        drop(cache);
        let _freed_after_the_lock = std::mem::replace(&mut *self.filling.lock(), filling);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_made_once_until_it_is_evicted_and_ends_with_its_slot() {
        static CACHE: ServerLocal<SlotCache> =
            ServerLocal::new(|| SlotCache::new("slots", Size::Bytes(105_000)));
        let get = |slot: &Slot, value: u8| {
            *slot.get_or_make(&CACHE, || {
                allocation::charge(10_000);
                value
            })
        };
        let slots: [Slot; 30] = Default::default();
        assert!(slots.iter().all(|slot| (get(slot, 1), get(slot, 2)) == (1, 1)));
        assert_eq!(slots.iter().filter(|slot| slot.is_filled()).count(), 10);
        assert_eq!(get(slots.iter().find(|slot| !slot.is_filled()).unwrap(), 3), 3);
        drop(slots);
        assert_eq!(super::super::usage()["slots"].bytes, 0);
    }
}
