//! The controllers' work queue: delayed, deduplicated and bounded.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use mainstay_net::metrics::{Counter, Gauge, Histogram, REGISTRY};
use mainstay_runtime::cache::{Allowance, Size};

use super::names::Controller;

/// Its name in the metrics of memory.
pub(super) const OWNER: &str = "controller_tasks";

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
pub struct Task {
    pub controller: Controller,
    /// The item's key: `namespace/name`, a name, or a form specific to the controller.
    pub about: String,
}

impl Task {
    pub fn new(controller: Controller, about: impl Into<String>) -> Task {
        Task { controller, about: about.into() }
    }

    fn bytes(&self) -> usize {
        TASK_BYTES + self.about.len()
    }
}

/// Tasks by the time at which they are due. Its tables are trees, which grow in small steps.
#[derive(Debug)]
pub struct Queue {
    due: BTreeMap<(u64, u64), Rc<Task>>,
    positions: BTreeMap<Rc<Task>, (u64, u64)>,
    /// Consecutive failures by task.
    tries: BTreeMap<Task, u32>,
    next_number: u64,
    /// The memory of the entries in `due` and `tries`.
    bytes: usize,
    allowance: Arc<Allowance>,
    overflowed: bool,
}

/// A task's slots in half-full trees, and its allocations.
const TASK_BYTES: usize = 160;

/// The maximum retry backoff.
const RETRY_MAX_MS: u64 = 60_000;
/// The initial retry backoff, which doubles with each failure.
const RETRY_MS: u64 = 100;

impl Queue {
    pub fn new(size: Size) -> Queue {
        let (due, positions, tries, next_number, bytes, overflowed) = Default::default();
        let allowance = Allowance::new(OWNER, size);
        Queue { due, positions, tries, next_number, bytes, allowance, overflowed }
    }

    fn resize(&mut self, bytes: usize) {
        self.bytes = bytes;
        self.allowance.set_bytes(bytes);
        DEPTH.set(NAME, self.due.len() as i64);
    }

    /// Keeps only the tasks of these controllers.
    pub(super) fn retain(&mut self, runs: impl Fn(Controller) -> bool) {
        self.due.retain(|_, task| runs(task.controller));
        self.positions.retain(|task, _| runs(task.controller));
        self.tries.retain(|task, _| runs(task.controller));
        let tasks = self.due.values().map(|task| &**task).chain(self.tries.keys());
        self.resize(tasks.map(Task::bytes).sum());
    }

    /// Adds a task or moves it earlier. If the queue is full the task is dropped, which
    /// [`take_overflow`](Self::take_overflow) reports.
    pub fn add(&mut self, task: Task, at_ms: u64) {
        let bytes = match self.positions.get(&task) {
            Some(position) if position.0 <= at_ms => return,
            Some(position) => {
                self.due.remove(position);
                self.positions.remove(&task);
                self.bytes
            }
            None if self.bytes + task.bytes() > self.allowance.limit_bytes() => {
                self.overflowed = true;
                self.allowance.count_evictions(1);
                return self.succeeded(&task);
            }
            None => self.bytes + task.bytes(),
        };
        let position = (at_ms, self.next_number);
        let task = Rc::new(task);
        self.next_number += 1;
        self.positions.insert(task.clone(), position);
        self.due.insert(position, task);
        ADDS.add(NAME, 1);
        self.resize(bytes);
    }

    /// A task that is due.
    pub fn take(&mut self, now_ms: u64) -> Option<Task> {
        let due_ms = self.next_due_ms().filter(|at_ms| *at_ms <= now_ms)?;
        let (_, task) = self.due.pop_first()?;
        // A task that is due at once has the time 0.
        WAIT.observe(NAME, if due_ms == 0 { 0.0 } else { (now_ms - due_ms) as f64 / 1e3 });
        self.positions.remove(&task);
        self.resize(self.bytes - task.bytes());
        Some(Rc::unwrap_or_clone(task))
    }

    /// When the next task is due.
    pub(crate) fn next_due_ms(&self) -> Option<u64> {
        self.due.first_key_value().map(|((at_ms, _), _)| *at_ms)
    }

    /// Resets a task's backoff.
    pub(crate) fn succeeded(&mut self, task: &Task) {
        if self.tries.remove(task).is_some() {
            self.resize(self.bytes - task.bytes());
        }
    }

    /// Requeues a failed task with backoff. Returns whether this was its first failure.
    pub fn failed(&mut self, task: Task, now_ms: u64) -> bool {
        let tries = self.tries.entry(task.clone()).or_default();
        let is_first = *tries == 0;
        let limits = [RETRY_MS, RETRY_MAX_MS].map(Duration::from_millis);
        let wait_ms = mainstay_kube_base::backoff::step(limits, *tries).as_millis() as u64;
        *tries = tries.saturating_add(1);
        if is_first {
            self.resize(self.bytes + task.bytes());
        }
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
        let mut queue = Queue::new(Size::Bytes(10_000));
        queue.add(task("a"), 50);
        queue.add(task("b"), 20);
        queue.add(task("a"), 70);
        queue.add(task("a"), 10);
        assert_eq!(queue.take(9), None);
        assert_eq!(queue.take(30), Some(task("a")));
        assert_eq!(queue.take(30), Some(task("b")));
        assert!(queue.due.is_empty() && queue.take(100).is_none());
        assert_eq!(queue.bytes, 0);
    }

    #[test]
    fn failures_wait_longer_each_time() {
        let mut queue = Queue::new(Size::Bytes(10_000));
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
        let mut queue = Queue::new(Size::Bytes(task("a").bytes()));
        queue.add(task("a"), 0);
        queue.add(task("a"), 0);
        assert!(!queue.take_overflow());
        queue.add(task("b"), 0);
        assert!(queue.take_overflow() && !queue.take_overflow());
    }
}
