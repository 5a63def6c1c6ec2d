//! When a stream may say how far its watchers have come.
//!
//! A client takes such a notice for the place to go on from after a break. So it must not overtake an
//! event, which would be lost; nor lie before one that was sent, which would come twice.

use mainstay_engine::Revision;

use super::message::NO_WATCHER;
use super::watchers::Watchers;

/// Notices that are due once every watcher has come as far as `target`.
#[derive(Default)]
pub(super) struct Progress {
    /// The client asked: one answer for the whole stream.
    requested: bool,
    /// The interval passed: one for each watcher that wants it.
    interval: bool,
    target: Revision,
    /// Watchers with lower ids are known to be there.
    behind_id: i64,
    /// The latest event that any watcher was sent.
    latest_event: Revision,
}

impl Progress {
    pub(super) fn request(&mut self, revision: Revision) {
        self.requested = true;
        self.aim_at(revision);
    }

    pub(super) fn interval_passed(&mut self, revision: Revision) {
        // Or watchers that lag by more than an interval would never be there.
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

    fn aim_at(&mut self, target: Revision) {
        (self.target, self.behind_id) = (target, i64::MIN);
    }

    /// Gives `tell` the id and the revision of each notice that can be sent now.
    pub(super) fn tell(&mut self, watchers: &mut Watchers, mut tell: impl FnMut(i64, Revision)) {
        if !self.requested && !self.interval {
            return;
        }
        if let Some(behind_id) = watchers.first_behind(self.behind_id, self.target) {
            self.behind_id = behind_id;
            return;
        }
        let interval = std::mem::take(&mut self.interval);
        let (mut reached, mut latest_start) = (None::<Revision>, 0);
        watchers.for_each(|entry| {
            let position = entry.position();
            reached = Some(reached.map_or(position, |reached| reached.min(position)));
            latest_start = latest_start.max(entry.start_revision);
            let wants = interval && entry.progress_notify;
            if wants
                && std::mem::replace(&mut entry.silent, true)
                && entry.start_revision <= position
            {
                tell(entry.watch_id, position);
            }
        });
        match reached.filter(|_| self.requested) {
            Some(reached) if reached < self.latest_event => return self.aim_at(self.latest_event),
            Some(reached) if latest_start <= reached => tell(NO_WATCHER, reached),
            // As in etcd, there is no answer for a stream without watchers, nor for one with a
            // watcher that begins later.
            _ => {}
        }
        self.requested = false;
    }
}
