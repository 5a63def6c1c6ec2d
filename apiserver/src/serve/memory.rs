//! Keeps the process within its memory budget.
//!
//! A fixed share of the budget is the quota on data. Everything else, including what no counter
//! knows of, shows in the measured use: as that rises, caches shrink, clients are shed, and at last
//! the quota is lowered to the data that is there.

use std::time::Duration;

use mainstay_engine::Store;
use mainstay_engine::limits::DELETION_BYTES_PER_KEY;
use mainstay_engine::memory_quota::MemoryQuota;
use mainstay_flags::config::Process;
use mainstay_kube_base::derived;
use mainstay_net::client_memory;
use mainstay_runtime::memory::{self, Level, release};
use mainstay_runtime::{blocking, busy_time, cache, huge_pages, spawn_local, timer};

use crate::allocator::{self, release_free_memory};
use crate::limits::{
    MEMORY_BASE_BYTES, MEMORY_BYTES_PER_KEY, MEMORY_CHECK_INTERVAL, MEMORY_GROWTH_BYTES_PER_MS,
    MEMORY_IDLE_BYTES, MEMORY_RELEASE_BYTES, MEMORY_RELEASE_GROWTH_BYTES, MEMORY_RELEASE_INTERVAL,
};

/// Sets the budgets of the process and of its clients.
pub(super) fn set_budget(config: &Process) {
    config
        .memory_bytes
        .or_else(memory::system_limit_bytes)
        .into_iter()
        .for_each(memory::set_budget_bytes);
    allocator::configure();
    release::set_function(release_free_memory);
    client_memory::set_budget(config.held_bytes.unwrap_or_else(client_memory::default_budget));
}

/// The quota that applies without `--quota-backend-bytes`. The last third is for the index, caches
/// and clients, and for a restart, which may replay half of the data over a snapshot.
pub(super) fn default_quota_bytes() -> Option<u64> {
    memory::budget_bytes().map(share_for_data)
}

fn share_for_data(budget_bytes: u64) -> u64 {
    (budget_bytes.saturating_sub(MEMORY_BASE_BYTES) / 3 * 2).max(budget_bytes / 8)
}

/// The keys and values that a restart can load. The measured use does not show that limit, because cold values
/// are loaded whole.
fn loadable_bytes(keys: u64, budget_bytes: u64) -> u64 {
    (budget_bytes / 100 * Level::REFUSE_PERCENT)
        .saturating_sub(MEMORY_IDLE_BYTES + keys * MEMORY_BYTES_PER_KEY)
        .max(budget_bytes / 8)
}

/// Starts the background tasks, on one core. `data` is the store with its `--quota-backend-bytes`.
///
/// A server that `shares_process` counts its data, caches and clients, since the resident memory is
/// not only its own.
pub(super) fn start(data: Option<(Store, i64)>, shares_process: bool) {
    let Some(budget_bytes) = memory::budget_bytes() else { return };
    if data.is_none() {
        spawn_local(allow_huge_pages_when_large());
    }
    let counted = data.as_ref().filter(|_| shares_process).map(|(store, _)| store.clone());
    let measure = move || match &counted {
        Some(store) => memory::set_used_bytes(
            store.live_bytes() + (cache::total_bytes() + client_memory::total_bytes()) as u64,
        ),
        None => memory::measure(),
    };
    let data = data.and_then(|(store, flag)| {
        let most_bytes = match flag {
            ..0 => return None,
            0 => share_for_data(budget_bytes),
            // The operator has chosen the quota, so only the memory limits it further.
            1.. => u64::MAX,
        };
        Some((store, QuotaPolicy::new(budget_bytes, most_bytes)))
    });
    spawn_local(enforce(budget_bytes, data, measure));
    spawn_local(release_when_idle());
}

