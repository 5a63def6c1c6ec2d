//! Charges whose objects are not stored yet. Quotas are charged first, so a count that is made in between would
//! miss an object, and let in one too many.
//!
//! Of its own charges a process knows when they are settled. Where other processes write to the same store, a
//! quota that one of them has written may stand for an object that is still on its way: nothing is
//! counted until that has had its time.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use mainstay_engine::runtime::timer;
use mainstay_machinery::status::ApiError;

/// How often it is looked whether other charges are settled, and for how long: a write that takes longer is
/// waiting for more than the disk.
const LOOK_INTERVAL: Duration = Duration::from_millis(1);
const LOOKS: usize = 5000;

/// The time that other processes have from a charge until its object is stored.
const OTHERS_MS: u64 = 5000;

/// Quotas of which it is remembered who wrote them. What is forgotten was written by others.
const REMEMBERED: usize = 10_000;

/// The charges of all cores, by the quota's key.
#[derive(Debug, Clone, Default)]
pub struct Charges(Arc<Mutex<Open>>);

#[derive(Debug, Default)]
struct Open {
    next_number: u64,
    of_quotas: HashMap<String, BTreeSet<u64>>,
    /// Other processes charge the same quotas.
    has_others: bool,
    writers: HashMap<String, Writers>,
}

/// Who wrote a quota.
#[derive(Debug, Default)]
struct Writers {
    /// The last revision that this process wrote.
    own: i64,
    /// The last one that is not its own, and when it was first seen.
    others: i64,
    seen_ms: u64,
}

/// A charge; it is settled when this is dropped, after its object was stored or refused.
#[derive(Debug)]
#[must_use]
pub struct Charge {
    charges: Charges,
    quota: String,
    number: u64,
}

impl Charges {
    fn open(&self) -> MutexGuard<'_, Open> {
        // Nothing that is done under the lock can leave it half done.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// From now on other processes are taken into account.
    pub fn expect_others(&self) {
        self.open().has_others = true;
    }

    /// This process has written a quota, knowing all revisions before.
    pub fn wrote(&self, quota: &str, revision: i64) {
        let mut open = self.open();
        if open.has_others
            && let Some(writers) = open.writers.get_mut(quota)
        {
            writers.own = writers.own.max(revision);
        }
    }

    /// Whether all objects are stored that other processes have charged a quota for, as it is at a revision.
    pub fn is_quiet(&self, quota: &str, revision: i64, now_ms: u64) -> bool {
        let mut open = self.open();
        if !open.has_others {
            return true;
        }
        if open.writers.len() >= REMEMBERED && !open.writers.contains_key(quota) {
            open.writers.clear();
        }
        let writers = open.writers.entry(quota.to_owned()).or_default();
        if revision > writers.own && revision > writers.others {
            (writers.others, writers.seen_ms) = (revision, now_ms);
        }
        now_ms >= writers.seen_ms + OTHERS_MS
    }

    /// Begins a charge: before it can be seen in the quota.
    pub fn begin(&self, quota: &str) -> Charge {
        let mut open = self.open();
        let number = open.next_number;
        open.next_number += 1;
        open.of_quotas.entry(quota.to_owned()).or_default().insert(number);
        drop(open);
        Charge { charges: self.clone(), quota: quota.to_owned(), number }
    }

    /// Waits until all charges of a quota that were begun before are settled. Who waits has charged no
    /// quota that comes later in order than this one, so nobody waits for each other.
    pub async fn settled(&self, quota: &str) -> Result<(), ApiError> {
        let before = self.open().next_number;
        let has_older = || {
            let open = self.open();
            let first = open.of_quotas.get(quota).and_then(|numbers| numbers.first().copied());
            first.is_some_and(|number| number < before)
        };
        for _ in 0..LOOKS {
            if !has_older() {
                return Ok(());
            }
            timer::sleep(LOOK_INTERVAL).await;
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
    use std::pin::pin;

    use futures_util::FutureExt as _;

    use super::*;

    #[test]
    fn others_have_their_time() {
        let charges = Charges::default();
        assert!(charges.is_quiet("q", 1, 0), "nobody else is there");
        charges.expect_others();
        for (own, revision, now_ms, expected) in [
            (0, 5, 1000, false),
            (0, 5, 5999, false),
            (0, 5, 6000, true),
            (7, 7, 6001, true),
            (0, 8, 7000, false),
            // An own write does not settle what others did just before.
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
        assert!(matches!(settled("a"), Some(Ok(()))));
        let charge = charges.begin("b");
        assert!(matches!(settled("a"), Some(Ok(()))));
        drop(charge);
        assert!(matches!(settled("b"), Some(Ok(()))));
        assert!(charges.open().of_quotas.is_empty());
    }
}
