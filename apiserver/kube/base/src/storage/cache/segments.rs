//! The encoded segments of long or repeated lists, for all cores.
//!
//! A segment stays in the table while any response refers to it, so slow clients cannot hold more than
//! the table's limit.

use std::collections::HashMap;
use std::sync::Arc;

use bytes::Bytes;
use mainstay_request::{Lock, LockGuard};
use mainstay_runtime::cache::{Allowance, Size};
use mainstay_runtime::{memory, timer};

use super::encodings::EncodingId;
use crate::limits::{
    ENCODING_SWEEP_INTERVAL, REMEMBERED_LISTS, SHARED_LIST_BUDGET_PARTS, SHARED_LIST_BYTES,
};

/// A segment's memory besides its bytes.
const OVERHEAD_BYTES: usize = 128;

/// Consecutive items of a list, or initial events, as they are sent.
pub struct Segment {
    pub bytes: Box<[u8]>,
    pub objects: usize,
    /// The checksum and the length before compression.
    pub plain: flate2::Crc,
}

impl Segment {
    /// Its bytes, which keep it in the table.
    pub fn into_bytes(self: Arc<Self>) -> Bytes {
        struct Owner(Arc<Segment>);

        impl AsRef<[u8]> for Owner {
            fn as_ref(&self) -> &[u8] {
                &self.0.bytes
            }
        }

        Bytes::from_owner(Owner(self))
    }

    fn memory_bytes(&self) -> usize {
        self.bytes.len() + OVERHEAD_BYTES
    }
}

/// Held while a segment of one list is made, so that equal requests wait for it.
pub(crate) type ListLock = Arc<futures_util::lock::Mutex<()>>;

pub struct SegmentCache {
    table: Lock<Table>,
    allowance: Arc<Allowance>,
}

#[derive(Default)]
struct Table {
    /// With the `clock` of the last use.
    segments: HashMap<u128, (Arc<Segment>, u64)>,
    bytes: usize,
    clock: u64,
    /// The lists that were requested since the last sweep. `None` for one that cannot be shared.
    lists: HashMap<EncodingId, Option<ListLock>>,
}

impl Default for SegmentCache {
    fn default() -> SegmentCache {
        let share = memory::budget_bytes().unwrap_or(0) / SHARED_LIST_BUDGET_PARTS;
        let bytes = (share as usize).clamp(*SHARED_LIST_BYTES.start(), *SHARED_LIST_BYTES.end());
        let allowance = Allowance::new("shared_lists", Size::Bytes(bytes));
        SegmentCache { table: Lock::default(), allowance }
    }
}

impl SegmentCache {
    fn lock(&self) -> LockGuard<'_, Table> {
        self.table.lock()
    }

    pub fn limit_bytes(&self) -> usize {
        self.allowance.limit_bytes()
    }

    /// Notes a request of a list. Returns `None` if it is not to be shared. The first request may well be the only
    /// one, so it is shared only if segments serve it as well as anything else: `at_once`.
    pub fn share(&self, list: EncodingId, at_once: bool) -> Option<ListLock> {
        let lists = &mut self.lock().lists;
        if let Some(known) = lists.get(&list) {
            return known.clone();
        }
        if lists.len() >= REMEMBERED_LISTS {
            lists.clear();
        }
        lists.entry(list).or_insert(Some(ListLock::default())).clone().filter(|_| at_once)
    }

    /// Stops sharing a list until the next sweep.
    pub fn exclude(&self, list: EncodingId) {
        self.lock().lists.entry(list).and_modify(|lock| *lock = None);
    }

    /// Only an [`insert`](Self::insert) counts as a miss, since many may wait for the same one.
    pub fn get(&self, key: u128) -> Option<Arc<Segment>> {
        let table = &mut *self.lock();
        let (segment, used) = table.segments.get_mut(&key)?;
        table.clock += 1;
        *used = table.clock;
        self.allowance.count(Some(segment.clone()))
    }

    /// `None` if the segments that are being sent leave no room.
    pub fn insert(&self, key: u128, segment: Segment) -> Option<Arc<Segment>> {
        self.allowance.count(None::<()>);
        let table = &mut *self.lock();
        let room = self.limit_bytes().checked_sub(segment.memory_bytes())?;
        if table.bytes > room {
            // With some to spare, because an eviction sorts the table.
            self.evict(table, room - room / 8, 0);
        }
        if table.bytes > room {
            return None;
        }
        table.clock += 1;
        let (segment, _) = table.segments.entry(key).or_insert_with(|| {
            table.bytes += segment.memory_bytes();
            (Arc::new(segment), table.clock)
        });
        self.allowance.set_bytes(table.bytes);
        Some(segment.clone())
    }

    /// Frees idle segments, oldest first: down to `bytes`, and all that were last used up to `clock`.
    fn evict(&self, table: &mut Table, bytes: usize, clock: u64) {
        let idle = table.segments.iter().filter(|(_, (one, _))| Arc::strong_count(one) == 1);
        let mut idle: Vec<_> =
            idle.map(|(key, (one, used))| (*used, *key, one.memory_bytes())).collect();
        idle.sort_unstable();
        for (used, key, own_bytes) in idle {
            if table.bytes > bytes || used <= clock {
                table.segments.remove(&key);
                table.bytes -= own_bytes;
                self.allowance.count_evictions(1);
            }
        }
        self.allowance.set_bytes(table.bytes);
    }

    /// Frees unused segments and follows the memory budget, without end.
    pub async fn run_sweeps(&self) {
        loop {
            let clock = self.lock().clock;
            timer::wait_timeout(
                ENCODING_SWEEP_INTERVAL,
                self.allowance.changed(self.limit_bytes()),
            )
            .await;
            let table = &mut *self.lock();
            table.lists = HashMap::new();
            self.evict(table, self.limit_bytes(), clock);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn segments_that_are_being_sent_count_against_the_limit() {
        let cache = SegmentCache::default();
        let insert = |key| {
            let bytes = vec![0; cache.limit_bytes() * 2 / 5].into();
            cache.insert(key, Segment { bytes, objects: 1, plain: flate2::Crc::new() })
        };
        let [_first, second] = [1, 2].map(|key| insert(key).unwrap().into_bytes());
        assert!(insert(3).is_none());
        drop(second);
        assert!(insert(3).is_some());
        assert_eq!([1, 2, 3].map(|key| cache.get(key).is_some()), [true, false, true]);
    }
}
