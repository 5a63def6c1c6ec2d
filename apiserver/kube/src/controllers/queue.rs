//! The controllers' work queue: delayed, deduplicated and bounded.

use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

use mainstay_net::metrics::{Counter, Gauge, Histogram, REGISTRY};

use super::names::Controller;

/// The `name` label: all built-in controllers share one queue.
const NAME: [&str; 1] = ["controllers"];

static ADDS: Counter<1> =
    Counter::new(&REGISTRY, "workqueue_adds_total", "Tasks queued.", &["name"]);
static DEPTH: Gauge<1> =
    Gauge::new(&REGISTRY, "workqueue_depth", "Queued tasks, including delayed ones.", &["name"]);
static WAIT: Histogram<1> = Histogram::new(
    &REGISTRY,
    "workqueue_queue_duration_seconds",
    "How long tasks waited after they were due.",
    &["name"],
    &[0.001, 0.01, 0.1, 1.0, 10.0],
);

/// One item for one controller.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct Task {
    pub controller: Controller,
    /// The item's key: `namespace/name`, a name, or a form specific to the controller.
    pub about: String,
}

impl Task {
    pub(crate) fn new(controller: Controller, about: impl Into<String>) -> Task {
        Task { controller, about: about.into() }
    }
}

/// Tasks by the time at which they are due.
#[derive(Debug, Default)]
pub(crate) struct Queue {
    due: BTreeMap<(u64, u64), Task>,
    positions: HashMap<Task, (u64, u64)>,
    /// Consecutive failures by task.
    tries: HashMap<Task, u32>,
    next_number: u64,
    limit: usize,
    overflowed: bool,
    unpaused: Option<Box<Queue>>,
}

/// The maximum retry backoff.
const RETRY_MAX_MS: u64 = 60_000;
/// The initial retry backoff, which doubles with each failure.
const RETRY_MS: u64 = 100;

impl Queue {
    /// A queue of at most so many tasks.
    pub(crate) fn new(limit: usize) -> Queue {
        Queue { limit, ..Queue::default() }
    }

    /// The queue of tasks that run even while an external kube-controller-manager pauses this one.
    pub(super) fn unpaused(&mut self) -> &mut Queue {
        self.unpaused.get_or_insert_with(|| Box::new(Queue::new(self.limit)))
    }

    /// Adds a task or moves it earlier. If the queue is full the task is dropped, which
    /// [`take_overflow`](Self::take_overflow) reports.
    pub(crate) fn add(&mut self, task: Task, at_ms: u64) {
        match self.positions.get(&task) {
            Some(position) if position.0 <= at_ms => return,
            Some(position) => drop(self.due.remove(position)),
            None if self.due.len() >= self.limit => {
                self.overflowed = true;
                return;
            }
            None => {}
        }
        let position = (at_ms, self.next_number);
        self.next_number += 1;
        self.positions.insert(task.clone(), position);
        self.due.insert(position, task);
        ADDS.add(NAME, 1);
        DEPTH.set(NAME, self.due.len() as i64);
    }

    /// A task that is due.
    pub(crate) fn take(&mut self, now_ms: u64) -> Option<Task> {
        let due_ms = self.next_due_ms().filter(|at_ms| *at_ms <= now_ms)?;
        let (_, task) = self.due.pop_first()?;
        // A task that is due at once has the time 0.
        WAIT.observe(NAME, if due_ms == 0 { 0.0 } else { (now_ms - due_ms) as f64 / 1e3 });
        DEPTH.set(NAME, self.due.len() as i64);
        self.positions.remove(&task);
        Some(task)
    }

    /// When the next task is due.
    pub(crate) fn next_due_ms(&self) -> Option<u64> {
        self.due.first_key_value().map(|((at_ms, _), _)| *at_ms)
    }

    /// Resets a task's backoff.
    pub(crate) fn succeeded(&mut self, task: &Task) {
        self.tries.remove(task);
    }

    /// Requeues a failed task with backoff. Returns whether this was its first failure.
    pub(crate) fn failed(&mut self, task: Task, now_ms: u64) -> bool {
        let tries = self.tries.entry(task.clone()).or_default();
        let is_first = *tries == 0;
        let limits = [RETRY_MS, RETRY_MAX_MS].map(Duration::from_millis);
        let wait_ms = crate::backoff::step(limits, *tries).as_millis() as u64;
        *tries = tries.saturating_add(1);
        self.add(task, now_ms + wait_ms);
        is_first
    }

    /// Whether tasks were dropped since the last call, which requires a resync.
    pub(crate) fn take_overflow(&mut self) -> bool {
        std::mem::take(&mut self.overflowed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn task(about: &str) -> Task {
        Task::new(Controller::Namespace, about)
    }

    #[test]
    fn tasks_are_deduplicated() {
        let mut queue = Queue::new(10);
        queue.add(task("a"), 50);
        queue.add(task("b"), 20);
        queue.add(task("a"), 70);
        queue.add(task("a"), 10);
        assert_eq!(queue.take(9), None);
        assert_eq!(queue.take(30), Some(task("a")));
        assert_eq!(queue.take(30), Some(task("b")));
        assert!(queue.due.is_empty() && queue.take(100).is_none());
    }

    #[test]
    fn failures_wait_longer_each_time() {
        let mut queue = Queue::new(10);
        for wait_ms in [100, 200, 400] {
            queue.failed(task("a"), 1000);
            assert_eq!(queue.next_due_ms(), Some(1000 + wait_ms));
            queue.take(u64::MAX);
        }
        queue.succeeded(&task("a"));
        queue.failed(task("a"), 0);
        assert_eq!(queue.next_due_ms(), Some(100));
    }

    #[test]
    fn overflow_is_reported() {
        let mut queue = Queue::new(1);
        queue.add(task("a"), 0);
        queue.add(task("a"), 0);
        assert!(!queue.take_overflow());
        queue.add(task("b"), 0);
        assert!(queue.take_overflow() && !queue.take_overflow());
    }
}
