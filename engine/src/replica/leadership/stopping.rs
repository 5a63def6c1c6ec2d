//! Graceful shutdown: transfers leadership, and fails requests that wait for members that are gone.

use super::transfer::Urgency;
use crate::replica::{Outbox, Output, Replica, StoreController};

/// Ticks without a reachable quorum after which a stopping member fails its pending requests.
const ISOLATED_TICKS: u32 = 3;

#[derive(Debug, Default)]
pub(crate) struct Stopping {
    has_begun: bool,
    isolated_ticks: u32,
}

impl StoreController {
    /// Steps down without a transfer, if the other voters could elect one of themselves.
    pub(super) fn yield_leadership(&mut self) {
        let node = self.sequencer.node_mut();
        if node.is_quorum(|id| id != node.id()) {
            node.yield_leadership();
            self.cluster.raft_pending = true;
        }
    }

    /// Whether a majority (on the leader) or the leader (on others) was recently active.
    fn can_reach_quorum(&self) -> bool {
        let lately = self.cluster.peer_activity.active_within(self.cluster.rules.election_ms);
        let node = self.sequencer.node();
        if node.leader() == node.id() {
            node.is_quorum(|id| id == node.id() || lately.contains(&id))
        } else {
            lately.contains(&node.leader())
        }
    }

    /// During shutdown, fails requests that need other members as soon as those are unreachable.
    pub(crate) fn tick_stopping(&mut self, outbox: &mut Outbox<'_>) {
        if !self.cluster.stopping.has_begun {
            return;
        }
        let isolated = !self.can_reach_quorum();
        let stopping = &mut self.cluster.stopping;
        stopping.isolated_ticks =
            if isolated { stopping.isolated_ticks.saturating_add(1) } else { 0 };
        if stopping.isolated_ticks >= ISOLATED_TICKS {
            self.sequencer.node_mut().give_up_leading();
            self.expire_transfer();
            self.cluster.forwarding.fail_all(outbox);
            self.cluster.reading.fail_all(outbox);
        }
    }
}

impl Replica {
    /// Begins the shutdown. The member serves requests until its listeners are closed.
    pub(crate) fn stop_soon(&mut self) {
        if let Some(controller) = &mut self.controller {
            controller.cluster.stopping.has_begun = true;
        }
    }

    /// Lets another member lead, because this one cannot read what a follower needs. If that stops all
    /// commits, no follower may have the whole log that a transfer needs.
    pub(crate) fn leave_leadership(&mut self, now_ms: u64, out: &mut Output) {
        match &mut self.controller {
            Some(controller) if self.shared.obstacle().is_some() => controller.yield_leadership(),
            Some(controller) => _ = controller.hand_over(Urgency::AtOnce),
            None => {}
        }
        self.resume(now_ms, out);
    }

    /// Transfers leadership, if possible, because this member is stopping.
    pub(crate) fn hand_over(&mut self, now_ms: u64, out: &mut Output) {
        if let Some(controller) = &mut self.controller
            && controller.is_clustered()
        {
            controller.hand_over(Urgency::Planned);
        }
        self.resume(now_ms, out);
    }
}
