//! Incoming peer connections, which carry the peers' messages.

use std::cell::Cell;
use std::pin::pin;
use std::rc::Rc;
use std::task::Poll;

use futures_util::future::{Either, select};
use futures_util::io::AsyncWriteExt;
use futures_util::poll;
use mainstay_runtime::spawn_local;
use mainstay_runtime::timer::{monotonic_ms, sleep, timeout};

use super::connection::{ConnectionError, close_gracefully, handshake, receive, send_output};
use super::limits::{ACCEPT_RETRY, HANDSHAKE_TIMEOUT, IDLE_MS, PENDING_HANDSHAKES, PING_INTERVAL};
use super::link::Link;
use super::{BoxedStream, Incoming, Inner, PeerListener};
use crate::error::StoreError;
use crate::peer::session::removed;
use crate::peer::{
    Event, PeerInfo, PeerMessage, RefusalReason, Session, SessionError, limits, wire,
};

/// Counts a connection as unidentified until dropped.
struct PendingHandshake(Rc<Inner>);

impl PendingHandshake {
    fn new(inner: &Rc<Inner>) -> Option<PendingHandshake> {
        let strangers = inner.pending_handshakes.get();
        if strangers >= PENDING_HANDSHAKES {
            return None;
        }
        inner.pending_handshakes.set(strangers + 1);
        Some(PendingHandshake(Rc::clone(inner)))
    }
}

impl Drop for PendingHandshake {
    fn drop(&mut self) {
        self.0.pending_handshakes.set(self.0.pending_handshakes.get() - 1);
    }
}

impl Inner {
    /// Accepts connections until stopped.
    pub(super) async fn accept(self: Rc<Self>, listener: Box<dyn PeerListener>) {
        while !self.is_stopped.get() {
            // The timeout polls the stop flag.
            match timeout(PING_INTERVAL, listener.accept()).await {
                None => {}
                Some(Ok(incoming)) => {
                    // Above the limit the connection is dropped, and the peer retries.
                    if let Some(pending) = PendingHandshake::new(&self) {
                        spawn_local(Rc::clone(&self).serve(incoming, pending));
                    }
                }
                Some(Err(error)) => {
                    tracing::warn!("cannot accept a peer connection: {error}");
                    sleep(ACCEPT_RETRY).await;
                }
            }
        }
    }

    async fn serve(self: Rc<Self>, incoming: Incoming, pending: PendingHandshake) {
        let Incoming { address, stream } = incoming;
        let ended = match timeout(HANDSHAKE_TIMEOUT, stream).await {
            Some(Ok(stream)) => self.serve_stream(stream, pending).await,
            Some(Err(error)) => Err(error.into()),
            None => Err(ConnectionError::TooSlow("the TLS handshake timed out")),
        };
        match ended {
            // Normal disconnects are logged by the outgoing link.
            Ok(()) | Err(ConnectionError::Over | ConnectionError::Closed(false)) => {}
            Err(_) if self.is_stopped.get() => {}
            Err(ConnectionError::Session(SessionError::Outdated(peer))) => {
                self.outdated.report(&peer);
            }
            Err(ended) => tracing::warn!("peer connection from {address}: {ended}"),
        }
    }

    /// Identifies the peer and receives its messages.
    async fn serve_stream(
        self: &Rc<Self>,
        mut stream: BoxedStream,
        pending: PendingHandshake,
    ) -> Result<(), ConnectionError> {
        let mut session = Session::accept(self.own.clone());
        let roster = || self.roster.borrow().clone();
        let peer = handshake(&mut stream, &mut session, &roster).await?;
        if peer.identity.member_id == 0 {
            return self.serve_join(stream, session).await;
        }
        if session.is_standby() {
            return self.serve_standby(peer.identity.member_id, stream, session).await;
        }
        drop(pending);
        let link =
            self.link_of(peer.identity.member_id, &peer.peer_urls).ok_or(ConnectionError::Over)?;
        let (number, lost) = link.incoming_opened();
        self.bounce(peer.identity.member_id, lost, &StoreError::LeaderChanged);
        self.handler.connected();
        let ended = self.receive_messages(&link, number, &peer, &mut stream, &mut session).await;
        let lost = link.incoming_closed(number);
        self.bounce(peer.identity.member_id, lost, &StoreError::LeaderChanged);
        if !link.has_incoming() {
            self.forget_guest(&link);
        }
        if matches!(
            ended,
            ConnectionError::Session(_)
                | ConnectionError::Closed(true)
                | ConnectionError::TooSlow(_)
        ) {
            link.counters().received_failed();
        }
        if link.is_ended() && self.roster.borrow().has_removed(peer.identity.member_id) {
            session.refuse(RefusalReason::Removed, removed(peer.identity.member_id));
        }
        close_gracefully(&mut stream, &mut session).await;
        Err(ended)
    }

