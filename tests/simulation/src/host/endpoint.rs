//! A member's end of the simulated network. It carries whole messages, so the peer protocol's
//! encoding and handshake are not simulated, only their outcome.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

use mainstay_engine::cluster::MemberInfo;
use mainstay_engine::driver::peers::Handler;
use mainstay_engine::driver::simulated::Transport;
use mainstay_engine::peer::{Identity, PeerMessage};

pub(crate) struct Endpoint {
    pub(crate) own: Identity,
    /// `None` once the connections are closed.
    handler: RefCell<Option<Rc<dyn Handler>>>,
    members: RefCell<Vec<u64>>,
    removed: RefCell<Vec<u64>>,
    outbox: RefCell<VecDeque<(u64, PeerMessage)>>,
}

impl Endpoint {
    pub(super) fn new(own: Identity, handler: Rc<dyn Handler>) -> Endpoint {
        let (members, removed, outbox) = Default::default();
        Endpoint { own, handler: RefCell::new(Some(handler)), members, removed, outbox }
    }

    pub(crate) fn handler(&self) -> Option<Rc<dyn Handler>> {
        self.handler.borrow().clone()
    }

    /// The members that it dials.
    pub(crate) fn peers(&self) -> Vec<u64> {
        self.members.borrow().iter().copied().filter(|id| *id != self.own.member_id).collect()
    }

    /// Whether it refuses this member as removed.
    pub(crate) fn refuses(&self, id: u64) -> bool {
        self.removed.borrow().contains(&id)
    }

    pub(crate) fn take_message(&self) -> Option<(u64, PeerMessage)> {
        self.outbox.borrow_mut().pop_front()
    }
}

impl Transport for Endpoint {
    fn send(&self, to: u64, message: PeerMessage) {
        if self.handler.borrow().is_some() {
            self.outbox.borrow_mut().push_back((to, message));
        }
    }

    fn set_members(&self, members: &[MemberInfo], removed: Vec<u64>) {
        self.members.replace(members.iter().map(|member| member.id).collect());
        self.removed.replace(removed);
    }

    fn stop(&self) {
        drop(self.handler.take());
    }

    fn version_of(&self, _id: u64) -> Option<u16> {
        Some(mainstay_engine::peer::NEWEST_VERSION)
    }
}
