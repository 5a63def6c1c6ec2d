//! Decides when a stream may send progress notifications.
//!
//! A client resumes from a notification's revision after a disconnect. It must therefore not
//! overtake an event, which would be lost, nor precede one already sent, which would be repeated.

use mainstay_engine::Revision;

use super::message::NO_WATCHER;
use super::watchers::Watchers;

/// The notifications that are due once every watcher has reached `target`.
#[derive(Default)]
pub(super) struct Progress {
    /// The client requested one notification for the whole stream.
    requested: bool,
    /// The interval passed, so each watcher that asked for them is due one.
    interval: bool,
    target: Revision,
    /// Watchers with lower IDs have reached the target.
    behind_id: i64,
    /// The revision of the latest event sent to any watcher, as far as their cursors have been read.
    latest_event: Revision,
}

impl Progress {
    pub(super) fn request(&mut self, revision: Revision) {
        self.requested = true;
        self.aim_at(revision);
    }

    pub(super) fn interval_passed(&mut self, revision: Revision) {
        // Keep an existing target, or watchers that lag by more than an interval would never reach
        // one.
        if !std::mem::replace(&mut self.interval, true) {
            self.aim_at(revision);
        }
    }

    pub(super) fn watcher_added(&mut self, watch_id: i64) {
        self.behind_id = self.behind_id.min(watch_id);
    }

    pub(super) fn event_sent(&mut self, revision: Revision) {
        self.latest_event = self.latest_event.max(revision);
    }

    /// Whether a notification waits for watchers.
    pub(super) fn is_pending(&self) -> bool {
        self.requested || self.interval
    }

    fn aim_at(&mut self, target: Revision) {
        self.target = target;
        self.behind_id = i64::MIN;
    }

    /// Calls `notify` with the watch ID and revision of each notification that can be sent now.
    pub(super) fn notify(&mut self, watchers: &Watchers, mut notify: impl FnMut(i64, Revision)) {
        if let Some(behind_id) = watchers.first_behind(self.behind_id, self.target) {
            self.behind_id = behind_id;
            return;
        }
        let interval = std::mem::take(&mut self.interval);
        let mut reached = None::<Revision>;
        let mut latest_start = 0;
        for entry in watchers.iter() {
            let mut cursor = entry.membership.cursor();
            let position = cursor.position();
            self.event_sent(cursor.latest_event);
            reached = Some(reached.map_or(position, |reached| reached.min(position)));
            latest_start = latest_start.max(entry.start_revision);
            let wants = interval && entry.progress_notify;
            if wants
                && std::mem::replace(&mut cursor.silent, true)
                && entry.start_revision <= position
            {
                notify(entry.watch_id, position);
            }
        }
        match reached.filter(|_| self.requested) {
            Some(reached) if reached < self.latest_event => return self.aim_at(self.latest_event),
            Some(reached) if latest_start <= reached => notify(NO_WATCHER, reached),
            // As in etcd, nothing is sent on a stream without watchers, or with one that starts at
            // a future revision.
            _ => {}
        }
        self.requested = false;
    }
}
