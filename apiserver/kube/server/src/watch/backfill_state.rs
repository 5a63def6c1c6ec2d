//! When a feed may be extended into the past, and how much memory that may take.

use std::sync::Arc;

use crate::limits::{
    FEED_BACKFILL_BUDGET_PARTS, FEED_BACKFILL_MISSES, FEED_BACKFILL_MISSES_MS,
    FEED_BACKFILL_WINDOW_MS,
};
use mainstay_runtime::cache::{Allowance, Size};

/// The memory that the backfills of all feeds share.
pub(super) struct BackfillMemory(Arc<Allowance>);

impl Default for BackfillMemory {
    fn default() -> BackfillMemory {
        let size = Size::PartOfBudget(FEED_BACKFILL_BUDGET_PARTS);
        BackfillMemory(Allowance::new("resumed_watches", size))
    }
}

impl BackfillMemory {
    pub(super) fn charge(&self) -> Charge {
        Charge { allowance: Some(self.0.clone()), bytes: 0 }
    }
}

/// A part of that memory, until it is dropped. The default is for a feed outside a server, and always fits.
#[derive(Default)]
pub(super) struct Charge {
    allowance: Option<Arc<Allowance>>,
    bytes: usize,
}

impl Charge {
    /// An empty part of the same memory.
    pub(super) fn another(&self) -> Charge {
        Charge { allowance: self.allowance.clone(), bytes: 0 }
    }

    /// Returns whether the new size fits, as zero always does.
    pub(super) fn resize(&mut self, bytes: usize) -> bool {
        let before = std::mem::replace(&mut self.bytes, bytes);
        let allowance = self.allowance.as_ref().filter(|_| (before, bytes) != (0, 0));
        allowance.is_none_or(|allowance| allowance.resize(before, bytes)) || bytes == 0
    }
}

impl Drop for Charge {
    fn drop(&mut self) {
        self.resize(0);
    }
}

/// The time in which a feed reads older changes. It is open in a new feed, as after a restart. It opens
/// again when many watches resume from before the feed, as those of a failed member do.
#[derive(Debug, Default)]
pub(super) enum Window {
    #[default]
    Opening,
    Open {
        until_ms: u64,
    },
    Closed {
        misses: usize,
        since_ms: u64,
    },
}

impl Window {
    /// Returns whether it has just closed.
    pub(super) fn advance(&mut self, now_ms: u64) -> bool {
        match *self {
            Window::Opening => *self = Window::Open { until_ms: now_ms + FEED_BACKFILL_WINDOW_MS },
            Window::Open { until_ms } if now_ms >= until_ms => {
                *self = Window::Closed { misses: 0, since_ms: now_ms };
                return true;
            }
            _ => {}
        }
        false
    }

    /// Counts a watch that resumes from before the feed. Returns whether it has just opened.
    pub(super) fn miss(&mut self, now_ms: u64) -> bool {
        let Window::Closed { misses, since_ms } = self else { return false };
        if now_ms >= *since_ms + FEED_BACKFILL_MISSES_MS {
            *misses = 0;
            *since_ms = now_ms;
        }
        *misses += 1;
        let opens = *misses == FEED_BACKFILL_MISSES;
        if opens {
            *self = Window::Opening;
        }
        opens
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn charges_share_one_limit() {
        let memory = BackfillMemory(Allowance::new("test", Size::Bytes(1 << 20)));
        let mut first = memory.charge();
        let limit = memory.0.limit_bytes();
        let mut second = first.another();
        assert!(first.resize(limit) && !second.resize(1));
        assert!(!first.resize(limit + 1) && second.resize(0));
        drop(first);
        assert!(second.resize(limit));
    }
}
