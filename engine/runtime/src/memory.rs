//! The memory budget of a server, and how full it is.
//!
//! The server sets the budget at startup and reports its use periodically. Caches and client buffers
//! size themselves by both. Without a budget nothing is scaled down.

pub(crate) mod heap;
mod limit;
pub mod release;
pub mod spill;

use std::sync::atomic::{AtomicU64, Ordering};

pub use heap::{allocated_bytes, count_mapped};
pub use limit::system_limit_bytes;

use crate::context::ServerLocal;
use crate::limits::FULL_CACHES_BUDGET_BYTES;

static BUDGET_BYTES: ServerLocal<AtomicU64> = ServerLocal::new(|| AtomicU64::new(u64::MAX));
static USED_BYTES: ServerLocal<AtomicU64> = ServerLocal::new(AtomicU64::default);

/// What the server does about its memory use. Each level includes the ones before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    Normal,
    /// Caches shrink.
    Shrink,
    /// The clients that hold most lose their stalled streams.
    Shed,
    /// Writes that grow the data are refused.
    Refuse,
}

impl Level {
    /// The last tenth is for what is in flight, and for kernel memory, which a cgroup also counts.
    pub const REFUSE_PERCENT: u64 = 88;

    pub fn of(used_bytes: u64, budget_bytes: u64) -> Level {
        match used_bytes / (budget_bytes / 100).max(1) {
            ..75 => Level::Normal,
            75..82 => Level::Shrink,
            82..Level::REFUSE_PERCENT => Level::Shed,
            Level::REFUSE_PERCENT.. => Level::Refuse,
        }
    }
}

/// Sets the budget. Call it before the store is opened.
pub fn set_budget_bytes(bytes: u64) {
    BUDGET_BYTES.get().store(bytes, Ordering::Relaxed);
}

pub fn budget_bytes() -> Option<u64> {
    Some(BUDGET_BYTES.with(|budget| budget.load(Ordering::Relaxed)))
        .filter(|bytes| *bytes < u64::MAX)
}

/// Measures the process's anonymous resident memory, which [`level`] then judges. 0 if unknown.
pub fn measure() -> u64 {
    set_used_bytes(resident_bytes())
}

/// The process's anonymous resident memory at this moment. 0 if unknown.
pub fn resident_bytes() -> u64 {
    let statm = std::fs::read_to_string("/proc/self/statm").unwrap_or_default();
    anonymous_pages(&statm).unwrap_or(0) * rustix::param::page_size() as u64
}

/// Takes the place of [`measure`] for a server that shares its process. Returns `bytes`.
pub fn set_used_bytes(bytes: u64) -> u64 {
    USED_BYTES.get().store(bytes, Ordering::Relaxed);
    bytes
}

/// Resident pages less those of files, which the kernel can drop.
fn anonymous_pages(statm: &str) -> Option<u64> {
    let field = |index| statm.split_ascii_whitespace().nth(index)?.parse::<u64>().ok();
    Some(field(1)?.saturating_sub(field(2)?))
}

/// The result of the last [`measure`], and what was claimed since.
pub fn used_bytes() -> u64 {
    USED_BYTES.with(|used| used.load(Ordering::Relaxed))
}

/// What was left of the budget at the last [`measure`].
pub fn room_bytes() -> usize {
    let room =
        BUDGET_BYTES.with(|budget| budget.load(Ordering::Relaxed)).saturating_sub(used_bytes());
    usize::try_from(room).unwrap_or(usize::MAX)
}

/// What is left of the budget at this moment. It takes a few microseconds.
pub fn measure_room_bytes() -> usize {
    let room = budget_bytes().map(|budget| budget.saturating_sub(resident_bytes()));
    room.and_then(|room| usize::try_from(room).ok()).unwrap_or(usize::MAX)
}

/// Counts `new_bytes` as used until the next [`measure`], for a request that then holds `total_bytes`.
/// Refuses if less than that total would stay free, since a response is copied when it is encoded.
pub fn claim(new_bytes: usize, total_bytes: usize) -> bool {
    let Some(budget_bytes) = budget_bytes() else { return true };
    let add = |used: u64| {
        Some(used + new_bytes as u64).filter(|used| used + total_bytes as u64 <= budget_bytes)
    };
    USED_BYTES.get().try_update(Ordering::Relaxed, Ordering::Relaxed, add).is_ok()
}

pub fn level() -> Level {
    Level::of(used_bytes(), BUDGET_BYTES.with(|budget| budget.load(Ordering::Relaxed)))
}

/// The size of a buffer that takes `full_bytes` on a large machine.
pub fn scaled_bytes(full_bytes: usize) -> usize {
    scale(full_bytes, BUDGET_BYTES.with(|budget| budget.load(Ordering::Relaxed)))
}

fn scale(full_bytes: usize, budget_bytes: u64) -> usize {
    if budget_bytes >= FULL_CACHES_BUDGET_BYTES {
        return full_bytes;
    }
    let bytes = full_bytes as u128 * u128::from(budget_bytes);
    (bytes / u128::from(FULL_CACHES_BUDGET_BYTES)) as usize
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn caches_shrink_before_clients_are_shed_and_writes_refused() {
        let levels = [0, 740, 750, 820, 880, 5000].map(|used| Level::of(used, 1000));
        let normal = Level::Normal;
        let refuse = Level::Refuse;
        assert_eq!(levels, [normal, normal, Level::Shrink, Level::Shed, refuse, refuse]);
        assert_eq!(Level::of(1 << 40, u64::MAX), normal);
    }

    #[test]
    fn only_a_small_budget_scales_buffers() {
        let budgets = [FULL_CACHES_BUDGET_BYTES / 4, FULL_CACHES_BUDGET_BYTES, u64::MAX];
        assert_eq!(budgets.map(|budget| scale(1000, budget)), [250, 1000, 1000]);
    }

    #[test]
    fn pages_of_files_are_not_counted() {
        assert_eq!(anonymous_pages("9000 700 200 10 0 800 0\n"), Some(500));
        assert_eq!(anonymous_pages(""), None);
        assert!(measure() > 0);
    }
}
