//! Core 0's connections to other members.
//!
//! `link` is the outgoing connection to each peer and `incoming` serves theirs. `join` queries a
//! cluster before start-up. `network` is the transport trait, through which the server crate adds
//! TLS. `standby` speaks for this member while core 0 is blocked. `outdated` logs the peers that are
//! too old.

mod connection;
mod incoming;
mod join;
mod limits;
mod link;
mod metrics;
mod outdated;
mod standby;
#[cfg(test)]
mod tests;
pub(super) mod transport;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::io;
use std::rc::Rc;
use std::sync::Arc;

pub use join::probe_membership;
pub(crate) use join::{JoinError, request_join};
pub(super) use join::{probe_acceptance, probe_all};
use link::Link;
pub use mainstay_runtime::peer::{
    BoxedStream, Incoming, LocalFuture, PeerListener, PeerNetwork, PlainNetwork,
};
pub use metrics::{PeerCounts, PeerMetrics};

use crate::cluster::MemberInfo;
use crate::error::StoreError;
use crate::peer::outbox::Pushed;
use crate::peer::session::removed;
use crate::peer::{Identity, JoinResponse, PeerMessage, PeerUrl, Roster};
use mainstay_runtime::spawn_local;
use mainstay_runtime::timer::sleep;

/// Receives events from peer connections.
pub trait Handler {
    /// Delivers a member's messages in order. Every request passed to [`Peers::send`] gets exactly
    /// one response, even if it could not be sent.
    fn messages(&self, from: u64, messages: Vec<PeerMessage>);

    /// Handles a join request from these peer URLs. Returns `None` while the membership is
    /// uncertain.
    fn join(&self, peer_urls: &[String]) -> Option<JoinResponse>;

    /// Member `by` reports that this member was removed.
    fn removed(&self, by: u64);

    /// The connection to `peer` was lost.
    fn lost(&self, _peer: u64) {}

    /// A connection to or from a peer has opened.
    fn connected(&self) {}

    /// Messages to `peer` have begun or ceased to wait for its link.
    fn backlog(&self, _peer: u64, _has_backlog: bool) {}
}

/// Connections to all other members, open until [`stop`](Peers::stop).
#[derive(Clone)]
pub struct Peers(Rc<Inner>);

struct Inner {
    own: Identity,
    network: Arc<dyn PeerNetwork>,
    handler: Rc<dyn Handler>,
    metrics: Arc<PeerMetrics>,
    roster: RefCell<Roster>,
    /// This member's peer URLs.
    own_urls: RefCell<Vec<String>>,
    links: RefCell<BTreeMap<u64, Rc<Link>>>,
    /// Locally generated error responses to undeliverable requests.
    bounced: RefCell<Vec<(u64, PeerMessage)>>,
    is_bouncing: Cell<bool>,
    /// The number of connections that have not completed the handshake.
    pending_handshakes: Cell<usize>,
    is_stopped: Cell<bool>,
    /// What this member's pongs say.
    has_leader: Cell<bool>,
    standby: Arc<standby::Standby>,
    outdated: outdated::OutdatedPeers,
}

impl Peers {
    /// Starts listening for peers. They are dialed once [`set_members`](Peers::set_members) names
    /// them.
    ///
    /// # Errors
    /// A listener cannot be bound.
    pub fn start(
        own: Identity,
        network: Arc<dyn PeerNetwork>,
        handler: Rc<dyn Handler>,
        metrics: Arc<PeerMetrics>,
    ) -> io::Result<Peers> {
        let listeners = network.listen()?;
        let inner = Rc::new(Inner {
            own,
            network,
            handler,
            metrics,
            roster: RefCell::default(),
            own_urls: RefCell::default(),
            links: RefCell::default(),
            bounced: RefCell::default(),
            is_bouncing: Cell::new(false),
            pending_handshakes: Cell::new(0),
            is_stopped: Cell::new(false),
            has_leader: Cell::new(false),
            standby: Arc::default(),
            outdated: outdated::OutdatedPeers::default(),
        });
        for listener in listeners {
            spawn_local(Rc::clone(&inner).accept(listener));
        }
        Ok(Peers(inner))
    }

    /// Sends a message. An undeliverable Raft message is dropped; a request always gets a response.
    pub fn send(&self, to: u64, message: PeerMessage) {
        let link = self.0.links.borrow().get(&to).cloned();
        let pushed = match &link {
            Some(link) => link.push(&message),
            None if message.request_number().is_some() => Pushed::Refused(StoreError::NoLeader),
            None => Pushed::Dropped(1),
        };
        if let (Pushed::Refused(error), Some(number)) = (pushed, message.request_number()) {
            self.0.bounce(to, vec![number], &error);
        }
    }

