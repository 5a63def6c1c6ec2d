//! Passes core 0's messages to the peer transport, and holds back [commit notices](crate::peer::commit_notices).

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use super::CoreState;
use crate::peer::PeerMessage;
use crate::peer::commit_notices::{HeldNotices, Permission, Progress};
use crate::runtime::local::Flag;
use crate::runtime::timer::{monotonic_ms, timeout};

#[derive(Default)]
pub(super) struct Notices {
    held: RefCell<HeldNotices>,
    has_new_deadline: Flag,
    permission: RefCell<Permission>,
}

impl CoreState {
    /// Drops the messages if there is no peer transport.
    pub(super) fn send_to_peers(&self, messages: Vec<(u64, PeerMessage)>, may_hold: bool) {
        let peers = self.peers.borrow();
        let Some(peers) = peers.as_ref() else { return };
        let progress = Progress {
            now_ms: monotonic_ms(),
            taken: self.shared.taken_revision(),
            committed: self.shared.committed_revision(),
            may_hold: may_hold && self.shared.is_leader(),
        };
        let mut held = self.notices.held.borrow_mut();
        let before_ms = held.deadline_ms();
        held.pass(messages, progress, |to, message| peers.send(to, message));
        if held.deadline_ms().is_some_and(|deadline_ms| Some(deadline_ms) != before_ms) {
            self.notices.has_new_deadline.raise();
        }
    }

    /// Sends the notices that no other message has followed.
    pub(super) async fn send_held_notices(self: Rc<Self>) {
        loop {
            let deadline_ms = self.notices.held.borrow().deadline_ms();
            let changed = self.notices.has_new_deadline.wait();
            match deadline_ms.map(|deadline_ms| deadline_ms.saturating_sub(monotonic_ms())) {
                None => changed.await,
                Some(0) => self.send_to_peers(Vec::new(), true),
                Some(left_ms) => _ = timeout(Duration::from_millis(left_ms), changed).await,
            }
        }
    }

    /// Tells the leader whether it may hold back its notices for this member.
    pub(super) fn update_notice_permission(&self, now_ms: u64) {
        let (shared, leader) = (&self.shared, self.shared.leader());
        if leader == 0 || shared.is_leader() {
            return;
        }
        let mut permission = self.notices.permission.borrow_mut();
        if let Some(message) =
            permission.tick(leader, shared.committed_index(), shared.has_watchers(), now_ms)
        {
            self.send_to_peers(vec![(leader, message)], false);
        }
    }

    /// Handles a message if it is a follower's permission. Returns whether it was.
    pub(in crate::runtime) fn take_notice_permission(
        &self,
        from: u64,
        message: &PeerMessage,
    ) -> bool {
        let response = self.notices.held.borrow_mut().take_permission(from, message, monotonic_ms);
        response.map(|response| self.send_to_peers(vec![(from, response)], true)).is_some()
    }
}