async fn enforce(
    budget_bytes: u64,
    mut data: Option<(Store, QuotaPolicy)>,
    measure: impl Fn() -> u64,
) {
    let mut level = Level::Normal;
    loop {
        // The allocator keeps freed memory for a second, in which large requests free 100 MiB.
        if memory::level() > Level::Normal {
            release::request();
            release_free_memory();
        }
        let used_bytes = measure();
        if std::mem::replace(&mut level, memory::level()) != level {
            cache::follow_budget();
        }
        if let Some((store, policy)) = &mut data {
            let was_reached = policy.is_reached;
            let live_bytes = store.live_bytes();
            let reserved_for_deletion_bytes =
                deletion_reserve_bytes(store.live_keys(), budget_bytes);
            policy.derived_bytes = derived_charge_bytes(derived::held_bytes() as u64, budget_bytes);
            policy.loadable_bytes = loadable_bytes(store.live_keys(), budget_bytes);
            store.set_memory_quota(
                policy.update(used_bytes + reserved_for_deletion_bytes, live_bytes),
            );
            match (was_reached, policy.is_reached) {
                (false, true) => tracing::error!(
                    live_bytes,
                    used_bytes,
                    reserved_for_deletion_bytes,
                    derived_bytes = derived::held_bytes(),
                    budget_bytes,
                    "the memory budget is full: writes that grow the data are refused. Delete keys \
                     and compact, delete roles, CRDs or policies if derived_bytes is large, or give the process more memory (see --max-memory-bytes)"
                ),
                (true, false) => tracing::warn!(live_bytes, "writes are accepted again"),
                _ => {}
            }
        }
        let room_ms = budget_bytes.saturating_sub(used_bytes) / MEMORY_GROWTH_BYTES_PER_MS;
        let [shortest, longest] = MEMORY_CHECK_INTERVAL;
        timer::sleep(Duration::from_millis(room_ms).clamp(shortest, longest)).await;
    }
}

/// What the deletion of all keys would take beyond the part of the budget that data never uses.
fn deletion_reserve_bytes(keys: u64, budget_bytes: u64) -> u64 {
    (keys * DELETION_BYTES_PER_KEY).saturating_sub(budget_bytes / 16)
}

/// What the state that is derived from objects takes from the quota. The part of the budget that data never uses has
/// room for that of an ordinary cluster.
fn derived_charge_bytes(held_bytes: u64, budget_bytes: u64) -> u64 {
    held_bytes.saturating_sub(budget_bytes / 8)
}

/// Returns free memory to the kernel when the server is nearly idle. A busy server would need it
/// again at once.
async fn release_when_idle() {
    let busy = || busy_time::per_core().into_iter().sum::<Duration>();
    // What the allocator kept when the executors last released their pages, or less if it has kept less since.
    let mut least_free_bytes = 0;
    loop {
        let before = busy();
        timer::sleep(MEMORY_RELEASE_INTERVAL).await;
        let is_idle = busy().saturating_sub(before) < MEMORY_RELEASE_INTERVAL / 10;
        let allocated_bytes = memory::allocated_bytes().unwrap_or(usize::MAX) as u64;
        let free_bytes = memory::used_bytes().saturating_sub(allocated_bytes);
        least_free_bytes = least_free_bytes.min(free_bytes);
        if is_idle && memory::used_bytes() > MEMORY_RELEASE_BYTES {
            if free_bytes > least_free_bytes + MEMORY_RELEASE_GROWTH_BYTES {
                least_free_bytes = free_bytes;
                release::request();
            }
            blocking(release_free_memory).await;
        }
    }
}

/// For a process without a store, which would otherwise do this.
async fn allow_huge_pages_when_large() {
    while !huge_pages::allow_for(huge_pages::resident_bytes(), busy_time::per_core().len()) {
        timer::sleep(MEMORY_RELEASE_INTERVAL).await;
    }
}

/// Derives the store's memory quota from the measured use.
#[derive(Debug)]
struct QuotaPolicy {
    budget_bytes: u64,
    /// The quota while memory is not short.
    most_bytes: u64,
    /// The part of that which derived state has taken.
    derived_bytes: u64,
    /// No quota exceeds this, less the same part.
    loadable_bytes: u64,
    quota: MemoryQuota,
    /// The use at which the quota was last lowered, or 0.
    lowered_at_bytes: u64,
    is_reached: bool,
}

