//! Tracks quota charges that were written apart from their objects. The registry writes both in one
//! transaction and does not use it.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use mainstay_engine::runtime::timer;
use mainstay_machinery::status::ApiError;
use mainstay_request::{Lock, LockGuard};

/// The interval and number of polls for other charges to settle. A longer write is waiting for more
/// than the disk.
const POLL_INTERVAL: Duration = Duration::from_millis(1);
const MAX_POLLS: usize = 5000;

/// The grace period for another process to store the object that it charged.
const OTHERS_MS: u64 = 5000;

/// The most quotas whose last writer is tracked. An untracked revision is assumed to be foreign.
const MAX_TRACKED_QUOTAS: usize = 10_000;

/// The pending charges of all cores, by quota key.
#[derive(Debug, Clone, Default)]
pub struct Charges(Arc<Lock<Pending>>);

#[derive(Debug, Default)]
struct Pending {
    next_number: u64,
    of_quotas: HashMap<String, BTreeSet<u64>>,
    /// Other processes charge the same quotas.
    has_others: bool,
    writers: HashMap<String, Writers>,
}

/// The last writers of a quota.
#[derive(Debug, Default)]
struct Writers {
    /// The last revision that this process wrote.
    own: i64,
    /// The last foreign revision, and when it was first observed.
    others: i64,
    observed_ms: u64,
}

/// A pending charge. Dropping it settles it, after its object was stored or rejected.
#[derive(Debug)]
#[must_use]
pub struct Charge {
    charges: Charges,
    quota: String,
    number: u64,
}

impl Charges {
    fn open(&self) -> LockGuard<'_, Pending> {
        // No operation under the lock can leave the state inconsistent.
        self.0.lock()
    }

    /// Declares that other processes write to the same store.
    pub fn expect_others(&self) {
        self.open().has_others = true;
    }

    /// Records that this process wrote `revision`, having read all earlier ones.
    pub fn wrote(&self, quota: &str, revision: i64) {
        let mut open = self.open();
        if open.has_others
            && let Some(writers) = open.writers.get_mut(quota)
        {
            writers.own = writers.own.max(revision);
        }
    }

    /// Whether the grace period for foreign charges of the quota at `revision` has passed.
    pub fn is_quiet(&self, quota: &str, revision: i64, now_ms: u64) -> bool {
        let mut open = self.open();
        if !open.has_others {
            return true;
        }
        if open.writers.len() >= MAX_TRACKED_QUOTAS && !open.writers.contains_key(quota) {
            open.writers.clear();
        }
        let writers = open.writers.entry(quota.to_owned()).or_default();
        if revision > writers.own && revision > writers.others {
            (writers.others, writers.observed_ms) = (revision, now_ms);
        }
        now_ms >= writers.observed_ms + OTHERS_MS
    }

    /// Registers a charge. Call this before the quota is written.
    pub fn begin(&self, quota: &str) -> Charge {
        let mut open = self.open();
        let number = open.next_number;
        open.next_number += 1;
        open.of_quotas.entry(quota.to_owned()).or_default().insert(number);
        drop(open);
        Charge { charges: self.clone(), quota: quota.to_owned(), number }
    }

    /// Waits until all earlier charges of a quota have settled. Quotas are charged in key order, so
    /// this cannot deadlock.
    pub async fn settled(&self, quota: &str) -> Result<(), ApiError> {
        let before = self.open().next_number;
        let has_older = || {
            let open = self.open();
            let first = open.of_quotas.get(quota).and_then(|numbers| numbers.first().copied());
            first.is_some_and(|number| number < before)
        };
        for _ in 0..MAX_POLLS {
            if !has_older() {
                return Ok(());
            }
            timer::sleep(POLL_INTERVAL).await;
        }
        Err(ApiError::too_many_requests("other writes that a quota counts are under way", 1))
    }
}

impl Drop for Charge {
    fn drop(&mut self) {
        let mut open = self.charges.open();
        if let Some(numbers) = open.of_quotas.get_mut(&self.quota) {
            numbers.remove(&self.number);
            if numbers.is_empty() {
                open.of_quotas.remove(&self.quota);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;
    use std::pin::pin;

    use futures_util::FutureExt as _;

    use super::*;

    #[test]
    fn foreign_writes_delay_a_recount() {
        let charges = Charges::default();
        assert!(charges.is_quiet("q", 1, 0), "nobody else is there");
        charges.expect_others();
        for (own, revision, now_ms, expected) in [
            (0, 5, 1000, false),
            (0, 5, 5999, false),
            (0, 5, 6000, true),
            (7, 7, 6001, true),
            (0, 8, 7000, false),
            // A local write does not end the grace period of a foreign one.
            (9, 9, 8000, false),
            (0, 9, 12_000, true),
        ] {
            charges.wrote("q", own);
            assert_eq!(charges.is_quiet("q", revision, now_ms), expected, "{revision} {now_ms}");
        }
    }

    #[test]
    fn a_quota_without_charges_is_settled() {
        let charges = Charges::default();
        let settled = |quota: &str| pin!(charges.settled(quota)).now_or_never();
        assert_matches!(settled("a"), Some(Ok(())));
        let charge = charges.begin("b");
        assert_matches!(settled("a"), Some(Ok(())));
        drop(charge);
        assert_matches!(settled("b"), Some(Ok(())));
        assert!(charges.open().of_quotas.is_empty());
    }
}
