//! A link with a bandwidth and a buffer, such as a tunnel. It carries one member's Raft messages to another
//! as bytes, through the production queues, flow control and framing.

use std::collections::{BTreeMap, VecDeque};

use mainstay_engine::peer::{self, Flow, Identity, Outbox, PeerMessage, Roster, Session};
use mainstay_raft::{Body, Message};

use super::{Event, Life, World};

/// The time between two transmissions, which is also the delay of a pong.
const STEP_US: u64 = 5_000;
const STEPS_PER_SECOND: u64 = 1_000_000 / STEP_US;

/// The properties of a link, and what it has carried.
pub(crate) struct SlowLink {
    bytes_per_step: usize,
    buffer_bytes: usize,
    connection: Option<Connection>,
    pub(crate) sent_bytes: usize,
    /// The size of each entry and snapshot part that has arrived, by index and offset.
    payloads: BTreeMap<(u64, Option<u64>), usize>,
}

struct Connection {
    ends: (Life, Life),
    outbox: Outbox,
    flow: Flow,
    dialer: Session,
    acceptor: Session,
    /// What the sender has written. It writes no more while that exceeds the buffer.
    written: VecDeque<u8>,
    steps: u64,
    has_backlog: Option<bool>,
}

fn give(session: &mut Session, mut bytes: &[u8], mut take: impl FnMut(peer::Event)) {
    while !bytes.is_empty() {
        let count = session.space().len().min(bytes.len());
        session.space()[..count].copy_from_slice(&bytes[..count]);
        session.filled(count);
        bytes = &bytes[count..];
        while let Some(event) = session.next_event(&Roster::default()).expect("valid frames") {
            take(event);
        }
    }
}

impl Connection {
    fn open(ends: (Life, Life), now_us: u64) -> Connection {
        let identity = |life: Life| Identity { member_id: life.member, ..Identity::default() };
        let mut dialer = Session::dial(identity(ends.0), Vec::new(), ends.1.member);
        let mut acceptor = Session::accept(identity(ends.1));
        give(&mut acceptor, &dialer.take_output(), drop);
        give(&mut dialer, &acceptor.take_output(), drop);
        let mut outbox = Outbox::default();
        outbox.connect(peer::NEWEST_VERSION);
        let flow = Flow::new(now_us);
        let written = VecDeque::new();
        Connection { ends, outbox, flow, dialer, acceptor, written, steps: 0, has_backlog: None }
    }
}

impl SlowLink {
    /// The bytes of the entries and snapshots that have arrived, each counted once.
    pub(crate) fn payload_bytes(&self) -> usize {
        self.payloads.values().sum()
    }

    /// The sender writes what it may. Returns its backlog, if that has changed.
    fn write(&mut self, now_us: u64) -> Option<bool> {
        let connection = self.connection.as_mut()?;
        let before = connection.has_backlog;
        while connection.written.len() < self.buffer_bytes {
            let mut batch = Vec::new();
            let has_backlog = connection.flow.fill(&mut connection.outbox, &mut batch, now_us);
            connection.has_backlog = Some(has_backlog);
            if batch.is_empty() {
                break;
            }
            connection.written.extend(batch);
        }
        connection.has_backlog.filter(|_| connection.has_backlog != before)
    }

    /// Advances by one step, and returns the messages that arrive.
    fn step(&mut self, now_us: u64) -> Vec<PeerMessage> {
        let Some(connection) = &mut self.connection else { return Vec::new() };
        let Connection { flow, dialer, acceptor, written, .. } = connection;
        give(dialer, &acceptor.take_output(), |event| {
            if let peer::Event::Pong(number) = event {
                flow.pong(number, now_us);
            }
        });
        connection.steps += 1;
        if connection.steps.is_multiple_of(STEPS_PER_SECOND) {
            assert!(flow.tick(now_us), "Progress: a connection is closed while its bytes arrive");
        }
        let bytes = Vec::from_iter(written.drain(..written.len().min(self.bytes_per_step)));
        self.sent_bytes += bytes.len();
        let mut messages = Vec::new();
        give(acceptor, &bytes, |event| {
            if let peer::Event::Message(message) = event {
                messages.push(message);
            }
        });
        if !bytes.is_empty() {
            acceptor.confirm_progress(now_us);
        }
        messages.iter().for_each(|message| self.count_payload(message));
        messages
    }

    fn count_payload(&mut self, message: &PeerMessage) {
        match message {
            PeerMessage::Raft(Message { body: Body::Append { entries, .. }, .. }) => self
                .payloads
                .extend(entries.iter().map(|entry| ((entry.index, None), entry.data.len()))),
            PeerMessage::Raft(Message { body: Body::SnapshotPart(part), .. }) => {
                let known =
                    self.payloads.entry((part.snapshot.index, Some(part.offset))).or_default();
                *known = part.data.len().max(*known);
            }
            _ => {}
        }
    }
}

impl World {
    /// Limits the link from one member to another.
    pub(crate) fn limit_link(
        &mut self,
        way: (u64, u64),
        bytes_per_second: u64,
        buffer_bytes: usize,
    ) {
        let link = SlowLink {
            bytes_per_step: (bytes_per_second / STEPS_PER_SECOND) as usize,
            buffer_bytes,
            connection: None,
            sent_bytes: 0,
            payloads: BTreeMap::new(),
        };
        self.slow_links.insert(way, link);
        self.at(STEP_US, Event::Transmit { way });
    }

    /// Ends the limit. What the link holds is lost.
    pub(crate) fn unlimit_link(&mut self, way: (u64, u64)) -> SlowLink {
        self.with_handler(self.life(way.0), |handler| handler.backlog(way.1, false));
        self.slow_links.remove(&way).expect("it was limited")
    }

    /// Queues a message, or returns it if its link is not limited.
    pub(super) fn send_slowly(&mut self, from: u64, to: u64, message: Message) -> Option<Message> {
        let Some(link) = self.slow_links.get_mut(&(from, to)) else { return Some(message) };
        if let Some(connection) = &mut link.connection {
            connection.outbox.push(&PeerMessage::Raft(message));
            self.at(0, Event::Write { way: (from, to) });
        }
        None
    }

    pub(super) fn transmit(&mut self, way: (u64, u64)) {
        let are_up = self.endpoint(way.0).is_some() && self.endpoint(way.1).is_some();
        let ends = are_up.then(|| (self.life(way.0), self.life(way.1)));
        let now_us = self.now_us();
        let Some(link) = self.slow_links.get_mut(&way) else { return };
        if link.connection.as_ref().map(|connection| connection.ends) != ends {
            link.connection = ends.map(|ends| Connection::open(ends, now_us));
        }
        for message in link.step(now_us) {
            self.deliver(self.life(way.0), way.1, message);
        }
        self.write_to_link(way);
        self.at(STEP_US, Event::Transmit { way });
    }

    pub(super) fn write_to_link(&mut self, way: (u64, u64)) {
        let now_us = self.now_us();
        if let Some(backlog) = self.slow_links.get_mut(&way).and_then(|link| link.write(now_us)) {
            self.with_handler(self.life(way.0), |handler| handler.backlog(way.1, backlog));
        }
    }
}