    /// Delivers messages to the handler until the connection fails.
    async fn receive_messages(
        &self,
        link: &Link,
        number: u64,
        peer: &PeerInfo,
        stream: &mut BoxedStream,
        session: &mut Session,
    ) -> ConnectionError {
        let received_ms = Cell::new(monotonic_ms());
        let watch = pin!(async {
            loop {
                sleep(PING_INTERVAL).await;
                if self.is_stopped.get() || link.is_ended() || !link.is_current_incoming(number) {
                    return ConnectionError::Over;
                }
                if monotonic_ms().saturating_sub(received_ms.get()) > IDLE_MS {
                    return ConnectionError::TooSlow("idle timeout");
                }
            }
        });
        let from = peer.identity.member_id;
        let receive_messages = pin!(async {
            loop {
                let mut messages = Vec::new();
                session.set_has_leader(self.has_leader.get());
                let decoded = self.decode(link, session, &mut messages);
                // Also before an error: the link no longer fails the requests that these respond to.
                if !messages.is_empty() {
                    self.handler.messages(from, messages);
                }
                if let Err(ended) = decoded {
                    return ended;
                }
                session.confirm_progress(received_ms.get() * 1000);
                if let Err(error) = send_output(stream, session).await {
                    return error.into();
                }
                let received = {
                    let mut receiving = pin!(receive(stream, session));
                    match poll!(&mut receiving) {
                        // Yield while data keeps arriving.
                        Poll::Ready(received) => {
                            mainstay_runtime::yield_now().await;
                            received
                        }
                        Poll::Pending => receiving.await,
                    }
                };
                match received {
                    Ok(count) => link.counters().received(count),
                    Err(ended) => return ended,
                }
                received_ms.set(monotonic_ms());
            }
        });
        match select(receive_messages, watch).await {
            Either::Left((ended, _)) | Either::Right((ended, _)) => ended,
        }
    }

    /// Decodes the received messages, up to the first error or refusal.
    fn decode(
        &self,
        link: &Link,
        session: &mut Session,
        messages: &mut Vec<PeerMessage>,
    ) -> Result<(), ConnectionError> {
        // Responses to requests that are no longer pending are dropped.
        while let Some(event) = session.next_event(&self.roster.borrow())? {
            match event {
                Event::Message(PeerMessage::Answer { number, .. }) if !link.complete(number) => {}
                Event::Message(message) => messages.push(message),
                Event::JoinQuestion(_) | Event::JoinAnswer(_) => {}
                Event::Opened(_) | Event::Pong(_) => {}
            }
        }
        Ok(())
    }

    /// Serves a non-member's request for the member list.
    async fn serve_join(
        &self,
        mut stream: BoxedStream,
        mut session: Session,
    ) -> Result<(), ConnectionError> {
        let request = async {
            loop {
                let event = session.next_event(&self.roster.borrow())?;
                match event {
                    Some(Event::JoinQuestion(peer_urls)) => {
                        return Ok::<_, ConnectionError>(peer_urls);
                    }
                    Some(_) => {}
                    None => drop(receive(&mut stream, &mut session).await?),
                }
            }
        };
        let request = timeout(HANDSHAKE_TIMEOUT, request).await;
        let peer_urls =
            request.ok_or(ConnectionError::TooSlow("timed out waiting for its join request"))??;
        let version = session.peer().map_or(crate::peer::NEWEST_VERSION, |peer| peer.version);
        let response = self.handler.join(&peer_urls);
        match response.and_then(|response| wire::join_response(&response, version)) {
            Some(mut response) => {
                let mut bytes = Vec::with_capacity(limits::FRAME_BYTES);
                while !response.write_frame(&mut bytes) {}
                let written = async {
                    stream.write_all(&bytes).await?;
                    stream.flush().await
                };
                let too_slow = ConnectionError::TooSlow("timed out sending the join response");
                timeout(HANDSHAKE_TIMEOUT, written).await.ok_or(too_slow)??;
            }
            None => {
                let text =
                    "this member's membership is not confirmed yet: retry, or use another member";
                session.refuse(RefusalReason::NotReady, text.to_owned());
            }
        }
        close_gracefully(&mut stream, &mut session).await;
        Ok(())
    }
}
