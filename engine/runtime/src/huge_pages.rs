//! Delays transparent huge pages until the process is large. They speed up a large store but double
//! the resident size of an idle server.

use rustix::thread::disable_transparent_huge_pages;

/// Resident size at which huge pages are enabled: a third above an idle server. With 128 MiB,
/// updates and lists used a fifth more CPU until it was reached.
const THRESHOLD_BYTES: u64 = 48 << 20;

/// What each further executor adds to the threshold. The allocator gives every thread partly used
/// pages of each size class, about 8 MiB that huge pages make resident. That should add at most a
/// quarter to the process.
const THRESHOLD_BYTES_PER_EXECUTOR: u64 = 32 << 20;

/// The smallest memory budget with huge pages. With those of the pool's threads they make some 50 MiB
/// of free memory resident, which a smaller budget needs as its margin.
const BUDGET_BYTES_MIN: u64 = 1 << 30;

/// Disables huge pages. Call it before the first allocations.
pub fn disable() {
    // Best effort: the kernel or a sandbox may refuse.
    let _refused = disable_transparent_huge_pages(true);
}

/// Enables huge pages if `bytes` reaches the threshold for so many executors, and returns whether it does.
pub fn allow_for(bytes: u64, executors: usize) -> bool {
    let is_large = is_large(bytes, executors, crate::memory::budget_bytes());
    if is_large {
        let _refused = disable_transparent_huge_pages(false);
    }
    is_large
}

fn is_large(bytes: u64, executors: usize, budget_bytes: Option<u64>) -> bool {
    let further = executors.saturating_sub(1) as u64;
    bytes >= THRESHOLD_BYTES + further * THRESHOLD_BYTES_PER_EXECUTOR
        && budget_bytes.is_none_or(|budget_bytes| budget_bytes >= BUDGET_BYTES_MIN)
}

/// The resident size of this process; 0 if unknown.
pub fn resident_bytes() -> u64 {
    if super::simulated::is_entered() {
        return 0;
    }
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
    let kib = line.and_then(|line| line.split_whitespace().next()?.parse::<u64>().ok());
    kib.unwrap_or(0) << 10
}

#[cfg(test)]
mod tests {
    use rustix::thread::transparent_huge_pages_are_disabled;

    use super::*;

    #[test]
    fn a_small_budget_has_no_huge_pages() {
        let budgets = [Some(512 << 20), Some(1 << 30), None];
        assert_eq!(budgets.map(|budget| is_large(400 << 20, 1, budget)), [false, true, true]);
    }

    #[test]
    fn huge_pages_are_enabled_at_the_threshold() {
        assert!(resident_bytes() > 1 << 20);
        disable();
        assert_eq!(transparent_huge_pages_are_disabled(), Ok(true));
        assert!(!allow_for(THRESHOLD_BYTES - 1, 1));
        assert!(!allow_for(1 << 30, 64));
        assert_eq!(transparent_huge_pages_are_disabled(), Ok(true));
        assert!(allow_for(THRESHOLD_BYTES, 1));
        assert_eq!(transparent_huge_pages_are_disabled(), Ok(false));
    }
}
