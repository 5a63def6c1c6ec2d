//! The tasks that wait for this core's watchers.

use std::rc::Rc;
use std::task::Waker;

use mainstay_runtime::local::AbortOnPanic;

use super::CoreState;
use crate::watch::{WatchHub, WatcherId};

/// The task of a watcher. It stays registered between events, so that an event costs no reference
/// count.
#[derive(Default)]
pub(super) struct WatcherTask {
    waker: Option<Waker>,
    /// The watcher has had all events, and the hub has not reported a new one.
    is_synced: bool,
}

impl CoreState {
    /// Gives access to the watch hub for cursor operations, which produce no output.
    pub(in crate::driver) fn with_hub<R>(&self, act: impl FnOnce(&mut WatchHub) -> R) -> R {
        let _guard = AbortOnPanic::begin();
        act(self.replica.borrow_mut().hub())
    }

    /// Records that `watcher` has had all events.
    pub(in crate::driver) fn mark_synced(&self, watcher: WatcherId) {
        let mut tasks = self.watchers.borrow_mut();
        if tasks.len() <= watcher.slot() {
            tasks.resize_with(watcher.slot() + 1, WatcherTask::default);
        }
        tasks[watcher.slot()].is_synced = true;
    }

    /// Whether `watcher` is synced. If so, its next event wakes `waker`.
    pub(in crate::driver) fn wait_if_synced(&self, watcher: WatcherId, waker: &Waker) -> bool {
        let mut tasks = self.watchers.borrow_mut();
        let Some(task) = tasks.get_mut(watcher.slot()).filter(|task| task.is_synced) else {
            return false;
        };
        if !task.waker.as_ref().is_some_and(|known| known.will_wake(waker)) {
            let _replaced = task.waker.replace(waker.clone());
            // The old waker may own a task with other watchers.
            drop(tasks);
        }
        true
    }

    /// Wakes the tasks of watchers that have new events.
    pub(super) fn wake_watchers(&self, watchers: impl Iterator<Item = WatcherId>) {
        let mut tasks = self.watchers.borrow_mut();
        for watcher in watchers {
            if let Some(task) = tasks.get_mut(watcher.slot())
                && std::mem::take(&mut task.is_synced)
            {
                task.waker.iter().for_each(Waker::wake_by_ref);
            }
        }
    }

    pub(in crate::driver) fn forget_watcher(self: &Rc<Self>, watcher: WatcherId) {
        let _task = self.watchers.borrow_mut().get_mut(watcher.slot()).map(std::mem::take);
        self.drive(|replica, _| replica.unsubscribe(watcher));
    }
}
