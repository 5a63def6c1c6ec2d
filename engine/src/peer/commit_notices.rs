//! Lets a leader send a commit notice with its next message, if nothing at the follower waits for it.
//!
//! A *notice* is an announcement, or a heartbeat that only carries the commit index. The leader knows
//! when a request waits at a follower, because it has responded to that. It does not know of watchers. So a
//! follower *permits* the delay while it has none, and while commits are so frequent that an append will
//! soon follow. To Raft a held notice is only a late message.
//!
//! The permission is a request for a document with a reserved name.

use std::collections::BTreeMap;

use mainstay_raft::Body;

use super::{PeerMessage, request_number};
use crate::limits::{NOTICE_DELAY_MS, NOTICE_PERMISSION_MS};
use crate::message::{Request, Response};
use crate::record::Revision;

const PERMITS: &[u8] = b"notices/later";
const REVOKES: &[u8] = b"notices/at-once";

/// A follower's side.
#[derive(Debug, Default)]
pub(crate) struct Permission {
    /// The time and the committed index of the last tick.
    last_tick: (u64, u64),
    /// The leader that has the permission, and when it was sent.
    given: Option<(u64, u64)>,
    count: u64,
}

impl Permission {
    /// Returns the message for `leader`, if one is due.
    pub(crate) fn tick(
        &mut self,
        leader: u64,
        index: u64,
        has_watchers: bool,
        now_ms: u64,
    ) -> Option<PeerMessage> {
        let (last_ms, last_index) = std::mem::replace(&mut self.last_tick, (now_ms, index));
        let is_frequent =
            index.saturating_sub(last_index) * NOTICE_DELAY_MS > 2 * (now_ms - last_ms);
        let permits = is_frequent && !has_watchers;
        let is_due = match self.given {
            Some((to, sent_ms)) => {
                !permits || to != leader || now_ms >= sent_ms + NOTICE_PERMISSION_MS / 2
            }
            None => permits,
        };
        is_due.then(|| {
            (self.given, self.count) = (permits.then_some((leader, now_ms)), self.count + 1);
            let request =
                Request::Document { name: if permits { PERMITS } else { REVOKES }.into() };
            PeerMessage::Request { number: request_number::of_permission(self.count), request }
        })
    }
}

/// The leader's state after the step that made some messages.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Progress {
    pub(crate) now_ms: u64,
    pub(crate) taken: Revision,
    pub(crate) committed: Revision,
    /// False on a follower, and after a commit of more than keys: every member acts on that.
    pub(crate) may_hold: bool,
}

#[derive(Debug, Default)]
struct Follower {
    permitted_until_ms: u64,
    /// A request there may wait for this revision.
    awaited: Option<Revision>,
    held: Vec<PeerMessage>,
    /// When `held` must be sent.
    deadline_ms: u64,
}

/// The leader's side.
#[derive(Debug, Default)]
pub(crate) struct HeldNotices(BTreeMap<u64, Follower>);

impl HeldNotices {
    /// If `message` gives or revokes a permission, returns the response to it.
    pub(crate) fn take_permission(
        &mut self,
        from: u64,
        message: &PeerMessage,
        now_ms: impl FnOnce() -> u64,
    ) -> Option<PeerMessage> {
        let PeerMessage::Request { number, request: Request::Document { name } } = message else {
            return None;
        };
        let until_ms = match &name[..] {
            PERMITS => now_ms() + NOTICE_PERMISSION_MS,
            REVOKES => 0,
            _ => return None,
        };
        self.0.entry(from).or_default().permitted_until_ms = until_ms;
        Some(PeerMessage::Answer { number: *number, outcome: Ok(Response::Done), index: 0 })
    }

