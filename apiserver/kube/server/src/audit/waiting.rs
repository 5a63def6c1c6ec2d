//! The audit webhook's buffer: its bounds, batching and rate limit. The caller supplies the time.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use super::written::{Mode, Written};

/// How events are gathered, by the flags `--audit-webhook-batch-...`.
#[derive(Debug, Clone)]
pub struct Settings {
    pub mode: Mode,
    /// The buffer's limits in events and bytes.
    pub events: usize,
    pub bytes: usize,
    /// A batch's limits in events and bytes. A single event may exceed them.
    pub batch_events: usize,
    pub batch_bytes: usize,
    pub longest_wait: Duration,
    /// Batches per second and burst, or `None` for no limit.
    pub rate: Option<(f64, f64)>,
}

/// An event, and the request that waits for it.
#[derive(Debug)]
pub struct Waiter {
    pub line: String,
    pub written: Option<Arc<Written>>,
}

#[derive(Debug)]
pub struct Waiting {
    settings: Settings,
    events: VecDeque<Waiter>,
    bytes: usize,
    /// When the oldest event arrived or the last batch was taken.
    since_ms: u64,
    /// The rate limiter's tokens, and when they were counted.
    allowed: f64,
    counted_ms: u64,
}

impl Waiting {
    pub(crate) fn new(settings: Settings) -> Waiting {
        let allowed = settings.rate.map_or(0.0, |(_, burst)| burst);
        Waiting { settings, events: VecDeque::new(), bytes: 0, since_ms: 0, allowed, counted_ms: 0 }
    }

    /// Buffers an event. Returns false if the buffer is full.
    pub fn push(&mut self, event: Waiter, now_ms: u64) -> bool {
        let bytes = self.bytes + event.line.len();
        let is_full = self.events.len() >= self.settings.events || bytes > self.settings.bytes;
        if is_full && !self.events.is_empty() {
            return false;
        }
        if self.events.is_empty() {
            self.since_ms = now_ms;
        }
        self.bytes = bytes;
        self.events.push_back(event);
        true
    }

    /// Whether a batch should go now.
    pub(crate) fn is_due(&self, now_ms: u64) -> bool {
        let waited = Duration::from_millis(now_ms.saturating_sub(self.since_ms));
        let is_complete = self.events.len() >= self.settings.batch_events
            || self.bytes >= self.settings.batch_bytes
            || self.settings.mode != Mode::Batch
            || waited >= self.settings.longest_wait;
        !self.events.is_empty() && is_complete
    }

    /// Takes a batch if one is due and the rate allows it. With `all`, takes one regardless.
    pub fn take(&mut self, now_ms: u64, all: bool) -> Vec<Waiter> {
        if self.events.is_empty() || !(all || self.is_due(now_ms) && self.may_go(now_ms)) {
            return Vec::new();
        }
        let mut batch = Vec::new();
        let mut bytes = 0;
        while let Some(event) = self.events.front() {
            let length = event.line.len();
            let fits = bytes + length <= self.settings.batch_bytes;
            if batch.len() >= self.settings.batch_events.max(1) || !(fits || batch.is_empty()) {
                break;
            }
            bytes += length;
            batch.extend(self.events.pop_front());
        }
        self.bytes -= bytes;
        self.since_ms = now_ms;
        batch
    }

    fn may_go(&mut self, now_ms: u64) -> bool {
        let Some((per_second, burst)) = self.settings.rate else { return true };
        let seconds = now_ms.saturating_sub(self.counted_ms) as f64 / 1000.0;
        self.allowed = (self.allowed + seconds * per_second).min(burst.max(1.0));
        self.counted_ms = now_ms;
        let may_go = self.allowed >= 1.0;
        if may_go {
            self.allowed -= 1.0;
        }
        may_go
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn settings() -> Settings {
        Settings {
            mode: Mode::Batch,
            events: 5,
            bytes: 100,
            batch_events: 2,
            batch_bytes: 50,
            longest_wait: Duration::from_secs(30),
            rate: None,
        }
    }

    fn event(length: usize) -> Waiter {
        Waiter { line: "x".repeat(length), written: None }
    }

    const NOTHING: [usize; 0] = [];

    /// Sizes of the events that go.
    fn taken(waiting: &mut Waiting, now_ms: u64, all: bool) -> Vec<usize> {
        waiting.take(now_ms, all).iter().map(|event| event.line.len()).collect()
    }

    #[test]
    fn batches_go_when_they_are_complete_or_old() {
        let mut waiting = Waiting::new(settings());
        assert!(waiting.push(event(1), 1000));
        assert_eq!(taken(&mut waiting, 30_999, false), NOTHING);
        assert_eq!(taken(&mut waiting, 31_000, false), [1]);
        for length in [2, 3, 4] {
            assert!(waiting.push(event(length), 40_000));
        }
        assert_eq!(taken(&mut waiting, 40_000, false), [2, 3]);
        assert_eq!(taken(&mut waiting, 40_000, false), NOTHING);
        assert_eq!(taken(&mut waiting, 40_000, true), [4]);
        assert_eq!(taken(&mut waiting, 90_000, true), NOTHING);
    }

    #[test]
    fn bytes_count_too() {
        let mut waiting = Waiting::new(settings());
        for (length, fits) in [(40, true), (30, true), (30, true), (1, false)] {
            assert_eq!(waiting.push(event(length), 0), fits);
        }
        assert_eq!(taken(&mut waiting, 0, false), [40]);
        assert_eq!(taken(&mut waiting, 0, false), [30]);
        assert_eq!(taken(&mut waiting, 0, true), [30]);
        assert!(waiting.push(event(1000), 0), "one alone may be large");
        assert!(!waiting.push(event(1), 0));
        assert_eq!(taken(&mut waiting, 0, false), [1000]);
    }

    #[test]
    fn buffer_is_bounded() {
        let mut waiting = Waiting::new(settings());
        let pushed = (0..10).filter(|_| waiting.push(event(1), 0)).count();
        assert_eq!(pushed, 5);
    }

    #[test]
    fn blocking_mode_sends_at_once() {
        let mut waiting = Waiting::new(Settings { mode: Mode::Blocking, ..settings() });
        assert!(waiting.push(event(1), 0));
        assert_eq!(taken(&mut waiting, 0, false), [1]);
    }

    #[test]
    fn batches_keep_to_a_rate() {
        let mut waiting =
            Waiting::new(Settings { batch_events: 1, rate: Some((10.0, 2.0)), ..settings() });
        for _ in 0..4 {
            assert!(waiting.push(event(1), 0));
        }
        for (now_ms, expected) in [(0, 1), (0, 1), (0, 0), (99, 0), (100, 1), (100, 0)] {
            assert_eq!(taken(&mut waiting, now_ms, false).len(), expected, "{now_ms}");
        }
        assert_eq!(taken(&mut waiting, 100, true), [1], "the end waits for nothing");
    }
}
