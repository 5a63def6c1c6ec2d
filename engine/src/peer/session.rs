//! One end of a peer connection: bytes in, events and bytes out.
//!
//! The dialer sends its Hello first. The acceptor checks that it is the expected member and that
//! the cluster ids match, then sends its own Hello, or a refusal with the reason. Both use the
//! newest protocol version that they share. Only the dialer sends messages; the acceptor responds
//! to pings and uses its own connection for its messages.

use std::collections::BTreeSet;

use super::frame::{FrameError, Kind, Reader, Received};
use super::limits::PING_INTERVAL_US;
use super::message::{Hello, Identity, JoinResponse, PeerMessage, Refusal, RefusalReason};
use super::wire::{self, WireError};
use super::{HANDSHAKE_VERSION, LEAST_VERSION, NEWEST_VERSION};

/// Removed members that are remembered, so that they can be refused as removed.
const MAX_REMOVED_MEMBERS: usize = 1024;

/// The flag in a pong's number. Pings are numbered by a clock that never gets there.
const HAS_LEADER: u64 = 1 << 63;

/// The current and removed members.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Roster {
    members: BTreeSet<u64>,
    removed: BTreeSet<u64>,
}

impl Roster {
    /// Adds members that are known to be removed.
    pub fn note_removed(&mut self, ids: impl IntoIterator<Item = u64>) {
        self.removed.extend(ids.into_iter().filter(|id| !self.members.contains(id)));
        while self.removed.len() > MAX_REMOVED_MEMBERS {
            self.removed.pop_first();
        }
    }

    /// Sets the current members. Returns those that were removed.
    pub fn update(&mut self, members: impl IntoIterator<Item = u64>) -> Vec<u64> {
        let members: BTreeSet<u64> = members.into_iter().collect();
        let gone: Vec<u64> = self.members.difference(&members).copied().collect();
        self.members = members;
        self.removed = self.removed.difference(&self.members).copied().collect();
        self.note_removed(gone.iter().copied());
        gone
    }

    pub fn contains(&self, id: u64) -> bool {
        self.members.contains(&id)
    }

    pub fn has_removed(&self, id: u64) -> bool {
        self.removed.contains(&id)
    }
}

/// The peer at the other end.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeerInfo {
    pub identity: Identity,
    /// The negotiated protocol version.
    pub version: u16,
    /// The dialer's own peer URLs.
    pub peer_urls: Vec<String>,
}

/// An event on a connection.
#[derive(Debug)]
pub enum Event {
    /// The handshake is complete.
    Opened(PeerInfo),
    Message(PeerMessage),
    /// A ping of this number has come back.
    Pong(u64),
    /// A join request from a member with these peer URLs.
    JoinQuestion(Vec<String>),
    JoinAnswer(JoinResponse),
}

/// A peer that speaks only versions below [`LEAST_VERSION`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "{} runs a release before 0.4.0, and later releases do not speak its version {newest_version} of \
     the peer protocol: upgrade every member to 0.4.0 first, or stop all members and upgrade them \
     together",
    describe_member(.identity)
)]
pub struct OutdatedPeer {
    pub identity: Identity,
    pub newest_version: u16,
}

/// Why a connection ended.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SessionError {
    #[error("{0}")]
    Frame(#[from] FrameError),
    #[error("{0}")]
    Wire(#[from] WireError),
    /// The other end refused.
    #[error("it refuses: {}", .0.text)]
    Refused(Refusal),
    /// This end refused.
    #[error("refused: {}", .0.text)]
    Refusing(Refusal),
    /// This end refused a peer that is too old.
    #[error("{0}")]
    Outdated(OutdatedPeer),
    #[error("unexpected {0:?} message")]
    Unexpected(Kind),
    #[error(
        "a message from member {found:x} to member {to:x} on the connection of member \
     {from:x}"
    )]
    Impostor { from: u64, found: u64, to: u64 },
}

