//! The size and the use of each cache, and the memory of each owner.

use mainstay_runtime::cache::{self, Usage};
use mainstay_runtime::memory;

use super::Encoder;
use super::MetricType::{Counter, Gauge};

pub(super) fn encode(encoder: &mut Encoder) {
    let caches = cache::usage();
    let mut family = |name, kind, help, read: fn(&Usage) -> u64| {
        encoder.family(name, kind, help);
        for (cache, usage) in &caches {
            encoder.sample(&[("cache", cache)], read(usage));
        }
    };
    family("mainstay_cache_bytes", Gauge, "Bytes in a cache.", |one| one.bytes);
    family("mainstay_cache_limit_bytes", Gauge, "Bytes that it may hold.", |one| one.limit_bytes);
    family("mainstay_cache_hits_total", Counter, "Lookups that it served.", |one| one.hits);
    family("mainstay_cache_misses_total", Counter, "Lookups that it missed.", |one| one.misses);
    family("mainstay_cache_evictions_total", Counter, "Entries dropped.", |one| one.evictions);

    let mut owners = cache::holdings();
    owners.insert("caches", caches.values().map(|usage| usage.bytes as usize).sum());
    owners.insert("clients", crate::client_memory::total_bytes());
    if let Some(allocated_bytes) = memory::allocated_bytes() {
        owners.insert("other", allocated_bytes.saturating_sub(owners.values().sum()));
        owners.insert("allocator", (memory::used_bytes() as usize).saturating_sub(allocated_bytes));
    }
    encoder.family("mainstay_memory_owned_bytes", Gauge, "Memory by its owner.");
    for (owner, bytes) in owners {
        encoder.sample(&[("owner", owner)], bytes);
    }
}