impl QuotaPolicy {
    fn new(budget_bytes: u64, most_bytes: u64) -> QuotaPolicy {
        let quota = MemoryQuota { bytes: most_bytes, ..MemoryQuota::NONE };
        QuotaPolicy {
            budget_bytes,
            most_bytes,
            derived_bytes: 0,
            loadable_bytes: u64::MAX,
            quota,
            lowered_at_bytes: 0,
            is_reached: false,
        }
    }

    fn update(&mut self, used_bytes: u64, live_bytes: u64) -> MemoryQuota {
        let level = Level::of(used_bytes, self.budget_bytes);
        // Deleted data leaves holes that only new data can fill. So the quota falls again only if the
        // use has risen again.
        let has_risen = used_bytes > self.lowered_at_bytes + self.budget_bytes / 100;
        if level == Level::Refuse && has_risen {
            self.quota.bytes = self.quota.bytes.min(live_bytes);
            self.lowered_at_bytes = used_bytes;
        } else if level < Level::Shed {
            self.quota.bytes = self.most_bytes;
            self.lowered_at_bytes = 0;
        }
        let most_bytes = self.most_bytes.min(self.loadable_bytes);
        self.quota.bytes = self.quota.bytes.min(most_bytes.saturating_sub(self.derived_bytes));
        // Data that is above the quota from the start also has room to be marked as deleted.
        if !self.is_reached || live_bytes < self.quota.bytes {
            let bytes = self.quota.bytes.max(live_bytes);
            self.quota.ceiling_bytes = bytes.saturating_add(self.budget_bytes / 64);
        }
        self.is_reached = live_bytes >= self.quota.bytes;
        self.quota
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn data_gets_a_larger_share_of_a_larger_budget() {
        let mebibytes =
            [128, 256, 512, 2048, 16_384].map(|budget| share_for_data(budget << 20) >> 20);
        assert_eq!(mebibytes, [16, 32, 192, 1216, 10_773]);
    }

    #[test]
    fn no_quota_exceeds_what_a_restart_loads_however_little_memory_is_used() {
        let budget_bytes = 1000 << 20;
        let mut policy = QuotaPolicy::new(budget_bytes, u64::MAX);
        for (keys, expected) in [(0, 856), (1 << 20, 756), (10 << 20, 125), (0, 856)] {
            policy.loadable_bytes = loadable_bytes(keys, budget_bytes);
            assert_eq!(policy.update(100 << 20, 500 << 20).bytes >> 20, expected);
        }
    }

    #[test]
    fn derived_state_takes_from_the_quota() {
        let mut policy = QuotaPolicy::new(6400, 4000);
        for (held, expected) in [(800, 4000), (1800, 3000), (0, 4000)] {
            policy.derived_bytes = derived_charge_bytes(held, 6400);
            assert_eq!(policy.update(3000, 500).bytes, expected);
        }
    }

    #[test]
    fn the_quota_follows_the_measured_use() {
        let mut policy = QuotaPolicy::new(6400, 4000);
        for (step, used, live, expected) in [
            ("there is room", 1000, 500, (4000, 4100)),
            ("small keys fill the memory", 5700, 900, (900, 1000)),
            ("deletions make room for as much", 5700, 600, (900, 1000)),
            ("the use rises all the same", 5900, 700, (700, 800)),
            ("it falls a little", 5400, 700, (700, 800)),
            ("it falls enough", 5000, 700, (4000, 4100)),
            ("data from before is above the quota", 5000, 4500, (4000, 4600)),
            ("the ceiling does not move with it", 5000, 4590, (4000, 4600)),
        ] {
            let quota = policy.update(used, live);
            assert_eq!((quota.bytes, quota.ceiling_bytes), expected, "{step}");
        }
    }
}