impl SessionError {
    /// Whether the other end reports that this member was removed from the cluster.
    pub fn says_removed(&self) -> bool {
        matches!(self, SessionError::Refused(refusal) if refusal.reason == RefusalReason::Removed)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Side {
    /// Dialed this member, or (0) any member, to join.
    Dialer(u64),
    Acceptor,
}

#[derive(Debug)]
enum State {
    Greeting,
    Open(PeerInfo),
    Over,
}

/// One end of a connection.
pub struct Session {
    own: Identity,
    side: Side,
    reader: Reader,
    state: State,
    output: Vec<u8>,
    /// The other end has dialed with the standby flag.
    is_standby: bool,
    /// The number of the last ping.
    last_ping: Option<u64>,
    /// When [`confirm_progress`](Session::confirm_progress) first saw that number or last repeated it.
    last_pong: (Option<u64>, u64),
    /// Whether the accepting member has a leader. A dialer learns that from the pongs.
    acceptor_has_leader: bool,
}

impl Session {
    /// The end that dialed member `to`, and can itself be dialed at `peer_urls`.
    pub fn dial(own: Identity, peer_urls: Vec<String>, to: u64) -> Session {
        let mut session = Session::new(own, Side::Dialer(to));
        session.send_hello(to, peer_urls, false);
        session
    }

    /// The dialing end of a standby connection, which does not replace the member's own.
    pub(crate) fn standby(own: Identity, to: u64) -> Session {
        let mut session = Session::new(own, Side::Dialer(to));
        session.send_hello(to, Vec::new(), true);
        session
    }

    /// Whether this is the accepting end of a standby connection.
    pub(crate) fn is_standby(&self) -> bool {
        self.is_standby
    }

    /// The dialing end of a join request.
    pub fn for_join(name: &str) -> Session {
        let own = Identity { name: name.to_owned(), ..Identity::default() };
        Session::dial(own, Vec::new(), 0)
    }

    /// The end that was dialed.
    pub fn accept(own: Identity) -> Session {
        Session::new(own, Side::Acceptor)
    }

    fn new(own: Identity, side: Side) -> Session {
        let reader = Reader::default();
        let state = State::Greeting;
        let output = Vec::new();
        Session {
            own,
            side,
            reader,
            state,
            output,
            is_standby: false,
            last_ping: None,
            last_pong: (None, 0),
            acceptor_has_leader: false,
        }
    }

    fn send_hello(&mut self, to: u64, peer_urls: Vec<String>, is_standby: bool) {
        let least_version = HANDSHAKE_VERSION;
        let newest_version = NEWEST_VERSION;
        let identity = self.own.clone();
        let hello = Hello { identity, to, least_version, newest_version, peer_urls };
        self.output.extend(wire::flagged_hello(&hello, is_standby));
    }

    /// The buffer for received bytes; see [`Reader::space`].
    pub fn space(&mut self) -> &mut [u8] {
        self.reader.space()
    }

    /// Records that `count` bytes were received into it.
    pub fn filled(&mut self, count: usize) {
        self.reader.filled(count);
    }

    /// Repeats the last pong if the next ping is late, so that the dialer knows that its data arrives.
    /// Call it when bytes were received.
    pub fn confirm_progress(&mut self, now_us: u64) {
        let (State::Open(peer), Some(number)) = (&self.state, self.last_ping) else { return };
        let (seen, at_us) = self.last_pong;
        if seen == Some(number) {
            if now_us < at_us + 2 * PING_INTERVAL_US {
                return;
            }
            self.send_pong(peer.version, number);
        }
        self.last_pong = (Some(number), now_us);
    }

    fn send_pong(&mut self, version: u16, number: u64) {
        let flag = if self.acceptor_has_leader { HAS_LEADER } else { 0 };
        self.output.extend(wire::ping(Kind::Pong, version, number | flag));
    }

    /// Sets what an acceptor's next pongs say.
    pub(crate) fn set_has_leader(&mut self, has_leader: bool) {
        self.acceptor_has_leader = has_leader;
    }

    /// What a dialer's last pong has said.
    pub(crate) fn peer_has_leader(&self) -> bool {
        self.acceptor_has_leader
    }

    /// Whether a frame or message is incomplete.
    pub fn is_within_message(&self) -> bool {
        self.reader.is_within_message()
    }

    /// The session's own output, to be sent before anything else, including before closing after an
    /// error.
    pub fn take_output(&mut self) -> Vec<u8> {
        std::mem::take(&mut self.output)
    }

    /// Who is at the other end, once that is known.
    pub fn peer(&self) -> Option<&PeerInfo> {
        match &self.state {
            State::Open(peer) => Some(peer),
            State::Greeting | State::Over => None,
        }
    }

    /// Ends the session with a refusal.
    pub fn refuse(&mut self, reason: RefusalReason, text: String) {
        self.output.extend(wire::refusal(&Refusal { reason, text }));
        self.state = State::Over;
    }

    /// The next event in what was received. After an error there is nothing more.
    pub fn next_event(&mut self, roster: &Roster) -> Result<Option<Event>, SessionError> {
        let event = self.event(roster);
        if let Err(error) = &event {
            self.send_refusal(error);
            self.state = State::Over;
        }
        event
    }

    fn event(&mut self, roster: &Roster) -> Result<Option<Event>, SessionError> {
        if matches!(self.state, State::Over) {
            return Ok(None);
        }
        while let Some(received) = self.reader.next_message()? {
            if received.kind == Kind::Refused {
                return Err(SessionError::Refused(wire::decode_refusal(&received)?));
            }
            match &self.state {
                State::Greeting => return self.on_hello(&received, roster).map(Some),
                State::Open(peer) => {
                    let peer = peer.clone();
                    if let Some(event) = self.opened(&received, &peer)? {
                        return Ok(Some(event));
                    }
                }
                State::Over => return Ok(None),
            }
        }
        Ok(None)
    }

    /// Sends the error to the other end, unless it came from there.
    fn send_refusal(&mut self, error: &SessionError) {
        let refusal = match error {
            SessionError::Refused(_) => return,
            SessionError::Refusing(refusal) => refusal.clone(),
            SessionError::Outdated(peer) => {
                Refusal { reason: RefusalReason::Version, text: peer.to_string() }
            }
            other => Refusal { reason: RefusalReason::Malformed, text: other.to_string() },
        };
        self.output.extend(wire::refusal(&refusal));
    }

    fn on_hello(&mut self, received: &Received, roster: &Roster) -> Result<Event, SessionError> {
        let hello = wire::decode_hello(received)?;
        if hello.newest_version < LEAST_VERSION {
            let Hello { identity, newest_version, .. } = hello;
            return Err(SessionError::Outdated(OutdatedPeer { identity, newest_version }));
        }
        let version = self.check(&hello, roster).map_err(SessionError::Refusing)?;
        if self.side == Side::Acceptor {
            self.send_hello(hello.identity.member_id, Vec::new(), true);
            self.is_standby = wire::has_standby_flag(received);
        }
        self.reader.agree(version);
        let Hello { identity, peer_urls, .. } = hello;
        let peer = PeerInfo { identity, version, peer_urls };
        self.state = State::Open(peer.clone());
        Ok(Event::Opened(peer))
    }

    /// Validates a Hello and returns the version to use. An unknown member of the same cluster is
    /// accepted: it may be a new leader whose addition has not been replicated here yet.
    fn check(&self, hello: &Hello, roster: &Roster) -> Result<u16, Refusal> {
        let refuse = |reason, text| Err(Refusal { reason, text });
        let own = &self.own;
        let other = &hello.identity;
        let version = hello.newest_version.min(NEWEST_VERSION);
        if version < hello.least_version {
            let least = hello.least_version;
            let newest = hello.newest_version;
            let text = format!(
                "{} speaks versions {least} to {newest} of the peer protocol, {} speaks \
                 {LEAST_VERSION} to {NEWEST_VERSION}: upgrade the older one",
                describe_member(other),
                describe_member(own),
            );
            return refuse(RefusalReason::Version, text);
        }
        // A joiner has no ids yet.
        let is_join = match self.side {
            Side::Dialer(to) => to == 0,
            Side::Acceptor => other.member_id == 0,
        };
        if is_join {
            return Ok(version);
        }
        if own.cluster_id != other.cluster_id {
            let text = format!(
                "cluster ID mismatch: {} belongs to cluster {:x}, {} to cluster {:x}. Their \
                 --initial-cluster or --initial-cluster-token differed at their first start, or a \
                 data directory belongs to another cluster",
                describe_member(own),
                own.cluster_id,
                describe_member(other),
                other.cluster_id,
            );
            return refuse(RefusalReason::OtherCluster, text);
        }
        match self.side {
            Side::Dialer(to) if other.member_id != to => {
                let text = format!(
                    "{} is at the peer URL of member {to:x}: correct its peer URLs (member update)",
                    describe_member(other),
                );
                refuse(RefusalReason::OtherMember, text)
            }
            Side::Acceptor if hello.to != own.member_id => {
                let text = format!(
                    "{} is at the peer URL of member {:x}: correct its peer URLs (member update)",
                    describe_member(own),
                    hello.to,
                );
                refuse(RefusalReason::OtherMember, text)
            }
            Side::Acceptor if roster.has_removed(other.member_id) => {
                refuse(RefusalReason::Removed, removed(other.member_id))
            }
            Side::Dialer(_) | Side::Acceptor => Ok(version),
        }
    }

    fn opened(
        &mut self,
        received: &Received,
        peer: &PeerInfo,
    ) -> Result<Option<Event>, SessionError> {
        let is_joiner = peer.identity.member_id == 0 || self.side == Side::Dialer(0);
        match (received.kind, self.side) {
            (Kind::Ping, _) => {
                let number = wire::decode_ping(received)?;
                self.send_pong(peer.version, number);
                self.last_ping = Some(number);
                Ok(None)
            }
            (Kind::Pong, _) => {
                let number = wire::decode_ping(received)?;
                self.acceptor_has_leader = number & HAS_LEADER != 0;
                Ok(Some(Event::Pong(number & !HAS_LEADER)))
            }
            (Kind::JoinQuestion, Side::Acceptor) => {
                Ok(Some(Event::JoinQuestion(wire::decode_join_request(received)?)))
            }
            (Kind::JoinAnswer, Side::Dialer(0)) => {
                Ok(Some(Event::JoinAnswer(wire::decode_join_response(received)?)))
            }
            (
                Kind::Raft | Kind::Append | Kind::Snapshot | Kind::Request | Kind::Answer,
                Side::Acceptor,
            ) if !is_joiner => {
                let message = wire::decode(received)?;
                self.check_sender(&message, peer)?;
                Ok(Some(Event::Message(message)))
            }
            (kind, _) => Err(SessionError::Unexpected(kind)),
        }
    }

    /// A Raft message must name the members of this connection.
    fn check_sender(&self, message: &PeerMessage, peer: &PeerInfo) -> Result<(), SessionError> {
        let PeerMessage::Raft(message) = message else { return Ok(()) };
        let from = peer.identity.member_id;
        if message.from != from || message.to != self.own.member_id {
            let found = message.from;
            let to = message.to;
            return Err(SessionError::Impostor { from, found, to });
        }
        Ok(())
    }
}

/// The refusal text for a removed member.
pub fn removed(id: u64) -> String {
    format!(
        "member {id:x} was removed from the cluster permanently: add it again, with an empty data directory"
    )
}

fn describe_member(identity: &Identity) -> String {
    if identity.name.is_empty() {
        format!("member {:x}", identity.member_id)
    } else {
        format!("member {:x} ({})", identity.member_id, identity.name)
    }
}
