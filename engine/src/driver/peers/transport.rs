//! What a member needs from its peer connections, which are real or simulated.

use std::time::Duration;

use super::Peers;
use crate::cluster::MemberInfo;
use crate::peer::PeerMessage;

/// The outgoing side of a member's peer connections.
pub trait Transport {
    /// See [`Peers::send`].
    fn send(&self, to: u64, message: PeerMessage);
    /// Sets the members, including this one, and the removed ones, which are refused.
    fn set_members(&self, members: &[MemberInfo], removed: Vec<u64>);
    /// Closes all connections.
    fn stop(&self);
    /// The protocol version of the open connection to a member.
    fn version_of(&self, id: u64) -> Option<u16>;
    /// Tells the peers whether this member has a leader, and returns whether one of them has. That works
    /// even if no peer can dial this member.
    fn exchange_leader_reports(&self, _has_leader: bool) -> bool {
        false
    }
    /// Sets the messages that are repeated every `heartbeat` while a server's task holds this core.
    fn prepare_standby(&self, _messages: Vec<mainstay_raft::Message>, _heartbeat: Duration) {}
    /// Whether that has happened since the last call.
    fn take_stood_in(&self) -> bool {
        false
    }
}

impl Transport for Peers {
    fn send(&self, to: u64, message: PeerMessage) {
        Peers::send(self, to, message);
    }

    fn set_members(&self, members: &[MemberInfo], removed: Vec<u64>) {
        Peers::set_members(self, members);
        self.note_removed(removed);
    }

    fn stop(&self) {
        Peers::stop(self);
    }

    fn version_of(&self, id: u64) -> Option<u16> {
        self.0.link(id)?.version()
    }

    fn exchange_leader_reports(&self, has_leader: bool) -> bool {
        self.0.has_leader.set(has_leader);
        self.0.links.borrow().values().any(|link| link.has_leader())
    }

    fn prepare_standby(&self, messages: Vec<mainstay_raft::Message>, heartbeat: Duration) {
        Peers::prepare_standby(self, messages, heartbeat);
    }

    fn take_stood_in(&self) -> bool {
        self.0.standby.take_stood_in()
    }
}
