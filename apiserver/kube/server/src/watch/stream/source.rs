//! Where a watch gets its changes, and its moves between those sources.
//!
//! ```text
//!             share, resume                 join_group
//! Own cursor ---------------> Shared feed --------------> Group
//!    ^  ^                        |   ^                     | |
//!    |  +--- changes evicted ----+   +---- leave_group ----+ |
//!    +------------------- leave_group, changes evicted ------+
//! ```
//!
//! * A watch that is behind the resource's feed has its own cursor. It moves to the feed once that has all later
//!   changes, and from there to its group once it has all that the group has sent.
//! * A watch that misses a batch of its group moves back to the feed. One whose changes the feed has evicted
//!   moves back to a cursor.
//! * Each move continues after the last delivered revision, so no change is lost or repeated. A watch whose
//!   feed has lost its history does not move, and ends with 410.

use mainstay_kube_base::storage::{ChangeStream, StorageError, storage_error};
use mainstay_machinery::status::ApiError;

use super::Watch;
use crate::watch::backfill;
use crate::watch::feed::{Feed, Interest, Subscription};
use crate::watch::group::Membership;

pub(super) enum Source {
    Nothing,
    /// Its own cursor, while it is behind the feed.
    Own(Box<dyn ChangeStream>),
    /// The resource's shared feed.
    Shared(Subscription),
    /// The feed, through its group.
    Group(Membership),
}

impl Watch {
    pub(super) fn interest(&self) -> Interest {
        let Watch { entry, namespace, .. } = self;
        Interest {
            selection: self.selection.clone(),
            directory: entry.directory(namespace),
            everywhere: namespace.is_empty() || !entry.resource.namespaced,
        }
    }

    /// The error of a watch whose feed has lost its history.
    fn expiry(&self) -> Option<ApiError> {
        let subscription = match &self.source {
            Source::Shared(own) => own,
            Source::Group(membership) => membership.subscription(),
            Source::Nothing | Source::Own(_) => return None,
        };
        let oldest = subscription.feed().expired_at()?;
        Some(self.watch_error(StorageError::Compacted { oldest }))
    }

    /// Opens a cursor. Returns the error to send as an event, if any.
    pub(super) async fn connect(&mut self) -> Option<ApiError> {
        if let Some(error) = self.expiry() {
            return Some(error);
        }
        let name = &self.selection.selector.name;
        let is_single =
            !name.is_empty() && (!self.namespace.is_empty() || !self.entry.resource.namespaced);
        let range = if is_single {
            self.entry.key(&self.namespace, name)
        } else {
            self.entry.directory(&self.namespace)
        };
        let storage = &self.reader.storage;
        match storage.watch(range.as_bytes(), is_single, self.start_revision).await {
            Ok(changes) => {
                self.source = Source::Own(changes);
                None
            }
            Err(error) => Some(self.watch_error(error)),
        }
    }

    pub(super) fn watch_error(&self, error: StorageError) -> ApiError {
        match error {
            StorageError::Compacted { oldest } => ApiError::expired(format!(
                "too old resource version: {} ({oldest})",
                self.start_revision - 1
            )),
            other => storage_error(other),
        }
    }

    pub(super) fn is_behind_feed(&self) -> bool {
        matches!(&self.source, Source::Shared(own) if own.synced_revision().is_none())
    }

    /// Resumes from the resource's feed if that has all later changes, which the store may have compacted.
    pub(super) fn join_running_feed(&mut self) -> bool {
        if self.initial.is_none() {
            self.join_if_running(self.start_revision - 1);
        }
        self.is_new = !matches!(self.source, Source::Shared(_));
        !self.is_new
    }

    /// Joins the feed without reading the store, if the feed has or can get the changes to resume
    /// with.
    pub(super) async fn resume(&mut self) {
        let reader = &self.reader;
        let entry = &self.entry;
        if !self.feeds.can_backfill() {
            return;
        }
        let after = self.start_revision - 1;
        let revision = reader.storage.revision(entry.directory("").as_bytes());
        let feed = self.feeds.of(reader, entry, revision, self.signals.shutdown());
        backfill::request(&feed, reader, after, self.signals.shutdown()).await;
        self.join(&feed, after);
    }

    /// Switches to the shared feed once this watch has caught up with the store.
    pub(super) fn share(&mut self) {
        let Source::Own(changes) = &self.source else { return };
        let reader = &self.reader;
        let entry = &self.entry;
        let Some(revision) = changes.synced_revision() else { return };
        // The client's resourceVersion may be ahead of this member.
        let known = revision.min(reader.storage.revision(entry.directory("").as_bytes()));
        let feed = self.feeds.of(reader, entry, known, self.signals.shutdown());
        self.join(&feed, revision.max(self.start_revision - 1));
    }

    pub(super) fn join_if_running(&mut self, after: i64) {
        if let Some(feed) = self.feeds.running(&self.entry) {
            self.join(&feed, after);
        }
    }

    fn join(&mut self, feed: &Feed, after: i64) {
        if let Some(subscription) = feed.subscribe(self.interest(), after, self.format()) {
            self.source = Source::Shared(subscription);
        }
    }

    /// Switches to the group once this watch has caught up with it.
    pub(super) fn join_group(&mut self) {
        if let (Source::Shared(own), Some((group, outlet))) = (&self.source, &self.group)
            && let Some(membership) = group.join(own, &self.reader)
        {
            membership.send_to(outlet.clone(), self.gzip.clone());
            self.source = Source::Group(membership);
        }
    }

    /// Takes note of the events that the group has sent through the outlet.
    pub(super) fn note_sent_by_group(&mut self) {
        if let Source::Group(membership) = &self.source
            && let Some(revision) = membership.sent_revision()
        {
            self.has_sent = true;
            self.bookmarks.delivered(revision);
        }
    }

    /// Continues from a revision with the feed, or else with a cursor.
    pub(super) async fn leave_group(&mut self, from_revision: i64) -> Result<(), ApiError> {
        self.start_revision = from_revision;
        if self.expiry().is_none() {
            self.join_if_running(from_revision - 1);
        }
        match self.source {
            Source::Group(_) => self.connect().await.map_or(Ok(()), Err),
            _ => Ok(()),
        }
    }
}
