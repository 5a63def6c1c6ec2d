//! The outgoing connection to a peer, which carries this member's messages.

use std::cell::{Cell, RefCell};
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;

use futures_util::future::{Either, select};
use futures_util::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use mainstay_runtime::backoff::Backoff;
use mainstay_runtime::local::Flag;
use mainstay_runtime::timer::{monotonic_ms, monotonic_us, sleep, timeout};
use mainstay_runtime::yield_now;

use super::connection::{ConnectionError, handshake, receive};
use super::limits::{
    BACKOFF_FIRST, BACKOFF_MOST, DIAL_TIMEOUT, LINGER, PING_INTERVAL, REMOVED_PAUSE,
};
use super::metrics::PeerCounters;
use super::{BoxedStream, Handler, Inner};
use crate::error::StoreError;
use crate::peer::outbox::Pushed;
use crate::peer::{
    Event, Flow, Outbox, PeerMessage, PeerUrl, Refusal, RefusalReason, Roster, Session, limits,
    wire,
};

/// The connection state of one peer.
pub(super) struct Link {
    id: u64,
    urls: RefCell<Vec<PeerUrl>>,
    outbox: RefCell<Outbox>,
    /// Raised when there is output or the link ends.
    wake: Flag,
    /// Raised when the peer connects, to skip the dial backoff.
    redial: Flag,
    is_ended: Cell<bool>,
    /// The number of incoming connections so far, and whether the last is open.
    incoming_opened: Cell<(u64, bool)>,
    counters: Arc<PeerCounters>,
    /// Where the peer was last reached.
    standby_url: RefCell<Option<PeerUrl>>,
    /// When its standby thread last sent a message.
    standby_ms: Cell<u64>,
    /// When the last pong of the open connection arrived, if it said that the peer has a leader.
    leader_reported_us: Cell<Option<u64>>,
}

impl Link {
    pub(super) fn new(id: u64, urls: Vec<PeerUrl>, counters: Arc<PeerCounters>) -> Rc<Link> {
        Rc::new(Link {
            id,
            urls: RefCell::new(urls),
            outbox: RefCell::default(),
            wake: Flag::default(),
            redial: Flag::default(),
            is_ended: Cell::new(false),
            incoming_opened: Cell::default(),
            counters,
            standby_url: RefCell::default(),
            standby_ms: Cell::new(0),
            leader_reported_us: Cell::new(None),
        })
    }

    pub(super) fn standby_url(&self) -> Option<PeerUrl> {
        self.standby_url.borrow().clone()
    }

    /// Records that the peer is blocked, which is why it sends no pongs.
    pub(super) fn note_standby(&self) {
        self.standby_ms.set(monotonic_ms());
    }

    pub(super) fn has_leader(&self) -> bool {
        let is_recent = |at_us| monotonic_us() < at_us + limits::LEADER_REPORT_US;
        self.leader_reported_us.get().is_some_and(is_recent)
    }

    pub(super) fn id(&self) -> u64 {
        self.id
    }

    pub(super) fn set_urls(&self, urls: Vec<PeerUrl>) {
        *self.urls.borrow_mut() = urls;
    }

    pub(super) fn counters(&self) -> &PeerCounters {
        &self.counters
    }

    pub(super) fn push(&self, message: &PeerMessage) -> Pushed {
        let pushed = self.outbox.borrow_mut().push(message);
        match pushed {
            Pushed::Queued => {}
            Pushed::Dropped(count) => self.counters.sent_failed(count),
            Pushed::Refused(_) => self.counters.sent_failed(1),
        }
        self.wake.raise();
        pushed
    }

    pub(super) fn version(&self) -> Option<u16> {
        self.outbox.borrow().version()
    }

    /// Whether connections are open in both directions.
    pub(super) fn is_bidirectional(&self) -> bool {
        self.outbox.borrow().is_connected() && self.incoming_opened.get().1
    }

    /// Records a new incoming connection. Returns its number, and the requests whose responses were
    /// lost with the previous one.
    pub(super) fn incoming_opened(&self) -> (u64, Vec<u64>) {
        let (number, was_open) = self.incoming_opened.get();
        self.incoming_opened.set((number + 1, true));
        let mut outbox = self.outbox.borrow_mut();
        let lost = if was_open { outbox.set_heard(false) } else { Vec::new() };
        outbox.set_heard(true);
        self.redial.raise();
        (number + 1, lost)
    }

