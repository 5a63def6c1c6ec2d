//! Limits a listener's connections across all cores, and sends an error to refused clients.

use std::cell::Cell;
use std::io;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use bytes::BytesMut;
use futures_util::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use mainstay_runtime::{spawn_local, timer};

use super::client_memory::{self, Pressure};
use super::http::{self, Protocol};
use super::http2::{driver, too_many_connections};
use super::limits;
use super::rt::ReadBuffer;

/// Counts the connections of one listener across all cores.
#[derive(Debug)]
pub struct ConnectionLimiter {
    most: usize,
    open: AtomicUsize,
    refused: AtomicU64,
    /// When a refusal was last logged.
    logged_ms: AtomicU64,
}

/// An admitted connection, counted until dropped.
pub(super) struct Admitted(Arc<ConnectionLimiter>);

impl Drop for Admitted {
    fn drop(&mut self) {
        self.0.open.fetch_sub(1, Ordering::Relaxed);
    }
}

impl ConnectionLimiter {
    /// Creates a limiter for `most` concurrent connections.
    pub fn new(most: usize) -> Arc<ConnectionLimiter> {
        let never = u64::MAX;
        Arc::new(ConnectionLimiter {
            most,
            open: AtomicUsize::new(0),
            refused: AtomicU64::new(0),
            logged_ms: AtomicU64::new(never),
        })
    }

    /// Admits a connection; `None` if the limit is reached, or the current account may hold no more.
    pub(super) fn enter(self: &Arc<ConnectionLimiter>) -> Option<Admitted> {
        let open = self.open.fetch_add(1, Ordering::Relaxed);
        let admitted = Admitted(self.clone());
        (open < self.most && client_memory::pressure() != Pressure::Over).then_some(admitted)
    }

    /// Counts a refusal and logs it, rate-limited.
    pub(super) fn log_refusal(&self, now_ms: u64) {
        let refused = self.refused.fetch_add(1, Ordering::Relaxed) + 1;
        let logged_ms = self.logged_ms.load(Ordering::Relaxed);
        let is_due =
            logged_ms == u64::MAX || now_ms.saturating_sub(logged_ms) >= limits::REFUSAL_LOG_MS;
        let swap = |_| {
            self.logged_ms.compare_exchange(logged_ms, now_ms, Ordering::Relaxed, Ordering::Relaxed)
        };
        if is_due && swap(()).is_ok() {
            let open = self.open.load(Ordering::Relaxed);
            let most = self.most;
            tracing::warn!(
                "no room for more clients: {open} connections are open (--max-connections is \
                     {most}), or few file descriptors are left (`ulimit -n`), or all that clients may \
                     make this process hold is in use (--max-held-bytes); {refused} refused so far"
            );
        }
    }
}

/// Sends a refusal in the client's protocol, in the background. TLS connections are closed
/// silently, because the handshake is the expensive part.
pub(super) fn refuse<S>(stream: S, is_tls: bool, busy: &Rc<Cell<usize>>, buffer: &ReadBuffer)
where
    S: AsyncRead + AsyncWrite + Unpin + 'static,
{
    if is_tls || busy.get() >= limits::REFUSALS_PER_CORE {
        return;
    }
    busy.set(busy.get() + 1);
    let busy = busy.clone();
    let buffer = buffer.clone();
    spawn_local(async move {
        let refusal = send_refusal(stream, &buffer);
        let _gone_or_slow = timer::wait_timeout(limits::REFUSAL_TIMEOUT, refusal).await;
        busy.set(busy.get() - 1);
    });
}

async fn send_refusal<S>(mut stream: S, buffer: &ReadBuffer) -> io::Result<()>
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    let (protocol, _) = http::detect(&mut stream).await?;
    let mut message = BytesMut::new();
    match protocol {
        Protocol::Http1 => message.extend_from_slice(
            b"HTTP/1.1 503 Service Unavailable\r\ncontent-type: text/plain\r\n\
              content-length: 21\r\nretry-after: 1\r\nconnection: close\r\n\r\n\
              too many connections\n",
        ),
        Protocol::Http2 => too_many_connections(&mut message),
    }
    stream.write_all(&message).await?;
    stream.flush().await?;
    stream.close().await?;
    driver::linger(&mut stream, Box::pin(timer::sleep(limits::LINGER)), buffer).await;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn concurrent_connections_are_limited() {
        let limiter = ConnectionLimiter::new(2);
        let first = limiter.enter().expect("room");
        let _second = limiter.enter().expect("room");
        assert!(limiter.enter().is_none());
        assert!(limiter.enter().is_none(), "who is refused takes no room");
        drop(first);
        assert!(limiter.enter().is_some());
    }

    #[test]
    fn refusals_are_logged_at_intervals() {
        let limiter = ConnectionLimiter::new(0);
        for (now_ms, logged_ms) in [(5, 5), (6, 5), (5 + limits::REFUSAL_LOG_MS, 10_005)] {
            limiter.log_refusal(now_ms);
            assert_eq!(limiter.logged_ms.load(Ordering::Relaxed), logged_ms);
        }
        assert_eq!(limiter.refused.load(Ordering::Relaxed), 3);
    }
}
