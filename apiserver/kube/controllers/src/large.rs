//! Lets the controllers work on one large object at a time, since each worker holds its object decoded.

use std::cell::RefCell;
use std::collections::BTreeSet;

use crate::limits::CONTROLLER_LARGE_BYTES;
use futures_util::lock::{Mutex, MutexGuard};

use super::event::WatchEvent;
use super::garbage;
use super::names::Controller;
use super::queue::Task;

#[derive(Default)]
pub(super) struct LargeObjects {
    /// The `about` and the resource of each, which take less than a hundredth of its size.
    known: RefCell<BTreeSet<(String, String)>>,
    turn: Mutex<()>,
    /// A task that waits for this one may have the other.
    turn_of_dependents: Mutex<()>,
}

impl LargeObjects {
    pub(super) fn notice(&self, event: &WatchEvent<'_>) {
        let [was_large, is_large] = [event.old, event.new]
            .map(|value| value.is_some_and(|one| one.len() > CONTROLLER_LARGE_BYTES));
        let name = || (event.about.to_owned(), event.resource.to_owned());
        match (was_large, is_large) {
            (false, true) => _ = self.known.borrow_mut().insert(name()),
            (true, false) => _ = self.known.borrow_mut().remove(&name()),
            _ => {}
        }
    }

    /// Waits for the turn of a task whose object is large. One of another kind with that name has the same effect.
    pub(super) async fn turn_of(&self, task: &Task) -> Option<MutexGuard<'_, ()>> {
        let about = match task.controller {
            Controller::GarbageCollector => garbage::object_of(&task.about),
            _ => &task.about,
        };
        let from = (about.to_owned(), String::new());
        let is_large =
            self.known.borrow().range(from..).next().is_some_and(|(own, _)| own == about);
        if is_large { Some(self.turn.lock().await) } else { None }
    }

    /// Waits for the turn of a task that edits the dependents of its object, if the largest of them is large.
    pub(super) async fn turn_of_dependents(
        &self,
        largest_bytes: usize,
    ) -> Option<MutexGuard<'_, ()>> {
        let is_large = largest_bytes > CONTROLLER_LARGE_BYTES;
        if is_large { Some(self.turn_of_dependents.lock().await) } else { None }
    }

    pub(super) fn retain(&self, resource: &str) {
        self.known.borrow_mut().retain(|(_, own)| own == resource);
    }
}