    /// Whether an incoming connection is open.
    pub(super) fn has_incoming(&self) -> bool {
        self.incoming_opened.get().1
    }

    /// Whether incoming connection `number` is the newest.
    pub(super) fn is_current_incoming(&self, number: u64) -> bool {
        self.incoming_opened.get().0 == number
    }

    /// Records that incoming connection `number` closed. Returns the requests whose responses were
    /// lost.
    pub(super) fn incoming_closed(&self, number: u64) -> Vec<u64> {
        if !self.is_current_incoming(number) {
            return Vec::new();
        }
        self.incoming_opened.set((number, false));
        self.outbox.borrow_mut().set_heard(false)
    }

    /// Marks request `number` as complete and returns whether it was pending.
    pub(super) fn complete(&self, number: u64) -> bool {
        self.outbox.borrow_mut().complete(number)
    }

    /// Ends the link, optionally telling the peer that it was removed.
    pub(super) fn end(&self, reason_text: Option<String>) {
        self.is_ended.set(true);
        let mut outbox = self.outbox.borrow_mut();
        if let (Some(text), true) = (reason_text, outbox.is_connected()) {
            let reason = RefusalReason::Removed;
            outbox.say(&wire::refusal(&Refusal { reason, text }));
        }
        self.wake.raise();
        self.redial.raise();
    }

    pub(super) fn is_ended(&self) -> bool {
        self.is_ended.get()
    }
}

impl Inner {
    /// Maintains a connection to the peer until the link ends.
    pub(super) async fn maintain(self: Rc<Self>, link: Rc<Link>) {
        // A spawned task runs immediately, and a local dial can complete at once. Let the caller
        // finish updating the members first.
        yield_now().await;
        let mut backoff = Backoff::new([BACKOFF_FIRST, BACKOFF_MOST]);
        let mut last_warning = String::new();
        let mut attempt = 0;
        while !link.is_ended() {
            let url = {
                let urls = link.urls.borrow();
                urls.get(attempt % urls.len().max(1)).cloned()
            };
            attempt += 1;
            let ended = match &url {
                Some(url) => self.dial(&link, url).await,
                None => Err(ConnectionError::TooSlow("it has no peer URL")),
            };
            let (ended, was_open) = match ended {
                Ok((stream, session)) => {
                    backoff.reset();
                    last_warning.clear();
                    self.outdated.forget(link.id);
                    self.handler.connected();
                    (self.run_connection(&link, stream, session).await, true)
                }
                Err(ended) => (ended, false),
            };
            self.lost(&link);
            if was_open {
                self.handler.lost(link.id);
            }
            if link.is_ended() {
                return;
            }
            let location = url.map_or_else(String::new, |url| format!(" at {url}"));
            let text = format!("member {:x}{location}: {ended}", link.id);
            // Log each distinct error once.
            if let Some(peer) = ended.outdated_peer() {
                self.outdated.report(peer);
            } else if last_warning != text {
                let what = if was_open { "lost the connection to" } else { "can't reach" };
                tracing::warn!("{what} {text}");
                last_warning = text;
            }
            let removed = matches!(&ended, ConnectionError::Session(error) if error.says_removed());
            if removed {
                self.handler.removed(link.id);
            }
            let pause = if removed { REMOVED_PAUSE } else { backoff.next_pause() };
            // Ignore earlier incoming connections.
            link.redial.lower();
            let _woken = timeout(pause, link.redial.wait()).await;
        }
    }

    /// Records a disconnect and fails the pending requests.
    fn lost(self: &Rc<Self>, link: &Link) {
        link.counters.disconnected();
        link.leader_reported_us.set(None);
        let lost = link.outbox.borrow_mut().disconnect();
        self.bounce(link.id, lost, &StoreError::LeaderChanged);
    }

