//! The age of another member's token, without comparing clocks.
//!
//! A member writes a random number to the log for each batch of logins, and their tokens name it. Every
//! member counts the TTL from the last read index that it obtained before it saw that number. The login
//! came after that, however long the member was away.

use std::collections::HashMap;

use crate::limits::LOGIN_BATCH_MS;

#[derive(Debug)]
pub(super) struct Logins {
    ttl_ms: u64,
    /// When this process first read the list of batches.
    started_ms: Option<u64>,
    /// It has seen all batches from before this time.
    current_ms: Option<u64>,
    /// That time when each batch appeared.
    seen_ms: HashMap<u64, Option<u64>>,
    /// This member's newest batch, and when it was written.
    own: Option<(u64, u64)>,
}

impl Logins {
    pub(super) fn new(ttl_ms: u64) -> Logins {
        Logins { ttl_ms, started_ms: None, current_ms: None, seen_ms: HashMap::new(), own: None }
    }

    /// Takes the list of the newest batches.
    pub(super) fn observe(&mut self, listed: &[u64], now_ms: u64) {
        self.started_ms.get_or_insert(now_ms);
        // Another core may still bring a slightly older list, so the batches that left it last stay known.
        if self.seen_ms.len() > 4 * listed.len() {
            let mut times = Vec::from_iter(self.seen_ms.values().copied());
            times.sort_unstable_by(|left, right| right.cmp(left));
            let oldest_ms = times[2 * listed.len()].min(now_ms.checked_sub(self.ttl_ms));
            self.seen_ms.retain(|_, at_ms| *at_ms >= oldest_ms);
        }
        for batch in listed {
            self.seen_ms.entry(*batch).or_insert(self.current_ms);
        }
    }

    /// Whether the tokens of a batch are within their TTL; `None` if it may be from before the start.
    pub(super) fn is_recent(&self, batch: u64, now_ms: u64) -> Option<bool> {
        match self.age_ms(batch, now_ms) {
            Some(age_ms) => Some(age_ms < self.ttl_ms),
            None => (now_ms.saturating_sub(self.started_ms?) >= self.ttl_ms).then_some(false),
        }
    }

    /// The batch that a login may still join. That must cost its token little of the TTL.
    pub(super) fn open_batch(&self, now_ms: u64) -> Option<u64> {
        let (batch, at_ms) = self.own?;
        (now_ms < at_ms + LOGIN_BATCH_MS.min(self.precision_ms())).then_some(batch)
    }

    pub(super) fn set_own(&mut self, batch: u64, now_ms: u64) {
        self.own = Some((batch, now_ms));
    }

    /// The list was read after a read index that was requested at this time.
    pub(super) fn set_current(&mut self, at_ms: u64) {
        self.current_ms = self.current_ms.max(Some(at_ms));
    }

    /// By how much a token may seem older than it is.
    pub(super) fn precision_ms(&self) -> u64 {
        self.ttl_ms / 16
    }

    fn age_ms(&self, batch: u64, now_ms: u64) -> Option<u64> {
        Some(now_ms.saturating_sub((*self.seen_ms.get(&batch)?)?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_batch_ages_from_the_read_index_before_it_and_is_then_forgotten() {
        let mut logins = Logins::new(100);
        logins.observe(&[1], 0);
        logins.set_current(50);
        logins.observe(&[1, 2], 70);
        logins.observe(&[1, 2], 90);
        let at = |now_ms| [1, 2, 3].map(|batch| logins.is_recent(batch, now_ms));
        assert_eq!(at(99), [None, Some(true), None]);
        assert_eq!(at(149), [Some(false), Some(true), Some(false)]);
        assert_eq!(at(150), [Some(false); 3]);
        logins.observe(&[2, 3], 160);
        assert_eq!(logins.is_recent(3, 160), Some(false), "it was away for longer than the TTL");
        for batch in 4..1000 {
            logins.set_current(50 * batch);
            logins.observe(&[batch - 1, batch], 50 * batch);
        }
        assert!(logins.seen_ms.len() < 10, "{logins:?}");
    }
}
