//! I/O shared by incoming and outgoing connections: moves bytes between a socket and a session.

use std::io;

use futures_util::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use mainstay_runtime::timer::timeout;

use super::BoxedStream;
use super::limits::{HANDSHAKE_TIMEOUT, LINGER};
use crate::peer::{Event, OutdatedPeer, PeerInfo, Roster, Session, SessionError};

/// Why a connection ended or could not be established.
#[derive(Debug, thiserror::Error)]
pub(super) enum ConnectionError {
    #[error("{0}")]
    Io(#[from] io::Error),
    #[error("{0}")]
    Session(#[from] SessionError),
    #[error("the peer closed the \
     connection{}", if *.0 { " in the middle of a message" } else { "" })]
    Closed(bool),
    #[error("{0}")]
    TooSlow(&'static str),
    /// The connection was replaced or is no longer needed.
    #[error("it is no longer needed")]
    Over,
}

impl ConnectionError {
    /// The peer, if it was refused as too old.
    pub(super) fn outdated_peer(&self) -> Option<&OutdatedPeer> {
        match self {
            ConnectionError::Session(SessionError::Outdated(peer)) => Some(peer),
            _ => None,
        }
    }
}

/// Reads once and returns the number of bytes.
pub(super) async fn receive(
    stream: &mut (impl AsyncRead + Unpin),
    session: &mut Session,
) -> Result<usize, ConnectionError> {
    let count = stream.read(session.space()).await?;
    if count == 0 {
        return Err(ConnectionError::Closed(session.is_within_message()));
    }
    session.filled(count);
    Ok(count)
}

/// Sends the session's pending output.
pub(super) async fn send_output(
    stream: &mut (impl AsyncWrite + Unpin),
    session: &mut Session,
) -> io::Result<()> {
    let output = session.take_output();
    if !output.is_empty() {
        stream.write_all(&output).await?;
        stream.flush().await?;
    }
    Ok(())
}

/// Performs the handshake, with a timeout, and returns the peer's identity.
pub(super) async fn handshake(
    stream: &mut BoxedStream,
    session: &mut Session,
    roster: &dyn Fn() -> Roster,
) -> Result<PeerInfo, ConnectionError> {
    let exchange = async {
        loop {
            send_output(stream, session).await?;
            receive(stream, session).await?;
            match session.next_event(&roster()) {
                Ok(None) => {}
                Ok(Some(Event::Opened(peer))) => {
                    send_output(stream, session).await?;
                    return Ok(peer);
                }
                Ok(Some(other)) => unreachable!("nothing comes before a greeting: {other:?}"),
                Err(error) => return Err(ConnectionError::Session(error)),
            }
        }
    };
    let greeted = timeout(HANDSHAKE_TIMEOUT, exchange).await;
    let greeted = greeted.unwrap_or(Err(ConnectionError::TooSlow("handshake timed out")));
    if greeted.is_err() {
        close_gracefully(stream, session).await;
    }
    greeted
}

/// Sends any pending refusal, with a timeout, and closes.
pub(super) async fn close_gracefully(
    stream: &mut (impl AsyncWrite + Unpin),
    session: &mut Session,
) {
    let goodbye = async {
        let _gone = send_output(stream, session).await;
        let _gone = stream.close().await;
    };
    let _too_slow = timeout(LINGER, goodbye).await;
}