    async fn dial(
        &self,
        link: &Link,
        url: &PeerUrl,
    ) -> Result<(BoxedStream, Session), ConnectionError> {
        let dialed = timeout(DIAL_TIMEOUT, self.network.dial(url)).await;
        let mut stream = dialed.ok_or(ConnectionError::TooSlow("it does not respond"))??;
        let own_urls = self.own_urls.borrow().clone();
        let mut session = Session::dial(self.own.clone(), own_urls, link.id);
        let peer = handshake(&mut stream, &mut session, &Roster::default).await?;
        if link.is_ended() {
            return Err(ConnectionError::Over);
        }
        link.outbox.borrow_mut().connect(peer.version);
        link.standby_url.replace(Some(url.clone()));
        link.counters.connected();
        Ok((stream, session))
    }

    /// Sends queued messages until the connection fails.
    async fn run_connection(
        &self,
        link: &Link,
        stream: BoxedStream,
        session: Session,
    ) -> ConnectionError {
        let flow = RefCell::new(Flow::new(monotonic_us()));
        let (reader, mut writer) = stream.split();
        let ended = {
            let write = pin!(write(link, &mut writer, &flow, &*self.handler));
            let read = pin!(listen(link, reader, session, &flow));
            let watch = pin!(watch(link, &flow));
            match select(write, select(read, watch)).await {
                Either::Left((ended, _))
                | Either::Right((Either::Left((ended, _)) | Either::Right((ended, _)), _)) => ended,
            }
        };
        let _too_slow = timeout(LINGER, writer.close()).await;
        ended
    }
}

/// Writes queued messages in batches.
async fn write(
    link: &Link,
    writer: &mut (impl AsyncWrite + Unpin),
    flow: &RefCell<Flow>,
    handler: &dyn Handler,
) -> ConnectionError {
    let mut batch = Vec::with_capacity(limits::BATCH_BYTES);
    let mut reported_backlog = None;
    loop {
        if link.is_ended() {
            link.outbox.borrow_mut().fill(&mut batch);
        } else {
            let has_backlog =
                flow.borrow_mut().fill(&mut link.outbox.borrow_mut(), &mut batch, monotonic_us());
            if reported_backlog.replace(has_backlog) != Some(has_backlog) {
                handler.backlog(link.id, has_backlog);
            }
        }
        if batch.is_empty() {
            if link.is_ended() {
                return ConnectionError::Over;
            }
            link.wake.wait().await;
            continue;
        }
        let written = async {
            writer.write_all(&batch).await?;
            writer.flush().await
        };
        if let Err(error) = written.await {
            return error.into();
        }
        link.counters.sent(batch.len());
        batch.clear();
        // Yield while the socket keeps accepting data.
        if !link.outbox.borrow().is_empty() {
            mainstay_runtime::yield_now().await;
        }
    }
}

/// Reads pongs and refusals from an outgoing connection.
async fn listen(
    link: &Link,
    mut reader: impl AsyncRead + Unpin,
    mut session: Session,
    flow: &RefCell<Flow>,
) -> ConnectionError {
    let roster = Roster::default();
    loop {
        match session.next_event(&roster) {
            Ok(Some(Event::Pong(number))) => {
                link.leader_reported_us.set(session.peer_has_leader().then(monotonic_us));
                if let Some(round_trip_us) = flow.borrow_mut().pong(number, monotonic_us()) {
                    link.counters.round_trip(round_trip_us);
                    link.wake.raise();
                }
            }
            Ok(Some(_)) => {}
            Ok(None) => match receive(&mut reader, &mut session).await {
                Ok(count) => link.counters.received(count),
                Err(ended) => return ended,
            },
            Err(error) => return error.into(),
        }
        let output = session.take_output();
        if !output.is_empty() {
            link.outbox.borrow_mut().say(&output);
            link.wake.raise();
        }
    }
}

/// Wakes the writer for its pings, and detects a dead connection.
async fn watch(link: &Link, flow: &RefCell<Flow>) -> ConnectionError {
    loop {
        sleep(PING_INTERVAL).await;
        let mut flow = flow.borrow_mut();
        flow.heard(link.standby_ms.get() * 1000);
        if !flow.tick(monotonic_us()) {
            return ConnectionError::TooSlow("it has stopped responding");
        }
        link.wake.raise();
    }
}
