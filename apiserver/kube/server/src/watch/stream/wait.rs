//! Waits for a watch's next changes, its next bookmark, or its end.

use std::future::poll_fn;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::LocalBoxFuture;
use mainstay_kube_base::storage::{Changes, StorageError};
use mainstay_runtime::classes::Class;
use mainstay_runtime::pacer::pace_in;
use mainstay_runtime::signal::{Shutdown, Waiter};
use mainstay_runtime::timer::{self, Timer};

use super::Watch;
use super::source::Source;
use crate::watch::group::Delivery;

/// Why a watch woke.
pub(super) enum WakeReason {
    Changes(Result<Changes, StorageError>),
    SharedChanges,
    Delivery(Delivery),
    TimePassed,
    Stopping,
}

/// What wakes a watch besides changes.
pub(super) struct Signals {
    /// The timer and its deadline. Timers are expensive, so one is kept across changes.
    alarm: Option<(u64, Timer)>,
    /// At shutdown, the stream ends cleanly instead of being cut off.
    stopping: Waiter,
    /// For a custom resource, ready when its definition is outdated.
    outdated: Option<LocalBoxFuture<'static, ()>>,
    /// The waker that `alarm` and `stopping` have. They are polled again only if it changes.
    waker: Option<Waker>,
    /// The alarm has not been polled yet, and so lacks that waker.
    is_alarm_new: bool,
}

impl Signals {
    pub(super) fn new(
        shutdown: &Shutdown,
        outdated: Option<LocalBoxFuture<'static, ()>>,
    ) -> Signals {
        Signals {
            alarm: None,
            stopping: shutdown.waiter(),
            outdated,
            waker: None,
            is_alarm_new: false,
        }
    }

    pub(super) fn shutdown(&self) -> &Shutdown {
        self.stopping.shutdown()
    }

    fn set_alarm(&mut self, due_ms: u64) {
        if self.alarm.as_ref().is_none_or(|(known_ms, _)| *known_ms != due_ms) {
            let wait = Duration::from_millis(due_ms.saturating_sub(timer::monotonic_ms()).max(1));
            self.alarm = Some((due_ms, Timer::after(wait)));
            self.is_alarm_new = true;
        }
    }

    /// Changes go before the alarm, but not before a shutdown.
    fn poll_with(
        &mut self,
        context: &mut Context<'_>,
        poll_changes: impl FnOnce(&mut Context<'_>) -> Poll<WakeReason>,
    ) -> Poll<WakeReason> {
        let is_known = self.waker.as_ref().is_some_and(|waker| waker.will_wake(context.waker()));
        if self.shutdown().is_requested() || (!is_known && self.stopping.poll(context).is_ready()) {
            return Poll::Ready(WakeReason::Stopping);
        }
        if let Poll::Ready(reason) = poll_changes(context) {
            return Poll::Ready(reason);
        }
        if self.outdated.as_mut().is_some_and(|outdated| outdated.poll_unpin(context).is_ready()) {
            return Poll::Ready(WakeReason::Stopping);
        }
        let is_alarm_new = std::mem::take(&mut self.is_alarm_new);
        let is_due = |(due_ms, timer): &mut (u64, Timer)| {
            if is_known && !is_alarm_new {
                timer::monotonic_ms() >= *due_ms
            } else {
                timer.poll_unpin(context).is_ready()
            }
        };
        if self.alarm.take_if(is_due).is_some() {
            return Poll::Ready(WakeReason::TimePassed);
        }
        if !is_known {
            self.waker = Some(context.waker().clone());
        }
        Poll::Pending
    }
}

impl Watch {
    /// Moves to the best source, and sets the alarm. Returns whether the watch is quiet: it has all changes, and
    /// [`poll_shared`](Self::poll_shared) tells of the next.
    pub(super) fn prepare_to_wait(&mut self) -> bool {
        self.share();
        self.join_group();
        self.signals.set_alarm(self.bookmarks.wake_ms(self.deadline_ms));
        !matches!(self.source, Source::Own(_)) && !self.is_behind_feed()
    }

    /// Waits for the changes of a watch that is not quiet.
    pub(super) async fn wait_for_backlog(&mut self) -> WakeReason {
        if let Source::Own(changes) = &mut self.source {
            let mut next = changes.next().map(WakeReason::Changes);
            return poll_fn(|context| {
                self.signals.poll_with(context, |context| next.poll_unpin(context))
            })
            .await;
        }
        // The fan-out that wakes a watch pays for one delivery, and not for a backlog.
        self.pace().await;
        poll_fn(|context| self.poll_shared(context)).await
    }

    /// Precedes each step through a backlog. A kubelet starts no pod until the watch of its pods has caught up, so
    /// that watch keeps the class in which it started.
    pub(super) async fn pace(&self) {
        let is_of_kubelet = self.entry.resource.plural == "pods"
            && self.entry.resource.group.is_empty()
            && matches!(self.selection.exact_field(), Some(("spec.nodeName", node)) if !node.is_empty());
        pace_in(if is_of_kubelet { Class::Ordinary } else { Class::Bulk }).await;
    }

    /// Polls a watch that has no cursor of its own.
    pub(super) fn poll_shared(&mut self, context: &mut Context<'_>) -> Poll<WakeReason> {
        self.signals.poll_with(context, |context| match &self.source {
            Source::Shared(own) => own.poll_ready(context).map(|()| WakeReason::SharedChanges),
            Source::Group(membership) => membership.poll_next(context).map(WakeReason::Delivery),
            Source::Nothing => Poll::Ready(WakeReason::Stopping),
            Source::Own(_) => unreachable!("a cursor is awaited as a backlog"),
        })
    }
}