    /// Sets the members, including this one. Dials new members and notifies removed ones.
    pub fn set_members(&self, members: &[MemberInfo]) {
        let inner = &self.0;
        if inner.is_stopped.get() {
            return;
        }
        let gone = inner.roster.borrow_mut().update(members.iter().map(|member| member.id));
        for id in gone {
            let link = inner.links.borrow_mut().remove(&id);
            if let Some(link) = link {
                link.end(Some(removed(id)));
                inner.metrics.forget(id);
            }
        }
        for member in members {
            if member.id == inner.own.member_id {
                inner.own_urls.replace(member.peer_urls.clone());
                continue;
            }
            let urls = urls(member.id, &member.peer_urls);
            match inner.link(member.id) {
                Some(link) => link.set_urls(urls),
                None => drop(inner.add_link(member.id, urls)),
            }
        }
    }

    /// Records members removed before this process started, so that they are refused.
    pub(crate) fn note_removed(&self, ids: impl IntoIterator<Item = u64>) {
        self.0.roster.borrow_mut().note_removed(ids);
    }

    /// Whether connections to and from this member are open.
    pub fn is_connected(&self, id: u64) -> bool {
        self.0.links.borrow().get(&id).is_some_and(|link| link.is_bidirectional())
    }

    /// Closes all connections.
    pub fn stop(&self) {
        self.0.is_stopped.set(true);
        self.0.standby.stop();
        for link in std::mem::take(&mut *self.0.links.borrow_mut()).into_values() {
            link.end(None);
        }
    }
}

/// Parses a member's peer URLs, logging and skipping invalid ones.
fn urls(id: u64, peer_urls: &[String]) -> Vec<PeerUrl> {
    let parse = |text: &String| match text.parse() {
        Ok(url) => Some(url),
        Err(error) => {
            tracing::warn!("member {id:x}: {error}");
            None
        }
    };
    peer_urls.iter().filter_map(parse).collect()
}

impl Inner {
    fn link(&self, id: u64) -> Option<Rc<Link>> {
        self.links.borrow().get(&id).cloned()
    }

    fn add_link(self: &Rc<Self>, id: u64, urls: Vec<PeerUrl>) -> Rc<Link> {
        let link = Link::new(id, urls, self.metrics.of(id));
        self.links.borrow_mut().insert(id, Rc::clone(&link));
        spawn_local(Rc::clone(self).maintain(Rc::clone(&link)));
        link
    }

    /// Returns the link to a peer that connected. A peer of this cluster that is not yet a known
    /// member is dialed too while it stays connected, because it may need responses. Their number
    /// is bounded.
    fn link_of(self: &Rc<Self>, id: u64, peer_urls: &[String]) -> Option<Rc<Link>> {
        if let Some(link) = self.link(id) {
            return Some(link);
        }
        let room = !self.is_stopped.get() && self.links.borrow().len() < 2 * mainstay_raft::MEMBERS;
        room.then(|| self.add_link(id, urls(id, peer_urls)))
    }

    /// Drops the link to a disconnected peer that never became a member.
    fn forget_guest(&self, link: &Rc<Link>) {
        let id = link.id();
        let is_current = self.link(id).is_some_and(|current| Rc::ptr_eq(&current, link));
        if is_current && !self.roster.borrow().contains(id) {
            self.links.borrow_mut().remove(&id);
            link.end(None);
            self.metrics.forget(id);
        }
    }

    /// Fails requests that `peer` will not respond to, after a delay that keeps immediate retries from
    /// spinning.
    fn bounce(self: &Rc<Self>, peer: u64, numbers: Vec<u64>, error: &StoreError) {
        let response =
            |number| PeerMessage::Answer { number, outcome: Err(error.clone()), index: 0 };
        let responses = numbers.into_iter().map(|number| (peer, response(number)));
        self.bounced.borrow_mut().extend(responses);
        if !self.bounced.borrow().is_empty() && !self.is_bouncing.replace(true) {
            spawn_local(Rc::clone(self).deliver_bounced());
        }
    }

    async fn deliver_bounced(self: Rc<Self>) {
        sleep(limits::BOUNCE_DELAY).await;
        self.is_bouncing.set(false);
        let mut by_peer: BTreeMap<u64, Vec<PeerMessage>> = BTreeMap::new();
        for (peer, response) in std::mem::take(&mut *self.bounced.borrow_mut()) {
            by_peer.entry(peer).or_default().push(response);
        }
        for (peer, responses) in by_peer {
            self.handler.messages(peer, responses);
        }
    }
}