    /// Passes on those of `messages` that cannot wait, and the held notices that are due. The messages
    /// of one peer keep their order.
    pub(crate) fn pass(
        &mut self,
        messages: Vec<(u64, PeerMessage)>,
        progress: Progress,
        mut send: impl FnMut(u64, PeerMessage),
    ) {
        for (to, message) in messages {
            let Some(follower) = self.0.get_mut(&to) else {
                send(to, message);
                continue;
            };
            if follower.held.is_empty() {
                follower.deadline_ms = progress.now_ms + NOTICE_DELAY_MS;
            }
            match &message {
                PeerMessage::Raft(raft) if raft.body.is_commit_notice() => {}
                PeerMessage::Raft(raft) if !matches!(raft.body, Body::ReadResponse { .. }) => {
                    follower.deadline_ms = 0
                }
                _ => follower.awaited = Some(progress.taken),
            }
            follower.held.push(message);
        }
        self.0.retain(|id, follower| {
            let is_permitted = progress.now_ms < follower.permitted_until_ms;
            let is_due = follower.awaited.is_some() || progress.now_ms >= follower.deadline_ms;
            if is_due || !is_permitted || !progress.may_hold {
                follower.held.drain(..).for_each(|message| send(*id, message));
            }
            follower.awaited.take_if(|awaited| *awaited <= progress.committed);
            is_permitted
        });
    }

    /// When [`pass`](Self::pass) must be called next.
    pub(crate) fn deadline_ms(&self) -> Option<u64> {
        self.0.values().filter(|one| !one.held.is_empty()).map(|one| one.deadline_ms).min()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOTICE: Body = Body::AppendResponse { verified: 1, durable: 1 };
    const APPEND: Body =
        Body::Append { prev_index: 1, prev_term: 1, entries: Vec::new(), commit: 1 };

    #[test]
    fn a_notice_is_held_only_while_nothing_waits_for_it() {
        let mut notices = HeldNotices::default();
        let permission = Permission::default().tick(1, 100, false, 100).unwrap();
        assert!(notices.take_permission(2, &permission, || 0).is_some());
        let read = Body::ReadResponse { context: 1, index: 1 };
        for (what, message, now_ms, committed, may_hold, expected) in [
            ("no permission", Some((3, NOTICE)), 0, 0, true, 1),
            ("held", Some((2, NOTICE)), 0, 0, true, 0),
            ("with the next append", Some((2, APPEND)), 1, 0, true, 2),
            ("held", Some((2, NOTICE)), 1, 0, true, 0),
            ("at the deadline", None, 1 + NOTICE_DELAY_MS, 0, true, 1),
            ("a commit of more than keys", Some((2, NOTICE)), 20, 0, false, 1),
            ("a read begins", Some((2, read)), 20, 0, true, 1),
            ("it waits", Some((2, NOTICE)), 20, 6, true, 1),
            ("its revision commits", Some((2, NOTICE)), 20, 7, true, 1),
            ("held", Some((2, NOTICE)), NOTICE_PERMISSION_MS - 1, 7, true, 0),
            ("the permission ends", Some((2, NOTICE)), NOTICE_PERMISSION_MS, 7, true, 2),
        ] {
            let message = message.map(|(to, body)| {
                (
                    to,
                    PeerMessage::Raft(mainstay_raft::Message {
                        from: 1,
                        to,
                        term: 1,
                        incarnation: 0,
                        body,
                    }),
                )
            });
            let (progress, mut sent) = (Progress { now_ms, taken: 7, committed, may_hold }, 0);
            notices.pass(Vec::from_iter(message), progress, |_, _| sent += 1);
            assert_eq!(
                (sent, notices.deadline_ms().is_some()),
                (expected, expected == 0),
                "{what}"
            );
        }
    }

    #[test]
    fn a_follower_permits_it_while_commits_are_frequent_and_unwatched() {
        let (mut permission, mut index, mut now_ms) = (Permission::default(), 0, 0);
        for (leader, commits, has_watchers, expected) in [
            (1, 5, false, None),
            (1, 50, true, None),
            (1, 50, false, Some(PERMITS)),
            (1, 50, false, None),
            (3, 50, false, Some(PERMITS)),
            (3, 50, true, Some(REVOKES)),
            (3, 50, false, Some(PERMITS)),
            (3, 0, false, Some(REVOKES)),
        ] {
            (index, now_ms) = (index + commits, now_ms + 100);
            let name =
                permission.tick(leader, index, has_watchers, now_ms).map(|sent| match sent {
                    PeerMessage::Request { request: Request::Document { name }, .. } => name,
                    other => panic!("{other:?}"),
                });
            assert_eq!(name.as_deref(), expected, "at {now_ms} ms");
        }
    }
}
