//! Schedules a watch's bookmarks.

use crate::limits::{BOOKMARK_INTERVAL, LAST_BOOKMARK_MS};

const INTERVAL_MS: u64 = BOOKMARK_INTERVAL.as_millis() as u64;

/// A watch's bookmark state. A bookmark never passes an unsent event, and is due on time however
/// busy the store is: a client whose selectors match nothing learns the revision only from
/// bookmarks.
pub(super) struct Bookmarks {
    enabled: bool,
    next_ms: u64,
    /// When the last bookmark before the watch's timeout is due, unless that has passed.
    last_ms: u64,
    /// The offset within the interval. It is equal for all watches of a connection, so that they
    /// wake and write together.
    phase_ms: u64,
    /// Everything up to here was written for the client.
    delivered_revision: i64,
}

impl Bookmarks {
    /// `phase` is any number, one for each connection.
    pub(super) fn new(
        enabled: bool,
        now_ms: u64,
        phase: u64,
        delivered_revision: i64,
    ) -> Bookmarks {
        let phase_ms = phase % INTERVAL_MS;
        let next_ms = next_ms(now_ms, phase_ms);
        Bookmarks { enabled, next_ms, last_ms: u64::MAX, phase_ms, delivered_revision }
    }

    /// Adds a bookmark shortly before the watch's timeout, from which its client resumes.
    pub(super) fn ending_at(self, now_ms: u64, deadline_ms: u64) -> Bookmarks {
        match deadline_ms.saturating_sub(LAST_BOOKMARK_MS) {
            last_ms if last_ms > now_ms => Bookmarks { last_ms, ..self },
            _ => self,
        }
    }

    /// Records that all changes up to `revision` were sent or filtered out.
    pub(super) fn delivered(&mut self, revision: i64) {
        self.delivered_revision = self.delivered_revision.max(revision);
    }

    /// The time of the next bookmark, or `deadline_ms` if that is earlier.
    pub(super) fn wake_ms(&self, deadline_ms: u64) -> u64 {
        if self.enabled { deadline_ms.min(self.next_ms).min(self.last_ms) } else { deadline_ms }
    }

    /// The revision of the bookmark that is due, if any. No change up to `synced_revision` is
    /// pending.
    pub(super) fn due(&mut self, now_ms: u64, synced_revision: Option<i64>) -> Option<i64> {
        if !self.enabled || now_ms < self.next_ms.min(self.last_ms) {
            return None;
        }
        if now_ms >= self.last_ms {
            self.last_ms = u64::MAX;
        }
        self.next_ms = next_ms(now_ms, self.phase_ms);
        self.delivered(synced_revision.unwrap_or(0));
        Some(self.delivered_revision)
    }
}

/// The first time after now at this offset within the interval.
fn next_ms(now_ms: u64, phase_ms: u64) -> u64 {
    now_ms + INTERVAL_MS - (now_ms + INTERVAL_MS - phase_ms) % INTERVAL_MS
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_of_a_connection_are_due_together() {
        for (now_ms, phase, expected) in [
            (0, 0, INTERVAL_MS),
            (0, 5, 5),
            (5, 5, INTERVAL_MS + 5),
            (6, 5, INTERVAL_MS + 5),
            (INTERVAL_MS + 4, 5 + 7 * INTERVAL_MS, INTERVAL_MS + 5),
        ] {
            let bookmarks = Bookmarks::new(true, now_ms, phase, 0);
            assert_eq!(bookmarks.wake_ms(u64::MAX), expected, "{now_ms} {phase}");
        }
    }

    #[test]
    fn bookmarks_are_due_in_quiet_and_in_busy_times() {
        let mut bookmarks = Bookmarks::new(true, 0, 0, 10);
        for (now_ms, delivered, synced, expected) in [
            (INTERVAL_MS - 1, 11, Some(11), None),
            // The watch never catches up with the store.
            (INTERVAL_MS, 20, None, Some(20)),
            (INTERVAL_MS + 1, 21, None, None),
            // No matching change happened.
            (2 * INTERVAL_MS, 21, Some(30), Some(30)),
            (3 * INTERVAL_MS, 29, None, Some(30)),
        ] {
            bookmarks.delivered(delivered);
            assert_eq!(bookmarks.due(now_ms, synced), expected, "{now_ms}");
        }
        assert_eq!(bookmarks.wake_ms(u64::MAX), 4 * INTERVAL_MS);
        assert_eq!(bookmarks.wake_ms(7), 7);
    }

    #[test]
    fn one_bookmark_precedes_the_timeout() {
        let mut bookmarks = Bookmarks::new(true, 0, 0, 10).ending_at(0, 5000);
        assert_eq!(bookmarks.wake_ms(5000), 3000);
        assert_eq!(
            [2999, 3000, 3001].map(|now| bookmarks.due(now, Some(20))),
            [None, Some(20), None]
        );
        assert_eq!(bookmarks.wake_ms(5000), 5000);
        assert_eq!(Bookmarks::new(true, 0, 0, 10).ending_at(0, 2000).wake_ms(2000), 2000);
    }

    #[test]
    fn no_bookmarks_unless_requested() {
        let mut bookmarks = Bookmarks::new(false, 0, 0, 10);
        assert_eq!(bookmarks.due(INTERVAL_MS, Some(20)), None);
        assert_eq!(bookmarks.wake_ms(2 * INTERVAL_MS), 2 * INTERVAL_MS);
    }
}
